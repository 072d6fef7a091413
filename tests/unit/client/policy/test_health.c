/* Tests how a node's answers and silence change its health. */
#include "client/policy/health.h"

#include "base/err.h"
#include "tests/lib/test.h"

static const struct health_pong ready = {.readiness = QUADHSM_READY};

START_TEST(a_new_node_is_unknown_and_due)
{
    struct health health;

    health_init(&health, 1000);
    ck_assert_int_eq(health.state, HEALTH_NEW);
    ck_assert_uint_eq(health.next_probe_ms, 1000);
    ck_assert_int_eq(health_readiness(&health), QUADHSM_UNREACHABLE);
    ck_assert_double_eq(health_distance_ms(&health), HEALTH_UNMEASURED_MS);
}
END_TEST

START_TEST(the_first_answer_sets_the_round_trip)
{
    struct health health;

    health_init(&health, 0);
    health_pong(&health, 100, 8.0, &ready, HEALTH_PROBE_MS, 0);
    ck_assert_int_eq(health.state, HEALTH_UP);
    ck_assert_double_eq(health.round_trip_ms, 8.0);
    ck_assert_double_eq(health.jitter_ms, 4.0);
    ck_assert_int_eq(health_readiness(&health), QUADHSM_READY);
}
END_TEST

START_TEST(later_answers_move_it_by_an_eighth)
{
    struct health health;

    health_init(&health, 0);
    health_pong(&health, 0, 8.0, &ready, HEALTH_PROBE_MS, 0);
    health_pong(&health, 0, 16.0, &ready, HEALTH_PROBE_MS, 0);
    ck_assert_double_eq(health.round_trip_ms, 9.0);
    ck_assert_double_eq(health.jitter_ms, 5.0);
    for (int i = 0; i < 200; i++) {
        health_pong(&health, 0, 16.0, &ready, HEALTH_PROBE_MS, 0);
    }
    ck_assert_double_eq_tol(health.round_trip_ms, 16.0, 0.01);
    ck_assert_double_eq_tol(health.jitter_ms, 0.0, 0.01);
}
END_TEST

START_TEST(the_queue_is_the_reported_one_and_the_calls_since)
{
    Quadhsm__Pong older = {.queued = 40, .workers = 4};
    struct health_load load = health_load_of(&older, 10);
    struct health health;

    health_init(&health, 0);
    health_take_load(&health, &load);
    ck_assert_double_eq(health_queue_ms(&health), 10.0);
    health.in_flight = 8;
    health_take_load(&health, &load); /* each waiting call brings the same report */
    ck_assert_double_eq(health_queue_ms(&health), 12.0);
    older.workers = 0; /* no node reports this */
    ck_assert_double_eq(health_load_of(&older, 10).wait_ms, 40.0);
}
END_TEST

START_TEST(the_base_round_trip_ignores_delays_but_follows_a_longer_route)
{
    struct health health;

    health_init(&health, 0);
    health_pong(&health, 0, 70.0, &ready, HEALTH_PROBE_MS, 0);
    health_failed(&health, 0, 0);
    for (unsigned i = 0; i < 2 * HEALTH_BASE_SAMPLES; i++) {
        ck_assert_double_eq(health_base_ms(&health), 70.0);
        health_pong(&health, 0, 400.0, &ready, HEALTH_PROBE_MS, 0);
    }
    ck_assert_double_eq(health_base_ms(&health), 400.0);
}
END_TEST

START_TEST(probes_are_spread_by_a_fifth_either_way)
{
    uint64_t least = UINT64_MAX, most = 0;
    struct health health;

    health_init(&health, 0);
    for (uint32_t random = 0; random < 5000; random++) {
        health_pong(&health, 5000, 1.0, &ready, 1000, random);
        least = health.next_probe_ms < least ? health.next_probe_ms : least;
        most = health.next_probe_ms > most ? health.next_probe_ms : most;
    }
    ck_assert_uint_eq(least, 5800);
    ck_assert_uint_eq(most, 6200);
}
END_TEST

START_TEST(backing_off_doubles_up_to_its_limit)
{
    struct health health;
    uint64_t now = 0, last = 0;

    health_init(&health, now);
    for (int i = 0; i < 12; i++) {
        uint64_t wait;

        health_failed(&health, now, 1u << 30);
        ck_assert_int_eq(health.state, HEALTH_DOWN);
        wait = health.next_probe_ms - now;
        ck_assert_uint_ge(wait, HEALTH_BACKOFF_MIN_MS * 2u / 3u);
        ck_assert_uint_le(wait, HEALTH_BACKOFF_MAX_MS);
        ck_assert_uint_ge(wait, last);
        last = wait;
        now = health.next_probe_ms;
    }
    ck_assert_uint_ge(last, HEALTH_BACKOFF_MAX_MS * 2u / 3u);
}
END_TEST

START_TEST(many_threads_that_see_one_failure_count_it_once)
{
    struct health health;
    uint64_t next;

    health_init(&health, 0);
    health_failed(&health, 0, 0);
    next = health.next_probe_ms;
    for (int i = 0; i < 8; i++) {
        health_failed(&health, 1, 0);
    }
    ck_assert_uint_eq(health.failures, 1);
    ck_assert_uint_eq(health.next_probe_ms, next);
}
END_TEST

START_TEST(an_answer_ends_backing_off)
{
    struct health health;

    health_init(&health, 0);
    for (uint64_t i = 0; i < 5; i++) {
        health_failed(&health, i * 10000, 0);
    }
    health_pong(&health, 50000, 1.0, &ready, HEALTH_PROBE_MS, 0);
    ck_assert_int_eq(health.state, HEALTH_UP);
    ck_assert_uint_eq(health.failures, 0);
    health_failed(&health, 60000, 0);
    ck_assert_uint_le(health.next_probe_ms, 60000 + HEALTH_BACKOFF_MIN_MS);
}
END_TEST

START_TEST(a_node_that_answers_a_call_does_not_wait_out_its_backoff)
{
    struct health health;

    health_init(&health, 0);
    for (uint64_t i = 0; i < 8; i++) {
        health_failed(&health, i * 10000, 0);
    }
    ck_assert_uint_gt(health.next_probe_ms, 73000);
    health_answered(&health, 1, 70010);
    ck_assert_uint_eq(health.next_probe_ms, 70010 + HEALTH_BACKOFF_MIN_MS);
    health_answered(&health, 1, 70050);
    ck_assert_uint_eq(health.next_probe_ms, 70010 + HEALTH_BACKOFF_MIN_MS);
}
END_TEST

START_TEST(a_late_node_is_suspect_and_probed_at_once)
{
    struct health health;

    health_init(&health, 0);
    health_pong(&health, 0, 1.0, &ready, HEALTH_PROBE_MS, 0);
    health_suspect(&health, 10);
    ck_assert_int_eq(health.state, HEALTH_SUSPECT);
    ck_assert_uint_eq(health.next_probe_ms, 10);
    health_answered(&health, 7, 11);
    ck_assert_int_eq(health.state, HEALTH_UP);
    ck_assert_uint_eq(health.revision, 7);
}
END_TEST

START_TEST(a_node_that_is_down_stays_down_when_it_is_late)
{
    struct health health;

    health_init(&health, 0);
    health_failed(&health, 0, 0);
    health_suspect(&health, 10);
    ck_assert_int_eq(health.state, HEALTH_DOWN);
    ck_assert_int_eq(health_readiness(&health), QUADHSM_UNREACHABLE);
}
END_TEST

START_TEST(a_refusal_is_remembered_until_the_next_answer)
{
    struct health health;

    health_init(&health, 0);
    health_pong(&health, 0, 1.0, &ready, HEALTH_PROBE_MS, 0);
    health_refused(&health, &(Quadhsm__Response){.error = QH_ELOCKED}, 100);
    ck_assert_int_eq(health_readiness(&health), QUADHSM_LOCKED);
    ck_assert_uint_le(health.next_probe_ms, 100 + HEALTH_BACKOFF_MIN_MS);
    health_pong(&health, 200, 1.0, &ready, HEALTH_PROBE_MS, 0);
    ck_assert_int_eq(health_readiness(&health), QUADHSM_READY);
}
END_TEST

START_TEST(a_new_generation_may_be_at_a_lower_revision)
{
    struct health_pong old = {.readiness = QUADHSM_READY, .revision = 50, .generation = 1};
    struct health_pong fresh = {.readiness = QUADHSM_READY, .revision = 40, .generation = 2};
    struct health health;

    health_init(&health, 0);
    health_pong(&health, 0, 1.0, &old, HEALTH_PROBE_MS, 0);
    old.revision = 30;
    health_pong(&health, 0, 1.0, &old, HEALTH_PROBE_MS, 0);
    ck_assert_uint_eq(health.revision, 50);
    health_pong(&health, 0, 1.0, &fresh, HEALTH_PROBE_MS, 0);
    ck_assert_uint_eq(health.revision, 40);
}
END_TEST

START_TEST(a_ping_waits_between_its_two_limits)
{
    struct health health;

    health_init(&health, 0);
    ck_assert_uint_eq(health_ping_ms(&health), HEALTH_FIRST_MS);
    health_pong(&health, 0, 0.01, &ready, HEALTH_PROBE_MS, 0);
    ck_assert_uint_eq(health_ping_ms(&health), HEALTH_PING_MIN_MS);
    health.round_trip_ms = 60.0;
    health.jitter_ms = 2.5;
    ck_assert_uint_eq(health_ping_ms(&health), 750);
    health.round_trip_ms = 600.0;
    ck_assert_uint_eq(health_ping_ms(&health), HEALTH_PING_MAX_MS);
}
END_TEST

START_TEST(a_node_that_has_failed_is_measured_anew)
{
    struct health health;

    health_init(&health, 0);
    health_pong(&health, 0, 1.0, &ready, HEALTH_PROBE_MS, 0);
    health_failed(&health, 1000, 0);
    ck_assert_uint_eq(health_ping_ms(&health), HEALTH_FIRST_MS);
    health_pong(&health, 2000, 400.0, &ready, HEALTH_PROBE_MS, 0);
    ck_assert_double_eq(health.round_trip_ms, 400.0);
}
END_TEST

START_TEST(a_connection_gets_time_by_the_distance)
{
    struct health health;

    health_init(&health, 0);
    ck_assert_uint_eq(health_connect_ms(&health), HEALTH_FIRST_MS);
    health_pong(&health, 0, 400.0, &ready, HEALTH_PROBE_MS, 0);
    ck_assert_uint_eq(health_connect_ms(&health), HEALTH_CONNECT_MS + 2400);
}
END_TEST

START_TEST(a_node_that_serves_other_calls_is_not_silent)
{
    struct health health;

    health_init(&health, 0);
    health_pong(&health, 0, 1.0, &ready, HEALTH_PROBE_MS, 0);
    health_answered(&health, 1, 100);
    health_silent(&health, 109, 20);
    ck_assert_int_eq(health.state, HEALTH_UP);
    health_silent(&health, 110, 20);
    ck_assert_int_eq(health.state, HEALTH_SUSPECT);
    ck_assert_uint_eq(health.silent_ms, 110);
}
END_TEST

START_TEST(an_ejected_node_is_avoided_for_longer_after_each_relapse)
{
    static const unsigned times_ms[] = {2000, 4000, 8000, 16000, 32000, 32000};
    struct health health;
    uint64_t now_ms = 1;

    health_init(&health, 0);
    for (unsigned i = 0; i < sizeof times_ms / sizeof times_ms[0]; i++) {
        health_eject(&health, false, now_ms);
        health_eject(&health, false, now_ms + 1);
        now_ms += times_ms[i];
        ck_assert_uint_eq(health.ejection[false].until_ms, now_ms);
    }
    now_ms += HEALTH_EJECTION_MAX_MS;
    health_eject(&health, false, now_ms);
    ck_assert_uint_eq(health.ejection[false].until_ms, now_ms + HEALTH_EJECTION_MIN_MS);
    ck_assert_uint_eq(health.ejection[true].until_ms, 0);
}
END_TEST

static bool lags(struct health *health, uint64_t now_ms, uint64_t revision, uint64_t newest)
{
    struct health_pong pong = {.readiness = QUADHSM_READY, .revision = revision};

    health_pong(health, now_ms, 1.0, &pong, HEALTH_PROBE_MS, 0);
    health_compare(health, newest);
    return health->lagging;
}

START_TEST(a_node_lags_if_it_lacks_a_change_for_long)
{
    struct health health;

    health_init(&health, 0);
    ck_assert(!lags(&health, 1000, 10, 11));
    ck_assert(!lags(&health, 999 + HEALTH_LAG_MS, 10, 20));
    ck_assert(lags(&health, 1000 + HEALTH_LAG_MS, 10, 30));
    ck_assert(lags(&health, 4000, 11, 40)); /* it has only the first of them */
    ck_assert(!lags(&health, 5000, 45, 50));
}
END_TEST

START_TEST(a_node_lags_if_it_lacks_many_changes)
{
    struct health health;

    health_init(&health, 0);
    ck_assert(!lags(&health, 1000, 10, 10 + HEALTH_LAG_REVISIONS));
    ck_assert(lags(&health, 1001, 10, 11 + HEALTH_LAG_REVISIONS));
    ck_assert(!lags(&health, 1002, 10, 0)); /* the other nodes are gone */
}
END_TEST

START_TEST(a_node_that_follows_a_busy_leader_does_not_lag)
{
    struct health health;

    health_init(&health, 0);
    for (uint64_t i = 1; i < 20; i++) {
        ck_assert(!lags(&health, i * HEALTH_PROBE_IDLE_MS, i * 5000, i * 5000 + 400));
    }
}
END_TEST

START_TEST(only_a_node_that_misses_an_election_is_in_minority)
{
    struct health_pong led = {.readiness = QUADHSM_READY, .has_leader = true};
    struct health_pong alone = {.readiness = QUADHSM_READY};
    struct health near, far;

    health_init(&near, 0);
    health_init(&far, 0);
    health_pong(&far, 10000, 1.0, &led, HEALTH_PROBE_MS, 0);
    alone.leader_age_ms = HEALTH_ELECTION_MS - 1;
    health_pong(&near, 10000, 1.0, &alone, HEALTH_PROBE_MS, 0);
    ck_assert(!health_is_in_minority(&near, &far));
    alone.leader_age_ms++;
    health_pong(&near, 10000, 1.0, &alone, HEALTH_PROBE_MS, 0);
    ck_assert(health_is_in_minority(&near, &far));
    /* The far node's Pong is from before this election. */
    health_pong(&near, 13000, 1.0, &alone, HEALTH_PROBE_MS, 0);
    ck_assert(!health_is_in_minority(&near, &far));
    health_pong(&far, 13000, 1.0, &alone, HEALTH_PROBE_MS, 0);
    ck_assert(!health_is_in_minority(&near, &far));
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("health");
    TCase *tcase = tcase_create("health");

    tcase_add_test(tcase, a_new_node_is_unknown_and_due);
    tcase_add_test(tcase, the_first_answer_sets_the_round_trip);
    tcase_add_test(tcase, later_answers_move_it_by_an_eighth);
    tcase_add_test(tcase, the_queue_is_the_reported_one_and_the_calls_since);
    tcase_add_test(tcase, the_base_round_trip_ignores_delays_but_follows_a_longer_route);
    tcase_add_test(tcase, probes_are_spread_by_a_fifth_either_way);
    tcase_add_test(tcase, backing_off_doubles_up_to_its_limit);
    tcase_add_test(tcase, many_threads_that_see_one_failure_count_it_once);
    tcase_add_test(tcase, an_answer_ends_backing_off);
    tcase_add_test(tcase, a_node_that_answers_a_call_does_not_wait_out_its_backoff);
    tcase_add_test(tcase, a_late_node_is_suspect_and_probed_at_once);
    tcase_add_test(tcase, a_node_that_is_down_stays_down_when_it_is_late);
    tcase_add_test(tcase, a_refusal_is_remembered_until_the_next_answer);
    tcase_add_test(tcase, a_new_generation_may_be_at_a_lower_revision);
    tcase_add_test(tcase, a_ping_waits_between_its_two_limits);
    tcase_add_test(tcase, a_node_that_has_failed_is_measured_anew);
    tcase_add_test(tcase, a_connection_gets_time_by_the_distance);
    tcase_add_test(tcase, a_node_that_serves_other_calls_is_not_silent);
    tcase_add_test(tcase, an_ejected_node_is_avoided_for_longer_after_each_relapse);
    tcase_add_test(tcase, a_node_lags_if_it_lacks_a_change_for_long);
    tcase_add_test(tcase, a_node_lags_if_it_lacks_many_changes);
    tcase_add_test(tcase, a_node_that_follows_a_busy_leader_does_not_lag);
    tcase_add_test(tcase, only_a_node_that_misses_an_election_is_in_minority);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
