/* Tests reading from pipes that have a name. */
#include "base/os/pipe.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "tests/lib/test.h"

static const struct pipe_patience brief = {.writer_ms = 10, .total_ms = 30};
static char path[512], text[8];
static size_t size;

static void expect_failure(int errnum)
{
    enum qh_err err = pipe_read(path, brief, text, sizeof text, &size);
    int found = errno;

    ck_assert_int_ne(err, QH_OK);
    ck_assert_int_eq(found, errnum);
}

START_TEST(a_fifo_without_a_writer_or_with_a_silent_one_fails)
{
    char folder[128];
    int writer;

    test_make_dir(folder, sizeof folder);
    (void)snprintf(path, sizeof path, "%s/fifo", folder);
    ck_assert_int_eq(mkfifo(path, 0600), 0);
    expect_failure(EPIPE);
    writer = open(path, O_RDWR);
    ck_assert_int_eq(write(writer, "ab", 2), 2);
    expect_failure(ETIMEDOUT);
    ck_assert_int_eq(close(writer), 0);
    test_remove_dir(folder);
}
END_TEST

START_TEST(an_inherited_pipe_is_read_to_its_end)
{
    int ends[2];

    ck_assert_int_eq(pipe(ends), 0);
    ck_assert_int_eq(write(ends[1], "abc", 3), 3);
    ck_assert_int_eq(close(ends[1]), 0);
    (void)snprintf(path, sizeof path, "/dev/fd/%d", ends[0]);
    ck_assert_int_eq(pipe_read(path, brief, text, sizeof text, &size), QH_OK);
    ck_assert_uint_eq(size, 3);
    ck_assert_mem_eq(text, "abc", 3);
    ck_assert_int_eq(pipe_read(path, brief, text, sizeof text, &size), QH_OK);
    ck_assert_uint_eq(size, 0);
    ck_assert_int_eq(close(ends[0]), 0);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("pipe");
    TCase *tests = tcase_create("pipe");

    tcase_add_test(tests, a_fifo_without_a_writer_or_with_a_silent_one_fails);
    tcase_add_test(tests, an_inherited_pipe_is_read_to_its_end);
    suite_add_tcase(suite, tests);
    return test_main(suite);
}
