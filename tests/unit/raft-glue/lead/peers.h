/* Stands in for the connections and reports around a driver of leadership. All peers are connected,
 * heard and sound until a test changes them. */
#ifndef QH_TESTS_LEAD_PEERS_H
#define QH_TESTS_LEAD_PEERS_H

#include "raft-glue/lead/driver.h"

#define PEERS_MAX 5u
#define PEERS_GRACE_MS 10u
#define PEERS_SILENT_HEARTBEATS 5u

struct peers {
    struct peers_server {
        bool absent, witness;
        bool silent; /* Otherwise it is heard at each step. */
        struct lead_link link;
        struct report says;
    } servers[PEERS_MAX + 1]; /* by id */
    struct progress progress;
    struct disk_watch watch;
    struct lead_driver driver;
    enum lead_reason reason; /* of the last move */
};
extern struct peers peers;

/* The time-outs of @guard's libraft are the minimums. */
void peers_begin(struct guard *guard);
void peers_step(uint64_t now_ms);

#endif
