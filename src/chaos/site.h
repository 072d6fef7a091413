/* Lets an agent find, stop and start a node on this machine, and enter its network namespace.
 * Thread: one. */
#ifndef QH_CHAOS_SITE_H
#define QH_CHAOS_SITE_H

#include <limits.h>
#include <netdb.h>
#include <stdbool.h>
#include <sys/types.h>

#include "base/err.h"
#include "chaos/task.h"
#include "config/node_config.h"
#include "base/os/process.h"

#define SITE_ERROR_ROOM 600u

struct site {
    const struct task *task; /* borrowed */
    struct node_config *config;
    struct process helpers[2];              /* hold the packets that come in and that go out */
    struct addrinfo *peers[TASK_PEERS_MAX]; /* the addresses of the task's peers, once resolved */
    uid_t user;                             /* of the node's process; only a check of DNS sets it */
    bool second_phase;                      /* see fault_phase_at() */
    bool has_chains;                        /* this process has added the fault's firewall chains */
    bool in_network;                        /* this process is in the node's network namespace */
    bool own_network;            /* that namespace is not the one in which this process began */
    char before[PATH_MAX];       /* the node's control group before the fault; "": unknown */
    char error[SITE_ERROR_ROOM]; /* the latest error message, for the user */
};

/* Read the node's configuration. The functions here set site->error when they fail.
 * Errors: QH_ECONFIG and those of reading a file. Owns: site_close(), also after an error. */
QH_RESULT site_open(const struct task *task, struct site *site);
void site_close(struct site *site);

/* Set the error and return QH_ESYSTEM. */
enum qh_err site_fail(struct site *site, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
/* The same with the text of errno, after a system call on @path has failed. */
enum qh_err site_fail_errno(struct site *site, const char *path);

/* Find the process that listens on the node's control socket. This also finds a frozen process.
 * Errors: QH_ENOTFOUND if the node is not running, QH_ESYSTEM. */
QH_RESULT site_find(struct site *site, pid_t *ret_pid);
/* Return the process id of the node, or 0 if site_find() fails. */
pid_t site_pid(struct site *site);

/* Find the node and send it @signal. Errors: as site_find(). */
QH_RESULT site_signal(struct site *site, int signal, struct process *ret_node);

/* Stop the node with @signal and wait until it has exited. Its systemd unit is also stopped, even
 * if the node was not running, so that systemd does not restart it. Errors: QH_ESYSTEM. */
QH_RESULT site_stop(struct site *site, int signal);

/* Start the node if it does not run, and wait until it listens. Errors: QH_ESYSTEM. */
QH_RESULT site_start(struct site *site);

/* Move this process into the node's network namespace. A node with a unit is in the host's
 * namespace if it does not run. Errors: QH_ESYSTEM, also if another node does not run. */
QH_RESULT site_enter_network(struct site *site);
#define SITE_NETWORK_ROOM 96u
/* Write an id that two nodes share only if they are in one network namespace on one machine. */
void site_network(struct site *site, char ret_network[SITE_NETWORK_ROOM]);

/* Return a hash of the node and the kind of fault. Another process computes the same number, and so
 * finds the fault's chains and control group. */
uint32_t site_number(const struct site *site);

/* Run a program that must succeed. @input may be NULL. Errors: QH_ESYSTEM. */
QH_RESULT site_run(struct site *site, const char *const *arguments, const char *input);

#endif
