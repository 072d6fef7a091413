/* Decides whether a change needs an approval. gate.h holds the change back until it has one.
 *
 * The row of the operation (wire/operation.h) states the effects that the change can lead to. If
 * they depend on the arguments or on the records, a judge narrows them. The change needs an
 * approval if the policy guards one of the remaining effects (wire/effect.h).
 *
 * Thread: control, inside view_enter(). */
#ifndef QH_NODE_APPROVAL_JUDGE_H
#define QH_NODE_APPROVAL_JUDGE_H

#include "node/request/request.h"
#include "store/store.h"

struct change_list; /* change_list.h */

/* Other changes wait while a judge searches for a marked key. It therefore assumes one among more
 * objects than these. */
#define JUDGE_OBJECTS_MAX 10000u
#define JUDGE_OPENS_MAX 100u /* objects that the view lacks, so that each must be opened */

/* Return the kind of approval that the change in @list needs, or APPROVAL_NONE. The change was just
 * built for @request. This adds compares to @list, so that the change is refused if the policy or
 * another fact of the judgment is no longer true when the change is applied. */
Quadhsm__ApprovalKind approval_judge(const struct request *request, const struct store *store,
                                     struct change_list *list);

/* Does a judge decide about the operation @op_case? Thread: any. */
bool approval_judge_exists(unsigned op_case);

#endif
