/* Lists the commands for an application's machine, in place of groups_all.c. The command for
 * Windows has only these. Declared in groups.h. */
#include <string.h>

#include "cli/core/cli.h"
#include "cli/table/groups.h"
#include "cli/term/similar.h"
#include "cli/use/use.h"

const struct group groups_table[] = {
    {"Keys", "key", "make, use and rotate keys", key_commands, groups_key_outline},
    {NULL, "trash", "if on, undo a deletion", trash_commands, NULL},
    {NULL, "random", "get random bytes", random_commands, NULL},
    {"Access and help", "client", "machines that may connect", client_commands + 1, NULL},
    {NULL, "version", "print the version", groups_version_commands, NULL},
    {.name = NULL},
};

const struct old_command groups_old_commands[] = {GROUPS_OLD_KEY_COMMANDS, {.group = NULL}};

const struct groups_monitor groups_monitor = {NULL, NULL};

const char groups_others[] =
    "This quadhsm has only the commands for an application's machine. Run "
    "the others on Linux, which also has the manual pages, /etc and ulimit.";

/* Does @text, which begins with "quadhsm ", name a command that this program lacks? */
static bool is_lacking(const char *text)
{
    char first[32] = "help", second[32] = "";
    int count = sscanf(text, "quadhsm %31[a-z] %31[a-z]", first, second);
    const struct group *group = groups_find(first);

    if (group == NULL) {
        return !similar_is_among(first, strlen(first), "help and as has");
    }
    return count == 2 && group->commands->name[0] != '\0' &&
           groups_find_command(group, second) == NULL && groups_find_old(group, second) == NULL;
}

/* The nodes and the shared messages give advice for Linux. */
static bool is_for_linux(const char *text)
{
    for (const char *at = text; (at = strstr(at, "quadhsm ")) != NULL; at++) {
        if (is_lacking(at)) {
            return true;
        }
    }
    return strstr(text, "quadhsm(1)") != NULL || strstr(text, "quadhsm.yaml(5)") != NULL ||
           strstr(text, "ulimit") != NULL;
}

void groups_setup(void)
{
    output_foreign.is_named_in = is_for_linux;
}
