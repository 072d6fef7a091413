/* Tests the client's log: where its lines go, and that it does the program no harm. */
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <sys/wait.h>

#include "client/core/notice.h"
#include "client/quadhsm.h"
#include "tests/unit/fixture/syslog_fixture.h"

/* Make standard error a pipe, and return its other end. */
static int pipe_as_stderr(void)
{
    int ends[2];

    ck_assert_int_eq(pipe(ends), 0);
    ck_assert_int_eq(dup2(ends[1], STDERR_FILENO), STDERR_FILENO);
    ck_assert_int_eq(close(ends[1]), 0);
    ck_assert_int_eq(fcntl(ends[0], F_SETFL, O_NONBLOCK), 0);
    return ends[0];
}

static const char *read_text(int fd)
{
    static char text[4096];
    ssize_t size = read(fd, text, sizeof text - 1);

    text[size > 0 ? size : 0] = '\0';
    return text;
}

/* The descriptor that the next socket gets. */
static int free_descriptor(void)
{
    int fd = dup(syslog_fd);

    ck_assert_int_eq(close(fd), 0);
    return fd;
}

/* ---- the variable ---- */

static const struct {
    const char *text;
    struct notice_wish wish;
} wishes[] = {
    {NULL, {NOTICE_WARNINGS, NOTICE_FAILURES, true, "", false}},
    {" ,", {NOTICE_WARNINGS, NOTICE_FAILURES, true, "", false}},
    {"stderr", {NOTICE_NOTHING, NOTICE_WARNINGS, false, "", false}},
    {"syslog", {NOTICE_WARNINGS, NOTICE_NOTHING, false, "", false}},
    {"syslog, stderr", {NOTICE_WARNINGS, NOTICE_WARNINGS, false, "", false}},
    {"trace", {NOTICE_WARNINGS, NOTICE_TRACE, false, "", false}},
    {"debug", {NOTICE_WARNINGS, NOTICE_TRACE, false, "", false}},
    {"trace,syslog=/run/log", {NOTICE_TRACE, NOTICE_NOTHING, false, "/run/log", false}},
    {"off", {NOTICE_NOTHING, NOTICE_NOTHING, false, "", false}},
    {"stderr,off,trace", {NOTICE_NOTHING, NOTICE_NOTHING, false, "", false}},
    {"1", {NOTICE_NOTHING, NOTICE_WARNINGS, false, "", true}},
    {"syslog=", {NOTICE_NOTHING, NOTICE_WARNINGS, false, "", true}},
    {"syslog=relative", {NOTICE_NOTHING, NOTICE_WARNINGS, false, "", true}},
    {"traces,syslog", {NOTICE_WARNINGS, NOTICE_WARNINGS, false, "", true}},
};

START_TEST(the_words_choose_destinations_and_levels)
{
    const struct notice_wish *expected = &wishes[_i].wish;
    struct notice_wish wish;

    notice_wish_parse(wishes[_i].text, &wish);
    ck_assert_int_eq(wish.syslog, expected->syslog);
    ck_assert_int_eq(wish.standard_error, expected->standard_error);
    ck_assert(wish.only_terminal == expected->only_terminal);
    ck_assert_str_eq(wish.path, expected->path);
    ck_assert(wish.misspelt == expected->misspelt);
}
END_TEST

START_TEST(the_longest_path_is_taken_and_a_longer_one_is_not)
{
    char text[200];
    struct notice_wish wish;

    (void)snprintf(text, sizeof text, "syslog=/%0*d", (int)GUEST_LOG_PATH_LENGTH_MAX - 1, 0);
    notice_wish_parse(text, &wish);
    ck_assert_uint_eq(strlen(wish.path), GUEST_LOG_PATH_LENGTH_MAX);
    (void)snprintf(text, sizeof text, "syslog=/%0*d", (int)GUEST_LOG_PATH_LENGTH_MAX, 0);
    notice_wish_parse(text, &wish);
    ck_assert(wish.misspelt);
}
END_TEST

START_TEST(an_unknown_word_is_answered_with_the_known_ones)
{
    int from = pipe_as_stderr();

    ck_assert_int_eq(setenv("QUADHSM_LOG", "yes", 1), 0);
    notice_open();
    ck_assert_ptr_nonnull(strstr(read_text(from), NOTICE_WISH_WORDS));
}
END_TEST

/* ---- the limit ---- */

static bool admit(struct notice_limit *limit, unsigned number, uint64_t now_ms)
{
    char line[16];

    (void)snprintf(line, sizeof line, "%u", number);
    return notice_limit_admit(limit, line, now_ms);
}

START_TEST(a_repeated_line_waits_a_minute_and_hides_no_other)
{
    struct notice_limit limit = {.oldest = 0};

    ck_assert(admit(&limit, 0, 1000));
    for (unsigned i = 0; i < 1000; i++) {
        ck_assert(!admit(&limit, 0, 1000));
    }
    ck_assert(admit(&limit, 1, 1000));
    ck_assert(!admit(&limit, 0, 1000 + NOTICE_LIMIT_REPEAT_MS - 1));
    ck_assert(admit(&limit, 0, 1000 + NOTICE_LIMIT_REPEAT_MS));
}
END_TEST

START_TEST(after_a_burst_different_lines_pass_slowly)
{
    struct notice_limit limit = {.oldest = 0};

    for (unsigned i = 0; i < NOTICE_LIMIT_BURST; i++) {
        ck_assert(admit(&limit, i, 5));
    }
    ck_assert(!admit(&limit, 100, 5 + NOTICE_LIMIT_EVERY_MS - 1));
    ck_assert(admit(&limit, 100, 5 + NOTICE_LIMIT_EVERY_MS));
    ck_assert(!admit(&limit, 101, 5 + NOTICE_LIMIT_EVERY_MS));
}
END_TEST

/* ---- syslog ---- */

START_TEST(syslog_gets_severity_tag_process_and_program)
{
    char expected[128];

    notice_open();
    notice_failure("no %s", "luck");
    notice_warning("mind");
    (void)snprintf(expected, sizeof expected, "<11>quadhsm[%d]: %s: no luck", (int)getpid(),
                   program_invocation_short_name);
    ck_assert_str_eq(syslog_next(), expected);
    SYSLOG_HAS("<12>quadhsm[", ": mind");
    ck_assert(!notice_traces());
}
END_TEST

START_TEST(text_from_outside_forges_no_line_and_is_cut)
{
    notice_open();
    notice_failure("%s", "a\n<0>root: \x1b[2J%n");
    SYSLOG_HAS(": a\\x0a<0>root: \\x1b[2J%n");
    notice_failure("%0*dX", (int)NOTICE_LENGTH_MAX - 1, 0);
    SYSLOG_HAS("0X");
    notice_failure("%0*dX", (int)NOTICE_LENGTH_MAX, 0);
    ck_assert_ptr_null(strstr(syslog_next(), "0X"));
}
END_TEST

START_TEST(repetitions_are_counted_in_the_next_line)
{
    notice_open();
    for (unsigned i = 0; i < 1000; i++) {
        notice_failure("again");
    }
    notice_failure("other");
    SYSLOG_HAS("again");
    SYSLOG_HAS("other (earlier lines left out: 999)");
    SYSLOG_IS_EMPTY();
}
END_TEST

/* After chroot(2) the path is out of reach in the same way. */
START_TEST(the_connection_outlives_the_path)
{
    notice_open();
    ck_assert_int_eq(unlink(syslog_address.sun_path), 0);
    notice_failure("inside");
    SYSLOG_HAS("inside");
}
END_TEST

START_TEST(a_restarted_daemon_gets_the_next_line)
{
    notice_open();
    ck_assert_int_eq(close(syslog_fd), 0);
    notice_failure("lost");
    syslog_listen(SOCK_DGRAM);
    notice_failure("found");
    SYSLOG_HAS("found (earlier lines left out: 1)");
}
END_TEST

START_TEST(a_stream_gets_messages_that_end_with_a_zero)
{
    char message[256];
    ssize_t size;

    ck_assert_int_eq(close(syslog_fd), 0);
    syslog_listen(SOCK_STREAM);
    notice_open();
    notice_failure("streamed");
    size = recv(accept(syslog_fd, NULL, NULL), message, sizeof message, MSG_DONTWAIT);
    ck_assert_int_gt(size, 9);
    ck_assert_mem_eq(message + size - 9, "streamed", 9);
}
END_TEST

START_TEST(a_descriptor_that_the_program_has_taken_over_is_left_alone)
{
    int ours = free_descriptor();
    int pair[2];

    notice_open();
    ck_assert_int_eq(close(ours), 0);
    ck_assert_int_eq(socketpair(AF_UNIX, SOCK_DGRAM | SOCK_NONBLOCK, 0, pair), 0);
    ck_assert_int_eq(pair[0], ours);
    notice_failure("elsewhere");
    notice_close();
    SYSLOG_HAS("elsewhere");
    ck_assert_str_eq(read_text(pair[1]), "");
    ck_assert_int_ne(fcntl(ours, F_GETFD), -1);
}
END_TEST

START_TEST(the_socket_is_no_standard_stream_and_ends_with_the_last_user)
{
    int ours = free_descriptor();

    ck_assert_int_eq(close(STDERR_FILENO), 0);
    notice_open();
    notice_open();
    ck_assert_int_eq(fcntl(STDERR_FILENO, F_GETFD), -1);
    notice_close();
    ck_assert_int_eq(fcntl(ours, F_GETFD), FD_CLOEXEC);
    notice_close();
    ck_assert_int_eq(fcntl(ours, F_GETFD), -1);
    notice_failure("too late");
    SYSLOG_IS_EMPTY();
}
END_TEST

/* ---- no harm ---- */

START_TEST(readers_that_do_not_read_block_nothing)
{
    int from = pipe_as_stderr();

    syslog_wish("trace,stderr");
    notice_open();
    for (unsigned i = 0; i < 3000; i++) {
        notice_trace("%0900u", i);
    }
    while (*read_text(from) != '\0' || *syslog_next() != '\0') {
    }
    notice_trace("at last");
    SYSLOG_HAS("<15>", "at last (earlier lines left out: ");
    ck_assert_ptr_nonnull(strstr(read_text(from), "at last (earlier lines left out: "));
}
END_TEST

START_TEST(a_closed_pipe_raises_no_signal_and_errno_stays)
{
    sigset_t mask;

    ck_assert(signal(SIGPIPE, SIG_DFL) != SIG_ERR);
    ck_assert_int_eq(close(pipe_as_stderr()), 0);
    syslog_wish("stderr");
    errno = EDOM;
    notice_open();
    notice_failure("nobody reads");
    notice_close();
    ck_assert_int_eq(errno, EDOM);
    ck_assert_int_eq(pthread_sigmask(SIG_BLOCK, NULL, &mask), 0);
    ck_assert_int_eq(sigismember(&mask, SIGPIPE), 0);
}
END_TEST

static void *log_while_canceled(void *data)
{
    (void)pthread_cancel(pthread_self());
    notice_open();
    notice_failure("canceled");
    notice_close();
    return data;
}

START_TEST(the_log_has_no_cancellation_point)
{
    pthread_t thread;
    void *result;

    (void)pipe_as_stderr();
    syslog_wish("stderr");
    ck_assert_int_eq(pthread_create(&thread, NULL, log_while_canceled, NULL), 0);
    ck_assert_int_eq(pthread_join(thread, &result), 0);
    ck_assert_ptr_null(result);
    SYSLOG_HAS("canceled");
}
END_TEST

static atomic_bool stopping;

static void *log_all_the_time(void *data)
{
    while (!atomic_load(&stopping)) {
        notice_failure("busy");
    }
    return data;
}

START_TEST(a_child_logs_although_another_thread_had_the_lock)
{
    pthread_t thread;

    notice_open();
    notice_failure("busy");
    SYSLOG_HAS("busy");
    ck_assert_int_eq(pthread_create(&thread, NULL, log_all_the_time, NULL), 0);
    for (unsigned i = 0; i < 20; i++) {
        pid_t child = fork();

        if (child == 0) {
            notice_failure("child");
            _exit(0);
        }
        ck_assert_int_eq(waitpid(child, NULL, 0), child);
        SYSLOG_HAS("child");
    }
    atomic_store(&stopping, true);
    ck_assert_int_eq(pthread_join(thread, NULL), 0);
}
END_TEST

/* ---- the callback ---- */

struct heard {
    unsigned count;
    enum quadhsm_log_level level;
    char line[256];
};

static void hear(void *data, enum quadhsm_log_level level, const char *line)
{
    struct heard *heard = data;

    heard->count++;
    heard->level = level;
    (void)snprintf(heard->line, sizeof heard->line, "%s", line);
    errno = EIO;
    pthread_testcancel();
}

START_TEST(a_callback_gets_its_levels_although_the_log_is_off)
{
    static struct heard heard;
    struct quadhsm *none;

    ck_assert_int_eq(setenv("QUADHSM_LOG", "off", 1), 0);
    quadhsm_set_log_callback(hear, QUADHSM_LOG_ERROR, &heard);
    ck_assert_int_eq(quadhsm_open("/no/such/client.yaml", &none), QUADHSM_ECONFIG);
    notice_warning("too much");
    ck_assert_uint_eq(heard.count, 1);
    ck_assert_int_eq(heard.level, QUADHSM_LOG_ERROR);
    ck_assert_ptr_nonnull(strstr(heard.line, "/no/such/client.yaml"));
    quadhsm_set_log_callback(hear, QUADHSM_LOG_TRACE, &heard);
    notice_open();
    notice_close();
    ck_assert(notice_traces());
    notice_trace("step");
    ck_assert_str_eq(heard.line, "step");
    quadhsm_set_log_callback(NULL, QUADHSM_LOG_TRACE, NULL);
    ck_assert(!notice_traces());
    notice_failure("unheard");
    ck_assert_uint_eq(heard.count, 2);
}
END_TEST

START_TEST(a_callback_is_limited_and_takes_nothing_from_syslog)
{
    static struct heard heard;

    notice_open();
    quadhsm_set_log_callback(hear, QUADHSM_LOG_WARNING, &heard);
    notice_warning("again");
    SYSLOG_HAS("again");
    notice_warning("again");
    errno = EDOM;
    notice_warning("next");
    ck_assert_int_eq(errno, EDOM);
    ck_assert_uint_eq(heard.count, 2);
    ck_assert_str_eq(heard.line, "next (earlier lines left out: 1)");
}
END_TEST

#define TRACED_LINES 2000u

static void *trace_while_cancelled(void *unused)
{
    (void)pthread_cancel(pthread_self());
    for (unsigned i = 0; i < TRACED_LINES; i++) {
        notice_trace("line");
    }
    return unused;
}

START_TEST(callbacks_run_one_at_a_time_and_not_after_their_replacement)
{
    static struct heard heard[2];
    pthread_t threads[2];
    unsigned before;

    quadhsm_set_log_callback(hear, QUADHSM_LOG_TRACE, &heard[0]);
    for (unsigned i = 0; i < 2; i++) {
        ck_assert_int_eq(pthread_create(&threads[i], NULL, trace_while_cancelled, NULL), 0);
    }
    quadhsm_set_log_callback(hear, QUADHSM_LOG_TRACE, &heard[1]);
    before = heard[0].count;
    for (unsigned i = 0; i < 2; i++) {
        ck_assert_int_eq(pthread_join(threads[i], NULL), 0);
    }
    ck_assert_uint_eq(before + heard[1].count, 2 * TRACED_LINES);
}
END_TEST

START_TEST(a_child_keeps_the_callback)
{
    static struct heard heard;
    pid_t child;
    int status;

    quadhsm_set_log_callback(hear, QUADHSM_LOG_ERROR, &heard);
    child = fork();
    if (child == 0) {
        notice_failure("child");
        _exit(heard.count == 1 ? 0 : 1);
    }
    ck_assert_int_eq(waitpid(child, &status, 0), child);
    ck_assert_int_eq(status, 0);
}
END_TEST

TEST_MAIN_WITH_THREADS()
{
    Suite *suite = suite_create("notice");
    TCase *tests = tcase_create("notice");

    tcase_add_checked_fixture(tests, syslog_set_up, syslog_tear_down);
    tcase_set_timeout(tests, 30);
    tcase_add_loop_test(tests, the_words_choose_destinations_and_levels, 0,
                        sizeof wishes / sizeof wishes[0]);
    tcase_add_test(tests, the_longest_path_is_taken_and_a_longer_one_is_not);
    tcase_add_test(tests, an_unknown_word_is_answered_with_the_known_ones);
    tcase_add_test(tests, a_repeated_line_waits_a_minute_and_hides_no_other);
    tcase_add_test(tests, after_a_burst_different_lines_pass_slowly);
    tcase_add_test(tests, syslog_gets_severity_tag_process_and_program);
    tcase_add_test(tests, text_from_outside_forges_no_line_and_is_cut);
    tcase_add_test(tests, repetitions_are_counted_in_the_next_line);
    tcase_add_test(tests, the_connection_outlives_the_path);
    tcase_add_test(tests, a_restarted_daemon_gets_the_next_line);
    tcase_add_test(tests, a_stream_gets_messages_that_end_with_a_zero);
    tcase_add_test(tests, a_descriptor_that_the_program_has_taken_over_is_left_alone);
    tcase_add_test(tests, the_socket_is_no_standard_stream_and_ends_with_the_last_user);
    tcase_add_test(tests, readers_that_do_not_read_block_nothing);
    tcase_add_test(tests, a_closed_pipe_raises_no_signal_and_errno_stays);
    tcase_add_test(tests, the_log_has_no_cancellation_point);
    tcase_add_test(tests, a_child_logs_although_another_thread_had_the_lock);
    tcase_add_test(tests, a_callback_gets_its_levels_although_the_log_is_off);
    tcase_add_test(tests, a_callback_is_limited_and_takes_nothing_from_syslog);
    tcase_add_test(tests, callbacks_run_one_at_a_time_and_not_after_their_replacement);
    tcase_add_test(tests, a_child_keeps_the_callback);
    suite_add_tcase(suite, tests);
    return test_main(suite);
}
