/* Keeps all commands away from stolen machines.
 *
 * The cluster, its backups, each sound host and the file stolen-hosts in the output folder have the
 * list. A run obeys them all. It takes the stolen rows out of the deploy file, so that no later
 * code can reach them with ssh, and its client avoids them (client/cluster/avoid.h). A broken host
 * can accuse a sound one, so the claim of a host is passed on only if the other hosts share it. */
#include "cli/cluster/stolen.h"

#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/host.h"
#include "base/number.h"
#include "base/os/file.h"
#include "base/os/folder.h"
#include "base/os/staged.h"
#include "cli/deploy/session.h"
#include "config/client_config.h"

#define FILE_NAME "stolen-hosts"

/* ---- the rows of the files ---- */

static bool read_row(const json_t *row, struct stolen_host *ret_host)
{
    const char *address = cli_json_field_text(row, "address");

    *ret_host = (struct stolen_host){.gateway = json_is_true(json_object_get(row, "gateway")),
                                     .since_unix_s = (uint64_t)cli_json_field(row, "since_unix_s")};
    return text_append(ret_host->name, sizeof ret_host->name, "%s",
                       cli_json_field_text(row, "name")) &&
           ret_host->name[0] != '\0' && ret_host->since_unix_s <= INT64_MAX &&
           (address[0] == '\0' || stolen_add_address(ret_host, address, 0) == QH_OK);
}

bool deploy_stolen_read(const json_t *rows, struct stolen_list *list)
{
    struct stolen_host host;
    bool sound = json_is_array(rows);

    for (size_t i = 0; i < json_array_size(rows); i++) {
        sound =
            read_row(json_array_get(rows, i), &host) && stolen_merge(list, &host) == QH_OK && sound;
    }
    return sound;
}

/* Each address has a row. Only the cluster knows the bans of single ports. */
json_t *deploy_stolen_rows(const struct stolen_list *list)
{
    json_t *rows = json_array();

    for (const struct stolen_host *host = list->hosts; host < list->hosts + list->count; host++) {
        size_t before = json_array_size(rows);

        for (unsigned i = 0; !host->forgiven && i <= host->address_count; i++) {
            if (i < host->address_count ? host->addresses[i].port == 0
                                        : json_array_size(rows) == before) {
                (void)json_array_append_new(
                    rows,
                    json_pack("{s:o, s:o, s:b, s:I}", "name", cli_json_text(host->name), "address",
                              cli_json_text(i < host->address_count ? host->addresses[i].host : ""),
                              "gateway", host->gateway, "since_unix_s",
                              (json_int_t)host->since_unix_s));
            }
        }
    }
    return rows;
}

int deploy_stolen_save(const struct deploy *deploy)
{
    const char *folder = deploy->config->output;
    MEMORY_SCOPED char *path = cli_path(folder, FILE_NAME);
    JSON_SCOPED json_t *present = path != NULL ? json_load_file(path, 0, NULL) : NULL;
    JSON_SCOPED json_t *rows = deploy_stolen_rows(&deploy->vouched);
    MEMORY_SCOPED char *text = json_dumps(rows, JSON_INDENT(2));
    enum qh_err err;

    if (present != NULL ? json_equal(present, rows) : json_array_size(rows) == 0) {
        return EXIT_DONE;
    }
    (void)staged_make_folders(folder);
    err = text != NULL ? folder_replace(folder, FILE_NAME, text_bytes(text)) : QH_ENOMEM;
    return err == QH_OK || deploy->only_looks
               ? EXIT_DONE
               : output_fail(&deploy->cli->output, err, NULL, "writing %s/" FILE_NAME, folder);
}

/* ---- learning ---- */

static bool vouch(struct deploy *deploy, const struct stolen_host *host)
{
    return stolen_merge(&deploy->vouched, host) == QH_OK &&
           stolen_merge(&deploy->world.stolen, host) == QH_OK;
}

/* Has @list this theft, or a later one of the same host? */
static bool has_theft(const struct stolen_list *list, const struct stolen_host *host)
{
    const struct stolen_host *found = stolen_named(list, host->name, host->gateway);

    return found != NULL && found->since_unix_s >= host->since_unix_s;
}

static bool lacks_any(const struct stolen_list *list, const struct stolen_list *wanted)
{
    for (const struct stolen_host *host = wanted->hosts; host < wanted->hosts + wanted->count;
         host++) {
        if (!host->forgiven && !has_theft(list, host)) {
            return true;
        }
    }
    return false;
}

bool deploy_stolen_learn(struct deploy *deploy, const struct stolen_list *list)
{
    for (unsigned i = 0; i < list->count; i++) {
        (void)vouch(deploy, &list->hosts[i]);
    }
    return lacks_any(list, &deploy->vouched);
}

static bool claims(const json_t *rows, const struct stolen_host *host)
{
    struct stolen_host row;

    for (size_t i = 0; i < json_array_size(rows); i++) {
        if (read_row(json_array_get(rows, i), &row) && strcmp(row.name, host->name) == 0 &&
            row.gateway == host->gateway && row.since_unix_s >= host->since_unix_s) {
            return true;
        }
    }
    return false;
}

/* A new machine has no opinion. The others must all agree, and the accused one has no say. */
static bool is_shared_claim(const struct deploy *deploy, const struct deploy_copy *copies,
                            const struct stolen_host *host)
{
    unsigned agreeing = 0;

    for (unsigned i = 0; i < deploy->config->host_count; i++) {
        if (claims(copies[i].stolen, host)) {
            agreeing++;
        } else if ((deploy->world.nodes[i].has_data || copies[i].job != NULL) &&
                   strcmp(deploy->config->hosts[i].name, host->name) != 0) {
            return false;
        }
    }
    return agreeing > 0;
}

bool deploy_stolen_hear(struct deploy *deploy, const struct deploy_copy copies[NODES_MAX])
{
    struct stolen_list *heard = &deploy->world.stolen;
    bool lacking = false;

    for (unsigned i = 0; i < deploy->config->host_count; i++) {
        (void)deploy_stolen_read(copies[i].stolen, heard);
    }
    for (const struct stolen_host *host = heard->hosts; host < heard->hosts + heard->count;
         host++) {
        if (!host->forgiven && is_shared_claim(deploy, copies, host)) {
            (void)!stolen_merge(&deploy->vouched, host);
        }
    }
    for (const struct stolen_host *host = deploy->vouched.hosts;
         host < deploy->vouched.hosts + deploy->vouched.count; host++) {
        for (unsigned i = 0; i < deploy->config->host_count; i++) {
            lacking |= deploy_seen_reached(&deploy->world.nodes[i]) &&
                       claims(copies[i].stolen, host) == host->forgiven;
        }
    }
    return lacking;
}

/* The node may have lost its majority to the theft. An older one has no list, or does not tell it
 * at its control socket. */
static int learn_at_socket(struct deploy *deploy)
{
    MEMORY_SCOPED struct stolen_list *list = NULL;
    struct freshness *freshness = &deploy->link.freshness, before = *freshness;
    int status = deploy_link_open(deploy, false);

    freshness->kind = FRESHNESS_READ;
    freshness->state = FRESHNESS_UNCONFIRMED;
    if (status == EXIT_DONE && stolen_ask(&deploy->link, &list) == QH_OK) {
        (void)deploy_stolen_learn(deploy, list);
    } else {
        SAY(deploy, "warning: an old node does not tell whether its later changes record a theft");
    }
    *freshness = before;
    return EXIT_DONE;
}

void deploy_stolen_ask_old(struct deploy *deploy)
{
    const struct deploy_world *world = &deploy->world;

    if (world->job.kind != DEPLOY_RESEAL || world->job.stage < STAGE_COMMITTED ||
        !deploy_world_job_open(world) || deploy_world_ahead(world) == NULL) {
        return;
    }
    for (unsigned i = 0; i < deploy->config->host_count; i++) {
        if (deploy_world_is_old(world, i) && deploy_seen_serves(&world->nodes[i])) {
            (void)deploy_at_socket(deploy, i, learn_at_socket, "asking for stolen hosts");
        }
    }
}

/* ---- leaving out ---- */

static int avoid(const struct deploy *deploy)
{
    const struct stolen_list *list = &deploy->world.stolen;
    MEMORY_SCOPED char *text = NULL;
    size_t size;
    FILE *file = open_memstream(&text, &size);

    for (const struct stolen_host *host = list->hosts;
         file != NULL && host < list->hosts + list->count; host++) {
        (void)fprintf(file, "%s,", host->forgiven || host->gateway ? "" : host->name);
        for (unsigned i = 0; !host->forgiven && i < host->address_count; i++) {
            (void)fprintf(file, "%s,", host->addresses[i].port == 0 ? host->addresses[i].host : "");
        }
    }
    if (file == NULL || fputs(deploy->avoided, file) < 0 || fclose(file) != 0 ||
        (size > 0 && setenv(CLIENT_CONFIG_AVOID, text, 1) != 0)) {
        return output_fail(&deploy->cli->output, QH_ENOMEM, NULL, "starting");
    }
    return EXIT_DONE;
}

/* Each row moves behind the end of its list, where deploy_config_free() still finds it. */
static void leave_out(struct deploy_config *config, const struct stolen_list *list, json_t *names)
{
    for (unsigned i = config->host_count; i-- > 0;) {
        struct deploy_host row = config->hosts[i];

        if (deploy_is_stolen(list, config, &row)) {
            memmove(&config->hosts[i], &config->hosts[i + 1],
                    (--config->host_count - i) * sizeof row);
            config->hosts[config->host_count] = row;
            deploy_names_set(names, row.name, true);
        }
    }
    for (unsigned i = config->gateway_count; i-- > 0;) {
        struct deploy_gateway row = config->gateways[i];

        if (deploy_is_stolen(list, config, &row.host)) {
            memmove(&config->gateways[i], &config->gateways[i + 1],
                    (--config->gateway_count - i) * sizeof row);
            config->gateways[config->gateway_count] = row;
            deploy_names_set(names, row.host.name, true);
        }
    }
}

int deploy_stolen_leave_out(struct deploy *deploy, bool *ret_changed)
{
    JSON_SCOPED json_t *names = json_array();
    char text[DEPLOY_NAMES_ROOM];

    leave_out(deploy->config, &deploy->world.stolen, names);
    *ret_changed = json_array_size(names) > 0;
    if (!*ret_changed) {
        return avoid(deploy);
    }
    deploy_names_add(deploy->left_out, names);
    deploy->unreached = deploy->unreached_gateways = 0;
    SAY(deploy,
        "note: stolen hosts are passed over: %s. Take them out of the deploy file, and give their "
        "successors new names and addresses. If one is not stolen, run `quadhsm cluster stolen "
        "--forgive NAME`",
        deploy_names_join(names, ", ", text));
    if (deploy->goal.agreed) {
        return deploy_fail(deploy, EXIT_FAILED, "run the same command again",
                           "a theft has become known meanwhile");
    }
    if (deploy_config_count(deploy->config, NODE_KIND_HSM, NULL) == 0) {
        return output_fail(
            &deploy->cli->output, QH_EREFUSED,
            "all its hsm hosts are stolen: add new ones, with new names. If no node is left, run "
            "`quadhsm backup reseal FILE --out DIR`, and then `quadhsm deploy restore FILE`",
            "reading the cluster's description");
    }
    return avoid(deploy);
}

static bool add(struct deploy *deploy, const struct deploy_host *row)
{
    const struct stolen_host *known =
        stolen_named(&deploy->world.stolen, row->name, row->is_gateway);
    struct stolen_host host = {.gateway = row->is_gateway, .since_unix_s = clock_unix_ms() / 1000};

    if (known != NULL) {
        host.since_unix_s = known->forgiven ? number_max(host.since_unix_s, known->since_unix_s + 1)
                                            : known->since_unix_s;
    }
    (void)snprintf(host.name, sizeof host.name, "%s", row->name);
    return stolen_add_address(&host, row->address, 0) == QH_OK && vouch(deploy, &host);
}

/* Add the node @name of the file, and the gateways on its machine. */
static int add_theft(struct deploy *deploy, const char *name)
{
    const struct deploy_config *config = deploy->config;
    const struct stolen_host *known = stolen_named(&deploy->world.stolen, name, false);
    unsigned index = deploy_world_index(config, name);
    const struct deploy_host *node = &config->hosts[index];
    bool added;

    if (index == config->host_count) {
        return known != NULL && !known->forgiven
                   ? EXIT_DONE
                   : output_misuse(
                         &deploy->cli->output,
                         "--stolen: the file has no node %s. Keep its row, which has the address "
                         "to avoid. If that node has left the cluster already, use --exposed",
                         name);
    }
    added = add(deploy, node);
    for (unsigned i = 0; added && i < config->gateway_count; i++) {
        const struct deploy_host *gateway = &config->gateways[i].host;

        if (host_equal(gateway->address, node->address) ||
            (strcmp(gateway->ssh.host, node->ssh.host) == 0 &&
             gateway->ssh.port == node->ssh.port)) {
            added = add(deploy, gateway);
        }
    }
    return added ? EXIT_DONE
                 : deploy_fail(deploy, EXIT_FAILED, "forgive hosts that no longer exist",
                               "the list of stolen hosts is full");
}

/* The hosts of --stolen are avoided before anybody is asked. They are added when the cluster has
 * said what it knows of them. */
static void ask_cluster(struct deploy *deploy)
{
    MEMORY_SCOPED struct stolen_list *list = NULL;
    struct deploy_world *world = &deploy->world;
    uint64_t named = deploy->goal.kind == DEPLOY_RESEAL
                         ? deploy_world_nodes(deploy->config, deploy->goal.names, false)
                         : 0;

    for (unsigned i = 0; i < deploy->config->host_count; i++) {
        struct stolen_host host = {.since_unix_s = 0};

        (void)snprintf(host.name, sizeof host.name, "%s", deploy->config->hosts[i].name);
        if (DEPLOY_HAS(named, i) &&
            stolen_add_address(&host, deploy->config->hosts[i].address, 0) == QH_OK) {
            (void)!stolen_merge(&world->stolen, &host);
        }
    }
    if (avoid(deploy) == EXIT_DONE && file_exists(deploy->client) &&
        deploy_link_open(deploy, false) == EXIT_DONE && stolen_ask(&deploy->link, &list) == QH_OK) {
        (void)deploy_stolen_learn(deploy, list);
    }
    world->stolen = deploy->vouched;
    deploy_link_close(deploy, true);
}

int deploy_stolen_load(struct deploy *deploy, bool asks)
{
    MEMORY_SCOPED char *path = cli_path(deploy->config->output, FILE_NAME);
    JSON_SCOPED json_t *rows =
        path != NULL && file_exists(path) ? json_load_file(path, 0, NULL) : json_array();
    int status = EXIT_DONE;
    bool changed;

    if (!deploy_stolen_read(rows, &deploy->vouched)) {
        return output_fail(
            &deploy->cli->output, QH_EMALFORMED,
            "it is damaged: take the stolen hosts out of the deploy file, and delete it",
            "reading %s", path);
    }
    deploy->world.stolen = deploy->vouched;
    if (asks) {
        ask_cluster(deploy);
        status = deploy_stolen_save(deploy);
    }
    for (size_t i = 0; status == EXIT_DONE && deploy->goal.kind == DEPLOY_RESEAL &&
                       i < json_array_size(deploy->goal.names);
         i++) {
        status = add_theft(deploy, deploy_names_at(deploy->goal.names, i));
    }
    return status == EXIT_DONE ? deploy_stolen_leave_out(deploy, &changed) : status;
}

/* ---- the step ---- */

static int ban(struct deploy *deploy, const struct deploy_step *step)
{
    static const char doing[] = "recording the stolen hosts";
    int status = deploy_link_open(deploy, true);

    (void)step;
    return status == EXIT_DONE
               ? deploy_link_end_err(deploy, stolen_send(&deploy->link, &deploy->vouched, true),
                                     NULL, doing)
               : deploy_link_end(deploy, status, NULL, doing);
}

const struct deploy_step_type deploy_step_ban = {
    AT_CLUSTER, RUNS_LOGGED_IN, ban,
    .text = "record the stolen hosts, so that the cluster refuses them"};
