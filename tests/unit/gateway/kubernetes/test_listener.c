/* Tests the mode of the socket's file, and which files a listener replaces and removes. */
#include "gateway/kubernetes/listener.h"

#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "config/gateway_config.h"
#include "tests/lib/test.h"

static char dir[256];
static struct listener first, second;
static const char *detail;

static void setup(void)
{
    test_make_dir(dir, sizeof dir);
    ck_assert_int_eq(chdir(dir), 0);
}

static void teardown(void)
{
    test_remove_dir(dir);
}

static mode_t mode_of(const char *path)
{
    struct stat status;

    return lstat(path, &status) == 0 ? status.st_mode : 0;
}

START_TEST(the_mode_does_not_depend_on_the_umask)
{
    (void)umask(0);
    ck_assert_int_eq(listener_open("s", false, &first, &detail), QH_OK);
    ck_assert_uint_eq(mode_of("s"), S_IFSOCK | 0600);
    listener_close(&first);
    ck_assert_uint_eq(mode_of("s"), 0);
    (void)umask(077);
    ck_assert_int_eq(listener_open("s", true, &first, &detail), QH_OK);
    ck_assert_uint_eq(mode_of("s"), S_IFSOCK | 0660);
}
END_TEST

START_TEST(only_a_stale_socket_is_replaced)
{
    ck_assert_int_eq(listener_open("s", false, &first, &detail), QH_OK);
    ck_assert_int_eq(listener_open("s", false, &second, &detail), QH_EEXIST);
    ck_assert_ptr_nonnull(strstr(detail, "another program listens"));
    ck_assert_int_eq(close(first.fd), 0);
    ck_assert_int_eq(symlink("s", "link"), 0);
    ck_assert_int_eq(listener_open("link", false, &second, &detail), QH_EEXIST);
    ck_assert(S_ISLNK(mode_of("link")));
    ck_assert_int_eq(listener_open("s", false, &second, &detail), QH_OK);
}
END_TEST

START_TEST(closing_leaves_the_socket_of_a_successor)
{
    ck_assert_int_eq(listener_open("s", false, &first, &detail), QH_OK);
    ck_assert_int_eq(unlink("s"), 0);
    ck_assert_int_eq(listener_open("s", false, &second, &detail), QH_OK);
    listener_close(&first);
    ck_assert(S_ISSOCK(mode_of("s")));
}
END_TEST

START_TEST(a_path_has_a_limit_and_needs_its_folder)
{
    char path[GATEWAY_SOCKET_LENGTH_MAX + 2] = "";

    memset(path, 'p', GATEWAY_SOCKET_LENGTH_MAX);
    ck_assert_int_eq(listener_open(path, false, &first, &detail), QH_OK);
    listener_close(&first);
    path[GATEWAY_SOCKET_LENGTH_MAX] = 'p';
    ck_assert_int_eq(listener_open(path, false, &first, &detail), QH_EINVAL);
    ck_assert_int_eq(listener_open("missing/s", false, &first, &detail), QH_ESYSTEM);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("listener");
    TCase *tcase = tcase_create("file");

    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, the_mode_does_not_depend_on_the_umask);
    tcase_add_test(tcase, only_a_stale_socket_is_replaced);
    tcase_add_test(tcase, closing_leaves_the_socket_of_a_successor);
    tcase_add_test(tcase, a_path_has_a_limit_and_needs_its_folder);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
