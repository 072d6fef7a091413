/* The loop of a queue's thread. It takes calls from the mailbox, sends them in batches, and ends
 * those whose time is over.
 *
 *   mailbox --> lane of its kind --> batch --> mailbox
 *                     ^                |
 *                     +----------------+  handed back, doubted or declined (batch.h)
 *
 * A lane never delays a call to fill a batch. Calls gather while the thread is busy, or while the
 * lane's window (policy/window.h) is full. The thread sleeps only in one poll for all batches. */
#ifndef QH_CLIENT_QUEUE_SENDER_H
#define QH_CLIENT_QUEUE_SENDER_H

#include "client/queue/mailbox.h"

/* Serve the calls until the mailbox is shut. Thread: the queue's, as a guest. */
void sender_run(struct quadhsm_token *token, struct mailbox *mailbox);

#endif
