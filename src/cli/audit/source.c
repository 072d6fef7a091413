/* Reads the chains of the audit trail from a cluster, page by page. */
#include "cli/audit/source.h"

#include <inttypes.h>
#include <string.h>

#include "base/clock.h"
#include "base/distance.h"
#include "base/explain.h"
#include "base/os/thread.h"

/* For events that are in no block yet. The leader looks for them once a second, and a block takes
 * three round trips from there to this command. */
#define PATIENCE_MS 5000u
_Static_assert(PATIENCE_MS >= 1000 + DISTANCE_FARTHEST_MS(3), "too short for far nodes");
#define POLL_MS 100u

#define AFTER_ALL_USES ((uint64_t)INT64_MAX) /* A node adds 1 to this number. */
#define READING_TRAIL "reading the audit trail"
#define ASKING_KEY "asking for the key of the audit trail"

/* ---- requests ---- */

static int check_end(struct cli *cli, const char *doing, const Quadhsm__AuditPage *page)
{
    return page->public_key.len == AUDIT_PUBLIC_SIZE && page->end != NULL
               ? EXIT_DONE
               : cli_malformed(cli, doing);
}

/* Ask for the end of the trail, which comes with the public key. */
static int ask_end(struct cli *cli, const char *doing, Quadhsm__Response **ret_answer)
{
    Quadhsm__AuditRead read = {.after = UINT64_MAX, .jumps = true, .with_members = true};
    int status = cli_ask(cli, CLI_OP(audit_read, &read), CLI_RESULT(AUDIT), doing, ret_answer);

    return status == EXIT_DONE ? check_end(cli, doing, (*ret_answer)->audit) : status;
}

static QH_RESULT try_uses(struct cli *cli, const char *node, Quadhsm__UsesRead *read,
                          Quadhsm__Response **ret_answer)
{
    struct cli_request request = CLI_OP(uses_read, read);

    request.node = node;
    return cli_try(cli, request, CLI_RESULT(USES), ret_answer);
}

static int ask_uses(const struct audit_feed *feed, Quadhsm__UsesRead read,
                    Quadhsm__Response **ret_answer)
{
    enum qh_err err = try_uses(feed->cli, feed->node, &read, ret_answer);
    char detail[1024];

    if (err == QH_OK) {
        return EXIT_DONE;
    }
    (void)snprintf(detail, sizeof detail,
                   "%.800s%sthe node answered at first, so the result is incomplete: run the "
                   "command again",
                   quadhsm_error_detail(), quadhsm_error_detail()[0] != '\0' ? "\n" : "");
    return cli_report(feed->cli, err, detail, feed->doing);
}

int audit_feed_peek(const struct audit_feed *feed, uint64_t after, Quadhsm__Response **ret_answer)
{
    return ask_uses(feed, (Quadhsm__UsesRead){.after = after}, ret_answer);
}

/* ---- the nodes ---- */

static int add_node(struct audit_source *source, const char *node)
{
    ANSWER_SCOPED Quadhsm__Response *answer = NULL;
    Quadhsm__UsesRead read = {.after = AFTER_ALL_USES};
    enum qh_err err = try_uses(source->cli, node, &read, NULL);
    char safe[4 * NODE_NAME_LENGTH_MAX + 5];

    if (err == QH_OK && source->node_count == NODES_MAX) {
        err = explain_limit(NULL, "uses are read from at most %u nodes", NODES_MAX);
    }
    if (err == QH_OK) {
        (void)snprintf(source->nodes[source->node_count++], sizeof source->nodes[0], "%s", node);
        return EXIT_DONE;
    }
    /* The login may have ended, or this node may only be too far behind to know it. */
    if (output_exit_status(err) == EXIT_LOGIN) {
        int status = ask_end(source->cli, READING_TRAIL, &answer);

        if (status != EXIT_DONE) {
            return status;
        }
    }
    output_safe(node, strlen(node), safe, sizeof safe);
    (void)fprintf(source->cli->output.err,
                  "quadhsm: the uses of keys at node %s are missing here: %s\n", safe,
                  err_message(err));
    return EXIT_DONE;
}

/* Return true for the first entry of each node, because a node may have several addresses. */
static bool is_first(const struct quadhsm_endpoint *nodes, size_t index)
{
    for (size_t i = 0; i < index; i++) {
        if (strcmp(nodes[i].node, nodes[index].node) == 0) {
            return false;
        }
    }
    return nodes[index].node[0] != '\0';
}

static int compare_names(const void *left, const void *right)
{
    return strcmp(left, right);
}

/* A cluster with an older node does not name its members, so the client's own list stands in. The
 * measurement is needed in both cases, because it finds the node behind each address. */
static int add_nodes(struct audit_source *source, const Quadhsm__AuditBlock *end)
{
    MEMORY_SCOPED struct quadhsm_endpoint *nodes = NULL;
    size_t count = 0;
    int err = quadhsm_endpoints(source->cli->handle, true, &nodes, &count);
    int status =
        err == QUADHSM_OK ? EXIT_DONE : cli_fail(source->cli, err, "looking for the nodes");

    for (size_t i = 0; i < end->n_members && status == EXIT_DONE; i++) {
        status = add_node(source, end->members[i]);
    }
    for (size_t i = 0; end->n_members == 0 && i < count && status == EXIT_DONE; i++) {
        status = is_first(nodes, i) ? add_node(source, nodes[i].node) : EXIT_DONE;
    }
    cli_sort(source->nodes, source->node_count, sizeof source->nodes[0], compare_names);
    return status;
}

static int begin(struct cli *cli, enum audit_need need, struct audit_source *ret_source)
{
    ANSWER_SCOPED Quadhsm__Response *answer = NULL;
    int status = ask_end(cli, ASKING_KEY, &answer);

    if (status != EXIT_DONE) {
        return status;
    }
    *ret_source = (struct audit_source){.cli = cli, .events = answer->audit->end->first_event - 1};
    memcpy(ret_source->public, answer->audit->public_key.data, AUDIT_PUBLIC_SIZE);
    return need == AUDIT_NEED_USES ? add_nodes(ret_source, answer->audit->end) : EXIT_DONE;
}

int audit_source_open(struct cli *cli, enum audit_need need, struct audit_source *ret_source)
{
    int status = cli_login_auditor(cli);

    return status == EXIT_DONE ? begin(cli, need, ret_source) : status;
}

int audit_source_open_local(struct cli *cli, const char *node, struct audit_source *ret_source)
{
    int status = begin(cli, AUDIT_NEED_TRAIL, ret_source);

    return status == EXIT_DONE ? add_node(ret_source, node) : status;
}

void audit_source_tell_exported(struct cli *cli, const char *node, uint64_t last)
{
    Quadhsm__UsesRead read = {.after = AFTER_ALL_USES, .exported = last};

    (void)!try_uses(cli, node, &read, NULL);
}

/* ---- feeds ---- */

struct audit_feed audit_feed_of(struct cli *cli, const char *node, uint64_t since_unix_ms,
                                uint64_t mark)
{
    struct audit_feed feed = {.cli = cli,
                              .node = node,
                              .doing = READING_TRAIL,
                              .trail = {.jumps = true, .older = true, .with_members = true},
                              .uses = {.since_unix_ms = since_unix_ms, .mark = mark}};

    if (node != NULL) {
        (void)snprintf(feed.doing, sizeof feed.doing, "reading the uses of keys at node %s", node);
    }
    return feed;
}

void audit_feed_close(struct audit_feed *feed)
{
    cli_answer_cleanup(&feed->answer);
    feed->index = 0;
}

/* The chain does not continue with the next event. Fail if its fresh @end shows that the event was
 * dropped. Any other gap is for the checker to name. */
static int check_dropped(const struct audit_feed *feed, const Quadhsm__AuditBlock *end)
{
    char detail[256];

    if (end->oldest_event <= feed->next_event) {
        return EXIT_DONE;
    }
    (void)snprintf(detail, sizeof detail,
                   "events %" PRIu64 " to %" PRIu64 " were dropped to make room while the command "
                   "ran, so the result is incomplete: run the command again",
                   feed->next_event, end->oldest_event - 1);
    return output_fail(&feed->cli->output, QH_ECONFLICT, detail, "%s", feed->doing);
}

/* ---- the cluster's trail ---- */

static int read_trail_page(struct audit_feed *feed)
{
    ANSWER_SCOPED Quadhsm__Response *fresh = NULL;
    const Quadhsm__AuditPage *page;
    int status;

    audit_feed_close(feed);
    status = cli_ask(feed->cli, CLI_OP(audit_read, &feed->trail), CLI_RESULT(AUDIT), READING_TRAIL,
                     &feed->answer);
    if (status != EXIT_DONE) {
        return status;
    }
    page = feed->answer->audit;
    if (page->more ? page->n_blocks == 0 : page->end == NULL) {
        return cli_malformed(feed->cli, READING_TRAIL);
    }
    if (feed->next_event == 0 || page->n_blocks == 0 ||
        page->blocks[0]->number == feed->trail.after + 1) {
        return EXIT_DONE;
    }
    status = ask_end(feed->cli, READING_TRAIL, &fresh);
    return status == EXIT_DONE ? check_dropped(feed, fresh->audit->end) : status;
}

/* Return true if the end of @page is good enough. Only the events that were pending at the first
 * end are awaited, because a busy cluster always has some. */
static bool accept_end(struct audit_feed *feed, const Quadhsm__AuditPage *page)
{
    if (feed->awaited_event == 0) {
        feed->awaited_event = page->end->first_event + page->pending_count;
        feed->until_ms = clock_monotonic_ms() + PATIENCE_MS;
    }
    if (page->pending_count == 0 || page->end->first_event >= feed->awaited_event) {
        return true;
    }
    if (clock_monotonic_ms() < feed->until_ms) {
        thread_sleep_us(POLL_MS * 1000u);
        return false;
    }
    (void)fprintf(feed->cli->output.err,
                  "quadhsm: %" PRIu64 " events are missing here: they are signed when a majority "
                  "of the nodes answers again\n",
                  page->pending_count);
    return true;
}

static int next_of_trail(struct audit_feed *feed, const Quadhsm__AuditBlock **ret_block)
{
    int status = feed->answer == NULL ? read_trail_page(feed) : EXIT_DONE;

    while (status == EXIT_DONE) {
        const Quadhsm__AuditPage *page = feed->answer->audit;

        if (feed->index < page->n_blocks) {
            const Quadhsm__AuditBlock *block = page->blocks[feed->index++];

            if (block->older != 0) {
                feed->trail.after_older = block->first_event;
            } else {
                feed->trail.after = block->number;
                feed->next_event = block->first_event + block->n_events;
            }
            *ret_block = block;
            break;
        }
        if (!page->more && accept_end(feed, page)) {
            feed->ended = true;
            *ret_block = page->end;
            break;
        }
        status = read_trail_page(feed);
    }
    return status;
}

/* ---- a node's uses of keys ---- */

static bool is_same_chain(const struct audit_feed *feed, const Quadhsm__AuditBlock *block)
{
    return block->chain.len == sizeof feed->chain &&
           memcmp(block->chain.data, feed->chain, sizeof feed->chain) == 0;
}

/* Check that a later page continues the chain of the first one. */
static int check_continued(const struct audit_feed *feed, const Quadhsm__UsesPage *page)
{
    ANSWER_SCOPED Quadhsm__Response *fresh = NULL;
    int status;

    if (page->n_blocks == 0 || !is_same_chain(feed, page->blocks[0])) {
        return output_fail(&feed->cli->output, QH_ECONFLICT,
                           "the node has lost its usage log while the command ran, so the result "
                           "is incomplete: run the command again",
                           "%s", feed->doing);
    }
    if (page->blocks[0]->first_event == feed->next_event) {
        return EXIT_DONE;
    }
    status = audit_feed_peek(feed, AFTER_ALL_USES, &fresh);
    return status == EXIT_DONE && fresh->uses->n_blocks > 0
               ? check_dropped(feed, fresh->uses->blocks[0])
               : status;
}

static int read_uses_page(struct audit_feed *feed)
{
    int status;

    audit_feed_close(feed);
    status = ask_uses(feed, feed->uses, &feed->answer);
    feed->uses.since_unix_ms = 0; /* Later pages must leave nothing out. */
    return status == EXIT_DONE && feed->next_event > 0 ? check_continued(feed, feed->answer->uses)
                                                       : status;
}

static int next_of_node(struct audit_feed *feed, const Quadhsm__AuditBlock **ret_block)
{
    const Quadhsm__AuditBlock *block;

    if (feed->answer == NULL || feed->index == feed->answer->uses->n_blocks) {
        int status = read_uses_page(feed);

        if (status != EXIT_DONE) {
            return status;
        }
    }
    if (feed->answer->uses->n_blocks == 0) {
        feed->ended = true;
        return EXIT_DONE;
    }
    block = feed->answer->uses->blocks[feed->index++];
    if (block->chain.len != sizeof feed->chain || strcmp(block->node, feed->node) != 0 ||
        block->first_event == 0 || (block->n_events == 0 && !block->end)) {
        return cli_malformed(feed->cli, feed->doing);
    }
    memcpy(feed->chain, block->chain.data, sizeof feed->chain);
    feed->next_event = block->first_event + block->n_events;
    feed->uses.after = feed->next_event - 1;
    feed->ended = block->end;
    *ret_block = block;
    return EXIT_DONE;
}

int audit_feed_next(struct audit_feed *feed, const Quadhsm__AuditBlock **ret_block)
{
    *ret_block = NULL;
    if (feed->ended) {
        return EXIT_DONE;
    }
    return feed->node == NULL ? next_of_trail(feed, ret_block) : next_of_node(feed, ret_block);
}
