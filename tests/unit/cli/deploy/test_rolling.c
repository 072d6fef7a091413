/* Tests how long a deployment waits for a node that catches up. */
#include "cli/deploy/rolling.h"

#include <stdio.h>

#include "base/clock.h"
#include "base/os/thread.h"
#include "tests/lib/test.h"

#define MS_PER_PERCENT 5000u

static uint64_t fake_ms; /* 0 in the other suites, which have the real clock and processes */
static unsigned percent_max;

TEST_WRAPS(clock_monotonic_ms);
__typeof__(clock_monotonic_ms) __real_clock_monotonic_ms;
uint64_t __wrap_clock_monotonic_ms(void)
{
    return fake_ms != 0 ? fake_ms : __real_clock_monotonic_ms();
}

TEST_WRAPS(thread_sleep_us);
__typeof__(thread_sleep_us) __real_thread_sleep_us;
void __wrap_thread_sleep_us(uint64_t duration_us)
{
    if (fake_ms != 0) {
        fake_ms += duration_us / 1000;
    } else {
        __real_thread_sleep_us(duration_us);
    }
}

/* `quadhsm cluster status --json`, for a node that catches up to @percent_max. */
TEST_WRAPS(process_run_all);
__typeof__(process_run_all) __real_process_run_all;
enum qh_err __wrap_process_run_all(struct process_run *runs, unsigned count,
                                   const struct process_listener *listener)
{
    unsigned percent = (unsigned)(fake_ms / MS_PER_PERCENT);

    if (fake_ms == 0) {
        return __real_process_run_all(runs, count, listener);
    }
    percent = percent < percent_max ? percent : percent_max;
    ck_assert_int_gt(
        asprintf(&runs->out,
                 "{\"nodes\": [{\"node\": \"alpha\", \"role\": \"hsm\", \"voter\": true,"
                 " \"connected\": true, \"state\": \"%s\", \"condition\":"
                 " {\"catching_up\": %s, \"catch_up_percent\": %u}}]}",
                 percent < 100 ? "starting" : "ready", percent < 100 ? "true" : "false", percent),
        0);
    return QH_OK;
}

static int await(unsigned percent)
{
    static char client[] = "client.yaml";
    struct cli cli = {.output.err = fopen("/dev/null", "we")};
    struct deploy deploy = {.cli = &cli, .client = client};
    int status;

    fake_ms = 1;
    percent_max = percent;
    status = deploy_await_cluster(&deploy, NULL, false, NULL);
    (void)fclose(cli.output.err);
    return status;
}

START_TEST(the_wait_continues_while_a_node_catches_up)
{
    ck_assert_int_eq(await(100), EXIT_DONE);
}
END_TEST

START_TEST(the_wait_ends_a_minute_after_the_last_progress)
{
    ck_assert_int_eq(await(40), EXIT_FAILED);
    ck_assert_uint_eq(fake_ms / 1000, 40 * MS_PER_PERCENT / 1000 + 60);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("rolling");
    TCase *tcase = tcase_create("rolling");

    tcase_add_test(tcase, the_wait_continues_while_a_node_catches_up);
    tcase_add_test(tcase, the_wait_ends_a_minute_after_the_last_progress);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
