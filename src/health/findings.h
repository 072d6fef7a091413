/* Lists what is wrong with a cluster. Each finding says what happened and what to do. Pure.
 * Thread: one for each list. */
#ifndef QH_HEALTH_FINDINGS_H
#define QH_HEALTH_FINDINGS_H

#include <stdbool.h>

#include "health/facts.h"

/* X(kind, name, degrades). The names are in JSON and in metrics, and never change. A cluster is not
 * healthy while it has a finding that degrades. The other findings are about upkeep: the nodes
 * work today, but an operator has to act. */
#define FINDING_KINDS(X)                           \
    X(NO_QUORUM, "no_quorum", true)                \
    X(NO_LEADER, "no_leader", true)                \
    X(NO_KEYS, "no_keys", true)                    \
    X(HISTORY_LOST, "history_lost", true)          \
    X(FORGED, "forged", true)                      \
    X(HISTORY_DAMAGED, "history_damaged", true)    \
    X(DUPLICATE, "duplicate", false)               \
    X(REFUSED, "refused", true)                    \
    X(REGION_LOST, "region_lost", true)            \
    X(DOWN, "down", true)                          \
    X(SILENT, "silent", true)                      \
    X(HANGS, "hangs", true)                        \
    X(CUT_OFF, "cut_off", true)                    \
    X(DEAF, "deaf", true)                          \
    X(LINK_CUT, "link_cut", true)                  \
    X(LINK_ONE_WAY, "link_one_way", true)          \
    X(NARROW_PATH, "narrow_path", true)            \
    X(NO_PROGRESS, "no_progress", true)            \
    X(UNRESOLVED, "unresolved", true)              \
    X(UNREACHABLE_HERE, "unreachable_here", true)  \
    X(UNRESOLVED_HERE, "unresolved_here", true)    \
    X(LOCKED, "locked", true)                      \
    X(DRAINED, "drained", true)                    \
    X(STOPPING, "stopping", true)                  \
    X(STALE, "stale", true)                        \
    X(MAX_STALENESS, "max_staleness", true)        \
    X(STARTING, "starting", true)                  \
    X(JOINING, "joining", true)                    \
    X(DEMOTING, "demoting", true)                  \
    X(LEAVING, "leaving", true)                    \
    X(LEFT_OUT, "left_out", true)                  \
    X(CATCHING_UP, "catching_up", true)            \
    X(BEHIND, "behind", true)                      \
    X(DISK_STALLED, "disk_stalled", true)          \
    X(DISK_FAULT, "disk_fault", true)              \
    X(DOUBTFUL, "doubtful", true)                  \
    X(NO_SPACE, "no_space", true)                  \
    X(DISK_FULL, "disk_full", true)                \
    X(UNRECORDED, "unrecorded", true)              \
    X(STORE_FULL, "store_full", true)              \
    X(SELF_TEST, "self_test", true)                \
    X(WRONG_RESULTS, "wrong_results", true)        \
    X(OVERLOADED, "overloaded", true)              \
    X(CONGESTED, "congested", true)                \
    X(FROZEN, "frozen", true)                      \
    X(SECRETS_PENDING, "secrets_pending", true)    \
    X(STOLEN, "stolen", true)                      \
    X(CRASHED, "crashed", false)                   \
    X(QUARANTINE, "quarantine", false)             \
    X(FORGOTTEN, "forgotten", false)               \
    X(FORWARDED, "forwarded", false)               \
    X(RESERVE, "reserve", false)                   \
    X(PREFERRED, "preferred", false)               \
    X(REPAIR, "repair", false)                     \
    X(INVARIANT, "invariant", false)               \
    X(CERTIFICATE, "certificate", false)           \
    X(CREDENTIAL_ENDS, "credential_ends", false)   \
    X(CREDENTIAL_WEAK, "credential_weak", false)   \
    X(CREDENTIAL_CLASH, "credential_clash", false) \
    X(ISSUER_LATE, "issuer_late", false)           \
    X(PIN_LAST_TRY, "pin_last_try", false)         \
    X(ROTATION_OVERDUE, "rotation_overdue", false) \
    X(GATEWAY, "gateway", false)                   \
    X(GATEWAY_USERS, "gateway_users", false)       \
    X(TIMING, "timing", false)                     \
    X(CLOCKS, "clocks", false)                     \
    X(VERSIONS, "versions", false)                 \
    X(ROOM, "room", false)                         \
    X(WORN_KEY, "worn_key", false)                 \
    X(EXPOSURE, "exposure", false)                 \
    X(BACKUP, "backup", false)                     \
    X(AUDIT, "audit", false)

enum finding_kind {
#define X(kind, name, degrades) FINDING_##kind,
    FINDING_KINDS(X)
#undef X
};

/* The values are the exit statuses of a Monitoring Plugin. */
enum finding_level { FINDING_OK, FINDING_WARNING, FINDING_CRITICAL };

/* One for each link between voters, of which there is one more during an exchange. */
#define FINDINGS_LINKS_MAX ((VOTERS_MAX + 1u) * VOTERS_MAX / 2u)
/* Also 25 for each node, one for each partition and gateway, and 53 for the cluster. */
#define FINDINGS_MAX \
    (FINDINGS_LINKS_MAX + 25u * NODES_MAX + PARTITIONS_MAX + FACTS_GATEWAYS_MAX + 53u)
#define FINDING_TEXT_ROOM 384u
#define FINDING_BRIEF_ROOM 160u
#define FINDING_NO_NODE (-1)
#define FINDING_LATER ", but only when changes work again" /* ends such advice */

struct finding {
    enum finding_kind kind;
    enum finding_level level;
    int node,
        peer; /* indexes in facts.nodes, or FINDING_NO_NODE; @peer is the other end of a link */
    char what[FINDING_TEXT_ROOM];   /* "beta does not answer" */
    char advice[FINDING_TEXT_ROOM]; /* an imperative */
    bool changes_wait; /* findings_advise() then marks the commands that cannot work now. */
    char brief[FINDING_BRIEF_ROOM]; /* for the headline: "beta unreachable"; may be empty */
    bool covered;                   /* Another finding says it, so only programs get this one. */
};

struct findings {
    bool changes_wait; /* for the findings that are added */
    unsigned count;
    struct finding all[FINDINGS_MAX];
};

const char *findings_kind_name(enum finding_kind kind);
bool findings_kind_degrades(enum finding_kind kind);

/* Append a finding about @node. The format gives its text @what. Texts are cut to fit. */
struct finding *findings_add(struct findings *findings, enum finding_kind kind,
                             enum finding_level level, int node, const char *format, ...)
    __attribute__((format(printf, 5, 6)));
void findings_advise(struct finding *finding, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
void findings_brief(struct finding *finding, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/* Returns true if @text names a command that is not known to work while changes wait. @program is
 * the text before the words of each command. */
bool findings_need_leader(const char *text, const char *program);

/* Put the worst findings first. The sort is stable. */
void findings_sort(struct findings *findings);

/* The limits at which a figure becomes a finding. */
struct verdict_pair {
    unsigned warning, critical;
};

struct verdict_limits {
    struct verdict_pair certificate_days; /* A certificate is valid for fewer days. */
    struct verdict_pair spare;            /* Fewer nodes can be lost before changes stop. */
    struct verdict_pair behind;           /* A node lacks this many log entries. */
    struct verdict_pair full_percent;     /* A partition or the cluster is this full. */
    unsigned backup_days;                 /* The last backup is this old. 0: no limit */
};

#endif
