/* Cleans up after deletions and restores. The leader does this in small transactions:
 *
 *   - It removes the objects of partitions that no longer exist, also the destroyed ones. Their key
 *     was removed with the partition's record, and no backup restores that record before they are
 *     gone. So it does not matter when this happens.
 *   - It removes deleted partitions and destroyed objects that can no longer be restored, because
 *     their time is over (grace.h) or there are too many of them (trash.h).
 *   - It writes each object of a restored partition again, unchanged. Nodes read objects when they
 *     are written, so applications can find them from then on. The record u/<partition id> has the
 *     progress, so that another leader can continue.
 *
 * Thread: control. */
#ifndef QH_NODE_JOBS_SWEEP_H
#define QH_NODE_JOBS_SWEEP_H

#include "node/control/job.h"
#include "node/jobs/grace.h"

#define SWEEP_DELETES_MAX 48u   /* objects that one transaction removes */
#define SWEEP_RETURNS_MAX 30u   /* objects that one transaction writes again: two writes each */
#define SWEEP_VISITS_MAX 10000u /* destroyed objects that one step examines */

extern const struct job_type sweep_job;         /* the work that needs no time */
extern const struct job_type sweep_expired_job; /* removes the records whose time is over */

/* Is the partition neither in use nor in the trash? */
bool sweep_is_gone(const struct store *store, const uint8_t partition[PARTITION_ID_SIZE]);

/* Build the change of the next step. If @node is NULL, no event is recorded and no user is removed.
 * Otherwise call this inside view_enter().
 * Errors: QH_ENOTFOUND (there is nothing to do), those of audit_own_put(). */
QH_RESULT sweep_build(const struct node *node, const struct store *store, struct change_list *list);
/* The same for the records of the trash that @grace releases. */
QH_RESULT sweep_build_expired(const struct node *node, const struct store *store,
                              const struct grace *grace, struct change_list *list);
/* The same for the destroyed objects of partitions that no longer exist. The trash is in the order
 * of expiry, so each step examines the records after @place, which is all zero at first, and moves
 * it. After the last record it begins again. Errors: QH_ENOTFOUND (this step has found none). */
QH_RESULT sweep_build_destroyed(const struct store *store, struct record_key *place,
                                struct change_list *list);

#endif
