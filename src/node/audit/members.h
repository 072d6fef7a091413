/* Names the members in the end of the audit trail, so that a verifier knows whose uses of keys an
 * export must have (crypto/audit/export.h). Thread: control, between view_enter() and
 * view_leave(). */
#ifndef QH_NODE_AUDIT_MEMBERS_H
#define QH_NODE_AUDIT_MEMBERS_H

#include "node/request/request.h"

/* Complete the answer to an AuditRead, if the client has asked for the members and the page has the
 * end. Errors: QH_ENOMEM, QH_ESYSTEM. */
QH_RESULT audit_members_add(struct request *request);

#endif
