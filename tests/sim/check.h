/* Checks the cluster's invariants. Each invariant is checked at the event that could break it. A
 * violation ends the run. */
#ifndef QH_SIM_CHECK_H
#define QH_SIM_CHECK_H

#include <raft.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "store/store.h"

struct disk_snapshot;
struct node;

void check_setup(void);
/* The ready leader with the highest term, or NULL. */
struct node *check_find_leader(void);
/* Does the present leader replicate to @id? */
bool check_is_member(raft_id id);
/* Check after healing that there is a leader, and that all nodes are equal and have the whole
 * history. */
void check_end(void);

/* Check the answer of @node's store. This runs inside apply, so libraft's last_applied is one
 * behind. Returns true if @node is the first to apply @transaction. */
bool check_applied(struct node *node, struct bytes transaction, const struct store_answer *answer);
/* Call this after the store of @node was replaced by the snapshot on its disk. */
void check_restored(struct node *node);
/* Check a snapshot that @node writes. */
void check_snapshot(const struct node *node, const struct disk_snapshot *snapshot);

/* Check a term, vote or message before @node persists or sends it. */
void check_term(const struct node *node, raft_term term);
void check_vote(const struct node *node, raft_id vote);
void check_send(const struct node *node, const struct raft_message *message);

/* Call this after each event of @node's process. Returns whether it has just become leader. */
bool check_node(struct node *node);
/* Call this when the process has died or is frozen. */
void check_ended(const struct node *node);

/* A hand-over begins. There may be no leader for CHECK_MOVE_MS, while the second function returns
 * true. */
#define CHECK_MOVE_MS 3000u
void check_hand_over(void);
bool check_leader_moves(void);

#endif
