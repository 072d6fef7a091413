/* Tests what the library makes of answers that no majority has confirmed. */
#include <string.h>

#include "client/call/latest.h"
#include "tests/unit/fixture/client_fixture.h"
#include "wire/frame.h"

#define NODE(name, mark, error, with_majority)                                                   \
    static uint32_t name(unsigned asked, const Quadhsm__Request *request,                        \
                         Quadhsm__Response *response)                                            \
    {                                                                                            \
        (void)asked;                                                                             \
        response->basis = QUADHSM__BASIS__BASIS_##mark;                                          \
        response->detail = wire_string("its own words");                                         \
        return request->level == QUADHSM__LEVEL__LEVEL_LINEARIZABLE ? (with_majority) : (error); \
    }

NODE(confirms, CONFIRMED, QH_ENOTFOUND, QH_OK)
NODE(is_older, UNSTATED, QH_ENOTFOUND, QH_OK)
NODE(is_far, UNCONFIRMED, QH_ENOTFOUND, QH_OK)
NODE(lacks_key, UNCONFIRMED, QH_ENOTFOUND, QH_ENOQUORUM)
NODE(refuses_key, UNCONFIRMED, QH_EKEYUSE, QH_ENOQUORUM)
NODE(serves_alone, UNCONFIRMED, QH_OK, QH_ENOQUORUM)

static void open_with(peer_answer answer, bool has_leader)
{
    peer_set_leaderless(peers[0], has_leader ? 0 : HEALTH_OUTAGE_MS);
    open_ready(1);
    peer_set_answer(peers[0], answer);
}

START_TEST(a_confirmed_no_is_final)
{
    latest_insist(0);
    open_with(confirms, true);
    ck_assert_int_eq(call_use(0), QH_ENOTFOUND);
    ck_assert_uint_eq(peer_asked(peers[0]), 1);
    ck_assert(!latest_has_doubts());
}
END_TEST

START_TEST(another_no_is_repeated_as_linearizable)
{
    open_with(_i == 0 ? is_older : is_far, true);
    ck_assert_int_eq(call_use(0), QH_OK);
    ck_assert_uint_eq(peer_asked(peers[0]), 2);
    ck_assert(!latest_has_doubts());
}
END_TEST

START_TEST(a_change_is_never_repeated)
{
    latest_insist(0);
    open_with(_i == 0 ? is_older : is_far, true);
    ck_assert_int_eq(call_destroy(), _i == 0 ? QH_ENOTFOUND : QH_ENOQUORUM);
    ck_assert_uint_eq(peer_asked(peers[0]), 1);
}
END_TEST

START_TEST(an_application_gets_the_no_and_asks_again_only_if_a_node_has_a_leader)
{
    open_with(lacks_key, _i == 1);
    ck_assert_int_eq(call_use(0), QH_ENOTFOUND);
    ck_assert_str_eq(quadhsm_error_detail(), "its own words");
    ck_assert((peer_asked(peers[0]) > 1) == (_i == 1));
}
END_TEST

START_TEST(a_process_that_insists_gets_no_quorum)
{
    latest_insist(0);
    open_with(refuses_key, false);
    ck_assert_int_eq(call_use(0), QH_ENOQUORUM);
    ck_assert_ptr_nonnull(strstr(quadhsm_error_detail(), "its own words; but"));
    latest_keep_key_refusals();
    ck_assert_int_eq(call_use(0), QH_EKEYUSE);
    peer_set_answer(peers[0], lacks_key);
    ck_assert_int_eq(call_use(0), QH_ENOQUORUM);
}
END_TEST

START_TEST(an_unconfirmed_result_passes_and_leaves_a_doubt)
{
    latest_insist(0);
    open_with(serves_alone, true);
    ck_assert_int_eq(call_use(0), QH_OK);
    ck_assert_uint_eq(peer_asked(peers[0]), 1);
    ck_assert(latest_take_doubt());
    ck_assert(!latest_take_doubt());
    ck_assert(latest_has_doubts());
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("mark");
    TCase *tcase = tcase_create("mark");

    tcase_add_checked_fixture(tcase, set_up, tear_down);
    tcase_set_timeout(tcase, 30);
    tcase_add_test(tcase, a_confirmed_no_is_final);
    tcase_add_loop_test(tcase, another_no_is_repeated_as_linearizable, 0, 2);
    tcase_add_loop_test(tcase, a_change_is_never_repeated, 0, 2);
    tcase_add_loop_test(
        tcase, an_application_gets_the_no_and_asks_again_only_if_a_node_has_a_leader, 0, 2);
    tcase_add_test(tcase, a_process_that_insists_gets_no_quorum);
    tcase_add_test(tcase, an_unconfirmed_result_passes_and_leaves_a_doubt);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
