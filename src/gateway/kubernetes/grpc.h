/* The server's side of one gRPC connection with unary calls (doc/PROTOCOL-HTTP2.md of grpc/grpc).
 * It turns received bytes into calls, and answers into bytes to send. It refuses calls that are not
 * valid gRPC itself. It does no I/O and reads no clock.
 *
 * Messages are never copied into the buffers of nghttp2, and this module wipes its own.
 * Thread: one for each connection. */
#ifndef QH_GATEWAY_KUBERNETES_GRPC_H
#define QH_GATEWAY_KUBERNETES_GRPC_H

#include "base/bytes.h"
#include "base/err.h"

#define GRPC_MESSAGE_SIZE_MAX 4096u /* bytes of a request or an answer */
#define GRPC_HEADERS_SIZE_MAX 8192u /* bytes of a call's headers; each counts 32 bytes more */
#define GRPC_STREAMS_MAX 32u        /* calls of a connection at the same time */
#define GRPC_TRANSFER_MS 10000u     /* for the preface, for a request, and to take an answer */
#define GRPC_IDLE_MS 300000u        /* without a call */
#define GRPC_TEXT_ROOM 400u

/* The numbers are those of gRPC. */
enum grpc_status {
    GRPC_OK = 0,
    GRPC_INVALID_ARGUMENT = 3,
    GRPC_NOT_FOUND = 5,
    GRPC_PERMISSION_DENIED = 7,
    GRPC_RESOURCE_EXHAUSTED = 8,
    GRPC_FAILED_PRECONDITION = 9,
    GRPC_UNIMPLEMENTED = 12,
    GRPC_INTERNAL = 13,
    GRPC_UNAVAILABLE = 14,
};

/* A request, and later its answer. It has no pointers, so it may outlive its connection. Its owner
 * wipes it. */
struct grpc_call {
    int32_t stream;
    unsigned method; /* an index of the paths of grpc_new() */
    uint8_t message[GRPC_MESSAGE_SIZE_MAX];
    size_t size;
    enum grpc_status status;
    char text[GRPC_TEXT_ROOM]; /* why the status is not GRPC_OK */
};

struct grpc;

/* @paths, such as "/package.Service/Method", end with NULL and are borrowed.
 * Errors: QH_ENOMEM. Owns: grpc_free(), which accepts NULL. */
QH_RESULT grpc_new(const char *const *paths, uint64_t now_ms, struct grpc **ret_grpc);
void grpc_free(struct grpc *grpc);

void grpc_receive(struct grpc *grpc, struct bytes input, uint64_t now_ms);

/* Take the oldest complete request that the peer has not cancelled. Returns false if there is none.
 */
bool grpc_take(struct grpc *grpc, struct grpc_call *ret_call);
/* Make @call an answer without a message. */
void grpc_refuse(struct grpc_call *call, enum grpc_status status, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* Answer a call of grpc_take(). The answer is dropped if the peer has cancelled the call. */
void grpc_answer(struct grpc *grpc, const struct grpc_call *call, uint64_t now_ms);

/* Return the bytes to send. They are valid until the next call of a function of this module. */
struct bytes grpc_output(struct grpc *grpc);
void grpc_sent(struct grpc *grpc, size_t size);

/* The time at which the peer has been too slow or idle for too long, or UINT64_MAX. */
uint64_t grpc_deadline_ms(const struct grpc *grpc);
/* Does a complete request wait for its answer? */
bool grpc_is_busy(const struct grpc *grpc);
/* Tell the peer that the connection ends. */
void grpc_end(struct grpc *grpc);
/* Returns true after a fault of the peer, or grpc_end(). Send the last output if the peer takes it
 * at once, and close the connection. */
bool grpc_has_ended(const struct grpc *grpc);

#endif
