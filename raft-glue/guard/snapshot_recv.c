/* GUARD_R24_SNAPSHOT_PARTS, the follower's half: it collects the parts of a snapshot in memory, and
 * passes the whole message on. snapshot_send.c explains the rule. */
#include <string.h>

#include "raft-glue/guard/guard_private.h"

static void drop_incoming(struct flow_incoming *incoming)
{
    raft_free(incoming->base);
    *incoming = (struct flow_incoming){0};
}

static bool continues(const struct flow_incoming *incoming, raft_id leader, const struct part *part)
{
    return incoming->leader == leader && incoming->term == part->term &&
           incoming->index == part->index && incoming->size == part->size;
}

static bool follows(const struct raft *raft, raft_id leader)
{
    return raft->state == RAFT_FOLLOWER && raft->follower_state.current_leader.id == leader;
}

static bool is_installing(const struct raft *raft)
{
    return raft->last_stored == 0 && raft->snapshot.put.data != NULL;
}

/* libraft drops a snapshot that arrives while it takes or installs one, and so does R16 while a
 * truncation is pending. */
static bool may_install(const struct guard *guard)
{
    const struct raft *raft = guard->raft;

    return raft->snapshot.pending.term == 0 && raft->snapshot.put.data == NULL &&
           !guard->truncate_pending;
}

/* Append the bytes of @part that are new. Memory is allocated only as the bytes arrive. */
static QH_RESULT collect(struct flow_incoming *incoming, const struct part *part)
{
    uint64_t end = part->offset + part->data.size;

    if (part->offset > incoming->received || end <= incoming->received) {
        return QH_OK;
    }
    if (end > incoming->room) {
        uint64_t room = 2 * end < incoming->size ? 2 * end : incoming->size;
        uint8_t *base = raft_realloc(incoming->base, (size_t)room);

        if (base == NULL) {
            return QH_ENOMEM;
        }
        incoming->base = base;
        incoming->room = room;
    }
    memcpy(incoming->base + incoming->received,
           part->data.base + (incoming->received - part->offset),
           (size_t)(end - incoming->received));
    incoming->received = end;
    return QH_OK;
}

static void send_receipt(const struct guard *guard, const struct part *part)
{
    const struct flow_incoming *incoming = &guard->incoming;
    struct part receipt = *part;
    uint8_t frame[PART_HEAD_SIZE];

    receipt.kind = incoming->received == incoming->size ? PART_INSTALLING
                   : part->offset > incoming->received  ? PART_MISSING
                                                        : PART_RECEIVED;
    receipt.offset = incoming->received;
    part_encode_head(&receipt, frame);
    /* The leader asks again if the receipt is lost. */
    (void)guard->callbacks.send_part(guard->callbacks.data, incoming->leader,
                                     (struct bytes){frame, sizeof frame});
}

static QH_RESULT deliver(struct guard *guard)
{
    struct flow_incoming *incoming = &guard->incoming;
    enum qh_err err;

    incoming->delivered = true;
    err = guard->callbacks.assembled(guard->callbacks.data, incoming->leader,
                                     (struct bytes){incoming->base, (size_t)incoming->size});
    raft_free(incoming->base);
    incoming->base = NULL;
    return err;
}

static QH_RESULT receive_data(struct guard *guard, raft_id leader, const struct part *part)
{
    struct flow_incoming *incoming = &guard->incoming;
    struct raft *raft = guard->raft;
    enum qh_err err;

    if (part->term != raft->current_term ||
        (!continues(incoming, leader, part) && !follows(raft, leader))) {
        return QH_OK;
    }
    if (follows(raft, leader)) {
        raft->election_timer_start = guard_now(guard); /* A part counts as a heartbeat. */
    }
    if (!continues(incoming, leader, part)) {
        drop_incoming(incoming);
        *incoming = (struct flow_incoming){
            .leader = leader, .term = part->term, .index = part->index, .size = part->size};
    }
    /* The snapshot is installed or was refused. The leader must not repeat a refused one at once,
     * so it gets no receipt until guard_tick_incoming() forgets the transfer. */
    if (incoming->delivered && !is_installing(raft)) {
        return QH_OK;
    }
    incoming->touched_ms = guard_now(guard);
    err = collect(incoming, part);
    if (err != QH_OK) {
        return err;
    }
    send_receipt(guard, part);
    if (incoming->received < incoming->size || incoming->delivered || !follows(raft, leader) ||
        !may_install(guard)) {
        return QH_OK;
    }
    return deliver(guard);
}

QH_RESULT guard_receive_part(struct guard *guard, raft_id peer, struct bytes body)
{
    struct part part;
    enum qh_err err = part_decode(body, &part);

    if (err != QH_OK || guard->recv_cb == NULL || guard->closing || guard->withdrawn ||
        guard->restart_wanted || guard->contradicted_by != 0) {
        return err;
    }
    if (part.kind == PART_DATA) {
        return receive_data(guard, peer, &part);
    }
    guard_recv_receipt(guard, peer, &part);
    return QH_OK;
}

void guard_tick_incoming(struct guard *guard)
{
    struct flow_incoming *incoming = &guard->incoming;
    const struct raft *raft = guard->raft;
    raft_time patience_ms = (raft_time)raft->install_snapshot_timeout *
                            (incoming->delivered ? 1 : FLOW_INCOMING_PATIENCE);

    if (incoming->leader != 0 && (incoming->term != raft->current_term ||
                                  (!incoming->delivered && raft->last_applied >= incoming->index) ||
                                  guard_now(guard) - incoming->touched_ms >= patience_ms)) {
        drop_incoming(incoming);
    }
}
