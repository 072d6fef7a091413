/* `quadhsm partition rules` shows and changes what a partition allows. */
#include "cli/partition/rules.h"

#include <string.h>

#include <sodium.h>

#include "cli/partition/policy.h"
#include "wire/frame.h"

/* The login for the request: the security officer's, or that of the partition's po. */
struct asker {
    struct quadhsm_token *token; /* po's; NULL: the security officer */
    struct client_ticket ticket; /* po's */
};

static char *name_argument(const struct cli *cli)
{
    return wire_borrow(options_argument(&cli->options, 0));
}

/* ---- requests ---- */

/* Return the partition in @response, or print an error and return NULL. */
static const Quadhsm__PartitionInfo *only_partition(struct cli *cli,
                                                    const Quadhsm__Response *response)
{
    if (response->result_case == QUADHSM__RESPONSE__RESULT_PARTITIONS &&
        response->partitions->n_partitions == 1) {
        return response->partitions->partitions[0];
    }
    (void)output_fail(&cli->output, QH_EMALFORMED, "use the same version of quadhsm as the nodes",
                      "asking for the rules");
    return NULL;
}

static int call(struct cli *cli, const struct asker *asker, Quadhsm__Request *request,
                const char *what, Quadhsm__Response **ret_response)
{
    Quadhsm__Response *response = NULL;
    int status;

    if (asker->token != NULL) {
        request->partition = (ProtobufCBinaryData){
            .data = (uint8_t *)(uintptr_t)asker->ticket.partition, .len = PARTITION_ID_SIZE};
        request->ticket = (ProtobufCBinaryData){.data = (uint8_t *)(uintptr_t)asker->ticket.ticket,
                                                .len = asker->ticket.ticket_size};
        request->ticket_left_ms = tickets_left_ms(&asker->ticket);
    }
    status = cli_call(cli, request, what, &response);
    if (status == EXIT_DONE && only_partition(cli, response) == NULL) {
        wire_message_free(&response->base);
        status = EXIT_FAILED;
    }
    if (status == EXIT_DONE) {
        *ret_response = response;
    }
    return status;
}

/* An administrator's client needs no login to read. */
static int ask_rules(struct cli *cli, const struct asker *asker, Quadhsm__Response **ret_response)
{
    Quadhsm__Request request;
    Quadhsm__PartitionList list;
    Quadhsm__PartitionRules read;

    quadhsm__request__init(&request);
    quadhsm__partition_list__init(&list);
    quadhsm__partition_rules__init(&read);
    if (asker->token != NULL) {
        request.op_case = QUADHSM__REQUEST__OP_PARTITION_RULES;
        request.partition_rules = &read;
    } else {
        list.name = name_argument(cli);
        request.op_case = QUADHSM__REQUEST__OP_PARTITION_LIST;
        request.partition_list = &list;
    }
    return call(cli, asker, &request, "asking for the rules", ret_response);
}

/* ---- what the options change ---- */

static const char *const rule_options[] = {"fips",           "mechanisms", "rsa-min",
                                           "ec-min",         "login",      "audit",
                                           "audit-required", "objects",    "operations"};
static const char *const policy_options[] = {"export", "max-staleness", "legacy"};

static bool has_any(const struct cli *cli, const char *const *names, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (options_text(&cli->options, names[i]) != NULL) {
            return true;
        }
    }
    return false;
}
#define HAS_ANY(cli, names) has_any(cli, names, sizeof(names) / sizeof((names)[0]))

/* These options mean the same as in `quadhsm partition policy`, which has its own request. */
static int fill_policy(struct cli *cli, Quadhsm__PartitionRules *change)
{
    const char *legacy = options_text(&cli->options, "legacy");
    struct partition_policy given = {.export = QUADHSM__EXPORT__EXPORT_WRAPPED};
    int status = partition_policy_read(cli, &given);

    if (status == EXIT_DONE && legacy != NULL && strcmp(legacy, "on") != 0 &&
        strcmp(legacy, "off") != 0) {
        status = output_misuse(&cli->output, "--legacy is on or off");
    }
    if (options_text(&cli->options, "export") != NULL) {
        change->leaving_case = QUADHSM__PARTITION_RULES__LEAVING_EXPORT;
        change->export = (Quadhsm__Leaving)given.export;
    }
    if (options_text(&cli->options, "max-staleness") != NULL) {
        change->staleness_case = QUADHSM__PARTITION_RULES__STALENESS_MAX_STALENESS_S;
        change->max_staleness_s = given.max_staleness_s;
    }
    if (legacy != NULL) {
        change->weak_case = QUADHSM__PARTITION_RULES__WEAK_LEGACY;
        change->legacy = strcmp(legacy, "on") == 0;
    }
    return status;
}

/* Check the options before asking for a password. */
static int check_options(struct cli *cli)
{
    uint64_t mechanisms[RULES_MECHANISMS_ROOM];
    Quadhsm__PartitionRules change;
    Quadhsm__Rules rules;
    int status;

    quadhsm__rules__init(&rules);
    quadhsm__partition_rules__init(&change);
    status = partition_rules_apply(cli, &rules, mechanisms);
    return status == EXIT_DONE ? fill_policy(cli, &change) : status;
}

/* Rules that are not named stay as they are in @info. */
static int send_change(struct cli *cli, const struct asker *asker,
                       const Quadhsm__PartitionInfo *info, Quadhsm__Response **ret_response)
{
    uint64_t mechanisms[RULES_MECHANISMS_ROOM];
    Quadhsm__PartitionRules change;
    Quadhsm__Request request;
    Quadhsm__Rules rules;
    int status;

    quadhsm__request__init(&request);
    quadhsm__partition_rules__init(&change);
    quadhsm__rules__init(&rules);
    if (info->rules != NULL) {
        rules = *info->rules; /* its list is only borrowed */
    }
    status = partition_rules_apply(cli, &rules, mechanisms);
    if (status == EXIT_DONE) {
        status = fill_policy(cli, &change);
    }
    if (status != EXIT_DONE) {
        return status;
    }
    if (rules.login_s > 0 && (info->rules == NULL || info->rules->login_s == 0 ||
                              rules.login_s < info->rules->login_s)) {
        cli_notice(cli,
                   "logins to %s that would last longer end at once, also in running applications",
                   info->name);
    }
    change.rules = HAS_ANY(cli, rule_options) ? &rules : NULL;
    change.revision = info->revision;
    request.partition = info->partition;
    request.op_case = QUADHSM__REQUEST__OP_PARTITION_RULES;
    request.partition_rules = &change;
    return call(cli, asker, &request, "changing the rules", ret_response);
}

/* ---- the command ---- */

static void say_rules(const struct cli *cli, const Quadhsm__PartitionInfo *info)
{
    json_t *json;

    if (!cli->output.json) {
        partition_rules_print(cli, info);
        return;
    }
    json = json_pack("{s:o}", "partition", cli_json_text(info->name));
    partition_policy_add_json(info, json);
    (void)json_object_set_new(json, "rules", partition_rules_json(info->rules));
    output_json(&cli->output, json);
}

static int log_in(struct cli *cli, bool as_po, bool changes, struct asker *asker)
{
    const char *name = options_argument(&cli->options, 0);
    int status = cli_open(cli);
    int err;

    if (status != EXIT_DONE || !as_po) {
        return status == EXIT_DONE && changes ? cli_login_so(cli) : status;
    }
    err = quadhsm_token_open_name(cli->handle, name, &asker->token);
    if (err != QUADHSM_OK) {
        return cli_fail(cli, err, "opening partition \"%s\"", name);
    }
    status = cli_login_token(cli, asker->token, QUADHSM_PO);
    if (status == EXIT_DONE) {
        client_token_ticket(asker->token, &asker->ticket);
    }
    return status;
}

static int run_as(struct cli *cli, const struct asker *asker, bool changes)
{
    Quadhsm__Response *response = NULL;
    Quadhsm__Response *changed = NULL;
    int status = ask_rules(cli, asker, &response);

    if (status == EXIT_DONE && changes) {
        status = send_change(cli, asker, response->partitions->partitions[0], &changed);
        wire_message_free(&response->base);
        response = changed;
    }
    if (status == EXIT_DONE) {
        say_rules(cli, response->partitions->partitions[0]);
        wire_message_free(&response->base);
    }
    return status;
}

static int run_rules(struct cli *cli)
{
    const char *role = options_text(&cli->options, "role");
    bool changes = HAS_ANY(cli, rule_options) || HAS_ANY(cli, policy_options);
    struct asker asker = {.token = NULL};
    int status;

    if (role != NULL && strcmp(role, "so") != 0 && strcmp(role, "po") != 0) {
        return output_misuse(&cli->output, "--role is so or po");
    }
    status = check_options(cli);
    if (status == EXIT_DONE) {
        status = log_in(cli, role != NULL && strcmp(role, "po") == 0, changes, &asker);
    }
    if (status == EXIT_DONE) {
        status = run_as(cli, &asker, changes);
    }
    sodium_memzero(&asker.ticket, sizeof(asker.ticket));
    quadhsm_token_close(asker.token);
    return status;
}

static const struct option_spec rules_options[] = {
    {.name = "fips",
     .kind = OPTION_TEXT,
     .argument = "on|off",
     .help = "allow only what FIPS 140-3 approves"},
    {.name = "mechanisms",
     .kind = OPTION_TEXT,
     .argument = "LIST",
     .help = "the allowed mechanisms, such as CKM_ECDSA,CKM_AES_GCM, or any"},
    {.name = "rsa-min",
     .kind = OPTION_TEXT,
     .argument = "BITS",
     .help = "the minimum size of RSA keys, or none"},
    {.name = "ec-min",
     .kind = OPTION_TEXT,
     .argument = "BITS",
     .help = "the minimum size of elliptic-curve keys, or none"},
    {.name = "login",
     .kind = OPTION_TEXT,
     .argument = "TIME",
     .help = "how long a login lasts: 8h for example, or none"},
    {.name = "audit",
     .kind = OPTION_TEXT,
     .argument = "DETAIL",
     .help = "which uses of keys are audited: nothing, failures, counts or all"},
    {.name = "audit-required",
     .kind = OPTION_TEXT,
     .argument = "on|off",
     .help = "refuse uses that cannot be recorded"},
    {.name = "objects",
     .kind = OPTION_TEXT,
     .argument = "COUNT",
     .help = "the maximum number of keys and other objects, or none"},
    {.name = "operations",
     .kind = OPTION_TEXT,
     .argument = "COUNT",
     .help = "the maximum operations per second at each node, or none"},
    PARTITION_POLICY_OPTIONS,
    {.name = "role", .kind = OPTION_TEXT, .argument = "ROLE", .help = "so (default) or po"},
    {.name = "pin-file",
     .kind = OPTION_TEXT,
     .argument = "FILE",
     .help = "the PIN of po (-: standard input)"},
    {.name = NULL},
};

const struct command partition_rules_commands[] = {
    {"partition", "rules", "NAME", 1, 1, "Show or change what a partition allows.",
     "Without options, shows the rules. Each option changes only its own rule. The security\n"
     "officer and po can tighten a rule, but only the security officer can loosen one. Keys that\n"
     "a rule excludes stay in the partition. Keys that are merely too short still decrypt,\n"
     "unwrap and verify.",
     "quadhsm partition rules payments --fips on --rsa-min 3072", rules_options, cli_so_options,
     run_rules},
    {.run = NULL},
};
