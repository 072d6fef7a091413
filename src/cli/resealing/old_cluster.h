/* The steps of `deploy reseal` in the old cluster, which end with the resealed backup on this
 * machine's disk. No node is wiped here. Thread: one. */
#ifndef QH_CLI_RESEALING_OLD_CLUSTER_H
#define QH_CLI_RESEALING_OLD_CLUSTER_H

#include "cli/resealing/state.h"

/* If the leader is just gone, wait until the nodes have elected another, or know that they cannot.
 */
int resealing_await_election(struct resealing *resealing);

/* Each of these is a resealing_planner, and they run in this order. */

/* If the stolen nodes have taken the majority, recover the best survivor. Its own backup could lack
 * the last acknowledged change, and it could not tell its clients of a new node. */
void resealing_plan_majority(struct resealing *resealing);
/* Remove the stolen nodes, and make sure that two nodes serve. The second one counts as serving
 * until the next look. */
void resealing_plan_members(struct resealing *resealing);
/* Freeze, back up, and reseal. */
void resealing_plan_backup(struct resealing *resealing);

/* Do all that the reseal does with a backup of the present state, except writing the result, and
 * show what the owner must know. */
int resealing_rehearse(struct resealing *resealing);
/* Remove a resealed backup that no node has got, and its secrets. */
int resealing_discard(const struct resealing *resealing);

#endif
