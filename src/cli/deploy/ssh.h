/* Runs scripts on hosts with the system's ssh. The remote command line starts a shell that reads
 * the script from standard input. Texts from the user reach the script as quoted variables, so they
 * are never executed as code or visible in the process list.
 *
 * Data follows the script on standard input. sudo may record its own input, so it gets only the
 * script, and the login user passes the data on through a FIFO.
 *
 * All calls of a run share one connection to each host. ssh checks the host's key according to its
 * configuration, and never asks questions. Thread: one. */
#ifndef QH_CLI_DEPLOY_SSH_H
#define QH_CLI_DEPLOY_SSH_H

#include "base/os/process_run.h"
#include "config/deploy_config.h"

#define DEPLOY_SSH_PARALLEL_MAX 6u /* sshd drops logins while ten others are unfinished. */
#define DEPLOY_SSH_FAILED 255
#define DEPLOY_SSH_MARK "quadhsm-script-begins" /* ends the output of the login shell */

/* The shared connections. It begins as zeros. */
struct deploy_ssh_pool {
    char folder[32];        /* of their sockets */
    struct process cleaner; /* It closes them when @lifeline is closed, also after a kill. */
    int lifeline;
    unsigned own_count; /* of the hosts for which the user keeps a connection open */
    uint64_t own[NODES_MAX + DEPLOY_GATEWAYS_MAX];
};

void deploy_ssh_pool_close(struct deploy_ssh_pool *pool);

/* A variable of a script. A table of variables ends with name NULL. */
struct deploy_variable {
    const char *name;
    const char *value;
};

/* Scripts for several hosts. After an error, the functions below do nothing more. */
struct deploy_calls {
    struct deploy_ssh_pool *pool; /* NULL: no connection is shared */
    enum qh_err err;
    unsigned count;
    struct process_run runs[NODES_MAX];
    struct deploy_call {
        const struct deploy_host *host;
        const char *source; /* one of scripts.h */
        char *script, *line;
        char socket[64];
        bool streams; /* The caller sets it for a script whose output must not be held back. */
    } all[NODES_MAX];
};

void deploy_calls_add(struct deploy_calls *calls, const struct deploy_host *host,
                      const char *script, const struct deploy_variable *variables);
void deploy_calls_close(struct deploy_calls *calls);

/* Append to the data of the last script. */
void deploy_calls_feed(struct deploy_calls *calls, struct process_input input);

/* Make the arguments of the run @index, for a caller that starts it. Errors: QH_ENOMEM, QH_ESYSTEM.
 */
QH_RESULT deploy_calls_prepare(struct deploy_calls *calls, unsigned index);

/* Run all scripts, and leave only their own output in the runs. The failure of a script or of ssh
 * is no error here. Errors: QH_ENOMEM, QH_ESYSTEM. */
QH_RESULT deploy_calls_run(struct deploy_calls *calls);

/* The error output of a failed run, and what the user can do about an error of ssh or sudo. */
void deploy_calls_explain(const struct process_run *run, char *ret_text, size_t room);

#endif
