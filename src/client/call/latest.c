/* Reads the mark of answers, and asks a majority where a node has not. See latest.h. */
#include "client/call/latest.h"

#include <stdatomic.h>
#include <stdio.h>
#include <string.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/number.h"
#include "client/call/call_private.h"
#include "client/cluster/handle.h"
#include "client/core/error.h"
#include "client/core/notice.h"
#include "client/policy/classify.h"
#include "wire/basis.h"
#include "wire/frame.h"
#include "wire/operation.h"

#define FAR_ROUND_TRIPS 4u /* to the node, for a barrier that is under way, and for the next */

static const char unconfirmed[] = "the node that has answered may lack a newer change, and no "
                                  "majority of the voters has confirmed its answer";

/* ---- what the process and the thread want ---- */

static unsigned insisted_ms; /* 0: the process does not insist */
static bool keeps_key_refusals;
static atomic_bool has_doubts;
static _Thread_local struct {
    enum latest_mode mode;
    bool no_majority;  /* for latest_check() */
    bool doubt;        /* for latest_take_doubt() */
    uint64_t pause_ms; /* After a wait in vain, the thread repeats no request before this time. */
} mine;

void latest_insist(unsigned wait_ms)
{
    insisted_ms = wait_ms > LATEST_WAIT_MS ? wait_ms : LATEST_WAIT_MS;
}

void latest_keep_key_refusals(void)
{
    keeps_key_refusals = true;
}

/* On a full line, a barrier waits for the large entries that are in flight, and perhaps for an
 * earlier barrier. The caller has the handle's lock. */
static uint64_t wait_ms_of(const struct balancer *balancer, uint64_t now_ms)
{
    uint64_t wait_ms = LATEST_WAIT_MS;

    for (size_t i = 0; i < balancer->count; i++) {
        const struct health_load *load = &balancer->nodes[i]->load;

        if (load->changes_held && now_ms < load->received_ms + LATEST_WAIT_MS) {
            wait_ms = LATEST_HELD_WAIT_MS;
        }
    }
    return number_max(wait_ms, insisted_ms);
}

uint64_t latest_end_ms(struct quadhsm *handle)
{
    uint64_t end_ms = call_options_of_thread().end_ms;
    uint64_t now_ms, wait_ms = insisted_ms;

    if (end_ms != 0 || insisted_ms == 0) {
        return end_ms;
    }
    now_ms = clock_monotonic_ms();
    if (handle != NULL) {
        handle_lock(handle);
        wait_ms = wait_ms_of(&handle->balancer, now_ms);
        handle_unlock(handle);
    }
    return now_ms + wait_ms;
}

void latest_for_thread(enum latest_mode mode)
{
    mine.mode = mode;
    mine.no_majority = mine.no_majority && mode != LATEST_MAJORITY;
}

QH_RESULT latest_doubt(enum qh_err err)
{
    if (insisted_ms == 0) {
        return err;
    }
    error_set_detail("%s", unconfirmed);
    return QH_ENOQUORUM;
}

int latest_check(void)
{
    return mine.no_majority ? error_public(latest_doubt(QH_OK)) : QUADHSM_OK;
}

bool latest_has_doubts(void)
{
    return atomic_load(&has_doubts);
}

bool latest_take_doubt(void)
{
    bool doubt = mine.doubt;

    mine.doubt = false;
    return doubt;
}

static void note_doubt(void)
{
    mine.doubt = true;
    if (!atomic_load_explicit(&has_doubts, memory_order_relaxed)) {
        atomic_store(&has_doubts, true);
    }
}

/* ---- asking a majority ---- */

/* The second is for threads with a short deadline, which a majority that is far away can miss. */
static struct outage {
    _Atomic uint64_t until_ms;
    atomic_uint waiters;
} outages[2];

/* Requests for unknown keys would otherwise occupy all threads of a gateway that is cut off. */
QH_RESULT latest_ask(enum qh_err (*ask)(void *data), void *data)
{
    struct outage *outage = &outages[call_options_of_thread().deadline_ms != 0];
    enum qh_err err = QH_ENOQUORUM;

    if (atomic_fetch_add(&outage->waiters, 1) < LATEST_WAITERS_MAX ||
        clock_monotonic_ms() >= atomic_load(&outage->until_ms)) {
        err = ask(data);
        if (err == QH_ENOQUORUM || err == QH_ETIMEOUT) {
            atomic_store(&outage->until_ms, clock_monotonic_ms() + LATEST_OUTAGE_MS);
        } else if (err == QH_OK || err == QH_ENOTFOUND) {
            atomic_store(&outage->until_ms, 0);
        }
    }
    atomic_fetch_sub(&outage->waiters, 1);
    return err == QH_ETIMEOUT ? QH_ENOQUORUM : err;
}

struct question {
    struct quadhsm *handle;
    Quadhsm__Request request;
    uint64_t end_ms;
    struct call_result result;
};

static enum qh_err ask_majority(void *data)
{
    struct question *question = data;
    struct call_options usual = call_options_of_thread(), brief = usual;

    question->request.level = QUADHSM__LEVEL__LEVEL_LINEARIZABLE;
    question->request.min_revision = 0; /* the first call may have left one that is lost */
    brief.end_ms = question->end_ms;
    call_options_set(brief);
    question->result = call_once(question->handle, NULL, &question->request);
    call_options_set(usual);
    return question->result.err;
}

uint64_t latest_repeat_end_ms(struct quadhsm *handle, uint64_t expiry_ms)
{
    uint64_t now_ms = clock_monotonic_ms(), farthest_ms = 0, wait_ms;
    bool has_leader;

    handle_lock(handle);
    handle_update_balancer(handle);
    wait_ms = wait_ms_of(&handle->balancer, now_ms);
    has_leader = balancer_leaderless_ms(&handle->balancer) < HEALTH_ELECTION_MS;
    for (size_t i = 0; i < handle->balancer.count; i++) {
        farthest_ms = number_max(farthest_ms, (uint64_t)handle->balancer.nodes[i]->round_trip_ms);
    }
    handle_unlock(handle);
    if (!has_leader || now_ms < mine.pause_ms) {
        return 0;
    }
    return number_min(expiry_ms, now_ms + wait_ms + FAR_ROUND_TRIPS * farthest_ms);
}

/* Returns true if question->result is a majority's answer. Otherwise this thread's error stays that
 * of @first. */
static bool repeat(struct question *question, const struct call_result *first)
{
    enum detail_reason reason = error_reason_for((int)first->err);
    char detail[ERROR_DETAIL_ROOM], node[NODE_NAME_LENGTH_MAX + 1];
    uint64_t begun_ms = clock_monotonic_ms(), now_ms;

    question->end_ms = latest_repeat_end_ms(question->handle, first->expiry_ms);
    if (question->end_ms <= begun_ms) {
        return false;
    }
    (void)snprintf(detail, sizeof detail, "%s", quadhsm_error_detail());
    (void)snprintf(node, sizeof node, "%s", quadhsm_last_node());
    if (kind_verdict(&question->request, latest_ask(ask_majority, question)) == KIND_FINAL) {
        return true;
    }
    now_ms = clock_monotonic_ms();
    mine.pause_ms = now_ms + (now_ms - begun_ms);
    error_clear();
    error_set_detail("%s", detail);
    error_set_reason(reason);
    error_set_node(node);
    return false;
}

/* ---- reading the mark ---- */

void latest_warn(const char *operation, const char *node, enum qh_err err)
{
    notice_warning("request %s: node %s says \"%s\", but no majority of the voters has "
                   "confirmed that; run `quadhsm cluster status`",
                   operation, node, err_message(err));
}

/* Returns true if an unconfirmed "no" with the error @err goes to the caller as it is. */
static bool lets_pass(const Quadhsm__Request *request, enum qh_err err)
{
    mine.doubt = true;
    if (insisted_ms == 0) {
        latest_warn(kind_name(request), quadhsm_last_node(), err == QH_OK ? QH_ENOTFOUND : err);
        return true;
    }
    return keeps_key_refusals && (err == QH_EKEYUSE || err == QH_EKEYTYPE || err == QH_EMECHANISM);
}

static void drop_response(struct call_result *result)
{
    wire_message_free(result->response != NULL ? &result->response->base : NULL);
    result->response = NULL;
}

/* The node's own words stay, because they are most likely true. */
static void withhold(struct call_result *result)
{
    if (quadhsm_error_detail()[0] == '\0') {
        error_set_detail("%s", err_message(result->err == QH_OK ? QH_ENOTFOUND : result->err));
    }
    error_drop_client();
    error_add_detail("but %s", unconfirmed);
    error_set_reason(DETAIL_REASON_NONE);
    drop_response(result);
    result->err = QH_ENOQUORUM;
}

bool latest_doubts_use(Quadhsm__Use *use, enum qh_err err, Quadhsm__Basis basis)
{
    return err != QH_OK && basis != QUADHSM__BASIS__BASIS_CONFIRMED &&
           basis_is_no(&(Quadhsm__Request){.op_case = QUADHSM__REQUEST__OP_USE, .use = use}, err,
                       NULL);
}

/* A node hands an item back with QH_EAPPROVAL, so that the client sends it by itself. */
static bool is_unconfirmed_no(const Quadhsm__UseItem *item, const Quadhsm__UseResult *result)
{
    return result->error != QH_EAPPROVAL &&
           latest_doubts_use(item->use, (enum qh_err)result->error, result->basis);
}

/* Put the @newer results in the @places of result->response. A received message cannot give up or
 * take single fields, so the outcome is a copy. Returns false if that cannot be made. */
static bool merge_items(struct call_result *result, const size_t *places,
                        const Quadhsm__UseResults *newer)
{
    Quadhsm__Response merged = *result->response;
    Quadhsm__UseResults list = *merged.use_results;
    Quadhsm__UseResult *results[USE_ITEMS_MAX];
    ProtobufCMessage *copy;

    list.results = memcpy(results, list.results, list.n_results * sizeof results[0]);
    merged.use_results = &list;
    for (size_t i = 0; i < newer->n_results; i++) {
        results[places[i]] = newer->results[i];
    }
    if (wire_copy(&merged.base, &copy) != QH_OK) {
        return false;
    }
    drop_response(result);
    result->response = (Quadhsm__Response *)copy;
    return true;
}

/* Only the doubtful items are repeated, so that no key is used twice. */
static void judge_items(struct quadhsm *handle, const Quadhsm__Request *request,
                        struct call_result *result)
{
    Quadhsm__UseResult **results = result->response->use_results->results;
    Quadhsm__UseItem *items[USE_ITEMS_MAX];
    size_t places[USE_ITEMS_MAX];
    Quadhsm__UseMany many = QUADHSM__USE_MANY__INIT;
    struct question question = {.handle = handle, .request = *request};
    bool confirmed;

    QH_ASSERT(request->use_many->n_items <= USE_ITEMS_MAX);
    for (size_t i = 0; i < request->use_many->n_items; i++) {
        if (is_unconfirmed_no(request->use_many->items[i], results[i])) {
            places[many.n_items] = i;
            items[many.n_items++] = request->use_many->items[i];
        }
    }
    many.items = items;
    question.request.use_many = &many;
    confirmed = many.n_items > 0 && repeat(&question, result) && question.result.err == QH_OK &&
                merge_items(result, places, question.result.response->use_results);
    drop_response(&question.result);
    for (size_t i = 0; i < many.n_items && !confirmed; i++) {
        Quadhsm__UseResult *doubtful = results[places[i]];

        if (!lets_pass(request, (enum qh_err)doubtful->error)) {
            doubtful->error = QH_ENOQUORUM;
            doubtful->basis = QUADHSM__BASIS__BASIS_UNCONFIRMED;
        }
    }
}

/* Returns true if the rule wants a confirmation that @result does not show. An older node marks
 * nothing. Its answer to a change or a login stands, because those must not be repeated. */
static bool lacks_confirmation(const Quadhsm__Request *request, const struct call_result *result,
                               bool is_no)
{
    const struct operation *operation = operation_find((unsigned)request->op_case);
    bool unstated = result->basis == QUADHSM__BASIS__BASIS_UNSTATED;

    if (!is_no &&
        (operation->confirm != OPERATION_CONFIRM_FIRST || !unstated || result->err != QH_OK ||
         result->response->result_case == QUADHSM__RESPONSE__RESULT__NOT_SET)) {
        return false;
    }
    if (result->basis == QUADHSM__BASIS__BASIS_CONFIRMED ||
        operation->confirm == OPERATION_CONFIRM_NEVER ||
        (unstated && operation_is_once(operation))) {
        return false;
    }
    switch ((int)result->level) {
    case QUADHSM__LEVEL__LEVEL_LOCAL:
        return request->confirm == QUADHSM__CONFIRM__CONFIRM_ANY_SEARCH;
    case QUADHSM__LEVEL__LEVEL_SESSION:
        return request->confirm != QUADHSM__CONFIRM__CONFIRM_NOTHING;
    default:
        return false;
    }
}

void latest_judge(struct quadhsm *handle, const char *node, const Quadhsm__Request *request,
                  struct call_result *result)
{
    bool is_no = result->answered && basis_is_no(request, result->err, result->response);

    if (lacks_confirmation(request, result, is_no)) {
        struct question question = {.handle = handle, .request = *request};

        if (node == NULL && !kind_is_once(request) && repeat(&question, result)) {
            drop_response(result);
            *result = question.result;
        } else if (is_no && !lets_pass(request, result->err)) {
            withhold(result);
        } else {
            note_doubt();
        }
        return;
    }
    if (result->basis == QUADHSM__BASIS__BASIS_UNCONFIRMED) {
        note_doubt();
    }
    if (result->err == QH_OK && request->op_case == QUADHSM__REQUEST__OP_USE_MANY) {
        judge_items(handle, request, result);
    }
}

/* ---- a call ---- */

/* A thread that has waited for a majority in vain does not wait again for its next search. */
static struct call_result search_majority(struct quadhsm *handle, Quadhsm__Request *request)
{
    struct question question = {
        .handle = handle, .request = *request, .end_ms = latest_end_ms(handle)};

    if (!mine.no_majority && latest_ask(ask_majority, &question) != QH_ENOQUORUM) {
        return question.result;
    }
    mine.no_majority = true;
    note_doubt();
    request->confirm = QUADHSM__CONFIRM__CONFIRM_NOTHING;
    return call_once(handle, NULL, request);
}

struct call_result latest_call(struct quadhsm *handle, const char *node, Quadhsm__Request *request)
{
    const bool searches = request->op_case == QUADHSM__REQUEST__OP_FIND ||
                          request->op_case == QUADHSM__REQUEST__OP_RESOLVE;
    const Quadhsm__Confirm given = request->confirm;
    struct call_result result;

    if (searches && mine.mode == LATEST_MAJORITY) {
        result = search_majority(handle, request);
        request->confirm = given;
        return result;
    }
    if (mine.mode == LATEST_NOTHING ||
        (given == QUADHSM__CONFIRM__CONFIRM_USUAL && mine.mode == LATEST_NEAREST &&
         operation_find((unsigned)request->op_case)->access == OPERATION_READS)) {
        request->confirm = QUADHSM__CONFIRM__CONFIRM_NOTHING;
    } else if (given == QUADHSM__CONFIRM__CONFIRM_USUAL && searches && insisted_ms != 0) {
        request->confirm = QUADHSM__CONFIRM__CONFIRM_ANY_SEARCH;
    }
    result = call_once(handle, node, request);
    latest_judge(handle, node, request, &result);
    request->confirm = given;
    return result;
}
