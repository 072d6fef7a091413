/* Reads and writes the failed logins of a role or a user, as part of a change. */
#include "node/control/logins_record.h"

#include "wire/frame.h"

QH_RESULT logins_record_load(const struct keyring *keyring, const struct store *store,
                             const uint8_t partition[PARTITION_ID_SIZE], enum hsm_role role,
                             struct logins_record *ret_record)
{
    struct logins_record record = {.key = record_key_logins(partition, (uint32_t)role)};
    MESSAGE_SCOPED ProtobufCMessage *message = NULL;
    enum qh_err err = record_load(keyring, store, &record.key, &qhrec__logins__descriptor, &message,
                                  &record.record);

    if (err == QH_OK) {
        record.exists = true;
        err = logins_read((const Qhrec__Logins *)message, &record.logins);
    } else if (err == QH_ENOTFOUND) {
        err = QH_OK;
    }
    if (err == QH_OK) {
        *ret_record = record;
    }
    return err;
}

QH_RESULT logins_record_put(const struct keyring *keyring, const struct logins_record *record,
                            struct change_list *list)
{
    struct bytes key = record_key_bytes(&record->key);
    struct bytes old = record->exists ? record->record.value : (struct bytes){NULL, 0};
    SCOPED(buffer_free) struct buffer value = {0};
    enum qh_err err;

    change_compare(list, record->exists ? TXN_AT_REVISION : TXN_ABSENT, key,
                   record->exists ? record->record.mod_revision : 0);
    if (logins_empty(&record->logins)) {
        if (record->exists) {
            change_delete(list, key);
        }
        return QH_OK;
    }
    err = logins_seal(keyring, &record->key, old, &record->logins, &value);
    if (err == QH_OK) {
        change_put(list, key, buffer_bytes(value));
    }
    return err;
}

void logins_record_delete(const struct store *store, const uint8_t partition[PARTITION_ID_SIZE],
                          enum hsm_role role, struct change_list *list)
{
    struct record_key key = record_key_logins(partition, (uint32_t)role);
    struct store_record record;

    if (store_get(store, record_key_bytes(&key), &record)) {
        change_compare(list, TXN_AT_REVISION, record_key_bytes(&key), record.mod_revision);
        change_delete(list, record_key_bytes(&key));
    }
}
