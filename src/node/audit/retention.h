/* Keeps the audit trail within the owner's two limits.
 *
 *   security officers     g/  [ ][ ][ ]  <--+
 *   partitions' officers  g/  [ ][ ]     <--+-- h/ [ ][ ][ ][ ][ ] <-- new events (blocks.h)
 *   all others                dropped    <--+
 *
 * The trail (h/) has the newest events of everybody, without a gap. Its oldest block leaves when
 * the others have enough events for the first limit. The same transaction appends the block's
 * events of officers (audit_keeper()), with their bytes and numbers, to the chain of their role.
 * These older chains are linked and signed like the trail, and the second limit applies to each of
 * them. So no role can use up the room of a higher one. An event is classified only when it leaves,
 * so a trail of an older build needs no migration, and an older command reads the trail as before.
 *
 * With approvals on, the events of security officers are held: the limit drops none of them,
 * because one officer could otherwise push evidence out with harmless changes. Only a lower limit
 * releases them. To keep the chain bounded, a full chain stops the changes that a security officer
 * makes without an approval. Any officer can end this by raising the limit. The chain can exceed
 * its limit by the events that were in the trail when it became full.
 *
 * Without FEATURE_AUDIT_RETENTION, blocks.h drops the oldest blocks with all their events.
 *
 * Thread: control, inside view_enter(). */
#ifndef QH_NODE_AUDIT_RETENTION_H
#define QH_NODE_AUDIT_RETENTION_H

#include "node/control/job.h"
#include "proto/audit.pb-c.h"

extern const struct job_type audit_retention_job;

/* Build the change that removes some of the blocks that are over a limit.
 * Errors: QH_ENOTFOUND (there is none), QH_ECORRUPT, QH_EMALFORMED, QH_ENOMEM, QH_ESYSTEM. */
QH_RESULT audit_retention_build(const struct keyring *keyring, const struct directory *directory,
                                const struct store *store, uint64_t now_unix_ms,
                                struct change_list *list);

/* Check that the trail has room for the @event of @request.
 * Errors: QH_ELIMIT, with *ret_detail; those of trail_load(). */
QH_RESULT audit_retention_gate(const struct request *request, const Quadhsm__AuditEvent *event,
                               const char **ret_detail);

/* Decides which retention an event of the audit trail has, by the weakest role that
 * can cause any number of such events. Pure. Thread: any. */

/* In the details of an export that was made while the chain of security officers was full. */
#define AUDIT_KEEPER_FULL "trail_full=yes"

/* Returns HSM_ROLE_SO, HSM_ROLE_PO, or HSM_ROLE_NONE for an event that is dropped when it leaves
 * the trail. */
enum hsm_role audit_keeper(const Quadhsm__AuditEvent *event);

#endif
