/* A cluster described in one file, for `quadhsm deploy`: its hosts with their regions, how ssh
 * reaches them, its partitions and its clients. quadhsm.yaml(5) explains the keys, and conf/deploy/
 * has commented examples. */
#ifndef QH_CONFIG_DEPLOY_CONFIG_H
#define QH_CONFIG_DEPLOY_CONFIG_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"
#include "base/limits.h"
#include "base/node_kind.h"
#include "config/address.h"
#include "config/deploy_backups.h"
#include "config/gateway_config.h"
#include "config/keys.h"
#include "config/node_config.h"

#define DEPLOY_CLIENTS_MAX 64u
#define DEPLOY_GATEWAYS_MAX 32u
#define DEPLOY_GATEWAY_HOME "/var/lib/quadhsm-gateway"
#define DEPLOY_SSH_NAME_MAX 255u /* characters of a user or a host of ssh's configuration */

struct deploy_ssh {
    char host[DEPLOY_SSH_NAME_MAX + 1];
    char user[DEPLOY_SSH_NAME_MAX + 1]; /* "": as ssh's configuration says */
    unsigned port;                      /* 0: as ssh's configuration says */
    char *identity, *config;            /* NULL: as ssh chooses */
    bool sudo;
};

#define DEPLOY_OFFICERS_MAX 32u
#define DEPLOY_PATH_LENGTH_MAX 255u /* of a key file on a host */
#define DEPLOY_UNLOCK_FILE "/etc/quadhsm/unlock.key"

struct deploy_unlock {
    enum config_unlock method;             /* never a passphrase */
    char file[DEPLOY_PATH_LENGTH_MAX + 1]; /* "" for the method member */
};
/* The path of a key file must need no quotes in YAML and in scripts. */
bool deploy_config_is_key_file(const char *path);

struct deploy_host {
    char name[NODE_NAME_LENGTH_MAX + 1];
    char region[REGION_NAME_LENGTH_MAX + 1];
    char address[CONFIG_HOST_LENGTH_MAX + 1];
    char listen[CONFIG_HOST_LENGTH_MAX + 1];
    bool listens_anywhere; /* @address is a name, and the file has no listen: */
    enum node_kind kind;
    struct deploy_ssh ssh;
    struct deploy_unlock unlock;                         /* of a data node */
    struct config_address metrics_listen, metrics_local; /* port 0: not used */
    bool has_hardware, metrics_hardware;
    bool is_gateway;
    bool names_unlock; /* false: the file has no unlock: for this host */
    bool adopted;      /* The command may replace a configuration that was written by hand. */
    /* Further keys of its configuration: its own, and those for all nodes. NULL: none. */
    const struct document_entry *settings, *shared;
};

struct deploy_partition {
    char name[PARTITION_NAME_LENGTH_MAX + 1];
    bool claimable;
};

/* A set of the file's partitions has one bit for each. */
#define DEPLOY_PARTITION(index) (UINT64_C(1) << (index))
_Static_assert(PARTITIONS_MAX <= 64, "a set has a bit for each partition");

#define DEPLOY_ROLES 3u
extern const char *const deploy_role_names[DEPLOY_ROLES + 1]; /* ends with NULL */

struct deploy_roles {
    unsigned count, list[DEPLOY_ROLES]; /* indexes of deploy_role_names */
};

struct deploy_access {
    unsigned partition;
    struct deploy_roles roles;
};

/* What a client may use. */
struct deploy_rights {
    uint64_t partitions;             /* a set; empty: all */
    unsigned limits[PARTITIONS_MAX]; /* a bit for each role in a partition; 0: none is named */
    /* The keys partitions:, roles: and access:, from which the fields above are made. */
    unsigned listed_count, listed[PARTITIONS_MAX];
    struct deploy_roles roles;
    unsigned access_count;
    struct deploy_access access[PARTITIONS_MAX];
};

struct deploy_client {
    char name[CLIENT_NAME_LENGTH_MAX + 1];
    bool admin, monitor, gateway;
    struct deploy_rights rights;
};

/* Its name is also that of its client. It may share a machine with a node. */
struct deploy_gateway {
    struct deploy_host host; /* name, address, ssh, metrics_listen, settings */
    struct deploy_rights rights;
    struct gateway_config_port transit, kmip, xks, azure; /* addresses, and files of this machine */
};

struct deploy_officer {
    char name[USER_NAME_LENGTH_MAX + 1];
    char *key; /* a file of this machine */
};

/* A secret that is written to this machine once, whole or in shares. */
struct deploy_secret {
    char *out;         /* NULL: the file does not ask for the secret */
    unsigned need, of; /* 0: it is written whole */
};

/* The kinds of `quadhsm approval policy --for`. The last one stands for all. */
#define DEPLOY_KINDS 7u
extern const char *const deploy_kind_names[DEPLOY_KINDS + 1]; /* ends with NULL */

struct deploy_config {
    struct document *document; /* the file */
    struct rules_given *rules; /* of each partition, once cli/deploy/rules.h has read them */
    char cluster[64];
    char admin[CLIENT_NAME_LENGTH_MAX + 1];
    char *output;      /* a folder */
    char *packages;    /* a folder; NULL: none is named */
    char *release_key; /* the file of the key that must have signed the packages; NULL: none */
    bool chaos;        /* the hosts also get the package quadhsm-chaos */
    bool cross_region;
    unsigned client_port, peer_port;
    struct deploy_ssh ssh; /* the defaults of all hosts */
    unsigned region_count, host_count, partition_count, client_count;
    char regions[NODES_MAX][REGION_NAME_LENGTH_MAX + 1];
    struct deploy_host hosts[NODES_MAX];
    bool has_prefer, has_repair; /* false: the cluster keeps its own setting */
    unsigned preferred_count;
    char preferred[PREFERRED_REGIONS_MAX][REGION_NAME_LENGTH_MAX + 1];
    uint32_t repair_after_s;     /* 0: off */
    struct deploy_unlock unlock; /* the default of the data nodes */
    unsigned metrics_port;       /* the default of all nodes; 0: none */
    struct deploy_secret shares, recovery;
    unsigned officer_count;
    struct deploy_officer officers[DEPLOY_OFFICERS_MAX];
    bool has_keep, has_timer, has_approvals; /* like has_prefer */
    uint32_t keep_s;
    bool backup_timer, hold_format;
    struct deploy_backups backups;
    unsigned approvals_need, kind_count; /* no kinds: the policy keeps its own */
    unsigned kinds[DEPLOY_KINDS];        /* indexes of deploy_kind_names */
    struct deploy_partition partitions[PARTITIONS_MAX];
    struct deploy_client clients[DEPLOY_CLIENTS_MAX];
    unsigned gateway_count;
    struct deploy_gateway gateways[DEPLOY_GATEWAYS_MAX];
};

/* The table of keys. */
extern const struct config_key deploy_config_root;

/* Errors: QH_ECONFIG, QH_ENOTFOUND, QH_EPERM, QH_EIO, QH_ENOMEM. *ret_error then has one line for
 * each problem, "FILE:LINE: KEY: what is wrong": free() it. It is NULL on success.
 * Owns: deploy_config_free(). */
QH_RESULT deploy_config_load(const char *path, struct deploy_config **ret_config, char **ret_error);
void deploy_config_free(struct deploy_config *config); /* NULL is allowed */

/* The same for a text. @path appears in messages, and relative paths begin at its folder. */
QH_RESULT deploy_config_parse(const char *path, struct bytes text,
                              struct deploy_config **ret_config, char **ret_error);

/* Count the hosts of @kind in @region, or in all regions if @region is NULL. */
unsigned deploy_config_count(const struct deploy_config *config, enum node_kind kind,
                             const char *region);

/* What the layout survives: "any one host, also a whole region". */
#define DEPLOY_SURVIVES_ROOM 400u
void deploy_config_survives(const struct deploy_config *config,
                            char ret_text[DEPLOY_SURVIVES_ROOM]);

/* The first line of each node.yaml that `quadhsm deploy` writes. It does not replace a file without
 * this line. */
#define DEPLOY_NODE_MARK \
    "# Written by `quadhsm deploy apply`, which replaces it. Delete this line to keep changes."
/* The node.yaml of a host, with @unlock in place of the host's own.
 * Owns: free(). Errors: QH_ENOMEM. */
QH_RESULT deploy_config_node(const struct deploy_config *config, const struct deploy_host *host,
                             const struct deploy_unlock *unlock, char **ret_text);
/* The same for the gateway.yaml of a gateway. */
QH_RESULT deploy_config_gateway(const struct deploy_gateway *gateway, char **ret_text);
/* The table of the host's configuration. */
const struct config_key *deploy_config_keys(const struct deploy_host *host);
/* Return the entry of host->settings or host->shared at @path, such as "audit.file", or NULL. */
const struct document_entry *deploy_config_setting(const struct deploy_host *host,
                                                   const char *path);

/* A section of a gateway that has a port with TLS. On the host, its certificate and key are the
 * files @stem.crt and @stem.key of DEPLOY_GATEWAY_HOME. */
struct deploy_config_port {
    const char *section, *stem;
    const struct gateway_config_port *config; /* its port is 0 if the gateway lacks the section */
};
#define DEPLOY_GATEWAY_CLIENTS_STEM "clients" /* of xks.client_authority, which has no key */
/* Returns false if @index is past the last such section. */
bool deploy_config_port(const struct deploy_gateway *gateway, unsigned index,
                        struct deploy_config_port *ret_port);

#endif
