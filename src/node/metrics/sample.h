/* Samples the state of the log and of the members, which only the control thread may read.
 *
 * A scrape asks the control thread for a new sample and waits a moment for it. If that thread
 * hangs, for example because of the disk, the scrape continues with the last sample, which has its
 * age.
 *
 * Thread: any. Only one thread, besides the loop's, uses a sampler. */
#ifndef QH_NODE_SAMPLE_H
#define QH_NODE_SAMPLE_H

#include <stdbool.h>
#include <stdint.h>
#include <uv.h>

#include "node/request/node.h"
#include "raft-glue/replica.h"

#define SAMPLE_WAIT_MS 500u

struct sample {
    uint64_t taken_ms; /* clock_monotonic_ms(); 0: the control thread has not answered yet */
    bool member;       /* the node belongs to a cluster; otherwise the fields below are empty */
    struct replica_status status;
    struct replica_disk disk;
    bool hears[NODES_MAX];             /* does this peer of @status answer? */
    bool locked[NODES_MAX];            /* does it answer, and report that it is locked? */
    uint8_t cluster[16];               /* the cluster's id */
    struct condition_members left_out; /* the nodes without which the cluster was recovered */
    uint64_t lost_revision;
    uint64_t backup_unix_s; /* of the last backup; 0: there is none, or the node has no key */
    unsigned connections;   /* of clients */
};

struct sampler;

/* @loop belongs to the control thread, which must be the calling one.
 * Errors: QH_ENOMEM, QH_ESYSTEM.
 * Owns: sampler_free(), by that thread, which then runs the loop once more. */
QH_RESULT sampler_new(const struct node *node, uv_loop_t *loop, struct sampler **ret_sampler);
void sampler_free(struct sampler *sampler); /* NULL is allowed */

void sampler_take(struct sampler *sampler, struct sample *ret_sample);

#endif
