/* Checks the audit trail and the nodes' usage logs against each other. */
#include "cli/audit/verify_file.h"

#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/explain.h"
#include "base/text.h"
#include "cli/audit/verify_chain.h"
#include "crypto/audit/export.h"
#include "wire/frame.h"

void audit_chains_close(struct audit_chains *chains)
{
    free(chains->uses);
    chains->uses = NULL;
    audit_nodes_close(&chains->nodes);
    spool_close(&chains->anchors);
}

__attribute__((format(printf, 2, 3))) static QH_RESULT found(struct audit_chains *chains,
                                                             const char *format, ...)
{
    TEXT_FORMAT(chains->problem, sizeof chains->problem, format);
    return QH_ECORRUPT;
}

static QH_RESULT report(struct audit_chains *chains, const struct audit_checker *checker,
                        enum qh_err err)
{
    if (err == QH_ECORRUPT) {
        err = found(chains, "%s", checker->problem);
    }
    return checker->left_out ? QH_ENOTFOUND : err;
}

int audit_check_fail(const struct output *output, enum qh_err err, const char *problem)
{
    char detail[AUDIT_PROBLEM_ROOM + 32];

    (void)snprintf(detail, sizeof detail, "%s%s", err == QH_ECORRUPT ? "it is damaged: " : "",
                   problem);
    return output_fail(output, err, detail, "checking the audit trail");
}

int audit_chains_fail(const struct audit_chains *chains, const struct output *output,
                      enum qh_err err)
{
    if (err == QH_ELIMIT) {
        return output_fail(output, err,
                           explain_text("an export names at most %u nodes", AUDIT_NODES_MAX),
                           "checking the audit trail");
    }
    return err == QH_ECORRUPT || err == QH_ESIGNATURE || err == QH_ENOTFOUND
               ? audit_check_fail(output, err, chains->problem)
               : spool_fail(output, err);
}

/* ---- the cluster's trail ---- */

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

    if (visit->err == QH_OK) {
        visit->err = audit_nodes_see(&visit->chains->nodes, event);
    }
    if (visit->err == QH_OK && audit_anchor_read(event, &anchor)) {
        visit->err = spool_write(&visit->chains->anchors,
                                 (struct bytes){(const uint8_t *)&anchor, sizeof anchor});
    }
    visit->visit(visit->data, event);
}

static QH_RESULT read_members(struct audit_chains *chains, const Quadhsm__AuditBlock *end)
{
    struct audit_members members = {wire_span(end->signature), end->members, end->n_members};

    if (end->n_members == 0 && end->members_signature.len == 0) {
        return QH_OK;
    }
    if (audit_export_check(chains->public, &members, wire_span(end->members_signature)) != QH_OK) {
        return found(chains, "the list of the cluster's nodes was changed");
    }
    chains->mark = audit_export_mark(members.end_signature);
    chains->nodes.has_members = true;
    for (size_t i = 0; i < end->n_members; i++) {
        struct audit_node *node;
        enum qh_err err = audit_nodes_get(&chains->nodes, end->members[i], &node);

        if (err != QH_OK) {
            return err;
        }
        node->member = true;
    }
    return QH_OK;
}

/* The first block of @trail has a wrong signature, so anybody may have written its events. */
static const char *advise_on_key(const struct audit_checker *trail)
{
    if (trail->reseal_event > 0 &&
        memcmp(trail->reseal.old_key, trail->public, AUDIT_PUBLIC_SIZE) == 0) {
        return "the file claims that a reseal has replaced this key, but cannot prove it: get the "
               "new key (audit.pub) from the cluster's owner";
    }
    return "check that --public-key is the key of this file's cluster; each reseal changes it, and "
           "the event " TRAIL_EVENT_RESEAL " names the one before";
}

static QH_RESULT add_to_trail(struct audit_chains *chains, const Quadhsm__AuditBlock *block,
                              audit_visit visit, void *data)
{
    struct trail_visit both = {chains, visit, data, QH_OK};
    bool first = chains->trail.public == NULL;
    enum qh_err err;

    if (chains->use_count > 0) {
        return found(chains, "a part of the audit trail comes after the uses of keys");
    }
    chains->trail.public = chains->public;
    err = audit_checker_add(&chains->trail, block, see_event, &both);
    if (err != QH_OK && first && chains->trail.badly_signed) {
        (void)!found(chains, "%s\n%s", chains->trail.problem, advise_on_key(&chains->trail));
        return QH_ESIGNATURE;
    }
    if (err != QH_OK || both.err != QH_OK) {
        return err != QH_OK ? report(chains, &chains->trail, err) : both.err;
    }
    return chains->trail.ended ? read_members(chains, block) : QH_OK;
}

/* ---- the uses of keys ---- */

static struct audit_checker *current(const struct audit_chains *chains)
{
    return chains->use_count > 0 ? &chains->uses[chains->use_count - 1] : NULL;
}

static QH_RESULT read_anchor(struct audit_chains *chains)
{
    uint64_t offset = chains->anchor_offset;

    chains->anchor_offset += sizeof chains->anchor;
    return spool_read(&chains->anchors, offset, &chains->anchor, sizeof chains->anchor);
}

static bool has_anchors(const struct audit_chains *chains)
{
    return chains->anchor_offset < spool_size(&chains->anchors);
}

static QH_RESULT next_anchor(struct audit_chains *chains)
{
    while (has_anchors(chains)) {
        enum qh_err err = read_anchor(chains);

        if (err != QH_OK ||
            memcmp(chains->anchor.chain, current(chains)->chain, AUDIT_CHAIN_SIZE) == 0) {
            return err;
        }
    }
    chains->anchor.event = 0;
    return QH_OK;
}

/* Anchors of uses that the node has dropped have no link to be compared with. */
static QH_RESULT check_anchors(struct audit_chains *chains, const Quadhsm__AuditBlock *block)
{
    struct audit_checker *uses = current(chains);
    enum qh_err err = QH_OK;

    while (err == QH_OK && chains->anchor.event > 0 && chains->anchor.last <= uses->events) {
        const uint8_t *link = audit_anchor_link(&chains->anchor, block);

        if (link != NULL) {
            err = report(chains, uses, audit_checker_anchor(uses, &chains->anchor, link));
        }
        if (err == QH_OK) {
            err = next_anchor(chains);
        }
    }
    return err;
}

/* End the chain that was read last, which is the trail or a node's uses. */
static QH_RESULT end_chain(struct audit_chains *chains)
{
    struct audit_checker *uses = current(chains);
    enum qh_err err = QH_OK;

    if (uses == NULL) {
        return report(chains, &chains->trail, audit_checker_end(&chains->trail));
    }
    if (chains->anchor.event > 0) {
        err = audit_checker_anchor(uses, &chains->anchor, NULL);
    }
    if (err == QH_OK) {
        err = audit_checker_end(uses);
    }
    return chains->tolerant ? QH_OK : report(chains, uses, err);
}

static QH_RESULT check_newcomer(struct audit_chains *chains, const Quadhsm__AuditBlock *block)
{
    if (block->chain.len != AUDIT_CHAIN_SIZE || block->node[0] == '\0' ||
        strlen(block->node) > NODE_NAME_LENGTH_MAX || block->cluster.len != 16 ||
        chains->use_count == AUDIT_CHAINS_MAX) {
        return found(chains, "a block of uses of keys has no node: it was changed");
    }
    if (memcmp(block->cluster.data, chains->trail.cluster, 16) != 0) {
        return found(chains, "uses of keys belong to another cluster");
    }
    for (size_t i = 0; i < chains->use_count; i++) {
        if (strcmp(chains->uses[i].node, block->node) == 0) {
            return found(chains,
                         "uses of keys of node %s: the file has them twice, so it was put "
                         "together from several exports",
                         block->node);
        }
    }
    if (block->number != chains->mark) {
        return found(chains,
                     "uses of keys of node %s: they come from another export than the audit "
                     "trail, or were changed",
                     block->node);
    }
    return QH_OK;
}

static QH_RESULT begin_uses(struct audit_chains *chains, const Quadhsm__AuditBlock *block)
{
    struct audit_checker *uses;
    enum qh_err err = end_chain(chains);

    if (err == QH_OK) {
        err = check_newcomer(chains, block);
    }
    if (err != QH_OK) {
        return err;
    }
    if (!ARRAY_GROW(chains->uses, chains->use_count)) {
        return QH_ENOMEM;
    }
    uses = &chains->uses[chains->use_count++];
    *uses = (struct audit_checker){.public = chains->public, .tolerant = chains->tolerant};
    uses->trimmed = sodium_is_zero(block->before.data, block->before.len) == 0;
    memcpy(uses->chain, block->chain.data, sizeof uses->chain);
    (void)snprintf(uses->node, sizeof uses->node, "%s", block->node);
    chains->anchor_offset = 0;
    return next_anchor(chains);
}

static QH_RESULT add_to_uses(struct audit_chains *chains, const Quadhsm__AuditBlock *block,
                             audit_visit visit, void *data)
{
    struct audit_checker *uses = current(chains);
    enum qh_err err = QH_OK;

    if (uses == NULL || uses->ended || strcmp(uses->node, block->node) != 0 ||
        block->chain.len != AUDIT_CHAIN_SIZE ||
        memcmp(uses->chain, block->chain.data, AUDIT_CHAIN_SIZE) != 0) {
        err = begin_uses(chains, block);
    }
    if (err == QH_OK) {
        uses = current(chains);
        err = report(chains, uses, audit_checker_add(uses, block, visit, data));
    }
    return err == QH_OK ? check_anchors(chains, block) : err;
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

QH_RESULT audit_chains_end(struct audit_chains *chains)
{
    enum qh_err err = end_chain(chains);

    for (chains->anchor_offset = 0; err == QH_OK && has_anchors(chains);) {
        err = read_anchor(chains);
        if (err == QH_OK && !has_chain(chains, &chains->anchor)) {
            err = audit_nodes_lose(&chains->nodes, &chains->anchor);
        }
    }
    for (size_t i = 0; err == QH_OK && i < chains->use_count; i++) {
        struct audit_node *node;

        err = audit_nodes_get(&chains->nodes, chains->uses[i].node, &node);
        if (err == QH_OK) {
            node->uses = &chains->uses[i];
        }
    }
    return err;
}

uint64_t audit_chains_uses(const struct audit_chains *chains)
{
    uint64_t count = 0;

    for (size_t i = 0; i < chains->use_count; i++) {
        count += chains->uses[i].count;
    }
    return count;
}
