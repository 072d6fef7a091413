/* Plans and describes the steps of gateways. gateway.c and gateway_client.c do the work.
 *
 * A gateway is rebuilt in this order, so that each state in between leads to the next step:
 *
 *   revoke --> succeed --> deliver --> configure or start --> give the users back
 *
 * The cluster remembers a revoked gateway with its partitions and users (hsm/succession.h). */

#include <string.h>

#include "cli/deploy/session.h"

/* All that is known about one gateway. */
struct gateway {
    unsigned index;
    const char *name;
    const struct deploy_seen *seen;
    const Quadhsm__ClientInfo *enrolled, *revoked; /* NULL: that list of the cluster lacks it */
    bool runs, replace, removed, present, missing;
};

static struct gateway gateway_at(struct deploy_plan *plan, unsigned index)
{
    const struct deploy_seen *seen = &plan->world->gateways[index];
    const char *name = plan->config->gateways[index].host.name;
    const struct facts_gateway *facts = deploy_world_gateway(plan->world, name);

    return (struct gateway){
        .index = index,
        .name = name,
        .seen = seen,
        .enrolled = deploy_world_client(plan->world, name, false),
        .revoked = deploy_world_client(plan->world, name, true),
        .runs = seen->runs && seen->has_data,
        .replace = DEPLOY_HAS(plan->rebuilt_gateways, index),
        .removed = deploy_plan_removed(plan, THING_GATEWAY, name, false),
        .present = facts != NULL && facts->present,
        .missing = facts != NULL && facts->missing,
    };
}

/* The nodes miss a gateway that runs, although its client has just worked from its host. */
static bool hangs(const struct gateway *gateway)
{
    return gateway->replace && !gateway->seen->client_unreached &&
           !gateway->seen->lacks_endpoints && gateway->missing;
}

/* Return why the gateway must be rebuilt, or NULL. */
static const char *find_fault(const struct gateway *gateway)
{
    const struct deploy_seen *seen = gateway->seen;

    if (gateway->enrolled == NULL && gateway->revoked != NULL) {
        return "was revoked";
    }
    if (gateway->enrolled == NULL) {
        return seen->has_data || gateway->seen->has_folder || gateway->removed
                   ? "has a client that the cluster does not know"
                   : NULL;
    }
    if (!seen->has_data) {
        return seen->has_request && gateway->seen->deliverable
                   ? NULL
                   : "is enrolled, but its host lacks the client";
    }
    if (gateway->seen->client_refused) {
        return "has a client that the cluster does not accept";
    }
    return gateway->replace && !gateway->runs && !seen->unstarted ? "does not run" : NULL;
}

static void plan_enrolment(const struct gateway *gateway, enum deploy_step_kind kind,
                           struct deploy_plan *plan)
{
    if (!deploy_plan_enrolment(plan, kind, gateway->index)) {
        CONFLICT(plan, "%s: none of its partitions is left; restore one, or correct the file",
                 gateway->name);
    }
}

/* Any node that serves may get the request. */
static void plan_revocation(const struct gateway *gateway, struct deploy_plan *plan)
{
    for (unsigned i = 0; i < plan->config->host_count; i++) {
        const struct deploy_seen *node = &plan->world->nodes[i];

        if (node->forgets_users && node_kind_serves(node->kind) && !node->former &&
            node->state == HOST_READY) {
            CONFLICT(plan,
                     "%s: node %s is too old to remember its users; run `quadhsm deploy upgrade "
                     "FILE` first. Or run `quadhsm client revoke %s`, this command, and `quadhsm "
                     "user gateways NAME --role ROLE` for each user",
                     gateway->name, node->node, gateway->name);
            return;
        }
    }
    deploy_plan_add(plan, STEP_GATEWAY_REVOKE, gateway->index);
}

static void plan_successor(const struct gateway *gateway, struct deploy_plan *plan)
{
    const Quadhsm__ClientInfo *old =
        gateway->enrolled != NULL ? gateway->enrolled : gateway->revoked;

    if (gateway->enrolled != NULL && !gateway->enrolled->gateway) {
        CONFLICT(plan, "%s: the client of this name is no gateway; give the gateway another name",
                 gateway->name);
    } else if (gateway->enrolled != NULL) {
        plan_revocation(gateway, plan);
    }
    if (old != NULL && !deploy_client_has_access(old)) {
        NOTE(plan, "%s had no partition left, so it gets those of the file, without any users",
             gateway->name);
    }
    if (deploy_client_has_access(old)) {
        deploy_plan_add(plan, STEP_GATEWAY_SUCCEED, gateway->index);
        /* These count only if an older node revokes the gateway, and so forgets its partitions. */
        plan->steps[plan->count - 1].partitions =
            plan->config->gateways[gateway->index].rights.partitions;
    } else {
        plan_enrolment(gateway, STEP_GATEWAY_SUCCEED, plan);
    }
    deploy_plan_add(plan, STEP_GATEWAY_DELIVER, gateway->index);
}

/* A gateway that the nodes hear learns their addresses from them, so it needs no restart. */
static void plan_endpoints(const struct gateway *gateway, struct deploy_plan *plan)
{

    bool unheard = gateway->runs && !gateway->present;

    if (gateway->seen->lacks_endpoints) {
        deploy_plan_add(plan, unheard ? STEP_GATEWAY_RECONNECT : STEP_GATEWAY_ENDPOINTS,
                        gateway->index);
    }
    if (gateway->seen->client_unreached) {
        NOTE(plan,
             "%s cannot use the cluster: run `quadhsm client check --config " DEPLOY_GATEWAY_HOME
             "/client.yaml` on its host",
             gateway->name);
    } else if (gateway->runs && !gateway->replace && !gateway->seen->lacks_endpoints &&
               deploy_world_misses(plan->world, gateway->name)) {
        NOTE(plan,
             "%s runs, but reaches no node: see its log, and the endpoints in " DEPLOY_GATEWAY_HOME
             "/client.yaml",
             gateway->name);
    }
}

static void plan_client(const struct gateway *gateway, struct deploy_plan *plan)
{
    if (gateway->enrolled != NULL) {
        deploy_plan_rights(plan, AT_GATEWAY, gateway->index);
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

    deploy_plan_note_edits(plan, gateway->name, GATEWAY_CONFIG_PATH, &seen->edits);
    if (runs && gateway->replace) {
        return;
    }
    if (seen->edits.config == SEEN_CONFIG_NONE || seen->edits.config == SEEN_CONFIG_OLD) {
        deploy_plan_add(plan, STEP_GATEWAY_CONFIGURE, index);
    } else if (seen->other_certificate || (gateway->replace && seen->wrong_file)) {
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
    bool waits = deploy_world_users_wait(plan->world, name);

    if (fault != NULL && !gateway->replace) {
        NOTE(plan,
             "%s %s: `quadhsm deploy replace FILE %s` rebuilds it, and gives it its users back",
             name, fault, name);
        return false;
    }
    if (seen->version[0] == '\0') {
        deploy_plan_add(plan, STEP_GATEWAY_INSTALL, gateway->index);
    } else if (seen->compared != 0) {
        NOTE(plan, "%s has %s, and the packages are %s: `quadhsm deploy upgrade FILE` changes that",
             name, seen->version, plan->world->version);
    }
    if (fault != NULL) {
        plan_successor(gateway, plan);
    } else {
        plan_client(gateway, plan);
    }
    plan_service(gateway, gateway->runs && fault == NULL && !hangs(gateway), plan);
    if (waits && !gateway->replace) {
        NOTE(plan, "%s refuses the users of its predecessor: see `quadhsm gateway revoked`", name);
    }
    /* If the host reaches no node, the enrolled client may be somebody else's. */
    return gateway->replace && (fault != NULL || (waits && !gateway->seen->client_unreached));
}

/* One step after the last gateway serves them all, so that a partition needs only one approval. */
void deploy_plan_gateways(struct deploy_plan *plan, uint64_t gateways)
{
    uint64_t replaced = 0;
    unsigned last = 0;

    for (unsigned i = 0; i < plan->config->gateway_count; i++) {
        struct gateway gateway = gateway_at(plan, i);

        if (DEPLOY_HAS(gateways, i) && deploy_seen_reached(gateway.seen) &&
            plan_gateway(&gateway, plan)) {
            replaced |= DEPLOY_HOST(i);
            last = i;
        }
    }
    if (replaced != 0 && plan->world->local.has_consent) {
        deploy_plan_add(plan, STEP_GATEWAY_USERS, last)->hosts = replaced;
    }
}

/* ---- the steps ---- */

static int install(struct deploy *deploy, const struct deploy_step *step)
{
    return deploy_install(deploy, DEPLOY_HOST(step->index), true);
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

const struct deploy_step_type deploy_step_gateway_install = {AT_GATEWAY, DOES_INSTALL, install,
                                                             .text = "install quadhsm-gateway"};
const struct deploy_step_type deploy_step_gateway_configure = {
    AT_GATEWAY, SHOWS_FILE, configure, .text = "write " GATEWAY_CONFIG_PATH ", start the gateway"};
const struct deploy_step_type deploy_step_gateway_reload = {
    AT_GATEWAY, 0, reload, .text = "replace the server's certificate, reload the gateway"};
const struct deploy_step_type deploy_step_gateway_start = {AT_GATEWAY, 0, restart,
                                                           .text = "start the gateway"};
