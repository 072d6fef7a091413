/* Reads pages of the usage log. */

#include <string.h>

#include "node/request/node.h"
#include "node/usage/usage.h"
#include "wire/frame.h"

#define PAGE_BLOCKS_MAX 256u

struct page {
    const struct node *node;
    Quadhsm__UsesPage *message;
    Quadhsm__AuditBlock *block; /* the last block, if it is not signed yet */
    const struct usage_range *range;
    struct usage_place place;
    struct usage_head head;
    uint8_t cluster[16];
    uint64_t mark;                 /* of the export that the page is for */
    uint8_t link[AUDIT_LINK_SIZE]; /* the link of the last event that was added */
    uint64_t last;                 /* the number of that event */
    size_t size;
    enum qh_err err;
};

static QH_RESULT sign(const struct page *page, Quadhsm__AuditBlock *block,
                      const uint8_t link[AUDIT_LINK_SIZE])
{
    struct audit_head head = {.block = block->number,
                              .next_event = block->first_event + block->n_events,
                              .oldest_event = block->oldest_event,
                              .unix_ms = block->unix_ms,
                              .end = block->end};
    uint8_t signature[AUDIT_SIGNATURE_SIZE];
    VIEW_SCOPED;
    const struct keyring *keyring = view_keyring(page->node->view);
    enum qh_err err = QH_ELOCKED;

    audit_usage_name(block->cluster.data, block->node, block->chain.data, head.cluster);
    memcpy(head.link, link, sizeof head.link);
    if (keyring != NULL) {
        err = audit_sign(keyring_audit_key(keyring), &head, signature);
    }
    if (err == QH_OK) {
        block->signature = wire_bytes((struct bytes){signature, sizeof signature});
        err = block->signature.data != NULL ? QH_OK : QH_ENOMEM;
    }
    return err;
}

/* @before is the link of the event before @first. The page owns the block, even after a failure. */
static Quadhsm__AuditBlock *begin_block(struct page *page, uint64_t first,
                                        const uint8_t before[AUDIT_LINK_SIZE])
{
    Quadhsm__AuditBlock *block = wire_message_new(&quadhsm__audit_block__descriptor);

    if (block == NULL) {
        return NULL;
    }
    page->message->blocks[page->message->n_blocks++] = block;
    block->cluster = wire_bytes((struct bytes){page->place.cluster, 16});
    block->chain = wire_bytes((struct bytes){page->head.chain, sizeof page->head.chain});
    block->before = wire_bytes((struct bytes){before, AUDIT_LINK_SIZE});
    block->node = wire_string(page->node->config->node);
    block->number = page->mark;
    block->first_event = first;
    block->oldest_event = page->head.first;
    block->unix_ms = node_unix_ms(page->node);
    return block->cluster.data != NULL && block->chain.data != NULL && block->before.data != NULL &&
                   block->node != NULL
               ? block
               : NULL;
}

static QH_RESULT end_block(struct page *page)
{
    Quadhsm__AuditBlock *block = page->block;

    page->block = NULL;
    return block != NULL ? sign(page, block, block->links.data + block->links.len - AUDIT_LINK_SIZE)
                         : QH_OK;
}

/* Begin a new block if the current block is full, or if the event does not continue its chain. The
 * reader can then see the gap. */
static QH_RESULT make_room(struct page *page, uint64_t number,
                           const uint8_t before[AUDIT_LINK_SIZE])
{
    const Quadhsm__AuditBlock *block = page->block;
    enum qh_err err;

    if (block != NULL && block->n_events < USAGE_BLOCK_EVENTS_MAX && number == page->last + 1 &&
        memcmp(before, page->link, AUDIT_LINK_SIZE) == 0) {
        return QH_OK;
    }
    err = end_block(page);
    if (err != QH_OK) {
        return err;
    }
    page->block = begin_block(page, number, before);
    if (page->block == NULL) {
        return QH_ENOMEM;
    }
    page->block->events = wire_zalloc(USAGE_BLOCK_EVENTS_MAX * sizeof *page->block->events);
    page->block->links.data = wire_zalloc((size_t)USAGE_BLOCK_EVENTS_MAX * AUDIT_LINK_SIZE);
    return page->block->events != NULL && page->block->links.data != NULL ? QH_OK : QH_ENOMEM;
}

static QH_RESULT add_event(struct page *page, uint64_t number, struct bytes event,
                           const uint8_t before[AUDIT_LINK_SIZE],
                           const uint8_t link[AUDIT_LINK_SIZE])
{
    enum qh_err err = make_room(page, number, before);
    Quadhsm__AuditBlock *block = page->block;

    if (err != QH_OK) {
        return err;
    }
    block->events[block->n_events] = wire_bytes(event);
    if (block->events[block->n_events].data == NULL) {
        return QH_ENOMEM;
    }
    block->n_events++;
    memcpy(block->links.data + block->links.len, link, AUDIT_LINK_SIZE);
    block->links.len += AUDIT_LINK_SIZE;
    page->size += event.size + AUDIT_LINK_SIZE + 8;
    page->last = number;
    memcpy(page->link, link, AUDIT_LINK_SIZE);
    return QH_OK;
}

static bool visit(void *data, uint64_t first, struct usage_group *group)
{
    struct page *page = data;
    uint8_t before[AUDIT_LINK_SIZE], link[AUDIT_LINK_SIZE];
    struct bytes event;

    memcpy(link, group->before, sizeof link);
    for (uint64_t number = first; usage_group_next(group, &event); number++) {
        memcpy(before, link, sizeof before);
        audit_link(before, event, link);
        if (number <= page->range->after) {
            continue;
        }
        if (number > page->range->last) {
            return false;
        }
        if (page->size >= USAGE_PAGE_SIZE || page->message->n_blocks >= PAGE_BLOCKS_MAX - 1) {
            page->message->more = true;
            return false;
        }
        page->err = add_event(page, number, event, before, link);
        if (page->err != QH_OK) {
            return false;
        }
    }
    return true;
}

/* Add a signed statement that no event follows the last one. */
static QH_RESULT add_end(struct page *page)
{
    Quadhsm__AuditBlock *end = begin_block(page, page->head.last + 1, page->head.link);

    if (end == NULL) {
        return QH_ENOMEM;
    }
    end->end = true;
    return sign(page, end, page->head.link);
}

static QH_RESULT fill(struct page *page)
{
    enum qh_err err = usage_file_read(&page->place, page->range, visit, page);

    if (err == QH_OK) {
        err = page->err;
    }
    if (err == QH_OK) {
        err = end_block(page);
    }
    return err == QH_OK && !page->message->more ? add_end(page) : err;
}

/* Without this statement, nobody could tell a node that has no uses from one that was left out. */
static QH_RESULT add_empty_chain(struct page *page)
{
    page->place.cluster = page->cluster;
    page->head = (struct usage_head){.first = 1};
    return add_end(page);
}

static QH_RESULT add_key(struct page *page)
{
    const struct node *node = page->node;
    Quadhsm__UsesPage *message = page->message;
    uint8_t public[AUDIT_PUBLIC_SIZE];
    enum qh_err err = QH_ELOCKED;
    VIEW_SCOPED;

    if (view_keyring(node->view) != NULL) {
        err = audit_public(keyring_audit_key(view_keyring(node->view)), public);
        memcpy(page->cluster, keyring_cluster(view_keyring(node->view)), sizeof page->cluster);
    }
    if (err == QH_OK) {
        message->public_key = wire_bytes((struct bytes){public, sizeof public});
        err = message->public_key.data != NULL ? QH_OK : QH_ENOMEM;
    }
    return err;
}

QH_RESULT usage_page_read(struct request *request)
{
    const Quadhsm__UsesRead *wanted = request->message->uses_read;
    struct usage_range range = {.after = wanted->after, .since_unix_ms = wanted->since_unix_ms};
    struct page page = {.node = request->node, .range = &range, .mark = wanted->mark};
    enum qh_err err;

    page.message = request_result(request->response, QUADHSM__RESPONSE__RESULT_USES);
    if (page.message == NULL) {
        return QH_ENOMEM;
    }
    page.message->blocks = wire_zalloc(PAGE_BLOCKS_MAX * sizeof(Quadhsm__AuditBlock *));
    err = page.message->blocks != NULL ? add_key(&page) : QH_ENOMEM;
    if (err != QH_OK) {
        return err;
    }
    /* An export on the node precedes its wipe, so no later one gets the counted uses. */
    if (request->node->usage != NULL && request->origin == REQUEST_FROM_CONTROL &&
        wanted->after == 0) {
        usage_flush(request->node->usage);
    }
    if (request->node->usage == NULL ||
        !usage_look_back(request->node->usage, &page.place, &page.head)) {
        return page.mark != 0 ? add_empty_chain(&page) : QH_OK; /* nothing was recorded here yet */
    }
    if (wanted->exported != 0 && wanted->exported <= page.head.last) {
        usage_note_export(request->node->usage, wanted->exported);
    }
    range.last = page.head.last;
    return fill(&page);
}
