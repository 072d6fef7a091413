/* Tests two and three transports over loopback: frames, queues, callbacks and shutdown. */
#include "raft-glue/net/transport.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdlib.h>
#include <string.h>

#include "raft-glue/replica_private.h"
#include "tests/lib/test.h"
#include "tests/lib/transport_fixture.h"

#define MIB (1u << 20)

static struct fixture fixture;

/* The results of the sent frames. */
static unsigned calls[QH_EREFUSED + 1];
static bool inside; /* in transport_send() */

static void on_sent(void *data, enum qh_err status)
{
    ck_assert(!inside);
    ck_assert_ptr_eq(data, &fixture);
    calls[status]++;
}

static unsigned all_calls(void)
{
    unsigned sum = 0;

    for (unsigned i = 0; i <= QH_EREFUSED; i++) {
        sum += calls[i];
    }
    return sum;
}

/* @count pieces, all of them the same @piece. */
static enum qh_err send_pieces(enum transport_channel channel, uint32_t number, struct bytes piece,
                               unsigned count)
{
    struct bytes *pieces = calloc(count + 1, sizeof *pieces);
    enum qh_err err;

    ck_assert_ptr_nonnull(pieces);
    for (unsigned i = 0; i < count; i++) {
        pieces[i] = piece;
    }
    inside = true;
    err = transport_send(fixture.nodes[0].transport, channel, 2,
                         (struct bytes){.base = (uint8_t *)&number, .size = sizeof number}, pieces,
                         count, on_sent, &fixture);
    inside = false;
    free(pieces); /* the array is ours, the bytes are the caller's */
    return err;
}

static struct conn *conn_to(unsigned from, unsigned to, enum transport_channel channel)
{
    const struct peer *peer = fixture.nodes[from].transport->peers;

    while (peer->id != to + 1) {
        peer = peer->next;
    }
    return peer->dials[channel].conn;
}

static void open_pair(void)
{
    memset(calls, 0, sizeof calls);
    fixture_open(&fixture);
    fixture_start(&fixture, 0);
    fixture_start(&fixture, 1);
    fixture_join(&fixture, 0, 1);
}

static void close_fixture(void)
{
    fixture_close(&fixture);
}

START_TEST(frames_arrive_on_both_channels_with_the_name_of_their_sender)
{
    fixture_send(&fixture, 0, TRANSPORT_RAFT, 1, 1, 600);
    FIXTURE_WAIT(&fixture, fixture.nodes[1].frames[TRANSPORT_RAFT] == 1);
    ck_assert_uint_eq(fixture.nodes[1].frames[TRANSPORT_RPC], 0);
    fixture_send(&fixture, 0, TRANSPORT_RPC, 1, 2, 600);
    FIXTURE_WAIT(&fixture, fixture.nodes[1].frames[TRANSPORT_RPC] == 1);
    fixture_send(&fixture, 1, TRANSPORT_RAFT, 0, 3, 1);
    FIXTURE_WAIT(&fixture, fixture.nodes[0].frames[TRANSPORT_RAFT] == 1);
    ck_assert_uint_eq(fixture.nodes[0].frame_bytes, 1);
}
END_TEST

START_TEST(each_side_hears_the_hello_of_the_other)
{
    ck_assert_uint_eq(fixture.nodes[0].heard.id, 2);
    ck_assert_str_eq(fixture.nodes[0].heard.name, "beta");
    ck_assert_mem_eq(fixture.nodes[1].heard.cluster, "all of one kind", 16);
    ck_assert_uint_eq(fixture.nodes[1].heard.generation, 1);
    ck_assert_uint_eq(fixture.nodes[1].heard.start_count, 5);
    ck_assert_uint_eq(fixture.nodes[1].heard.nonce, 77);
    ck_assert_uint_eq(fixture.nodes[1].heard.term, 3);
    ck_assert_uint_eq(fixture.nodes[1].checks, 4); /* both channels, both ways */
}
END_TEST

START_TEST(frames_for_a_deferred_peer_leave_later_and_its_buffers_shrink)
{
    const struct conn *conn = conn_to(0, 1, TRANSPORT_RAFT);
    uint64_t written = conn->written;

    transport_peer_defer(fixture.nodes[0].transport, 2, true);
    fixture_send(&fixture, 0, TRANSPORT_RAFT, 1, 1, 20000);
    fixture_send(&fixture, 0, TRANSPORT_RAFT, 1, 2, 600);
    ck_assert_uint_eq(conn->written, written);
    FIXTURE_WAIT(&fixture, fixture.nodes[1].frames[TRANSPORT_RAFT] == 2);
    FIXTURE_WAIT(&fixture, conn->pipe.out.room + conn->pipe.flight.room < 20000);
}
END_TEST

START_TEST(three_nodes_are_all_connected_with_each_other)
{
    fixture_start(&fixture, 2);
    fixture_join(&fixture, 0, 2);
    fixture_join(&fixture, 1, 2);
    fixture_send(&fixture, 2, TRANSPORT_RAFT, 0, 1, 10);
    fixture_send(&fixture, 2, TRANSPORT_RAFT, 1, 1, 10);
    FIXTURE_WAIT(&fixture, fixture.nodes[0].frames[0] == 1 && fixture.nodes[1].frames[0] == 1);
    ck_assert(transport_peer_present(fixture.nodes[0].transport, 2));
    ck_assert(transport_peer_present(fixture.nodes[0].transport, 3));
    ck_assert(!transport_peer_present(fixture.nodes[0].transport, 4));
}
END_TEST

/* Move everything that node 0 has read into the past. */
static void age_reads(unsigned ms)
{
    for (struct conn *conn = fixture.nodes[0].transport->inbound; conn != NULL; conn = conn->next) {
        conn->read_ms = uv_now(conn->env->loop) - ms;
    }
}

START_TEST(a_peer_that_freezes_before_its_first_report_is_not_heard_for_ever)
{
    static struct replica replica;
    unsigned silence_ms;

    replica.transport = fixture.nodes[0].transport;
    replica.loop = replica.transport->loop;
    replica.guard.raft = &replica.raft;
    FIXTURE_WAIT(&fixture, transport_peer_reads_reports(replica.transport, 2));
    silence_ms = replica_reports_silence_ms(&replica, 2);
    age_reads(silence_ms - 1);
    ck_assert(replica_hears(&replica, 2));
    age_reads(silence_ms);
    ck_assert(!replica_hears(&replica, 2));
}
END_TEST

START_TEST(frames_of_all_sizes_keep_their_order)
{
    static const size_t sizes[] = {4,     5,     600,   16379, 16380, 16381,
                                   16384, 32760, 65536, 65537, 300000};
    uint64_t bytes = 0;
    uint32_t number = 0;

    for (unsigned round = 0; round < 20; round++) {
        for (unsigned i = 0; i < sizeof sizes / sizeof *sizes; i++) {
            fixture_send(&fixture, 0, TRANSPORT_RAFT, 1, ++number, sizes[i]);
            bytes += sizes[i];
        }
        FIXTURE_WAIT(&fixture, fixture.nodes[1].frames[TRANSPORT_RAFT] == number);
    }
    ck_assert_uint_eq(fixture.nodes[1].frame_bytes, bytes);
    ck_assert(!fixture.nodes[1].disordered);
    ck_assert_uint_eq(transport_counters(fixture.nodes[0].transport)->frames_sent, number);
    ck_assert_uint_eq(transport_counters(fixture.nodes[1].transport)->frames_received, number);
    ck_assert_uint_gt(transport_counters(fixture.nodes[0].transport)->bytes_sent, bytes);
}
END_TEST

START_TEST(a_frame_is_handed_to_the_kernel_before_send_returns)
{
    uint64_t sent = transport_counters(fixture.nodes[0].transport)->bytes_sent;

    fixture_send(&fixture, 0, TRANSPORT_RAFT, 1, 1, 600);
    ck_assert_uint_ge(transport_counters(fixture.nodes[0].transport)->bytes_sent, sent + 604);
    ck_assert_uint_eq(transport_counters(fixture.nodes[0].transport)->frames_sent, 1);
}
END_TEST

START_TEST(the_callback_comes_once_and_later)
{
    static const uint8_t piece[3] = {1, 2, 3};

    for (uint32_t i = 1; i <= 100; i++) {
        ck_assert_int_eq(
            send_pieces(TRANSPORT_RPC, i, (struct bytes){.base = piece, .size = sizeof piece}, 2),
            QH_OK);
    }
    ck_assert_uint_eq(all_calls(), 0);
    FIXTURE_WAIT(&fixture, fixture.nodes[1].frames[TRANSPORT_RPC] == 100);
    ck_assert_uint_eq(calls[QH_OK], 100);
    ck_assert_uint_eq(all_calls(), 100);
    ck_assert_uint_eq(fixture.nodes[1].frame_bytes, 1000);
    ck_assert_uint_eq(fixture.nodes[1].sum, 100 + 2 * (1 + 2 + 3));
}
END_TEST

/* A callback that sends the next frame. */
static void on_sent_send_again(void *data, enum qh_err status)
{
    unsigned *left = data;
    const uint8_t byte = 1;
    const struct bytes piece = {.base = &byte, .size = 1};

    ck_assert_int_eq(status, QH_OK);
    if (*left > 0) {
        --*left;
        ck_assert_int_eq(transport_send(fixture.nodes[0].transport, TRANSPORT_RPC, 2, piece, NULL,
                                        0, on_sent_send_again, left),
                         QH_OK);
    }
}

START_TEST(callbacks_that_send_do_not_hold_up_the_loop)
{
    unsigned left = 1000, most;

    on_sent_send_again(&left, QH_OK);
    most = left;
    (void)uv_run(&fixture.loop, UV_RUN_NOWAIT);
    ck_assert_uint_ge(left + 2, most);
    FIXTURE_WAIT(&fixture, fixture.nodes[1].frames[TRANSPORT_RPC] == 1000);
    ck_assert_uint_eq(left, 0);
}
END_TEST

START_TEST(the_key_changes_after_so_many_records)
{
    const struct conn *conn = conn_to(0, 1, TRANSPORT_RAFT);

    fixture.nodes[0].transport->env.key_records = 10;
    for (uint32_t i = 1; i <= 995; i++) {
        fixture_send(&fixture, 0, TRANSPORT_RAFT, 1, i, 100);
    }
    FIXTURE_WAIT(&fixture, fixture.nodes[1].frames[TRANSPORT_RAFT] == 995);
    ck_assert(!fixture.nodes[1].disordered);
    ck_assert_uint_ge(conn->key_updates, 99);
    ck_assert_uint_eq(fixture.nodes[0].down[TRANSPORT_RAFT][2], 0);
}
END_TEST

static int option_of(const struct conn *conn, int level, int name)
{
    uv_os_fd_t fd = -1;
    int value = -1;
    socklen_t size = sizeof value;

    ck_assert_int_eq(uv_fileno((const uv_handle_t *)&conn->tcp, &fd), 0);
    ck_assert_int_eq(getsockopt(fd, level, name, &value, &size), 0);
    return value;
}

START_TEST(both_ends_notice_a_host_that_vanished)
{
    const struct conn *ends[] = {conn_to(0, 1, TRANSPORT_RAFT),
                                 fixture.nodes[0].transport->inbound};

    for (unsigned i = 0; i < 2; i++) {
        ck_assert_int_eq(option_of(ends[i], IPPROTO_TCP, TCP_USER_TIMEOUT), 3000);
        ck_assert_int_eq(option_of(ends[i], IPPROTO_TCP, TCP_NODELAY), 1);
        ck_assert_int_eq(option_of(ends[i], SOL_SOCKET, SO_KEEPALIVE), 1);
        ck_assert_int_eq(option_of(ends[i], IPPROTO_TCP, TCP_KEEPIDLE), 1);
        ck_assert_int_eq(option_of(ends[i], IPPROTO_TCP, TCP_KEEPINTVL), 1);
    }
}
END_TEST

START_TEST(the_loop_sleeps_when_no_callback_is_due)
{
    static const uint8_t piece[1] = {1};

    ck_assert_int_eq(send_pieces(TRANSPORT_RPC, 1, (struct bytes){.base = piece, .size = 1}, 1),
                     QH_OK);
    ck_assert(uv_is_active((uv_handle_t *)&fixture.nodes[0].transport->idle));
    FIXTURE_WAIT(&fixture, calls[QH_OK] == 1);
    ck_assert(!uv_is_active((uv_handle_t *)&fixture.nodes[0].transport->idle));
    ck_assert(!uv_is_active((uv_handle_t *)&fixture.nodes[0].transport->check));
}
END_TEST

static bool arrived_through_little_room(const struct conn *conn)
{
    ck_assert_uint_le(conn->pipe.out.room, PIPE_OUT_SIZE_MAX);
    ck_assert_uint_le(conn->pipe.flight.room, PIPE_OUT_SIZE_MAX);
    return fixture.nodes[1].frames[TRANSPORT_RAFT] == 1;
}

START_TEST(a_large_frame_needs_little_memory_at_the_sender)
{
    uint8_t *piece = malloc(MIB);
    const struct conn *conn = conn_to(0, 1, TRANSPORT_RAFT);

    ck_assert_ptr_nonnull(piece);
    memset(piece, 1, MIB);
    ck_assert_int_eq(send_pieces(TRANSPORT_RAFT, 0, (struct bytes){.base = piece, .size = MIB}, 64),
                     QH_OK);
    ck_assert_uint_eq(all_calls(), 0);
    FIXTURE_WAIT(&fixture, arrived_through_little_room(conn));
    ck_assert_uint_eq(fixture.nodes[1].frame_bytes, 64ull * MIB + 4);
    ck_assert_uint_eq(fixture.nodes[1].sum, 64ull * MIB);
    ck_assert_uint_eq(calls[QH_OK], 1);
    free(piece);
}
END_TEST

/* Sends pieces of 1 MiB, numbered from @sent, until the queue is full. Returns the total count. */
static unsigned fill_queue(enum transport_channel channel, struct bytes piece, unsigned sent)
{
    enum qh_err err;

    while ((err = send_pieces(channel, sent + 1, piece, 1)) == QH_OK) {
        sent++;
        ck_assert_uint_lt(sent, 1000);
    }
    ck_assert_int_eq(err, QH_EBUSY);
    return sent;
}

START_TEST(a_paused_receiver_fills_the_senders_queue_and_nothing_is_lost)
{
    uint8_t *base = calloc(1, MIB);
    unsigned sent = 0, last;

    ck_assert_ptr_nonnull(base);
    transport_pause(fixture.nodes[1].transport, true);
    do { /* until the kernel's buffers are full too */
        last = sent;
        sent = fill_queue(TRANSPORT_RAFT, (struct bytes){.base = base, .size = MIB}, sent);
        for (unsigned i = 0; i < 20; i++) {
            (void)uv_run(&fixture.loop, UV_RUN_NOWAIT);
        }
    } while (sent > last);
    ck_assert_uint_le(conn_to(0, 1, TRANSPORT_RAFT)->queue.size, TRANSPORT_QUEUE_SIZE_MAX);
    ck_assert_uint_gt(conn_to(0, 1, TRANSPORT_RAFT)->queue.size,
                      TRANSPORT_QUEUE_SIZE_MAX - 2 * MIB);
    ck_assert_uint_eq(fixture.nodes[1].frames[TRANSPORT_RAFT], 0);
    fixture_send(&fixture, 0, TRANSPORT_RPC, 1, 0, 8); /* the other channel goes on */
    FIXTURE_WAIT(&fixture, fixture.nodes[1].frames[TRANSPORT_RPC] == 1);
    transport_pause(fixture.nodes[1].transport, false);
    FIXTURE_WAIT(&fixture, fixture.nodes[1].frames[TRANSPORT_RAFT] == sent && calls[QH_OK] == sent);
    ck_assert_uint_eq(all_calls(), sent);
    ck_assert(!fixture.nodes[1].disordered);
    free(base);
}
END_TEST

START_TEST(it_is_known_when_a_peer_was_last_heard)
{
    const struct transport *transport = fixture.nodes[1].transport;
    uint64_t heard_ms = transport_heard_ms(transport, TRANSPORT_RPC, 1);

    ck_assert_uint_ne(heard_ms, 0);
    ck_assert_uint_eq(transport_heard_ms(transport, TRANSPORT_RPC, 99), 0); /* nobody */
    FIXTURE_WAIT(&fixture, uv_now(&fixture.loop) > heard_ms);
    ck_assert_uint_eq(transport_heard_ms(transport, TRANSPORT_RPC, 1), heard_ms);
    fixture_send(&fixture, 0, TRANSPORT_RPC, 1, 0, 8);
    FIXTURE_WAIT(&fixture, fixture.nodes[1].frames[TRANSPORT_RPC] == 1);
    ck_assert_uint_gt(transport_heard_ms(transport, TRANSPORT_RPC, 1), heard_ms);
    ck_assert_uint_lt(transport_heard_ms(transport, TRANSPORT_RAFT, 1),
                      transport_heard_ms(transport, TRANSPORT_RPC, 1));
    transport_pause(fixture.nodes[1].transport, true);
    heard_ms = uv_now(&fixture.loop);
    FIXTURE_WAIT(&fixture,
                 uv_now(&fixture.loop) > heard_ms); /* nothing is read, so nobody is silent */
    ck_assert_uint_eq(transport_heard_ms(transport, TRANSPORT_RPC, 1), uv_now(&fixture.loop));
    ck_assert_uint_gt(transport_round_trip_ms(transport), 0);
}
END_TEST

START_TEST(queued_frames_fail_once_when_the_connection_is_lost)
{
    uint8_t *base = calloc(1, MIB);
    unsigned sent;

    ck_assert_ptr_nonnull(base);
    transport_pause(fixture.nodes[1].transport, true);
    sent = fill_queue(TRANSPORT_RAFT, (struct bytes){.base = base, .size = MIB}, 0);
    fixture_stop(&fixture, 1);
    FIXTURE_WAIT(&fixture, all_calls() == sent);
    FIXTURE_WAIT(&fixture, fixture.nodes[0].down[TRANSPORT_RAFT][2] == 1);
    ck_assert_uint_gt(calls[QH_ECONN], 0);
    ck_assert_uint_eq(calls[QH_ECONN] + calls[QH_OK], sent);
    ck_assert_uint_eq(transport_counters(fixture.nodes[0].transport)->frames_dropped,
                      calls[QH_ECONN] + 1u); /* and the one that found the queue full */
    ck_assert_int_eq(send_pieces(TRANSPORT_RAFT, 1, (struct bytes){.base = base, .size = 1}, 1),
                     QH_ECONN);
    ck_assert(!transport_connected(fixture.nodes[0].transport, TRANSPORT_RAFT, 2));
    free(base);
}
END_TEST

START_TEST(closing_cancels_what_is_queued_before_it_says_closed)
{
    uint8_t *base = calloc(1, MIB);
    unsigned sent;

    ck_assert_ptr_nonnull(base);
    transport_pause(fixture.nodes[1].transport, true);
    sent = fill_queue(TRANSPORT_RAFT, (struct bytes){.base = base, .size = MIB}, 0);
    fixture_stop(&fixture, 0);
    ck_assert_uint_eq(all_calls(), sent);
    ck_assert_uint_gt(calls[QH_ECANCELED], 0);
    ck_assert_uint_eq(calls[QH_ECANCELED] + calls[QH_OK], sent);
    ck_assert_uint_eq(fixture.nodes[0].down[TRANSPORT_RAFT][2], 0);
    free(base);
}
END_TEST

START_TEST(a_frame_to_nobody_is_refused)
{
    uint32_t number = 1;
    struct bytes head = {.base = (uint8_t *)&number, .size = sizeof number};

    ck_assert_int_eq(transport_send(fixture.nodes[0].transport, TRANSPORT_RAFT, 3, head, NULL, 0,
                                    on_sent, &fixture),
                     QH_ECONN);
    ck_assert_int_eq(transport_peer_set(fixture.nodes[0].transport, 3, "gamma", "127.0.0.1", 1),
                     QH_OK);
    ck_assert_int_eq(transport_send(fixture.nodes[0].transport, TRANSPORT_RAFT, 3, head, NULL, 0,
                                    on_sent, &fixture),
                     QH_ECONN);
    ck_assert_uint_eq(all_calls(), 0);
}
END_TEST

START_TEST(the_largest_rpc_frame_passes_and_a_larger_one_does_not)
{
    uint8_t *base = calloc(1, TRANSPORT_RPC_FRAME_MAX + 1);
    struct bytes body = {.base = base, .size = TRANSPORT_RPC_FRAME_MAX + 1};

    ck_assert_ptr_nonnull(base);
    ck_assert_int_eq(
        transport_send(fixture.nodes[0].transport, TRANSPORT_RPC, 2, body, NULL, 0, NULL, NULL),
        QH_ELIMIT);
    body.size--;
    ck_assert_int_eq(
        transport_send(fixture.nodes[0].transport, TRANSPORT_RPC, 2, body, NULL, 0, NULL, NULL),
        QH_OK);
    FIXTURE_WAIT(&fixture, fixture.nodes[1].frames[TRANSPORT_RPC] == 1);
    ck_assert_uint_eq(fixture.nodes[1].frame_bytes, TRANSPORT_RPC_FRAME_MAX);
    free(base);
}
END_TEST

START_TEST(the_largest_raft_frame_is_counted_over_all_pieces)
{
    /* The frame is refused before any of its bytes is read. */
    struct bytes piece = {.base = (const uint8_t *)&fixture, .size = TRANSPORT_RAFT_FRAME_MAX / 2};

    ck_assert_int_eq(send_pieces(TRANSPORT_RAFT, 1, piece, 2), QH_ELIMIT);
    ck_assert_uint_eq(all_calls(), 0);
}
END_TEST

START_TEST(an_error_of_the_frame_callback_closes_the_connection)
{
    fixture.nodes[1].frame_answer = QH_EMALFORMED;
    fixture_send(&fixture, 0, TRANSPORT_RAFT, 1, 1, 10);
    FIXTURE_WAIT(&fixture, fixture.nodes[1].in_down[TRANSPORT_RAFT][1] == 1);
    ck_assert_uint_eq(fixture.nodes[1].gone[TRANSPORT_RAFT][1], 0);
    FIXTURE_WAIT(&fixture, fixture.nodes[0].down[TRANSPORT_RAFT][2] == 1);
    ck_assert(fixture_logged(&fixture, "does not follow its format"));
    FIXTURE_WAIT(&fixture, fixture.nodes[0].up[TRANSPORT_RAFT][2] == 2); /* it is dialled again */
    ck_assert_uint_eq(fixture.nodes[0].down[TRANSPORT_RPC][2], 0);
}
END_TEST

/* ---- The caller acts inside of callbacks. */

static void on_node_closed(void *data)
{
    struct fixture_node *node = data;

    node->closed = true;
}

static void close_inside(struct fixture_node *node)
{
    transport_close(node->transport, on_node_closed, node);
    node->transport = NULL;
}

static void remove_inside(struct fixture_node *node)
{
    transport_peer_remove(node->transport, 3 - node->id);
}

static void move_inside(struct fixture_node *node)
{
    ck_assert_int_eq(transport_peer_set(node->transport, 3 - node->id,
                                        fixture_name((unsigned)(2 - node->id)), "127.0.0.2", 1),
                     QH_OK);
}

static void (*const hooks[])(struct fixture_node *node) = {close_inside, remove_inside,
                                                           move_inside};
#define HOOKS 3

/* The test triggers every possible event between two nodes, and only requires a clean end. _i
 * selects the node, the event and the action. */
START_TEST(a_callback_may_close_remove_or_move)
{
    struct fixture_node *node = &fixture.nodes[_i % 2];
    struct fixture_node *other = &fixture.nodes[1 - _i % 2];

    fixture_start(&fixture, 1);
    node->hook_event = (enum fixture_event)(FIXTURE_CHECK + _i / 2 % 6);
    node->hook = hooks[_i / 2 / 6];
    fixture_introduce(&fixture, 0, 1);
    fixture_introduce(&fixture, 1, 0);
    while (node->hook_event != FIXTURE_NONE) {
        uint32_t number = 1;
        struct bytes body = {.base = (uint8_t *)&number, .size = sizeof number};

        (void)uv_run(&fixture.loop, UV_RUN_ONCE);
        if (transport_connected(other->transport, TRANSPORT_RPC, node->id) &&
            transport_connected(other->transport, TRANSPORT_RAFT, node->id) &&
            transport_send(other->transport, TRANSPORT_RPC, node->id, body, NULL, 0, NULL, NULL) ==
                QH_OK &&
            (node->hook_event == FIXTURE_DOWN || node->hook_event == FIXTURE_IN_DOWN)) {
            transport_peer_remove(other->transport, node->id);
        }
    }
    for (unsigned i = 0; i < 20; i++) {
        (void)uv_run(&fixture.loop, UV_RUN_ONCE);
    }
    if (node->transport == NULL) {
        FIXTURE_WAIT(&fixture, node->closed);
    }
}
END_TEST

static void open_alone(void)
{
    memset(calls, 0, sizeof calls);
    fixture_open(&fixture);
    fixture_start(&fixture, 0);
}

START_TEST(a_transport_closes_before_it_ever_connected)
{
    ck_assert_int_eq(transport_peer_set(fixture.nodes[0].transport, 2, "beta", "127.0.0.1", 1),
                     QH_OK);
    fixture_stop(&fixture, 0);
    fixture_start(&fixture, 0);
    ck_assert_int_eq(transport_peer_set(fixture.nodes[0].transport, 2, "beta", "127.0.0.1", 1),
                     QH_OK);
    (void)uv_run(&fixture.loop, UV_RUN_NOWAIT); /* the attempt has begun */
    fixture_stop(&fixture, 0);
}
END_TEST

START_TEST(a_transport_that_is_closing_takes_no_peer)
{
    struct transport *transport = fixture.nodes[0].transport;

    transport_close(transport, NULL, NULL);
    ck_assert_int_eq(transport_peer_set(transport, 2, "beta", "127.0.0.1", 1), QH_ECANCELED);
    fixture.nodes[0].transport = NULL;
}
END_TEST

START_TEST(sixty_four_peers_are_kept_and_no_more)
{
    struct transport *transport = fixture.nodes[0].transport;

    for (uint64_t id = 100; id < 100 + NODES_MAX; id++) {
        ck_assert_int_eq(transport_peer_set(transport, id, "node", "127.0.0.1", 1), QH_OK);
        ck_assert((inbound_limit(transport) > TRANSPORT_INBOUND_MAX) ==
                  (transport->peer_count > TRANSPORT_INBOUND_PEERS));
    }
    ck_assert_uint_eq(inbound_limit(transport), 2 * NODES_MAX + 32);
    ck_assert_int_eq(transport_peer_set(transport, 99, "node", "127.0.0.1", 1), QH_ELIMIT);
    ck_assert_int_eq(transport_peer_set(transport, 100, "node", "127.0.0.1", 2), QH_OK);
    transport_peer_remove(transport, 107);
    transport_peer_remove(transport, 107);
    ck_assert_int_eq(transport_peer_set(transport, 99, "node", "127.0.0.1", 1), QH_OK);
}
END_TEST

START_TEST(a_peer_without_id_name_host_or_port_is_refused)
{
    struct transport *transport = fixture.nodes[0].transport;
    char host[TRANSPORT_HOST_ROOM + 1];

    memset(host, 'h', sizeof host);
    host[TRANSPORT_HOST_ROOM] = '\0';
    ck_assert_int_eq(transport_peer_set(transport, 0, "beta", "127.0.0.1", 1), QH_EINVAL);
    ck_assert_int_eq(transport_peer_set(transport, 2, "", "127.0.0.1", 1), QH_EINVAL);
    ck_assert_int_eq(transport_peer_set(transport, 2, "be ta", "127.0.0.1", 1), QH_EINVAL);
    ck_assert_int_eq(transport_peer_set(transport, 2, "beta", "", 1), QH_EINVAL);
    ck_assert_int_eq(transport_peer_set(transport, 2, "beta", host, 1), QH_EINVAL);
    ck_assert_int_eq(transport_peer_set(transport, 2, "beta", host + 1, 1), QH_OK);
    ck_assert_int_eq(transport_peer_set(transport, 2, "beta", "127.0.0.1", 0), QH_EINVAL);
}
END_TEST

START_TEST(the_configuration_is_checked)
{
    struct transport_config config = fixture_config(&fixture, 1);
    const struct transport_callbacks callbacks = {0};
    struct transport *transport = NULL;

    config.retry_ms = 9;
    ck_assert_int_eq(transport_new(&fixture.loop, &config, callbacks, &transport), QH_EINVAL);
    config.retry_ms = 60001;
    ck_assert_int_eq(transport_new(&fixture.loop, &config, callbacks, &transport), QH_EINVAL);
    config.retry_ms = 10;
    config.source = "localhost"; /* a name is no source: it could mean several */
    ck_assert_int_eq(transport_new(&fixture.loop, &config, callbacks, &transport), QH_EINVAL);
    config.source = "127.0.0.9";
    config.tls.key_file = "/nonexistent";
    ck_assert_int_eq(transport_new(&fixture.loop, &config, callbacks, &transport), QH_ETLS);
    ck_assert(fixture_logged(&fixture, "/nonexistent"));
    ck_assert_ptr_null(transport);
}
END_TEST

START_TEST(a_port_in_use_is_told)
{
    struct transport_config config = fixture_config(&fixture, 1);
    const struct transport_callbacks callbacks = {0};
    struct transport *transport = NULL;

    config.listen_port = transport_port(fixture.nodes[0].transport);
    ck_assert_int_eq(transport_new(&fixture.loop, &config, callbacks, &transport), QH_OK);
    ck_assert_int_eq(transport_listen(transport), QH_EEXIST);
    ck_assert(fixture_logged(&fixture, "cannot listen"));
    transport_close(transport, NULL, NULL);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("transport");
    TCase *tcase = tcase_create("pair");

    tcase_set_timeout(tcase, 60);
    tcase_add_checked_fixture(tcase, open_pair, close_fixture);
    tcase_add_test(tcase, frames_arrive_on_both_channels_with_the_name_of_their_sender);
    tcase_add_test(tcase, each_side_hears_the_hello_of_the_other);
    tcase_add_test(tcase, frames_for_a_deferred_peer_leave_later_and_its_buffers_shrink);
    tcase_add_test(tcase, three_nodes_are_all_connected_with_each_other);
    tcase_add_test(tcase, a_peer_that_freezes_before_its_first_report_is_not_heard_for_ever);
    tcase_add_test(tcase, frames_of_all_sizes_keep_their_order);
    tcase_add_test(tcase, a_frame_is_handed_to_the_kernel_before_send_returns);
    tcase_add_test(tcase, the_callback_comes_once_and_later);
    tcase_add_test(tcase, callbacks_that_send_do_not_hold_up_the_loop);
    tcase_add_test(tcase, the_key_changes_after_so_many_records);
    tcase_add_test(tcase, both_ends_notice_a_host_that_vanished);
    tcase_add_test(tcase, the_loop_sleeps_when_no_callback_is_due);
    tcase_add_test(tcase, a_large_frame_needs_little_memory_at_the_sender);
    tcase_add_test(tcase, a_paused_receiver_fills_the_senders_queue_and_nothing_is_lost);
    tcase_add_test(tcase, it_is_known_when_a_peer_was_last_heard);
    tcase_add_test(tcase, queued_frames_fail_once_when_the_connection_is_lost);
    tcase_add_test(tcase, closing_cancels_what_is_queued_before_it_says_closed);
    tcase_add_test(tcase, a_frame_to_nobody_is_refused);
    tcase_add_test(tcase, the_largest_rpc_frame_passes_and_a_larger_one_does_not);
    tcase_add_test(tcase, the_largest_raft_frame_is_counted_over_all_pieces);
    tcase_add_test(tcase, an_error_of_the_frame_callback_closes_the_connection);
    suite_add_tcase(suite, tcase);

    tcase = tcase_create("alone");
    tcase_add_checked_fixture(tcase, open_alone, close_fixture);
    tcase_add_loop_test(tcase, a_callback_may_close_remove_or_move, 0, 2 * 6 * HOOKS);
    tcase_add_test(tcase, a_transport_closes_before_it_ever_connected);
    tcase_add_test(tcase, a_transport_that_is_closing_takes_no_peer);
    tcase_add_test(tcase, sixty_four_peers_are_kept_and_no_more);
    tcase_add_test(tcase, a_peer_without_id_name_host_or_port_is_refused);
    tcase_add_test(tcase, the_configuration_is_checked);
    tcase_add_test(tcase, a_port_in_use_is_told);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
