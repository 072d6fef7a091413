/* Saves and restores the state of the application's thread, and keeps threads out of an OpenSSL
 * that has cleaned up. */
#define OPENSSL_SUPPRESS_DEPRECATED /* only ERR_get_state() saves an error queue with its marks */
#include "client/core/guest.h"

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/os/fork.h"
#include "base/os/system.h"
#include "base/os/thread.h"
#include "base/shield.h"
#include "client/core/error.h"
#include "config.h"

#define LINGER_MS 1000u  /* for which other threads are held after the cleanup has begun */
#define SETTLE_US 50000u /* for other threads to leave the gate, if nobody can wait for it */
#define NOTE_ROOM 2048u  /* bytes; glibc keeps smaller blocks in a cache that calloc() ignores */

#define SCOUT_START_MS 1500u /* for a new thread to run on a busy machine */
#define SCOUT_PASS_MS 50u    /* for a call that takes microseconds unless it blocks */
#define SCOUT_POLL_US 100u
#define SCOUT_STACK_SIZE ((size_t)512 << 10)

static _Thread_local struct {
    struct thread_state state;
    OSSL_LIB_CTX *library; /* the application's default */
    bool has_errors;       /* @errors has the application's error queue */
    ERR_STATE errors;
    bool known;  /* its end will be noticed */
    bool closer; /* it has called guest_close() */
} mine;

static struct thread_once setup_once;
static atomic_bool ready;
static OSSL_LIB_CTX *library;
static atomic_uint_least64_t closed_ms;

/* ---- the end of the process ---- */

void guest_close(void)
{
    struct thread_state state = thread_borrow();

    mine.closer = true;
    atomic_store(&closed_ms, clock_monotonic_ms());
    shield_close();
    if (!fork_gate_drain()) {
        thread_sleep_us(SETTLE_US); /* a signal handler has interrupted this thread in the gate */
    }
    thread_give_back(state);
}

/* A thread whose call fails is likely to end, and OpenSSL's destructor for it would race with the
 * cleanup. It may also report the failure, or change the exit status. So it waits, and usually the
 * process ends meanwhile. The wait is limited, because a later exit handler may join the thread. */
static void linger(void)
{
    uint64_t until_ms = atomic_load(&closed_ms) + LINGER_MS;

    for (uint64_t now_ms = clock_monotonic_ms(); !mine.closer && now_ms < until_ms;
         now_ms = clock_monotonic_ms()) {
        thread_sleep_us((until_ms - now_ms) * 1000u);
    }
}

/* Enter the gate, unless OpenSSL has cleaned up. The shield is down. */
static bool enter_openssl(void)
{
    if (!shield_is_closed()) {
        fork_gate_enter();
        if (!shield_is_closed()) {
            return true;
        }
        fork_gate_leave();
    }
    linger();
    return false;
}

/* Free OpenSSL's data of this thread inside the gate. OpenSSL's own destructor would do it a moment
 * later, but perhaps during a fork() or the cleanup. */
static void stop_thread(void)
{
    if (enter_openssl()) {
        OPENSSL_thread_stop();
        fork_gate_leave();
    }
}

static void at_thread_end(void *unused)
{
    (void)unused;
    /* The main thread is in exit(), whose handlers may still read its error queue. */
    if (!thread_is_main() && shield_depth() == 0) {
        struct thread_state state = thread_borrow();

        stop_thread();
        thread_give_back(state);
    }
}

/* ---- setup ---- */

static void setup(void)
{
    library = OSSL_LIB_CTX_new();
    atomic_store(&ready, library != NULL && OPENSSL_atexit(guest_close) == 1);
}

bool guest_keep_openssl_private(void)
{
    return !PRIVATE_OPENSSL || OPENSSL_init_crypto(OPENSSL_INIT_NO_LOAD_CONFIG, NULL) == 1;
}

/* If the application has not used OpenSSL yet, OpenSSL gets no exit handler. It would run before
 * the application's earlier handlers, which may still need their keys.
 *
 * This loads openssl.cnf, as each first use of libssl does. A provider in that file may call the
 * PKCS#11 module, so the loading is outside thread_once(). */
static bool start_openssl(void)
{
    bool started;

    if (OPENSSL_init_crypto(OPENSSL_INIT_NO_ATEXIT, NULL) != 1 || !guest_keep_openssl_private()) {
        return false;
    }
    (void)ERR_set_mark();
    started = OPENSSL_init_ssl(0, NULL) == 1;
    if (started) {
        thread_once(&setup_once, setup);
    }
    (void)ERR_pop_to_mark();
    return started;
}

bool guest_setup(void)
{
    bool started;

    if (atomic_load(&ready)) {
        return true;
    }
    started = fork_gate_setup();
    fork_gate_enter();
    started = started && start_openssl() && atomic_load(&ready);
    fork_gate_leave();
    if (!started) {
        error_set_detail("OpenSSL does not start in this program; check its openssl.cnf, which "
                         "$OPENSSL_CONF may name");
    }
    return started;
}

OSSL_LIB_CTX *guest_library(void)
{
    return library;
}

/* ---- other threads while openssl.cnf is loaded ---- */

/* OpenSSL does not tell whether it is loading the file, so a thread tries to pass. That thread has
 * no other work, because nobody can wait for its end while it is blocked. */
static struct {
    atomic_long pid; /* of the process that has started it */
    atomic_uint_least64_t until_ms;
    atomic_bool passed;
} scout;

static void *try_openssl(void *unused)
{
    (void)unused;
    if (enter_openssl()) {
        atomic_store(&scout.until_ms, clock_monotonic_ms() + SCOUT_PASS_MS);
        (void)OPENSSL_init_ssl(0, NULL);
        OPENSSL_thread_stop();
        fork_gate_leave();
    }
    atomic_store(&scout.passed, true);
    return NULL;
}

static bool wait_for_scout(void)
{
    while (!atomic_load(&scout.passed) && clock_monotonic_ms() < atomic_load(&scout.until_ms)) {
        thread_sleep_us(SCOUT_POLL_US);
    }
    return atomic_load(&scout.passed);
}

bool guest_admits_threads(void)
{
    long pid = fork_process_id();
    struct thread thread;

    if (PRIVATE_OPENSSL || atomic_load(&scout.passed)) {
        return true;
    }
    if (atomic_load(&scout.pid) != pid) {
        atomic_store(&scout.until_ms, clock_monotonic_ms() + SCOUT_START_MS);
    }
    if (atomic_exchange(&scout.pid, pid) == pid) {
        return wait_for_scout();
    }
    if (thread_start(try_openssl, NULL, SCOUT_STACK_SIZE, &thread) != QH_OK) {
        atomic_store(&scout.pid, 0);
        return false;
    }
    if (!wait_for_scout()) {
        thread_detach(&thread);
        return false;
    }
    thread_join(&thread);
    return true;
}

/* ---- the error queue ---- */

/* A mark would not protect the application's errors, because libssl empties the queue. */
static void shelve_errors(void)
{
    mine.has_errors = ERR_peek_error() != 0;
    if (mine.has_errors) {
        ERR_STATE *queue = ERR_get_state();

        mine.errors = *queue;
        memset(queue, 0, sizeof *queue);
    }
}

static void restore_errors(void)
{
    ERR_STATE *queue = mine.has_errors ? ERR_get_state() : NULL;

    if (queue != NULL || ERR_peek_error() != 0) {
        ERR_clear_error();
    }
    if (queue == NULL) {
        return;
    }
    for (size_t i = 0; i < ERR_NUM_ERRORS; i++) {
        if ((queue->err_data_flags[i] & ERR_TXT_MALLOCED) != 0) {
            OPENSSL_free(queue->err_data[i]); /* an empty queue keeps these buffers */
        }
    }
    *queue = mine.errors;
}

/* ---- calls ---- */

void guest_explain(void)
{
    if (shield_is_closed()) {
        error_set_detail("the process is ending");
    } else {
        error_set_detail("an assertion has failed in the client (%s); close the handle or call "
                         "C_Finalize, begin again, and report this bug",
                         shield_first_fault());
    }
}

/* glibc ends the process if it cannot allocate its note of thread_at_end(). A larger block that is
 * freed leaves room for the note. Without that room, a later call of the thread tries again. */
static bool has_room_for_note(void)
{
    void *volatile block = malloc(NOTE_ROOM);
    bool has = block != NULL;

    free(block);
    return has;
}

static bool begin_outermost(void)
{
    struct thread_state state = thread_borrow();

    if (!guest_setup()) {
        thread_give_back(state);
        return false;
    }
    if (!mine.known && has_room_for_note()) {
        mine.known = true;
        thread_at_end(at_thread_end);
        thread_count_host();
    }
    if (!enter_openssl()) {
        guest_explain();
        thread_give_back(state);
        return false;
    }
    shelve_errors();
    mine.library = OSSL_LIB_CTX_set0_default(library);
    fork_gate_leave();
    mine.state = state;
    return true;
}

bool guest_begin(void)
{
    if (system_has_killed_threads()) {
        return false; /* quadhsm_error_detail() knows the reason */
    }
    if (shield_depth() > 0 && shield_is_closed()) {
        guest_explain();
        return false;
    }
    if (shield_depth() == 0 && !begin_outermost()) {
        return false;
    }
    shield_raise();
    return true;
}

void guest_end(void)
{
    if (!shield_lower()) {
        return;
    }
    if (enter_openssl()) {
        (void)OSSL_LIB_CTX_set0_default(mine.library);
        restore_errors();
        fork_gate_leave();
    }
    thread_give_back(mine.state);
}

void guest_end_failed(void)
{
    guest_explain();
    guest_end();
}

void guest_ignore_thread_end(void)
{
    mine.known = true;
}

/* The thread must not wait for the dynamic loader in thread_at_end(), because a constructor or
 * destructor that holds the loader's lock may be waiting for the thread. */
bool guest_begin_own_thread(void)
{
    guest_ignore_thread_end();
    return guest_begin();
}

void guest_end_own_thread(void)
{
    guest_end();
    stop_thread();
}
