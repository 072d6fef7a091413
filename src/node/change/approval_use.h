/* Spends approvals for uses of keys. Two kinds of uses need one: those of keys that are marked with
 * CKA_QUADHSM_APPROVAL, and exports if the policy names them.
 *
 *   handler --> key_use_open(): QH_EAPPROVAL --> approval_use_take() --> the same handler again
 *
 * A change subtracts the use from the approval before the key works. If the same request is
 * repeated at any node, that change is already done, and the key works again for the same data. */
#ifndef QH_NODE_CHANGE_APPROVAL_USE_H
#define QH_NODE_CHANGE_APPROVAL_USE_H

#include "node/approval/need.h"
#include "node/request/request.h"

extern const char approval_use_off[]; /* what to do while the policy has no approvals */

/* Subtract one use of the key from its approval, then call @again on a worker with
 * request->approved set. Without an approval the request is answered with QH_EAPPROVAL. The request
 * must have no state. If the use @stores an object, a frozen cluster refuses it without spending
 * the approval. Thread: any that owns the request. */
void approval_use_take(struct request *request, const Quadhsm__ObjectRef *ref, bool stores,
                       void (*again)(struct request *request));

/* The same for an export. Owns: takes @export. */
void approval_export_take(struct request *request, struct approval_export *export,
                          void (*again)(struct request *request));

/* For a request that asks for uses in advance (ApprovalAsk): fill in what officers are to approve.
 * Control thread, inside view_enter(). Errors: QH_ENOTFOUND, QH_EINVAL (the key needs no
 * approval), QH_EUNSUPPORTED. */
QH_RESULT approval_use_describe(const struct request *request, Quadhsm__Approval *approval,
                                const char **ret_detail);

#endif
