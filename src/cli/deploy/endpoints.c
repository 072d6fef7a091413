/* Adds hosts to the endpoints of a client.yaml. See endpoints.h. */
#include "cli/deploy/endpoints.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/os/file.h"
#include "base/text.h"
#include "cli/access/credentials.h"
#include "cli/deploy/session.h"
#include "config/client_config.h"

#define FILE_SIZE_MAX 65536u
#define ENDPOINT_ROOM (CONFIG_HOST_LENGTH_MAX + 16u)
#define KEY "endpoints:"

struct endpoints {
    unsigned count;
    struct config_address all[CLIENT_CONFIG_ENDPOINTS_MAX];
};

static QH_RESULT read_endpoints(const char *yaml, struct endpoints *ret_endpoints)
{
    struct client_config *client = NULL;
    MEMORY_SCOPED char *error = NULL;
    enum qh_err err = client_config_parse("client.yaml", text_bytes(yaml), &client, &error);

    if (err == QH_OK) {
        ret_endpoints->count = client->endpoint_count;
        memcpy(ret_endpoints->all, client->endpoints, sizeof ret_endpoints->all);
    }
    client_config_free(client);
    return err;
}

static void add_host(const char *host, unsigned port, struct endpoints *endpoints)
{
    for (unsigned i = 0; i < endpoints->count; i++) {
        if (endpoints->all[i].port == port && strcmp(endpoints->all[i].host, host) == 0) {
            return;
        }
    }
    if (endpoints->count < CLIENT_CONFIG_ENDPOINTS_MAX) {
        config_host_copy(host, endpoints->all[endpoints->count].host);
        endpoints->all[endpoints->count++].port = (uint16_t)port;
    }
}

static void add_hosts(const struct deploy_config *config, bool voters, struct endpoints *endpoints)
{
    for (unsigned i = 0; i < config->host_count; i++) {
        const struct deploy_host *host = &config->hosts[i];

        if (node_kind_serves(host->kind) && node_kind_votes(host->kind) == voters) {
            add_host(host->address, config->client_port, endpoints);
        }
    }
}

/* Return the "[" or the first "-" of the list, or NULL. */
static const char *find_list(const char *yaml)
{
    const char *at = text_begins(text_bytes(yaml), KEY) ? yaml : strstr(yaml, "\n" KEY);

    if (at == NULL) {
        return NULL;
    }
    at += strcspn(at, ":") + 1;
    for (at += strspn(at, " \t\r\n"); *at == '#'; at += strspn(at, " \t\r\n")) {
        at += strcspn(at, "\n");
    }
    return *at == '[' || *at == '-' ? at : NULL;
}

/* Returns NULL if memory is short. Owns: free(). */
static char *insert(const char *yaml, const char *list, const struct config_address *added,
                    unsigned count)
{
    char endpoint[ENDPOINT_ROOM], *longer;
    int indent = 0;
    struct text text;
    size_t room;

    while (list[-indent - 1] == ' ') {
        indent++;
    }
    room = strlen(yaml) + count * (ENDPOINT_ROOM + (size_t)indent + sizeof " \"\"\n-") + 1;
    longer = malloc(room);
    if (longer == NULL) {
        return NULL;
    }
    text = text_begin(longer, room, "");
    text_put(&text, yaml, (size_t)(list + 1 - yaml));
    for (unsigned i = 0; i < count; i++) {
        credentials_endpoint(added[i].host, added[i].port, endpoint, sizeof endpoint);
        if (*list == '[') {
            text_add(&text, "\"%s\", ", endpoint);
        } else {
            text_add(&text, " \"%s\"\n%*s-", endpoint, indent, "");
        }
    }
    text_add(&text, "%s", list + 1);
    return longer;
}

QH_RESULT deploy_endpoints_add(const struct deploy_config *config, const char *yaml,
                               char **ret_yaml)
{
    struct endpoints had, wanted, has;
    const char *list = find_list(yaml);
    enum qh_err err = read_endpoints(yaml, &had);
    char *longer;

    if (err != QH_OK) {
        return err;
    }
    wanted = had;
    add_hosts(config, true, &wanted);
    add_hosts(config, false, &wanted);
    if (wanted.count == had.count) {
        *ret_yaml = NULL;
        return QH_OK;
    }
    if (list == NULL) {
        return QH_ECONFIG;
    }
    longer = insert(yaml, list, wanted.all + had.count, wanted.count - had.count);
    if (longer == NULL) {
        return QH_ENOMEM;
    }
    /* find_list() knows little of YAML, so the real parser has the last word. */
    if (read_endpoints(longer, &has) != QH_OK || has.count != wanted.count) {
        free(longer);
        return QH_ECONFIG;
    }
    *ret_yaml = longer;
    return QH_OK;
}

static QH_RESULT update_file(const struct deploy_config *config, const char *path)
{
    SCOPED(buffer_free) struct buffer file = {NULL, 0};
    MEMORY_SCOPED char *yaml = NULL;
    MEMORY_SCOPED char *longer = NULL;
    enum qh_err err = file_read(path, FILE_SIZE_MAX, &file);

    if (err != QH_OK) {
        return err;
    }
    yaml = strndup(file.base != NULL ? (const char *)file.base : "", file.size);
    if (yaml == NULL) {
        return QH_ENOMEM;
    }
    err = deploy_endpoints_add(config, yaml, &longer);
    if (err != QH_OK || longer == NULL) {
        return err;
    }
    return file_rewrite(path, text_bytes(longer));
}

int deploy_endpoints_update_file(const struct deploy *deploy, const char *client_yaml)
{
    enum qh_err err = update_file(deploy->config, client_yaml);

    if (err != QH_OK) {
        return output_fail(&deploy->cli->output, err,
                           "list the data nodes of the deploy file there under endpoints:",
                           "adding the hosts to %s", client_yaml);
    }
    return EXIT_DONE;
}

int deploy_endpoints_update(const struct deploy *deploy, bool all)
{
    const struct deploy_config *config = deploy->config;
    int status = file_exists(deploy->client) ? deploy_endpoints_update_file(deploy, deploy->client)
                                             : EXIT_DONE;

    for (unsigned i = 0; status == EXIT_DONE && all && i < config->client_count; i++) {
        char path[PATH_MAX];

        (void)snprintf(path, sizeof path, "%s/%s/client.yaml", config->output,
                       config->clients[i].name);
        status = access(path, W_OK) == 0 ? deploy_endpoints_update_file(deploy, path) : EXIT_DONE;
    }
    return status;
}
