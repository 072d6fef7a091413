/* Runs one thread of the workload, which creates, finds, changes, uses and destroys keys, and
 * records each call. All threads on all hosts share these keys. */
#ifndef QH_HISTORY_WORK_H
#define QH_HISTORY_WORK_H

#include "history/access.h"
#include "history/record.h"

struct work_options {
    unsigned rate; /* calls a second */
    unsigned keys; /* target number of keys in the partition; at most LINE_FOUND_MAX / 2 */
    uint64_t seed;
    bool only_uses; /* the thread reads and signs, and changes nothing */
};

/* Work until *@stopping is set. @pin is the crypto officer's PIN. */
void work_run(struct access *access, struct record *record, const struct secret *pin,
              const struct work_options *options, const _Atomic bool *stopping);

#endif
