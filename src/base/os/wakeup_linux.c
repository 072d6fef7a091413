/* On Linux a wakeup is an eventfd. */
#include "base/os/wakeup.h"

#include <sys/eventfd.h>
#include <unistd.h>

int wakeup_new(void)
{
    return eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC);
}

void wakeup_close(int wakeup)
{
    if (wakeup != WAKEUP_NONE) {
        (void)close(wakeup);
    }
}

void wakeup_signal(int wakeup)
{
    if (wakeup != WAKEUP_NONE) {
        (void)eventfd_write(wakeup, 1); /* fails only if the wakeup is ready already */
    }
}

void wakeup_clear(int wakeup)
{
    eventfd_t count;

    if (wakeup != WAKEUP_NONE) {
        (void)eventfd_read(wakeup, &count);
    }
}
