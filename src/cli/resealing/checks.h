/* Finds what would stop a reseal halfway, before it begins. Thread: one. */
#ifndef QH_CLI_RESEALING_CHECKS_H
#define QH_CLI_RESEALING_CHECKS_H

#include "cli/resealing/state.h"

/* Add conflicts and notes about the hosts and the old cluster's nodes to the plan. */
void resealing_check_hosts(struct resealing *resealing);
/* Fails if the operator's client would not be an administrator of the cluster that @backup gives.
 */
int resealing_check_operator(const struct resealing *resealing, const struct restored *backup);
/* An earlier @backup brings the officers' earlier keys back. Name those that differ, and fail if
 * the operator's is one of them. */
int resealing_check_officers(const struct resealing *resealing, const struct restored *backup);

#endif
