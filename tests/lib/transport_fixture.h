/* Runs up to three transports on one loop, over real sockets on loopback. Each has its own
 * certificate, and the fixture records all of its callbacks. */
#ifndef QH_TESTS_LIB_TRANSPORT_FIXTURE_H
#define QH_TESTS_LIB_TRANSPORT_FIXTURE_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>
#include <uv.h>

#include "raft-glue/net/transport.h"
#include "raft-glue/net/transport_private.h"
#include "base/os/process.h"

#define FIXTURE_NODES 3u
#define FIXTURE_PATIENCE_MS 50000u /* after this time a wait fails */

/* The callbacks of a node. */
enum fixture_event {
    FIXTURE_NONE,
    FIXTURE_CHECK,
    FIXTURE_FRAME,
    FIXTURE_UP,
    FIXTURE_DOWN,
    FIXTURE_IN_UP,
    FIXTURE_IN_DOWN
};

struct fixture_node {
    struct fixture *fixture;
    struct transport *transport; /* NULL: not started or closed */
    uint64_t id;                 /* 1 .. 3 */
    struct transport_hello hello;
    struct transport_hello heard; /* the last argument of check() */
    unsigned checks;
    enum qh_err check_answer;
    enum qh_err frame_answer;
    /* By channel and by the peer's id. */
    unsigned up[TRANSPORT_CHANNELS][FIXTURE_NODES + 1], down[TRANSPORT_CHANNELS][FIXTURE_NODES + 1];
    unsigned in_up[TRANSPORT_CHANNELS][FIXTURE_NODES + 1],
        in_down[TRANSPORT_CHANNELS][FIXTURE_NODES + 1];
    unsigned gone[TRANSPORT_CHANNELS][FIXTURE_NODES + 1];
    unsigned frames[TRANSPORT_CHANNELS];
    uint64_t frame_bytes;
    uint32_t last_u32[TRANSPORT_CHANNELS]; /* the first four bytes of the last frame */
    uint64_t sum;                          /* of all bytes of the last frame */
    bool disordered; /* a frame's u32 was not the previous one of its channel plus 1 */
    bool closed;
    enum fixture_event hook_event;
    void (*hook)(struct fixture_node *node); /* called once, inside the callback @hook_event */
};

struct fixture {
    uv_loop_t loop;
    uv_timer_t tick;
    char dir[256];
    struct fixture_node nodes[FIXTURE_NODES];
    uint64_t deadline_ms;
    char log[16384]; /* the logged lines, each with '\n' */
    size_t log_size;
};

/* Make the loop, the authority and the certificates "alpha", "beta" and "gamma". The nodes have the
 * ids 1, 2 and 3. */
void fixture_open(struct fixture *fixture);
void fixture_close(struct fixture *fixture);

/* Start a process that calls @work and exits with its result. The process has none of the parent's
 * open files, because a socket that two processes have open is not closed when one of them closes
 * it. Call this before anything is connected. */
struct process fixture_fork(struct fixture *fixture,
                            int (*work)(struct fixture *fixture, void *data), void *data);
/* In the child: make a new loop, with the parent's certificates. */
void fixture_open_child(struct fixture *fixture, const struct fixture *parent);

/* The default configuration of a node, which a test can change. */
struct transport_config fixture_config(struct fixture *fixture, unsigned node);
/* Start a node with @config. It listens on a port that the kernel chooses, and its handshakes do
 * not time out. */
void fixture_start_with(struct fixture *fixture, unsigned node,
                        const struct transport_config *config);
void fixture_start(struct fixture *fixture, unsigned node);
void fixture_stop(struct fixture *fixture, unsigned node); /* waits */

/* Tell @from how to reach @to, at "127.0.0.1". */
void fixture_introduce(struct fixture *fixture, unsigned from, unsigned to);
/* Introduce two nodes to each other, and wait until all connections are up. */
void fixture_join(struct fixture *fixture, unsigned left, unsigned right);

const char *fixture_name(unsigned node);
bool fixture_logged(const struct fixture *fixture, const char *text);
unsigned fixture_logged_count(const struct fixture *fixture, const char *text);

/* FIXTURE_WAIT(fixture, condition): run the loop until the condition is true. Abort the test if
 * that takes too long. */
void fixture_wait_begin(struct fixture *fixture);
void fixture_turn(struct fixture *fixture, const char *condition, const char *file, int line);
#define FIXTURE_WAIT(fixture, condition)                             \
    do {                                                             \
        fixture_wait_begin(fixture);                                 \
        while (!(condition)) {                                       \
            fixture_turn((fixture), #condition, __FILE__, __LINE__); \
        }                                                            \
    } while (false)

/* Send a frame of @size bytes that starts with @number. The transport must accept it. */
void fixture_send(struct fixture *fixture, unsigned from, enum transport_channel channel,
                  unsigned to, uint32_t number, size_t size);

/* While it is deaf, a connection over IPv4 gets nothing: no data, no acknowledgement, no reset. */
void fixture_set_deaf(const uv_tcp_t *tcp, bool deaf);

#endif
