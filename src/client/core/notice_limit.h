/* Keeps a failing application from flooding the log. A line is left out if it repeats a recent one,
 * or if too many different lines came before it. Repetitions do not use up the allowance, so they
 * cannot hide another reason. Pure.
 *
 * Thread: the owner's lock. */
#ifndef QH_CLIENT_CORE_NOTICE_LIMIT_H
#define QH_CLIENT_CORE_NOTICE_LIMIT_H

#include <stdbool.h>
#include <stdint.h>

#define NOTICE_LIMIT_REPEAT_MS 60000u /* between two equal lines */
#define NOTICE_LIMIT_BURST 20u        /* different lines at once */
#define NOTICE_LIMIT_EVERY_MS 10000u  /* after a burst, between two different lines */
/* No more lines than these pass within NOTICE_LIMIT_REPEAT_MS. */
#define NOTICE_LIMIT_RECENT (NOTICE_LIMIT_BURST + NOTICE_LIMIT_REPEAT_MS / NOTICE_LIMIT_EVERY_MS)

/* A zeroed struct is ready. */
struct notice_limit {
    struct {
        uint64_t hash, until_ms;
    } recent[NOTICE_LIMIT_RECENT];
    unsigned oldest;  /* the index in @recent that the next line takes */
    uint64_t full_ms; /* when a whole burst is allowed again */
};

/* Returns true, and remembers @line, if it may be written at @now_ms of a monotonic clock. */
bool notice_limit_admit(struct notice_limit *limit, const char *line, uint64_t now_ms);

#endif
