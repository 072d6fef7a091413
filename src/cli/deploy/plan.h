/* Plans: the steps that lead from a world to a goal. Planners and the guard are pure, and the
 * steps' functions are not. doc/internals/deploy.md has the overview. Thread: one. */
#ifndef QH_CLI_DEPLOY_PLAN_H
#define QH_CLI_DEPLOY_PLAN_H

#include "base/text.h"
#include "cli/deploy/world.h"

/* ---- the goal ---- */

enum deploy_members { MEMBERS_UNKNOWN, MEMBERS_ALLOWED, MEMBERS_DENIED };

/* What the command line says. */
struct deploy_goal {
    enum deploy_kind kind;
    const char *file;   /* the deploy file, for advice */
    json_t *names;      /* of the arguments, of --keep or of --stolen */
    json_t *revoked;    /* of --revoke */
    const char *source; /* the backup of a restore, or that of --backup; may be NULL */
    bool aborts, continues, back, hold, theft, own_authority, names_client, names_packages,
        has_chaos;
    enum deploy_members members;

    /* What the operator has agreed to. Later plans must destroy nothing else. */
    bool agreed;
    bool recovered; /* by this run, or by the one that it continues */
    uint64_t agreed_hosts, agreed_kept;
};

/* ---- steps ---- */

/* The steps of `apply` come in this order, with the exceptions of planner.c. The file of each topic
 * defines the types of its steps, as deploy_step_NAME. */
/* clang-format off */
#define DEPLOY_STEPS(X) \
    X(BAN, ban) X(SET_ASIDE, set_aside) X(INSTALL, install) X(CHAOS, chaos) \
    X(START, start) /* with a new configuration */ \
    X(START_OLD, start_old) /* with the existing one */ \
    X(INIT, init) \
    X(REPAIR_OFF, repair_off) /* before roles change, so that no repair changes them back */ \
    X(SHARES, shares) X(MEMBERS, members) /* before nodes join that members unlock */ \
    X(REPLACE, replace) /* before other joins, because it takes a dead vote away */ \
    X(JOIN, join) X(REJOIN, rejoin) X(PROMOTE, promote) X(DEMOTE, demote) X(UNDRAIN, undrain) \
    X(RECONFIGURE, reconfigure) \
    X(REKEY, rekey) /* alone, because a start with a new key ends the way back */ \
    X(PREFER, prefer) X(REPAIR, repair) /* after all nodes have their roles and have restarted */ \
    X(HOLD, hold) X(RECOVERY, recovery) X(KEEP, keep) X(OFFICER, officer) \
    X(PARTITION, partition) X(POLICY, policy) X(CLIENT, client) X(LIMIT, limit) \
    X(GRANT, grant) X(TIMER, timer) \
    X(GATEWAY_INSTALL, gateway_install) X(GATEWAY_REVOKE, gateway_revoke) \
    X(GATEWAY_SUCCEED, gateway_succeed) X(GATEWAY_ENROLL, gateway_enroll) \
    X(GATEWAY_LIMIT, gateway_limit) X(GATEWAY_GRANT, gateway_grant) \
    X(GATEWAY_DELIVER, gateway_deliver) X(GATEWAY_ENDPOINTS, gateway_endpoints) \
    X(GATEWAY_RECONNECT, gateway_reconnect) X(GATEWAY_CONFIGURE, gateway_configure) \
    X(GATEWAY_RELOAD, gateway_reload) X(GATEWAY_START, gateway_start) \
    X(GATEWAY_USERS, gateway_users) \
    X(APPROVALS, approvals) /* after all steps that would need one */ \
    X(COPIES, copies) X(BACKUP, backup) \
    /* The planners of the other commands choose the order of these. */ \
    X(WAY_BACK, way_back) X(RESTART, restart) X(UPGRADE, upgrade) \
    X(GATEWAY_RESTART, gateway_restart) \
    X(GATEWAY_UPGRADE, gateway_upgrade) X(TAKE_BACK, take_back) X(KEY_FILE, key_file) \
    X(RECOVER, recover) X(UNLOCK, unlock) X(RESTORE, restore) X(ADMIN, admin) X(REMOVE, remove) \
    X(SECOND, second) X(FREEZE, freeze) X(LAST_BACKUP, last_backup) X(RESEAL, reseal) \
    X(FIRST, first) X(TRUST, trust) X(SECRETS, secrets) X(MOVE, move) X(THAW, thaw) \
    X(AUTHORITY, authority) X(GATEWAY_AUTHORITY, gateway_authority) X(ABORT, abort)
/* clang-format on */

enum deploy_step_kind {
#define DEPLOY_STEP_KIND(KIND, name) STEP_##KIND,
    DEPLOY_STEPS(DEPLOY_STEP_KIND)
#undef DEPLOY_STEP_KIND
};

struct deploy_step {
    enum deploy_step_kind kind;
    unsigned index;      /* of the host, partition, client, officer, gateway or stolen host */
    uint64_t partitions; /* the set that a client gets, or in which its roles change */
    uint64_t hosts;      /* the set that the step serves at once */
    uint32_t parts;      /* a bit for each rule or role that the step changes */
    size_t changes;      /* where its old and new values begin in the plan's; 0: it has none */
    bool early;          /* A STEP_REKEY comes before STEP_RECONFIGURE. */
};

enum deploy_place { AT_CLUSTER, AT_NODE, AT_GATEWAY };

enum deploy_trait {
    /* What a step does. The guard chooses its rules by these. */
    DOES_STOP = 1 << 0,    /* It restarts a node that may serve. */
    DOES_WIPE = 1 << 1,    /* It destroys a node's data. */
    DOES_DISCARD = 1 << 2, /* It takes a node or its data out of the cluster for good. */
    DOES_ADMIT = 1 << 3,   /* It gives a host the cluster's data. */
    DOES_INSTALL = 1 << 4,
    DOES_THAW = 1 << 5,
    /* How the loop runs it. */
    RUNS_LOGGED_IN = 1 << 6,
    RUNS_FRESH = 1 << 7,      /* only on a world that no step has changed since its look */
    RUNS_LAST = 1 << 8,       /* The steps after it are only foreseen, and are planned again. */
    RUNS_TOGETHER = 1 << 9,   /* with its neighbours of the same kind, on step->hosts */
    RUNS_ORDERED = 1 << 10,   /* not while an earlier step waits for an approval */
    RUNS_GATE = 1 << 11,      /* No later step runs while this one or an earlier one waits. */
    RUNS_PROMPTING = 1 << 12, /* It may ask on the terminal, so no progress is shown. */
    RUNS_QUIETLY = 1 << 13,   /* It prints its own result. */
    ONLY_APPLY = 1 << 14,     /* Rebuilding leaves it out, like all steps AT_CLUSTER. */
    RUNS_AS_PART = 1 << 16,   /* of the next step, which needs no new look */
    SHOWS_FILE = 1 << 15,     /* The plan shows how the host's configuration changes. */
};
#define DEPLOY_TURN (DOES_STOP | RUNS_LOGGED_IN | RUNS_FRESH | RUNS_ORDERED)

struct deploy;
struct deploy_plan;

/* In place of an exit status: officers must approve the step first. Nothing was reported. */
#define DEPLOY_WAITS (-1)

struct deploy_step_type {
    enum deploy_place place;
    unsigned traits;
    /* Returns an exit status, and has reported an error, or returns DEPLOY_WAITS. */
    int (*run)(struct deploy *deploy, const struct deploy_step *step);
    const char *text; /* NULL: @describe makes it */
    void (*describe)(const struct deploy_plan *plan, const struct deploy_step *step,
                     struct text *text);
};

#define DEPLOY_STEP_TYPE(KIND, name) extern const struct deploy_step_type deploy_step_##name;
DEPLOY_STEPS(DEPLOY_STEP_TYPE)
#undef DEPLOY_STEP_TYPE

/* ---- a plan ---- */

#define DEPLOY_STEPS_MAX                                                                        \
    (12u * NODES_MAX + 24u + 2u * PARTITIONS_MAX + (1u + PARTITIONS_MAX) * DEPLOY_CLIENTS_MAX + \
     DEPLOY_OFFICERS_MAX + (7u + PARTITIONS_MAX) * DEPLOY_GATEWAYS_MAX)
#define DEPLOY_NOTES_MAX (4u * NODES_MAX + PARTITIONS_MAX + DEPLOY_CLIENTS_MAX)
#define DEPLOY_DETAIL_ROOM 4608u

/* Lines beyond the maximum are dropped. */
struct deploy_lines {
    unsigned count;
    char all[DEPLOY_NOTES_MAX][DEPLOY_NOTE_ROOM];
};

struct deploy_plan { /* too large for the stack */
    const struct deploy_goal *goal;
    const struct deploy_world *world;
    const struct deploy_config *config;
    unsigned needs; /* The plan is void until the world has these parts. */

    bool continues;  /* It is the rest of the hosts' job. */
    bool partial;    /* The cluster must run before the rest can be planned. */
    bool unasked;    /* Its steps lose nothing, and come before the operator is asked. */
    bool repeats;    /* The command line is that of a job that has ended. */
    uint64_t absent; /* the hosts that get no step, and for whose nodes nobody waits */
    uint64_t rebuilt, rebuilt_gateways; /* They may lose their data if they do not work. */
    uint64_t kept;                      /* the survivors of a recovery */
    unsigned first; /* the host that is recovered, restored or backed up, or any member */
    enum deploy_members members;        /* the unlock policy under which the steps run */
    char unreached[DEPLOY_DETAIL_ROOM]; /* the errors of the hosts that it passes over */
    char survives[DEPLOY_SURVIVES_ROOM];

    unsigned count;
    unsigned foreseen; /* So many of the last steps are only shown. */
    struct deploy_step steps[DEPLOY_STEPS_MAX];
    char changes[65536]; /* a string for each step that has some */
    size_t changes_length;
    struct deploy_edits edits[NODES_MAX]; /* from which the nodes' configurations are written */
    struct deploy_retention retention;    /* of STEP_COPIES */
    struct deploy_lines notes;            /* differences that will stay */
    struct deploy_lines conflicts;        /* problems that must be solved first */
    char refusal[DEPLOY_NOTE_ROOM];       /* a headline for conflicts that no second look removes */
    int refusal_status;
};

/* Plan for @goal, and let the guard add its conflicts. The plan borrows both arguments. */
void deploy_plan_make(const struct deploy_goal *goal, const struct deploy_world *world,
                      struct deploy_plan *ret_plan);

/* The job that a run writes when the operator has agreed to @plan: a copy of the hosts' job, or a
 * new one without an id. Owns: deploy_job_close(). */
struct deploy_job deploy_plan_job(const struct deploy_plan *plan);

/* Let @goal remember what @plan destroys. */
void deploy_plan_agree(const struct deploy_plan *plan, struct deploy_goal *goal);

/* The set of hosts that have a step of @kind, or one with any of @traits. */
uint64_t deploy_plan_hosts(const struct deploy_plan *plan, enum deploy_step_kind kind);
uint64_t deploy_plan_hosts_with(const struct deploy_plan *plan, unsigned traits);
bool deploy_plan_has(const struct deploy_plan *plan, enum deploy_step_kind kind);

const struct deploy_step_type *deploy_step_type(const struct deploy_step *step);
const char *deploy_step_place(const struct deploy_config *config, const struct deploy_step *step);
const char *deploy_step_text(const struct deploy_plan *plan, const struct deploy_step *step,
                             char ret_text[DEPLOY_NOTE_ROOM]);

void deploy_plan_print(const struct deploy_plan *plan, const struct output *output);
json_t *deploy_plan_json(const struct deploy_plan *plan); /* Owns: json_decref(). */

/* Who has begun the open job, and the command that continues it. */
const char *deploy_plan_job_text(const struct deploy_goal *goal, const struct deploy_job *job,
                                 char ret_text[DEPLOY_NOTE_ROOM]);

/* ---- the guard (guard.c) ---- */

enum deploy_verdict {
    GUARD_PASSES,
    GUARD_WAITS, /* The step may pass when the nodes answer. */
    GUARD_REFUSES,
};

/* Check a step that is about to run. With @ahead, it is only planned, so only those rules apply
 * which no earlier step can satisfy. */
enum deploy_verdict deploy_guard(const struct deploy_plan *plan, const struct deploy_step *step,
                                 bool ahead, char ret_why[DEPLOY_NOTE_ROOM]);

/* Why the node must keep running while others are gone, or must not be wiped, or NULL. */
const char *deploy_guard_restart(const struct deploy_plan *plan, unsigned index);
const char *deploy_guard_wipe(const struct deploy_plan *plan, unsigned index);

/* Does the open job of another command keep this one from changing nodes? */
bool deploy_guard_is_busy(const struct deploy_plan *plan);

/* ---- builds and formats (builds.c) ---- */

#define DEPLOY_BUILDS_MAX 32u /* that a job remembers */

/* The newest format that the build @version reads, or 0 if that is not known. */
unsigned deploy_builds_format(const struct deploy_world *world, const char *version);

/* Add the builds that run now to job->builds. */
void deploy_builds_remember(const struct deploy_world *world, struct deploy_job *job);

/* Returns false if the plan must first know which format the packages state. */
bool deploy_builds_known(struct deploy_plan *plan);

/* Does the host @index, whose node is or becomes empty, get the packages? */
bool deploy_builds_installs(const struct deploy_plan *plan, unsigned index);

/* Returns false, and the reason, if the host must not have the build that @step gives or leaves it.
 */
bool deploy_builds_fit(const struct deploy_plan *plan, const struct deploy_step *step,
                       char ret_why[DEPLOY_NOTE_ROOM]);

/* Does the operator want the format to be held, or is it held? */
bool deploy_builds_holds(const struct deploy_plan *plan);

/* Add the step that holds it, unless it is held. */
void deploy_builds_plan_hold(struct deploy_plan *plan);

/* Does the host @index need the marker of a hold before its node starts? */
bool deploy_builds_marks(const struct deploy_plan *plan, unsigned index);

/* Could an upgrade to the packages move the cluster to a newer format? */
bool deploy_builds_may_move(const struct deploy_plan *plan);

/* Note whether the older packages will still work after that upgrade. */
void deploy_builds_note_way_back(struct deploy_plan *plan);

/* ---- for the planners ---- */

/* Has the world all of @needs? Otherwise the planner returns, and runs again when it has. */
bool deploy_plan_knows(struct deploy_plan *plan, unsigned needs);

struct deploy_step *deploy_plan_add(struct deploy_plan *plan, enum deploy_step_kind kind,
                                    unsigned index);

/* Show the old and the new value of @key below the last step. A duration of 0 is @none. */
void deploy_plan_change(struct deploy_plan *plan, const char *key, const char *before,
                        const char *after);
void deploy_plan_change_time(struct deploy_plan *plan, const char *key, const char *none,
                             uint64_t before_s, uint64_t after_s);

void deploy_plan_line(struct deploy_lines *lines, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
#define NOTE(plan, ...) deploy_plan_line(&(plan)->notes, __VA_ARGS__)
#define CONFLICT(plan, ...) deploy_plan_line(&(plan)->conflicts, __VA_ARGS__)

/* End the command with @status, this headline, and @advice below it. The first refusal counts. */
void deploy_plan_refuse(struct deploy_plan *plan, int status, const char *advice,
                        const char *format, ...) __attribute__((format(printf, 4, 5)));

/* Refuse, and return false, if a host of @hosts was not reached or has a silent node. */
bool deploy_plan_check_reached(struct deploy_plan *plan, uint64_t hosts);

/* Note that the plan goes on without this host, if it was not reached. */
void deploy_plan_pass_over(struct deploy_plan *plan, const char *name, const char *error);

/* Note the edits that keep the configuration @path from being replaced, or the settings that stay.
 */
void deploy_plan_note_edits(struct deploy_plan *plan, const char *name, const char *path,
                            const struct deploy_edits *edits);

/* The planners of the commands. */
void deploy_plan_apply(struct deploy_plan *plan);
void deploy_plan_replace(struct deploy_plan *plan);
void deploy_plan_recover(struct deploy_plan *plan);
void deploy_plan_turns(struct deploy_plan *plan);
void deploy_plan_restore(struct deploy_plan *plan);
void deploy_plan_reseal(struct deploy_plan *plan);

/* Rebuild those of these nodes and gateways that do not work. The cluster has a majority. */
void deploy_plan_rebuild(struct deploy_plan *plan, uint64_t nodes, uint64_t gateways);

/* Show how the hosts @nodes will join, once the cluster runs. */
void deploy_plan_foresee_joins(struct deploy_plan *plan, uint64_t nodes,
                               enum deploy_step_kind last);

/* Plan the steps at the best of plan->kept, and set plan->first. Returns true if an earlier run has
 * recovered the cluster. */
bool deploy_plan_survivors(struct deploy_plan *plan);
json_t *deploy_plan_others(const struct deploy_plan *plan); /* not kept. Owns: json_decref(). */
bool deploy_plan_needs_shares(const struct deploy_plan *plan);

/* Does the job have the theft, the revocations and the backup of the command line? */
bool deploy_plan_covers(const struct deploy_plan *plan);

/* The name of a node whose theft became known during the job's reseal, and which that reseal does
 * not cover, or NULL. The macro has the advice and the headline for it. */
const char *deploy_plan_later_theft(const struct deploy_plan *plan);
#define DEPLOY_LATER_THEFT(plan)                                \
    "reseal again with --exposed, and the new recovery secret", \
        "the reseal has ended, but does not cover the theft of %s", deploy_plan_later_theft(plan)

/* The topics. */
void deploy_plan_nodes(struct deploy_plan *plan);
void deploy_plan_placement(struct deploy_plan *plan);
void deploy_plan_partitions(struct deploy_plan *plan);
void deploy_plan_clients(struct deploy_plan *plan);
void deploy_plan_controls(struct deploy_plan *plan);
void deploy_plan_approvals(struct deploy_plan *plan);
void deploy_plan_timers(struct deploy_plan *plan);
void deploy_plan_copies(struct deploy_plan *plan);
void deploy_plan_gateways(struct deploy_plan *plan, uint64_t gateways);
void deploy_plan_undrains(struct deploy_plan *plan);

/* Add the steps that rebuild the node of the host @index, up to the step @last. */
void deploy_plan_foresee(struct deploy_plan *plan, unsigned index, enum deploy_step_kind last);

/* Plan the partitions and roles of a client or, AT_GATEWAY, of a gateway that is enrolled. */
void deploy_plan_rights(struct deploy_plan *plan, enum deploy_place place, unsigned index);

/* Add the step @kind, which enrolls one. Returns false if none of its partitions is left. */
bool deploy_plan_enrolment(struct deploy_plan *plan, enum deploy_step_kind kind, unsigned index);

/* Has an officer removed this thing of the file? With @notes, say how to get it back. */
bool deploy_plan_removed(struct deploy_plan *plan, enum deploy_thing thing, const char *name,
                         bool notes);

/* The first node of a cluster has nobody to unlock it, so it begins with a key file. */
struct deploy_unlock deploy_first_unlock(const struct deploy_host *host);
bool deploy_wants_members(const struct deploy_config *config);

#endif
