/* R28 at the peers of a returning node: remembers what each peer had stored, suspects a peer that
 * has less, and answers its questions. doubt.h has the overview. */
#include <limits.h>

#include "base/number.h"
#include "raft-glue/guard/doubt.h"
#include "raft-glue/guard/guard_private.h"
#include "raft-glue/guard/members.h"

#define RECOVERY_TERM 1u /* The entry of a recovery has this term, wherever it is (R27). */

/* ---- the table ---- */

/* Returns the number of peers if @server is not among them. */
static unsigned find_place(const struct guard *guard, raft_id server)
{
    unsigned i = 0;

    while (i < guard->doubts.peer_count && guard->doubts.peers[i].id != server) {
        i++;
    }
    return i;
}

const struct doubt_peer *guard_find_peer(const struct guard *guard, raft_id server)
{
    unsigned place = find_place(guard, server);

    return place < guard->doubts.peer_count ? &guard->doubts.peers[place] : NULL;
}

/* At most half of a full table are members. Of the others, a suspected one goes last. */
static unsigned find_unneeded(const struct guard *guard)
{
    unsigned place = 0;

    for (unsigned i = 0; i < DOUBT_PEERS_MAX; i++) {
        if (members_find(guard->raft, guard->doubts.peers[i].id) == NULL) {
            place = i;
            if (guard->doubts.peers[i].cause == DISK_DOUBT_NONE) {
                break;
            }
        }
    }
    return place;
}

static struct doubt_peer *make_peer(struct guard *guard, raft_id server)
{
    struct doubts *doubts = &guard->doubts;
    unsigned place = find_place(guard, server);

    if (place == doubts->peer_count) {
        place = place < DOUBT_PEERS_MAX ? doubts->peer_count++ : find_unneeded(guard);
        doubts->peers[place] = (struct doubt_peer){.id = server};
    }
    return &doubts->peers[place];
}

bool guard_suspects(const struct guard *guard, raft_id server)
{
    const struct doubt_peer *peer = guard_find_peer(guard, server);

    return peer != NULL && peer->cause != DISK_DOUBT_NONE;
}

raft_index guard_known_index(const struct guard *guard, raft_id server)
{
    const struct doubt_peer *peer = guard_find_peer(guard, server);

    return peer != NULL ? peer->known.committed_index : 0;
}

raft_time guard_suspected_ms(const struct guard *guard, raft_id server)
{
    const struct doubt_peer *peer = guard_find_peer(guard, server);

    return peer != NULL && peer->cause != DISK_DOUBT_NONE ? guard_now(guard) - peer->suspected_ms
                                                          : 0;
}

bool guard_is_doubtful(const struct guard *guard, raft_id server)
{
    const struct doubt_peer *peer = guard_find_peer(guard, server);

    if (server == guard->raft->id) {
        return guard->doubts.own != DISK_DOUBT_NONE;
    }
    return peer != NULL &&
           (peer->cause != DISK_DOUBT_NONE || guard_now(guard) < peer->doubt_end_ms);
}

/* ---- frames ---- */

/* The random half keeps the tokens of two starts apart. */
uint64_t guard_draw_token(struct guard *guard)
{
    return (uint64_t)guard->inner->random(guard->inner, 1, INT_MAX) << 32 |
           ++guard->doubts.token_count;
}

/* The finalizer of splitmix64 mixes each member, so the order does not matter. */
uint64_t guard_hash_membership(const struct raft *raft)
{
    uint64_t hash = 0;

    for (unsigned i = 0; i < raft->configuration.n; i++) {
        const struct raft_server *server = &raft->configuration.servers[i];
        uint64_t value = server->id + 0x9e3779b97f4a7c15u * (uint64_t)(server->role + 1);

        value = (value ^ value >> 30) * 0xbf58476d1ce4e5b9u;
        value = (value ^ value >> 27) * 0x94d049bb133111ebu;
        hash += value ^ value >> 31;
    }
    return hash;
}

struct doubt_frame guard_make_frame(const struct guard *guard, enum doubt_kind kind, uint64_t token)
{
    const struct raft *raft = guard->raft;
    raft_index last = guard_log_last(raft);
    raft_term last_term = guard_log_term(raft, last);

    return (struct doubt_frame){
        .kind = kind,
        .token = token,
        .state = {.doubt = guard->doubts.own,
                  .ready = guard_leader_ready(guard),
                  .settled = !guard_log_has_change(raft, raft->commit_index + 1),
                  .led_last = guard->vote == raft->id && guard->term == last_term,
                  .term = guard->term,
                  .vote = guard->vote,
                  .last_index = last,
                  .last_term = last_term,
                  .applied_index = raft->last_applied,
                  .membership = guard_hash_membership(raft)}};
}

struct doubt_frame guard_greeting(const struct guard *guard)
{
    return guard_make_frame(guard, DOUBT_GREETING, 0);
}

void guard_send_frame(const struct guard *guard, raft_id server, struct doubt_frame frame)
{
    const struct doubt_ops *ops = &guard->doubts.ops;

    if (server != guard->raft->id && ops->reads(ops->data, server)) {
        ops->send(ops->data, server, &frame);
    }
}

/* The leader has the acknowledgements. The news lets the other members notice a rollback too, in
 * case the leader restarts meanwhile. */
static void tick_news(struct guard *guard)
{
    const struct raft *raft = guard->raft;
    struct doubts *doubts = &guard->doubts;
    struct doubt_frame news;

    if (raft->state != RAFT_FOLLOWER || guard->role.leader == 0 ||
        raft->last_applied == doubts->news_index || guard_now(guard) < doubts->news_ms) {
        return;
    }
    doubts->news_index = raft->last_applied;
    doubts->news_ms = guard_now(guard) + DOUBT_NEWS_MS;
    news = guard_make_frame(guard, DOUBT_NEWS, 0);
    for (unsigned i = 0; i < raft->configuration.n; i++) {
        if (raft->configuration.servers[i].id != guard->role.leader) {
            guard_send_frame(guard, raft->configuration.servers[i].id, news);
        }
    }
}

/* ---- what a peer had stored ---- */

/* Returns false if @term is older than the known one. */
static bool note_term(struct doubt_known *known, raft_term term)
{
    if (term > known->term) {
        *known = (struct doubt_known){.term = term, .committed_index = known->committed_index};
    }
    return term == known->term;
}

static void note_vote(struct doubt_known *known, raft_term term, raft_id vote)
{
    if (note_term(known, term)) {
        known->vote = vote;
    }
}

static void note_ack(const struct raft *raft, struct doubt_known *known,
                     const struct raft_append_entries_result *result)
{
    raft_index index = number_min(result->last_log_index, guard_log_last(raft));

    if (raft->state != RAFT_LEADER || result->term != raft->current_term || result->rejected != 0 ||
        index == 0) {
        return;
    }
    known->committed_index =
        number_max(known->committed_index, number_min(index, raft->commit_index));
    if (note_term(known, result->term) && index > known->acked_index) {
        known->acked_index = index;
        known->acked_term = guard_log_term(raft, index);
    }
}

/* Only messages that need the sender's disk count. A leader commits nothing that its own disk
 * lacks (R15). */
static void note_message(struct guard *guard, struct doubt_known *known,
                         const struct raft_message *message)
{
    const struct raft_request_vote_result *vote = &message->request_vote_result;

    if (message->type == RAFT_IO_APPEND_ENTRIES) {
        note_vote(known, message->append_entries.term, message->server_id);
        known->committed_index =
            number_max(known->committed_index, message->append_entries.leader_commit);
    } else if (message->type == RAFT_IO_APPEND_ENTRIES_RESULT) {
        note_ack(guard->raft, known, &message->append_entries_result);
    } else if (message->type == RAFT_IO_REQUEST_VOTE_RESULT && vote->vote_granted &&
               vote->pre_vote == raft_tribool_false) {
        note_vote(known, vote->term, guard->raft->id);
    }
}

bool guard_sender_counts(struct guard *guard, const struct raft_message *message)
{
    struct doubt_peer *peer;

    if (!guard_uses_doubts(guard)) {
        return true;
    }
    peer = make_peer(guard, message->server_id);
    if (peer->cause != DISK_DOUBT_NONE) {
        return false;
    }
    note_message(guard, &peer->known, message);
    return true;
}

/* A leader of a later term may replace acknowledged entries, unless they are committed. */
static enum disk_doubt find_loss(const struct doubt_known *known, const struct doubt_state *state)
{
    bool lacks_acked = state->last_index < known->acked_index ||
                       (state->last_term < known->acked_term && state->last_term != RECOVERY_TERM);

    if (state->last_index < known->committed_index || (state->term <= known->term && lacks_acked)) {
        return DISK_DOUBT_LOG;
    }
    if (state->term < known->term ||
        (state->term == known->term && known->vote != 0 && state->vote != known->vote)) {
        return DISK_DOUBT_STARTS;
    }
    return DISK_DOUBT_NONE;
}

/* ---- suspicions ---- */

/* As leader, stop counting what @server has acknowledged, and find the end of its log again. */
static void forget_acks(struct guard *guard, raft_id server)
{
    struct raft_progress *progress = guard_progress_of(guard->raft, server);
    struct flow *flow = guard_flow_of(guard, server);

    if (progress == NULL) {
        return;
    }
    progress->match_index = 0;
    if (progress->state != PROGRESS_SNAPSHOT) {
        progress->state = PROGRESS_PROBE;
        progress->next_index = guard_log_last(guard->raft) + 1;
    }
    if (flow != NULL) {
        flow->throttled = false;
    }
}

static void send_suspicion(const struct guard *guard, const struct doubt_peer *peer)
{
    struct doubt_frame frame = guard_make_frame(guard, DOUBT_SUSPICION, peer->suspicion);

    frame.cause = peer->cause;
    guard_send_frame(guard, peer->id, frame);
}

void guard_suspect(struct guard *guard, raft_id server, enum disk_doubt cause)
{
    struct doubt_peer *peer;

    if (!guard_uses_doubts(guard)) {
        return;
    }
    peer = make_peer(guard, server);
    peer->cause = cause;
    if (cause == DISK_DOUBT_NONE) {
        return;
    }
    peer->suspicion = guard_draw_token(guard);
    peer->suspected_ms = guard_now(guard);
    peer->known = (struct doubt_known){0};
    peer->answered = false;
    if (guard->doubts.partner == server) {
        guard->doubts.partner = 0;
    }
    guard->doubts.repeat_ms = 0;
    forget_acks(guard, server);
    (void)guard_forget_leader(guard, server);
}

/* A greeting on a connection that its sender has given up may arrive after newer messages. */
static void hear_greeting(struct guard *guard, struct doubt_peer *peer,
                          const struct doubt_state *state, raft_time began_ms)
{
    const struct doubt_ops *ops = &guard->doubts.ops;
    enum disk_doubt cause = find_loss(&peer->known, state);

    if (began_ms < peer->greeted_ms) {
        return;
    }
    peer->greeted_ms = began_ms;
    if (cause != DISK_DOUBT_NONE) {
        ops->suspected(ops->data, peer->id);
        guard_suspect(guard, peer->id, cause);
    }
}

static void hear_accepted(struct guard *guard, struct doubt_peer *peer,
                          const struct doubt_frame *frame)
{
    const struct doubt_ops *ops = &guard->doubts.ops;

    if (peer->cause != DISK_DOUBT_NONE && frame->token == peer->suspicion) {
        peer->cause = DISK_DOUBT_NONE;
        ops->readmitted(ops->data, peer->id, frame->start_count);
    }
}

/* ---- doubtful peers ---- */

static void note_doubt(struct guard *guard, struct doubt_peer *peer, enum disk_doubt doubt)
{
    if (doubt == DISK_DOUBT_NONE) {
        peer->doubt_end_ms = 0;
        return;
    }
    if (guard_now(guard) >= peer->doubt_end_ms) {
        forget_acks(guard, peer->id);
    }
    peer->doubt_end_ms = guard_now(guard) + DOUBT_VALID_MS;
}

/* An absent voter may be a candidate that has a forgotten vote. It asks each voter only once in a
 * term, so it cannot get this node's vote after the fence. Returns false if the question names this
 * node's leader, because any member could otherwise disturb the cluster. */
static bool fence_absent(struct guard *guard, struct doubt_peer *peer,
                         const struct doubt_frame *question)
{
    const struct doubt_ops *ops = &guard->doubts.ops;

    if (question->token == peer->fenced_round) {
        return true;
    }
    for (unsigned i = 0; i < question->absent_count; i++) {
        if (question->absent[i] == guard->role.leader) {
            return false;
        }
    }
    for (unsigned i = 0; i < question->absent_count; i++) {
        if (question->absent[i] != guard->raft->id && question->absent[i] != peer->id) {
            ops->fence(ops->data, question->absent[i]);
        }
    }
    peer->fenced_round = question->token;
    return true;
}

/* A doubtful node must first accept this node's suspicion, which would otherwise outlast its doubt
 * and cost another round. */
static void hear_question(struct guard *guard, struct doubt_peer *peer,
                          const struct doubt_frame *question)
{
    if (question->state.doubt != DISK_DOUBT_NONE && peer->cause != DISK_DOUBT_NONE) {
        return;
    }
    if (guard_may_receive(guard) && fence_absent(guard, peer, question)) {
        guard_send_frame(guard, peer->id, guard_make_frame(guard, DOUBT_ANSWER, question->token));
    }
}

/* A doubtful voter may have forgotten a later leader, so its answers do not show that this node
 * still leads. In a pair no later leader can exist without this node's vote. */
void guard_discount_doubtful(struct guard *guard)
{
    struct raft *raft = guard->raft;

    if (raft->state != RAFT_LEADER ||
        guard_now(guard) - raft->election_timer_start < raft->election_timeout ||
        members_count_voters(raft) == 2) {
        return;
    }
    for (unsigned i = 0; i < raft->configuration.n; i++) {
        if (guard_is_doubtful(guard, raft->configuration.servers[i].id)) {
            raft->leader_state.progress[i].recent_recv = false;
        }
    }
}

bool guard_doubt_allows_change(const struct guard *guard, raft_id target, bool removing)
{
    const struct raft *raft = guard->raft;
    unsigned count = 0, doubtful_count = 0, sound_count = 0;

    for (unsigned i = 0; i < raft->configuration.n; i++) {
        raft_id id = raft->configuration.servers[i].id;

        if (id == target ? removing : raft->configuration.servers[i].role != RAFT_VOTER) {
            continue;
        }
        count++;
        if (guard_is_doubtful(guard, id)) {
            doubtful_count++;
        } else if (id == raft->id || id == target ||
                   guard_now(guard) - guard_answered_ms(guard, id) < raft->election_timeout) {
            sound_count++;
        }
    }
    return doubtful_count == 0 || sound_count > count / 2;
}

/* ---- events ---- */

void guard_receive_doubt(struct guard *guard, raft_id server, const struct doubt_frame *frame,
                         raft_time began_ms)
{
    struct doubt_peer *peer;

    if (!guard_uses_doubts(guard) || guard->closing) {
        return;
    }
    peer = make_peer(guard, server);
    note_doubt(guard, peer, frame->state.doubt);
    switch (frame->kind) {
    case DOUBT_GREETING:
        hear_greeting(guard, peer, &frame->state, began_ms);
        break;
    case DOUBT_SUSPICION:
        guard_hear_suspicion(guard, peer, frame);
        break;
    case DOUBT_ACCEPTED:
        hear_accepted(guard, peer, frame);
        break;
    case DOUBT_QUESTION:
        hear_question(guard, peer, frame);
        break;
    case DOUBT_ANSWER:
        guard_hear_answer(guard, peer, frame);
        break;
    case DOUBT_NEWS:
        break;
    }
    if (peer->cause == DISK_DOUBT_NONE) {
        peer->known.committed_index =
            number_max(peer->known.committed_index, frame->state.applied_index);
    }
}

void guard_tick_doubts(struct guard *guard)
{
    struct doubts *doubts = &guard->doubts;

    if (!guard_uses_doubts(guard) || guard->closing) {
        return;
    }
    guard_tick_own_doubt(guard);
    tick_news(guard);
    if (guard_now(guard) < doubts->repeat_ms) {
        return;
    }
    doubts->repeat_ms = guard_now(guard) + DOUBT_REPEAT_MS;
    for (unsigned i = 0; i < doubts->peer_count; i++) {
        if (doubts->peers[i].cause != DISK_DOUBT_NONE) {
            send_suspicion(guard, &doubts->peers[i]);
        }
    }
    guard_send_questions(guard);
}
