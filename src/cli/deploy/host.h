/* The work of `quadhsm deploy` on hosts, over ssh: inspect them, install packages, write
 * configurations, start nodes, and make them found or join a cluster. Thread: one. */
#ifndef QH_CLI_DEPLOY_HOST_H
#define QH_CLI_DEPLOY_HOST_H

#include "cli/deploy/session.h"
#include "cli/deploy/ssh.h"

#define DEPLOY_PARALLEL_MAX 16u /* ssh processes at the same time */

enum deploy_seen_config {
    SEEN_CONFIG_NONE,
    SEEN_CONFIG_SAME,    /* equal to the description */
    SEEN_CONFIG_OLD,     /* written by an earlier apply */
    SEEN_CONFIG_FOREIGN, /* written or changed by somebody else */
};

/* The state of a host. Unknown texts are "". */
struct deploy_seen {
    bool reached;
    char error[600];                           /* why it was not reached */
    char version[DEPLOY_PACKAGE_NAME_MAX + 1]; /* of the package quadhsm-node */
    int compared; /* this version with that of the packages here: negative if it is older */
    enum deploy_seen_config config;
    char service[24];  /* the output of systemctl is-active */
    bool former_build; /* the daemon was not restarted after an upgrade of the package */
    char state[24];    /* of the node: ready, uninitialized, ...; "": it does not answer */
    char node[NODE_NAME_LENGTH_MAX + 1];
    char cluster_id[64];
    char cluster[64];
    char build[VERSION_LENGTH_MAX + 1]; /* reported by the node */
    enum node_kind kind;                /* reported by the node, if it answers */
    bool leading;
    bool has_chaos; /* the program quadhsm-chaos is installed */
    bool has_data;  /* the node's data directory has data of a cluster; a gateway has its client */
    bool has_request;       /* a gateway has made a key and a certificate request */
    bool other_certificate; /* a gateway lacks the server's certificate that the file names */
};

/* Is the node part of a cluster, running or not? */
bool deploy_seen_member(const struct deploy_seen *seen);

/* Asking the cluster needs a ready node and a client. */
bool deploy_can_ask(const struct deploy *deploy, const struct deploy_seen *seen);

/* Functions that return an int return an exit status. If it is not EXIT_DONE, they have reported
 * what is wrong. */

/* Inspect all hosts. A host that cannot be reached is not an error here. Versions
 * are compared with those of the packages. */
int deploy_look(const struct deploy *deploy, struct deploy_seen ret_seen[NODES_MAX]);
/* The same for one host. */
int deploy_look_at(const struct deploy *deploy, unsigned index, struct deploy_seen *ret_seen);
/* Fails if a host was not reached, unless deploy->absent has it. */
int deploy_check_reached(const struct deploy *deploy, const struct deploy_seen *seen);

/* Install the packages on each host with chosen[index]. */
int deploy_install(const struct deploy *deploy, const bool chosen[NODES_MAX]);
/* Install quadhsm-gateway on the host of the gateway @index, and the command unless a node there
 * determines its version. */
int deploy_install_gateway(const struct deploy *deploy, unsigned index);
/* Start the nodes of the @chosen hosts. Write the configuration where @configs is true, restart the
 * service, and wait until the node answers. */
int deploy_start(const struct deploy *deploy, const bool chosen[NODES_MAX],
                 const bool configs[NODES_MAX]);

/* Inspect @host with another @script, which prints the same lines. */
int deploy_look_with(const struct deploy *deploy, const struct deploy_host *host,
                     const char *script, const struct deploy_variable *variables,
                     struct deploy_seen *ret_seen);
/* Run @script on @host with the standard input @input. @ret_output may be NULL. Owns: free(). */
int deploy_script(const struct deploy *deploy, const struct deploy_host *host, const char *script,
                  const struct deploy_variable *variables, const char *input, const char *doing,
                  char **ret_output);

/* Found the cluster with this host's new node. The first client's key is made on this machine. */
int deploy_init(struct deploy *deploy, unsigned index);
int deploy_join(struct deploy *deploy, unsigned index);

#endif
