/* Prints lists of commands. See overview.h. */
#include "cli/table/overview.h"

#include <string.h>

#include "cli/term/output.h"

#define USAGE "usage: quadhsm [GROUP] COMMAND [options]\n"

static bool is_one_command(const struct group *group)
{
    return groups_find_command(group, "") != NULL;
}

/* Return the next group of the overview that is, or is not, @one_command. */
static const struct group *next_shown(const struct group *at, bool one_command)
{
    do {
        at = groups_next(at);
    } while (at != NULL && (at->text == NULL || is_one_command(at) != one_command));
    return at;
}

/* The second half of the commands stands beside the first half. */
static void print_two_columns(FILE *file)
{
    const struct group *left = NULL, *right = NULL;
    unsigned count = 0, rows;

    while ((left = next_shown(left, true)) != NULL) {
        count++;
    }
    rows = (count + 1) / 2;
    for (unsigned i = 0; i < rows; i++) {
        right = next_shown(right, true);
    }
    while (rows-- > 0 && (left = next_shown(left, true)) != NULL) {
        right = next_shown(right, true);
        if (right != NULL) {
            (void)fprintf(file, "  %-10s %-28s  %-8s %s\n", left->name, left->text, right->name,
                          right->text);
        } else {
            (void)fprintf(file, "  %-10s %s\n", left->name, left->text);
        }
    }
}

void overview_print(FILE *file)
{
    (void)fputs(USAGE "commands:\n", file);
    print_two_columns(file);
    (void)fputs("groups of commands:\n", file);
    for (const struct group *at = next_shown(NULL, false); at != NULL; at = next_shown(at, false)) {
        (void)fprintf(file, "  %-10s %s\n", at->name, at->text);
    }
    (void)fputs("--help explains each group and command. `quadhsm help --all` lists them all.\n",
                file);
}

static void print_commands(const struct group *group, FILE *file)
{
    const struct command *at = NULL;
    size_t width = 0;

    while ((at = groups_next_command(group, at)) != NULL) {
        width = strlen(at->name) > width ? strlen(at->name) : width;
    }
    (void)fprintf(file, "\n%s: %s\n", group->name, group->text);
    while ((at = groups_next_command(group, at)) != NULL) {
        (void)fprintf(file, "  quadhsm %s %-*s  %s\n", at->group, (int)width, at->name,
                      at->summary);
    }
}

void overview_print_group(const struct group *group, FILE *file)
{
    (void)fprintf(file, "usage: quadhsm %s COMMAND [options]\n", group->name);
    print_commands(group, file);
    (void)fprintf(file, "\n`quadhsm %s COMMAND --help` explains a command.\n", group->name);
}

void overview_print_all(FILE *file)
{
    (void)fputs(USAGE "\ncommands:\n", file);
    for (const struct group *at = next_shown(NULL, true); at != NULL; at = next_shown(at, true)) {
        (void)fprintf(file, "  quadhsm %-10s %s\n", at->name, at->commands->summary);
    }
    for (const struct group *at = next_shown(NULL, false); at != NULL; at = next_shown(at, false)) {
        print_commands(at, file);
    }
    (void)fputs("\n--help explains each command. See also quadhsm(1).\n\n" OUTPUT_EXIT_HELP, file);
}
