/* Tests that the module goes on with what it has read, when its host changes the root, the
 * directory, the user or the environment. Also tests that set-ID programs ignore variables. */
#include <stdio.h>
#include <string.h>
#include <sys/auxv.h>
#include <sys/stat.h>

#include "base/os/system.h"
#include "tests/unit/fixture/host_fixture.h"

#define NOBODY 65534

static CK_SESSION_HANDLE session;

static void change_directory(void)
{
    NEED(chdir("/") == 0);
}

static void clear_environment(void)
{
    NEED(clearenv() == 0);
}

/* Without privileges, the same effect comes from removing the files. */
static void change_root(void)
{
    NEED(geteuid() == 0 ? chroot(dir) == 0 : unlink(host_config) == 0);
    change_directory();
}

static void drop_privileges(void)
{
    NEED(chmod(dir, 0755) == 0 && chmod("app.key", 0) == 0);
    NEED(geteuid() != 0 || setuid(NOBODY) == 0);
}

static void (*const changes[])(void) = {change_directory, clear_environment, change_root,
                                        drop_privileges};
static void (*change)(void);

static void start_with_a_relative_path(void)
{
    NEED(chdir(dir) == 0 && setenv("QUADHSM_CONFIG", "client.yaml", 1) == 0);
    NEED(host_start(false, &session) == CKR_OK);
}

static void change_and_start_again(void)
{
    change();
    NEED(host_ask(session) == CKR_OK);
    for (int i = 0; i < 2; i++) {
        NEED(C_Finalize(NULL) == CKR_OK && host_start(false, &session) == CKR_OK);
    }
}

static void change_and_initialize(void)
{
    change();
    NEED(host_start(false, &session) == CKR_OK && host_ask(session) == CKR_OK);
}

static void start_and_change(void)
{
    start_with_a_relative_path();
    change_and_start_again();
}

START_TEST(a_child_initializes_with_what_its_parent_has_read)
{
    change = changes[_i];
    start_with_a_relative_path();
    host_in_child(change_and_initialize);
}
END_TEST

START_TEST(a_child_finalizes_and_initializes_with_what_its_parent_has_read)
{
    change = changes[_i];
    start_with_a_relative_path();
    host_in_child(change_and_start_again);
}
END_TEST

START_TEST(a_child_initializes_after_its_parent_has_finalized)
{
    change = changes[_i];
    start_with_a_relative_path();
    OK(C_Finalize(NULL));
    host_in_child(change_and_initialize);
}
END_TEST

START_TEST(a_process_initializes_again_with_what_it_has_read)
{
    change = changes[_i];
    host_in_child(start_and_change);
}
END_TEST

START_TEST(a_child_without_files_knows_the_nodes_that_its_parent_has_learned)
{
    peer_set_list(peers[0], 5, peers, 2);
    peer_set_list(peers[1], 5, peers, 2);
    start_with_a_relative_path();
    WAIT_UNTIL(host_ask(session) == CKR_OK && peer_pings(peers[1]) > 0);
    peer_kill(peers[0]);
    change = change_root;
    host_in_child(change_and_initialize);
    peer_restart(peers[0]);
}
END_TEST

START_TEST(a_mistake_in_the_file_stops_a_restart_but_no_child)
{
    start_with_a_relative_path();
    (void)host_write("client.yaml", "endpoint: wrong\n");
    change = change_directory;
    host_in_child(change_and_initialize);
    OK(C_Finalize(NULL));
    ck_assert_uint_eq(C_Initialize(NULL), CKR_GENERAL_ERROR);
}
END_TEST

static void name_another_file(void)
{
    NEED(setenv("QUADHSM_CONFIG", "/nonexistent/client.yaml", 1) == 0);
    NEED(C_Initialize(NULL) == CKR_GENERAL_ERROR);
}

START_TEST(a_child_that_names_another_file_does_not_get_the_old_one)
{
    start_with_a_relative_path();
    host_in_child(name_another_file);
}
END_TEST

START_TEST(a_changed_file_is_read_again)
{
    char text[256];

    start_with_a_relative_path();
    OK(C_Finalize(NULL));
    (void)snprintf(text, sizeof text,
                   "endpoints: [127.0.0.1:%u]\nca: ca.crt\ncertificate: app.crt\nkey: app.key\n",
                   peer_port(peers[2]));
    (void)host_write("client.yaml", text);
    change_directory();
    OK(host_start(false, &session));
    ck_assert_uint_gt(peer_requests(peers[2]), 0);
}
END_TEST

START_TEST(a_handle_writes_its_cache_where_it_was_opened)
{
    struct client_config *config = config_for(1, "east");
    char path[300];

    peer_set_list(peers[0], 5, peers, 1);
    config->cache = strdup("nodes");
    ck_assert_int_eq(chdir(dir), 0);
    ck_assert_int_eq(client_open_config(config, &handle), QH_OK);
    ck_assert(mkdir("elsewhere", 0700) == 0 && chdir("elsewhere") == 0);
    ck_assert_int_eq(call_random(), QH_OK);
    (void)snprintf(path, sizeof path, "%s/nodes", dir);
    WAIT_UNTIL(access(path, F_OK) == 0);
}
END_TEST

/* ---- set-ID programs ---- */

/* The kernel treats a program as set-ID if its real and effective groups differ. */
static void run_with_another_group(void)
{
    NEED(setenv("HOME", dir, 1) == 0 && setegid(NOBODY) == 0);
    (void)execl("/proc/self/exe", "host", "set-ID", (char *)NULL);
    NEED(false);
}

static _Noreturn void be_set_id(void)
{
    struct client_config *config = NULL;
    char *text = NULL;
    bool has_home = true;

    NEED(getauxval(AT_SECURE) != 0 && getenv("QUADHSM_CONFIG") != NULL);
    free(system_user_client_config(&has_home));
    NEED(!has_home);
    NEED(client_config_load(NULL, &config, &text) != QH_OK ||
         strcmp(config->path, system_client_config()) == 0);
    _exit(0);
}

START_TEST(a_set_id_program_ignores_quadhsm_config_and_home)
{
    host_in_child(run_with_another_group);
}
END_TEST

TEST_MAIN()
{
    const int count = sizeof changes / sizeof changes[0];
    Suite *suite;
    TCase *tcase;

    if (argc > 1) {
        be_set_id();
    }
    suite = suite_create("host_keep");
    tcase = tcase_create("host_keep");
    tcase_add_checked_fixture(tcase, host_set_up, host_tear_down);
    tcase_set_timeout(tcase, 120);
    tcase_add_loop_test(tcase, a_child_initializes_with_what_its_parent_has_read, 0, count);
    tcase_add_loop_test(tcase, a_child_finalizes_and_initializes_with_what_its_parent_has_read, 0,
                        count);
    tcase_add_loop_test(tcase, a_child_initializes_after_its_parent_has_finalized, 0, count);
    tcase_add_loop_test(tcase, a_process_initializes_again_with_what_it_has_read, 0, count);
    tcase_add_test(tcase, a_child_without_files_knows_the_nodes_that_its_parent_has_learned);
    tcase_add_test(tcase, a_mistake_in_the_file_stops_a_restart_but_no_child);
    tcase_add_test(tcase, a_child_that_names_another_file_does_not_get_the_old_one);
    tcase_add_test(tcase, a_changed_file_is_read_again);
    tcase_add_test(tcase, a_handle_writes_its_cache_where_it_was_opened);
    if (geteuid() == 0) {
        tcase_add_test(tcase, a_set_id_program_ignores_quadhsm_config_and_home);
    } else {
        (void)puts("skipped: root is needed");
    }
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
