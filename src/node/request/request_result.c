/* Makes the results of responses, and the state of handlers. */
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "node/request/request.h"
#include "node/view/view.h"
#include "wire/frame.h"

void *request_result(Quadhsm__Response *response, Quadhsm__Response__ResultCase result)
{
    const ProtobufCFieldDescriptor *field =
        protobuf_c_message_descriptor_get_field(&quadhsm__response__descriptor, (unsigned)result);
    ProtobufCMessage *message;

    QH_ASSERT(response->result_case == QUADHSM__RESPONSE__RESULT__NOT_SET);
    QH_ASSERT(field != NULL && field->type == PROTOBUF_C_TYPE_MESSAGE);
    message = wire_message_new(field->descriptor);
    if (message == NULL) {
        return NULL;
    }
    response->result_case = result;
    /* All results are pointers to messages, and share one union in the response. */
    memcpy((uint8_t *)response + field->offset, &message, sizeof message);
    return message;
}

QH_RESULT request_output(struct request *request, size_t room, Quadhsm__Output **ret_output)
{
    Quadhsm__Output *output = request_result(request->response, QUADHSM__RESPONSE__RESULT_OUTPUT);

    if (output == NULL) {
        return QH_ENOMEM;
    }
    if (room > 0) {
        output->data.data = wire_zalloc(room);
        if (output->data.data == NULL) {
            return QH_ENOMEM;
        }
    }
    *ret_output = output;
    return QH_OK;
}

void request_answer_from_view(struct request *request, enum qh_err (*fill)(struct request *request),
                              const char *detail)
{
    enum qh_err err;

    view_enter();
    err = fill(request);
    view_leave();
    request_answer(request, err, err == QH_OK ? NULL : detail);
}

void *request_state_new(struct request *request, size_t size, void (*state_free)(void *state))
{
    void *state = calloc(1, size);

    if (state != NULL) {
        if (request->state_free != NULL) {
            request->state_free(request->state);
        }
        request->state = state;
        request->state_free = state_free;
    }
    return state;
}
