/* Plans and sets `cluster prefer` and `cluster repair`. */
#include "cli/deploy/placement.h"

#include <string.h>

#include "base/duration.h"

#define REGIONS_ROOM (PREFERRED_REGIONS_MAX * (REGION_NAME_LENGTH_MAX + 2u))

static void plan_preference(const struct deploy_view *view, struct deploy_plan *plan)
{
    const json_t *regions = json_object_get(view->cluster->status, "preferred");
    char before[REGIONS_ROOM] = "", after[REGIONS_ROOM] = "";

    for (size_t i = 0; i < json_array_size(regions); i++) {
        (void)text_join(before, sizeof before, ", ", "%s",
                        json_string_value(json_array_get(regions, i)));
    }
    for (unsigned i = 0; i < view->config->preferred_count; i++) {
        (void)text_join(after, sizeof after, ", ", "%s", view->config->preferred[i]);
    }
    if (strcmp(before, after) != 0) {
        deploy_plan_add(plan, STEP_PREFER, 0);
        deploy_plan_change(plan, "prefer", before[0] != '\0' ? before : "[]",
                           after[0] != '\0' ? after : "[]");
    }
}

void deploy_placement_plan(const struct deploy_view *view, struct deploy_plan *plan)
{
    const struct deploy_config *config = view->config;
    uint64_t repair_after_s = (uint64_t)cli_json_field(view->cluster->status, "repair_after_s");

    if (config->has_prefer) {
        plan_preference(view, plan);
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
    char duration[DURATION_TEXT_ROOM];

    (void)step;
    duration_text(plan->config->repair_after_s, duration);
    text_add(text, "let a replica take the vote of a node that is dead for %s", duration);
}

static int set_preference(struct deploy *deploy, const struct deploy_step *step)
{
    const struct deploy_config *config = deploy->config;
    struct arguments arguments = {
        .list = {"cluster", "prefer", "--json", config->preferred_count > 0 ? "--" : "--none"}};

    (void)step;
    for (unsigned i = 0; i < config->preferred_count; i++) {
        arguments_add(&arguments, config->preferred[i]);
    }
    return deploy_command(deploy, true, arguments.list, "setting the preferred regions", NULL);
}

static int set_repair(struct deploy *deploy, const struct deploy_step *step)
{
    char after[32];
    const char *const on[] = {"cluster", "repair", "--json", "--yes", "--after", after, NULL};
    const char *const off[] = {"cluster", "repair", "--json", "--off", NULL};

    (void)step;
    (void)snprintf(after, sizeof(after), "%us", deploy->config->repair_after_s);
    return deploy_command(deploy, true, deploy->config->repair_after_s > 0 ? on : off,
                          "setting the time for repairs", NULL);
}

const struct deploy_step_type deploy_step_prefer = {
    .place = AT_CLUSTER,
    .officer = true,
    .ordered = true,
    .describe = describe_preference,
    .run = set_preference,
};

const struct deploy_step_type deploy_step_repair = {
    .place = AT_CLUSTER,
    .officer = true,
    .ordered = true,
    .describe = describe_repair,
    .run = set_repair,
};

const struct deploy_step_type deploy_step_repair_off = {
    .place = AT_CLUSTER,
    .officer = true,
    .blocks = true,
    .text = "switch repair off",
    .run = set_repair,
};
