/* Sends one KMIP request again and again over many connections, and prints the rate of responses.
 *
 *   qh-kmip-load ADDRESS PORT CONNECTIONS SECONDS REQUEST-FILE PEM-FILE [FIRST COUNT]
 *
 * PEM-FILE has the client's certificate and key. The text "########" in the request becomes a
 * number, which runs through COUNT numbers from FIRST and then starts again. With 0 SECONDS, each
 * number is sent once. The program is one thread, so that it leaves the processors to the server.
 * It does not check the server's certificate. It fails at the first response without a Unique
 * Identifier, which a failure and an empty Locate lack. */
#include <openssl/ssl.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/os/file.h"

#define CONNECTIONS_MAX 256u
#define MESSAGE_SIZE_MAX 4096u
#define WAIT_MS 60000
#define STRIDE 7919u /* a prime, so that the numbers are spread and each comes once */

static SSL *links[CONNECTIONS_MAX];
static struct pollfd polls[CONNECTIONS_MAX];
static struct buffer request;
static uint64_t first, count = 1, sent;

static void require(bool condition, const char *what)
{
    if (!condition) {
        (void)fprintf(stderr, "qh-kmip-load: %s\n", what);
        exit(1);
    }
}

static void connect_link(SSL_CTX *context, char *address, char *port, unsigned index)
{
    BIO *socket = BIO_new(BIO_s_connect());

    links[index] = SSL_new(context);
    require(socket != NULL && links[index] != NULL, "no memory");
    (void)BIO_set_conn_hostname(socket, address);
    (void)BIO_set_conn_port(socket, port);
    (void)BIO_set_conn_mode(socket, BIO_SOCK_NODELAY);
    SSL_set_bio(links[index], socket, socket);
    require(SSL_connect(links[index]) == 1, "cannot connect");
    polls[index] = (struct pollfd){.fd = SSL_get_fd(links[index]), .events = POLLIN};
}

static void send_request(SSL *tls)
{
    uint8_t message[MESSAGE_SIZE_MAX], *mark;
    char number[24];

    memcpy(message, request.base, request.size);
    if ((mark = memmem(message, request.size, "########", 8)) != NULL) {
        (void)snprintf(number, sizeof number, "%08u", (unsigned)(first + sent * STRIDE % count));
        memcpy(mark, number, 8);
    }
    sent++;
    require(SSL_write(tls, message, (int)request.size) > 0, "the connection has ended");
}

static void receive_response(SSL *tls)
{
    uint8_t message[MESSAGE_SIZE_MAX];
    size_t size = 0;

    while (size < 8 || size < 8u + message[6] * 256u + message[7]) {
        int more = SSL_read(tls, message + size, (int)(sizeof message - size));

        require(more > 0, "the connection has ended");
        size += (size_t)more;
    }
    require(memmem(message, size, "\x42\x00\x94\x07", 4) != NULL, "a request has failed");
}

int main(int argc, char **argv)
{
    SSL_CTX *context = SSL_CTX_new(TLS_client_method());
    uint64_t connections, begin_ns, end_ns, received = 0;

    require(argc == 7 || argc == 9, "wrong arguments; see the top of kmip_load.c");
    connections = strtoul(argv[3], NULL, 10);
    first = argc == 9 ? strtoul(argv[7], NULL, 10) : 0;
    count = argc == 9 ? strtoul(argv[8], NULL, 10) : 1;
    require(connections >= 1 && connections <= CONNECTIONS_MAX && count > 0, "a number is wrong");
    require(file_read(argv[5], MESSAGE_SIZE_MAX, &request) == QH_OK, "cannot read the request");
    require(context != NULL && SSL_CTX_use_certificate_chain_file(context, argv[6]) == 1 &&
                SSL_CTX_use_PrivateKey_file(context, argv[6], SSL_FILETYPE_PEM) == 1,
            "cannot read the certificate and the key");
    for (unsigned i = 0; i < connections; i++) {
        connect_link(context, argv[1], argv[2], i);
    }
    begin_ns = clock_monotonic_ns();
    end_ns = begin_ns + (uint64_t)(strtod(argv[4], NULL) * 1e9);
    for (unsigned i = 0; i < connections && (end_ns > begin_ns || sent < count); i++) {
        send_request(links[i]);
    }
    while (received < sent) {
        require(poll(polls, connections, WAIT_MS) > 0, "the server does not answer");
        for (unsigned i = 0; i < connections; i++) {
            if (polls[i].revents != 0) {
                receive_response(links[i]);
                received++;
                if (end_ns > begin_ns ? clock_monotonic_ns() < end_ns : sent < count) {
                    send_request(links[i]);
                }
            }
        }
    }
    (void)printf("%.0f\n", (double)received * 1e9 / (double)(clock_monotonic_ns() - begin_ns));
    return 0;
}
