/* Runs one operation, and repeats it if its view of the object was old. See item.h. */
#include "gateway/kmip/item.h"

#include <string.h>

#include "base/clock.h"
#include "client/call/latest.h"

#define ID_PLACEHOLDER 1

static bool attempt(struct item *item, const struct item_operation *operation)
{
    bool done;

    item->now_s = (int64_t)(clock_unix_ms() / 1000);
    item->fault = (struct fault){.reason = FAULT_NONE};
    item->doubtful = false;
    item->object = NULL;
    item->template.count = 0;
    attrs_init(&item->given);
    (void)latest_take_doubt();
    latest_for_thread(item->latest ? LATEST_MAJORITY : LATEST_NEAREST);
    done = (operation->fields == NULL ||
            schema_check(item->payload, operation->fields, &item->fault)) &&
           operation->run(item);
    latest_for_thread(LATEST_USUAL);
    quadhsm_object_free(item->object);
    return done;
}

/* Another gateway may have made a change that this gateway's node has not applied yet. */
static bool may_be_outdated(const struct item *item)
{
    enum fault_reason reason = item->fault.reason;
    int err = item->fault.err;

    if (!item->doubtful || reason == FAULT_INVALID_MESSAGE || reason == FAULT_INVALID_FIELD ||
        reason == FAULT_UNSUPPORTED_ATTRIBUTE || reason == FAULT_OBJECT_TYPE) {
        return false;
    }
    return err == QUADHSM_OK || err == QUADHSM_ENOTFOUND || err == QUADHSM_EKEYUSE;
}

/* A use that a majority has refused is not repeated, because the trail would have it twice. */
static bool should_repeat(const struct item *item, bool done)
{
    if (item->fault.err == QUADHSM_EKEYUSE && !latest_take_doubt()) {
        return false;
    }
    return item->fault.err == QUADHSM_ECONFLICT ||
           (!done && !item->latest && may_be_outdated(item));
}

/* A key that is disabled or past its use is refused on one node's word, as in other protocols. */
static bool needs_majority(const struct item *item, const struct item_operation *operation)
{
    return item->latest && may_be_outdated(item) &&
           (operation->answer_size > 0 || item->fault.reason == FAULT_OBJECT_NOT_FOUND ||
            (item->fault.reason == FAULT_WRONG_STATE && item->managed.state == QUADHSM_PRE_ACTIVE));
}

bool item_serve(struct item *item, const struct item_operation *operation)
{
    size_t start = item->out->buffer.size;
    unsigned attempts = 0;
    bool done;

    do {
        ttlv_rewind(item->out, start);
        item->latest = attempts > 0;
        done = attempt(item, operation);
    } while (++attempts < ITEM_ATTEMPTS_MAX && should_repeat(item, done));
    if (!done && needs_majority(item, operation) && latest_check() != QUADHSM_OK) {
        item->fault.reason = FAULT_NONE;
        (void)fault_check(&item->fault, QUADHSM_ENOQUORUM);
    }
    if (!done) {
        ttlv_rewind(item->out, start);
    }
    return done;
}

/* Count the Unique Identifiers in the answers to the earlier items, and find the one at @index. */
static int64_t find_answered(const struct item *item, int64_t index, struct ttlv *ret_id)
{
    struct bytes answers = {item->out->buffer.base, item->out->buffer.size};
    struct ttlv answer, id;
    int64_t count = 0;

    while (ttlv_next_of(&answers, KMIP_BATCH_ITEM, &answer)) {
        struct bytes fields = ttlv_find(answer, KMIP_RESPONSE_PAYLOAD).value;

        while (ttlv_next_of(&fields, KMIP_UNIQUE_IDENTIFIER, &id)) {
            *ret_id = count++ == index ? id : *ret_id;
        }
    }
    return count;
}

bool item_id(struct item *item, uint8_t ret_id[QUADHSM_OBJECT_ID_SIZE])
{
    struct ttlv given = ttlv_find(item->payload, KMIP_UNIQUE_IDENTIFIER);

    if (given.type == TTLV_INTEGER && item->version >= 20) {
        int64_t index = ttlv_number(given);

        index += index < 0 ? find_answered(item, -1, &given) : 0;
        if (find_answered(item, index, &given) <= index || index < 0) {
            return fault_set(&item->fault, FAULT_ITEM_NOT_FOUND,
                             "the earlier answers of the batch have no Unique Identifier with this "
                             "index; send the identifier as text");
        }
    }
    if (given.tag != 0 && given.type != TTLV_TEXT && given.type != TTLV_ENUMERATION) {
        return fault_set(&item->fault, FAULT_INVALID_FIELD,
                         "Unique Identifier has the type %s; send the type %s",
                         ttlv_type_name(given.type), ttlv_type_name(TTLV_TEXT));
    }
    if (given.type == TTLV_TEXT) {
        return managed_id_parse(given.value, ret_id) ||
               fault_set(&item->fault, FAULT_OBJECT_NOT_FOUND,
                         "no object has the Unique Identifier \"%.*s\"; use the UUID that Create, "
                         "Register or Locate has returned",
                         FAULT_TEXT(given.value));
    }
    if (given.tag != 0 && ttlv_number(given) != ID_PLACEHOLDER) {
        return fault_set(&item->fault, FAULT_FEATURE_NOT_SUPPORTED,
                         "a Unique Identifier names an operation; use the ID Placeholder");
    }
    if (!item->placeholder.set) {
        return fault_set(&item->fault, FAULT_ITEM_NOT_FOUND,
                         "no earlier item of the batch has made or found exactly one object; send "
                         "a Unique Identifier");
    }
    memcpy(ret_id, item->placeholder.id, QUADHSM_OBJECT_ID_SIZE);
    return true;
}

bool item_describe(struct item *item)
{
    if (!managed_read(&item->managed, item->object, item->now_s)) {
        return fault_set(&item->fault, FAULT_OBJECT_NOT_FOUND,
                         "this object is no secret key; use it through PKCS#11");
    }
    return !item->managed.is_incomplete || fault_of_call(&item->fault, QUADHSM_ENOMEM, "");
}

bool item_load(struct item *item)
{
    uint8_t id[QUADHSM_OBJECT_ID_SIZE];

    if (!item_id(item, id)) {
        return false;
    }
    item->doubtful = true;
    return fault_check(&item->fault, quadhsm_read(item->token, id, &item->object)) &&
           item_describe(item);
}

bool item_load_own(struct item *item)
{
    return item_load(item) &&
           (!item->managed.foreign ||
            fault_set(&item->fault, FAULT_PERMISSION_DENIED,
                      "this key was not made for KMIP; change it with quadhsm key"));
}

/* Officers approve exactly one change of a marked key, so it must not depend on the time. */
void item_touch(struct item *item)
{
    if (!quadhsm_object_flag(item->object, QUADHSM_CKA_APPROVAL)) {
        (void)attrs_set_number(&item->managed.attrs, KMIP_LAST_CHANGE_DATE, item->now_s);
    }
}

bool item_save(struct item *item)
{
    struct quadhsm_object *changed = NULL;
    int err;

    /* A change that seems to be none must be judged by the latest object. */
    if (item->template.count == 0) {
        return item->latest ? fault_check(&item->fault, latest_check())
                            : fault_of_call(&item->fault, QUADHSM_ECONFLICT, "");
    }
    err = quadhsm_set_attributes_if(item->token, item->object, item->template.list,
                                    item->template.count, &changed);
    quadhsm_object_free(changed);
    return fault_check(&item->fault, err);
}

bool item_may_set(struct item *item, const struct attr *attr, enum attrs_flag flag)
{
    /* Clients often send an attribute before its version, so only the names of vendors count. */
    if (attr->rule == NULL ||
        (attr->rule->tag == KMIP_ATTRIBUTE && !attrs_visible(attr, item->version))) {
        return fault_set(&item->fault, FAULT_UNSUPPORTED_ATTRIBUTE,
                         "the attribute %.*s is not supported; leave it out, or give it a name of "
                         "at most 255 bytes that begins with x-",
                         FAULT_TEXT(attr->name));
    }
    if ((attr->rule->flags & flag) == 0 || memcmp(attr->name.base, "y-", 2) == 0) {
        return fault_set(&item->fault, flag == ATTRS_GIVEN ? FAULT_INVALID_FIELD : FAULT_READ_ONLY,
                         "a client cannot %s the attribute %.*s; leave it %s",
                         flag == ATTRS_GIVEN     ? "set"
                         : flag == ATTRS_CHANGED ? "change"
                                                 : "delete",
                         FAULT_TEXT(attr->name), flag == ATTRS_GIVEN ? "out" : "as it is");
    }
    if (attr->rule->tag == KMIP_NAME && flag != ATTRS_DELETED && attr->item.value.size == 0) {
        return fault_set(&item->fault, FAULT_ATTRIBUTE_VALUE, "a Name is empty; leave it out");
    }
    return true;
}

void item_put_id(struct item *item, const uint8_t id[QUADHSM_OBJECT_ID_SIZE])
{
    char text[MANAGED_ID_ROOM];

    managed_id_format(id, text);
    ttlv_put_text(item->out, KMIP_UNIQUE_IDENTIFIER, text);
}

void item_put_new_id(struct item *item, const uint8_t id[QUADHSM_OBJECT_ID_SIZE])
{
    item->placeholder.set = true;
    memcpy(item->placeholder.id, id, QUADHSM_OBJECT_ID_SIZE);
    item_put_id(item, id);
}
