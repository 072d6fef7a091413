/* Tests how calls leave nodes that are silent, stuck or behind, and that they stay with nodes that
 * are merely far or slow. */
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <pthread.h>
#include <string.h>
#include <sys/socket.h>

#include "client/cluster/probe.h"
#include "tests/unit/fixture/client_fixture.h"
#include "wire/frame.h"

#define CROWD 100u
#define DEADLINE_MS 200u

static struct endpoint *endpoint(size_t index)
{
    return handle->endpoints.list[index];
}

#define LOCKED(expression)                       \
    ({                                           \
        handle_lock(handle);                     \
        uint64_t value = (uint64_t)(expression); \
        handle_unlock(handle);                   \
        value;                                   \
    })

static bool answers(const char *node)
{
    return call_random() == QH_OK && strcmp(quadhsm_last_node(), node) == 0;
}

static void measure(void)
{
    struct quadhsm_endpoint *list;
    size_t count;

    nap(2); /* so that the last measurement is in the past */
    ck_assert_int_eq(quadhsm_endpoints(handle, true, &list, &count), QUADHSM_OK);
    free(list);
}

/* From now on, only the calls find faults. */
static void stop_probing(void)
{
    probe_close(handle);
    quadhsm_forbid_threads(handle);
    handle_lock(handle);
    for (size_t i = 0; i < handle->endpoints.count; i++) {
        endpoint(i)->health.next_probe_ms = UINT64_MAX;
    }
    handle_unlock(handle);
}

static void *use_key(void *result)
{
    *(enum qh_err *)result = call_use(0);
    return NULL;
}

static pthread_barrier_t crowd_start;

static void *use_key_with_others(void *result)
{
    (void)pthread_barrier_wait(&crowd_start);
    return use_key(result);
}

static void use_in_crowd(void)
{
    pthread_t threads[CROWD];
    enum qh_err results[CROWD];

    ck_assert_int_eq(pthread_barrier_init(&crowd_start, NULL, CROWD), 0);
    for (unsigned i = 0; i < CROWD; i++) {
        ck_assert_int_eq(pthread_create(&threads[i], NULL, use_key_with_others, &results[i]), 0);
    }
    for (unsigned i = 0; i < CROWD; i++) {
        ck_assert_int_eq(pthread_join(threads[i], NULL), 0);
        ck_assert_int_eq(results[i], QH_OK);
    }
    ck_assert_int_eq(pthread_barrier_destroy(&crowd_start), 0);
}

/* ---- current nodes ---- */

START_TEST(a_node_that_is_cut_off_is_left_until_it_has_a_leader)
{
    open_ready(2);
    peer_set_leaderless(peers[0], 60000);
    WAIT_UNTIL(answers("beta"));
    peer_set_leaderless(peers[0], 0);
    WAIT_UNTIL(answers("alpha"));
}
END_TEST

START_TEST(an_election_keeps_calls_at_the_near_node)
{
    open_ready(2);
    peer_set_leaderless(peers[0], HEALTH_ELECTION_MS - 1);
    measure();
    ck_assert(answers("alpha"));
    peer_set_leaderless(peers[0], 60000);
    peer_set_leaderless(peers[1], 60000);
    measure();
    ck_assert(answers("alpha"));
}
END_TEST

/* The second round has only the near node in its configuration. */
START_TEST(a_new_process_waits_for_a_far_node_if_the_near_one_has_no_leader)
{
    peer_set_leaderless(peers[0], 1);
    peer_set_delay(peers[1], 300);
    peer_set_list(peers[0], 5, peers, 2);
    open_handle(_i == 0 ? 2 : 1);
    ck_assert(answers("beta"));
    ck_assert_uint_eq(peer_requests(peers[0]), 0);
}
END_TEST

START_TEST(a_node_that_is_cut_off_is_used_if_no_other_answers)
{
    peer_set_leaderless(peers[0], 60000);
    peer_set_mode(peers[1], PEER_FROZEN);
    open_handle(2);
    ck_assert(answers("alpha"));
}
END_TEST

START_TEST(a_node_that_stays_behind_is_left_until_it_has_caught_up)
{
    open_ready(2);
    peer_set_revision(peers[1], 1);
    WAIT_UNTIL(answers("beta"));
    peer_set_revision(peers[0], 1);
    WAIT_UNTIL(answers("alpha"));
}
END_TEST

START_TEST(the_list_of_a_node_in_a_minority_is_ignored)
{
    peer_set_list(peers[1], 5, peers, 2);
    peer_set_leaderless(peers[0], 60000);
    open_ready(2);
    WAIT_UNTIL(LOCKED(handle->endpoints.revision) == 5);
    measure();
    peer_set_list(peers[0], 9, peers, PEERS);
    measure();
    ck_assert_uint_eq(LOCKED(handle->endpoints.revision), 5);
    ck_assert_uint_eq(peer_accepted(peers[2]), 0);
}
END_TEST

START_TEST(only_a_newer_proof_of_a_revision_replaces_the_one_that_is_kept)
{
    static const uint8_t steps[][3] = {{1, 7, 7}, {1, 6, 7}, {1, 8, 8}, {2, 3, 3}, {1, 9, 3}};
    struct client_revision_proof proof = {0};

    /* A step has a generation, a revision, and the revision that is kept then. */
    for (size_t i = 0; i < sizeof steps / sizeof steps[0]; i++) {
        uint8_t offered[CLIENT_REVISION_PROOF_SIZE] = {[0] = steps[i][0], [8] = steps[i][1]};

        client_revision_proof_take(&proof, (ProtobufCBinaryData){sizeof offered, offered});
        ck_assert_uint_eq(client_revision_proof_show(&proof).data[8], steps[i][2]);
    }
}
END_TEST

/* ---- distance ---- */

START_TEST(a_far_node_is_asked_once)
{
    peer_set_delay(peers[0], 400);
    peer_set_delay(peers[1], 400);
    open_ready(2);
    forget_usual_times();
    for (unsigned i = 0; i < 2; i++) {
        ck_assert_int_eq(call_use(0), QH_OK);
    }
    ck_assert_uint_eq(peer_requests(peers[0]) + peer_requests(peers[1]), 3);
    ck_assert_uint_le(peer_last(peers[0]).timeout_ms, 10000 - 400);
}
END_TEST

/* Returns the time that alpha gets for a change, while beta is @round_trip_ms away. */
static unsigned time_of_change(double round_trip_ms)
{
    handle_lock(handle);
    endpoint(0)->health.round_trip_ms = 1.0;
    endpoint(1)->health.round_trip_ms = round_trip_ms;
    handle_unlock(handle);
    ck_assert_int_eq(call_destroy(), QH_OK);
    return peer_last(peers[0]).timeout_ms;
}

static uint32_t agree(unsigned asked, const Quadhsm__Request *request, Quadhsm__Response *response)
{
    (void)asked;
    (void)request;
    (void)response;
    return QH_OK;
}

START_TEST(only_the_default_time_out_of_a_change_follows_the_distance)
{
    struct client_timeout timeout;

    open_ready(2);
    stop_probing();
    peer_set_answer(peers[0], agree);
    peer_set_answer(peers[1], agree);
    ck_assert_uint_le(time_of_change(HEDGE_FAR_MS - 1.0), 10000);
    ck_assert_uint_le(time_of_change(200.0), 15000);
    ck_assert_uint_gt(time_of_change(400.0), 15000);
    ck_assert_uint_le(time_of_change(4000.0), 20000);
    timeout = client_timeout(handle);
    ck_assert_int_eq(quadhsm_set_timeout(handle, 10000), QUADHSM_OK);
    ck_assert_uint_le(time_of_change(400.0), 10000);
    client_restore_timeout(handle, timeout);
    ck_assert_uint_gt(time_of_change(400.0), 15000);
}
END_TEST

START_TEST(a_node_that_moves_far_away_is_ready_again)
{
    open_ready(1);
    peer_set_delay(peers[0], 600);
    WAIT_UNTIL(LOCKED(endpoint(0)->health.round_trip_ms) >= 100);
    ck_assert(probed("alpha", QUADHSM_READY));
}
END_TEST

START_TEST(much_data_for_a_far_node_has_more_time_than_the_timeout)
{
    static uint8_t data[1u << 20];
    Quadhsm__Request request = QUADHSM__REQUEST__INIT;
    Quadhsm__Use use = QUADHSM__USE__INIT;
    Quadhsm__Response *response;

    peer_set_delay(peers[0], 100);
    open_ready(1);
    peer_set_mode(peers[0], PEER_WORKS);
    peer_set_delay(peers[0], 600);
    ck_assert_int_eq(quadhsm_set_timeout(handle, 300), QUADHSM_OK);
    use.data = (ProtobufCBinaryData){.data = data, .len = sizeof data};
    request.op_case = QUADHSM__REQUEST__OP_USE;
    request.use = &use;
    ck_assert_int_eq(client_call(handle, &request, &response), QH_OK);
    wire_message_free(&response->base);
    ck_assert_uint_eq(peer_requests(peers[0]), 2);
    ck_assert_int_eq(call_use(0), QH_ETIMEOUT);
}
END_TEST

/* ---- silent and stuck nodes ---- */

static void *change(void *result)
{
    *(enum qh_err *)result = call_destroy();
    return NULL;
}

START_TEST(a_waiting_call_moves_when_another_finds_the_node_silent)
{
    enum qh_err result;
    pthread_t thread;

    open_ready(2);
    stop_probing();
    /* By its own delays, the change would wait for half of its timeout. */
    (void)LOCKED(endpoint(0)->health.jitter_ms = 1e6);
    ck_assert_int_eq(quadhsm_set_timeout(handle, 600000), QUADHSM_OK);
    peer_set_mode(peers[0], PEER_FROZEN);
    ck_assert_int_eq(pthread_create(&thread, NULL, change, &result), 0);
    WAIT_UNTIL(LOCKED(endpoint(0)->health.in_flight) == 1);
    (void)LOCKED(handle->balancer.hedge.kinds[HEDGE_USE].measured = false);
    (void)LOCKED(handle->balancer.hedge.kinds[HEDGE_USE].service_ms = 0.0);
    ck_assert_int_eq(quadhsm_set_timeout(handle, 4000), QUADHSM_OK);
    ck_assert_int_eq(call_use(0), QH_OK);
    ck_assert_int_eq(pthread_join(thread, NULL), 0);
    ck_assert_int_eq(result, QH_OK);
}
END_TEST

START_TEST(a_crowd_leaves_a_frozen_node)
{
    open_ready(2);
    peer_set_mode(peers[0], PEER_FROZEN);
    use_in_crowd();
    ck_assert_uint_gt(LOCKED(endpoint(0)->health.silent_ms), 0);
}
END_TEST

START_TEST(a_node_that_only_answers_pings_is_avoided)
{
    unsigned asked;

    open_ready(2);
    peer_set_mode(peers[0], PEER_SLOW);
    WAIT_UNTIL(answers("beta") && LOCKED(endpoint(0)->health.ejection[false].until_ms) != 0);
    (void)LOCKED(endpoint(0)->health.ejection[false].until_ms += PATIENCE_MS);
    asked = peer_requests(peers[0]);
    measure();
    ck_assert(answers("beta"));
    ck_assert_uint_eq(peer_requests(peers[0]), asked);
    peer_set_mode(peers[0], PEER_ANSWERS);
    (void)LOCKED(endpoint(0)->health.ejection[false].until_ms = 1);
    WAIT_UNTIL(answers("alpha"));
}
END_TEST

START_TEST(a_node_that_answers_pings_may_take_longer_than_a_silent_one)
{
    unsigned asked;

    open_ready(2);
    asked = peer_requests(peers[1]); /* the first call goes to the node that answers first */
    stop_probing();
    /* The delays are then 1,750 ms for a silent node and 2,500 ms for a slow one. */
    (void)LOCKED(endpoint(0)->health.jitter_ms = 375.0);
    peer_set_mode(peers[0], PEER_WORKS);
    peer_set_delay(peers[0], 1850);
    ck_assert(answers("alpha"));
    ck_assert_uint_eq(peer_requests(peers[1]), asked);
}
END_TEST

START_TEST(a_call_does_not_repeat_a_slow_handshake)
{
    unsigned accepted;

    open_ready(1);
    stop_probing();
    handle_endpoint_failed(handle, endpoint(0));
    stop_probing();
    ck_assert_int_eq(call_random(), QH_OK); /* the node has now accepted all older connections */
    accepted = peer_accepted(peers[0]);
    handle_endpoint_failed(handle, endpoint(0));
    stop_probing();
    peer_set_mode(peers[0], PEER_FROZEN);
    ck_assert_int_eq(quadhsm_set_timeout(handle, 2500), QUADHSM_OK);
    ck_assert_int_ne(call_random(), QH_OK);
    peer_set_mode(peers[0], PEER_ANSWERS);
    ck_assert_int_eq(quadhsm_set_timeout(handle, PATIENCE_MS), QUADHSM_OK);
    ck_assert_int_eq(call_random(), QH_OK);
    ck_assert_uint_le(peer_accepted(peers[0]), accepted + 2);
}
END_TEST

START_TEST(a_probe_reports_a_slow_handshake_and_goes_on_with_it)
{
    peer_set_mode(peers[0], PEER_FROZEN);
    open_handle(1);
    quadhsm_forbid_threads(handle);
    measure();
    ck_assert_int_eq(endpoint(0)->health.state, HEALTH_DOWN);
    ck_assert_int_eq(handle->prober.probes[0].stage, PROBE_CONNECT);
    peer_set_mode(peers[0], PEER_ANSWERS);
    WAIT_UNTIL((measure(), probed("alpha", QUADHSM_READY)));
}
END_TEST

/* ---- firewalls ---- */

/* A call that finds its connections forgotten dials several nodes, and any of them may win. */
static const struct endpoint *endpoint_that_answered(void)
{
    size_t i = 0;

    while (strcmp(names[i], quadhsm_last_node()) != 0) {
        ck_assert_uint_lt(++i, PEERS);
    }
    return endpoint(i);
}

/* Returns the seconds after which the newest channel to the node sends a keep-alive. */
static int keep_alive_s(const struct endpoint *node)
{
    const struct pool *pool = &node->pool;
    socklen_t size = sizeof(int);
    int idle_s = 0;

    handle_lock(handle);
    if (pool->count > 0) {
        (void)getsockopt(channel_fd(shared_channel_channel(pool->list[pool->count - 1])),
                         IPPROTO_TCP, TCP_KEEPIDLE, &idle_s, &size);
    }
    handle_unlock(handle);
    return idle_s;
}

/* With one node, and with all. The timeout would not do for trying the connections one by one. */
START_TEST(forgotten_connections_cost_no_call)
{
    unsigned count = _i == 0 ? 1 : PEERS;

    open_ready(count);
    /* The calls must overlap, however long this machine takes to start their threads. */
    for (unsigned delay_ms = 5; LOCKED(endpoint(0)->pool.count) < 4; delay_ms += 10) {
        peer_set_delay(peers[0], delay_ms);
        use_in_crowd();
    }
    peer_set_delay(peers[0], 0);
    stop_probing();
    nap(POOL_AGED_MS);
    for (unsigned i = 0; i < count; i++) {
        peer_forget(peers[i]);
    }
    ck_assert_int_eq(quadhsm_set_timeout(handle, 3000), QUADHSM_OK);
    ck_assert_int_eq(call_use(0), QH_OK);
    ck_assert_int_eq(keep_alive_s(endpoint_that_answered()), HANDLE_KEEP_ALIVE_S);
    for (unsigned i = 0; i < count; i++) {
        ck_assert_uint_le(LOCKED(endpoint(i)->pool.count), 1);
    }
    use_in_crowd();
}
END_TEST

START_TEST(a_source_that_this_machine_lacks_is_named)
{
    struct client_config *config = config_for(1, "east");

    (void)snprintf(config->source, sizeof config->source, "203.0.113.7");
    ck_assert_int_eq(client_open_config(config, &handle), QH_OK);
    ck_assert_int_eq(quadhsm_set_timeout(handle, 100), QUADHSM_OK);
    ck_assert_int_eq(call_random(), QH_ESYSTEM);
    ck_assert_ptr_nonnull(
        strstr(quadhsm_error_detail(), "source: 203.0.113.7 is no address of this machine"));
}
END_TEST

/* ---- deadlines ---- */

START_TEST(a_deadline_ends_only_the_use_of_a_key)
{
    open_ready(1);
    peer_set_mode(peers[0], PEER_WORKS);
    peer_set_delay(peers[0], 2 * DEADLINE_MS);
    ck_assert_int_eq(quadhsm_set_deadline(handle, DEADLINE_MS), QUADHSM_OK);
    ck_assert_int_eq(keep_alive_s(endpoint(0)), HANDLE_KEEP_ALIVE_S);
    ck_assert_int_eq(call_destroy(), QH_OK);
    ck_assert_int_eq(call_random(), QH_OK);
    peer_set_delay(peers[0], 5000);
    ck_assert_int_eq(call_use(0), QH_ETIMEOUT);
    ck_assert_ptr_nonnull(strstr(quadhsm_error_detail(), "deadline_ms allows only 200 ms"));
    ck_assert_int_eq(quadhsm_set_deadline(handle, 0), QUADHSM_OK);
    peer_set_delay(peers[0], 2 * DEADLINE_MS);
    ck_assert_int_eq(call_use(0), QH_OK);
}
END_TEST

START_TEST(the_first_call_of_a_process_may_outlast_the_deadline)
{
    struct client_config *config = config_for(1, "east");

    config->deadline_ms = DEADLINE_MS;
    peer_set_delay(peers[0], 2 * DEADLINE_MS);
    ck_assert_int_eq(client_open_config(config, &handle), QH_OK);
    ck_assert_int_eq(call_use(0), QH_OK);
    peer_set_delay(peers[0], 5000);
    ck_assert_int_eq(call_use(0), QH_ETIMEOUT);
}
END_TEST

START_TEST(a_node_beyond_the_deadline_comes_after_one_that_is_cut_off)
{
    open_ready(2);
    peer_set_leaderless(peers[0], 60000);
    WAIT_UNTIL(answers("beta"));
    stop_probing();
    (void)LOCKED(endpoint(1)->health.round_trip_ms = 5000.0);
    ck_assert_int_eq(quadhsm_set_deadline(handle, 5000), QUADHSM_OK);
    ck_assert_int_eq(call_use(0), QH_OK);
    ck_assert_str_eq(quadhsm_last_node(), "alpha");
}
END_TEST

/* By the delays alone, gamma would be asked after 4 s, and answer 500 ms too late. */
START_TEST(a_second_near_node_leaves_a_far_one_its_time)
{
    open_ready(3);
    stop_probing();
    peer_set_mode(peers[0], PEER_SLOW);
    peer_set_mode(peers[1], PEER_SLOW);
    peer_set_mode(peers[2], PEER_WORKS);
    peer_set_delay(peers[2], 4500);
    handle_lock(handle);
    for (size_t i = 0; i < PEERS; i++) {
        endpoint(i)->health.state = HEALTH_UP;
        endpoint(i)->health.round_trip_ms = i < 2 ? 1.0 : 4500.0;
        endpoint(i)->health.least_ms[0] = endpoint(i)->health.round_trip_ms;
        endpoint(i)->health.least_ms[1] = endpoint(i)->health.round_trip_ms;
        endpoint(i)->health.jitter_ms = 1000.0;
    }
    handle_unlock(handle);
    ck_assert_int_eq(quadhsm_set_deadline(handle, 8000), QUADHSM_OK);
    ck_assert_int_eq(call_use(0), QH_OK);
    ck_assert_str_eq(quadhsm_last_node(), "gamma");
}
END_TEST

static uint32_t has_no_new_revision(unsigned asked, const Quadhsm__Request *request,
                                    Quadhsm__Response *response)
{
    (void)asked;
    (void)response;
    return request->min_revision > 10 ? QH_ESTALE : QH_OK;
}

/* The line has just failed, and the delays of the two far nodes together exceed the deadline. */
static void lose_far_nodes(uint64_t near_revision)
{
    for (size_t i = 0; i < PEERS; i++) {
        peer_set_revision(peers[i], 20);
    }
    open_ready(PEERS);
    ck_assert_int_eq(call_random(), QH_OK);
    stop_probing();
    peer_set_revision(peers[0], near_revision);
    peer_set_mode(peers[0], PEER_WORKS);
    peer_set_mode(peers[1], PEER_FROZEN);
    peer_set_mode(peers[2], PEER_FROZEN);
    handle_lock(handle);
    for (size_t i = 0; i < PEERS; i++) {
        endpoint(i)->health.state = HEALTH_UP;
        endpoint(i)->health.revision = i == 0 ? near_revision : 20;
        endpoint(i)->health.round_trip_ms = i == 0 ? 1.0 : 2700.0;
    }
    handle_unlock(handle);
    ck_assert_int_eq(quadhsm_set_deadline(handle, 6000), QUADHSM_OK);
}

START_TEST(a_near_node_that_says_it_is_behind_is_asked_again_before_the_deadline)
{
    lose_far_nodes(10);
    peer_set_answer(peers[0], has_no_new_revision);
    ck_assert_int_eq(call_use(20), QH_OK);
    ck_assert_str_eq(quadhsm_last_node(), "alpha");
    ck_assert_int_eq(peer_last(peers[0]).level, QUADHSM__LEVEL__LEVEL_LOCAL);
}
END_TEST

/* The node has all that the handle has seen, and comes last for another reason. */
START_TEST(a_near_node_in_doubt_is_asked_before_the_deadline)
{
    lose_far_nodes(20);
    handle_lock(handle);
    endpoint(0)->health.lagging = _i == 0;
    endpoint(0)->health.state = _i == 0 ? HEALTH_UP : HEALTH_SUSPECT;
    handle_unlock(handle);
    ck_assert_int_eq(call_use(20), QH_OK);
    ck_assert_str_eq(quadhsm_last_node(), "alpha");
}
END_TEST

START_TEST(a_node_that_misses_the_deadline_is_left_although_it_seemed_slow)
{
    open_ready(2);
    stop_probing();
    peer_set_mode(peers[0], PEER_FROZEN);
    handle_lock(handle);
    endpoint(0)->health.state = HEALTH_UP;
    endpoint(0)->health.round_trip_ms = 1450.0; /* its delay is then longer than the deadline */
    endpoint(1)->health.round_trip_ms = 1460.0; /* a nearer node would be asked in time */
    handle_unlock(handle);
    ck_assert_int_eq(quadhsm_set_deadline(handle, 1500), QUADHSM_OK);
    ck_assert_int_eq(call_use(0), QH_ETIMEOUT);
    ck_assert_int_eq(call_use(0), QH_OK);
}
END_TEST

START_TEST(a_deadline_without_time_for_a_ping_has_time_for_a_new_connection)
{
    open_ready(1);
    stop_probing();
    nap(POOL_AGED_MS);
    peer_forget(peers[0]);
    (void)LOCKED(endpoint(0)->health.round_trip_ms = 500.0);
    ck_assert_int_eq(quadhsm_set_deadline(handle, 4000), QUADHSM_OK);
    ck_assert_int_eq(call_use(0), QH_OK);
}
END_TEST

START_TEST(a_deadline_keeps_a_channel_to_each_node_without_a_thread)
{
    open_handle(PEERS);
    quadhsm_forbid_threads(handle);
    ck_assert_int_eq(quadhsm_set_deadline(handle, 5000), QUADHSM_OK);
    for (size_t i = 0; i < PEERS; i++) {
        WAIT_UNTIL((measure(), LOCKED(endpoint(i)->pool.count) > 0));
    }
}
END_TEST

START_TEST(a_deadline_allows_for_the_transfer_to_a_far_node)
{
    static uint8_t data[30000];
    Quadhsm__Request request = QUADHSM__REQUEST__INIT;
    Quadhsm__Use use = QUADHSM__USE__INIT;
    Quadhsm__Response *response;

    open_ready(1);
    stop_probing();
    peer_set_mode(peers[0], PEER_WORKS);
    peer_set_delay(peers[0], 1200);
    (void)LOCKED(endpoint(0)->health.state = HEALTH_UP);
    (void)LOCKED(endpoint(0)->health.round_trip_ms = 800.0);
    ck_assert_int_eq(quadhsm_set_deadline(handle, 1000), QUADHSM_OK);
    use.data = (ProtobufCBinaryData){.data = data, .len = sizeof data};
    request.op_case = QUADHSM__REQUEST__OP_USE;
    request.use = &use;
    ck_assert_int_eq(client_call(handle, &request, &response), QH_OK);
    wire_message_free(&response->base);
}
END_TEST

START_TEST(calls_without_time_for_a_new_connection_share_an_open_one)
{
    struct pool *pool;
    bool fresh;

    open_ready(1);
    stop_probing();
    pool = &endpoint(0)->pool;
    ck_assert_uint_gt(pool->count, 0);
    for (size_t i = 0; i < pool->count * POOL_CROWD_MAX; i++) {
        ck_assert_ptr_nonnull(pool_take(pool, &(struct pool_wish){.crowd = true}, 0, &fresh));
    }
    ck_assert_ptr_null(pool_take(pool, &(struct pool_wish){.crowd = true}, 0, &fresh));
    for (size_t i = 0; i < pool->count * POOL_CROWD_MAX; i++) {
        ck_assert_ptr_null(pool_leave(pool->list[i % pool->count], 0));
    }
}
END_TEST

START_TEST(deadlines_have_limits)
{
    open_handle(1);
    ck_assert_int_eq(quadhsm_set_deadline(handle, 49), QUADHSM_EINVAL);
    ck_assert_ptr_nonnull(strstr(quadhsm_error_detail(), "give 50 to 600000 ms"));
    ck_assert_int_eq(quadhsm_set_deadline(handle, 50), QUADHSM_OK);
    ck_assert_int_eq(quadhsm_set_deadline(handle, 600000), QUADHSM_OK);
    ck_assert_int_eq(quadhsm_set_deadline(handle, 600001), QUADHSM_EINVAL);
}
END_TEST

TEST_MAIN_WITH_THREADS()
{
    Suite *suite = suite_create("overdue");
    TCase *tcase = tcase_create("overdue");

    tcase_add_checked_fixture(tcase, set_up, tear_down);
    tcase_set_timeout(tcase, 60);
    tcase_add_test(tcase, a_node_that_is_cut_off_is_left_until_it_has_a_leader);
    tcase_add_test(tcase, an_election_keeps_calls_at_the_near_node);
    tcase_add_loop_test(tcase, a_new_process_waits_for_a_far_node_if_the_near_one_has_no_leader, 0,
                        2);
    tcase_add_test(tcase, a_node_that_is_cut_off_is_used_if_no_other_answers);
    tcase_add_test(tcase, a_node_that_stays_behind_is_left_until_it_has_caught_up);
    tcase_add_test(tcase, a_far_node_is_asked_once);
    tcase_add_test(tcase, only_the_default_time_out_of_a_change_follows_the_distance);
    tcase_add_test(tcase, a_node_that_moves_far_away_is_ready_again);
    tcase_add_test(tcase, much_data_for_a_far_node_has_more_time_than_the_timeout);
    tcase_add_test(tcase, a_waiting_call_moves_when_another_finds_the_node_silent);
    tcase_add_test(tcase, a_crowd_leaves_a_frozen_node);
    tcase_add_test(tcase, a_node_that_only_answers_pings_is_avoided);
    tcase_add_test(tcase, a_node_that_answers_pings_may_take_longer_than_a_silent_one);
    tcase_add_loop_test(tcase, forgotten_connections_cost_no_call, 0, 2);
    tcase_add_test(tcase, a_deadline_ends_only_the_use_of_a_key);
    tcase_add_test(tcase, the_first_call_of_a_process_may_outlast_the_deadline);
    tcase_add_test(tcase, a_node_beyond_the_deadline_comes_after_one_that_is_cut_off);
    tcase_add_test(tcase, deadlines_have_limits);
    tcase_add_test(tcase, a_second_near_node_leaves_a_far_one_its_time);
    tcase_add_test(tcase, a_near_node_that_says_it_is_behind_is_asked_again_before_the_deadline);
    tcase_add_loop_test(tcase, a_near_node_in_doubt_is_asked_before_the_deadline, 0, 2);
    tcase_add_test(tcase, a_node_that_misses_the_deadline_is_left_although_it_seemed_slow);
    tcase_add_test(tcase, a_deadline_without_time_for_a_ping_has_time_for_a_new_connection);
    tcase_add_test(tcase, a_deadline_keeps_a_channel_to_each_node_without_a_thread);
    tcase_add_test(tcase, a_deadline_allows_for_the_transfer_to_a_far_node);
    tcase_add_test(tcase, a_source_that_this_machine_lacks_is_named);
    tcase_add_test(tcase, a_call_does_not_repeat_a_slow_handshake);
    tcase_add_test(tcase, a_probe_reports_a_slow_handshake_and_goes_on_with_it);
    tcase_add_test(tcase, calls_without_time_for_a_new_connection_share_an_open_one);
    tcase_add_test(tcase, the_list_of_a_node_in_a_minority_is_ignored);
    tcase_add_test(tcase, only_a_newer_proof_of_a_revision_replaces_the_one_that_is_kept);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
