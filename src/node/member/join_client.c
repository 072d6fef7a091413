/* Sends requests to a member, for a node that joins, announces its address, or needs a key or a
 * certificate. */
#include "node/member/join_client.h"

#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509_vfy.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include <sodium.h>

#include "base/clock.h"
#include "base/distance.h"
#include "base/os/fd.h"
#include "base/os/ip_socket.h"
#include "base/os/thread.h"
#include "base/resolver.h"
#include "base/segment.h"
#include "base/text.h"
#include "crypto/pki/dates.h"
#include "crypto/pki/parse.h"
#include "crypto/pki/witness.h"
#include "raft-glue/disk/identity.h"
#include "wire/frame.h"

struct attempt {
    const struct join_token *token;
    unsigned timeout_ms;
    Quadhsm__Join *join;
    const char *source;
    const uint8_t *pin; /* of the server; NULL: unknown */
    bool probes;        /* The connection has full segments, and its ClientHello fills several. */
    int fd;
    SSL_CTX *context;
    SSL *ssl;
    uint8_t own_proof[JOIN_TOKEN_PROOF_SIZE], member_proof[JOIN_TOKEN_PROOF_SIZE];
    char *detail;
    size_t detail_room;
};

/* ---- connecting ---- */

/* A call of OpenSSL that has returned @rv must be repeated if the process was stopped in it. */
static bool was_interrupted(const SSL *ssl, int rv)
{
    return rv <= 0 && errno == EINTR && (SSL_want_read(ssl) || SSL_want_write(ssl));
}

/* Connect to one of the known addresses of @host. A dead one must not use up the whole time. */
static QH_RESULT open_socket(struct attempt *attempt, const char *host, uint16_t port)
{
    struct resolver_answer answer;

    resolver_peek(host, port, &answer);
    if (answer.count == 0) {
        (void)snprintf(
            attempt->detail, attempt->detail_room, "the host name does not resolve (%s): %s",
            answer.problem != NULL ? answer.problem : "no name server has answered yet", host);
        return QH_ECONN;
    }
    for (unsigned i = 0; i < answer.count; i++) {
        attempt->fd = ip_socket_connect(
            &answer.addresses[i], attempt->source, attempt->probes ? SEGMENT_FULL : SEGMENT_LEAST,
            i + 1 < answer.count ? JOIN_CLIENT_ANNOUNCE_MS : attempt->timeout_ms);
        if (attempt->fd >= 0) {
            resolver_prefer(host, &answer.addresses[i]);
            return QH_OK;
        }
    }
    (void)snprintf(attempt->detail, attempt->detail_room, "%s:%u: %s", host, port,
                   errno == ETIMEDOUT ? "no answer" : strerror(errno));
    return QH_ECONN;
}

/* ---- TLS: the only authority is the one that the token names ---- */

/* A join with a prepared token accepts any authority, and relies on check_response(). Both proofs
 * hold only for this connection, so a stranger can neither use nor relay them. */
static X509 *find_authority(X509_STORE_CTX *store, const struct attempt *attempt)
{
    const uint8_t *fingerprint = attempt->token->fingerprint;
    STACK_OF(X509) *chain = X509_STORE_CTX_get0_untrusted(store);

    if (attempt->join != NULL && sodium_is_zero(fingerprint, FINGERPRINT_SIZE)) {
        return sk_X509_value(chain, sk_X509_num(chain) - 1);
    }
    for (int i = 0; i < sk_X509_num(chain); i++) {
        X509 *certificate = sk_X509_value(chain, i);
        uint8_t hash[EVP_MAX_MD_SIZE];
        unsigned size = 0;

        if (X509_digest(certificate, EVP_sha256(), hash, &size) == 1 && size == FINGERPRINT_SIZE &&
            sodium_memcmp(hash, fingerprint, FINGERPRINT_SIZE) == 0) {
            return certificate;
        }
    }
    return NULL;
}

/* A new node is also refused if the member's certificate is not valid yet, because a node with a
 * slow clock would make logins that have already ended. */
static int verify_for_join(int passed, X509_STORE_CTX *store)
{
    return passed == 0 && !pki_dates_of_anchor(store) ? 0 : pki_dates_verify(passed, store);
}

static int verify_chain(X509_STORE_CTX *store, void *data)
{
    const struct attempt *attempt = data;
    X509 *authority = find_authority(store, attempt);
    STACK_OF(X509) * trusted;
    int rv = 0;

    if (authority == NULL) {
        X509_STORE_CTX_set_error(store, X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN);
        return 0;
    }
    trusted = sk_X509_new_null();
    if (trusted != NULL && sk_X509_push(trusted, authority) > 0) {
        X509_STORE_CTX_set0_trusted_stack(store, trusted);
        rv = X509_verify_cert(store);
    }
    sk_X509_free(trusted);
    return rv;
}

/* Is the peer an hsm node? The same authority also signs the certificates of clients and witnesses.
 * A witness must not speak for the cluster, because it could claim that this node was removed. */
static bool is_node(const struct attempt *attempt)
{
    X509 *certificate = SSL_get0_peer_certificate(attempt->ssl);
    char name[NODE_NAME_LENGTH_MAX + 2];

    return certificate != NULL &&
           (attempt->pin == NULL || pki_has_pin(certificate, attempt->pin)) &&
           X509_NAME_get_text_by_NID(X509_get_subject_name(certificate), NID_commonName, name,
                                     (int)sizeof name) > 0 &&
           identity_name_valid(name) && !pki_is_witness(X509_get_subject_name(certificate));
}

static void explain_handshake(const struct attempt *attempt)
{
    long verified = SSL_get_verify_result(attempt->ssl);
    char text[32];

    if (SSL_want_read(attempt->ssl)) {
        return; /* exchange() has described the silence. */
    }
    if (verified != X509_V_ERR_CERT_NOT_YET_VALID && verified != X509_V_ERR_CERT_HAS_EXPIRED) {
        (void)snprintf(attempt->detail, attempt->detail_room,
                       "TLS: %s; check that the token is from this cluster",
                       verified != X509_V_OK
                           ? "the node's certificate is not signed by the token's authority"
                           : "the handshake failed");
        return;
    }
    (void)text_time(clock_unix_ms() / 1000, "%Y-%m-%d %H:%M UTC", text, sizeof text);
    (void)snprintf(attempt->detail, attempt->detail_room,
                   "this machine's clock shows %s, and at that time the member's certificate %s: "
                   "set the clock that is wrong, for example with NTP, and join again",
                   text,
                   verified == X509_V_ERR_CERT_HAS_EXPIRED ? "has ended" : "is not yet valid");
}

static QH_RESULT open_tls(struct attempt *attempt)
{
    unsigned char protocols[sizeof WIRE_ALPN_JOIN + SEGMENT_PROBE_SIZE] = "\x0e" WIRE_ALPN_JOIN;
    unsigned size = attempt->probes ? sizeof protocols : sizeof WIRE_ALPN_JOIN;
    int rv;

    _Static_assert(sizeof WIRE_ALPN_JOIN - 1 == 14, "its length stands before it");
    segment_write_probe(protocols + sizeof WIRE_ALPN_JOIN);
    ERR_clear_error();
    attempt->context = SSL_CTX_new(TLS_client_method());
    if (attempt->context == NULL ||
        SSL_CTX_set_min_proto_version(attempt->context, TLS1_3_VERSION) != 1) {
        return QH_ESYSTEM;
    }
    SSL_CTX_set_verify(attempt->context, SSL_VERIFY_PEER,
                       attempt->join != NULL ? verify_for_join : pki_dates_verify);
    SSL_CTX_set_cert_verify_callback(attempt->context, verify_chain, attempt);
    attempt->ssl = SSL_new(attempt->context);
    if (attempt->ssl == NULL || SSL_set_fd(attempt->ssl, attempt->fd) != 1 ||
        SSL_set_alpn_protos(attempt->ssl, protocols, size) != 0) {
        return QH_ENOMEM;
    }
    do {
        errno = 0;
        rv = SSL_connect(attempt->ssl);
    } while (was_interrupted(attempt->ssl, rv));
    if (rv != 1) {
        explain_handshake(attempt);
        return QH_ETLS;
    }
    if (!is_node(attempt)) {
        (void)snprintf(attempt->detail, attempt->detail_room,
                       "the server at this address is not a data node");
        return QH_EPEER;
    }
    return QH_OK;
}

/* ---- the request ---- */

static QH_RESULT read_exporter(const struct attempt *attempt, uint8_t ret_exporter[32])
{
    static const char label[] = "EXPORTER-quadhsm-join";

    return SSL_export_keying_material(attempt->ssl, ret_exporter, 32, label, sizeof label - 1, NULL,
                                      0, 0) == 1
               ? QH_OK
               : QH_ETLS;
}

/* Return the time that the member gets for its answer. It may have to commit a change, and even a
 * near member can be far from its leader. */
static unsigned answer_ms(const struct attempt *attempt)
{
    return distance_limit_ms(attempt->timeout_ms / 2, 2, DISTANCE_MAX_MS);
}

/* Let each read wait for @work_ms and the way to the member, which TCP has measured. */
static void limit_reads(const struct attempt *attempt, unsigned work_ms)
{
    struct tcp_info info = {0};
    socklen_t size = sizeof info;

    (void)getsockopt(attempt->fd, IPPROTO_TCP, TCP_INFO, &info, &size);
    ip_socket_limit(attempt->fd, attempt->timeout_ms,
                    work_ms + distance_limit_ms(attempt->timeout_ms / 2, 1, info.tcpi_rtt / 1000));
}

static QH_RESULT write_all(SSL *ssl, const uint8_t *base, size_t size)
{
    int rv;

    do {
        errno = 0;
        rv = SSL_write(ssl, base, (int)size);
    } while (was_interrupted(ssl, rv));
    return rv == (int)size ? QH_OK : QH_ECONN;
}

static QH_RESULT send_request(struct attempt *attempt, join_client_fill fill, void *data)
{
    Quadhsm__Request request = QUADHSM__REQUEST__INIT;
    uint8_t exporter[32], id[ONCE_ID_SIZE];
    SCOPED(wire_frame_free) struct buffer frame = {0};
    enum qh_err err = read_exporter(attempt, exporter);

    request.id = 1; /* unless @fill has its own */
    if (err == QH_OK) {
        err = fill(data, exporter, &request);
    }
    if (err != QH_OK) {
        return err;
    }
    /* Each attempt has a new id, because a stored answer holds another connection's proof. */
    randombytes_buf(id, sizeof id);
    request.request_id = (ProtobufCBinaryData){.data = id, .len = sizeof id};
    request.timeout_ms = answer_ms(attempt);
    err = wire_pack(&request.base, &frame);
    return err == QH_OK ? write_all(attempt->ssl, frame.base, frame.size) : err;
}

static QH_RESULT read_all(SSL *ssl, uint8_t *base, size_t size)
{
    for (size_t done = 0; done < size;) {
        int rv;

        errno = 0;
        rv = SSL_read(ssl, base + done, (int)(size - done));
        if (rv > 0) {
            done += (size_t)rv;
        } else if (!was_interrupted(ssl, rv)) {
            return QH_ECONN;
        }
    }
    return QH_OK;
}

static QH_RESULT read_response(struct attempt *attempt, Quadhsm__Response **ret_response)
{
    uint8_t header[FRAME_HEADER_SIZE];
    ProtobufCMessage *message;
    uint8_t *body = NULL;
    size_t size = 0;
    enum qh_err err = read_all(attempt->ssl, header, sizeof header);

    if (err == QH_OK) {
        err = wire_header_read(header, WIRE_FRAME_SIZE_MAX, &size);
    }
    if (err == QH_OK) {
        body = malloc(size);
        err = body != NULL ? read_all(attempt->ssl, body, size) : QH_ENOMEM;
    }
    if (err == QH_OK) {
        err = wire_unpack(&quadhsm__response__descriptor, (struct bytes){body, size}, &message);
    }
    wire_free(body, size);
    if (err == QH_OK) {
        *ret_response = (Quadhsm__Response *)message;
    }
    return err;
}

/* The peer's proof shows that it knows the token's secret, as only a member does. */
static QH_RESULT check_response(struct attempt *attempt, const Quadhsm__Response *response)
{
    if (response->error != QH_OK) {
        (void)snprintf(attempt->detail, attempt->detail_room, "%s",
                       response->detail != NULL ? response->detail : "");
        return (enum qh_err)response->error;
    }
    if (response->result_case != QUADHSM__RESPONSE__RESULT_JOIN ||
        response->join->proof.len != sizeof attempt->member_proof ||
        sodium_memcmp(response->join->proof.data, attempt->member_proof,
                      sizeof attempt->member_proof) != 0) {
        (void)snprintf(attempt->detail, attempt->detail_room,
                       "the node does not know the token's secret");
        return QH_EPEER;
    }
    return QH_OK;
}

static void close_attempt(struct attempt *attempt)
{
    SSL_free(attempt->ssl);
    SSL_CTX_free(attempt->context);
    fd_close(&attempt->fd);
    attempt->ssl = NULL;
    attempt->context = NULL;
}

/* Ask one question on a connection of its own. */
static QH_RESULT exchange(struct attempt *attempt, const char *host, uint16_t port,
                          join_client_fill fill, void *data, Quadhsm__Response **ret_response)
{
    enum qh_err err = open_socket(attempt, host, port);

    if (err == QH_OK) {
        (void)snprintf(attempt->detail, attempt->detail_room,
                       "%s:%u gave no answer; check that a node serves clients there", host, port);
        limit_reads(attempt, attempt->timeout_ms / 2);
        err = open_tls(attempt);
    }
    if (err == QH_OK) {
        limit_reads(attempt, answer_ms(attempt));
        err = send_request(attempt, fill, data);
    }
    if (err == QH_OK) {
        err = read_response(attempt, ret_response);
    }
    close_attempt(attempt);
    return err;
}

static enum qh_err fill_join(void *data, const uint8_t exporter[32], Quadhsm__Request *request)
{
    struct attempt *attempt = data;

    join_token_proof(attempt->token->secret, exporter, "joiner", attempt->own_proof);
    join_token_proof(attempt->token->secret, exporter, "member", attempt->member_proof);
    attempt->join->proof = (ProtobufCBinaryData){sizeof attempt->own_proof, attempt->own_proof};
    request->op_case = QUADHSM__REQUEST__OP_JOIN;
    request->join = attempt->join;
    return QH_OK;
}

static QH_RESULT ask(struct attempt *attempt, const char *host, uint16_t port,
                     Quadhsm__Response **ret_response)
{
    Quadhsm__Response *response = NULL;
    enum qh_err err = exchange(attempt, host, port, fill_join, attempt, &response);

    attempt->join->proof = (ProtobufCBinaryData){0};
    if (err == QH_OK) {
        err = check_response(attempt, response);
    }
    if (err == QH_OK) {
        *ret_response = response;
    } else {
        wire_message_free((ProtobufCMessage *)response);
    }
    return err;
}

/* Errors: QH_ETIMEOUT (the member accepts the connection and stays silent), and others. */
static QH_RESULT try_handshake(struct attempt attempt, const char *host, uint16_t port, bool probes)
{
    enum qh_err err;

    attempt.timeout_ms = JOIN_CLIENT_ANNOUNCE_MS;
    attempt.probes = probes;
    err = open_socket(&attempt, host, port);
    if (err == QH_OK) {
        limit_reads(&attempt, 0);
        err = open_tls(&attempt);
    }
    if (err == QH_ETLS && SSL_want_read(attempt.ssl)) {
        err = QH_ETIMEOUT;
    }
    close_attempt(&attempt);
    return err;
}

/* Loss or a busy member can also delay a handshake, so the sizes take turns. */
static bool is_path_narrow(const struct attempt *attempt, const char *host, uint16_t port)
{
    for (unsigned round = 0; round < 2; round++) {
        if (try_handshake(*attempt, host, port, true) != QH_ETIMEOUT ||
            try_handshake(*attempt, host, port, false) != QH_OK) {
            return false;
        }
    }
    return true;
}

/* Return the first of the token's addresses that was not @asked and whose lookup has ended. At
 * @until_ms, the lookup no longer matters. */
static unsigned next_member(const struct join_token *token, const bool *asked, uint64_t until_ms)
{
    for (;;) {
        bool late = clock_monotonic_ms() >= until_ms;
        struct resolver_answer answer = {.pending_ms = 0};

        for (unsigned i = 0; i < token->address_count; i++) {
            if (!asked[i]) {
                resolver_peek(token->addresses[i].host, 0, &answer);
                if (answer.pending_ms == 0 || late) {
                    return i;
                }
            }
        }
        thread_sleep_us(1000u * (uint64_t)answer.pending_ms);
    }
}

QH_RESULT join_client_run(const struct join_token *token, Quadhsm__Join *join, const char *source,
                          char *ret_detail, size_t detail_room, bool *ret_narrow,
                          Quadhsm__Response **ret_response)
{
    char detail[512] = "no node of the token answers";
    struct attempt attempt = {.token = token,
                              .timeout_ms = JOIN_CLIENT_TIMEOUT_MS,
                              .join = join,
                              .source = source,
                              .fd = -1,
                              .detail = detail,
                              .detail_room = sizeof detail};
    uint64_t until_ms = clock_monotonic_ms() + JOIN_CLIENT_TIMEOUT_MS;
    bool asked[JOIN_TOKEN_ADDRESSES_MAX] = {false};
    enum qh_err err = QH_ECONN;

    (void)snprintf(ret_detail, detail_room, "%s", detail);
    for (unsigned i = 0; i < token->address_count; i++) {
        resolver_start(token->addresses[i].host);
    }
    for (unsigned left = token->address_count; left > 0 && err != QH_OK; left--) {
        unsigned i = next_member(token, asked, until_ms);
        enum qh_err now;

        asked[i] = true;
        now = ask(&attempt, token->addresses[i].host, token->addresses[i].port, ret_response);
        if (now != QH_ECONN || err == QH_ECONN) { /* A member's answer says more than silence. */
            err = now;
            (void)snprintf(ret_detail, detail_room, "%s", detail);
        }
        if (err == QH_OK) {
            *ret_narrow =
                is_path_narrow(&attempt, token->addresses[i].host, token->addresses[i].port);
        }
        if (err == QH_EPERM || err == QH_EEXIST || err == QH_EINVAL || err == QH_ELIMIT) {
            break; /* every member would give the same answer */
        }
    }
    return err;
}

/* ---- requests from nodes that have joined ---- */

/* The lookup finds a member that has moved. Only the first answer for a name is worth a wait. */
static void look_up(const char *host)
{
    struct resolver_answer answer;

    resolver_start(host);
    resolver_peek(host, 0, &answer);
    if (answer.count == 0 && answer.problem == NULL) {
        resolver_wait(host, clock_monotonic_ms() + JOIN_CLIENT_ANNOUNCE_MS);
    }
}

struct join_client_member join_client_member_at(const char *host, uint16_t port, const uint8_t *pin)
{
    struct join_client_member member = {.port = port, .has_pin = pin != NULL};

    (void)snprintf(member.host, sizeof member.host, "%s", host);
    if (pin != NULL) {
        memcpy(member.pin, pin, sizeof member.pin);
    }
    return member;
}

QH_RESULT join_client_exchange(const uint8_t authority[FINGERPRINT_SIZE],
                               const struct join_client_member *member, const char *source,
                               join_client_fill fill, void *data, Quadhsm__Response **ret_response)
{
    struct join_token token = {.secret = NULL};
    char detail[256];
    struct attempt attempt = {.token = &token,
                              .timeout_ms = JOIN_CLIENT_ANNOUNCE_MS,
                              .pin = member->has_pin ? member->pin : NULL,
                              .source = source,
                              .fd = -1,
                              .detail = detail,
                              .detail_room = sizeof detail};

    memcpy(token.fingerprint, authority, sizeof token.fingerprint);
    look_up(member->host);
    return exchange(&attempt, member->host, member->port, fill, data, ret_response);
}
