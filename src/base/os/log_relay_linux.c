/* Queues the lines of the daemon's log, and writes them in their order. */
#include "base/os/log_relay.h"

#include <inttypes.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/os/log_journal.h"
#include "base/os/thread.h"

#define STACK_SIZE (256u << 10)
#define DRAIN_MS 2000u

struct line {
    int priority;
    size_t size;
    char text[];
};

static struct {
    struct mutex mutex; /* protects the following */
    bool started;       /* the thread runs, until the process ends */
    enum log_relay_when when;
    struct condition changed;
    struct line *lines[LOG_RELAY_LINES_MAX]; /* a ring */
    uint64_t queued, written, dropped;       /* counts of lines */
} relay;

static void *run(void *data)
{
    (void)data;
    thread_set_name("log");
    mutex_lock(&relay.mutex);
    while (relay.started) {
        struct line *line = relay.lines[relay.written % LOG_RELAY_LINES_MAX];

        if (relay.written == relay.queued) {
            condition_wait(&relay.changed, &relay.mutex);
            continue;
        }
        mutex_unlock(&relay.mutex);
        log_journal_write_stderr(line->priority, line->text, line->size);
        free(line);
        mutex_lock(&relay.mutex);
        relay.written++;
        condition_broadcast(&relay.changed);
    }
    mutex_unlock(&relay.mutex);
    return NULL;
}

/* The caller has the mutex. It waits, because it may end the process next. */
static void queue_line(int priority, const char *text, size_t size)
{
    uint64_t until_ms = clock_monotonic_ms() + LOG_RELAY_WAIT_MS, number = relay.queued;
    struct line *line =
        number - relay.written < LOG_RELAY_LINES_MAX ? malloc(sizeof *line + size) : NULL;

    if (line == NULL) {
        relay.dropped++;
        return;
    }
    line->priority = priority;
    line->size = size;
    memcpy(line->text, text, size);
    relay.lines[relay.queued++ % LOG_RELAY_LINES_MAX] = line;
    condition_broadcast(&relay.changed);
    while (relay.written == number &&
           condition_wait_until(&relay.changed, &relay.mutex, until_ms)) {
    }
}

static void write_line(int priority, const char *text, size_t size)
{
    struct pollfd out = {.fd = STDERR_FILENO, .events = POLLOUT};
    struct thread thread;
    bool direct;

    mutex_lock(&relay.mutex);
    direct =
        relay.when == LOG_RELAY_IF_FULL && relay.written == relay.queued && poll(&out, 1, 0) != 0;
    if (!direct && !relay.started) {
        condition_init(&relay.changed);
        relay.started = thread_start(run, NULL, STACK_SIZE, &thread) == QH_OK;
    }
    if (!direct && relay.started) {
        queue_line(priority, text, size);
        mutex_unlock(&relay.mutex);
        return;
    }
    mutex_unlock(&relay.mutex);
    log_journal_write_stderr(priority, text, size);
}

void log_relay_drain(void)
{
    uint64_t until_ms = clock_monotonic_ms() + DRAIN_MS;

    mutex_lock(&relay.mutex);
    while (relay.written < relay.queued &&
           condition_wait_until(&relay.changed, &relay.mutex, until_ms)) {
    }
    mutex_unlock(&relay.mutex);
}

void log_relay_use(enum log_relay_when when)
{
    uint64_t dropped;

    mutex_lock(&relay.mutex);
    relay.when = when;
    dropped = relay.written == relay.queued ? relay.dropped : 0;
    relay.dropped -= dropped;
    mutex_unlock(&relay.mutex);
    log_set_writer(write_line);
    if (dropped > 0) {
        log_warning("lines of this log were dropped while it could not be written: count=%" PRIu64,
                    dropped);
    }
}
