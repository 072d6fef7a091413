/* Sends one HTTPS request again and again over many connections, and prints the rate of answers.
 *
 *   qh-https-load ADDRESS PORT CONNECTIONS SECONDS REQUEST-FILE
 *
 * It is one thread, so that it leaves the processors to the server. It does not check the server's
 * certificate. It fails at the first answer whose status is not 200. */
#include <http_parser.h>
#include <openssl/ssl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/epoll.h>

#include "base/clock.h"
#include "base/os/file.h"

#define CONNECTIONS_MAX 4096u
#define EVENTS_MAX 64
#define WAIT_MS 30000
#define WARM_NS UINT64_C(1000000000)

static struct link {
    SSL *tls;
    http_parser parser;
    bool answered;
} links[CONNECTIONS_MAX];
static struct buffer request;

static void require(bool condition, const char *what)
{
    if (!condition) {
        (void)fprintf(stderr, "qh-https-load: %s\n", what);
        exit(1);
    }
}

static int on_answer(http_parser *parser)
{
    require(parser->status_code == 200, http_status_str((enum http_status)parser->status_code));
    ((struct link *)parser->data)->answered = true;
    return 0;
}

static void send_request(struct link *link)
{
    link->answered = false;
    require(SSL_write(link->tls, request.base, (int)request.size) > 0, "cannot send");
}

static void open_link(struct link *link, SSL_CTX *context, char **argv, int poller)
{
    struct epoll_event event = {.events = EPOLLIN, .data.ptr = link};
    BIO *socket = BIO_new_connect(argv[1]);

    link->tls = SSL_new(context);
    require(socket != NULL && link->tls != NULL, "out of memory");
    (void)BIO_set_conn_port(socket, argv[2]);
    (void)BIO_set_conn_mode(socket, BIO_SOCK_NODELAY);
    SSL_set_bio(link->tls, socket, socket);
    require(SSL_connect(link->tls) == 1, "cannot connect");
    (void)SSL_clear_mode(link->tls, SSL_MODE_AUTO_RETRY);
    http_parser_init(&link->parser, HTTP_RESPONSE);
    link->parser.data = link;
    require(epoll_ctl(poller, EPOLL_CTL_ADD, (int)BIO_get_fd(socket, NULL), &event) == 0, "epoll");
}

static void receive(struct link *link)
{
    static const http_parser_settings settings = {.on_message_complete = on_answer};
    char piece[16384];

    do {
        int size = SSL_read(link->tls, piece, sizeof piece);

        require(size > 0 ? http_parser_execute(&link->parser, &settings, piece, (size_t)size) ==
                               (size_t)size
                         : SSL_get_error(link->tls, size) == SSL_ERROR_WANT_READ,
                "the connection has ended, or the answer is not HTTP");
    } while (SSL_has_pending(link->tls) == 1);
}

/* Returns the answers per second. */
static double run(int poller, uint64_t duration_ns)
{
    uint64_t start_ns = clock_monotonic_ns(), answers = 0;

    while (clock_monotonic_ns() - start_ns < duration_ns) {
        struct epoll_event events[EVENTS_MAX];
        int count = epoll_wait(poller, events, EVENTS_MAX, WAIT_MS);

        require(count > 0, "no answer");
        for (int i = 0; i < count; i++) {
            struct link *link = events[i].data.ptr;

            receive(link);
            if (link->answered) {
                answers++;
                send_request(link);
            }
        }
    }
    return (double)answers * 1e9 / (double)(clock_monotonic_ns() - start_ns);
}

int main(int argc, char **argv)
{
    SSL_CTX *context = SSL_CTX_new(TLS_client_method());
    int poller = epoll_create1(EPOLL_CLOEXEC);
    unsigned long count;

    require(argc == 6, "give ADDRESS PORT CONNECTIONS SECONDS REQUEST-FILE");
    count = strtoul(argv[3], NULL, 10);
    require(count >= 1 && count <= CONNECTIONS_MAX, "give 1 to 4096 connections");
    require(file_read(argv[5], 1u << 20, &request) == QH_OK, "cannot read the request");
    require(context != NULL && poller >= 0, "out of memory");
    (void)SSL_CTX_set_read_ahead(context, 1);
    for (unsigned long i = 0; i < count; i++) {
        open_link(&links[i], context, argv, poller);
        send_request(&links[i]);
    }
    (void)run(poller, WARM_NS);
    (void)printf("%.0f\n", run(poller, strtoul(argv[4], NULL, 10) * UINT64_C(1000000000)));
    return 0;
}
