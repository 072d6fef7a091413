/* Records the use of keys in the last hours. */
#include "node/metrics/trend.h"

bool trend_is_due(const struct trend *trend, uint64_t now_ms)
{
    return now_ms / TREND_STEP_MS != trend->step;
}

uint64_t trend_within_ns(const struct histogram_total *durations, double part)
{
    double wanted, before = 0, total = 0;

    for (unsigned i = 0; i <= HISTOGRAM_BOUNDS; i++) {
        total += (double)durations->counts[i];
    }
    wanted = part * total;
    for (unsigned i = 0; i < HISTOGRAM_BOUNDS; i++) {
        double here = (double)durations->counts[i];

        if (here > 0 && before + here >= wanted) {
            uint64_t low = i > 0 ? histogram_bounds_ns[i - 1] : 0;
            double share = (wanted - before) / here;

            return low + (uint64_t)(share * (double)(histogram_bounds_ns[i] - low));
        }
        before += here;
    }
    return total > 0 ? histogram_bounds_ns[HISTOGRAM_BOUNDS - 1] : 0;
}

static struct trend_point measure(const struct opcount_uses *before,
                                  const struct opcount_uses *sums, uint64_t ms)
{
    struct histogram_total durations;

    for (unsigned i = 0; i <= HISTOGRAM_BOUNDS; i++) {
        durations.counts[i] = sums->durations.counts[i] - before->durations.counts[i];
    }
    return (struct trend_point){.ms = (unsigned)ms,
                                .used = sums->used - before->used,
                                .failed = sums->failed - before->failed,
                                .median_ns = trend_within_ns(&durations, 0.5),
                                .p99_ns = trend_within_ns(&durations, 0.99)};
}

void trend_note(struct trend *trend, uint64_t now_ms, const struct opcount_uses *sums)
{
    uint64_t step = now_ms / TREND_STEP_MS;
    uint64_t missed = step - trend->step;

    /* If several steps have passed, the uses cannot be attributed to any of them. */
    if (missed == 1) {
        trend->points[trend->step % TREND_POINTS] =
            measure(&trend->before, sums, now_ms - trend->noted_ms);
    } else {
        for (uint64_t i = 0; i < missed && i < TREND_POINTS; i++) {
            trend->points[(trend->step + i) % TREND_POINTS] = (struct trend_point){0};
        }
    }
    trend->before = *sums;
    trend->noted_ms = now_ms;
    trend->step = step;
}

const struct trend_point *trend_point(const struct trend *trend, unsigned age)
{
    return &trend->points[(trend->step + TREND_POINTS - 1 - age) % TREND_POINTS];
}
