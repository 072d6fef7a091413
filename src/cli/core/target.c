/* Finds out which cluster a destructive command acts on. See target.h. */
#include "cli/core/target.h"

#include <inttypes.h>
#include <string.h>

#include "cli/core/ask.h"
#include "client/cluster/handle.h"

static const struct {
    const char *group, *name;
} destructive[] = {
    {"client", "revoke"},     {"credential", "remove"},     {"issuer", "remove"},
    {"key", "destroy"},       {"trash", "purge"},           {"key", "state"},
    {"node", "remove"},       {"node", "replace"},          {"partition", "delete"},
    {"partition", "reset"},   {"trash", "purge-partition"}, {"user", "remove"},
    {"zeroize", "cluster"},   {"zeroize", "key"},           {"zeroize", "node"},
    {"zeroize", "partition"},
};

static struct {
    bool asked;
    char cluster[CLUSTER_NAME_LENGTH_MAX + 1]; /* "": not known */
    uint64_t generation;
} target;

static bool is_destructive(const struct command *command)
{
    for (size_t i = 0; i < sizeof destructive / sizeof destructive[0]; i++) {
        if (strcmp(destructive[i].group, command->group) == 0 &&
            strcmp(destructive[i].name, command->name) == 0) {
            return true;
        }
    }
    return false;
}

static void set_cluster(const char *name)
{
    output_safe(name, strlen(name), target.cluster, sizeof target.cluster);
}

/* A node that cannot answer, for example because it has no cluster, may still be zeroized. */
static void ask_socket(struct cli *cli)
{
    ANSWER_SCOPED Quadhsm__Response *answer = NULL;
    Quadhsm__ClusterStatus plain = {0};
    struct cli_request ask = CLI_OP(cluster_status, &plain);

    if (control_ask(&cli->socket, &ask.message, &answer) == QH_OK &&
        answer->result_case == CLI_RESULT(CLUSTER)) {
        set_cluster(answer->cluster->cluster_name);
        target.generation = answer->cluster->generation;
    }
}

/* The handle usually has the name from its list of nodes, which saves a round trip. */
static void ask_cluster(struct cli *cli)
{
    ANSWER_SCOPED Quadhsm__Response *answer = NULL;
    Quadhsm__Endpoints endpoints = {0};

    handle_lock(cli->handle);
    if (!cli->handle->endpoints.unconfirmed) {
        set_cluster(cli->handle->endpoints.cluster_name);
    }
    handle_unlock(cli->handle);
    if (target.cluster[0] == '\0' &&
        cli_try(cli, CLI_OP(endpoints, &endpoints), CLI_RESULT(ENDPOINTS), &answer) == QH_OK) {
        set_cluster(answer->endpoints->cluster_name);
    }
}

int target_learn(struct cli *cli)
{
    int status;

    if (target.asked || !is_destructive(cli->options.command)) {
        return EXIT_DONE;
    }
    target.asked = true;
    if (cli->at_socket) {
        ask_socket(cli);
        return EXIT_DONE;
    }
    if (cli->output.local) {
        return EXIT_DONE; /* the socket has failed, and there is no client */
    }
    status = cli_open(cli);
    if (status == EXIT_DONE) {
        status = cli_reach(cli);
    }
    if (status == EXIT_DONE) {
        ask_cluster(cli);
    }
    return status;
}

/* Returns false if there is nothing to name. The handle may have followed another generation since
 * the question. */
static bool refresh(struct cli *cli)
{
    if (target.cluster[0] == '\0') {
        return false;
    }
    if (cli->handle != NULL) {
        handle_lock(cli->handle);
        target.generation = cli->handle->balancer.watermark.generation;
        handle_unlock(cli->handle);
    }
    return true;
}

void target_print(struct cli *cli)
{
    if (refresh(cli)) {
        (void)fprintf(cli->output.err, "quadhsm: this is cluster %s, generation %" PRIu64 "\n",
                      target.cluster, target.generation);
    }
}

static void add_fields(json_t *object)
{
    if (json_is_object(object) && json_object_get(object, "error") == NULL) {
        (void)json_object_set_new(object, "cluster", cli_json_text(target.cluster));
        (void)json_object_set_new(object, "generation", cli_json_nonzero(target.generation));
    }
}

void target_add_json(struct cli *cli, json_t *result)
{
    if (!refresh(cli)) {
        return;
    }
    add_fields(result);
    for (size_t i = 0; i < json_array_size(result); i++) {
        add_fields(json_array_get(result, i));
    }
}

/* Standard output may be a token that a script keeps. */
void target_finish(struct cli *cli)
{
    if (refresh(cli)) {
        output_aside(&cli->output, "", "this was done in cluster %s, generation %" PRIu64,
                     target.cluster, target.generation);
    }
}
