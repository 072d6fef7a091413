/* The library's copy of a submitted call. It borrows nothing from the application, so a call can be
 * canceled or expire while a request still carries it.
 * Thread: the submitting one makes it, and from then on it belongs to the queue's thread. */
#ifndef QH_CLIENT_QUEUE_PENDING_H
#define QH_CLIENT_QUEUE_PENDING_H

#include "base/err.h"
#include "base/limits.h"
#include "client/policy/strike.h"
#include "client/quadhsm_queue.h"
#include "client/queue/result.h"
#include "proto/quadhsm.pb-c.h"

#define PENDING_URGENT_MS 1000u /* nodes also treat a use with less time as urgent */

/* Only calls of one kind travel together or wait for each other. */
enum pending_kind {
    PENDING_SYMMETRIC,
    PENDING_PUBLIC_KEY,
    PENDING_URGENT,   /* public-key, with less than PENDING_URGENT_MS */
    PENDING_BULKY,    /* much data, or SLH-DSA */
    PENDING_SINGLE,   /* A node has handed it back for a request of its own. */
    PENDING_DOUBTED,  /* A majority must confirm a node's "no". */
    PENDING_DECLINED, /* It waits for a majority or a fresher node, and has made room. */
    PENDING_STRUCK,   /* A node has ended while it had the call's batch. */
    PENDING_KINDS
};

struct pending {
    struct pending *next;
    uint64_t id;
    Quadhsm__UseItem *item;
    size_t size;       /* of @item in a request, in bytes */
    uint64_t revision; /* that a node needs */
    unsigned limit_ms;
    bool has_deadline; /* The limit is shorter than the handle's timeout. */
    uint64_t end_ms;
    uint64_t queued_ms, waited_ms; /* when it entered its lane, and its time in all lanes */
    enum pending_kind kind;
    bool single;            /* It has been in PENDING_SINGLE. */
    struct strikes strikes; /* of a batch that it has left */
    struct result refusal;  /* in PENDING_DOUBTED: the result if no majority answers */
};

/* Check and copy @call, with this thread's ticket of quadhsm_login_context().
 * Errors: QH_EINVAL, QH_EDATASIZE, QH_ESIGNATURESIZE and a limit's, with a detail; QH_ENOMEM.
 * Owns: release *ret_pending with pending_free(), which wipes it. */
QH_RESULT pending_new(struct quadhsm_token *token, const struct quadhsm_call *call,
                      const uint8_t request_id[ONCE_ID_SIZE], struct pending **ret_pending);
void pending_free(struct pending *pending);

/* First in, first out. All zeros are an empty list. */
struct pending_list {
    struct pending *first, *last;
    size_t count;
};

void pending_push(struct pending_list *list, struct pending *pending);
struct pending *pending_pop(struct pending_list *list); /* NULL if the list is empty */
void pending_free_all(struct pending_list *list);

#endif
