/* Lets each topic add its steps, and sorts them. See planner.h. */
#include "cli/deploy/planner.h"

#include <netinet/in.h>
#include <string.h>

#include "cli/deploy/backups.h"
#include "cli/deploy/clients.h"
#include "cli/deploy/controls.h"
#include "cli/deploy/gateway_plan.h"
#include "cli/deploy/node_plan.h"
#include "cli/deploy/partitions.h"
#include "cli/deploy/placement.h"

static void note_ports(const struct deploy_view *view, struct deploy_plan *plan)
{
    const struct deploy_config *config = view->config;

    if (view->member == config->host_count &&
        (config->client_port < IPPORT_RESERVED || config->peer_port < IPPORT_RESERVED ||
         (config->metrics_port > 0 && config->metrics_port < IPPORT_RESERVED))) {
        NOTE(plan, "a node cannot listen at a port below 1024: choose another, or first lower "
                   "net.ipv4.ip_unprivileged_port_start on each host");
    }
}

static void note_others(const struct deploy_view *view, struct deploy_plan *plan)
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

/* ---- the order ---- */

/* Witnesses get their votes after the other nodes, because the cluster refuses more witnesses than
 * hsm nodes. */
static unsigned rank(const struct deploy_config *config, const struct deploy_step *step)
{
    bool late = step->kind >= STEP_REPLACE && step->kind <= STEP_PROMOTE &&
                !node_kind_has_master_key(config->hosts[step->index].kind);

    if (step->kind == STEP_LIMIT) { /* A new client has all roles until then. */
        return 2u * STEP_CLIENT;
    }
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
static void make_room_for_voters(const struct deploy_view *view, struct deploy_plan *plan)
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
    struct deploy_view view = {config, seen, cluster, version, 0};

    deploy_plan_begin(config, version, ret_plan);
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
                 "cluster was lost, keep all files, and run `quadhsm deploy restore`. "
                 "Otherwise move that folder away to make a new cluster",
                 config->output, config->admin);
    }
    deploy_node_plan(&view, ret_plan);
    ret_plan->partial = view.member < config->host_count && cluster->status == NULL;
    if (!ret_plan->partial) {
        deploy_placement_plan(&view, ret_plan);
        deploy_partitions_plan(&view, ret_plan);
        deploy_clients_plan(&view, ret_plan);
        deploy_controls_plan(config, seen, cluster, ret_plan);
        deploy_backups_plan(&view, ret_plan);
    }
    if (cluster->trail_unread) {
        NOTE(ret_plan, "apply adds nothing that the audit trail shows as removed: log in to see "
                       "that in the plan, with --password-file or --user");
    }
    note_ports(&view, ret_plan);
    note_others(&view, ret_plan);
    sort_steps(config, ret_plan);
    make_room_for_voters(&view, ret_plan);
    if (!ret_plan->partial) {
        deploy_gateway_plan(&view, ret_plan);
        deploy_controls_plan_last(config, cluster, ret_plan);
        deploy_backups_plan_last(&view, ret_plan);
    }
}
