/* All that a plan may depend on: the deploy file, and what hosts, cluster and backup say. observe.c
 * fills it. The functions here judge it, and are pure. Thread: any. */
#ifndef QH_CLI_DEPLOY_WORLD_H
#define QH_CLI_DEPLOY_WORLD_H

#include "cli/deploy/edits/edits.h"
#include "cli/deploy/job.h"
#include "cli/deploy/packages.h"
#include "crypto/recovery/recovery.h"
#include "health/verdict.h"
#include "hsm/formats.h"
#include "hsm/reseal/stolen.h"

/* A set of hosts or gateways has one bit for each row of the file. */
#define DEPLOY_HOST(index) (UINT64_C(1) << (index))
#define DEPLOY_HAS(set, index) (((set) >> (index)&1u) != 0)
_Static_assert(NODES_MAX <= 64, "a set has a bit for each host");

#define DEPLOY_STAMP_ROOM 33u
#define DEPLOY_NOTE_ROOM 1024u
#define DEPLOY_FINGERPRINT_ROOM 65u
#define DEPLOY_SILENT_US 3000000u /* A stopped node counts as heard for less than this time. */

/* ---- a host ---- */

enum deploy_state {
    HOST_UNREACHED,
    HOST_DOWN,   /* No node answers. A gateway's host that is reached has this state or the next. */
    HOST_SILENT, /* The service runs without an answer, so the node may serve. */
    HOST_EMPTY,  /* From here on, the node answers. This one has no cluster. */
    HOST_STARTING,
    HOST_LOCKED,
    HOST_READY,
    HOST_DRAINED,
    HOST_STALE,
    HOST_STOPPING,
    HOST_UNKNOWN, /* a state of a later build */
};

/* What a running node says about itself for a recovery. */
struct deploy_survivor {
    bool known;                     /* It is alone or locked. An older build does not say it. */
    uint64_t last_term, last_index; /* of its log */
    bool has_key_file;              /* It runs with the method file. */
    char shares[RECOVERY_ID_ROOM];  /* the set that unlocks it; "": none */
    bool key_lost;                  /* It would not start again. */
    bool differs;                   /* Its records differ from those of its last leader. */
    bool recovered; /* `cluster recover` has run, and the audit trail does not say so yet. */
};

/* How many copies of backups a job keeps. A @daily of 0 says that there is no such job. */
struct deploy_retention {
    unsigned daily, monthly;
};

/* Unknown texts are "", and unknown numbers are 0. */
struct deploy_seen {
    enum deploy_state state;
    char error[600];  /* why it was not reached */
    char service[24]; /* the word of systemctl, only to show it */
    bool runs;        /* The service is active. */
    uint64_t unix_s;  /* by its clock */

    char version[DEPLOY_PACKAGE_NAME_MAX + 1]; /* of the installed package */
    int compared;                              /* with the packages here: negative if it is older */
    struct deploy_choice choice;               /* of the packages here */
    char refusal[DEPLOY_PACKAGES_ERROR_ROOM];  /* why none of them fits */
    char build[VERSION_LENGTH_MAX + 1];        /* that the node reports */
    bool former_build;       /* The daemon was not restarted after an upgrade of the package. */
    bool replaced_libraries; /* the same for a library that it has loaded */
    bool forgets_users;      /* of the gateways that it revokes, because it is too old */
    bool can_freeze;         /* Its build has format version 13. */
    bool has_chaos, has_firewalld, no_metrics;
    struct deploy_edits edits; /* of its configuration */

    bool has_data;     /* of a cluster; a gateway has its client */
    bool has_old_data; /* that was set aside */
    bool has_marker;   /* of a hold of the format */
    bool has_request;  /* A node has begun to join; a gateway has made a certificate request. */
    bool former;       /* The cluster has left the node behind; see deploy_world_judge(). */
    uint64_t origin, raft_id, generation;    /* from the data; @origin is half the cluster's id */
    char authority[DEPLOY_FINGERPRINT_ROOM]; /* that has certified the node */
    char node[NODE_NAME_LENGTH_MAX + 1], cluster_id[64], cluster[64];
    enum node_kind kind;
    bool leading, alone;
    uint64_t revision, freeze_revision, reseals; /* @freeze_revision is 0 unless it is frozen */
    struct deploy_survivor survivor;

    bool has_timer, half_timer; /* quadhsm-backup.timer is enabled and runs, or only one of both */
    char copies[DEPLOY_STAMP_ROOM]; /* a hash of the settings with which it has copied a backup */
    struct deploy_retention retention;

    /* Of a gateway. The last five come with NEED_LISTS. */
    bool unstarted;         /* It has got its client, and was not started since. */
    bool wrong_file;        /* It would not start with its configuration. */
    bool other_certificate; /* It lacks the server's certificate that the file names. */
    bool client_refused;    /* The cluster does not accept its files, or they are damaged. */
    bool client_unreached;  /* A call from the host has failed for another reason. */
    bool lacks_endpoints;   /* Its client.yaml lacks nodes of the file. */
    bool has_folder;        /* The output folder has the answer to an enrollment. */
    bool deliverable;       /* That answer is for the enrolled client. */
};

bool deploy_seen_reached(const struct deploy_seen *seen);
bool deploy_seen_answers(const struct deploy_seen *seen);
bool deploy_seen_member(const struct deploy_seen *seen); /* of any cluster, running or not */
bool deploy_seen_serves(const struct deploy_seen *seen);
bool deploy_seen_unlocked(const struct deploy_seen *seen); /* A starting node may be. */

/* The word of `node status` for @state, or "" for a node that does not answer. */
const char *deploy_state_name(enum deploy_state state);

/* ---- the world ---- */

/* The parts of the world that cost a login or time. They are read only if a plan needs them. */
enum deploy_need {
    NEED_GATEWAYS = 1,  /* their hosts */
    NEED_LISTS = 2,     /* of the cluster, as far as the file has such things */
    NEED_UNLOCKING = 4, /* the unlock policy */
    NEED_BACKUP = 8,    /* that the command restores or reseals; this and the next are read once */
    NEED_SECRET = 16,   /* the name of the secret in --recovery */
    NEED_FOLDER = 32,   /* Has this machine the resealed backup of the job? */
    NEED_CUSTODY = 64,  /* Has it the secrets of the resealed cluster? */
    NEED_FORMAT = 128,  /* that the packages state; this is also read once */
};

enum deploy_thing {
    THING_NODE,
    THING_OFFICER,
    THING_PARTITION,
    THING_CLIENT,
    THING_GATEWAY,
    THING_GRANT,
    THING_COUNT
};

/* What lies at the place of a secret. An unnamed one is the cluster's, and still at PATH.part. */
enum deploy_out { OUT_FREE, OUT_OURS, OUT_UNNAMED, OUT_FOREIGN };

/* A list that was not asked for is empty. */
struct deploy_cluster {
    bool answered; /* A node has given the facts. */
    bool usable;   /* A node is unlocked, so the facts are those of a cluster that runs. */
    bool quorum;   /* Without it, any list may be an old one. */
    unsigned voters, answering;
    struct facts facts;
    bool lacks_stolen; /* It could record stolen hosts that it does not know. */

    Quadhsm__PartitionInfoList partitions;
    Quadhsm__ClientInfoList clients;
    Quadhsm__UserInfoList users;
    Quadhsm__KeptInfoList kept;
    Quadhsm__ApprovalPolicy approvals;
    Quadhsm__UnlockState unlocking;
    json_t *removed[THING_COUNT]; /* what the file names and an officer has removed */
    bool trail_unread;            /* There was no login, so @removed may lack something. */
};

struct deploy_world {
    const struct deploy_config *config;
    const char *version;    /* of the packages, or "" */
    unsigned stated_format; /* the newest that they read; 0: they do not say it */
    uint64_t unix_s;
    unsigned has; /* enum deploy_need */
    struct deploy_seen nodes[NODES_MAX], gateways[DEPLOY_GATEWAYS_MAX];
    struct deploy_cluster cluster;
    struct deploy_job job;
    bool holds_job;            /* This run has written it. */
    struct stolen_list stolen; /* The file's rows of these hosts are left out. */

    struct {
        char id[DEPLOY_JOB_TEXT_ROOM];
        uint64_t made_unix_s;
        unsigned format;
        bool anchored;  /* The operator's client accepts its authority. */
        bool has_admin; /* of the file */
        bool members;   /* Its nodes unlock each other. */
        bool lacks_stolen;
    } backup;

    /* The credentials and results on the operator's machine. */
    struct {
        bool has_client;
        char authority[DEPLOY_FINGERPRINT_ROOM];    /* in that client's ca.crt */
        bool has_consent;                           /* It can get the PIN of a partition officer. */
        char officer_keys[DEPLOY_OFFICERS_MAX][64]; /* hashes, as `user list` shows them */
        char stamp[DEPLOY_STAMP_ROOM];              /* that the hosts' backup jobs should have */
        char stamp_problem[DEPLOY_NOTE_ROOM];       /* why the stamp is not known, or "" */
        enum deploy_out shares, recovery;
        char secret[RECOVERY_ID_ROOM];
        bool has_resealed, has_secrets;
    } local;
};

/* Set cluster.usable, cluster.quorum and each node's @former, after a look and the facts. */
void deploy_world_judge(struct deploy_world *world);

/* The set of the nodes' hosts that pass @test. */
uint64_t deploy_world_select(const struct deploy_world *world,
                             bool (*test)(const struct deploy_seen *seen));

/* The row of the node @name, or host_count. */
unsigned deploy_world_index(const struct deploy_config *config, const char *name);

/* The nodes that have one of @names, or are in such a region, and the gateways of these names. */
uint64_t deploy_world_nodes(const struct deploy_config *config, const json_t *names, bool regions);
uint64_t deploy_world_gateways(const struct deploy_config *config, const json_t *names);

/* Returns true if the cluster reports that the node of this host's row is doubtful. */
bool deploy_world_is_doubtful(const struct deploy_world *world, unsigned index);

/* These return NULL if the cluster has no such thing. The first takes a host's row. */
const struct facts_node *deploy_world_node(const struct deploy_world *world, unsigned index);
const struct facts_gateway *deploy_world_gateway(const struct deploy_world *world,
                                                 const char *name);
const Quadhsm__PartitionInfo *deploy_world_partition(const struct deploy_world *world,
                                                     const char *name);
const Quadhsm__ClientInfo *deploy_world_client(const struct deploy_world *world, const char *name,
                                               bool revoked);
const Quadhsm__UserInfo *deploy_world_officer(const struct deploy_world *world, const char *name);

bool deploy_is_stolen(const struct stolen_list *list, const struct deploy_config *config,
                      const struct deploy_host *host);
bool deploy_world_allows(const struct deploy_world *world, enum feature feature);
bool deploy_world_misses(const struct deploy_world *world,
                         const char *gateway); /* or never saw it */
bool deploy_world_users_wait(const struct deploy_world *world, const char *gateway);

/* The roles of @client in @partition, as in deploy_rights.limits. "" asks for all partitions. */
unsigned deploy_client_roles(const Quadhsm__ClientInfo *client, const char *partition);
bool deploy_client_has_access(const Quadhsm__ClientInfo *client);

/* ---- waiting and restarting; nobody waits for the hosts of @absent ---- */

/* Is @node, which may be NULL, a working part of the cluster? */
bool deploy_takes_part(const struct facts_node *node);

/* Does each node take part that is not the one of the host @except, absent, left out or missing in
 * the file? Voters may be down only beside a majority. */
bool deploy_world_answers(const struct deploy_world *world, uint64_t absent, unsigned except);

/* The nodes that are down, and that the command goes on without, as a set of FACTS_BIT(). */
uint64_t deploy_world_gone(const struct deploy_world *world, uint64_t absent);

/* Could the cluster lose anything by a restart at the host @index? */
bool deploy_world_needs(const struct deploy_world *world, unsigned index);
bool deploy_world_others_serve(const struct deploy_world *world, unsigned index);

/* Can another node give the master key to that of the host @index after its restart? The working
 * nodes count, and the hosts of @expected, which will work by then. */
bool deploy_world_has_key_giver(const struct deploy_world *world, unsigned index,
                                uint64_t expected);

/* Has a run of deploy drained this node, and has no operator taken that drain over? */
bool deploy_world_own_drain(const struct deploy_world *world, unsigned index);

/* ---- the job ---- */

/* The hosts that have finished joining the cluster which the job has restored. */
uint64_t deploy_world_restored(const struct deploy_world *world);

/* Is the job of @kind, and about the cluster that the hosts have? It may have ended. */
bool deploy_world_has_job(const struct deploy_world *world, enum deploy_kind kind);
bool deploy_world_job_open(const struct deploy_world *world);

/* Has the host @index a node of the cluster that the job reseals, as of its last backup or later?
 */
bool deploy_world_is_old(const struct deploy_world *world, unsigned index);

/* The name of a node with the old master key that has changes which the job's backup lacks, or
 * NULL. That happens if somebody lifts the freeze. */
const char *deploy_world_ahead(const struct deploy_world *world);

#endif
