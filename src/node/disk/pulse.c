/* Measures how long a thread sleeps without progress. */
#include "node/disk/pulse.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/os/file.h"

void pulse_beat(struct pulse *pulse)
{
    if (pulse->beat_count++ == 0) {
        atomic_store(&pulse->thread, gettid());
    }
    atomic_store_explicit(&pulse->beat, pulse->beat_count, memory_order_release);
}

void pulse_rest(struct pulse *pulse)
{
    atomic_store(&pulse->beat, 0);
}

/* The state follows the thread's name, which is in parentheses (proc(5)). */
static bool is_in_state(int thread, const char *states)
{
    char path[64], line[1024];
    const char *name_end;

    (void)snprintf(path, sizeof path, "/proc/self/task/%d/stat", thread);
    name_end = file_read_line(path, line, sizeof line) ? strrchr(line, ')') : NULL;
    return name_end != NULL && name_end[1] == ' ' && strspn(name_end + 2, states) > 0;
}

bool pulse_is_uninterruptible(int thread)
{
    return is_in_state(thread, "D");
}

unsigned pulse_look(struct pulse *pulse, unsigned interval_ms)
{
    uint64_t beat = atomic_load(&pulse->beat);

    if (beat == 0 || beat != pulse->seen_beat) {
        pulse->wait_ms = 0;
    } else if (pulse->wait_ms <= UINT_MAX - interval_ms &&
               is_in_state(atomic_load(&pulse->thread), "SD")) {
        pulse->wait_ms += interval_ms;
    }
    pulse->seen_beat = beat;
    return pulse->wait_ms;
}
