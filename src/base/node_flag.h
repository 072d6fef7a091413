/* The flags that a node raises about itself. They travel as one word in its reports to the peers
 * and in its answers, and src/health/kinds.h puts them into words. doc/internals/recipes.md says
 * how to add one. */
#ifndef QH_BASE_NODE_FLAG_H
#define QH_BASE_NODE_FLAG_H

#include <stdbool.h>
#include <stdint.h>

/* X(flag, name). Nodes send the numbers, and the names are in JSON, so only append. */
#define NODE_FLAGS(X)                                                                              \
    X(UNRECORDED, "unrecorded")           /* Writes to its usage log fail. */                      \
    X(OVERLOADED, "overloaded")           /* It has lately refused requests for lack of time. */   \
    X(CONGESTED, "congested")             /* It has lately had more changes than the log takes. */ \
    X(COMMITS_SLOWLY, "commits_slowly")   /* It leads, and its commits take seconds. */            \
    X(USES_UNEXPORTED, "uses_unexported") /* Its usage log is about to drop unexported uses. */    \
    X(REFUSES_CONNECTIONS, "refuses_connections") /* It has lately had too many clients. */        \
    X(REQUESTS_FAIL, "requests_fail")             /* It has lately failed at a request. */         \
    X(DAMAGED_RECORDS, "damaged_records")         /* Some of its records do not open. */

enum node_flag {
#define X(flag, name) NODE_FLAG_##flag,
    NODE_FLAGS(X)
#undef X
        NODE_FLAG_COUNT
};
_Static_assert(NODE_FLAG_COUNT <= 32, "the flags are one word");

#define NODE_FLAG_BIT(flag) (1u << (flag))

/* Older builds know these flags as fields of their own, so they are still sent that way. */
#define NODE_FLAGS_WITH_FIELDS (NODE_FLAG_BIT(NODE_FLAG_COMMITS_SLOWLY + 1) - 1u)

static inline bool node_flag_in(uint32_t flags, enum node_flag flag)
{
    return (flags & NODE_FLAG_BIT(flag)) != 0;
}

/* Returns @flags with @flag raised or cleared. */
static inline uint32_t node_flag_put(uint32_t flags, enum node_flag flag, bool raised)
{
    return raised ? flags | NODE_FLAG_BIT(flag) : flags & ~NODE_FLAG_BIT(flag);
}

#endif
