/* Lets a stopped node continue alone as a new cluster when the majority of the nodes is lost for
 * good. `quadhsm cluster recover` runs quadhsmd for this, because the command has no libraft. The
 * node must not run. */
#ifndef QH_NODE_RECOVERY_FORCE_NEW_CLUSTER_H
#define QH_NODE_RECOVERY_FORCE_NEW_CLUSTER_H

#include "base/err.h"
#include "config/node_config.h"

/* Print the state of the node as one JSON object. Errors: logged with what to do. */
QH_RESULT force_new_cluster_show(const struct node_config *config);

/* Make the node the only member, in a new generation, which refuses all nodes of the old one.
 * It also outranks the generation @above, which is a decimal number or NULL.
 * Prints the generation as a JSON object. Errors: QH_EINVAL (a witness, or a wrong @above), and
 * those of replica_recover(); logged with what to do. */
QH_RESULT force_new_cluster(const struct node_config *config, const char *above);

#endif
