/* Runs transports on one loop, and records their callbacks. */
#include "tests/lib/transport_fixture.h"

#include <netinet/in.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/log.h"
#include "tests/lib/certs.h"
#include "tests/lib/driver.h"
#include "tests/lib/test.h"

const char *fixture_name(unsigned node)
{
    static const char *const names[FIXTURE_NODES] = {"alpha", "beta", "gamma"};

    return names[node];
}

static void on_line(void *data, enum log_level level, const char *line)
{
    struct fixture *fixture = data;
    size_t room = sizeof fixture->log - fixture->log_size;
    int length = snprintf(fixture->log + fixture->log_size, room, "%d %s\n", (int)level, line);

    if (length > 0 && (size_t)length < room) {
        fixture->log_size += (size_t)length;
    }
}

unsigned fixture_logged_count(const struct fixture *fixture, const char *text)
{
    unsigned count = 0;

    for (const char *at = strstr(fixture->log, text); at != NULL; at = strstr(at + 1, text)) {
        count++;
    }
    return count;
}

bool fixture_logged(const struct fixture *fixture, const char *text)
{
    return fixture_logged_count(fixture, text) > 0;
}

/* ---- Waiting. */

static void on_tick(uv_timer_t *timer)
{
    (void)timer; /* wakes the loop, so that conditions are looked at */
}

void fixture_wait_begin(struct fixture *fixture)
{
    fixture->deadline_ms = clock_monotonic_ms() + FIXTURE_PATIENCE_MS;
}

void fixture_turn(struct fixture *fixture, const char *condition, const char *file, int line)
{
    if (clock_monotonic_ms() > fixture->deadline_ms) {
        ck_abort_msg("%s:%d: never came: %s\nlog:\n%s", file, line, condition, fixture->log);
    }
    (void)uv_run(&fixture->loop, UV_RUN_ONCE);
}

/* ---- Callbacks. */

static void run_hook(struct fixture_node *node, enum fixture_event event)
{
    if (node->hook_event == event) {
        node->hook_event = FIXTURE_NONE;
        node->hook(node);
    }
}

static void node_hello(void *data, struct transport_hello *ret_hello)
{
    const struct fixture_node *node = data;

    *ret_hello = node->hello;
}

static enum qh_err node_check(void *data, const struct transport_hello *hello)
{
    struct fixture_node *node = data;

    node->heard = *hello;
    node->checks++;
    run_hook(node, FIXTURE_CHECK);
    return node->check_answer;
}

static enum qh_err node_frame(void *data, enum transport_channel channel, uint64_t peer,
                              const char *name, struct bytes body)
{
    struct fixture_node *node = data;
    uint32_t number = 0;

    ck_assert_str_eq(name, fixture_name((unsigned)peer - 1));
    memcpy(&number, body.base, body.size < sizeof number ? body.size : sizeof number);
    if (node->frames[channel] > 0 && number != node->last_u32[channel] + 1) {
        node->disordered = true;
    }
    node->last_u32[channel] = number;
    node->frames[channel]++;
    node->frame_bytes += body.size;
    node->sum = 0;
    for (size_t i = 0; i < body.size; i++) {
        node->sum += body.base[i];
    }
    run_hook(node, FIXTURE_FRAME);
    return node->frame_answer;
}

static void node_outbound(void *data, enum transport_channel channel, uint64_t peer, bool up)
{
    struct fixture_node *node = data;

    if (up) {
        node->up[channel][peer]++;
    } else {
        node->down[channel][peer]++;
    }
    run_hook(node, up ? FIXTURE_UP : FIXTURE_DOWN);
}

static void node_inbound(void *data, enum transport_channel channel, uint64_t peer, bool up,
                         bool gone)
{
    struct fixture_node *node = data;

    if (up) {
        ck_assert(!gone);
        node->in_up[channel][peer]++;
    } else {
        node->in_down[channel][peer]++;
        node->gone[channel][peer] += gone;
    }
    run_hook(node, up ? FIXTURE_IN_UP : FIXTURE_IN_DOWN);
}

/* ---- Nodes. */

static void open_loop(struct fixture *fixture)
{
    (void)signal(SIGPIPE, SIG_IGN);
    log_set_sink(on_line, fixture);
    ck_assert_int_eq(uv_loop_init(&fixture->loop), 0);
    ck_assert_int_eq(uv_timer_init(&fixture->loop, &fixture->tick), 0);
    ck_assert_int_eq(uv_timer_start(&fixture->tick, on_tick, 5, 5), 0);
    for (unsigned i = 0; i < FIXTURE_NODES; i++) {
        struct fixture_node *node = &fixture->nodes[i];

        node->fixture = fixture;
        node->id = i + 1;
        node->hello = (struct transport_hello){
            .cluster = "all of one kind",
            .generation = 1,
            .id = i + 1,
            .start_count = 5,
            .nonce = 77 + i,
            .term = 3,
        };
        (void)snprintf(node->hello.name, sizeof node->hello.name, "%s", fixture_name(i));
    }
}

void fixture_open(struct fixture *fixture)
{
    memset(fixture, 0, sizeof *fixture);
    test_make_dir(fixture->dir, sizeof fixture->dir);
    certs_make_ca(fixture->dir);
    for (unsigned i = 0; i < FIXTURE_NODES; i++) {
        certs_make_node(fixture->dir, fixture_name(i));
    }
    open_loop(fixture);
}

void fixture_open_child(struct fixture *fixture, const struct fixture *parent)
{
    memset(fixture, 0, sizeof *fixture);
    memcpy(fixture->dir, parent->dir, sizeof fixture->dir);
    open_loop(fixture);
}

struct process fixture_fork(struct fixture *fixture,
                            int (*work)(struct fixture *fixture, void *data), void *data)
{
    pid_t pid = driver_fork();

    if (pid == 0) {
        (void)close_range(3, ~0u, 0);
        _exit(work(fixture, data));
    }
    return process_attach(pid);
}

struct transport_config fixture_config(struct fixture *fixture, unsigned node)
{
    static char paths[FIXTURE_NODES][3][512];

    certs_path(paths[node][0], sizeof paths[node][0], fixture->dir, "ca", "crt");
    certs_path(paths[node][1], sizeof paths[node][1], fixture->dir, fixture_name(node), "crt");
    certs_path(paths[node][2], sizeof paths[node][2], fixture->dir, fixture_name(node), "key");
    return (struct transport_config){
        .listen_host = "127.0.0.1",
        .tls = {.ca_file = paths[node][0], .cert_file = paths[node][1], .key_file = paths[node][2]},
        .retry_ms = 20,
        .user_timeout_ms = 3000,
    };
}

void fixture_start_with(struct fixture *fixture, unsigned node,
                        const struct transport_config *config)
{
    struct fixture_node *at = &fixture->nodes[node];
    const struct transport_callbacks callbacks = {
        .data = at,
        .hello = node_hello,
        .check = node_check,
        .frame = node_frame,
        .outbound = node_outbound,
        .inbound = node_inbound,
    };

    at->closed = false;
    ck_assert_int_eq(transport_new(&fixture->loop, config, callbacks, &at->transport), QH_OK);
    at->transport->env.handshake_ms = 2 * FIXTURE_PATIENCE_MS;
    ck_assert_int_eq(transport_listen(at->transport), QH_OK);
    ck_assert_uint_ne(transport_port(at->transport), 0);
}

void fixture_start(struct fixture *fixture, unsigned node)
{
    struct transport_config config = fixture_config(fixture, node);

    fixture_start_with(fixture, node, &config);
}

static void on_node_closed(void *data)
{
    struct fixture_node *node = data;

    node->closed = true;
}

void fixture_stop(struct fixture *fixture, unsigned node)
{
    struct fixture_node *at = &fixture->nodes[node];

    transport_close(at->transport, on_node_closed, at);
    at->transport = NULL;
    ck_assert(!at->closed);
    FIXTURE_WAIT(fixture, at->closed);
}

void fixture_introduce(struct fixture *fixture, unsigned from, unsigned to)
{
    ck_assert_int_eq(transport_peer_set(fixture->nodes[from].transport, to + 1, fixture_name(to),
                                        "127.0.0.1", transport_port(fixture->nodes[to].transport)),
                     QH_OK);
}

static bool is_joined(const struct fixture *fixture, unsigned from, unsigned to)
{
    for (unsigned i = 0; i < TRANSPORT_CHANNELS; i++) {
        const struct fixture_node *peer = &fixture->nodes[to];

        if (!transport_connected(fixture->nodes[from].transport, (enum transport_channel)i,
                                 to + 1) ||
            peer->in_up[i][from + 1] == peer->in_down[i][from + 1]) {
            return false;
        }
    }
    return true;
}

void fixture_join(struct fixture *fixture, unsigned left, unsigned right)
{
    fixture_introduce(fixture, left, right);
    fixture_introduce(fixture, right, left);
    FIXTURE_WAIT(fixture, is_joined(fixture, left, right) && is_joined(fixture, right, left));
}

void fixture_send(struct fixture *fixture, unsigned from, enum transport_channel channel,
                  unsigned to, uint32_t number, size_t size)
{
    uint8_t *body = calloc(1, size);

    ck_assert_ptr_nonnull(body);
    memcpy(body, &number, size < sizeof number ? size : sizeof number);
    ck_assert_int_eq(transport_send(fixture->nodes[from].transport, channel, to + 1,
                                    (struct bytes){.base = body, .size = size}, NULL, 0, NULL,
                                    NULL),
                     QH_OK);
    free(body);
}

static void on_tick_closed(uv_handle_t *handle)
{
    (void)handle;
}

/* No packet has the highest time to live. On newer kernels, a socket filter would need root. */
void fixture_set_deaf(const uv_tcp_t *tcp, bool deaf)
{
    int lowest = deaf ? 255 : 0;
    uv_os_fd_t fd = -1;

    ck_assert_int_eq(uv_fileno((const uv_handle_t *)tcp, &fd), 0);
    ck_assert_int_eq(setsockopt(fd, IPPROTO_IP, IP_MINTTL, &lowest, sizeof lowest), 0);
}

void fixture_close(struct fixture *fixture)
{
    for (unsigned i = 0; i < FIXTURE_NODES; i++) {
        if (fixture->nodes[i].transport != NULL) {
            fixture_stop(fixture, i);
        }
    }
    uv_close((uv_handle_t *)&fixture->tick, on_tick_closed);
    (void)uv_run(&fixture->loop, UV_RUN_DEFAULT);
    ck_assert_int_eq(uv_loop_close(&fixture->loop), 0);
    test_remove_dir(fixture->dir);
    log_set_sink(NULL, NULL);
}
