/* Asks the members for the cluster's key, on behalf of a locked node. */
#include "node/admin/member_ask.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/log.h"
#include "crypto/pki/pki.h"
#include "node/admin/handlers.h"
#include "node/admin/join_client.h"
#include "node/admin/member_list.h"
#include "node/admin/witness_signature.h"
#include "node/disk/boot.h"
#include "node/disk/tls_cert.h"
#include "node/disk/tls_key.h"
#include "node/life/thread.h"
#include "wire/frame.h"

struct asking { /* request->state */
    Quadhsm__NodeKey message;
    uint8_t box_public[crypto_box_PUBLICKEYBYTES];
    struct secret *box_secret, *key, *cmk;
    struct buffer certificate;
    unsigned member_count;
    struct join_client_member members[NODES_MAX];
    enum qh_err err;
    bool removed; /* a member has said that this node was removed */
};

static void free_asking(void *data)
{
    struct asking *asking = data;

    secret_free(asking->box_secret);
    secret_free(asking->key);
    secret_free(asking->cmk);
    buffer_free(&asking->certificate);
    free(asking->message.signature.data);
    free(asking);
}

/* ---- on a worker ---- */

static QH_RESULT prepare(const struct node *node, struct asking *asking)
{
    struct pki_life life;
    enum qh_err err = secret_new(crypto_box_SECRETKEYBYTES, &asking->box_secret);

    if (err == QH_OK) {
        (void)crypto_box_keypair(asking->box_public, secret_bytes(asking->box_secret));
        err = node_key_load(node->config, control_cluster(node->control), &asking->key);
    }
    if (err == QH_OK) {
        err = tls_cert_read(node->config, &asking->certificate, &life);
    }
    asking->message.key_box_pk =
        (ProtobufCBinaryData){sizeof asking->box_public, asking->box_public};
    asking->message.certificate =
        (ProtobufCBinaryData){asking->certificate.size, asking->certificate.base};
    return err;
}

static enum qh_err fill(void *data, const uint8_t exporter[32], Quadhsm__Request *request)
{
    struct asking *asking = data;
    uint8_t hash[FINGERPRINT_SIZE];
    enum qh_err err = handle_node_key_hash(&asking->message, exporter, hash);

    free(asking->message.signature.data);
    asking->message.signature = (ProtobufCBinaryData){0};
    if (err == QH_OK) {
        err = witness_signature_sign(asking->key, hash, &asking->message.signature);
    }
    request->op_case = QUADHSM__REQUEST__OP_NODE_KEY;
    request->node_key = &asking->message;
    return err;
}

static QH_RESULT open_answer(struct asking *asking, const Quadhsm__Response *response)
{
    const ProtobufCBinaryData *sealed;
    struct secret *cmk;
    enum qh_err err;

    if (response->error != QH_OK) {
        asking->removed |= strcmp(response->detail, HANDLE_NODE_KEY_REMOVED) == 0;
        return (enum qh_err)response->error;
    }
    if (response->result_case != QUADHSM__RESPONSE__RESULT_JOIN ||
        response->join->sealed_cmk.len != crypto_box_SEALBYTES + KEYRING_CMK_SIZE) {
        return QH_EMALFORMED;
    }
    sealed = &response->join->sealed_cmk;
    err = secret_new(KEYRING_CMK_SIZE, &cmk);
    if (err != QH_OK) {
        return err;
    }
    if (crypto_box_seal_open(secret_bytes(cmk), sealed->data, sealed->len, asking->box_public,
                             secret_view(asking->box_secret)) != 0) {
        secret_free(cmk);
        return QH_ECORRUPT;
    }
    asking->cmk = cmk;
    return QH_OK;
}

static enum qh_err ask_members(const struct node *node, struct asking *asking)
{
    uint8_t authority[FINGERPRINT_SIZE];
    enum qh_err result = QH_ECONN;
    enum qh_err err = tls_cert_authority(node->config, authority);

    if (err != QH_OK) {
        return err;
    }
    for (unsigned i = 0; i < asking->member_count; i++) {
        Quadhsm__Response *response;

        err = join_client_exchange(authority, &asking->members[i], node->config->peer_source, fill,
                                   asking, &response);
        if (err == QH_OK) {
            err = open_answer(asking, response);
            wire_message_free(&response->base);
        }
        if (err == QH_OK) {
            return err;
        }
        /* Report the most useful error: a refusal first, then a locked member, then no answer. */
        if (result == QH_ECONN || (result == QH_ELOCKED && err != QH_ECONN)) {
            result = err;
        }
    }
    return result;
}

static void finish(struct request *request);

static void run(struct request *request)
{
    struct asking *asking = request->state;
    const struct node *node = request->node;

    asking->err = prepare(node, asking);
    if (asking->err == QH_OK) {
        asking->err = ask_members(node, asking);
    }
    if (asking->err == QH_OK) {
        asking->err = boot_accept_cmk(node->config, control_cluster(node->control), asking->cmk);
    }
    request_run_on(request, REQUEST_CONTROL, finish);
}

/* ---- on the control thread ---- */

static const char *what_to_do(const struct asking *asking, enum qh_err err)
{
    if (asking->removed) {
        return "this node was removed from the cluster and cannot come back: stop it, delete its "
               "data directory, then join it again with a token of `quadhsm cluster token`";
    }
    switch ((int)err) {
    case QH_ECONN:
        return "no other node can be reached: start one, or unlock this one with shares: quadhsm "
               "node unlock --share FILE";
    case QH_ELOCKED:
        return "all nodes that answer are locked: unlock one with shares, and the others follow: "
               "quadhsm node unlock --share FILE";
    case QH_EREFUSED:
    case QH_EPERM:
        return "see `quadhsm cluster unlock-policy` and the logs of the other nodes, or unlock "
               "this "
               "node with shares: quadhsm node unlock --share FILE";
    default:
        return "see the node's log";
    }
}

static void finish(struct request *request)
{
    struct control *control = request->node->control;
    struct asking *asking = request->state;
    enum qh_err err = asking->err;

    if (control_keyring(control) != NULL) {
        err = QH_OK; /* the node was unlocked meanwhile */
    } else if (err == QH_OK) {
        err = control_thread_unlock(control, asking->cmk);
        if (err == QH_OK) {
            asking->cmk = NULL;
            log_event(LOG_LEVEL_INFO, LOG_EVENT_UNLOCKED, LOG_FIELDS(LOG_TEXT("by", "member")),
                      "unlocked: a running node gave the cluster's key");
        }
    }
    request_answer(request, err, err == QH_OK ? NULL : what_to_do(asking, err));
}

void member_ask_run(struct request *request)
{
    const struct node *node = request->node;
    struct asking *asking = calloc(1, sizeof *asking);
    struct replica_status status;

    if (asking == NULL) {
        request_answer(request, QH_ENOMEM, NULL);
        return;
    }
    replica_status(control_replica(node->control), &status);
    quadhsm__node_key__init(&asking->message);
    asking->message.raft_id = status.id;
    asking->message.node = wire_borrow(node->config->node);
    asking->member_count = member_list_fill(node, status.id, asking->members);
    request->state = asking;
    request->state_free = free_asking;
    /* The RSA thread is idle here, because a locked node makes no keys. */
    request_run_on(request, REQUEST_PRIMES, run);
}
