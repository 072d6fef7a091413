/* Plans and sets `cluster prefer` and `cluster repair`. */
#include <string.h>

#include "base/duration.h"
#include "cli/deploy/session.h"

#define REGIONS_ROOM (PREFERRED_REGIONS_MAX * (REGION_NAME_LENGTH_MAX + 2u))

static void plan_preference(struct deploy_plan *plan)
{
    const struct facts *facts = &plan->world->cluster.facts;
    char before[REGIONS_ROOM] = "", after[REGIONS_ROOM] = "";

    for (unsigned i = 0; i < facts->preferred_count; i++) {
        (void)text_join(before, sizeof before, ", ", "%s", facts->preferred[i]);
    }
    for (unsigned i = 0; i < plan->config->preferred_count; i++) {
        (void)text_join(after, sizeof after, ", ", "%s", plan->config->preferred[i]);
    }
    if (strcmp(before, after) != 0) {
        deploy_plan_add(plan, STEP_PREFER, 0);
        deploy_plan_change(plan, "prefer", before[0] != '\0' ? before : "[]",
                           after[0] != '\0' ? after : "[]");
    }
}

void deploy_plan_placement(struct deploy_plan *plan)
{
    const struct deploy_config *config = plan->config;
    uint64_t repair_after_s = plan->world->cluster.facts.repair_after_s;

    if (config->has_prefer) {
        plan_preference(plan);
    }
    if (config->has_repair && repair_after_s != config->repair_after_s) {
        deploy_plan_add(plan, config->repair_after_s > 0 ? STEP_REPAIR : STEP_REPAIR_OFF, 0);
        deploy_plan_change_time(plan, "repair_after", "off", repair_after_s,
                                config->repair_after_s);
        if (config->repair_after_s > 0 &&
            deploy_config_count(config, NODE_KIND_REPLICA, NULL) == 0) {
            NOTE(plan, "the file has no replica, so a repair has no node to give a vote to: add a "
                       "host with `role: replica`");
        }
    }
}

/* ---- the steps ---- */

static void describe_preference(const struct deploy_plan *plan, const struct deploy_step *step,
                                struct text *text)
{
    const struct deploy_config *config = plan->config;

    (void)step;
    text_add(text, config->preferred_count > 0 ? "keep the leader in"
                                               : "prefer no region for the leader");
    for (unsigned i = 0; i < config->preferred_count; i++) {
        text_add(text, "%s %s", i > 0 ? ", else" : "", config->preferred[i]);
    }
}

static void describe_repair(const struct deploy_plan *plan, const struct deploy_step *step,
                            struct text *text)
{
    char duration[DURATION_WORDS_ROOM];

    (void)step;
    (void)duration_words(plan->config->repair_after_s, duration);
    text_add(text, "let a replica take the vote of a node that is dead for %s", duration);
}

static int set_preference(struct deploy *deploy, const struct deploy_step *step)
{
    char *regions[PREFERRED_REGIONS_MAX];
    Quadhsm__ClusterPrefer prefer = {.n_regions = deploy->config->preferred_count,
                                     .regions = regions};

    (void)step;
    for (unsigned i = 0; i < prefer.n_regions; i++) {
        regions[i] = wire_borrow(deploy->config->preferred[i]);
    }
    return deploy_change(deploy, CLI_OP(cluster_prefer, &prefer), "setting the preferred regions");
}

static int set_repair(struct deploy *deploy, const struct deploy_step *step)
{
    Quadhsm__ClusterRepair repair = {.after_s = deploy->config->repair_after_s};

    (void)step;
    return deploy_change(deploy, CLI_OP(cluster_repair, &repair), "setting the time for repairs");
}

const struct deploy_step_type deploy_step_prefer = {
    AT_CLUSTER, RUNS_LOGGED_IN | RUNS_ORDERED, set_preference, .describe = describe_preference};
const struct deploy_step_type deploy_step_repair = {AT_CLUSTER, RUNS_LOGGED_IN | RUNS_ORDERED,
                                                    set_repair, .describe = describe_repair};
const struct deploy_step_type deploy_step_repair_off = {AT_CLUSTER, RUNS_LOGGED_IN | RUNS_GATE,
                                                        set_repair, .text = "switch repair off"};
