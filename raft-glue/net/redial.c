/* Decides when a connection that is up gets a spare: a second connection to the same address, which
 * replaces the first as soon as it is up (dial.c). Until then the first carries all frames.
 * A spare has one of three purposes:
 *
 *   rescue   The connection is stuck. If large data waits, the spare has smaller segments. It is
 *            cancelled if the connection moves again.
 *   trial    The connection has small segments. The spare has full ones, and begins by sending
 *            several of them. It replaces no connection that has a backlog.
 *   follow   The path is narrow, and only the other channel has small segments yet.
 *
 * An outage or a frozen peer also leads to small segments, so they prove nothing. The path counts
 * as narrow only if trials connect and lose their full segments, while the RPC channel gets its
 * acknowledgements. Each node thus judges the direction in which it sends.
 *
 * On a congested line, each handshake stalls further connections. A stall that ends by itself shows
 * such a line. The peer then gets no spares, pings or padding for a time, and only the kernel gives
 * up its connections. */
#include "base/log.h"
#include "base/number.h"
#include "base/segment.h"
#include "raft-glue/net/transport_private.h"

#define PROBE_MS 5000u       /* between two full packets on an idle link, and between two trials */
#define TRIAL_FIRST_MS 1000u /* A new connection first delivers what has waited for it. */
#define NARROW_TRIALS 2u     /* So many blocked trials in a row prove a narrow path. */
#define NARROW_VALID_MS 30000u
#define BACKOFF_FIRST_MS 4000u
#define BACKOFF_MAX_MS 32000u
#define SAME_STALL_MS 1000u /* One short outage gives a sign on each channel. */

void redial_note_congested(struct peer *peer)
{
    uint64_t now_ms = uv_now(peer->transport->loop);

    if (peer->backoff_ms == 0 || now_ms >= peer->congested_ms + peer->backoff_ms + BACKOFF_MAX_MS) {
        peer->backoff_ms = BACKOFF_FIRST_MS;
    } else if (now_ms >= peer->congested_ms + SAME_STALL_MS) {
        peer->backoff_ms = number_min(2 * peer->backoff_ms, BACKOFF_MAX_MS);
    } else {
        return;
    }
    peer->congested_ms = now_ms;
}

static bool is_congested(const struct peer *peer)
{
    return uv_now(peer->transport->loop) < peer->congested_ms + peer->backoff_ms;
}

/* A peer that acknowledges on the other channel is not deaf. */
uint64_t redial_unacked_since_ms(const struct peer *peer)
{
    const struct dial *raft = &peer->dials[TRANSPORT_RAFT], *rpc = &peer->dials[TRANSPORT_RPC];

    if (!dial_is_up(raft) || raft->conn->flight.state == FLIGHT_MOVING || is_congested(peer) ||
        uv_now(peer->transport->loop) < flight_due_ms(&raft->conn->flight) ||
        (dial_is_up(rpc) && rpc->conn->flight.acked_ms > flight_due_ms(&raft->conn->flight))) {
        return 0;
    }
    return raft->conn->flight.since_ms;
}

bool redial_is_narrow(const struct peer *peer)
{
    return peer->blocked_trials >= NARROW_TRIALS &&
           uv_now(peer->transport->loop) < peer->blocked_ms + NARROW_VALID_MS;
}

static bool is_at_least(const struct dial *dial, enum flight_state state)
{
    return !dial_is_up(dial) || dial->conn->flight.state >= state;
}

/* Packet loss often stalls one connection, but seldom both at once. */
static bool is_stuck(const struct dial *dial)
{
    const struct dial *other = dial_other(dial);

    switch (dial->conn->flight.state) {
    case FLIGHT_MOVING:
        return false;
    case FLIGHT_OVERDUE:
        return dial_is_up(other) && is_at_least(other, FLIGHT_STALLED);
    case FLIGHT_STALLED:
        return is_at_least(other, FLIGHT_OVERDUE) || other->retired != NULL;
    case FLIGHT_BLOCKED:
        break;
    }
    return true;
}

/* ---- Trials. */

void redial_note_wide(struct peer *peer)
{
    if (peer->blocked_trials >= NARROW_TRIALS) {
        log_info("the path to a peer carries large packets again: peer=%s", peer->name);
    }
    peer->blocked_trials = 0;
}

static void note_blocked(struct peer *peer, uint64_t now_ms)
{
    if (now_ms >= peer->blocked_ms + NARROW_VALID_MS) {
        peer->blocked_trials = 0;
    }
    peer->blocked_ms = now_ms;
    peer->blocked_trials++;
    if (peer->blocked_trials < NARROW_TRIALS) {
        peer->trial_due_ms = now_ms;
    } else if (peer->blocked_trials == NARROW_TRIALS) {
        log_warning("the path to a peer is narrow: it drops large packets, so this node sends "
                    "smaller ones peer=%s; " SEGMENT_ADVICE,
                    peer->name);
    }
}

static void tend_trial(struct dial *dial, uint64_t now_ms)
{
    struct dial *rpc = &dial->peer->dials[TRANSPORT_RPC];
    const struct flight *flight = &dial->spare->flight;

    if (is_stuck(dial) || is_at_least(rpc, FLIGHT_STALLED)) {
        dial_cancel_spare(dial);
    } else if (flight->last.acked_size > 0 || flight->last.sacked_count > 1) {
        redial_note_wide(dial->peer); /* Only the last segment of the ClientHello is small. */
    } else if (flight->state == FLIGHT_BLOCKED) {
        note_blocked(dial->peer, now_ms);
        dial_cancel_spare(dial);
    } else {
        conn_ping(rpc->conn);
    }
}

/* A replacement drops the frames that still wait, here or in the kernel. The follower then also
 * rejects all later entries, and the leader sends its whole window again. */
bool redial_has_backlog(struct conn *conn)
{
    conn_measure(conn);
    return conn->flying || conn->written > conn->flight.last.acked_size + REDIAL_BACKLOG_SIZE;
}

static bool is_trial_due(const struct dial *dial, uint64_t now_ms)
{
    struct conn *conn = dial->conn;

    return conn->path.segment_size != SEGMENT_FULL && now_ms >= dial->peer->trial_due_ms &&
           now_ms >= dial->up_ms + TRIAL_FIRST_MS && dial->retired == NULL &&
           !conn->window_closed && conn->flight.state == FLIGHT_MOVING && !redial_has_backlog(conn);
}

/* ---- All spares. */

static void begin_spare(struct dial *dial, uint64_t now_ms)
{
    const struct dial *other = dial_other(dial);
    unsigned size = dial->conn->path.segment_size;

    if (is_stuck(dial)) {
        if (dial->conn->flight.large && dial->segment_size == size) {
            dial->segment_size = segment_step_down(size);
        }
        dial_begin_spare(dial, SPARE_RESCUE);
    } else if (size == SEGMENT_FULL && other->segment_size != SEGMENT_FULL &&
               redial_is_narrow(dial->peer)) {
        dial->segment_size = other->segment_size;
        dial_begin_spare(dial, SPARE_FOLLOW);
    } else if (is_trial_due(dial, now_ms)) {
        dial->peer->trial_due_ms = now_ms + PROBE_MS;
        dial_begin_spare(dial, SPARE_TRIAL);
    }
}

static void withdraw_spare(struct dial *dial)
{
    dial->segment_size = dial->conn->path.segment_size;
    dial_cancel_spare(dial);
}

static void tend_spare(struct dial *dial, uint64_t now_ms)
{
    conn_measure(dial->spare);
    if (dial->purpose == SPARE_TRIAL) {
        tend_trial(dial, now_ms);
    } else if (dial->purpose == SPARE_RESCUE && dial->conn->flight.state == FLIGHT_MOVING) {
        redial_note_congested(dial->peer);
        withdraw_spare(dial);
    } else if (dial->spare->flight.state == FLIGHT_BLOCKED) {
        conn_close(dial->spare, QH_ETIMEOUT, false);
    }
}

void redial_tick(struct dial *dial)
{
    struct dial *other = dial_other(dial);
    struct conn *conn = dial->conn;
    uint64_t now_ms = uv_now(conn->env->loop);
    bool stalled = conn->flight.state >= FLIGHT_STALLED;

    conn_measure(conn);
    if (stalled && conn->flight.state == FLIGHT_MOVING) {
        redial_note_congested(dial->peer);
    }
    if (is_congested(dial->peer)) {
        withdraw_spare(dial);
        return;
    }
    /* An idle connection shows a fault only when it sends. */
    if (conn->flight.state != FLIGHT_MOVING && dial_is_up(other) &&
        other->conn->pinged_ms < conn->flight.since_ms) {
        conn_ping(other->conn);
    }
    if (dial->channel == TRANSPORT_RPC && now_ms >= conn->padded_ms + PROBE_MS) {
        conn_pad_next(conn);
    }
    if (dial->spare != NULL) {
        tend_spare(dial, now_ms);
    } else if (now_ms >= dial->spare_due_ms) {
        begin_spare(dial, now_ms);
    }
}
