/* Builds names of files beside others, and makes names durable. */
#include "node/disk/path.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/os/fd.h"
#include "base/os/folder.h"

/* Return the length of the folder part of @path with its final slash, or 0 if there is none. */
static int folder_length(const char *path)
{
    size_t length = strlen(path);

    while (length > 0 && path[length - 1] == '/') {
        length--;
    }
    while (length > 0 && path[length - 1] != '/') {
        length--;
    }
    return (int)length;
}

static bool find(const char *path, const char *name, const char *suffix, struct stat *ret_status)
{
    char beside[PATH_MAX];

    (void)snprintf(beside, sizeof beside, "%.*s%s%s", folder_length(path), path, name, suffix);
    return lstat(beside, ret_status) == 0;
}

QH_RESULT path_beside(const char *path, const char *name, const char *suffix, char **ret_path)
{
    struct stat file, folder, own;
    bool below = !find(path, name, suffix, &file) && find(path, ".", "", &folder) &&
                 find(path, "node-keys/", "", &own) && own.st_uid != folder.st_uid;
    char *beside;

    if (asprintf(&beside, "%.*s%s%s%s", folder_length(path), path, below ? "node-keys/" : "", name,
                 suffix) < 0) {
        return QH_ENOMEM;
    }
    *ret_path = beside;
    return QH_OK;
}

QH_RESULT path_in_state(const struct node_config *config, const char *suffix, char **ret_path)
{
    char *path;

    if (config->state == NULL) {
        return path_beside(config->path, config->node, suffix, ret_path);
    }
    if (asprintf(&path, "%s/%s%s", config->state, config->node, suffix) < 0) {
        return QH_ENOMEM;
    }
    *ret_path = path;
    return QH_OK;
}

bool path_folder_is_writable(const char *path)
{
    MEMORY_SCOPED char *folder = NULL;

    return path_beside(path, ".", "", &folder) == QH_OK &&
           faccessat(AT_FDCWD, folder, W_OK, AT_EACCESS) == 0;
}

/* A process that may write to the folder but not read it cannot open the folder. It writes back the
 * whole file system instead. */
QH_RESULT path_sync_name(const char *path)
{
    MEMORY_SCOPED char *folder = NULL;
    FD_SCOPED int fd = -1;
    enum qh_err err = path_beside(path, ".", "", &folder);

    if (err == QH_OK) {
        err = folder_open(folder, NULL, &fd);
    }
    if (err == QH_EPERM) {
        fd = open(path, O_RDONLY | O_CLOEXEC);
        return fd >= 0 && syncfs(fd) == 0 ? QH_OK : QH_EIO;
    }
    return err == QH_OK ? folder_sync(fd) : err;
}
