/* The state of probing. */
#include "client/cluster/prober.h"

#include <string.h>
#include <time.h>
#include <unistd.h>

void prober_init(struct prober *prober)
{
    pthread_condattr_t attributes;

    prober->wake_fd = -1;
    /* None of these fails with the GNU C library. */
    (void)pthread_condattr_init(&attributes);
    (void)pthread_condattr_setclock(&attributes, CLOCK_MONOTONIC);
    (void)pthread_cond_init(&prober->changed, &attributes);
    (void)pthread_condattr_destroy(&attributes);
}

void prober_forget(struct prober *prober)
{
    if (prober->wake_fd >= 0) {
        (void)close(prober->wake_fd);
    }
    memset(prober, 0, sizeof *prober);
    prober_init(prober);
}

void prober_wake(struct prober *prober)
{
    uint64_t one = 1;

    if (prober->wake_fd >= 0) {
        /* This fails only if the thread has already been woken. */
        (void)!write(prober->wake_fd, &one, sizeof one);
    }
}
