/* Reads the file that describes a cluster. See deploy_config.h. deploy_node.c generates the hosts'
 * own configurations. */
#include "config/deploy_config.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/duration.h"
#include "base/utf8.h"
#include "config/document.h"
#include "config/values.h"

#define CLIENT_PORT 7600u
#define PEER_PORT 7601u
#define KEY_ROOM 64u

/* The file as libcyaml loads it. Every value is a string, or NULL if it is absent. */
struct raw_ssh {
    char *host, *user, *port, *identity, *config, *sudo;
};
struct raw_host {
    char *name, *region, *role, *address, *listen;
    struct raw_ssh *ssh;
};
struct raw_partition {
    char *name, *export, *max_staleness, *claimable;
};
struct raw_enrolled {
    char *name, *admin;
    char **partitions;
    unsigned partitions_count;
};
struct raw_deploy {
    char *cluster, *admin, *output, *packages, *timing, *client_port, *peer_port;
    struct raw_ssh *ssh;
    char **regions;
    struct raw_host *hosts;
    struct raw_partition *partitions;
    struct raw_enrolled *clients;
    unsigned regions_count, hosts_count, partitions_count, clients_count;
};

#define MUST CYAML_FLAG_POINTER
#define MAY (CYAML_FLAG_POINTER | CYAML_FLAG_OPTIONAL)
#define TEXT(key, flags, type, member) \
    CYAML_FIELD_STRING_PTR(key, flags, struct type, member, 0, CYAML_UNLIMITED)
#define LIST(key, flags, type, member, entry) \
    CYAML_FIELD_SEQUENCE(key, flags, struct type, member, entry, 0, CYAML_UNLIMITED)

static const cyaml_schema_value_t text_schema = {
    CYAML_VALUE_STRING(CYAML_FLAG_POINTER, char, 0, CYAML_UNLIMITED),
};
/* These ssh settings apply to all hosts. */
static const cyaml_schema_field_t ssh_fields[] = {
    TEXT("user", MAY, raw_ssh, user),         TEXT("port", MAY, raw_ssh, port),
    TEXT("identity", MAY, raw_ssh, identity), TEXT("config", MAY, raw_ssh, config),
    TEXT("sudo", MAY, raw_ssh, sudo),         CYAML_FIELD_END,
};
static const cyaml_schema_field_t host_ssh_fields[] = {
    TEXT("host", MAY, raw_ssh, host),
    TEXT("user", MAY, raw_ssh, user),
    TEXT("port", MAY, raw_ssh, port),
    TEXT("identity", MAY, raw_ssh, identity),
    TEXT("config", MAY, raw_ssh, config),
    TEXT("sudo", MAY, raw_ssh, sudo),
    CYAML_FIELD_END,
};
static const cyaml_schema_field_t host_fields[] = {
    TEXT("name", MUST, raw_host, name),
    TEXT("region", MUST, raw_host, region),
    TEXT("role", MAY, raw_host, role),
    TEXT("address", MUST, raw_host, address),
    TEXT("listen", MAY, raw_host, listen),
    CYAML_FIELD_MAPPING_PTR("ssh", MAY, struct raw_host, ssh, host_ssh_fields),
    CYAML_FIELD_END,
};
static const cyaml_schema_value_t host_schema = {
    CYAML_VALUE_MAPPING(CYAML_FLAG_DEFAULT, struct raw_host, host_fields),
};
static const cyaml_schema_field_t partition_fields[] = {
    TEXT("name", MUST, raw_partition, name),
    TEXT("export", MAY, raw_partition, export),
    TEXT("max_staleness", MAY, raw_partition, max_staleness),
    TEXT("claimable", MAY, raw_partition, claimable),
    CYAML_FIELD_END,
};
static const cyaml_schema_value_t partition_schema = {
    CYAML_VALUE_MAPPING(CYAML_FLAG_DEFAULT, struct raw_partition, partition_fields),
};
static const cyaml_schema_field_t enrolled_fields[] = {
    TEXT("name", MUST, raw_enrolled, name),
    TEXT("admin", MAY, raw_enrolled, admin),
    LIST("partitions", MAY, raw_enrolled, partitions, &text_schema),
    CYAML_FIELD_END,
};
static const cyaml_schema_value_t enrolled_schema = {
    CYAML_VALUE_MAPPING(CYAML_FLAG_DEFAULT, struct raw_enrolled, enrolled_fields),
};
static const cyaml_schema_field_t deploy_fields[] = {
    TEXT("cluster", MUST, raw_deploy, cluster),
    TEXT("admin", MAY, raw_deploy, admin),
    TEXT("output", MAY, raw_deploy, output),
    TEXT("packages", MAY, raw_deploy, packages),
    TEXT("timing", MAY, raw_deploy, timing),
    TEXT("client_port", MAY, raw_deploy, client_port),
    TEXT("peer_port", MAY, raw_deploy, peer_port),
    CYAML_FIELD_MAPPING_PTR("ssh", MAY, struct raw_deploy, ssh, ssh_fields),
    LIST("regions", MUST, raw_deploy, regions, &text_schema),
    LIST("hosts", MUST, raw_deploy, hosts, &host_schema),
    LIST("partitions", MAY, raw_deploy, partitions, &partition_schema),
    LIST("clients", MAY, raw_deploy, clients, &enrolled_schema),
    CYAML_FIELD_END,
};
static const cyaml_schema_value_t deploy_schema = {
    CYAML_VALUE_MAPPING(CYAML_FLAG_POINTER, struct raw_deploy, deploy_fields),
};

static const struct document_example examples[] = {
    {"cluster", "cluster: example"},
    {"admin", "admin: ops"},
    {"output", "output: example"},
    {"packages", "packages: build/package"},
    {"ssh", "\"ssh:\" and below it \"  user: root\""},
    {"ssh.identity", "identity: ~/.ssh/id_ed25519"},
    {"ssh.config", "config: ssh_config"},
    {"regions", "regions: [east, west]"},
    {"hosts", "\"hosts:\" and below it \"  - name: alpha\""},
    {"hosts[]", "\"- name: alpha\", and the host's other keys below name"},
    {"hosts[].name", "name: alpha"},
    {"hosts[].region", "region: east"},
    {"hosts[].address", "address: 10.0.0.1"},
    {"hosts[].listen", "listen: 10.0.0.1"},
    {"hosts[].ssh", "\"ssh:\" and below it \"  host: hsm-a.example\""},
    {"hosts[].ssh.identity", "identity: ~/.ssh/id_ed25519"},
    {"hosts[].ssh.config", "config: ssh_config"},
    {"partitions", "\"partitions:\" and below it \"  - name: web\""},
    {"partitions[]", "\"- name: web\""},
    {"partitions[].name", "name: web"},
    {"clients", "\"clients:\" and below it \"  - name: www1\""},
    {"clients[]", "\"- name: www1\""},
    {"clients[].name", "name: www1"},
    {"clients[].partitions", "partitions: [web]"},
    {NULL, NULL},
};

/* Format a key such as "hosts[2].name", or "hosts[2]" if @member is empty. */
static const char *key_of(char room[KEY_ROOM], const char *list, unsigned index, const char *member)
{
    (void)snprintf(room, KEY_ROOM, "%s[%u]%s%s", list, index + 1, member[0] != '\0' ? "." : "",
                   member);
    return room;
}

/* ---- paths and ssh ---- */

/* Errors: only QH_ENOMEM. */
static QH_RESULT read_path(struct document *document, const char *key, const char *text,
                           const char *folder, char **ret_path)
{
    const char *home = getenv("HOME");
    char *path = NULL;
    char *before = *ret_path;
    enum qh_err err;

    if (text != NULL && strcmp(text, ".") == 0) {
        *ret_path = strdup(folder);
        free(before);
        return *ret_path != NULL ? QH_OK : QH_ENOMEM;
    }
    if (text != NULL && strncmp(text, "~/", 2) == 0 && home != NULL) {
        if (asprintf(&path, "%s/%s", home, text + 2) < 0) {
            return QH_ENOMEM;
        }
    }
    err = value_path(document, key, path != NULL ? path : text, folder, ret_path);
    if (*ret_path != before) {
        free(before);
    }
    free(path);
    return err;
}

/* Read a user or host name for ssh. It may be an alias, but must not look like an option. */
static void read_ssh_name(struct document *document, const char *key, const char *text,
                          char ret_name[DEPLOY_SSH_NAME_MAX + 1])
{
    size_t length = text != NULL ? strlen(text) : 0;

    if (text == NULL) {
        return;
    }
    if (length == 0 || length > DEPLOY_SSH_NAME_MAX || text[0] == '-' ||
        strcspn(text, " \t\r\n\"'`$\\;&<>|(){}@/") != length || !utf8_is_text(text, length)) {
        document_complain(document, key,
                          "\"%.80s\" is not a name for ssh; write one without blanks, quotes and "
                          "@, which does not begin with -",
                          text);
        return;
    }
    memcpy(ret_name, text, length + 1);
}

/* The given values override those in @ret_ssh. @prefix is "ssh" or, for example, "hosts[2].ssh". */
static QH_RESULT read_ssh(struct document *document, const char *prefix, const struct raw_ssh *raw,
                          const char *folder, struct deploy_ssh *ret_ssh)
{
    char key[KEY_ROOM];
    enum qh_err err;

    if (raw == NULL) {
        return QH_OK;
    }
    (void)snprintf(key, sizeof(key), "%s.host", prefix);
    read_ssh_name(document, key, raw->host, ret_ssh->host);
    (void)snprintf(key, sizeof(key), "%s.user", prefix);
    read_ssh_name(document, key, raw->user, ret_ssh->user);
    (void)snprintf(key, sizeof(key), "%s.port", prefix);
    value_number(document, key, raw->port, 1, UINT16_MAX, &ret_ssh->port);
    (void)snprintf(key, sizeof(key), "%s.sudo", prefix);
    value_bool(document, key, raw->sudo, &ret_ssh->sudo);
    (void)snprintf(key, sizeof(key), "%s.identity", prefix);
    err = read_path(document, key, raw->identity, folder, &ret_ssh->identity);
    if (err == QH_OK) {
        (void)snprintf(key, sizeof(key), "%s.config", prefix);
        err = read_path(document, key, raw->config, folder, &ret_ssh->config);
    }
    return err;
}

/* Errors: QH_ENOMEM. */
static QH_RESULT copy_text(const char *text, char **ret_copy)
{
    *ret_copy = text != NULL ? strdup(text) : NULL;
    return text == NULL || *ret_copy != NULL ? QH_OK : QH_ENOMEM;
}

/* ---- regions and hosts ---- */

static void read_regions(struct document *document, const struct raw_deploy *raw,
                         struct deploy_config *config)
{
    char key[KEY_ROOM];

    if (raw->regions_count == 0 || raw->regions_count > NODES_MAX) {
        document_complain(document, "regions", "has %u names; write 1 to %u", raw->regions_count,
                          NODES_MAX);
        return;
    }
    for (unsigned i = 0; i < raw->regions_count; i++) {
        (void)key_of(key, "regions", i, "");
        value_name(document, key, raw->regions[i], REGION_NAME_LENGTH_MAX, config->regions[i]);
        for (unsigned k = 0; k < i; k++) {
            if (strcmp(raw->regions[i], raw->regions[k]) == 0) {
                document_complain(document, key, "\"%.80s\" is there twice; remove one of them",
                                  raw->regions[i]);
            }
        }
    }
    config->region_count = raw->regions_count;
}

static void check_region(struct document *document, const struct deploy_config *config,
                         unsigned index)
{
    const char *region = config->hosts[index].region;
    char key[KEY_ROOM];

    for (unsigned i = 0; i < config->region_count; i++) {
        if (strcmp(config->regions[i], region) == 0) {
            return;
        }
    }
    if (region[0] != '\0' && config->region_count > 0) {
        document_complain(
            document, key_of(key, "hosts", index, "region"),
            "\"%s\" is not among the regions; correct it, or add it to regions:", region);
    }
}

/* Compare the host at @index with all earlier hosts. */
static void check_unique(struct document *document, const struct deploy_config *config,
                         unsigned index)
{
    const struct deploy_host *host = &config->hosts[index];
    char key[KEY_ROOM];

    for (unsigned i = 0; i < index; i++) {
        if (strcasecmp(config->hosts[i].name, host->name) == 0 && host->name[0] != '\0') {
            document_complain(document, key_of(key, "hosts", index, "name"),
                              "\"%s\" is the name of two hosts; give each its own", host->name);
        }
        if (strcasecmp(config->hosts[i].address, host->address) == 0 && host->address[0] != '\0') {
            document_complain(document, key_of(key, "hosts", index, "address"),
                              "%s is also the address of %s; each node needs a machine of its own",
                              host->address, config->hosts[i].name);
        }
    }
}

static void read_host_address(struct document *document, const char *key, const char *text,
                              bool any, char ret_host[CONFIG_HOST_LENGTH_MAX + 1])
{
    if (text == NULL) {
        return;
    }
    if (!config_host_valid(text)) {
        document_complain(document, key,
                          "\"%.80s\" is not an address; write one without a port, such as "
                          "10.0.0.1, 2001:db8::1 or hsm-a.example",
                          text);
    } else if (!any && config_host_is_any(text)) {
        document_complain(document, key,
                          "nobody can connect to %s; write the address at which others reach this "
                          "host, and put this address under listen:",
                          text);
    } else {
        (void)snprintf(ret_host, CONFIG_HOST_LENGTH_MAX + 1, "%s", text);
    }
}

static QH_RESULT read_host(struct document *document, const struct raw_host *raw, unsigned index,
                           const char *folder, const struct deploy_ssh *shared,
                           struct deploy_host *host)
{
    unsigned role = 0;
    char key[KEY_ROOM];
    enum qh_err err;

    value_name(document, key_of(key, "hosts", index, "name"), raw->name, NODE_NAME_LENGTH_MAX,
               host->name);
    value_name(document, key_of(key, "hosts", index, "region"), raw->region, REGION_NAME_LENGTH_MAX,
               host->region);
    value_choice(document, key_of(key, "hosts", index, "role"), raw->role, node_kind_names, &role);
    host->kind = (enum node_kind)role;
    read_host_address(document, key_of(key, "hosts", index, "address"), raw->address, false,
                      host->address);
    (void)snprintf(host->listen, sizeof(host->listen), "%s", host->address);
    read_host_address(document, key_of(key, "hosts", index, "listen"), raw->listen, true,
                      host->listen);
    host->ssh = *shared;
    (void)snprintf(host->ssh.host, sizeof(host->ssh.host), "%s", host->address);
    host->ssh.config = NULL;
    err = copy_text(shared->identity, &host->ssh.identity);
    if (err == QH_OK) {
        err = copy_text(shared->config, &host->ssh.config);
    }
    if (err == QH_OK) {
        err = read_ssh(document, key_of(key, "hosts", index, "ssh"), raw->ssh, folder, &host->ssh);
    }
    return err;
}

/* Refuse a layout that is never useful. deploy_config_survives() describes which losses the other
 * layouts tolerate. */
static void check_layout(struct document *document, const struct deploy_config *config)
{
    unsigned witnesses = 0;

    for (unsigned i = 0; i < config->host_count; i++) {
        witnesses += !node_kind_has_master_key(config->hosts[i].kind);
    }
    if (witnesses == config->host_count) {
        document_complain(
            document, "hosts",
            "are witnesses only, which have no keys; write role: hsm for at least one");
    } else if (config->host_count == 2 && witnesses == 1) {
        document_complain(
            document, "hosts",
            "are one hsm and a witness, and the loss of either stops all changes; add "
            "a second host of role hsm, or remove the witness");
    } else if (witnesses > 0 && 2 * witnesses >= config->host_count) {
        document_complain(document, "hosts",
                          "are a majority of witnesses, which have no keys; one witness is enough");
    }
}

static QH_RESULT read_hosts(struct document *document, const struct raw_deploy *raw,
                            const char *folder, struct deploy_config *config)
{
    struct deploy_ssh shared = {.port = 0};
    enum qh_err err = QH_OK;

    if (raw->hosts_count == 0 || raw->hosts_count > NODES_MAX) {
        document_complain(document, "hosts", "has %u entries; write 1 to %u", raw->hosts_count,
                          NODES_MAX);
        return QH_OK;
    }
    err = read_ssh(document, "ssh", raw->ssh, folder, &shared);
    for (unsigned i = 0; err == QH_OK && i < raw->hosts_count; i++) {
        config->host_count = i + 1;
        err = read_host(document, &raw->hosts[i], i, folder, &shared, &config->hosts[i]);
        if (err == QH_OK) {
            check_region(document, config, i);
            check_unique(document, config, i);
        }
    }
    free(shared.identity);
    free(shared.config);
    if (err == QH_OK) {
        check_layout(document, config);
    }
    return err;
}

/* ---- partitions and clients ---- */

static void read_partition_name(struct document *document, const char *key, const char *text,
                                char ret_name[PARTITION_NAME_LENGTH_MAX + 1])
{
    size_t length = strlen(text);

    if (length == 0 || length > PARTITION_NAME_LENGTH_MAX || text[0] == ' ' ||
        text[length - 1] == ' ' || !utf8_is_text(text, length)) {
        document_complain(
            document, key,
            "\"%.80s\" is not a partition's name; write 1 to %u bytes without a blank "
            "at either end",
            text, PARTITION_NAME_LENGTH_MAX);
        return;
    }
    memcpy(ret_name, text, length + 1);
}

static void read_staleness(struct document *document, const char *key, const char *text,
                           uint32_t *ret_seconds)
{
    uint32_t seconds = 0;

    if (text == NULL || strcmp(text, "none") == 0) {
        return;
    }
    if (!duration_parse(text, &seconds) || seconds < STALENESS_MIN_S || seconds > STALENESS_MAX_S) {
        document_complain(document, key,
                          "\"%.80s\" is not a limit; write none, or 10 seconds to 365 days as in "
                          "30s, 10m, 12h or 7d",
                          text);
        return;
    }
    *ret_seconds = seconds;
}

static void read_partitions(struct document *document, const struct raw_deploy *raw,
                            struct deploy_config *config)
{
    static const char *const exports[] = {"wrapped", "never", "clear", NULL};
    char key[KEY_ROOM];

    if (raw->partitions_count > PARTITIONS_MAX) {
        document_complain(document, "partitions", "has %u entries; write at most %u",
                          raw->partitions_count, PARTITIONS_MAX);
        return;
    }
    for (unsigned i = 0; i < raw->partitions_count; i++) {
        const struct raw_partition *from = &raw->partitions[i];
        struct deploy_partition *partition = &config->partitions[i];
        unsigned export = DEPLOY_EXPORT_WRAPPED;

        read_partition_name(document, key_of(key, "partitions", i, "name"), from->name,
                            partition->name);
        for (unsigned k = 0; k < i; k++) {
            if (strcmp(from->name, raw->partitions[k].name) == 0) {
                document_complain(document, key,
                                  "\"%.80s\" is the name of two partitions; give each its own",
                                  from->name);
            }
        }
        value_choice(document, key_of(key, "partitions", i, "export"), from->export, exports,
                     &export);
        partition->export = (enum deploy_export) export;
        read_staleness(document, key_of(key, "partitions", i, "max_staleness"), from->max_staleness,
                       &partition->max_staleness_s);
        value_bool(document, key_of(key, "partitions", i, "claimable"), from->claimable,
                   &partition->claimable);
    }
    config->partition_count = raw->partitions_count;
}

/* Refuse a partition that the file does not describe. It could exist, but a typing error is more
 * likely. */
static void read_uses(struct document *document, const struct raw_enrolled *raw, unsigned index,
                      const struct deploy_config *config, struct deploy_client *client)
{
    char key[KEY_ROOM];

    if (raw->partitions != NULL && raw->partitions_count == 0) {
        document_complain(document, key_of(key, "clients", index, "partitions"),
                          "is empty; name partitions, or leave it out to allow all");
    }
    for (unsigned i = 0; i < raw->partitions_count; i++) {
        unsigned found = 0;

        while (found < config->partition_count &&
               strcmp(config->partitions[found].name, raw->partitions[i]) != 0) {
            found++;
        }
        if (found == config->partition_count || client->partition_count == PARTITIONS_MAX) {
            document_complain(document, key_of(key, "clients", index, "partitions"),
                              "\"%.80s\" is not among the partitions; correct it, or add it to "
                              "partitions:",
                              raw->partitions[i]);
            return;
        }
        client->partitions[client->partition_count++] = found;
    }
}

static void read_clients(struct document *document, const struct raw_deploy *raw,
                         struct deploy_config *config)
{
    char key[KEY_ROOM];

    if (raw->clients_count > DEPLOY_CLIENTS_MAX) {
        document_complain(
            document, "clients",
            "has %u entries; write at most %u, and enroll others with `quadhsm client "
            "enroll`",
            raw->clients_count, DEPLOY_CLIENTS_MAX);
        return;
    }
    for (unsigned i = 0; i < raw->clients_count; i++) {
        const struct raw_enrolled *from = &raw->clients[i];
        struct deploy_client *client = &config->clients[i];
        bool twice = strcmp(from->name, config->admin) == 0;

        value_client_name(document, key_of(key, "clients", i, "name"), from->name, client->name);
        for (unsigned k = 0; k < i; k++) {
            twice = twice || strcmp(from->name, raw->clients[k].name) == 0;
        }
        if (twice) {
            document_complain(
                document, key,
                "\"%.80s\" is the name of two clients, admin: included; give each its "
                "own",
                from->name);
        }
        value_bool(document, key_of(key, "clients", i, "admin"), from->admin, &client->admin);
        read_uses(document, from, i, config, client);
    }
    config->client_count = raw->clients_count;
}

/* ---- the file ---- */

static QH_RESULT read_general(struct document *document, const struct raw_deploy *raw,
                              const char *folder, struct deploy_config *config)
{
    static const char *const timings[] = {"region", "cross-region", NULL};
    unsigned timing = raw->regions_count > 1 ? 1 : 0;
    enum qh_err err;

    value_name(document, "cluster", raw->cluster, sizeof(config->cluster) - 1, config->cluster);
    (void)snprintf(config->admin, sizeof(config->admin), "admin");
    value_client_name(document, "admin", raw->admin, config->admin);
    value_choice(document, "timing", raw->timing, timings, &timing);
    config->cross_region = timing == 1;
    config->client_port = CLIENT_PORT;
    config->peer_port = PEER_PORT;
    value_number(document, "client_port", raw->client_port, 1, UINT16_MAX, &config->client_port);
    value_number(document, "peer_port", raw->peer_port, 1, UINT16_MAX, &config->peer_port);
    if (config->client_port == config->peer_port) {
        document_complain(document, raw->peer_port != NULL ? "peer_port" : "client_port",
                          "is the same as the other port; clients and peers need a port each, such "
                          "as %u and %u",
                          CLIENT_PORT, PEER_PORT);
    }
    err = read_path(document, "packages", raw->packages, folder, &config->packages);
    if (err == QH_OK && config->cluster[0] != '\0') {
        err = read_path(document, "output", raw->output != NULL ? raw->output : config->cluster,
                        folder, &config->output);
    }
    return err;
}

static QH_RESULT read_all(struct document *document, const struct raw_deploy *raw,
                          const char *folder, struct deploy_config *config)
{
    enum qh_err err = read_general(document, raw, folder, config);

    if (err == QH_OK) {
        read_regions(document, raw, config);
        err = read_hosts(document, raw, folder, config);
    }
    if (err != QH_OK) {
        return err;
    }
    read_partitions(document, raw, config);
    if (document->problems.count == 0) {
        read_clients(document, raw, config);
    }
    return document->problems.count == 0 ? QH_OK : QH_ECONFIG;
}

QH_RESULT deploy_config_parse(const char *path, struct bytes text,
                              struct deploy_config **ret_config, char **ret_error)
{
    struct deploy_config *config = calloc(1, sizeof(*config));
    char *folder = value_folder(path);
    struct document document;
    void *raw = NULL;
    enum qh_err err = QH_ENOMEM;

    document_init(&document, path, text, examples);
    if (config == NULL || folder == NULL) {
        goto out;
    }
    err = document_load(&document, &deploy_schema, &raw);
    if (err == QH_OK) {
        err = read_all(&document, raw, folder, config);
    }
    if (err == QH_OK) {
        *ret_config = config;
        config = NULL;
    }
out:
    if (err == QH_ENOMEM) {
        problems_add(&document.problems, 0, NULL, "cannot be read: %s", err_message(err));
    }
    *ret_error = err != QH_OK ? problems_take(&document.problems) : NULL;
    document_free_loaded(&deploy_schema, raw);
    document_free(&document);
    free(folder);
    deploy_config_free(config);
    return err;
}

QH_RESULT deploy_config_load(const char *path, struct deploy_config **ret_config, char **ret_error)
{
    struct problems problems;
    struct value_file file;
    enum qh_err err;

    problems_init(&problems, path);
    err = value_read_file(path, &problems, &file);
    if (err != QH_OK) {
        *ret_error = problems_take(&problems);
        return err;
    }
    err = deploy_config_parse(path,
                              (struct bytes){.base = (const uint8_t *)file.base, .size = file.size},
                              ret_config, ret_error);
    free(file.base);
    return err;
}

void deploy_config_free(struct deploy_config *config)
{
    if (config == NULL) {
        return;
    }
    for (unsigned i = 0; i < config->host_count; i++) {
        free(config->hosts[i].ssh.identity);
        free(config->hosts[i].ssh.config);
    }
    free(config->output);
    free(config->packages);
    free(config);
}
