/* Reads an application's configuration for the library, the PKCS#11 module and the command.
 * quadhsm.yaml(5) explains the keys, and conf/client.yaml is a commented example.
 *
 * Found at $QUADHSM_CONFIG, else ~/.config/quadhsm/client.yaml, else /etc/quadhsm/client.yaml. */
#ifndef QH_CONFIG_CLIENT_CONFIG_H
#define QH_CONFIG_CLIENT_CONFIG_H

#include <stdbool.h>

#include "base/bytes.h"
#include "base/err.h"
#include "base/limits.h"
#include "config/address.h"
#include "config/keys.h"

#define CLIENT_CONFIG_ENDPOINTS_MAX 32u
#define CLIENT_CONFIG_SLOTS_MAX PARTITIONS_MAX
#define CLIENT_CONFIG_AVOID "QUADHSM_AVOID" /* a variable of the environment */

enum client_config_user { CLIENT_CONFIG_USER_ANY, CLIENT_CONFIG_USER_CO, CLIENT_CONFIG_USER_CU };

/* The slot numbers that the file gives to partitions. No partition or number is there twice. */
struct client_config_slots {
    unsigned count;
    struct client_config_slot {
        char partition[PARTITION_NAME_LENGTH_MAX + 1];
        unsigned long number; /* a CK_SLOT_ID */
        bool removable;       /* The slot is empty until a node has answered. */
    } list[CLIENT_CONFIG_SLOTS_MAX];
};

/* Returns NULL if no entry has this number. */
const struct client_config_slot *
client_config_slot_numbered(const struct client_config_slots *slots, unsigned long number);

struct client_config {
    char *path;
    char *avoid; /* the value of CLIENT_CONFIG_AVOID (client/cluster/avoid.h), or NULL */
    unsigned endpoint_count;
    struct config_address endpoints[CLIENT_CONFIG_ENDPOINTS_MAX];
    char *ca, *certificate, *key; /* relative ones were joined to the file's folder */
    char region[REGION_NAME_LENGTH_MAX + 1];
    char *cache; /* NULL: none */
    char source[CONFIG_HOST_LENGTH_MAX + 1];
    unsigned timeout_ms;
    bool timeout_given;   /* otherwise timeout_ms is the default */
    unsigned deadline_ms; /* 0: none */
    bool spread;
    bool fail_fast_without_quorum;
    char user_name[USER_NAME_LENGTH_MAX + 1]; /* "": none */
    bool hardware;
    bool rsa_and_ec_only;
    unsigned search_cache_ms;
    enum client_config_user user; /* ANY: co, or cu if the client may not be co */
    unsigned dialect;             /* enum dialect_id */
    struct client_config_slots slots;
};

/* The table of keys. */
extern const struct config_key client_config_root;

/* @path NULL: look in the places above. The text of QH_ENOTFOUND then names them all.
 * Errors: those of node_config_load(), with *ret_error as there.
 * Owns: client_config_free(). */
QH_RESULT client_config_load(const char *path, struct client_config **ret_config, char **ret_error);
void client_config_free(struct client_config *config); /* NULL is allowed */

/* Do what client_config_load() does after it has read the file. @path appears in messages, and
 * relative paths begin at its folder.
 * Errors: QH_ECONFIG and QH_ENOMEM, with *ret_error as above. Owns: client_config_free(). */
QH_RESULT client_config_parse(const char *path, struct bytes text,
                              struct client_config **ret_config, char **ret_error);

#endif
