/* Fills and frees disks, and does for the spool what replica_fault.c does in a node. */
#include "tests/sim/space.h"

#include "raft-glue/net/codec.h"
#include "tests/sim/node.h"
#include "tests/sim/world.h"

#define STEP_MS 100u
#define TICK_MS 20u
#define FREE_SIZE_MAX 40000u /* bytes, enough for some seconds of the workload */
#define FULL_MS_MIN 500u
#define FULL_MS_MAX 12000u
#define TRIAL_CHANCE 0.1 /* at each tick */
#define LONG_RUN_S 60u   /* In such a run, a write must fail. */

static uint64_t failure_count;

/* The disks. */

static void free_disk(struct node *nobody, void *data)
{
    struct node *node = data;

    (void)nobody;
    world_trace("n%llu: its disk has space again", node->id);
    node->disk.limited = false;
}

/* The nodes of a cluster often fill together, but their owner frees them one by one. */
static void limit_disks(void)
{
    raft_id victim = world_chance(0.5) ? 0 : world_between(1, world.scenario->nodes);
    uint64_t free_size = world_chance(0.2) ? 0 : world_between(1, FREE_SIZE_MAX);

    for (raft_id id = 1; id <= world.scenario->nodes; id++) {
        struct node *node = node_of_id(id);

        if ((victim == 0 || victim == id) && !node->disk.limited) {
            world_trace("n%llu: %llu bytes are free", id, (unsigned long long)free_size);
            node->disk.limited = true;
            node->disk.free_size = free_size;
            world_after(world_between(FULL_MS_MIN, FULL_MS_MAX), NULL, free_disk, node);
        }
    }
}

static void step(struct node *nobody, void *data)
{
    (void)data;
    if (!world.healed) {
        world_after(STEP_MS, NULL, step, NULL);
        if (world_chance(world.scenario->space * STEP_MS / 1000)) {
            limit_disks();
        }
        return;
    }
    if (failure_count == 0 && world.scenario->seconds >= LONG_RUN_S) {
        world_violation("SIMULATOR: no write has failed");
    }
    for (raft_id id = 1; id <= world.scenario->nodes; id++) {
        free_disk(nobody, node_of_id(id));
    }
}

void space_setup(void)
{
    if (world.scenario->space > 0) {
        world_after(STEP_MS, NULL, step, NULL);
    }
}

/* The process. */

static void on_failed(void *data, const char *operation, int status, const char *detail)
{
    const struct node *node = data;

    (void)detail;
    world_trace("n%llu: %s fails with %d, and is held", node->id, operation, status);
    failure_count++;
}

static void on_postponed(void *data, int status, const char *detail)
{
    const struct node *node = data;

    (void)detail;
    world_trace("n%llu: its snapshot fails with %d, and waits", node->id, status);
}

static bool may_close(void *data)
{
    const struct node *node = data;

    return node->disk.queue == NULL;
}

static int renew(void *data)
{
    (void)data;
    return 0;
}

static int read_log(void *data, struct log_spool_log *ret_log)
{
    const struct node *node = data;
    struct raft_io *io = &node->process->io;

    return io->load(io, &ret_log->term, &ret_log->vote, &ret_log->snapshot, &ret_log->start_index,
                    &ret_log->entries, &ret_log->count);
}

static void close_disk(struct raft_io *io, raft_io_close_cb cb)
{
    cb(io);
}

static int bootstrap(struct raft_io *io, const struct raft_configuration *configuration)
{
    const struct log_spool *spool = io->impl;

    return spool->inner->bootstrap(spool->inner, configuration);
}

/* This receives until the disk is started. */
static void discard(struct raft_io *io, struct raft_message *message)
{
    (void)io;
    codec_message_close(message);
}

/* A trial may also succeed on a disk that is too small for the held writes. */
static void tick(struct node *node, void *data)
{
    struct log_spool *spool = &node->process->spool;

    (void)data;
    world_after(TICK_MS, node, tick, NULL);
    log_spool_tick(spool);
    if (spool->state == LOG_SPOOL_CLOSED && (!node->disk.limited || node->disk.free_size > 0) &&
        world_chance(TRIAL_CHANCE)) {
        enum qh_err err = log_spool_reopen(spool);

        world_trace("n%llu: reopens its log: %s", node->id, err_name(err));
        if (err != QH_OK && err != QH_EIO) {
            world_violation("SPOOL: n%llu: its disk lacks what it has stored", node->id);
        }
    }
}

struct raft_io *space_attach(struct node *node)
{
    const struct log_spool_ops ops = {node, on_failed, on_postponed, may_close, renew, read_log};
    struct node_process *process = node->process;

    if (world.scenario->space <= 0) {
        return &process->io;
    }
    process->io.close = close_disk;
    process->recv = discard;
    log_spool_init(&process->spool, &process->io, ops,
                   !node->disk.limited || node->disk.free_size > 0);
    process->spool.io.bootstrap = bootstrap;
    world_after(TICK_MS, node, tick, NULL);
    return &process->spool.io;
}

bool space_has_fault(const struct node *node)
{
    return node->process->spool.state != LOG_SPOOL_OPEN;
}

bool space_may_snapshot(void *data)
{
    return !space_has_fault(data);
}
