/* Changes that a node makes by itself. */
#include "node/control/own_change.h"

#include <sodium.h>
#include <stdlib.h>

void own_change_begin(struct txn_builder *builder, const struct store *store)
{
    static const uint8_t answer = 1;
    uint8_t id[ONCE_ID_SIZE];

    randombytes_buf(id, sizeof id);
    txn_build_once(builder, id, store_revision(store), (struct bytes){&answer, sizeof answer});
}

void own_change_compare(struct txn_builder *builder, const struct store *store,
                        const struct record_key *key)
{
    struct store_record record;

    if (store_get(store, record_key_bytes(key), &record)) {
        txn_build_compare(builder, TXN_AT_REVISION, record_key_bytes(key), record.mod_revision);
    } else {
        txn_build_compare(builder, TXN_ABSENT, record_key_bytes(key), 0);
    }
}

QH_RESULT own_change_put(struct txn_builder *builder, const struct keyring *keyring,
                         const struct store *store, const struct record_key *key,
                         const ProtobufCMessage *message, struct buffer *ret_transaction)
{
    struct store_record old = {.value = {NULL, 0}};
    struct buffer value = {0};
    enum qh_err err, built;

    (void)store_get(store, record_key_bytes(key), &old);
    err = record_seal(keyring, key, old.value, message, &value);
    if (err == QH_OK) {
        txn_build_put(builder, record_key_bytes(key), buffer_bytes(value), 0);
    }
    buffer_free(&value);
    built = txn_build_end(builder, ret_transaction);
    if (err != QH_OK && built == QH_OK) {
        buffer_free(ret_transaction);
    }
    return err != QH_OK ? err : built;
}
