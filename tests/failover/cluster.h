/* Models the nodes, and the TCP connections to them.
 *
 * A node has one worker, which serves two partitions in turns. It refuses by the product's own rule
 * (node/request/admission.h). A connection delivers in order, and repeats a lost packet after a
 * time-out that doubles. */
#ifndef QH_TESTS_FAILOVER_CLUSTER_H
#define QH_TESTS_FAILOVER_CLUSTER_H

#include "client/policy/health.h"
#include "tests/failover/scenario.h"

struct connection {
    unsigned node;
    bool far;
    bool closed;
    bool refused, reset;
    uint64_t start; /* of the node's process */
    uint64_t begun_us;
    uint64_t open_us;       /* when its handshake ends */
    uint64_t arrival_us[2]; /* of its last request, and of its last answer */
};

enum message_kind {
    MESSAGE_PING,
    MESSAGE_CHECK /* a ping as an attempt */,
    MESSAGE_USE,
    MESSAGE_CHANGE
};

/* A request, which returns as its answer. */
struct message {
    struct connection *connection;
    void (*arrive)(void *message); /* takes the answer, and calls cluster_release() */
    void *sender;
    uint64_t id;

    enum message_kind kind;
    bool quiet;  /* It belongs to the second partition. */
    bool faulty; /* It crashes the node. */
    bool waits_in_queue;
    uint32_t timeout_ms;
    uint64_t min_revision;

    uint32_t error; /* QH_ECONN: the connection was reset */
    uint32_t retry_after_ms;
    struct health_pong pong; /* Each answer has its revision. */
    Quadhsm__Load load;

    struct message *next;
    uint64_t deadline_us;
};

struct cluster_totals {
    uint64_t computed, checks;
    uint64_t left_out; /* calls that have reached a node of an older generation */
    unsigned queue_max;
    unsigned crashes;
};

void cluster_begin(const struct scenario *scenario);
void cluster_connect(struct connection *connection, unsigned region, unsigned node);
/* Returns true if the connection is refused or reset, or if its node's process has ended. */
bool cluster_is_broken(const struct connection *connection);
/* Send a copy of @request. */
void cluster_send(const struct message *request);
void cluster_release(struct message *message);
/* Returns how many nodes can compute now. */
unsigned cluster_live_nodes(void);
struct cluster_totals cluster_totals(void);

#endif
