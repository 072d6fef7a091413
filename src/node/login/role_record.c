/* Reads and writes a role's PIN, as part of a change. */
#include "node/login/role_record.h"

#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/clock.h"
#include "wire/frame.h"

static Qhrec__RoleAuth *find_auth(const struct role_record *record, enum hsm_role role)
{
    Qhrec__Partition *partition = (Qhrec__Partition *)record->message;

    if (record->is_user) {
        return ((Qhrec__User *)record->message)->auth;
    }
    if (role == HSM_ROLE_SO) {
        return ((Qhrec__Settings *)record->message)->so;
    }
    for (size_t i = 0; i < partition->n_roles; i++) {
        if (partition->roles[i]->role == (uint32_t)role) {
            return partition->roles[i];
        }
    }
    return NULL;
}

QH_RESULT role_record_load(const struct keyring *keyring, const struct store *store,
                           const uint8_t partition[PARTITION_ID_SIZE], enum hsm_role role,
                           struct role_record *ret_record)
{
    struct role_record record = {.rule = {.role = role}};
    bool cluster = role == HSM_ROLE_SO;
    const Qhrec__RoleAuth *auth;
    enum qh_err err;

    record.key = cluster ? record_key_settings() : record_key_partition(partition);
    err = record_load(keyring, store, &record.key,
                      cluster ? &qhrec__settings__descriptor : &qhrec__partition__descriptor,
                      &record.message, &record.record);
    if (err != QH_OK) {
        return err;
    }
    if (!cluster) {
        record.rule.tries = ((Qhrec__Partition *)record.message)->tries;
        record.rule.tries_total = ((Qhrec__Partition *)record.message)->tries_total;
    }
    auth = find_auth(&record, role);
    record.verifier = auth != NULL ? auth->verifier : "";
    record.epoch = auth != NULL ? auth->epoch : 0;
    *ret_record = record;
    return QH_OK;
}

QH_RESULT role_record_load_user(const struct keyring *keyring, const struct store *store,
                                const uint8_t user[USER_ID_SIZE], const struct logins_rule *rule,
                                struct role_record *ret_record)
{
    struct role_record record = {.is_user = true, .rule = *rule, .key = record_key_user(user)};
    const Qhrec__RoleAuth *auth;
    enum qh_err err = record_load(keyring, store, &record.key, &qhrec__user__descriptor,
                                  &record.message, &record.record);

    if (err != QH_OK) {
        return err;
    }
    auth = ((const Qhrec__User *)record.message)->auth;
    if (auth == NULL || auth->role != (uint32_t)rule->role) {
        wire_message_free(record.message);
        return QH_ECORRUPT;
    }
    record.verifier = auth->verifier;
    record.epoch = auth->epoch;
    *ret_record = record;
    return QH_OK;
}

void role_record_close(struct role_record *record)
{
    wire_message_free(record->message);
    record->message = NULL;
}

void role_record_compare(const struct role_record *record, struct change_list *list)
{
    change_compare(list, TXN_AT_REVISION, record_key_bytes(&record->key),
                   record->record.mod_revision);
}

/* Append a role to the partition's list. Returns NULL if memory runs out. */
static Qhrec__RoleAuth *add_auth(Qhrec__Partition *partition, enum hsm_role role)
{
    Qhrec__RoleAuth *auth = request_append_message(&partition->roles, &partition->n_roles,
                                                   &qhrec__role_auth__descriptor);

    if (auth != NULL) {
        auth->role = (uint32_t)role;
    }
    return auth;
}

/* The generated code's empty string is not on the heap. */
static void free_text(char *text)
{
    if (text != protobuf_c_empty_string) {
        wire_allocator.free(wire_allocator.allocator_data, text);
    }
}

/* A restore or a recovery sets a counter back, and the next PIN would then revive the tickets of a
 * lost one. The time above the count keeps the two apart. */
static void raise_epoch(Qhrec__RoleAuth *auth)
{
    uint64_t next = auth->epoch + 1;
    uint64_t dated = clock_unix_ms() * ROLE_RECORD_COUNTS + next % ROLE_RECORD_COUNTS;

    auth->epoch = dated > next ? dated : next;
}

static void end_old(Qhrec__RoleAuth *auth)
{
    free_text(auth->old_verifier);
    auth->old_verifier = (char *)(uintptr_t)protobuf_c_empty_string;
    auth->old_epoch = 0;
    auth->old_exposed = false;
    auth->old_until_unix_ms = 0;
}

/* If @overlap_until_unix_ms is 0, the old PIN becomes invalid at once. The present verifier only
 * prolongs an overlap. */
static QH_RESULT set_verifier(Qhrec__RoleAuth *auth, const char *verifier,
                              uint64_t overlap_until_unix_ms)
{
    char *copy;

    if (overlap_until_unix_ms > 0 && auth->old_verifier[0] != '\0' &&
        strcmp(verifier, auth->verifier) == 0) {
        auth->old_until_unix_ms = overlap_until_unix_ms;
        return QH_OK;
    }
    copy = wire_string(verifier);
    if (copy == NULL) {
        return QH_ENOMEM;
    }
    end_old(auth);
    if (overlap_until_unix_ms > 0 && auth->verifier[0] != '\0') {
        auth->old_verifier = auth->verifier;
        auth->old_epoch = auth->epoch;
        auth->old_exposed = auth->exposed;
        auth->old_until_unix_ms = overlap_until_unix_ms;
    } else {
        free_text(auth->verifier);
    }
    auth->verifier = copy;
    auth->exposed = false;
    raise_epoch(auth);
    return QH_OK;
}

QH_RESULT role_record_put(const struct keyring *keyring, struct role_record *record,
                          const char *verifier, struct change_list *list)
{
    Qhrec__RoleAuth *auth = find_auth(record, record->rule.role);
    enum qh_err err;

    if (auth == NULL) {
        QH_ASSERT(record->rule.role != HSM_ROLE_SO && !record->is_user);
        auth = add_auth((Qhrec__Partition *)record->message, record->rule.role);
    }
    err = auth != NULL ? set_verifier(auth, verifier, record->overlap_until_unix_ms) : QH_ENOMEM;
    if (err == QH_OK && record->rule.role == HSM_ROLE_PO && !record->is_user) {
        ((Qhrec__Partition *)record->message)->claimable = false; /* it has an owner now */
    }
    if (err == QH_OK) {
        auth->exposed |= record->stays_exposed;
        record->verifier = auth->verifier;
        record->epoch = auth->epoch;
        err = role_record_write(keyring, record, list);
    }
    return err;
}

QH_RESULT role_record_end_overlap(const struct keyring *keyring, struct role_record *record,
                                  struct change_list *list)
{
    Qhrec__RoleAuth *auth = find_auth(record, record->rule.role);

    if (auth != NULL) {
        end_old(auth);
    }
    return role_record_write(keyring, record, list);
}

QH_RESULT role_record_reset(struct role_record *record, enum hsm_role role, const char *verifier)
{
    Qhrec__RoleAuth *auth = find_auth(record, role);

    if (verifier != NULL) {
        if (auth == NULL) {
            auth = add_auth((Qhrec__Partition *)record->message, role);
        }
        return auth != NULL ? set_verifier(auth, verifier, 0) : QH_ENOMEM;
    }
    if (auth != NULL) { /* a role that never had a PIN has no tickets */
        end_old(auth);
        raise_epoch(auth);
    }
    return QH_OK;
}

QH_RESULT role_record_write(const struct keyring *keyring, const struct role_record *record,
                            struct change_list *list)
{
    return change_put_record(list, keyring, &record->key, &record->record, record->message);
}

void role_record_overlap(struct role_record *record, uint64_t now_unix_ms, uint32_t overlap_s)
{
    record->overlap_until_unix_ms = overlap_s > 0 ? now_unix_ms + overlap_s * UINT64_C(1000) : 0;
}

QH_RESULT role_record_touch_settings(const struct keyring *keyring, const struct store *store,
                                     struct change_list *list)
{
    struct record_key key = record_key_settings();

    return change_touch_record(list, keyring, store, &key, &qhrec__settings__descriptor);
}
