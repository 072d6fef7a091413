/* Takes requests through their steps, and calls their handlers. */
#include "node/dispatch.h"

#include <string.h>

#include "node/authorize.h"
#include "node/change/change.h"
#include "node/confirmation.h"
#include "node/jobs/crashes.h"
#include "node/request/descriptor.h"
#include "node/request/service_queue.h"
#include "wire/frame.h"
#include "wire/operation.h"

static unsigned origin_bit(enum request_origin origin)
{
    switch (origin) {
    case REQUEST_FROM_CLIENT:
        return OPERATION_FROM_CLIENT;
    case REQUEST_FROM_JOINER:
        return OPERATION_FROM_JOINER;
    case REQUEST_FROM_CONTROL:
        return OPERATION_FROM_CONTROL | OPERATION_FROM_LOCAL_ADMIN;
    }
    return 0;
}

static void read_store(struct request *request)
{
    if (control_keyring(request->node->control) == NULL) {
        request_answer(request, QH_ELOCKED, NULL);
    } else {
        request_answer_from_view(request, descriptor_of(request)->read_store);
    }
}

static enum qh_err build_setting(struct request *request, const struct store *store,
                                 struct change_list *list, const char **ret_detail)
{
    const struct keyring *keyring = view_keyring(request->node->view);
    struct record_key key = record_key_settings();
    struct store_record record;
    MESSAGE_SCOPED ProtobufCMessage *settings = NULL;
    enum qh_err err =
        record_load(keyring, store, &key, &qhrec__settings__descriptor, &settings, &record);

    if (err == QH_OK) {
        err = descriptor_of(request)->setting(request, (Qhrec__Settings *)settings, ret_detail);
    }
    return err == QH_OK ? change_put_record(list, keyring, &key, &record, settings) : err;
}

void dispatch_handle(struct request *request)
{
    const struct descriptor *descriptor = descriptor_of(request);
    const char *detail = NULL;
    enum qh_err err = descriptor->admit != NULL ? descriptor->admit(request, &detail) : QH_OK;

    if (err != QH_OK) {
        request_answer(request, err, detail);
    } else if (descriptor->handle != NULL) {
        descriptor->handle(request);
    } else if (descriptor->on_control != NULL) {
        request_run_on(request, REQUEST_CONTROL, descriptor->on_control);
    } else if (descriptor->on_slow != NULL) {
        request_run_on(request, REQUEST_SLOW, descriptor->on_slow);
    } else if (descriptor->read != NULL) {
        request_answer_from_view(request, descriptor->read);
    } else if (descriptor->read_store != NULL) {
        request_run_on(request, REQUEST_CONTROL, read_store);
    } else {
        change_run(request, descriptor->build != NULL ? descriptor->build : build_setting);
    }
}

/* The id is looked up once for each connection, because a crash can come before authorization. */
static void name_client(const struct request *request, uint8_t ret_id[CLIENT_ID_SIZE])
{
    struct caller_cache *cache = &request->caller->cache;

    if (!cache->identified && request->node->view != NULL) {
        VIEW_SCOPED;
        const struct directory_client *client =
            directory_client_of(view_directory(request->node->view), request->fingerprint);

        if (client != NULL) {
            memcpy(cache->client, client->id, sizeof cache->client);
            cache->identified = true;
        }
    }
    memcpy(ret_id, cache->client, CLIENT_ID_SIZE);
}

static struct crash_cause begin_cause(struct request *request)
{
    static const uint8_t sources[] = {[REQUEST_FROM_CLIENT] = CRASH_OF_CLIENT,
                                      [REQUEST_FROM_JOINER] = CRASH_OF_STRANGER,
                                      [REQUEST_FROM_CONTROL] = CRASH_OF_CONTROL};
    const Quadhsm__Request *message = request->message;
    struct crash_cause *cause = &request->cause;

    *cause = (struct crash_cause){.source = sources[request->origin],
                                  .operation = (uint16_t)message->op_case};
    if (message->op_case == QUADHSM__REQUEST__OP_USE &&
        (unsigned)message->use->kind < OPERATION_USES) {
        cause->use = (uint8_t)(1 + message->use->kind);
    }
    if (request->origin == REQUEST_FROM_CLIENT) {
        name_client(request, cause->client);
    }
    return *cause;
}

/* A handler may change the ticket, so the cause is fixed here, where the quarantine is checked. */
static struct crash_cause complete_cause(struct request *request)
{
    struct crash_cause *cause = &request->cause;

    cause->authorized = true;
    cause->role = (uint8_t)request->ticket.role;
    memcpy(cause->user, request->ticket.user, sizeof cause->user);
    if (request->has_partition) {
        memcpy(cause->partition, request->message->partition.data, sizeof cause->partition);
    }
    return *cause;
}

static void run_in_turn(struct request *request);

static void authorize_and_handle(struct request *request, bool may_wait)
{
    const char *detail = NULL;
    enum qh_err err =
        authorize_request(request, operation_find(request->message->op_case), &detail);
    RUNNING_SCOPED(complete_cause(request));

    if (crashes_refuse(request)) {
        return;
    }
    if (err == QH_OK && request->origin == REQUEST_FROM_CONTROL) {
        err = change_begin_local(request);
    }
    if (err != QH_OK) {
        request_answer(request, err, detail);
    } else if (!may_wait || !service_queue_add(request, run_in_turn)) {
        dispatch_handle(request);
    }
}

/* The caller may have lost its rights while the request waited. */
static void run_in_turn(struct request *request)
{
    authorize_and_handle(request, false);
}

static void run(struct request *request)
{
    authorize_and_handle(request, true);
}

static bool hold_back(struct request *request, enum qh_err err)
{
    return confirmation_hold_back(request, err, run);
}

static void check(struct request *request)
{
    const Quadhsm__Request *message = request->message;
    const struct operation *operation = operation_find(request->message->op_case);
    const char *detail = NULL;
    enum qh_err err =
        operation != NULL && (operation->from & origin_bit(request->origin)) == 0
            ? shape_fail(QH_EPERM, "this operation is not available on this kind of connection",
                         &detail)
            : descriptor_check(request->node->descriptors, message, &detail);

    if (err != QH_OK) {
        request->basis = QUADHSM__BASIS__BASIS_CONFIRMED; /* no record could change this answer */
        request_answer(request, err, detail);
    } else if (operation == NULL) {
        request_answer(request, QH_EUNSUPPORTED, "this node does not know the operation");
    } else if (request->origin == REQUEST_FROM_CONTROL &&
               (operation->from & OPERATION_FROM_CONTROL) != 0) {
        dispatch_handle(request);
    } else {
        request->hold_back = hold_back;
        confirmation_begin(request, operation, run);
    }
}

void dispatch_begin(struct request *request)
{
    RUNNING_SCOPED(begin_cause(request));

    if (!crashes_refuse(request)) {
        check(request);
    }
}
