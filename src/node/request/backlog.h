/* The fair queue. The fast workers have one together, and each service thread has its own
 * (service_queue.h). It shares the time of its threads fairly, estimates how long a request would
 * wait, and applies the rule of admission.h. It reads no clock and answers no request.
 *
 * Requests wait in flows. Each partition has four: logins, uses of keys that can wait, those that
 * cannot, and everything else. Flows get equal shares of the time, by start-time fair queueing, and
 * the users of a flow divide its share in the same way. Without a named user, each client and role
 * counts as a user. A request is judged by the wait of its own user, so a flood delays only itself.
 *
 * The connections of a user take turns. New connections could then overtake an admitted request for
 * ever. So the oldest request goes first once it has no time to spare.
 *
 * The cost of a request is the measured time of others in its class. Pending requests are counted
 * by class, so each measurement also corrects the estimate for those that already wait.
 *
 * Thread: the caller's lock. Read @now_ms with that lock, because it must never decrease. */
#ifndef QH_NODE_REQUEST_BACKLOG_H
#define QH_NODE_REQUEST_BACKLOG_H

#include <stdbool.h>
#include <stdint.h>

#include "node/request/request.h"

/* The waiting requests and their bytes. A user may hold only as much as is still free, which is
 * half at most, so other users always find room. The items of a UseMany stop at a quarter. */
#define BACKLOG_COUNT_MAX 32768u
#define BACKLOG_SIZE_MAX (512u << 20)
#define BACKLOG_ITEMS_MAX (BACKLOG_COUNT_MAX / 4u)

/* The users of one flow that have requests pending. Further ones share one queue. */
#define BACKLOG_USERS_MAX 256u
/* A user keeps the turn for this much work, so that its answers can be written together. */
#define BACKLOG_TURN_US 200u

/* How many requests that gather a worker takes at once. A small batch gives most of the gain and
 * leaves work for the other workers. It takes the larger number only if the queue is long, and each
 * request costs at most BACKLOG_COSTLY_US. */
#define BACKLOG_BATCH_FEW 4u
#define BACKLOG_BATCH_MAX 8u
#define BACKLOG_COSTLY_US 6000u

/* A node is overloaded once it has kept refusing requests for the first time span, and until it has
 * refused none for the second. A single burst is thus no overload. */
#define BACKLOG_OVERLOAD_BEGIN_MS 1000u
#define BACKLOG_OVERLOAD_END_MS 10000u
/* Cheap requests are seldom refused, because their callers cannot send enough of them. So a service
 * thread is also overloaded if, for half of the first time span, requests have waited this long
 * and this many operations were waiting. A few callers on a slow machine are thus no overload. */
#define BACKLOG_DELAY_MS 5u
#define BACKLOG_DELAY_COUNT 256u

struct backlog;

/* The work that one worker has taken. Both lists are linked by request->next. */
struct backlog_batch {
    struct request *run;
    /* Their connection is closed, or they are too late and have queued.retry_after_ms. */
    struct request *dropped;
    /* For backlog_finish(), because the requests of @run are freed by then. */
    unsigned count;
    struct backlog_charge {
        struct user_queue *user;
        unsigned class_index;
        uint64_t cost_us;
    } charges[BACKLOG_BATCH_MAX];
};

struct backlog_load {
    uint32_t pending, wait_ms, stalled_ms; /* as in the protocol's Load */
    uint64_t refusals;                     /* since the start */
    bool overloaded;
};

/* Requests that gather are cheapest in multiples of @step, or in any number if it is 0.
 * Returns NULL without memory. Owns: backlog_free(), when no request waits. */
struct backlog *backlog_new(unsigned threads, unsigned step);
/* The same for one of @count service threads, which divide BACKLOG_SIZE_MAX. A connection's turn
 * lasts for all its waiting requests, so that their answers are written together. */
struct backlog *backlog_new_for_service(unsigned count);
void backlog_free(struct backlog *backlog);

/* Returns false if the request is refused, and sets request->queued.retry_after_ms. */
bool backlog_add(struct backlog *backlog, struct request *request, uint64_t now_ms);
/* Take one request to run, or several that gather. Either list may be empty. */
void backlog_take(struct backlog *backlog, uint64_t now_ms, struct backlog_batch *ret_batch);
/* Report the wall-clock time that batch->run has taken. */
void backlog_finish(struct backlog *backlog, const struct backlog_batch *batch, uint64_t took_us,
                    uint64_t now_ms);
/* Remove any waiting request, in order to cancel it. Returns NULL if there is none. */
struct request *backlog_remove(struct backlog *backlog);

unsigned backlog_waiting(const struct backlog *backlog);
struct backlog_load backlog_load(const struct backlog *backlog, uint64_t now_ms);

#endif
