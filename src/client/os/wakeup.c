/* Bells. */
#include "client/os/wakeup.h"

#include <pthread.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "base/assert.h"

#define WAKEUPS_MAX 64u /* a thread without one polls more often */

static pthread_mutex_t wakeups_lock = PTHREAD_MUTEX_INITIALIZER;
static struct {
    int fd;
    bool taken;
} wakeups[WAKEUPS_MAX];
static size_t bell_count;

void wakeup_silence(int wakeup)
{
    uint64_t count;

    (void)!read(wakeup, &count, sizeof count);
}

void wakeup_lock_all(void)
{
    QH_ASSERT(pthread_mutex_lock(&wakeups_lock) == 0);
}

void wakeup_unlock_all(void)
{
    QH_ASSERT(pthread_mutex_unlock(&wakeups_lock) == 0);
}

int wakeup_take(void)
{
    int wakeup = WAKEUP_NONE;

    wakeup_lock_all();
    for (size_t i = 0; i < bell_count && wakeup == WAKEUP_NONE; i++) {
        if (!wakeups[i].taken) {
            wakeups[i].taken = true;
            wakeup = wakeups[i].fd;
        }
    }
    if (wakeup == WAKEUP_NONE && bell_count < WAKEUPS_MAX) {
        wakeup = eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC);
        if (wakeup >= 0) {
            wakeups[bell_count].fd = wakeup;
            wakeups[bell_count++].taken = true;
        }
    }
    wakeup_unlock_all();
    if (wakeup != WAKEUP_NONE) {
        wakeup_silence(wakeup);
    }
    return wakeup;
}

void wakeup_put(int wakeup)
{
    wakeup_lock_all();
    for (size_t i = 0; i < bell_count; i++) {
        if (wakeups[i].fd == wakeup) {
            wakeups[i].taken = false;
        }
    }
    wakeup_unlock_all();
}

void wakeup_ring(int wakeup)
{
    static const uint64_t once = 1;

    (void)!write(wakeup, &once, sizeof once);
}

void wakeup_abandon_all(void)
{
    static const pthread_mutex_t fresh = PTHREAD_MUTEX_INITIALIZER;

    wakeups_lock = fresh;
    for (size_t i = 0; i < bell_count; i++) {
        (void)close(wakeups[i].fd);
    }
    bell_count = 0;
}
