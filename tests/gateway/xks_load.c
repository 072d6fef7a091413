/* Sends signed requests of XKS at a fixed rate, and prints the failed ones and the slowest one.
 *
 *   qh-xks-load ADDRESS PORT RATE ACCESS-KEY-FILE PHASES (PATH BODY EXPECTED)...
 *
 * The requests take turns. One fails unless its answer has the status 200 and contains EXPECTED.
 * The loop is open: a request's time counts from its planned start, also if it has to wait for a
 * connection. Each line of the FIFO PHASES ends a phase and names the next one, and the end of the
 * FIFO ends the run. The program is one thread, and does not check the server's certificate. */
#include <http_parser.h>
#include <openssl/hmac.h>
#include <openssl/ssl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <time.h>

#include "base/clock.h"
#include "base/os/file.h"

#define LINKS 512u
#define KINDS_MAX 4u
#define TEXT_ROOM 2048u
#define NAME_ROOM 128u
#define EVENTS_MAX 64
#define HASH_SIZE 32u
#define GOAL_MS 150.0
#define STALL_NS UINT64_C(30000000000)
#define FAILURES_SHOWN 10u
#define SCOPE "eu-west-1/kms-xks-proxy/aws4_request"

static struct kind {
    const char *path, *body, *expected;
    char request[TEXT_ROOM];
    time_t signed_at;
} kinds[KINDS_MAX];

static struct link {
    SSL *tls;
    http_parser parser;
    const struct kind *kind;
    uint64_t planned_ns;
    char answer[TEXT_ROOM];
    size_t answer_size;
} links[LINKS];

struct tally {
    uint64_t requests, failed, late;
    double slowest_ms;
    double pause_ms; /* the longest time for which this program did not run */
};

/* The free connections form a queue, so that none is idle for long. */
static struct link *free_links[LINKS];
static uint64_t taken, given;
static struct tally phase, total;
static char access_key[NAME_ROOM], *secret;
static unsigned kind_count;

static void require(bool condition, const char *what)
{
    if (!condition) {
        (void)fprintf(stderr, "qh-xks-load: %s\n", what);
        exit(2);
    }
}

/* ---- signing ---- */

static void to_hex(const uint8_t hash[HASH_SIZE], char ret_hex[2 * HASH_SIZE + 1])
{
    for (size_t i = 0; i < HASH_SIZE; i++) {
        (void)snprintf(ret_hex + 2 * i, 3, "%02x", hash[i]);
    }
}

static void hash_to_hex(const char *text, char ret_hex[2 * HASH_SIZE + 1])
{
    uint8_t hash[HASH_SIZE];

    to_hex(SHA256((const uint8_t *)text, strlen(text), hash), ret_hex);
}

static void sign_with_chain(const char *const *texts, char ret_hex[2 * HASH_SIZE + 1])
{
    uint8_t key[NAME_ROOM + 4], mac[HASH_SIZE];
    int size = snprintf((char *)key, sizeof key, "AWS4%s", secret);

    for (; *texts != NULL; texts++, size = HASH_SIZE) {
        require(HMAC(EVP_sha256(), key, size, (const uint8_t *)*texts, strlen(*texts), mac, NULL) !=
                    NULL,
                "cannot sign");
        memcpy(key, mac, sizeof mac);
    }
    to_hex(mac, ret_hex);
}

static void sign(struct kind *kind, time_t now)
{
    char stamp[32], date[16], hex[2 * HASH_SIZE + 1], text[TEXT_ROOM];
    struct tm parts;

    (void)strftime(stamp, sizeof stamp, "%Y%m%dT%H%M%SZ", gmtime_r(&now, &parts));
    (void)strftime(date, sizeof date, "%Y%m%d", &parts);
    hash_to_hex(kind->body, hex);
    (void)snprintf(text, sizeof text, "POST\n%s\n\nhost:xks\nx-amz-date:%s\n\nhost;x-amz-date\n%s",
                   kind->path, stamp, hex);
    hash_to_hex(text, hex);
    (void)snprintf(text, sizeof text, "AWS4-HMAC-SHA256\n%s\n%s/" SCOPE "\n%s", stamp, date, hex);
    sign_with_chain(
        (const char *const[]){date, "eu-west-1", "kms-xks-proxy", "aws4_request", text, NULL}, hex);
    require(snprintf(kind->request, sizeof kind->request,
                     "POST %s HTTP/1.1\r\nHost: xks\r\nX-Amz-Date: %s\r\n"
                     "Authorization: AWS4-HMAC-SHA256 Credential=%s/%s/" SCOPE
                     ", SignedHeaders=host;x-amz-date, Signature=%s\r\n"
                     "Content-Type: application/json\r\nContent-Length: %zu\r\n\r\n%s",
                     kind->path, stamp, access_key, date, hex, strlen(kind->body),
                     kind->body) < (int)sizeof kind->request,
            "a request is too long");
    kind->signed_at = now;
}

/* ---- requests ---- */

static double greater(double one, double other)
{
    return one > other ? one : other;
}

static int on_body(http_parser *parser, const char *at, size_t size)
{
    struct link *link = parser->data;

    require(size < sizeof link->answer - link->answer_size, "an answer is too long");
    memcpy(link->answer + link->answer_size, at, size);
    link->answer_size += size;
    return 0;
}

static int on_answer(http_parser *parser)
{
    struct link *link = parser->data;
    double time_ms = (double)(clock_monotonic_ns() - link->planned_ns) / 1e6;

    link->answer[link->answer_size] = '\0';
    if ((parser->status_code != 200 || strstr(link->answer, link->kind->expected) == NULL) &&
        total.failed + phase.failed++ < FAILURES_SHOWN) {
        (void)printf("failed after %.0f ms: %u %s\n", time_ms, parser->status_code, link->answer);
    }
    phase.requests++;
    phase.late += time_ms > GOAL_MS;
    phase.slowest_ms = greater(phase.slowest_ms, time_ms);
    free_links[given++ % LINKS] = link;
    return 0;
}

static void send_request(uint64_t planned_ns)
{
    struct kind *kind = &kinds[taken % kind_count];
    struct link *link = free_links[taken++ % LINKS];
    time_t now = time(NULL);

    if (kind->signed_at != now) {
        sign(kind, now);
    }
    link->kind = kind;
    link->planned_ns = planned_ns;
    link->answer_size = 0;
    require(SSL_write(link->tls, kind->request, (int)strlen(kind->request)) > 0, "cannot send");
}

static void receive(struct link *link)
{
    static const http_parser_settings settings = {.on_body = on_body,
                                                  .on_message_complete = on_answer};
    char piece[TEXT_ROOM];

    do {
        int size = SSL_read(link->tls, piece, sizeof piece);

        require(size > 0 ? http_parser_execute(&link->parser, &settings, piece, (size_t)size) ==
                               (size_t)size
                         : SSL_get_error(link->tls, size) == SSL_ERROR_WANT_READ,
                "the connection has ended, or the answer is not HTTP");
    } while (SSL_has_pending(link->tls) == 1);
}

/* The gateway waits only briefly for a first request, so each connection makes one at once. */
static void open_link(struct link *link, SSL_CTX *context, char **argv, int poller)
{
    static const char greeting[] = "GET /health HTTP/1.1\r\nHost: xks\r\n\r\n";
    struct epoll_event event = {.events = EPOLLIN, .data.ptr = link};
    BIO *socket = BIO_new_connect(argv[1]);

    link->tls = SSL_new(context);
    require(socket != NULL && link->tls != NULL, "out of memory");
    (void)BIO_set_conn_port(socket, argv[2]);
    (void)BIO_set_conn_mode(socket, BIO_SOCK_NODELAY);
    SSL_set_bio(link->tls, socket, socket);
    require(SSL_connect(link->tls) == 1 &&
                SSL_write(link->tls, greeting, sizeof greeting - 1) > 0 &&
                SSL_read(link->tls, link->answer, sizeof link->answer) > 0,
            "cannot connect");
    (void)SSL_clear_mode(link->tls, SSL_MODE_AUTO_RETRY);
    http_parser_init(&link->parser, HTTP_RESPONSE);
    link->parser.data = link;
    require(epoll_ctl(poller, EPOLL_CTL_ADD, (int)BIO_get_fd(socket, NULL), &event) == 0, "epoll");
    free_links[given++ % LINKS] = link;
}

/* ---- phases ---- */

static void print_row(const char *name, const struct tally *tally)
{
    (void)printf("%-44s %9llu %7llu %9llu %10.1f %9.1f\n", name,
                 (unsigned long long)tally->requests, (unsigned long long)tally->failed,
                 (unsigned long long)tally->late, tally->slowest_ms, tally->pause_ms);
    (void)fflush(stdout);
}

static void end_phase(const char *name)
{
    print_row(name, &phase);
    total.requests += phase.requests;
    total.failed += phase.failed;
    total.late += phase.late;
    total.slowest_ms = greater(total.slowest_ms, phase.slowest_ms);
    total.pause_ms = greater(total.pause_ms, phase.pause_ms);
    phase = (struct tally){0};
}

/* Returns false at the end of the FIFO. */
static bool next_phase(FILE *phases, char name[NAME_ROOM])
{
    char next[NAME_ROOM];

    if (fgets(next, sizeof next, phases) == NULL) {
        return false;
    }
    end_phase(name);
    next[strcspn(next, "\n")] = '\0';
    memcpy(name, next, sizeof next);
    return true;
}

static void run(int poller, FILE *phases, uint64_t rate)
{
    uint64_t start_ns = clock_monotonic_ns(), last_ns = start_ns, heard_ns = start_ns;
    char name[NAME_ROOM] = "no fault";
    bool sending = true;

    while (sending || given - taken < LINKS) {
        struct epoll_event events[EVENTS_MAX];
        int count = epoll_wait(poller, events, EVENTS_MAX, 1);
        uint64_t now_ns = clock_monotonic_ns();

        phase.pause_ms = greater(phase.pause_ms, (double)(now_ns - last_ns) / 1e6);
        last_ns = now_ns;
        heard_ns = count > 0 ? now_ns : heard_ns;
        require(now_ns - heard_ns < STALL_NS, "the gateway does not answer");
        for (int i = 0; i < count; i++) {
            if (events[i].data.ptr != NULL) {
                receive(events[i].data.ptr);
            } else if (!(sending = next_phase(phases, name))) {
                (void)epoll_ctl(poller, EPOLL_CTL_DEL, fileno(phases), NULL);
            }
        }
        while (sending && taken < given && start_ns + taken * 1000000000 / rate <= now_ns) {
            send_request(start_ns + taken * 1000000000 / rate);
        }
    }
    end_phase(name);
    print_row("all", &total);
    (void)printf("%llu requests in %.0f s: %llu failed, and the slowest took %.1f ms\n",
                 (unsigned long long)total.requests, (double)(last_ns - start_ns) / 1e9,
                 (unsigned long long)total.failed, total.slowest_ms);
}

int main(int argc, char **argv)
{
    SSL_CTX *context = SSL_CTX_new(TLS_client_method());
    struct epoll_event event = {.events = EPOLLIN};
    int poller = epoll_create1(EPOLL_CLOEXEC);
    uint64_t rate;
    FILE *phases;

    require(argc >= 9 && argc % 3 == 0 && (unsigned)argc <= 6 + 3 * KINDS_MAX,
            "give ADDRESS PORT RATE ACCESS-KEY-FILE PHASES (PATH BODY EXPECTED)...");
    rate = strtoul(argv[3], NULL, 10);
    require(rate >= 100 && rate <= 100000, "give a rate from 100 to 100000");
    require(file_read_line(argv[4], access_key, sizeof access_key) &&
                (secret = strchr(access_key, ':')) != NULL,
            "cannot read ID:SECRET");
    *secret++ = '\0';
    for (int i = 6; i < argc; i += 3) {
        kinds[kind_count++] =
            (struct kind){.path = argv[i], .body = argv[i + 1], .expected = argv[i + 2]};
    }
    require(context != NULL && poller >= 0, "out of memory");
    (void)SSL_CTX_set_read_ahead(context, 1);
    for (unsigned i = 0; i < LINKS; i++) {
        open_link(&links[i], context, argv, poller);
    }
    phases = fopen(argv[5], "re");
    require(phases != NULL && setvbuf(phases, NULL, _IONBF, 0) == 0 &&
                epoll_ctl(poller, EPOLL_CTL_ADD, fileno(phases), &event) == 0,
            "cannot read the phases");
    (void)printf("%-44s %9s %7s %9s %10s %9s\n", "phase", "requests", "failed", "> 150 ms",
                 "slowest ms", "pause ms");
    (void)fflush(stdout);
    run(poller, phases, rate);
    return total.failed + total.late > 0;
}
