/* Decides whether a cluster is healthy, what is wrong with it, and which further failures it
 * survives. `quadhsm cluster status`, `quadhsm cluster check`, the status page and the metrics that
 * the alerts use all come from verdict_judge(). They only gather facts and print.
 * Pure. Thread: any. */
#ifndef QH_HEALTH_VERDICT_H
#define QH_HEALTH_VERDICT_H

#include "health/facts.h"
#include "health/findings.h"
#include "health/outlook.h"

#define VERDICT_CERTIFICATE_DAYS 30u

/* Only `quadhsm cluster check` has options for other limits. */
extern const struct verdict_limits verdict_default_limits;

enum verdict_health {
    VERDICT_HEALTHY,  /* No finding degrades the cluster. */
    VERDICT_DEGRADED, /* There is a fault, but the cluster has a leader and a majority. */
    VERDICT_NO_LEADER,
    VERDICT_NO_QUORUM,
};

/* This struct is too large for the stack. */
struct verdict {
    enum verdict_health health;
    enum finding_level level;       /* of the worst finding */
    char headline[FACTS_TEXT_ROOM]; /* "healthy: 5 of 5 voters, can lose 2 more" */
    struct outlook outlook;
    struct findings findings; /* worst first */
};

void verdict_judge(const struct facts *facts, const struct verdict_limits *limits,
                   struct verdict *ret_verdict);

/* List only the faults that the nodes report about themselves, for an observer that has asked only
 * the node @index. @no_quorum is that node's own verdict. */
void verdict_judge_node(const struct facts *facts, unsigned index, bool no_quorum,
                        struct findings *ret_findings);

const char *verdict_health_name(enum verdict_health health); /* "no leader" */
bool verdict_changes_wait(const struct verdict *verdict);

#endif
