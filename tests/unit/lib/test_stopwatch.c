/* Tests the clock that other tests use for upper bounds on time. */
#include "tests/lib/stopwatch.h"

#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/clock.h"
#include "tests/lib/test.h"

#define SPAN_MS 200u
#define MEASUREMENTS_MAX 30u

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

static uint64_t time_computing_ms(void)
{
    struct stopwatch watch;

    stopwatch_start_thread(&watch);
    compute();
    return stopwatch_ms(&watch);
}

static uint64_t time_a_computing_child_ms(void)
{
    struct stopwatch watch;
    uint64_t shown_ms;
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
    shown_ms = stopwatch_ms(&watch);
    ck_assert_int_eq(kill(child, SIGKILL), 0);
    ck_assert_int_eq(waitpid(child, NULL, 0), child);
    return shown_ms;
}

/* A stopped process sleeps, so a pause can only lengthen a measurement. A stopwatch that does not
 * stand shows SPAN_MS each time. */
static void assert_stands(uint64_t (*measure_ms)(void))
{
    for (unsigned count = 1; measure_ms() >= SPAN_MS / 2; count++) {
        ck_assert_uint_lt(count, MEASUREMENTS_MAX);
    }
}

START_TEST(it_stands_while_the_thread_computes)
{
    assert_stands(time_computing_ms);
}
END_TEST

START_TEST(it_stands_while_the_test_waits_for_a_child_that_computes)
{
    assert_stands(time_a_computing_child_ms);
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
