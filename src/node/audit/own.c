/* Makes events for changes by the node itself. */
#include "node/audit/own.h"

#include "node/audit/event.h"
#include "wire/frame.h"

QH_RESULT audit_own_put(struct change_list *list, const struct node *node, const char *operation,
                        const char *details)
{
    Quadhsm__AuditEvent event;

    if (!view_allows(node->view, FEATURE_AUDIT)) {
        return QH_OK;
    }
    quadhsm__audit_event__init(&event);
    event.unix_ms = node_unix_ms(node);
    event.node = wire_borrow(node->config->node);
    event.operation = wire_borrow(operation);
    event.details = wire_borrow(details);
    return audit_event_put_message(list, node, &event);
}

QH_RESULT audit_own_update(struct change_list *list, const struct node *node,
                           const struct record_key *key, const ProtobufCMessage *message,
                           const char *operation, const char *details)
{
    enum qh_err err = audit_own_put(list, node, operation, details);

    return err == QH_OK ? change_update_record(list, node->control, key, message) : err;
}
