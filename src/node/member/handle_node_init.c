/* Makes this process the first node of a new cluster. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <sodium.h>

#include "base/clock.h"
#include "base/log.h"
#include "crypto/core/password.h"
#include "crypto/pki/pki.h"
#include "hsm/formats.h"
#include "hsm/record.h"
#include "node/admin/admin.h"
#include "node/change/change.h"
#include "node/disk/async_io.h"
#include "node/disk/boot.h"
#include "node/disk/boot_watch.h"
#include "node/jobs/addresses.h"
#include "node/jobs/formats.h"
#include "node/jobs/hold.h"
#include "node/jobs/names.h"
#include "node/life/founding.h"
#include "node/life/thread.h"
#include "node/login/login.h"
#include "node/member/handle_token.h"
#include "node/request/descriptor.h"
#include "wire/frame.h"

#define INIT_MS 60000u /* limit for a whole init, even on a slow disk */

#define IN_A_CLUSTER "this node is in a cluster already, or about to be"

/* The keys and certificates that init makes on a worker, before anything is written. */
struct init_state {
    struct control *control;
    const struct founding_file *prepared; /* NULL: a person founds, with @password */
    struct secret *password, *passphrase, *cmk, *ca_key, *node_key;
    struct buffer ca_cert, node_csr, node_cert, admin_cert;
    struct pki_life owner; /* of the certificate that the owner supplied; 0: there is none */
    struct boot_keys keys;
    uint8_t cluster[16];
    uint8_t admin_id[CLIENT_ID_SIZE];
    uint8_t request_id[ONCE_ID_SIZE];
    char verifier[PASSWORD_VERIFIER_SIZE];
    uint64_t raft_id;
    enum qh_err err;
    const char *detail;
};

static void free_init(void *data)
{
    struct init_state *state = data;

    (void)control_end_booting(state->control, state); /* another init may begin */
    secret_free(state->password);
    secret_free(state->passphrase);
    secret_free(state->cmk);
    secret_free(state->ca_key);
    secret_free(state->node_key);
    buffer_free(&state->ca_cert);
    buffer_free(&state->node_csr);
    buffer_free(&state->node_cert);
    buffer_free(&state->admin_cert);
    boot_keys_close(&state->keys);
    free(state);
}

static bool text_proper(const char *text, size_t length_max)
{
    size_t length = strlen(text);

    for (size_t i = 0; i < length; i++) {
        if (text[i] < 0x20 || text[i] > 0x7e) {
            return false;
        }
    }
    return length >= 1 && length <= length_max;
}

static QH_RESULT check_init(const struct node *node, const Quadhsm__NodeInit *init,
                            const char **ret_detail)
{
    if (init->cluster_name[0] == '\0' && init->admin_csr.len == 0) {
        return QH_EUNINITIALIZED; /* The request only asks for the certificates. */
    }
    if (control_is_booting(node->control)) {
        *ret_detail = IN_A_CLUSTER;
        return QH_EEXIST;
    }
    if (!node_kind_has_master_key(node->config->kind)) {
        *ret_detail = "a witness holds no key and cannot begin a cluster: init an hsm node, then "
                      "join the witness";
        return QH_EINVAL;
    }
    if (node->config->unlock == CONFIG_UNLOCK_MEMBER) {
        *ret_detail =
            "unlock.method is member, but no other node could give the first one its key: "
            "begin with file or passphrase, make shares, and run quadhsm node rekey "
            "--method member";
        return QH_EINVAL;
    }
    if (!text_proper(init->cluster_name, 63)) {
        *ret_detail = "a cluster's name has 1 to 63 printable characters";
        return QH_EINVAL;
    }
    if (!pki_client_name_valid(init->admin_name)) {
        *ret_detail = "a client's name has 1 to 57 letters, digits, '-', '.' and '_'";
        return QH_EINVAL;
    }
    if ((init->ca_certificate.len == 0) != (init->ca_key.len == 0)) {
        *ret_detail = "an authority of your own needs both its certificate and its private key";
        return QH_EINVAL;
    }
    if (founding_due() == NULL &&
        (init->so_password.len < PASSWORD_SIZE_MIN || init->so_password.len > PIN_SIZE_MAX)) {
        *ret_detail = "the security officer's password has 8 to 255 bytes";
        return QH_EPINRANGE;
    }
    return async_io_check(ret_detail);
}

/* ---- on a worker ---- */

/* The cluster's certificate for the owner's key lives as long as that of any authority, so that the
 * cluster does not depend on the end of the owner's certificate. */
static QH_RESULT adopt_authority(struct bytes given, uint64_t now_s, struct init_state *state)
{
    SCOPED(buffer_free) struct buffer root = {0};
    enum qh_err err = pki_authority_adopt(given, state->ca_key, now_s, &root, &state->detail);

    if (err == QH_OK) {
        err = pki_cert_life(given, &state->owner);
    }
    return err == QH_OK
               ? pki_authority_renew(buffer_bytes(root), state->ca_key, now_s, &state->ca_cert)
               : err;
}

static QH_RESULT make_certs(struct request *request, struct init_state *state)
{
    const Quadhsm__NodeInit *init = request->message->node_init;
    const char *node = request->node->config->node;
    uint64_t now_s = clock_unix_ms() / 1000;
    struct bytes ca;
    /* If the owner supplied an authority, its key is already in state->ca_key. */
    enum qh_err err =
        state->ca_key != NULL
            ? adopt_authority(wire_span(init->ca_certificate), now_s, state)
            : pki_authority_new(init->cluster_name, now_s, &state->ca_cert, &state->ca_key);

    if (err == QH_OK) {
        err = pki_request_new(node, &state->node_key, &state->node_csr);
    }
    if (err != QH_OK) {
        return err;
    }
    ca = buffer_bytes(state->ca_cert);
    err = pki_issue_node(ca, state->ca_key, buffer_bytes(state->node_csr), node, now_s,
                         &state->node_cert);
    if (err == QH_OK) {
        err = pki_issue_client(ca, state->ca_key, wire_span(init->admin_csr), init->admin_name,
                               now_s, &state->admin_cert);
        if (err != QH_OK) {
            state->detail = "the first client's certificate request is invalid or has a weak key";
        }
    }
    return err;
}

static QH_RESULT make_keys(struct request *request, struct init_state *state)
{
    enum qh_err err = secret_new(KEYRING_CMK_SIZE, &state->cmk);

    if (err != QH_OK) {
        return err;
    }
    randombytes_buf(secret_bytes(state->cmk), KEYRING_CMK_SIZE);
    randombytes_buf(state->cluster, sizeof state->cluster);
    randombytes_buf(state->admin_id, sizeof state->admin_id);
    randombytes_buf(state->request_id, sizeof state->request_id);
    if (state->prepared != NULL) { /* The other nodes have taken the id from the same file. */
        memcpy(state->cluster, state->prepared->hash, sizeof state->cluster);
        (void)snprintf(state->verifier, sizeof state->verifier, "%s", state->prepared->verifier);
    } else {
        err = password_make(state->password, state->verifier);
    }
    if (err == QH_OK) {
        err = make_certs(request, state);
    }
    if (err == QH_OK) {
        err = boot_seal(request->node->config, state->cluster, state->cmk, state->node_key,
                        state->passphrase, &state->keys, &state->detail);
    }
    return err;
}

static void found(struct request *request);

static void prepare_init(struct request *request)
{
    struct init_state *state = request->state;

    if (names_await(request->node->config)) {
        state->err = make_keys(request, state);
    } else {
        state->err = QH_ECONFIG;
        state->detail = NAMES_CANNOT_LISTEN;
    }
    request_run_on(request, REQUEST_CONTROL, found);
}

/* ---- back on the control thread ---- */

static QH_RESULT write_directory(const struct node_config *config, struct init_state *state)
{
    const struct boot_files files = {
        .ca_cert = buffer_bytes(state->ca_cert),
        .node_cert = buffer_bytes(state->node_cert),
        .keys = &state->keys,
    };
    struct directory_node self;
    enum qh_err err = boot_begin(config, state->cluster, &state->raft_id);

    if (err != QH_OK) {
        return err;
    }
    err = boot_finish(config, &files);
    if (err == QH_OK) {
        boot_describe_self(config, state->raft_id, &self);
        err = addresses_save(config->data, &self, 1);
    }
    if (err == QH_OK) {
        struct replica_member member = {.id = state->raft_id};

        (void)snprintf(member.name, sizeof member.name, "%s", config->node);
        err = replica_bootstrap(config->data, &member, 1);
    }
    if (err != QH_OK) {
        boot_undo(config);
    }
    return err;
}

static QH_RESULT put_message(const struct request *request, struct change_list *list,
                             struct record_key key, const ProtobufCMessage *message)
{
    return change_put_record(list, control_keyring(request->node->control), &key, NULL, message);
}

static QH_RESULT put_settings(struct request *request, struct change_list *list)
{
    struct init_state *state = request->state;
    Qhrec__RoleAuth so;
    Qhrec__Settings settings;
    Qhrec__Authority authority = QHREC__AUTHORITY__INIT;
    enum qh_err err;

    qhrec__role_auth__init(&so);
    qhrec__settings__init(&settings);
    so.role = HSM_ROLE_SO;
    so.verifier = state->verifier;
    so.epoch = 1;
    settings.cluster_name = request->message->node_init->cluster_name;
    settings.partitions_max = PARTITIONS_DEFAULT;
    settings.so = &so;
    err = put_message(request, list, record_key_settings(), &settings.base);
    if (err == QH_OK) {
        authority.certificate = wire_lend(buffer_bytes(state->ca_cert));
        authority.owner_ends_unix_s = state->owner.until_s;
        authority.key =
            wire_lend((struct bytes){secret_view(state->ca_key), secret_size(state->ca_key)});
        err = put_message(request, list, record_key_authority(), &authority.base);
    }
    return err;
}

/* A new cluster starts with the current format, because it has no older nodes. write_directory()
 * relies on this, since an older build cannot use the sealed TLS key. A marker holds the format
 * from then on. */
static QH_RESULT put_format(struct request *request, struct change_list *list)
{
    Qhrec__Format format = QHREC__FORMAT__INIT;

    format.writable = formats_current();
    format.held = hold_has_marker(request->node->config);
    format.abilities = format.held ? formats_job_abilities() : 0;
    return put_message(request, list, record_key_format(), &format.base);
}

static QH_RESULT put_node_and_admin(struct request *request, struct change_list *list)
{
    struct init_state *state = request->state;
    const struct node_config *config = request->node->config;
    const struct bytes admin_cert = buffer_bytes(state->admin_cert);
    const struct bytes node_cert = buffer_bytes(state->node_cert);
    struct pki_life admin_life, node_life;
    uint8_t fingerprint[FINGERPRINT_SIZE], pin[FINGERPRINT_SIZE];
    Qhrec__Node node;
    Qhrec__Client admin;
    enum qh_err err = pki_fingerprint(admin_cert, fingerprint);

    qhrec__node__init(&node);
    qhrec__client__init(&admin);
    if (err == QH_OK) {
        err = pki_cert_life(admin_cert, &admin_life);
    }
    if (err == QH_OK) {
        err = pki_cert_life(node_cert, &node_life);
    }
    if (err == QH_OK) {
        err = pki_cert_pin(node_cert, pin);
    }
    if (err != QH_OK) {
        return err;
    }
    node.raft_id = state->raft_id;
    node.name = wire_borrow(config->node);
    node.region = wire_borrow(config->region);
    node.peer_host = wire_borrow(config->peer_advertise.host);
    node.peer_port = config->peer_advertise.port;
    node.client_host = wire_borrow(config->client_advertise.host);
    node.client_port = config->client_advertise.port;
    node.format = formats_current();
    node.pin = wire_lend((struct bytes){pin, sizeof pin});
    node.abilities = formats_job_abilities();
    node.certificate_ends_unix_s = node_life.until_s;
    err = put_message(request, list, record_key_node(state->raft_id), &node.base);
    if (err == QH_OK) {
        admin.id = wire_lend((struct bytes){state->admin_id, sizeof state->admin_id});
        admin.name = request->message->node_init->admin_name;
        admin.fingerprint = wire_lend((struct bytes){fingerprint, sizeof fingerprint});
        admin.admin = true;
        admin.enrolled_unix_s = clock_unix_ms() / 1000;
        admin.certificate_ends_unix_s = admin_life.until_s;
        err = put_message(request, list, record_key_client(state->admin_id), &admin.base);
    }
    return err;
}

/* A repeated init answers with this record. */
static QH_RESULT put_issued(struct request *request, struct change_list *list)
{
    struct init_state *state = request->state;
    Quadhsm__IssuedCertificate issued = QUADHSM__ISSUED_CERTIFICATE__INIT;

    issued.certificate = wire_lend(buffer_bytes(state->admin_cert));
    return formats_current() >= formats_version(FEATURE_RENEWAL)
               ? put_message(request, list, record_key_issued(state->admin_id), &issued.base)
               : QH_OK;
}

/* The tokens count as made by the security officer at the administrator's client. */
static QH_RESULT put_tokens(struct request *request, struct change_list *list)
{
    const struct init_state *state = request->state;
    const struct founding_file *file = state->prepared;
    const struct ticket officer = {.epoch = 1};
    enum qh_err err = QH_OK;

    for (unsigned i = 1; file != NULL && i < file->count && err == QH_OK; i++) {
        SCOPED(join_token_close) struct join_token token = {.secret = NULL};

        err = founding_token(i, &token);
        if (err == QH_OK) {
            err = handle_token_put(request, state->admin_id, &officer, &token, file->nodes[i],
                                   file->expires_unix_s * UINT64_C(1000), list);
        }
    }
    return err;
}

static QH_RESULT answer_admin(struct request *request, struct bytes cert, struct bytes ca,
                              const uint8_t id[CLIENT_ID_SIZE])
{
    Quadhsm__ClientCertificate *answer =
        request_result(request->response, QUADHSM__RESPONSE__RESULT_CLIENT_CERTIFICATE);

    if (answer == NULL) {
        return QH_ENOMEM;
    }
    answer->certificate = wire_bytes(cert);
    answer->ca = wire_bytes(ca);
    answer->client = wire_bytes((struct bytes){id, CLIENT_ID_SIZE});
    return QH_OK;
}

static enum qh_err build_founding(struct request *request, const struct store *store,
                                  struct change_list *list, const char **ret_detail)
{
    struct init_state *state = request->state;
    enum qh_err err = answer_admin(request, buffer_bytes(state->admin_cert),
                                   buffer_bytes(state->ca_cert), state->admin_id);

    (void)store;
    (void)ret_detail;
    if (err == QH_OK) {
        err = put_settings(request, list);
    }
    if (err == QH_OK) {
        err = put_format(request, list);
    }
    if (err == QH_OK) {
        err = put_issued(request, list);
    }
    if (err == QH_OK) {
        err = put_tokens(request, list);
    }
    return err == QH_OK ? put_node_and_admin(request, list) : err;
}

static void found(struct request *request)
{
    struct control *control = request->node->control;
    struct init_state *state = request->state;
    struct boot_watch watch;
    enum qh_err err = state->err;

    (void)control_end_booting(control, state);
    if (err == QH_OK) {
        admin_begin_writing(request, &watch);
        err = write_directory(request->node->config, state);
        boot_watch_end(&watch);
        if (err != QH_OK) {
            state->detail =
                "the data directory cannot be written, or holds a node already: see the node's log";
        }
    }
    if (err != QH_OK) {
        request_answer(request, err, state->detail);
        return;
    }
    boot_watch_begin(&watch, request->node->config->data);
    err = control_thread_open_cluster(control, state->cluster, &state->cmk, true);
    boot_watch_end(&watch);
    if (err != QH_OK) {
        log_error("the new node cannot start: %s", err_message(err));
        request_answer(
            request, err,
            "the new node cannot start: see the node's log; then remove its data directory, start "
            "the daemon again and repeat");
        return;
    }
    request_progress(request, "founding the cluster");
    request->message->request_id =
        wire_bytes((struct bytes){state->request_id, sizeof state->request_id});
    change_run(request, build_founding);
}

static enum qh_err admit_init(struct request *request, const char **ret_detail)
{
    struct control *control = request->node->control;
    Quadhsm__NodeInit *init = request->message->node_init;
    struct init_state *state;
    enum qh_err err = check_init(request->node, init, ret_detail);

    if (err != QH_OK) {
        return err;
    }
    state = request_state_new(request, sizeof *state, free_init);
    if (state == NULL) {
        return QH_ENOMEM;
    }
    state->control = control;
    state->prepared = founding_due();
    if (state->prepared == NULL) {
        err = login_take_pin(&init->so_password, &state->password);
    }
    if (err == QH_OK && init->passphrase.len > 0) {
        err = login_take_pin(&init->passphrase, &state->passphrase);
    }
    if (err == QH_OK && init->ca_key.len > 0) {
        err = login_take_pin(&init->ca_key, &state->ca_key);
    }
    if (err != QH_OK) {
        *ret_detail = "the limit of locked memory may be too low (ulimit -l)";
        return err;
    }
    control_begin_booting(control, state);
    request->deadline_ms = clock_monotonic_ms() + INIT_MS;
    request_progress(request, "making the cluster's keys");
    return QH_OK;
}

/* ---- a repeated init ---- */

static bool find_admin(const struct node *node, const Quadhsm__NodeInit *init,
                       uint8_t ret_id[CLIENT_ID_SIZE])
{
    const struct directory_client *client = NULL;
    VIEW_SCOPED;
    const struct directory *directory = view_directory(node->view);

    if (strcmp(directory->cluster_name, init->cluster_name) == 0) {
        client = directory_client_by_name(directory, init->admin_name);
    }
    if (client == NULL || !client->admin) {
        return false;
    }
    memcpy(ret_id, client->id, CLIENT_ID_SIZE);
    return true;
}

/* Answer with the administrator's certificate if it is for the request's key. This needs no
 * password, because it changes nothing and certificates are public. */
static QH_RESULT repeat_init(struct request *request, const char **ret_detail)
{
    const struct control *control = request->node->control;
    const Quadhsm__NodeInit *init = request->message->node_init;
    MESSAGE_SCOPED ProtobufCMessage *issued = NULL;
    MESSAGE_SCOPED Qhrec__Authority *authority = NULL;
    uint8_t id[CLIENT_ID_SIZE];
    struct record_key key;
    struct bytes cert;
    enum qh_err err;

    if (init->admin_csr.len == 0 && founding_request() != NULL) {
        init = founding_request();
    }
    *ret_detail = IN_A_CLUSTER;
    if (control_keyring(control) == NULL || !find_admin(request->node, init, id)) {
        return QH_EEXIST;
    }
    key = record_key_issued(id);
    if (control_load_record(control, &key, &quadhsm__issued_certificate__descriptor, &issued) !=
        QH_OK) {
        return QH_EEXIST;
    }
    cert = wire_span(((Quadhsm__IssuedCertificate *)issued)->certificate);
    if (!pki_cert_fits(cert, wire_span(init->admin_csr))) {
        return QH_EEXIST;
    }
    *ret_detail = NULL;
    err = admin_load_authority(control_keyring(control), control_store(control), &authority,
                               ret_detail);
    return err == QH_OK ? answer_admin(request, cert, wire_span(authority->certificate), id) : err;
}

static void handle_node_init(struct request *request)
{
    bool again = control_replica(request->node->control) != NULL;
    const char *detail = NULL;
    enum qh_err err = again ? repeat_init(request, &detail) : admit_init(request, &detail);

    if (err != QH_OK || again) {
        request_answer(request, err, detail);
    } else {
        request_run_on(request, REQUEST_SLOW, prepare_init);
    }
}

const struct descriptor descriptor_node_init = {
    .shape =
        SHAPE(FIELD(NodeInit, cluster_name, LIMIT_NAME), FIELD(NodeInit, admin_name, LIMIT_NAME),
              FIELD(NodeInit, admin_csr, LIMIT_CSR), FIELD(NodeInit, so_password, LIMIT_NEW_PIN),
              FIELD(NodeInit, passphrase, LIMIT_NEW_PIN),
              FIELD(NodeInit, ca_certificate, LIMIT_FRAME), FIELD(NodeInit, ca_key, LIMIT_FRAME)),
    .handle = handle_node_init,
};
