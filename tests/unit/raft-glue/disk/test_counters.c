/* Tests that the second copy of the counters returns the last write, and which states it
 * refuses. */
#include "raft-glue/disk/counters.h"

#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

#include "raft-glue/disk/sector.h"
#include "tests/lib/test.h"

static char dir[128], path[160];
static uv_loop_t loop;
static struct counters_file file;
static const struct counters first = {
    .raft_id = 7, .generation = 2, .start_count = 3, .term = 4, .vote = 9, .index = 100};

static void setup(void)
{
    test_make_dir(dir, sizeof dir);
    (void)snprintf(path, sizeof path, "%s/alpha.counters", dir);
    ck_assert_int_eq(uv_loop_init(&loop), 0);
}

static void close_file(void)
{
    (void)uv_run(&loop, UV_RUN_DEFAULT);
    (void)close(file.fd);
}

static void teardown(void)
{
    ck_assert_int_eq(uv_loop_close(&loop), 0);
    test_remove_dir(dir);
}

START_TEST(last_written_counters_are_read)
{
    struct counters copy = {0};

    ck_assert_int_eq(counters_read(path, &copy), QH_ENOTFOUND);
    ck_assert_int_eq(counters_open(&file, &loop, path, &first), QH_OK);
    for (uint64_t term = 5; term < 10; term++) {
        counters_voted(&file, term, term + 1);
        ck_assert_int_eq(counters_read(path, &copy), QH_OK);
        ck_assert_uint_eq(copy.term, term);
        ck_assert_uint_eq(copy.vote, term + 1);
        ck_assert_uint_eq(copy.start_count, 3);
    }
    close_file();
    ck_assert_int_eq(counters_open(&file, &loop, path, &first), QH_OK); /* goes on counting */
    ck_assert_int_eq(counters_read(path, &copy), QH_OK);
    ck_assert_uint_eq(copy.term, 4);
    close_file();
}
END_TEST

START_TEST(the_applied_index_follows_within_its_time)
{
    struct counters copy = {0};

    ck_assert_int_eq(counters_open(&file, &loop, path, &first), QH_OK);
    counters_applied(&file, 200);
    counters_tick(&file, 0);
    (void)uv_run(&loop, UV_RUN_DEFAULT);
    counters_applied(&file, 300);
    counters_tick(&file, COUNTERS_INDEX_MS - 1);
    (void)uv_run(&loop, UV_RUN_DEFAULT);
    ck_assert_int_eq(counters_read(path, &copy), QH_OK);
    ck_assert_uint_eq(copy.index, 200);
    counters_tick(&file, COUNTERS_INDEX_MS);
    (void)uv_run(&loop, UV_RUN_DEFAULT);
    ck_assert_int_eq(counters_read(path, &copy), QH_OK);
    ck_assert_uint_eq(copy.index, 300);
    close_file();
}
END_TEST

START_TEST(a_damaged_sector_gives_way_to_the_other_one)
{
    struct counters copy = {0};
    uint8_t zeros[SECTOR_SIZE] = {0};
    int fd;

    ck_assert_int_eq(counters_open(&file, &loop, path, &first), QH_OK);
    counters_voted(&file, 5, 0);
    close_file();
    fd = open(path, O_RDWR);
    ck_assert_int_eq(pwrite(fd, zeros, sizeof zeros, 0), sizeof zeros); /* the second, newer one */
    ck_assert_int_eq(counters_read(path, &copy), QH_OK);
    ck_assert_uint_eq(copy.term, 4);
    ck_assert_int_eq(ftruncate(fd, 100), 0);
    ck_assert_int_eq(counters_read(path, &copy), QH_ENOTFOUND);
    (void)close(fd);
}
END_TEST

START_TEST(a_folder_that_is_not_there_is_an_error_and_changes_nothing)
{
    ck_assert_int_eq(counters_open(&file, &loop, "/nowhere/alpha.counters", &first), QH_ENOTFOUND);
    ck_assert_int_eq(file.fd, -1);
    counters_voted(&file, 5, 0);
    counters_applied(&file, 200);
    counters_tick(&file, 0);
    (void)uv_run(&loop, UV_RUN_DEFAULT);
}
END_TEST

START_TEST(a_directory_that_went_back_is_told_by_each_counter)
{
    struct counters found = first;

    ck_assert_ptr_null(counters_compare(&first, &found));
    found.start_count = 2;
    ck_assert_ptr_nonnull(counters_compare(&first, &found));
    found = first;
    found.term = 3;
    ck_assert_ptr_nonnull(counters_compare(&first, &found));
    found = first;
    found.vote = 0;
    ck_assert_ptr_nonnull(counters_compare(&first, &found));
    found.term = 5; /* a later term without a vote yet */
    ck_assert_ptr_null(counters_compare(&first, &found));
    found = first;
    found.index = 99;
    ck_assert_ptr_nonnull(counters_compare(&first, &found));
    found.generation = 3; /* recovered: another history */
    ck_assert_ptr_null(counters_compare(&first, &found));
    found.generation = 2;
    found.raft_id = 8; /* made anew */
    ck_assert_ptr_null(counters_compare(&first, &found));
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("counters");
    TCase *tcase = tcase_create("counters");

    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, last_written_counters_are_read);
    tcase_add_test(tcase, the_applied_index_follows_within_its_time);
    tcase_add_test(tcase, a_damaged_sector_gives_way_to_the_other_one);
    tcase_add_test(tcase, a_folder_that_is_not_there_is_an_error_and_changes_nothing);
    tcase_add_test(tcase, a_directory_that_went_back_is_told_by_each_counter);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
