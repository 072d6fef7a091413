/* The connections that this node makes. It tries one known address of a peer after the other, and
 * tries again after some time.
 *
 * A peer's name may still have an old address. The dial therefore ends with two guesses: the name's
 * hint (base/resolver.h), and the address from which the peer is connected. A NAT or a proxy makes
 * the latter wrong, so a guess gets little time, and its failure is not logged. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/host.h"
#include "base/log.h"
#include "base/segment.h"
#include "raft-glue/base/tick.h"
#include "raft-glue/net/transport_private.h"

#define BIT(state) (1u << (state))

#define DOUBT_MS 15000u       /* after a refusal for the generation */
#define HURRY_MS 500u         /* for TCP to connect, in a hurry */
#define SYN_REPEATED_MS 1000u /* TCP's first retransmission time-out (RFC 6298, 2.1) */
#define TOGETHER_MS 10000u    /* One fault ends both connections to a peer within this time. */
#define TICK_MS 50u
#define PAUSE_MS 1000u    /* A tick that is so late shows a pause of this machine. */
#define RESUMING_MS 3000u /* for replacing the connections that a pause has ended */

static void dial_move(struct dial *dial, enum dial_state state)
{
    static const unsigned allowed[] = {
        [DIAL_WAITING] = BIT(DIAL_WAITING) | BIT(DIAL_RESOLVING) | BIT(DIAL_STOPPED),
        [DIAL_RESOLVING] =
            BIT(DIAL_WAITING) | BIT(DIAL_RESOLVING) | BIT(DIAL_DIALLING) | BIT(DIAL_STOPPED),
        [DIAL_DIALLING] = BIT(DIAL_WAITING) | BIT(DIAL_DIALLING) | BIT(DIAL_UP) | BIT(DIAL_STOPPED),
        [DIAL_UP] = BIT(DIAL_WAITING) | BIT(DIAL_DIALLING) | BIT(DIAL_STOPPED),
        [DIAL_STOPPED] = 0,
    };

    QH_ASSERT((allowed[dial->state] & BIT(state)) != 0);
    dial->state = state;
}

static void dial_unref(struct peer *peer)
{
    struct transport *transport = peer->transport;

    peer->references--;
    if (peer->references == 0) {
        free(peer);
    }
    transport_release(transport);
}

static void dial_ref(struct peer *peer)
{
    peer->references++;
    transport_hold(peer->transport);
}

/* The time varies by up to a quarter, so that nodes which lost each other do not retry in
 * lockstep. */
static uint64_t retry_after_ms(const struct dial *dial)
{
    uint64_t retry_ms = dial->peer->transport->retry_ms;

    return retry_ms - retry_ms / 4 + uv_hrtime() / 1000 % (retry_ms / 2 + 1);
}

static void resolve(struct dial *dial);

static void on_retry(uv_timer_t *timer)
{
    resolve(timer->data);
}

static void wait_ms(struct dial *dial, uint64_t ms)
{
    dial_move(dial, DIAL_WAITING);
    dial->conn = NULL;
    (void)uv_timer_start(&dial->timer, on_retry, ms, 0);
}

static void on_hurry(uv_timer_t *timer)
{
    struct dial *dial = timer->data;

    if (dial->conn->state == CONN_CONNECTING) {
        conn_close(dial->conn, QH_ECANCELED, false);
    }
}

/* Dial the current address. After a step down, a spare's handshake shows whether another is needed.
 * Other handshakes stay small, because congestion may have ended the last one. */
static QH_RESULT open_conn(struct dial *dial, bool trial, struct conn **ret_conn)
{
    const struct socket_address *address = &dial->answer.addresses[dial->address_next - 1];
    struct conn_path path = {
        .segment_size = trial ? SEGMENT_FULL : dial->segment_size,
        .probes = trial || (dial->state == DIAL_UP && dial->segment_size == SEGMENT_SAFE)};
    enum qh_err err = conn_dial(&dial->peer->transport->env, dial->channel,
                                (const struct sockaddr *)address->opaque, path, dial, ret_conn);

    if (err == QH_OK) {
        dial_ref(dial->peer);
    }
    return err;
}

/* Dial the next address. After the last one, wait. */
static void dial_next(struct dial *dial)
{
    (void)uv_timer_stop(&dial->timer);
    while (dial->address_next < dial->answer.count) {
        bool guess = dial->address_next >= dial->answer.named;

        dial->address_next++;
        if (open_conn(dial, false, &dial->conn) == QH_OK) {
            dial_move(dial, DIAL_DIALLING);
            dial->conn->expected = guess ? dial->peer->name : NULL;
            if (guess || (!dial->patient && dial->answer.named < dial->answer.count)) {
                (void)uv_timer_start(&dial->timer, on_hurry, HURRY_MS, 0);
            }
            return;
        }
    }
    dial->patient = true;
    wait_ms(dial, retry_after_ms(dial));
}

static void note_unresolved(struct dial *dial, const char *reason)
{
    struct conn failed = {.dialled = true, .status = QH_ENOTFOUND};

    (void)snprintf(failed.detail, sizeof failed.detail, "%s", reason);
    (void)snprintf(failed.address, sizeof failed.address, "%.63s", dial->peer->host);
    transport_explain(dial->peer->transport, &failed, dial->peer->name);
}

/* The guesses follow the named addresses. A proxy on this machine shows nothing of the peer. */
static void list_addresses(const struct peer *peer, struct resolver_answer *ret_answer)
{
    struct socket_address source;
    unsigned count;

    resolver_peek(peer->host, peer->port, ret_answer);
    count = ret_answer->count;
    if (count < RESOLVER_ADDRESSES_MAX && host_is_name(peer->host) &&
        transport_peer_present(peer->transport, peer->id) &&
        strcmp(peer->source, "127.0.0.1") != 0 && strcmp(peer->source, "::1") != 0 &&
        socket_address_parse(peer->source, peer->port, &source) &&
        socket_address_find(ret_answer->addresses, count, &source) == count) {
        ret_answer->addresses[ret_answer->count++] = source;
    }
}

/* Use the last good addresses at once. The lookup that begins here serves the next attempt, in case
 * the peer has moved. */
static void resolve(struct dial *dial)
{
    const struct resolver_answer *answer = &dial->answer;

    dial_move(dial, DIAL_RESOLVING);
    resolver_start(dial->peer->host);
    list_addresses(dial->peer, &dial->answer);
    dial->address_next = 0;
    if (answer->named == 0 && answer->problem == NULL && answer->pending_ms > 0) {
        (void)uv_timer_start(&dial->timer, on_retry, answer->pending_ms, 0);
        return;
    }
    if (answer->named == 0) {
        note_unresolved(dial, answer->problem != NULL ? answer->problem : "no address");
    }
    dial_next(dial);
}

void dial_start(struct dial *dial, struct peer *peer, enum transport_channel channel)
{
    dial->peer = peer;
    dial->channel = channel;
    dial->state = DIAL_WAITING;
    (void)uv_timer_init(peer->transport->loop, &dial->timer);
    dial->timer.data = dial;
    dial_ref(peer);
    wait_ms(dial, 0);
}

static void drop(struct conn **place, enum qh_err status, bool ending)
{
    struct conn *conn = *place;

    *place = NULL;
    if (conn != NULL) {
        conn_close(conn, status, ending);
    }
}

void dial_begin_spare(struct dial *dial, enum spare_purpose purpose)
{
    dial->purpose = purpose;
    dial->spare_due_ms = uv_now(dial->peer->transport->loop) + retry_after_ms(dial);
    if (open_conn(dial, purpose == SPARE_TRIAL, &dial->spare) == QH_OK) {
        dial->spare->expected = dial->conn->expected;
    }
}

void dial_cancel_spare(struct dial *dial)
{
    drop(&dial->spare, QH_ECANCELED, false);
}

/* Drop all connections. */
static void detach(struct dial *dial, enum qh_err status, bool ending)
{
    dial_cancel_spare(dial);
    drop(&dial->retired, status, ending);
    drop(&dial->conn, status, ending);
}

void dial_restart(struct dial *dial)
{
    detach(dial, QH_ECONN, false);
    dial->fell_silent = dial->patient = false;
    wait_ms(dial, 0);
}

void dial_greeted(struct peer *peer, const struct conn *inbound)
{
    struct dial *dial = &peer->dials[inbound->channel];
    struct resolver_answer answer;
    bool reaches = dial->state == DIAL_UP
                       ? dial->nonce == inbound->hello.nonce
                       : dial->conn != NULL && dial->conn->state != CONN_CONNECTING;

    /* A listener on [::] sees IPv4 addresses as mapped ones. */
    (void)snprintf(peer->source, sizeof peer->source, "%s",
                   inbound->host + (strncmp(inbound->host, "::ffff:", 7) == 0 ? 7 : 0));
    list_addresses(peer, &answer);
    if (!reaches && answer.named < answer.count) {
        dial_restart(dial);
    }
}

static void on_timer_closed(uv_handle_t *handle)
{
    struct dial *dial = handle->data;

    dial_unref(dial->peer);
}

void dial_stop(struct dial *dial, bool ending)
{
    detach(dial, QH_ECANCELED, ending);
    dial_move(dial, DIAL_STOPPED);
    uv_close((uv_handle_t *)&dial->timer, on_timer_closed);
}

bool dial_is_up(const struct dial *dial)
{
    return dial->state == DIAL_UP && dial->conn->state == CONN_UP;
}

struct dial *dial_other(const struct dial *dial)
{
    return &dial->peer->dials[dial->channel == TRANSPORT_RAFT ? TRANSPORT_RPC : TRANSPORT_RAFT];
}

/* Check that this is the peer that was dialled. This is also the last moment to cancel a trial,
 * because the peer closes the old connection when it gets this node's verdict. */
enum qh_err dial_check(const struct conn *conn)
{
    struct dial *dial = conn->owner;
    const struct peer *peer = dial->peer;

    if (dial->conn != conn && dial->spare != conn) {
        return QH_ECANCELED;
    }
    if (conn->hello.id != peer->id || strcmp(conn->hello.name, peer->name) != 0) {
        return QH_EPEER;
    }
    if (conn == dial->spare && dial->purpose == SPARE_TRIAL && redial_has_backlog(dial->conn)) {
        redial_note_wide(dial->peer);
        dial_cancel_spare(dial);
        return QH_ECANCELED;
    }
    return QH_OK;
}

/* Packet loss can silence one connection, so only the silence of both counts. */
static void note_replaced(struct dial *dial)
{
    struct peer *peer = dial->peer;
    struct dial *other = dial_other(dial);

    if (dial->up_ms < peer->transport->resumed_ms + RESUMING_MS) {
        return;
    }
    if (other->replaced_ms == 0 || dial->up_ms > other->replaced_ms + TOGETHER_MS) {
        dial->replaced_ms = dial->up_ms;
        return;
    }
    other->replaced_ms = 0;
    peer->forgotten_ms = dial->up_ms;
    log_warning(
        "the network has forgotten the connections to a peer: they fell silent, and new ones "
        "worked at once peer=%s; look for a firewall or NAT that has lost its state, or for a "
        "short outage",
        peer->name);
}

static void notice_pause(struct dial *dial)
{
    struct transport *transport = dial->peer->transport;
    uint64_t now_ms = uv_now(transport->loop);

    if (dial->state == DIAL_UP && now_ms >= dial->ticked_ms + PAUSE_MS) {
        transport->resumed_ms = now_ms;
    }
    dial->ticked_ms = now_ms;
}

static void on_tick(uv_timer_t *timer)
{
    tick_schedule(timer, on_tick, TICK_MS);
    notice_pause(timer->data);
    if (dial_is_up(timer->data)) {
        redial_tick(timer->data);
    }
}

static void promote_spare(struct dial *dial)
{
    dial_move(dial, DIAL_DIALLING);
    dial->conn = dial->spare;
    dial->spare = NULL;
}

/* The spare is up, so the peer closes the old connection. */
static void replace(struct dial *dial)
{
    struct peer *peer = dial->peer;
    const struct transport_callbacks *callbacks = &peer->transport->callbacks;

    if (dial->purpose == SPARE_TRIAL) {
        redial_note_wide(peer);
        peer->trial_due_ms = 0; /* The other channel need not wait. */
    }
    drop(&dial->retired, QH_ECANCELED, false);
    dial->retired = dial->conn;
    dial->retired->was_up = false; /* Its end is reported here. */
    if (dial->retired->state == CONN_UP) {
        conn_retire(dial->retired);
    }
    promote_spare(dial);
    callbacks->outbound(callbacks->data, dial->channel, peer->id, false);
}

void dial_up(struct conn *conn)
{
    struct dial *dial = conn->owner;
    struct transport *transport = dial->peer->transport;
    const struct socket_address *address = &dial->answer.addresses[dial->address_next - 1];

    notice_pause(dial);
    if (conn == dial->spare) {
        replace(dial);
    }
    if (conn != dial->conn) { /* dropped by a callback */
        return;
    }
    dial_move(dial, DIAL_UP);
    (void)uv_timer_start(&dial->timer, on_tick, TICK_MS, 0);
    dial->segment_size = conn->path.segment_size;
    dial->patient = false;
    dial->peer->refuses = false;
    dial->up_ms = uv_now(transport->loop);
    resolver_prefer(dial->peer->host, address);
    if (conn->expected != NULL) {
        (void)resolver_hint(dial->peer->host, address);
    }
    transport_forget(transport, dial->peer->name, true);
    log_info("connected to a peer: peer=%s channel=%s address=%s group=%s", dial->peer->name,
             dial->channel == TRANSPORT_RAFT ? "raft" : "rpc", conn->address,
             tls_session_group(conn->ssl));
    if (dial->fell_silent && conn->hello.nonce == dial->nonce &&
        conn->connect_ms < SYN_REPEATED_MS) {
        note_replaced(dial);
    }
    dial->fell_silent = false;
    dial->nonce = conn->hello.nonce;
    transport->callbacks.outbound(transport->callbacks.data, dial->channel, dial->peer->id, true);
}

/* Dial again at once after a connection that was up. If it was up only briefly, wait, because this
 * could otherwise become a busy loop. */
static void dial_again(struct dial *dial)
{
    struct transport *transport = dial->peer->transport;
    bool lasted = uv_now(transport->loop) - dial->up_ms >= transport->retry_ms;

    if (dial->spare != NULL && dial->purpose != SPARE_TRIAL && dial->spare->ssl != NULL) {
        promote_spare(dial);
    } else if (dial->state == DIAL_UP) {
        dial_cancel_spare(dial);
        wait_ms(dial, lasted ? 0 : retry_after_ms(dial));
    } else if (dial->state == DIAL_DIALLING) {
        dial->conn = NULL;
        dial_next(dial);
    }
}

/* The peer's Raft connection has no time limit while the peer pauses. If the peer's host has
 * vanished, only the other connection notices it. */
static void restart_paused(struct peer *peer)
{
    struct dial *raft = &peer->dials[TRANSPORT_RAFT];

    if (raft->state == DIAL_UP && raft->conn->window_closed) {
        dial_restart(raft);
    }
}

/* A narrow path explains the silence of such a connection as well as a firewall does. */
static bool has_blocked_data(const struct conn *conn)
{
    return conn->flight.state == FLIGHT_BLOCKED;
}

/* A fault that has ended one connection to a peer has probably also hit the other one. */
static void restart_silent(struct dial *dial)
{
    if (dial_is_up(dial) && conn_is_silent(dial->conn) &&
        (dial->spare == NULL || dial->spare->ssl == NULL)) {
        const bool was_blocked = has_blocked_data(dial->conn);

        dial_restart(dial);
        dial->fell_silent = !was_blocked;
    }
}

/* A handshake that hangs after TCP has connected may have met a narrow path in either direction. So
 * may a connection that has ended with blocked data. */
static void step_down_if_hung(struct dial *dial, const struct conn *conn)
{
    bool hung = conn->was_up ? has_blocked_data(conn) : conn->ssl != NULL;

    if (hung && conn->path.segment_size == dial->segment_size &&
        (conn->status == QH_ETIMEOUT || conn->status == QH_ECONN) &&
        uv_now(conn->env->loop) >= conn->began_ms + conn->connect_ms + FLIGHT_BLOCKED_MS) {
        dial->segment_size = segment_step_down(dial->segment_size);
    }
}

/* After an outage or on a narrow path, the peer's close would have arrived. */
static void end_retired(struct dial *dial, const struct conn *conn)
{
    dial->retired = NULL;
    if (conn->timed_out && conn->flight.state != FLIGHT_MOVING &&
        conn->hello.nonce == dial->nonce) {
        note_replaced(dial);
        restart_paused(dial->peer);
    } else if (!conn->timed_out && conn->flight.state != FLIGHT_MOVING &&
               conn->path.segment_size == dial->segment_size) {
        redial_note_congested(dial->peer); /* The rescue was needless. */
    }
}

void dial_closed(struct conn *conn)
{
    struct dial *dial = conn->owner;
    struct peer *peer = dial->peer;
    struct transport *transport = peer->transport;
    bool bad_guess = conn->expected != NULL && strcmp(conn->name, conn->expected) != 0;

    notice_pause(dial);
    if (conn == dial->spare) {
        dial->spare = NULL;
        step_down_if_hung(dial, conn);
    } else if (conn == dial->retired) {
        end_retired(dial, conn);
    } else if (!transport->closing) {
        /* This node closed a connection that is no longer the dial's, for example because the
         * address changed. A note about it would suppress the one about the new address. */
        if (conn->status != QH_ECANCELED && dial->conn == conn && !bad_guess) {
            transport_explain(transport, conn, peer->name);
        }
        if (conn->was_up) {
            peer->round_trip_us = conn->round_trip_us;
            transport->callbacks.outbound(transport->callbacks.data, dial->channel, peer->id,
                                          false);
        }
        if (dial->conn == conn) {
            peer->refuses = bad_guess ? peer->refuses : conn->told && conn->status == QH_EPEER;
            if (conn->told && conn->status == QH_EGENERATION) {
                transport->doubt_until_ms = uv_now(transport->loop) + DOUBT_MS;
            }
            dial->fell_silent = conn->was_up && conn->timed_out && !has_blocked_data(conn);
            step_down_if_hung(dial, conn);
            dial_again(dial);
            if (conn->was_up && dial->channel == TRANSPORT_RPC) {
                restart_paused(peer);
                restart_silent(&peer->dials[TRANSPORT_RAFT]);
            } else if (conn->was_up) {
                restart_silent(&peer->dials[TRANSPORT_RPC]);
            }
        }
    }
    dial_unref(peer);
}
