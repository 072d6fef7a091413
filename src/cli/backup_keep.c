/* Removes older backups from a folder. */
#include "cli/backup_keep.h"

#include <dirent.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cli/backup_make.h"

/* The newest comes first, and names with a later date than @newest come last. */
static int compare_names(const void *left, const void *right, void *newest)
{
    const char *one = *(char *const *)left, *other = *(char *const *)right;
    int later = (strcmp(one, newest) > 0) - (strcmp(other, newest) > 0);

    return later != 0 ? later : strcmp(other, one);
}

/* List the names of the cluster's backups. The caller frees each name and the list. */
static size_t list_backups(const char *path, const char *cluster, char ***ret_names)
{
    DIR *folder = opendir(path);
    struct dirent *entry;
    char **names = NULL;
    size_t count = 0;

    while (folder != NULL && (entry = readdir(folder)) != NULL) {
        char **more;

        if (!backup_make_is_name(entry->d_name, cluster)) {
            continue;
        }
        more = reallocarray(names, count + 1, sizeof *names);
        if (more == NULL || (more[count] = strdup(entry->d_name)) == NULL) {
            names = more != NULL ? more : names;
            break;
        }
        names = more;
        count++;
    }
    if (folder != NULL) {
        (void)closedir(folder);
    }
    *ret_names = names;
    return count;
}

static bool remove_one(const struct output *output, const char *folder, const char *name)
{
    char *path;
    bool removed;

    if (asprintf(&path, "%s/%s", folder, name) < 0) {
        return false;
    }
    removed = unlink(path) == 0;
    if (!removed) {
        (void)fprintf(output->err, "quadhsm: warning: cannot remove %s: %s\n", path,
                      strerror(errno));
    }
    free(path);
    return removed;
}

json_t *backup_keep(const struct output *output, const char *folder, const char *cluster,
                    const char *newest, unsigned keep)
{
    json_t *removed = json_array();
    char **names = NULL;
    size_t count = list_backups(folder, cluster, &names);

    if (count > 0) {
        qsort_r(names, count, sizeof *names, compare_names, (void *)(uintptr_t)newest);
    }
    for (size_t i = 0; i < count; i++) {
        if (i >= keep && remove_one(output, folder, names[i])) {
            (void)json_array_append_new(removed, cli_json_text(names[i]));
            output_say(output, "removed %s: %u newer ones exist", names[i], keep);
        }
        free(names[i]);
    }
    free(names);
    return removed;
}
