/* Tests after which errors a command that stores many objects tries again. */
#include "cli/core/pace.h"

#include "client/core/error.h"
#include "client/quadhsm.h"
#include "tests/lib/test.h"

START_TEST(only_a_refusal_for_overload_is_waited_for)
{
    struct pace pace = {0};

    error_set_retry_after(0);
    ck_assert(!pace_waits(&pace, QUADHSM_EBUSY));
    error_set_retry_after(1);
    ck_assert(!pace_waits(&pace, QUADHSM_EUNKNOWN));
    ck_assert(!pace_waits(&pace, QUADHSM_OK));
    ck_assert(pace_waits(&pace, QUADHSM_EBUSY));
}
END_TEST

START_TEST(the_pauses_of_one_call_have_a_limit)
{
    struct pace pace = {.waited_ms = PACE_WAIT_MAX_MS - 1};

    error_set_retry_after(1);
    ck_assert(pace_waits(&pace, QUADHSM_EBUSY));
    ck_assert(!pace_waits(&pace, QUADHSM_EBUSY));
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("pace");
    TCase *tcase = tcase_create("pace");

    tcase_add_test(tcase, only_a_refusal_for_overload_is_waited_for);
    tcase_add_test(tcase, the_pauses_of_one_call_have_a_limit);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
