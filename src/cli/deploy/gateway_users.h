/* Gives replaced gateways their users back. Only a partition's officer can do that, so the step
 * logs in to each partition concerned, with DEPLOY_GATEWAY_OPTIONS or on the terminal. It passes
 * over a partition for which it gets no PIN.
 *
 * Functions that return an int return an exit status. If it is not EXIT_DONE, they have reported
 * what is wrong. Thread: one. */
#ifndef QH_CLI_DEPLOY_GATEWAY_USERS_H
#define QH_CLI_DEPLOY_GATEWAY_USERS_H

#include "cli/deploy/plan.h"

/* Is there a way to get the PIN of any partition officer? */
bool deploy_gateway_users_can_ask(const struct deploy *deploy);
/* Run `gateway revoked --json`. Owns: json_decref(). */
int deploy_gateway_users_list(struct deploy *deploy, json_t **ret_revoked);
/* By that list, do users wait for the gateway @name? */
bool deploy_gateway_users_wait(const json_t *revoked, const char *name);
/* Print the command of each partition officer that the file's gateways still wait for, and add
 * these commands to deploy->result as "next". */
int deploy_gateway_users_say_left(struct deploy *deploy);

#endif
