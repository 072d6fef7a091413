/* Holds the module's state, counts the calls in progress, and handles start, stop and fork. */
#include "pkcs11/module.h"

#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/os/fork.h"
#include "base/os/thread.h"
#include "base/shield.h"
#include "client/core/guest.h"
#include "client/core/reason.h"
#include "config.h"
#include "pkcs11/client/cluster.h"
#include "pkcs11/table/digest_state.h"
#include "pkcs11/search_cache.h"

enum state { IDLE, STARTING, RUNNING, STOPPING };

static struct {
    struct mutex lock;
    struct condition changed; /* @state changed, or @calls reached 0 */
    enum state state;
    long pid; /* the process that owns this state */
    unsigned calls;
    unsigned faults; /* shield_faults() at the last start */
    bool torn;       /* a start or stop was cut off, so the following may be half freed */
    struct slot_table slots;
    bool inherited; /* the slots come from the parent process */
    struct handle_table sessions;
    struct objects objects;
} module;

static struct thread_once fork_once;
static bool has_fork_hooks;

/* What module_give_up() must undo for this thread. */
static _Thread_local struct {
    unsigned calls;
    bool moving; /* it has made the state STARTING or STOPPING */
} mine;

CK_VERSION module_version(void)
{
    char *end = NULL;
    unsigned long major = strtoul(PACKAGE_VERSION, &end, 10);
    unsigned long minor = *end == '.' ? strtoul(end + 1, NULL, 10) : 0;

    return (CK_VERSION){(CK_BYTE)major, (CK_BYTE)minor};
}

void module_pad(CK_UTF8CHAR *to, size_t size, const char *text)
{
    size_t length = strnlen(text, size);

    memset(to, ' ', size);
    memcpy(to, text, length);
}

void module_lock(void)
{
    mutex_lock(&module.lock);
    shield_check();
}

void module_unlock(void)
{
    mutex_unlock(&module.lock);
}

static bool is_whole(void)
{
    return !module.torn && module.faults == shield_faults();
}

/* The child's only thread is inside fork(), not inside the module. All threads that were in a call
 * or waiting are gone. */
static void after_fork_in_child(void)
{
    struct handle_item *item;

    module.calls = 0;
    if (module.state == STARTING || module.state == STOPPING) {
        module.state = IDLE;
        module.torn = true;
    }
    for (size_t i = 0; is_whole() && i < module.sessions.bucket_count; i++) {
        for (item = module.sessions.buckets[i]; item != NULL; item = item->next) {
            ((struct session *)item)->references = 1;
        }
    }
    condition_init(&module.changed);
    mutex_renew(&module.lock);
}

static void setup(void)
{
    static const struct fork_hooks hooks = {module_lock, module_unlock, after_fork_in_child};

    condition_init(&module.changed);
    has_fork_hooks = fork_add_hooks(&hooks);
}

/* ---- calls ---- */

static CKR_RESULT check_running(void)
{
    if (module.state != RUNNING) {
        return CKR_CRYPTOKI_NOT_INITIALIZED;
    }
    if (!is_whole()) {
        guest_explain();
        reason_give("%s", quadhsm_error_detail());
        return CKR_GENERAL_ERROR;
    }
    return CKR_OK;
}

static void count_in(void)
{
    module.calls++;
    mine.calls++;
}

CKR_RESULT module_enter(void)
{
    CK_RV rv;

    module_lock();
    rv = check_running();
    if (rv == CKR_OK) {
        count_in();
    }
    module_unlock();
    return rv;
}

/* The count can be 0 in a child that returns from a call that its parent entered. */
static void count_out(void)
{
    mine.calls--;
    if (module.calls > 0 && --module.calls == 0 && module.state != RUNNING) {
        condition_broadcast(&module.changed);
    }
}

void module_leave(void)
{
    module_lock();
    count_out();
    module_unlock();
}

CKR_RESULT module_enter_session(CK_SESSION_HANDLE handle, struct session **ret_session)
{
    struct session *session;
    CK_RV rv;

    module_lock();
    rv = check_running();
    if (rv == CKR_OK) {
        session = (struct session *)handle_find(&module.sessions, handle);
        rv = CKR_SESSION_HANDLE_INVALID;
        if (session != NULL) {
            count_in();
            session->references++;
            *ret_session = session;
            rv = CKR_OK;
        }
    }
    module_unlock();
    return rv;
}

static void session_free(struct session *session)
{
    session->free_work(session);
    free(session);
}

void module_release_session(struct session *session)
{
    bool last;

    module_lock();
    last = --session->references == 0;
    module_unlock();
    if (last) {
        session_free(session);
    }
}

void module_leave_session(struct session *session)
{
    bool last;

    module_lock();
    last = --session->references == 0;
    if (!last) {
        count_out();
    }
    module_unlock();
    if (last) {
        session_free(session);
        module_leave(); /* C_Finalize waits for what is freed here */
    }
}

bool module_wait_stopping(unsigned timeout_ms)
{
    uint64_t until_ms = clock_monotonic_ms() + 1 + timeout_ms; /* never less than the timeout */
    bool stopping;

    module_lock();
    while (module.state == RUNNING &&
           condition_wait_until(&module.changed, &module.lock, until_ms)) {
    }
    stopping = module.state != RUNNING;
    module_unlock();
    return stopping;
}

struct quadhsm *module_client(void)
{
    return cluster_current()->client;
}

/* ---- under the lock ---- */

struct objects *module_objects(void)
{
    return &module.objects;
}

struct handle_table *module_sessions(void)
{
    return &module.sessions;
}

struct slot_table *module_slots(void)
{
    return &module.slots;
}

bool module_close_session(struct session *session)
{
    struct slot *slot = session->slot;

    if (session->closed) {
        return false;
    }
    session->closed = true;
    handle_remove(&module.sessions, &session->item);
    objects_remove_session(&module.objects, session->item.handle);
    slot->session_count--;
    if (session->writable) {
        slot->writable_count--;
    }
    session->references--;
    return slot->session_count == 0;
}

/* ---- start and stop ---- */

/* A child keeps its parent's slots, but is logged out. Otherwise a network error could fail the
 * child's first C_OpenSession, after which libp11 waits for ever for another session to end. The
 * login is saved for the child's C_Login (login_user.c). */
static void keep_slots(void)
{
    for (size_t i = 0; i < module.slots.count; i++) {
        struct slot *slot = module.slots.list[i];

        if (slot->role != QUADHSM_ROLE_NONE) {
            token_take_login(slot->token, &slot->kept);
        }
        quadhsm_token_close(slot->token);
        slot->token = NULL;
        slot->role = QUADHSM_ROLE_NONE;
        slot->session_count = slot->writable_count = 0;
    }
}

static void free_slots(void)
{
    for (size_t i = 0; i < module.slots.count; i++) {
        quadhsm_token_close(module.slots.list[i]->token);
        sodium_memzero(module.slots.list[i], sizeof *module.slots.list[i]);
        free(module.slots.list[i]);
    }
    module.slots.count = 0;
}

static CKR_RESULT open_kept_slots(void)
{
    int error = QUADHSM_OK;

    for (size_t i = 0; i < module.slots.count && error == QUADHSM_OK; i++) {
        struct slot *slot = module.slots.list[i];

        error = quadhsm_token_open(module_client(), slot->partition.id, &slot->token);
    }
    return ckr_from_error(error, ABOUT_TOKEN);
}

static void free_tables(void)
{
    struct handle_item *item;
    size_t cursor = 0;

    while ((item = handle_scan(&module.sessions, &cursor)) != NULL) {
        struct session *session = (struct session *)item;

        handle_remove(&module.sessions, item);
        session_free(session);
    }
    handle_table_close(&module.sessions);
    objects_close(&module.objects);
    if (module.inherited) {
        keep_slots();
    } else {
        free_slots();
    }
}

/* No call may be in progress. Tables that may be inconsistent are leaked. */
static void release_everything(void)
{
    if (is_whole()) {
        free_tables();
    } else {
        module.slots.count = 0;
    }
    handle_table_init(&module.sessions, MODULE_SESSIONS_MAX);
    objects_init(&module.objects);
    module.slots.read_at_ms = module.slots.failed_at_ms = 0;
    module.slots.sized_offline = false;
    module_lock();
    search_cache_clear();
    digest_state_clear();
    module.faults = shield_faults();
    module.torn = false;
    module_unlock();
    cluster_suspend();
}

/* Let no further call in, and wait for those in progress. The caller holds the lock. */
static void begin_move(enum state state)
{
    module.state = state;
    mine.moving = true;
    condition_broadcast(&module.changed);
    while (module.calls > 0) {
        condition_wait(&module.changed, &module.lock);
    }
}

/* Return true if this caller must start the module. The caller holds the lock. */
static bool begin_start(void)
{
    while (module.state == STARTING || module.state == STOPPING) {
        condition_wait(&module.changed, &module.lock);
    }
    if (module.state == RUNNING && module.pid == fork_process_id()) {
        return false;
    }
    begin_move(STARTING); /* other threads of a child may be using what it has inherited */
    return true;
}

static void move(enum state state)
{
    module_lock();
    module.state = state;
    mine.moving = false;
    condition_broadcast(&module.changed);
    module_unlock();
}

CKR_RESULT module_start(bool may_make_threads)
{
    bool starts;
    CK_RV rv;

    thread_once(&fork_once, setup);
    if (!has_fork_hooks) {
        return CKR_HOST_MEMORY;
    }
    module_lock();
    starts = begin_start();
    module_unlock();
    if (!starts) {
        return CKR_CRYPTOKI_ALREADY_INITIALIZED;
    }
    /* Clean up after a parent process, or after a start that a fork interrupted. */
    module.inherited = module.inherited || (module.pid != 0 && module.pid != fork_process_id());
    release_everything();
    rv = cluster_open(may_make_threads);
    if (rv == CKR_OK) {
        rv = open_kept_slots();
    }
    module.pid = fork_process_id();
    move(rv == CKR_OK ? RUNNING : IDLE);
    return rv;
}

CKR_RESULT module_stop(void)
{
    /* A signal handler has interrupted a call of this thread, which cannot end first. */
    if (shield_depth() > 1) {
        return CKR_FUNCTION_FAILED;
    }
    module_lock();
    if (module.state != RUNNING) {
        module_unlock();
        return CKR_CRYPTOKI_NOT_INITIALIZED;
    }
    begin_move(STOPPING);
    module_unlock();
    module.inherited = false;
    release_everything();
    move(IDLE);
    return CKR_OK;
}

void module_give_up(void)
{
    mutex_lock(&module.lock);
    while (mine.calls > 0) {
        count_out();
    }
    if (mine.moving) {
        mine.moving = false;
        module.torn = true;
        module.state = IDLE;
        condition_broadcast(&module.changed);
    }
    mutex_unlock(&module.lock);
}
