/* Tests over real connections what an application gets and sees when nodes are busy, when its
 * process is paused, and when its region fails. */
#include <signal.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "client/call/latest.h"
#include "client/policy/failover.h"
#include "tests/lib/driver.h"
#include "tests/unit/fixture/client_fixture.h"
#include "tests/unit/fixture/syslog_fixture.h"

#define RETRY_AFTER_MS 9000u

static bool answers(const char *node)
{
    return call_use(0) == QH_OK && strcmp(quadhsm_last_node(), node) == 0;
}

START_TEST(a_use_waits_in_a_queue_that_moves)
{
    unsigned asked;

    open_ready(2);
    asked = peer_requests(peers[0]) + peer_requests(peers[1]);
    forget_usual_times();
    peer_set_mode(peers[0], PEER_WORKS);
    peer_set_delay(peers[0], 2500);
    peer_set_queue(peers[0], 2500);
    ck_assert(answers("alpha"));
    ck_assert_uint_eq(peer_requests(peers[0]) + peer_requests(peers[1]), asked + 1);
}
END_TEST

static uint32_t is_overloaded(unsigned asked, const Quadhsm__Request *request,
                              Quadhsm__Response *response)
{
    (void)asked;
    response->retry_after_ms = RETRY_AFTER_MS;
    return request->waits_in_queue ? QH_EBUSY : QH_EINVAL;
}

START_TEST(overload_everywhere_is_named_and_counted)
{
    open_ready(2);
    peer_set_answer(peers[0], is_overloaded);
    peer_set_answer(peers[1], is_overloaded);
    ck_assert_int_eq(call_use(0), QH_EBUSY);
    ck_assert_ptr_nonnull(strstr(quadhsm_error_detail(), "no node has room"));
    ck_assert_uint_eq(quadhsm_error_retry_after_ms(), RETRY_AFTER_MS);
    ck_assert_uint_eq(peer_asked(peers[0]) + peer_asked(peers[1]), 3);
    ck_assert_uint_eq(quadhsm_count(handle, QUADHSM_COUNT_CALLS), 2);
    ck_assert_uint_eq(quadhsm_count(handle, QUADHSM_COUNT_REFUSALS), 3);
    ck_assert_uint_eq(quadhsm_count(handle, QUADHSM_COUNT_RETRIES), 2);
    ck_assert_uint_eq(quadhsm_count(handle, (enum quadhsm_counter)BALANCER_COUNTERS), 0);
    peer_set_answer(peers[0], NULL);
    peer_set_answer(peers[1], NULL);
    ck_assert_int_eq(call_use(0), QH_OK);
    ck_assert_uint_eq(quadhsm_error_retry_after_ms(), 0);
}
END_TEST

START_TEST(a_call_gets_the_answer_that_came_while_its_process_was_stopped)
{
    pid_t child;
    int status;

    peer_set_mode(peers[0], PEER_WORKS);
    peer_set_delay(peers[0], 500);
    child = driver_fork();
    if (child == 0) {
        open_handle(1);
        _exit(quadhsm_set_timeout(handle, 1500) == QUADHSM_OK ? (int)call_use(0) : 1);
    }
    WAIT_UNTIL(peer_requests(peers[0]) == 1);
    ck_assert_int_eq(kill(child, SIGSTOP), 0);
    nap(2500);
    ck_assert_int_eq(kill(child, SIGCONT), 0);
    ck_assert_int_eq(waitpid(child, &status, 0), child);
    ck_assert_int_eq(status, 0);
    ck_assert_uint_eq(peer_requests(peers[0]), 1);
}
END_TEST

START_TEST(with_the_setting_a_change_is_not_repeated_in_a_long_outage)
{
    struct client_config *config = config_for(1, "east");

    config->fail_fast_without_quorum = true;
    peer_set_leaderless(peers[0], FAILOVER_NO_QUORUM_MS);
    peer_set_error(peers[0], QH_ENOQUORUM, NULL);
    ck_assert_int_eq(client_open_config(config, &handle), QH_OK);
    ck_assert_int_eq(call_destroy(), QH_ENOQUORUM);
    ck_assert_uint_eq(peer_requests(peers[0]), 1);
}
END_TEST

static void lose_alpha_for_a_while(void)
{
    peer_kill(peers[0]);
    ck_assert(answers("beta") && answers("beta"));
    peer_restart(peers[0]);
    WAIT_UNTIL(answers("alpha"));
}

START_TEST(the_log_has_a_line_for_leaving_the_region_and_one_for_returning)
{
    open_ready(2);
    lose_alpha_for_a_while();
    SYSLOG_HAS("have left region east", "cannot be reached", "node beta in region west");
    SYSLOG_HAS("have returned to region east");
    SYSLOG_IS_EMPTY();

    /* While the region comes and goes, calls count as away. */
    lose_alpha_for_a_while();
    lose_alpha_for_a_while();
    SYSLOG_HAS("have left region east", "departure 2");
    SYSLOG_IS_EMPTY();
    handle->region_log.left_ms -= REGION_LOG_CALM_MS;
    handle->region_log.away_ms -= REGION_LOG_CALM_MS;
    ck_assert(answers("alpha"));
    SYSLOG_HAS("have returned to region east", "departure 2");
}
END_TEST

START_TEST(a_change_that_the_leader_holds_goes_to_no_second_node)
{
    unsigned asked;

    open_ready(2);
    asked = peer_requests(peers[0]) + peer_requests(peers[1]);
    forget_usual_times();
    peer_set_mode(peers[0], PEER_WORKS);
    peer_set_delay(peers[0], 2500);
    peer_hold_changes(peers[0]);
    ck_assert_int_eq(call_destroy(), QH_OK);
    ck_assert_uint_eq(peer_requests(peers[0]) + peer_requests(peers[1]), asked + 1);
}
END_TEST

START_TEST(a_majority_gets_more_time_while_the_leader_holds_changes)
{
    uint64_t before_ms;

    open_ready(1);
    ck_assert_uint_lt(latest_repeat_end_ms(handle, UINT64_MAX),
                      clock_monotonic_ms() + LATEST_HELD_WAIT_MS);
    peer_set_mode(peers[0], PEER_WORKS);
    peer_set_delay(peers[0], 2500);
    peer_hold_changes(peers[0]);
    ck_assert_int_eq(call_destroy(), QH_OK);
    before_ms = clock_monotonic_ms();
    ck_assert_uint_ge(latest_repeat_end_ms(handle, UINT64_MAX), before_ms + LATEST_HELD_WAIT_MS);
}
END_TEST

static uint32_t is_congested(unsigned asked, const Quadhsm__Request *request,
                             Quadhsm__Response *response)
{
    response->congested = true;
    return is_overloaded(asked, request, response);
}

START_TEST(a_change_that_the_leader_refuses_asks_one_node_in_each_round)
{
    open_ready(2);
    peer_set_answer(peers[0], is_congested);
    peer_set_answer(peers[1], is_congested);
    ck_assert_int_eq(call_destroy(), QH_EBUSY);
    ck_assert_uint_eq(quadhsm_error_retry_after_ms(), RETRY_AFTER_MS);
    ck_assert_uint_eq(peer_asked(peers[0]) + peer_asked(peers[1]), 2);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("overload");
    TCase *tcase = tcase_create("overload");

    tcase_set_timeout(tcase, 60);
    tcase_add_checked_fixture(tcase, syslog_set_up, syslog_tear_down);
    tcase_add_checked_fixture(tcase, set_up, tear_down);
    tcase_add_test(tcase, a_change_that_the_leader_refuses_asks_one_node_in_each_round);
    tcase_add_test(tcase, a_change_that_the_leader_holds_goes_to_no_second_node);
    tcase_add_test(tcase, a_majority_gets_more_time_while_the_leader_holds_changes);
    tcase_add_test(tcase, a_use_waits_in_a_queue_that_moves);
    tcase_add_test(tcase, overload_everywhere_is_named_and_counted);
    tcase_add_test(tcase, a_call_gets_the_answer_that_came_while_its_process_was_stopped);
    tcase_add_test(tcase, with_the_setting_a_change_is_not_repeated_in_a_long_outage);
    tcase_add_test(tcase, the_log_has_a_line_for_leaving_the_region_and_one_for_returning);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
