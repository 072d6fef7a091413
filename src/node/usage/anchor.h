/* Anchors this node's usage log in the cluster's audit trail. From time to time, an event
 * "uses_anchor" records the number and the link of the last use. A check of both then finds uses
 * that are missing, moved, changed or cut off, although the node signs its usage log itself.
 *
 * An anchor follows a minute after the first use that has none. The cluster keeps a limited number
 * of events, so a node that is in constant use writes an anchor every ten minutes on average.
 *
 * Thread: control. */
#ifndef QH_NODE_USAGE_ANCHOR_H
#define QH_NODE_USAGE_ANCHOR_H

#include "node/control/job.h"
#include "node/usage/file.h"

extern const struct job_type usage_anchor_job;

/* Before the node stops: end the usage log, anchor its end, then call @then. This takes as long as
 * a change, or a few seconds if there is no majority of the nodes. */
void usage_anchor_stop(struct control *control, void (*then)(void *data), void *data);

/* Write the event's details: chain=... first=1 last=620 link=... */
#define USAGE_ANCHOR_TEXT_ROOM 192u
void usage_anchor_text(const struct usage_head *head, char ret_text[USAGE_ANCHOR_TEXT_ROOM]);

#endif
