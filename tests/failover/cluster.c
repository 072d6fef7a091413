/* Models nodes and connections. See cluster.h. */
#include "tests/failover/cluster.h"

#include "base/err.h"
#include "base/number.h"
#include "node/request/admission.h"
#include "tests/failover/events.h"

#define RETRANSMIT_US (200u * EVENTS_MS)
#define FLAP_DOWN_MS 4000u
#define FLAP_UP_MS 1500u
#define LOSS_PERCENT 30u
#define CHANGE_EVERY_MS 500u
#define SLOW_US (1500u * EVENTS_MS)
#define ALONE_MS 60000u

struct queue {
    struct message *first, *last;
    unsigned count;
};

struct node {
    unsigned index;
    struct queue queues[2];  /* by partition */
    struct message *running; /* NULL: the worker is idle */
    uint64_t moved_us;
    unsigned turn;
    struct fault dying, dead; /* of its last crash */
    unsigned crashes;
};

static struct model {
    const struct scenario *scenario;
    struct node nodes[SCENARIO_NODES_MAX];
    struct message *unused;
    struct cluster_totals totals;
} model;

static const struct fault *fault_now(enum fault_kind kind, unsigned node)
{
    const struct fault *crash =
        kind == FAULT_DEAD ? &model.nodes[node].dead : &model.nodes[node].dying;
    uint64_t now_ms = events_now_us() / EVENTS_MS;

    if (crash->kind == kind && now_ms >= crash->from_ms && now_ms < crash->until_ms) {
        return crash;
    }
    return scenario_fault(model.scenario, kind, node, events_now_us());
}

/* Each death gives the node another process. */
static uint64_t start_of(unsigned node)
{
    bool dying = fault_now(FAULT_STALLED, node) == &model.nodes[node].dying;
    uint64_t start = 1u + model.nodes[node].crashes - dying;

    for (size_t i = 0; i < SCENARIO_FAULTS_MAX; i++) {
        const struct fault *fault = &model.scenario->faults[i];

        start += fault->kind == FAULT_DEAD && (fault->nodes >> node & 1u) != 0 &&
                 events_now_us() >= fault->from_ms * EVENTS_MS;
    }
    return start;
}

/* Has the firewall rejected at any time from @since_us until now? It does so only during the load.
 */
static bool has_rejected(uint64_t since_us)
{
    uint64_t second_us = events_now_us() / EVENTS_S * EVENTS_S;

    return model.scenario->rejecting_ms > 0 && second_us >= SCENARIO_BEGIN_S * EVENTS_S &&
           second_us < SCENARIO_END_S * EVENTS_S &&
           since_us < second_us + model.scenario->rejecting_ms * EVENTS_MS;
}

bool cluster_is_broken(const struct connection *connection)
{
    return connection->refused || connection->reset || has_rejected(connection->begun_us) ||
           connection->start != start_of(connection->node) ||
           fault_now(FAULT_DEAD, connection->node) != NULL;
}

/* ---- the network ---- */

static bool is_lost(const struct connection *connection, uint64_t at_us)
{
    const struct fault *flap =
        scenario_fault(model.scenario, FAULT_FLAPPING, connection->node, at_us);

    if (flap != NULL &&
        (at_us / EVENTS_MS - flap->from_ms) % (FLAP_DOWN_MS + FLAP_UP_MS) < FLAP_DOWN_MS) {
        return true;
    }
    return scenario_fault(model.scenario, FAULT_LOSS, connection->node, at_us) != NULL &&
           events_draw(100) < LOSS_PERCENT;
}

/* Returns when a packet arrives that is sent at @at_us. */
static uint64_t cross(const struct connection *connection, uint64_t at_us)
{
    unsigned near_ms = model.scenario->near_ms != 0 ? model.scenario->near_ms : SCENARIO_NEAR_MS;
    uint64_t round_trip_us =
        (connection->far ? SCENARIO_FAR_MS
                         : near_ms + connection->node % 2u * model.scenario->second_ms) *
        EVENTS_MS;

    for (uint64_t wait_us = round_trip_us + RETRANSMIT_US;
         connection->far && is_lost(connection, at_us); wait_us *= 2u) {
        at_us += wait_us;
    }
    return at_us + round_trip_us / 2u + events_draw(200);
}

static void transmit(struct message *message, bool is_answer, void (*arrive)(void *message))
{
    struct connection *connection = message->connection;
    uint64_t at_us = cross(connection, number_max(events_now_us(), connection->open_us));

    connection->arrival_us[is_answer] = number_max(connection->arrival_us[is_answer], at_us);
    events_add(connection->arrival_us[is_answer], arrive, message);
}

void cluster_connect(struct connection *connection, unsigned region, unsigned node)
{
    const struct fault *frozen = fault_now(FAULT_FROZEN, node);

    *connection = (struct connection){.node = node,
                                      .far = region != node / 2u,
                                      .start = start_of(node),
                                      .begun_us = events_now_us(),
                                      .refused = has_rejected(events_now_us()) ||
                                                 fault_now(FAULT_DEAD, node) != NULL ||
                                                 frozen == &model.nodes[node].dying};
    connection->open_us = frozen != NULL ? frozen->until_ms * EVENTS_MS : events_now_us();
    for (unsigned flight = 0; flight < 4 && fault_now(FAULT_DEAD, node) == NULL; flight++) {
        connection->open_us = cross(connection, connection->open_us);
    }
}

/* ---- a node ---- */

static unsigned pending(const struct node *node)
{
    return node->queues[0].count + node->queues[1].count + (node->running != NULL);
}

static struct health_pong state_of(unsigned node)
{
    const struct fault *alone = fault_now(FAULT_ALONE, node);
    const struct fault *behind = alone != NULL ? alone : fault_now(FAULT_LAGGING, node);
    uint64_t now_ms = events_now_us() / EVENTS_MS;

    return (struct health_pong){
        .readiness = QUADHSM_READY,
        .has_leader = alone == NULL,
        .leader_age_ms = alone != NULL ? ALONE_MS + now_ms - alone->from_ms : 0,
        .revision = 1u + (behind != NULL ? behind->from_ms : now_ms) / CHANGE_EVERY_MS,
        .generation = fault_now(FAULT_LEFT_OUT, node) != NULL ? 1 : 2,
        .start = start_of(node),
    };
}

static void send_answer(void *data)
{
    struct message *message = data;
    const struct node *node = &model.nodes[message->connection->node];

    if (cluster_is_broken(message->connection)) {
        message->error = QH_ECONN;
    }
    message->pong = state_of(node->index);
    message->load.pending = pending(node);
    message->load.wait_ms = pending(node) * SCENARIO_COST_US / EVENTS_MS;
    if (pending(node) > 0) {
        message->load.stalled_ms = (uint32_t)((events_now_us() - node->moved_us) / EVENTS_MS);
    }
    transmit(message, true, message->arrive);
}

static void answer(struct message *message, enum qh_err err, uint64_t delay_us)
{
    message->error = err;
    events_add(events_now_us() + delay_us, send_answer, message);
}

static void finish(void *data);

/* Begin the next request that is still wanted. */
static void begin_next(struct node *node)
{
    node->moved_us = events_now_us();
    while (node->running == NULL && pending(node) > 0) {
        struct queue *queue = &node->queues[node->turn++ % 2u];
        struct message *message = queue->first;

        if (message == NULL) {
            continue;
        }
        queue->first = message->next;
        queue->count--;
        if (message->connection->closed || cluster_is_broken(message->connection)) {
            answer(message, QH_ECONN, 0);
        } else if (events_now_us() >= message->deadline_us) {
            answer(message, QH_ETIMEOUT, 0);
        } else {
            node->running = message;
            events_add(events_now_us() + SCENARIO_COST_US, finish, node);
        }
    }
}

static const struct fault *stoppage_of(unsigned node)
{
    const struct fault *frozen = fault_now(FAULT_FROZEN, node);

    return frozen != NULL ? frozen : fault_now(FAULT_STALLED, node);
}

/* Returns the time in which the node dies. */
static const struct fault *crash(struct node *node)
{
    unsigned now_ms = (unsigned)(events_now_us() / EVENTS_MS);
    unsigned dead_ms = now_ms + 1u + model.scenario->faulty.dying_ms;

    node->dying = (struct fault){model.scenario->faulty.stalls ? FAULT_STALLED : FAULT_FROZEN, 0,
                                 now_ms, dead_ms};
    node->dead = (struct fault){FAULT_DEAD, 0, dead_ms, dead_ms + SCENARIO_RESTART_MS};
    node->crashes++;
    model.totals.crashes++;
    return &node->dying;
}

static void finish(void *data)
{
    struct node *node = data;
    const struct fault *stoppage = stoppage_of(node->index);

    if (stoppage == NULL && node->running->faulty &&
        !cluster_is_broken(node->running->connection)) {
        stoppage = crash(node);
    }
    if (stoppage != NULL) {
        events_add(stoppage->until_ms * EVENTS_MS, finish, node);
        return;
    }
    model.totals.computed++;
    answer(node->running, QH_OK, fault_now(FAULT_SLOW, node->index) != NULL ? SLOW_US : 0);
    node->running = NULL;
    begin_next(node);
}

static void take_use(struct node *node, struct message *message)
{
    struct queue *own = &node->queues[message->quiet], *other = &node->queues[!message->quiet];
    const struct admission_request request = {.timeout_ms = message->timeout_ms,
                                              .waits_in_queue = message->waits_in_queue};
    const struct admission_queue queue = {
        .idle = node->running == NULL,
        .ahead_us = (own->count + number_min(own->count, other->count) + 1u) * SCENARIO_COST_US,
        .total_us = pending(node) * SCENARIO_COST_US,
        .cost_us = SCENARIO_COST_US,
    };

    if (!model.scenario->released && !admission_allows(&request, &queue)) {
        message->retry_after_ms = admission_retry_after_ms(&queue);
        answer(message, QH_EBUSY, 0);
        return;
    }
    message->deadline_us = events_now_us() + message->timeout_ms * EVENTS_MS;
    *(own->count++ == 0 ? &own->first : &own->last->next) = message;
    own->last = message;
    model.totals.queue_max = (unsigned)number_max(model.totals.queue_max, pending(node));
    if (node->running == NULL) {
        begin_next(node);
    }
}

static void take_request(void *data)
{
    struct message *message = data;
    unsigned node = message->connection->node;
    const struct fault *frozen = fault_now(FAULT_FROZEN, node);
    struct health_pong state = state_of(node);
    bool is_ping = message->kind == MESSAGE_PING || message->kind == MESSAGE_CHECK;

    model.totals.checks += message->kind == MESSAGE_CHECK;
    model.totals.left_out += !is_ping && state.generation == 1;
    if (message->kind == MESSAGE_USE && model.scenario->reset_percent > 0 &&
        events_draw(100) < model.scenario->reset_percent) {
        message->connection->reset = true;
    }
    if (frozen != NULL) {
        events_add(frozen->until_ms * EVENTS_MS, take_request, message);
    } else if (cluster_is_broken(message->connection)) {
        answer(message, QH_ECONN, 0);
    } else if (is_ping) {
        answer(message, QH_OK, 0);
    } else if (message->min_revision > state.revision) {
        answer(message, QH_ESTALE, message->timeout_ms * EVENTS_MS);
    } else if (message->kind == MESSAGE_USE) {
        take_use(&model.nodes[node], message);
    } else if (state.has_leader) {
        answer(message, QH_OK, SCENARIO_FAR_MS * EVENTS_MS);
    } else {
        answer(message, QH_ENOQUORUM, 0);
    }
}

/* ---- the whole cluster ---- */

void cluster_begin(const struct scenario *scenario)
{
    model = (struct model){.scenario = scenario};
    for (unsigned i = 0; i < SCENARIO_NODES_MAX; i++) {
        model.nodes[i].index = i;
    }
}

void cluster_send(const struct message *request)
{
    struct message *message =
        model.unused != NULL ? model.unused : events_allocate(sizeof *message);

    model.unused = message->next;
    *message = *request;
    transmit(message, false, take_request);
}

void cluster_release(struct message *message)
{
    message->next = model.unused;
    model.unused = message;
}

unsigned cluster_live_nodes(void)
{
    unsigned count = 0;

    for (unsigned node = 0; node < model.scenario->nodes; node++) {
        count += fault_now(FAULT_DEAD, node) == NULL && stoppage_of(node) == NULL;
    }
    return count;
}

struct cluster_totals cluster_totals(void)
{
    return model.totals;
}
