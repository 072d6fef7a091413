/* Finds what is wrong with each node. */
#include <inttypes.h>
#include <stdio.h>

#include "base/duration.h"
#include "base/family.h"
#include "base/text.h"
#include "health/judge.h"

#define CHECK_DISK "check the device of its data directory and the kernel's log there"

/* Add a warning whose texts begin with the node's name: "beta is locked", "beta locked". The format
 * gives the advice. */
__attribute__((format(printf, 6, 7))) static struct finding *
warn(const struct judge *judge, int index, enum finding_kind kind, const char *what,
     const char *brief, const char *format, ...)
{
    const struct facts_node *node = &judge->facts->nodes[index];
    struct finding *finding = findings_add(judge->findings, kind, FINDING_WARNING, index, "%s%s %s",
                                           !node_kind_serves(node->kind) ? "witness "
                                           : facts_is_replica(node)      ? "replica "
                                                                         : "",
                                           node->name, what);
    char advice[FINDING_TEXT_ROOM];

    TEXT_FORMAT(advice, sizeof(advice), format);
    findings_advise(finding, "%s", advice);
    findings_brief(finding, "%s %s", node->name, brief);
    return finding;
}

static bool has_stalled_disk(const struct facts_node *node)
{
    return node->disk_blocks || node->condition.disk_wait_ms > 0;
}

/* Such a node is behind, or not ready, for a reason that has its own finding. */
static bool is_excused(const struct facts_node *node)
{
    return facts_cannot_write(node) || facts_is_doubtful(node) || node->condition.catching_up;
}

/* ---- contact ---- */

/* Say how a replica can take the vote of a node that is not heard. The text continues other advice,
 * and is empty if no replica can. */
static void advise_succession(const struct judge *judge, const struct facts_node *node,
                              char ret_text[FINDING_TEXT_ROOM])
{
    const struct facts_node *near =
        judge_placement_successor(judge, facts_region(judge->facts, node->region));
    const struct facts_node *successor =
        near != NULL ? near : judge_placement_successor(judge, UINT64_MAX);
    char after[DURATION_TEXT_ROOM];

    ret_text[0] = '\0';
    if (successor == NULL || judge->no_quorum || !node->voter || facts_is_demoting(node)) {
        return;
    }
    if (judge->facts->repair_after_s > 0) {
        duration_text(judge->facts->repair_after_s, after);
        (void)snprintf(ret_text, FINDING_TEXT_ROOM,
                       "; repair gives its vote to a replica after %s of silence", after);
    } else if (judge->outlook->voters >= VOTERS_MAX || judge->outlook->voters % 2 != 0) {
        /* Beside an odd number of voters, a promotion would raise the majority. */
        (void)snprintf(
            ret_text, FINDING_TEXT_ROOM,
            "; to move its vote, run `quadhsm node demote %s` and `quadhsm node promote %s`",
            node->name, successor->name);
    } else {
        (void)snprintf(
            ret_text, FINDING_TEXT_ROOM,
            "; to move its vote, run `quadhsm node promote %s` and `quadhsm node demote %s`",
            successor->name, node->name);
    }
}

static void judge_cut_off(const struct judge *judge, int index, const char *succession)
{
    const struct facts_node *node = &judge->facts->nodes[index];
    struct finding *finding;

    if (facts_is_replica(node)) {
        finding =
            warn(judge, index, FINDING_CUT_OFF,
                 "answers here, but the voters do not hear it, so it gets no records", "cut off",
                 "check its network to the peer ports of the voters, whether its disk "
                 "hangs, and whether their logs refuse its TLS key");
    } else if (judge->side != 0) {
        finding = warn(judge, index, FINDING_CUT_OFF,
                       "answers here, but is on another side of the split", "cut off",
                       "check the network between the nodes, their peer ports, and whether their "
                       "logs refuse a TLS key");
    } else if (node->silent) {
        finding =
            warn(judge, index, FINDING_CUT_OFF, "answers here, but is silent to the other nodes",
                 "silent", "check the network between the nodes, and whether its disk hangs%s",
                 succession);
    } else {
        finding = warn(judge, index, FINDING_CUT_OFF,
                       "answers here, but the other nodes do not reach it", "cut off",
                       "check the network between the nodes, their peer ports, and whether their "
                       "logs refuse its TLS key%s",
                       succession);
    }
    (void)judge_disks_advise_unlinked(
        judge->facts, judge->side != 0 ? facts_voters(judge->facts) : FACTS_BIT(index), finding);
}

static void judge_unheard(const struct judge *judge, int index)
{
    const struct facts_node *node = &judge->facts->nodes[index];
    const char *brief = node_kind_serves(node->kind) ? "unreachable" : "not connected";
    char succession[FINDING_TEXT_ROOM];

    advise_succession(judge, node, succession);
    if (facts_answered(node)) {
        judge_cut_off(judge, index, succession);
    } else if (node->state == FACTS_UNASKED && judge_disks_any_full(judge->facts)) {
        /* Disks fill together. */
        warn(judge, index, FINDING_DOWN, "does not answer", brief,
             "run `quadhsm node status` there, because a node that has started on a full disk "
             "connects to no peer; start quadhsmd if it does not run");
    } else if (node->silent) {
        warn(judge, index, FINDING_SILENT, "does not answer, although its connections are open",
             brief,
             "check whether its process or its machine is frozen, and whether the "
             "network drops packets%s",
             succession);
    } else if (judge->no_quorum) {
        warn(judge, index, FINDING_DOWN, "does not answer", brief,
             "start quadhsmd there and see its log");
    } else {
        warn(judge, index, FINDING_DOWN, "does not answer", brief,
             "start quadhsmd there and see its log; if its data is lost, run "
             "`quadhsm node replace %s`%s",
             node->name, succession);
    }
}

static void judge_contact(const struct judge *judge, int index)
{
    const struct facts_node *node = &judge->facts->nodes[index];
    bool heard = (judge->links.heard & FACTS_BIT(index)) != 0;
    bool hidden = (judge->links.hidden & FACTS_BIT(index)) != 0;

    if (node->disk_blocks) {
        return; /* This explains its silence. */
    }
    if (!heard && !hidden && !facts_cannot_write(node) &&
        !judge_refusals_between(judge->facts, FACTS_BIT(index), judge->links.heard)) {
        judge_unheard(judge, index);
    }
    if (node->unresolved_here) {
        warn(judge, index, FINDING_UNRESOLVED_HERE, "has a host name that does not resolve here",
             "not resolved here", "check the name service of this machine for %s", node->address);
    } else if ((heard || hidden) && node->state == FACTS_UNREACHABLE) {
        warn(judge, index, FINDING_UNREACHABLE_HERE,
             hidden ? "does not answer here, and no voter tells whether it runs"
                    : "does not answer here, but the other nodes reach it",
             "unreachable from here",
             "check the network between this machine and %s, and whether the node hangs",
             node->address);
    }
    if (node->hangs) {
        warn(judge, index, FINDING_HANGS, "has a control thread that hangs", "hangs",
             "check its disk, and restart the node if the disk works");
    }
}

/* ---- state ---- */

/* Unlike a plain drain, this also matters while the node is stopped. */
static void judge_moved_vote(const struct judge *judge, int index)
{
    const struct facts_node *node = &judge->facts->nodes[index];
    bool one_disk = judge->outlook->voters == 1;

    warn(judge, index, FINDING_DRAINED,
         one_disk ? "is drained and has no vote, so new keys rest on one disk"
                  : "is drained and has no vote",
         one_disk ? "drained, new keys on one disk" : "drained",
         "run `quadhsm node undrain %s` after the maintenance, which gives its vote back",
         node->name);
}

static void judge_state(const struct judge *judge, int index)
{
    const struct facts_node *node = &judge->facts->nodes[index];

    if (node->vote_moved) {
        judge_moved_vote(judge, index);
    }
    /* A node that stores nothing may not know that it is drained. */
    if (node->drained && (node->state == FACTS_DRAINING || node->state == FACTS_UNASKED ||
                          (node->state == FACTS_READY && facts_disk_trouble(node) != NULL))) {
        if (!node->vote_moved) {
            warn(judge, index, FINDING_DRAINED, "is drained", "drained",
                 "run `quadhsm node undrain %s` after the maintenance", node->name);
        }
    } else if (node->state == FACTS_DRAINING) {
        warn(judge, index, FINDING_STOPPING, "is stopping", "stopping",
             "start quadhsmd there after the maintenance");
    } else if (node->state == FACTS_LOCKED) {
        warn(judge, index, FINDING_LOCKED, "is locked", "locked",
             "run `quadhsm node unlock` there");
    } else if (is_excused(node) || node->history_damaged) {
        return; /* This explains why it is not ready. */
    } else if (node->state == FACTS_STALE) {
        warn(judge, index, FINDING_STALE, "has old records", "stale",
             "check its connections to the other nodes, and its log");
    } else if (node->state == FACTS_STARTING || node->state == FACTS_UNINITIALIZED) {
        warn(judge, index, FINDING_STARTING, "is starting",
             node->state == FACTS_STARTING ? "starting" : "uninitialized",
             "see its log if this takes longer than some minutes");
    }
}

static void judge_staleness(const struct judge *judge, int index)
{
    const struct facts_node *node = &judge->facts->nodes[index];
    char names[FACTS_TEXT_ROOM], what[FACTS_TEXT_ROOM + 8];

    if (node->state == FACTS_LOCKED ||
        facts_refused(judge->facts, node->majority_age_ms, names) <= judge->outlook->refused) {
        return; /* The finding about the whole cluster says it. */
    }
    (void)snprintf(what, sizeof(what), "refuses %s", names);
    warn(judge, index, FINDING_MAX_STALENESS, what, "too stale",
         has_stalled_disk(node) || facts_cannot_write(node) ? "check its disk"
         : is_excused(node)                                 ? "wait until it has caught up"
                                                            : "check its links to the voters");
}

/* The leader changes the membership after a node's record has got another kind. */
static void judge_role(const struct judge *judge, int index)
{
    const struct facts_node *node = &judge->facts->nodes[index];

    if (facts_is_demoting(node)) {
        warn(judge, index, FINDING_DEMOTING, "was demoted and still votes", "still a voter",
             "wait; if this takes longer than a minute, bring back the other voters, because a "
             "majority of them has to answer, and with repair also each promoted node");
    } else if (!facts_is_joining(node) || is_excused(node)) {
        return;
    } else if (!node_kind_votes(node->kind)) {
        warn(judge, index, FINDING_JOINING, "is not a member yet", "not a member yet",
             "wait until the leader has added it; see the leader's log if this takes longer than "
             "some minutes");
    } else {
        warn(judge, index, FINDING_JOINING, "is not a voter yet", "not a voter yet",
             node->connected ? "wait until it has all records; see its log if this "
                               "takes longer than some minutes"
                             : "check its link to the leader, and its peer address; if the address "
                               "is wrong, correct its configuration and restart it");
    }
}

static void judge_membership(const struct judge *judge, int index)
{
    const struct facts_node *node = &judge->facts->nodes[index];

    if (node->left_out) {
        warn(judge, index, FINDING_LEFT_OUT,
             "is left out, because the cluster was recovered without it", "left out",
             "stop that node, move its data directory away, and run `quadhsm node "
             "replace %s` or `quadhsm node remove %s`",
             node->name, node->name);
        return;
    }
    if (node->leaving) {
        warn(judge, index, FINDING_LEAVING, "was removed and is still in the membership",
             "leaving the cluster",
             "start the other nodes, because a majority of them has to agree");
        return;
    }
    judge_contact(judge, index);
    judge_state(judge, index);
    judge_staleness(judge, index);
    judge_role(judge, index);
}

/* ---- the condition that the node reports ---- */

static void judge_stall(const struct facts *facts, int index, bool no_quorum,
                        struct findings *findings)
{
    const struct facts_node *node = &facts->nodes[index];
    struct links links;
    char effect[64] = "its control thread waits for it";
    struct finding *finding;

    if (!node->disk_blocks) {
        (void)snprintf(effect, sizeof(effect), "a write has waited for %.1f s",
                       node->condition.disk_wait_ms / 1000.0);
    }
    finding = findings_add(findings, FINDING_DISK_STALLED, FINDING_WARNING, index,
                           "the disk of %s has stalled, and %s", node->name, effect);
    links_find(facts, &links);
    if (no_quorum) {
        findings_advise(finding,
                        CHECK_DISK "; changes wait, because the other nodes are no majority");
    } else if ((outlook_storing(facts, &links) & FACTS_BIT(index)) != 0) {
        findings_advise(finding, CHECK_DISK "; changes are slow, and the majority needs this node, "
                                            "so do not stop it while it has a vote");
    } else {
        findings_advise(finding,
                        CHECK_DISK "; if the disk is lost, stop the node and run `quadhsm node "
                                   "replace %s`",
                        node->name);
    }
    findings_brief(finding, "%s has a stalled disk", node->name);
}

static void judge_catching_up(const struct facts_node *node, int index, struct findings *findings)
{
    char duration[DURATION_TEXT_ROOM];
    char left[DURATION_TEXT_ROOM + 16u] = "";
    struct finding *finding;

    if (node->condition.catch_up_left_s > 0) {
        duration_text(node->condition.catch_up_left_s, duration);
        (void)snprintf(left, sizeof(left), ", about %s left", duration);
    }
    finding = findings_add(findings, FINDING_CATCHING_UP, FINDING_WARNING, index,
                           "%s is catching up (%u %%%s)", node->name,
                           node->condition.catch_up_percent, left);
    findings_advise(finding, "wait; if it makes no progress, check its disk and the bandwidth from "
                             "the leader");
    findings_brief(finding, "%s catching up (%u %%%s)", node->name,
                   node->condition.catch_up_percent, left);
}

static void judge_forgotten(const struct facts *facts, int index, struct findings *findings)
{
    const struct facts_node *node = &facts->nodes[index];
    char names[FACTS_TEXT_ROOM];

    facts_names(facts, node->condition.forgotten, names);
    if (names[0] != '\0') {
        findings_advise(
            findings_add(findings, FINDING_FORGOTTEN, FINDING_WARNING, index,
                         "the network forgot the connections from %s to %s in the last minutes",
                         node->name, names),
            "look for a firewall or NAT that has lost its state, or for a short outage");
    }
}

static void judge_soundness(const struct facts_node *node, int index, struct findings *findings)
{
    uint32_t failed = node->condition.failed_tests, wrong = node->condition.wrong_results;
    char names[FACTS_TEXT_ROOM];
    struct finding *finding;

    if (failed != 0) {
        facts_families(failed, names);
        finding = findings_add(findings, FINDING_SELF_TEST, FINDING_WARNING, index,
                               "%s has failed the self-test of %s, and %s", node->name, names,
                               failed == FAMILY_BIT(FAMILY_BATCHES)
                                   ? "uses OpenSSL instead"
                                   : "refuses such mechanisms and partitions with the rule fips");
        findings_advise(finding,
                        "check the OpenSSL package and the hardware there, and restart the node");
        findings_brief(finding, "%s has failed a self-test", node->name);
    }
    if (wrong > 0) {
        finding = findings_add(findings, FINDING_WRONG_RESULTS, FINDING_CRITICAL, index,
                               "the processor or the memory of %s has given %" PRIu32
                               " wrong result%s, which it withheld",
                               node->name, wrong, wrong == 1 ? "" : "s");
        findings_advise(finding, "move the node to another machine with `quadhsm node replace %s`",
                        node->name);
        findings_brief(finding, "%s computes wrongly", node->name);
    }
}

/* Returns one congested node, if possible the leader, or -1. The others share its line. */
static int find_congested(const struct facts *facts)
{
    int leader = facts_leader(facts);

    if (leader >= 0 && facts_has_flag(&facts->nodes[leader], NODE_FLAG_CONGESTED)) {
        return leader;
    }
    for (unsigned i = 0; i < facts->node_count; i++) {
        if (facts_has_flag(&facts->nodes[i], NODE_FLAG_CONGESTED)) {
            return (int)i;
        }
    }
    return -1;
}

static void judge_congestion(const struct facts_node *node, int index, struct findings *findings)
{
    const char *partition = node->condition.congested_by;
    struct finding *finding =
        findings_add(findings, FINDING_CONGESTED, FINDING_WARNING, index,
                     "changes%s%s fill the line or the disks behind %s, and those that would be "
                     "late are refused",
                     partition[0] != '\0' ? " of the partition " : "", partition, node->name);

    findings_advise(finding, "let the import end, give it fewer threads, or revoke its client; "
                             "restrictions and revocations go first");
    findings_brief(finding, "changes%s%s fill the line", partition[0] != '\0' ? " of " : "",
                   partition);
}

void judge_nodes_condition(const struct facts *facts, int index, bool no_quorum,
                           struct findings *findings)
{
    const struct facts_node *node = &facts->nodes[index];
    bool catching_up = node->condition.catching_up && !facts_cannot_write(node);
    int leader = facts_leader(facts);
    char names[FACTS_TEXT_ROOM];
    struct finding *finding;

    if (has_stalled_disk(node)) {
        judge_stall(facts, index, no_quorum, findings);
    }
    judge_disks_condition(facts, index, no_quorum, findings);
    if (catching_up && leader >= 0 && facts->nodes[leader].state == FACTS_LOCKED) {
        finding =
            findings_add(findings, FINDING_CATCHING_UP, FINDING_WARNING, index,
                         "%s is behind, and takes no snapshot from a locked leader", node->name);
        findings_advise(finding, "run `quadhsm node unlock` on %s", facts->nodes[leader].name);
        findings_brief(finding, "%s waits for an unlock", node->name);
    } else if (catching_up) {
        judge_catching_up(node, index, findings);
    }
    judge_flags(facts, index, findings);
    if (find_congested(facts) == index) {
        judge_congestion(node, index, findings);
    }
    facts_names(facts, node->condition.unresolved, names);
    if (names[0] != '\0') {
        finding = findings_add(findings, FINDING_UNRESOLVED, FINDING_WARNING, index,
                               "%s cannot resolve the host name of %s", node->name, names);
        findings_advise(finding,
                        "check the name service of %s; until then it uses the last addresses that "
                        "it knew",
                        node->name);
        findings_brief(finding, "%s cannot resolve names", node->name);
    }
    judge_forgotten(facts, index, findings);
    judge_soundness(node, index, findings);
    judge_crashes(facts, index, findings);
}

/* ---- log and disk ---- */

static void judge_log(const struct judge *judge, int index)
{
    const struct facts_node *node = &judge->facts->nodes[index];
    enum finding_level level = judge_high(node->entries_behind, judge->limits->behind);
    struct finding *finding;

    if (node->history_damaged) {
        finding = warn(judge, index, FINDING_HISTORY_DAMAGED,
                       "has a history that differs from the leader's", "has another history",
                       "read its log, and keep a copy of its data directory, which may have "
                       "changes that the others lack; then run `quadhsm node remove %s` and let "
                       "it join anew, or `quadhsm cluster recover` if no other data node is left",
                       node->name);
        finding->level = FINDING_CRITICAL;
    }
    if (has_stalled_disk(node) || is_excused(node)) {
        return; /* This explains why it is behind. */
    }
    if (node->behind_known && node->connected && level != FINDING_OK) {
        finding =
            findings_add(judge->findings, FINDING_BEHIND, level, index,
                         "%s is %" PRIu64 " log entries behind", node->name, node->entries_behind);
        findings_advise(finding, "check its disk and its connection to the leader");
        if (outlook_can_store(node)) { /* Otherwise the headline has the cause. */
            findings_brief(finding, "%s far behind", node->name);
        }
    }
}

static void judge_each(const struct judge *judge, uint64_t nodes)
{
    for (int i = 0; i < (int)judge->facts->node_count; i++) {
        if ((nodes & FACTS_BIT(i)) != 0) {
            judge_nodes_condition(judge->facts, i, judge->no_quorum, judge->findings);
            judge_membership(judge, i);
            judge_log(judge, i);
        }
    }
}

static void judge_forwarded(const struct judge *judge)
{
    const struct facts *facts = judge->facts;
    char names[FACTS_TEXT_ROOM];
    uint64_t unasked = 0;

    for (unsigned i = 0; i < facts->node_count && facts->forwarded; i++) {
        if (facts->nodes[i].state == FACTS_UNASKED && node_kind_serves(facts->nodes[i].kind)) {
            unasked |= FACTS_BIT(i);
        }
    }
    if (unasked != 0) {
        facts_names(facts, unasked, names);
        findings_advise(findings_add(judge->findings, FINDING_FORWARDED, FINDING_WARNING,
                                     FINDING_NO_NODE,
                                     "no listed address answers here, so it is not known whether "
                                     "these nodes are unlocked: %s",
                                     names),
                        "forward a port to each node and add it to \"endpoints:\", or ask from the "
                        "network of the nodes");
    }
}

/* The voters come first, because the headline names only the first findings. */
void judge_nodes(const struct judge *judge)
{
    judge_each(judge, ~judge->outlook->replicas);
    judge_each(judge, judge->outlook->replicas);
    judge_disks_space(judge);
    judge_forwarded(judge);
}
