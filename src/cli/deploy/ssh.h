/* Runs scripts on the hosts of a described cluster with the system's ssh. The remote command line
 * is always the same: it starts a shell that reads the script from standard input. Texts from the
 * user reach the script as quoted variables, and data follows the script on standard input. They
 * are therefore never executed as code or visible in the process list. ssh checks the host's key
 * according to its configuration, and never asks questions. Thread: one. */
#ifndef QH_CLI_DEPLOY_SSH_H
#define QH_CLI_DEPLOY_SSH_H

#include "base/os/process_run.h"
#include "config/deploy_config.h"

/* A script for one host. The job points into it. */
struct deploy_remote {
    char *script;
    char *line; /* for the remote shell */
};

/* A variable of the script. A table of variables ends with name NULL. */
struct deploy_variable {
    const char *name;
    const char *value;
};

/* Prepare a job for process_run_all(). The caller may add more inputs to it. The output must be
 * text. Errors: QH_ENOMEM. Owns: deploy_remote_free(), after an error or the end of the job. */
QH_RESULT deploy_remote_prepare(const struct deploy_host *host, const char *script,
                                const struct deploy_variable *variables,
                                struct deploy_remote *remote, struct process_run *ret_job);
void deploy_remote_free(struct deploy_remote *remote);
/* Leave only the script's own output in an ended job. Returns true if text came before it. */
bool deploy_remote_trim(struct process_run *job);

/* Build the arguments that run @words on @host. Errors: QH_ENOMEM. Owns: deploy_remote_free(). */
QH_RESULT deploy_remote_command(const struct deploy_host *host, const char *const *words,
                                struct deploy_remote *remote, struct arguments *ret_arguments);

/* What the user can do about an error of ssh itself. "" if the error is not known. */
const char *deploy_remote_hint(const char *ssh_error);

#endif
