/* Changes that a node makes by itself, with their events. */
#include "node/audit/own_change.h"

#include <stdlib.h>

#include "node/audit/own.h"
#include "node/control/control_private.h"

QH_RESULT own_event_put(struct txn_builder *builder, const struct control *control,
                        const struct record_key *key, const ProtobufCMessage *message,
                        const char *operation, const char *details, struct buffer *ret_transaction)
{
    const struct store *store = replica_store(control->replica);
    struct buffer transaction;
    enum qh_err told, err;

    view_enter();
    told = audit_own_put(builder, control->node, control->keyring, store, operation, details);
    view_leave();
    err = own_change_put(builder, control->keyring, store, key, message, &transaction);
    if (err == QH_OK && told != QH_OK) {
        buffer_free(&transaction);
        return told;
    }
    if (err == QH_OK) {
        *ret_transaction = transaction;
    }
    return err;
}
