/* Shows the users of revoked gateways, and gives them to the successors. See reassign.h. */
#include "cli/access/reassign.h"

#include <string.h>

#include "cli/access/client.h"
#include "cli/core/ask.h"

static const Quadhsm__ClientInfo *find_gateway(Quadhsm__ClientInfo *const *all, size_t count,
                                               const char *name)
{
    for (size_t i = 0; i < count; i++) {
        if (all[i]->gateway && strcmp(all[i]->name, name) == 0) {
            return all[i];
        }
    }
    return NULL;
}

static bool has_successor(const Quadhsm__ClientInfoList *list, const char *name)
{
    return find_gateway(list->clients, list->n_clients, name) != NULL;
}

static bool was_revoked(const Quadhsm__ClientInfoList *list, const char *name)
{
    return find_gateway(list->revoked_gateways, list->n_revoked_gateways, name) != NULL;
}

static json_t *wait_json(const Quadhsm__GatewayWait *wait)
{
    return json_pack("{s:o, s:o, s:I, s:o}", "gateway", cli_json_text(wait->gateway), "partition",
                     cli_json_text(wait->partition), "user_count", (json_int_t)wait->user_count,
                     "summary", cli_json_text(wait->users));
}

static json_t *waits_json(const Quadhsm__ClientInfoList *list, const char *name)
{
    json_t *waits = json_array();

    for (size_t i = 0; i < list->n_waits; i++) {
        if (strcmp(list->waits[i]->gateway, name) == 0) {
            (void)json_array_append_new(waits, wait_json(list->waits[i]));
        }
    }
    return waits;
}

static void say_waits(const struct cli *cli, const Quadhsm__ClientInfoList *list, const char *name)
{
    for (size_t i = 0; i < list->n_waits; i++) {
        const Quadhsm__GatewayWait *wait = list->waits[i];

        if (strcmp(wait->gateway, name) == 0) {
            output_say(&cli->output,
                       "%s of partition %s cannot use %s until %sthe partition's officer runs "
                       "`quadhsm gateway reassign --gateway %s --partition %s`",
                       wait->users, wait->partition, name,
                       has_successor(list, name) ? "" : "it is enrolled again, and ", name,
                       wait->partition);
        }
    }
}

/* ---- after other commands, which have succeeded even if the list is not available ---- */

static bool try_list(struct cli *cli, Quadhsm__Response **ret_answer)
{
    Quadhsm__ClientList list = {0};

    return cli_try(cli, CLI_OP(client_list, &list), CLI_RESULT(CLIENTS), ret_answer) == QH_OK;
}

json_t *reassign_after_revoke(struct cli *cli, const char *name)
{
    ANSWER_SCOPED Quadhsm__Response *answer = NULL;

    if (!try_list(cli, &answer) || !was_revoked(answer->clients, name)) {
        output_say(&cli->output,
                   "its users have lost it; unless `quadhsm gateway revoked` lists them, give each "
                   "one its gateways again with `quadhsm user gateways NAME --role ROLE`");
        return json_null();
    }
    say_waits(cli, answer->clients, name);
    return waits_json(answer->clients, name);
}

void reassign_after_enroll(struct cli *cli, const char *name)
{
    ANSWER_SCOPED Quadhsm__Response *answer = NULL;
    const Quadhsm__ClientInfo *successor;
    char partitions[TABLE_CELL_ROOM];

    if (cli->output.json || !try_list(cli, &answer) || !was_revoked(answer->clients, name)) {
        return;
    }
    successor = find_gateway(answer->clients->clients, answer->clients->n_clients, name);
    if (successor != NULL) {
        access_text(successor, false, partitions, sizeof partitions);
        output_say(&cli->output, "%s succeeds a revoked gateway; its partitions: %s", name,
                   partitions);
    }
    say_waits(cli, answer->clients, name);
}

/* ---- gateway revoked ---- */

static json_t *revoked_json(const Quadhsm__ClientInfoList *list)
{
    json_t *all = json_array();

    for (size_t i = 0; i < list->n_revoked_gateways; i++) {
        const Quadhsm__ClientInfo *info = list->revoked_gateways[i];

        (void)json_array_append_new(
            all,
            json_pack("{s:o, s:o, s:o, s:b, s:o}", "name", cli_json_text(info->name), "partitions",
                      cli_json_texts(info->partitions, info->n_partitions), "access",
                      access_json(info), "has_successor", (int)has_successor(list, info->name),
                      "waiting", waits_json(list, info->name)));
    }
    return all;
}

static void print_revoked(const struct cli *cli, const Quadhsm__ClientInfoList *list)
{
    static const char *const heads[] = {"name", "successor", "partitions", NULL};
    char partitions[TABLE_CELL_ROOM];
    struct table table;

    table_init(&table, heads);
    for (size_t i = 0; i < list->n_revoked_gateways; i++) {
        const Quadhsm__ClientInfo *info = list->revoked_gateways[i];

        access_text(info, false, partitions, sizeof partitions);
        table_cell(&table, STYLE_BOLD, "%s", info->name);
        table_cell(&table, STYLE_PLAIN, "%s",
                   has_successor(list, info->name) ? "enrolled" : "none");
        table_cell(&table, STYLE_PLAIN, "%s", partitions);
    }
    table_print(&table, &cli->output, 0, true);
    for (size_t i = 0; i < list->n_revoked_gateways; i++) {
        say_waits(cli, list, list->revoked_gateways[i]->name);
    }
}

int reassign_run_revoked(struct cli *cli)
{
    ANSWER_SCOPED Quadhsm__Response *answer = NULL;
    Quadhsm__ClientList list = {0};
    int status = cli_ask(cli, CLI_OP(client_list, &list), CLI_RESULT(CLIENTS),
                         "listing the revoked gateways", &answer);

    if (status != EXIT_DONE) {
        return status;
    }
    if (cli->output.json) {
        output_json(&cli->output, revoked_json(answer->clients));
    } else if (answer->clients->n_revoked_gateways == 0) {
        output_say(&cli->output, "the cluster remembers no revoked gateway");
    } else {
        print_revoked(cli, answer->clients);
    }
    return EXIT_DONE;
}

/* ---- gateway reassign ---- */

static void say_decided(const struct cli *cli, const Quadhsm__ClientInfoList *list, bool declined)
{
    for (size_t i = 0; i < list->n_waits; i++) {
        output_say(&cli->output,
                   declined ? "gateway %s will not get %s back" : "gateway %s may act for %s again",
                   list->waits[i]->gateway, list->waits[i]->users);
    }
    output_json_only(&cli->output, json_pack("{s:o}", declined ? "declined" : "reassigned",
                                             CLI_JSON_LIST(list->waits, list->n_waits, wait_json)));
}

int reassign_run(struct cli *cli)
{
    char *gateways[OPTIONS_VALUES_MAX];
    Quadhsm__GatewayReassign reassign = {.gateways = gateways,
                                         .decline = options_flag(&cli->options, "decline")};
    struct cli_request request = CLI_OP(gateway_reassign, &reassign);
    TOKEN_SCOPED struct quadhsm_token *token = NULL;
    ANSWER_SCOPED Quadhsm__Response *answer = NULL;
    const char *name;
    int status;

    for (unsigned i = 0; (name = options_many(&cli->options, "gateway", i)) != NULL; i++) {
        gateways[reassign.n_gateways++] = wire_borrow(name);
    }
    if (reassign.n_gateways == 0) {
        return output_misuse(&cli->output, "give --gateway for each gateway that was revoked");
    }
    status = cli_open_logged_in(cli, QUADHSM_PO, &token);
    if (status != EXIT_DONE) {
        return status;
    }
    request.token = token;
    request.if_unsupported = "the node has an older version: upgrade it, or run `quadhsm user "
                             "gateways NAME --role ROLE` for each user";
    status = cli_ask(cli, request, CLI_RESULT(CLIENTS), "reassigning the users", &answer);
    if (status == EXIT_DONE) {
        say_decided(cli, answer->clients, reassign.decline);
    }
    return status;
}
