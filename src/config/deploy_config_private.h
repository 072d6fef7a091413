/* The tables and checks from which deploy_config.c assembles the deploy file. */
#ifndef QH_CONFIG_DEPLOY_CONFIG_PRIVATE_H
#define QH_CONFIG_DEPLOY_CONFIG_PRIVATE_H

#include <string.h>

#include "config/deploy_config.h"
#include "config/values.h"

#define HOST(member) CONFIG_FIELD(struct deploy_host, member)

/* An invalid name is stored as "". It equals no other name, because it was already reported. */
static inline bool same_name(const char *a, const char *b)
{
    return a[0] != '\0' && strcmp(a, b) == 0;
}

/* ---- deploy_hosts.c ---- */

extern const struct config_key deploy_hosts_keys[], deploy_hosts_ssh_keys[],
    deploy_hosts_unlock_keys[], deploy_hosts_settings_keys[];
void deploy_hosts_read_address(const struct config_value *value);
/* The host gets each shared setting that its own section ssh: lacks. */
void deploy_hosts_inherit_ssh(const struct config_value *section, const struct deploy_ssh *shared);
void deploy_hosts_check_unlock(const struct config_value *section);
void deploy_hosts_check(const struct config_value *section);

/* ---- deploy_clients.c ---- */

extern const struct config_key deploy_clients_partition_keys[], deploy_clients_keys[],
    deploy_clients_gateway_keys[];
void deploy_clients_check(const struct config_value *section);
void deploy_clients_check_gateway(const struct config_value *section);

/* ---- deploy_node.c ---- */

/* Refuse the keys of a section settings: that deploy writes itself. */
void deploy_node_check_settings(const struct config_value *section);
/* Check the configuration of each node and gateway with its own table, up to the first with a
 * problem. */
void deploy_node_check_all(struct config_file *file);

#endif
