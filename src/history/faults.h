/* Reads the log of the faults that were injected while a history was recorded (doc/history.md).
 * Thread: one. */
#ifndef QH_HISTORY_FAULTS_H
#define QH_HISTORY_FAULTS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"

#define FAULTS_MAX 100000u
#define FAULT_TEXT_ROOM 128u

struct fault {
    uint64_t start_us, end_us; /* equal if the fault has no duration */
    char fault[FAULT_TEXT_ROOM];
    char target[FAULT_TEXT_ROOM]; /* "" or "all": everything */
    char to[FAULT_TEXT_ROOM];     /* the other side of a network fault; "": all other nodes */
};

struct faults {
    struct fault *list; /* in the order of the file */
    size_t count;
};

void faults_close(struct faults *faults);
/* Add the faults of a file. Failures are explained on standard error. Errors: QH_EMALFORMED,
 * QH_EIO, QH_ELIMIT, QH_ENOMEM. */
QH_RESULT faults_read(struct faults *faults, const char *path);
/* Errors: QH_EMALFORMED, with a static text in *ret_why. */
QH_RESULT faults_parse(const char *text, size_t size, struct fault *ret_fault,
                       const char **ret_why);

/* May @node have lost state between these times? A node that lost power goes back by up to 50 ms
 * until it hears from a majority. A replaced node shares only its name with the old node. */
bool faults_reset(const struct faults *faults, const char *node, uint64_t from_us, uint64_t to_us);
/* Is @fault a recovery or a restore? The changes that were acknowledged during it may be lost. */
bool faults_lose_changes(const struct fault *fault);
/* Did a fault begin or end between these times, or did the cluster start anew? */
bool faults_change(const struct faults *faults, uint64_t from_us, uint64_t to_us);

#endif
