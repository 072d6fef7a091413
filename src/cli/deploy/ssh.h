/* Runs scripts on the hosts of a described cluster with the system's ssh. The remote command line
 * is always the same: it starts a shell that reads the script from standard input. Texts from the
 * user reach the script as quoted variables, and data follows the script on standard input. They
 * are therefore never executed as code or visible in the process list. ssh checks the host's key
 * according to its configuration, and never asks questions. Thread: one. */
#ifndef QH_CLI_DEPLOY_SSH_H
#define QH_CLI_DEPLOY_SSH_H

#include "cli/process/parallel.h"
#include "config/deploy_config.h"

/* A script for one host. The job points into it. */
struct deploy_remote {
    char *script;
    char command[96];
    char port[12];
};

/* A variable of the script. A table of variables ends with name NULL. */
struct deploy_variable {
    const char *name;
    const char *value;
};

/* Prepare a job for deploy_run(). The caller may add more inputs to it.
 * Errors: QH_ENOMEM. Owns: deploy_remote_free(), after the job has ended. */
QH_RESULT deploy_remote_prepare(const struct deploy_host *host, const char *script,
                                const struct deploy_variable *variables,
                                struct deploy_remote *remote, struct deploy_job *ret_job);
void deploy_remote_free(struct deploy_remote *remote);

/* Write ssh with its options for @host, then the fixed text @command. @remote holds the port's
 * text. */
void deploy_remote_arguments(const struct deploy_host *host, const char *command,
                             struct deploy_remote *remote,
                             const char *ret_arguments[DEPLOY_ARGUMENTS_MAX + 1]);

/* @text as one word for a POSIX shell, with quotes if needed. NULL without memory. Owns: free(). */
char *deploy_remote_quote(const char *text);

/* What the user can do about an error of ssh itself. "" if the error is not known. */
const char *deploy_remote_hint(const char *ssh_error);

#endif
