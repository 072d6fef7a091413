/* What the parts of `deploy reseal` share. Steps find it in deploy.command. In this folder,
 * functions that return an int return an exit status, and report their errors. Thread: one. */
#ifndef QH_CLI_RESEALING_STATE_H
#define QH_CLI_RESEALING_STATE_H

#include <limits.h>

#include "cli/backup/reseal_folder.h"
#include "cli/deploy/runner.h"
#include "cli/resealing/journal.h"

/* The content of the folder reseal-N. */
#define RESEALING_BACKUP "old.qhbackup"
#define RESEALING_TRAIL "old.audit"
#define RESEALING_AUTHORITY "new-ca.crt" /* a copy, for runs after the secrets were handed out */
#define RESEALING_NEW "new"              /* reseal_folder.h */

/* Sets of DEPLOY_HOST(). */
struct resealing_hosts {
    uint64_t wanted;   /* all but those of removed nodes */
    uint64_t reached;  /* of these, by ssh */
    uint64_t serving;  /* clients, with either master key */
    uint64_t resealed; /* They have joined the new cluster. */
};

struct resealing {
    struct deploy *deploy;
    struct deploy_runner runner;
    struct resealing_journal journal;
    bool theft;            /* as the command line says */
    struct secret *secret; /* the old recovery secret, once it was needed */
    struct share_split split;
    struct reseal_job job;
    /* From resealing_look(). */
    struct deploy_seen seen[NODES_MAX];
    struct resealing_hosts hosts;
    uint64_t lost_gateways; /* the set that ssh does not reach */
    json_t *status;         /* of `cluster status`, from resealing_ask(); may be NULL */
    struct deploy_plan plan;
};

void resealing_close(struct resealing *resealing);

int resealing_look(struct resealing *resealing);
/* The same, and ask the cluster. */
int resealing_ask(struct resealing *resealing);
/* The cluster's node of this name, or NULL. */
const json_t *resealing_node(const struct resealing *resealing, const char *name);
/* Did a restore after the last backup begin this generation? */
bool resealing_is_new(const struct resealing *resealing, uint64_t generation);

/* The path of @name in the folder reseal-N. Returns @ret_path. */
const char *resealing_path(const struct resealing *resealing, const char *name,
                           char ret_path[PATH_MAX]);
/* Read and open a backup of this cluster. Without @secret, that of --recovery is read.
 * Owns: backup_input_close(), whatever is returned. */
int resealing_load(const struct resealing *resealing, const char *path, const struct secret *secret,
                   struct backup_input *ret_input);

/* Adds steps to resealing.plan, according to what was seen last. */
typedef void (*resealing_planner)(struct resealing *resealing);
void resealing_add(struct resealing *resealing, const struct deploy_step_type *type,
                   unsigned index);
/* Look, plan, and run the steps, until none waits for an approval. */
int resealing_run(struct resealing *resealing, resealing_planner plan);

#endif
