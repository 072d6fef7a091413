/* Shared by the commands of `quadhsm deploy`: the described cluster, the officer's login, and
 * this program's own commands, which run as separate processes. Thread: one. */
#ifndef QH_CLI_DEPLOY_SESSION_H
#define QH_CLI_DEPLOY_SESSION_H

#include "cli/core/cli.h"
#include "base/os/process_run.h"
#include "cli/deploy/packages.h"
#include "config/deploy_config.h"
#include "wire/detail.h"

/* What a partition's officer has answered (gateway_users.h). */
struct deploy_pin {
    char partition[PARTITION_NAME_LENGTH_MAX + 1];
    const char *file;      /* in the value of an option; NULL: it was typed */
    struct secret *secret; /* NULL: the officer was not there */
};

struct deploy {
    struct cli *cli;
    struct deploy_config *config;
    json_t *stolen;                  /* the hosts that @config leaves out (stolen.h) */
    const struct deploy_plan *plan;  /* while its steps run */
    char *folder;                    /* of the first client, which administers the cluster */
    char *client;                    /* its client.yaml, or the file of --config */
    char *mark;                      /* the file that names the node that this command drained */
    struct deploy_packages packages; /* empty until deploy_open_packages() */
    bool back;                       /* the packages are those of --back */
    bool keeps_files;        /* an upgrade restarts nodes with their present configuration */
    bool only_plans;         /* it asks for no login only to read the audit trail */
    bool looks_as_user;      /* `cluster status` also logs in */
    bool absent[NODES_MAX];  /* hosts for whose nodes nobody waits */
    uint64_t unreached;      /* the set of hosts that deploy_look() does not try again */
    json_t *approvals;       /* for which steps wait (approvals.h); NULL: such a step fails */
    void *command;           /* the state of a command that has steps of its own */
    json_t *result;          /* more fields for the command's JSON */
    bool asked;              /* for @password */
    struct secret *password; /* of the officer or the officer's key; NULL: the key has none */
    unsigned pin_count;
    struct deploy_pin pins[PARTITIONS_MAX];
};

/* Functions that return an int return an exit status. If it is not EXIT_DONE, they have reported
 * what is wrong. */

/* In place of an exit status: officers must approve the step first. Nothing was reported, and
 * deploy->approvals has the cluster's answer. */
#define DEPLOY_WAITS (-1)

/* Read the file that the first argument names, and call @run. */
int deploy_session(struct cli *cli, int (*run)(struct deploy *deploy));

/* A host that is described only by a name listens on "::". Older builds accept no IPv4 clients
 * there, and deploy may install them, so a name that has only IPv4 addresses gets 0.0.0.0. Waits
 * for name servers for at most RESOLVER_LATE_MS. */
void deploy_listen_choose(struct deploy_config *config);

/* The folder of --back, of --packages or of the file, or NULL if none is named. */
const char *deploy_packages_folder(const struct deploy *deploy);
/* Open the packages of that folder, if there is one. */
int deploy_open_packages(struct deploy *deploy);

/* Does the configuration of the first client exist? Only then the cluster can be asked. */
bool deploy_has_client(const struct deploy *deploy);
/* Fails if it does not. */
int deploy_need_client(const struct deploy *deploy);
/* Does the command line name a user? */
bool deploy_has_user(const struct deploy *deploy);
/* Ask once for the password, or for the passphrase or PIN of --user-key. Later calls return at
 * once. @fresh: it is the password of a new cluster. */
int deploy_ask_password(struct deploy *deploy, bool fresh);

/* The highest generation that this client has seen with a majority after a recovery or restore, or
 * 0. It is kept beside the client's configuration, because the next survivor may have missed it. */
uint64_t deploy_known_generation(const struct deploy *deploy);
void deploy_note_generation(const struct deploy *deploy, uint64_t generation);

/* Remove a client's key that has no certificate from @folder. An interrupted enrolment has left it,
 * and no client was enrolled with it. */
void deploy_remove_leftover(const char *folder);

/* Print "quadhsm: MESSAGE" on standard error and @detail below it, or a JSON object. Returns
 * @status. */
int deploy_fail(const struct deploy *deploy, int status, const char *detail, const char *format,
                ...) __attribute__((format(printf, 4, 5)));

/* The same with the @code for the JSON object. */
int deploy_report(const struct deploy *deploy, int status, enum qh_err code, const char *detail,
                  const char *what);

/* Run `quadhsm ARGUMENTS --config CLIENT`. With @officer, it gets the options of the login, and the
 * password is on its standard input. @arguments ends with NULL and is not copied.
 * Errors: those of process_run_all(). Owns, also after an error: process_run_close(). */
QH_RESULT deploy_command_run(const struct deploy *deploy, bool officer,
                             const char *const *arguments, struct process_run *ret_job);
/* The same, but report a failure. *ret_answer, if asked for, is its JSON: json_decref(). */
int deploy_command(struct deploy *deploy, bool officer, const char *const *arguments,
                   const char *doing, json_t **ret_answer);
/* Give a job the options of the officer's login, and the password on its standard input. */
void deploy_job_login(const struct deploy *deploy, struct process_run *job);
/* Give a job @secret on its standard input, as the file of @option. */
void deploy_job_secret(struct process_run *job, const char *option, const struct secret *secret);
/* Return the exit status of a job, whose run returned @err. A failure is reported as "HOST: DOING
 * failed". @host may be NULL. */
int deploy_job_status(const struct deploy *deploy, enum qh_err err, const struct process_run *job,
                      const char *host, const char *doing);
/* Has a command with --json reported this error, or this reason? */
bool deploy_job_has_error(const struct process_run *job, enum qh_err err);
bool deploy_job_has_reason(const struct process_run *job, enum detail_reason reason);
/* The error output of a failed job, as lines to show. */
#define DEPLOY_DETAIL_ROOM (PROCESS_ERR_ROOM + 512u)
void deploy_job_detail(const struct process_run *job, char ret_text[DEPLOY_DETAIL_ROOM]);

/* The present kind of a node of `cluster status` or `node status`. */
enum node_kind deploy_json_kind(const json_t *node);
/* Does @list have the text @text? */
bool deploy_json_has(const json_t *list, const char *text);
/* Return the element of @list whose text @key is @name, or NULL. */
const json_t *deploy_json_find(const json_t *list, const char *key, const char *name);
/* Return the security officer @name of `user list`, or NULL. */
const json_t *deploy_json_officer(const json_t *users, const char *name);
/* The roles that a client of `client list` has in @partition, as in deploy_rights.limits. */
unsigned deploy_json_roles(const json_t *client, const char *partition);

#endif
