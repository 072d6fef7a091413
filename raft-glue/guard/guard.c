/* The guard's life cycle: when libraft may run, callbacks to the rest of the node, the barrier
 * after an election, and fast fail-over. The rules for received messages are in recv.c, those
 * for sending and writing in send.c. */
#include "raft-glue/guard/guard.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/assert.h"
#include "base/number.h"
#include "raft-glue/entry/entry.h"
#include "raft-glue/guard/guard_private.h"

#define GUARD_WHY_SIZE 1024u

typedef void (*guard_end)(void *data, const char *why);

static _Noreturn __attribute__((format(printf, 3, 0))) void
end_process(const struct guard *guard, guard_end end, const char *format, va_list args)
{
    char why[GUARD_WHY_SIZE];

    (void)vsnprintf(why, sizeof why, format, args);
    end(guard->callbacks.data, why);
    base_assert_fail("the fatal callback does not return", __FILE__, __LINE__, __func__);
}

_Noreturn void guard_fail(const struct guard *guard, const char *format, ...)
{
    va_list args;

    va_start(args, format);
    end_process(guard, guard->callbacks.fatal, format, args);
}

_Noreturn void guard_restart(const struct guard *guard, const char *format, ...)
{
    const struct guard_callbacks *callbacks = &guard->callbacks;
    va_list args;

    va_start(args, format);
    end_process(guard, callbacks->restart != NULL ? callbacks->restart : callbacks->fatal, format,
                args);
}

/* GUARD_R2_OWN_TERM_FIRST.
 * What libraft does: a new leader appends no entry of its own. It also counts copies of an older
 * leader's entries as commitment, because replicationQuorum() does not check the entry's term.
 * Why that is wrong: an older entry that is on a majority may still be overwritten by a leader that
 * has a later entry in its place (Raft, figure 8). An acknowledged write would be lost. Also, until
 * an entry of its own term is committed, a leader may not know everything that was acknowledged.
 * What the rule does: a leader appends a barrier entry as soon as it is elected, and is ready when
 * the barrier is applied. In recv.c, nothing is committed by counting copies of entries of
 * older terms. They are committed together with the barrier.
 * Why that is safe: Raft's own description demands both.
 *
 * Each barrier has its own struct, because libraft keeps a pointer to it until the callback, and a
 * second election can come before that. Nothing may be submitted from this callback. If its status
 * is not 0, libraft is freeing its leader state (convert.c), but still calls itself leader. */
struct barrier {
    union {
        struct raft_barrier barrier;
        struct raft_apply command; /* from format version 2 on: an empty command with a MAC */
    } request;
    struct guard *guard;
    raft_term term;
    uint64_t number;
};

static void barrier_finish(struct barrier *barrier, int status)
{
    if (status == 0 && barrier->term == barrier->guard->raft->current_term &&
        barrier->number == barrier->guard->barrier_count) {
        barrier->guard->ready_term = barrier->term;
    }
    raft_free(barrier);
}

static void barrier_done(struct raft_barrier *request, int status)
{
    barrier_finish(request->data, status);
}

static void command_done(struct raft_apply *request, int status, void *result)
{
    (void)result;
    barrier_finish(request->data, status);
}

static int append_barrier(struct guard *guard, struct barrier *barrier)
{
    struct raft_buffer buffer;
    int status;

    if (!guard_macs_due(guard)) {
        barrier->request.barrier.data = barrier;
        return raft_barrier(guard->raft, &barrier->request.barrier, barrier_done);
    }
    buffer.len = entry_size(0, 0);
    buffer.base = raft_malloc(buffer.len + ENTRY_MAC_SIZE);
    if (buffer.base == NULL) {
        return RAFT_NOMEM;
    }
    entry_encode(NULL, 0, buffer.base, buffer.len);
    buffer.len = guard_prove(guard, buffer.base, buffer.len);
    barrier->request.command.data = barrier;
    status = raft_apply(guard->raft, &barrier->request.command, &buffer, 1, command_done);
    if (status != 0) {
        raft_free(buffer.base);
    }
    return status;
}

/* libraft has just probed the followers of a new leader, and would send them nothing more for a
 * heartbeat interval. */
static void make_sending_due(struct raft *raft)
{
    for (unsigned i = 0; i < raft->configuration.n; i++) {
        if (raft->configuration.servers[i].role == RAFT_VOTER) {
            raft->leader_state.progress[i].last_send = 0;
        }
    }
}

static void barrier_submit(struct guard *guard)
{
    struct raft *raft = guard->raft;
    struct barrier *barrier;

    if (!guard_has(guard, GUARD_R2_OWN_TERM_FIRST) || raft->state != RAFT_LEADER ||
        raft->transfer != NULL || guard->barrier_term == raft->current_term ||
        !guard_may_append(guard)) {
        return;
    }
    barrier = raft_malloc(sizeof *barrier);
    if (barrier == NULL) {
        return; /* try again after the next event */
    }
    *barrier = (struct barrier){
        .guard = guard, .term = raft->current_term, .number = ++guard->barrier_count};
    guard->barrier_term = raft->current_term;
    make_sending_due(raft);
    guard->depth++;
    if (append_barrier(guard, barrier) != 0) {
        guard->barrier_term = 0;
        raft_free(barrier);
    }
    guard->depth--;
}

static struct guard_role role_now(const struct guard *guard)
{
    const struct raft *raft = guard->raft;
    struct guard_role role = {.state = raft->state, .term = raft->current_term};

    if (raft->state == RAFT_LEADER) {
        role.leader = raft->id;
    } else if (raft->state == RAFT_FOLLOWER) {
        role.leader = raft->follower_state.current_leader.id;
    }
    role.ready = guard_leader_ready(guard);
    return role;
}

static bool role_equal(const struct guard_role *a, const struct guard_role *b)
{
    return a->state == b->state && a->term == b->term && a->leader == b->leader &&
           a->ready == b->ready;
}

/* An installed snapshot also counts. */
static void tell_applied(struct guard *guard)
{
    const struct raft *raft = guard->raft;
    raft_term term;

    if (raft->last_applied == guard->applied_told || guard->callbacks.applied == NULL) {
        return;
    }
    /* libraft sets last_stored to 0 while it installs a snapshot. That can be the first event after
     * a start, before anything was told. */
    if (raft->last_stored == 0 && guard->snapshots_inflight > 0) {
        return;
    }
    QH_ASSERT(raft->last_applied <= raft->last_stored);
    term = guard_log_term(raft, raft->last_applied);
    if (term != 0) {
        guard->applied_told = raft->last_applied;
        guard->callbacks.applied(guard->callbacks.data, raft->last_applied, term);
    }
}

static void tell(struct guard *guard)
{
    struct guard_role role;

    tell_applied(guard);

    if (guard->written_pending) {
        guard->written_pending = false;
        if (guard->callbacks.written != NULL) {
            guard->callbacks.written(guard->callbacks.data);
        }
    }
    role = role_now(guard);
    if (!role_equal(&role, &guard->role)) {
        guard->role = role;
        if (guard->callbacks.changed != NULL) {
            guard->callbacks.changed(guard->callbacks.data);
        }
    }
}

void guard_enter(struct guard *guard)
{
    guard_show_lone_vote(guard);
    guard->depth++;
}

/* libraft waits for one to two time-outs in each round of an election. With a slow disk or a
 * distant voter, this may be too short for any round to succeed. The random part stays, because two
 * candidates would otherwise split their votes again and again. */
static void wait_for_votes(const struct guard *guard)
{
    struct raft *raft = guard->raft;

    if (raft->state == RAFT_CANDIDATE &&
        raft->candidate_state.randomized_election_timeout < guard->patience_ms) {
        raft->candidate_state.randomized_election_timeout =
            guard->patience_ms +
            raft->candidate_state.randomized_election_timeout % raft->election_timeout;
    }
}

void guard_leave(struct guard *guard)
{
    QH_ASSERT(guard->depth > 0);
    guard->depth--;
    if (guard->depth > 0 || guard->closing) {
        return;
    }
    /* R4, last part: if libraft cannot handle an error, it silently turns itself off for good.
     * Nothing may be submitted to it after that. */
    if (guard_has(guard, GUARD_R4_DISK_ERROR_STOPS) && guard->raft->state == RAFT_UNAVAILABLE) {
        guard_restart(
            guard,
            "libraft has turned itself off: %s; restart this node, and if it stops again "
            "with this message remove it from the cluster and let it rejoin under a new id",
            guard->raft->errmsg[0] != '\0' ? guard->raft->errmsg : "no reason given");
    }
    wait_for_votes(guard);
    barrier_submit(guard);
    guard_tell_wanted(guard);
    tell(guard);
}

/* GUARD_R17_LONE_VOTER_NEW_TERM.
 * What libraft does: the only voter of a configuration makes itself leader without a new term,
 * because convertToCandidate() and maybeSelfElect() skip the election.
 * Why that is wrong: after a crash the voter leads the same term again. It may have sent entries of
 * this term to a node that is being added, although its own disk did not get them. It then uses
 * their indexes and term for other entries, and the two logs differ for ever without any error.
 * There is a second case: if a leader removed itself and the last node is cut off from it, both
 * lead the same term.
 * What the rule does: it gives the lone voter a new term, and stores that on the disk before
 * libraft makes the voter leader.
 * Why that is safe: this is the election that libraft skips. The only voter's vote for itself is a
 * majority. */
bool guard_is_lone_voter(const struct raft *raft)
{
    bool is_voter = false;
    unsigned voter_count = 0;

    for (unsigned i = 0; i < raft->configuration.n; i++) {
        if (raft->configuration.servers[i].role == RAFT_VOTER) {
            voter_count++;
            is_voter = is_voter || raft->configuration.servers[i].id == raft->id;
        }
    }
    return is_voter && voter_count == 1;
}

int guard_begin_term(struct guard *guard)
{
    struct raft *raft = guard->raft;
    raft_term term = raft->current_term + 1;
    int status = guard->io.set_term(&guard->io, term);

    if (status == 0) {
        raft->current_term = term;
        raft->voted_for = 0;
        status = guard->io.set_vote(&guard->io, raft->id);
    }
    if (status == 0) {
        raft->voted_for = raft->id;
    }
    return status;
}

static bool election_is_due(const struct raft *raft)
{
    return raft->state == RAFT_FOLLOWER && raft->io->time(raft->io) - raft->election_timer_start >=
                                               raft->follower_state.randomized_election_timeout;
}

/* R3, first part: a follower does not time out while its log is being written. See
 * message_timeout_now() in recv.c. A follower's tick only checks the time-out, so it can be
 * skipped. */
static bool tick_is_postponed(const struct guard *guard)
{
    return guard->restart_wanted || guard->withdrawn || guard->doubts.own != DISK_DOUBT_NONE ||
           (guard->contradicted_by != 0 && guard->raft->state != RAFT_LEADER) ||
           (guard_has(guard, GUARD_R3_NO_VOTE_UNPERSISTED) && guard->writes_inflight > 0 &&
            guard->raft->state == RAFT_FOLLOWER);
}

static bool is_voter(const struct raft *raft)
{
    for (unsigned i = 0; i < raft->configuration.n; i++) {
        if (raft->configuration.servers[i].id == raft->id) {
            return raft->configuration.servers[i].role == RAFT_VOTER;
        }
    }
    return false;
}

void guard_drop_leader(struct raft *raft)
{
    raft->follower_state.current_leader.id = 0;
    raft_free(raft->follower_state.current_leader.address);
    raft->follower_state.current_leader.address = NULL;
}

/* R18, last part; see server_to_vote() in recv.c. A server forgets a silent leader when it
 * stands for election. If it does not know that it is a voter, it never stands for election.
 * libraft would then let it follow the silent leader for ever, and refuse every candidate. */
static void forget_silent_leader(struct guard *guard)
{
    struct raft *raft = guard->raft;

    if (guard_has(guard, GUARD_R18_VOTE_AS_ASKED) && guard_has(guard, GUARD_R5_NO_GARBAGE_REPLY) &&
        election_is_due(raft) && raft->follower_state.current_leader.id != 0 && !is_voter(raft)) {
        guard_drop_leader(raft);
    }
}

/* GUARD_R22_EACH_ROUND_ASKS.
 * What libraft does: a candidate that was asked to take over and was not elected tries again with
 * ever higher terms. Each time it tells the others to leave their leader.
 * Why that is wrong: if the server was removed from the configuration in the meantime, nobody tells
 * it. It then ends every leadership in the cluster after a few seconds, for ever.
 * What the rule does: each further round of a candidate begins with a pre-vote, like that of a
 * follower. A pre-vote raises no term and does not disturb a live leader.
 * Why that is safe: a pre-vote changes nothing, and the vote after it is the usual one. */
static void ask_before_next_round(struct guard *guard)
{
    struct raft *raft = guard->raft;

    if (guard_has(guard, GUARD_R22_EACH_ROUND_ASKS) && raft->state == RAFT_CANDIDATE &&
        raft->pre_vote && !raft->candidate_state.in_pre_vote &&
        raft->io->time(raft->io) - raft->election_timer_start >=
            raft->candidate_state.randomized_election_timeout) {
        raft->candidate_state.disrupt_leader = false;
        raft->candidate_state.in_pre_vote = true;
    }
}

static void tick(struct guard *guard)
{
    struct raft *raft = guard->raft;
    int status = 0;

    if (tick_is_postponed(guard)) {
        return;
    }
    forget_silent_leader(guard);
    ask_before_next_round(guard);
    guard_discount_doubtful(guard);
    if (guard_has(guard, GUARD_R17_LONE_VOTER_NEW_TERM) && election_is_due(raft) &&
        guard_is_lone_voter(raft)) {
        status = guard_begin_term(guard);
    }
    if (status == 0) {
        guard->tick_cb(&guard->io);
    }
}

static bool stood_still(const struct guard *guard)
{
    return guard->notices_standstill && guard->ticked != 0 &&
           guard->inner->time(guard->inner) - guard->ticked >=
               number_max(GUARD_STANDSTILL_HEARTBEATS * guard->raft->heartbeat_timeout,
                          guard->standstill_ms);
}

/* libraft ticks once in each heartbeat interval, so a late tick reveals a standstill. */
static void notice_standstill(struct guard *guard)
{
    struct raft *raft = guard->raft;
    raft_time now = guard->inner->time(guard->inner);
    raft_time still_ms = now - guard->ticked;
    bool noticed = stood_still(guard);

    guard->ticked = now;
    if (!noticed) {
        return;
    }
    guard->counters.standstills++;
    if (raft->state == RAFT_LEADER) {
        guard->barrier_term = 0;
        guard->ready_term = 0;
    } else {
        raft_time heard_ms = now - raft->election_timer_start;

        raft->election_timer_start = now - (heard_ms > still_ms ? heard_ms - still_ms : 0);
    }
}

unsigned guard_write_ms(const struct guard *guard)
{
    return (unsigned)(guard->write_eighths / 8);
}

void guard_filter_pre_votes(struct guard *guard, guard_pre_vote_filter filter, void *data)
{
    guard->pre_vote_filter = filter;
    guard->pre_vote_data = data;
}

void guard_set_patience(struct guard *guard, unsigned patience_ms)
{
    guard->patience_ms = patience_ms;
}

void guard_notice_standstills(struct guard *guard)
{
    guard->notices_standstill = true;
}

void guard_allow_standstills(struct guard *guard, unsigned ms)
{
    guard->standstill_ms = ms;
}

void guard_tick(struct raft_io *inner)
{
    struct guard *guard = inner->data;

    guard_enter(guard);
    notice_standstill(guard);
    guard_tick_outgoing(guard);
    guard_tick_shared(guard);
    guard_tick_incoming(guard);
    guard_tick_standbys(guard);
    guard_tick_heartbeats(guard);
    tick(guard);
    guard_leave(guard);
    guard_tick_doubts(guard);
}

void guard_init(struct guard *guard, struct raft_io *inner, struct raft *raft, unsigned rules,
                struct guard_callbacks callbacks)
{
    QH_ASSERT(callbacks.fatal != NULL);
    memset(guard, 0, sizeof *guard);
    guard->inner = inner;
    guard->raft = raft;
    guard->rules = rules;
    guard->callbacks = callbacks;
    inner->data = guard;
    guard_io_init(guard);
}

void guard_set_key(struct guard *guard, const struct secret *key)
{
    guard_enter(guard);
    guard->key = key;
    guard_leave(guard);
}

void guard_set_outlier(struct guard *guard, bool outlier)
{
    guard_enter(guard);
    guard->outlier = outlier;
    guard_leave(guard);
}

/* GUARD_R27_SNAPSHOT_TERMS_RISE.
 * What libraft does: raft_recover() appends its configuration with term 1, whatever the entries
 * before it have. raft_uv orders snapshots by their term, and only then by their index.
 * Why that is wrong: a snapshot at this entry counts as the oldest, but the log before it is
 * removed. The survivor then sends new members a snapshot from which its log does not continue, and
 * cannot start again.
 * What the rule does: it postpones a snapshot whose term would be below that of the last one.
 * Why that is safe: a snapshot may always be postponed. The next entry has the leader's term. */
static bool would_seem_older(const struct guard *guard)
{
    const struct raft *raft = guard->raft;

    return guard_has(guard, GUARD_R27_SNAPSHOT_TERMS_RISE) &&
           guard_log_term(raft, raft->last_applied) < raft->log.snapshot.last_term;
}

bool guard_snapshot_allowed(const struct guard *guard)
{
    const struct raft *raft = guard->raft;

    if (guard->restart_wanted || would_seem_older(guard)) {
        return false;
    }
    if (guard_has(guard, GUARD_R16_TRUNCATE_SNAPSHOT) && guard->truncate_pending) {
        return false;
    }
    return !guard_has(guard, GUARD_R10_CONFIG_ROLLBACK_RESTARTS) ||
           (raft->configuration_uncommitted_index == 0 &&
            !guard_log_has_change(raft, raft->last_applied + 1));
}

bool guard_leader_ready(const struct guard *guard)
{
    return guard->raft->state == RAFT_LEADER &&
           (!guard_has(guard, GUARD_R2_OWN_TERM_FIRST) ||
            (guard->ready_term == guard->raft->current_term && !stood_still(guard)));
}

uint64_t guard_bytes_inflight(const struct guard *guard)
{
    return guard->bytes_inflight;
}

/* Only while R5 is on, because libraft sends a later answer to the leader that it knows, without
 * checking that it knows one. */
bool guard_forget_leader(struct guard *guard, raft_id server)
{
    struct raft *raft = guard->raft;

    if (guard->depth > 0 || guard->closing || server == 0 ||
        !guard_has(guard, GUARD_R5_NO_GARBAGE_REPLY) || raft->state != RAFT_FOLLOWER ||
        raft->follower_state.current_leader.id != server) {
        return false;
    }
    guard_enter(guard);
    guard_drop_leader(raft);
    guard_leave(guard);
    return true;
}

/* Returns true if this node may ask for votes now. A candidate may ask again, because that begins
 * with a pre-vote (R22). */
static bool may_ask(const struct guard *guard)
{
    const struct raft *raft = guard->raft;

    if (raft->state == RAFT_CANDIDATE) {
        return raft->pre_vote && guard_has(guard, GUARD_R22_EACH_ROUND_ASKS);
    }
    return raft->state == RAFT_FOLLOWER && raft->follower_state.current_leader.id == 0;
}

bool guard_may_campaign(const struct guard *guard)
{
    return guard->depth == 0 && !guard->closing && guard->tick_cb != NULL && may_ask(guard) &&
           guard->writes_inflight == 0 && !guard->restart_wanted && guard->contradicted_by == 0 &&
           !guard->withdrawn && guard->doubts.own == DISK_DOUBT_NONE && is_voter(guard->raft);
}

/* The election starts like one after a time-out, with a pre-vote. Term and vote do not change until
 * a majority has agreed. */
bool guard_campaign(struct guard *guard)
{
    struct raft *raft = guard->raft;

    if (!guard_may_campaign(guard)) {
        return false;
    }
    guard_enter(guard);
    raft->election_timer_start =
        raft->io->time(raft->io) - (raft->state == RAFT_CANDIDATE
                                        ? raft->candidate_state.randomized_election_timeout
                                        : raft->follower_state.randomized_election_timeout);
    tick(guard);
    guard_leave(guard);
    return raft->state != RAFT_FOLLOWER;
}
