/* The member's side of a join. The member proves that it is one, checks the token, certifies the
 * new node, writes its record and hands over the cluster key, sealed to the joiner's one-time key.
 * The member also answers nodes that announce a new address. */
#include <stdio.h>
#include <string.h>

#include <sodium.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/explain.h"
#include "base/host.h"
#include "config/address.h"
#include "crypto/core/seal.h"
#include "crypto/pki/pki.h"
#include "hsm/formats.h"
#include "hsm/join_token.h"
#include "hsm/record.h"
#include "node/admin/admin.h"
#include "node/member/candidates.h"
#include "node/member/handle_token.h"
#include "node/member/introduce.h"
#include "node/member/join_attempt.h"
#include "node/member/witness_signature.h"
#include "node/change/change.h"
#include "node/control/control.h"
#include "node/control/left_out.h"
#include "node/control/votes.h"
#include "node/jobs/member_key.h"
#include "node/login/role_record.h"
#include "node/request/descriptor.h"
#include "raft-glue/disk/identity.h"
#include "raft-glue/replica_hello.h"
#include "wire/frame.h"
#include "wire/kind.h"
#include "wire/detail.h"

/* Check the fields in which the joiner describes itself. */
static QH_RESULT check_join(const Quadhsm__Join *join, const char **ret_detail)
{
    bool proper = join->token_id.len == 16 && join->proof.len == JOIN_TOKEN_PROOF_SIZE &&
                  join->raft_id != 0 && identity_name_valid(join->node) &&
                  identity_name_valid(join->region) &&
                  strlen(join->region) <= REGION_NAME_LENGTH_MAX &&
                  strlen(join->peer_host) <= CONFIG_HOST_LENGTH_MAX && join->peer_host[0] != '\0' &&
                  join->peer_port >= 1 && join->peer_port <= 65535;

    if (proper && node_kind_serves(wire_kind(&join->base))) {
        proper = strlen(join->client_host) <= CONFIG_HOST_LENGTH_MAX &&
                 join->client_host[0] != '\0' && join->client_port >= 1 &&
                 join->client_port <= 65535 && join->key_box_pk.len == crypto_box_PUBLICKEYBYTES;
    }
    if (!proper) {
        *ret_detail = "the join request is incomplete: use a node of the same version";
        return QH_EINVAL;
    }
    return QH_OK;
}

static bool used_by(const Qhrec__JoinToken *token, const struct request *request)
{
    return token->used_by.len == sizeof request->fingerprint &&
           memcmp(token->used_by.data, request->fingerprint, sizeof request->fingerprint) == 0;
}

/* Return the node that an interrupted attempt of this joiner has left in the records, or NULL. Only
 * a node that never got as far as a connection counts. */
static const struct directory_node *find_unfinished(const struct request *request,
                                                    const Qhrec__JoinToken *token)
{
    const Quadhsm__Join *join = request->message->join;
    const struct replica *replica = control_replica(request->node->control);
    const struct directory_node *node =
        directory_node_by_name(view_directory(request->node->view), join->node);
    uint8_t hash[JOIN_ATTEMPT_SIZE];
    const struct replica_peer_status *peer;
    struct replica_status status;

    if (node == NULL || !join_attempt_hash(join, hash) || token->attempt_hash.len != sizeof hash ||
        sodium_memcmp(token->attempt_hash.data, hash, sizeof hash) != 0 ||
        replica_hears(replica, node->raft_id)) {
        return NULL;
    }
    replica_status(replica, &status);
    peer = replica_status_peer(&status, node->raft_id);
    return peer != NULL && peer->voter ? NULL : node;
}

/* Load the token's record, if the request proves knowledge of the token's secret. A used token is
 * valid only for a repeat of the same request, from a joiner that missed the answer, and for a
 * joiner that was interrupted.
 * Owns: wire_message_free(*ret_message), also after an error. */
static QH_RESULT check_token(struct request *request, const struct store *store,
                             ProtobufCMessage **ret_message, struct store_record *ret_record,
                             uint8_t ret_proof[32])
{
    const struct keyring *keyring = control_keyring(request->node->control);
    const Quadhsm__Join *join = request->message->join;
    struct record_key key = record_key_token(join->token_id.data);
    uint8_t expected[JOIN_TOKEN_PROOF_SIZE];
    Qhrec__JoinToken *token;
    SECRET_SCOPED struct secret *secret = NULL;
    enum qh_err err =
        record_load(keyring, store, &key, &qhrec__join_token__descriptor, ret_message, ret_record);

    if (err != QH_OK) {
        return err == QH_ENOTFOUND ? QH_EPERM : err;
    }
    token = (Qhrec__JoinToken *)*ret_message;
    err = token->secret.len == JOIN_TOKEN_SECRET_SIZE
              ? secret_from(token->secret.data, token->secret.len, &secret)
              : QH_ECORRUPT;
    if (err == QH_OK) {
        join_token_proof(secret, request->caller->principal.exporter, "joiner", expected);
        join_token_proof(secret, request->caller->principal.exporter, "member", ret_proof);
        if (sodium_memcmp(expected, join->proof.data, sizeof expected) != 0 ||
            wire_kind(&token->base) != wire_kind(&join->base) ||
            !handle_token_lasts(token, node_unix_ms(request->node)) ||
            !handle_token_holds(view_directory(request->node->view), token) ||
            (token->used_by.len > 0 && !used_by(token, request) &&
             find_unfinished(request, token) == NULL)) {
            err = QH_EPERM;
        }
    }
    return err;
}

/* The joiner takes the place of @unfinished, which may be NULL. */
static QH_RESULT check_names(struct request *request, const Quadhsm__Join *join,
                             const struct directory_node *unfinished, const char **ret_detail)
{
    const struct directory *directory = view_directory(request->node->view);
    enum qh_err err = QH_OK;

    if ((join->format > 0 ? join->format : 1) < formats_writable(directory)) {
        *ret_detail =
            "the new node's build is too old for what the cluster stores: install the build "
            "that the other nodes run, then join again";
        err = QH_EVERSION;
    }
    if (err == QH_OK) {
        err = votes_check_room(directory, wire_kind(&join->base), unfinished, ret_detail);
    }
    if (directory->node_count >= NODES_MAX && unfinished == NULL) {
        err = explain_limit(ret_detail,
                            "the cluster has the maximum number of nodes, %u, which cannot be "
                            "raised: remove one first",
                            NODES_MAX);
    }
    for (unsigned i = 0; i < directory->node_count; i++) {
        if ((unfinished == NULL && strcmp(directory->nodes[i].name, join->node) == 0) ||
            directory->nodes[i].raft_id == join->raft_id) {
            *ret_detail =
                "the cluster has a node of this name already: choose another name or, if that node "
                "is lost or never finished its join, get a token of `quadhsm node replace`";
            err = QH_EEXIST;
        }
    }
    return err;
}

static QH_RESULT fill_nodes(struct request *request, Quadhsm__JoinDone *done)
{
    const Quadhsm__Join *join = request->message->join;
    const struct directory *directory = view_directory(request->node->view);

    done->cluster_name = wire_string(directory->cluster_name);
    for (unsigned i = 0; i < directory->node_count; i++) {
        const struct directory_node *node = &directory->nodes[i];
        const uint8_t *pin = formats_pin(directory, node->raft_id);
        Quadhsm__JoinNode *copy;

        if (strcmp(node->name, join->node) == 0) {
            continue; /* the joiner repeats its request, or its attempt */
        }
        copy =
            request_append_message(&done->nodes, &done->n_nodes, &quadhsm__join_node__descriptor);
        if (copy == NULL) {
            return QH_ENOMEM;
        }
        copy->node = wire_string(node->name);
        copy->region = wire_string(node->region);
        wire_kind_set(&copy->base, node->kind);
        copy->raft_id = node->raft_id;
        copy->peer_host = wire_string(node->peer_host);
        copy->peer_port = node->peer_port;
        copy->client_host = wire_string(node->client_host);
        copy->client_port = node->client_port;
        copy->pin = wire_bytes((struct bytes){pin, pin != NULL ? FINGERPRINT_SIZE : 0});
    }
    return QH_OK;
}

static QH_RESULT put_node(const struct request *request, struct change_list *list)
{
    const Quadhsm__Join *join = request->message->join;
    const Quadhsm__JoinDone *done = request->response->join;
    struct record_key key = record_key_node(join->raft_id);
    uint8_t pin[FINGERPRINT_SIZE];
    struct pki_life life;
    Qhrec__Node node;
    enum qh_err err = pki_cert_life(wire_span(done->certificate), &life);

    qhrec__node__init(&node);
    if (err == QH_OK) {
        err = pki_cert_pin(wire_span(done->certificate), pin);
    }
    if (err != QH_OK) {
        return err;
    }

    node.raft_id = join->raft_id;
    node.name = join->node;
    node.region = join->region;
    wire_kind_set(&node.base, wire_kind(&join->base));
    node.peer_host = join->peer_host;
    node.peer_port = join->peer_port;
    node.client_host = join->client_host;
    node.client_port = join->client_port;
    node.format = join->format;
    node.pin = wire_lend((struct bytes){pin, sizeof pin});
    node.certificate_ends_unix_s = life.until_s;
    node.generation = atomic_load(&request->node->generation);
    return change_put_record(list, control_keyring(request->node->control), &key, NULL, &node.base);
}

/* Bind the token to this joiner. */
static QH_RESULT use_token(struct request *request, const Qhrec__JoinToken *token,
                           const struct store_record *record, struct change_list *list)
{
    struct record_key key = record_key_token(request->message->join->token_id.data);
    uint8_t hash[JOIN_ATTEMPT_SIZE];
    Qhrec__JoinToken used = *token;

    used.used_by = (ProtobufCBinaryData){sizeof request->fingerprint, request->fingerprint};
    if (join_attempt_hash(request->message->join, hash)) {
        used.attempt_hash = (ProtobufCBinaryData){sizeof hash, hash};
    }
    return change_put_record(list, control_keyring(request->node->control), &key, record,
                             &used.base);
}

static QH_RESULT fill_former(const struct keyring *keyring, const struct store *store,
                             Quadhsm__JoinDone *done, const char **ret_detail)
{
    MESSAGE_SCOPED Qhrec__Authority *authority = NULL;
    enum qh_err err = admin_load_authority(keyring, store, &authority, ret_detail);

    if (err != QH_OK || authority->former_roots.len == 0) {
        return err;
    }
    done->former_roots = wire_bytes(wire_span(authority->former_roots));
    done->cross_certificates = wire_bytes(wire_span(authority->cross_certificates));
    return done->former_roots.data != NULL && done->cross_certificates.data != NULL ? QH_OK
                                                                                    : QH_ENOMEM;
}

static QH_RESULT fill_answer(struct request *request, const struct store *store,
                             const uint8_t proof[JOIN_TOKEN_PROOF_SIZE], const char **ret_detail)
{
    struct control *control = request->node->control;
    const Quadhsm__Join *join = request->message->join;
    Quadhsm__JoinDone *done = request_result(request->response, QUADHSM__RESPONSE__RESULT_JOIN);
    enum node_kind kind = wire_kind(&join->base);
    const struct admin_order order = {node_kind_serves(kind) ? pki_issue_node : pki_issue_witness,
                                      join->node, wire_span(join->csr), clock_unix_ms() / 1000};
    enum qh_err err;

    if (done == NULL) {
        return QH_ENOMEM;
    }
    done->proof = wire_bytes((struct bytes){proof, JOIN_TOKEN_PROOF_SIZE});
    err = admin_issue(control_keyring(control), store, &order, &done->certificate, &done->ca,
                      ret_detail);
    if (err == QH_OK) {
        err = fill_former(control_keyring(control), store, done, ret_detail);
    }
    if (err == QH_OK && node_kind_has_master_key(kind)) {
        err = admin_seal_cmk(control, join->key_box_pk, done);
    }
    return err == QH_OK ? fill_nodes(request, done) : err;
}

static QH_RESULT change_records(struct request *request, const struct store *store,
                                Qhrec__JoinToken *token, const struct store_record *record,
                                struct change_list *list)
{
    struct control *control = request->node->control;
    const Quadhsm__Join *join = request->message->join;
    enum qh_err err = use_token(request, token, record, list);

    if (err == QH_OK) {
        err = put_node(request, list);
    }
    if (err == QH_OK && join->unlocks_by_member &&
        node_kind_has_master_key(wire_kind(&join->base))) {
        const ProtobufCBinaryData *certificate = &request->response->join->certificate;

        err = member_key_put(request->node, join->raft_id, wire_span(*certificate), list);
    }
    if (err == QH_OK) { /* The new node must still read the format, and still not be stolen. */
        struct record_key format = record_key_format(), stolen = record_key_stolen();

        change_compare_unchanged(list, store, &format);
        change_compare_unchanged(list, store, &stolen);
    }
    /* If two concurrent joins compete for a name or for the last place, one is computed again. */
    return err == QH_OK ? role_record_touch_settings(control_keyring(control), store, list) : err;
}

/* A token that replaces a node is valid only for that node's name. */
static QH_RESULT check_place(const Qhrec__JoinToken *token, const Quadhsm__Join *join,
                             const char **ret_detail)
{
    if (token->node[0] == '\0' || strcmp(token->node, join->node) == 0) {
        return QH_OK;
    }
    *ret_detail = "the token is for another node: give this one the name that the token was made "
                  "for, or get another token with `quadhsm cluster token`";
    return QH_EINVAL;
}

/* A stolen host can claim any address, so the source of its connection also counts. A loopback
 * source is a tunnel, or stands for each address of this machine. */
static const struct stolen_host *find_stolen(const struct request *request,
                                             const struct stolen_list *list)
{
    const Quadhsm__Join *join = request->message->join;
    const char *from = request->caller->address;
    const struct stolen_host *found =
        stolen_find(list, join->node, join->peer_host, (uint16_t)join->peer_port);
    struct config_address source;

    if (found == NULL) {
        found = stolen_find(list, "", join->client_host, (uint16_t)join->client_port);
    }
    if (found == NULL && from != NULL && config_address_parse(from, &source) == QH_OK &&
        !config_host_is_loopback(source.host) && !host_is_alias(source.host, "127.0.0.1")) {
        found = stolen_find(list, "", source.host, 0);
    }
    return found;
}

/* Joiners of all releases take QH_EPERM as final. */
static QH_RESULT check_stolen(const struct request *request, const struct store *store,
                              const char **ret_detail)
{
    MEMORY_SCOPED struct stolen_list *list = NULL;
    enum qh_err err = stolen_load(control_keyring(request->node->control), store, &list);
    const struct stolen_host *stolen = err == QH_OK ? find_stolen(request, list) : NULL;

    if (stolen != NULL) {
        *ret_detail = handle_token_explain_stolen(stolen);
        return QH_EPERM;
    }
    return err;
}

static enum qh_err build_join(struct request *request, const struct store *store,
                              struct change_list *list, const char **ret_detail)
{
    const Quadhsm__Join *join = request->message->join;
    const struct directory_node *unfinished = NULL;
    MESSAGE_SCOPED ProtobufCMessage *token = NULL;
    struct store_record record;
    uint8_t proof[JOIN_TOKEN_PROOF_SIZE];
    bool again = false;
    enum qh_err err = check_join(join, ret_detail);

    if (err == QH_OK) {
        err = check_token(request, store, &token, &record, proof);
        if (err == QH_EPERM) {
            *ret_detail =
                "the token is unknown, used up, expired or of the other kind, or its maker's "
                "login has ended: get a new one with quadhsm cluster token";
        }
    }
    if (err == QH_OK) {
        err = check_stolen(request, store, ret_detail);
    }
    if (err == QH_OK) {
        QH_ASSERT(token != NULL);
        again = used_by((Qhrec__JoinToken *)token, request);
        unfinished = again ? NULL : find_unfinished(request, (Qhrec__JoinToken *)token);
        err = again ? QH_OK : check_place((Qhrec__JoinToken *)token, join, ret_detail);
    }
    if (err == QH_OK && !again) {
        err = check_names(request, join, unfinished, ret_detail);
    }
    if (err == QH_OK) {
        err = fill_answer(request, store, proof, ret_detail);
    }
    if (err == QH_OK && unfinished != NULL) {
        err = admin_remove_node(control_keyring(request->node->control), store, unfinished, list);
    }
    if (err == QH_OK && !again) {
        err = change_records(request, store, (Qhrec__JoinToken *)token, &record, list);
    }
    return err;
}

/* A joiner has no certificate yet, so the hash of its request serves as its fingerprint. The hash
 * leaves out the proof, because the proof differs on each connection. */
static enum qh_err admit_join(struct request *request, const char **ret_detail)
{
    SCOPED(wire_frame_free) struct buffer frame = {0};
    Quadhsm__Join plain = *request->message->join;
    enum qh_err err;

    (void)ret_detail;
    plain.proof = (ProtobufCBinaryData){0};
    err = wire_pack(&plain.base, &frame);
    if (err == QH_OK) {
        (void)crypto_hash_sha256(request->fingerprint, frame.base + FRAME_HEADER_SIZE,
                                 frame.size - FRAME_HEADER_SIZE);
    }
    return err;
}

/* ---- a node at a new address ---- */

/* A data node also needs the cluster's key, because a locked one must change no record. @node is
 * the record of the announced id, or NULL. */
static QH_RESULT check_proof(struct request *request, const struct directory_node *node)
{
    const Quadhsm__Announce *announce = request->message->announce;
    const struct secret *key = keyring_receipt_key(control_keyring(request->node->control));
    struct witness_signature proof = {.raft_id = announce->raft_id,
                                      .node = announce->node,
                                      .certificate = announce->certificate,
                                      .signature = announce->signature};
    uint8_t hash[FINGERPRINT_SIZE];
    enum qh_err err = admin_announce_hash(announce, request->caller->principal.exporter, hash);

    if (err != QH_OK) {
        return err;
    }
    proof.has_cluster_key =
        seal_mac_check(key, (struct bytes){hash, sizeof hash}, wire_span(announce->proof)) == QH_OK;
    if (!proof.has_cluster_key && node != NULL && node_kind_has_master_key(node->kind)) {
        return QH_EPERM;
    }
    return witness_signature_check(request->node, &proof, hash);
}

/* Use the new address before the record changes, because the majority may depend on this node. */
static QH_RESULT use_address(struct request *request, const struct directory_node *node)
{
    const Quadhsm__Announce *announce = request->message->announce;
    struct replica_node address = {.port = (uint16_t)announce->peer_port, .kind = node->kind};

    memcpy(address.name, node->name, sizeof address.name);
    (void)snprintf(address.host, sizeof address.host, "%s", announce->peer_host);
    return replica_set_address(control_replica(request->node->control), &address);
}

/* A removal ends a node, so it must not come from a lost history. A node with such a history
 * follows no leader, or is marked. */
static bool is_in_step(const struct node *node)
{
    struct replica_status status;

    control_own_status(node->control, &status);
    return !status.differs && status.disk.doubt == DISK_DOUBT_NONE &&
           atomic_load(&node->has_leader);
}

/* *ret_known is true if no record needs to change.
 * Errors: QH_EREFUSED if the node was removed, QH_EGENERATION if a recovery has left it out,
 *   QH_EEXIST if it may be a copy. */
static QH_RESULT judge_announce(struct request *request, const char **ret_detail, bool *ret_known)
{
    const struct directory *directory = view_directory(request->node->view);
    const Quadhsm__Announce *announce = request->message->announce;
    const struct directory_node *node = directory_node(directory, announce->raft_id);
    uint64_t generation = atomic_load(&request->node->generation);
    enum qh_err err = check_proof(request, node);

    if (err != QH_OK) {
        *ret_detail = "the proof is wrong: the node is not of this cluster";
        return err;
    }
    /* The records of a left-out node are outdated. It knows only that its generation has ended. */
    if (left_out_is(request->node->control)) {
        *ret_detail = "the cluster was recovered without this node";
        return announce->generation != 0 && announce->generation <= generation ? QH_EGENERATION
                                                                               : QH_ESTALE;
    }
    /* A removal does not hold for a node that has been recovered since. */
    if (directory_is_removed(directory, announce->raft_id) && announce->generation <= generation) {
        /* A removed node is still needed until it has left the membership. */
        *ret_known = replica_has_member(control_replica(request->node->control), announce->raft_id);
        *ret_detail = *ret_known ? NULL
                                 : detail_mark(DETAIL_REASON_NODE_REMOVED,
                                               "the cluster has removed this node");
        return *ret_known ? QH_OK : is_in_step(request->node) ? QH_EREFUSED : QH_ESTALE;
    }
    if (announce->generation != 0 && announce->generation < generation) {
        *ret_detail = "the cluster was recovered without this node";
        return QH_EGENERATION;
    }
    if (node == NULL || strcmp(node->name, announce->node) != 0) {
        return QH_ENOTFOUND;
    }
    *ret_known = admin_address_known(node, announce);
    if (!*ret_known && replica_hello_hears_other(control_replica(request->node->control),
                                                 announce->raft_id, request->message->id)) {
        *ret_detail = "another node is running with this identity";
        return QH_EEXIST;
    }
    /* Without a majority to record the survivor's new address, this node could never ask it. */
    if (!*ret_known && announce->generation > generation && node_kind_has_master_key(node->kind)) {
        left_out_note(request->node->control);
        return QH_ESTALE;
    }
    return *ret_known ? QH_OK : use_address(request, node);
}

static enum qh_err build_announce(struct request *request, const struct store *store,
                                  struct change_list *list, const char **ret_detail)
{
    (void)ret_detail;
    return admin_put_address(control_keyring(request->node->control), store,
                             request->message->announce, list);
}

static void run_announce(struct request *request)
{
    const char *detail = NULL;
    bool known = false;
    enum qh_err err;

    if (control_keyring(request->node->control) == NULL) {
        request_answer(request, QH_ELOCKED, NULL);
        return;
    }
    if (!left_out_is(request->node->control) && introduce_receive(request)) {
        return;
    }
    view_enter();
    err = judge_announce(request, &detail, &known);
    if (err == QH_OK && known) {
        candidates_name(request);
    }
    view_leave();
    if (err != QH_OK || known) {
        uint8_t proof[SEAL_MAC_SIZE];

        admin_member_proof(control_keyring(request->node->control),
                           request->caller->principal.exporter, proof);
        request->response->member_proof = wire_bytes((struct bytes){proof, sizeof proof});
        request_answer(request, err, detail);
    } else {
        change_run(request, build_announce);
    }
}

/* ---- the descriptors ---- */

#define WRONG_SIZE "token, proof or key have the wrong size"
#define LIMIT_ADDRESS(max)                                                                    \
    BETWEEN(0, max, QH_EINVAL,                                                                \
            "a name or an address is out of range: it has at most %u characters, and a port " \
            "is at most 65535",                                                               \
            SHAPE_TEXT_LENGTH_MAX)
#define SHAPE_ADDRESSES(T)                                           \
    FIELD(T, node, LIMIT_ADDRESS(SHAPE_TEXT_LENGTH_MAX)),            \
        FIELD(T, peer_host, LIMIT_ADDRESS(SHAPE_TEXT_LENGTH_MAX)),   \
        FIELD(T, peer_port, LIMIT_ADDRESS(UINT16_MAX)),              \
        FIELD(T, client_host, LIMIT_ADDRESS(SHAPE_TEXT_LENGTH_MAX)), \
        FIELD(T, client_port, LIMIT_ADDRESS(UINT16_MAX))

const struct descriptor descriptor_join = {
    .shape = SHAPE(FIELD(Join, token_id, EXACTLY(16, WRONG_SIZE)),
                   FIELD(Join, proof, EXACTLY(32, WRONG_SIZE)),
                   FIELD(Join, key_box_pk, EMPTY_OR(32, WRONG_SIZE)), SHAPE_ADDRESSES(Join),
                   FIELD(Join, region, LIMIT_ADDRESS(SHAPE_TEXT_LENGTH_MAX)),
                   FIELD(Join, csr, LIMIT_CSR), FIELD(Join, attempt, LIMIT_FRAME)),
    .admit = admit_join,
    .build = build_join,
};

const struct descriptor descriptor_announce = {
    .shape = SHAPE(SHAPE_ADDRESSES(Announce), FIELD(Announce, proof, LIMIT_PROOF(32)),
                   FIELD(Announce, certificate, LIMIT_PROOF(PKI_DER_SIZE_MAX)),
                   FIELD(Announce, signature, LIMIT_PROOF(SHAPE_SIGNATURE_SIZE_MAX))),
    .on_control = run_announce,
};
