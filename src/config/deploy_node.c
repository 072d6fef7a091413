/* Derives the hosts' configurations from a described cluster, and the losses that it tolerates. See
 * deploy_config.h. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "config/deploy_config.h"

#define ADDRESS_ROOM (CONFIG_HOST_LENGTH_MAX + 16u)

/* Format HOST:PORT, with brackets around an IPv6 address. */
static void write_address(const char *host, unsigned port, char ret_text[ADDRESS_ROOM])
{
    (void)snprintf(ret_text, ADDRESS_ROOM, strchr(host, ':') != NULL ? "[%s]:%u" : "%s:%u", host,
                   port);
}

static void write_port(FILE *file, const char *section, const struct deploy_host *host,
                       unsigned port)
{
    char listen[ADDRESS_ROOM], advertise[ADDRESS_ROOM];

    write_address(host->listen, port, listen);
    write_address(host->address, port, advertise);
    (void)fprintf(file, "\n%s:\n  listen: \"%s\"\n", section, listen);
    if (strcmp(listen, advertise) != 0) {
        (void)fprintf(file, "  advertise: \"%s\"\n", advertise);
    }
}

/* Close a @file from open_memstream(), which has written to *@text. */
static QH_RESULT end_text(FILE *file, char **text, char **ret_text)
{
    bool written = ferror(file) == 0;

    if (fclose(file) != 0 || !written) {
        free(*text);
        return QH_ENOMEM;
    }
    *ret_text = *text;
    return QH_OK;
}

/* @text has no control characters. */
static void write_quoted(FILE *file, const char *key, const char *text)
{
    (void)fprintf(file, "  %s: '", key);
    for (; *text != '\0'; text++) {
        (void)fprintf(file, *text == '\'' ? "'%c" : "%c", *text);
    }
    (void)fputs("'\n", file);
}

static void write_metrics(FILE *file, const struct deploy_host *host)
{
    const struct config_address *const addresses[] = {&host->metrics_listen, &host->metrics_local};
    const char *head = "metrics:\n";
    char text[ADDRESS_ROOM];

    for (unsigned i = 0; i < 2; i++) {
        if (addresses[i]->port != 0) {
            write_address(addresses[i]->host, addresses[i]->port, text);
            (void)fprintf(file, "%s  %s: \"%s\"\n", head, i == 0 ? "listen" : "local", text);
            head = "";
        }
    }
    if (host->has_hardware) {
        (void)fprintf(file, "%s  hardware: %s\n", head, host->metrics_hardware ? "true" : "false");
    }
}

QH_RESULT deploy_config_node(const struct deploy_config *config, const struct deploy_host *host,
                             const struct deploy_unlock *unlock, char **ret_text)
{
    char *text = NULL;
    size_t size = 0;
    FILE *file = open_memstream(&text, &size);

    if (file == NULL) {
        return QH_ENOMEM;
    }
    (void)fprintf(file,
                  DEPLOY_NODE_MARK "\n# quadhsm.yaml(5) explains the keys.\n"
                                   "node: \"%s\"\nregion: \"%s\"\nrole: %s\n"
                                   "data: /var/lib/quadhsm\ncontrol: /run/quadhsm/control.sock\n"
                                   "timing: %s\n",
                  host->name, host->region, node_kind_name(host->kind),
                  config->cross_region ? "cross-region" : "region");
    if (node_kind_serves(host->kind)) {
        write_port(file, "client", host, config->client_port);
    }
    write_port(file, "peer", host, config->peer_port);
    if (node_kind_has_master_key(host->kind) && unlock->method == CONFIG_UNLOCK_MEMBER) {
        (void)fputs("\nunlock:\n  method: member\n", file);
    } else if (node_kind_has_master_key(host->kind)) {
        (void)fprintf(file, "\nunlock:\n  method: file\n  file: %s\n", unlock->file);
    }
    write_metrics(file, host);
    return end_text(file, &text, ret_text);
}

static void write_clients(FILE *file, const struct gateway_config_port *port)
{
    if (port->client_authority != NULL) {
        (void)fputs("  client_authority: " DEPLOY_GATEWAY_HOME "/" DEPLOY_GATEWAY_CLIENTS_STEM
                    ".crt\n  client_names:\n",
                    file);
    }
    for (unsigned i = 0; i < port->client_name_count; i++) {
        (void)fprintf(file, "    - '%s'\n", port->client_names[i]);
    }
}

static void write_transit(FILE *file, const struct deploy_gateway *gateway)
{
    (void)fputs(gateway->allow_deletion ? "  allow_deletion: true\n" : "", file);
    for (unsigned i = 0; i < gateway->mount_count; i++) {
        (void)fprintf(file, "%s    - '%s'\n", i == 0 ? "  mounts:\n" : "", gateway->mounts[i]);
    }
}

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

QH_RESULT deploy_config_gateway(const struct deploy_gateway *gateway, char **ret_text)
{
    const struct gateway_config_kubernetes *kubernetes = &gateway->kubernetes;
    struct deploy_config_port port;
    char *text = NULL, listen[ADDRESS_ROOM];
    size_t size = 0;
    FILE *file = open_memstream(&text, &size);

    if (file == NULL) {
        return QH_ENOMEM;
    }
    (void)fputs(DEPLOY_NODE_MARK "\n# quadhsm-gateway(8) explains the keys.\n"
                                 "client: " DEPLOY_GATEWAY_HOME "/client.yaml\n",
                file);
    for (unsigned i = 0; deploy_config_port(gateway, i, &port); i++) {
        if (port.config->listen.port != 0) {
            write_address(port.config->listen.host, port.config->listen.port, listen);
            (void)fprintf(file,
                          "%s:\n  listen: \"%s\"\n  certificate: %s/%s.crt\n  key: %s/%s.key\n",
                          port.section, listen, DEPLOY_GATEWAY_HOME, port.stem, DEPLOY_GATEWAY_HOME,
                          port.stem);
            write_clients(file, port.config);
            (void)fputs(port.config->legacy_ciphers ? "  legacy_ciphers: true\n" : "", file);
            if (port.config == &gateway->transit) {
                write_transit(file, gateway);
            }
        }
    }
    if (kubernetes->socket != NULL) {
        (void)fprintf(file, "kubernetes:\n  allow_group: %s\n",
                      kubernetes->allow_group ? "true" : "false");
        write_quoted(file, "socket", kubernetes->socket);
        write_quoted(file, "partition", kubernetes->partition);
        write_quoted(file, "user", kubernetes->user);
        write_quoted(file, "key", kubernetes->key);
    }
    write_metrics(file, &gateway->host);
    return end_text(file, &text, ret_text);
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
