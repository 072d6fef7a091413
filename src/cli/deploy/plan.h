/* A plan of `quadhsm deploy`: its steps, and what they are planned from. planner.h makes a plan,
 * and steps.h shows it. Thread: one. */
#ifndef QH_CLI_DEPLOY_PLAN_H
#define QH_CLI_DEPLOY_PLAN_H

#include "base/text.h"
#include "cli/deploy/host.h"

/* The steps, in the order in which they are done. planner.c has exceptions for changes of the
 * voters. The file of each topic defines the types of its steps, as deploy_step_NAME. */
/* clang-format off */
#define DEPLOY_STEPS(X) \
    X(SET_ASIDE, set_aside) \
    X(INSTALL, install) \
    X(CHAOS, chaos) /* install quadhsm-chaos */ \
    X(START, start) /* with a new configuration */ \
    X(START_OLD, start_old) /* with the existing configuration */ \
    X(INIT, init) \
    X(RESTORE, restore) \
    X(ADMIN, admin) \
    X(TAKE_BACK, take_back) \
    X(KEY_FILE, key_file) \
    X(RECOVER, recover) \
    X(UNLOCK, unlock) \
    X(REPAIR_OFF, repair_off) /* before roles change, so that no repair changes them back */ \
    X(SHARES, shares) /* before nodes join that members unlock */ \
    X(REPLACE, replace) /* before other joins, because it takes a dead vote away */ \
    X(JOIN, join) \
    X(REJOIN, rejoin) /* after a join that has failed */ \
    X(PROMOTE, promote) \
    X(DEMOTE, demote) \
    X(RECONFIGURE, reconfigure) /* a node of the cluster */ \
    X(REKEY, rekey) /* alone, because a start with a new key ends the way back */ \
    X(PREFER, prefer) \
    X(REPAIR, repair) /* after all nodes have their roles and have restarted */ \
    X(RECOVERY, recovery) \
    X(KEEP, keep) \
    X(OFFICER, officer) \
    X(PARTITION, partition) \
    X(POLICY, policy) \
    X(CLIENT, client) \
    X(LIMIT, limit) \
    X(GRANT, grant) \
    X(TIMER, timer) \
    X(GATEWAY_INSTALL, gateway_install) /* one gateway after the other */ \
    X(GATEWAY_REVOKE, gateway_revoke) \
    X(GATEWAY_SUCCEED, gateway_succeed) \
    X(GATEWAY_ENROLL, gateway_enroll) \
    X(GATEWAY_LIMIT, gateway_limit) \
    X(GATEWAY_GRANT, gateway_grant) \
    X(GATEWAY_DELIVER, gateway_deliver) \
    X(GATEWAY_ENDPOINTS, gateway_endpoints) \
    X(GATEWAY_RECONNECT, gateway_reconnect) \
    X(GATEWAY_CONFIGURE, gateway_configure) \
    X(GATEWAY_RELOAD, gateway_reload) \
    X(GATEWAY_START, gateway_start) \
    X(GATEWAY_USERS, gateway_users) \
    X(APPROVALS, approvals) /* after all steps that would need one */ \
    X(COPIES, copies) \
    X(BACKUP, backup)
/* clang-format on */

enum deploy_step_kind {
#define DEPLOY_STEP_KIND(KIND, name) STEP_##KIND,
    DEPLOY_STEPS(DEPLOY_STEP_KIND)
#undef DEPLOY_STEP_KIND
        STEP_OWN /* of a command that plans for itself */
};

struct deploy_step {
    enum deploy_step_kind kind;
    const struct deploy_step_type *type; /* of STEP_OWN */
    unsigned index;                      /* of the host, partition, client, officer or gateway */
    const char *name;                    /* of something that the file lacks; borrowed */
    uint64_t partitions; /* the set that a client gets, or in which its roles change */
    uint32_t parts;      /* a bit for each rule or role that the step changes */
    size_t changes;      /* where its old and new values begin in the plan's; 0: it has none */
    uint64_t gateways;   /* of STEP_GATEWAY_USERS: a set of DEPLOY_HOST() */
    bool early;          /* A STEP_REKEY comes before STEP_RECONFIGURE. */
    bool follows; /* It completes the last step without this mark, and waits while that one does. */
};

#define DEPLOY_STEPS_MAX                                                                      \
    (8u * NODES_MAX + 8u + 2u * PARTITIONS_MAX + (1u + PARTITIONS_MAX) * DEPLOY_CLIENTS_MAX + \
     DEPLOY_OFFICERS_MAX + (6u + PARTITIONS_MAX) * DEPLOY_GATEWAYS_MAX)
#define DEPLOY_NOTES_MAX (4u * NODES_MAX + PARTITIONS_MAX + DEPLOY_CLIENTS_MAX)
#define DEPLOY_NOTE_ROOM 1024u
#define DEPLOY_PLAN_CHANGES_ROOM 65536u

struct deploy_plan {
    const struct deploy_config *config;
    const char *version; /* of the packages, or "" */
    bool partial; /* the cluster must run before its partitions and clients can be compared */
    char unreached[DEPLOY_DETAIL_ROOM]; /* the errors of the hosts that it passes over */
    char survives[DEPLOY_SURVIVES_ROOM];
    unsigned count;
    struct deploy_step steps[DEPLOY_STEPS_MAX];
    char changes[DEPLOY_PLAN_CHANGES_ROOM]; /* a string for each step that has some */
    size_t changes_length;
    /* The configurations of the nodes, and from NODES_MAX on those of the gateways. */
    struct deploy_edits edits[NODES_MAX + DEPLOY_GATEWAYS_MAX];
    struct deploy_choice choices[NODES_MAX + DEPLOY_GATEWAYS_MAX]; /* of packages, likewise */
    struct deploy_retention retention;                             /* of STEP_COPIES */
    unsigned note_count;
    char notes[DEPLOY_NOTES_MAX][DEPLOY_NOTE_ROOM]; /* differences that will stay */
    unsigned conflict_count;
    char conflicts[DEPLOY_NOTES_MAX][DEPLOY_NOTE_ROOM]; /* problems that must be solved first */
};

enum deploy_place { AT_CLUSTER, AT_NODE, AT_GATEWAY };

struct deploy_step_type {
    enum deploy_place place;
    bool officer;     /* The step needs a login as security officer. */
    bool ordered;     /* It must not run while an earlier step waits for an approval. */
    bool blocks;      /* No later step may run while this one waits. */
    bool restarts;    /* It restarts a node that may serve. */
    bool only_apply;  /* The commands for lost machines leave it out, like all steps AT_CLUSTER. */
    bool prompts;     /* It may ask on the terminal, so no progress is shown. */
    bool writes_file; /* The plan shows how the host's configuration changes. */
    const char *text; /* NULL: @describe makes it */
    void (*describe)(const struct deploy_plan *plan, const struct deploy_step *step,
                     struct text *text);
    /* Returns an exit status. NULL: the step runs on all its hosts at once. */
    int (*run)(struct deploy *deploy, const struct deploy_step *step);
};

#define DEPLOY_STEP_TYPE(KIND, name) extern const struct deploy_step_type deploy_step_##name;
DEPLOY_STEPS(DEPLOY_STEP_TYPE)
#undef DEPLOY_STEP_TYPE

/* The state of a gateway's client, on its host and in the output folder (gateway_client.h). */
struct deploy_gateway_client {
    bool refused;         /* The cluster does not accept the host's files, or they are damaged. */
    bool unreached;       /* A call from the host has failed for another reason. */
    bool lacks_endpoints; /* The host's client.yaml lacks nodes of the file. */
    bool has_folder;      /* The output folder has the answer to an enrollment. */
    bool deliverable;     /* That answer is for the enrolled client. */
};

/* The cluster's state as JSON of `cluster status`, `partition list` and `client list`. NULL: the
 * cluster was not asked. */
struct deploy_cluster {
    json_t *status, *partitions, *clients;
    /* Of `backup show`, `cluster unlock-policy`, `approval policy` and `user list`.
     * They are asked only if the file needs them. */
    json_t *backups, *unlocking, *approvals, *users;
    json_t *removed;      /* what the file names and the cluster has lost (removed.h) */
    bool trail_unread;    /* There was no login, so @removed may lack something. */
    json_t *officer_keys; /* a list with the hash of each key file, as `user list` shows it */
    struct {
        char stamp[DEPLOY_STAMP_ROOM];  /* that the hosts should have for their backups */
        char problem[DEPLOY_NOTE_ROOM]; /* why the stamp is not known, or "" */
    } copies;
    const struct deploy_seen *gateways; /* their hosts; NULL: all are empty */
    struct deploy_gateway_client gateway_clients[DEPLOY_GATEWAYS_MAX];
    json_t *revoked_gateways; /* of `gateway revoked` */
    bool has_consent;         /* The command can get the PIN of a partition officer. */
};

/* The described state and the observed state. */
struct deploy_view {
    const struct deploy_config *config;
    const struct deploy_seen *seen;
    const struct deploy_cluster *cluster;
    const char *version;
    unsigned member; /* a host that is part of the cluster; host_count: there is none */
};

/* Make a plan without steps. It borrows @config and @version. */
void deploy_plan_begin(const struct deploy_config *config, const char *version,
                       struct deploy_plan *ret_plan);
/* The set of hosts that have a step of @kind. */
uint64_t deploy_plan_hosts(const struct deploy_plan *plan, enum deploy_step_kind kind);

/* For the files that plan. Lines beyond DEPLOY_NOTES_MAX are dropped. */
void deploy_plan_add(struct deploy_plan *plan, enum deploy_step_kind kind, unsigned index);
/* Add a step that installs on the host @seen. It is a conflict if no package fits. */
void deploy_plan_install(struct deploy_plan *plan, enum deploy_step_kind kind, unsigned index,
                         const struct deploy_seen *seen);
/* Show the old and the new value of @key below the last step. */
void deploy_plan_change(struct deploy_plan *plan, const char *key, const char *before,
                        const char *after);
/* The same for durations, with the word @none for 0. */
void deploy_plan_change_time(struct deploy_plan *plan, const char *key, const char *none,
                             uint64_t before_s, uint64_t after_s);
void deploy_plan_line(char lines[DEPLOY_NOTES_MAX][DEPLOY_NOTE_ROOM], unsigned *count,
                      const char *format, ...) __attribute__((format(printf, 3, 4)));
#define NOTE(plan, ...) deploy_plan_line((plan)->notes, &(plan)->note_count, __VA_ARGS__)
#define CONFLICT(plan, ...) \
    deploy_plan_line((plan)->conflicts, &(plan)->conflict_count, __VA_ARGS__)

/* Note the edits that keep the configuration @path from being replaced, or the settings
 * that stay although the file leaves them out. */
void deploy_plan_note_edits(const char *name, const char *path, const struct deploy_edits *edits,
                            struct deploy_plan *plan);

#endif
