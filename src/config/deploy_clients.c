/* Reads the partitions, clients and gateways of a deploy file. */
#include "config/deploy_config_private.h"

#include "base/host.h"
#include "base/utf8.h"
#include "config/compose.h"

const char *const deploy_role_names[] = {"po", "co", "cu", NULL};

/* ---- partitions and clients ---- */

static void read_partition_name(const struct config_value *value)
{
    const struct deploy_config *config = value->file->config;
    const char *text = value->text;
    size_t length = strlen(text);

    if (length == 0 || length > PARTITION_NAME_LENGTH_MAX || text[0] == ' ' ||
        text[length - 1] == ' ' || !utf8_is_text(text, length)) {
        config_refuse(
            value, "is not a partition's name; write 1 to %u bytes without a blank at either end",
            PARTITION_NAME_LENGTH_MAX);
        return;
    }
    value_store(value);
    for (unsigned i = 0; i < value->section->index; i++) {
        if (same_name(config->partitions[i].name, text)) {
            config_refuse(value, "is the name of two partitions; give each its own");
        }
    }
}

/* Refuse a partition that the file does not describe. It could exist, but a typing error is more
 * likely. */
static void read_partition_index(const struct config_value *value)
{
    const struct deploy_config *config = value->file->config;
    unsigned *index = value->field;

    for (unsigned i = 0; i < config->partition_count; i++) {
        const char *name = config->partitions[i].name;

        /* An invalid name was already reported, and the client may mean that partition. */
        if (name[0] == '\0' || strcmp(name, value->text) == 0) {
            *index = i;
            return;
        }
    }
    config_complain(
        value->section, value->key->name,
        "\"%.80s\" is not among the partitions; correct it, or add it to partitions:", value->text);
}

static void check_client_name(const struct config_value *value)
{
    const struct deploy_config *config = value->file->config;
    bool twice = same_name(config->admin, value->text);

    for (unsigned i = 0; i < value->section->index; i++) {
        twice = twice || same_name(config->clients[i].name, value->text);
    }
    if (twice) {
        config_refuse(value, "is the name of two clients, admin: included; give each its own");
    }
}

static void allow(struct deploy_rights *rights, unsigned partition,
                  const struct deploy_roles *roles)
{
    rights->partitions |= DEPLOY_PARTITION(partition);
    rights->limits[partition] = 0;
    for (unsigned i = 0; i < roles->count; i++) {
        rights->limits[partition] |= 1u << roles->list[i];
    }
}

static void check_rights(const struct config_value *section, struct deploy_rights *rights)
{
    uint64_t named = 0;

    if (rights->roles.count > 0 && rights->listed_count == 0) {
        config_complain(section, "roles", "hold in single partitions; list them under partitions:");
    }
    for (unsigned i = 0; i < rights->listed_count; i++) {
        allow(rights, rights->listed[i], &rights->roles);
    }
    for (unsigned i = 0; i < rights->access_count; i++) {
        const struct deploy_access *access = &rights->access[i];

        if ((named & DEPLOY_PARTITION(access->partition)) != 0) {
            config_complain(section, "access", "has a partition twice; remove one of them");
        }
        named |= DEPLOY_PARTITION(access->partition);
        allow(rights, access->partition, &access->roles);
    }
}

void deploy_clients_check(const struct config_value *section)
{
    struct deploy_client *client = section->field;

    check_rights(section, &client->rights);
    if (client->gateway && (client->admin || client->monitor)) {
        config_complain(section, "gateway", "acts only for users; remove admin: and monitor:");
    }
    if (client->monitor && (client->admin || client->rights.partitions != 0)) {
        config_complain(section, "monitor",
                        "sees only the health of the cluster; remove admin: and partitions:");
    }
}

void deploy_clients_check_gateway(const struct config_value *section)
{
    const struct deploy_config *config = section->file->config;
    struct deploy_gateway *gateway = section->field;
    struct deploy_host *host = &gateway->host;
    bool twice = same_name(config->admin, host->name);

    host->is_gateway = true;
    host->settings = section->entry;
    deploy_hosts_inherit_ssh(section, &config->ssh);
    check_rights(section, &gateway->rights);
    if (config_has(section, "client")) {
        config_complain(section, "client",
                        "is set by deploy, which enrolls the gateway; remove it");
    }
    for (unsigned i = 0; i < config->client_count; i++) {
        twice = twice || same_name(config->clients[i].name, host->name);
    }
    for (unsigned i = 0; i < section->index; i++) {
        const struct deploy_host *other = &config->gateways[i].host;

        twice = twice || same_name(other->name, host->name);
        if (host_equal(other->address, host->address) && host->address[0] != '\0') {
            config_complain(section, "address",
                            "%s is also the address of %s; each gateway needs a machine of its own",
                            host->address, other->name);
        }
    }
    if (twice || strlen(host->name) > CLIENT_NAME_LENGTH_MAX) {
        config_complain(section, "name",
                        "also names the gateway's client; write at most %u characters that no "
                        "other gateway or client has",
                        CLIENT_NAME_LENGTH_MAX);
    }
    if (!config_has(section, "transit") && !config_has(section, "kmip") &&
        !config_has(section, "xks") && !config_has(section, "azure") &&
        !config_has(section, "kubernetes")) {
        config_complain(section, NULL,
                        "has no protocol; add transit:, kmip:, xks:, azure: or kubernetes:");
    }
}

static void read_optional_file(const struct config_value *value)
{
    if (strcmp(value->text, COMPOSE_DEFAULT) != 0) {
        value->key->inner(value);
    }
}

/* ---- the keys ---- */

#define PARTITION(member) CONFIG_FIELD(struct deploy_partition, member)
#define CLIENT(member) CONFIG_FIELD(struct deploy_client, member)
#define GATEWAY(member) CONFIG_FIELD(struct deploy_gateway, member)
#define PORT(member) CONFIG_FIELD(struct gateway_config_port, member)

/* cli/deploy/rules.h reads the rules. */
const struct config_key deploy_clients_partition_keys[] = {
    {"name", read_partition_name, PARTITION(name), .required = true, .example = "web"},
    {"claimable", value_bool, PARTITION(claimable), .preset = "false"},
    {0},
};

static const struct config_key access_keys[] = {
    {"partition", read_partition_index, CONFIG_FIELD(struct deploy_access, partition),
     .required = true, .example = "web"},
    {"roles", value_choice, CONFIG_LIST(struct deploy_access, roles.list, roles.count),
     .choices = deploy_role_names, .entries_min = 1, .required = true, .example = "cu"},
    {0},
};

/* clang-format off */
#define RIGHTS_KEYS(type)                                                                       \
    {"partitions", read_partition_index, CONFIG_LIST(type, rights.listed, rights.listed_count), \
     .example = "web"},                                                                         \
    {"roles", value_choice, CONFIG_LIST(type, rights.roles.list, rights.roles.count),           \
     .choices = deploy_role_names, .entries_min = 1, .example = "cu"},                          \
    {"access", .keys = access_keys, CONFIG_LIST(type, rights.access, rights.access_count),      \
     .entries_min = 1}
/* clang-format on */

const struct config_key deploy_clients_keys[] = {
    {"name", value_client_name, CLIENT(name), .required = true, .example = "www1",
     .check = check_client_name},
    {"admin", value_bool, CLIENT(admin), .preset = "false"},
    {"monitor", value_bool, CLIENT(monitor), .preset = "false"},
    {"gateway", value_bool, CLIENT(gateway), .preset = "false"},
    RIGHTS_KEYS(struct deploy_client),
    {0},
};

_Static_assert(offsetof(struct deploy_gateway, host) == 0, "a gateway's section is also a host's");

/* These tables have only what deploy itself needs. The table of gateway.yaml checks all keys. */
static const struct config_key port_keys[] = {
    {"listen", value_address, PORT(listen), .example = "0.0.0.0:8200"},
    {"certificate", value_home_path, PORT(certificate), .example = "gateway.crt"},
    {"key", value_home_path, PORT(key), .example = "gateway.key"},
    {"client_authority", read_optional_file, PORT(client_authority), .inner = value_home_path,
     .example = "amazon-roots.pem"},
    {0},
};

static const struct config_key metrics_keys[] = {
    {"listen", value_address, HOST(metrics_listen), .example = "127.0.0.1:8202"},
    {0},
};

const struct config_key deploy_clients_gateway_keys[] = {
    {"name", value_name, HOST(name), .required = true, .example = "gateway1"},
    {"address", deploy_hosts_read_address, HOST(address), .required = true, .example = "10.0.0.9"},
    {"ssh", .keys = deploy_hosts_ssh_keys, HOST(ssh)},
    RIGHTS_KEYS(struct deploy_gateway),
    {"transit", .keys = port_keys, GATEWAY(transit), .partial = true},
    {"kmip", .keys = port_keys, GATEWAY(kmip), .partial = true},
    {"xks", .keys = port_keys, GATEWAY(xks), .partial = true},
    {"azure", .keys = port_keys, GATEWAY(azure), .partial = true},
    {"metrics", .keys = metrics_keys, .partial = true},
    {0},
};
