/* Records in the audit trail which nodes vote. Raft changes the membership in its own entries,
 * which are not transactions. The record c/voters therefore holds the voters that the trail knows,
 * and the leader changes it together with the event. If no leader has recorded a change, the next
 * leader does so once. This includes the change that `quadhsm cluster recover` makes on a stopped
 * node.
 *
 * Thread: control. */
#ifndef QH_NODE_JOBS_VOTERS_H
#define QH_NODE_JOBS_VOTERS_H

#include "node/control/control.h"
#include "raft-glue/replica.h"

/* Build the transaction that records the difference. Errors: QH_ENOTFOUND if there is none, or if
 * the cluster's format has no events; those of sealing. Owns: buffer_free(). Inside
 * view_enter(). */
QH_RESULT control_voters_build(const struct control *control, const struct replica_status *status,
                               struct buffer *ret_transaction);

#endif
