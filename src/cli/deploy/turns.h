/* What `deploy upgrade` and `deploy restart` share: the hosts that can take a turn, their order,
 * and the restart in a turn of rolling.h. Both commands pass over hosts that ssh does not reach.
 * Functions that return an int return an exit status. If it is not EXIT_DONE, they have reported
 * what is wrong. Thread: one. */
#ifndef QH_CLI_DEPLOY_TURNS_H
#define QH_CLI_DEPLOY_TURNS_H

#include "cli/deploy/rolling.h"

struct deploy_turns {
    struct deploy *deploy;
    struct deploy_seen seen[NODES_MAX], gateways[DEPLOY_GATEWAYS_MAX];
    json_t *state;             /* of the cluster before the first turn, or NULL */
    unsigned order[NODES_MAX]; /* the hosts that take a turn */
    unsigned count;
    json_t *changed; /* the names of the nodes and gateways that have had their turn */
};

/* Look at all hosts and at the cluster. The caller has set only turns->deploy.
 * Owns, also after a failure: deploy_turns_close(). */
int deploy_turns_open(struct deploy_turns *turns);
void deploy_turns_close(struct deploy_turns *turns);

/* Is the command about this node or gateway? It is about all unless names follow FILE. */
bool deploy_turns_concern(const struct deploy *deploy, const char *name);
/* Give a turn to those of @hosts that were reached, and to concerned nodes that are down. */
void deploy_turns_order(struct deploy_turns *turns, uint64_t hosts);
/* End a plan: say what will pause, and which hosts are passed over. */
void deploy_turns_say_notes(const struct deploy_turns *turns);

/* Run deploy_cycle() for the host @index. */
int deploy_turns_take(struct deploy_turns *turns, unsigned index, deploy_change change, void *data);
/* For @change: restart the node, update turns->seen, and fail if the node stays locked. */
int deploy_turns_restart(struct deploy_turns *turns, unsigned index);

/* Fails with EXIT_UNREACHABLE if a concerned host was passed over. */
int deploy_turns_check_complete(const struct deploy_turns *turns);
/* Wait until the cluster has settled, and print the result. @version may be NULL. */
int deploy_turns_finish(const struct deploy_turns *turns, const char *version);

#endif
