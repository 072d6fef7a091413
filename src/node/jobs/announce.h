/* Tells the other nodes this node's address when it has changed. The answer also shows whether this
 * node was removed, which ends the process, or whether a recovery has left it out (left_out.h). */
#ifndef QH_NODE_JOBS_ANNOUNCE_H
#define QH_NODE_JOBS_ANNOUNCE_H

#include "node/control/job.h"

extern const struct job_type announce_job;

#endif
