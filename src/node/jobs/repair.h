/* Moves a vote from a dead voter to a standby, or to another region (`quadhsm cluster repair`).
 *
 * One transaction exchanges the roles in the records of both nodes, and has the event. The
 * membership then follows with a promotion and a demotion (membership.h). The number of votes in
 * the records therefore never changes, and the next leader finishes what this one began.
 *
 * Thread: control. */
#ifndef QH_NODE_JOBS_REPAIR_H
#define QH_NODE_JOBS_REPAIR_H

#include "node/control/job.h"

extern const struct job_type repair_job;

#endif
