/* Runs programs to their end, writes their standard input, and collects their output.
 *
 *   struct process_run run = {.arguments.list = {"systemctl", "stop", unit}};
 *   err = process_run(&run, 60000);
 *   ... run.status, run.out, run.err ...
 *   process_run_close(&run);
 *
 * A caller that gives input must ignore SIGPIPE. Thread: one for each call. */
#ifndef QH_BASE_OS_PROCESS_RUN_H
#define QH_BASE_OS_PROCESS_RUN_H

#include <stddef.h>

#include "base/os/arguments.h"
#include "base/os/process.h"

#define PROCESS_INPUTS_MAX 8u
#define PROCESS_OUT_SIZE_DEFAULT 4194304u
#define PROCESS_ERR_ROOM 4096u

/* A part of standard input: bytes, or the content of a file. Both are borrowed. */
struct process_input {
    const void *base;
    size_t size;
    int fd; /* if @base is NULL */
};

enum process_errors {
    PROCESS_ERRORS_APART,  /* standard error goes to the field err */
    PROCESS_ERRORS_MERGED, /* standard error goes to the field out */
    PROCESS_ERRORS_SHOWN,  /* the program shares the caller's standard error */
};

/* The caller sets the fields before @status. All except @arguments may stay zero. */
struct process_run {
    struct arguments arguments;
    unsigned flags; /* enum process_flags */
    struct process_input inputs[PROCESS_INPUTS_MAX];
    unsigned input_count;
    bool inherits_input; /* the program shares the caller's standard input instead */
    enum process_errors errors;
    size_t out_size_max; /* of more output, the last lines are kept; 0: the default */

    int status; /* as in struct process */
    char *out;  /* ends with a zero byte; may be NULL after an error */
    size_t out_size;
    char err[PROCESS_ERR_ROOM]; /* the end of standard error, or why the program did not start */
};

/* Run one program. After @timeout_ms it is killed, and so is its group with PROCESS_NEW_GROUP.
 * Errors: QH_ETIMEOUT, and those of process_start().
 * Owns:   process_run_close(), also after an error. */
QH_RESULT process_run(struct process_run *run, unsigned timeout_ms);

/* Run programs at the same time.
 * A program that is missing or not executable has the status PROCESS_NOT_STARTED.
 * Errors: QH_ESYSTEM, QH_ENOMEM; no program is left running.
 * Owns:   process_run_close() of each run, also after an error. */
QH_RESULT process_run_all(struct process_run *runs, unsigned count);

/* Wipe and free the output, which can hold a token. */
void process_run_close(struct process_run *run);

#endif
