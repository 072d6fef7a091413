/* Checks the chains with older events of officers, which precede the cluster's trail in a file
 * (node/audit/retention.h). verify_chain.c passes their blocks here. Pure. */
#ifndef QH_CLI_AUDIT_VERIFY_OLDER_H
#define QH_CLI_AUDIT_VERIFY_OLDER_H

#include "crypto/audit/chain.h"
#include "proto/audit.pb-c.h"

struct audit_older_chain {
    uint64_t first_position; /* 0: nothing was checked */
    uint64_t count;          /* of its events that were checked */
    uint64_t last_event;
    uint64_t since_event; /* from its end: it has all of the role's events from this one on */
    uint8_t link[AUDIT_LINK_SIZE];
    bool ended;
};

struct audit_older { /* all zero at first */
    bool begun;
    uint8_t cluster[16];
    uint64_t trail_event; /* from the ends: the first event of the cluster's trail */
    struct audit_older_chain so, po;
    bool badly_signed; /* the problem is a signature */
    char problem[200];
};

/* Check the next block, whose field older is set. Then call @visit for each of its events.
 * Errors: QH_ECORRUPT, with @problem. */
QH_RESULT audit_older_add(struct audit_older *older, const uint8_t public[AUDIT_PUBLIC_SIZE],
                          const Quadhsm__AuditBlock *block,
                          void (*visit)(void *data, const Quadhsm__AuditEvent *event), void *data);

/* Check that the chains are complete, and that the cluster's trail continues them with @first.
 * Errors: QH_ECORRUPT, with @problem. */
QH_RESULT audit_older_end(struct audit_older *older, const Quadhsm__AuditBlock *first);

#endif
