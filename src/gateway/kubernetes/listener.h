/* A listening Unix socket, and its file. The mode of the file is the only check of callers.
 * Thread: one. */
#ifndef QH_GATEWAY_KUBERNETES_LISTENER_H
#define QH_GATEWAY_KUBERNETES_LISTENER_H

#include <stdbool.h>
#include <sys/types.h>

#include "base/err.h"

struct listener {
    int fd; /* does not block; -1 if the listener is closed */
    const char *path;
    dev_t device;
    ino_t inode;
};

/* Listen at @path, which is borrowed. Only the owner can connect, and with @allow_group also the
 * owner's group. A socket at which nobody listens is replaced, and any other file stays.
 * Errors: QH_EEXIST, QH_EINVAL, QH_ESYSTEM; *ret_detail then is a text of base/explain.h.
 * Owns: listener_close(). */
QH_RESULT listener_open(const char *path, bool allow_group, struct listener *ret_listener,
                        const char **ret_detail);
/* Also remove the file, unless another program has replaced it. A second call does nothing. */
void listener_close(struct listener *listener);

#endif
