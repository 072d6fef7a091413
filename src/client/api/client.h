/* Opens handles for the tests and the quadhsm command. The public functions are in quadhsm.h. */
#ifndef QH_CLIENT_API_CLIENT_H
#define QH_CLIENT_API_CLIENT_H

#include "base/err.h"
#include "client/quadhsm.h"
#include "config/client_config.h"

/* Open a handle with a configuration that the caller made.
 * Errors: QH_ETLS, QH_ECONFIG, QH_ENOMEM, QH_ESYSTEM; with a detail.
 * Owns: on success the handle owns @config. */
QH_RESULT client_open_config(struct client_config *config, struct quadhsm **ret_handle);

/* End the handle's thread and close its connections. The handle keeps what it has read and learned.
 * Resume it before its next call. That also undoes quadhsm_forbid_threads().
 * Thread: no call may be in progress. */
void client_suspend(struct quadhsm *handle);
void client_resume(struct quadhsm *handle);

/* A person waits for the calls of @handle, so they fail as soon as the result is certain. That is
 * when no node has answered yet and nothing listens at any address for FAILOVER_ABSENT_MS, or as in
 * the next function. Thread: before the first call. */
void client_set_interactive(struct quadhsm *handle);
/* A login fails at once with QH_EPIN when all nodes that run lack a majority and call the PIN
 * wrong, although it may have been changed elsewhere. Thread: before the first call. */
void client_believe_wrong_pin(struct quadhsm *handle);
/* Returns true if a node has answered a call of this process. */
bool client_was_served(struct quadhsm *handle);

/* Word a refusal that depends on the client: @text, the client's name and the path of its
 * configuration. Returns quadhsm_error_detail(), which this replaces. This takes no lock. */
const char *client_refusal(struct quadhsm *handle, const char *text);

/* Returns true if this process can still read the files from which @handle was opened. */
bool client_can_read_files(const struct quadhsm *handle);

/* The time that a call has, from the configuration or from quadhsm_set_timeout(). */
struct client_timeout {
    unsigned ms;
    bool given; /* it is not the default */
};

struct client_timeout client_timeout(struct quadhsm *handle);
/* Undo a quadhsm_set_timeout() that was only meant for some calls. */
void client_restore_timeout(struct quadhsm *handle, struct client_timeout timeout);

#endif
