/* Tests that a thread blames only the request that it is running. */
#include "node/request/running.h"

#include "base/os/thread.h"
#include "tests/lib/test.h"

static const struct crash_cause one = {.source = CRASH_OF_CLIENT, .client = {1}};
static const struct crash_cause two = {.source = CRASH_OF_CLIENT, .client = {2}};

static void run_inner(void)
{
    RUNNING_SCOPED(two);

    ck_assert_uint_eq(running_cause().client[0], 2);
}

static void run_outer(void)
{
    RUNNING_SCOPED(one);

    run_inner();
    ck_assert_uint_eq(running_cause().client[0], 1);
}

START_TEST(the_innermost_scope_counts_until_it_ends)
{
    run_outer();
    ck_assert_uint_eq(running_cause().source, CRASH_OF_NOBODY);
}
END_TEST

static void *look(void *ret_cause)
{
    *(struct crash_cause *)ret_cause = running_cause();
    return NULL;
}

START_TEST(another_thread_blames_nobody)
{
    RUNNING_SCOPED(one);
    struct crash_cause seen = one;
    struct thread thread;

    ck_assert_int_eq(thread_start(look, &seen, 0, &thread), QH_OK);
    thread_join(&thread);
    ck_assert_uint_eq(seen.source, CRASH_OF_NOBODY);
}
END_TEST

START_TEST(a_batch_is_blamed_only_if_its_requests_have_one_cause)
{
    struct running_batch batch = {.filled = false};

    running_batch_add(&batch, &one);
    running_batch_add(&batch, &two);
    running_batch_add(&batch, &one);
    ck_assert_uint_eq(running_batch_take(&batch).source, CRASH_OF_NOBODY);
    running_batch_add(&batch, &two);
    running_batch_add(&batch, &two);
    ck_assert_uint_eq(running_batch_take(&batch).client[0], 2);
    ck_assert_uint_eq(running_batch_take(&batch).source, CRASH_OF_NOBODY);
}
END_TEST

TEST_MAIN_WITH_THREADS()
{
    Suite *suite = suite_create("running");
    TCase *tcase = tcase_create("running");

    tcase_add_test(tcase, the_innermost_scope_counts_until_it_ends);
    tcase_add_test(tcase, another_thread_blames_nobody);
    tcase_add_test(tcase, a_batch_is_blamed_only_if_its_requests_have_one_cause);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
