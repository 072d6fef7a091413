/* The node: state that its threads share, and function pointers with which the lower folders of
 * src/node call the upper ones. */
#ifndef QH_NODE_NODE_H
#define QH_NODE_NODE_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/clock.h"
#include "config/node_config.h"
#include "node/request/request_place.h"
#include "node/view/view.h"
#include "wire/detail.h"

struct control;  /* control/control.h: replica, unlock, changes; the control thread */
struct streams;  /* request/streams.h: uses of keys with data in parts */
struct request;  /* request/request.h */
struct services; /* port/service.h: listening sockets and connections */
struct workers;  /* request/workers.h */

struct node {
    const struct node_config *config; /* does not change */
    struct view *view;
    struct control *control;
    struct services *services; /* NULL on a witness and before init or join */
    struct workers *workers;
    struct streams *streams; /* made and freed with the workers */
    struct usage *usage;     /* the usage log; NULL on a witness */
    _Atomic int readiness;   /* enum Quadhsm__Readiness */
    _Atomic bool
        serves_behind;     /* It is STARTING only because it catches up, and serves if asked. */
    _Atomic bool doubtful; /* It is STARTING because its disk was rolled back. */
    _Atomic unsigned round_trip_ms;     /* to the farthest member; 0: unknown */
    _Atomic uint64_t leader_seen_ms;    /* clock_monotonic_ms() when a leader was last known */
    _Atomic uint64_t quorum_contact_ms; /* by clock_boottime_ms(); 0: never */
    _Atomic bool has_leader;
    _Atomic bool changes_held;     /* as in struct propose_load */
    _Atomic bool withdrawn;        /* as in struct replica_status */
    _Atomic uint64_t withdrawn_ms; /* clock_monotonic_ms() when it last was */
    _Atomic bool control_blocked;  /* the control thread waits for the disk; life/watchdog.h */
    _Atomic uint64_t generation;
    _Atomic uint64_t seen_revision; /* of this generation, the newest that a client has proved */
    _Atomic int64_t clock_error_ms; /* to add to this node's clock; jobs/clocks.c */
    /* "ready", or why the node is not; NULL until the first tick */
    _Atomic(const char *) probe_word;
    _Atomic uint64_t tick_ms; /* clock_monotonic_ms() of the control thread's last tick */
    /* clock_monotonic_ms() when it last refused a connection because of a limit, and when a
     * client's request last failed by a fault of the node; 0: never */
    _Atomic uint64_t refused_ms, failed_ms;
    uint64_t started_ms;
    uint64_t start; /* a random number that identifies this process */

    /* Put a request into the queue of a kind of thread. Returns false if the queue is full. Each
     * kind registers its own function when it starts, and request_run_on() calls it. The place
     * REQUEST_CALLER has none, because each caller has its own. Thread: any. */
    bool (*post[REQUEST_PLACES])(struct request *request, enum request_place place);

    /* The fields below are set by main before any thread starts. */
    bool isolated; /* the node of a backup drill, which has no ports and no control socket */
    /* The descriptor of each operation, by Request.op_case; see descriptor.h. */
    const struct descriptor *const *descriptors;
    /* Process a new request until it is answered: dispatch_begin(). */
    void (*begin)(struct request *request);
    /* Record the use of a key before its answer is delivered. Returns true if the record delivers
     * the request later. NULL: nothing is recorded. Thread: any. */
    bool (*record)(struct request *request);
    /* Count a request that was answered and is about to be freed. May be NULL. Thread: any. */
    void (*count)(const struct request *request);
    /* Between gather(true) and gather(false) the calling thread delivers many requests. Their
     * answers can be sent together. */
    void (*gather)(bool on);
    /* Send a packed AuditEvent to syslog and other outputs. NULL: there are none. Thread: any. */
    void (*tell)(struct node *node, struct bytes event);
    /* Write a packed AuditEvent to the usage log. May be NULL. Thread: any. */
    void (*keep)(struct node *node, struct bytes event);
    /* Open the client port once the node is a member of a cluster, and close it again. Control
     * thread. Errors: logged. */
    enum qh_err (*open_port)(struct node *node);
    void (*close_port)(struct node *node);
};

/* Returns true if a stalled disk keeps this node from applying changes. Requests that would wait
 * for a change are then refused at once, with this detail. */
#define NODE_DISK_STALLED                   \
    detail_mark(DETAIL_REASON_DISK_STALLED, \
                DETAIL_DISK_STALLED ": ask another one, and check the disk")
static inline bool node_is_stalled(const struct node *node)
{
    return atomic_load(&node->withdrawn) || atomic_load(&node->control_blocked);
}

/* The time by which lifetimes are judged: this node's clock, corrected by those of most nodes. */
static inline uint64_t node_unix_ms(const struct node *node)
{
    return clock_unix_ms() + (uint64_t)atomic_load(&node->clock_error_ms);
}

#endif
