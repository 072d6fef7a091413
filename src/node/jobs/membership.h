/* Keeps the addresses of the other nodes in the replica and on disk up to date. The leader also
 * makes the membership follow the records of the nodes, one change at a time. Thread: control. */
#ifndef QH_NODE_JOBS_MEMBERSHIP_H
#define QH_NODE_JOBS_MEMBERSHIP_H

#include "hsm/directory.h"
#include "node/control/job.h"

extern const struct job_type membership_job;

/* Call this when the records of nodes may have changed. */
void membership_changed(struct control *control);
/* Has this node begun a change of the membership that is still in progress? */
bool membership_is_changing(const struct control *control);

/* Does a node other than @node answer, unlocked, not drained, and with a working usage log? */
bool membership_others_serve(const struct control *control, const struct directory *directory,
                             const struct directory_node *node);

#endif
