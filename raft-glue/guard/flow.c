/* GUARD_R23_FLOW_CONTROL.
 * What libraft does: each AppendEntries carries all entries up to the end of the log. While libraft
 * probes a follower, it repeats that message with every heartbeat. After a failed send to a
 * follower that has not answered in this term, it starts at index 1, which means a snapshot.
 * Why that is wrong: on a slow link the copies queue up faster than they travel. The follower gets
 * what it lacks many times, and hears no heartbeat meanwhile.
 * What the rule does: a probe carries almost nothing. Other entries leave in messages of limited
 * size while the follower's window (window.h) has room. Each of these messages is also a heartbeat.
 * When the window is full, the rule puts libraft into its probing state at the first entry that was
 * not sent. libraft then sends only heartbeats, and continues after the next acknowledgement. A
 * failed send counts as a lost message, which the follower reveals by rejecting a heartbeat.
 * Why that is safe: a prefix of an AppendEntries is a valid one, because the follower commits only
 * entries that it has compared (R1). The state and the next index of a follower only decide what is
 * sent. The match index, which decides what is committed, is never raised. */
#include "raft-glue/guard/guard_private.h"
#include "raft-glue/guard/members.h"

struct raft_progress *guard_progress_of(const struct raft *raft, raft_id server)
{
    const struct raft_server *member = members_find(raft, server);

    if (raft->state != RAFT_LEADER || member == NULL) {
        return NULL;
    }
    return &raft->leader_state.progress[member - raft->configuration.servers];
}

/* The index in guard->flows of the flow of @server in this term, or NODES_MAX. */
static unsigned find_flow(const struct guard *guard, raft_id server)
{
    unsigned i = 0;

    while (i < NODES_MAX && (guard->flows[i].server != server ||
                             guard->flows[i].term != guard->raft->current_term)) {
        i++;
    }
    return i;
}

struct flow *guard_flow_of(struct guard *guard, raft_id server)
{
    const struct raft *raft = guard->raft;
    unsigned found = find_flow(guard, server);

    if (!guard_has(guard, GUARD_R23_FLOW_CONTROL) || guard_progress_of(raft, server) == NULL) {
        return NULL;
    }
    if (found < NODES_MAX) {
        return &guard->flows[found];
    }
    for (unsigned i = 0; i < NODES_MAX; i++) {
        struct flow *flow = &guard->flows[i];

        if (flow->term != raft->current_term || members_find(raft, flow->server) == NULL) {
            guard_end_outgoing(flow);
            *flow = (struct flow){
                .server = server, .term = raft->current_term, .heard_ms = guard_now(guard)};
            window_init(&flow->window);
            return flow;
        }
    }
    return NULL;
}

raft_time guard_moved_ms(const struct guard *guard, raft_id server)
{
    unsigned found = find_flow(guard, server);

    return found < NODES_MAX ? guard->flows[found].moved_ms : 0;
}

raft_time guard_answered_ms(const struct guard *guard, raft_id server)
{
    unsigned found = find_flow(guard, server);

    return found < NODES_MAX ? guard->flows[found].heard_ms : 0;
}

void guard_pace_heartbeats(struct guard *guard, raft_id server, unsigned ticks)
{
    unsigned found = find_flow(guard, server);

    if (found < NODES_MAX) {
        guard->flows[found].heartbeat_ticks = ticks;
    }
}

/* libraft has one interval for all servers, which it counts from its last message to each. */
void guard_tick_heartbeats(struct guard *guard)
{
    for (unsigned i = 0; i < NODES_MAX; i++) {
        struct flow *flow = &guard->flows[i];
        struct raft_progress *progress =
            flow->heartbeat_ticks > 1 && flow->term == guard->raft->current_term
                ? guard_progress_of(guard->raft, flow->server)
                : NULL;

        if (progress != NULL) {
            flow->ticks = flow->ticks + 1 < flow->heartbeat_ticks ? flow->ticks + 1 : 0;
            progress->last_send = flow->ticks == 0 ? 0 : guard_now(guard);
        }
    }
}

/* The messages into which one AppendEntries of libraft is divided. */
struct batch {
    struct raft_io_send *original;
    raft_io_send_cb cb;
    unsigned count, pending;
    struct raft_io_send requests[WINDOW_MESSAGES + 1];
};

static void message_sent(struct raft_io_send *request, int status)
{
    struct batch *batch = request->data;

    (void)status;
    if (--batch->pending == 0) {
        batch->cb(batch->original, 0);
        raft_free(batch);
    }
}

static int send_message(struct guard *guard, struct batch *batch,
                        const struct raft_message *message)
{
    struct raft_io_send *request = &batch->requests[batch->count];
    int status;

    request->data = batch;
    status = guard->inner->send(guard->inner, request, message, message_sent);
    if (status == 0) {
        batch->count++;
        batch->pending++;
    }
    return status;
}

/* Count the entries from @first on that make a message of about @limit bytes, and that reach at
 * least to @end_min. A message ends with a command if possible, because a follower takes a
 * witness's membership change only together with the command after it (mac.c). */
static unsigned count_entries(const struct raft_append_entries *args, unsigned first,
                              unsigned end_min, uint64_t limit, uint64_t *ret_size)
{
    unsigned end = first;
    uint64_t size = 0;

    while (end < args->n_entries &&
           (size < limit || end < end_min || args->entries[end - 1].type != RAFT_COMMAND)) {
        size += args->entries[end++].buf.len;
    }
    *ret_size = size;
    return end - first;
}

/* Send a probe or a heartbeat. While a snapshot is on its way, the heartbeat asks for the last
 * entry of the snapshot. The follower's answer then ends the transfer, even if its answer to the
 * snapshot was lost. */
static int send_probe(struct guard *guard, const struct flow *flow, struct batch *batch,
                      struct raft_message message)
{
    const struct raft_progress *progress = guard_progress_of(guard->raft, flow->server);
    struct raft_append_entries *args = &message.append_entries;
    uint64_t size;

    args->n_entries = guard_count_sendable(guard, flow->server, args);
    (void)count_entries(args, 0, 0, FLOW_PROBE_SIZE_MAX + 1, &size);
    if (size > FLOW_PROBE_SIZE_MAX || flow->throttled) {
        args->entries = NULL;
        args->n_entries = 0;
    }
    if (progress->state == PROGRESS_SNAPSHOT && progress->snapshot_index == flow->snapshot_index) {
        args->prev_log_index = flow->snapshot_index;
        args->prev_log_term = flow->snapshot_term;
    }
    return send_message(guard, batch, &message);
}

/* A node of an older release drops its leader when it reaches an old configuration that lacks this
 * leader. It therefore gets all entries up to the last configuration in one message. */
static unsigned count_indivisible(const struct guard *guard, raft_id server,
                                  const struct raft_append_entries *args)
{
    unsigned count = args->n_entries;

    while (count > 0 && args->entries[count - 1].type != RAFT_CHANGE) {
        count--;
    }
    return count > 0 && !guard_reads_parts(guard, server) ? count : 0;
}

/* Send as many entries of @whole as the window allows. */
static int fill_window(struct guard *guard, struct flow *flow, struct batch *batch,
                       const struct raft_message *whole)
{
    const struct raft_append_entries *all = &whole->append_entries;
    struct raft_message message = *whole;
    struct raft_append_entries *args = &message.append_entries;
    unsigned end_min = count_indivisible(guard, flow->server, all);
    unsigned first = 0;

    while (first < all->n_entries && window_has_room(&flow->window) &&
           batch->count <= WINDOW_MESSAGES) {
        uint64_t size;
        int status;

        args->entries = all->entries + first;
        args->n_entries =
            count_entries(all, first, end_min, window_message_size(&flow->window), &size);
        status = send_message(guard, batch, &message);
        if (status != 0) {
            return status;
        }
        first += args->n_entries;
        flow->sent += args->n_entries;
        window_sent(&flow->window, size, flow->sent, guard_now(guard));
        args->prev_log_index = flow->sent;
        args->prev_log_term = all->entries[first - 1].term;
    }
    return 0;
}

static int send_entries(struct guard *guard, struct flow *flow, struct batch *batch,
                        const struct raft_message *message)
{
    struct raft_progress *progress = guard_progress_of(guard->raft, flow->server);
    const struct raft_append_entries *args = &message->append_entries;
    struct raft_message sendable = *message;
    int status;

    sendable.append_entries.n_entries = guard_count_sendable(guard, flow->server, args);
    if (args->prev_log_index != flow->sent) {
        window_forget(&flow->window);
        flow->sent = args->prev_log_index;
        flow->answered = args->prev_log_index;
    }
    status = fill_window(guard, flow, batch, &sendable);
    if (status != 0 && batch->count == 0) {
        return status;
    }
    flow->throttled = flow->sent < args->prev_log_index + args->n_entries;
    if (flow->throttled) {
        progress->state = PROGRESS_PROBE;
        progress->next_index = flow->sent + 1;
    }
    return batch->count > 0 ? 0 : send_probe(guard, flow, batch, *message);
}

int guard_send_entries(struct guard *guard, struct flow *flow, struct raft_io_send *request,
                       const struct raft_message *message, raft_io_send_cb cb)
{
    const struct raft_progress *progress = guard_progress_of(guard->raft, flow->server);
    struct batch *batch;
    int status;

    if (flow->parked_index != 0) {
        return guard_send_parked(guard, flow, message);
    }
    batch = raft_malloc(sizeof *batch);
    if (batch == NULL) {
        return RAFT_NOCONNECTION;
    }
    *batch = (struct batch){.original = request, .cb = cb};
    if (progress->state == PROGRESS_PIPELINE && message->append_entries.n_entries > 0) {
        status = send_entries(guard, flow, batch, message);
    } else {
        status = send_probe(guard, flow, batch, *message);
    }
    if (status != 0) {
        raft_free(batch);
        guard_park(guard, flow);
    }
    return status;
}

/* The sizes of compacted entries are unknown, so the window is emptied with the last entry. */
static void release_entries(struct guard *guard, struct flow *flow, raft_index last)
{
    uint64_t size = 0;

    if (flow->answered == flow->sent) {
        return;
    }
    while (flow->answered < last && flow->answered < flow->sent) {
        const struct raft_entry *entry = guard_log_entry(guard->raft, ++flow->answered);

        size += entry != NULL ? entry->buf.len : 0;
    }
    window_answered(&flow->window, flow->answered == flow->sent ? flow->window.unanswered : size,
                    flow->answered, guard_now(guard));
}

static void note_rejection(struct flow *flow, struct raft_progress *progress,
                           struct raft_append_entries_result *result)
{
    /* libraft would take the rejected heartbeat for a rejected snapshot, and send another one. It
     * ignores a rejection of any other index. */
    if (progress->state == PROGRESS_SNAPSHOT && result->rejected == progress->snapshot_index) {
        result->rejected++;
    }
    /* From this state libraft goes back to the match index in one step. */
    if (flow->throttled && progress->state == PROGRESS_PROBE) {
        progress->state = PROGRESS_PIPELINE;
    }
    flow->throttled = false;
}

void guard_note_result(struct guard *guard, raft_id server,
                       struct raft_append_entries_result *result)
{
    struct raft_progress *progress = guard_progress_of(guard->raft, server);
    struct flow *flow = guard_flow_of(guard, server);

    if (flow == NULL || result->term != flow->term) {
        return;
    }
    guard_note_heard(guard, flow);
    if (result->rejected != 0) {
        note_rejection(flow, progress, result);
        return;
    }
    /* The index 0 is the answer of guard_hear_leader(). */
    if (result->last_log_index > progress->match_index ||
        (result->last_log_index == 0 && progress->match_index > 0)) {
        flow->moved_ms = guard_now(guard);
    }
    release_entries(guard, flow, result->last_log_index);
    /* libraft itself ends probing only if the match index grows, and an empty probe may confirm an
     * index that is known already. */
    if (progress->state == PROGRESS_PROBE && result->last_log_index >= progress->next_index - 1) {
        progress->state = PROGRESS_PIPELINE;
    }
}

/* An entry cannot be divided, and may travel for longer than an election time-out. The answer
 * acknowledges no entry. It only keeps a leader in office that needs this node for its majority. */
void guard_hear_leader(struct guard *guard)
{
    struct raft *raft = guard->raft;
    struct raft_message message = {.type = RAFT_IO_APPEND_ENTRIES_RESULT,
                                   .append_entries_result = {.term = raft->current_term}};

    if (raft->state != RAFT_FOLLOWER || raft->follower_state.current_leader.id == 0 ||
        guard_now(guard) - guard->heard_ms < raft->heartbeat_timeout) {
        return;
    }
    guard->heard_ms = guard_now(guard);
    raft->election_timer_start = guard->heard_ms;
    message.server_id = raft->follower_state.current_leader.id;
    message.server_address = raft->follower_state.current_leader.address;
    (void)guard_send_own(guard, &message);
}

/* The index from which the log must continue for the follower of @flow; 0 if the follower is not
 * catching up. */
static raft_index index_needed(const struct guard *guard, const struct flow *flow)
{
    const struct raft *raft = guard->raft;
    const struct raft_progress *progress = guard_progress_of(raft, flow->server);

    if (progress == NULL || flow->term != raft->current_term) {
        return 0;
    }
    if (progress->state == PROGRESS_SNAPSHOT) {
        return progress->snapshot_index;
    }
    return flow->moved_ms != 0 && guard_now(guard) - flow->moved_ms < raft->install_snapshot_timeout
               ? progress->match_index
               : 0;
}

/* Returns true if the log has the entries from @first to @last, with at most @size_max bytes. */
static bool log_fits(const struct raft *raft, raft_index first, raft_index last, uint64_t size_max)
{
    uint64_t size = 0;

    for (raft_index i = first; i <= last && size <= size_max; i++) {
        const struct raft_entry *entry = guard_log_entry(raft, i);

        if (entry == NULL) {
            return false;
        }
        size += entry->buf.len;
    }
    return size <= size_max;
}

/* Without this, a follower would need the next snapshot as soon as it has the last one. Only the
 * log in memory is longer, because libraft sends from there. A follower that is slower than the
 * changes reaches the limit. A snapshot is then cheaper than the log. */
unsigned guard_trailing_needed(const struct guard *guard, raft_index index, uint64_t snapshot_size)
{
    const struct raft *raft = guard->raft;
    unsigned trailing = raft->snapshot.trailing;

    for (unsigned i = 0; i < NODES_MAX && guard_has(guard, GUARD_R24_SNAPSHOT_PARTS); i++) {
        raft_index needed = index_needed(guard, &guard->flows[i]);

        if (needed != 0 && needed + trailing <= index &&
            log_fits(raft, needed, index, 2 * snapshot_size + FLOW_KEPT_SIZE_EXTRA)) {
            trailing = (unsigned)(index - needed + 1);
        }
    }
    return trailing;
}
