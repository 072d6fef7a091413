/* Tests that a login waits at one node for as long as that node's queue moves. */
#include <string.h>

#include "client/policy/failover.h"
#include "tests/unit/fixture/client_fixture.h"
#include "wire/frame.h"

#define TIMEOUT_MS 1000u
#define QUEUE_MS 2500u /* longer than the time-out, and than a new handle's delay of hedging */

static enum qh_err call_login(void)
{
    Quadhsm__Request request = QUADHSM__REQUEST__INIT;
    Quadhsm__Login login = QUADHSM__LOGIN__INIT;
    Quadhsm__Response *response;
    enum qh_err err;

    request.op_case = QUADHSM__REQUEST__OP_LOGIN;
    request.login = &login;
    err = client_call(handle, &request, &response);
    if (err == QH_OK) {
        wire_message_free(&response->base);
    }
    return err;
}

/* From here on, alpha is asked first, and behaves as @mode says. */
static void prepare(unsigned count, enum peer_mode mode, unsigned delay_ms, unsigned timeout_ms)
{
    open_handle(count);
    WAIT_UNTIL(call_random() == QH_OK && strcmp(quadhsm_last_node(), "alpha") == 0 &&
               probed(names[count - 1], QUADHSM_READY) && probed("alpha", QUADHSM_READY));
    peer_set_mode(peers[0], mode);
    peer_set_delay(peers[0], delay_ms);
    ck_assert_int_eq(quadhsm_set_timeout(handle, timeout_ms), QUADHSM_OK);
}

static uint32_t accept_logins(unsigned asked, const Quadhsm__Request *request,
                              Quadhsm__Response *response)
{
    (void)asked;
    (void)response;
    return request->op_case == QUADHSM__REQUEST__OP_LOGIN ? QH_OK : QH_EINVAL;
}

START_TEST(a_login_outlasts_its_time_out_in_a_moving_queue_and_asks_no_other_node)
{
    prepare(2, PEER_QUEUES, QUEUE_MS, TIMEOUT_MS);
    peer_set_answer(peers[0], accept_logins);
    ck_assert_int_eq(call_login(), QH_OK);
    ck_assert_str_eq(quadhsm_last_node(), "alpha");
    ck_assert_uint_eq(peer_asked(peers[0]), 1);
    ck_assert_uint_eq(peer_last(peers[0]).work_ms, FAILOVER_LOGIN_QUEUE_MS);
    ck_assert_uint_eq(peer_last(peers[1]).work_ms, 0);
}
END_TEST

/* The time in the queue and the silence after it are together longer than the time-out. */
START_TEST(a_login_whose_queue_stops_has_time_left_for_another_node)
{
    prepare(2, PEER_STALLS, QUEUE_MS + 1000u, 5000u);
    ck_assert_int_eq(call_login(), QH_OK);
    ck_assert_str_eq(quadhsm_last_node(), "beta");
}
END_TEST

START_TEST(a_node_that_only_answers_pings_gets_no_more_time)
{
    prepare(1, PEER_SLOW, 0, TIMEOUT_MS);
    ck_assert_int_eq(call_login(), QH_ETIMEOUT);
}
END_TEST

START_TEST(a_login_that_is_repeated_for_lack_of_a_majority_ends)
{
    prepare(1, PEER_QUEUES, 0, TIMEOUT_MS);
    peer_set_error(peers[0], QH_ENOQUORUM, NULL);
    ck_assert_int_eq(call_login(), QH_ENOQUORUM);
}
END_TEST

START_TEST(progress_gives_other_requests_no_more_time)
{
    prepare(1, PEER_STALLS, 100000u, TIMEOUT_MS);
    ck_assert_int_eq(call_destroy(), QH_EUNKNOWN);
}
END_TEST

TEST_MAIN_WITH_THREADS()
{
    Suite *suite = suite_create("queue");
    TCase *tcase = tcase_create("queue");

    tcase_add_checked_fixture(tcase, set_up, tear_down);
    tcase_set_timeout(tcase, 60);
    tcase_add_test(tcase, a_login_outlasts_its_time_out_in_a_moving_queue_and_asks_no_other_node);
    tcase_add_test(tcase, a_login_whose_queue_stops_has_time_left_for_another_node);
    tcase_add_test(tcase, a_node_that_only_answers_pings_gets_no_more_time);
    tcase_add_test(tcase, a_login_that_is_repeated_for_lack_of_a_majority_ends);
    tcase_add_test(tcase, progress_gives_other_requests_no_more_time);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
