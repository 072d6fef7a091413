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

struct unreached {
    bool known; /* the cluster could be asked */
    unsigned count;
    char nodes[NODES_MAX][NODE_NAME_LENGTH_MAX + 1];
    uint64_t until_unix_s; /* the latest time at which they act on the old state; 0: no limit */
};

/* Find the nodes that lack a change according to the cluster's @state. The change is in the log at
 * @index and concerns @partitions, a list that ends with NULL; an empty list means all. *ret_wait
 * is true if a connected node may receive the change in a moment. */
void unreached_fill(const Quadhsm__ClusterState *state, uint64_t index,
                    const char *const *partitions, uint64_t now_unix_s,
                    struct unreached *ret_unreached, bool *ret_wait);

/* Call this after a change. Connected nodes get a second to receive it. */
void unreached_ask(struct cli *cli, const char *const *partitions, struct unreached *ret_unreached);

/* Print a sentence for people. Prints nothing if all nodes have the change. */
void unreached_say(const struct cli *cli, const struct unreached *unreached);
/* An array of the nodes, which is empty if all have the change. null if the cluster could not be
 * asked. */
json_t *unreached_json(const struct unreached *unreached);

#endif
