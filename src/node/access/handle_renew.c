/* Renews the certificates of clients and of witnesses.
 *
 * A client can have many processes and machines with one certificate, and each of them asks for a
 * new one by itself. The first request gets a new certificate, and the others get the same one. The
 * previous certificate stays accepted until it expires. */
#include <string.h>

#include "crypto/pki/lineage.h"
#include "crypto/pki/rollover.h"
#include "hsm/directory_credential.h"
#include "hsm/formats.h"
#include "hsm/succession.h"
#include "node/access/access.h"
#include "node/admin/admin.h"
#include "node/control/reserve.h"
#include "node/member/witness_signature.h"
#include "node/control/control.h"
#include "node/login/login.h"
#include "node/request/descriptor.h"
#include "wire/frame.h"
#include "wire/detail.h"

static uint64_t now_unix_s(const struct request *request)
{
    return node_unix_ms(request->node) / 1000;
}

/* ---- a new certificate for a client ---- */

struct renewal {
    /* From the caller. */
    struct bytes csr;
    bool newest;  /* It presented the client's newest certificate, or needs none. */
    bool officer; /* It is the security officer, who may also replace the client's key. */

    /* From the store. */
    const Qhrec__Client *client;
    uint64_t ends_unix_s; /* of the newest certificate */
    struct bytes issued;  /* that certificate; empty if it is not stored */
    bool former;          /* A former key of the authority has issued it. */

    uint64_t now_s;
    Quadhsm__ClientCertificate *answer;
};

/* Let the new certificate name the client's newest one, and those before it. A restore may
 * bring back a record that knows only one of them (request/successor.h). */
static QH_RESULT add_lineage(const struct keyring *keyring, const struct store *store,
                             const struct renewal *renewal, const char **ret_detail)
{
    Quadhsm__ClientCertificate *answer = renewal->answer;
    struct lineage older = lineage_read(renewal->issued, keyring_receipt_key(keyring));
    struct lineage lineage = {.count = older.count < LINEAGE_MAX ? older.count + 1 : LINEAGE_MAX};
    SECRET_SCOPED struct secret *key = NULL;
    MESSAGE_SCOPED Qhrec__Authority *authority = NULL;
    SCOPED(buffer_free) struct buffer cert = {0};
    enum qh_err err = admin_load_authority(keyring, store, &authority, ret_detail);

    if (err != QH_OK) {
        return err;
    }
    memcpy(lineage.fingerprints[0], renewal->client->fingerprint.data, FINGERPRINT_SIZE);
    memcpy(lineage.fingerprints + 1, older.fingerprints,
           sizeof older.fingerprints - FINGERPRINT_SIZE);
    err = secret_from(authority->key.data, authority->key.len, &key);
    if (err == QH_OK) {
        err = lineage_add(wire_span(answer->certificate), key, keyring_receipt_key(keyring),
                          &lineage, &cert);
    }
    if (err != QH_OK) {
        return err;
    }
    wire_allocator.free(wire_allocator.allocator_data, answer->certificate.data);
    answer->certificate = wire_bytes(buffer_bytes(cert));
    return answer->certificate.data != NULL ? QH_OK : QH_ENOMEM;
}

/* The record keeps any fields that this build does not know. */
static QH_RESULT replace_certificate(const struct node *node, const struct store *store,
                                     const struct renewal *renewal, struct change_list *list,
                                     const char **ret_detail)
{
    const struct keyring *keyring = view_keyring(node->view);
    Qhrec__Client client = *renewal->client; /* The stored message keeps its own fingerprints. */
    /* The previous certificate can outlive the newest one, if a clock was ahead. */
    bool keep_old =
        renewal->ends_unix_s <= renewal->now_s && client.old_ends_unix_s > renewal->now_s;
    enum qh_err err = admin_issue_client(keyring, store, client.name, renewal->csr, renewal->now_s,
                                         renewal->answer, ret_detail);

    /* Without the stored certificate the old key is not known, and it usually stays. */
    if (err == QH_OK &&
        (renewal->issued.size == 0 || pki_cert_fits(renewal->issued, renewal->csr))) {
        err = add_lineage(keyring, store, renewal, ret_detail);
    }
    /* Nodes of the first release know only one certificate per client. */
    if (view_allows(node->view, FEATURE_RENEWAL) && !keep_old) {
        client.old_fingerprint = client.fingerprint;
        client.old_ends_unix_s = renewal->ends_unix_s;
    }
    return err == QH_OK ? access_put_certificate(node, client, renewal->answer, list) : err;
}

/* ---- by the client itself ---- */

/* Only one previous certificate is accepted. Issuing another certificate too early would lock out
 * the processes that still use the previous one. */
static bool is_fresh(const struct renewal *renewal, const struct pki_life *issued)
{
    return renewal->client->old_ends_unix_s > renewal->now_s &&
           renewal->now_s < issued->from_s + (issued->until_s - issued->from_s) / 2;
}

static QH_RESULT share(const struct keyring *keyring, const struct store *store,
                       const struct renewal *renewal, const char **ret_detail)
{
    Quadhsm__ClientCertificate *answer = renewal->answer;
    MESSAGE_SCOPED Qhrec__Authority *authority = NULL;
    enum qh_err err;

    if (!pki_cert_fits(renewal->issued, renewal->csr)) {
        *ret_detail = detail_mark(
            DETAIL_REASON_CLIENT,
            "the client has a newer certificate, for another key: copy its folder to this "
            "machine");
        return QH_EREFUSED;
    }
    err = admin_load_authority(keyring, store, &authority, ret_detail);
    if (err != QH_OK) {
        return err;
    }
    answer->certificate = wire_bytes(renewal->issued);
    answer->ca = wire_bytes(wire_span(authority->certificate));
    return answer->certificate.data != NULL && answer->ca.data != NULL ? QH_OK : QH_ENOMEM;
}

/* Does the caller get the newest certificate instead of a new one? The officer never gets a
 * certificate that was issued by a clock that was ahead, or before a reseal. */
static bool is_shared(const struct renewal *renewal)
{
    struct pki_life life;

    if (pki_cert_life(renewal->issued, &life) != QH_OK) {
        return !renewal->newest;
    }
    if (renewal->officer) {
        return life.from_s <= renewal->now_s && !renewal->former && is_fresh(renewal, &life) &&
               pki_cert_fits(renewal->issued, renewal->csr);
    }
    if (renewal->newest) {
        return is_fresh(renewal, &life);
    }
    /* The holder of a replaced key never gets a certificate, so share() refuses it. */
    return renewal->now_s < life.until_s || !pki_cert_fits(renewal->issued, renewal->csr);
}

static bool is_former(const struct keyring *keyring, const struct store *store, struct bytes cert)
{
    MESSAGE_SCOPED Qhrec__Authority *authority = NULL;
    const char *detail;

    return admin_load_authority(keyring, store, &authority, &detail) == QH_OK &&
           authority->former_roots.len > 0 &&
           !rollover_is_issuer(wire_span(authority->certificate), cert);
}

/* @renewal has only the fields from the caller. */
static QH_RESULT renew_client(struct request *request, const struct store *store,
                              const struct directory_client *client, struct renewal renewal,
                              struct change_list *list, const char **ret_detail)
{
    const struct node *node = request->node;
    struct record_key key = record_key_client(client->id);
    MESSAGE_SCOPED Qhrec__Client *stored = NULL;
    MESSAGE_SCOPED Quadhsm__IssuedCertificate *issued = NULL;
    enum qh_err err;

    renewal.answer =
        request_result(request->response, QUADHSM__RESPONSE__RESULT_CLIENT_CERTIFICATE);
    if (renewal.answer != NULL) {
        renewal.answer->client = wire_bytes((struct bytes){client->id, CLIENT_ID_SIZE});
    }
    if (renewal.answer == NULL || renewal.answer->client.data == NULL) {
        return QH_ENOMEM;
    }
    err = control_load_record(node->control, &key, &qhrec__client__descriptor, &stored);
    if (err != QH_OK) {
        return err;
    }
    key = record_key_issued(client->id);
    err =
        control_load_record(node->control, &key, &quadhsm__issued_certificate__descriptor, &issued);
    if (err == QH_OK) {
        renewal.issued = wire_span(issued->certificate);
        renewal.former = is_former(view_keyring(node->view), store, renewal.issued);
    } else if (err != QH_ENOTFOUND) {
        *ret_detail =
            "the record of the client's newest certificate is damaged: revoke the client, "
            "and enroll it again";
        return err;
    }
    renewal.client = stored;
    renewal.ends_unix_s = directory_client_ends_unix_s(client);
    renewal.now_s = now_unix_s(request);
    return is_shared(&renewal) ? share(view_keyring(node->view), store, &renewal, ret_detail)
                               : replace_certificate(node, store, &renewal, list, ret_detail);
}

static enum qh_err build_renew(struct request *request, const struct store *store,
                               struct change_list *list, const char **ret_detail)
{
    const struct view *view = request->node->view;
    const struct directory *directory = view_directory(view);
    const struct directory_client *client = directory_client_of(directory, request->fingerprint);
    struct renewal renewal = {.csr = wire_span(request->message->client_renew->csr)};

    if (client == NULL) {
        return QH_ENOTENROLLED;
    }
    if (formats_require(directory, FEATURE_RENEWAL, ret_detail) != QH_OK) {
        return QH_EUNSUPPORTED;
    }
    renewal.newest = memcmp(client->fingerprint, request->fingerprint, FINGERPRINT_SIZE) == 0;
    return renew_client(request, store, client, renewal, list, ret_detail);
}

/* ---- by the security officer, on a node's control socket ---- */

static bool guards(const struct directory *directory, const uint8_t id[PARTITION_ID_SIZE])
{
    const struct directory_partition *partition = directory_partition(directory, id);

    return directory->approvals_needed > 0 || partition == NULL ||
           partition->rules.so_reset != QUADHSM__SO_RESET__RESET_ALLOW;
}

/* A client that acts for a user needs no PIN. With that client's certificate, one officer would get
 * around the approvals and the rule so-reset. The same holds for a successor that is about to get
 * its users, and for the refresher of an issuer. */
static bool is_guarded(const struct directory *directory, const struct directory_client *client)
{
    for (unsigned i = 0; i < directory->user_count; i++) {
        const struct directory_user *user = &directory->users[i];
        bool waits = client->gateway && succession_user_waits(directory, user, client->name);

        if ((waits || directory_credential_trusts(user, client)) &&
            guards(directory, user->partition)) {
            return true;
        }
    }
    for (unsigned i = 0; i < directory->issuer_count; i++) {
        if (directory_issuer_has_refresher(&directory->issuers[i], client->id) &&
            guards(directory, directory->issuers[i].partition)) {
            return true;
        }
    }
    return false;
}

static enum qh_err reissue(struct request *request, const struct store *store,
                           struct change_list *list, const char **ret_detail)
{
    const struct view *view = request->node->view;
    const Quadhsm__ClientReissue *message = request->message->client_reissue;
    const struct directory_client *client =
        directory_client_by_name(view_directory(view), message->name);
    const struct renewal renewal = {
        .csr = wire_span(message->csr), .newest = true, .officer = true};

    if (client == NULL) {
        *ret_detail =
            "there is no client of this name: `quadhsm client list --control SOCKET` shows the "
            "names, and `quadhsm client enroll NAME --control SOCKET --out DIR` makes a new client";
        return QH_ENOTFOUND;
    }
    if (is_guarded(view_directory(view), client)) {
        *ret_detail =
            "this client acts for users without a PIN, so approvals or the rule so-reset keep one "
            "officer from renewing it: enroll a new client, and let the partition's officer name "
            "it with quadhsm user gateways NAME --role ROLE, credential add or issuer change";
        return QH_EREFUSED;
    }
    return renew_client(request, store, client, renewal, list, ret_detail);
}

static enum qh_err build_reissue(struct request *request, const struct store *store,
                                 struct change_list *list, const char **ret_detail)
{
    const struct login *login = request->state;
    enum qh_err err = login_record(request, store, list, ret_detail);

    return err == QH_OK && login->right ? reissue(request, store, list, ret_detail) : err;
}

static void verify(struct request *request)
{
    if (login_verify(request)) {
        change_run(request, build_reissue);
    }
}

static QH_RESULT begin_officer(struct request *request, const char **ret_detail)
{
    Quadhsm__ClientReissue *message = request->message->client_reissue;
    uint8_t user[USER_ID_SIZE] = {0};
    enum qh_err err = QH_OK;

    if (message->officer[0] != '\0') {
        err = login_find_user(request, HSM_ROLE_SO, message->officer, user, ret_detail);
    }
    return err == QH_OK
               ? login_begin_user(request, HSM_ROLE_SO, user, &message->so_password, ret_detail)
               : err;
}

/* The officer has logged in on this connection, or the request has the password. */
static void handle_client_reissue(struct request *request)
{
    const char *detail = NULL;
    enum qh_err err;

    if (request->ticket.role == HSM_ROLE_SO) {
        change_run(request, reissue);
        return;
    }
    err = begin_officer(request, &detail);
    if (err != QH_OK) {
        request_answer(request, err, detail);
    } else {
        request_run_on(request, REQUEST_SLOW, verify);
    }
}

/* ---- for a witness: the member's side ---- */

static QH_RESULT issue_witness(struct request *request, const struct store *store,
                               const char **ret_detail)
{
    const Quadhsm__NodeRenew *renewal = request->message->node_renew;
    const struct admin_order order = {pki_issue_witness, renewal->node, wire_span(renewal->csr),
                                      now_unix_s(request)};
    Quadhsm__ClientCertificate *answer =
        request_result(request->response, QUADHSM__RESPONSE__RESULT_CLIENT_CERTIFICATE);

    if (answer == NULL) {
        return QH_ENOMEM;
    }
    return admin_issue(control_keyring(request->node->control), store, &order, &answer->certificate,
                       &answer->ca, ret_detail);
}

/* Issue the certificate, and write its expiry into the witness's record. */
static enum qh_err build_node_renew(struct request *request, const struct store *store,
                                    struct change_list *list, const char **ret_detail)
{
    const struct control *control = request->node->control;
    struct record_key key = record_key_node(request->message->node_renew->raft_id);
    MESSAGE_SCOPED Qhrec__Node *witness = NULL;
    struct pki_life life;
    enum qh_err err = issue_witness(request, store, ret_detail);

    if (err == QH_OK) {
        err = pki_cert_life(wire_span(request->response->client_certificate->certificate), &life);
    }
    if (err == QH_OK) {
        err = control_load_record(control, &key, &qhrec__node__descriptor, &witness);
    }
    if (err != QH_OK) {
        return err;
    }
    witness->certificate_ends_unix_s = life.until_s;
    return change_update_record(list, control, &key, &witness->base);
}

static QH_RESULT judge_witness(struct request *request, const char **ret_detail)
{
    VIEW_SCOPED;
    const struct directory *directory = view_directory(request->node->view);
    const Quadhsm__NodeRenew *renewal = request->message->node_renew;
    const struct directory_node *node = directory_node(directory, renewal->raft_id);
    const struct witness_signature proof = {.raft_id = renewal->raft_id,
                                            .node = renewal->node,
                                            .certificate = renewal->certificate,
                                            .signature = renewal->signature,
                                            .may_have_ended = true};
    enum qh_err err =
        witness_signature_hash(renewal, request->caller->principal.exporter, request->fingerprint);

    if (err == QH_OK) {
        err = witness_signature_check(request->node, &proof, request->fingerprint);
        *ret_detail = "the proof is wrong: the node is not of this cluster";
    }
    if (err != QH_OK) {
        return err;
    }
    if (directory_is_removed(directory, renewal->raft_id)) {
        *ret_detail = detail_mark(DETAIL_REASON_NODE_REMOVED, "the cluster has removed this node");
        return QH_EREFUSED;
    }
    *ret_detail = "the cluster has no such witness";
    if (node == NULL || node_kind_has_master_key(node->kind) ||
        strcmp(node->name, renewal->node) != 0) {
        return QH_ENOTFOUND;
    }
    *ret_detail = NULL;
    return QH_OK;
}

/* The certificate is issued even without a majority, because the majority may depend on the
 * witness. */
static void run_node_renew(struct request *request)
{
    const struct control *control = request->node->control;
    const char *detail = NULL;
    bool alone = control_is_alone(request->node) || !atomic_load(&request->node->has_leader) ||
                 reserve_has_fault(request->node);
    enum qh_err err = QH_ELOCKED;

    if (control_keyring(control) != NULL) {
        err = judge_witness(request, &detail);
    }
    if (err == QH_OK && !alone) {
        change_run(request, build_node_renew);
        return;
    }
    if (err == QH_OK) {
        err = issue_witness(request, control_store(control), &detail);
    }
    request_answer(request, err, detail);
}

/* ---- the descriptors ---- */

#define SHAPE_CSR(T)                                                                               \
    FIELD(T, csr, BETWEEN(1, WIRE_FRAME_SIZE_MAX, QH_EINVAL, "the certificate request is empty")), \
        FIELD(T, csr, LIMIT_CSR)

const struct descriptor descriptor_client_renew = {
    .shape = SHAPE(SHAPE_CSR(ClientRenew)),
    .build = build_renew,
};

const struct descriptor descriptor_client_reissue = {
    .shape = SHAPE(FIELD(ClientReissue, name, LIMIT_NAME),
                   FIELD(ClientReissue, so_password,
                         AT_MOST(PIN_SIZE_MAX, QH_EPINRANGE,
                                 "the security officer's password has 8 to %u bytes")),
                   SHAPE_CSR(ClientReissue), FIELD(ClientReissue, officer, LIMIT_FRAME)),
    .handle = handle_client_reissue,
};

const struct descriptor descriptor_node_renew = {
    .shape = SHAPE(FIELD(NodeRenew, node, LIMIT_NAME),
                   FIELD(NodeRenew, certificate, LIMIT_PROOF(PKI_DER_SIZE_MAX)),
                   FIELD(NodeRenew, signature, LIMIT_PROOF(SHAPE_SIGNATURE_SIZE_MAX)),
                   SHAPE_CSR(NodeRenew)),
    .on_control = run_node_renew,
};
