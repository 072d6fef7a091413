/* Waits until the data nodes have applied a thread's last change, and tells which have not. Every
 * call does this after a change that restricts something (kind_restricts()). The change stands
 * whatever the result is, and a node that has not confirmed it goes on serving.
 *
 * The node that made the change is asked again and again, and always answers at once. A node that
 * held its answer back would look stuck, and could turn a change that was made into a time-out.
 *
 * Thread: any; each thread has its own last change. */
#ifndef QH_CLIENT_CALL_CONFIRM_H
#define QH_CLIENT_CALL_CONFIRM_H

#include <stdbool.h>

#include "base/err.h"
#include "client/quadhsm.h"
#include "proto/quadhsm.pb-c.h"

#define CONFIRM_WAIT_MS 2000u /* for all nodes together, once for each change */

/* The place of a change in the log. */
struct confirm_place {
    uint64_t revision;
    uint64_t index; /* for nodes before format version 12: the change is at or before this entry */
};

/* Treat the @revision that quadhsm_last_node() has told as this thread's last change. */
void confirm_note(uint64_t revision);
/* Has this thread made a change that restricts something? */
bool confirm_has_restricted(void);

/* Wait for the last change, as far as its time is not used up, and return the last answer, whose
 * result is a ClusterState. quadhsm_last_node() stays as it is.
 * Errors: those of client_call(). Owns: wire_message_free(). */
QH_RESULT confirm_wait(struct quadhsm *handle, Quadhsm__Response **ret_response,
                       struct confirm_place *ret_place);
/* May @node of @state still serve without the change? */
bool confirm_is_missing(const Quadhsm__ClusterState *state, const Quadhsm__ClusterNode *node,
                        struct confirm_place place);
/* confirm_wait(), with the names of such nodes as a list for people, which is cut to fit. It is
 * empty if all nodes have the change. */
QH_RESULT confirm_wait_names(struct quadhsm *handle, char *ret_names, size_t room);

#endif
