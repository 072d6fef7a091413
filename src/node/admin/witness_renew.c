/* Renews a witness's certificate by asking a member. The member's side is in handle_renew.c. */
#include "node/admin/witness_renew.h"

#include <stdlib.h>

#include "crypto/pki/pki.h"
#include "node/admin/join_client.h"
#include "node/admin/member_list.h"
#include "node/admin/witness_signature.h"
#include "node/disk/tls_cert.h"
#include "node/disk/tls_key.h"
#include "wire/frame.h"

struct renewal { /* request->state */
    Quadhsm__NodeRenew message;
    struct secret *key;
    struct buffer csr, certificate;
    unsigned member_count;
    struct join_client_member members[NODES_MAX];
};

static void free_renewal(void *data)
{
    struct renewal *renewal = data;

    secret_free(renewal->key);
    buffer_free(&renewal->csr);
    buffer_free(&renewal->certificate);
    free(renewal->message.signature.data);
    free(renewal);
}

/* ---- on a worker ---- */

static QH_RESULT prepare(const struct node *node, struct renewal *renewal)
{
    const uint8_t *cluster = control_cluster(node->control);
    struct pki_life life;
    enum qh_err err = node_key_load(node->config, cluster, &renewal->key);

    if (err == QH_OK) {
        err = tls_cert_request(node->config, cluster, &renewal->csr);
    }
    if (err == QH_OK) {
        err = tls_cert_read(node->config, &renewal->certificate, &life);
    }
    renewal->message.csr = (ProtobufCBinaryData){renewal->csr.size, renewal->csr.base};
    renewal->message.certificate =
        (ProtobufCBinaryData){renewal->certificate.size, renewal->certificate.base};
    return err;
}

static enum qh_err fill(void *data, const uint8_t exporter[32], Quadhsm__Request *request)
{
    struct renewal *renewal = data;
    uint8_t hash[FINGERPRINT_SIZE];
    enum qh_err err = witness_signature_hash(&renewal->message, exporter, hash);

    free(renewal->message.signature.data);
    renewal->message.signature = (ProtobufCBinaryData){0};
    if (err == QH_OK) {
        err = witness_signature_sign(renewal->key, hash, &renewal->message.signature);
    }
    request->op_case = QUADHSM__REQUEST__OP_NODE_RENEW;
    request->node_renew = &renewal->message;
    return err;
}

static QH_RESULT install(const struct node *node, const struct renewal *renewal,
                         const Quadhsm__Response *response)
{
    const Quadhsm__ClientCertificate *answer = response->client_certificate;
    struct bytes csr = {renewal->csr.base, renewal->csr.size};
    struct bytes certificate;

    if (response->result_case != QUADHSM__RESPONSE__RESULT_CLIENT_CERTIFICATE) {
        return QH_EMALFORMED;
    }
    certificate = (struct bytes){answer->certificate.data, answer->certificate.len};
    if (!pki_cert_fits(certificate, csr)) {
        return QH_EMALFORMED;
    }
    return tls_cert_install(node->config, certificate,
                            (struct bytes){answer->ca.data, answer->ca.len});
}

static enum qh_err ask_members(const struct node *node, struct renewal *renewal)
{
    uint8_t authority[FINGERPRINT_SIZE];
    enum qh_err err = tls_cert_authority(node->config, authority);

    if (err != QH_OK) {
        return err;
    }
    err = QH_ECONN;
    for (unsigned i = 0; i < renewal->member_count && err != QH_OK && err != QH_EREFUSED; i++) {
        Quadhsm__Response *response;

        err = join_client_ask(authority, &renewal->members[i], node->config->peer_source, fill,
                              renewal, &response);
        if (err == QH_OK) {
            err = install(node, renewal, response);
            wire_message_free(&response->base);
        }
    }
    return err;
}

static void run(struct request *request)
{
    struct renewal *renewal = request->state;
    enum qh_err err = prepare(request->node, renewal);

    if (err == QH_OK) {
        err = ask_members(request->node, renewal);
    }
    request_answer(request, err, NULL);
}

/* ---- on the control thread ---- */

static void begin(struct request *request)
{
    const struct node *node = request->node;
    struct replica_status status;
    struct renewal *renewal;

    if (control_replica(node->control) == NULL) {
        request_answer(request, QH_EUNINITIALIZED, "run quadhsm node join on it");
        return;
    }
    if (node_kind_has_master_key(node->config->kind)) {
        request_answer(request, QH_EINVAL, "an hsm node renews its certificate by itself");
        return;
    }
    renewal = calloc(1, sizeof *renewal);
    if (renewal == NULL) {
        request_answer(request, QH_ENOMEM, NULL);
        return;
    }
    replica_status(control_replica(node->control), &status);
    quadhsm__node_renew__init(&renewal->message);
    renewal->message.raft_id = status.id;
    renewal->message.node = wire_borrow(node->config->node);
    renewal->member_count = member_list_fill(node, status.id, renewal->members);
    request->state = renewal;
    request->state_free = free_renewal;
    /* The RSA thread is idle here, because a witness makes no keys. */
    request_run_on(request, REQUEST_PRIMES, run);
}

void witness_renew_run(struct request *request)
{
    request_run_on(request, REQUEST_CONTROL, begin);
}
