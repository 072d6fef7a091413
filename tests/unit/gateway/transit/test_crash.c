/* Tests that no protocol invites its caller to repeat a request that crashes nodes. */
#include <string.h>

#include "client/core/error.h"
#include "gateway/cloud/proxy_call.h"
#include "gateway/kmip/fault.h"
#include "gateway/transit/call.h"
#include "tests/lib/test.h"

#define DETAIL "nodes alpha and beta " ERROR_CRASH_CLAUSE

static const int errors[] = {QUADHSM_ECRASHED, QUADHSM_EUNKNOWN /* of a change */};

START_TEST(transit_answers_424_and_names_the_nodes)
{
    struct call call = {0};

    ck_assert(!call_fail_with(&call, errors[_i], DETAIL));
    ck_assert_uint_eq(call.status, 424);
    ck_assert_ptr_nonnull(strstr(call.error, DETAIL));
    ck_assert((strstr(call.error, "the outcome is unknown") != NULL) ==
              (errors[_i] == QUADHSM_EUNKNOWN));
}
END_TEST

START_TEST(transit_keeps_504_for_other_unknown_outcomes)
{
    struct call call = {0};

    ck_assert(!call_fail_with(&call, QUADHSM_EUNKNOWN, "alpha: no answer"));
    ck_assert_uint_eq(call.status, 504);
}
END_TEST

START_TEST(transit_names_no_node_before_a_login)
{
    struct call call = {0};

    ck_assert(!call_fail_login(&call, QUADHSM_ECRASHED, DETAIL_REASON_NONE, DETAIL));
    ck_assert_uint_eq(call.status, 424);
    ck_assert_ptr_null(strstr(call.error, "alpha"));
}
END_TEST

START_TEST(a_cloud_gets_a_fault_of_its_request_and_the_log_gets_the_nodes)
{
    struct proxy_call call = {0};

    ck_assert(!proxy_call_fail_with(&call, errors[_i], DETAIL));
    ck_assert_int_eq(call.fault, PROXY_CRASHES);
    ck_assert_str_eq(call.cause, DETAIL);
}
END_TEST

START_TEST(kmip_adds_no_advice_to_repeat_it)
{
    struct fault fault = {.reason = FAULT_NONE};

    ck_assert(!fault_of_call(&fault, errors[_i], DETAIL));
    ck_assert_int_eq(fault.reason, FAULT_GENERAL);
    ck_assert_pstr_eq(strstr(fault.message, DETAIL), DETAIL);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("crash");
    TCase *tcase = tcase_create("crash");

    tcase_add_loop_test(tcase, transit_answers_424_and_names_the_nodes, 0, 2);
    tcase_add_test(tcase, transit_keeps_504_for_other_unknown_outcomes);
    tcase_add_test(tcase, transit_names_no_node_before_a_login);
    tcase_add_loop_test(tcase, a_cloud_gets_a_fault_of_its_request_and_the_log_gets_the_nodes, 0,
                        2);
    tcase_add_loop_test(tcase, kmip_adds_no_advice_to_repeat_it, 0, 2);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
