/* The guard's state for servers that catch up. flow.c and snapshot_send.c keep a leader's state for
 * each follower, and snapshot_recv.c keeps the snapshot that a follower is receiving. */
#ifndef QH_GLUE_GUARD_FLOW_TYPES_H
#define QH_GLUE_GUARD_FLOW_TYPES_H

#include <raft.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/distance.h"
#include "raft-glue/guard/window.h"
#include "raft-glue/net/codec.h"

/* A probe carries entries only if they have at most this many bytes together. */
#define FLOW_PROBE_SIZE_MAX 1024u
/* The log that a leader keeps in memory for a follower that catches up is limited to twice the size
 * of a snapshot, plus this many bytes. */
#define FLOW_KEPT_SIZE_EXTRA (64u << 20)
/* A follower keeps an incomplete snapshot for this many install time-outs without a part. */
#define FLOW_INCOMING_PATIENCE 10u
/* A standby is parked after this time without an answer (standby.c). */
#define FLOW_SILENCE_MS DISTANCE_FARTHEST_MS(1)

/* A snapshot that is being sent in parts. */
struct flow_outgoing {
    struct raft_io_send *request; /* libraft's, which owns the data; NULL: no transfer */
    raft_io_send_cb cb;
    struct codec_encoded encoded;
    uint64_t sent, answered; /* offsets */
    uint32_t round;
};

struct flow {
    raft_id server; /* 0: free */
    raft_term term;
    struct window window;
    raft_time moved_ms; /* when the follower last confirmed something new; 0: never */
    /* The entries after @answered up to @sent are in the window. */
    raft_index sent, answered;
    bool throttled; /* The window is full, and only therefore libraft is probing. */
    unsigned heartbeat_ticks, ticks; /* see guard_pace_heartbeats() */
    /* Parking (standby.c). */
    raft_time heard_ms;      /* of the last answer, or when the flow began */
    raft_index parked_index; /* the next index when it was parked; 0: it is not parked */
    bool heartbeat_pending;  /* the transport is still sending one */
    /* The last snapshot that was sent. */
    raft_index snapshot_index;
    raft_term snapshot_term;
    unsigned wholes_pending; /* snapshots in one message that the transport is still sending */
    struct flow_outgoing outgoing;
};

/* The snapshots that a leader has in memory for its followers (snapshot_share.c). */
struct flow_shared {
    struct flow_copy *copies; /* a list, the newest first */
    struct flow_waiter *waiters;
    struct raft_io_snapshot_get load;
    bool loading;
};

struct flow_incoming {
    raft_id leader; /* 0: no transfer */
    raft_term term;
    raft_index index;
    uint64_t size, received, room; /* in bytes */
    uint8_t *base;
    bool delivered; /* libraft has got the message, and @base is freed */
    raft_time touched_ms;
};

#endif
