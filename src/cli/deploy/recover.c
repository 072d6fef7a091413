/* `quadhsm deploy recover` gives the survivors of a lost majority a new one. survivors.c plans it.
 */
#include "cli/deploy/deploy.h"

#include <inttypes.h>
#include <string.h>

#include "base/clock.h"
#include "base/number.h"
#include "base/os/terminal.h"
#include "cli/deploy/session.h"

/* ---- the steps ---- */

static uint64_t known_generation(const struct deploy *deploy)
{
    uint64_t known =
        number_max(deploy_legacy_generation(deploy), deploy->world.cluster.facts.generation);

    for (unsigned i = 0; i < deploy->config->host_count; i++) {
        const struct deploy_seen *seen = &deploy->world.nodes[i];

        known = number_max(known, seen->origin == deploy->world.nodes[deploy->plan.first].origin
                                      ? seen->generation
                                      : 0);
    }
    return known;
}

static int take_back(struct deploy *deploy, const struct deploy_step *step)
{
    return deploy_script(deploy, &deploy->config->hosts[step->index], deploy_script_old_data_back,
                         NULL, DEPLOY_NO_INPUT, "taking the old data back", NULL);
}

static int give_key_file(struct deploy *deploy, const struct deploy_step *step)
{
    return deploy_rekey(deploy, step->index);
}

/* Before format 16, a node takes no generation from the clock. The new one must still outrank those
 * of lost hosts, which no machine may remember. */
static int recover_node(struct deploy *deploy, const struct deploy_step *step)
{
    struct bytes shares = cli_span(deploy->shares);
    uint64_t known = known_generation(deploy);
    bool checks = step->kind == STEP_RECOVER && !deploy_plan_has(&deploy->plan, STEP_KEY_FILE);
    int status = checks ? deploy_check_restart(deploy, step->index, true) : EXIT_DONE;
    char size[24], above[24];

    if (!deploy_world_allows(&deploy->world, FEATURE_STOLEN_HOSTS)) {
        known = number_max(
            known,
            restored_rank(&(struct backup_file_head){.generation = 0}, clock_unix_ms()).generation);
    }
    (void)snprintf(size, sizeof size, "%zu", shares.size);
    (void)snprintf(above, sizeof above, "%" PRIu64, known);
    if (status == EXIT_DONE) {
        status =
            deploy_script(deploy, &deploy->config->hosts[step->index], deploy_script_recover,
                          DEPLOY_VARIABLES({"recover", step->kind == STEP_RECOVER ? "yes" : "no"},
                                           {"size", size}, {"above", above}),
                          shares, "recovering the node", NULL);
    }
    deploy->goal.recovered = status == EXIT_DONE;
    return status;
}

static void describe_key_file(const struct deploy_plan *plan, const struct deploy_step *step,
                              struct text *text)
{
    text_add(text, "let %s unlock the node, as the file says",
             plan->config->hosts[step->index].unlock.file);
}

const struct deploy_step_type deploy_step_take_back = {
    AT_NODE, 0, take_back,
    .text = "start the node with the data that was set aside, because no survivor has other keys"};
const struct deploy_step_type deploy_step_key_file = {AT_NODE,
                                                      DOES_DISCARD | RUNS_FRESH | RUNS_AS_PART,
                                                      give_key_file, .describe = describe_key_file};
const struct deploy_step_type deploy_step_recover = {
    AT_NODE, DOES_DISCARD | RUNS_FRESH | RUNS_LAST, recover_node,
    .text = "recover the cluster from this node: restart it as the only voter, and unlock it"};
const struct deploy_step_type deploy_step_unlock = {AT_NODE, RUNS_LAST, recover_node,
                                                    .text = "unlock the recovered node"};

/* ---- the command ---- */

static int confirm_fenced(struct deploy *deploy)
{
    JSON_SCOPED json_t *others = deploy_plan_others(&deploy->plan);
    const struct output *output = &deploy->cli->output;
    JSON_SCOPED json_t *fenced = deploy_option_names(deploy->cli, "fenced", true);
    char names[DEPLOY_NAMES_ROOM], answer[DEPLOY_NAMES_ROOM];

    if (json_array_size(others) == 0) {
        return cli_confirm(deploy->cli, "recover the cluster");
    }
    (void)deploy_names_join(others, ",", names);
    if (json_array_size(fenced) == 0) {
        (void)fflush(output->out);
        if (!output->json) {
            (void)fprintf(
                output->err,
                "are these nodes off or fenced, and will they stay so: %s? [their names, if so] ",
                names);
            (void)fflush(output->err);
        }
        if (output->json || !terminal_ask(answer, sizeof answer)) {
            (void)fputc('\n', output->err);
            return output_misuse(
                output,
                "make sure that the other nodes are off or fenced, and confirm it with --fenced %s",
                names);
        }
        deploy_split_names(answer, fenced);
    }
    if (!deploy_names_cover(fenced, others) || !deploy_names_cover(others, fenced)) {
        return output_misuse(
            output, "nothing was done: confirm that exactly these nodes are off or fenced: %s",
            names);
    }
    return EXIT_DONE;
}

int deploy_recover_ask_shares(struct deploy *deploy)
{
    const char *set;
    int status;

    if (!deploy_plan_needs_shares(&deploy->plan)) {
        return EXIT_DONE;
    }
    set = deploy->world.nodes[deploy->plan.first].survivor.shares;
    SAY(deploy, "%s needs the shares of set %s", deploy->config->hosts[deploy->plan.first].name,
        set);
    (void)fflush(deploy->cli->output.out);
    status = share_input_unlock(deploy->cli, set, &deploy->shares);
    if (status != EXIT_DONE) {
        SAY(deploy,
            "no node was stopped. If the shares are lost, keep each unlocked survivor running, "
            "write `unlock: {method: file}` for it into the file, and run this again. If a locked "
            "survivor is still chosen, stop that one, and leave it out of --keep");
    }
    return status;
}

static int confirm(struct deploy *deploy)
{
    const struct deploy_plan *plan = &deploy->plan;
    const char *name = deploy->config->hosts[plan->first].name;
    int status = EXIT_DONE;

    if (!deploy_plan_has(plan, STEP_RECOVER)) {
        deploy_plan_print(plan, &deploy->cli->output);
        deploy->goal.recovered = !deploy_plan_has(plan, STEP_UNLOCK);
        if (plan->count == 0) {
            SAY(deploy, "nothing is left to do: the cluster is recovered");
        } else if (!cli_given(deploy->cli, "fenced")) {
            status = cli_confirm(deploy->cli, "go on with the recovery");
        }
        return status == EXIT_DONE ? deploy_recover_ask_shares(deploy) : status;
    }
    SAY(deploy, "cluster %s has no majority. %s is the best survivor", deploy->config->cluster,
        name);
    deploy_plan_print(plan, &deploy->cli->output);
    if (deploy->world.nodes[plan->first].generation < known_generation(deploy)) {
        SAY(deploy,
            "warning: %s has missed an earlier recovery or restore, and lacks all changes since. A "
            "backup may be newer",
            name);
    }
    SAY(deploy,
        "what may be lost: changes that %s lacks, such as the last new keys and revocations. The "
        "nodes that are not kept never work again with their present data",
        name);
    status = confirm_fenced(deploy);
    return status == EXIT_DONE ? deploy_recover_ask_shares(deploy) : status;
}

static int finish(struct deploy *deploy)
{
    JSON_SCOPED json_t *others = deploy_plan_others(&deploy->plan);
    char names[DEPLOY_NAMES_ROOM];
    int status;

    (void)json_object_set(deploy->result, "left_out", others);
    status = deploy_finish_rebuilding(deploy);
    if (status == EXIT_DONE && json_array_size(others) > 0) {
        SAY(deploy,
            "next: when the lost hosts are back, or new ones, run `quadhsm deploy replace %s %s`",
            deploy->goal.file, deploy_names_join(others, " ", names));
    }
    return status;
}

static int recover(struct deploy *deploy)
{
    static const struct deploy_command command = {
        "the cluster is not recovered, and no node was stopped", NULL, confirm, finish};
    const char *unknown = deploy_unknown_name(deploy, true, false);

    if (unknown != NULL) {
        return deploy_refuse_name(deploy, unknown, "has no region or node");
    }
    return json_array_size(deploy->goal.names) > 0
               ? deploy_run(deploy, &command)
               : output_misuse(&deploy->cli->output,
                               "name the surviving region or nodes with --keep");
}

int deploy_run_recover(struct cli *cli)
{
    return deploy_session(cli, DEPLOY_RECOVER, recover);
}
