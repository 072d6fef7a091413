/* Tests when a request is also sent to a second node. */
#include "client/policy/hedge.h"

#include "tests/lib/test.h"

#define TIMEOUT_MS 10000u
#define MIB (1u << 20)

static struct hedge hedge;

static void set_up(void)
{
    hedge = (struct hedge){0};
}

static struct hedge_delays within(enum hedge_kind kind, double round_trip_ms, unsigned limit_ms)
{
    return hedge_delays(
        &hedge, kind, &(struct hedge_route){.round_trip_ms = round_trip_ms, .limit_ms = limit_ms});
}

static unsigned silent_ms(enum hedge_kind kind, double round_trip_ms)
{
    return within(kind, round_trip_ms, TIMEOUT_MS).silent_ms;
}

START_TEST(before_anything_is_known_there_is_a_default)
{
    ck_assert_uint_eq(silent_ms(HEDGE_USE, 0.0), 100);
    ck_assert_uint_eq(silent_ms(HEDGE_CHANGE, 0.0), 500);
}
END_TEST

START_TEST(the_delay_follows_latency_and_deviation)
{
    struct hedge_route route = {.round_trip_ms = 2.0, .jitter_ms = 1.0, .limit_ms = TIMEOUT_MS};

    hedge_learn(&hedge, HEDGE_USE, 6.0, 2.0); /* 4 ms of work, deviation 2 */
    ck_assert_uint_eq(hedge_delays(&hedge, HEDGE_USE, &route).silent_ms, 3 * 6 + 4 * 3 + 10);
    route.round_trip_ms = 20.0; /* the same work at another node */
    ck_assert_uint_eq(hedge_delays(&hedge, HEDGE_USE, &route).silent_ms, 3 * 24 + 4 * 3 + 10);
}
END_TEST

START_TEST(quick_operations_leave_a_near_silent_node_after_20_to_250_ms)
{
    static const enum hedge_kind quick[] = {HEDGE_READ, HEDGE_USE, HEDGE_USE_RSA};

    for (unsigned i = 0; i < 3; i++) {
        hedge_learn(&hedge, quick[i], 0.1, 0.1);
        ck_assert_uint_eq(silent_ms(quick[i], 0.0), 20);
        hedge_learn(&hedge, quick[i], 5000.0, 0.1);
        ck_assert_uint_eq(silent_ms(quick[i], 0.0), 250);
    }
}
END_TEST

START_TEST(a_node_that_is_alive_gets_250_to_1000_ms)
{
    hedge_learn(&hedge, HEDGE_USE, 0.1, 0.1);
    ck_assert_uint_eq(within(HEDGE_USE, 0.0, TIMEOUT_MS).slow_ms, 250);
    hedge_learn(&hedge, HEDGE_USE_RSA, 100.0, 0.0);
    ck_assert_uint_eq(within(HEDGE_USE_RSA, 0.0, TIMEOUT_MS).slow_ms, 510);
    hedge_learn(&hedge, HEDGE_USE_RSA, 5000.0, 0.0);
    ck_assert_uint_eq(within(HEDGE_USE_RSA, 0.0, TIMEOUT_MS).slow_ms, 1000);
}
END_TEST

START_TEST(changes_and_logins_wait_at_least_400_ms)
{
    static const enum hedge_kind slow[] = {HEDGE_CHANGE, HEDGE_LOGIN, HEDGE_GENERATE};
    static const unsigned most_ms[] = {2000, 5000, 20000};

    for (unsigned i = 0; i < 3; i++) {
        hedge_learn(&hedge, slow[i], 1.0, 0.5);
        ck_assert_uint_ge(silent_ms(slow[i], 0.5), 400);
        ck_assert_uint_ge(within(slow[i], 0.5, 100).slow_ms, 400);
        ck_assert_uint_eq(within(slow[i], 0.5, TIMEOUT_MS).slow_ms, silent_ms(slow[i], 0.5));
        hedge_learn(&hedge, slow[i], 1e9, 0.5);
        ck_assert_uint_eq(silent_ms(slow[i], 0.0), most_ms[i]);
        ck_assert_uint_eq(within(slow[i], 0.0, TIMEOUT_MS).stale_ms, 250);
    }
}
END_TEST

START_TEST(a_new_connection_gets_more_time)
{
    struct hedge_route route = {.round_trip_ms = 10.0, .connecting = true, .limit_ms = TIMEOUT_MS};

    hedge_learn(&hedge, HEDGE_USE, 0.5, 0.5);
    ck_assert_uint_eq(silent_ms(HEDGE_USE, 10.0), 40);
    ck_assert_uint_eq(hedge_delays(&hedge, HEDGE_USE, &route).silent_ms, 60);
}
END_TEST

START_TEST(kinds_learn_apart)
{
    hedge_learn(&hedge, HEDGE_USE_RSA, 30.0, 0.0);
    ck_assert_uint_eq(silent_ms(HEDGE_USE, 0.0), 100);
    ck_assert_uint_eq(silent_ms(HEDGE_USE_RSA, 0.0), 160);
}
END_TEST

/* TCP repeats a lost packet after a round trip and 200 ms. */
START_TEST(every_delay_outlasts_a_lost_packet_at_any_far_distance)
{
    for (unsigned learnt = 0; learnt < 2; learnt++) {
        for (unsigned kind = 0; kind < HEDGE_KINDS; kind++) {
            for (unsigned trip_ms = 50; trip_ms <= 1000; trip_ms += 10) {
                struct hedge_delays delays = within(kind, trip_ms, TIMEOUT_MS);

                ck_assert_uint_gt(delays.stale_ms, 2 * trip_ms + 200);
                ck_assert_uint_ge(delays.silent_ms, delays.stale_ms);
                ck_assert_uint_ge(delays.slow_ms, delays.silent_ms);
                ck_assert_uint_gt(delays.lost_ms, delays.slow_ms);
            }
            hedge_learn(&hedge, kind, 1.0, 1.0);
        }
    }
    ck_assert_uint_eq(silent_ms(HEDGE_USE, 49.0), 157);
    ck_assert_uint_eq(silent_ms(HEDGE_USE, 50.0), 410);
}
END_TEST

START_TEST(a_deadline_leaves_three_quarters_for_other_nodes)
{
    ck_assert_uint_eq(within(HEDGE_USE, 1.0, 200).silent_ms, 50);
    ck_assert_uint_eq(within(HEDGE_USE, 1.0, 200).slow_ms, 50);
    hedge_learn(&hedge, HEDGE_USE, 1.0, 1.0);
    ck_assert_uint_eq(within(HEDGE_USE, 1.0, 200).silent_ms, 20);
    ck_assert_uint_eq(within(HEDGE_USE, 1.0, 200).slow_ms, 50);
}
END_TEST

START_TEST(a_deadline_does_not_hedge_a_healthy_answer)
{
    hedge_learn(&hedge, HEDGE_USE, 120.0, 100.0);
    ck_assert_uint_eq(within(HEDGE_USE, 100.0, 200).silent_ms, 160);
    ck_assert_uint_eq(within(HEDGE_USE, 100.0, 200).slow_ms, 160);
    ck_assert(!within(HEDGE_USE, 100.0, 200).pings);
    ck_assert(within(HEDGE_USE, 100.0, 1000).pings);
}
END_TEST

START_TEST(much_data_gets_a_round_trip_for_each_window)
{
    struct hedge_route route = {.round_trip_ms = 400.0, .size = MIB, .limit_ms = TIMEOUT_MS};

    ck_assert_uint_eq(hedge_delays(&hedge, HEDGE_USE, &route).silent_ms,
                      silent_ms(HEDGE_USE, 400.0) + 128 * 400);
    route.size = HEDGE_WINDOW_SIZE - 1;
    ck_assert_uint_eq(hedge_delays(&hedge, HEDGE_USE, &route).transfer_ms, 0);
    route = (struct hedge_route){.size = MIB, .limit_ms = TIMEOUT_MS};
    ck_assert_uint_eq(hedge_delays(&hedge, HEDGE_USE, &route).transfer_ms, 192);
    ck_assert_uint_gt(hedge_delays(&hedge, HEDGE_USE, &route).lost_ms, 16000);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("hedge");
    TCase *tcase = tcase_create("hedge");

    tcase_add_checked_fixture(tcase, set_up, NULL);
    tcase_add_test(tcase, before_anything_is_known_there_is_a_default);
    tcase_add_test(tcase, the_delay_follows_latency_and_deviation);
    tcase_add_test(tcase, quick_operations_leave_a_near_silent_node_after_20_to_250_ms);
    tcase_add_test(tcase, a_node_that_is_alive_gets_250_to_1000_ms);
    tcase_add_test(tcase, changes_and_logins_wait_at_least_400_ms);
    tcase_add_test(tcase, a_new_connection_gets_more_time);
    tcase_add_test(tcase, kinds_learn_apart);
    tcase_add_test(tcase, every_delay_outlasts_a_lost_packet_at_any_far_distance);
    tcase_add_test(tcase, a_deadline_leaves_three_quarters_for_other_nodes);
    tcase_add_test(tcase, a_deadline_does_not_hedge_a_healthy_answer);
    tcase_add_test(tcase, much_data_gets_a_round_trip_for_each_window);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
