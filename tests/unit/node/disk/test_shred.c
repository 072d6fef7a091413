/* Tests that files are overwritten before they are unlinked, and that failures are reported. */
#include "node/disk/shred.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "tests/lib/test.h"

#define SECRET "the bytes of a key"

static char dir[256];
static char remains[SHRED_TEXT_ROOM];
static unsigned remain_count;

static void take(void *data, const char *text)
{
    (void)data;
    (void)snprintf(remains, sizeof remains, "%s", text);
    remain_count++;
}

static const char *path_of(const char *name)
{
    static char path[512];

    (void)snprintf(path, sizeof path, "%s/%s", dir, name);
    return path;
}

static void write_file(const char *name, mode_t mode)
{
    int fd = open(path_of(name), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, mode);

    ck_assert_int_ge(fd, 0);
    ck_assert_int_eq(write(fd, SECRET, sizeof SECRET), sizeof SECRET);
    (void)close(fd);
}

/* A hard link to the file shows what happened to its content. */
static void keep_link(const char *name)
{
    char from[512];

    (void)snprintf(from, sizeof from, "%s", path_of(name));
    (void)unlink(path_of("link"));
    ck_assert_int_eq(link(from, path_of("link")), 0);
}

static bool link_has_zeroes(void)
{
    static const char zeroes[sizeof SECRET];
    char found[sizeof SECRET + 1];
    int fd = open(path_of("link"), O_RDONLY | O_CLOEXEC);
    ssize_t size = read(fd, found, sizeof found);

    (void)close(fd);
    return size == sizeof SECRET && memcmp(found, zeroes, sizeof zeroes) == 0;
}

static void setup(void)
{
    test_make_dir(dir, sizeof dir);
    remain_count = 0;
}

static void teardown(void)
{
    test_remove_dir(dir);
}

START_TEST(a_file_is_overwritten_and_removed)
{
    struct shred shred = {.remains = take};

    write_file("key", 0400); /* as key files are */
    keep_link("key");
    shred_path(&shred, path_of("key"));
    ck_assert_int_ne(access(path_of("key"), F_OK), 0);
    ck_assert(link_has_zeroes());
    shred_path(&shred, path_of("key")); /* already gone, so nothing is reported */
    shred_path(&shred, NULL);
    ck_assert_uint_eq(remain_count, shred.told_copies);
}
END_TEST

START_TEST(a_folder_is_emptied_but_for_one_file)
{
    struct shred shred = {.remains = take};

    ck_assert_int_eq(mkdir(path_of("data"), 0700), 0);
    ck_assert_int_eq(mkdir(path_of("data/tls"), 0700), 0);
    write_file("data/tls/key", 0600);
    write_file("data/mark", 0600);
    keep_link("data/tls/key");
    shred_below(&shred, path_of("data"), "mark");
    ck_assert_int_ne(access(path_of("data/tls"), F_OK), 0);
    ck_assert_int_eq(access(path_of("data/mark"), F_OK), 0);
    ck_assert(link_has_zeroes());
}
END_TEST

START_TEST(target_of_a_symbolic_link_is_left_alone)
{
    struct shred shred = {.remains = take};
    char target[512];

    write_file("other", 0600);
    keep_link("other");
    (void)snprintf(target, sizeof target, "%s", path_of("other"));
    ck_assert_int_eq(mkdir(path_of("data"), 0700), 0);
    ck_assert_int_eq(symlink(target, path_of("data/name")), 0);
    shred_below(&shred, path_of("data"), NULL);
    ck_assert_int_ne(access(path_of("data/name"), F_OK), 0);
    ck_assert(!link_has_zeroes());
}
END_TEST

START_TEST(a_key_file_behind_a_link_is_destroyed_with_the_link)
{
    struct shred shred = {.remains = take};
    struct stat status;

    write_file("target", 0400);
    keep_link("target");
    ck_assert_int_eq(symlink("target", path_of("key")), 0);
    shred_with_target(&shred, path_of("key"));
    ck_assert_int_ne(lstat(path_of("key"), &status), 0);
    ck_assert_int_ne(lstat(path_of("target"), &status), 0);
    ck_assert(link_has_zeroes());
}
END_TEST

START_TEST(path_that_cannot_be_removed_is_reported)
{
    struct shred shred = {.remains = take};

    ck_assert_int_eq(mkdir(path_of("key"), 0700), 0); /* unlink() refuses a folder */
    shred_path(&shred, path_of("key"));
    ck_assert_uint_eq(remain_count, 1);
    ck_assert_ptr_nonnull(strstr(remains, "remove it by hand"));
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("shred");
    TCase *tcase = tcase_create("shred");

    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, a_file_is_overwritten_and_removed);
    tcase_add_test(tcase, a_folder_is_emptied_but_for_one_file);
    tcase_add_test(tcase, target_of_a_symbolic_link_is_left_alone);
    tcase_add_test(tcase, a_key_file_behind_a_link_is_destroyed_with_the_link);
    tcase_add_test(tcase, path_that_cannot_be_removed_is_reported);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
