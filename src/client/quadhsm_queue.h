/* Uses of keys that do not block, for programs with an event loop (doc/guides/event-loops.md).
 *
 * The program submits calls to a queue, polls the queue's descriptor, and collects the results.
 * Each submitted call gets exactly one result, in any order. One thread of the library serves all
 * calls of a queue. It sends waiting calls together, and treats nodes as blocking calls do.
 *
 * The functions report their own errors as those of quadhsm.h do. None waits for the network.
 *
 * Threads: any thread may submit, cancel and collect at any time.
 * Fork: a child can only close its parent's queue, and then open its own. */
#ifndef QUADHSM_QUEUE_H
#define QUADHSM_QUEUE_H

#include "quadhsm.h"

#ifdef __cplusplus
extern "C" {
#endif

#define QUADHSM_QUEUE_CAPACITY_MAX 65536
#define QUADHSM_CALL_TIMEOUT_MAX_MS 600000

struct quadhsm_queue;

/* Open a queue for at most @capacity calls, from their submission until they are collected. A call
 * uses the login that @token has when the call is sent.
 * Errors: EINVAL (@capacity is 0 or too large), EUNSUPPORTED (quadhsm_forbid_threads()), ENOMEM,
 *   ESYSTEM.
 * Owns: release *ret_queue with quadhsm_queue_close(), before the token is closed. */
QUADHSM_API int quadhsm_queue_open(struct quadhsm_token *token, size_t capacity,
                                   struct quadhsm_queue **ret_queue);
/* Cancel all calls, and drop the results that are not collected. NULL is allowed. */
QUADHSM_API void quadhsm_queue_close(struct quadhsm_queue *queue);
/* A descriptor that is readable while results wait. It never changes. On Windows it is a socket.
 * Owns: the queue. Only poll it, and stop doing so before the queue is closed. */
QUADHSM_API int quadhsm_queue_fd(const struct quadhsm_queue *queue);

/* Set the fields that you do not need to zero. */
struct quadhsm_call {
    struct quadhsm_use use;           /* its name is NULL if there is @key */
    const struct quadhsm_object *key; /* NULL: the key is use.name */
    const char *reference;            /* for its audit event, as in quadhsm_set_reference() */
    unsigned timeout_ms; /* from the submission on; 0: the handle's deadline or timeout */
    bool want_receipt;
    void *user_data; /* comes back in the result */
};
/* Submit a call. After an error it gets no result. @ret_id may be NULL. An id is never 0, and a
 * queue gives it only once.
 * Errors: EBUSY (the queue is full; collect results), EINVAL, EDATASIZE, ESIGNATURESIZE, ELIMIT,
 *   ENOMEM, ESYSTEM.
 * Owns: the library copies all that @call points to, except @user_data. */
QUADHSM_API int quadhsm_submit(struct quadhsm_queue *queue, const struct quadhsm_call *call,
                               uint64_t *ret_id);
/* Give a call the result ECANCELED at once. A node may still use the key for it.
 * Errors: ENOTFOUND (the call has its result already), EINVAL, ESYSTEM. */
QUADHSM_API int quadhsm_cancel(struct quadhsm_queue *queue, uint64_t id);

/* Only the library allocates this, and later releases may append fields. */
struct quadhsm_result {
    uint64_t id;
    void *user_data;
    int error;                /* that of the blocking call, or ECANCELED */
    const char *detail;       /* as quadhsm_error_detail(); never NULL */
    unsigned retry_after_ms;  /* as quadhsm_error_retry_after_ms() */
    const char *node;         /* that has answered, or "" */
    const void *out;          /* the signature, ciphertext or plaintext, with used.size bytes */
    struct quadhsm_used used; /* for a call with @key, only its size */
    const void *receipt;      /* NULL if there is none */
    size_t receipt_size;
};
/* Take up to @room results. *ret_count is less than @room only if no result is left.
 * Errors: EINVAL, ESYSTEM (the queue gives no further results; close it).
 * Owns: release each result with quadhsm_result_free(). It may outlive the queue. */
QUADHSM_API int quadhsm_collect(struct quadhsm_queue *queue, struct quadhsm_result **results,
                                size_t room, size_t *ret_count);
/* Wipe and release a result. NULL is allowed. */
QUADHSM_API void quadhsm_result_free(struct quadhsm_result *result);

#ifdef __cplusplus
}
#endif

#endif
