/* Tests the CPU quota with folders that look like /proc/self and /sys/fs/cgroup. */
#include "base/os/cgroup.h"

#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "tests/lib/test.h"

static char dir[256];

static void setup(void)
{
    test_make_dir(dir, sizeof dir);
}

static void teardown(void)
{
    test_remove_dir(dir);
}

/* Write a file and make its folders. Each "@" in @text stands for the test's folder. */
static void put(const char *name, const char *text)
{
    char path[512];
    FILE *file;

    (void)snprintf(path, sizeof path, "%s/%s", dir, name);
    for (char *slash = path + strlen(dir); slash != NULL; slash = strchr(slash + 1, '/')) {
        *slash = '\0';
        (void)mkdir(path, 0700);
        *slash = '/';
    }
    file = fopen(path, "we");
    ck_assert_ptr_nonnull(file);
    for (; *text != '\0'; text++) {
        ck_assert_int_ge(*text == '@' ? fputs(dir, file) : fputc(*text, file), 0);
    }
    ck_assert_int_eq(fclose(file), 0);
}

static void put_version_2(void)
{
    put("cgroup", "0::/system.slice/node.service\n");
    put("mountinfo", "22 1 8:1 / / rw - ext4 /dev/sda1 rw\n"
                     "30 22 0:26 / @/fs rw,nosuid shared:4 - cgroup2 cgroup2 rw,nsdelegate\n");
}

static const struct {
    const char *text;
    unsigned count;
} quotas[] = {
    {"1000 100000\n", 1},
    {"200000 100000\n", 2},
    {"200001 100000\n", 3},
    {"200000 50000\n", 4},
    {"max 100000\n", CGROUP_NO_QUOTA},
    {"100000 0\n", CGROUP_NO_QUOTA},
    {"9223372036854775807 1000\n", CGROUP_NO_QUOTA},
    {"", CGROUP_NO_QUOTA},
};

START_TEST(a_quota_is_rounded_up_to_whole_processors)
{
    put_version_2();
    put("fs/system.slice/node.service/cpu.max", quotas[_i].text);
    ck_assert_uint_eq(cgroup_count_processors(dir), quotas[_i].count);
}
END_TEST

START_TEST(the_lowest_quota_up_to_the_mount_point_counts)
{
    put_version_2();
    put("cpu.max", "100000 100000\n");
    put("fs/user.slice/cpu.max", "100000 100000\n");
    put("fs/cpu.max", "800000 100000\n");
    ck_assert_uint_eq(cgroup_count_processors(dir), 8);
    put("fs/system.slice/cpu.max", "400000 100000\n");
    put("fs/system.slice/node.service/cpu.max", "600000 100000\n");
    ck_assert_uint_eq(cgroup_count_processors(dir), 4);
}
END_TEST

START_TEST(version_1_has_the_quota_in_the_hierarchy_of_the_cpu_controller)
{
    put("cgroup", "5:cpuset:/other\n4:cpuacct,cpu:/parent/a:b\n1:name=systemd:/other\n0::/other\n");
    put("mountinfo", "31 22 0:27 / @/cpuset rw - cgroup cgroup rw,cpuset\n"
                     "32 22 0:28 / @/cpu rw shared:9 - cgroup cgroup rw,cpuacct,cpu\n"
                     "33 22 0:29 / @/unified rw - cgroup2 cgroup2 rw\n");
    put("cpuset/parent/cpu.cfs_quota_us", "100000\n");
    put("cpuset/parent/cpu.cfs_period_us", "100000\n");
    put("cpu/other/cpu.cfs_quota_us", "100000\n");
    put("cpu/other/cpu.cfs_period_us", "100000\n");
    put("cpu/parent/a:b/cpu.cfs_quota_us", "-1\n");
    put("cpu/parent/a:b/cpu.cfs_period_us", "100000\n");
    ck_assert_uint_eq(cgroup_count_processors(dir), CGROUP_NO_QUOTA);
    put("cpu/parent/cpu.cfs_quota_us", "250000\n");
    put("cpu/parent/cpu.cfs_period_us", "50000\n");
    ck_assert_uint_eq(cgroup_count_processors(dir), 5);
    put("cpu/parent/a:b/cpu.cfs_quota_us", "150000\n");
    ck_assert_uint_eq(cgroup_count_processors(dir), 2);
}
END_TEST

/* Without a cgroup namespace, a container has only its own group mounted. */
START_TEST(a_mount_may_show_a_part_of_the_hierarchy)
{
    put("mountinfo", "30 22 0:26 /pods/a\\134x2db @/my\\040fs ro - cgroup2 none rw\n");
    put("my fs/cpu.max", "300000 100000\n");
    put("cgroup", "0::/pods/a\\x2db\n");
    ck_assert_uint_eq(cgroup_count_processors(dir), 3);
    put("cgroup", "0::/pods/a\\x2db/below\n");
    ck_assert_uint_eq(cgroup_count_processors(dir), 3);
    put("cgroup", "0::/pods/a\\x2dbc\n");
    ck_assert_uint_eq(cgroup_count_processors(dir), CGROUP_NO_QUOTA);
}
END_TEST

START_TEST(the_quota_of_a_namespace_applies_only_inside_it)
{
    put_version_2();
    put("fs/cpu.max", "300000 100000\n");
    put("cgroup", "0::/\n");
    ck_assert_uint_eq(cgroup_count_processors(dir), 3);
    put("cgroup", "0::/../outside\n");
    ck_assert_uint_eq(cgroup_count_processors(dir), CGROUP_NO_QUOTA);
}
END_TEST

START_TEST(without_proc_there_is_no_quota)
{
    ck_assert_uint_eq(cgroup_count_processors(dir), CGROUP_NO_QUOTA);
    put("cgroup", "0::/\n");
    ck_assert_uint_eq(cgroup_count_processors(dir), CGROUP_NO_QUOTA);
}
END_TEST

START_TEST(a_folder_must_fit_into_a_path)
{
    static const char mount[] = "30 22 0:26 / /m rw - cgroup2 none rw";
    static char group[PATH_MAX + 8] = "0::/";
    struct cgroup_place place;

    memset(group + 4, 'a', PATH_MAX - sizeof "/m/");
    ck_assert(cgroup_locate(group, mount, &place));
    ck_assert_uint_eq(strlen(place.folder), PATH_MAX - 1);
    group[strlen(group)] = 'a';
    ck_assert(!cgroup_locate(group, mount, &place));
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("cgroup");
    TCase *tcase = tcase_create("cgroup");

    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_loop_test(tcase, a_quota_is_rounded_up_to_whole_processors, 0,
                        (int)(sizeof quotas / sizeof quotas[0]));
    tcase_add_test(tcase, the_lowest_quota_up_to_the_mount_point_counts);
    tcase_add_test(tcase, version_1_has_the_quota_in_the_hierarchy_of_the_cpu_controller);
    tcase_add_test(tcase, a_mount_may_show_a_part_of_the_hierarchy);
    tcase_add_test(tcase, the_quota_of_a_namespace_applies_only_inside_it);
    tcase_add_test(tcase, without_proc_there_is_no_quota);
    tcase_add_test(tcase, a_folder_must_fit_into_a_path);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
