/* Gives replaced gateways their users back, in each partition whose officer logs in. */
#include <string.h>
#include <unistd.h>

#include "base/os/ssh.h"
#include "cli/deploy/session.h"
#include "cli/term/password.h"

#define PROMPT_ROOM 200u

/* ---- who waits ---- */

/* The enrolled gateways of a set whose users wait in one partition. */
struct waits {
    const char *partition;
    size_t count;
    char *names[DEPLOY_GATEWAYS_MAX];
    const char *users[DEPLOY_GATEWAYS_MAX];
};

/* Each partition is reported for its first entry in the cluster's list. Returns false if the entry
 * @index is another one, or if none of @gateways waits there. */
static bool waits_at(const struct deploy_world *world, size_t index, uint64_t gateways,
                     struct waits *ret_waits)
{
    const Quadhsm__ClientInfoList *list = &world->cluster.clients;

    *ret_waits = (struct waits){.partition = list->waits[index]->partition};
    for (size_t i = 0; i < index; i++) {
        if (strcmp(list->waits[i]->partition, ret_waits->partition) == 0) {
            return false;
        }
    }
    for (unsigned k = 0; k < world->config->gateway_count; k++) {
        const Quadhsm__ClientInfo *successor =
            deploy_world_client(world, world->config->gateways[k].host.name, false);

        for (size_t i = index; DEPLOY_HAS(gateways, k) && successor != NULL && successor->gateway &&
                               i < list->n_waits;
             i++) {
            if (strcmp(list->waits[i]->partition, ret_waits->partition) == 0 &&
                strcmp(list->waits[i]->gateway, successor->name) == 0) {
                ret_waits->users[ret_waits->count] = list->waits[i]->users;
                ret_waits->names[ret_waits->count++] = successor->name;
                break;
            }
        }
    }
    return ret_waits->count > 0;
}

/* ---- the officer's login ---- */

bool deploy_is_interactive(const struct deploy *deploy)
{
    return !deploy->cli->output.json && isatty(STDIN_FILENO);
}

/* Find the value of the option that is given as "@partition=VALUE", or else one for all partitions.
 * A "=" after a "/" belongs to a path. Returns NULL if there is none. */
static const char *option_for(const struct deploy *deploy, const char *option,
                              const char *partition)
{
    const char *text, *for_all = NULL;
    size_t length = strlen(partition);

    for (unsigned i = 0; (text = options_many(&deploy->cli->options, option, i)) != NULL; i++) {
        if (strncmp(text, partition, length) == 0 && text[length] == '=') {
            return text + length + 1;
        }
        if (text[strcspn(text, "=/")] != '=') {
            for_all = text;
        }
    }
    return for_all;
}

static int read_pin(const struct deploy *deploy, struct deploy_pin *pin)
{
    const char *user = option_for(deploy, "po-user", pin->partition);
    char prompt[PROMPT_ROOM], detail[PASSWORD_DETAIL_ROOM];
    struct password_ask ask = {
        .file = pin->file, .option = "pin-file", .prompt = prompt, .size_min = 1};
    enum qh_err err;

    (void)snprintf(prompt, sizeof prompt, "%s of %s in partition %s%s",
                   user != NULL ? "password" : "PIN", user != NULL ? user : "po", pin->partition,
                   pin->file == NULL ? " (empty: later)" : "");
    err = password_get(&ask, &pin->secret, detail);
    if (err == QH_OK || (pin->file == NULL && err == QH_EPINRANGE)) {
        return EXIT_DONE;
    }
    return output_fail(&deploy->cli->output, err, detail, "reading the %s", prompt);
}

/* The step runs again after an approval, but a person or a pipe is asked only once. *ret_pin is
 * NULL if there is no PIN. */
static int get_pin(struct deploy *deploy, const char *partition, struct secret **ret_pin)
{
    const char *file = option_for(deploy, "pin-file", partition);
    struct deploy_pin *pin;
    int status;

    *ret_pin = NULL;
    for (pin = deploy->pins; pin < deploy->pins + deploy->pin_count; pin++) {
        if (file != NULL ? pin->file == file : strcmp(pin->partition, partition) == 0) {
            *ret_pin = pin->secret;
            return EXIT_DONE;
        }
    }
    if ((file == NULL && !deploy_is_interactive(deploy)) || deploy->pin_count == PARTITIONS_MAX) {
        return EXIT_DONE;
    }
    deploy->pin_count++;
    pin->file = file;
    (void)snprintf(pin->partition, sizeof pin->partition, "%s", partition);
    status = read_pin(deploy, pin);
    *ret_pin = pin->secret;
    return status;
}

/* ---- the step ---- */

static int reassign(struct deploy *deploy, struct waits *waits)
{
    static const char doing[] = "giving the users back";
    struct cli *link = &deploy->link;
    struct login_person officer = {.name = option_for(deploy, "po-user", waits->partition)};
    Quadhsm__GatewayReassign reassign = {.n_gateways = waits->count, .gateways = waits->names};
    struct cli_request request = CLI_OP(gateway_reassign, &reassign);
    TOKEN_SCOPED struct quadhsm_token *token = NULL;
    int status;

    for (size_t i = 0; i < waits->count; i++) {
        SAY(deploy, "%s had %s of partition %s", waits->names[i], waits->users[i],
            waits->partition);
    }
    status = get_pin(deploy, waits->partition, &officer.password);
    if (status != EXIT_DONE || officer.password == NULL) {
        return status;
    }
    status = deploy_link_open(deploy, false);
    if (status == EXIT_DONE) {
        int err = quadhsm_token_open_name(link->handle, waits->partition, &token);

        status = err == QUADHSM_OK ? EXIT_DONE : cli_fail(link, err, "opening the partition");
    }
    link->person = &officer;
    if (status == EXIT_DONE) {
        status = cli_login_token(link, token, QUADHSM_PO);
    }
    link->person = &deploy->officer;
    request.token = token;
    if (status == EXIT_DONE) {
        status = cli_ask(link, request, CLI_RESULT(CLIENTS), doing, NULL);
    }
    return deploy_link_end(deploy, status, waits->partition, doing);
}

/* A wrong PIN ends the step, so that it uses up no tries in further partitions. */
static int run(struct deploy *deploy, const struct deploy_step *step)
{
    int status = deploy_observe_clients(deploy);
    struct waits waits;

    for (size_t i = 0; i < deploy->world.cluster.clients.n_waits; i++) {
        int one =
            waits_at(&deploy->world, i, step->hosts, &waits) ? reassign(deploy, &waits) : EXIT_DONE;

        if (one == DEPLOY_WAITS) {
            status = one;
        } else if (one != EXIT_DONE) {
            return one;
        }
    }
    return status;
}

static void describe(const struct deploy_plan *plan, const struct deploy_step *step,
                     struct text *text)
{
    const char *between = "";

    text_add(text, "give the users back to ");
    for (unsigned i = 0; i < plan->config->gateway_count; i++) {
        if ((step->hosts & DEPLOY_HOST(i)) != 0) {
            text_add(text, "%s%s", between, plan->config->gateways[i].host.name);
            between = " and ";
        }
    }
    text_add(text, ", in each partition whose officer logs in");
}

const struct deploy_step_type deploy_step_gateway_users = {AT_GATEWAY, RUNS_PROMPTING, run,
                                                           .describe = describe};
/* ---- what is left ---- */

/* The command may be pasted, so names are quoted. Returns NULL if memory is short. */
static json_t *command_for(const struct deploy *deploy, const struct waits *waits)
{
    MEMORY_SCOPED char *client = ssh_quote(deploy->client);
    MEMORY_SCOPED char *quoted = ssh_quote(waits->partition);
    char gateways[DEPLOY_GATEWAYS_MAX * (CLIENT_NAME_LENGTH_MAX + sizeof " --gateway ")] = "";

    if (client == NULL || quoted == NULL) {
        return NULL;
    }
    for (size_t i = 0; i < waits->count; i++) {
        (void)text_append(gateways, sizeof gateways, " --gateway %s", waits->names[i]);
    }
    return json_sprintf("quadhsm gateway reassign --config %s --partition %s%s", client, quoted,
                        gateways);
}

int deploy_gateway_users_say_left(struct deploy *deploy)
{
    JSON_SCOPED json_t *commands = json_array();
    int status = deploy->config->gateway_count > 0 ? deploy_observe_clients(deploy) : EXIT_DONE;
    struct waits waits;

    for (size_t i = 0; i < deploy->world.cluster.clients.n_waits; i++) {
        json_t *command =
            waits_at(&deploy->world, i, UINT64_MAX, &waits) ? command_for(deploy, &waits) : NULL;

        if (json_array_append_new(commands, command) == 0) {
            SAY(deploy, "note: users of partition %s are refused until its officer gives them back",
                waits.partition);
            SAY(deploy, "next: %s", json_string_value(command));
        }
    }
    (void)json_object_set(deploy->result, "next", commands);
    return status;
}
