/* Describes the steps of a plan. See steps.h. */
#include "cli/deploy/steps.h"

#include <string.h>

const struct deploy_step_type *deploy_step_type(const struct deploy_step *step)
{
#define ROW(KIND, name) [STEP_##KIND] = &deploy_step_##name,
    static const struct deploy_step_type *const types[] = {DEPLOY_STEPS(ROW)};
#undef ROW

    return step->kind == STEP_OWN ? step->type : types[step->kind];
}

const char *deploy_step_place(const struct deploy_config *config, const struct deploy_step *step)
{
    enum deploy_place place = deploy_step_type(step)->place;

    return place == AT_GATEWAY ? config->gateways[step->index].host.name
           : place == AT_NODE  ? config->hosts[step->index].name
                               : "cluster";
}

/* The old and new values of the step, a line for each setting. */
static const char *changes_of(const struct deploy_plan *plan, const struct deploy_step *step)
{
    const struct deploy_step_type *type = deploy_step_type(step);

    if (!type->writes_file) {
        return plan->changes + step->changes;
    }
    return plan->edits[(type->place == AT_GATEWAY ? NODES_MAX : 0) + step->index].changes;
}

void deploy_step_text(const struct deploy_plan *plan, const struct deploy_step *step,
                      char ret_text[DEPLOY_NOTE_ROOM])
{
    const struct deploy_step_type *type = deploy_step_type(step);
    struct text text = text_begin(ret_text, DEPLOY_NOTE_ROOM, "...");

    if (type->text != NULL) {
        text_add(&text, "%s", type->text);
    } else {
        type->describe(plan, step, &text);
    }
}

const char *deploy_plan_agreement(const struct deploy_plan *plan)
{
    return plan->partial          ? "the cluster cannot be asked, so only its hosts were compared"
           : plan->note_count > 0 ? "everything is as the file says, except for the notes"
                                  : "everything is as the file says";
}

void deploy_plan_print_head(const struct deploy_plan *plan, const struct output *output)
{
    const struct deploy_config *config = plan->config;
    unsigned replicas = deploy_config_count(config, NODE_KIND_REPLICA, NULL);
    char voters[32] = "";

    if (replicas > 0) {
        (void)snprintf(voters, sizeof(voters), ", %u with a vote", config->host_count - replicas);
    }
    output_say(output, "cluster %s: %u host%s in %u region%s%s", config->cluster,
               config->host_count, config->host_count == 1 ? "" : "s", config->region_count,
               config->region_count == 1 ? "" : "s", voters);
    output_say(output, "  %s", plan->survives);
}

void deploy_plan_print(const struct deploy_plan *plan, const struct output *output)
{
    const struct deploy_config *config = plan->config;
    char text[DEPLOY_NOTE_ROOM];
    int width = (int)strlen("cluster");

    for (unsigned i = 0; i < config->host_count + config->gateway_count; i++) {
        int length = (int)strlen(i < config->host_count
                                     ? config->hosts[i].name
                                     : config->gateways[i - config->host_count].host.name);

        width = length > width ? length : width;
    }
    for (unsigned i = 0; i < plan->count; i++) {
        deploy_step_text(plan, &plan->steps[i], text);
        output_say(output, "  %-*s  %s", width, deploy_step_place(config, &plan->steps[i]), text);
        for (const char *line = changes_of(plan, &plan->steps[i]); *line != '\0';
             line += strspn(line, "\n")) {
            output_say(output, "  %*s    %.*s", width, "", (int)strcspn(line, "\n"), line);
            line += strcspn(line, "\n");
        }
    }
    for (unsigned i = 0; i < plan->note_count; i++) {
        output_say(output, "note: %s", plan->notes[i]);
    }
}

json_t *deploy_plan_json(const struct deploy_plan *plan)
{
    const struct deploy_config *config = plan->config;
    json_t *steps = json_array();
    json_t *notes = CLI_JSON_LIST(plan->notes, plan->note_count, cli_json_text);
    char text[DEPLOY_NOTE_ROOM];

    for (unsigned i = 0; i < plan->count; i++) {
        deploy_step_text(plan, &plan->steps[i], text);
        (void)json_array_append_new(
            steps, json_pack("{s:o, s:o, s:o}", "at",
                             cli_json_text(deploy_step_place(config, &plan->steps[i])), "step",
                             cli_json_text(text), "changes",
                             cli_json_text(changes_of(plan, &plan->steps[i]))));
    }
    return json_pack("{s:o, s:s, s:o, s:o}", "cluster", cli_json_text(config->cluster), "survives",
                     plan->survives, "steps", steps, "notes", notes);
}
