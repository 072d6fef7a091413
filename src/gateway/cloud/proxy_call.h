/* One request of a cloud to its external key store, while an operation works on it.
 *
 * A call keeps its first failure, so an operation can read all fields and then check once.
 * Thread: one at a time. */
#ifndef QH_GATEWAY_CLOUD_PROXY_CALL_H
#define QH_GATEWAY_CLOUD_PROXY_CALL_H

#include <jansson.h>

#include "gateway/core/logins.h"
#include "gateway/core/wipe.h"
#include "wire/detail.h"

#define PROXY_CALL_MESSAGE_ROOM 512u /* AWS takes no longer message */
#define PROXY_CALL_BLOCKS_MAX 16u

/* Each cloud has its own status and name for these. */
enum proxy_fault {
    PROXY_NO_FAULT,
    PROXY_INVALID,
    PROXY_TOO_LARGE,
    PROXY_PATH,
    PROXY_METHOD,
    PROXY_STRANGER,
    PROXY_DENIED,
    PROXY_NO_KEY,
    PROXY_KEY_STATE,
    PROXY_KEY_USAGE,
    PROXY_CIPHERTEXT,
    PROXY_THROTTLED,
    PROXY_UNAVAILABLE,
    PROXY_CRASHES, /* The request seems to crash nodes, so the cloud must not repeat it. */
    PROXY_INTERNAL,
    PROXY_FAULTS
};

struct proxy_call;

struct proxy_operation {
    const char *name; /* the last part of the path, and the label of metrics */
    bool has_key;
    void (*run)(struct proxy_call *call); /* in a worker */
};

/* A zeroed struct is ready. */
struct proxy_call {
    const struct gateway *gateway;
    const struct login *login;
    /* What the path says. */
    const struct proxy_operation *operation;
    struct bytes prefix; /* empty, or a slash and the partition; the message owns it */
    char key[QUADHSM_NAME_SIZE_MAX + 1];
    uint32_t version; /* 0: the path names none */

    json_t *input, *output; /* objects; the call owns them */
    char reference[QUADHSM_REFERENCE_SIZE_MAX + 1];
    enum proxy_fault fault;
    int err; /* of the library, or 0 if the gateway itself has refused */
    enum detail_reason err_reason;
    char message[PROXY_CALL_MESSAGE_ROOM];
    char cause[PROXY_CALL_MESSAGE_ROOM]; /* for the log only, because it names nodes */
    void *blocks[PROXY_CALL_BLOCKS_MAX];
    unsigned block_count;
};

/* These return false, for the caller to return in turn. */
bool proxy_call_fail(struct proxy_call *call, enum proxy_fault fault, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
bool proxy_call_fail_with(struct proxy_call *call, int err, const char *detail);
bool proxy_call_fail_login(struct proxy_call *call, int err, const char *detail);
/* Fail unless @err, the result of this thread's last call of the library, is 0. */
bool proxy_call_check(struct proxy_call *call, int err);

/* Set the call's input. */
bool proxy_call_parse(struct proxy_call *call, struct bytes body);
/* A member that is null counts as missing. */
bool proxy_call_has(const json_t *object, const char *name);
/* A required string. Returns "" after a failure. */
const char *proxy_call_text(struct proxy_call *call, const json_t *object, const char *name);
/* Put the cloud's id of the request into the audit events of this thread's calls. It is the member
 * @id of the required object @name. Returns false if the call has failed. */
bool proxy_call_refer(struct proxy_call *call, const char *name, const char *id);
/* A required member of the input in Base64, which with @url has the alphabet of URLs and needs no
 * padding. The call owns the bytes. They are empty after a failure. */
struct bytes proxy_call_bytes(struct proxy_call *call, const char *name, bool url);
/* Memory that the call owns, or NULL if the call has failed. */
uint8_t *proxy_call_room(struct proxy_call *call, size_t size);

/* Set the output, which the call takes. NULL is a failed allocation. */
void proxy_call_answer(struct proxy_call *call, json_t *output);
/* Add a member in Base64 to the output. */
void proxy_call_put(struct proxy_call *call, const char *name, struct bytes data, bool url);

/* Wipe and release the JSON and the memory. */
void proxy_call_release(struct proxy_call *call);

#endif
