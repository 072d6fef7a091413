/* One run of `quadhsm deploy`: its state, its ways to hosts and cluster, and the loop.
 *
 * Functions that return an int return an exit status. If it is not EXIT_DONE, they have reported
 * what is wrong. Those that change the cluster may also return DEPLOY_WAITS. Thread: one. */
#ifndef QH_CLI_DEPLOY_SESSION_H
#define QH_CLI_DEPLOY_SESSION_H

#include <limits.h>

#include "cli/access/user_pages.h"
#include "cli/backup/make.h"
#include "cli/backup/reseal_job.h"
#include "cli/deploy/plan.h"
#include "cli/deploy/scripts.h"
#include "cli/deploy/ssh.h"
#include "cli/login/login.h"

#define DEPLOY_FILE_SIZE_MAX 32768u /* of a certificate, a key or a client.yaml */
enum { ANSWER_PARTITIONS, ANSWER_CLIENTS, ANSWER_KEPT, ANSWER_APPROVALS, DEPLOY_ANSWERS_MAX };

/* What a command adds to the loop. Each function may be NULL. */
struct deploy_command {
    const char *refusal;                                       /* the headline of its conflicts */
    int (*read)(struct deploy *deploy, enum deploy_need need); /* the backup, and local files */
    int (*confirm)(struct deploy *deploy);                     /* It shows the plan, and asks. */
    int (*finish)(struct deploy *deploy); /* It prints the result, and ends the job. */
};

struct deploy {
    struct cli *cli;
    const struct deploy_command *command;
    struct deploy_config *config;
    struct deploy_goal goal;
    struct deploy_world world;
    struct deploy_plan plan;
    struct deploy_packages packages;
    char *folder;    /* of the first client, which administers the cluster */
    char *client;    /* its client.yaml, or the file of --config */
    bool only_looks; /* It writes to no host, and asks for no login only to read the audit trail. */

    bool as_monitor; /* It looks at the cluster with the login of --user. */

    /* link.c */
    struct deploy_ssh_pool pool;
    struct cli link; /* It prints nothing, and leaves its errors in @fault. */
    struct output_fault fault;
    struct login_person officer;
    bool has_officer;
    uint64_t login_ms;
    json_t *approvals; /* the details of the refusals for which steps wait */

    /* observe.c */
    struct verdict verdict;
    int unanswered;                         /* the exit status of the last look at the cluster */
    uint64_t unreached, unreached_gateways; /* ssh does not try them again in this run */
    Quadhsm__Response *answers[DEPLOY_ANSWERS_MAX]; /* The world borrows from these, */
    Quadhsm__UnlockState *unlocking;
    struct user_pages users;    /* and from these. */
    struct buffer authority;    /* DER, from a resealed node */
    uint64_t unwritable;        /* the hosts that could not store the job */
    uint64_t counter;           /* of the newest job that this run has seen */
    bool unshared;              /* A host lacks the job, or a stolen host. */
    struct stolen_list vouched; /* those of world.stolen that are more than one host's claim */
    json_t *uncarried;          /* removals that the cluster has not recorded */
    json_t *left_out;           /* the names of the file's rows that are stolen */
    char *avoided;              /* the variable CLIENT_CONFIG_AVOID at the start */

    /* The secrets and backups of the commands. */
    struct secret *shares, *recovery, *password;
    struct share_split split;
    struct backup_input backup;
    struct reseal_job reseal;
    unsigned number; /* of the folder reseal-N; 0: none is chosen */
    bool prepares;   /* This run will reseal a new backup, */
    bool sealed;     /* and has done so. */
    bool follows;    /* It logs in to the resealed cluster. */
    unsigned pin_count;
    struct deploy_pin {
        char partition[PARTITION_NAME_LENGTH_MAX + 1];
        const char *file;      /* in the value of an option; NULL: it was typed */
        struct secret *secret; /* NULL: the officer was not there */
    } pins[PARTITIONS_MAX];

    bool has_new_file; /* The node whose turn it is has started with a new configuration. */

    /* run.c */
    unsigned done_count, changed;
    struct deploy_step done[DEPLOY_STEPS_MAX];
    json_t *steps, *notes; /* of all plans */
    json_t *result;        /* more fields for the command's JSON */
};

/* ---- session.c ---- */

/* Read the file that the first argument names, and call @run. */
int deploy_session(struct cli *cli, enum deploy_kind kind, int (*run)(struct deploy *deploy));

/* A host that is described only by a name listens on "::". Older builds accept no IPv4 clients
 * there, and deploy may install them, so a name that has only IPv4 addresses gets 0.0.0.0. */
void deploy_listen_choose(struct deploy_config *config);

/* The values of @option, which the command may lack. With @splits, a value may have several names.
 * Owns: json_decref(). */
json_t *deploy_option_names(const struct cli *cli, const char *option, bool splits);
void deploy_split_names(const char *text, json_t *names);

/* The first name of the goal that the file lacks, or NULL. A stolen host counts as missing. */
const char *deploy_unknown_name(const struct deploy *deploy, bool regions, bool gateways);
int deploy_refuse_name(const struct deploy *deploy, const char *name, const char *lacks);

/* Open the packages of --back, of --packages or of the file, if a folder is named. With
 * release_key, they must be signed. */
int deploy_open_packages(struct deploy *deploy);
/* The same, but it reports nothing. Errors: those of packages.h, with what to do in @ret_error. In
 * a disaster, that includes going on without packages. */
QH_RESULT deploy_try_packages(struct deploy *deploy, char ret_error[DEPLOY_NOTE_ROOM]);
int deploy_need_client(const struct deploy *deploy);
bool deploy_is_interactive(const struct deploy *deploy);
bool deploy_has_user(const struct deploy *deploy); /* on the command line */

/* Read a small file of this machine. A NULL @path gives "". Owns: free(), in any case. */
int deploy_read_text(const struct deploy *deploy, const char *path, char **ret_text);

/* The fingerprint of the first certificate in a PEM file, or "". */
void deploy_fingerprint(const char *path, char ret_text[DEPLOY_FINGERPRINT_ROOM]);
void deploy_fingerprint_der(struct bytes der, char ret_text[DEPLOY_FINGERPRINT_ROOM]);

/* Print "quadhsm: MESSAGE" on standard error and @detail below it, or a JSON object. */
int deploy_fail(const struct deploy *deploy, int status, const char *detail, const char *format,
                ...) __attribute__((format(printf, 4, 5)));
int deploy_report(const struct deploy *deploy, int status, enum qh_err code, const char *detail,
                  const char *what);
#define SAY(deploy, ...) output_say(&(deploy)->cli->output, __VA_ARGS__)

/* ---- run.c ---- */

/* Observe, and plan until the world has all that the plan needs. Fails if it has conflicts. */
int deploy_survey(struct deploy *deploy);

/* The loop: survey, ask once, take steps, and survey again, until the goal is reached. */
int deploy_run(struct deploy *deploy, const struct deploy_command *command);

/* Wait until all nodes answer except that of the host @except, which may be NODES_MAX, and those of
 * plan.absent. With @healthy, also wait a while for the cluster's health. */
int deploy_await(struct deploy *deploy, unsigned except, bool healthy);

/* Wait for the cluster, and print its health. The JSON has @result, which is released. */
int deploy_say_health(struct deploy *deploy, json_t *result);

/* The end of the commands that rebuild. Fails with EXIT_UNREACHABLE if a host was passed over. */
int deploy_finish_rebuilding(struct deploy *deploy);
int deploy_check_complete(const struct deploy *deploy);

/* ---- observe.c and look.c ---- */

/* Look at the nodes' hosts, the job, the stolen hosts and the cluster. */
int deploy_observe(struct deploy *deploy);
int deploy_observe_more(struct deploy *deploy, unsigned needs);
void deploy_observe_close(struct deploy *deploy);

/* Renew only the facts about the cluster, or only the hosts of some nodes. */
void deploy_observe_cluster(struct deploy *deploy);
int deploy_observe_nodes(struct deploy *deploy, uint64_t hosts);

/* Ask for the clients. The world borrows the answer. */
int deploy_observe_clients(struct deploy *deploy);

/* The lines of scripts/look.sh that belong to the run, and not to the host. */
struct deploy_copy {
    json_t *job, *stolen; /* NULL: the host has none */
    struct buffer authority;
};

/* Read the output of a look. @wanted is the host's configuration. @ret_copy may be NULL, and its
 * fields belong to the caller. */
void deploy_look_read(const struct deploy_host *host, const char *text, const char *wanted,
                      const struct deploy_packages *packages, struct deploy_seen *ret_seen,
                      struct deploy_copy *ret_copy);

/* Write the job and the stolen hosts to all hosts that were reached. Saving makes the job this
 * run's, so that every other run stops. It first enters @stage. */
int deploy_job_share(struct deploy *deploy);
int deploy_job_save(struct deploy *deploy, enum deploy_stage stage);

/* ---- link.c ---- */

/* Ask once for the password or the key of the officer. @fresh: the cluster is a new one. */
int deploy_ask_officer(struct deploy *deploy, bool fresh);

/* Begin a call of the functions that take deploy->link, and end it with their exit status. A
 * failure is reported as "HOST: DOING failed". @host may be NULL. */
int deploy_link_open(struct deploy *deploy, bool officer);
int deploy_link_end(struct deploy *deploy, int status, const char *host, const char *doing);
int deploy_link_end_err(struct deploy *deploy, enum qh_err err, const char *host,
                        const char *doing);

/* Make the next call connect anew. With @logout, it also logs in anew. */
void deploy_link_close(struct deploy *deploy, bool logout);

/* Send one request. The second function logs in, and drops the answer. */
int deploy_ask(struct deploy *deploy, struct cli_request request,
               Quadhsm__Response__ResultCase result, const char *doing,
               Quadhsm__Response **ret_answer);
int deploy_change(struct deploy *deploy, struct cli_request request, const char *doing);

/* Call @run while deploy->link leads to the control socket of the host @index, through ssh. */
int deploy_at_socket(struct deploy *deploy, unsigned index, int (*run)(struct deploy *deploy),
                     const char *doing);

/* Run a script on one host, or @calls on several. Owns: free() of *ret_output, which is optional;
 * deploy_calls_close(). */
int deploy_script(struct deploy *deploy, const struct deploy_host *host, const char *script,
                  const struct deploy_variable *variables, struct bytes input, const char *doing,
                  char **ret_output);
int deploy_scripts(struct deploy *deploy, struct deploy_calls *calls, const char *doing);
#define DEPLOY_NO_INPUT ((struct bytes){NULL, 0})
#define DEPLOY_VARIABLES(...) ((const struct deploy_variable[]){__VA_ARGS__, {NULL, NULL}})

/* ---- stolen.c ---- */

/* Read stolen-hosts and --stolen, and with @asks the cluster's list, and leave these hosts out. */
int deploy_stolen_load(struct deploy *deploy, bool asks);

/* Learn from the cluster or a backup. Returns true if @list lacks hosts that are vouched for. */
bool deploy_stolen_learn(struct deploy *deploy, const struct stolen_list *list);

/* Learn from the copies of the hosts. Returns true if one of them lacks an entry. */
bool deploy_stolen_hear(struct deploy *deploy, const struct deploy_copy copies[NODES_MAX]);

/* Learn from the old nodes of a reseal, which may have been told of a theft after its restore. */
void deploy_stolen_ask_old(struct deploy *deploy);

/* Leave the stolen hosts out of the file's rows, and let the client avoid them. */
int deploy_stolen_leave_out(struct deploy *deploy, bool *ret_changed);

/* Write stolen-hosts, if it has changed. */
int deploy_stolen_save(const struct deploy *deploy);
json_t *deploy_stolen_rows(const struct stolen_list *list); /* of that file. Owns: json_decref(). */
bool deploy_stolen_read(const json_t *rows, struct stolen_list *list);

/* ---- legacy.c: the files in which release 3531b0ce has kept its progress ---- */

/* Take their job if it is newer than that of the hosts, and remove them once the hosts have it. */
int deploy_legacy_load(struct deploy *deploy);
void deploy_legacy_remove(const struct deploy *deploy);
uint64_t deploy_legacy_generation(const struct deploy *deploy);
bool deploy_legacy_is_making(const struct deploy *deploy, const struct deploy_secret *secret);

/* ---- what the topics share ---- */

/* Show @see the successful events of @operation. A trail with a flaw, or with missing nodes, counts
 * as far as it can be read. */
int deploy_read_trail(struct deploy *deploy, const char *operation,
                      void (*see)(const Quadhsm__AuditEvent *event, void *data), void *data);

int deploy_removed_observe(struct deploy *deploy);
void deploy_removed_carry_over(struct deploy *deploy);
int deploy_controls_observe(struct deploy *deploy);
int deploy_controls_observe_kept(struct deploy *deploy);
int deploy_controls_observe_users(struct deploy *deploy);
int deploy_controls_observe_unlocking(struct deploy *deploy);
void deploy_backups_observe(struct deploy *deploy);
int deploy_format_observe(struct deploy *deploy);
int deploy_gateways_observe(struct deploy *deploy);
int deploy_gateway_clients_observe(struct deploy *deploy);

/* Give the cluster the recovery secret or the unlock shares of @sheets, which are made unless they
 * exist. They count as not handed out until deploy_secrets_hand_out(). */
int deploy_secret_give(struct deploy *deploy, const struct share_sheets *sheets, bool replace);

/* Is the secret at @path the one that the cluster has under @id? That is unknown if the cluster has
 * given no id, or too few sheets can be read. */
enum deploy_likeness { LIKENESS_UNKNOWN, LIKENESS_SAME, LIKENESS_OTHER };
enum deploy_likeness deploy_secret_compare(struct deploy *deploy, const char *path,
                                           enum shamir_kind kind, ProtobufCBinaryData id);
bool deploy_secret_matches(struct deploy *deploy, const char *path, enum shamir_kind kind,
                           ProtobufCBinaryData id);
int deploy_secrets_hand_out(struct deploy *deploy, const char *recovery, const char *shares);

/* Enroll the client of @step in @folder, for the request in the file @csr unless that is NULL. A
 * gateway gets the partitions of its @predecessor, if that is not NULL. */
int deploy_enroll(struct deploy *deploy, const struct deploy_step *step, const char *folder,
                  const char *csr, const Quadhsm__ClientInfo *predecessor);

/* Remove the key that an interrupted enrollment has left without a certificate. */
void deploy_remove_leftover(const char *folder);

/* Write a backup to @folder/@name, or the audit trail if @ret_made is NULL. An earlier file stays
 * until the new one is whole. */
int deploy_export(struct deploy *deploy, const char *folder, const char *name,
                  struct backup_made *ret_made);

/* Give the nodes of @hosts the marker of a hold, if one is wanted and not in force. */
int deploy_format_mark(struct deploy *deploy, uint64_t hosts);
/* The same for the nodes that @calls will start; deploy_scripts() does this. Each start may be the
 * one that lets the format move, because a host can have a newer build than its node runs. */
int deploy_format_mark_starts(struct deploy *deploy, const struct deploy_calls *calls);

/* Install the packages on nodes or on a gateway. */
int deploy_install(struct deploy *deploy, uint64_t hosts, bool gateways);

/* Restart the nodes of @hosts. With @writes, they first get the configuration of plan.edits. */
int deploy_start(struct deploy *deploy, uint64_t hosts, bool writes);
int deploy_rekey(struct deploy *deploy, unsigned index);

/* Let the node of the host join. @prepare, unless it is NULL, empties it once there is a token. */
int deploy_join(struct deploy *deploy, unsigned index,
                int (*prepare)(struct deploy *deploy, unsigned index));

/* Send @input to the empty node of the host @index, which restores it. */
int deploy_restore(struct deploy *deploy, unsigned index, struct backup_input *input,
                   const char *public_key);
int deploy_set_aside(struct deploy *deploy, const struct deploy_step *step);

/* Fails if the running node would not start again. @keeps: it keeps its configuration. */
int deploy_check_restart(struct deploy *deploy, unsigned index, bool keeps);

/* Drain the node if the cluster needs it, run @change, wait for the node, and undrain it. */
int deploy_turn(struct deploy *deploy, const struct deploy_step *step,
                int (*change)(struct deploy *deploy, const struct deploy_step *step));
int deploy_thaw(struct deploy *deploy);
int deploy_recover_ask_shares(struct deploy *deploy);

/* MACHINE:PATH of the folder reseal-@number here. */
void deploy_reseal_place(const struct deploy *deploy, unsigned number,
                         char ret_place[DEPLOY_JOB_TEXT_ROOM]);

/* The files of a reseal, in the folder reseal-N. */
#define DEPLOY_RESEAL_NEW "new" /* reseal_folder.h */
#define DEPLOY_RESEAL_BACKUP "old.qhbackup"
#define DEPLOY_RESEAL_TRAIL "old.audit"
#define DEPLOY_RESEAL_AUTHORITY "new-ca.crt" /* It stays when the secrets are handed out. */
const char *deploy_reseal_path(const struct deploy *deploy, const char *name,
                               char ret_path[PATH_MAX]);

/* Choose the folder whose authority is that of the job, and return true if there is one. With
 * @makes, fall back to the job's own folder, or to a new one. */
bool deploy_reseal_find(struct deploy *deploy, bool makes);

/* Choose the last folder that has secrets, and return true if there is one. */
bool deploy_reseal_find_last(struct deploy *deploy);

/* Reseal a backup of the present state in memory, and show what that would do. */
int deploy_reseal_rehearse(struct deploy *deploy);
int deploy_reseal_load(struct deploy *deploy, const char *path, const struct secret *secret,
                       struct backup_input *ret_input);
int deploy_reseal_keep_authority(const struct deploy *deploy, struct bytes der);
const char *deploy_reseal_recovery_path(const struct deploy *deploy, char ret_path[PATH_MAX]);

/* Install the packages if the host needs them, and start its empty node with @unlock. */
int deploy_start_empty(struct deploy *deploy, unsigned index, struct deploy_unlock unlock);

/* End a job other than a reseal, for --abort. */
int deploy_abort(struct deploy *deploy);

enum deploy_gateway_change {
    GATEWAY_CONFIGURE, /* write the configuration and the server's certificate, and restart */
    GATEWAY_RELOAD,    /* write only the certificate, and reload or start */
    GATEWAY_RESTART,   /* write nothing */
};
int deploy_gateway_start(struct deploy *deploy, unsigned index, enum deploy_gateway_change change);

/* Print the command of each partition officer that the file's gateways still wait for. */
int deploy_gateway_users_say_left(struct deploy *deploy);

/* Add the file's hosts to the client.yaml of the operator and, with @all, of the file's clients. */
int deploy_endpoints_update(const struct deploy *deploy, bool all);
int deploy_endpoints_update_file(const struct deploy *deploy, const char *client_yaml);

#endif
