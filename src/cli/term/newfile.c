/* Reports the errors of a staged file. See newfile.h. */
#include "cli/term/newfile.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "base/os/file.h"
#include "base/os/stream.h"
#include "base/explain.h"

#define PART_ROOM 256u

static int report(const struct staged *file, const struct output *output, int errnum)
{
    if (errnum == 0) {
        return EXIT_DONE;
    }
    return output_fail(output, err_from_errno(errnum),
                       errnum == EEXIST
                           ? "it exists already, and nothing is overwritten: name another file"
                       : errnum == ENOENT ? "No such file or directory: its folder must exist"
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
    int errnum = staged_begin(file, path, mode);

    if (errnum == EEXIST) {
        return output_fail(output, QH_EEXIST,
                           "it exists already, and its sticky folder lets only its owner replace "
                           "it: name another file",
                           "writing %s", path);
    }
    return report(file, output, errnum);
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

static const char *explain_foreign(const char *part)
{
    return explain_text(
        "%s is not safe, because another user could have put it there: use a folder of your own",
        part);
}

const char *outfile_explain_foreign(const char *path)
{
    char part[PART_ROOM];

    return file_find_foreign(path, part, sizeof part) ? explain_foreign(part) : NULL;
}

const char *outfile_explain_foreign_link(const char *path)
{
    char part[PART_ROOM];

    return file_find_foreign_link(path, part, sizeof part) ? explain_foreign(part) : NULL;
}

int outfile_open_stream(const struct output *output, const char *path, int *fd)
{
    const char *why;
    int errnum;

    *fd = stream_open(path, STDOUT_FILENO, O_WRONLY);
    if (*fd >= 0) {
        return EXIT_DONE;
    }
    errnum = errno;
    why = errnum == EACCES ? outfile_explain_foreign(path) : NULL;
    return output_fail(output, err_from_errno(errnum), why != NULL ? why : strerror(errnum),
                       "writing %s", strcmp(path, "-") == 0 ? "standard output" : path);
}
