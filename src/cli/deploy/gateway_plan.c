/* Plans and describes the steps of gateways. gateway.c does the work on their hosts. */
#include "cli/deploy/gateway_plan.h"

#include <string.h>

#include "base/os/staged.h"
#include "cli/deploy/gateway.h"

/* An officer may have granted more by hand, and programs may depend on it, so nothing is denied. */
static void plan_grants(const struct deploy_view *view, unsigned index, const json_t *found,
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

static void plan_gateway_client(const struct deploy_view *view, unsigned index,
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

void deploy_gateway_plan(const struct deploy_view *view, unsigned index, struct deploy_plan *plan)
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
        deploy_plan_note_edits(name, GATEWAY_CONFIG_PATH, &seen->edits, plan);
    }
    if (seen->edits.config == SEEN_CONFIG_NONE || seen->edits.config == SEEN_CONFIG_OLD) {
        deploy_plan_add(plan, STEP_GATEWAY_CONFIGURE, index);
    } else if (seen->other_certificate) {
        deploy_plan_add(plan, STEP_GATEWAY_RELOAD, index); /* It also starts a stopped gateway. */
    } else if (!runs) {
        deploy_plan_add(plan, STEP_GATEWAY_START, index);
    }
}

/* ---- the steps ---- */

static int install(struct deploy *deploy, const struct deploy_step *step)
{
    return deploy_install_gateway(deploy, step->index);
}

static int enroll(struct deploy *deploy, const struct deploy_step *step)
{
    (void)staged_make_folders(deploy->config->output);
    return deploy_gateway_enroll(deploy, step->index);
}

static void describe_grant(const struct deploy_plan *plan, const struct deploy_step *step,
                           struct text *text)
{
    text_add(text, "grant the gateway partition %s",
             plan->config->partitions[step->partition].name);
}

static int grant(struct deploy *deploy, const struct deploy_step *step)
{
    return deploy_gateway_grant(deploy, step->index, step->partition);
}

static int deliver(struct deploy *deploy, const struct deploy_step *step)
{
    return deploy_gateway_deliver(deploy, step->index);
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

const struct deploy_step_type deploy_step_gateway_enroll = {
    .place = AT_GATEWAY,
    .officer = true,
    .text = "enroll the gateway's client, with a key that stays on its host",
    .run = enroll,
};

const struct deploy_step_type deploy_step_gateway_grant = {
    .place = AT_GATEWAY,
    .officer = true,
    .describe = describe_grant,
    .run = grant,
};

const struct deploy_step_type deploy_step_gateway_deliver = {
    .place = AT_GATEWAY,
    .text = "copy the client's certificate to the host",
    .run = deliver,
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
