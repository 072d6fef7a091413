/* The state of probing. */
#include "client/cluster/prober.h"

#include <string.h>

#include "base/os/descriptor.h"
#include "base/os/wakeup.h"

void prober_init(struct prober *prober)
{
    prober->wakeup = WAKEUP_NONE;
    condition_init(&prober->changed);
}

static bool has_wakeup(const struct prober *prober)
{
    return prober->wakeup != WAKEUP_NONE && descriptor_is_ours(prober->wakeup, DESCRIPTOR_WAKEUP);
}

bool prober_reset_wakeup(struct prober *prober)
{
    if (has_wakeup(prober)) {
        wakeup_clear(prober->wakeup);
    } else {
        prober->wakeup = descriptor_claim(wakeup_new(), DESCRIPTOR_WAKEUP);
    }
    return prober->wakeup != WAKEUP_NONE;
}

void prober_close_wakeup(struct prober *prober)
{
    if (has_wakeup(prober)) {
        wakeup_close(prober->wakeup);
    }
    prober->wakeup = WAKEUP_NONE;
}

void prober_forget(struct prober *prober)
{
    prober_close_wakeup(prober);
    memset(prober, 0, sizeof *prober);
    prober_init(prober);
}

void prober_wake(struct prober *prober)
{
    if (has_wakeup(prober)) {
        wakeup_signal(prober->wakeup);
    }
}

/* ---- a start in a crowd ---- */

void crowd_answered(struct crowd *crowd, uint64_t begun_ms, uint64_t now_ms)
{
    uint64_t took_ms = now_ms - begun_ms, wait_ms = CROWD_FACTOR * took_ms;

    /* Once a node has answered, a slow one is only a slow node. */
    if (!crowd->answered && took_ms > CROWD_SLOW_MS) {
        crowd->calm_ms = now_ms + (wait_ms < CROWD_MAX_MS ? wait_ms : CROWD_MAX_MS);
    }
    crowd->answered = true;
}

void crowd_count(struct crowd *crowd, size_t accepted)
{
    crowd->in_line = !crowd->answered && accepted > 0;
}

bool crowd_holds_back(const struct crowd *crowd, uint64_t now_ms)
{
    return now_ms < crowd->calm_ms;
}
