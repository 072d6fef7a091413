/* Lists all commands of `quadhsm` by group, and the old forms that still work. The help, the man
 * page and the completions are printed from these tables. Call groups_setup() before you
 * read the options of a command. Owns: static storage. Thread: one. */
#ifndef QH_CLI_TABLE_GROUPS_H
#define QH_CLI_TABLE_GROUPS_H

#include "cli/term/options.h"
#include "cli/term/output.h"

/* The first word after `quadhsm`. A command that has no second word, such as `quadhsm status`, is a
 * group with one command whose name is "". */
struct group {
    const char *heading; /* the task that begins with this group; NULL: the last one goes on */
    const char *name;
    const char *text; /* at most GROUPS_TEXT_LENGTH_MAX characters */
    const struct command *commands;
    /* Headings, which begin with a capital, and below each the names of its commands. It ends with
     * NULL. No list shows a command that it leaves out. Without an outline, the table's order
     * counts. */
    const char *const *outline;
};
#define GROUPS_TEXT_LENGTH_MAX 26u /* The overview has two columns. */

/* A name from an earlier release. It works and has its --help, and no list of commands shows it. */
struct old_command {
    const char *group, *name;
    const char *new_group, *new_name;
    const struct command *own; /* NULL: the old form runs the new command */
};

/* clang-format off */
#define GROUPS_OLD_KEY_COMMANDS                    \
    {"key", "deleted", "trash", "list", NULL},     \
    {"key", "purge", "trash", "purge", NULL},      \
    {"key", "undelete", "trash", "restore", NULL}
/* clang-format on */

/* ---- what groups_all.c and groups_client.c define; a program links one of them ---- */

/* The tables end with a row whose name is NULL. The help keeps their order. */
extern const struct group groups_table[];
extern const struct old_command groups_old_commands[];

/* The command whose output a monitoring system reads, and how it reports a usage error. */
struct groups_monitor {
    int (*run)(struct cli *cli);
    int (*misuse)(const struct output *output, const char *error);
};
extern const struct groups_monitor groups_monitor;

/* Sentences on the commands that this program lacks, or "". */
extern const char groups_others[];

void groups_setup(void);

/* ---- looking up ---- */

extern const struct command groups_version_commands[];
extern const char *const groups_key_outline[];

/* Walk the groups, or the commands of @group, in the order of the help. Pass NULL to get the
 * first. Both return NULL after the last. */
const struct group *groups_next(const struct group *previous);
const struct command *groups_next_command(const struct group *group,
                                          const struct command *previous);
/* Return the heading that begins with @command, or NULL. */
const char *groups_heading(const struct group *group, const struct command *command);

/* These functions return NULL if there is no such name. */
const struct group *groups_find(const char *name);
const struct command *groups_find_command(const struct group *group, const char *name);
const struct old_command *groups_find_old(const struct group *group, const char *name);

/* Return the command that @old runs. The second function gives it its old name. */
const struct command *groups_old_runs(const struct old_command *old);
struct command groups_old_as_command(const struct old_command *old);

#endif
