/* Commands that change which nodes belong to the cluster, and their roles. They talk to the
 * cluster, not to a node's control socket. Thread: one. */
#ifndef QH_CLI_CLUSTER_MEMBERS_H
#define QH_CLI_CLUSTER_MEMBERS_H

#include "cli/core/cli.h"

extern const struct option_spec members_remove_options[];
extern const struct option_spec members_replace_options[];

/* `quadhsm node ...`. All return an exit status. */
int members_run_remove(struct cli *cli);
int members_run_replace(struct cli *cli);
int members_run_drain(struct cli *cli);
int members_run_undrain(struct cli *cli);
/* `quadhsm cluster transfer`. */
int members_run_transfer(struct cli *cli);

#endif
