/* Bells. */
#include "client/os/wakeup.h"

#include <pthread.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "base/assert.h"

#define BELLS_MAX 64u /* a thread without one polls more often */

static pthread_mutex_t bells_lock = PTHREAD_MUTEX_INITIALIZER;
static struct {
    int fd;
    bool taken;
} bells[BELLS_MAX];
static size_t bell_count;

void bell_silence(int bell)
{
    uint64_t count;

    (void)!read(bell, &count, sizeof count);
}

void bell_lock_all(void)
{
    QH_ASSERT(pthread_mutex_lock(&bells_lock) == 0);
}

void bell_unlock_all(void)
{
    QH_ASSERT(pthread_mutex_unlock(&bells_lock) == 0);
}

int bell_take(void)
{
    int bell = BELL_NONE;

    bell_lock_all();
    for (size_t i = 0; i < bell_count && bell == BELL_NONE; i++) {
        if (!bells[i].taken) {
            bells[i].taken = true;
            bell = bells[i].fd;
        }
    }
    if (bell == BELL_NONE && bell_count < BELLS_MAX) {
        bell = eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC);
        if (bell >= 0) {
            bells[bell_count].fd = bell;
            bells[bell_count++].taken = true;
        }
    }
    bell_unlock_all();
    if (bell != BELL_NONE) {
        bell_silence(bell);
    }
    return bell;
}

void bell_put(int bell)
{
    bell_lock_all();
    for (size_t i = 0; i < bell_count; i++) {
        if (bells[i].fd == bell) {
            bells[i].taken = false;
        }
    }
    bell_unlock_all();
}

void bell_ring(int bell)
{
    static const uint64_t once = 1;

    (void)!write(bell, &once, sizeof once);
}

void bell_abandon_all(void)
{
    static const pthread_mutex_t fresh = PTHREAD_MUTEX_INITIALIZER;

    bells_lock = fresh;
    for (size_t i = 0; i < bell_count; i++) {
        (void)close(bells[i].fd);
    }
    bell_count = 0;
}
