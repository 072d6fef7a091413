/* When clients were last seen, from the records of all nodes (node/jobs/client_seen.h).
 * Thread: control, inside view_enter(). */
#ifndef QH_NODE_CLIENT_TIMES_H
#define QH_NODE_CLIENT_TIMES_H

#include "hsm/directory.h"

struct client_times {
    uint64_t unix_s;     /* with the newest certificate; 0: never, or not known */
    uint64_t old_unix_s; /* with the previous certificate */
};

/* Load the times of all clients, in the order of @directory. Records that cannot be opened are left
 * out.
 * Errors: QH_ENOMEM. Owns: free(*ret_times). */
QH_RESULT client_times_load(const struct keyring *keyring, const struct store *store,
                            const struct directory *directory, struct client_times **ret_times);

uint64_t client_times_last(const struct client_times *times);

/* Does a machine or process of the client still use the previous certificate, and is that
 * certificate still valid? */
bool client_times_uses_old(const struct directory_client *client, const struct client_times *times,
                           uint64_t now_unix_s);

/* Could client_times_uses_old() be true for a client whose previous certificate expires soon? */
bool client_times_matter(const struct directory *directory, uint64_t now_unix_s);

#endif
