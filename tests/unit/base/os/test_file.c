/* Tests whole files, on a real folder and with real pipes. */
#include "base/os/file.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/os/staged.h"
#include "tests/lib/test.h"

#define PIPED_SIZE (1u << 20) /* more than a pipe holds */

static char dir[256];

static void setup(void)
{
    test_make_dir(dir, sizeof dir);
    ck_assert_int_eq(chdir(dir), 0);
    (void)umask(022);
}

static void teardown(void)
{
    test_remove_dir(dir);
}

static struct bytes text(const char *chars)
{
    return (struct bytes){(const uint8_t *)chars, strlen(chars)};
}

static void expect_content(const char *path, struct bytes expected)
{
    struct buffer content;

    ck_assert_int_eq(file_read(path, expected.size, &content), QH_OK);
    ck_assert_int_eq(bytes_compare(buffer_bytes(content), expected), 0);
    buffer_free(&content);
}

static unsigned mode_of(const char *path)
{
    struct stat info;

    ck_assert_int_eq(stat(path, &info), 0);
    return info.st_mode & 07777;
}

static const char *temporary_of(const char *path)
{
    static char name[64];

    (void)snprintf(name, sizeof name, "%s.%ld", path, (long)getpid());
    return name;
}

START_TEST(read_takes_the_limit_and_refuses_one_byte_more)
{
    struct buffer content = {0};

    ck_assert_int_eq(file_create("a", 0600, text("12345")), QH_OK);
    expect_content("a", text("12345"));
    ck_assert_int_eq(file_read("a", 4, &content), QH_ELIMIT);
    ck_assert_int_eq(errno, EFBIG);
    ck_assert_ptr_null(content.base);
    ck_assert_int_eq(file_create("empty", 0600, text("")), QH_OK);
    expect_content("empty", text(""));
}
END_TEST

START_TEST(read_follows_a_link_and_refuses_what_is_no_file)
{
    struct buffer content;

    ck_assert_int_eq(symlink("a", "link"), 0);
    ck_assert_int_eq(file_read("link", 9, &content), QH_ENOTFOUND);
    ck_assert_int_eq(errno, ENOENT);
    ck_assert_int_eq(file_create("a", 0600, text("x")), QH_OK);
    expect_content("link", text("x"));
    ck_assert_int_eq(mkfifo("pipe", 0600), 0);
    ck_assert_int_eq(file_read("pipe", 9, &content), QH_ESYSTEM);
    ck_assert_int_eq(file_read(".", 9, &content), QH_ESYSTEM);
    ck_assert_int_eq(errno, EISDIR);
}
END_TEST

START_TEST(read_into_stops_at_its_room_or_at_the_end)
{
    char room[8] = "-------";
    size_t size;

    ck_assert_int_eq(file_create("a", 0600, text("12345")), QH_OK);
    ck_assert_int_eq(file_read_into("a", room, 4, &size), QH_OK);
    ck_assert_uint_eq(size, 4);
    ck_assert_str_eq(room, "1234---");
    ck_assert_int_eq(file_read_into("a", room, 6, &size), QH_OK);
    ck_assert_uint_eq(size, 5);
    ck_assert_int_eq(file_read_into(".", room, 6, &size), QH_ESYSTEM);
    ck_assert_int_eq(errno, EISDIR);
}
END_TEST

START_TEST(read_line_returns_the_first_line_or_an_empty_string)
{
    char line[8];

    ck_assert_int_eq(file_create("a", 0600, text("one\ntwo\n")), QH_OK);
    ck_assert(file_read_line("a", line, sizeof line));
    ck_assert_str_eq(line, "one");
    ck_assert(file_read_line("a", line, 3));
    ck_assert_str_eq(line, "on");
    ck_assert(!file_read_line("missing", line, sizeof line));
    ck_assert_str_eq(line, "");
    ck_assert(!file_read_line("/dev/null", line, sizeof line));
}
END_TEST

START_TEST(both_ends_of_a_non_blocking_pipe_wait)
{
    static uint8_t sent[PIPED_SIZE], received[PIPED_SIZE + 1];
    int ends[2], status;
    size_t size;
    pid_t writer;

    for (size_t i = 0; i < sizeof sent; i++) {
        sent[i] = (uint8_t)(i % 251);
    }
    ck_assert_int_eq(pipe2(ends, O_NONBLOCK), 0);
    writer = fork();
    if (writer == 0) {
        _exit(file_write_all(ends[1], (struct bytes){sent, sizeof sent}) == QH_OK ? 0 : 1);
    }
    (void)close(ends[1]);
    ck_assert_int_eq(file_read_full(ends[0], received, sizeof received, &size), QH_OK);
    ck_assert_uint_eq(size, sizeof sent);
    ck_assert_int_eq(memcmp(received, sent, size), 0);
    ck_assert_int_eq(waitpid(writer, &status, 0), writer);
    ck_assert_int_eq(status, 0);
}
END_TEST

START_TEST(write_all_reports_a_full_disk)
{
    ck_assert_int_eq(file_write_all(open("/dev/full", O_WRONLY), text("x")), QH_ENOSPACE);
    ck_assert_int_eq(errno, ENOSPC);
}
END_TEST

START_TEST(write_at_and_overwrite_change_only_their_bytes)
{
    ck_assert_int_eq(file_create("a", 0600, text("12345")), QH_OK);
    ck_assert_int_eq(file_write_at(open("a", O_WRONLY), text("x"), 4), QH_OK);
    ck_assert_int_eq(file_write_at(open("a", O_RDONLY), text("y"), 4), QH_ESYSTEM);
    ck_assert_int_eq(file_overwrite(open("a", O_WRONLY), 3), QH_OK);
    expect_content("a", (struct bytes){(const uint8_t[]){0, 0, 0, '4', 'x'}, 5});
}
END_TEST

START_TEST(create_refuses_a_taken_name_and_a_link)
{
    ck_assert_int_eq(file_create("a", 0400, text("first")), QH_OK);
    ck_assert_uint_eq(mode_of("a"), 0400);
    ck_assert_int_eq(file_create("a", 0400, text("second")), QH_EEXIST);
    expect_content("a", text("first"));
    ck_assert_int_eq(symlink("target", "link"), 0);
    ck_assert_int_eq(file_create("link", 0400, text("x")), QH_EEXIST);
    ck_assert(!file_exists("target"));
}
END_TEST

START_TEST(replace_is_private_and_ignores_an_old_temporary_file)
{
    ck_assert_int_eq(file_create("a", 0644, text("old")), QH_OK);
    ck_assert_int_eq(file_create("other", 0644, text("other")), QH_OK);
    ck_assert_int_eq(symlink("other", temporary_of("a")), 0);
    ck_assert_int_eq(file_replace("a", text("new")), QH_OK);
    expect_content("a", text("new"));
    expect_content("other", text("other"));
    ck_assert_uint_eq(mode_of("a"), 0600);
    ck_assert(!file_exists(temporary_of("a")));
}
END_TEST

START_TEST(a_failed_replace_leaves_only_the_old_file)
{
    struct rlimit before, small;
    enum qh_err err;
    int errnum;

    ck_assert_int_eq(file_create("a", 0600, text("old")), QH_OK);
    ck_assert_int_eq(getrlimit(RLIMIT_FSIZE, &before), 0);
    small = (struct rlimit){4, before.rlim_max};
    (void)signal(SIGXFSZ, SIG_IGN);
    /* Check writes to a file at each assertion, so there is none under the limit. */
    (void)setrlimit(RLIMIT_FSIZE, &small);
    err = file_replace("a", text("12345"));
    errnum = errno;
    (void)setrlimit(RLIMIT_FSIZE, &before);
    ck_assert_int_eq(err, QH_ESYSTEM);
    ck_assert_int_eq(errnum, EFBIG);
    expect_content("a", text("old"));
    ck_assert(!file_exists(temporary_of("a")));
}
END_TEST

START_TEST(rewrite_keeps_the_mode_the_owner_and_a_link)
{
    uid_t owner = geteuid() == 0 ? 12345 : geteuid();
    struct stat info;

    ck_assert_int_eq(file_rewrite("a", text("new")), QH_ENOTFOUND);
    ck_assert_int_eq(file_create("a", 0640, text("old")), QH_OK);
    if (chown("a", owner, (gid_t)-1) != 0) {
        owner = geteuid(); /* root of a user namespace has no other users */
    }
    if (owner == geteuid()) {
        (void)puts("skipped: root is needed");
    }
    ck_assert_int_eq(symlink("a", "link"), 0);
    ck_assert_int_eq(file_rewrite("link", text("new")), QH_OK);
    expect_content("a", text("new"));
    ck_assert_uint_eq(mode_of("a"), 0640);
    ck_assert_int_eq(stat("a", &info), 0);
    ck_assert_uint_eq(info.st_uid, owner);
}
END_TEST

static uid_t owner_of(const char *path)
{
    struct stat info;

    ck_assert_int_eq(lstat(path, &info), 0);
    return info.st_uid;
}

START_TEST(replace_by_root_keeps_the_owner_of_the_file_or_its_folder)
{
    ck_assert_int_eq(file_create("a", 0644, text("old")), QH_OK);
    if (geteuid() != 0 || chown("a", 12345, 12345) != 0) {
        (void)puts("skipped: root is needed");
        return;
    }
    ck_assert_int_eq(file_replace("a", text("new")), QH_OK);
    ck_assert_uint_eq(owner_of("a"), 12345);
    ck_assert_uint_eq(mode_of("a"), 0600);
    ck_assert_int_eq(symlink("a", "link"), 0);
    ck_assert_int_eq(file_replace("link", text("new")), QH_OK);
    ck_assert_uint_eq(owner_of("link"), 0);

    ck_assert_int_eq(mkdir("app", 0700), 0);
    ck_assert_int_eq(chown("app", 12346, 12346), 0);
    file_make_folder("app/cache/b");
    ck_assert_int_eq(file_replace("app/cache/b", text("new")), QH_OK);
    ck_assert_uint_eq(owner_of("app/cache"), 12346);
    ck_assert_uint_eq(owner_of("app/cache/b"), 12346);

    ck_assert_int_eq(chmod("app/cache", 01770), 0);
    ck_assert_int_eq(chown("app/cache/b", 12347, 12347), 0);
    ck_assert_int_eq(file_replace("app/cache/b", text("newer")), QH_OK);
    ck_assert_uint_eq(owner_of("app/cache/b"), 12347);
    ck_assert_int_eq(chmod("app/cache", 01777), 0);
    ck_assert_int_eq(file_replace("app/cache/b", text("newer")), QH_OK);
    ck_assert_uint_eq(owner_of("app/cache/b"), 12346);
}
END_TEST

START_TEST(anothers_file_in_a_sticky_folder_is_refused_before_the_work)
{
    struct staged file;

    ck_assert_int_eq(file_create("theirs", 0666, text("old")), QH_OK);
    ck_assert_int_eq(chmod(".", 01777), 0);
    if (geteuid() != 0 || seteuid(12345) != 0) {
        (void)puts("skipped: root is needed");
        return;
    }
    ck_assert_int_eq(staged_begin(&file, "theirs", 0600), EEXIST);
    staged_close(&file);
    ck_assert_int_eq(staged_begin(&file, "mine", 0600), 0);
    staged_close(&file);
    ck_assert_int_eq(seteuid(0), 0);
}
END_TEST

START_TEST(of_own_links_only_a_loop_counts_as_foreign)
{
    ck_assert_int_eq(mkdir("own", 0700), 0);
    ck_assert_int_eq(symlink("own", "near"), 0);
    ck_assert(!file_is_foreign("near//../near/."));
    ck_assert_int_eq(symlink(".", "l"), 0);
    ck_assert(!file_is_foreign("l/l/l/l/l/l/l/l/l/l/own"));
    ck_assert_int_eq(symlink("loop/loop/loop", "loop"), 0);
    ck_assert(file_is_foreign("loop"));
}
END_TEST

START_TEST(the_first_foreign_name_of_a_path_is_named)
{
    static const char *const paths[] = {"shared/link", "shared//link/", "shared/link/../own",
                                        "mine", "mine/."};
    char part[64];

    ck_assert_int_eq(mkdir("own", 0700), 0);
    ck_assert_int_eq(mkdir("shared", 0700), 0);
    ck_assert_int_eq(chmod("shared", 01777), 0);
    ck_assert_int_eq(symlink("../own", "shared/link"), 0);
    ck_assert_int_eq(symlink("shared/link", "mine"), 0);
    ck_assert(!file_is_foreign("mine/absent"));
    ck_assert(file_is_foreign("shared/absent"));
    if (lchown("shared/link", 12345, 12345) != 0) {
        (void)puts("skipped: root is needed");
        return;
    }
    for (size_t i = 0; i < sizeof paths / sizeof paths[0]; i++) {
        ck_assert(file_find_foreign(paths[i], part, sizeof part));
        ck_assert_str_eq(part, "shared/link");
    }
}
END_TEST

START_TEST(a_path_may_have_as_many_links_as_the_kernel_follows)
{
    char path[128] = "";

    ck_assert_int_eq(symlink(".", "l"), 0);
    for (unsigned links = 1; links <= 41; links++) {
        memcpy(path + strlen(path), "l/", sizeof "l/");
        ck_assert(file_is_foreign(path) == (links > 40));
    }
}
END_TEST

START_TEST(a_stamp_shows_each_change_once)
{
    struct file_stamp stamp = {0};

    ck_assert(!file_has_changed("a", &stamp));
    ck_assert_int_eq(file_create("a", 0600, text("x")), QH_OK);
    ck_assert(file_has_changed("a", &stamp));
    ck_assert(!file_has_changed("a", &stamp));
    ck_assert_int_eq(file_replace("a", text("x")), QH_OK);
    ck_assert(file_has_changed("a", &stamp));
    ck_assert_int_eq(utimensat(AT_FDCWD, "a", (struct timespec[]){{1, 0}, {1, 0}}, 0), 0);
    ck_assert(file_has_changed("a", &stamp));
}
END_TEST

START_TEST(the_folder_of_a_file_is_named_and_made)
{
    static const char *const cases[][2] = {{"a", "."}, {"/a", "/"}, {"a/b/c", "a/b"}};

    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        char *folder = file_folder(cases[i][0]);

        ck_assert_str_eq(folder, cases[i][1]);
        ck_assert_int_eq(file_is_absolute(cases[i][0]), i == 1);
        free(folder);
    }
    file_make_folder("a/b/c");
    ck_assert(!file_exists("a"));
    file_make_folder("a/b");
    ck_assert_uint_eq(mode_of("a") & 0777, 0700);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("file");
    TCase *tcase = tcase_create("file");

    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_set_timeout(tcase, 60);
    tcase_add_test(tcase, read_takes_the_limit_and_refuses_one_byte_more);
    tcase_add_test(tcase, read_follows_a_link_and_refuses_what_is_no_file);
    tcase_add_test(tcase, read_into_stops_at_its_room_or_at_the_end);
    tcase_add_test(tcase, read_line_returns_the_first_line_or_an_empty_string);
    tcase_add_test(tcase, both_ends_of_a_non_blocking_pipe_wait);
    tcase_add_test(tcase, write_all_reports_a_full_disk);
    tcase_add_test(tcase, write_at_and_overwrite_change_only_their_bytes);
    tcase_add_test(tcase, create_refuses_a_taken_name_and_a_link);
    tcase_add_test(tcase, replace_is_private_and_ignores_an_old_temporary_file);
    tcase_add_test(tcase, a_failed_replace_leaves_only_the_old_file);
    tcase_add_test(tcase, replace_by_root_keeps_the_owner_of_the_file_or_its_folder);
    tcase_add_test(tcase, rewrite_keeps_the_mode_the_owner_and_a_link);
    tcase_add_test(tcase, anothers_file_in_a_sticky_folder_is_refused_before_the_work);
    tcase_add_test(tcase, the_first_foreign_name_of_a_path_is_named);
    tcase_add_test(tcase, a_path_may_have_as_many_links_as_the_kernel_follows);
    tcase_add_test(tcase, of_own_links_only_a_loop_counts_as_foreign);
    tcase_add_test(tcase, a_stamp_shows_each_change_once);
    tcase_add_test(tcase, the_folder_of_a_file_is_named_and_made);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
