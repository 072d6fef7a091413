/* Makes, collects and shows plans. See plan.h. */
#include "cli/deploy/plan.h"

#include <string.h>

#include "base/assert.h"
#include "base/duration.h"

/* ---- making ---- */

void deploy_plan_make(const struct deploy_goal *goal, const struct deploy_world *world,
                      struct deploy_plan *ret_plan)
{
    static void (*const planners[DEPLOY_KIND_COUNT])(struct deploy_plan * plan) = {
        deploy_plan_apply, deploy_plan_replace, deploy_plan_recover, deploy_plan_turns,
        deploy_plan_turns, deploy_plan_restore, deploy_plan_reseal};
    struct deploy_plan *plan = ret_plan;
    char text[DEPLOY_NOTE_ROOM];

    memset(plan, 0, offsetof(struct deploy_plan, steps));
    plan->changes[0] = plan->refusal[0] = '\0';
    plan->changes_length = plan->notes.count = plan->conflicts.count = 0;
    plan->goal = goal;
    plan->world = world;
    plan->config = world->config;
    deploy_config_survives(plan->config, plan->survives);
    if (goal->aborts && goal->kind != DEPLOY_RESEAL) {
        plan->continues = deploy_world_job_open(world) && world->job.kind == goal->kind;
        return;
    }
    if (!deploy_builds_known(plan)) {
        return;
    }
    planners[goal->kind](plan);
    if (deploy_world_job_open(world) && world->job.kind != goal->kind) {
        NOTE(plan, "%s", deploy_plan_job_text(goal, &world->job, text));
    }
    for (unsigned i = 0; plan->refusal[0] == '\0' && i < plan->count; i++) {
        if (deploy_guard(plan, &plan->steps[i], true, text) == GUARD_REFUSES) {
            CONFLICT(plan, "%s", text);
        }
    }
}

struct deploy_job deploy_plan_job(const struct deploy_plan *plan)
{
    const struct deploy_world *world = plan->world;
    const struct deploy_goal *goal = plan->goal;
    bool opens = goal->kind >= DEPLOY_RESTART && !plan->continues;
    JSON_SCOPED json_t *json = opens ? json_object() : deploy_job_json(&world->job);
    struct deploy_job job;

    (void)deploy_job_read(json, &job);
    if (opens) {
        job.kind = goal->kind;
        job.stage = STAGE_BEGUN;
        job.began_unix_s = world->unix_s;
        deploy_names_add(job.drained, world->job.drained);
    }
    deploy_builds_remember(world, &job);
    if (goal->kind == DEPLOY_UPGRADE) {
        job.earlier = goal->back;
        job.hold |= goal->hold || plan->config->hold_format;
        (void)snprintf(job.version, sizeof job.version, "%s", world->version);
    }
    if (opens && goal->kind == DEPLOY_RESTART) {
        deploy_names_add(job.hosts, goal->names);
    }
    if (goal->kind >= DEPLOY_RESTORE && plan->continues && deploy_world_restored(world) != 0 &&
        job.stage < STAGE_RESTORED) {
        job.stage = STAGE_RESTORED;
    }
    if (deploy_plan_has(plan, STEP_RESEAL)) {
        job.origin = world->nodes[plan->first].origin;
        job.reseals = world->nodes[plan->first].reseals;
        job.generation = opens ? world->nodes[plan->first].generation : job.generation;
        job.theft |= goal->theft;
        job.earlier = goal->source != NULL;
        job.own_authority = goal->own_authority;
        job.denies_members = plan->members == MEMBERS_DENIED;
        deploy_names_add(job.hosts, goal->names);
        deploy_names_add(job.revoked, goal->revoked);
        for (unsigned i = 0; i < plan->config->host_count; i++) {
            const char *name = plan->config->hosts[i].name;

            deploy_names_set(job.checked, name,
                             deploy_names_has(job.checked, name) || DEPLOY_HAS(plan->kept, i));
            deploy_names_set(job.removed, name, !DEPLOY_HAS(plan->rebuilt, i));
        }
    }
    return job;
}

void deploy_plan_agree(const struct deploy_plan *plan, struct deploy_goal *goal)
{
    goal->agreed = true;
    goal->agreed_hosts = deploy_plan_hosts_with(plan, DOES_DISCARD);
    goal->agreed_kept = plan->kept;
}

/* ---- collecting ---- */

bool deploy_plan_knows(struct deploy_plan *plan, unsigned needs)
{
    plan->needs |= needs & ~plan->world->has;
    return plan->needs == 0;
}

struct deploy_step *deploy_plan_add(struct deploy_plan *plan, enum deploy_step_kind kind,
                                    unsigned index)
{
    QH_ASSERT(plan->count < DEPLOY_STEPS_MAX);
    plan->steps[plan->count] = (struct deploy_step){.kind = kind, .index = index};
    return &plan->steps[plan->count++];
}

uint64_t deploy_plan_hosts(const struct deploy_plan *plan, enum deploy_step_kind kind)
{
    uint64_t hosts = 0;

    for (unsigned i = 0; i < plan->count; i++) {
        hosts |= plan->steps[i].kind == kind ? DEPLOY_HOST(plan->steps[i].index) : 0;
    }
    return hosts;
}

uint64_t deploy_plan_hosts_with(const struct deploy_plan *plan, unsigned traits)
{
    uint64_t hosts = 0;

    for (unsigned i = 0; i < plan->count; i++) {
        hosts |= (deploy_step_type(&plan->steps[i])->traits & traits) != 0
                     ? DEPLOY_HOST(plan->steps[i].index)
                     : 0;
    }
    return hosts;
}

bool deploy_plan_has(const struct deploy_plan *plan, enum deploy_step_kind kind)
{
    return deploy_plan_hosts(plan, kind) != 0;
}

void deploy_plan_change(struct deploy_plan *plan, const char *key, const char *before,
                        const char *after)
{
    struct deploy_step *step = &plan->steps[plan->count - 1];

    if (step->changes == 0 && plan->changes_length + 1 < sizeof plan->changes) {
        step->changes = plan->changes_length + 1;
        plan->changes[step->changes] = '\0';
    }
    if (step->changes != 0) {
        char *text = plan->changes + step->changes;

        (void)text_append(text, sizeof plan->changes - step->changes, "%s: %s -> %s\n", key, before,
                          after);
        plan->changes_length = step->changes + strlen(text);
    }
}

void deploy_plan_change_time(struct deploy_plan *plan, const char *key, const char *none,
                             uint64_t before_s, uint64_t after_s)
{
    char before[DURATION_TEXT_ROOM], after[DURATION_TEXT_ROOM];

    duration_text(before_s, before);
    duration_text(after_s, after);
    deploy_plan_change(plan, key, before_s > 0 ? before : none, after_s > 0 ? after : none);
}

void deploy_plan_line(struct deploy_lines *lines, const char *format, ...)
{
    if (lines->count == DEPLOY_NOTES_MAX) {
        return;
    }
    TEXT_FORMAT(lines->all[lines->count], DEPLOY_NOTE_ROOM, format);
    for (unsigned i = 0; i < lines->count; i++) {
        if (strcmp(lines->all[i], lines->all[lines->count]) == 0) {
            return;
        }
    }
    lines->count++;
}

void deploy_plan_refuse(struct deploy_plan *plan, int status, const char *advice,
                        const char *format, ...)
{
    if (plan->refusal[0] == '\0') {
        TEXT_FORMAT(plan->refusal, sizeof plan->refusal, format);
        plan->refusal_status = status;
    }
    CONFLICT(plan, "%s", advice);
}

bool deploy_plan_check_reached(struct deploy_plan *plan, uint64_t hosts)
{
    unsigned count = 0, last = 0;
    int status = EXIT_FAILED;

    for (unsigned i = 0; i < plan->config->host_count; i++) {
        const struct deploy_seen *seen = &plan->world->nodes[i];

        if (DEPLOY_HAS(hosts, i) && (seen->state == HOST_UNREACHED || seen->state == HOST_SILENT)) {
            CONFLICT(plan, "%s: %s", plan->config->hosts[i].name,
                     seen->state == HOST_UNREACHED
                         ? seen->error
                         : "quadhsmd runs and may serve, but `quadhsm node status` there fails: "
                           "mend that, or stop the service");
            status = seen->state == HOST_UNREACHED ? EXIT_UNREACHABLE : status;
            last = i;
            count++;
        }
    }
    if (count == 1) {
        deploy_plan_refuse(plan, status, "", "%s: looking at the host failed",
                           plan->config->hosts[last].name);
    } else if (count > 1) {
        deploy_plan_refuse(plan, status, "", "looking at the host failed on %u hosts", count);
    }
    return count == 0;
}

void deploy_plan_pass_over(struct deploy_plan *plan, const char *name, const char *error)
{
    if (error[0] != '\0') {
        (void)text_append(plan->unreached, sizeof plan->unreached, "%s: %s%s", name, error,
                          error[strlen(error) - 1] == '\n' ? "" : "\n");
        (void)snprintf(plan->survives, sizeof plan->survives,
                       "hosts are missing: ask `quadhsm status` what else can be lost");
        NOTE(plan, "%s is passed over: %.*s", name, (int)strcspn(error, "\n"), error);
    }
}

static void note_foreign(const char *name, const char *path, const struct deploy_edits *edits,
                         struct deploy_plan *plan)
{
    char list[DEPLOY_CHANGES_ROOM + 64u] = "";

    for (const char *line = edits->changes; *line != '\0'; line += strspn(line, "\n")) {
        (void)text_join(list, sizeof list, "; ", "%.*s", (int)strcspn(line, "\n"), line);
        line += strcspn(line, "\n");
    }
    NOTE(plan,
         "%s keeps its %s, which was written or changed by hand: %s. It gets no change until you "
         "hand it over: %s%srun `quadhsm deploy plan FILE` and `apply` with `--adopt %s`",
         name, path, list, edits->obstacle != NULL ? edits->obstacle : "",
         edits->obstacle != NULL ? ", then " : "", name);
}

void deploy_plan_note_edits(struct deploy_plan *plan, const char *name, const char *path,
                            const struct deploy_edits *edits)
{
    if (edits->config == SEEN_CONFIG_FOREIGN) {
        note_foreign(name, path, edits, plan);
        return;
    }
    if (edits->kept.list[0] != '\0') {
        NOTE(
            plan,
            "%s keeps the settings that the file leaves out (%s): write them in the file, so that "
            "a rebuilt host gets them, or drop one on purpose with another value or with `default`",
            name, edits->kept.list);
    }
    if (edits->keeps_unlock) {
        NOTE(plan,
             "%s keeps `unlock: {%s%s}`, which the file leaves out: write that in the file, or "
             "choose the default key file on purpose with `unlock: {method: file}`",
             name, edits->unlock.method == CONFIG_UNLOCK_MEMBER ? "method: member" : "file: ",
             edits->unlock.file);
    }
}

/* ---- showing ---- */

const struct deploy_step_type *deploy_step_type(const struct deploy_step *step)
{
#define ROW(KIND, name) [STEP_##KIND] = &deploy_step_##name,
    static const struct deploy_step_type *const types[] = {DEPLOY_STEPS(ROW)};
#undef ROW

    return types[step->kind];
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

    if ((type->traits & SHOWS_FILE) == 0) {
        return plan->changes + step->changes;
    }
    return type->place == AT_GATEWAY ? plan->world->gateways[step->index].edits.changes
                                     : plan->edits[step->index].changes;
}

const char *deploy_step_text(const struct deploy_plan *plan, const struct deploy_step *step,
                             char ret_text[DEPLOY_NOTE_ROOM])
{
    const struct deploy_step_type *type = deploy_step_type(step);
    struct text text = text_begin(ret_text, DEPLOY_NOTE_ROOM, "...");

    if (type->text != NULL) {
        text_add(&text, "%s", type->text);
    } else {
        type->describe(plan, step, &text);
    }
    return ret_text;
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
    for (unsigned i = 0; i < plan->notes.count; i++) {
        output_say(output, "note: %s", plan->notes.all[i]);
    }
}

json_t *deploy_plan_json(const struct deploy_plan *plan)
{
    const struct deploy_config *config = plan->config;
    json_t *steps = json_array();
    json_t *notes = CLI_JSON_LIST(plan->notes.all, plan->notes.count, cli_json_text);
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

const char *deploy_plan_job_text(const struct deploy_goal *goal, const struct deploy_job *job,
                                 char ret_text[DEPLOY_NOTE_ROOM])
{
    const char *kind = deploy_job_kinds[job->kind];
    char began[OUTPUT_TIME_ROOM], names[DEPLOY_NAMES_ROOM];
    const char *rest = job->kind >= DEPLOY_RESTORE ? "--continue"
                       : job->kind == DEPLOY_UPGRADE
                           ? (job->earlier != 0 ? "--back DIR" : "--packages DIR")
                           : deploy_names_join(job->hosts, " ", names);
    const char *otherwise = job->kind == DEPLOY_RESEAL && job->stage >= STAGE_RESTORED
                                ? "and take hosts that stay away out of the file"
                                : "or end it with --abort";

    ret_text[0] = '\0';
    (void)text_append(ret_text, DEPLOY_NOTE_ROOM,
                      "the %s%s%s that %s began on %s is unfinished: go on with `quadhsm deploy %s "
                      "%s%s%s`, %s",
                      kind,
                      job->theft != 0           ? " after a theft"
                      : job->version[0] != '\0' ? " to "
                                                : "",
                      job->version, job->user, output_time(job->began_unix_s, TIME_MINUTE, began),
                      kind, goal->file, rest[0] != '\0' ? " " : "", rest, otherwise);
    return ret_text;
}
