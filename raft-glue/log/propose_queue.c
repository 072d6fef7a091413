/* Group commit: transactions that wait at the leader share the next entry. */
#include <stdlib.h>
#include <string.h>

#include "raft-glue/base/heap.h"
#include "raft-glue/entry/entry.h"
#include "raft-glue/log/propose_private.h"
#include "store/txn.h"

/* The maximum number of transactions in one entry, if they all fit. */
#define ENTRY_TRANSACTIONS_MAX 1024u

static struct bytes item_bytes(const struct queue_item *item)
{
    if (item->own != NULL) {
        return (struct bytes){.base = item->own->transaction, .size = item->own->size};
    }
    return (struct bytes){.base = item->copy, .size = item->size};
}

bool propose_find_answer(const struct propose *propose, const uint8_t id[ONCE_ID_SIZE],
                         struct store_record *ret_record)
{
    uint8_t key[ONCE_KEY_SIZE];

    txn_once_key(id, key);
    return store_get(propose->ops.store(propose->ops.data),
                     (struct bytes){.base = key, .size = sizeof key}, ret_record);
}

static struct propose_taken *slot_of(struct propose *propose, const uint8_t id[ONCE_ID_SIZE])
{
    unsigned hash = 0;

    for (unsigned i = 0; i < ONCE_ID_SIZE; i++) {
        hash = (31 * hash + id[i]) % PROPOSE_TAKEN_SLOTS;
    }
    return &propose->taken[hash];
}

static void note_taken(struct propose *propose, const struct queue_item *item, uint64_t entry)
{
    const uint8_t *id = item_bytes(item).base + TXN_ID_OFFSET;
    struct propose_taken *slot = slot_of(propose, id);

    memcpy(slot->id, id, ONCE_ID_SIZE);
    slot->entry = entry;
}

static bool is_taken(struct propose *propose, const uint8_t id[ONCE_ID_SIZE])
{
    const struct propose_taken *slot = slot_of(propose, id);
    struct store_record record;

    return (slot->entry > propose->entries_done && memcmp(slot->id, id, ONCE_ID_SIZE) == 0) ||
           propose_find_answer(propose, id, &record);
}

static void push_item(struct propose *propose, struct queue_item *item)
{
    note_taken(propose, item, PROPOSE_TAKEN_QUEUED);
    TAILQ_INSERT_TAIL(&propose->queue, item, link);
    propose->queue_size += item->size;
}

static void drop_item(struct propose *propose, struct queue_item *item)
{
    TAILQ_REMOVE(&propose->queue, item, link);
    propose->queue_size -= item->size;
    if (item->own != NULL) {
        item->own->queued = NULL;
    }
    heap_release(item->copy);
    free(item);
}

void propose_queue_push_own(struct propose *propose, struct proposal *proposal)
{
    struct queue_item *item;

    if (propose->queue_size + proposal->size > PROPOSE_QUEUE_SIZE_MAX) {
        return;
    }
    item = calloc(1, sizeof *item);
    if (item == NULL) {
        return;
    }
    item->own = proposal;
    item->size = proposal->size;
    proposal->queued = item;
    proposal->state = PROPOSAL_SENT;
    proposal->sent_ms = propose->now_ms;
    push_item(propose, item);
}

void propose_queue_forget(struct propose *propose, struct proposal *proposal)
{
    if (proposal->queued != NULL) {
        note_taken(propose, proposal->queued, 0);
        drop_item(propose, proposal->queued);
    }
}

void propose_forwarded(struct propose *propose, uint64_t from, struct bytes transaction)
{
    struct queue_item *item;
    struct txn txn;

    if ((propose->ops.may_propose != NULL && !propose->ops.may_propose(propose->ops.data, from)) ||
        txn_decode(transaction, &txn) != QH_OK) {
        return; /* the peer makes the same checks, so this is none of ours */
    }
    if (propose->role.leading && transaction.size >= PROPOSE_COPY_SIZE_MIN &&
        is_taken(propose, txn.id)) {
        return;
    }
    item = NULL;
    if (propose->role.leading && propose->queue_size + transaction.size <= PROPOSE_QUEUE_SIZE_MAX) {
        item = calloc(1, sizeof *item);
    }
    if (item != NULL) {
        item->copy = malloc(transaction.size);
    }
    if (item == NULL || item->copy == NULL) {
        free(item);
        propose->ops.reject(propose->ops.data, from, txn.id);
        return;
    }
    memcpy(item->copy, transaction.base, transaction.size);
    item->size = transaction.size;
    item->from = from;
    push_item(propose, item);
    propose_queue_flush(propose);
}

void propose_queue_clear(struct propose *propose)
{
    struct queue_item *item;

    while ((item = TAILQ_FIRST(&propose->queue)) != NULL) {
        if (item->own != NULL) {
            item->own->state = PROPOSAL_QUEUED;
        } else {
            propose->ops.reject(propose->ops.data, item->from, item->copy + TXN_ID_OFFSET);
        }
        drop_item(propose, item);
    }
    memset(propose->taken, 0, sizeof propose->taken);
    propose->writing = false;
}

/* The first transactions of the queue that fit into one entry together. */
static unsigned gather_items(const struct propose *propose, struct bytes *ret_list, unsigned room,
                             size_t *ret_payload)
{
    const struct queue_item *item;
    size_t payload = 0;
    unsigned count = 0;

    TAILQ_FOREACH(item, &propose->queue, link)
    {
        struct bytes bytes = item_bytes(item);

        if (count == room || entry_size(count + 1, payload + bytes.size) > ENTRY_PLAIN_SIZE_MAX) {
            break;
        }
        ret_list[count++] = bytes;
        payload += bytes.size;
    }
    *ret_payload = payload;
    return count;
}

/* If there are more peers than places, the others learn it from the next heartbeat. */
static void note_waiter(struct propose *propose, uint64_t peer)
{
    struct propose_waiter *free_place = NULL;

    for (unsigned i = 0; i < NODES_MAX; i++) {
        struct propose_waiter *waiter = &propose->waiters[i];

        if (waiter->peer == peer) {
            free_place = waiter;
            break;
        }
        if (waiter->peer == 0 && free_place == NULL) {
            free_place = waiter;
        }
    }
    if (free_place != NULL) {
        free_place->peer = peer;
        free_place->entry = propose->entries_done + propose->entries_inflight;
    }
}

void propose_queue_tell(struct propose *propose)
{
    for (unsigned i = 0; i < NODES_MAX; i++) {
        struct propose_waiter *waiter = &propose->waiters[i];

        if (waiter->peer != 0 && waiter->entry <= propose->entries_done) {
            propose->ops.tell(propose->ops.data, waiter->peer);
            waiter->peer = 0;
        }
    }
}

static void remove_appended(struct propose *propose, unsigned count)
{
    while (count-- > 0) {
        struct queue_item *item = TAILQ_FIRST(&propose->queue);

        if (item->own != NULL) {
            item->own->copies++;
            item->own->state = PROPOSAL_SENT;
        } else {
            note_waiter(propose, item->from);
        }
        note_taken(propose, item, propose->entries_done + propose->entries_inflight);
        drop_item(propose, item);
    }
}

/* Append one entry. */
static QH_RESULT append_list(struct propose *propose, const struct bytes *list, unsigned count,
                             size_t payload)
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
    err = propose->ops.append(propose->ops.data, entry, size);
    if (err != QH_OK) {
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
    size_t payload;
    unsigned count = gather_items(propose, list, ENTRY_TRANSACTIONS_MAX, &payload);
    enum qh_err err = append_list(propose, list, count, payload);

    if (err == QH_OK) {
        propose->counters.appended_transactions += count;
        remove_appended(propose, count);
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

        err = append_list(propose, &item, err == QH_OK, item.size);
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
        propose->pads_due--; /* waiting transactions fill the log as well as an empty entry */
        return TAILQ_EMPTY(&propose->queue) ? append_list(propose, NULL, 0, 0)
                                            : append_waiting(propose);
    }
    if (!digest_is_due(propose)) {
        return TAILQ_EMPTY(&propose->queue) ? QH_ENOTFOUND : append_waiting(propose);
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
        return TAILQ_EMPTY(&propose->queue) ? QH_ENOTFOUND : append_waiting(propose);
    }
    return QH_EBUSY;
}

void propose_queue_flush(struct propose *propose)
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
