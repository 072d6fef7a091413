/* The requests about removals, and the command `cluster removed`. See removals.h. */
#include "cli/cluster/removals.h"

#include "cli/cluster/commands.h"

QH_RESULT removals_ask(struct cli *cli, Quadhsm__Response **ret_answer)
{
    Quadhsm__RemovalList list = {0};

    return cli_try(cli, CLI_OP(removal_list, &list), CLI_RESULT(REMOVALS), ret_answer);
}

QH_RESULT removals_send(struct cli *cli, Quadhsm__RemovalKind kind, const char *name,
                        const char *partition)
{
    Quadhsm__Removal removal = {
        .kind = kind, .name = wire_borrow(name), .partition = wire_borrow(partition)};

    return cli_try(cli, CLI_OP(removal_add, &removal), CLI_ANY_RESULT, NULL);
}

static json_t *removal_json(const Quadhsm__Removal *removal)
{
    return json_pack("{s:s, s:o, s:o}", "kind", removals_kind_name(removal->kind), "name",
                     cli_json_text(removal->name), "partition",
                     cli_json_maybe_text(removal->partition));
}

int cluster_run_removed(struct cli *cli)
{
    static const struct column columns[] = {
        {"kind", "kind", STYLE_PLAIN, NULL},
        {"name", "name", STYLE_BOLD, NULL},
        {"partition", "partition", STYLE_PLAIN, NULL},
        {.head = NULL},
    };
    ANSWER_SCOPED Quadhsm__Response *answer = NULL;
    int status = cli_open(cli);
    enum qh_err err;

    if (status != EXIT_DONE) {
        return status;
    }
    err = removals_ask(cli, &answer);
    if (err != QH_OK) {
        return cli_fail(cli, (int)err, "listing what was removed");
    }
    output_rows(
        &cli->output, columns,
        CLI_JSON_LIST(answer->removals->removals, answer->removals->n_removals, removal_json));
    return EXIT_DONE;
}
