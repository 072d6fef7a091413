/* Plans and enrolls clients. */
#include "cli/deploy/clients.h"

#include "cli/deploy/removed.h"
#include "cli/deploy/rights.h"

static bool same_kind(const struct deploy_client *client, const json_t *found)
{
    return json_is_true(json_object_get(found, "admin")) == client->admin &&
           json_is_true(json_object_get(found, "monitor")) == client->monitor &&
           json_is_true(json_object_get(found, "gateway")) == client->gateway;
}

void deploy_clients_plan(const struct deploy_view *view, struct deploy_plan *plan)
{
    for (unsigned i = 0; i < view->config->client_count; i++) {
        const struct deploy_client *client = &view->config->clients[i];
        const json_t *found = deploy_json_find(view->cluster->clients, "name", client->name);

        if (deploy_removed(view->cluster, THING_CLIENT, client->name, plan)) {
            continue;
        }
        if (found == NULL) {
            (void)deploy_rights_plan_new(view, STEP_CLIENT, i, plan);
        } else if (!same_kind(client, found)) {
            NOTE(
                plan,
                "client %s is enrolled with other rights than the file says, and keeps them: "
                "correct admin:, monitor: or gateway:, or run `quadhsm client revoke` and `enroll`",
                client->name);
        } else if (!client->monitor) {
            deploy_rights_plan(view, AT_CLUSTER, i, found, plan);
        }
    }
}

/* ---- the steps ---- */

static void describe_client(const struct deploy_plan *plan, const struct deploy_step *step,
                            struct text *text)
{
    const char *name = plan->config->clients[step->index].name;

    text_add(text, "enroll client %s in %s/%s", name, plan->config->output, name);
}

/* The other arguments and the login have at most 21 words. */
_Static_assert(2 * PARTITIONS_MAX + 21 <= ARGUMENTS_COUNT_MAX, "a client of all partitions fits");

static int enroll(struct deploy *deploy, const struct deploy_step *step)
{
    const struct deploy_client *client = &deploy->config->clients[step->index];
    struct arguments arguments = {.list = {"client", "enroll", "--json"}};
    MEMORY_SCOPED char *folder = cli_path(deploy->config->output, client->name);

    if (folder == NULL) {
        return output_fail(&deploy->cli->output, QH_ENOMEM, NULL, "enrolling %s", client->name);
    }
    arguments_add_option(&arguments, "--out", folder);
    if (client->admin || client->monitor) {
        arguments_add(&arguments, client->admin ? "--admin" : "--monitor");
    } else if (client->gateway) {
        arguments_add(&arguments, "--gateway");
    }
    deploy_rights_add_options(deploy->config, step, &arguments);
    arguments_add_option(&arguments, "--", client->name);
    deploy_remove_leftover(folder);
    return deploy_command(deploy, true, arguments.list, "enrolling the client", NULL);
}

const struct deploy_step_type deploy_step_client = {
    .place = AT_CLUSTER,
    .officer = true,
    .describe = describe_client,
    .run = enroll,
};
