/* Connects to gateways with TLS. See remote.h. */
#include "history/remote.h"

#include <errno.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <openssl/err.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/host.h"
#include "base/number.h"
#include "base/os/fd.h"
#include "base/os/ip_socket.h"
#include "base/segment.h"

#define CONNECT_MS 2000u  /* for each step of TCP and TLS */
#define ANSWER_MS 20000u  /* longer than a gateway waits for a change by default */
#define AWAY_MS 10000u    /* at another gateway than the thread's own */
#define ADDRESSES_MAX 16u /* of one name */

/* ---- addresses ---- */

static bool parse_address(const char *text, size_t length, struct remote_address *ret_address)
{
    const char *colon = memrchr(text, ':', length);
    size_t host_length = colon != NULL ? (size_t)(colon - text) : 0;
    unsigned port;

    if (host_length == 0 || number_scan(colon + 1, UINT16_MAX, &port) != text + length) {
        return false;
    }
    if (host_length > 2 && text[0] == '[' && text[host_length - 1] == ']') {
        text++;
        host_length -= 2;
    } else if (memchr(text, ':', host_length) != NULL) {
        return false;
    }
    if (host_length >= sizeof ret_address->host || port == 0) {
        return false;
    }
    *ret_address = (struct remote_address){.port = (uint16_t)port};
    memcpy(ret_address->host, text, host_length);
    return true;
}

bool remote_parse(const char *list, struct remote *remote)
{
    for (remote->count = 0; remote->count < RUN_GATEWAYS_MAX; list++) {
        size_t length = strcspn(list, ",");

        if (!parse_address(list, length, &remote->addresses[remote->count++])) {
            return false;
        }
        list += length;
        if (*list == '\0') {
            return true;
        }
    }
    return false;
}

/* ---- the connection ---- */

static const char *tls_reason(const SSL *ssl)
{
    unsigned long first = ERR_peek_error();
    const char *reason =
        ERR_SYSTEM_ERROR(first) ? strerror(ERR_GET_REASON(first)) : ERR_reason_error_string(first);

    if (ssl != NULL && SSL_get_verify_result(ssl) != X509_V_OK) {
        reason = X509_verify_cert_error_string(SSL_get_verify_result(ssl));
    }
    ERR_clear_error();
    return reason != NULL ? reason : "no answer";
}

/* Returns a socket, or -1 with *ret_why. */
static int dial(const struct remote_address *address, const char **ret_why)
{
    struct socket_address found[ADDRESSES_MAX];
    unsigned count = 0;
    int fd = -1;

    *ret_why = socket_look_up(address->host, ADDRESSES_MAX, found, &count);
    for (unsigned i = 0; i < count && fd < 0; i++) {
        const struct socket_address one = socket_address_with_port(&found[i], address->port);

        fd = ip_socket_connect(&one, "", SEGMENT_FULL, CONNECT_MS);
        *ret_why = strerror(errno);
    }
    if (fd >= 0) {
        (void)setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
    }
    return fd;
}

static void move_on(struct remote *remote, const char *why)
{
    const struct remote_address *address = &remote->addresses[remote->at];
    char text[sizeof remote->why];

    (void)snprintf(text, sizeof text, "%s, port %u: %.200s", address->host, address->port, why);
    memcpy(remote->why, text, sizeof text);
    remote->at = (remote->at + 1) % remote->count;
}

/* A connection within one host has the same address at both ends, unless it is on the loopback. */
static bool is_on_this_host(int fd)
{
    char texts[2][NI_MAXHOST];

    for (unsigned i = 0; i < 2; i++) {
        struct sockaddr_storage room;
        struct sockaddr *address = (struct sockaddr *)&room;
        socklen_t size = sizeof room;

        if ((i == 0 ? getsockname(fd, address, &size) : getpeername(fd, address, &size)) != 0 ||
            getnameinfo(address, size, texts[i], NI_MAXHOST, NULL, 0, NI_NUMERICHOST) != 0) {
            return false;
        }
    }
    return strcmp(texts[0], texts[1]) == 0 || strncmp(texts[1], "127.", 4) == 0;
}

static void try_gateway(struct remote *remote)
{
    struct remote_address *address = &remote->addresses[remote->at];
    const char *why;
    int fd = dial(address, &why);
    SSL *ssl = fd >= 0 ? SSL_new(remote->tls) : NULL;

    if (ssl != NULL && SSL_set_fd(ssl, fd) == 1 && SSL_set1_host(ssl, address->host) == 1 &&
        (!host_is_name(address->host) || SSL_set_tlsext_host_name(ssl, address->host) == 1) &&
        SSL_connect(ssl) == 1) {
        ip_socket_limit(fd, ANSWER_MS, ANSWER_MS);
        remote->ssl = ssl;
        remote->access.far = !is_on_this_host(fd);
        remote->connected_ms = clock_monotonic_ms();
        return;
    }
    move_on(remote, fd >= 0 ? tls_reason(ssl) : why);
    SSL_free(ssl);
    fd_close(&fd);
}

static void hang_up(struct remote *remote)
{
    int fd = SSL_get_fd(remote->ssl);

    SSL_free(remote->ssl);
    (void)close(fd);
    remote->ssl = NULL;
    remote->access.far = true;
    remote->access.client = record_new_tag(remote->record);
}

void remote_drop(struct remote *remote, const char *why)
{
    if (remote->ssl != NULL) {
        move_on(remote, why);
        hang_up(remote);
    }
}

void remote_return(struct remote *remote)
{
    if (remote->ssl != NULL && remote->at != remote->home &&
        clock_monotonic_ms() - remote->connected_ms >= AWAY_MS) {
        hang_up(remote);
        remote->at = remote->home;
    }
}

bool remote_send(struct remote *remote, struct line_call *call, const void *base, size_t size)
{
    bool first = tag_equal(call->client, remote->access.client);
    size_t sent;

    call->outcome = LINE_REFUSED;
    call->error = 0;
    for (unsigned i = 0; first && remote->ssl == NULL && i < remote->count; i++) {
        try_gateway(remote);
    }
    if (remote->ssl == NULL) {
        return false;
    }
    if (line_is_change(call->operation)) {
        call->outcome = LINE_UNKNOWN;
    }
    if (SSL_write_ex(remote->ssl, base, size, &sent) != 1) {
        remote_drop(remote, tls_reason(remote->ssl));
        return false;
    }
    return true;
}

size_t remote_receive(struct remote *remote, void *base, size_t room)
{
    size_t size = 0;

    if (SSL_read_ex(remote->ssl, base, room, &size) != 1) {
        remote_drop(remote, tls_reason(remote->ssl));
        return 0;
    }
    return size;
}

/* ---- opening ---- */

static bool is_loaded(int result, const char *option, const char *path)
{
    if (result != 1) {
        (void)fprintf(stderr, "quadhsm-history: %s %s: %s: give a file in PEM\n", option, path,
                      tls_reason(NULL));
    }
    return result == 1;
}

static bool load_files(SSL_CTX *tls, const struct access_options *options)
{
    const char *certificate = options->tls_certificate, *key = options->tls_key;

    SSL_CTX_set_verify(tls, SSL_VERIFY_PEER, NULL);
    return is_loaded(SSL_CTX_load_verify_file(tls, options->tls_ca), "--tls-ca", options->tls_ca) &&
           (certificate == NULL ||
            (is_loaded(SSL_CTX_use_certificate_chain_file(tls, certificate), "--tls-certificate",
                       certificate) &&
             is_loaded(SSL_CTX_use_PrivateKey_file(tls, key, SSL_FILETYPE_PEM), "--tls-key", key)));
}

QH_RESULT remote_open(struct remote *remote, const char *list, const struct access_options *options,
                      struct record *record, unsigned number)
{
    struct line_call call = {
        .operation = LINE_READ, .client = record_new_tag(record), .key = record_marker(record)};
    union access_object object;

    remote->record = record;
    remote->access.client = call.client;
    remote->tls = SSL_CTX_new(TLS_client_method());
    if (remote->tls == NULL || !remote_parse(list, remote) || !load_files(remote->tls, options)) {
        return QH_ESYSTEM;
    }
    remote->at = remote->home = number % remote->count;
    remote->access.methods->read(&remote->access, &call, &object);
    if (call.outcome != LINE_OK) {
        (void)fprintf(stderr,
                      "quadhsm-history: reading a key through the gateway: %s: check its address, "
                      "the authority and the credential\n",
                      call.outcome == LINE_ABSENT ? "it shows another partition" : remote->why);
        return QH_ESYSTEM;
    }
    remote->access.methods->forget(object);
    return QH_OK;
}

void remote_close(struct remote *remote)
{
    remote_drop(remote, "");
    SSL_CTX_free(remote->tls);
}

/* ---- answers of HTTP ---- */

#define NUMBER_MAX 999999999u

/* Remove @word, in any case, from the start of *text. */
static bool take_word(struct bytes *text, const char *word)
{
    size_t length = strlen(word);

    if (text->size < length || strncasecmp((const char *)text->base, word, length) != 0) {
        return false;
    }
    *text = (struct bytes){text->base + length, text->size - length};
    return true;
}

static bool take_line(struct bytes *rest, struct bytes *ret_line)
{
    const uint8_t *end = rest->size > 0 ? memmem(rest->base, rest->size, "\r\n", 2) : NULL;

    if (end == NULL) {
        return false;
    }
    *ret_line = (struct bytes){rest->base, (size_t)(end - rest->base)};
    *rest = (struct bytes){end + 2, rest->size - ret_line->size - 2};
    return true;
}

enum reply_state reply_read(struct bytes input, struct reply *ret_reply)
{
    struct reply reply = {0};
    struct bytes line;
    uint64_t status, size = 0;
    bool sized = false;

    if (!take_line(&input, &line)) {
        return REPLY_PARTIAL;
    }
    if (!take_word(&line, "HTTP/1.1 ") || !number_take(&line, NUMBER_MAX, &status)) {
        return REPLY_BAD;
    }
    reply.status = (unsigned)status;
    while (true) {
        if (!take_line(&input, &line)) {
            return REPLY_PARTIAL;
        }
        if (line.size == 0) {
            break;
        }
        if (take_word(&line, "Content-Length: ")) {
            sized = number_take(&line, NUMBER_MAX, &size) && line.size == 0;
        } else if (take_word(&line, "Connection: close")) {
            reply.last = true;
        }
    }
    if (!sized || input.size != size) {
        return sized && input.size < size ? REPLY_PARTIAL : REPLY_BAD;
    }
    reply.body = input;
    *ret_reply = reply;
    return REPLY_WHOLE;
}
