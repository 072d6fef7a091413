/* Tests that a request which crashes nodes ends only two of three, in each way of making a call. */
#include <pthread.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/mman.h>

#include "client/core/error.h"
#include "client/policy/failover.h"
#include "client/quadhsm_queue.h"
#include "tests/unit/fixture/item_peers.h"
#include "wire/frame.h"

#define ITEMS 300u /* two portions */
#define FAULTY 7u
#define THREADS 4u

static const uint8_t partition[QUADHSM_PARTITION_ID_SIZE] = "one partition..";
static const struct quadhsm_object key = {.id = "an object's id."};
static const struct quadhsm_mechanism hmac = {.type = QUADHSM_CKM_SHA256_HMAC};
static struct quadhsm_token *token;
static struct quadhsm_item items[ITEMS];
static uint32_t numbers[ITEMS];
static struct echo echoes[ITEMS];
static atomic_uint *deaths; /* of the faulty use; the nodes' processes share it */

static void set_up_items(void)
{
    deaths = mmap(NULL, sizeof *deaths, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    ck_assert_ptr_ne(deaths, MAP_FAILED);
    set_up();
    open_ready(PEERS);
    ck_assert_int_eq(quadhsm_token_open(handle, partition, &token), QUADHSM_OK);
    for (uint32_t i = 0; i < ITEMS; i++) {
        numbers[i] = i;
        items[i] = (struct quadhsm_item){
            .use = {.mechanism = &hmac, .data = &numbers[i], .data_size = sizeof numbers[i]},
            .key = &key,
            .out = &echoes[i],
            .room = sizeof echoes[i]};
    }
}

static void tear_down_items(void)
{
    quadhsm_token_close(token);
    tear_down();
}

/* ---- nodes ---- */

static uint32_t dies(unsigned asked, const Quadhsm__Request *request, Quadhsm__Response *response)
{
    (void)asked, (void)request, (void)response;
    return PEER_DIES;
}

static uint32_t stops(unsigned asked, const Quadhsm__Request *request, Quadhsm__Response *response)
{
    (void)asked, (void)request, (void)response;
    return PEER_STOPS;
}

static bool is_faulty(const Quadhsm__Use *use)
{
    const uint32_t faulty = FAULTY;

    return memcmp(use->data.data, &faulty, sizeof faulty) == 0;
}

static uint32_t dies_of_one(unsigned asked, const Quadhsm__Request *request,
                            Quadhsm__Response *response)
{
    bool many = request->op_case == QUADHSM__REQUEST__OP_USE_MANY;

    for (size_t i = 0; i < (many ? request->use_many->n_items : 1); i++) {
        if (is_faulty(many ? request->use_many->items[i]->use : request->use)) {
            atomic_fetch_add(deaths, 1);
            return PEER_DIES;
        }
    }
    return does_all(asked, request, response);
}

static uint32_t dies_of_one_after_delays(unsigned asked, const Quadhsm__Request *request,
                                         Quadhsm__Response *response)
{
    if (request->op_case == QUADHSM__REQUEST__OP_USE && !is_faulty(request->use)) {
        nap(FAILOVER_APART_MS / (FAULTY - 1));
    }
    return dies_of_one(asked, request, response);
}

static uint32_t dies_of_second_part(unsigned asked, const Quadhsm__Request *request,
                                    Quadhsm__Response *response)
{
    (void)asked;
    response->result_case = QUADHSM__RESPONSE__RESULT_USE_PART;
    response->use_part = wire_message_new(&quadhsm__use_part__descriptor);
    response->use_part->next = QUADHSM__USE_NEXT__USE_NEXT_PART;
    return request->use_long->offset > 0 ? PEER_DIES : QH_OK;
}

static int sign(uint32_t number)
{
    struct echo echo;
    size_t size;

    return quadhsm_sign(token, &key, &hmac, &number, sizeof number, &echo, sizeof echo, &size);
}

static void expect_survivor(void)
{
    set_nodes(does_all, does_all);
    ck_assert_int_eq(sign(0), QUADHSM_OK);
}

static void expect_named(const char *detail)
{
    ck_assert_msg(strstr(detail, "alpha") != NULL &&
                      (strstr(detail, "beta") != NULL) != (strstr(detail, "gamma") != NULL),
                  "%s", detail);
}

/* ---- blocking calls ---- */

START_TEST(a_faulty_use_ends_two_nodes_and_names_them)
{
    set_nodes(dies, dies);
    ck_assert_int_eq(sign(FAULTY), QUADHSM_ECRASHED);
    expect_named(quadhsm_error_detail());
    ck_assert(!quadhsm_error_is_retryable(QUADHSM_ECRASHED));
    expect_survivor();
}
END_TEST

START_TEST(a_faulty_change_has_an_unknown_outcome)
{
    set_nodes(dies, dies);
    ck_assert_int_eq(call_destroy(), QH_EUNKNOWN);
    expect_named(quadhsm_error_detail());
    ck_assert_ptr_nonnull(strstr(quadhsm_error_detail(), "is not known"));
    ck_assert(error_tells_of_crash(QUADHSM_EUNKNOWN, quadhsm_error_detail()));
    expect_survivor();
}
END_TEST

START_TEST(two_connections_that_break_are_no_crash)
{
    peer_set_mode(peers[0], PEER_BREAKS);
    peer_set_mode(peers[1 + _i], PEER_BREAKS);
    ck_assert_int_eq(call_random(), QH_OK);
}
END_TEST

START_TEST(a_node_that_is_dead_already_is_no_second_strike)
{
    set_nodes(dies, does_all);
    peer_kill(peers[1 + _i]);
    ck_assert_int_eq(sign(0), QUADHSM_OK);
}
END_TEST

/* Two nodes stand still with the request, as they would while they write core files. */
static void *end_stopped_nodes(void *requests)
{
    while (peer_requests(peers[1]) + peer_requests(peers[2]) == *(unsigned *)requests) {
        nap(2);
    }
    nap(600); /* Both are overdue by now. */
    for (unsigned i = 0; i < PEERS; i++) {
        if (peer_asked(peers[i]) > 0) {
            peer_kill(peers[i]);
        }
    }
    return NULL;
}

START_TEST(nodes_that_die_slowly_do_not_send_the_call_to_a_third)
{
    unsigned requests = peer_requests(peers[1]) + peer_requests(peers[2]);
    pthread_t thread;

    set_nodes(stops, stops);
    ck_assert_int_eq(pthread_create(&thread, NULL, end_stopped_nodes, &requests), 0);
    ck_assert_int_eq(sign(FAULTY), QUADHSM_ECRASHED);
    ck_assert_int_eq(pthread_join(thread, NULL), 0);
    expect_survivor();
}
END_TEST

static atomic_bool stopping;
static atomic_uint signed_count, failed_count;

/* Busy threads slow the steady clock, by which the faulty call waits after the second death. */
static void *sign_in_loop(void *unused)
{
    while (!atomic_load(&stopping)) {
        atomic_fetch_add(sign(0) == QUADHSM_OK ? &signed_count : &failed_count, 1);
        if (atomic_load(deaths) >= 2) {
            nap(5);
        }
    }
    return unused;
}

START_TEST(other_threads_of_the_handle_are_not_blamed)
{
    pthread_t threads[THREADS];

    set_nodes(dies_of_one, dies_of_one);
    atomic_store(&stopping, false);
    for (unsigned i = 0; i < THREADS; i++) {
        ck_assert_int_eq(pthread_create(&threads[i], NULL, sign_in_loop, NULL), 0);
    }
    WAIT_UNTIL(atomic_load(&signed_count) > 10 * THREADS);
    ck_assert_int_eq(sign(FAULTY), QUADHSM_ECRASHED);
    atomic_store(&stopping, true);
    for (unsigned i = 0; i < THREADS; i++) {
        ck_assert_int_eq(pthread_join(threads[i], NULL), 0);
    }
    ck_assert_uint_eq(atomic_load(&failed_count), 0);
    expect_survivor();
}
END_TEST

START_TEST(long_data_is_not_begun_at_a_third_node)
{
    static const uint8_t data[2 * USE_DATA_SIZE_MAX];
    uint8_t out[64];
    size_t size;

    set_nodes(dies_of_second_part, dies_of_second_part);
    ck_assert_int_eq(quadhsm_sign(token, &key, &hmac, data, sizeof data, out, sizeof out, &size),
                     QUADHSM_ECRASHED);
    expect_survivor();
}
END_TEST

/* ---- batches ---- */

START_TEST(a_bulk_call_that_leaves_a_dead_node_counts_as_a_failover)
{
    set_nodes(dies, does_all);
    ck_assert_int_eq(quadhsm_use_many(token, items, 2), QUADHSM_OK);
    ck_assert_uint_gt(quadhsm_count(handle, QUADHSM_COUNT_FAILOVERS), 0);
}
END_TEST

START_TEST(only_the_faulty_item_of_a_bulk_call_fails)
{
    set_nodes(dies_of_one, dies_of_one);
    ck_assert_int_eq(quadhsm_use_many(token, items, ITEMS), QUADHSM_ECRASHED);
    expect_named(quadhsm_error_detail());
    for (uint32_t i = 0; i < ITEMS; i++) {
        ck_assert_int_eq(items[i].error, i == FAULTY ? QUADHSM_ECRASHED : QUADHSM_OK);
    }
    expect_survivor();
}
END_TEST

/* The time for single items is over before the faulty one has its turn. */
START_TEST(a_faulty_portion_does_not_fail_the_next_one)
{
    set_nodes(dies_of_one_after_delays, dies_of_one_after_delays);
    ck_assert_int_eq(quadhsm_use_many(token, items, ITEMS), QUADHSM_ECRASHED);
    ck_assert_int_eq(items[FAULTY].error, QUADHSM_ECRASHED);
    for (uint32_t i = USE_ITEMS_MAX; i < ITEMS; i++) {
        ck_assert_int_eq(items[i].error, QUADHSM_OK);
    }
    expect_survivor();
}
END_TEST

/* The second time, nodes have served the shape before, and the items have the same data. */
START_TEST(a_bulk_call_of_faulty_items_ends_two_nodes)
{
    for (uint32_t i = 0; _i == 1 && i < ITEMS; i++) {
        numbers[i] = FAULTY;
    }
    if (_i == 1) {
        expect_survivor();
    }
    set_nodes(dies, dies);
    ck_assert_int_eq(quadhsm_use_many(token, items, ITEMS), QUADHSM_ECRASHED);
    for (uint32_t i = 0; i < ITEMS; i++) {
        ck_assert_int_eq(items[i].error, QUADHSM_ECRASHED);
    }
    expect_survivor();
}
END_TEST

static void submit(struct quadhsm_queue *queue, uint32_t count, unsigned timeout_ms)
{
    for (uint32_t i = 0; i < count; i++) {
        const struct quadhsm_call call = {
            .use = items[i].use, .key = &key, .timeout_ms = timeout_ms, .user_data = &numbers[i]};
        uint64_t id;

        ck_assert_int_eq(quadhsm_submit(queue, &call, &id), QUADHSM_OK);
    }
}

static struct quadhsm_result *collect(struct quadhsm_queue *queue)
{
    struct quadhsm_result *result;
    size_t count;

    WAIT_UNTIL(quadhsm_collect(queue, &result, 1, &count) == QUADHSM_OK && count == 1);
    return result;
}

START_TEST(only_the_faulty_call_of_a_queue_fails)
{
    const uint32_t count = 24;
    struct quadhsm_queue *queue;

    set_nodes(dies_of_one, dies_of_one);
    ck_assert_int_eq(sign(0), QUADHSM_OK);
    ck_assert_int_eq(quadhsm_queue_open(token, ITEMS, &queue), QUADHSM_OK);
    submit(queue, count, 0);
    for (uint32_t i = 0; i < count; i++) {
        struct quadhsm_result *result = collect(queue);

        ck_assert_int_eq(result->error,
                         result->user_data == &numbers[FAULTY] ? QUADHSM_ECRASHED : QUADHSM_OK);
        quadhsm_result_free(result);
    }
    quadhsm_queue_close(queue);
    expect_survivor();
}
END_TEST

/* The first calls fill the window, and outlast the others. They would leave it if they met a
 * connection that the client still takes for open. */
START_TEST(a_queue_does_not_blame_its_caller_for_an_outage)
{
    struct quadhsm_queue *queue;

    for (unsigned i = 0; i < PEERS; i++) {
        peer_kill(peers[i]);
    }
    for (unsigned i = 0; i < PEERS; i++) {
        WAIT_UNTIL(probed(names[i], QUADHSM_UNREACHABLE));
    }
    ck_assert_int_eq(quadhsm_queue_open(token, 2 * (size_t)ITEMS, &queue), QUADHSM_OK);
    submit(queue, ITEMS, QUADHSM_CALL_TIMEOUT_MAX_MS);
    submit(queue, ITEMS, 1000);
    for (uint32_t i = 0; i < ITEMS; i++) {
        struct quadhsm_result *result = collect(queue);

        ck_assert_int_eq(result->error, QUADHSM_ETIMEOUT);
        ck_assert_msg(strstr(result->detail, "no node has answered") != NULL, "%s", result->detail);
        quadhsm_result_free(result);
    }
    quadhsm_queue_close(queue);
}
END_TEST

TEST_MAIN_WITH_THREADS()
{
    Suite *suite = suite_create("crash");
    TCase *group = tcase_create("crash");

    tcase_add_checked_fixture(group, set_up_items, tear_down_items);
    tcase_set_timeout(group, 60);
    tcase_add_test(group, a_faulty_use_ends_two_nodes_and_names_them);
    tcase_add_test(group, a_faulty_change_has_an_unknown_outcome);
    tcase_add_loop_test(group, two_connections_that_break_are_no_crash, 0, 2);
    tcase_add_loop_test(group, a_node_that_is_dead_already_is_no_second_strike, 0, 2);
    tcase_add_test(group, nodes_that_die_slowly_do_not_send_the_call_to_a_third);
    tcase_add_test(group, other_threads_of_the_handle_are_not_blamed);
    tcase_add_test(group, long_data_is_not_begun_at_a_third_node);
    tcase_add_test(group, a_bulk_call_that_leaves_a_dead_node_counts_as_a_failover);
    tcase_add_test(group, only_the_faulty_item_of_a_bulk_call_fails);
    tcase_add_test(group, a_faulty_portion_does_not_fail_the_next_one);
    tcase_add_loop_test(group, a_bulk_call_of_faulty_items_ends_two_nodes, 0, 2);
    tcase_add_test(group, only_the_faulty_call_of_a_queue_fails);
    tcase_add_test(group, a_queue_does_not_blame_its_caller_for_an_outage);
    suite_add_tcase(suite, group);
    return test_main(suite);
}
