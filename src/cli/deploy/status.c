/* `quadhsm deploy status` shows the state of each host. */
#include "cli/deploy/deploy.h"

#include <string.h>

#include "cli/deploy/session.h"
#include "cli/status/view.h"

static const char *health(const struct deploy_seen *seen)
{
    return !deploy_seen_reached(seen)  ? "not reached"
           : deploy_seen_answers(seen) ? deploy_state_name(seen->state)
           : seen->version[0] == '\0'  ? "not installed"
                                       : "does not answer";
}

static const struct facts_node *node_of(const struct deploy *deploy, unsigned index)
{
    return deploy->world.cluster.usable ? deploy_world_node(&deploy->world, index) : NULL;
}

/* A promotion or a repair may have changed the role that the file gives. */
static enum node_kind kind_of(const struct deploy *deploy, unsigned index)
{
    const struct deploy_seen *seen = &deploy->world.nodes[index];

    const struct facts_node *node = node_of(deploy, index);

    return node != NULL                ? node->kind
           : seen->state == HOST_READY ? seen->kind
                                       : deploy->config->hosts[index].kind;
}

/* A node stays in the region in which it has joined. */
static const char *region_of(const struct deploy *deploy, unsigned index)
{
    const struct facts_node *node = node_of(deploy, index);

    return node != NULL && node->region[0] != '\0' ? node->region
                                                   : deploy->config->hosts[index].region;
}

static void print_hosts(const struct deploy *deploy, const struct deploy_seen *seen)
{
    static const char *const heads[] = {"host",    "region", "role", "package",
                                        "service", "node",   "",     NULL};
    struct table table;

    table_init(&table, heads);
    for (unsigned i = 0; i < deploy->config->host_count; i++) {
        const struct deploy_host *host = &deploy->config->hosts[i];
        enum node_kind kind = kind_of(deploy, i);

        table_cell(&table, STYLE_BOLD, "%s", host->name);
        table_cell(&table, STYLE_PLAIN, "%s", region_of(deploy, i));
        if (kind == host->kind) {
            table_cell(&table, STYLE_PLAIN, "%s", node_kind_name(kind));
        } else {
            table_cell(&table, STYLE_WARN, "%s (file: %s)", node_kind_label(kind),
                       node_kind_name(host->kind));
        }
        table_cell(&table, STYLE_PLAIN, "%s", seen[i].version[0] != '\0' ? seen[i].version : "-");
        table_cell(&table, STYLE_PLAIN, "%s", seen[i].service[0] != '\0' ? seen[i].service : "-");
        table_cell(&table, seen[i].state == HOST_READY ? STYLE_GOOD : STYLE_WARN, "%s",
                   health(&seen[i]));
        if (seen[i].former) {
            table_cell(&table, STYLE_BAD, "no node of the cluster: see `quadhsm deploy plan FILE`");
            continue;
        }
        table_cell(&table, STYLE_PLAIN, "%s%s", seen[i].leading ? "leads" : "",
                   seen[i].former_build ? "runs the former build until its restart" : "");
    }
    table_print(&table, &deploy->cli->output, 0, true);
    for (unsigned i = 0; i < deploy->config->host_count; i++) {
        if (!deploy_seen_reached(&seen[i])) {
            output_say(&deploy->cli->output, "%s: %.*s", deploy->config->hosts[i].name,
                       (int)strcspn(seen[i].error, "\n"), seen[i].error);
        }
    }
}

static json_t *hosts_json(const struct deploy *deploy, const struct deploy_seen *seen)
{
    json_t *hosts = json_array();

    for (unsigned i = 0; i < deploy->config->host_count; i++) {
        const struct deploy_host *host = &deploy->config->hosts[i];

        (void)json_array_append_new(
            hosts,
            json_pack(
                "{s:o, s:o, s:s, s:s, s:b, s:o, s:o, s:o, s:o, s:b, s:b, s:b, s:b, s:o}", "host",
                cli_json_text(host->name), "region", cli_json_text(region_of(deploy, i)), "role",
                node_kind_name(kind_of(deploy, i)), "role_in_file", node_kind_name(host->kind),
                "reached", (int)deploy_seen_reached(&seen[i]), "package",
                cli_json_text(seen[i].version), "service", cli_json_text(seen[i].service), "state",
                cli_json_text(deploy_state_name(seen[i].state)), "version",
                cli_json_text(seen[i].build), "former_build", (int)seen[i].former_build,
                "replaced_libraries", (int)seen[i].replaced_libraries, "old_data",
                (int)seen[i].has_old_data, "leading", (int)seen[i].leading, "error",
                cli_json_text(seen[i].error)));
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
        table_cell(&table, seen[i].runs ? STYLE_GOOD : STYLE_WARN, "%s",
                   deploy_seen_reached(&seen[i]) ? seen[i].service : "not reached");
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
                      deploy->config->gateways[i].host.name, "reached",
                      (int)deploy_seen_reached(&seen[i]), "package", cli_json_text(seen[i].version),
                      "service", cli_json_text(seen[i].service), "replaced_libraries",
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

/* The status lists only some gateways, so the list of clients tells which were revoked. */
static bool find_revoked(struct deploy *deploy)
{
    Quadhsm__Response **answer = &deploy->answers[ANSWER_CLIENTS];
    Quadhsm__ClientList list = {0};
    bool found = false;

    if (cli_try(&deploy->link, CLI_OP(client_list, &list), CLI_RESULT(CLIENTS), answer) != QH_OK) {
        return false;
    }
    deploy->world.cluster.clients = *(*answer)->clients;
    for (unsigned i = 0; i < deploy->config->gateway_count; i++) {
        struct deploy_seen *seen = &deploy->world.gateways[i];
        const char *name = deploy->config->gateways[i].host.name;
        const char *fault =
            seen->has_data && deploy_world_client(&deploy->world, name, false) == NULL
                ? "is no client of the cluster: see `quadhsm deploy plan FILE`"
            : deploy_world_users_wait(&deploy->world, name)
                ? "lacks its users: see `quadhsm gateway revoked`"
                : NULL;

        if (fault != NULL) {
            (void)text_join(seen->error, sizeof(seen->error), "\n", "%s", fault);
            found = true;
        }
    }
    return found;
}

static json_t *job_json(const struct deploy *deploy)
{
    const struct deploy_job *job = &deploy->world.job;
    char text[DEPLOY_NOTE_ROOM];

    if (!deploy_world_job_open(&deploy->world)) {
        return json_null();
    }
    return json_pack("{s:s, s:o, s:I, s:o}", "command", deploy_job_kinds[job->kind], "user",
                     cli_json_text(job->user), "began_unix_s", (json_int_t)job->began_unix_s,
                     "text", cli_json_text(deploy_plan_job_text(&deploy->goal, job, text)));
}

static void show(const struct deploy *deploy)
{
    const struct deploy_world *world = &deploy->world;
    bool has_state = world->cluster.usable && world->cluster.answered;
    char text[DEPLOY_NOTE_ROOM];

    if (deploy->cli->output.json) {
        output_json(&deploy->cli->output,
                    json_pack("{s:o, s:o, s:o, s:o, s:o, s:O}", "cluster",
                              cli_json_text(deploy->config->cluster), "hosts",
                              hosts_json(deploy, world->nodes), "gateways",
                              gateways_json(deploy, world->gateways), "status",
                              has_state ? status_view_json(&world->cluster.facts, &deploy->verdict)
                                        : json_null(),
                              "job", job_json(deploy), "stolen", deploy->left_out));
        return;
    }
    print_hosts(deploy, world->nodes);
    print_gateways(deploy, world->gateways);
    if (has_state) {
        SAY(deploy, "%s  %s", deploy->config->cluster, deploy->verdict.headline);
    }
    print_reminders(deploy, world->nodes, world->gateways);
    if (deploy_world_job_open(world)) {
        SAY(deploy, "note: %s", deploy_plan_job_text(&deploy->goal, &world->job, text));
    }
}

static int judge(const struct deploy *deploy, bool down)
{
    for (unsigned i = 0; i < deploy->config->host_count; i++) {
        const struct deploy_seen *seen = &deploy->world.nodes[i];

        const struct facts_node *node = node_of(deploy, i);

        down |= (seen->state != HOST_READY && seen->state != HOST_DRAINED) || seen->former ||
                (deploy->world.cluster.usable && deploy->world.cluster.answered &&
                 (node == NULL || !node->connected));
    }
    for (unsigned i = 0; i < deploy->config->gateway_count; i++) {
        down |= !deploy->world.gateways[i].runs ||
                deploy_world_misses(&deploy->world, deploy->config->gateways[i].host.name);
    }
    return (deploy->unreached | deploy->unreached_gateways) != 0 ? EXIT_UNREACHABLE
           : down                                                ? EXIT_FAILED
                                                                 : EXIT_DONE;
}

/* An administrator's client sees everything without a login. */
static int look(struct deploy *deploy)
{
    int status, gateways;
    bool down;

    deploy->only_looks = true;
    deploy->as_monitor = deploy_has_user(deploy);
    status = deploy->as_monitor ? deploy_ask_officer(deploy, false) : EXIT_DONE;
    if (status != EXIT_DONE) {
        return status;
    }
    status = deploy_observe(deploy);
    gateways = deploy_gateways_observe(deploy);
    if (gateways != EXIT_DONE) {
        return gateways;
    }
    down = status == EXIT_DONE && deploy->config->gateway_count > 0 &&
           deploy->world.cluster.quorum && find_revoked(deploy);
    show(deploy);
    return status == EXIT_DONE ? judge(deploy, down) : status;
}

int deploy_run_status(struct cli *cli)
{
    return deploy_session(cli, DEPLOY_APPLY, look);
}
