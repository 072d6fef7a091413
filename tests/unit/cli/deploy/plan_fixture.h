/* A deploy file, its hosts and its cluster, for the tests of plans. */
#ifndef QH_TESTS_UNIT_CLI_DEPLOY_PLAN_FIXTURE_H
#define QH_TESTS_UNIT_CLI_DEPLOY_PLAN_FIXTURE_H

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/os/file.h"
#include "base/text.h"
#include "cli/deploy/controls.h"
#include "cli/deploy/planner.h"
#include "cli/deploy/rules.h"
#include "cli/deploy/steps.h"
#include "tests/lib/test.h"

static const char file[] = "cluster: test\nregions: [east, west]\nhosts:\n"
                           "- {name: omega, region: west, address: 10.0.0.3, role: witness}\n"
                           "- {name: alpha, region: east, address: 10.0.0.1}\n"
                           "- {name: beta, region: west, address: 10.0.0.2}\n"
                           "partitions: [{name: web, max_staleness: 10m}]\n"
                           "clients: [{name: www1, partitions: [web]}]\n";

static struct deploy_config *config;
static struct deploy_seen seen[NODES_MAX];
static struct deploy_cluster cluster;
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
    for (unsigned i = 0; i < NODES_MAX; i++) {
        seen[i] = (struct deploy_seen){.reached = true};
    }
    cluster = (struct deploy_cluster){.status = NULL};
}

static inline void teardown(void)
{
    json_decref(cluster.status);
    json_decref(cluster.partitions);
    json_decref(cluster.clients);
    json_decref(cluster.unlocking);
    json_decref(cluster.backups);
    json_decref(cluster.approvals);
    json_decref(cluster.users);
    json_decref(cluster.removed);
    json_decref(cluster.officer_keys);
    deploy_config_free(config);
}

/* Makes all hosts and the cluster match the file. */
static inline void be_complete(void)
{
    json_t *nodes = json_array();

    for (unsigned i = 0; i < config->host_count; i++) {
        seen[i] = (struct deploy_seen){
            .reached = true,
            .version = "2",
            .edits.config = SEEN_CONFIG_SAME,
            .service = "active",
            .state = "ready",
            .cluster_id = "ab",
        };
        (void)snprintf(seen[i].node, sizeof(seen[i].node), "%s", config->hosts[i].name);
        (void)json_array_append_new(nodes, json_pack("{s:s, s:s}", "node", seen[i].node, "role",
                                                     node_kind_name(config->hosts[i].kind)));
    }
    cluster.status = json_pack("{s:o, s:i, s:i}", "nodes", nodes, "voters", 3, "voters_alive", 2);
    cluster.partitions = json_loads(
        "[{\"name\": \"web\", \"export\": \"wrapped\", \"max_staleness_s\": 600}]", 0, NULL);
    cluster.clients = json_pack("[{s:s, s:[{s:s, s:[sss]}]}]", "name", "www1", "access",
                                "partition", "web", "roles", "po", "co", "cu");
}

static inline void make(bool has_client)
{
    deploy_plan_make(config, seen, &cluster, "2", has_client, &plan);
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
    make(cluster.status != NULL);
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
