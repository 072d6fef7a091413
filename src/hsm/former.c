/* Keeps the former master keys, and decides what each of them still opens. */
#include "hsm/former.h"

#include <stdlib.h>

#include "base/assert.h"
#include "base/number.h"
#include "hsm/access_key.h"
#include "proto/credentials.pb-c.h"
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
    uint64_t end_unix_ms =
        grace_ends_unix_s > 0 ? grace_ends_unix_s * 1000 : credential->created_unix_ms + 1;

    if (!credential->exposed ||
        credential->kind != QUADHSM__CREDENTIAL_KIND__CREDENTIAL_ACCESS_KEY) {
        return credential->ends_unix_ms;
    }
    return credential->ends_unix_ms != 0 ? number_min(credential->ends_unix_ms, end_unix_ms)
                                         : end_unix_ms;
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

        if (credential->kind != QUADHSM__CREDENTIAL_KIND__CREDENTIAL_ACCESS_KEY) {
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
    replaced.logins_end_unix_s = reseal->now_unix_s + FORMER_LOGINS_S;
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

const struct former_key *former_find(const struct former *former, uint64_t number,
                                     enum former_use use, uint64_t now_unix_ms)
{
    for (unsigned i = 0; former != NULL && i < former->key_count; i++) {
        if (former->keys[i].number == number && now_unix_ms < former->keys[i].ends_unix_ms[use]) {
            return &former->keys[i];
        }
    }
    return NULL;
}

bool former_knew(const struct former_key *key, unsigned first_reseal)
{
    return first_reseal > 0 && first_reseal - 1 <= key->number;
}
