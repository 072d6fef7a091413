/* The cluster before and after a change of its nodes. */
#include "cli/cluster/preview.h"

#include "base/clock.h"
#include "base/explain.h"
#include "base/os/thread.h"
#include "cli/reach/cluster_state.h"
#include "cli/status/fill.h"
#include "cli/term/progress.h"
#include "client/core/error.h"

#define AGAIN_MS 100u
#define ELECTION_WAIT_MS 4000u
#define DISK_HANGS_MS 5000u                  /* A disk with a write of this age is not just slow. */
#define DISK_WAIT_MS (DISK_HANGS_MS + 2000u) /* The nodes report once a second. */

/* ---- asking ---- */

int preview_ask_again(struct cli *cli, struct facts *ret_view)
{
    ANSWER_SCOPED Quadhsm__Response *answer = NULL;
    int status = cluster_state_get(cli, "the cluster's state", &answer);

    if (status == EXIT_DONE) {
        fill_facts(answer->cluster, NULL, 0, ret_view);
    }
    return status;
}

int preview_ask_later(struct cli *cli, struct facts *ret_view)
{
    thread_sleep_us(AGAIN_MS * 1000u);
    return preview_ask_again(cli, ret_view);
}

int preview_ask(struct cli *cli, struct facts *ret_view)
{
    struct progress *progress;
    int status = cli_open(cli);

    if (status == EXIT_DONE) {
        progress = progress_begin(&cli->output, true, "asking for the cluster's state");
        status = preview_ask_again(cli, ret_view);
        progress_end(progress);
    }
    return status;
}

int preview_confirm(struct cli *cli, struct facts *view)
{
    return freshness_catch_up(&cli->freshness) ? preview_ask_again(cli, view) : EXIT_DONE;
}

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
    return preview_outlook(view).majority ? 0 : wait_ms;
}

/* How long the lack of a majority in @view may still prove to be none. Just after the leader has
 * ended, the others may be connecting to each other, and their reports are old. */
static uint32_t patience_ms(const struct facts *view)
{
    uint32_t disk_wait_ms = majority_wait_ms(view);
    int leader = facts_leader(view);

    if (disk_wait_ms > 0) {
        return disk_wait_ms < DISK_HANGS_MS ? DISK_WAIT_MS : 0;
    }
    if (preview_outlook(view).majority || (leader >= 0 && view->nodes[leader].connected)) {
        return 0;
    }
    return ELECTION_WAIT_MS;
}

int preview_await_majority(struct cli *cli, struct facts *view)
{
    uint64_t begun_ms = clock_monotonic_ms();
    int status = EXIT_DONE;

    while (status == EXIT_DONE && clock_monotonic_ms() - begun_ms < patience_ms(view)) {
        status = preview_ask_later(cli, view);
    }
    return status;
}

/* ---- judging and showing ---- */

const struct facts_node *preview_find(const struct facts *view, const char *name)
{
    int index = facts_find(view, name);

    return index >= 0 ? &view->nodes[index] : NULL;
}

struct outlook preview_outlook(const struct facts *view)
{
    struct outlook outlook;

    outlook_judge(view, &outlook);
    return outlook;
}

void preview_text(const struct facts *view, char ret_text[FACTS_TEXT_ROOM])
{
    struct outlook outlook = preview_outlook(view);

    outlook_text(&outlook, ret_text);
}

json_t *preview_json(const struct facts *view)
{
    struct outlook reserve = preview_outlook(view);

    return json_pack("{s:i, s:i, s:i}", "voters", (int)reserve.voters, "answering",
                     (int)reserve.answering, "can_lose", (int)reserve.spare);
}

void preview_tell_node(const struct cli *cli, const char *doing, const struct facts_node *node)
{
    output_aside(&cli->output, "", "%s %s: %s in region %s, which %s", doing, node->name,
                 node_kind_label(node->kind), node->region,
                 !node->connected ? "does not answer"
                 : node->drained  ? "is running and drained"
                                  : "is running");
}

void preview_tell(const struct cli *cli, const char *when, const struct facts *view)
{
    char text[FACTS_TEXT_ROOM];

    preview_text(view, text);
    output_aside(&cli->output, "", "  %-7s %s", when, text);
}

int preview_check_writable(const struct cli *cli, const char *doing, const char *name,
                           const struct facts *view)
{
    uint64_t faulty = facts_voters(view) & facts_select(view, facts_cannot_write);
    char names[FACTS_TEXT_ROOM];

    if (faulty == 0 || preview_outlook(view).majority) {
        return EXIT_DONE;
    }
    facts_names(view, faulty, names);
    return output_fail(
        &cli->output, QH_ENOQUORUM,
        explain_text("nothing was changed, because no majority of the voters can "
                     "write: `quadhsm cluster status` says how to mend the disk of %.100s",
                     names),
        "%s %s", doing, name);
}

int preview_check(const struct cli *cli, const char *doing, const char *name,
                  const struct facts *before, const struct facts *after)
{
    struct outlook outlook = preview_outlook(after);
    int status = preview_check_writable(cli, doing, name, before);

    if (status != EXIT_DONE) {
        return status;
    }
    /* The leader would accept the change, and it would take effect whenever the disk returns. */
    if (majority_wait_ms(before) >= DISK_HANGS_MS) {
        return output_fail(&cli->output, QH_ENOQUORUM,
                           "nothing was changed, because the majority needs a node whose disk has "
                           "stalled: mend that disk; if it is lost, stop its node and run `quadhsm "
                           "cluster recover` at a node that is left",
                           "%s %s", doing, name);
    }
    /* For the only voter, the cluster's own refusal has the better advice. */
    if (outlook.voters > 0 && !outlook.majority) {
        error_set_reason(DETAIL_REASON_QUORUM_AT_RISK);
        return output_fail(&cli->output, QH_EREFUSED,
                           "the other nodes that answer are not a majority without it: first start "
                           "or remove the nodes that do not answer or refuse the leader",
                           "%s %s", doing, name);
    }
    return EXIT_DONE;
}
