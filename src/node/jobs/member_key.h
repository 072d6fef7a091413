/* Lets a restarted node get the cluster's key from a running member. The owner must allow this, and
 * the node's unlock.method must be member. Then nothing on the node's disk opens the key.
 *
 * While such a node is unlocked, it maintains the record m/<raft id> with the hash of its
 * certificate's key. Members give the cluster's key only to nodes that have this record. A node
 * whose owner chose a passphrase, or an earlier node of the same name, therefore does not get it.
 *
 * Thread: control, except where another one is named. */
#ifndef QH_NODE_JOBS_MEMBER_KEY_H
#define QH_NODE_JOBS_MEMBER_KEY_H

#include "node/control/job.h"

/* After this answer a node stops asking, because another left-out node might give it the key. */
#define MEMBER_KEY_NEVER                                                                          \
    "this node was removed from the cluster, or left out by a recovery: stop it, move its data "  \
    "directory away, then join it with a token of `quadhsm node replace`, or after a removal of " \
    "`quadhsm cluster token`"
bool member_key_is_refused(const struct node *node);

extern const struct job_type member_key_ask_job;    /* a locked node asks the members repeatedly */
extern const struct job_type member_key_record_job; /* an unlocked node keeps its record current */

/* When a node joins, add its record to the same change, so that it gets its key even if it restarts
 * at once. Does nothing while the cluster's format has no such record. */
QH_RESULT member_key_put(const struct node *node, uint64_t raft_id, struct bytes certificate,
                         struct change_list *list);

/* Does the record of the node @raft_id have the key of @certificate? */
bool member_key_is_noted(const struct control *control, uint64_t raft_id, struct bytes certificate);

/* Call this when the node was unlocked, or when its unlock method has changed. */
void member_key_look(struct control *control);

/* This node will ask members for its key after a restart. Call @then when the cluster has recorded
 * that. Without a majority the request is answered with QH_ENOQUORUM. Only one request at a time
 * can do this. */
void member_key_announce(struct control *control, struct request *request,
                         void (*then)(struct request *request));

/* Is this locked node about to get its key? Then no operator has to unlock it, and it counts as
 * starting. This ends when the members that answer give no key, or after MEMBER_KEY_NEAR_MS without
 * an answer. */
#define MEMBER_KEY_NEAR_MS 10000u /* from the node's start */
bool member_key_is_near(const struct node *node);

#endif
