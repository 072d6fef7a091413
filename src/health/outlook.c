/* Judges what a cluster can still lose. */
#include "health/outlook.h"

#include <stdio.h>
#include <string.h>

/* What each node contributes. All fields except @majority are sets of nodes. */
struct parts {
    unsigned majority;
    uint64_t storing; /* They can store a change. */
    uint64_t voting;  /* They also vote, and answer. */
    uint64_t leading; /* They can also lead. */
    uint64_t roomy;   /* They have the space for changes that grow the store. */
    uint64_t serving; /* They can use keys. */
    uint64_t links[NODES_MAX];
};

static bool can_store_some_time(const struct facts_node *node)
{
    return !node->refuses_leader && !node->hangs && !node->disk_blocks && !node->left_out &&
           !node->condition.catching_up && !facts_cannot_write(node) && !facts_is_doubtful(node);
}

static bool can_store_slowly(const struct facts_node *node)
{
    return can_store_some_time(node) && node->condition.disk_wait_ms < PEER_FAULT_LATE_MS;
}

static bool commits_slowly(const struct facts *facts)
{
    int leader = facts_leader(facts);

    return leader >= 0 && facts->nodes[leader].connected &&
           facts_has_flag(&facts->nodes[leader], NODE_FLAG_COMMITS_SLOWLY);
}

bool outlook_can_store(const struct facts_node *node)
{
    return can_store_slowly(node) && node->condition.disk_wait_ms == 0;
}

uint64_t outlook_late(const struct facts *facts, const struct links *links)
{
    int leader = facts_leader(facts);

    if (leader < 0 || !facts->nodes[leader].connected) {
        return 0;
    }
    return facts->nodes[leader].condition.peers[PEER_FAULT_LATE] &
           links_of(links, (unsigned)leader);
}

uint64_t outlook_unserved(const struct facts *facts)
{
    int leader = facts_leader(facts);
    uint64_t unserved = 0;

    for (unsigned i = 0; i < facts->node_count && leader >= 0 && !commits_slowly(facts); i++) {
        const struct facts_node *node = &facts->nodes[i];

        if (node->voter && node->connected &&
            (node->condition.peers[PEER_FAULT_STUCK] & FACTS_BIT(leader)) != 0) {
            unserved |= FACTS_BIT(i);
        }
    }
    return facts_count(unserved) > facts_count(facts_voters(facts)) / 2 ? unserved : 0;
}

uint64_t outlook_storing(const struct facts *facts, const struct links *links)
{
    uint64_t in_time = ~outlook_late(facts, links), voters = facts_voters(facts);
    uint64_t sound = facts_select(facts, outlook_can_store) & in_time;
    uint64_t slow = facts_select(facts, can_store_slowly) & in_time & voters;
    unsigned half = facts_count(voters) / 2;

    /* The leader's commits prove that a majority of the late voters does store. */
    if (commits_slowly(facts) && facts_count(slow & links->heard) <= half) {
        slow = facts_select(facts, can_store_some_time) & voters;
    }
    return facts_count(sound & voters & links->heard) <= half &&
                   facts_count(slow & links->heard) > half
               ? sound | slow
               : sound;
}

static bool serves(const struct facts_node *node, bool heard)
{
    if (!node_kind_serves(node->kind) || node->left_out || node->leaving ||
        facts_is_doubtful(node)) {
        return false;
    }
    return node->state == FACTS_UNASKED ? heard && !node->condition.catching_up
                                        : node->state == FACTS_READY;
}

/* Returns the nodes of @serving that can record the uses of some partition. */
static uint64_t find_recording(const struct facts *facts, uint64_t serving, struct outlook *outlook)
{
    uint64_t any = facts->partition_count > 0 ? 0 : serving;

    for (unsigned i = 0; i < facts->partition_count; i++) {
        const struct facts_partition *partition = &facts->partitions[i];
        uint64_t able = serving;

        for (unsigned k = 0; k < facts->node_count; k++) {
            const struct facts_node *node = &facts->nodes[k];

            if ((partition->uses_required && facts_has_flag(node, NODE_FLAG_UNRECORDED)) ||
                (partition->uses_all && (node->disk_blocks || node->condition.disk_wait_ms > 0))) {
                able &= ~FACTS_BIT(k);
            }
        }
        any |= able;
        outlook->unrecorded = outlook->unrecorded || (serving != 0 && able == 0);
    }
    return any;
}

/* A command may be allowed to reach only the replicas of its region. */
static bool reaches_only_replicas(const struct facts *facts)
{
    bool replica = false;

    for (unsigned i = 0; i < facts->node_count; i++) {
        const struct facts_node *node = &facts->nodes[i];

        if (node->voter && facts_answered(node)) {
            return false;
        }
        replica = replica || (node->self && facts_is_replica(node));
    }
    return replica;
}

/* Returns the best level of space that a majority has among @nodes. If they are too few, space is
 * not the cause. */
static enum disk_space find_space(const struct facts *facts, uint64_t nodes, unsigned majority)
{
    unsigned counts[DISK_SPACE_COUNT] = {0};
    unsigned count = 0;

    for (; nodes != 0; nodes &= nodes - 1) {
        const struct facts_node *node = &facts->nodes[__builtin_ctzll(nodes)];

        counts[facts_cannot_write(node) ? DISK_SPACE_RESERVE : node->condition.disk.space]++;
    }
    for (unsigned level = 0; level < DISK_SPACE_COUNT; level++) {
        count += counts[level];
        if (count >= majority) {
            return (enum disk_space)level;
        }
    }
    return DISK_SPACE_ENOUGH;
}

static void find_parts(const struct facts *facts, struct outlook *outlook, struct parts *ret_parts)
{
    struct parts parts = {.majority = outlook->voters / 2 + 1};
    bool by_hearsay = reaches_only_replicas(facts);
    int leader = facts_leader(facts);
    uint64_t drained = 0;
    struct links links;

    links_find(facts, &links);
    parts.storing = outlook_storing(facts, &links);
    for (unsigned i = 0; i < facts->node_count; i++) {
        const struct facts_node *node = &facts->nodes[i];
        bool heard = (links.heard & FACTS_BIT(i)) != 0;

        parts.links[i] = links_of(&links, i);
        parts.roomy |= node->condition.disk.space < DISK_SPACE_SHORT ? FACTS_BIT(i) : 0;
        parts.serving |= serves(node, heard) ? FACTS_BIT(i) : 0;
        drained |= node->drained && node->state == FACTS_UNASKED ? FACTS_BIT(i) : 0;
        /* A node that has just frozen is still heard, so it must also answer the observer. */
        if (node->voter && heard && (parts.storing & FACTS_BIT(i)) != 0 &&
            (node->state != FACTS_UNREACHABLE || by_hearsay)) {
            parts.voting |= FACTS_BIT(i);
            parts.leading |= node_kind_may_lead(node->kind) && node->state != FACTS_LOCKED &&
                                     !node->history_damaged
                                 ? FACTS_BIT(i)
                                 : 0;
        }
    }
    outlook->space =
        find_space(facts, facts_voters(facts) & (leader >= 0 ? parts.links[leader] : links.heard),
                   parts.majority);
    parts.serving = find_recording(facts, parts.serving, outlook);
    if ((parts.serving & ~drained) != 0) { /* A drained node serves while no other one can. */
        parts.serving &= ~drained;
    }
    *ret_parts = parts;
}

/* Changes need a node that can lead, and that has links to a majority among @voting. */
static bool commits_with(const struct parts *parts, uint64_t voting, uint64_t lost)
{
    for (uint64_t left = parts->leading & ~lost; left != 0; left &= left - 1) {
        if (facts_count(parts->links[__builtin_ctzll(left)] & voting & ~lost) >= parts->majority) {
            return true;
        }
    }
    return false;
}

/* The promise is for all changes, so a voter counts only if it has space for new keys. */
static bool commits_without(const struct parts *parts, uint64_t lost)
{
    return commits_with(parts, parts->voting & parts->roomy, lost);
}

/* A node that refuses all partitions serves no keys. A node does not know when the others heard
 * from a majority. If there is none, they have lost it together with that node. */
static void drop_stale(const struct facts *facts, struct parts *parts, struct outlook *outlook)
{
    uint64_t assumed_ms = 0, youngest_ms = parts->serving != 0 ? UINT64_MAX : 0;

    for (unsigned i = 0; i < facts->node_count; i++) {
        if (facts->nodes[i].self && !commits_with(parts, parts->voting, 0)) {
            assumed_ms = facts->nodes[i].majority_age_ms;
        }
    }
    for (uint64_t left = parts->serving; left != 0; left &= left - 1) {
        const struct facts_node *node = &facts->nodes[__builtin_ctzll(left)];
        uint64_t age_ms = node->state == FACTS_UNASKED ? assumed_ms : node->majority_age_ms;

        youngest_ms = age_ms < youngest_ms ? age_ms : youngest_ms;
        if (facts_refuses_all(facts, age_ms)) {
            parts->serving &= ~FACTS_BIT(__builtin_ctzll(left));
        }
    }
    outlook->majority_age_ms = youngest_ms;
    outlook->refused = facts_refused(facts, youngest_ms, NULL);
}

static enum outlook_rest rest_without(const struct parts *parts, uint64_t lost)
{
    if ((parts->serving & ~lost) == 0) {
        return OUTLOOK_NOTHING;
    }
    return commits_without(parts, lost) ? OUTLOOK_ALL : OUTLOOK_KEYS;
}

/* The use of keys stops with the last node that serves. Commits depend only on the voters, so only
 * their combinations are tried. Facts with more voters than a cluster can have get no promise. */
static unsigned count_spare(const struct parts *parts)
{
    unsigned fatal = facts_count(parts->serving); /* the fewest failures that stop something */

    if (rest_without(parts, 0) != OUTLOOK_ALL || facts_count(parts->voting) > VOTERS_MAX + 1u) {
        return 0;
    }
    for (uint64_t lost = parts->voting; lost != 0; lost = (lost - 1) & parts->voting) {
        if (facts_count(lost) < fatal && !commits_without(parts, lost)) {
            fatal = facts_count(lost);
        }
    }
    return fatal - 1;
}

static unsigned count_answering(const struct facts *facts, const struct parts *parts)
{
    for (unsigned i = 0; i < facts->node_count; i++) {
        if (facts->nodes[i].leader && facts->nodes[i].connected) {
            return facts_count(parts->voting & parts->links[i]);
        }
    }
    return facts_count(parts->voting);
}

static void find_ready(const struct facts *facts, const struct parts *parts,
                       struct outlook *outlook)
{
    int leader = facts_leader(facts);
    uint64_t ready = parts->serving & (leader >= 0 ? parts->links[leader] : UINT64_MAX);

    for (unsigned i = 0; i < facts->node_count; i++) {
        const struct facts_node *node = &facts->nodes[i];

        if (facts_is_replica(node)) {
            outlook->replicas |= FACTS_BIT(i);
            outlook->replicas_ready |= node->standby ? ready & parts->storing & FACTS_BIT(i) : 0;
        }
    }
    outlook->heirs = ready & parts->leading;
}

static void judge_regions(const struct facts *facts, const struct parts *parts,
                          struct outlook *outlook)
{
    uint64_t done = 0;

    for (unsigned i = 0; i < facts->node_count; i++) {
        const char *name = facts->nodes[i].region;
        struct outlook_region *region;
        uint64_t lost = facts_region(facts, name);

        if (name[0] == '\0' || (done & FACTS_BIT(i)) != 0) {
            continue;
        }
        done |= lost;
        region = &outlook->regions[outlook->region_count++];
        memcpy(region->name, name, sizeof(region->name));
        region->rest = rest_without(parts, lost);
    }
    if (outlook->region_count == 1) {
        outlook->region_count = 0;
    }
}

void outlook_judge(const struct facts *facts, struct outlook *ret_outlook)
{
    struct outlook outlook = {.voters = facts_count(facts_voters(facts))};
    struct parts parts;

    find_parts(facts, &outlook, &parts);
    drop_stale(facts, &parts, &outlook);
    outlook.answering = count_answering(facts, &parts);
    outlook.majority = outlook.answering >= parts.majority;
    outlook.now = rest_without(&parts, 0);
    /* A cluster that depends on a stalled disk has no reserve. */
    outlook.spare =
        (parts.voting & ~facts_select(facts, outlook_can_store)) == 0 ? count_spare(&parts) : 0;
    outlook.spare_keys = parts.serving != 0 ? facts_count(parts.serving) - 1 : 0;
    outlook.next = outlook.spare > 0        ? OUTLOOK_ALL
                   : outlook.spare_keys > 0 ? OUTLOOK_KEYS
                                            : OUTLOOK_NOTHING;
    find_ready(facts, &parts, &outlook);
    judge_regions(facts, &parts, &outlook);
    *ret_outlook = outlook;
}

static void deny(enum outlook_rest *rest)
{
    *rest = *rest == OUTLOOK_ALL ? OUTLOOK_KEYS : *rest;
}

void outlook_deny_changes(struct outlook *outlook)
{
    outlook->spare = 0;
    deny(&outlook->now);
    deny(&outlook->next);
    for (unsigned i = 0; i < outlook->region_count; i++) {
        deny(&outlook->regions[i].rest);
    }
}

void outlook_text(const struct outlook *outlook, char ret_text[FACTS_TEXT_ROOM])
{
    char reserve[40] = "one more failure stops changes";

    if (outlook->space >= DISK_SPACE_SHORT) {
        (void)snprintf(reserve, sizeof(reserve), "but too few have space for new keys");
    } else if (outlook->spare > 0) {
        (void)snprintf(reserve, sizeof(reserve), "%u more can be lost", outlook->spare);
    }
    (void)snprintf(ret_text, FACTS_TEXT_ROOM, "%u of %u voters answer, %s", outlook->answering,
                   outlook->voters, outlook->majority ? reserve : "which is no majority");
}
