/* Lets the periodic timers of a loop fire at the same moments, so that an idle node wakes once for
 * all of them. Thread: the loop's. */
#ifndef QH_GLUE_BASE_TICK_H
#define QH_GLUE_BASE_TICK_H

#include <uv.h>

/* Fire @timer at the next multiple of @period_ms. A repeating timer drifts, so @on_tick begins by
 * calling this again. */
static inline void tick_schedule(uv_timer_t *timer, uv_timer_cb on_tick, unsigned period_ms)
{
    (void)uv_timer_start(timer, on_tick, period_ms - uv_now(timer->loop) % period_ms, period_ms);
}

#endif
