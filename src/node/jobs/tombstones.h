/* Prunes the tombstones of destroyed keys (hsm/gate/tombstone.h), so that they do not pile up.
 *
 * A partition keeps all its tombstones up to TOMBSTONES_KEPT. Above that number, the leader removes
 * those that have had no stored copy for as long as the trash keeps one, and at least for an hour.
 * Above TRASH_OBJECTS_MAX a minute is enough. A partition that is gone keeps only the tombstones
 * with stored copies, because a backup can bring these copies back.
 *
 * Thread: control, inside view_enter(). */
#ifndef QH_NODE_JOBS_TOMBSTONES_H
#define QH_NODE_JOBS_TOMBSTONES_H

#include "node/control/job.h"
#include "node/view/view.h"

#define TOMBSTONES_KEPT 4096u

extern const struct job_type tombstones_job;

/* Build the next step. It examines records of one partition after @place, which is all zero at
 * first, and moves it. After the last record it begins again.
 * Errors: QH_ENOTFOUND (this step has found nothing to do). */
QH_RESULT tombstones_build(const struct view *view, const struct store *store, uint64_t now_unix_s,
                           struct record_key *place, struct change_list *list);

#endif
