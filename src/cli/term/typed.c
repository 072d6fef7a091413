/* Waits for the end of a paste, and discards unread input. See typed.h. */
#include "cli/term/typed.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <termios.h>
#include <unistd.h>

static volatile sig_atomic_t guarded = -1; /* a descriptor */

/* While the process is in the background, the input belongs to another job. */
static bool flush(int terminal)
{
    pid_t foreground = tcgetpgrp(terminal);

    return (foreground <= 0 || foreground == getpgrp()) && tcflush(terminal, TCIFLUSH) == 0;
}

static void at_exit(void)
{
    (void)flush(guarded);
}

static void on_signal(int number)
{
    (void)flush(guarded);
    (void)raise(number);
}

void typed_guard(int terminal)
{
    static const int signals[] = {SIGINT, SIGTERM, SIGHUP, SIGQUIT};
    struct sigaction action = {.sa_handler = on_signal, .sa_flags = (int)SA_RESETHAND};
    struct sigaction before;
    int former = guarded;

    guarded = fcntl(terminal, F_DUPFD_CLOEXEC, STDERR_FILENO + 1);
    if (former >= 0) {
        (void)close(former);
        return;
    }
    (void)atexit(at_exit);
    for (size_t i = 0; i < sizeof signals / sizeof signals[0]; i++) {
        if (sigaction(signals[i], NULL, &before) == 0 && before.sa_handler == SIG_DFL) {
            (void)sigaction(signals[i], &action, NULL);
        }
    }
}

bool typed_has_more(int terminal)
{
    struct pollfd polled = {.fd = terminal, .events = POLLIN};
    int count;

    do {
        count = poll(&polled, 1, TYPED_PAUSE_MS);
    } while (count < 0 && errno == EINTR);
    return count > 0;
}

void typed_discard(int terminal)
{
    bool more = true;

    for (unsigned i = 0; more && i < TYPED_DISCARD_ROUNDS_MAX; i++) {
        more = typed_has_more(terminal);
        more = flush(terminal) && more;
    }
}
