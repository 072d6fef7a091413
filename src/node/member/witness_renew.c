/* Renews a witness's certificate by asking a member. The member's side is in handle_renew.c. */
#include "node/member/witness_renew.h"

#include <stdlib.h>

#include "crypto/pki/pki.h"
#include "node/member/member_query.h"
#include "node/member/witness_signature.h"
#include "node/disk/tls_cert.h"
#include "wire/frame.h"

struct renewal { /* request->state */
    Quadhsm__NodeRenew message;
    struct member_query query;
    struct buffer csr;
};

static void free_renewal(void *data)
{
    struct renewal *renewal = data;

    member_query_close(&renewal->query);
    buffer_free(&renewal->csr);
    free(renewal);
}

/* ---- on a worker ---- */

static QH_RESULT prepare(const struct node *node, struct renewal *renewal)
{
    enum qh_err err = member_query_load(&renewal->query);

    if (err == QH_OK) {
        err = tls_cert_request(node->config, control_cluster(node->control), &renewal->csr);
    }
    renewal->message.csr = wire_lend(buffer_bytes(renewal->csr));
    renewal->message.certificate = wire_lend(buffer_bytes(renewal->query.certificate));
    return err;
}

static enum qh_err fill(void *data, const uint8_t exporter[32], Quadhsm__Request *request)
{
    struct renewal *renewal = data;
    uint8_t hash[FINGERPRINT_SIZE];
    enum qh_err err = witness_signature_hash(&renewal->message, exporter, hash);

    request->op_case = QUADHSM__REQUEST__OP_NODE_RENEW;
    request->node_renew = &renewal->message;
    return err == QH_OK ? member_query_sign(&renewal->query, hash, &renewal->message.signature)
                        : err;
}

static QH_RESULT install(const struct node *node, const struct renewal *renewal,
                         const Quadhsm__Response *response)
{
    const Quadhsm__ClientCertificate *answer = response->client_certificate;

    if (response->result_case != QUADHSM__RESPONSE__RESULT_CLIENT_CERTIFICATE ||
        !pki_cert_fits(wire_span(answer->certificate), buffer_bytes(renewal->csr))) {
        return QH_EMALFORMED;
    }
    return tls_cert_install(node->config, wire_span(answer->certificate), wire_span(answer->ca));
}

static enum qh_err ask_members(const struct node *node, struct renewal *renewal)
{
    const struct member_query *query = &renewal->query;
    enum qh_err err = QH_ECONN;

    for (unsigned i = 0; i < query->count && err != QH_OK && err != QH_EREFUSED; i++) {
        MESSAGE_SCOPED Quadhsm__Response *response = NULL;

        err = join_client_ask(query->authority, &query->members[i], node->config->peer_source, fill,
                              renewal, &response);
        if (err == QH_OK) {
            err = install(node, renewal, response);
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
    struct renewal *renewal;

    if (control_replica(node->control) == NULL) {
        request_answer(request, QH_EUNINITIALIZED, "run quadhsm node join on it");
        return;
    }
    if (node_kind_has_master_key(node->config->kind)) {
        request_answer(request, QH_EINVAL, "a data node renews its certificate by itself");
        return;
    }
    renewal = request_state_new(request, sizeof *renewal, free_renewal);
    if (renewal == NULL) {
        request_answer(request, QH_ENOMEM, NULL);
        return;
    }
    member_query_init(&renewal->query, node, false);
    quadhsm__node_renew__init(&renewal->message);
    renewal->message.raft_id = renewal->query.raft_id;
    renewal->message.node = wire_borrow(node->config->node);
    /* The RSA thread is idle here, because a witness makes no keys. */
    request_run_on(request, REQUEST_PRIMES, run);
}

void witness_renew_run(struct request *request)
{
    request_run_on(request, REQUEST_CONTROL, begin);
}
