/* Keeps all commands of `quadhsm deploy` away from stolen machines.
 *
 * The file stolen-hosts in the output folder has their names and addresses. Their nodes and
 * gateways are taken out of the description as soon as it is read, so no later code can reach them
 * with ssh. The commands that deploy runs avoid them as clients (client/cluster/avoid.h).
 * Thread: one. */
#ifndef QH_CLI_DEPLOY_STOLEN_H
#define QH_CLI_DEPLOY_STOLEN_H

#include "cli/core/cli.h"
#include "config/deploy_config.h"

/* Functions return an exit status, and report their errors. @stolen is a JSON list of objects with
 * "name", "address" and "gateway". */

/* Read the file, and leave its hosts out of @config. Owns: json_decref(). */
int deploy_stolen_load(struct cli *cli, struct deploy_config *config, json_t **ret_stolen);
/* Add the node @name and the gateways on its machine, and leave them out as well. */
int deploy_stolen_add(struct cli *cli, struct deploy_config *config, const char *name,
                      json_t *stolen);
int deploy_stolen_save(struct cli *cli, const struct deploy_config *config, const json_t *stolen);

#endif
