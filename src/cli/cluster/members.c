/* Removes, replaces and drains nodes, and moves the leadership. Each command returns when the
 * change is complete. */
#include <string.h>

#include "base/assert.h"
#include "base/clock.h"
#include "cli/cluster/commands.h"
#include "cli/cluster/join_token.h"
#include "cli/cluster/placement.h"
#include "cli/cluster/preview.h"
#include "cli/core/ask.h"
#include "cli/reach/cluster_state.h"
#include "cli/reach/unreached.h"
#include "cli/term/progress.h"
#include "client/core/error.h"

#define LEADER_WAIT_MS 20000u

#define TOKEN_AGAIN                                                                             \
    "if an interrupted `node replace` has removed the node, get the token for the new machine " \
    "with `quadhsm cluster token`, and --witness or --replica if it has that role"

/* Log in as the security officer if that is still necessary, and send @request. The arguments are
 * those of cli_ask(). */
static int change(struct cli *cli, struct cli_request request, Quadhsm__Response__ResultCase result,
                  const char *doing, Quadhsm__Response **ret_answer)
{
    int status = cli->so_ticket_size > 0 ? EXIT_DONE : cli_login_so(cli);

    request.if_unsupported =
        "a node with an older build answered: upgrade all nodes, then try again";
    return status == EXIT_DONE ? cli_ask(cli, request, result, doing, ret_answer) : status;
}

/* ---- remove ---- */

/* A node records the uses of keys only on its own disk. */
static void tell_uses(const struct cli *cli, const struct facts_node *node)
{
    if (node_kind_serves(node->kind) && node->left_out) {
        output_aside(&cli->output, "",
                     "  %-7s exports no longer read its usage log: keep its data "
                     "directory if you need that record",
                     "audit");
    } else if (node_kind_serves(node->kind)) {
        output_aside(&cli->output, "",
                     "  %-7s its usage log goes with it, unless it was exported: "
                     "%srun `quadhsm audit export FILE` first",
                     "audit", node->connected ? "" : "if it can still be started, start it and ");
    }
}

/* Show and check the removal, and return an exit status. The node repeats the check against its
 * newest records. */
static int plan_removal(struct cli *cli, const char *doing, const char *name,
                        const char *if_missing, struct facts *before, struct facts *after)
{
    const struct facts_node *node;
    int status = preview_ask(cli, before);

    if (status == EXIT_DONE) {
        status = preview_await_majority(cli, before);
    }
    if (status == EXIT_DONE && preview_find(before, name) == NULL) {
        status = preview_confirm(cli, before);
    }
    if (status != EXIT_DONE) {
        return status;
    }
    node = preview_find(before, name);
    if (node == NULL) {
        return cli_refuse(cli, QH_ENOTFOUND, if_missing, "%s %s", doing, name);
    }
    preview_tell_node(cli, doing, node);
    *after = *before;
    facts_stop(after, (unsigned)(node - before->nodes));
    after->nodes[node - before->nodes].voter = false;
    preview_tell(cli, "now", before);
    preview_tell(cli, "after", after);
    tell_uses(cli, node);
    return preview_check(cli, doing, name, before, after);
}

/* Return true if the node is still a member. A leader of the first release does not list removed
 * nodes, but leaves them in the membership. */
static bool still_counts(struct facts *view, const char *name)
{
    return view->format == 0 || preview_find(view, name) != NULL;
}

/* Wait until the leader has taken the node out of the membership. */
static int await_removal(struct cli *cli, const char *name, struct facts *ret_view)
{
    uint64_t until_ms = clock_monotonic_ms() + PREVIEW_CHANGE_MS;
    struct progress *progress =
        progress_begin(&cli->output, true, "waiting until the node has left the membership");
    int status = preview_ask_again(cli, ret_view);

    while (status == EXIT_DONE && ret_view->format != 0 && still_counts(ret_view, name) &&
           clock_monotonic_ms() < until_ms) {
        status = preview_ask_later(cli, ret_view);
    }
    progress_end(progress);
    if (status == EXIT_DONE && still_counts(ret_view, name)) {
        return output_fail(&cli->output, QH_EBUSY,
                           ret_view->format == 0
                               ? "its name is free, but it still counts as a member, because the "
                                 "leader runs an older build: upgrade that node"
                               : "its name is free, but it still counts as a member. The cluster "
                                 "keeps trying: watch quadhsm cluster status",
                           "removing %s", name);
    }
    if (status == EXIT_DONE) {
        unreached_warn_of_unlock(cli);
    }
    return status;
}

static int show_removed(const struct cli *cli, const char *name, const struct facts *before,
                        const struct facts *now)
{
    char text[FACTS_TEXT_ROOM];

    preview_text(now, text);
    return output_result(&cli->output,
                         json_pack("{s:o, s:o, s:o}", "removed", cli_json_text(name), "before",
                                   preview_json(before), "after", preview_json(now)),
                         "%s is removed, and its name is free: %s", name, text);
}

int members_run_remove(struct cli *cli)
{
    static struct facts before, after; /* too large for the stack */
    const char *name = options_argument(&cli->options, 0);
    Quadhsm__NodeRemove remove = {.node = wire_borrow(name)};
    int status = plan_removal(cli, "removing", name, PREVIEW_NO_NODE, &before, &after);

    if (status == EXIT_DONE) {
        status = cli_confirm(cli, "remove node %s from the cluster, for ever", name);
    }
    if (status == EXIT_DONE) {
        status =
            change(cli, CLI_OP(node_remove, &remove), CLI_ANY_RESULT, "removing the node", NULL);
    }
    if (status == EXIT_DONE) {
        status = await_removal(cli, name, &after);
    }
    return status == EXIT_DONE ? show_removed(cli, name, &before, &after) : status;
}

int members_await_removal(struct cli *cli, const char *name)
{
    static struct facts now;

    return await_removal(cli, name, &now);
}

int members_remove(struct cli *cli, const char *name)
{
    static struct facts before, after;
    Quadhsm__NodeRemove remove = {.node = wire_borrow(name)};
    int status = plan_removal(cli, "removing", name, PREVIEW_NO_NODE, &before, &after);

    if (status == EXIT_DONE) {
        status =
            change(cli, CLI_OP(node_remove, &remove), CLI_ANY_RESULT, "removing the node", NULL);
    }
    return status == EXIT_DONE ? await_removal(cli, name, &after) : status;
}

/* ---- replace ---- */

/* Hand out the token before waiting for the removal, because the token is issued only once. */
static int replace_node(struct cli *cli, const char *name, enum node_kind kind)
{
    static const struct cli_advice advice[] = {
        {QH_EUNKNOWN, "run the same command again: it completes, or says what to do"},
        {QH_ENOTFOUND, TOKEN_AGAIN},
        {QH_OK, NULL},
    };
    static struct facts now;
    unsigned lifetime_s = options_number(&cli->options, "lifetime", JOIN_TOKEN_LIFETIME_S);
    Quadhsm__NodeReplace replace = {.node = wire_borrow(name), .lifetime_s = lifetime_s};
    ANSWER_SCOPED Quadhsm__Response *answer = NULL;
    int status;

    cli->advice = advice;
    status = change(cli, CLI_OP(node_replace, &replace), CLI_RESULT(TOKEN), "replacing the node",
                    &answer);
    if (status == EXIT_DONE) {
        status = join_token_hand_out(cli, answer->token->text, kind, lifetime_s);
    }
    if (status == EXIT_DONE) {
        status = await_removal(cli, name, &now);
    }
    if (status == EXIT_DONE) {
        preview_tell(cli, "now", &now);
        output_aside(&cli->output, "",
                     "next: `quadhsm node join --token-file FILE` on the new machine, whose "
                     "configuration says node: %s and role: %s",
                     name, node_kind_name(kind));
    }
    return status;
}

int members_run_replace(struct cli *cli)
{
    static struct facts before, after;
    const char *name = options_argument(&cli->options, 0);
    const struct facts_node *node;
    enum node_kind kind;
    int status = join_token_check(cli);

    if (status == EXIT_DONE) {
        status =
            plan_removal(cli, "replacing", name, PREVIEW_NO_NODE "\n" TOKEN_AGAIN, &before, &after);
    }
    if (status != EXIT_DONE) {
        return status;
    }
    node = preview_find(&before, name);
    QH_ASSERT(node != NULL); /* plan_removal() has found it */
    if (node->connected) {
        error_set_reason(DETAIL_REASON_NODE_RUNNING);
        return output_fail(&cli->output, QH_EREFUSED,
                           "the node is running: stop it first, or give the new node another name",
                           "replacing %s", name);
    }
    status = cli_confirm(cli, "remove node %s for ever, and let a new machine take its name", name);
    if (status == EXIT_DONE) {
        status = cli_login_so(cli);
    }
    kind = node->vote_moved ? node_kind_with_vote(node->kind, true) : node_kind_joining(node->kind);
    return status == EXIT_DONE ? replace_node(cli, name, kind) : status;
}

/* ---- drain ---- */

static const char *find_leader(const struct facts *view)
{
    int leader = facts_leader(view);

    return leader >= 0 ? view->nodes[leader].name : "";
}

/* An older node does not say how little space it has. */
static bool lacks_space(const struct facts_node *node)
{
    return node->disk_full && facts_disk(node).space != DISK_SPACE_LOW;
}

/* A drained leader hands over only to a voter that may lead, is not drained and has space. */
static bool has_heir(const struct facts *view, const char *name)
{
    for (unsigned i = 0; i < view->node_count; i++) {
        const struct facts_node *node = &view->nodes[i];

        if (node_kind_may_lead(node->kind) && node->voter && node->connected && !node->drained &&
            !lacks_space(node) && strcmp(node->name, name) != 0) {
            return true;
        }
    }
    return false;
}

/* Wait until a node other than @name leads. */
static int await_leader(struct cli *cli, const char *name, struct facts *ret_view)
{
    uint64_t until_ms = clock_monotonic_ms() + LEADER_WAIT_MS;
    struct progress *progress =
        progress_begin(&cli->output, true, "waiting until another node leads");
    int status = preview_ask_again(cli, ret_view);

    while (status == EXIT_DONE &&
           (find_leader(ret_view)[0] == '\0' || strcmp(find_leader(ret_view), name) == 0) &&
           clock_monotonic_ms() < until_ms) {
        status = preview_ask_later(cli, ret_view);
    }
    progress_end(progress);
    if (status == EXIT_DONE && strcmp(find_leader(ret_view), name) == 0) {
        return output_fail(&cli->output, QH_EBUSY,
                           "it still leads, because no other voter that is unlocked and "
                           "up to date has taken over: watch quadhsm cluster status",
                           "moving leadership away from %s", name);
    }
    return status;
}

/* Print which losses the cluster still tolerates while @node is stopped. */
static void tell_stopped(const struct cli *cli, const struct facts *view,
                         const struct facts_node *node)
{
    static struct facts stopped;
    bool stops_changes;

    stopped = *view;
    facts_stop(&stopped, (unsigned)(node - view->nodes));
    preview_tell(cli, "now", view);
    preview_tell(cli, "stopped", &stopped);
    stops_changes = !preview_outlook(&stopped).majority;
    stopped.nodes[node - view->nodes].voter = false;
    if (stops_changes && has_heir(view, node->name) && preview_outlook(&stopped).majority) {
        output_aside(&cli->output, "",
                     "  %-7s to make changes while it is stopped, first run `quadhsm node drain %s "
                     "--move-vote`",
                     "hint", node->name);
    }
}

static json_t *drain_json(const char *name, bool drained, const struct facts *view)
{
    const struct facts_node *node = preview_find(view, name);

    return json_pack("{s:o, s:b, s:o, s:b}", "node", cli_json_text(name), "drained", (int)drained,
                     "leader", cli_json_text(find_leader(view)), "vote_moved",
                     (int)(node != NULL && node->vote_moved));
}

static int show_drained(const struct cli *cli, const char *name, const struct facts *view)
{
    const struct facts_node *node = preview_find(view, name);
    const char *leader = find_leader(view);
    json_t *result = drain_json(name, true, view);

    if (strcmp(leader, name) == 0) {
        return output_result(
            &cli->output, result,
            "%s is drained: clients use the other nodes. It still leads, because no other voter "
            "can take over. It stays so until `quadhsm node undrain %s`",
            name, name);
    }
    return output_result(
        &cli->output, result,
        "%s is drained%s: clients use the other nodes, and %s leads. It stays so until "
        "`quadhsm node undrain %s`",
        name, node != NULL && node->vote_moved ? " and has no vote" : "", leader, name);
}

static int await_moved_vote(struct cli *cli, const char *name, struct facts *view)
{
    int status = placement_follow_drain(cli, "draining", name, false, view);
    const struct facts_node *node = preview_find(view, name);

    if (status != EXIT_DONE || node == NULL) {
        return status;
    }
    if (facts_count(facts_voters(view)) == 1) {
        cli_notice(cli,
                   "new keys rest on one disk until %s votes again: back them up, and keep "
                   "the maintenance short",
                   name);
    }
    if (!node->vote_moved) {
        cli_notice(cli,
                   "%s was a replica before, or a node runs an older build: if it should vote "
                   "after the maintenance, also run `quadhsm node promote %s` then",
                   name, name);
    }
    return EXIT_DONE;
}

static int drain_node(struct cli *cli, Quadhsm__NodeDrain drain, struct facts *view)
{
    const char *name = drain.node;
    int status = preview_ask(cli, view);
    const struct facts_node *node;

    if (status == EXIT_DONE && drain.move_vote) {
        status = preview_await_majority(cli, view);
    }
    node = status == EXIT_DONE ? preview_find(view, name) : NULL;
    if (node != NULL && drain.move_vote) {
        status = placement_plan_vote(cli, "draining", view, node, false);
    } else if (node != NULL) {
        tell_stopped(cli, view, node);
    }
    if (status == EXIT_DONE) {
        status = change(cli, CLI_OP(node_drain, &drain), CLI_ANY_RESULT, "draining the node", NULL);
    }
    if (status == EXIT_DONE && drain.move_vote) {
        status = await_moved_vote(cli, name, view);
    }
    if (status == EXIT_DONE && (has_heir(view, name) || strcmp(find_leader(view), name) != 0)) {
        status = await_leader(cli, name, view);
    }
    return status;
}

int members_drain(struct cli *cli, const char *name, uint64_t id)
{
    static struct facts view;

    return drain_node(cli, (Quadhsm__NodeDrain){.node = wire_borrow(name), .id = id}, &view);
}

int members_run_drain(struct cli *cli)
{
    static struct facts view;
    const char *name = options_argument(&cli->options, 0);
    Quadhsm__NodeDrain drain = {.node = wire_borrow(name),
                                .move_vote = options_flag(&cli->options, "move-vote")};
    int status = drain_node(cli, drain, &view);

    return status == EXIT_DONE ? show_drained(cli, name, &view) : status;
}

int members_run_undrain(struct cli *cli)
{
    static struct facts view;
    const char *name = options_argument(&cli->options, 0);
    Quadhsm__NodeDrain drain = {.node = wire_borrow(name), .undo = true};
    int status = preview_ask(cli, &view);
    const struct facts_node *node = preview_find(&view, name);
    bool gets_vote;

    if (status != EXIT_DONE) {
        return status;
    }
    drain.move_vote = node != NULL && node->vote_moved; /* The audit event then shows it. */
    /* A command that was interrupted finds the record changed, and waits for the vote again. */
    gets_vote = drain.move_vote ||
                (node != NULL && node->standby && node->connected && facts_is_joining(node));
    status = change(cli, CLI_OP(node_drain, &drain), CLI_ANY_RESULT, "undraining the node", NULL);
    if (status == EXIT_DONE && gets_vote) {
        status = placement_follow_drain(cli, "undraining", name, true, &view);
    }
    if (status != EXIT_DONE) {
        return status;
    }
    node = preview_find(&view, name);
    return output_result(&cli->output, drain_json(name, false, &view), "%s serves clients again%s",
                         name,
                         gets_vote ? ", has its vote back, and may lead"
                         : node != NULL && facts_is_replica(node) ? ", as a replica"
                                                                  : ", and may lead");
}

/* ---- transfer ---- */

static void warn_of_preference(const struct cli *cli, const struct facts *view)
{
    int leader = facts_leader(view);

    if (view->preferred_count > 0 && leader >= 0 &&
        strcmp(view->nodes[leader].region, view->preferred[0]) != 0) {
        cli_notice(cli,
                   "the leadership returns to %s when a voter there is ready; `quadhsm cluster "
                   "prefer` changes this",
                   view->preferred[0]);
    }
}

int members_run_transfer(struct cli *cli)
{
    static struct facts view;
    const char *name = options_argument(&cli->options, 0);
    Quadhsm__LeaderTransfer transfer = {.node = wire_borrow(name)};
    struct cli_request request = CLI_OP(leader_transfer, &transfer);
    char leader[NODE_NAME_LENGTH_MAX + 1];
    int status = preview_ask(cli, &view);

    if (status != EXIT_DONE) {
        return status;
    }
    (void)snprintf(leader, sizeof(leader), "%s", find_leader(&view));
    if (leader[0] == '\0') {
        return output_fail(&cli->output, QH_ENOQUORUM, NULL, "moving leadership");
    }
    if (name == NULL || strcmp(name, leader) != 0) {
        output_aside(&cli->output, "", "moving leadership from %s to %s", leader,
                     name != NULL ? name : "another node");
        if (view.format >= formats_version(FEATURE_ASKED_TRANSFER) &&
            !cluster_state_reaches(cli->handle, leader)) {
            transfer.leader = leader; /* any node passes the request on */
        } else {
            request.node = leader;
        }
        status = change(cli, request, CLI_ANY_RESULT, "moving leadership", NULL);
        if (status == EXIT_DONE) {
            status = await_leader(cli, leader, &view);
        }
    }
    if (status != EXIT_DONE) {
        return status;
    }
    warn_of_preference(cli, &view);
    return output_result(&cli->output,
                         json_pack("{s:o}", "leader", cli_json_text(find_leader(&view))),
                         "%s leads", find_leader(&view));
}
