/* Wires, starts and kills the simulated processes. */
#include "tests/sim/process.h"

#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/log.h"
#include "raft-glue/entry/mac.h"
#include "tests/sim/check.h"
#include "tests/sim/client.h"
#include "tests/sim/disk.h"
#include "tests/sim/entry_mac.h"
#include "tests/sim/leadership.h"
#include "tests/sim/net.h"
#include "tests/sim/node.h"
#include "tests/sim/note.h"
#include "tests/sim/olddisk.h"
#include "tests/sim/restored.h"
#include "tests/sim/space.h"
#include "tests/sim/world.h"

#define PROPOSE_TICK_MS 20u
#define FATAL_RESTART_MS 300u
/* libraft asks for a snapshot early, because the FSM makes the decision. */
#define SNAPSHOT_THRESHOLD 64u

/* The parts of raft_io that are neither disk nor network. */

static void run_tick(struct node *node, void *data)
{
    (void)data;
    world_after(node->process->tick_ms, node, run_tick, NULL);
    node->process->tick(&node->process->io);
}

static int io_start(struct raft_io *io, unsigned msecs, raft_io_tick_cb tick, raft_io_recv_cb recv)
{
    struct node *node = io->impl;

    if (node->process->tick == NULL) { /* A spool starts its disk again after a fault. */
        world_after(world_between(1, msecs), node, run_tick, NULL);
    }
    node->process->tick = tick;
    node->process->recv = recv;
    node->process->tick_ms = msecs;
    return 0;
}

static int io_init(struct raft_io *io, raft_id id, const char *address)
{
    (void)io;
    (void)id;
    (void)address;
    return 0;
}

static void io_close(struct raft_io *io, raft_io_close_cb cb)
{
    (void)io;
    (void)cb;
    world_violation("SIMULATOR: raft_close() is never used");
}

static raft_time io_time(struct raft_io *io)
{
    (void)io;
    return world.now_ms;
}

static int io_random(struct raft_io *io, int min, int max)
{
    (void)io;
    return (int)world_between((uint64_t)min, (uint64_t)max - 1);
}

/* The work runs as late as possible, when the store may have changed again. */
static void finish_work(struct node *node, void *data)
{
    struct raft_io_async_work *req = data;

    (void)node;
    req->cb(req, req->work(req));
}

static int io_async_work(struct raft_io *io, struct raft_io_async_work *req,
                         raft_io_async_work_cb cb)
{
    req->cb = cb;
    world_after(world_between(1, 30), io->impl, finish_work, req);
    return 0;
}

static void attach_io(struct node *node)
{
    node->process->io = (struct raft_io){
        .version = 2,
        .impl = node,
        .init = io_init,
        .close = io_close,
        .start = io_start,
        .time = io_time,
        .random = io_random,
        .async_work = io_async_work,
    };
    disk_attach(node);
    net_attach(node);
}

/* The guard's callbacks. */

static void guard_is_fatal(void *data, const char *why)
{
    struct node *node = data;

    QH_ASSERT(world.current == node);
    if (world.scenario->space > 0 && world.rules == GUARD_RULES_ALL) {
        world_violation("SPOOL: n%llu ends: %s", node->id, why);
    }
    world_kill_current(why, true);
}

static void tell_role(struct node *node)
{
    struct node_process *process = node->process;
    raft_id leader = 0;
    const char *address;

    raft_leader(&process->raft, &leader, &address);
    propose_role_changed(
        process->propose,
        (struct propose_role){
            .leader_ready = node_leader_ready(node) && guard_may_append(&process->guard),
            .leader = leader == node->id ? 0 : leader,
            .term = process->raft.current_term,
        },
        world.now_ms);
}

static void guard_has_changed(void *data)
{
    struct node *node = data;

    if (node->process->started) {
        tell_role(node);
    }
}

static void guard_has_written(void *data)
{
    struct node *node = data;

    if (guard_has_uncovered_change(&node->process->guard)) {
        propose_digest(node->process->propose);
    }
    propose_written(node->process->propose);
}

/* The callbacks of propose. */

struct apply_request {
    struct raft_apply raft;
    struct node *node;
    bool done;
};

static void apply_done(struct raft_apply *raft, int status, void *result)
{
    struct apply_request *request = (struct apply_request *)raft;

    (void)status;
    (void)result;
    if (request->done) {
        world_violation("CALLBACK: n%llu: raft_apply's came twice", request->node->id);
    }
    request->done = true;
    request->node->process->applies--;
    propose_entry_done(request->node->process->propose);
}

static enum qh_err ops_append(void *data, void *entry, size_t size)
{
    struct node *node = data;
    struct apply_request *request;
    struct raft_buffer buffer = {.base = entry, .len = size};
    int rv;

    if (!node_leader_ready(node) || !guard_may_append(&node->process->guard)) {
        return QH_ENOTLEADER;
    }
    buffer.len = guard_prove(&node->process->guard, entry, size);
    request = raft_calloc(1, sizeof *request);
    request->node = node;
    node->process->applies++;
    rv = raft_apply(&node->process->raft, &request->raft, &buffer, 1, apply_done);
    if (rv != 0) {
        node->process->applies--;
        raft_free(request);
        return rv == RAFT_NOTLEADER ? QH_ENOTLEADER : QH_EBUSY;
    }
    return QH_OK;
}

static void *ops_alloc(void *data, size_t size)
{
    (void)data;
    return raft_malloc(size + ENTRY_MAC_SIZE);
}

static void ops_release(void *data, void *entry)
{
    (void)data;
    raft_free(entry);
}

static enum qh_err ops_forward(void *data, uint64_t leader, struct bytes transaction)
{
    return net_send_forward(data, leader, transaction) ? QH_OK : QH_ECONN;
}

static void ops_reject(void *data, uint64_t peer, const uint8_t id[ONCE_ID_SIZE])
{
    net_send_reject(data, peer, id);
}

static const struct store *ops_store(void *data)
{
    const struct node *node = data;

    return node->process->fsm.store;
}

static void ops_tell(void *data, uint64_t peer)
{
    struct node *node = data;

    guard_tell_commit(&node->process->guard, peer);
}

static void deliver(struct node *node, void *data)
{
    (void)data;
    node->process->deliver_due = false;
    guard_tell_commit(&node->process->guard, 0);
    propose_deliver(node->process->propose);
}

static void ops_wake(void *data)
{
    struct node *node = data;

    if (!node->process->deliver_due) {
        node->process->deliver_due = true;
        world_after(0, node, deliver, NULL);
    }
}

static void tick_propose(struct node *node, void *data)
{
    (void)data;
    world_after(PROPOSE_TICK_MS, node, tick_propose, NULL);
    propose_tick(node->process->propose, world.now_ms);
    guard_tell_commit(&node->process->guard, 0);
    net_sync_links(node);
}

/* The FSM's callbacks. */

static void fsm_has_applied(void *data, struct bytes transaction, const struct store_answer *answer)
{
    struct node *node = data;

    entry_mac_applied(node);
    if (check_applied(node, transaction, answer) && !entry_mac_is_digest(transaction)) {
        client_applied(transaction, answer);
    }
    propose_applied(node->process->propose, transaction, answer);
}

static void fsm_has_restored(void *data)
{
    struct node *node = data;

    check_restored(node);
    entry_mac_restored(node);
    propose_restored(node->process->propose);
}

/* Start. */

static void bootstrap(struct node *node)
{
    const struct scenario *scenario = world.scenario;
    unsigned members = scenario->members == 0 ? scenario->nodes : scenario->members;
    struct raft_configuration configuration;
    int rv;

    if (node->disk.member || node->id > members) {
        return;
    }
    raft_configuration_init(&configuration);
    for (raft_id id = 1; id <= members; id++) {
        rv = raft_configuration_add(&configuration, id, node_name(id),
                                    node_began_as_standby(id) ? RAFT_STANDBY : RAFT_VOTER);
        QH_ASSERT(rv == 0);
    }
    rv = raft_bootstrap(&node->process->raft, &configuration);
    QH_ASSERT(rv == 0);
    raft_configuration_close(&configuration);
}

static void configure(struct node *node)
{
    const struct scenario *scenario = world.scenario;
    struct raft *raft = &node->process->raft;
    struct fsm *fsm = &node->process->fsm;
    unsigned entries = FSM_SNAPSHOT_ENTRIES_MIN;

    if (scenario->entries_min != 0) {
        entries = scenario->entries_min;
        fsm->entries_min = entries;
        fsm->entries_max = entries;
        fsm->bytes_min = 0;
    }
    raft_set_election_timeout(raft, scenario->election_ms);
    raft_set_heartbeat_timeout(raft, scenario->heartbeat_ms);
    raft_set_pre_vote(raft, true);
    raft_set_snapshot_threshold(raft, entries < SNAPSHOT_THRESHOLD ? entries : SNAPSHOT_THRESHOLD);
    raft_set_snapshot_trailing(raft, 2 * entries);
    raft_set_install_snapshot_timeout(raft, 3000);
    raft_set_max_catch_up_round_duration(raft, 5000);
}

static void wire(struct node *node)
{
    struct node_process *process = node->process;
    struct propose_ops ops = {
        .data = node,
        .append = ops_append,
        .alloc = ops_alloc,
        .release = ops_release,
        .forward = ops_forward,
        .reject = ops_reject,
        .may_propose = entry_mac_may_propose,
        .store_digest = entry_mac_digest,
        .store = ops_store,
        .tell = ops_tell,
        .wake = ops_wake,
        .reads_offers = client_reads_offers,
    };
    enum qh_err err;

    attach_io(node);
    guard_init(&process->guard, space_attach(node), &process->raft, world.rules,
               (struct guard_callbacks){
                   .data = node,
                   .fatal = guard_is_fatal,
                   .changed = guard_has_changed,
                   .written = guard_has_written,
                   .voted = olddisk_voted,
                   .applied = note_write,
                   .is_keyless = entry_mac_is_keyless,
                   .digested = entry_mac_digested,
                   .reads_parts = net_reads_parts,
                   .send_part = net_send_part,
                   .assembled = net_assembled,
               });
    err = fsm_init(&process->fsm, &process->raft, &process->guard, !world.scenario->sync_snapshots,
                   (struct fsm_callbacks){
                       .data = node,
                       .applied = fsm_has_applied,
                       .restored = fsm_has_restored,
                       .may_snapshot = space_may_snapshot,
                   });
    QH_ASSERT(err == QH_OK);
    entry_mac_attach(node);
    restored_attach(node);
    err = propose_new(ops, world.scenario->election_ms, &process->propose);
    QH_ASSERT(err == QH_OK);
    leadership_attach(node);
}

static void start(struct node *nobody, void *data)
{
    struct node *node = data;
    int rv;

    (void)nobody;
    if (node->state != NODE_DOWN) {
        return;
    }
    if (node->disk.full) {
        world_after(FATAL_RESTART_MS, NULL, start, node);
        return;
    }
    if (olddisk_is_old(node)) {
        process_kill(node);
        return;
    }
    node->state = NODE_UP;
    node->process = world_alloc(sizeof *node->process);
    node_enter(node);
    wire(node);
    rv = raft_init(&node->process->raft, &node->process->guard.io, &node->process->fsm.raft_fsm,
                   node->id, node_name(node->id));
    QH_ASSERT(rv == 0);
    configure(node);
    bootstrap(node);
    rv = raft_start(&node->process->raft);
    if (rv != 0) {
        world_violation("START: n%llu: raft_start gives %d (%s)", node->id, rv, raft_strerror(rv));
    }
    note_apply(node);
    node->process->started = true;
    world_trace("n%llu: starts: term %llu, log %llu..%llu, snapshot %llu", node->id,
                node->disk.term, node->disk.first, disk_last_index(&node->disk),
                node->disk.snapshot == NULL ? 0 : node->disk.snapshot->index);
    tell_role(node);
    world_after(world_between(1, PROPOSE_TICK_MS), node, tick_propose, NULL);
    if (world.started != NULL) {
        world.started(node);
    }
    net_process_started(node);
}

void process_setup(void)
{
    arena_install();
    log_set_level(LOG_LEVEL_ERROR);
    entry_mac_setup();
    for (raft_id id = 1; id <= world.scenario->nodes; id++) {
        struct node *node = node_of_id(id);

        node->id = id;
        node->life = 1;
        node->disk.first = 1;
        world_after(0, NULL, start, node);
    }
}

/* Death. */

static void end_process(struct node *node, const char *why)
{
    const struct node_process *process = node->process;

    world_trace("n%llu: DIES (%s): state %d, term %llu, stored %llu, commit %llu, applied %llu",
                node->id, why, process->raft.state, process->raft.current_term,
                process->raft.last_stored, process->raft.commit_index, process->raft.last_applied);
    world.result->crashes++;
    check_ended(node);
    disk_crash(node);
    note_crash(node);
    node->life++;
    node->thaw_ms = 0;
    node->state = NODE_DOWN;
    client_node_died(node);
    net_process_died(node);
}

void process_bury(struct node *node, const char *why, bool fatal)
{
    world.result->fatals += fatal;
    end_process(node, why);
    /* The process's own allocations are leaked, because it may have died while it changed its
     * lists. The arena tracks libraft's memory. */
    arena_free_all(&node->process->arena);
    node->process = NULL;
    world_after(FATAL_RESTART_MS, NULL, start, node);
}

static void tear_down(struct node *node, const char *why)
{
    end_process(node, why);
    propose_free(node->process->propose);
    fsm_close(&node->process->fsm);
    arena_free_all(&node->process->arena);
    free(node->process);
    node->process = NULL;
}

void process_crash(struct node *node, const char *why, uint64_t down_ms)
{
    QH_ASSERT(world.current == NULL);
    tear_down(node, why);
    world_after(down_ms, NULL, start, node);
}

void process_kill(struct node *node)
{
    if (node->state == NODE_UP) {
        tear_down(node, "for ever");
    }
    node->state = NODE_DEAD;
}

void process_restart_now(struct node *node)
{
    if (node->state == NODE_DOWN) {
        world_after(1, NULL, start, node);
    }
}

void process_settle(struct node *node)
{
    const struct node_process *process = node->process;

    if (process->started && process->raft.state == RAFT_UNAVAILABLE) {
        node_enter(NULL);
        world.result->fatals++;
        process_crash(node, "libraft is unavailable", FATAL_RESTART_MS);
        return;
    }
    /* Without the guard, no callback reports a change of role. */
    if (process->started && world.rules == 0) {
        tell_role(node);
    }
}
