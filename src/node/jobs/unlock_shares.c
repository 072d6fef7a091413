/* Collects the shares that unlock a node. */
#include "node/jobs/unlock_shares.h"

#include <sodium.h>
#include <string.h>

#include "base/explain.h"
#include "base/log.h"
#include "wire/frame.h"
#include "wire/detail.h"

/* A locked node cannot check the record's signature. boot_accept_cmk() detects a key that is not
 * the cluster's. Owns: wire_message_free(), also after a failure. */
static QH_RESULT load_record(const struct control *control, Quadhsm__UnlockShares **ret_record)
{
    struct record_key key = record_key_unlock();
    ProtobufCMessage *message;
    enum qh_err err = record_load(NULL, control_store(control), &key,
                                  &quadhsm__unlock_shares__descriptor, &message, NULL);

    if (err != QH_OK) {
        return err;
    }
    *ret_record = (Quadhsm__UnlockShares *)message;
    return (*ret_record)->share_key.len == RECOVERY_PUBLIC_SIZE &&
                   (*ret_record)->sealed_key.len == crypto_box_SEALBYTES + KEYRING_CMK_SIZE
               ? QH_OK
               : QH_ECORRUPT;
}

void unlock_shares_name(const struct control *control, char ret_name[RECOVERY_ID_ROOM])
{
    MESSAGE_SCOPED Quadhsm__UnlockShares *record = NULL;
    uint8_t id[RECOVERY_ID_SIZE];

    ret_name[0] = '\0';
    if (load_record(control, &record) == QH_OK) {
        recovery_id(record->share_key.data, id);
        recovery_id_text(id, ret_name);
    }
}

/* Refuse a share of another set at once, even if it is the first share that is given. */
static QH_RESULT check_name(const Quadhsm__UnlockShares *record, struct bytes share,
                            const char **ret_detail)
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
    *ret_detail = explain_text(
        "the share is of set %s; this node is unlocked with shares of set %s", given, expected);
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

QH_RESULT unlock_shares_add(struct control *control, struct bytes share, uint64_t now_ms,
                            unsigned *ret_missing, struct secret **ret_cmk, const char **ret_detail)
{
    struct unlock_shares *shares = job_state(control, &unlock_shares_job);
    MESSAGE_SCOPED Quadhsm__UnlockShares *record = NULL;
    enum qh_err err = load_record(control, &record);

    *ret_cmk = NULL;
    if (err != QH_OK) {
        *ret_detail =
            err == QH_ENOTFOUND
                ? "the cluster has no shares that unlock nodes, as far as this node knows; "
                  "`quadhsm cluster unlock-shares --need M --of N --out DIR` makes them"
                : "the record with the cluster's key is damaged: unlock another node";
        return err;
    }
    err = check_name(record, share, ret_detail);
    if (err == QH_OK) {
        err = shamir_set_add(&shares->set, SHAMIR_UNLOCK, share, ret_detail);
    }
    if (err == QH_EEXIST) {
        *ret_detail = detail_mark(DETAIL_REASON_SHARE_REPEATED, SHAMIR_REPEATED);
    }
    if (err != QH_OK) {
        return err;
    }
    *ret_missing = shamir_set_missing(&shares->set);
    if (*ret_missing == 0) {
        err = open_key(&shares->set, record, ret_cmk);
        *ret_detail = err == QH_EPIN ? "one of the shares is wrong: pass all of them again" : NULL;
        shamir_set_close(&shares->set);
    }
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
