/* Impairs links in episodes, and checks that changes continue. */
#include "tests/sim/paths.h"

#include "tests/sim/net.h"
#include "tests/sim/node.h"
#include "tests/sim/world.h"

#define STEP_MS 100u
#define FIRST_MS 5000u /* after the first election */
#define EPISODE_MS 30000u
#define CALM_MS 15000u /* between two episodes; this time is checked too */
#define NARROW_SIZE 1400u
#define FLAP_MS_MIN 100u
#define FLAP_MS_MAX 4000u

#define BIT(id) (1u << (id)) /* for a set of servers */

static unsigned impaired[SCENARIO_NODES_MAX + 1]; /* the receivers of each sender */
static bool flapping, down;
static uint64_t end_ms, flap_ms;
static unsigned working;      /* the servers that belong to a majority with sound links */
static uint64_t committed_ms; /* when a change last committed, or was not expected to */

/* The faults. */

static void apply(void)
{
    for (raft_id from = 1; from <= world.scenario->nodes; from++) {
        for (raft_id to = 1; to <= world.scenario->nodes; to++) {
            bool hit = (impaired[from] & BIT(to)) != 0;

            net_narrow(from, to, hit && !flapping ? NARROW_SIZE : 0);
            net_block(from, to, hit && flapping && down);
        }
    }
}

/* Returns one or two servers, mostly with the leader. */
static unsigned choose_site(void)
{
    unsigned site = BIT(world_between(1, world.scenario->nodes));

    for (raft_id id = 1; id <= world.scenario->nodes; id++) {
        site = node_leads(node_of_id(id)) && world_chance(0.8) ? BIT(id) : site;
    }
    return site | (world_chance(0.4) ? BIT(world_between(1, world.scenario->nodes)) : 0);
}

/* All or some links of a site are impaired, in one direction or in both. */
static void begin_episode(void)
{
    unsigned site = choose_site();
    uint64_t directions = world_between(1, 3);
    double share = world_chance(0.7) ? 1 : 0.6;

    for (raft_id in = 1; in <= world.scenario->nodes; in++) {
        for (raft_id out = 1; out <= world.scenario->nodes; out++) {
            if ((site & BIT(in)) != 0 && (site & BIT(out)) == 0 && world_chance(share)) {
                impaired[in] |= (directions & 1) != 0 ? BIT(out) : 0;
                impaired[out] |= (directions & 2) != 0 ? BIT(in) : 0;
            }
        }
    }
    flapping = world_chance(0.5);
    end_ms = world.now_ms + EPISODE_MS;
    world_trace("the links of the servers %#x %s, in the directions %u", site,
                flapping ? "flap" : "are narrow", (unsigned)directions);
}

/* The check. */

static unsigned find_working(void)
{
    unsigned count = world.scenario->nodes, found = 0;

    for (unsigned set = BIT(1); set < BIT(count + 1); set += BIT(1)) {
        bool sound = (unsigned)__builtin_popcount(set) > count / 2;

        for (raft_id id = 1; id <= count; id++) {
            sound = sound && ((set & BIT(id)) == 0 || (impaired[id] & set) == 0);
        }
        found |= sound ? set : 0;
    }
    return found;
}

/* A leader may also stay if it has sound links to a majority whose members have none to each other.
 */
void paths_committed(raft_id id)
{
    unsigned linked = 0;

    for (raft_id peer = 1; peer <= world.scenario->nodes; peer++) {
        linked += (impaired[id] & BIT(peer)) == 0 && (impaired[peer] & BIT(id)) == 0;
    }
    if (linked > world.scenario->nodes / 2) {
        committed_ms = world.now_ms;
    }
}

static void step(struct node *nobody, void *data)
{
    (void)nobody;
    (void)data;
    if (world.healed) {
        return;
    }
    world_after(STEP_MS, NULL, step, NULL);
    if (working == 0) {
        committed_ms = world.now_ms;
    } else if (world.now_ms > committed_ms + world.scenario->paths_pause_max_ms) {
        world_violation(
            "PAUSE: the servers %#x can exchange entries, and have made no change for %u ms",
            working, world.scenario->paths_pause_max_ms);
    }
    for (raft_id id = 1; id <= world.scenario->nodes && world.now_ms >= end_ms; id++) {
        impaired[id] = 0;
    }
    if (end_ms == 0 || world.now_ms >= end_ms + CALM_MS) {
        begin_episode();
    }
    if (world.now_ms >= flap_ms) {
        down = !down;
        flap_ms = world.now_ms + world_between(FLAP_MS_MIN, FLAP_MS_MAX);
    }
    apply();
    working = find_working();
}

void paths_setup(void)
{
    if (world.scenario->paths_pause_max_ms != 0) {
        world_after(FIRST_MS, NULL, step, NULL);
    }
}
