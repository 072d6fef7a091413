/* Finds the disks that lack space, that take no writes, or that have forgotten something. A stalled
 * disk is in judge_nodes.c. */
#include <inttypes.h>
#include <stdio.h>

#include "health/judge.h"

#define MAKE_SPACE "make space on the file system of its data directory"

/* ---- a node that cannot write ---- */

static void judge_fault(const struct facts_node *node, int index, bool no_quorum,
                        struct findings *findings)
{
    enum disk_fault fault = facts_disk(node).fault;
    struct finding *finding = findings_add(
        findings, FINDING_DISK_FAULT, no_quorum && node->voter ? FINDING_CRITICAL : FINDING_WARNING,
        index, "%s cannot store changes, because %s", node->name, disk_state_problem(fault));

    findings_advise(finding, "%s%s", disk_state_remedy(fault),
                    fault != DISK_FAULT_DAMAGED ? "; the node then returns by itself"
                    : no_quorum                 ? FINDING_LATER
                                                : "");
    findings_brief(finding, "%s %s", node->name,
                   fault == DISK_FAULT_FULL ? "has a full disk" : "cannot write");
}

/* The owner can mend such a fault on the spot, and the node keeps all its data. */
static bool has_passing_fault(const struct facts_node *node)
{
    return facts_cannot_write(node) && facts_disk(node).fault != DISK_FAULT_DAMAGED;
}

/* An older build refuses a peer whose start count it cannot store. It reports neither that fault
 * nor a level. */
static bool may_refuse_peers(const struct facts_node *node)
{
    return node->disk_full && node->condition.disk.space == DISK_SPACE_ENOUGH;
}

/* A node that is locked or starting tells the command nothing about its disk. */
static bool is_untold(const struct facts_node *node)
{
    return (node->state == FACTS_LOCKED || node->state == FACTS_STARTING) && !node->connected &&
           !node->unheard_known;
}

bool judge_disks_advise_unlinked(const struct facts *facts, uint64_t nodes, struct finding *finding)
{
    uint64_t full = nodes & facts_select(facts, may_refuse_peers);
    uint64_t untold = nodes & facts_select(facts, is_untold);
    char names[FACTS_TEXT_ROOM];

    facts_names(facts, full != 0 ? full : untold, names);
    if (full != 0) {
        findings_advise(finding,
                        "first make space for the data directory of %.200s, because a node with a "
                        "full disk may refuse its peers; then look again",
                        names);
    } else if (untold != 0) {
        findings_advise(finding,
                        "run `quadhsm node status` on %.100s, because a node that has started on a "
                        "full disk connects to no peer; if it can write, check the network between "
                        "the nodes, and whether their logs refuse its TLS key",
                        names);
    }
    return (full | untold) != 0;
}

bool judge_disks_any_full(const struct facts *facts)
{
    for (unsigned i = 0; i < facts->node_count; i++) {
        if (facts_cannot_write(&facts->nodes[i]) ||
            facts_disk(&facts->nodes[i]).space >= DISK_SPACE_SHORT) {
            return true;
        }
    }
    return false;
}

/* ---- a node that has forgotten something ---- */

static void judge_doubt(const struct facts_node *node, int index, bool no_quorum,
                        struct findings *findings)
{
    bool shorter = facts_disk(node).doubt == DISK_DOUBT_LOG;
    struct finding *finding = findings_add(
        findings, FINDING_DOUBTFUL, FINDING_WARNING, index,
        "%s has returned with %s, so it serves no clients and does not count until a leader has "
        "caught it up",
        node->name,
        shorter ? "an older copy of its data, which has less than it has acknowledged"
                : "a doubtful count of starts, as after a copy of it has run");

    if (no_quorum) {
        findings_advise(finding, "wait some seconds; if this lasts, do what `quadhsm cluster "
                                 "status` advises for the quorum");
    } else {
        findings_advise(finding,
                        "wait some seconds; if this lasts, see its log and check its link to the "
                        "leader, or run `quadhsm node replace %s`",
                        node->name);
    }
    findings_brief(finding, "%s %s", node->name,
                   shorter ? "has returned with an older copy" : "has a doubtful count of starts");
}

void judge_disks_condition(const struct facts *facts, int index, bool no_quorum,
                           struct findings *findings)
{
    const struct facts_node *node = &facts->nodes[index];

    if (facts_cannot_write(node)) {
        judge_fault(node, index, no_quorum, findings);
    }
    if (facts_is_doubtful(node)) {
        judge_doubt(node, index, no_quorum, findings);
    }
}

/* ---- the majority ---- */

static bool is_down(const struct facts_node *node)
{
    return !node->self && !node->connected && !facts_answered(node);
}

static bool is_down_or_locked(const struct facts_node *node)
{
    return is_down(node) || node->state == FACTS_LOCKED ||
           (node->state == FACTS_STARTING && !facts_is_doubtful(node));
}

/* doc/internals/rollbacks.md lists the cases in which a doubt lasts. */
static void advise_doubt(const struct judge *judge, struct finding *finding)
{
    const struct facts *facts = judge->facts;
    uint64_t voters = facts_voters(facts);
    uint64_t others_down = ~voters & facts_select(facts, is_down);
    char names[FACTS_TEXT_ROOM];

    if ((voters & facts_select(facts, is_down_or_locked)) != 0) {
        findings_advise(finding,
                        "a doubtful voter counts when a leader has caught it up: start and unlock "
                        "the other voters, and wait; only if too few of them are left, run "
                        "`quadhsm cluster recover` at the node with the newest data");
    } else if (facts_leader(facts) >= 0) {
        findings_advise(finding, "a doubtful voter counts when the leader has caught it up: wait");
    } else if (facts_count(voters) == 2 && others_down != 0) {
        facts_names(facts, others_down, names);
        findings_advise(finding,
                        "a doubtful voter of a pair must hear from the nodes without a vote: start "
                        "%.100s, and wait; only if you cannot, run `quadhsm cluster recover` at "
                        "the node with the newest data",
                        names);
    } else {
        findings_advise(finding,
                        "all voters run; if they hear each other and have no leader after a "
                        "minute, the doubt does not end by itself: run `quadhsm cluster recover` "
                        "at the node with the newest log, which may be a replica; `quadhsm node "
                        "status` on each host shows the end of its log");
    }
}

bool judge_disks_no_quorum(const struct judge *judge, unsigned alive)
{
    const struct facts *facts = judge->facts;
    uint64_t voters = facts_voters(facts);
    uint64_t faulty = voters & facts_select(facts, has_passing_fault);
    uint64_t doubtful = voters & facts_select(facts, facts_is_doubtful);
    char names[FACTS_TEXT_ROOM];
    struct finding *finding;

    if (faulty == 0 && doubtful == 0) {
        return false;
    }
    finding = findings_add(judge->findings, FINDING_NO_QUORUM, FINDING_CRITICAL, FINDING_NO_NODE,
                           "no quorum, %u of %u voters %s and changes wait", alive,
                           judge->outlook->voters, faulty != 0 ? "can write" : "count");
    if (faulty != 0) {
        facts_names(facts, faulty, names);
        findings_advise(finding,
                        "let %.200s write again, as the advice for each says; changes then go on "
                        "by themselves%s",
                        names,
                        alive + facts_count(faulty) > judge->outlook->voters / 2
                            ? ""
                            : ", once a majority of the voters runs and can write");
    } else {
        advise_doubt(judge, finding);
    }
    return true;
}

void judge_disks_majority(const struct judge *judge)
{
    enum disk_space space = judge->outlook->space;
    struct finding *finding;

    if (space < DISK_SPACE_SHORT || judge->no_quorum) {
        return;
    }
    finding = findings_add(judge->findings, FINDING_NO_SPACE, FINDING_CRITICAL, FINDING_NO_NODE,
                           "no majority of the voters has the disk space that it needs, so changes "
                           "that grow the store are refused%s",
                           space == DISK_SPACE_SHORT
                               ? ""
                               : ", and the rest is kept for those that restrict or remove");
    findings_advise(finding, "free space on the disks that are named here, or enlarge them; or "
                             "make the store smaller: destroy and purge keys that nobody uses, or "
                             "zeroize them");
}

/* ---- space ---- */

void judge_disks_space_of(const struct facts *facts, int index, enum finding_level level,
                          struct findings *findings)
{
    const struct facts_node *node = &facts->nodes[index];
    const struct disk_state *disk = &node->condition.disk;
    char figures[80] = "";
    struct finding *finding;

    if (!node->disk_full) {
        return;
    }
    if (disk->space != DISK_SPACE_ENOUGH) { /* An older build gives no figures. */
        (void)snprintf(figures, sizeof(figures),
                       ", with %" PRIu32 " MiB of free space and %" PRIu32 " MiB needed",
                       disk->free_mib, disk->needed_mib);
    }
    finding = findings_add(findings, FINDING_DISK_FULL, level, index,
                           "the disk of %s is almost full%s", node->name, figures);
    findings_advise(finding, MAKE_SPACE "%s",
                    disk->space == DISK_SPACE_LOW ? ", before it has less than it needs"
                    : disk->space != DISK_SPACE_ENOUGH && node->voter
                        ? "; until then it does not count for changes that grow the store"
                        : "");
    findings_brief(finding, "%s has an almost full disk", node->name);
    finding->covered = facts_disk(node).fault == DISK_FAULT_FULL;
}

/* Full disks are critical when they can cost the majority. */
void judge_disks_space(const struct judge *judge)
{
    const struct facts *facts = judge->facts;
    const struct outlook *outlook = judge->outlook;
    unsigned full = 0;
    bool critical;

    for (unsigned i = 0; i < facts->node_count; i++) {
        const struct facts_node *node = &facts->nodes[i];

        /* A node that cannot write is not among those that answer. */
        full += node->disk_full && node->voter && !facts_cannot_write(node) ? 1u : 0u;
    }
    critical = outlook->answering <= full + outlook->voters / 2;
    for (int i = 0; i < (int)facts->node_count; i++) {
        judge_disks_space_of(facts, i,
                             critical && facts->nodes[i].voter ? FINDING_CRITICAL : FINDING_WARNING,
                             judge->findings);
    }
}
