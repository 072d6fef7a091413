/* Decides whether the calls on one object, a key or a PIN, are linearizable: could each call have
 * taken effect at one moment between its start and its end, so that every answer was right?
 *
 * The search visits the calls in time order. It keeps every state that the object may have, each
 * with the set of pending calls that have already taken effect. A call takes effect as late as
 * possible, when the end of some call demands it (Lowe, "Testing for linearizability", calls this
 * just-in-time linearization). So the memory use depends on how many calls overlap, not on their
 * total number. Pure. Thread: any. */
#ifndef QH_HISTORY_LINEAR_H
#define QH_HISTORY_LINEAR_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define LINEAR_OPEN_MAX 64u         /* calls that overlap */
#define LINEAR_STATES_MAX 4096u     /* possible states at one moment */
#define LINEAR_STEPS_MAX 100000000u /* comparisons for one object */
#define LINEAR_NEVER UINT64_MAX

/* The caller numbers its values from 0, below LINEAR_VALUE_UNREAD. That number stands for any value
 * that no read returns. A long history can have many writes of such values with an unknown outcome.
 * These writes are indistinguishable, so the search keeps one write that may take effect any number
 * of times. Destructions are merged in the same way. */
#define LINEAR_VALUE_UNREAD (UINT32_MAX - 3)

enum linear_kind {
    LINEAR_CREATE,  /* nothing -> @value; once */
    LINEAR_CHANGE,  /* a value -> @value */
    LINEAR_DESTROY, /* a value -> gone */
    LINEAR_SET,     /* anything -> @value */
    LINEAR_IS,      /* a read that returns @value */
    LINEAR_IS_NOT,  /* a read that finds anything except @value */
    LINEAR_ABSENT   /* nothing, or gone */
};

struct linear_call {
    /* @end is LINEAR_NEVER if the outcome is unknown. The call may then take effect at any time
     * after @start, or never. */
    uint64_t start, end;
    enum linear_kind kind;
    uint32_t value;
};

enum linear_verdict { LINEAR_CORRECT, LINEAR_WRONG, LINEAR_UNDECIDED };

/* @calls must be sorted by start. With LINEAR_WRONG, *ret_call is the first call whose answer no
 * order explains. LINEAR_UNDECIDED means that the search reached a limit or ran out of memory. */
enum linear_verdict linear_check(const struct linear_call *calls, size_t count, size_t *ret_call);

#endif
