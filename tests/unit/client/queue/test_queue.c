/* Tests calls that do not block, with nodes that answer, refuse, hang or die. */
#include "client/quadhsm_queue.h"

#include <glob.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>

#include "client/call/latest.h"
#include "client/net/shared_channel.h"
#include "client/policy/window.h"
#include "tests/unit/fixture/item_peers.h"

#define CALLS 600u
#define THREADS 4u
#define LONG_MS QUADHSM_CALL_TIMEOUT_MAX_MS

static const uint8_t partition[QUADHSM_PARTITION_ID_SIZE] = "one partition..";
static const struct quadhsm_object key = {.id = "an object's id."};
static const struct quadhsm_mechanism hmac = {.type = QUADHSM_CKM_SHA256_HMAC};
static const struct quadhsm_mechanism rsa = {.type = QUADHSM_CKM_SHA256_RSA_PKCS};
static struct quadhsm_token *token;
static struct quadhsm_queue *queue;
static struct quadhsm_call pattern; /* for the next calls */
static uint64_t ids[CALLS];
static struct quadhsm_result *results[CALLS];

static void set_up_queue(void)
{
    set_up();
    open_ready(PEERS);
    set_nodes(does_all, does_all);
    ck_assert_int_eq(quadhsm_token_open(handle, partition, &token), QUADHSM_OK);
    ck_assert_int_eq(quadhsm_queue_open(token, CALLS, &queue), QUADHSM_OK);
    pattern = (struct quadhsm_call){.use.mechanism = &hmac, .key = &key};
}

static void tear_down_queue(void)
{
    quadhsm_queue_close(queue);
    for (size_t i = 0; i < CALLS; i++) {
        quadhsm_result_free(results[i]);
        results[i] = NULL;
    }
    quadhsm_token_close(token);
    tear_down();
}

/* The data and the reference are gone when this returns. */
static void submit(uint32_t from, uint32_t count)
{
    for (uint32_t number = from; number < from + count; number++) {
        struct quadhsm_call call = pattern;
        char reference[16];

        (void)snprintf(reference, sizeof reference, "r%u", number);
        call.use.data = &number;
        call.use.data_size = sizeof number;
        call.reference = reference;
        call.user_data = &results[number];
        ck_assert_int_eq(quadhsm_submit(queue, &call, &ids[number]), QUADHSM_OK);
    }
}

static bool is_readable(void)
{
    return socket_poll_one(quadhsm_queue_fd(queue), SOCKET_IN, 0);
}

static void collect(size_t wanted)
{
    for (size_t count; wanted > 0; wanted--) {
        struct quadhsm_result *result, **place;

        WAIT_UNTIL(is_readable());
        ck_assert_int_eq(quadhsm_collect(queue, &result, 1, &count), QUADHSM_OK);
        ck_assert_uint_eq(count, 1);
        place = result->user_data;
        ck_assert_ptr_null(*place);
        ck_assert_uint_eq(result->id, ids[place - results]);
        *place = result;
    }
}

static const struct echo *expect_done(uint32_t number)
{
    const struct quadhsm_result *result = results[number];
    const struct echo *echo = result->out;

    ck_assert_msg(result->error == QUADHSM_OK, "%u: %d %s", number, result->error, result->detail);
    ck_assert_uint_eq(result->used.size, sizeof *echo);
    ck_assert_uint_eq(echo->number, number);
    ck_assert_uint_eq(strtoul(echo->reference + 1, NULL, 10), number);
    ck_assert_str_eq(result->detail, "");
    return echo;
}

static void expect_failed(uint32_t number, int error, const char *text)
{
    ck_assert_ptr_nonnull(results[number]);
    ck_assert_int_eq(results[number]->error, error);
    ck_assert_msg(strstr(results[number]->detail, text) != NULL, "%s", results[number]->detail);
    ck_assert_ptr_null(results[number]->out);
}

static void set_modes(enum peer_mode mode)
{
    for (unsigned i = 0; i < PEERS; i++) {
        peer_set_mode(peers[i], mode);
    }
}

static size_t thread_count(void)
{
    glob_t found;
    size_t count;

    ck_assert_int_eq(glob("/proc/self/task/*", 0, NULL, &found), 0);
    count = found.gl_pathc;
    globfree(&found);
    return count;
}

/* ---- results ---- */

START_TEST(waiting_calls_travel_together_and_need_no_threads)
{
    const size_t threads = thread_count();

    set_modes(PEER_FROZEN);
    submit(0, CALLS);
    ck_assert(!is_readable());
    set_modes(PEER_ANSWERS);
    collect(CALLS);
    ck_assert(!is_readable());
    ck_assert_uint_eq(thread_count(), threads);
    ck_assert_uint_lt(peer_asked(peers[0]), WINDOW_USUAL);
    for (uint32_t i = 1; i < CALLS; i++) {
        ck_assert_mem_ne(expect_done(i)->request_id, expect_done(i - 1)->request_id, ONCE_ID_SIZE);
    }
}
END_TEST

static const struct trouble {
    peer_answer near, others;
    int odd_error; /* The calls with even numbers always succeed. */
} troubles[] = {
    {does_100, does_100, QUADHSM_OK},
    {dies_at_second, does_all, QUADHSM_OK},
    {hangs_at_second, does_all, QUADHSM_OK},
    {is_older, is_older, QUADHSM_OK},
    {hands_back_odd, hands_back_odd, QUADHSM_OK},
    {cannot_do_odd, does_all, QUADHSM_OK},
    {cannot_do_odd, cannot_do_odd, QUADHSM_EUNSUPPORTED},
    {is_behind, is_behind, QUADHSM_OK},
    {is_alone, is_alone, QUADHSM_ENOTFOUND},
};

START_TEST(each_call_gets_the_result_of_a_blocking_call_once)
{
    const struct trouble *trouble = &troubles[_i];

    set_nodes(trouble->near, trouble->others);
    submit(0, CALLS);
    collect(CALLS);
    for (uint32_t i = 0; i < CALLS; i++) {
        if (i % 2 == 1 && trouble->odd_error != QUADHSM_OK) {
            expect_failed(i, trouble->odd_error, "");
        } else {
            (void)expect_done(i);
        }
    }
    ck_assert(!is_readable());
}
END_TEST

START_TEST(calls_that_wait_for_a_majority_do_not_hold_up_the_others)
{
    set_nodes(has_no_majority, has_no_majority);
    pattern.timeout_ms = LONG_MS;
    submit(0, CALLS);
    collect(CALLS / 2);
    for (uint32_t i = 0; i < CALLS; i += 2) {
        ck_assert_ptr_nonnull(results[i]);
        (void)expect_done(i);
    }
}
END_TEST

static uint32_t lacks_odd(unsigned asked, const Quadhsm__Request *request,
                          Quadhsm__Response *response);
NODE(lacks_odd, number % 2 == 1, QH_ESTALE)

/* One after the other, so that each call travels alone and is never handed back. */
START_TEST(declined_calls_make_room_for_the_others)
{
    const peer_answer node = _i == 0 ? has_no_majority : lacks_odd;

    set_nodes(node, node);
    pattern.timeout_ms = LONG_MS;
    for (uint32_t i = 0; i < 2 * WINDOW_USUAL + 2; i += 2) {
        const unsigned asked = peer_asked(peers[0]);

        submit(i + 1, 1);
        WAIT_UNTIL(peer_asked(peers[0]) > asked);
        submit(i, 1);
        collect(1);
        (void)expect_done(i);
    }
}
END_TEST

/* The majority confirms the "no" to the first call, and is too late for the second one. */
static uint32_t confirms_only_first(unsigned asked, const Quadhsm__Request *request,
                                    Quadhsm__Response *response);
NODE(confirms_only_first, true,
     request->level == QUADHSM__LEVEL__LEVEL_LINEARIZABLE && number > 0 ? QH_ENOQUORUM
                                                                        : QH_ENOTFOUND)

START_TEST(a_no_passes_if_the_majority_is_too_far_for_the_limit)
{
    set_nodes(confirms_only_first, confirms_only_first);
    submit(0, 1);
    collect(1);
    pattern.timeout_ms = LATEST_WAIT_MS * 3 / 4;
    submit(1, 1);
    collect(1);
    expect_failed(1, QUADHSM_ENOTFOUND, "");
}
END_TEST

/* The majority knows all keys, but has no room for longer than a request waits for it. */
static enum qh_err judge_behind_and_busy(const Quadhsm__Request *request, uint32_t number,
                                         size_t place)
{
    static uint64_t room_ms;

    (void)number, (void)place;
    if (request->level != QUADHSM__LEVEL__LEVEL_LINEARIZABLE) {
        return QH_ENOTFOUND;
    }
    room_ms = room_ms != 0 ? room_ms : clock_monotonic_ms() + LATEST_WAIT_MS + 500;
    return clock_monotonic_ms() < room_ms ? QH_EBUSY : QH_OK;
}

static uint32_t is_behind_and_busy(unsigned asked, const Quadhsm__Request *request,
                                   Quadhsm__Response *response)
{
    (void)asked;
    return item_peers_answer(request, response, judge_behind_and_busy);
}

START_TEST(an_unconfirmed_no_does_not_pass_for_a_lack_of_room)
{
    set_nodes(is_behind_and_busy, is_behind_and_busy);
    pattern.timeout_ms = LONG_MS;
    submit(0, CALLS);
    collect(CALLS);
    for (uint32_t i = 0; i < CALLS; i++) {
        (void)expect_done(i);
    }
}
END_TEST

START_TEST(a_result_has_its_own_detail_and_node_and_outlives_the_queue)
{
    set_nodes(NULL, NULL);
    peer_set_error(peers[0], QH_EDATA, "first");
    submit(0, 1);
    collect(1);
    peer_set_error(peers[0], QH_EPARAMETER, "second");
    submit(1, 1);
    collect(1);
    ck_assert_str_eq(quadhsm_error_detail(), "");
    quadhsm_queue_close(queue);
    queue = NULL;
    expect_failed(0, QUADHSM_EDATA, "first");
    expect_failed(1, QUADHSM_EPARAMETER, "second");
    ck_assert_str_eq(results[0]->node, "alpha");
}
END_TEST

static uint32_t is_overloaded(unsigned asked, const Quadhsm__Request *request,
                              Quadhsm__Response *response)
{
    (void)asked, (void)request;
    response->retry_after_ms = 60000;
    return QH_EBUSY;
}

START_TEST(a_result_says_when_overloaded_nodes_have_room)
{
    set_nodes(is_overloaded, is_overloaded);
    submit(0, 1);
    collect(1);
    expect_failed(0, QUADHSM_EBUSY, "no node has room");
    ck_assert_uint_eq(results[0]->retry_after_ms, 60000);
}
END_TEST

/* ---- time limits and cancellation ---- */

START_TEST(each_call_expires_by_itself_in_flight_or_waiting)
{
    set_modes(PEER_FROZEN);
    for (uint32_t i = 0; i < CALLS; i++) {
        pattern.timeout_ms = i % 2 == 1 ? 100 : LONG_MS;
        submit(i, 1);
    }
    collect(CALLS / 2);
    expect_failed(CALLS - 1, QUADHSM_ETIMEOUT, "behind earlier calls");
    set_modes(PEER_ANSWERS);
    collect(CALLS / 2);
    for (uint32_t i = 0; i < CALLS; i += 2) {
        (void)expect_done(i);
        ck_assert(quadhsm_error_is_retryable(results[i + 1]->error));
    }
}
END_TEST

START_TEST(a_short_limit_leaves_a_frozen_node_in_time)
{
    forget_usual_times();
    pattern.use.mechanism = &rsa;
    if (_i == 0) {
        pattern.timeout_ms = 400;
    } else {
        ck_assert_int_eq(quadhsm_set_deadline(handle, 400), QUADHSM_OK);
    }
    peer_set_mode(peers[0], PEER_FROZEN);
    submit(0, 2);
    collect(2);
    (void)expect_done(0);
    (void)expect_done(1);
    ck_assert_str_ne(results[1]->node, "alpha");
}
END_TEST

START_TEST(a_call_may_have_more_time_than_its_handle)
{
    ck_assert_int_eq(quadhsm_set_timeout(handle, 100), QUADHSM_OK);
    set_modes(PEER_FROZEN);
    pattern.timeout_ms = LONG_MS;
    submit(0, 1);
    pattern.timeout_ms = 0;
    for (uint32_t i = 1; i < 4; i++) {
        submit(i, 1);
        collect(1);
        ck_assert(quadhsm_error_is_retryable(results[i]->error));
    }
    set_modes(PEER_ANSWERS);
    collect(1);
    (void)expect_done(0);
}
END_TEST

START_TEST(an_expired_call_names_the_nodes_that_are_down)
{
    for (unsigned i = 0; i < PEERS; i++) {
        peer_kill(peers[i]);
    }
    pattern.timeout_ms = 500;
    submit(0, 1);
    collect(1);
    expect_failed(0, QUADHSM_ECONN, "alpha");
}
END_TEST

static unsigned requests_under_way(void)
{
    unsigned count;

    handle_lock(handle);
    count = handle->calls;
    handle_unlock(handle);
    return count;
}

START_TEST(a_canceled_call_ends_at_once_and_its_request_follows)
{
    set_modes(PEER_FROZEN);
    pattern.timeout_ms = LONG_MS;
    submit(0, CALLS - 1);
    WAIT_UNTIL(requests_under_way() > 0);
    for (uint32_t i = 0; i < CALLS - 1; i++) {
        ck_assert_int_eq(quadhsm_cancel(queue, ids[i]), QUADHSM_OK);
        ck_assert_int_eq(quadhsm_cancel(queue, ids[i]), QUADHSM_ENOTFOUND);
        ck_assert(is_readable());
        collect(1);
        expect_failed(i, QUADHSM_ECANCELED, "");
    }
    WAIT_UNTIL(requests_under_way() == 0);
    submit(CALLS - 1, 1);
    ck_assert_int_eq(quadhsm_cancel(queue, ids[CALLS - 2]), QUADHSM_ENOTFOUND);
    ck_assert_int_eq(quadhsm_cancel(queue, 0), QUADHSM_ENOTFOUND);
    ck_assert_int_eq(quadhsm_cancel(queue, UINT64_MAX), QUADHSM_ENOTFOUND);
    set_modes(PEER_ANSWERS);
    collect(1);
    (void)expect_done(CALLS - 1);
}
END_TEST

/* After one call with an odd number, the node refuses all calls. */
static bool has_seen_odd(uint32_t number)
{
    static bool seen;

    seen = seen || number % 2 == 1;
    return seen;
}
static item_peer minds_odd;
NODE(minds_odd, has_seen_odd(number), QH_EDATA)

START_TEST(calls_that_end_during_an_outage_are_not_sent_with_the_others)
{
    for (unsigned i = 0; i < PEERS; i++) {
        peer_kill(peers[i]);
    }
    for (uint32_t i = 0; i < CALLS; i++) {
        pattern.timeout_ms = i % 2 == 1 ? 300 : LONG_MS;
        submit(i, 1);
    }
    collect(CALLS / 2);
    set_nodes(minds_odd, minds_odd);
    peer_restart(peers[0]);
    collect(CALLS / 2);
    for (uint32_t i = 0; i < CALLS; i += 2) {
        (void)expect_done(i);
    }
}
END_TEST

START_TEST(much_data_fills_the_window_with_few_calls)
{
    static uint8_t data[WINDOW_USUAL * WINDOW_CALL_SIZE];
    struct quadhsm_call large = pattern;

    set_modes(PEER_FROZEN);
    large.use.data = data;
    large.use.data_size = sizeof data;
    large.timeout_ms = LONG_MS;
    ck_assert_int_eq(quadhsm_submit(queue, &large, NULL), QUADHSM_OK);
    pattern.timeout_ms = 100;
    submit(0, 1);
    collect(1);
    expect_failed(0, QUADHSM_ETIMEOUT, "behind earlier calls");
}
END_TEST

START_TEST(closing_waits_for_no_node)
{
    set_modes(PEER_FROZEN);
    pattern.timeout_ms = LONG_MS;
    submit(0, CALLS);
    WAIT_UNTIL(requests_under_way() > 0);
    ck_assert_int_eq(quadhsm_cancel(queue, ids[0]), QUADHSM_OK);
    quadhsm_queue_close(queue);
    queue = NULL;
    ck_assert_uint_eq(requests_under_way(), 0);
}
END_TEST

/* ---- limits and mistakes ---- */

START_TEST(a_full_queue_takes_a_call_once_a_result_is_collected)
{
    submit(0, CALLS);
    WAIT_UNTIL(is_readable());
    ck_assert_int_eq(quadhsm_submit(queue, &pattern, NULL), QUADHSM_EBUSY);
    ck_assert_ptr_nonnull(strstr(quadhsm_error_detail(), "600 calls"));
    collect(1);
    submit(0, 1);
    ck_assert_int_eq(quadhsm_submit(queue, &pattern, NULL), QUADHSM_EBUSY);
}
END_TEST

START_TEST(a_queue_needs_a_capacity_in_range_and_a_thread)
{
    struct quadhsm_queue *other = NULL;

    ck_assert_int_eq(quadhsm_queue_open(NULL, 1, &other), QUADHSM_EINVAL);
    ck_assert_int_eq(quadhsm_queue_open(token, 0, &other), QUADHSM_EINVAL);
    ck_assert_int_eq(quadhsm_queue_open(token, QUADHSM_QUEUE_CAPACITY_MAX + 1, &other),
                     QUADHSM_EINVAL);
    ck_assert_int_eq(quadhsm_queue_open(token, QUADHSM_QUEUE_CAPACITY_MAX, &other), QUADHSM_OK);
    quadhsm_queue_close(other);
    quadhsm_forbid_threads(handle);
    ck_assert_int_eq(quadhsm_queue_open(token, 1, &other), QUADHSM_EUNSUPPORTED);
}
END_TEST

START_TEST(a_wrong_call_is_refused_and_takes_no_room)
{
    static uint8_t data[WIRE_FRAME_SIZE_MAX];
    const struct quadhsm_mechanism gcm = quadhsm_mechanism_gcm_random(data, sizeof data);
    const struct {
        struct quadhsm_call call;
        int error;
    } wrong[] = {
        {{.key = &key}, QUADHSM_EINVAL},
        {{.use.mechanism = &hmac}, QUADHSM_EINVAL},
        {{.use = {.mechanism = &hmac, .data_size = 1}, .key = &key}, QUADHSM_EINVAL},
        {{.use.mechanism = &hmac, .key = &key, .timeout_ms = LONG_MS + 1}, QUADHSM_EINVAL},
        {{.use = {.mechanism = &hmac, .data = data, .data_size = USE_DATA_SIZE_MAX + 1},
          .key = &key},
         QUADHSM_EDATASIZE},
        {{.use.mechanism = &gcm, .key = &key}, QUADHSM_ELIMIT},
    };

    ck_assert_int_eq(quadhsm_submit(queue, NULL, NULL), QUADHSM_EINVAL);
    for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
        ck_assert_int_eq(quadhsm_submit(queue, &wrong[i].call, NULL), wrong[i].error);
        ck_assert_str_ne(quadhsm_error_detail(), "");
    }
    ck_assert(!is_readable());
    submit(0, CALLS);
}
END_TEST

/* ---- the host program ---- */

static bool canceled[CALLS];

static void *submit_cancel_and_block(void *first)
{
    for (uint32_t i = (uint32_t)(uintptr_t)first; i < CALLS; i += THREADS) {
        struct echo echo;
        size_t size;

        submit(i, 1);
        if (i % 5 == 0) {
            ck_assert_int_eq(
                quadhsm_sign(token, &key, &hmac, &i, sizeof i, &echo, sizeof echo, &size),
                QUADHSM_OK);
            ck_assert_uint_eq(echo.number, i);
        }
        canceled[i] = i % 3 == 0 && quadhsm_cancel(queue, ids[i]) == QUADHSM_OK;
    }
    return NULL;
}

START_TEST(threads_share_a_queue_and_its_connections)
{
    pthread_t threads[THREADS];

    for (uintptr_t i = 0; i < THREADS; i++) {
        ck_assert_int_eq(pthread_create(&threads[i], NULL, submit_cancel_and_block, (void *)i), 0);
    }
    collect(CALLS);
    for (size_t i = 0; i < THREADS; i++) {
        ck_assert_int_eq(pthread_join(threads[i], NULL), 0);
    }
    for (uint32_t i = 0; i < CALLS; i++) {
        ck_assert_int_eq(results[i]->error, canceled[i] ? QUADHSM_ECANCELED : QUADHSM_OK);
    }
    ck_assert(!is_readable());
}
END_TEST

static atomic_uint oversleep_ms; /* once, when the idle thread of the queue wakes */

TEST_WRAPS(shared_channel_poll);
__typeof__(shared_channel_poll) __real_shared_channel_poll;
void __wrap_shared_channel_poll(struct exchange *const exchanges[], size_t count, int interrupt,
                                uint64_t until_ms)
{
    __real_shared_channel_poll(exchanges, count, interrupt, until_ms);
    if (until_ms == UINT64_MAX) {
        nap(atomic_exchange(&oversleep_ms, 0));
    }
}

START_TEST(a_pause_before_the_idle_thread_wakes_does_not_count)
{
    pattern.timeout_ms = 1000;
    atomic_store(&oversleep_ms, pattern.timeout_ms + 100);
    submit(0, 1);
    collect(1);
    ck_assert_uint_eq(atomic_load(&oversleep_ms), 0);
    (void)expect_done(0);
}
END_TEST

TEST_MAIN_WITH_THREADS()
{
    Suite *suite = suite_create("queue");
    TCase *group = tcase_create("queue");

    tcase_add_checked_fixture(group, set_up_queue, tear_down_queue);
    tcase_set_timeout(group, 60);
    tcase_add_test(group, waiting_calls_travel_together_and_need_no_threads);
    tcase_add_loop_test(group, each_call_gets_the_result_of_a_blocking_call_once, 0,
                        sizeof troubles / sizeof troubles[0]);
    tcase_add_test(group, calls_that_wait_for_a_majority_do_not_hold_up_the_others);
    tcase_add_loop_test(group, declined_calls_make_room_for_the_others, 0, 2);
    tcase_add_test(group, a_no_passes_if_the_majority_is_too_far_for_the_limit);
    tcase_add_test(group, an_unconfirmed_no_does_not_pass_for_a_lack_of_room);
    tcase_add_test(group, a_result_has_its_own_detail_and_node_and_outlives_the_queue);
    tcase_add_test(group, a_result_says_when_overloaded_nodes_have_room);
    tcase_add_test(group, each_call_expires_by_itself_in_flight_or_waiting);
    tcase_add_loop_test(group, a_short_limit_leaves_a_frozen_node_in_time, 0, 2);
    tcase_add_test(group, a_call_may_have_more_time_than_its_handle);
    tcase_add_test(group, an_expired_call_names_the_nodes_that_are_down);
    tcase_add_test(group, a_canceled_call_ends_at_once_and_its_request_follows);
    tcase_add_test(group, calls_that_end_during_an_outage_are_not_sent_with_the_others);
    tcase_add_test(group, much_data_fills_the_window_with_few_calls);
    tcase_add_test(group, closing_waits_for_no_node);
    tcase_add_test(group, a_full_queue_takes_a_call_once_a_result_is_collected);
    tcase_add_test(group, a_queue_needs_a_capacity_in_range_and_a_thread);
    tcase_add_test(group, a_wrong_call_is_refused_and_takes_no_room);
    tcase_add_test(group, threads_share_a_queue_and_its_connections);
    tcase_add_test(group, a_pause_before_the_idle_thread_wakes_does_not_count);
    suite_add_tcase(suite, group);
    return test_main(suite);
}
