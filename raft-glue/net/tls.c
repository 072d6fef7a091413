/* Sets up OpenSSL for connections between nodes. */
#include "raft-glue/net/tls.h"

#include <openssl/err.h>
#include <openssl/x509v3.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/assert.h"
#include "base/log.h"
#include "base/segment.h"
#include "crypto/core/pkcs8.h"
#include "crypto/pki/dates.h"
#include "crypto/pki/parse.h"
#include "crypto/pki/tls_error.h"
#include "raft-glue/disk/identity.h"

/* ALPN names: the channel, then a format version. */
static const char *const tls_channels[TRANSPORT_CHANNELS] = {
    [TRANSPORT_RAFT] = "quadhsm-raft/",
    [TRANSPORT_RPC] = "quadhsm-rpc/",
};
#define TLS_PROTOCOL_ROOM 20u
/* These names are never selected. They announce that the dialler understands reports
 * (replica_reports.c), snapshots in parts (part.h), the frames of doubt_frame.h, and the messages
 * of log/offer.h. A node ignores names that it does not know. */
static const char *const tls_abilities[] = {"quadhsm-reports/1", "quadhsm-parts/1",
                                            "quadhsm-doubts/1", "quadhsm-offers/1"};
#define TLS_ABILITY_COUNT (sizeof tls_abilities / sizeof tls_abilities[0])
/* A session's data has the format version, and above it a flag for each ability. */
#define TLS_READS_REPORTS 0x100u
#define TLS_READS_PARTS (TLS_READS_REPORTS << 1)
#define TLS_READS_DOUBTS (TLS_READS_REPORTS << 2)
#define TLS_READS_OFFERS (TLS_READS_REPORTS << 3)

static enum qh_err log_file_error(const char *what, const char *file)
{
    char text[TLS_TEXT_ROOM];

    tls_error_text(NULL, text, sizeof text);
    log_error("cannot use the %s: %s file=%s", what, text, file);
    return QH_ETLS;
}

/* The format version in the ALPN name @name, or 0 if the name is not one of ours. */
static unsigned read_protocol(const unsigned char *name, size_t length,
                              enum transport_channel *ret_channel)
{
    for (unsigned i = 0; i < TRANSPORT_CHANNELS; i++) {
        size_t start = strlen(tls_channels[i]);
        unsigned format = 0;

        if (length <= start || length > start + 2 || memcmp(name, tls_channels[i], start) != 0) {
            continue;
        }
        for (size_t at = start; at < length; at++) {
            if (name[at] < '0' || name[at] > '9') {
                return 0;
            }
            format = 10 * format + (unsigned)(name[at] - '0');
        }
        *ret_channel = (enum transport_channel)i;
        return format;
    }
    return 0;
}

/* Select the newest format version that both ends support, and remember the newest one that the
 * dialler offers. @data is the version that this node supports. */
static int select_protocol(SSL *ssl, const unsigned char **ret_name, unsigned char *ret_length,
                           const unsigned char *offered, unsigned int offered_size, void *data)
{
    uintptr_t selected = 0, newest = 0, abilities = 0;
    unsigned int at = 0;

    while (at < offered_size && offered_size - at - 1 >= offered[at]) {
        enum transport_channel channel;
        uintptr_t format = read_protocol(offered + at + 1, offered[at], &channel);

        for (size_t i = 0; i < TLS_ABILITY_COUNT; i++) {
            if (offered[at] == strlen(tls_abilities[i]) &&
                memcmp(offered + at + 1, tls_abilities[i], offered[at]) == 0) {
                abilities |= (uintptr_t)TLS_READS_REPORTS << i;
            }
        }
        newest = format > newest ? format : newest;
        if (format > selected && format <= (uintptr_t)data) {
            selected = format;
            *ret_name = offered + at + 1;
            *ret_length = offered[at];
        }
        at += 1u + offered[at];
    }
    (void)SSL_set_app_data(ssl, (void *)(newest | abilities));
    return selected > 0 ? SSL_TLSEXT_ERR_OK : SSL_TLSEXT_ERR_ALERT_FATAL;
}

/* Disable tickets and the session cache, because a resumed session would skip the check of the
 * certificate. */
static int restrict_context(SSL_CTX *context, uintptr_t format)
{
    SSL_CTX_set_default_passwd_cb(context, pki_refuse_password);
    SSL_CTX_set_verify(context, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT,
                       pki_dates_verify);
    (void)SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
    (void)SSL_CTX_set_options(context,
                              SSL_OP_NO_TICKET | SSL_OP_NO_COMPRESSION | SSL_OP_CLEANSE_PLAINTEXT);
    (void)SSL_CTX_set_mode(context, SSL_MODE_AUTO_RETRY);
    (void)SSL_CTX_set_app_data(context, (void *)format);
    SSL_CTX_set_alpn_select_cb(context, select_protocol, (void *)format);
    return SSL_CTX_set_num_tickets(context, 0) == 1 &&
           SSL_CTX_set_min_proto_version(context, TLS1_3_VERSION) == 1 &&
           SSL_CTX_set_max_proto_version(context, TLS1_3_VERSION) == 1;
}

static bool use_key(SSL_CTX *context, const struct secret *secret)
{
    EVP_PKEY *key = pkcs8_open_secret(secret);
    bool used = key != NULL && SSL_CTX_use_PrivateKey(context, key) == 1;

    EVP_PKEY_free(key);
    return used;
}

/* ---- the node's own certificate ---- */

/* The certificate that new connections present. Service threads share a context. */
struct own {
    pthread_mutex_t mutex; /* protects the rest */
    char *file;            /* with the certificate */
    struct stat
        seen; /* the file when it was read; zero at first, so the first handshake reads it */
    X509 *certificate;
    STACK_OF(X509) * chain;
    EVP_PKEY *key;
};

static void own_release(struct own *own)
{
    X509_free(own->certificate);
    sk_X509_pop_free(own->chain, X509_free);
    EVP_PKEY_free(own->key);
}

/* OpenSSL calls this when it frees the context. */
static void own_free(void *context, void *data, CRYPTO_EX_DATA *all, int place, long number,
                     void *unused)
{
    struct own *own = data;

    (void)context;
    (void)all;
    (void)place;
    (void)number;
    (void)unused;
    if (own != NULL) {
        own_release(own);
        (void)pthread_mutex_destroy(&own->mutex);
        free(own->file);
        free(own);
    }
}

static int own_place;
static void own_reserve_place(void)
{
    own_place = SSL_CTX_get_ex_new_index(0, NULL, NULL, NULL, own_free);
}

/* Copy certificate, chain and key from @context. */
static void own_take(struct own *own, SSL_CTX *context)
{
    STACK_OF(X509) *chain = NULL;
    X509 *certificate = SSL_CTX_get0_certificate(context);
    EVP_PKEY *key = SSL_CTX_get0_privatekey(context);

    (void)SSL_CTX_get0_chain_certs(context, &chain);
    (void)X509_up_ref(certificate);
    (void)EVP_PKEY_up_ref(key);
    own_release(own);
    own->certificate = certificate;
    own->key = key;
    own->chain = chain != NULL ? X509_chain_up_ref(chain) : NULL;
}

static void own_follow_file(struct own *own)
{
    struct stat now;
    SSL_CTX *context;

    if (stat(own->file, &now) != 0 ||
        (now.st_ino == own->seen.st_ino && now.st_mtim.tv_sec == own->seen.st_mtim.tv_sec &&
         now.st_mtim.tv_nsec == own->seen.st_mtim.tv_nsec)) {
        return;
    }
    own->seen = now;
    context = SSL_CTX_new(TLS_method());
    if (context != NULL && SSL_CTX_use_certificate_chain_file(context, own->file) == 1 &&
        SSL_CTX_use_PrivateKey(context, own->key) == 1) {
        own_take(own, context);
    } else {
        (void)log_file_error("new certificate, and goes on with the old one", own->file);
    }
    SSL_CTX_free(context);
}

/* OpenSSL calls this in each handshake, before it needs the certificate. */
static int own_present(SSL *ssl, void *data)
{
    struct own *own = data;
    int rv;

    (void)pthread_mutex_lock(&own->mutex);
    own_follow_file(own);
    rv = SSL_use_cert_and_key(ssl, own->certificate, own->key, own->chain, 1);
    (void)pthread_mutex_unlock(&own->mutex);
    return rv;
}

static QH_RESULT own_attach(SSL_CTX *context, const char *cert_file)
{
    static CRYPTO_ONCE once = CRYPTO_ONCE_STATIC_INIT;
    struct own *own = calloc(1, sizeof *own);

    if (own == NULL) {
        return QH_ENOMEM;
    }
    (void)pthread_mutex_init(&own->mutex, NULL);
    own->file = strdup(cert_file);
    if (own->file == NULL || CRYPTO_THREAD_run_once(&once, own_reserve_place) != 1 ||
        SSL_CTX_set_ex_data(context, own_place, own) != 1) {
        own_free(NULL, own, NULL, 0, 0, NULL);
        return QH_ENOMEM;
    }
    own_take(own, context);
    SSL_CTX_set_cert_cb(context, own_present, own);
    return QH_OK;
}

/* OpenSSL decodes the key of each offered certificate before it verifies any. For a curve with
 * explicit parameters that can take a quarter of a second, and OpenSSL refuses such a certificate
 * afterwards. It shows each message to this callback first. The callback cannot fail, so it clears
 * the message, and the handshake ends with a decode error. */
static void drop_explicit_curves(int sending, int version, int type, const void *message,
                                 size_t size, SSL *ssl, void *data)
{
    /* Each field type of ANSI X9.62 has an OID below 1.2.840.10045.1. */
    static const uint8_t fields[][7] = {{0x2a, 0x86, 0x48, 0xce, 0x3d, 1, 1},
                                        {0x2a, 0x86, 0x48, 0xce, 0x3d, 1, 2}};
    uint8_t *bytes = (uint8_t *)(uintptr_t)message;

    (void)version;
    (void)ssl;
    (void)data;
    if (sending == 0 && type == SSL3_RT_HANDSHAKE && size > SSL3_HM_HEADER_LENGTH &&
        bytes[0] == SSL3_MT_CERTIFICATE &&
        (memmem(bytes, size, fields[0], sizeof fields[0]) != NULL ||
         memmem(bytes, size, fields[1], sizeof fields[1]) != NULL)) {
        memset(bytes + SSL3_HM_HEADER_LENGTH, 0, size - SSL3_HM_HEADER_LENGTH);
    }
}

QH_RESULT tls_context_load(SSL_CTX *context, const struct transport_tls *config)
{
    const char *key_name = config->key != NULL ? config->cert_file : config->key_file;

    ERR_clear_error();
    SSL_CTX_set_msg_callback(context, drop_explicit_curves);
#ifdef SSL_OP_NO_RX_CERTIFICATE_COMPRESSION
    (void)SSL_CTX_set_options(context, SSL_OP_NO_RX_CERTIFICATE_COMPRESSION);
#endif
    if (SSL_CTX_load_verify_file(context, config->ca_file) != 1) {
        return log_file_error("certificate authority", config->ca_file);
    }
    if (SSL_CTX_use_certificate_chain_file(context, config->cert_file) != 1) {
        return log_file_error("certificate", config->cert_file);
    }
    if (config->key != NULL
            ? !use_key(context, config->key)
            : SSL_CTX_use_PrivateKey_file(context, config->key_file, SSL_FILETYPE_PEM) != 1) {
        return log_file_error("private key", key_name);
    }
    if (SSL_CTX_check_private_key(context) != 1) {
        return log_file_error("private key with this certificate", key_name);
    }
    return own_attach(context, config->cert_file);
}

/* Peers refuse a certificate that our own authority does not accept, for example because it has
 * expired. The node starts nevertheless, because it can still serve its keys. */
static void warn_of_own_certificate(SSL_CTX *context, const struct transport_tls *config)
{
    X509_STORE_CTX *check = X509_STORE_CTX_new();
    STACK_OF(X509) *chain = NULL;

    (void)SSL_CTX_get0_chain_certs(context, &chain);
    if (check != NULL && X509_STORE_CTX_init(check, SSL_CTX_get_cert_store(context),
                                             SSL_CTX_get0_certificate(context), chain) == 1) {
        X509_STORE_CTX_set_verify_cb(check, pki_dates_verify);
        if (X509_verify_cert(check) != 1) {
            log_error("peers will refuse this node's certificate: %s file=%s; the node renews it "
                      "if it can",
                      X509_verify_cert_error_string(X509_STORE_CTX_get_error(check)),
                      config->cert_file);
        }
    }
    X509_STORE_CTX_free(check);
    ERR_clear_error();
}

QH_RESULT tls_context_new(const struct transport_tls *config, SSL_CTX **ret_context)
{
    SSL_CTX *context = SSL_CTX_new(TLS_method());

    ERR_clear_error();
    if (context == NULL) {
        return QH_ENOMEM;
    }
    QH_ASSERT(config->format <= TLS_FORMAT_MAX);
    if (!restrict_context(context, config->format > 0 ? config->format : 1) ||
        tls_context_load(context, config) != QH_OK) {
        SSL_CTX_free(context);
        return QH_ETLS;
    }
    warn_of_own_certificate(context, config);
    *ret_context = context;
    return QH_OK;
}

#define TLS_PROTOCOLS_SIZE ((TLS_FORMAT_MAX + TLS_ABILITY_COUNT) * TLS_PROTOCOL_ROOM)

/* Each name follows its length. Returns the total size. */
static unsigned list_protocols(enum transport_channel channel, unsigned format,
                               unsigned char ret_list[TLS_PROTOCOLS_SIZE])
{
    unsigned size = 0;

    for (; format > 0; format--) {
        int length = snprintf((char *)ret_list + size + 1, TLS_PROTOCOL_ROOM - 1, "%s%u",
                              tls_channels[channel], format);

        ret_list[size] = (unsigned char)length;
        size += 1u + (unsigned)length;
    }
    for (size_t i = 0; i < TLS_ABILITY_COUNT; i++) {
        ret_list[size] = (unsigned char)strlen(tls_abilities[i]);
        memcpy(ret_list + size + 1, tls_abilities[i], ret_list[size]);
        size += 1u + ret_list[size];
    }
    return size;
}

QH_RESULT tls_session_new(SSL_CTX *context, bool dialling, enum transport_channel channel,
                          SSL **ret_ssl)
{
    unsigned char protocols[TLS_PROTOCOLS_SIZE];
    SSL *ssl = SSL_new(context);

    ERR_clear_error();
    if (ssl == NULL) {
        return QH_ENOMEM;
    }
    if (dialling) {
        unsigned size =
            list_protocols(channel, (unsigned)(uintptr_t)SSL_CTX_get_app_data(context), protocols);

        SSL_set_connect_state(ssl);
        if (SSL_set_alpn_protos(ssl, protocols, size) != 0) { /* 0 is success */
            SSL_free(ssl);
            return QH_ENOMEM;
        }
    } else {
        SSL_set_accept_state(ssl);
    }
    *ret_ssl = ssl;
    return QH_OK;
}

QH_RESULT tls_session_pad_hello(SSL *ssl, enum transport_channel channel, unsigned segment_size)
{
    unsigned char protocols[TLS_PROTOCOLS_SIZE + SEGMENT_PROBE_SIZE];
    unsigned format = (unsigned)(uintptr_t)SSL_CTX_get_app_data(SSL_get_SSL_CTX(ssl));
    unsigned size = list_protocols(channel, format, protocols);
    unsigned names_size = (2 * segment_size | UINT8_MAX) + 1; /* whole names */

    segment_write_probe(protocols + size);
    size += names_size < SEGMENT_PROBE_SIZE ? names_size : SEGMENT_PROBE_SIZE;
    return SSL_set_alpn_protos(ssl, protocols, size) == 0 ? QH_OK : QH_ENOMEM;
}

QH_RESULT tls_session_channel(const SSL *ssl, enum transport_channel *ret_channel)
{
    const unsigned char *name = NULL;
    unsigned length = 0;

    SSL_get0_alpn_selected(ssl, &name, &length);
    return read_protocol(name, length, ret_channel) > 0 ? QH_OK : QH_ETLS;
}

unsigned tls_session_format(const SSL *ssl)
{
    const unsigned char *name = NULL;
    enum transport_channel channel;
    unsigned length = 0;

    if (SSL_is_server(ssl)) {
        return (unsigned)(uintptr_t)SSL_get_app_data(ssl) & (TLS_READS_REPORTS - 1);
    }
    SSL_get0_alpn_selected(ssl, &name, &length);
    return read_protocol(name, length, &channel);
}

bool tls_session_reads_reports(const SSL *ssl)
{
    return SSL_is_server(ssl) && ((uintptr_t)SSL_get_app_data(ssl) & TLS_READS_REPORTS) != 0;
}

bool tls_session_reads_parts(const SSL *ssl)
{
    return SSL_is_server(ssl) && ((uintptr_t)SSL_get_app_data(ssl) & TLS_READS_PARTS) != 0;
}

bool tls_session_reads_doubts(const SSL *ssl)
{
    return SSL_is_server(ssl) && ((uintptr_t)SSL_get_app_data(ssl) & TLS_READS_DOUBTS) != 0;
}

bool tls_session_reads_offers(const SSL *ssl)
{
    return SSL_is_server(ssl) && ((uintptr_t)SSL_get_app_data(ssl) & TLS_READS_OFFERS) != 0;
}

const char *tls_session_group(SSL *ssl)
{
    const char *name = SSL_group_to_name(ssl, (int)SSL_get_negotiated_group(ssl));

    return name != NULL ? name : "unknown";
}

QH_RESULT tls_peer_name(const SSL *ssl, char ret_name[NODE_NAME_LENGTH_MAX + 1])
{
    X509 *certificate = SSL_get0_peer_certificate(ssl);
    char name[NODE_NAME_LENGTH_MAX + 1] = {0};

    if (certificate == NULL || SSL_get_verify_result(ssl) != X509_V_OK ||
        !pki_common_name(X509_get_subject_name(certificate), name, sizeof name) ||
        !identity_name_valid(name)) {
        return QH_EPEER;
    }
    memcpy(ret_name, name, sizeof name);
    return QH_OK;
}
