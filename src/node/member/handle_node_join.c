/* Makes this process a node of an existing cluster. It sends a token to a member, stores the
 * answer, starts the replica, and waits until it is a voter or a standby. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <sodium.h>

#include "base/clock.h"
#include "base/explain.h"
#include "base/log.h"
#include "base/os/fd.h"
#include "base/segment.h"
#include "crypto/pki/pki.h"
#include "hsm/formats.h"
#include "node/admin/admin.h"
#include "node/disk/tls_cert.h"
#include "node/member/join_attempt.h"
#include "node/member/join_client.h"
#include "node/member/member_query.h"
#include "node/member/node_state.h"
#include "node/control/left_out.h"
#include "node/disk/async_io.h"
#include "node/disk/boot.h"
#include "node/disk/boot_watch.h"
#include "node/jobs/addresses.h"
#include "node/jobs/names.h"
#include "node/jobs/watch.h"
#include "node/life/founding.h"
#include "node/life/thread.h"
#include "node/login/login.h"
#include "node/member/witness_signature.h"
#include "node/request/descriptor.h"
#include "wire/frame.h"
#include "wire/kind.h"

#define JOIN_PROGRESS_MS 2000u /* between two lines of progress */
#define JOIN_STALL_MS 10000u   /* between two lines about a stalled disk */
#define JOIN_CLOCK_APART_S 30  /* more than the time in which a member answers */
#define JOIN_NARROW "the path to the cluster is narrow, and drops large packets: " SEGMENT_ADVICE

struct join_state {
    const struct node *node;
    struct join_token token;
    struct secret *passphrase, *cmk, *node_key;
    struct buffer node_csr;
    struct boot_keys keys;
    Quadhsm__Response *response; /* the member's answer */
    uint8_t attempt[JOIN_ATTEMPT_SIZE];
    int claim;       /* of boot_claim(), or -1 */
    int64_t ahead_s; /* how far this clock is ahead of the member's */
    bool narrow;     /* The path to the member drops large packets. */
    uint64_t raft_id;
    uint64_t progress_due_ms;
    enum qh_err err;
    char detail[512];
};

static void free_join(void *data)
{
    struct join_state *state = data;

    if (control_end_booting(state->node->control, state)) {
        boot_undo(state->node->config); /* the request ended before start_joined() ran */
    }
    fd_close(&state->claim);
    join_token_close(&state->token);
    secret_free(state->passphrase);
    secret_free(state->cmk);
    secret_free(state->node_key);
    buffer_free(&state->node_csr);
    boot_keys_close(&state->keys);
    wire_message_free((ProtobufCMessage *)state->response);
    free(state);
}

/* ---- on a worker ---- */

static void describe(const struct node_config *config, const struct join_state *state,
                     Quadhsm__Join *join)
{
    quadhsm__join__init(join);
    join->token_id = wire_lend((struct bytes){state->token.id, sizeof state->token.id});
    join->node = wire_borrow(config->node);
    join->region = wire_borrow(config->region);
    wire_kind_set(&join->base, config->kind);
    join->raft_id = state->raft_id;
    join->peer_host = wire_borrow(config->peer_advertise.host);
    join->peer_port = config->peer_advertise.port;
    join->client_host = wire_borrow(config->client_advertise.host);
    join->client_port = config->client_advertise.port;
    join->csr = wire_lend(buffer_bytes(state->node_csr));
    join->attempt = wire_lend((struct bytes){state->attempt, sizeof state->attempt});
    join->format = formats_current();
    join->unlocks_by_member = config->unlock == CONFIG_UNLOCK_MEMBER;
}

/* The member has just issued the node's certificate, so its start shows the member's clock. */
static int64_t measure_clock(const Quadhsm__JoinDone *done)
{
    struct pki_life life;

    if (pki_cert_life(wire_span(done->certificate), &life) != QH_OK) {
        return 0;
    }
    return (int64_t)(clock_unix_ms() / 1000) - (int64_t)(life.from_s + PKI_BACKDATED_S);
}

static QH_RESULT ask_member(struct request *request, struct join_state *state)
{
    const struct node_config *config = request->node->config;
    uint8_t public_key[crypto_box_PUBLICKEYBYTES];
    SECRET_SCOPED struct secret *secret_key = NULL;
    Quadhsm__Join join;
    enum qh_err err = secret_new(crypto_box_SECRETKEYBYTES, &secret_key);

    if (err != QH_OK) {
        return err;
    }
    (void)crypto_box_keypair(public_key, secret_bytes(secret_key));
    err = pki_request_new(config->node, &state->node_key, &state->node_csr);
    if (err == QH_OK) {
        describe(config, state, &join);
        if (node_kind_has_master_key(config->kind)) {
            join.key_box_pk = (ProtobufCBinaryData){.data = public_key, .len = sizeof public_key};
        }
        err = join_client_run(&state->token, &join, config->peer_source, state->detail,
                              sizeof state->detail, &state->narrow, &state->response);
    }
    if (err == QH_OK) {
        state->ahead_s = measure_clock(state->response->join);
        /* This is for each later failure that has no advice of its own. */
        (void)snprintf(state->detail, sizeof state->detail,
                       "the cluster has accepted this node, which then failed: see its log, fix "
                       "the cause, and run the command again with the same token");
    }
    if (err == QH_OK && node_kind_has_master_key(config->kind)) {
        err = admin_open_cmk(state->response->join, public_key, secret_key, &state->cmk);
    }
    return err;
}

static void start_joined(struct request *request);

static void prepare_join(struct request *request)
{
    struct join_state *state = request->state;
    const char *detail = NULL;

    if (names_await(request->node->config)) {
        state->err = boot_prepare_state(request->node->config, &detail);
    } else {
        state->err = QH_ECONFIG;
        detail = NAMES_CANNOT_LISTEN;
    }
    if (state->err == QH_OK) {
        state->err = ask_member(request, state);
    }
    if (state->err == QH_OK) {
        state->err = boot_seal(request->node->config, state->token.cluster, state->cmk,
                               state->node_key, state->passphrase, &state->keys, &detail);
    }
    if (detail != NULL) {
        (void)snprintf(state->detail, sizeof state->detail, "%s", detail);
    }
    request_run_on(request, REQUEST_CONTROL, start_joined);
}

/* ---- back on the control thread ---- */

static QH_RESULT save_nodes(const struct node_config *config, const struct join_state *state)
{
    const Quadhsm__JoinDone *done = state->response->join;
    struct directory_node nodes[NODES_MAX] = {0};
    unsigned count = 0;

    for (size_t i = 0; i < done->n_nodes && count < NODES_MAX - 1; i++) {
        struct directory_node *node = &nodes[count++];

        node->raft_id = done->nodes[i]->raft_id;
        node->kind = wire_kind(&done->nodes[i]->base);
        node->peer_port = (uint16_t)done->nodes[i]->peer_port;
        (void)snprintf(node->name, sizeof node->name, "%s", done->nodes[i]->node);
        (void)snprintf(node->region, sizeof node->region, "%s", done->nodes[i]->region);
        (void)snprintf(node->peer_host, sizeof node->peer_host, "%s", done->nodes[i]->peer_host);
        node->client_port = (uint16_t)done->nodes[i]->client_port;
        (void)snprintf(node->client_host, sizeof node->client_host, "%s",
                       done->nodes[i]->client_host);
    }
    boot_describe_self(config, state->raft_id, &nodes[count]);
    return addresses_save(config->data, nodes, count + 1);
}

/* The member sends pins only if they are in force. */
static QH_RESULT save_pins(const struct node_config *config, const struct join_state *state)
{
    const Quadhsm__JoinDone *done = state->response->join;
    struct pins pins = {0};

    for (size_t i = 0; i < done->n_nodes; i++) {
        if (done->nodes[i]->pin.len == FINGERPRINT_SIZE) {
            pins_add(&pins, done->nodes[i]->raft_id, done->nodes[i]->pin.data);
        }
    }
    return pins_store(config->data, state->raft_id, &pins);
}

static QH_RESULT keep_answer(const struct node_config *config, const struct join_state *state)
{
    const Quadhsm__JoinDone *done = state->response->join;
    const struct boot_files files = {
        .ca_cert = {done->ca.data, done->ca.len},
        .former = {wire_span(done->former_roots), wire_span(done->cross_certificates)},
        .node_cert = {done->certificate.data, done->certificate.len},
        .keys = &state->keys,
    };
    enum qh_err err = boot_finish(config, &files);

    if (err == QH_OK) {
        err = save_nodes(config, state);
    }
    if (err == QH_OK) {
        err = save_pins(config, state);
    }
    if (err == QH_OK) {
        err = boot_commit(config);
    }
    if (err == QH_OK) {
        join_attempt_end(config->data);
    }
    return err;
}

static void answer_joined(struct request *request, enum qh_err err, const char *detail)
{
    Quadhsm__NodeState *state = request_result(request->response, QUADHSM__RESPONSE__RESULT_NODE);

    if (state != NULL) {
        node_state_fill(request->node, state);
    } else if (err == QH_OK) {
        err = QH_ENOMEM;
    }
    request_answer(request, err, detail);
}

/* Does this node have all records up to its own, which was written when it joined? */
static bool has_records(const struct node *node, uint64_t raft_id)
{
    VIEW_SCOPED;

    return directory_node(view_directory(node->view), raft_id) != NULL;
}

/* With unlock.method member, a restarted node depends on running nodes to give it the key. */
static void warn_of_method(struct request *request)
{
    static const char text[] =
        "running nodes do not give this one its key after a restart: run quadhsm cluster "
        "unlock-policy --members allow, or use another unlock.method";
    bool allowed;

    view_enter();
    allowed = view_directory(request->node->view)->unlock_by_member;
    view_leave();
    if (request->node->config->unlock == CONFIG_UNLOCK_MEMBER &&
        node_kind_has_master_key(request->node->config->kind) && !allowed) {
        log_warning("%s", text);
        request->response->detail = wire_string(text);
    }
}

static void warn_of_clock(struct request *request)
{
    const struct join_state *state = request->state;

    if (llabs(state->ahead_s) <= JOIN_CLOCK_APART_S || request->response->detail[0] != '\0') {
        return;
    }
    request->response->detail = wire_string(explain_text(
        "this machine's clock is %lld s %s the member's, which disturbs logins: set the "
        "clock that is wrong, for example with NTP",
        llabs(state->ahead_s), state->ahead_s > 0 ? "ahead of" : "behind"));
}

static void warn_of_path(struct request *request)
{
    const struct join_state *state = request->state;

    if (state->narrow && request->response->detail[0] == '\0') {
        request->response->detail = wire_string(JOIN_NARROW);
    }
}

static void tell_progress(struct request *request, const struct replica_lag *lag, uint64_t now_ms)
{
    struct join_state *state = request->state;
    char left[40] = "";

    if (now_ms < state->progress_due_ms || lag->idle_ms >= JOIN_PROGRESS_MS) {
        return;
    }
    state->progress_due_ms = now_ms + JOIN_PROGRESS_MS;
    if (lag->left_s > 0) {
        (void)snprintf(left, sizeof left, ", about %u %s left",
                       lag->left_s < 120 ? lag->left_s : lag->left_s / 60,
                       lag->left_s < 120 ? "s" : "min");
    }
    request_progress(request, explain_text("copying the records: %u %%%s", lag->percent, left));
}

static void tell_stall(struct request *request, uint64_t now_ms)
{
    struct join_state *state = request->state;

    if (now_ms >= state->progress_due_ms) {
        state->progress_due_ms = now_ms + JOIN_STALL_MS;
        request_progress(request, explain_text(DETAIL_DISK_STALLED ": check the device of %.180s",
                                               request->node->config->data));
    }
}

static void give_up(struct request *request, const struct replica_lag *lag, bool disk_stalled)
{
    const struct join_state *state = request->state;
    char text[400];

    if (disk_stalled) {
        (void)snprintf(text, sizeof text,
                       DETAIL_DISK_STALLED
                       ", and the node keeps trying: check the device of %.180s and the "
                       "kernel's log, and run the command again to wait",
                       request->node->config->data);
    } else if (state->narrow) {
        (void)snprintf(text, sizeof text, "the node has joined and keeps trying, but " JOIN_NARROW);
    } else if (lag->percent == 0) {
        (void)snprintf(
            text, sizeof text,
            "the node has joined but does not have its role yet, and keeps trying: check that the "
            "other nodes reach its peer address; if the address is wrong, correct the "
            "configuration and restart quadhsmd");
    } else {
        (void)snprintf(
            text, sizeof text,
            "copying stopped at %u %%; the node got nothing more for %u s, and keeps trying: "
            "check its disk and its link to the leader, and run the command again to wait",
            lag->percent, REPLICA_STALL_MS / 1000);
    }
    answer_joined(request, QH_ETIMEOUT, text);
}

/* Does this node have its role, and has it caught up? The wait lasts while records arrive. */
static bool look(struct request *request, uint64_t now_ms)
{
    const struct node *node = request->node;
    struct replica_lag lag = replica_lag(control_replica(node->control));
    struct replica_status status;
    const struct replica_peer_status *self;

    control_status(node->control, &status);
    self = replica_status_peer(&status, status.id);
    if (self != NULL && (self->voter || self->standby) && !lag.behind &&
        has_records(node, status.id)) {
        if (!view_allows(node->view, FEATURE_SEALED_TLS_KEYS)) {
            tls_key_show(node->config, control_cluster(node->control));
        }
        warn_of_method(request);
        warn_of_clock(request);
        warn_of_path(request);
        answer_joined(request, QH_OK, NULL);
        return true;
    }
    if (status.disk_wait_ms > 0) {
        tell_stall(request, now_ms);
    } else if (lag.behind) {
        tell_progress(request, &lag, now_ms);
    }
    if (lag.behind && lag.idle_ms < JOIN_PROGRESS_MS) {
        request->deadline_ms = now_ms + REPLICA_STALL_MS - lag.idle_ms;
    }
    if (now_ms < request->deadline_ms) {
        return false;
    }
    give_up(request, &lag, status.disk_wait_ms > 0);
    return true;
}

static void await_voter(struct request *request)
{
    struct join_state *state = request->state;

    request_progress(request, node_kind_votes(request->node->config->kind)
                                  ? "copying the records, and becoming a voter"
                                  : "copying the records");
    state->progress_due_ms = clock_monotonic_ms() + JOIN_PROGRESS_MS;
    request->deadline_ms = clock_monotonic_ms() + REPLICA_STALL_MS;
    watch_begin(request, look);
}

static void start_joined(struct request *request)
{
    struct control *control = request->node->control;
    struct join_state *state = request->state;
    struct boot_watch watch;
    enum qh_err err = state->err;

    if (err == QH_OK) {
        admin_begin_writing(request, &watch);
        err = keep_answer(request->node->config, state);
        boot_watch_end(&watch);
    }
    (void)control_end_booting(control, state);
    if (err != QH_OK) {
        boot_undo(request->node->config);
        request_answer(request, err, state->detail[0] != '\0' ? state->detail : NULL);
        return;
    }
    boot_watch_begin(&watch, request->node->config->data);
    err = control_thread_open_cluster(control, state->token.cluster, &state->cmk, false);
    boot_watch_end(&watch);
    if (err != QH_OK) {
        log_error("the joined node cannot start: %s", err_message(err));
        request_answer(request, err,
                       "the joined node cannot start: see the node's log, fix the cause and "
                       "restart quadhsmd; it then continues to join");
        return;
    }
    await_voter(request);
}

/* The node is in a cluster already. If that is the token's cluster, the command was interrupted and
 * is run again, and only has to wait. */
static QH_RESULT check_again(const struct node *node, const struct join_token *token,
                             const char **ret_detail)
{
    if (memcmp(control_cluster(node->control), token->cluster, sizeof token->cluster) != 0) {
        *ret_detail = "this node is in another cluster already";
        return QH_EEXIST;
    }
    if (left_out_is(node->control)) {
        *ret_detail = "the cluster was recovered without this node: " LEFT_OUT_ADVICE;
        return QH_EEXIST;
    }
    if (store_revision(control_store(node->control)) > 0 && !atomic_load(&node->has_leader) &&
        !replica_lag(control_replica(node->control)).joining) {
        *ret_detail =
            "this node is in the cluster already, and reaches no leader: see quadhsm node status; "
            "to join as a new node, stop it and move its data directory away";
        return QH_EEXIST;
    }
    if (control_keyring(node->control) == NULL && node_kind_has_master_key(node->config->kind) &&
        node->config->unlock == CONFIG_UNLOCK_PASSPHRASE) {
        *ret_detail = "run quadhsm node unlock; the node then continues to join";
        return QH_ELOCKED;
    }
    return QH_OK;
}

static QH_RESULT check_join(const struct node *node, const struct join_token *token,
                            const char **ret_detail)
{
    if (control_is_booting(node->control)) {
        *ret_detail = "an init, join or unlock of this node is under way, even if its command was "
                      "interrupted: see quadhsm node status, and try again in a moment";
        return QH_EEXIST;
    }
    if (control_replica(node->control) != NULL) {
        return check_again(node, token, ret_detail);
    }
    if (token->kind != node->config->kind) {
        *ret_detail = explain_text(
            "the token is for the role %s, and this node's role is %s: get a token with `quadhsm "
            "cluster token%s`, or correct role: in the node's configuration and restart it",
            node_kind_name(token->kind), node_kind_name(node->config->kind),
            node_kind_token_option(node->config->kind));
        return QH_EINVAL;
    }
    return async_io_check(ret_detail);
}

static QH_RESULT begin_join(struct request *request, struct join_state *state,
                            const char **ret_detail)
{
    const struct node *node = request->node;
    Quadhsm__NodeJoin *message = request->message->node_join;
    struct boot_watch watch;
    enum qh_err err = join_token_parse(message->token, &state->token);

    if (err != QH_OK) {
        *ret_detail = "this is not a join token, or it was cut off or mistyped";
        return err;
    }
    err = check_join(node, &state->token, ret_detail);
    if (err != QH_OK || control_replica(node->control) != NULL) {
        return err;
    }
    if (message->passphrase.len > 0) {
        err = login_take_pin(&message->passphrase, &state->passphrase);
    }
    if (err != QH_OK) {
        return err;
    }
    admin_begin_writing(request, &watch);
    err = boot_claim(node->config, &state->claim);
    if (err == QH_OK) {
        err = join_attempt_obtain(node->config->data, state->attempt);
    }
    if (err == QH_OK) {
        err = boot_begin(node->config, state->token.cluster, &state->raft_id);
    }
    boot_watch_end(&watch);
    if (err != QH_OK) {
        *ret_detail = "the data directory cannot be written, or holds a node already";
    }
    return err;
}

/* ---- a witness renews its certificate; the member's side is in handle_renew.c ---- */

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

static QH_RESULT prepare_renewal(const struct node *node, struct renewal *renewal)
{
    enum qh_err err = member_query_load(&renewal->query);

    if (err == QH_OK) {
        err = tls_cert_request(node->config, control_cluster(node->control), &renewal->csr);
    }
    renewal->message.csr = wire_lend(buffer_bytes(renewal->csr));
    renewal->message.certificate = wire_lend(buffer_bytes(renewal->query.certificate));
    return err;
}

static enum qh_err fill_renewal(void *data, const uint8_t exporter[32], Quadhsm__Request *request)
{
    struct renewal *renewal = data;
    uint8_t hash[FINGERPRINT_SIZE];
    enum qh_err err = witness_signature_hash(&renewal->message, exporter, hash);

    request->op_case = QUADHSM__REQUEST__OP_NODE_RENEW;
    request->node_renew = &renewal->message;
    return err == QH_OK ? member_query_sign(&renewal->query, hash, &renewal->message.signature)
                        : err;
}

static QH_RESULT install_renewed(const struct node *node, const struct renewal *renewal,
                                 const Quadhsm__Response *response)
{
    const Quadhsm__ClientCertificate *answer = response->client_certificate;

    if (response->error != QH_OK) {
        return (enum qh_err)response->error;
    }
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

        err = join_client_exchange(query->authority, &query->members[i], node->config->peer_source,
                                   fill_renewal, renewal, &response);
        if (err == QH_OK) {
            err = install_renewed(node, renewal, response);
        }
    }
    return err;
}

/* Thread: a worker. */
static void run_renewal(struct request *request)
{
    struct renewal *renewal = request->state;
    enum qh_err err = prepare_renewal(request->node, renewal);

    if (err == QH_OK) {
        err = ask_members(request->node, renewal);
    }
    request_answer(request, err, NULL);
}

/* Thread: control. The answer can also be QH_EREFUSED (this node was removed), QH_ECONN, or the
 * error of the last member. */
static void begin_renewal(struct request *request)
{
    const struct node *node = request->node;
    struct renewal *renewal;

    if (control_replica(node->control) == NULL) {
        request_answer(request, QH_EUNINITIALIZED, "run quadhsm node join --token-file FILE on it");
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
    request_run_on(request, REQUEST_PRIMES, run_renewal);
}

/* ---- the request ---- */

static void handle_node_join(struct request *request)
{
    struct join_state *state;
    const char *detail = NULL;
    enum qh_err err;

    if (request->message->node_join->renew) {
        request_run_on(request, REQUEST_CONTROL, begin_renewal);
        return;
    }
    if (founding_holds(request, handle_node_join)) {
        return;
    }
    state = request_state_new(request, sizeof *state, free_join);
    if (state == NULL) {
        request_answer(request, QH_ENOMEM, NULL);
        return;
    }
    state->node = request->node;
    state->claim = -1;
    err = begin_join(request, state, &detail);
    if (err != QH_OK) {
        request_answer(request, err, detail);
        return;
    }
    if (control_replica(request->node->control) != NULL) {
        await_voter(request);
        return;
    }
    control_begin_booting(request->node->control, state);
    request->deadline_ms =
        clock_monotonic_ms() + REPLICA_STALL_MS; /* the disk may have been slow */
    request_progress(request, "asking a member of the cluster");
    request_run_on(request, REQUEST_SLOW, prepare_join);
}

const struct descriptor descriptor_node_join = {
    .shape = SHAPE(FIELD(NodeJoin, token,
                         AT_MOST(SHAPE_TOKEN_LENGTH_MAX, QH_EINVAL,
                                 "the token is too long: it has at most %u characters")),
                   FIELD(NodeJoin, passphrase, LIMIT_NEW_PIN)),
    .handle = handle_node_join,
};
