/* GUARD_R28_DOUBTFUL_NODES, at the node itself. doubt.h has the overview.
 * What libraft does: it assumes that no server ever forgets an entry, a term or a vote.
 * Why that is wrong: a machine that is restored from a backup has forgotten all three. It can elect
 * a leader that lacks committed entries, or a second leader in a term.
 * What the rule does: such a node is doubtful, and counts in no majority. It asks all members for
 * their state. Its doubt ends when it has applied the log of a ready leader, and a majority of the
 * voters without it has answered with no later term.
 * Why that is safe: that majority shares a voter with every majority that has counted the earlier
 * start, so the leader has all entries that the earlier start has helped to commit. A candidate of
 * a later term may still hold a forgotten vote. Each voter that has not answered is therefore
 * fenced off by the majority (suspect.c), and cannot win that term any more. In all other terms the
 * leader's barrier keeps this node from voting for anybody who lacks it. */
#include "raft-glue/guard/doubt.h"

#include <string.h>

#include "base/number.h"
#include "raft-glue/guard/guard_private.h"
#include "raft-glue/guard/members.h"

#define PATIENCE_TIMEOUTS 2u /* election time-outs, until a voter counts as absent */

static bool is_doubtful(const struct guard *guard)
{
    return guard->doubts.own != DISK_DOUBT_NONE;
}

static bool is_keyless(const struct guard *guard, raft_id server)
{
    return guard->callbacks.is_keyless != NULL &&
           guard->callbacks.is_keyless(guard->callbacks.data, server);
}

void guard_init_doubt(struct guard *guard, struct doubt_ops ops, enum disk_doubt own)
{
    guard->doubts.ops = ops;
    guard->doubts.own = guard_uses_doubts(guard) ? own : DISK_DOUBT_NONE;
}

/* ---- what a doubtful node may do ---- */

/* The partner has every committed entry, so the entries that only this node has do not matter. This
 * node cannot stand, and a refusal for its longer log would leave the pair without a leader. */
static bool prepare_vote(const struct guard *guard, struct raft_request_vote *request)
{
    const struct raft *raft = guard->raft;

    if (request->last_log_index < raft->commit_index ||
        request->last_log_term < guard_log_term(raft, raft->commit_index)) {
        return false;
    }
    request->last_log_index = guard_log_last(raft);
    request->last_log_term = guard_log_term(raft, request->last_log_index);
    return true;
}

/* A leader that does not know of the doubt would count this node's answers as contact. */
static bool knows_doubt(const struct guard *guard, raft_id leader)
{
    const struct doubt_ops *ops = &guard->doubts.ops;
    const struct doubt_peer *peer = guard_find_peer(guard, leader);

    return peer != NULL && peer->knows && ops->reads(ops->data, leader);
}

bool guard_doubt_allows_message(const struct guard *guard, struct raft_message *message)
{
    if (!is_doubtful(guard)) {
        return true;
    }
    if (message->type == RAFT_IO_APPEND_ENTRIES || message->type == RAFT_IO_INSTALL_SNAPSHOT) {
        return knows_doubt(guard, message->server_id);
    }
    return message->type == RAFT_IO_REQUEST_VOTE && message->server_id == guard->doubts.partner &&
           prepare_vote(guard, &message->request_vote);
}

bool guard_cap_doubtful_ack(const struct guard *guard, struct raft_message *message)
{
    struct raft_append_entries_result *result = &message->append_entries_result;

    if (!is_doubtful(guard) || message->type != RAFT_IO_APPEND_ENTRIES_RESULT ||
        result->rejected != 0 || message->server_id == guard->doubts.partner) {
        return false;
    }
    result->last_log_index = number_min(result->last_log_index, guard->raft->commit_index);
    return true;
}

/* A node may restart while it catches up through a membership in which it was the only voter.
 * libraft would then make it the leader at once. */
void guard_hide_lone_vote(struct guard *guard)
{
    if (is_doubtful(guard) && guard_is_lone_voter(guard->raft)) {
        members_find(guard->raft, guard->raft->id)->role = RAFT_SPARE;
        guard->doubts.vote_hidden = true;
    }
}

void guard_show_lone_vote(struct guard *guard)
{
    if (guard->doubts.vote_hidden) {
        members_find(guard->raft, guard->raft->id)->role = RAFT_VOTER;
        guard->doubts.vote_hidden = false;
    }
}

/* ---- rounds ---- */

static void begin_round(struct guard *guard)
{
    struct doubts *doubts = &guard->doubts;
    uint64_t membership = guard_hash_membership(guard->raft);

    if (membership != doubts->round.membership) {
        doubts->partner = 0;
    }
    doubts->round = (struct doubt_round){.token = guard_draw_token(guard),
                                         .began_ms = guard_now(guard),
                                         .term = guard->raft->current_term,
                                         .membership = membership};
    doubts->repeat_ms = 0;
    for (unsigned i = 0; i < doubts->peer_count; i++) {
        doubts->peers[i].answered = false;
    }
}

/* The table also has a leader that this node's old membership lacks. */
void guard_send_questions(const struct guard *guard)
{
    const struct raft_configuration *configuration = &guard->raft->configuration;
    const struct doubts *doubts = &guard->doubts;
    struct doubt_frame question;

    if (doubts->round.token == 0) {
        return;
    }
    question = guard_make_frame(guard, DOUBT_QUESTION, doubts->round.token);
    question.absent_count = doubts->round.absent_count;
    for (unsigned i = 0; i < question.absent_count; i++) {
        question.absent[i] = doubts->round.absent[i];
    }
    for (unsigned i = 0; i < configuration->n; i++) {
        guard_send_frame(guard, configuration->servers[i].id, question);
    }
    for (unsigned i = 0; i < doubts->peer_count; i++) {
        if (members_find(guard->raft, doubts->peers[i].id) == NULL) {
            guard_send_frame(guard, doubts->peers[i].id, question);
        }
    }
}

/* Returns NULL unless @server has answered in this round, and its word counts. */
static const struct doubt_state *find_answer(const struct guard *guard, raft_id server)
{
    const struct doubt_peer *peer = guard_find_peer(guard, server);

    return peer != NULL && peer->answered && peer->answer.doubt == DISK_DOUBT_NONE &&
                   !guard_is_doubtful(guard, server)
               ? &peer->answer
               : NULL;
}

/* ---- the pair ---- */

static bool is_ahead(const struct doubt_state *state, const struct doubt_state *other)
{
    return state->last_term != other->last_term ? state->last_term > other->last_term
                                                : state->last_index > other->last_index;
}

/* A leader counts a new voter as soon as its own log has the promotion. It can then commit earlier
 * entries with a member that never learns of its vote. So each entry that the partner lacks may be
 * committed, whatever membership @member reports. */
static bool may_have_voted(const struct doubt_state *member, const struct doubt_state *partner)
{
    return member->last_index > partner->applied_index &&
           (is_ahead(member, partner) || !member->settled ||
            member->membership != partner->membership);
}

/* If this node was the last leader, its earlier start may have promoted a member without the other
 * voter's knowledge, and committed entries with that member alone. */
static bool none_was_promoted(const struct guard *guard, const struct doubt_state *partner)
{
    const struct raft_configuration *configuration = &guard->raft->configuration;

    for (unsigned i = 0; i < configuration->n && !partner->led_last; i++) {
        const struct doubt_state *answer = find_answer(guard, configuration->servers[i].id);

        if (configuration->servers[i].role != RAFT_VOTER &&
            (answer == NULL || may_have_voted(answer, partner))) {
            return false;
        }
    }
    return true;
}

static bool is_voter(const struct raft *raft, raft_id id)
{
    const struct raft_server *server = members_find(raft, id);

    return server != NULL && server->role == RAFT_VOTER;
}

static bool is_in_pair(const struct raft *raft)
{
    return members_count_voters(raft) == 2 && is_voter(raft, raft->id);
}

/* Every majority of a pair includes the other voter. It therefore has all committed entries, and
 * knows every term that had a leader. That stays true, so a partner outlasts its round. */
static void judge_partner(struct guard *guard, raft_id server)
{
    const struct raft *raft = guard->raft;
    const struct doubt_state *answer = find_answer(guard, server);

    if (!is_doubtful(guard) || !is_in_pair(raft) || !is_voter(raft, server)) {
        return;
    }
    if (answer == NULL || !answer->settled || answer->membership != guard_hash_membership(raft) ||
        answer->last_index < raft->commit_index) {
        guard->doubts.partner = 0;
    } else if (none_was_promoted(guard, answer)) {
        guard->doubts.partner = server;
    }
}

/* ---- the end of the doubt ---- */

static bool has_caught_up(const struct guard *guard)
{
    const struct doubt_round *round = &guard->doubts.round;

    if (guard->raft->state == RAFT_LEADER) {
        return !is_doubtful(guard) && guard_leader_ready(guard);
    }
    return round->leader != 0 && find_answer(guard, round->leader) != NULL &&
           guard->match >= round->target && guard->raft->last_applied >= round->target;
}

struct tally {
    unsigned confirmed_count;
    unsigned absent_count;
    raft_id absent[NODES_MAX];
    bool unfenced; /* The questions of this round do not name all absent voters. */
};

static bool is_fenced(const struct doubt_round *round, raft_id server)
{
    for (unsigned i = 0; i < round->absent_count; i++) {
        if (round->absent[i] == server) {
            return true;
        }
    }
    return false;
}

static void count_answers(const struct guard *guard, struct tally *tally)
{
    const struct raft *raft = guard->raft;

    for (unsigned i = 0; i < raft->configuration.n && i < NODES_MAX; i++) {
        raft_id id = raft->configuration.servers[i].id;
        const struct doubt_state *answer = find_answer(guard, id);

        if (raft->configuration.servers[i].role != RAFT_VOTER || id == raft->id) {
            continue;
        }
        if (answer != NULL && answer->term <= raft->current_term) {
            tally->confirmed_count++;
        } else {
            tally->absent[tally->absent_count++] = id;
            tally->unfenced = tally->unfenced || !is_fenced(&guard->doubts.round, id);
        }
    }
}

static void end_doubt(struct guard *guard)
{
    struct doubts *doubts = &guard->doubts;
    bool was_doubtful = is_doubtful(guard);

    doubts->own = DISK_DOUBT_NONE;
    doubts->round = (struct doubt_round){0};
    doubts->partner = 0;
    if (was_doubtful) {
        doubts->ops.unmark(doubts->ops.data);
        guard->raft->election_timer_start = guard_now(guard);
    }
    for (unsigned i = 0; i < doubts->peer_count; i++) {
        doubts->peers[i].accepted = true;
        guard_send_frame(guard, doubts->peers[i].id, guard_make_frame(guard, DOUBT_NEWS, 0));
    }
}

static void judge_round(struct guard *guard)
{
    const struct raft *raft = guard->raft;
    struct doubt_round *round = &guard->doubts.round;
    struct tally tally = {0};

    if (round->term != raft->current_term || round->membership != guard_hash_membership(raft)) {
        begin_round(guard);
        return;
    }
    if (!has_caught_up(guard) || guard_log_has_change(raft, raft->last_applied + 1)) {
        return;
    }
    count_answers(guard, &tally);
    if (tally.confirmed_count <= (is_in_pair(raft) ? 0 : members_count_voters(raft) / 2)) {
        return;
    }
    if (!tally.unfenced) {
        end_doubt(guard);
    } else if (guard_now(guard) - round->began_ms >=
                   (raft_time)PATIENCE_TIMEOUTS * raft->election_timeout &&
               tally.absent_count <= DOUBT_FRAME_ABSENT_MAX) {
        begin_round(guard);
        round->absent_count = tally.absent_count;
        memcpy(round->absent, tally.absent, tally.absent_count * sizeof *tally.absent);
    }
}

/* ---- events ---- */

static void become_doubtful(struct guard *guard, enum disk_doubt cause)
{
    struct doubts *doubts = &guard->doubts;

    doubts->own = cause;
    for (unsigned i = 0; i < doubts->peer_count; i++) {
        doubts->peers[i].knows = false;
    }
    begin_round(guard);
    guard_step_down(guard, 0);
}

void guard_doubt_self(struct guard *guard, enum disk_doubt cause, uint64_t known_count)
{
    const struct doubt_ops *ops = &guard->doubts.ops;

    if (guard_uses_doubts(guard) && !is_doubtful(guard) && !guard_is_lone_voter(guard->raft)) {
        become_doubtful(guard, cause);
        (void)ops->mark(ops->data, cause, known_count);
    }
}

/* Nobody could ever end the doubt of the only voter, so its peers just go on refusing it. */
void guard_hear_suspicion(struct guard *guard, struct doubt_peer *peer,
                          const struct doubt_frame *frame)
{
    struct doubts *doubts = &guard->doubts;
    bool believed = !is_keyless(guard, peer->id);

    /* The peer may have talked to another start of this node since its last answer. */
    if (frame->token != peer->accusal) {
        peer->accusal = frame->token;
        peer->accepted = peer->answered = false;
        doubts->round.leader = doubts->round.leader != peer->id ? doubts->round.leader : 0;
        doubts->partner = doubts->partner != peer->id ? doubts->partner : 0;
    }
    if (!peer->accepted && !is_doubtful(guard) && !guard_is_lone_voter(guard->raft)) {
        if (believed) {
            become_doubtful(guard, frame->cause);
        } else if (doubts->round.token == 0) {
            begin_round(guard);
        }
    }
    if (!peer->accepted && is_doubtful(guard)) {
        peer->accepted =
            doubts->ops.mark(doubts->ops.data, doubts->own, believed ? frame->start_count : 0);
    }
    if (peer->accepted) {
        guard_send_frame(guard, peer->id, guard_make_frame(guard, DOUBT_ACCEPTED, frame->token));
    }
}

/* The target is the leader's first answer, because a later one would move with its log. */
void guard_hear_answer(struct guard *guard, struct doubt_peer *peer,
                       const struct doubt_frame *frame)
{
    struct doubt_round *round = &guard->doubts.round;

    if (round->token == 0 || frame->token != round->token || peer->cause != DISK_DOUBT_NONE) {
        return;
    }
    peer->knows = peer->answered = true;
    peer->answer = frame->state;
    if (round->leader == 0 && frame->state.ready && frame->state.term == round->term &&
        !is_keyless(guard, peer->id)) {
        round->leader = peer->id;
        round->target = frame->state.last_index;
    }
    judge_partner(guard, peer->id);
}

/* libraft gets no ticks, so the silence of a leader is noticed here. */
void guard_tick_own_doubt(struct guard *guard)
{
    const struct raft *raft = guard->raft;

    if (is_doubtful(guard)) {
        guard_step_down(guard, 0);
        if (guard_now(guard) - raft->election_timer_start >= raft->election_timeout) {
            (void)guard_forget_leader(guard, guard->role.leader);
        }
        if (guard->doubts.round.token == 0) {
            begin_round(guard);
        }
    }
    if (guard->doubts.round.token != 0) {
        judge_round(guard);
    }
}
