/* Tests the clock that the other tests of the client depend on. */
#include "tests/unit/fixture/steady_clock.h"

#include <fcntl.h>
#include <poll.h>
#include <sched.h>
#include <spawn.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/os/thread.h"
#include "tests/lib/driver.h"
#include "tests/lib/test.h"

#define STALL_MS 800
#define RIVALS 4
#define RIVAL_WORK_MS 150

START_TEST(waits_end_by_the_clock_and_never_before_the_real_time)
{
    uint64_t real_ms = clock_boottime_ms(), until_ms = clock_monotonic_ms() + 50;
    struct semaphore never;

    semaphore_init(&never);
    ck_assert(!semaphore_wait_until(&never, until_ms));
    ck_assert_uint_ge(clock_monotonic_ms(), until_ms);
    thread_sleep_us(50000);
    ck_assert_uint_ge(clock_monotonic_ms(), until_ms + 50);
    ck_assert_uint_ge(clock_boottime_ms() - real_ms, 98);
}
END_TEST

/* The caller of posix_spawnp() waits as for a disk, until its child has opened the FIFO. */
static _Noreturn void stall_at(const char *fifo)
{
    posix_spawn_file_actions_t actions;
    char name[] = "true";
    pid_t pid;

    (void)posix_spawn_file_actions_init(&actions);
    (void)posix_spawn_file_actions_addopen(&actions, STDIN_FILENO, fifo, O_RDONLY, 0);
    _exit(posix_spawnp(&pid, name, &actions, NULL, (char *[]){name, NULL}, environ));
}

START_TEST(a_child_that_cannot_run_holds_the_clock)
{
    char dir[128], fifo[160];
    uint64_t begun_ms;
    pid_t child;

    test_make_dir(dir, sizeof dir);
    (void)snprintf(fifo, sizeof fifo, "%s/fifo", dir);
    ck_assert_int_eq(mkfifo(fifo, 0600), 0);
    child = driver_fork();
    if (child == 0) {
        stall_at(fifo);
    }
    begun_ms = clock_monotonic_ms();
    (void)poll(NULL, 0, STALL_MS);
    ck_assert_uint_lt(clock_monotonic_ms() - begun_ms, STALL_MS * 3 / 4);
    ck_assert_int_eq(close(open(fifo, O_WRONLY | O_CLOEXEC)), 0);
    ck_assert_int_eq(waitpid(child, NULL, 0), child);
    test_remove_dir(dir);
}
END_TEST

static _Noreturn void compute_on(int processor)
{
    cpu_set_t one;

    CPU_ZERO(&one);
    CPU_SET((size_t)processor, &one);
    (void)sched_setaffinity(0, sizeof one, &one);
    while (clock() < RIVAL_WORK_MS * (CLOCKS_PER_SEC / 1000)) {
    }
    _exit(0);
}

START_TEST(children_that_share_a_processor_slow_the_clock)
{
    uint64_t begun_ms = clock_monotonic_ms();
    int processor = sched_getcpu();
    pid_t children[RIVALS];

    for (unsigned i = 0; i < RIVALS; i++) {
        children[i] = driver_fork();
        if (children[i] == 0) {
            compute_on(processor);
        }
    }
    for (unsigned i = 0; i < RIVALS; i++) {
        ck_assert_int_eq(waitpid(children[i], NULL, 0), children[i]);
    }
    ck_assert_uint_lt(clock_monotonic_ms() - begun_ms, RIVALS * RIVAL_WORK_MS * 3 / 4);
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
    suite = suite_create("steady_clock");
    tcase = tcase_create("steady_clock");
    tcase_add_checked_fixture(tcase, steady_clock_start, steady_clock_stop);
    tcase_add_test(tcase, waits_end_by_the_clock_and_never_before_the_real_time);
    tcase_add_test(tcase, a_child_that_cannot_run_holds_the_clock);
    tcase_add_test(tcase, children_that_share_a_processor_slow_the_clock);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
