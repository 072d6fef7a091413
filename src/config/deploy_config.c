/* Reads the file that describes a cluster. See deploy_config.h. deploy_node.c generates the hosts'
 * own configurations. */
#include "config/deploy_config.h"

#include <string.h>

#include "base/duration.h"
#include "base/host.h"
#include "base/scoped.h"
#include "base/text.h"
#include "base/utf8.h"
#include "config/values.h"

static const char *const timings[] = {"region", "cross-region", NULL};
const char *const deploy_export_names[] = {"wrapped", "never", "clear", NULL};
static const char *const methods[] = {[CONFIG_UNLOCK_FILE] = "file",
                                      [CONFIG_UNLOCK_PASSPHRASE] = "",
                                      [CONFIG_UNLOCK_MEMBER] = "member",
                                      NULL};
const char *const deploy_kind_names[] = {"delete",  "loosen", "export", "restore",
                                         "recover", "nodes",  "all",    NULL};

/* The cluster checks these limits again. */
#define SHARES_MAX 32u
#define KEEP_MAX_S (365u * 86400u)
#define KEEP_WITH_APPROVALS_S (7u * 86400u)

/* An invalid name is stored as "". It equals no other name, because it was already reported. */
static bool same_name(const char *a, const char *b)
{
    return a[0] != '\0' && strcmp(a, b) == 0;
}

/* ---- regions and hosts ---- */

static void check_region(const struct config_value *value)
{
    const struct deploy_config *config = value->file->config;

    for (unsigned i = 0; i < value->index; i++) {
        if (same_name(config->regions[i], value->text)) {
            config_refuse(value, "is there twice; remove one of them");
        }
    }
}

static void check_host_region(const struct config_value *value)
{
    const struct deploy_config *config = value->file->config;
    const char *region = value->field;
    bool known = region[0] == '\0';

    for (unsigned i = 0; i < config->region_count; i++) {
        known = known || same_name(config->regions[i], region);
    }
    if (!known) {
        config_refuse(value, "is not among the regions; correct it, or add it to regions:");
    }
}

/* Read a user or host name for ssh. It may be an alias, but must not look like an option. */
static void read_ssh_name(const struct config_value *value)
{
    const char *text = value->text;
    size_t length = strlen(text);

    if (length == 0 || length > DEPLOY_SSH_NAME_MAX || text[0] == '-' ||
        strcspn(text, " \t\r\n\"'`$\\;&<>|(){}@/") != length || !utf8_is_text(text, length)) {
        config_refuse(value, "is not a name for ssh; write one without blanks, quotes and @, which "
                             "does not begin with -");
        return;
    }
    value_store(value);
}

static void read_host(const struct config_value *value)
{
    if (!config_host_valid(value->text)) {
        config_refuse(value, "is not an address; write one without a port, such as 10.0.0.1, "
                             "2001:db8::1 or hsm-a.example");
        return;
    }
    config_host_copy(value->text, value->field);
}

static void read_reachable_host(const struct config_value *value)
{
    if (config_host_is_any(value->text)) {
        config_complain(value, NULL,
                        "nobody can connect to %s; write the address at which others reach this "
                        "host, and put this address under listen:",
                        value->text);
        return;
    }
    read_host(value);
}

/* The host gets each shared setting that its own section ssh: lacks. */
static void inherit_ssh(const struct config_value *section, const struct deploy_ssh *shared)
{
    struct deploy_host *host = section->field;
    struct deploy_ssh *ssh = &host->ssh;

    if (ssh->host[0] == '\0') {
        memcpy(ssh->host, host->address, sizeof(host->address));
    }
    if (ssh->user[0] == '\0') {
        memcpy(ssh->user, shared->user, sizeof(ssh->user));
    }
    if (ssh->port == 0) {
        ssh->port = shared->port;
    }
    if (ssh->identity == NULL && shared->identity != NULL) {
        ssh->identity = config_format(section, "%s", shared->identity);
    }
    if (ssh->config == NULL && shared->config != NULL) {
        ssh->config = config_format(section, "%s", shared->config);
    }
    if (!config_has(section, "ssh.sudo")) {
        ssh->sudo = shared->sudo;
    }
}

/* The path appears in YAML and in a script without quotes. */
static void read_key_file(const struct config_value *value)
{
    if (value->text[0] != '/' ||
        !text_is_name(value->text + 1, DEPLOY_PATH_LENGTH_MAX - 1, "-._/")) {
        config_refuse(
            value,
            "is not a path for a key file; write / and at most %u letters, digits, -, ., _ and /, "
            "as in /mnt/keys/unlock.key",
            DEPLOY_PATH_LENGTH_MAX - 1);
        return;
    }
    value_store(value);
}

static void check_unlock(const struct config_value *section)
{
    const struct deploy_unlock *unlock = section->field;

    if (unlock->method == CONFIG_UNLOCK_MEMBER && config_has(section, "file")) {
        config_complain(section, "file", "is not used with method: member; remove one of them");
    }
}

/* The host gets the shared unlock: and metrics_port:, unless it has sections of its own. */
static void inherit_node(const struct config_value *section, const struct deploy_config *config)
{
    struct deploy_host *host = section->field;
    bool has_keys = node_kind_has_master_key(host->kind);
    struct config_address *metrics = has_keys ? &host->metrics_listen : &host->metrics_local;

    if (!has_keys && (config_has(section, "unlock") || config_has(section, "metrics.listen"))) {
        config_complain(section, NULL,
                        "is a witness, which has neither unlock: nor metrics.listen; remove them");
    }
    if (has_keys && !config_has(section, "unlock")) {
        host->unlock = config->unlock;
    }
    if (host->unlock.method == CONFIG_UNLOCK_FILE && host->unlock.file[0] == '\0') {
        host->unlock = (struct deploy_unlock){.file = DEPLOY_UNLOCK_FILE};
    }
    host->has_hardware = config_has(section, "metrics.hardware");
    if ((!config_has(section, "metrics") || host->has_hardware) && config->metrics_port != 0 &&
        host->metrics_listen.port == 0 && host->metrics_local.port == 0) {
        config_host_copy(has_keys ? host->listen : "127.0.0.1", metrics->host);
        metrics->port = (uint16_t)config->metrics_port;
    }
    if (host->has_hardware && host->metrics_listen.port == 0 && host->metrics_local.port == 0) {
        config_complain(section, "metrics.hardware", "needs an address; add metrics_port: 7602");
    }
    if (metrics->port != 0 &&
        (metrics->port == config->client_port || metrics->port == config->peer_port)) {
        config_complain(
            section, NULL,
            "has the port of clients or peers for its metrics; write another one, such as 7602");
    }
    if (host->metrics_local.port != 0 && !config_host_is_loopback(host->metrics_local.host)) {
        config_complain(section, "metrics.local",
                        "needs no certificate; write a loopback address, such as 127.0.0.1:7602");
    }
}

static void check_host(const struct config_value *section)
{
    const struct deploy_config *config = section->file->config;
    struct deploy_host *host = section->field;

    /* On the host itself, Debian often maps the host's name to 127.0.1.1. */
    if (!config_has(section, "listen")) {
        host->listens_anywhere = host_is_name(host->address);
        config_host_copy(host->listens_anywhere ? "::" : host->address, host->listen);
    }
    inherit_ssh(section, &config->ssh);
    inherit_node(section, config);
    for (unsigned i = 0; i < section->index; i++) {
        if (strcasecmp(config->hosts[i].name, host->name) == 0 && host->name[0] != '\0') {
            config_complain(section, "name", "\"%s\" is the name of two hosts; give each its own",
                            host->name);
        }
        if (host_equal(config->hosts[i].address, host->address) && host->address[0] != '\0') {
            config_complain(section, "address",
                            "%s is also the address of %s; each node needs a machine of its own",
                            host->address, config->hosts[i].name);
        }
    }
}

unsigned deploy_config_count(const struct deploy_config *config, enum node_kind kind,
                             const char *region)
{
    unsigned count = 0;

    for (unsigned i = 0; i < config->host_count; i++) {
        count += config->hosts[i].kind == kind &&
                 (region == NULL || strcmp(config->hosts[i].region, region) == 0);
    }
    return count;
}

/* Refuse a layout that is never useful. deploy_config_survives() describes which losses the other
 * layouts tolerate. */
static void check_layout(const struct config_value *root)
{
    const struct deploy_config *config = root->field;
    unsigned witnesses = deploy_config_count(config, NODE_KIND_WITNESS, NULL);
    unsigned voters = witnesses + deploy_config_count(config, NODE_KIND_HSM, NULL);

    if (witnesses == config->host_count) {
        config_complain(root, "hosts",
                        "are witnesses only, which have no keys; write role: hsm for at least one");
    } else if (witnesses == voters) {
        config_complain(root, "hosts",
                        "have no node that can lead, because replicas do not vote; write role: hsm "
                        "for at least one");
    } else if (voters > VOTERS_MAX) {
        config_complain(
            root, "hosts",
            "have %u voters, and a cluster has at most %u; write role: replica for the others",
            voters, VOTERS_MAX);
    } else if (voters < config->host_count && 2 * witnesses >= voters) {
        config_complain(root, "hosts",
                        "need more hsm nodes than witnesses, and replicas do not count; write "
                        "role: hsm for a replica, or remove a witness");
    } else if (voters == 2 && witnesses == 1) {
        config_complain(root, "hosts",
                        "are one hsm and a witness, and the loss of either stops all changes; add "
                        "a second host of role hsm, or remove the witness");
    } else if (2 * witnesses >= voters) {
        config_complain(root, "hosts",
                        "are a majority of witnesses, which have no keys; one witness is enough");
    }
}

/* ---- the places of the voters and of the leader ---- */

/* The field stays 0 for the word @none. */
static bool read_duration(const struct config_value *value, const char *none, uint32_t min_s,
                          uint32_t max_s)
{
    uint32_t *seconds = value->field;

    return strcmp(value->text, none) == 0 ||
           (duration_parse(value->text, seconds) && *seconds >= min_s && *seconds <= max_s);
}

static void read_repair_after(const struct config_value *value)
{
    if (!read_duration(value, "off", REPAIR_AFTER_MIN_S, REPAIR_AFTER_MAX_S)) {
        config_refuse(
            value,
            "is not a time for repairs; write off, or %u seconds to %u days as in 30s, 10m or 12h",
            REPAIR_AFTER_MIN_S, REPAIR_AFTER_MAX_S / 86400u);
    }
}

/* A repair can give a replica a vote, and the replica can then lead. */
static bool may_lead_in(const struct deploy_config *config, const char *region)
{
    return deploy_config_count(config, NODE_KIND_HSM, region) > 0 ||
           (config->repair_after_s > 0 &&
            deploy_config_count(config, NODE_KIND_REPLICA, region) > 0);
}

static void check_preferred(const struct config_value *value)
{
    const struct deploy_config *config = value->file->config;
    const char *region = value->field;

    for (unsigned i = 0; i < value->index; i++) {
        if (same_name(config->preferred[i], region)) {
            config_refuse(value, "is there twice; remove one of them");
            return;
        }
    }
    if (region[0] != '\0' && !may_lead_in(config, region)) {
        config_refuse(value, "has no host that can lead; check the spelling, or name a region with "
                             "a host of role hsm");
    }
}

/* Replicas take no part in elections, so a region with only replicas needs no longer time-outs. */
static bool votes_cross_regions(const struct deploy_config *config)
{
    unsigned count = 0;

    for (unsigned i = 0; i < config->region_count; i++) {
        const char *region = config->regions[i];

        count += may_lead_in(config, region) ||
                 deploy_config_count(config, NODE_KIND_WITNESS, region) > 0 ||
                 deploy_config_count(config, NODE_KIND_REPLICA, region) == 0;
    }
    return count > 1;
}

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

static void read_staleness(const struct config_value *value)
{
    if (!read_duration(value, "none", STALENESS_MIN_S, STALENESS_MAX_S)) {
        config_refuse(
            value,
            "is not a limit; write none, or 10 seconds to 365 days as in 30s, 10m, 12h or 7d");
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
        value->section, "partitions",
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

static void check_client(const struct config_value *section)
{
    const struct deploy_client *client = section->field;

    if (client->monitor && (client->admin || client->partition_count > 0)) {
        config_complain(section, "monitor",
                        "sees only the health of the cluster; remove admin: and partitions:");
    }
}

static void check_gateway(const struct config_value *section)
{
    const struct deploy_config *config = section->file->config;
    const struct deploy_host *host = section->field;
    bool twice = same_name(config->admin, host->name);

    inherit_ssh(section, &config->ssh);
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

/* ---- secrets and officers ---- */

static void check_secret(const struct config_value *section)
{
    const struct deploy_secret *secret = section->field;

    if (config_has(section, "need") || config_has(section, "of") ||
        strcmp(section->key->name, "shares") == 0) {
        config_require(section, "need");
        config_require(section, "of");
    }
    if (secret->of != 0 && secret->need > secret->of) {
        config_complain(section, "need", "is more than the number of shares; write at most %u",
                        secret->of);
    }
}

static void check_officer_name(const struct config_value *value)
{
    const struct deploy_config *config = value->file->config;

    for (unsigned i = 0; i < value->section->index; i++) {
        if (same_name(config->officers[i].name, value->text)) {
            config_refuse(value, "is the name of two officers; give each their own");
        }
    }
}

static void read_keep(const struct config_value *value)
{
    if (!read_duration(value, "none", 0, KEEP_MAX_S)) {
        config_refuse(value, "is not a period; write none, or at most 365 days as in 12h or 7d");
    }
}

static void check_controls(const struct config_value *root)
{
    struct deploy_config *config = root->field;
    bool deletes = false, members = false;

    config->has_keep = config_has(root, "keep_deleted");
    config->has_timer = config_has(root, "backup_timer") || config_has(root, "backups");
    config->has_approvals = config_has(root, "approvals");
    for (unsigned i = 0; i < config->kind_count; i++) {
        deletes = deletes || config->kinds[i] == 0 || config->kinds[i] == DEPLOY_KINDS - 1;
    }
    if (config->approvals_need > 0 && (deletes || config->kind_count == 0) && config->has_keep &&
        config->keep_s < KEEP_WITH_APPROVALS_S) {
        config_complain(root, "keep_deleted",
                        "is too short while deletions need approvals; write at least 7d");
    }
    if (config->officer_count > 0 && config->approvals_need >= config->officer_count) {
        config_complain(
            root, "approvals.need",
            "leaves nobody to replace a lost officer; name more officers, or need fewer");
    }
    for (unsigned i = 0; i < config->host_count; i++) {
        members = members || config->hosts[i].unlock.method == CONFIG_UNLOCK_MEMBER;
    }
    if (members && config->host_count - deploy_config_count(config, NODE_KIND_WITNESS, NULL) < 2) {
        config_complain(
            root, "hosts",
            "have no second node that could unlock the first; add one, or write method: file");
    }
}

static void check_cluster(const struct config_value *root)
{
    struct deploy_config *config = root->field;

    if (!config_has(root, "output")) {
        config->output = value_resolve(root, config->cluster);
    }
    if (!config_has(root, "timing")) {
        config->cross_region = votes_cross_regions(config);
    }
    config->has_prefer = config_has(root, "prefer");
    config->has_repair = config_has(root, "repair_after");
    if (config->client_port != 0 && config->client_port == config->peer_port) {
        config_complain(root, config_has(root, "peer_port") ? "peer_port" : "client_port",
                        "is the same as the other port; clients and peers need a port each, such "
                        "as 7600 and 7601");
    }
    check_layout(root);
    check_controls(root);
}

/* ---- the keys ---- */

#define SSH(member) CONFIG_FIELD(struct deploy_ssh, member)
#define HOST(member) CONFIG_FIELD(struct deploy_host, member)
#define PARTITION(member) CONFIG_FIELD(struct deploy_partition, member)
#define CLIENT(member) CONFIG_FIELD(struct deploy_client, member)
#define CLUSTER(member) CONFIG_FIELD(struct deploy_config, member)

/* The section ssh: for all hosts begins at the second row. */
static const struct config_key ssh_keys[] = {
    {"host", read_ssh_name, SSH(host), .example = "hsm-a.example"},
    {"user", read_ssh_name, SSH(user), .example = "root"},
    {"port", value_number, SSH(port), .min = 1, .max = UINT16_MAX, .example = "22"},
    {"identity", value_home_path, SSH(identity), .example = "~/.ssh/id_ed25519"},
    {"config", value_home_path, SSH(config), .example = "ssh_config"},
    {"sudo", value_bool, SSH(sudo), .example = "true"},
    {0},
};

static const struct config_key unlock_keys[] = {
    {"method", value_choice, CONFIG_FIELD(struct deploy_unlock, method), .choices = methods,
     .preset = "file"},
    {"file", read_key_file, CONFIG_FIELD(struct deploy_unlock, file),
     .example = "/mnt/keys/unlock.key"},
    {0},
};

static const struct config_key node_metrics_keys[] = {
    {"listen", value_address, HOST(metrics_listen), .example = "10.0.0.1:7602"},
    {"local", value_address, HOST(metrics_local), .example = "127.0.0.1:7602"},
    {"hardware", value_bool, HOST(metrics_hardware), .example = "true"},
    {0},
};

static const struct config_key secret_keys[] = {
    {"out", value_home_path, CONFIG_FIELD(struct deploy_secret, out), .required = true,
     .example = "secrets"},
    {"need", value_number, CONFIG_FIELD(struct deploy_secret, need), .min = 2, .max = SHARES_MAX,
     .example = "2"},
    {"of", value_number, CONFIG_FIELD(struct deploy_secret, of), .min = 2, .max = SHARES_MAX,
     .example = "3"},
    {0},
};

static const struct config_key officer_keys[] = {
    {"name", value_client_name, CONFIG_FIELD(struct deploy_officer, name), .required = true,
     .example = "ann", .check = check_officer_name},
    {"key", value_home_path, CONFIG_FIELD(struct deploy_officer, key), .required = true,
     .example = "ann.crt"},
    {0},
};

static const struct config_key approval_keys[] = {
    {"need", value_number, CLUSTER(approvals_need), .max = APPROVAL_OFFICERS_MAX, .required = true,
     .example = "2"},
    {"for", value_choice, CONFIG_LIST(struct deploy_config, kinds, kind_count),
     .choices = deploy_kind_names, .example = "delete, export"},
    {0},
};

static const struct config_key host_keys[] = {
    {"name", value_name, HOST(name), .required = true, .example = "alpha"},
    {"region", value_name, HOST(region), .required = true, .example = "east",
     .check = check_host_region},
    {"role", value_choice, HOST(kind), .choices = node_kind_names, .preset = "hsm"},
    {"address", read_reachable_host, HOST(address), .required = true, .example = "10.0.0.1"},
    {"listen", read_host, HOST(listen), .example = "10.0.0.1"},
    {"ssh", .keys = ssh_keys, HOST(ssh)},
    {"unlock", .keys = unlock_keys, HOST(unlock), .check = check_unlock},
    {"metrics", .keys = node_metrics_keys},
    {0},
};

static const struct config_key partition_keys[] = {
    {"name", read_partition_name, PARTITION(name), .required = true, .example = "web"},
    {"export", value_choice, PARTITION(export), .choices = deploy_export_names,
     .preset = "wrapped"},
    {"max_staleness", read_staleness, PARTITION(max_staleness_s), .preset = "none"},
    {"claimable", value_bool, PARTITION(claimable), .preset = "false"},
    {0},
};

static const struct config_key client_keys[] = {
    {"name", value_client_name, CLIENT(name), .required = true, .example = "www1",
     .check = check_client_name},
    {"admin", value_bool, CLIENT(admin), .preset = "false"},
    {"monitor", value_bool, CLIENT(monitor), .preset = "false"},
    {"partitions", read_partition_index,
     CONFIG_LIST(struct deploy_client, partitions, partition_count), .example = "web"},
    {0},
};

#define GATEWAY(member) CONFIG_FIELD(struct deploy_gateway, member)

_Static_assert(offsetof(struct deploy_gateway, host) == 0, "a gateway's section is also a host's");

static const struct config_key transit_keys[] = {
    {"listen", value_address, GATEWAY(transit.listen), .required = true, .example = "0.0.0.0:8200"},
    {"certificate", value_home_path, GATEWAY(transit.certificate), .required = true,
     .example = "gateway.crt"},
    {"key", value_home_path, GATEWAY(transit.key), .required = true, .example = "gateway.key"},
    {"mounts", gateway_config_read_mount, CONFIG_LIST(struct deploy_gateway, mounts, mount_count),
     .example = "team/transit"},
    {"allow_deletion", value_bool, GATEWAY(allow_deletion), .preset = "false"},
    {0},
};

static const struct config_key kmip_keys[] = {
    {"listen", value_address, GATEWAY(kmip.listen), .required = true, .example = "0.0.0.0:5696"},
    {"certificate", value_home_path, GATEWAY(kmip.certificate), .required = true,
     .example = "gateway.crt"},
    {"key", value_home_path, GATEWAY(kmip.key), .required = true, .example = "gateway.key"},
    {"legacy_ciphers", value_bool, GATEWAY(kmip.legacy_ciphers), .preset = "false"},
    {0},
};

static const struct config_key xks_keys[] = {
    {"listen", value_address, GATEWAY(xks.listen), .required = true, .example = "0.0.0.0:8443"},
    {"certificate", value_home_path, GATEWAY(xks.certificate), .required = true,
     .example = "gateway.crt"},
    {"key", value_home_path, GATEWAY(xks.key), .required = true, .example = "gateway.key"},
    {"client_authority", value_home_path, GATEWAY(xks.client_authority),
     .example = "amazon-roots.pem"},
    {"client_names", value_name,
     CONFIG_LIST(struct deploy_gateway, xks.client_names, xks.client_name_count), .entries_min = 1,
     .example = "cks.kms.eu-west-1.amazonaws.com"},
    {0},
};

static const struct config_key azure_keys[] = {
    {"listen", value_address, GATEWAY(azure.listen), .required = true, .example = "0.0.0.0:8444"},
    {"certificate", value_home_path, GATEWAY(azure.certificate), .required = true,
     .example = "gateway.crt"},
    {"key", value_home_path, GATEWAY(azure.key), .required = true, .example = "gateway.key"},
    {0},
};

static const struct config_key metrics_keys[] = {
    {"listen", value_address, HOST(metrics_listen), .required = true, .example = "127.0.0.1:8202"},
    {0},
};

static const struct config_key gateway_keys[] = {
    {"name", value_name, HOST(name), .required = true, .example = "gateway1"},
    {"address", read_reachable_host, HOST(address), .required = true, .example = "10.0.0.9"},
    {"ssh", .keys = ssh_keys, HOST(ssh)},
    {"partitions", read_partition_index,
     CONFIG_LIST(struct deploy_gateway, partitions, partition_count), .example = "web"},
    {"transit", .keys = transit_keys},
    {"kmip", .keys = kmip_keys},
    {"xks", .keys = xks_keys, .check = gateway_config_check_clients},
    {"azure", .keys = azure_keys},
    {"kubernetes", .keys = gateway_config_kubernetes_keys, GATEWAY(kubernetes)},
    {"metrics", .keys = metrics_keys},
    {0},
};

static const struct config_key cluster_keys[] = {
    {"cluster", value_name, CLUSTER(cluster), .required = true, .example = "example"},
    {"admin", value_client_name, CLUSTER(admin), .preset = "admin"},
    {"output", value_home_path, CLUSTER(output), .example = "example"},
    {"packages", value_home_path, CLUSTER(packages), .example = "build/package"},
    {"chaos", value_bool, CLUSTER(chaos), .preset = "false"},
    {"timing", value_choice, CLUSTER(cross_region), .choices = timings, .example = "region"},
    {"client_port", value_number, CLUSTER(client_port), .min = 1, .max = UINT16_MAX,
     .preset = "7600"},
    {"peer_port", value_number, CLUSTER(peer_port), .min = 1, .max = UINT16_MAX, .preset = "7601"},
    {"metrics_port", value_number, CLUSTER(metrics_port), .min = 1, .max = UINT16_MAX,
     .example = "7602"},
    {"ssh", .keys = &ssh_keys[1], CLUSTER(ssh)},
    {"unlock", .keys = unlock_keys, CLUSTER(unlock), .check = check_unlock},
    {"shares", .keys = secret_keys, CLUSTER(shares), .check = check_secret},
    {"recovery", .keys = secret_keys, CLUSTER(recovery), .check = check_secret},
    {"backup_timer", value_bool, CLUSTER(backup_timer), .example = "true"},
    {"backups", .keys = deploy_backups_keys, CLUSTER(backups), .check = deploy_backups_check},
    {"keep_deleted", read_keep, CLUSTER(keep_s), .example = "7d"},
    {"officers", .keys = officer_keys, CONFIG_LIST(struct deploy_config, officers, officer_count)},
    {"approvals", .keys = approval_keys},
    {"regions", value_name, CONFIG_LIST(struct deploy_config, regions, region_count),
     .entries_min = 1, .required = true, .example = "east, west", .check = check_region},
    {"hosts", .keys = host_keys, CONFIG_LIST(struct deploy_config, hosts, host_count),
     .entries_min = 1, .required = true, .check = check_host},
    {"repair_after", read_repair_after, CLUSTER(repair_after_s), .example = "10m"},
    {"prefer", value_name, CONFIG_LIST(struct deploy_config, preferred, preferred_count),
     .example = "east, west", .check = check_preferred},
    {"partitions", .keys = partition_keys,
     CONFIG_LIST(struct deploy_config, partitions, partition_count)},
    {"clients", .keys = client_keys, CONFIG_LIST(struct deploy_config, clients, client_count),
     .advice = ", and enroll others with `quadhsm client enroll`", .check = check_client},
    {"gateways", .keys = gateway_keys, CONFIG_LIST(struct deploy_config, gateways, gateway_count),
     .check = check_gateway},
    {0},
};

const struct config_key deploy_config_root = {.keys = cluster_keys, .check = check_cluster};

/* ---- the file ---- */

QH_RESULT deploy_config_parse(const char *path, struct bytes text,
                              struct deploy_config **ret_config, char **ret_error)
{
    return value_parse(&deploy_config_root, sizeof **ret_config, path, text, ret_config, ret_error);
}

QH_RESULT deploy_config_load(const char *path, struct deploy_config **ret_config, char **ret_error)
{
    SCOPED(buffer_free) struct buffer text = {0};
    enum qh_err err = config_read_file(path, &text, ret_error);

    return err == QH_OK ? deploy_config_parse(path, buffer_bytes(text), ret_config, ret_error)
                        : err;
}

void deploy_config_free(struct deploy_config *config)
{
    value_free(&deploy_config_root, config);
}
