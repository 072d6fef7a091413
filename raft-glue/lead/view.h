/* Defines what lead_decide() sees, and what it answers. */
#ifndef QH_GLUE_LEAD_VIEW_H
#define QH_GLUE_LEAD_VIEW_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/limits.h"
#include "raft-glue/lead/limits.h"
#include "raft-glue/lead/order.h"
#include "raft-glue/lead/reason.h"

enum lead_role { LEAD_FOLLOWER, LEAD_PRE_CANDIDATE, LEAD_CANDIDATE, LEAD_LEADER };

/* The Raft connections between this node and a peer. */
struct lead_link {
    uint64_t heard_ms; /* when bytes last came; the present time while this node does not read */
    uint64_t unacked_since_ms; /* Since then this node's packets do not arrive; 0: they do. */
    unsigned round_trip_ms;
};

struct lead_voter {
    struct lead_member member;
    struct lead_link link;
    /* Only a leader knows these: */
    uint64_t match_index; /* 0: It has not answered in this term. */
    bool all_sent;        /* The last entry is at least on its way to the voter. */
    bool overdue;         /* It is late, and a snapshot is no excuse. */
};

/* This node's disk, by disk_watch.h. */
struct lead_disk {
    bool stalled, unwritable;
    bool worse; /* It is known to be slower than the disks of the others. */
    bool withdrawn;
    uint64_t leaderless_ms; /* how long no leader has been known or heard */
};

struct lead_view {
    struct lead_timing timing;
    uint64_t id;
    enum lead_role role;
    uint64_t term;
    uint64_t leader; /* 0: unknown */
    bool standby;
    bool stopping;
    unsigned write_ms;      /* of this node's log */
    unsigned round_trip_ms; /* to the leader or the farthest voter */
    struct lead_disk disk;
    /* For a node that does not lead: */
    struct lead_link leader_link;
    bool leader_closed; /* The leader's side has just closed a connection. */
    bool peer_back;     /* A peer has just connected in both directions. */
    bool may_campaign;  /* It is a voter without a leader, and writes nothing. */
    /* For a leader: */
    bool ready;        /* Its barrier is applied. */
    bool may_append;   /* Otherwise it never gets ready. */
    bool handing_over; /* It appends nothing meanwhile. */
    bool changing;     /* The membership changes. */
    bool backlog;      /* Its entries take long to commit. */
    unsigned late_ms;  /* the time after which a voter is late */
    uint64_t last_index;
    uint64_t standstills; /* counts those that have cost it its readiness */
    uint64_t wish;        /* the voter that an officer has named; 0: none */

    unsigned voter_count;
    struct lead_voter voters[NODES_MAX]; /* in the order of the membership */
};

enum lead_verb {
    LEAD_WAIT,
    LEAD_FORGET, /* the leader @node */
    LEAD_CAMPAIGN,
    LEAD_HAND_OVER, /* to @node */
    LEAD_STEP_DOWN, /* and ask @node to take over, unless it is 0 */
    LEAD_WITHDRAW,  /* A leader first steps down in the same way. */
    LEAD_RETURN,
};

struct lead_action {
    enum lead_verb verb;
    /* LEAD_WAIT has one if libraft itself has just made this leader step down. */
    enum lead_reason reason;
    uint64_t node;
    uint64_t due_ms; /* Decide again at this time, even between two ticks; 0: at the next tick. */
    unsigned patience_ms; /* A candidate waits so long for its votes. */
    bool hold_timer;      /* libraft's own time-out must not start an election now. */
};

static inline struct lead_action lead_act(enum lead_verb verb, enum lead_reason reason,
                                          uint64_t node)
{
    return (struct lead_action){.verb = verb, .reason = reason, .node = node};
}

static inline struct lead_action lead_wait(void)
{
    return lead_act(LEAD_WAIT, LEAD_REASON_NONE, 0);
}

/* Returns NULL unless @id is a voter. */
static inline const struct lead_voter *lead_find(const struct lead_view *view, uint64_t id)
{
    for (unsigned i = 0; i < view->voter_count; i++) {
        if (view->voters[i].member.id == id) {
            return &view->voters[i];
        }
    }
    return NULL;
}

#endif
