/* Sends and judges the introduction of a leader. */
#include "node/member/introduce.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "crypto/core/seal.h"
#include "node/admin/admin.h"
#include "node/member/join_client.h"
#include "node/control/control.h"
#include "node/disk/tls_cert.h"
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
    const struct node *node;
    struct join_client_member member;
    Quadhsm__Announce announce;
    uint8_t mac[SEAL_MAC_SIZE];
};

static enum qh_err fill(void *data, const uint8_t exporter[32], Quadhsm__Request *request)
{
    struct introduction *introduction = data;
    const struct keyring *keyring;
    uint8_t hash[FINGERPRINT_SIZE];
    enum qh_err err = hash_introduction(&introduction->announce, exporter, hash);

    if (err != QH_OK) {
        return err;
    }
    view_enter();
    keyring = view_keyring(introduction->node->view);
    if (keyring != NULL) {
        seal_mac(keyring_receipt_key(keyring), (struct bytes){hash, sizeof hash},
                 introduction->mac);
    }
    view_leave();
    request->op_case = QUADHSM__REQUEST__OP_ANNOUNCE;
    request->announce = &introduction->announce;
    request->announce->proof = (ProtobufCBinaryData){sizeof introduction->mac, introduction->mac};
    return keyring != NULL ? QH_OK : QH_ELOCKED;
}

static void run_send(struct request *request)
{
    const struct node_config *config = request->node->config;
    struct introduction *introduction = request->state;
    uint8_t authority[FINGERPRINT_SIZE];
    Quadhsm__Response *response = NULL;
    enum qh_err err = tls_cert_authority(config, authority);

    if (err == QH_OK) {
        err = join_client_ask(authority, &introduction->member, config->peer_source, fill,
                              introduction, &response);
    }
    wire_message_free((ProtobufCMessage *)response);
    request_answer(request, err, NULL);
}

void introduce_send(struct request *request, uint64_t raft_id, const Quadhsm__Announce *self)
{
    struct introduction *introduction = request_state_new(request, sizeof *introduction, free);
    const struct directory_node *member;

    if (introduction == NULL) {
        request_answer(request, QH_ENOMEM, NULL);
        return;
    }
    *introduction = (struct introduction){.node = request->node, .announce = *self};
    view_enter();
    member = directory_node(view_directory(request->node->view), raft_id);
    if (member != NULL) {
        (void)snprintf(introduction->member.host, sizeof introduction->member.host, "%s",
                       member->client_host);
        introduction->member.port = member->client_port;
    }
    view_leave();
    if (introduction->member.port == 0) {
        request_answer(request, QH_ENOTFOUND, NULL);
    } else {
        request_run_on(request, REQUEST_PRIMES, run_send); /* Its other work is also slow. */
    }
}

/* ---- the member ---- */

static bool may_lead(const struct directory *directory, const Quadhsm__Announce *announce)
{
    const struct directory_node *known = directory_node(directory, announce->raft_id);

    return !directory_is_removed(directory, announce->raft_id) &&
           (known == NULL ||
            (node_kind_has_master_key(known->kind) && strcmp(known->name, announce->node) == 0));
}

static QH_RESULT admit(const struct node *node, const Quadhsm__Announce *announce)
{
    struct replica_node leader = {.port = (uint16_t)announce->peer_port, .kind = NODE_KIND_HSM};
    bool allowed;

    view_enter();
    allowed = may_lead(view_directory(node->view), announce);
    view_leave();
    if (!allowed) {
        return QH_EPERM;
    }
    if (announce->generation != atomic_load(&node->generation)) {
        return QH_EGENERATION;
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
    request_answer(request, admit(request->node, announce), NULL);
    return true;
}
