/* Runs a throw-away cluster on this machine, for `quadhsm dev`. The nodes are real quadhsmd
 * processes, and ordinary quadhsm commands set them up.
 *
 *   DIR/env                        exists only while the cluster is ready
 *   DIR/quadhsm-dev/               the home folder: everything else
 *       quadhsm-dev.lock           marks the folder as this command's, and as in use
 *       layout.json                the nodes and their ports; written when the cluster is complete
 *       dev.sock                   takes the orders of `dev stop` and `dev start`; as DIR/env
 *       so.password, {po,co,cu}.pin
 *       client/
 *       NODE/, NODE.log, NODE.pid, NODE.page.json
 *       gateway/, gateway.log, gateway.pid
 *
 * Functions that return an int return an exit status, and have reported what is wrong.
 * Thread: the process has only one, because it forks and takes signals synchronously. */
#ifndef QH_CLI_DEV_DEV_H
#define QH_CLI_DEV_DEV_H

#include <limits.h>
#include <signal.h>

#include "base/os/process.h"
#include "cli/core/cli.h"
#include "cli/core/variables.h"
#include "hsm/bearer.h"

#define DEV_NODES_QUAD 4u
#define DEV_NODES_MAX 5u /* the quad, and then its witness */
#define DEV_HOME "quadhsm-dev"
#define DEV_HOST "127.0.0.1"
#define DEV_CLIENT_PORT_FIXED 7600u /* with --listen; the other nodes of a quad follow */
#define DEV_TRANSIT_PORT_FIXED 8200u
#define DEV_KMIP_PORT_FIXED 5696u
#define DEV_NAME_ROOM 64u /* of a path below the home folder */
#define DEV_WAIT_MS 120000u

/* Paths below the home folder. */
#define DEV_SOCKET "dev.sock"
#define DEV_GATEWAY "gateway"
#define DEV_GATEWAY_CONFIG DEV_GATEWAY "/gateway.yaml"
#define DEV_GATEWAY_TOKEN DEV_GATEWAY "/token"
#define DEV_GATEWAY_CHOSEN DEV_GATEWAY "/token.chosen"
#define DEV_GATEWAY_CA DEV_GATEWAY "/ca.crt"
#define DEV_GATEWAY_SOCKET DEV_GATEWAY "/kms.sock"
#define DEV_KMIP_CONF DEV_GATEWAY "/pykmip.conf"
#define DEV_XKS_KEY DEV_GATEWAY "/xks.json"
#define DEV_AZURE_STEM DEV_GATEWAY "/azure"

/* For the words of a step. */
#define WORDS(...) ((const char *const[]){__VA_ARGS__, NULL})
#define AS_SO "--password-file", "so.password"
#define AS_PO(role) "--role", role, "--partition", DEV_PARTITION, "--pin-file", "po.pin"

extern const struct command dev_commands[];

enum dev_port { DEV_CLIENT_PORT, DEV_PEER_PORT, DEV_PORTS };

/* A node, or the gateway, which has no region and no port for peers. */
struct dev_node {
    const char *name, *region;
    bool witness; /* It keeps a port for clients, but does not listen there. */
    unsigned ports[DEV_PORTS];
    unsigned page_port;
    struct process process;
    bool stopped; /* by `quadhsm dev stop`, since its last start */
};

struct dev {
    struct cli *cli;
    char daemon[PATH_MAX];
    char gateway_program[PATH_MAX];

    bool fixed_ports;      /* --listen was given */
    const char *listen;    /* the IPv4 address of all ports except those for peers */
    const char *host;      /* the address at which this machine reaches these ports */
    const char *advertise; /* the host at which clients reach them */
    struct secret *token;  /* the text of --token-file; NULL: a random one */

    char *dir, *home; /* absolute; NULL until the folder is open */
    bool temporary;
    int home_fd; /* Children inherit its flock(), which so lasts until the last one has ended. */
    int lock_fd; /* Only this process holds its flock(). */
    struct process janitor;
    int switch_fd; /* listens at DEV_SOCKET; -1 until the cluster is ready */

    sigset_t signals, old_mask;
    int stop_signal; /* the first signal that has asked the command to end; 0: none */

    unsigned node_count;
    struct dev_node nodes[DEV_NODES_MAX];
    bool has_gateway;
    struct dev_node gateway;
    unsigned kmip_port, xks_port, azure_port;
};

/* A path or another text that is needed only for one call. It is cut to fit. */
struct dev_text {
    char text[PATH_MAX];
};

/* ---- folder.c ---- */

struct dev_text dev_format(const char *format, ...) __attribute__((format(printf, 1, 2)));
/* The absolute path of the file @name of the home folder. */
struct dev_text dev_path(const struct dev *dev, const char *name);

/* Make or open @dir, or a temporary folder if it is NULL, and lock it. From then on a janitor
 * process cleans up if this process is killed.
 * Owns: the next two functions, whatever is returned. */
int dev_folder_open(struct dev *dev, const char *dir);
/* Remove DIR/env, DEV_SOCKET and the files with process ids. Another command on the folder is no
 * longer refused, and waits for dev_folder_close(). */
void dev_folder_withdraw(struct dev *dev);
/* Remove a temporary folder, or release a named one. All nodes must have ended. */
void dev_folder_close(struct dev *dev);

/* Replace the file @name of the home folder. Only its owner can read it. */
int dev_folder_write(const struct dev *dev, const char *name, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* Returns NULL unless the file @name has JSON. Owns: json_decref(). */
json_t *dev_folder_json(const struct dev *dev, const char *name);
/* Make @name an empty subfolder of the home folder. */
int dev_folder_empty(const struct dev *dev, const char *name);

/* Write DIR/env, atomically. With @export, also set its variables in this process. */
int dev_folder_publish(const struct dev *dev, bool export);

/* ---- children.c ---- */

/* Block the signals that dev_pause() takes. */
void dev_catch_signals(struct dev *dev);
/* Wait for a signal, or for the end of a child. Returns the signal, whose number is 0 after
 * @timeout_ms. */
siginfo_t dev_pause(struct dev *dev, unsigned timeout_ms);
bool dev_is_stop_signal(int signal);
/* The exit status of a start that a signal has interrupted. */
int dev_interrupted(const struct dev *dev);

/* Return "node alpha" or "the gateway". */
struct dev_text dev_title_of(const struct dev_node *node);
/* Return the URL of the node's status page. */
struct dev_text dev_page_of(const struct dev_node *node);
/* The node whose status page is offered: the last one that runs and is no witness, because a trial
 * usually stops the first ones. Otherwise the witness if it runs, or else NULL. */
const struct dev_node *dev_shown_node(const struct dev *dev);
/* Does the node have a file with its process id? Any process may ask this. */
bool dev_node_runs(const struct dev *dev, const struct dev_node *node);

/* Start a node or the gateway. It is killed when this process ends. */
int dev_start_node(struct dev *dev, struct dev_node *node);
/* Returns true, once, when the node has ended. */
bool dev_reap_node(const struct dev *dev, struct dev_node *node);
/* Kill the node on request, and wait for its end. */
void dev_kill_node(const struct dev *dev, struct dev_node *node);
/* Report the end of a node, or that it does not get ready, with the last lines of its log. */
int dev_fail_node(const struct dev *dev, const struct dev_node *node);
/* The same in `quadhsm dev start`, which is not the parent of the node. */
int dev_fail_return(const struct dev *dev, const struct dev_node *node);
/* Stop the gateway and all nodes. */
void dev_stop_nodes(struct dev *dev);

/* Run this program with @words, which end with NULL, in the home folder and without the user's
 * settings. Its output replaces DEV_STEP_OUT. If it fails, that is reported as a failure of @doing,
 * or is ignored if @doing is NULL. */
#define DEV_STEP_OUT "step.out"
#define DEV_STEP_LOG "step.log" /* its errors */
#define DEV_STEP_CONFIG "client/step.yaml"
int dev_run_step(struct dev *dev, const char *doing, const char *const *words);
/* Run each of @steps, which end with NULL, until one fails. */
#define STEPS(...) ((const char *const *const[]){__VA_ARGS__, NULL})
int dev_run_steps(struct dev *dev, const char *doing, const char *const *const *steps);
/* The two halves of dev_run_step(), for a caller that accepts some failures. */
int dev_try_step(struct dev *dev, const char *const *words, bool *ret_failed);
int dev_fail_step(const struct dev *dev, const char *doing);

/* Start the user's command with this process's streams, folder and environment. */
int dev_start_command(struct dev *dev, const char *const *words, struct process *ret_process);

/* ---- cluster.c ---- */

/* Make the cluster, or start the one that the folder has, and wait until it is ready. It has at
 * least @node_count nodes, and keeps all that the folder has. */
int dev_cluster_start(struct dev *dev, unsigned node_count);
/* Fill in the nodes of the cluster that the folder has. */
int dev_cluster_read(struct dev *dev, int *ret_survivor);
/* In `quadhsm dev start`: wait until the node answers, and briefly until it has caught up. */
int dev_cluster_await_return(const struct dev *dev, const struct dev_node *node);
/* Wait until all nodes that run have applied the same log. */
int dev_cluster_await(struct dev *dev);

/* Keep a port of @host for a child: the one that the file @name remembers, or else a free one. */
int dev_choose_port(const struct dev *dev, const char *host, const char *name, unsigned *ret_port);
/* Keep the port @fixed of --listen. */
int dev_fix_port(const struct dev *dev, unsigned fixed, unsigned *ret_port);
/* Write the client configuration @name with the nodes' ports, and with the lines @more. */
int dev_configure_client(const struct dev *dev, const char *name, const char *more);

/* ---- switch.c ---- */

/* Listen at DEV_SOCKET. Each connection raises SIGIO. */
int dev_switch_listen(struct dev *dev);
/* Obey the orders that wait there. */
void dev_switch_serve(struct dev *dev);
int dev_switch_run_start(struct cli *cli);
int dev_switch_run_stop(struct cli *cli);

/* ---- gateway.c ---- */

/* Make what the folder lacks for a gateway, start the gateway, and wait until it listens. */
int dev_gateway_start(struct dev *dev);

/* Converts the layout of a cluster of `quadhsm dev` to and from the JSON of its file layout.json.
 * Pure. Thread: any. */
#define LAYOUT_NO_SURVIVOR (-1)

struct layout {
    unsigned node_count; /* 1, DEV_NODES_QUAD or DEV_NODES_MAX */
    int survivor; /* the index of the node that the others must join, or LAYOUT_NO_SURVIVOR */
    unsigned ports[DEV_NODES_MAX][DEV_PORTS];
};

/* Returns NULL if there is no memory. Owns: json_decref(). */
json_t *layout_to_json(const struct layout *layout);
/* Returns false if @json is NULL or is no valid layout. */
bool layout_from_json(const json_t *json, struct layout *ret_layout);

#endif
