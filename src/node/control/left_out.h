/* Remembers that the cluster was recovered without this node. Such a node has the old state and can
 * never be a member again, so it refuses clients and peers, also after a restart. The mark is a
 * file in the data directory. Its old peers ask why they are refused (jobs/announce.h), and learn
 * that they are left out as well.
 *
 * A locked node cannot check such an answer. It believes a data node's hello instead, but only
 * *abstains*: it refuses its peers until it is unlocked and has had time to ask. Root on another
 * locked node therefore cannot shut it out for good.
 *
 * Thread: control, or the only one of a command on a stopped node. */
#ifndef QH_NODE_LEFT_OUT_H
#define QH_NODE_LEFT_OUT_H

#include <stdbool.h>
#include <stdint.h>

#include "base/err.h"
#include "node/control/job.h"

#define LEFT_OUT_ADVICE                                                                     \
    "stop it, move its data directory away, and let it join with a token of `quadhsm node " \
    "replace`"

/* Begins and ends an abstention. It also obeys the record c/left-out, with which left-out nodes of
 * older builds tell their peers. */
extern const struct job_type left_out_job;

/* Read the mark at the start. Returns true if the node must refuse its peers. */
bool left_out_load(struct control *control);
/* A member has answered that it belongs to a newer generation. */
void left_out_note(struct control *control);
bool left_out_is(const struct control *control);
/* Did the node @raft_id join before @generation, and is it no voter? A recovery keeps the records
 * of all nodes, but only the survivor as a voter. Its record gets the generation when it is demoted
 * (votes.h). Returns false on a node without the cluster's key. */
bool left_out_joined_earlier(const struct control *control, uint64_t raft_id, uint64_t generation);
/* The same, for a node that does not answer. */
bool left_out_seems(const struct control *control, uint64_t raft_id, uint64_t generation);
/* left_out_joined_earlier(), but without the key any node except a voter may have done so. */
bool left_out_may_be(const struct control *control, uint64_t raft_id, uint64_t generation);

/* Does the data directory @dir have the mark? */
bool left_out_is_marked(const char *dir);
/* Remove the mark from @dir, because this node is recovered itself.
 * Errors: QH_EIO, QH_EPERM, ... */
QH_RESULT left_out_clear(const char *dir);

#endif
