/* Collects the steps, notes and conflicts of a plan. See plan.h. */
#include "cli/deploy/plan.h"

#include <string.h>

#include "base/assert.h"
#include "base/duration.h"
#include "base/text.h"

void deploy_plan_begin(const struct deploy_config *config, const char *version,
                       struct deploy_plan *ret_plan)
{
    *ret_plan = (struct deploy_plan){.config = config, .version = version};
    deploy_config_survives(config, ret_plan->survives);
}

uint64_t deploy_plan_hosts(const struct deploy_plan *plan, enum deploy_step_kind kind)
{
    uint64_t hosts = 0;

    for (unsigned i = 0; i < plan->count; i++) {
        hosts |= plan->steps[i].kind == kind ? DEPLOY_HOST(plan->steps[i].index) : 0;
    }
    return hosts;
}

void deploy_plan_add(struct deploy_plan *plan, enum deploy_step_kind kind, unsigned index)
{
    QH_ASSERT(plan->count < DEPLOY_STEPS_MAX);
    plan->steps[plan->count++] = (struct deploy_step){.kind = kind, .index = index};
}

void deploy_plan_install(struct deploy_plan *plan, enum deploy_step_kind kind, unsigned index,
                         const struct deploy_seen *seen)
{
    const struct deploy_config *config = plan->config;
    bool gateway = kind == STEP_GATEWAY_INSTALL;
    const char *name = gateway ? config->gateways[index].host.name : config->hosts[index].name;

    deploy_plan_add(plan, kind, index);
    plan->choices[gateway ? NODES_MAX + index : index] = seen->choice;
    if (seen->refusal[0] != '\0') {
        CONFLICT(plan, "%s: %s", name, seen->refusal);
    }
}

void deploy_plan_change(struct deploy_plan *plan, const char *key, const char *before,
                        const char *after)
{
    struct deploy_step *step = &plan->steps[plan->count - 1];

    if (step->changes == 0 && plan->changes_length + 1 < sizeof plan->changes) {
        step->changes = plan->changes_length + 1;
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

void deploy_plan_line(char lines[DEPLOY_NOTES_MAX][DEPLOY_NOTE_ROOM], unsigned *count,
                      const char *format, ...)
{
    if (*count < DEPLOY_NOTES_MAX) {
        TEXT_FORMAT(lines[*count], DEPLOY_NOTE_ROOM, format);
        *count += 1;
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
         "hand it over: %s%srun `quadhsm deploy plan` and `apply` with `--adopt %s`",
         name, path, list, edits->obstacle != NULL ? edits->obstacle : "",
         edits->obstacle != NULL ? ", then " : "", name);
}

void deploy_plan_note_edits(const char *name, const char *path, const struct deploy_edits *edits,
                            struct deploy_plan *plan)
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
