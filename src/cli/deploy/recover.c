/* `quadhsm deploy recover` gives the survivors of a lost majority a new one.
 *
 * The best survivor restarts as a cluster of its own, in a new generation. The other survivors
 * serve the applications until it is unlocked, because only an unlocked node can prove to them that
 * they are left out. They then join it anew, as `deploy replace` would let them. */
#include "cli/deploy/recover.h"

#include <inttypes.h>
#include <string.h>

#include "base/os/terminal.h"
#include "base/os/thread.h"
#include "cli/deploy/deploy.h"
#include "cli/deploy/rolling.h"
#include "cli/deploy/runner.h"
#include "cli/deploy/scripts.h"
#include "cli/deploy/steps.h"
#include "cli/deploy/survivors.h"
#include "cli/shares/share_input.h"

#define NAMES_ROOM (2u * NODES_MAX * (NODE_NAME_LENGTH_MAX + 2u))
#define SEPARATORS ", \t"
#define LOOKS_MAX 3u /* Nodes need some seconds to find that their majority is gone. */

struct recovery {
    struct deploy_runner runner;
    uint64_t named; /* the hosts of --keep */
    struct deploy_seen seen[NODES_MAX];
    struct deploy_plan plan;
    unsigned best;
    bool confirmed;  /* Another command has shown its plan. */
    bool unanswered; /* No node answers the client, and each further try would cost its time-out. */
    json_t *others;  /* the names of the nodes that are not kept */
    struct secret *shares; /* as text; NULL: the survivor needs none */
};

static void recovery_close(struct recovery *recovery)
{
    json_decref(recovery->others);
    secret_free(recovery->shares);
}

/* ---- the steps ---- */

static int take_back(struct deploy *deploy, const struct deploy_step *step)
{
    return deploy_script(deploy, &deploy->config->hosts[step->index], deploy_script_old_data_back,
                         NULL, "", "taking the old data back", NULL);
}

static int give_key_file(struct deploy *deploy, const struct deploy_step *step)
{
    return deploy_rekey(deploy, step->index, NULL);
}

static int run_script(struct deploy *deploy, const struct deploy_step *step)
{
    const struct recovery *recovery = deploy->command;
    struct bytes shares = cli_span(recovery->shares);
    const struct process_input input = {.base = shares.base, .size = shares.size};
    char size[24], above[24];
    const struct deploy_variable variables[] = {
        {"recover", step->kind == STEP_RECOVER ? "yes" : "no"},
        {"size", size},
        {"above", above},
        {NULL, NULL}};

    (void)snprintf(size, sizeof size, "%zu", shares.size);
    (void)snprintf(above, sizeof above, "%" PRIu64, deploy_known_generation(deploy));
    return deploy_script_feed(deploy, &deploy->config->hosts[step->index], deploy_script_recover,
                              variables, &input, shares.size > 0, "recovering the node");
}

static void describe_key_file(const struct deploy_plan *plan, const struct deploy_step *step,
                              struct text *text)
{
    text_add(text, "let %s unlock the node, as the file says",
             plan->config->hosts[step->index].unlock.file);
}

const struct deploy_step_type deploy_step_take_back = {
    .place = AT_NODE,
    .text = "start the node with the data that was set aside, because no survivor has other keys",
    .run = take_back,
};

const struct deploy_step_type deploy_step_key_file = {
    .place = AT_NODE,
    .describe = describe_key_file,
    .run = give_key_file,
};

const struct deploy_step_type deploy_step_recover = {
    .place = AT_NODE,
    .text = "recover the cluster from this node: restart it as the only voter, and unlock it",
    .run = run_script,
};

const struct deploy_step_type deploy_step_unlock = {
    .place = AT_NODE,
    .text = "unlock the recovered node",
    .run = run_script,
};

/* ---- planning ---- */

/* Append the words of @text to @words. */
static void split(const char *text, json_t *words)
{
    for (text += strspn(text, SEPARATORS); *text != '\0'; text += strspn(text, SEPARATORS)) {
        size_t length = strcspn(text, SEPARATORS);

        (void)json_array_append_new(words, json_stringn_nocheck(text, length));
        text += length;
    }
}

/* Owns: json_decref(). */
static json_t *option_words(const struct cli *cli, const char *option)
{
    json_t *words = json_array();

    for (unsigned i = 0; options_many(&cli->options, option, i) != NULL; i++) {
        split(options_many(&cli->options, option, i), words);
    }
    return words;
}

static int read_kept(const struct deploy *deploy, uint64_t *kept)
{
    JSON_SCOPED json_t *names = option_words(deploy->cli, "keep");

    for (size_t i = 0; i < json_array_size(names); i++) {
        const char *name = json_string_value(json_array_get(names, i));
        uint64_t hosts = deploy_hosts_named(deploy->config, name);

        if (hosts == 0) {
            return output_misuse(&deploy->cli->output, "--keep: %s has no region or node %s",
                                 options_argument(&deploy->cli->options, 0), name);
        }
        *kept |= hosts;
    }
    return *kept != 0 ? EXIT_DONE
                      : output_misuse(&deploy->cli->output,
                                      "name the surviving region or nodes with --keep");
}

static int try_plan(struct recovery *recovery)
{
    struct deploy *deploy = recovery->runner.deploy;
    struct deploy_survivors survivors = {.seen = recovery->seen};
    JSON_SCOPED json_t *state = NULL;
    int status = deploy_survey_hosts(deploy, recovery->seen);

    if (status != EXIT_DONE) {
        return status;
    }
    if ((recovery->named & ~deploy->unreached) == 0) {
        return deploy_check_reached(deploy, recovery->seen);
    }
    if (!recovery->unanswered) {
        survivors.status = state = deploy_peek_cluster(deploy);
    }
    recovery->unanswered = state == NULL;
    survivors.kept = recovery->runner.goal.nodes = recovery->named & ~deploy->unreached;
    deploy_plan_begin(deploy->config, deploy->packages.version, &recovery->plan);
    recovery->best = deploy_survivors_plan(&survivors, &recovery->plan);
    json_decref(recovery->others);
    recovery->others = deploy_survivors_others(&survivors, deploy->config);
    return EXIT_DONE;
}

static int make_plan(struct recovery *recovery)
{
    int status = try_plan(recovery);

    for (unsigned i = 1; status == EXIT_DONE && recovery->plan.conflict_count > 0; i++) {
        if (i == LOOKS_MAX) {
            return deploy_survey_refuse(recovery->runner.deploy, &recovery->plan,
                                        "the cluster is not recovered, and no node was stopped");
        }
        thread_sleep_us(DEPLOY_SILENT_US);
        status = try_plan(recovery);
    }
    return status;
}

static bool only_starts(const struct deploy_plan *plan)
{
    return (deploy_plan_hosts(plan, STEP_START_OLD) | deploy_plan_hosts(plan, STEP_TAKE_BACK)) != 0;
}

/* Starting a survivor needs no consent, because it loses nothing. */
static int start_survivors(struct recovery *recovery)
{
    const struct deploy *deploy = recovery->runner.deploy;
    int status = deploy_runner_steps(&recovery->runner, &recovery->plan, recovery->plan.count);

    recovery->unanswered = false;
    if (status == EXIT_DONE) {
        status = make_plan(recovery);
    } else {
        output_say(
            &deploy->cli->output,
            "note: to go on without a survivor that does not start, name the others with --keep");
    }
    if (status == EXIT_DONE && only_starts(&recovery->plan)) {
        return deploy_fail(
            deploy, EXIT_FAILED, "mend it, or name only the other survivors with --keep",
            "%s has stopped again", deploy_step_place(deploy->config, &recovery->plan.steps[0]));
    }
    return status;
}

/* ---- asking ---- */

static void join_names(const json_t *names, const char *separator, char ret_text[NAMES_ROOM])
{
    ret_text[0] = '\0';
    for (size_t i = 0; i < json_array_size(names); i++) {
        (void)text_join(ret_text, NAMES_ROOM, separator, "%s",
                        json_string_value(json_array_get(names, i)));
    }
}

static bool has_all(const json_t *names, const json_t *wanted)
{
    for (size_t i = 0; i < json_array_size(wanted); i++) {
        if (!deploy_json_has(names, json_string_value(json_array_get(wanted, i)))) {
            return false;
        }
    }
    return true;
}

static int confirm_fenced(const struct recovery *recovery)
{
    const struct deploy *deploy = recovery->runner.deploy;
    const struct output *output = &deploy->cli->output;
    JSON_SCOPED json_t *fenced = option_words(deploy->cli, "fenced");
    char names[NAMES_ROOM], answer[NAMES_ROOM];

    if (json_array_size(recovery->others) == 0) {
        return cli_confirm(deploy->cli, "recover the cluster");
    }
    join_names(recovery->others, ",", names);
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
        split(answer, fenced);
    }
    if (!has_all(fenced, recovery->others) || !has_all(recovery->others, fenced)) {
        return output_misuse(
            output, "nothing was done: confirm that exactly these nodes are off or fenced: %s",
            names);
    }
    return EXIT_DONE;
}

/* This is for a run that continues an earlier one. */
static int confirm_rest(struct deploy *deploy, const struct deploy_plan *plan)
{
    if (plan->count == 0) {
        output_say(&deploy->cli->output, "nothing is left to do: the cluster is recovered");
    }
    if (plan->count == 0 || cli_given(deploy->cli, "fenced")) {
        return EXIT_DONE;
    }
    return cli_confirm(deploy->cli, "go on with the recovery");
}

static int read_shares(struct recovery *recovery)
{
    const struct deploy *deploy = recovery->runner.deploy;
    const struct deploy_seen *best = &recovery->seen[recovery->best];
    const char *name = deploy->config->hosts[recovery->best].name;
    int status;

    if (!deploy_survivors_need_shares(best, &recovery->plan)) {
        return EXIT_DONE;
    }
    output_say(&deploy->cli->output, "%s needs the shares of set %s", name, best->survivor.shares);
    (void)fflush(deploy->cli->output.out);
    status = share_input_unlock(deploy->cli, best->survivor.shares, &recovery->shares);
    if (status != EXIT_DONE) {
        output_say(
            &deploy->cli->output,
            "no node was stopped. If the shares are lost, keep each unlocked survivor running, "
            "write `unlock: {method: file}` for it into the file, and run this again. If a locked "
            "survivor is still chosen, stop that one, and leave it out of --keep");
    }
    return status;
}

/* ---- the command ---- */

static void show_plan(const struct recovery *recovery)
{
    const struct deploy *deploy = recovery->runner.deploy;
    const struct output *output = &deploy->cli->output;
    const char *name = deploy->config->hosts[recovery->best].name;

    output_say(output, "cluster %s has no majority. %s is the best survivor",
               deploy->config->cluster, name);
    deploy_plan_print(&recovery->plan, output);
    if (recovery->seen[recovery->best].generation < deploy_known_generation(deploy)) {
        output_say(output,
                   "warning: %s has missed an earlier recovery or restore, and lacks all changes "
                   "since. A backup may be newer",
                   name);
    }
    output_say(output,
               "what may be lost: changes that %s lacks, such as the last new keys and "
               "revocations. The nodes that are not kept never work again with their present data",
               name);
}

/* The operator may take long to answer, and the majority may return meanwhile. */
static int check_again(struct recovery *recovery)
{
    const struct deploy *deploy = recovery->runner.deploy;
    JSON_SCOPED json_t *before = deploy_plan_json(&recovery->plan);
    JSON_SCOPED json_t *after = NULL;
    int status = make_plan(recovery);

    if (status != EXIT_DONE) {
        return status;
    }
    after = deploy_plan_json(&recovery->plan);
    if (!json_equal(before, after)) {
        return deploy_fail(deploy, EXIT_FAILED, "run the same command again",
                           "the survivors have changed meanwhile, so no node was stopped");
    }
    if (deploy_plan_hosts(&recovery->plan, STEP_KEY_FILE) != 0) {
        return EXIT_DONE; /* That step makes a key file, and checks the configuration. */
    }
    return deploy_check_restart(deploy, recovery->best, &recovery->seen[recovery->best], false);
}

/* Run the steps at the best survivor, which come first in the plan. */
static int recover_best(struct recovery *recovery)
{
    const struct deploy_plan *plan = &recovery->plan;
    bool begins = deploy_plan_hosts(plan, STEP_RECOVER) != 0;
    unsigned count = 0;
    int status = EXIT_DONE;

    recovery->runner.shown = begins;
    recovery->runner.confirm = begins ? NULL : confirm_rest;
    if (begins && !recovery->confirmed) {
        show_plan(recovery);
        status = confirm_fenced(recovery);
    }
    if (status == EXIT_DONE) {
        status = read_shares(recovery);
    }
    if (status == EXIT_DONE && begins) {
        status = check_again(recovery);
    }
    while (count < plan->count && plan->steps[count].index == recovery->best) {
        count++;
    }
    return status == EXIT_DONE ? deploy_runner_steps(&recovery->runner, plan, count) : status;
}

static int rejoin_others(struct recovery *recovery)
{
    struct deploy *deploy = recovery->runner.deploy;
    char names[NAMES_ROOM];
    int status;

    (void)json_object_set(deploy->result, "left_out", recovery->others);
    if (!deploy_has_client(deploy)) {
        return deploy_fail(deploy, EXIT_FAILED,
                           "run this again with the --config of an administrator. If all are lost, "
                           "enroll one at the recovered node, as disasters.md says",
                           "the cluster is recovered, but no node can join without %s",
                           deploy->client);
    }
    status = deploy_runner_finish(&recovery->runner);
    join_names(recovery->others, " ", names);
    if (status == EXIT_DONE && names[0] != '\0') {
        output_say(
            &deploy->cli->output,
            "next: when the lost hosts are back, or new ones, run `quadhsm deploy replace %s %s`",
            options_argument(&deploy->cli->options, 0), names);
    }
    return status;
}

static int regain_majority(struct recovery *recovery)
{
    struct deploy *deploy = recovery->runner.deploy;
    void *caller = deploy->command;
    int status;

    deploy->command = recovery;
    deploy->keeps_files = true;
    status = make_plan(recovery);
    if (status == EXIT_DONE && only_starts(&recovery->plan)) {
        status = start_survivors(recovery);
    }
    if (status == EXIT_DONE) {
        status = recover_best(recovery);
    }
    deploy->command = caller;
    return status;
}

int deploy_recover_alone(struct deploy *deploy, uint64_t kept)
{
    SCOPED(recovery_close)
    struct recovery recovery = {.runner.deploy = deploy, .named = kept, .confirmed = true};

    return regain_majority(&recovery);
}

static int recover(struct deploy *deploy)
{
    SCOPED(recovery_close)
    struct recovery recovery = {.runner = {.deploy = deploy, .goal.rebuilds = true}};
    int status = read_kept(deploy, &recovery.named);

    if (status == EXIT_DONE) {
        status = deploy_runner_init(&recovery.runner);
    }
    if (status == EXIT_DONE) {
        status = regain_majority(&recovery);
    }
    return status == EXIT_DONE ? rejoin_others(&recovery) : status;
}

int deploy_run_recover(struct cli *cli)
{
    return deploy_session(cli, recover);
}
