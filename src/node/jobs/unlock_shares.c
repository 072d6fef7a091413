/* Collects the shares that unlock a node. */
#include "node/jobs/unlock_shares.h"

#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "base/log.h"
#include "wire/frame.h"

QH_RESULT unlock_shares_seal(const struct secret *cmk, struct bytes share_key,
                             Quadhsm__UnlockShares *record)
{
    uint8_t sealed[crypto_box_SEALBYTES + KEYRING_CMK_SIZE];

    if (share_key.size != crypto_box_PUBLICKEYBYTES ||
        crypto_box_seal(sealed, secret_view(cmk), KEYRING_CMK_SIZE, share_key.base) != 0) {
        return QH_EINVAL;
    }
    record->share_key = wire_bytes(share_key);
    record->sealed_key = wire_bytes((struct bytes){sealed, sizeof sealed});
    return record->share_key.data != NULL && record->sealed_key.data != NULL ? QH_OK : QH_ENOMEM;
}

/* A locked node cannot check the record's signature. boot_accept_cmk() detects a key that is not
 * the cluster's. */
static QH_RESULT load_record(const struct control *control, Quadhsm__UnlockShares **ret_record)
{
    struct record_key key = record_key_unlock();
    Quadhsm__UnlockShares *record;
    ProtobufCMessage *message;
    enum qh_err err = record_load(NULL, control_store(control), &key,
                                  &quadhsm__unlock_shares__descriptor, &message, NULL);

    if (err != QH_OK) {
        return err;
    }
    record = (Quadhsm__UnlockShares *)message;
    if (record->share_key.len != RECOVERY_PUBLIC_SIZE ||
        record->sealed_key.len != crypto_box_SEALBYTES + KEYRING_CMK_SIZE) {
        wire_message_free(message);
        return QH_ECORRUPT;
    }
    *ret_record = record;
    return QH_OK;
}

/* Refuse a share of another set at once, even if it is the first share that is given. */
static QH_RESULT check_name(const Quadhsm__UnlockShares *record, struct bytes share,
                            char ret_detail[UNLOCK_SHARES_DETAIL_ROOM])
{
    char expected[RECOVERY_ID_ROOM], given[RECOVERY_ID_ROOM];
    uint8_t id[RECOVERY_ID_SIZE];
    struct shamir_head head;

    recovery_id(record->share_key.data, id);
    if (shamir_look(share, &head) != QH_OK || head.kind != SHAMIR_UNLOCK ||
        memcmp(id, head.id, sizeof id) == 0) {
        return QH_OK; /* shamir_set_add() reports all other faults */
    }
    recovery_id_text(id, expected);
    recovery_id_text(head.id, given);
    (void)snprintf(ret_detail, UNLOCK_SHARES_DETAIL_ROOM,
                   "the share is of set %s; this node is unlocked with shares of set %s", given,
                   expected);
    return QH_EREFUSED;
}

static QH_RESULT open_key(const struct shamir_set *set, const Quadhsm__UnlockShares *record,
                          struct secret **ret_cmk)
{
    SECRET_SCOPED struct secret *secret = NULL;
    SECRET_SCOPED struct secret *cmk = NULL;
    enum qh_err err = shamir_set_join(set, &secret);

    if (err == QH_OK) {
        err = secret_new(KEYRING_CMK_SIZE, &cmk);
    }
    if (err != QH_OK) {
        return err;
    }
    if (crypto_box_seal_open(secret_bytes(cmk), record->sealed_key.data, record->sealed_key.len,
                             record->share_key.data, secret_view(secret)) != 0) {
        return QH_EPIN;
    }
    *ret_cmk = cmk;
    cmk = NULL;
    return QH_OK;
}

static QH_RESULT add(struct shamir_set *set, const Quadhsm__UnlockShares *record,
                     struct bytes share, unsigned *ret_missing, struct secret **ret_cmk,
                     char ret_detail[UNLOCK_SHARES_DETAIL_ROOM])
{
    const char *detail = "";
    enum qh_err err = check_name(record, share, ret_detail);

    if (err != QH_OK) {
        return err;
    }
    err = shamir_set_add(set, SHAMIR_UNLOCK, share, &detail);
    if (err == QH_OK) {
        *ret_missing = shamir_set_missing(set);
    }
    if (err == QH_OK && *ret_missing == 0) {
        err = open_key(set, record, ret_cmk);
        detail = err == QH_EPIN ? "one of the shares is wrong: pass all of them again" : "";
        shamir_set_close(set);
    }
    (void)snprintf(ret_detail, UNLOCK_SHARES_DETAIL_ROOM, "%s", detail);
    return err;
}

QH_RESULT unlock_shares_add(struct control *control, struct bytes share, uint64_t now_ms,
                            unsigned *ret_missing, struct secret **ret_cmk,
                            char ret_detail[UNLOCK_SHARES_DETAIL_ROOM])
{
    struct unlock_shares *shares = job_state(control, &unlock_shares_job);
    MESSAGE_SCOPED Quadhsm__UnlockShares *record = NULL;
    enum qh_err err = load_record(control, &record);

    ret_detail[0] = '\0';
    *ret_cmk = NULL;
    if (err != QH_OK) {
        (void)snprintf(ret_detail, UNLOCK_SHARES_DETAIL_ROOM, "%s",
                       err == QH_ENOTFOUND
                           ? "the cluster has no shares that unlock nodes, as far as this node "
                             "knows; `quadhsm cluster unlock-shares` makes them"
                           : "the record with the cluster's key is damaged: unlock another node");
        return err;
    }
    err = add(&shares->set, record, share, ret_missing, ret_cmk, ret_detail);
    if (err == QH_OK) {
        shares->until_ms = now_ms + UNLOCK_SHARES_KEEP_MS;
    }
    return err;
}

static void forget(struct job *job)
{
    struct unlock_shares *shares = job->state;
    bool unlocked = control_keyring(job->control) != NULL;

    if (shares->set.count == 0 || (!unlocked && job->now_ms < shares->until_ms)) {
        return;
    }
    if (!unlocked) {
        log_info("the shares that were passed to this node are forgotten, because the next one did "
                 "not come in time");
    }
    shamir_set_close(&shares->set);
}

const struct job_type unlock_shares_job = {.state_size = sizeof(struct unlock_shares),
                                           .run = forget};
