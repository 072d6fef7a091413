/* Names the reasons for which the leadership moves, for the log and for a metric. */
#ifndef QH_GLUE_LEAD_REASON_H
#define QH_GLUE_LEAD_REASON_H

/* X(reason, name). The names are the values of a metric's label, so they never change. */
#define LEAD_REASONS(X)                   \
    /* A follower gives its leader up. */ \
    X(CLOSED, "leader_closed")            \
    X(SILENT, "leader_silent")            \
    /* A leader steps down. */            \
    X(NO_MAJORITY, "no_majority")         \
    X(NO_COMMITS, "no_commits")           \
    X(STARVED, "starved")                 \
    X(STALLED, "disk_stalled")            \
    X(UNWRITABLE, "disk_unwritable")      \
    /* A leader hands over. */            \
    X(NO_PROPOSALS, "no_proposals")       \
    X(STANDSTILL, "standstill")           \
    X(DRAINED, "drained")                 \
    X(SPACE, "disk_space")                \
    X(STOPPING, "stopping")               \
    X(LEAVING, "losing_vote")             \
    X(NO_KEY, "no_key")                   \
    X(HISTORY, "history")                 \
    X(REGION, "preferred_region")         \
    X(ASKED, "transfer")

enum lead_reason {
#define X(reason, name) LEAD_REASON_##reason,
    LEAD_REASONS(X)
#undef X
        LEAD_REASON_COUNT,
    LEAD_REASON_NONE = LEAD_REASON_COUNT /* The action moves no leadership. */
};

const char *lead_reason_name(enum lead_reason reason);

/* Log a move. @node is the leader that was given up, or the heir, or NULL if there is neither. */
void lead_reason_log(enum lead_reason reason, const char *node);

#endif
