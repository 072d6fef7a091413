/* Sends a request to one node after the other until one answers. This file has the states of a call
 * and their timers. The drawing is in call_private.h. */
#include "client/call/call.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/number.h"
#include "base/os/fork.h"
#include "client/call/call_private.h"
#include "client/cluster/greeting.h"
#include "client/cluster/handle.h"
#include "client/cluster/lookup.h"
#include "client/cluster/probe.h"
#include "client/cluster/process.h"
#include "client/cluster/renewal.h"
#include "client/core/error.h"
#include "client/core/reference.h"
#include "client/core/guest.h"
#include "client/core/haste.h"
#include "client/core/notice.h"
#include "client/core/reason.h"
#include "client/policy/classify.h"
#include "wire/frame.h"

#define PAUSE_FIRST_MS 20u /* between rounds; doubled each time */
#define PAUSE_MAX_MS 500u
#define RETRY_MS 250u    /* delay before a new round while attempts are still open */
#define CONNECT_MS 1000u /* for establishing a channel, besides the delay for its silence */

#define BIT(state) (1u << (state))

void call_move(struct call *call, enum call_state state)
{
    static const unsigned allowed[] = {
        [CALL_TRYING] =
            BIT(CALL_WAITING) | BIT(CALL_EXHAUSTED) | BIT(CALL_PAUSED) | BIT(CALL_ENDED),
        [CALL_WAITING] = BIT(CALL_TRYING) | BIT(CALL_ENDED),
        [CALL_EXHAUSTED] = BIT(CALL_PAUSED) | BIT(CALL_ENDED),
        [CALL_PAUSED] = BIT(CALL_TRYING) | BIT(CALL_ENDED),
        [CALL_ENDED] = 0,
    };

    QH_ASSERT((allowed[call->state] & BIT(state)) != 0);
    call->state = state;
}

void call_end(struct call *call, enum qh_err result)
{
    call_move(call, CALL_ENDED);
    call->result = result;
}

/* ---- slow work ---- */

/* The caller holds the lock. */
static bool works(const struct attempt *attempt, const struct shared_channel_signs *signs,
                  uint64_t deadline_ms, uint64_t now_ms)
{
    const struct health *health = &attempt->endpoint->health;
    uint64_t answered_ms = attempt->begun_ns / 1000000u;

    if (!signs->sent) {
        return now_ms < deadline_ms && now_ms < attempt->late_at_ms;
    }
    answered_ms = number_max(answered_ms, attempt->endpoint->answered_ms);
    answered_ms = number_max(answered_ms, signs->heard_ms);
    answered_ms += (uint64_t)(4.0 * health->round_trip_ms);
    if (now_ms < deadline_ms && health->state != HEALTH_UP &&
        health->silent_ms > attempt->begun_ns / 1000000u) {
        return now_ms < answered_ms + ATTEMPT_MUTE_MS;
    }
    return now_ms < answered_ms + ATTEMPT_HUNG_MS;
}

/* Returns true if a node is working on the request: its connection is open, and it has answered
 * recently. Before the deadline, an attempt that is still connecting also counts, unless that takes
 * too long. */
static bool any_works(const struct call *call, uint64_t now_ms)
{
    bool any = false;

    for (size_t i = 0; i < call->attempt_count && !any; i++) {
        struct shared_channel_signs signs = shared_channel_signs(call->attempts[i].exchange);

        handle_lock(call->handle);
        any = works(&call->attempts[i], &signs, call->deadline_ms, now_ms);
        handle_unlock(call->handle);
    }
    return any;
}

static void ping_nodes(const struct call *call, uint64_t now_ms)
{
    /* A probe may first have to connect, which can take too long for a handle without a thread. */
    for (size_t i = 0; i < call->attempt_count; i++) {
        shared_channel_ping(call->attempts[i].shared,
                            atomic_fetch_add(&call->handle->next_id, 1) + 1);
    }
    handle_lock(call->handle);
    for (size_t i = 0; i < call->attempt_count; i++) {
        health_hurry(&call->attempts[i].endpoint->health, now_ms);
    }
    probe_watch(call->handle);
    handle_unlock(call->handle);
}

static bool is_worked_on(const struct call *call, uint64_t now_ms)
{
    return call_is_queued(call, now_ms) || (call->work_ms > 0 && any_works(call, now_ms));
}

static bool is_over(const struct call *call, uint64_t now_ms)
{
    return now_ms >= call->deadline_ms && !call_is_queued(call, now_ms) &&
           (now_ms >= call->deadline_ms + call->work_ms || !is_worked_on(call, now_ms));
}

/* Keep watching the running attempts, without giving the work to another node. */
static void watch(struct call *call, uint64_t now_ms)
{
    ping_nodes(call, now_ms);
    call->held = true;
    call->hedge_at_ms = now_ms + ATTEMPT_WATCH_MS;
    call->retry_at_ms = CALL_NEVER;
    if (call->state != CALL_WAITING) {
        call_move(call, CALL_WAITING);
    }
}

/* If the call was held by a node that no longer works on it, the other nodes have not had their
 * time. The parts of long data cannot go to another node. */
static void renew(struct call *call, uint64_t now_ms)
{
    uint64_t deadline_ms = now_ms + call->limit_ms + call->distance_ms;

    if (!call->held || call->work_ms == 0 || !call->once || call->only != NULL ||
        call->renewals == CALL_RENEWALS_MAX || is_worked_on(call, now_ms)) {
        return;
    }
    call->held = false;
    call->renewals++;
    call->deadline_ms = deadline_ms > call->deadline_ms ? deadline_ms : call->deadline_ms;
}

/* ---- the next node ---- */

/* The call must be in CALL_TRYING. */
static void try_next(struct call *call, uint64_t now_ms)
{
    bool begun = call_begin_next(call);

    if (call->state == CALL_ENDED) {
        return;
    }
    if (call->attempt_count == 0) {
        bool last = call->retry_at_ms == CALL_NEVER || refusal_pending(&call->refusal);

        call_move(call, last ? CALL_EXHAUSTED : CALL_PAUSED);
        return;
    }
    if (!begun && call->retry_at_ms == CALL_NEVER) {
        call->retry_at_ms =
            now_ms + (call->limit_ms / 4u < RETRY_MS ? call->limit_ms / 4u : RETRY_MS);
    }
    call_move(call, CALL_WAITING);
}

static void make_room(struct call *call)
{
    if (call->attempt_count == CALL_ATTEMPTS_MAX) {
        call_abandon(call, 0, true);
    }
}

/* Hedge: ask one more node while another attempt is still open. */
static void try_also(struct call *call, uint64_t now_ms)
{
    make_room(call);
    if (call->state != CALL_TRYING) {
        call_move(call, CALL_TRYING);
    }
    try_next(call, now_ms);
}

/* Check the newest attempt, and have the next node asked if it is overdue. */
static void look(struct call *call, uint64_t now_ms)
{
    enum call_finding finding = call_look(call, now_ms);

    if (finding == CALL_FORGOTTEN) {
        make_room(call);
        call_redial(call);
    }
    if (finding != CALL_ON_TIME) {
        call->hedge_at_ms = now_ms;
    }
}

/* ---- rounds ---- */

/* An old connection has failed, so the same node may answer on a new one. */
static bool may_have_restarted(const struct call *call)
{
    return call->round.reused_failed && call->report.round == 0;
}

static uint64_t pause_ms(const struct call *call)
{
    uint64_t pause = PAUSE_FIRST_MS;

    if (may_have_restarted(call)) {
        return 0;
    }
    for (unsigned i = 0; i < call->report.round && pause < PAUSE_MAX_MS; i++) {
        pause *= 2u;
    }
    return pause < PAUSE_MAX_MS ? pause : PAUSE_MAX_MS;
}

/* No other node can be asked about the ticket. If one of them has the request and gave no answer,
 * it may have accepted the ticket. */
static void end_refused(struct call *call)
{
    call_end(call, call->maybe_done ? QH_ETIMEOUT : QH_ETICKET);
}

/* Return true if the caller should not wait for another round, which would bring the same errors.
 * Whoever has set timeout_ms wants to wait that long for a node to start. */
static bool is_certain(const struct call *call, uint64_t now_ms)
{
    bool served;

    if ((call->credential_unknown || call->pin_wrong) && !call->round.uncertain) {
        return true; /* wrong tokens must not keep the threads of a gateway waiting */
    }
    if (!call->handle->interactive || call->round.uncertain) {
        return false;
    }
    handle_lock(call->handle);
    served = call->handle->served;
    handle_unlock(call->handle);
    return !served && !call->accepted && !call->handle->config->timeout_given &&
           now_ms >= call->begun_ms + CALL_ABSENT_MS;
}

/* In CALL_EXHAUSTED, pause before the next round, or give up if it cannot succeed. */
static void end_round(struct call *call, uint64_t now_ms)
{
    enum qh_err worst = call->report.worst;

    if (refusal_pending(&call->refusal) ||
        (!call->round.hopeful && refusal_final(&call->refusal, call->round.tried_count == 1))) {
        end_refused(call);
        return;
    }
    if (is_certain(call, now_ms) ||
        (call->only != NULL ? !may_have_restarted(call) : !call->round.hopeful)) {
        call_end(call, worst != QH_OK ? worst : call->only != NULL ? QH_ENOTFOUND : QH_ECONN);
        return;
    }
    call->retry_at_ms = now_ms + pause_ms(call);
    /* If the change was certainly not made, report that now. Sending it again without time for the
     * answer would make the outcome unknown. */
    if (call->once && !call->maybe_done &&
        call->retry_at_ms + call->margin_ms > call->deadline_ms) {
        call_end(call, worst);
        return;
    }
    call_move(call, CALL_PAUSED);
}

/* Wrong tokens must not keep the threads of a gateway waiting for nodes that are known to be down.
 * Such nodes are chosen last. */
static bool is_in_vain(const struct call *call)
{
    bool in_vain = call->credential_unknown && call->state == CALL_WAITING;

    if (in_vain) {
        handle_lock(call->handle);
        for (size_t i = 0; i < call->attempt_count; i++) {
            in_vain = in_vain && call->attempts[i].endpoint->health.state == HEALTH_DOWN;
        }
        handle_unlock(call->handle);
    }
    return in_vain;
}

static void give_up(struct call *call)
{
    for (size_t i = 0; i < call->attempt_count; i++) {
        bool sent = shared_channel_sent(call->attempts[i].exchange);

        call_note(call, call->attempts[i].endpoint, sent ? QH_ETIMEOUT : QH_ECONN,
                  call->attempts[i].redial ? "no answer on a new connection" : "no answer");
        call->maybe_done = call->maybe_done || (sent && call->once);
        /* After a slow period, the delays may be longer than the deadline. No call would then find
         * the node late. */
        if (call->urgent && !call->attempts[i].backup) {
            call->attempts[i].missed = true;
        }
    }
    if (refusal_final(&call->refusal, false)) {
        end_refused(call);
        return;
    }
    call_end(call, call->report.worst != QH_OK ? call->report.worst : QH_ETIMEOUT);
}

static void drop_silent(struct call *call, uint64_t now_ms)
{
    for (size_t i = call->attempt_count; i-- > 0;) {
        const struct attempt *attempt = &call->attempts[i];
        uint64_t age_ms = now_ms - attempt->begun_ns / 1000000u;

        if (age_ms < HEALTH_HANDSHAKE_MS && shared_channel_signs(attempt->exchange).handshake) {
            continue;
        }
        if (shared_channel_sent(attempt->exchange)
                ? now_ms > attempt->unsent_ms + attempt->delays.lost_ms
                : age_ms > CONNECT_MS + 2u * attempt->delays.stale_ms) {
            call_note(call, attempt->endpoint, QH_ETIMEOUT, "no answer");
            call_abandon(call, i, true);
        }
    }
}

static void begin_round(struct call *call, uint64_t now_ms)
{
    if (call->only != NULL && call->work_ms > 0 && call->attempt_count > 0) {
        give_up(call); /* the only node that can do the work hangs */
        return;
    }
    drop_silent(call, now_ms);
    call->retry_at_ms = CALL_NEVER;
    /* No node is asked twice whether a login has ended. */
    if (!refusal_pending(&call->refusal)) {
        report_begin_round(&call->report);
        call->round = (struct call_round){0};
    }
    try_also(call, now_ms);
}

/* ---- the loop ---- */

static void step(struct call *call)
{
    uint64_t now_ms = clock_monotonic_ms();
    bool round_due = call->retry_at_ms <= now_ms;
    bool next_due = call->state == CALL_TRYING || call->hedge_at_ms <= now_ms;

    call_follow_queue(call);
    renew(call, now_ms);
    if (is_over(call, now_ms) || is_in_vain(call)) {
        give_up(call);
    } else if ((round_due || next_due) && is_worked_on(call, now_ms)) {
        watch(call, now_ms);
    } else if (round_due) {
        begin_round(call, now_ms);
    } else if (call->state == CALL_TRYING) {
        try_next(call, now_ms);
    } else if (call->state == CALL_EXHAUSTED) {
        end_round(call, now_ms);
    } else if (next_due) {
        try_also(call, now_ms);
    } else if (call->look_at_ms <= now_ms) {
        look(call, now_ms);
    } else if (call->behind_at_ms <= now_ms) {
        call_look_behind(call, now_ms);
    } else {
        call_wait(call, now_ms);
    }
}

/* ---- the call ---- */

static bool is_login(const struct call *call)
{
    return call->request->op_case == QUADHSM__REQUEST__OP_LOGIN ||
           call->request->op_case == QUADHSM__REQUEST__OP_USER_LOGIN;
}

static void explain(const struct call *call)
{
    switch ((int)call->result) {
    case QH_ENOQUORUM:
        if (is_login(call)) {
            error_add_reason(DETAIL_REASON_CLIENT);
        }
        error_set_detail(
            "%s (%s)",
            is_login(call) ? "the PIN is wrong, or this client has given a wrong one before, so "
                             "the login needs a majority of the voters"
            : kind_uses_keys(call->request)
                ? "this use of a key is a change, and needs a majority of the voters"
                : "changes wait for a majority of the voters; keys without approvals can be used "
                  "as long as their partition's max-staleness allows",
            call->report.text);
        return;
    case QH_EUNKNOWN:
        error_set_detail("the request was sent, and whether it was carried out is not known (%s)",
                         call->report.text);
        return;
    case QH_ETICKET:
        error_set_detail("%s", call->report.notes); /* from the nodes that refused the ticket */
        return;
    case QH_ENOTENROLLED: /* the authority has signed it, so it was enrolled once */
        error_set_detail("the client was revoked, or the nodes are behind or no longer know this "
                         "certificate (%s)",
                         call->report.text);
        return;
    default:
        break;
    }
    if (call->urgent && clock_monotonic_ms() >= call->deadline_ms &&
        haste_of_thread().end_ms != 0) {
        error_set_detail("the deadline has passed (%s)", call->report.text);
    } else if (call->urgent && clock_monotonic_ms() >= call->deadline_ms) {
        error_set_detail("deadline_ms allows only %u ms (%s)", call->limit_ms, call->report.text);
    } else {
        error_set_detail("%s", call->report.text);
    }
}

/* Mention an expired certificate, because it is the likely cause and the user can fix it. */
static void explain_certificate(const struct call *call)
{
    char text[RENEWAL_TEXT_ROOM];
    char detail[REPORT_TEXT_ROOM];

    renewal_explain(call->handle, text);
    if (text[0] != '\0') {
        (void)snprintf(detail, sizeof detail, "%s", quadhsm_error_detail());
        error_set_detail("%s (%s)", text, detail);
        error_add_reason(DETAIL_REASON_CLIENT);
    }
}

/* If a node was asked for a change and gave no answer, the errors of the others do not tell whether
 * the change was made. */
static void conclude(struct call *call)
{
    if (call->result == QH_ETICKET && call->refusal.node[0] != '\0') {
        explain(call);
    }
    if (call->result == QH_OK || kind_verdict(call->request, call->result) == KIND_FINAL) {
        return;
    }
    if (call->credential_unknown) {
        call->result = QH_ENOQUORUM;
        error_set_detail("only nodes without a majority have checked it, and they do not know a "
                         "credential that was added elsewhere (%s)",
                         call->report.text);
        return;
    }
    if (call->pin_wrong) {
        call->result = QH_EPIN;
        error_set_detail("only nodes without a majority have checked it, and they do not know a "
                         "PIN that was changed elsewhere (%s)",
                         call->report.text);
        return;
    }
    if (call->maybe_done && call->request->op_case != QUADHSM__REQUEST__OP_LOGIN) {
        call->result = QH_EUNKNOWN;
    }
    explain(call);
    explain_certificate(call);
    handle_name_client(call->handle, call->result);
}

static void log_result(const struct call *call)
{
    uint64_t traced_ns = call->traced_ns;
    const char *node = traced_ns != 0 ? quadhsm_last_node() : "";
    char what[64] = "";

    if (traced_ns != 0) {
        notice_trace("request %s: %s%s%s in %llu us", kind_name(call->request),
                     err_name(call->result), node[0] != '\0' ? " from " : "", node,
                     (unsigned long long)(clock_monotonic_ns() - traced_ns) / 1000u);
    }
    if (call->result != QH_OK) {
        (void)snprintf(what, sizeof what, "request %s", kind_name(call->request));
    }
    reason_give_error(what, call->result, quadhsm_error_detail());
}

/* The application's deadline does not apply to work that is slow by its nature. It does not end the
 * first call of a process either, because that call must connect. The caller holds the lock. */
static void apply_deadline(struct call *call, uint64_t begun_ms)
{
    struct haste haste = haste_of_thread();
    unsigned deadline_ms =
        haste.deadline_ms != 0 ? haste.deadline_ms : atomic_load(&call->handle->deadline_ms);

    if (haste.end_ms != 0 && !call->once && haste.end_ms < call->deadline_ms) {
        unsigned left_ms = haste.end_ms > begun_ms + HASTE_LEAST_MS
                               ? (unsigned)(haste.end_ms - begun_ms)
                               : HASTE_LEAST_MS;

        call->limit_ms = deadline_ms != 0 && deadline_ms < left_ms ? deadline_ms : left_ms;
        call->deadline_ms = begun_ms + left_ms;
        call->follows_distance = false;
        call->urgent = call_is_quick(call);
        return;
    }
    if (deadline_ms != 0 && deadline_ms < call->limit_ms && call_is_quick(call) &&
        !kind_is_bulky(call->request)) {
        call->limit_ms = deadline_ms;
        call->urgent = call->kind != HEDGE_READ && call->handle->served;
    }
    if (call->urgent) {
        call->deadline_ms = begun_ms + deadline_ms;
    }
}

static void enter(struct call *call, uint8_t *id)
{
    struct quadhsm *handle = call->handle;
    uint64_t blocked_ms;
    bool greets;

    process_enter();
    handle_lock(handle);
    if (id != NULL) {
        request_ids_take(&handle->request_ids, id);
    }
    handle->last_call_ms = clock_monotonic_ms(); /* the first probe must not find the handle idle */
    apply_deadline(call, handle->last_call_ms);
    greets = call->only == NULL && greeting_begin(handle, call->request);
    blocked_ms = handle->blocked_ms;
    probe_prepare(handle, call->deadline_ms);
    call->refund_ms = lookup_refund_ms(handle, blocked_ms);
    call->deadline_ms += call->refund_ms;
    call->response = greets ? greeting_end(handle) : NULL;
    handle->calls++;
    handle->calls_peak = (unsigned)number_max(handle->calls_peak, handle->calls);
    handle_unlock(handle);
}

static void leave(struct call *call)
{
    while (call->attempt_count > 0) {
        call_abandon(call, call->attempt_count - 1, false);
    }
    if (call->certificate != NULL) {
        fork_gate_enter();
        X509_free(call->certificate);
        fork_gate_leave();
    }
    handle_lock(call->handle);
    call->handle->calls--;
    handle_unlock(call->handle);
}

/* Returns when the first attempt has begun, or the call has ended. */
static void call_open(struct call *call, struct quadhsm *handle, const char *only,
                      Quadhsm__Request *request)
{
    bool draw;

    *call = (struct call){
        .handle = handle,
        .request = request,
        .only = only,
        .given_id = request->request_id,
        .given_level = request->level,
        .traced_ns = notice_traces() ? clock_monotonic_ns() : 0,
        .once = kind_is_once(request),
        .changes = kind_changes(request),
        .limit_ms = atomic_load(&handle->timeout_ms),
        .margin_ms = CALL_ANSWER_MARGIN_MS,
        .begun_ms = clock_monotonic_ms(),
        .state = CALL_TRYING,
        .hedge_at_ms = CALL_NEVER,
        .look_at_ms = CALL_NEVER,
        .retry_at_ms = CALL_NEVER,
    };
    call->deadline_ms = call->begun_ms + call->limit_ms;
    draw = (call->once || kind_uses_keys(request)) && call->given_id.len == 0;
    if (draw) {
        request->request_id = (ProtobufCBinaryData){.data = call->id, .len = sizeof call->id};
    }
    request->reference = wire_lend(reference_of_thread());
    request->caller = wire_lend(reference_caller());
    request->level = kind_level(request, (Quadhsm__Level)atomic_load(&handle->level));
    call->follows_distance = (call->once || request->level == QUADHSM__LEVEL__LEVEL_LINEARIZABLE) &&
                             !atomic_load(&handle->timeout_given);
    call->kind = kind_of(request);
    call->work_ms = kind_work_ms(request);
    call->queue_ms = call->kind == HEDGE_LOGIN ? CALL_QUEUE_MS : 0;
    enter(call, draw ? call->id : NULL);
    call_require(call);
    if (call->response != NULL) {
        call_end(call, QH_OK); /* a first ping has brought the answer */
        return;
    }
    /* Even if the first measurements have taken all of the time, one node is asked. */
    try_next(call, clock_monotonic_ms());
}

static void restore_request(const struct call *call)
{
    call->request->request_id = call->given_id;
    call->request->level = call->given_level;
    call->request->reference = (ProtobufCBinaryData){0};
}

static QH_RESULT call_finish(struct call *call, Quadhsm__Response **ret_response)
{
    while (call->state != CALL_ENDED) {
        step(call);
    }
    leave(call);
    conclude(call);
    log_result(call);
    restore_request(call);
    if (call->result == QH_OK) {
        *ret_response = call->response;
    }
    return call->result;
}

QH_RESULT client_call_node(struct quadhsm *handle, const char *node, Quadhsm__Request *request,
                           Quadhsm__Response **ret_response)
{
    struct call call;
    enum qh_err err;

    error_clear();
    if (handle_is_broken(handle)) {
        guest_explain();
        return QH_ESYSTEM;
    }
    call_open(&call, handle, node, request);
    err = call_finish(&call, ret_response);
    if (err == QH_OK && kind_changes(request)) {
        confirm_change(handle, request, (*ret_response)->revision, call.deadline_ms);
    }
    return err;
}

QH_RESULT client_call(struct quadhsm *handle, Quadhsm__Request *request,
                      Quadhsm__Response **ret_response)
{
    return client_call_node(handle, NULL, request, ret_response);
}

/* ---- a call that is sent ahead ---- */

/* The time in which nobody has attended to the call counts neither against it nor against its node.
 */
static void resume(struct call *call)
{
    uint64_t now_ns = clock_monotonic_ns();

    call->deadline_ms += now_ns / 1000000u - call->away_since_ms;
    if (call->attempt_count > 0) {
        call->attempts[0].begun_ns = now_ns;
        call->attempts[0].unattended = true;
        call_plan(call, &call->attempts[0]);
    }
}

struct call *client_call_ahead(struct quadhsm *handle, Quadhsm__Request *request)
{
    struct call *call = handle_is_broken(handle) ? NULL : malloc(sizeof *call);

    QH_ASSERT(kind_uses_keys(request));
    if (call == NULL) {
        return NULL;
    }
    call_open(call, handle, NULL, request);
    call->away_since_ms = clock_monotonic_ms();
    if (call->state != CALL_WAITING) {
        client_call_cancel(call);
        return NULL;
    }
    return call;
}

bool client_call_is_sent(const struct call *call)
{
    return shared_channel_sent(call->attempts[0].exchange);
}

QH_RESULT client_call_collect(struct call *call, Quadhsm__Response **ret_response)
{
    enum qh_err err;

    error_clear();
    resume(call);
    err = call_finish(call, ret_response);
    free(call);
    return err;
}

void client_call_cancel(struct call *call)
{
    resume(call);
    leave(call);
    restore_request(call);
    free(call);
}
