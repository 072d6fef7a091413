/* Adapts the window to the time of the flights, and estimates how long the queue takes. */
#include "raft-glue/log/admit.h"

#include <string.h>

#include "base/assert.h"
#include "base/number.h"

void admit_init(struct admit *admit, uint64_t window_size_min)
{
    *admit = (struct admit){.window_size = ADMIT_WINDOW_SIZE_FIRST,
                            .window_size_min = window_size_min,
                            .base_ms = UINT64_MAX};
}

/* ---- the rate ---- */

static void begin_period(struct admit *admit, uint64_t now_ms)
{
    admit->period.begun_ms = now_ms;
    admit->period.size = 0;
    admit->period.window_size = admit->window_size;
}

static void forget_rates(struct admit *admit, uint64_t now_ms)
{
    memset(admit->rates, 0, sizeof admit->rates);
    begin_period(admit, now_ms);
}

static void measure_rate(struct admit *admit, uint64_t size, uint64_t now_ms)
{
    uint64_t length_ms = now_ms - admit->period.begun_ms;

    /* A period with a pause would show too low a rate. */
    if (admit->period.begun_ms < admit->pause_until_ms) {
        begin_period(admit, now_ms);
        return;
    }
    admit->period.size += size;
    if (length_ms < ADMIT_PERIOD_MS) {
        return;
    }
    /* The window was the limit, so the rate says nothing about the line. */
    if (admit->window_size >= 2 * admit->period.window_size) {
        forget_rates(admit, now_ms);
        return;
    }
    memmove(admit->rates + 1, admit->rates, sizeof admit->rates - sizeof admit->rates[0]);
    admit->rates[0] = admit->period.size * 1000 / length_ms + 1;
    begin_period(admit, now_ms);
}

static uint64_t best_rate(const struct admit *admit)
{
    uint64_t rate = 0;

    for (unsigned i = 0; i < ADMIT_PERIODS; i++) {
        rate = number_max(rate, admit->rates[i]);
    }
    return rate;
}

void admit_set_full(struct admit *admit, bool full, uint64_t now_ms)
{
    if (full && !admit->full) {
        forget_rates(admit, now_ms);
    }
    admit->full = full;
}

/* ---- the window ---- */

/* The line may have changed while it was idle. */
static uint64_t present_window_size(const struct admit *admit, uint64_t now_ms)
{
    bool idle = admit->flight_size == 0 && now_ms >= admit->moved_ms + ADMIT_IDLE_MS;

    return idle ? ADMIT_WINDOW_SIZE_FIRST : admit->window_size;
}

bool admit_fits(const struct admit *admit, uint64_t size, uint64_t last_size, bool urgent,
                uint64_t now_ms)
{
    uint64_t total_size = admit->flight_size + size;

    if (!urgent && now_ms < admit->pause_until_ms) {
        return false;
    }
    return total_size == last_size ||
           total_size <= (urgent ? 2 : 1) * present_window_size(admit, now_ms);
}

struct admit_flight admit_begin(struct admit *admit, uint64_t size, bool urgent, uint64_t now_ms)
{
    admit->window_size = present_window_size(admit, now_ms);
    if (admit->flight_size == 0) {
        admit->moved_ms = now_ms;
    }
    admit->flight_size += size;
    admit->urgent_count += urgent ? 1 : 0;
    return (struct admit_flight){.size = size,
                                 .total_size = admit->flight_size,
                                 .begun_ms = now_ms,
                                 .since_ms = admit->moved_ms,
                                 .urgent = urgent};
}

static void measure_base(struct admit *admit, const struct admit_flight *flight, uint64_t now_ms)
{
    if (admit->took_ms < admit->base_ms) {
        admit->base_ms = admit->took_ms;
    } else if (flight->total_size <= ADMIT_SMALL_SIZE) {
        /* A disk has become slow, and the window was too small for it. */
        if (admit->took_ms > admit->base_ms + ADMIT_QUEUE_MS) {
            forget_rates(admit, now_ms);
        }
        admit->base_ms = admit->took_ms;
    }
}

/* Earlier flights had nearly arrived when @flight began, so its own time would flatter the line. */
static void adapt_window(struct admit *admit, const struct admit_flight *flight, uint64_t now_ms)
{
    uint64_t took_ms = now_ms - flight->since_ms;
    uint64_t allowed_ms = ADMIT_QUEUE_MS + 2 * admit->base_ms;
    uint64_t size = number_min(flight->total_size * allowed_ms / number_max(took_ms, 1),
                               ADMIT_GROWTH_MAX * flight->total_size);

    if (took_ms <= allowed_ms) {
        admit->window_size =
            number_min(number_max(admit->window_size, size), ADMIT_WINDOW_SIZE_MAX);
    } else {
        admit->window_size =
            number_max(number_min(admit->window_size, size), admit->window_size_min);
    }
}

static void begin_pause(struct admit *admit, uint64_t now_ms)
{
    uint64_t until_ms = now_ms + ADMIT_PAUSE_MS;
    uint64_t paid_ms = number_max(admit->paid_ms, now_ms) +
                       ADMIT_PAUSE_SHARE * (until_ms - number_max(admit->pause_until_ms, now_ms));

    if (paid_ms <= now_ms + (uint64_t)ADMIT_PAUSE_SHARE * ADMIT_PAUSE_BURST_MS) {
        admit->paid_ms = paid_ms;
        admit->pause_until_ms = until_ms;
    }
}

void admit_end(struct admit *admit, struct admit_flight *flight, bool arrived, uint64_t now_ms)
{
    QH_ASSERT(flight->size <= admit->flight_size);
    admit->flight_size -= flight->size;
    if (arrived && flight->size > 0) {
        admit->took_ms = now_ms - flight->begun_ms;
        admit->moved_ms = now_ms;
        /* A quick flight ends nothing, because the disks are still reported as stalled then. */
        if (admit->took_ms >= ADMIT_SLOW_MS) {
            admit->slow_until_ms = now_ms + ADMIT_SLOW_END_MS;
        }
        measure_base(admit, flight, now_ms);
        adapt_window(admit, flight, now_ms);
        if (admit->full) {
            measure_rate(admit, flight->size, now_ms);
        }
        if (admit->urgent_count > 0 && admit_state(admit, now_ms) == ADMIT_CONGESTED) {
            begin_pause(admit, now_ms);
        }
    }
    admit->urgent_count -= flight->urgent ? 1 : 0;
    *flight = (struct admit_flight){0};
}

bool admit_take_probe(struct admit *admit, uint64_t now_ms)
{
    if (!admit->full || admit->took_ms < ADMIT_QUEUE_MS || now_ms < admit->probe_ms) {
        return false;
    }
    /* A probe waits until nothing is in flight, so a long line gets fewer of them. */
    admit->probe_ms = now_ms + number_max(ADMIT_PROBE_MS, 10 * admit->base_ms);
    return true;
}

/* ---- the queue ---- */

enum admit_state admit_state(const struct admit *admit, uint64_t now_ms)
{
    if (!admit->full) {
        return ADMIT_FREE;
    }
    if (now_ms >= admit->moved_ms + number_max(ADMIT_STALL_MS, 2 * admit->took_ms)) {
        return ADMIT_STALLED;
    }
    return admit->rates[ADMIT_PERIODS - 1] != 0 ? ADMIT_CONGESTED : ADMIT_HOLDING;
}

bool admit_holds(const struct admit *admit, uint64_t now_ms)
{
    enum admit_state state = admit_state(admit, now_ms);

    return state == ADMIT_HOLDING || state == ADMIT_CONGESTED;
}

bool admit_is_slow(const struct admit *admit, uint64_t now_ms)
{
    return now_ms < admit->slow_until_ms;
}

uint32_t admit_judge(const struct admit *admit, uint64_t queue_size, uint64_t left_ms, bool arrives,
                     uint64_t now_ms)
{
    uint64_t needed_ms = ADMIT_MARGIN_MS;

    if (!admit_holds(admit, now_ms)) {
        return 0;
    }
    if (admit_state(admit, now_ms) == ADMIT_CONGESTED) {
        needed_ms += (admit->flight_size + queue_size) * 1000 / best_rate(admit);
        left_ms -= arrives ? left_ms / 4 : 0;
    } else if (arrives) {
        return 0;
    }
    return needed_ms <= left_ms ? 0 : (uint32_t)number_min(needed_ms, UINT32_MAX);
}
