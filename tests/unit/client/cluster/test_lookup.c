/* Tests calls to nodes with host names, while the name server fails, hangs or changes its answer.
 */
#include "client/cluster/lookup.h"

#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/os/file.h"
#include "tests/unit/fixture/client_fixture.h"
#include "tests/unit/fixture/name_server.h"

static const char *const hosts[PEERS] = {"alpha.test", "beta.test", "gamma.test"};

/* The first @count peers are the seeds. @cache is a path below the test's folder, or NULL. */
static void open_named(unsigned count, const char *cache)
{
    struct client_config *config = config_for(count, "east");

    for (unsigned i = 0; i < count; i++) {
        (void)snprintf(config->endpoints[i].host, sizeof config->endpoints[i].host, "%s", hosts[i]);
    }
    if (cache != NULL) {
        ck_assert_int_gt(asprintf(&config->cache, "%s/%s", dir, cache), 0);
    }
    ck_assert_int_eq(client_open_config(config, &handle), QH_OK);
}

static const char *file(void)
{
    static char path[sizeof dir + 32];

    (void)snprintf(path, sizeof path, "%s/cache" LOOKUP_FILE_SUFFIX, dir);
    return path;
}

static void save(const char *text)
{
    ck_assert_int_eq(file_replace(file(), (struct bytes){(const uint8_t *)text, strlen(text)}),
                     QH_OK);
}

static bool is_saved(const char *line)
{
    char first[256];

    return file_read_line(file(), first, sizeof first) && strcmp(first, line) == 0;
}

START_TEST(a_name_that_hangs_stops_no_other_node_and_is_used_when_it_resolves)
{
    name_server_hang(hosts[0]);
    name_server_set(hosts[1], "127.0.0.1");
    open_named(2, NULL);
    ck_assert_int_eq(call_random(), QH_OK);
    ck_assert_str_eq(quadhsm_last_node(), "beta");
    name_server_set(hosts[0], "127.0.0.1");
    WAIT_UNTIL(probed("alpha", QUADHSM_READY));
}
END_TEST

START_TEST(known_addresses_outlast_the_name_server_without_a_writable_cache)
{
    name_server_set(hosts[0], "127.0.0.1");
    open_named(1, "no/such/folder");
    ck_assert_int_eq(call_random(), QH_OK);
    name_server_hang(hosts[0]);
    peer_kill(peers[0]);
    WAIT_UNTIL(name_server_asked(hosts[0]) == 2);
    peer_restart(peers[0]);
    ck_assert_int_eq(call_random(), QH_OK);
}
END_TEST

START_TEST(a_new_process_uses_the_saved_addresses_with_and_without_threads)
{
    save("alpha.test 127.0.0.1\n");
    name_server_hang(hosts[0]);
    open_named(1, "cache");
    if (_i == 1) {
        quadhsm_forbid_threads(handle);
    }
    ck_assert_int_eq(call_random(), QH_OK);
    WAIT_UNTIL(name_server_asked(hosts[0]) == (_i == 1 ? 0 : 1));
}
END_TEST

START_TEST(a_host_that_moved_is_found_and_saved_with_and_without_threads)
{
    save("alpha.test 127.0.0.2\n");
    name_server_set(hosts[0], "127.0.0.1");
    open_named(1, "cache");
    if (_i == 1) {
        quadhsm_forbid_threads(handle);
    }
    ck_assert_int_eq(call_random(), QH_OK);
    quadhsm_close(handle);
    handle = NULL;
    ck_assert(is_saved("alpha.test 127.0.0.1"));
}
END_TEST

/* The second round begins with outdated addresses. */
START_TEST(a_lookup_that_blocks_takes_no_time_from_a_healthy_node)
{
    if (_i == 1) {
        save("alpha.test 127.0.0.2\nbeta.test 127.0.0.2\ngamma.test 127.0.0.2\n");
    }
    name_server_set(hosts[0], "127.0.0.1");
    name_server_time_out(hosts[1], 3100);
    name_server_time_out(hosts[2], 3100);
    peer_set_delay(peers[0], 20);
    open_named(3, "cache");
    quadhsm_forbid_threads(handle);
    ck_assert_int_eq(quadhsm_set_timeout(handle, 3000), QUADHSM_OK);
    for (unsigned i = 0; i < 5; i++) {
        ck_assert_int_eq(call_random(), QH_OK);
        be_patient();
    }
    ck_assert_uint_le(name_server_asked(hosts[1]) + name_server_asked(hosts[2]), 1);
}
END_TEST

/* Each lookup that hangs outlasts the time limit. In the second round, the second name resolves,
 * and its node is dead. */
START_TEST(the_first_call_without_threads_goes_on_after_names_that_hang)
{
    name_server_time_out(hosts[0], 2100);
    if (_i == 0) {
        name_server_time_out(hosts[1], 2100);
    } else {
        name_server_set(hosts[1], "127.0.0.2");
    }
    name_server_set(hosts[2], "127.0.0.1");
    open_named(3, NULL);
    quadhsm_forbid_threads(handle);
    ck_assert_int_eq(quadhsm_set_timeout(handle, 2000), QUADHSM_OK);
    ck_assert_int_eq(call_random(), QH_OK);
    ck_assert_str_eq(quadhsm_last_node(), "gamma");
}
END_TEST

START_TEST(after_the_time_limit_no_lookup_is_repeated)
{
    name_server_time_out(hosts[0], LOOKUP_HUNG_MS + 100);
    name_server_time_out(hosts[1], LOOKUP_HUNG_MS + 100);
    open_named(2, NULL);
    quadhsm_forbid_threads(handle);
    ck_assert_int_eq(quadhsm_set_timeout(handle, LOOKUP_HUNG_MS), QUADHSM_OK);
    ck_assert_int_eq(call_random(), QH_ECONN);
    ck_assert_uint_eq(name_server_asked(hosts[0]), 1);
    ck_assert_uint_eq(name_server_asked(hosts[1]), 1);
}
END_TEST

START_TEST(a_saved_address_that_is_silent_is_left_for_the_new_one)
{
    name_server_black_hole("127.0.0.2", peer_port(peers[0]));
    save("alpha.test 127.0.0.2\n");
    name_server_hang(hosts[0]);
    open_named(1, "cache");
    ck_assert_int_eq(quadhsm_set_timeout(handle, 100), QUADHSM_OK);
    ck_assert_int_ne(call_random(), QH_OK);
    name_server_set(hosts[0], "127.0.0.1");
    WAIT_UNTIL(probed("alpha", QUADHSM_READY));
    WAIT_UNTIL(is_saved("alpha.test 127.0.0.1"));
}
END_TEST

static unsigned failures(void)
{
    unsigned count;

    handle_lock(handle);
    count = handle->endpoints.list[0]->health.failures;
    handle_unlock(handle);
    return count;
}

/* No route, a refusal, silence, and then the node. */
START_TEST(dead_addresses_are_passed_and_the_good_one_is_saved_first)
{
    name_server_black_hole("127.0.0.3", peer_port(peers[0]));
    name_server_set(hosts[0], "fe80::1 127.0.0.2 127.0.0.3 127.0.0.1");
    open_named(1, "cache");
    ck_assert_int_eq(call_random(), QH_OK);
    WAIT_UNTIL(is_saved("alpha.test 127.0.0.1 fe80::1 127.0.0.2 127.0.0.3"));
    ck_assert_uint_eq(failures(), 0);
}
END_TEST

START_TEST(many_failures_at_one_address_move_the_endpoint_once)
{
    struct endpoint *endpoint;
    struct socket_address first, second;

    name_server_set(hosts[0], "127.0.0.2 127.0.0.1");
    name_server_resolve(hosts[0]);
    open_named(1, NULL);
    endpoint = handle->endpoints.list[0];
    ck_assert(endpoint_address(endpoint, &first));
    endpoint_leave_address(endpoint, &first);
    endpoint_leave_address(endpoint, &first);
    ck_assert(endpoint_address(endpoint, &second));
    ck_assert(!socket_address_equal(&first, &second));
}
END_TEST

static void expect_failure(const char *text)
{
    ck_assert_int_eq(quadhsm_set_timeout(handle, 100), QUADHSM_OK);
    WAIT_UNTIL(call_random() == QH_ECONN && strstr(quadhsm_error_detail(), text) != NULL);
}

START_TEST(the_error_says_that_a_name_does_not_resolve)
{
    name_server_hang(hosts[0]);
    open_named(1, NULL);
    expect_failure("the host name does not resolve (no name server has answered yet): alpha.test");
    name_server_set(hosts[0], "");
    expect_failure("the host name does not resolve (" NAME_SERVER_FAILURE "): alpha.test");
}
END_TEST

START_TEST(the_error_says_that_an_address_is_only_the_last_known_one)
{
    save("alpha.test 127.0.0.2\n");
    open_named(1, "cache");
    expect_failure("refused at the last known address, and the host name does not resolve");
}
END_TEST

/* The child exits, and the parent closes its handle, while lookups hang in both. */
START_TEST(a_child_repeats_the_lookup_that_hangs_in_its_parent)
{
    pid_t pid;
    int status;

    name_server_hang(hosts[0]);
    name_server_hang(hosts[1]);
    open_named(2, NULL);
    expect_failure("does not resolve");
    WAIT_UNTIL(name_server_asked(hosts[0]) == 1 && name_server_asked(hosts[1]) == 1);
    pid = fork();
    ck_assert_int_ge(pid, 0);
    if (pid == 0) {
        name_server_set(hosts[0], "127.0.0.1");
#if defined(__SANITIZE_THREAD__)
        /* The sanitizer ends a child whose new thread gets the stack of a thread of its parent. */
        name_server_set(hosts[1], "127.0.0.1");
        quadhsm_forbid_threads(handle);
#endif
        (void)quadhsm_set_timeout(handle, PATIENCE_MS);
        _exit(call_random() == QH_OK ? 0 : 1);
    }
    ck_assert_int_eq(waitpid(pid, &status, 0), pid);
    ck_assert_int_eq(status, 0);
}
END_TEST

START_TEST(two_spellings_of_a_seed_are_one_endpoint)
{
    struct client_config *config = config_for(2, "");

    config->endpoints[0] = (struct config_address){"alpha.test", 7600};
    config->endpoints[1] = (struct config_address){"ALPHA.test.", 7600};
    ck_assert_int_eq(client_open_config(config, &handle), QH_OK);
    ck_assert_uint_eq(handle->endpoints.count, 1);
}
END_TEST

TEST_MAIN_WITH_THREADS()
{
    Suite *suite = suite_create("lookup");
    TCase *tcase = tcase_create("lookup");

    tcase_set_timeout(tcase, 60);
    tcase_add_checked_fixture(tcase, set_up, tear_down);
    tcase_add_test(tcase, a_name_that_hangs_stops_no_other_node_and_is_used_when_it_resolves);
    tcase_add_test(tcase, known_addresses_outlast_the_name_server_without_a_writable_cache);
    tcase_add_loop_test(tcase, a_new_process_uses_the_saved_addresses_with_and_without_threads, 0,
                        2);
    tcase_add_loop_test(tcase, a_host_that_moved_is_found_and_saved_with_and_without_threads, 0, 2);
    tcase_add_test(tcase, a_saved_address_that_is_silent_is_left_for_the_new_one);
    tcase_add_test(tcase, dead_addresses_are_passed_and_the_good_one_is_saved_first);
    tcase_add_test(tcase, many_failures_at_one_address_move_the_endpoint_once);
    tcase_add_test(tcase, the_error_says_that_a_name_does_not_resolve);
    tcase_add_test(tcase, the_error_says_that_an_address_is_only_the_last_known_one);
    tcase_add_test(tcase, a_child_repeats_the_lookup_that_hangs_in_its_parent);
    tcase_add_test(tcase, two_spellings_of_a_seed_are_one_endpoint);
    tcase_add_loop_test(tcase, a_lookup_that_blocks_takes_no_time_from_a_healthy_node, 0, 2);
    tcase_add_loop_test(tcase, the_first_call_without_threads_goes_on_after_names_that_hang, 0, 2);
    tcase_add_test(tcase, after_the_time_limit_no_lookup_is_repeated);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
