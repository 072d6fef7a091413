/* Makes and removes the socket's file. See listener.h. */
#include "gateway/kubernetes/listener.h"

#include <errno.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "base/explain.h"
#include "base/os/socket.h"

#define BACKLOG 128

static QH_RESULT remove_stale(const char *path, const char **ret_detail)
{
    struct stat status;
    int fd = -1;

    if (lstat(path, &status) != 0) {
        return QH_OK; /* bind() reports any other cause than a missing file */
    }
    if (!S_ISSOCK(status.st_mode)) {
        *ret_detail = "the file exists and is no socket; remove it, or name another path";
        return QH_EEXIST;
    }
    if (socket_connect_local(path, false, &fd) == QH_OK || errno == EAGAIN) {
        (void)close(fd);
        *ret_detail = "another program listens there; stop it, or name another path";
        return QH_EEXIST;
    }
    if (errno != ECONNREFUSED || unlink(path) != 0) {
        *ret_detail =
            explain_text("an old socket cannot be replaced: %s; remove it", strerror(errno));
        return QH_ESYSTEM;
    }
    return QH_OK;
}

/* Nobody can connect before listen(), so the mode that the umask gives the file does no harm. */
QH_RESULT listener_open(const char *path, bool allow_group, struct listener *ret_listener,
                        const char **ret_detail)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    struct stat status;
    enum qh_err err;
    bool bound;
    int fd;

    if (path[0] == '\0' || strlen(path) >= sizeof address.sun_path) {
        *ret_detail = explain_text("the path of a socket has 1 to %zu bytes; name a shorter one",
                                   sizeof address.sun_path - 1);
        return QH_EINVAL;
    }
    memcpy(address.sun_path, path, strlen(path));
    err = remove_stale(path, ret_detail);
    if (err != QH_OK) {
        return err;
    }
    fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    bound = fd >= 0 && bind(fd, (const struct sockaddr *)&address, sizeof address) == 0;
    if (!bound || chmod(path, allow_group ? 0660 : 0600) != 0 || lstat(path, &status) != 0 ||
        listen(fd, BACKLOG) != 0) {
        *ret_detail = explain_text("%s; name a path in a folder that the gateway's user can write",
                                   strerror(errno));
        if (bound) {
            (void)unlink(path);
        }
        (void)close(fd);
        return QH_ESYSTEM;
    }
    *ret_listener = (struct listener){fd, path, status.st_dev, status.st_ino};
    return QH_OK;
}

void listener_close(struct listener *listener)
{
    struct stat status;

    if (listener->fd < 0) {
        return;
    }
    if (lstat(listener->path, &status) == 0 && status.st_dev == listener->device &&
        status.st_ino == listener->inode) {
        (void)unlink(listener->path);
    }
    (void)close(listener->fd);
    listener->fd = -1;
}
