/* Gets the cluster's key from another member. */
#include "node/jobs/member_key.h"

#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/x509.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/log.h"
#include "hsm/formats.h"
#include "node/change/change.h"
#include "node/control/control_private.h"
#include "node/control/own_change.h"
#include "node/disk/boot.h"
#include "node/disk/tls_cert.h"
#include "node/request/own_request.h"
#include "wire/frame.h"

#define ASK_AGAIN_MS 1000u    /* short, so that nodes unlock soon after the first one */
#define NOTE_AGAIN_MS 250u    /* short, because a rekey may be waiting for the record */
#define NOTED_AGAIN_MS 60000u /* while the record is up to date */
#define ANNOUNCE_MS 15000u

QH_RESULT member_key_hash(struct bytes certificate, uint8_t ret_hash[FINGERPRINT_SIZE])
{
    const unsigned char *next = certificate.base;
    X509 *parsed = d2i_X509(NULL, &next, (long)certificate.size);
    X509_PUBKEY *key = parsed != NULL ? X509_get_X509_PUBKEY(parsed) : NULL;
    unsigned char *der = NULL;
    int size = key != NULL ? i2d_X509_PUBKEY(key, &der) : 0;
    bool done = size > 0 && EVP_Digest(der, (size_t)size, ret_hash, NULL, EVP_sha256(), NULL) == 1;

    OPENSSL_free(der);
    X509_free(parsed);
    ERR_clear_error();
    return done ? QH_OK : QH_EMALFORMED;
}

QH_RESULT member_key_put(struct control *control, uint64_t raft_id, struct bytes certificate,
                         struct change_list *list)
{
    const struct directory *directory = view_directory(control->node->view);
    struct record_key key = record_key_member(raft_id);
    Quadhsm__UnlockMember member = QUADHSM__UNLOCK_MEMBER__INIT;
    uint8_t hash[FINGERPRINT_SIZE];
    enum qh_err err;

    if (!formats_allow(directory, FEATURE_MEMBER_KEYS)) {
        return QH_OK;
    }
    err = member_key_hash(certificate, hash);
    member.key_hash = (ProtobufCBinaryData){sizeof hash, hash};
    return err == QH_OK ? change_put_record(list, control->keyring, &key, NULL, &member.base) : err;
}

/* ---- a locked node asks ---- */

static void tell(struct control *control, enum qh_err err, const char *detail)
{
    if (err == control->member_key.told) {
        return;
    }
    control->member_key.told = err;
    if (err == QH_EREFUSED || err == QH_EPERM) {
        log_error("locked: the other nodes refuse to give the cluster's key: %s; %s",
                  err_message(err), detail);
    } else if (err == QH_EPIN) {
        log_error("locked: the key that another node gave is not that of this node's cluster, or "
                  "unlock.method was changed without `quadhsm node rekey`; use the earlier unlock "
                  "section again");
    } else if (err != QH_OK) {
        log_warning("locked: no running node gives the cluster's key: %s; asking again until one "
                    "does, or until this node is unlocked with shares: quadhsm node unlock --share "
                    "FILE",
                    err_message(err));
    }
}

static void on_asked(void *data, enum qh_err err, const char *detail)
{
    struct control *control = data;

    if (control->keyring == NULL) {
        tell(control, err, detail);
    }
    control->member_key.asking = false;
    control->member_key.next_ms = clock_monotonic_ms() + ASK_AGAIN_MS;
}

/* Send this node a NodeUnlock request without a passphrase. Its handler asks the other nodes. */
static void ask(struct control *control)
{
    Quadhsm__Request message;
    Quadhsm__NodeUnlock unlock;

    quadhsm__request__init(&message);
    quadhsm__node_unlock__init(&unlock);
    message.id = 1;
    message.op_case = QUADHSM__REQUEST__OP_NODE_UNLOCK;
    message.node_unlock = &unlock;
    control->member_key.asking =
        own_request_send(control->node, &message, on_asked, control) == QH_OK;
}

bool member_key_is_near(const struct control *control)
{
    const struct node *node = control->node;
    enum qh_err told = control->member_key.told;

    return node->config->unlock == CONFIG_UNLOCK_MEMBER && (told == QH_OK || told == QH_ECONN) &&
           clock_monotonic_ms() - node->started_ms < MEMBER_KEY_NEAR_MS;
}

void member_key_tick(struct control *control, uint64_t now_ms)
{
    const struct node_config *config = control->node->config;

    if (!node_kind_has_master_key(config->kind) || config->unlock != CONFIG_UNLOCK_MEMBER ||
        control->member_key.asking || now_ms < control->member_key.next_ms) {
        return;
    }
    control->member_key.next_ms = now_ms + ASK_AGAIN_MS;
    ask(control);
}

/* ---- an unlocked node keeps its record ---- */

void member_key_look(struct control *control)
{
    control->member_key.awaits = node_kind_has_master_key(control->node->config->kind) &&
                                 boot_awaits_member(control->node->config);
    control->member_key.next_ms = 0;
}

static void on_noted(void *data, const struct propose_result *result)
{
    struct control *control = data;

    (void)result; /* the next tick checks the record */
    control->member_key.proposed = false;
}

static void propose(struct control *control, struct buffer transaction)
{
    control->member_key.proposed =
        replica_propose(control->replica, buffer_bytes(transaction), OWN_CHANGE_TIMEOUT_MS,
                        on_noted, control) == QH_OK;
    buffer_free(&transaction);
}

static QH_RESULT read_own_hash(const struct control *control, uint8_t ret_hash[FINGERPRINT_SIZE])
{
    struct buffer certificate;
    struct pki_life life;
    enum qh_err err = tls_cert_read(control->node->config, &certificate, &life);

    if (err == QH_OK) {
        err = member_key_hash(buffer_bytes(certificate), ret_hash);
        buffer_free(&certificate);
    }
    return err;
}

static bool has_hash(const struct control *control, const struct record_key *key,
                     const uint8_t hash[FINGERPRINT_SIZE])
{
    const Quadhsm__UnlockMember *member;
    ProtobufCMessage *message;
    bool same;

    if (record_load(control->keyring, replica_store(control->replica), key,
                    &quadhsm__unlock_member__descriptor, &message, NULL) != QH_OK) {
        return false;
    }
    member = (const Quadhsm__UnlockMember *)message;
    same = member->key_hash.len == FINGERPRINT_SIZE &&
           memcmp(member->key_hash.data, hash, FINGERPRINT_SIZE) == 0;
    wire_message_free(message);
    return same;
}

/* Returns true if the record is up to date. */
static bool keep_record(struct control *control, const struct record_key *key)
{
    const struct store *store = replica_store(control->replica);
    Quadhsm__UnlockMember member = QUADHSM__UNLOCK_MEMBER__INIT;
    uint8_t hash[FINGERPRINT_SIZE];
    struct txn_builder builder;
    struct buffer transaction;

    if (read_own_hash(control, hash) != QH_OK) {
        return false;
    }
    if (has_hash(control, key, hash)) {
        return true;
    }
    member.key_hash = (ProtobufCBinaryData){sizeof hash, hash};
    own_change_begin(&builder, store);
    own_change_compare(&builder, store, key);
    if (own_change_put(&builder, control->keyring, store, key, &member.base, &transaction) ==
        QH_OK) {
        propose(control, transaction);
    }
    return false;
}

static bool drop_record(struct control *control, const struct record_key *key)
{
    const struct store *store = replica_store(control->replica);
    struct store_record record;
    struct txn_builder builder;
    struct buffer transaction;

    if (!store_get(store, record_key_bytes(key), &record)) {
        return true;
    }
    own_change_begin(&builder, store);
    own_change_compare(&builder, store, key);
    txn_build_delete(&builder, record_key_bytes(key));
    if (txn_build_end(&builder, &transaction) == QH_OK) {
        propose(control, transaction);
    }
    return false;
}

static bool may_write(const struct control *control)
{
    return view_allows(control->node->view, FEATURE_MEMBER_KEYS) &&
           atomic_load(&control->node->has_leader) && !control_is_alone(control->node);
}

static void end_waiting(struct control *control, bool noted, uint64_t now_ms)
{
    struct request *request = control->member_key.waiting;

    if (request == NULL || (!noted && now_ms < control->member_key.until_ms)) {
        return;
    }
    control->member_key.waiting = NULL;
    if (noted) {
        control->member_key.then(request);
        return;
    }
    member_key_look(control);
    request_answer(request, QH_ENOQUORUM,
                   "the cluster could not note that this node will ask for its key: nothing is "
                   "changed");
}

void member_key_note_tick(struct control *control, uint64_t now_ms)
{
    struct replica_status status;
    struct record_key key;
    bool right = false;

    if (control->member_key.proposed || now_ms < control->member_key.next_ms) {
        return;
    }
    if (may_write(control)) {
        replica_status(control->replica, &status);
        key = record_key_member(status.id);
        right =
            control->member_key.awaits ? keep_record(control, &key) : drop_record(control, &key);
    }
    control->member_key.next_ms = now_ms + (right ? NOTED_AGAIN_MS : NOTE_AGAIN_MS);
    end_waiting(control, right, now_ms);
}

void member_key_announce(struct control *control, struct request *request,
                         void (*then)(struct request *request))
{
    QH_ASSERT(control->member_key.waiting == NULL);
    control->member_key.awaits = true;
    control->member_key.next_ms = 0;
    control->member_key.waiting = request;
    control->member_key.then = then;
    control->member_key.until_ms = clock_monotonic_ms() + ANNOUNCE_MS;
}
