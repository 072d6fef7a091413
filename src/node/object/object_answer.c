/* Converts objects to messages. */
#include "node/object/object_answer.h"

#include "base/assert.h"
#include "base/explain.h"
#include "node/object/object_pack.h"
#include "node/request/request.h"
#include "wire/frame.h"

#define FIELD_OVERHEAD 16u /* bytes around one message in a list: tag and length, rounded up */

QH_RESULT object_answer_template(Quadhsm__Attribute **list, size_t count,
                                 struct attribute room[ATTRIBUTES_MAX],
                                 struct attributes *ret_template)
{
    if (count > ATTRIBUTES_MAX) {
        return explain_limit(NULL, "a template has at most %u attributes", ATTRIBUTES_MAX);
    }
    for (size_t i = 0; i < count; i++) {
        room[i].type = list[i]->type;
        room[i].value = (struct bytes){list[i]->value.data, list[i]->value.len};
    }
    *ret_template = (struct attributes){room, (unsigned)count};
    return QH_OK;
}

bool object_answer_flag(Quadhsm__Attribute **list, size_t count, CK_ATTRIBUTE_TYPE type,
                        bool otherwise)
{
    for (size_t i = 0; i < count; i++) {
        if (list[i]->type == type && list[i]->value.len == 1) {
            return list[i]->value.data[0] != 0;
        }
    }
    return otherwise;
}

QH_RESULT object_answer_begin(struct object_answer *answer, Quadhsm__Response *response,
                              size_t room)
{
    *answer = (struct object_answer){
        .list = request_result_list(response, QUADHSM__RESPONSE__RESULT_OBJECTS, room)};
    return answer->list != NULL ? QH_OK : QH_ENOMEM;
}

static QH_RESULT copy_bytes(struct bytes from, ProtobufCBinaryData *ret_to)
{
    *ret_to = wire_bytes(from);
    return ret_to->len == from.size ? QH_OK : QH_ENOMEM;
}

/* The audit trail reads these attributes from the answer, so they are fields of the message. The
 * others are packed at once. Their order does not matter, because clients sort attributes. */
#define NAMING_COUNT 3u

static bool names_object(CK_ATTRIBUTE_TYPE type)
{
    return type == CKA_CLASS || type == CKA_LABEL || type == CKA_ID;
}

struct filling {
    Quadhsm__Object *message;
    struct object_pack others;
};

static enum qh_err add_attribute(void *data, CK_ATTRIBUTE_TYPE type, struct bytes value)
{
    struct filling *filling = data;
    Quadhsm__Object *message = filling->message;
    Quadhsm__Attribute *attribute;

    if (!names_object(type)) {
        return object_pack_attribute(&filling->others, type, value);
    }
    attribute = wire_message_new(&quadhsm__attribute__descriptor);
    if (attribute == NULL) {
        return QH_ENOMEM;
    }
    attribute->type = type;
    QH_ASSERT(message->n_attributes < NAMING_COUNT);
    message->attributes[message->n_attributes++] = attribute;
    return copy_bytes(value, &attribute->value);
}

static QH_RESULT fill_object(Quadhsm__Object *message, const struct key_shown *shown,
                             const uint8_t *id, struct bytes session)
{
    struct filling filling = {.message = message};
    enum qh_err err;

    message->ref = wire_message_new(&quadhsm__object_ref__descriptor);
    message->attributes = wire_zalloc(NAMING_COUNT * sizeof message->attributes[0]);
    if (message->ref == NULL || message->attributes == NULL) {
        return QH_ENOMEM;
    }
    err = id != NULL ? copy_bytes((struct bytes){id, OBJECT_ID_SIZE}, &message->ref->id)
                     : copy_bytes(session, &message->ref->session);
    if (err == QH_OK) {
        err = object_read(&shown->object, shown->export, add_attribute, &filling);
    }
    if (err == QH_OK) {
        err = object_pack_move(&filling.others, &message->base);
    }
    object_pack_close(&filling.others);
    return err;
}

QH_RESULT object_answer_add(struct object_answer *answer, struct key_shown shown, const uint8_t *id,
                            struct bytes session, uint64_t revision)
{
    Quadhsm__Object *message = wire_message_new(&quadhsm__object__descriptor);
    enum qh_err err;
    size_t size;

    if (message == NULL) {
        return QH_ENOMEM;
    }
    message->revision = revision;
    err = fill_object(message, &shown, id, session);
    size = FIELD_OVERHEAD + protobuf_c_message_get_packed_size(&message->base);
    if (err == QH_OK && answer->size + size > OBJECT_ANSWER_SIZE_MAX) {
        err = explain_limit(NULL, "an answer has at most %u bytes: ask for less",
                            WIRE_FRAME_SIZE_MAX);
    }
    if (err != QH_OK) {
        wire_message_free(&message->base);
        return err;
    }
    answer->size += size;
    answer->list->objects[answer->list->n_objects++] = message;
    return QH_OK;
}
