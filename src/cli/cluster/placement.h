/* Lets a drain show and follow the change of a vote, as `node demote` and `node promote` do. Each
 * function reports its errors, and returns an exit status. Thread: one. */
#ifndef QH_CLI_CLUSTER_PLACEMENT_H
#define QH_CLI_CLUSTER_PLACEMENT_H

#include "cli/core/cli.h"
#include "health/facts.h"

/* Show and check the promotion (@votes) or the demotion of @node, which is part of @before. */
int placement_plan_vote(struct cli *cli, const char *doing, const struct facts *before,
                        const struct facts_node *node, bool votes);

/* After a drain or its end (@votes), wait until the vote has moved, and renew @view. This fails if
 * a node of an older build has left the vote as it was. */
int placement_follow_drain(struct cli *cli, const char *doing, const char *name, bool votes,
                           struct facts *view);

#endif
