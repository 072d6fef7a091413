/* Prints the man page quadhsm(1) in mdoc, from a template and the tables of commands. Thread: one.
 */
#ifndef QH_CLI_MANUAL_MANUAL_H
#define QH_CLI_MANUAL_MANUAL_H

#include <stdio.h>

#include "base/err.h"
#include "cli/term/options.h"

/* The line of the template that the tables replace. It is a comment in roff, so the template is a
 * valid page by itself. */
#define MANUAL_MARK ".\\\" The tables of commands go here.\n"

/* Copy @template to @file, with the sections COMMON OPTIONS, COMMANDS and OLD FORMS at its mark.
 * Errors: QH_EINVAL if the template does not have the mark exactly once, QH_EIO. */
QH_RESULT manual_print(FILE *template, FILE *file);

/* Print the list item of one command. In the command's text, an empty line or a short line with a
 * full stop ends a paragraph, and indented lines stay as they are. Options and `quoted` words are
 * bold. The tables contain no roff: each character stands for itself. */
void manual_print_command(const struct command *command, FILE *file);

#endif
