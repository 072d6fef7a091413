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
#include "cli/access/web_proxy.h"
#include "config.h"

/* ---- the answer ---- */

struct reader {
    struct bytes rest;
    bool needs_more; /* The bytes have ended where more could follow. */
};

struct head {
    unsigned status;
    bool chunked; /* The request accepts no other transfer coding. */
    bool has_length, has_bad_length;
    uint64_t length;
};

static bool take_bytes(struct reader *reader, uint64_t size, struct bytes *ret_bytes)
{
    struct bytes rest = reader->rest;

    if (size > rest.size) {
        reader->needs_more = true;
        return false;
    }
    *ret_bytes = (struct bytes){rest.base, size};
    reader->rest = (struct bytes){rest.base + size, rest.size - size};
    return true;
}

static bool take_line(struct reader *reader, struct bytes *ret_line)
{
    struct bytes rest = reader->rest;
    const uint8_t *end = rest.size > 0 ? memchr(rest.base, '\n', rest.size) : NULL;

    if (!take_bytes(reader, (end != NULL ? (size_t)(end - rest.base) : rest.size) + 1, ret_line)) {
        return false;
    }
    ret_line->size -= ret_line->size > 1 && ret_line->base[ret_line->size - 2] == '\r' ? 2 : 1;
    return true;
}

/* Remove @prefix, in any case, from the start of *text, with the blanks that follow it. */
static bool take_word(struct bytes *text, const char *prefix)
{
    size_t size = strlen(prefix);

    if (text->size < size || strncasecmp((const char *)text->base, prefix, size) != 0) {
        return false;
    }
    while (size < text->size && (text->base[size] == ' ' || text->base[size] == '\t')) {
        size++;
    }
    *text = (struct bytes){text->base + size, text->size - size};
    return true;
}

/* A length may be repeated, also in a list (RFC 9110, section 8.6). */
static bool read_length(struct bytes value, struct head *head)
{
    do {
        uint64_t length;

        if (!number_take(&value, UINT64_MAX, &length) ||
            (head->has_length && length != head->length)) {
            return false;
        }
        head->has_length = true;
        head->length = length;
        (void)take_word(&value, "");
    } while (take_word(&value, ","));
    return value.size == 0;
}

static bool take_head(struct reader *reader, struct head *head)
{
    struct bytes line;
    uint64_t minor, status;

    if (!take_line(reader, &line) || !take_word(&line, "HTTP/1.") ||
        !number_take(&line, 9, &minor) || !take_word(&line, " ") ||
        !number_take(&line, 999, &status) || status < 100) {
        return false;
    }
    *head = (struct head){.status = (unsigned)status};
    while (take_line(reader, &line)) {
        if (line.size == 0) {
            return true;
        }
        if (take_word(&line, "Transfer-Encoding:")) {
            head->chunked = true;
        } else if (take_word(&line, "Content-Length:") && !read_length(line, head)) {
            head->has_bad_length = true;
        }
    }
    return false;
}

/* Skip the interim answers. No HTTP follows the status 101, so that one is final. */
static bool take_final_head(struct reader *reader, struct head *head)
{
    while (take_head(reader, head)) {
        if (head->status >= 200 || head->status == 101) {
            return true;
        }
    }
    return false;
}

/* The last chunk is empty. Its trailers are not awaited. */
static bool take_chunk(struct reader *reader, struct bytes *ret_chunk)
{
    struct bytes line;
    uint64_t size = 0;
    size_t at = 0;

    if (!take_line(reader, &line)) {
        return false;
    }
    for (; at < line.size && number_hex_digit(line.base[at]) >= 0 && size <= UINT32_MAX; at++) {
        size = size * 16 + (unsigned)number_hex_digit(line.base[at]);
    }
    line = (struct bytes){line.base + at, line.size - at};
    (void)take_word(&line, "");
    if (at == 0 || (line.size > 0 && line.base[0] != ';') || !take_bytes(reader, size, ret_chunk)) {
        return false;
    }
    return size == 0 || (take_line(reader, &line) && line.size == 0);
}

/* Take a chunk, or the whole body as section 6.3 of RFC 9112 delimits it. */
static bool take_part(struct reader *reader, const struct head *head, struct bytes *ret_part)
{
    if (head->status == 101 || head->status == 204 || head->status == 304) {
        return take_bytes(reader, 0, ret_part);
    }
    if (head->chunked) {
        return take_chunk(reader, ret_part);
    }
    if (head->has_length || head->has_bad_length) {
        return !head->has_bad_length && take_bytes(reader, head->length, ret_part);
    }
    reader->needs_more = true;
    return take_bytes(reader, reader->rest.size, ret_part);
}

/* Append the body to @body, unless that is NULL. Returns the status, or 0. */
static unsigned take_answer(struct reader *reader, struct buffer *body)
{
    struct bytes part = {NULL, 0};
    struct head head;

    if (!take_final_head(reader, &head)) {
        return 0;
    }
    do {
        if (!take_part(reader, &head, &part)) {
            return 0;
        }
        if (body != NULL) {
            memmove(body->base + body->size, part.base, part.size);
            body->size += part.size;
        }
    } while (head.chunked && part.size > 0);
    return head.status;
}

bool https_needs_more(struct bytes answer)
{
    struct reader reader = {.rest = answer};

    (void)take_answer(&reader, NULL);
    return reader.needs_more;
}

unsigned https_unpack(struct buffer *answer)
{
    struct reader reader = {.rest = buffer_bytes(*answer)};

    answer->size = 0;
    return take_answer(&reader, answer);
}

/* ---- the connection ---- */

struct url {
    char *host, *port; /* An IPv6 address has brackets. */
    const char *path;  /* borrowed; with the query and the fragment, and possibly empty */
    char name[256];    /* the host without brackets */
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

/* OpenSSL gets no path, because it would take the text after an "@" in it for the host. */
static bool read_url(const char *text, struct url *url)
{
    const char *slashes = strstr(text, "://"), *path = slashes != NULL ? slashes + 3 : text;
    char origin[512] = "";

    path += strcspn(path, "/?#");
    if (!is_one_word(text_bytes(text)) ||
        !text_append(origin, sizeof origin, "%.*s", (int)(path - text), text) ||
        OSSL_HTTP_parse_url(origin, &url->secure, NULL, &url->host, &url->port, NULL, NULL, NULL,
                            NULL) != 1) {
        *url = (struct url){.host = NULL}; /* OpenSSL has freed the parts. */
        return false;
    }
    url->path = path;
    text = url->host + strspn(url->host, "[");
    return text_append(url->name, sizeof url->name, "%.*s", (int)strcspn(text, "]"), text) &&
           url->name[0] != '\0';
}

static void close_url(struct url *url)
{
    OPENSSL_free(url->host);
    OPENSSL_free(url->port);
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

static uint64_t deadline_ms(const struct exchange *exchange)
{
    return clock_monotonic_ms() + exchange->request->timeout_s * UINT64_C(1000);
}

/* Ask the proxy for a tunnel, and return its status, or 0. OpenSSL's function for this does not
 * tell the status. Single bytes are read, because whatever follows the head belongs to TLS. */
static unsigned ask_proxy(struct exchange *exchange)
{
    const struct url *url = &exchange->server;
    const uint64_t end_ms = deadline_ms(exchange);
    char text[HTTPS_PROXY_HEAD_SIZE_MAX] = "";

    if (!text_append(text, sizeof text,
                     "CONNECT %s:%s HTTP/1.1\r\nHost: %s:%s\r\nUser-Agent: quadhsm\r\n\r\n",
                     url->host, url->port, url->host, url->port) ||
        BIO_puts(exchange->socket, text) != (int)strlen(text)) {
        return 0;
    }
    for (size_t size = 0; size < sizeof text && clock_monotonic_ms() <= end_ms; size++) {
        struct reader reader = {.rest = {(const uint8_t *)text, size + 1}};
        struct head head;

        if (BIO_read(exchange->socket, text + size, 1) != 1) {
            break;
        }
        if (text[size] != '\n') {
            continue;
        }
        if (take_final_head(&reader, &head)) {
            return head.status;
        }
        if (!reader.needs_more) {
            break;
        }
    }
    return 0;
}

static QH_RESULT open_tunnel(struct exchange *exchange, const struct web_proxy *proxy)
{
    const char *host = exchange->proxy.host;
    unsigned status = ask_proxy(exchange);

    if (status / 100 == 2) {
        return QH_OK;
    }
    if (status == 0) {
        return refuse(exchange, "the proxy %s makes no connection: check %s and no_proxy", host,
                      proxy->variable);
    }
    if (status == 407 || (status / 100 == 4 && proxy->has_login)) {
        return refuse(exchange,
                      "the proxy %s answers with the status %u%s, and quadhsm %s password in %s: "
                      "let the proxy admit this machine without a login, or add the server to "
                      "no_proxy",
                      host, status, status == 407 ? " (login required)" : "",
                      proxy->has_login ? "has not sent the user and" : "would send no",
                      proxy->variable);
    }
    return refuse(exchange,
                  "the proxy %s answers with the status %u, and makes no connection: check %s and "
                  "no_proxy",
                  host, status, proxy->variable);
}

static QH_RESULT open_socket(struct exchange *exchange)
{
    struct web_proxy proxy;
    enum qh_err err;

    if (!web_proxy_choose(exchange->server.name, &proxy)) {
        return dial(exchange, &exchange->server);
    }
    if (proxy.address == NULL || !read_url(proxy.address, &exchange->proxy) ||
        exchange->proxy.secure) {
        return refuse(exchange, "%s is not understood: set it to http://HOST:PORT", proxy.variable);
    }
    err = dial(exchange, &exchange->proxy);
    return err == QH_OK ? open_tunnel(exchange, &proxy) : err;
}

const char *https_unsent_login(const char *url)
{
    SCOPED(close_url) struct url server = {.host = NULL};
    struct web_proxy proxy;

    return read_url(url, &server) && web_proxy_choose(server.name, &proxy) && proxy.has_login
               ? proxy.variable
               : NULL;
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
    char name[sizeof exchange->server.name];
    size_t length = strlen(exchange->server.name);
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
    /* Only the resolver gets the final dot of a name (RFC 6066, section 3). */
    length -= length > 1 && exchange->server.name[length - 1] == '.';
    (void)snprintf(name, sizeof name, "%.*s", (int)length, exchange->server.name);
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
                     "%s %s%.*s HTTP/1.1\r\nHost: %s%s%s\r\nUser-Agent: quadhsm\r\nAccept: */*\r\n"
                     "Accept-Encoding: identity\r\nConnection: close%s",
                     exchange->method, url->path[0] == '/' ? "" : "/", (int)strcspn(url->path, "#"),
                     url->path, url->host, usual_port ? "" : ":", usual_port ? "" : url->port,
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

/* Read until the answer is whole, or the server closes the connection. */
static QH_RESULT receive(struct exchange *exchange, struct buffer *answer)
{
    const uint64_t end_ms = deadline_ms(exchange);
    size_t size = 0, more;

    if (buffer_new(HTTPS_ANSWER_SIZE_MAX + 1, answer) != QH_OK) {
        return QH_ENOMEM;
    }
    while (https_needs_more((struct bytes){answer->base, size}) &&
           SSL_read_ex(exchange->tls, answer->base + size, answer->size - size, &more) == 1) {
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
