/* Plans and describes the steps of gateways. gateway.c and gateway_client.c do the work.
 *
 * A gateway is rebuilt in this order, so that each state in between leads to the next step:
 *
 *   revoke --> succeed --> deliver --> configure or start --> give the users back
 *
 * The cluster remembers a revoked gateway with its partitions and users (hsm/succession.h). */
#include "cli/deploy/gateway_plan.h"

#include <string.h>

#include "cli/deploy/gateway.h"
#include "cli/deploy/gateway_client.h"
#include "cli/deploy/gateway_users.h"
#include "cli/deploy/removed.h"
#include "cli/deploy/rights.h"

bool deploy_gateway_is_missing(const json_t *status, const char *name)
{
    const json_t *gateway = deploy_json_find(json_object_get(status, "gateways"), "name", name);

    return json_is_true(json_object_get(gateway, "missing")) ||
           json_is_null(json_object_get(gateway, "last_seen_unix_s"));
}

/* All that is known about one gateway. */
struct gateway {
    const struct deploy_view *view;
    unsigned index;
    const char *name;
    const struct deploy_seen *seen;
    const struct deploy_gateway_client *client;
    const json_t *enrolled, *revoked; /* from the cluster's lists; NULL: it is not there */
    bool runs;
};

static struct gateway gateway_at(const struct deploy_view *view, unsigned index)
{
    static const struct deploy_seen empty = {.reached = false};
    const struct deploy_cluster *cluster = view->cluster;
    const struct deploy_seen *seen = cluster->gateways != NULL ? &cluster->gateways[index] : &empty;
    const char *name = view->config->gateways[index].host.name;

    return (struct gateway){
        .view = view,
        .index = index,
        .name = name,
        .seen = seen,
        .client = &cluster->gateway_clients[index],
        .enrolled = deploy_json_find(cluster->clients, "name", name),
        .revoked = deploy_json_find(cluster->revoked_gateways, "name", name),
        .runs = strcmp(seen->service, "active") == 0 && seen->has_data,
    };
}

/* Does `cluster status` call the gateway "present", or "missing"? */
static bool status_says(const struct gateway *gateway, const char *word)
{
    const json_t *all = json_object_get(gateway->view->cluster->status, "gateways");

    return json_is_true(json_object_get(deploy_json_find(all, "name", gateway->name), word));
}

/* The nodes miss a gateway that runs, although its client has just worked from its host. */
static bool hangs(const struct gateway *gateway)
{
    return gateway->seen->replace && !gateway->client->unreached &&
           !gateway->client->lacks_endpoints && status_says(gateway, "missing");
}

/* Return why the gateway must be rebuilt, or NULL. */
static const char *find_fault(const struct gateway *gateway)
{
    const struct deploy_seen *seen = gateway->seen;

    if (gateway->enrolled == NULL && gateway->revoked != NULL) {
        return "was revoked";
    }
    if (gateway->enrolled == NULL) {
        return seen->has_data || gateway->client->has_folder ||
                       deploy_removed(gateway->view->cluster, THING_GATEWAY, gateway->name, NULL)
                   ? "has a client that the cluster does not know"
                   : NULL;
    }
    if (!seen->has_data) {
        return seen->has_request && gateway->client->deliverable
                   ? NULL
                   : "is enrolled, but its host lacks the client";
    }
    if (gateway->client->refused) {
        return "has a client that the cluster does not accept";
    }
    return seen->replace && !gateway->runs && !seen->unstarted ? "does not run" : NULL;
}

static void plan_enrolment(const struct gateway *gateway, enum deploy_step_kind kind,
                           struct deploy_plan *plan)
{
    if (!deploy_rights_plan_new(gateway->view, kind, gateway->index, plan)) {
        CONFLICT(plan, "%s: none of its partitions is left; restore one, or correct the file",
                 gateway->name);
    }
}

/* Any node that serves may get the request. */
static void plan_revocation(const struct gateway *gateway, struct deploy_plan *plan)
{
    for (unsigned i = 0; i < gateway->view->config->host_count; i++) {
        const struct deploy_seen *node = &gateway->view->seen[i];

        if (node->forgets_users && node_kind_serves(node->kind) && !node->superseded &&
            strcmp(node->state, "ready") == 0) {
            CONFLICT(plan,
                     "%s: node %s is too old to remember its users; run `quadhsm deploy upgrade` "
                     "first. Or run `quadhsm client revoke %s`, this command, and `quadhsm user "
                     "gateways` for each user",
                     gateway->name, node->node, gateway->name);
            return;
        }
    }
    deploy_plan_add(plan, STEP_GATEWAY_REVOKE, gateway->index);
}

static void plan_successor(const struct gateway *gateway, struct deploy_plan *plan)
{
    const json_t *old = gateway->enrolled != NULL ? gateway->enrolled : gateway->revoked;

    if (json_is_false(json_object_get(gateway->enrolled, "gateway"))) {
        CONFLICT(plan, "%s: the client of this name is no gateway; give the gateway another name",
                 gateway->name);
    } else if (gateway->enrolled != NULL) {
        plan_revocation(gateway, plan);
    }
    if (old != NULL && json_array_size(json_object_get(old, "access")) == 0) {
        NOTE(plan, "%s had no partition left, so it gets those of the file, without any users",
             gateway->name);
    }
    if (json_array_size(json_object_get(old, "access")) > 0) {
        deploy_plan_add(plan, STEP_GATEWAY_SUCCEED, gateway->index);
        /* These count only if an older node revokes the gateway, and so forgets its partitions. */
        plan->steps[plan->count - 1].partitions =
            gateway->view->config->gateways[gateway->index].rights.partitions;
    } else {
        plan_enrolment(gateway, STEP_GATEWAY_SUCCEED, plan);
    }
    deploy_plan_add(plan, STEP_GATEWAY_DELIVER, gateway->index);
}

/* A gateway that the nodes hear learns their addresses from them, so it needs no restart. */
static void plan_endpoints(const struct gateway *gateway, struct deploy_plan *plan)
{
    const json_t *status = gateway->view->cluster->status;
    bool unheard = gateway->runs && !status_says(gateway, "present");

    if (gateway->client->lacks_endpoints) {
        deploy_plan_add(plan, unheard ? STEP_GATEWAY_RECONNECT : STEP_GATEWAY_ENDPOINTS,
                        gateway->index);
    }
    if (gateway->client->unreached) {
        NOTE(plan,
             "%s cannot use the cluster: run `quadhsm client check --config " DEPLOY_GATEWAY_HOME
             "/client.yaml` on its host",
             gateway->name);
    } else if (gateway->runs && !gateway->seen->replace && !gateway->client->lacks_endpoints &&
               deploy_gateway_is_missing(status, gateway->name)) {
        NOTE(plan,
             "%s runs, but reaches no node: see its log, and the endpoints in " DEPLOY_GATEWAY_HOME
             "/client.yaml",
             gateway->name);
    }
}

static void plan_client(const struct gateway *gateway, struct deploy_plan *plan)
{
    if (gateway->enrolled != NULL) {
        deploy_rights_plan(gateway->view, AT_GATEWAY, gateway->index, gateway->enrolled, plan);
    } else {
        plan_enrolment(gateway, STEP_GATEWAY_ENROLL, plan);
    }
    if (gateway->seen->has_data) {
        plan_endpoints(gateway, plan);
    } else {
        deploy_plan_add(plan, STEP_GATEWAY_DELIVER, gateway->index);
    }
}

static void plan_service(const struct gateway *gateway, bool runs, struct deploy_plan *plan)
{
    const struct deploy_seen *seen = gateway->seen;
    unsigned index = gateway->index;

    plan->edits[NODES_MAX + index] = seen->edits;
    deploy_plan_note_edits(gateway->name, GATEWAY_CONFIG_PATH, &seen->edits, plan);
    if (runs && seen->replace) {
        return;
    }
    if (seen->edits.config == SEEN_CONFIG_NONE || seen->edits.config == SEEN_CONFIG_OLD) {
        deploy_plan_add(plan, STEP_GATEWAY_CONFIGURE, index);
    } else if (seen->other_certificate || (seen->replace && seen->wrong_file)) {
        deploy_plan_add(plan, STEP_GATEWAY_RELOAD, index); /* It also starts a stopped gateway. */
    } else if (!runs) {
        deploy_plan_add(plan, STEP_GATEWAY_START, index);
    }
}

/* Returns true if the command may give users back to the gateway after these steps. */
static bool plan_gateway(const struct gateway *gateway, struct deploy_plan *plan)
{
    const struct deploy_seen *seen = gateway->seen;
    const char *fault = find_fault(gateway), *name = gateway->name;
    bool waits = deploy_gateway_users_wait(gateway->view->cluster->revoked_gateways, name);

    if (fault != NULL && !seen->replace) {
        NOTE(plan,
             "%s %s: `quadhsm deploy replace FILE %s` rebuilds it, and gives it its users back",
             name, fault, name);
        return false;
    }
    if (seen->version[0] == '\0') {
        deploy_plan_install(plan, STEP_GATEWAY_INSTALL, gateway->index, seen);
    } else if (seen->compared != 0) {
        NOTE(plan, "%s has %s, and the packages are %s: `quadhsm deploy upgrade` changes that",
             name, seen->version, gateway->view->version);
    }
    if (fault != NULL) {
        plan_successor(gateway, plan);
    } else {
        plan_client(gateway, plan);
    }
    plan_service(gateway, gateway->runs && fault == NULL && !hangs(gateway), plan);
    if (waits && !seen->replace) {
        NOTE(plan, "%s refuses the users of its predecessor: see `quadhsm gateway revoked`", name);
    }
    /* If the host reaches no node, the enrolled client may be somebody else's. */
    return seen->replace && (fault != NULL || (waits && !gateway->client->unreached));
}

/* One step after the last gateway serves them all, so that a partition needs only one approval. */
void deploy_gateway_plan(const struct deploy_view *view, struct deploy_plan *plan)
{
    uint64_t replaced = 0;
    unsigned last = 0;

    for (unsigned i = 0; i < view->config->gateway_count; i++) {
        struct gateway gateway = gateway_at(view, i);

        if (!gateway.seen->absent && plan_gateway(&gateway, plan)) {
            replaced |= DEPLOY_HOST(i);
            last = i;
        }
    }
    if (replaced != 0 && view->cluster->has_consent) {
        deploy_plan_add(plan, STEP_GATEWAY_USERS, last);
        plan->steps[plan->count - 1].gateways = replaced;
    }
}

/* ---- the steps ---- */

static int install(struct deploy *deploy, const struct deploy_step *step)
{
    return deploy_install_at(deploy, &deploy->config->gateways[step->index].host, true,
                             &deploy->plan->choices[NODES_MAX + step->index]);
}

static int configure(struct deploy *deploy, const struct deploy_step *step)
{
    return deploy_gateway_start(deploy, step->index, GATEWAY_CONFIGURE);
}

static int reload(struct deploy *deploy, const struct deploy_step *step)
{
    return deploy_gateway_start(deploy, step->index, GATEWAY_RELOAD);
}

static int restart(struct deploy *deploy, const struct deploy_step *step)
{
    return deploy_gateway_start(deploy, step->index, GATEWAY_RESTART);
}

const struct deploy_step_type deploy_step_gateway_install = {
    .place = AT_GATEWAY,
    .text = "install quadhsm-gateway",
    .run = install,
};

const struct deploy_step_type deploy_step_gateway_revoke = {
    .place = AT_GATEWAY,
    .officer = true,
    .text =
        "revoke the gateway's old certificate; its users then wait for their partition's officer",
    .run = deploy_gateway_client_revoke,
};

const struct deploy_step_type deploy_step_gateway_succeed = {
    .place = AT_GATEWAY,
    .officer = true,
    .text = "move the old client's files aside, enroll a successor with a new key",
    .run = deploy_gateway_client_succeed,
};

const struct deploy_step_type deploy_step_gateway_enroll = {
    .place = AT_GATEWAY,
    .officer = true,
    .text = "enroll the gateway's client, with a key that stays on its host",
    .run = deploy_gateway_client_enroll,
};

const struct deploy_step_type deploy_step_gateway_deliver = {
    .place = AT_GATEWAY,
    .text = "copy the client's certificate to the host",
    .run = deploy_gateway_client_deliver,
};

const struct deploy_step_type deploy_step_gateway_endpoints = {
    .place = AT_GATEWAY,
    .text = "add the nodes' addresses to its client.yaml",
    .run = deploy_gateway_client_add_endpoints,
};

const struct deploy_step_type deploy_step_gateway_reconnect = {
    .place = AT_GATEWAY,
    .text = "add the nodes' addresses to its client.yaml, restart the gateway",
    .run = deploy_gateway_client_add_endpoints,
};

const struct deploy_step_type deploy_step_gateway_configure = {
    .place = AT_GATEWAY,
    .writes_file = true,
    .text = "write " GATEWAY_CONFIG_PATH ", start the gateway",
    .run = configure,
};

const struct deploy_step_type deploy_step_gateway_reload = {
    .place = AT_GATEWAY,
    .text = "replace the server's certificate, reload the gateway",
    .run = reload,
};

const struct deploy_step_type deploy_step_gateway_start = {
    .place = AT_GATEWAY,
    .text = "start the gateway",
    .run = restart,
};
