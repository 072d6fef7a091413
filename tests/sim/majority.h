/* Checks that only voters make a majority. It does nothing in scenarios without standbys. */
#ifndef QH_SIM_MAJORITY_H
#define QH_SIM_MAJORITY_H

#include <raft.h>

struct node;

unsigned majority_count_voters(const struct raft *raft);

/* Call this after each event of @node's process. */
void majority_check_node(struct node *node);
void majority_check_send(const struct node *node, const struct raft_message *message);

#endif
