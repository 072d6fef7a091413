/* Tests the files in a node's folders. */
#include "base/os/folder.h"

#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "tests/lib/test.h"

static char dir[256];

static void setup(void)
{
    test_make_dir(dir, sizeof dir);
    ck_assert_int_eq(chdir(dir), 0);
    ck_assert_int_eq(mkdir("sub", 0700), 0);
}

static void teardown(void)
{
    test_remove_dir(dir);
}

static enum qh_err put(const char *name, const char *text)
{
    return folder_replace(dir, name, (struct bytes){(const uint8_t *)text, strlen(text)});
}

static void expect_content(const char *name, const char *text)
{
    struct buffer content;

    ck_assert_int_eq(folder_read(dir, name, strlen(text), &content), QH_OK);
    ck_assert_uint_eq(content.size, strlen(text));
    ck_assert_mem_eq(content.base, text, content.size);
    buffer_free(&content);
}

START_TEST(replace_makes_a_private_file_also_in_a_subfolder)
{
    struct stat info;

    ck_assert_int_eq(put("a.tmp", "the remains of a crash"), QH_OK);
    ck_assert_int_eq(put("a", "old"), QH_OK);
    ck_assert_int_eq(put("sub/a", "below"), QH_OK);
    expect_content("a", "old");
    ck_assert_int_eq(put("a", "new"), QH_OK);
    expect_content("a", "new");
    expect_content("sub/a", "below");
    ck_assert(!folder_has(dir, "a.tmp"));
    ck_assert_int_eq(stat("sub/a", &info), 0);
    ck_assert_uint_eq(info.st_mode & 07777, 0600);
    ck_assert_int_eq(put("missing/a", "x"), QH_ENOTFOUND);
}
END_TEST

START_TEST(read_refuses_a_larger_file_a_missing_one_and_a_pipe)
{
    struct buffer content;

    ck_assert_int_eq(put("a", "12345"), QH_OK);
    ck_assert_int_eq(folder_read(NULL, "a", 4, &content), QH_ELIMIT);
    ck_assert_int_eq(folder_read(dir, "b", 4, &content), QH_ENOTFOUND);
    ck_assert_int_eq(mkfifo("pipe", 0600), 0);
    ck_assert_int_eq(folder_read(dir, "pipe", 4, &content), QH_ESYSTEM);
}
END_TEST

START_TEST(a_symbolic_link_is_never_followed)
{
    struct buffer content;

    ck_assert_int_eq(symlink("a", "b.tmp"), 0);
    ck_assert(folder_has(dir, "b.tmp"));
    ck_assert_int_eq(put("a", "stays"), QH_OK);
    ck_assert_int_eq(folder_read(dir, "b.tmp", 9, &content), QH_ESYSTEM);
    ck_assert_int_eq(put("b", "x"), QH_ESYSTEM);
    expect_content("a", "stays");
}
END_TEST

START_TEST(only_rename_needs_the_file_to_exist)
{
    ck_assert_int_eq(folder_rename(dir, "sub/a", "b"), QH_ENOTFOUND);
    ck_assert_int_eq(put("sub/a", "x"), QH_OK);
    ck_assert_int_eq(folder_rename(dir, "sub/a", "b"), QH_OK);
    expect_content("sub/b", "x");
    ck_assert_int_eq(folder_remove(dir, "sub/b"), QH_OK);
    ck_assert(!folder_has(dir, "sub/a") && !folder_has(dir, "sub/b"));
    ck_assert_int_eq(folder_remove(dir, "sub/b"), QH_OK);
    ck_assert_int_eq(folder_remove(dir, "missing/b"), QH_ENOTFOUND);
}
END_TEST

static enum qh_err count_down(void *data, int dir_fd, const char *name)
{
    unsigned *left = data;

    ck_assert_int_eq(faccessat(dir_fd, name, F_OK, 0), 0);
    return --*left > 0 ? QH_OK : QH_ECANCELED;
}

START_TEST(a_walk_visits_each_name_until_an_error)
{
    unsigned left = 10;
    int fd;

    ck_assert_int_eq(put("sub/a", ""), QH_OK);
    ck_assert_int_eq(put("sub/.b", ""), QH_OK);
    ck_assert_int_eq(folder_open(dir, "sub", &fd), QH_OK);
    ck_assert_int_eq(folder_walk(fd, count_down, &left), QH_OK);
    ck_assert_uint_eq(left, 8);
    left = 1;
    ck_assert_int_eq(folder_walk(fd, count_down, &left), QH_ECANCELED);
    ck_assert_uint_eq(left, 0);
    ck_assert_int_eq(folder_open(dir, "sub/a", &fd), QH_ESYSTEM);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("folder");
    TCase *tcase = tcase_create("folder");

    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_set_timeout(tcase, 60);
    tcase_add_test(tcase, replace_makes_a_private_file_also_in_a_subfolder);
    tcase_add_test(tcase, read_refuses_a_larger_file_a_missing_one_and_a_pipe);
    tcase_add_test(tcase, a_symbolic_link_is_never_followed);
    tcase_add_test(tcase, only_rename_needs_the_file_to_exist);
    tcase_add_test(tcase, a_walk_visits_each_name_until_an_error);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
