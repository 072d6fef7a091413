/* Reports the errors of a staged file. See newfile.h. */
#include "cli/term/newfile.h"

#include <errno.h>
#include <string.h>

#include "base/os/file.h"

static int report(const struct staged *file, const struct output *output, int errnum)
{
    if (errnum == 0) {
        return EXIT_DONE;
    }
    return output_fail(output, err_from_errno(errnum),
                       errnum == EEXIST
                           ? "it exists already, and nothing is overwritten: name another file"
                           : strerror(errnum),
                       "writing %s", file->path);
}

int outfile_new_begin(struct staged *file, const struct output *output, const char *path)
{
    return outfile_new_begin_as(file, output, path, 0600);
}

int outfile_new_begin_as(struct staged *file, const struct output *output, const char *path,
                         unsigned mode)
{
    return report(file, output, staged_begin(file, path, mode));
}

int outfile_new_write(struct staged *file, const struct output *output, struct bytes content)
{
    return report(file, output, file_write_all(file->fd, content) == QH_OK ? 0 : errno);
}

int outfile_new_sync(struct staged *file, const struct output *output)
{
    return report(file, output, staged_sync(file));
}

int outfile_new_commit(struct staged *file, const struct output *output)
{
    return report(file, output, staged_commit(file, false));
}

int outfile_new_replace(struct staged *file, const struct output *output)
{
    return report(file, output, staged_commit(file, true));
}
