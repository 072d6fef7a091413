/* Judges the cluster as a whole, and sums up all findings. */
#include "health/verdict.h"

#include <inttypes.h>

#include "base/text.h"
#include "health/digest.h"
#include "health/judge.h"

#define NAMED_MAX 4u /* findings that the headline names */

const struct verdict_limits verdict_default_limits = {
    .certificate_days = {VERDICT_CERTIFICATE_DAYS, 7},
    .spare = {0, 0},
    .behind = {1000, 100000},
    .full_percent = {STORE_SIZE_WARN_PERCENT, 95},
    .backup_days = 2,
};

const char *verdict_health_name(enum verdict_health health)
{
    static const char *const names[] = {
        [VERDICT_HEALTHY] = "healthy",
        [VERDICT_DEGRADED] = "degraded",
        [VERDICT_NO_LEADER] = "no leader",
        [VERDICT_NO_QUORUM] = "no quorum",
    };

    return names[health];
}

bool verdict_changes_wait(const struct verdict *verdict)
{
    return verdict->health == VERDICT_NO_LEADER || verdict->health == VERDICT_NO_QUORUM;
}

/* ---- the cluster as a whole ---- */

/* Find the voters that could store changes, as far as the observer can tell. The observer itself
 * need not reach them. */
static uint64_t find_alive(const struct judge *judge)
{
    uint64_t alive = 0;

    for (unsigned i = 0; i < judge->facts->node_count; i++) {
        const struct facts_node *node = &judge->facts->nodes[i];

        if (node->voter && ((judge->links.heard & FACTS_BIT(i)) != 0 || facts_answered(node))) {
            alive |= FACTS_BIT(i);
        }
    }
    return alive & outlook_storing(judge->facts, &judge->links);
}

/* Returns the most voters of @alive that one leader could reach. Among equals, the side of the node
 * that gave the facts wins. */
static uint64_t find_side(const struct judge *judge, uint64_t alive)
{
    uint64_t best = 0;

    for (unsigned i = 0; i < judge->facts->node_count; i++) {
        uint64_t side = links_uncut(&judge->links, i, alive);
        bool heard = (judge->links.heard & FACTS_BIT(i)) != 0;

        if ((alive & FACTS_BIT(i)) != 0 && node_kind_may_lead(judge->facts->nodes[i].kind) &&
            facts_count(side) + heard > facts_count(best)) {
            best = side;
        }
    }
    return best != 0 ? best : alive;
}

/* A leader that cannot store changes, or reaches no majority, is about to be replaced. No leader
 * appends unless a data node of @alive has the cluster's history. */
static bool has_leader(const struct judge *judge, uint64_t alive)
{
    const struct facts *facts = judge->facts;
    uint64_t storing = outlook_storing(facts, &judge->links);
    bool leader = false, sound = false;

    for (unsigned i = 0; i < facts->node_count; i++) {
        const struct facts_node *node = &facts->nodes[i];

        leader = leader || (node->leader && (storing & FACTS_BIT(i)) != 0 &&
                            facts_count(links_uncut(&judge->links, i, find_alive(judge))) >
                                judge->outlook->voters / 2);
        sound = sound || ((alive & FACTS_BIT(i)) != 0 && node_kind_has_master_key(node->kind) &&
                          !node->history_damaged);
    }
    return leader && sound && outlook_unserved(facts) == 0;
}

/* Returns the node that gave the facts if it is a replica, or NULL. */
static const struct facts_node *observing_replica(const struct facts *facts)
{
    for (unsigned i = 0; i < facts->node_count; i++) {
        if (facts->nodes[i].self && facts_is_replica(&facts->nodes[i])) {
            return &facts->nodes[i];
        }
    }
    return NULL;
}

/* The command has asked each such replica for a leader. */
static bool is_asked_replica(const struct facts_node *node)
{
    return facts_is_replica(node) && facts_answered(node) && node->state != FACTS_LOCKED;
}

static void add_split(const struct judge *judge)
{
    char side[FACTS_TEXT_ROOM], rest[FACTS_TEXT_ROOM];
    struct finding *finding = findings_add(
        judge->findings, FINDING_NO_QUORUM, FINDING_CRITICAL, FINDING_NO_NODE,
        "no quorum, the voters are split: at most %u of %u reach each other, and changes wait",
        facts_count(judge->side), judge->outlook->voters);

    if (judge_refusals_between(judge->facts, judge->side, find_alive(judge) & ~judge->side)) {
        findings_advise(finding, "follow the advice for the node that is refused");
        return;
    }
    if (judge_disks_advise_unlinked(judge->facts, find_alive(judge), finding)) {
        return;
    }
    facts_names(judge->facts, judge->side, side);
    facts_names(judge->facts, find_alive(judge) & ~judge->side, rest);
    findings_advise(finding,
                    "mend the network between (%.100s) and (%.100s); only if it stays cut, stop "
                    "the nodes of one side and run `quadhsm cluster recover` on the other",
                    side, rest);
}

/* A replica that hears no voter is more likely cut off than the last survivor, and a recovery would
 * then split the cluster. */
static void add_no_quorum(const struct judge *judge, unsigned alive)
{
    const struct facts_node *replica = observing_replica(judge->facts);
    struct finding *finding = findings_add(
        judge->findings, FINDING_NO_QUORUM, FINDING_CRITICAL, FINDING_NO_NODE,
        "no quorum, %u of %u voters answer and changes wait", alive, judge->outlook->voters);
    bool behind = false;

    for (unsigned i = 0; i < judge->facts->node_count; i++) {
        behind = behind ||
                 (judge->facts->nodes[i].voter && judge->facts->nodes[i].condition.catching_up);
    }
    if (behind) {
        findings_advise(finding, "a voter that catches up does not count yet: unlock any locked "
                                 "node, start those that do not answer, and wait");
    } else if ((outlook_late(judge->facts, &judge->links) & facts_voters(judge->facts) &
                facts_select(judge->facts, outlook_can_store)) != 0) {
        findings_advise(finding, "a voter that stores no changes does not count: mend its path to "
                                 "the leader, and start the nodes that do not answer");
    } else if (replica != NULL && alive == 0 &&
               facts_count(facts_select(judge->facts, is_asked_replica)) > 1) {
        findings_advise(finding, "start the voters, or check the network between them and the "
                                 "replicas; run `quadhsm cluster recover` only if their disks "
                                 "are lost");
    } else if (replica != NULL && alive == 0) {
        findings_advise(finding,
                        "check the network of replica %s first, because the voters may work "
                        "without it; run `quadhsm cluster recover` only if their disks are lost",
                        replica->name);
    } else {
        findings_advise(finding,
                        "start or mend the %s that are named here; if their disks are "
                        "lost, run `quadhsm cluster recover` at a node that is left",
                        judge->outlook->replicas != 0 ? "voters" : "nodes");
    }
}

static void judge_keys(const struct judge *judge)
{
    const struct outlook *outlook = judge->outlook;
    bool none = outlook->now == OUTLOOK_NOTHING;
    char names[FACTS_TEXT_ROOM];

    if (facts_refused(judge->facts, outlook->majority_age_ms, names) > 0) {
        findings_advise(
            findings_add(judge->findings, none ? FINDING_NO_KEYS : FINDING_MAX_STALENESS,
                         FINDING_CRITICAL, FINDING_NO_NODE,
                         "no node serves %s, because none has heard from a majority in that time",
                         names),
            "bring back a majority of the voters, and unlock one; the rule cannot be changed "
            "before that");
    } else if (none) {
        findings_advise(findings_add(judge->findings, FINDING_NO_KEYS, FINDING_CRITICAL,
                                     FINDING_NO_NODE, "no node is ready to use keys"),
                        outlook->unrecorded
                            ? "mend the disk of a node, because the audit rules need its usage log"
                            : "start, unlock or undrain a node of role hsm");
    }
}

static void judge_service(const struct judge *judge, enum verdict_health health, unsigned alive)
{
    const struct outlook *outlook = judge->outlook;
    enum finding_level level = judge_low(outlook->spare, judge->limits->spare);
    struct finding *finding;

    if (judge->side != 0) {
        add_split(judge);
    } else if (health == VERDICT_NO_QUORUM) {
        if (!judge_disks_no_quorum(judge, alive)) {
            add_no_quorum(judge, alive);
        }
    } else if (health == VERDICT_NO_LEADER) {
        finding = findings_add(judge->findings, FINDING_NO_LEADER, FINDING_CRITICAL,
                               FINDING_NO_NODE, "no leader, changes wait");
        findings_advise(finding, "look again in some seconds; if there is still no leader, see the "
                                 "logs of the nodes");
    } else if (level != FINDING_OK) {
        finding = findings_add(judge->findings, FINDING_RESERVE, level, FINDING_NO_NODE,
                               "%u more node%s can be lost before changes wait", outlook->spare,
                               outlook->spare == 1 ? "" : "s");
        findings_advise(finding, "bring back the nodes that are missing, or %s",
                        outlook->replicas != 0 ? "run `quadhsm node promote NAME` for a replica"
                                               : "add one");
    }
    judge_keys(judge);
    judge_disks_majority(judge);
}

static void judge_history(const struct judge *judge)
{
    const struct facts *facts = judge->facts;
    struct finding *finding;

    if (facts->lost_revision != 0) {
        finding =
            findings_add(judge->findings, FINDING_HISTORY_LOST, FINDING_CRITICAL, FINDING_NO_NODE,
                         "the cluster went back before revision %" PRIu64 ", so changes are lost",
                         facts->lost_revision);
        findings_advise(finding, "see the leader's log, and keep the directories of all nodes");
        findings_brief(finding, "changes are lost");
    }
    if (facts->forged_by[0] != '\0') {
        finding = findings_add(judge->findings, FINDING_FORGED, FINDING_CRITICAL,
                               facts_find(facts, facts->forged_by),
                               "%s sent forged log entries, which were refused", facts->forged_by);
        findings_advise(finding, "examine that machine, and run `quadhsm node remove %s`",
                        facts->forged_by);
        findings_brief(finding, "%s forged log entries", facts->forged_by);
    }
    for (unsigned i = 0; i < facts->breach_count; i++) {
        finding = findings_add(judge->findings, FINDING_INVARIANT, FINDING_CRITICAL,
                               FINDING_NO_NODE, "%s", facts->breaches[i].state);
        findings_advise(finding, "%s", facts->breaches[i].remedy);
    }
}

#define APPEND(verdict, ...) \
    (void)text_append((verdict)->headline, sizeof((verdict)->headline), __VA_ARGS__)

/* ---- the headline ---- */

/* Append text such as ", beta unreachable, gamma locked". */
static void append_briefs(const struct facts *facts, struct verdict *verdict, bool degrading)
{
    unsigned named = 0;

    for (unsigned i = 0; i < verdict->findings.count; i++) {
        struct finding entry;

        if (!digest_entry(facts, &verdict->findings, i, &entry) || entry.brief[0] == '\0' ||
            findings_kind_degrades(entry.kind) != degrading) {
            continue;
        }
        if (named++ == NAMED_MAX) {
            APPEND(verdict, " and more");
            return;
        }
        APPEND(verdict, ", %s", entry.brief);
    }
}

static const char *keys_text(const struct outlook *outlook)
{
    if (outlook->refused > 0) {
        return outlook->now == OUTLOOK_NOTHING ? "max-staleness refuses all keys"
                                               : "max-staleness refuses some keys";
    }
    return outlook->now == OUTLOOK_NOTHING ? "no node is ready to use keys"
           : outlook->unrecorded           ? "the audit rules stop some keys"
                                           : "keys usable";
}

static void write_headline(const struct facts *facts, struct verdict *verdict, unsigned alive)
{
    const struct outlook *outlook = &verdict->outlook;

    verdict->headline[0] = '\0';
    APPEND(verdict, "%s: ", verdict_health_name(verdict->health));
    if (verdict_changes_wait(verdict)) {
        APPEND(verdict, "%s, changes wait%s; %u of %u voters", keys_text(outlook),
               verdict->health == VERDICT_NO_LEADER ? " until one is elected" : "", alive,
               outlook->voters);
        append_briefs(facts, verdict, true);
        return;
    }
    APPEND(verdict, "%u of %u voters", outlook->answering, outlook->voters);
    append_briefs(facts, verdict, true);
    if (outlook->space >= DISK_SPACE_SHORT) {
        APPEND(verdict, ", no space for changes that grow the store");
    } else if (outlook->spare == 0) {
        APPEND(verdict, ", one more failure stops changes");
    } else {
        APPEND(verdict, ", can lose %u more", outlook->spare);
    }
    append_briefs(facts, verdict, false);
    if (outlook->replicas != 0) {
        APPEND(verdict, "; %u of %u replicas ready", facts_count(outlook->replicas_ready),
               facts_count(outlook->replicas));
    }
}

/* ---- the verdict ---- */

static bool is_degraded(const struct findings *findings)
{
    for (unsigned i = 0; i < findings->count; i++) {
        if (findings_kind_degrades(findings->all[i].kind)) {
            return true;
        }
    }
    return false;
}

void verdict_judge(const struct facts *facts, const struct verdict_limits *limits,
                   struct verdict *ret_verdict)
{
    struct verdict *verdict = ret_verdict;
    struct findings *findings = &verdict->findings;
    struct judge judge = {
        .facts = facts, .limits = limits, .outlook = &verdict->outlook, .findings = findings};
    unsigned alive;
    uint64_t side;

    links_find(facts, &judge.links);
    outlook_judge(facts, &verdict->outlook);
    side = find_side(&judge, find_alive(&judge));
    alive = facts_count(side);
    verdict->health = alive <= verdict->outlook.voters / 2 ? VERDICT_NO_QUORUM
                      : !has_leader(&judge, side)          ? VERDICT_NO_LEADER
                                                           : VERDICT_HEALTHY;
    if (verdict_changes_wait(verdict)) {
        outlook_deny_changes(&verdict->outlook);
    }
    judge.no_quorum = verdict->health == VERDICT_NO_QUORUM;
    if (judge.no_quorum) {
        judge.side = facts_count(find_alive(&judge)) > verdict->outlook.voters / 2 ? side : 0;
        verdict->outlook.answering = alive;
        verdict->outlook.majority = false;
    }
    findings->changes_wait = verdict_changes_wait(verdict);
    findings->count = 0;
    judge_service(&judge, verdict->health, alive);
    judge_history(&judge);
    judge_refusals(facts, judge.no_quorum, findings);
    judge_nodes(&judge);
    judge_progress(&judge);
    judge_links(&judge);
    judge_regions_lost(&judge);
    if (!verdict_changes_wait(verdict)) {
        judge_placement(&judge);
    }
    judge_pins(&judge);
    judge_upkeep(&judge);
    findings_sort(findings);
    if (verdict->health == VERDICT_HEALTHY && is_degraded(findings)) {
        verdict->health = VERDICT_DEGRADED;
    }
    verdict->level = findings->count > 0 ? findings->all[0].level : FINDING_OK;
    write_headline(facts, verdict, alive);
}

void verdict_judge_node(const struct facts *facts, unsigned index, bool no_quorum,
                        struct findings *ret_findings)
{
    const struct facts_node *node = &facts->nodes[index];
    char names[FACTS_TEXT_ROOM];

    ret_findings->changes_wait = no_quorum;
    ret_findings->count = 0;
    for (int i = 0; i < (int)facts->node_count; i++) {
        judge_nodes_condition(facts, i, no_quorum, ret_findings);
    }
    judge_disks_space_of(facts, (int)index, FINDING_WARNING, ret_findings);
    judge_refusals(facts, no_quorum, ret_findings);
    facts_names(facts, node->unheard, names);
    if (names[0] != '\0' && !facts_cannot_write(node)) {
        findings_advise(findings_add(ret_findings, FINDING_DEAF, FINDING_WARNING, (int)index,
                                     "%s hears nothing from %s", node->name, names),
                        "run `quadhsm cluster status`, which tells a dead node from a cut link");
    }
}
