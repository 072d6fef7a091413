/* Plans packages, configurations, joins and roles. node_steps.c runs these steps. */
#include "cli/deploy/node_plan.h"

#include <string.h>

#include "cli/deploy/removed.h"

static const char *unlock_text(const struct deploy_unlock *unlock)
{
    return unlock->method == CONFIG_UNLOCK_MEMBER ? "member" : unlock->file;
}

static void check_member(const struct deploy_view *view, unsigned index, struct deploy_plan *plan)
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

static void plan_package(const struct deploy_view *view, unsigned index, struct deploy_plan *plan)
{
    const struct deploy_seen *seen = &view->seen[index];
    const char *name = view->config->hosts[index].name;
    bool empty = seen->version[0] == '\0';
    /* A host of another build gets quadhsm-chaos with its upgrade. */
    bool chaos = view->config->chaos && !seen->has_chaos && seen->compared == 0;

    if (chaos && empty) {
        deploy_plan_add(plan, STEP_CHAOS, index); /* It comes with the other packages. */
    } else if (chaos) {
        deploy_plan_install(plan, STEP_CHAOS, index, seen);
    }
    if ((empty || chaos) && view->version[0] == '\0') {
        CONFLICT(plan,
                 "%s: %s are named; make them with scripts/package, and name their folder with "
                 "--packages or packages:",
                 name,
                 empty ? "has no packages, and none" : "lacks quadhsm-chaos, and no packages");
    }
    if (empty || (seen->replace && seen->compared < 0 && !deploy_seen_member(seen))) {
        deploy_plan_install(plan, STEP_INSTALL, index, seen);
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

struct deploy_unlock deploy_node_plan_first_unlock(const struct deploy_host *host)
{
    return host->unlock.method == CONFIG_UNLOCK_MEMBER
               ? (struct deploy_unlock){.file = DEPLOY_UNLOCK_FILE}
               : host->unlock;
}

static void plan_start(const struct deploy_view *view, unsigned index, bool founds,
                       struct deploy_plan *plan)
{
    const struct deploy_host *host = &view->config->hosts[index];
    const struct deploy_seen *seen = &view->seen[index];
    struct deploy_edits *edits = &plan->edits[index];
    bool is_member = deploy_seen_member(seen), writes, early;
    bool foreign = seen->edits.config == SEEN_CONFIG_FOREIGN;

    *edits = seen->edits;
    writes = edits->config == SEEN_CONFIG_NONE || edits->config == SEEN_CONFIG_OLD;
    deploy_plan_note_edits(host->name, "/etc/quadhsm/node.yaml", edits, plan);
    if (foreign && edits->other_region && !is_member) {
        CONFLICT(plan,
                 "%s: would join in another region than %s, and stay there; correct or remove its "
                 "/etc/quadhsm/node.yaml",
                 host->name, host->region);
    } else if (!foreign && founds && host->unlock.method == CONFIG_UNLOCK_MEMBER) {
        edits->unlock = deploy_node_plan_first_unlock(host);
        edits->other_unlock = writes = true;
    } else if (!foreign && (!is_member || edits->config == SEEN_CONFIG_NONE)) {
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
        deploy_plan_change(plan, "unlock",
                           unlock_text(early ? &seen->edits.unlock : &edits->unlock),
                           unlock_text(&host->unlock));
    }
}

/* Return the cluster's node with the name of this host, or NULL. */
static const json_t *find_node(const struct deploy_view *view, unsigned index)
{
    return deploy_json_find(json_object_get(view->cluster->status, "nodes"), "node",
                            view->config->hosts[index].name);
}

static void plan_role(const struct deploy_view *view, unsigned index, struct deploy_plan *plan)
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

static bool is_heard(const struct deploy_view *view, unsigned index)
{
    return json_is_true(json_object_get(find_node(view, index), "connected"));
}

/* The cluster's majority may rest on a node that it still hears. */
static void check_unheard(const struct deploy_view *view, unsigned index, struct deploy_plan *plan)
{
    if (is_heard(view, index)) {
        CONFLICT(plan,
                 "%s: the cluster still hears a node of this name; stop that node, or correct the "
                 "address",
                 view->config->hosts[index].name);
    }
}

static void plan_membership(const struct deploy_view *view, unsigned index,
                            struct deploy_plan *plan)
{
    const struct deploy_seen *seen = &view->seen[index];
    const char *name = view->config->hosts[index].name;

    if (deploy_seen_member(seen)) {
        check_member(view, index, plan);
        if (deploy_is_former(view->cluster->status, name, seen)) {
            CONFLICT(plan,
                     "%s: has a node's data, but was removed, replaced, or left out by a recovery. "
                     "Correct the file, or let it join anew with `quadhsm deploy replace FILE %s`. "
                     "But if only lost nodes answer, stop those",
                     name, name);
        }
        plan_role(view, index, plan);
    } else if (view->member < view->config->host_count && view->cluster->status == NULL) {
        return; /* a new host is planned when the cluster runs */
    } else if (find_node(view, index) == NULL) {
        deploy_plan_add(plan, STEP_JOIN, index);
    } else if (seen->has_request) {
        deploy_plan_add(plan, STEP_REJOIN, index);
    } else if (seen->replace) {
        check_unheard(view, index, plan);
        deploy_plan_add(plan, STEP_REPLACE, index);
    } else {
        CONFLICT(plan,
                 "%s: belongs to the cluster, but this host has an empty data directory; run "
                 "`quadhsm deploy replace FILE %s` if its old directory is lost",
                 name, name);
    }
}

/* ---- rebuilding a node that has data ---- */

/* A node that works is left alone, so that a second run does not undo the first. */
static bool needs_rebuilding(const struct deploy_view *view, unsigned index)
{
    const struct deploy_seen *seen = &view->seen[index];

    return seen->replace && view->cluster->status != NULL && deploy_seen_member(seen) &&
           (seen->state[0] == '\0' || !is_heard(view, index) ||
            deploy_is_former(view->cluster->status, view->config->hosts[index].name, seen));
}

/* A wrong address or a wrong name must not take the data from a node that is needed. */
static void check_old_data(const struct deploy_view *view, unsigned index, struct deploy_plan *plan)
{
    const struct deploy_seen *seen = &view->seen[index];
    const char *name = view->config->hosts[index].name;

    for (unsigned i = 0; i < view->config->host_count; i++) {
        const char *other = view->config->hosts[i].name;

        if (is_heard(view, i) && view->seen[i].origin != 0 && seen->origin != 0 &&
            view->seen[i].origin != seen->origin) {
            CONFLICT(plan,
                     "%s: has the data of another cluster than %s; correct the address, or move "
                     "the files of /var/lib/quadhsm away there",
                     name, other);
            return;
        }
    }
    if (seen->node[0] != '\0' && strcmp(seen->node, name) != 0) {
        check_member(view, index, plan);
    } else if (seen->generation > (uint64_t)cli_json_field(view->cluster->status, "generation")) {
        CONFLICT(plan,
                 "%s: was recovered or restored later than the nodes that answer; stop those "
                 "nodes, and replace them instead",
                 name);
    }
}

void deploy_node_plan_foresee(const struct deploy_seen *seen, unsigned index,
                              enum deploy_step_kind last, struct deploy_plan *plan)
{
    if (deploy_seen_member(seen)) {
        deploy_plan_add(plan, STEP_SET_ASIDE, index);
    }
    if (deploy_seen_outdated(seen)) {
        deploy_plan_install(plan, STEP_INSTALL, index, seen);
    }
    if (seen->version[0] == '\0' && plan->version[0] == '\0') {
        CONFLICT(plan, "%s: has no packages; name their folder with --packages or packages:",
                 plan->config->hosts[index].name);
    }
    deploy_plan_add(plan, STEP_START, index);
    deploy_plan_add(plan, last, index);
}

/* A node that joins gets only what the file says, which may be looser than what the others have. */
static void check_kept(const struct deploy_view *view, unsigned index, struct deploy_plan *plan)
{
    const struct deploy_host *host = &view->config->hosts[index];

    for (unsigned i = 0; node_kind_serves(host->kind) && i < view->config->host_count; i++) {
        const struct deploy_edits *edits = &view->seen[i].edits;

        if (edits->keeps_unlock || edits->kept.list[0] != '\0') {
            CONFLICT(plan,
                     "%s: would lack what %s has and the file leaves out (%s); write that in the "
                     "file, for all hosts or for that one",
                     host->name, view->config->hosts[i].name,
                     edits->keeps_unlock ? "unlock:" : edits->kept.list);
            return;
        }
    }
}

static void note_firewall(const struct deploy_view *view, unsigned index, struct deploy_plan *plan)
{
    const struct deploy_config *config = view->config;

    if (view->seen[index].has_firewalld && !deploy_seen_member(&view->seen[index])) {
        NOTE(plan, "%s runs firewalld: see that the TCP ports %u and %u are open there",
             config->hosts[index].name, (unsigned)config->client_port, (unsigned)config->peer_port);
    }
}

void deploy_node_plan(const struct deploy_view *view, struct deploy_plan *plan)
{
    const struct deploy_config *config = view->config;
    unsigned first = 0;

    while (view->member == config->host_count && !node_kind_may_lead(config->hosts[first].kind)) {
        first++;
    }
    for (unsigned i = 0; i < config->host_count; i++) {
        bool founds = view->member == config->host_count && i == first;

        if (view->seen[i].absent) {
            if (!view->seen[i].replace) {
                (void)deploy_removed(view->cluster, THING_NODE, config->hosts[i].name, plan);
            }
            continue;
        }
        note_firewall(view, i, plan);
        if (needs_rebuilding(view, i) || !deploy_seen_member(&view->seen[i])) {
            check_kept(view, i, plan);
        }
        if (needs_rebuilding(view, i)) {
            check_old_data(view, i, plan);
            check_unheard(view, i, plan);
            deploy_node_plan_foresee(&view->seen[i], i,
                                     find_node(view, i) != NULL ? STEP_REPLACE : STEP_JOIN, plan);
            continue;
        }
        plan_package(view, i, plan);
        plan_start(view, i, founds, plan);
        if (founds) {
            deploy_plan_add(plan, STEP_INIT, i);
        } else {
            plan_membership(view, i, plan);
        }
    }
}
