/* Lists the commands for an application's machine, in place of groups_all.c. The command for
 * Windows has only these. Declared in groups.h. */
#include "cli/core/cli.h"
#include "cli/table/groups.h"
#include "cli/use/use.h"

const struct group groups_table[] = {
    {"client", "who may use the cluster", client_commands},
    {"key", "make keys, and sign, verify, encrypt and decrypt with them", key_commands},
    {"random", "get random bytes", random_commands},
    {"version", "print the version", groups_version_commands},
    {.name = NULL},
};

const struct old_command groups_old_commands[] = {{.group = NULL}};

const struct groups_monitor groups_monitor = {NULL, NULL};

const char groups_others[] = "This quadhsm has only the commands for an application's machine. Run "
                             "the others on Linux.";

void groups_setup(void)
{
}
