/* Proves log entries (raft-glue/guard/mac.c) as the daemon does. The witness has no key. All
 * other servers share one key. */
#ifndef QH_TESTS_SIM_ENTRY_MAC_H
#define QH_TESTS_SIM_ENTRY_MAC_H

#include <raft.h>
#include <stdbool.h>

#include "base/buffer.h"
#include "base/err.h"

struct node;

void proof_setup(void);

/* Call this after the process of @node is wired and before it starts. */
void proof_attach(struct node *node);
void proof_restored(struct node *node); /* call after the store was replaced */

/* These are callbacks of struct guard_callbacks and struct propose_ops. */
bool entry_mac_is_keyless(void *data, raft_id server);
bool proof_vouched(void *data, raft_index index, struct bytes snapshot);
bool proof_may_propose(void *data, uint64_t peer);
enum qh_err entry_mac_digest(void *data, struct buffer *ret_transaction);

/* Did the cluster itself make this transaction, to vouch for its state? */
bool entry_mac_is_digest(struct bytes transaction);

/* Check, after an entry was applied, that @node's store matches the state that the leader vouched
 * for. */
void proof_applied(struct node *node);

#endif
