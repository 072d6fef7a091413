/* Makes the records that a reseal adds or replaces, and removes those of revoked clients. */
#include <sodium.h>

#include "base/explain.h"
#include "base/number.h"
#include "crypto/pki/rollover.h"
#include "hsm/former.h"
#include "hsm/invariants.h"
#include "hsm/reseal/custody.h"
#include "hsm/reseal/removals.h"
#include "hsm/reseal/reseal_private.h"
#include "hsm/reseal/trail.h"
#include "hsm/succession.h"
#include "proto/access.pb-c.h"
#include "wire/frame.h"

/* ---- the old store ---- */

QH_RESULT renew_load(const struct restored *backup, struct record_key key,
                     const ProtobufCMessageDescriptor *type, void *ret_message)
{
    ProtobufCMessage *message = NULL;
    enum qh_err err = record_load(backup->keyring, backup->store, &key, type, &message, NULL);

    *(void **)ret_message = message;
    return opener_is_damage(err) ? QH_OK : err;
}

/* Put a record, or delete it if @value is NULL. */
static QH_RESULT apply(struct restored *old, struct bytes key, const struct bytes *value)
{
    static const uint8_t id[ONCE_ID_SIZE] = {1};
    SCOPED(buffer_free) struct buffer transaction = {0};
    struct txn_builder builder;
    enum qh_err err;

    txn_build_plain(&builder, id, 0);
    if (value != NULL) {
        txn_build_put(&builder, key, *value, 0);
    } else {
        txn_build_delete(&builder, key);
    }
    err = txn_build_end(&builder, &transaction);
    if (err != QH_OK) {
        return err;
    }
    return store_apply(old->store, buffer_bytes(transaction)).status == STORE_APPLIED ? QH_OK
                                                                                      : QH_ECORRUPT;
}

static QH_RESULT put(struct restored *old, struct record_key key, const ProtobufCMessage *message)
{
    SCOPED(buffer_free) struct buffer value = {0};
    enum qh_err err = record_seal(old->keyring, &key, (struct bytes){NULL, 0}, message, &value);

    return err == QH_OK
               ? apply(old, record_key_bytes(&key), &(struct bytes){value.base, value.size})
               : err;
}

static QH_RESULT drop(struct restored *old, struct record_key key)
{
    return apply(old, record_key_bytes(&key), NULL);
}

/* ---- the records with secrets ---- */

static QH_RESULT put_authority(struct reseal *reseal, const struct rollover *made)
{
    Qhrec__Authority authority = QHREC__AUTHORITY__INIT;
    enum qh_err err = buffer_copy(buffer_bytes(made->cert), &reseal->made.ca_cert);

    authority.certificate = wire_lend(buffer_bytes(made->cert));
    authority.key = wire_lend((struct bytes){secret_view(made->key), secret_size(made->key)});
    authority.former_roots = wire_lend(buffer_bytes(made->roots));
    authority.cross_certificates = wire_lend(buffer_bytes(made->crosses));
    authority.owner_ends_unix_s = made->owner_ends_unix_s;
    return err == QH_OK ? put(reseal->old, record_key_authority(), &authority.base) : err;
}

static QH_RESULT renew_authority(struct reseal *reseal, const struct reseal_wish *wish,
                                 const char **ret_detail)
{
    MESSAGE_SCOPED Qhrec__Authority *old = NULL;
    SECRET_SCOPED struct secret *key = NULL;
    SCOPED(rollover_free) struct rollover made = {.key = NULL};
    enum qh_err err =
        renew_load(reseal->old, record_key_authority(), &qhrec__authority__descriptor, &old);

    if (old == NULL) {
        return err == QH_OK ? QH_ECORRUPT : err;
    }
    reseal->made.had_owner_authority = old->owner_ends_unix_s != 0;
    err = secret_from(old->key.data, old->key.len, &key);
    if (err == QH_OK) {
        const struct rollover_order order = {
            .cert = wire_span(old->certificate),
            .key = key,
            .former = {wire_span(old->former_roots), wire_span(old->cross_certificates)},
            .owner_cert = wish->ca_cert,
            .owner_key = wish->ca_key,
            .now_unix_s = reseal->old->now_unix_ms / 1000};

        err = rollover_make(&order, &made, ret_detail);
    }
    return err == QH_OK ? put_authority(reseal, &made) : err;
}

static QH_RESULT renew_former(struct reseal *reseal, const struct reseal_wish *wish)
{
    const struct former_reseal step = {.master_key = reseal->old->cmk,
                                       .keyring = reseal->old->keyring,
                                       .stolen = wish->stolen,
                                       .grace_s = wish->grace_s,
                                       .now_unix_s = reseal->old->now_unix_ms / 1000};
    MESSAGE_SCOPED Qhrec__Former *former = NULL;
    enum qh_err err = former_next(reseal->former, &step, &former);

    if (err != QH_OK) {
        return err;
    }
    if (wish->stolen) {
        randombytes_buf(&former->theft_id, sizeof former->theft_id);
        former->theft_id |= 1;
    } else if (reseal->former != NULL) {
        former->theft_id = reseal->former->theft_id;
    }
    return put(reseal->old, record_key_former(), &former->base);
}

static QH_RESULT renew_unlock(struct reseal *reseal)
{
    uint8_t public[RECOVERY_PUBLIC_SIZE], sealed[crypto_box_SEALBYTES + KEYRING_CMK_SIZE];
    Quadhsm__UnlockShares shares = QUADHSM__UNLOCK_SHARES__INIT;
    MESSAGE_SCOPED Quadhsm__UnlockShares *old = NULL;
    enum qh_err err =
        renew_load(reseal->old, record_key_unlock(), &quadhsm__unlock_shares__descriptor, &old);

    if (old == NULL) {
        return err;
    }
    err = recovery_new(&reseal->made.unlock);
    if (err != QH_OK) {
        return err;
    }
    recovery_public(reseal->made.unlock, public);
    if (crypto_box_seal(sealed, secret_view(reseal->master_key), KEYRING_CMK_SIZE, public) != 0) {
        return QH_ESYSTEM;
    }
    shares.share_key = (ProtobufCBinaryData){sizeof public, public};
    shares.sealed_key = (ProtobufCBinaryData){sizeof sealed, sealed};
    shares.needed = reseal->made.unlock_needed = old->needed;
    shares.shares = reseal->made.unlock_count = old->shares;
    return put(reseal->old, record_key_unlock(), &shares.base);
}

static void raise_format(struct reseal *reseal, enum feature feature)
{
    reseal->format = (unsigned)number_max(reseal->format, formats_version(feature));
}

static QH_RESULT renew_secrets(struct reseal *reseal, const struct reseal_wish *wish,
                               const char **ret_detail)
{
    enum qh_err err = renew_authority(reseal, wish, ret_detail);

    if (err == QH_OK) {
        err = renew_former(reseal, wish);
    }
    if (err == QH_OK) {
        err = renew_unlock(reseal);
    }
    if (wish->pending) {
        raise_format(reseal, FEATURE_CUSTODY);
        reseal->recovery_custody = CUSTODY(RESEALED);
        reseal->shares_custody =
            reseal->made.unlock != NULL ? CUSTODY(RESEALED) : CUSTODY(HANDED_OUT);
    }
    return err;
}

static QH_RESULT copy_secrets(struct reseal *reseal, const struct restored *like)
{
    static const struct {
        struct record_key (*key)(void);
        const ProtobufCMessageDescriptor *type;
    } rows[] = {
        {record_key_authority, &qhrec__authority__descriptor},
        {record_key_former, &qhrec__former__descriptor},
        {record_key_unlock, &quadhsm__unlock_shares__descriptor},
    };
    enum qh_err err = QH_OK;

    for (size_t i = 0; err == QH_OK && i < sizeof rows / sizeof rows[0]; i++) {
        MESSAGE_SCOPED ProtobufCMessage *message = NULL;

        err = renew_load(like, rows[i].key(), rows[i].type, &message);
        if (message != NULL) {
            err = put(reseal->old, rows[i].key(), message);
        }
    }
    return err;
}

/* Members may give the master key only while there are shares. */
static QH_RESULT choose_members(struct reseal *reseal, enum reseal_members members,
                                const char **ret_detail)
{
    struct record_key key = record_key_unlock();
    struct store_record record;
    bool has_shares = store_get(reseal->old->store, record_key_bytes(&key), &record) &&
                      reseal_has_made(reseal, &record);

    if (members == RESEAL_MEMBERS_ALLOW && !has_shares) {
        *ret_detail = invariants_rule(BREACH_MEMBERS_NEED_SHARES)->refusal;
        return QH_EREFUSED;
    }
    reseal->made.unlock_by_member = members == RESEAL_MEMBERS_AS_BEFORE
                                        ? has_shares && reseal->old->directory->unlock_by_member
                                        : members == RESEAL_MEMBERS_ALLOW;
    return QH_OK;
}

/* ---- revocations, as `client revoke` makes them ---- */

static QH_RESULT put_succession(struct restored *old, const struct directory *present,
                                const uint8_t id[CLIENT_ID_SIZE])
{
    Qhrec__RevokedGateway revoked = QHREC__REVOKED_GATEWAY__INIT;
    MESSAGE_SCOPED Qhrec__Client *client = NULL;
    enum qh_err err = renew_load(old, record_key_client(id), &qhrec__client__descriptor, &client);

    if (err == QH_OK && present->succession_count >= SUCCESSIONS_MAX) {
        err = drop(old, record_key_succession(succession_to_drop(present)->revoked.id));
    }
    revoked.client = client;
    revoked.number = succession_next_number(present);
    return err == QH_OK ? put(old, record_key_succession(id), &revoked.base) : err;
}

/* The backup's directory lacks the gateways that this reseal has revoked before. */
static QH_RESULT keep_gateway(struct restored *old, const uint8_t id[CLIENT_ID_SIZE])
{
    struct directory *present = NULL;
    enum qh_err err = directory_build(old->keyring, old->store, &present);

    if (err == QH_OK) {
        err = put_succession(old, present, id);
    }
    directory_free(present);
    return err;
}

static QH_RESULT judge_revocation(const struct restored *old, const struct directory_client *client,
                                  const char **ret_detail)
{
    struct record_key key = record_key_client(client->id);
    const struct txn_write write = {.kind = TXN_DELETE, .key = record_key_bytes(&key)};
    struct invariants_compares compares;
    enum invariants_breach breach;
    enum qh_err err = invariants_judge(old->keyring, old->store, &write, 1, &compares, &breach);

    if (err == QH_EREFUSED) {
        *ret_detail = explain_text("client %s cannot be revoked, because %s", client->name,
                                   invariants_rule(breach)->refusal);
    }
    return err;
}

static QH_RESULT revoke_client(struct restored *old, const char *name, const char **ret_detail)
{
    const struct directory_client *client = directory_client_by_name(old->directory, name);
    enum qh_err err;

    if (client == NULL) {
        *ret_detail = explain_text("the backup has no client %s: see `quadhsm client list`", name);
        return QH_ENOTFOUND;
    }
    err = judge_revocation(old, client, ret_detail);
    if (err == QH_OK && client->gateway) {
        err = keep_gateway(old, client->id);
    }
    if (err == QH_OK) {
        err = drop(old, record_key_issued(client->id));
    }
    return err == QH_OK ? drop(old, record_key_client(client->id)) : err;
}

static QH_RESULT note_revocations(struct reseal *reseal, const struct reseal_wish *wish)
{
    struct restored *old = reseal->old;
    SCOPED(removals_close) struct removals removals = {.message = NULL};
    enum qh_err err = removals_load(old->keyring, old->store, &removals);

    for (size_t i = 0; err == QH_OK && i < wish->revoked_count; i++) {
        err = removals_add_losses(&removals, old->directory,
                                  directory_client_by_name(old->directory, wish->revoked[i]), NULL);
    }
    return err == QH_OK && removals.changed
               ? put(old, record_key_removals(), &removals.message->base)
               : err;
}

/* ---- stolen hosts ---- */

static QH_RESULT take_hosts(struct stolen_list *hosts, const struct restored *like)
{
    MEMORY_SCOPED struct stolen_list *others = NULL;
    enum qh_err err = stolen_load(like->keyring, like->store, &others);

    for (unsigned i = 0; err == QH_OK && i < others->count; i++) {
        err = stolen_merge(hosts, &others->hosts[i]);
    }
    return err;
}

static QH_RESULT renew_hosts(struct reseal *reseal, const struct reseal_wish *wish,
                             const char **ret_detail)
{
    struct restored *old = reseal->old;
    const struct stolen_cluster cluster = {old->keyring, old->store, old->directory,
                                           old->now_unix_ms / 1000};
    MESSAGE_SCOPED Quadhsm__StolenHosts *message = NULL;
    enum qh_err err = stolen_load(old->keyring, old->store, &reseal->made.hosts);

    if (err == QH_OK && wish->like != NULL) {
        err = take_hosts(reseal->made.hosts, wish->like);
    }
    for (unsigned i = 0; err == QH_OK && wish->hosts != NULL && i < wish->hosts->count; i++) {
        if (!wish->hosts->hosts[i].forgiven) {
            err = stolen_note(reseal->made.hosts, &wish->hosts->hosts[i], &cluster, ret_detail);
        }
    }
    if (err != QH_OK || reseal->made.hosts->count == 0) {
        return err;
    }
    raise_format(reseal, FEATURE_STOLEN_HOSTS);
    err = stolen_write(reseal->made.hosts, &message);
    return err == QH_OK ? put(old, record_key_stolen(), &message->base) : err;
}

/* ---- the other records ---- */

static enum qh_err put_trail(void *old, const struct store_record *record)
{
    return apply(old, record->key, &record->value);
}

static QH_RESULT begin_trail(struct reseal *reseal, const struct reseal_wish *wish)
{
    const struct reseal_trail trail = {.old = reseal->old,
                                       .keyring = reseal->old->keyring,
                                       .reseals = reseal->made.reseals,
                                       .stolen = reseal->made.exposes,
                                       .grace_s = wish->grace_s,
                                       .revoked = wish->revoked,
                                       .revoked_count = wish->revoked_count,
                                       .now_unix_ms = reseal->old->now_unix_ms};

    return reseal_trail_begin(&trail, put_trail, reseal->old);
}

/* The cluster of @wish->like has closed the way back up to its own version. */
static QH_RESULT check_hold(const struct reseal *reseal, const struct reseal_wish *wish,
                            const char **ret_detail)
{
    unsigned limit = formats_limit(reseal->old->directory);

    if (reseal->format <= limit || wish->finalize ||
        (wish->like != NULL && reseal->format <= wish->like->head.format)) {
        return QH_OK;
    }
    *ret_detail = explain_text(
        "the backup's format is held at version %u, but the result needs version %u, which closes "
        "the way back to older builds: accept that with `quadhsm backup reseal FILE --finalize "
        "--out DIR`, or run " FORMATS_FINALIZE " and reseal a new backup",
        limit, reseal->format);
    return QH_EREFUSED;
}

/* The restored cluster begins frozen, so that no new key rests on its only disk. */
static QH_RESULT put_state(struct reseal *reseal)
{
    Qhrec__Format format = QHREC__FORMAT__INIT;
    Qhrec__Freeze freeze = QHREC__FREEZE__INIT;
    enum qh_err err;

    formats_fill_record(reseal->format, &reseal->old->directory->hold, &format);
    freeze.since_unix_s = reseal->old->now_unix_ms / 1000;
    freeze.resealed = true;
    err = put(reseal->old, record_key_format(), &format.base);
    return err == QH_OK ? put(reseal->old, record_key_freeze(), &freeze.base) : err;
}

QH_RESULT renew_records(struct reseal *reseal, const struct reseal_wish *wish,
                        const char **ret_detail)
{
    enum qh_err err = wish->like != NULL ? copy_secrets(reseal, wish->like)
                                         : renew_secrets(reseal, wish, ret_detail);

    if (err == QH_OK) {
        err = choose_members(reseal, wish->members, ret_detail);
    }
    for (size_t i = 0; err == QH_OK && i < wish->revoked_count; i++) {
        err = revoke_client(reseal->old, wish->revoked[i], ret_detail);
    }
    if (err == QH_OK) {
        err = renew_hosts(reseal, wish, ret_detail);
    }
    if (err == QH_OK) {
        err = check_hold(reseal, wish, ret_detail);
    }
    if (err == QH_OK && reseal->format >= formats_version(FEATURE_REMOVALS)) {
        err = note_revocations(reseal, wish);
    }
    if (err == QH_OK) {
        err = begin_trail(reseal, wish);
    }
    return err == QH_OK ? put_state(reseal) : err;
}
