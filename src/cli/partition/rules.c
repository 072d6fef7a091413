/* Shows and changes what a partition allows. See rules.h. */
#include "cli/partition/rules.h"

#include <string.h>

#include "cli/shares/share_input.h"
#include "cli/partition/rules_text.h"

/* ---- options ---- */

static const struct option_spec login_options[] = {
    OPT_PARTITION, OPT_TEXT("role", "so|po", "the role to log in as (default: so)"),
    OPT_PO_PIN,    SHARE_INPUT_OVERRIDE("recovery"),
    OPT_END,
};

struct option_spec
    partition_rules_options[RULE_COUNT + sizeof login_options / sizeof login_options[0]];
struct option_spec partition_policy_options[RULE_COUNT + 1];

void partition_rules_setup(void)
{
    struct option_spec *policy = partition_policy_options;

    for (unsigned i = 0; i < RULE_COUNT; i++) {
        const struct rule *rule = &rule_table[i];

        partition_rules_options[i] =
            (struct option_spec)OPT_TEXT(rule->option, rule->argument, rule->help);
        if (!rule_is_nested(rule)) {
            *policy++ = partition_rules_options[i];
        }
    }
    memcpy(&partition_rules_options[RULE_COUNT], login_options, sizeof login_options);
}

/* ---- requests and answers ---- */

int partition_rules_ask(struct cli *cli, struct cli_request request, const char *doing,
                        Quadhsm__Response **ret_answer)
{
    int status = cli_ask(cli, request, CLI_RESULT(PARTITIONS), doing, ret_answer);

    if (status == EXIT_DONE && (*ret_answer)->partitions->n_partitions != 1) {
        return cli_malformed(cli, doing);
    }
    return status;
}

int partition_rules_check_applied(struct cli *cli, const Quadhsm__PartitionInfo *info,
                                  uint32_t max_staleness_s, bool legacy)
{
    if (info->max_staleness_s != max_staleness_s) {
        return output_fail(&cli->output, QH_EUNSUPPORTED,
                           "the node that answered runs an older build: upgrade all nodes, then "
                           "run `quadhsm partition rules NAME --max-staleness TIME`",
                           "limiting the staleness of partition %s", info->name);
    }
    if (info->legacy != legacy) {
        return output_fail(&cli->output, QH_EUNSUPPORTED,
                           "the node that answered runs an older build: upgrade all nodes, then "
                           "run `quadhsm partition rules NAME --legacy on|off`",
                           "changing the rule on old keys of partition %s", info->name);
    }
    return EXIT_DONE;
}

static json_t *result_json(const char *name, const struct rules *rules, bool nested)
{
    json_t *json = json_pack("{s:o}", "partition", cli_json_text(name));

    partition_rules_add_json(rules, nested, json);
    return json;
}

/* ---- partition rules ---- */

static int say_rules(const struct cli *cli, const Quadhsm__PartitionInfo *info)
{
    struct rules rules = partition_rules_of(info);

    if (cli->output.json) {
        output_json(&cli->output, result_json(info->name, &rules, true));
    } else {
        partition_rules_print(&rules, &cli->output);
    }
    return EXIT_DONE;
}

/* An older node ignores the rules that it does not know. */
static bool is_ignored(const Quadhsm__Rules *wanted, const Quadhsm__PartitionInfo *info)
{
    struct rules got = partition_rules_of(info);

    return got.so_reset != wanted->so_reset || (got.hand_out != 0) != (wanted->hand_out != 0) ||
           (got.fixed_keys != 0) != (wanted->fixed_keys != 0) ||
           (got.unique_labels != 0) != (wanted->unique_labels != 0);
}

/* Rules that are not given stay as they are in @info, also those of a later version. @token is NULL
 * for the security officer. */
int partition_rules_change(struct cli *cli, struct quadhsm_token *token,
                           const Quadhsm__PartitionInfo *info, struct rules_given *given,
                           Quadhsm__Response **ret_answer)
{
    Quadhsm__PartitionRules change = {.revision = info->revision};
    struct cli_request request = CLI_OP(partition_rules, &change);
    Quadhsm__Rules rules =
        info->rules != NULL ? *info->rules : (Quadhsm__Rules)QUADHSM__RULES__INIT;
    uint32_t login_s = rules.login_s;
    int status;

    (void)partition_rules_put(given, &change.base);
    change.rules = partition_rules_put(given, &rules.base) ? &rules : NULL;
    if (rules.login_s > 0 && (login_s == 0 || rules.login_s < login_s)) {
        cli_notice(cli,
                   "if this succeeds, logins to %s that would last longer end at once, also in "
                   "running applications; to end a stolen login for good, change the PIN",
                   info->name);
    }
    request.token = token;
    request.message.partition = info->partition;
    status = partition_rules_ask(cli, request, "changing the rules", ret_answer);
    if (status != EXIT_DONE) {
        return status;
    }
    if (change.rules != NULL && is_ignored(&rules, (*ret_answer)->partitions->partitions[0])) {
        return output_fail(&cli->output, QH_EUNSUPPORTED,
                           "the node that answered runs an older build: upgrade all nodes, then "
                           "run the command again",
                           "changing the rule so-reset, hand-out, fixed-keys or unique-labels of "
                           "partition %s",
                           info->name);
    }
    return EXIT_DONE;
}

static int change_rules(struct cli *cli, struct quadhsm_token *token,
                        const Quadhsm__PartitionInfo *info, struct rules_given *given)
{
    ANSWER_SCOPED Quadhsm__Response *answer = NULL;
    int status = partition_rules_change(cli, token, info, given, &answer);

    return status == EXIT_DONE ? say_rules(cli, answer->partitions->partitions[0]) : status;
}

static int log_in_po(struct cli *cli, const char *name, struct quadhsm_token **ret_token)
{
    int err = freshness_open_token(&cli->freshness, name, ret_token);

    return err == QUADHSM_OK ? cli_login_token(cli, *ret_token, QUADHSM_PO)
                             : cli_fail(cli, err, "opening partition \"%s\"", name);
}

int partition_rules_run(struct cli *cli)
{
    TOKEN_SCOPED struct quadhsm_token *token = NULL;
    ANSWER_SCOPED Quadhsm__Response *answer = NULL;
    const char *role = options_text(&cli->options, "role");
    bool as_po = role != NULL && strcmp(role, "po") == 0;
    Quadhsm__PartitionList list = {0};
    Quadhsm__PartitionRules read = {0};
    struct cli_request request =
        as_po ? CLI_OP(partition_rules, &read) : CLI_OP(partition_list, &list);
    struct rules_given given;
    int status;

    if (role != NULL && !as_po && strcmp(role, "so") != 0) {
        return output_misuse(&cli->output, "--role is so or po");
    }
    status = partition_rules_read(cli, &given);
    if (status == EXIT_DONE) {
        status = share_input_override(cli, "recovery");
    }
    if (status == EXIT_DONE) {
        status = cli_choose_partition_argument(cli);
    }
    if (status == EXIT_DONE) {
        list.name = wire_borrow(options_text(&cli->options, "partition"));
        status = cli_open(cli);
    }
    if (status == EXIT_DONE && given.any && cli->partition_origin != NULL) {
        cli_notice(cli, "the partition is %s (%s)", list.name, cli->partition_origin);
    }
    /* An administrator's client needs no login to read. */
    if (status == EXIT_DONE && (as_po || given.any)) {
        status = as_po ? log_in_po(cli, list.name, &token) : cli_login_so(cli);
    }
    if (status == EXIT_DONE) {
        request.token = token;
        status = partition_rules_ask(cli, request, "asking for the rules", &answer);
    }
    if (status != EXIT_DONE) {
        return status;
    }
    return given.any ? change_rules(cli, token, answer->partitions->partitions[0], &given)
                     : say_rules(cli, answer->partitions->partitions[0]);
}

/* ---- partition policy, whose operation the first release knows ---- */

/* Fetch the rule on export to send it back, because an older node ignores keep_export and applies
 * the value in the request. */
static int keep_export(struct cli *cli, Quadhsm__PartitionPolicy *policy)
{
    ANSWER_SCOPED Quadhsm__Response *answer = NULL;
    Quadhsm__PartitionList list = {.name = policy->name};
    int status =
        partition_rules_ask(cli, CLI_OP(partition_list, &list), "asking for the policy", &answer);

    if (status == EXIT_DONE) {
        policy->keep_export = true;
        policy->export = answer->partitions->partitions[0]->export;
    }
    return status;
}

/* Check only the rules that the request sets. The others may have changed meanwhile. */
static int say_policy(struct cli *cli, const Quadhsm__PartitionInfo *info,
                      const Quadhsm__PartitionPolicy *asked)
{
    char text[PARTITION_RULES_TEXT_ROOM];
    struct rules rules = partition_rules_of(info);
    struct rules wanted = rules;
    int status;

    (void)rules_read(&asked->base, &wanted);
    status = partition_rules_check_applied(cli, info, wanted.max_staleness_s, wanted.legacy != 0);
    if (status != EXIT_DONE) {
        return status;
    }
    return output_result(&cli->output, result_json(info->name, &rules, false), "partition %s: %s",
                         info->name, partition_rules_summary(&rules, text));
}

int partition_policy_run(struct cli *cli)
{
    ANSWER_SCOPED Quadhsm__Response *answer = NULL;
    Quadhsm__PartitionPolicy policy = {.name = wire_borrow(options_argument(&cli->options, 0))};
    struct cli_request request = CLI_OP(partition_policy, &policy);
    struct rules_given given;
    int status = partition_rules_read(cli, &given);

    if (status == EXIT_DONE && !partition_rules_put(&given, &policy.base)) {
        status = output_misuse(&cli->output, "say what to change: --export, --max-staleness, "
                                             "--legacy or several of them");
    }
    if (status == EXIT_DONE) {
        status = cli_login_so(cli);
    }
    if (status == EXIT_DONE && !cli_given(cli, "export")) {
        status = keep_export(cli, &policy);
    }
    if (status == EXIT_DONE) {
        status = partition_rules_ask(cli, request, "changing the policy", &answer);
    }
    return status == EXIT_DONE ? say_policy(cli, answer->partitions->partitions[0], &policy)
                               : status;
}
