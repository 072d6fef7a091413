/* Provides the helpers that the cases of qh-faults share. */
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "tests/torture/faults.h"
#include "tests/torture/offline.h"
#include "tests/lib/driver.h"

#define NS_PER_MS 1000000u
#define OUTSTANDING 8u
#define WRITES_A_SECOND 1000u /* unpaced, the writer takes all processors while a case waits */
#define PUT_TIMEOUT_MAX_MS 1000u
#define OUTPUT_SIZE 4096u

bool scenario_expect(struct scenario *scenario, bool condition, const char *format, ...)
{
    va_list args;

    if (!condition && scenario->why[0] == '\0') {
        va_start(args, format);
        (void)vsnprintf(scenario->why, sizeof scenario->why, format, args);
        va_end(args);
    }
    return condition;
}

void scenario_skip(struct scenario *scenario, const char *format, ...)
{
    va_list args;

    va_start(args, format);
    (void)vsnprintf(scenario->why, sizeof scenario->why, format, args);
    va_end(args);
    scenario->skipped = true;
}

void scenario_lay_out(struct scenario *scenario, unsigned count, unsigned value_size)
{
    struct cluster *cluster = &scenario->cluster;

    cluster_init(cluster, scenario->dir, count, false);
    writer_init(&scenario->writer, cluster,
                (struct writer_options){.outstanding = OUTSTANDING,
                                        .rate = WRITES_A_SECOND,
                                        .value_size = value_size,
                                        .timeout_max_ms = PUT_TIMEOUT_MAX_MS,
                                        .seed = scenario->seed});
}

bool scenario_make(struct scenario *scenario, unsigned count, unsigned members, unsigned value_size)
{
    struct cluster *cluster = &scenario->cluster;

    scenario_lay_out(scenario, count, value_size);
    for (unsigned i = 0; i < count; i++) {
        if (!scenario_expect(scenario, cluster_create_node(&cluster->nodes[i]), "%s cannot be made",
                             cluster->nodes[i].name)) {
            return false;
        }
    }
    return scenario_expect(scenario, cluster_bootstrap(cluster, members), "bootstrap failed");
}

bool scenario_start(struct scenario *scenario)
{
    cluster_start_all(&scenario->cluster);
    if (!scenario_expect(scenario,
                         cluster_wait(&scenario->cluster, cluster_has_leader, NULL, FAULTS_WAIT_MS),
                         "there is no leader")) {
        return false;
    }
    scenario->writer.on = true;
    return scenario_goes_on(scenario);
}

bool scenario_begin(struct scenario *scenario, unsigned members, unsigned value_size)
{
    return scenario_make(scenario, members, members, value_size) && scenario_start(scenario);
}

bool scenario_goes_on(struct scenario *scenario)
{
    return scenario_expect(scenario,
                           writer_wait_acks(&scenario->writer, FAULTS_WRITES, FAULTS_WAIT_MS),
                           "the cluster acknowledges no writes");
}

bool scenario_settle(struct scenario *scenario)
{
    struct writer *writer = &scenario->writer;

    return scenario_expect(scenario, writer_drain(writer, FAULTS_WAIT_MS),
                           "%u writes are without an outcome", writer->busy) &&
           scenario_expect(scenario,
                           cluster_wait(&scenario->cluster, cluster_is_equal, NULL, FAULTS_WAIT_MS),
                           "the nodes do not become equal") &&
           scenario_expect(scenario, writer_verify(writer, FAULTS_WAIT_MS) == 0,
                           "a node does not hold what was acknowledged") &&
           scenario_expect(scenario, writer->counters.violations == 0,
                           "there were answers that must not come");
}

bool scenario_finish(struct scenario *scenario)
{
    struct cluster *cluster = &scenario->cluster;
    bool among[CLUSTER_NODES_MAX];
    struct offline_result result;

    if (!scenario_settle(scenario)) {
        return false;
    }
    for (unsigned i = 0; i < cluster->count; i++) {
        among[i] = cluster->nodes[i].process.state == PROCESS_RUNNING;
    }
    cluster_kill_all(cluster);
    result = offline_examine(cluster, &scenario->writer, among);
    return scenario_expect(
        scenario, offline_passed(&result),
        "of %u directories %u are whole, %u equal, %u hold all acknowledged writes",
        result.directories, result.whole, result.equal, result.holding);
}

bool scenario_refuses(struct scenario *scenario, struct cluster_node *node, const char *text,
                      const char *text_too)
{
    long from = cluster_log_size(node);
    char how[64];

    cluster_start(node);
    if (!scenario_expect(scenario, cluster_wait_end(node, FAULTS_WAIT_MS), "%s starts",
                         node->name)) {
        return false;
    }
    driver_describe(&node->process, how, sizeof how);
    return scenario_expect(scenario, node->process.status == 1,
                           "%s does not start, but not in the orderly way: %s", node->name, how) &&
           scenario_expect(scenario, cluster_log_has(node, from, text),
                           "the log of %s does not say \"%s\"", node->name, text) &&
           scenario_expect(scenario, text_too == NULL || cluster_log_has(node, from, text_too),
                           "the log of %s does not say \"%s\"", node->name, text_too);
}

/* Ask the leader until it agrees. The node with the id @avoid first has to hand over. The answer
 * @made means that an earlier attempt has succeeded, whose leader was deposed meanwhile. */
static bool change(struct scenario *scenario, const char *request, const char *label,
                   const char *made, uint64_t avoid)
{
    const struct cluster_node *nodes = scenario->cluster.nodes;
    uint64_t end_ns = clock_monotonic_ns() + (uint64_t)FAULTS_WAIT_MS * NS_PER_MS;
    char answer[CLUSTER_LINE_SIZE_MAX] = "no answer";

    for (unsigned attempt = 0; clock_monotonic_ns() < end_ns; attempt++) {
        struct cluster_node *leader;

        if (!cluster_wait(&scenario->cluster, cluster_has_leader, NULL, FAULTS_WAIT_MS)) {
            break;
        }
        leader = cluster_leader(&scenario->cluster);
        if (leader->id == avoid) {
            (void)scenario_transfer(scenario, &nodes[leader == &nodes[0] ? 1 : 0]);
        } else if (cluster_ask(leader, request, label, FAULTS_WAIT_MS, answer) &&
                   (strcmp(answer, "QH_OK") == 0 || (attempt > 0 && strcmp(answer, made) == 0))) {
            return true;
        }
    }
    return scenario_expect(scenario, false, "\"%s\" ends with: %s", request, answer);
}

bool scenario_add(struct scenario *scenario, const struct cluster_node *node)
{
    char *request = driver_format("add %" PRIu64 " %s", node->id, node->name);
    char *label = driver_format("add %" PRIu64, node->id);
    bool done = change(scenario, request, label, "QH_EEXIST", 0);

    free(request);
    free(label);
    return done;
}

bool scenario_remove(struct scenario *scenario, uint64_t id)
{
    char *request = driver_format("remove %" PRIu64, id);
    bool done = change(scenario, request, request, "QH_ENOTFOUND", id);

    free(request);
    return done;
}

/* A leader whose disk stalls hands over by itself, also just after a transfer. */
bool scenario_transfer(struct scenario *scenario, const struct cluster_node *node)
{
    uint64_t end_ms = clock_monotonic_ms() + FAULTS_WAIT_MS;
    char *request = driver_format("transfer %" PRIu64, node->id);
    char answer[CLUSTER_LINE_SIZE_MAX] = "no answer";
    struct cluster_node *leader = NULL;

    while (cluster_wait(&scenario->cluster, cluster_has_leader, NULL, FAULTS_WAIT_MS)) {
        leader = cluster_leader(&scenario->cluster);
        if (leader == node || clock_monotonic_ms() >= end_ms) {
            break;
        }
        (void)cluster_ask(leader, request, request, FAULTS_WAIT_MS, answer);
    }
    free(request);
    return scenario_expect(scenario, leader == node, "%s does not lead after a transfer: %s",
                           node->name, answer);
}

void scenario_copy(const char *from, const char *to)
{
    char output[OUTPUT_SIZE];

    driver_remove_tree(to);
    if (driver_run(DRIVER_WORDS("/bin/cp", "-a", from, to), output, sizeof output) != 0) {
        (void)fprintf(stderr, "cp: %s\n", output);
        abort();
    }
}

bool scenario_recreate(struct scenario *scenario, struct cluster_node *node)
{
    driver_remove_tree(node->dir);
    return scenario_expect(scenario, cluster_create_node(node), "%s cannot be made again",
                           node->name);
}
