/* `quadhsm cluster`: the cluster as a whole. */
#include <signal.h>
#include <string.h>
#include <time.h>

#include "cli/cluster/commands.h"
#include "cli/cluster/join_token.h"
#include "cli/login/manager.h"
#include "cli/reach/cluster_state.h"
#include "cli/core/ask.h"
#include "cli/status/gather.h"
#include "cli/status/view.h"
#include "cli/term/progress.h"

#define WATCH_S 2u

/* ---- status ---- */

static int gather(struct cli *cli, struct facts *ret_view)
{
    static const char doing[] = "asking for the cluster's state";
    ProtobufCBinaryData ticket = {.data = cli->so_ticket, .len = cli->so_ticket_size};
    struct progress *progress;
    int status = cli_open(cli);
    enum qh_err err;

    if (status != EXIT_DONE) {
        return status;
    }
    progress = progress_begin(&cli->output, true, "measuring the nodes");
    err = status_gather(cli->handle, ticket, ret_view);
    if (err != QH_OK) {
        status = err == QH_EMALFORMED ? cli_malformed(cli, doing) : cli_fail(cli, (int)err, doing);
    }
    progress_end(progress);
    return status;
}

static int show(struct cli *cli, bool clear)
{
    static struct facts view; /* too large for the stack */
    static struct verdict verdict;
    int status = gather(cli, &view);

    if (clear) {
        (void)fputs("\033[H\033[J", cli->output.out);
    }
    if (status != EXIT_DONE) {
        return status;
    }
    verdict_judge(&view, &verdict_default_limits, &verdict);
    if (cli->output.json) {
        output_json(&cli->output, status_view_json(&view, &verdict));
    } else {
        status_view_print(&view, &verdict, &cli->output);
    }
    return verdict_changes_wait(&verdict) ? EXIT_NO_QUORUM : EXIT_DONE;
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
    bool redraws = output_takes_escapes(cli->output.out);
    int status = EXIT_DONE;

    (void)sigaction(SIGINT, &action, NULL);
    (void)sigaction(SIGTERM, &action, NULL);
    while (interrupted == 0) {
        status = show(cli, redraws && !cli->output.json);
        if (!redraws && !cli->output.json) {
            (void)fputc('\n', cli->output.out);
        }
        (void)fflush(cli->output.out);
        (void)nanosleep(&pause, NULL);
    }
    return status;
}

int cluster_run_status(struct cli *cli)
{
    int status = cli_login_monitor(cli);

    if (status != EXIT_DONE) {
        return status;
    }
    if (options_flag(&cli->options, "watch")) {
        return watch(cli, options_number(&cli->options, "watch", WATCH_S));
    }
    return show(cli, false);
}

int cluster_run_nodes(struct cli *cli)
{
    static struct facts view;
    int status = gather(cli, &view);

    if (status != EXIT_DONE) {
        return status;
    }
    if (cli->output.json) {
        output_json(&cli->output, status_view_nodes_json(&view));
    } else {
        status_view_print_nodes(&view, &cli->output);
    }
    return EXIT_DONE;
}

/* ---- token ---- */

int cluster_run_token(struct cli *cli)
{
    SECRET_SCOPED struct secret *text = NULL;
    enum node_kind kind = node_kind_of(!options_flag(&cli->options, "witness"),
                                       !options_flag(&cli->options, "replica"));
    const char *node = options_text(&cli->options, "node");
    const struct join_token_order order = {
        .kind = kind,
        .node = node,
        .lifetime_s = options_number(&cli->options, "lifetime", JOIN_TOKEN_LIFETIME_S),
    };
    enum qh_err err;
    int status = node_kind_joining(kind) == kind
                     ? join_token_check(cli)
                     : output_misuse(&cli->output, "give --witness or --replica, not both");

    /* An older node would ignore the field, and make a token for a voter. */
    if (status == EXIT_DONE && !node_kind_votes(kind)) {
        status = cluster_state_require(cli, FEATURE_REPLICAS, "making a token for a replica");
    }
    if (status == EXIT_DONE && node != NULL) {
        status = node[0] != '\0' ? cluster_state_require(cli, FEATURE_BOUND_APPROVALS,
                                                         "making a token for one node")
                                 : output_misuse(&cli->output, "--node needs the name of a node");
    }
    if (status == EXIT_DONE) {
        status = cli_login_so(cli);
    }
    if (status != EXIT_DONE) {
        return status;
    }
    err = join_token_ask(cli, &order, &text);
    return err == QH_OK
               ? join_token_hand_out(cli, (const char *)secret_view(text), kind, order.lifetime_s)
               : cli_fail(cli, (int)err, "making a token");
}

/* ---- monitor ---- */

int cluster_run_monitor(struct cli *cli)
{
    const char *state = options_argument(&cli->options, 0);
    Quadhsm__MonitorSet set = {.off = strcmp(state, "off") == 0};
    int status;

    if (!set.off && strcmp(state, "on") != 0) {
        return output_misuse(&cli->output, "write \"on\" or \"off\" to switch the monitor role");
    }
    status = manager_ask(cli, QUADHSM__ROLE__ROLE_SO, CLI_OP(monitor_set, &set),
                         "switching the monitor role");
    if (status != EXIT_DONE) {
        return status;
    }
    return output_result(&cli->output, json_pack("{s:b}", "monitor", !set.off),
                         set.off ? "clients that only monitor see nothing any more"
                                 : "clients that only monitor see the cluster's health");
}
