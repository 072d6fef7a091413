/* Gives the cluster's key to a restarted node that asks for it. This member seals the key to a
 * one-time key of the asking node. It gives the key only if the owner allows that and if the asking
 * node is a member whose unlock.method is member (node/jobs/member_key.h). */
#include <string.h>

#include "base/log.h"
#include "node/admin/admin.h"
#include "node/jobs/member_key.h"
#include "node/login/ticket_judge.h"
#include "node/member/witness_signature.h"
#include "node/audit/event.h"
#include "node/control/control.h"
#include "node/control/left_out.h"
#include "node/request/descriptor.h"
#include "node/unlock/unlock.h"
#include "wire/frame.h"
#include "wire/detail.h"

QH_RESULT handle_node_key_hash(const Quadhsm__NodeKey *ask, const uint8_t exporter[32],
                               uint8_t ret_hash[FINGERPRINT_SIZE])
{
    Quadhsm__NodeKey plain = *ask;

    plain.signature = (ProtobufCBinaryData){0};
    return admin_hash("quadhsm-node-key", &plain.base, exporter, ret_hash);
}

/* Does the caller have the private key of a certificate that the cluster issued to a node of this
 * name? An expired certificate is accepted, because it may have expired while the node was down,
 * and a locked node cannot renew it. */
static QH_RESULT check_proof(struct request *request)
{
    const Quadhsm__NodeKey *ask = request->message->node_key;
    const struct witness_signature proof = {.raft_id = ask->raft_id,
                                            .node = ask->node,
                                            .certificate = ask->certificate,
                                            .signature = ask->signature,
                                            .may_have_ended = true};
    uint8_t hash[FINGERPRINT_SIZE];
    enum qh_err err = handle_node_key_hash(ask, request->caller->principal.exporter, hash);

    return err == QH_OK ? witness_signature_check(request->node, &proof, hash) : err;
}

/* A stale node may have missed the caller's removal. The master key opens all partitions, so the
 * strictest limit counts. */
static QH_RESULT check_staleness(const struct node *node, const char **ret_detail)
{
    const struct directory *directory = view_directory(node->view);

    for (unsigned i = 0; i < directory->partition_count; i++) {
        if (ticket_judge_staleness(node, &directory->partitions[i]) != NULL) {
            *ret_detail =
                "this node has not heard from a majority within a partition's max-staleness";
            return QH_ESTALE;
        }
    }
    return QH_OK;
}

static QH_RESULT judge(struct request *request, const char **ret_detail)
{
    VIEW_SCOPED;
    const struct directory *directory = view_directory(request->node->view);
    const Quadhsm__NodeKey *ask = request->message->node_key;
    const struct directory_node *node = directory_node(directory, ask->raft_id);
    enum qh_err err = check_proof(request);

    if (err != QH_OK) {
        *ret_detail = "the proof is wrong: the node is not of this cluster";
        return err;
    }
    if (directory_is_removed(directory, ask->raft_id)) {
        *ret_detail = detail_mark(DETAIL_REASON_NODE_REMOVED, HANDLE_NODE_KEY_REMOVED);
        return QH_EREFUSED;
    }
    if (node == NULL || !node_kind_has_master_key(node->kind) ||
        strcmp(node->name, ask->node) != 0) {
        *ret_detail = "the cluster has no such node";
        return QH_EPERM;
    }
    if (left_out_seems(request->node->control, ask->raft_id,
                       atomic_load(&request->node->generation))) {
        *ret_detail = detail_mark(DETAIL_REASON_NODE_REMOVED, HANDLE_NODE_KEY_LEFT_OUT);
        return QH_EREFUSED;
    }
    if (!directory->unlock_by_member) {
        *ret_detail = "the owner does not allow it: quadhsm cluster unlock-policy --members allow";
        return QH_EREFUSED;
    }
    /* An earlier node of the same name had a different key. */
    if (!member_key_is_noted(request->node->control, ask->raft_id, wire_span(ask->certificate))) {
        *ret_detail = "the unlock method of this node was not member when it was last unlocked";
        return QH_EPERM;
    }
    return check_staleness(request->node, ret_detail);
}

static void run(struct request *request)
{
    const struct control *control = request->node->control;
    const char *detail = NULL;
    enum qh_err err = QH_ELOCKED;

    if (control_keyring(control) != NULL && control_replica(control) != NULL) {
        err = judge(request, &detail);
    }
    if (err == QH_OK) {
        Quadhsm__JoinDone *done = request_result(request->response, QUADHSM__RESPONSE__RESULT_JOIN);

        err = done != NULL ? admin_seal_cmk(control, request->message->node_key->key_box_pk, done)
                           : QH_ENOMEM;
    }
    if (err == QH_OK) {
        log_info("a restarted node gets the cluster's key: node=%s",
                 request->message->node_key->node);
        audit_event_note(request);
    }
    request_answer(request, err, detail);
}

#define LIMIT_COMPLETE(min, max) \
    BETWEEN(min, max, QH_EINVAL, \
            "the request for the key is incomplete: use a node of the same version")

const struct descriptor descriptor_node_key = {
    .shape = SHAPE(FIELD(NodeKey, key_box_pk, LIMIT_COMPLETE(32, 32)),
                   FIELD(NodeKey, node, LIMIT_COMPLETE(0, NODE_NAME_LENGTH_MAX)),
                   FIELD(NodeKey, certificate, LIMIT_COMPLETE(1, WIRE_FRAME_SIZE_MAX)),
                   FIELD(NodeKey, signature, LIMIT_COMPLETE(1, WIRE_FRAME_SIZE_MAX))),
    .on_control = run,
};
