/* Tests dialling: addresses and names, retries, and which peers each side refuses. */
#include <netdb.h>
#include <netinet/in.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "tests/lib/certs.h"
#include "tests/lib/raw_peer.h"
#include "tests/lib/stopwatch.h"
#include "tests/lib/test.h"
#include "tests/lib/transport_fixture.h"
#include "tests/unit/fixture/name_server.h"

static struct fixture fixture;

static void open_fixture(void)
{
    fixture_open(&fixture);
    fixture_start(&fixture, 0);
}

static void close_fixture(void)
{
    fixture_close(&fixture);
}

static bool both_up(unsigned from, unsigned to)
{
    return transport_connected(fixture.nodes[from].transport, TRANSPORT_RAFT, to + 1) &&
           transport_connected(fixture.nodes[from].transport, TRANSPORT_RPC, to + 1);
}

static void dial(const char *host, uint16_t port)
{
    ck_assert_int_eq(transport_peer_set(fixture.nodes[0].transport, 2, "beta", host, port), QH_OK);
}

/* ---- Addresses. */

/* Keep the kernel from giving a port to other programs while no node listens on it. The socket
 * stays open until the test ends. */
static uint16_t reserve_port(void)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t size = sizeof address;
    int fd = socket(AF_INET, SOCK_STREAM, 0), on = 1;

    ck_assert_int_eq(setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on), 0);
    ck_assert_int_eq(bind(fd, (struct sockaddr *)&address, size), 0);
    ck_assert_int_eq(getsockname(fd, (struct sockaddr *)&address, &size), 0);
    return ntohs(address.sin_port);
}

START_TEST(a_peer_that_is_not_there_yet_is_dialled_until_it_is)
{
    struct transport_config config = fixture_config(&fixture, 1);

    config.listen_port = reserve_port();
    dial("127.0.0.1", config.listen_port);
    FIXTURE_WAIT(&fixture, transport_counters(fixture.nodes[0].transport)->dialled >= 6);
    ck_assert_uint_eq(fixture.nodes[0].up[TRANSPORT_RAFT][2], 0);
    ck_assert_uint_eq(fixture_logged_count(&fixture, "connection refused"), 1);
    fixture_start_with(&fixture, 1, &config);
    FIXTURE_WAIT(&fixture, both_up(0, 1));
    FIXTURE_WAIT(&fixture, fixture_logged(&fixture, "connected to a peer: peer=beta channel=raft"));
}
END_TEST

START_TEST(a_connection_that_lasted_is_dialled_again_at_once)
{
    struct transport_config config = fixture_config(&fixture, 2);
    uint64_t start_ms;
    struct stopwatch watch;

    config.retry_ms = 1000; /* the test must not wait this long */
    fixture_start_with(&fixture, 2, &config);
    fixture_start(&fixture, 1);
    fixture_introduce(&fixture, 2, 1);
    FIXTURE_WAIT(&fixture, both_up(2, 1));
    start_ms = uv_now(&fixture.loop);
    FIXTURE_WAIT(&fixture, uv_now(&fixture.loop) - start_ms > 1100);
    transport_peer_remove(fixture.nodes[1].transport, 3); /* closes gamma's connection */
    stopwatch_start(&watch);
    FIXTURE_WAIT(&fixture, fixture.nodes[2].up[TRANSPORT_RAFT][2] == 2);
    ck_assert_uint_lt(stopwatch_ms(&watch), 700);
}
END_TEST

START_TEST(a_changed_address_moves_the_connections_and_the_same_one_does_not)
{
    uint16_t port;

    fixture_start(&fixture, 1);
    port = transport_port(fixture.nodes[1].transport);
    dial("127.0.0.1", port);
    FIXTURE_WAIT(&fixture, both_up(0, 1));
    dial("127.0.0.1", port);
    ck_assert(both_up(0, 1));
    fixture_start(&fixture, 2); /* beta at another place: beta's certificate and id */
    fixture_stop(&fixture, 2);
    dial("127.0.0.2", port); /* nobody listens on that address */
    ck_assert(!transport_connected(fixture.nodes[0].transport, TRANSPORT_RAFT, 2));
    FIXTURE_WAIT(&fixture, fixture.nodes[0].down[TRANSPORT_RAFT][2] == 1);
    FIXTURE_WAIT(&fixture, fixture.nodes[0].down[TRANSPORT_RPC][2] == 1);
    FIXTURE_WAIT(&fixture, fixture.nodes[1].in_down[TRANSPORT_RAFT][1] == 1);
    ck_assert_uint_eq(fixture.nodes[1].gone[TRANSPORT_RAFT][1], 0);
    FIXTURE_WAIT(&fixture, fixture_logged(&fixture, "127.0.0.2"));
    dial("127.0.0.1", port);
    FIXTURE_WAIT(&fixture, both_up(0, 1));
    ck_assert_uint_eq(fixture.nodes[0].up[TRANSPORT_RAFT][2], 2);
}
END_TEST

START_TEST(a_dns_name_is_resolved)
{
    fixture_start(&fixture, 1);
    dial("localhost", transport_port(fixture.nodes[1].transport));
    FIXTURE_WAIT(&fixture, both_up(0, 1));
}
END_TEST

START_TEST(a_name_that_does_not_resolve_is_logged_once_and_asked_again)
{
    fixture_start(&fixture, 1);
    dial("no-such-host.invalid", 7601);
    FIXTURE_WAIT(&fixture, fixture_logged(&fixture, "check the host name"));
    dial("localhost", transport_port(fixture.nodes[1].transport));
    FIXTURE_WAIT(&fixture, both_up(0, 1));
    ck_assert_uint_eq(fixture_logged_count(&fixture, "check the host name"), 1);
}
END_TEST

START_TEST(a_peer_may_be_removed_while_its_name_is_resolved)
{
    name_server_hang("no-such-host.invalid");
    dial("no-such-host.invalid", 7601);
    FIXTURE_WAIT(&fixture, fixture.nodes[0].transport->peers->dials[0].state == DIAL_RESOLVING);
    dial("another-host.invalid", 7601);
    transport_peer_remove(fixture.nodes[0].transport, 2);
    ck_assert_ptr_null(fixture.nodes[0].transport->peers);
}
END_TEST

/* No route, a refusal, silence, and then the peer. */
START_TEST(all_addresses_are_tried_in_turn)
{
    struct resolver_answer answer;
    struct socket_address good;
    uint16_t port;

    fixture_start(&fixture, 1);
    port = transport_port(fixture.nodes[1].transport);
    fixture.nodes[0].transport->env.handshake_ms = 500;
    name_server_black_hole("127.0.0.3", port);
    name_server_set("beta.test", "fe80::1 127.0.0.2 127.0.0.3 127.0.0.1");
    dial("beta.test", port);
    FIXTURE_WAIT(&fixture, both_up(0, 1));
    resolver_peek("beta.test", port, &answer);
    ck_assert(socket_address_parse("127.0.0.1", port, &good));
    ck_assert(socket_address_equal(&answer.addresses[0], &good));
}
END_TEST

START_TEST(a_peer_is_found_again_while_its_name_hangs)
{
    struct transport_config config = fixture_config(&fixture, 1);

    config.listen_port = reserve_port();
    fixture_start_with(&fixture, 1, &config);
    name_server_set("beta.test", "127.0.0.1");
    dial("beta.test", config.listen_port);
    FIXTURE_WAIT(&fixture, both_up(0, 1));
    name_server_hang("beta.test");
    fixture_stop(&fixture, 1);
    FIXTURE_WAIT(&fixture, name_server_asked("beta.test") >= 2 && !both_up(0, 1));
    fixture_start_with(&fixture, 1, &config);
    FIXTURE_WAIT(&fixture, both_up(0, 1));
}
END_TEST

START_TEST(a_peer_that_moved_is_found_by_its_name)
{
    fixture_start(&fixture, 1);
    name_server_set("beta.test", "127.0.0.2");
    dial("beta.test", transport_port(fixture.nodes[1].transport));
    FIXTURE_WAIT(&fixture, fixture_logged(&fixture, "127.0.0.2"));
    name_server_set("beta.test", "127.0.0.1");
    FIXTURE_WAIT(&fixture, both_up(0, 1));
    dial("BETA.test.", transport_port(fixture.nodes[1].transport));
    ck_assert(both_up(0, 1));
}
END_TEST

/* Beta listens on 127.0.0.1 or 127.0.0.2, and connects to alpha from 127.0.0.2. */
static uint16_t start_beta_at(const char *listen_host)
{
    struct transport_config config = fixture_config(&fixture, 1);

    config.listen_host = listen_host;
    config.listen_port = reserve_port();
    config.source = "127.0.0.2";
    fixture_start_with(&fixture, 1, &config);
    return config.listen_port;
}

static bool beta_has_hint(void)
{
    struct resolver_answer answer;

    resolver_peek("beta.test", 0, &answer);
    return answer.named < answer.count;
}

/* The old address is silent for longer than the test may take, or the name has none. */
START_TEST(a_peer_is_found_at_its_source_before_its_name_follows)
{
    uint16_t port = start_beta_at("127.0.0.2");

    fixture.nodes[0].transport->env.handshake_ms = 600000;
    name_server_black_hole("127.0.0.3", port);
    name_server_set("beta.test", _i == 0 ? "127.0.0.3" : "");
    dial("beta.test", port);
    fixture_introduce(&fixture, 1, 0);
    FIXTURE_WAIT(&fixture, both_up(0, 1));
    ck_assert(beta_has_hint());
}
END_TEST

/* Behind a NAT, the source address may lead to another node. */
START_TEST(another_node_at_the_source_gets_no_hello_and_is_no_hint)
{
    struct transport_config config = fixture_config(&fixture, 2);

    config.listen_host = "127.0.0.2";
    config.listen_port = start_beta_at("127.0.0.1");
    fixture_start_with(&fixture, 2, &config);
    name_server_set("beta.test", "");
    dial("beta.test", config.listen_port);
    fixture_introduce(&fixture, 1, 0);
    FIXTURE_WAIT(&fixture, transport_counters(fixture.nodes[2].transport)->accepted >= 6);
    name_server_set("beta.test", "127.0.0.1");
    FIXTURE_WAIT(&fixture, both_up(0, 1));
    ck_assert_uint_eq(fixture.nodes[2].checks, 0);
    ck_assert(!beta_has_hint());
    ck_assert(!fixture_logged(&fixture, "the peer is not who it should be"));
}
END_TEST

START_TEST(the_source_of_a_peer_with_a_numeric_address_is_not_dialled)
{
    uint16_t port = start_beta_at("127.0.0.2");
    const struct transport_counters *counters = transport_counters(fixture.nodes[0].transport);
    uint64_t dialled;

    dial("127.0.0.1", port);
    fixture_introduce(&fixture, 1, 0);
    FIXTURE_WAIT(&fixture, transport_peer_present(fixture.nodes[0].transport, 2));
    dialled = counters->dialled;
    FIXTURE_WAIT(&fixture, counters->dialled >= dialled + 8);
    ck_assert_uint_eq(transport_counters(fixture.nodes[1].transport)->accepted, 0);
}
END_TEST

static bool has_ipv6(void)
{
    struct sockaddr_in6 address = {.sin6_family = AF_INET6, .sin6_addr = IN6ADDR_LOOPBACK_INIT};
    int fd = socket(AF_INET6, SOCK_STREAM, 0);
    bool bound = fd >= 0 && bind(fd, (struct sockaddr *)&address, sizeof address) == 0;

    if (fd >= 0) {
        (void)close(fd);
    }
    return bound;
}

START_TEST(ipv6_works)
{
    struct transport_config config = fixture_config(&fixture, 1);

    if (!has_ipv6()) {
        (void)printf("skipped: this host has no IPv6 loopback\n");
        return;
    }
    config.listen_host = "::1";
    fixture_start_with(&fixture, 1, &config);
    dial("::1", transport_port(fixture.nodes[1].transport));
    FIXTURE_WAIT(&fixture, both_up(0, 1));
    FIXTURE_WAIT(&fixture, fixture_logged(&fixture, "address=[::1]:"));
}
END_TEST

START_TEST(any_address_takes_ipv4_and_names_and_ipv6_if_there_is_any)
{
    struct transport_config config = fixture_config(&fixture, 1);

    config.listen_host = "";
    fixture_start_with(&fixture, 1, &config);
    dial("127.0.0.1", transport_port(fixture.nodes[1].transport));
    FIXTURE_WAIT(&fixture, both_up(0, 1));
    if (has_ipv6()) {
        dial("::1", transport_port(fixture.nodes[1].transport));
        FIXTURE_WAIT(&fixture, fixture.nodes[0].up[TRANSPORT_RAFT][2] == 2);
    }
    fixture_stop(&fixture, 1);
    config.listen_host = "localhost";
    name_server_resolve("localhost");
    fixture_start_with(&fixture, 1, &config);
    dial("localhost", transport_port(fixture.nodes[1].transport));
    FIXTURE_WAIT(&fixture, both_up(0, 1));
}
END_TEST

START_TEST(a_removed_peer_is_left_and_may_be_set_again)
{
    fixture_start(&fixture, 1);
    fixture_join(&fixture, 0, 1);
    transport_peer_remove(fixture.nodes[0].transport, 2);
    ck_assert(!transport_connected(fixture.nodes[0].transport, TRANSPORT_RAFT, 2));
    FIXTURE_WAIT(&fixture, fixture.nodes[0].down[TRANSPORT_RAFT][2] == 1);
    FIXTURE_WAIT(&fixture, fixture.nodes[0].down[TRANSPORT_RPC][2] == 1);
    FIXTURE_WAIT(&fixture, fixture.nodes[0].in_down[TRANSPORT_RAFT][2] == 1);
    ck_assert_uint_eq(fixture.nodes[0].gone[TRANSPORT_RAFT][2], 0);
    fixture_introduce(&fixture, 0, 1);
    FIXTURE_WAIT(&fixture, both_up(0, 1));
}
END_TEST

/* ---- Refusals. The dialler is alpha, the acceptor beta. */

static void expect_refusals(unsigned count)
{
    FIXTURE_WAIT(&fixture, transport_counters(fixture.nodes[0].transport)->dialled >= 2 * count);
    for (unsigned i = 0; i < TRANSPORT_CHANNELS; i++) {
        ck_assert_uint_eq(fixture.nodes[0].up[i][2], 0);
        ck_assert_uint_eq(fixture.nodes[1].in_up[i][1], 0);
        ck_assert_uint_eq(fixture.nodes[1].in_down[i][1], 0);
    }
}

static const struct {
    enum qh_err code;
    const char *what;
    const char *advice;
} refusals[] = {
    {QH_EPEER, "the peer is not who it should be", "compare id, name and cluster"},
    {QH_EGENERATION, "the peer belongs to another generation", "must rejoin under a new id"},
    {QH_EROLLEDBACK, "rolled back or replaced",
     "move its data directory away and join as a new node"},
};

START_TEST(refusal_by_the_acceptor_is_reported_to_the_dialler)
{
    char line[128];

    fixture_start(&fixture, 1);
    fixture.nodes[1].check_answer = refusals[_i].code;
    fixture_introduce(&fixture, 0, 1);
    expect_refusals(5);
    FIXTURE_WAIT(&fixture, fixture_logged(&fixture, refusals[_i].advice));
    (void)snprintf(line, sizeof line, "refused by a peer: %.40s", refusals[_i].what);
    ck_assert_uint_eq(fixture_logged_count(&fixture, "refused by a peer: "), 1);
    ck_assert_uint_eq(fixture_logged_count(&fixture, "refused a peer: "), 1);
    ck_assert_uint_eq(fixture.nodes[0].checks, 0); /* a refusal is not checked */
    fixture.nodes[1].check_answer = QH_OK;
    FIXTURE_WAIT(&fixture, both_up(0, 1));
    fixture.nodes[1].check_answer = refusals[_i].code; /* logged again after a success */
    transport_peer_remove(fixture.nodes[1].transport, 1);
    FIXTURE_WAIT(&fixture, fixture_logged_count(&fixture, "refused by a peer: ") == 2);
}
END_TEST

START_TEST(refusal_by_the_dialler_is_reported_to_the_acceptor)
{
    fixture_start(&fixture, 1);
    fixture.nodes[0].check_answer = refusals[_i].code;
    fixture_introduce(&fixture, 0, 1);
    expect_refusals(5);
    ck_assert_uint_eq(fixture_logged_count(&fixture, "refused by a peer: "), 1);
    FIXTURE_WAIT(&fixture, fixture_logged(&fixture, refusals[_i].what));
    FIXTURE_WAIT(&fixture, fixture_logged(&fixture, refusals[_i].advice));
    ck_assert_uint_gt(transport_counters(fixture.nodes[1].transport)->refused, 1);
}
END_TEST

START_TEST(an_acceptor_with_another_id_than_dialled_is_refused)
{
    fixture_start(&fixture, 1);
    fixture.nodes[1].hello.id = 3;
    fixture_introduce(&fixture, 0, 1);
    expect_refusals(2);
    ck_assert_uint_eq(fixture.nodes[0].checks, 0);
    FIXTURE_WAIT(&fixture, fixture_logged(&fixture, "the peer is not who it should be"));
}
END_TEST

START_TEST(an_acceptor_with_another_name_than_dialled_is_refused)
{
    fixture_start(&fixture, 1);
    ck_assert_int_eq(transport_peer_set(fixture.nodes[0].transport, 2, "gamma", "127.0.0.1",
                                        transport_port(fixture.nodes[1].transport)),
                     QH_OK);
    expect_refusals(2);
    ck_assert_uint_eq(fixture.nodes[0].checks, 0);
}
END_TEST

START_TEST(a_dialler_with_the_certificate_of_another_node_is_refused)
{
    fixture_start(&fixture, 1);
    (void)snprintf(fixture.nodes[0].hello.name, sizeof fixture.nodes[0].hello.name, "gamma");
    fixture.nodes[0].hello.id = 3;
    fixture_introduce(&fixture, 0, 1);
    expect_refusals(2);
    ck_assert_uint_eq(fixture.nodes[1].checks, 0);
    FIXTURE_WAIT(&fixture,
                 fixture_logged(&fixture, "refused a peer: the peer is not who it should be"));
    FIXTURE_WAIT(
        &fixture,
        fixture_logged(&fixture, "peer=alpha")); /* the name that is proved, not the claimed one */
}
END_TEST

START_TEST(an_acceptor_with_the_certificate_of_another_node_is_refused)
{
    struct transport_config config = fixture_config(&fixture, 2);

    fixture_start_with(&fixture, 1, &config); /* beta's hello, gamma's certificate */
    fixture_introduce(&fixture, 0, 1);
    expect_refusals(2);
    ck_assert_uint_eq(fixture.nodes[0].checks, 0);
}
END_TEST

static void start_beta(void)
{
    fixture_start(&fixture, 1);
    fixture_introduce(&fixture, 0, 1);
    expect_refusals(2);
    ck_assert_uint_eq(fixture.nodes[0].checks + fixture.nodes[1].checks, 0);
    FIXTURE_WAIT(&fixture, fixture_logged(&fixture, "refused a connection: TLS failed"));
    FIXTURE_WAIT(&fixture, fixture_logged(&fixture, "no connection to a peer: TLS failed"));
    FIXTURE_WAIT(&fixture, fixture_logged(&fixture, "check that both certificates are valid"));
}

START_TEST(an_acceptor_of_a_foreign_authority_is_refused)
{
    certs_make_node_foreign(fixture.dir, "beta");
    start_beta();
    FIXTURE_WAIT(&fixture, fixture_logged(&fixture, "peers will refuse this node's certificate"));
    FIXTURE_WAIT(&fixture, fixture_logged(&fixture, "certificate verify failed"));
}
END_TEST

START_TEST(an_expired_acceptor_is_refused)
{
    certs_make_node_expired(fixture.dir, "beta");
    start_beta();
    ck_assert(fixture_logged(&fixture,
                             "peers will refuse this node's certificate: certificate has expired"));
    FIXTURE_WAIT(&fixture,
                 fixture_logged(&fixture, "certificate verify failed: certificate has expired"));
}
END_TEST

static void restart_alpha(void)
{
    fixture_stop(&fixture, 0);
    fixture_start(&fixture, 0);
    start_beta();
}

START_TEST(a_dialler_of_a_foreign_authority_is_refused)
{
    certs_make_node_foreign(fixture.dir, "alpha");
    restart_alpha();
}
END_TEST

START_TEST(an_expired_dialler_is_refused_and_hears_why)
{
    certs_make_node_expired(fixture.dir, "alpha");
    restart_alpha();
    FIXTURE_WAIT(&fixture,
                 fixture_logged(&fixture, "certificate verify failed: certificate has expired"));
    FIXTURE_WAIT(&fixture, fixture_logged(&fixture, "alert certificate expired"));
}
END_TEST

START_TEST(a_dialler_whose_certificate_names_no_node_is_refused)
{
    certs_make_subject(fixture.dir, "alpha", NULL);
    fixture_stop(&fixture, 0);
    fixture_start(&fixture, 0);
    fixture_start(&fixture, 1);
    fixture_introduce(&fixture, 0, 1);
    expect_refusals(2);
    FIXTURE_WAIT(&fixture, fixture_logged(&fixture, "the certificate's subject names no node"));
}
END_TEST

/* ---- Nobody answers. */

START_TEST(an_acceptor_that_says_nothing_is_given_up_after_the_handshakes_time)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t size = sizeof address;
    int listener = socket(AF_INET, SOCK_STREAM, 0);

    ck_assert_int_eq(bind(listener, (struct sockaddr *)&address, size), 0);
    ck_assert_int_eq(listen(listener, 64), 0);
    ck_assert_int_eq(getsockname(listener, (struct sockaddr *)&address, &size), 0);
    fixture.nodes[0].transport->env.handshake_ms = 50;
    dial("127.0.0.1", ntohs(address.sin_port));
    FIXTURE_WAIT(&fixture, transport_counters(fixture.nodes[0].transport)->dialled >= 4);
    ck_assert_uint_eq(fixture_logged_count(&fixture, "no answer within the handshake's time"), 1);
    (void)close(listener);
}
END_TEST

static void add_address_tests(TCase *tcase)
{
    tcase_add_test(tcase, a_peer_that_is_not_there_yet_is_dialled_until_it_is);
    tcase_add_test(tcase, a_connection_that_lasted_is_dialled_again_at_once);
    tcase_add_test(tcase, a_changed_address_moves_the_connections_and_the_same_one_does_not);
    tcase_add_test(tcase, a_dns_name_is_resolved);
    tcase_add_test(tcase, a_name_that_does_not_resolve_is_logged_once_and_asked_again);
    tcase_add_test(tcase, a_peer_may_be_removed_while_its_name_is_resolved);
    tcase_add_test(tcase, all_addresses_are_tried_in_turn);
    tcase_add_test(tcase, a_peer_is_found_again_while_its_name_hangs);
    tcase_add_test(tcase, a_peer_that_moved_is_found_by_its_name);
    tcase_add_loop_test(tcase, a_peer_is_found_at_its_source_before_its_name_follows, 0, 2);
    tcase_add_test(tcase, another_node_at_the_source_gets_no_hello_and_is_no_hint);
    tcase_add_test(tcase, the_source_of_a_peer_with_a_numeric_address_is_not_dialled);
    tcase_add_test(tcase, ipv6_works);
    tcase_add_test(tcase, any_address_takes_ipv4_and_names_and_ipv6_if_there_is_any);
    tcase_add_test(tcase, a_removed_peer_is_left_and_may_be_set_again);
    tcase_add_test(tcase, an_acceptor_that_says_nothing_is_given_up_after_the_handshakes_time);
}

static void add_refusal_tests(TCase *tcase)
{
    const int count = sizeof refusals / sizeof *refusals;

    tcase_add_loop_test(tcase, refusal_by_the_acceptor_is_reported_to_the_dialler, 0, count);
    tcase_add_loop_test(tcase, refusal_by_the_dialler_is_reported_to_the_acceptor, 0, count);
    tcase_add_test(tcase, an_acceptor_with_another_id_than_dialled_is_refused);
    tcase_add_test(tcase, an_acceptor_with_another_name_than_dialled_is_refused);
    tcase_add_test(tcase, a_dialler_with_the_certificate_of_another_node_is_refused);
    tcase_add_test(tcase, an_acceptor_with_the_certificate_of_another_node_is_refused);
    tcase_add_test(tcase, an_acceptor_of_a_foreign_authority_is_refused);
    tcase_add_test(tcase, an_expired_acceptor_is_refused);
    tcase_add_test(tcase, a_dialler_of_a_foreign_authority_is_refused);
    tcase_add_test(tcase, an_expired_dialler_is_refused_and_hears_why);
    tcase_add_test(tcase, a_dialler_whose_certificate_names_no_node_is_refused);
}

TEST_MAIN_WITH_THREADS()
{
    Suite *suite = suite_create("dial");
    TCase *tcase = tcase_create("addresses");

    tcase_set_timeout(tcase, 60);
    tcase_add_checked_fixture(tcase, open_fixture, close_fixture);
    add_address_tests(tcase);
    suite_add_tcase(suite, tcase);
    tcase = tcase_create("refusals");
    tcase_set_timeout(tcase, 60);
    tcase_add_checked_fixture(tcase, open_fixture, close_fixture);
    add_refusal_tests(tcase);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
