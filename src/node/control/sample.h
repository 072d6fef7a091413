/* Holds a copy of the state of the log and of the members, which only the control thread may read.
 * Any thread may use the copy. */
#ifndef QH_NODE_SAMPLE_H
#define QH_NODE_SAMPLE_H

#include <stdbool.h>
#include <stdint.h>

#include "health/facts.h"
#include "node/request/node.h"
#include "raft-glue/replica.h"

struct sample {
    uint64_t taken_ms; /* clock_monotonic_ms(); 0: the control thread has not answered yet */
    bool member;       /* the node belongs to a cluster; otherwise the fields below are empty */
    struct replica_status status;
    struct replica_disk disk;
    bool hears[NODES_MAX];             /* does this peer of @status answer? */
    bool locked[NODES_MAX];            /* does it answer, and report that it is locked? */
    uint8_t cluster[16];               /* the cluster's id */
    struct condition_members left_out; /* the nodes without which the cluster was recovered */
    struct condition_members stolen;   /* the members on stolen hosts */
    uint64_t lost_revision;
    uint64_t backup_unix_s; /* of the last backup; 0: there is none, or the node has no key */
    struct facts_copy copy;
    struct facts_master_key master_key;
    struct facts_trail trail;
    struct facts_worn worn;
    struct facts_concerns concerns;
    struct facts_pins locked_pins, last_tries; /* without the names of users */
    struct facts_gateways gateways;
    uint64_t client_ends_unix_s; /* as client_times_first_end() */
    unsigned connections;        /* of clients */
};

/* Fill all fields of the zeroed @sample except @connections. Thread: control. */
void sample_fill(const struct node *node, struct sample *sample);

#endif
