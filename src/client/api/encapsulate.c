/* Shared secrets of ML-KEM: encapsulate, decapsulate. */
#include <string.h>

#include "client/api/functions.h"
#include "client/api/object.h"
#include "client/api/parameter_set.h"
#include "client/api/token.h"
#include "client/core/error.h"
#include "client/core/message.h"
#include "wire/frame.h"

/* The caller's arguments for the results of quadhsm_encapsulate(). */
struct encapsulated {
    void *ciphertext;
    size_t room;
    size_t *ret_size;
    struct quadhsm_object **ret_object;
};

/* The cluster keeps a token object even if its ciphertext does not fit, so the room is checked
 * before the request. */
static bool has_room(const struct quadhsm_object *key, const struct encapsulated *to)
{
    const struct pq_set *set = parameter_set_of(key);

    if (set == NULL || set->output_size <= to->room) {
        return true;
    }
    *to->ret_size = set->output_size;
    return false;
}

static QH_RESULT take(const Quadhsm__Response *response, const struct encapsulated *to)
{
    const Quadhsm__Encapsulated *answer = response->encapsulated;
    struct quadhsm_object *object = NULL;
    enum qh_err err;

    if (response->result_case != QUADHSM__RESPONSE__RESULT_ENCAPSULATED || answer->object == NULL ||
        answer->ciphertext.len == 0) {
        return QH_EMALFORMED;
    }
    if (answer->ciphertext.len > to->room) {
        *to->ret_size = answer->ciphertext.len;
        return QH_EROOM;
    }
    err = message_to_object(answer->object, &object);
    if (err != QH_OK) {
        return err;
    }
    if (object->session_size == 0) {
        object->revision = response->revision; /* written by this change */
    }
    memcpy(to->ciphertext, answer->ciphertext.data, answer->ciphertext.len);
    *to->ret_size = answer->ciphertext.len;
    *to->ret_object = object;
    return QH_OK;
}

int impl_quadhsm_encapsulate(struct quadhsm_token *token, const struct quadhsm_object *key,
                             const struct quadhsm_mechanism *mechanism,
                             const struct quadhsm_attribute *attributes, size_t count,
                             void *ciphertext, size_t room, size_t *ret_size,
                             struct quadhsm_object **ret_object)
{
    const struct encapsulated to = {ciphertext, room, ret_size, ret_object};
    Quadhsm__Encapsulate message = QUADHSM__ENCAPSULATE__INIT;
    Quadhsm__Request request = MESSAGE_REQUEST(ENCAPSULATE, encapsulate, &message);
    Quadhsm__ObjectRef ref = message_object_ref(key);
    Quadhsm__Mechanism how = message_mechanism(mechanism);
    struct message_template template;
    MESSAGE_SCOPED Quadhsm__Response *response = NULL;
    enum qh_err err;

    error_clear();
    if (!has_room(key, &to)) {
        return QUADHSM_EROOM;
    }
    err = message_template(attributes, count, &template);
    if (err != QH_OK) {
        return error_public(err);
    }
    message.key = &ref;
    message.mechanism = &how;
    message.template_ = template.list;
    message.n_template_ = template.count;
    request.min_revision = key->revision;
    err = token_call(token, &request, &response);
    if (err == QH_OK) {
        err = take(response, &to);
    }
    return error_public(err);
}

int impl_quadhsm_decapsulate(struct quadhsm_token *token, const struct quadhsm_object *key,
                             const struct quadhsm_mechanism *mechanism, const void *ciphertext,
                             size_t ciphertext_size, const struct quadhsm_attribute *attributes,
                             size_t count, struct quadhsm_object **ret_object)
{
    Quadhsm__Decapsulate message = QUADHSM__DECAPSULATE__INIT;
    Quadhsm__Request request = MESSAGE_REQUEST(DECAPSULATE, decapsulate, &message);
    Quadhsm__ObjectRef ref = message_object_ref(key);
    Quadhsm__Mechanism how = message_mechanism(mechanism);

    error_clear();
    if (ciphertext_size > WRAPPED_SIZE_MAX) {
        return QUADHSM_ECIPHERTEXTSIZE;
    }
    message.key = &ref;
    message.mechanism = &how;
    message.ciphertext = message_bytes(ciphertext, ciphertext_size);
    request.min_revision = key->revision;
    return object_call_with(token, &request, OBJECT_FIELDS(message, &message.context_ticket),
                            attributes, count, ret_object);
}
