/* Tests starting, signaling and awaiting real processes. */
#include "base/os/process.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <unistd.h>

#include "tests/lib/test.h"

static const int inherited[3] = {-1, -1, -1};

static struct process start_shell(const char *script, unsigned flags)
{
    struct process process;

    ck_assert_int_eq(
        process_start((const char *[]){"sh", "-c", script, NULL}, inherited, flags, &process),
        QH_OK);
    return process;
}

static int status_of(const char *script, unsigned flags)
{
    struct process process = start_shell(script, flags);

    ck_assert(process_wait(&process, PROCESS_FOREVER));
    return process.status;
}

START_TEST(start_says_why_it_fails)
{
    struct process process = {.state = PROCESS_DOWN};

    ck_assert_int_eq(process_start((const char *[]){"/no/such", NULL}, inherited, 0, &process),
                     QH_ENOTFOUND);
    ck_assert_int_eq(errno, ENOENT);
    ck_assert_int_eq(process_start((const char *[]){"/", NULL}, inherited, 0, &process), QH_EPERM);
    ck_assert_int_eq(process.state, PROCESS_DOWN);
}
END_TEST

START_TEST(state_follows_signals_and_the_end)
{
    struct process process = start_shell("exec sleep 1000", 0);

    ck_assert(process_signal(&process, SIGSTOP));
    ck_assert(!process_wait(&process, 10));
    ck_assert_int_eq(process.state, PROCESS_FROZEN);
    ck_assert(process_signal(&process, SIGCONT));
    ck_assert_int_eq(process.state, PROCESS_RUNNING);
    ck_assert(!process_finish(&process, 10));
    ck_assert_int_eq(process.state, PROCESS_DOWN);
    ck_assert_int_eq(process.status, PROCESS_SIGNALED + SIGKILL);
    ck_assert(!process_signal(&process, 0));
    ck_assert(process_finish(&process, 0));
}
END_TEST

START_TEST(flags_give_a_group_or_a_session)
{
    const unsigned flags[] = {0, PROCESS_NEW_GROUP, PROCESS_NEW_SESSION};

    for (unsigned i = 0; i < 3; i++) {
        struct process process = start_shell("exec sleep 1000", flags[i]);

        ck_assert_int_eq(getpgid(process.pid), i > 0 ? process.pid : getpgid(0));
        ck_assert_int_eq(getsid(process.pid), i > 1 ? process.pid : getsid(0));
        process_kill(&process);
    }
}
END_TEST

START_TEST(ignored_signals_except_sigpipe_are_inherited_unless_reset)
{
    (void)signal(SIGPIPE, SIG_IGN);
    (void)signal(SIGHUP, SIG_IGN);
    ck_assert_int_eq(status_of("kill -s PIPE $$", 0), PROCESS_SIGNALED + SIGPIPE);
    ck_assert_int_eq(status_of("kill -s HUP $$; exit 3", 0), 3);
    ck_assert_int_eq(status_of("kill -s HUP $$", PROCESS_RESET_SIGNALS), PROCESS_SIGNALED + SIGHUP);
}
END_TEST

START_TEST(reset_unblocks_signals)
{
    struct process process;
    sigset_t blocked;

    (void)sigemptyset(&blocked);
    (void)sigaddset(&blocked, SIGUSR1);
    ck_assert_int_eq(sigprocmask(SIG_BLOCK, &blocked, NULL), 0);
    ck_assert_int_eq(process_start((const char *[]){"sleep", "1000", NULL}, inherited,
                                   PROCESS_RESET_SIGNALS, &process),
                     QH_OK);
    ck_assert(process_signal(&process, SIGUSR1));
    ck_assert(process_wait(&process, PROCESS_FOREVER));
    ck_assert_int_eq(process.status, PROCESS_SIGNALED + SIGUSR1);
}
END_TEST

/* Fork a child that pauses, write its id to @fd once it runs, and pause. */
static _Noreturn void be_parent(int fd)
{
    struct process child;

    if (process_fork(SIGKILL, &child) == QH_OK && child.pid == 0) {
        pid_t pid = getpid();

        (void)!write(fd, &pid, sizeof(pid));
    }
    for (;;) {
        (void)pause();
    }
}

START_TEST(grandchild_dies_with_its_parent_and_can_be_awaited)
{
    struct process parent, grandchild;
    int fds[2];
    pid_t pid;

    ck_assert_int_eq(pipe2(fds, O_CLOEXEC), 0);
    ck_assert_int_eq(process_fork(SIGKILL, &parent), QH_OK);
    if (parent.pid == 0) {
        be_parent(fds[1]);
    }
    ck_assert_int_eq(read(fds[0], &pid, sizeof(pid)), sizeof(pid));
    grandchild = process_attach(pid);
    ck_assert(!process_wait(&grandchild, 10));
    process_kill(&parent);
    ck_assert(process_wait(&grandchild, PROCESS_FOREVER));
    ck_assert_int_eq(grandchild.status, -1);
}
END_TEST

static bool counts_down(void *data)
{
    unsigned *left = data;

    return --*left == 0;
}

START_TEST(wait_for_readiness_ends_with_readiness_time_or_the_process)
{
    struct process process = start_shell("exit 4", 0);
    unsigned left = 3;

    ck_assert(process_wait_ready(NULL, counts_down, &left, PROCESS_FOREVER));
    ck_assert_uint_eq(left, 0);
    left = UINT_MAX;
    ck_assert(!process_wait_ready(NULL, counts_down, &left, 10));
    ck_assert(!process_wait_ready(&process, counts_down, &left, PROCESS_FOREVER));
    ck_assert_int_eq(process.status, 4);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("process");
    TCase *tcase = tcase_create("process");

    tcase_set_timeout(tcase, 60);
    tcase_add_test(tcase, start_says_why_it_fails);
    tcase_add_test(tcase, state_follows_signals_and_the_end);
    tcase_add_test(tcase, flags_give_a_group_or_a_session);
    tcase_add_test(tcase, ignored_signals_except_sigpipe_are_inherited_unless_reset);
    tcase_add_test(tcase, reset_unblocks_signals);
    tcase_add_test(tcase, grandchild_dies_with_its_parent_and_can_be_awaited);
    tcase_add_test(tcase, wait_for_readiness_ends_with_readiness_time_or_the_process);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
