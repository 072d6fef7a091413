/* Writes the event "cluster_recover" on a node that `quadhsm cluster recover` has left a note for
 * (node/control/recovered.h). One transaction has the event, the jump of the numbers
 * (hsm/audit_jump.h), and a copy of the event in the record c/recovered. The copy keeps a node that
 * was killed from writing the event again.
 *
 * A job proposes this transaction. A change that comes earlier carries it along, so no event of the
 * new cluster precedes the recovery. No block is made while the node has the note.
 *
 * If the survivor was a replica, the job also makes its record that of an hsm node. The note stays
 * until then.
 *
 * Thread: control. */
#ifndef QH_NODE_AUDIT_RECOVERY_H
#define QH_NODE_AUDIT_RECOVERY_H

#include "node/control/job.h"

extern const struct job_type audit_recovery_job;

/* Add the recovery to @list if the audit trail does not have it yet. Inside view_enter().
 * Errors: those of record_open() and record_seal(). */
QH_RESULT audit_recovery_put(struct change_list *list, const struct node *node);

#endif
