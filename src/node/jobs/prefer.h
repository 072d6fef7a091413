/* Keeps the leader in the regions of `quadhsm cluster prefer`. Thread: control. */
#ifndef QH_NODE_JOBS_PREFER_H
#define QH_NODE_JOBS_PREFER_H

#include "node/control/job.h"

extern const struct job_type prefer_job;

#endif
