/* Names the cluster and the generation that a destructive command has reached: in its question,
 * after its result, and in its JSON. A restored copy has the name of its original, so only the
 * generation tells them apart. The functions do nothing for other commands. Thread: one. */
#ifndef QH_CLI_CORE_TARGET_H
#define QH_CLI_CORE_TARGET_H

#include "cli/core/cli.h"

/* Ask the open control socket, or else the cluster. Call this before anything is destroyed, because
 * the nodes may not answer afterwards. Only the first call asks. Returns an exit status. */
int target_learn(struct cli *cli);
/* Print a line before a question, also with --json. */
void target_print(struct cli *cli);
/* Add the fields "cluster" and "generation" to a result, or to each of its elements. */
void target_add_json(struct cli *cli, json_t *result);
/* Print a line after a command has succeeded. */
void target_finish(struct cli *cli);

#endif
