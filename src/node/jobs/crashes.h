/* Acts on this node's crashes after its restart. It tells the log, the peers and the audit trail
 * what the node was doing, and refuses the requests that are in quarantine (disk/crash_list.h).
 *
 * Each node judges only its own crashes. A crash can also come from the machine, and then blames
 * whichever request was running. The refusal therefore sends the client to the other nodes.
 *
 * Thread: control, except crashes_refuse(). */
#ifndef QH_NODE_JOBS_CRASHES_H
#define QH_NODE_JOBS_CRASHES_H

#include "node/control/job.h"
#include "node/request/request.h"

extern const struct job_type crashes_job;       /* ends quarantines, and reports to the peers */
extern const struct job_type crashes_trail_job; /* writes the events node_crashed */

/* Read the crashes in the data directory, and note the next one. Call this before the port opens.
 */
void crashes_start(const struct node *node);

/* Answer @request and return true if request->cause is in quarantine. The answer skips the usage
 * log, because the fault may lie in the recording of a refusal. Thread: the request's. */
bool crashes_refuse(struct request *request);

#endif
