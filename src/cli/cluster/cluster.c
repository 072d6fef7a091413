/* `quadhsm cluster`: the cluster as a whole. */
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "cli/cluster/join_token.h"
#include "cli/cluster/members.h"
#include "cli/core/cli.h"
#include "cli/core/offline.h"
#include "cli/status/gather.h"
#include "cli/status/view.h"
#include "cli/term/progress.h"
#include "wire/frame.h"
#include "wire/kind.h"

#define WATCH_S 2u

/* ---- status ---- */

static int gather(struct cli *cli, struct status_view *ret_view)
{
    ProtobufCBinaryData ticket = {.data = cli->so_ticket, .len = cli->so_ticket_size};
    enum qh_err err = status_gather(cli->handle, ticket, ret_view);

    if (err == QH_EMALFORMED) {
        return output_fail(&cli->output, err, "use the same version of quadhsm as the nodes",
                           "asking for the cluster's state");
    }
    return err == QH_OK ? EXIT_DONE : cli_fail(cli, (int)err, "asking for the cluster's state");
}

static int gather_with_progress(struct cli *cli, struct status_view *ret_view)
{
    struct progress *progress;
    int status = cli_open(cli);

    if (status != EXIT_DONE) {
        return status;
    }
    progress = progress_begin(&cli->output, true, "measuring the nodes");
    status = gather(cli, ret_view);
    progress_end(progress);
    return status;
}

static int show(struct cli *cli, bool clear)
{
    static struct status_view view; /* too large for the stack */
    char verdict[STATUS_VERDICT_ROOM];
    enum status_health health;
    int status = gather_with_progress(cli, &view);

    if (clear) {
        (void)fputs("\033[H\033[J", cli->output.out);
    }
    if (status != EXIT_DONE) {
        return status;
    }
    health = status_view_verdict(&view, verdict);
    if (cli->output.json) {
        output_json(&cli->output, status_view_json(&view));
    } else {
        status_view_print(&view, &cli->output);
    }
    return health == STATUS_NO_QUORUM || health == STATUS_NO_LEADER ? EXIT_NO_QUORUM : EXIT_DONE;
}

static volatile sig_atomic_t interrupted;

static void on_interrupt(int number)
{
    (void)number;
    interrupted = 1;
}

/* Repeat until ^C, which is the normal way to end this command. */
static int watch(struct cli *cli, unsigned seconds)
{
    struct sigaction action = {.sa_handler = on_interrupt};
    struct timespec pause = {.tv_sec = seconds};
    int status = EXIT_DONE;

    (void)sigaction(SIGINT, &action, NULL);
    (void)sigaction(SIGTERM, &action, NULL);
    while (interrupted == 0) {
        status = show(cli, cli->output.terminal && !cli->output.json);
        if (!cli->output.terminal && !cli->output.json) {
            (void)fputc('\n', cli->output.out);
        }
        (void)fflush(cli->output.out);
        (void)nanosleep(&pause, NULL);
    }
    return status;
}

static int run_status(struct cli *cli)
{
    int status = options_text(&cli->options, "user") != NULL ? cli_login_monitor(cli) : EXIT_DONE;

    if (status != EXIT_DONE) {
        return status;
    }
    if (options_flag(&cli->options, "watch")) {
        return watch(cli, options_number(&cli->options, "watch", WATCH_S));
    }
    return show(cli, false);
}

static int run_nodes(struct cli *cli)
{
    static struct status_view view;
    int status = gather_with_progress(cli, &view);

    if (status != EXIT_DONE) {
        return status;
    }
    if (cli->output.json) {
        json_t *all = status_view_json(&view);
        json_t *nodes = json_incref(json_object_get(all, "nodes"));

        json_decref(all);
        output_json(&cli->output, nodes);
    } else {
        status_view_print_nodes(&view, &cli->output);
    }
    return EXIT_DONE;
}

/* ---- token ---- */

static int run_token(struct cli *cli)
{
    Quadhsm__Request request;
    Quadhsm__TokenCreate create;
    Quadhsm__Response *response = NULL;
    enum node_kind kind;
    int status = join_token_check(cli);

    quadhsm__request__init(&request);
    quadhsm__token_create__init(&create);
    if (status == EXIT_DONE) {
        status = cli_login_so(cli);
    }
    if (status != EXIT_DONE) {
        return status;
    }
    kind = options_flag(&cli->options, "witness") ? NODE_KIND_WITNESS : NODE_KIND_HSM;
    wire_kind_set(&create.base, kind);
    create.lifetime_s = options_number(&cli->options, "lifetime", JOIN_TOKEN_LIFETIME_S);
    request.op_case = QUADHSM__REQUEST__OP_TOKEN_CREATE;
    request.token_create = &create;
    status = cli_call(cli, &request, "making a token", &response);
    if (status != EXIT_DONE) {
        return status;
    }
    if (response->result_case == QUADHSM__RESPONSE__RESULT_TOKEN) {
        status = join_token_hand_out(cli, response->token->text, kind, create.lifetime_s);
    } else {
        status = output_fail(&cli->output, QH_EMALFORMED,
                             "use the same version of quadhsm as the nodes", "making a token");
    }
    wire_message_free(&response->base);
    return status;
}

static const struct option_spec status_options[] = {
    OPT_MAYBE("watch", "SECONDS", 1, 3600, "repeat at this interval (default: 2 seconds)"),
    OPT_USER_PASSWORD,
    CLI_USER_OPTIONS,
    OPT_END,
};
static const struct option_spec token_options[] = {
    OPT_FLAG("witness", "make the token for a witness, which gets no keys"),
    JOIN_TOKEN_OPTIONS,
    OPT_END,
};

const struct command cluster_commands[] = {
    {"cluster", "status", "", 0, 0, "Show the cluster's regions, nodes, leader and health.",
     "Round-trip times are measured from here. Exit status 5 if changes cannot be made now.\n"
     "Needs no login. With --user a monitor sees all partitions from any client.",
     "quadhsm cluster status --watch", status_options, cli_client_options, run_status},
    {"cluster", "nodes", "", 0, 0, "List the nodes.", NULL, "quadhsm cluster nodes --json", NULL,
     cli_client_options, run_nodes},
    {"cluster", "token", "", 0, 0, "Make a token with which one new node can join.",
     "Prints only the token, unless --out names a file. The token admits one node, once. Keep it\n"
     "secret until it is used.",
     "quadhsm cluster token --witness --out token", token_options, cli_so_options, run_token},
    {"cluster", "transfer", "[NAME]", 0, 1, "Make another node lead.",
     "Without NAME, chooses an hsm node that is up to date and not drained.",
     "quadhsm cluster transfer beta", NULL, cli_so_options, members_run_transfer},
    {"cluster", "recover", "", 0, 0,
     "Continue from one stopped node after a permanent loss of quorum.",
     "Runs on the node's own machine, as root or as the user that runs quadhsmd.",
     "quadhsm cluster recover --show", recover_options, NULL, recover_run},
    {.run = NULL},
};
