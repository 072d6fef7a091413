/* Fetches a key that was made to be handed out. */
#include <string.h>

#include "client/api/functions.h"
#include "client/api/latest.h"
#include "client/api/token.h"
#include "client/cluster/handle.h"
#include "client/core/error.h"
#include "client/core/message.h"
#include "client/core/output.h"
#include "wire/frame.h"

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
    err = latest_call_if_absent(token, &request, &response);
    if (err == QH_OK) {
        err = take(response, &(struct output){.base = out, .room = room, .ret_size = ret_size},
                   ret_object);
    }
    return error_public(err);
}
