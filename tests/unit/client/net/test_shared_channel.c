/* Tests the channels that threads share, against a scripted node. */
#include "client/net/pool.h"

#include <fcntl.h>
#include <netinet/in.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/secret.h"
#include "tests/lib/certs.h"
#include "tests/lib/test.h"
#include "tests/unit/fixture/client_peer.h"
#include "wire/frame.h"

#define PATIENCE_MS 15000u
#define THREADS 8u
#define CALLS 200u

static char dir[256];
static struct peer *peer;
static SSL_CTX *context;
static struct shared_channel *shared, *other;

static void set_up(void)
{
    char ca[512], certificate[512], key[512], text[CLIENT_TLS_TEXT_ROOM] = "";

    test_make_dir(dir, sizeof dir);
    certs_make_ca(dir);
    certs_make_subject(dir, "app", "client:app");
    certs_make_node(dir, "alpha");
    peer = peer_start(&(struct peer_options){.dir = dir, .certificate = "alpha", .node = "alpha"});
    ck_assert_int_eq(secret_setup(), QH_OK);
    certs_path(ca, sizeof ca, dir, "ca", "crt");
    certs_path(certificate, sizeof certificate, dir, "app", "crt");
    certs_path(key, sizeof key, dir, "app", "key");
    ck_assert_int_eq(client_tls_context_new(ca, certificate, key, text, &context), QH_OK);
}

static void tear_down(void)
{
    shared_channel_close(shared);
    shared_channel_close(other);
    SSL_CTX_free(context);
    peer_stop(peer);
    test_remove_dir(dir);
}

static struct shared_channel *open_channel(void)
{
    struct channel_target target = {.context = context};
    struct channel *channel;
    struct shared_channel *made;

    ck_assert(socket_address_parse("127.0.0.1", peer_port(peer), &target.address));
    ck_assert_int_eq(channel_open(&target, &channel), QH_OK);
    ck_assert_int_eq(shared_channel_new(channel, &made), QH_OK);
    return made;
}

/* The peer answers with the size that is asked for. */
static uint32_t repeat_size(unsigned asked, const Quadhsm__Request *request,
                            Quadhsm__Response *response)
{
    Quadhsm__Output *output = wire_zalloc(sizeof *output);

    (void)asked;
    quadhsm__output__init(output);
    output->data = wire_bytes(
        (struct bytes){.base = (const uint8_t *)&request->random->size, .size = sizeof(uint32_t)});
    response->result_case = QUADHSM__RESPONSE__RESULT_OUTPUT;
    response->output = output;
    return 0;
}

static void ask(struct shared_channel *on, struct exchange *exchange, uint32_t id)
{
    Quadhsm__Request request = QUADHSM__REQUEST__INIT;
    Quadhsm__Random random = QUADHSM__RANDOM__INIT;
    struct buffer frame;

    random.size = id;
    request.id = id;
    request.op_case = QUADHSM__REQUEST__OP_RANDOM;
    request.random = &random;
    ck_assert_int_eq(wire_pack(&request.base, &frame), QH_OK);
    ck_assert_int_eq(shared_channel_begin(on, exchange, frame.base, frame.size, id), QH_OK);
    wire_frame_free(&frame);
}

/* Waits until the exchange leaves the state WAITING. */
static unsigned settled(struct exchange *exchange)
{
    uint64_t limit_ms = clock_monotonic_ms() + PATIENCE_MS;

    while (atomic_load(&exchange->state) == EXCHANGE_WAITING) {
        ck_assert_uint_lt(clock_monotonic_ms(), limit_ms);
        shared_channel_wait(&exchange, 1, limit_ms);
    }
    return atomic_load(&exchange->state);
}

static void expect_answer(struct exchange *exchange, uint32_t id)
{
    Quadhsm__Response *response;
    uint32_t size;

    ck_assert_uint_eq(settled(exchange), EXCHANGE_ANSWERED);
    response = shared_channel_take(exchange);
    ck_assert_uint_eq(response->id, id);
    memcpy(&size, response->output->data.data, sizeof size);
    ck_assert_uint_eq(size, id);
    wire_message_free(&response->base);
    shared_channel_end(exchange);
}

static atomic_uint next_id;

static void *ask_often(void *data)
{
    (void)data;
    for (unsigned i = 0; i < CALLS; i++) {
        struct exchange exchange;
        uint32_t id = atomic_fetch_add(&next_id, 1) + 1;

        ask(shared, &exchange, id);
        expect_answer(&exchange, id);
    }
    return NULL;
}

static void start(pthread_t threads[THREADS], void *(*work)(void *))
{
    for (size_t i = 0; i < THREADS; i++) {
        ck_assert_int_eq(pthread_create(&threads[i], NULL, work, NULL), 0);
    }
}

static void join(pthread_t threads[THREADS])
{
    for (size_t i = 0; i < THREADS; i++) {
        ck_assert_int_eq(pthread_join(threads[i], NULL), 0);
    }
}

START_TEST(threads_share_a_channel)
{
    pthread_t threads[THREADS];

    peer_set_answer(peer, repeat_size);
    shared = open_channel();
    start(threads, ask_often);
    join(threads);
    ck_assert_uint_eq(peer_requests(peer), THREADS * CALLS);
    ck_assert_uint_eq(peer_accepted(peer), 1);
    ck_assert(shared_channel_usable(shared));
}
END_TEST

/* The first waiter is the reader. When it gives up, the next waiter must take over. */
START_TEST(a_reader_that_gives_up_leaves_others_their_answers)
{
    struct exchange first, second;
    struct exchange *list = &first;

    peer_set_answer(peer, repeat_size);
    peer_set_delay(peer, 50);
    shared = open_channel();
    ask(shared, &first, 1);
    ask(shared, &second, 2);
    shared_channel_wait(&list, 1, clock_monotonic_ms() + 5);
    shared_channel_end(&first);
    expect_answer(&second, 2);
    ck_assert(shared_channel_usable(shared));
}
END_TEST

static void *give_up(void *data)
{
    (void)data;
    for (unsigned i = 0; i < 20; i++) {
        struct exchange exchange, *list = &exchange;
        uint32_t id = atomic_fetch_add(&next_id, 1) + 1;

        ask(shared, &exchange, id);
        shared_channel_wait(&list, 1, clock_monotonic_ms() + i % 4);
        shared_channel_end(&exchange); /* with or without an answer */
    }
    return ask_often(NULL);
}

START_TEST(abandoned_call_does_not_disturb_other_calls)
{
    pthread_t threads[THREADS];

    peer_set_answer(peer, repeat_size);
    shared = open_channel();
    start(threads, give_up);
    join(threads);
    ck_assert(shared_channel_usable(shared));
}
END_TEST

/* ---- a thread that was woken, and has not run yet ---- */

static atomic_bool reads, sleeps, stalls;
static _Thread_local bool may_stall;
static _Atomic uint64_t frozen_ns; /* 0: time passes */

bool __real_semaphore_wait_until(struct semaphore *semaphore, uint64_t until_ms);
bool __wrap_semaphore_wait_until(struct semaphore *semaphore, uint64_t until_ms);
bool __real_channel_may_wait(const struct channel *channel);
bool __wrap_channel_may_wait(const struct channel *channel);
uint64_t __real_clock_monotonic_ns(void);
uint64_t __wrap_clock_monotonic_ns(void);

bool __wrap_semaphore_wait_until(struct semaphore *semaphore, uint64_t until_ms)
{
    bool result;

    atomic_store(&sleeps, true);
    result = __real_semaphore_wait_until(semaphore, until_ms);
    while (result && may_stall && atomic_load(&stalls)) {
        (void)usleep(1000);
    }
    return result;
}

uint64_t __wrap_clock_monotonic_ns(void)
{
    uint64_t now_ns = atomic_load(&frozen_ns);

    return now_ns != 0 ? now_ns : __real_clock_monotonic_ns();
}

/* Only the reader asks this. It must not spin while time stands still, so it uses poll(). */
bool __wrap_channel_may_wait(const struct channel *channel)
{
    atomic_store(&reads, true);
    return atomic_load(&frozen_ns) == 0 && __real_channel_may_wait(channel);
}

static void await_flag(atomic_bool *flag, uint64_t limit_ms)
{
    while (!atomic_load(flag)) {
        ck_assert_uint_lt(clock_monotonic_ms(), limit_ms);
        (void)usleep(1000);
    }
}

static void *await_answer(void *data)
{
    struct exchange *exchange = data;

    expect_answer(exchange, (uint32_t)exchange->id);
    return NULL;
}

static void *await_answer_and_stall(void *data)
{
    may_stall = true;
    return await_answer(data);
}

static pthread_t start_sleeper(void *(*work)(void *), struct exchange *exchange)
{
    pthread_t sleeper;

    atomic_store(&sleeps, false);
    ck_assert_int_eq(pthread_create(&sleeper, NULL, work, exchange), 0);
    await_flag(&sleeps, clock_monotonic_ms() + PATIENCE_MS);
    return sleeper;
}

/* Two threads wait for a frozen peer, and time stands still. The sleeper will stall when it is
 * woken. The answers come in order, so the reader must be the one with the later request. */
static pthread_t start_two_threads(struct exchange exchanges[2], pthread_t *ret_reader)
{
    peer_set_answer(peer, repeat_size);
    shared = open_channel();
    ask(shared, &exchanges[0], 1);
    expect_answer(&exchanges[0], 1);
    peer_set_mode(peer, PEER_FROZEN);
    ask(shared, &exchanges[0], 2);
    ask(shared, &exchanges[1], 3);
    atomic_store(&stalls, true);
    atomic_store(&frozen_ns, clock_monotonic_ns());
    atomic_store(&reads, false);
    ck_assert_int_eq(pthread_create(ret_reader, NULL, await_answer, &exchanges[1]), 0);
    await_flag(&reads, clock_monotonic_ms() + PATIENCE_MS);
    return start_sleeper(await_answer_and_stall, &exchanges[0]);
}

/* Both answers arrive. The reader ends, and the other thread stalls. */
static pthread_t stall_a_thread(struct exchange exchanges[2])
{
    pthread_t reader, sleeper = start_two_threads(exchanges, &reader);

    peer_set_mode(peer, PEER_ANSWERS);
    ck_assert_int_eq(pthread_join(reader, NULL), 0);
    return sleeper;
}

static void release(pthread_t sleeper)
{
    atomic_store(&stalls, false);
    ck_assert_int_eq(pthread_join(sleeper, NULL), 0);
}

START_TEST(the_last_thread_that_returns_sends_for_all)
{
    struct exchange earlier[2], first, second;
    pthread_t sleeper = stall_a_thread(earlier);

    ask(shared, &first, 4);
    ask(shared, &second, 5);
    ck_assert(!shared_channel_sent(&first));
    ck_assert(!shared_channel_sent(&second));
    release(sleeper);
    ck_assert(shared_channel_sent(&first));
    ck_assert(shared_channel_sent(&second));
    atomic_store(&frozen_ns, 0);
    expect_answer(&first, 4);
    expect_answer(&second, 5);
}
END_TEST

START_TEST(a_thread_that_does_not_run_stops_no_request)
{
    struct exchange earlier[2], held, later;
    pthread_t sleeper = stall_a_thread(earlier);

    ask(shared, &held, 4);
    ck_assert(!shared_channel_sent(&held));
    atomic_store(&frozen_ns, 0);
    expect_answer(&held, 4);
    ask(shared, &later, 5);
    ck_assert(shared_channel_sent(&later));
    expect_answer(&later, 5);
    release(sleeper);
}
END_TEST

/* The peer is another process, so a file tells it when to answer. */
static const char *signal_path(void)
{
    static char path[300];

    (void)snprintf(path, sizeof path, "%s/answer-now", dir);
    return path;
}

static uint32_t answer_4_late(unsigned asked, const Quadhsm__Request *request,
                              Quadhsm__Response *response)
{
    while (request->id == 4 && access(signal_path(), F_OK) != 0) {
        (void)usleep(1000);
    }
    return repeat_size(asked, request, response);
}

START_TEST(a_thread_that_does_not_run_stops_no_answer)
{
    struct exchange earlier[2], late;
    pthread_t reader, third, sleeper = start_two_threads(earlier, &reader);

    peer_set_answer(peer, answer_4_late);
    ask(shared, &late, 4);
    third = start_sleeper(await_answer, &late);
    peer_set_mode(peer, PEER_ANSWERS);
    ck_assert_int_eq(pthread_join(reader, NULL), 0);
    ck_assert_int_eq(close(creat(signal_path(), 0600)), 0);
    ck_assert_int_eq(pthread_join(third, NULL), 0);
    release(sleeper);
}
END_TEST

/* The caller was told that its change was not made, so the node must never get it. */
START_TEST(a_request_that_is_given_up_before_the_handshake_is_never_sent)
{
    struct exchange exchanges[3];

    peer_set_answer(peer, repeat_size);
    shared = open_channel();
    for (unsigned i = 0; i < 3; i++) {
        ask(shared, &exchanges[i], i + 1);
    }
    ck_assert(!shared_channel_end(&exchanges[_i]));
    for (unsigned i = 0; i < 3; i++) {
        if (i != (unsigned)_i) {
            expect_answer(&exchanges[i], i + 1);
        }
    }
    ask(shared, &exchanges[0], 4);
    expect_answer(&exchanges[0], 4);
    ck_assert_uint_eq(peer_asked(peer), 3);
    ask(shared, &exchanges[0], 5);
    ck_assert(shared_channel_end(&exchanges[0]));
}
END_TEST

START_TEST(a_thread_may_wait_for_several_channels)
{
    pthread_t threads[THREADS];
    struct exchange slow, quick;
    struct exchange *list[] = {&slow, &quick};

    peer_set_answer(peer, repeat_size);
    shared = open_channel();
    other = open_channel();
    start(threads, ask_often); /* so that others read for this one, too */
    for (unsigned i = 0; i < CALLS; i++) {
        uint64_t limit_ms = clock_monotonic_ms() + PATIENCE_MS;
        uint32_t ids[] = {atomic_fetch_add(&next_id, 1) + 1, atomic_fetch_add(&next_id, 1) + 1};

        ask(shared, &slow, ids[0]);
        ask(other, &quick, ids[1]);
        while (atomic_load(&slow.state) == EXCHANGE_WAITING &&
               atomic_load(&quick.state) == EXCHANGE_WAITING) {
            ck_assert_uint_lt(clock_monotonic_ms(), limit_ms);
            shared_channel_wait(list, 2, limit_ms);
        }
        expect_answer(&slow, ids[0]);
        expect_answer(&quick, ids[1]);
    }
    join(threads);
}
END_TEST

START_TEST(all_fail_with_their_channel)
{
    struct exchange before, after;

    peer_set_mode(peer, PEER_SLOW);
    shared = open_channel();
    ask(shared, &before, 1);
    while (!shared_channel_sent(&before)) {
        struct exchange *list = &before;

        shared_channel_wait(&list, 1, clock_monotonic_ms() + 10);
    }
    peer_kill(peer);
    ck_assert_uint_eq(settled(&before), EXCHANGE_FAILED);
    ck_assert(shared_channel_sent(&before));
    ck_assert_int_eq(channel_error(shared_channel_channel(shared)), QH_ECONN);
    ask(shared, &after, 2);
    ck_assert_uint_eq(atomic_load(&after.state), EXCHANGE_FAILED);
    ck_assert(!shared_channel_sent(&after));
    ck_assert(!shared_channel_usable(shared));
    shared_channel_end(&before);
    shared_channel_end(&after);
    peer_restart(peer);
}
END_TEST

/* The answer and the end of the connection have both arrived when the client reads. */
START_TEST(an_answer_before_the_end_counts)
{
    struct exchange exchange, *list = &exchange;

    peer_set_answer(peer, repeat_size);
    shared = open_channel();
    ask(shared, &exchange, 1);
    expect_answer(&exchange, 1);
    peer_set_mode(peer, PEER_LEAVES);
    ask(shared, &exchange, 2);
    while (peer_connections(peer) > 0) {
        (void)usleep(1000);
    }
    shared_channel_wait(&list, 1, clock_monotonic_ms() + PATIENCE_MS);
    expect_answer(&exchange, 2);
    ck_assert(!shared_channel_usable(shared));
}
END_TEST

START_TEST(an_answer_that_nobody_asked_for_ends_the_channel)
{
    struct exchange exchange;

    peer_set_mode(peer, PEER_OTHER_ID);
    shared = open_channel();
    ask(shared, &exchange, 1);
    ck_assert_uint_eq(settled(&exchange), EXCHANGE_FAILED);
    ck_assert_int_eq(channel_error(shared_channel_channel(shared)), QH_EMALFORMED);
    shared_channel_end(&exchange);
}
END_TEST

/* ---- which channel ---- */

START_TEST(calls_are_packed_onto_few_channels)
{
    struct pool pool = {.count = 0};
    const struct pool_wish any = {.alone = false};
    bool fresh = false;

    shared = open_channel();
    other = open_channel();
    ck_assert_ptr_null(pool_take(&pool, &any, 1, &fresh));
    ck_assert_ptr_null(pool_add(&pool, shared, 1, false, 1));
    ck_assert_ptr_null(pool_take(&pool, &any, 1, &fresh)); /* two are not shared */
    ck_assert_ptr_null(pool_add(&pool, other, 0, false, 1));
    ck_assert_ptr_eq(pool_take(&pool, &any, 1 + POOL_FRESH_MS, &fresh), other);
    ck_assert(!fresh);
    for (unsigned i = 1; i < POOL_CALLS_MAX; i++) {
        ck_assert_ptr_eq(pool_take(&pool, &any, 1, &fresh), shared);
        ck_assert(fresh);
    }
    for (unsigned i = 1; i < POOL_CALLS_MAX; i++) {
        ck_assert_ptr_eq(pool_take(&pool, &any, 1, &fresh), other);
    }
    ck_assert_ptr_null(pool_take(&pool, &any, 1, &fresh));
}
END_TEST

START_TEST(a_large_call_has_its_own_channel)
{
    struct pool pool = {.count = 0};
    const struct pool_wish any = {.alone = false}, alone = {.alone = true};
    bool fresh;

    shared = open_channel();
    other = open_channel();
    ck_assert_ptr_null(pool_add(&pool, shared, 1, false, 1));
    ck_assert_ptr_null(pool_take(&pool, &alone, 1, &fresh));
    ck_assert_ptr_null(pool_add(&pool, other, 0, false, 1));
    ck_assert_ptr_eq(pool_take(&pool, &alone, 1, &fresh), other);
    ck_assert_ptr_eq(pool_take(&pool, &any, 1, &fresh), shared);
    ck_assert_ptr_null(pool_leave(other, 2));
    ck_assert_ptr_eq(pool_take(&pool, &alone, 2, &fresh), other);
}
END_TEST

START_TEST(a_channel_that_is_dropped_goes_with_its_last_call)
{
    struct pool pool = {.count = 0};
    const struct pool_wish any = {.alone = false};
    bool fresh;

    shared = open_channel();
    other = open_channel();
    ck_assert_ptr_null(pool_add(&pool, shared, 2, false, 1));
    ck_assert_ptr_null(pool_add(&pool, other, 0, false, 1));
    ck_assert_ptr_null(pool_drop(&pool, shared));
    ck_assert_ptr_null(pool_leave(shared, 1));
    ck_assert_ptr_eq(pool_leave(shared, 1), shared);
    ck_assert_ptr_eq(pool_take(&pool, &any, 1, &fresh), other);
    ck_assert_ptr_null(pool_leave(other, 1));
    ck_assert_ptr_null(pool_expire(&pool, POOL_IDLE_MS, 0));
    ck_assert_ptr_null(pool_expire(&pool, POOL_IDLE_MS + 1, 1));
    ck_assert_ptr_eq(pool_expire(&pool, POOL_IDLE_MS + 1, 0), other);
    ck_assert_ptr_null(pool_add(&pool, other, 0, false, 1));
    ck_assert_ptr_null(pool_expire_stale(&pool, POOL_STALE_MS));
    ck_assert_ptr_eq(pool_expire_stale(&pool, POOL_STALE_MS + 1), other);
    ck_assert_uint_eq(pool.count, 0);
}
END_TEST

TEST_MAIN_WITH_THREADS()
{
    Suite *suite = suite_create("shared_channel");
    TCase *tcase = tcase_create("shared_channel");

    tcase_add_checked_fixture(tcase, set_up, tear_down);
    tcase_set_timeout(tcase, 60);
    tcase_add_test(tcase, threads_share_a_channel);
    tcase_add_test(tcase, a_reader_that_gives_up_leaves_others_their_answers);
    tcase_add_test(tcase, abandoned_call_does_not_disturb_other_calls);
    tcase_add_test(tcase, the_last_thread_that_returns_sends_for_all);
    tcase_add_test(tcase, a_thread_that_does_not_run_stops_no_request);
    tcase_add_test(tcase, a_thread_that_does_not_run_stops_no_answer);
    tcase_add_loop_test(tcase, a_request_that_is_given_up_before_the_handshake_is_never_sent, 0, 3);
    tcase_add_test(tcase, a_thread_may_wait_for_several_channels);
    tcase_add_test(tcase, all_fail_with_their_channel);
    tcase_add_test(tcase, an_answer_before_the_end_counts);
    tcase_add_test(tcase, an_answer_that_nobody_asked_for_ends_the_channel);
    tcase_add_test(tcase, calls_are_packed_onto_few_channels);
    tcase_add_test(tcase, a_large_call_has_its_own_channel);
    tcase_add_test(tcase, a_channel_that_is_dropped_goes_with_its_last_call);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
