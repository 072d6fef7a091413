/* Connects proposals, guard and libraft. */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/log.h"
#include "raft-glue/entry/mac.h"
#include "raft-glue/replica_private.h"

/* A state that libraft cannot leave safely. Nothing may run after it, not even a
 * callback, because the data on the disk decides at the next start. */
void replica_log_fatal(void *data, const char *why)
{
    struct replica *replica = data;

    log_event(LOG_LEVEL_ERROR, LOG_EVENT_NODE_STOPPED, LOG_FIELDS(LOG_TEXT("reason", why)),
              "node stopped: %s node=%s dir=%s", why, replica->self.name, replica->dir);
    _exit(REPLICA_EXIT_FATAL);
}

void replica_log_restart(void *data, const char *why)
{
    struct replica *replica = data;

    log_event(LOG_LEVEL_ERROR, LOG_EVENT_NODE_STOPPED, LOG_FIELDS(LOG_TEXT("reason", why)),
              "node stopped, to be started again: %s node=%s dir=%s", why, replica->self.name,
              replica->dir);
    _exit(REPLICA_EXIT_RESTART);
}

/* Log each leader once. libraft keeps the old leader while a follower votes for its heir. */
static void tell_leader(struct replica *replica)
{
    const struct guard *guard = &replica->guard;
    raft_id leader = guard->role.leader;
    raft_term term = guard->role.term;
    const struct raft_server *server = members_find(&replica->raft, leader);
    const char *name = server != NULL ? server->address : "unknown";
    const struct log_field *fields = LOG_FIELDS(LOG_TEXT("leader", name), LOG_NUMBER("term", term));
    bool leads = guard->role.state == RAFT_LEADER;

    if (leader == 0 || (leader == replica->told_leader && term == replica->told_term) ||
        (leads ? !guard_leader_ready(guard) || !guard_may_append(guard)
               : guard->leader_term < term)) {
        return;
    }
    replica->told_leader = leader;
    replica->told_term = term;
    if (leads) {
        log_event(LOG_LEVEL_INFO, LOG_EVENT_LEADER_CHANGED, fields, "leading: node=%s term=%llu",
                  replica->self.name, term);
    } else {
        log_event(LOG_LEVEL_INFO, LOG_EVENT_LEADER_CHANGED, fields,
                  "following: node=%s leader=%s term=%llu", replica->self.name, name, term);
    }
}

void replica_log_changed(void *data)
{
    struct replica *replica = data;
    const struct guard_role *role = &replica->guard.role;
    struct propose_role propose_role = {
        .leading = role->state == RAFT_LEADER,
        .leader_ready = guard_leader_ready(&replica->guard) && guard_may_append(&replica->guard),
        .leader = role->state == RAFT_FOLLOWER ? role->leader : 0,
        .term = role->term,
    };

    if (replica->propose == NULL) {
        return;
    }
    tell_leader(replica);
    propose_role_changed(replica->propose, propose_role, uv_now(replica->loop));
    if (replica->callbacks.changed != NULL) {
        replica->callbacks.changed(replica->callbacks.data);
    }
}

/* Stop reading from the peers while this node's disk is behind. A node that cannot write drops
 * their entries, and needs their reports. */
static void adjust_pause(struct replica *replica)
{
    uint64_t bytes =
        replica->spool.state == LOG_SPOOL_OPEN ? guard_bytes_inflight(&replica->guard) : 0;

    if (!replica->paused && bytes > REPLICA_PAUSE_BYTES) {
        replica->paused = true;
        transport_pause(replica->transport, true);
    } else if (replica->paused && bytes < REPLICA_RESUME_BYTES) {
        replica->paused = false;
        transport_pause(replica->transport, false);
    }
}

void replica_log_written(void *data)
{
    struct replica *replica = data;

    if (replica->propose != NULL) {
        if (guard_has_uncovered_change(&replica->guard)) {
            propose_digest(replica->propose);
        }
        propose_written(replica->propose);
        adjust_pause(replica);
    }
}

/* The counters must never be ahead of the data directory. */
void replica_log_voted(void *data, raft_term term, raft_id vote)
{
    struct replica *replica = data;

    if (term == replica->spool.stored_term && vote == replica->spool.stored_vote) {
        counters_voted(&replica->counters, term, vote);
    }
}

/* No client has got an answer for what is applied here, because answers follow in the next turn of
 * the loop. */
void replica_log_applied(void *data, raft_index index, raft_term term)
{
    struct replica *replica = data;
    struct applied_index_note note = {.raft_id = replica->identity.id,
                                      .generation = replica->identity.generation,
                                      .index = index,
                                      .term = term};

    if (replica->applied_index.loop != NULL) {
        QH_ASSERT(index <= replica->raft.last_stored);
        applied_index_write(&replica->applied_index, &note);
        applied_index_tick(&replica->applied_index, uv_now(replica->loop));
        counters_applied(&replica->counters, index);
    }
}

/* The callback of raft_apply(). If @status is not 0, libraft must not be called from here.
 * propose_entry_done() only notes the result, and a change of role leads to the rest. */
static void entry_done(struct raft_apply *req, int status, void *result)
{
    struct replica *replica = req->data;

    (void)status;
    (void)result;
    free(req);
    if (replica->propose != NULL) {
        propose_entry_done(replica->propose);
    }
}

static enum qh_err append_entry(void *data, void *entry, size_t size)
{
    struct replica *replica = data;
    struct raft_buffer buffer = {.base = entry, .len = size};
    struct raft_apply *req;
    int rv;

    if (!guard_leader_ready(&replica->guard) || !guard_may_append(&replica->guard)) {
        return QH_ENOTLEADER;
    }
    req = calloc(1, sizeof *req);
    if (req == NULL) {
        return QH_ENOMEM;
    }
    req->data = replica;
    buffer.len = guard_prove(&replica->guard, entry, size);
    rv = raft_apply(&replica->raft, req, &buffer, 1, entry_done);
    if (rv != 0) {
        free(req);
        return rv == RAFT_NOMEM ? QH_ENOMEM : QH_ENOTLEADER;
    }
    return QH_OK;
}

static void *alloc_entry(void *data, size_t size)
{
    (void)data;
    return raft_malloc(size + ENTRY_MAC_SIZE);
}

static void release_entry(void *data, void *entry)
{
    (void)data;
    raft_free(entry);
}

static const struct store *get_store(void *data)
{
    const struct replica *replica = data;

    return replica->fsm.store;
}

static void tell_commit(void *data, uint64_t peer)
{
    struct replica *replica = data;

    guard_tell_commit(&replica->guard, peer);
}

static void on_deliver(uv_idle_t *idle)
{
    struct replica *replica = idle->data;

    uv_idle_stop(idle);
    /* Tell the others at once that a change is committed. If a node then loses all others, it
     * already has the change. */
    guard_tell_commit(&replica->guard, 0);
    if (replica->propose != NULL) {
        propose_deliver(replica->propose);
    }
}

/* An idle handle runs in the next turn of the loop, and the loop does not block while it is active.
 * The results are therefore delivered outside of libraft and without delay. */
static void wake_deliver(void *data)
{
    struct replica *replica = data;

    if (!uv_is_closing((uv_handle_t *)&replica->deliver)) {
        (void)uv_idle_start(&replica->deliver, on_deliver);
    }
}

bool replica_log_is_keyless(void *data, raft_id id)
{
    const struct replica *replica = data;

    return id == replica->raft.id ? !node_kind_has_master_key(replica->self.kind)
                                  : replica_pins_is_keyless(replica, TRANSPORT_RAFT, id);
}

static bool reads_offers(void *data, uint64_t peer)
{
    const struct replica *replica = data;

    return replica->transport != NULL && transport_peer_reads_offers(replica->transport, peer);
}

QH_RESULT replica_log_init(struct replica *replica)
{
    struct propose_ops ops = {
        .data = replica,
        .append = append_entry,
        .alloc = alloc_entry,
        .release = release_entry,
        .forward = replica_net_forward,
        .reject = replica_net_reject,
        .may_propose = replica_net_may_propose,
        .store_digest = replica_digest_propose,
        .store = get_store,
        .tell = tell_commit,
        .wake = wake_deliver,
        .reads_offers = reads_offers,
    };

    return propose_new(ops, replica->timing.lead.election_ms, &replica->propose);
}

/* The cluster was rolled back: R20. */
static void tell_contradiction(struct replica *replica)
{
    uint64_t leader = replica->guard.contradicted_by;
    const struct raft_server *server = members_find(&replica->raft, leader);

    if (leader == 0 || replica->contradiction_told) {
        return;
    }
    replica->contradiction_told = true;
    log_event(LOG_LEVEL_ERROR, LOG_EVENT_HISTORY_LOST,
              LOG_FIELDS(LOG_TEXT("leader", server != NULL ? server->address : "unknown"),
                         LOG_NUMBER("applied", replica->raft.last_applied)),
              "the cluster went back: the leader lacks changes that were committed, and this node "
              "has them node=%s leader=%s applied=%llu dir=%s; this node takes no part any more "
              "and goes on serving keys: keep its directory, which has the only copy, and find out "
              "why the others lost them",
              replica->self.name, server != NULL ? server->address : "unknown",
              replica->raft.last_applied, replica->dir);
}

/* R16 drops messages that would truncate the log until the snapshot is written. Until then, the
 * leader cannot count this node. */
static void hurry_snapshot(struct replica *replica)
{
    uint64_t dropped = replica->guard.counters.conflicts_dropped;

    if (dropped != replica->conflicts_seen) {
        replica->conflicts_seen = dropped;
        link_hurry_snapshot(&replica->link);
    }
}

static void note_load(struct replica *replica)
{
    struct propose_load load = propose_load(replica->propose);

    replica_set_flag(replica, NODE_FLAG_CONGESTED, load.congested);
    replica_set_flag(replica, NODE_FLAG_COMMITS_SLOWLY, load.commits_slowly);
    memcpy(replica->condition.congested_by, load.partition, sizeof load.partition);
}

void replica_log_tick(struct replica *replica, uint64_t now_ms)
{
    hurry_snapshot(replica);
    tell_leader(replica); /* The same node may have won the next term. */
    tell_contradiction(replica);
    replica_digest_tick(replica, now_ms);
    replica_differ_tick(replica, now_ms);
    /* A forwarded proposal takes two round trips, like an election. */
    propose_set_resend(replica->propose, replica->raft.election_timeout);
    propose_tick(replica->propose, now_ms);
    note_load(replica);
    guard_tell_commit(&replica->guard, 0);
    applied_index_tick(&replica->applied_index, now_ms);
    counters_tick(&replica->counters, now_ms);
    adjust_pause(replica);
}

static void on_applied(void *data, struct bytes transaction, const struct store_answer *answer)
{
    struct replica *replica = data;

    replica_differ_applied(replica);
    if (replica->callbacks.applied != NULL) {
        replica->callbacks.applied(replica->callbacks.data, transaction, answer);
    }
    if (replica->propose != NULL) {
        propose_applied(replica->propose, transaction, answer);
    }
}

static void on_restored(void *data)
{
    struct replica *replica = data;

    replica_digest_count(replica);
    if (replica->callbacks.restored != NULL) {
        replica->callbacks.restored(replica->callbacks.data);
    }
    if (replica->propose != NULL) {
        propose_restored(replica->propose);
    }
}

struct fsm_callbacks replica_log_fsm_callbacks(struct replica *replica)
{
    return (struct fsm_callbacks){.data = replica,
                                  .applied = on_applied,
                                  .restored = on_restored,
                                  .may_snapshot = replica_space_may_snapshot};
}
