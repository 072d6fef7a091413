/* Reads anchors, the events of the cluster's trail that have a link of a node's chain
 * (node/usage/anchor.h). Pure. */
#ifndef QH_CLI_AUDIT_ANCHOR_H
#define QH_CLI_AUDIT_ANCHOR_H

#include "cli/audit/verify_chain.h"

/* Read the event of an anchor. Returns false if it is another event, or has another form. */
bool audit_anchor_read(const Quadhsm__AuditEvent *event, struct audit_anchor *ret_anchor);

/* The link that @block has for the last use of @anchor, or NULL. A block also has the link of the
 * event before its first one. */
const uint8_t *audit_anchor_link(const struct audit_anchor *anchor,
                                 const Quadhsm__AuditBlock *block);

#endif
