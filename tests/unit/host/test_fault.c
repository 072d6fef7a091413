/* Tests that an assertion in the client or the module fails the calls and the handle, and not the
 * process. Each case runs in a new program, because a fault leaks memory. */
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/wait.h>

#include "base/assert.h"
#include "base/shield.h"
#include "client/net/shared_channel.h"
#include "pkcs11/table/handle.h"
#include "tests/unit/fixture/host_fixture.h"

#define CALLERS 4

enum place { NOWHERE, HANDLE_LOCK, GATE_AND_CHANNEL_LOCK, PROBE_THREAD, MODULE_LOCK, PLACES };

static _Atomic enum place trap;
static CK_SESSION_HANDLE session;
static atomic_uint answers;

static void pass(enum place place)
{
    bool trapped = atomic_compare_exchange_strong(&trap, &place, NOWHERE);

    QH_ASSERT(!trapped);
}

TEST_WRAPS(pool_leave);
__typeof__(pool_leave) __real_pool_leave;
struct shared_channel *__wrap_pool_leave(struct shared_channel *shared, uint64_t now_ms)
{
    pass(HANDLE_LOCK);
    return __real_pool_leave(shared, now_ms);
}

TEST_WRAPS(channel_take);
__typeof__(channel_take) __real_channel_take;
Quadhsm__Response *__wrap_channel_take(struct channel *channel)
{
    pass(GATE_AND_CHANNEL_LOCK);
    return __real_channel_take(channel);
}

TEST_WRAPS(prober_reset_wakeup);
__typeof__(prober_reset_wakeup) __real_prober_reset_wakeup;
bool __wrap_prober_reset_wakeup(struct prober *prober)
{
    pass(PROBE_THREAD);
    return __real_prober_reset_wakeup(prober);
}

TEST_WRAPS(handle_find);
__typeof__(handle_find) __real_handle_find;
struct handle_item *__wrap_handle_find(const struct handle_table *table, uint64_t number)
{
    pass(MODULE_LOCK);
    return __real_handle_find(table, number);
}

/* One thread fails between its request and the answer. Another has the lock of its channel then.
 * That one asks for the signs of the exchange, which takes the lock in each state of a channel. */
static atomic_bool fails_beside_lock, lock_is_taken, has_returned;
static _Thread_local bool has_fault, keeps_lock;
static pthread_t keeper;

static void *keep_lock(void *exchange)
{
    keeps_lock = true;
    (void)shared_channel_signs(exchange);
    return NULL;
}

TEST_WRAPS(shared_channel_wait);
__typeof__(shared_channel_wait) __real_shared_channel_wait;
void __wrap_shared_channel_wait(struct exchange *const exchanges[], size_t count, uint64_t until_ms)
{
    if (atomic_exchange(&fails_beside_lock, false)) {
        has_fault = true;
        NEED(pthread_create(&keeper, NULL, keep_lock, exchanges[0]) == 0);
        while (!atomic_load(&lock_is_taken)) {
            nap(1);
        }
        QH_ASSERT(!has_fault);
    }
    __real_shared_channel_wait(exchanges, count, until_ms);
}

TEST_WRAPS(channel_progress_ms);
__typeof__(channel_progress_ms) __real_channel_progress_ms;
uint64_t __wrap_channel_progress_ms(const struct channel *channel)
{
    if (keeps_lock) {
        atomic_store(&lock_is_taken, true);
        while (shield_first_fault()[0] == '\0') {
            nap(1);
        }
        nap(200);
        NEED(!atomic_load(&has_returned));
    }
    return __real_channel_progress_ms(channel);
}

static void *call_until_it_fails(void *unused)
{
    uint8_t bytes[16];
    CK_RV rv;
    int error;

    if (handle == NULL) {
        while ((rv = host_ask(session)) == CKR_OK) {
            atomic_fetch_add(&answers, 1);
        }
        NEED(rv == CKR_GENERAL_ERROR);
    } else {
        while ((error = quadhsm_random(handle, bytes, sizeof bytes)) == QUADHSM_OK) {
            atomic_fetch_add(&answers, 1);
        }
        NEED(error == QUADHSM_ESYSTEM);
        if (has_fault) {
            atomic_store(&has_returned, true);
        }
    }
    NEED(strstr(quadhsm_error_detail(), "test_fault.c") != NULL);
    return unused;
}

static void fail_among_threads(enum place place)
{
    pthread_t threads[CALLERS];

    for (size_t i = 0; i < CALLERS; i++) {
        NEED(pthread_create(&threads[i], NULL, call_until_it_fails, NULL) == 0);
    }
    while (atomic_load(&answers) < 20) {
        nap(1);
    }
    atomic_store(&trap, place);
    atomic_store(&fails_beside_lock, place == NOWHERE);
    for (size_t i = 0; i < CALLERS; i++) {
        NEED(pthread_join(threads[i], NULL) == 0);
    }
    NEED(place != NOWHERE || pthread_join(keeper, NULL) == 0);
    (void)call_until_it_fails(NULL);
}

/* fork() needs every lock, so it shows that none is left behind. */
static void fork_once(void)
{
    pid_t child = fork();

    if (child == 0) {
        _exit(0);
    }
    NEED(child > 0 && kill(child, SIGKILL) == 0 && waitpid(child, NULL, 0) == child);
}

static void play_module(enum place place)
{
    NEED(host_start(true, &session) == CKR_OK);
    fail_among_threads(place);
    fork_once();
    NEED(C_Finalize(NULL) == CKR_OK);
    NEED(host_start(true, &session) == CKR_OK && host_ask(session) == CKR_OK);
}

static void play_library(enum place place)
{
    struct quadhsm_token *token;
    uint8_t bytes[16];

    NEED(quadhsm_open(NULL, &handle) == QUADHSM_OK);
    NEED(quadhsm_token_open_name(handle, "web", &token) == QUADHSM_OK);
    fail_among_threads(place);
    fork_once();
    NEED(quadhsm_login(token, QUADHSM_CO, "some-pin", 8) == QUADHSM_ESYSTEM);
    quadhsm_token_close(token);
    quadhsm_close(handle);
    NEED(quadhsm_open(NULL, &handle) == QUADHSM_OK);
    NEED(quadhsm_random(handle, bytes, sizeof bytes) == QUADHSM_OK);
}

START_TEST(an_assertion_fails_the_module_until_it_is_initialized_again)
{
    host_in_new_program((char[]){'m', (char)('0' + _i), '\0'});
}
END_TEST

START_TEST(an_assertion_fails_the_handle_and_a_new_one_works)
{
    host_in_new_program((char[]){'l', (char)('0' + _i), '\0'});
}
END_TEST

START_TEST(a_failed_call_returns_when_no_other_thread_can_write_to_its_stack)
{
    host_in_new_program((char[]){'l', (char)('0' + NOWHERE), '\0'});
}
END_TEST

START_TEST(an_assertion_outside_a_call_still_aborts)
{
    (void)close(STDERR_FILENO);
    atomic_store(&trap, HANDLE_LOCK);
    pass(HANDLE_LOCK);
}
END_TEST

TEST_MAIN_WITH_THREADS()
{
    Suite *suite;
    TCase *tcase;

    if (argc > 1) {
        (argv[1][0] == 'm' ? play_module : play_library)((enum place)(argv[1][1] - '0'));
        return 0;
    }
    suite = suite_create("host_fault");
    tcase = tcase_create("call");
    tcase_add_checked_fixture(tcase, host_set_up, host_tear_down);
    tcase_set_timeout(tcase, 120);
    tcase_add_loop_test(tcase, an_assertion_fails_the_module_until_it_is_initialized_again,
                        HANDLE_LOCK, PLACES);
    tcase_add_loop_test(tcase, an_assertion_fails_the_handle_and_a_new_one_works, HANDLE_LOCK,
                        MODULE_LOCK);
    tcase_add_test(tcase, a_failed_call_returns_when_no_other_thread_can_write_to_its_stack);
    suite_add_tcase(suite, tcase);
    tcase = tcase_create("program");
    tcase_add_test_raise_signal(tcase, an_assertion_outside_a_call_still_aborts, SIGABRT);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
