/* Keeps the transactions that wait at the leader, in the order in which they get an entry.
 *
 * "Busy" must mean "not done". The leader therefore counts the copies of each request until their
 * entries are finished. It refuses an item only if that is the only copy, and the store has no
 * answer. A ready leader has applied all entries of earlier leaders, so there is no other place. */
#include <search.h>
#include <stdlib.h>
#include <string.h>

#include "base/number.h"
#include "raft-glue/base/heap.h"
#include "raft-glue/log/propose_private.h"
#include "store/txn.h"

/* ---- requests and peers ---- */

static int compare_requests(const void *left, const void *right)
{
    const struct queue_request *a = left;
    const struct queue_request *b = right;

    return memcmp(a->id, b->id, ONCE_ID_SIZE);
}

static struct queue_request *find_request(const struct propose *propose,
                                          const uint8_t id[ONCE_ID_SIZE])
{
    struct queue_request key;
    struct queue_request *const *node;

    memcpy(key.id, id, ONCE_ID_SIZE);
    node = tfind(&key, &propose->requests, compare_requests);
    return node == NULL ? NULL : *node;
}

/* Returns NULL without memory. */
static struct queue_request *add_copy(struct propose *propose, const uint8_t id[ONCE_ID_SIZE])
{
    struct queue_request *request = calloc(1, sizeof *request);
    struct queue_request **node;

    if (request == NULL) {
        return NULL;
    }
    memcpy(request->id, id, ONCE_ID_SIZE);
    node = tsearch(request, &propose->requests, compare_requests);
    if (node == NULL || *node != request) {
        free(request);
    }
    if (node == NULL) {
        return NULL;
    }
    (*node)->copies++;
    return *node;
}

static bool is_done(const struct propose *propose, const uint8_t id[ONCE_ID_SIZE])
{
    struct store_record record;

    return propose_find_answer(propose, id, &record);
}

static bool is_known(const struct propose *propose, const uint8_t id[ONCE_ID_SIZE])
{
    return find_request(propose, id) != NULL || is_done(propose, id);
}

/* Returns NULL if there are more peers than places. Such a peer learns from the heartbeats. */
static struct propose_peer *find_peer(struct propose *propose, uint64_t id)
{
    struct propose_peer *idle = NULL;

    for (unsigned i = 0; i < NODES_MAX; i++) {
        struct propose_peer *peer = &propose->peers[i];

        if (peer->id == id || peer->id == 0) {
            peer->id = id;
            return peer;
        }
        if (peer->waiting == 0 && peer->entry == 0) {
            idle = peer;
        }
    }
    if (idle != NULL) {
        *idle = (struct propose_peer){.id = id};
    }
    return idle;
}

static void send_receipt(struct propose *propose, struct propose_peer *peer, uint8_t flags)
{
    peer->unreceipted_size = 0;
    propose_send(propose, peer->id,
                 &(struct offer){.kind = OFFER_RECEIPT, .flags = flags, .serial = peer->serial});
}

static void send_busy(struct propose *propose, uint64_t peer, const uint8_t id[ONCE_ID_SIZE],
                      uint64_t serial, uint32_t retry_after_ms)
{
    struct offer offer = {.kind = OFFER_BUSY, .serial = serial, .time_ms = retry_after_ms};

    memcpy(offer.subject, id, ONCE_ID_SIZE);
    propose_send(propose, peer, &offer);
}

/* ---- items ---- */

struct bytes propose_queue_bytes(const struct queue_item *item)
{
    return (struct bytes){item->own != NULL ? item->own->transaction : item->copy, item->size};
}

struct queue_item *propose_queue_next(const struct propose *propose, const struct queue_item *item)
{
    struct queue_item *next = item != NULL ? TAILQ_NEXT(item, link) : NULL;

    for (unsigned rank = item != NULL ? item->rank + 1 : 0; next == NULL && rank < QUEUE_RANKS;
         rank++) {
        next = TAILQ_FIRST(&propose->queues[rank]);
    }
    return next;
}

/* The bytes that wait with @rank or a better one. */
static size_t size_up_to(const struct propose *propose, enum queue_rank rank)
{
    size_t size = 0;

    for (unsigned i = 0; i <= rank; i++) {
        size += propose->queue_sizes[i];
    }
    return size;
}

static enum queue_rank rank_of(const struct propose *propose, const struct queue_item *item,
                               bool urgent)
{
    if (urgent) {
        return propose_goes_first(urgent, item->size) ? QUEUE_URGENT : QUEUE_AHEAD;
    }
    return propose_is_bystander(propose, &propose->log, item->partition) ? QUEUE_AHEAD : QUEUE_BULK;
}

/* Put a copy of @draft at the end of its queue. Returns NULL if there is no room. */
static struct queue_item *push_item(struct propose *propose, const struct queue_item *draft,
                                    const uint8_t id[ONCE_ID_SIZE], bool urgent)
{
    enum queue_rank rank = rank_of(propose, draft, urgent);
    struct queue_item *item = NULL;

    if (size_up_to(propose, QUEUE_BULK) + draft->size <= PROPOSE_QUEUE_SIZE_MAX) {
        item = malloc(sizeof *item);
    }
    if (item == NULL) {
        return NULL;
    }
    *item = *draft;
    item->request = add_copy(propose, id);
    if (item->request == NULL) {
        free(item);
        return NULL;
    }
    item->rank = rank;
    item->refusable = draft->refusable && rank != QUEUE_URGENT;
    TAILQ_INSERT_TAIL(&propose->queues[rank], item, link);
    propose->queue_sizes[rank] += item->size;
    return item;
}

/* Take @item out of its queue, and release its bytes. */
static void unlink_item(struct propose *propose, struct queue_item *item)
{
    struct propose_peer *peer = item->own == NULL ? find_peer(propose, item->from) : NULL;

    TAILQ_REMOVE(&propose->queues[item->rank], item, link);
    propose->queue_sizes[item->rank] -= item->size;
    if (item->own != NULL) {
        item->own->queued = NULL;
    }
    if (peer != NULL && peer->waiting > 0) {
        peer->waiting--;
    }
    heap_release(item->copy);
    item->copy = NULL;
    item->own = NULL;
    if (propose_queue_next(propose, NULL) == NULL) {
        admit_set_full(&propose->log, false, propose->now_ms);
    }
}

static void free_item(struct propose *propose, struct queue_item *item)
{
    if (--item->request->copies == 0) {
        (void)tdelete(item->request, &propose->requests, compare_requests);
        free(item->request);
    }
    free(item);
}

static void drop_item(struct propose *propose, struct queue_item *item)
{
    unlink_item(propose, item);
    free_item(propose, item);
}

/* Returns true if @item would be too late, and was refused and freed. */
static bool refuse_if_late(struct propose *propose, struct queue_item *item, size_t queue_size,
                           bool arrives)
{
    uint64_t left_ms = item->deadline_ms - number_min(propose->now_ms, item->deadline_ms);
    uint32_t needed_ms = admit_judge(&propose->log, queue_size, left_ms, arrives, propose->now_ms);

    if (needed_ms == 0 || !item->refusable || !propose->role.leader_ready ||
        item->request->copies > 1 || is_done(propose, item->request->id)) {
        return false;
    }
    if (item->own != NULL) {
        propose_refuse(propose, item->own, needed_ms);
    } else {
        send_busy(propose, item->from, item->request->id, item->serial, needed_ms);
        drop_item(propose, item);
    }
    return true;
}

/* ---- arrivals ---- */

void propose_queue_push_own(struct propose *propose, struct proposal *proposal)
{
    struct queue_item draft = {.own = proposal,
                               .size = proposal->size,
                               .deadline_ms = proposal->deadline_ms,
                               .refusable = proposal->copies == 0};
    struct queue_item *item;

    memcpy(draft.partition, proposal->terms.partition, PARTITION_ID_SIZE);
    item = push_item(propose, &draft, proposal->id, proposal->terms.urgent);
    if (item != NULL) {
        proposal->queued = item;
        proposal->state = PROPOSAL_SENT;
        proposal->sent_ms = propose->now_ms;
        (void)refuse_if_late(propose, item, size_up_to(propose, item->rank), true);
    }
}

void propose_queue_forget(struct propose *propose, struct proposal *proposal)
{
    if (proposal->queued != NULL) {
        drop_item(propose, proposal->queued);
    }
}

/* Returns NULL if there is no room. */
static struct queue_item *push_offer(struct propose *propose, uint64_t from,
                                     const struct offer *offer, const uint8_t id[ONCE_ID_SIZE])
{
    bool timed = offer->serial != 0;
    struct queue_item draft = {.from = from,
                               .serial = offer->serial,
                               .copy = malloc(offer->transaction.size),
                               .size = offer->transaction.size,
                               .deadline_ms = timed ? propose->now_ms + offer->time_ms : UINT64_MAX,
                               .refusable = timed && (offer->flags & OFFER_REPEAT) == 0};
    struct queue_item *item;

    if (draft.copy == NULL) {
        return NULL;
    }
    memcpy(draft.copy, offer->transaction.base, draft.size);
    memcpy(draft.partition, offer->subject, PARTITION_ID_SIZE);
    item = push_item(propose, &draft, id, (offer->flags & OFFER_URGENT) != 0);
    if (item == NULL) {
        heap_release(draft.copy);
    }
    return item;
}

void propose_queue_offered(struct propose *propose, uint64_t from, const struct offer *offer)
{
    struct propose_peer *peer;
    struct queue_item *item;
    struct txn txn;

    if (txn_decode(offer->transaction, &txn) != QH_OK) {
        return; /* the peer makes the same checks, so this is none of ours */
    }
    if (!propose->role.leading) {
        propose->ops.reject(propose->ops.data, from, txn.id);
        return;
    }
    if (offer->transaction.size >= PROPOSE_COPY_SIZE_MIN && is_known(propose, txn.id)) {
        return;
    }
    item = push_offer(propose, from, offer, txn.id);
    if (item == NULL) {
        propose->ops.reject(propose->ops.data, from, txn.id);
        return;
    }
    peer = find_peer(propose, from);
    if (peer != NULL) {
        peer->waiting++;
        peer->offers = offer->serial != 0;
    }
    if (!refuse_if_late(propose, item, size_up_to(propose, item->rank), true)) {
        propose_append_flush(propose);
    }
}

void propose_queue_withdraw(struct propose *propose, uint64_t from, const struct offer *offer)
{
    const struct queue_request *request = find_request(propose, offer->subject);
    struct queue_item *item = request != NULL ? propose_queue_next(propose, NULL) : NULL;

    while (item != NULL && (item->request != request || item->from != from)) {
        item = propose_queue_next(propose, item);
    }
    if (item != NULL && item->serial == offer->serial) {
        drop_item(propose, item);
    }
    if (propose->role.leader_ready && !is_known(propose, offer->subject)) {
        send_busy(propose, from, offer->subject, offer->serial, offer->time_ms);
    }
}

/* ---- departures ---- */

/* A receipt covers all earlier serials, so an item that has overtaken them earns none. */
static void note_appended(struct propose *propose, struct propose_peer *peer,
                          const struct queue_item *item)
{
    peer->entry = item->entry;
    if (!peer->offers || size_up_to(propose, QUEUE_BULK) > size_up_to(propose, item->rank)) {
        return;
    }
    peer->serial = item->serial;
    peer->unreceipted_size += item->size;
    if (peer->unreceipted_size >= PROPOSE_RECEIPT_SIZE) {
        send_receipt(propose, peer, 0);
    }
}

void propose_queue_take(struct propose *propose, unsigned count)
{
    while (count-- > 0) {
        struct queue_item *item = propose_queue_next(propose, NULL);
        struct propose_peer *peer = item->own == NULL ? find_peer(propose, item->from) : NULL;

        item->entry = propose->entries_done + propose->entries_inflight;
        if (item->own != NULL) {
            item->own->copies++;
            item->own->state = PROPOSAL_SENT;
        } else if (peer != NULL) {
            note_appended(propose, peer, item);
        }
        propose_count_share(propose, item->partition, item->size);
        unlink_item(propose, item);
        TAILQ_INSERT_TAIL(&propose->appended, item, link);
    }
}

static void forget_appended(struct propose *propose, uint64_t last_entry)
{
    struct queue_item *item = TAILQ_FIRST(&propose->appended);

    while (item != NULL && item->entry <= last_entry) {
        struct queue_item *next = TAILQ_NEXT(item, link);

        TAILQ_REMOVE(&propose->appended, item, link);
        free_item(propose, item);
        item = next;
    }
}

void propose_queue_settle(struct propose *propose)
{
    forget_appended(propose, propose->entries_done);
}

void propose_queue_tell(struct propose *propose)
{
    for (unsigned i = 0; i < NODES_MAX && propose->peers[i].id != 0; i++) {
        struct propose_peer *peer = &propose->peers[i];

        if (peer->entry != 0 && peer->entry <= propose->entries_done) {
            propose->ops.tell(propose->ops.data, peer->id);
            peer->entry = 0;
        }
    }
}

/* A follower that knows why it waits sends no copies, and does not blame its leader. */
static void tell_held(struct propose *propose)
{
    for (unsigned i = 0; i < NODES_MAX && propose->peers[i].id != 0; i++) {
        struct propose_peer *peer = &propose->peers[i];

        if (peer->waiting > 0 && peer->offers &&
            propose->now_ms >= peer->receipt_ms + PROPOSE_RECEIPT_MS) {
            peer->receipt_ms = propose->now_ms;
            send_receipt(propose, peer, OFFER_HELD);
        }
    }
}

void propose_queue_tick(struct propose *propose)
{
    struct queue_item *item = propose_queue_next(propose, NULL);
    size_t queue_size = 0;

    while (item != NULL) {
        struct queue_item *next = propose_queue_next(propose, item);

        if (refuse_if_late(propose, item, queue_size + item->size, false)) {
            item = next;
            continue;
        }
        if (item->own == NULL && propose->now_ms >= item->deadline_ms) {
            drop_item(propose, item);
        } else {
            queue_size += item->size;
        }
        item = next;
    }
    if (admit_holds(&propose->log, propose->now_ms)) {
        tell_held(propose);
    }
}

void propose_queue_clear(struct propose *propose)
{
    struct queue_item *item = propose_queue_next(propose, NULL);

    while (item != NULL) {
        struct queue_item *next = propose_queue_next(propose, item);

        if (item->own != NULL) {
            item->own->state = PROPOSAL_QUEUED;
        } else {
            propose->ops.reject(propose->ops.data, item->from, item->request->id);
        }
        drop_item(propose, item);
        item = next;
    }
    forget_appended(propose, UINT64_MAX);
    propose_append_reset(propose);
}
