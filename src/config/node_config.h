/* Reads a node's configuration. The YAML is checked by a schema (libcyaml), then by rules that a
 * schema cannot express. conf/ has commented examples.
 *
 *   node: alpha                  # name, as in its certificate
 *   region: east
 *   role: hsm                    # hsm (default) or witness
 *   data: /var/lib/quadhsm      # directory, mode 0700
 *   control: /run/quadhsm/control.sock    # default: DATA/control.sock
 *   timing: region               # or cross-region (time-outs of Raft)
 *   client:
 *     listen: 10.0.0.1:7600      # HOST:PORT; [v6]:PORT; not on a witness
 *     advertise: hsm-a.example:7600   # default: listen
 *   peer:
 *     listen: 10.0.0.1:7601
 *     advertise: hsm-a.example:7601
 *     source: 10.0.0.1           # local address of connections to peers; default: any
 *   unlock:                      # not on a witness
 *     method: file               # file, passphrase or member
 *     file: /etc/quadhsm/unlock.key   # for "file"; init and join create it, mode 0400
 *   audit:                       # copies of the node's own events
 *     syslog: false
 *     file: /var/log/quadhsm/audit.json
 *     keep_mb: 1024              # disk space for uses of keys; the oldest are deleted
 *   threads:
 *     service: 0                 # 0: one per processor, at most NODE_THREADS_MAX
 *     workers: 0
 *     rsa_batches: true          # compute waiting RSA and P-256 operations together (AVX-512 IFMA)
 *   limits:
 *     connections: 4096
 *     connections_per_client: 1024   # default: a quarter of connections, at least 64
 *     request_timeout_ms: 5000
 *   metrics:                     # without this section there are no metrics ports
 *     listen: 10.0.0.1:7602      # TLS, for monitoring clients; not on a witness
 *     local: 127.0.0.1:7602      # plain HTTP, on a loopback address
 *     hardware: false            # also temperatures, fans and power supplies
 *   log: info                    # error, warning, info, debug
 *   log_format: text             # or json
 */
#ifndef QH_CONFIG_NODE_CONFIG_H
#define QH_CONFIG_NODE_CONFIG_H

#include <stdbool.h>

#include "base/bytes.h"
#include "base/err.h"
#include "base/limits.h"
#include "base/log.h"
#include "base/node_kind.h"
#include "config/address.h"

#define AUDIT_KEEP_MIN_MB 16u
#define AUDIT_KEEP_MAX_MB 1000000u
#define AUDIT_KEEP_DEFAULT_MB 1024u

enum config_unlock { CONFIG_UNLOCK_FILE, CONFIG_UNLOCK_PASSPHRASE, CONFIG_UNLOCK_MEMBER };

struct node_config {
    char *path; /* of the file itself, as it was given */
    char node[NODE_NAME_LENGTH_MAX + 1];
    char region[REGION_NAME_LENGTH_MAX + 1];
    enum node_kind kind;
    bool cross_region;
    char *data;
    char *control;
    struct config_address client_listen, client_advertise; /* host "" on a witness */
    struct config_address peer_listen, peer_advertise;
    char peer_source[CONFIG_HOST_LENGTH_MAX + 1]; /* "": none */
    enum config_unlock unlock;
    char *unlock_file; /* of CONFIG_UNLOCK_FILE */
    bool audit_syslog;
    char *audit_file;                         /* NULL: none */
    unsigned audit_keep_mb;                   /* AUDIT_KEEP_MIN_MB to AUDIT_KEEP_MAX_MB */
    unsigned service_threads, worker_threads; /* 1 to NODE_THREADS_MAX */
    bool threads_chosen; /* the configuration states them; the defaults may be lowered */
    bool rsa_batches;
    unsigned connections_max;
    bool connections_chosen;
    unsigned client_connections_max; /* of one certificate; may be above connections_max */
    unsigned request_timeout_ms;     /* 100 to 600,000 */
    struct config_address metrics_listen, metrics_local; /* host "": not used */
    bool metrics_hardware;
    enum log_level log_level;
    enum log_format log_format;
};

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
