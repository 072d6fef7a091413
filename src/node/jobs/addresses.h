/* Keeps the addresses of the cluster's nodes in the file DATA/nodes, because a node needs them
 * before it can read its log. membership.h keeps the file up to date. Thread: any. */
#ifndef QH_NODE_JOBS_ADDRESSES_H
#define QH_NODE_JOBS_ADDRESSES_H

#include "hsm/directory.h"
#include "raft-glue/replica.h"

/* Errors: those of wire_pack() and folder_replace(). */
QH_RESULT addresses_save(const char *dir, const struct directory_node *nodes, unsigned count);
/* Read the ids, names, kinds and addresses. Errors: those of folder_read(), QH_EMALFORMED. */
QH_RESULT addresses_read(const char *dir, struct directory_node ret_nodes[NODES_MAX],
                         unsigned *ret_count);
/* Fill in the nodes of @config from its directory. Errors: those of addresses_read(); logged. */
QH_RESULT addresses_load(struct replica_config *config);

struct replica_node addresses_of_peer(const struct directory_node *node);

#endif
