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
