/* `quadhsm deploy reseal` replaces the master key of a running cluster.
 *
 *   old cluster:  majority -> remove the stolen -> two nodes -> freeze -> back up -> reseal
 *   new cluster:  wipe and restore one node -> wipe and join the others -> lift the freeze
 *
 * Both clusters are frozen while they exist side by side, so they have the same keys. Clients use
 * the newer generation. If the first new node is lost, the backup is simply restored again.
 * Thread: one. */
#ifndef QH_CLI_RESEALING_COMMAND_H
#define QH_CLI_RESEALING_COMMAND_H

#include "cli/core/cli.h"

/* Returns an exit status. */
int resealing_command(struct cli *cli);

#endif
