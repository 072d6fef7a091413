/* Keeps the former master keys, and decides what each of them still opens. */
#include "hsm/former.h"

#include <stdlib.h>

#include "base/assert.h"
#include "base/number.h"
#include "hsm/amendment.h"
#include "hsm/directory_credential.h"
#include "hsm/object_origin.h"
#include "hsm/object_private.h"
#include "hsm/ticket.h"
#include "wire/frame.h"

/* ---- access keys ---- */

static uint64_t grace_end_unix_s(const Qhrec__Former *record, bool only_stolen)
{
    uint64_t end_unix_s = 0;

    for (size_t i = 0; record != NULL && i < record->n_keys; i++) {
        if (record->keys[i]->stolen || !only_stolen) {
            end_unix_s = number_max(end_unix_s, record->keys[i]->grace_ends_unix_s);
        }
    }
    return end_unix_s;
}

/* Once the stolen keys are gone, an exposed access key must have ended by every node's clock. It
 * then counts as ended since it was made. */
static uint64_t end_of(const Qhrec__Credential *credential, uint64_t grace_ends_unix_s)
{
    if (!credential->exposed || credential->kind != DIRECTORY_CREDENTIAL_KIND(ACCESS_KEY)) {
        return credential->ends_unix_ms;
    }
    return directory_credential_earlier(credential->ends_unix_ms,
                                        grace_ends_unix_s > 0 ? grace_ends_unix_s * 1000
                                                              : credential->created_unix_ms + 1);
}

uint64_t former_credential_end_unix_ms(const struct former *former,
                                       const Qhrec__Credential *credential)
{
    return end_of(credential, former != NULL ? former->theft_grace_ends_unix_s : 0);
}

QH_RESULT former_reseal_user(const Qhrec__Former *old, const struct keyring *from,
                             const struct keyring *to, Qhrec__User *user)
{
    enum qh_err err = QH_OK;

    for (size_t i = 0; err == QH_OK && i < user->n_credentials; i++) {
        Qhrec__Credential *credential = user->credentials[i];

        if (credential->kind != DIRECTORY_CREDENTIAL_KIND(ACCESS_KEY)) {
            continue;
        }
        if (credential->id.len != CREDENTIAL_ID_SIZE ||
            credential->sealed_secret.len != ACCESS_KEY_SEALED_SIZE) {
            return QH_EMALFORMED;
        }
        credential->ends_unix_ms = end_of(credential, grace_end_unix_s(old, true));
        err = access_key_reseal(from, to, credential->id.data, credential->sealed_secret.data);
    }
    return err;
}

/* ---- changing the record ---- */

bool former_expire(Qhrec__Former *record, uint64_t now_unix_s)
{
    size_t count = record->n_keys;

    record->n_keys = 0;
    for (size_t i = 0; i < count; i++) {
        Qhrec__Former__Key *key = record->keys[i];

        if (now_unix_s < number_max(key->logins_end_unix_s, key->grace_ends_unix_s)) {
            record->keys[record->n_keys++] = key;
        } else {
            wire_message_free(&key->base);
        }
    }
    return record->n_keys < count;
}

static void cut_short(Qhrec__Former__Key *key, uint64_t end_unix_s)
{
    key->grace_ends_unix_s = number_min(key->grace_ends_unix_s, end_unix_s);
    if (key->stolen) {
        key->logins_end_unix_s = number_min(key->logins_end_unix_s, end_unix_s);
    }
}

bool former_end_grace(Qhrec__Former *record)
{
    bool had_grace = grace_end_unix_s(record, false) > 0;

    for (size_t i = 0; i < record->n_keys; i++) {
        cut_short(record->keys[i], 0);
    }
    return former_expire(record, 0) || had_grace;
}

static ProtobufCBinaryData lend(const struct secret *key)
{
    return wire_lend((struct bytes){secret_view(key), secret_size(key)});
}

QH_RESULT former_next(const Qhrec__Former *old, const struct former_reseal *reseal,
                      Qhrec__Former **ret_record)
{
    Qhrec__Former__Key replaced, *keys[FORMER_KEYS_MAX] = {&replaced};
    Qhrec__Former draft, *record;
    ProtobufCMessage *copy;

    QH_ASSERT(reseal->grace_s <= FORMER_GRACE_MAX_S);
    if (old != NULL) {
        draft = *old;
    } else {
        qhrec__former__init(&draft);
        draft.token_key = lend(keyring_ticket_key(reseal->keyring));
    }
    qhrec__former__key__init(&replaced);
    replaced.master_key = lend(reseal->master_key);
    replaced.reseals = draft.reseals++;
    replaced.logins_end_unix_s = reseal->now_unix_s + TICKET_LIFETIME_MS / 1000;
    replaced.grace_ends_unix_s = reseal->grace_s > 0 ? reseal->now_unix_s + reseal->grace_s : 0;
    draft.resealed_unix_s = reseal->now_unix_s;
    draft.last_theft = reseal->stolen ? draft.reseals : draft.last_theft;
    draft.n_keys = number_min(draft.n_keys + 1, FORMER_KEYS_MAX);
    for (size_t i = 1; i < draft.n_keys; i++) {
        keys[i] = draft.keys[i - 1];
    }
    draft.keys = keys;
    if (wire_copy(&draft.base, &copy) != QH_OK) {
        return QH_ENOMEM;
    }
    record = (Qhrec__Former *)copy;
    for (size_t i = 0; reseal->stolen && i < record->n_keys; i++) {
        record->keys[i]->stolen = true;
        cut_short(record->keys[i], replaced.grace_ends_unix_s);
    }
    (void)former_expire(record, reseal->now_unix_s);
    *ret_record = record;
    return QH_OK;
}

/* ---- opening the record ---- */

static QH_RESULT read_secret(ProtobufCBinaryData field, struct secret **ret_key)
{
    return field.len == SEAL_KEY_SIZE ? secret_from(field.data, field.len, ret_key) : QH_ECORRUPT;
}

static QH_RESULT read_key(const Qhrec__Former__Key *message, const uint8_t cluster[16],
                          struct former_key *key)
{
    SECRET_SCOPED struct secret *master_key = NULL;
    enum qh_err err = read_secret(message->master_key, &master_key);

    key->number = message->reseals;
    key->stolen = message->stolen;
    key->ends_unix_ms[FORMER_LOGINS] = message->logins_end_unix_s * 1000;
    key->ends_unix_ms[FORMER_SESSIONS] = message->grace_ends_unix_s * 1000;
    return err == QH_OK ? keyring_new(master_key, cluster, &key->keyring) : err;
}

QH_RESULT former_new(const Qhrec__Former *record, const uint8_t cluster[16],
                     struct former **ret_former)
{
    struct former *former = calloc(1, sizeof *former);
    enum qh_err err;

    if (former == NULL) {
        return QH_ENOMEM;
    }
    former->reseals = record->reseals;
    former->last_theft = record->last_theft;
    former->resealed_unix_s = record->resealed_unix_s;
    former->grace_ends_unix_s = grace_end_unix_s(record, false);
    former->theft_grace_ends_unix_s = grace_end_unix_s(record, true);
    former->key_count = (unsigned)number_min(record->n_keys, FORMER_KEYS_MAX);
    err = read_secret(record->token_key, &former->token_key);
    for (unsigned i = 0; err == QH_OK && i < former->key_count; i++) {
        err = read_key(record->keys[i], cluster, &former->keys[i]);
    }
    if (err != QH_OK) {
        former_free(former);
        return err;
    }
    *ret_former = former;
    return QH_OK;
}

void former_free(struct former *former)
{
    if (former == NULL) {
        return;
    }
    for (unsigned i = 0; i < former->key_count; i++) {
        keyring_free(former->keys[i].keyring);
    }
    secret_free(former->token_key);
    free(former);
}

/* ---- asking ---- */

unsigned former_reseals(const struct former *former)
{
    return former != NULL ? former->reseals : 0;
}

const struct secret *former_token_key(const struct former *former, const struct keyring *keyring)
{
    return former != NULL ? former->token_key : keyring_ticket_key(keyring);
}

static bool counts(const struct former_key *key, enum former_use use, uint64_t now_unix_ms)
{
    return now_unix_ms < key->ends_unix_ms[use];
}

const struct former_key *former_find(const struct former *former, uint64_t number,
                                     enum former_use use, uint64_t now_unix_ms)
{
    for (unsigned i = 0; former != NULL && i < former->key_count; i++) {
        if (former->keys[i].number == number && counts(&former->keys[i], use, now_unix_ms)) {
            return &former->keys[i];
        }
    }
    return NULL;
}

bool former_knew(const struct former_key *key, const struct directory_partition *partition)
{
    return partition->first_reseal > 0 && partition->first_reseal - 1 <= key->number;
}

/* ---- session objects ---- */

static QH_RESULT unless_fault(enum qh_err err)
{
    return err == QH_OK || err == QH_ENOMEM || err == QH_ESYSTEM ? err : QH_ENOTFOUND;
}

static QH_RESULT unseal(const struct former_scope *scope, const struct secret *seal_key,
                        struct bytes sealed, struct object **ret_object)
{
    return unless_fault(object_open(seal_key, keyring_cluster(scope->keyring), scope->partition->id,
                                    NULL, sealed, true, ret_object));
}

/* Other code believes these facts, because only nodes seal objects. A forged object could pose as a
 * stored key. With a wrong length, it could cut a key that is appended to it (object_inherit.c). */
static bool is_plausible(const struct object *object)
{
    size_t size = object->material != NULL ? secret_size(object->material) : 0;
    uint8_t id[OBJECT_ID_SIZE];

    return !object->token && object_attribute(object, CKA_QUADHSM_NAME) == NULL &&
           object_unique_id(object_bytes(object, CKA_UNIQUE_ID), id) &&
           object_class_is_key(object->object_class) == (size > 0) &&
           (object->object_class != CKO_SECRET_KEY || object->key_type == CKK_DES3 ||
            object_ulong(object, CKA_VALUE_LEN, 0) == size);
}

static QH_RESULT distrust(struct object *object, struct object **ret_object)
{
    struct amendment amendment = {.object = object};

    if (!is_plausible(object)) {
        return QH_ENOTFOUND;
    }
    object->exposed |=
        object->object_class == CKO_SECRET_KEY || object->object_class == CKO_PRIVATE_KEY;
    amendment_put_flag(&amendment, OBJECT_MAY_BE_FORGED, true);
    return unless_fault(amendment_apply(&amendment, object, ret_object));
}

static QH_RESULT open_with(const struct former_scope *scope, const struct former_key *key,
                           struct bytes sealed, struct object **ret_object)
{
    const struct directory_partition *partition = scope->partition;
    SECRET_SCOPED struct secret *seal_key = NULL;
    HSM_OBJECT_SCOPED struct object *object = NULL;
    enum qh_err err;

    if (!counts(key, FORMER_SESSIONS, scope->now_unix_ms) || !former_knew(key, partition)) {
        return QH_ENOTFOUND;
    }
    err = keyring_partition_seal_key(key->keyring, partition->id_key,
                                     partition->first_reseal <= key->number, &seal_key);
    if (err == QH_OK) {
        err = unseal(scope, seal_key, sealed, key->stolen ? &object : ret_object);
    }
    return err == QH_OK && key->stolen ? distrust(object, ret_object) : err;
}

QH_RESULT former_open_session(const struct former_scope *scope, struct bytes sealed,
                              struct object **ret_object, unsigned *ret_number)
{
    const struct former *former = scope->former;
    unsigned number = former_reseals(former);
    enum qh_err err = unseal(scope, scope->partition->seal_key, sealed, ret_object);

    for (unsigned i = 0; err == QH_ENOTFOUND && former != NULL && i < former->key_count; i++) {
        number = former->keys[i].number;
        err = open_with(scope, &former->keys[i], sealed, ret_object);
    }
    if (err == QH_OK) {
        *ret_number = number;
    }
    return err;
}
