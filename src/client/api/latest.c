/* Lets a majority confirm reads. See latest.h. */
#include "client/api/latest.h"

#include <stdatomic.h>
#include <stdio.h>

#include "base/clock.h"
#include "client/api/token.h"
#include "client/core/error.h"
#include "wire/frame.h"

static unsigned insisted_ms; /* 0: the process does not insist */
static _Thread_local struct {
    enum latest_mode mode;
    bool unconfirmed;
} mine;

/* The second is for threads with a short deadline, which a majority that is far away can miss. */
static struct outage {
    _Atomic uint64_t until_ms;
    atomic_uint waiters;
} outages[2];

void latest_insist(unsigned wait_ms)
{
    insisted_ms = wait_ms > LATEST_WAIT_MS ? wait_ms : LATEST_WAIT_MS;
}

uint64_t latest_end_ms(void)
{
    uint64_t end_ms = call_options_of_thread().end_ms;

    return end_ms != 0 || insisted_ms == 0 ? end_ms : clock_monotonic_ms() + insisted_ms;
}

void latest_for_thread(enum latest_mode mode)
{
    mine.mode = mode;
    mine.unconfirmed = mine.unconfirmed && mode != LATEST_MAJORITY;
}

QH_RESULT latest_doubt(enum qh_err err)
{
    if (insisted_ms == 0) {
        return err;
    }
    error_set_detail("the node that has answered may lack a newer change, and no majority of the "
                     "voters has confirmed its answer");
    return QH_ENOQUORUM;
}

int latest_check(void)
{
    return mine.unconfirmed ? error_public(latest_doubt(QH_OK)) : QUADHSM_OK;
}

bool latest_is_absent(enum qh_err err, const Quadhsm__Response *response)
{
    return err == QH_ENOTFOUND ||
           (err == QH_OK && response->result_case == QUADHSM__RESPONSE__RESULT_OBJECTS &&
            response->objects->n_objects == 0);
}

/* Requests for unknown keys would otherwise occupy all threads of a gateway that is cut off. */
static QH_RESULT ask_briefly(enum qh_err (*ask)(void *data), void *data)
{
    struct call_options usual = call_options_of_thread();
    struct outage *outage = &outages[usual.deadline_ms != 0];
    enum qh_err err = QH_ENOQUORUM;

    if (atomic_fetch_add(&outage->waiters, 1) < LATEST_WAITERS_MAX ||
        clock_monotonic_ms() >= atomic_load(&outage->until_ms)) {
        struct call_options brief = usual;

        brief.end_ms = latest_end_ms();
        call_options_set(brief);
        err = ask(data);
        call_options_set(usual);
        if (err == QH_ENOQUORUM || err == QH_ETIMEOUT) {
            atomic_store(&outage->until_ms, clock_monotonic_ms() + LATEST_OUTAGE_MS);
        } else if (err == QH_OK || err == QH_ENOTFOUND) {
            atomic_store(&outage->until_ms, 0);
        }
    }
    atomic_fetch_sub(&outage->waiters, 1);
    return err;
}

QH_RESULT latest_ask(enum qh_err (*ask)(void *data), void *data)
{
    enum qh_err err = insisted_ms != 0 ? ask_briefly(ask, data) : ask(data);

    return err == QH_ETIMEOUT ? QH_ENOQUORUM : err;
}

struct question {
    struct quadhsm_token *token;
    Quadhsm__Request *request;
    Quadhsm__Response *response;
};

static enum qh_err ask_majority(void *data)
{
    struct question *question = data;
    Quadhsm__Level level = question->request->level;
    enum qh_err err;

    question->request->level = QUADHSM__LEVEL__LEVEL_LINEARIZABLE;
    question->request->min_revision = 0; /* the first call may have left one that is lost */
    err = token_call(question->token, question->request, &question->response);
    question->request->level = level;
    return err;
}

/* A thread that has waited for a majority in vain does not wait again for its next read. */
static QH_RESULT call_majority(struct quadhsm_token *token, Quadhsm__Request *request,
                               Quadhsm__Response **ret_response)
{
    struct question question = {token, request, NULL};
    enum qh_err err = mine.unconfirmed ? QH_ENOQUORUM : latest_ask(ask_majority, &question);

    if (err != QH_ENOQUORUM) {
        *ret_response = question.response;
        return err;
    }
    mine.unconfirmed = true;
    error_clear();
    return token_call(token, request, ret_response);
}

QH_RESULT latest_call(struct quadhsm_token *token, Quadhsm__Request *request,
                      Quadhsm__Response **ret_response)
{
    if (mine.mode == LATEST_MAJORITY) {
        return call_majority(token, request, ret_response);
    }
    /* A later page that is empty only ends a list. */
    return mine.mode == LATEST_USUAL && insisted_ms != 0 && request->find->after.len == 0
               ? latest_call_if_absent(token, request, ret_response)
               : token_call(token, request, ret_response);
}

QH_RESULT latest_call_if_absent(struct quadhsm_token *token, Quadhsm__Request *request,
                                Quadhsm__Response **ret_response)
{
    struct question question = {token, request, NULL};
    Quadhsm__Response *first = NULL;
    bool majority = mine.mode == LATEST_MAJORITY && request->op_case == QUADHSM__REQUEST__OP_FIND;
    enum qh_err again, err = (majority ? call_majority : token_call)(token, request, &first);
    enum detail_reason reason;
    char detail[512];

    if (majority || !latest_is_absent(err, first)) {
        *ret_response = first;
        return err;
    }
    (void)snprintf(detail, sizeof detail, "%s", quadhsm_error_detail());
    reason = error_reason_for((int)err);
    again = latest_ask(ask_majority, &question);
    if (again == QH_ENOQUORUM && latest_doubt(err) == err) {
        error_set_detail("%s", detail);
        error_set_reason(reason);
        *ret_response = first;
        return err;
    }
    wire_message_free(first != NULL ? &first->base : NULL);
    *ret_response = question.response;
    return again;
}
