/* When clients were last seen, from the records of all nodes (node/control/client_seen.h).
 * Thread: control, inside view_enter(). */
#ifndef QH_NODE_CLIENT_TIMES_H
#define QH_NODE_CLIENT_TIMES_H

#include "hsm/directory.h"
#include "node/control/control.h"

struct client_times {
    uint64_t unix_s;     /* with the newest certificate; 0: never, or not known */
    uint64_t old_unix_s; /* with the previous certificate */
    bool present;        /* It is a gateway, and a node that works says that it hears it. */
};

/* Load the times of all clients, in the order of @directory. Records that cannot be opened are left
 * out.
 * Errors: QH_ENOMEM. Owns: free(*ret_times). */
QH_RESULT client_times_load(const struct control *control, const struct directory *directory,
                            struct client_times **ret_times);

uint64_t client_times_last(const struct client_times *times);

/* Does a machine or process of the client still use the previous certificate, and is that
 * certificate still valid? */
bool client_times_uses_old(const struct directory_client *client, const struct client_times *times,
                           uint64_t now_unix_s);

/* The end of the client certificate that expires first, or 0. A previous certificate counts while
 * it is in use, as by new pods that start from a read-only copy. @only is NULL or a client's id.
 * *ret_name is valid until view_leave(). */
uint64_t client_times_first_end(const struct node *node, const uint8_t *only,
                                const char **ret_name);

#endif
