/* The job: what a later run of `quadhsm deploy` cannot learn by looking. Each host has a copy, and
 * the copy with the highest counter is the job. It has no secret, and it grants nothing, because
 * one broken host can forge it. Pure. Thread: any. */
#ifndef QH_CLI_DEPLOY_JOB_H
#define QH_CLI_DEPLOY_JOB_H

#include "cli/core/cli.h"

#define DEPLOY_JOB_TEXT_ROOM 512u
#define DEPLOY_JOB_COUNTER_MAX (UINT64_C(1) << 53)

/* The commands. Jobs have these numbers, and only the last four commands open one. */
enum deploy_kind {
    DEPLOY_APPLY,
    DEPLOY_REPLACE,
    DEPLOY_RECOVER,
    DEPLOY_RESTART,
    DEPLOY_UPGRADE,
    DEPLOY_RESTORE,
    DEPLOY_RESEAL,
    DEPLOY_KIND_COUNT
};
extern const char *const deploy_job_kinds[DEPLOY_KIND_COUNT];

/* Jobs have these numbers. Each stage except RESTORED is written before its first step. */
enum deploy_stage {
    STAGE_NONE,      /* There is no job, or it was aborted. */
    STAGE_BEGUN,     /* Each run of a reseal makes the last backup and the new secrets anew. */
    STAGE_COMMITTED, /* A node may be wiped, so the resealed backup stays. */
    STAGE_RESTORED,  /* Clients may have seen the new cluster, so there is no way back. */
    STAGE_THAWED,    /* The new cluster may have keys that the backup lacks. */
    STAGE_ENDED,
};

/* The lists are JSON arrays of names. */
struct deploy_job {
    uint64_t counter; /* It grows with the clock. 0: no host has a job. */
    uint64_t kind, stage;
    uint64_t began_unix_s, ended_unix_s;
    char id[DEPLOY_JOB_TEXT_ROOM], cluster[DEPLOY_JOB_TEXT_ROOM], user[DEPLOY_JOB_TEXT_ROOM];
    json_t *hosts;   /* of the command line; for a reseal, the stolen ones */
    json_t *done;    /* They have had their restart, or a reseal wipes their old nodes. */
    json_t *drained; /* by any command, in a cluster whose drains have no ids */

    /* The backup that is restored, or the last backup of the cluster that is resealed. */
    char source[DEPLOY_JOB_TEXT_ROOM], backup[DEPLOY_JOB_TEXT_ROOM]; /* its place and its id */
    uint64_t origin, generation, revision, reseals;
    json_t *voters; /* of the cluster that is resealed, at its last backup */

    char version[DEPLOY_JOB_TEXT_ROOM]; /* that an upgrade installs */
    uint64_t hold;                      /* 1: It holds the format. */
    json_t *builds;                     /* of all jobs; see builds.c */

    /* The confirmed options of a reseal. Each number is 0 or 1. An upgrade with --back is @earlier.
     */
    uint64_t theft, earlier, own_authority, denies_members;
    char grace[DEPLOY_JOB_TEXT_ROOM];
    json_t *revoked;
    json_t *checked; /* the survivors of its own recovery, whose data its plan has judged */
    json_t *removed; /* the nodes that do not join again */

    /* Its results. */
    char authority[DEPLOY_JOB_TEXT_ROOM]; /* the fingerprint of the new one */
    char folder[DEPLOY_JOB_TEXT_ROOM];    /* MACHINE:PATH with the new secrets */
    uint64_t flagged;      /* 1: The new cluster knows whether its secrets were handed out. */
    uint64_t need, of;     /* how the new recovery secret is split; 0: it is whole */
    uint64_t has_password; /* 1: The first folder has a generated shared password. */
    char secret[DEPLOY_JOB_TEXT_ROOM], audit_key[DEPLOY_JOB_TEXT_ROOM]; /* the old ones */
};

/* Owns, for each function that makes a job: deploy_job_close(), whatever is returned. */
struct deploy_job deploy_job_empty(void);
void deploy_job_close(struct deploy_job *job);

/* A missing field is zero. Returns false, and an empty job, if a field is damaged. */
bool deploy_job_read(const json_t *json, struct deploy_job *ret_job);
json_t *deploy_job_json(const struct deploy_job *job); /* Owns: json_decref(). */

bool deploy_names_has(const json_t *names, const char *name);
bool deploy_names_cover(const json_t *names, const json_t *wanted);
void deploy_names_set(json_t *names, const char *name, bool present);
void deploy_names_add(json_t *names, const json_t *more);
const char *deploy_names_at(const json_t *names, size_t index); /* NULL after the last */
#define DEPLOY_NAMES_ROOM (2u * NODES_MAX * (NODE_NAME_LENGTH_MAX + 2u))
const char *deploy_names_join(const json_t *names, const char *separator,
                              char ret_text[DEPLOY_NAMES_ROOM]);

#endif
