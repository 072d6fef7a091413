/* Events of the audit trail for changes that a node makes by itself, without a request: anchors of
 * the usage log, nodes that became voters, new format versions, and the removal of expired deleted
 * objects. The event is part of the transaction that makes the change, as for requests (event.h).
 *
 * Thread: control, inside view_enter(). */
#ifndef QH_NODE_AUDIT_OWN_H
#define QH_NODE_AUDIT_OWN_H

#include "node/control/change_list.h"
#include "node/request/node.h"

/* Add the event to @list. @operation is a word like those of wire/operation.c, and @details is a
 * text like that of audit_details(). Does nothing while the cluster's format has no events.
 * Errors: those of record_seal(). */
QH_RESULT audit_own_put(struct change_list *list, const struct node *node, const char *operation,
                        const char *details);

/* Add the event, and the change that it describes: change_update_record() of @key. */
QH_RESULT audit_own_update(struct change_list *list, const struct node *node,
                           const struct record_key *key, const ProtobufCMessage *message,
                           const char *operation, const char *details);

#endif
