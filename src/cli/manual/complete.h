/* Tells a shell what may follow on a command line of `quadhsm`, from the tables of commands. The
 * scripts in packaging/completions/ ask with `quadhsm __complete WORD...`. Thread: one. */
#ifndef QH_CLI_MANUAL_COMPLETE_H
#define QH_CLI_MANUAL_COMPLETE_H

#include <stdio.h>

/* @words are the arguments up to the cursor. The last one is being typed, and may be empty.
 *
 * Prints one line for each candidate: the word, a tab, and a description that may be empty. The
 * shell selects those that match. After "--option=" the candidates are values, without that prefix.
 * A last line ":files" or ":directories" asks the shell to offer such paths. Old forms are never
 * candidates, but their options are completed.
 *
 * The name of a value in the tables says what it is. Of the alternatives in "FILE|on|off", words in
 * lower case are candidates, and the names in complete.c stand for paths. */
void complete_print(int count, const char *const *words, FILE *file);

#endif
