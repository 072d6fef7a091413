/* Queues the lines of the daemon's log, and writes them in their order. */
#include "base/os/log_relay.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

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
    bool started; /* the thread runs, until the process ends */
    bool on;
    struct mutex mutex; /* protects the following */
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

/* The caller waits, because it may end the process next. */
static void queue_line(int priority, const char *text, size_t size)
{
    uint64_t until_ms = clock_monotonic_ms() + LOG_RELAY_WAIT_MS;
    struct line *line = malloc(sizeof *line + size);
    uint64_t number;

    mutex_lock(&relay.mutex);
    if (line == NULL || relay.queued - relay.written == LOG_RELAY_LINES_MAX) {
        relay.dropped++;
        mutex_unlock(&relay.mutex);
        free(line);
        return;
    }
    line->priority = priority;
    line->size = size;
    memcpy(line->text, text, size);
    number = relay.queued++;
    relay.lines[number % LOG_RELAY_LINES_MAX] = line;
    condition_broadcast(&relay.changed);
    while (relay.written == number &&
           condition_wait_until(&relay.changed, &relay.mutex, until_ms)) {
    }
    mutex_unlock(&relay.mutex);
}

void log_relay_begin(void)
{
    struct thread thread;

    if (!relay.started) {
        condition_init(&relay.changed);
        relay.started = true;
        if (thread_start(run, NULL, STACK_SIZE, &thread) != QH_OK) {
            relay.started = false;
            return;
        }
    }
    relay.on = true;
    log_set_writer(queue_line);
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

static void settle(bool ends)
{
    uint64_t dropped = 0;

    if (!relay.on) {
        return;
    }
    mutex_lock(&relay.mutex);
    if (relay.written == relay.queued) {
        relay.on = !ends;
        log_set_writer(ends ? NULL : queue_line);
        dropped = relay.dropped;
        relay.dropped = 0;
    }
    mutex_unlock(&relay.mutex);
    if (dropped > 0) {
        log_warning("lines of this log were dropped while it could not be written: count=%" PRIu64,
                    dropped);
    }
}

void log_relay_tell(void)
{
    settle(false);
}

void log_relay_end(void)
{
    settle(true);
}
