/* Finds the settings of `quadhsm cluster prefer` and `quadhsm cluster repair` that the cluster does
 * not meet. */
#include <string.h>

#include "health/judge.h"
#include "health/roster.h"

const struct facts_node *judge_placement_successor(const struct judge *judge, uint64_t nodes)
{
    for (unsigned i = 0; i < judge->facts->node_count; i++) {
        const struct facts_node *node = &judge->facts->nodes[i];

        if ((nodes & judge->outlook->replicas_ready & FACTS_BIT(i)) != 0 && !node->disk_full &&
            !node->history_damaged && node->entries_behind < judge->limits->behind.warning) {
            return node;
        }
    }
    return NULL;
}

/* Does its role let the node lead, whether it runs or not? */
static bool is_candidate(const struct facts_node *node)
{
    return node_kind_may_lead(node->kind) && !node->leaving && !node->left_out;
}

static uint64_t find_candidates(const struct facts *facts, const char *region)
{
    return facts_select(facts, is_candidate) & facts_region(facts, region);
}

static void judge_regions(const struct judge *judge)
{
    const struct facts *facts = judge->facts;
    const struct facts_node *successor;
    struct roster regions = {0};
    struct finding *finding;
    uint64_t nodes = 0;
    unsigned count = 0;

    for (unsigned i = 0; i < facts->preferred_count; i++) {
        if (find_candidates(facts, facts->preferred[i]) == 0) {
            roster_add(&regions, "%s", facts->preferred[i]);
            nodes |= facts_region(facts, facts->preferred[i]);
            count++;
        }
    }
    if (count == 0) {
        return;
    }
    finding = findings_add(judge->findings, FINDING_PREFERRED, FINDING_WARNING, FINDING_NO_NODE,
                           "no voter that can lead is in the preferred region%s %s",
                           count > 1 ? "s" : "", regions.text);
    successor = judge_placement_successor(judge, nodes);
    if (successor != NULL) {
        findings_advise(finding,
                        "run `quadhsm node promote %s`, or change the regions with `quadhsm "
                        "cluster prefer`",
                        successor->name);
    } else {
        findings_advise(finding, "add or promote a node there, or change the regions with `quadhsm "
                                 "cluster prefer`");
    }
}

/* A leader in a later preferred region is right while no earlier region has a voter that is
 * ready. */
static void judge_leader(const struct judge *judge, int index)
{
    const struct facts *facts = judge->facts;
    const struct facts_node *leader = &facts->nodes[index];
    uint64_t candidates = 0;

    for (unsigned i = 0; i < facts->preferred_count; i++) {
        if (strcmp(facts->preferred[i], leader->region) == 0) {
            return;
        }
        candidates |= find_candidates(facts, facts->preferred[i]);
        if ((candidates & judge->outlook->heirs) != 0) {
            findings_advise(
                findings_add(judge->findings, FINDING_PREFERRED, FINDING_WARNING, index,
                             "the leader %s is not in the preferred region %s", leader->name,
                             facts->preferred[i]),
                "wait until a voter there has answered without a break; if this takes more than 15 "
                "minutes, check the network to that region");
            return;
        }
    }
    if (candidates != 0) {
        findings_advise(findings_add(judge->findings, FINDING_PREFERRED, FINDING_WARNING, index,
                                     "the leader %s is in no preferred region, because no voter "
                                     "there is ready",
                                     leader->name),
                        "bring back a voter there, and the leadership returns by itself");
    }
}

void judge_placement(const struct judge *judge)
{
    int leader = facts_leader(judge->facts);

    judge_regions(judge);
    if (leader >= 0) {
        judge_leader(judge, leader);
    }
    if (judge->facts->repair_after_s > 0 && judge_placement_successor(judge, UINT64_MAX) == NULL) {
        findings_advise(
            findings_add(judge->findings, FINDING_REPAIR, FINDING_WARNING, FINDING_NO_NODE,
                         "repair is on, but no replica is ready to replace a voter"),
            "%sadd a replica with `quadhsm cluster token --replica`, or run `quadhsm cluster "
            "repair --off`",
            judge->outlook->replicas != 0 ? "bring the replicas back, " : "");
    }
}
