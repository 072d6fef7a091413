/* Reads a message, serves its batch and writes the response. See envelope.h. */
#include "gateway/kmip/envelope.h"

#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/scoped.h"
#include "gateway/core/port.h"
#include "gateway/kmip/verbs.h"

#define HEADERS_SIZE 88u /* bytes of a response before its first item */

enum { SUCCESS = 0, OPERATION_FAILED = 1 };
enum { CONTINUE = 1, STOP = 2 };
enum { MUST_BE_ASYNCHRONOUS = 1 };

/* The certificate says who asks, so a user name and a password in Authentication are ignored. */
static const struct schema_field header_fields[] = {
    {KMIP_PROTOCOL_VERSION, TTLV_STRUCTURE, .flags = SCHEMA_REQUIRED,
     .fields = verbs_version_fields},
    {KMIP_MAXIMUM_RESPONSE_SIZE, .type = TTLV_INTEGER},
    {KMIP_CLIENT_CORRELATION_VALUE, .type = TTLV_TEXT},
    {KMIP_SERVER_CORRELATION_VALUE, .type = TTLV_TEXT},
    {KMIP_ASYNCHRONOUS_INDICATOR, TTLV_BOOLEAN, .other_type = TTLV_ENUMERATION},
    {KMIP_ATTESTATION_CAPABLE_INDICATOR, .type = TTLV_BOOLEAN},
    {KMIP_ATTESTATION_TYPE, TTLV_ENUMERATION, .flags = SCHEMA_MANY},
    {KMIP_AUTHENTICATION, .type = TTLV_STRUCTURE},
    {KMIP_BATCH_ERROR_CONTINUATION_OPTION, .type = TTLV_ENUMERATION},
    {KMIP_BATCH_ORDER_OPTION, .type = TTLV_BOOLEAN},
    {KMIP_TIME_STAMP, .type = TTLV_DATE_TIME},
    {KMIP_BATCH_COUNT, TTLV_INTEGER, .flags = SCHEMA_REQUIRED},
    {0},
};
static const struct schema_field message_fields[] = {
    {KMIP_REQUEST_HEADER, TTLV_STRUCTURE, .flags = SCHEMA_REQUIRED, .fields = header_fields},
    {KMIP_BATCH_ITEM, TTLV_STRUCTURE, .flags = SCHEMA_REQUIRED | SCHEMA_MANY},
    {0},
};
static const struct schema_field item_fields[] = {
    {KMIP_OPERATION, TTLV_ENUMERATION, .flags = SCHEMA_REQUIRED},
    {KMIP_EPHEMERAL, .type = TTLV_BOOLEAN},
    {KMIP_UNIQUE_BATCH_ITEM_ID, .type = TTLV_BYTES},
    {KMIP_REQUEST_PAYLOAD, TTLV_STRUCTURE, .flags = SCHEMA_REQUIRED},
    {KMIP_MESSAGE_EXTENSION, TTLV_STRUCTURE, .flags = SCHEMA_MANY},
    {0},
};

/* ---- the request's header ---- */

static bool check_batch(struct ttlv header, struct bytes items, struct fault *fault)
{
    int64_t option = ttlv_find_number(header, KMIP_BATCH_ERROR_CONTINUATION_OPTION, STOP);
    struct ttlv asynchronous = ttlv_find(header, KMIP_ASYNCHRONOUS_INDICATOR), item;
    unsigned count = 0;

    while (ttlv_next_of(&items, KMIP_BATCH_ITEM, &item)) {
        count++;
    }
    if (ttlv_find_number(header, KMIP_BATCH_COUNT, 0) != count) {
        return fault_set(fault, FAULT_INVALID_MESSAGE,
                         "the message has %u batch items; send this number as Batch Count", count);
    }
    if (option != CONTINUE && option != STOP && count > 1) {
        return fault_set(fault, FAULT_FEATURE_NOT_SUPPORTED,
                         "a batch cannot be undone; use the option Stop or Continue");
    }
    if (asynchronous.type == TTLV_ENUMERATION &&
        ttlv_number(asynchronous) == MUST_BE_ASYNCHRONOUS) {
        return fault_set(fault, FAULT_FEATURE_NOT_SUPPORTED,
                         "the gateway answers at once; leave Asynchronous Indicator out");
    }
    return true;
}

static void read_options(struct envelope *envelope, struct ttlv header)
{
    struct bytes reference = ttlv_find(header, KMIP_CLIENT_CORRELATION_VALUE).value;
    int64_t size_max = ttlv_find_number(header, KMIP_MAXIMUM_RESPONSE_SIZE, 0);

    for (size_t i = 0; i < reference.size && i < QUADHSM_REFERENCE_SIZE_MAX; i++) {
        envelope->reference[i] = (char)(reference.base[i] != 0 ? reference.base[i] : '?');
    }
    envelope->size_max = size_max > 0 && size_max < ENVELOPE_RESPONSE_SIZE_MAX
                             ? (size_t)size_max
                             : ENVELOPE_RESPONSE_SIZE_MAX;
    envelope->goes_on =
        ttlv_find_number(header, KMIP_BATCH_ERROR_CONTINUATION_OPTION, STOP) == CONTINUE;
}

/* Even a refusal of half a message is in the client's version, and names its first operation. */
static bool begin(struct envelope *envelope, struct bytes request, struct fault *fault)
{
    struct ttlv message = {KMIP_REQUEST_MESSAGE, TTLV_STRUCTURE, {NULL, 0}}, header;
    const char *why = ttlv_check(request);

    if (request.size >= TTLV_HEAD_SIZE) {
        struct ttlv head = ttlv_head(request.base);

        message.value =
            (struct bytes){request.base + TTLV_HEAD_SIZE, request.size - TTLV_HEAD_SIZE};
        if (head.tag != message.tag || head.type != message.type ||
            head.value.size != message.value.size) {
            why = "it is not one Request Message";
        }
    }
    header = ttlv_find(message, KMIP_REQUEST_HEADER);
    envelope->begun = true;
    envelope->rest = message.value;
    envelope->exact_version =
        verbs_read_version(ttlv_find(header, KMIP_PROTOCOL_VERSION), &envelope->version);
    if (why != NULL) {
        return fault_set(fault, FAULT_INVALID_MESSAGE, "the message is malformed: %s; send TTLV",
                         why);
    }
    read_options(envelope, header);
    return schema_check(message, message_fields, fault) &&
           check_batch(header, message.value, fault);
}

/* ---- the response ---- */

/* Begin the answer to @request, which may be absent or unchecked. */
static size_t open_item(struct ttlv_writer *out, struct ttlv request, int status)
{
    struct ttlv operation = ttlv_find(request, KMIP_OPERATION);
    struct ttlv id = ttlv_find(request, KMIP_UNIQUE_BATCH_ITEM_ID);
    size_t start = ttlv_open(out, KMIP_BATCH_ITEM);

    if (operation.type == TTLV_ENUMERATION) {
        ttlv_put(out, operation.tag, operation.type, operation.value);
    }
    if (id.type == TTLV_BYTES) {
        ttlv_put(out, id.tag, id.type, id.value);
    }
    ttlv_put_number(out, KMIP_RESULT_STATUS, TTLV_ENUMERATION, status);
    return start;
}

static const struct item_operation *operation_of(struct ttlv request)
{
    return verbs_find((uint32_t)ttlv_find_number(request, KMIP_OPERATION, 0));
}

static void note(struct envelope *envelope, struct ttlv request, enum fault_reason reason)
{
    const struct item_operation *operation = operation_of(request);

    envelope->results[envelope->count++] =
        (struct envelope_result){operation != NULL ? operation->name : "other", reason};
}

static void put_failure(struct envelope *envelope, struct ttlv request, const struct fault *fault)
{
    enum fault_reason reason = fault_reason_in(fault->reason, envelope->version);
    size_t start = open_item(&envelope->items, request, OPERATION_FAILED);

    ttlv_put_number(&envelope->items, KMIP_RESULT_REASON, TTLV_ENUMERATION, reason);
    ttlv_put_text(&envelope->items, KMIP_RESULT_MESSAGE, fault->message);
    ttlv_close(&envelope->items, start);
    note(envelope, request, reason);
    envelope->fault = *fault;
}

static void finish(struct envelope *envelope)
{
    struct ttlv_writer *out = &envelope->response;
    size_t message = ttlv_open(out, KMIP_RESPONSE_MESSAGE);
    size_t header = ttlv_open(out, KMIP_RESPONSE_HEADER);

    verbs_write_version(out, envelope->version);
    ttlv_put_number(out, KMIP_TIME_STAMP, TTLV_DATE_TIME, (int64_t)(clock_unix_ms() / 1000));
    ttlv_put_number(out, KMIP_BATCH_COUNT, TTLV_INTEGER, envelope->count);
    ttlv_close(out, header);
    out->failed =
        out->failed || envelope->items.failed ||
        !wipe_append(&out->buffer, envelope->items.buffer.base, envelope->items.buffer.size);
    ttlv_close(out, message);
    wipe_clear(&envelope->items.buffer);
}

/* ---- the batch ---- */

static bool check_item(const struct envelope *envelope, struct ttlv request, struct fault *fault)
{
    const struct item_operation *operation = operation_of(request);
    struct bytes rest = request.value;
    struct ttlv extension;

    if (envelope->count > 0 && envelope->gone != NULL && *envelope->gone) {
        return fault_set(fault, FAULT_GENERAL, PORT_GONE);
    }
    if (!envelope->exact_version && operation != &verbs_discover_versions) {
        return fault_set(fault, FAULT_VERSION,
                         "this version of KMIP is not supported; use 1.0 to 1.4, 2.0 or 2.1");
    }
    if (!schema_check(request, item_fields, fault)) {
        return false;
    }
    while (ttlv_next_of(&rest, KMIP_MESSAGE_EXTENSION, &extension)) {
        if (ttlv_find_number(extension, KMIP_CRITICALITY_INDICATOR, 0) != 0) {
            return fault_set(fault, FAULT_FEATURE_NOT_SUPPORTED,
                             "the gateway knows no Message Extension; do not mark it as critical");
        }
    }
    return operation != NULL ||
           fault_set(fault, FAULT_OPERATION_NOT_SUPPORTED,
                     "the operation %u is not supported; Query lists those that are",
                     (unsigned)ttlv_find_number(request, KMIP_OPERATION, 0));
}

static bool check_size(const struct envelope *envelope, size_t more, struct fault *fault)
{
    size_t size = HEADERS_SIZE + envelope->items.buffer.size + more;

    return size <= envelope->size_max ||
           fault_set(fault, FAULT_RESPONSE_TOO_LARGE,
                     "the response would have %zu bytes; ask for less, or allow more", size);
}

/* After a failure nothing is written, and item->fault says why. A change is measured before it is
 * made. Afterwards it is reported as done, even if an attribute in its answer exceeds the size. */
static bool serve_item(struct envelope *envelope, struct ttlv request, struct item *item)
{
    const struct item_operation *operation = operation_of(request);
    struct ttlv_writer *out = &envelope->items;
    size_t before = out->buffer.size, start, payload;
    bool done;

    item->fault.reason = FAULT_NONE;
    item->fault.err = QUADHSM_OK;
    if (!check_item(envelope, request, &item->fault) || operation == NULL) {
        return false;
    }
    start = open_item(out, request, SUCCESS);
    payload = ttlv_open(out, KMIP_RESPONSE_PAYLOAD);
    item->payload = ttlv_find(request, KMIP_REQUEST_PAYLOAD);
    item->ephemeral = ttlv_find_number(request, KMIP_EPHEMERAL, 0) != 0;
    done = operation->answer_size > 0
               ? check_size(envelope, operation->answer_size, &item->fault) &&
                     item_serve(item, operation)
               : item_serve(item, operation) && check_size(envelope, 0, &item->fault);
    ttlv_close(out, payload);
    ttlv_close(out, start);
    if (!done) {
        ttlv_rewind(out, before);
    }
    return done;
}

/* Returns false if the login has ended. The library has then logged the token out, so other
 * requests with it fail for the lack of a login. A change that may have been made is not repeated.
 */
static bool serve_batch(struct envelope *envelope, struct item *item, bool may_pause)
{
    struct bytes rest = envelope->rest;
    struct ttlv request;

    while (ttlv_next_of(&rest, KMIP_BATCH_ITEM, &request)) {
        bool done = serve_item(envelope, request, item);

        if (!done && may_pause && item->fault.err != QUADHSM_EUNKNOWN &&
            quadhsm_token_role(item->token) == QUADHSM_ROLE_NONE) {
            return false;
        }
        envelope->rest = rest;
        envelope->placeholder = item->placeholder;
        if (done) {
            note(envelope, request, FAULT_NONE);
            continue;
        }
        put_failure(envelope, request, &item->fault);
        if (!envelope->goes_on || item->fault.reason == FAULT_RESPONSE_TOO_LARGE) {
            break;
        }
    }
    return true;
}

bool envelope_serve(struct envelope *envelope, struct bytes request, struct quadhsm_token *token,
                    bool may_pause)
{
    struct fault fault = {.reason = FAULT_NONE};
    /* It has only pointers to keys and plaintexts, so it needs no wiping. */
    MEMORY_SCOPED struct item *item = malloc(sizeof *item);
    bool complete;

    if (item == NULL) {
        (void)fault_of_call(&fault, QUADHSM_ENOMEM, "");
    }
    if (item == NULL || (!envelope->begun && !begin(envelope, request, &fault))) {
        envelope_refuse(envelope, request, &fault);
        return true;
    }
    item->token = token;
    item->revision = envelope->revision;
    item->version = envelope->version;
    item->out = &envelope->items;
    item->placeholder = envelope->placeholder;
    quadhsm_set_reference(envelope->reference);
    complete = serve_batch(envelope, item, may_pause);
    quadhsm_set_reference(NULL);
    if (complete) {
        finish(envelope);
    }
    return complete;
}

void envelope_refuse(struct envelope *envelope, struct bytes request, const struct fault *fault)
{
    struct fault ignored = {.reason = FAULT_GENERAL};
    struct ttlv next = {0};

    if (!envelope->begun) {
        (void)begin(envelope, request, &ignored);
    }
    (void)ttlv_next_of(&envelope->rest, KMIP_BATCH_ITEM, &next);
    put_failure(envelope, next, fault);
    finish(envelope);
}

bool envelope_changes(struct bytes request)
{
    struct bytes rest = {request.base + TTLV_HEAD_SIZE, request.size - TTLV_HEAD_SIZE};
    struct ttlv item;

    for (unsigned i = 0; i < ENVELOPE_ITEMS_MAX && ttlv_next_of(&rest, KMIP_BATCH_ITEM, &item);
         i++) {
        const struct item_operation *operation = operation_of(item);

        if (operation != NULL && operation->answer_size > 0) {
            return true;
        }
    }
    return false;
}

void envelope_clear(struct envelope *envelope)
{
    wipe_clear(&envelope->response.buffer);
    wipe_clear(&envelope->items.buffer);
    memset(envelope, 0, sizeof *envelope);
}
