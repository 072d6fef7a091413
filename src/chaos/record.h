/* Records the active faults of a host, so that they can be undone after their agent has died. Each
 * agent has one file, which it keeps locked while it runs. Thread: one. */
#ifndef QH_CHAOS_RECORD_H
#define QH_CHAOS_RECORD_H

#include <sys/types.h>

#include "base/err.h"
#include "base/buffer.h"

#define RECORD_PATH_ROOM 256u

struct record {
    int fd;
    char path[RECORD_PATH_ROOM];
};

/* Find the folder of the records, and create it if needed. Root uses /run/quadhsm-chaos, and other
 * users have a private folder. Errors: QH_ESYSTEM, QH_EPERM if another user owns the folder or can
 * write to it. */
QH_RESULT record_folder(char ret_folder[RECORD_PATH_ROOM]);

/* Write @text to a new file of this process. Errors: QH_EEXIST, QH_ELIMIT, QH_EIO, QH_ESYSTEM.
 * Owns: record_remove(). If the process dies, the file stays without its lock. */
QH_RESULT record_create(const char *folder, const char *text, struct record *ret_record);
void record_remove(struct record *record);

/* Take over a record whose agent is dead. Errors: QH_EBUSY if the agent still runs, with its
 * process id in *ret_agent; QH_ENOTFOUND if the record is gone; QH_ELIMIT, QH_ESYSTEM,
 * QH_ENOMEM. Owns: record_remove() or record_release(), and buffer_free() of *ret_text. */
QH_RESULT record_take(const char *folder, const char *name, struct record *ret_record,
                      struct buffer *ret_text, pid_t *ret_agent);
/* Unlock the record and keep its file. */
void record_release(struct record *record);

#endif
