/* Decides whether a node takes on a request, or refuses it because of overload. Pure functions.
 *
 * A client that waits in the queue is admitted if its request is expected to end within three
 * quarters of its time. The last quarter is for errors of the estimate. It is always admitted while
 * all pending work takes at most half of its time.
 *
 * A client of an earlier release sends a request to further nodes after 250 ms to 1 s. A long queue
 * would multiply its load, so it gets a short one, and waits in its own pauses between retries. The
 * longer its call has been refused, the longer a queue it may join. Otherwise the callers that were
 * just served would take each free place, and the others would time out. */
#ifndef QH_NODE_REQUEST_ADMISSION_H
#define QH_NODE_REQUEST_ADMISSION_H

#include <stdbool.h>
#include <stdint.h>

/* For clients that do not wait in the queue. */
#define ADMISSION_SHORT_MS 150u     /* the longest wait of a new call */
#define ADMISSION_SHORT_MAX_MS 600u /* the same for a call that has been refused for long */
#define ADMISSION_AGING 16u         /* so many ms of refusals add 1 ms */
#define ADMISSION_RESEND_MS 1000u   /* after this time the client has sent the request again */

struct admission_request {
    uint64_t timeout_ms; /* the time that it has left when it arrives */
    bool waits_in_queue;
    uint64_t refused_ms; /* since this node first refused the same call; 0: it has not */
};

/* The queue as one request finds it. With a single first-in first-out queue, @ahead_us and
 * @total_us are both the cost of the pending requests, divided by the number of workers. */
struct admission_queue {
    bool idle;         /* a worker is free, or the request is among the next to get one */
    uint64_t ahead_us; /* the expected time until a worker begins the request */
    uint64_t total_us; /* the time that the workers need for all pending requests */
    uint64_t cost_us;  /* of the request itself */
};

bool admission_allows(const struct admission_request *request, const struct admission_queue *queue);
/* Response.retry_after_ms for a refused request. It is at least 1. */
uint32_t admission_retry_after_ms(const struct admission_queue *queue);

/* These judge an admitted request that has waited for @waited_ms. No later request may overtake one
 * that is urgent. One that is late was admitted by too low an estimate, and is refused now. */
bool admission_is_urgent(const struct admission_request *request, uint64_t waited_ms,
                         const struct admission_queue *queue);
bool admission_is_late(const struct admission_request *request, uint64_t waited_ms,
                       const struct admission_queue *queue);

/* The moving average of the wall-clock time that similar requests take. Begin with zeros. */
struct admission_cost {
    uint64_t mean_us; /* 0: nothing was measured */
    double sum_us, count;
};

/* Returns the part of @took_us that counts as work. The rest was a pause of the machine. */
uint64_t admission_learn(struct admission_cost *cost, uint64_t took_us);

#endif
