/* The record of the last backup. */
#include "hsm/last_backup.h"

#include "wire/frame.h"

uint64_t last_backup_unix_s(const struct keyring *keyring, const struct store *store)
{
    struct record_key key = record_key_backup();
    ProtobufCMessage *message;
    uint64_t made_unix_s;

    if (keyring == NULL || record_load(keyring, store, &key, &qhrec__last_backup__descriptor,
                                       &message, NULL) != QH_OK) {
        return 0;
    }
    made_unix_s = ((const Qhrec__LastBackup *)message)->made_unix_s;
    wire_message_free(message);
    return made_unix_s;
}
