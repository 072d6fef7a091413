/* The rule of admission, and the estimate of costs. The queue itself is in backlog.c. */
#include "node/request/admission.h"

#include "base/number.h"

/* The average covers at least this much work and this many requests. */
#define WINDOW_US 500000.0
#define WINDOW_COUNT 16.0
/* The first use of a key also opens it. Imagined requests without cost keep the first estimates
 * low, because a low estimate can be corrected later, and a refusal cannot. */
#define PRIOR_COUNT 3.0
/* A time above both bounds comes from a pause of the machine, and not from its load. */
#define OUTLIER_US 100000u
#define OUTLIER_FACTOR 8u

static uint64_t short_wait_us(const struct admission_request *request)
{
    return 1000u * number_min(ADMISSION_SHORT_MS + request->refused_ms / ADMISSION_AGING,
                              ADMISSION_SHORT_MAX_MS);
}

bool admission_allows(const struct admission_request *request, const struct admission_queue *queue)
{
    uint64_t timeout_us = 1000u * request->timeout_ms;

    if (queue->idle) {
        return true;
    }
    if (!request->waits_in_queue && queue->ahead_us > short_wait_us(request)) {
        return false;
    }
    return queue->total_us <= timeout_us / 2u ||
           queue->ahead_us + queue->cost_us <= timeout_us * 3u / 4u;
}

uint32_t admission_retry_after_ms(const struct admission_queue *queue)
{
    return (uint32_t)number_min(number_max(queue->ahead_us / 1000u, 1), UINT32_MAX);
}

bool admission_is_urgent(const struct admission_request *request, uint64_t waited_ms,
                         const struct admission_queue *queue)
{
    uint64_t wait_us = 1000u * waited_ms + queue->ahead_us;

    return wait_us + queue->cost_us > 1000u * request->timeout_ms * 3u / 4u ||
           (!request->waits_in_queue && wait_us > short_wait_us(request));
}

bool admission_is_late(const struct admission_request *request, uint64_t waited_ms,
                       const struct admission_queue *queue)
{
    uint64_t timeout_us = 1000u * request->timeout_ms;

    if (queue->idle) {
        return false;
    }
    if (!request->waits_in_queue && queue->ahead_us / 1000u > ADMISSION_RESEND_MS) {
        return true;
    }
    return queue->total_us > timeout_us / 2u && 1000u * waited_ms + queue->ahead_us > timeout_us;
}

uint64_t admission_learn(struct admission_cost *cost, uint64_t took_us)
{
    uint64_t counted_us =
        number_min(took_us, number_max(OUTLIER_US, OUTLIER_FACTOR * cost->mean_us));

    if (cost->mean_us == 0) {
        cost->count = PRIOR_COUNT;
    }
    cost->sum_us += (double)counted_us;
    cost->count += 1.0;
    cost->mean_us = number_max((uint64_t)(cost->sum_us / cost->count), 1);
    if (cost->sum_us >= 2.0 * WINDOW_US && cost->count >= 2.0 * WINDOW_COUNT) {
        cost->sum_us /= 2.0;
        cost->count /= 2.0;
    }
    return counted_us;
}
