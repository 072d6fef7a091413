/* Decides which members should vote, and which voter should lead. Pure functions: the caller
 * describes the members, and carries out the decision with the functions of replica.h. */
#ifndef QH_GLUE_LOG_PLACEMENT_H
#define QH_GLUE_LOG_PLACEMENT_H

#include <stdbool.h>
#include <stdint.h>

#include "base/limits.h"

/* A voter or a standby, as the leader sees it. */
struct placement_member {
    uint64_t id;
    unsigned region; /* any number that is equal for the members of one region */
    bool voter;
    bool witness;
    /* It answers, has caught up, is not locked and has a sound disk. Clear this for a member that
     * must get neither a vote nor the leadership. */
    bool fit;
    uint64_t silent_ms; /* since this leader last heard it, or was elected; 0: it answers */
    unsigned round_trip_ms;
};

struct placement_cluster {
    uint64_t leader; /* 0: unknown */
    unsigned count;
    struct placement_member members[NODES_MAX];
};

enum placement_action { PLACEMENT_NONE, PLACEMENT_PROMOTE, PLACEMENT_DEMOTE };

struct placement_step {
    enum placement_action action;
    uint64_t id;
};

/* As leader: the next step towards @voter_count voters, none of which has been silent for @dead_ms.
 * Call this while no change is in progress. The decision needs no memory, so the next leader
 * finishes what this one began.
 *
 * A voter is replaced by a promotion and then a demotion. The new voter is a fit standby of the
 * region with the fewest answering voters; among equals a data node, then one in the region of a
 * silent voter, and then the nearest one. A healthy voter is replaced only if the loss of its
 * region would cost the majority, and the exchange spreads the voters better. There is no step
 * unless a majority of the voters answers. No step demotes the leader, or leaves half of the votes
 * to witnesses. */
struct placement_step placement_repair(const struct placement_cluster *cluster,
                                       unsigned voter_count, uint64_t dead_ms);

/* A voter must be fit for the hold time without a break before it gets the leadership. This time
 * doubles when a transfer fails, and when the leadership falls back to a worse region. It starts
 * again at the minimum if the better region had led for the maximum. */
#define PLACEMENT_HOLD_MS_MIN 10000u
#define PLACEMENT_HOLD_MS_MAX 640000u

/* What a node remembers for placement_prefer(). All zeros is a valid start. */
struct placement_preference {
    unsigned doublings; /* of the hold time */
    uint64_t leader;    /* the last one that was known */
    unsigned rank;      /* of its region */
    uint64_t rank_ms;   /* since when the leaders have had this rank */
    bool asked;         /* this leader has already chosen an heir */
    unsigned steady_count;
    struct placement_steady {
        uint64_t id, since_ms;
    } steady[NODES_MAX];
};

/* Returns the voter to which the node @self should hand over now, or 0. @regions lists the
 * preferred regions, the best first. Every node calls this several times a second, also while it
 * does not lead, because the next leader must know how often the leadership has fallen back. */
uint64_t placement_prefer(struct placement_preference *preference,
                          const struct placement_cluster *cluster, uint64_t self,
                          const unsigned *regions, unsigned region_count, uint64_t now_ms);

#endif
