/* Tests that the client's threads do not outlive those of the host, and how much stack a call
 * needs. */
#include <pthread.h>
#include <sys/resource.h>

#include "client/cluster/handle.h"
#include "tests/unit/fixture/host_fixture.h"

/* A sanitizer may have a thread of its own, and it makes stack frames larger. */
#if defined(__has_feature)
#if __has_feature(address_sanitizer) || __has_feature(thread_sanitizer)
#define SANITIZED true
#endif
#elif defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
#define SANITIZED true
#endif
#ifndef SANITIZED
#define SANITIZED false
#endif

#define STACK_SIZE (64u * 1024u) /* as in doc/guides/host-programs.md */

static CK_SESSION_HANDLE session;
static bool with_module, with_threads = true;

static void *start(void *unused)
{
    uint8_t bytes[16];

    if (with_module) {
        NEED(host_start(with_threads, &session) == CKR_OK && host_ask(session) == CKR_OK);
        return unused;
    }
    NEED(quadhsm_open(NULL, &handle) == QUADHSM_OK);
    if (!with_threads) {
        quadhsm_forbid_threads(handle);
    }
    NEED(quadhsm_random(handle, bytes, sizeof bytes) == QUADHSM_OK);
    return unused;
}

static void start_in_a_thread(void)
{
    pthread_attr_t attributes;
    pthread_t thread;

    NEED(pthread_attr_init(&attributes) == 0);
    NEED(SANITIZED || pthread_attr_setstacksize(&attributes, STACK_SIZE) == 0);
    NEED(pthread_create(&thread, &attributes, start, NULL) == 0);
    NEED(pthread_join(thread, NULL) == 0 && pthread_attr_destroy(&attributes) == 0);
}

static void call_and_end(void)
{
    (void)start(NULL);
    pthread_exit(NULL);
}

static void let_a_thread_call_and_end(void)
{
    start_in_a_thread();
    pthread_exit(NULL);
}

START_TEST(a_process_ends_with_its_last_thread)
{
    with_module = _i % 2 == 0;
    host_in_child(_i < 2 ? call_and_end : let_a_thread_call_and_end);
}
END_TEST

static void ask_and_end(void)
{
    NEED(host_ask(session) == CKR_OK);
    pthread_exit(NULL);
}

static void *start_and_stay(void *barrier)
{
    (void)start(NULL);
    (void)pthread_barrier_wait(barrier);
    (void)pthread_barrier_wait(barrier);
    return NULL;
}

START_TEST(a_child_ends_although_a_thread_of_its_parent_has_made_calls)
{
    pthread_barrier_t barrier;
    pthread_t thread;

    with_module = true;
    ck_assert_int_eq(pthread_barrier_init(&barrier, NULL, 2), 0);
    ck_assert_int_eq(pthread_create(&thread, NULL, start_and_stay, &barrier), 0);
    (void)pthread_barrier_wait(&barrier);
    host_in_child(ask_and_end);
    (void)pthread_barrier_wait(&barrier);
    ck_assert_int_eq(pthread_join(thread, NULL), 0);
}
END_TEST

static bool is_probing(void)
{
    bool running;

    handle_lock(handle);
    running = handle->prober.running;
    handle_unlock(handle);
    return running;
}

static void *call_late(void *unused)
{
    uint8_t bytes[16];

    while (is_probing()) {
        (void)usleep(10000);
    }
    NEED(quadhsm_random(handle, bytes, sizeof bytes) == QUADHSM_OK && is_probing());
    quadhsm_close(handle);
    return unused;
}

static void leave_a_thread_behind(void)
{
    pthread_t thread;

    (void)start(NULL);
    NEED(pthread_create(&thread, NULL, call_late, NULL) == 0);
    pthread_exit(NULL);
}

START_TEST(a_call_after_the_end_of_the_main_thread_starts_probing_again)
{
    host_in_child(leave_a_thread_behind);
}
END_TEST

START_TEST(probing_goes_on_while_the_main_thread_lives)
{
    unsigned pings;

    start_in_a_thread();
    pings = peer_pings(peers[0]);
    WAIT_UNTIL(peer_pings(peers[0]) >= pings + 2);
}
END_TEST

START_TEST(the_documented_stack_suffices_for_a_first_call_with_its_handshake)
{
    with_module = _i == 0;
    with_threads = false;
    start_in_a_thread();
}
END_TEST

static void *call_without_memory(void *unused)
{
    struct rlimit limit;
    uint8_t bytes[16];

    NEED(getrlimit(RLIMIT_DATA, &limit) == 0);
    limit.rlim_cur = 1;
    NEED(setrlimit(RLIMIT_DATA, &limit) == 0);
    for (size_t size = 4096; size > 0; size -= 8) {
        for (void *volatile block = malloc(size); block != NULL; block = malloc(size)) {
        }
    }
    _exit(quadhsm_random(handle, bytes, sizeof bytes) != QUADHSM_OK ? 0 : 1);
    return unused;
}

static void let_a_thread_begin_without_memory(void)
{
    pthread_t thread;

    with_threads = false;
    (void)start(NULL);
    NEED(pthread_create(&thread, NULL, call_without_memory, NULL) == 0);
    NEED(pthread_join(thread, NULL) == 0);
}

START_TEST(the_first_call_of_a_thread_without_memory_only_fails)
{
    host_in_child(let_a_thread_begin_without_memory);
}
END_TEST

TEST_MAIN_WITH_THREADS()
{
    Suite *suite = suite_create("host_threads");
    TCase *tcase = tcase_create("host_threads");

    tcase_add_checked_fixture(tcase, host_set_up, host_tear_down);
    tcase_set_timeout(tcase, 120);
    if (!SANITIZED) {
        tcase_add_loop_test(tcase, a_process_ends_with_its_last_thread, 0, 4);
        tcase_add_test(tcase, a_child_ends_although_a_thread_of_its_parent_has_made_calls);
        tcase_add_test(tcase, a_call_after_the_end_of_the_main_thread_starts_probing_again);
        tcase_add_test(tcase, the_first_call_of_a_thread_without_memory_only_fails);
    }
    tcase_add_test(tcase, probing_goes_on_while_the_main_thread_lives);
    tcase_add_loop_test(tcase, the_documented_stack_suffices_for_a_first_call_with_its_handshake, 0,
                        2);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
