/* Makes changes by the node itself that the audit trail must record. The event and the change are
 * one transaction, so that neither exists without the other.
 *
 * Thread: control. */
#ifndef QH_NODE_AUDIT_OWN_CHANGE_H
#define QH_NODE_AUDIT_OWN_CHANGE_H

#include "node/control/control.h"
#include "node/control/own_change.h"

/* own_change_put() with an event: @operation and @details as in audit_own_put().
 * Errors: those of both. Owns: buffer_free(). */
QH_RESULT own_event_put(struct txn_builder *builder, const struct control *control,
                        const struct record_key *key, const ProtobufCMessage *message,
                        const char *operation, const char *details, struct buffer *ret_transaction);

#endif
