/* Tests that removed log files are overwritten, and that other files are not. */
#include "raft-glue/disk/scrub.h"

#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "tests/lib/test.h"

#define TEXT "a sealed record"

static char dir[256];

static const char *path_of(const char *name)
{
    static char path[512];

    (void)snprintf(path, sizeof path, "%s/%s", dir, name);
    return path;
}

/* Returns a descriptor that outlives the name. */
static int make_file(const char *name)
{
    int fd = open(path_of(name), O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);

    ck_assert_int_ge(fd, 0);
    ck_assert_int_eq(write(fd, TEXT, sizeof TEXT), sizeof TEXT);
    return fd;
}

static bool has_text(int fd)
{
    char found[sizeof TEXT] = "";

    ck_assert_int_eq(pread(fd, found, sizeof found, 0), sizeof found);
    return strcmp(found, TEXT) == 0;
}

START_TEST(only_removed_files_of_the_log_are_overwritten)
{
    static const char *const names[] = {"snapshot-1-2-3", "0000000000000001-0000000000000009",
                                        "open-1", "metadata1"};
    struct scrub scrub = {.count = 0};
    uv_loop_t loop;
    int fds[4];

    test_make_dir(dir, sizeof dir);
    ck_assert_int_eq(uv_loop_init(&loop), 0);
    for (unsigned i = 0; i < 4; i++) {
        fds[i] = make_file(names[i]);
    }
    scrub_take(&scrub, dir);
    ck_assert_uint_eq(scrub.count, 3);
    ck_assert_int_eq(unlink(path_of(names[0])), 0);
    scrub_run_removed(&scrub, &loop);
    ck_assert_int_eq(uv_run(&loop, UV_RUN_DEFAULT), 0);
    ck_assert(!has_text(fds[0]));
    ck_assert_uint_eq(scrub.count, 2);
    ck_assert_int_eq(unlink(path_of(names[1])), 0);
    ck_assert_int_eq(unlink(path_of(names[3])), 0);
    scrub_run(&scrub, &loop);
    ck_assert_int_eq(uv_run(&loop, UV_RUN_DEFAULT), 0);
    ck_assert(!has_text(fds[0]));
    ck_assert(!has_text(fds[1]));
    ck_assert(has_text(fds[2])); /* it is still there */
    ck_assert(has_text(fds[3]));
    ck_assert_uint_eq(scrub.count, 0);
    for (unsigned i = 0; i < 4; i++) {
        (void)close(fds[i]);
    }
    ck_assert_int_eq(uv_loop_close(&loop), 0);
    test_remove_dir(dir);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("scrub");
    TCase *tcase = tcase_create("scrub");

    tcase_add_test(tcase, only_removed_files_of_the_log_are_overwritten);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
