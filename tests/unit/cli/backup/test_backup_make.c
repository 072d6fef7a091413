/* Tests the names of backups in a folder, which are used to find and remove older backups. */
#include "cli/backup/keep.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "cli/term/newfile.h"
#include "tests/lib/test.h"

START_TEST(a_backup_is_named_after_cluster_and_time)
{
    char name[BACKUP_KEEP_NAME_ROOM];

    backup_keep_name("test", 1797731999, name);
    ck_assert_str_eq(name, "test-20261220T015959Z.qhbackup");
    ck_assert(backup_keep_is_name(name, "test"));
    ck_assert(!backup_keep_is_name(name, "tes"));
    ck_assert(!backup_keep_is_name(name, "test-2"));
    backup_keep_name("a/b ..\"c", 0, name);
    ck_assert_str_eq(name, "a_b____c-19700101T000000Z.qhbackup");
    ck_assert(backup_keep_is_name(name, "a/b ..\"c"));
}
END_TEST

/* --keep must never remove these files. */
START_TEST(other_files_are_no_backups)
{
    ck_assert(!backup_keep_is_name("test", "test"));
    ck_assert(!backup_keep_is_name("test.qhbackup", "test"));
    ck_assert(!backup_keep_is_name("test-20261220T015959Z.qhbackup.gpg", "test"));
    ck_assert(!backup_keep_is_name("test-20261220T01595xZ.qhbackup", "test"));
    ck_assert(!backup_keep_is_name("test-2-20261220T015959Z.qhbackup", "test"));
    ck_assert(!backup_keep_is_name("", ""));
}
END_TEST

static char dir[128], path[200];
static struct output output;

static void setup(void)
{
    test_make_dir(dir, sizeof dir);
    (void)snprintf(path, sizeof path, "%s/new", dir);
    output_init(&output, false);
}

static void teardown(void)
{
    test_remove_dir(dir);
}

START_TEST(a_file_appears_when_it_is_whole)
{
    struct bytes content = {(const uint8_t *)"content", 7};
    struct staged file;
    struct stat status;

    ck_assert_int_eq(outfile_new_begin(&file, &output, path), EXIT_DONE);
    ck_assert_int_eq(outfile_new_write(&file, &output, content), EXIT_DONE);
    ck_assert_int_ne(access(path, F_OK), 0);
    ck_assert_int_eq(outfile_new_commit(&file, &output), EXIT_DONE);
    staged_close(&file);
    ck_assert_int_eq(stat(path, &status), 0);
    ck_assert_int_eq(status.st_size, 7);
    ck_assert_int_eq(status.st_mode & 0777, 0600);
}
END_TEST

START_TEST(nothing_is_left_without_a_commit_and_nothing_is_overwritten)
{
    struct bytes content = {(const uint8_t *)"content", 7};
    struct staged file;
    struct stat status;
    int fd;

    ck_assert_int_eq(outfile_new_begin(&file, &output, path), EXIT_DONE);
    ck_assert_int_eq(outfile_new_write(&file, &output, content), EXIT_DONE);
    staged_close(&file);
    ck_assert_int_ne(access(path, F_OK), 0);

    ck_assert_int_eq(outfile_new_begin(&file, &output, path), EXIT_DONE);
    ck_assert_int_eq(outfile_new_write(&file, &output, content), EXIT_DONE);
    fd = open(path, O_WRONLY | O_CREAT | O_EXCL, 0600); /* somebody else's */
    ck_assert_int_ge(fd, 0);
    (void)close(fd);
    ck_assert_int_eq(outfile_new_commit(&file, &output), EXIT_FAILED);
    staged_close(&file);
    ck_assert_int_eq(stat(path, &status), 0);
    ck_assert_int_eq(status.st_size, 0);
    ck_assert_int_eq(outfile_new_begin(&file, &output, "/nonexistent/new"), EXIT_FAILED);
    staged_close(&file);
}
END_TEST

/* ---- systems that lack something; these functions replace those of the C library ---- */

enum { NO_PROC = 1, NO_LINKS = 2, NO_NOREPLACE = 4, LACKS = 8 };
static int lacks;

static int call_unless(int lack, int errnum)
{
    errno = errnum;
    return (lacks & lack) != 0 ? -1 : 0;
}

int access(const char *name, int type)
{
    return strncmp(name, "/proc/", 6) == 0 && call_unless(NO_PROC, ENOENT) != 0
               ? -1
               : faccessat(AT_FDCWD, name, type, 0);
}

int linkat(int fromfd, const char *from, int tofd, const char *to, int flags)
{
    return call_unless(NO_LINKS, EPERM) != 0 ||
                   (strncmp(from, "/proc/", 6) == 0 && call_unless(NO_PROC, ENOENT) != 0)
               ? -1
               : (int)syscall(SYS_linkat, fromfd, from, tofd, to, flags);
}

int link(const char *from, const char *to)
{
    return linkat(AT_FDCWD, from, AT_FDCWD, to, 0);
}

int renameat2(int oldfd, const char *old, int newfd, const char *new, unsigned int flags)
{
    return call_unless(NO_NOREPLACE, EINVAL) != 0
               ? -1
               : (int)syscall(SYS_renameat2, oldfd, old, newfd, new, flags);
}

START_TEST(a_file_is_written_once_whatever_the_system_lacks)
{
    static const char *const contents[] = {"first", "the second"};
    char pattern[sizeof path + 1];
    struct stat status;
    glob_t found;

    lacks = _i;
    for (unsigned i = 0; i < 2; i++) {
        struct bytes content = {(const uint8_t *)contents[i], strlen(contents[i])};
        struct staged file;

        ck_assert_int_eq(outfile_new_begin(&file, &output, path), EXIT_DONE);
        ck_assert_int_eq(outfile_new_write(&file, &output, content), EXIT_DONE);
        ck_assert_int_eq(outfile_new_commit(&file, &output), i == 0 ? EXIT_DONE : EXIT_FAILED);
        staged_close(&file);
    }
    lacks = 0;
    ck_assert_int_eq(stat(path, &status), 0);
    ck_assert_int_eq(status.st_size, 5);
    ck_assert_int_eq(status.st_mode & 0777, 0600);
    (void)snprintf(pattern, sizeof pattern, "%s*", path);
    ck_assert_int_eq(glob(pattern, 0, NULL, &found), 0);
    ck_assert_uint_eq(found.gl_pathc, 1);
    globfree(&found);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("backup_make");
    TCase *tcase = tcase_create("backup_make");

    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, a_backup_is_named_after_cluster_and_time);
    tcase_add_test(tcase, other_files_are_no_backups);
    tcase_add_test(tcase, a_file_appears_when_it_is_whole);
    tcase_add_test(tcase, nothing_is_left_without_a_commit_and_nothing_is_overwritten);
    tcase_add_loop_test(tcase, a_file_is_written_once_whatever_the_system_lacks, 0, LACKS);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
