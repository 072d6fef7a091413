/* Collects the steps, notes and conflicts of a plan. See plan.h. */
#include "cli/deploy/plan.h"

#include <string.h>

#include "base/assert.h"
#include "base/text.h"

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
