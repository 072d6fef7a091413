/* Records in the audit trail which nodes vote. Raft changes the membership in its own entries,
 * which are not transactions. The record c/voters therefore holds the voters that the trail knows,
 * and the leader changes it together with the event. If no leader has recorded a change, the next
 * leader does so once. This includes the change that `quadhsm cluster recover` makes on a stopped
 * node.
 *
 * Thread: control. */
#ifndef QH_NODE_JOBS_VOTERS_H
#define QH_NODE_JOBS_VOTERS_H

#include "node/control/change_list.h"
#include "node/request/node.h"

/* Build the change that records the difference. Inside view_enter(). Errors: QH_ENOTFOUND if there
 * is none, or if the cluster's format has no events; those of sealing. */
QH_RESULT voters_build(const struct node *node, const struct replica_status *status,
                       struct change_list *list);

/* Would voters_build() record a difference? Inside view_enter(). */
bool voters_await_event(const struct node *node, const struct replica_status *status);

#endif
