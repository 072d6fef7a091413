/* Keeps what lead_decide() remembers between its calls, and has the one back-off. Pure functions.
 *
 * The back-off begins at LEAD_BACK_OFF_MS_MIN. It doubles when this node resigns, when its heir
 * does not take over, and when a fault takes the leadership to a worse region. A stop, a drain and
 * a transfer do not count. It is the minimum again if LEAD_BACK_OFF_MS_MAX have passed since the
 * last such fault, and when the preferred regions change. For the time of the back-off,
 *
 *  - this node is held back after it stood still or resigned as leader;
 *  - a lost leader and a failed heir are shaky as heirs of this node;
 *  - a voter of a better region must be fit without a break before it gets the leadership. */
#ifndef QH_GLUE_LEAD_MEMORY_H
#define QH_GLUE_LEAD_MEMORY_H

#include "raft-glue/lead/failure_detector.h"
#include "raft-glue/lead/view.h"

#define LEAD_BACK_OFF_MS_MIN 10000u
#define LEAD_BACK_OFF_MS_MAX 640000u
#define LEAD_RESIGN_TIMEOUTS \
    2u /* After a resignation, the others have so many election time-outs. */

/* What this node remembers of a voter. */
struct lead_past {
    uint64_t id;
    uint64_t failed_ms; /* when it was last lost as leader, or failed as an heir; 0: never */
    uint64_t retry_ms;  /* It has failed as an heir, and is not asked again before this time. */
    /* As leader: */
    uint64_t fit_ms;              /* Since then it is fit and in a better region; 0: it is not. */
    uint64_t mark_index, mark_ms; /* the last index of the leader at that time */
    uint64_t behind_ms;           /* how long it takes to reach a mark; UINT64_MAX: unknown */
};

/* The turns of a voter that has given its leader up (election.h). */
struct lead_election {
    uint64_t lost;        /* the leader; 0: no election is planned */
    uint64_t heard_ms;    /* when that leader was last heard */
    uint64_t campaign_ms; /* this node's next turn */
    uint64_t end_ms;      /* From then on, libraft's time-out starts the elections. */
    uint64_t yield_ms;    /* Until then this node cannot win a pre-vote. */
    uint64_t term;
    unsigned vote_ms; /* the time that the last vote was given */
    unsigned yields;  /* in this term */
    bool awaits_turn; /* It has not yet asked, voted or yielded. */
};

/* This node's last term as leader (leader.h). */
struct lead_office {
    uint64_t term;
    uint64_t elected_ms;
    bool held;                  /* It has led at the last call, and has not given up. */
    bool stood_still;           /* for longer than the others wait */
    uint64_t ready_standstills; /* their count when it was last ready */
    uint64_t blamed_ms;         /* for how long its links have seemed to cost the majority */
    uint64_t unreached_ms;      /* for how long the proposals have not reached it */
};

/* All zeros is a valid start. */
struct lead_memory {
    uint64_t called_ms, called_term; /* at the last call */
    unsigned doublings;              /* of the back-off */
    uint64_t calm_ms;                /* the last fault, or the last change of the leader's region */
    uint64_t held_back_ms;           /* until then */
    bool resigned;                   /* Since then no leader has stayed for LEAD_BACK_OFF_MS_MIN. */
    uint64_t abstain_ms;             /* Until then this node does not stand for election. */
    uint64_t leader;                 /* the last one that was known */
    uint64_t leader_ms;              /* since when it is known */
    unsigned region;                 /* of that leader */
    bool orphaned;                   /* This node has given that leader up. */
    uint64_t heir; /* It was asked to take over, and the outcome is unknown; 0: none. */
    struct lead_election election;
    struct lead_office office;
    unsigned slow_vote_ms;           /* more time for this node's candidacy, for slow disks */
    unsigned next_vote_ms;           /* the same for its next one, unless a leader comes first */
    struct failure_detector silence; /* of the leader that this node follows */
    struct failure_detector contact; /* of a leader's majority; the "peer" is the term */
    struct failure_detector_record standstill; /* how long this process did not run */
    unsigned voter_count;
    struct lead_past voters[NODES_MAX]; /* in the order of the last view */
};

/* One call of lead_decide(), as its rules see it. */
struct lead_call {
    const struct lead_view *view;
    const struct lead_voter *self; /* NULL: This node has no vote. */
    struct lead_memory *memory;
    struct lead_limits limits; /* for the farthest voter */
    uint64_t now_ms;
    uint64_t still_ms; /* since the last call */
};

/* Bring the memory up to date with the voters and the leader of the view. */
void lead_memory_follow(const struct lead_call *call);

uint64_t lead_memory_back_off_ms(const struct lead_memory *memory);
/* A fault has moved the leadership. */
void lead_memory_lengthen(struct lead_memory *memory, uint64_t now_ms);
void lead_memory_hold_back(struct lead_memory *memory, uint64_t now_ms);
void lead_memory_resign(const struct lead_call *call);
/* This node has given up the leader @id. */
void lead_memory_lose(const struct lead_call *call, uint64_t id);

#endif
