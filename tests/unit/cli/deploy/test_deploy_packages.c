/* Tests the folder of packages that `quadhsm deploy` installs from. */
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "cli/deploy/packages.h"
#include "cli/deploy/release/checksums.h"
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
        ck_assert_uint_eq(packages.files[i].size, strlen(packages.files[i].file));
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
    ck_assert_uint_eq(packages.count, DEPLOY_CHOICE_MAX);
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

START_TEST(number_of_files_is_limited)
{
    char name[64];

    for (unsigned i = 0; i <= DEPLOY_PACKAGES_MAX; i++) {
        (void)snprintf(name, sizeof(name), "quadhsm-server_1_p%u.deb", i);
        add(name);
        ck_assert_int_eq(deploy_packages_open(dir, false, &packages, error),
                         i < DEPLOY_PACKAGES_MAX ? QH_OK : QH_ELIMIT);
        deploy_packages_close(&packages);
    }
}
END_TEST

START_TEST(other_files_are_no_packages)
{
    static const char *const names[] = {
        "quadhsm-client-1-1.x86_64.rpm", "quadhsm-server-1-1.x86_64.rpm.asc",
        "quadhsm-server__amd64.deb", "quadhsm-server-1-linux-.tar.gz",
        "quadhsm-server_1 2_amd64.deb"};
    struct deploy_package package;

    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        ck_assert_msg(!deploy_packages_parse(names[i], &package), "%s", names[i]);
    }
}
END_TEST

#define NATIVE "quadhsm_1_amd64.deb", "quadhsm-node_1_amd64.deb"
#define DEB "quadhsm-server_1_amd64.deb"
#define DEB_ARM "quadhsm-server_1_arm64.deb"
#define RPM "quadhsm-server-1-1.x86_64.rpm"
#define RPM_ARM "quadhsm-server-1-1.aarch64.rpm"
#define TARBALL "quadhsm-server-1-linux-x86_64.tar.gz"
#define ALL NATIVE, DEB, DEB_ARM, RPM, RPM_ARM, TARBALL
#define APT(system, version)                                                           \
    .id = {system}, .manager = "dpkg", .processor = "x86_64", .architecture = "amd64", \
    .glibc = {version}
#define RED_HAT(machine, version) \
    .id = "rhel", .manager = "rpm", .processor = {machine}, .glibc = {version}

static const struct {
    const char *folder[9];
    struct deploy_system system;
    const char *file, *refusal; /* the first file of the choice, or a part of the refusal */
    bool gateway, chaos;
} choices[] = {
    {{ALL}, {APT("debian", "2.36")}, .file = "quadhsm_1_amd64.deb"},
    {{ALL}, {APT("debian", "2.36"), .format = "deb"}, .file = DEB},
    {{ALL}, {APT("debian", "2.36"), .format = "tarball"}, .file = TARBALL},
    {{ALL}, {"debian", "dpkg", "aarch64", "arm64", .glibc = "2.36"}, .file = DEB_ARM},
    {{ALL}, {APT("ubuntu", "2.39")}, .file = DEB},
    {{NATIVE}, {APT("ubuntu", "2.39")}, .file = "quadhsm_1_amd64.deb"},
    {{ALL}, {RED_HAT("x86_64", "2.34")}, .file = RPM},
    {{ALL}, {RED_HAT("aarch64", "2.34")}, .file = RPM_ARM, .gateway = true},
    {{DEB, TARBALL}, {RED_HAT("x86_64", "2.34")}, .file = TARBALL},
    {{ALL}, {.processor = "x86_64", .glibc = "2.41"}, .file = TARBALL},
    {{NATIVE}, {APT("ubuntu", "2.35")}, .refusal = "needs " DEB},
    {{RPM, TARBALL}, {RED_HAT("aarch64", "2.34")}, .refusal = "needs " RPM_ARM},
    {{ALL}, {RED_HAT("x86_64", "2.33")}, .refusal = "has glibc 2.33"},
    {{ALL}, {.processor = "x86_64"}, .refusal = "has no glibc"},
    {{DEB}, {APT("debian", "2.36"), .format = "debian"}, .refusal = "keeps its kind"},
    {{ALL}, {APT("debian", "2.36")}, .refusal = "needs quadhsm-gateway_1", .gateway = true},
    {{ALL}, {RED_HAT("x86_64", "2.34"), .rival = "quadhsm-client"}, .refusal = "remove it"},
    {{ALL, "quadhsm-chaos_1_amd64.deb"},
     {APT("ubuntu", "2.35")},
     .refusal = "chaos:",
     .chaos = true},
};

START_TEST(host_gets_the_files_that_fit_or_a_reason)
{
    struct deploy_choice choice;

    for (const char *const *name = choices[_i].folder; *name != NULL; name++) {
        add(*name);
    }
    ck_assert_int_eq(deploy_packages_open(dir, choices[_i].chaos, &packages, error), QH_OK);
    choice = deploy_packages_choose(&packages, &choices[_i].system, choices[_i].gateway, error);
    if (choices[_i].file != NULL) {
        ck_assert_str_eq(error, "");
        ck_assert_str_eq(choice.files[0]->file, choices[_i].file);
    } else {
        ck_assert_uint_eq(choice.count, 0);
        ck_assert_msg(strstr(error, choices[_i].refusal) != NULL, "%s", error);
    }
}
END_TEST

START_TEST(write_after_the_check_does_not_reach_the_hosts)
{
    char list[400], content[100] = "";
    struct text refusal = text_begin(error, sizeof error, "");
    struct deploy_package *package = &packages.files[0];
    struct sums_hash hash;
    char path[400];

    add(TARBALL);
    ck_assert_int_eq(deploy_packages_open(dir, false, &packages, error), QH_OK);
    ck_assert(sums_hash_file(package->fd, &hash));
    (void)snprintf(list, sizeof list, "%s *server/" TARBALL, hash.hex);
    ck_assert(!checksums_have(text_bytes(list), &hash, &TARBALL[1]));
    ck_assert_int_eq(
        checksums_check(text_bytes(list), package->file, &package->fd, &package->size, &refusal),
        QH_OK);
    (void)snprintf(path, sizeof path, "%s/" TARBALL, dir);
    ck_assert_int_eq(truncate(path, 3), 0);
    ck_assert_int_eq(pread(package->fd, content, sizeof content, 0), (ssize_t)package->size);
    ck_assert_str_eq(content, TARBALL);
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
    tcase_add_test(tcase, number_of_files_is_limited);
    tcase_add_test(tcase, other_files_are_no_packages);
    tcase_add_test(tcase, write_after_the_check_does_not_reach_the_hosts);
    tcase_add_loop_test(tcase, host_gets_the_files_that_fit_or_a_reason, 0,
                        sizeof(choices) / sizeof(choices[0]));
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
