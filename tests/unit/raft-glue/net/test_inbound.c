/* Tests inbound connections: replacement by a newer connection, dead peers, and limits. */
#include <signal.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/clock.h"
#include "tests/lib/raw_peer.h"
#include "tests/lib/stopwatch.h"
#include "tests/lib/test.h"
#include "tests/lib/transport_fixture.h"

#define IDLE_MS 600000u
#define PAUSED_FRAMES 16u /* of 1 MiB: more than fits into the buffers of two sockets */

static struct fixture fixture;

static void open_beta(void)
{
    fixture_open(&fixture);
    fixture_start(&fixture, 1);
}

static void open_pair(void)
{
    open_beta();
    fixture_start(&fixture, 0);
    fixture_join(&fixture, 0, 1);
}

static void close_fixture(void)
{
    fixture_close(&fixture);
}

static const struct fixture_node *beta(void)
{
    return &fixture.nodes[1];
}

/* Runs alpha in its own process, which knows beta's port. */
static int be_alpha(struct fixture *parent, void *data)
{
    static struct fixture child;
    const uint16_t *port = data;

    fixture_open_child(&child, parent);
    fixture_start(&child, 0);
    ck_assert_int_eq(transport_peer_set(child.nodes[0].transport, 2, "beta", "127.0.0.1", *port),
                     QH_OK);
    while (uv_run(&child.loop, UV_RUN_ONCE) != 0) {
    }
    return 0;
}

static bool alpha_is_here(void)
{
    return beta()->in_up[TRANSPORT_RAFT][1] == 1 && beta()->in_up[TRANSPORT_RPC][1] == 1;
}

START_TEST(a_killed_process_is_gone_at_once_on_both_channels)
{
    uint16_t port = transport_port(fixture.nodes[1].transport);
    struct process other = fixture_fork(&fixture, be_alpha, &port);
    struct stopwatch watch;

    FIXTURE_WAIT(&fixture, alpha_is_here());
    stopwatch_start(&watch);
    ck_assert(process_signal(&other, SIGKILL));
    FIXTURE_WAIT(&fixture,
                 beta()->gone[TRANSPORT_RAFT][1] == 1 && beta()->gone[TRANSPORT_RPC][1] == 1);
    ck_assert_uint_lt(stopwatch_ms(&watch), 1000);
    ck_assert(!transport_peer_present(fixture.nodes[1].transport, 1));
    FIXTURE_WAIT(&fixture, process_wait(&other, 0));
}
END_TEST

START_TEST(a_killed_process_is_noticed_while_its_raft_connection_is_paused)
{
    uint16_t port = transport_port(fixture.nodes[1].transport);
    struct process other = fixture_fork(&fixture, be_alpha, &port);

    FIXTURE_WAIT(&fixture, alpha_is_here());
    transport_pause(fixture.nodes[1].transport, true);
    ck_assert(process_signal(&other, SIGKILL));
    FIXTURE_WAIT(&fixture, beta()->gone[TRANSPORT_RPC][1] == 1);
    ck_assert_uint_eq(beta()->in_down[TRANSPORT_RAFT][1], 0);
    transport_pause(fixture.nodes[1].transport, false);
    FIXTURE_WAIT(&fixture, beta()->gone[TRANSPORT_RAFT][1] == 1);
    FIXTURE_WAIT(&fixture, process_wait(&other, 0));
}
END_TEST

START_TEST(a_process_that_is_stopped_in_order_is_gone_too)
{
    fixture_stop(&fixture, 0);
    FIXTURE_WAIT(&fixture,
                 beta()->gone[TRANSPORT_RAFT][1] == 1 && beta()->gone[TRANSPORT_RPC][1] == 1);
    ck_assert_uint_eq(beta()->in_down[TRANSPORT_RAFT][1], 1);
}
END_TEST

START_TEST(a_peer_that_leaves_us_but_lives_is_not_gone)
{
    transport_peer_remove(fixture.nodes[0].transport, 2);
    FIXTURE_WAIT(&fixture,
                 beta()->in_down[TRANSPORT_RAFT][1] == 1 && beta()->in_down[TRANSPORT_RPC][1] == 1);
    ck_assert_uint_eq(beta()->gone[TRANSPORT_RAFT][1] + beta()->gone[TRANSPORT_RPC][1], 0);
}
END_TEST

/* Gamma's connection to beta. */
static const struct conn *dialled(enum transport_channel channel)
{
    return fixture.nodes[2].transport->peers->dials[channel].conn;
}

/* Simulates a cut link or a host without power. Both ends notice after about the user timeout,
 * although neither had data to send. Neither end mistakes the loss for the exit of a process. */
START_TEST(a_host_that_vanished_is_noticed_and_not_gone)
{
    struct transport_config config = fixture_config(&fixture, 2);
    const struct conn *inbound;

    config.user_timeout_ms = 1000;
    config.retry_ms = 60000; /* or a new connection would replace the old one */
    fixture_start_with(&fixture, 2, &config);
    fixture.nodes[1].transport->env.user_timeout_ms = 1000;
    fixture_introduce(&fixture, 2, 1);
    FIXTURE_WAIT(&fixture,
                 beta()->in_up[TRANSPORT_RAFT][3] == 1 && beta()->in_up[TRANSPORT_RPC][3] == 1);
    for (inbound = beta()->transport->inbound; inbound->hello.id != 3; inbound = inbound->next) {
    }
    fixture_set_deaf(&inbound->tcp, true);
    fixture_set_deaf(&dialled(inbound->channel)->tcp, true);
    FIXTURE_WAIT(&fixture, beta()->in_down[0][3] + beta()->in_down[1][3] == 1);
    FIXTURE_WAIT(&fixture, fixture.nodes[2].down[0][2] + fixture.nodes[2].down[1][2] == 1);
    ck_assert_uint_eq(beta()->gone[0][3] + beta()->gone[1][3], 0);
    ck_assert(fixture_logged(&fixture, "timed out"));
}
END_TEST

/* Beta does not read, and gamma sends it more data than the kernel buffers hold. The short user
 * timeout applies only after gamma has seen the closed window, however long that takes. */
static void fill_window(void)
{
    const unsigned user_timeout_ms = 600;
    struct transport_config config = fixture_config(&fixture, 2);

    config.user_timeout_ms = user_timeout_ms;
    fixture_start_with(&fixture, 2, &config);
    fixture_introduce(&fixture, 2, 1);
    FIXTURE_WAIT(&fixture,
                 beta()->in_up[TRANSPORT_RAFT][3] == 1 && beta()->in_up[TRANSPORT_RPC][3] == 1);
    fixture.nodes[2].transport->env.user_timeout_ms = FIXTURE_PATIENCE_MS;
    FIXTURE_WAIT(&fixture, dialled(TRANSPORT_RAFT)->user_timeout_ms == FIXTURE_PATIENCE_MS);
    transport_pause(beta()->transport, true);
    for (uint32_t number = 1; number <= PAUSED_FRAMES; number++) {
        fixture_send(&fixture, 2, TRANSPORT_RAFT, 1, number, 1u << 20);
    }
    FIXTURE_WAIT(&fixture, dialled(TRANSPORT_RAFT)->window_closed);
    fixture.nodes[2].transport->env.user_timeout_ms = user_timeout_ms;
}

START_TEST(a_peer_that_pauses_longer_than_the_user_timeout_keeps_its_connection)
{
    uint64_t start_ms;

    fill_window();
    start_ms = uv_now(&fixture.loop);
    FIXTURE_WAIT(&fixture, uv_now(&fixture.loop) - start_ms > 3000);
    ck_assert_uint_eq(fixture.nodes[2].down[TRANSPORT_RAFT][2], 0);
    transport_pause(beta()->transport, false);
    FIXTURE_WAIT(&fixture, beta()->frames[TRANSPORT_RAFT] == PAUSED_FRAMES);
    ck_assert(!beta()->disordered);
    FIXTURE_WAIT(&fixture, !dialled(TRANSPORT_RAFT)->window_closed); /* the limit counts again */
}
END_TEST

START_TEST(a_host_that_vanished_while_it_paused_is_noticed)
{
    fill_window();
    fixture_set_deaf(&dialled(TRANSPORT_RAFT)->tcp, true);
    fixture_set_deaf(&dialled(TRANSPORT_RPC)->tcp, true);
    FIXTURE_WAIT(&fixture, fixture.nodes[2].down[TRANSPORT_RPC][2] == 1);
    FIXTURE_WAIT(&fixture, fixture.nodes[2].down[TRANSPORT_RAFT][2] == 1);
}
END_TEST

START_TEST(the_newer_connection_of_a_peer_replaces_the_older)
{
    struct transport_config config = fixture_config(&fixture, 0);

    fixture.nodes[2].hello = fixture.nodes[0].hello; /* alpha once more, in gamma's place */
    fixture_start_with(&fixture, 2, &config);
    fixture_introduce(&fixture, 2, 1);
    FIXTURE_WAIT(&fixture, fixture.nodes[0].down[TRANSPORT_RAFT][2] >= 1);
    fixture_stop(&fixture, 0); /* or the two would replace each other for ever */
    FIXTURE_WAIT(&fixture, transport_connected(fixture.nodes[2].transport, TRANSPORT_RAFT, 2) &&
                               transport_connected(fixture.nodes[2].transport, TRANSPORT_RPC, 2));
    fixture_send(&fixture, 2, TRANSPORT_RAFT, 1, 1, 10);
    FIXTURE_WAIT(&fixture, beta()->frames[TRANSPORT_RAFT] == 1);
    ck_assert(transport_peer_present(fixture.nodes[1].transport, 1));
    /* No replacement was reported as the peer's absence. */
    ck_assert_uint_eq(beta()->in_up[TRANSPORT_RAFT][1], beta()->in_down[TRANSPORT_RAFT][1] + 1);
    ck_assert_uint_le(beta()->in_down[TRANSPORT_RAFT][1], 1);
}
END_TEST

/* Like the previous case, but no node stops. Only the older connection is closed. */
START_TEST(a_replaced_connection_is_not_reported)
{
    struct transport_config config = fixture_config(&fixture, 0);

    config.retry_ms = 60000;
    fixture.nodes[0].transport->retry_ms = 60000; /* the older one comes back late */
    fixture.nodes[2].hello = fixture.nodes[0].hello;
    fixture_start_with(&fixture, 2, &config);
    fixture_introduce(&fixture, 2, 1);
    FIXTURE_WAIT(&fixture, fixture.nodes[0].down[TRANSPORT_RAFT][2] == 1 &&
                               fixture.nodes[0].down[TRANSPORT_RPC][2] == 1);
    FIXTURE_WAIT(&fixture, beta()->transport->inbound_count == 2);
    ck_assert_uint_eq(beta()->in_up[TRANSPORT_RAFT][1], 1);
    ck_assert_uint_eq(beta()->in_down[TRANSPORT_RAFT][1], 0);
    ck_assert_uint_eq(beta()->in_down[TRANSPORT_RPC][1], 0);
}
END_TEST

/* ---- Idle. */

START_TEST(a_silent_raft_connection_is_closed_and_its_peer_not_gone)
{
    struct transport_config config = fixture_config(&fixture, 2);

    config.idle_ms = 50;
    fixture_start_with(&fixture, 2, &config);
    fixture_introduce(&fixture, 1, 2);
    FIXTURE_WAIT(&fixture, fixture.nodes[2].in_down[TRANSPORT_RAFT][2] == 1);
    ck_assert_uint_eq(fixture.nodes[2].gone[TRANSPORT_RAFT][2], 0);
    ck_assert_uint_eq(fixture.nodes[2].in_down[TRANSPORT_RPC][2], 0);
    FIXTURE_WAIT(&fixture, fixture.nodes[1].up[TRANSPORT_RAFT][3] >= 2); /* dialled again */
}
END_TEST

/* Let the timer of an inbound connection expire now. Returns true if it closes the connection. */
static bool is_closed_as_idle(struct conn *conn)
{
    const unsigned *down = &fixture.nodes[2].in_down[TRANSPORT_RAFT][2];

    uv_timer_set_repeat(&conn->timer, 1);
    ck_assert_int_eq(uv_timer_again(&conn->timer), 0);
    uv_timer_set_repeat(&conn->timer, 0);
    FIXTURE_WAIT(&fixture, *down > 0 || uv_timer_get_due_in(&conn->timer) > 1);
    return *down > 0;
}

START_TEST(a_raft_connection_that_speaks_or_is_paused_is_not_idle)
{
    struct transport_config config = fixture_config(&fixture, 2);
    struct fixture_node *gamma = &fixture.nodes[2];
    struct conn *conn;

    config.idle_ms = IDLE_MS;
    fixture_start_with(&fixture, 2, &config);
    fixture_join(&fixture, 1, 2);
    for (conn = gamma->transport->inbound; conn->channel != TRANSPORT_RAFT; conn = conn->next) {
    }
    conn->read_ms -= IDLE_MS;
    fixture_send(&fixture, 1, TRANSPORT_RAFT, 2, 1, 8);
    FIXTURE_WAIT(&fixture, gamma->frames[TRANSPORT_RAFT] == 1);
    ck_assert(!is_closed_as_idle(conn));
    transport_pause(gamma->transport, true);
    conn->read_ms -= IDLE_MS;
    ck_assert(!is_closed_as_idle(conn));
    transport_pause(gamma->transport, false);
    ck_assert(!is_closed_as_idle(conn));
    conn->read_ms -= IDLE_MS;
    ck_assert(is_closed_as_idle(conn));
}
END_TEST

START_TEST(a_connection_made_during_a_pause_is_paused)
{
    transport_pause(fixture.nodes[1].transport, true);
    fixture_start(&fixture, 2);
    fixture_join(&fixture, 1, 2);
    fixture_send(&fixture, 2, TRANSPORT_RPC, 1, 1, 8);
    fixture_send(&fixture, 2, TRANSPORT_RAFT, 1, 1, 8);
    FIXTURE_WAIT(&fixture, beta()->frames[TRANSPORT_RPC] == 1);
    for (unsigned i = 0; i < 20; i++) {
        (void)uv_run(&fixture.loop, UV_RUN_NOWAIT);
    }
    ck_assert_uint_eq(beta()->frames[TRANSPORT_RAFT], 0);
    transport_pause(fixture.nodes[1].transport, false);
    FIXTURE_WAIT(&fixture, beta()->frames[TRANSPORT_RAFT] == 1);
}
END_TEST

/* ---- Places. */

static bool is_closed(int fd)
{
    char byte;

    return recv(fd, &byte, 1, MSG_DONTWAIT) == 0;
}

START_TEST(the_65th_stranger_takes_the_place_of_the_first)
{
    uint16_t port = transport_port(fixture.nodes[1].transport);
    int fds[TRANSPORT_INBOUND_MAX + 1];

    for (unsigned i = 0; i < TRANSPORT_INBOUND_MAX; i++) {
        fds[i] = raw_connect(port);
        ck_assert_int_ge(fds[i], 0);
    }
    FIXTURE_WAIT(&fixture, beta()->transport->inbound_count == TRANSPORT_INBOUND_MAX);
    ck_assert_uint_eq(transport_counters(beta()->transport)->refused, 0);
    fds[TRANSPORT_INBOUND_MAX] = raw_connect(port);
    FIXTURE_WAIT(&fixture, is_closed(fds[0]));
    FIXTURE_WAIT(&fixture, beta()->transport->inbound_count == TRANSPORT_INBOUND_MAX);
    ck_assert_uint_eq(transport_counters(beta()->transport)->refused, 1);
    for (unsigned i = 1; i <= TRANSPORT_INBOUND_MAX; i++) {
        ck_assert(!is_closed(fds[i]));
    }
    fixture_start(&fixture, 0); /* and a peer still gets in */
    fixture_introduce(&fixture, 0, 1);
    FIXTURE_WAIT(&fixture, alpha_is_here());
    ck_assert(is_closed(fds[1]));
    for (unsigned i = 0; i <= TRANSPORT_INBOUND_MAX; i++) {
        (void)close(fds[i]);
    }
}
END_TEST

START_TEST(without_descriptors_connections_wait_and_the_loop_goes_on)
{
    int fd = raw_connect(transport_port(fixture.nodes[1].transport));
    struct rlimit limit, none;
    uint64_t start_ms;
    unsigned turns = 0;

    ck_assert_int_ge(fd, 0);
    ck_assert_int_eq(getrlimit(RLIMIT_NOFILE, &limit), 0);
    none = limit;
    none.rlim_cur = 3;
    ck_assert_int_eq(setrlimit(RLIMIT_NOFILE, &none), 0);
    start_ms = clock_monotonic_ms();
    while (clock_monotonic_ms() - start_ms < 3 * LISTENER_RETRY_MS) {
        (void)uv_run(&fixture.loop, UV_RUN_ONCE);
        turns++;
    }
    ck_assert_uint_lt(turns, 1000); /* other timers run as well */
    ck_assert_uint_eq(beta()->transport->inbound_count, 0);
    FIXTURE_WAIT(&fixture, fixture_logged(&fixture, "cannot accept connections of peers"));
    ck_assert_int_eq(setrlimit(RLIMIT_NOFILE, &limit), 0);
    FIXTURE_WAIT(&fixture, beta()->transport->inbound_count == 1);
    (void)close(fd);
}
END_TEST

START_TEST(a_stranger_does_not_take_the_place_of_a_peer)
{
    int fd;

    fixture.nodes[1].transport->inbound_max = 2; /* alpha has both */
    fd = raw_connect(transport_port(fixture.nodes[1].transport));
    ck_assert_int_ge(fd, 0);
    FIXTURE_WAIT(&fixture, is_closed(fd));
    ck_assert(transport_connected(fixture.nodes[0].transport, TRANSPORT_RAFT, 2));
    ck_assert(transport_connected(fixture.nodes[0].transport, TRANSPORT_RPC, 2));
    ck_assert_uint_eq(beta()->in_down[TRANSPORT_RAFT][1] + beta()->in_down[TRANSPORT_RPC][1], 0);
    ck_assert(fixture_logged(&fixture, "the port for peers has 2 connections, which is the limit"));
    ck_assert(fixture_logged(&fixture, "let only the cluster's nodes reach the port"));
    (void)close(fd);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("inbound");
    TCase *tcase = tcase_create("beta");

    tcase_set_timeout(tcase, 60);
    tcase_add_checked_fixture(tcase, open_beta, close_fixture);
    tcase_add_test(tcase, a_killed_process_is_gone_at_once_on_both_channels);
    tcase_add_test(tcase, a_killed_process_is_noticed_while_its_raft_connection_is_paused);
    tcase_add_test(tcase, a_silent_raft_connection_is_closed_and_its_peer_not_gone);
    tcase_add_test(tcase, a_raft_connection_that_speaks_or_is_paused_is_not_idle);
    tcase_add_test(tcase, a_connection_made_during_a_pause_is_paused);
    tcase_add_test(tcase, the_65th_stranger_takes_the_place_of_the_first);
    tcase_add_test(tcase, without_descriptors_connections_wait_and_the_loop_goes_on);
    suite_add_tcase(suite, tcase);

    tcase = tcase_create("pair");
    tcase_set_timeout(tcase, 60);
    tcase_add_checked_fixture(tcase, open_pair, close_fixture);
    tcase_add_test(tcase, a_process_that_is_stopped_in_order_is_gone_too);
    tcase_add_test(tcase, a_peer_that_leaves_us_but_lives_is_not_gone);
    tcase_add_test(tcase, a_host_that_vanished_is_noticed_and_not_gone);
    tcase_add_test(tcase, a_peer_that_pauses_longer_than_the_user_timeout_keeps_its_connection);
    tcase_add_test(tcase, a_host_that_vanished_while_it_paused_is_noticed);
    tcase_add_test(tcase, the_newer_connection_of_a_peer_replaces_the_older);
    tcase_add_test(tcase, a_replaced_connection_is_not_reported);
    tcase_add_test(tcase, a_stranger_does_not_take_the_place_of_a_peer);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
