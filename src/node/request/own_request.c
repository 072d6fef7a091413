/* The front end for the node's requests to itself. Each request has a caller of its own. */
#include "node/request/own_request.h"

#include <stdlib.h>

#include "wire/frame.h"

struct own_caller {
    struct caller caller; /* first, so that request->caller points to the whole */
    own_request_cb done;
    void *data;
};

static void finish(struct request *request)
{
    struct own_caller *own = (struct own_caller *)request->caller;
    const Quadhsm__Response *response = request->response;

    own->done(own->data, response != NULL ? (enum qh_err)response->error : QH_ENOMEM,
              response != NULL ? response->detail : "");
    request_free(request);
    free(own);
}

static void deliver(struct request *request)
{
    request_return(request, finish);
}

static Quadhsm__Request *copy_of(const Quadhsm__Request *message)
{
    ProtobufCMessage *copy = NULL;
    uint8_t *frame;
    size_t size;
    enum qh_err err = wire_pack(&message->base, &frame, &size);

    if (err == QH_OK) {
        struct bytes body = {frame + FRAME_HEADER_SIZE, size - FRAME_HEADER_SIZE};

        err = wire_unpack(&quadhsm__request__descriptor, body, &copy);
        wire_free(frame, size);
    }
    return err == QH_OK ? (Quadhsm__Request *)copy : NULL;
}

QH_RESULT own_request_send(struct node *node, const Quadhsm__Request *message, own_request_cb done,
                           void *data)
{
    struct own_caller *own = malloc(sizeof *own);
    Quadhsm__Request *copy = copy_of(message);
    struct request *request = NULL;

    if (own != NULL && copy != NULL) {
        own->caller = (struct caller){.node = node,
                                      .principal.origin = REQUEST_FROM_CONTROL,
                                      .resume = request_resume_on_control,
                                      .deliver = deliver};
        own->done = done;
        own->data = data;
        request = request_new(&own->caller, copy);
    }
    if (request == NULL) {
        wire_message_free((ProtobufCMessage *)copy);
        free(own);
        return QH_ENOMEM;
    }
    request_submit(request);
    return QH_OK;
}
