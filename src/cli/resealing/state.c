/* Looks at the hosts, and runs plans. See state.h. */
#include "cli/resealing/state.h"

#include <inttypes.h>

#include "cli/deploy/rolling.h"

void resealing_close(struct resealing *resealing)
{
    resealing_journal_close(&resealing->journal);
    reseal_job_close(&resealing->job);
    secret_free(resealing->secret);
    json_decref(resealing->status);
}

bool resealing_is_new(const struct resealing *resealing, uint64_t generation)
{
    return resealing->journal.stage >= RESEALING_COMMITTED &&
           generation / RESTORED_GENERATIONS > resealing->journal.generation / RESTORED_GENERATIONS;
}

int resealing_look(struct resealing *resealing)
{
    struct deploy *deploy = resealing->deploy;
    struct resealing_hosts hosts = {.wanted = 0};
    int status = deploy_survey_hosts(deploy, resealing->seen);

    for (unsigned i = 0; status == EXIT_DONE && i < deploy->config->host_count; i++) {
        const struct deploy_seen *seen = &resealing->seen[i];
        bool is_ours = seen->origin == resealing->journal.origin;

        if (!deploy_json_has(resealing->journal.removed, deploy->config->hosts[i].name)) {
            hosts.wanted |= DEPLOY_HOST(i);
            hosts.reached |= seen->reached ? DEPLOY_HOST(i) : 0;
        }
        hosts.serving |=
            deploy_seen_serves(seen) && seen->generation >= resealing->journal.generation
                ? DEPLOY_HOST(i)
                : 0;
        hosts.resealed |=
            is_ours && resealing_is_new(resealing, seen->generation) ? DEPLOY_HOST(i) : 0;
        deploy->absent[i] = !deploy_seen_member(seen) || seen->state[0] == '\0';
    }
    resealing->hosts = hosts;
    return status;
}

int resealing_ask(struct resealing *resealing)
{
    json_decref(resealing->status);
    resealing->status = deploy_peek_cluster(resealing->deploy);
    return resealing_look(resealing);
}

const json_t *resealing_node(const struct resealing *resealing, const char *name)
{
    return deploy_json_find(json_object_get(resealing->status, "nodes"), "node", name);
}

const char *resealing_path(const struct resealing *resealing, const char *name,
                           char ret_path[PATH_MAX])
{
    (void)snprintf(ret_path, PATH_MAX, "%s/reseal-%" PRIu64 "/%s",
                   resealing->deploy->config->output, resealing->journal.number, name);
    return ret_path;
}

int resealing_load(const struct resealing *resealing, const char *path, const struct secret *secret,
                   struct backup_input *ret_input)
{
    const struct deploy *deploy = resealing->deploy;
    const struct backup_source source = {.place = path,
                                         .rclone_config = deploy->config->backups.rclone_config,
                                         .cluster = deploy->config->cluster,
                                         .secret = secret};
    int status = backup_input_open_source(deploy->cli, &source, false, ret_input);

    return status == EXIT_DONE ? backup_input_load_own(deploy->cli, ret_input) : status;
}

void resealing_add(struct resealing *resealing, const struct deploy_step_type *type, unsigned index)
{
    struct deploy_plan *plan = &resealing->plan;

    deploy_plan_add(plan, STEP_OWN, index);
    plan->steps[plan->count - 1].type = type;
}

int resealing_run(struct resealing *resealing, resealing_planner plan)
{
    const struct deploy *deploy = resealing->deploy;
    int status = DEPLOY_WAITS;

    while (status == DEPLOY_WAITS) {
        status = resealing_ask(resealing);
        if (status != EXIT_DONE) {
            return status;
        }
        deploy_plan_begin(deploy->config, deploy->packages.version, &resealing->plan);
        plan(resealing);
        if (resealing->plan.conflict_count > 0) {
            return deploy_survey_refuse(deploy, &resealing->plan, "the reseal cannot go on yet");
        }
        status = deploy_runner_approved(&resealing->runner, &resealing->plan);
    }
    return status;
}
