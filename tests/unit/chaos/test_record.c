/* Tests the records of faults, and when another process may take them over. */
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "chaos/record.h"
#include "tests/lib/test.h"
#include "base/os/folder.h"

START_TEST(record_of_a_living_agent_is_not_taken_and_that_of_a_dead_one_is)
{
    char folder[128], name[32];
    struct record record;
    struct buffer text;
    char byte;
    int ready[2];
    pid_t agent, found = 0;

    test_make_dir(folder, sizeof(folder));
    ck_assert_int_eq(pipe(ready), 0);
    agent = fork();
    if (agent == 0) {
        enum qh_err err = record_create(folder, "what is there", &record);

        (void)!write(ready[1], err == QH_OK ? "1" : "0", 1);
        (void)pause();
        _exit(0);
    }
    ck_assert_int_eq(read(ready[0], &byte, 1), 1);
    ck_assert_int_eq(byte, '1');
    (void)snprintf(name, sizeof(name), "%d.0.json", (int)agent);
    ck_assert_int_eq(record_take(folder, name, &record, &text, &found), QH_EBUSY);
    ck_assert_int_eq(found, agent);
    ck_assert_int_eq(folder_read(folder, name, 100, &text), QH_OK);
    ck_assert_uint_eq(text.size, 13);
    ck_assert_mem_eq(text.base, "what is there", 13);
    buffer_free(&text);

    ck_assert_int_eq(kill(agent, SIGKILL), 0);
    ck_assert_int_eq(waitpid(agent, NULL, 0), agent);
    ck_assert_int_eq(record_take(folder, name, &record, &text, &found), QH_OK);
    ck_assert_uint_eq(text.size, 13);
    ck_assert_mem_eq(text.base, "what is there", 13);
    buffer_free(&text);
    record_remove(&record);
    ck_assert_int_eq(record_take(folder, name, &record, &text, &found), QH_ENOTFOUND);
    test_remove_dir(folder);
}
END_TEST

START_TEST(record_of_a_dead_agent_with_the_same_process_id_stays)
{
    struct record dead, living;
    struct buffer text;
    char folder[128];

    test_make_dir(folder, sizeof(folder));
    ck_assert_int_eq(record_create(folder, "earlier", &dead), QH_OK);
    record_release(&dead);
    ck_assert_int_eq(record_create(folder, "later", &living), QH_OK);
    record_remove(&living);
    ck_assert_int_eq(folder_read(folder, strrchr(dead.path, '/') + 1, 100, &text), QH_OK);
    ck_assert_uint_eq(text.size, 7);
    ck_assert_mem_eq(text.base, "earlier", 7);
    buffer_free(&text);
    test_remove_dir(folder);
}
END_TEST

START_TEST(folder_is_private)
{
    const uid_t user = geteuid();
    char home[128], folder[RECORD_PATH_ROOM];
    struct stat status;

    test_make_dir(home, sizeof(home));
    ck_assert_int_eq(setenv("XDG_RUNTIME_DIR", home, 1), 0);
    ck_assert_int_eq(record_folder(folder), QH_OK);
    ck_assert_int_eq(stat(folder, &status), 0);
    ck_assert_int_eq(status.st_mode & 0777, 0700);
    /* Root's folder is in use by the agents of this machine, so another user goes on. */
    if (user == 0) {
        ck_assert_int_eq(chown(home, 65534, 65534), 0);
        ck_assert_int_eq(seteuid(65534), 0);
        ck_assert_int_eq(record_folder(folder), QH_OK);
    }
    ck_assert_int_eq(chmod(folder, 0770), 0);
    ck_assert_int_eq(record_folder(folder), QH_EPERM);
    ck_assert_int_eq(seteuid(user), 0);
    test_remove_dir(home);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("chaos_record");
    TCase *tcase = tcase_create("record");

    suite_add_tcase(suite, tcase);
    tcase_add_test(tcase, record_of_a_living_agent_is_not_taken_and_that_of_a_dead_one_is);
    tcase_add_test(tcase, record_of_a_dead_agent_with_the_same_process_id_stays);
    tcase_add_test(tcase, folder_is_private);
    return test_main(suite);
}
