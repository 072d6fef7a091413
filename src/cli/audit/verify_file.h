/* Checks a whole audit file offline: the cluster's trail, then each node's usage log,
 * which must agree with its anchors in the trail. Pure. Thread: one. */
#ifndef QH_CLI_AUDIT_VERIFY_FILE_H
#define QH_CLI_AUDIT_VERIFY_FILE_H

#include "cli/audit/verify_chain.h"

#define AUDIT_CHAINS_MAX 256u

struct audit_chains {      /* all zero at first, except @public and @part */
    const uint8_t *public; /* AUDIT_PUBLIC_SIZE bytes */
    bool part;             /* older uses are left out on purpose */
    bool tolerant;         /* continue after flaws in nodes' usage logs */
    struct audit_checker trail;
    struct audit_checker *uses; /* in the order of their first blocks */
    size_t use_count;
    struct audit_anchor *anchors; /* sorted by chain, then by event */
    size_t anchor_count, anchor_room;
    bool sorted;
    char problem[AUDIT_PROBLEM_ROOM];
};
void audit_chains_close(struct audit_chains *chains);

/* Check the next block, and call @visit for each of its correct events.
 * Errors: QH_ECORRUPT, with @problem; QH_ENOMEM. */
QH_RESULT audit_chains_add(struct audit_chains *chains, const Quadhsm__AuditBlock *block,
                           audit_visit visit, void *data);

/* Return the problem of the next usage log that has a flaw, starting at *index, which is
 * advanced. NULL: there are no more. For tolerant chains, before audit_chains_end(). */
const char *audit_chains_flaw(struct audit_chains *chains, size_t *index);

/* May the uses of this node be missing? */
typedef bool (*audit_excuse)(void *data, const char *node);
/* After the last block. Errors: as above. */
QH_RESULT audit_chains_end(struct audit_chains *chains, audit_excuse excuse, void *data);

/* Read the event of an anchor. Returns false if it is another event, or has another form. */
bool audit_anchor_read(const Quadhsm__AuditEvent *event, struct audit_anchor *ret_anchor);

#endif
