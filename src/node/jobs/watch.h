/* Lets a request wait for a condition that nothing signals, such as this node getting its vote.
 *
 * Thread: control. */
#ifndef QH_NODE_JOBS_WATCH_H
#define QH_NODE_JOBS_WATCH_H

#include "node/control/job.h"

extern const struct job_type watch_job;

/* Call @check at each tick until it returns true, which means that it has answered the request.
 * Only one request at a time can do this, so an earlier one is answered with QH_ECANCELED. */
typedef bool (*watch_check)(struct request *request, uint64_t now_ms);
void watch_begin(struct request *request, watch_check check);

#endif
