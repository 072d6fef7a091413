/* Writes the calls of a run to its file. Each line is appended with one system call, so several
 * processes and runs can share a file. A killed process loses only its calls in progress.
 *
 * A change is written before the call, because it may take effect even if its process dies. The
 * change is written again after the call, with its outcome. */
#ifndef QH_HISTORY_RECORD_H
#define QH_HISTORY_RECORD_H

#include <stdatomic.h>

#include "history/line.h"

/* This many tags and call numbers last one process a day at 10,000 a second. */
#define RECORD_NAMES_PER_PROCESS UINT64_C(1000000000)

struct record {
    int file;
    int64_t clock_offset_us; /* from the monotonic clock to the time in the file */
    uint64_t run;
    atomic_uint_least64_t calls, names, keys;
    _Atomic bool failed; /* the file cannot be written; standard error says why */
};

/* Open or create the file at @path, and write the first line of a new run. The caller sets
 * partition and through in @run. Failures are explained on standard error.
 * Errors: QH_EIO. */
QH_RESULT record_open(const char *path, struct line_run *run, struct record *ret_record);
void record_close(struct record *record);

/* Call this after fork(), so that the child's tags and call numbers differ from its siblings'. */
void record_enter_process(struct record *record, unsigned process);
/* Return a tag that has never been used. */
struct tag record_new_tag(struct record *record);
/* The same for a key. These numbers count down from the end of the process's range, without gaps,
 * so that other processes can predict the next one. */
struct tag record_new_key(struct record *record);
/* The key by which a run recognizes its partition at a gateway. No workload uses it. */
static inline struct tag record_marker(const struct record *record)
{
    return (struct tag){~record->run, 1};
}

/* Note the start of @call. Its client, operation, key and value must be set. Thread: any. */
void record_begin(struct record *record, struct line_call *call);
/* Note the end of @call and write it. */
void record_end(struct record *record, struct line_call *call);

#endif
