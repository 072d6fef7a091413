/* Runs `gateway reassign` for each partition whose users wait. See gateway_users.h. */
#include "cli/deploy/gateway_users.h"

#include <string.h>
#include <unistd.h>

#include "base/os/ssh.h"
#include "cli/term/password.h"

#define PROMPT_ROOM 200u

/* ---- who waits ---- */

int deploy_gateway_users_list(struct deploy *deploy, json_t **ret_revoked)
{
    static const char *const arguments[] = {"gateway", "revoked", "--json", NULL};

    return deploy_command(deploy, false, arguments, "listing the revoked gateways", ret_revoked);
}

bool deploy_gateway_users_wait(const json_t *revoked, const char *name)
{
    return json_array_size(json_object_get(deploy_json_find(revoked, "name", name), "waiting")) > 0;
}

/* Make an object that lists, for each partition, the waits for the enrolled ones of the set
 * @gateways. Owns: json_decref(). */
static int list_waits(struct deploy *deploy, uint64_t gateways, json_t **ret_partitions)
{
    JSON_SCOPED json_t *revoked = NULL;
    int status = deploy_gateway_users_list(deploy, &revoked);

    if (status != EXIT_DONE) {
        return status;
    }
    *ret_partitions = json_object();
    for (unsigned i = 0; i < deploy->config->gateway_count; i++) {
        const json_t *one =
            deploy_json_find(revoked, "name", deploy->config->gateways[i].host.name);
        const json_t *waits = json_object_get(one, "waiting");

        if ((gateways & DEPLOY_HOST(i)) == 0 ||
            !json_is_true(json_object_get(one, "has_successor"))) {
            continue;
        }
        for (size_t k = 0; k < json_array_size(waits); k++) {
            json_t *wait = json_array_get(waits, k);
            const char *partition = cli_json_field_text(wait, "partition");

            if (json_object_get(*ret_partitions, partition) == NULL) {
                (void)json_object_set_new(*ret_partitions, partition, json_array());
            }
            (void)json_array_append(json_object_get(*ret_partitions, partition), wait);
        }
    }
    return EXIT_DONE;
}

static const char *field_at(const json_t *waits, size_t index, const char *name)
{
    return cli_json_field_text(json_array_get(waits, index), name);
}

/* ---- the officer's login ---- */

static bool is_interactive(const struct deploy *deploy)
{
    return !deploy->cli->output.json && isatty(STDIN_FILENO);
}

bool deploy_gateway_users_can_ask(const struct deploy *deploy)
{
    return options_maybe_given(&deploy->cli->options, "pin-file") || is_interactive(deploy);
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
static int get_pin(struct deploy *deploy, const char *partition, const struct secret **ret_pin)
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
    if ((file == NULL && !is_interactive(deploy)) || deploy->pin_count == PARTITIONS_MAX) {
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

static int reassign(struct deploy *deploy, const char *partition, const json_t *waits)
{
    SCOPED(process_run_close)
    struct process_run job = {.arguments.list = {"/proc/self/exe", "gateway", "reassign", "--json",
                                                 "--config", deploy->client, "--partition",
                                                 partition}};
    const struct secret *pin;
    enum qh_err err;
    int status;

    for (size_t i = 0; i < json_array_size(waits); i++) {
        arguments_add_option(&job.arguments, "--gateway", field_at(waits, i, "gateway"));
        output_say(&deploy->cli->output, "%s had %s of partition %s", field_at(waits, i, "gateway"),
                   field_at(waits, i, "summary"), partition);
    }
    status = get_pin(deploy, partition, &pin);
    if (status != EXIT_DONE || pin == NULL) {
        return status;
    }
    arguments_add_option(&job.arguments, "--user", option_for(deploy, "po-user", partition));
    deploy_job_secret(&job, "--pin-file", pin);
    err = process_run_all(&job, 1, NULL);
    return deploy_job_status(deploy, err, &job, partition, "giving the users back");
}

/* A wrong PIN ends the step, so that it uses up no tries in further partitions. */
static int run(struct deploy *deploy, const struct deploy_step *step)
{
    JSON_SCOPED json_t *partitions = NULL;
    int status = list_waits(deploy, step->gateways, &partitions);
    const char *partition;
    json_t *waits;

    json_object_foreach(partitions, partition, waits)
    {
        int one = reassign(deploy, partition, waits);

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
        if ((step->gateways & DEPLOY_HOST(i)) != 0) {
            text_add(text, "%s%s", between, plan->config->gateways[i].host.name);
            between = " and ";
        }
    }
    text_add(text, ", in each partition whose officer logs in");
}

const struct deploy_step_type deploy_step_gateway_users = {
    .place = AT_GATEWAY,
    .prompts = true,
    .describe = describe,
    .run = run,
};

/* ---- what is left ---- */

/* The command may be pasted, so names are quoted. Returns NULL if memory is short. */
static json_t *command_for(const struct deploy *deploy, const char *partition, const json_t *waits)
{
    MEMORY_SCOPED char *client = ssh_quote(deploy->client);
    MEMORY_SCOPED char *quoted = ssh_quote(partition);
    char gateways[DEPLOY_GATEWAYS_MAX * (CLIENT_NAME_LENGTH_MAX + sizeof " --gateway ")] = "";

    if (client == NULL || quoted == NULL) {
        return NULL;
    }
    for (size_t i = 0; i < json_array_size(waits); i++) {
        (void)text_append(gateways, sizeof gateways, " --gateway %s",
                          field_at(waits, i, "gateway"));
    }
    return json_sprintf("quadhsm gateway reassign --config %s --partition %s%s", client, quoted,
                        gateways);
}

int deploy_gateway_users_say_left(struct deploy *deploy)
{
    JSON_SCOPED json_t *partitions = NULL;
    JSON_SCOPED json_t *commands = json_array();
    int status =
        deploy->config->gateway_count > 0 ? list_waits(deploy, UINT64_MAX, &partitions) : EXIT_DONE;
    const char *partition;
    json_t *waits;

    json_object_foreach(partitions, partition, waits)
    {
        json_t *command = command_for(deploy, partition, waits);

        output_say(&deploy->cli->output,
                   "note: users of partition %s are refused until its officer gives them back",
                   partition);
        if (json_array_append_new(commands, command) == 0) {
            output_say(&deploy->cli->output, "next: %s", json_string_value(command));
        }
    }
    (void)json_object_set(deploy->result, "next", commands);
    return status;
}
