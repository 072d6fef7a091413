/* Plans the steps from the current state to the state that a file describes. See plan.h. */
#include "cli/deploy/plan.h"

#include <string.h>

#include "base/assert.h"
#include "base/duration.h"
#include "base/text.h"

/* The described state and the observed state. */
struct view {
    const struct deploy_config *config;
    const struct deploy_seen *seen;
    const struct deploy_cluster *cluster;
    const char *version;
    unsigned member; /* a host that is part of the cluster; host_count: there is none */
};

static void add_step(struct deploy_plan *plan, enum deploy_step_kind kind, unsigned index)
{
    QH_ASSERT(plan->count < DEPLOY_STEPS_MAX);
    plan->steps[plan->count++] = (struct deploy_step){.kind = kind, .index = index};
}

/* Lines beyond DEPLOY_NOTES_MAX are dropped. */
__attribute__((format(printf, 3, 4))) static void
add_line(char lines[DEPLOY_NOTES_MAX][DEPLOY_NOTE_ROOM], unsigned *count, const char *format, ...)
{
    if (*count < DEPLOY_NOTES_MAX) {
        TEXT_FORMAT(lines[*count], DEPLOY_NOTE_ROOM, format);
        *count += 1;
    }
}

#define NOTE(plan, ...) add_line((plan)->notes, &(plan)->note_count, __VA_ARGS__)
#define CONFLICT(plan, ...) add_line((plan)->conflicts, &(plan)->conflict_count, __VA_ARGS__)

/* ---- hosts ---- */

static void check_member(const struct view *view, unsigned index, struct deploy_plan *plan)
{
    const struct deploy_host *host = &view->config->hosts[index];
    const struct deploy_seen *seen = &view->seen[index];
    const struct deploy_seen *member = &view->seen[view->member];

    if (seen->state[0] == '\0') {
        return; /* the node is checked again once it runs */
    }
    if (strcmp(seen->node, host->name) != 0) {
        CONFLICT(plan, "%s: its node is called %s; correct the name or the address", host->name,
                 seen->node);
    } else if (member->state[0] != '\0' && strcmp(seen->cluster_id, member->cluster_id) != 0) {
        CONFLICT(plan,
                 "%s: belongs to another cluster than %s; correct the address, or give it an "
                 "empty data directory",
                 host->name, view->config->hosts[view->member].name);
    } else if (seen->cluster[0] != '\0' && strcmp(seen->cluster, view->config->cluster) != 0) {
        CONFLICT(plan, "%s: belongs to the cluster %s; correct cluster: or the address", host->name,
                 seen->cluster);
    }
    if (strcmp(seen->state, "locked") == 0) {
        NOTE(plan, "%s is locked: run `quadhsm node unlock` there", host->name);
    }
}

static void plan_package(const struct view *view, unsigned index, struct deploy_plan *plan)
{
    const struct deploy_seen *seen = &view->seen[index];
    const char *name = view->config->hosts[index].name;
    bool empty = seen->version[0] == '\0';
    /* A host of another build gets quadhsm-chaos with its upgrade. */
    bool chaos = view->config->chaos && !seen->has_chaos && seen->compared == 0;

    if (chaos) {
        add_step(plan, STEP_CHAOS, index);
    }
    if ((empty || chaos) && view->version[0] == '\0') {
        CONFLICT(plan,
                 "%s: %s are named; make them with scripts/package, and name their folder with "
                 "--packages or packages:",
                 name,
                 empty ? "has no packages, and none" : "lacks quadhsm-chaos, and no packages");
    }
    if (empty) {
        add_step(plan, STEP_INSTALL, index);
    } else if (seen->compared != 0) {
        NOTE(plan, "%s has %s, and the packages are %s: `quadhsm deploy upgrade` changes that",
             name, seen->version, view->version);
    } else if (seen->former_build) {
        NOTE(plan,
             "%s still runs the build from before %s was installed: `quadhsm deploy upgrade` "
             "restarts it",
             name, seen->version);
    }
}

static void plan_start(const struct view *view, unsigned index, struct deploy_plan *plan)
{
    const struct deploy_seen *seen = &view->seen[index];
    const char *name = view->config->hosts[index].name;

    if (seen->config == SEEN_CONFIG_FOREIGN) {
        NOTE(plan, "%s keeps its /etc/quadhsm/node.yaml, which was written or changed by hand",
             name);
    }
    if (seen->config == SEEN_CONFIG_NONE || seen->config == SEEN_CONFIG_OLD) {
        add_step(plan, deploy_seen_member(seen) ? STEP_RECONFIGURE : STEP_START, index);
    } else if (seen->state[0] == '\0') {
        add_step(plan, STEP_START_OLD, index);
    }
}

/* Return the cluster's node with the name of this host, or NULL. */
static const json_t *find_node(const struct view *view, unsigned index)
{
    return deploy_json_find(json_object_get(view->cluster->status, "nodes"), "node",
                            view->config->hosts[index].name);
}

static void plan_role(const struct view *view, unsigned index, struct deploy_plan *plan)
{
    const struct deploy_config *config = view->config;
    const struct deploy_host *host = &config->hosts[index];
    const json_t *node = find_node(view, index);
    enum node_kind kind = deploy_json_kind(node);
    bool votes = node_kind_votes(host->kind);

    if (node == NULL || kind == host->kind) {
        return;
    }
    if (node_kind_has_master_key(kind) != node_kind_has_master_key(host->kind)) {
        CONFLICT(plan,
                 "%s: has the role %s, which cannot change to %s; correct role:, or run `quadhsm "
                 "node remove %s` and give the host an empty data directory",
                 host->name, node_kind_name(kind), node_kind_name(host->kind), host->name);
    } else if (cli_json_field(view->cluster->status, "repair_after_s") > 0 &&
               (!config->has_repair || config->repair_after_s > 0)) {
        NOTE(plan,
             "%s has the role %s instead of %s, and keeps it because repair is on: correct the "
             "file, or run `quadhsm node %s %s`",
             host->name, node_kind_label(kind), node_kind_name(host->kind),
             votes ? "promote" : "demote", host->name);
    } else {
        add_step(plan, votes ? STEP_PROMOTE : STEP_DEMOTE, index);
    }
}

static void plan_membership(const struct view *view, unsigned index, struct deploy_plan *plan)
{
    const struct deploy_seen *seen = &view->seen[index];
    const char *name = view->config->hosts[index].name;

    if (deploy_seen_member(seen)) {
        check_member(view, index, plan);
        plan_role(view, index, plan);
    } else if (view->member < view->config->host_count && view->cluster->status == NULL) {
        return; /* a new host is planned when the cluster runs */
    } else if (find_node(view, index) == NULL) {
        add_step(plan, STEP_JOIN, index);
    } else {
        CONFLICT(plan,
                 "%s: belongs to the cluster, but this host has an empty data directory; run "
                 "`quadhsm node remove %s` first if its old directory is lost",
                 name, name);
    }
}

static void plan_hosts(const struct view *view, struct deploy_plan *plan)
{
    const struct deploy_config *config = view->config;
    unsigned first = 0;

    while (view->member == config->host_count && !node_kind_may_lead(config->hosts[first].kind)) {
        first++;
    }
    for (unsigned i = 0; i < config->host_count; i++) {
        plan_package(view, i, plan);
        plan_start(view, i, plan);
        if (view->member == config->host_count && i == first) {
            add_step(plan, STEP_INIT, i);
        } else {
            plan_membership(view, i, plan);
        }
    }
}

/* ---- the cluster ---- */

static bool same_preference(const struct view *view)
{
    const json_t *regions = json_object_get(view->cluster->status, "preferred");
    bool same = json_array_size(regions) == view->config->preferred_count;

    for (unsigned i = 0; same && i < view->config->preferred_count; i++) {
        const char *region = json_string_value(json_array_get(regions, i));

        same = region != NULL && strcmp(region, view->config->preferred[i]) == 0;
    }
    return same;
}

static void plan_placement(const struct view *view, struct deploy_plan *plan)
{
    const struct deploy_config *config = view->config;

    if (config->has_prefer && !same_preference(view)) {
        add_step(plan, STEP_PREFER, 0);
    }
    if (config->has_repair && cli_json_field(view->cluster->status, "repair_after_s") !=
                                  (json_int_t)config->repair_after_s) {
        add_step(plan, config->repair_after_s > 0 ? STEP_REPAIR : STEP_REPAIR_OFF, 0);
    }
}

static void plan_partitions(const struct view *view, struct deploy_plan *plan)
{
    for (unsigned i = 0; i < view->config->partition_count; i++) {
        const struct deploy_partition *partition = &view->config->partitions[i];
        const json_t *found = deploy_json_find(view->cluster->partitions, "name", partition->name);

        if (found == NULL) {
            add_step(plan, STEP_PARTITION, i);
        } else if (strcmp(cli_json_field_text(found, "export"),
                          deploy_export_names[partition->export]) != 0 ||
                   cli_json_field(found, "max_staleness_s") !=
                       (json_int_t)partition->max_staleness_s) {
            add_step(plan, STEP_POLICY, i);
        }
    }
}

/* Return true if the client may use exactly the partitions that the file lists. */
static bool same_uses(const struct view *view, const struct deploy_client *client,
                      const json_t *found)
{
    const json_t *partitions = json_object_get(found, "partitions");

    if (json_array_size(partitions) != client->partition_count) {
        return false;
    }
    for (unsigned i = 0; i < client->partition_count; i++) {
        const char *name = view->config->partitions[client->partitions[i]].name;
        bool has = false;

        for (size_t k = 0; k < json_array_size(partitions) && !has; k++) {
            const char *text = json_string_value(json_array_get(partitions, k));

            has = text != NULL && strcmp(text, name) == 0;
        }
        if (!has) {
            return false;
        }
    }
    return true;
}

static void plan_clients(const struct view *view, struct deploy_plan *plan)
{
    for (unsigned i = 0; i < view->config->client_count; i++) {
        const struct deploy_client *client = &view->config->clients[i];
        const json_t *found = deploy_json_find(view->cluster->clients, "name", client->name);

        if (found == NULL) {
            add_step(plan, STEP_CLIENT, i);
        } else if (!same_uses(view, client, found) ||
                   json_is_true(json_object_get(found, "admin")) != client->admin) {
            NOTE(plan, "client %s is enrolled with other rights than the file says, and keeps them",
                 client->name);
        }
    }
}

static void note_others(const struct view *view, struct deploy_plan *plan)
{
    const json_t *nodes = json_object_get(view->cluster->status, "nodes");

    for (size_t i = 0; i < json_array_size(nodes); i++) {
        const char *name = cli_json_field_text(json_array_get(nodes, i), "node");
        bool described = false;

        for (unsigned k = 0; k < view->config->host_count && !described; k++) {
            described = strcmp(view->config->hosts[k].name, name) == 0;
        }
        if (!described) {
            NOTE(plan,
                 "the cluster has a node %s that the file does not describe: `quadhsm node "
                 "remove %s` removes it",
                 name, name);
        }
    }
}

/* ---- gateways ---- */

static void plan_gateway_client(const struct view *view, unsigned index,
                                const struct deploy_seen *seen, struct deploy_plan *plan)
{
    const char *name = view->config->gateways[index].host.name;
    bool enrolled = deploy_json_find(view->cluster->clients, "name", name) != NULL;

    if (!enrolled && seen->has_data) {
        CONFLICT(plan,
                 "%s: has a client that the cluster does not know; empty " DEPLOY_GATEWAY_HOME
                 " there, and remove %s/%s",
                 name, view->config->output, name);
    } else if (enrolled && !seen->has_data && !seen->has_request) {
        CONFLICT(plan,
                 "%s: is enrolled, but its host lacks the client's key; run `quadhsm client "
                 "revoke %s`, and remove %s/%s",
                 name, name, view->config->output, name);
    } else if (!seen->has_data) {
        if (!enrolled) {
            add_step(plan, STEP_GATEWAY_ENROLL, index);
        }
        add_step(plan, STEP_GATEWAY_DELIVER, index);
    }
}

static void plan_gateway(const struct view *view, unsigned index, struct deploy_plan *plan)
{
    static const struct deploy_seen empty = {.reached = false};
    const struct deploy_seen *seen =
        view->cluster->gateways != NULL ? &view->cluster->gateways[index] : &empty;
    const char *name = view->config->gateways[index].host.name;
    bool runs = strcmp(seen->service, "active") == 0 && seen->has_data;

    if (seen->version[0] == '\0') {
        add_step(plan, STEP_GATEWAY_INSTALL, index);
    } else if (seen->compared != 0) {
        NOTE(plan, "%s has %s, and the packages are %s: `quadhsm deploy upgrade` changes that",
             name, seen->version, view->version);
    }
    plan_gateway_client(view, index, seen, plan);
    if (seen->config == SEEN_CONFIG_FOREIGN) {
        NOTE(plan, "%s keeps its " GATEWAY_CONFIG_PATH ", which was written or changed by hand",
             name);
    }
    if (seen->config == SEEN_CONFIG_NONE || seen->config == SEEN_CONFIG_OLD) {
        add_step(plan, STEP_GATEWAY_CONFIGURE, index);
    } else if (seen->config == SEEN_CONFIG_SAME && seen->other_certificate) {
        add_step(plan, runs ? STEP_GATEWAY_RELOAD : STEP_GATEWAY_CONFIGURE, index);
    } else if (!runs) {
        add_step(plan, STEP_GATEWAY_START, index);
    }
}

/* ---- the order ---- */

/* Witnesses get their votes after the other nodes, because the cluster refuses more witnesses than
 * hsm nodes. */
static unsigned rank(const struct deploy_config *config, const struct deploy_step *step)
{
    bool late = (step->kind == STEP_JOIN || step->kind == STEP_PROMOTE) &&
                !node_kind_has_master_key(config->hosts[step->index].kind);

    return late ? 2u * STEP_PROMOTE + 1 : 2u * step->kind;
}

static void move_forward(struct deploy_plan *plan, unsigned from, unsigned to)
{
    struct deploy_step step = plan->steps[from];

    memmove(&plan->steps[to + 1], &plan->steps[to], (from - to) * sizeof(step));
    plan->steps[to] = step;
}

/* Steps of the same rank keep the order of the file. */
static void sort_steps(const struct deploy_config *config, struct deploy_plan *plan)
{
    for (unsigned i = 1; i < plan->count; i++) {
        unsigned to = i;

        while (to > 0 && rank(config, &plan->steps[to - 1]) > rank(config, &plan->steps[i])) {
            to--;
        }
        move_forward(plan, i, to);
    }
}

static bool adds_voter(const struct deploy_config *config, const struct deploy_step *step)
{
    return (step->kind == STEP_JOIN || step->kind == STEP_PROMOTE) &&
           node_kind_votes(config->hosts[step->index].kind);
}

/* Demotions come last, so that the cluster can lose as many nodes as before. Only a cluster that
 * has VOTERS_MAX voters needs a demotion before each new voter. */
static void make_room_for_voters(const struct view *view, struct deploy_plan *plan)
{
    const json_t *nodes = json_object_get(view->cluster->status, "nodes");
    unsigned voters = 0;

    for (size_t i = 0; i < json_array_size(nodes); i++) {
        voters += node_kind_votes(deploy_json_kind(json_array_get(nodes, i)));
    }
    for (unsigned i = 0; i < plan->count; i++) {
        unsigned demotion = i;

        if (!adds_voter(view->config, &plan->steps[i])) {
            continue;
        }
        while (demotion < plan->count && plan->steps[demotion].kind != STEP_DEMOTE) {
            demotion++;
        }
        if (voters >= VOTERS_MAX && demotion < plan->count) {
            move_forward(plan, demotion, i);
            voters--;
        } else {
            voters++;
        }
    }
}

void deploy_plan_make(const struct deploy_config *config, const struct deploy_seen *seen,
                      const struct deploy_cluster *cluster, const char *version, bool has_client,
                      struct deploy_plan *ret_plan)
{
    struct view view = {config, seen, cluster, version, 0};

    *ret_plan = (struct deploy_plan){.count = 0};
    while (view.member < config->host_count && !deploy_seen_member(&seen[view.member])) {
        view.member++;
    }
    if (view.member < config->host_count && !has_client) {
        CONFLICT(ret_plan,
                 "%s: belongs to a cluster already, and %s/%s has no client.yaml; name an "
                 "administrator's client.yaml with --config",
                 config->hosts[view.member].name, config->output, config->admin);
    } else if (view.member == config->host_count && has_client) {
        CONFLICT(ret_plan,
                 "no host belongs to a cluster, but there is a client.yaml in %s/%s; move that "
                 "folder away to make a new cluster",
                 config->output, config->admin);
    }
    plan_hosts(&view, ret_plan);
    ret_plan->partial = view.member < config->host_count && cluster->status == NULL;
    if (!ret_plan->partial) {
        plan_placement(&view, ret_plan);
        plan_partitions(&view, ret_plan);
        plan_clients(&view, ret_plan);
    }
    note_others(&view, ret_plan);
    sort_steps(config, ret_plan);
    make_room_for_voters(&view, ret_plan);
    for (unsigned i = 0; i < config->gateway_count && !ret_plan->partial; i++) {
        plan_gateway(&view, i, ret_plan);
    }
}

/* ---- showing ---- */

const char *deploy_step_place(const struct deploy_config *config, const struct deploy_step *step)
{
    if (step->kind >= STEP_GATEWAY_INSTALL) {
        return config->gateways[step->index].host.name;
    }
    return step->kind < STEP_PREFER && step->kind != STEP_REPAIR_OFF
               ? config->hosts[step->index].name
               : "cluster";
}

static void partition_text(const struct deploy_partition *partition, const char *verb,
                           char ret_text[DEPLOY_NOTE_ROOM])
{
    char staleness[DURATION_TEXT_ROOM] = "none";

    if (partition->max_staleness_s > 0) {
        duration_text(partition->max_staleness_s, staleness);
    }
    (void)snprintf(ret_text, DEPLOY_NOTE_ROOM, "%s partition %s: export %s, max staleness %s", verb,
                   partition->name, deploy_export_names[partition->export], staleness);
}

_Static_assert((REGION_NAME_LENGTH_MAX + 8u) * PREFERRED_REGIONS_MAX + 32u < DEPLOY_NOTE_ROOM,
               "all preferred regions fit");

static void prefer_text(const struct deploy_config *config, char ret_text[DEPLOY_NOTE_ROOM])
{
    (void)snprintf(ret_text, DEPLOY_NOTE_ROOM,
                   config->preferred_count > 0 ? "keep the leader in"
                                               : "prefer no region for the leader");
    for (unsigned i = 0; i < config->preferred_count; i++) {
        (void)text_append(ret_text, DEPLOY_NOTE_ROOM, "%s %s", i > 0 ? ", else" : "",
                          config->preferred[i]);
    }
}

static void repair_text(const struct deploy_config *config, char ret_text[DEPLOY_NOTE_ROOM])
{
    char after[DURATION_TEXT_ROOM];

    duration_text(config->repair_after_s, after);
    (void)snprintf(ret_text, DEPLOY_NOTE_ROOM,
                   "let a replica take the vote of a node that is dead for %s", after);
}

/* The steps whose text is always the same. */
static const char *const step_texts[] = {
    [STEP_CHAOS] = "install quadhsm-chaos",
    [STEP_START] = "write /etc/quadhsm/node.yaml, start the node",
    [STEP_START_OLD] = "start the node",
    [STEP_DEMOTE] = "demote the node to a replica",
    [STEP_RECONFIGURE] = "replace /etc/quadhsm/node.yaml, restart the node while it is drained",
    [STEP_REPAIR_OFF] = "switch repair off",
    [STEP_GATEWAY_INSTALL] = "install quadhsm-gateway",
    [STEP_GATEWAY_ENROLL] = "enroll the gateway's client, with a key that stays on its host",
    [STEP_GATEWAY_DELIVER] = "copy the client's certificate to the host",
    [STEP_GATEWAY_CONFIGURE] = ("write " GATEWAY_CONFIG_PATH ", start the gateway"),
    [STEP_GATEWAY_RELOAD] = "replace the server's certificate, reload the gateway",
    [STEP_GATEWAY_START] = "start the gateway",
};

void deploy_step_text(const struct deploy_config *config, const struct deploy_step *step,
                      const char *version, char ret_text[DEPLOY_NOTE_ROOM])
{
    switch ((int)step->kind) {
    case STEP_INSTALL:
        (void)snprintf(ret_text, DEPLOY_NOTE_ROOM, "install %s%s",
                       version[0] != '\0' ? "quadhsm-node " : "the packages", version);
        break;
    case STEP_INIT:
        (void)snprintf(ret_text, DEPLOY_NOTE_ROOM, "make the cluster %s, its first client in %s/%s",
                       config->cluster, config->output, config->admin);
        break;
    case STEP_JOIN:
        (void)snprintf(ret_text, DEPLOY_NOTE_ROOM, "join the cluster as %s",
                       node_kind_name(config->hosts[step->index].kind));
        break;
    case STEP_PROMOTE:
        (void)snprintf(ret_text, DEPLOY_NOTE_ROOM, "promote the %s",
                       node_kind_serves(config->hosts[step->index].kind)
                           ? "replica to an hsm node"
                           : "spare witness, so that it votes again");
        break;
    case STEP_PREFER:
        prefer_text(config, ret_text);
        break;
    case STEP_REPAIR:
        repair_text(config, ret_text);
        break;
    case STEP_PARTITION:
        partition_text(&config->partitions[step->index], "make", ret_text);
        break;
    case STEP_POLICY:
        partition_text(&config->partitions[step->index], "change", ret_text);
        break;
    case STEP_CLIENT:
        (void)snprintf(ret_text, DEPLOY_NOTE_ROOM, "enroll client %s in %s/%s",
                       config->clients[step->index].name, config->output,
                       config->clients[step->index].name);
        break;
    default:
        (void)snprintf(ret_text, DEPLOY_NOTE_ROOM, "%s", step_texts[step->kind]);
        break;
    }
}

void deploy_plan_print(const struct deploy_config *config, const struct deploy_plan *plan,
                       const char *version, const struct output *output)
{
    char text[DEPLOY_NOTE_ROOM];
    int width = (int)strlen("cluster");

    for (unsigned i = 0; i < config->host_count + config->gateway_count; i++) {
        int length = (int)strlen(i < config->host_count
                                     ? config->hosts[i].name
                                     : config->gateways[i - config->host_count].host.name);

        width = length > width ? length : width;
    }
    for (unsigned i = 0; i < plan->count; i++) {
        deploy_step_text(config, &plan->steps[i], version, text);
        output_say(output, "  %-*s  %s", width, deploy_step_place(config, &plan->steps[i]), text);
    }
    for (unsigned i = 0; i < plan->note_count; i++) {
        output_say(output, "note: %s", plan->notes[i]);
    }
}

json_t *deploy_plan_json(const struct deploy_config *config, const struct deploy_plan *plan,
                         const char *version)
{
    char survives[DEPLOY_SURVIVES_ROOM];
    json_t *steps = json_array();
    json_t *notes = json_array();
    char text[DEPLOY_NOTE_ROOM];

    for (unsigned i = 0; i < plan->count; i++) {
        deploy_step_text(config, &plan->steps[i], version, text);
        (void)json_array_append_new(
            steps,
            json_pack("{s:o, s:o}", "at", cli_json_text(deploy_step_place(config, &plan->steps[i])),
                      "step", cli_json_text(text)));
    }
    for (unsigned i = 0; i < plan->note_count; i++) {
        (void)json_array_append_new(notes, cli_json_text(plan->notes[i]));
    }
    deploy_config_survives(config, survives);
    return json_pack("{s:o, s:s, s:o, s:o}", "cluster", cli_json_text(config->cluster), "survives",
                     survives, "steps", steps, "notes", notes);
}
