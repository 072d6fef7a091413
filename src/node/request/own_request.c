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

QH_RESULT own_request_send(struct node *node, const Quadhsm__Request *message, own_request_cb done,
                           void *data)
{
    struct own_caller *own = malloc(sizeof *own);
    ProtobufCMessage *copy = NULL;
    struct request *request = NULL;

    if (own != NULL && wire_copy(&message->base, &copy) == QH_OK) {
        own->caller = (struct caller){.node = node,
                                      .principal.origin = REQUEST_FROM_CONTROL,
                                      .resume = request_resume_on_control,
                                      .deliver = deliver};
        own->done = done;
        own->data = data;
        request = request_new(&own->caller, (Quadhsm__Request *)copy);
    }
    if (request == NULL) {
        wire_message_free(copy);
        free(own);
        return QH_ENOMEM;
    }
    request_submit(request);
    return QH_OK;
}
