/* Runs one thread of the workload, which creates, finds, changes, uses and destroys keys, and
 * records each call. All threads on all hosts share these keys. */
#ifndef QH_HISTORY_WORK_H
#define QH_HISTORY_WORK_H

#include <pthread.h>

#include "history/access.h"
#include "history/record.h"

/* What the threads of a process tell each other, so that one gateway is asked about what another
 * has just acknowledged. */
struct work_news {
    pthread_mutex_t lock;
    struct work_latest {
        struct tag created;        /* the newest key */
        struct line_pair rotated;  /* the key and the value of the newest rotation */
        struct access_proof proof; /* its signature */
    } latest;
};

struct work_options {
    unsigned rate; /* calls a second */
    unsigned keys; /* target number of keys in the partition; at most LINE_FOUND_MAX / 2 */
    uint64_t seed;
    bool only_uses;                     /* the thread reads and signs, and changes nothing */
    struct work_news *news;             /* NULL: none are told */
    const struct access_options *probe; /* for access_probe(); NULL: no probes */
};

/* Work until *@stopping is set. @pin is the crypto officer's PIN. */
void work_run(struct access *access, struct record *record, const struct secret *pin,
              const struct work_options *options, const _Atomic bool *stopping);

#endif
