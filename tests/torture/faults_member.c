/* These cases of qh-faults test membership and recovery with real processes. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "tests/torture/faults.h"
#include "tests/lib/driver.h"

#define VALUE_SIZE 600u
#define OUTPUT_SIZE 4096u

static struct cluster_node *node_of(struct scenario *scenario, unsigned index)
{
    return &scenario->cluster.nodes[index];
}

static bool has_members(struct scenario *scenario, unsigned members)
{
    return scenario_expect(
        scenario, cluster_wait(&scenario->cluster, cluster_has_members, &members, FAULTS_WAIT_MS),
        "the nodes do not come to know of %u voters", members);
}

static void case_grow(struct scenario *scenario)
{
    if (!scenario_make(scenario, 3, 1, VALUE_SIZE)) {
        return;
    }
    if (!scenario_start(scenario) || !scenario_add(scenario, node_of(scenario, 1)) ||
        !scenario_add(scenario, node_of(scenario, 2)) || !has_members(scenario, 3) ||
        !scenario_goes_on(scenario)) {
        return;
    }
    (void)scenario_finish(scenario);
}

static void case_remove(struct scenario *scenario)
{
    struct cluster_node *gone;

    if (!scenario_begin(scenario, 3, VALUE_SIZE)) {
        return;
    }
    gone = node_of(scenario, 2);
    if (!scenario_remove(scenario, gone->id)) {
        return;
    }
    cluster_kill(gone);
    if (has_members(scenario, 2) && scenario_goes_on(scenario)) {
        (void)scenario_finish(scenario);
    }
}

/* A node that has lost its leadership meanwhile is asked again. */
static bool refuses_to_remove_itself(struct scenario *scenario, struct cluster_node *node)
{
    char *request = driver_format("remove %" PRIu64, node->id);
    char answer[CLUSTER_LINE_SIZE_MAX] = "no answer";
    uint64_t end_ms = clock_monotonic_ms() + FAULTS_WAIT_MS;
    bool answered;

    do {
        answered = scenario_transfer(scenario, node) &&
                   cluster_ask(node, request, request, FAULTS_WAIT_MS, answer);
    } while (answered && strcmp(answer, "QH_ENOTLEADER") == 0 && clock_monotonic_ms() < end_ms);
    free(request);
    return scenario_expect(scenario, strcmp(answer, "QH_EREFUSED") == 0,
                           "the leader does not refuse to remove itself: %s", answer);
}

/* A leader refuses to remove itself. It can be removed after it has handed over its leadership. */
static void case_remove_leader(struct scenario *scenario)
{
    struct cluster_node *leader = node_of(scenario, 0);

    if (!scenario_begin(scenario, 3, VALUE_SIZE) || !refuses_to_remove_itself(scenario, leader) ||
        !scenario_goes_on(scenario) || !scenario_remove(scenario, leader->id)) {
        return;
    }
    cluster_kill(leader);
    if (has_members(scenario, 2) && scenario_goes_on(scenario)) {
        (void)scenario_finish(scenario);
    }
}

static void case_rejoin(struct scenario *scenario)
{
    struct cluster_node *lost;
    uint64_t old_id;

    if (!scenario_begin(scenario, 3, VALUE_SIZE)) {
        return;
    }
    lost = node_of(scenario, 2);
    old_id = lost->id;
    cluster_kill(lost);
    if (!scenario_goes_on(scenario) || !scenario_remove(scenario, old_id) ||
        !scenario_recreate(scenario, lost) ||
        !scenario_expect(scenario, lost->id != old_id, "the new directory has the old id")) {
        return;
    }
    cluster_start(lost);
    if (scenario_add(scenario, lost) && has_members(scenario, 3) && scenario_goes_on(scenario)) {
        (void)scenario_finish(scenario);
    }
}

static void case_transfer(struct scenario *scenario)
{
    if (!scenario_begin(scenario, 3, VALUE_SIZE)) {
        return;
    }
    for (unsigned i = 0; i < 6; i++) {
        if (!scenario_transfer(scenario, node_of(scenario, i % 3)) || !scenario_goes_on(scenario)) {
            return;
        }
    }
    (void)scenario_finish(scenario);
}

/* A node that stops cleanly hands over its leadership and exits with status 0. */
static void case_stop(struct scenario *scenario)
{
    struct cluster_node *leader;

    if (!scenario_begin(scenario, 3, VALUE_SIZE)) {
        return;
    }
    leader = cluster_leader(&scenario->cluster);
    (void)cluster_send(leader, "stop");
    if (!scenario_expect(scenario, cluster_wait_end(leader, FAULTS_WAIT_MS), "%s does not stop",
                         leader->name) ||
        !scenario_expect(scenario, leader->process.status == 0, "%s stops with status %d",
                         leader->name, leader->process.status) ||
        !scenario_goes_on(scenario)) {
        return;
    }
    cluster_start(leader);
    (void)scenario_finish(scenario);
}

static void case_address(struct scenario *scenario)
{
    struct cluster_node *moved;
    char *request;
    char answer[CLUSTER_LINE_SIZE_MAX];

    if (!scenario_begin(scenario, 3, VALUE_SIZE)) {
        return;
    }
    moved = node_of(scenario, 2);
    cluster_kill(moved);
    moved->port = cluster_free_port();
    cluster_start(moved);
    request = driver_format("address %s 127.0.0.1 %u", moved->name, (unsigned)moved->port);
    for (unsigned i = 0; i < 2; i++) {
        if (!scenario_expect(
                scenario,
                cluster_ask(node_of(scenario, i), request, "address", FAULTS_WAIT_MS, answer) &&
                    strcmp(answer, "QH_OK") == 0,
                "%s does not take the new address", node_of(scenario, i)->name)) {
            break;
        }
    }
    free(request);
    if (scenario->why[0] == '\0' && scenario_goes_on(scenario)) {
        (void)scenario_finish(scenario);
    }
}

/* Recover n1 as the only member, in generation 2. */
static bool recover_first(struct scenario *scenario)
{
    char output[OUTPUT_SIZE];

    if (!scenario_begin(scenario, 3, VALUE_SIZE) || !scenario_settle(scenario)) {
        return false;
    }
    if (!scenario_expect(scenario, !cluster_recover(node_of(scenario, 0), output, sizeof output),
                         "recover goes to work on a running node")) {
        return false;
    }
    cluster_kill_all(&scenario->cluster);
    if (!scenario_expect(scenario, cluster_recover(node_of(scenario, 0), output, sizeof output),
                         "recover fails: %s", output) ||
        !scenario_expect(scenario, strstr(output, "generation 2") != NULL, "recover says: %s",
                         output)) {
        return false;
    }
    cluster_start(node_of(scenario, 0));
    scenario->writer.on = true;
    return has_members(scenario, 1) && scenario_goes_on(scenario);
}

static void case_recover(struct scenario *scenario)
{
    struct cluster_node *old;
    long from;

    if (!recover_first(scenario)) {
        return;
    }
    old = node_of(scenario, 1);
    from = cluster_log_size(node_of(scenario, 0));
    cluster_start(old);
    if (!scenario_expect(
            scenario,
            cluster_wait_log(old, 0, "another generation of the cluster", FAULTS_WAIT_MS) ||
                cluster_wait_log(node_of(scenario, 0), from, "another generation of the cluster",
                                 FAULTS_WAIT_MS),
            "neither log says that %s is of another generation", old->name) ||
        !scenario_goes_on(scenario)) {
        return;
    }
    cluster_kill(old);
    (void)scenario_finish(scenario);
}

static void case_recover_grow(struct scenario *scenario)
{
    if (!recover_first(scenario)) {
        return;
    }
    for (unsigned i = 1; i < 3; i++) {
        if (!scenario_recreate(scenario, node_of(scenario, i))) {
            return;
        }
        cluster_start(node_of(scenario, i));
        if (!scenario_add(scenario, node_of(scenario, i))) {
            return;
        }
    }
    if (has_members(scenario, 3) && scenario_goes_on(scenario)) {
        (void)scenario_finish(scenario);
    }
}

const struct faults_entry faults_member_cases[] = {
    {"one_node_grows_to_three", case_grow},
    {"a_member_is_removed", case_remove},
    {"the_leader_is_removed_only_after_a_transfer", case_remove_leader},
    {"a_lost_node_rejoins_under_a_new_id", case_rejoin},
    {"leadership_is_transferred_under_load", case_transfer},
    {"a_stopped_leader_hands_over_and_comes_back", case_stop},
    {"a_node_changes_its_address", case_address},
    {"a_survivor_recovers_and_the_old_generation_is_refused", case_recover},
    {"a_recovered_cluster_grows_to_three_again", case_recover_grow},
    {NULL, NULL},
};
