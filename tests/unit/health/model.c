/* Derives the facts that a node of the model has. */
#include "tests/unit/health/model.h"

#include <string.h>

struct world world;
struct facts facts;
struct verdict verdict;

void make_world(const char *layout)
{
    world = (struct world){.count = (unsigned)strlen(layout), .reports = true};
    for (unsigned i = 0; i < world.count; i++) {
        struct facts_node *node = &world.nodes[i];

        node->name[0] = (char)('a' + i);
        node->region[0] = (char)('x' + i % 3);
        node->kind = layout[i] == 'w'   ? NODE_KIND_WITNESS
                     : layout[i] == 'r' ? NODE_KIND_REPLICA
                                        : NODE_KIND_HSM;
        node->voter = node_kind_votes(node->kind);
        node->standby = !node->voter;
    }
}

bool hears(unsigned node, unsigned peer)
{
    return node == peer || (!world.dead[peer] && !world.cut[peer][node]);
}

bool is_unlinked(unsigned node, unsigned peer)
{
    return node != peer && facts_is_replica(&world.nodes[node]) &&
           facts_is_replica(&world.nodes[peer]);
}

bool hears_of(unsigned node, unsigned peer)
{
    for (unsigned i = 0; i < world.count; i++) {
        if (world.nodes[i].voter && hears(node, i) && hears(i, peer)) {
            return true;
        }
    }
    return false;
}

void observe(unsigned observer)
{
    facts = (struct facts){.node_count = world.count, .repair_after_s = world.repair_after_s};
    for (const char *region = world.preferred; *region != '\0'; region++) {
        facts.preferred[facts.preferred_count++][0] = *region;
    }
    for (unsigned i = 0; i < world.count; i++) {
        struct facts_node *node = &facts.nodes[i];

        *node = world.nodes[i];
        node->self = i == observer;
        node->leader = i == world.leader && !world.dead[i];
        node->relayed = is_unlinked(observer, i);
        node->connected = node->relayed ? hears_of(observer, i) : hears(observer, i);
        node->unheard_known = world.reports && node->connected;
        if (!node->unheard_known) {
            node->condition = (struct facts_condition){0};
        }
        for (unsigned k = 0; k < world.count && node->unheard_known; k++) {
            node->unheard |= hears(i, k) || is_unlinked(i, k) ? 0 : FACTS_BIT(k);
        }
    }
    verdict_judge(&facts, &verdict_default_limits, &verdict);
}
