/* Tests the daemon's seccomp filter. It would stop LeakSanitizer, so it is installed in a child. */
#include "node/syscalls.h"

#include <errno.h>
#include <pthread.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/os/daemon.h"
#include "tests/lib/driver.h"
#include "tests/lib/test.h"

static void filtered(void (*body)(void))
{
    pid_t pid = driver_fork();
    int status = -1;

    if (pid == 0) {
        ck_assert(daemon_restrict() && syscalls_deny());
        body();
        _exit(0);
    }
    ck_assert_int_eq(waitpid(pid, &status, 0), pid);
    ck_assert_int_eq(status, 0);
}

/* Without the filter, the kernel would refuse these arguments for another reason. */
static void call_each(void)
{
    for (size_t i = 0; i < syscalls_denied_count; i++) {
        ck_assert_msg(syscall(syscalls_denied[i], -1L, -1L, -1L, -1L, -1L, -1L) == -1 &&
                          errno == ENOSYS,
                      "system call %u is not denied", syscalls_denied[i]);
    }
}

START_TEST(each_denied_call_fails_as_unknown)
{
    filtered(call_each);
}
END_TEST

static void make_sockets(void)
{
    ck_assert_int_ge(socket(AF_UNIX, SOCK_STREAM, 0), 0);
    ck_assert(syscalls_deny_sockets());
    ck_assert(socket(AF_UNIX, SOCK_STREAM, 0) == -1 && errno == ENOSYS);
    ck_assert(socket(AF_INET, SOCK_DGRAM, 0) == -1 && errno == ENOSYS);
}

START_TEST(an_isolated_process_gets_no_socket)
{
    filtered(make_sockets);
}
END_TEST

static void *start_program(void *data)
{
    *(bool *)data = execl("/bin/false", "false", NULL) == -1 && errno == ENOSYS;
    return NULL;
}

static void make_thread_and_process(void)
{
    pthread_t thread;
    bool denied = false;

    ck_assert_int_eq(pthread_create(&thread, NULL, start_program, &denied), 0);
    ck_assert_int_eq(pthread_join(thread, NULL), 0);
    ck_assert(denied);
    ck_assert(fork() == -1 && errno == ENOSYS);
}

START_TEST(a_thread_can_be_made_and_is_filtered_but_a_process_cannot)
{
    filtered(make_thread_and_process);
}
END_TEST

TEST_MAIN_WITH_THREADS()
{
    Suite *suite = suite_create("syscalls");
    TCase *tcase = tcase_create("syscalls");

    tcase_add_test(tcase, each_denied_call_fails_as_unknown);
    tcase_add_test(tcase, an_isolated_process_gets_no_socket);
    tcase_add_test(tcase, a_thread_can_be_made_and_is_filtered_but_a_process_cannot);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
