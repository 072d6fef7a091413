/* Restores machines, and keeps what the identity file has about doubts. */
#include "tests/sim/restored.h"

#include "tests/sim/check.h"
#include "tests/sim/net.h"
#include "tests/sim/node.h"
#include "tests/sim/olddisk.h"
#include "tests/sim/world.h"

static struct {
    bool forgetful; /* It was restored, and has no mark yet. */
    bool doubtful;  /* It was restored, or is marked. */
    unsigned life;  /* the first one after its last restore; 0: none */
} servers[SCENARIO_NODES_MAX + 1];

/* A suspicion has outlasted its cause, in a backup or at a peer that has missed its end. It counts
 * against a sound server, so more servers than the restored ones may be doubtful. */
static bool old_suspicion;

/* The guard's callbacks. */

static bool reads(void *data, raft_id server)
{
    (void)data;
    (void)server;
    return world.scenario->restores > 0;
}

static void send_frame(void *data, raft_id server, struct doubt_frame *frame)
{
    uint8_t body[DOUBT_FRAME_SIZE_MAX];

    node_maybe_die(data);
    net_send_doubt(data, server, (struct bytes){body, doubt_frame_encode(frame, body)});
}

static void suspected(void *data, raft_id server)
{
    struct node *node = data;

    world_trace("n%llu: suspects n%llu by its greeting", node->id, server);
    if (node->process->met_lives[server] >= servers[server].life && !servers[server].forgetful) {
        world_violation("DOUBT: n%llu suspects n%llu, which has forgotten nothing", node->id,
                        server);
    }
    node->disk.suspects[server] = true;
}

static void readmitted(void *data, raft_id server, uint64_t start_count)
{
    struct node *node = data;

    (void)start_count;
    world_trace("n%llu: readmits n%llu", node->id, server);
    node->disk.suspects[server] = false;
}

static bool mark(void *data, enum disk_doubt doubt, uint64_t known_count)
{
    struct node *node = data;

    (void)known_count;
    old_suspicion = old_suspicion || !servers[node->id].doubtful;
    servers[node->id].doubtful = true;
    if (world_chance(0.2)) { /* The disk refuses the write for now. */
        return false;
    }
    world_trace("n%llu: is marked as doubtful", node->id);
    node->disk.doubt = doubt;
    servers[node->id].forgetful = false;
    return true;
}

static void unmark(void *data)
{
    struct node *node = data;

    world_trace("n%llu: ends its doubt in term %llu, applied %llu", node->id,
                node->process->raft.current_term, node->process->raft.last_applied);
    node->disk.doubt = DISK_DOUBT_NONE;
    servers[node->id].forgetful = servers[node->id].doubtful = false;
    world.result->healings++;
}

static void fence(void *data, raft_id server)
{
    const struct node *node = data;

    world_trace("n%llu: fences n%llu off", node->id, server);
    net_reset(server, node->id);
}

/* A liar's messages say nothing about its disk, and olddisk.c turns disks back without a doubt. */
void restored_attach(struct node *node)
{
    const struct doubt_ops ops = {.data = node,
                                  .reads = reads,
                                  .send = send_frame,
                                  .suspected = suspected,
                                  .readmitted = readmitted,
                                  .mark = mark,
                                  .unmark = unmark,
                                  .fence = fence};

    world.meet = restored_meet;
    if (world.rules == GUARD_RULES_ALL && !world.scenario->lies && world.scenario->old_disk == 0) {
        guard_init_doubt(&node->process->guard, ops, node->disk.doubt);
    }
}

/* Connections. */

bool restored_meet(struct node *to, raft_id from, unsigned life, const struct doubt_frame *greeting)
{
    struct node_process *process = to->process;

    if (life <= process->met_lives[from]) {
        return life == process->met_lives[from] || world.scenario->restores == 0;
    }
    guard_receive_doubt(&process->guard, from, greeting, world.now_ms);
    process->met_lives[from] = life;
    if (to->disk.suspects[from] || (servers[from].forgetful && life >= servers[from].life)) {
        to->disk.suspects[from] = true;
        guard_suspect(&process->guard, from, DISK_DOUBT_STARTS);
    }
    return true;
}

/* The fault. */

static unsigned count_doubtful(void)
{
    unsigned count = 0;

    for (raft_id id = 1; id <= world.scenario->nodes; id++) {
        count += servers[id].doubtful;
    }
    return count;
}

/* Returns true if the servers that are still doubtful may stop the cluster. */
static bool may_refuse(void)
{
    return (world.scenario->may_refuse || old_suspicion) && count_doubtful() > 0;
}

/* One voter of a pair is enough, and otherwise a majority of the fewest voters must remain. */
static bool may_strike(void)
{
    const struct scenario *scenario = world.scenario;
    unsigned voters = scenario->change > 0 ? 2 : scenario->nodes - scenario->standbys;
    unsigned count = count_doubtful() + 1;

    return count == 1 || 2 * count < voters;
}

static struct node *choose_victim(void)
{
    struct node *leader = check_find_leader();

    return leader != NULL && world_chance(0.3)
               ? leader
               : node_of_id(world_between(1, world.scenario->nodes));
}

struct node *restored_victim(void)
{
    struct node *node = choose_victim();

    if (node->state != NODE_UP || !node->process->started || !olddisk_has_copy(node)) {
        return NULL;
    }
    return servers[node->id].doubtful || may_strike() ? node : NULL;
}

void restored_replace(struct node *node)
{
    olddisk_replace(node);
    world.may_refuse = may_refuse;
    node->counters = (struct counters){0};
    servers[node->id].forgetful = servers[node->id].doubtful = true;
    servers[node->id].life = node->life;
    for (raft_id id = 1; id <= world.scenario->nodes; id++) {
        /* Restores are so frequent here that far too many backups have a suspicion. */
        node->disk.suspects[id] = node->disk.suspects[id] && world_chance(0.1);
        old_suspicion = old_suspicion || node->disk.suspects[id];
    }
}

/* The checks. */

void restored_check_node(const struct node *node)
{
    if (node->disk.doubt != DISK_DOUBT_NONE && node_leads(node) &&
        !node->process->guard.restart_wanted) {
        world_violation("DOUBT: n%llu leads, and is doubtful", node->id);
    }
}

void restored_end(void)
{
    for (raft_id id = 1; id <= world.scenario->nodes; id++) {
        const struct node *node = node_of_id(id);

        if (node->state == NODE_UP && node->process->guard.contradicted_by != 0 &&
            world.scenario->restores > 0) {
            world_violation("DOUBT: n%llu has committed entries that a leader lacks", id);
        }
        if (node->state == NODE_UP && check_is_member(id) &&
            guard_is_doubtful(&node->process->guard, id)) {
            world_stuck("DOUBT: n%llu is still doubtful", id);
        }
    }
}
