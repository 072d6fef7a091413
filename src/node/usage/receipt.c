/* Makes and signs receipts, and puts them into answers. */
#include "node/usage/receipt.h"

#include "base/log.h"
#include "node/request/node.h"
#include "wire/frame.h"

/* Inside view_enter(). Owns: *ret_body comes from wire_allocator. */
static QH_RESULT pack_body(const struct usage_entry *entry, const struct usage_head *head,
                           const struct keyring *keyring, struct bytes event,
                           ProtobufCBinaryData *ret_body)
{
    Quadhsm__UseReceiptBody body;
    uint8_t *base;

    quadhsm__use_receipt_body__init(&body);
    body.cluster = wire_lend((struct bytes){keyring_cluster(keyring), 16});
    body.node = wire_borrow(entry->request->node->config->node);
    body.chain = wire_lend((struct bytes){head->chain, sizeof head->chain});
    body.link = wire_lend((struct bytes){entry->link, sizeof entry->link});
    body.event = wire_lend(event);
    if (entry->has_public_key) {
        body.public_key = wire_lend((struct bytes){entry->public_key, sizeof entry->public_key});
    }
    base = wire_zalloc(quadhsm__use_receipt_body__get_packed_size(&body));
    if (base == NULL) {
        return QH_ENOMEM;
    }
    *ret_body = wire_lend((struct bytes){base, quadhsm__use_receipt_body__pack(&body, base)});
    return QH_OK;
}

/* Inside view_enter(). */
static QH_RESULT make(const struct usage_entry *entry, const struct usage_head *head,
                      struct bytes event, Quadhsm__UseReceipt *receipt)
{
    const struct keyring *keyring = view_keyring(entry->request->node->view);
    uint8_t signature[AUDIT_SIGNATURE_SIZE];
    enum qh_err err =
        keyring != NULL ? pack_body(entry, head, keyring, event, &receipt->body) : QH_ELOCKED;

    if (err == QH_OK) {
        err = audit_receipt_sign(keyring_audit_key(keyring),
                                 (struct bytes){receipt->body.data, receipt->body.len}, signature);
    }
    if (err == QH_OK) {
        receipt->signature = wire_bytes((struct bytes){signature, sizeof signature});
        err = receipt->signature.data != NULL ? QH_OK : QH_ENOMEM;
    }
    return err;
}

void usage_receipt_add(const struct usage_entry *entry, const struct usage_head *head,
                       struct bytes event)
{
    Quadhsm__Response *response = entry->request->response;
    Quadhsm__UseReceipt *receipt;
    enum qh_err err;

    if (response == NULL || response->result_case != QUADHSM__RESPONSE__RESULT_OUTPUT) {
        return;
    }
    receipt = wire_message_new(&quadhsm__use_receipt__descriptor);
    if (receipt == NULL) {
        return;
    }
    view_enter();
    err = make(entry, head, event, receipt);
    view_leave();
    if (err == QH_OK) {
        response->output->receipt = receipt;
    } else {
        log_warning("an answer has no receipt: %s", err_message(err));
        wire_message_free(&receipt->base);
    }
}
