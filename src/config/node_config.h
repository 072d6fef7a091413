/* Reads a node's configuration. quadhsm.yaml(5) explains the keys, and conf/ has commented
 * examples. */
#ifndef QH_CONFIG_NODE_CONFIG_H
#define QH_CONFIG_NODE_CONFIG_H

#include <stdbool.h>

#include "base/bytes.h"
#include "base/err.h"
#include "base/limits.h"
#include "base/log.h"
#include "base/node_kind.h"
#include "config/address.h"
#include "config/founding_file.h"

#define AUDIT_KEEP_MIN_MB 16u

enum config_unlock { CONFIG_UNLOCK_FILE, CONFIG_UNLOCK_PASSPHRASE, CONFIG_UNLOCK_MEMBER };

struct node_config {
    char *path; /* of the file itself, as it was given */
    char node[NODE_NAME_LENGTH_MAX + 1];
    char region[REGION_NAME_LENGTH_MAX + 1];
    enum node_kind kind;
    bool cross_region;
    char *data;
    char *state; /* for NODE.tls-key and NODE.counters; NULL: they are beside other files */
    char *control;
    struct config_address client_listen, client_advertise; /* host "" on a witness */
    struct config_address peer_listen, peer_advertise;
    char peer_source[CONFIG_HOST_LENGTH_MAX + 1]; /* "": none */
    enum config_unlock unlock;
    char *unlock_file; /* of CONFIG_UNLOCK_FILE */
    bool audit_syslog;
    char *audit_file;                         /* NULL: none */
    unsigned audit_keep_mb;                   /* disk space for the usage log */
    unsigned service_threads, worker_threads; /* 1 to NODE_THREADS_MAX */
    bool threads_chosen; /* the configuration states them; the defaults may be lowered */
    bool rsa_batches;
    bool memory_unlocked; /* memory.lock is false */
    unsigned connections_max;
    bool connections_chosen;
    unsigned client_connections_max; /* of one certificate; may be above connections_max */
    unsigned request_timeout_ms;     /* 100 to 600,000 */
    struct config_address metrics_listen, metrics_local, metrics_witness; /* host "": not used */
    bool metrics_hardware;
    struct config_address probe_listen; /* host "": not used */
    char *join_founding, *join_secret;  /* paths; NULL: the node waits for a command */
    struct config_address join_endpoints[FOUNDING_FILE_HSM_MAX];
    struct config_address join_probes[FOUNDING_FILE_NODES_MAX];
    unsigned join_endpoint_count, join_probe_count;
    bool found;
    enum log_level log_level;
    enum log_format log_format;
};

/* The table of keys. */
extern const struct config_key node_config_root;

/* Errors: QH_ECONFIG, QH_ENOTFOUND, QH_EPERM, QH_EIO, QH_ENOMEM; *ret_error then has one line for
 * each problem, "FILE:LINE: KEY: what is wrong", ready to print: free() it. It is set on every
 * failure, and NULL on success.
 * Owns: node_config_free(). */
QH_RESULT node_config_load(const char *path, struct node_config **ret_config, char **ret_error);
void node_config_free(struct node_config *config); /* NULL is allowed */

/* Do what node_config_load() does after it has read the file. @path appears in messages only.
 * @processors, at least 1, gives the default numbers of threads.
 * Errors: QH_ECONFIG and QH_ENOMEM, with *ret_error as above. Owns: node_config_free(). */
QH_RESULT node_config_parse(const char *path, struct bytes text, unsigned processors,
                            struct node_config **ret_config, char **ret_error);

#endif
