/* The table of the kinds of nodes. */
#include "base/node_kind.h"

#include <string.h>

const char *const node_kind_names[NODE_KIND_COUNT + 1] = {
    [NODE_KIND_HSM] = "hsm",
    [NODE_KIND_WITNESS] = "witness",
    [NODE_KIND_REPLICA] = "replica",
};

static const struct {
    bool serves, has_master_key, votes, may_lead;
} kinds[NODE_KIND_COUNT] = {
    [NODE_KIND_HSM] = {.serves = true, .has_master_key = true, .votes = true, .may_lead = true},
    [NODE_KIND_WITNESS] = {.votes = true},
    [NODE_KIND_REPLICA] = {.serves = true, .has_master_key = true},
};

const char *node_kind_name(enum node_kind kind)
{
    return node_kind_names[kind];
}

enum node_kind node_kind_from_name(const char *name)
{
    for (unsigned i = 0; i < NODE_KIND_COUNT; i++) {
        if (strcmp(node_kind_names[i], name) == 0) {
            return (enum node_kind)i;
        }
    }
    return NODE_KIND_HSM;
}

bool node_kind_serves(enum node_kind kind)
{
    return kinds[kind].serves;
}

bool node_kind_has_master_key(enum node_kind kind)
{
    return kinds[kind].has_master_key;
}

bool node_kind_votes(enum node_kind kind)
{
    return kinds[kind].votes;
}

bool node_kind_may_lead(enum node_kind kind)
{
    return kinds[kind].may_lead;
}
