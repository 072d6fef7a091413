/* Plans, makes and changes partitions. */
#include "cli/deploy/partitions.h"

#include <string.h>

#include "base/duration.h"

void deploy_partitions_plan(const struct deploy_view *view, struct deploy_plan *plan)
{
    size_t count = json_array_size(view->cluster->partitions);

    for (unsigned i = 0; i < view->config->partition_count; i++) {
        const struct deploy_partition *partition = &view->config->partitions[i];
        const json_t *found = deploy_json_find(view->cluster->partitions, "name", partition->name);
        const json_t *po = deploy_json_find(json_object_get(found, "roles"), "role", "po");

        if (found != NULL && !json_is_true(json_object_get(po, "has_pin")) &&
            json_is_true(json_object_get(found, "claimable")) != partition->claimable) {
            NOTE(plan, "partition %s stays %sclaimable: set the PIN of po with `quadhsm role init`",
                 partition->name, partition->claimable ? "un" : "");
        }
        if (found == NULL) {
            deploy_plan_add(plan, STEP_PARTITION, i);
            if (count++ == PARTITIONS_DEFAULT) {
                NOTE(plan,
                     "the default limit is %u partitions: if apply stops at %s, run `quadhsm "
                     "cluster limits --partitions N`, and apply again",
                     PARTITIONS_DEFAULT, partition->name);
            }
        } else if (strcmp(cli_json_field_text(found, "export"),
                          deploy_export_names[partition->export]) != 0 ||
                   cli_json_field(found, "max_staleness_s") !=
                       (json_int_t)partition->max_staleness_s) {
            deploy_plan_add(plan, STEP_POLICY, i);
        }
    }
}

/* ---- the steps ---- */

static void describe_partition(const struct deploy_plan *plan, const struct deploy_step *step,
                               struct text *text)
{
    const struct deploy_partition *partition = &plan->config->partitions[step->index];
    const char *verb = step->kind == STEP_POLICY ? "change" : "make";
    char staleness[DURATION_TEXT_ROOM] = "none";

    if (partition->max_staleness_s > 0) {
        duration_text(partition->max_staleness_s, staleness);
    }
    text_add(text, "%s partition %s: export %s, max staleness %s", verb, partition->name,
             deploy_export_names[partition->export], staleness);
}

static int make_partition(struct deploy *deploy, const struct deploy_step *step)
{
    const struct deploy_partition *partition = &deploy->config->partitions[step->index];
    bool change = step->kind == STEP_POLICY;
    char staleness[32] = "none";
    struct arguments arguments = {.list = {"partition", change ? "policy" : "create", "--json",
                                           "--export", deploy_export_names[partition->export],
                                           "--max-staleness", staleness}};

    if (partition->max_staleness_s > 0) {
        (void)snprintf(staleness, sizeof(staleness), "%us", partition->max_staleness_s);
    }
    if (partition->claimable && !change) {
        arguments_add(&arguments, "--claimable");
    }
    arguments_add_option(&arguments, "--", partition->name);
    return deploy_command(deploy, true, arguments.list,
                          change ? "changing the partition" : "making the partition", NULL);
}

const struct deploy_step_type deploy_step_partition = {
    .place = AT_CLUSTER,
    .officer = true,
    .describe = describe_partition,
    .run = make_partition,
};

const struct deploy_step_type deploy_step_policy = {
    .place = AT_CLUSTER,
    .officer = true,
    .describe = describe_partition,
    .run = make_partition,
};
