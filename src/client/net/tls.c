/* Sets up OpenSSL for connections to nodes. */
#include "client/net/tls.h"

#include <errno.h>
#include <openssl/err.h>
#include <openssl/provider.h>
#include <openssl/x509v3.h>
#include <stdlib.h>
#include <string.h>

#include "base/os/descriptor.h"
#include "base/os/socket.h"
#include "base/os/thread.h"
#include "client/core/guest.h"
#include "crypto/pki/dates.h"
#include "crypto/pki/parse.h"
#include "crypto/pki/witness.h"
#include "wire/frame.h"

#define SECURITY_LEVEL 2 /* 112 bits, which RSA-2048 has */

_Static_assert(TLS_FILES_TEXT_ROOM <= CLIENT_TLS_TEXT_ROOM, "a text about a file fits");

static struct thread_once method_once;
static BIO_METHOD *socket_method;

/* ---- a socket that does not raise SIGPIPE: OpenSSL's own uses write() ---- */

static bool try_again(ptrdiff_t count)
{
    return count < 0 && (errno == EAGAIN || errno == EINTR);
}

#define OUT_ROOM_MIN 2048u
#define OUT_ROOM_KEPT 65536u /* a larger buffer is freed when it is empty */

/* Returns false if memory runs out. */
static bool out_reserve(struct client_tls_out *out, size_t size)
{
    size_t room = out->room > 0 ? out->room : OUT_ROOM_MIN;
    uint8_t *base;

    while (room < out->size + size) {
        room *= 2;
    }
    if (room == out->room) {
        return true;
    }
    base = realloc(out->base, room);
    if (base == NULL) {
        return false;
    }
    out->base = base;
    out->room = room;
    return true;
}

static int bio_write(BIO *bio, const char *base, int size)
{
    struct client_tls_link *link = BIO_get_data(bio);

    BIO_clear_retry_flags(bio);
    if (!out_reserve(&link->out, (size_t)size)) {
        errno = ENOMEM;
        return -1;
    }
    memcpy(link->out.base + link->out.size, base, (size_t)size);
    link->out.size += (size_t)size;
    return size;
}

/* Free the buffer here, not after sending. Sending happens outside the gate, so a child of fork()
 * could free the buffer twice. */
bool client_tls_link_load(struct client_tls_link *link)
{
    if (link->going.size == 0 && link->going.room > OUT_ROOM_KEPT) {
        free(link->going.base);
        link->going = (struct client_tls_out){0};
    }
    if (link->going.size == 0 && link->out.size > 0) {
        struct client_tls_out empty = link->going;

        link->going = link->out;
        link->out = empty;
    }
    return link->going.size > 0;
}

bool client_tls_link_send(struct client_tls_link *link)
{
    struct client_tls_out *going = &link->going;

    if (!descriptor_is_ours(link->fd, DESCRIPTOR_SOCKET)) {
        going->start = going->size = 0; /* the receiver finds the same, and reports it */
        return false;
    }
    while (going->start < going->size) {
        ptrdiff_t count =
            socket_send(link->fd, going->base + going->start, going->size - going->start);

        if (count < 0 && errno == EINTR) {
            continue;
        }
        if (count < 0 && errno != EAGAIN) {
            /* The peer may have sent a reason. The receiver reads it, and then the end of the
             * stream. */
            socket_shutdown(link->fd);
            going->start = going->size = 0;
        }
        if (count < 0) {
            return false;
        }
        going->start += (size_t)count;
    }
    going->start = going->size = 0;
    return true;
}

void client_tls_link_close(struct client_tls_link *link)
{
    free(link->out.base);
    free(link->going.base);
    link->out = link->going = (struct client_tls_out){0};
}

static ptrdiff_t receive(struct client_tls_link *link, void *base, size_t size, bool wait)
{
    if (link->errnum != 0) {
        errno = link->errnum;
        link->errnum = 0;
        return -1;
    }
    if (!descriptor_is_ours(link->fd, DESCRIPTOR_SOCKET)) {
        return -1;
    }
    errno = 0;
    return socket_receive(link->fd, base, size, wait);
}

static ptrdiff_t fill(struct client_tls_link *link, bool wait)
{
    ptrdiff_t count = receive(link, link->buffer, sizeof link->buffer, wait);

    link->start = 0;
    link->size = count > 0 ? (size_t)count : 0;
    return count;
}

static int drain(struct client_tls_link *link, char *base, size_t size)
{
    size_t count = size < link->size ? size : link->size;

    memcpy(base, link->buffer + link->start, count);
    link->start += count;
    link->size -= count;
    return (int)count;
}

static int bio_read(BIO *bio, char *base, int size)
{
    struct client_tls_link *link = BIO_get_data(bio);
    ptrdiff_t count;

    BIO_clear_retry_flags(bio);
    if (link->size > 0) {
        return drain(link, base, (size_t)size);
    }
    if ((size_t)size >= sizeof link->buffer) {
        count = receive(link, base, (size_t)size, false);
    } else {
        count = fill(link, false);
    }
    if (try_again(count)) {
        BIO_set_retry_read(bio);
    } else if (count == 0) {
        BIO_set_flags(bio, BIO_FLAGS_IN_EOF);
    }
    return link->size > 0 ? drain(link, base, (size_t)size) : (int)count;
}

bool client_tls_link_wait(struct client_tls_link *link, bool sleep)
{
    ptrdiff_t count = link->size == 0 ? fill(link, sleep) : 1;

    if (try_again(count)) {
        return false;
    }
    if (count < 0) {
        link->errnum = errno;
    }
    return true; /* bytes, the end, or an error: the next step tells */
}

static long bio_ctrl(BIO *bio, int command, long number, void *pointer)
{
    (void)number;
    (void)pointer;
    switch (command) {
    case BIO_CTRL_FLUSH:
        return 1;
    case BIO_CTRL_EOF:
        return BIO_test_flags(bio, BIO_FLAGS_IN_EOF) != 0;
    default:
        return 0;
    }
}

static void make_method(void)
{
    BIO_METHOD *method = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "quadhsm");

    if (method != NULL && BIO_meth_set_write(method, bio_write) == 1 &&
        BIO_meth_set_read(method, bio_read) == 1 && BIO_meth_set_ctrl(method, bio_ctrl) == 1) {
        socket_method = method;
    } else {
        BIO_meth_free(method);
    }
}

/* ---- context ---- */

/* OpenSSL applies "system_default" of the application's openssl.cnf to every new context, in any
 * library context. Set everything again that this section can change for a client of TLS 1.3. */
static bool undo_system_default(SSL_CTX *context)
{
    static const char suites[] =
        "TLS_AES_256_GCM_SHA384:TLS_CHACHA20_POLY1305_SHA256:TLS_AES_128_GCM_SHA256";
    /* OpenSSL's macros cast const away. */
    char built_in[] = "DEFAULT", groups[] = "X25519:P-256:X448:P-521:P-384";
    char signatures[] = "ECDSA+SHA256:ECDSA+SHA384:ECDSA+SHA512:ed25519:ed448:"
                        "rsa_pss_pss_sha256:rsa_pss_pss_sha384:rsa_pss_pss_sha512:"
                        "rsa_pss_rsae_sha256:rsa_pss_rsae_sha384:rsa_pss_rsae_sha512:"
                        "RSA+SHA256:RSA+SHA384:RSA+SHA512";
    bool has_groups;

    (void)SSL_CTX_clear_options(context, UINT64_MAX);
    (void)SSL_CTX_set_options(context, SSL_OP_ENABLE_MIDDLEBOX_COMPAT);
    (void)SSL_CTX_clear_cert_flags(context,
                                   SSL_CERT_FLAG_SUITEB_128_LOS | SSL_CERT_FLAG_TLS_STRICT);
    SSL_CTX_set_security_level(context, SECURITY_LEVEL);
    /* From OpenSSL 3.5 on, the built-in groups have a name, and the first one is post-quantum. */
    has_groups = SSL_CTX_set1_groups_list(context, built_in) == 1 ||
                 SSL_CTX_set1_groups_list(context, groups) == 1;
    ERR_clear_error();
    return has_groups && SSL_CTX_set_ciphersuites(context, suites) == 1 &&
           SSL_CTX_set1_sigalgs_list(context, signatures) == 1 &&
           SSL_CTX_set1_client_sigalgs_list(context, signatures) == 1 &&
           SSL_CTX_set_block_padding(context, 0) == 1;
}

static bool restrict_context(SSL_CTX *context)
{
    static const char protocol[] = WIRE_ALPN_CLIENT;
    unsigned char list[sizeof protocol]; /* length-prefixed, without a final zero */

    list[0] = (unsigned char)(sizeof protocol - 1);
    memcpy(list + 1, protocol, sizeof protocol - 1);
    SSL_CTX_set_verify(context, SSL_VERIFY_PEER, pki_dates_verify);
    /* A resumed session would skip the check of the certificate. */
    (void)SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
    /* Decrypted data and tickets pass through the buffers of received plaintext. */
    (void)SSL_CTX_set_options(context,
                              SSL_OP_NO_TICKET | SSL_OP_NO_COMPRESSION | SSL_OP_CLEANSE_PLAINTEXT);
    (void)SSL_CTX_set_mode(context, SSL_MODE_AUTO_RETRY);
    return SSL_CTX_set_min_proto_version(context, TLS1_3_VERSION) == 1 &&
           SSL_CTX_set_max_proto_version(context, TLS1_3_VERSION) == 1 &&
           SSL_CTX_set_alpn_protos(context, list, sizeof list) == 0; /* 0 is success */
}

QH_RESULT client_tls_context_new(const char *ca_file, const char *certificate_file,
                                 const char *key_file, char ret_text[CLIENT_TLS_TEXT_ROOM],
                                 SSL_CTX **ret_context)
{
    SSL_CTX *context;
    enum qh_err err;

    if (!guest_setup()) {
        return QH_ENOMEM;
    }
    thread_once(&method_once, make_method);
    if (socket_method == NULL) {
        return QH_ENOMEM;
    }
    ERR_clear_error();
    context = SSL_CTX_new_ex(guest_library(), NULL, TLS_client_method());
    if (context == NULL || !undo_system_default(context) || !restrict_context(context)) {
        SSL_CTX_free(context);
        ERR_clear_error();
        return QH_ENOMEM;
    }
    err = tls_files_load(context, ca_file, certificate_file, key_file, ret_text);
    if (err != QH_OK) {
        SSL_CTX_free(context);
        return err;
    }
    *ret_context = context;
    return QH_OK;
}

QH_RESULT client_tls_session_new(SSL_CTX *context, struct client_tls_link *link, SSL **ret_ssl)
{
    SSL *ssl = SSL_new(context);
    BIO *bio = ssl != NULL ? BIO_new(socket_method) : NULL;

    if (bio == NULL) {
        SSL_free(ssl);
        ERR_clear_error();
        return QH_ENOMEM;
    }
    BIO_set_data(bio, link);
    BIO_set_init(bio, 1);
    SSL_set_bio(ssl, bio, bio);
    SSL_set_connect_state(ssl);
    *ret_ssl = ssl;
    return QH_OK;
}

bool client_tls_node_name_valid(const char *name)
{
    static const char allowed[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-.";
    size_t length = strnlen(name, NODE_NAME_LENGTH_MAX + 1);

    return length > 0 && length <= NODE_NAME_LENGTH_MAX && strspn(name, allowed) == length;
}

static QH_RESULT subject_name(const X509_NAME *subject, char ret_node[NODE_NAME_LENGTH_MAX + 1])
{
    char name[NODE_NAME_LENGTH_MAX + 1] = {0};

    if (pki_is_witness(subject) || !pki_common_name(subject, name, sizeof name) ||
        !client_tls_node_name_valid(name)) {
        return QH_EPEER;
    }
    memcpy(ret_node, name, sizeof name);
    return QH_OK;
}

QH_RESULT client_tls_check(const SSL *ssl, char ret_node[NODE_NAME_LENGTH_MAX + 1])
{
    static const char protocol[] = WIRE_ALPN_CLIENT;
    const unsigned char *selected = NULL;
    unsigned length = 0;
    X509 *certificate = SSL_get0_peer_certificate(ssl);

    SSL_get0_alpn_selected(ssl, &selected, &length);
    if (length != sizeof protocol - 1 || memcmp(selected, protocol, length) != 0) {
        return QH_ETLS;
    }
    if (certificate == NULL || SSL_get_verify_result(ssl) != X509_V_OK) {
        return QH_EPEER;
    }
    return subject_name(X509_get_subject_name(certificate), ret_node);
}
