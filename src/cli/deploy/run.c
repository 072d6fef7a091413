/* The loop of all commands.
 *
 *   observe -> plan -> show and ask, once -> write the job -> guard and take steps -> finish
 *      ^                                                              |
 *      +--------------------------------------------------------------+
 *        before a step that stops or wipes, after approvals, or when the cluster has begun to run
 *
 * Each look finds out which steps are done, so a command that was killed goes on from any machine.
 * Within a run, no step is taken twice. */
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/duration.h"
#include "base/os/thread.h"
#include "cli/deploy/session.h"
#include "cli/term/progress.h"

#define AGAIN (-2)          /* in place of an exit status: observe, and plan again */
#define IDLE_PASSES_MAX 64u /* without a step, because officers had to sign or nodes to answer */
#define POLL_US 300000u
#define WAIT_MS 60000u /* without progress of a node that catches up */
#define SETTLE_MS \
    15000u /* A node that an operator has drained keeps the cluster from its health. */
#define TERMINAL_WAIT_S 3600u

/* ---- waiting for the cluster ---- */

/* A number that grows while a node catches up. */
static unsigned progress_of(const struct facts *facts)
{
    unsigned sum = 0;

    for (unsigned i = 0; i < facts->node_count; i++) {
        const struct facts_condition *condition = &facts->nodes[i].condition;

        sum += condition->catching_up ? condition->catch_up_percent : condition->known ? 100 : 0;
    }
    return sum;
}

int deploy_await(struct deploy *deploy, unsigned except, bool healthy)
{
    const struct deploy_world *world = &deploy->world;
    uint64_t absent = deploy->plan.absent, began_ms = clock_monotonic_ms();
    char detail[DEPLOY_DETAIL_ROOM] = "";

    for (unsigned progress = 0;; thread_sleep_us(POLL_US)) {
        deploy_observe_cluster(deploy);
        if (progress_of(&world->cluster.facts) > progress) {
            progress = progress_of(&world->cluster.facts);
            began_ms = clock_monotonic_ms();
        }
        if (!deploy_world_answers(world, absent, except)) {
            if (clock_monotonic_ms() - began_ms >= WAIT_MS) {
                break;
            }
        } else if (!healthy || deploy->verdict.health == VERDICT_HEALTHY ||
                   deploy_world_gone(world, absent) != 0 ||
                   clock_monotonic_ms() - began_ms >= SETTLE_MS) {
            return EXIT_DONE;
        }
    }
    (void)text_append(detail, sizeof detail, "%s\n`quadhsm cluster status --config %s` shows more",
                      world->cluster.answered ? deploy->verdict.headline : "no node can be asked",
                      deploy->client);
    return deploy_fail(deploy, EXIT_FAILED, detail, "not all nodes of the cluster answer");
}

/* ---- waiting for the officers ---- */

/* Nodes of all releases name the beginning of the approval's id only in the detail. */
static const Quadhsm__ApprovalInfo *find_approval(const Quadhsm__Response *list,
                                                  const char *refusal, char ret_id[33])
{
    static const char lead[] = "approval sign ";
    const char *id = strstr(refusal, lead);

    id = id != NULL ? id + strlen(lead) : "";
    (void)snprintf(ret_id, 33, "%.*s", (int)strspn(id, "0123456789abcdef"), id);
    for (size_t i = 0; list != NULL && ret_id[0] != '\0' && i < list->approvals->n_approvals; i++) {
        const Quadhsm__ApprovalInfo *info = list->approvals->approvals[i];
        JSON_SCOPED json_t *hex = cli_json_hex(info->id.data, info->id.len);

        if (text_begins(text_bytes(json_string_value(hex)), ret_id)) {
            return info;
        }
    }
    return NULL;
}

/* Returns EXIT_DONE if all are signed, or DEPLOY_WAITS. With @shows, it also lists them. */
static int check_approvals(struct deploy *deploy, bool shows)
{
    ANSWER_SCOPED Quadhsm__Response *list = NULL;
    Quadhsm__ApprovalList ask = {0};
    int status = EXIT_DONE;
    char id[33];

    if (deploy_link_open(deploy, false) == EXIT_DONE) {
        (void)!cli_try(&deploy->link, CLI_OP(approval_list, &ask), CLI_RESULT(APPROVALS), &list);
    }
    for (size_t i = 0; i < json_array_size(deploy->approvals); i++) {
        const Quadhsm__ApprovalInfo *info =
            find_approval(list, deploy_names_at(deploy->approvals, i), id);
        const char *sentence = info != NULL ? strstr(info->text, "\nallows") : NULL;

        sentence = sentence != NULL ? sentence + 1 : "";
        if (shows) {
            SAY(deploy, "  %s  %.*s", id, (int)strcspn(sentence, "\n"), sentence);
        } else if (info == NULL && list != NULL && id[0] != '\0') {
            return deploy_fail(deploy, EXIT_FAILED, "the same command asks for a new one",
                               "approval %s was refused or cancelled, or has expired", id);
        }
        status = info == NULL || info->n_officers < info->needed ? DEPLOY_WAITS : status;
    }
    return status;
}

static void call_officers(struct deploy *deploy)
{
    SAY(deploy,
        "call the officers now. They run `quadhsm approval sign ID --key KEY` for each of these:");
    (void)check_approvals(deploy, true);
    (void)fflush(deploy->cli->output.out);
}

static int await_officers(struct deploy *deploy, uint32_t wait_s)
{
    uint64_t end_ms = clock_monotonic_ms() + wait_s * UINT64_C(1000);
    struct progress *progress =
        progress_begin(&deploy->cli->output, true, "waiting for the officers");
    char detail[16384];
    struct text text = text_begin(detail, sizeof detail, "`quadhsm approval list` has the rest\n");
    int status = DEPLOY_WAITS;

    while (status == DEPLOY_WAITS && clock_monotonic_ms() < end_ms) {
        thread_sleep_us(1000000);
        status = check_approvals(deploy, false);
    }
    progress_end(progress);
    if (status != DEPLOY_WAITS) {
        return status == EXIT_DONE ? AGAIN : status;
    }
    for (size_t i = 0; i < json_array_size(deploy->approvals); i++) {
        text_add(&text, "%s\n", deploy_names_at(deploy->approvals, i));
    }
    return deploy_report(deploy, EXIT_FAILED, QH_EAPPROVAL, detail,
                         "the rest of the plan waits: officers must approve it first");
}

/* ---- planning ---- */

static int make_plan(struct deploy *deploy)
{
    int status = deploy_observe(deploy);

    while (status == EXIT_DONE) {
        deploy_plan_make(&deploy->goal, &deploy->world, &deploy->plan);
        if (deploy->plan.needs == 0) {
            break;
        }
        status = deploy_observe_more(deploy, deploy->plan.needs);
    }
    return status;
}

/* The last step of a killed run can happen between the look at its host and that at the cluster,
 * and nodes need some seconds to find that their majority is gone. So a conflict must persist. */
int deploy_survey(struct deploy *deploy)
{
    const struct deploy_plan *plan = &deploy->plan;
    unsigned looks = deploy->goal.kind == DEPLOY_RESEAL    ? 4
                     : deploy->goal.kind == DEPLOY_RECOVER ? 3
                                                           : 2;
    char detail[DEPLOY_DETAIL_ROOM];
    struct text text = text_begin(detail, sizeof detail, "and more, once these are solved\n");
    int status = make_plan(deploy);

    while (status == EXIT_DONE && plan->conflicts.count > 0 && plan->refusal[0] == '\0' &&
           --looks > 0) {
        thread_sleep_us(DEPLOY_SILENT_US);
        status = make_plan(deploy);
    }
    if (status != EXIT_DONE || plan->conflicts.count == 0) {
        return status;
    }
    for (unsigned i = 0; i < plan->conflicts.count; i++) {
        const char *line = plan->conflicts.all[i];

        text_add(&text, "%s%s", line,
                 line[0] == '\0' || line[strlen(line) - 1] == '\n' ? "" : "\n");
    }
    if (plan->refusal[0] == '\0') {
        return deploy_fail(deploy, EXIT_FAILED, detail, "%s",
                           deploy->goal.agreed && deploy->done_count > 0
                               ? "the command cannot go on yet"
                               : deploy->command->refusal);
    }
    return plan->refusal_status == EXIT_USAGE
               ? output_misuse(&deploy->cli->output, "%s", plan->refusal)
               : deploy_fail(deploy, plan->refusal_status, detail, "%s", plan->refusal);
}

/* Collect the steps and notes of all plans. The operator has seen the first plan. */
static void note_plan(struct deploy *deploy)
{
    JSON_SCOPED json_t *json = deploy_plan_json(&deploy->plan);
    size_t known = json_array_size(deploy->steps);

    for (unsigned i = 0; i < deploy->plan.notes.count; i++) {
        const char *note = deploy->plan.notes.all[i];

        if (deploy->goal.agreed && !deploy_names_has(deploy->notes, note)) {
            SAY(deploy, "note: %s", note);
        }
        deploy_names_set(deploy->notes, note, true);
    }
    for (unsigned i = 0; i < deploy->plan.count; i++) {
        json_t *step = json_array_get(json_object_get(json, "steps"), i);
        size_t k = 0;

        while (k < known && !json_equal(json_array_get(deploy->steps, k), step)) {
            k++;
        }
        if (k == known) {
            (void)json_array_append(deploy->steps, step);
        }
    }
}

/* ---- steps ---- */

static bool is_done(const struct deploy *deploy, const struct deploy_step *step)
{
    for (const struct deploy_step *done = deploy->done; done < deploy->done + deploy->done_count;
         done++) {
        if (done->kind == step->kind && done->index == step->index &&
            done->partitions == step->partitions) {
            return true;
        }
    }
    return false;
}

static void say_step(const struct deploy *deploy, const char *state, const struct deploy_step *step)
{
    char text[DEPLOY_NOTE_ROOM];

    SAY(deploy, "%s: %s: %s", state, deploy_step_place(deploy->config, step),
        deploy_step_text(&deploy->plan, step, text));
}

/* Guard and run @count steps of one kind. */
static int take(struct deploy *deploy, const struct deploy_step *steps, unsigned count)
{
    const struct deploy_step_type *type = deploy_step_type(steps);
    struct deploy_step all = *steps;
    struct progress *progress = NULL;
    char text[DEPLOY_NOTE_ROOM];
    int status;

    for (unsigned i = 0; i < count; i++) {
        enum deploy_verdict verdict = deploy_guard(&deploy->plan, &steps[i], false, text);

        if (verdict == GUARD_WAITS) {
            status = deploy_await(deploy, steps[i].index, false);
            return status == EXIT_DONE ? AGAIN : status;
        }
        if (verdict == GUARD_REFUSES) {
            return deploy_fail(deploy, EXIT_FAILED, "", "%s", text);
        }
        all.hosts |= (type->traits & RUNS_TOGETHER) != 0 ? DEPLOY_HOST(steps[i].index) : 0;
    }
    if ((type->traits & RUNS_PROMPTING) == 0) {
        progress = progress_begin(&deploy->cli->output, all.kind != STEP_INSTALL,
                                  deploy_step_text(&deploy->plan, steps, text));
    }
    status = type->run(deploy, &all);
    progress_end(progress);
    for (unsigned i = 0; status == EXIT_DONE && i < count && deploy->done_count < DEPLOY_STEPS_MAX;
         i++) {
        deploy->done[deploy->done_count++] = steps[i];
        if ((type->traits & RUNS_QUIETLY) == 0) {
            say_step(deploy, "done", &steps[i]);
        }
        deploy->changed++;
    }
    if (status == DEPLOY_WAITS) {
        say_step(deploy, "needs an approval", steps);
    }
    (void)fflush(deploy->cli->output.out);
    return status;
}

/* After a step that waits for an approval, the independent steps still run, and so open their own
 * approvals. @fresh: nothing has happened since the world was observed. */
static int take_steps(struct deploy *deploy, bool fresh)
{
    const struct deploy_plan *plan = &deploy->plan;
    uint64_t waiting[AT_GATEWAY + 1] = {0}; /* a set of hosts for each place */
    bool waits = false;

    for (unsigned i = 0, count; i < plan->count - plan->foreseen; i += count) {
        const struct deploy_step *step = &plan->steps[i];
        const struct deploy_step_type *type = deploy_step_type(step);
        uint64_t host = type->place != AT_CLUSTER ? DEPLOY_HOST(step->index) : 0;
        char text[DEPLOY_NOTE_ROOM];
        int status;

        for (count = 1; (type->traits & RUNS_TOGETHER) != 0 && i + count < plan->count &&
                        step[count].kind == step->kind && !is_done(deploy, step) &&
                        !is_done(deploy, &step[count]);) {
            count++;
        }
        if (is_done(deploy, step) && ((type->traits & RUNS_LAST) != 0 || plan->unasked)) {
            return deploy_fail(deploy, EXIT_FAILED, "see `quadhsm deploy status FILE`",
                               "%s needs this step again: %s",
                               deploy_step_place(deploy->config, step),
                               deploy_step_text(plan, step, text));
        }
        if (waits && (type->traits & RUNS_GATE) != 0) {
            break;
        }
        if (is_done(deploy, step) || (waits && (type->traits & RUNS_ORDERED) != 0) ||
            (waiting[type->place] & host) != 0) {
            continue;
        }
        status = (type->traits & RUNS_FRESH) != 0 && !fresh ? AGAIN : take(deploy, step, count);
        if (status == DEPLOY_WAITS && (type->traits & RUNS_GATE) == 0) {
            waiting[type->place] |= host;
            waits = true;
        } else if (status != EXIT_DONE || (type->traits & RUNS_LAST) != 0) {
            return status == EXIT_DONE ? AGAIN : status;
        } else {
            fresh = fresh && (type->traits & RUNS_AS_PART) != 0;
        }
    }
    return waits ? DEPLOY_WAITS : plan->unasked ? AGAIN : EXIT_DONE;
}

/* ---- the loop ---- */

/* Ask, and then write the job before the first step. */
static int begin(struct deploy *deploy)
{
    const struct deploy_plan *plan = &deploy->plan;
    struct deploy_job job = deploy_plan_job(plan);
    bool opens = deploy->goal.kind >= DEPLOY_RESTART && !plan->repeats &&
                 (plan->count > 0 || plan->continues);
    int status;

    if (opens) {
        deploy_job_close(&deploy->world.job);
        deploy->world.job = job;
    } else {
        deploy_job_close(&job);
    }
    status = deploy->command->confirm(deploy);
    deploy_plan_agree(plan, &deploy->goal);
    if (status == EXIT_DONE && deploy_plan_hosts_with(plan, RUNS_LOGGED_IN) != 0 &&
        !deploy_plan_has(plan, STEP_TRUST) && !deploy_plan_has(plan, STEP_RECOVER)) {
        status = deploy_ask_officer(deploy, deploy_plan_has(plan, STEP_INIT));
    }
    if (status == EXIT_DONE) {
        status = deploy_stolen_save(deploy);
    }
    if (status == EXIT_DONE && (opens || deploy->unshared)) {
        status = opens ? deploy_job_save(deploy, (enum deploy_stage)deploy->world.job.stage)
                       : deploy_job_share(deploy);
    }
    return status;
}

static int read_wait(const struct deploy *deploy, uint32_t *ret_wait_s)
{
    const char *time = options_maybe_text(&deploy->cli->options, "wait");

    *ret_wait_s =
        deploy->goal.kind != DEPLOY_APPLY && isatty(STDIN_FILENO) == 1 ? TERMINAL_WAIT_S : 0;
    return time == NULL || duration_parse(time, ret_wait_s)
               ? EXIT_DONE
               : output_misuse(&deploy->cli->output,
                               "--wait must be a duration such as 0s, 30m or 12h");
}

/* Take the steps of the present plan, and wait for what its rest needs. */
static int run_pass(struct deploy *deploy, bool fresh, uint32_t wait_s, bool *awaited)
{
    int status;

    (void)json_array_clear(deploy->approvals);
    (void)fflush(deploy->cli->output.out);
    status = take_steps(deploy, fresh);
    if (status != AGAIN && json_array_size(deploy->approvals) > 0) {
        call_officers(deploy);
    }
    if (status == DEPLOY_WAITS) {
        return await_officers(deploy, wait_s);
    }
    if (status != EXIT_DONE || !deploy->plan.partial) {
        return status;
    }
    if (*awaited) {
        return deploy->goal.kind == DEPLOY_APPLY
                   ? EXIT_DONE
                   : deploy_fail(deploy, EXIT_FAILED, "see `quadhsm deploy status FILE`",
                                 "the cluster has no majority");
    }
    *awaited = true;
    status = deploy_await(deploy, NODES_MAX, false);
    return status == EXIT_DONE ? AGAIN : status;
}

int deploy_run(struct deploy *deploy, const struct deploy_command *command)
{
    bool awaited = false;
    uint32_t wait_s;
    int status = read_wait(deploy, &wait_s);

    deploy->command = command;
    status = status == EXIT_DONE ? deploy_open_packages(deploy) : status;
    if (status != EXIT_DONE) {
        return status;
    }
    status = AGAIN;
    for (unsigned pass = 0; status == AGAIN; pass++) {
        bool asks;

        if (pass > deploy->done_count + IDLE_PASSES_MAX) {
            return deploy_fail(deploy, EXIT_FAILED, "see `quadhsm approval list`",
                               "the steps wait again and again");
        }
        status = deploy_survey(deploy);
        asks = !deploy->goal.agreed && !deploy->plan.unasked;
        awaited = awaited && deploy->plan.partial;
        if (status == EXIT_DONE) {
            note_plan(deploy);
            status = asks ? begin(deploy) : EXIT_DONE;
        }
        if (status != EXIT_DONE && deploy->done_count == 0) {
            return status;
        }
        if (status == EXIT_DONE) {
            status = run_pass(deploy, !asks, wait_s, &awaited);
        }
    }
    if (status == EXIT_DONE) {
        return command->finish(deploy);
    }
    SAY(deploy, "stopped: fix the cause, then run the same command again. It goes on from here");
    return status;
}

int deploy_abort(struct deploy *deploy)
{
    static const struct deploy_command command = {.refusal = "nothing is aborted"};
    const char *kind = deploy_job_kinds[deploy->goal.kind];
    int status;

    deploy->command = &command;
    status = deploy_survey(deploy);
    if (status == EXIT_DONE && deploy->plan.continues) {
        status = deploy_job_save(deploy, STAGE_NONE);
    }
    if (status != EXIT_DONE) {
        return status;
    }
    return output_result(
        &deploy->cli->output, json_pack("{s:i}", "changed", (int)deploy->plan.continues),
        deploy->plan.continues
            ? "the %s is ended, and the hosts stay as they are: see `quadhsm deploy plan FILE`"
            : "no %s is unfinished, so nothing was changed",
        kind);
}

/* ---- the result ---- */

int deploy_say_health(struct deploy *deploy, json_t *result)
{
    int status = deploy_await(deploy, NODES_MAX, deploy->changed > 0);

    if (status != EXIT_DONE) {
        json_decref(result);
        return status;
    }
    (void)json_object_set_new(result, "health",
                              json_string(verdict_health_name(deploy->verdict.health)));
    (void)json_object_set_new(result, "verdict", cli_json_text(deploy->verdict.headline));
    output_json_only(&deploy->cli->output, result);
    SAY(deploy, "%s  %s", deploy->config->cluster, deploy->verdict.headline);
    return EXIT_DONE;
}

int deploy_finish_rebuilding(struct deploy *deploy)
{
    int status =
        deploy->goal.kind != DEPLOY_APPLY ? deploy_gateway_users_say_left(deploy) : EXIT_DONE;
    json_t *result;

    if (status != EXIT_DONE) {
        return status;
    }
    result = deploy_plan_json(&deploy->plan);
    (void)json_object_set(result, "steps", deploy->steps);
    (void)json_object_set(result, "notes", deploy->notes);
    (void)json_object_set_new(result, "changed", json_integer(deploy->changed));
    if (deploy->goal.kind != DEPLOY_APPLY) {
        (void)json_object_update(result, deploy->result);
    }
    return deploy_say_health(deploy, result);
}

int deploy_check_complete(const struct deploy *deploy)
{
    return deploy->plan.unreached[0] == '\0'
               ? EXIT_DONE
               : deploy_fail(
                     deploy, EXIT_UNREACHABLE, deploy->plan.unreached,
                     "not all hosts were reached: run the same command again when they are back");
}
