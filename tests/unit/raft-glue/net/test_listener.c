/* Tests that a listening socket accepts connections, pauses when descriptors run out, and can be
 * closed in both states. */
#include "raft-glue/net/listener.h"

#include <stdio.h>
#include <sys/resource.h>
#include <sys/un.h>
#include <unistd.h>

#include "tests/lib/test.h"

static uv_loop_t loop;
static struct listener listener;
static struct sockaddr_un address;
static struct rlimit limit;
static unsigned accepted, failed;
static bool closed;

static void on_accepted(struct listener *at, int fd)
{
    ck_assert_ptr_eq(at, &listener);
    accepted++;
    (void)close(fd);
}

static void on_failed(struct listener *at, int error)
{
    ck_assert_ptr_eq(at, &listener);
    ck_assert_int_eq(error, UV_EMFILE);
    failed++;
}

static void on_closed(struct listener *at)
{
    ck_assert_ptr_eq(at, &listener);
    closed = true;
}

static char dir[256];

static void begin(void)
{
    test_make_dir(dir, sizeof dir);
    address.sun_family = AF_UNIX;
    ck_assert_int_lt(snprintf(address.sun_path, sizeof address.sun_path, "%s/socket", dir),
                     (int)sizeof address.sun_path);
    ck_assert_int_eq(getrlimit(RLIMIT_NOFILE, &limit), 0);
    ck_assert_int_eq(uv_loop_init(&loop), 0);
    listener_init(&listener, &loop);
    listener.accepted = on_accepted;
    listener.failed = on_failed;
}

static void end(void)
{
    listener_close(&listener, on_closed);
    (void)uv_run(&loop, UV_RUN_DEFAULT);
    ck_assert(closed);
    ck_assert_int_eq(uv_loop_close(&loop), 0);
    test_remove_dir(dir);
}

static int open_listener(void)
{
    return listener_open(&listener, (const struct sockaddr *)&address, sizeof address, 8);
}

static int dial(void)
{
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);

    ck_assert_int_ge(fd, 0);
    ck_assert_int_eq(connect(fd, (const struct sockaddr *)&address, sizeof address), 0);
    return fd;
}

static void allow_descriptors(bool allowed)
{
    struct rlimit now = limit;

    now.rlim_cur = allowed ? limit.rlim_cur : 3;
    ck_assert_int_eq(setrlimit(RLIMIT_NOFILE, &now), 0);
}

START_TEST(each_connection_is_accepted)
{
    int first, second;

    ck_assert_int_eq(open_listener(), 0);
    first = dial();
    second = dial();
    while (accepted < 2) {
        (void)uv_run(&loop, UV_RUN_ONCE);
    }
    (void)close(first);
    (void)close(second);
}
END_TEST

START_TEST(a_connection_waits_for_a_descriptor)
{
    int fd;

    ck_assert_int_eq(open_listener(), 0);
    fd = dial();
    allow_descriptors(false);
    for (unsigned i = 0; i < 3; i++) {
        (void)uv_run(&loop, UV_RUN_ONCE); /* returns */
    }
    ck_assert_uint_eq(accepted, 0);
    ck_assert_uint_eq(failed, 1); /* reported once */
    allow_descriptors(true);
    while (accepted < 1) {
        (void)uv_run(&loop, UV_RUN_ONCE);
    }
    (void)close(fd);
}
END_TEST

START_TEST(a_paused_listener_can_be_closed)
{
    int fd;

    ck_assert_int_eq(open_listener(), 0);
    fd = dial();
    allow_descriptors(false);
    (void)uv_run(&loop, UV_RUN_ONCE);
    ck_assert_uint_eq(failed, 1);
    allow_descriptors(true);
    (void)close(fd);
}
END_TEST

START_TEST(an_address_in_use_is_an_error_and_another_may_follow)
{
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);

    ck_assert_int_eq(bind(fd, (const struct sockaddr *)&address, sizeof address), 0);
    ck_assert_int_eq(open_listener(), UV_EADDRINUSE);
    (void)unlink(address.sun_path);
    ck_assert_int_eq(open_listener(), 0);
    (void)close(fd);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("listener");
    TCase *tcase = tcase_create("listener");

    tcase_set_timeout(tcase, 20);
    tcase_add_checked_fixture(tcase, begin, end);
    tcase_add_test(tcase, each_connection_is_accepted);
    tcase_add_test(tcase, a_connection_waits_for_a_descriptor);
    tcase_add_test(tcase, a_paused_listener_can_be_closed);
    tcase_add_test(tcase, an_address_in_use_is_an_error_and_another_may_follow);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
