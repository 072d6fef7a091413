/* Reads and changes a partition's policy. See policy.h. */
#include "cli/partition/policy.h"

#include <string.h>

#include "base/limits.h"
#include "wire/frame.h"

static const char *const export_names[] = {"wrapped", "never", "clear"};
#define EXPORTS (sizeof(export_names) / sizeof(export_names[0]))

const struct option_spec partition_policy_options[] = {
    PARTITION_POLICY_OPTIONS,
    {.name = NULL},
};

/* ---- shown ---- */

void partition_policy_describe(const Quadhsm__PartitionInfo *info,
                               struct partition_policy_text *ret_text)
{
    ret_text->export = (unsigned)info->export < EXPORTS ? export_names[info->export] : "unknown";
    ret_text->legacy = info->legacy ? "on" : "off";
    if (info->max_staleness_s == 0) {
        (void)snprintf(ret_text->max_staleness, sizeof(ret_text->max_staleness), "none");
    } else {
        duration_text(info->max_staleness_s, ret_text->max_staleness);
    }
}

void partition_policy_add_json(const Quadhsm__PartitionInfo *info, json_t *partition)
{
    struct partition_policy_text text;

    partition_policy_describe(info, &text);
    (void)json_object_set_new(partition, "export", json_string(text.export));
    (void)json_object_set_new(
        partition, "max_staleness_s",
        info->max_staleness_s > 0 ? json_integer((json_int_t)info->max_staleness_s) : json_null());
    (void)json_object_set_new(partition, "legacy", json_boolean(info->legacy));
}

/* ---- read ---- */

static int read_export(struct cli *cli, Quadhsm__Export *ret_export)
{
    const char *name = options_text(&cli->options, "export");

    for (unsigned i = 0; name != NULL && i < EXPORTS; i++) {
        if (strcmp(name, export_names[i]) == 0) {
            *ret_export = (Quadhsm__Export)i;
            return EXIT_DONE;
        }
    }
    return name == NULL ? EXIT_DONE
                        : output_misuse(&cli->output, "--export is wrapped, never or clear");
}

static int read_staleness(struct cli *cli, uint32_t *ret_seconds)
{
    const char *text = options_text(&cli->options, "max-staleness");
    char least[DURATION_TEXT_ROOM];
    char most[DURATION_TEXT_ROOM];
    uint32_t seconds = 0;

    if (text == NULL) {
        return EXIT_DONE;
    }
    if (strcmp(text, "none") != 0 && (!duration_parse(text, &seconds) ||
                                      seconds < STALENESS_MIN_S || seconds > STALENESS_MAX_S)) {
        duration_text(STALENESS_MIN_S, least);
        duration_text(STALENESS_MAX_S, most);
        return output_misuse(
            &cli->output, "--max-staleness is none or %s to %s, with a unit: 30s, 10m, 12h or 7d",
            least, most);
    }
    *ret_seconds = seconds;
    return EXIT_DONE;
}

int partition_policy_read(struct cli *cli, struct partition_policy *policy)
{
    int status = read_export(cli, &policy->export);

    return status == EXIT_DONE ? read_staleness(cli, &policy->max_staleness_s) : status;
}

/* ---- answers ---- */

/* Return the partition in @response, or print an error and return NULL. */
static const Quadhsm__PartitionInfo *changed(struct cli *cli, const Quadhsm__Response *response,
                                             const char *what)
{
    if (response->result_case == QUADHSM__RESPONSE__RESULT_PARTITIONS &&
        response->partitions->n_partitions == 1) {
        return response->partitions->partitions[0];
    }
    (void)output_fail(&cli->output, QH_EMALFORMED, "use the same version of quadhsm as the nodes",
                      "%s", what);
    return NULL;
}

static int compare(struct cli *cli, const Quadhsm__PartitionInfo *info,
                   const struct partition_policy *wanted)
{
    if (info->max_staleness_s != wanted->max_staleness_s) {
        return output_fail(&cli->output, QH_EUNSUPPORTED,
                           "the node that answered runs an older build: upgrade all nodes, then "
                           "run `quadhsm partition policy --max-staleness`",
                           "limiting the staleness of partition %s", info->name);
    }
    if (info->legacy != wanted->legacy) {
        return output_fail(&cli->output, QH_EUNSUPPORTED,
                           "the node that answered runs an older build: upgrade all nodes, then "
                           "run `quadhsm partition policy --legacy`",
                           "changing the policy on old keys of partition %s", info->name);
    }
    return EXIT_DONE;
}

int partition_policy_check(struct cli *cli, const Quadhsm__Response *response, const char *what,
                           const struct partition_policy *wanted)
{
    const Quadhsm__PartitionInfo *info = changed(cli, response, what);

    return info != NULL ? compare(cli, info, wanted) : EXIT_FAILED;
}

/* ---- quadhsm partition policy ---- */

/* Fetch the current export policy to send it back, because an older node ignores keep_export and
 * applies the value in the request. */
static int ask_export(struct cli *cli, char *name, Quadhsm__Export *ret_export)
{
    Quadhsm__PartitionList list;
    Quadhsm__Request request;
    const Quadhsm__PartitionInfo *info;
    Quadhsm__Response *response = NULL;
    int status;

    quadhsm__request__init(&request);
    quadhsm__partition_list__init(&list);
    list.name = name;
    request.op_case = QUADHSM__REQUEST__OP_PARTITION_LIST;
    request.partition_list = &list;
    status = cli_call(cli, &request, "asking for the policy", &response);
    if (status != EXIT_DONE) {
        return status;
    }
    info = changed(cli, response, "asking for the policy");
    if (info != NULL) {
        *ret_export = info->export;
    }
    wire_message_free(&response->base);
    return info != NULL ? EXIT_DONE : EXIT_FAILED;
}

static void say_policy(const struct cli *cli, const Quadhsm__PartitionInfo *info)
{
    struct partition_policy_text text;

    if (cli->output.json) {
        json_t *policy = json_pack("{s:o}", "partition", cli_json_text(info->name));

        partition_policy_add_json(info, policy);
        output_json(&cli->output, policy);
    } else {
        partition_policy_describe(info, &text);
        output_say(&cli->output, "partition %s: export %s, max staleness %s, legacy %s", info->name,
                   text.export, text.max_staleness, text.legacy);
    }
}

/* Check only the settings that the request named. The others may have changed meanwhile. */
static int take_answer(struct cli *cli, const Quadhsm__Response *response,
                       const Quadhsm__PartitionPolicy *asked)
{
    const Quadhsm__PartitionInfo *info = changed(cli, response, "changing the policy");
    struct partition_policy wanted;
    int status;

    if (info == NULL) {
        return EXIT_FAILED;
    }
    wanted = (struct partition_policy){info->export, info->max_staleness_s, info->legacy};
    if (asked->staleness_case == QUADHSM__PARTITION_POLICY__STALENESS_MAX_STALENESS_S) {
        wanted.max_staleness_s = asked->max_staleness_s;
    }
    if (asked->weak_case == QUADHSM__PARTITION_POLICY__WEAK_LEGACY) {
        wanted.legacy = asked->legacy;
    }
    status = compare(cli, info, &wanted);
    if (status == EXIT_DONE) {
        say_policy(cli, info);
    }
    return status;
}

static int send_policy(struct cli *cli, Quadhsm__PartitionPolicy *policy)
{
    Quadhsm__Response *response = NULL;
    Quadhsm__Request request;
    int status;

    quadhsm__request__init(&request);
    request.op_case = QUADHSM__REQUEST__OP_PARTITION_POLICY;
    request.partition_policy = policy;
    status = cli_call(cli, &request, "changing the policy", &response);
    if (status == EXIT_DONE) {
        status = take_answer(cli, response, policy);
        wire_message_free(&response->base);
    }
    return status;
}

/* Copy the given options into the request, and leave the other fields unset. */
static int fill_policy(struct cli *cli, Quadhsm__PartitionPolicy *policy)
{
    const struct options *options = &cli->options;
    const char *legacy = options_text(options, "legacy");
    struct partition_policy given = {.export = QUADHSM__EXPORT__EXPORT_WRAPPED};
    int status = partition_policy_read(cli, &given);

    policy->keep_export = options_text(options, "export") == NULL;
    policy->export = given.export;
    if (options_text(options, "max-staleness") != NULL) {
        policy->staleness_case = QUADHSM__PARTITION_POLICY__STALENESS_MAX_STALENESS_S;
        policy->max_staleness_s = given.max_staleness_s;
    }
    if (legacy != NULL) {
        policy->weak_case = QUADHSM__PARTITION_POLICY__WEAK_LEGACY;
        policy->legacy = strcmp(legacy, "on") == 0;
    }
    if (status == EXIT_DONE && legacy != NULL && !policy->legacy && strcmp(legacy, "off") != 0) {
        status = output_misuse(&cli->output, "--legacy is on or off");
    }
    if (status == EXIT_DONE && policy->keep_export && legacy == NULL &&
        policy->staleness_case == QUADHSM__PARTITION_POLICY__STALENESS__NOT_SET) {
        status = output_misuse(&cli->output, "say what to change: --export, --max-staleness, "
                                             "--legacy or several of them");
    }
    return status;
}

int partition_policy_run(struct cli *cli)
{
    Quadhsm__PartitionPolicy policy;
    int status;

    quadhsm__partition_policy__init(&policy);
    /* protobuf-c has no const; nothing is changed. */
    policy.name = (char *)(uintptr_t)options_argument(&cli->options, 0);
    status = fill_policy(cli, &policy);
    if (status == EXIT_DONE) {
        status = cli_login_so(cli);
    }
    if (status == EXIT_DONE && policy.keep_export) {
        status = ask_export(cli, policy.name, &policy.export);
    }
    return status == EXIT_DONE ? send_policy(cli, &policy) : status;
}
