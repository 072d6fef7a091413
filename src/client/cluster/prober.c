/* The state of probing. */
#include "client/cluster/prober.h"

#include <string.h>

#include "base/os/wakeup.h"

void prober_init(struct prober *prober)
{
    prober->wakeup = WAKEUP_NONE;
    condition_init(&prober->changed);
}

void prober_forget(struct prober *prober)
{
    wakeup_close(prober->wakeup);
    memset(prober, 0, sizeof *prober);
    prober_init(prober);
}

void prober_wake(struct prober *prober)
{
    wakeup_signal(prober->wakeup);
}
