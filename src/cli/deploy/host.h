/* The work of `quadhsm deploy` on hosts, over ssh: inspect them, install packages, write
 * configurations, and start nodes. Thread: one. */
#ifndef QH_CLI_DEPLOY_HOST_H
#define QH_CLI_DEPLOY_HOST_H

#include "cli/deploy/edits.h"
#include "cli/deploy/session.h"
#include "cli/deploy/ssh.h"
#include "crypto/recovery/recovery.h"

#define DEPLOY_PARALLEL_MAX 16u /* ssh processes at the same time */
#define DEPLOY_STAMP_ROOM 33u

/* What a running node says about itself for a recovery. */
struct deploy_survivor {
    bool known;                     /* It is alone or locked. An older build does not say it. */
    uint64_t last_term, last_index; /* of its log */
    char unlock[16];                /* its method */
    char shares[RECOVERY_ID_ROOM];  /* the set that unlocks it; "": none */
    bool key_lost;                  /* It would not start again. */
    bool differs;                   /* Its records differ from those of its last leader. */
    bool recovered; /* `cluster recover` has run, and the audit trail does not say so yet. */
};

/* How many copies of backups a job keeps. A @daily of 0 says that there is no such job. */
struct deploy_retention {
    unsigned daily, monthly;
};

/* The state of a host. Unknown texts are "". */
struct deploy_seen {
    bool reached;
    bool absent;     /* No step is planned here: the host is gone, or the command is for others. */
    bool replace;    /* The command may rebuild this node or gateway. */
    char error[600]; /* why it was not reached */
    char version[DEPLOY_PACKAGE_NAME_MAX + 1]; /* of the installed package */
    int compared; /* this version with that of the packages here: negative if it is older */
    struct deploy_choice choice;              /* of the packages here */
    char refusal[DEPLOY_PACKAGES_ERROR_ROOM]; /* why none of them fits */
    struct deploy_edits edits;                /* of its configuration */
    char service[24];                         /* the output of systemctl is-active */
    bool former_build;       /* the daemon was not restarted after an upgrade of the package */
    bool replaced_libraries; /* the same for a library that it has loaded */
    char state[24];          /* of the node: ready, uninitialized, ...; "": it does not answer */
    bool silent;             /* Its service runs without an answer, so it may not be down. */
    char node[NODE_NAME_LENGTH_MAX + 1];
    char cluster_id[64];
    char cluster[64];
    char build[VERSION_LENGTH_MAX + 1]; /* reported by the node */
    /* From the data directory; 0: not known, or not yet a member. @origin: of the cluster's id. */
    uint64_t origin, raft_id, generation;
    bool superseded; /* The cluster has left it behind, or another host has a newer generation. */
    enum node_kind kind; /* reported by the node, if it answers */
    bool leading;
    bool alone;      /* The node has had no leader for some seconds. */
    bool can_freeze; /* Its build has format version 13, and tells the next three. */
    uint64_t revision, freeze_revision, reseals; /* @freeze_revision is 0 unless it is frozen */
    struct deploy_survivor survivor;
    struct deploy_retention retention;
    bool has_timer;                 /* quadhsm-backup.timer is enabled and runs */
    bool half_timer;                /* it does only one of the two */
    char copies[DEPLOY_STAMP_ROOM]; /* a hash of the settings with which it has copied a backup */
    bool no_metrics;                /* the node has logged that it cannot serve them */
    bool forgets_users;             /* of the gateways that it revokes, because it is too old */
    bool has_chaos;                 /* the program quadhsm-chaos is installed */
    bool has_firewalld;             /* It runs, and closes all our ports by default. */
    bool has_data; /* the node's data directory has data of a cluster; a gateway has its client */
    bool has_old_data;      /* in a folder of old_data.h */
    bool has_request;       /* a node has begun to join; a gateway has made a certificate request */
    bool unstarted;         /* a gateway has got its client, and was not started since */
    bool wrong_file;        /* a gateway would not start with its configuration */
    bool other_certificate; /* a gateway lacks the server's certificate that the file names */
};

/* Is the node part of a cluster, running or not? */
bool deploy_seen_member(const struct deploy_seen *seen);
bool deploy_seen_serves(const struct deploy_seen *seen);
/* Has the host no package, or an older one than those here? */
bool deploy_seen_outdated(const struct deploy_seen *seen);

/* Without a quorum, any list of the cluster may be an old one. @status may be NULL. */
bool deploy_has_quorum(const json_t *status);
/* Does the host @seen have the data of a node that the cluster has left behind? @status is that of
 * `cluster status`, or NULL. A stopped node counts as heard for less than DEPLOY_SILENT_US. */
#define DEPLOY_SILENT_US 3000000u
bool deploy_is_former(const json_t *status, const char *name, const struct deploy_seen *seen);
/* Set @superseded of all hosts. One that @status has left behind supersedes no other. */
void deploy_mark_superseded(const struct deploy_config *config, const json_t *status,
                            struct deploy_seen *seen);

/* Functions that return an int return an exit status. If it is not EXIT_DONE, they have reported
 * what is wrong. */

/* Inspect all hosts. A host that cannot be reached is not an error here. Versions
 * are compared with those of the packages. */
int deploy_look(const struct deploy *deploy, struct deploy_seen ret_seen[NODES_MAX]);
/* The same for one host. */
int deploy_look_at(const struct deploy *deploy, unsigned index, struct deploy_seen *ret_seen);
/* Fails if a node is silent, or if a host that deploy->absent lacks was not reached. */
int deploy_check_reached(const struct deploy *deploy, const struct deploy_seen *seen);

/* A set of hosts has one bit for each. */
#define DEPLOY_HOST(index) (UINT64_C(1) << (index))
_Static_assert(NODES_MAX <= 64, "a set has a bit for each host");
/* The set with the host called @name, or else with the hosts of the region @name. */
uint64_t deploy_hosts_named(const struct deploy_config *config, const char *name);

/* Install choices[index] on the nodes of @hosts. */
int deploy_install(const struct deploy *deploy, uint64_t hosts,
                   const struct deploy_choice *choices);
/* The same for one node or @gateway. */
int deploy_install_at(const struct deploy *deploy, const struct deploy_host *host, bool gateway,
                      const struct deploy_choice *choice);
/* Restart the nodes of @hosts, and wait until they answer. Those of @written first get their
 * configuration, with the unlock section of edits[index]. If a node does not start, it gets its old
 * file back. */
int deploy_start(const struct deploy *deploy, uint64_t hosts, uint64_t written,
                 const struct deploy_edits *edits);
/* Seal the running node for the unlock section of its host, and restart it with that. */
int deploy_rekey(struct deploy *deploy, unsigned index, void *unused);
/* Run systemctl with @words, for the backups of the host @index. */
int deploy_systemctl(const struct deploy *deploy, unsigned index, const char *words);

/* Inspect a gateway's @host with @script, which prints the same lines. @wanted is its
 * configuration. */
int deploy_look_with(const struct deploy *deploy, const struct deploy_host *host,
                     const char *script, const struct deploy_variable *variables,
                     const char *wanted, struct deploy_seen *ret_seen);
/* Run @script on @host with the standard input @input. @ret_output may be NULL. Owns: free(). */
int deploy_script(const struct deploy *deploy, const struct deploy_host *host, const char *script,
                  const struct deploy_variable *variables, const char *input, const char *doing,
                  char **ret_output);

/* The same with @count inputs, which may be secrets or files. */
int deploy_script_feed(const struct deploy *deploy, const struct deploy_host *host,
                       const char *script, const struct deploy_variable *variables,
                       const struct process_input *inputs, unsigned count, const char *doing);
/* Fails if the login shell of @host prints text. */
int deploy_check_quiet(const struct deploy *deploy, const struct deploy_host *host,
                       const char *doing);

#endif
