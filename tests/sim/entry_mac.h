/* Proves log entries (raft-glue/guard/mac.c) as the daemon does. The witness has no key. All
 * other servers share one key, which they get some time after each start if they are locked. */
#ifndef QH_TESTS_SIM_ENTRY_MAC_H
#define QH_TESTS_SIM_ENTRY_MAC_H

#include <raft.h>
#include <stdbool.h>

#include "base/buffer.h"
#include "base/err.h"

struct node;

void entry_mac_setup(void);

/* Call this after the process of @node is wired and before it starts. */
void entry_mac_attach(struct node *node);
void entry_mac_restored(struct node *node); /* call after the store was replaced */

/* These are callbacks of struct guard_callbacks and struct propose_ops. */
bool entry_mac_is_keyless(void *data, raft_id server);
bool entry_mac_digested(void *data, raft_index index, struct bytes snapshot);
bool entry_mac_may_propose(void *data, uint64_t peer);
enum qh_err entry_mac_digest(void *data, struct buffer *ret_transaction);

/* Did the cluster itself make this transaction, as a store digest? */
bool entry_mac_is_digest(struct bytes transaction);

/* Check, after an entry was applied, that @node's store matches the leader's digest. */
void entry_mac_applied(struct node *node);

#endif
