/* Tests that tar can read the archives. */
#include "cli/support/tarball.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/os/process_run.h"
#include "tests/lib/test.h"

static char dir[128];
static char path[160];

static void setup(void)
{
    test_make_dir(dir, sizeof dir);
    (void)snprintf(path, sizeof path, "%s/a.tar.gz", dir);
}

static void teardown(void)
{
    test_remove_dir(dir);
}

static struct bytes text(const char *from, size_t size)
{
    return (struct bytes){(const uint8_t *)from, size};
}

/* Checks what tar prints about the archive. */
static void expect_tar(const char *option, const char *wanted)
{
    struct process_run run = {.arguments.list = {"tar", option, path},
                              .errors = PROCESS_ERRORS_MERGED};

    ck_assert_int_eq(process_run(&run, 60000), QH_OK);
    ck_assert_str_eq(run.out, wanted);
    ck_assert_int_eq(run.status, 0);
    process_run_close(&run);
}

START_TEST(tar_finds_all_files_as_they_were)
{
    char block[513];
    char wanted[1200];
    char name[TARBALL_NAME_LENGTH_MAX + 1];
    char list[400];
    struct tarball tarball;
    int fd = open(path, O_WRONLY | O_CREAT, 0600);

    memset(block, 'b', sizeof block);
    memset(name, 'n', sizeof name - 1);
    name[sizeof name - 1] = '\0';
    ck_assert_int_eq(tarball_begin(fd, &tarball), QH_OK);
    ck_assert_int_eq(tarball_add(&tarball, "f/empty", text("", 0), 1), QH_OK);
    ck_assert_int_eq(tarball_add(&tarball, "f/one", text("1\n", 2), 1), QH_OK);
    ck_assert_int_eq(tarball_add(&tarball, "f/block", text(block, 512), 1), QH_OK);
    ck_assert_int_eq(tarball_add(&tarball, name, text(block, 513), 1), QH_OK);
    ck_assert_int_eq(tarball_end(&tarball), QH_OK);
    ck_assert_int_eq(close(fd), 0);
    (void)snprintf(list, sizeof list, "f/empty\nf/one\nf/block\n%s\n", name);
    expect_tar("-tzf", list);
    (void)snprintf(wanted, sizeof wanted, "1\n%.512s%.513s", block, block);
    expect_tar("-xzOf", wanted);
}
END_TEST

START_TEST(a_full_disk_is_told)
{
    struct tarball tarball;
    int fd = open("/dev/full", O_WRONLY);

    ck_assert_int_ge(fd, 0);
    ck_assert_int_eq(tarball_begin(fd, &tarball), QH_OK);
    (void)!tarball_add(&tarball, "f", text("1\n", 2), 1);
    ck_assert_int_eq(tarball_end(&tarball), QH_EIO);
    ck_assert_int_eq(close(fd), 0);
}
END_TEST

START_TEST(without_gzip_nothing_begins)
{
    struct tarball tarball;

    ck_assert_int_eq(setenv("PATH", dir, 1), 0);
    ck_assert_int_eq(tarball_begin(STDOUT_FILENO, &tarball), QH_ENOTFOUND);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("tarball");
    TCase *tcase = tcase_create("tarball");

    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, tar_finds_all_files_as_they_were);
    tcase_add_test(tcase, a_full_disk_is_told);
    tcase_add_test(tcase, without_gzip_nothing_begins);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
