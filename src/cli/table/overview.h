/* Prints lists of commands, sorted by name. term/options.h prints the help of one command.
 * Thread: one. */
#ifndef QH_CLI_TABLE_OVERVIEW_H
#define QH_CLI_TABLE_OVERVIEW_H

#include <stdio.h>

#include "cli/table/groups.h"

/* Print the first words, on a screen of 24 lines and 80 columns. */
void overview_print(FILE *file);
/* Print the commands of one group, or of all groups. */
void overview_print_group(const struct group *group, FILE *file);
void overview_print_all(FILE *file);

#endif
