/* `quadhsm deploy plan` and `apply` make the cluster that a file describes. Each run inspects the
 * hosts first, so it continues where an earlier run stopped. */
#include "cli/deploy/deploy.h"

#include <string.h>
#include <unistd.h>

#include "cli/deploy/planner.h"
#include "cli/deploy/runner.h"
#include "cli/deploy/steps.h"

static void note_missing(const char *path, struct deploy_plan *plan)
{
    if (path != NULL && access(path, R_OK) != 0) {
        NOTE(plan, "%s cannot be read: put that file there before `quadhsm deploy apply`", path);
    }
}

/* No host is contacted, and all hosts are assumed to be empty. */
static void plan_offline(const struct deploy_config *config, struct deploy_plan *plan)
{
    const struct deploy_seen seen[NODES_MAX] = {{.reached = false}};
    struct deploy_config_port port;

    deploy_plan_make(config, seen, &(struct deploy_cluster){.status = NULL}, "", false, plan);
    for (unsigned i = 0; i < config->officer_count; i++) {
        note_missing(config->officers[i].key, plan);
    }
    for (unsigned i = 0; i < config->gateway_count; i++) {
        for (unsigned k = 0; deploy_config_port(&config->gateways[i], k, &port); k++) {
            note_missing(port.config->certificate, plan);
            note_missing(port.config->key, plan);
            note_missing(port.config->client_authority, plan);
        }
    }
}

static struct deploy_host *host_at(struct deploy_config *config, unsigned index)
{
    return index < config->host_count ? &config->hosts[index]
                                      : &config->gateways[index - config->host_count].host;
}

static int mark_adopted(struct deploy *deploy)
{
    struct deploy_config *config = deploy->config;
    const char *name;

    for (unsigned i = 0; (name = options_many(&deploy->cli->options, "adopt", i)) != NULL; i++) {
        bool found = false;

        for (unsigned k = 0; k < config->host_count + config->gateway_count; k++) {
            if (strcmp(host_at(config, k)->name, name) == 0) {
                found = host_at(config, k)->adopted = true;
            }
        }
        if (!found) {
            return output_misuse(
                &deploy->cli->output,
                "the file has no host \"%s\": give --adopt the name of a node or gateway", name);
        }
    }
    return EXIT_DONE;
}

static int show_plan(struct deploy *deploy)
{
    struct output *output = &deploy->cli->output;
    bool offline = options_flag(&deploy->cli->options, "offline");
    struct deploy_plan plan;
    int status = mark_adopted(deploy);

    if (status == EXIT_DONE && !offline) {
        status = deploy_open_packages(deploy);
    }
    deploy->only_plans = true;
    if (offline) {
        plan_offline(deploy->config, &plan);
    } else if (status == EXIT_DONE) {
        status = deploy_survey(deploy, &(struct deploy_goal){DEPLOY_GOAL_ALL}, &plan);
    }
    if (status == EXIT_DONE && output->json) {
        output_json(output, deploy_plan_json(&plan));
    } else if (status == EXIT_DONE) {
        deploy_plan_print_head(&plan, output);
        deploy_plan_print(&plan, output);
        if (plan.count == 0) {
            output_say(output, "nothing to do: %s", deploy_plan_agreement(&plan));
        } else {
            output_say(output, "%u step%s; nothing was changed", plan.count,
                       plan.count == 1 ? "" : "s");
        }
    }
    return status == EXIT_DONE ? deploy_survey_check_complete(deploy, &plan) : status;
}

int deploy_run_plan(struct cli *cli)
{
    return deploy_session(cli, show_plan);
}

static int apply(struct deploy *deploy)
{
    struct deploy_runner runner = {.deploy = deploy, .goal = {DEPLOY_GOAL_ALL}};
    int status = mark_adopted(deploy);

    if (status == EXIT_DONE) {
        status = deploy_runner_init(&runner);
    }
    return status == EXIT_DONE ? deploy_runner_finish(&runner) : status;
}

int deploy_run_apply(struct cli *cli)
{
    return deploy_session(cli, apply);
}
