/* Finds the nodes that have not received a change yet. Until they receive it, or until the
 * partition's maximum staleness ends, they serve a revoked client, accept an old PIN and use a
 * destroyed key.
 * Thread: one. */
#ifndef QH_CLI_CORE_UNREACHED_H
#define QH_CLI_CORE_UNREACHED_H

#include <stdbool.h>
#include <stdint.h>

#include "base/limits.h"
#include "cli/core/cli.h"
#include "client/call/confirm.h"

struct unreached {
    bool known; /* the cluster could be asked */
    unsigned count;
    char nodes[NODES_MAX][NODE_NAME_LENGTH_MAX + 1];
    uint64_t until_unix_s; /* when they stop serving, if they have the limit; 0: no limit */
};

/* Find the nodes that lack the change at @place according to the cluster's @state. The change
 * concerns @partitions, a list that ends with NULL; an empty list means all. */
void unreached_fill(const Quadhsm__ClusterState *state, struct confirm_place place,
                    const char *const *partitions, uint64_t now_unix_s,
                    struct unreached *ret_unreached);

/* After a restriction (client/call/confirm.h), main.c names the nodes for each command: in the
 * field "unreached" of its result, or after its last line. */
void unreached_add_json(void *cli, json_t *result);
void unreached_finish(struct cli *cli);
void unreached_want_json(const struct cli *cli); /* add the field after another change, too */
/* Name the nodes that are cut off or behind, before a question about a step that is final. */
void unreached_warn(const struct cli *cli);
/* Name the nodes that may still give the cluster's key, after a change that forbids it. */
void unreached_warn_of_unlock(const struct cli *cli);

/* Call this after a change that is no restriction, or to name the nodes in another way. */
void unreached_ask(struct cli *cli, const char *const *partitions, struct unreached *ret_unreached);

/* Print a sentence for people. Prints nothing if all nodes have the change. */
void unreached_say(const struct cli *cli, const struct unreached *unreached);
/* An array of the nodes, which is empty if all have the change. null if the cluster could not be
 * asked. */
json_t *unreached_json(const struct unreached *unreached);

#endif
