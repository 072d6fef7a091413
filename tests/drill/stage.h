/* Runs the drill's cluster: four nodes in two regions, a witness in a third region, and the delay
 * proxy between them. Each node is a process with its own loopback address.
 *
 *   node     region  listens at   others reach it at, through the proxy
 *   east-1   east    127.0.1.1    127.0.11.1
 *   east-2   east    127.0.1.2    127.0.11.2
 *   west-1   west    127.0.2.1    127.0.12.1
 *   west-2   west    127.0.2.2    127.0.12.2
 *   north-1  north   127.0.3.1    127.0.13.1      the witness
 *
 * An application in a region connects from 127.0.1.100 or 127.0.2.100. Connections from 127.0.0.1,
 * the kernel's default, count as east.
 *
 * Failures are printed to standard error. Thread: one. */
#ifndef QH_TESTS_DRILL_STAGE_H
#define QH_TESTS_DRILL_STAGE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/os/process.h"

#define STAGE_NODES 5u
#define STAGE_WITNESS 4u /* index */
#define STAGE_EAST_APP "127.0.1.100"
#define STAGE_RECORDED "recorded" /* the partition and the certificate of the recorded clients */
#define STAGE_FLOOD "flood"       /* the partition, the certificate and the key of the overload */
#define STAGE_REPLY_SIZE 65536u

/* The last status that a node reported. */
struct stage_status {
    bool answered;
    bool usable; /* keys can be used; for a witness, it is running */
    bool member, leading;
    char leader[64];
    uint64_t revision, applied_index;
};

struct stage_node {
    const char *name, *region, *host, *advertised;
    bool witness;
    bool in_memory; /* Its data is on a disk that can be full. */
    char *dir, *data, *config, *control, *log;
    struct process process;
    struct stage_status status;
};

struct stage_options {
    const char *dir; /* exists, empty */
    bool cross_region;
    unsigned east_west_ms, witness_ms; /* one way */
};

struct stage {
    struct stage_options options;
    char *daemon, *command, *module, *proxy, *recorder; /* programs */
    char *sockets; /* a directory whose path is short enough for Unix sockets */
    char *proxy_control, *proxy_log;
    struct process proxy_process;
    uint16_t client_port, peer_port;
    struct stage_node nodes[STAGE_NODES];
    unsigned ended; /* nodes that ended by themselves */
};

/* Write the configurations and start the proxy. */
bool stage_open(struct stage *stage, const struct stage_options *options);
/* Kill all processes that still run. */
void stage_close(struct stage *stage);

void stage_start(struct stage *stage, struct stage_node *node);
/* Send SIGTERM to all running nodes and wait for them. Returns false if any did not exit
 * cleanly. */
bool stage_stop_all(struct stage *stage);
void stage_start_all(struct stage *stage);
/* Notice nodes that ended by themselves. */
void stage_reap(struct stage *stage);

/* Print the end of each node's log. */
void stage_print_logs(const struct stage *stage);

/* ---- stage_disks.c */

/* Enter a mount namespace, which the other functions need. Call this before any thread starts.
 * Returns false, without a message, if the system does not let this user mount a tmpfs on @dir. */
bool stage_disks_prepare(const char *dir);
/* Move the data of a node that is down to a disk of its own in memory. */
bool stage_disk_to_memory(struct stage_node *node);
/* Move the data of all nodes back to the real disk. They must be down. */
bool stage_disks_move_back(struct stage *stage);
/* Take all free space away, or give it back. All nodes must be in memory. */
bool stage_disks_set_full(struct stage *stage, bool full);

/* ---- stage_status.c */

/* Ask all running nodes for their status. */
void stage_ask(struct stage *stage);
/* Return the running node that claimed to lead in the last stage_ask(). Returns NULL unless exactly
 * one node did. */
struct stage_node *stage_leader(struct stage *stage);
/* Wait until all nodes that run can be used, agree on a leader and are no further apart than
 * @revisions. */
bool stage_wait(struct stage *stage, uint64_t revisions, unsigned timeout_ms);

/* ---- stage_proxy.c */

/* Returns false unless the proxy answers "ok". @ret_reply may be NULL. */
bool stage_proxy_command(struct stage *stage, const char *command, char *ret_reply);
/* Return the node that receives the most bytes from @source during @watch_ms, or NULL if there is
 * no traffic. */
struct stage_node *stage_node_in_use(struct stage *stage, const char *source, unsigned watch_ms);
/* Like stage_node_in_use(), but for all traffic since the proxy started. */
struct stage_node *stage_node_most_used(struct stage *stage, const char *source);

/* ---- stage_setup.c */

/* Use the quadhsm command to initialize the cluster, join the nodes, and create the partitions,
 * their roles and the clients' certificates. */
bool stage_setup(struct stage *stage);
/* Write a variant of @client's enrolled configuration beside the original, and return its path. If
 * @region is NULL, no region is preferred. Owns: free(). */
char *stage_client_config(struct stage *stage, const char *client, const char *name,
                          const char *region, const char *source);
/* Return the path of a setup file, such as "admin/client.yaml" or "pin/co". Owns: free(). */
char *stage_path(struct stage *stage, const char *name);

#endif
