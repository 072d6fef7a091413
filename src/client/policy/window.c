/* Sizes the window of a queue. */
#include "client/policy/window.h"

#include "base/assert.h"
#include "base/number.h"
#include "client/policy/hedge.h"

static size_t weight_of(size_t count, size_t size)
{
    return count + size / WINDOW_CALL_SIZE;
}

bool window_is_open(const struct window *window)
{
    return window->weight < window->weight_max;
}

bool window_fits(const struct window *window, size_t count, size_t size)
{
    return 2u * weight_of(count, size) <= window->weight_max;
}

void window_send(struct window *window, struct window_sample *sample)
{
    window->weight += weight_of(sample->count, sample->size);
    sample->limited = 2u * window->weight >= window->weight_max;
}

/* TCP needs further round trips for much data, on a new connection or after a loss. More requests
 * on more connections are then no harm. */
static size_t goal_after(const struct window *window, const struct window_sample *sample)
{
    const size_t round_trips = sample->size / HEDGE_WINDOW_SIZE;
    const double delay_ms =
        (double)sample->latency_ms - 2.0 * sample->round_trip_ms - WINDOW_DELAY_MS;

    if (delay_ms > 0.0 && sample->latency_ms >= sample->limit_ms / 2u) {
        return WINDOW_MIN;
    }
    if (sample->refused || !sample->answered) {
        return number_min(window->weight_max, WINDOW_USUAL);
    }
    if (delay_ms > (double)round_trips * sample->round_trip_ms) {
        return WINDOW_USUAL;
    }
    return sample->limited ? SIZE_MAX : number_max(window->weight_max, WINDOW_USUAL);
}

/* A request moves the window by half its weight, so a whole window of them moves it by half. */
void window_end(struct window *window, const struct window_sample *sample)
{
    const size_t weight = weight_of(sample->count, sample->size), step = (weight + 1u) / 2u;
    const size_t goal = goal_after(window, sample);

    QH_ASSERT(window->weight >= weight);
    window->weight -= weight;
    window->failing = !sample->answered && !sample->refused;
    if (sample->answered || sample->latency_ms > window->latency_ms) {
        window->latency_ms = sample->latency_ms;
    }
    if (goal > window->weight_max) {
        window->weight_max += number_min(step, goal - window->weight_max);
    } else {
        window->weight_max -= number_min(step, window->weight_max - goal);
    }
}

/* A call with half of its time is always sent, because the last answer may be an exception. */
bool window_is_too_late(const struct window *window, uint64_t left_ms, unsigned limit_ms)
{
    return left_ms < 2u * window->latency_ms && left_ms < limit_ms / 2u;
}
