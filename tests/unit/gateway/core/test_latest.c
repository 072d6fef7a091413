/* Tests how many threads of a gateway wait for a majority that is missing. Nested waits stand for
 * the threads. */
#include "client/call/latest.h"

#include "base/clock.h"
#include "tests/lib/test.h"

#define MANY (2 * LATEST_WAITERS_MAX)

static unsigned waiters;
static enum qh_err outcome;

static enum qh_err nest(void *data)
{
    if (++waiters < MANY) {
        ck_assert_int_ne(latest_ask(nest, data), QH_ETIMEOUT);
    }
    return outcome;
}

static unsigned count_waiters(enum qh_err err)
{
    waiters = 0;
    outcome = err;
    ck_assert_int_eq(latest_ask(nest, NULL), err == QH_ETIMEOUT ? QH_ENOQUORUM : err);
    return waiters;
}

START_TEST(few_threads_wait_from_a_failure_to_the_next_success)
{
    latest_insist(0);
    ck_assert_uint_eq(count_waiters(QH_ETIMEOUT), MANY);
    ck_assert_uint_eq(count_waiters(QH_ENOQUORUM), LATEST_WAITERS_MAX);
    ck_assert_uint_eq(count_waiters(QH_ENOTFOUND), LATEST_WAITERS_MAX);
    ck_assert_uint_eq(count_waiters(QH_OK), MANY);
}
END_TEST

START_TEST(a_missed_short_deadline_limits_only_such_waits)
{
    latest_insist(0);
    call_options_set(
        (struct call_options){.deadline_ms = 100, .end_ms = clock_monotonic_ms() + 200});
    ck_assert_uint_eq(count_waiters(QH_ETIMEOUT), MANY);
    ck_assert_uint_eq(count_waiters(QH_ETIMEOUT), LATEST_WAITERS_MAX);
    call_options_set((struct call_options){0});
    ck_assert_uint_eq(count_waiters(QH_OK), MANY);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("latest");
    TCase *tcase = tcase_create("latest");

    tcase_add_test(tcase, few_threads_wait_from_a_failure_to_the_next_success);
    tcase_add_test(tcase, a_missed_short_deadline_limits_only_such_waits);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
