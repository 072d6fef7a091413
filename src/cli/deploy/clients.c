/* Plans and enrolls clients. */
#include "cli/deploy/clients.h"

/* Return true if the client may use exactly the partitions that the file lists. */
static bool same_uses(const struct deploy_view *view, const unsigned *indexes, unsigned count,
                      const json_t *found)
{
    const json_t *partitions = json_object_get(found, "partitions");
    bool same = json_array_size(partitions) == count;

    for (unsigned i = 0; i < count; i++) {
        same = same && deploy_json_has(partitions, view->config->partitions[indexes[i]].name);
    }
    return same;
}

void deploy_clients_plan(const struct deploy_view *view, struct deploy_plan *plan)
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
    }
    for (unsigned i = 0; i < client->partition_count; i++) {
        arguments_add_option(&arguments, "--partition",
                             deploy->config->partitions[client->partitions[i]].name);
    }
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
