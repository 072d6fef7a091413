/* Describes one run of the simulator: a cluster, its load, its faults, and the bounds that must
 * hold. Nodes 0 and 1 are in the first region, which has the leader, and nodes 2 and 3 in the
 * second.
 *
 *   0 s              SCENARIO_BEGIN_S        SCENARIO_END_S
 *   |-- light load --|-- the load and faults --|-- light load, until all calls have ended --| */
#ifndef QH_TESTS_FAILOVER_SCENARIO_H
#define QH_TESTS_FAILOVER_SCENARIO_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define SCENARIO_NODES_MAX 4u
#define SCENARIO_FAULTS_MAX 6u
#define SCENARIO_BEGIN_S 5u
#define SCENARIO_END_S 35u
#define SCENARIO_TIMEOUT_MS 10000u
#define SCENARIO_COST_US 4000u /* of a use; about RSA-4096 on two processors */
#define SCENARIO_ITEMS_MAX 16u
#define SCENARIO_FAULTY_S 12u     /* between two faulty calls */
#define SCENARIO_RESTART_MS 2000u /* after a crash */
#define SCENARIO_NEAR_MS 1u       /* the round trip within a region */
#define SCENARIO_FAR_MS 70u

enum fault_kind {
    FAULT_NONE,
    /* of nodes */
    FAULT_DEAD,     /* Connections are reset. */
    FAULT_FROZEN,   /* Nothing is answered until it ends. */
    FAULT_STALLED,  /* Pings are answered, but the workers stand still. */
    FAULT_SLOW,     /* Each answer to a call waits for 1.5 s, as for a disk. */
    FAULT_LAGGING,  /* No change arrives. */
    FAULT_ALONE,    /* The same, and there has been no leader for a minute. */
    FAULT_LEFT_OUT, /* The node has an older generation. */
    /* of the line between the regions */
    FAULT_LOSS,     /* It loses 30 % of the packets. */
    FAULT_FLAPPING, /* It is down for 4 s, and up for 1.5 s. */
    /* of all clients */
    FAULT_PAUSED,
    FAULT_KINDS
};

struct fault {
    enum fault_kind kind;
    unsigned nodes; /* a bit for each */
    unsigned from_ms, until_ms;
};

/* Zero means that a bound does not apply. */
struct bounds {
    bool may_fail;       /* Otherwise every call must succeed. */
    bool may_expire;     /* A faulty call may miss its deadline before its verdict. */
    double useful;       /* successful uses, as a part of what the live nodes can serve */
    double work;         /* uses that nodes have computed, for each successful one */
    double checks;       /* pings in place of a request, for each successful call */
    unsigned longest_ms; /* of a call */
};

struct scenario {
    const char *name;
    unsigned nodes;
    bool released; /* The nodes refuse nothing, and report only the length of their queue. */

    unsigned clients;
    bool remote;        /* All clients are in the second region. Otherwise each region has some. */
    unsigned near_ms;   /* the round trip within a region, if it is not SCENARIO_NEAR_MS */
    unsigned second_ms; /* added to it for the second node of each region */
    unsigned deadline_ms;
    bool changes;     /* The calls are changes with fail_fast_without_quorum, and not uses. */
    double load;      /* offered calls, as a part of what all nodes can serve */
    unsigned callers; /* In place of @load, so many threads make one call after the other. */

    /* From time to time, the first client makes a call that crashes the node which computes it. */
    struct {
        bool made;
        bool familiar;     /* It has the shape of the other calls. */
        unsigned items;    /* It is a batch of so many, of which one is faulty. */
        unsigned dying_ms; /* The node is silent for this time before its connections close. */
        bool stalls;       /* Meanwhile it answers pings instead. */
        unsigned every_s;  /* 0: SCENARIO_FAULTY_S */
    } faulty;
    unsigned rejecting_ms;  /* For this part of each second, a firewall resets and refuses all. */
    unsigned reset_percent; /* of the uses; a firewall resets their connections */

    bool drawn; /* The faults are random, but spare the last node. */
    struct fault faults[SCENARIO_FAULTS_MAX];
    struct bounds bounds;
};

extern const struct scenario scenarios[];
extern const size_t scenario_count;

/* Draw the faults, or shift the given ones by a random time. */
void scenario_vary(struct scenario *scenario);
/* Returns the fault of @kind that @node has at @at_us, or NULL. */
const struct fault *scenario_fault(const struct scenario *scenario, enum fault_kind kind,
                                   unsigned node, uint64_t at_us);

#endif
