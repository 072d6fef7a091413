/* Writes the calls of a run to its file. */
#include "history/record.h"

#include <errno.h>
#include <fcntl.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>
#include <sys/timex.h>
#include <time.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/os/file.h"

#define US_PER_S 1000000
#define BOOT_FILE "/proc/sys/kernel/random/boot_id"

/* Read the wall clock between two readings of the monotonic clock, and keep the attempt with the
 * shortest gap. This discards attempts in which the process was paused. */
static int64_t clock_offset_us(void)
{
    int64_t best_us = INT64_MAX, offset_us = 0;

    for (unsigned i = 0; i < 16; i++) {
        struct timespec now;
        int64_t before_us = (int64_t)(clock_monotonic_ns() / 1000), after_us;

        (void)clock_gettime(CLOCK_REALTIME, &now);
        after_us = (int64_t)(clock_monotonic_ns() / 1000);
        if (after_us - before_us < best_us) {
            best_us = after_us - before_us;
            offset_us = (int64_t)now.tv_sec * US_PER_S + now.tv_nsec / 1000 - before_us;
        }
    }
    return offset_us;
}

/* Return the maximum error that the time daemon has told the kernel. The largest value is 16 s,
 * which means "not synchronised". */
static uint64_t clock_error_us(void)
{
    struct timex state = {.modes = 0};

    return adjtimex(&state) < 0 || state.maxerror < 0 ? 16u * US_PER_S : (uint64_t)state.maxerror;
}

static void write_line(struct record *record, const struct line *line)
{
    char text[LINE_SIZE_MAX];
    size_t size;
    ssize_t written;

    if (line_write(line, text, &size) != QH_OK) {
        (void)fprintf(stderr, "quadhsm-history: out of memory\n");
        atomic_store(&record->failed, true);
        return;
    }
    written = write(record->file, text, size);
    if (written != (ssize_t)size && !atomic_exchange(&record->failed, true)) {
        (void)fprintf(stderr, "quadhsm-history: the history cannot be written: %s\n",
                      written < 0 ? strerror(errno) : "no space left on the disk");
    }
}

QH_RESULT record_open(const char *path, struct line_run *run, struct record *ret_record)
{
    randombytes_buf(&run->run, sizeof run->run);
    (void)gethostname(run->host, sizeof run->host - 1);
    (void)file_read_line(BOOT_FILE, run->boot, LINE_BOOT_ROOM);
    run->clock_offset_us = clock_offset_us();
    run->clock_error_us = clock_error_us();
    memset(ret_record, 0, sizeof *ret_record);
    ret_record->run = run->run;
    ret_record->clock_offset_us = run->clock_offset_us;
    ret_record->file = open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0644);
    if (ret_record->file < 0) {
        (void)fprintf(stderr, "quadhsm-history: %s: %s\n", path, strerror(errno));
        return QH_EIO;
    }
    write_line(ret_record, &(struct line){.is_run = true, .run = *run});
    if (atomic_load(&ret_record->failed)) {
        record_close(ret_record);
        return QH_EIO;
    }
    return QH_OK;
}

void record_close(struct record *record)
{
    (void)close(record->file);
    record->file = -1;
}

void record_enter_process(struct record *record, unsigned process)
{
    atomic_store(&record->calls, process * RECORD_NAMES_PER_PROCESS);
    atomic_store(&record->names, process * RECORD_NAMES_PER_PROCESS);
}

struct tag record_new_tag(struct record *record)
{
    return (struct tag){record->run, atomic_fetch_add(&record->names, 1) + 1};
}

struct tag record_new_key(struct record *record)
{
    uint64_t process = atomic_load(&record->names) / RECORD_NAMES_PER_PROCESS;
    uint64_t last = (process + 1) * RECORD_NAMES_PER_PROCESS - 1;

    return (struct tag){record->run, last - atomic_fetch_add(&record->keys, 1)};
}

static uint64_t now_us(const struct record *record)
{
    return (uint64_t)((int64_t)(clock_monotonic_ns() / 1000) + record->clock_offset_us);
}

void record_begin(struct record *record, struct line_call *call)
{
    call->number = atomic_fetch_add(&record->calls, 1) + 1;
    call->outcome = LINE_BEGUN;
    call->start_us = now_us(record);
    if (line_is_change(call->operation)) {
        write_line(record, &(struct line){.call = *call});
    }
}

void record_end(struct record *record, struct line_call *call)
{
    call->end_us = now_us(record);
    write_line(record, &(struct line){.call = *call});
}
