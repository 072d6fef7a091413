/* Checks the requests of applications: objects, and the uses of keys. */
#include <string.h>

#include "base/explain.h"
#include "base/key_name.h"
#include "crypto/mech/mech.h"
#include "hsm/ticket.h"
#include "node/request/shape_private.h"
#include "node/request/streams.h"

static QH_RESULT check_template(Quadhsm__Attribute *const *template, size_t count,
                                const char **ret_detail)
{
    if (count > ATTRIBUTES_MAX) {
        return explain_limit(ret_detail, "a template has at most %u attributes", ATTRIBUTES_MAX);
    }
    for (size_t i = 0; i < count; i++) {
        if (template[i] -> value.len > ATTRIBUTE_SIZE_MAX) {
            return explain_limit(ret_detail, "an attribute has at most %u bytes",
                                 ATTRIBUTE_SIZE_MAX);
        }
    }
    return QH_OK;
}

static QH_RESULT check_ref(const Quadhsm__ObjectRef *ref, const char **ret_detail)
{
    if (ref == NULL || (ref->id.len == 0) == (ref->session.len == 0)) {
        return shape_fail(QH_EINVAL, "an object is named by its id, or is a session object",
                          ret_detail);
    }
    if (!shape_id_valid_or_empty(ref->id, OBJECT_ID_SIZE)) {
        return shape_fail(QH_EINVAL, "an object's id has 16 bytes", ret_detail);
    }
    if (ref->session.len > STORE_VALUE_SIZE_MAX) {
        return explain_limit(ret_detail, EXPLAIN_OBJECT "%u bytes: shorten its attributes",
                             STORE_VALUE_SIZE_MAX);
    }
    return QH_OK;
}

static QH_RESULT check_parameters(const Quadhsm__Mechanism *mechanism, const char **ret_detail)
{
    if (mechanism == NULL) {
        return shape_fail(QH_EINVAL, "a mechanism is missing", ret_detail);
    }
    if (mechanism->iv.len > SHAPE_IV_SIZE_MAX || mechanism->aad.len > USE_DATA_SIZE_MAX ||
        mechanism->label.len > SHAPE_LABEL_SIZE_MAX || mechanism->salt_size > SHAPE_SALT_SIZE_MAX ||
        mechanism->tag_bits > 128 || mechanism->counter_bits > 128 ||
        mechanism->context.len > SHAPE_CONTEXT_SIZE_MAX) {
        return shape_fail(
            QH_EPARAMETER,
            explain_text("a parameter of the mechanism is too large; the limits in bytes are %u "
                         "for the IV, %u for AAD, %u for the label, %u for the salt, %u for the "
                         "context, and 16 for the tag and the counter",
                         SHAPE_IV_SIZE_MAX, USE_DATA_SIZE_MAX, SHAPE_LABEL_SIZE_MAX,
                         SHAPE_SALT_SIZE_MAX, SHAPE_CONTEXT_SIZE_MAX),
            ret_detail);
    }
    if (mechanism->public_data.len > SHAPE_DERIVE_SIZE_MAX ||
        mechanism->shared_data.len > SHAPE_DERIVE_SIZE_MAX ||
        mechanism->salt.len > SHAPE_DERIVE_SIZE_MAX ||
        mechanism->info.len > SHAPE_DERIVE_SIZE_MAX) {
        return shape_fail(
            QH_EPARAMETER,
            explain_text("each input of a derivation has at most %u bytes", SHAPE_DERIVE_SIZE_MAX),
            ret_detail);
    }
    return mechanism->salt_key != NULL ? check_ref(mechanism->salt_key, ret_detail) : QH_OK;
}

static QH_RESULT check_mechanism(const Quadhsm__Mechanism *mechanism, const char **ret_detail)
{
    if (mechanism != NULL && mechanism->node_iv) {
        return shape_fail(QH_EPARAMETER,
                          "the node chooses an IV only to encrypt with AES-GCM: give an IV",
                          ret_detail);
    }
    return check_parameters(mechanism, ret_detail);
}

static QH_RESULT check_spelling(struct bytes name, const char **ret_detail)
{
    return key_name_valid(name) ? QH_OK : shape_fail(QH_EINVAL, key_name_rule, ret_detail);
}

static QH_RESULT check_key_name(const char *name, const char **ret_detail)
{
    return check_spelling((struct bytes){(const uint8_t *)name, strlen(name)}, ret_detail);
}

static QH_RESULT check_naming(const Quadhsm__KeyName *naming, const char **ret_detail)
{
    if (naming->key.len != OBJECT_ID_SIZE ||
        !shape_id_valid_or_empty(naming->public_key, OBJECT_ID_SIZE)) {
        return shape_fail(QH_EINVAL, "an object's id has 16 bytes", ret_detail);
    }
    return check_key_name(naming->name, ret_detail);
}

static QH_RESULT check_random(const Quadhsm__Random *random, const char **ret_detail)
{
    if (random->size == 0 || random->size > RANDOM_SIZE_MAX) {
        return explain_limit(ret_detail, "one request gives 1 to %u random bytes", RANDOM_SIZE_MAX);
    }
    return QH_OK;
}

static QH_RESULT check_find(const Quadhsm__Find *find, const char **ret_detail)
{
    if (!shape_id_valid_or_empty(find->after, OBJECT_ID_SIZE)) {
        return shape_fail(QH_EINVAL, "an object's id has 16 bytes", ret_detail);
    }
    if (find->limit > SHAPE_FIND_LIMIT_MAX) {
        return explain_limit(ret_detail, "an answer has at most %u objects", SHAPE_FIND_LIMIT_MAX);
    }
    return check_template(find->template_, find->n_template_, ret_detail);
}

static QH_RESULT check_generate(const Quadhsm__Generate *generate, const char **ret_detail)
{
    enum qh_err err = check_mechanism(generate->mechanism, ret_detail);

    if (err == QH_OK) {
        err = check_template(generate->template_, generate->n_template_, ret_detail);
    }
    if (err == QH_OK) {
        err = check_template(generate->private_template, generate->n_private_template, ret_detail);
    }
    return err;
}

static QH_RESULT check_destroy(const Quadhsm__Destroy *destroy, const char **ret_detail)
{
    if (destroy->id.len != OBJECT_ID_SIZE) {
        return shape_fail(QH_EINVAL, "an object's id has 16 bytes", ret_detail);
    }
    return QH_OK;
}

static QH_RESULT check_replace(const Quadhsm__Replace *replace, const char **ret_detail)
{
    enum qh_err err = check_template(replace->changes, replace->n_changes, ret_detail);

    if (replace->id.len != OBJECT_ID_SIZE || replace->generate == NULL) {
        return shape_fail(QH_EINVAL, "a replacement has the id of a key, and describes a new one",
                          ret_detail);
    }
    return err == QH_OK ? check_generate(replace->generate, ret_detail) : err;
}

static QH_RESULT check_hand_out(const Quadhsm__HandOut *hand_out, const char **ret_detail)
{
    enum qh_err err = check_ref(hand_out->key, ret_detail);

    if (err == QH_OK && hand_out->key->session.len > 0) {
        return shape_fail(QH_EINVAL, "only token keys are handed out: give an id", ret_detail);
    }
    return err;
}

static QH_RESULT check_set(const Quadhsm__SetAttributes *set, const char **ret_detail)
{
    enum qh_err err = check_ref(set->ref, ret_detail);

    return err == QH_OK ? check_template(set->template_, set->n_template_, ret_detail) : err;
}

static QH_RESULT check_copy(const Quadhsm__CopyObject *copy, const char **ret_detail)
{
    enum qh_err err = check_ref(copy->ref, ret_detail);

    return err == QH_OK ? check_template(copy->template_, copy->n_template_, ret_detail) : err;
}

static QH_RESULT check_context(ProtobufCBinaryData ticket)
{
    return ticket.len > TICKET_SIZE_MAX ? QH_ENOLOGIN : QH_OK;
}

/* The ciphertext must fit into one request, or it could not be decrypted. */
static QH_RESULT check_node_iv(const Quadhsm__Use *use, const char **ret_detail)
{
    if (use->mechanism->type != CKM_AES_GCM || use->mechanism->iv.len > 0) {
        return check_mechanism(use->mechanism, ret_detail);
    }
    if (use->kind == QUADHSM__USE_KIND__USE_ENCRYPT && use->data.len > USE_NODE_IV_SIZE_MAX) {
        return shape_fail(QH_EDATASIZE,
                          explain_text("with an IV from the node, AES-GCM encrypts at most %u "
                                       "bytes: encrypt a data key instead, or give an IV",
                                       USE_NODE_IV_SIZE_MAX),
                          ret_detail);
    }
    return check_parameters(use->mechanism, ret_detail);
}

/* With @whole the use is not a part of a longer one. */
static QH_RESULT check_use(const Quadhsm__Use *use, bool whole, const char **ret_detail)
{
    bool by_name = use->name.len > 0;
    enum qh_err err =
        by_name ? check_spelling((struct bytes){use->name.data, use->name.len}, ret_detail)
                : check_ref(use->ref, ret_detail);

    if (err == QH_OK && by_name && (use->ref != NULL || !whole)) {
        err =
            shape_fail(QH_EINVAL, "a use by name is one request, and names no object", ret_detail);
    }
    if (err == QH_OK) {
        err = whole && use->mechanism != NULL && use->mechanism->node_iv
                  ? check_node_iv(use, ret_detail)
                  : check_mechanism(use->mechanism, ret_detail);
    }
    if (err != QH_OK) {
        return err;
    }
    if ((unsigned)use->kind > QUADHSM__USE_KIND__USE_DECRYPT) {
        return shape_fail(QH_EINVAL, "this use of a key is not known", ret_detail);
    }
    if (use->data.len > USE_DATA_SIZE_MAX) {
        return shape_fail(
            QH_EDATASIZE,
            explain_text("one request has at most %u bytes of data", USE_DATA_SIZE_MAX),
            ret_detail);
    }
    if (use->signature.len > SHAPE_SIGNATURE_SIZE_MAX) {
        return shape_fail(
            QH_ESIGNATURESIZE,
            explain_text("a signature has at most %u bytes", SHAPE_SIGNATURE_SIZE_MAX), ret_detail);
    }
    return check_context(use->context_ticket);
}

/* Each item is checked when it runs, so that a bad one does not fail the others. */
static QH_RESULT check_use_many(const Quadhsm__UseMany *many, const char **ret_detail)
{
    if (many->n_items == 0 || many->n_items > USE_ITEMS_MAX) {
        return explain_limit(ret_detail, "a request has 1 to %u uses of keys", USE_ITEMS_MAX);
    }
    for (size_t i = 0; i < many->n_items; i++) {
        if (many->items[i]->use == NULL) {
            return shape_fail(QH_EINVAL, "each item needs a use of a key", ret_detail);
        }
    }
    return QH_OK;
}

/* Every part except the last has the maximum size, so the offset of a part determines its size. */
static QH_RESULT check_use_stream(const Quadhsm__UseLong *part, const char **ret_detail)
{
    uint64_t left = part->size - part->offset;

    if (part->id.len != STREAM_ID_SIZE || part->use == NULL) {
        return shape_fail(QH_EINVAL, "a part belongs to a use, which has an id of 16 bytes",
                          ret_detail);
    }
    if (part->pass > 1 || part->offset % USE_DATA_SIZE_MAX != 0 || part->offset > part->size ||
        part->use->data.len != (left < USE_DATA_SIZE_MAX ? left : USE_DATA_SIZE_MAX) ||
        (left == 0 && part->size > 0)) {
        return shape_fail(QH_EINVAL, "each part has 1 MiB of the data, and the last one the rest",
                          ret_detail);
    }
    return check_use(part->use, false, ret_detail);
}

static QH_RESULT check_wrap(const Quadhsm__Wrap *wrap, const char **ret_detail)
{
    enum qh_err err = check_ref(wrap->wrapping, ret_detail);

    if (err == QH_OK) {
        err = check_ref(wrap->key, ret_detail);
    }
    if (err == QH_OK) {
        err = check_mechanism(wrap->mechanism, ret_detail);
    }
    return err == QH_OK ? check_context(wrap->context_ticket) : err;
}

static QH_RESULT check_unwrap(const Quadhsm__Unwrap *unwrap, const char **ret_detail)
{
    enum qh_err err = check_ref(unwrap->unwrapping, ret_detail);

    if (err == QH_OK) {
        err = check_mechanism(unwrap->mechanism, ret_detail);
    }
    if (err == QH_OK && unwrap->wrapped.len > WRAPPED_SIZE_MAX) {
        err = shape_fail(QH_EWRAPPEDSIZE,
                         explain_text("a wrapped key has at most %u bytes", WRAPPED_SIZE_MAX),
                         ret_detail);
    }
    if (err == QH_OK) {
        err = check_template(unwrap->template_, unwrap->n_template_, ret_detail);
    }
    return err == QH_OK ? check_context(unwrap->context_ticket) : err;
}

static QH_RESULT check_derive(const Quadhsm__Derive *derive, const char **ret_detail)
{
    enum qh_err err = check_ref(derive->base_key, ret_detail);

    if (err == QH_OK) {
        err = check_mechanism(derive->mechanism, ret_detail);
    }
    if (err == QH_OK) {
        err = check_template(derive->template_, derive->n_template_, ret_detail);
    }
    return err == QH_OK ? check_context(derive->context_ticket) : err;
}

static QH_RESULT check_encapsulate(const Quadhsm__Encapsulate *encapsulate, const char **ret_detail)
{
    enum qh_err err = check_ref(encapsulate->key, ret_detail);

    if (err == QH_OK) {
        err = check_mechanism(encapsulate->mechanism, ret_detail);
    }
    return err == QH_OK
               ? check_template(encapsulate->template_, encapsulate->n_template_, ret_detail)
               : err;
}

static QH_RESULT check_decapsulate(const Quadhsm__Decapsulate *decapsulate, const char **ret_detail)
{
    enum qh_err err = check_ref(decapsulate->key, ret_detail);

    if (err == QH_OK) {
        err = check_mechanism(decapsulate->mechanism, ret_detail);
    }
    if (err == QH_OK && decapsulate->ciphertext.len > WRAPPED_SIZE_MAX) {
        err = QH_ECIPHERTEXTSIZE;
    }
    if (err == QH_OK) {
        err = check_template(decapsulate->template_, decapsulate->n_template_, ret_detail);
    }
    return err == QH_OK ? check_context(decapsulate->context_ticket) : err;
}

QH_RESULT shape_check_objects(const Quadhsm__Request *message, const char **ret_detail)
{
    switch ((int)message->op_case) {
    case QUADHSM__REQUEST__OP_USE:
        return check_use(message->use, true, ret_detail);
    case QUADHSM__REQUEST__OP_USE_MANY:
        return check_use_many(message->use_many, ret_detail);
    case QUADHSM__REQUEST__OP_USE_LONG:
        return check_use_stream(message->use_long, ret_detail);
    case QUADHSM__REQUEST__OP_RANDOM:
        return check_random(message->random, ret_detail);
    case QUADHSM__REQUEST__OP_FIND:
        return check_find(message->find, ret_detail);
    case QUADHSM__REQUEST__OP_CREATE:
        return check_template(message->create->template_, message->create->n_template_, ret_detail);
    case QUADHSM__REQUEST__OP_GENERATE:
        return check_generate(message->generate, ret_detail);
    case QUADHSM__REQUEST__OP_DESTROY:
        return check_destroy(message->destroy, ret_detail);
    case QUADHSM__REQUEST__OP_SET_ATTRIBUTES:
        return check_set(message->set_attributes, ret_detail);
    case QUADHSM__REQUEST__OP_COPY:
        return check_copy(message->copy, ret_detail);
    case QUADHSM__REQUEST__OP_REPLACE:
        return check_replace(message->replace, ret_detail);
    case QUADHSM__REQUEST__OP_HAND_OUT:
        return check_hand_out(message->hand_out, ret_detail);
    case QUADHSM__REQUEST__OP_WRAP:
        return check_wrap(message->wrap, ret_detail);
    case QUADHSM__REQUEST__OP_UNWRAP:
        return check_unwrap(message->unwrap, ret_detail);
    case QUADHSM__REQUEST__OP_DERIVE:
        return check_derive(message->derive, ret_detail);
    case QUADHSM__REQUEST__OP_ENCAPSULATE:
        return check_encapsulate(message->encapsulate, ret_detail);
    case QUADHSM__REQUEST__OP_DECAPSULATE:
        return check_decapsulate(message->decapsulate, ret_detail);
    case QUADHSM__REQUEST__OP_KEY_NAME:
        return check_naming(message->key_name, ret_detail);
    case QUADHSM__REQUEST__OP_KEY_ROTATE:
        return check_key_name(message->key_rotate->name, ret_detail);
    case QUADHSM__REQUEST__OP_KEY_ROTATE_DUE:
        return check_key_name(message->key_rotate_due->name, ret_detail);
    case QUADHSM__REQUEST__OP_PING:
    case QUADHSM__REQUEST__OP_ENDPOINTS:
    case QUADHSM__REQUEST__OP_SLOTS:
        return QH_OK;
    default:
        return QH_EUNSUPPORTED;
    }
}
