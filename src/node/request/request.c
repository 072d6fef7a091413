/* Creates requests, hands them from thread to thread, answers them once, and frees them. */
#include "node/request/request.h"

#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/explain.h"
#include "base/log.h"
#include "base/number.h"
#include "node/request/node.h"
#include "node/view/key_memory.h"
#include "wire/frame.h"

#define REQUEST_TIMEOUT_MS_MAX 600000u
#define REQUEST_WORK_MS_MAX 600000u

static unsigned timeout_of(const struct node *node, const Quadhsm__Request *message)
{
    if (message->timeout_ms == 0) {
        return node->config->request_timeout_ms;
    }
    return (unsigned)number_min(message->timeout_ms, REQUEST_TIMEOUT_MS_MAX);
}

static void copy_principal(struct request *request)
{
    const struct principal *principal = &request->caller->principal;

    request->origin = principal->origin;
    memcpy(request->fingerprint, principal->fingerprint, sizeof request->fingerprint);
    memcpy(request->client, principal->client, sizeof request->client);
}

struct request *request_new(struct caller *caller, Quadhsm__Request *message)
{
    struct request *request = calloc(1, sizeof *request);

    if (request == NULL) {
        return NULL;
    }
    request->response = wire_message_new(&quadhsm__response__descriptor);
    if (request->response == NULL) {
        free(request);
        return NULL;
    }
    request->node = caller->node;
    request->caller = caller;
    copy_principal(request);
    request->message = message;
    request->began_ns = clock_monotonic_ns();
    request->deadline_ms = request->began_ns / 1000000u + timeout_of(caller->node, message);
    return request;
}

void request_submit(struct request *request)
{
    bool before = key_memory_use(true);

    request->node->begin(request);
    (void)key_memory_use(before);
}

void request_step(struct request *request)
{
    RUNNING_SCOPED(request->cause);

    request->run(request);
}

void request_run(struct request *request)
{
    bool before = key_memory_use(!request->answered);

    request_step(request);
    (void)key_memory_use(before);
}

void request_begin_work(struct request *request)
{
    request->deadline_ms += number_min(request->message->work_ms, REQUEST_WORK_MS_MAX);
}

void request_end_work(struct request *request)
{
    uint64_t latest_ms = clock_monotonic_ms() + timeout_of(request->node, request->message);

    request->deadline_ms = number_min(request->deadline_ms, latest_ms);
}

static void drop_work(struct request *request)
{
    if (request->state_free != NULL) {
        request->state_free(request->state);
    }
    free(request->change); /* left over if the control thread's queue was full */
    free(request->details);
    free(request->sentence);
    free(request->officers);
    free(request->used_keys);
    if (request->named.id.len > 0) {
        request->message->use->ref = NULL;
    }
}

QH_RESULT request_rewind(struct request *request)
{
    struct request fresh = {.node = request->node,
                            .caller = request->caller,
                            .message = request->message,
                            .deadline_ms = request->deadline_ms,
                            .began_ns = request->began_ns,
                            .cause = request->cause,
                            .rate_counted = request->rate_counted,
                            .basis = request->basis,
                            .whole = request->whole,
                            .report = request->report,
                            .size = request->size};

    if (request_reset_response(&fresh) != QH_OK) {
        return QH_ENOMEM;
    }
    drop_work(request);
    wire_message_free(request->response != NULL ? &request->response->base : NULL);
    *request = fresh;
    copy_principal(request);
    return QH_OK;
}

void request_free(struct request *request)
{
    if (request == NULL) {
        return;
    }
    if (request->answered && request->node->count != NULL) {
        request->node->count(request);
    }
    drop_work(request);
    if (request->whole != NULL) {
        request->report(request);
    } else {
        wire_message_free(&request->message->base);
    }
    if (request->response != NULL) {
        wire_message_free(&request->response->base);
    }
    free(request);
}

void request_run_on(struct request *request, enum request_place place,
                    void (*run)(struct request *request))
{
    QH_ASSERT(!request->answered);
    request->run = run;
    if (!(place == REQUEST_CALLER ? request->caller->resume(request)
                                  : request->node->post[place](request, place))) {
        request_answer(request, QH_EBUSY,
                       explain_text("the node has too much to do; %u requests may wait for its "
                                    "workers, and %u logins of one client: ask another one",
                                    WORKERS_QUEUE_MAX, WORKERS_SLOW_CLIENT_MAX));
    }
}

void request_return(struct request *request, void (*run)(struct request *request))
{
    QH_ASSERT(request->answered);
    request->run = run;
    if (!request->caller->resume(request)) {
        log_error("an answer is lost, because its thread's queue is full; restart the node if it "
                  "stays locked or a command hangs");
    }
}

bool request_resume_on_control(struct request *request)
{
    return request->node->post[REQUEST_CONTROL](request, REQUEST_CONTROL);
}

QH_RESULT request_reset_response(struct request *request)
{
    Quadhsm__Response *response = wire_message_new(&quadhsm__response__descriptor);

    if (response == NULL) {
        return QH_ENOMEM;
    }
    wire_message_free(request->response != NULL ? &request->response->base : NULL);
    request->response = response;
    return QH_OK;
}

/* An error response has no result, so drop anything that the handler filled in before it failed. */
static void drop_result(struct request *request)
{
    wire_message_free(&request->response->base);
    request->response = wire_message_new(&quadhsm__response__descriptor);
}

/* Only an older node sends an error without a reason, and clients then look at the detail. */
static void set_error(struct request *request, enum qh_err err)
{
    Quadhsm__Response *response = request->response;

    response->id = request->message->id;
    response->error = (uint32_t)err;
    response->basis = request->basis;
    if (err != QH_OK && response->reason == DETAIL_REASON_UNSET) {
        response->reason = DETAIL_REASON_NONE;
    }
}

/* An error with a reason, such as a failed self-test, has a finding of its own. */
static void note_failure(const struct request *request, enum qh_err err)
{
    if ((err == QH_ENOMEM || err == QH_ESYSTEM || err == QH_EIO || err == QH_ECORRUPT) &&
        request->origin == REQUEST_FROM_CLIENT &&
        (request->response == NULL || request->response->reason == DETAIL_REASON_NONE)) {
        atomic_store(&request->node->failed_ms, clock_monotonic_ms());
    }
}

void request_answer(struct request *request, enum qh_err err, const char *detail)
{
    RUNNING_SCOPED(request->cause);
    /* The client asks other nodes for this revision, so it must cover all that the answer shows. */
    uint64_t revision = request->node->view != NULL ? view_revision_max(request->node->view) : 0;
    bool locked;

    QH_ASSERT(!request->answered);
    if (err == QH_ELIMIT && detail == NULL) {
        detail = explain_take_limit();
    }
    if (request->hold_back != NULL && request->hold_back(request, err)) {
        return;
    }
    request->answered = true;
    /* A detail that the handler has put into the response gives way to @detail. */
    if (err != QH_OK && request->response != NULL &&
        (request->response->result_case != QUADHSM__RESPONSE__RESULT__NOT_SET ||
         (detail != NULL && request->response->detail != NULL &&
          request->response->detail[0] != '\0'))) {
        drop_result(request);
    }
    /* The response is NULL if memory ran out. The caller then reports that error. */
    if (request->response != NULL) {
        set_error(request, err);
        request->response->revision = number_max(request->response->revision, revision);
    }
    if (detail != NULL) {
        request_explain(request, detail);
    }
    note_failure(request, err);
    if (!request->uncounted && request->node->record != NULL && request->node->record(request)) {
        return;
    }
    locked = key_memory_use(false); /* the caller may use TLS */
    request_deliver(request);
    (void)key_memory_use(locked);
}

void request_deliver(struct request *request)
{
    if (request->whole != NULL) {
        request_free(request);
    } else {
        request->caller->deliver(request);
    }
}

void request_withhold(struct request *request, enum qh_err err, const char *detail)
{
    QH_ASSERT(request->answered && err != QH_OK);
    drop_result(request);
    if (request->response != NULL) {
        set_error(request, err);
        request_explain(request, detail);
    }
}

void request_progress(struct request *request, const char *what)
{
    if (request->caller->progress != NULL) {
        request->caller->progress(request, what);
    }
}
