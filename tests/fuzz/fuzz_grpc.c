/* Fuzzes a connection to the socket for Kubernetes: HTTP/2, gRPC, the messages and the key ids. The
 * first byte chooses the size of the pieces in which the rest arrives, after the preface. */
#include <nghttp2/nghttp2.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "gateway/kubernetes/grpc.h"
#include "gateway/kubernetes/key_id.h"
#include "proto/kms.pb-c.h"
#include "tests/fuzz/fuzz.h"
#include "wire/frame.h"

static const char *const paths[] = {"/a", "/b", NULL};

/* The answer is the request, or a refusal with the request's key id as its text. */
static void serve(struct grpc_call *call)
{
    ProtobufCMessage *message = NULL;
    uint32_t version;
    const char *id;

    QH_ASSERT(call->method < 2);
    QH_ASSERT(call->size <= GRPC_MESSAGE_SIZE_MAX);
    if (wire_unpack(&kms__decrypt_request__descriptor, (struct bytes){call->message, call->size},
                    &message) != QH_OK) {
        return;
    }
    id = ((const Kms__DecryptRequest *)message)->key_id;
    if (key_id_version(id, "k", &version)) {
        QH_ASSERT(strncmp(id, "k:", 2) == 0);
        QH_ASSERT(version > 0);
        QH_ASSERT(version == strtoul(id + 2, NULL, 10));
    } else {
        grpc_refuse(call, GRPC_INVALID_ARGUMENT, "%s", id);
    }
    wire_message_free(message);
}

/* Each call is answered one piece later, so that the peer can cancel it meanwhile. */
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    size_t piece = size > 0 ? data[0] + 1u : 1;
    struct grpc_call call;
    struct grpc *grpc;
    bool taken = false;

    QH_ASSERT(grpc_new(paths, 0, &grpc) == QH_OK);
    grpc_receive(
        grpc, (struct bytes){(const uint8_t *)NGHTTP2_CLIENT_MAGIC, NGHTTP2_CLIENT_MAGIC_LEN}, 0);
    for (size_t at = 1; (at < size || taken) && !grpc_has_ended(grpc); at += piece) {
        size_t pending;

        if (at < size) {
            grpc_receive(grpc, (struct bytes){data + at, piece < size - at ? piece : size - at},
                         at);
        }
        if (taken) {
            serve(&call);
            grpc_answer(grpc, &call, at);
        }
        taken = grpc_take(grpc, &call);
        pending = grpc_output(grpc).size;
        grpc_sent(grpc, pending < piece ? pending : piece);
        /* Only a call that waits for us lets a peer stay without a limit. */
        QH_ASSERT(grpc_is_busy(grpc) || grpc_deadline_ms(grpc) <= at + GRPC_IDLE_MS);
    }
    grpc_end(grpc);
    QH_ASSERT(grpc_has_ended(grpc));
    QH_ASSERT(!grpc_take(grpc, &call));
    grpc_free(grpc);
    return 0;
}
