/* Tests the clock that other tests use for upper bounds on time. */
#include "tests/lib/stopwatch.h"

#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/clock.h"
#include "tests/lib/test.h"

#define SPAN_MS 400u

static void compute(void)
{
    uint64_t end_ms = clock_monotonic_ms() + SPAN_MS;

    while (clock_monotonic_ms() < end_ms) {
    }
}

START_TEST(it_runs_while_the_test_sleeps_and_never_faster_than_the_real_clock)
{
    uint64_t start_ms = clock_monotonic_ms(), shown_ms;
    struct stopwatch watch;

    stopwatch_start(&watch);
    while ((shown_ms = stopwatch_ms(&watch)) < SPAN_MS) {
        (void)poll(NULL, 0, SPAN_MS);
    }
    ck_assert_uint_le(shown_ms, clock_monotonic_ms() - start_ms);
}
END_TEST

START_TEST(it_stands_while_the_thread_computes)
{
    struct stopwatch watch;

    stopwatch_start_thread(&watch);
    compute();
    ck_assert_uint_lt(stopwatch_ms(&watch), SPAN_MS / 2);
}
END_TEST

START_TEST(it_stands_while_the_test_waits_for_a_child_that_computes)
{
    struct stopwatch watch;
    pid_t child;

    stopwatch_start(&watch);
    child = fork();
    ck_assert_int_ge(child, 0);
    if (child == 0) {
        compute();
        (void)raise(SIGSTOP);
        _exit(0);
    }
    ck_assert_int_eq(waitpid(child, NULL, WUNTRACED), child);
    ck_assert_uint_lt(stopwatch_ms(&watch), SPAN_MS / 2);
    ck_assert_int_eq(kill(child, SIGKILL), 0);
    ck_assert_int_eq(waitpid(child, NULL, 0), child);
}
END_TEST

TEST_MAIN()
{
    Suite *suite;
    TCase *tcase;

    if (access("/proc/thread-self/schedstat", R_OK) != 0 ||
        access("/proc/thread-self/children", R_OK) != 0) {
        (void)puts("skipped: the kernel has no statistics or no list of children for threads");
        return TEST_SKIPPED;
    }
    suite = suite_create("stopwatch");
    tcase = tcase_create("stopwatch");
    tcase_set_timeout(tcase, 30);
    tcase_add_test(tcase, it_runs_while_the_test_sleeps_and_never_faster_than_the_real_clock);
    tcase_add_test(tcase, it_stands_while_the_thread_computes);
    tcase_add_test(tcase, it_stands_while_the_test_waits_for_a_child_that_computes);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
