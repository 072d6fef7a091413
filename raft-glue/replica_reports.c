/* The reports that nodes regularly send to each other about themselves:
 *
 *   u8 RPC_REPORT, u64 milliseconds since 1970 by the sender's clock, the report (base/report.h)
 *
 * Reports are only sent to peers that have announced that they understand them (tls.c).
 *
 * A node asks for the confirmation of a revision by confirming it itself. Each receiver does the
 * same as soon as it has applied that revision, so the question also reaches the standbys of a
 * standby's voters. Changes that nobody asks about cause no report. */
#include "base/bytes.h"
#include "base/clock.h"
#include "base/distance.h"
#include "raft-glue/replica_private.h"

#define REPORT_INTERVAL_MS 1000u
#define REPORT_FORGOTTEN_MS 600000u /* the fault is over when it is found, so it is remembered */
#define REPORT_HEAD_SIZE 9u
/* A clock that moves by more against the monotonic one has stepped. */
#define REPORT_STEP_MS 1000u
/* After this time a report no longer shows which election time-out its sender has. */
#define REPORT_FRESH_MS (REPORT_INTERVAL_MS + REPORT_INTERVAL_MS / 2)

uint64_t replica_reports_offset_ms(void)
{
    return clock_unix_ms() - clock_monotonic_ms();
}

static bool is_step(uint64_t offset_ms, uint64_t before_ms)
{
    return offset_ms - before_ms + REPORT_STEP_MS > 2ull * REPORT_STEP_MS;
}

/* The peer's clock may have made the same step, so the reading then proves nothing. */
void replica_reports_view_clock(struct peer_view *view, uint64_t over_monotonic_ms,
                                uint64_t own_offset_ms)
{
    uint64_t offset_ms = replica_reports_offset_ms();
    int64_t clock_ms = (int64_t)(over_monotonic_ms - offset_ms);

    view->clock_ms = clock_ms != INT64_MIN ? clock_ms : 0; /* Callers negate the value. */
    view->clock_stepped = is_step(offset_ms, own_offset_ms);
}

/* Returns NODES_MAX if @id has sent no report. */
static unsigned find_place(const struct replica *replica, uint64_t id)
{
    unsigned i = 0;

    while (i < NODES_MAX && replica->reporters[i] != id) {
        i++;
    }
    return i;
}

/* A new peer gets a free place, or that of the peer that has been silent for longest. */
static struct peer_report *make_place(struct replica *replica, uint64_t id)
{
    unsigned place = find_place(replica, id);

    if (place == NODES_MAX) {
        place = 0;
        for (unsigned i = 1; i < NODES_MAX; i++) {
            if (replica->reports[i].received_ms < replica->reports[place].received_ms) {
                place = i;
            }
        }
        replica->reporters[place] = id;
    }
    return &replica->reports[place];
}

enum qh_err replica_reports_receive(struct replica *replica, uint64_t peer, struct bytes body)
{
    struct peer_report *report;
    struct bytes_reader reader;
    struct report says;
    uint64_t unix_ms;

    bytes_reader_init(&reader, body.base, body.size);
    unix_ms = bytes_read_u64(&reader);
    if (reader.failed || unix_ms > INT64_MAX - UINT32_MAX ||
        !report_decode(bytes_read_span(&reader, reader.left), &says)) {
        return QH_EMALFORMED;
    }
    unix_ms += transport_peer_round_trip_us(replica->transport, peer) / 2000; /* its travel */
    report = make_place(replica, peer);
    report->received_ms = uv_now(replica->loop);
    report->own_offset_ms = replica_reports_offset_ms();
    report->over_monotonic_ms = unix_ms - clock_monotonic_ms();
    report->changes += !report_equal(&report->says, &says);
    report->says = says;
    if (!replica_pins_is_keyless(replica, TRANSPORT_RPC, peer)) {
        if (says.confirmed > replica->to_confirm) {
            replica->to_confirm = says.confirmed;
        }
        if (says.wants_digest) {
            replica_differ_asked(replica, peer);
        }
    }
    if (says.ended) {
        replica_relay_send(replica, false); /* This node may also end before its next tick. */
    }
    return QH_OK;
}

static const struct peer_report *find_last(const struct replica *replica, uint64_t peer)
{
    unsigned place = find_place(replica, peer);

    return peer != 0 && place < NODES_MAX ? &replica->reports[place] : NULL;
}

static bool is_valid(const struct replica *replica, const struct peer_report *report)
{
    return report != NULL && uv_now(replica->loop) < report->received_ms + REPLICA_REPORT_VALID_MS;
}

const struct peer_report *replica_reports_find(const struct replica *replica, uint64_t peer)
{
    const struct peer_report *report = find_last(replica, peer);

    return is_valid(replica, report) ? report : NULL;
}

unsigned replica_reports_silence_ms(const struct replica *replica, uint64_t peer)
{
    unsigned round_trip_ms = transport_peer_round_trip_us(replica->transport, peer) / 1000;

    /* No later packet reveals the loss of a report, so its repair takes two more round trips. */
    return REPORT_INTERVAL_MS +
           distance_limit_ms(REPLICA_SILENCE_MS - REPORT_INTERVAL_MS, 2, round_trip_ms);
}

/* The time at which anything last came from the peer. */
static uint64_t last_read_ms(const struct replica *replica, uint64_t id)
{
    uint64_t raft_ms = transport_heard_ms(replica->transport, TRANSPORT_RAFT, id);
    uint64_t rpc_ms = transport_heard_ms(replica->transport, TRANSPORT_RPC, id);

    return raft_ms > rpc_ms ? raft_ms : rpc_ms;
}

static bool is_silent(const struct replica *replica, uint64_t id, const struct peer_report *last)
{
    /* A peer that has just connected has not sent a report yet, and may freeze before it does. */
    uint64_t heard_ms = last != NULL ? last->received_ms : last_read_ms(replica, id);

    /* A node of the first release never sends any. */
    return uv_now(replica->loop) >= heard_ms + replica_reports_silence_ms(replica, id) &&
           transport_peer_reads_reports(replica->transport, id);
}

struct peer_view replica_reports_view(const struct replica *replica, uint64_t peer)
{
    const struct peer_report *last = find_last(replica, peer);
    struct peer_view view = {.connected = transport_peer_present(replica->transport, peer),
                             .format = transport_peer_format(replica->transport, peer)};

    view.heard = view.connected && !is_silent(replica, peer, last);
    if (is_valid(replica, last)) {
        view.says = &last->says;
        replica_reports_view_clock(&view, last->over_monotonic_ms, last->own_offset_ms);
    }
    return view;
}

static bool is_patient(const struct replica *replica)
{
    return replica->raft.election_timeout > replica_timing(REPLICA_REGION).lead.election_ms;
}

/* Returns true if the leader may have a longer election time-out than that of REPLICA_REGION. A
 * node of the first release sends no reports, and its time-out is constant. */
static bool leader_may_be_patient(const struct replica *replica)
{
    uint64_t leader = replica->guard.role.leader;
    const struct peer_report *report = replica_reports_find(replica, leader);

    if (leader == replica->raft.id || replica->transport == NULL) {
        return is_patient(replica);
    }
    if (report == NULL) {
        return transport_peer_reads_reports(replica->transport, leader);
    }
    return report->says.patient || uv_now(replica->loop) >= report->received_ms + REPORT_FRESH_MS;
}

/* A leader steps down when it has not heard from a majority for one election time-out, and it
 * checks this once in each time-out. Its last message to this node took up to a round trip more.
 * Four of the shortest time-outs cover this, and also the time until a longer one is reported.
 * The leader's time-out does not show the distance of a standby, but that of the standby does. */
unsigned replica_leader_doubt_ms(const struct replica *replica)
{
    const struct raft *raft = &replica->raft;
    unsigned near_ms = 4 * replica->timing.lead.election_ms;
    unsigned far_ms = 2 * DISTANCE_FARTHEST_MS(LEAD_ELECTION_ROUND_TRIPS) + DISTANCE_MAX_MS;
    uint64_t silent_ms =
        raft->state == RAFT_FOLLOWER ? uv_now(replica->loop) - raft->election_timer_start : 0;
    bool far = leader_may_be_patient(replica) ||
               (members_is_standby(raft, raft->id) && is_patient(replica));

    return (unsigned)silent_ms + (far && far_ms > near_ms ? far_ms : near_ms);
}

void replica_tell_ended(struct replica *replica)
{
    replica->ended = true;
    replica->report_due_ms = 0;
}

static uint64_t applied_up_to(const struct replica *replica, uint64_t revision)
{
    uint64_t applied = store_revision(replica_store(replica));

    return applied < revision ? applied : revision;
}

void replica_ask_confirmation(struct replica *replica, uint64_t revision)
{
    revision = applied_up_to(replica, revision);
    replica->to_confirm = revision > replica->to_confirm ? revision : replica->to_confirm;
}

void replica_set_unresolved(struct replica *replica, const struct condition_members *members)
{
    replica->condition.unresolved = *members;
}

void replica_set_soundness(struct replica *replica, uint32_t failed_tests, uint32_t wrong_results)
{
    replica->condition.failed_tests = failed_tests;
    replica->condition.wrong_results = wrong_results;
}

void replica_set_flag(struct replica *replica, enum node_flag flag, bool raised)
{
    replica->condition.flags = node_flag_put(replica->condition.flags, flag, raised);
}

void replica_set_crash(struct replica *replica, const struct crash *crash, uint8_t others)
{
    replica->condition.crash = *crash;
    replica->condition.crash_others = others;
}

/* Returns true if the list has changed. */
static bool note_unheard(struct replica *replica)
{
    struct condition_members unheard = {0};
    bool changed = false;

    for (unsigned i = 0; i < replica->peers_count; i++) {
        uint64_t id = replica->peers[i];

        if (!replica_reports_view(replica, id).heard) {
            unheard.ids[unheard.count++] = id;
            changed = changed || !condition_has_member(&replica->condition.unheard, id);
        }
    }
    changed = changed || unheard.count != replica->condition.unheard.count;
    replica->condition.unheard = unheard;
    return changed;
}

/* Each module adds the faults that it knows. */
static uint32_t find_faults(const struct replica *replica, uint64_t peer)
{
    uint32_t faults = 0;

    faults |= replica_refusals_faults(replica, peer);
    faults |= lead_roster_faults(&replica->lead.roster, peer);
    if (transport_peer_narrow(replica->transport, peer)) {
        faults |= PEER_FAULT_BIT(PEER_FAULT_NARROW);
    }
    return faults;
}

/* Returns true if the faults have changed. */
static bool note_faults(struct replica *replica)
{
    struct condition_faults faults = {0};
    bool changed = false;

    for (unsigned i = 0; i < replica->peers_count; i++) {
        uint64_t id = replica->peers[i];
        uint32_t set = find_faults(replica, id);

        changed = changed || set != condition_faults_of(&replica->condition.faults, id);
        if (set != 0) {
            faults.ids[faults.count] = id;
            faults.sets[faults.count++] = set;
        }
    }
    replica->condition.faults = faults;
    return changed;
}

static void note_forgotten(struct replica *replica, uint64_t now_ms)
{
    struct condition_members *forgotten = &replica->condition.forgotten;

    forgotten->count = 0;
    for (unsigned i = 0; i < replica->peers_count; i++) {
        uint64_t at_ms = transport_forgotten_ms(replica->transport, replica->peers[i]);

        if (at_ms != 0 && now_ms < at_ms + REPORT_FORGOTTEN_MS) {
            forgotten->ids[forgotten->count++] = replica->peers[i];
        }
    }
}

void replica_reports_describe_self(const struct replica *replica, struct report *ret_report)
{
    *ret_report = (struct report){
        .locked = node_kind_has_master_key(replica->self.kind) && replica->guard.key == NULL,
        .space_few = replica->condition.disk.space != DISK_SPACE_ENOUGH,
        .ended = replica->ended,
        .history_damaged = replica->difference.marked || replica->guard.contradicted_by != 0,
        .still_votes = replica->difference.marked && replica->guard.contradicted_by == 0,
        .newly_marked = replica_differ_is_newly_marked(replica),
        .wants_digest = replica_differ_wants_digest(replica),
        .patient = is_patient(replica),
        .compacted = replica->compact.done,
        .confirmed = replica->confirmed,
        .condition_known = true,
        .condition = replica->condition,
    };
}

void replica_reports_tick(struct replica *replica, uint64_t now_ms)
{
    uint64_t offset_ms = replica_reports_offset_ms();
    uint64_t confirmed = applied_up_to(replica, replica->to_confirm);
    bool new_faults = note_faults(replica);
    /* An old list would make a node that has just died or started look like a cut link. */
    bool due = note_unheard(replica) || new_faults || now_ms >= replica->report_due_ms ||
               (!replica->told_patient && is_patient(replica)) ||
               is_step(offset_ms, replica->told_offset_ms) || confirmed > replica->confirmed;
    uint8_t frame[REPORT_HEAD_SIZE + REPORT_SIZE_MAX];
    struct bytes_writer writer;
    struct report report;

    replica_relay_send(replica, due);
    if (!due) {
        return;
    }
    note_forgotten(replica, now_ms);
    replica->confirmed = confirmed;
    replica->told_patient = is_patient(replica);
    replica->told_offset_ms = offset_ms;
    replica->report_due_ms = now_ms + REPORT_INTERVAL_MS;
    bytes_writer_init(&writer, frame, sizeof frame);
    bytes_write_u8(&writer, RPC_REPORT);
    bytes_write_u64(&writer, clock_unix_ms());
    replica_reports_describe_self(replica, &report);
    report_encode(&report, &writer);
    for (unsigned i = 0; i < replica->peers_count; i++) {
        /* A failure is harmless, because the next report has the same information. */
        if (transport_peer_reads_reports(replica->transport, replica->peers[i])) {
            (void)!transport_send(replica->transport, TRANSPORT_RPC, replica->peers[i],
                                  (struct bytes){frame, writer.size}, NULL, 0, NULL, NULL);
        }
    }
}
