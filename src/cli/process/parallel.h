/* Runs several programs at the same time, writes their standard input, and collects their output.
 * `quadhsm deploy` uses this for ssh and for its own commands. Thread: one. */
#ifndef QH_CLI_PROCESS_PARALLEL_H
#define QH_CLI_PROCESS_PARALLEL_H

#include <stddef.h>
#include <sys/types.h>

#include "base/err.h"

#define DEPLOY_INPUTS_MAX 8u
#define DEPLOY_ARGUMENTS_MAX 160u
#define DEPLOY_OUT_SIZE_MAX 4194304u /* bytes; more is dropped */
#define DEPLOY_ERR_ROOM 4096u        /* for the end of standard error */

/* A part of standard input: bytes, or the content of a file. */
struct deploy_input {
    const void *base;
    size_t size;
    int fd; /* if @base is NULL; not closed here */
};

struct deploy_job {
    const char *arguments[DEPLOY_ARGUMENTS_MAX + 1]; /* ends with NULL; borrowed */
    struct deploy_input inputs[DEPLOY_INPUTS_MAX];   /* borrowed */
    unsigned input_count;
    int status; /* exit status; 127: it could not be started; 128 and more: a signal ended it */
    char *out;  /* terminated with a zero byte; NULL: there was no output */
    size_t out_size;
    char err[DEPLOY_ERR_ROOM];
};

/* A listening socket. For each connection that it accepts while jobs run, a program is started with
 * the connection as its standard input and output. */
struct deploy_door {
    int fd;                       /* the listening socket; not closed here */
    const char *const *arguments; /* ends with NULL */
};

/* Run the jobs, and return when all have ended. The results are in the jobs. @door may be NULL.
 * Errors: QH_ESYSTEM, QH_ENOMEM; then no job is left running.
 * Owns:   deploy_job_free() of each job, whatever is returned. */
QH_RESULT deploy_run(struct deploy_job *jobs, unsigned count, const struct deploy_door *door);
/* Also wipes the job's output, because it can be a token. */
void deploy_job_free(struct deploy_job *job);

#endif
