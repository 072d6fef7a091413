/* Keeps the records about format versions and abilities up to date (hsm/formats.h). Thread:
 * control. */
#ifndef QH_NODE_JOBS_FORMATS_H
#define QH_NODE_JOBS_FORMATS_H

#include "hsm/directory.h"
#include "node/control/job.h"

/* Write down what this node's libraries can do, if its record tells something else.
 * On the leader, also record which versions the members read, and raise the version that may be
 * written. When all that is done, record changes of the voters (voters.h). */
extern const struct job_type formats_job;

/* Tell the replica which version the cluster writes. Ends the process if this build does not read
 * it. */
void formats_job_changed(struct control *control, const struct directory *directory);

/* What this node's libraries can do: bits 1 << Ability (quadhsm.proto). Thread: any. */
uint32_t formats_job_abilities(void);

#endif
