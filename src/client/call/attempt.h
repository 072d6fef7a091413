/* An attempt is one request at one node. This file also tells whether the node is still alive while
 * slow work delays its answer. */
#ifndef QH_CLIENT_CALL_ATTEMPT_H
#define QH_CLIENT_CALL_ATTEMPT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "client/cluster/endpoints.h"
#include "client/net/shared_channel.h"
#include "client/policy/hedge.h"

#define ATTEMPT_WATCH_MS 1000u /* how often attempt_watch() is called */
#define ATTEMPT_HUNG_MS 5000u  /* a node that answers no ping for this long is hung */
#define ATTEMPT_MUTE_MS 1000u  /* replaces it if calls found the node silent, and time is left */

struct quadhsm;

struct attempt {
    struct endpoint *endpoint; /* holds a reference */
    struct shared_channel *shared;
    struct exchange *exchange; /* its request on the channel; part of the call */
    uint64_t begun_ns;
    uint64_t late_at_ms;
    bool strayed;          /* as in struct health, when the attempt began */
    uint64_t min_revision; /* the call's, when the attempt began */
    uint64_t unsent_ms;    /* when it began, or was last seen waiting for its channel to open */
    size_t size;           /* of its request, and of the largest response seen on its channel */
    struct hedge_delays delays;
    uint64_t next_by_ms; /* for the deadline, a farther node must be asked by then; 0: no such */
    bool far;            /* the round trip is at least HEDGE_FAR_MS */
    bool aged;           /* a firewall may have forgotten the channel */
    bool backup;         /* another attempt was open when it began */
    bool redial;         /* it replaces an attempt at the same node whose channel was silent */
    bool stuck;          /* the answer is overdue, although the channel is alive */
    bool missed;         /* the node had the whole deadline, and did not answer */
    bool reused;         /* the channel existed before this attempt */
    bool told;           /* the node is known not to catch up at once */
    bool lowered;        /* the node may answer with older data than the call wants */
    bool ahead;          /* the node has the data that the request needs */
    bool unattended;     /* it was sent ahead, so the time of its answer is not known */
    bool fresh;          /* the channel was used a moment ago */
};

/* Returns true if a node is working on the request: its connection is open, and it has answered
 * recently. Before @deadline_ms, an attempt that is still connecting also counts, unless that takes
 * too long.
 * Thread: without the handle's lock. */
bool attempt_any_works(struct quadhsm *handle, const struct attempt *attempts, size_t count,
                       uint64_t deadline_ms, uint64_t now_ms);
/* Ping the nodes of these attempts.
 * Thread: without the handle's lock. */
void attempt_watch(struct quadhsm *handle, const struct attempt *attempts, size_t count,
                   uint64_t now_ms);

#endif
