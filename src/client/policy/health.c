/* Tracks the health of one node. */
#include "client/policy/health.h"

#include <string.h>

#include "base/err.h"
#include "base/number.h"

#define GAIN_ROUND_TRIP 0.125
#define GAIN_JITTER 0.25
#define HANDSHAKE_MS 5.0 /* assumed for a node that has only accepted a TCP connection */
#define NO_BASE_MS 1e9

void health_init(struct health *health, uint64_t now_ms)
{
    memset(health, 0, sizeof *health);
    health->state = HEALTH_NEW;
    health->readiness = QUADHSM_UNREACHABLE;
    health->next_probe_ms = now_ms;
    health->least_ms[0] = health->least_ms[1] = NO_BASE_MS;
}

void health_reset(struct health *health, uint64_t now_ms)
{
    struct health before = *health;

    health_init(health, now_ms);
    health->listing = before.listing;
    health->in_flight = before.in_flight;
    health->suspected = before.suspected;
}

/* ---- observations ---- */

/* Return @interval_ms with a jitter of up to 20 percent either way. */
static uint64_t spread(uint64_t interval_ms, uint32_t random)
{
    uint64_t fifth = interval_ms / 5u;

    return interval_ms - fifth + random % (2u * fifth + 1u);
}

void health_bound_base(struct health *health, double round_trip_ms)
{
    if (round_trip_ms < health->least_ms[0]) {
        health->least_ms[0] = round_trip_ms;
    }
}

static void measure_base(struct health *health, double round_trip_ms)
{
    if (health->outdated || health->samples == HEALTH_BASE_SAMPLES) {
        health->samples = 0;
        health->least_ms[1] = health->outdated ? NO_BASE_MS : health->least_ms[0];
        health->least_ms[0] = NO_BASE_MS;
    }
    health->samples++;
    health_bound_base(health, round_trip_ms);
}

static void measure(struct health *health, double round_trip_ms)
{
    double error = round_trip_ms - health->round_trip_ms;

    measure_base(health, round_trip_ms);
    /* A node that comes back may be reached by another route. */
    if (!health->measured || health->outdated || health->state == HEALTH_DOWN) {
        health->outdated = false;
        health->measured = true;
        health->round_trip_ms = round_trip_ms;
        health->jitter_ms = round_trip_ms / 2.0;
        return;
    }
    health->jitter_ms += GAIN_JITTER * ((error < 0.0 ? -error : error) - health->jitter_ms);
    health->round_trip_ms += GAIN_ROUND_TRIP * error;
}

void health_pong(struct health *health, uint64_t now_ms, double round_trip_ms,
                 const struct health_pong *pong, unsigned interval_ms, uint32_t random)
{
    if (round_trip_ms >= 0.0) {
        measure(health, round_trip_ms);
    }
    if (pong->readiness == QUADHSM_READY ||
        (health->state == HEALTH_UP && health->readiness == QUADHSM_READY)) {
        health->ready_ms = now_ms;
    }
    health->state = HEALTH_UP;
    health->failures = 0;
    health->readiness = pong->readiness;
    health->has_leader = pong->has_leader;
    health->diverged = health->diverged && !pong->has_leader;
    health->leaderless_ms = pong->has_leader ? 0 : pong->leader_age_ms;
    health->pong_ms = now_ms;
    if (pong->generation != health->generation) {
        health->target_revision = 0;
    }
    /* After a restart or a recovery, the node may be at a lower revision. */
    if (pong->generation != health->generation || pong->start != health->start ||
        pong->revision > health->revision) {
        health->revision = health->diverged ? 0 : pong->revision;
    }
    health->generation = pong->generation;
    health->start = pong->start;
    health->next_probe_ms = now_ms + spread(interval_ms, random);
}

void health_failed(struct health *health, uint64_t now_ms, uint32_t random)
{
    uint64_t backoff_ms = HEALTH_BACKOFF_MIN_MS;

    for (unsigned i = 0; i < health->failures && backoff_ms < HEALTH_BACKOFF_MAX_MS; i++) {
        backoff_ms *= 2u;
    }
    if (backoff_ms > HEALTH_BACKOFF_MAX_MS) {
        backoff_ms = HEALTH_BACKOFF_MAX_MS;
    }
    /* Count one failure even if many threads see the node die. */
    if (health->state != HEALTH_DOWN || now_ms >= health->next_probe_ms) {
        health->failures++;
        health->next_probe_ms = now_ms + spread(backoff_ms * 5u / 6u, random);
    }
    health->state = HEALTH_DOWN;
}

void health_suspect(struct health *health, uint64_t now_ms)
{
    if (health->state != HEALTH_DOWN) {
        health->state = HEALTH_SUSPECT;
        health_probe_by(health, now_ms);
    }
}

void health_silent(struct health *health, uint64_t now_ms, uint64_t quiet_ms)
{
    if (health->served_ms + quiet_ms / 2u <= now_ms) {
        health->silent_ms = now_ms;
        health_suspect(health, now_ms);
    }
}

void health_eject(struct health *health, bool change, uint64_t now_ms)
{
    struct health_ejection *ejection = &health->ejection[change];
    uint64_t time_ms = HEALTH_EJECTION_MIN_MS;

    if (now_ms < ejection->until_ms) {
        return; /* many calls see the same fault */
    }
    if (ejection->until_ms != 0 && now_ms < ejection->until_ms + HEALTH_EJECTION_MAX_MS) {
        time_ms = 2u * (ejection->until_ms - ejection->since_ms);
    }
    ejection->since_ms = now_ms;
    ejection->until_ms =
        now_ms + (time_ms < HEALTH_EJECTION_MAX_MS ? time_ms : HEALTH_EJECTION_MAX_MS);
}

void health_compare(struct health *health, uint64_t newest)
{
    if (health->revision < health->target_revision && health->revision < newest) {
        health->target_missed = true;
        health->lagging = health->lagging || health->pong_ms >= health->target_ms + HEALTH_LAG_MS;
    } else {
        /* A node that has needed several probes for an old revision is still catching up. */
        health->lagging = health->lagging && health->target_missed && health->revision < newest;
        health->target_missed = false;
        health->target_revision = newest;
        health->target_ms = health->pong_ms;
    }
    if (newest > health->revision && newest - health->revision > HEALTH_LAG_REVISIONS) {
        health->lagging = true;
    }
}

/* An older node reports only the length of its queue, which is then assumed to move. */
struct health_load health_load_of(const Quadhsm__Pong *pong, uint64_t now_ms)
{
    if (pong->load == NULL) {
        return (struct health_load){
            .received_ms = now_ms,
            .pending = pong->queued,
            .wait_ms = HEALTH_QUEUED_COST_MS * pong->queued / (double)number_max(pong->workers, 1),
        };
    }
    return (struct health_load){.received_ms = now_ms,
                                .pending = pong->load->pending,
                                .stalled_ms = pong->load->stalled_ms,
                                .changes_held = pong->load->changes_held,
                                .wait_ms = pong->load->wait_ms};
}

void health_take_load(struct health *health, const struct health_load *load)
{
    if (load->received_ms <= health->load.received_ms) {
        return;
    }
    if (load->pending > 0) {
        health->progress_ms = load->received_ms - number_min(load->stalled_ms, load->received_ms);
        health->cost_ms = load->wait_ms / load->pending;
    }
    health->load = *load;
    health->load_in_flight = health->in_flight;
}

/* The @readiness counts until the next Pong. */
static void set_readiness(struct health *health, enum quadhsm_readiness readiness, uint64_t now_ms)
{
    health->readiness = readiness;
    health_probe_by(health, now_ms + HEALTH_BACKOFF_MIN_MS);
}

void health_refused(struct health *health, const Quadhsm__Response *response, uint64_t now_ms)
{
    switch (response->error) {
    case QH_ESTALE: /* After a restart, the revision may be lower than before. */
        health->revision = health->diverged ? 0 : response->revision;
        health->stale_until_ms =
            now_ms + HEALTH_REFUSAL_MS + (uint64_t)(8.0 * health->round_trip_ms);
        break;
    case QH_ETICKET:
    case QH_ECLOCK:
        health->ticket_refused_until_ms = now_ms + HEALTH_REFUSAL_MS;
        break;
    case QH_ELOCKED:
        set_readiness(health, QUADHSM_LOCKED, now_ms);
        break;
    case QH_ECANCELED:
        set_readiness(health, QUADHSM_DRAINING, now_ms);
        break;
    case QH_EUNINITIALIZED:
    case QH_EGENERATION:
        set_readiness(health, QUADHSM_UNINITIALIZED, now_ms);
        break;
    default:
        break;
    }
}

void health_full(struct health *health, uint64_t flow, unsigned retry_after_ms, uint64_t now_ms)
{
    health->full_flow = flow;
    health->full_until_ms = now_ms + number_min(retry_after_ms, HEALTH_REFUSAL_MS);
}

void health_answered(struct health *health, uint64_t revision, uint64_t now_ms)
{
    health->served_ms = now_ms;
    if (revision > health->revision && !health->diverged) {
        health->revision = revision;
    }
    if (health->state == HEALTH_SUSPECT) {
        health->state = HEALTH_UP;
    }
    /* The node is back. It may be the only one that can tell where the others are now. */
    if (health->state == HEALTH_DOWN) {
        health_probe_by(health, now_ms + HEALTH_BACKOFF_MIN_MS);
    }
    health->failures = 0;
}

void health_probe_by(struct health *health, uint64_t time_ms)
{
    health->next_probe_ms = number_min(health->next_probe_ms, time_ms);
}

/* ---- questions ---- */

double health_distance_ms(const struct health *health)
{
    if (health->measured) {
        return health->round_trip_ms;
    }
    return health->connected ? HANDSHAKE_MS + health->connect_ms : HEALTH_UNMEASURED_MS;
}

double health_base_ms(const struct health *health)
{
    double base_ms =
        health->least_ms[0] < health->least_ms[1] ? health->least_ms[0] : health->least_ms[1];

    return base_ms < NO_BASE_MS ? base_ms : health->connect_ms;
}

double health_queue_ms(const struct health *health)
{
    double added = (double)health->in_flight - (double)health->load_in_flight;
    double queue_ms = health->load.wait_ms + added * health->cost_ms;

    return queue_ms > 0.0 ? queue_ms : 0.0;
}

bool health_is_full(const struct health *health, uint64_t flow, uint64_t now_ms)
{
    return now_ms < health->full_until_ms && flow == health->full_flow;
}

unsigned health_ping_ms(const struct health *health)
{
    double wait_ms = HEALTH_PING_MIN_MS + 8.0 * health->round_trip_ms + 8.0 * health->jitter_ms;

    if (!health->measured) {
        return HEALTH_FIRST_MS;
    }
    if (health->state == HEALTH_DOWN && wait_ms < HEALTH_FIRST_MS) {
        return HEALTH_FIRST_MS; /* the last ping may have failed because the distance has grown */
    }
    return wait_ms > (double)HEALTH_PING_MAX_MS ? HEALTH_PING_MAX_MS : (unsigned)wait_ms;
}

unsigned health_connect_ms(const struct health *health)
{
    return health->measured ? HEALTH_CONNECT_MS + (unsigned)(6.0 * health->round_trip_ms)
                            : HEALTH_FIRST_MS;
}

uint64_t health_heard_ms(const struct health *health)
{
    return health->served_ms > health->pong_ms ? health->served_ms : health->pong_ms;
}

bool health_is_serving(const struct health *health, uint64_t now_ms)
{
    return health->served_ms != 0 && now_ms < health->served_ms + HEALTH_PING_MIN_MS;
}

bool health_is_cut_off(const struct health *health)
{
    return health->leaderless_ms >= HEALTH_ELECTION_MS;
}

bool health_is_in_minority(const struct health *health, const struct health *other)
{
    if (!health_is_cut_off(health) || other->state != HEALTH_UP ||
        other->readiness != QUADHSM_READY) {
        return false;
    }
    /* An old Pong may name the leader that all nodes have lost since. */
    return other->has_leader &&
           other->pong_ms + health->leaderless_ms >= health->pong_ms + HEALTH_ELECTION_MS / 2u;
}

bool health_is_superseded(const struct health *health, uint64_t newest)
{
    return health->generation != 0 && health->generation < newest;
}

enum quadhsm_readiness health_readiness(const struct health *health)
{
    return health->state == HEALTH_UP || health->state == HEALTH_SUSPECT ? health->readiness
                                                                         : QUADHSM_UNREACHABLE;
}
