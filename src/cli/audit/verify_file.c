/* Checks the audit trail and the nodes' usage logs against each other. */
#include "cli/audit/verify_file.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define LINK_HEX_LENGTH (2u * AUDIT_LINK_SIZE)
#define CHAIN_HEX_LENGTH (2u * AUDIT_CHAIN_SIZE)

void audit_chains_close(struct audit_chains *chains)
{
    free(chains->uses);
    free(chains->anchors);
    chains->uses = NULL;
    chains->anchors = NULL;
}

/* ---- anchors ---- */

static bool read_hex(const char *text, size_t length, uint8_t *out)
{
    size_t size = 0;

    return strlen(text) == length &&
           sodium_hex2bin(out, length / 2, text, length, NULL, &size, NULL) == 0 &&
           size == length / 2;
}

bool audit_anchor_read(const Quadhsm__AuditEvent *event, struct audit_anchor *ret_anchor)
{
    struct audit_anchor anchor = {.event = event->number};
    char chain[CHAIN_HEX_LENGTH + 1], link[LINK_HEX_LENGTH + 1];
    int end = 0;

    if (strcmp(event->operation, "uses_anchor") != 0 || event->client[0] != '\0' ||
        strlen(event->node) >= sizeof anchor.node ||
        sscanf(event->details,
               "chain=%32[0-9a-f] first=%20" SCNu64 " last=%20" SCNu64 " link=%64[0-9a-f]%n", chain,
               &anchor.first, &anchor.last, link, &end) != 4 ||
        event->details[end] != '\0' || anchor.last == 0 || anchor.first > anchor.last ||
        !read_hex(chain, CHAIN_HEX_LENGTH, anchor.chain) ||
        !read_hex(link, LINK_HEX_LENGTH, anchor.link)) {
        return false;
    }
    (void)snprintf(anchor.node, sizeof anchor.node, "%s", event->node);
    *ret_anchor = anchor;
    return true;
}

static QH_RESULT keep_anchor(struct audit_chains *chains, const struct audit_anchor *anchor)
{
    if (chains->anchor_count == chains->anchor_room) {
        size_t room = 2 * chains->anchor_room + 64;
        struct audit_anchor *more = reallocarray(chains->anchors, room, sizeof *more);

        if (more == NULL) {
            return QH_ENOMEM;
        }
        chains->anchors = more;
        chains->anchor_room = room;
    }
    chains->anchors[chains->anchor_count++] = *anchor;
    return QH_OK;
}

static int compare(const void *left, const void *right)
{
    const struct audit_anchor *a = left, *b = right;
    int chain = memcmp(a->chain, b->chain, sizeof a->chain);

    if (chain != 0) {
        return chain;
    }
    return a->event < b->event ? -1 : a->event > b->event;
}

/* Sort the anchors once. No anchor is added after the trail has been read. */
static void sort_anchors(struct audit_chains *chains)
{
    if (!chains->sorted && chains->anchor_count > 0) {
        qsort(chains->anchors, chains->anchor_count, sizeof *chains->anchors, compare);
    }
    chains->sorted = true;
}

static void give_anchors(const struct audit_chains *chains, struct audit_checker *uses)
{
    for (size_t i = 0; i < chains->anchor_count; i++) {
        if (memcmp(chains->anchors[i].chain, uses->chain, sizeof uses->chain) == 0) {
            uses->anchors = uses->anchor_count++ == 0 ? &chains->anchors[i] : uses->anchors;
        }
    }
}

/* ---- blocks ---- */

static QH_RESULT found(struct audit_chains *chains, const char *problem)
{
    (void)snprintf(chains->problem, sizeof chains->problem, "%s", problem);
    return QH_ECORRUPT;
}

static QH_RESULT report(struct audit_chains *chains, const struct audit_checker *checker,
                        enum qh_err err)
{
    return err == QH_ECORRUPT ? found(chains, checker->problem) : err;
}

struct trail_visit {
    struct audit_chains *chains;
    audit_visit visit;
    void *data;
    enum qh_err err;
};

static void see_event(void *data, const Quadhsm__AuditEvent *event)
{
    struct trail_visit *visit = data;
    struct audit_anchor anchor;

    if (audit_anchor_read(event, &anchor) && visit->err == QH_OK) {
        visit->err = keep_anchor(visit->chains, &anchor);
    }
    visit->visit(visit->data, event);
}

static QH_RESULT add_to_trail(struct audit_chains *chains, const Quadhsm__AuditBlock *block,
                              audit_visit visit, void *data)
{
    struct trail_visit both = {chains, visit, data, QH_OK};
    enum qh_err err;

    if (chains->use_count > 0) {
        return found(chains, "a part of the audit trail comes after the uses of keys");
    }
    chains->trail.public = chains->public;
    err = audit_checker_add(&chains->trail, block, see_event, &both);
    return err == QH_OK ? both.err : report(chains, &chains->trail, err);
}

static QH_RESULT begin_uses(struct audit_chains *chains, const Quadhsm__AuditBlock *block,
                            struct audit_checker **ret_uses)
{
    struct audit_checker *uses;

    if (block->chain.len != AUDIT_CHAIN_SIZE || block->node[0] == '\0' ||
        strlen(block->node) > NODE_NAME_LENGTH_MAX || block->cluster.len != 16 ||
        chains->use_count == AUDIT_CHAINS_MAX) {
        return found(chains, "a block of uses of keys has no node: it was changed");
    }
    if (chains->trail.first_event > 0 &&
        memcmp(block->cluster.data, chains->trail.cluster, 16) != 0) {
        return found(chains, "uses of keys belong to another cluster");
    }
    if (chains->uses == NULL) {
        chains->uses = calloc(AUDIT_CHAINS_MAX, sizeof *chains->uses);
        if (chains->uses == NULL) {
            return QH_ENOMEM;
        }
    }
    sort_anchors(chains);
    uses = &chains->uses[chains->use_count++];
    uses->public = chains->public;
    uses->part = chains->part;
    uses->tolerant = chains->tolerant;
    memcpy(uses->chain, block->chain.data, sizeof uses->chain);
    (void)snprintf(uses->node, sizeof uses->node, "%s", block->node);
    give_anchors(chains, uses);
    *ret_uses = uses;
    return QH_OK;
}

/* Pass @block to the checker of its node's chain. The chains arrive one after the other. */
static QH_RESULT add_to_uses(struct audit_chains *chains, const Quadhsm__AuditBlock *block,
                             audit_visit visit, void *data)
{
    struct audit_checker *uses = NULL;
    enum qh_err err = QH_OK;

    for (size_t i = 0; i < chains->use_count; i++) {
        if (block->chain.len == AUDIT_CHAIN_SIZE &&
            memcmp(chains->uses[i].chain, block->chain.data, AUDIT_CHAIN_SIZE) == 0 &&
            strcmp(chains->uses[i].node, block->node) == 0) {
            uses = &chains->uses[i];
        }
    }
    if (uses == NULL) {
        err = begin_uses(chains, block, &uses);
    }
    return err == QH_OK ? report(chains, uses, audit_checker_add(uses, block, visit, data)) : err;
}

QH_RESULT audit_chains_add(struct audit_chains *chains, const Quadhsm__AuditBlock *block,
                           audit_visit visit, void *data)
{
    return block->chain.len == 0 && block->node[0] == '\0'
               ? add_to_trail(chains, block, visit, data)
               : add_to_uses(chains, block, visit, data);
}

/* ---- the end ---- */

static bool has_chain(const struct audit_chains *chains, const struct audit_anchor *anchor)
{
    for (size_t i = 0; i < chains->use_count; i++) {
        if (memcmp(chains->uses[i].chain, anchor->chain, sizeof anchor->chain) == 0) {
            return true;
        }
    }
    return false;
}

const char *audit_chains_flaw(struct audit_chains *chains, size_t *index)
{
    while (*index < chains->use_count) {
        struct audit_checker *uses = &chains->uses[(*index)++];

        if (audit_checker_end(uses) != QH_OK) {
            return uses->problem;
        }
    }
    return NULL;
}

QH_RESULT audit_chains_end(struct audit_chains *chains, audit_excuse excuse, void *data)
{
    enum qh_err err = audit_checker_end(&chains->trail);

    if (err != QH_OK) {
        return report(chains, &chains->trail, err);
    }
    for (size_t i = 0; i < chains->use_count && !chains->tolerant; i++) {
        err = audit_checker_end(&chains->uses[i]);
        if (err != QH_OK) {
            return report(chains, &chains->uses[i], err);
        }
    }
    sort_anchors(chains);
    for (size_t i = 0; i < chains->anchor_count; i++) {
        const struct audit_anchor *anchor = &chains->anchors[i];

        if (!has_chain(chains, anchor) && !excuse(data, anchor->node)) {
            (void)snprintf(chains->problem, sizeof chains->problem,
                           "uses of keys of node %s: events %" PRIu64 " to %" PRIu64
                           " are missing: event %" PRIu64
                           " of the audit trail says that they were there; if that node was lost, "
                           "give --without %s",
                           anchor->node, anchor->first, anchor->last, anchor->event, anchor->node);
            return QH_ECORRUPT;
        }
    }
    return QH_OK;
}
