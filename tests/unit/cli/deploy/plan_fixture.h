/* A deploy file, its hosts and its cluster, for the tests of plans. */
#ifndef QH_TESTS_UNIT_CLI_DEPLOY_PLAN_FIXTURE_H
#define QH_TESTS_UNIT_CLI_DEPLOY_PLAN_FIXTURE_H

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/os/file.h"
#include "base/text.h"
#include "cli/deploy/plan.h"
#include "cli/deploy/rules.h"

#include "tests/lib/test.h"
#include "wire/frame.h"

static const char file[] = "cluster: test\nregions: [east, west]\nhosts:\n"
                           "- {name: omega, region: west, address: 10.0.0.3, role: witness}\n"
                           "- {name: alpha, region: east, address: 10.0.0.1}\n"
                           "- {name: beta, region: west, address: 10.0.0.2}\n"
                           "partitions: [{name: web, max_staleness: 10m}]\n"
                           "clients: [{name: www1, partitions: [web]}]\n";

static struct deploy_config *config;
static struct deploy_world world;
static struct deploy_goal goal;
static struct deploy_seen *const seen = world.nodes;
#define cluster (world.cluster)
static Quadhsm__PartitionInfo web;
static Quadhsm__ClientInfo www1;
static struct deploy_plan plan;

static inline void load(const char *text)
{
    char *error = NULL;

    ck_assert_int_eq(deploy_config_parse("d.yaml", text_bytes(text), &config, &error), QH_OK);
    ck_assert_int_eq(deploy_rules_read("d.yaml", config, &error), QH_OK);
}

static inline void setup(void)
{
    load(file);
    memset(&world, 0, sizeof world);
    world.version = "2";
    world.job = deploy_job_empty();
    goal = (struct deploy_goal){
        .kind = DEPLOY_APPLY, .file = "d.yaml", .names = json_array(), .revoked = json_array()};
    for (unsigned i = 0; i < NODES_MAX; i++) {
        seen[i].state = HOST_DOWN;
    }
}

static inline void teardown(void)
{
    for (unsigned i = 0; i < THING_COUNT; i++) {
        json_decref(cluster.removed[i]);
    }
    json_decref(goal.names);
    json_decref(goal.revoked);
    deploy_job_close(&world.job);
    deploy_config_free(config);
}

/* Makes all hosts and the cluster match the file. */
static inline void be_complete(void)
{
    static Quadhsm__PartitionInfo *partitions[] = {&web};
    static Quadhsm__ClientInfo *clients[] = {&www1};
    static char name[] = "web", *names[] = {name};

    for (unsigned i = 0; i < config->host_count; i++) {
        enum node_kind kind = config->hosts[i].kind;

        seen[i] = (struct deploy_seen){.state = HOST_READY,
                                       .runs = true,
                                       .version = "2",
                                       .edits.config = SEEN_CONFIG_SAME,
                                       .cluster_id = "ab",
                                       .kind = kind};
        cluster.facts.nodes[i] =
            (struct facts_node){.kind = kind, .voter = node_kind_votes(kind), .state = FACTS_READY};
        (void)snprintf(seen[i].node, sizeof(seen[i].node), "%s", config->hosts[i].name);
        (void)snprintf(cluster.facts.nodes[i].name, sizeof(seen[i].node), "%s", seen[i].node);
    }
    cluster.facts.node_count = config->host_count;
    cluster.facts.format = formats_version(FEATURE_ENROLL_ROLES);
    cluster.answered = true;
    cluster.voters = 3;
    cluster.answering = 2;
    quadhsm__partition_info__init(&web);
    web.name = names[0];
    web.max_staleness_s = 600;
    www1 =
        (Quadhsm__ClientInfo){.name = wire_borrow("www1"), .n_partitions = 1, .partitions = names};
    cluster.partitions = (Quadhsm__PartitionInfoList){.n_partitions = 1, .partitions = partitions};
    cluster.clients = (Quadhsm__ClientInfoList){.n_clients = 1, .clients = clients};
}

static inline void give_web_an_officer(void)
{
    static Quadhsm__RoleInfo po = {.role = QUADHSM__ROLE__ROLE_PO, .ready = true}, *roles[] = {&po};

    web.n_roles = 1;
    web.roles = roles;
}

static inline void make(bool has_client)
{
    world.config = config;
    world.local.has_client = has_client;
    world.has = 0;
    deploy_world_judge(&world);
    do {
        deploy_plan_make(&goal, &world, &plan);
        world.has |= plan.needs;
    } while (plan.needs != 0);
}

static inline bool is_refused(const char *words)
{
    bool found = false;

    for (unsigned i = 0; i < plan.conflicts.count; i++) {
        found |= strstr(plan.conflicts.all[i], words) != NULL;
    }
    return found;
}

/* Describes the hosts n0, n1, ... with one letter of @roles for each. */
static inline void describe(const char *roles, const char *more)
{
    char text[8192];
    int at = snprintf(text, sizeof(text), "cluster: test\nregions: [e, w]\n%s\nhosts:\n", more);

    for (unsigned i = 0; roles[i] != '\0'; i++) {
        at += snprintf(text + at, sizeof(text) - (size_t)at,
                       "- {name: n%u, region: %c, address: 10.0.0.%u, role: %s}\n", i, "ew"[i % 2],
                       i + 1,
                       roles[i] == 'h'   ? "hsm"
                       : roles[i] == 'r' ? "replica"
                                         : "witness");
    }
    deploy_config_free(config);
    load(text);
}

/* Returns the place and the first word of each step after the start of the nodes. */
static inline const char *steps_for(const char *roles, const char *more)
{
    static char all[2048];
    char text[DEPLOY_NOTE_ROOM];
    size_t at = 0;

    describe(roles, more);
    make(cluster.answered);
    all[0] = '\0';
    for (unsigned i = 0; i < plan.count; i++) {
        deploy_step_text(&plan, &plan.steps[i], text);
        if (plan.steps[i].kind >= STEP_INIT) {
            at += (size_t)snprintf(all + at, sizeof(all) - at, "%s%s %.*s", at > 0 ? ", " : "",
                                   deploy_step_place(config, &plan.steps[i]),
                                   (int)strcspn(text, " "), text);
        }
    }
    return all;
}

#endif
