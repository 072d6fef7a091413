/* The requests about stolen hosts, and the command `cluster stolen`. See stolen.h. */
#include "cli/cluster/stolen.h"

#include "cli/cluster/commands.h"
#include "cli/core/ask.h"
#include "cli/reach/cluster_state.h"

QH_RESULT stolen_ask(struct cli *cli, struct stolen_list **ret_list)
{
    ANSWER_SCOPED Quadhsm__Response *answer = NULL;
    Quadhsm__StolenList list = {0};
    enum qh_err err = cli_try(cli, CLI_OP(stolen_list, &list), CLI_RESULT(STOLEN), &answer);

    return err == QH_OK ? stolen_read(answer->stolen, ret_list) : err;
}

QH_RESULT stolen_send(struct cli *cli, const struct stolen_list *list, bool carried)
{
    MESSAGE_SCOPED Quadhsm__StolenHosts *message = NULL;
    enum qh_err err = stolen_write(list, &message);

    for (size_t i = 0; err == QH_OK && i < message->n_hosts; i++) {
        Quadhsm__StolenAdd add = {.host = message->hosts[i],
                                  .carried = carried && list->hosts[i].since_unix_s != STOLEN_NOW};

        add.host->since_unix_s = add.carried ? add.host->since_unix_s : 0;
        if (!add.host->forgiven) {
            err = cli_try(cli, CLI_OP(stolen_add, &add), CLI_ANY_RESULT, NULL);
        }
    }
    return err;
}

QH_RESULT stolen_forgive(struct cli *cli, const char *name)
{
    Quadhsm__StolenForgive forgive = {.name = wire_borrow(name)};

    return cli_try(cli, CLI_OP(stolen_forgive, &forgive), CLI_ANY_RESULT, NULL);
}

/* ---- the command ---- */

static int change(struct cli *cli, const struct stolen_list *added, const char *forgiven)
{
    const char *doing = forgiven != NULL ? "forgiving the host" : "banning the host";
    int status = cluster_state_require(cli, FEATURE_STOLEN_HOSTS, doing);
    enum qh_err err;

    if (status == EXIT_DONE) {
        status = cli_login_so(cli);
    }
    if (status != EXIT_DONE) {
        return status;
    }
    err = forgiven != NULL ? stolen_forgive(cli, forgiven) : stolen_send(cli, added, false);
    return err == QH_OK ? EXIT_DONE : cli_fail(cli, (int)err, "%s", doing);
}

static int show(struct cli *cli)
{
    MEMORY_SCOPED struct stolen_list *list = NULL;
    enum qh_err err = stolen_ask(cli, &list);

    if (err != QH_OK) {
        return cli_fail(cli, (int)err, "listing the stolen hosts");
    }
    output_json_only(&cli->output, stolen_json(list));
    stolen_text_say(&cli->output, list);
    for (unsigned i = 0; i < list->count; i++) {
        if (list->hosts[i].forgiven) {
            output_say(&cli->output, "%s was stolen, and is forgiven", list->hosts[i].name);
        }
    }
    if (list->count == 0) {
        output_say(&cli->output, "no host is listed as stolen");
    }
    return EXIT_DONE;
}

int cluster_run_stolen(struct cli *cli)
{
    const char *forgiven = options_text(&cli->options, "forgive");
    MEMORY_SCOPED struct stolen_list *added = NULL;
    int status = stolen_text_read_option(cli, "add", &added);

    if (status != EXIT_DONE) {
        return status;
    }
    if (added->count > 0 && forgiven != NULL) {
        return output_misuse(&cli->output, "give --add or --forgive, not both");
    }
    status = added->count > 0 || forgiven != NULL ? change(cli, added, forgiven) : cli_open(cli);
    return status == EXIT_DONE ? show(cli) : status;
}
