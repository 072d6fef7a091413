/* Plans and sets `cluster prefer` and `cluster repair`. */
#include "cli/deploy/placement.h"

#include <string.h>

#include "base/duration.h"

static bool same_preference(const struct deploy_view *view)
{
    const json_t *regions = json_object_get(view->cluster->status, "preferred");
    bool same = json_array_size(regions) == view->config->preferred_count;

    for (unsigned i = 0; same && i < view->config->preferred_count; i++) {
        const char *region = json_string_value(json_array_get(regions, i));

        same = region != NULL && strcmp(region, view->config->preferred[i]) == 0;
    }
    return same;
}

void deploy_placement_plan(const struct deploy_view *view, struct deploy_plan *plan)
{
    const struct deploy_config *config = view->config;

    if (config->has_prefer && !same_preference(view)) {
        deploy_plan_add(plan, STEP_PREFER, 0);
    }
    if (config->has_repair && cli_json_field(view->cluster->status, "repair_after_s") !=
                                  (json_int_t)config->repair_after_s) {
        deploy_plan_add(plan, config->repair_after_s > 0 ? STEP_REPAIR : STEP_REPAIR_OFF, 0);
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
