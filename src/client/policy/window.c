/* Sizes the window of a queue. */
#include "client/policy/window.h"

#include "base/assert.h"
#include "base/number.h"

bool window_is_open(const struct window *window)
{
    return window->in_flight < WINDOW_MIN + window->extra;
}

bool window_send(struct window *window, size_t count)
{
    window->in_flight += count;
    return 2u * window->in_flight >= WINDOW_MIN + window->extra;
}

/* Each call moves the window by half a call, so a whole window of calls moves it by half. */
void window_end(struct window *window, const struct window_sample *sample)
{
    bool late = (double)sample->latency_ms > 2.0 * sample->round_trip_ms + WINDOW_DELAY_MS;
    size_t step = (sample->count + 1u) / 2u;

    QH_ASSERT(window->in_flight >= sample->count);
    window->in_flight -= sample->count;
    window->failing = !sample->answered;
    if (sample->answered || sample->latency_ms > window->latency_ms) {
        window->latency_ms = sample->latency_ms;
    }
    if (late || sample->refused || !sample->answered) {
        window->extra -= number_min(window->extra, step);
    } else if (sample->limited) {
        window->extra += step;
    }
}

/* A call with half of its time is always sent, because the last answer may be an exception. */
bool window_is_too_late(const struct window *window, uint64_t left_ms, unsigned limit_ms)
{
    return left_ms < 2u * window->latency_ms && left_ms < limit_ms / 2u;
}
