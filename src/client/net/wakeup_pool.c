/* The wakeups that calls share. */
#include "client/net/wakeup_pool.h"

#include <stdbool.h>
#include <stddef.h>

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

int wakeup_pool_take(void)
{
    int wakeup = WAKEUP_NONE;

    wakeup_pool_lock();
    for (size_t i = 0; i < wakeup_count && wakeup == WAKEUP_NONE; i++) {
        if (!wakeups[i].taken) {
            wakeups[i].taken = true;
            wakeup = wakeups[i].fd;
        }
    }
    if (wakeup == WAKEUP_NONE && wakeup_count < WAKEUPS_MAX) {
        wakeup = wakeup_new();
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

void wakeup_pool_abandon(void)
{
    mutex_init(&wakeups_lock);
    for (size_t i = 0; i < wakeup_count; i++) {
        wakeup_close(wakeups[i].fd);
    }
    wakeup_count = 0;
}
