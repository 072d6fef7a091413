/* Group commit: transactions that wait at the leader share the next entry. */
#include "base/assert.h"
#include "raft-glue/entry/entry.h"
#include "raft-glue/log/propose_private.h"

/* The maximum number of transactions in one entry, if they all fit. */
#define ENTRY_TRANSACTIONS_MAX 1024u

/* The first transactions of the queues that fit into one entry together, and into the window. */
static unsigned gather_items(const struct propose *propose, struct bytes *ret_list, unsigned room,
                             size_t *ret_payload)
{
    const struct queue_item *item = NULL;
    size_t payload = 0;
    unsigned count = 0;

    while (count < room && (item = propose_queue_next(propose, item)) != NULL &&
           entry_size(count + 1, payload + item->size) <= ENTRY_PLAIN_SIZE_MAX &&
           admit_fits(&propose->log, payload + item->size, item->size, item->rank == QUEUE_URGENT,
                      propose->now_ms)) {
        /* An entry commits as a whole, so an urgent transaction would wait for the large ones. */
        if (count > 0 && item->rank != QUEUE_URGENT && propose->queue_sizes[QUEUE_URGENT] > 0 &&
            admit_holds(&propose->log, propose->now_ms)) {
            break;
        }
        ret_list[count++] = propose_queue_bytes(item);
        payload += item->size;
    }
    *ret_payload = payload;
    return count;
}

static bool is_queue_empty(const struct propose *propose)
{
    return propose_queue_next(propose, NULL) == NULL;
}

static struct admit_flight *flight_at(struct propose *propose, unsigned index)
{
    return &propose->flights[(propose->flight_first + index) % PROPOSE_ENTRIES_MAX];
}

/* Append one entry. */
static QH_RESULT append_list(struct propose *propose, const struct bytes *list, unsigned count,
                             size_t payload, bool urgent)
{
    size_t size = entry_size(count, payload);
    void *entry = propose->ops.alloc(propose->ops.data, size);
    enum qh_err err;

    if (entry == NULL) {
        return QH_ENOMEM;
    }
    entry_encode(list, count, entry, size);
    propose->writing = true;
    propose->entries_inflight++;
    /* One byte stands for an entry without transactions. */
    *flight_at(propose, propose->flight_count++) =
        admit_begin(&propose->log, payload > 0 ? payload : 1, urgent, propose->now_ms);
    err = propose->ops.append(propose->ops.data, entry, size);
    if (err != QH_OK) {
        if (propose->flight_count > 0) {
            admit_end(&propose->log, flight_at(propose, --propose->flight_count), false,
                      propose->now_ms);
        }
        propose->entries_inflight--;
        propose->writing = false;
        propose->ops.release(propose->ops.data, entry);
        return err;
    }
    propose->digest_entries++;
    propose->digest_bytes += size;
    return QH_OK;
}

/* Append an entry with the waiting transactions. */
static QH_RESULT append_waiting(struct propose *propose)
{
    struct bytes list[ENTRY_TRANSACTIONS_MAX];
    bool urgent = propose->queue_sizes[QUEUE_URGENT] > 0;
    size_t payload;
    unsigned count = gather_items(propose, list, ENTRY_TRANSACTIONS_MAX, &payload);
    enum qh_err err = count > 0 ? append_list(propose, list, count, payload, urgent) : QH_EBUSY;

    if (err == QH_OK) {
        propose->counters.appended_transactions += count;
        propose_queue_take(propose, count);
    }
    if (err == QH_OK || count == 0) {
        admit_set_full(&propose->log, !is_queue_empty(propose), propose->now_ms);
    }
    return err;
}

static bool digest_is_due(const struct propose *propose)
{
    return propose->ops.store_digest != NULL &&
           (propose->digest_due || propose->digest_entries >= PROPOSE_DIGEST_ENTRIES ||
            propose->digest_bytes >= PROPOSE_DIGEST_BYTES);
}

/* Append an entry with a store digest. No other entry is in progress, so the state of the
 * store is known. */
static QH_RESULT append_digest(struct propose *propose)
{
    struct buffer transaction = {0};
    enum qh_err err = propose->ops.store_digest(propose->ops.data, &transaction);

    if (err != QH_ENOTFOUND) {
        struct bytes item = buffer_bytes(transaction);

        err = append_list(propose, &item, err == QH_OK, item.size, false);
        buffer_free(&transaction);
        if (err != QH_OK) {
            return err;
        }
    }
    propose->digest_due = false;
    propose->digest_entries = 0;
    propose->digest_bytes = 0;
    return QH_OK;
}

static QH_RESULT append_next(struct propose *propose)
{
    if (propose->pads_due > 0) {
        /* Waiting transactions fill the log as well as an empty entry. */
        enum qh_err err = is_queue_empty(propose) ? append_list(propose, NULL, 0, 0, false)
                                                  : append_waiting(propose);

        propose->pads_due -= err == QH_OK ? 1 : 0;
        return err;
    }
    if (!digest_is_due(propose)) {
        return is_queue_empty(propose) ? QH_ENOTFOUND : append_waiting(propose);
    }
    if (propose->entries_inflight == 0) {
        propose->digest_wait_ms = 0;
        return append_digest(propose);
    }
    /* libraft may never report the end of an entry. In that case, stop waiting and append the
     * digest later. */
    if (propose->digest_wait_ms == 0) {
        propose->digest_wait_ms = propose->now_ms + 1;
    } else if (propose->now_ms > propose->digest_wait_ms + propose->resend_ms) {
        propose->digest_wait_ms = 0;
        propose->digest_due = false;
        propose->digest_entries = 0;
        propose->digest_bytes = 0;
        return is_queue_empty(propose) ? QH_ENOTFOUND : append_waiting(propose);
    }
    return QH_EBUSY;
}

void propose_append_flush(struct propose *propose)
{
    if (propose->flushing || propose->delivering) {
        return;
    }
    propose->flushing = true;
    while (propose->role.leader_ready && !propose->writing &&
           propose->entries_inflight < PROPOSE_ENTRIES_MAX) {
        if (append_next(propose) != QH_OK) {
            break; /* the next tick, write or change of role tries again */
        }
    }
    propose->flushing = false;
}

void propose_written(struct propose *propose)
{
    propose->writing = false;
    propose_append_flush(propose);
}

void propose_entry_done(struct propose *propose)
{
    QH_ASSERT(propose->entries_inflight > 0);
    propose->entries_inflight--;
    propose->entries_done++;
    if (propose->flight_count > 0) {
        admit_end(&propose->log, flight_at(propose, 0), true, propose->now_ms);
        propose->flight_first = (propose->flight_first + 1) % PROPOSE_ENTRIES_MAX;
        propose->flight_count--;
    }
    /* A store digest is small, and leaves only when nothing else is in flight. */
    if (admit_take_probe(&propose->log, propose->now_ms)) {
        propose->digest_due = true;
    }
    propose_queue_settle(propose);
    propose->ops.wake(propose->ops.data);
}

void propose_append_reset(struct propose *propose)
{
    admit_init(&propose->log, ADMIT_WINDOW_SIZE_MIN);
    propose->flight_count = 0;
    propose->writing = false;
}
