/* Tests the state machine of one call at the edges of its limits, in virtual time. tests/failover/
 * has the behaviour of many calls together. */
#include "client/policy/failover.h"

#include "tests/lib/test.h"
#include "tests/unit/fixture/balancer_fixture.h"

#define TIMEOUT_MS 10000u
#define NOBODY (-1)

/* How the nodes behave while the call waits. */
enum manner { SILENT, STALLED, SERVES_OTHERS, QUEUES, QUEUES_LOGINS };

static struct failover call;
static Quadhsm__Request request;
static struct failover_options options;
static struct attempt_signs signs[FAILOVER_ATTEMPTS_MAX];
static size_t newest;
static uint64_t begun_ms;

static void begin(Quadhsm__Request__OpCase operation)
{
    static Quadhsm__Use use = QUADHSM__USE__INIT;

    quadhsm__request__init(&request);
    request.op_case = operation;
    request.use = operation == QUADHSM__REQUEST__OP_USE ? &use : NULL;
    request.level = QUADHSM__LEVEL__LEVEL_SESSION;
    options.timeout_ms = TIMEOUT_MS;
    begun_ms = now_ms;
    failover_begin(&call, &balancer, &request, &options, now_ms);
}

static void observe(size_t slot, enum manner manner)
{
    struct attempt_signs *seen = &signs[slot];

    if (manner != SILENT && seen->pinged_ms != 0) {
        *seen = (struct attempt_signs){
            .sent = true, .heard = true, .heard_ms = now_ms, .progress_ms = seen->progress_ms};
        seen->load.received_ms = now_ms;
        seen->load.pending = manner == QUEUES ? 1000 : 0;
        seen->load.wait_ms = manner == QUEUES ? 4000.0 : 0.0;
    }
    if (manner == SERVES_OTHERS) {
        health_answered(call.attempts[slot].node, 1, now_ms);
    }
    if (manner == QUEUES_LOGINS) {
        seen->progress_ms = now_ms;
    }
    failover_observe(&call, slot, seen, now_ms);
}

/* Returns the node that the call asks next, or NOBODY if it ends or @for_ms pass before that. */
static int run(enum manner manner, uint64_t for_ms)
{
    for (uint64_t until_ms = now_ms + for_ms;;) {
        struct failover_action action = failover_step(&call, now_ms);

        if (action.verb == FAILOVER_SEND) {
            newest = action.slot;
            signs[newest] = (struct attempt_signs){.sent = true};
            failover_prepare(&call, newest, ATTEMPT_REUSED, &request, now_ms);
            return (int)(call.attempts[newest].node - nodes);
        }
        if (action.verb == FAILOVER_PING) {
            signs[action.slot].pinged_ms = call.attempts[action.slot].signs.pinged_ms;
        } else if (action.verb == FAILOVER_ABANDON) {
            (void)failover_abandoned(&call, action.slot, "node", true, now_ms);
        } else if (action.verb == FAILOVER_RETURN || now_ms == until_ms) {
            return NOBODY;
        } else {
            now_ms = action.until_ms < until_ms ? action.until_ms : until_ms;
            for (size_t slot = 0; slot < FAILOVER_ATTEMPTS_MAX; slot++) {
                if (call.attempts[slot].node != NULL) {
                    observe(slot, manner);
                }
            }
        }
    }
}

static int begin_use(void)
{
    begin(QUADHSM__REQUEST__OP_USE);
    return run(SILENT, 0);
}

static enum detail_reason reason = DETAIL_REASON_NONE; /* of all answers */

static void answer(enum qh_err err, uint32_t retry_after_ms)
{
    Quadhsm__Response response;

    quadhsm__response__init(&response);
    response.error = err;
    response.reason = reason;
    response.revision = call.attempts[newest].node->revision;
    response.retry_after_ms = retry_after_ms;
    (void)failover_answered(&call, newest, "node", &response, now_ms);
}

/* The budget has its next token after @for_ms. */
static void spend_budget(uint64_t for_ms)
{
    while (budget_withdraw(&balancer.budget, now_ms + for_ms - BUDGET_MS_PER_TOKEN)) {
    }
}

static uint64_t count(enum quadhsm_counter counter)
{
    return atomic_load(&balancer.counters[counter]);
}

/* ---- busy and dead nodes ---- */

START_TEST(a_queued_request_is_neither_abandoned_nor_sent_again)
{
    NODES_AT(1.0, 2.0);
    ck_assert_int_eq(begin_use(), 0);
    ck_assert_int_eq(run(QUEUES, TIMEOUT_MS - 1), NOBODY);
    ck_assert_int_eq(call.attempts[newest].state, ATTEMPT_QUEUED);
    answer(QH_OK, 0);
    ck_assert(call.answered);
}
END_TEST

/* The node is silent in the first turn, and stalled in the second. */
START_TEST(a_node_that_stops_is_left_without_the_budget)
{
    NODES_AT(1.0, 2.0);
    spend_budget(TIMEOUT_MS);
    ck_assert_int_eq(begin_use(), 0);
    strike_note_served(&balancer.strike_memory, &request);
    ck_assert_int_eq(run(QUEUES, 3000), NOBODY);
    ck_assert_int_eq(run((enum manner)_i, ATTEMPT_QUEUE_SILENT_MS), 1);
    if (_i == SILENT) {
        ck_assert(call.attempts[newest].check);
        answer(QH_OK, 0);
        ck_assert_int_eq(run(SILENT, 0), 1);
    }
    ck_assert(!call.attempts[newest].check);
    ck_assert_uint_eq(count(QUADHSM_COUNT_FAILOVERS), 1);
}
END_TEST

START_TEST(a_node_that_confirms_a_wrong_credential_stays_in_use)
{
    NODES_AT(1.0, 140.0);
    begin(QUADHSM__REQUEST__OP_CREDENTIAL_LOGIN);
    ck_assert_int_eq(run(SILENT, 0), 0);
    ck_assert_int_eq(run(SERVES_OTHERS, 1000), 1);
    answer(QH_EPIN, 0);
    ck_assert_int_eq(run(SERVES_OTHERS, 0), NOBODY);
    ck_assert_int_eq(begin_use(), 0);
}
END_TEST

/* Another request may have spoiled the connection, so its error says nothing about this one. */
START_TEST(an_old_connection_that_fails_for_any_reason_is_replaced_once)
{
    const struct failover_failure failure = {.err = QH_ENOMEM, .text = "", .accepted = true};

    NODES_AT(1.0);
    ck_assert_int_eq(begin_use(), 0);
    failover_failed(&call, newest, "node", &failure, now_ms);
    ck_assert_int_eq(run(SILENT, TIMEOUT_MS), 0);
    failover_failed(&call, newest, "node", &failure, now_ms);
    ck_assert_int_eq(run(SILENT, TIMEOUT_MS), NOBODY);
    ck_assert_int_eq(call.result, QH_ENOMEM);
}
END_TEST

START_TEST(a_hedge_waits_for_the_budget)
{
    NODES_AT(1.0, 2.0);
    spend_budget(2000);
    ck_assert_int_eq(begin_use(), 0);
    ck_assert_int_eq(run(SERVES_OTHERS, 1999), NOBODY);
    ck_assert_int_eq(run(SERVES_OTHERS, 100), 1);
    ck_assert_uint_eq(count(QUADHSM_COUNT_HEDGES), 1);
    ck_assert_uint_eq(count(QUADHSM_COUNT_THROTTLED), 1);
}
END_TEST

START_TEST(a_hedge_goes_only_to_a_node_with_room)
{
    NODES_AT(1.0, 2.0, 3.0);
    health_full(&nodes[1], HEDGE_USE, 2000, now_ms);
    nodes[2].state = HEALTH_DOWN;
    ck_assert_int_eq(begin_use(), 0);
    ck_assert_int_eq(run(SERVES_OTHERS, 1999), NOBODY);
    ck_assert_int_eq(run(SERVES_OTHERS, 300), 1);
}
END_TEST

START_TEST(a_call_returns_when_the_node_has_said_and_the_budget_allows)
{
    NODES_AT(1.0);
    ck_assert_int_eq(begin_use(), 0);
    answer(QH_EBUSY, 1000);
    ck_assert_int_eq(run(SILENT, 499), NOBODY);
    ck_assert_int_eq(run(SILENT, 600), 0);
    answer(QH_EBUSY, 10);
    spend_budget(2000);
    ck_assert_int_eq(run(SILENT, 1999), NOBODY);
    ck_assert_int_eq(run(SILENT, BUDGET_MS_PER_TOKEN), 0);
}
END_TEST

/* The second turn is in a gateway. */
START_TEST(a_call_that_no_node_can_serve_in_time_fails_early)
{
    NODES_AT(1.0, 2.0, 3.0);
    nodes[2].state = HEALTH_DOWN;
    options.shares_threads = _i == 1;
    ck_assert_int_eq(begin_use(), 0);
    answer(QH_EBUSY, TIMEOUT_MS);
    ck_assert_int_eq(run(SILENT, 0), 1);
    answer(QH_EBUSY, TIMEOUT_MS / 2 + 1);
    if (_i == 0) {
        ck_assert_int_ne(run(SILENT, TIMEOUT_MS), NOBODY);
        answer(QH_EBUSY, TIMEOUT_MS);
    }
    ck_assert_int_eq(run(SILENT, TIMEOUT_MS), NOBODY);
    ck_assert_int_eq(call.result, QH_EBUSY);
    ck_assert_uint_eq(now_ms - begun_ms, _i == 1 ? 0 : FAILOVER_OVERLOAD_MS);
}
END_TEST

START_TEST(live_attempts_are_kept_when_all_slots_are_in_use)
{
    NODES_AT(1.0, 1.1, 1.2, 1.3, 1.4, 1.5, 1.6, 1.7);
    begin(QUADHSM__REQUEST__OP_DESTROY);
    for (int node = 0; node < (int)FAILOVER_ATTEMPTS_MAX; node++) {
        ck_assert_int_eq(run(STALLED, 1000), node);
    }
    ck_assert_int_eq(run(STALLED, 3000), NOBODY);
    ck_assert_uint_eq(nodes[0].in_flight, 1);
}
END_TEST

START_TEST(more_silent_nodes_than_slots_are_all_asked)
{
    NODES_AT(1.0, 1.1, 1.2, 1.3, 1.4, 1.5, 1.6, 1.7);
    ck_assert_int_eq(begin_use(), 0);
    for (int node = 1; node < (int)balancer.count; node++) {
        ck_assert_int_eq(run(SILENT, 250), node);
    }
}
END_TEST

START_TEST(a_refusal_does_not_move_the_requests_of_another_flow)
{
    NODES_AT(1.0, 70.0);
    health_full(&nodes[0], HEDGE_USE_RSA, 2000, now_ms);
    ck_assert_int_eq(begin_use(), 0);
}
END_TEST

START_TEST(after_overload_a_node_that_is_behind_is_asked_for_old_data)
{
    NODES_AT(1.0, 2.0);
    nodes[0].revision = 5;
    begin(QUADHSM__REQUEST__OP_USE);
    request.min_revision = 5;
    ck_assert_int_eq(run(SILENT, 0), 0);
    answer(QH_EBUSY, TIMEOUT_MS);
    ck_assert_int_eq(run(SILENT, 0), 1);
    answer(QH_ESTALE, 0);
    ck_assert_int_eq(run(SILENT, 0), 1);
    ck_assert_int_eq(request.level, QUADHSM__LEVEL__LEVEL_LOCAL);
}
END_TEST

START_TEST(a_change_that_hangs_does_not_wait_for_the_queue_of_other_clients)
{
    NODES_AT(1.0, 2.0);
    begin(QUADHSM__REQUEST__OP_DESTROY);
    ck_assert_int_eq(run(SILENT, 0), 0);
    ck_assert_int_eq(run(QUEUES, 2000), 1);
}
END_TEST

START_TEST(a_backoff_for_overload_ends_with_the_last_attempt)
{
    NODES_AT(1.0, 2.0);
    options.shares_threads = true;
    ck_assert_int_eq(begin_use(), 0);
    answer(QH_EBUSY, TIMEOUT_MS);
    ck_assert_int_eq(run(SILENT, 0), 1);
    ck_assert_int_eq(run(SILENT, 500), NOBODY);
    answer(QH_ECANCELED, 0);
    ck_assert_int_eq(run(SILENT, 1), NOBODY);
    ck_assert_int_eq(call.result, QH_EBUSY);
}
END_TEST

/* ---- bad lines ---- */

/* Pings that were held up have inflated the round trips of the far nodes. */
static void spoil_line(void)
{
    NODES_AT(1.0, 70.0, 70.0);
    nodes[0].lagging = true;
    nodes[1].round_trip_ms = nodes[2].round_trip_ms = 600.0;
    nodes[1].revision = nodes[2].revision = 5;
}

START_TEST(a_use_asks_a_near_node_for_old_data_soon_after_a_sound_line_would_have_answered)
{
    spoil_line();
    spend_budget(TIMEOUT_MS);
    begin(QUADHSM__REQUEST__OP_USE);
    request.min_revision = 5;
    ck_assert_int_eq(run(SILENT, 0), 1);
    ck_assert_int_eq(run(SILENT, TIMEOUT_MS), 0);
    ck_assert_uint_eq(now_ms - begun_ms, 70 + FAILOVER_FALLBACK_MS);
    ck_assert_int_eq(request.level, QUADHSM__LEVEL__LEVEL_LOCAL);
    answer(QH_ENOTFOUND, 0);
    ck_assert(!call.answered);
}
END_TEST

START_TEST(answers_show_the_base_round_trip_of_a_node_that_no_probe_has_measured)
{
    NODES_AT(1.0, 70.0);
    nodes[0].lagging = true;
    health_init(&nodes[1], now_ms);
    ck_assert_int_eq(begin_use(), 1);
    now_ms += 69;
    answer(QH_OK, 0);
    nodes[1].connect_ms = 1500.0;
    ck_assert_int_eq(begin_use(), 1);
    ck_assert_int_eq(run(SILENT, 70 + FAILOVER_FALLBACK_MS), 0);
}
END_TEST

START_TEST(a_use_falls_back_to_a_node_that_catches_up)
{
    spoil_line();
    nodes[0].readiness = QUADHSM_STARTING;
    begin(QUADHSM__REQUEST__OP_USE);
    request.min_revision = 5;
    ck_assert_int_eq(run(SILENT, 0), 1);
    ck_assert_int_eq(run(SILENT, 70 + FAILOVER_FALLBACK_MS), 0);
    answer(QH_OK, 0);
    ck_assert(call.answered && !balancer.watermark.went_back);
}
END_TEST

/* In the second turn, the near node has the restriction. */
START_TEST(a_use_does_not_fall_back_behind_a_restriction_of_its_own_handle)
{
    spoil_line();
    begin(QUADHSM__REQUEST__OP_KEY_ROTATE);
    ck_assert_int_eq(run(SILENT, 0), 1);
    now_ms += 70;
    answer(QH_OK, 0);
    nodes[0].revision = 4 + (unsigned)_i;
    ck_assert_int_eq(begin_use(), 1);
    ck_assert_int_eq(run(SILENT, 1000), _i == 0 ? NOBODY : 0);
    health_suspect(&nodes[1], now_ms);
    health_suspect(&nodes[2], now_ms);
    ck_assert_int_eq(begin_use(), _i == 0 ? 1 : 0);
}
END_TEST

START_TEST(a_use_does_not_fall_back_to_an_obsolete_node)
{
    spoil_line();
    nodes[0].diverged = _i == 0;
    nodes[1].generation = nodes[2].generation = 1 + (unsigned)_i;
    for (int node = begin_use(); node != NOBODY; node = run(SILENT, TIMEOUT_MS)) {
        ck_assert_int_ne(node, 0);
    }
    ck_assert_int_eq(call.result, QH_ETIMEOUT);
}
END_TEST

START_TEST(a_use_stays_in_a_far_queue_while_the_line_works)
{
    spoil_line();
    ck_assert_int_eq(begin_use(), 1);
    ck_assert_int_eq(run(QUEUES, 3000), NOBODY);
    ck_assert_int_eq(run(SILENT, ATTEMPT_QUEUE_SILENT_MS + 70 + FAILOVER_FALLBACK_MS), 0);
}
END_TEST

/* ---- nodes that return ---- */

static void return_at(struct health *node, uint64_t revision)
{
    const struct health_pong pong = {.readiness = QUADHSM_READY,
                                     .has_leader = true,
                                     .revision = revision,
                                     .generation = 1,
                                     .start = node->start + 1};

    health_pong(node, now_ms, node->round_trip_ms, &pong, HEALTH_PROBE_MS, 0);
}

/* The handle has seen revision 5, and the nodes have restarted at revision 1. */
static void begin_change_with_old_data(void)
{
    watermark_raise(&balancer.watermark, 5);
    begin(QUADHSM__REQUEST__OP_DESTROY);
    while (run(STALLED, TIMEOUT_MS) != NOBODY && request.min_revision == 5) {
        answer(QH_ENOQUORUM, 0);
    }
    ck_assert_uint_eq(request.min_revision, 1);
    answer(QH_ENOQUORUM, 0);
}

/* In the first turn, the node still lacks one revision. */
START_TEST(a_node_that_has_caught_up_can_tell_an_absence_again)
{
    NODES_AT(1.0);
    begin_change_with_old_data();
    return_at(&nodes[0], 4 + (unsigned)_i);
    ck_assert_int_eq(run(STALLED, TIMEOUT_MS), 0);
    answer(QH_ENOTFOUND, 0);
    ck_assert_int_eq(call.answered, _i == 1);
    ck_assert_uint_eq(request.min_revision, _i == 1 ? 5 : 1);
}
END_TEST

START_TEST(an_attempt_at_a_node_that_has_caught_up_is_not_duplicated)
{
    NODES_AT(1.0, 2.0, 3.0);
    begin_change_with_old_data();
    for (size_t i = 0; i < balancer.count; i++) {
        return_at(&nodes[i], 5);
    }
    ck_assert_int_ne(run(STALLED, TIMEOUT_MS), NOBODY);
    ck_assert_int_eq(run(STALLED, 200), NOBODY);
    ck_assert_uint_eq(call.open, 1);
}
END_TEST

START_TEST(a_node_that_falls_behind_again_is_asked_for_old_data)
{
    NODES_AT(1.0);
    begin_change_with_old_data();
    return_at(&nodes[0], 5);
    ck_assert_int_eq(run(STALLED, TIMEOUT_MS), 0);
    return_at(&nodes[0], 1);
    ck_assert_int_eq(run(STALLED, 200), 0);
    ck_assert_uint_eq(request.min_revision, 1);
}
END_TEST

/* ---- time ---- */

/* The turns have a wrong PIN in the library, the same in the command, and a credential. */
START_TEST(nodes_without_a_majority_can_end_a_login)
{
    static const enum qh_err results[] = {QH_OK, QH_EPIN, QH_ENOQUORUM};

    NODES_AT(1.0);
    options.believes_wrong_pin = _i == 1;
    reason = _i == 2 ? DETAIL_REASON_CREDENTIAL_UNKNOWN : DETAIL_REASON_PIN_WRONG;
    begin(QUADHSM__REQUEST__OP_LOGIN);
    ck_assert_int_eq(run(SILENT, 0), 0);
    answer(QH_ENOQUORUM, 0);
    ck_assert_int_eq(run(SILENT, TIMEOUT_MS), _i == 0 ? 0 : NOBODY);
    ck_assert_int_eq(call.result, results[_i]);
}
END_TEST

/* In all turns but the first, there is a reason to wait for the whole time-out. */
START_TEST(a_person_does_not_wait_long_while_nothing_listens)
{
    const struct failover_failure refused = {
        .err = QH_ECONN, .text = "", .accepted = _i == 1, .resolving = _i == 2};

    NODES_AT(1.0);
    options =
        (struct failover_options){.interactive = true, .first = true, .timeout_given = _i == 3};
    for (int node = begin_use(); node != NOBODY; node = run(SILENT, TIMEOUT_MS)) {
        failover_failed(&call, newest, "node", &refused, now_ms);
    }
    ck_assert_int_eq(call.result, QH_ECONN);
    ck_assert_uint_ge(now_ms - begun_ms, _i == 0 ? FAILOVER_ABSENT_MS : TIMEOUT_MS);
    ck_assert_uint_le(now_ms - begun_ms, _i == 0 ? 2 * FAILOVER_ABSENT_MS : TIMEOUT_MS);
}
END_TEST

/* The turns have the setting at its limit, just below it, and no setting. */
START_TEST(a_change_fails_at_once_after_a_minute_without_a_majority)
{
    NODES_AT(1.0, 2.0, 70.0);
    nodes[0].leaderless_ms = FAILOVER_NO_QUORUM_MS;
    nodes[1].leaderless_ms = FAILOVER_NO_QUORUM_MS - (_i == 1);
    nodes[2].state = HEALTH_DOWN;
    options.fail_fast_without_quorum = _i != 2;
    begin(QUADHSM__REQUEST__OP_DESTROY);
    ck_assert_int_eq(run(SILENT, 0), 0);
    answer(QH_ENOQUORUM, 0);
    ck_assert_int_eq(run(SILENT, 0), _i == 0 ? NOBODY : 1);
    ck_assert_int_eq(call.result, _i == 0 ? QH_ENOQUORUM : QH_OK);
}
END_TEST

/* The first turn oversleeps by just too little for a pause. */
START_TEST(a_pause_counts_neither_against_the_call_nor_against_the_node)
{
    NODES_AT(1.0, 2.0);
    options.deadline_ms = 100;
    ck_assert_int_eq(begin_use(), 0);
    now_ms = failover_step(&call, now_ms).until_ms + FAILOVER_PAUSE_MS + (unsigned)_i;
    observe(newest, SILENT);
    ck_assert_int_eq(run(SILENT, 10), NOBODY);
    ck_assert_int_eq(call.state, _i == 0 ? FAILOVER_DONE : FAILOVER_ACTIVE);
    ck_assert_int_eq(nodes[0].state, _i == 0 ? HEALTH_SUSPECT : HEALTH_UP);
}
END_TEST

START_TEST(an_expired_call_reads_what_has_arrived)
{
    NODES_AT(1.0);
    options.deadline_ms = 100;
    ck_assert_int_eq(begin_use(), 0);
    now_ms += 150;
    signs[newest].unread = true;
    observe(newest, SILENT);
    ck_assert_int_eq(failover_step(&call, now_ms).verb, FAILOVER_PING);
    ck_assert_int_eq(failover_step(&call, now_ms).verb, FAILOVER_WAIT);
    ck_assert_int_eq(run(SILENT, FAILOVER_PAUSE_MS), NOBODY);
    ck_assert_int_eq(call.result, QH_ETIMEOUT);
}
END_TEST

START_TEST(the_time_in_queues_for_logins_is_limited)
{
    NODES_AT(1.0);
    begin(QUADHSM__REQUEST__OP_LOGIN);
    ck_assert_int_eq(run(SILENT, 0), 0);
    ck_assert_int_eq(run(QUEUES_LOGINS, 2 * FAILOVER_LOGIN_QUEUE_MS), NOBODY);
    ck_assert_uint_eq(now_ms - begun_ms, FAILOVER_LOGIN_QUEUE_MS + TIMEOUT_MS);
}
END_TEST

START_TEST(a_login_leaves_a_queue_whose_reports_have_stopped)
{
    NODES_AT(1.0, 2.0);
    begin(QUADHSM__REQUEST__OP_LOGIN);
    ck_assert_int_eq(run(SILENT, 0), 0);
    ck_assert_int_eq(run(QUEUES_LOGINS, 2 * TIMEOUT_MS), NOBODY);
    ck_assert_int_eq(run(STALLED, ATTEMPT_LOGIN_SILENT_MS - 1), NOBODY);
    ck_assert_int_eq(run(STALLED, 1), 1);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("failover");
    TCase *tcase = tcase_create("failover");

    tcase_add_test(tcase, a_queued_request_is_neither_abandoned_nor_sent_again);
    tcase_add_loop_test(tcase, a_node_that_stops_is_left_without_the_budget, 0, 2);
    tcase_add_test(tcase, a_node_that_confirms_a_wrong_credential_stays_in_use);
    tcase_add_test(tcase, an_old_connection_that_fails_for_any_reason_is_replaced_once);
    tcase_add_test(tcase, a_hedge_waits_for_the_budget);
    tcase_add_test(tcase, a_hedge_goes_only_to_a_node_with_room);
    tcase_add_test(tcase, a_call_returns_when_the_node_has_said_and_the_budget_allows);
    tcase_add_loop_test(tcase, a_call_that_no_node_can_serve_in_time_fails_early, 0, 2);
    tcase_add_test(tcase, more_silent_nodes_than_slots_are_all_asked);
    tcase_add_test(tcase,
                   a_use_asks_a_near_node_for_old_data_soon_after_a_sound_line_would_have_answered);
    tcase_add_loop_test(tcase, a_use_does_not_fall_back_to_an_obsolete_node, 0, 2);
    tcase_add_test(tcase, a_use_stays_in_a_far_queue_while_the_line_works);
    tcase_add_loop_test(tcase, a_change_fails_at_once_after_a_minute_without_a_majority, 0, 3);
    tcase_add_loop_test(tcase, a_pause_counts_neither_against_the_call_nor_against_the_node, 0, 2);
    tcase_add_test(tcase, an_expired_call_reads_what_has_arrived);
    tcase_add_test(tcase, the_time_in_queues_for_logins_is_limited);
    tcase_add_test(tcase, a_login_leaves_a_queue_whose_reports_have_stopped);
    tcase_add_test(tcase, a_refusal_does_not_move_the_requests_of_another_flow);
    tcase_add_test(tcase, after_overload_a_node_that_is_behind_is_asked_for_old_data);
    tcase_add_test(tcase, a_change_that_hangs_does_not_wait_for_the_queue_of_other_clients);
    tcase_add_test(tcase, a_backoff_for_overload_ends_with_the_last_attempt);
    tcase_add_loop_test(tcase, nodes_without_a_majority_can_end_a_login, 0, 3);
    tcase_add_loop_test(tcase, a_person_does_not_wait_long_while_nothing_listens, 0, 4);
    tcase_add_test(tcase, answers_show_the_base_round_trip_of_a_node_that_no_probe_has_measured);
    tcase_add_test(tcase, a_use_falls_back_to_a_node_that_catches_up);
    tcase_add_loop_test(tcase, a_use_does_not_fall_back_behind_a_restriction_of_its_own_handle, 0,
                        2);
    tcase_add_test(tcase, live_attempts_are_kept_when_all_slots_are_in_use);
    tcase_add_loop_test(tcase, a_node_that_has_caught_up_can_tell_an_absence_again, 0, 2);
    tcase_add_test(tcase, an_attempt_at_a_node_that_has_caught_up_is_not_duplicated);
    tcase_add_test(tcase, a_node_that_falls_behind_again_is_asked_for_old_data);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
