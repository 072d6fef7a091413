/* Cleans up after deletions and restores. The leader does this in small transactions:
 *
 *   - It removes the objects of partitions that no longer exist. Their key was removed with the
 *     partition's record, so it does not matter when this happens.
 *   - It removes deleted partitions and destroyed objects that can no longer be restored, because
 *     their time is over or there are too many of them (trash.h).
 *   - It writes each object of a restored partition again, unchanged. Nodes read objects when they
 *     are written, so applications can find them from then on. The record u/<partition id> has the
 *     progress, so that another leader can continue.
 *
 * It also releases what the control thread holds for a client that has stopped asking.
 *
 * Thread: control. */
#ifndef QH_NODE_SWEEP_H
#define QH_NODE_SWEEP_H

#include <stdbool.h>
#include <stdint.h>

#include "base/buffer.h"
#include "base/err.h"
#include "node/request/node.h"
#include "raft-glue/replica.h"

struct txn_builder;

/* audit_own_put(), which adds an event of the audit trail to a transaction that removes records
 * whose time to be restored is over. */
typedef enum qh_err (*sweep_event)(struct txn_builder *builder, const struct node *node,
                                   const struct keyring *keyring, const struct store *store,
                                   const char *operation, const char *details);

#define SWEEP_INTERVAL_MS 1000u /* between checks when there is nothing to do */
#define SWEEP_DELETES_MAX 48u   /* objects that one transaction removes */
#define SWEEP_RETURNS_MAX 30u   /* objects that one transaction writes again: two writes each */

struct sweep { /* all zero at first */
    bool proposed;
    uint64_t next_ms;
    struct replica *replica; /* from the last tick */
    const struct node *node; /* its clock decides what has expired; NULL: nothing expires */
    sweep_event event;       /* NULL: no events are recorded */
    struct zeroize *zeroize; /* zeroize.c; NULL before the node has started */
    struct {
        void *what; /* NULL: nothing is held */
        void (*release)(void *what);
        uint64_t until_ms; /* clock_monotonic_ms() */
    } held;
};

/* Check for work, and propose the next step. */
void sweep_tick(struct sweep *sweep, struct replica *replica, uint64_t now_ms);

/* Build the transaction of the next step. With @now_unix_s 0 nothing has expired. If @sweep has an
 * event, call this inside view_enter(). Errors: QH_ENOTFOUND (there is nothing to do), QH_ENOMEM,
 * those of the event. Owns: buffer_free(). */
QH_RESULT sweep_build(const struct sweep *sweep, const struct store *store, uint64_t now_unix_s,
                      struct buffer *ret_transaction);

#endif
