/* The guard's rules for what libraft sends and writes. */
#include <string.h>

#include "base/assert.h"
#include "base/clock.h"
#include "raft-glue/guard/doubt.h"
#include "raft-glue/guard/guard_private.h"

static struct guard *guard_of(struct raft_io *io)
{
    return io->impl;
}

/* Copy the inner error message. */
static int status_from_inner(struct guard *guard, int status)
{
    if (status != 0) {
        memcpy(guard->io.errmsg, guard->inner->errmsg, sizeof guard->io.errmsg);
    }
    return status;
}

/* libraft's own table of messages ends at 18. */
static const char *status_text(int status)
{
    return status == RAFT_NOSPACE ? "no space left on the disk" : raft_strerror(status);
}

/* End the process because a disk operation failed with libraft's code @status (R4). */
static _Noreturn void guard_fail_disk(const struct guard *guard, const char *operation, int status)
{
    const char *detail = guard->inner->errmsg;

    if (status == RAFT_NOMEM) {
        guard_restart(
            guard,
            "%s failed: out of memory; this node stops before it can contradict its disk, "
            "and starts again (nothing that it acknowledged is lost)",
            operation);
    }
    if (status == RAFT_TOOMANY) { /* raft_uv calls io_setup(2) for each new segment */
        guard_restart(guard,
                      "%s failed: other programs have used up the kernel's asynchronous I/O; raise "
                      "sysctl fs.aio-max-nr (nothing that this node acknowledged is lost)",
                      operation);
    }
    guard_fail(
        guard,
        "%s failed: %s%s%s; this node stops before it can contradict its disk: free space or "
        "check the disk, then restart it (nothing that it acknowledged is lost)",
        operation, status_text(status), detail[0] != '\0' ? ": " : "", detail);
}

/* GUARD_R4_DISK_ERROR_STOPS.
 * What libraft does: after a failed write, the leader cuts its log, stays leader, and uses the same
 * index and term for other entries. A second failure makes a count underflow, and libraft crashes.
 * A follower keeps entries in memory that its disk does not have. If storing a term or a vote
 * fails, libraft continues as if it had been stored.
 * Why that is wrong: the logs differ silently.
 * What the rule does: the process ends before libraft learns of the failure. In a node, the spool
 * holds failed writes (io/log_spool.h), so only a lack of memory for a request comes here.
 * Why that is safe: Raft expects a node that cannot write to crash. This node has not acknowledged
 * the entries that it was writing. One case is not covered: raft_uv does not report a truncation
 * that fails after it was accepted. The next start refuses the segments that this leaves. */
static int disk_result(struct guard *guard, const char *operation, int status)
{
    if (status != 0 && !guard->closing && guard_has(guard, GUARD_R4_DISK_ERROR_STOPS)) {
        guard_fail_disk(guard, operation, status);
    }
    return status_from_inner(guard, status);
}

static int io_init(struct raft_io *io, raft_id id, const char *address)
{
    struct guard *guard = guard_of(io);

    return status_from_inner(guard, guard->inner->init(guard->inner, id, address));
}

static void closed(struct raft_io *inner)
{
    struct guard *guard = inner->data;

    guard->close_cb(&guard->io); /* may free the guard */
}

static void io_close(struct raft_io *io, raft_io_close_cb cb)
{
    struct guard *guard = guard_of(io);

    guard->closing = true;
    guard->close_cb = cb;
    for (unsigned i = 0; i < NODES_MAX; i++) {
        guard_end_outgoing(&guard->flows[i]);
    }
    guard_answer_waiters(guard, RAFT_CANCELED);
    raft_free(guard->incoming.base);
    guard->incoming = (struct flow_incoming){0};
    guard->inner->close(guard->inner, closed);
}

static int io_load(struct raft_io *io, raft_term *term, raft_id *voted_for,
                   struct raft_snapshot **snapshot, raft_index *start_index,
                   struct raft_entry *entries[], size_t *n_entries)
{
    struct guard *guard = guard_of(io);
    int status = guard->inner->load(guard->inner, term, voted_for, snapshot, start_index, entries,
                                    n_entries);

    if (status == 0) {
        guard->term = *term;
        guard->vote = *voted_for;
    }
    return status_from_inner(guard, status);
}

/* libraft has its configuration now, and makes a lone voter leader right after this (R17). */
static int io_start(struct raft_io *io, unsigned msecs, raft_io_tick_cb tick, raft_io_recv_cb recv)
{
    struct guard *guard = guard_of(io);

    guard->tick_cb = tick;
    guard->recv_cb = recv;
    guard_hide_lone_vote(guard);
    if (guard_has(guard, GUARD_R17_LONE_VOTER_NEW_TERM) && guard_is_lone_voter(guard->raft)) {
        int status = guard_begin_term(guard);

        if (status != 0) {
            return status;
        }
    }
    return status_from_inner(guard,
                             guard->inner->start(guard->inner, msecs, guard_tick, guard_recv));
}

static int io_bootstrap(struct raft_io *io, const struct raft_configuration *configuration)
{
    struct guard *guard = guard_of(io);

    return status_from_inner(guard, guard->inner->bootstrap(guard->inner, configuration));
}

static int io_recover(struct raft_io *io, const struct raft_configuration *configuration)
{
    struct guard *guard = guard_of(io);

    return status_from_inner(guard, guard->inner->recover(guard->inner, configuration));
}

static void tell_vote(const struct guard *guard)
{
    if (guard->callbacks.voted != NULL) {
        guard->callbacks.voted(guard->callbacks.data, guard->term, guard->vote);
    }
}

static int io_set_term(struct raft_io *io, raft_term term)
{
    struct guard *guard = guard_of(io);
    int status = guard->inner->set_term(guard->inner, term);

    if (status == 0) {
        if (term != guard->term) {
            guard->match = 0;
        }
        guard->term = term;
        guard->vote = 0;
        tell_vote(guard);
    }
    return disk_result(guard, "writing the term to the disk", status);
}

/* R6, last resort; see message_request_vote() in recv.c. */
static int io_set_vote(struct raft_io *io, raft_id server_id)
{
    struct guard *guard = guard_of(io);
    int status;

    if (guard_has(guard, GUARD_R6_ONE_VOTE_A_TERM) && guard->vote != 0 &&
        guard->vote != server_id) {
        guard_restart(guard,
                      "libraft was about to vote for %llu in term %llu after its vote for %llu; "
                      "restart this node (nothing is lost, and no repair is needed)",
                      server_id, guard->term, guard->vote);
    }
    status = guard->inner->set_vote(guard->inner, server_id);
    if (status == 0) {
        guard->vote = server_id;
        tell_vote(guard);
    }
    return disk_result(guard, "writing the vote to the disk", status);
}

/* libraft accepted the message that it is processing. Up to the last index of the message, this log
 * is equal to the leader's. */
static void note_accepted(struct guard *guard)
{
    if (guard->receiving && guard->pending_term == guard->term &&
        guard->pending_match > guard->match) {
        guard->match = guard->pending_match;
    }
}

/* GUARD_R1_ACK_ONLY_VERIFIED.
 * What libraft does: a follower acknowledges the end of its log, even if that has entries of a dead
 * leader that were never compared with the present leader's. The leader counts them.
 * Why that is wrong: the leader reports a write as committed that is only on its own disk.
 * What the rule does: it remembers the highest index that a message of the current term's leader
 * has verified, and lowers acknowledgements to it.
 * Why that is safe: an acknowledgement may always be lower than the truth. */
static bool cap_ack(struct guard *guard, struct raft_message *message)
{
    struct raft_append_entries_result *result = &message->append_entries_result;

    if (!guard_has(guard, GUARD_R1_ACK_ONLY_VERIFIED) ||
        message->type != RAFT_IO_APPEND_ENTRIES_RESULT || result->rejected != 0) {
        return false;
    }
    note_accepted(guard);
    if (result->last_log_index <= guard->match) {
        return false;
    }
    result->last_log_index = guard->match;
    guard->counters.acks_capped++;
    return true;
}

/* GUARD_R14_PREVOTE_TRUE_TERM.
 * What libraft does: it answers a pre-vote with the term of the request and not with its own.
 * Why that is wrong: a candidate with the longer log, whose term is at least two behind, never
 * learns of the higher term. The other node has the higher term but the shorter log. Neither of
 * them can win, and two connected nodes of three stay without a leader for good.
 * What the rule does: a refusal contains this node's term if that is higher.
 * Why that is safe: with every other answer, Raft also tells a node of higher terms. */
static bool correct_prevote(struct guard *guard, struct raft_message *message)
{
    struct raft_request_vote_result *result = &message->request_vote_result;

    if (!guard_has(guard, GUARD_R14_PREVOTE_TRUE_TERM) ||
        message->type != RAFT_IO_REQUEST_VOTE_RESULT || result->pre_vote != raft_tribool_true ||
        result->vote_granted || guard->raft->current_term <= result->term) {
        return false;
    }
    result->term = guard->raft->current_term;
    guard->counters.prevotes_corrected++;
    return true;
}

/* GUARD_R5_NO_GARBAGE_REPLY.
 * What libraft does: when a write finishes, it answers the leader that it knows. By then it may
 * know none, or it may be candidate or leader itself, with other data in the same memory (a union).
 * Also, if an answer to entries cannot be sent, it frees the entries twice.
 * Why that is wrong: memory is corrupted, or a null pointer is dereferenced.
 * What the rule does: it drops such an answer. An answer that could not be sent counts as sent and
 * lost.
 * Why that is safe: dropping a message is always safe. */
static bool is_garbage(const struct guard *guard, const struct raft_message *message)
{
    return guard_has(guard, GUARD_R5_NO_GARBAGE_REPLY) &&
           (message->server_id == 0 || message->server_address == NULL ||
            (message->type == RAFT_IO_APPEND_ENTRIES_RESULT && !guard->receiving &&
             guard->raft->state != RAFT_FOLLOWER));
}

static int send_failed(struct guard *guard, struct raft_io_send *request,
                       const struct raft_message *message, raft_io_send_cb cb, int status)
{
    if (guard_has(guard, GUARD_R5_NO_GARBAGE_REPLY) &&
        message->type == RAFT_IO_APPEND_ENTRIES_RESULT) {
        guard->counters.replies_dropped++;
        cb(request, status); /* only frees the request */
        return 0;
    }
    return status;
}

/* R19.
 * What libraft does: it sends a configuration change to the followers before the leader's own disk
 * has it.
 * Why that is wrong: if the leader then dies, the server that the change removes may be the only
 * one that has the change. By its own configuration, which is all that libraft looks at, it cannot
 * be a candidate any more. Its log is the longest, so it does not vote for the others, who need its
 * vote. There is never a leader again.
 * What the rule does: it drops such a message until the change is on this disk. The next heartbeat
 * brings the change.
 * Why that is safe: dropping a message is always safe. At worst, the return of the leader ends such
 * a state, because the leader is in the new configuration (members.h). */
static bool tells_of_unstored_change(const struct guard *guard, const struct raft_message *message)
{
    const struct raft_append_entries *args = &message->append_entries;
    raft_index stored = guard->raft->last_stored;

    if (!guard_has(guard, GUARD_R19_CHANGE_STORED_FIRST) ||
        message->type != RAFT_IO_APPEND_ENTRIES) {
        return false;
    }
    for (unsigned i = args->n_entries; i > 0 && args->prev_log_index + i > stored; i--) {
        if (args->entries[i - 1].type == RAFT_CHANGE) {
            return true;
        }
    }
    return false;
}

/* An outlier may have to lead until another node has the end of its log. */
static bool spreads_difference(const struct guard *guard, const struct raft_message *message)
{
    const struct raft_append_entries *args = &message->append_entries;

    return guard->outlier && (message->type == RAFT_IO_INSTALL_SNAPSHOT ||
                              (message->type == RAFT_IO_APPEND_ENTRIES && args->n_entries > 0 &&
                               args->prev_log_index < guard->differs_index));
}

static bool shares_snapshots(const struct guard *guard)
{
    return guard_has(guard, GUARD_R23_FLOW_CONTROL) && guard_has(guard, GUARD_R24_SNAPSHOT_PARTS);
}

static int send_inner(struct guard *guard, struct raft_io_send *request,
                      const struct raft_message *message, raft_io_send_cb cb)
{
    struct flow *flow = guard_flow_of(guard, message->server_id);

    if (flow != NULL && message->type == RAFT_IO_APPEND_ENTRIES) {
        return guard_send_entries(guard, flow, request, message, cb);
    }
    if (shares_snapshots(guard) && message->type == RAFT_IO_INSTALL_SNAPSHOT) {
        return guard_send_shared(guard, flow, request, message, cb);
    }
    if (flow != NULL && message->type == RAFT_IO_INSTALL_SNAPSHOT) {
        return guard_send_snapshot(guard, flow, request, message, cb);
    }
    return guard->inner->send(guard->inner, request, message, cb);
}

static int io_send(struct raft_io *io, struct raft_io_send *request,
                   const struct raft_message *message, raft_io_send_cb cb)
{
    struct guard *guard = guard_of(io);
    struct raft_message changed;
    int status;

    if (guard->replaying || is_garbage(guard, message) ||
        guard_suspects(guard, message->server_id)) {
        return send_failed(guard, request, message, cb, RAFT_NOCONNECTION);
    }
    /* R3, last part; see message_timeout_now() in recv.c. */
    if (guard_has(guard, GUARD_R3_NO_VOTE_UNPERSISTED) && message->type == RAFT_IO_REQUEST_VOTE &&
        guard->writes_inflight > 0) {
        guard->counters.votes_held++;
        return RAFT_NOCONNECTION;
    }
    if (spreads_difference(guard, message)) {
        return RAFT_NOCONNECTION;
    }
    if (tells_of_unstored_change(guard, message)) {
        guard->counters.changes_held++;
        return RAFT_NOCONNECTION;
    }
    changed = *message;
    if (cap_ack(guard, &changed) || correct_prevote(guard, &changed)) {
        message = &changed;
    }
    if (guard_cap_doubtful_ack(guard, &changed)) {
        message = &changed;
    }
    guard->depth++;
    status = status_from_inner(guard, send_inner(guard, request, message, cb));
    guard->depth--;
    if (status != 0) {
        return send_failed(guard, request, message, cb, status);
    }
    guard_note_told(guard, message);
    return 0;
}

static void free_request(struct raft_io_send *request, int status)
{
    (void)status;
    raft_free(request);
}

bool guard_send_own(struct guard *guard, const struct raft_message *message)
{
    struct raft_io_send *request = raft_malloc(sizeof *request);

    if (request != NULL && guard->io.send(&guard->io, request, message, free_request) != 0) {
        raft_free(request);
        return false;
    }
    return request != NULL;
}

/* A log write in progress. */
struct append {
    struct raft_io_append request;
    struct guard *guard;
    struct raft_io_append *original;
    uint64_t sequence;
    uint64_t size; /* bytes of entries */
    raft_time began;
    uint64_t began_ns; /* by the real clock, only for statistics */
};

static void append_done(struct raft_io_append *request, int status)
{
    struct append append = *(struct append *)request;
    struct guard *guard = append.guard;

    guard->writes_inflight--;
    guard->writes_finished++;
    guard->bytes_inflight -= append.size;
    guard->write_eighths +=
        guard->inner->time(guard->inner) - append.began - guard->write_eighths / 8;
    histogram_note(&guard->writes, clock_monotonic_ns() - append.began_ns);
    guard->written_size += append.size;
    if (status == 0 && guard->truncate_pending && append.sequence > guard->truncate_sequence) {
        guard->truncate_pending = false;
    }
    raft_free(request);
    (void)disk_result(guard, "writing the log to the disk", status);
    /* R10, last part; see check_rollback() in recv.c. */
    if (guard->restart_wanted && !guard->truncate_pending) {
        guard_restart(
            guard, "an unfinished membership change was withdrawn; restart this node, which then "
                   "uses the previous membership (nothing is lost, and no repair is needed)");
    }
    guard->written_pending = guard->written_pending || status == 0;
    guard_enter(guard);
    append.original->cb(append.original, status);
    guard_repeat_notice(guard);
    guard_leave(guard);
    guard_recv_takeover(guard);
}

static int io_append(struct raft_io *io, struct raft_io_append *request,
                     const struct raft_entry entries[], unsigned n, raft_io_append_cb cb)
{
    struct guard *guard = guard_of(io);
    struct append *append = raft_malloc(sizeof *append);
    int status;

    if (append == NULL) {
        return disk_result(guard, "writing the log to the disk", RAFT_NOMEM);
    }
    *append = (struct append){.guard = guard,
                              .original = request,
                              .began = guard->inner->time(guard->inner),
                              .began_ns = clock_monotonic_ns()};
    for (unsigned i = 0; i < n; i++) {
        append->size += entries[i].buf.len;
    }
    append->sequence = ++guard->append_sequence;
    request->cb = cb;
    guard->writes_inflight++;
    guard->bytes_inflight += append->size;
    guard->depth++;
    status = guard->inner->append(guard->inner, &append->request, entries, n, append_done);
    guard->depth--;
    if (status != 0) {
        guard->writes_inflight--;
        guard->bytes_inflight -= append->size;
        raft_free(append);
        return disk_result(guard, "writing the log to the disk", status);
    }
    note_accepted(guard); /* R1 */
    return 0;
}

static int io_truncate(struct raft_io *io, raft_index index)
{
    struct guard *guard = guard_of(io);

    guard->truncate_pending = true;
    guard->truncate_sequence = guard->append_sequence;
    if (guard_has(guard, GUARD_R10_CONFIG_ROLLBACK_RESTARTS) &&
        guard_log_has_change(guard->raft, index)) {
        guard->restart_wanted = true;
    }
    return disk_result(guard, "truncating the log", guard->inner->truncate(guard->inner, index));
}

/* A snapshot that is being written. */
struct put {
    struct raft_io_snapshot_put request;
    struct guard *guard;
    struct raft_io_snapshot_put *original;
    raft_index index;
    uint64_t size; /* in bytes */
    bool install;  /* it replaces the log */
};

/* R10: if an installed snapshot has replaced the entry of a configuration change, libraft forgets
 * to end the change. */
static void end_replaced_change(struct guard *guard)
{
    struct raft *raft = guard->raft;

    if (guard_has(guard, GUARD_R10_CONFIG_ROLLBACK_RESTARTS) &&
        raft->configuration_uncommitted_index != 0 &&
        guard_log_entry(raft, raft->configuration_uncommitted_index) == NULL) {
        raft->configuration_uncommitted_index = 0;
    }
}

/* libraft has replaced its log by a received snapshot, but the state machine could not be restored
 * from it. libraft would never apply anything again, without reporting it. Therefore the process
 * ends. */
static void check_restored(const struct guard *guard, raft_index index)
{
    if (guard_has(guard, GUARD_R4_DISK_ERROR_STOPS) && guard->raft->state != RAFT_UNAVAILABLE &&
        guard->raft->last_applied < index) {
        guard_fail(
            guard,
            "the snapshot of index %llu that the leader sent cannot be restored; remove this "
            "node from the cluster and let it rejoin under a new id",
            index);
    }
}

/* The disk may decline a snapshot of this node itself (io/log_spool.h). libraft then keeps its log.
 */
static bool is_postponed(bool install, int status)
{
    return !install && status == RAFT_BUSY;
}

static void put_done(struct raft_io_snapshot_put *request, int status)
{
    struct put put = *(struct put *)request;
    struct guard *guard = put.guard;
    unsigned trailing = guard->raft->snapshot.trailing;

    guard->snapshots_inflight--;
    guard->writes_inflight -= put.install;
    guard->writes_finished += put.install;
    guard->install_size = 0;
    raft_free(request);
    if (!is_postponed(put.install, status)) {
        (void)disk_result(guard, "writing a snapshot to the disk", status);
    }
    guard_enter(guard);
    if (!put.install) {
        raft_set_snapshot_trailing(guard->raft, guard_trailing_needed(guard, put.index, put.size));
    }
    put.original->cb(put.original, status);
    raft_set_snapshot_trailing(guard->raft, trailing);
    if (put.install && status == 0) {
        check_restored(guard, put.index);
        end_replaced_change(guard);
    }
    guard_leave(guard);
    guard_recv_takeover(guard);
}

/* @trailing 0 means that the snapshot came from the leader and replaces the log. R16 refuses only
 * snapshots of this node itself. libraft then releases the snapshot and takes a new one later. When
 * libraft writes a received snapshot, it has already cleared its log, so a refusal would come too
 * late. */
static int io_snapshot_put(struct raft_io *io, unsigned trailing,
                           struct raft_io_snapshot_put *request,
                           const struct raft_snapshot *snapshot, raft_io_snapshot_put_cb cb)
{
    struct guard *guard = guard_of(io);
    struct put *put;
    int status;

    /* libraft's own snapshots keep a part of the log. raft_uv would take 0 for an install, and
     * remove the whole log. The code that sets up libraft must prevent this. */
    QH_ASSERT(trailing != 0 || guard->raft->snapshot.put.data != guard->raft);
    if (guard_has(guard, GUARD_R16_TRUNCATE_SNAPSHOT) && trailing != 0 && guard->truncate_pending) {
        guard->counters.conflicts_dropped++;
        return RAFT_BUSY;
    }
    put = raft_malloc(sizeof *put);
    if (put == NULL) {
        return disk_result(guard, "writing a snapshot to the disk", RAFT_NOMEM);
    }
    *put = (struct put){
        .guard = guard, .original = request, .index = snapshot->index, .install = trailing == 0};
    for (unsigned i = 0; i < snapshot->n_bufs; i++) {
        put->size += snapshot->bufs[i].len;
    }
    request->cb = cb;
    guard->snapshots_inflight++;
    guard->writes_inflight += put->install;
    guard->depth++;
    status = guard->inner->snapshot_put(guard->inner, trailing, &put->request, snapshot, put_done);
    guard->depth--;
    if (status != 0) {
        guard->snapshots_inflight--;
        guard->writes_inflight -= put->install;
        raft_free(put);
        return is_postponed(trailing == 0, status)
                   ? status
                   : disk_result(guard, "writing a snapshot to the disk", status);
    }
    if (trailing == 0) {
        guard->install_size = snapshot->n_bufs > 0 ? snapshot->bufs[0].len : 0; /* it has one */
        note_accepted(guard);                                                   /* R1 */
    }
    return 0;
}

static int io_snapshot_get(struct raft_io *io, struct raft_io_snapshot_get *request,
                           raft_io_snapshot_get_cb cb)
{
    struct guard *guard = guard_of(io);

    return status_from_inner(guard, shares_snapshots(guard)
                                        ? guard_get_shared(guard, request, cb)
                                        : guard->inner->snapshot_get(guard->inner, request, cb));
}

static raft_time io_time(struct raft_io *io)
{
    struct guard *guard = guard_of(io);

    return guard->inner->time(guard->inner);
}

static int io_random(struct raft_io *io, int min, int max)
{
    struct guard *guard = guard_of(io);

    return guard->inner->random(guard->inner, min, max);
}

static int io_async_work(struct raft_io *io, struct raft_io_async_work *request,
                         raft_io_async_work_cb cb)
{
    struct guard *guard = guard_of(io);

    return status_from_inner(guard, guard->inner->async_work(guard->inner, request, cb));
}

/* Version 2 allows asynchronous snapshots. raft_uv has async_work(), but calls itself version 1,
 * with which libraft refuses them. */
void guard_io_init(struct guard *guard)
{
    guard->io = (struct raft_io){
        .version = 2,
        .impl = guard,
        .init = io_init,
        .close = io_close,
        .load = io_load,
        .start = io_start,
        .bootstrap = io_bootstrap,
        .recover = io_recover,
        .set_term = io_set_term,
        .set_vote = io_set_vote,
        .send = io_send,
        .append = io_append,
        .truncate = io_truncate,
        .snapshot_put = io_snapshot_put,
        .snapshot_get = io_snapshot_get,
        .time = io_time,
        .random = io_random,
        .async_work = guard->inner->async_work != NULL ? io_async_work : NULL,
    };
}
