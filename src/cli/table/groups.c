/* Looks commands up in the table of groups. See groups.h. */
#include "cli/table/groups.h"

#include <ctype.h>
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

/* clang-format off */
const char *const groups_key_outline[] = {
    "Make and find keys", "generate", "list", "show",
    "Use a key", "sign", "verify", "encrypt", "decrypt", "public", "request", "uri",
    "Rotate a key, and change its settings", "rotate", "versions", "name", "set", "tag",
    "Stop a key (to undo a destroy, run `quadhsm trash keep 7d` before it)",
        "disable", "enable", "state", "restrict", "destroy",
    "Move keys in and out", "import", "export", "wrapping-key", "trust", "trusted", "distrust",
    NULL};
/* clang-format on */

const struct group *groups_next(const struct group *previous)
{
    const struct group *next = previous != NULL ? previous + 1 : groups_table;

    return next->name != NULL ? next : NULL;
}

static bool is_heading(const char *entry)
{
    return isupper((unsigned char)entry[0]);
}

/* Return the entry of @command in the group's outline, or the NULL at its end. */
static const char *const *find_entry(const struct group *group, const struct command *command)
{
    const char *const *entry = group->outline;

    while (*entry != NULL && strcmp(*entry, command->name) != 0) {
        entry++;
    }
    return entry;
}

const struct command *groups_next_command(const struct group *group, const struct command *previous)
{
    const char *const *entry;

    if (group->outline == NULL) {
        const struct command *next = previous != NULL ? previous + 1 : group->commands;

        return next->run != NULL ? next : NULL;
    }
    entry = previous != NULL ? find_entry(group, previous) + 1 : group->outline;
    while (*entry != NULL && is_heading(*entry)) {
        entry++;
    }
    return *entry != NULL ? groups_find_command(group, *entry) : NULL;
}

const char *groups_heading(const struct group *group, const struct command *command)
{
    const char *const *entry = group->outline != NULL ? find_entry(group, command) : NULL;

    return entry != NULL && entry > group->outline && is_heading(entry[-1]) ? entry[-1] : NULL;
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

const struct command *groups_old_runs(const struct old_command *old)
{
    const struct group *group = groups_find(old->new_group);
    const struct command *runs;

    QH_ASSERT(group != NULL);
    runs = old->own != NULL ? old->own : groups_find_command(group, old->new_name);
    QH_ASSERT(runs != NULL);
    return runs;
}

struct command groups_old_as_command(const struct old_command *old)
{
    struct command command = *groups_old_runs(old);

    command.group = old->group;
    command.name = old->name;
    return command;
}
