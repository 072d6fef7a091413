/* The steps of `deploy reseal` that build the new cluster, one node after the other.
 * Thread: one. */
#ifndef QH_CLI_RESEALING_NEW_CLUSTER_H
#define QH_CLI_RESEALING_NEW_CLUSTER_H

#include "cli/resealing/state.h"

/* Each resealing_plan_*() is a resealing_planner. The functions run in this order. */

/* Wipe one node, and restore the resealed backup there. Its host counts as resealed until the next
 * look. */
void resealing_plan_restore(struct resealing *resealing);
/* From now on, talk only to the new cluster, with its officer's password. Fails unless that cluster
 * has a majority. */
int resealing_follow(struct resealing *resealing);
/* Wipe each other node when its token is there, and let it join. */
void resealing_plan_joins(struct resealing *resealing);
/* Find and name the gateways that must be passed over. */
int resealing_find_gateways(struct resealing *resealing);
/* Lift the freeze, and hand out the new authority. */
void resealing_plan_end(struct resealing *resealing);

int resealing_thaw(struct deploy *deploy);

#endif
