/* Tests the order of the nodes. */
#include "client/policy/rank.h"

#include "tests/lib/test.h"
#include "tests/unit/fixture/balancer_fixture.h"

static const struct rank_query reading = {.kind = HEDGE_READ};
static const struct rank_query signing = {.kind = HEDGE_USE_RSA, .uses_keys = true};
static const struct rank_query changing = {.kind = HEDGE_CHANGE, .needs_leader = true};

/* Returns the nodes' indexes as digits, the best first. */
static const char *order(const struct rank_query *query)
{
    static char digits[BALANCER_FIXTURE_NODES + 1];
    struct ranking ranking;

    rank_nodes(&balancer, query, now_ms, &ranking);
    for (size_t i = 0; i < ranking.count; i++) {
        digits[i] = (char)('0' + (ranking.entries[i].node - nodes));
    }
    digits[ranking.count] = '\0';
    return digits;
}

static enum rank_state state(const struct rank_query *query)
{
    return rank_state_of(&balancer, query, &nodes[0], now_ms);
}

START_TEST(the_quickest_ready_node_is_the_best)
{
    NODES_AT(9.0, 2.0, 5.0);
    ck_assert_str_eq(order(&reading), "120");
}
END_TEST

START_TEST(an_excluded_node_is_left_out_even_if_it_is_in_use)
{
    NODES_AT(1.0, 2.0);
    balancer.current = &nodes[0];
    nodes[0].listing.excluded = true;
    ck_assert_str_eq(order(&reading), "1");
    nodes[1].listing.excluded = true;
    ck_assert_str_eq(order(&reading), "");
}
END_TEST

START_TEST(the_state_comes_before_the_distance)
{
    NODES_AT(0.1, 0.2, 0.3, 0.4, 0.5, 300.0);
    nodes[0].state = HEALTH_DOWN;
    nodes[1].readiness = QUADHSM_LOCKED;
    nodes[2].lagging = true;
    nodes[3].state = HEALTH_SUSPECT;
    nodes[4].full_until_ms = now_ms + 1;
    nodes[5].listing.remote = true;
    ck_assert_str_eq(order(&reading), "543210");
    ck_assert_str_eq(order(&changing), "543210");
}
END_TEST

START_TEST(the_preferred_region_comes_before_time)
{
    NODES_AT(1.0, 30.0);
    nodes[0].listing.remote = true;
    balancer.current = &nodes[0];
    ck_assert_str_eq(order(&reading), "10");
    nodes[1].state = HEALTH_SUSPECT;
    balancer.current = &nodes[1];
    ck_assert_str_eq(order(&reading), "01");
}
END_TEST

START_TEST(near_equals_do_not_take_turns)
{
    NODES_AT(10.0, 8.1);
    ck_assert_str_eq(order(&reading), "10");
    balancer.current = &nodes[0];
    ck_assert_str_eq(order(&reading), "01");
    nodes[1].round_trip_ms = 7.9;
    ck_assert_str_eq(order(&reading), "10");
}
END_TEST

START_TEST(half_a_millisecond_is_no_reason_to_switch)
{
    NODES_AT(0.6, 0.15);
    balancer.current = &nodes[0];
    ck_assert_str_eq(order(&reading), "01");
    nodes[0].round_trip_ms = 0.7;
    ck_assert_str_eq(order(&reading), "10");
}
END_TEST

START_TEST(spreading_takes_turns_over_near_and_ready_nodes_only)
{
    NODES_AT(2.0, 3.9, 4.1, 40.0, 1.0);
    nodes[4].state = HEALTH_SUSPECT;
    balancer.spread = true;
    for (; balancer.turn < 20; balancer.turn++) {
        ck_assert_str_eq(order(&reading), balancer.turn % 2 == 0 ? "01234" : "10234");
    }
}
END_TEST

START_TEST(spreading_prefers_the_node_with_the_fewest_calls)
{
    NODES_AT(2.0, 2.0, 2.0);
    balancer.spread = true;
    nodes[0].in_flight = 3;
    nodes[1].in_flight = 1;
    nodes[2].in_flight = 2;
    for (; balancer.turn < 9; balancer.turn++) {
        ck_assert_int_eq(order(&reading)[0], '1');
    }
}
END_TEST

START_TEST(a_burst_is_spread_over_the_near_nodes)
{
    NODES_AT(1.0, 1.1, 70.0);
    nodes[0].in_flight = RANK_BURST_CALLS - 1;
    nodes[1].in_flight = 1;
    ck_assert_str_eq(order(&signing), "012");
    nodes[0].in_flight++;
    ck_assert_str_eq(order(&signing), "102");
}
END_TEST

START_TEST(only_a_node_that_says_so_is_ready)
{
    NODES_AT(1.0);
    for (int readiness = QUADHSM_UNINITIALIZED; readiness <= QUADHSM_STARTING; readiness++) {
        nodes[0].readiness = (enum quadhsm_readiness)readiness;
        ck_assert_int_eq(state(&reading),
                         readiness == QUADHSM_READY ? RANK_READY : RANK_UNAVAILABLE);
    }
    health_init(&nodes[0], now_ms);
    ck_assert_int_eq(state(&reading), RANK_SUSPECT);
}
END_TEST

START_TEST(a_change_prefers_a_node_that_knows_a_leader)
{
    NODES_AT(1.0, 70.0);
    nodes[0].has_leader = false;
    ck_assert_str_eq(order(&changing), "10");
    ck_assert_str_eq(order(&reading), "01");
}
END_TEST

START_TEST(a_node_that_was_ejected_for_changes_still_signs)
{
    NODES_AT(1.0);
    health_eject(&nodes[0], true, now_ms);
    now_ms += HEALTH_EJECTION_MIN_MS - 1;
    ck_assert_int_eq(state(&signing), RANK_READY);
    ck_assert_int_eq(state(&changing), RANK_SUSPECT);
    now_ms++;
    ck_assert_int_eq(state(&changing), RANK_READY);
}
END_TEST

START_TEST(only_a_use_prefers_a_near_stale_node_to_a_far_silent_one)
{
    NODES_AT(1.0, 70.0);
    nodes[0].lagging = true;
    ck_assert_str_eq(order(&signing), "10");
    health_suspect(&nodes[1], now_ms);
    ck_assert_str_eq(order(&signing), "01");
    ck_assert_str_eq(order(&reading), "10");
}
END_TEST

START_TEST(a_long_queue_moves_only_the_requests_that_it_delays)
{
    NODES_AT(1.0, 70.0);
    nodes[1].listing.remote = true;
    hedge_learn(&balancer.hedge, HEDGE_USE_RSA, 300.0, 1.0);
    hedge_learn(&balancer.hedge, HEDGE_READ, 1.0, 1.0);
    nodes[0].load.wait_ms = RANK_BUSY_MS;
    ck_assert_str_eq(order(&signing), "01");
    nodes[0].load.wait_ms++;
    ck_assert_str_eq(order(&signing), "10");
    ck_assert_str_eq(order(&reading), "01");
}
END_TEST

/* The near node has diverged in the first turn, and has an older generation in the second. */
START_TEST(a_use_reaches_an_obsolete_node_only_after_a_long_outage_of_the_others)
{
    NODES_AT(1.0, 70.0);
    nodes[0].diverged = _i == 0;
    nodes[1].generation += (unsigned)_i;
    health_failed(&nodes[1], now_ms, 0);
    now_ms += HEALTH_OUTAGE_MS - 1;
    ck_assert_str_eq(order(&signing), "1");
    now_ms++;
    ck_assert_str_eq(order(&signing), "01");
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("rank");
    TCase *tcase = tcase_create("rank");

    tcase_add_test(tcase, the_quickest_ready_node_is_the_best);
    tcase_add_test(tcase, an_excluded_node_is_left_out_even_if_it_is_in_use);
    tcase_add_test(tcase, the_state_comes_before_the_distance);
    tcase_add_test(tcase, the_preferred_region_comes_before_time);
    tcase_add_test(tcase, near_equals_do_not_take_turns);
    tcase_add_test(tcase, half_a_millisecond_is_no_reason_to_switch);
    tcase_add_test(tcase, spreading_takes_turns_over_near_and_ready_nodes_only);
    tcase_add_test(tcase, spreading_prefers_the_node_with_the_fewest_calls);
    tcase_add_test(tcase, only_a_node_that_says_so_is_ready);
    tcase_add_test(tcase, a_change_prefers_a_node_that_knows_a_leader);
    tcase_add_test(tcase, a_node_that_was_ejected_for_changes_still_signs);
    tcase_add_test(tcase, only_a_use_prefers_a_near_stale_node_to_a_far_silent_one);
    tcase_add_test(tcase, a_long_queue_moves_only_the_requests_that_it_delays);
    tcase_add_loop_test(
        tcase, a_use_reaches_an_obsolete_node_only_after_a_long_outage_of_the_others, 0, 2);
    tcase_add_test(tcase, a_burst_is_spread_over_the_near_nodes);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
