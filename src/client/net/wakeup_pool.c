/* The wakeups that calls share. */
#include "client/net/wakeup_pool.h"

#include <stdbool.h>
#include <stddef.h>

#include "base/os/descriptor.h"
#include "base/os/thread.h"

#define WAKEUPS_MAX 64u /* a thread without one polls more often */

static struct mutex wakeups_lock;
static struct {
    int fd;
    bool taken;
} wakeups[WAKEUPS_MAX];
static size_t wakeup_count;

void wakeup_pool_lock(void)
{
    mutex_lock(&wakeups_lock);
}

void wakeup_pool_unlock(void)
{
    mutex_unlock(&wakeups_lock);
}

/* The caller holds the lock. */
static int take_kept(void)
{
    for (size_t i = wakeup_count; i-- > 0;) {
        if (wakeups[i].taken) {
            continue;
        }
        if (descriptor_is_ours(wakeups[i].fd, DESCRIPTOR_WAKEUP)) {
            wakeups[i].taken = true;
            return wakeups[i].fd;
        }
        wakeups[i] = wakeups[--wakeup_count];
    }
    return WAKEUP_NONE;
}

int wakeup_pool_take(void)
{
    int wakeup;

    wakeup_pool_lock();
    wakeup = take_kept();
    if (wakeup == WAKEUP_NONE && wakeup_count < WAKEUPS_MAX) {
        wakeup = descriptor_claim(wakeup_new(), DESCRIPTOR_WAKEUP);
        if (wakeup != WAKEUP_NONE) {
            wakeups[wakeup_count].fd = wakeup;
            wakeups[wakeup_count++].taken = true;
        }
    }
    wakeup_pool_unlock();
    wakeup_clear(wakeup);
    return wakeup;
}

void wakeup_pool_put(int wakeup)
{
    wakeup_pool_lock();
    for (size_t i = 0; i < wakeup_count; i++) {
        if (wakeups[i].fd == wakeup) {
            wakeups[i].taken = false;
        }
    }
    wakeup_pool_unlock();
}

void wakeup_pool_trim(void)
{
    wakeup_pool_lock();
    for (size_t i = wakeup_count; i-- > 0;) {
        if (!wakeups[i].taken) {
            descriptor_close(wakeups[i].fd, DESCRIPTOR_WAKEUP);
            wakeups[i] = wakeups[--wakeup_count];
        }
    }
    wakeup_pool_unlock();
}

void wakeup_pool_abandon(void)
{
    mutex_renew(&wakeups_lock);
    for (size_t i = 0; i < wakeup_count; i++) {
        descriptor_close(wakeups[i].fd, DESCRIPTOR_WAKEUP);
    }
    wakeup_count = 0;
}
