/* Looks commands up in the table of groups. See groups.h. */
#include "cli/table/groups.h"

#include <string.h>

#include "base/assert.h"
#include "base/version.h"
#include "cli/core/cli.h"

static int run_version(struct cli *cli)
{
    return output_result(&cli->output, json_pack("{s:s}", "version", version_text()), "quadhsm %s",
                         version_text());
}

const struct command groups_version_commands[] = {
    {"version", "", "", 0, 0, "Print the version of this command.",
     "Needs no cluster. `quadhsm status` shows the versions of the nodes.", "quadhsm version", NULL,
     NULL, run_version},
    {.run = NULL},
};

const struct group *groups_next(const struct group *previous)
{
    const struct group *next = previous != NULL ? previous + 1 : groups_table;

    return next->name != NULL ? next : NULL;
}

const struct command *groups_next_command(const struct group *group, const struct command *previous)
{
    const struct command *next = NULL;

    for (const struct command *at = group->commands; at->run != NULL; at++) {
        if ((previous == NULL || strcmp(previous->name, at->name) < 0) &&
            (next == NULL || strcmp(at->name, next->name) < 0)) {
            next = at;
        }
    }
    return next;
}

const struct group *groups_find(const char *name)
{
    for (const struct group *at = groups_table; at->name != NULL; at++) {
        if (strcmp(at->name, name) == 0) {
            return at;
        }
    }
    return NULL;
}

const struct command *groups_find_command(const struct group *group, const char *name)
{
    for (const struct command *at = group->commands; at->run != NULL; at++) {
        if (strcmp(at->name, name) == 0) {
            return at;
        }
    }
    return NULL;
}

const struct old_command *groups_find_old(const struct group *group, const char *name)
{
    for (const struct old_command *at = groups_old_commands; at->group != NULL; at++) {
        if (strcmp(at->group, group->name) == 0 && strcmp(at->name, name) == 0) {
            return at;
        }
    }
    return NULL;
}

struct command groups_old_as_command(const struct old_command *old)
{
    const struct group *group = groups_find(old->new_group);
    const struct command *runs;
    struct command command;

    QH_ASSERT(group != NULL);
    runs = old->own != NULL ? old->own : groups_find_command(group, old->new_name);
    QH_ASSERT(runs != NULL);
    command = *runs;
    command.group = old->group;
    command.name = old->name;
    return command;
}
