/* The command `cluster format`. */
#include "cli/cluster/format.h"

#include "base/clock.h"
#include "base/explain.h"
#include "base/os/thread.h"
#include "cli/cluster/commands.h"
#include "cli/cluster/preview.h"
#include "cli/login/manager.h"
#include "cli/reach/cluster_state.h"
#include "cli/status/fill.h"
#include "cli/status/view.h"

#define AGAIN_US 100000u

static const struct {
    const char *option, *doing;
    Quadhsm__FormatPolicy__Action action;
} actions[] = {
    [FORMAT_HOLD] = {"hold", "holding the format", QUADHSM__FORMAT_POLICY__ACTION__ACTION_HOLD},
    [FORMAT_FINALIZE] = {"finalize", "finalizing the format",
                         QUADHSM__FORMAT_POLICY__ACTION__ACTION_FINALIZE},
    [FORMAT_AUTO] = {"auto", "ending the hold", QUADHSM__FORMAT_POLICY__ACTION__ACTION_AUTO},
};

/* During an upgrade, only some nodes know of holds. Returns a data node with the newest build if
 * another one has an older build, and otherwise NULL. */
static const char *upgraded_node(const struct facts *view)
{
    const struct facts_node *best = NULL;
    bool mixed = false;

    for (const struct facts_node *node = view->nodes; node < view->nodes + view->node_count;
         node++) {
        if (node_kind_serves(node->kind) && node->connected) {
            mixed = mixed || (best != NULL && node->format != best->format);
            best = best == NULL || node->format > best->format ? node : best;
        }
    }
    return mixed ? best->name : NULL;
}

int format_ask(struct cli *cli, struct facts *ret_view)
{
    ANSWER_SCOPED Quadhsm__Response *answer = NULL;
    Quadhsm__ClusterStatus question = {0};
    struct cli_request request = CLI_OP(cluster_status, &question);
    int status = cli_open(cli);

    if (status == EXIT_DONE) {
        status = preview_ask_again(cli, ret_view);
    }
    if (status == EXIT_DONE) {
        status = preview_confirm(cli, ret_view);
    }
    if (status != EXIT_DONE || ret_view->format_hold_known || upgraded_node(ret_view) == NULL) {
        return status;
    }
    request.node = upgraded_node(ret_view);
    status = cli_ask(cli, request, CLI_RESULT(CLUSTER), "asking for the format", &answer);
    if (status == EXIT_DONE) {
        fill_facts(answer->cluster, NULL, 0, ret_view);
    }
    return status;
}

static bool waits_for_nodes(const struct facts *view)
{
    for (unsigned i = 0; i < view->node_count; i++) {
        if (facts_holds_format_back(view, &view->nodes[i])) {
            return true;
        }
    }
    return false;
}

/* A finalize that waits for a node would close the way back at a time that nobody has chosen. */
static int check(const struct cli *cli, enum format_action action, const struct facts *view)
{
    char format[FACTS_TEXT_ROOM];

    if (!view->format_hold_known) {
        return output_fail(&cli->output, QH_EUNSUPPORTED,
                           "the nodes run an older build, which knows no hold: to hold the format "
                           "in an upgrade, first make the empty file hold-format in each node's "
                           "data directory",
                           "%s", actions[action].doing);
    }
    if (action != FORMAT_FINALIZE || !waits_for_nodes(view)) {
        return EXIT_DONE;
    }
    status_view_format(view, format);
    return output_fail(
        &cli->output, QH_EREFUSED,
        explain_text("%s: upgrade or start these nodes first, and remove lost or stolen ones",
                     format),
        "%s", actions[action].doing);
}

static bool is_done(enum format_action action, const struct facts *view)
{
    bool has_moved = view->format == facts_newest_format(view);

    switch (action) {
    case FORMAT_HOLD:
        return view->format_held && view->format_limit == view->format;
    case FORMAT_FINALIZE:
        return has_moved && !view->post_quantum_held;
    case FORMAT_AUTO:
        break;
    }
    return view->format_hold_known && !view->format_held && (has_moved || waits_for_nodes(view));
}

static int await(struct cli *cli, enum format_action action, struct facts *view)
{
    uint64_t until_ms = clock_monotonic_ms() + PREVIEW_CHANGE_MS;
    int status = format_ask(cli, view);

    while (status == EXIT_DONE && !is_done(action, view)) {
        if (clock_monotonic_ms() >= until_ms) {
            return output_fail(&cli->output, QH_ETIMEOUT,
                               "the change is stored, but has not taken effect yet: see `quadhsm "
                               "cluster status`",
                               "%s", actions[action].doing);
        }
        thread_sleep_us(AGAIN_US);
        status = format_ask(cli, view);
    }
    return status;
}

/* @view is the state before the change, and becomes that after it. */
static int change(struct cli *cli, enum format_action action, struct facts *view)
{
    Quadhsm__FormatPolicy policy = {.action = actions[action].action,
                                    .format =
                                        action == FORMAT_FINALIZE ? facts_newest_format(view) : 0};
    struct cli_request request = CLI_OP(format_policy, &policy);
    int status;

    request.node = upgraded_node(view);
    status = manager_ask(cli, QUADHSM__ROLE__ROLE_SO, request, actions[action].doing);
    return status == EXIT_DONE ? await(cli, action, view) : status;
}

int format_change(struct cli *cli, enum format_action action, struct facts *ret_view)
{
    int status = format_ask(cli, ret_view);

    if (status == EXIT_DONE) {
        status = check(cli, action, ret_view);
    }
    return status == EXIT_DONE ? change(cli, action, ret_view) : status;
}

/* ---- the command ---- */

static const char *explain_state(const struct facts *view)
{
    if (!view->format_hold_known) {
        return "the nodes run an older build, which knows no hold";
    }
    if (!view->format_held) {
        return "the cluster moves to a newer format as soon as all nodes read it";
    }
    return view->post_quantum_held
               ? "post-quantum keys and each newer format wait for " FORMATS_FINALIZE
               : "each newer format waits for " FORMATS_FINALIZE;
}

static int show(const struct cli *cli, const struct facts *view)
{
    char format[FACTS_TEXT_ROOM];

    status_view_format(view, format);
    if (!cli->output.json && format[0] != '\0') {
        output_say(&cli->output, "%s", format);
    }
    return output_result(
        &cli->output,
        json_pack("{s:o, s:o, s:o, s:o, s:b}", "format", cli_json_nonzero(view->format), "newest",
                  cli_json_nonzero(facts_newest_format(view)), "held",
                  view->format_hold_known ? json_boolean(view->format_held) : json_null(),
                  "ready_unix_s", cli_json_nonzero(view->format_ready_unix_s), "post_quantum_held",
                  (int)view->post_quantum_held),
        "%s", explain_state(view));
}

int cluster_run_format(struct cli *cli)
{
    static struct facts view;
    enum format_action action = FORMAT_HOLD;
    unsigned given = 0;
    int status;

    for (enum format_action each = FORMAT_HOLD; each <= FORMAT_AUTO; each++) {
        if (options_flag(&cli->options, actions[each].option)) {
            action = each;
            given++;
        }
    }
    if (given > 1) {
        return output_misuse(&cli->output, "give only one of --hold, --finalize and --auto");
    }
    status = format_ask(cli, &view);
    if (status != EXIT_DONE || given == 0) {
        return status == EXIT_DONE ? show(cli, &view) : status;
    }
    status = check(cli, action, &view);
    if (status == EXIT_DONE && action != FORMAT_HOLD && view.format_held) {
        status = cli_confirm(cli, "give up the way back to older builds");
    }
    if (status == EXIT_DONE) {
        status = change(cli, action, &view);
    }
    return status == EXIT_DONE ? show(cli, &view) : status;
}
