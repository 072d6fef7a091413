/* Plans packages, configurations, joins and roles. node_steps.c runs these steps. */
#include <string.h>

#include "cli/deploy/plan.h"

static const char *unlock_text(const struct deploy_unlock *unlock)
{
    return unlock->method == CONFIG_UNLOCK_MEMBER ? "member" : unlock->file;
}

static void check_member(struct deploy_plan *plan, unsigned index)
{
    const struct deploy_host *host = &plan->config->hosts[index];
    const struct deploy_seen *seen = &plan->world->nodes[index];
    const struct deploy_seen *member = &plan->world->nodes[plan->first];

    if (!deploy_seen_answers(seen)) {
        return; /* the node is checked again once it runs */
    }
    if (strcmp(seen->node, host->name) != 0) {
        CONFLICT(plan, "%s: its node is called %s; correct the name or the address", host->name,
                 seen->node);
    } else if (deploy_seen_answers(member) && strcmp(seen->cluster_id, member->cluster_id) != 0) {
        CONFLICT(plan,
                 "%s: belongs to another cluster than %s; correct the address, or give it an "
                 "empty data directory",
                 host->name, plan->config->hosts[plan->first].name);
    } else if (seen->cluster[0] != '\0' && strcmp(seen->cluster, plan->config->cluster) != 0) {
        CONFLICT(plan, "%s: belongs to the cluster %s; correct cluster: or the address", host->name,
                 seen->cluster);
    }
    if (seen->no_metrics && seen->edits.config != SEEN_CONFIG_OLD) {
        NOTE(plan, "%s cannot serve its metrics: `journalctl -u quadhsmd` there says why",
             host->name);
    }
    /* A doubtful node calls itself starting, and so does one that waits for the other members. */
    if (seen->state == HOST_STARTING && deploy_world_is_doubtful(plan->world, index)) {
        NOTE(plan, "%s is doubtful: if that lasts, do what `quadhsm status` advises", host->name);
    } else if (seen->state == HOST_LOCKED ||
               (seen->state == HOST_STARTING && !plan->world->cluster.quorum)) {
        NOTE(plan, "%s is %slocked: run `quadhsm node unlock` there, with --share if it has shares",
             host->name, seen->state == HOST_STARTING ? "starting, and may be " : "");
    }
}

static void plan_package(struct deploy_plan *plan, unsigned index)
{
    const struct deploy_seen *seen = &plan->world->nodes[index];
    const char *name = plan->config->hosts[index].name;
    bool empty = seen->version[0] == '\0';
    /* A host of another build gets quadhsm-chaos with its upgrade. */
    bool chaos = plan->config->chaos && !seen->has_chaos && seen->compared == 0;

    if (chaos) {
        deploy_plan_add(plan, STEP_CHAOS, index);
    }
    if (chaos && !empty && plan->world->version[0] == '\0') {
        CONFLICT(plan,
                 "%s: lacks quadhsm-chaos, and no packages are named; make them with "
                 "scripts/package, and name their folder with --packages or packages:",
                 name);
    }
    if (empty || (!deploy_seen_member(seen) && deploy_builds_installs(plan, index))) {
        deploy_plan_add(plan, STEP_INSTALL, index);
    } else if (seen->compared > 0) {
        NOTE(plan,
             "%s has %s, which is newer than the packages %s: name its packages as packages: in "
             "the file",
             name, seen->version, plan->world->version);
    } else if (seen->compared < 0) {
        NOTE(plan, "%s has %s, and the packages are %s: `quadhsm deploy upgrade FILE` changes that",
             name, seen->version, plan->world->version);
        deploy_builds_note_way_back(plan);
    } else if (seen->former_build && deploy_seen_member(seen)) {
        NOTE(plan,
             "%s still runs the build from before %s was installed: `quadhsm deploy upgrade FILE` "
             "restarts it",
             name, seen->version);
    }
}

struct deploy_unlock deploy_first_unlock(const struct deploy_host *host)
{
    return host->unlock.method == CONFIG_UNLOCK_MEMBER
               ? (struct deploy_unlock){.file = DEPLOY_UNLOCK_FILE}
               : host->unlock;
}

static void plan_start(struct deploy_plan *plan, unsigned index, bool founds)
{
    const struct deploy_host *host = &plan->config->hosts[index];
    const struct deploy_seen *seen = &plan->world->nodes[index];
    struct deploy_edits *edits = &plan->edits[index];
    bool is_member = deploy_seen_member(seen), writes, early;
    bool foreign = seen->edits.config == SEEN_CONFIG_FOREIGN;

    *edits = seen->edits;
    writes = edits->config == SEEN_CONFIG_NONE || edits->config == SEEN_CONFIG_OLD;
    deploy_plan_note_edits(plan, host->name, "/etc/quadhsm/node.yaml", edits);
    if (foreign && edits->other_region && !is_member) {
        CONFLICT(plan,
                 "%s: would join in another region than %s, and stay there; correct or remove its "
                 "/etc/quadhsm/node.yaml",
                 host->name, host->region);
    } else if (!foreign && founds && host->unlock.method == CONFIG_UNLOCK_MEMBER) {
        edits->unlock = deploy_first_unlock(host);
        edits->other_unlock = writes = true;
    } else if (!foreign && (!is_member || edits->config == SEEN_CONFIG_NONE)) {
        writes = writes || edits->other_unlock;
        edits->unlock = host->unlock;
        edits->other_unlock = false;
    }
    early = is_member && edits->unlock.method == CONFIG_UNLOCK_MEMBER &&
            deploy_seen_answers(seen) && seen->state != HOST_LOCKED;
    if (early && !plan->world->cluster.quorum) {
        return; /* Only the cluster knows whether this node would get its key again. */
    }
    if (early && edits->other_unlock) { /* Perhaps nobody would unlock it after another restart. */
        edits->unlock = host->unlock;
    }
    if (writes) { /* A node that is down starts first, because the other restarts wait for it. */
        deploy_plan_add(
            plan, is_member && deploy_seen_answers(seen) ? STEP_RECONFIGURE : STEP_START, index);
    } else if (!deploy_seen_answers(seen) ||
               (!is_member && (seen->former_build || deploy_builds_installs(plan, index)))) {
        deploy_plan_add(plan, STEP_START_OLD, index);
    }
    if (edits->other_unlock && (!is_member || plan->world->cluster.quorum)) {
        deploy_plan_add(plan, STEP_REKEY, index)->early = early;
        deploy_plan_change(plan, "unlock",
                           unlock_text(early ? &seen->edits.unlock : &edits->unlock),
                           unlock_text(&host->unlock));
    }
}

/* Without a majority, the list of nodes may be an old one. */
static const struct facts_node *find_node(const struct deploy_plan *plan, unsigned index)
{
    return plan->world->cluster.quorum ? deploy_world_node(plan->world, index) : NULL;
}

static void plan_role(struct deploy_plan *plan, unsigned index)
{
    const struct deploy_config *config = plan->config;
    const struct deploy_host *host = &config->hosts[index];
    const struct facts_node *node = find_node(plan, index);
    const char *region = node != NULL ? node->region : "";
    enum node_kind kind = node != NULL ? node->kind : host->kind;
    bool votes = node_kind_votes(host->kind);

    if (region[0] != '\0' && strcmp(region, host->region) != 0) {
        (void)snprintf(plan->survives, sizeof plan->survives,
                       "the regions differ from the file: ask `quadhsm doctor` what can be lost");
        NOTE(plan,
             "%s stays in the region %s, in which it has joined: correct the file, or run `quadhsm "
             "node remove %s` and give the host an empty data directory",
             host->name, region, host->name);
    }
    if (kind == host->kind) {
        return;
    }
    if (node_kind_has_master_key(kind) != node_kind_has_master_key(host->kind)) {
        CONFLICT(plan,
                 "%s: has the role %s, which cannot change to %s; correct role:, or run `quadhsm "
                 "node remove %s` and give the host an empty data directory",
                 host->name, node_kind_name(kind), node_kind_name(host->kind), host->name);
    } else if (node->vote_moved) {
        NOTE(plan,
             "%s has no vote during its maintenance: run `quadhsm node undrain %s` afterwards",
             host->name, host->name);
    } else if (plan->world->cluster.facts.repair_after_s > 0 &&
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

static void plan_membership(struct deploy_plan *plan, unsigned index)
{
    const struct deploy_seen *seen = &plan->world->nodes[index];
    const char *name = plan->config->hosts[index].name;

    if (deploy_seen_member(seen)) {
        check_member(plan, index);
        if (seen->former) {
            CONFLICT(plan,
                     "%s: has a node's data, but was removed, replaced, or left out by a recovery. "
                     "Correct the file, or let it join anew with `quadhsm deploy replace FILE %s`. "
                     "But if only lost nodes answer, stop those",
                     name, name);
        }
        plan_role(plan, index);
    } else if (plan->first < plan->config->host_count && !plan->world->cluster.quorum) {
        return; /* a new host is planned when the cluster runs */
    } else if (find_node(plan, index) == NULL) {
        deploy_plan_add(plan, STEP_JOIN, index);
    } else if (seen->has_request) {
        deploy_plan_add(plan, STEP_REJOIN, index);
    } else if (DEPLOY_HAS(plan->rebuilt, index)) {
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
static bool needs_rebuilding(const struct deploy_plan *plan, unsigned index)
{
    const struct deploy_seen *seen = &plan->world->nodes[index];

    const struct facts_node *node = find_node(plan, index);

    return DEPLOY_HAS(plan->rebuilt, index) && plan->world->cluster.quorum &&
           deploy_seen_member(seen) &&
           (!deploy_seen_answers(seen) || seen->former || node == NULL || !node->connected);
}

void deploy_plan_foresee(struct deploy_plan *plan, unsigned index, enum deploy_step_kind last)
{
    const struct deploy_seen *seen = &plan->world->nodes[index];

    plan->edits[index] = (struct deploy_edits){.unlock = plan->config->hosts[index].unlock};
    if (deploy_seen_member(seen)) {
        deploy_plan_add(plan, STEP_SET_ASIDE, index);
    }
    if (deploy_builds_installs(plan, index)) {
        deploy_plan_add(plan, STEP_INSTALL, index);
    } else if (seen->compared > 0) {
        NOTE(plan,
             "%s keeps %s, which is newer than the packages: to install those, give --packages",
             plan->config->hosts[index].name, seen->version);
    }
    deploy_plan_add(plan, STEP_START, index);
    deploy_plan_add(plan, last, index);
}

void deploy_plan_foresee_joins(struct deploy_plan *plan, uint64_t nodes, enum deploy_step_kind last)
{
    unsigned before = plan->count;

    for (unsigned i = 0; i < plan->config->host_count; i++) {
        if (DEPLOY_HAS(nodes, i) && deploy_seen_reached(&plan->world->nodes[i])) {
            deploy_plan_foresee(plan, i, last);
        }
    }
    plan->foreseen += plan->count - before;
}

void deploy_plan_undrains(struct deploy_plan *plan)
{
    for (unsigned i = 0; i < plan->config->host_count; i++) {
        if (deploy_world_own_drain(plan->world, i) && !DEPLOY_HAS(plan->absent, i) &&
            !plan->world->nodes[i].former && !needs_rebuilding(plan, i) &&
            deploy_seen_member(&plan->world->nodes[i])) {
            deploy_plan_add(plan, STEP_UNDRAIN, i);
        }
    }
}

/* A node that joins gets only what the file says, which may be looser than what the others have. */
static void check_kept(struct deploy_plan *plan, unsigned index)
{
    const struct deploy_host *host = &plan->config->hosts[index];

    for (unsigned i = 0; node_kind_serves(host->kind) && i < plan->config->host_count; i++) {
        const struct deploy_edits *edits = &plan->world->nodes[i].edits;

        if (edits->keeps_unlock || edits->kept.list[0] != '\0') {
            CONFLICT(plan,
                     "%s: would lack what %s has and the file leaves out (%s); write that in the "
                     "file, for all hosts or for that one",
                     host->name, plan->config->hosts[i].name,
                     edits->keeps_unlock ? "unlock:" : edits->kept.list);
            return;
        }
    }
}

static void note_firewall(struct deploy_plan *plan, unsigned index)
{
    const struct deploy_config *config = plan->config;

    if (plan->world->nodes[index].has_firewalld &&
        !deploy_seen_member(&plan->world->nodes[index])) {
        NOTE(plan, "%s runs firewalld: see that the TCP ports %u and %u are open there",
             config->hosts[index].name, (unsigned)config->client_port, (unsigned)config->peer_port);
    }
}

void deploy_plan_nodes(struct deploy_plan *plan)
{
    const struct deploy_config *config = plan->config;
    unsigned first = 0;

    while (plan->first == config->host_count && !node_kind_may_lead(config->hosts[first].kind)) {
        first++;
    }
    for (unsigned i = 0; i < config->host_count; i++) {
        bool founds = plan->first == config->host_count && i == first;

        if (DEPLOY_HAS(plan->absent, i)) {
            if (!DEPLOY_HAS(plan->rebuilt, i)) {
                (void)deploy_plan_removed(plan, THING_NODE, config->hosts[i].name, true);
            }
            continue;
        }
        note_firewall(plan, i);
        if (needs_rebuilding(plan, i) || !deploy_seen_member(&plan->world->nodes[i])) {
            check_kept(plan, i);
        }
        if (needs_rebuilding(plan, i)) {
            deploy_plan_foresee(plan, i, find_node(plan, i) != NULL ? STEP_REPLACE : STEP_JOIN);
            continue;
        }
        plan_package(plan, i);
        plan_start(plan, i, founds);
        if (founds) {
            deploy_plan_add(plan, STEP_INIT, i);
        } else {
            plan_membership(plan, i);
        }
    }
}
