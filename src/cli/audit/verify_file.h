/* Checks a whole export, block by block: the cluster's trail, then each node's usage log. A log
 * must agree with its anchors in the trail, and belong to the same export (crypto/audit/export.h).
 * This finds damage. missing.h finds the uses that an undamaged export does not have.
 *
 * The anchors wait in a spool, so memory grows only with the number of nodes. Thread: one. */
#ifndef QH_CLI_AUDIT_VERIFY_FILE_H
#define QH_CLI_AUDIT_VERIFY_FILE_H

#include "cli/audit/missing.h"
#include "cli/term/spool.h"

#define AUDIT_CHAINS_MAX 256u

struct audit_chains {      /* all zero at first, except @public and @tolerant */
    const uint8_t *public; /* AUDIT_PUBLIC_SIZE bytes */
    bool tolerant;         /* continue after flaws in nodes' usage logs */
    struct audit_checker trail;
    struct audit_checker *uses; /* in the order of the file; a node has at most one */
    size_t use_count;
    uint64_t mark; /* 0: an older version has made the export, which does not name the members */
    struct audit_nodes nodes;
    struct spool anchors;
    uint64_t anchor_offset;     /* how far the spool was searched for the current chain */
    struct audit_anchor anchor; /* its next anchor; event 0: there is none */
    char problem[AUDIT_PROBLEM_ROOM];
};
void audit_chains_close(struct audit_chains *chains);

/* Check the next block, and call @visit for its events. They are correct only if it returns QH_OK.
 * Errors: QH_ECORRUPT, QH_ESIGNATURE (the public key may be wrong) and QH_ENOTFOUND (an older
 *         command has left events out), with @problem; QH_ELIMIT; those of the spool. */
QH_RESULT audit_chains_add(struct audit_chains *chains, const Quadhsm__AuditBlock *block,
                           audit_visit visit, void *data);
/* Call this after the last block. It completes @nodes. If the chains are tolerant, a usage log with
 * a flaw has a problem in its own checker. Errors: as above. */
QH_RESULT audit_chains_end(struct audit_chains *chains);
/* Report an error of these functions. Returns an exit status. */
int audit_chains_fail(const struct audit_chains *chains, const struct output *output,
                      enum qh_err err);
/* Report the @problem that a check has found, and say whether it is damage or only a gap. Returns
 * an exit status. */
int audit_check_fail(const struct output *output, enum qh_err err, const char *problem);

/* The number of uses of keys that were checked. */
uint64_t audit_chains_uses(const struct audit_chains *chains);

#endif
