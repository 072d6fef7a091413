/* Subtracts from the real time what the threads of a test have spent awake. */
#include "tests/lib/stopwatch.h"

#include <fcntl.h>
#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"

#define STEAL_COLUMN 8u /* of the first line of /proc/stat */

/* Read the first numbers of a file. Those that it lacks are 0. */
static void read_numbers(const char *path, uint64_t *numbers, size_t count)
{
    char text[1024] = "", *next;
    int fd = open(path, O_RDONLY | O_CLOEXEC);

    if (fd >= 0) {
        ssize_t size = read(fd, text, sizeof text - 1);

        text[size > 0 ? size : 0] = '\0';
        (void)close(fd);
    }
    next = text + strcspn(text, "0123456789");
    for (size_t i = 0; i < count; i++) {
        numbers[i] = strtoull(next, &next, 10);
    }
}

static void note_thread(struct stopwatch *watch, pid_t id)
{
    uint64_t times_ns[2]; /* on a processor, and in the queue for one */
    char path[64];

    if (watch->count < STOPWATCH_THREADS_MAX) {
        (void)snprintf(path, sizeof path, "/proc/%d/task/%d/schedstat", id, id);
        read_numbers(path, times_ns, 2);
        watch->threads[watch->count].id = id;
        watch->threads[watch->count++].awake_ns = times_ns[0] + times_ns[1];
    }
}

static void note_process(struct stopwatch *watch, pid_t process)
{
    char path[64];
    glob_t found;

    (void)snprintf(path, sizeof path, "/proc/%d/task/*", process);
    if (glob(path, GLOB_NOSORT, NULL, &found) != 0) {
        return;
    }
    for (size_t i = 0; i < found.gl_pathc; i++) {
        uint64_t children[STOPWATCH_THREADS_MAX];

        note_thread(watch, (pid_t)strtol(strrchr(found.gl_pathv[i], '/') + 1, NULL, 10));
        (void)snprintf(path, sizeof path, "%.50s/children", found.gl_pathv[i]);
        read_numbers(path, children, STOPWATCH_THREADS_MAX);
        for (size_t k = 0; k < STOPWATCH_THREADS_MAX && children[k] != 0; k++) {
            note_process(watch, (pid_t)children[k]);
        }
    }
    globfree(&found);
}

static void note_all(struct stopwatch *watch, bool one_thread)
{
    uint64_t ticks[STEAL_COLUMN];

    watch->one_thread = one_thread;
    watch->count = 0;
    read_numbers("/proc/stat", ticks, STEAL_COLUMN);
    watch->stolen_ns = ticks[STEAL_COLUMN - 1] * (1000000000u / (uint64_t)sysconf(_SC_CLK_TCK));
    if (one_thread) {
        note_thread(watch, gettid());
    } else {
        note_process(watch, getpid());
    }
}

void stopwatch_start(struct stopwatch *watch)
{
    note_all(watch, false);
    watch->start_ns = clock_monotonic_ns();
}

void stopwatch_start_thread(struct stopwatch *watch)
{
    note_all(watch, true);
    watch->start_ns = clock_monotonic_ns();
}

static uint64_t awake_at_start_ns(const struct stopwatch *watch, pid_t id)
{
    for (size_t i = 0; i < watch->count; i++) {
        if (watch->threads[i].id == id) {
            return watch->threads[i].awake_ns;
        }
    }
    return 0;
}

uint64_t stopwatch_ms(const struct stopwatch *watch)
{
    uint64_t passed_ns = clock_monotonic_ns() - watch->start_ns, awake_ns;
    struct stopwatch now;

    note_all(&now, watch->one_thread);
    awake_ns = now.stolen_ns - watch->stolen_ns;
    for (size_t i = 0; i < now.count; i++) {
        uint64_t before_ns = awake_at_start_ns(watch, now.threads[i].id);

        /* A thread that has just ended reads as 0. */
        awake_ns += now.threads[i].awake_ns > before_ns ? now.threads[i].awake_ns - before_ns : 0;
    }
    return passed_ns > awake_ns ? (passed_ns - awake_ns) / 1000000u : 0;
}
