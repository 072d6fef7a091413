/* Reads the hosts of a deploy file. */
#include "config/deploy_config_private.h"

#include "base/host.h"
#include "base/text.h"
#include "base/utf8.h"

static const char *const methods[] = {[CONFIG_UNLOCK_FILE] = "file",
                                      [CONFIG_UNLOCK_PASSPHRASE] = "",
                                      [CONFIG_UNLOCK_MEMBER] = "member",
                                      NULL};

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

void deploy_hosts_read_address(const struct config_value *value)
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

void deploy_hosts_inherit_ssh(const struct config_value *section, const struct deploy_ssh *shared)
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

bool deploy_config_is_key_file(const char *path)
{
    return path[0] == '/' && text_is_name(path + 1, DEPLOY_PATH_LENGTH_MAX - 1, "-._/");
}

static void read_key_file(const struct config_value *value)
{
    if (!deploy_config_is_key_file(value->text)) {
        config_refuse(
            value,
            "is not a path for a key file; write / and at most %u letters, digits, -, ., _ and /, "
            "as in /mnt/keys/unlock.key",
            DEPLOY_PATH_LENGTH_MAX - 1);
        return;
    }
    value_store(value);
}

void deploy_hosts_check_unlock(const struct config_value *section)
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

void deploy_hosts_check(const struct config_value *section)
{
    const struct deploy_config *config = section->file->config;
    struct deploy_host *host = section->field;

    /* On the host itself, Debian often maps the host's name to 127.0.1.1. */
    if (!config_has(section, "listen")) {
        host->listens_anywhere = host_is_name(host->address);
        config_host_copy(host->listens_anywhere ? "::" : host->address, host->listen);
    }
    deploy_hosts_inherit_ssh(section, &config->ssh);
    inherit_node(section, config);
    host->names_unlock = config_has(section, "unlock") || config_has(section->section, "unlock");
    host->settings = document_find(section->entry, "settings");
    host->shared = document_find(section->section->entry, "settings");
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

/* ---- the keys ---- */

#define SSH(member) CONFIG_FIELD(struct deploy_ssh, member)

/* The section ssh: for all hosts begins at the second row. */
const struct config_key deploy_hosts_ssh_keys[] = {
    {"host", read_ssh_name, SSH(host), .example = "hsm-a.example"},
    {"user", read_ssh_name, SSH(user), .example = "root"},
    {"port", value_number, SSH(port), .min = 1, .max = UINT16_MAX, .example = "22"},
    {"identity", value_home_path, SSH(identity), .example = "~/.ssh/id_ed25519"},
    {"config", value_home_path, SSH(config), .example = "ssh_config"},
    {"sudo", value_bool, SSH(sudo), .example = "true"},
    {0},
};

const struct config_key deploy_hosts_unlock_keys[] = {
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

/* The table of node.yaml checks all keys of this section. */
const struct config_key deploy_hosts_settings_keys[] = {{0}};

const struct config_key deploy_hosts_keys[] = {
    {"name", value_name, HOST(name), .required = true, .example = "alpha"},
    {"region", value_name, HOST(region), .required = true, .example = "east",
     .check = check_host_region},
    {"role", value_choice, HOST(kind), .choices = node_kind_names, .preset = "hsm"},
    {"address", deploy_hosts_read_address, HOST(address), .required = true, .example = "10.0.0.1"},
    {"listen", read_host, HOST(listen), .example = "10.0.0.1"},
    {"ssh", .keys = deploy_hosts_ssh_keys, HOST(ssh)},
    {"unlock", .keys = deploy_hosts_unlock_keys, HOST(unlock), .check = deploy_hosts_check_unlock},
    {"metrics", .keys = node_metrics_keys},
    {"settings", .keys = deploy_hosts_settings_keys, .partial = true,
     .check = deploy_node_check_settings},
    {0},
};
