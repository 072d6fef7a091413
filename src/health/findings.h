/* Lists what is wrong with a cluster. Each finding says what happened and what to do. Pure.
 * Thread: one for each list. */
#ifndef QH_HEALTH_FINDINGS_H
#define QH_HEALTH_FINDINGS_H

#include <stdbool.h>

#include "health/facts.h"
#include "health/kinds.h"

enum finding_kind {
#define X(kind, ...) FINDING_##kind,
    FINDING_KINDS(X)
#undef X
};

/* The values are the exit statuses of a Monitoring Plugin. */
enum finding_level { FINDING_OK, FINDING_WARNING, FINDING_CRITICAL };

/* One for each link between voters, of which there is one more during an exchange. */
#define FINDINGS_LINKS_MAX ((VOTERS_MAX + 1u) * VOTERS_MAX / 2u)
/* Also 25 and its flags for each node, two for each partition, one for each gateway and PIN, and 53
 * for the cluster. */
#define FINDINGS_MAX                                                                  \
    (FINDINGS_LINKS_MAX + (25u + NODE_FLAG_COUNT) * NODES_MAX + 2u * PARTITIONS_MAX + \
     FACTS_GATEWAYS_MAX + 2u * FACTS_PINS_MAX + 53u)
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

bool findings_have(const struct findings *findings, enum finding_kind kind);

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
