/* The reports that nodes regularly send to each other about themselves:
 *
 *   u8 RPC_REPORT, u64 milliseconds since 1970 by the sender's clock, u8 flags: 1 it is a data
 *   node without its key, 2 its disk is almost full, 4 it has destroyed its keys and ends,
 *   8 its history is damaged, 16 its election time-out is longer than that of REPLICA_REGION,
 *   u64 revision up to which its log is compacted (replica_compact.c), its condition
 *   (base/condition.h), the list condition.forgotten
 *
 * Later versions may add more at the end. Reports are only sent to peers that have announced that
 * they understand them (tls.c). */
#include "base/bytes.h"
#include "base/clock.h"
#include "base/distance.h"
#include "raft-glue/replica_private.h"

#define REPORT_INTERVAL_MS 1000u
#define REPORT_VALID_MS 10000u
#define REPORT_FORGOTTEN_MS 600000u /* the fault is over when it is found, so it is remembered */
#define REPORT_SIZE_MAX (18u + CONDITION_SIZE_MAX + CONDITION_MEMBERS_SIZE_MAX)
#define REPORT_LOCKED 1u
#define REPORT_SPACE_FEW 2u
#define REPORT_ENDED 4u
#define REPORT_DAMAGED 8u
#define REPORT_PATIENT 16u
/* After this time a report no longer shows which election time-out its sender has. */
#define REPORT_FRESH_MS (REPORT_INTERVAL_MS + REPORT_INTERVAL_MS / 2)

static struct peer_report *find_place(struct replica *replica, uint64_t id)
{
    for (unsigned i = 0; i < NODES_MAX; i++) {
        if (replica->reports[i].id == id) {
            return &replica->reports[i];
        }
    }
    return NULL;
}

/* A free place, or that of the peer that has been silent for longest. */
static struct peer_report *make_place(struct replica *replica)
{
    struct peer_report *oldest = &replica->reports[0];

    for (unsigned i = 0; i < NODES_MAX; i++) {
        if (replica->reports[i].id == 0) {
            return &replica->reports[i];
        }
        if (replica->reports[i].received_ms < oldest->received_ms) {
            oldest = &replica->reports[i];
        }
    }
    return oldest;
}

enum qh_err replica_reports_receive(struct replica *replica, uint64_t peer, struct bytes body)
{
    struct peer_report *report = find_place(replica, peer);
    struct replica_condition condition = {0};
    struct bytes_reader reader;
    uint64_t unix_ms, compacted;
    uint8_t flags;
    bool condition_known;

    bytes_reader_init(&reader, body.base, body.size);
    unix_ms = bytes_read_u64(&reader);
    flags = reader.left > 0 ? bytes_read_u8(&reader) : 0;
    compacted = reader.left >= sizeof compacted ? bytes_read_u64(&reader) : 0;
    condition_known = reader.left > 0;
    if (reader.failed || unix_ms > INT64_MAX - UINT32_MAX ||
        (condition_known && !condition_decode(&reader, &condition)) ||
        (reader.left > 0 && !condition_decode_members(&reader, &condition.forgotten))) {
        return QH_EMALFORMED;
    }
    unix_ms += transport_peer_round_trip_us(replica->transport, peer) / 2000; /* its travel */
    if (report == NULL) {
        report = make_place(replica);
    }
    *report = (struct peer_report){.id = peer,
                                   .received_ms = uv_now(replica->loop),
                                   .clock_ms = (int64_t)unix_ms - (int64_t)clock_unix_ms(),
                                   .locked = (flags & REPORT_LOCKED) != 0,
                                   .space_few = (flags & REPORT_SPACE_FEW) != 0,
                                   .patient = (flags & REPORT_PATIENT) != 0,
                                   .ended = (flags & REPORT_ENDED) != 0,
                                   .history_damaged = (flags & REPORT_DAMAGED) != 0,
                                   .compacted = compacted,
                                   .condition_known = condition_known,
                                   .condition = condition};
    return QH_OK;
}

const struct peer_report *replica_reports_find(const struct replica *replica, uint64_t peer)
{
    for (unsigned i = 0; i < NODES_MAX; i++) {
        const struct peer_report *report = &replica->reports[i];

        if (report->id == peer && peer != 0) {
            return uv_now(replica->loop) < report->received_ms + REPORT_VALID_MS ? report : NULL;
        }
    }
    return NULL;
}

unsigned replica_reports_silence_ms(const struct replica *replica, uint64_t peer)
{
    unsigned round_trip_ms = transport_peer_round_trip_us(replica->transport, peer) / 1000;

    /* No later packet reveals the loss of a report, so its repair takes two more round trips. */
    return REPORT_INTERVAL_MS +
           distance_limit_ms(REPLICA_SILENCE_MS - REPORT_INTERVAL_MS, 2, round_trip_ms);
}

static bool is_patient(const struct replica *replica)
{
    return replica->raft.election_timeout >
           replica_timing(REPLICA_REGION, NODE_KIND_HSM).election_ms;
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
    return report->patient || uv_now(replica->loop) >= report->received_ms + REPORT_FRESH_MS;
}

/* A leader steps down when it has not heard from a majority for one election time-out, and it
 * checks this once in each time-out. Its last message to this node took up to a round trip more.
 * Four of the shortest time-outs cover this, and also the time until a longer one is reported.
 * The leader's time-out does not show the distance of a standby, but that of the standby does. */
unsigned replica_leader_doubt_ms(const struct replica *replica)
{
    const struct raft *raft = &replica->raft;
    unsigned near_ms = 4 * replica->timing.election_ms;
    unsigned far_ms = 2 * DISTANCE_FARTHEST_MS(FAILOVER_ELECTION_ROUND_TRIPS) + DISTANCE_MAX_MS;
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

void replica_set_unresolved(struct replica *replica, const struct condition_members *members)
{
    replica->condition.unresolved = *members;
}

bool replica_reports_history_damaged(const struct replica *replica)
{
    return replica->differs || replica->guard.contradicted_by != 0;
}

/* Returns true if the list has changed. */
static bool note_unheard(struct replica *replica)
{
    struct condition_members unheard = {0};
    bool changed = false;

    for (unsigned i = 0; i < replica->peers_count; i++) {
        uint64_t id = replica->peers[i];

        if (!replica_hears(replica, id)) {
            unheard.ids[unheard.count++] = id;
            changed = changed || !condition_has_member(&replica->condition.unheard, id);
        }
    }
    changed = changed || unheard.count != replica->condition.unheard.count;
    replica->condition.unheard = unheard;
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

void replica_reports_tick(struct replica *replica, uint64_t now_ms)
{
    bool locked = node_kind_has_master_key(replica->self.kind) && replica->guard.key == NULL;
    uint8_t frame[REPORT_SIZE_MAX];
    struct bytes_writer writer;

    /* An old list would make a node that has just died or started look like a cut link. */
    if (!note_unheard(replica) && now_ms < replica->report_due_ms &&
        (replica->told_patient || !is_patient(replica))) {
        return;
    }
    note_forgotten(replica, now_ms);
    replica->told_patient = is_patient(replica);
    replica->report_due_ms = now_ms + REPORT_INTERVAL_MS;
    bytes_writer_init(&writer, frame, sizeof frame);
    bytes_write_u8(&writer, RPC_REPORT);
    bytes_write_u64(&writer, clock_unix_ms());
    bytes_write_u8(&writer,
                   (uint8_t)((locked ? REPORT_LOCKED : 0) |
                             (replica->space_few ? REPORT_SPACE_FEW : 0) |
                             (replica->ended ? REPORT_ENDED : 0) |
                             (replica->told_patient ? REPORT_PATIENT : 0) |
                             (replica_reports_history_damaged(replica) ? REPORT_DAMAGED : 0)));
    bytes_write_u64(&writer, replica->compact.done);
    condition_encode(&replica->condition, &writer);
    condition_encode_members(&replica->condition.forgotten, &writer);
    for (unsigned i = 0; i < replica->peers_count; i++) {
        enum qh_err err = QH_ECONN;

        if (transport_peer_reads_reports(replica->transport, replica->peers[i])) {
            err = transport_send(replica->transport, TRANSPORT_RPC, replica->peers[i],
                                 (struct bytes){frame, writer.size}, NULL, 0, NULL, NULL);
        }
        (void)err; /* the next report has the same information */
    }
}
