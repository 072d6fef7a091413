/* Says what a move has led to, and whether a policy forbids that. It looks only at the records
 * before and after the move, at the answers and at the events. It does not use the product's table
 * of effects, which is what the search tests. */
#ifndef QH_TESTS_SEARCH_ORACLE_H
#define QH_TESTS_SEARCH_ORACLE_H

#include "tests/search/start.h"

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
    HARM_TRAIL,
    HARM_NO_EVENT,
    HARM_NO_USE_EVENT,
    HARM_COUNT
};

static inline unsigned harm_if(bool happened, enum harm harm)
{
    return happened ? 1u << harm : 0;
}

/* One word, and a sentence without its full stop. */
const char *oracle_name(enum harm harm);
const char *oracle_words(enum harm harm);

/* The harms that one person must not reach under @policy. */
unsigned oracle_forbidden(const struct start_policy *policy);

/* The harms of the move from @state to @after and @anna. The rig's log must have only this move. */
unsigned oracle_judge(const struct state *state, const struct survey *after,
                      const struct person *anna, const struct outcome *outcome);

#endif
