/* Sends and judges the introduction of a leader. */
#include "node/member/introduce.h"

#include <stdio.h>
#include <string.h>

#include "crypto/core/seal.h"
#include "crypto/pki/pki.h"
#include "hsm/formats.h"
#include "node/admin/admin.h"
#include "node/member/member_query.h"
#include "node/member/witness_signature.h"
#include "node/control/control.h"
#include "raft-glue/replica_hello.h"
#include "wire/frame.h"

static QH_RESULT hash_introduction(const Quadhsm__Announce *announce, const uint8_t exporter[32],
                                   uint8_t ret_hash[FINGERPRINT_SIZE])
{
    Quadhsm__Announce plain = *announce;

    plain.proof = (ProtobufCBinaryData){0};
    return admin_hash("quadhsm-introduce", &plain.base, exporter, ret_hash);
}

/* ---- the leader ---- */

struct introduction {
    struct member_query query; /* first; with one member */
    Quadhsm__Announce announce;
    uint64_t nonce; /* of this start */
    uint8_t mac[SEAL_MAC_SIZE];
};

static enum qh_err fill(void *data, const uint8_t exporter[32], Quadhsm__Request *request)
{
    struct introduction *introduction = data;
    const struct keyring *keyring;
    uint8_t hash[FINGERPRINT_SIZE];
    enum qh_err err = admin_announce_hash(&introduction->announce, exporter, hash);

    introduction->announce.certificate = wire_lend(buffer_bytes(introduction->query.certificate));
    if (err == QH_OK) {
        err = member_query_sign(&introduction->query, hash, &introduction->announce.signature);
    }
    if (err == QH_OK) {
        err = hash_introduction(&introduction->announce, exporter, hash);
    }
    if (err != QH_OK) {
        return err;
    }
    VIEW_SCOPED;
    keyring = view_keyring(introduction->query.node->view);
    if (keyring != NULL) {
        seal_mac(keyring_receipt_key(keyring), (struct bytes){hash, sizeof hash},
                 introduction->mac);
    }
    request->id = introduction->nonce;
    request->op_case = QUADHSM__REQUEST__OP_ANNOUNCE;
    request->announce = &introduction->announce;
    request->announce->proof = (ProtobufCBinaryData){sizeof introduction->mac, introduction->mac};
    return keyring != NULL ? QH_OK : QH_ELOCKED;
}

static void run_send(struct request *request)
{
    const struct node_config *config = request->node->config;
    struct introduction *introduction = request->state;
    struct member_query *query = &introduction->query;
    MESSAGE_SCOPED Quadhsm__Response *response = NULL;
    enum qh_err err = member_query_load(query);

    if (err == QH_OK) {
        err = join_client_exchange(query->authority, &query->members[0], config->peer_source, fill,
                                   introduction, &response);
    }
    request_answer(request, err == QH_OK ? (enum qh_err)response->error : err, NULL);
}

void introduce_send(struct request *request, uint64_t raft_id, const Quadhsm__Announce *self)
{
    struct introduction *introduction =
        request_state_new(request, sizeof *introduction, member_query_free);
    const struct directory_node *member;

    if (introduction == NULL) {
        request_answer(request, QH_ENOMEM, NULL);
        return;
    }
    *introduction = (struct introduction){.query.node = request->node, .announce = *self};
    introduction->nonce = replica_hello_nonce(control_replica(request->node->control));
    view_enter();
    member = directory_node(view_directory(request->node->view), raft_id);
    if (member != NULL) {
        introduction->query.members[0] =
            join_client_member_at(member->client_host, member->client_port,
                                  formats_pin(view_directory(request->node->view), raft_id));
    }
    view_leave();
    if (introduction->query.members[0].port == 0) {
        request_answer(request, QH_ENOTFOUND, NULL);
    } else {
        request_run_on(request, REQUEST_PRIMES, run_send); /* Its other work is also slow. */
    }
}

/* ---- the member ---- */

/* A thief of the master key can invent a node. A node therefore believes in an unknown one only if
 * it has no better source. */
static bool may_lead(const struct node *node, const Quadhsm__Announce *announce)
{
    const struct directory *directory = view_directory(node->view);
    const struct directory_node *known = directory_node(directory, announce->raft_id);

    return !directory_is_removed(directory, announce->raft_id) &&
           (known != NULL
                ? node_kind_has_master_key(known->kind) && strcmp(known->name, announce->node) == 0
                : !formats_allow(directory, FEATURE_PINS) || member_query_is_cut_off(node));
}

static QH_RESULT admit(const struct request *request)
{
    const struct node *node = request->node;
    const Quadhsm__Announce *announce = request->message->announce;
    const struct witness_signature proof = {.raft_id = announce->raft_id,
                                            .node = announce->node,
                                            .certificate = announce->certificate,
                                            .signature = announce->signature,
                                            .has_cluster_key = true};
    struct replica_node leader = {.port = (uint16_t)announce->peer_port, .kind = NODE_KIND_HSM};
    uint8_t hash[FINGERPRINT_SIZE];
    enum qh_err err = admin_announce_hash(announce, request->caller->principal.exporter, hash);

    view_enter();
    if (err == QH_OK) {
        err = may_lead(node, announce) ? witness_signature_check(node, &proof, hash) : QH_EPERM;
    }
    view_leave();
    if (err == QH_OK && announce->certificate.len > 0) {
        err = pki_cert_pin(wire_span(announce->certificate), leader.pin);
    }
    if (err != QH_OK) {
        return err;
    }
    if (announce->generation != atomic_load(&node->generation)) {
        return QH_EGENERATION;
    }
    /* A copy of the only voter leads as well. */
    if (atomic_load(&node->has_leader) &&
        replica_hello_hears_other(control_replica(node->control), announce->raft_id,
                                  request->message->id)) {
        return QH_EEXIST;
    }
    (void)snprintf(leader.name, sizeof leader.name, "%s", announce->node);
    (void)snprintf(leader.host, sizeof leader.host, "%s", announce->peer_host);
    return replica_admit_leader(control_replica(node->control), announce->raft_id, &leader);
}

bool introduce_receive(struct request *request)
{
    const struct secret *key = keyring_receipt_key(control_keyring(request->node->control));
    const Quadhsm__Announce *announce = request->message->announce;
    uint8_t hash[FINGERPRINT_SIZE];

    if (hash_introduction(announce, request->caller->principal.exporter, hash) != QH_OK ||
        seal_mac_check(key, (struct bytes){hash, sizeof hash}, wire_span(announce->proof)) !=
            QH_OK) {
        return false;
    }
    request_answer(request, admit(request), NULL);
    return true;
}
