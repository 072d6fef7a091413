/* Tests that threads can log while stderr blocks. Here stderr is a full pipe. */
#include "base/os/log_relay.h"

#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/log.h"
#include "tests/lib/test.h"

static int ends[2];
static char text[1u << 18];
static size_t length;

/* Returns the number of bytes that fill the pipe. */
static size_t block_stderr(void)
{
    size_t size = 0;

    ck_assert_int_eq(pipe2(ends, O_NONBLOCK), 0);
    while (write(ends[1], "\n", 1) == 1) {
        size++;
    }
    ck_assert_int_eq(fcntl(ends[1], F_SETFL, 0), 0);
    ck_assert_int_eq(dup2(ends[1], STDERR_FILENO), STDERR_FILENO);
    return size;
}

static void read_until(const char *wanted)
{
    while (strstr(text, wanted) == NULL) {
        struct pollfd readable = {.fd = ends[0], .events = POLLIN};

        if (poll(&readable, 1, 1) == 1) {
            ssize_t size = read(ends[0], text + length, sizeof text - 1 - length);

            ck_assert_int_gt(size, 0);
            length += (size_t)size;
        } else {
            log_relay_use(LOG_RELAY_IF_FULL);
        }
    }
}

START_TEST(lines_wait_in_order_and_those_above_the_limit_are_counted)
{
    int saved = dup(STDERR_FILENO);
    const char *at = text + block_stderr();
    char line[32];

    log_set_level(LOG_LEVEL_INFO);
    log_relay_use(_i == 0 ? LOG_RELAY_IF_FULL : LOG_RELAY_ALWAYS);
    for (unsigned i = 0; i < LOG_RELAY_LINES_MAX + 2; i++) {
        log_info("line %u", i);
    }
    log_relay_use(LOG_RELAY_IF_FULL);
    log_info("still through the relay");
    read_until("were dropped while it could not be written: count=3\n");
    ck_assert_int_eq(dup2(saved, STDERR_FILENO), STDERR_FILENO);
    for (unsigned i = 0; i < LOG_RELAY_LINES_MAX; i++) {
        (void)snprintf(line, sizeof line, " line %u\n", i);
        at = strstr(at, line);
        ck_assert_ptr_nonnull(at);
    }
    ck_assert_ptr_null(strstr(at + 1, " line "));
}
END_TEST

TEST_MAIN_WITH_THREADS()
{
    Suite *suite = suite_create("log_relay");
    TCase *tcase = tcase_create("log_relay");

    tcase_set_timeout(tcase, 60);
    tcase_add_loop_test(tcase, lines_wait_in_order_and_those_above_the_limit_are_counted, 0, 2);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
