/* Collects the steps, notes and conflicts of a plan. See plan.h. */
#include "cli/deploy/plan.h"

#include <string.h>

#include "base/assert.h"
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

void deploy_plan_line(char lines[DEPLOY_NOTES_MAX][DEPLOY_NOTE_ROOM], unsigned *count,
                      const char *format, ...)
{
    if (*count < DEPLOY_NOTES_MAX) {
        TEXT_FORMAT(lines[*count], DEPLOY_NOTE_ROOM, format);
        *count += 1;
    }
}

void deploy_plan_note_edits(const char *name, const char *path, const struct deploy_edits *edits,
                            struct deploy_plan *plan)
{
    char list[DEPLOY_CHANGES_ROOM + 64u] = "";

    for (const char *line = edits->changes; *line != '\0'; line += strspn(line, "\n")) {
        (void)text_join(list, sizeof list, "; ", "%.*s", (int)strcspn(line, "\n"), line);
        line += strcspn(line, "\n");
    }
    NOTE(plan,
         "%s keeps its %s, which was written or changed by hand: %s. That file gets no "
         "other change until you write the same settings for this host in the deploy file. Undo "
         "those that quadhsm.yaml(5) has no deploy key for, but never a change of unlock:. The "
         "first line must be that of deploy",
         name, path, list);
}
