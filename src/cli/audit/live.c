/* Merges the chains of a running cluster, and checks them against each other on the way. */
#include "cli/audit/live.h"

#include <string.h>

#include "cli/audit/verify_chain.h"
#include "cli/audit/verify_file.h"

static void learn_event(void *keys, const Quadhsm__AuditEvent *event)
{
    audit_keys_learn(keys, event);
}

/* A damaged block ends this early, and the second reading reports it. */
static int learn_keys(struct audit_live *live)
{
    struct audit_checker checker = {.public = live->source.public};
    struct audit_keys *keys = &live->filter->keys;
    const Quadhsm__AuditBlock *block;
    SCOPED(audit_feed_close) struct audit_feed feed = audit_feed_of(live->source.cli, NULL, 0, 0);
    int status;

    do {
        status = audit_feed_next(&feed, &block);
    } while (status == EXIT_DONE && block != NULL &&
             audit_checker_add(&checker, block, learn_event, keys) == QH_OK);
    return status == EXIT_DONE && keys->err != QH_OK
               ? output_fail(&live->source.cli->output, keys->err, NULL, "looking for the key")
               : status;
}

/* No event has the further KMIP Names of a key. An older node cannot tell them. */
static int resolve_key(struct cli *cli, struct audit_keys *keys)
{
    ANSWER_SCOPED Quadhsm__Response *answer = NULL;
    Quadhsm__Resolve ask = {.key = wire_lend(keys->ref.text),
                            .as = QUADHSM__RESOLVE_AS__RESOLVE_AS_KMIP_NAME};
    enum qh_err err = cli_try(cli, CLI_OP(audit_resolve, &ask), CLI_RESULT(OBJECTS), &answer);

    if (err == QH_OK) {
        audit_keys_add(keys, answer->objects);
        err = keys->err;
    }
    return err == QH_OK || err == QH_EUNSUPPORTED ? EXIT_DONE
                                                  : cli_fail(cli, (int)err, "looking for the key");
}

int audit_live_open(struct audit_live *live, struct cli *cli, struct audit_filter *filter)
{
    int status;

    memset(live, 0, sizeof *live);
    live->filter = filter;
    status = audit_source_open(
        cli, audit_filter_wants_usage(filter) ? AUDIT_NEED_USES : AUDIT_NEED_TRAIL, &live->source);
    if (status == EXIT_DONE && filter->key != NULL) {
        status = learn_keys(live);
    }
    if (status == EXIT_DONE && filter->key != NULL) {
        status = resolve_key(cli, &filter->keys);
    }
    /* A label leads to an id, that id to a name, and the name to further ids. */
    for (size_t names = SIZE_MAX; status == EXIT_DONE && names != filter->keys.name_count &&
                                  audit_keys_found_name(&filter->keys);) {
        names = filter->keys.name_count;
        status = learn_keys(live);
    }
    if (status != EXIT_DONE) {
        return status;
    }
    live->count = 1 + live->source.node_count;
    for (size_t i = 0; i < live->count; i++) {
        struct audit_live_chain *chain = &live->chains[i];
        const char *node = i > 0 ? live->source.nodes[i - 1] : NULL;

        live->lanes[i] = (struct audit_lane){.spool = &chain->spool, .open = true};
        chain->checker.public = live->source.public;
        chain->feed = audit_feed_of(cli, node, filter->since_unix_ms, 0);
        if (node != NULL) {
            memcpy(chain->checker.node, node, sizeof chain->checker.node);
            chain->checker.part = filter->since_unix_ms > 0;
            chain->checker.tolerant = true;
        }
    }
    return EXIT_DONE;
}

void audit_live_close(struct audit_live *live)
{
    for (size_t i = 0; i < live->count; i++) {
        audit_merge_drop(&live->lanes[i]);
        spool_close(&live->chains[i].spool);
        audit_feed_close(&live->chains[i].feed);
    }
    audit_keys_close(&live->filter->keys);
}

/* ---- blocks ---- */

struct filling {
    struct audit_live *live;
    size_t index;
    enum qh_err err;
};

static void queue_event(void *data, const Quadhsm__AuditEvent *event)
{
    struct filling *filling = data;
    struct audit_live *live = filling->live;
    struct audit_anchor anchor;

    live->read_count++;
    live->lanes[filling->index].read_unix_ms = event->unix_ms;
    if (filling->err == QH_OK && (audit_filter_has(live->filter, event) ||
                                  (filling->index == 0 && audit_anchor_read(event, &anchor)))) {
        filling->err = audit_merge_put(&live->chains[filling->index].spool, event);
    }
}

/* Check the next block of a chain, and put its events into the empty lane. */
static int fill(struct audit_live *live, size_t index)
{
    struct audit_live_chain *chain = &live->chains[index];
    struct filling filling = {live, index, QH_OK};
    int status = audit_feed_next(&chain->feed, &chain->block);
    enum qh_err err;

    live->lanes[index].open = !chain->feed.ended;
    if (status != EXIT_DONE || chain->block == NULL) {
        return status;
    }
    spool_close(&chain->spool);
    memcpy(chain->checker.chain, chain->feed.chain, sizeof chain->checker.chain);
    err = audit_checker_add(&chain->checker, chain->block, queue_event, &filling);
    if (err == QH_OK && index == 0 && chain->feed.ended) {
        err = audit_checker_end(&chain->checker);
    }
    if (err != QH_OK) {
        return audit_check_fail(&live->source.cli->output, err, chain->checker.problem);
    }
    live->lanes[index].at = 0;
    live->lanes[index].end = spool_size(&chain->spool);
    return filling.err == QH_OK ? EXIT_DONE : spool_fail(&live->source.cli->output, filling.err);
}

/* ---- anchors ---- */

static int compare(struct audit_live *live, struct audit_live_chain *chain,
                   const struct audit_anchor *anchor, const uint8_t *link)
{
    enum qh_err err = audit_checker_anchor(&chain->checker, anchor, link);

    return err == QH_OK ? EXIT_DONE
                        : audit_check_fail(&live->source.cli->output, err, chain->checker.problem);
}

/* Ask the node for the link. If it has dropped that use, there is nothing to compare. */
static int compare_far(struct audit_live *live, struct audit_live_chain *chain,
                       const struct audit_anchor *anchor)
{
    ANSWER_SCOPED Quadhsm__Response *answer = NULL;
    int status = audit_feed_peek(&chain->feed, anchor->last, &answer);
    const Quadhsm__AuditBlock *block;
    const uint8_t *link;

    if (status != EXIT_DONE || answer->uses->n_blocks == 0) {
        return status;
    }
    block = answer->uses->blocks[0];
    if (block->chain.len != sizeof anchor->chain ||
        memcmp(block->chain.data, anchor->chain, sizeof anchor->chain) != 0) {
        return EXIT_DONE;
    }
    link = audit_anchor_link(anchor, block);
    if (link == NULL && block->first_event > anchor->last) {
        return EXIT_DONE;
    }
    return compare(live, chain, anchor, link);
}

/* An anchor has its turn at the time of the node's clock at which it was made, so the node's
 * current block usually has its link. That may be different if the clocks differ. */
static int check_anchor(struct audit_live *live, struct audit_live_chain *chain,
                        const struct audit_anchor *anchor)
{
    const struct audit_checker *checker = &chain->checker;
    const uint8_t *link;

    if (chain->block == NULL || checker->flawed || anchor->last < checker->first_event ||
        memcmp(checker->chain, anchor->chain, sizeof anchor->chain) != 0) {
        return EXIT_DONE;
    }
    link = audit_anchor_link(anchor, chain->block);
    if (link != NULL) {
        return compare(live, chain, anchor, link);
    }
    if (checker->ended && anchor->last > checker->events) {
        /* An anchor that is newer than the command may also be newer than the node's end. */
        return anchor->event <= live->source.events ? compare(live, chain, anchor, NULL)
                                                    : EXIT_DONE;
    }
    return compare_far(live, chain, anchor);
}

static int check_if_anchor(struct audit_live *live, const Quadhsm__AuditEvent *event)
{
    struct audit_anchor anchor;
    int status = EXIT_DONE;

    if (audit_anchor_read(event, &anchor)) {
        for (size_t i = 1; i < live->count && status == EXIT_DONE; i++) {
            status = check_anchor(live, &live->chains[i], &anchor);
        }
    }
    return status;
}

/* ---- events ---- */

int audit_live_next(struct audit_live *live, const Quadhsm__AuditEvent **ret_event)
{
    const Quadhsm__AuditEvent *event;
    size_t index;
    enum qh_err err;
    int status;

    *ret_event = NULL;
    if (live->given != NULL) {
        audit_merge_drop(live->given);
        live->given = NULL;
    }
    err = audit_merge_next(live->lanes, live->count, &index);
    if (err != QH_OK) {
        return spool_fail(&live->source.cli->output, err);
    }
    if (index == live->count) {
        live->ended = true;
        return EXIT_DONE;
    }
    event = live->lanes[index].head;
    if (event == NULL) {
        return fill(live, index);
    }
    live->given = &live->lanes[index];
    status = index == 0 ? check_if_anchor(live, event) : EXIT_DONE;
    if (status == EXIT_DONE && audit_filter_has(live->filter, event)) {
        *ret_event = event;
    }
    return status;
}

bool audit_live_tell_flaws(struct audit_live *live)
{
    bool any = false;

    for (size_t i = 1; i < live->count; i++) {
        struct audit_checker *uses = &live->chains[i].checker;

        if (uses->first_event > 0 && audit_checker_end(uses) != QH_OK) {
            (void)fprintf(live->source.cli->output.err, "quadhsm: %s\n", uses->problem);
            any = true;
        }
    }
    return any;
}
