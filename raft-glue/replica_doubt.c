/* Connects the guard's rule for rolled-back disks (guard/doubt.h) with the identity file, the
 * transport and the log, and remembers the doubtful members for the audit trail. */
#include <stdio.h>

#include "base/log.h"
#include "raft-glue/replica_private.h"

/* A witness gets one event in this time, so that it cannot flood the audit trail. */
#define KEYLESS_RETURN_MS 3600000u

static const char *name_of(const struct replica *replica, uint64_t id)
{
    const struct raft_server *server = members_find(&replica->raft, id);

    return server != NULL ? server->address : "unknown";
}

/* ---- the peers ---- */

static bool reads(void *data, raft_id server)
{
    const struct replica *replica = data;

    return replica->link.transport != NULL &&
           transport_peer_reads_doubts(replica->transport, server);
}

/* A full queue loses a frame, which is then repeated. A greeting finds the queue empty. */
static void send_frame(void *data, raft_id server, struct doubt_frame *frame)
{
    const struct replica *replica = data;
    uint8_t body[DOUBT_FRAME_SIZE_MAX];

    frame->start_count = frame->kind == DOUBT_SUSPICION
                             ? identity_known_count(&replica->identity, server)
                             : replica->identity.start_count;
    (void)!transport_send(replica->transport, TRANSPORT_RAFT, server,
                          (struct bytes){body, doubt_frame_encode(frame, body)}, NULL, 0, NULL,
                          NULL);
}

void replica_doubt_greet(struct replica *replica, uint64_t peer)
{
    struct doubt_frame greeting = guard_greeting(&replica->guard);

    if (reads(replica, peer)) {
        send_frame(replica, peer, &greeting);
    }
}

static void tell_suspicion(const struct replica *replica, uint64_t peer, const char *reason)
{
    log_warning(
        "the disk of a peer was rolled back, or a copy of it has run: %s peer=%s; it counts "
        "in no majority until it has caught up",
        reason, name_of(replica, peer));
}

static void suspected(void *data, raft_id server)
{
    struct replica *replica = data;

    tell_suspicion(replica, server, "it has forgotten changes or votes that it had stored");
    identity_refuse_peer(&replica->identity, server);
    replica_fault_store_identity(replica);
}

static bool is_present_start(void *data, const struct transport_hello *hello)
{
    const struct replica *replica = data;

    return hello->nonce == identity_peer_nonce(&replica->identity, hello->id);
}

void replica_doubt_suspect(struct replica *replica, uint64_t peer, enum disk_doubt cause)
{
    if (cause != DISK_DOUBT_NONE) {
        tell_suspicion(replica, peer, "this node knows a later start or term of it");
    }
    transport_close_unless(replica->transport, is_present_start);
    guard_suspect(&replica->guard, peer, cause);
}

static void readmitted(void *data, raft_id server, uint64_t start_count)
{
    struct replica *replica = data;

    log_info("a peer has learnt of its rollback, and may catch up: peer=%s",
             name_of(replica, server));
    identity_readmit_peer(&replica->identity, server, start_count, uv_now(replica->loop));
    replica_fault_store_identity(replica);
}

static void fence(void *data, raft_id server)
{
    const struct replica *replica = data;

    transport_close_inbound(replica->transport, server);
}

struct replica_past replica_doubt_past(const struct replica *replica, uint64_t peer)
{
    return (struct replica_past){.start_count = identity_known_count(&replica->identity, peer),
                                 .committed_index = guard_known_index(&replica->guard, peer)};
}

/* ---- this node ---- */

static void publish(struct replica *replica)
{
    enum disk_doubt doubt = replica->identity.doubt;

    if (doubt != DISK_DOUBT_NONE && replica->condition.disk.doubt == DISK_DOUBT_NONE) {
        log_warning(
            "this node's disk was rolled back, or a copy of it has run: %s dir=%s; it serves "
            "no client and counts in no majority until a leader has caught it up, and "
            "`quadhsm cluster status` says what to do if that lasts",
            doubt == DISK_DOUBT_LOG ? "it has forgotten changes that it had acknowledged"
                                    : "a peer knows a later start or term of it",
            replica->dir);
    }
    replica->condition.disk.doubt = doubt;
    replica->report_due_ms = 0;
}

/* After a failed write, the spool stays closed until the identity is on the disk. */
static bool mark(void *data, enum disk_doubt doubt, uint64_t known_count)
{
    struct replica *replica = data;

    if (identity_mark(&replica->identity, doubt, known_count)) {
        publish(replica);
        replica_fault_store_identity(replica);
    }
    return replica->spool.state == LOG_SPOOL_OPEN;
}

static void unmark(void *data)
{
    struct replica *replica = data;

    log_info("this node has caught up after its rollback, and is a member like any other: "
             "applied=%llu",
             replica->raft.last_applied);
    replica->identity.doubt = DISK_DOUBT_NONE;
    publish(replica);
    replica_fault_store_identity(replica);
}

/* No peer can know the count of this start, because it was never shown. */
void replica_judge_own_past(struct replica *replica, struct replica_past past)
{
    bool lacks_log = past.committed_index > raft_last_index(&replica->raft);

    if (!replica->shown && past.start_count <= INT64_MAX &&
        (lacks_log || past.start_count >= replica->identity.start_count)) {
        guard_doubt_self(&replica->guard, lacks_log ? DISK_DOUBT_LOG : DISK_DOUBT_STARTS,
                         past.start_count);
    }
}

void replica_doubt_init(struct replica *replica)
{
    const struct doubt_ops ops = {.data = replica,
                                  .reads = reads,
                                  .send = send_frame,
                                  .suspected = suspected,
                                  .readmitted = readmitted,
                                  .mark = mark,
                                  .unmark = unmark,
                                  .fence = fence};

    guard_init_doubt(&replica->guard, ops, replica->identity.doubt);
    publish(replica);
}

/* ---- for the audit trail ---- */

/* A restart raises the count by one, and a new doubt by IDENTITY_DOUBT_STARTS. */
static void note_return(struct replica *replica, uint64_t peer, const struct doubt_frame *question)
{
    struct replica_returns *returns = &replica->returns;
    struct noted_return *noted = returns->all;

    while (noted < returns->all + NODES_MAX && noted->what.id != peer) {
        noted++;
    }
    if (noted == returns->all + NODES_MAX) {
        noted = &returns->all[returns->next];
        returns->next = (returns->next + 1) % NODES_MAX;
    } else if (question->start_count < noted->what.start_count + IDENTITY_DOUBT_STARTS ||
               (replica_pins_is_keyless(replica, TRANSPORT_RAFT, peer) &&
                uv_now(replica->loop) < noted->ms + KEYLESS_RETURN_MS)) {
        return;
    }
    *noted = (struct noted_return){
        .what = {.id = peer, .start_count = question->start_count, .doubt = question->state.doubt},
        .ms = uv_now(replica->loop)};
    (void)snprintf(noted->what.name, sizeof noted->what.name, "%s", name_of(replica, peer));
}

/* No doubt ends without the answer of a ready leader, so some leader notes each one. */
enum qh_err replica_doubt_receive(struct replica *replica, uint64_t peer, struct bytes body)
{
    struct doubt_frame frame;
    enum qh_err err = doubt_frame_decode(body, &frame);

    if (err != QH_OK) {
        return err;
    }
    if (frame.kind == DOUBT_QUESTION && frame.state.doubt != DISK_DOUBT_NONE &&
        guard_leader_ready(&replica->guard)) {
        note_return(replica, peer, &frame);
    }
    guard_receive_doubt(&replica->guard, peer, &frame,
                        transport_began_ms(replica->transport, peer));
    return QH_OK;
}

bool replica_next_return(const struct replica *replica, struct replica_return *ret_return)
{
    for (unsigned i = 0; i < NODES_MAX; i++) {
        const struct noted_return *noted = &replica->returns.all[i];

        if (noted->what.id != 0 && !noted->recorded) {
            *ret_return = noted->what;
            return true;
        }
    }
    return false;
}

void replica_return_recorded(struct replica *replica, const struct replica_return *recorded)
{
    for (unsigned i = 0; i < NODES_MAX; i++) {
        struct noted_return *noted = &replica->returns.all[i];

        if (noted->what.id == recorded->id && noted->what.start_count == recorded->start_count) {
            noted->recorded = true;
        }
    }
}
