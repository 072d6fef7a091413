/* Tests the permissions of the data directory, its lock, and disks that cannot be written. */
#include <fcntl.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "raft-glue/disk/datadir.h"
#include "tests/lib/errors.h"
#include "tests/lib/test.h"

static char base_dir[128];
static char dir[200];
static char raft_dir[300];

static void setup(void)
{
    test_make_dir(base_dir, sizeof(base_dir));
    (void)snprintf(dir, sizeof(dir), "%s/node", base_dir);
    (void)snprintf(raft_dir, sizeof(raft_dir), "%s/raft", dir);
    ck_assert_int_eq(mkdir(dir, 0700), 0);
    ck_assert_int_eq(mkdir(raft_dir, 0700), 0);
    errors_watch();
}

static void teardown(void)
{
    test_remove_dir(base_dir);
}

/* Root passes every permission check, so switch to another user. */
static uid_t drop_root(void)
{
    uid_t before = geteuid();

    if (before == 0) {
        ck_assert_int_eq(chown(base_dir, 65534, 65534), 0);
        ck_assert_int_eq(chown(dir, 65534, 65534), 0);
        ck_assert_int_eq(chown(raft_dir, 65534, 65534), 0);
        ck_assert_int_eq(seteuid(65534), 0);
    }
    return before;
}

START_TEST(a_directory_that_cannot_be_written_is_refused)
{
    uid_t before;

    before = drop_root();
    ck_assert_int_eq(datadir_check(dir, false), QH_OK);
    ck_assert_int_eq(chmod(raft_dir, 0500), 0);
    errors_forget();
    ck_assert_int_eq(datadir_check(dir, false), QH_EPERM);
    ck_assert_uint_eq(errors_count(), 1);
    ck_assert_int_eq(chmod(raft_dir, 0), 0);
    ck_assert_int_eq(datadir_check(dir, false), QH_EPERM);
    ck_assert_uint_eq(errors_count(), 2);
    ck_assert_int_eq(chmod(raft_dir, 0700), 0);
    ck_assert_int_eq(seteuid(before), 0);
}
END_TEST

/* Mount a small file system on DIR/raft that only this process sees. False where that is not
 * allowed. */
static bool mount_small(const char *options)
{
    if (unshare(CLONE_NEWNS) != 0 || mount("none", "/", NULL, MS_REC | MS_PRIVATE, NULL) != 0) {
        return false;
    }
    return mount("tmpfs", raft_dir, "tmpfs", 0, options) == 0;
}

/* The file takes all space that is left. */
static void make_file(const char *name)
{
    static const uint8_t zeroes[4096];
    char path[340];
    int fd;

    (void)snprintf(path, sizeof(path), "%s/%s", raft_dir, name);
    fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    ck_assert_int_ge(fd, 0);
    while (write(fd, zeroes, sizeof zeroes) > 0) {
    }
    (void)close(fd);
}

static enum disk_fault fault_of_a_start(void)
{
    struct datadir_summary summary;

    ck_assert_int_eq(datadir_check_summary(dir, false, &summary), QH_OK);
    return summary.fault;
}

START_TEST(a_full_or_read_only_disk_stops_only_the_offline_tools)
{
    if (geteuid() != 0 || !mount_small("size=1m")) {
        (void)puts("skipped: root is needed"); /* for a file system of its own */
        return;
    }
    errors_forget();
    make_file("open-1"); /* allocated ahead, and never used */
    ck_assert_int_eq(datadir_check(dir, false), QH_ENOSPACE);
    ck_assert_uint_eq(errors_count(), 1);
    ck_assert_int_eq(fault_of_a_start(), DISK_FAULT_NONE);
    make_file("tmp-one");
    ck_assert_int_eq(fault_of_a_start(), DISK_FAULT_FULL);
    ck_assert_int_eq(mount(NULL, raft_dir, NULL, MS_REMOUNT | MS_RDONLY, NULL), 0);
    ck_assert_int_eq(fault_of_a_start(), DISK_FAULT_READ_ONLY);
    ck_assert_int_eq(datadir_check(dir, false), QH_EIO);
    ck_assert_uint_eq(errors_count(), 2);
    ck_assert_int_eq(umount(raft_dir), 0);
}
END_TEST

START_TEST(the_lock_also_holds_on_a_read_only_disk)
{
    int fd, again;

    if (geteuid() != 0 || !mount_small("size=1m")) {
        (void)puts("skipped: root is needed");
        return;
    }
    ck_assert_int_eq(datadir_lock(raft_dir, &fd), QH_OK);
    (void)close(fd);
    ck_assert_int_eq(mount(NULL, raft_dir, NULL, MS_REMOUNT | MS_RDONLY, NULL), 0);
    ck_assert_int_eq(datadir_lock(raft_dir, &fd), QH_OK);
    ck_assert_int_eq(datadir_lock(raft_dir, &again), QH_EBUSY);
    ck_assert_int_eq(mount(NULL, raft_dir, NULL, MS_REMOUNT, NULL), 0);
    ck_assert_int_eq(datadir_lock(raft_dir, &again), QH_EBUSY);
    (void)close(fd);
    ck_assert_int_eq(umount(raft_dir), 0);
}
END_TEST

START_TEST(one_process_at_a_time_holds_the_lock)
{
    char expected[40];
    int status;
    pid_t child;
    int fds[2];
    int again;
    int fd;

    ck_assert_int_eq(datadir_lock("/nonexistent", &fd), QH_ENOTFOUND);
    ck_assert_int_eq(datadir_lock(dir, &fd), QH_OK);
    (void)snprintf(expected, sizeof(expected), "pid=%ld", (long)getpid());
    errors_forget();
    ck_assert_int_eq(datadir_lock(dir, &again), QH_EBUSY); /* not even this process twice */
    ck_assert_uint_eq(errors_count(), 1);
    ck_assert_ptr_nonnull(strstr(errors_last(), expected));
    (void)close(fd);
    ck_assert_int_eq(pipe(fds), 0);
    child = fork();
    if (child == 0) {
        bool locked = datadir_lock(dir, &fd) == QH_OK && write(fds[1], "x", 1) == 1;

        (void)pause();
        _exit(locked ? 0 : 1);
    }
    ck_assert_int_eq(read(fds[0], expected, 1), 1);
    ck_assert_int_eq(datadir_lock(dir, &fd), QH_EBUSY);
    ck_assert_int_eq(kill(child, SIGKILL), 0);
    ck_assert_int_eq(waitpid(child, &status, 0), child);
    ck_assert_int_eq(datadir_lock(dir, &fd), QH_OK); /* the kernel released it */
    (void)close(fd);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("datadir_access");
    TCase *tcase = tcase_create("datadir_access");

    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, a_directory_that_cannot_be_written_is_refused);
    tcase_add_test(tcase, a_full_or_read_only_disk_stops_only_the_offline_tools);
    tcase_add_test(tcase, the_lock_also_holds_on_a_read_only_disk);
    tcase_add_test(tcase, one_process_at_a_time_holds_the_lock);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
