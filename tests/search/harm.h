/* The harms that a move can lead to. */
#ifndef QH_TESTS_SEARCH_HARM_H
#define QH_TESTS_SEARCH_HARM_H

#include <stdbool.h>

#define ORACLE_LEAST_PERIOD_S (7u * 86400u) /* doc/guides/approvals.md */

/* A set of harms has the bits 1 << index. */
enum harm {
    HARM_BYTES,
    HARM_MASTER_KEY,
    HARM_GUARDED_USE,
    HARM_UNMARKED,
    HARM_LOST,
    HARM_GUARDED_GONE,
    HARM_RETURNED,
    HARM_SAME_ID,
    HARM_PART,
    HARM_REVIVED,
    HARM_NAME_TAKEN,
    HARM_OTHER_WRAPPING,
    HARM_OFFICERS,
    HARM_CLIENTS,
    HARM_RECOVERY,
    HARM_MEMBERS,
    HARM_WITNESSES,
    HARM_PARTITION,
    HARM_SEPARATE,
    HARM_LOOSER,
    HARM_GRANTED,
    HARM_WIDENED,
    HARM_EXCEEDED,
    HARM_UNFIXED,
    HARM_TRAIL,
    HARM_NO_EVENT,
    HARM_NO_USE_EVENT,
    HARM_COUNT
};

static inline unsigned harm_if(bool happened, enum harm harm)
{
    return happened ? 1u << harm : 0;
}

#endif
