/* Tests a handle of a cluster that has too many nodes to watch them all. */
#include "client/cluster/scout.h"

#include <stdio.h>
#include <string.h>

#include "client/net/pool.h"
#include "client/policy/focus.h"
#include "tests/lib/certs.h"
#include "tests/unit/fixture/client_fixture.h"
#include "tests/unit/fixture/steady_clock.h"

#define COUNT 14u
#define STEP_MS 5u
#define PAUSE_MS 1000u
#define WATCHED_MAX (FOCUS_NODES + SCOUT_HOME_NODES + 1u) /* with the node in use */

static struct peer *nodes[COUNT];
static char node_names[COUNT][16];

/* Each node has a region of the same name. */
static void start_nodes(void)
{
    steady_clock_start();
    test_make_dir(dir, sizeof dir);
    certs_make_ca(dir);
    certs_make_subject(dir, "app", "client:app");
    for (unsigned i = 0; i < COUNT; i++) {
        char *name = node_names[i];

        (void)snprintf(name, sizeof node_names[i], "n%u", i);
        certs_make_node(dir, name);
        nodes[i] = peer_start(
            &(struct peer_options){.dir = dir, .certificate = name, .node = name, .region = name});
    }
    for (unsigned i = 0; i < COUNT; i++) {
        peer_set_list(nodes[i], 1, nodes, COUNT);
    }
}

static void stop_nodes(void)
{
    quadhsm_close(handle);
    for (unsigned i = 0; i < COUNT; i++) {
        peer_stop(nodes[i]);
    }
    test_remove_dir(dir);
    steady_clock_stop();
}

static void open_with(unsigned seeds, const char *region)
{
    struct client_config *config = peer_config(dir, "app", nodes, seeds);

    (void)snprintf(config->region, sizeof config->region, "%s", region);
    ck_assert_int_eq(client_open_config(config, &handle), QH_OK);
}

static unsigned pinged(void)
{
    unsigned count = 0;

    for (unsigned i = 0; i < COUNT; i++) {
        count += peer_pings(nodes[i]) > 0;
    }
    return count;
}

static unsigned connected(void)
{
    unsigned count = 0;

    for (unsigned i = 0; i < COUNT; i++) {
        count += peer_connections(nodes[i]) > 0;
    }
    return count;
}

/* On a busy machine the best nodes change. One that rests again keeps its warm channel until that
 * has been idle for long. */
static void wait_for_few_connections(void)
{
    uint64_t limit_ms = clock_monotonic_ms() + POOL_IDLE_MS + PATIENCE_MS;

    while (connected() > WATCHED_MAX) {
        ck_assert_uint_lt(clock_monotonic_ms(), limit_ms);
        nap(10);
    }
}

static bool is_used(unsigned index)
{
    ck_assert_int_eq(call_random(), QH_OK);
    return strcmp(quadhsm_last_node(), node_names[index]) == 0;
}

/* Open the handle, and return a node to which it has never sent anything. */
static unsigned open_and_find_stranger(bool threads)
{
    unsigned index = COUNT - 1;

    open_with(COUNT, "");
    if (!threads) {
        quadhsm_forbid_threads(handle);
    }
    WAIT_UNTIL(call_random() == QH_OK && pinged() >= FOCUS_NODES);
    while (index > 0 && peer_pings(nodes[index]) > 0) {
        index--;
    }
    return index;
}

START_TEST(a_new_handle_greets_few_nodes_with_or_without_a_deadline)
{
    uint64_t begun_ms = clock_monotonic_ms();
    unsigned count;

    open_with(COUNT, "");
    ck_assert_int_eq(quadhsm_set_deadline(handle, _i == 0 ? 0 : 5000), QUADHSM_OK);
    ck_assert_int_eq(call_random(), QH_OK);
    nap(FOCUS_VISIT_MS);
    count = pinged();
    ck_assert_uint_le(count, FOCUS_NODES + (clock_monotonic_ms() - begun_ms) / FOCUS_VISIT_MS);
    wait_for_few_connections();
}
END_TEST

START_TEST(measuring_reaches_all_nodes_and_leaves_few_connections)
{
    struct quadhsm_endpoint *list;
    size_t count;

    open_with(_i == 0 ? 1 : COUNT, "");
    ck_assert_int_eq(quadhsm_endpoints(handle, true, &list, &count), QUADHSM_OK);
    ck_assert_uint_eq(count, COUNT);
    for (size_t i = 0; i < count; i++) {
        ck_assert_int_eq(list[i].readiness, QUADHSM_READY);
    }
    free(list);
    wait_for_few_connections();
}
END_TEST

START_TEST(the_preferred_region_is_found_and_returned_to)
{
    open_with(COUNT - 1, node_names[COUNT - 1]);
    WAIT_UNTIL(is_used(COUNT - 1));
    peer_kill(nodes[COUNT - 1]);
    ck_assert(!is_used(COUNT - 1));
    nap(2 * FOCUS_VISIT_MS);
    peer_restart(nodes[COUNT - 1]);
    WAIT_UNTIL(is_used(COUNT - 1));
}
END_TEST

START_TEST(the_nearest_node_is_found_although_proxies_accept_all_connections_at_once)
{
    for (unsigned i = 1; i < COUNT; i++) {
        peer_set_delay(nodes[i], 100);
    }
    open_with(COUNT, "");
    WAIT_UNTIL(is_used(0));
}
END_TEST

/* Freeze the other nodes that the handle has pinged, and kill the rest. */
static void leave_only(unsigned last)
{
    for (unsigned i = 0; i < COUNT; i++) {
        if (i != last && peer_pings(nodes[i]) > 0) {
            peer_set_mode(nodes[i], PEER_FROZEN);
        } else if (i != last) {
            peer_kill(nodes[i]);
        }
    }
}

START_TEST(one_call_gets_past_dead_and_frozen_nodes_to_a_resting_one)
{
    unsigned last = open_and_find_stranger(_i == 0);

    leave_only(last);
    ck_assert(is_used(last));
}
END_TEST

/* Without a thread, the answers to the first pings lie unread while the application does other
 * work. The nodes must not count as far for that, or each frozen one would hold a call for long. */
START_TEST(a_pause_between_calls_does_not_count_as_distance)
{
    struct quadhsm_endpoint *list;
    size_t count;
    unsigned last;

    for (unsigned i = 0; i < COUNT; i++) {
        peer_set_delay(nodes[i], STEP_MS * (i + 1)); /* the first answer comes alone */
    }
    last = open_and_find_stranger(false);
    for (unsigned i = 0; i < COUNT; i++) {
        peer_set_delay(nodes[i], 0);
    }
    nap(PAUSE_MS);
    leave_only(last);
    ck_assert(is_used(last));
    ck_assert_int_eq(quadhsm_endpoints(handle, false, &list, &count), QUADHSM_OK);
    for (size_t i = 0; i < count; i++) {
        ck_assert_double_lt(list[i].round_trip_ms, PAUSE_MS);
    }
    free(list);
}
END_TEST

START_TEST(a_resting_node_with_a_leader_replaces_nodes_that_are_cut_off)
{
    unsigned last = open_and_find_stranger(true);

    for (unsigned i = 0; i < COUNT; i++) {
        peer_set_leaderless(nodes[i], i == last ? 0 : 60000);
    }
    WAIT_UNTIL(is_used(last));
}
END_TEST

START_TEST(all_nodes_are_watched_again_when_the_cluster_has_become_small)
{
    (void)open_and_find_stranger(true);
    for (unsigned i = 0; i < COUNT; i++) {
        peer_set_list(nodes[i], 2, nodes, FOCUS_SMALL_MAX);
    }
    WAIT_UNTIL(pinged() == COUNT);
}
END_TEST

TEST_MAIN_WITH_THREADS()
{
    Suite *suite = suite_create("scout");
    TCase *tcase = tcase_create("scout");

    tcase_add_checked_fixture(tcase, start_nodes, stop_nodes);
    tcase_set_timeout(tcase, 120);
    tcase_add_loop_test(tcase, a_new_handle_greets_few_nodes_with_or_without_a_deadline, 0, 2);
    tcase_add_loop_test(tcase, measuring_reaches_all_nodes_and_leaves_few_connections, 0, 2);
    tcase_add_test(tcase, the_preferred_region_is_found_and_returned_to);
    tcase_add_test(tcase,
                   the_nearest_node_is_found_although_proxies_accept_all_connections_at_once);
    tcase_add_loop_test(tcase, one_call_gets_past_dead_and_frozen_nodes_to_a_resting_one, 0, 2);
    tcase_add_test(tcase, a_pause_between_calls_does_not_count_as_distance);
    tcase_add_test(tcase, a_resting_node_with_a_leader_replaces_nodes_that_are_cut_off);
    tcase_add_test(tcase, all_nodes_are_watched_again_when_the_cluster_has_become_small);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
