/* Reads a plan, the file that describes a cluster and its faults:
 *
 *   cluster: example             # its name, as `quadhsm cluster status` shows it
 *   test: true                   # a test cluster; otherwise the user must confirm its name
 *   client: admin/client.yaml    # for the quadhsm command; default: that command's default
 *   password_file: so.password   # of the security officer, for transfer and replace
 *   user: anna                   # a named officer; also user_key and user_module, as in quadhsm
 *   log: faults.jsonl            # gets a line for each fault; default: FILE.faults
 *   ssh:                         # for all hosts; everything is optional
 *     port: 22
 *     identity: ~/.ssh/id_ed25519
 *     config: ssh_config         # instead of ~/.ssh/config
 *     sudo: false                # become root with sudo
 *     program: /usr/bin/quadhsm-chaos
 *   hosts:
 *     - node: alpha
 *       region: east
 *       ssh: root@10.0.0.1       # without it the node is on this machine
 *       config: /etc/quadhsm/node.yaml
 *       unit: quadhsmd           # of systemd
 *     - node: beta
 *       region: east
 *       config: beta.yaml
 *       start: [quadhsmd, --config, beta.yaml]    # instead of a unit
 *   faults:                      # run in this order
 *     - fault: kill
 *       target: alpha            # a node, a region, leader or all
 *       for: 30s
 *       by: 50ms                 # of a delay; 20% of a loss; 1h or -1h of a clock
 *       to: west                 # cut, delay, loss: only traffic with this node or region
 *       direction: both          # or in, out, as the target sees it
 *       clients: false           # also traffic with clients
 *       pause: 5s                # after the fault
 *       root_disk: false         # may full-disk fill the root file system?
 *       allow_loss: false        # may it take more than the cluster may lose?
 *   random:                      # random rounds after the listed faults
 *     rounds: 20
 *     seed: 7
 *     faults: [kill, freeze]     # default: kill, freeze, restart
 *     targets: [alpha, beta]     # default: all nodes
 *     for: 10s                   # at most
 *     pause: 5s
 *   workload:                    # clients whose calls are recorded and checked
 *     partition: load
 *     max_staleness: 10s         # of the partition's policy; default: none
 *     clock_error_ms: 5          # default: what the hosts' kernels say
 *     clients:
 *       - name: www1
 *         ssh: root@10.0.1.1     # without it the client is on this machine
 *         config: /etc/load/client.yaml
 *         pin_file: /etc/load/co.pin
 *         # module, po_pin_file, cu_pin_file, processes, threads, rate: as quadhsm-history
 *
 * Relative paths are resolved from the file's folder. Thread: one. */
#ifndef QH_CHAOS_PLAN_H
#define QH_CHAOS_PLAN_H

#include <stdbool.h>

#include "base/bytes.h"
#include "base/err.h"
#include "base/limits.h"
#include "chaos/fault.h"
#include "chaos/task.h"
#include "config/keys.h"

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
    uint32_t duration_max_s, pause_s;
};

struct plan_client {
    char name[CLIENT_NAME_LENGTH_MAX + 1];
    char ssh[PLAN_SSH_LENGTH_MAX + 1]; /* "": this machine */
    char *config, *pin_file;
    char *module;                    /* NULL: the client library */
    char *po_pin_file, *cu_pin_file; /* NULL: the client changes no PIN */
    unsigned processes, threads, rate;
};

struct plan_workload {
    char *partition;
    uint32_t max_staleness_s; /* 0: no limit */
    bool has_clock_error;
    unsigned clock_error_ms;
    unsigned client_count; /* 0: there is no workload */
    struct plan_client clients[PLAN_CLIENTS_MAX];
};

struct plan {
    char cluster[64];
    bool test;
    char *client;                                        /* NULL: as the quadhsm command chooses */
    char *password_file, *user, *user_key, *user_module; /* of the officer; NULL: none */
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
/* Free the strings of a workload. plan_free() does this for the workload of a plan. */
void plan_workload_close(struct plan_workload *workload);

/* Like plan_load(), but parse @text. @path appears in messages, and relative paths are resolved
 * from its folder. */
QH_RESULT plan_parse(const char *path, struct bytes text, struct plan **ret_plan, char **ret_error);

/* Is @target a node or a region of the plan, "leader" or "all"? */
bool plan_has_target(const struct plan *plan, const char *target);
/* Does the host belong to the target? The caller must first resolve "leader" to a node. */
bool plan_hits(const struct plan_host *host, const char *target);

#endif
