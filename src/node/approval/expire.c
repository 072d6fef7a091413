/* Lets the leader remove expired approvals. Even before that, record.h no longer finds
 * them. */
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "node/approval/gate.h"
#include "node/approval/record.h"
#include "node/audit/own.h"
#include "node/control/control_private.h"
#include "node/control/own_change.h"
#include "wire/frame.h"

#define INTERVAL_MS 10000u

struct search {
    const struct control *control;
    struct store_record found;
    bool any;
};

/* Stop at the first approval that has expired or cannot be opened. Both kinds are removed. */
static bool visit(void *data, const struct store_record *record)
{
    struct search *search = data;
    ProtobufCMessage *message;
    enum qh_err err = record_open(search->control->keyring, record->key, record->value,
                                  &quadhsm__approval__descriptor, &message);

    if (err == QH_ENOMEM || err == QH_ESYSTEM) {
        return false;
    }
    search->any = err != QH_OK || !approval_record_lasts((const Quadhsm__Approval *)message,
                                                         node_unix_ms(search->control->node));
    if (err == QH_OK) {
        wire_message_free(message);
    }
    search->found = *record;
    return !search->any;
}

/* Errors: QH_ENOTFOUND if there is nothing to do. */
static QH_RESULT build(const struct control *control, struct buffer *ret_transaction)
{
    const struct store *store = replica_store(control->replica);
    struct record_key prefix = record_prefix("q");
    struct search search = {.control = control};
    struct txn_builder builder;
    char details[64] = "id=";
    enum qh_err err, built;

    store_scan(store, record_key_bytes(&prefix), (struct bytes){NULL, 0}, visit, &search);
    if (!search.any || search.found.key.size != 2 + 16) {
        return QH_ENOTFOUND;
    }
    (void)sodium_bin2hex(details + 3, sizeof details - 3, search.found.key.base + 2, 16);
    own_change_begin(&builder, store);
    txn_build_compare(&builder, TXN_AT_REVISION, search.found.key, search.found.mod_revision);
    txn_build_delete(&builder, search.found.key);
    err = audit_own_put(&builder, control->node, control->keyring, store, "approval_expired",
                        details);
    built = txn_build_end(&builder, ret_transaction);
    if (err != QH_OK && built == QH_OK) {
        buffer_free(ret_transaction);
    }
    return err != QH_OK ? err : built;
}

/* If the removal was refused, a later tick tries again. */
static void on_done(void *data, const struct propose_result *result)
{
    struct control *control = data;

    control->approvals.proposed = false;
    if (result->outcome == PROPOSE_APPLIED) {
        control->approvals.next_ms = 0; /* more approvals may have expired */
    }
}

void approval_gate_tick(struct control *control, uint64_t now_ms)
{
    struct replica_status status;
    struct buffer transaction;
    enum qh_err err;

    if (control->approvals.proposed || now_ms < control->approvals.next_ms) {
        return;
    }
    control->approvals.next_ms = now_ms + INTERVAL_MS;
    replica_status(control->replica, &status);
    if (!status.ready) {
        return;
    }
    view_enter();
    err = build(control, &transaction);
    view_leave();
    if (err == QH_OK) {
        control->approvals.proposed =
            replica_propose(control->replica, buffer_bytes(transaction), OWN_CHANGE_TIMEOUT_MS,
                            on_done, control) == QH_OK;
        buffer_free(&transaction);
    }
}
