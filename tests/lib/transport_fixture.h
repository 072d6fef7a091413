/* Runs up to three transports on one loop, over real sockets on loopback. Each has its own
 * certificate, and the rig records all of its callbacks. */
#ifndef QH_TESTS_LIB_TRANSPORT_FIXTURE_H
#define QH_TESTS_LIB_TRANSPORT_FIXTURE_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>
#include <uv.h>

#include "raft-glue/net/transport.h"
#include "raft-glue/net/transport_private.h"

#define RIG_NODES 3u
#define RIG_PATIENCE_MS 20000u /* after this time a wait fails */

/* The callbacks of a node. */
enum rig_event { RIG_NONE, RIG_CHECK, RIG_FRAME, RIG_UP, RIG_DOWN, RIG_IN_UP, RIG_IN_DOWN };

struct rig_node {
    struct rig *rig;
    struct transport *transport; /* NULL: not started or closed */
    uint64_t id;                 /* 1 .. 3 */
    struct transport_hello hello;
    struct transport_hello heard; /* the last argument of check() */
    unsigned checks;
    enum qh_err check_answer;
    enum qh_err frame_answer;
    /* By channel and by the peer's id. */
    unsigned up[TRANSPORT_CHANNELS][RIG_NODES + 1], down[TRANSPORT_CHANNELS][RIG_NODES + 1];
    unsigned in_up[TRANSPORT_CHANNELS][RIG_NODES + 1], in_down[TRANSPORT_CHANNELS][RIG_NODES + 1];
    unsigned gone[TRANSPORT_CHANNELS][RIG_NODES + 1];
    unsigned frames[TRANSPORT_CHANNELS];
    uint64_t frame_bytes;
    uint32_t last_u32[TRANSPORT_CHANNELS]; /* the first four bytes of the last frame */
    uint64_t sum;                          /* of all bytes of the last frame */
    bool disordered; /* a frame's u32 was not the previous one of its channel plus 1 */
    bool closed;
    enum rig_event hook_event;
    void (*hook)(struct rig_node *node); /* called once, inside the callback @hook_event */
};

struct rig {
    uv_loop_t loop;
    uv_timer_t tick;
    char dir[256];
    struct rig_node nodes[RIG_NODES];
    uint64_t deadline_ms;
    char log[16384]; /* the logged lines, each with '\n' */
    size_t log_size;
};

/* Make the loop, the authority and the certificates "alpha", "beta" and "gamma". The nodes have the
 * ids 1, 2 and 3. */
void rig_open(struct rig *rig);
void rig_close(struct rig *rig);

/* Start a process that calls @work and exits with its result. The process has none of the parent's
 * open files, because a socket that two processes have open is not closed when one of them closes
 * it. Call this before anything is connected. */
pid_t rig_fork(struct rig *rig, int (*work)(struct rig *rig, void *data), void *data);
/* In the child: make a new loop, with the parent's certificates. */
void rig_open_child(struct rig *rig, const struct rig *parent);

/* The default configuration of a node, which a test can change. */
struct transport_config rig_config(struct rig *rig, unsigned node);
/* Start a node with @config. It listens on a port that the kernel chooses. */
void rig_start_with(struct rig *rig, unsigned node, const struct transport_config *config);
void rig_start(struct rig *rig, unsigned node);
void rig_stop(struct rig *rig, unsigned node); /* waits */

/* Tell @from how to reach @to, at "127.0.0.1". */
void rig_introduce(struct rig *rig, unsigned from, unsigned to);
/* Introduce two nodes to each other, and wait until all connections are up. */
void rig_join(struct rig *rig, unsigned left, unsigned right);

const char *rig_name(unsigned node);
bool rig_logged(const struct rig *rig, const char *text);
unsigned rig_logged_count(const struct rig *rig, const char *text);

/* RIG_WAIT(rig, condition): run the loop until the condition is true. Abort the test if that takes
 * too long. */
void rig_wait_begin(struct rig *rig);
void rig_turn(struct rig *rig, const char *condition, const char *file, int line);
#define RIG_WAIT(rig, condition)                             \
    do {                                                     \
        rig_wait_begin(rig);                                 \
        while (!(condition)) {                               \
            rig_turn((rig), #condition, __FILE__, __LINE__); \
        }                                                    \
    } while (false)

/* Send a frame of @size bytes that starts with @number. The transport must accept it. */
void rig_send(struct rig *rig, unsigned from, enum transport_channel channel, unsigned to,
              uint32_t number, size_t size);

#endif
