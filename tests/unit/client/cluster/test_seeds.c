/* Tests which nodes a new handle uses if its cache was learnt from other endpoints, and how long it
 * waits for better ones. The cache lists alpha, and the configuration names beta. */
#include "client/cluster/seeds.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "client/cluster/lookup.h"
#include "client/cluster/probe.h"
#include "tests/unit/fixture/client_fixture.h"
#include "wire/frame.h"

enum { ALPHA, BETA };

static char cache[300];

static void open_cached(unsigned seed)
{
    struct client_config *config = peer_config(dir, "app", &peers[seed], 1);

    (void)snprintf(cache, sizeof cache, "%s/endpoints", dir);
    config->cache = strdup(cache);
    ck_assert_int_eq(client_open_config(config, &handle), QH_OK);
}

/* Both nodes list only themselves, at the same revision. */
static void learn_from_alpha(void)
{
    peer_set_list(peers[ALPHA], 5, &peers[ALPHA], 1);
    peer_set_list(peers[BETA], 5, &peers[BETA], 1);
    open_cached(ALPHA);
    ck_assert_int_eq(call_random(), QH_OK);
    WAIT_UNTIL(access(cache, R_OK) == 0);
    quadhsm_close(handle);
}

static void learn_as_a_release(void)
{
    MESSAGE_SCOPED Quadhsm__EndpointList *list = NULL;

    learn_from_alpha();
    ck_assert_int_eq(endpoints_file_read(cache, &list), QH_OK);
    ck_assert_int_eq(endpoints_file_write(cache, list, &(struct seeds){.count = 0}), QH_OK);
}

static bool is_bound(void)
{
    return endpoints_file_is_foreign(cache, &(struct seeds){.count = 1});
}

static bool is_served_by(const char *node)
{
    return call_random() == QH_OK && strcmp(quadhsm_last_node(), node) == 0;
}

START_TEST(the_cache_and_the_addresses_of_other_endpoints_are_not_used)
{
    static const uint8_t line[] = "beta.test 127.0.0.2\n";
    char addresses[sizeof cache + sizeof LOOKUP_FILE_SUFFIX];
    struct resolver_answer answer;

    learn_from_alpha();
    (void)snprintf(addresses, sizeof addresses, "%s" LOOKUP_FILE_SUFFIX, cache);
    ck_assert_int_eq(file_replace(addresses, (struct bytes){line, sizeof line - 1}), QH_OK);
    peer_kill(peers[BETA]);
    open_cached(BETA);
    ck_assert_int_eq(quadhsm_set_timeout(handle, 300), QUADHSM_OK);
    ck_assert_int_eq(call_destroy(), QH_ECONN);
    resolver_peek("beta.test", 1, &answer);
    ck_assert_uint_eq(answer.count, 0);
}
END_TEST

/* The loop has either node as the newer one, with and without a thread. */
START_TEST(a_released_cache_yields_to_a_slower_seed_of_another_generation)
{
    unsigned requests;

    learn_as_a_release();
    requests = peer_requests(peers[ALPHA]);
    peer_recover(peers[_i % 2], 1);
    peer_set_delay(peers[BETA], 150);
    open_cached(BETA);
    if (_i >= 2) {
        quadhsm_forbid_threads(handle);
    }
    ck_assert_int_eq(call_destroy(), QH_OK);
    WAIT_UNTIL(is_served_by("beta") && is_bound());
    ck_assert_uint_eq(peer_requests(peers[ALPHA]), requests);
}
END_TEST

START_TEST(a_released_cache_serves_until_a_silent_seed_answers)
{
    learn_as_a_release();
    peer_recover(peers[ALPHA], 1);
    peer_set_mode(peers[BETA], PEER_FROZEN);
    open_cached(BETA);
    ck_assert(is_served_by("alpha"));
    peer_set_mode(peers[BETA], PEER_ANSWERS);
    WAIT_UNTIL(is_served_by("beta") && is_bound());
}
END_TEST

static bool has_fetched_a_list(void)
{
    bool fetched;

    handle_lock(handle);
    fetched = handle->endpoints.generation != 0;
    handle_unlock(handle);
    return fetched;
}

START_TEST(a_released_cache_is_not_bound_to_a_dead_seed)
{
    learn_as_a_release();
    peer_kill(peers[BETA]);
    open_cached(BETA);
    ck_assert(is_served_by("alpha"));
    WAIT_UNTIL(has_fetched_a_list());
    quadhsm_close(handle);
    handle = NULL;
    ck_assert(!is_bound());
}
END_TEST

START_TEST(a_recovery_is_followed_although_the_seed_was_left_out)
{
    learn_as_a_release();
    peer_recover(peers[ALPHA], 1);
    peer_set_list(peers[BETA], 4, peers, 2);
    peer_set_leaderless(peers[BETA], 60000);
    open_cached(BETA);
    WAIT_UNTIL(is_served_by("alpha") && is_bound());
}
END_TEST

/* The steady clock stands still while the machine is busy. */
START_TEST(all_calls_together_wait_once_for_a_node_with_a_leader)
{
    uint64_t begun_ms;

    peer_set_leaderless(peers[ALPHA], 60000);
    peer_set_mode(peers[BETA], PEER_FROZEN);
    open_handle(2);
    begun_ms = clock_monotonic_ms();
    handle_lock(handle);
    for (unsigned i = 0; i < 3; i++) {
        probe_prepare(handle, clock_monotonic_ms() + PATIENCE_MS);
    }
    handle_unlock(handle);
    ck_assert_uint_ge(clock_monotonic_ms() - begun_ms, PROBE_FIRST_MS);
    ck_assert_uint_lt(clock_monotonic_ms() - begun_ms, 2 * PROBE_FIRST_MS);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("seeds");
    TCase *tcase = tcase_create("seeds");

    tcase_set_timeout(tcase, 60);
    tcase_add_checked_fixture(tcase, set_up, tear_down);
    tcase_add_test(tcase, the_cache_and_the_addresses_of_other_endpoints_are_not_used);
    tcase_add_loop_test(tcase, a_released_cache_yields_to_a_slower_seed_of_another_generation, 0,
                        4);
    tcase_add_test(tcase, a_released_cache_serves_until_a_silent_seed_answers);
    tcase_add_test(tcase, a_released_cache_is_not_bound_to_a_dead_seed);
    tcase_add_test(tcase, a_recovery_is_followed_although_the_seed_was_left_out);
    tcase_add_test(tcase, all_calls_together_wait_once_for_a_node_with_a_leader);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
