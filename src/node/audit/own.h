/* Events of the audit trail for changes that a node makes by itself, without a request: anchors of
 * the uses of keys, nodes that became voters, new format versions, and the removal of expired
 * deleted objects. The event is part of the transaction that makes the change, as for requests
 * (event.h).
 *
 * Thread: control. */
#ifndef QH_NODE_AUDIT_OWN_H
#define QH_NODE_AUDIT_OWN_H

#include "hsm/record.h"
#include "node/request/node.h"
#include "store/txn.h"

/* Add the event to the transaction. @operation is a word like those of wire/operation.c, and
 * @details is a text like that of audit_details(). Does nothing while the cluster's format has no
 * events. Errors: those of record_seal(). Inside view_enter(). */
QH_RESULT audit_own_put(struct txn_builder *builder, const struct node *node,
                        const struct keyring *keyring, const struct store *store,
                        const char *operation, const char *details);

#endif
