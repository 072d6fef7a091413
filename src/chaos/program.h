/* Finds the programs that quadhsm-chaos needs, and runs them on this machine or over ssh. The
 * programs start with default signals, because the agent ignores and blocks some. Thread: one. */
#ifndef QH_CHAOS_PROGRAM_H
#define QH_CHAOS_PROGRAM_H

#include <limits.h>

#include "base/os/process_run.h"
#include "base/scoped.h"
#include "chaos/plan.h"

/* The flags of a program that must not get the signals of the terminal. */
#define PROGRAM_DETACHED (PROCESS_NEW_SESSION | PROCESS_RESET_SIGNALS)

/* Build the path of @name in the folder of the program @other. If @other has no folder, the result
 * is only @name. */
void program_beside(const char *other, const char *name, char ret_path[PATH_MAX]);
/* Returns the path of @name if it is beside the running program, and otherwise @name. */
const char *program_find(const char *name, char room[PATH_MAX]);

#define RUN_SCOPED SCOPED(process_run_close)
/* process_run() with default signals. */
QH_RESULT program_run(struct process_run *run, unsigned timeout_ms);

/* Start @words over ssh at @login, or on this machine if @login is "". The program writes to
 * @output and shares standard error. Its standard input is a pipe that closes when this process
 * dies, which tells the program to end.
 * Errors: those of process_start(). Owns: close *ret_input, and wait for *ret_process. */
QH_RESULT program_start(const struct plan_ssh *ssh, const char *login, const char *const *words,
                        int output, int *ret_input, struct process *ret_process);

/* Return the last non-empty line of @text, without its newline. This modifies @text. */
const char *program_last_line(char *text);

#endif
