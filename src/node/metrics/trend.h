/* Remembers how often keys were used in the last hours, and how long the uses took, with one point
 * per minute. The caller passes sums that only grow. Thread: one. */
#ifndef QH_NODE_TREND_H
#define QH_NODE_TREND_H

#include <stdbool.h>
#include <stdint.h>

#include "node/metrics/opcount.h"

#define TREND_STEP_MS 60000u
#define TREND_POINTS 360u

struct trend_point {
    unsigned ms; /* duration of the measurement; 0: no data, because the node did not run */
    uint64_t used, failed;
    uint64_t median_ns, p99_ns; /* 0: no key was used */
};

struct trend {
    uint64_t step;     /* the number of the current step, by the caller's clock */
    uint64_t noted_ms; /* the last call of trend_note() */
    struct opcount_uses before;
    struct trend_point points[TREND_POINTS]; /* step N is at N % TREND_POINTS */
};

/* Return true if a new step has begun, so that the caller must call trend_note(). @trend is all
 * zero at first. */
bool trend_is_due(const struct trend *trend, uint64_t now_ms);
void trend_note(struct trend *trend, uint64_t now_ms, const struct opcount_uses *sums);

/* Return the point that ended @age steps ago. @age is 0 to TREND_POINTS - 1. */
const struct trend_point *trend_point(const struct trend *trend, unsigned age);

/* Return the time within which the fraction @part (0 to 1) of all uses finished. The result is only
 * as precise as the histogram's buckets. */
uint64_t trend_within_ns(const struct histogram_total *durations, double part);

#endif
