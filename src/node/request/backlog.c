/* Queues requests by flow and user, and keeps account of their costs. */
#include "node/request/backlog.h"

#include <stdlib.h>
#include <string.h>

#include "base/limits.h"
#include "base/number.h"
#include "node/request/admission.h"
#include "node/request/lanes.h"

enum flow_kind { FLOW_LOGINS, FLOW_USES, FLOW_URGENT_USES, FLOW_OTHER, FLOW_KINDS };

#define FLOWS_MAX (FLOW_KINDS * (PARTITIONS_MAX + 1u)) /* some requests have no partition */
#define CLASSES_MAX 64u
#define REFUSED_SETS 1024u
#define REFUSED_WAYS 8u
#define URGENT_MS 1000u         /* a use with less time does not wait behind those with more */
#define SHARE_WINDOW_US 500000u /* of each worker's time, over which a flow's share is measured */
#define SMALL_SIZE 4096u        /* up to here, the size of a request does not affect its cost */
#define PAUSE_MS 100u           /* a longer time between two turns is a pause of the machine */

/* The requests of one user in one flow. */
struct user_queue {
    struct flow *flow;
    uint64_t id;
    uint64_t start_us; /* of its next turn, in the virtual time of the flow */
    struct lanes lanes;
    TAILQ_HEAD(arrivals, request) arrivals; /* the requests of @lanes, the oldest first */
    size_t size;                            /* of these requests */
    unsigned running;
    unsigned pending[CLASSES_MAX]; /* waiting or running */
};

struct flow {
    uint64_t partition;
    enum flow_kind kind;
    uint64_t start_us; /* the virtual time of its next turn */
    unsigned waiting, running;
    unsigned pending[CLASSES_MAX];

    uint64_t virtual_us;        /* of its users: when the turn of @current began */
    struct user_queue *current; /* NULL: none */
    unsigned busy_users;        /* those with waiting requests */
    unsigned user_count;
    struct user_queue *users[BACKLOG_USERS_MAX + 1u];
};

struct cost_class {
    uint64_t id;
    uint64_t used_ms;
    struct admission_cost cost;
};

struct refused_call {
    uint64_t id;
    uint64_t first_ms, last_ms;
};

struct backlog {
    unsigned threads, step;
    bool for_service;
    unsigned waiting, running;
    size_t size, size_max; /* of the waiting requests */
    size_t operations;     /* in them */
    uint64_t moved_ms;     /* when a request last ended, or arrived while none was pending */

    struct flow *flows[FLOWS_MAX];
    unsigned flow_count;
    /* Virtual time advances by the work done for a flow that always has requests. */
    uint64_t virtual_us;
    /* Its recent advance, and the work done for all flows meanwhile. */
    uint64_t recent_virtual_us, recent_work_us;

    struct cost_class classes[CLASSES_MAX];
    unsigned pending[CLASSES_MAX];
    unsigned class_count;

    uint64_t refusals;
    uint64_t first_refusal_ms, last_refusal_ms;              /* of the latest series */
    struct refused_call refused[REFUSED_SETS][REFUSED_WAYS]; /* a cache, by request_id */

    /* For how long requests were delayed since @span_ms, as far as known at @turn_ms. */
    uint64_t span_ms, turn_ms, delayed_ms;
    uint64_t delays_until_ms; /* the end of the overload that delays have shown */
};

/* ---- The properties of a request. */

/* Ids are random, so their first bytes tell them apart. Returns 0 if there is no id. */
static uint64_t short_id(ProtobufCBinaryData id)
{
    uint64_t number = 0;

    if (id.len >= sizeof number) {
        memcpy(&number, id.data, sizeof number);
    }
    return number;
}

static uint64_t user_of(const struct request *request)
{
    uint64_t user, client;

    memcpy(&user, request->ticket.user, sizeof user);
    memcpy(&client, request->client, sizeof client);
    return user != 0 ? user : client + (uint64_t)request->ticket.role;
}

static size_t size_of(const struct request *request)
{
    const struct request *whole = request->whole;

    return whole != NULL ? whole->size / whole->message->use_many->n_items : request->size;
}

static size_t operations_of(const struct request *request)
{
    const Quadhsm__Request *message = request->message;

    return message->op_case == QUADHSM__REQUEST__OP_USE_MANY ? message->use_many->n_items : 1;
}

static bool waits_in_queue(const struct request *request)
{
    return request->message->waits_in_queue || request->origin != REQUEST_FROM_CLIENT;
}

/* Only uses get the short queue, because all clients wait longer for the other operations. */
static enum flow_kind kind_of(const struct request *request, uint64_t timeout_ms)
{
    /* An approved use has waited once before its approval was spent. */
    if (request->must_run) {
        return FLOW_LOGINS;
    }
    switch ((int)request->message->op_case) {
    case QUADHSM__REQUEST__OP_LOGIN:
    case QUADHSM__REQUEST__OP_USER_LOGIN:
    case QUADHSM__REQUEST__OP_CREDENTIAL_LOGIN:
        return FLOW_LOGINS;
    case QUADHSM__REQUEST__OP_USE:
    case QUADHSM__REQUEST__OP_USE_MANY:
    case QUADHSM__REQUEST__OP_UNWRAP:
    case QUADHSM__REQUEST__OP_DERIVE:
        return waits_in_queue(request) && timeout_ms >= URGENT_MS ? FLOW_USES : FLOW_URGENT_USES;
    default:
        return FLOW_OTHER;
    }
}

/* Requests are in one class if they agree in the operation, the handler's cost_class, and the power
 * of two of their size. */
static uint64_t class_id_of(const struct request *request)
{
    uint64_t magnitude = 0;

    for (size_t size = size_of(request); size > SMALL_SIZE; size /= 2u) {
        magnitude++;
    }
    return (uint64_t)request->cost_class << 32 | (uint64_t)request->message->op_case << 8 |
           magnitude;
}

/* ---- Estimates. */

/* A new class replaces the least recently used one. If all are pending, it shares one. */
static unsigned find_class(struct backlog *backlog, uint64_t id, uint64_t now_ms)
{
    struct cost_class *classes = backlog->classes;
    unsigned spare = CLASSES_MAX;

    for (unsigned i = 0; i < backlog->class_count; i++) {
        if (classes[i].id == id) {
            classes[i].used_ms = now_ms;
            return i;
        }
        if (backlog->pending[i] == 0 &&
            (spare == CLASSES_MAX || classes[i].used_ms < classes[spare].used_ms)) {
            spare = i;
        }
    }
    if (backlog->class_count < CLASSES_MAX) {
        spare = backlog->class_count++;
    }
    if (spare == CLASSES_MAX) {
        return CLASSES_MAX - 1;
    }
    classes[spare] = (struct cost_class){.id = id, .used_ms = now_ms};
    return spare;
}

/* The time that all workers together need for the @pending requests of each class. */
static uint64_t time_for_us(const struct backlog *backlog, const unsigned pending[CLASSES_MAX])
{
    uint64_t work_us = 0;

    for (unsigned i = 0; i < backlog->class_count; i++) {
        work_us += pending[i] * backlog->classes[i].cost.mean_us;
    }
    return work_us / backlog->threads;
}

/* The queue as @request finds it behind the others of @user. The user gets an equal share of its
 * flow. The flow is expected to get the share of the workers that a busy flow has recently got, and
 * never less than an equal share. */
static struct admission_queue estimate(const struct backlog *backlog, const struct user_queue *user,
                                       const struct request *request)
{
    unsigned users = user->flow->busy_users + (user->lanes.count == 0);
    uint64_t alone_us = number_min(time_for_us(backlog, user->pending) * users,
                                   time_for_us(backlog, user->flow->pending));
    uint64_t shared_us = alone_us * backlog->recent_work_us / (backlog->recent_virtual_us + 1);

    return (struct admission_queue){
        .idle = user->lanes.count < backlog->threads,
        .ahead_us = number_min(number_max(shared_us, alone_us), alone_us * backlog->flow_count),
        .total_us = time_for_us(backlog, backlog->pending),
        .cost_us = backlog->classes[request->queued.class_index].cost.mean_us,
    };
}

/* ---- Users. */

/* Free the queues of idle users, but keep those that are ahead of their share while there is room.
 * Returns one of them for reuse, or NULL. */
static struct user_queue *drop_idle_users(struct flow *flow)
{
    bool full = flow->user_count >= BACKLOG_USERS_MAX;
    struct user_queue *spare = NULL;
    unsigned kept = 0;

    for (unsigned i = 0; i < flow->user_count; i++) {
        struct user_queue *user = flow->users[i];

        if (user->lanes.count + user->running > 0 || (!full && user->start_us > flow->virtual_us)) {
            flow->users[kept++] = user;
        } else {
            flow->current = flow->current != user ? flow->current : NULL;
            free(spare);
            spare = user;
        }
    }
    flow->user_count = kept;
    return spare;
}

/* Returns NULL without memory. */
static struct user_queue *find_user(struct flow *flow, uint64_t id)
{
    struct user_queue *user;

    for (unsigned i = 0; i < flow->user_count; i++) {
        if (flow->users[i]->id == id) {
            return flow->users[i];
        }
    }
    user = drop_idle_users(flow);
    if (flow->user_count > BACKLOG_USERS_MAX) {
        return flow->users[BACKLOG_USERS_MAX];
    }
    if (user == NULL) {
        user = calloc(1, sizeof *user);
        if (user == NULL) {
            return NULL;
        }
        lanes_init(&user->lanes);
        TAILQ_INIT(&user->arrivals);
    }
    user->flow = flow;
    user->id = id;
    user->start_us = flow->virtual_us;
    flow->users[flow->user_count++] = user;
    return user;
}

static bool keeps_turn(const struct user_queue *user)
{
    return user == user->flow->current && user->lanes.count > 0 &&
           user->start_us < user->flow->virtual_us + BACKLOG_TURN_US;
}

/* The user whose turn it is. A request must wait in @flow. */
static struct user_queue *next_user(const struct flow *flow)
{
    struct user_queue *next = flow->users[0];

    if (flow->current != NULL && keeps_turn(flow->current)) {
        return flow->current;
    }
    for (unsigned i = 1; i < flow->user_count; i++) {
        struct user_queue *user = flow->users[i];

        if (user->lanes.count > 0 && (next->lanes.count == 0 || user->start_us < next->start_us)) {
            next = user;
        }
    }
    return next;
}

/* ---- Flows. */

/* An empty flow is kept while it is ahead of its share, so that a pause does not clear its debt.
 * Returns NULL if there is no memory or no room. */
static struct flow *find_flow(struct backlog *backlog, uint64_t partition, enum flow_kind kind)
{
    bool full = backlog->flow_count == FLOWS_MAX;
    struct flow *spare = NULL;

    for (unsigned i = 0; i < backlog->flow_count; i++) {
        struct flow *flow = backlog->flows[i];

        if (flow->partition == partition && flow->kind == kind) {
            return flow;
        }
        if (flow->waiting + flow->running == 0 && (full || flow->start_us <= backlog->virtual_us)) {
            spare = flow;
        }
    }
    if (spare == NULL) {
        spare = full ? NULL : calloc(1, sizeof *spare);
        if (spare == NULL) {
            return NULL;
        }
        backlog->flows[backlog->flow_count++] = spare;
    }
    spare->partition = partition;
    spare->kind = kind;
    spare->start_us = backlog->virtual_us;
    return spare;
}

/* The flow whose turn it is, or NULL if no request waits. */
static struct flow *next_flow(const struct backlog *backlog)
{
    struct flow *next = NULL;

    for (unsigned i = 0; i < backlog->flow_count; i++) {
        struct flow *flow = backlog->flows[i];

        if (flow->waiting > 0 && (next == NULL || flow->start_us < next->start_us)) {
            next = flow;
        }
    }
    return next;
}

static void advance_to(struct backlog *backlog, uint64_t virtual_us)
{
    if (virtual_us > backlog->virtual_us) {
        backlog->recent_virtual_us += virtual_us - backlog->virtual_us;
        backlog->virtual_us = virtual_us;
    }
}

static bool enqueue(struct backlog *backlog, struct user_queue *user, struct request *request)
{
    struct flow *flow = user->flow;

    user->lanes.long_turns = backlog->for_service;
    if (!lanes_add(&user->lanes, (uintptr_t)request->caller, request)) {
        return false;
    }
    if (user->lanes.count == 1) {
        user->start_us = number_max(user->start_us, flow->virtual_us);
        flow->busy_users++;
    }
    if (flow->waiting == 0) {
        flow->start_us = number_max(flow->start_us, backlog->virtual_us);
    }
    if (backlog->waiting + backlog->running == 0) {
        backlog->moved_ms = request->queued.since_ms;
    }
    TAILQ_INSERT_TAIL(&user->arrivals, request, queued.in_flow);
    user->size += size_of(request);
    user->pending[request->queued.class_index]++;
    flow->pending[request->queued.class_index]++;
    flow->waiting++;
    backlog->size += size_of(request);
    backlog->operations += operations_of(request);
    backlog->pending[request->queued.class_index]++;
    backlog->waiting++;
    return true;
}

/* The request stays pending until end_pending(). */
static void dequeue(struct backlog *backlog, struct user_queue *user, struct request *request)
{
    lanes_remove(&user->lanes, request);
    TAILQ_REMOVE(&user->arrivals, request, queued.in_flow);
    request->next = NULL;
    user->size -= size_of(request);
    user->flow->busy_users -= user->lanes.count == 0;
    user->flow->waiting--;
    backlog->size -= size_of(request);
    backlog->operations -= operations_of(request);
    backlog->waiting--;
}

static void end_pending(struct backlog *backlog, struct user_queue *user, unsigned class_index)
{
    user->pending[class_index]--;
    user->flow->pending[class_index]--;
    backlog->pending[class_index]--;
}

/* ---- Admission. */

static bool keeps_refusing(const struct backlog *backlog, uint64_t now_ms)
{
    return backlog->last_refusal_ms - backlog->first_refusal_ms >= BACKLOG_OVERLOAD_BEGIN_MS &&
           now_ms - backlog->last_refusal_ms < BACKLOG_OVERLOAD_END_MS;
}

/* The time since the last turn counts as delayed if this request has waited in a long queue. */
static void note_wait(struct backlog *backlog, uint64_t waited_ms, uint64_t now_ms)
{
    uint64_t span_ms = now_ms - backlog->span_ms;

    if (waited_ms >= BACKLOG_DELAY_MS && backlog->operations >= BACKLOG_DELAY_COUNT) {
        backlog->delayed_ms +=
            number_min(number_min(now_ms - backlog->turn_ms, waited_ms), PAUSE_MS);
    }
    backlog->turn_ms = now_ms;
    if (span_ms >= BACKLOG_OVERLOAD_BEGIN_MS) {
        if (2u * backlog->delayed_ms >= span_ms) {
            backlog->delays_until_ms = now_ms + BACKLOG_OVERLOAD_END_MS;
        }
        backlog->span_ms = now_ms;
        backlog->delayed_ms = 0;
    }
}

/* Returns the entry of the call with @id, or else the entry that the call would replace. */
static struct refused_call *find_refused(struct backlog *backlog, uint64_t id)
{
    struct refused_call *set = backlog->refused[id % REFUSED_SETS], *oldest = set;

    for (struct refused_call *call = set; call < set + REFUSED_WAYS; call++) {
        if (call->id == id) {
            return call;
        }
        oldest = call->last_ms < oldest->last_ms ? call : oldest;
    }
    return oldest;
}

static uint64_t refused_for_ms(struct backlog *backlog, const struct request *request,
                               uint64_t now_ms)
{
    uint64_t id = short_id(request->message->request_id);
    const struct refused_call *call = find_refused(backlog, id);

    return id != 0 && call->id == id ? now_ms - call->first_ms : 0;
}

static void refuse(struct backlog *backlog, struct request *request,
                   const struct admission_queue *queue, uint64_t now_ms)
{
    if (!request->queued.terms.waits_in_queue) {
        uint64_t id = short_id(request->message->request_id);
        struct refused_call *call = find_refused(backlog, id);

        if (call->id != id) {
            *call = (struct refused_call){.id = id, .first_ms = now_ms};
        }
        call->last_ms = now_ms;
    }
    if (!keeps_refusing(backlog, now_ms) &&
        now_ms - backlog->last_refusal_ms >= BACKLOG_OVERLOAD_BEGIN_MS) {
        backlog->first_refusal_ms = now_ms;
    }
    backlog->last_refusal_ms = now_ms;
    backlog->refusals++;
    request->queued.retry_after_ms = admission_retry_after_ms(queue);
}

static bool has_room(const struct backlog *backlog, const struct user_queue *user,
                     const struct request *request)
{
    return user->lanes.count + backlog->waiting < BACKLOG_COUNT_MAX &&
           user->size + backlog->size < backlog->size_max &&
           (request->whole == NULL || user->lanes.count < BACKLOG_ITEMS_MAX);
}

bool backlog_add(struct backlog *backlog, struct request *request, uint64_t now_ms)
{
    uint64_t timeout_ms = request->deadline_ms > now_ms ? request->deadline_ms - now_ms : 0;
    uint64_t partition = request->has_partition ? short_id(request->message->partition) : 0;
    enum flow_kind kind = kind_of(request, timeout_ms);
    struct flow *flow = find_flow(backlog, partition, kind);
    struct user_queue *user = flow != NULL ? find_user(flow, user_of(request)) : NULL;
    struct admission_queue queue = {0};
    bool admitted = false;

    request->queued = (struct request_queued){
        .since_ms = now_ms,
        .class_index = find_class(backlog, class_id_of(request), now_ms),
        .terms = {.timeout_ms = timeout_ms,
                  .waits_in_queue = kind != FLOW_URGENT_USES || waits_in_queue(request)},
    };
    if (!request->queued.terms.waits_in_queue) {
        request->queued.terms.refused_ms = refused_for_ms(backlog, request, now_ms);
    }
    if (user != NULL) {
        queue = estimate(backlog, user, request);
        admitted = request->must_run || (has_room(backlog, user, request) &&
                                         admission_allows(&request->queued.terms, &queue));
    }
    if (admitted && enqueue(backlog, user, request)) {
        return true;
    }
    refuse(backlog, request, &queue, now_ms);
    return false;
}

/* ---- A worker's turn. */

static void drop(struct backlog *backlog, struct user_queue *user, struct request *request,
                 struct backlog_batch *batch)
{
    dequeue(backlog, user, request);
    end_pending(backlog, user, request->queued.class_index);
    request->next = batch->dropped;
    batch->dropped = request;
}

/* Costs are unknown in a first burst, and a share shrinks when another flow becomes busy. The
 * newest requests are then refused while they still have time for another node. */
static void shed_late(struct backlog *backlog, struct user_queue *user, uint64_t now_ms,
                      struct backlog_batch *batch)
{
    while (user->lanes.count > backlog->threads) {
        struct request *newest = TAILQ_LAST(&user->arrivals, arrivals);
        struct admission_queue queue = estimate(backlog, user, newest);

        if (newest->must_run ||
            !admission_is_late(&newest->queued.terms, now_ms - newest->queued.since_ms, &queue)) {
            return;
        }
        refuse(backlog, newest, &queue, now_ms);
        drop(backlog, user, newest, batch);
    }
}

static struct request *next_request(const struct backlog *backlog, const struct user_queue *user,
                                    uint64_t now_ms)
{
    struct request *oldest = TAILQ_FIRST(&user->arrivals);
    struct admission_queue queue = estimate(backlog, user, oldest);

    return admission_is_urgent(&oldest->queued.terms, now_ms - oldest->queued.since_ms, &queue)
               ? oldest
               : lanes_next(&user->lanes);
}

/* The flow and the user pay the expected cost now, and backlog_finish() corrects that. */
static void start(struct backlog *backlog, struct user_queue *user, struct request *request,
                  struct backlog_batch *batch)
{
    unsigned class_index = request->queued.class_index;
    uint64_t cost_us = number_max(backlog->classes[class_index].cost.mean_us, 1);
    struct flow *flow = user->flow;

    if (!keeps_turn(user)) {
        flow->current = user;
        flow->virtual_us = number_max(flow->virtual_us, user->start_us);
    }
    dequeue(backlog, user, request);
    advance_to(backlog, flow->start_us);
    user->start_us += cost_us;
    user->running++;
    flow->start_us += cost_us;
    flow->running++;
    backlog->running++;
    batch->charges[batch->count++] = (struct backlog_charge){user, class_index, cost_us};
}

/* The user that may add to @batch, or NULL. A batch ends together, so it takes no other kind of
 * work from another user. Every user waits for a running batch, so costly work gets a small one. */
static struct user_queue *user_for(const struct backlog *backlog, const struct backlog_batch *batch,
                                   uint64_t now_ms)
{
    const struct backlog_charge *first = &batch->charges[0];
    struct flow *flow = next_flow(backlog);
    struct user_queue *user = flow != NULL ? next_user(flow) : NULL;

    if (user == NULL || batch->count == 0) {
        return user;
    }
    if (batch->count >= BACKLOG_BATCH_FEW && first->cost_us > BACKLOG_COSTLY_US) {
        return NULL;
    }
    if (user == first->user ||
        next_request(backlog, user, now_ms)->queued.class_index == first->class_index) {
        return user;
    }
    return first->user->lanes.count > 0 ? first->user : NULL;
}

/* Requests beyond a multiple of the step would be computed after the others anyway. They stay in
 * the queue meanwhile, where later requests can join them. */
static unsigned batch_limit(const struct backlog *backlog)
{
    unsigned waiting = backlog->waiting, step = backlog->step;

    if (waiting >= BACKLOG_BATCH_MAX * backlog->threads) {
        return BACKLOG_BATCH_MAX;
    }
    if (step > 0 && waiting > step && waiting < BACKLOG_BATCH_FEW) {
        return waiting - waiting % step;
    }
    return BACKLOG_BATCH_FEW;
}

void backlog_take(struct backlog *backlog, uint64_t now_ms, struct backlog_batch *ret_batch)
{
    unsigned most = batch_limit(backlog);
    struct request **tail = &ret_batch->run;

    *ret_batch = (struct backlog_batch){0};
    while (ret_batch->count < most && (ret_batch->run == NULL || ret_batch->run->gathers)) {
        struct user_queue *user = user_for(backlog, ret_batch, now_ms);
        struct request *request;

        if (user == NULL) {
            return;
        }
        request = next_request(backlog, user, now_ms);
        if (!request->must_run && atomic_load(&request->caller->gone)) {
            drop(backlog, user, request, ret_batch);
        } else if (!request->must_run && now_ms >= request->deadline_ms) {
            struct admission_queue queue = estimate(backlog, user, request);

            refuse(backlog, request, &queue, now_ms);
            drop(backlog, user, request, ret_batch);
        } else if (ret_batch->run == NULL || request->gathers) {
            start(backlog, user, request, ret_batch);
            *tail = request;
            tail = &request->next;
            shed_late(backlog, user, now_ms, ret_batch);
        } else {
            return;
        }
    }
    if (backlog->for_service && ret_batch->run != NULL) {
        note_wait(backlog, now_ms - ret_batch->run->queued.since_ms, now_ms);
    }
}

void backlog_finish(struct backlog *backlog, const struct backlog_batch *batch, uint64_t took_us,
                    uint64_t now_ms)
{
    uint64_t expected_us = 0;

    for (unsigned i = 0; i < batch->count; i++) {
        expected_us += batch->charges[i].cost_us;
    }
    if (expected_us == 0) {
        return;
    }
    for (unsigned i = 0; i < batch->count; i++) {
        const struct backlog_charge *charge = &batch->charges[i];
        struct admission_cost *cost = &backlog->classes[charge->class_index].cost;
        /* A batch is timed as a whole, and its time is divided as the estimates are. */
        uint64_t part_us =
            cost->mean_us > 0 ? took_us * charge->cost_us / expected_us : took_us / batch->count;
        uint64_t counted_us = admission_learn(cost, part_us);
        struct user_queue *user = charge->user;
        struct flow *flow = user->flow;

        user->start_us = user->start_us - charge->cost_us + counted_us;
        user->running--;
        flow->start_us = flow->start_us - charge->cost_us + counted_us;
        flow->running--;
        backlog->running--;
        backlog->recent_work_us += counted_us;
        end_pending(backlog, user, charge->class_index);
        if (flow->waiting == 0) {
            flow->virtual_us = number_max(flow->virtual_us, user->start_us);
        }
        if (backlog->waiting == 0) {
            advance_to(backlog, flow->start_us); /* work that delays nobody leaves no debt */
        }
    }
    if (backlog->recent_work_us / backlog->threads > SHARE_WINDOW_US) {
        backlog->recent_work_us /= 2u;
        backlog->recent_virtual_us /= 2u;
    }
    backlog->moved_ms = now_ms;
}

/* ---- The whole queue. */

struct backlog *backlog_new(unsigned threads, unsigned step)
{
    struct backlog *backlog = calloc(1, sizeof *backlog);

    if (backlog != NULL) {
        backlog->threads = threads;
        backlog->step = step;
        backlog->size_max = BACKLOG_SIZE_MAX;
    }
    return backlog;
}

struct backlog *backlog_new_for_service(unsigned count)
{
    struct backlog *backlog = backlog_new(1, 0);

    if (backlog != NULL) {
        backlog->for_service = true;
        backlog->size_max /= count;
    }
    return backlog;
}

void backlog_free(struct backlog *backlog)
{
    for (unsigned i = 0; backlog != NULL && i < backlog->flow_count; i++) {
        for (unsigned j = 0; j < backlog->flows[i]->user_count; j++) {
            free(backlog->flows[i]->users[j]);
        }
        free(backlog->flows[i]);
    }
    free(backlog);
}

struct request *backlog_remove(struct backlog *backlog)
{
    struct flow *flow = next_flow(backlog);
    struct backlog_batch batch = {0};

    if (flow != NULL) {
        struct user_queue *user = next_user(flow);

        drop(backlog, user, TAILQ_FIRST(&user->arrivals), &batch);
    }
    return batch.dropped;
}

unsigned backlog_waiting(const struct backlog *backlog)
{
    return backlog->waiting;
}

struct backlog_load backlog_load(const struct backlog *backlog, uint64_t now_ms)
{
    unsigned pending = backlog->waiting + backlog->running;

    return (struct backlog_load){
        .pending = pending,
        .wait_ms = (uint32_t)number_min(time_for_us(backlog, backlog->pending) / 1000u, UINT32_MAX),
        .stalled_ms =
            pending > 0 ? (uint32_t)number_min(now_ms - backlog->moved_ms, UINT32_MAX) : 0,
        .refusals = backlog->refusals,
        .overloaded = keeps_refusing(backlog, now_ms) || now_ms < backlog->delays_until_ms,
    };
}
