/* Chooses the next promotion or demotion. */
#include "raft-glue/membership/placement.h"

#include <stddef.h>

struct tally {
    unsigned voters, witnesses;
    uint64_t silent_ms; /* the longest silence of a voter */
};

static struct tally count_voters(const struct placement_cluster *cluster)
{
    struct tally tally = {0};

    for (unsigned i = 0; i < cluster->count; i++) {
        const struct placement_member *member = &cluster->members[i];

        if (!member->voter) {
            continue;
        }
        tally.voters++;
        tally.witnesses += member->witness;
        if (member->silent_ms > tally.silent_ms) {
            tally.silent_ms = member->silent_ms;
        }
    }
    return tally;
}

/* The number of answering voters in the region of @member. */
static unsigned crowd(const struct placement_cluster *cluster,
                      const struct placement_member *member)
{
    unsigned count = 0;

    for (unsigned i = 0; i < cluster->count; i++) {
        const struct placement_member *other = &cluster->members[i];

        count += other->voter && other->silent_ms == 0 && other->region == member->region;
    }
    return count;
}

static bool is_beside_silent_voter(const struct placement_cluster *cluster,
                                   const struct placement_member *member)
{
    for (unsigned i = 0; i < cluster->count; i++) {
        const struct placement_member *other = &cluster->members[i];

        if (other->voter && other->silent_ms != 0 && other->region == member->region) {
            return true;
        }
    }
    return false;
}

/* The owner has chosen the regions of the voters, and may prefer one of them for the leader. */
static bool promotes_better(const struct placement_cluster *cluster,
                            const struct placement_member *a, const struct placement_member *b)
{
    if (crowd(cluster, a) != crowd(cluster, b)) {
        return crowd(cluster, a) < crowd(cluster, b);
    }
    if (a->witness != b->witness) {
        return b->witness;
    }
    if (is_beside_silent_voter(cluster, a) != is_beside_silent_voter(cluster, b)) {
        return is_beside_silent_voter(cluster, a);
    }
    return a->round_trip_ms < b->round_trip_ms;
}

static struct placement_member *choose_standby(struct placement_cluster *cluster, bool witnesses)
{
    struct placement_member *best = NULL;

    for (unsigned i = 0; i < cluster->count; i++) {
        struct placement_member *member = &cluster->members[i];

        if (!member->voter && (witnesses || !member->witness) && member->fit &&
            member->silent_ms == 0 && (best == NULL || promotes_better(cluster, member, best))) {
            best = member;
        }
    }
    return best;
}

static bool demotes_better(const struct placement_cluster *cluster,
                           const struct placement_member *a, const struct placement_member *b)
{
    if (a->silent_ms != b->silent_ms) {
        return a->silent_ms > b->silent_ms;
    }
    if (crowd(cluster, a) != crowd(cluster, b)) {
        return crowd(cluster, a) > crowd(cluster, b);
    }
    return a->fit != b->fit ? b->fit : a->round_trip_ms > b->round_trip_ms;
}

/* A witness serves no clients, so it loses its vote only if it is silent. */
static const struct placement_member *choose_voter(const struct placement_cluster *cluster)
{
    const struct placement_member *best = NULL;

    for (unsigned i = 0; i < cluster->count; i++) {
        const struct placement_member *member = &cluster->members[i];

        if (member->voter && member->id != cluster->leader &&
            (!member->witness || member->silent_ms != 0) &&
            (best == NULL || demotes_better(cluster, member, best))) {
            best = member;
        }
    }
    return best;
}

/* After the promotion, the region of @voter still has more voters than that of @standby. The
 * demotion therefore never takes the promotion back. */
static bool spreads_better(const struct placement_cluster *cluster, const struct tally *tally,
                           const struct placement_member *standby,
                           const struct placement_member *voter)
{
    return voter != NULL && tally->silent_ms == 0 && 2 * crowd(cluster, voter) >= tally->voters &&
           crowd(cluster, voter) >= crowd(cluster, standby) + 2;
}

static bool has_majority(const struct placement_cluster *cluster)
{
    unsigned voters = 0, answering = 0;

    for (unsigned i = 0; i < cluster->count; i++) {
        voters += cluster->members[i].has_vote;
        answering += cluster->members[i].has_vote && cluster->members[i].silent_ms == 0;
    }
    return cluster->leader != 0 && answering > voters / 2;
}

/* Returns the longest silent of the promoted members that have no vote yet, or NULL. None of them
 * counts as a voter afterwards. */
static const struct placement_member *set_aside_promoted(struct placement_cluster *cluster)
{
    const struct placement_member *stuck = NULL;

    for (unsigned i = 0; i < cluster->count; i++) {
        struct placement_member *member = &cluster->members[i];

        if (member->voter && !member->has_vote) {
            member->voter = member->fit = false;
            stuck = stuck == NULL || member->silent_ms > stuck->silent_ms ? member : stuck;
        }
    }
    return stuck;
}

static struct placement_exchange replace_voter(struct placement_cluster *cluster,
                                               const struct tally *tally, bool dead)
{
    struct placement_member *standby =
        choose_standby(cluster, 2 * (tally->witnesses + 1) < tally->voters);
    const struct placement_member *voter = choose_voter(cluster);

    if (standby == NULL || !(dead || spreads_better(cluster, tally, standby, voter))) {
        return (struct placement_exchange){0};
    }
    standby->voter = true;
    voter = choose_voter(cluster);
    standby->voter = false;
    if (voter == NULL || voter == standby ||
        2 * (tally->witnesses + standby->witness - voter->witness) >= tally->voters) {
        return (struct placement_exchange){0};
    }
    return (struct placement_exchange){standby->id, voter->id, voter->silent_ms != 0};
}

struct placement_exchange placement_repair(const struct placement_cluster *cluster,
                                           uint64_t dead_ms)
{
    struct placement_cluster rest = *cluster;
    const struct placement_member *stuck = set_aside_promoted(&rest);
    const struct tally tally = count_voters(&rest);
    bool dead = tally.silent_ms != 0 && tally.silent_ms >= dead_ms;
    struct placement_exchange exchange = {0};
    const struct placement_member *standby;

    if (!has_majority(cluster)) {
        return exchange;
    }
    if (dead || stuck == NULL) {
        exchange = replace_voter(&rest, &tally, dead);
    }
    /* Beside a silent voter, one more vote could raise the majority above those that answer. */
    if (exchange.promoted != 0 || stuck == NULL || stuck->silent_ms < dead_ms ||
        (tally.silent_ms != 0 && tally.voters % 2 != 0)) {
        return exchange;
    }
    standby = choose_standby(&rest, 2 * (tally.witnesses + 1) < tally.voters + 1);
    return standby != NULL ? (struct placement_exchange){standby->id, stuck->id, true} : exchange;
}

enum placement_turn placement_turn(const struct placement_cluster *cluster, uint64_t id)
{
    const struct placement_member *member = NULL;
    bool stuck = false;

    for (const struct placement_member *one = cluster->members;
         one < cluster->members + cluster->count; one++) {
        member = one->id == id ? one : member;
        stuck = stuck || (one->voter && !one->has_vote && one->silent_ms != 0);
    }
    if (member == NULL || member->voter == member->has_vote) {
        return PLACEMENT_NONE;
    }
    if (member->voter) {
        return member->silent_ms == 0 ? PLACEMENT_PROMOTE : PLACEMENT_NONE;
    }
    return member->silent_ms != 0 ? PLACEMENT_DEMOTE_SILENT
           : stuck                ? PLACEMENT_KEEP
                                  : PLACEMENT_DEMOTE;
}
