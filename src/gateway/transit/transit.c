/* Takes each request of Transit from the server through its login and a worker to its answer. */
#include "gateway/transit/transit.h"

#include <sodium.h>
#include <stdlib.h>

#include "gateway/core/absence.h"
#include "gateway/core/jsonmem.h"
#include "gateway/core/work.h"
#include "gateway/http/health.h"
#include "gateway/transit/field.h"
#include "gateway/transit/group.h"
#include "gateway/transit/operations.h"
#include "gateway/transit/router.h"

#define STACK_WIPE_SIZE 32768u /* bytes of a worker's stack that an operation can have used */

/* A worker owns the request while its work is queued or runs, and otherwise the loop's thread. */
struct request {
    struct work work;
    struct logins_wait wait;
    struct gateway *gateway;
    struct exchange *exchange;
    struct route route;
    struct group group;
    struct login *login;
    bool fresh; /* the login was made for this request */
    struct call call;
    unsigned status;
    struct wipe_buffer output;
};

static void authenticate(struct request *request);

static void release(void *context)
{
    struct request *request = context;

    if (request->login != NULL) {
        logins_release(request->login, request->call.err == QUADHSM_ETICKET);
    }
    wipe_clear(&request->output);
    free(request);
}

static void send_answer(struct request *request)
{
    const struct server_answer answer = {.status = request->status,
                                         .type = "application/json",
                                         .body = {request->output.base, request->output.size},
                                         .operation = request->route.operation,
                                         .retry_after_ms = request->call.retry_after_ms};
    const struct call *call = &request->call;
    int err = call->failed ? call->err : call->item_err;
    enum detail_reason reason = call->failed ? call->err_reason : call->item_reason;

    if (call->failed || call->has_refused_item) {
        port_refuse(server_link(request->exchange),
                    &(struct refusal){answer.operation, call->error,
                                      request->login != NULL ? request->login->who.user : NULL,
                                      err != QUADHSM_OK ? absence_or_error(err, reason)
                                      : call->plain     ? call->error
                                      : call->failed
                                          ? http_status_str((enum http_status)answer.status)
                                          : "an item of the batch is invalid"});
    }
    server_answer(request->exchange, &answer);
    release(request);
}

/* Answer on the loop's thread. */
static void finish(struct request *request)
{
    request->status = call_finish(&request->call, &request->output);
    send_answer(request);
}

static void refuse(struct request *request, unsigned status, const char *reason)
{
    (void)call_fail(&request->call, status, "%s", reason);
    finish(request);
}

/* The requests that wait now will have run or been shed after the deadline. */
static void refuse_overloaded(struct request *request)
{
    request->call.retry_after_ms = request->work.deadline_ms;
    (void)call_fail(&request->call, 503, WORK_OVERLOADED);
    finish(request);
}

static const char *reference_of(const struct message *message, const struct call *call)
{
    const char *given = message_header(message, "X-Correlation-Id");

    if (given == NULL || given[0] == '\0') {
        given = message_header(message, "X-Request-Id");
    }
    return given != NULL && given[0] != '\0' ? given : call->id;
}

static struct bytes body_of(const struct request *request)
{
    const struct message *message = server_message(request->exchange);

    return (struct bytes){message->body.base, message->body.size};
}

/* The calls of a group have their input already. */
static void run(struct work *work)
{
    struct request *first = (struct request *)work;
    bool was_short;

    (void)jsonmem_was_short();
    for (struct work *each = work; each != NULL; each = each->with) {
        struct call *call = &((struct request *)each)->call;

        call_make_id(call);
        call->reference = reference_of(server_message(call->exchange), call);
        call->with = each->with != NULL ? &((struct request *)each->with)->call : NULL;
    }
    quadhsm_set_reference(first->call.reference);
    if (field_parse(&first->call, body_of(first))) {
        first->route.run(&first->call);
    }
    quadhsm_set_reference(NULL);
    was_short = jsonmem_was_short();
    for (struct work *each = work; each != NULL; each = each->with) {
        struct request *request = (struct request *)each;

        if (was_short) {
            call_recover(&request->call);
            (void)call_fail_with(&request->call, QUADHSM_ENOMEM, "");
        }
        request->status = call_finish(&request->call, &request->output);
    }
    sodium_stackzero(STACK_WIPE_SIZE);
}

static void on_done(struct work *work)
{
    struct request *request = (struct request *)work;

    if (work->shed) {
        refuse_overloaded(request);
        return;
    }
    if (request->login != NULL && !request->fresh && request->call.failed &&
        !request->call.changed && logins_has_ended(request->login, request->call.err)) {
        logins_release(request->login, true);
        request->login = NULL;
        request->fresh = true;
        wipe_clear(&request->output);
        call_recover(&request->call);
        authenticate(request);
        return;
    }
    send_answer(request);
}

static void submit(void *context)
{
    struct request *request = context;
    const struct message *message = server_message(request->exchange);
    const struct gateway *gateway = request->gateway;
    enum qh_err err;

    if (message->state == MESSAGE_BAD) {
        refuse(request, message->status, message->reason);
        return;
    }
    request->work = (struct work){.run = run, .done = on_done, .stranger = request->login == NULL};
    request->work.caller =
        request->login != NULL ? request->login->caller : server_link(request->exchange)->source;
    request->work.address = server_link(request->exchange)->address;
    request->work.deadline_ms = request->route.changes ? 0 : gateway->config->deadline_ms;
    request->work.gone = request->call.gone;
    request->call.login = request->login;
    if (group_find(&request->call, body_of(request), &request->group)) {
        memcpy(request->group.address, request->work.address, sizeof request->group.address);
        request->work.alike =
            (struct bytes){(const uint8_t *)&request->group, sizeof request->group};
        request->work.group_max = request->route.group_max;
    }
    err =
        work_submit(request->route.changes ? gateway->change_pool : gateway->pool, &request->work);
    if (err == QH_EBUSY) {
        refuse_overloaded(request);
    } else if (err != QH_OK) {
        refuse(request, 500, "out of memory");
    }
}

/* Refuse the request unless @err, which is from a share, is QH_OK. */
static bool check_share(struct request *request, enum qh_err err, const char *reason)
{
    if (err != QH_OK) {
        refuse(request, err == QH_EBUSY ? 429 : 500, err == QH_EBUSY ? reason : "out of memory");
    }
    return err == QH_OK;
}

/* A revoked token is refused only after its login, so that the log names its user. */
static void admit(struct request *request)
{
    if (auth_is_revoked(request->gateway, auth_token(server_message(request->exchange)))) {
        (void)call_fail(&request->call, 403,
                        "permission denied: invalid token: it was revoked; log in again");
        finish(request);
        return;
    }
    if (check_share(request, server_admit(request->exchange, request->login->caller, request),
                    "this user has its share of the requests in progress; send fewer at once") &&
        server_message(request->exchange)->state != MESSAGE_BODY) {
        submit(request);
    }
}

static bool admit_stranger(struct request *request)
{
    return check_share(request, server_admit_stranger(request->exchange),
                       "this address has its share of the logins in progress; try again");
}

static void on_login(struct logins_wait *wait, struct login *login, int err, const char *detail)
{
    struct request *request = (struct request *)((char *)wait - offsetof(struct request, wait));

    if (login == NULL) {
        (void)call_fail_login(&request->call, err, wait->reason, detail);
        finish(request);
        return;
    }
    request->login = login;
    request->fresh = true;
    admit(request);
}

static void authenticate(struct request *request)
{
    const struct logins_claim claim = {.link = server_link(request->exchange),
                                       .token = auth_token(server_message(request->exchange))};

    if (claim.token.size == 0) {
        refuse(request, 403, "permission denied: missing client token");
    } else if ((request->login = logins_find(request->gateway->logins, &claim)) != NULL) {
        admit(request);
    } else if (admit_stranger(request)) {
        request->wait.done = on_login;
        logins_begin(request->gateway->logins, &claim, &request->wait);
    }
}

static void dispatch(struct request *request, const struct message *message)
{
    const char *wrap = message_header(message, "X-Vault-Wrap-TTL");
    struct route *route = &request->route;

    router_find(request->gateway->config, message->method, message_target(message), route);
    if (route->run == NULL) {
        refuse(request, route->status, route->reason);
    } else if (wrap != NULL && wrap[0] != '\0') {
        refuse(request, 400, "response wrapping is not supported; leave out X-Vault-Wrap-TTL");
    } else if (route->access == ROUTE_TOKEN) {
        authenticate(request);
    } else if (message->state != MESSAGE_COMPLETE) {
        refuse(request, 413, "a body without a token has at most 16,384 bytes; send less");
    } else if (route->access == ROUTE_OPEN) {
        route->run(&request->call);
        finish(request);
    } else if (admit_stranger(request)) {
        submit(request);
    }
}

static void on_request(struct exchange *exchange)
{
    static const struct server_answer no_memory = {.status = 500, .type = "application/json"};
    const struct message *message = server_message(exchange);
    struct gateway *gateway = server_link(exchange)->gateway;
    struct request *request;

    if (health_answer(gateway, exchange)) {
        return;
    }
    request = calloc(1, sizeof *request);
    if (request == NULL) {
        server_answer(exchange, &no_memory);
        return;
    }
    request->call.gateway = request->gateway = gateway;
    request->call.exchange = request->exchange = exchange;
    request->call.route = &request->route;
    request->call.gone = &server_link(exchange)->gone;
    if (message->state == MESSAGE_BAD) {
        request->route.operation = "other";
        refuse(request, message->status, message->reason);
    } else {
        dispatch(request, message);
    }
}

/* ---- the row of the protocol ---- */

static enum qh_err start(struct gateway *gateway, void **ret_state)
{
    static struct server_hooks hooks = {.protocol = "transit",
                                        .request = on_request,
                                        .body = submit,
                                        .lost = release,
                                        .stranger_size_max = SERVER_STRANGER_SIZE_MAX};

    return server_open(gateway, &gateway->config->transit, &hooks, ret_state);
}

const struct gateway_protocol transit_protocol = PORT_PROTOCOL("transit", transit, start);
