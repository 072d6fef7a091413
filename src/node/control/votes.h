/* Judges whether a node may gain or lose a vote, and describes the members for
 * membership/placement.h.
 *
 * A node's record says whether it should vote, and the leader makes the membership follow
 * (node/jobs/membership.h). These functions count only the votes that are in both.
 *
 * Thread: control, inside view_enter(). */
#ifndef QH_NODE_CONTROL_VOTES_H
#define QH_NODE_CONTROL_VOTES_H

#include "hsm/directory.h"
#include "node/control/change_list.h"
#include "raft-glue/membership/placement.h"

/* Does @peer answer this node, and can it write to its disk? */
bool votes_can_store(const struct control *control, const struct replica_peer_status *peer);

/* Check that the cluster has room for another node of @kind, in the place of @replaced, which may
 * be NULL. Errors: QH_ELIMIT, with a detail. */
QH_RESULT votes_check_room(const struct directory *directory, enum node_kind kind,
                           const struct directory_node *replaced, const char **ret_detail);

/* Check that changes go on when @node has been removed or demoted.
 * Errors: QH_EREFUSED, with a static detail. */
QH_RESULT votes_check_loss(const struct control *control, const struct directory *directory,
                           const struct replica_status *status, const struct directory_node *node,
                           const char **ret_detail);

/* Check the promotion (@votes) or the demotion of @node. Errors (with a detail): QH_EREFUSED,
 * QH_ELIMIT. */
QH_RESULT votes_check_change(const struct control *control, const struct directory *directory,
                             const struct directory_node *node, bool votes,
                             const char **ret_detail);

/* Promote or demote the node in its @record. The end of a drain then leaves the vote as it is. */
void votes_set(Qhrec__Node *record, const struct control *control, uint64_t raft_id, bool votes);

/* Add the promotion (@votes) or the demotion of the node's record to @list.
 * Errors: those of record_load() and record_seal(). */
QH_RESULT votes_put(struct change_list *list, const struct control *control, uint64_t raft_id,
                    bool votes);

/* The number that votes_describe() gives this region. It is no member's if no node is there. */
unsigned votes_region(const struct directory *directory, const char *region);

/* Describe the voters and standbys, with the votes of their records. A member that cannot store
 * changes has been silent for 1 ms. Only the leader knows which members are fit. */
void votes_describe(const struct control *control, const struct directory *directory,
                    const struct replica_status *status, struct placement_cluster *ret_cluster);

#endif
