/* Plans the steps from the current state to the state that a file describes. See plan.h. */
#include "cli/deploy/plan.h"

#include <netinet/in.h>
#include <string.h>

#include "base/assert.h"
#include "base/text.h"

/* The described state and the observed state. */
struct view {
    const struct deploy_config *config;
    const struct deploy_seen *seen;
    const struct deploy_cluster *cluster;
    const char *version;
    unsigned member; /* a host that is part of the cluster; host_count: there is none */
};

void deploy_plan_add(struct deploy_plan *plan, enum deploy_step_kind kind, unsigned index)
{
    QH_ASSERT(plan->count < DEPLOY_STEPS_MAX);
    plan->steps[plan->count++] = (struct deploy_step){.kind = kind, .index = index};
}

void deploy_plan_line(char lines[DEPLOY_NOTES_MAX][DEPLOY_NOTE_ROOM], unsigned *count,
                      const char *format, ...)
{
    if (*count < DEPLOY_NOTES_MAX) {
        TEXT_FORMAT(lines[*count], DEPLOY_NOTE_ROOM, format);
        *count += 1;
    }
}

/* Note the edits that keep the configuration @path from being replaced. */
static void note_edits(const char *name, const char *path, const struct deploy_edits *edits,
                       struct deploy_plan *plan)
{
    char list[DEPLOY_CHANGES_ROOM + 64u] = "";

    for (const char *line = edits->changes; *line != '\0'; line += strspn(line, "\n")) {
        (void)text_join(list, sizeof list, "; ", "%.*s", (int)strcspn(line, "\n"), line);
        line += strcspn(line, "\n");
    }
    NOTE(plan,
         "%s keeps its %s, which was written or changed by hand: %s. That file gets no "
         "other change until you write the same settings for this host in the deploy file. Undo "
         "those that quadhsm.yaml(5) has no deploy key for, but never a change of unlock:. The "
         "first line must be that of deploy",
         name, path, list);
}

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
    if (seen->no_metrics && seen->edits.config != SEEN_CONFIG_OLD) {
        NOTE(plan, "%s cannot serve its metrics: `journalctl -u quadhsmd` there says why",
             host->name);
    }
    /* A node that waits for the other members calls itself starting at first. */
    if (strcmp(seen->state, "locked") == 0 ||
        (strcmp(seen->state, "starting") == 0 && view->cluster->status == NULL)) {
        NOTE(plan, "%s is %slocked: run `quadhsm node unlock` there, with --share if it has shares",
             host->name, seen->state[0] == 's' ? "starting, and may be " : "");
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
        deploy_plan_add(plan, STEP_CHAOS, index);
    }
    if ((empty || chaos) && view->version[0] == '\0') {
        CONFLICT(plan,
                 "%s: %s are named; make them with scripts/package, and name their folder with "
                 "--packages or packages:",
                 name,
                 empty ? "has no packages, and none" : "lacks quadhsm-chaos, and no packages");
    }
    if (empty) {
        deploy_plan_add(plan, STEP_INSTALL, index);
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

/* The node that makes the cluster has nobody to unlock it, so it begins with a key file. */
static void plan_start(const struct view *view, unsigned index, bool founds,
                       struct deploy_plan *plan)
{
    const struct deploy_host *host = &view->config->hosts[index];
    const struct deploy_seen *seen = &view->seen[index];
    struct deploy_edits *edits = &plan->edits[index];
    bool is_member = deploy_seen_member(seen), writes, early;

    *edits = seen->edits;
    writes = edits->config == SEEN_CONFIG_NONE || edits->config == SEEN_CONFIG_OLD;
    if (edits->config == SEEN_CONFIG_FOREIGN && edits->other_region && !is_member) {
        CONFLICT(plan,
                 "%s: would join in another region than %s, and stay there; correct or remove its "
                 "/etc/quadhsm/node.yaml",
                 host->name, host->region);
    } else if (edits->config == SEEN_CONFIG_FOREIGN) {
        note_edits(host->name, "/etc/quadhsm/node.yaml", edits, plan);
    } else if (founds && host->unlock.method == CONFIG_UNLOCK_MEMBER) {
        edits->unlock = (struct deploy_unlock){.file = DEPLOY_UNLOCK_FILE};
        edits->other_unlock = writes = true;
    } else if (!is_member || edits->config == SEEN_CONFIG_NONE) {
        writes = writes || edits->other_unlock;
        edits->unlock = host->unlock;
        edits->other_unlock = false;
    }
    early = is_member && edits->unlock.method == CONFIG_UNLOCK_MEMBER && seen->state[0] != '\0' &&
            strcmp(seen->state, "locked") != 0;
    if (early && view->cluster->status == NULL) {
        return; /* Only the cluster knows whether this node would get its key again. */
    }
    if (early && edits->other_unlock) { /* Perhaps nobody would unlock it after another restart. */
        edits->unlock = host->unlock;
    }
    if (writes) { /* A node that is down starts first, because the other restarts wait for it. */
        deploy_plan_add(plan, is_member && seen->state[0] != '\0' ? STEP_RECONFIGURE : STEP_START,
                        index);
    } else if (seen->state[0] == '\0') {
        deploy_plan_add(plan, STEP_START_OLD, index);
    }
    if (edits->other_unlock && (!is_member || view->cluster->status != NULL)) {
        deploy_plan_add(plan, STEP_REKEY, index);
        plan->steps[plan->count - 1].early = early;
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
    const char *region = json_string_value(json_object_get(node, "region"));
    enum node_kind kind = deploy_json_kind(node);
    bool votes = node_kind_votes(host->kind);

    if (region != NULL && strcmp(region, host->region) != 0) {
        (void)snprintf(plan->survives, sizeof plan->survives,
                       "the regions differ from the file: ask `quadhsm doctor` what can be lost");
        NOTE(plan,
             "%s stays in the region %s, in which it has joined: correct the file, or run `quadhsm "
             "node remove %s` and give the host an empty data directory",
             host->name, region, host->name);
    }
    if (node == NULL || kind == host->kind) {
        return;
    }
    if (node_kind_has_master_key(kind) != node_kind_has_master_key(host->kind)) {
        CONFLICT(plan,
                 "%s: has the role %s, which cannot change to %s; correct role:, or run `quadhsm "
                 "node remove %s` and give the host an empty data directory",
                 host->name, node_kind_name(kind), node_kind_name(host->kind), host->name);
    } else if (json_is_true(json_object_get(node, "vote_moved"))) {
        NOTE(plan,
             "%s has no vote during its maintenance: run `quadhsm node undrain %s` afterwards",
             host->name, host->name);
    } else if (cli_json_field(view->cluster->status, "repair_after_s") > 0 &&
               (!config->has_repair || config->repair_after_s > 0)) {
        NOTE(plan,
             "%s has the role %s instead of %s, and keeps it because repair is on: correct the "
             "file, or run `quadhsm node %s %s`",
             host->name, node_kind_label(kind), node_kind_name(host->kind),
             votes ? "promote" : "demote", host->name);
    } else {
        deploy_plan_add(plan, votes ? STEP_PROMOTE : STEP_DEMOTE, index);
    }
}

static void plan_membership(const struct view *view, unsigned index, struct deploy_plan *plan)
{
    const struct deploy_seen *seen = &view->seen[index];
    const char *name = view->config->hosts[index].name;

    if (deploy_seen_member(seen)) {
        check_member(view, index, plan);
        if (deploy_is_former(view->cluster->status, name, seen)) {
            CONFLICT(
                plan,
                "%s: has a node's data, but was removed, replaced, or left out by a recovery. "
                "Correct the file, or stop quadhsmd there and move the files of /var/lib/quadhsm "
                "away, so that it joins anew. But if only lost nodes answer, stop those",
                name);
        }
        plan_role(view, index, plan);
    } else if (view->member < view->config->host_count && view->cluster->status == NULL) {
        return; /* a new host is planned when the cluster runs */
    } else if (find_node(view, index) == NULL) {
        deploy_plan_add(plan, STEP_JOIN, index);
    } else if (seen->has_request) {
        deploy_plan_add(plan, STEP_REJOIN, index);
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
        bool founds = view->member == config->host_count && i == first;

        plan_package(view, i, plan);
        plan_start(view, i, founds, plan);
        if (founds) {
            deploy_plan_add(plan, STEP_INIT, i);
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
        deploy_plan_add(plan, STEP_PREFER, 0);
    }
    if (config->has_repair && cli_json_field(view->cluster->status, "repair_after_s") !=
                                  (json_int_t)config->repair_after_s) {
        deploy_plan_add(plan, config->repair_after_s > 0 ? STEP_REPAIR : STEP_REPAIR_OFF, 0);
        if (config->repair_after_s > 0 &&
            deploy_config_count(config, NODE_KIND_REPLICA, NULL) == 0) {
            NOTE(plan, "the file has no replica, so a repair has no node to give a vote to: add a "
                       "host with `role: replica`");
        }
    }
}

static void plan_partitions(const struct view *view, struct deploy_plan *plan)
{
    size_t count = json_array_size(view->cluster->partitions);

    for (unsigned i = 0; i < view->config->partition_count; i++) {
        const struct deploy_partition *partition = &view->config->partitions[i];
        const json_t *found = deploy_json_find(view->cluster->partitions, "name", partition->name);
        const json_t *po = deploy_json_find(json_object_get(found, "roles"), "role", "po");

        if (found != NULL && !json_is_true(json_object_get(po, "has_pin")) &&
            json_is_true(json_object_get(found, "claimable")) != partition->claimable) {
            NOTE(plan, "partition %s stays %sclaimable: set the PIN of po with `quadhsm role init`",
                 partition->name, partition->claimable ? "un" : "");
        }
        if (found == NULL) {
            deploy_plan_add(plan, STEP_PARTITION, i);
            if (count++ == PARTITIONS_DEFAULT) {
                NOTE(plan,
                     "the default limit is %u partitions: if apply stops at %s, run `quadhsm "
                     "cluster limits --partitions N`, and apply again",
                     PARTITIONS_DEFAULT, partition->name);
            }
        } else if (strcmp(cli_json_field_text(found, "export"),
                          deploy_export_names[partition->export]) != 0 ||
                   cli_json_field(found, "max_staleness_s") !=
                       (json_int_t)partition->max_staleness_s) {
            deploy_plan_add(plan, STEP_POLICY, i);
        }
    }
}

/* Return true if the client may use exactly the partitions that the file lists. */
static bool same_uses(const struct view *view, const unsigned *indexes, unsigned count,
                      const json_t *found)
{
    const json_t *partitions = json_object_get(found, "partitions");
    bool same = json_array_size(partitions) == count;

    for (unsigned i = 0; i < count; i++) {
        same = same && deploy_json_has(partitions, view->config->partitions[indexes[i]].name);
    }
    return same;
}

static void plan_clients(const struct view *view, struct deploy_plan *plan)
{
    for (unsigned i = 0; i < view->config->client_count; i++) {
        const struct deploy_client *client = &view->config->clients[i];
        const json_t *found = deploy_json_find(view->cluster->clients, "name", client->name);

        if (found == NULL) {
            deploy_plan_add(plan, STEP_CLIENT, i);
        } else if (!same_uses(view, client->partitions, client->partition_count, found) ||
                   json_is_true(json_object_get(found, "monitor")) != client->monitor ||
                   json_is_true(json_object_get(found, "admin")) != client->admin) {
            NOTE(plan,
                 "client %s is enrolled with other rights than the file says, and keeps them: "
                 "correct the file, or run `quadhsm client grant`, `deny` or `revoke`",
                 client->name);
        }
    }
}

static void note_ports(const struct view *view, struct deploy_plan *plan)
{
    const struct deploy_config *config = view->config;

    if (view->member == config->host_count &&
        (config->client_port < IPPORT_RESERVED || config->peer_port < IPPORT_RESERVED ||
         (config->metrics_port > 0 && config->metrics_port < IPPORT_RESERVED))) {
        NOTE(plan, "a node cannot listen at a port below 1024: choose another, or first lower "
                   "net.ipv4.ip_unprivileged_port_start on each host");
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

/* An officer may have granted more by hand, and programs may depend on it, so nothing is denied. */
static void plan_grants(const struct view *view, unsigned index, const json_t *found,
                        struct deploy_plan *plan)
{
    const struct deploy_gateway *gateway = &view->config->gateways[index];
    const json_t *has = json_object_get(found, "partitions"); /* empty: all */
    size_t kept = json_array_size(json_object_get(found, "access")) == 0 ? json_array_size(has) : 0;

    for (unsigned i = 0; i < gateway->partition_count && json_array_size(has) > 0; i++) {
        if (deploy_json_has(has, view->config->partitions[gateway->partitions[i]].name)) {
            kept++;
        } else {
            deploy_plan_add(plan, STEP_GATEWAY_GRANT, index);
            plan->steps[plan->count - 1].partition = gateway->partitions[i];
        }
    }
    if (gateway->partition_count == 0 && json_array_size(has) > 0) {
        NOTE(plan, "%s may use only some partitions, and the file says all: list them in the file",
             gateway->host.name);
    } else if (gateway->partition_count > 0 &&
               (kept < json_array_size(has) || json_array_size(has) == 0)) {
        NOTE(plan,
             "%s may use more partitions than the file says: list them in the file, or run "
             "`quadhsm client deny %s --partition P`",
             gateway->host.name, gateway->host.name);
    }
}

static void plan_gateway_client(const struct view *view, unsigned index,
                                const struct deploy_seen *seen, struct deploy_plan *plan)
{
    const char *name = view->config->gateways[index].host.name;
    const json_t *found = deploy_json_find(view->cluster->clients, "name", name);
    bool enrolled = found != NULL;

    if (enrolled) {
        plan_grants(view, index, found, plan);
    }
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
            deploy_plan_add(plan, STEP_GATEWAY_ENROLL, index);
        }
        deploy_plan_add(plan, STEP_GATEWAY_DELIVER, index);
    }
}

bool deploy_gateway_is_missing(const json_t *status, const char *name)
{
    const json_t *gateway = deploy_json_find(json_object_get(status, "gateways"), "name", name);

    return json_is_true(json_object_get(gateway, "missing")) ||
           json_is_null(json_object_get(gateway, "last_seen_unix_s"));
}

static void plan_gateway(const struct view *view, unsigned index, struct deploy_plan *plan)
{
    static const struct deploy_seen empty = {.reached = false};
    const struct deploy_seen *seen =
        view->cluster->gateways != NULL ? &view->cluster->gateways[index] : &empty;
    const char *name = view->config->gateways[index].host.name;
    bool runs = strcmp(seen->service, "active") == 0 && seen->has_data;

    if (seen->version[0] == '\0') {
        deploy_plan_add(plan, STEP_GATEWAY_INSTALL, index);
    } else if (seen->compared != 0) {
        NOTE(plan, "%s has %s, and the packages are %s: `quadhsm deploy upgrade` changes that",
             name, seen->version, view->version);
    }
    if (runs && deploy_gateway_is_missing(view->cluster->status, name)) {
        NOTE(plan,
             "%s runs, but reaches no node: see its log, and the endpoints in " DEPLOY_GATEWAY_HOME
             "/client.yaml",
             name);
    }
    plan_gateway_client(view, index, seen, plan);
    plan->edits[NODES_MAX + index] = seen->edits;
    if (seen->edits.config == SEEN_CONFIG_FOREIGN) {
        note_edits(name, GATEWAY_CONFIG_PATH, &seen->edits, plan);
    }
    if (seen->edits.config == SEEN_CONFIG_NONE || seen->edits.config == SEEN_CONFIG_OLD) {
        deploy_plan_add(plan, STEP_GATEWAY_CONFIGURE, index);
    } else if (seen->other_certificate) {
        deploy_plan_add(plan, STEP_GATEWAY_RELOAD, index); /* It also starts a stopped gateway. */
    } else if (!runs) {
        deploy_plan_add(plan, STEP_GATEWAY_START, index);
    }
}

/* ---- the order ---- */

/* Witnesses get their votes after the other nodes, because the cluster refuses more witnesses than
 * hsm nodes. */
static unsigned rank(const struct deploy_config *config, const struct deploy_step *step)
{
    bool late = step->kind >= STEP_JOIN && step->kind <= STEP_PROMOTE &&
                !node_kind_has_master_key(config->hosts[step->index].kind);

    if (step->early) {
        return 2u * STEP_RECONFIGURE - 1;
    }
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
    deploy_config_survives(config, ret_plan->survives);
    while (view.member < config->host_count && !deploy_seen_member(&seen[view.member])) {
        view.member++;
    }
    if (view.member < config->host_count && !has_client) {
        CONFLICT(ret_plan,
                 "%s: belongs to a cluster already, and %s/%s has no client.yaml; name an "
                 "administrator's client.yaml with --config. If making the cluster has failed, see "
                 "the last sections of deploy.md",
                 config->hosts[view.member].name, config->output, config->admin);
    } else if (view.member == config->host_count && has_client) {
        CONFLICT(ret_plan,
                 "no host belongs to a cluster, but there is a client.yaml in %s/%s. If the "
                 "cluster was lost, keep all files, and restore a backup as deploy.md says. "
                 "Otherwise move that folder away to make a new cluster",
                 config->output, config->admin);
    }
    plan_hosts(&view, ret_plan);
    ret_plan->partial = view.member < config->host_count && cluster->status == NULL;
    if (!ret_plan->partial) {
        plan_placement(&view, ret_plan);
        plan_partitions(&view, ret_plan);
        plan_clients(&view, ret_plan);
        deploy_controls_plan(config, seen, cluster, ret_plan);
    }
    note_ports(&view, ret_plan);
    note_others(&view, ret_plan);
    sort_steps(config, ret_plan);
    make_room_for_voters(&view, ret_plan);
    for (unsigned i = 0; i < config->gateway_count && !ret_plan->partial; i++) {
        plan_gateway(&view, i, ret_plan);
    }
    if (!ret_plan->partial) {
        deploy_controls_plan_last(config, cluster, ret_plan);
    }
}
