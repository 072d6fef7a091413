/* Starts and stops a node, and answers questions about it. */
#include "raft-glue/replica.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/log.h"
#include "base/secret.h"
#include "base/version.h"
#include "raft-glue/base/heap.h"
#include "raft-glue/base/tick.h"
#include "raft-glue/disk/datadir.h"
#include "raft-glue/disk/logdir.h"
#include "raft-glue/replica_private.h"
#include "raft-glue/version.h"

struct replica_timing replica_timing(enum replica_preset preset)
{
    static const struct replica_timing timings[] = {
        [REPLICA_REGION] =
            {{.election_ms = 500, .heartbeat_ms = 50, .silence_ms = 250, .grace_ms = 10},
             .install_ms = 30000},
        [REPLICA_CROSS_REGION] =
            {{.election_ms = 1200, .heartbeat_ms = 50, .silence_ms = 400, .grace_ms = 60},
             .install_ms = 120000},
    };

    return timings[preset];
}

static void finish_stop(void *data)
{
    struct replica *replica = data;

    replica->transport = NULL;
    replica->stopped(replica->stopped_data);
}

/* A leader with an heir has begun to hand over in this tick, so that the others need no election.
 */
static void tick_stop(struct replica *replica, uint64_t now_ms)
{
    if (replica->raft.state == RAFT_LEADER && replica->raft.transfer != NULL &&
        now_ms < replica->stop_deadline_ms) {
        return;
    }
    uv_timer_stop(&replica->tick);
    uv_timer_stop(&replica->lead_timer);
    uv_idle_stop(&replica->deliver);
    propose_free(replica->propose);
    replica->propose = NULL;
    link_set_transport(&replica->link, NULL); /* libraft continues to run until the process ends */
    transport_close(replica->transport, finish_stop, replica);
}

static void on_tick(uv_timer_t *timer)
{
    struct replica *replica = timer->data;
    uint64_t now_ms = uv_now(replica->loop);

    tick_schedule(timer, on_tick, REPLICA_TICK_MS);
    replica_fault_tick(replica, now_ms);
    replica_space_tick(replica, now_ms);
    replica_disk_tick(replica, now_ms);
    replica_net_sync_peers(replica);
    replica_lead_tick(replica, now_ms);
    reconfigure_tick(&replica->change, now_ms);
    replica_log_tick(replica, now_ms);
    replica_catchup_tick(replica, now_ms);
    replica_compact_tick(replica, now_ms);
    replica_relay_tick(replica, now_ms);
    replica_reports_tick(replica, now_ms);
    if (replica->stopping) {
        tick_stop(replica, now_ms);
    }
}

static QH_RESULT copy_config(struct replica *replica, const struct replica_config *config)
{
    if (config->node_count > NODES_MAX) {
        return QH_ELIMIT;
    }
    replica->dir = strdup(config->dir);
    replica->counters_path = config->counters != NULL ? strdup(config->counters) : NULL;
    if (replica->dir == NULL || (config->counters != NULL && replica->counters_path == NULL)) {
        return QH_ENOMEM;
    }
    replica->isolated = config->isolated;
    replica->self = config->self;
    replica->admission.left_out = config->left_out;
    memcpy(replica->nodes, config->nodes, config->node_count * sizeof config->nodes[0]);
    replica->node_count = config->node_count;
    replica->timing = replica_timing(config->preset);
    replica->condition.timing = (uint8_t)(1 + config->preset);
    (void)strncpy(replica->condition.version, version_text(), VERSION_LENGTH_MAX);
    return QH_OK;
}

/* Only a note of the present generation counts, because a recovery begins a new history. */
static QH_RESULT read_applied_index(struct replica *replica)
{
    struct applied_index_note note;
    enum qh_err err = applied_index_read(replica->dir, &note);

    if (err == QH_OK && note.raft_id == replica->identity.id &&
        note.generation == replica->identity.generation) {
        replica->noted = note;
    } else if (err != QH_OK && err != QH_ENOTFOUND) {
        log_error("node cannot start: how far its log was applied cannot be read: %s dir=%s; check "
                  "the disk, and let this user read the directory",
                  err_message(err), replica->dir);
        return err;
    }
    return QH_OK;
}

/* Check that the whole data directory was not rolled back. */
static QH_RESULT compare_counters(const struct replica *replica, const char *path,
                                  const struct datadir_summary *summary)
{
    const struct counters found = {.raft_id = replica->identity.id,
                                   .generation = replica->identity.generation,
                                   .start_count = replica->identity.start_count,
                                   .term = summary->term,
                                   .vote = summary->voted_for,
                                   .index = summary->last_index};
    struct counters copy;
    const char *lack;

    if (counters_read(path, &copy) != QH_OK) {
        return QH_OK; /* open_counters() logs the reason */
    }
    lack = counters_compare(&copy, &found);
    if (lack == NULL) {
        return QH_OK;
    }
    log_error("node cannot start: its data directory is older than the node: %s dir=%s "
              "counters=%s; bring the newest directory back, or let the node join under a new id "
              "with `quadhsm node replace NAME`; if the other voters are no majority, first run "
              "`quadhsm cluster recover` on one of them; if no other node has the data, run it "
              "here, and what came after this copy is lost",
              lack, replica->dir, path);
    return QH_EROLLEDBACK;
}

/* If this fails, the node continues without the file, like nodes of older versions. */
static void open_counters(struct replica *replica)
{
    const char *path = replica->counters_path;
    const struct counters now = {.raft_id = replica->identity.id,
                                 .generation = replica->identity.generation,
                                 .start_count = replica->identity.start_count,
                                 .term = replica->spool.stored_term,
                                 .vote = replica->spool.stored_vote,
                                 .index = replica->raft.last_applied};
    enum qh_err err =
        path != NULL ? counters_open(&replica->counters, replica->loop, path, &now) : QH_OK;

    if (err != QH_OK) {
        log_warning("no second copy of the node's counters: %s file=%s; let the node write it or "
                    "set state:, or only "
                    "the other nodes notice when its data directory is replaced by an older one",
                    err_message(err), path);
    }
}

/* A disk that cannot take the count is a fault, with which the node starts nevertheless. */
static QH_RESULT count_start(struct replica *replica, enum disk_fault fault, bool *ret_stored)
{
    enum qh_err err = QH_OK;

    identity_start(&replica->identity);
    if (fault == DISK_FAULT_NONE) {
        err = identity_store(replica->dir, &replica->identity);
    }
    if (err == QH_ENOSPACE || err == QH_EIO) {
        fault = err == QH_ENOSPACE ? DISK_FAULT_FULL : DISK_FAULT_FAILING;
    } else if (err != QH_OK) {
        return err;
    }
    replica->condition.disk.fault = fault;
    *ret_stored = fault == DISK_FAULT_NONE;
    return QH_OK;
}

/* Lock the directory, check its identity and its log, and count the start. */
static QH_RESULT open_directory(struct replica *replica, bool *ret_counted)
{
    const char *counters = replica->counters_path;
    struct datadir_summary summary;
    enum qh_err err = datadir_lock(replica->dir, &replica->lock_fd);

    if (err != QH_OK) {
        return err;
    }
    err = identity_load(replica->dir, &replica->identity);
    if (err != QH_OK) {
        log_error("node cannot start: %s: dir=%s; make a new node with init or join",
                  err_message(err), replica->dir);
        return err;
    }
    if (strcmp(replica->identity.name, replica->self.name) != 0) {
        log_error("node cannot start: its directory belongs to another node dir=%s "
                  "directory_name=%s configured_name=%s; correct the name or the directory",
                  replica->dir, replica->identity.name, replica->self.name);
        return QH_EINVAL;
    }
    replica_refusals_load(replica);
    err = datadir_check_summary(replica->dir, replica->identity.member, &summary);
    if (err == QH_OK && counters != NULL) {
        err = compare_counters(replica, counters, &summary);
    }
    if (err == QH_OK) {
        err = read_applied_index(replica);
    }
    if (err != QH_OK) {
        return err;
    }
    return count_start(replica, summary.fault, ret_counted);
}

static QH_RESULT open_transport(struct replica *replica, const struct replica_config *config)
{
    struct transport_config transport = {
        .listen_host = replica->self.host,
        .listen_port = replica->self.port,
        .tls = config->tls,
        .source = config->source,
        .retry_ms = replica->timing.lead.election_ms / 4,
        .user_timeout_ms = 3 * replica->timing.lead.election_ms,
        .idle_ms = 0,
    };

    return transport_new(replica->loop, &transport, replica_net_callbacks(replica),
                         &replica->transport);
}

/* A node that joins has pins before it learns the cluster's format version. */
static void require_macs(struct replica *replica)
{
    if (replica->identity.format >= replica->mac_format || replica->pins.count > 0) {
        replica->guard.macs_required = true;
        replica->fsm.digested_only = !node_kind_has_master_key(replica->self.kind);
    }
}

static QH_RESULT open_raft(struct replica *replica)
{
    struct guard_callbacks callbacks = {.data = replica,
                                        .fatal = replica_log_fatal,
                                        .restart = replica_log_restart,
                                        .changed = replica_log_changed,
                                        .written = replica_log_written,
                                        .voted = replica_log_voted,
                                        .applied = replica_log_applied,
                                        .is_keyless = replica_log_is_keyless,
                                        .digested = replica_digest_holds,
                                        .reads_parts = replica_catchup_reads_parts,
                                        .send_part = replica_catchup_send_part,
                                        .assembled = replica_catchup_assembled};
    char *raft_dir;
    enum qh_err err;
    int rv;

    if (asprintf(&raft_dir, "%s/raft", replica->dir) < 0) {
        return QH_ENOMEM;
    }
    err = link_init(&replica->link, replica->loop, raft_dir, SPACE_SEGMENT_SIZE);
    free(raft_dir);
    if (err != QH_OK) {
        return err;
    }
    link_set_transport(&replica->link, replica->transport);
    replica->link.verify_snapshot = store_snapshot_verify;
    replica_fault_init(replica);
    guard_init(&replica->guard, &replica->spool.io, &replica->raft, GUARD_RULES_ALL, callbacks);
    replica_doubt_init(replica);
    err = fsm_init(&replica->fsm, &replica->raft, &replica->guard, true,
                   replica_log_fsm_callbacks(replica));
    if (err != QH_OK) {
        return err;
    }
    require_macs(replica);
    rv = raft_init(&replica->raft, &replica->guard.io, &replica->fsm.raft_fsm, replica->identity.id,
                   replica->self.name);
    if (rv != 0) {
        log_error("node cannot start: libraft refuses its directory: %s dir=%s",
                  raft_errmsg(&replica->raft), replica->dir);
        return QH_EIO;
    }
    raft_set_election_timeout(&replica->raft, replica->timing.lead.election_ms);
    raft_set_heartbeat_timeout(&replica->raft, replica->timing.lead.heartbeat_ms);
    raft_set_install_snapshot_timeout(&replica->raft, replica->timing.install_ms);
    raft_set_pre_vote(&replica->raft, true);
    raft_set_snapshot_threshold(&replica->raft, 64); /* fsm.c decides; not asked below this */
    raft_set_snapshot_trailing(&replica->raft, 2 * FSM_SNAPSHOT_ENTRIES_MIN);
    raft_set_max_catch_up_rounds(&replica->raft, UINT_MAX); /* reconfigure.c decides */
    return QH_OK;
}

static QH_RESULT start_raft(struct replica *replica)
{
    int rv = raft_start(&replica->raft);
    enum qh_err err;

    if (rv != 0) {
        log_error("node cannot start: loading the log failed: %s dir=%s; " LOGDIR_REJOIN,
                  raft_errmsg(&replica->raft), replica->dir);
        return QH_ECORRUPT;
    }
    if (replica->noted.index != 0 &&
        !guard_apply_committed(&replica->guard, replica->noted.index, replica->noted.term)) {
        log_error(
            "node cannot start: its log is older than the node: it had applied entry %llu, and "
            "the log ends at %llu or has another entry there dir=%s; " LOGDIR_REJOIN,
            (unsigned long long)replica->noted.index, raft_last_index(&replica->raft),
            replica->dir);
        return QH_EROLLEDBACK;
    }
    applied_index_init(&replica->applied_index, replica->loop, replica_fault_applied_index,
                       replica);
    err = replica->spool.state == LOG_SPOOL_OPEN
              ? applied_index_reopen(&replica->applied_index, replica->dir)
              : QH_OK;
    if (err == QH_ENOSPACE || err == QH_EIO) {
        replica_fault_applied_index(replica, err);
    } else if (err != QH_OK) {
        log_error("node cannot start: its directory cannot be written: %s dir=%s; let this user "
                  "write it",
                  err_message(err), replica->dir);
        return err;
    }
    return QH_OK;
}

static void start_timers(struct replica *replica)
{
    (void)uv_timer_init(replica->loop, &replica->tick);
    (void)uv_idle_init(replica->loop, &replica->deliver);
    replica->tick.data = replica;
    replica->deliver.data = replica;
    tick_schedule(&replica->tick, on_tick, REPLICA_TICK_MS);
}

QH_RESULT replica_show_start(struct replica *replica)
{
    enum qh_err err = replica->isolated ? QH_OK : transport_listen(replica->transport);

    if (err == QH_OK) {
        open_counters(replica);
        replica_refusals_start(replica);
        replica->shown = true;
    }
    return err;
}

QH_RESULT replica_start(uv_loop_t *loop, const struct replica_config *config,
                        struct replica_callbacks callbacks, struct replica **ret_replica)
{
    struct replica *replica = calloc(1, sizeof *replica);
    bool counted = false;
    enum qh_err err;

    if (replica == NULL) {
        return QH_ENOMEM;
    }
    heap_install();
    replica->loop = loop;
    replica->format = config->tls.format > 0 ? config->tls.format : 1;
    replica->mac_format = config->mac_format;
    replica->callbacks = callbacks;
    replica->lock_fd = -1;
    replica->counters.fd = -1;
    err = secret_setup(); /* initializes libsodium, which then selects its fastest code */
    if (err == QH_OK) {
        err = version_check();
    }
    if (err == QH_OK) {
        err = copy_config(replica, config);
    }
    if (err == QH_OK) {
        err = open_directory(replica, &counted);
    }
    if (err == QH_OK) {
        err = open_transport(replica, config);
    }
    if (err == QH_OK) {
        replica_pins_load(replica);
        probe_open(&replica->probe, loop, replica->dir);
        err = open_raft(replica);
    }
    if (err == QH_OK) {
        replica_differ_load(replica);
        replica_lead_init(replica);
        replica->change =
            (struct reconfigure){.guard = &replica->guard, .roster = &replica->lead.roster};
        start_timers(replica);
        err = replica_log_init(replica);
    }
    if (err == QH_OK) {
        err = start_raft(replica);
    }
    if (err == QH_OK) {
        replica_compact_load(replica);
        err = counted ? replica_show_start(replica) : QH_OK;
    }
    if (err != QH_OK) {
        /* The caller ends the process, because what libraft has by now cannot be released
         * safely. */
        return err;
    }
    replica_net_sync_peers(replica);
    replica_catchup_tick(replica, uv_now(loop));
    *ret_replica = replica;
    return QH_OK;
}

void replica_stop(struct replica *replica, void (*stopped)(void *data), void *data)
{
    QH_ASSERT(!replica->stopping);
    replica->stopping = true;
    replica->lead.roster.stopping = true;
    replica->stopped = stopped;
    replica->stopped_data = data;
    replica->stop_deadline_ms =
        uv_now(replica->loop) + LEAD_HAND_OVER_MS_MAX + replica->raft.election_timeout;
}

bool replica_is_withdrawn(const struct replica *replica)
{
    return replica->guard.withdrawn || replica->spool.state != LOG_SPOOL_OPEN;
}

QH_RESULT replica_propose(struct replica *replica, struct bytes transaction,
                          const struct propose_terms *terms, propose_cb cb, void *data)
{
    if (replica->stopping) {
        return QH_ECANCELED;
    }
    if (replica_is_withdrawn(replica) || replica->guard.outlier) {
        return QH_EBUSY;
    }
    return propose_submit(replica->propose, transaction, terms, uv_now(replica->loop), cb, data);
}

void replica_abandon(struct replica *replica, propose_cb cb, bool (*which)(const void *data))
{
    if (replica->propose != NULL) {
        propose_abandon(replica->propose, cb, which);
    }
}

const struct store *replica_store(const struct replica *replica)
{
    return replica->fsm.store;
}

void replica_set_format(struct replica *replica, unsigned format)
{
    if (format <= replica->identity.format) {
        return;
    }
    replica->identity.format = format;
    require_macs(replica);
    replica_fault_store_identity(replica);
}

static void fill_view(struct replica_peer_status *peer, struct peer_view view)
{
    peer->connected = view.connected;
    peer->format = view.format;
    if (view.says != NULL) {
        peer->clock_known = !view.clock_stepped;
        peer->clock_ms = view.clock_ms;
        peer->space_few = view.says->space_few;
        peer->ended = view.says->ended;
        peer->compacted = view.says->compacted;
        peer->confirmed = view.says->confirmed;
        peer->history_damaged = view.says->history_damaged;
        peer->refuses_leader = view.says->history_damaged && !view.says->still_votes;
        peer->condition_known = view.says->condition_known;
        peer->condition = view.says->condition;
    }
}

static void fill_peer(const struct replica *replica, const struct raft_server *server,
                      struct replica_peer_status *peer)
{
    bool self = server->id == replica->raft.id;
    raft_index match = 0;
    const uint8_t *pin;
    struct report own;

    *peer = (struct replica_peer_status){.id = server->id,
                                         .voter = server->role == RAFT_VOTER,
                                         .standby = server->role == RAFT_STANDBY};
    (void)strncpy(peer->name, server->address, sizeof peer->name - 1);
    peer->unlinked = !self && !guard_needs_link(&replica->guard, server->id);
    if (replica->transport == NULL) {
        return; /* it has stopped */
    }
    (void)members_match_index(&replica->raft, server->id, &match);
    peer->match_index = match;
    pin = transport_peer_pin(replica->transport, self ? 0 : server->id);
    if (pin != NULL) {
        memcpy(peer->pin, pin, sizeof peer->pin);
    }
    if (self) {
        replica_reports_describe_self(replica, &own);
        fill_view(peer,
                  (struct peer_view){.connected = true, .format = replica->format, .says = &own});
    } else if (peer->unlinked) {
        fill_view(peer, replica_relay_view(replica, server->id));
    } else {
        fill_view(peer, replica_reports_view(replica, server->id));
        peer->past = replica_doubt_past(replica, server->id);
        peer->estranged = transport_peer_estranged(replica->transport, server->id);
        peer->round_trip_us = transport_peer_round_trip_us(replica->transport, server->id);
        (void)strncpy(peer->group, transport_peer_group(replica->transport, server->id),
                      sizeof peer->group - 1);
    }
}

/* An initializer would also clear the unused peers, which are most of the structure. */
void replica_own_status(const struct replica *replica, struct replica_status *ret_status)
{
    const struct raft *raft = &replica->raft;

    ret_status->id = raft->id;
    ret_status->generation = replica->identity.generation;
    ret_status->term = raft->current_term;
    ret_status->leading = raft->state == RAFT_LEADER;
    ret_status->ready = guard_leader_ready(&replica->guard);
    ret_status->leader = replica->guard.role.leader;
    ret_status->leader_works = replica_lead_works(replica);
    ret_status->load =
        replica->propose != NULL ? propose_load(replica->propose) : (struct propose_load){0};
    ret_status->last_index = raft_last_index((struct raft *)(uintptr_t)raft);
    ret_status->last_term = guard_log_term(raft, ret_status->last_index);
    ret_status->commit_index = raft->commit_index;
    ret_status->reapplied = replica->noted.index != 0;
    ret_status->contradicted_by = replica->guard.contradicted_by;
    ret_status->forged_by = replica->guard.refused_leader;
    ret_status->differs = replica->difference.marked;
    /* Nobody dials a removed node, so it only sees that it is refused. Before there are pins, an
     * older build of an older generation could answer that this node is removed. */
    ret_status->newer_generation =
        replica->newer_generation || (replica->transport != NULL && replica_has_pin(replica, 0) &&
                                      transport_met_other_generation(replica->transport));
    ret_status->superseded = replica->admission.superseded;
    ret_status->on_trial = replica_refusals_on_trial(replica);
    ret_status->round_trip_ms =
        replica->transport != NULL ? transport_round_trip_ms(replica->transport) : 0;
    ret_status->applied_index = raft->last_applied;
    ret_status->revision = store_revision(replica->fsm.store);
    ret_status->record_count = store_record_count(replica->fsm.store);
    ret_status->data_size = store_data_size(replica->fsm.store);
    ret_status->snapshots = replica->fsm.snapshots_taken;
    ret_status->snapshotting = replica->fsm.view != NULL;
    ret_status->disk_wait_ms = replica->disk_watch.stall_ms;
    ret_status->disk = replica->condition.disk;
    ret_status->withdrawn = replica_is_withdrawn(replica);
    memcpy(ret_status->moves, replica->lead.moves, sizeof ret_status->moves);
    ret_status->peer_count = 0;
}

void replica_status(const struct replica *replica, struct replica_status *ret_status)
{
    const struct raft *raft = &replica->raft;

    replica_own_status(replica, ret_status);
    ret_status->peer_count = raft->configuration.n < NODES_MAX ? raft->configuration.n : NODES_MAX;
    for (unsigned i = 0; i < ret_status->peer_count; i++) {
        fill_peer(replica, &raft->configuration.servers[i], &ret_status->peers[i]);
    }
}

const struct replica_peer_status *replica_status_peer(const struct replica_status *status,
                                                      uint64_t id)
{
    for (unsigned i = 0; i < status->peer_count; i++) {
        if (status->peers[i].id == id) {
            return &status->peers[i];
        }
    }
    return NULL;
}

void replica_disk(const struct replica *replica, struct replica_disk *ret_disk)
{
    *ret_disk = (struct replica_disk){
        .written_size = replica->guard.written_size,
        .snapshot_ms = replica->fsm.snapshot_took_ms,
        .proposals = replica->propose != NULL ? propose_pending(replica->propose) : 0,
        .busy_proposals = replica->propose != NULL ? propose_counters(replica->propose)->busy : 0,
        .free_size = replica->probe.result.free_size,
        .limits = replica->space.limits,
    };
    histogram_add(&replica->guard.writes, &ret_disk->writes);
}

QH_RESULT replica_set_address(struct replica *replica, const struct replica_node *node)
{
    struct replica_node *slot = NULL;

    if (!identity_name_valid(node->name)) {
        return QH_EINVAL;
    }
    for (unsigned i = 0; i < replica->node_count; i++) {
        if (strcmp(replica->nodes[i].name, node->name) == 0) {
            slot = &replica->nodes[i];
        }
    }
    if (slot == NULL) {
        if (replica->node_count == REPLICA_ADDRESSES_MAX) {
            return QH_ELIMIT;
        }
        slot = &replica->nodes[replica->node_count++];
    } else if (strcmp(node->name, replica->self.name) != 0 &&
               (strcmp(slot->host, node->host) != 0 || slot->port != node->port)) {
        log_info("the address of a node changed: node=%s old=%s:%u new=%s:%u", node->name,
                 slot->host, slot->port, node->host, node->port);
    }
    *slot = *node;
    replica->peers_index = 0; /* makes the next call tell the transport again */
    return QH_OK;
}
