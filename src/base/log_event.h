/* Events that change what the cluster can lose. Their names are stable, so that programs can wait
 * for them: quadhsmd(8) has the table. */
#ifndef QH_BASE_LOG_EVENT_H
#define QH_BASE_LOG_EVENT_H

/* Append only; a name keeps its meaning. */
#define LOG_EVENT_TABLE(X)                                  \
    X(LOG_EVENT_MEMBER_LOST, "member-lost")                 \
    X(LOG_EVENT_MEMBER_REACHABLE, "member-reachable")       \
    X(LOG_EVENT_LEADER_CHANGED, "leader-changed")           \
    X(LOG_EVENT_QUORUM_LOST, "quorum-lost")                 \
    X(LOG_EVENT_QUORUM_BACK, "quorum-back")                 \
    X(LOG_EVENT_NODE_JOINED, "node-joined")                 \
    X(LOG_EVENT_NODE_REMOVED, "node-removed")               \
    X(LOG_EVENT_NODE_REPLACED, "node-replaced")             \
    X(LOG_EVENT_CLUSTER_RECOVERED, "cluster-recovered")     \
    X(LOG_EVENT_CLUSTER_RESTORED, "cluster-restored")       \
    X(LOG_EVENT_SNAPSHOT_FAILED, "snapshot-failed")         \
    X(LOG_EVENT_DISK_LOW, "disk-low")                       \
    X(LOG_EVENT_DISK_FULL, "disk-full")                     \
    X(LOG_EVENT_DISK_FREE, "disk-free")                     \
    X(LOG_EVENT_CLOCK_APART, "clock-apart")                 \
    X(LOG_EVENT_CLOCK_RIGHT, "clock-right")                 \
    X(LOG_EVENT_CERTIFICATE_RENEWED, "certificate-renewed") \
    X(LOG_EVENT_CERTIFICATE_ENDING, "certificate-ending")   \
    X(LOG_EVENT_LOCKED, "locked")                           \
    X(LOG_EVENT_UNLOCKED, "unlocked")                       \
    X(LOG_EVENT_ZEROIZED, "zeroized")                       \
    X(LOG_EVENT_NODE_STOPPED, "node-stopped")               \
    X(LOG_EVENT_FORGED_ENTRIES, "forged-entries")           \
    X(LOG_EVENT_HISTORY_LOST, "history-lost")               \
    X(LOG_EVENT_DISK_STALLED, "disk-stalled")               \
    X(LOG_EVENT_DISK_RECOVERED, "disk-recovered")

enum log_event {
#define LOG_EVENT_ENUM(name, text) name,
    LOG_EVENT_TABLE(LOG_EVENT_ENUM)
#undef LOG_EVENT_ENUM
};

/* A detail of an event for programs, in addition to the text for people. */
struct log_field {
    const char *name; /* lower-case letters and '_'; NULL ends an array */
    const char *text; /* NULL: the value is @number */
    long long number;
};
#define LOG_FIELDS_MAX 6u
#define LOG_TEXT(field, value)           \
    {                                    \
        .name = (field), .text = (value) \
    }
#define LOG_NUMBER(field, value)                      \
    {                                                 \
        .name = (field), .number = (long long)(value) \
    }
#define LOG_FIELDS(...) ((const struct log_field[]){__VA_ARGS__, {.name = (const char *)0}})

#endif
