/* Tests the spare connections. tests/wan/run-narrow.sh has paths that really are narrow. */
#include <netinet/tcp.h>
#include <sys/socket.h>

#include "base/segment.h"
#include "tests/lib/test.h"
#include "tests/lib/transport_fixture.h"

static struct fixture fixture;
static struct fixture_node *const alpha = &fixture.nodes[0], *const beta = &fixture.nodes[1];

/* The kernel gives up no connection, so only a spare can replace one. */
static void open_fixture(void)
{
    fixture_open(&fixture);
    for (unsigned i = 0; i < 2; i++) {
        struct transport_config config = fixture_config(&fixture, i);

        config.user_timeout_ms = 0;
        fixture_start_with(&fixture, i, &config);
    }
    fixture_join(&fixture, 0, 1);
}

static void close_fixture(void)
{
    fixture_close(&fixture);
}

static struct dial *dial_of(enum transport_channel channel)
{
    return &alpha->transport->peers->dials[channel];
}

static int fd_of(enum transport_channel channel)
{
    uv_os_fd_t fd;

    ck_assert_int_eq(uv_fileno((const uv_handle_t *)&dial_of(channel)->conn->tcp, &fd), 0);
    return fd;
}

static unsigned segment_size_of(enum transport_channel channel)
{
    unsigned size = 0;

    ck_assert_int_eq(
        getsockopt(fd_of(channel), IPPROTO_TCP, TCP_MAXSEG, &size, &(socklen_t){sizeof size}), 0);
    return size;
}

static void drop_acknowledgements(enum transport_channel channel)
{
    FIXTURE_WAIT(&fixture,
                 dial_of(channel)->conn->flight.last.acked_size == dial_of(channel)->conn->written);
    fixture_set_deaf(&dial_of(channel)->conn->tcp, true);
}

START_TEST(forgotten_connections_are_replaced_although_one_is_idle)
{
    drop_acknowledgements(TRANSPORT_RAFT);
    drop_acknowledgements(TRANSPORT_RPC);
    fixture_send(&fixture, 0, TRANSPORT_RAFT, 1, 1, 50);
    FIXTURE_WAIT(&fixture, transport_forgotten_ms(alpha->transport, 2) != 0);
    fixture_send(&fixture, 0, TRANSPORT_RPC, 1, 1, 50);
    FIXTURE_WAIT(&fixture, beta->frames[TRANSPORT_RPC] == 1);
    ck_assert_uint_eq(beta->in_down[TRANSPORT_RAFT][1] + beta->in_down[TRANSPORT_RPC][1], 0);
    ck_assert_uint_gt(segment_size_of(TRANSPORT_RAFT), SEGMENT_SAFE);
}
END_TEST

START_TEST(a_stall_of_small_data_on_one_connection_replaces_nothing)
{
    drop_acknowledgements(TRANSPORT_RAFT);
    fixture_send(&fixture, 0, TRANSPORT_RAFT, 1, 1, 50);
    FIXTURE_WAIT(&fixture, dial_of(TRANSPORT_RAFT)->conn->flight.state == FLIGHT_STALLED);
    ck_assert_ptr_null(dial_of(TRANSPORT_RAFT)->spare);
    fixture_send(&fixture, 0, TRANSPORT_RPC, 1, 1, 50); /* It follows a ping. */
    FIXTURE_WAIT(&fixture, beta->frames[TRANSPORT_RPC] == 1);
}
END_TEST

START_TEST(a_stall_of_large_data_steps_down_until_a_trial_passes)
{
    drop_acknowledgements(TRANSPORT_RAFT);
    fixture_send(&fixture, 0, TRANSPORT_RAFT, 1, 1, 2000);
    FIXTURE_WAIT(&fixture, alpha->up[TRANSPORT_RAFT][2] == 2);
    ck_assert_uint_le(segment_size_of(TRANSPORT_RAFT), SEGMENT_SAFE);
    FIXTURE_WAIT(&fixture, alpha->up[TRANSPORT_RAFT][2] == 3);
    ck_assert_uint_gt(segment_size_of(TRANSPORT_RAFT), SEGMENT_SAFE);
    ck_assert(!fixture_logged(&fixture, "narrow"));
}
END_TEST

/* The kernel takes either frame at once. Only that of the second turn is a backlog. */
START_TEST(a_backlog_in_the_kernel_postpones_a_trial)
{
    struct dial *dial = dial_of(TRANSPORT_RAFT);

    drop_acknowledgements(TRANSPORT_RAFT);
    fixture_send(&fixture, 0, TRANSPORT_RAFT, 1, 1, REDIAL_BACKLOG_SIZE - (_i == 0 ? 1000u : 0u));
    dial->conn->path.segment_size = SEGMENT_SAFE;
    dial->up_ms = 0;
    redial_tick(dial);
    ck_assert_int_eq(dial->spare == NULL, _i == 1);
}
END_TEST

START_TEST(a_trial_replaces_no_connection_that_has_got_a_backlog_meanwhile)
{
    struct dial *dial = dial_of(TRANSPORT_RAFT);

    dial_begin_spare(dial, SPARE_TRIAL);
    transport_pause(beta->transport, true);
    fixture_send(&fixture, 0, TRANSPORT_RAFT, 1, 1, 1u << 20);
    FIXTURE_WAIT(&fixture, dial->spare == NULL);
    ck_assert_uint_eq(alpha->up[TRANSPORT_RAFT][2], 1);
    transport_pause(beta->transport, false);
    FIXTURE_WAIT(&fixture, beta->frames[TRANSPORT_RAFT] == 1);
}
END_TEST

START_TEST(a_stall_that_ends_by_itself_holds_back_spares)
{
    const struct flight *flight = &dial_of(TRANSPORT_RAFT)->conn->flight;
    struct peer *peer = alpha->transport->peers;

    drop_acknowledgements(TRANSPORT_RAFT);
    fixture_send(&fixture, 0, TRANSPORT_RAFT, 1, 1, 50);
    FIXTURE_WAIT(&fixture, flight->state == FLIGHT_STALLED);
    FIXTURE_WAIT(&fixture, transport_unacked_since_ms(alpha->transport, 2) == 0);
    fixture_set_deaf(&dial_of(TRANSPORT_RAFT)->conn->tcp, false);
    FIXTURE_WAIT(&fixture, peer->backoff_ms > 0);

    peer->backoff_ms = UINT32_MAX;
    drop_acknowledgements(TRANSPORT_RAFT);
    drop_acknowledgements(TRANSPORT_RPC);
    fixture_send(&fixture, 0, TRANSPORT_RAFT, 1, 2, 2000);
    FIXTURE_WAIT(&fixture, flight->state == FLIGHT_BLOCKED);
    ck_assert_ptr_null(dial_of(TRANSPORT_RAFT)->spare);
    ck_assert_uint_eq(transport_unacked_since_ms(alpha->transport, 2), 0);
    peer->backoff_ms = 1;
    FIXTURE_WAIT(&fixture, alpha->up[TRANSPORT_RAFT][2] == 2);
}
END_TEST

START_TEST(a_long_queue_is_no_stall)
{
    struct flight_sample sample = {
        .unacked_size = 2000, .round_trip_ms = 1000, .deviation_ms = 200};
    struct flight flight = {0};

    flight_update(&flight, &sample, 0);
    ck_assert_uint_eq(flight_due_ms(&flight), 1800);
    flight_update(&flight, &sample, 2900);
    ck_assert_int_eq(flight.state, FLIGHT_OVERDUE);
}
END_TEST

START_TEST(a_paused_machine_blames_no_firewall)
{
    drop_acknowledgements(TRANSPORT_RAFT);
    drop_acknowledgements(TRANSPORT_RPC);
    fixture_send(&fixture, 0, TRANSPORT_RAFT, 1, 1, 50);
    dial_of(TRANSPORT_RAFT)->ticked_ms -= 5000;
    for (unsigned i = 0; i < TRANSPORT_CHANNELS; i++) {
        FIXTURE_WAIT(&fixture, alpha->up[i][2] == 2 && dial_of(i)->retired == NULL);
    }
    ck_assert_uint_eq(transport_forgotten_ms(alpha->transport, 2), 0);
}
END_TEST

/* A congested line gets no spares, so the kernel gives the connection up. */
START_TEST(blocked_large_data_blames_no_firewall)
{
    alpha->transport->peers->backoff_ms = UINT32_MAX;
    drop_acknowledgements(TRANSPORT_RAFT);
    drop_acknowledgements(TRANSPORT_RPC);
    fixture_send(&fixture, 0, TRANSPORT_RAFT, 1, 1, 2000);
    FIXTURE_WAIT(&fixture, dial_of(TRANSPORT_RAFT)->conn->flight.state == FLIGHT_BLOCKED &&
                               conn_is_silent(dial_of(TRANSPORT_RPC)->conn));
    ck_assert_int_eq(setsockopt(fd_of(TRANSPORT_RAFT), IPPROTO_TCP, TCP_USER_TIMEOUT,
                                &(unsigned){1}, sizeof(unsigned)),
                     0);
    for (unsigned i = 0; i < TRANSPORT_CHANNELS; i++) {
        FIXTURE_WAIT(&fixture, alpha->up[i][2] >= 2);
    }
    ck_assert_uint_eq(transport_forgotten_ms(alpha->transport, 2), 0);
}
END_TEST

START_TEST(the_transport_closes_with_a_spare_or_a_retired_connection)
{
    dial_begin_spare(dial_of(TRANSPORT_RPC), SPARE_TRIAL);
    drop_acknowledgements(TRANSPORT_RAFT);
    dial_begin_spare(dial_of(TRANSPORT_RAFT), SPARE_FOLLOW);
    FIXTURE_WAIT(&fixture, _i == 0 || alpha->up[TRANSPORT_RAFT][2] == 2);
    fixture_stop(&fixture, 0);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("redial");
    TCase *tcase = tcase_create("redial");

    tcase_set_timeout(tcase, 60);
    tcase_add_checked_fixture(tcase, open_fixture, close_fixture);
    tcase_add_test(tcase, forgotten_connections_are_replaced_although_one_is_idle);
    tcase_add_test(tcase, a_stall_of_small_data_on_one_connection_replaces_nothing);
    tcase_add_test(tcase, a_stall_of_large_data_steps_down_until_a_trial_passes);
    tcase_add_loop_test(tcase, a_backlog_in_the_kernel_postpones_a_trial, 0, 2);
    tcase_add_test(tcase, a_trial_replaces_no_connection_that_has_got_a_backlog_meanwhile);
    tcase_add_test(tcase, a_stall_that_ends_by_itself_holds_back_spares);
    tcase_add_test(tcase, a_long_queue_is_no_stall);
    tcase_add_test(tcase, a_paused_machine_blames_no_firewall);
    tcase_add_test(tcase, blocked_large_data_blames_no_firewall);
    tcase_add_loop_test(tcase, the_transport_closes_with_a_spare_or_a_retired_connection, 0, 2);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
