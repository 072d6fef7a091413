/* Drives the policy in virtual time. See client.h. */
#include "tests/failover/client.h"

#include "base/assert.h"
#include "base/cryptoki.h"
#include "client/net/pool.h"
#include "client/policy/failover.h"
#include "tests/failover/cluster.h"
#include "tests/failover/events.h"

#define STEPS_AT_ONCE_MAX 100u /* A call that takes more steps in no time spins. */

/* A connection for calls. */
struct line {
    struct connection connection; /* first, so that an answer leads to its line */
    struct peer *peer;
    unsigned calls;
    uint64_t receives, heard_ms, pinged_ms;
    struct health_load load;
};

struct peer {
    struct health health; /* first, so that an attempt leads to its peer */
    struct client *client;
    unsigned node;
    struct line *line;        /* NULL: the next call must connect */
    struct connection *probe; /* likewise for the next probe */
    uint64_t ping_us;         /* when the open probe's ping was sent; 0: none is open */
    uint64_t timer_us;
};

struct call {
    struct client *client;
    struct failover policy;
    Quadhsm__Request request;
    struct link {
        struct line *line; /* NULL: the slot is free */
        uint64_t id, receives;
    } links[FAILOVER_ATTEMPTS_MAX];
    client_done done, innocent_done;
    bool faulty;
    uint64_t begun_us, timer_us, stepped_us;
    unsigned steps; /* at @stepped_us */
    struct call *next;
};

struct client {
    const struct scenario *scenario;
    unsigned region;
    bool quiet;
    struct balancer balancer;
    struct peer peers[SCENARIO_NODES_MAX];
    uint64_t next_id;
    struct call *unused;
};

static uint64_t time_of(uint64_t clock_ms)
{
    uint64_t now_ms = events_clock_ms();

    return events_now_us() + (clock_ms > now_ms ? clock_ms - now_ms : 0) * EVENTS_MS;
}

/* Returns when the client runs again, or 0 if it is not paused. */
static uint64_t paused_until_us(const struct client *client)
{
    const struct fault *pause = scenario_fault(client->scenario, FAULT_PAUSED, 0, events_now_us());

    return pause != NULL ? pause->until_ms * EVENTS_MS : 0;
}

/* After a pause, timers run before answers are read. That is the harder order for the policy. */
static bool defer_answer(const struct client *client, struct message *message)
{
    uint64_t until_us = paused_until_us(client);

    if (until_us != 0) {
        events_add(until_us + 1u, message->arrive, message);
    }
    return until_us != 0;
}

static struct health_load load_of(const struct client *client, struct message *message)
{
    Quadhsm__Pong pong = {.queued = message->load.pending, .workers = 1};

    pong.load = client->scenario->released ? NULL : &message->load;
    return health_load_of(&pong, events_clock_ms());
}

static struct line *connect_line(struct peer *peer)
{
    peer->line = events_allocate(sizeof *peer->line);
    peer->line->peer = peer;
    cluster_connect(&peer->line->connection, peer->client->region, peer->node);
    return peer->line;
}

/* ---- probes ---- */

static void run_probe(void *data);

static void set_probe_timer(struct peer *peer, uint64_t at_us)
{
    peer->timer_us = at_us;
    events_add(at_us, run_probe, peer);
}

static void plan_probe(struct peer *peer)
{
    uint64_t at_us = time_of(peer->health.next_probe_ms);

    if (peer->ping_us == 0 && at_us + EVENTS_MS <= peer->timer_us) {
        set_probe_timer(peer, at_us);
    }
}

static void end_probe(struct peer *peer, bool failed)
{
    if (failed) {
        health_failed(&peer->health, events_clock_ms(), (uint32_t)events_draw(UINT32_MAX));
        peer->probe = NULL;
        peer->line = NULL;
    } else if (peer->line == NULL) {
        (void)connect_line(peer); /* The library keeps connections warm. */
    }
    peer->ping_us = 0;
    set_probe_timer(peer, time_of(peer->health.next_probe_ms));
}

static void take_pong(void *data)
{
    struct message *message = data;
    struct peer *peer = message->sender;
    struct health_load load = load_of(peer->client, message);

    if (defer_answer(peer->client, message)) {
        return;
    }
    if (message->connection == peer->probe && message->error == QH_OK) {
        health_pong(&peer->health, events_clock_ms(),
                    (double)(events_now_us() - peer->ping_us) / EVENTS_MS, &message->pong,
                    HEALTH_PROBE_MS, (uint32_t)events_draw(UINT32_MAX));
        health_take_load(&peer->health, &load);
        balancer_take_pong(&peer->client->balancer, &peer->health);
    }
    if (message->connection == peer->probe) {
        end_probe(peer, message->error != QH_OK);
    }
    cluster_release(message);
}

static void begin_probe(struct peer *peer)
{
    uint64_t limit_us = events_now_us() + health_connect_ms(&peer->health) * EVENTS_MS;

    peer->ping_us = events_now_us();
    if (peer->probe == NULL) {
        peer->probe = events_allocate(sizeof *peer->probe);
        cluster_connect(peer->probe, peer->client->region, peer->node);
        peer->ping_us = peer->probe->open_us;
    }
    if (peer->ping_us < limit_us) {
        limit_us = peer->ping_us + health_ping_ms(&peer->health) * EVENTS_MS;
    }
    set_probe_timer(peer, limit_us);
    cluster_send(&(struct message){.connection = peer->probe, .arrive = take_pong, .sender = peer});
}

static void run_probe(void *data)
{
    struct peer *peer = data;

    if (events_now_us() != peer->timer_us) {
        return;
    }
    if (paused_until_us(peer->client) != 0) {
        set_probe_timer(peer, paused_until_us(peer->client));
    } else if (peer->ping_us != 0) {
        end_probe(peer, true);
    } else {
        begin_probe(peer);
    }
}

/* ---- calls ---- */

static void drive(struct call *call);

static bool is_open(const struct line *line)
{
    return events_now_us() >= line->connection.open_us;
}

static void release(struct link *link, bool drop)
{
    struct line *line = link->line;

    if (drop && line->peer->line == line) {
        line->peer->line = NULL;
    }
    line->connection.closed = --line->calls == 0 && line->peer->line != line;
    *link = (struct link){0};
}

static void end_attempt(struct call *call, size_t slot, const struct message *message)
{
    const struct failover_failure reset = {
        .err = QH_ECONN, .text = "", .sent = !message->connection->refused};
    struct health *node = call->policy.attempts[slot].node;
    Quadhsm__Pong pong = {.start = message->pong.start};
    Quadhsm__Response response;

    quadhsm__response__init(&response);
    response.error = message->error;
    response.reason = DETAIL_REASON_NONE;
    response.revision = message->pong.revision;
    response.retry_after_ms = message->retry_after_ms;
    if (message->kind == MESSAGE_CHECK) {
        response.result_case = QUADHSM__RESPONSE__RESULT_PONG;
        response.pong = &pong;
    }
    if (message->error == QH_ECONN) {
        health_failed(node, events_clock_ms(), (uint32_t)events_draw(UINT32_MAX));
        failover_failed(&call->policy, slot, node->listing.name, &reset, events_clock_ms());
    } else {
        (void)failover_answered(&call->policy, slot, node->listing.name, &response,
                                events_clock_ms());
    }
    release(&call->links[slot], message->error == QH_ECONN);
}

static void observe(struct call *call)
{
    for (size_t slot = 0; slot < FAILOVER_ATTEMPTS_MAX; slot++) {
        const struct line *line = call->links[slot].line;

        if (line != NULL && call->policy.state < FAILOVER_CLOSING) {
            struct attempt_signs signs = {.sent = is_open(line),
                                          .heard = line->receives != call->links[slot].receives,
                                          .heard_ms = line->heard_ms,
                                          .pinged_ms = line->pinged_ms,
                                          .load = line->load};

            failover_observe(&call->policy, slot, &signs, events_clock_ms());
        }
    }
}

static void take_answer(void *data)
{
    struct message *message = data;
    struct line *line = (struct line *)message->connection;
    struct call *call = message->sender;

    if (defer_answer(call->client, message)) {
        return;
    }
    line->receives++;
    line->heard_ms = events_clock_ms();
    line->pinged_ms = 0;
    if (message->kind == MESSAGE_PING) {
        line->load = load_of(call->client, message);
    }
    for (size_t slot = 0; slot < FAILOVER_ATTEMPTS_MAX; slot++) {
        if (call->links[slot].id == message->id &&
            (message->kind != MESSAGE_PING || message->error != QH_OK)) {
            end_attempt(call, slot, message);
            observe(call);
            drive(call);
        }
    }
    cluster_release(message);
}

static void send_message(struct call *call, const struct link *link, enum message_kind kind)
{
    cluster_send(&(struct message){.connection = &link->line->connection,
                                   .arrive = take_answer,
                                   .sender = call,
                                   .id = link->id,
                                   .kind = kind,
                                   .faulty = call->faulty,
                                   .quiet = call->client->quiet,
                                   .waits_in_queue = call->request.waits_in_queue,
                                   .timeout_ms = call->request.timeout_ms,
                                   .min_revision = call->request.min_revision});
}

/* The library looks at an idle connection before it sends. */
static bool is_seen_closed(const struct line *line)
{
    return line->calls == 0 && events_clock_ms() >= line->heard_ms + POOL_FRESH_MS &&
           cluster_is_broken(&line->connection);
}

static void send_request(struct call *call, size_t slot)
{
    const struct attempt *attempt = &call->policy.attempts[slot];
    struct peer *peer = (struct peer *)attempt->node;
    struct line *line = peer->line;
    bool aged =
        line != NULL && events_now_us() >= line->connection.open_us + POOL_AGED_MS * EVENTS_MS;
    enum attempt_connection connection = aged ? ATTEMPT_AGED : ATTEMPT_REUSED;

    if (line == NULL || is_seen_closed(line) || (aged && attempt->cause == ATTEMPT_REDIAL)) {
        line = connect_line(peer);
        connection = ATTEMPT_NEW;
    }
    line->calls++;
    call->links[slot] = (struct link){line, ++call->client->next_id, line->receives};
    failover_prepare(&call->policy, slot, connection, &call->request, events_clock_ms());
    send_message(call, &call->links[slot],
                 attempt->check                      ? MESSAGE_CHECK
                 : call->policy.terms.traits.changes ? MESSAGE_CHANGE
                                                     : MESSAGE_USE);
}

static void wake(void *data)
{
    struct call *call = data;

    if (events_now_us() != call->timer_us) {
        return;
    }
    call->timer_us = paused_until_us(call->client);
    if (call->timer_us != 0) {
        events_add(call->timer_us, wake, call);
    } else {
        observe(call);
        drive(call);
    }
}

static void begin_call(struct client *client, const struct call *wanted,
                       const struct strikes *strikes);

/* The items of a batch that is split are repeated at once, as calls of their own. */
static void end_call(struct call *call)
{
    bool is_batch = call->request.op_case == QUADHSM__REQUEST__OP_USE_MANY;
    size_t count = is_batch ? call->request.use_many->n_items : 1;

    for (size_t i = 0; i < count; i++) {
        const struct call item = {.faulty = i == count / 2u,
                                  .done = i == count / 2u ? call->done : call->innocent_done,
                                  .begun_us = call->begun_us};

        if (call->policy.strikes.split) {
            begin_call(call->client, &item, &call->policy.strikes);
        } else {
            item.done(call->client, call->policy.result, call->begun_us);
        }
    }
}

/* Returns true if the next step follows at once. */
static bool act(struct call *call, struct failover_action action)
{
    struct link *link = &call->links[action.slot];

    switch (action.verb) {
    case FAILOVER_SEND:
        send_request(call, action.slot);
        break;
    case FAILOVER_PING:
        if (link->line->pinged_ms == 0) {
            link->line->pinged_ms = events_clock_ms();
            send_message(call, link, MESSAGE_PING);
        }
        break;
    case FAILOVER_ABANDON:
        release(link, failover_abandoned(&call->policy, action.slot, "node", is_open(link->line),
                                         events_clock_ms()));
        break;
    case FAILOVER_WAIT:
        call->timer_us = time_of(action.until_ms);
        events_add(call->timer_us, wake, call);
        return false;
    case FAILOVER_RETURN:
        call->timer_us = 0;
        end_call(call);
        call->next = call->client->unused;
        call->client->unused = call;
        return false;
    }
    return true;
}

static void drive(struct call *call)
{
    do {
        call->steps = events_now_us() == call->stepped_us ? call->steps + 1 : 0;
        call->stepped_us = events_now_us();
        QH_ASSERT(call->steps < STEPS_AT_ONCE_MAX);
    } while (act(call, failover_step(&call->policy, events_clock_ms())));
    for (size_t i = 0; i < call->client->balancer.count; i++) {
        plan_probe(&call->client->peers[i]);
    }
}

static void fill_request(struct call *call)
{
    static Quadhsm__Mechanism mechanism = QUADHSM__MECHANISM__INIT;
    static Quadhsm__Use uses[2] = {QUADHSM__USE__INIT, QUADHSM__USE__INIT};
    static Quadhsm__UseItem item = QUADHSM__USE_ITEM__INIT, *items[SCENARIO_ITEMS_MAX];
    static Quadhsm__UseMany many = QUADHSM__USE_MANY__INIT;
    static Quadhsm__Destroy destroy = QUADHSM__DESTROY__INIT;
    const struct scenario *scenario = call->client->scenario;
    Quadhsm__Request *request = &call->request;

    quadhsm__request__init(request);
    request->level = QUADHSM__LEVEL__LEVEL_SESSION;
    if (scenario->changes && !call->client->quiet) {
        request->op_case = QUADHSM__REQUEST__OP_DESTROY;
        request->destroy = &destroy;
        return;
    }
    mechanism.type = CKM_RSA_PKCS;
    uses[0].mechanism = uses[1].mechanism = &mechanism;
    uses[1].receipt = true;
    request->min_revision = 1;
    request->op_case = QUADHSM__REQUEST__OP_USE;
    request->use = &uses[call->faulty && !scenario->faulty.familiar];
    if (call->innocent_done != NULL) {
        item.use = request->use;
        for (many.n_items = 0; many.n_items < scenario->faulty.items; many.n_items++) {
            items[many.n_items] = &item;
        }
        many.items = items;
        request->op_case = QUADHSM__REQUEST__OP_USE_MANY;
        request->use_many = &many;
    }
}

static void begin_call(struct client *client, const struct call *wanted,
                       const struct strikes *strikes)
{
    const struct failover_options options = {.timeout_ms = SCENARIO_TIMEOUT_MS,
                                             .deadline_ms = client->scenario->deadline_ms,
                                             .random = (uint32_t)events_draw(UINT32_MAX),
                                             .strikes = strikes,
                                             .splits = true,
                                             .fail_fast_without_quorum = true};
    struct call *call = client->unused != NULL ? client->unused : events_allocate(sizeof *call);

    client->unused = call->next;
    *call = *wanted;
    call->client = client;
    fill_request(call);
    failover_begin(&call->policy, &client->balancer, &call->request, &options, events_clock_ms());
    drive(call);
}

void client_start(struct client *client, client_done done)
{
    begin_call(client, &(struct call){.done = done, .begun_us = events_now_us()}, NULL);
}

void client_start_faulty(struct client *client, client_done done, client_done innocent_done)
{
    const struct call wanted = {.done = done,
                                .innocent_done =
                                    client->scenario->faulty.items > 1 ? innocent_done : NULL,
                                .faulty = true,
                                .begun_us = events_now_us()};

    begin_call(client, &wanted, NULL);
}

struct client *client_new(const struct scenario *scenario, unsigned region, bool quiet)
{
    static const char *const names[SCENARIO_NODES_MAX] = {"a", "b", "c", "d"};
    struct client *client = events_allocate(sizeof *client);
    uint64_t start_us = 1u + events_draw(EVENTS_S / 2u);

    client->scenario = scenario;
    client->region = region;
    client->quiet = quiet;
    for (unsigned node = 0; node < scenario->nodes; node++) {
        struct peer *peer = &client->peers[node];

        peer->client = client;
        peer->node = node;
        health_init(&peer->health, events_clock_ms());
        peer->health.listing = (struct health_listing){
            .name = names[node], .remote = node / 2u != region, .connected = true};
        client->balancer.nodes[client->balancer.count++] = &peer->health;
        set_probe_timer(peer, start_us);
    }
    return client;
}

bool client_is_idle(const struct client *client)
{
    for (size_t i = 0; i < client->balancer.count; i++) {
        if (client->peers[i].health.in_flight != 0 || client->peers[i].health.suspected != 0) {
            return false;
        }
    }
    return true;
}
