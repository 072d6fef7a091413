/* GUARD_R24_SNAPSHOT_PARTS, the leader's half. The follower's half is in snapshot_recv.c.
 * What libraft does: it sends a snapshot as one message. It starts again if the connection breaks,
 * or if the snapshot is not installed within a fixed time. Meanwhile it compacts the entries that
 * follow the snapshot.
 * Why that is wrong: over a slow or lossy link, a large snapshot never arrives. If it arrives, the
 * follower needs the next one.
 * What the rule does: it sends the message in parts (net/part.h) within the follower's window. Each
 * receipt says where to continue, and restarts libraft's time-out. The leader keeps the entries
 * after the snapshot (guard_trailing_needed()). A peer of an older release gets one message, and
 * the time-out begins when the transport has sent it.
 * Why that is safe: the follower's libraft gets the same message as without the rule. */
#include <string.h>

#include "raft-glue/guard/guard_private.h"

void guard_end_outgoing(struct flow *flow)
{
    struct flow_outgoing outgoing = flow->outgoing;

    if (outgoing.request == NULL) {
        return;
    }
    flow->outgoing = (struct flow_outgoing){0};
    codec_encoded_close(&outgoing.encoded);
    outgoing.cb(outgoing.request, 0); /* With this status, libraft only frees the snapshot. */
}

/* Copy @size bytes at @offset of a message that consists of a head and one piece. */
static void copy_range(const struct codec_encoded *encoded, size_t offset, size_t size, uint8_t *to)
{
    size_t from_head = 0;

    if (offset < encoded->head_size) {
        from_head = encoded->head_size - offset < size ? encoded->head_size - offset : size;
        memcpy(to, encoded->head + offset, from_head);
    }
    if (size > from_head) {
        memcpy(to + from_head, encoded->pieces[0].base + (offset + from_head - encoded->head_size),
               size - from_head);
    }
}

/* Send the next @size bytes. Returns false if the transport does not accept them. */
static bool send_part(const struct guard *guard, const struct flow *flow, size_t size)
{
    const struct flow_outgoing *outgoing = &flow->outgoing;
    const struct part part = {.kind = PART_DATA,
                              .round = outgoing->round,
                              .term = flow->term,
                              .index = flow->snapshot_index,
                              .size = outgoing->encoded.size,
                              .offset = outgoing->sent};
    uint8_t frame[PART_HEAD_SIZE + PART_DATA_SIZE_MAX];

    part_encode_head(&part, frame);
    copy_range(&outgoing->encoded, (size_t)outgoing->sent, size, frame + PART_HEAD_SIZE);
    return guard->callbacks.send_part(guard->callbacks.data, flow->server,
                                      (struct bytes){frame, PART_HEAD_SIZE + size});
}

static void fill_window(const struct guard *guard, struct flow *flow)
{
    struct flow_outgoing *outgoing = &flow->outgoing;

    while (outgoing->sent < outgoing->encoded.size && window_has_room(&flow->window)) {
        uint64_t left = outgoing->encoded.size - outgoing->sent;
        uint64_t size = window_message_size(&flow->window);

        size = size < PART_DATA_SIZE_MAX ? size : PART_DATA_SIZE_MAX;
        size = size < left ? size : left;
        if (!send_part(guard, flow, (size_t)size)) {
            return;
        }
        outgoing->sent += size;
        window_sent(&flow->window, size, outgoing->sent, guard_now(guard));
    }
}

/* A snapshot that is sent as one message. */
struct whole {
    struct raft_io_send request;
    struct raft_io_send *original;
    raft_io_send_cb cb;
    struct flow *flow;
    raft_id server;
    raft_term term;
};

static void whole_sent(struct raft_io_send *request, int status)
{
    struct whole whole = *(struct whole *)request;

    raft_free(request);
    if (whole.flow->server == whole.server && whole.flow->term == whole.term &&
        whole.flow->wholes_pending > 0) {
        whole.flow->wholes_pending--;
    }
    whole.cb(whole.original, status);
}

static int send_whole(struct guard *guard, struct flow *flow, struct raft_io_send *request,
                      const struct raft_message *message, raft_io_send_cb cb)
{
    struct whole *whole = raft_malloc(sizeof *whole);
    int status;

    if (whole == NULL) {
        return RAFT_NOCONNECTION;
    }
    *whole = (struct whole){
        .original = request, .cb = cb, .flow = flow, .server = flow->server, .term = flow->term};
    status = guard->inner->send(guard->inner, &whole->request, message, whole_sent);
    if (status != 0) {
        raft_free(whole);
        return status;
    }
    flow->wholes_pending++;
    return 0;
}

bool guard_reads_parts(const struct guard *guard, raft_id server)
{
    return guard_has(guard, GUARD_R24_SNAPSHOT_PARTS) && guard->callbacks.reads_parts != NULL &&
           guard->callbacks.reads_parts(guard->callbacks.data, server);
}

int guard_send_snapshot(struct guard *guard, struct flow *flow, struct raft_io_send *request,
                        const struct raft_message *message, raft_io_send_cb cb)
{
    struct raft_progress *progress = guard_progress_of(guard->raft, flow->server);
    uint32_t round = flow->outgoing.round + 1;
    struct codec_encoded encoded;

    guard_end_outgoing(flow);
    window_forget(&flow->window);
    flow->sent = 0;
    flow->answered = 0;
    flow->throttled = false;
    flow->snapshot_index = message->install_snapshot.last_index;
    flow->snapshot_term = message->install_snapshot.last_term;
    /* The disk may have had a newer snapshot than libraft knew when it asked. */
    progress->snapshot_index = flow->snapshot_index;
    progress->snapshot_last_send = guard_now(guard);
    if (!guard_reads_parts(guard, flow->server)) {
        return send_whole(guard, flow, request, message, cb);
    }
    if (codec_encode(message, &encoded) != QH_OK) {
        return RAFT_NOCONNECTION;
    }
    flow->outgoing =
        (struct flow_outgoing){.request = request, .cb = cb, .encoded = encoded, .round = round};
    fill_window(guard, flow);
    return 0;
}

/* Returns true if libraft still waits for the snapshot of @flow. */
static bool is_awaited(const struct guard *guard, const struct flow *flow)
{
    const struct raft_progress *progress = guard_progress_of(guard->raft, flow->server);

    return progress != NULL && flow->term == guard->raft->current_term &&
           progress->state == PROGRESS_SNAPSHOT && progress->snapshot_index == flow->snapshot_index;
}

void guard_restart_outgoing(struct guard *guard, struct flow *flow)
{
    struct raft_progress *progress = guard_progress_of(guard->raft, flow->server);

    guard_end_outgoing(flow);
    if (is_awaited(guard, flow)) {
        progress->state = PROGRESS_PROBE;
        progress->snapshot_index = 0;
    }
}

/* The receipts of all parts that follow a lost one ask to go back. Only the first of them has the
 * current round. The follower may also have more than was sent, from an earlier attempt. */
void guard_recv_receipt(struct guard *guard, raft_id server, const struct part *receipt)
{
    struct raft_progress *progress = guard_progress_of(guard->raft, server);
    struct flow *flow = guard_flow_of(guard, server);
    struct flow_outgoing *outgoing = flow != NULL ? &flow->outgoing : NULL;
    raft_time now = guard_now(guard);

    if (outgoing == NULL || outgoing->request == NULL || !is_awaited(guard, flow) ||
        receipt->term != flow->term || receipt->index != flow->snapshot_index ||
        receipt->size != outgoing->encoded.size || receipt->round != outgoing->round) {
        return;
    }
    progress->recent_recv = true;
    if (receipt->kind == PART_INSTALLING) {
        progress->snapshot_last_send = now;
    }
    if (receipt->offset > outgoing->answered) {
        window_answered(&flow->window, receipt->offset - outgoing->answered, receipt->offset, now);
        outgoing->answered = receipt->offset;
        progress->snapshot_last_send = now;
        flow->moved_ms = now;
    }
    if (receipt->kind == PART_MISSING || receipt->offset > outgoing->sent) {
        window_forget(&flow->window);
        outgoing->sent = receipt->offset;
        outgoing->answered = receipt->offset;
        outgoing->round++;
    }
    fill_window(guard, flow);
}

static void tick_flow(struct guard *guard, struct flow *flow)
{
    struct raft_progress *progress = guard_progress_of(guard->raft, flow->server);
    raft_time now = guard_now(guard);

    if (!is_awaited(guard, flow)) {
        guard_end_outgoing(flow);
        return;
    }
    /* The transport ends a connection on which nothing moves. */
    if (flow->wholes_pending > 0 && guard_has(guard, GUARD_R24_SNAPSHOT_PARTS)) {
        progress->snapshot_last_send = now;
        flow->moved_ms = now;
    }
    if (flow->outgoing.request == NULL) {
        return;
    }
    if (!guard_reads_parts(guard, flow->server)) {
        guard_restart_outgoing(guard, flow); /* The peer has gone back to an older release. */
        return;
    }
    fill_window(guard, flow);
    (void)send_part(guard, flow, 0); /* Its receipt reveals lost parts. */
}

void guard_tick_outgoing(struct guard *guard)
{
    for (unsigned i = 0; i < NODES_MAX; i++) {
        if (guard->flows[i].server != 0) {
            tick_flow(guard, &guard->flows[i]);
        }
    }
}
