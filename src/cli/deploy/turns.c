/* `quadhsm deploy restart` and `upgrade`. */
#include "cli/deploy/deploy.h"

#include <string.h>

#include "cli/deploy/session.h"

static const char *remark(const struct deploy_seen *seen)
{
    return !seen->runs          ? ", which is down"
           : seen->former_build ? ", which then runs the build that was installed since its start"
           : seen->replaced_libraries ? ", which runs on replaced libraries"
                                      : "";
}

static bool is_turn(const struct deploy_step *step)
{
    return deploy_step_type(step)->place != AT_CLUSTER && step->kind != STEP_UNDRAIN;
}

static int confirm(struct deploy *deploy)
{
    const struct deploy_plan *plan = &deploy->plan;
    bool upgrades = deploy->goal.kind == DEPLOY_UPGRADE;
    int status = deploy_need_client(deploy), width = 0;

    if (status != EXIT_DONE) {
        return status;
    }
    if (upgrades) {
        SAY(deploy, "cluster %s: %s to %s, one node after the other", deploy->config->cluster,
            deploy->goal.back ? "back" : "upgrade", deploy->packages.version);
    } else {
        SAY(deploy, "cluster %s: restart one after the other", deploy->config->cluster);
    }
    for (unsigned i = 0; upgrades && i < plan->count; i++) {
        int length = (int)strlen(deploy_step_place(deploy->config, &plan->steps[i])) + 2;

        width = length > width ? length : width;
    }
    for (const struct deploy_step *step = plan->steps; step < plan->steps + plan->count; step++) {
        const struct deploy_seen *seen = deploy_step_type(step)->place == AT_NODE
                                             ? &deploy->world.nodes[step->index]
                                             : &deploy->world.gateways[step->index];

        if (is_turn(step)) {
            SAY(deploy, "  %-*s%s", width, deploy_step_place(deploy->config, step),
                upgrades ? seen->version : remark(seen));
        }
    }
    for (unsigned i = 0; i < plan->notes.count; i++) {
        SAY(deploy, "note: %s", plan->notes.all[i]);
    }
    return upgrades || plan->count == 0
               ? EXIT_DONE
               : cli_confirm(deploy->cli, "restart these services of cluster %s",
                             deploy->config->cluster);
}

static int fail_missed(const struct deploy *deploy)
{
    char names[DEPLOY_NAMES_ROOM] = "";

    for (unsigned i = 0; i < deploy->config->host_count + deploy->config->gateway_count; i++) {
        bool is_node = i < deploy->config->host_count;
        unsigned index = is_node ? i : i - deploy->config->host_count;
        const char *name =
            is_node ? deploy->config->hosts[index].name : deploy->config->gateways[index].host.name;

        if (DEPLOY_HAS(is_node ? deploy->unreached : deploy->unreached_gateways, index) &&
            (json_array_size(deploy->goal.names) == 0 ||
             deploy_names_has(deploy->goal.names, name))) {
            (void)text_join(names, sizeof names, ", ", "%s", name);
        }
    }
    if (deploy->goal.kind == DEPLOY_UPGRADE) {
        SAY(deploy, "all other nodes run %s. Run the same command again when ssh reaches all hosts",
            deploy->packages.version);
    }
    return deploy_fail(deploy, EXIT_UNREACHABLE, deploy->plan.unreached, "passed over %s", names);
}

static void say_next(const struct deploy *deploy)
{
    const struct facts *facts = &deploy->world.cluster.facts;

    if (deploy->config->packages != NULL && (deploy->goal.names_packages || deploy->goal.back)) {
        SAY(deploy, "next: see that packages: in the file has %s, for new and rebuilt hosts",
            deploy->packages.version);
    }
    if (facts->format_held && facts->format < facts_newest_format(facts)) {
        SAY(deploy, "next: when you no longer need the way back, run " FORMATS_FINALIZE);
    }
}

static int finish(struct deploy *deploy)
{
    bool upgrades = deploy->goal.kind == DEPLOY_UPGRADE;
    int status = deploy->plan.continues ||
                         (deploy->world.holds_job && deploy->world.job.kind == deploy->goal.kind)
                     ? deploy_job_save(deploy, STAGE_ENDED)
                     : EXIT_DONE;
    JSON_SCOPED json_t *changed = json_array();
    json_t *result;

    if (status != EXIT_DONE || deploy->plan.unreached[0] != '\0') {
        return status != EXIT_DONE ? status : fail_missed(deploy);
    }
    for (const struct deploy_step *step = deploy->done; step < deploy->done + deploy->done_count;
         step++) {
        if (is_turn(step)) {
            (void)json_array_append_new(changed,
                                        cli_json_text(deploy_step_place(deploy->config, step)));
        }
    }
    if (upgrades && json_array_size(changed) == 0) {
        SAY(deploy, "nothing was changed: all nodes run %s", deploy->packages.version);
    }
    result = json_pack(
        "{s:o, s:s*, s:O*, s:O, s:O}", "cluster", cli_json_text(deploy->config->cluster), "version",
        upgrades ? deploy->packages.version : NULL, "backup",
        json_object_get(deploy->result, "backup"), "changed", changed, "notes", deploy->notes);
    status = deploy_say_health(deploy, result);
    if (status == EXIT_DONE && upgrades && json_array_size(changed) > 0) {
        say_next(deploy);
    }
    return status;
}

static int run(struct deploy *deploy)
{
    static const struct deploy_command restart = {"nothing is restarted", NULL, confirm, finish};
    static const struct deploy_command upgrade = {
        "the upgrade cannot begin, so nothing was changed", NULL, confirm, finish};
    const struct cli *cli = deploy->cli;
    const char *unknown = deploy_unknown_name(deploy, false, true);

    if (deploy->goal.aborts) {
        return deploy_abort(deploy);
    }
    if (deploy->goal.kind == DEPLOY_RESTART) {
        return unknown != NULL ? deploy_refuse_name(deploy, unknown, "has no host or gateway")
                               : deploy_run(deploy, &restart);
    }
    if (!deploy->goal.back && !cli_given(cli, "packages") && deploy->config->packages == NULL) {
        return output_misuse(
            &cli->output,
            "name the folder of the new packages with --packages DIR, or as packages: in the file");
    }
    return deploy_run(deploy, &upgrade);
}

int deploy_run_restart(struct cli *cli)
{
    return deploy_session(cli, DEPLOY_RESTART, run);
}

int deploy_run_upgrade(struct cli *cli)
{
    if (cli_given(cli, "back") && cli_given(cli, "packages")) {
        return output_misuse(&cli->output,
                             "--back names the packages itself; leave --packages out");
    }
    if (cli_given(cli, "back") && cli_given(cli, "hold")) {
        return output_misuse(&cli->output, "--back moves to no newer format; leave --hold out");
    }
    return deploy_session(cli, DEPLOY_UPGRADE, run);
}
