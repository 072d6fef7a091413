/* Tests which files count as being on the same disk. */
#include "node/disk/place.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "tests/lib/test.h"

static char dir[256];

static void make(const char *name, const char *target)
{
    char path[512];

    (void)snprintf(path, sizeof path, "%s/%s", dir, name);
    ck_assert_int_eq(target != NULL ? symlink(target, path) : mkdir(path, 0700), 0);
}

/* As in sysfs: the disks sda with two partitions and sdb, a volume on sda2, an encrypted device on
 * that volume, a mirror of sda1 and sdb, and a loop device. */
static void set_up(void)
{
    static const char *const tree[][2] = {
        {"sda"},
        {"sda/slaves"},
        {"sda/sda1"},
        {"sda/sda1/partition"},
        {"sda/sda2"},
        {"sda/sda2/partition"},
        {"sdb"},
        {"dm-0"},
        {"dm-0/slaves"},
        {"dm-0/slaves/sda2", "../../sda/sda2"},
        {"dm-1"},
        {"dm-1/slaves"},
        {"dm-1/slaves/dm-0", "../../dm-0"},
        {"md0"},
        {"md0/slaves"},
        {"md0/slaves/sda1", "../../sda/sda1"},
        {"md0/slaves/sdb", "../../sdb"},
        {"loop0"},
        {"loop0/loop"},
        {"cycle"},
        {"cycle/slaves"},
        {"cycle/slaves/cycle", ".."},
        {"dev"},
        {"dev/block"},
        {"dev/block/8:1", "../../sda/sda1"},
        {"dev/block/8:2", "../../sda/sda2"},
        {"dev/block/8:3", "../../sdb"},
        {"dev/block/8:4", "../../dm-1"},
        {"dev/block/8:5", "../../md0"},
        {"dev/block/8:6", "../../loop0"},
        {"dev/block/8:7", "../../cycle"},
    };

    test_make_dir(dir, sizeof dir);
    for (size_t i = 0; i < sizeof tree / sizeof tree[0]; i++) {
        make(tree[i][0], tree[i][1]);
    }
}

static void tear_down(void)
{
    test_remove_dir(dir);
}

enum { SDA1 = 1, SDA2, SDB, ENCRYPTED, MIRROR, LOOP, CYCLE, ABSENT };

static const struct {
    unsigned left, right;
    enum place_relation relation;
} pairs[] = {
    {SDA1, SDA2, PLACE_SHARED},    {SDA1, SDB, PLACE_APART},    {SDA1, ENCRYPTED, PLACE_SHARED},
    {SDB, ENCRYPTED, PLACE_APART}, {SDB, MIRROR, PLACE_SHARED}, {ENCRYPTED, MIRROR, PLACE_SHARED},
    {SDB, LOOP, PLACE_UNKNOWN},    {SDB, CYCLE, PLACE_UNKNOWN}, {SDB, ABSENT, PLACE_UNKNOWN},
};

START_TEST(devices_count_as_the_disks_that_hold_them)
{
    dev_t one = makedev(8, pairs[_i].left), other = makedev(8, pairs[_i].right);

    ck_assert_int_eq(place_compare_devices(dir, one, other), pairs[_i].relation);
    ck_assert_int_eq(place_compare_devices(dir, other, one), pairs[_i].relation);
}
END_TEST

START_TEST(one_file_system_is_shared_and_a_missing_file_is_unknown)
{
    char path[512];

    (void)snprintf(path, sizeof path, "%s/dev/block/8:1", dir);
    ck_assert_int_eq(place_compare(path, dir), PLACE_SHARED);
    (void)snprintf(path, sizeof path, "%s/missing", dir);
    ck_assert_int_eq(place_compare(path, dir), PLACE_UNKNOWN);
}
END_TEST

START_TEST(a_temporary_file_is_volatile_also_on_the_disk_of_the_data)
{
    char path[] = "/var/tmp/qh-place.XXXXXX";

    ck_assert_ptr_nonnull(mkdtemp(path));
    ck_assert_int_eq(place_compare(path, "/var/lib"), PLACE_VOLATILE);
    ck_assert_int_eq(rmdir(path), 0);
}
END_TEST

START_TEST(a_file_in_memory_is_volatile_unless_it_is_a_mounted_secret)
{
    char folder[] = "/dev/shm/qh-place.XXXXXX", path[64];

    ck_assert_ptr_nonnull(mkdtemp(folder));
    (void)snprintf(path, sizeof path, "%s/%s", folder, _i == 0 ? "key" : "..2027_01_31");
    ck_assert_int_eq(mkdir(path, 0700), 0);
    ck_assert_int_eq(place_compare(path, "/usr"), _i == 0 ? PLACE_VOLATILE : PLACE_APART);
    ck_assert_int_eq(rmdir(path), 0);
    ck_assert_int_eq(rmdir(folder), 0);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("place");
    TCase *tests = tcase_create("place");

    tcase_add_unchecked_fixture(tests, set_up, tear_down);
    tcase_add_loop_test(tests, devices_count_as_the_disks_that_hold_them, 0,
                        (int)(sizeof pairs / sizeof pairs[0]));
    tcase_add_test(tests, one_file_system_is_shared_and_a_missing_file_is_unknown);
    tcase_add_loop_test(tests, a_file_in_memory_is_volatile_unless_it_is_a_mounted_secret, 0, 2);
    tcase_add_test(tests, a_temporary_file_is_volatile_also_on_the_disk_of_the_data);
    suite_add_tcase(suite, tests);
    return test_main(suite);
}
