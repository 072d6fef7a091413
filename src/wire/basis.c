/* Recognizes a "no". The lists name the exceptions, so a new error is confirmed by default. */
#include "wire/basis.h"

#include "base/bytes.h"
#include "base/cryptoki.h"
#include "base/text.h"
#include "wire/frame.h"

#define HASH_SIZE_MAX 64u

/* These errors concern the node or the way to it. */
static bool is_of_node(enum qh_err err)
{
    switch ((int)err) {
    case QH_ENOMEM:
    case QH_ESYSTEM:
    case QH_EIO:
    case QH_ENOSPACE:
    case QH_ECORRUPT:
    case QH_EMALFORMED:
    case QH_EVERSION:
    case QH_EUNSUPPORTED:
    case QH_ENOTLEADER:
    case QH_EUNKNOWN:
    case QH_ETIMEOUT:
    case QH_EBUSY:
    case QH_ECANCELED:
    case QH_ECONN:
    case QH_ETLS:
    case QH_EPEER:
    case QH_EGENERATION:
    case QH_EROLLEDBACK:
    case QH_ELOCKED:
    case QH_ENOTENROLLED: /* also, a stranger must not make the cluster write */
    case QH_ENOQUORUM:
    case QH_ESTALE:
    case QH_EUNINITIALIZED:
    case QH_ECLOCK:
    case QH_EUNRECORDED:
    case QH_ECRASHED:
        return true;
    default:
        return false;
    }
}

/* These errors concern only what the caller has sent. */
static bool is_of_caller(enum qh_err err)
{
    switch ((int)err) {
    case QH_EINVAL:
    case QH_ENOLOGIN:
    case QH_ETICKET: /* a login that may be newer than the records gets QH_ESTALE */
    case QH_EPIN:    /* a commit has counted the try, or the PIN is malformed */
    case QH_EPINRANGE:
    case QH_EPARAMETER:
    case QH_EDATA:
    case QH_EDATASIZE:
    case QH_ESIGNATURESIZE:
    case QH_ECIPHERTEXTSIZE:
    case QH_EWRAPPED:
    case QH_EWRAPPEDSIZE:
    case QH_EROOM:
        return true;
    default:
        return false;
    }
}

/* The records choose the key of such a use, so its data may only be meant for a newer version. */
static bool means_newest_version(const Quadhsm__Request *request)
{
    return request->op_case == QUADHSM__REQUEST__OP_USE && request->use->name.len > 0 &&
           request->use->version == 0;
}

/* Gateways of all releases first take a key for AES, and try the longest salt of RSA-PSS before a
 * short one. Their request succeeds after such a refusal, so it must wait for no other node. */
static bool refuses_guess(const Quadhsm__Request *request, enum qh_err err)
{
    if (request->op_case != QUADHSM__REQUEST__OP_USE || request->use->name.len == 0) {
        return false;
    }
    return (err == QH_EKEYTYPE && request->use->mechanism->type == CKM_AES_GCM) ||
           (err == QH_EMECHANISM && request->use->mechanism->salt_size > HASH_SIZE_MAX);
}

/* A refused part has ended its stream, so it cannot run again. */
static bool continues_stream(const Quadhsm__Request *request)
{
    return request->op_case == QUADHSM__REQUEST__OP_USE_LONG &&
           (request->use_long->pass > 0 || request->use_long->offset > 0);
}

static bool is_class_of_keys(ProtobufCBinaryData value)
{
    struct bytes_reader reader;
    uint64_t object_class;

    bytes_reader_init(&reader, value.data, value.len);
    object_class = bytes_read_u64(&reader);
    return object_class == CKO_SECRET_KEY || object_class == CKO_PRIVATE_KEY ||
           object_class == CKO_PUBLIC_KEY;
}

/* Successful programs also search in vain, for example for the certificate of their key or for all
 * objects of a class. Such searches must not wait for other nodes. */
static bool names_key(const Quadhsm__Find *find)
{
    bool named = false, may_be_key = true;

    for (size_t i = 0; i < find->n_template_; i++) {
        const Quadhsm__Attribute *attribute = find->template_[i];

        if (attribute->type == CKA_QUADHSM_NAME || attribute->type == CKA_UNIQUE_ID) {
            return true;
        }
        if (attribute->type == CKA_LABEL || attribute->type == CKA_ID) {
            named = true;
        } else if (attribute->type == CKA_CLASS) {
            may_be_key = is_class_of_keys(attribute->value);
        }
    }
    return named && may_be_key;
}

/* A node packs the objects of its answer in advance, as an unknown field. */
static bool is_empty(const Quadhsm__Response *response)
{
    return response->result_case == QUADHSM__RESPONSE__RESULT_OBJECTS &&
           response->objects->n_objects == 0 && response->objects->base.n_unknown_fields == 0;
}

static bool lacks_partition(const Quadhsm__Slots *slots, const Quadhsm__Response *response)
{
    if (slots->wanted.len == 0 || response->result_case != QUADHSM__RESPONSE__RESULT_SLOTS) {
        return false;
    }
    for (size_t i = 0; i < response->slots->n_slots; i++) {
        if (bytes_compare(text_bytes(response->slots->slots[i]->name), wire_span(slots->wanted)) ==
            0) {
            return false;
        }
    }
    return true;
}

bool basis_is_no(const Quadhsm__Request *request, enum qh_err err,
                 const Quadhsm__Response *response)
{
    if (err == QH_OK && request->op_case == QUADHSM__REQUEST__OP_SLOTS) {
        return lacks_partition(request->slots, response);
    }
    if (err == QH_OK && request->op_case == QUADHSM__REQUEST__OP_RESOLVE) {
        return is_empty(response) && (request->confirm == QUADHSM__CONFIRM__CONFIRM_ANY_SEARCH ||
                                      request->resolve->object_class.len == 0 ||
                                      is_class_of_keys(request->resolve->object_class));
    }
    if (err == QH_OK) {
        return request->op_case == QUADHSM__REQUEST__OP_FIND && request->find->after.len == 0 &&
               is_empty(response) &&
               (request->confirm == QUADHSM__CONFIRM__CONFIRM_ANY_SEARCH ||
                names_key(request->find));
    }
    if (err == QH_ESIGNATURE || err == QH_ECIPHERTEXT) {
        return means_newest_version(request);
    }
    return !is_of_node(err) && !is_of_caller(err) && !continues_stream(request) &&
           !refuses_guess(request, err);
}
