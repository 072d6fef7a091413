/* Makes events for changes by the node itself. */
#include "node/audit/own.h"

#include <sodium.h>
#include <stdlib.h>

#include "node/audit/event.h"

static char *text_of(const char *text)
{
    return (char *)(uintptr_t)text; /* packing only reads */
}

QH_RESULT audit_own_put(struct txn_builder *builder, const struct node *node,
                        const struct keyring *keyring, const struct store *store,
                        const char *operation, const char *details)
{
    Quadhsm__AuditEvent event;
    struct record_key key;
    struct buffer value;
    uint8_t random[8];
    enum qh_err err;

    if (!view_allows(node->view, FEATURE_AUDIT)) {
        return QH_OK;
    }
    quadhsm__audit_event__init(&event);
    event.unix_ms = node_unix_ms(node);
    event.node = text_of(node->config->node);
    event.operation = text_of(operation);
    event.details = text_of(details);
    randombytes_buf(random, sizeof random);
    key = record_key_event(store_revision(store), random);
    err = record_seal(keyring, &key, (struct bytes){NULL, 0}, &event.base, &value);
    if (err == QH_OK) {
        txn_build_put(builder, record_key_bytes(&key), buffer_bytes(value), 0);
        buffer_free(&value);
    }
    return err;
}
