/* Finds the nodes that make no progress, although they answer and know of no fault. */
#include "health/judge.h"

#define CHECK_PATH \
    "check the network between it and the leader for bandwidth, loss and MTU, and see its log"

static void add(const struct judge *judge, int index, int leader, const char *what)
{
    const char *name = judge->facts->nodes[index].name;
    struct finding *finding = findings_add(judge->findings, FINDING_NO_PROGRESS, FINDING_WARNING,
                                           index, "%s answers, but %s the leader %s", name, what,
                                           judge->facts->nodes[leader].name);

    finding->peer = leader;
    findings_advise(finding, CHECK_PATH);
    findings_brief(finding, "%s makes no progress", name);
}

static void judge_leader(const struct judge *judge, int leader)
{
    const struct facts_node *node = &judge->facts->nodes[leader];
    char names[FACTS_TEXT_ROOM];
    struct finding *finding;

    facts_names(judge->facts, outlook_unserved(judge->facts), names);
    if (names[0] != '\0' && outlook_can_store(node) && !judge->no_quorum) {
        finding = findings_add(judge->findings, FINDING_NO_PROGRESS, FINDING_WARNING, leader,
                               "the leader %s answers, but does not commit the changes of %s",
                               node->name, names);
        findings_advise(finding, "check the load and the network of its machine, and see its log");
        findings_brief(finding, "%s makes no progress", node->name);
    }
}

void judge_progress(const struct judge *judge)
{
    const struct facts *facts = judge->facts;
    uint64_t late = outlook_late(facts, &judge->links);
    int leader = facts_leader(facts);

    /* A locked leader commits nothing, and has a finding of its own. */
    if (leader < 0 || facts->nodes[leader].state == FACTS_LOCKED) {
        return;
    }
    judge_leader(judge, leader);
    for (int i = 0; i < (int)facts->node_count; i++) {
        const struct facts_node *node = &facts->nodes[i];

        /* In these cases, another finding names the cause. */
        if (!outlook_can_store(node) || node->history_damaged || node->leaving ||
            (links_of(&judge->links, (unsigned)leader) & FACTS_BIT(i)) == 0) {
            continue;
        }
        if ((late & FACTS_BIT(i)) != 0) {
            add(judge, i, leader, "stores no changes of");
        } else if (node->connected && !judge->findings->changes_wait &&
                   node_kind_has_master_key(facts->nodes[leader].kind) &&
                   (node->condition.peers[PEER_FAULT_STUCK] & FACTS_BIT(leader)) != 0) {
            add(judge, i, leader, "its changes get no answer from");
        }
    }
}
