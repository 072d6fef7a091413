/* Holds back changes that need the approval of officers (proto/approvals.proto).
 *
 * A change that needs approval is built like any other. If it has none yet, the gate discards its
 * writes and records a proposal instead, which the answer names. When enough officers have signed
 * the proposal, the same client and user repeat the request (sentence.h). The gate then lets the
 * change pass. The same transaction also removes the approval, so that it works only once.
 *
 * Thread: control, inside view_enter(). */
#ifndef QH_NODE_APPROVAL_GATE_H
#define QH_NODE_APPROVAL_GATE_H

#include "node/request/request.h"
#include "store/store.h"

struct change_list; /* change_list.h */

/* Check a change that was just built. Errors: those of loading and sealing records. */
QH_RESULT approval_gate(struct request *request, const struct store *store,
                        struct change_list *list, const char **ret_detail);

#endif
