/* Gathers the facts that this node knows about its cluster, and has them judged. The status page,
 * the metrics, the events and `quadhsm node status` use the result.
 *
 * Thread: any that is registered with view_thread_begin(). */
#ifndef QH_NODE_OBSERVE_H
#define QH_NODE_OBSERVE_H

#include "health/verdict.h"
#include "node/control/sample.h"
#include "node/request/node.h"

#define OBSERVE_OLD_MS 5000u /* An older sample means that the control thread hangs. */

struct observation {
    struct facts facts;
    struct verdict verdict;
};

bool observe_hangs(const struct sample *sample);
/* Returns true if this node's disk has stalled. A scrape must not touch the disk then. */
bool observe_disk_stalled(const struct node *node, const struct sample *sample);

/* Returns the kind in the record of this node, or the configured kind while it has no record. */
enum node_kind observe_own_kind(const struct node *node, uint64_t raft_id);

/* Errors: QH_ENOMEM. Owns: free() of *ret_observation. */
QH_RESULT observe_cluster(const struct node *node, const struct sample *sample,
                          struct observation **ret_observation);
/* The same with a new sample. Thread: control. */
QH_RESULT observe_now(const struct node *node, struct observation **ret_observation);

#endif
