/* The record of the last backup. */
#include "hsm/last_backup.h"

#include "wire/frame.h"

uint64_t last_backup_unix_s(const struct keyring *keyring, const struct store *store)
{
    struct record_key key = record_key_backup();
    MESSAGE_SCOPED ProtobufCMessage *message = NULL;

    if (keyring == NULL || record_load(keyring, store, &key, &qhrec__last_backup__descriptor,
                                       &message, NULL) != QH_OK) {
        return 0;
    }
    return ((const Qhrec__LastBackup *)message)->made_unix_s;
}
