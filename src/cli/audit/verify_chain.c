/* Checks one chain of audit events. */
#include "cli/audit/verify_chain.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "base/number.h"
#include "base/text.h"
#include "hsm/audit_older_head.h"
#include "hsm/record.h"
#include "wire/frame.h"

/* The cluster can drop events after it has signed its last block, but fewer than a jump skips. */
#define REMOVED_AT_ONCE_MAX (2u * AUDIT_RETENTION_MAX)

__attribute__((format(printf, 2, 3))) static QH_RESULT found(struct audit_checker *checker,
                                                             const char *format, ...)
{
    size_t used = 0;

    if (checker->flawed) {
        return QH_ECORRUPT; /* only the first problem is reported */
    }
    if (checker->node[0] != '\0') {
        (void)snprintf(checker->problem, sizeof checker->problem,
                       "uses of keys of node %s: ", checker->node);
        used = strlen(checker->problem);
    }
    TEXT_FORMAT(checker->problem + used, sizeof checker->problem - used, format);
    return QH_ECORRUPT;
}

static QH_RESULT found_missing(struct audit_checker *checker, uint64_t next)
{
    uint64_t first = checker->events + 1;

    if (next <= first) {
        return found(checker, "event %" PRIu64 " was moved: it comes after event %" PRIu64, next,
                     checker->events);
    }
    return next == first + 1
               ? found(checker, "event %" PRIu64 " is missing", first)
               : found(checker, "events %" PRIu64 " to %" PRIu64 " are missing", first, next - 1);
}

static bool is_link(ProtobufCBinaryData bytes, const uint8_t link[AUDIT_LINK_SIZE])
{
    return bytes.len == AUDIT_LINK_SIZE && memcmp(bytes.data, link, AUDIT_LINK_SIZE) == 0;
}

/* A trail may begin later than the cluster: see check_beginning(). */
static void begin_with(struct audit_checker *checker, const Quadhsm__AuditBlock *block)
{
    checker->first_event = block->first_event;
    checker->events = block->first_event - 1;
    checker->blocks = block->number - (block->end || block->chain.len > 0 ? 0 : 1);
    if (block->before.len == AUDIT_LINK_SIZE) {
        memcpy(checker->link, block->before.data, AUDIT_LINK_SIZE);
    }
    if (block->cluster.len == sizeof checker->cluster) {
        memcpy(checker->cluster, block->cluster.data, sizeof checker->cluster);
    }
}

/* The numbers of the cluster's trail jump at a restore or a recovery (hsm/audit_jump.h). No event
 * can be missing there, because the block's signature covers its number and the link before it. */
static void follow_jump(struct audit_checker *checker, const Quadhsm__AuditBlock *block,
                        uint64_t number)
{
    if (block->chain.len == 0 && block->number == number && is_link(block->before, checker->link) &&
        block->first_event > checker->events) {
        checker->skipped += block->first_event - 1 - checker->events;
        checker->events = block->first_event - 1;
    }
}

/* Does the block follow what was checked? */
static QH_RESULT check_place(struct audit_checker *checker, const Quadhsm__AuditBlock *block)
{
    /* A node makes its blocks when they are read, and does not count them. */
    uint64_t number = checker->blocks + (block->end || block->chain.len > 0 ? 0 : 1);

    if (checker->ended) {
        return found(checker, "data was added after the end");
    }
    if (block->cluster.len != sizeof checker->cluster ||
        memcmp(block->cluster.data, checker->cluster, sizeof checker->cluster) != 0) {
        return found(checker, "what comes after event %" PRIu64 " is of another cluster",
                     checker->events);
    }
    follow_jump(checker, block, number);
    if (block->first_event != checker->events + 1) {
        return found_missing(checker, block->first_event);
    }
    if (block->number != number || !is_link(block->before, checker->link)) {
        return found(checker,
                     "event %" PRIu64 " does not follow the one before it: one was changed",
                     block->first_event);
    }
    if (block->links.len != block->n_events * AUDIT_LINK_SIZE) {
        return found(checker, "the block of event %" PRIu64 " was changed", block->first_event);
    }
    return QH_OK;
}

static void show(struct audit_checker *checker, Quadhsm__AuditEvent *event, audit_visit visit,
                 void *data)
{
    char *own = event->node;

    if (checker->node[0] != '\0') {
        event->node = (char *)(uintptr_t)checker->node; /* the visitor only reads */
    } else if (trail_event_read_reseal(event, &checker->reseal)) {
        checker->reseal_event = event->number;
        checker->reseal_unix_ms = event->unix_ms;
    }
    visit(data, event);
    event->node = own;
}

static QH_RESULT check_event(struct audit_checker *checker, ProtobufCBinaryData packed,
                             const uint8_t *link, audit_visit visit, void *data)
{
    MESSAGE_SCOPED ProtobufCMessage *message = NULL;
    uint64_t number = checker->events + 1;
    enum qh_err err = wire_unpack(&quadhsm__audit_event__descriptor, wire_span(packed), &message);

    if (err != QH_OK) {
        return found(checker, "event %" PRIu64 " was changed", number);
    }
    if (((const Quadhsm__AuditEvent *)message)->number != number) {
        err = found_missing(checker, ((const Quadhsm__AuditEvent *)message)->number);
    } else {
        audit_link(checker->link, wire_span(packed), checker->link);
        if (memcmp(checker->link, link, AUDIT_LINK_SIZE) != 0) {
            err = found(checker, "event %" PRIu64 " was changed", number);
        }
    }
    if (err == QH_OK) {
        checker->events++;
        checker->count++;
        show(checker, (Quadhsm__AuditEvent *)message, visit, data);
    }
    return err;
}

static QH_RESULT check_signature(struct audit_checker *checker, const Quadhsm__AuditBlock *block)
{
    struct audit_head head = {
        .block = block->number,
        .next_event = checker->events + 1,
        .oldest_event = block->oldest_event,
        .unix_ms = block->unix_ms,
        .end = block->end,
    };

    if (block->chain.len > 0) {
        audit_usage_name(checker->cluster, checker->node, checker->chain, head.cluster);
    } else if (block->with_older) {
        audit_older_name(checker->cluster, 0, 0, head.cluster);
    } else {
        memcpy(head.cluster, checker->cluster, sizeof head.cluster);
    }
    memcpy(head.link, checker->link, sizeof head.link);
    if (audit_check(checker->public, &head, wire_span(block->signature)) == QH_OK) {
        return QH_OK;
    }
    checker->badly_signed = true;
    return block->end ? found(checker, "the end is not signed by this key")
                      : found(checker,
                              "events %" PRIu64 " to %" PRIu64
                              " are not signed by this key, or were changed",
                              block->first_event, checker->events);
}

/* The signed end block names the oldest event that the cluster still had. Earlier events are gone
 * for good, and all later events must be present. */
static QH_RESULT check_beginning(struct audit_checker *checker, const Quadhsm__AuditBlock *block)
{
    if (!block->end || checker->part) {
        checker->oldest_event = block->oldest_event;
        return QH_OK;
    }
    if (checker->first_event <= block->oldest_event) {
        /* A released command gets an end that is signed for the events after the newest jump. */
        checker->left_out = checker->oldest_event > 0 && block->chain.len == 0 &&
                            !block->with_older &&
                            checker->oldest_event + REMOVED_AT_ONCE_MAX < checker->first_event;
        return !checker->left_out
                   ? QH_OK
                   : found(
                         checker,
                         "the events before a restore or recovery are missing, from event %" PRIu64
                         " on: an older command leaves them out; export the trail with this one",
                         checker->oldest_event);
    }
    return found(checker, "events %" PRIu64 " to %" PRIu64 " are missing", block->oldest_event,
                 checker->first_event - 1);
}

/* ---- older events of officers ---- */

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
static QH_RESULT check_older_content(struct audit_checker *checker,
                                     const Quadhsm__AuditBlock *block,
                                     uint8_t ret_link[AUDIT_LINK_SIZE])
{
    struct audit_head head = audit_older_head(block, block->before.data);

    for (size_t i = 0; i < block->n_events; i++) {
        audit_link(head.link, wire_span(block->events[i]), head.link);
        if (memcmp(head.link, block->links.data + i * AUDIT_LINK_SIZE, AUDIT_LINK_SIZE) != 0) {
            return found(checker, "event %" PRIu64 " was changed, moved or removed",
                         block->first_event + i);
        }
    }
    if (audit_check(checker->public, &head, wire_span(block->signature)) != QH_OK) {
        checker->badly_signed = true;
        return found(checker,
                     "the older events %s event %" PRIu64
                     " are not signed by this key, or were changed",
                     block->end ? "before" : "from", block->first_event);
    }
    memcpy(ret_link, head.link, sizeof head.link);
    return QH_OK;
}

/* Does the genuine @block follow what was checked? */
static QH_RESULT check_older_place(struct audit_checker *checker,
                                   const struct audit_older_chain *chain,
                                   const Quadhsm__AuditBlock *block)
{
    const struct audit_older *older = &checker->older;
    uint64_t next = chain->first_position + chain->count;
    uint64_t last = number_max(older->so.last_event, older->po.last_event);

    if (!is_cluster(older, block)) {
        return found(checker, "what comes after event %" PRIu64 " is of another cluster", last);
    }
    if (chain->ended || (!block->end && older->trail_event > 0)) {
        return found(checker, "data was added after the end of the older events");
    }
    if (block->first_event <= last) {
        return found(checker, "event %" PRIu64 " was moved: it comes after event %" PRIu64,
                     block->first_event, last);
    }
    if (block->position > next) {
        return found(
            checker,
            "events of %s are missing between event %" PRIu64 " and event %" PRIu64 ": %" PRIu64,
            whose(older, chain), chain->last_event, block->first_event, block->position - next);
    }
    if (block->position < next || memcmp(block->before.data, chain->link, AUDIT_LINK_SIZE) != 0) {
        return found(checker,
                     "event %" PRIu64 " does not follow the one before it: one was changed",
                     block->first_event);
    }
    return QH_OK;
}

static QH_RESULT end_older_chain(struct audit_checker *checker, struct audit_older_chain *chain,
                                 const Quadhsm__AuditBlock *end)
{
    struct audit_older *older = &checker->older;

    if (chain->first_position > end->oldest_position) {
        return found(checker, "the oldest events of %s are missing: %" PRIu64, whose(older, chain),
                     chain->first_position - end->oldest_position);
    }
    if (older->trail_event > 0 && older->trail_event != end->first_event) {
        return found(checker, "the older events of %s are of another export", whose(older, chain));
    }
    older->trail_event = end->first_event;
    chain->since_event = end->oldest_event;
    chain->ended = true;
    return QH_OK;
}

static QH_RESULT show_older(struct audit_checker *checker, struct audit_older_chain *chain,
                            const Quadhsm__AuditBlock *block, audit_visit visit, void *data)
{
    for (size_t i = 0; i < block->n_events; i++) {
        MESSAGE_SCOPED ProtobufCMessage *event = NULL;

        chain->count++;
        chain->last_event = block->first_event + i;
        if (wire_unpack(&quadhsm__audit_event__descriptor, wire_span(block->events[i]), &event) !=
            QH_OK) {
            return found(checker, "event %" PRIu64 " cannot be read", chain->last_event);
        }
        show(checker, (Quadhsm__AuditEvent *)event, visit, data);
    }
    return QH_OK;
}

static QH_RESULT add_older(struct audit_checker *checker, const Quadhsm__AuditBlock *block,
                           audit_visit visit, void *data)
{
    struct audit_older *older = &checker->older;
    struct audit_older_chain *chain = block->older == HSM_ROLE_SO ? &older->so : &older->po;
    uint8_t link[AUDIT_LINK_SIZE];
    enum qh_err err;

    if ((block->older != HSM_ROLE_SO && block->older != HSM_ROLE_PO) ||
        block->cluster.len != sizeof older->cluster || block->before.len != AUDIT_LINK_SIZE ||
        block->links.len != block->n_events * AUDIT_LINK_SIZE) {
        return found(checker, "the block of event %" PRIu64 " was changed", block->first_event);
    }
    err = check_older_content(checker, block, link);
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
    err = check_older_place(checker, chain, block);
    if (err != QH_OK) {
        return err;
    }
    memcpy(chain->link, link, sizeof chain->link);
    return block->end ? end_older_chain(checker, chain, block)
                      : show_older(checker, chain, block, visit, data);
}

/* Check that the chains are complete, and that the cluster's trail continues them with @first. */
static QH_RESULT end_older(struct audit_checker *checker, const Quadhsm__AuditBlock *first)
{
    const struct audit_older *older = &checker->older;

    if (!older->so.ended || !older->po.ended) {
        return found(checker, "the older events of %s were cut off",
                     whose(older, older->so.ended ? &older->po : &older->so));
    }
    if (!is_cluster(older, first)) {
        return found(checker, "the older events are of another cluster");
    }
    if (first->first_event > older->trail_event) {
        return found(checker, "events %" PRIu64 " to %" PRIu64 " are missing", older->trail_event,
                     first->first_event - 1);
    }
    return first->first_event == older->trail_event
               ? QH_OK
               : found(checker, "the older events are of another export");
}

/* The chains of older events precede the cluster's trail, whose end says whether there are any. */
static QH_RESULT check_older(struct audit_checker *checker, const Quadhsm__AuditBlock *block,
                             audit_visit visit, void *data)
{
    const struct audit_older *older = &checker->older;

    if (block->older != 0 && (checker->first_event > 0 || checker->node[0] != '\0')) {
        return found(checker,
                     "the older event %" PRIu64 " was moved: it comes after event %" PRIu64,
                     block->first_event, checker->events);
    }
    if (block->with_older && !older->begun) {
        return found(checker, "the older events of officers are missing");
    }
    if (block->older != 0) {
        return add_older(checker, block, visit, data);
    }
    return older->begun && checker->first_event == 0 ? end_older(checker, block) : QH_OK;
}

/* ---- the checker ---- */

QH_RESULT audit_checker_add(struct audit_checker *checker, const Quadhsm__AuditBlock *block,
                            audit_visit visit, void *data)
{
    enum qh_err err = check_older(checker, block, visit, data);

    if (err != QH_OK || block->older != 0) {
        return err;
    }
    if (checker->first_event == 0 && block->first_event > 0) {
        begin_with(checker, block);
    }
    err = check_place(checker, block);
    if (err != QH_OK && checker->tolerant && !checker->ended) {
        checker->flawed = true;
        begin_with(checker, block);
        err = QH_OK;
    }
    for (size_t i = 0; err == QH_OK && i < block->n_events; i++) {
        err = check_event(checker, block->events[i], block->links.data + i * AUDIT_LINK_SIZE, visit,
                          data);
    }
    if (err == QH_OK) {
        err = check_signature(checker, block);
    }
    /* After a gap, the checker no longer knows where the chain began. */
    if (err == QH_OK && !checker->flawed) {
        err = check_beginning(checker, block);
        checker->flawed = err != QH_OK && checker->tolerant;
        err = checker->flawed ? QH_OK : err;
    }
    if (err != QH_OK) {
        return err;
    }
    if (block->end) {
        checker->ended = true;
        checker->end_unix_ms = block->unix_ms;
    } else if (block->chain.len == 0) {
        checker->blocks++;
    }
    return QH_OK;
}

QH_RESULT audit_checker_anchor(struct audit_checker *checker, const struct audit_anchor *anchor,
                               const uint8_t *link)
{
    enum qh_err err;

    if (link == NULL) {
        err = found(checker,
                    "events %" PRIu64 " to %" PRIu64 " were cut off: event %" PRIu64
                    " of the audit trail says that they were there",
                    checker->events + 1, anchor->last, anchor->event);
    } else if (memcmp(anchor->link, link, sizeof anchor->link) != 0) {
        err = found(checker,
                    "one of the events %" PRIu64 " to %" PRIu64 " was changed: event %" PRIu64
                    " of the audit trail says so",
                    checker->anchored > 0 ? checker->anchored + 1 : anchor->first, anchor->last,
                    anchor->event);
    } else {
        checker->anchored = anchor->last;
        return QH_OK;
    }
    checker->flawed = checker->tolerant;
    return checker->tolerant ? QH_OK : err;
}

QH_RESULT audit_checker_end(struct audit_checker *checker)
{
    if (checker->flawed) {
        return QH_ECORRUPT;
    }
    return checker->ended
               ? QH_OK
               : found(checker, "what came after event %" PRIu64 " was cut off", checker->events);
}

/* ---- anchors ---- */

#define LINK_HEX_LENGTH (2u * AUDIT_LINK_SIZE)
#define CHAIN_HEX_LENGTH (2u * AUDIT_CHAIN_SIZE)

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

const uint8_t *audit_anchor_link(const struct audit_anchor *anchor,
                                 const Quadhsm__AuditBlock *block)
{
    uint64_t index = anchor->last - block->first_event;

    if (anchor->last == block->first_event - 1) {
        return block->before.len == AUDIT_LINK_SIZE ? block->before.data : NULL;
    }
    return anchor->last >= block->first_event && index < block->links.len / AUDIT_LINK_SIZE
               ? block->links.data + index * AUDIT_LINK_SIZE
               : NULL;
}
