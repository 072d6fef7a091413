/* Stalls disks, and checks that changes continue. */
#include "tests/sim/stall.h"

#include "tests/sim/disk.h"
#include "tests/sim/node.h"
#include "tests/sim/space.h"
#include "tests/sim/world.h"

#define STEP_MS 100u
#define FIRST_MS 10000u /* after the first election */
#define LENGTH_MS_MIN 1500u
#define LENGTH_MS_MAX 15000u
#define SLOW_MS_MIN 1200u /* for each write of a disk that is slow */
#define SLOW_MS_MAX 5000u
#define APART_MS 4000u /* between two single faults, so that the node has returned */
/* These values match replica_disk.c. */
#define PROBE_MS 1000u
#define PROBE_STALLED_MS 250u

static uint64_t acked_ms;
static uint64_t last_end_ms; /* of all stalls */

/* The process. */

static void end_probe(struct node *node, void *data)
{
    (void)data;
    node->process->probing = false;
}

static void probe(struct node *node)
{
    struct node_process *process = node->process;
    unsigned interval_ms = process->disk_watch.stall_ms != 0 ? PROBE_STALLED_MS : PROBE_MS;

    if (!process->probing && world.now_ms >= process->probed_ms + interval_ms) {
        process->probing = true;
        process->probed_ms = world.now_ms;
        world_after(1 + disk_stall_ms(node), node, end_probe, NULL);
    }
}

void stall_watch(struct node *node)
{
    struct node_process *process = node->process;
    const struct disk_watch_writes writes = {.oldest[DISK_WATCH_PROBE] =
                                                 process->probing ? process->probed_ms : 0,
                                             .failed = space_has_fault(node)};

    if (world.disks_unwatched) {
        return;
    }
    disk_watch_tick(&process->disk_watch, &writes, world.now_ms);
    if (process->disk_watch.stall_ms == 0 && !writes.failed) {
        process->stalled_since_ms = 0;
    } else if (process->stalled_since_ms == 0) {
        world_trace("n%llu: finds its disk stalled", node->id);
        process->stalled_since_ms = world.now_ms;
    }
    probe(node);
}

/* The faults. */

static struct node *choose_victim(void)
{
    struct node *victim = node_of_id(world_between(1, world.scenario->nodes));
    bool leader = world.scenario->stalls == SCENARIO_STALLS_LEADER || world_chance(0.5);

    for (raft_id id = 1; id <= world.scenario->nodes && leader; id++) {
        victim = node_leads(node_of_id(id)) ? node_of_id(id) : victim;
    }
    return victim;
}

static void begin_stall(void)
{
    const struct node *victim = choose_victim();
    uint64_t heal_ms = 1000ull * world.scenario->seconds;
    uint64_t end_ms = world.now_ms + world_between(LENGTH_MS_MIN, LENGTH_MS_MAX);
    uint64_t write_ms = world_chance(0.5) ? UINT64_MAX : world_between(SLOW_MS_MIN, SLOW_MS_MAX);

    end_ms = end_ms < heal_ms ? end_ms : heal_ms;
    last_end_ms = end_ms > last_end_ms ? end_ms : last_end_ms;
    for (raft_id id = 1; id <= world.scenario->nodes; id++) {
        struct node *node = node_of_id(id);

        if (node == victim || world.scenario->stalls == SCENARIO_STALLS_ALL) {
            world_trace("n%llu: its disk %s until %llu", id,
                        write_ms == UINT64_MAX ? "hangs" : "is slow", (unsigned long long)end_ms);
            node->disk.stall_end_ms = end_ms;
            node->disk.stall_write_ms = write_ms;
        }
    }
}

/* The checks. */

void stall_acked(void)
{
    acked_ms = world.now_ms;
}

/* With a single fault the others can always do better, so a stalled node must not block and must
 * not be elected. */
static void check_single_fault(unsigned pause_max_ms)
{
    if (world.now_ms > acked_ms + pause_max_ms) {
        world_violation("PAUSE: no change was acknowledged for %u ms", pause_max_ms);
    }
    for (raft_id id = 1; id <= world.scenario->nodes; id++) {
        const struct node *node = node_of_id(id);

        if (node_is_frozen(node)) {
            world_violation("STALL: n%llu blocks on its disk", id);
        }
        if (node_leads(node) && node->process->stalled_since_ms != 0 &&
            world.now_ms > node->process->stalled_since_ms + pause_max_ms) {
            world_violation("STALL: n%llu still leads", id);
        }
    }
}

static void step(struct node *nobody, void *data)
{
    const struct scenario *scenario = world.scenario;

    (void)nobody;
    (void)data;
    if (world.healed) {
        return;
    }
    world_after(STEP_MS, NULL, step, NULL);
    if (scenario->pause_max_ms != 0 && world.rules == GUARD_RULES_ALL) {
        check_single_fault(scenario->pause_max_ms);
    }
    if ((scenario->stalls == SCENARIO_STALLS_ANY || world.now_ms > last_end_ms + APART_MS) &&
        world_chance(scenario->stall * STEP_MS / 1000)) {
        begin_stall();
    }
}

void stall_setup(void)
{
    if (world.scenario->stall > 0) {
        world_after(FIRST_MS, NULL, step, NULL);
    }
}
