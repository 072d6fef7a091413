/* Tests that the data check detects damaged directories, differences between directories, and
 * missing keys. */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/log.h"
#include "raft-glue/disk/datadir.h"
#include "raft-glue/disk/identity.h"
#include "tests/lib/driver.h"
#include "tests/lib/raftdir.h"
#include "tests/lib/test.h"

/* Tests run in the build directory. */
#define DAEMON "./quadhsmd"
#define KEYS "tests/torture/qh-keys"

static char base_dir[128];
static char dirs[3][200];
static char output[8192];

static void setup(void)
{
    test_make_dir(base_dir, sizeof(base_dir));
    for (unsigned i = 0; i < 3; i++) {
        uint8_t cluster[16] = {1};
        struct identity identity;

        (void)snprintf(dirs[i], sizeof(dirs[i]), "%s/n%u", base_dir, i);
        ck_assert_int_eq(identity_create(dirs[i], cluster, "alpha", &identity), QH_OK);
        identity.member = true;
        ck_assert_int_eq(identity_store(dirs[i], &identity), QH_OK);
    }
}

static void teardown(void)
{
    test_remove_dir(base_dir);
}

static int check(const char *a, const char *b, const char *c)
{
    int status = driver_run(DRIVER_WORDS(DAEMON, "--check-data", a, b, c), output, sizeof output);

    ck_assert_msg(status < 2, "%s", output);
    return status;
}

static int look_for(const char *dir, const char *keys)
{
    return driver_run(DRIVER_WORDS(KEYS, dir, keys), output, sizeof output);
}

static void fill(unsigned index, unsigned entries, unsigned threshold, size_t value_size)
{
    struct raftdir_plan plan = {.bootstrap = true,
                                .entries = entries,
                                .value_size = value_size,
                                .threshold = threshold,
                                .trailing = 10};
    struct raftdir_result result;

    raftdir_run(dirs[index], &plan, &result);
    ck_assert_int_eq(result.wait_status, 0);
}

START_TEST(equal_histories_are_equal_whatever_was_snapshotted)
{
    fill(0, 60, 0, 50);
    fill(1, 50, 20, 50);
    fill(2, 55, 50, 50);
    ck_assert_msg(check(dirs[0], dirs[1], dirs[2]) == 0, "%s", output);
    ck_assert_ptr_nonnull(strstr(output, "\"equal_at\": 51"));
    ck_assert_int_eq(check(dirs[0], NULL, NULL), 0);
}
END_TEST

START_TEST(a_different_entry_is_found_and_named)
{
    fill(0, 30, 0, 50);
    fill(1, 30, 0, 51); /* the same keys, other values */
    ck_assert_int_eq(check(dirs[0], dirs[1], NULL), 1);
    ck_assert_ptr_nonnull(strstr(output, "logs differ at index 2"));
    ck_assert_ptr_nonnull(strstr(output, "records differ"));
    ck_assert_ptr_nonnull(strstr(output, dirs[1]));
}
END_TEST

START_TEST(logs_that_cannot_be_compared_are_no_equal_ones)
{
    fill(0, 60, 40, 50);
    fill(1, 20, 0, 50); /* ends before the other's snapshot */
    ck_assert_int_eq(check(dirs[0], dirs[1], NULL), 1);
    ck_assert_ptr_nonnull(strstr(output, "caught up"));
}
END_TEST

static const char *write_keys(unsigned first, unsigned count)
{
    static char path[300];
    FILE *file;

    (void)snprintf(path, sizeof(path), "%s/keys", base_dir);
    file = fopen(path, "w");
    ck_assert_ptr_nonnull(file);
    for (unsigned i = first; i < first + count; i++) {
        uint8_t key[RAFTDIR_KEY_SIZE];

        raftdir_key(i, key);
        for (unsigned j = 0; j < sizeof(key); j++) {
            (void)fprintf(file, "%02x", key[j]);
        }
        (void)fprintf(file, "\n");
    }
    (void)fclose(file);
    return path;
}

START_TEST(every_key_is_looked_for)
{
    fill(0, 30, 20, 50);
    ck_assert_msg(look_for(dirs[0], write_keys(0, 30)) == 0, "%s", output);
    ck_assert_int_eq(look_for(dirs[0], write_keys(0, 31)), 1);
    ck_assert_ptr_nonnull(strstr(output, "31 keys, 1 missing"));
    ck_assert_int_eq(look_for(dirs[0], write_keys(0, 0)), 0);
    ck_assert_int_eq(look_for(dirs[0], "/nonexistent"), 2);
}
END_TEST

START_TEST(a_line_that_is_no_key_is_wrong_usage)
{
    const char *path = write_keys(0, 1);
    FILE *file = fopen(path, "a");

    ck_assert_ptr_nonnull(file);
    (void)fprintf(file, "6x\n");
    (void)fclose(file);
    fill(0, 2, 0, 50);
    ck_assert_int_eq(look_for(dirs[0], path), 2);
}
END_TEST

START_TEST(a_whole_directory_is_told_from_a_damaged_one)
{
    char path[300];

    fill(0, 5, 0, 50);
    ck_assert_msg(check(dirs[0], NULL, NULL) == 0, "%s", output);
    ck_assert_ptr_nonnull(strstr(output, "\"last_index\": 6"));
    ck_assert_ptr_nonnull(strstr(output, "\"records\": 5"));
    (void)snprintf(path, sizeof(path), "%s/raft/metadata1", dirs[0]);
    ck_assert_int_eq(truncate(path, 31), 0);
    ck_assert_int_eq(check(dirs[0], NULL, NULL), 1);
    ck_assert_ptr_nonnull(strstr(output, "not whole"));
    ck_assert_int_eq(check(dirs[0], dirs[0], NULL), 1);
}
END_TEST

START_TEST(a_member_without_a_log_has_lost_its_disk)
{
    ck_assert_int_eq(check(dirs[1], NULL, NULL), 1);
    ck_assert_ptr_nonnull(strstr(output, "QH_EROLLEDBACK"));
}
END_TEST

START_TEST(a_directory_in_use_is_left_alone)
{
    int lock;

    fill(0, 5, 0, 50);
    ck_assert_int_eq(datadir_lock(dirs[0], &lock), QH_OK);
    ck_assert_int_eq(check(dirs[0], NULL, NULL), 1);
    ck_assert_ptr_nonnull(strstr(output, "stop that process first"));
    (void)close(lock);
    ck_assert_int_eq(check(dirs[0], NULL, NULL), 0);
}
END_TEST

START_TEST(a_folder_that_is_no_data_directory_is_named)
{
    char path[300];

    ck_assert_int_eq(check("/nonexistent", NULL, NULL), 1);
    ck_assert_ptr_nonnull(strstr(output, "No such file or directory dir=/nonexistent"));
    (void)snprintf(path, sizeof(path), "%s/other", dirs[0]);
    ck_assert_int_eq(mkdir(path, 0700), 0);
    ck_assert_int_eq(check(path, NULL, NULL), 1);
    ck_assert_ptr_nonnull(strstr(output, "it is not the data directory of a node"));
    ck_assert_ptr_null(strstr(output, "not whole"));
    ck_assert_int_eq(rmdir(path), 0); /* no lock file was left */
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("datacheck");
    TCase *tcase = tcase_create("datacheck");

    tcase_set_timeout(tcase, 60);
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, equal_histories_are_equal_whatever_was_snapshotted);
    tcase_add_test(tcase, a_different_entry_is_found_and_named);
    tcase_add_test(tcase, logs_that_cannot_be_compared_are_no_equal_ones);
    tcase_add_test(tcase, every_key_is_looked_for);
    tcase_add_test(tcase, a_line_that_is_no_key_is_wrong_usage);
    tcase_add_test(tcase, a_whole_directory_is_told_from_a_damaged_one);
    tcase_add_test(tcase, a_member_without_a_log_has_lost_its_disk);
    tcase_add_test(tcase, a_directory_in_use_is_left_alone);
    tcase_add_test(tcase, a_folder_that_is_no_data_directory_is_named);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
