/* Decides whether a change needs an approval. gate.h holds the change back until it has one.
 * Thread: control, inside view_enter(). */
#ifndef QH_NODE_APPROVAL_JUDGE_H
#define QH_NODE_APPROVAL_JUDGE_H

#include "node/request/request.h"
#include "store/store.h"

struct change_list; /* change_list.h */

/* The kind of approval for the change in @list, which was just built for @request. APPROVAL_NONE
 * means that the change is harmless. */
Quadhsm__ApprovalKind approval_judge(const struct request *request, const struct store *store,
                                     const struct change_list *list);

#endif
