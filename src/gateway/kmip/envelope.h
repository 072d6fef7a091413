/* One request message and its response: the headers, and the batch between them. It knows no
 * connection. Thread: one at a time. */
#ifndef QH_GATEWAY_KMIP_ENVELOPE_H
#define QH_GATEWAY_KMIP_ENVELOPE_H

#include "gateway/kmip/item.h"

#define ENVELOPE_REQUEST_SIZE_MAX 1048576u
#define ENVELOPE_RESPONSE_SIZE_MAX 2097152u
#define ENVELOPE_ITEMS_MAX SCHEMA_REPEATS_MAX

struct envelope_result {
    const char *operation; /* static */
    enum fault_reason reason;
};

/* A zeroed struct is ready for a request. Owns: envelope_clear(). */
struct envelope {
    struct ttlv_writer response; /* if it has failed, there is no answer */
    unsigned count;              /* of answered items */
    struct envelope_result results[ENVELOPE_ITEMS_MAX];
    struct fault fault;       /* of the last item that has failed */
    const _Atomic bool *gone; /* if this becomes true, a batch ends early; may be NULL */
    uint64_t revision;        /* see item.h */
    /* The rest is private. */
    bool begun, exact_version, goes_on;
    unsigned version;
    size_t size_max;
    struct bytes rest;
    struct ttlv_writer items;
    struct item_placeholder placeholder;
    char reference[QUADHSM_REFERENCE_SIZE_MAX + 1];
};

/* Serve @request, which is one whole message and must stay until the response is written. Calls of
 * the library block. Returns true if the response is complete. With @may_pause it returns false if
 * the login of @token has ended. Call it again with a new login, or call envelope_refuse(), and the
 * items that were served are not repeated. */
bool envelope_serve(struct envelope *envelope, struct bytes request, struct quadhsm_token *token,
                    bool may_pause);
/* Complete the response with @fault for the next item. @request may be the beginning of a message,
 * or no message at all. This does not call the library. */
void envelope_refuse(struct envelope *envelope, struct bytes request, const struct fault *fault);
/* Does an item of @request, which is one whole message, ask for a change? */
bool envelope_changes(struct bytes request);
void envelope_clear(struct envelope *envelope);

#endif
