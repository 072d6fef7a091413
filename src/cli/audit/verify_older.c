/* Checks the older events of officers. */
#include "cli/audit/verify_older.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/text.h"
#include "hsm/record.h"
#include "wire/frame.h"

__attribute__((format(printf, 2, 3))) static QH_RESULT found(struct audit_older *older,
                                                             const char *format, ...)
{
    TEXT_FORMAT(older->problem, sizeof older->problem, format);
    return QH_ECORRUPT;
}

static const char *whose(const struct audit_older *older, const struct audit_older_chain *chain)
{
    return chain == &older->so ? "security officers" : "partitions' officers";
}

static bool is_cluster(const struct audit_older *older, const Quadhsm__AuditBlock *block)
{
    return block->cluster.len == sizeof older->cluster &&
           memcmp(block->cluster.data, older->cluster, sizeof older->cluster) == 0;
}

/* Compute the link of the block's last event, and check the signature over it. */
static QH_RESULT check_content(struct audit_older *older, const uint8_t public[AUDIT_PUBLIC_SIZE],
                               const Quadhsm__AuditBlock *block, uint8_t ret_link[AUDIT_LINK_SIZE])
{
    struct audit_head head = {
        .block = block->first_event,
        .next_event = block->position + block->n_events,
        .oldest_event = block->oldest_event,
        .unix_ms = block->unix_ms,
        .end = block->end,
    };

    memcpy(head.link, block->before.data, sizeof head.link);
    for (size_t i = 0; i < block->n_events; i++) {
        audit_link(head.link, wire_span(block->events[i]), head.link);
        if (memcmp(head.link, block->links.data + i * AUDIT_LINK_SIZE, AUDIT_LINK_SIZE) != 0) {
            return found(older, "event %" PRIu64 " was changed, moved or removed",
                         block->first_event + i);
        }
    }
    audit_older_name(block->cluster.data, block->older, block->oldest_position, head.cluster);
    if (audit_check(public, &head, wire_span(block->signature)) != QH_OK) {
        older->badly_signed = true;
        return found(older,
                     "the older events %s event %" PRIu64
                     " are not signed by this key, or were changed",
                     block->end ? "before" : "from", block->first_event);
    }
    memcpy(ret_link, head.link, sizeof head.link);
    return QH_OK;
}

/* Does the genuine @block follow what was checked? */
static QH_RESULT check_place(struct audit_older *older, const struct audit_older_chain *chain,
                             const Quadhsm__AuditBlock *block)
{
    uint64_t next = chain->first_position + chain->count;
    uint64_t last =
        older->so.last_event > older->po.last_event ? older->so.last_event : older->po.last_event;

    if (!is_cluster(older, block)) {
        return found(older, "what comes after event %" PRIu64 " is of another cluster", last);
    }
    if (chain->ended || (!block->end && older->trail_event > 0)) {
        return found(older, "data was added after the end of the older events");
    }
    if (block->first_event <= last) {
        return found(older, "event %" PRIu64 " was moved: it comes after event %" PRIu64,
                     block->first_event, last);
    }
    if (block->position > next) {
        return found(
            older,
            "events of %s are missing between event %" PRIu64 " and event %" PRIu64 ": %" PRIu64,
            whose(older, chain), chain->last_event, block->first_event, block->position - next);
    }
    if (block->position < next || memcmp(block->before.data, chain->link, AUDIT_LINK_SIZE) != 0) {
        return found(older, "event %" PRIu64 " does not follow the one before it: one was changed",
                     block->first_event);
    }
    return QH_OK;
}

static QH_RESULT end_chain(struct audit_older *older, struct audit_older_chain *chain,
                           const Quadhsm__AuditBlock *end)
{
    if (chain->first_position > end->oldest_position) {
        return found(older, "the oldest events of %s are missing: %" PRIu64, whose(older, chain),
                     chain->first_position - end->oldest_position);
    }
    if (older->trail_event > 0 && older->trail_event != end->first_event) {
        return found(older, "the older events of %s are of another export", whose(older, chain));
    }
    older->trail_event = end->first_event;
    chain->since_event = end->oldest_event;
    chain->ended = true;
    return QH_OK;
}

static QH_RESULT show(struct audit_older *older, struct audit_older_chain *chain,
                      const Quadhsm__AuditBlock *block,
                      void (*visit)(void *data, const Quadhsm__AuditEvent *event), void *data)
{
    for (size_t i = 0; i < block->n_events; i++) {
        MESSAGE_SCOPED ProtobufCMessage *event = NULL;

        chain->count++;
        chain->last_event = block->first_event + i;
        if (wire_unpack(&quadhsm__audit_event__descriptor, wire_span(block->events[i]), &event) !=
            QH_OK) {
            return found(older, "event %" PRIu64 " cannot be read", chain->last_event);
        }
        visit(data, (const Quadhsm__AuditEvent *)event);
    }
    return QH_OK;
}

QH_RESULT audit_older_add(struct audit_older *older, const uint8_t public[AUDIT_PUBLIC_SIZE],
                          const Quadhsm__AuditBlock *block,
                          void (*visit)(void *data, const Quadhsm__AuditEvent *event), void *data)
{
    struct audit_older_chain *chain = block->older == HSM_ROLE_SO ? &older->so : &older->po;
    uint8_t link[AUDIT_LINK_SIZE];
    enum qh_err err;

    if ((block->older != HSM_ROLE_SO && block->older != HSM_ROLE_PO) ||
        block->cluster.len != sizeof older->cluster || block->before.len != AUDIT_LINK_SIZE ||
        block->links.len != block->n_events * AUDIT_LINK_SIZE) {
        return found(older, "the block of event %" PRIu64 " was changed", block->first_event);
    }
    err = check_content(older, public, block, link);
    if (err != QH_OK) {
        return err;
    }
    if (!older->begun) {
        older->begun = true;
        memcpy(older->cluster, block->cluster.data, sizeof older->cluster);
    }
    if (chain->first_position == 0) {
        chain->first_position = block->position;
        memcpy(chain->link, block->before.data, sizeof chain->link);
    }
    err = check_place(older, chain, block);
    if (err != QH_OK) {
        return err;
    }
    memcpy(chain->link, link, sizeof chain->link);
    return block->end ? end_chain(older, chain, block) : show(older, chain, block, visit, data);
}

QH_RESULT audit_older_end(struct audit_older *older, const Quadhsm__AuditBlock *first)
{
    if (!older->so.ended || !older->po.ended) {
        return found(older, "the older events of %s were cut off",
                     whose(older, older->so.ended ? &older->po : &older->so));
    }
    if (!is_cluster(older, first)) {
        return found(older, "the older events are of another cluster");
    }
    if (first->first_event > older->trail_event) {
        return found(older, "events %" PRIu64 " to %" PRIu64 " are missing", older->trail_event,
                     first->first_event - 1);
    }
    return first->first_event == older->trail_event
               ? QH_OK
               : found(older, "the older events are of another export");
}
