/* Reads a plan, the file that describes a cluster and its faults. quadhsm-chaos(1) explains the
 * keys. Thread: one. */
#ifndef QH_CHAOS_PLAN_H
#define QH_CHAOS_PLAN_H

#include <stdbool.h>

#include "base/bytes.h"
#include "base/err.h"
#include "base/limits.h"
#include "chaos/fault.h"
#include "chaos/task.h"
#include "config/keys.h"
#include "history/goals.h"

#define PLAN_FAULTS_MAX 64u
#define PLAN_ROUNDS_MAX 1000000u
#define PLAN_CLIENTS_MAX 32u
#define PLAN_FAULTS_NAME "faults" /* base name of the run's fault log */
#define PLAN_SSH_LENGTH_MAX 255u  /* characters of user@host */

struct plan_host {
    char node[NODE_NAME_LENGTH_MAX + 1];
    char region[REGION_NAME_LENGTH_MAX + 1];
    char ssh[PLAN_SSH_LENGTH_MAX + 1]; /* "": this machine */
    char *config;
    char *unit;                      /* NULL: start[] starts the node */
    char *start[TASK_WORDS_MAX + 1]; /* terminated by NULL */
    unsigned start_count;
};

struct plan_ssh {
    unsigned port;           /* 0: as ssh's configuration says */
    char *identity, *config; /* NULL: as ssh chooses */
    char *program;
    bool sudo;
};

struct plan_random {
    unsigned rounds; /* 0: none */
    bool seeded;
    unsigned seed;
    unsigned kind_count, target_count;
    enum fault_kind kinds[FAULT_KINDS];
    char targets[2 * NODES_MAX][NODE_NAME_LENGTH_MAX + 1];
    uint32_t duration_min_s, duration_max_s, pause_s;
    unsigned long_every; /* each round with a multiple of this number lasts long_s; 0: none */
    uint32_t long_s;
    bool clients;    /* half of the network faults also concern the traffic with clients */
    bool allow_loss; /* of the changes that a recovery or a restore loses */
};

struct plan_client {
    char name[CLIENT_NAME_LENGTH_MAX + 1];
    char ssh[PLAN_SSH_LENGTH_MAX + 1]; /* "": this machine */
    char *config, *pin_file;
    char *module;                    /* NULL: the client library */
    char *po_pin_file, *cu_pin_file; /* NULL: the client changes no PIN */
    char *kmip, *transit;            /* the gateways; NULL: none */
    char *tls_ca, *tls_certificate, *tls_key, *token_file;
    unsigned processes, threads, rate;
};

struct plan_workload {
    char *partition;
    uint32_t max_staleness_s; /* 0: no limit */
    bool has_clock_error;
    unsigned clock_error_ms;
    struct goal goals[GOAL_KINDS];
    unsigned client_count; /* 0: there is no workload */
    struct plan_client clients[PLAN_CLIENTS_MAX];
};

struct plan {
    char cluster[64];
    bool test;
    char *client;                                        /* NULL: as the quadhsm command chooses */
    char *password_file, *user, *user_key, *user_module; /* of the officer; NULL: none */
    char *recovery_file;                                 /* on the host of a restore; NULL: none */
    char *log;
    struct plan_ssh ssh;
    unsigned host_count, fault_count;
    struct plan_host hosts[NODES_MAX];
    struct fault faults[PLAN_FAULTS_MAX];
    struct plan_random random;
    struct plan_workload workload;
};

/* The table of keys. */
extern const struct config_key plan_root;

/* Errors: QH_ECONFIG, QH_ENOTFOUND, QH_EPERM, QH_EIO, QH_ENOMEM. *ret_error then has one line for
 * each problem, "FILE:LINE: KEY: what is wrong", and the caller must free() it. *ret_error is NULL
 * on success. Owns: plan_free(). */
QH_RESULT plan_load(const char *path, struct plan **ret_plan, char **ret_error);
void plan_free(struct plan *plan); /* NULL is allowed */

/* Like plan_load(), but parse @text. @path appears in messages, and relative paths are resolved
 * from its folder. */
QH_RESULT plan_parse(const char *path, struct bytes text, struct plan **ret_plan, char **ret_error);

/* Is @target "leader", "follower" or "replica", and not the name of a node or region? */
bool plan_is_role(const struct plan *plan, const char *target);
/* Is @target a node or a region of the plan, a role or "all"? */
bool plan_has_target(const struct plan *plan, const char *target);
/* Does the host belong to the target? The caller must first resolve a role to a node. */
bool plan_hits(const struct plan_host *host, const char *target);

/* Return the fault of the random round @index, counted from 0. It depends only on @seed, @plan and
 * @index. */
struct fault plan_round(const struct plan *plan, unsigned seed, unsigned index);

#endif
