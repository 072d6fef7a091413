/* Wraps, unwraps and derives keys, and fetches those that were made to be handed out. */
#include <sodium.h>
#include <string.h>

#include "client/api/functions.h"
#include "client/api/object.h"
#include "client/api/token.h"
#include "client/cluster/handle.h"
#include "client/core/error.h"
#include "client/core/message.h"
#include "client/core/output.h"
#include "wire/frame.h"

int impl_quadhsm_wrap(struct quadhsm_token *token, const struct quadhsm_object *wrapping,
                      const struct quadhsm_mechanism *mechanism, const struct quadhsm_object *key,
                      void *out, size_t room, size_t *ret_size)
{
    Quadhsm__Wrap message = QUADHSM__WRAP__INIT;
    Quadhsm__Request request = MESSAGE_REQUEST(WRAP, wrap, &message);
    Quadhsm__ObjectRef wrapping_ref = message_object_ref(wrapping), ref = message_object_ref(key);
    Quadhsm__Mechanism how = message_mechanism(mechanism);
    struct output output = {.base = out, .room = room, .ret_size = ret_size};
    MESSAGE_SCOPED Quadhsm__Response *response = NULL;
    struct client_ticket context;
    enum qh_err err;

    error_clear();
    token_take_context(token, &context);
    message.wrapping = &wrapping_ref;
    message.key = &ref;
    message.mechanism = &how;
    message.context_ticket = message_bytes(context.ticket, context.ticket_size);
    if (room < WRAPPED_SIZE_MAX) {
        message.buffer_case = QUADHSM__WRAP__BUFFER_ROOM;
        message.room = (uint32_t)room;
    }
    request.min_revision = wrapping->revision > key->revision ? wrapping->revision : key->revision;
    err = token_call(token, &request, &response);
    sodium_memzero(&context, sizeof context);
    if (err == QH_OK) {
        err = output_copy(output_of(response), &output);
    }
    return error_public(err);
}

int impl_quadhsm_unwrap(struct quadhsm_token *token, const struct quadhsm_object *unwrapping,
                        const struct quadhsm_mechanism *mechanism, const void *wrapped,
                        size_t wrapped_size, const struct quadhsm_attribute *attributes,
                        size_t count, struct quadhsm_object **ret_object)
{
    Quadhsm__Unwrap message = QUADHSM__UNWRAP__INIT;
    Quadhsm__Request request = MESSAGE_REQUEST(UNWRAP, unwrap, &message);
    Quadhsm__ObjectRef ref = message_object_ref(unwrapping);
    Quadhsm__Mechanism how = message_mechanism(mechanism);

    error_clear();
    if (wrapped_size > WRAPPED_SIZE_MAX) {
        return QUADHSM_EWRAPPEDSIZE;
    }
    message.unwrapping = &ref;
    message.mechanism = &how;
    message.wrapped = message_bytes(wrapped, wrapped_size);
    request.min_revision = unwrapping->revision;
    return object_call_with(token, &request, OBJECT_FIELDS(message, &message.context_ticket),
                            attributes, count, ret_object);
}

int impl_quadhsm_derive(struct quadhsm_token *token, const struct quadhsm_object *base,
                        const struct quadhsm_mechanism *mechanism,
                        const struct quadhsm_attribute *attributes, size_t count,
                        struct quadhsm_object **ret_object)
{
    Quadhsm__Derive message = QUADHSM__DERIVE__INIT;
    Quadhsm__Request request = MESSAGE_REQUEST(DERIVE, derive, &message);
    Quadhsm__ObjectRef ref = message_object_ref(base), salt;
    Quadhsm__Mechanism how = message_mechanism(mechanism);

    if (mechanism->hkdf_salt_key != NULL) {
        salt = message_object_ref(mechanism->hkdf_salt_key);
        how.salt_key = &salt;
    }
    message.base_key = &ref;
    message.mechanism = &how;
    request.min_revision = base->revision;
    return object_call_with(token, &request, OBJECT_FIELDS(message, &message.context_ticket),
                            attributes, count, ret_object);
}

static QH_RESULT take(const Quadhsm__Response *response, const struct output *output,
                      struct quadhsm_object **ret_object)
{
    const Quadhsm__HandedOut *answer = response->handed_out;
    enum qh_err err;

    if (response->result_case != QUADHSM__RESPONSE__RESULT_HANDED_OUT) {
        err = output_copy(output_of(response), output);
        return err == QH_EROOM ? err : QH_EMALFORMED;
    }
    if (answer->object == NULL || answer->value.len == 0 || answer->value.len > output->room) {
        return QH_EMALFORMED;
    }
    err = ret_object != NULL ? message_to_object(answer->object, ret_object) : QH_OK;
    if (err == QH_OK) {
        memcpy(output->base, answer->value.data, answer->value.len);
        *output->ret_size = answer->value.len;
    }
    return err;
}

int impl_quadhsm_hand_out(struct quadhsm_token *token, const uint8_t id[QUADHSM_OBJECT_ID_SIZE],
                          void *out, size_t room, size_t *ret_size,
                          struct quadhsm_object **ret_object)
{
    Quadhsm__HandOut message = QUADHSM__HAND_OUT__INIT;
    Quadhsm__Request request = MESSAGE_REQUEST(HAND_OUT, hand_out, &message);
    Quadhsm__ObjectRef key = QUADHSM__OBJECT_REF__INIT;
    MESSAGE_SCOPED Quadhsm__Response *response = NULL;
    enum qh_err err;

    error_clear();
    key.id = message_bytes(id, OBJECT_ID_SIZE);
    message.key = &key;
    message.room = room < UINT32_MAX ? (uint32_t)room : UINT32_MAX;
    request.min_revision = atomic_load(&token_handle(token)->objects_revision);
    err = token_call(token, &request, &response);
    if (err == QH_OK) {
        err = take(response, &(struct output){.base = out, .room = room, .ret_size = ret_size},
                   ret_object);
    }
    return error_public(err);
}
