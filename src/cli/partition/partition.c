/* `quadhsm partition` manages the separate key stores of the cluster. */
#include <inttypes.h>
#include <string.h>

#include "base/clock.h"
#include "base/duration.h"
#include "base/limits.h"
#include "base/os/ssh.h"
#include "base/scoped.h"
#include "cli/core/cli.h"
#include "cli/login/manager.h"
#include "cli/object/listing.h"
#include "cli/object/trash.h"
#include "cli/partition/rules.h"
#include "cli/partition/rules_text.h"
#include "cli/reach/unreached.h"
#include "client/api/client.h"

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
    struct rules rules = partition_rules_of(info);
    json_t *partition =
        json_pack("{s:o, s:o, s:o, s:I, s:I}", "name", cli_json_text(info->name), "id",
                  cli_json_hex(info->partition.data, info->partition.len), "serial",
                  cli_json_text(info->serial), "keys", (json_int_t)info->object_count, "revision",
                  (json_int_t)info->revision);

    /* The released field "keys" counts objects. */
    (void)json_object_set_new(partition, "objects", json_integer((json_int_t)info->object_count));
    (void)json_object_set_new(partition, "key_count",
                              info->keys_case != 0 ? json_integer((json_int_t)info->key_count)
                                                   : json_null());
    partition_rules_add_json(&rules, true, partition);
    (void)json_object_set_new(partition, "claimable", json_boolean(info->claimable));
    (void)json_object_set_new(partition, "restoring", json_boolean(info->returning));
    (void)json_object_set_new(partition, "roles",
                              CLI_JSON_LIST(info->roles, info->n_roles, role_json));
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
    char text[DURATION_WORDS_ROOM];

    (void)duration_words((left_ms + 59999u) / 60000u * 60u, text);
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

static void say_returning(const struct cli *cli, const Quadhsm__PartitionInfo *info)
{
    if (info->returning) {
        output_say(
            &cli->output,
            "the keys of %s are still being restored, and none can be used until all are back%s",
            info->name,
            info->incomplete
                ? ": repeat `quadhsm backup restore-partition FILE PARTITION` if it has stopped"
                : "");
    }
}

static void print_list(const struct cli *cli, const Quadhsm__PartitionInfoList *list)
{
    /* An older node counts only objects. */
    bool keys = list->n_partitions == 0 || list->partitions[0]->keys_case != 0;
    const char *const heads[] = {"name",
                                 "serial",
                                 keys ? ">keys" : ">objects",
                                 "po",
                                 "co",
                                 "cu",
                                 ">rules",
                                 "export",
                                 "legacy",
                                 "max staleness",
                                 NULL};
    char text[PARTITION_RULES_TEXT_ROOM];
    struct table table;

    table_init(&table, heads);
    for (size_t i = 0; i < list->n_partitions; i++) {
        const Quadhsm__PartitionInfo *info = list->partitions[i];
        struct rules rules = partition_rules_of(info);

        table_cell(&table, STYLE_BOLD, "%s", info->name);
        table_cell(&table, STYLE_PLAIN, "%s", info->serial);
        table_cell(&table, STYLE_PLAIN, "%" PRIu64, keys ? info->key_count : info->object_count);
        for (int role = QUADHSM_PO; role <= QUADHSM_CU; role++) {
            cell_role(&table, info, role);
        }
        table_cell(&table, STYLE_PLAIN, "%u", rules_count(&rules));
        table_cell(&table, STYLE_PLAIN, "%s", partition_rules_value(&rules, "export", text));
        table_cell(&table, STYLE_PLAIN, "%s", partition_rules_value(&rules, "legacy", text));
        table_cell(&table, STYLE_PLAIN, "%s", partition_rules_value(&rules, "max-staleness", text));
    }
    table_print(&table, &cli->output, 0, true);
    for (size_t i = 0; i < list->n_partitions; i++) {
        say_returning(cli, list->partitions[i]);
    }
    if (list->n_partitions == 0) {
        output_say(&cli->output, "none yet: `quadhsm partition create NAME` makes one");
    }
}

/* @name NULL asks for all partitions. */
static int ask_list(struct cli *cli, const char *name, Quadhsm__Response **ret_answer)
{
    Quadhsm__PartitionList list = {.name = wire_borrow(name)};

    return cli_ask(cli, CLI_OP(partition_list, &list), CLI_RESULT(PARTITIONS),
                   "listing the partitions", ret_answer);
}

static int compare_names(const void *left, const void *right)
{
    const Quadhsm__PartitionInfo *a = *(Quadhsm__PartitionInfo *const *)left;
    const Quadhsm__PartitionInfo *b = *(Quadhsm__PartitionInfo *const *)right;

    return strcmp(a->name, b->name);
}

static int run_list(struct cli *cli)
{
    ANSWER_SCOPED Quadhsm__Response *response = NULL;
    int status = ask_list(cli, NULL, &response);

    if (status != EXIT_DONE) {
        return status;
    }
    cli_sort(response->partitions->partitions, response->partitions->n_partitions,
             sizeof(Quadhsm__PartitionInfo *), compare_names);
    if (cli->output.json) {
        output_json(&cli->output,
                    CLI_JSON_LIST(response->partitions->partitions,
                                  response->partitions->n_partitions, partition_json));
    } else {
        print_list(cli, response->partitions);
    }
    return EXIT_DONE;
}

static void print_partition(const struct cli *cli, const Quadhsm__PartitionInfo *info)
{
    static const char *const heads[] = {"role", "state", ">wrong PINs", ">epoch", NULL};
    struct rules rules = partition_rules_of(info);
    char id[2 * PARTITION_ID_SIZE + 1] = "";
    char count[LISTING_COUNT_ROOM];
    char text[PARTITION_RULES_TEXT_ROOM];
    struct table table;

    if (info->partition.len == PARTITION_ID_SIZE) {
        cli_hex(info->partition.data, info->partition.len, id, sizeof(id));
    }
    /* The module takes the last 31 bits of the id as the number of the slot. */
    output_say(&cli->output, "%s  serial %s, %s, %s, id %s, slot %" PRIuMAX, info->name,
               info->serial, listing_count_text(info, count), partition_rules_summary(&rules, text),
               id, strtoumax(&id[2 * PARTITION_ID_SIZE - 8], NULL, 16) & INT32_MAX);
    table_init(&table, heads);
    for (int role = QUADHSM_PO; role <= QUADHSM_CU; role++) {
        const Quadhsm__RoleInfo *found = find_role(info, role);

        table_cell(&table, STYLE_BOLD, "%s", cli_role_name(role));
        cell_role(&table, info, role);
        table_cell(&table, STYLE_PLAIN, "%u", found != NULL ? found->failed : 0);
        table_cell(&table, STYLE_PLAIN, "%" PRIu64, found != NULL ? found->epoch : 0);
    }
    table_print(&table, &cli->output, 0, true);
    say_returning(cli, info);
    if (rules_count(&rules) > 0) {
        output_say(&cli->output, "it has rules: `quadhsm partition rules %s` shows them",
                   info->name);
    }
}

static int run_show(struct cli *cli)
{
    ANSWER_SCOPED Quadhsm__Response *response = NULL;
    int status = cli_choose_partition_argument(cli);
    const char *name = options_text(&cli->options, "partition");

    if (status == EXIT_DONE) {
        status = ask_list(cli, name, &response);
    }
    if (status != EXIT_DONE) {
        return status;
    }
    if (response->partitions->n_partitions != 1) {
        status = cli_refuse(cli, QH_ENOTFOUND, "\n`quadhsm partition list` shows which exist",
                            "partition \"%s\"", name);
    } else if (cli->output.json) {
        output_json(&cli->output, partition_json(response->partitions->partitions[0]));
    } else {
        print_partition(cli, response->partitions->partitions[0]);
    }
    return status;
}

/* ---- create and delete ---- */

/* Print the next command so that it can be pasted into a shell. */
static void say_next(const struct cli *cli, const char *command, const char *name, const char *rest)
{
    MEMORY_SCOPED char *quoted = ssh_quote(name);

    output_say(&cli->output, "next: quadhsm %s %s%s", command, quoted != NULL ? quoted : name,
               rest);
}

static int run_create(struct cli *cli)
{
    ANSWER_SCOPED Quadhsm__Response *answer = NULL;
    Quadhsm__PartitionCreate create = {.name = wire_borrow(options_argument(&cli->options, 0)),
                                       .claimable = options_flag(&cli->options, "claimable"),
                                       .legacy = options_flag(&cli->options, "legacy")};
    struct cli_request request = CLI_OP(partition_create, &create);
    struct rules_given given;
    int status = partition_rules_read(cli, &given);

    if (status == EXIT_DONE) {
        (void)partition_rules_put(&given, &create.base);
        status = cli_login_so(cli);
    }
    if (status == EXIT_DONE) {
        status = partition_rules_ask(cli, request, "making the partition", &answer);
    }
    if (status != EXIT_DONE) {
        return status;
    }
    (void)output_result(&cli->output, json_pack("{s:o}", "created", cli_json_text(create.name)),
                        "partition %s is made", create.name);
    say_next(cli, create.claimable ? "partition reset" : "role init --partition", create.name,
             create.claimable ? ", or C_InitToken" : " --role po");
    return partition_rules_check_applied(cli, answer->partitions->partitions[0],
                                         create.max_staleness_s, create.legacy);
}

/* ---- initialize ---- */

/* Find out whether the partition is still unclaimed, in which case the PIN is a new one. */
static int read_state(struct cli *cli, const char *name, bool *ret_unclaimed)
{
    MEMORY_SCOPED struct quadhsm_partition *list = NULL;
    size_t count = 0;
    int err = freshness_partitions(&cli->freshness, &list, &count);

    if (err != QUADHSM_OK) {
        return cli_fail(cli, err, "asking for partition %s", name);
    }
    for (size_t i = 0; i < count; i++) {
        if (strcmp(list[i].name, name) == 0) {
            *ret_unclaimed = list[i].claimable && !list[i].po_ready;
            return EXIT_DONE;
        }
    }
    return output_fail(&cli->output, QH_ENOTFOUND,
                       client_refusal(cli->handle, "this client may use no partition of this name: "
                                                   "`quadhsm partition list` shows which exist"),
                       "partition %s", name);
}

/* A named officer logs in, and the request has no PIN. */
static int send_init(struct cli *cli, struct quadhsm_token *token, const char *name, bool unclaimed)
{
    SECRET_SCOPED struct secret *pin = NULL;
    bool named = cli_given(cli, "user") || cli_given(cli, "user-key");
    int status;
    int err;

    if (named) {
        status = cli_login_token(cli, token, QUADHSM_PO);
    } else if (unclaimed) {
        status = cli_password(cli, "pin-file", "new PIN of po", true, PIN_SIZE_MIN, &pin);
    } else {
        status = cli_role_password(cli, QUADHSM__ROLE__ROLE_PO, "pin-file", "PIN of po", &pin);
    }
    if (status != EXIT_DONE) {
        return status;
    }
    trash_allow_wipe(cli, name);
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
    TOKEN_SCOPED struct quadhsm_token *token = NULL;
    int err = freshness_open_token(&cli->freshness, name, &token);
    int status = err == QUADHSM_OK ? send_init(cli, token, name, unclaimed)
                                   : cli_fail(cli, err, "initializing partition %s", name);

    if (status != EXIT_DONE) {
        return status;
    }
    label = label != NULL ? label : name;
    (void)output_result(&cli->output, json_pack("{s:o}", "initialized", cli_json_text(label)),
                        "partition %s is initialized: it has no keys, and only po has a PIN",
                        label);
    say_next(cli, "role init --partition", label, " --role co");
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
        int64_t period_s = trash_period(cli);

        trash_warn_if_off(cli, period_s);
        unreached_warn(cli);
        cli_notice(cli, "running applications lose their logins to %s and the handles of its keys",
                   name);
        status = cli_confirm_word(
            cli, name, "destroy all keys of partition %s%s, and the PINs and users of co and cu",
            name, period_s > 0 ? "" : ", for ever");
    }
    return status == EXIT_DONE ? init_token(cli, name, unclaimed) : status;
}

static int run_delete(struct cli *cli)
{
    const char *name = options_argument(&cli->options, 0);
    Quadhsm__PartitionDelete remove = {.name = wire_borrow(name),
                                       .force = options_flag(&cli->options, "force")};
    char command[128];
    int64_t period_s = 0;
    int status = cli_open(cli);

    if (status == EXIT_DONE) {
        period_s = trash_period(cli);
        trash_warn_if_off(cli, period_s);
        unreached_warn(cli);
        cli_notice(cli, "running applications lose their logins to %s and the handles of its keys",
                   name);
        status = cli_confirm(cli, "delete partition %s with all its keys%s", name,
                             period_s > 0 ? "" : ", for ever");
    }
    if (status == EXIT_DONE) {
        status = manager_ask(cli, QUADHSM__ROLE__ROLE_SO, CLI_OP(partition_delete, &remove),
                             "deleting the partition");
    }
    if (status != EXIT_DONE) {
        return status;
    }
    (void)output_result(&cli->output, json_pack("{s:o}", "deleted", cli_json_text(name)),
                        "partition %s is deleted", name);
    (void)snprintf(command, sizeof command, "quadhsm trash restore-partition %s", name);
    trash_say_deleted(cli, period_s, command);
    return EXIT_DONE;
}

/* ---- the table ---- */

static const struct option_spec create_options[] = {
    OPT_FLAG("claimable", "the first C_InitToken of an enrolled client sets the PIN of po"),
    OPT_TEXT("export", "wrapped|never|clear",
             "how extractable keys may leave: wrapped, never or clear (default: wrapped)"),
    OPT_TEXT("max-staleness", "TIME",
             "how long a node that is cut off may serve it: 10m for example, or none (default)"),
    OPT_FLAG("legacy", "accept RSA below 2048 bits and triple DES, to decrypt and verify"),
    OPT_END,
};
static const struct option_spec show_options[] = {OPT_PARTITION, OPT_END};
static const struct option_spec init_options[] = {
    OPT_PO_PIN, CLI_USER_OPTIONS, OPT_TEXT("name", "NEW", "the partition's new name"),
    OPT_YES,    OPT_END,
};
static const struct option_spec delete_options[] = {OPT_FLAG("force", "though it has keys"),
                                                    OPT_YES, OPT_END};

#define POLICY_TEXT                                                                                \
    "With --export wrapped, an extractable key can leave only wrapped by another key. With\n"      \
    "never, no key leaves, and no extractable key can be read. With clear, a key that is\n"        \
    "extractable and not sensitive can also be read.\n"                                            \
    "With --max-staleness, a node that has not heard from a majority for this long refuses to\n"   \
    "use the partition's keys and logins, because it may have missed revoked clients, new PINs\n"  \
    "and destroyed keys.\n"                                                                        \
    "With --legacy on, the partition accepts RSA keys of 1024 to 2047 bits and triple DES keys.\n" \
    "They decrypt, unwrap and verify existing data, and never sign or encrypt. With off, such\n"   \
    "keys stay but cannot be used."

const struct command partition_policy_command = {
    "partition",
    "policy",
    "NAME",
    1,
    1,
    "Set a partition's policy on export, staleness and legacy keys.",
    POLICY_TEXT "\n"
                "Settings that you do not give stay unchanged.",
    "quadhsm partition rules payments --max-staleness 10m",
    partition_policy_options,
    cli_so_options,
    partition_policy_run};

const struct command partition_commands[] = {
    {"partition", "create", "NAME", 1, 1, "Make a partition.",
     "A partition has keys and roles of its own. NAME has 1 to 32 characters.\n\n"
     "A claimable partition is claimed with `quadhsm partition reset NAME` or C_InitToken.\n"
     "`quadhsm partition rules` explains the other options.",
     "quadhsm partition create payments", create_options, cli_so_options, run_create},
    {"partition", "list", "", 0, 0, "List the partitions.",
     "Shows the state of their roles and their rules. A role is ready if it has a shared\n"
     "PIN or a named user.",
     "quadhsm partition list", NULL, cli_client_options, run_list},
    {"partition", "show", "NAME", 0, 1, "Show a partition and the state of its roles.", NULL,
     "quadhsm partition show payments", show_options, cli_client_options, run_show},
    {"partition", "delete", "NAME", 1, 1, "Delete a partition and all its keys.",
     "A partition that has keys is deleted only with --force. `quadhsm trash restore-partition\n"
     "NAME` restores it within the period of `quadhsm trash keep`. Otherwise only a backup can\n"
     "restore it.\n"
     "If there is no such period, the command says where copies remain.",
     "quadhsm partition delete payments", delete_options, cli_so_options, run_delete},
    {"partition", "reset", "NAME", 1, 1, "Destroy all keys of a partition, and start it afresh.",
     "Works like C_InitToken, with the PIN of po or as a user of that role. Destroys all objects,\n"
     "and removes the PINs and users of co and cu. In a partition that was made with --claimable,\n"
     "the first call sets the PIN of po. Asks for the partition's name as a confirmation, unless\n"
     "--yes is given.\n"
     "A claimable partition gets its PIN only while it has no PIN, user or object.",
     "quadhsm partition reset payments", init_options, cli_client_options, run_init},
    {"partition", "rules", "NAME", 0, 1, "Show or change what a partition allows.",
     "Without options, shows the rules. Each option changes only its own rule. The security\n"
     "officer and po can tighten a rule, but only the security officer can loosen one. Keys that\n"
     "a rule excludes stay in the partition. Keys that are merely too short still decrypt,\n"
     "unwrap and verify. --so-reset deny binds the security officer: po lifts it, or the\n"
     "security officer with --recovery.\n" POLICY_TEXT "\n\n"
     "The defaults are --export wrapped, --max-staleness none and --legacy off. No new\n"
     "legacy keys can be generated. Public RSA keys from 1024 bits verify without that\n"
     "rule. --login is 1m to 7d. --mechanisms takes names or numbers.\n\n"
     "--max-staleness is 10s to 365d. Clients of a node that refuses use other nodes.\n"
     "After its machine has booted, a node refuses the partition until it has heard from a\n"
     "majority. A node counts from up to 3 seconds before it lost contact. With timing:\n"
     "cross-region, or with nodes more than 60 ms apart, this is up to 6 seconds, so\n"
     "choose a minute or more there. Nodes whose build does not know the limit ignore it.\n\n"
     "--hand-out on never concerns keys that exist, and --export never overrides it.\n\n"
     "--fixed-keys on also binds the keys that exist, except those for handing out. Keys that\n"
     "are made under the rule stay fixed after it is switched off.\n\n"
     "With --so-reset deny, the security officer needs the recovery secret to set the\n"
     "partition's PINs and users, to lift this rule, and to replace that secret.",
     "quadhsm partition rules payments --fips on --rsa-min 3072", partition_rules_options,
     cli_so_options, partition_rules_run},
    {.run = NULL},
};
