/* Works out which nodes hear each other. */
#include "health/links.h"

bool links_are_expected(const struct facts_node *node)
{
    return node->voter && !node->leaving && !node->left_out && !node->condition.catching_up &&
           !facts_cannot_write(node);
}

/* An observer that cannot write may be why it lacks links. If it hears no peer at all, it knows
 * nothing about the nodes that nobody has asked. */
static uint64_t hidden_by_disk(const struct facts *facts, uint64_t connected)
{
    uint64_t unasked = 0;
    bool faulty = false;

    for (unsigned i = 0; i < facts->node_count; i++) {
        unasked |= facts->nodes[i].state == FACTS_UNASKED ? FACTS_BIT(i) : 0;
        faulty = faulty || (facts->nodes[i].self && facts_cannot_write(&facts->nodes[i]));
    }
    if (!faulty) {
        return 0;
    }
    return facts_select(facts, facts_answered) | (facts_count(connected) <= 1 ? unasked : 0);
}

void links_find(const struct facts *facts, struct links *ret_links)
{
    uint64_t all = facts_all(facts);
    uint64_t connected = 0, voters = 0, standbys = 0, leaders = 0, vouched = 0, missed = 0;
    struct links links = {0};
    bool has_self = false;

    for (unsigned i = 0; i < facts->node_count; i++) {
        connected |= facts->nodes[i].connected ? FACTS_BIT(i) : 0;
        voters |= facts->nodes[i].voter ? FACTS_BIT(i) : 0;
        standbys |= facts->nodes[i].standby ? FACTS_BIT(i) : 0;
        leaders |= facts->nodes[i].leader ? FACTS_BIT(i) : 0;
        links.hidden |= facts->nodes[i].relayed ? FACTS_BIT(i) : 0;
        has_self = has_self || facts->nodes[i].self;
    }
    for (unsigned i = 0; i < facts->node_count; i++) {
        const struct facts_node *node = &facts->nodes[i];

        if (!node->self && !node->unheard_known) {
            continue;
        }
        links.known |= FACTS_BIT(i);
        links.unheard[i] = (node->self ? ~connected : node->unheard) & all & ~FACTS_BIT(i);
        if (node->connected && links_are_expected(node)) {
            /* A node misses only members that it knows, and learns new ones from the leader. */
            bool current = (leaders & ~links.unheard[i]) != 0 && node->condition.disk_wait_ms == 0;

            vouched |= (voters | (current ? standbys : 0)) & ~links.unheard[i];
            missed |= links.unheard[i];
        }
    }
    /* An observer that is no member has no link that could explain why it misses a node. */
    links.heard = connected | (has_self ? vouched : 0);
    links.hidden |= hidden_by_disk(facts, connected);
    links.hidden &= ~(links.heard | missed);
    *ret_links = links;
}

uint64_t links_of(const struct links *links, unsigned index)
{
    return links_uncut(links, index, links->heard);
}

uint64_t links_uncut(const struct links *links, unsigned index, uint64_t nodes)
{
    uint64_t peers = nodes & ~links->unheard[index];

    for (unsigned i = 0; i < NODES_MAX; i++) {
        if ((links->unheard[i] & FACTS_BIT(index)) != 0) {
            peers &= ~FACTS_BIT(i);
        }
    }
    return peers;
}
