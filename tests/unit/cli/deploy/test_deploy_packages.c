/* Tests the folder of packages that `quadhsm deploy` installs from. */
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "cli/deploy/packages.h"
#include "tests/lib/test.h"

static char dir[128];
static struct deploy_packages packages;
static char error[DEPLOY_PACKAGES_ERROR_ROOM];

static void setup(void)
{
    test_make_dir(dir, sizeof(dir));
}

static void teardown(void)
{
    deploy_packages_close(&packages);
    test_remove_dir(dir);
}

static void add(const char *name)
{
    char path[400];
    int fd;

    (void)snprintf(path, sizeof(path), "%s/%s", dir, name);
    fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    ck_assert_int_eq(write(fd, name, strlen(name)), (ssize_t)strlen(name));
    ck_assert_int_eq(close(fd), 0);
}

START_TEST(packages_of_one_build_are_opened)
{
    add("quadhsm_0.1.0+git20261220.ab_amd64.deb");
    add("quadhsm-node_0.1.0+git20261220.ab_amd64.deb");
    add("libquadhsm0_0.1.0+git20261220.ab_amd64.deb");
    add("quadhsm_0.1.0+git20261220.ab_amd64.changes");
    add("other_7_amd64.deb");
    ck_assert_int_eq(deploy_packages_open(dir, false, &packages, error), QH_OK);
    ck_assert_str_eq(packages.version, "0.1.0+git20261220.ab");
    ck_assert_uint_eq(packages.count, 3);
    for (unsigned i = 0; i < packages.count; i++) {
        ck_assert_uint_eq(packages.files[i].size, strlen(packages.files[i].name));
    }
}
END_TEST

START_TEST(chaos_package_is_needed_only_on_request)
{
    add("quadhsm_1_amd64.deb");
    add("quadhsm-node_1_amd64.deb");
    add("libquadhsm0_1_amd64.deb");
    add("libquadhsm-dev_1_amd64.deb");
    ck_assert_int_eq(deploy_packages_open(dir, false, &packages, error), QH_OK);
    ck_assert(!deploy_packages_has(&packages, "quadhsm-chaos"));
    deploy_packages_close(&packages);
    ck_assert_int_eq(deploy_packages_open(dir, true, &packages, error), QH_ECONFIG);
    ck_assert_ptr_nonnull(strstr(error, "lacks the package quadhsm-chaos"));
    deploy_packages_close(&packages);
    add("quadhsm-chaos_1_amd64.deb");
    add("quadhsm-gateway_1_amd64.deb");
    ck_assert_int_eq(deploy_packages_open(dir, true, &packages, error), QH_OK);
    ck_assert_uint_eq(packages.count, DEPLOY_PACKAGES_MAX);
    ck_assert(deploy_packages_has(&packages, "quadhsm-chaos"));
}
END_TEST

START_TEST(several_builds_are_refused)
{
    add("quadhsm_1_amd64.deb");
    add("quadhsm-node_1_amd64.deb");
    add("quadhsm_2_amd64.deb");
    ck_assert_int_eq(deploy_packages_open(dir, false, &packages, error), QH_ECONFIG);
    ck_assert_ptr_nonnull(strstr(error, "several builds"));
}
END_TEST

START_TEST(missing_package_and_missing_folder_are_named)
{
    char nowhere[160];

    add("quadhsm_1_amd64.deb");
    ck_assert_int_eq(deploy_packages_open(dir, false, &packages, error), QH_ECONFIG);
    ck_assert_ptr_nonnull(strstr(error, "lacks the package"));
    deploy_packages_close(&packages);
    (void)snprintf(nowhere, sizeof(nowhere), "%s/nowhere", dir);
    ck_assert_int_eq(deploy_packages_open(nowhere, false, &packages, error), QH_ENOTFOUND);
    ck_assert_ptr_nonnull(strstr(error, "does not exist"));
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("deploy_packages");
    TCase *tcase = tcase_create("deploy_packages");

    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, packages_of_one_build_are_opened);
    tcase_add_test(tcase, chaos_package_is_needed_only_on_request);
    tcase_add_test(tcase, several_builds_are_refused);
    tcase_add_test(tcase, missing_package_and_missing_folder_are_named);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
