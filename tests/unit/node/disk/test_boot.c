/* Tests the files that init leaves behind when the disk fails. */
#include "node/disk/boot.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/log.h"
#include "hsm/keyring.h"
#include "tests/lib/test.h"
#include "tests/unit/fixture/disk_calls.h"

static const uint8_t cluster[16] = {1};
static char dir[256], key_file[320];
static struct node_config config;
static struct secret *cmk;

/* The state of each folder when it was last written to the disk. */
static struct stat synced[16];
static unsigned synced_count;

static void note_sync(int fd)
{
    struct stat status;

    if (fstat(fd, &status) == 0 && S_ISDIR(status.st_mode) && synced_count < 16) {
        synced[synced_count++] = status;
    }
}

/* Was @folder synced, and has no name in it changed since? */
static bool is_synced(const char *folder)
{
    struct stat now;
    bool found = false;

    ck_assert_int_eq(stat(folder, &now), 0);
    for (unsigned i = 0; i < synced_count; i++) {
        found = found ||
                (synced[i].st_ino == now.st_ino && synced[i].st_mtim.tv_sec == now.st_mtim.tv_sec &&
                 synced[i].st_mtim.tv_nsec == now.st_mtim.tv_nsec);
    }
    return found;
}

static void setup(void)
{
    test_make_dir(dir, sizeof dir);
    (void)snprintf(key_file, sizeof key_file, "%s/unlock.key", dir);
    config.data = dir;
    config.unlock = CONFIG_UNLOCK_FILE;
    config.unlock_file = key_file;
    ck_assert_int_eq(secret_setup(), QH_OK);
    ck_assert_int_eq(secret_new(KEYRING_CMK_SIZE, &cmk), QH_OK);
}

static void teardown(void)
{
    secret_free(cmk);
    test_remove_dir(dir);
}

static enum qh_err seal(void)
{
    struct boot_keys keys = {0};
    const char *detail = NULL;
    enum qh_err err = boot_seal(&config, cluster, cmk, cmk, NULL, &keys, &detail);

    boot_keys_close(&keys);
    return err;
}

/* The file size limit simulates a full disk. */
START_TEST(half_a_key_file_is_not_left_behind)
{
    struct rlimit before, full = {10, 10};
    enum qh_err err;
    int rv;

    ck_assert_int_eq(getrlimit(RLIMIT_FSIZE, &before), 0);
    full.rlim_max = before.rlim_max;
    (void)signal(SIGXFSZ, SIG_IGN);
    /* Do not call Check while the limit is set, because Check also writes files. */
    rv = setrlimit(RLIMIT_FSIZE, &full);
    err = seal();
    (void)setrlimit(RLIMIT_FSIZE, &before);
    ck_assert_int_eq(rv, 0);
    ck_assert_int_eq(err, QH_EIO);
    ck_assert_int_eq(seal(), QH_OK); /* there is room again */
    ck_assert_int_eq(seal(), QH_OK); /* with the file that is there now */
}
END_TEST

START_TEST(the_name_of_the_key_file_is_on_the_disk_too)
{
    ck_assert_int_eq(seal(), QH_OK);
    ck_assert(is_synced(dir));
    synced_count = 0;
    ck_assert_int_eq(seal(), QH_OK); /* the init that made the file may have been interrupted */
    ck_assert(is_synced(dir));
}
END_TEST

START_TEST(the_key_file_may_be_in_a_folder_that_cannot_be_listed)
{
    char folder[300];

    (void)snprintf(folder, sizeof folder, "%s/keys", dir);
    (void)snprintf(key_file, sizeof key_file, "%s/unlock.key", folder);
    ck_assert_int_eq(mkdir(folder, 0700), 0);
    ck_assert_int_eq(chmod(folder, 0300), 0);
    ck_assert_int_eq(seal(), QH_OK);
    ck_assert_int_eq(seal(), QH_OK);
    ck_assert_int_eq(chmod(folder, 0700), 0);
}
END_TEST

START_TEST(the_name_of_a_new_data_folder_is_on_the_disk_too)
{
    char data[300];
    uint64_t id;

    (void)snprintf(data, sizeof data, "%s/data/", dir);
    config.data = data;
    (void)snprintf(config.node, sizeof config.node, "alpha");
    ck_assert_int_eq(boot_begin(&config, cluster, &id), QH_OK);
    ck_assert(is_synced(dir));
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("boot");
    TCase *tcase = tcase_create("boot");

    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, half_a_key_file_is_not_left_behind);
    tcase_add_test(tcase, the_name_of_the_key_file_is_on_the_disk_too);
    tcase_add_test(tcase, the_key_file_may_be_in_a_folder_that_cannot_be_listed);
    tcase_add_test(tcase, the_name_of_a_new_data_folder_is_on_the_disk_too);
    suite_add_tcase(suite, tcase);
    disk_calls_before = note_sync;
    return test_main(suite);
}
