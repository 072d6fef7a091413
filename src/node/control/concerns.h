/* Finds what will fail for programs unless an officer acts: credentials that end, are weak or
 * clash, users of revoked gateways, and scheduled rotations that do not
 * happen. Thread: control. */
#ifndef QH_NODE_CONTROL_CONCERNS_H
#define QH_NODE_CONTROL_CONCERNS_H

#include "health/facts.h"
#include "node/control/job.h"

#define CONCERNS_CREDENTIAL_DAYS 30u /* before and after the end of a credential */
#define CONCERNS_OVERDUE_S 3600u     /* after a rotation was due */

/* Looks for a name whose rotation is overdue. Each node does so, because each answers the status.
 */
extern const struct job_type concerns_job;

/* The sentences have ids of keys, because monitors must not learn names. Inside view_enter(). */
void concerns_list(const struct node *node, struct facts_concerns *ret_concerns);

#endif
