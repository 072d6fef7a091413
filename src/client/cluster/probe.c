/* Probes the nodes, keeps channels warm, and renews logins and the certificate. */
#include "client/cluster/probe.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/clock.h"
#include "base/os/tcp.h"
#include "base/shield.h"
#include "client/cluster/greeting.h"
#include "client/cluster/handle.h"
#include "client/cluster/lookup.h"
#include "client/cluster/narrow.h"
#include "client/cluster/probe_set.h"
#include "client/cluster/prober.h"
#include "client/cluster/reread.h"
#include "client/cluster/scout.h"
#include "client/cluster/renewal.h"
#include "client/cluster/tickets.h"
#include "client/core/guest.h"
#include "wire/frame.h"

#define THREAD_STACK_SIZE (512u * 1024u)
#define IDLE_AFTER_MS 60000u /* time without a call */
#define TURN_MAX_MS 1000u    /* the thread notices this late that the application has ended */
/* A round trip is no sample if nobody was probing for more than this time and this part of it. */
#define AWAY_MIN_MS 10.0
#define AWAY_PART 0.25

/* ---- one probe ---- */

static uint32_t some_number(void)
{
    return (uint32_t)(clock_monotonic_ns() / 64u);
}

/* The caller does not hold the lock. */
static void note_failure(struct quadhsm *handle, const struct probe *probe)
{
    handle_endpoint_failed(handle, probe->endpoint);
    handle_lock(handle);
    scout_end(probe->endpoint, clock_monotonic_ms());
    probe->endpoint->listing = false;
    handle_unlock(handle);
}

/* The caller does not hold the lock. */
static void end_failed(struct quadhsm *handle, struct probe *probe)
{
    bool again = probe->stage == PROBE_CONNECT && lookup_retry(handle, probe);

    probe_channel_close(probe->channel);
    probe->channel = NULL;
    probe->stage = PROBE_REST;
    if (!again) {
        note_failure(handle, probe);
    }
}

/* The caller does not hold the lock. */
static unsigned patience_ms(struct quadhsm *handle, const struct probe *probe)
{
    unsigned limit_ms;

    handle_lock(handle);
    limit_ms = health_connect_ms(&probe->endpoint->health);
    handle_unlock(handle);
    return limit_ms;
}

static void send_request(struct quadhsm *handle, struct probe *probe, Quadhsm__Request *request)
{
    struct buffer frame;

    request->id = 1;
    if (wire_pack(&request->base, &frame) != QH_OK) {
        end_failed(handle, probe);
        return;
    }
    probe_channel_submit(probe->channel, frame, request->id);
    /* Sending waits for poll(), because the answer may arrive at once and only the poll loop looks
     * for it. */
}

static void send_ping(struct quadhsm *handle, struct probe *probe)
{
    Quadhsm__Request request = QUADHSM__REQUEST__INIT;
    Quadhsm__Ping ping = QUADHSM__PING__INIT;
    struct client_revision_proof revision_proof;

    request.op_case = QUADHSM__REQUEST__OP_PING;
    request.ping = &ping;
    probe->stage = PROBE_PING;
    handle_lock(handle);
    revision_proof = handle->revision_proof;
    ping.with_slots = handle->prober.slots_wanted;
    probe->deadline_ms = clock_monotonic_ms() + health_ping_ms(&probe->endpoint->health);
    handle_unlock(handle);
    ping.receipt = client_revision_proof_show(&revision_proof);
    send_request(handle, probe, &request);
}

static void send_list_request(struct quadhsm *handle, struct probe *probe, uint64_t generation)
{
    Quadhsm__Request request = QUADHSM__REQUEST__INIT;
    Quadhsm__Endpoints endpoints = QUADHSM__ENDPOINTS__INIT;

    endpoints.nodes_max = NODES_MAX;
    request.op_case = QUADHSM__REQUEST__OP_ENDPOINTS;
    request.endpoints = &endpoints;
    probe->stage = PROBE_LIST;
    probe->generation = generation;
    probe->deadline_ms = clock_monotonic_ms() + patience_ms(handle, probe);
    send_request(handle, probe, &request);
}

/* Renew a login at this node, because it has just answered and is ready. */
static void send_renewal(struct quadhsm *handle, struct probe *probe)
{
    struct tickets_renewal renewal;
    Quadhsm__Request request;
    Quadhsm__Login login;

    if (!tickets_renewal_begin(handle, &renewal)) {
        return;
    }
    tickets_renewal_request(&renewal, &request, &login);
    probe->stage = PROBE_RENEW;
    probe->login = renewal.login;
    probe->deadline_ms = clock_monotonic_ms() + patience_ms(handle, probe);
    send_request(handle, probe, &request);
    sodium_memzero(&renewal, sizeof renewal);
}

/* Renew the client's certificate if that is due (renewal.h). */
static void send_certificate_request(struct quadhsm *handle, struct probe *probe)
{
    Quadhsm__Request request = QUADHSM__REQUEST__INIT;
    Quadhsm__ClientRenew renew;
    uint8_t id[ONCE_ID_SIZE];

    if (!renewal_begin(handle, &renew)) {
        return;
    }
    randombytes_buf(id, sizeof id);
    request.request_id = (ProtobufCBinaryData){.data = id, .len = sizeof id};
    request.timeout_ms = RENEWAL_ANSWER_MS;
    request.op_case = QUADHSM__REQUEST__OP_CLIENT_RENEW;
    request.client_renew = &renew;
    probe->stage = PROBE_CERTIFICATE;
    probe->deadline_ms = clock_monotonic_ms() + RENEWAL_ANSWER_MS + patience_ms(handle, probe);
    send_request(handle, probe, &request);
    free(renew.csr.data);
}

static enum qh_err connect_probe(struct quadhsm *handle, struct probe *probe)
{
    struct channel *channel;
    enum qh_err err = handle_connect(handle, probe->endpoint, NULL, &channel);

    if (err == QH_OK) {
        err = probe_channel_new(channel, &probe->channel);
        if (err != QH_OK) {
            channel_close(channel);
        }
    }
    return err;
}

/* @probe has no connection, or an idle one that may have been closed meanwhile. */
static void begin(struct quadhsm *handle, struct probe *probe, uint64_t until_ms)
{
    probe->begun_ms = clock_monotonic_ms();
    if (probe->channel != NULL && !probe_channel_usable(probe->channel)) {
        probe_channel_close(probe->channel);
        probe->channel = NULL;
    }
    if (probe->channel != NULL) {
        send_ping(handle, probe);
        return;
    }
    if (!lookup_ask(handle, probe->endpoint,
                    &(struct lookup_wish){.limit_ms = until_ms, .probing = true})) {
        return;
    }
    probe->begun_ms = clock_monotonic_ms(); /* without a thread, the lookup has taken time */
    probe->stage = probe->warm ? PROBE_WARM : PROBE_CONNECT;
    probe->deadline_ms = probe->begun_ms + patience_ms(handle, probe);
    if (connect_probe(handle, probe) != QH_OK) {
        end_failed(handle, probe);
    }
}

static void begin_narrow(struct quadhsm *handle, struct probe *probe, uint64_t until_ms)
{
    handle_lock(handle);
    probe->endpoint->blocked_ms = clock_monotonic_ms();
    handle_unlock(handle);
    probe_channel_close(probe->channel);
    probe->channel = NULL;
    probe->stage = PROBE_REST;
    begin(handle, probe, until_ms);
}

/* Probe less often while the application is idle. */
static unsigned interval_ms(const struct quadhsm *handle, uint64_t now_ms)
{
    bool idle = handle->calls == 0 && now_ms >= handle->last_call_ms + IDLE_AFTER_MS;

    return idle || !handle->prober.running ? HEALTH_PROBE_IDLE_MS : HEALTH_PROBE_MS;
}

/* Without a probing thread, an answer may lie unread until the next call. Such a sample only shows
 * how long the application was away. Calls wait for a silent node in proportion to its round trip,
 * so the node keeps its last value, or stays unmeasured. The caller holds the lock. */
static double round_trip_ms(const struct prober *prober, const struct probe *probe)
{
    struct health *health = &probe->endpoint->health;
    uint64_t now_ns = clock_monotonic_ns();
    double sample_ms = (double)(now_ns - probe->sent_ns) / 1e6;
    double away_ms = (double)prober->away_ns / 1e6;
    bool unread = !prober->running && away_ms > AWAY_MIN_MS && away_ms > AWAY_PART * sample_ms;

    if (health->measured) {
        return unread || now_ns / 1000000u >= probe->deadline_ms ? health->round_trip_ms
                                                                 : sample_ms;
    }
    if (unread &&
        tcp_round_trip(channel_fd(probe_channel_channel(probe->channel)), &health->connect_ms)) {
        health_bound_base(health, health->connect_ms);
    }
    return unread ? HEALTH_NO_SAMPLE : sample_ms;
}

/* A node that is cut off may have the list of a lost history, whose revision is too high. So the
 * list of a node with a leader replaces its list in any case. A drained node may be the only one
 * that this client knows. */
static bool wants_list(struct quadhsm *handle, const struct endpoint *endpoint,
                       const Quadhsm__Pong *pong)
{
    struct endpoints *endpoints = &handle->endpoints;

    if (endpoints_awaits_list(endpoints, endpoint)) {
        return true;
    }
    if ((pong->readiness != QUADHSM__READINESS__READINESS_READY &&
         pong->readiness != QUADHSM__READINESS__READINESS_DRAINING) ||
        endpoint->health.diverged || pong->endpoints_revision == endpoints->revision ||
        endpoints_is_superseded(endpoints, endpoint) ||
        balancer_is_in_minority(&handle->balancer, &endpoint->health)) {
        return false;
    }
    if (pong->has_leader && endpoints->doubtful) {
        endpoints->revision = 0;
    }
    return true;
}

/* Returns true if the cluster's list of nodes must be fetched. The caller holds the lock. */
static bool take_pong(struct quadhsm *handle, struct probe *probe,
                      const Quadhsm__Response *response)
{
    struct endpoint *endpoint = probe->endpoint;
    const Quadhsm__Pong *pong = response->pong;
    uint64_t now_ms = clock_monotonic_ms();
    struct health_load load = health_load_of(pong, now_ms);
    struct health_pong told = {
        .readiness = (enum quadhsm_readiness)pong->readiness,
        .has_leader = pong->has_leader,
        .leader_age_ms = pong->view_age_ms,
        .revision = response->revision,
        .generation = pong->generation,
        .start = pong->start,
    };

    /* A new process has no revision yet that would keep it from reading old data. It therefore does
     * not assume that a missing leader is only an election. */
    if (!handle->served && told.leader_age_ms < HEALTH_ELECTION_MS) {
        told.leader_age_ms = HEALTH_ELECTION_MS;
    }
    health_pong(&endpoint->health, now_ms, round_trip_ms(&handle->prober, probe), &told,
                interval_ms(handle, now_ms), some_number());
    handle_follow_generation(handle);
    health_take_load(&endpoint->health, &load);
    handle_update_balancer(handle);
    balancer_take_pong(&handle->balancer, &endpoint->health);
    client_revision_proof_take(&handle->revision_proof, pong->receipt);
    greeting_take(handle, endpoint, response);
    for (size_t i = 0; i < pong->n_moved; i++) {
        endpoints_take_moved(&handle->endpoints, pong->moved[i]);
    }
    scout_end(endpoint, now_ms);
    (void)snprintf(endpoint->seen, sizeof endpoint->seen, "%s",
                   channel_node(probe_channel_channel(probe->channel)));
    if (!endpoint->listed) {
        (void)snprintf(endpoint->region, sizeof endpoint->region, "%s", pong->region);
    }
    return wants_list(handle, endpoint, pong);
}

/* The node answers but refuses this client. Calls try it last, and then learn the reason. */
static void take_refusal(struct quadhsm *handle, struct probe *probe)
{
    struct health_pong told = {.readiness = QUADHSM_UNINITIALIZED};
    uint64_t now_ms = clock_monotonic_ms();

    health_pong(&probe->endpoint->health, now_ms, round_trip_ms(&handle->prober, probe), &told,
                interval_ms(handle, now_ms), some_number());
    scout_end(probe->endpoint, now_ms);
}

static void take_list(struct quadhsm *handle, struct probe *probe, Quadhsm__EndpointList *list)
{
    struct seeds origin;
    bool changed;

    if (endpoints_check(list) != QH_OK) {
        return;
    }
    handle_lock(handle);
    changed = endpoints_take_list(&handle->endpoints, probe->endpoint, list, probe->generation,
                                  clock_monotonic_ms());
    origin = handle->endpoints.origin;
    handle_follow_generation(handle); /* the nodes of a confirmed list count from now on */
    if (changed) {
        handle->endpoints.doubtful = !probe->endpoint->health.has_leader;
    }
    handle_unlock(handle);
    if (changed && handle->config->cache != NULL) {
        /* An error such as a full disk is only logged, because the list is also in memory. */
        (void)!endpoints_file_write(handle->config->cache, list, &origin);
    }
}

/* A probe's connection carries only one request at a time. */
static void send_renewals(struct quadhsm *handle, struct probe *probe)
{
    send_renewal(handle, probe);
    if (probe->stage == PROBE_REST && probe->channel != NULL) {
        send_certificate_request(handle, probe);
    }
}

static void take_response(struct quadhsm *handle, struct probe *probe)
{
    Quadhsm__Response *response = probe_channel_take(probe->channel);
    enum probe_stage stage = probe->stage;
    uint64_t generation = 0;
    bool ask = false, ready = false;

    probe->stage = PROBE_REST;
    if (stage == PROBE_PING) {
        handle_lock(handle);
        if (response->error == 0 && response->result_case == QUADHSM__RESPONSE__RESULT_PONG) {
            generation = response->pong->generation;
            ready = response->pong->readiness == QUADHSM__READINESS__READINESS_READY;
            ask = take_pong(handle, probe, response);
        } else {
            take_refusal(handle, probe);
        }
        probe->endpoint->listing = ask;
        handle_unlock(handle);
    } else if (stage == PROBE_RENEW) {
        tickets_renewal_end(handle, probe->login, response);
    } else if (stage == PROBE_CERTIFICATE) {
        renewal_end(handle, response);
    } else {
        ready =
            response->error == 0 && response->result_case == QUADHSM__RESPONSE__RESULT_ENDPOINTS;
        if (ready) {
            take_list(handle, probe, response->endpoints);
        }
        handle_lock(handle);
        probe->endpoint->listing = false;
        ready = ready && probe->endpoint->health.readiness == QUADHSM_READY;
        handle_unlock(handle);
    }
    if (response->error == QH_ENOTENROLLED &&
        handle_drop_refused(handle, probe->endpoint, probe_channel_channel(probe->channel))) {
        probe_channel_close(probe->channel);
        probe->channel = NULL;
    }
    wire_message_free(&response->base);
    if (ask) {
        send_list_request(handle, probe, generation);
    } else if (ready) {
        send_renewals(handle, probe);
    }
}

/* Turn the established connection into a channel that calls can share. */
static void hand_over(struct quadhsm *handle, struct probe *probe)
{
    struct channel *channel = probe_channel_release(probe->channel);
    struct shared_channel *shared, *surplus;

    probe->channel = NULL;
    probe->stage = PROBE_REST;
    if (shared_channel_new(channel, &shared) != QH_OK) {
        channel_close(channel);
        return;
    }
    handle_lock(handle);
    surplus = pool_add(&probe->endpoint->pool, shared, 0, false, clock_monotonic_ms());
    handle_unlock(handle);
    shared_channel_close(surplus);
}

/* In a crowd, a node that is well is not pinged for a while. Returns true if so. The caller holds
 * the lock. */
static bool hold_back(const struct quadhsm *handle, const struct probe *probe)
{
    const struct crowd *crowd = &handle->prober.crowd;
    struct health *health = &probe->endpoint->health;

    if (!crowd_holds_back(crowd, clock_monotonic_ms()) || health->readiness != QUADHSM_READY ||
        !health->has_leader) {
        return false;
    }
    health->next_probe_ms = crowd->calm_ms;
    return true;
}

/* After a node's first answer, calls may need the connection more than the probe, which can connect
 * again before its next ping. The same holds under a deadline if no thread keeps channels warm. */
static void take_answer(struct quadhsm *handle, struct probe *probe)
{
    bool wanted, cold;

    handle_lock(handle);
    crowd_answered(&handle->prober.crowd, probe->begun_ms, clock_monotonic_ms());
    wanted = probe->endpoint->health.pong_ms == 0;
    cold = !handle->prober.running && atomic_load(&handle->deadline_ms) != 0 &&
           probe->endpoint->pool.count == 0;
    handle_unlock(handle);
    take_response(handle, probe);
    if (!(wanted || cold) || probe->stage != PROBE_REST || probe->channel == NULL) {
        return;
    }
    handle_lock(handle);
    wanted = hold_back(handle, probe) || cold || greeting_wants_channel(handle, probe->endpoint);
    handle_unlock(handle);
    if (wanted) {
        hand_over(handle, probe);
    }
}

/* Calls avoid a node whose handshake is slow. The handshake goes on, because a new one would only
 * add to the load. A node that still answers calls is only busy, so its probe gets more time. */
static void time_out(struct quadhsm *handle, struct probe *probe)
{
    uint64_t now_ms = clock_monotonic_ms();
    unsigned limit_ms;
    bool serves;

    handle_lock(handle);
    limit_ms = handle->prober.crowd.in_line ? CROWD_HANDSHAKE_MS : HEALTH_HANDSHAKE_MS;
    serves = health_is_serving(&probe->endpoint->health, now_ms);
    if (channel_was_accepted(probe_channel_channel(probe->channel))) {
        probe->endpoint->stuck_ms = now_ms;
    }
    handle_unlock(handle);
    if (serves && now_ms < probe->begun_ms + limit_ms) {
        probe->deadline_ms = now_ms + HEALTH_PING_MIN_MS;
        return;
    }
    if (probe_channel_state(probe->channel) != PROBE_CHANNEL_HANDSHAKE ||
        now_ms >= probe->begun_ms + limit_ms) {
        end_failed(handle, probe);
        return;
    }
    probe->deadline_ms = now_ms + patience_ms(handle, probe);
    if (!probe->warm) {
        note_failure(handle, probe);
    }
}

static void advance(struct quadhsm *handle, struct probe *probe)
{
    if (probe_channel_state(probe->channel) == PROBE_CHANNEL_SENDING) {
        probe->sent_ns = clock_monotonic_ns(); /* an earlier call may have submitted the request */
    }
    switch (probe_channel_step(probe->channel)) {
    case PROBE_CHANNEL_IDLE:
        if (probe->stage == PROBE_WARM) {
            hand_over(handle, probe);
        } else if (probe->stage == PROBE_CONNECT) {
            lookup_connected(probe);
            send_ping(handle, probe);
        }
        return;
    case PROBE_CHANNEL_ANSWERED:
        take_answer(handle, probe);
        return;
    case PROBE_CHANNEL_FAILED:
        end_failed(handle, probe);
        return;
    case PROBE_CHANNEL_CONNECTING:
    case PROBE_CHANNEL_HANDSHAKE:
    case PROBE_CHANNEL_SENDING:
    case PROBE_CHANNEL_RECEIVING:
        break;
    }
    if (clock_monotonic_ms() >= probe->deadline_ms) {
        time_out(handle, probe);
    }
}

/* ---- all probes ---- */

/* Returns true if @probe is due. The caller must then begin it. */
static bool take_due(struct quadhsm *handle, const struct probe *probe, uint64_t now_ms)
{
    bool is;

    if (probe->stage != PROBE_REST) {
        return false;
    }
    handle_lock(handle);
    is = probe->warm ||
         (!probe->endpoint->retired && probe->endpoint->health.next_probe_ms <= now_ms);
    if (is && !probe->warm) {
        scout_begin(handle, probe->endpoint);
    }
    handle_unlock(handle);
    return is;
}

/* Returns when it must be called again, or @until_ms if that is earlier. */
static uint64_t begin_due(struct quadhsm *handle, uint64_t until_ms)
{
    struct prober *prober = &handle->prober;
    struct shared_channel *old;
    uint64_t now_ms = clock_monotonic_ms(), again_ms;

    reread_look(handle, now_ms);
    handle_lock(handle);
    renewal_look(handle);
    again_ms = scout_update(handle, until_ms);
    probe_set_synchronize(handle);
    if (prober->running && !crowd_holds_back(&prober->crowd, now_ms)) {
        probe_set_keep_warm(handle);
    }
    /* Forget the peak of concurrent calls after an idle period. */
    if (handle->calls_peak > handle->calls && now_ms >= handle->last_call_ms + IDLE_AFTER_MS) {
        handle->calls_peak = handle->calls;
    }
    handle_unlock(handle);
    for (size_t i = 0; i < prober->count; i++) {
        if (take_due(handle, &prober->probes[i], now_ms)) {
            begin(handle, &prober->probes[i], until_ms);
        }
    }
    while ((old = probe_set_expire(handle, now_ms)) != NULL) {
        shared_channel_close(old);
    }
    return again_ms;
}

/* Return the time of the next probe or deadline, or @until_ms if that is earlier. */
static uint64_t next_time(struct quadhsm *handle, uint64_t until_ms)
{
    const struct prober *prober = &handle->prober;

    handle_lock(handle);
    for (size_t i = 0; i < prober->count; i++) {
        const struct probe *probe = &prober->probes[i];
        uint64_t time_ms =
            probe->stage == PROBE_REST ? probe->endpoint->health.next_probe_ms : probe->deadline_ms;

        if (!(probe->stage == PROBE_REST && (probe->warm || probe->endpoint->retired)) &&
            time_ms < until_ms) {
            until_ms = time_ms;
        }
    }
    handle_unlock(handle);
    return until_ms;
}

/* Sending also tries to receive, so the answer of a nearby node may have been read already. poll()
 * would not report that answer. */
static bool is_settled(const struct probe *probe)
{
    enum probe_channel_state state = probe_channel_state(probe->channel);

    return state == PROBE_CHANNEL_ANSWERED || state == PROBE_CHANNEL_FAILED;
}

/* Calls cannot look at the probes' channels themselves, because the lock does not protect them. */
static void count_accepted(struct quadhsm *handle)
{
    struct prober *prober = &handle->prober;
    size_t count = 0;

    for (size_t i = 0; i < prober->count; i++) {
        const struct probe *probe = &prober->probes[i];

        if (probe->stage != PROBE_REST &&
            probe_channel_state(probe->channel) != PROBE_CHANNEL_CONNECTING) {
            count++;
        }
    }
    handle_lock(handle);
    crowd_count(&prober->crowd, count);
    handle_unlock(handle);
}

/* Of the knocks that were accepted, only those at the best nodes go on. The caller holds the lock.
 */
static void end_knocks(struct quadhsm *handle)
{
    if (!scout_note_distances(handle)) {
        return;
    }
    (void)scout_update(handle, 0);
    for (size_t i = 0; i < handle->prober.count; i++) {
        struct probe *probe = &handle->prober.probes[i];

        if (scout_ends_knock(probe)) {
            lookup_connected(probe);
            probe_channel_close(probe->channel);
            probe->channel = NULL;
            probe->stage = PROBE_REST;
        }
    }
}

void probe_turn(struct quadhsm *handle, uint64_t until_ms)
{
    struct prober *prober = &handle->prober;
    struct socket_poll fds[PROBES_MAX + 1] = {{.fd = prober->wakeup, .events = SOCKET_IN}};
    size_t owner[PROBES_MAX + 1];
    uint64_t now_ms, wait_until_ms;
    bool settled = false;
    size_t count = 1;

    prober->away_ns = prober->left_ns != 0 ? clock_monotonic_ns() - prober->left_ns : 0;
    until_ms = begin_due(handle, until_ms);
    for (size_t i = 0; i < prober->count; i++) {
        const struct probe *probe = &prober->probes[i];

        if (probe->stage != PROBE_REST) {
            owner[count] = i;
            fds[count++] =
                (struct socket_poll){.fd = channel_fd(probe_channel_channel(probe->channel)),
                                     .events = probe_channel_events(probe->channel)};
            settled = settled || is_settled(probe);
        }
    }
    wait_until_ms = next_time(handle, lookup_tend(handle, until_ms));
    now_ms = clock_monotonic_ms();
    if (count > 1 && wait_until_ms > now_ms + NARROW_CHECK_MS) {
        wait_until_ms = now_ms + NARROW_CHECK_MS;
    }
    (void)socket_poll(fds, count,
                      !settled && wait_until_ms > now_ms ? (int)(wait_until_ms - now_ms) : 0);
    now_ms = clock_monotonic_ms();
    handle_lock(handle);
    if (prober->running) {
        (void)prober_reset_wakeup(prober);
    }
    end_knocks(handle);
    handle_unlock(handle);
    for (size_t i = 1; i < count; i++) {
        struct probe *probe = &prober->probes[owner[i]];

        if (probe->stage != PROBE_REST &&
            (fds[i].ready != 0 || is_settled(probe) || now_ms >= probe->deadline_ms)) {
            advance(handle, probe);
        } else if (probe->stage != PROBE_REST && narrow_blocks(probe, now_ms)) {
            begin_narrow(handle, probe, until_ms);
        }
    }
    count_accepted(handle);
    prober->left_ns = clock_monotonic_ns();
}

/* ---- the thread ---- */

/* A renewal must be able to finish, or a short-lived command would never get a new certificate.
 * The request for it may be waiting for the list of nodes. The caller holds the lock. */
static bool is_renewing(const struct quadhsm *handle)
{
    for (size_t i = 0; i < handle->prober.count; i++) {
        enum probe_stage stage = handle->prober.probes[i].stage;

        if (stage == PROBE_CERTIFICATE || (stage == PROBE_LIST && renewal_is_due(handle))) {
            return true;
        }
    }
    return false;
}

/* The thread must not keep the process alive. Nobody joins it, and it may not touch the handle once
 * it has released the lock. A later call starts a new thread. */
static void retire(struct prober *prober)
{
    thread_detach(&prober->thread);
    prober->running = false;
    prober_close_wakeup(prober);
}

static void probe_until_stopped(struct quadhsm *handle)
{
    struct prober *prober = &handle->prober;
    bool stop;

    do {
        probe_turn(handle, clock_monotonic_ms() + TURN_MAX_MS);
        handle_lock(handle);
        condition_broadcast(&prober->changed);
        stop = (prober->stop || !thread_has_host()) && !is_renewing(handle);
        if (stop && !prober->stop) {
            retire(prober);
        }
        handle_unlock(handle);
    } while (!stop);
}

static void *work(void *data)
{
    thread_set_name("quadhsm-probe");
    if (!guest_begin_own_thread()) {
        return NULL;
    }
    if (setjmp(*shield_point()) == 0) {
        if (!handle_is_broken(data)) {
            probe_until_stopped(data);
        }
    }
    guest_end_own_thread();
    return NULL;
}

void probe_start(struct quadhsm *handle)
{
    struct prober *prober = &handle->prober;

    if (!guest_admits_threads() || !prober_reset_wakeup(prober)) {
        return;
    }
    prober->stop = false;
    prober->running = true; /* the thread reads it */
    if (thread_start(work, handle, THREAD_STACK_SIZE, &prober->thread) != QH_OK) {
        prober->running = false;
        prober_close_wakeup(prober);
    }
}

void probe_close(struct quadhsm *handle)
{
    struct prober *prober = &handle->prober;
    bool running;

    handle_lock(handle);
    running = prober->running;
    prober->stop = true;
    prober_wake(&handle->prober);
    handle_unlock(handle);
    if (running) {
        thread_join(&prober->thread);
    }
    handle_lock(handle);
    prober->running = false;
    for (size_t i = 0; i < prober->count; i++) {
        probe_channel_close(prober->probes[i].channel);
        endpoint_unref(prober->probes[i].endpoint);
    }
    prober->count = 0;
    prober_close_wakeup(prober);
    handle_unlock(handle);
}
