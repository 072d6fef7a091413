/* Loads the server certificate of a port. See identity.h. */
#include "gateway/core/identity.h"

#include <openssl/err.h>
#include <openssl/x509v3.h>
#include <string.h>
#include <sys/param.h>
#include <time.h>

#include "base/log.h"

/* The suites of TLS 1.2, the best first. */
#define CIPHERS "ECDHE+AESGCM:ECDHE+CHACHA20"
#define LEGACY_CIPHERS ":ECDHE+AES:kRSA+AESGCM:kRSA+AES:!AESCCM"

static int accept_any(X509_STORE_CTX *store, void *unused)
{
    (void)store;
    (void)unused;
    return 1;
}

static bool has_name(const X509 *certificate, const struct gateway_config_port *config)
{
    const X509_NAME *subject = X509_get_subject_name(certificate);
    int index = X509_NAME_get_index_by_NID(subject, NID_commonName, -1);
    uint8_t *name = NULL;
    bool found = false;
    int length;

    if (index < 0 || X509_NAME_get_index_by_NID(subject, NID_commonName, index) >= 0) {
        return false;
    }
    length =
        ASN1_STRING_to_UTF8(&name, X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, index)));
    for (unsigned i = 0; length > 0 && i < config->client_name_count; i++) {
        found = found || (strlen(config->client_names[i]) == (size_t)length &&
                          strcmp(config->client_names[i], (const char *)name) == 0);
    }
    OPENSSL_free(name);
    return found;
}

/* Each refusal has the same alert, so that a stranger does not learn what was wrong. */
static int accept_named(X509_STORE_CTX *store, void *data)
{
    const struct identity *identity = data;

    if (X509_verify_cert(store) != 1) {
        log_debug("client certificate refused: %s",
                  X509_verify_cert_error_string(X509_STORE_CTX_get_error(store)));
    } else if (!has_name(X509_STORE_CTX_get0_cert(store), identity->config)) {
        log_debug("client certificate refused: its common name is not in client_names");
    } else {
        return 1;
    }
    X509_STORE_CTX_set_error(store, X509_V_ERR_APPLICATION_VERIFICATION);
    return 0;
}

/* The store is only for verifying, so that the authority never becomes part of the own chain. */
static bool demand_client(SSL_CTX *context, struct identity *identity)
{
    X509_STORE *store = X509_STORE_new();
    bool done = store != NULL &&
                X509_STORE_load_file(store, identity->config->client_authority) == 1 &&
                X509_STORE_set_flags(store, X509_V_FLAG_PARTIAL_CHAIN) == 1 &&
                SSL_CTX_set1_verify_cert_store(context, store) == 1;

    X509_STORE_free(store);
    SSL_CTX_set_verify(context, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, NULL);
    SSL_CTX_set_cert_verify_callback(context, accept_named, identity);
    return done;
}

/* Without this, OpenSSL would ask at the terminal and stop the event loop. */
static int no_passphrase(char *text, int room, int writing, void *unused)
{
    (void)writing;
    (void)unused;
    memset(text, 0, (size_t)room);
    return -1;
}

static bool configure(SSL_CTX *context, bool legacy)
{
    /* A resumed session lacks the client's chain, so there is no resumption. */
    (void)SSL_CTX_set_options(context, SSL_OP_NO_TICKET | SSL_OP_NO_RENEGOTIATION |
                                           SSL_OP_CLEANSE_PLAINTEXT |
                                           SSL_OP_CIPHER_SERVER_PREFERENCE);
    (void)SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
    (void)SSL_CTX_set_mode(context, SSL_MODE_RELEASE_BUFFERS | SSL_MODE_ENABLE_PARTIAL_WRITE |
                                        SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
    (void)SSL_CTX_set_read_ahead(context, 1);
    (void)SSL_CTX_set_max_cert_list(context, IDENTITY_CHAIN_SIZE_MAX);
    SSL_CTX_set_verify(context, SSL_VERIFY_PEER, NULL);
    SSL_CTX_set_cert_verify_callback(context, accept_any, NULL);
    SSL_CTX_set_default_passwd_cb(context, no_passphrase);
    return SSL_CTX_set_num_tickets(context, 0) == 1 &&
           SSL_CTX_set_min_proto_version(context, TLS1_2_VERSION) == 1 &&
           SSL_CTX_set_cipher_list(context, legacy ? CIPHERS LEGACY_CIPHERS : CIPHERS) == 1;
}

static const char *openssl_reason(void)
{
    unsigned long error = ERR_peek_error();
    const char *reason =
        ERR_SYSTEM_ERROR(error) ? strerror(ERR_GET_REASON(error)) : ERR_reason_error_string(error);

    return reason != NULL ? reason : "unknown reason";
}

static SSL_CTX *load(struct identity *identity)
{
    const struct gateway_config_port *config = identity->config;
    SSL_CTX *context;

    ERR_clear_error();
    context = SSL_CTX_new(TLS_server_method());
    if (context == NULL || !configure(context, config->legacy_ciphers)) {
        log_error("cannot set up TLS: %s", openssl_reason());
    } else if (SSL_CTX_use_certificate_chain_file(context, config->certificate) != 1) {
        log_error("cannot use the certificate %s: %s; give a readable PEM file with the server's "
                  "certificate first",
                  config->certificate, openssl_reason());
    } else if (SSL_CTX_use_PrivateKey_file(context, config->key, SSL_FILETYPE_PEM) != 1) {
        log_error("cannot use the key %s: %s; give the key of %s as a readable PEM file without a "
                  "passphrase",
                  config->key, openssl_reason(), config->certificate);
    } else if (SSL_CTX_check_private_key(context) != 1) {
        log_error("cannot use the key %s: it is not the key of %s", config->key,
                  config->certificate);
    } else if (config->client_authority != NULL && !demand_client(context, identity)) {
        log_error("cannot use the authority %s: %s; give a readable PEM file with certificates",
                  config->client_authority, openssl_reason());
    } else {
        return context;
    }
    SSL_CTX_free(context);
    ERR_clear_error();
    return NULL;
}

static bool includes(struct identity_life life, uint64_t now_s)
{
    return life.from_s <= now_s && now_s < life.until_s;
}

static struct identity_life dates_of(const X509 *certificate)
{
    struct tm from = {0}, until = {0};

    (void)ASN1_TIME_to_tm(X509_get0_notBefore(certificate), &from);
    (void)ASN1_TIME_to_tm(X509_get0_notAfter(certificate), &until);
    return (struct identity_life){(uint64_t)MAX(timegm(&from), 0), (uint64_t)MAX(timegm(&until), 0),
                                  UINT64_MAX};
}

/* Every client needs the server's certificate and one of those of its issuer, unless the issuer is
 * a root. Any other may be a cross-certificate that no client needs, so it only causes warnings. */
static struct identity_life life_of(SSL_CTX *context, const char *file, uint64_t now_s)
{
    X509 *own = SSL_CTX_get0_certificate(context);
    struct identity_life life = dates_of(own), issuer = {.from_s = UINT64_MAX};
    bool valid = includes(life, now_s);
    STACK_OF(X509) *chain = NULL;

    (void)SSL_CTX_get0_chain_certs(context, &chain);
    for (int i = 0; i < sk_X509_num(chain); i++) {
        X509 *other = sk_X509_value(chain, i);
        bool root = X509_self_signed(other, 0) == 1;
        struct identity_life dates = dates_of(other);

        valid = valid && includes(dates, now_s);
        if (X509_check_issued(other, own) == X509_V_OK) {
            issuer.from_s = root ? 0 : MIN(issuer.from_s, dates.from_s);
            issuer.until_s = root ? UINT64_MAX : MAX(issuer.until_s, dates.until_s);
        } else if (!root && now_s < dates.until_s) {
            life.warn_s = MIN(life.warn_s, dates.until_s);
        }
    }
    if (issuer.from_s != UINT64_MAX) {
        life.from_s = MAX(life.from_s, issuer.from_s);
        life.until_s = MIN(life.until_s, issuer.until_s);
    }
    life.warn_s = MIN(life.warn_s, life.until_s);
    if (!valid) {
        log_warning("a certificate in %s is not valid now; check its dates and this clock", file);
    }
    return life;
}

static bool files_changed(struct identity *identity)
{
    bool certificate = file_has_changed(identity->config->certificate, &identity->certificate);
    bool authority = identity->config->client_authority != NULL &&
                     file_has_changed(identity->config->client_authority, &identity->authority);

    return file_has_changed(identity->config->key, &identity->key) || certificate || authority;
}

QH_RESULT identity_init(struct identity *identity, const struct gateway_config_port *config)
{
    *identity = (struct identity){.config = config, .retry_unix_s = UINT64_MAX};
    (void)files_changed(identity);
    identity->context = load(identity);
    if (identity->context == NULL) {
        return QH_ETLS;
    }
    identity->life = life_of(identity->context, config->certificate, (uint64_t)time(NULL));
    return QH_OK;
}

void identity_close(struct identity *identity)
{
    SSL_CTX_free(identity->context);
    identity->context = NULL;
}

QH_RESULT identity_check(const struct gateway_config_port *config)
{
    struct identity identity;
    enum qh_err err = identity_init(&identity, config);

    identity_close(&identity);
    return err;
}

void identity_reload(struct identity *identity)
{
    uint64_t now_s = (uint64_t)time(NULL);
    const char *file = identity->config->certificate;
    struct identity_life life;
    SSL_CTX *context;

    (void)files_changed(identity);
    identity->changed = false;
    identity->retry_unix_s = UINT64_MAX;
    context = load(identity);
    life = context != NULL ? life_of(context, file, now_s) : identity->life;
    if (context != NULL && !includes(life, now_s) && includes(identity->life, now_s)) {
        identity->retry_unix_s = now_s < life.until_s ? life.from_s : UINT64_MAX;
        log_error("cannot use the certificate %s: it or its issuer %s", file,
                  now_s < life.until_s ? "is not valid yet" : "has expired");
        SSL_CTX_free(context);
        context = NULL;
    }
    identity->failed = context == NULL;
    if (context == NULL) {
        log_warning("the previous certificate stays in use");
        return;
    }
    SSL_CTX_free(identity->context); /* open connections have references of their own */
    identity->context = context;
    identity->life = life;
    log_info("certificate loaded: file=%s", file);
}

void identity_watch(struct identity *identity)
{
    if (files_changed(identity)) {
        identity->changed = true;
    } else if (identity->changed || identity->retry_unix_s <= (uint64_t)time(NULL)) {
        identity_reload(identity);
    }
}
