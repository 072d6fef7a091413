/* `quadhsm partition` manages the separate key stores of the cluster. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/duration.h"
#include "base/limits.h"
#include "cli/core/cli.h"
#include "cli/object/trash.h"
#include "cli/partition/policy.h"
#include "cli/partition/rules.h"
#include "wire/frame.h"

static char *name_argument(const struct cli *cli)
{
    /* protobuf-c has no const; nothing is changed. */
    return (char *)(uintptr_t)options_argument(&cli->options, 0);
}

/* ---- list and show ---- */

static json_t *role_json(const Quadhsm__RoleInfo *role)
{
    return json_pack("{s:s, s:b, s:b, s:i, s:I, s:I}", "role", cli_role_name((int)role->role),
                     "has_pin", (int)role->ready, "locked", (int)role->locked, "failed",
                     (int)role->failed, "epoch", (json_int_t)role->epoch, "overlap_until_unix_ms",
                     (json_int_t)role->overlap_until_unix_ms);
}

static json_t *partition_json(const Quadhsm__PartitionInfo *info)
{
    char id[2 * PARTITION_ID_SIZE + 1] = "";
    json_t *roles = json_array();
    json_t *partition;

    if (info->partition.len == PARTITION_ID_SIZE) {
        cli_hex(info->partition.data, info->partition.len, id, sizeof(id));
    }
    for (size_t i = 0; i < info->n_roles; i++) {
        (void)json_array_append_new(roles, role_json(info->roles[i]));
    }
    partition = json_pack("{s:o, s:s, s:o, s:I, s:I}", "name", cli_json_text(info->name), "id", id,
                          "serial", cli_json_text(info->serial), "keys",
                          (json_int_t)info->object_count, "revision", (json_int_t)info->revision);
    partition_policy_add_json(info, partition);
    (void)json_object_set_new(partition, "rules", partition_rules_json(info->rules));
    (void)json_object_set_new(partition, "claimable", json_boolean(info->claimable));
    (void)json_object_set_new(partition, "roles", roles);
    return partition;
}

static const Quadhsm__RoleInfo *find_role(const Quadhsm__PartitionInfo *info, int role)
{
    for (size_t i = 0; i < info->n_roles; i++) {
        if ((int)info->roles[i]->role == role) {
            return info->roles[i];
        }
    }
    return NULL;
}

/* Show how long the old PIN stays valid, rounded up to minutes. */
static void cell_overlap(struct table *table, uint64_t until_unix_ms)
{
    uint64_t now_unix_ms = clock_unix_ms();
    uint64_t left_ms = until_unix_ms > now_unix_ms ? until_unix_ms - now_unix_ms : 0;
    char text[DURATION_TEXT_ROOM];

    duration_text((left_ms + 59999u) / 60000u * 60u, text);
    table_cell(table, STYLE_GOOD, "2 PINs for %s", text);
}

static void cell_role(struct table *table, const Quadhsm__PartitionInfo *info, int role)
{
    const Quadhsm__RoleInfo *found = find_role(info, role);

    if (role == QUADHSM_PO && info->claimable && (found == NULL || !found->ready)) {
        table_cell(table, STYLE_WARN, "claimable");
    } else if (found == NULL || !found->ready) {
        table_cell(table, STYLE_DIM, "no PIN");
    } else if (found->locked) {
        table_cell(table, STYLE_BAD, "locked");
    } else if (found->failed > 0) {
        table_cell(table, STYLE_WARN, "%u wrong", found->failed);
    } else if (found->overlap_until_unix_ms > 0) {
        cell_overlap(table, found->overlap_until_unix_ms);
    } else {
        table_cell(table, STYLE_GOOD, "ready");
    }
}

static void print_list(const struct cli *cli, const Quadhsm__PartitionInfoList *list)
{
    static const char *const heads[] = {"name", "serial", ">keys",  "po",     "co",
                                        "cu",   ">rules", "export", "legacy", "max staleness",
                                        NULL};
    struct partition_policy_text policy;
    struct table table;

    table_init(&table, heads);
    for (size_t i = 0; i < list->n_partitions; i++) {
        const Quadhsm__PartitionInfo *info = list->partitions[i];

        table_cell(&table, STYLE_BOLD, "%s", info->name);
        table_cell(&table, STYLE_PLAIN, "%s", info->serial);
        table_cell(&table, STYLE_PLAIN, "%" PRIu64, info->object_count);
        for (int role = QUADHSM_PO; role <= QUADHSM_CU; role++) {
            cell_role(&table, info, role);
        }
        partition_policy_describe(info, &policy);
        table_cell(&table, STYLE_PLAIN, "%d", partition_rules_count(info->rules));
        table_cell(&table, STYLE_PLAIN, "%s", policy.export);
        table_cell(&table, STYLE_PLAIN, "%s", policy.legacy);
        table_cell(&table, STYLE_PLAIN, "%s", policy.max_staleness);
    }
    table_print(&table, &cli->output, 0, true);
    if (list->n_partitions == 0) {
        output_say(&cli->output, "none yet: `quadhsm partition create NAME` makes one");
    }
}

static int ask_list(struct cli *cli, char *name, Quadhsm__Response **ret_response)
{
    Quadhsm__Request request;
    Quadhsm__PartitionList list;
    int status;

    quadhsm__request__init(&request);
    quadhsm__partition_list__init(&list);
    if (name != NULL) {
        list.name = name;
    }
    request.op_case = QUADHSM__REQUEST__OP_PARTITION_LIST;
    request.partition_list = &list;
    status = cli_call(cli, &request, "listing the partitions", ret_response);
    if (status == EXIT_DONE &&
        (*ret_response)->result_case != QUADHSM__RESPONSE__RESULT_PARTITIONS) {
        wire_message_free(&(*ret_response)->base);
        return output_fail(&cli->output, QH_EMALFORMED,
                           "use the same version of quadhsm as the nodes",
                           "listing the partitions");
    }
    return status;
}

static int run_list(struct cli *cli)
{
    Quadhsm__Response *response = NULL;
    int status = ask_list(cli, NULL, &response);

    if (status != EXIT_DONE) {
        return status;
    }
    if (cli->output.json) {
        json_t *list = json_array();

        for (size_t i = 0; i < response->partitions->n_partitions; i++) {
            (void)json_array_append_new(list, partition_json(response->partitions->partitions[i]));
        }
        output_json(&cli->output, list);
    } else {
        print_list(cli, response->partitions);
    }
    wire_message_free(&response->base);
    return EXIT_DONE;
}

static void print_partition(const struct cli *cli, const Quadhsm__PartitionInfo *info)
{
    static const char *const heads[] = {"role", "state", ">wrong PINs", ">epoch", NULL};
    char id[2 * PARTITION_ID_SIZE + 1] = "";
    struct partition_policy_text policy;
    struct table table;

    if (info->partition.len == PARTITION_ID_SIZE) {
        cli_hex(info->partition.data, info->partition.len, id, sizeof(id));
    }
    partition_policy_describe(info, &policy);
    output_say(&cli->output,
               "%s  serial %s, %" PRIu64 " keys, export %s, max staleness %s, legacy %s, id %s",
               info->name, info->serial, info->object_count, policy.export, policy.max_staleness,
               policy.legacy, id);
    table_init(&table, heads);
    for (int role = QUADHSM_PO; role <= QUADHSM_CU; role++) {
        const Quadhsm__RoleInfo *found = find_role(info, role);

        table_cell(&table, STYLE_BOLD, "%s", cli_role_name(role));
        cell_role(&table, info, role);
        table_cell(&table, STYLE_PLAIN, "%u", found != NULL ? found->failed : 0);
        table_cell(&table, STYLE_PLAIN, "%" PRIu64, found != NULL ? found->epoch : 0);
    }
    table_print(&table, &cli->output, 0, true);
    if (partition_rules_count(info->rules) > 0) {
        output_say(&cli->output, "it has rules: `quadhsm partition rules %s` shows them",
                   info->name);
    }
}

static int run_show(struct cli *cli)
{
    Quadhsm__Response *response = NULL;
    int status = ask_list(cli, name_argument(cli), &response);

    if (status != EXIT_DONE) {
        return status;
    }
    if (response->partitions->n_partitions != 1) {
        status =
            output_fail(&cli->output, QH_ENOTFOUND, "`quadhsm partition list` shows which exist",
                        "partition \"%s\"", name_argument(cli));
    } else if (cli->output.json) {
        output_json(&cli->output, partition_json(response->partitions->partitions[0]));
    } else {
        print_partition(cli, response->partitions->partitions[0]);
    }
    wire_message_free(&response->base);
    return status;
}

/* ---- create and delete ---- */

static int run_create(struct cli *cli)
{
    Quadhsm__Request request;
    Quadhsm__PartitionCreate create;
    Quadhsm__Response *response = NULL;
    struct partition_policy policy = {.export = QUADHSM__EXPORT__EXPORT_WRAPPED};
    int status;

    quadhsm__request__init(&request);
    quadhsm__partition_create__init(&create);
    create.name = name_argument(cli);
    create.claimable = options_flag(&cli->options, "claimable");
    policy.legacy = options_flag(&cli->options, "legacy");
    status = partition_policy_read(cli, &policy);
    create.export = policy.export;
    create.max_staleness_s = policy.max_staleness_s;
    create.legacy = policy.legacy;
    if (status == EXIT_DONE) {
        status = cli_login_so(cli);
    }
    if (status != EXIT_DONE) {
        return status;
    }
    request.op_case = QUADHSM__REQUEST__OP_PARTITION_CREATE;
    request.partition_create = &create;
    status = cli_call(cli, &request, "making the partition", &response);
    if (status != EXIT_DONE) {
        return status;
    }
    if (cli->output.json) {
        output_json(&cli->output, json_pack("{s:o}", "created", cli_json_text(create.name)));
    } else {
        output_say(&cli->output, "partition %s is made", create.name);
        output_say(&cli->output,
                   create.claimable ? "next: quadhsm partition init %s, or C_InitToken"
                                    : "next: quadhsm role init --partition %s --role po",
                   create.name);
    }
    status = partition_policy_check(cli, response, "making the partition", &policy);
    wire_message_free(&response->base);
    return status;
}

/* ---- initialize ---- */

/* Find out whether the partition is still unclaimed, in which case the PIN is a new one. */
static int read_state(struct cli *cli, const char *name, bool *ret_unclaimed)
{
    struct quadhsm_partition *list = NULL;
    bool found = false;
    size_t count = 0;
    int err = quadhsm_partitions(cli->handle, &list, &count);

    if (err != QUADHSM_OK) {
        return cli_fail(cli, err, "asking for partition %s", name);
    }
    for (size_t i = 0; i < count; i++) {
        if (strcmp(list[i].name, name) == 0) {
            *ret_unclaimed = list[i].claimable && !list[i].po_ready;
            found = true;
        }
    }
    free(list);
    return found ? EXIT_DONE
                 : output_fail(&cli->output, QH_ENOTFOUND,
                               "`quadhsm partition list` shows which exist; this client may be "
                               "enrolled only for other partitions",
                               "partition %s", name);
}

/* A named officer logs in, and the request has no PIN. */
static int send_init(struct cli *cli, struct quadhsm_token *token, const char *name, bool unclaimed)
{
    SECRET_SCOPED struct secret *pin = NULL;
    bool named = options_text(&cli->options, "user") != NULL ||
                 options_text(&cli->options, "user-key") != NULL;
    int status = named ? cli_login_token(cli, token, QUADHSM_PO)
                       : cli_password(cli, "pin-file", unclaimed ? "new PIN of po" : "PIN of po",
                                      unclaimed, PIN_SIZE_MIN, &pin);
    int err;

    if (status != EXIT_DONE) {
        return status;
    }
    err = quadhsm_init_token(token, named ? NULL : secret_view(pin), named ? 0 : secret_size(pin),
                             options_text(&cli->options, "name"));
    if (named && err == QUADHSM_ENOPIN) {
        return output_fail(&cli->output, QH_EUNSUPPORTED,
                           "the node runs an older version: upgrade it, or use the PIN of po",
                           "initializing partition %s", name);
    }
    return err == QUADHSM_OK ? EXIT_DONE : cli_fail(cli, err, "initializing partition %s", name);
}

static int init_token(struct cli *cli, const char *name, bool unclaimed)
{
    const char *label = options_text(&cli->options, "name");
    struct quadhsm_token *token = NULL;
    int err = quadhsm_token_open_name(cli->handle, name, &token);
    int status = err == QUADHSM_OK ? send_init(cli, token, name, unclaimed)
                                   : cli_fail(cli, err, "initializing partition %s", name);

    quadhsm_token_close(token);
    if (status != EXIT_DONE) {
        return status;
    }
    label = label != NULL ? label : name;
    if (cli->output.json) {
        output_json(&cli->output, json_pack("{s:o}", "initialized", cli_json_text(label)));
    } else {
        output_say(&cli->output,
                   "partition %s is initialized: it has no keys, and only po has a PIN", label);
        output_say(&cli->output, "next: quadhsm role init --partition %s --role co", label);
    }
    return EXIT_DONE;
}

static int run_init(struct cli *cli)
{
    const char *name = options_argument(&cli->options, 0);
    bool unclaimed = false;
    int status = cli_open(cli);

    if (status == EXIT_DONE) {
        status = read_state(cli, name, &unclaimed);
    }
    if (status == EXIT_DONE && !unclaimed) {
        cli_notice(cli, "running applications lose their logins to %s and the handles of its keys",
                   name);
        status = cli_confirm_word(
            cli, name, "destroy all keys of partition %s%s, and the PINs and users of co and cu",
            name, trash_period(cli) > 0 ? "" : ", for ever");
    }
    return status == EXIT_DONE ? init_token(cli, name, unclaimed) : status;
}

static int run_delete(struct cli *cli)
{
    Quadhsm__Request request;
    Quadhsm__PartitionDelete remove;
    Quadhsm__Response *response = NULL;
    char command[128];
    uint32_t period_s = 0;
    int status = cli_open(cli);

    quadhsm__request__init(&request);
    quadhsm__partition_delete__init(&remove);
    if (status == EXIT_DONE) {
        period_s = trash_period(cli);
        cli_notice(cli, "running applications lose their logins to %s and the handles of its keys",
                   name_argument(cli));
        status = cli_confirm(cli, "delete partition %s with all its keys%s", name_argument(cli),
                             period_s > 0 ? "" : ", for ever");
    }
    if (status == EXIT_DONE) {
        status = cli_login_so(cli);
    }
    if (status != EXIT_DONE) {
        return status;
    }
    remove.name = name_argument(cli);
    remove.force = options_flag(&cli->options, "force");
    request.op_case = QUADHSM__REQUEST__OP_PARTITION_DELETE;
    request.partition_delete = &remove;
    status = cli_call(cli, &request, "deleting the partition", &response);
    if (status != EXIT_DONE) {
        return status;
    }
    if (cli->output.json) {
        output_json(&cli->output, json_pack("{s:o}", "deleted", cli_json_text(remove.name)));
    } else {
        output_say(&cli->output, "partition %s is deleted", remove.name);
        (void)snprintf(command, sizeof command, "quadhsm partition undelete %s", remove.name);
        trash_say_deleted(cli, period_s, command);
    }
    wire_message_free(&response->base);
    return EXIT_DONE;
}

static const struct option_spec create_options[] = {
    {.name = "claimable",
     .kind = OPTION_FLAG,
     .help = "the first C_InitToken of an enrolled client sets the PIN of po"},
    {.name = "export",
     .kind = OPTION_TEXT,
     .argument = "HOW",
     .help = PARTITION_POLICY_EXPORT_HELP " (default: wrapped)"},
    {.name = "max-staleness",
     .kind = OPTION_TEXT,
     .argument = "LIMIT",
     .help = PARTITION_POLICY_STALENESS_HELP " (default)"},
    {.name = "legacy", .kind = OPTION_FLAG, .help = PARTITION_POLICY_LEGACY_HELP},
    {.name = NULL},
};
static const struct option_spec init_options[] = {
    {.name = "pin-file",
     .kind = OPTION_TEXT,
     .argument = "FILE",
     .help = "the PIN of po (-: standard input)"},
    CLI_USER_OPTIONS,
    {.name = "name", .kind = OPTION_TEXT, .argument = "NEW", .help = "the partition's new name"},
    {.name = "yes", .kind = OPTION_FLAG, .help = "do not ask"},
    {.name = NULL},
};
static const struct option_spec delete_options[] = {
    {.name = "force", .kind = OPTION_FLAG, .help = "though it has keys"},
    {.name = "yes", .kind = OPTION_FLAG, .help = "do not ask"},
    {.name = NULL},
};

const struct command partition_commands[] = {
    {"partition", "create", "NAME", 1, 1, "Make a partition.",
     "A partition has keys and roles of its own. NAME has 1 to 32 characters.",
     "quadhsm partition create payments", create_options, cli_so_options, run_create},
    {"partition", "list", "", 0, 0, "List the partitions.", NULL, "quadhsm partition list", NULL,
     cli_client_options, run_list},
    {"partition", "show", "NAME", 1, 1, "Show a partition and the state of its roles.", NULL,
     "quadhsm partition show payments", NULL, cli_client_options, run_show},
    {"partition", "delete", "NAME", 1, 1, "Delete a partition and all its keys.",
     "A partition that has keys is deleted only with --force. `quadhsm partition undelete`\n"
     "restores it within the period of `quadhsm backup keep`. Otherwise only a backup can\n"
     "restore it.",
     "quadhsm partition delete payments", delete_options, cli_so_options, run_delete},
    {"partition", "policy", "NAME", 1, 1,
     "Set a partition's policy on export, staleness and legacy keys.",
     "With --export wrapped, an extractable key can leave only wrapped by another key. With\n"
     "never, no key leaves, and no extractable key can be read. With clear, a key that is\n"
     "extractable and not sensitive can also be read.\n"
     "With --max-staleness, a node that has not heard from a majority for this long refuses to\n"
     "use the partition's keys and logins, because it may have missed revoked clients, new PINs\n"
     "and destroyed keys.\n"
     "With --legacy on, the partition accepts RSA keys of 1024 to 2047 bits and triple DES keys.\n"
     "They decrypt, unwrap and verify existing data, and never sign or encrypt. With off, such\n"
     "keys stay but cannot be used.\n"
     "Settings that you do not give stay unchanged.",
     "quadhsm partition policy payments --max-staleness 10m", partition_policy_options,
     cli_so_options, partition_policy_run},
    {"partition", "init", "NAME", 1, 1, "Destroy a partition's contents and initialize it again.",
     "Works like C_InitToken, with the PIN of po or as a user of that role. Destroys all objects,\n"
     "and removes the PINs and users of co and cu. In a partition that was made with --claimable,\n"
     "the first call sets the PIN of po. Asks for the partition's name as a confirmation, unless\n"
     "--yes is given.",
     "quadhsm partition init payments", init_options, cli_client_options, run_init},
    {.run = NULL},
};
