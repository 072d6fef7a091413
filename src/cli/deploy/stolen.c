/* Leaves stolen machines out of a cluster's description. See stolen.h. */
#include "cli/deploy/stolen.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>

#include "base/host.h"
#include "base/os/file.h"
#include "base/os/folder.h"
#include "base/os/staged.h"
#include "base/text.h"
#include "config/client_config.h"

#define FILE_NAME "stolen-hosts"

static bool is_listed(const json_t *stolen, const char *name, bool gateway)
{
    for (size_t i = 0; i < json_array_size(stolen); i++) {
        const json_t *entry = json_array_get(stolen, i);

        if (strcmp(cli_json_field_text(entry, "name"), name) == 0 &&
            json_is_true(json_object_get(entry, "gateway")) == gateway) {
            return true;
        }
    }
    return false;
}

/* Each row moves behind the end of its list, where deploy_config_free() still finds it. Returns
 * their number. */
static unsigned leave_out(struct deploy_config *config, const json_t *stolen)
{
    unsigned before = config->host_count + config->gateway_count;

    for (unsigned i = config->host_count; i-- > 0;) {
        struct deploy_host row = config->hosts[i];

        if (is_listed(stolen, row.name, false)) {
            config->host_count--;
            memmove(&config->hosts[i], &config->hosts[i + 1],
                    (config->host_count - i) * sizeof row);
            config->hosts[config->host_count] = row;
        }
    }
    for (unsigned i = config->gateway_count; i-- > 0;) {
        struct deploy_gateway row = config->gateways[i];

        if (is_listed(stolen, row.host.name, true)) {
            config->gateway_count--;
            memmove(&config->gateways[i], &config->gateways[i + 1],
                    (config->gateway_count - i) * sizeof row);
            config->gateways[config->gateway_count] = row;
        }
    }
    return before - config->host_count - config->gateway_count;
}

static bool avoid(const char *word)
{
    const char *before = getenv(CLIENT_CONFIG_AVOID);
    char *after;
    bool done;

    if (asprintf(&after, "%s,%s", before != NULL ? before : "", word) < 0) {
        return false;
    }
    done = setenv(CLIENT_CONFIG_AVOID, after, 1) == 0;
    free(after);
    return done;
}

/* The owner may have given the address to a new machine. */
static bool avoid_node(const struct deploy_config *config, const json_t *entry)
{
    const char *address = cli_json_field_text(entry, "address");

    for (unsigned i = 0; i < config->host_count; i++) {
        if (host_equal(config->hosts[i].address, address)) {
            return true;
        }
    }
    return avoid(cli_json_field_text(entry, "name")) && avoid(address);
}

static int keep_away(struct cli *cli, const struct deploy_config *config, const json_t *stolen)
{
    for (size_t i = 0; i < json_array_size(stolen); i++) {
        const json_t *entry = json_array_get(stolen, i);

        if (!json_is_true(json_object_get(entry, "gateway")) && !avoid_node(config, entry)) {
            return output_fail(&cli->output, QH_ENOMEM, NULL, "starting");
        }
    }
    if (deploy_config_count(config, NODE_KIND_HSM, NULL) == 0) {
        return output_fail(
            &cli->output, QH_EREFUSED,
            "all its hsm hosts are stolen: add new ones, with new names. If no node is left, run "
            "`quadhsm backup reseal`, and then `quadhsm deploy restore`",
            "reading the cluster's description");
    }
    return EXIT_DONE;
}

int deploy_stolen_load(struct cli *cli, struct deploy_config *config, json_t **ret_stolen)
{
    char path[PATH_MAX];

    (void)snprintf(path, sizeof path, "%s/" FILE_NAME, config->output);
    *ret_stolen = file_exists(path) ? json_load_file(path, 0, NULL) : json_array();
    if (!json_is_array(*ret_stolen)) {
        return output_fail(
            &cli->output, QH_EMALFORMED,
            "it is damaged: take the stolen hosts out of the deploy file, and delete it",
            "reading %s", path);
    }
    if (leave_out(config, *ret_stolen) > 0) {
        output_say(&cli->output,
                   "note: the hosts in %s are passed over: take them out of the deploy file, and "
                   "give their successors new names. If one is not stolen, delete its entry there, "
                   "and sign no approval of its removal",
                   path);
    }
    return keep_away(cli, config, *ret_stolen);
}

static bool add(json_t *stolen, const struct deploy_host *host, bool gateway)
{
    return json_array_append_new(stolen, json_pack("{s:s, s:s, s:b}", "name", host->name, "address",
                                                   host->address, "gateway", gateway)) == 0;
}

int deploy_stolen_add(struct cli *cli, struct deploy_config *config, const char *name,
                      json_t *stolen)
{
    const struct deploy_host *node = NULL;
    bool added;

    if (is_listed(stolen, name, false)) {
        return EXIT_DONE;
    }
    for (unsigned i = 0; i < config->host_count; i++) {
        node = strcmp(config->hosts[i].name, name) == 0 ? &config->hosts[i] : node;
    }
    if (node == NULL) {
        return output_misuse(
            &cli->output,
            "--stolen: the file has no node %s. Keep its row, which has the address to avoid. If "
            "that node has left the cluster already, use --exposed",
            name);
    }
    added = add(stolen, node, false);
    for (unsigned i = 0; added && i < config->gateway_count; i++) {
        const struct deploy_host *gateway = &config->gateways[i].host;

        if (host_equal(gateway->address, node->address) ||
            (strcmp(gateway->ssh.host, node->ssh.host) == 0 &&
             gateway->ssh.port == node->ssh.port)) {
            added = add(stolen, gateway, true);
        }
    }
    if (!added) {
        return output_fail(&cli->output, QH_ENOMEM, NULL, "starting");
    }
    (void)leave_out(config, stolen);
    return keep_away(cli, config, stolen);
}

int deploy_stolen_save(struct cli *cli, const struct deploy_config *config, const json_t *stolen)
{
    MEMORY_SCOPED char *text = json_dumps(stolen, JSON_INDENT(2));
    enum qh_err err;

    if (json_array_size(stolen) == 0) {
        return EXIT_DONE;
    }
    (void)staged_make_folders(config->output);
    err = text != NULL ? folder_replace(config->output, FILE_NAME, text_bytes(text)) : QH_ENOMEM;
    return err == QH_OK
               ? EXIT_DONE
               : output_fail(&cli->output, err, NULL, "writing %s/" FILE_NAME, config->output);
}
