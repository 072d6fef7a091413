/* Tests that the queues of the crypto workers are bounded and fair, and answer every request. */
#include <poll.h>
#include <pthread.h>
#include <sys/resource.h>
#include <unistd.h>

#include "base/clock.h"
#include "node/request/request.h"
#include "tests/unit/fixture/node_fixture.h"

static struct caller callers[WORKERS_QUEUE_MAX + 1];
static _Atomic unsigned answered;
static pthread_mutex_t order_mutex = PTHREAD_MUTEX_INITIALIZER;
static uintptr_t order[64]; /* the owners of the requests that ran, in order */
static _Atomic unsigned ran;
static _Atomic int last_error;
static _Atomic unsigned last_retry_after_ms;
static _Atomic int niceness;

static void drop(struct request *request)
{
    atomic_store(&last_error, (int)request->response->error);
    atomic_store(&last_retry_after_ms, request->response->retry_after_ms);
    request_free(request);
    atomic_fetch_add(&answered, 1);
}

static void note(struct request *request)
{
    (void)pthread_mutex_lock(&order_mutex);
    order[atomic_load(&ran)] = (uintptr_t)(request->caller - callers);
    (void)pthread_mutex_unlock(&order_mutex);
    atomic_fetch_add(&ran, 1);
    request_answer(request, QH_OK, NULL);
}

static void note_niceness(struct request *request)
{
    atomic_store(&niceness, getpriority(PRIO_PROCESS, 0));
    request_answer(request, QH_OK, NULL);
}

static struct request *request_of(uintptr_t number, void (*run)(struct request *request))
{
    struct request *request;

    ck_assert_uint_lt(number, sizeof callers / sizeof callers[0]);
    request = fixture_request(&callers[number]);
    request->run = run;
    return request;
}

static bool all_answered(void *data)
{
    return atomic_load(&answered) >= *(unsigned *)data;
}

#define GATHER_ENDS 1000u
#define GATHER_BEGINS 1000u /* and their count */

static void note_gather(const struct node *node, unsigned count)
{
    (void)node;
    (void)pthread_mutex_lock(&order_mutex);
    order[atomic_load(&ran)] = count > 0 ? GATHER_BEGINS + count : GATHER_ENDS;
    (void)pthread_mutex_unlock(&order_mutex);
    atomic_fetch_add(&ran, 1);
}

static void begin(void)
{
    fixture_begin();
    for (size_t i = 0; i < sizeof callers / sizeof callers[0]; i++) {
        callers[i] = (struct caller){.node = &fixture.node, .deliver = drop};
    }
    fixture_hooks.gather = note_gather;
    fixture_start_workers(1);
}

START_TEST(a_connection_with_many_requests_does_not_keep_others_waiting)
{
    unsigned count = 14;

    fixture_block_worker();
    for (unsigned i = 0; i < 10; i++) {
        ck_assert(workers_post(fixture.node.workers, request_of(100, note), WORKERS_FAST));
    }
    for (unsigned i = 0; i < 2; i++) {
        ck_assert(workers_post(fixture.node.workers, request_of(200, note), WORKERS_FAST));
        ck_assert(workers_post(fixture.node.workers, request_of(300, note), WORKERS_FAST));
    }
    ck_assert_uint_eq(workers_queued(fixture.node.workers), count);
    fixture_release_worker();
    ck_assert(fixture_until(all_answered, &count));
    ck_assert_uint_eq(order[0], 100);
    ck_assert_uint_eq(order[1], 200);
    ck_assert_uint_eq(order[2], 300);
    ck_assert_uint_eq(order[3], 100);
    ck_assert_uint_eq(order[4], 200);
    ck_assert_uint_eq(order[5], 300);
    for (unsigned i = 6; i < count; i++) {
        ck_assert_uint_eq(order[i], 100);
    }
    ck_assert_uint_eq(workers_queued(fixture.node.workers), 0);
}
END_TEST

static bool all_noted(void *data)
{
    return atomic_load(&ran) >= *(unsigned *)data;
}

/* The last thing that a worker notes. */
static bool gather_ended(void *data)
{
    unsigned noted = atomic_load(&ran);
    bool ended;

    (void)data;
    (void)pthread_mutex_lock(&order_mutex);
    ended = noted > 0 && order[noted - 1] == GATHER_ENDS;
    (void)pthread_mutex_unlock(&order_mutex);
    return ended;
}

static void post_gathering(uintptr_t conn, bool gathers)
{
    struct request *request = request_of(conn, note);

    request->gathers = gathers;
    ck_assert(workers_post(fixture.node.workers, request, WORKERS_FAST));
}

START_TEST(requests_that_gather_are_taken_together)
{
    /* Three are alike, one is not, one is left alone, and of the last ones four are enough. */
    static const char kinds[] = "gggnngngggggg";
    static const uintptr_t expected[] = {GATHER_BEGINS + 3,
                                         1,
                                         2,
                                         3,
                                         GATHER_ENDS,
                                         4,
                                         5,
                                         GATHER_BEGINS + 1,
                                         6,
                                         GATHER_ENDS,
                                         7,
                                         GATHER_BEGINS + 4,
                                         8,
                                         9,
                                         10,
                                         11,
                                         GATHER_ENDS,
                                         GATHER_BEGINS + 2,
                                         12,
                                         13,
                                         GATHER_ENDS};
    unsigned count = sizeof kinds - 1, noted = sizeof expected / sizeof expected[0];

    fixture_block_worker();
    for (unsigned i = 0; i < count; i++) {
        post_gathering(i + 1, kinds[i] == 'g');
    }
    fixture_release_worker();
    ck_assert(fixture_until(all_noted, &noted));
    ck_assert_mem_eq(order, expected, sizeof expected);
}
END_TEST

/* The test may need several rounds, because the worker may happen to look for work at that
 * moment. */
START_TEST(held_requests_are_taken_together)
{
    bool together = false;

    for (unsigned round = 0; round < 1000 && !together; round++) {
        unsigned count = 3 * (round + 1);

        atomic_store(&ran, 0);
        workers_hold(true);
        for (unsigned i = 0; i < 3; i++) {
            post_gathering(i + 1, true);
        }
        workers_hold(false);
        ck_assert(fixture_until(all_answered, &count));
        ck_assert(fixture_until(gather_ended, NULL));
        together = order[0] == GATHER_BEGINS + 3;
    }
    ck_assert(together);
}
END_TEST

/* Each batch has a class that was never timed, because costly requests get smaller batches, and on
 * a busy machine any request can take long. */
START_TEST(more_are_taken_when_many_wait)
{
    unsigned count = 17, noted = count + 6;

    fixture_block_worker();
    for (unsigned i = 0; i < count; i++) {
        struct request *request = request_of(i + 1, note);

        request->gathers = true;
        request->cost_class = 1 + i / BACKLOG_BATCH_MAX;
        ck_assert(workers_post(fixture.node.workers, request, WORKERS_FAST));
    }
    fixture_release_worker();
    ck_assert(fixture_until(all_noted, &noted));
    ck_assert_uint_eq(order[0], GATHER_BEGINS + 8);
    ck_assert_uint_eq(order[9], GATHER_ENDS);
    ck_assert_uint_eq(order[10], GATHER_BEGINS + 8);
    ck_assert_uint_eq(order[19], GATHER_ENDS);
    ck_assert_uint_eq(order[20], GATHER_BEGINS + 1);
    ck_assert_uint_eq(order[21], 17);
}
END_TEST

START_TEST(a_full_queue_takes_nothing_more_and_the_other_still_does)
{
    unsigned count = BACKLOG_COUNT_MAX / 2;
    struct request *more = request_of(1, note_niceness);

    fixture_block_worker();
    for (unsigned i = 0; i < BACKLOG_COUNT_MAX / 2; i++) {
        ck_assert(workers_post(fixture.node.workers,
                               request_of(i % WORKERS_QUEUE_MAX, note_niceness), WORKERS_FAST));
    }
    ck_assert(!workers_post(fixture.node.workers, more, WORKERS_FAST));
    ck_assert(workers_post(fixture.node.workers, more, WORKERS_SLOW));
    fixture_release_worker();
    count++;
    ck_assert(fixture_until(all_answered, &count));
}
END_TEST

START_TEST(a_request_that_finds_the_queue_full_is_told_so)
{
    unsigned count = 1;

    fixture_block_worker();
    for (unsigned i = 0; i < BACKLOG_COUNT_MAX / 2; i++) {
        ck_assert(workers_post(fixture.node.workers,
                               request_of(i % WORKERS_QUEUE_MAX, note_niceness), WORKERS_FAST));
    }
    request_run_on(request_of(1, note), REQUEST_WORKER, note);
    ck_assert(fixture_until(all_answered, &count));
    ck_assert_int_eq(atomic_load(&last_error), QH_EBUSY);
    ck_assert_uint_ge(atomic_load(&last_retry_after_ms), 1);
    fixture_release_worker();
}
END_TEST

START_TEST(slow_requests_run_beside_fast_ones_with_a_lower_priority)
{
    unsigned count = 1;
    int before = getpriority(PRIO_PROCESS, 0);

    fixture_block_worker();
    ck_assert(workers_post(fixture.node.workers, request_of(1, note_niceness), WORKERS_SLOW));
    ck_assert(fixture_until(all_answered, &count));
    ck_assert_int_eq(atomic_load(&niceness), before + 5 > 19 ? 19 : before + 5);
    ck_assert_int_eq(getpriority(PRIO_PROCESS, 0), before);
    fixture_release_worker();
    ck_assert(workers_post(fixture.node.workers, request_of(1, note_niceness), WORKERS_FAST));
    count++;
    ck_assert(fixture_until(all_answered, &count));
    ck_assert_int_eq(atomic_load(&niceness), before);
}
END_TEST

static _Atomic bool primes_found;

static void find_primes(struct request *request)
{
    while (!atomic_load(&primes_found)) {
        (void)poll(NULL, 0, 1);
    }
    request_answer(request, QH_OK, NULL);
}

START_TEST(keys_that_take_minutes_keep_no_login_waiting)
{
    unsigned count = 1;

    for (unsigned i = 0; i < 8; i++) {
        request_run_on(request_of(i + 1, find_primes), REQUEST_PRIMES, find_primes);
    }
    request_run_on(request_of(9, note), REQUEST_SLOW, note);
    ck_assert(fixture_until(all_answered, &count));
    ck_assert_uint_eq(atomic_load(&ran), 1);
    request_run_on(request_of(10, note), REQUEST_WORKER, note);
    count++;
    ck_assert(fixture_until(all_answered, &count));
    ck_assert_uint_eq(atomic_load(&ran), 2);
    atomic_store(&primes_found, true);
    count += 8;
    ck_assert(fixture_until(all_answered, &count));
}
END_TEST

START_TEST(users_take_turns_at_rsa_keys)
{
    unsigned count = 6;

    atomic_store(&primes_found, false);
    request_run_on(request_of(1, find_primes), REQUEST_PRIMES, find_primes);
    for (unsigned i = 0; i < 5; i++) {
        /* The last connection would have the fifth turn, but its user has the second. */
        struct request *request = request_of(10 + i, note);

        request->ticket = (struct ticket){.role = HSM_ROLE_CO, .user = {i < 4 ? 1 : 2}};
        request_run_on(request, REQUEST_PRIMES, note);
    }
    atomic_store(&primes_found, true);
    ck_assert(fixture_until(all_answered, &count));
    ck_assert_uint_eq(order[0], 10);
    ck_assert_uint_eq(order[1], 14);
}
END_TEST

START_TEST(slow_work_has_time_of_its_own_and_what_follows_has_not)
{
    struct request *request = request_of(1, note);
    uint64_t deadline_ms = request->deadline_ms;

    request->message->timeout_ms = 1000;
    request->message->work_ms = 60000;
    request_begin_work(request);
    ck_assert_uint_eq(request->deadline_ms, deadline_ms + 60000);
    request_end_work(request);
    ck_assert_uint_le(request->deadline_ms, clock_monotonic_ms() + 1000);
    request->message->work_ms = UINT32_MAX;
    deadline_ms = request->deadline_ms;
    request_begin_work(request);
    ck_assert_uint_eq(request->deadline_ms, deadline_ms + 600000);
    request_answer(request, QH_OK, NULL);
}
END_TEST

/* ---- the queue of Argon2id ---- */

static _Atomic bool slow_blocked;

static void block_slow(struct request *request)
{
    atomic_store(&slow_blocked, true);
    find_primes(request);
}

static bool is_slow_blocked(void *data)
{
    (void)data;
    return atomic_load(&slow_blocked);
}

static void block_slow_worker(void)
{
    request_run_on(request_of(0, block_slow), REQUEST_SLOW, block_slow);
    ck_assert(fixture_until(is_slow_blocked, NULL));
}

/* @count is the number of requests that wait. */
static void release_slow_worker(unsigned count)
{
    count++;
    atomic_store(&primes_found, true);
    ck_assert(fixture_until(all_answered, &count));
}

static struct request *request_of_client(uint8_t client, uintptr_t conn,
                                         void (*run)(struct request *request))
{
    struct request *request = request_of(conn, run);

    memset(request->client, client, sizeof request->client);
    return request;
}

static bool post_slow(struct request *request)
{
    return workers_post(fixture.node.workers, request, WORKERS_SLOW);
}

START_TEST(a_client_with_many_connections_gets_no_more_turns_at_argon2id)
{
    static const uintptr_t expected[] = {1, 10, 2, 3, 4};

    block_slow_worker();
    for (unsigned conn = 1; conn <= 4; conn++) {
        ck_assert(post_slow(request_of_client(1, conn, note)));
    }
    ck_assert(post_slow(request_of_client(2, 10, note)));
    release_slow_worker(5);
    ck_assert_mem_eq(order, expected, sizeof expected);
}
END_TEST

START_TEST(one_client_cannot_fill_the_queue_of_argon2id)
{
    struct request *more = request_of_client(1, 1, note);

    block_slow_worker();
    for (unsigned i = 0; i < WORKERS_SLOW_CLIENT_MAX; i++) {
        ck_assert(post_slow(request_of_client(1, i + 1, note_niceness)));
    }
    ck_assert(!post_slow(more));
    ck_assert(post_slow(request_of_client(2, 1, note_niceness)));
    more->must_run = true;
    ck_assert(post_slow(more));
    release_slow_worker(WORKERS_SLOW_CLIENT_MAX + 2);
    ck_assert_uint_eq(atomic_load(&ran), 1);
}
END_TEST

START_TEST(the_queue_of_argon2id_has_a_limit)
{
    struct request *more = request_of(1, note);

    block_slow_worker();
    for (unsigned i = 0; i < WORKERS_QUEUE_MAX; i++) {
        ck_assert(post_slow(request_of(i + 1, note_niceness)));
    }
    ck_assert(!post_slow(more));
    request_free(more);
    release_slow_worker(WORKERS_QUEUE_MAX);
}
END_TEST

START_TEST(a_request_with_time_for_work_waits_beyond_its_time_out)
{
    struct request *hasty = request_of(1, note), *patient = request_of(2, note);

    block_slow_worker();
    hasty->deadline_ms = patient->deadline_ms = clock_monotonic_ms();
    patient->message->work_ms = 600000;
    ck_assert(post_slow(hasty));
    ck_assert(post_slow(patient));
    ck_assert_uint_eq(atomic_load(&callers[1].slow_requests), 0);
    ck_assert_uint_eq(atomic_load(&callers[2].slow_requests), 1);
    release_slow_worker(2);
    ck_assert_uint_eq(atomic_load(&ran), 1);
    ck_assert_uint_eq(order[0], 2);
    ck_assert_uint_eq(atomic_load(&callers[2].slow_requests), 0);
}
END_TEST

START_TEST(an_abandoned_request_is_dropped_unless_it_must_run)
{
    struct request *guess = request_of(2, note);

    block_slow_worker();
    guess->must_run = true;
    guess->deadline_ms = 0;
    ck_assert(post_slow(request_of(1, note)));
    ck_assert(post_slow(guess));
    atomic_store(&callers[1].gone, true);
    atomic_store(&callers[2].gone, true);
    release_slow_worker(2);
    ck_assert_uint_eq(atomic_load(&ran), 1);
    ck_assert_uint_eq(order[0], 2);
}
END_TEST

START_TEST(the_queue_stands_still_when_one_request_takes_too_long)
{
    uint64_t before_ms = clock_monotonic_ms();

    ck_assert(workers_slow_moves(fixture.node.workers, before_ms + WORKERS_SLOW_STALL_MS));
    block_slow_worker();
    ck_assert(workers_slow_moves(fixture.node.workers, before_ms + WORKERS_SLOW_STALL_MS - 1));
    ck_assert(
        !workers_slow_moves(fixture.node.workers, clock_monotonic_ms() + WORKERS_SLOW_STALL_MS));
    release_slow_worker(0);
}
END_TEST

/* ---- service threads ---- */

static unsigned runs, closes;

static void count_run(const struct node *node)
{
    ck_assert_ptr_eq(node, &fixture.node);
    runs++;
}

static void count_close(void)
{
    closes++;
}

START_TEST(service_threads_put_work_off_and_others_do_not)
{
    static const struct workers_later later = {.run = count_run, .close = count_close};

    ck_assert(!workers_put_off(&later));
    workers_later_begin();
    ck_assert(!workers_later_run(&fixture.node));
    ck_assert(workers_put_off(&later));
    ck_assert(workers_put_off(&later));
    ck_assert_uint_eq(runs, 0);
    ck_assert(workers_later_run(&fixture.node));
    ck_assert(!workers_later_run(&fixture.node));
    ck_assert_uint_eq(runs, 1);
    ck_assert(workers_put_off(&later));
    workers_later_end(&fixture.node); /* nothing is left undone */
    ck_assert_uint_eq(runs, 2);
    ck_assert_uint_eq(closes, 1);
    ck_assert(!workers_put_off(&later));
}
END_TEST

static void *stop(void *data)
{
    workers_stop(data);
    return NULL;
}

START_TEST(waiting_requests_are_answered_when_the_node_stops)
{
    unsigned count = 20;
    pthread_t thread;

    fixture_block_worker();
    for (unsigned i = 0; i < count; i++) {
        ck_assert(workers_post(fixture.node.workers, request_of(i % 3 + 1, note), WORKERS_FAST));
    }
    ck_assert_int_eq(pthread_create(&thread, NULL, stop, fixture.node.workers), 0);
    ck_assert(fixture_until(all_answered, &count));
    ck_assert_int_eq(atomic_load(&last_error), QH_ECANCELED);
    ck_assert_uint_eq(atomic_load(&ran), 0);
    fixture_release_worker(); /* its request runs to its end */
    (void)pthread_join(thread, NULL);
    fixture.node.workers = NULL;
}
END_TEST

START_TEST(the_number_of_threads_has_limits)
{
    static const struct workers_hooks none;
    struct node node = {0};

    ck_assert_int_eq(workers_start(&node, 0, none), QH_EINVAL);
    ck_assert_int_eq(workers_start(&node, NODE_THREADS_MAX + 1, none), QH_EINVAL);
    ck_assert_ptr_null(node.workers);
    ck_assert_int_eq(workers_start(&node, NODE_THREADS_MAX, none), QH_OK);
    ck_assert_uint_eq(workers_threads(node.workers), NODE_THREADS_MAX);
    workers_stop(node.workers);
}
END_TEST

static Suite *make_suite(void)
{
    Suite *suite = suite_create("workers");
    TCase *group = tcase_create("workers");

    tcase_add_checked_fixture(group, begin, fixture_end);
    tcase_set_timeout(group, 60);
    tcase_add_test(group, a_connection_with_many_requests_does_not_keep_others_waiting);
    tcase_add_test(group, requests_that_gather_are_taken_together);
    tcase_add_test(group, held_requests_are_taken_together);
    tcase_add_test(group, more_are_taken_when_many_wait);
    tcase_add_test(group, a_full_queue_takes_nothing_more_and_the_other_still_does);
    tcase_add_test(group, a_request_that_finds_the_queue_full_is_told_so);
    tcase_add_test(group, slow_requests_run_beside_fast_ones_with_a_lower_priority);
    tcase_add_test(group, keys_that_take_minutes_keep_no_login_waiting);
    tcase_add_test(group, slow_work_has_time_of_its_own_and_what_follows_has_not);
    tcase_add_test(group, a_client_with_many_connections_gets_no_more_turns_at_argon2id);
    tcase_add_test(group, one_client_cannot_fill_the_queue_of_argon2id);
    tcase_add_test(group, a_request_with_time_for_work_waits_beyond_its_time_out);
    tcase_add_test(group, an_abandoned_request_is_dropped_unless_it_must_run);
    tcase_add_test(group, the_queue_stands_still_when_one_request_takes_too_long);
    tcase_add_test(group, service_threads_put_work_off_and_others_do_not);
    tcase_add_test(group, waiting_requests_are_answered_when_the_node_stops);
    tcase_add_test(group, the_queue_of_argon2id_has_a_limit);
    tcase_add_test(group, users_take_turns_at_rsa_keys);
    tcase_add_test(group, the_number_of_threads_has_limits);
    suite_add_tcase(suite, group);
    return suite;
}

TEST_MAIN_WITH_THREADS()
{
    return test_main(make_suite());
}
