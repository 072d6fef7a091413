/* Tells the other nodes this node's address when it has changed. The answer also shows whether this
 * node was removed, which ends the process, or whether a recovery has left it out (left_out.h).
 * A leader also introduces itself to data nodes that do not know it (member/introduce.h). */
#ifndef QH_NODE_JOBS_ANNOUNCE_H
#define QH_NODE_JOBS_ANNOUNCE_H

#include "node/control/job.h"

extern const struct job_type announce_job;

/* The member to which the job's present request must introduce this leader; 0: none. */
uint64_t announce_estranged(const struct control *control);

#endif
