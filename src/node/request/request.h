/* A request on its way through the node.
 *
 * A front end (caller.h) makes the request and submits it. dispatch.c checks and authorizes it on
 * the caller's thread, and calls its handler there.
 *
 * A request belongs to the thread that runs it: its caller's thread, a worker, or the control
 * thread. request_run_on() hands it to another thread. request_answer() ends it on any of them, and
 * the caller then delivers @response. If the connection is closed meanwhile, the answer is
 * dropped, and a request that waits for a worker may be canceled. */
#ifndef QH_NODE_REQUEST_H
#define QH_NODE_REQUEST_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/queue.h>

#include "base/bytes.h"
#include "base/err.h"
#include "hsm/ticket.h"
#include "node/request/admission.h"
#include "node/request/caller.h"
#include "node/request/request_place.h"
#include "node/request/running.h"
#include "proto/quadhsm.pb-c.h"

/* The state of a request that waits for a worker. It belongs to lanes.c and backlog.c. */
struct request_queued {
    struct lane *lane;
    TAILQ_ENTRY(request) in_lane, in_flow;
    struct admission_request terms;
    uint64_t since_ms;
    unsigned class_index;
    uint32_t retry_after_ms; /* not 0: it is refused because of overload */
};

struct request {
    struct node *node;
    struct caller *caller; /* valid until the answer is delivered */
    Quadhsm__Request *message;
    Quadhsm__Response *response; /* wire_allocator's; handlers fill it */
    uint64_t deadline_ms;        /* clock_monotonic_ms() */
    uint64_t began_ns;           /* clock_monotonic_ns() */

    /* These fields begin as copies from the caller's principal. Authorization then sets @client,
     * and a handler that identifies a joiner sets @fingerprint. */
    enum request_origin origin;
    uint8_t fingerprint[FINGERPRINT_SIZE];
    uint8_t client[CLIENT_ID_SIZE];

    /* What a crash blames. dispatch.c sets it, and completes it after authorization. */
    struct crash_cause cause;

    /* Set by authorization. */
    char client_name[CLIENT_NAME_LENGTH_MAX + 1];
    bool admin, gateway;
    bool has_partition; /* the partition in @message exists, and the client may use it */
    char user_name[USER_NAME_LENGTH_MAX + 1]; /* of the login; "": the role's own PIN */
    struct ticket ticket;                     /* role HSM_ROLE_NONE: there is no ticket */
    bool rate_counted;                        /* against the partition's rule "operations" */
    /* Check that the caller still has these rights, inside view_enter() on any thread. NULL: the
     * request has needed none. */
    enum qh_err (*authorize_again)(const struct request *request, const char **ret_detail);

    /* For the confirmation of answers (node/confirmation.h). */
    Quadhsm__Basis basis;
    /* A handler sets this with a refusal that only sends the client to another node, because the
     * real one must not be given unconfirmed. The node then waits for as long as it may. */
    bool needs_majority;
    /* Returns true if the request will run again in place of the answer @err. */
    bool (*hold_back)(struct request *request, enum qh_err err);

    bool wrong_pin; /* a PIN, password or signature of a login was checked, and is wrong */
    bool gathers;   /* a worker does it faster together with similar requests */
    bool must_run;  /* a worker runs it even if its queue is full or nobody waits for the answer */
    /* Requests of one operation and size take a worker about equally long if they agree in this. */
    uint32_t cost_class;
    struct request_queued queued;
    /* The function that request_run_on() was given. */
    void (*run)(struct request *request);
    /* The handler's state. @state_free is called before the request is freed. */
    void *state;
    void (*state_free)(void *state);
    struct change *change; /* for change.c, while a change is in progress */
    /* The approval of officers that was used (approval/gate.h), for the audit trail. */
    bool approved;
    uint8_t approval_id[16];
    /* A keyed hash of the new PIN or password, which the handler has wiped from @message. */
    uint8_t new_pin_mac[32];
    char *details;  /* replaces the arguments in the audit event. Freed with the request */
    char *sentence; /* for the audit event (approval/sentence.h), or NULL. Freed with the request */
    char *officers; /* their names; NULL: none were needed. Freed with the request */
    struct used_keys *used_keys; /* for the audit trail (used_keys.h); NULL: none were noted */
    /* For a part of a stream (streams.h): the stream's serial number, and whether the usage log had
     * the stream's event before this part. */
    uint64_t stream;
    bool stream_recorded;
    /* The key that a Use by name has found. message->use->ref points here. */
    Quadhsm__ObjectRef named;
    uint8_t named_id[OBJECT_ID_SIZE];
    /* Only an item of a request with many uses has these (object/use_many.c). It borrows @message
     * from @whole. In place of a delivery, request_free() calls @report, which may end @whole. */
    struct request *whole;
    void (*report)(struct request *item);
    bool uncounted;       /* its answer goes neither into the metrics nor into the usage log */
    struct request *next; /* in the queue of a thread */
    bool answered;
    size_t size; /* of the frame that it came in, in bytes */
};

/* Answers an authorized request, at once or after request_run_on(). */
typedef void (*request_handler)(struct request *request);

/* ---- For front ends. */

/* Make a request with an empty response and the deadline that @message asks for.
 * Errors: NULL without memory; @message is then not taken.
 * Owns:   takes @message (of wire_allocator). */
struct request *request_new(struct caller *caller, Quadhsm__Request *message);
/* Process the request until it is answered, which can be before this function returns.
 * Thread: the caller's. */
void request_submit(struct request *request);

/* Call request->run, on the thread that the request was posted to. A service thread calls
 * request_run(), which also chooses the memory for keys. */
void request_step(struct request *request);
void request_run(struct request *request);

/* Only for the caller's deliver(), and for a request that was never submitted. */
void request_free(struct request *request);

/* Hand an answered request to its caller's thread, which calls @run later. */
void request_return(struct request *request, void (*run)(struct request *request));
/* The function resume() of a caller whose thread is the control thread. */
bool request_resume_on_control(struct request *request);

/* ---- For handlers. */

/* Hand the request to another kind of thread, which calls @run later. If the queue is full, the
 * request is answered with QH_EBUSY. */
void request_run_on(struct request *request, enum request_place place,
                    void (*run)(struct request *request));

/* Call these before and after work that is slow by nature. The deadline is extended by the time
 * that the client allows for such work. After the work, the rest of that time is taken back, so
 * that the request does not wait longer than others for a missing majority. */
void request_begin_work(struct request *request);
void request_end_work(struct request *request);

/* End the request. Call this exactly once. If @err is QH_OK, the response is sent as it was filled
 * in, otherwise only the error and @detail. @detail says what the user can do, or is NULL. It is
 * copied. */
void request_answer(struct request *request, enum qh_err err, const char *detail);

/* Call this before a step that cannot be repeated, such as taking a PIN out of the message. The
 * request then never runs again. */
static inline void request_forbid_repeat(struct request *request)
{
    request->hold_back = NULL;
}

/* Drop all that authorization and a handler have put into the request, so that it can run again.
 * Errors: QH_ENOMEM; nothing is dropped then. */
QH_RESULT request_rewind(struct request *request);

/* Set the detail of the coming error. It stays unless request_answer() gets another one, or drops
 * a result. Without memory the response keeps its detail. */
void request_explain(const struct request *request, const char *detail);

/* Replace the answer by an error, and drop the response that was filled in. Only for node->record
 * and the code that it hands the request to. */
void request_withhold(struct request *request, enum qh_err err, const char *detail);

/* Pass an answered request to its caller. Also only for node->record. */
void request_deliver(struct request *request);

/* Replace the response by an empty one. Errors: QH_ENOMEM; the old response then stays. */
QH_RESULT request_reset_response(struct request *request);

/* Begin an answer: an empty message of the type that @result has in the protocol, put into
 * @response, which owns it. Returns the message, or NULL without memory. */
void *request_result(Quadhsm__Response *response, Quadhsm__Response__ResultCase result);
/* The same for a result whose first list gets room for @room items. */
void *request_result_list(Quadhsm__Response *response, Quadhsm__Response__ResultCase result,
                          size_t room);
/* Append a copy of @text, or a new message, to a short list of a message. @list is the address of
 * the list's field. Without memory these return false and NULL. */
bool request_append_text(char ***list, size_t *count, const char *text);
void *request_append_message(void *list, size_t *count, const ProtobufCMessageDescriptor *type);
/* Make the answer an Output with room for @room bytes. The caller sets their number.
 * Errors: QH_ENOMEM. */
QH_RESULT request_output(struct request *request, size_t room, Quadhsm__Output **ret_output);

/* Call @fill inside view_enter(), and end the request with its result. */
void request_answer_from_view(struct request *request,
                              enum qh_err (*fill)(struct request *request));

/* Make request->state of @size zero bytes, in place of any earlier state. NULL without memory. */
void *request_state_new(struct request *request, size_t size, void (*state_free)(void *state));

/* Send a line of progress to the caller, if it wants any. This does not end the request.
 * Control thread. */
void request_progress(struct request *request, const char *what);

#endif
