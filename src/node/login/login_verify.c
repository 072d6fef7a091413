/* Decides whether a PIN is right, by the cache or by Argon2id.
 *
 * A cached PIN is answered at once, so a client learns from silence that its guess is not in the
 * cache. Looking into the cache is therefore a try, and obeys two rules:
 *
 *   - The try is taken first. After a miss it ends only when Argon2id has accepted the PIN, or the
 *     failure is counted. The client cannot withdraw the request.
 *   - Only the slow worker looks while any client has a try pending for the same PIN or password.
 *     So each miss costs a run of Argon2id before the next guess gets an answer. */

#include "base/clock.h"
#include "base/number.h"
#include "base/os/scoped_linux.h"
#include "node/change/change.h"
#include "node/control/reserve.h"
#include "node/login/challenge.h"
#include "node/login/login_private.h"
#include "node/login/pincache.h"
#include "node/request/node.h"
#include "wire/detail.h"

/* A hit holds a try for a moment. This mutex keeps other logins from seeing that try. */
static pthread_mutex_t look_mutex = PTHREAD_MUTEX_INITIALIZER;

static void end_try(struct request *request)
{
    struct login *login = request->state;

    if (login->pending) {
        login_pending_end(request->message->request_id.data);
        login->pending = false;
    }
}

/* The caller holds the mutex and has taken a try, which a hit ends. */
static void look_in_cache(struct request *request)
{
    struct login *login = request->state;
    uint64_t now_ms = clock_monotonic_ms();

    if (login->by_key) {
        return;
    }
    login->right = pincache_knows(&login->who, login->verifier, login->pin, now_ms);
    if (!login->right && login->old_verifier[0] != '\0') {
        login->with_old = pincache_knows(&login->who, login->old_verifier, login->pin, now_ms);
        login->right = login->with_old;
    }
    if (login->right) {
        end_try(request);
    }
}

/* ---- at arrival ---- */

static void look_early(struct request *request)
{
    struct login *login = request->state;
    LOCK_SCOPED(&look_mutex);

    login->pending = login_pending_begin_alone(&login->who, request->message->request_id.data,
                                               clock_monotonic_ms());
    if (login->pending) {
        look_in_cache(request);
    }
}

void login_submit(struct request *request, void (*run)(struct request *request))
{
    struct login *login = request->state;

    login->run = run;
    if (!login->by_key) {
        look_early(request);
    }
    if (sealed_pin_init(&login->waiting_pin, login->pin) == QH_OK) {
        secret_cleanup(&login->pin);
    }
    if (login->right) {
        request_run_on(request, REQUEST_WORKER, run);
        return;
    }
    request->must_run = login->pending;
    request_run_on(request, REQUEST_SLOW, run);
}

void login_resubmit(struct request *request)
{
    const struct login *login = request->state;

    login_refresh(request);
    request->must_run = login->pending;
    request_run_on(request, REQUEST_SLOW, login->run);
}

/* ---- on a worker ---- */

static QH_RESULT take_try(struct request *request, uint32_t tries, const char **ret_detail)
{
    struct login *login = request->state;

    login->pending = login_pending_begin(&login->who, request->message->request_id.data, tries,
                                         clock_monotonic_ms());
    if (login->pending) {
        return QH_OK;
    }
    if (reserve_level(request->node) == DISK_SPACE_RESERVE ||
        reserve_has_own_fault(request->node)) {
        *ret_detail = detail_mark(DETAIL_REASON_CLIENT,
                                  "wrong PINs of this client wait to be counted: free some space "
                                  "on the disks of the voters, or mend them, then try again");
        return atomic_load(&request->node->has_leader) ? QH_EBUSY : QH_ENOQUORUM;
    }
    if (!atomic_load(&request->node->has_leader)) {
        *ret_detail = detail_mark(
            DETAIL_REASON_CLIENT,
            "wrong PINs of this client wait to be counted: bring a majority of the voters "
            "back, then try again");
        return QH_ENOQUORUM;
    }
    *ret_detail = detail_mark(DETAIL_REASON_CLIENT,
                              "PINs of this client are still being checked and counted: try again");
    return QH_EBUSY;
}

/* Extend the deadline, so that a wrong PIN is counted even if the client set a short timeout.
 * Otherwise a guess would cost only the wait until this node forgets the pending try. */
static void take_time(struct request *request)
{
    uint64_t needed_ms = clock_monotonic_ms() + request->node->config->request_timeout_ms;

    request->deadline_ms = number_max(request->deadline_ms, needed_ms);
}

static QH_RESULT check_password(struct login *login)
{
    enum qh_err err = password_check(login->pin, login->verifier);

    if (err == QH_EPIN && login->old_verifier[0] != '\0') {
        err = password_check(login->pin, login->old_verifier);
        login->with_old = err == QH_OK;
    }
    return err;
}

/* The caller has taken a try, which covers both the current and the old PIN. */
static QH_RESULT check_pin(struct request *request, const char **ret_detail)
{
    struct login *login = request->state;
    enum qh_err err = login->by_key ? challenge_check(request, login->role, login->who.user)
                                    : check_password(login);

    login->right = err == QH_OK;
    if (err == QH_EPIN) {
        take_time(request);
        return QH_OK;
    }
    if (err == QH_ENOMEM) {
        *ret_detail = "the node has no memory to check the PIN: ask another one";
    } else if (err != QH_OK) {
        *ret_detail =
            login->by_key
                ? "the node cannot check the signature: give the user another key"
                : "the role's record is damaged: set a new PIN with quadhsm role init --role ROLE";
    } else if (!login->by_key) {
        pincache_learn(&login->who, login->with_old ? login->old_verifier : login->verifier,
                       login->pin, clock_monotonic_ms());
    }
    end_try(request); /* not a wrong PIN */
    return err;
}

/* A login that was ahead in the queue may have put the PIN into the cache. */
static QH_RESULT try_pin(struct request *request, uint32_t tries, const char **ret_detail)
{
    struct login *login = request->state;
    enum qh_err err =
        login->pin != NULL ? QH_OK : sealed_pin_open(&login->waiting_pin, &login->pin);

    if (err != QH_OK) {
        *ret_detail = login_no_secret_memory;
        return err;
    }
    (void)pthread_mutex_lock(&look_mutex);
    err = take_try(request, tries, ret_detail);
    if (err == QH_OK) {
        look_in_cache(request);
    }
    (void)pthread_mutex_unlock(&look_mutex);
    return err == QH_OK && !login->right ? check_pin(request, ret_detail) : err;
}

static enum qh_err build_conflict(struct request *request, const struct store *store,
                                  struct change_list *list, const char **ret_detail)
{
    (void)request, (void)store, (void)list;
    *ret_detail = login_pin_changed;
    return QH_ECONFLICT;
}

bool login_verify(struct request *request)
{
    struct login *login = request->state;
    const char *detail = NULL;
    uint32_t tries = 0;
    enum qh_err err = login_check_again(request, &tries, &detail);
    bool outdated = err == QH_ECONFLICT && login->waiting_pin.size > 0;

    if (err != QH_OK && !outdated) {
        end_try(request); /* the PIN was changed, or the client may no longer try it */
    } else {
        err = login->right ? QH_OK : try_pin(request, tries, &detail);
    }
    secret_cleanup(&login->pin);
    if (err == QH_OK && outdated) {
        login_resubmit(request);
        return false;
    }
    /* This is no guess. A fleet that waits with the previous PIN must not lock its role. */
    if (err == QH_OK && !login->right && login->was_right) {
        end_try(request);
        detail = login_pin_changed;
        err = QH_ECONFLICT;
    }
    request->wrong_pin = err == QH_OK && !login->right;
    if (err == QH_ECONFLICT && login->waiting_pin.size == 0) {
        /* A copy of this request may have changed the PIN, and its stored answer comes first. */
        change_run(request, build_conflict);
    } else if (err != QH_OK) {
        request_answer(request, err, detail);
    }
    return err == QH_OK;
}
