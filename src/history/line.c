/* Encodes and decodes the lines of a history file. */
#include "history/line.h"

#include <inttypes.h>
#include <jansson.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "client/quadhsm.h"

static const char *const operations[LINE_OPERATIONS] = {
    [LINE_CREATE] = "create", [LINE_CHANGE] = "change",   [LINE_DESTROY] = "destroy",
    [LINE_READ] = "read",     [LINE_LIST] = "list",       [LINE_SIGN] = "sign",
    [LINE_LOGIN] = "login",   [LINE_SET_PIN] = "set-pin", [LINE_ROTATE] = "rotate",
    [LINE_VERIFY] = "verify", [LINE_PROBE] = "probe"};
static const char *const outcomes[LINE_OUTCOMES] = {
    [LINE_BEGUN] = "begun",         [LINE_OK] = "ok",           [LINE_ABSENT] = "absent",
    [LINE_WRONG_PIN] = "wrong-pin", [LINE_REFUSED] = "refused", [LINE_UNKNOWN] = "unknown",
    [LINE_INVALID] = "invalid"};
static const char *const roles[] = {[QUADHSM_CO] = "co", [QUADHSM_CU] = "cu"};
#define ROLES (sizeof roles / sizeof roles[0])
static const char *const throughs[LINE_THROUGHS] = {"library", "pkcs11", "kmip", "transit"};

const char *line_operation_name(enum line_operation operation)
{
    return operations[operation];
}

const char *line_outcome_name(enum line_outcome outcome)
{
    return outcomes[outcome];
}

bool line_is_change(enum line_operation operation)
{
    return operation == LINE_CREATE || operation == LINE_CHANGE || operation == LINE_DESTROY ||
           operation == LINE_SET_PIN;
}

bool line_is_write(enum line_operation operation)
{
    return line_is_change(operation) || operation == LINE_ROTATE;
}

size_t line_signed_data(const struct line_call *call, char ret_data[LINE_DATA_ROOM])
{
    char client[TAG_TEXT_ROOM];

    return (size_t)snprintf(ret_data, LINE_DATA_ROOM, "%s/%" PRIu64, tag_text(call->client, client),
                            call->number);
}

/* ---- writing ---- */

static void put_text(json_t *object, const char *name, const char *text)
{
    (void)json_object_set_new(object, name, json_string(text));
}

static void put_tag(json_t *object, const char *name, struct tag tag)
{
    char text[TAG_TEXT_ROOM];

    if (!tag_is_none(tag)) {
        put_text(object, name, tag_text(tag, text));
    }
}

static void put_number(json_t *object, const char *name, uint64_t number)
{
    (void)json_object_set_new(object, name, json_integer((json_int_t)number));
}

static void put_bytes(json_t *object, const char *name, const uint8_t *base, size_t size)
{
    char text[2 * LINE_PUBLIC_SIZE_MAX + 1];

    put_text(object, name, sodium_bin2hex(text, sizeof text, base, size));
}

static void put_found(json_t *object, const struct line_call *call)
{
    json_t *found = json_object();
    char key[TAG_TEXT_ROOM];

    for (unsigned i = 0; i < call->found_count; i++) {
        put_tag(found, tag_text(call->found[i].key, key), call->found[i].value);
    }
    (void)json_object_set_new(object, "found", found);
}

static void put_call(json_t *object, const struct line_call *call)
{
    put_tag(object, "client", call->client);
    put_number(object, "call", call->number);
    put_text(object, "op", operations[call->operation]);
    if (call->linearizable) {
        put_text(object, "level", "linearizable");
    }
    if (call->role != 0) {
        put_text(object, "role", roles[call->role]);
    }
    put_tag(object, "key", call->key);
    put_tag(object, "value", call->value);
    put_number(object, "start", call->start_us);
    if (call->outcome == LINE_BEGUN) {
        return;
    }
    put_number(object, "end", call->end_us);
    put_text(object, "result", outcomes[call->outcome]);
    if (call->error != 0) {
        put_number(object, "error", call->error);
    }
    if (call->node[0] != '\0') {
        put_text(object, "node", call->node);
    }
    if (call->operation == LINE_READ) {
        put_number(object, "count", call->count);
    }
    if (call->has_signature) {
        put_bytes(object, "signature", call->signature, LINE_SIGNATURE_SIZE);
    }
    if (call->public_size > 0) {
        put_bytes(object, "public", call->public_key, call->public_size);
    }
    if (call->operation == LINE_LIST) {
        put_found(object, call);
    }
}

static void put_run(json_t *object, const struct line_run *run)
{
    char text[TAG_TEXT_ROOM];

    (void)snprintf(text, sizeof text, "%016" PRIx64, run->run);
    put_text(object, "run", text);
    put_text(object, "host", run->host);
    put_text(object, "boot", run->boot);
    put_bytes(object, "partition", run->partition, PARTITION_ID_SIZE);
    put_text(object, "through", throughs[run->through]);
    (void)json_object_set_new(object, "clock_offset_us", json_integer(run->clock_offset_us));
    put_number(object, "clock_error_us", run->clock_error_us);
}

QH_RESULT line_write(const struct line *line, char ret_text[LINE_SIZE_MAX], size_t *ret_size)
{
    json_auto_t *object = json_object();
    size_t size;

    if (object == NULL) {
        return QH_ENOMEM;
    }
    if (line->is_run) {
        put_run(object, &line->run);
    } else {
        put_call(object, &line->call);
    }
    size = json_dumpb(object, ret_text, LINE_SIZE_MAX - 1, JSON_COMPACT);
    if (size == 0 || size >= LINE_SIZE_MAX) {
        return QH_ENOMEM;
    }
    ret_text[size] = '\n';
    *ret_size = size + 1;
    return QH_OK;
}

/* ---- reading; only the first error is kept ---- */

struct reader {
    const json_t *object;
    const char *why;
};

static void complain(struct reader *reader, const char *why)
{
    if (reader->why == NULL) {
        reader->why = why;
    }
}

static void get_text(struct reader *reader, const char *name, const char *why, char *ret_text,
                     size_t room)
{
    const json_t *value = json_object_get(reader->object, name);
    size_t length = json_string_length(value);

    if (!json_is_string(value) || length >= room || strlen(json_string_value(value)) != length) {
        complain(reader, why);
    } else {
        memcpy(ret_text, json_string_value(value), length + 1);
    }
}

static void get_tag(struct reader *reader, const char *name, const char *why, struct tag *ret_tag)
{
    const json_t *value = json_object_get(reader->object, name);

    if (value != NULL &&
        (!json_is_string(value) ||
         !tag_parse(json_string_value(value), json_string_length(value), ret_tag))) {
        complain(reader, why);
    }
}

/* With @needed, a missing field is an error. */
static uint64_t get_number(struct reader *reader, const char *name, bool needed, const char *why)
{
    const json_t *value = json_object_get(reader->object, name);

    if (value == NULL && !needed) {
        return 0;
    }
    if (!json_is_integer(value) || json_integer_value(value) < 0) {
        complain(reader, why);
        return 0;
    }
    return (uint64_t)json_integer_value(value);
}

/* Returns the size, 0 if there is no such field. */
static size_t get_bytes(struct reader *reader, const char *name, const char *why, uint8_t *ret_base,
                        size_t room)
{
    const json_t *value = json_object_get(reader->object, name);
    const char *text = json_string_value(value);
    size_t size = json_string_length(value) / 2;

    if (value == NULL) {
        return 0;
    }
    if (text == NULL || size == 0 || size > room || json_string_length(value) % 2 != 0 ||
        strspn(text, "0123456789abcdef") != 2 * size ||
        sodium_hex2bin(ret_base, room, text, 2 * size, NULL, NULL, NULL) != 0) {
        complain(reader, why);
        return 0;
    }
    return size;
}

/* Return the index of the field's text in @names, or 0. */
static unsigned get_choice(struct reader *reader, const char *name, const char *const *names,
                           unsigned count, bool needed, const char *why)
{
    const json_t *value = json_object_get(reader->object, name);

    for (unsigned i = 0; json_is_string(value) && i < count; i++) {
        if (names[i] != NULL && strcmp(names[i], json_string_value(value)) == 0) {
            return i;
        }
    }
    if (value != NULL || needed) {
        complain(reader, why);
    }
    return 0;
}

static void get_found(struct reader *reader, struct line_call *call)
{
    json_t *found = json_object_get(reader->object, "found");
    const char *key;
    json_t *value;

    if (found != NULL && (!json_is_object(found) || json_object_size(found) > LINE_FOUND_MAX)) {
        complain(reader, "\"found\" is no object with at most 64 keys");
        return;
    }
    json_object_foreach(found, key, value)
    {
        struct line_pair *pair = &call->found[call->found_count];

        if (!json_is_string(value) || !tag_parse(key, strlen(key), &pair->key) ||
            !tag_parse(json_string_value(value), json_string_length(value), &pair->value)) {
            complain(reader, "\"found\" has a key or value that is no name");
            return;
        }
        call->found_count++;
    }
}

static void check_call(struct reader *reader, const struct line_call *call)
{
    bool of_key = call->operation != LINE_LIST && call->operation != LINE_LOGIN &&
                  call->operation != LINE_SET_PIN;

    if (tag_is_none(call->client)) {
        complain(reader, "the call has no \"client\"");
    }
    if (of_key && tag_is_none(call->key)) {
        complain(reader, "the call needs a \"key\"");
    }
    if ((call->operation == LINE_CREATE || call->operation == LINE_CHANGE ||
         call->operation == LINE_SET_PIN) &&
        tag_is_none(call->value)) {
        complain(reader, "the change needs a \"value\"");
    }
    if ((call->operation == LINE_LOGIN || call->operation == LINE_SET_PIN) && call->role == 0) {
        complain(reader, "the call needs a \"role\"");
    }
    if (call->outcome != LINE_BEGUN && call->end_us < call->start_us) {
        complain(reader, "the call ends before it starts");
    }
}

static void get_call(struct reader *reader, struct line_call *call)
{
    static const char *const levels[] = {"session", "linearizable"};

    get_tag(reader, "client", "\"client\" is no name", &call->client);
    call->number = get_number(reader, "call", true, "\"call\" is no number");
    call->operation = (enum line_operation)get_choice(reader, "op", operations, LINE_OPERATIONS,
                                                      true, "\"op\" is not known");
    call->linearizable =
        get_choice(reader, "level", levels, 2, false, "\"level\" is not known") == 1;
    call->role = (uint8_t)get_choice(reader, "role", roles, ROLES, false, "\"role\" is not known");
    get_tag(reader, "key", "\"key\" is no name", &call->key);
    get_tag(reader, "value", "\"value\" is no name", &call->value);
    call->start_us = get_number(reader, "start", true, "\"start\" is no time");
    if (json_object_get(reader->object, "end") != NULL) {
        call->end_us = get_number(reader, "end", true, "\"end\" is no time");
        call->outcome = (enum line_outcome)get_choice(reader, "result", outcomes, LINE_OUTCOMES,
                                                      true, "\"result\" is not known");
    }
    call->error = (unsigned)get_number(reader, "error", false, "\"error\" is no number");
    if (json_object_get(reader->object, "node") != NULL) {
        get_text(reader, "node", "\"node\" is no name of a node", call->node, sizeof call->node);
    }
    call->count = (unsigned)get_number(reader, "count", false, "\"count\" is no number");
    call->has_signature = get_bytes(reader, "signature", "\"signature\" is not 64 bytes in digits",
                                    call->signature, LINE_SIGNATURE_SIZE) == LINE_SIGNATURE_SIZE;
    call->public_size = get_bytes(reader, "public", "\"public\" is no public key in digits",
                                  call->public_key, LINE_PUBLIC_SIZE_MAX);
    get_found(reader, call);
    check_call(reader, call);
}

static void get_run(struct reader *reader, struct line_run *run)
{
    const json_t *id = json_object_get(reader->object, "run");
    const json_t *offset = json_object_get(reader->object, "clock_offset_us");

    if (!json_is_string(id) ||
        !tag_run_parse(json_string_value(id), json_string_length(id), &run->run)) {
        complain(reader, "\"run\" is not 16 digits");
    }
    get_text(reader, "host", "\"host\" is no name of a host", run->host, sizeof run->host);
    get_text(reader, "boot", "\"boot\" is no boot id", run->boot, sizeof run->boot);
    if (get_bytes(reader, "partition", "\"partition\" is not 16 bytes in digits", run->partition,
                  PARTITION_ID_SIZE) != PARTITION_ID_SIZE) {
        complain(reader, "\"partition\" is not 16 bytes in digits");
    }
    run->through =
        (enum line_through)get_choice(reader, "through", throughs, LINE_THROUGHS, true,
                                      "\"through\" is not library, pkcs11, kmip or transit");
    if (!json_is_integer(offset)) {
        complain(reader, "\"clock_offset_us\" is no number");
    }
    run->clock_offset_us = json_integer_value(offset);
    run->clock_error_us =
        get_number(reader, "clock_error_us", true, "\"clock_error_us\" is no number");
}

QH_RESULT line_read(const char *text, size_t size, struct line *ret_line, const char **ret_why)
{
    json_error_t error;
    json_auto_t *object = json_loadb(text, size, JSON_REJECT_DUPLICATES, &error);
    struct reader reader = {.object = object};

    if (object == NULL) {
        *ret_why = "it is no JSON";
        return json_error_code(&error) == json_error_out_of_memory ? QH_ENOMEM : QH_EMALFORMED;
    }
    memset(ret_line, 0, sizeof *ret_line);
    if (!json_is_object(object)) {
        complain(&reader, "it is no JSON object");
    } else if (json_object_get(object, "run") != NULL) {
        ret_line->is_run = true;
        get_run(&reader, &ret_line->run);
    } else {
        get_call(&reader, &ret_line->call);
    }
    if (reader.why != NULL) {
        *ret_why = reader.why;
        return QH_EMALFORMED;
    }
    return QH_OK;
}
