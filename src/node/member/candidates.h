/* Lets a node without a leader learn of a leader or candidate that joined or moved while the node
 * was off. It would refuse that server, so it would neither catch up nor vote. A data node names
 * the server in its answer to an Announce. Unlike introduce.h, this also works for a witness and
 * during an election, but the node must know a data node that runs.
 *
 * The answer also has what the member remembers of the node's disk.
 *
 * The node trusts the answer, as it trusts the same node's word that it was removed. */
#ifndef QH_NODE_ADMIN_CANDIDATES_H
#define QH_NODE_ADMIN_CANDIDATES_H

#include "node/request/request.h"
#include "raft-glue/replica.h"

/* Add the result to the answer of @request. Without memory, the list is shorter.
 * Thread: control, inside view_enter(). */
void candidates_name(struct request *request);

/* The servers from the answers of one round. All zeros is an empty list. */
struct candidates {
    bool leads; /* They were named as leaders. */
    unsigned count;
    uint64_t ids[VOTERS_MAX];
    struct replica_node nodes[VOTERS_MAX];
    struct replica_past past; /* the most that any member remembers of this node */
};

/* Add those of @response, which may be NULL or have another result. Thread: any. */
void candidates_collect(struct candidates *candidates, const Quadhsm__Response *response);

/* Let the replica talk to one of them that this node does not know at its address, if there is one.
 * Thread: control. */
void candidates_admit(const struct candidates *candidates, const struct node *node);

#endif
