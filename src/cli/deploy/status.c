/* `quadhsm deploy status` shows the state of each host. */
#include "cli/deploy/deploy.h"

#include <string.h>

#include "base/text.h"
#include "cli/deploy/gateway.h"
#include "cli/deploy/gateway_plan.h"
#include "cli/deploy/gateway_users.h"
#include "cli/deploy/rolling.h"
#include "cli/term/progress.h"

static const char *health(const struct deploy_seen *seen)
{
    return !seen->reached             ? "not reached"
           : seen->state[0] != '\0'   ? seen->state
           : seen->version[0] == '\0' ? "not installed"
                                      : "does not answer";
}

static bool is_well(const struct deploy_seen *seen)
{
    return strcmp(seen->state, "ready") == 0;
}

/* A promotion or a repair may have changed the role that the file gives. */
static enum node_kind kind_of(const struct deploy_host *host, const struct deploy_seen *seen,
                              const json_t *state)
{
    const json_t *node = deploy_json_find(json_object_get(state, "nodes"), "node", host->name);

    if (node != NULL) {
        return deploy_json_kind(node);
    }
    return is_well(seen) ? seen->kind : host->kind;
}

/* A node stays in the region in which it has joined. */
static const char *region_of(const struct deploy_host *host, const json_t *state)
{
    const json_t *node = deploy_json_find(json_object_get(state, "nodes"), "node", host->name);
    const char *region = cli_json_field_text(node, "region");

    return region[0] != '\0' ? region : host->region;
}

static void print_hosts(const struct deploy *deploy, const struct deploy_seen *seen,
                        const json_t *state)
{
    static const char *const heads[] = {"host",    "region", "role", "package",
                                        "service", "node",   "",     NULL};
    struct table table;

    table_init(&table, heads);
    for (unsigned i = 0; i < deploy->config->host_count; i++) {
        const struct deploy_host *host = &deploy->config->hosts[i];
        enum node_kind kind = kind_of(host, &seen[i], state);

        table_cell(&table, STYLE_BOLD, "%s", host->name);
        table_cell(&table, STYLE_PLAIN, "%s", region_of(host, state));
        if (kind == host->kind) {
            table_cell(&table, STYLE_PLAIN, "%s", node_kind_name(kind));
        } else {
            table_cell(&table, STYLE_WARN, "%s (file: %s)", node_kind_label(kind),
                       node_kind_name(host->kind));
        }
        table_cell(&table, STYLE_PLAIN, "%s", seen[i].version[0] != '\0' ? seen[i].version : "-");
        table_cell(&table, STYLE_PLAIN, "%s", seen[i].service[0] != '\0' ? seen[i].service : "-");
        table_cell(&table, is_well(&seen[i]) ? STYLE_GOOD : STYLE_WARN, "%s", health(&seen[i]));
        if (deploy_seen_member(&seen[i]) && deploy_is_former(state, host->name, &seen[i])) {
            table_cell(&table, STYLE_BAD, "no node of the cluster: see `quadhsm deploy plan`");
            continue;
        }
        table_cell(&table, STYLE_PLAIN, "%s%s", seen[i].leading ? "leads" : "",
                   seen[i].former_build ? "runs the former build until its restart" : "");
    }
    table_print(&table, &deploy->cli->output, 0, true);
    for (unsigned i = 0; i < deploy->config->host_count; i++) {
        if (!seen[i].reached) {
            output_say(&deploy->cli->output, "%s: %.*s", deploy->config->hosts[i].name,
                       (int)strcspn(seen[i].error, "\n"), seen[i].error);
        }
    }
}

static json_t *hosts_json(const struct deploy *deploy, const struct deploy_seen *seen,
                          const json_t *state)
{
    json_t *hosts = json_array();

    for (unsigned i = 0; i < deploy->config->host_count; i++) {
        const struct deploy_host *host = &deploy->config->hosts[i];

        (void)json_array_append_new(
            hosts,
            json_pack(
                "{s:o, s:o, s:s, s:s, s:b, s:o, s:o, s:o, s:o, s:b, s:b, s:b, s:b, s:o}", "host",
                cli_json_text(host->name), "region", cli_json_text(region_of(host, state)), "role",
                node_kind_name(kind_of(host, &seen[i], state)), "role_in_file",
                node_kind_name(host->kind), "reached", (int)seen[i].reached, "package",
                cli_json_text(seen[i].version), "service", cli_json_text(seen[i].service), "state",
                cli_json_text(seen[i].state), "version", cli_json_text(seen[i].build),
                "former_build", (int)seen[i].former_build, "replaced_libraries",
                (int)seen[i].replaced_libraries, "old_data", (int)seen[i].has_old_data, "leading",
                (int)seen[i].leading, "error", cli_json_text(seen[i].error)));
    }
    return hosts;
}

static void print_gateways(const struct deploy *deploy, const struct deploy_seen *seen)
{
    static const char *const heads[] = {"gateway", "package", "service", "", NULL};
    struct table table;

    if (deploy->config->gateway_count == 0) {
        return;
    }
    table_init(&table, heads);
    for (unsigned i = 0; i < deploy->config->gateway_count; i++) {
        table_cell(&table, STYLE_BOLD, "%s", deploy->config->gateways[i].host.name);
        table_cell(&table, STYLE_PLAIN, "%s", seen[i].version[0] != '\0' ? seen[i].version : "-");
        table_cell(&table, strcmp(seen[i].service, "active") == 0 ? STYLE_GOOD : STYLE_WARN, "%s",
                   seen[i].reached ? seen[i].service : "not reached");
        table_cell(&table, STYLE_PLAIN, "%.*s", (int)strcspn(seen[i].error, "\n"), seen[i].error);
    }
    table_print(&table, &deploy->cli->output, 0, true);
}

static json_t *gateways_json(const struct deploy *deploy, const struct deploy_seen *seen)
{
    json_t *gateways = json_array();

    for (unsigned i = 0; i < deploy->config->gateway_count; i++) {
        (void)json_array_append_new(
            gateways,
            json_pack("{s:s, s:b, s:o, s:o, s:b, s:o}", "gateway",
                      deploy->config->gateways[i].host.name, "reached", (int)seen[i].reached,
                      "package", cli_json_text(seen[i].version), "service",
                      cli_json_text(seen[i].service), "replaced_libraries",
                      (int)seen[i].replaced_libraries, "error", cli_json_text(seen[i].error)));
    }
    return gateways;
}

/* Name the hosts that work, but need the operator. */
static void print_reminders(const struct deploy *deploy, const struct deploy_seen *seen,
                            const struct deploy_seen *gateways)
{
    const struct deploy_config *config = deploy->config;
    const struct output *output = &deploy->cli->output;
    char names[(NODES_MAX + DEPLOY_GATEWAYS_MAX) * (NODE_NAME_LENGTH_MAX + 1)] = "";
    unsigned count = 0;

    for (unsigned i = 0; i < config->host_count + config->gateway_count; i++) {
        bool is_node = i < config->host_count;
        const struct deploy_seen *host = is_node ? &seen[i] : &gateways[i - config->host_count];
        const char *name =
            is_node ? config->hosts[i].name : config->gateways[i - config->host_count].host.name;

        if (host->has_old_data) {
            output_say(output,
                       "%s keeps old data: see /var/lib/quadhsm/set-aside-*/report.txt there",
                       name);
        }
        if (host->replaced_libraries) {
            output_say(output, "%s still runs on replaced libraries", name);
            (void)text_append(names, sizeof names, " %s", name);
            count++;
        }
    }
    if (count > 0) {
        output_say(output, "next: quadhsm deploy restart %s%s",
                   options_argument(&deploy->cli->options, 0),
                   count < OPTIONS_ARGUMENTS_MAX ? names : "");
    }
}

/* Returns NULL, without a report, if the command fails. Owns: json_decref(). */
static json_t *try_list(const struct deploy *deploy, const char *group, const char *action)
{
    const char *const arguments[] = {group, action, "--json", NULL};
    SCOPED(process_run_close) struct process_run job = {.out = NULL};

    return deploy_command_run(deploy, false, arguments, &job) == QH_OK
               ? json_loads(job.out, 0, NULL)
               : NULL;
}

/* The status lists only some gateways, so the list of clients tells which were revoked. */
static bool find_revoked(const struct deploy *deploy, struct deploy_seen *gateways)
{
    JSON_SCOPED json_t *clients = try_list(deploy, "client", "list");
    JSON_SCOPED json_t *revoked = try_list(deploy, "gateway", "revoked");
    bool found = false;

    for (unsigned i = 0; json_is_array(clients) && i < deploy->config->gateway_count; i++) {
        const char *name = deploy->config->gateways[i].host.name, *fault = NULL;

        if (gateways[i].has_data && deploy_json_find(clients, "name", name) == NULL) {
            fault = "is no client of the cluster: see `quadhsm deploy plan`";
        } else if (deploy_gateway_users_wait(revoked, name)) {
            fault = "lacks its users: see `quadhsm gateway revoked`";
        }
        if (fault != NULL) {
            (void)text_join(gateways[i].error, sizeof(gateways[i].error), "\n", "%s", fault);
            found = true;
        }
    }
    return found;
}

static int show(struct deploy *deploy, struct deploy_seen *seen, struct deploy_seen *gateways)
{
    JSON_SCOPED json_t *state = NULL;
    int status = deploy_ask_cluster(deploy, seen, &state);
    bool down = deploy->config->gateway_count > 0 && deploy_has_quorum(state) &&
                find_revoked(deploy, gateways);

    if (deploy->cli->output.json) {
        output_json(&deploy->cli->output,
                    json_pack("{s:o, s:o, s:o, s:o}", "cluster",
                              cli_json_text(deploy->config->cluster), "hosts",
                              hosts_json(deploy, seen, state), "gateways",
                              gateways_json(deploy, gateways), "status",
                              state != NULL ? json_incref(state) : json_null()));
    } else {
        print_hosts(deploy, seen, state);
        print_gateways(deploy, gateways);
        if (state != NULL) {
            output_say(&deploy->cli->output, "%s  %s", deploy->config->cluster,
                       cli_json_field_text(state, "verdict"));
        }
        print_reminders(deploy, seen, gateways);
    }
    for (unsigned i = 0; status == EXIT_DONE && i < deploy->config->host_count; i++) {
        const json_t *node = deploy_json_find(json_object_get(state, "nodes"), "node",
                                              deploy->config->hosts[i].name);

        status = seen[i].reached ? EXIT_DONE : EXIT_UNREACHABLE;
        down = down || (!is_well(&seen[i]) && strcmp(seen[i].state, "drained") != 0) ||
               deploy_is_former(state, deploy->config->hosts[i].name, &seen[i]) ||
               (state != NULL && !json_is_true(json_object_get(node, "connected")));
    }
    for (unsigned i = 0; status == EXIT_DONE && i < deploy->config->gateway_count; i++) {
        status = gateways[i].reached ? EXIT_DONE : EXIT_UNREACHABLE;
        down = down || strcmp(gateways[i].service, "active") != 0 ||
               deploy_gateway_is_missing(state, deploy->config->gateways[i].host.name);
    }
    return status == EXIT_DONE && down ? EXIT_FAILED : status;
}

static int look(struct deploy *deploy)
{
    struct deploy_seen seen[NODES_MAX], gateways[DEPLOY_GATEWAYS_MAX];
    struct progress *progress;
    int status;

    /* An administrator's client sees everything without a login. */
    deploy->looks_as_user = deploy_has_user(deploy);
    status = deploy->looks_as_user ? deploy_ask_password(deploy, false) : EXIT_DONE;
    if (status == EXIT_DONE) {
        progress = progress_begin(&deploy->cli->output, true, "looking at the hosts");
        status = deploy_look(deploy, seen);
        status = status == EXIT_DONE ? deploy_gateway_look(deploy, false, gateways) : status;
        progress_end(progress);
    }
    return status == EXIT_DONE ? show(deploy, seen, gateways) : status;
}

int deploy_run_status(struct cli *cli)
{
    return deploy_session(cli, look);
}
