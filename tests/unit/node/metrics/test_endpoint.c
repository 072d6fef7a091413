/* Tests the HTTP server for metrics: which clients get an answer, and the effect of slow or
 * misbehaving clients. */
#include "node/metrics/endpoint.h"

#include <arpa/inet.h>
#include <poll.h>
#include <pthread.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/clock.h"
#include "node/metrics/relay.h"
#include "tests/lib/certs.h"
#include "tests/unit/fixture/node_fixture.h"

#define ANSWER_ROOM 262144u
#define SCRAPE "GET /metrics HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n"
#define SCRAPE_ON "GET /metrics HTTP/1.1\r\nHost: a\r\n\r\n"

static uv_loop_t loop;
static uv_async_t stop;
static pthread_t control;
static struct sampler *sampler;
static struct endpoint *endpoint;
static char answer[ANSWER_ROOM];

/* ---- The node. */

static void on_stop(uv_async_t *async)
{
    uv_close((uv_handle_t *)async, NULL);
    sampler_free(sampler);
}

static void *run_control(void *data)
{
    (void)data;
    (void)uv_run(&loop, UV_RUN_DEFAULT);
    return NULL;
}

static void start_control(void)
{
    ck_assert_int_eq(pthread_create(&control, NULL, run_control, NULL), 0);
}

static void begin(void)
{
    const struct config_address address = {.host = "127.0.0.1"};
    char ca[300], cert[300], key[300];
    struct tls_server_files files = {.ca_file = ca, .cert_file = cert, .key_file = key};

    fixture_begin();
    fixture.config.data = fixture.dir;
    certs_path(ca, sizeof ca, fixture.dir, "ca", "crt");
    certs_path(cert, sizeof cert, fixture.dir, "alpha", "crt");
    certs_path(key, sizeof key, fixture.dir, "alpha", "key");
    ck_assert_int_eq(uv_loop_init(&loop), 0);
    ck_assert_int_eq(uv_async_init(&loop, &stop, on_stop), 0);
    ck_assert_int_eq(sampler_new(&fixture.node, &loop, &sampler), QH_OK);
    ck_assert_int_eq(endpoint_new(&fixture.node, sampler, &address, &endpoint), QH_OK);
    ck_assert_int_eq(endpoint_listen(endpoint, &address, &files), QH_OK);
}

static void begin_all(void)
{
    begin();
    start_control();
}

static void end(void)
{
    endpoint_free(endpoint);
    (void)uv_async_send(&stop);
    ck_assert_int_eq(pthread_join(control, NULL), 0);
    ck_assert_int_eq(uv_loop_close(&loop), 0);
    fixture_end();
}

/* A client that only monitors. */
static void enroll_monitor(const char *file, uint8_t id)
{
    uint8_t client_id[CLIENT_ID_SIZE], fingerprint[FINGERPRINT_SIZE];
    struct record_key key;
    struct buffer value;
    Qhrec__Client client;

    fixture_make_client(file, "client:monitor");
    fixture_fingerprint(file, fingerprint);
    qhrec__client__init(&client);
    client.id = hsm_id(client_id, sizeof client_id, id);
    client.fingerprint = (ProtobufCBinaryData){sizeof fingerprint, fingerprint};
    client.name = (char *)(uintptr_t)file;
    client.monitor = true;
    key = record_key_client(client_id);
    ck_assert_int_eq(
        record_seal(fixture.keyring, &key, (struct bytes){NULL, 0}, &client.base, &value), QH_OK);
    (void)fixture_put_plain(&key, buffer_bytes(value));
    buffer_free(&value);
}

static void switch_monitors(bool off)
{
    struct record_key key = record_key_settings();
    ProtobufCMessage *message = NULL;
    struct store_record record;
    struct buffer value;

    ck_assert_int_eq(record_load(fixture.keyring, fixture.store, &key, &qhrec__settings__descriptor,
                                 &message, &record),
                     QH_OK);
    ((Qhrec__Settings *)message)->monitor_off = off;
    ck_assert_int_eq(record_seal(fixture.keyring, &key, record.value, message, &value), QH_OK);
    (void)fixture_put_plain(&key, buffer_bytes(value));
    buffer_free(&value);
    wire_message_free(message);
}

/* ---- Clients. */

static int dial(uint16_t port)
{
    struct sockaddr_in address = {
        .sin_family = AF_INET, .sin_port = htons(port), .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    int fd = socket(AF_INET, SOCK_STREAM, 0);

    ck_assert_int_ge(fd, 0);
    ck_assert_int_eq(connect(fd, (struct sockaddr *)&address, sizeof address), 0);
    return fd;
}

/* Returns the status of the answer, or 0 without an answer. @answer then holds the whole text. */
static int status_of(size_t size)
{
    answer[size] = '\0';
    return strncmp(answer, "HTTP/1.1 ", 9) == 0 ? atoi(answer + 9) : 0;
}

static int ask_local(const char *request)
{
    int fd = dial(endpoint_local_port(endpoint));
    size_t size = 0;
    ssize_t got;

    ck_assert_int_eq(send(fd, request, strlen(request), MSG_NOSIGNAL), (ssize_t)strlen(request));
    while ((got = recv(fd, answer + size, ANSWER_ROOM - 1 - size, 0)) > 0) {
        size += (size_t)got;
    }
    (void)close(fd);
    return status_of(size);
}

/* @file: certificate of the client, NULL for none. */
static bool connect_tls(struct fixture_client *client, const char *file)
{
    char path[300];

    client->tls = SSL_CTX_new(TLS_client_method());
    client->fd = dial(endpoint_port(endpoint));
    if (file != NULL) {
        certs_path(path, sizeof path, fixture.dir, file, "crt");
        ck_assert_int_eq(SSL_CTX_use_certificate_chain_file(client->tls, path), 1);
        certs_path(path, sizeof path, fixture.dir, file, "key");
        ck_assert_int_eq(SSL_CTX_use_PrivateKey_file(client->tls, path, SSL_FILETYPE_PEM), 1);
    }
    client->ssl = SSL_new(client->tls);
    ck_assert_int_eq(SSL_set_alpn_protos(client->ssl, (const uint8_t *)"\x02h2\x08http/1.1", 12),
                     0);
    ck_assert_int_eq(SSL_set_fd(client->ssl, client->fd), 1);
    return SSL_connect(client->ssl) == 1;
}

/* Sends @request and reads until the node closes the connection. */
static int ask(struct fixture_client *client, const char *request)
{
    size_t size = 0;
    int got;

    if (SSL_write(client->ssl, request, (int)strlen(request)) <= 0) {
        return 0;
    }
    while ((got = SSL_read(client->ssl, answer + size, (int)(ANSWER_ROOM - 1 - size))) > 0) {
        size += (size_t)got;
    }
    return status_of(size);
}

/* Sends a request and reads up to the last line of the metrics. */
static int ask_and_stay(struct fixture_client *client)
{
    size_t size = 0;
    int got;

    answer[0] = '\0';
    ck_assert_int_gt(SSL_write(client->ssl, SCRAPE_ON, sizeof SCRAPE_ON - 1), 0);
    while (strstr(answer, "\nprocess_resident_memory_bytes ") == NULL &&
           (got = SSL_read(client->ssl, answer + size, (int)(ANSWER_ROOM - 1 - size))) > 0) {
        size += (size_t)got;
        answer[size] = '\0';
    }
    return status_of(size);
}

static int ask_tls(const char *file, const char *request)
{
    struct fixture_client client;
    int status = connect_tls(&client, file) ? ask(&client, request) : 0;

    fixture_hang_up(&client);
    return status;
}

static bool says(const char *text)
{
    return strstr(answer, text) != NULL;
}

/* ---- Cases. */

START_TEST(the_local_address_asks_for_no_certificate)
{
    ck_assert_int_eq(ask_local(SCRAPE), 200);
    ck_assert(says("Content-Type: text/plain; version=0.0.4"));
    ck_assert(says("quadhsm_node_info{node=\"alpha\",region=\"east\",role=\"hsm\"} 1\n"));
    ck_assert(says("quadhsm_partition_objects{partition=\"seven\"} 0\n"));
    ck_assert(says("quadhsm_partition_closed{partition=\"seven\"} 0\n"));
    ck_assert(says("quadhsm_role_locked{partition=\"seven\",role=\"co\"} 0\n"));
    ck_assert(says("\nprocess_cpu_seconds_total "));
}
END_TEST

START_TEST(other_pages_and_methods_are_refused)
{
    ck_assert_int_eq(ask_local("GET /other HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n"), 404);
    ck_assert(says("the metrics are at /metrics."));
    ck_assert_int_eq(ask_local("POST /metrics HTTP/1.1\r\nHost: a\r\nContent-Length: 1\r\n\r\na"),
                     405);
    ck_assert(says("Allow: GET, HEAD"));
    ck_assert_int_eq(ask_local("HEAD /metrics HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n"),
                     200);
    ck_assert(!says("quadhsm_node_info"));
}
END_TEST

START_TEST(a_client_that_monitors_is_answered_over_tls)
{
    enroll_monitor("monitor", 9);
    ck_assert_int_eq(ask_tls("monitor", SCRAPE), 200);
    ck_assert(says("quadhsm_node_info"));
}
END_TEST

START_TEST(others_are_refused_and_told_why)
{
    ck_assert_int_eq(ask_tls("app", SCRAPE), 403);
    ck_assert(says("This client may not monitor"));
    ck_assert(!says("quadhsm_node_info"));
    fixture_make_client("stranger", "client:stranger");
    ck_assert_int_eq(ask_tls("stranger", SCRAPE), 403);
    ck_assert(says("not enrolled"));
    ck_assert_int_eq(ask_tls("alpha", SCRAPE), 0); /* a node is no client */
    ck_assert_int_eq(ask_tls(NULL, SCRAPE), 0);
}
END_TEST

START_TEST(a_right_ends_also_for_connections_that_exist)
{
    struct fixture_client client;

    enroll_monitor("monitor", 9);
    ck_assert(connect_tls(&client, "monitor"));
    ck_assert_int_eq(ask_and_stay(&client), 200);
    ck_assert_int_eq(ask_and_stay(&client), 200);
    switch_monitors(true);
    ck_assert_int_eq(ask(&client, SCRAPE_ON), 403);
    ck_assert(says("switched the monitor role off"));
    fixture_hang_up(&client);
    switch_monitors(false);
    ck_assert_int_eq(ask_tls("monitor", SCRAPE), 200);
    fixture_revoke(9);
    ck_assert_int_eq(ask_tls("monitor", SCRAPE), 403);
}
END_TEST

START_TEST(a_locked_node_answers_at_its_local_address_alone)
{
    enroll_monitor("monitor", 9);
    fixture_lock();
    ck_assert_int_eq(ask_tls("monitor", SCRAPE), 503);
    ck_assert(says("locked"));
    ck_assert_int_eq(ask_local(SCRAPE), 200);
    ck_assert(says("quadhsm_node_state{state=\"locked\"} 1"));
    ck_assert(!says("quadhsm_partition_objects"));
}
END_TEST

START_TEST(clients_without_the_right_cannot_take_all_places)
{
    struct fixture_client clients[RELAY_CONNECTIONS_MAX + 4];
    int strangers[RELAY_CONNECTIONS_MAX];

    enroll_monitor("monitor", 9);
    for (unsigned i = 0; i < RELAY_CONNECTIONS_MAX + 4; i++) {
        ck_assert(connect_tls(&clients[i], "app"));
    }
    ck_assert_int_eq(ask_tls("monitor", SCRAPE), 200);
    for (unsigned i = 0; i < RELAY_CONNECTIONS_MAX; i++) {
        strangers[i] = dial(endpoint_port(endpoint));
    }
    ck_assert_int_eq(ask_tls("monitor", SCRAPE), 200);
    for (unsigned i = 0; i < RELAY_CONNECTIONS_MAX + 4; i++) {
        fixture_hang_up(&clients[i]);
    }
    for (unsigned i = 0; i < RELAY_CONNECTIONS_MAX; i++) {
        (void)close(strangers[i]);
    }
}
END_TEST

START_TEST(monitors_beyond_the_limit_wait_until_one_goes)
{
    struct fixture_client clients[RELAY_CONNECTIONS_MAX];

    enroll_monitor("monitor", 9);
    for (unsigned i = 0; i < RELAY_CONNECTIONS_MAX; i++) {
        ck_assert(connect_tls(&clients[i], "monitor"));
        ck_assert_int_eq(ask_and_stay(&clients[i]), 200);
    }
    ck_assert_int_eq(ask_tls("monitor", SCRAPE), 0);
    ck_assert_int_eq(ask_and_stay(&clients[0]), 200);
    fixture_hang_up(&clients[0]);
    while (ask_tls("monitor", SCRAPE) != 200) { /* the test's time is limited */
        (void)poll(NULL, 0, 10);
    }
    for (unsigned i = 1; i < RELAY_CONNECTIONS_MAX; i++) {
        fixture_hang_up(&clients[i]);
    }
}
END_TEST

START_TEST(a_client_that_does_not_read_holds_up_nobody)
{
    struct fixture_client slow;

    enroll_monitor("monitor", 9);
    ck_assert(connect_tls(&slow, "monitor"));
    for (unsigned i = 0; i < 100; i++) {
        ck_assert_int_gt(SSL_write(slow.ssl, SCRAPE_ON, sizeof SCRAPE_ON - 1), 0);
    }
    for (unsigned i = 0; i < 5; i++) {
        ck_assert_int_eq(ask_tls("monitor", SCRAPE), 200);
        ck_assert_int_eq(ask_local(SCRAPE), 200);
    }
    fixture_hang_up(&slow);
}
END_TEST

static bool has_a_sample(void *data)
{
    (void)data;
    ck_assert_int_eq(ask_local(SCRAPE), 200);
    return !says("quadhsm_control_age_seconds +Inf\n");
}

START_TEST(metrics_are_there_while_the_control_thread_hangs)
{
    ck_assert_int_eq(ask_local(SCRAPE), 200); /* it does not run yet */
    ck_assert(says("quadhsm_control_age_seconds +Inf\n"));
    start_control();
    ck_assert(fixture_until(has_a_sample, NULL));
}
END_TEST

START_TEST(an_address_in_use_is_an_error)
{
    struct config_address taken = {.host = "127.0.0.1", .port = endpoint_local_port(endpoint)};
    struct endpoint *second = NULL;

    ck_assert_int_eq(endpoint_new(&fixture.node, sampler, &taken, &second), QH_ESYSTEM);
    ck_assert_ptr_null(second);
    ck_assert(fixture_logged("there are no metrics at 127.0.0.1 port"));
}
END_TEST

TEST_MAIN_WITH_THREADS()
{
    Suite *suite = suite_create("endpoint");
    TCase *tcase = tcase_create("endpoint");
    TCase *hanging = tcase_create("hanging");

    tcase_add_checked_fixture(tcase, begin_all, end);
    tcase_set_timeout(tcase, 60);
    tcase_add_test(tcase, the_local_address_asks_for_no_certificate);
    tcase_add_test(tcase, other_pages_and_methods_are_refused);
    tcase_add_test(tcase, a_client_that_monitors_is_answered_over_tls);
    tcase_add_test(tcase, others_are_refused_and_told_why);
    tcase_add_test(tcase, a_right_ends_also_for_connections_that_exist);
    tcase_add_test(tcase, a_locked_node_answers_at_its_local_address_alone);
    tcase_add_test(tcase, clients_without_the_right_cannot_take_all_places);
    tcase_add_test(tcase, monitors_beyond_the_limit_wait_until_one_goes);
    tcase_add_test(tcase, a_client_that_does_not_read_holds_up_nobody);
    tcase_add_test(tcase, an_address_in_use_is_an_error);
    suite_add_tcase(suite, tcase);
    tcase_add_checked_fixture(hanging, begin, end);
    tcase_set_timeout(hanging, 60);
    tcase_add_test(hanging, metrics_are_there_while_the_control_thread_hangs);
    suite_add_tcase(suite, hanging);
    return test_main(suite);
}
