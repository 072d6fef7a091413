/* Accesses a partition through KMIP 1.4 at a gateway, with one operation in each message.
 *
 * A key is an active AES key that stays in the cluster. Its Name has its tag, and a custom
 * attribute has its value. A use decrypts a fixed block and encrypts the result again. It records
 * this result in the place of a public key, so the checker notices if a key ever changes. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "gateway/kmip/fault.h"
#include "gateway/kmip/ttlv.h"
#include "gateway/kmip/words.h"
#include "history/remote.h"

#define GROUP "quadhsm-history"
#define VALUE_ATTRIBUTE "x-value"
#define REPLY_ROOM 16384u
#define BLOCK_SIZE 16u
#define PAST_UNIX_S 1000000000 /* a key with this Activation Date is active at once */

/* Enumerations of KMIP 1.4 (9.1.3.2). */
enum verb {
    CREATE = 0x01,
    LOCATE = 0x08,
    GET_ATTRIBUTES = 0x0b,
    MODIFY_ATTRIBUTE = 0x0e,
    REVOKE = 0x13,
    DESTROY = 0x14,
    ENCRYPT = 0x1f,
    DECRYPT = 0x20
};
enum { SUCCESS = 0, TEXT_NAME = 1, CBC = 1, NO_PADDING = 1, CESSATION_OF_OPERATION = 6 };

struct kmip {
    struct remote remote; /* first */
    struct ttlv_writer out;
    size_t message, item, payload; /* the open structures of the request */
    uint8_t reply[REPLY_ROOM];
};

static struct kmip *kmip_of(struct access *access)
{
    return (struct kmip *)access;
}

/* ---- one request ---- */

/* Begin a request, about the object @id unless that is NULL. The caller adds to the payload. */
static struct ttlv_writer *begin(struct kmip *kmip, enum verb verb, const char *id)
{
    struct ttlv_writer *out = &kmip->out;
    size_t header, version;

    ttlv_rewind(out, 0);
    out->failed = false;
    kmip->message = ttlv_open(out, KMIP_REQUEST_MESSAGE);
    header = ttlv_open(out, KMIP_REQUEST_HEADER);
    version = ttlv_open(out, KMIP_PROTOCOL_VERSION);
    ttlv_put_number(out, KMIP_PROTOCOL_VERSION_MAJOR, TTLV_INTEGER, 1);
    ttlv_put_number(out, KMIP_PROTOCOL_VERSION_MINOR, TTLV_INTEGER, 4);
    ttlv_close(out, version);
    ttlv_put_number(out, KMIP_BATCH_COUNT, TTLV_INTEGER, 1);
    ttlv_close(out, header);
    kmip->item = ttlv_open(out, KMIP_BATCH_ITEM);
    ttlv_put_number(out, KMIP_OPERATION, TTLV_ENUMERATION, verb);
    kmip->payload = ttlv_open(out, KMIP_REQUEST_PAYLOAD);
    if (id != NULL) {
        ttlv_put_text(out, KMIP_UNIQUE_IDENTIFIER, id);
    }
    return out;
}

static bool receive_all(struct kmip *kmip, size_t at, size_t end)
{
    for (size_t size; at < end; at += size) {
        size = remote_receive(&kmip->remote, kmip->reply + at, end - at);
        if (size == 0) {
            return false;
        }
    }
    return true;
}

/* Returns the Batch Item of the answer, or an absent item if the connection has ended. */
static struct ttlv receive(struct kmip *kmip)
{
    struct ttlv message, item = {0};

    if (!receive_all(kmip, 0, TTLV_HEAD_SIZE)) {
        return item;
    }
    message = ttlv_head(kmip->reply);
    message.value.base = kmip->reply + TTLV_HEAD_SIZE;
    if (message.tag == KMIP_RESPONSE_MESSAGE && message.value.size <= REPLY_ROOM - TTLV_HEAD_SIZE &&
        receive_all(kmip, TTLV_HEAD_SIZE, TTLV_HEAD_SIZE + message.value.size)) {
        item = ttlv_find(message, KMIP_BATCH_ITEM);
    }
    if (ttlv_find(item, KMIP_RESULT_STATUS).tag == 0) {
        remote_drop(&kmip->remote, "the answer is not of KMIP, or is too long");
        return (struct ttlv){0};
    }
    return item;
}

/* Send the request, and set the outcome. Returns the payload of the answer, which is valid until
 * the next request. KMIP has no reason for an unknown outcome, so each General Failure is one. */
static struct ttlv ask(struct kmip *kmip, struct line_call *call)
{
    struct ttlv item = {0};
    struct bytes text;

    ttlv_close(&kmip->out, kmip->payload);
    ttlv_close(&kmip->out, kmip->item);
    ttlv_close(&kmip->out, kmip->message);
    call->outcome = LINE_REFUSED;
    if (!kmip->out.failed &&
        remote_send(&kmip->remote, call, kmip->out.buffer.base, kmip->out.buffer.size)) {
        item = receive(kmip);
    }
    if (item.tag == 0) {
        return item;
    }
    if (ttlv_find_number(item, KMIP_RESULT_STATUS, SUCCESS) == SUCCESS) {
        call->outcome = LINE_OK;
        return ttlv_find(item, KMIP_RESPONSE_PAYLOAD);
    }
    call->error = (unsigned)ttlv_find_number(item, KMIP_RESULT_REASON, FAULT_GENERAL);
    if (call->operation == LINE_SIGN &&
        (call->error == FAULT_CRYPTOGRAPHIC || call->error == FAULT_INVALID_FIELD)) {
        call->outcome = LINE_INVALID;
    } else if (call->error != FAULT_GENERAL) {
        call->outcome = call->error == FAULT_ITEM_NOT_FOUND ? LINE_ABSENT : LINE_REFUSED;
    }
    text = ttlv_find(item, KMIP_RESULT_MESSAGE).value;
    (void)snprintf(kmip->remote.why, sizeof kmip->remote.why, "%.*s", (int)text.size,
                   text.size > 0 ? (const char *)text.base : "");
    return (struct ttlv){0};
}

/* ---- attributes ---- */

static size_t open_attribute(struct ttlv_writer *out, const char *name)
{
    size_t attribute = ttlv_open(out, KMIP_ATTRIBUTE);

    ttlv_put_text(out, KMIP_ATTRIBUTE_NAME, name);
    return attribute;
}

static void put_number(struct ttlv_writer *out, const char *name, enum ttlv_type type,
                       int64_t number)
{
    size_t attribute = open_attribute(out, name);

    ttlv_put_number(out, KMIP_ATTRIBUTE_VALUE, type, number);
    ttlv_close(out, attribute);
}

static void put_text(struct ttlv_writer *out, const char *name, const char *text)
{
    size_t attribute = open_attribute(out, name);

    ttlv_put_text(out, KMIP_ATTRIBUTE_VALUE, text);
    ttlv_close(out, attribute);
}

static void put_name(struct ttlv_writer *out, struct tag key)
{
    char name[ACCESS_TEXT_ROOM];
    size_t attribute = open_attribute(out, "Name");
    size_t value = ttlv_open(out, KMIP_ATTRIBUTE_VALUE);

    ttlv_put_text(out, KMIP_NAME_VALUE, access_write(ACCESS_NAME, key, name));
    ttlv_put_number(out, KMIP_NAME_TYPE, TTLV_ENUMERATION, TEXT_NAME);
    ttlv_close(out, value);
    ttlv_close(out, attribute);
}

/* Returns NULL if @id is absent, or without memory. Owns: free(). */
static char *copy_id(struct ttlv id)
{
    return id.value.size > 0 ? strndup((const char *)id.value.base, id.value.size) : NULL;
}

/* Returns the tags of the key and its value. A tag that is missing is "none". */
static struct line_pair describe(struct kmip *kmip, const char *id, struct line_call *call)
{
    struct ttlv_writer *out = begin(kmip, GET_ATTRIBUTES, id);
    struct line_pair pair = {{0}, {0}};
    struct ttlv attribute;
    struct bytes rest;

    ttlv_put_text(out, KMIP_ATTRIBUTE_NAME, "Name");
    ttlv_put_text(out, KMIP_ATTRIBUTE_NAME, VALUE_ATTRIBUTE);
    rest = ask(kmip, call).value;
    while (ttlv_next_of(&rest, KMIP_ATTRIBUTE, &attribute)) {
        struct ttlv value = ttlv_find(attribute, KMIP_ATTRIBUTE_VALUE);
        struct bytes name = ttlv_find(value, KMIP_NAME_VALUE).value;

        if (value.type == TTLV_TEXT) {
            (void)tag_parse((const char *)value.value.base, value.value.size, &pair.value);
        } else {
            (void)access_parse(ACCESS_NAME, name.base, name.size, &pair.key);
        }
    }
    return pair;
}

/* ---- keys ---- */

static void kmip_create(struct access *access, struct line_call *call,
                        union access_object *ret_object)
{
    struct ttlv_writer *out = begin(kmip_of(access), CREATE, NULL);
    char value[TAG_TEXT_ROOM];
    size_t template;

    ttlv_put_number(out, KMIP_OBJECT_TYPE, TTLV_ENUMERATION, WORDS_SYMMETRIC_KEY);
    template = ttlv_open(out, KMIP_TEMPLATE_ATTRIBUTE);
    put_number(out, "Cryptographic Algorithm", TTLV_ENUMERATION, WORDS_AES);
    put_number(out, "Cryptographic Length", TTLV_INTEGER, 256);
    put_number(out, "Cryptographic Usage Mask", TTLV_INTEGER, WORDS_ENCRYPT | WORDS_DECRYPT);
    put_number(out, "Activation Date", TTLV_DATE_TIME, PAST_UNIX_S);
    put_number(out, "Extractable", TTLV_BOOLEAN, false);
    put_text(out, "Object Group", GROUP);
    put_name(out, call->key);
    put_text(out, VALUE_ATTRIBUTE, tag_text(call->value, value));
    ttlv_close(out, template);
    ret_object->id = copy_id(ttlv_find(ask(kmip_of(access), call), KMIP_UNIQUE_IDENTIFIER));
    if (call->outcome == LINE_OK && ret_object->id == NULL) {
        call->outcome = LINE_UNKNOWN;
    }
}

static void kmip_change(struct access *access, union access_object object, struct line_call *call)
{
    char value[TAG_TEXT_ROOM];

    put_text(begin(kmip_of(access), MODIFY_ATTRIBUTE, object.id), VALUE_ATTRIBUTE,
             tag_text(call->value, value));
    (void)ask(kmip_of(access), call);
}

/* An active key must be revoked first. Another thread may have done that already. */
static void kmip_destroy(struct access *access, union access_object object, struct line_call *call)
{
    struct kmip *kmip = kmip_of(access);
    struct ttlv_writer *out = begin(kmip, REVOKE, object.id);
    size_t reason = ttlv_open(out, KMIP_REVOCATION_REASON);

    ttlv_put_number(out, KMIP_REVOCATION_REASON_CODE, TTLV_ENUMERATION, CESSATION_OF_OPERATION);
    ttlv_close(out, reason);
    (void)ask(kmip, call);
    if (call->outcome == LINE_OK || call->error == FAULT_PERMISSION_DENIED) {
        (void)begin(kmip, DESTROY, object.id);
        (void)ask(kmip, call);
    } else if (call->outcome == LINE_UNKNOWN) {
        call->outcome = LINE_REFUSED; /* no Destroy was sent */
    }
}

/* Returns the count of the ids. Owns: free() of each. */
static unsigned locate(struct kmip *kmip, struct line_call *call, char *ret_ids[LINE_FOUND_MAX])
{
    struct ttlv_writer *out = begin(kmip, LOCATE, NULL);
    unsigned count = 0;
    struct bytes rest;
    struct ttlv id;

    ttlv_put_number(out, KMIP_MAXIMUM_ITEMS, TTLV_INTEGER, LINE_FOUND_MAX);
    if (call->operation == LINE_LIST) {
        put_text(out, "Object Group", GROUP);
    } else {
        put_name(out, call->key);
    }
    rest = ask(kmip, call).value;
    while (count < LINE_FOUND_MAX && ttlv_next_of(&rest, KMIP_UNIQUE_IDENTIFIER, &id)) {
        ret_ids[count] = copy_id(id);
        if (ret_ids[count] == NULL) {
            call->outcome = LINE_REFUSED;
            break;
        }
        count++;
    }
    return count;
}

static void kmip_read(struct access *access, struct line_call *call,
                      union access_object *ret_object)
{
    char *ids[LINE_FOUND_MAX];
    unsigned count = locate(kmip_of(access), call, ids);

    if (call->outcome == LINE_OK && count == 0) {
        call->outcome = LINE_ABSENT;
    } else if (call->outcome == LINE_OK) {
        call->value = describe(kmip_of(access), ids[0], call).value;
    }
    if (call->outcome == LINE_OK && count > 0) {
        call->count = count;
        ret_object->id = ids[0];
        ids[0] = NULL;
    }
    while (count > 0) {
        free(ids[--count]);
    }
}

static void kmip_list(struct access *access, struct line_call *call,
                      union access_object *ret_objects)
{
    char *ids[LINE_FOUND_MAX];
    unsigned count = locate(kmip_of(access), call, ids);

    for (unsigned i = 0; i < count; i++) {
        struct line_pair pair = {{0}, {0}};

        if (call->outcome != LINE_REFUSED) {
            pair = describe(kmip_of(access), ids[i], call);
        }
        if (tag_is_none(pair.key) || tag_is_none(pair.value)) {
            free(ids[i]);
        } else {
            ret_objects[call->found_count].id = ids[i];
            call->found[call->found_count++] = pair;
        }
    }
    access_end_list(access, call, ret_objects);
    remote_return(&kmip_of(access)->remote);
}

/* An answer without a block gives zeros. */
static void transform(struct kmip *kmip, enum verb verb, const char *id, struct line_call *call,
                      const uint8_t in[BLOCK_SIZE], uint8_t ret_out[BLOCK_SIZE])
{
    static const uint8_t iv[BLOCK_SIZE];
    struct ttlv_writer *out = begin(kmip, verb, id);
    size_t parameters = ttlv_open(out, KMIP_CRYPTOGRAPHIC_PARAMETERS);
    struct bytes data;

    ttlv_put_number(out, KMIP_BLOCK_CIPHER_MODE, TTLV_ENUMERATION, CBC);
    ttlv_put_number(out, KMIP_PADDING_METHOD, TTLV_ENUMERATION, NO_PADDING);
    ttlv_close(out, parameters);
    ttlv_put(out, KMIP_DATA, TTLV_BYTES, (struct bytes){in, BLOCK_SIZE});
    ttlv_put(out, KMIP_IV_COUNTER_NONCE, TTLV_BYTES, (struct bytes){iv, sizeof iv});
    data = ttlv_find(ask(kmip, call), KMIP_DATA).value;
    memcpy(ret_out, data.size == BLOCK_SIZE ? data.base : iv, BLOCK_SIZE);
}

/* A key that is about to be destroyed is revoked, and then only decrypts. If the block does not
 * come back, the record also has the wrong block, and so differs from that of other uses. */
static void kmip_use(struct access *access, union access_object object, const void *data,
                     size_t size, struct line_call *call)
{
    static const uint8_t block[BLOCK_SIZE] = GROUP;
    uint8_t *plain = call->public_key, *again = call->public_key + BLOCK_SIZE;

    (void)data;
    (void)size;
    transform(kmip_of(access), DECRYPT, object.id, call, block, plain);
    if (call->outcome != LINE_OK) {
        return;
    }
    call->public_size = BLOCK_SIZE;
    transform(kmip_of(access), ENCRYPT, object.id, call, plain, again);
    if (call->error == FAULT_PERMISSION_DENIED) {
        call->outcome = LINE_OK; /* The error stays, so the checker can look for the Revoke. */
    } else if (call->outcome == LINE_OK && memcmp(again, block, BLOCK_SIZE) != 0) {
        call->public_size += BLOCK_SIZE;
    }
}

static void kmip_forget(union access_object object)
{
    free(object.id);
}

static void kmip_close(struct access *access)
{
    struct kmip *kmip = kmip_of(access);

    remote_close(&kmip->remote);
    wipe_clear(&kmip->out.buffer);
    free(kmip);
}

static const struct access_methods methods = {
    .create = kmip_create,
    .change = kmip_change,
    .destroy = kmip_destroy,
    .read = kmip_read,
    .list = kmip_list,
    .sign = kmip_use,
    .forget = kmip_forget,
    .close = kmip_close,
};

QH_RESULT access_open_kmip(const struct access_options *options, struct record *record,
                           unsigned number, struct access **ret_access)
{
    struct kmip *kmip = calloc(1, sizeof *kmip);
    enum qh_err err;

    if (kmip == NULL) {
        return QH_ENOMEM;
    }
    kmip->remote.access.methods = &methods;
    err = remote_open(&kmip->remote, options->kmip, options, record, number);
    if (err != QH_OK) {
        kmip_close(&kmip->remote.access);
        return err;
    }
    *ret_access = &kmip->remote.access;
    return QH_OK;
}
