/* Decides which retention an event of the audit trail has (retention.h), by the weakest role that
 * can cause any number of such events. Pure. Thread: any. */
#ifndef QH_NODE_AUDIT_KEEPER_H
#define QH_NODE_AUDIT_KEEPER_H

#include "hsm/record.h"
#include "proto/audit.pb-c.h"

/* In the details of an export that was made while the chain of security officers was full. */
#define AUDIT_KEEPER_FULL "trail_full=yes"

/* Returns HSM_ROLE_SO, HSM_ROLE_PO, or HSM_ROLE_NONE for an event that is dropped when it leaves
 * the trail. */
enum hsm_role audit_keeper(const Quadhsm__AuditEvent *event);

#endif
