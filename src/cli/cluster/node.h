/* Shows the state of this machine's node. Other commands also use this. Each function returns an
 * exit status. If it is not EXIT_DONE, the error was reported. Thread: one. */
#ifndef QH_CLI_CLUSTER_NODE_H
#define QH_CLI_CLUSTER_NODE_H

#include "cli/core/cli.h"

/* Ask for the node's state. The answer has a NodeState. Owns: wire_message_free(). */
int node_ask_state(struct cli *cli, Quadhsm__Response **ret_response);
/* `quadhsm node status` */
int node_run_status(struct cli *cli);

#endif
