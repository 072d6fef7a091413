/* Finds the links that are cut or narrow between nodes that are alive. */
#include <string.h>

#include "base/segment.h"
#include "health/judge.h"

#define AND_LOGS ", and look for a refused peer in the logs of both"
#define CHECK_ROUTES \
    "check the routes and the firewalls between the peer ports of these two nodes" AND_LOGS

static bool misses(const struct judge *judge, int node, int peer)
{
    return (judge->links.unheard[node] & FACTS_BIT(peer)) != 0 &&
           !judge_refusals_between(judge->facts, FACTS_BIT(node), FACTS_BIT(peer));
}

/* @node does not hear @peer. The opposite direction works, is cut, or is not known. */
static void add_link(const struct judge *judge, int node, int peer)
{
    const char *to = judge->facts->nodes[node].name;
    const char *from = judge->facts->nodes[peer].name;
    bool back_known = (judge->links.known & FACTS_BIT(peer)) != 0;
    bool in_order = strcmp(to, from) < 0; /* Both ends give a cut link the same name. */
    const char *first = in_order ? to : from, *second = in_order ? from : to;
    struct finding *finding;

    if (back_known && !misses(judge, peer, node)) {
        finding = findings_add(judge->findings, FINDING_LINK_ONE_WAY, FINDING_WARNING, node,
                               "the link from %s to %s is cut, in this direction only", from, to);
        finding->peer = peer;
        findings_advise(finding,
                        "check the route and the firewalls from %s to the peer port of %s" AND_LOGS,
                        from, to);
        findings_brief(finding, "link from %s to %s cut", from, to);
        return;
    }
    if (back_known) {
        finding =
            findings_add(judge->findings, FINDING_LINK_CUT, FINDING_WARNING, node,
                         "the link between %s and %s is cut in both directions", first, second);
    } else {
        finding = findings_add(judge->findings, FINDING_LINK_CUT, FINDING_WARNING, node,
                               "the link between %s and %s is cut, at least from %s to %s", first,
                               second, from, to);
    }
    finding->node = in_order ? node : peer;
    finding->peer = in_order ? peer : node;
    findings_advise(finding, CHECK_ROUTES);
    findings_brief(finding, "link between %s and %s cut", first, second);
}

/* A node that hears none of several peers has one fault, not one for each link. Returns the set of
 * such nodes. */
static uint64_t judge_deaf(const struct judge *judge, uint64_t nodes)
{
    const char *other = judge->outlook->replicas != 0 ? "voter" : "node";
    uint64_t deaf = 0;

    for (int i = 0; i < (int)judge->facts->node_count; i++) {
        const char *name = judge->facts->nodes[i].name;
        uint64_t peers = nodes & ~FACTS_BIT(i);
        struct finding *finding;

        if (peers == nodes || facts_count(peers) < 2 || (peers & ~judge->links.unheard[i]) != 0) {
            continue;
        }
        deaf |= FACTS_BIT(i);
        finding = findings_add(judge->findings, FINDING_DEAF, FINDING_WARNING, i,
                               "%s is heard, but hears no other %s", name, other);
        findings_advise(finding, "check its peer address, and the firewall in front of its peer "
                                 "port");
        findings_brief(finding, "%s hears no other %s", name, other);
    }
    return deaf;
}

static void add_feed(const struct judge *judge, int index, int peer, uint64_t peers)
{
    const struct facts *facts = judge->facts;
    const char *name = facts->nodes[index].name;
    char names[FACTS_TEXT_ROOM];
    struct finding *finding;

    if (facts->nodes[peer].leader) {
        finding =
            findings_add(judge->findings, FINDING_LINK_CUT, FINDING_WARNING, index,
                         "the link between %s and the leader %s is cut, so it gets no records",
                         name, facts->nodes[peer].name);
        findings_advise(finding, CHECK_ROUTES);
    } else {
        facts_names(facts, peers, names);
        finding = findings_add(judge->findings, FINDING_LINK_CUT, FINDING_WARNING, index,
                               "replica %s has a cut link to %s", name, names);
        findings_advise(finding, "check the routes and the firewalls between their peer ports, "
                                 "because a replica needs a link to each voter");
    }
    finding->peer = peer;
    findings_brief(finding, "link between %s and %s cut", name, facts->nodes[peer].name);
}

/* A replica needs links to the @voters, and has one finding for all of them. A node that joins or
 * catches up needs only its link to the leader. It dials only the members that it knows, so its
 * silence does not tell which direction is cut. */
static void judge_feed(const struct judge *judge, int index, uint64_t voters)
{
    const struct facts_node *node = &judge->facts->nodes[index];
    int leader = facts_leader(judge->facts);
    uint64_t leaders = leader >= 0 ? voters & FACTS_BIT(leader) : 0;
    uint64_t cut = 0;

    if (links_are_expected(node) || node->leaving || node->left_out || node->history_damaged ||
        facts_cannot_write(node) || (judge->links.heard & FACTS_BIT(index)) == 0) {
        return;
    }
    if (facts_is_replica(node) && node->standby && !node->condition.catching_up) {
        cut = voters & ~links_of(&judge->links, (unsigned)index);
    } else if (leaders != 0 && misses(judge, leader, index)) {
        cut = leaders;
    }
    if (cut != 0 && !judge_refusals_between(judge->facts, FACTS_BIT(index), cut)) {
        add_feed(judge, index, (cut & leaders) != 0 ? leader : __builtin_ctzll(cut), cut);
    }
}

/* The limit matters only if the facts have more voters than a cluster can have. */
static void judge_pairs(const struct judge *judge, uint64_t nodes)
{
    int count = (int)judge->facts->node_count;
    unsigned limit = judge->findings->count + FINDINGS_LINKS_MAX;

    for (int i = 0; i < count; i++) {
        for (int k = i + 1; k < count && judge->findings->count < limit; k++) {
            if ((nodes & FACTS_BIT(i)) == 0 || (nodes & FACTS_BIT(k)) == 0) {
                continue;
            }
            if (misses(judge, i, k)) {
                add_link(judge, i, k);
            } else if (misses(judge, k, i)) {
                add_link(judge, k, i);
            }
        }
    }
}

static void judge_narrow(const struct judge *judge, int index)
{
    const struct facts_node *node = &judge->facts->nodes[index];
    char names[FACTS_TEXT_ROOM];
    struct finding *finding;

    facts_names(judge->facts, node->condition.peers[PEER_FAULT_NARROW], names);
    if (names[0] == '\0') {
        return;
    }
    finding = findings_add(judge->findings, FINDING_NARROW_PATH, FINDING_WARNING, index,
                           "the path from %s to %s is narrow, and drops large packets", node->name,
                           names);
    findings_advise(finding, SEGMENT_ADVICE);
    findings_brief(finding, "narrow path from %s", node->name);
}

void judge_links(const struct judge *judge)
{
    int count = (int)judge->facts->node_count;
    uint64_t nodes = 0;

    for (int i = 0; i < count; i++) {
        const struct facts_node *node = &judge->facts->nodes[i];

        /* A node with another history does not know all members, so it lacks links. */
        nodes |= links_are_expected(node) && !node->history_damaged ? FACTS_BIT(i) : 0;
    }
    nodes &= judge->links.heard;
    nodes &= ~judge_deaf(judge, nodes);
    judge_pairs(judge, nodes);
    for (int i = 0; i < count; i++) {
        judge_feed(judge, i, nodes);
        judge_narrow(judge, i);
    }
}
