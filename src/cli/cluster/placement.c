/* The commands that decide which nodes vote, and where the leader is: `node promote`, `node
 * demote`, `cluster repair` and `cluster prefer`. */
#include "cli/cluster/placement.h"

#include <string.h>

#include "base/clock.h"
#include "base/duration.h"
#include "base/explain.h"
#include "cli/cluster/commands.h"
#include "cli/cluster/preview.h"
#include "cli/login/manager.h"
#include "cli/reach/cluster_state.h"
#include "cli/term/progress.h"
#include "client/core/error.h"
#include "health/roster.h"

/* Name the regions whose loss would stop changes, and say if repair will act on that. */
static void tell_regions(const struct cli *cli, const struct facts *view, bool repairs)
{
    struct outlook outlook = preview_outlook(view);
    uint64_t voters = facts_voters(view);
    struct roster regions = {0};

    for (unsigned i = 0; i < outlook.region_count; i++) {
        const char *name = outlook.regions[i].name;

        if (voters != 0 && 2 * facts_count(voters & facts_region(view, name)) >= outlook.voters) {
            roster_add(&regions, "%s", name);
        }
    }
    if (regions.length > 0) {
        output_aside(&cli->output, "", "  %-7s changes stop without %s%s", "regions", regions.text,
                     repairs ? "; repair moves votes to other regions if that spreads them better"
                             : "");
    }
}

/* ---- promote and demote ---- */

static bool has_role(const struct facts_node *node, bool votes)
{
    return node->voter == votes && node_kind_votes(node->kind) == votes;
}

int placement_plan_vote(struct cli *cli, const char *doing, const struct facts *before,
                        const struct facts_node *node, bool votes)
{
    static struct facts after; /* too large for the stack */
    struct facts_node *changed = &after.nodes[node - before->nodes];
    int status = preview_check_writable(cli, doing, node->name, before);

    after = *before;
    changed->kind = node_kind_with_vote(node->kind, votes);
    changed->voter = votes;
    changed->standby = !votes;
    changed->leader = node->leader && votes;
    if (status != EXIT_DONE) {
        return status;
    }
    /* Without a majority, the node that answered may not know whether this one runs. */
    if (votes && !preview_outlook(before).majority) {
        return output_fail(
            &cli->output, QH_ENOQUORUM,
            "no majority of the voters answers, and only they can give a vote: bring them back; "
            "if they are lost for good, run `quadhsm cluster recover`",
            "%s %s", doing, node->name);
    }
    preview_tell_node(cli, doing, node);
    if (votes && !node->connected) {
        return output_fail(&cli->output, QH_EREFUSED,
                           "its vote would be missing: first start it, or mend its link to the "
                           "leader; `quadhsm cluster status` shows what to do",
                           "%s %s", doing, node->name);
    }
    preview_tell(cli, "now", before);
    if (facts_voters(&after) != 0) {
        preview_tell(cli, "after", &after);
    }
    tell_regions(cli, &after, before->repair_after_s > 0);
    return preview_check(cli, doing, node->name, before, &after);
}

/* Wait until the leader has changed the membership, or somebody has changed the role again. */
static int await_vote(struct cli *cli, const char *doing, const char *name, bool votes,
                      struct facts *ret_view)
{
    uint64_t until_ms = clock_monotonic_ms() + PREVIEW_CHANGE_MS;
    struct progress *progress =
        progress_begin(&cli->output, true, "waiting until the vote has moved");
    int status = preview_ask_again(cli, ret_view);
    const struct facts_node *node = preview_find(ret_view, name);
    bool recorded = false; /* The first answers may come from a node that is behind. */

    while (status == EXIT_DONE && node != NULL && !has_role(node, votes) &&
           (!recorded || node_kind_votes(node->kind) == votes) && clock_monotonic_ms() < until_ms) {
        recorded = node_kind_votes(node->kind) == votes;
        status = preview_ask_later(cli, ret_view);
        node = preview_find(ret_view, name);
    }
    progress_end(progress);
    if (status != EXIT_DONE || (node != NULL && has_role(node, votes))) {
        return status;
    }
    return output_fail(&cli->output, QH_EBUSY,
                       node != NULL && node_kind_votes(node->kind) == votes
                           ? "the vote has not moved yet, and the cluster keeps trying: `quadhsm "
                             "cluster status` says why"
                           : "another command or a repair has changed the node meanwhile: see "
                             "`quadhsm audit list`",
                       "%s %s", doing, name);
}

static int show_vote(const struct cli *cli, const char *name, const struct facts *before,
                     const struct facts *now)
{
    const struct facts_node *node = preview_find(now, name);
    bool changed = !has_role(preview_find(before, name), node->voter);
    char text[FACTS_TEXT_ROOM];

    preview_text(now, text);
    return output_result(&cli->output,
                         json_pack("{s:o, s:s, s:b, s:o, s:o}", "node", cli_json_text(name), "role",
                                   node_kind_name(node->kind), "voter", (int)node->voter, "before",
                                   preview_json(before), "after", preview_json(now)),
                         "%s is a %s%s: %s", name,
                         node->voter ? "voter" : node_kind_label(node->kind),
                         changed ? "" : " already", text);
}

static int change_vote(struct cli *cli, const char *name, bool votes, bool asks)
{
    Quadhsm__NodeRole role = {.node = wire_borrow(name)};
    int status =
        asks ? cli_confirm(cli, votes ? "give node %s a vote" : "take the vote of node %s", name)
             : EXIT_DONE;

    if (status != EXIT_DONE) {
        return status;
    }
    return votes ? manager_ask(cli, QUADHSM__ROLE__ROLE_SO, CLI_OP(node_promote, &role),
                               "promoting the node")
                 : manager_ask(cli, QUADHSM__ROLE__ROLE_SO, CLI_OP(node_demote, &role),
                               "demoting the node");
}

/* Any node tells the cluster's state, however far it lags. Replace @view with a state that is as
 * new as that of a majority. */
static int catch_up(struct cli *cli, struct facts *view)
{
    ANSWER_SCOPED Quadhsm__Response *newest = NULL;
    Quadhsm__Slots slots = {0};
    struct cli_request request = CLI_OP(slots, &slots);
    uint64_t until_ms;
    int status;

    status = cli_ask(cli, request, CLI_RESULT(SLOTS), "asking for the cluster's state", &newest);
    until_ms = clock_monotonic_ms() + PREVIEW_CHANGE_MS;
    while (status == EXIT_DONE && view->revision < newest->revision) {
        status = clock_monotonic_ms() < until_ms
                     ? preview_ask_later(cli, view)
                     : output_fail(&cli->output, QH_ESTALE, NULL, "asking for the cluster's state");
    }
    return status;
}

int placement_follow_drain(struct cli *cli, const char *doing, const char *name, bool votes,
                           struct facts *view)
{
    int status = catch_up(cli, view);
    const struct facts_node *node = preview_find(view, name);

    if (status == EXIT_DONE && node != NULL && node_kind_votes(node->kind) != votes) {
        error_set_reason(DETAIL_REASON_UPGRADE_NEEDED);
        return output_fail(&cli->output, QH_EUNSUPPORTED,
                           votes ? "it serves clients again, but a node with an older build has "
                                   "not given its vote back: run `quadhsm node promote NAME`"
                                 : "it is drained, but a node with an older build has ignored "
                                   "--move-vote: run `quadhsm node demote NAME` now, and `quadhsm "
                                   "node promote NAME` after the maintenance",
                           "%s %s", doing, name);
    }
    return status == EXIT_DONE ? await_vote(cli, doing, name, votes, view) : status;
}

/* A command that was interrupted finds the record changed, and only waits. */
static int move_vote(struct cli *cli, const char *name, bool votes, bool talks)
{
    static struct facts before, now;
    const char *doing = votes ? "promoting" : "demoting";
    const struct facts_node *node;
    int status = preview_ask(cli, &before);

    if (status == EXIT_DONE) {
        status = cluster_state_check_format(cli, before.format, FEATURE_REPLICAS,
                                            votes ? "promoting a node" : "demoting a node");
    }
    if (status == EXIT_DONE) {
        status = preview_await_majority(cli, &before);
    }
    node = preview_find(&before, name);
    if (status == EXIT_DONE && (node == NULL || node_kind_votes(node->kind) == votes)) {
        status = catch_up(cli, &before); /* No change would reveal that the state is old. */
        node = preview_find(&before, name);
    }
    if (status != EXIT_DONE) {
        return status;
    }
    if (node == NULL || node->leaving) {
        return output_fail(&cli->output, QH_ENOTFOUND, PREVIEW_NO_NODE, "%s %s", doing, name);
    }
    if (node_kind_votes(node->kind) != votes || node->vote_moved) {
        status = placement_plan_vote(cli, doing, &before, node, votes);
        if (status == EXIT_DONE) {
            status = change_vote(cli, name, votes, talks);
        }
    }
    if (status == EXIT_DONE) {
        status = await_vote(cli, doing, name, votes, &now);
    }
    return status == EXIT_DONE && talks ? show_vote(cli, name, &before, &now) : status;
}

int placement_vote(struct cli *cli, const char *name, bool votes)
{
    return move_vote(cli, name, votes, false);
}

int placement_run_promote(struct cli *cli)
{
    return move_vote(cli, options_argument(&cli->options, 0), true, true);
}

int placement_run_demote(struct cli *cli)
{
    return move_vote(cli, options_argument(&cli->options, 0), false, true);
}

/* ---- repair ---- */

static int show_repair(const struct cli *cli, uint32_t after_s)
{
    json_t *result = json_pack("{s:I}", "repair_after_s", (json_int_t)after_s);
    char after[DURATION_WORDS_ROOM];

    if (after_s == 0) {
        return output_result(&cli->output, result, "repair is off: only commands move votes");
    }
    (void)duration_words(after_s, after);
    return output_result(&cli->output, result,
                         "repair is on: a replica takes the vote of a node that is dead for %s",
                         after);
}

static int plan_repair(struct cli *cli, const struct facts *view, const char *after)
{
    struct outlook outlook = preview_outlook(view);
    unsigned ready = facts_count(outlook.replicas_ready);

    output_aside(&cli->output, "", "switching repair on, with %u replica%s ready to take a vote",
                 ready, ready == 1 ? "" : "s");
    preview_tell(cli, "now", view);
    tell_regions(cli, view, true);
    return cli_confirm(cli, "let the cluster move votes by itself after %s", after);
}

int placement_run_repair(struct cli *cli)
{
    static struct facts view;
    const char *after = options_text(&cli->options, "after");
    bool off = options_flag(&cli->options, "off");
    Quadhsm__ClusterRepair repair = {.after_s = 0};
    int status;

    if (after != NULL && off) {
        return output_misuse(&cli->output, "give --after or --off, not both");
    }
    if (after != NULL &&
        (!duration_parse(after, &repair.after_s) || repair.after_s < REPAIR_AFTER_MIN_S ||
         repair.after_s > REPAIR_AFTER_MAX_S)) {
        return output_misuse(&cli->output, "--after needs a time from %us to %ud, such as 10m",
                             REPAIR_AFTER_MIN_S, REPAIR_AFTER_MAX_S / 86400u);
    }
    status = preview_ask(cli, &view);
    if (status == EXIT_DONE && after == NULL && !off) {
        status = preview_confirm(cli, &view);
    }
    if (status != EXIT_DONE || (after == NULL && !off)) {
        return status == EXIT_DONE ? show_repair(cli, view.repair_after_s) : status;
    }
    status = cluster_state_check_format(cli, view.format, FEATURE_PLACEMENT, "setting the repair");
    if (status == EXIT_DONE && !off) {
        status = plan_repair(cli, &view, after);
    }
    if (status == EXIT_DONE) {
        status = manager_ask(cli, QUADHSM__ROLE__ROLE_SO, CLI_OP(cluster_repair, &repair),
                             "setting the repair");
    }
    return status == EXIT_DONE ? show_repair(cli, repair.after_s) : status;
}

/* ---- prefer ---- */

static int show_preference(const struct cli *cli, const struct facts *view, char *const *regions,
                           size_t count)
{
    int leader = facts_leader(view);
    json_t *result = json_pack("{s:o, s:o}", "preferred", cli_json_texts(regions, count), "leader",
                               cli_json_maybe_text(leader >= 0 ? view->nodes[leader].name : NULL));
    struct roster list = {0};

    for (size_t i = 0; i < count; i++) {
        roster_add(&list, "%s", regions[i]);
    }
    (void)output_result(&cli->output, result, "the leader prefers %s",
                        count > 0 ? list.text : "no region, and stays where it is elected");
    if (leader >= 0 && count > 0 && strcmp(view->nodes[leader].region, regions[0]) != 0) {
        output_say(&cli->output,
                   "%s in %s leads until a voter in a better region has been ready for a while",
                   view->nodes[leader].name, view->nodes[leader].region);
    }
    return EXIT_DONE;
}

static int check_region(struct cli *cli, const struct facts *view, const char *region)
{
    uint64_t nodes = facts_region(view, region);
    struct roster known = {0};

    for (unsigned i = 0; i < view->node_count; i++) {
        if ((nodes & FACTS_BIT(i)) != 0 && node_kind_may_lead(view->nodes[i].kind)) {
            return EXIT_DONE;
        }
        if (__builtin_ctzll(facts_region(view, view->nodes[i].region) | FACTS_BIT(i)) == (int)i) {
            roster_add(&known, "%s", view->nodes[i].region);
        }
    }
    if (nodes == 0) {
        return cli_refuse(cli, QH_ENOTFOUND,
                          explain_text("no node is in this region: name some of %s, with blanks "
                                       "between them",
                                       known.text),
                          "preferring %s", region);
    }
    cli_notice(cli, "no node in %s can lead until you promote a replica or join an hsm node there",
               region);
    return EXIT_DONE;
}

static int set_preference(struct cli *cli, const struct facts *view)
{
    char *regions[OPTIONS_ARGUMENTS_MAX];
    Quadhsm__ClusterPrefer prefer = {.n_regions = cli->options.argument_count, .regions = regions};
    const char *doing = "setting the preferred regions";
    int status = cluster_state_check_format(cli, view->format, FEATURE_PLACEMENT, doing);

    for (unsigned i = 0; i < prefer.n_regions && status == EXIT_DONE; i++) {
        regions[i] = wire_borrow(options_argument(&cli->options, i));
        status = check_region(cli, view, regions[i]);
    }
    if (status == EXIT_DONE) {
        status = manager_ask(cli, QUADHSM__ROLE__ROLE_SO, CLI_OP(cluster_prefer, &prefer), doing);
    }
    return status == EXIT_DONE ? show_preference(cli, view, regions, prefer.n_regions) : status;
}

int placement_run_prefer(struct cli *cli)
{
    static struct facts view;
    bool none = options_flag(&cli->options, "none");
    char *regions[PREFERRED_REGIONS_MAX];
    int status;

    if (none && cli->options.argument_count > 0) {
        return output_misuse(&cli->output, "give regions or --none, not both");
    }
    status = preview_ask(cli, &view);
    if (status == EXIT_DONE) {
        status = preview_confirm(cli, &view);
    }
    if (status != EXIT_DONE) {
        return status;
    }
    if (none || cli->options.argument_count > 0) {
        return set_preference(cli, &view);
    }
    for (unsigned i = 0; i < view.preferred_count; i++) {
        regions[i] = view.preferred[i];
    }
    return show_preference(cli, &view, regions, view.preferred_count);
}
