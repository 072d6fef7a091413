/* Makes the new plaintext of an old record: replaces its inner seals, and marks what is exposed. */
#include <string.h>

#include "crypto/core/seal.h"
#include "hsm/former.h"
#include "hsm/reseal/exposure.h"
#include "hsm/reseal/reseal_private.h"
#include "wire/frame.h"

/* ---- messages ---- */

/* Replace the message that follows the version byte in the opener's room. */
static QH_RESULT repack(struct reseal *reseal, const ProtobufCMessage *message,
                        struct opened *opened)
{
    size_t size = 1 + protobuf_c_message_get_packed_size(message);
    enum qh_err err;

    if (size > STORE_VALUE_SIZE_MAX - SEAL_OVERHEAD) {
        return QH_EROOM;
    }
    err = secret_reserve(&reseal->opener.room, size, 1);
    if (err != QH_OK) {
        return err;
    }
    opened->plain.base = secret_view(reseal->opener.room);
    opened->plain.size =
        1 + protobuf_c_message_pack(message, secret_bytes(reseal->opener.room) + 1);
    return QH_OK;
}

static QH_RESULT edit_settings(struct reseal *reseal, ProtobufCMessage *message,
                               struct opened *opened)
{
    Qhrec__Settings settings = *(Qhrec__Settings *)message;
    Qhrec__RoleAuth so;

    if (reseal->made.exposes) {
        exposure_mark_settings(&settings);
    }
    if (reseal->so_verifier[0] != '\0') {
        qhrec__role_auth__init(&so);
        so.role = HSM_ROLE_SO;
        so.verifier = reseal->so_verifier;
        so.epoch = reseal->old->directory->so.epoch + 1;
        settings.so = &so;
    }
    settings.backup_key = (ProtobufCBinaryData){RECOVERY_PUBLIC_SIZE, reseal->made.backup_key};
    settings.unlock_by_member = reseal->made.unlock_by_member;
    settings.recovery_custody = reseal->recovery_custody;
    settings.shares_custody = reseal->shares_custody;
    settings.audit_released = 0; /* This is a position in the old trail. */
    return repack(reseal, &settings.base, opened);
}

static QH_RESULT edit_partition(struct reseal *reseal, ProtobufCMessage *message,
                                struct opened *opened)
{
    const struct opener_partition *old = opener_partition(&reseal->opener, opened->place.base + 2);
    Qhrec__Partition partition = *(Qhrec__Partition *)message;
    SCOPED(buffer_free) struct buffer wrapped = {0};
    enum qh_err err;

    if (old == NULL) {
        return QH_ECORRUPT;
    }
    err = keyring_partition_wrap(reseal->keyring, old->id, old->id_key, &wrapped);
    if (err != QH_OK) {
        return err;
    }
    partition.wrapped_key = wire_lend(buffer_bytes(wrapped));
    partition.first_reseal = reseal_partition(reseal, old)->first_reseal;
    if (reseal->made.exposes) {
        exposure_mark_partition(&partition);
    }
    return repack(reseal, &partition.base, opened);
}

static QH_RESULT edit_user(struct reseal *reseal, ProtobufCMessage *message, struct opened *opened)
{
    Qhrec__User *user = (Qhrec__User *)message;
    enum qh_err err =
        former_reseal_user(reseal->former, reseal->old->keyring, reseal->keyring, user);

    if (err != QH_OK) {
        return err;
    }
    if (reseal->made.exposes) {
        exposure_mark_user(user);
    }
    return repack(reseal, message, opened);
}

static QH_RESULT edit_message(struct reseal *reseal, struct bytes value, struct opened *opened)
{
    static const struct editor {
        const ProtobufCMessageDescriptor *type;
        enum qh_err (*edit)(struct reseal *, ProtobufCMessage *, struct opened *);
    } editors[] = {
        [RESEAL_EDITS_SETTINGS] = {&qhrec__settings__descriptor, edit_settings},
        [RESEAL_EDITS_PARTITION] = {&qhrec__partition__descriptor, edit_partition},
        [RESEAL_EDITS_USER] = {&qhrec__user__descriptor, edit_user},
    };
    const struct editor *editor = &editors[opened->kind->reseal];
    MESSAGE_SCOPED ProtobufCMessage *message = NULL;
    enum qh_err err;

    if (editor->edit == NULL) {
        return QH_OK;
    }
    err = record_open_in(reseal->old->keyring, record_key_bytes(&opened->place), value,
                         reseal->opener.room, editor->type, &message);
    return err == QH_OK ? editor->edit(reseal, message, opened) : err;
}

/* ---- objects ---- */

bool convert_is_checked(const struct reseal *reseal, struct bytes key)
{
    const uint8_t *partition, *id;

    return reseal->old->left_out.damaged_objects == 0 &&
           record_key_is_object(key, &partition, &id) &&
           directory_partition(reseal->old->directory, partition) != NULL;
}

static QH_RESULT edit_object(struct reseal *reseal, struct bytes key, const struct opened *opened)
{
    HSM_OBJECT_SCOPED struct object *object = NULL;
    enum qh_err err = QH_OK;

    if (!convert_is_checked(reseal, key)) {
        err = object_decode(opened->plain, false, &object);
    }
    if (err == QH_OK && reseal->made.exposes) {
        err = object_mark_exposed(secret_bytes(reseal->opener.room), opened->plain.size);
    }
    return err;
}

/* ---- any record ---- */

QH_RESULT convert_record(struct reseal *reseal, const struct record_kind *kind,
                         const struct store_record *record, struct opened *ret_opened)
{
    enum qh_err err;

    if ((kind->reseal == RESEAL_DROPS || kind->reseal == RESEAL_RENEWS) &&
        !reseal_has_made(reseal, record)) {
        return QH_ENOTFOUND;
    }
    err = opener_open(&reseal->opener, kind, record, ret_opened);
    if (err != QH_OK) {
        return err;
    }
    return kind->form == RECORD_OBJECT ? edit_object(reseal, record->key, ret_opened)
                                       : edit_message(reseal, record->value, ret_opened);
}
