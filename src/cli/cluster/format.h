/* Holds the cluster's format version, finalizes it, or lets it move by itself. Thread: one. */
#ifndef QH_CLI_CLUSTER_FORMAT_H
#define QH_CLI_CLUSTER_FORMAT_H

#include "cli/core/cli.h"
#include "health/facts.h"

enum format_action { FORMAT_HOLD, FORMAT_FINALIZE, FORMAT_AUTO };

/* Get the cluster's state from a node that knows of holds, if there is one. Otherwise
 * ret_view->format_hold_known is false. Reports its errors, and returns an exit status. */
int format_ask(struct cli *cli, struct facts *ret_view);

/* Make the change as the security officer, without a question or a result. After FORMAT_FINALIZE,
 * the cluster has moved. *ret_view is the state after the change. Reports its errors, and returns
 * an exit status. */
int format_change(struct cli *cli, enum format_action action, struct facts *ret_view);

#endif
