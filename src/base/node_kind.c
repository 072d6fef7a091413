/* The table of the kinds of nodes. */
#include "base/node_kind.h"

#include <string.h>

const char *const node_kind_names[NODE_KIND_COUNT] = {
    [NODE_KIND_HSM] = "hsm",
    [NODE_KIND_WITNESS] = "witness",
    [NODE_KIND_REPLICA] = "replica",
};

/* clang-format off */
static const struct {
    enum node_kind joining;
    const char *token_option;
    bool serves, has_master_key, votes, may_lead;
} kinds[NODE_KIND_COUNT] = {
[NODE_KIND_HSM]     = {NODE_KIND_HSM,     "",           .serves = true, .has_master_key = true, .votes = true, .may_lead = true},
[NODE_KIND_WITNESS] = {NODE_KIND_WITNESS, " --witness", .votes = true},
[NODE_KIND_REPLICA] = {NODE_KIND_REPLICA, " --replica", .serves = true, .has_master_key = true},
[NODE_KIND_SPARE]   = {NODE_KIND_WITNESS, " --witness", .votes = false},
};
/* clang-format on */

const char *node_kind_name(enum node_kind kind)
{
    return node_kind_names[node_kind_joining(kind)];
}

const char *node_kind_label(enum node_kind kind)
{
    return kind == NODE_KIND_SPARE ? "spare witness" : node_kind_name(kind);
}

enum node_kind node_kind_from_name(const char *name)
{
    for (unsigned i = 0; node_kind_names[i] != NULL; i++) {
        if (strcmp(node_kind_names[i], name) == 0) {
            return (enum node_kind)i;
        }
    }
    return NODE_KIND_HSM;
}

enum node_kind node_kind_of(bool has_master_key, bool votes)
{
    if (has_master_key) {
        return votes ? NODE_KIND_HSM : NODE_KIND_REPLICA;
    }
    return votes ? NODE_KIND_WITNESS : NODE_KIND_SPARE;
}

enum node_kind node_kind_with_vote(enum node_kind kind, bool votes)
{
    return node_kind_of(node_kind_has_master_key(kind), votes);
}

enum node_kind node_kind_joining(enum node_kind kind)
{
    return kinds[kind].joining;
}

const char *node_kind_token_option(enum node_kind kind)
{
    return kinds[kind].token_option;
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
