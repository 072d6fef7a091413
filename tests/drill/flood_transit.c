/* Lets the callers of qh-flood sign through Transit, each on its own connection. They do not check
 * the gateway's certificate, and ignore its advice on when to return. */
#include <http_parser.h>
#include <openssl/ssl.h>
#include <stdlib.h>
#include <string.h>

#include "tests/drill/flood.h"
#include "tests/lib/driver.h"

#define HEAD " HTTP/1.1\r\nHost: %s\r\nX-Vault-Token: %s\r\n"
#define BODY "{\"input\":\"Zmxvb2Q=\"}"

struct link {
    BIO *tls; /* NULL: not connected */
    bool answered, reusable;
};

static SSL_CTX *context;
static const char *gateway, *login_request, *sign_request;

static void open_transit(const struct flood_options *options)
{
    context = SSL_CTX_new(TLS_client_method());
    flood_require(context != NULL, "out of memory");
    (void)SSL_CTX_set_read_ahead(context, 1);
    gateway = options->gateway;
    login_request =
        driver_format("GET /v1/auth/token/lookup-self" HEAD "\r\n", gateway, options->secret);
    sign_request = driver_format("POST /v1/transit/sign/%s" HEAD "Content-Length: %zu\r\n\r\n" BODY,
                                 options->key, gateway, options->secret, strlen(BODY));
}

static int on_answer(http_parser *parser)
{
    struct link *link = parser->data;

    link->answered = true;
    link->reusable = http_should_keep_alive(parser) != 0;
    return 0;
}

static bool ask(struct link *link, const char *request)
{
    static const http_parser_settings settings = {.on_message_complete = on_answer};
    http_parser parser = {.data = link};
    bool working;

    if (link->tls == NULL) {
        link->tls = BIO_new_ssl_connect(context);
        flood_require(link->tls != NULL, "out of memory");
        (void)BIO_ctrl(link->tls, BIO_C_SET_CONNECT, 0, (void *)(uintptr_t)gateway);
        (void)BIO_set_conn_mode(link->tls, BIO_SOCK_NODELAY);
    }
    http_parser_init(&parser, HTTP_RESPONSE);
    link->answered = link->reusable = false;
    working = BIO_puts(link->tls, request) > 0;
    while (working && !link->answered) {
        char piece[4096];
        int size = BIO_read(link->tls, piece, sizeof piece);

        working = size > 0 &&
                  http_parser_execute(&parser, &settings, piece, (size_t)size) == (size_t)size;
    }
    if (!link->reusable) {
        BIO_free_all(link->tls);
        link->tls = NULL;
    }
    return link->answered && parser.status_code == HTTP_STATUS_OK;
}

/* The handshake is made now, so that it takes no processor time from the measurement. */
static void *new_caller(void)
{
    struct link *link = calloc(1, sizeof *link);

    flood_require(link != NULL && ask(link, login_request), "cannot log in at the gateway");
    return link;
}

/* The gateway closes idle connections, so a request without an answer is repeated on a new one. */
static bool sign(void *caller)
{
    struct link *link = caller;

    return ask(link, sign_request) || (!link->answered && ask(link, sign_request));
}

const struct flood_target flood_transit = {open_transit, new_caller, sign};
