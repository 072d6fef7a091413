/* Takes the values of objects out of stored answers, and puts them back into repeated ones. */
#include "node/change/stored_values.h"

#include "hsm/keyring.h"
#include "hsm/record.h"
#include "node/control/control.h"
#include "node/request/answered.h"
#include "node/request/node.h"
#include "wire/frame.h"

static bool is_value(CK_ATTRIBUTE_TYPE type)
{
    return type == CKA_VALUE || type == CKA_CHECK_VALUE || type == CKA_SEED ||
           (type >= CKA_PRIVATE_EXPONENT && type <= CKA_COEFFICIENT);
}

static Quadhsm__Object *object_at(const Quadhsm__Response *response, size_t index)
{
    if (response->result_case == QUADHSM__RESPONSE__RESULT_OBJECTS) {
        return index < response->objects->n_objects ? response->objects->objects[index] : NULL;
    }
    return response->result_case == QUADHSM__RESPONSE__RESULT_ENCAPSULATED && index == 0
               ? response->encapsulated->object
               : NULL;
}

static enum qh_err stop_at_value(void *data, CK_ATTRIBUTE_TYPE type, struct bytes value)
{
    (void)data;
    (void)value;
    return is_value(type) ? QH_EEXIST : QH_OK;
}

static bool has_values(const Quadhsm__Response *response)
{
    for (size_t i = 0; object_at(response, i) != NULL; i++) {
        if (answered_visit(object_at(response, i), stop_at_value, NULL) != QH_OK) {
            return true;
        }
    }
    return false;
}

/* Most attributes of an answer are packed already, so only an unpacked copy can be changed. */
QH_RESULT stored_values_empty(const struct request *request, struct buffer *frame)
{
    MESSAGE_SCOPED ProtobufCMessage *copy = NULL;
    Quadhsm__Object *object;
    enum qh_err err;

    /* An older node would repeat the answer with the empty values. */
    if (!has_values(request->response) || !view_allows(request->node->view, FEATURE_VERSION_IDS)) {
        return QH_OK;
    }
    err = wire_unpack_whole(&quadhsm__response__descriptor, wire_frame_body(*frame), &copy);
    for (size_t i = 0; err == QH_OK && (object = object_at((void *)copy, i)) != NULL; i++) {
        for (size_t at = 0; at < object->n_attributes; at++) {
            if (is_value(object->attributes[at]->type)) {
                object->attributes[at]->value.len = 0;
            }
        }
    }
    wire_frame_free(frame);
    return err == QH_OK ? wire_pack(copy, frame) : err;
}

static enum qh_err fill_value(void *data, CK_ATTRIBUTE_TYPE type, struct bytes value)
{
    const Quadhsm__Object *object = data;

    for (size_t at = 0; is_value(type) && at < object->n_attributes; at++) {
        if (object->attributes[at]->type == type && object->attributes[at]->value.len == 0) {
            object->attributes[at]->value = wire_bytes(value);
            return object->attributes[at]->value.len == value.size ? QH_OK : QH_ENOMEM;
        }
    }
    return QH_OK;
}

/* Take the values that the first answer had from the living object, and drop those that it no
 * longer shows. */
static QH_RESULT fill_values(const struct request *request, Quadhsm__Object *object)
{
    const struct view *view = request->node->view;
    const struct directory_partition *partition =
        directory_partition(view_directory(view), request->message->partition.data);
    const uint8_t *id = object->ref->id.len > 0 ? object->ref->id.data : NULL;
    struct store_record record = {.value = wire_span(object->ref->session)};
    HSM_OBJECT_SCOPED struct object *living = NULL;
    struct record_key key = id != NULL ? record_key_object(request->message->partition.data, id)
                                       : (struct record_key){.size = 0};
    enum qh_err err = QH_OK;

    if (partition != NULL && (id == NULL || store_get(control_store(request->node->control),
                                                      record_key_bytes(&key), &record))) {
        err = object_open(partition->seal_key, keyring_cluster(view_keyring(view)), partition->id,
                          id, record.value, true, &living);
        err = err == QH_OK ? object_read(living, partition->rules.export, fill_value, object) : err;
    }
    for (size_t at = object->n_attributes; at-- > 0;) {
        if (is_value(object->attributes[at]->type) && object->attributes[at]->value.len == 0 &&
            (living == NULL || living->object_class != CKO_DATA)) {
            wire_message_free(&object->attributes[at]->base);
            object->attributes[at] = object->attributes[--object->n_attributes];
        }
    }
    return err;
}

QH_RESULT stored_values_fill(const struct request *request)
{
    VIEW_SCOPED;
    enum qh_err err = QH_OK;

    for (size_t i = 0; err == QH_OK && object_at(request->response, i) != NULL; i++) {
        err = fill_values(request, object_at(request->response, i));
    }
    return err;
}
