/* Decides which members should vote. Pure functions: the caller describes the members, and carries
 * out the decision with the functions of replica.h. */
#ifndef QH_GLUE_MEMBERSHIP_PLACEMENT_H
#define QH_GLUE_MEMBERSHIP_PLACEMENT_H

#include <stdbool.h>
#include <stdint.h>

#include "base/limits.h"

/* A voter or a standby, as the leader sees it. */
struct placement_member {
    uint64_t id;
    unsigned region; /* any number that is equal for the members of one region */
    bool voter;      /* It should vote, as the records say. */
    bool has_vote;   /* It votes in the membership, which follows the records. */
    bool witness;
    bool fit;           /* by lead_is_fit(), and it has answered this leader */
    uint64_t silent_ms; /* since this leader last heard it, or was elected; 0: it answers */
    unsigned round_trip_ms;
};

struct placement_cluster {
    uint64_t leader; /* 0: unknown */
    unsigned count;
    struct placement_member members[NODES_MAX];
};

struct placement_exchange {
    uint64_t promoted, demoted; /* 0: there is nothing to do */
    bool silent;                /* The demoted member is dead. Otherwise its region is crowded. */
};

/* As leader: choose a vote that should move. Call this while the membership has nothing to do, and
 * change both members in one transaction.
 *
 * A voter that has been silent for @dead_ms comes first, and then a promoted member that has died
 * before it got its vote. The new voter is a fit standby of the region with the fewest answering
 * voters; among equals a data node, then one in the region of a silent voter, and then the nearest
 * one. A healthy voter is replaced only if the loss of its region would cost the majority, and the
 * exchange spreads the voters better. There is no exchange unless a majority of the voters answers.
 * No exchange demotes the leader, or leaves half of the votes to witnesses. */
struct placement_exchange placement_repair(const struct placement_cluster *cluster,
                                           uint64_t dead_ms);

/* The changes of the membership, in the order in which the leader makes them. A silent voter only
 * raises the majority, so it loses its vote first. Otherwise the voters that answer could depend on
 * the promoted member. A voter that answers loses its vote last. */
enum placement_turn {
    PLACEMENT_DEMOTE_SILENT,
    PLACEMENT_PROMOTE,
    PLACEMENT_DEMOTE,
    PLACEMENT_KEEP, /* It answers, and keeps its vote while a promoted member is silent. */
    PLACEMENT_NONE,
};

/* Returns the change that the member @id needs. The decision needs no memory, so the next leader
 * finishes what this one began. */
enum placement_turn placement_turn(const struct placement_cluster *cluster, uint64_t id);

#endif
