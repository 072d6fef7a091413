/* Derives the hosts' configurations from a described cluster, and the losses that it tolerates. See
 * deploy_config.h. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/scoped.h"
#include "config/compose.h"
#include "config/deploy_config_private.h"

#define ADDRESS_ROOM (CONFIG_HOST_LENGTH_MAX + 16u)

static void set_in(struct compose *compose, const char *section, const char *key, const char *text)
{
    char path[DOCUMENT_PATH_ROOM];

    (void)snprintf(path, sizeof path, "%s.%s", section, key);
    compose_set(compose, path, text);
}

/* Set HOST:PORT, with brackets around an IPv6 address, unless @port is 0. */
static void set_address(struct compose *compose, const char *section, const char *key,
                        const char *host, unsigned port)
{
    char text[ADDRESS_ROOM];

    if (port != 0) {
        (void)snprintf(text, sizeof text, strchr(host, ':') != NULL ? "[%s]:%u" : "%s:%u", host,
                       port);
        set_in(compose, section, key, text);
    }
}

static void set_metrics(struct compose *compose, const struct deploy_host *host)
{
    set_address(compose, "metrics", "listen", host->metrics_listen.host, host->metrics_listen.port);
    set_address(compose, "metrics", "local", host->metrics_local.host, host->metrics_local.port);
    if (host->has_hardware) {
        compose_set(compose, "metrics.hardware", host->metrics_hardware ? "true" : "false");
    }
}

/* ---- nodes ---- */

/* The keys of node.yaml that settings: must not have, each with what to do instead. */
static const struct {
    const char *path, *advice;
} own_keys[] = {
    {"node", "write name: for the host"},
    {"region", "write region: for the host"},
    {"role", "write role: for the host"},
    {"data", "mount the disk at /var/lib/quadhsm"},
    {"state", "remove it, because the service can write its keys only below /etc/quadhsm"},
    {"control", "remove it, because the package expects the socket in /run/quadhsm"},
    {"timing", "write timing: at the top of the file"},
    {"client", "write client_port:, or address: and listen: for the host"},
    {"peer.listen", "write peer_port:, or listen: for the host"},
    {"peer.advertise", "write peer_port:, or address: for the host"},
    {"unlock", "write unlock: beside settings:"},
    {"metrics.listen", "write metrics_port:, or metrics: for the host"},
    {"metrics.local", "write metrics_port:, or metrics: for the host"},
    {"join", "remove it, because deploy joins the nodes"},
    {"found", "remove it, because deploy makes the cluster"},
};

void deploy_node_check_settings(const struct config_value *section)
{
    for (size_t i = 0; i < sizeof own_keys / sizeof own_keys[0]; i++) {
        if (config_has(section, own_keys[i].path)) {
            config_complain(section, own_keys[i].path, "is set by deploy; %s", own_keys[i].advice);
        }
    }
}

static void set_port(struct compose *compose, const char *section, const struct deploy_host *host,
                     unsigned port)
{
    set_address(compose, section, "listen", host->listen, port);
    if (strcmp(host->listen, host->address) != 0) {
        set_address(compose, section, "advertise", host->address, port);
    }
}

static struct compose compose_node(const struct deploy_config *config,
                                   const struct deploy_host *host,
                                   const struct deploy_unlock *unlock)
{
    struct compose compose = compose_begin(&node_config_root);

    compose_set(&compose, "node", host->name);
    compose_set(&compose, "region", host->region);
    compose_set(&compose, "role", node_kind_name(host->kind));
    compose_set(&compose, "data", "/var/lib/quadhsm");
    compose_set(&compose, "control", "/run/quadhsm/control.sock");
    compose_set(&compose, "timing", config->cross_region ? "cross-region" : "region");
    if (node_kind_serves(host->kind)) {
        set_port(&compose, "client", host, config->client_port);
    }
    set_port(&compose, "peer", host, config->peer_port);
    if (node_kind_has_master_key(host->kind) && unlock->method == CONFIG_UNLOCK_MEMBER) {
        compose_set(&compose, "unlock.method", "member");
    } else if (node_kind_has_master_key(host->kind)) {
        compose_set(&compose, "unlock.method", "file");
        compose_set(&compose, "unlock.file", unlock->file);
    }
    compose_merge(&compose, host->shared, NULL);
    set_metrics(&compose, host);
    compose_merge(&compose, host->settings, NULL);
    return compose;
}

QH_RESULT deploy_config_node(const struct deploy_config *config, const struct deploy_host *host,
                             const struct deploy_unlock *unlock, char **ret_text)
{
    SCOPED(compose_close) struct compose compose = compose_node(config, host, unlock);

    return compose_write(&compose, DEPLOY_NODE_MARK "\n# quadhsm.yaml(5) explains the keys.\n",
                         ret_text);
}

/* ---- gateways ---- */

bool deploy_config_port(const struct deploy_gateway *gateway, unsigned index,
                        struct deploy_config_port *ret_port)
{
    const struct deploy_config_port ports[] = {
        {"transit", "tls", &gateway->transit},
        {"kmip", "kmip", &gateway->kmip},
        {"xks", "xks", &gateway->xks},
        {"azure", "azure", &gateway->azure},
    };

    if (index >= sizeof ports / sizeof *ports) {
        return false;
    }
    *ret_port = ports[index];
    return true;
}

/* Name the host's copy of the file @local, unless that is NULL. */
static void set_copy(struct compose *compose, const char *section, const char *key,
                     const char *local, const char *stem)
{
    char path[DEPLOY_PATH_LENGTH_MAX + 1];

    if (local != NULL) {
        (void)snprintf(path, sizeof path, DEPLOY_GATEWAY_HOME "/%s.%s", stem,
                       strcmp(key, "key") == 0 ? "key" : "crt");
        set_in(compose, section, key, path);
    }
}

static struct compose compose_gateway(const struct deploy_gateway *gateway)
{
    static const struct config_key own = {.keys = deploy_clients_gateway_keys};
    struct compose compose = compose_begin(&gateway_config_root);
    struct deploy_config_port port;

    compose_set(&compose, "client", DEPLOY_GATEWAY_HOME "/client.yaml");
    compose_merge(&compose, gateway->host.settings, &own);
    for (unsigned i = 0; deploy_config_port(gateway, i, &port); i++) {
        const struct gateway_config_port *given = port.config;

        set_address(&compose, port.section, "listen", given->listen.host, given->listen.port);
        set_copy(&compose, port.section, "certificate", given->certificate, port.stem);
        set_copy(&compose, port.section, "key", given->key, port.stem);
        set_copy(&compose, port.section, "client_authority", given->client_authority,
                 DEPLOY_GATEWAY_CLIENTS_STEM);
    }
    set_metrics(&compose, &gateway->host);
    return compose;
}

QH_RESULT deploy_config_gateway(const struct deploy_gateway *gateway, char **ret_text)
{
    SCOPED(compose_close) struct compose compose = compose_gateway(gateway);

    return compose_write(&compose, DEPLOY_NODE_MARK "\n# quadhsm-gateway(8) explains the keys.\n",
                         ret_text);
}

/* ---- both ---- */

static void check_node(const struct deploy_config *config, const struct deploy_host *host,
                       struct config_file *file)
{
    SCOPED(compose_close) struct compose compose = compose_node(config, host, &host->unlock);
    const struct document_entry *origin = host->settings != NULL ? host->settings : host->shared;

    if (origin != NULL) {
        file->config = calloc(1, sizeof(struct node_config));
        compose_read(&compose, origin, file);
        node_config_free(file->config);
    }
}

static void check_gateway(const struct deploy_gateway *gateway, struct config_file *file)
{
    SCOPED(compose_close) struct compose compose = compose_gateway(gateway);

    file->config = calloc(1, sizeof(struct gateway_config));
    compose_read(&compose, gateway->host.settings, file);
    gateway_config_free(file->config);
}

void deploy_node_check_all(struct config_file *file)
{
    struct deploy_config *config = file->config;

    for (unsigned i = 0; i < config->host_count && file->problems.count == 0; i++) {
        check_node(config, &config->hosts[i], file);
    }
    for (unsigned i = 0; i < config->gateway_count && file->problems.count == 0; i++) {
        check_gateway(&config->gateways[i], file);
    }
    file->config = config;
}

const struct config_key *deploy_config_keys(const struct deploy_host *host)
{
    return host->is_gateway ? &gateway_config_root : &node_config_root;
}

const struct document_entry *deploy_config_setting(const struct deploy_host *host, const char *path)
{
    const struct document_entry *own = document_find_path(host->settings, path);
    char section[DOCUMENT_KEY_LENGTH_MAX + 1];

    if (own != NULL) {
        return own;
    }
    /* The host may have removed the whole section. */
    (void)snprintf(section, sizeof section, "%.*s", (int)strcspn(path, "."), path);
    own = document_find(host->settings, section);
    return own == NULL || own->kind == DOCUMENT_SECTION ? document_find_path(host->shared, path)
                                                        : NULL;
}

/* ---- what can be lost ---- */

enum outcome { ALL_WORKS, CHANGES_WAIT, NOTHING_WORKS };

/* Return the outcome of losing the host @lost or, if @lost is host_count, all of @region. */
static enum outcome without(const struct deploy_config *config, unsigned lost, const char *region)
{
    unsigned all_voters = 0;
    unsigned voters = 0;
    unsigned with_keys = 0;

    for (unsigned i = 0; i < config->host_count; i++) {
        all_voters += node_kind_votes(config->hosts[i].kind);
        if (i != lost && (region == NULL || strcmp(config->hosts[i].region, region) != 0)) {
            voters += node_kind_votes(config->hosts[i].kind);
            with_keys += node_kind_has_master_key(config->hosts[i].kind);
        }
    }
    if (with_keys == 0) {
        return NOTHING_WORKS;
    }
    return 2 * voters > all_voters ? ALL_WORKS : CHANGES_WAIT;
}

static const char *const outcome_texts[] = {
    [ALL_WORKS] = "everything works",
    [CHANGES_WAIT] = "keys can be used, changes wait",
    [NOTHING_WORKS] = "no key can be used",
};

static enum outcome worse(enum outcome a, enum outcome b)
{
    return a > b ? a : b;
}

/* Say how changes can outlast the loss of a host or, if there are several, of a region. */
static const char *advice(const struct deploy_config *config)
{
    bool regions = config->region_count > 1;

    if (deploy_config_count(config, NODE_KIND_REPLICA, NULL) > 0) {
        return regions ? ". Replicas do not vote. Changes go on if each region has fewer than half "
                         "of the voters"
                       : ". Replicas do not vote. Three voters let changes go on";
    }
    if (deploy_config_count(config, NODE_KIND_WITNESS, NULL) > 0) {
        return "";
    }
    return regions ? ". A witness in a third place lets changes go on"
                   : ". A witness lets changes go on";
}

void deploy_config_survives(const struct deploy_config *config, char ret_text[DEPLOY_SURVIVES_ROOM])
{
    enum outcome host = ALL_WORKS;
    enum outcome region = ALL_WORKS;

    for (unsigned i = 0; i < config->host_count; i++) {
        host = worse(host, without(config, i, NULL));
        region = worse(region, without(config, config->host_count, config->hosts[i].region));
    }
    if (config->region_count > 1) {
        (void)snprintf(ret_text, DEPLOY_SURVIVES_ROOM,
                       "with one host lost: %s; with one region lost: %s%s", outcome_texts[host],
                       outcome_texts[region], region == CHANGES_WAIT ? advice(config) : "");
        return;
    }
    (void)snprintf(ret_text, DEPLOY_SURVIVES_ROOM, "with one host lost: %s%s", outcome_texts[host],
                   host == CHANGES_WAIT ? advice(config) : "");
}
