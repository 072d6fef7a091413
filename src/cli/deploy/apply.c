/* `quadhsm deploy plan`, `apply` and `replace`. */
#include "cli/deploy/deploy.h"

#include <string.h>
#include <unistd.h>

#include "base/os/ssh.h"
#include "cli/deploy/session.h"

/* ---- plan and apply ---- */

static void note_missing(const char *path, struct deploy_plan *plan)
{
    if (path != NULL && access(path, R_OK) != 0) {
        NOTE(plan, "%s cannot be read: put that file there before `quadhsm deploy apply FILE`",
             path);
    }
}

/* No host is contacted, and all hosts are assumed to be empty. */
static void plan_offline(struct deploy *deploy)
{
    const struct deploy_config *config = deploy->config;
    struct deploy_plan *plan = &deploy->plan;
    struct deploy_config_port port;
    char error[DEPLOY_NOTE_ROOM];

    for (unsigned i = 0; i < config->host_count; i++) {
        deploy->world.nodes[i].state = HOST_DOWN;
    }
    for (unsigned i = 0; i < config->gateway_count; i++) {
        deploy->world.gateways[i].state = HOST_DOWN;
    }
    deploy->world.has = ~0u;
    deploy_plan_make(&deploy->goal, &deploy->world, plan);
    deploy_backups_observe(deploy);
    if (deploy->world.local.stamp_problem[0] != '\0') {
        NOTE(plan, "backups: %s; correct that before `quadhsm deploy apply FILE`",
             deploy->world.local.stamp_problem);
    }
    if (deploy_try_packages(deploy, error) != QH_OK) {
        NOTE(plan, "packages: %s", error);
    }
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

static const char *agreement(const struct deploy_plan *plan)
{
    return plan->partial           ? "the cluster cannot be asked, so only its hosts were compared"
           : plan->notes.count > 0 ? "everything is as the file says, except for the notes"
                                   : "everything is as the file says";
}

static int show(struct deploy *deploy)
{
    const struct deploy_config *config = deploy->config;
    unsigned replicas = deploy_config_count(config, NODE_KIND_REPLICA, NULL);
    char voters[32] = "";

    if (replicas > 0) {
        (void)snprintf(voters, sizeof(voters), ", %u with a vote", config->host_count - replicas);
    }
    SAY(deploy, "cluster %s: %u host%s in %u region%s%s", config->cluster, config->host_count,
        config->host_count == 1 ? "" : "s", config->region_count,
        config->region_count == 1 ? "" : "s", voters);
    SAY(deploy, "  %s", deploy->plan.survives);
    deploy_plan_print(&deploy->plan, &deploy->cli->output);
    return EXIT_DONE;
}

/* The commands may be pasted, so names are quoted. */
static void say_next(const struct deploy *deploy)
{
    MEMORY_SCOPED char *client = ssh_quote(deploy->client);
    const char *const secrets[] = {deploy->config->shares.out, deploy->config->recovery.out};

    for (size_t i = 0; i < sizeof secrets / sizeof secrets[0]; i++) {
        if (secrets[i] != NULL && access(secrets[i], F_OK) == 0) {
            SAY(deploy,
                deploy->world.cluster.facts.master_key.reseals > 0
                    ? "next: take %s off this machine. Unless the last reseal has made it, it "
                      "serves only for older backups"
                    : "next: hand out %s and delete it here; the cluster has no copy",
                secrets[i]);
        }
    }
    for (const struct deploy_step *step = deploy->done;
         client != NULL && step < deploy->done + deploy->done_count; step++) {
        MEMORY_SCOPED char *name =
            step->kind == STEP_PARTITION && !deploy->config->partitions[step->index].claimable
                ? ssh_quote(deploy->config->partitions[step->index].name)
                : NULL;

        if (name != NULL) {
            SAY(deploy, "next: quadhsm role init --config %s --partition %s --role po, then co",
                client, name);
        }
    }
}

static int finish_apply(struct deploy *deploy)
{
    int status = deploy_guard_is_busy(&deploy->plan)
                     ? EXIT_DONE
                     : deploy_secrets_hand_out(deploy, deploy->config->recovery.out,
                                               deploy->config->shares.out);

    deploy_removed_carry_over(deploy);
    if (status == EXIT_DONE && deploy->changed == 0) {
        SAY(deploy, "nothing was changed: %s", agreement(&deploy->plan));
    }
    status = status == EXIT_DONE ? deploy_finish_rebuilding(deploy) : status;
    if (status != EXIT_DONE) {
        return status;
    }
    say_next(deploy);
    return deploy_check_complete(deploy);
}

static const struct deploy_command applying = {"the hosts do not fit the file", NULL, show,
                                               finish_apply};

static int show_plan(struct deploy *deploy)
{
    const struct deploy_plan *plan = &deploy->plan;
    int status = mark_adopted(deploy);

    deploy->only_looks = true;
    deploy->command = &applying;
    if (status == EXIT_DONE && options_flag(&deploy->cli->options, "offline")) {
        plan_offline(deploy);
    } else if (status == EXIT_DONE) {
        status = deploy_open_packages(deploy);
        status = status == EXIT_DONE ? deploy_survey(deploy) : status;
    }
    if (status != EXIT_DONE) {
        return status;
    }
    output_json_only(&deploy->cli->output, deploy_plan_json(plan));
    (void)show(deploy);
    if (plan->count == 0) {
        SAY(deploy, "nothing to do: %s", agreement(plan));
    } else {
        SAY(deploy, "%u step%s; nothing was changed", plan->count, plan->count == 1 ? "" : "s");
    }
    return deploy_check_complete(deploy);
}

int deploy_run_plan(struct cli *cli)
{
    return deploy_session(cli, DEPLOY_APPLY, show_plan);
}

static int apply(struct deploy *deploy)
{
    int status = mark_adopted(deploy);

    return status == EXIT_DONE ? deploy_run(deploy, &applying) : status;
}

int deploy_run_apply(struct cli *cli)
{
    return deploy_session(cli, DEPLOY_APPLY, apply);
}

/* ---- replace ---- */

static int confirm_replace(struct deploy *deploy)
{
    const struct deploy_plan *plan = &deploy->plan;

    deploy_plan_print(plan, &deploy->cli->output);
    if (plan->count == 0) {
        if (plan->unreached[0] == '\0') {
            SAY(deploy, "nothing to do: these hosts belong to the cluster, and run. To rebuild one "
                        "all the same, stop its service first");
        }
        return EXIT_DONE;
    }
    if (deploy_plan_has(plan, STEP_REPLACE)) {
        SAY(deploy,
            "what may be lost: no key or change that the cluster has. A former node never works "
            "again, and the audit trail loses the uses of keys that only this node has recorded");
    }
    if (deploy_plan_has(plan, STEP_GATEWAY_REVOKE)) {
        SAY(deploy, "what may be lost: a gateway stores nothing, but it refuses the users of each "
                    "partition until that partition's officer has consented");
    }
    return cli_confirm(deploy->cli, "rebuild these hosts");
}

static int finish_replace(struct deploy *deploy)
{
    int status = deploy_finish_rebuilding(deploy);

    return status == EXIT_DONE ? deploy_check_complete(deploy) : status;
}

static int replace(struct deploy *deploy)
{
    static const struct deploy_command command = {"the hosts cannot be rebuilt yet", NULL,
                                                  confirm_replace, finish_replace};
    const char *unknown = deploy_unknown_name(deploy, true, true);
    int status;

    if (unknown != NULL) {
        return deploy_refuse_name(deploy, unknown, "has no host, gateway or region");
    }
    status = deploy_need_client(deploy);
    return status == EXIT_DONE ? deploy_run(deploy, &command) : status;
}

int deploy_run_replace(struct cli *cli)
{
    return deploy_session(cli, DEPLOY_REPLACE, replace);
}
