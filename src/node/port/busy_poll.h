/* Decides when a service thread polls for the next request instead of sleeping. Waking a processor
 * can take longer than a cheap operation. This matters only to a near client that has one request
 * at a time, and sends the next one as soon as it has the answer. For all other clients the thread
 * sleeps.
 *
 * Thread: the service thread. */
#ifndef QH_NODE_PORT_BUSY_POLL_H
#define QH_NODE_PORT_BUSY_POLL_H

#include <stdbool.h>
#include <stdint.h>

#include "base/spin.h"

#define BUSY_POLL_NS 150000u /* the longest polling; a client may have to wake up first */
#define BUSY_POLL_STREAK 16u /* single requests of one connection before the thread polls */

/* A zeroed structure is ready for use. */
struct busy_poll {
    uintptr_t source;  /* of the last request */
    unsigned requests; /* in this turn of the loop */
    unsigned streak;   /* turns with one request of @source, up to BUSY_POLL_STREAK */
    uint64_t until_ns; /* 0: the thread does not poll */
    struct spin spin;
};

/* Note a request. @source identifies its connection. */
void busy_poll_request(struct busy_poll *busy_poll, uintptr_t source);
/* Call this after each turn of the loop. @answered is true if no request is in progress. Returns
 * true if the next turn must not sleep. */
bool busy_poll_turn(struct busy_poll *busy_poll, bool answered, uint64_t now_ns);

#endif
