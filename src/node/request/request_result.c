/* Makes the results of responses, and the state of handlers. */
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "node/request/request.h"
#include "node/view/view.h"
#include "wire/frame.h"
#include "wire/detail.h"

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

void *request_result_list(Quadhsm__Response *response, Quadhsm__Response__ResultCase result,
                          size_t room)
{
    ProtobufCMessage *message = request_result(response, result);
    void *items = message != NULL ? wire_zalloc((room + 1) * sizeof(void *)) : NULL;
    const ProtobufCFieldDescriptor *field;

    if (items == NULL) {
        return NULL;
    }
    for (field = message->descriptor->fields; field->label != PROTOBUF_C_LABEL_REPEATED; field++) {
    }
    memcpy((uint8_t *)message + field->offset, &items, sizeof items);
    return message;
}

/* Takes @item, which is one block of wire_allocator, or NULL. */
static void *append(void *list, size_t *count, void *item)
{
    void **items = item != NULL ? wire_zalloc((*count + 1) * sizeof *items) : NULL;
    void *old;

    if (items == NULL) {
        wire_allocator.free(wire_allocator.allocator_data, item);
        return NULL;
    }
    memcpy(&old, list, sizeof old);
    if (*count > 0) {
        memcpy(items, old, *count * sizeof *items);
    }
    wire_allocator.free(wire_allocator.allocator_data, old);
    memcpy(&items[(*count)++], &item, sizeof item);
    memcpy(list, &items, sizeof items);
    return item;
}

bool request_append_text(char ***list, size_t *count, const char *text)
{
    return append(list, count, wire_string(text)) != NULL;
}

void *request_append_message(void *list, size_t *count, const ProtobufCMessageDescriptor *type)
{
    return append(list, count, wire_message_new(type));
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

void request_explain(const struct request *request, const char *detail)
{
    char *copy = request->response != NULL ? wire_string(detail) : NULL;

    if (copy != NULL) {
        request->response->detail = copy;
        request->response->reason = detail_marked_reason(detail);
    }
}

void request_answer_from_view(struct request *request, enum qh_err (*fill)(struct request *request))
{
    enum qh_err err;

    view_enter();
    err = fill(request);
    view_leave();
    request_answer(request, err,
                   err == QH_ENOMEM ? "the node is out of memory: ask another one" : NULL);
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
