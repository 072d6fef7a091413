/* Tests one connection to a scripted node: which peers are accepted, and how the connection can
 * fail. */
#include "client/net/probe_channel.h"

#include <netinet/in.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/secret.h"
#include "client/net/tls.h"
#include "tests/lib/certs.h"
#include "tests/lib/test.h"
#include "tests/unit/fixture/client_peer.h"
#include "wire/frame.h"

#define PATIENCE_MS 15000u

static char dir[256];
static struct peer *peer;
static SSL_CTX *context;
static struct probe_channel *connection;

static SSL_CTX *context_with(const char *name)
{
    char ca[512], certificate[512], key[512], text[CLIENT_TLS_TEXT_ROOM] = "";
    SSL_CTX *made;

    certs_path(ca, sizeof ca, dir, "ca", "crt");
    certs_path(certificate, sizeof certificate, dir, name, "crt");
    certs_path(key, sizeof key, dir, name, "key");
    ck_assert_int_eq(client_tls_context_new(ca, certificate, key, text, &made), QH_OK);
    return made;
}

static void set_up(void)
{
    test_make_dir(dir, sizeof dir);
    certs_make_ca(dir);
    certs_make_subject(dir, "app", "client:app");
    certs_make_node(dir, "alpha");
    ck_assert_int_eq(secret_setup(), QH_OK);
}

static void tear_down(void)
{
    probe_channel_close(connection);
    SSL_CTX_free(context);
    peer_stop(peer);
    test_remove_dir(dir);
}

static void start_peer(const char *certificate)
{
    peer = peer_start(
        &(struct peer_options){.dir = dir, .certificate = certificate, .node = certificate});
    context = context_with("app");
}

static struct channel_target target_for(const char *node)
{
    struct channel_target target = {.context = context};

    ck_assert(socket_address_parse("127.0.0.1", peer_port(peer), &target.address));
    (void)snprintf(target.node, sizeof target.node, "%s", node);
    return target;
}

static enum qh_err open_target(const struct channel_target *target)
{
    struct channel *channel;
    enum qh_err err = channel_open(target, &channel);

    if (err == QH_OK) {
        ck_assert_int_eq(probe_channel_new(channel, &connection), QH_OK);
    }
    return err;
}

static void open_to(const char *node)
{
    struct channel_target target = target_for(node);

    ck_assert_int_eq(open_target(&target), QH_OK);
}

/* Drives the connection until it reaches state @wanted or fails. */
static enum probe_channel_state drive(enum probe_channel_state wanted)
{
    uint64_t limit_ms = clock_monotonic_ms() + PATIENCE_MS;

    while (probe_channel_state(connection) != wanted &&
           probe_channel_state(connection) != PROBE_CHANNEL_FAILED) {
        ck_assert_uint_lt(clock_monotonic_ms(), limit_ms);
        (void)socket_poll_one(channel_fd(probe_channel_channel(connection)),
                              probe_channel_events(connection), 100);
        (void)probe_channel_step(connection);
    }
    return probe_channel_state(connection);
}

static void submit_random(uint64_t id, size_t id_padding)
{
    Quadhsm__Request request = QUADHSM__REQUEST__INIT;
    Quadhsm__Random random = QUADHSM__RANDOM__INIT;
    uint8_t *padding = calloc(1, id_padding + 1);
    struct buffer frame;

    random.size = 1;
    request.id = id;
    request.op_case = QUADHSM__REQUEST__OP_RANDOM;
    request.random = &random;
    /* To make a request large, pad a field that the peer ignores. */
    request.partition = (ProtobufCBinaryData){.data = padding, .len = id_padding};
    ck_assert_int_eq(wire_pack(&request.base, &frame), QH_OK);
    probe_channel_submit(connection, frame, id);
    free(padding);
}

static void ask(uint64_t id)
{
    Quadhsm__Response *response;

    submit_random(id, 0);
    ck_assert_int_eq(drive(PROBE_CHANNEL_ANSWERED), PROBE_CHANNEL_ANSWERED);
    response = probe_channel_take(connection);
    ck_assert_uint_eq(response->id, id);
    wire_message_free(&response->base);
    ck_assert_int_eq(probe_channel_state(connection), PROBE_CHANNEL_IDLE);
}

static void expect_failure(enum qh_err err, const char *text)
{
    ck_assert_int_eq(probe_channel_state(connection), PROBE_CHANNEL_FAILED);
    ck_assert_msg(channel_error(probe_channel_channel(connection)) == err, "%s: %s",
                  err_name(channel_error(probe_channel_channel(connection))),
                  channel_error_text(probe_channel_channel(connection)));
    ck_assert_msg(strstr(channel_error_text(probe_channel_channel(connection)), text) != NULL, "%s",
                  channel_error_text(probe_channel_channel(connection)));
}

/* ---- who answers ---- */

START_TEST(a_node_of_the_cluster_is_believed)
{
    start_peer("alpha");
    open_to("alpha");
    ck_assert_str_eq(channel_node(probe_channel_channel(connection)), "");
    ck_assert_int_eq(drive(PROBE_CHANNEL_IDLE), PROBE_CHANNEL_IDLE);
    ck_assert_str_eq(channel_node(probe_channel_channel(connection)), "alpha");
    ck_assert(probe_channel_usable(connection));
    for (uint64_t id = 1; id <= 20; id++) {
        ask(id);
    }
}
END_TEST

START_TEST(a_request_may_be_submitted_before_the_handshake)
{
    start_peer("alpha");
    open_to("");
    ask(7);
    ck_assert_str_eq(channel_node(probe_channel_channel(connection)), "alpha");
}
END_TEST

START_TEST(another_node_than_expected_is_refused)
{
    start_peer("alpha");
    open_to("beta");
    (void)drive(PROBE_CHANNEL_IDLE);
    expect_failure(QH_EPEER, "alpha");
}
END_TEST

START_TEST(a_client_is_no_node)
{
    start_peer("app");
    open_to("");
    (void)drive(PROBE_CHANNEL_IDLE);
    expect_failure(QH_EPEER, "not a node's");
}
END_TEST

START_TEST(openssl_is_set_to_wipe_received_plaintext)
{
    start_peer("alpha");
    ck_assert_uint_ne(SSL_CTX_get_options(context) & SSL_OP_CLEANSE_PLAINTEXT, 0);
}
END_TEST

START_TEST(a_witness_is_no_node_to_clients)
{
    certs_make_witness(dir, "witness-1");
    start_peer("witness-1");
    open_to("");
    (void)drive(PROBE_CHANNEL_IDLE);
    expect_failure(QH_EPEER, "not a node's");
}
END_TEST

START_TEST(a_certificate_without_a_name_is_refused)
{
    certs_make_subject(dir, "nobody", NULL);
    start_peer("nobody");
    open_to("");
    (void)drive(PROBE_CHANNEL_IDLE);
    expect_failure(QH_EPEER, "not a node's");
}
END_TEST

START_TEST(another_authority_is_refused)
{
    certs_make_node_foreign(dir, "foreign");
    start_peer("foreign");
    open_to("");
    (void)drive(PROBE_CHANNEL_IDLE);
    expect_failure(QH_ETLS, "certificate");
}
END_TEST

START_TEST(an_expired_certificate_is_refused)
{
    certs_make_node_expired(dir, "old");
    start_peer("old");
    open_to("");
    (void)drive(PROBE_CHANNEL_IDLE);
    expect_failure(QH_ETLS, "expired");
}
END_TEST

START_TEST(an_older_protocol_is_refused)
{
    peer = peer_start(
        &(struct peer_options){.dir = dir, .certificate = "alpha", .node = "alpha", .tls12 = true});
    context = context_with("app");
    open_to("");
    (void)drive(PROBE_CHANNEL_IDLE);
    expect_failure(QH_ETLS, "");
}
END_TEST

START_TEST(another_service_is_refused)
{
    peer = peer_start(&(struct peer_options){
        .dir = dir, .certificate = "alpha", .node = "alpha", .alpn = "quadhsm-raft/1"});
    context = context_with("app");
    open_to("");
    (void)drive(PROBE_CHANNEL_IDLE);
    expect_failure(QH_ETLS, "");
}
END_TEST

START_TEST(a_client_that_the_node_refuses_is_told_so)
{
    certs_make_node_foreign(dir, "stranger");
    peer = peer_start(&(struct peer_options){.dir = dir, .certificate = "alpha", .node = "alpha"});
    context = context_with("stranger");
    open_to("");
    submit_random(1, 0);
    (void)drive(PROBE_CHANNEL_ANSWERED);
    ck_assert_int_eq(probe_channel_state(connection), PROBE_CHANNEL_FAILED);
    ck_assert_int_eq(channel_error(probe_channel_channel(connection)), QH_ETLS);
}
END_TEST

/* ---- what goes wrong ---- */

START_TEST(nobody_at_the_port)
{
    struct channel_target target;

    start_peer("alpha");
    target = target_for("");
    peer_kill(peer);
    if (open_target(&target) == QH_OK) {
        (void)drive(PROBE_CHANNEL_IDLE);
        expect_failure(QH_ECONN, "refused");
    }
    peer_restart(peer);
}
END_TEST

START_TEST(a_node_that_dies_while_it_is_asked)
{
    start_peer("alpha");
    peer_set_mode(peer, PEER_SLOW);
    open_to("");
    ck_assert_int_eq(drive(PROBE_CHANNEL_IDLE), PROBE_CHANNEL_IDLE);
    submit_random(1, 0);
    ck_assert_int_eq(drive(PROBE_CHANNEL_RECEIVING), PROBE_CHANNEL_RECEIVING);
    peer_kill(peer);
    (void)drive(PROBE_CHANNEL_ANSWERED);
    expect_failure(QH_ECONN, "");
    peer_restart(peer);
}
END_TEST

START_TEST(an_idle_connection_that_was_closed_is_not_usable)
{
    struct pollfd fd;

    (void)signal(SIGPIPE, SIG_DFL);
    start_peer("alpha");
    open_to("");
    ask(1);
    peer_kill(peer);
    fd = (struct pollfd){.fd = channel_fd(probe_channel_channel(connection)), .events = POLLIN};
    ck_assert_int_eq(poll(&fd, 1, PATIENCE_MS), 1);
    ck_assert(!probe_channel_usable(connection));
    peer_restart(peer);
}
END_TEST

START_TEST(writing_to_a_dead_node_raises_no_signal)
{
    (void)signal(SIGPIPE, SIG_DFL);
    start_peer("alpha");
    open_to("");
    ask(1);
    peer_kill(peer);
    submit_random(2, 1000000);
    (void)drive(PROBE_CHANNEL_ANSWERED);
    expect_failure(QH_ECONN, "");
    peer_restart(peer);
}
END_TEST

static void try_mode(enum peer_mode mode, enum qh_err err, const char *text)
{
    start_peer("alpha");
    peer_set_mode(peer, mode);
    open_to("");
    submit_random(1, 0);
    (void)drive(PROBE_CHANNEL_ANSWERED);
    expect_failure(err, text);
}

START_TEST(bytes_that_are_no_message)
{
    try_mode(PEER_GARBAGE, QH_EMALFORMED, "cannot be read");
}
END_TEST

START_TEST(a_frame_that_is_too_large)
{
    try_mode(PEER_HUGE, QH_EMALFORMED, "impossible size");
}
END_TEST

START_TEST(an_answer_to_something_else)
{
    try_mode(PEER_OTHER_ID, QH_EMALFORMED, "another request");
}
END_TEST

START_TEST(half_an_answer)
{
    try_mode(PEER_TRUNCATES, QH_ECONN, "closed");
}
END_TEST

static uint32_t much(unsigned asked, const Quadhsm__Request *request, Quadhsm__Response *response)
{
    static uint8_t bytes[USE_DATA_SIZE_MAX];
    Quadhsm__Output *output = wire_zalloc(sizeof *output);

    (void)request;
    quadhsm__output__init(output);
    memset(bytes, (int)asked + 1, sizeof bytes);
    output->data = wire_bytes((struct bytes){.base = bytes, .size = sizeof bytes});
    response->result_case = QUADHSM__RESPONSE__RESULT_OUTPUT;
    response->output = output;
    return 0;
}

START_TEST(a_mebibyte_goes_both_ways)
{
    start_peer("alpha");
    peer_set_answer(peer, much);
    open_to("");
    for (uint64_t id = 1; id <= 3; id++) {
        Quadhsm__Response *response;

        submit_random(id, USE_DATA_SIZE_MAX);
        ck_assert_int_eq(drive(PROBE_CHANNEL_ANSWERED), PROBE_CHANNEL_ANSWERED);
        response = probe_channel_take(connection);
        ck_assert_uint_eq(response->output->data.len, USE_DATA_SIZE_MAX);
        ck_assert_uint_eq(response->output->data.data[USE_DATA_SIZE_MAX - 1], id);
        wire_message_free(&response->base);
    }
}
END_TEST

/* ---- files ---- */

static enum qh_err try_files(const char *ca, const char *certificate, const char *key,
                             char text[CLIENT_TLS_TEXT_ROOM])
{
    char paths[3][512];
    SSL_CTX *made;

    (void)snprintf(paths[0], sizeof paths[0], "%s/%s", dir, ca);
    (void)snprintf(paths[1], sizeof paths[1], "%s/%s", dir, certificate);
    (void)snprintf(paths[2], sizeof paths[2], "%s/%s", dir, key);
    return client_tls_context_new(paths[0], paths[1], paths[2], text, &made);
}

START_TEST(files_that_do_not_fit_are_named)
{
    char text[CLIENT_TLS_TEXT_ROOM];

    start_peer("alpha");
    ck_assert_int_eq(try_files("none.crt", "app.crt", "app.key", text), QH_ETLS);
    ck_assert_ptr_nonnull(strstr(text, "none.crt"));
    ck_assert_int_eq(try_files("ca.crt", "app.key", "app.key", text), QH_ETLS);
    ck_assert_ptr_nonnull(strstr(text, "certificate"));
    ck_assert_int_eq(try_files("ca.crt", "app.crt", "none.key", text), QH_ETLS);
    ck_assert_ptr_nonnull(strstr(text, "No such file"));
    ck_assert_int_eq(try_files("ca.crt", "app.crt", "alpha.key", text), QH_ETLS);
    ck_assert_ptr_nonnull(strstr(text, "alpha.key: it does not belong to the certificate"));
}
END_TEST

/* The file has @start, and then zeros up to @size bytes. */
static void expect_reason(bool as_key, const char *start, size_t size, const char *reason)
{
    char text[CLIENT_TLS_TEXT_ROOM], path[512];
    FILE *file;

    (void)snprintf(path, sizeof path, "%s/bad", dir);
    file = fopen(path, "w");
    ck_assert_int_ge(fputs(start, file), 0);
    ck_assert_int_eq(fclose(file), 0);
    ck_assert(size == 0 || truncate(path, (off_t)size) == 0);
    ck_assert_int_eq(try_files("ca.crt", as_key ? "app.crt" : "bad", "bad", text), QH_ETLS);
    ck_assert_msg(strstr(text, reason) != NULL, "%s", text);
}

START_TEST(a_file_that_does_not_fit_has_its_reason)
{
    start_peer("alpha");
    expect_reason(true, "", 0, "the file is empty");
    expect_reason(true, "-----BEGIN ENCRYPTED PRIVATE KEY-----\n", 0, "it is encrypted");
    expect_reason(true, "-----BEGIN PRIVATE KEY-----\nMIGH\n", 0, "it is damaged");
    expect_reason(true, "x", TLS_FILES_SIZE_MAX, "has no private key in PEM");
    expect_reason(true, "x", TLS_FILES_SIZE_MAX + 1, "larger than");
    expect_reason(false, "\x30\x82\x01", 0, "DER, convert it with `openssl x509`");
    expect_reason(false, "-----BEGIN PRIVATE KEY-----\n", 0, "has no certificate in PEM");
}
END_TEST

START_TEST(names_of_nodes_have_no_colon)
{
    char name[NODE_NAME_LENGTH_MAX + 2];

    start_peer("alpha");
    memset(name, 'a', sizeof name);
    name[NODE_NAME_LENGTH_MAX + 1] = '\0';
    ck_assert(!client_tls_node_name_valid(name));
    ck_assert(client_tls_node_name_valid(name + 1));
    ck_assert(client_tls_node_name_valid("hsm-1.east"));
    ck_assert(!client_tls_node_name_valid(""));
    ck_assert(!client_tls_node_name_valid("client:app"));
    ck_assert(!client_tls_node_name_valid("a b"));
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("connection");
    TCase *tcase = tcase_create("connection");

    tcase_add_checked_fixture(tcase, set_up, tear_down);
    tcase_set_timeout(tcase, 60);
    tcase_add_test(tcase, a_node_of_the_cluster_is_believed);
    tcase_add_test(tcase, a_request_may_be_submitted_before_the_handshake);
    tcase_add_test(tcase, another_node_than_expected_is_refused);
    tcase_add_test(tcase, a_client_is_no_node);
    tcase_add_test(tcase, openssl_is_set_to_wipe_received_plaintext);
    tcase_add_test(tcase, a_witness_is_no_node_to_clients);
    tcase_add_test(tcase, a_certificate_without_a_name_is_refused);
    tcase_add_test(tcase, another_authority_is_refused);
    tcase_add_test(tcase, an_expired_certificate_is_refused);
    tcase_add_test(tcase, an_older_protocol_is_refused);
    tcase_add_test(tcase, another_service_is_refused);
    tcase_add_test(tcase, a_client_that_the_node_refuses_is_told_so);
    tcase_add_test(tcase, nobody_at_the_port);
    tcase_add_test(tcase, a_node_that_dies_while_it_is_asked);
    tcase_add_test(tcase, an_idle_connection_that_was_closed_is_not_usable);
    tcase_add_test(tcase, writing_to_a_dead_node_raises_no_signal);
    tcase_add_test(tcase, bytes_that_are_no_message);
    tcase_add_test(tcase, a_frame_that_is_too_large);
    tcase_add_test(tcase, an_answer_to_something_else);
    tcase_add_test(tcase, half_an_answer);
    tcase_add_test(tcase, a_mebibyte_goes_both_ways);
    tcase_add_test(tcase, files_that_do_not_fit_are_named);
    tcase_add_test(tcase, a_file_that_does_not_fit_has_its_reason);
    tcase_add_test(tcase, names_of_nodes_have_no_colon);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
