/* The parts of verdict_judge(). Each part appends its findings. Private to this folder. */
#ifndef QH_HEALTH_JUDGE_H
#define QH_HEALTH_JUDGE_H

#include "health/findings.h"
#include "health/links.h"
#include "health/outlook.h"

struct judge {
    const struct facts *facts;
    const struct verdict_limits *limits;
    const struct outlook *outlook;
    struct links links;
    bool no_quorum; /* Advice must not name a command that needs a majority. */
    /* If cut links have cost the majority, the largest set of voters that still works together.
     * Otherwise 0. */
    uint64_t side;
    struct findings *findings;
};

void judge_progress(const struct judge *judge);
void judge_nodes(const struct judge *judge);
void judge_links(const struct judge *judge);
void judge_pins(const struct judge *judge);
void judge_upkeep(const struct judge *judge);    /* certificates, clocks, room, backups, trail */
void judge_placement(const struct judge *judge); /* only while changes work */
/* Sum up the findings of judge_nodes() and judge_links() that have a whole region as their cause.
 */
void judge_regions_lost(const struct judge *judge);

void judge_refusals(const struct facts *facts, bool no_quorum, struct findings *findings);
/* Returns true if a node of either set refuses a node of the other one. */
bool judge_refusals_between(const struct facts *facts, uint64_t some, uint64_t others);

/* Returns a replica among @nodes that could become a voter now, or NULL. */
const struct facts_node *judge_placement_successor(const struct judge *judge, uint64_t nodes);

/* Judge what the node @index reports about its disk, its log, host names and connections. */
void judge_nodes_condition(const struct facts *facts, int index, bool no_quorum,
                           struct findings *findings);

/* Add the finding of each flag that the node @index has raised. */
void judge_flags(const struct facts *facts, int index, struct findings *findings);

/* Name the recent crashes of the node @index, and its quarantine. */
void judge_crashes(const struct facts *facts, int index, struct findings *findings);

/* Judge whether the node @index can write, and whether it has forgotten something. */
void judge_disks_condition(const struct facts *facts, int index, bool no_quorum,
                           struct findings *findings);
/* Judge the free space of one node, of each node, and of the majority. */
void judge_disks_space_of(const struct facts *facts, int index, enum finding_level level,
                          struct findings *findings);
void judge_disks_space(const struct judge *judge);
void judge_disks_majority(const struct judge *judge);
/* If disks have helped to cost the majority, add the finding for that loss and return true. */
bool judge_disks_no_quorum(const struct judge *judge, unsigned alive);
/* If a full disk among @nodes may be why they lack links, give that advice and return true. */
bool judge_disks_advise_unlinked(const struct facts *facts, uint64_t nodes,
                                 struct finding *finding);
/* Returns true if any node cannot write, or has less space than it needs. */
bool judge_disks_any_full(const struct facts *facts);

static inline enum finding_level judge_low(uint64_t value, struct verdict_pair limit)
{
    return value < limit.critical  ? FINDING_CRITICAL
           : value < limit.warning ? FINDING_WARNING
                                   : FINDING_OK;
}

static inline enum finding_level judge_high(uint64_t value, struct verdict_pair limit)
{
    return value >= limit.critical  ? FINDING_CRITICAL
           : value >= limit.warning ? FINDING_WARNING
                                    : FINDING_OK;
}

#endif
