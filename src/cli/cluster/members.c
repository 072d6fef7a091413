/* Changes of the cluster's nodes. Each command says what the cluster can lose before and after,
 * asks, and returns when the change is complete. */
#include <string.h>
#include <time.h>

#include "base/assert.h"
#include "base/clock.h"
#include "cli/cluster/commands.h"
#include "cli/cluster/join_token.h"
#include "cli/core/cluster_state.h"
#include "cli/status/fill.h"
#include "cli/term/progress.h"
#include "health/outlook.h"

#define CHANGE_WAIT_MS 60000u
#define LEADER_WAIT_MS 20000u
#define AGAIN_MS 100u
#define DISK_HANGS_MS 5000u                  /* A disk with a write of this age is not just slow. */
#define DISK_WAIT_MS (DISK_HANGS_MS + 2000u) /* The nodes report once a second. */

#define LISTS_NODES "the cluster has no node of this name: `quadhsm node list` lists them"
#define TOKEN_AGAIN                                                                             \
    "if an interrupted `node replace` has removed the node, get the token for the new machine " \
    "with `quadhsm cluster token`, or `quadhsm cluster token --witness`"

/* ---- the cluster before and after ---- */

static int ask_again(struct cli *cli, struct facts *ret_view)
{
    ANSWER_SCOPED Quadhsm__Response *answer = NULL;
    int status = cluster_state_get(cli, &answer);

    if (status == EXIT_DONE) {
        fill_facts(answer->cluster, NULL, 0, ret_view);
    }
    return status;
}

static int ask_cluster(struct cli *cli, struct facts *ret_view)
{
    struct progress *progress;
    int status = cli_open(cli);

    if (status == EXIT_DONE) {
        progress = progress_begin(&cli->output, true, "asking for the cluster's state");
        status = ask_again(cli, ret_view);
        progress_end(progress);
    }
    return status;
}

static const struct facts_node *find_node(const struct facts *view, const char *name)
{
    int index = facts_find(view, name);

    return index >= 0 ? &view->nodes[index] : NULL;
}

static struct outlook outlook_of(const struct facts *view)
{
    struct outlook outlook;

    outlook_judge(view, &outlook);
    return outlook;
}

static void reserve_text(const struct facts *view, char ret_text[FACTS_TEXT_ROOM])
{
    struct outlook outlook = outlook_of(view);

    outlook_text(&outlook, ret_text);
}

static void tell_reserve(const struct cli *cli, const char *when, const struct facts *view)
{
    char text[FACTS_TEXT_ROOM];

    reserve_text(view, text);
    output_aside(&cli->output, "", "  %-7s %s", when, text);
}

static json_t *reserve_json(const struct facts *view)
{
    struct outlook reserve = outlook_of(view);

    return json_pack("{s:i, s:i, s:i}", "voters", (int)reserve.voters, "answering",
                     (int)reserve.answering, "can_lose", (int)reserve.spare);
}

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

/* Return the longest wait of a voter for its disk, or 0 if a majority can store changes. */
static uint32_t majority_wait_ms(const struct facts *view)
{
    uint32_t wait_ms = 0;

    for (unsigned i = 0; i < view->node_count; i++) {
        const struct facts_node *node = &view->nodes[i];

        if (node->voter && node->connected && node->condition.disk_wait_ms > wait_ms) {
            wait_ms = node->condition.disk_wait_ms;
        }
    }
    return outlook_of(view).majority ? 0 : wait_ms;
}

/* If the majority needs a disk that has stalled, wait until it is clear whether that disk hangs. A
 * disk that is only slow can still store the removal. */
static int await_disks(struct cli *cli, struct facts *view)
{
    const struct timespec pause = {.tv_nsec = AGAIN_MS * 1000000l};
    uint64_t until_ms = clock_monotonic_ms() + DISK_WAIT_MS;
    int status = EXIT_DONE;

    while (status == EXIT_DONE && majority_wait_ms(view) > 0 &&
           majority_wait_ms(view) < DISK_HANGS_MS && clock_monotonic_ms() < until_ms) {
        (void)nanosleep(&pause, NULL);
        status = ask_again(cli, view);
    }
    return status;
}

/* A node records the uses of keys only on its own disk. */
static void tell_uses(const struct cli *cli, const struct facts_node *node)
{
    if (node_kind_serves(node->kind)) {
        output_aside(&cli->output, "",
                     "  %-7s its record of the uses of keys goes with it, unless it was exported: "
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
    int status = ask_cluster(cli, before);

    if (status == EXIT_DONE) {
        status = await_disks(cli, before);
    }
    if (status != EXIT_DONE) {
        return status;
    }
    node = find_node(before, name);
    if (node == NULL) {
        return output_fail(&cli->output, QH_ENOTFOUND, if_missing, "%s %s", doing, name);
    }
    output_aside(&cli->output, "", "%s %s: %s in region %s, which %s", doing, name,
                 node_kind_name(node->kind), node->region,
                 node->connected ? "is running" : "does not answer");
    *after = *before;
    facts_stop(after, (unsigned)(node - before->nodes));
    after->nodes[node - before->nodes].voter = false;
    tell_reserve(cli, "now", before);
    tell_reserve(cli, "after", after);
    tell_uses(cli, node);
    /* The leader would accept the change, and it would take effect whenever the disk returns. */
    if (majority_wait_ms(before) >= DISK_HANGS_MS) {
        return output_fail(&cli->output, QH_ENOQUORUM,
                           "nothing was changed, because the majority needs a node whose disk has "
                           "stalled: mend that disk; if it is lost, stop its node and run `quadhsm "
                           "cluster recover` at a node that is left",
                           "%s %s", doing, name);
    }
    /* For the only voter, the cluster's own refusal has the better advice. */
    if (before->node_count > 1 && !outlook_of(after).majority) {
        return output_fail(&cli->output, QH_EREFUSED,
                           "the other nodes that answer are not a majority without it: first start "
                           "or remove the nodes that do not answer",
                           "%s %s", doing, name);
    }
    return EXIT_DONE;
}

/* Return true if the node is still a member. A leader of the first release does not list removed
 * nodes, but leaves them in the membership. */
static bool still_counts(struct facts *view, const char *name)
{
    return view->format == 0 || find_node(view, name) != NULL;
}

/* Wait until the leader has taken the node out of the membership. */
static int await_removal(struct cli *cli, const char *name, struct facts *ret_view)
{
    const struct timespec pause = {.tv_nsec = AGAIN_MS * 1000000l};
    uint64_t until_ms = clock_monotonic_ms() + CHANGE_WAIT_MS;
    struct progress *progress =
        progress_begin(&cli->output, true, "waiting until the node has left the membership");
    int status = ask_again(cli, ret_view);

    while (status == EXIT_DONE && ret_view->format != 0 && still_counts(ret_view, name) &&
           clock_monotonic_ms() < until_ms) {
        (void)nanosleep(&pause, NULL);
        status = ask_again(cli, ret_view);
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
    return status;
}

static int show_removed(const struct cli *cli, const char *name, const struct facts *before,
                        const struct facts *now)
{
    char text[FACTS_TEXT_ROOM];

    reserve_text(now, text);
    return output_result(&cli->output,
                         json_pack("{s:o, s:o, s:o}", "removed", cli_json_text(name), "before",
                                   reserve_json(before), "after", reserve_json(now)),
                         "%s is removed, and its name is free: %s", name, text);
}

int members_run_remove(struct cli *cli)
{
    static struct facts before, after; /* too large for the stack */
    const char *name = options_argument(&cli->options, 0);
    Quadhsm__NodeRemove remove = {.node = wire_borrow(name)};
    int status = plan_removal(cli, "removing", name, LISTS_NODES, &before, &after);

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
        tell_reserve(cli, "now", &now);
        output_aside(&cli->output, "",
                     "next: `quadhsm node join --token-file FILE` on the new machine, whose "
                     "configuration says node: %s",
                     name);
    }
    return status;
}

int members_run_replace(struct cli *cli)
{
    static struct facts before, after;
    const char *name = options_argument(&cli->options, 0);
    const struct facts_node *node;
    int status = join_token_check(cli);

    if (status == EXIT_DONE) {
        status =
            plan_removal(cli, "replacing", name, LISTS_NODES "\n" TOKEN_AGAIN, &before, &after);
    }
    if (status != EXIT_DONE) {
        return status;
    }
    node = find_node(&before, name);
    QH_ASSERT(node != NULL); /* plan_removal() has found it */
    if (node->connected) {
        return output_fail(&cli->output, QH_EREFUSED,
                           "the node is running: stop it first, or give the new node another name",
                           "replacing %s", name);
    }
    status = cli_confirm(cli, "remove node %s for ever, and let a new machine take its name", name);
    if (status == EXIT_DONE) {
        status = cli_login_so(cli);
    }
    return status == EXIT_DONE ? replace_node(cli, name, node->kind) : status;
}

/* ---- drain ---- */

static const char *find_leader(const struct facts *view)
{
    for (unsigned i = 0; i < view->node_count; i++) {
        if (view->nodes[i].leader) {
            return view->nodes[i].name;
        }
    }
    return "";
}

/* Wait until a node other than @name leads. */
static int await_leader(struct cli *cli, const char *name, struct facts *ret_view)
{
    const struct timespec pause = {.tv_nsec = AGAIN_MS * 1000000l};
    uint64_t until_ms = clock_monotonic_ms() + LEADER_WAIT_MS;
    struct progress *progress =
        progress_begin(&cli->output, true, "waiting until another node leads");
    int status = ask_again(cli, ret_view);

    while (status == EXIT_DONE &&
           (find_leader(ret_view)[0] == '\0' || strcmp(find_leader(ret_view), name) == 0) &&
           clock_monotonic_ms() < until_ms) {
        (void)nanosleep(&pause, NULL);
        status = ask_again(cli, ret_view);
    }
    progress_end(progress);
    if (status == EXIT_DONE && strcmp(find_leader(ret_view), name) == 0) {
        return output_fail(&cli->output, QH_EBUSY,
                           "it still leads, because no other hsm node is up to date: watch quadhsm "
                           "cluster status",
                           "moving leadership away from %s", name);
    }
    return status;
}

/* Print which losses the cluster still tolerates while the node is stopped. */
static void tell_stopped(const struct cli *cli, const char *name, const struct facts *view)
{
    static struct facts stopped;
    int index = facts_find(view, name);

    if (index >= 0) {
        stopped = *view;
        facts_stop(&stopped, (unsigned)index);
        tell_reserve(cli, "now", view);
        tell_reserve(cli, "stopped", &stopped);
    }
}

static int show_drained(const struct cli *cli, const char *name, bool undo,
                        const struct facts *view)
{
    const char *leader = find_leader(view);
    json_t *result = json_pack("{s:o, s:b, s:o}", "node", cli_json_text(name), "drained",
                               (int)!undo, "leader", cli_json_text(leader));

    if (undo) {
        return output_result(&cli->output, result, "%s serves clients again, and may lead", name);
    }
    return output_result(
        &cli->output, result,
        "%s is drained: clients use the other nodes, and %s leads. It stays so until "
        "`quadhsm node undrain %s`",
        name, leader, name);
}

static int run_drain(struct cli *cli, bool undo)
{
    static struct facts view;
    const char *name = options_argument(&cli->options, 0);
    Quadhsm__NodeDrain drain = {.node = wire_borrow(name), .undo = undo};
    int status = ask_cluster(cli, &view);

    if (status == EXIT_DONE && !undo) {
        tell_stopped(cli, name, &view);
    }
    if (status == EXIT_DONE) {
        status = change(cli, CLI_OP(node_drain, &drain), CLI_ANY_RESULT,
                        undo ? "undraining the node" : "draining the node", NULL);
    }
    if (status == EXIT_DONE && !undo) {
        status = await_leader(cli, name, &view);
    }
    return status == EXIT_DONE ? show_drained(cli, name, undo, &view) : status;
}

int members_run_drain(struct cli *cli)
{
    return run_drain(cli, false);
}

int members_run_undrain(struct cli *cli)
{
    return run_drain(cli, true);
}

/* ---- transfer ---- */

int members_run_transfer(struct cli *cli)
{
    static struct facts view;
    const char *name = options_argument(&cli->options, 0);
    Quadhsm__LeaderTransfer transfer = {.node = wire_borrow(name)};
    struct cli_request request = CLI_OP(leader_transfer, &transfer);
    char leader[NODE_NAME_LENGTH_MAX + 1];
    int status = ask_cluster(cli, &view);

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
        request.node = leader;
        status = change(cli, request, CLI_ANY_RESULT, "moving leadership", NULL);
        if (status == EXIT_DONE) {
            status = await_leader(cli, leader, &view);
        }
    }
    if (status != EXIT_DONE) {
        return status;
    }
    return output_result(&cli->output,
                         json_pack("{s:o}", "leader", cli_json_text(find_leader(&view))),
                         "%s leads", find_leader(&view));
}
