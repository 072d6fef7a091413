/* Loads the server certificate of a port. See identity.h. */
#include "gateway/core/identity.h"

#include <openssl/err.h>
#include <string.h>
#include <time.h>

#include "base/log.h"

static int accept_any(X509_STORE_CTX *store, void *unused)
{
    (void)store;
    (void)unused;
    return 1;
}

/* Without this, OpenSSL would ask at the terminal and stop the event loop. */
static int no_passphrase(char *text, int room, int writing, void *unused)
{
    (void)writing;
    (void)unused;
    memset(text, 0, (size_t)room);
    return -1;
}

static bool configure(SSL_CTX *context)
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
           SSL_CTX_set_cipher_list(context, "ECDHE+AESGCM:ECDHE+CHACHA20") == 1;
}

static const char *openssl_reason(void)
{
    unsigned long error = ERR_peek_error();
    const char *reason =
        ERR_SYSTEM_ERROR(error) ? strerror(ERR_GET_REASON(error)) : ERR_reason_error_string(error);

    return reason != NULL ? reason : "unknown reason";
}

static SSL_CTX *load(const struct gateway_config_port *config)
{
    SSL_CTX *context;

    ERR_clear_error();
    context = SSL_CTX_new(TLS_server_method());
    if (context == NULL || !configure(context)) {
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
    } else {
        return context;
    }
    SSL_CTX_free(context);
    ERR_clear_error();
    return NULL;
}

static uint64_t end_of(SSL_CTX *context)
{
    struct tm end;

    if (ASN1_TIME_to_tm(X509_get0_notAfter(SSL_CTX_get0_certificate(context)), &end) != 1) {
        return 0;
    }
    return (uint64_t)timegm(&end);
}

static bool files_changed(struct identity *identity)
{
    bool certificate = file_has_changed(identity->config->certificate, &identity->certificate);

    return file_has_changed(identity->config->key, &identity->key) || certificate;
}

QH_RESULT identity_init(struct identity *identity, const struct gateway_config_port *config)
{
    *identity = (struct identity){.config = config};
    (void)files_changed(identity);
    identity->context = load(config);
    if (identity->context == NULL) {
        return QH_ETLS;
    }
    identity->ends_unix_s = end_of(identity->context);
    if (identity->ends_unix_s < (uint64_t)time(NULL)) {
        log_warning("the certificate %s has expired; replace it", config->certificate);
    }
    return QH_OK;
}

void identity_close(struct identity *identity)
{
    SSL_CTX_free(identity->context);
    identity->context = NULL;
}

void identity_reload(struct identity *identity)
{
    uint64_t now_s = (uint64_t)time(NULL);
    SSL_CTX *context;

    (void)files_changed(identity);
    identity->changed = false;
    context = load(identity->config);
    if (context != NULL && end_of(context) < now_s && identity->ends_unix_s >= now_s) {
        log_error("cannot use the certificate %s: it has expired", identity->config->certificate);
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
    identity->ends_unix_s = end_of(context);
    log_info("certificate loaded: file=%s", identity->config->certificate);
}

void identity_watch(struct identity *identity)
{
    if (files_changed(identity)) {
        identity->changed = true;
    } else if (identity->changed) {
        identity_reload(identity);
    }
}
