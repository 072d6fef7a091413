/* Simulates a malicious witness. Its messages as a leader, its snapshots and its proposals differ
 * from its log and its store. Internally, its process runs the honest code. */
#ifndef QH_SIM_LIAR_H
#define QH_SIM_LIAR_H

#include <raft.h>
#include <stdbool.h>

#include "base/buffer.h"

struct node;

/* Return whether @node is the malicious witness and is lying now. */
bool liar_speaks(const struct node *node);

/* Return a forged replacement for @message, which is valid until the next call. */
const struct raft_message *liar_forge(const struct node *node, const struct raft_message *message);

/* Return a transaction that every store accepts but no client submitted. Owns: buffer_free(). */
struct buffer liar_transaction(void);

#endif
