/* Tests of src/cli/login/ticket_file.c: where the tickets are, who can read them, and damage. */
#include "cli/login/ticket_file.h"

#include <check.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/os/folder.h"
#include "cli/login/kept.h"
#include "tests/lib/test.h"

static char dir[128], logins[192], fallback[192];
static struct ticket_folder folder;

static void set_up(void)
{
    test_make_dir(dir, sizeof(dir));
    (void)snprintf(logins, sizeof(logins), "%s/quadhsm-logins", dir);
    (void)snprintf(fallback, sizeof(fallback), "%s/quadhsm-logins-%lu", dir,
                   (unsigned long)geteuid());
    ck_assert_int_eq(setenv("XDG_RUNTIME_DIR", dir, 1), 0);
    ck_assert_int_eq(setenv("TMPDIR", dir, 1), 0);
    folder.fd = -1;
}

static void tear_down(void)
{
    ticket_folder_close(&folder);
    ck_assert_int_eq(unsetenv("TMPDIR"), 0);
    test_remove_dir(dir);
}

/* The names and the ticket have their largest sizes. */
static struct ticket_file file_of(uint8_t owner, uint8_t partition, Quadhsm__Role role)
{
    struct ticket_file file = {.role = role,
                               .ends_unix_ms = 1000,
                               .accepted_until_unix_ms = 2000,
                               .ticket_size = CLIENT_TICKET_ROOM};

    memset(file.owner, owner, sizeof(file.owner));
    memset(file.partition, partition, sizeof(file.partition));
    memset(file.partition_name, 'a' + partition % 26, PARTITION_NAME_LENGTH_MAX);
    memset(file.user, 'u', USER_NAME_LENGTH_MAX);
    memset(file.ticket, 't', sizeof(file.ticket));
    return file;
}

static void store(uint8_t owner, uint8_t partition, Quadhsm__Role role)
{
    struct ticket_file file = file_of(owner, partition, role);

    ck_assert_int_eq(ticket_file_write(&folder, &file), QH_OK);
}

static enum qh_err read_back(uint8_t owner, uint8_t partition, Quadhsm__Role role)
{
    struct ticket_file file = file_of(owner, partition, role);

    return ticket_file_read(&folder, &file);
}

static enum qh_err note_name(void *data, int dir_fd, const char *name)
{
    (void)dir_fd;
    (void)snprintf(data, NAME_MAX + 1, "%s", name);
    return QH_OK;
}

static void refuses(const char *fault)
{
    for (int create = 0; create < 2; create++) {
        ck_assert_int_eq(ticket_folder_open(create == 1, &folder), QH_EPERM);
        ck_assert_str_eq(folder.fault, fault);
        ck_assert_int_eq(folder.fd, -1);
    }
}

START_TEST(a_ticket_is_private_whatever_the_umask_is)
{
    struct ticket_file file = file_of(1, 2, QUADHSM__ROLE__ROLE_CO), read = file;
    char name[NAME_MAX + 1];
    struct stat status;
    mode_t before = umask(0);

    ck_assert_int_eq(ticket_folder_open(false, &folder), QH_ENOTFOUND);
    ck_assert_int_ne(access(logins, F_OK), 0);
    ck_assert_int_eq(ticket_folder_open(true, &folder), QH_OK);
    ck_assert_str_eq(folder.path, logins);
    ck_assert(!folder.temporary);
    ck_assert_int_eq(ticket_file_write(&folder, &file), QH_OK);
    (void)umask(before);
    ck_assert_int_eq(stat(logins, &status), 0);
    ck_assert_uint_eq(status.st_mode & 0777, 0700);
    ck_assert_int_eq(folder_walk(folder.fd, note_name, name), QH_OK);
    ck_assert_int_eq(fstatat(folder.fd, name, &status, 0), 0);
    ck_assert_uint_eq(status.st_mode & 0777, 0600);
    read.ticket_size = read.ends_unix_ms = read.accepted_until_unix_ms = 0;
    read.user[0] = '\0';
    ck_assert_int_eq(ticket_file_read(&folder, &read), QH_OK);
    ck_assert_str_eq(read.user, file.user);
    ck_assert_uint_eq(read.ends_unix_ms, 1000);
    ck_assert_uint_eq(read.accepted_until_unix_ms, 2000);
    ck_assert_uint_eq(read.ticket_size, CLIENT_TICKET_ROOM);
}
END_TEST

START_TEST(without_a_runtime_directory_the_folder_is_among_temporary_files)
{
    static const char *const values[] = {NULL, "", ".", "/nonexistent", "/dev/null"};

    ck_assert_int_eq(values[_i] != NULL ? setenv("XDG_RUNTIME_DIR", values[_i], 1)
                                        : unsetenv("XDG_RUNTIME_DIR"),
                     0);
    ck_assert_int_eq(ticket_folder_open(true, &folder), QH_OK);
    ck_assert_str_eq(folder.path, fallback);
    ck_assert(folder.temporary);
}
END_TEST

/* Only root can give a folder away. For other users, the root directory is somebody else's. */
START_TEST(folders_of_another_user_are_not_used)
{
    char other[192] = "/";

    if (geteuid() == 0) {
        (void)snprintf(other, sizeof(other), "%s/other", dir);
        ck_assert_int_eq(mkdir(other, 0700), 0);
        ck_assert_int_eq(mkdir(logins, 0700), 0);
        if (chown(other, 1, 1) != 0 || chown(logins, 1, 1) != 0) {
            (void)puts("skipped: root is needed"); /* this user namespace has only one user */
            return;
        }
        refuses("it belongs to another user");
    } else {
        (void)puts("skipped: root is needed");
    }
    ck_assert_int_eq(setenv("XDG_RUNTIME_DIR", other, 1), 0);
    ck_assert_int_eq(ticket_folder_open(true, &folder), QH_OK);
    ck_assert_str_eq(folder.path, fallback);
}
END_TEST

START_TEST(a_folder_that_is_open_or_a_link_or_a_file_is_refused)
{
    ck_assert_int_eq(mkdir(logins, 0700), 0);
    ck_assert_int_eq(chmod(logins, 0710), 0);
    refuses("other users have access to it");
    ck_assert_int_eq(chmod(logins, 0702), 0);
    refuses("other users have access to it");
    ck_assert_int_eq(rmdir(logins), 0);
    ck_assert_int_eq(symlink(dir, logins), 0);
    refuses("it is a symbolic link");
    ck_assert_int_eq(unlink(logins), 0);
    ck_assert_int_eq(mkfifo(logins, 0600), 0);
    refuses("it is not a folder");
}
END_TEST

START_TEST(owners_partitions_and_roles_have_separate_files_in_order)
{
    struct ticket_file first = file_of(1, 1, QUADHSM__ROLE__ROLE_PO), *files;
    size_t count;

    ck_assert_int_eq(ticket_folder_open(true, &folder), QH_OK);
    store(1, 2, QUADHSM__ROLE__ROLE_PO);
    store(1, 1, QUADHSM__ROLE__ROLE_CO);
    store(1, 1, QUADHSM__ROLE__ROLE_PO);
    store(2, 1, QUADHSM__ROLE__ROLE_CU);
    ck_assert_int_eq(read_back(1, 1, QUADHSM__ROLE__ROLE_CU), QH_ENOTFOUND);
    ck_assert_int_eq(ticket_files_list(&folder, first.owner, &files, &count), QH_OK);
    ck_assert_uint_eq(count, 3);
    ck_assert_int_eq(files[0].role, QUADHSM__ROLE__ROLE_PO);
    ck_assert_int_eq(files[1].role, QUADHSM__ROLE__ROLE_CO);
    ck_assert_uint_eq(files[2].partition[0], 2);
    ticket_files_free(files);
    ck_assert_int_eq(ticket_files_list(&folder, NULL, &files, &count), QH_OK);
    ck_assert_uint_eq(count, 4);
    ticket_files_free(files);
}
END_TEST

START_TEST(a_list_stops_at_its_limit)
{
    struct ticket_file *files;
    size_t count;

    ck_assert_int_eq(ticket_folder_open(true, &folder), QH_OK);
    for (unsigned i = 0; i <= TICKET_FILES_MAX; i++) {
        store((uint8_t)(i / 16), (uint8_t)(i % 16), QUADHSM__ROLE__ROLE_CO);
        if (i + 2 >= TICKET_FILES_MAX) {
            ck_assert_int_eq(ticket_files_list(&folder, NULL, &files, &count), QH_OK);
            ck_assert_uint_eq(count, i < TICKET_FILES_MAX ? i + 1 : TICKET_FILES_MAX);
            ticket_files_free(files);
        }
    }
}
END_TEST

START_TEST(removing_an_old_ticket_spares_a_newer_one)
{
    struct ticket_file old = file_of(1, 1, QUADHSM__ROLE__ROLE_CO), newer = old;

    newer.ticket[0] ^= 1;
    ck_assert_int_eq(ticket_folder_open(true, &folder), QH_OK);
    ck_assert_int_eq(ticket_file_write(&folder, &newer), QH_OK);
    ck_assert_int_eq(ticket_file_remove(&folder, &old), QH_OK);
    ck_assert_int_eq(read_back(1, 1, QUADHSM__ROLE__ROLE_CO), QH_OK);
    ck_assert_int_eq(ticket_file_remove(&folder, &newer), QH_OK);
    ck_assert_int_eq(read_back(1, 1, QUADHSM__ROLE__ROLE_CO), QH_ENOTFOUND);
    ck_assert_int_eq(ticket_file_remove(&folder, &newer), QH_OK);
}
END_TEST

START_TEST(a_file_that_is_cut_or_has_another_login_is_removed)
{
    struct ticket_file other = file_of(1, 1, QUADHSM__ROLE__ROLE_SO);
    uint8_t content[TICKET_FILE_SIZE_MAX] = {0};
    size_t size = ticket_file_encode(&other, content);
    char name[NAME_MAX + 1];

    for (size_t cut = 0; cut <= size + 1; cut++) {
        ck_assert(ticket_file_decode((struct bytes){content, cut}, &other) == (cut == size));
    }
    ck_assert_int_eq(ticket_folder_open(true, &folder), QH_OK);
    for (size_t cut = size - 1; cut <= size; cut++) {
        store(1, 1, QUADHSM__ROLE__ROLE_CO);
        ck_assert_int_eq(folder_walk(folder.fd, note_name, name), QH_OK);
        ck_assert_int_eq(folder_replace_at(folder.fd, name, (struct bytes){content, cut}), QH_OK);
        ck_assert_int_eq(read_back(1, 1, QUADHSM__ROLE__ROLE_CO), QH_ECORRUPT);
        ck_assert_int_eq(read_back(1, 1, QUADHSM__ROLE__ROLE_CO), QH_ENOTFOUND);
    }
}
END_TEST

START_TEST(a_login_expires_at_its_end_and_if_the_clock_is_set_back)
{
    const uint64_t end = UINT64_C(1800000000000), longest = KEPT_TTL_MAX_S * UINT64_C(1000);
    struct ticket_file file = {.ends_unix_ms = end};

    ck_assert(!kept_has_expired(&file, end - 1));
    ck_assert(kept_has_expired(&file, end));
    ck_assert(!kept_has_expired(&file, end - longest));
    ck_assert(kept_has_expired(&file, end - 2 * longest));
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("cli/ticket_file");
    TCase *test = tcase_create("ticket_file");

    tcase_add_checked_fixture(test, set_up, tear_down);
    tcase_set_timeout(test, 120);
    tcase_add_test(test, a_ticket_is_private_whatever_the_umask_is);
    tcase_add_loop_test(test, without_a_runtime_directory_the_folder_is_among_temporary_files, 0,
                        5);
    tcase_add_test(test, folders_of_another_user_are_not_used);
    tcase_add_test(test, a_folder_that_is_open_or_a_link_or_a_file_is_refused);
    tcase_add_test(test, owners_partitions_and_roles_have_separate_files_in_order);
    tcase_add_test(test, a_list_stops_at_its_limit);
    tcase_add_test(test, removing_an_old_ticket_spares_a_newer_one);
    tcase_add_test(test, a_file_that_is_cut_or_has_another_login_is_removed);
    tcase_add_test(test, a_login_expires_at_its_end_and_if_the_clock_is_set_back);
    suite_add_tcase(suite, test);
    return test_main(suite);
}
