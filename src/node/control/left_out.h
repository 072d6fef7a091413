/* Remembers that the cluster was recovered without this node. Such a node has the old state and can
 * never be a member again, so it refuses clients, also after a restart. The mark is a file in the
 * data directory.
 *
 * Thread: control, or the only one of a command on a stopped node. */
#ifndef QH_NODE_LEFT_OUT_H
#define QH_NODE_LEFT_OUT_H

#include <stdbool.h>
#include <stdint.h>

#include "base/err.h"

#define LEFT_OUT_ADVICE                                                                     \
    "stop it, move its data directory away, and let it join with a token of `quadhsm node " \
    "replace`"

struct control;

/* Read the mark at the start. */
void left_out_load(struct control *control);
/* A member has answered that it belongs to a newer generation. */
void left_out_note(struct control *control);
bool left_out_is(const struct control *control);
/* Did the node @raft_id join before @generation? A recovery keeps the records of all nodes, but
 * only one of them as a voter. Returns false on a node without the cluster's key. */
bool left_out_joined_earlier(const struct control *control, uint64_t raft_id, uint64_t generation);

/* Does the data directory @dir have the mark? */
bool left_out_is_marked(const char *dir);
/* Remove the mark from @dir, because this node is recovered itself.
 * Errors: QH_EIO, QH_EPERM, ... */
QH_RESULT left_out_clear(const char *dir);

#endif
