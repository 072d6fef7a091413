/* A client for one request without a body. See https.h. */
#include "cli/access/https.h"

#include <errno.h>
#include <netdb.h>
#include <openssl/err.h>
#include <openssl/http.h>
#include <openssl/ssl.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/socket.h>
#include <sys/time.h>

#include "base/clock.h"
#include "base/number.h"
#include "base/scoped.h"
#include "base/text.h"
#include "config.h"

/* ---- the answer ---- */

static bool take_line(struct bytes *rest, struct bytes *ret_line)
{
    const uint8_t *end = rest->size > 0 ? memchr(rest->base, '\n', rest->size) : NULL;
    size_t size;

    if (end == NULL) {
        return false;
    }
    size = (size_t)(end - rest->base);
    *ret_line = (struct bytes){rest->base, size > 0 && end[-1] == '\r' ? size - 1 : size};
    *rest = (struct bytes){end + 1, rest->size - size - 1};
    return true;
}

/* The request accepts no other transfer coding than chunks. Returns the status, or 0. */
static unsigned take_head(struct bytes *rest, bool *chunked)
{
    static const char coding[] = "transfer-encoding:";
    const size_t version_size = strlen("HTTP/1.1 ");
    struct bytes line;
    uint64_t status;

    if (!take_line(rest, &line) || !text_begins(line, "HTTP/1.") || line.size < version_size) {
        return 0;
    }
    line = (struct bytes){line.base + version_size, line.size - version_size};
    if (!number_take(&line, 999, &status)) {
        return 0;
    }
    while (take_line(rest, &line)) {
        if (line.size == 0) {
            return (unsigned)status;
        }
        if (line.size >= strlen(coding) &&
            strncasecmp((const char *)line.base, coding, strlen(coding)) == 0) {
            *chunked = true;
        }
    }
    return 0;
}

/* The last chunk is empty. */
static bool take_chunk(struct bytes *rest, struct bytes *ret_chunk)
{
    char digits[17] = "", *end;
    unsigned long long size;
    struct bytes line;

    if (!take_line(rest, &line)) {
        return false;
    }
    memcpy(digits, line.base, number_min(line.size, sizeof digits - 1));
    size = strtoull(digits, &end, 16);
    if (end == digits || size > rest->size) {
        return false;
    }
    *ret_chunk = (struct bytes){rest->base, size};
    *rest = (struct bytes){rest->base + size, rest->size - size};
    return size == 0 || (take_line(rest, &line) && line.size == 0);
}

unsigned https_unpack(struct buffer *answer)
{
    struct bytes rest = buffer_bytes(*answer), part;
    bool chunked = false;
    unsigned status = take_head(&rest, &chunked);

    answer->size = 0;
    do {
        part = rest;
        if (status == 0 || (chunked && !take_chunk(&rest, &part))) {
            return 0;
        }
        memmove(answer->base + answer->size, part.base, part.size);
        answer->size += part.size;
    } while (chunked && part.size > 0);
    return status;
}

/* ---- the connection ---- */

struct url {
    char *host, *port, *path; /* An IPv6 address has brackets, and the path has the query. */
    char name[256];           /* the host without brackets */
    int secure;
};

struct exchange {
    const char *method;
    const struct https_request *request;
    struct url server, proxy;
    BIO *socket;
    SSL_CTX *context;
    SSL *tls;
    char *detail;
};

__attribute__((format(printf, 2, 3))) static enum qh_err refuse(struct exchange *exchange,
                                                                const char *format, ...)
{
    TEXT_FORMAT(exchange->detail, HTTPS_DETAIL_ROOM, format);
    return QH_EREFUSED;
}

/* A blank or a line end would let a URL or a token add to the request. */
static bool is_one_word(struct bytes text)
{
    for (size_t i = 0; i < text.size; i++) {
        if (text.base[i] <= ' ' || text.base[i] > '~') {
            return false;
        }
    }
    return true;
}

static bool read_url(const char *text, struct url *url)
{
    if (!is_one_word(text_bytes(text)) ||
        OSSL_HTTP_parse_url(text, &url->secure, NULL, &url->host, &url->port, NULL, &url->path,
                            NULL, NULL) != 1) {
        *url = (struct url){.host = NULL}; /* OpenSSL has freed the parts. */
        return false;
    }
    text = url->host + strspn(url->host, "[");
    return text_append(url->name, sizeof url->name, "%.*s", (int)strcspn(text, "]"), text) &&
           url->name[0] != '\0';
}

static void close_url(struct url *url)
{
    OPENSSL_free(url->host);
    OPENSSL_free(url->port);
    OPENSSL_free(url->path);
}

static void close_exchange(struct exchange *exchange)
{
    SSL_free(exchange->tls);
    SSL_CTX_free(exchange->context);
    BIO_free(exchange->socket);
    close_url(&exchange->server);
    close_url(&exchange->proxy);
    ERR_clear_error();
}

/* The time-out for sending also limits connect(). Returns 0 or a value of errno. */
static int try_address(struct exchange *exchange, const struct addrinfo *address)
{
    const struct timeval limit = {.tv_sec = exchange->request->timeout_s};
    int fd = socket(address->ai_family, SOCK_STREAM, 0), error;

    if (fd < 0) {
        return errno;
    }
    if (setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof limit) == 0 &&
        setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof limit) == 0 &&
        connect(fd, address->ai_addr, address->ai_addrlen) == 0) {
        exchange->socket = BIO_new_socket(fd, BIO_CLOSE);
    }
    if (exchange->socket != NULL) {
        return 0;
    }
    error = errno == EINPROGRESS ? ETIMEDOUT : errno;
    (void)BIO_closesocket(fd);
    return error;
}

static QH_RESULT dial(struct exchange *exchange, const struct url *url)
{
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM};
    struct addrinfo *list;
    int error = getaddrinfo(url->name, url->port, &hints, &list);

    if (error != 0) {
        return refuse(exchange, "%s cannot be resolved: %s", url->name, gai_strerror(error));
    }
    for (const struct addrinfo *at = list; at != NULL && exchange->socket == NULL;
         at = at->ai_next) {
        error = try_address(exchange, at);
    }
    freeaddrinfo(list);
    return exchange->socket != NULL ? QH_OK
                                    : refuse(exchange, "%s:%s cannot be reached: %s", url->host,
                                             url->port, strerror(error));
}

static QH_RESULT open_socket(struct exchange *exchange)
{
    const struct url *server = &exchange->server;
    const char *proxy = OSSL_HTTP_adapt_proxy(NULL, NULL, server->name, 1);
    enum qh_err err;

    if (proxy == NULL) {
        return dial(exchange, server);
    }
    if (!read_url(proxy, &exchange->proxy) || exchange->proxy.secure) {
        return refuse(exchange, "https_proxy is not understood: set it to http://HOST:PORT");
    }
    err = dial(exchange, &exchange->proxy);
    if (err == QH_OK &&
        OSSL_HTTP_proxy_connect(exchange->socket, server->host, server->port, NULL, NULL,
                                (int)exchange->request->timeout_s, NULL, NULL) != 1) {
        err = refuse(exchange, "the proxy %s makes no connection: check https_proxy and no_proxy",
                     exchange->proxy.host);
    }
    return err;
}

/* A private OpenSSL knows only the paths of the system that built it. Returns 1 on success. */
static int load_system_authorities(SSL_CTX *context)
{
    static const char *const bundles[] = {
        "/etc/ssl/certs/ca-certificates.crt",                /* Debian, Ubuntu */
        "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem", /* Red Hat, Fedora */
        "/etc/ssl/ca-bundle.pem",                            /* SUSE */
    };
    bool search = PRIVATE_OPENSSL && getenv(X509_get_default_cert_file_env()) == NULL &&
                  getenv(X509_get_default_cert_dir_env()) == NULL;

    for (size_t i = 0; search && i < sizeof bundles / sizeof bundles[0]; i++) {
        if (SSL_CTX_load_verify_file(context, bundles[i]) == 1) {
            return 1;
        }
        ERR_clear_error();
    }
    return SSL_CTX_set_default_verify_paths(context);
}

static QH_RESULT prepare_tls(struct exchange *exchange)
{
    const char *ca_file = exchange->request->ca_file;
    char *name = exchange->server.name;
    SSL_CTX *context = exchange->context = SSL_CTX_new(TLS_client_method());

    if (context == NULL || SSL_CTX_set_min_proto_version(context, TLS1_2_VERSION) != 1) {
        return QH_ENOMEM;
    }
    if ((ca_file != NULL ? SSL_CTX_load_verify_file(context, ca_file)
                         : load_system_authorities(context)) != 1) {
        return refuse(exchange, "the authorities cannot be read: give --ca-file a file in PEM");
    }
    SSL_CTX_set_verify(context, SSL_VERIFY_PEER, NULL);
    (void)SSL_CTX_set_options(context, SSL_OP_IGNORE_UNEXPECTED_EOF);
    /* The authority of a Kubernetes cluster need not be a root. */
    (void)X509_VERIFY_PARAM_set_flags(SSL_CTX_get0_param(context), X509_V_FLAG_PARTIAL_CHAIN);
    exchange->tls = SSL_new(context);
    if (exchange->tls == NULL) {
        return QH_ENOMEM;
    }
    if (X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(exchange->tls), name) == 1) {
        return QH_OK;
    }
    return SSL_set1_host(exchange->tls, name) == 1 &&
                   SSL_set_tlsext_host_name(exchange->tls, name) == 1
               ? QH_OK
               : QH_ENOMEM;
}

static QH_RESULT shake_hands(struct exchange *exchange)
{
    long flaw;

    if (BIO_up_ref(exchange->socket) != 1) {
        return QH_ENOMEM;
    }
    SSL_set_bio(exchange->tls, exchange->socket, exchange->socket);
    ERR_clear_error();
    if (SSL_connect(exchange->tls) == 1) {
        return QH_OK;
    }
    flaw = SSL_get_verify_result(exchange->tls);
    if (flaw == X509_V_OK) {
        return refuse(exchange, "the server has not completed a TLS handshake: check the URL");
    }
    return refuse(exchange,
                  "the server's certificate is refused: %s; check the URL, or give its authority "
                  "with --ca-file",
                  X509_verify_cert_error_string(flaw));
}

static QH_RESULT send_request(struct exchange *exchange)
{
    const struct url *url = &exchange->server;
    struct bytes token = exchange->request->token;
    bool usual_port = strcmp(url->port, OSSL_HTTPS_PORT) == 0;
    char head[2048] = "";

    if (!text_append(head, sizeof head,
                     "%s %s HTTP/1.1\r\nHost: %s%s%s\r\nUser-Agent: quadhsm\r\nAccept: */*\r\n"
                     "Accept-Encoding: identity\r\nConnection: close%s",
                     exchange->method, url->path, url->host, usual_port ? "" : ":",
                     usual_port ? "" : url->port,
                     token.size > 0 ? "\r\nAuthorization: Bearer " : "")) {
        return refuse(exchange, "the request would have more than %zu bytes: give a shorter URL",
                      sizeof head);
    }
    if (SSL_write(exchange->tls, head, (int)strlen(head)) <= 0 ||
        (token.size > 0 && SSL_write(exchange->tls, token.base, (int)token.size) <= 0) ||
        SSL_write(exchange->tls, "\r\n\r\n", 4) <= 0) {
        return refuse(exchange, "the server has closed the connection: try again");
    }
    return QH_OK;
}

/* Read until the server closes the connection. */
static QH_RESULT receive(struct exchange *exchange, struct buffer *answer)
{
    uint64_t end_ms = clock_monotonic_ms() + exchange->request->timeout_s * UINT64_C(1000);
    size_t size = 0, more;

    if (buffer_new(HTTPS_ANSWER_SIZE_MAX + 1, answer) != QH_OK) {
        return QH_ENOMEM;
    }
    while (SSL_read_ex(exchange->tls, answer->base + size, answer->size - size, &more) == 1) {
        size += more;
        if (size > HTTPS_ANSWER_SIZE_MAX) {
            return refuse(exchange, "the answer has more than %u bytes: check the URL",
                          HTTPS_ANSWER_SIZE_MAX);
        }
        if (clock_monotonic_ms() > end_ms) {
            return refuse(exchange, "the answer takes more than %u seconds: try again",
                          exchange->request->timeout_s);
        }
    }
    answer->size = size;
    return size > 0 ? QH_OK : refuse(exchange, "the server has not answered: try again");
}

QH_RESULT https_call(const char *method, const struct https_request *request, unsigned *ret_status,
                     struct buffer *ret_body, char ret_detail[HTTPS_DETAIL_ROOM])
{
    SCOPED(close_exchange)
    struct exchange exchange = {.method = method, .request = request, .detail = ret_detail};
    SCOPED(buffer_free) struct buffer answer = {NULL, 0};
    enum qh_err err;

    ret_detail[0] = '\0';
    if (!read_url(request->url, &exchange.server) || !exchange.server.secure) {
        return refuse(&exchange,
                      "keys are fetched only from https://: give such a URL with --from");
    }
    if (!is_one_word(request->token)) {
        return refuse(&exchange, "the token is not one word of ASCII: check --token-file");
    }
    err = prepare_tls(&exchange);
    if (err == QH_OK) {
        err = open_socket(&exchange);
    }
    if (err == QH_OK) {
        err = shake_hands(&exchange);
    }
    if (err == QH_OK) {
        err = send_request(&exchange);
    }
    if (err == QH_OK) {
        err = receive(&exchange, &answer);
    }
    if (err != QH_OK) {
        return err;
    }
    *ret_status = https_unpack(&answer);
    return *ret_status != 0
               ? buffer_copy(buffer_bytes(answer), ret_body)
               : refuse(&exchange, "the answer is not HTTP, or is cut off: check the URL");
}

QH_RESULT https_get(const struct https_request *request, struct buffer *ret_body,
                    char ret_detail[HTTPS_DETAIL_ROOM])
{
    unsigned status = 0;
    enum qh_err err = https_call("GET", request, &status, ret_body, ret_detail);

    if (err != QH_OK || status == 200) {
        return err;
    }
    buffer_free(ret_body);
    (void)snprintf(ret_detail, HTTPS_DETAIL_ROOM, "the server answers with the status %u: %s",
                   status,
                   status / 100 == 3                ? "give the keys' final address with --from"
                   : status == 401 || status == 403 ? "give --from, and a valid --token-file"
                                                    : "check the URL, or try again");
    return QH_EREFUSED;
}
