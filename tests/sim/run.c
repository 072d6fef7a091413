/* Runs the event loop and gives the verdict at the end. */
#include "tests/sim/run.h"

#include <setjmp.h>
#include <stdio.h>
#include <unistd.h>

#include "tests/sim/away.h"
#include "tests/sim/check.h"
#include "tests/sim/client.h"
#include "tests/sim/drains.h"
#include "tests/sim/faults.h"
#include "tests/sim/net.h"
#include "tests/sim/node.h"
#include "tests/sim/paths.h"
#include "tests/sim/process.h"
#include "tests/sim/restored.h"
#include "tests/sim/roles.h"
#include "tests/sim/majority.h"
#include "tests/sim/space.h"
#include "tests/sim/stall.h"
#include "tests/sim/steer.h"

static void run_event(const struct world_event *event)
{
    struct node *node = event->node != NULL ? event->node : net_receiver(event);

    if (node != NULL && node_is_frozen(node)) {
        world_postpone(event, node->thaw_ms);
        return;
    }
    node_enter(event->node);
    event->run(event->node, event->data);
    /* An event without a node may have called node_enter(). */
    node = world.current;
    if (node != NULL && node->state == NODE_UP) {
        majority_check_node(node);
        restored_check_node(node);
        if (check_node(node)) {
            faults_new_leader(node);
        }
        process_settle(node);
    }
    node_enter(NULL);
}

/* Control returns to the setjmp() whenever a process dies in the middle of a call. */
static void run_events(void)
{
    struct world_event event;

    if (setjmp(world.escape) != 0) {
        struct node *node = world.current;

        node_enter(NULL);
        process_bury(node, world.death_why, world.death_fatal);
    }
    while (world_next_event(&event)) {
        run_event(&event);
    }
}

static void finish(struct node *node, void *data)
{
    (void)node;
    (void)data;
    if (check_leader_moves()) {
        world_after(CHECK_MOVE_MS, NULL, finish, NULL);
        return;
    }
    restored_end();
    check_end();
    steer_end();
    client_end();
    world.result->virtual_ms = world.now_ms;
    world_trace("ok");
    (void)fflush(stdout);
    _exit(WORLD_EXIT_OK);
}

_Noreturn void run_start(const struct scenario *scenario, uint64_t seed, unsigned rules, bool trace,
                         struct world_result *result)
{
    world_setup(scenario, seed, rules, trace, result);
    net_setup();
    process_setup();
    client_setup();
    faults_setup();
    stall_setup();
    space_setup();
    paths_setup();
    away_setup();
    roles_setup();
    steer_setup();
    drains_setup();
    check_setup();
    world_after(1000ull * (scenario->seconds + scenario->heal_seconds), NULL, finish, NULL);
    run_events();
    world_violation("SIMULATOR: no events are left");
}
