/* Changes nodes that belong to a cluster, one after the other. Each node is drained, changed,
 * restarted and undrained. Thread: one. */
#ifndef QH_CLI_DEPLOY_ROLLING_H
#define QH_CLI_DEPLOY_ROLLING_H

#include "cli/deploy/host.h"

/* Functions that return an int return an exit status. If it is not EXIT_DONE, they have reported
 * what is wrong. */

/* Ask for the cluster's state. *ret_status is NULL if there is no client yet, or if no node serves.
 * It is an error if the hosts @seen serve, but do not answer. It marks those that are superseded.
 * *ret_status: json_decref(). */
int deploy_ask_cluster(const struct deploy *deploy, struct deploy_seen *seen, json_t **ret_status);
/* The state that any node gives, without a report, or NULL. Owns: json_decref(). */
json_t *deploy_peek_cluster(const struct deploy *deploy);
/* Does @status have a replica of this name, which has no vote left from a demotion? */
bool deploy_is_replica(const json_t *status, const char *name);
/* Is @node, of `cluster status` or NULL, a working part of the cluster? */
bool deploy_takes_part(const json_t *node);
/* Is the node @name cut off, so that it should restart with its former file? The last node that
 * could unlock the others never should. @status may be NULL. */
bool deploy_may_put_back(const json_t *status, const char *name, const struct deploy_seen *seen);
/* Wait until all nodes answer, except @except (may be NULL), those of deploy->absent, and those
 * that the file lacks. With @healthy, also wait until the cluster is healthy. The wait continues
 * while a node catches up. *ret_status may be NULL. */
int deploy_await_cluster(struct deploy *deploy, const char *except, bool healthy,
                         json_t **ret_status);

/* Why the node @name must keep running while such nodes are down, as a clause, or NULL. */
const char *deploy_restart_obstacle(const struct deploy *deploy, const json_t *status,
                                    const char *name);
/* Can another node give the master key to that of the host @index after its restart? The working
 * nodes of @status count, and the hosts in the set @expected, which will work by then. */
bool deploy_has_key_giver(const struct deploy_config *config, const json_t *status, unsigned index,
                          uint64_t expected);
/* Fails if the running node of the host @index would not start again. @answered: the cluster can be
 * asked. */
int deploy_check_restart(const struct deploy *deploy, unsigned index,
                         const struct deploy_seen *seen, bool answered);

/* Did an interrupted deploy_cycle() leave this node drained? */
bool deploy_is_interrupted(const struct deploy *deploy, unsigned index);

/* Changes the node while it is drained. Returns an exit status. */
typedef int (*deploy_change)(struct deploy *deploy, unsigned index, void *data);

/* Drain the node of the host @index, call @change, wait until the node is a healthy part of the
 * cluster again, and undrain it. Needs the password. A node that an operator had drained stays
 * drained. After an interruption, the next call for the same node continues. After an error the
 * node stays drained. A running node that could not start again is refused. A node that is down
 * only gets @change, so the caller must end with deploy_end_cycles() and a wait. */
int deploy_cycle(struct deploy *deploy, unsigned index, deploy_change change, void *data);

/* Undrain a node that an interrupted run left drained. Only in that case, this asks for the
 * password and adds one to *changed. */
int deploy_end_cycles(struct deploy *deploy, unsigned *changed);

#endif
