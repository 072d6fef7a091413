/* Keeps witnesses from becoming a majority of the voters. The invariants keep the same for the
 * records of the nodes (hsm/invariants.h). The voters need a check of their own, because a data
 * node that has joined does not vote until it has the log, and may never get it.
 *
 * A cluster may have as many witnesses as data nodes. Every majority then has a data node.
 * Pure. Thread: any. */
#ifndef QH_NODE_CONTROL_WITNESSES_H
#define QH_NODE_CONTROL_WITNESSES_H

#include "hsm/directory.h"
#include "raft-glue/replica.h"

/* Are witnesses a majority of the voters now? */
bool witnesses_are_majority(const struct directory *directory, const struct replica_status *status);

/* For the leader: may a node of @kind get a vote now, and may the member @raft_id lose its vote
 * now? */
bool witnesses_allow_vote(const struct directory *directory, const struct replica_status *status,
                          enum node_kind kind);
bool witnesses_allow_leaving(const struct directory *directory, const struct replica_status *status,
                             uint64_t raft_id);

/* Check the voters that will be left when @node and the nodes that are leaving have lost their
 * votes. Errors: QH_EREFUSED, with a static detail. */
QH_RESULT witnesses_check_loss(const struct directory *directory,
                               const struct replica_status *status,
                               const struct directory_node *node, const char **ret_detail);

/* Check that a node of @kind could join now, in the place of @replaced, which may be NULL.
 * Errors: QH_EREFUSED, with a static detail. */
QH_RESULT witnesses_check_token(const struct directory *directory, enum node_kind kind,
                                const struct directory_node *replaced, const char **ret_detail);

#endif
