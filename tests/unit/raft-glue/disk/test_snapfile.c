/* Tests which files of a snapshot are written, removed and kept. */
#include "raft-glue/disk/snapfile.h"

#include <dirent.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include "tests/lib/test.h"

#define BUF_COUNT 3000u /* more than one system call writes */
#define BUF_SIZE 700u   /* bytes; they make more than one piece, and end within one */

static char dir[128];
static struct raft_buffer bufs[BUF_COUNT];
static unsigned rests;
static bool keeps;

static void on_rest(void *data)
{
    (void)data;
    rests++;
}

static bool keeps_removed(void *data)
{
    (void)data;
    return keeps;
}

static const struct snapfile_pace pace = {.rest = on_rest, .keeps_removed = keeps_removed};
static uint8_t meta[] = "meta";

static void setup(void)
{
    test_make_dir(dir, sizeof dir);
    rests = 0;
    keeps = false;
    for (unsigned i = 0; i < BUF_COUNT; i++) {
        bufs[i].len = i % 5 == 4 ? 0 : BUF_SIZE;
        bufs[i].base = malloc(BUF_SIZE);
        ck_assert_ptr_nonnull(bufs[i].base);
        memset(bufs[i].base, (int)(i % 251), BUF_SIZE);
    }
}

static void teardown(void)
{
    for (unsigned i = 0; i < BUF_COUNT; i++) {
        free(bufs[i].base);
    }
    test_remove_dir(dir);
}

static const char *path_of(const char *name)
{
    static char path[400];

    (void)snprintf(path, sizeof path, "%s/%s", dir, name);
    return path;
}

static bool exists(const char *name)
{
    return access(path_of(name), F_OK) == 0;
}

static void make(const char *name)
{
    int fd = open(path_of(name), O_WRONLY | O_CREAT | O_EXCL, 0600);

    ck_assert_int_ge(fd, 0);
    ck_assert_int_eq(write(fd, "content", 7), 7);
    (void)close(fd);
}

static unsigned count_files(void)
{
    DIR *stream = opendir(dir);
    unsigned count = 0;

    while (readdir(stream) != NULL) {
        count++;
    }
    (void)closedir(stream);
    return count - 2;
}

static enum qh_err write_at(uint64_t index, uint64_t trailing)
{
    const struct snapfile file = {.term = 2,
                                  .index = index,
                                  .time_ms = 77,
                                  .trailing = trailing,
                                  .meta = {meta, sizeof meta},
                                  .bufs = bufs,
                                  .buf_count = BUF_COUNT};

    return snapfile_write(dir, &file, &pace);
}

START_TEST(the_data_is_written_whole_and_in_pieces)
{
    uint8_t found[BUF_SIZE];
    int fd;

    make("0000000000000001-0000000000000030");
    ck_assert_int_eq(write_at(30, 5), QH_OK);
    ck_assert_uint_ge(rests, 3);
    fd = open(path_of("snapshot-2-30-77"), O_RDONLY);
    ck_assert_int_ge(fd, 0);
    for (unsigned i = 0; i < BUF_COUNT; i++) {
        ck_assert_int_eq(read(fd, found, bufs[i].len), (ssize_t)bufs[i].len);
        ck_assert_int_eq(memcmp(found, bufs[i].base, bufs[i].len), 0);
    }
    ck_assert_int_eq(read(fd, found, 1), 0);
    (void)close(fd);
    fd = open(path_of("snapshot-2-30-77.meta"), O_RDONLY);
    ck_assert_int_eq(read(fd, found, sizeof found), sizeof meta);
    ck_assert_int_eq(memcmp(found, meta, sizeof meta), 0);
    (void)close(fd);
    ck_assert_uint_eq(count_files(), 3);
}
END_TEST

START_TEST(a_snapshot_counts_only_if_the_log_before_it_is_closed)
{
    make("0000000000000001-0000000000000029");
    make("open-3");
    ck_assert_int_eq(write_at(30, 5), QH_ECORRUPT);
    ck_assert_uint_eq(count_files(), 2);
    make("0000000000000030-0000000000000030");
    ck_assert_int_eq(write_at(30, 5), QH_OK);
}
END_TEST

START_TEST(the_last_two_snapshots_and_the_trailing_entries_stay)
{
    make("0000000000000001-0000000000000009");
    make("0000000000000010-0000000000000019");
    make("0000000000000020-0000000000000025");
    make("0000000000000026-0000000000000040");
    make("open-7");
    make("metadata1");
    make("snapshot-1-9-500");
    make("snapshot-1-9-500.meta");
    make("snapshot-1-10-400"); /* the newest so far, but not in name order */
    make("snapshot-1-10-400.meta");
    ck_assert_int_eq(write_at(30, 11), QH_OK); /* 20 to 30 stay */
    ck_assert(!exists("0000000000000001-0000000000000009"));
    ck_assert(!exists("0000000000000010-0000000000000019"));
    ck_assert(exists("0000000000000020-0000000000000025"));
    ck_assert(exists("0000000000000026-0000000000000040"));
    ck_assert(!exists("snapshot-1-9-500"));
    ck_assert(!exists("snapshot-1-9-500.meta"));
    ck_assert(exists("snapshot-1-10-400"));
    ck_assert(exists("snapshot-1-10-400.meta"));
    ck_assert(exists("snapshot-2-30-77"));
    ck_assert_uint_eq(count_files(), 8);
}
END_TEST

START_TEST(with_more_trailing_entries_than_there_are_all_segments_stay)
{
    make("0000000000000001-0000000000000001");
    make("0000000000000002-0000000000000040");
    ck_assert_int_eq(write_at(30, 30), QH_OK);
    ck_assert(exists("0000000000000001-0000000000000001"));
    ck_assert_int_eq(write_at(31, 4000000000u), QH_OK);
    ck_assert(exists("0000000000000001-0000000000000001"));
    ck_assert_int_eq(write_at(32, 31), QH_OK);
    ck_assert(!exists("0000000000000001-0000000000000001"));
}
END_TEST

/* scrub.h overwrites removed files that it has opened before. */
START_TEST(removed_files_keep_their_content_if_it_is_needed)
{
    struct stat info;
    int fds[2];

    make("0000000000000001-0000000000000009");
    make("0000000000000010-0000000000000019");
    make("0000000000000020-0000000000000040");
    fds[0] = open(path_of("0000000000000001-0000000000000009"), O_RDONLY);
    fds[1] = open(path_of("0000000000000010-0000000000000019"), O_RDONLY);
    keeps = true;
    ck_assert_int_eq(write_at(20, 10), QH_OK);
    keeps = false;
    ck_assert_int_eq(write_at(30, 10), QH_OK);
    for (unsigned i = 0; i < 2; i++) {
        ck_assert_int_eq(fstat(fds[i], &info), 0);
        ck_assert_uint_eq(info.st_nlink, 0);
        ck_assert_int_eq(info.st_size, i == 0 ? 7 : 0);
        (void)close(fds[i]);
    }
}
END_TEST

START_TEST(a_removed_file_with_another_name_keeps_its_content)
{
    char copy[512];
    struct stat info;

    make("0000000000000001-0000000000000009");
    make("0000000000000010-0000000000000040");
    (void)snprintf(copy, sizeof copy, "%s", path_of("copy"));
    ck_assert_int_eq(link(path_of("0000000000000001-0000000000000009"), copy), 0);
    ck_assert_int_eq(write_at(20, 10), QH_OK);
    ck_assert_int_eq(stat(copy, &info), 0);
    ck_assert_uint_eq(info.st_nlink, 1);
    ck_assert_int_eq(info.st_size, 7);
}
END_TEST

START_TEST(a_write_that_fails_leaves_the_directory_as_it_was)
{
    const struct rlimit small = {1u << 20, RLIM_INFINITY};
    const struct rlimit none = {RLIM_INFINITY, RLIM_INFINITY};

    make("0000000000000001-0000000000000009");
    make("0000000000000010-0000000000000030");
    (void)signal(SIGXFSZ, SIG_IGN);
    ck_assert_int_eq(setrlimit(RLIMIT_FSIZE, &small), 0);
    ck_assert_int_ne(write_at(30, 5), QH_OK);
    ck_assert_uint_eq(count_files(), 2);
    ck_assert_int_eq(setrlimit(RLIMIT_FSIZE, &none), 0);
    ck_assert_int_eq(write_at(30, 5), QH_OK);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("snapfile");
    TCase *tcase = tcase_create("snapfile");

    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, the_data_is_written_whole_and_in_pieces);
    tcase_add_test(tcase, a_snapshot_counts_only_if_the_log_before_it_is_closed);
    tcase_add_test(tcase, the_last_two_snapshots_and_the_trailing_entries_stay);
    tcase_add_test(tcase, with_more_trailing_entries_than_there_are_all_segments_stay);
    tcase_add_test(tcase, removed_files_keep_their_content_if_it_is_needed);
    tcase_add_test(tcase, a_removed_file_with_another_name_keeps_its_content);
    tcase_add_test(tcase, a_write_that_fails_leaves_the_directory_as_it_was);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
