/* Adapts a window to the delay of the answers. */
#include "raft-glue/guard/window.h"

void window_init(struct window *window)
{
    *window = (struct window){.size = WINDOW_SIZE_FIRST, .idle_ms = UINT64_MAX};
}

bool window_has_room(struct window *window)
{
    bool full = window->unanswered >= window->size;

    window->was_full = window->was_full || full;
    return !full;
}

uint64_t window_message_size(const struct window *window)
{
    return window->size / WINDOW_MESSAGES;
}

void window_sent(struct window *window, uint64_t size, uint64_t position, uint64_t now_ms)
{
    window->unanswered += size;
    if (window->timed_position == 0) {
        window->timed_position = position;
        window->timed_ms = now_ms;
    }
}

static uint64_t clamp(uint64_t value, uint64_t low, uint64_t high)
{
    return value < low ? low : value > high ? high : value;
}

/* A window that was never full says nothing about the link, and keeps its size. The smallest window
 * measures the idle time anew, because the route may have become longer. */
static void adapt(struct window *window, uint64_t delay_ms)
{
    if (delay_ms < window->idle_ms || window->size == WINDOW_SIZE_MIN) {
        window->idle_ms = delay_ms;
    }
    if (window->was_full) {
        uint64_t size = window->size * (window->idle_ms + WINDOW_QUEUE_MS) / (delay_ms + 1);

        size = clamp(size, window->size / 2, window->size * 2);
        window->size = clamp(size, WINDOW_SIZE_MIN, WINDOW_SIZE_MAX);
    }
    window->was_full = false;
}

void window_answered(struct window *window, uint64_t size, uint64_t position, uint64_t now_ms)
{
    window->unanswered -= size < window->unanswered ? size : window->unanswered;
    if (window->timed_position != 0 && position >= window->timed_position) {
        window->timed_position = 0;
        adapt(window, now_ms - window->timed_ms);
    }
}

void window_forget(struct window *window)
{
    window->unanswered = 0;
    window->timed_position = 0;
}
