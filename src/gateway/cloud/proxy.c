/* The way of a cloud's request through the gateway. See proxy.h. */
#include "gateway/cloud/proxy.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/queue.h>

#include "base/clock.h"
#include "base/text.h"
#include "client/core/call_options.h"
#include "gateway/core/absence.h"
#include "gateway/core/jsonmem.h"
#include "gateway/core/work.h"
#include "gateway/http/health.h"

#define STACK_WIPE_SIZE 32768u /* bytes of a worker's stack that an operation can have used */
#define LOOK_MS 5u             /* between two looks at the requests that wait for a login */

struct proxy {
    struct server_hooks hooks; /* first */
    struct gateway *gateway;
    const struct proxy_cloud *cloud;
    unsigned deadline_ms;
    LIST_HEAD(, request) waiting; /* for a login */
    uv_timer_t timer;             /* it runs while a request waits */
};

/* A worker owns the request while its work is queued or runs, and otherwise the loop's thread. */
struct request {
    struct work work;
    struct logins_wait wait;
    LIST_ENTRY(request) in_waiting;
    struct proxy *proxy;
    struct exchange *exchange;
    uint64_t end_ms; /* of clock_monotonic_ms() */
    struct credential_scope scope;
    struct login *login;
    bool fresh; /* the login was made for this request */
    struct proxy_call call;
    struct wipe_buffer output;
};

/* ---- paths ---- */

struct bytes proxy_take_part(struct bytes *path)
{
    const uint8_t *slash = memrchr(path->base, '/', path->size);
    struct bytes part = {path->base, 0};

    if (slash != NULL) {
        part = (struct bytes){slash + 1, path->size - (size_t)(slash + 1 - path->base)};
        path->size = (size_t)(slash - path->base);
    }
    return part;
}

const struct proxy_operation *proxy_operation(const struct proxy_operation *table,
                                              struct bytes part)
{
    while (table->name != NULL && !text_equals(part, table->name)) {
        table++;
    }
    return table->name != NULL ? table : NULL;
}

/* The credential decides the partition. The prefix only guards against a mix-up. */
static bool prefix_fits(const struct proxy_call *call)
{
    struct bytes prefix = call->prefix;

    return prefix.size == 0 ||
           (text_equals(proxy_take_part(&prefix), call->login->who.partition) && prefix.size == 0);
}

/* ---- answers ---- */

static void write_output(struct request *request)
{
    const struct proxy_cloud *cloud = request->proxy->cloud;
    struct proxy_call *call = &request->call;

    if (call->fault != PROXY_NO_FAULT) {
        proxy_call_answer(call, json_pack("{s:s, s:s}", cloud->name_member,
                                          cloud->faults[call->fault].name, cloud->message_member,
                                          call->message));
    }
    if (!jsonmem_dump(call->output, &request->output)) {
        wipe_clear(&request->output);
        call->fault = PROXY_INTERNAL;
    }
    proxy_call_release(call);
}

static void send_answer(struct request *request)
{
    const struct proxy_cloud *cloud = request->proxy->cloud;
    const struct proxy_call *call = &request->call;
    const struct server_answer answer = {
        .status = call->fault == PROXY_NO_FAULT ? 200 : cloud->faults[call->fault].status,
        .type = "application/json",
        .body = {request->output.base, request->output.size},
        .operation = call->operation != NULL ? call->operation->name : "other"};

    if (call->fault != PROXY_NO_FAULT) {
        char reason[sizeof call->message + sizeof call->cause + sizeof call->reference + 8];

        (void)snprintf(reason, sizeof reason, "%s%s%s%s%s", call->message,
                       call->cause[0] != '\0' ? ": " : "", call->cause,
                       call->reference[0] != '\0' ? " id=" : "", call->reference);
        port_refuse(server_link(request->exchange),
                    &(struct refusal){answer.operation, reason,
                                      call->login != NULL ? call->login->who.user : NULL,
                                      call->err != QUADHSM_OK
                                          ? absence_or_error(call->err, call->err_reason)
                                          : cloud->faults[call->fault].name});
    }
    server_answer(request->exchange, &answer);
    if (request->login != NULL) {
        logins_release(request->login, call->err == QUADHSM_ETICKET);
    }
    wipe_clear(&request->output);
    free(request);
}

/* Answer on the loop's thread. */
static void finish(struct request *request)
{
    write_output(request);
    send_answer(request);
}

static void refuse(struct request *request, enum proxy_fault fault, const char *reason)
{
    (void)proxy_call_fail(&request->call, fault, "%s", reason);
    finish(request);
}

/* @err is from a share, and @reason is for a caller who has its share. */
static void refuse_share(struct request *request, enum qh_err err, const char *reason)
{
    refuse(request, err == QH_EBUSY ? PROXY_THROTTLED : PROXY_INTERNAL,
           err == QH_EBUSY ? reason : "out of memory");
}

/* ---- the work ---- */

static void authenticate(struct request *request);

static void run(struct work *work)
{
    struct request *request = (struct request *)work;
    const struct message *message = server_message(request->exchange);
    struct proxy_call *call = &request->call;

    (void)jsonmem_was_short();
    /* The cloud has given up on a late request, so its work would only delay the next ones. */
    if (clock_monotonic_ms() >= request->end_ms) {
        (void)proxy_call_fail(call, PROXY_UNAVAILABLE,
                              "the deadline of %u ms has passed before the request could begin",
                              request->proxy->deadline_ms);
    } else if (proxy_call_parse(call, (struct bytes){message->body.base, message->body.size})) {
        /* A request can have two uses, so the library plans each for half of the time. That leaves
         * none to wait for a node that has all that this process has seen, so reads take any. A
         * majority still confirms what they do not find. */
        call_options_set((struct call_options){.deadline_ms = request->proxy->deadline_ms / 2,
                                               .end_ms = request->end_ms,
                                               .any_revision = true});
        call->operation->run(call);
        call_options_set((struct call_options){0});
        quadhsm_set_reference(NULL);
    }
    if (jsonmem_was_short()) {
        call->fault = PROXY_NO_FAULT;
        (void)proxy_call_fail_with(call, QUADHSM_ENOMEM, "");
    }
    write_output(request);
    sodium_stackzero(STACK_WIPE_SIZE);
}

static void on_done(struct work *work)
{
    struct request *request = (struct request *)work;
    struct proxy_call *call = &request->call;

    if (request->fresh || call->fault == PROXY_NO_FAULT ||
        !logins_has_ended(request->login, call->err)) {
        send_answer(request);
        return;
    }
    logins_release(request->login, true);
    call->login = request->login = NULL;
    call->fault = PROXY_NO_FAULT;
    call->err = QUADHSM_OK;
    call->cause[0] = '\0';
    request->fresh = true;
    wipe_clear(&request->output);
    authenticate(request);
}

/* Nothing of the user is spent before the signature is known to be right. */
static void admit(struct request *request)
{
    const struct proxy *proxy = request->proxy;
    struct login *login = request->login;
    enum qh_err err;

    if (proxy->cloud->verify != NULL &&
        !proxy->cloud->verify(server_message(request->exchange), login->who.signing_key)) {
        (void)proxy_call_fail_login(&request->call, QUADHSM_EPIN, "the signature is wrong");
        (void)text_append(request->call.cause, sizeof request->call.cause,
                          " for credential %s of user %s", login->who.id, login->who.user);
        finish(request);
        return;
    }
    login->proven = true;
    request->call.login = login;
    request->work = (struct work){.run = run,
                                  .done = on_done,
                                  .caller = login->caller,
                                  .address = server_link(request->exchange)->address};
    if (!prefix_fits(&request->call)) {
        refuse(request, PROXY_PATH,
               "the prefix of the path is not the partition of this credential; give its name");
    } else if ((err = server_admit(request->exchange, login->caller, request)) != QH_OK) {
        refuse_share(request, err,
                     "this user has its share of the requests in progress; send fewer at once");
    } else if (work_submit(proxy->gateway->prompt_pool, &request->work) != QH_OK) {
        refuse(request, PROXY_INTERNAL, "out of memory");
    }
}

static void on_login(struct logins_wait *wait, struct login *login, int err, const char *detail)
{
    struct request *request = (struct request *)((char *)wait - offsetof(struct request, wait));

    LIST_REMOVE(request, in_waiting);
    if (login == NULL) {
        (void)proxy_call_fail_login(&request->call, err, detail);
        finish(request);
        return;
    }
    request->login = login;
    request->fresh = true;
    admit(request);
}

static void on_timer(uv_timer_t *timer)
{
    struct proxy *proxy = timer->data;
    uint64_t now_ms = clock_monotonic_ms();

    for (struct request *request = LIST_FIRST(&proxy->waiting), *next; request != NULL;
         request = next) {
        next = LIST_NEXT(request, in_waiting);
        if (now_ms >= request->end_ms) {
            logins_cancel(&request->wait);
            on_login(&request->wait, NULL, QUADHSM_ETIMEOUT, "the login has not ended in time");
        }
    }
    if (LIST_EMPTY(&proxy->waiting)) {
        (void)uv_timer_stop(timer);
    }
}

static void authenticate(struct request *request)
{
    struct proxy *proxy = request->proxy;
    bool signs = proxy->cloud->verify != NULL;
    const struct logins_claim claim = {.link = server_link(request->exchange),
                                       .scope = signs ? &request->scope : NULL};
    enum qh_err err;

    request->login = logins_find(proxy->gateway->logins, &claim);
    if (request->login != NULL) {
        admit(request);
        return;
    }
    err = server_admit_stranger(request->exchange);
    if (err != QH_OK) {
        refuse_share(request, err,
                     "this address has its share of the logins in progress; try again");
        return;
    }
    request->wait.done = on_login;
    if (LIST_EMPTY(&proxy->waiting)) {
        (void)uv_timer_start(&proxy->timer, on_timer, LOOK_MS, LOOK_MS);
    }
    LIST_INSERT_HEAD(&proxy->waiting, request, in_waiting);
    logins_begin(proxy->gateway->logins, &claim, &request->wait);
}

/* Check all that needs no login. */
static bool inspect(struct request *request, const struct message *message)
{
    const struct proxy_cloud *cloud = request->proxy->cloud;
    struct proxy_call *call = &request->call;
    const char *wrong;

    if (message->state == MESSAGE_BAD && message->status != 413) {
        return proxy_call_fail(call, message->status == 500 ? PROXY_INTERNAL : PROXY_INVALID, "%s",
                               message->reason);
    }
    if (message->state != MESSAGE_COMPLETE || message->body.size > PROXY_BODY_SIZE_MAX) {
        return proxy_call_fail(call, PROXY_TOO_LARGE, "the body has more than %u bytes; send less",
                               PROXY_BODY_SIZE_MAX);
    }
    if (!cloud->route(call, message_target(message))) {
        return false;
    }
    if (strcmp(message->method, "POST") != 0) {
        return proxy_call_fail(call, PROXY_METHOD, "this path takes only POST");
    }
    wrong = cloud->read_scope != NULL
                ? cloud->read_scope(message, clock_unix_ms() / 1000, &request->scope)
                : NULL;
    return wrong == NULL || proxy_call_fail(call, PROXY_STRANGER, "%s", wrong);
}

static void on_request(struct exchange *exchange)
{
    static const struct server_answer no_memory = {.status = 500, .type = "application/json"};
    struct proxy *proxy = server_link(exchange)->data;
    struct request *request;

    if (health_answer(proxy->gateway, exchange)) {
        return;
    }
    request = calloc(1, sizeof *request);
    if (request == NULL) {
        server_answer(exchange, &no_memory);
        return;
    }
    request->proxy = proxy;
    request->exchange = exchange;
    request->end_ms = clock_monotonic_ms() + proxy->deadline_ms;
    request->call.gateway = proxy->gateway;
    if (inspect(request, server_message(exchange))) {
        authenticate(request);
    } else {
        finish(request);
    }
}

/* ---- the row of the protocol ---- */

enum qh_err proxy_start(struct gateway *gateway, const struct gateway_config_cloud *config,
                        const struct proxy_cloud *cloud, void **ret_state)
{
    struct proxy *proxy = calloc(1, sizeof *proxy);
    enum qh_err err = proxy != NULL ? QH_OK : QH_ENOMEM;

    if (err == QH_OK && gateway->prompt_pool == NULL) {
        err = work_pool_new(gateway->loop, WORK_PROMPT_THREADS, WORK_PROMPT_CALLER_THREADS_MAX,
                            WORK_STACK_SIZE, &gateway->prompt_pool);
    }
    if (err == QH_OK) {
        /* A signature covers the body, so the server reads all of it before the login. */
        *proxy = (struct proxy){.hooks = {.protocol = cloud->name,
                                          .request = on_request,
                                          .needs_certificate = cloud->verify == NULL,
                                          .needs_tls_1_3 = cloud->needs_tls_1_3,
                                          .stranger_size_max = PROXY_BODY_SIZE_MAX},
                                .gateway = gateway,
                                .cloud = cloud,
                                .deadline_ms = config->deadline_ms};
        err = server_open(gateway, &config->port, &proxy->hooks, ret_state);
    }
    if (err != QH_OK) {
        free(proxy);
        return err;
    }
    (void)uv_timer_init(gateway->loop, &proxy->timer);
    proxy->timer.data = proxy;
    return QH_OK;
}
