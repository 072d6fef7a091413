/* Makes and reads the blocks of the audit trail. */
#include "node/audit/blocks.h"

#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include "base/log.h"
#include "base/number.h"
#include "crypto/audit/chain.h"
#include "crypto/audit/export.h"
#include "hsm/audit_jump.h"
#include "hsm/formats.h"
#include "hsm/record.h"
#include "node/audit/older.h"
#include "node/control/change_list_private.h"
#include "node/control/left_out.h"
#include "node/control/recovered.h"
#include "node/request/node.h"
#include "proto/audit.pb-c.h"
#include "wire/frame.h"

#define PAGE_BLOCKS_MAX 16u
#define REMOVALS_MAX 12u /* old blocks that are removed when a new one is added */

/* ---- the first events ---- */

struct first {
    struct store_record records[AUDIT_BLOCK_EVENTS_MAX]; /* in the order of their transactions */
    unsigned count;
};

/* Collect the oldest events. An event was computed against the revision in its key and written at a
 * later revision. The scan can therefore stop when the list is full and a key's revision reaches
 * that of the newest event in the list. */
static bool visit_event(void *data, const struct store_record *record)
{
    struct first *first = data;
    unsigned at = first->count;

    if (first->count == AUDIT_BLOCK_EVENTS_MAX) {
        if (record_event_revision(record->key) >= first->records[at - 1].create_revision) {
            return false;
        }
        if (record->create_revision >= first->records[at - 1].create_revision) {
            return true;
        }
        at--;
    } else {
        first->count++;
    }
    while (at > 0 && first->records[at - 1].create_revision > record->create_revision) {
        first->records[at] = first->records[at - 1];
        at--;
    }
    first->records[at] = *record;
    return true;
}

static void find_first(const struct store *store, struct first *ret_first)
{
    ret_first->count = 0;
    record_scan(store, record_prefix("e"), visit_event, ret_first);
}

/* ---- the chain ---- */

struct chain {
    uint64_t block, event;                      /* numbers of the last block and the last event */
    uint64_t oldest_event, jump_block, earlier; /* as in AuditHead */
    uint8_t link[AUDIT_LINK_SIZE];
};

static QH_RESULT load_chain(const struct keyring *keyring, const struct store *store,
                            struct chain *ret_chain)
{
    struct record_key key = record_key_audit();
    MESSAGE_SCOPED ProtobufCMessage *message = NULL;
    Quadhsm__AuditHead *head;
    enum qh_err err =
        record_load(keyring, store, &key, &quadhsm__audit_head__descriptor, &message, NULL);

    *ret_chain = (struct chain){.oldest_event = 1};
    if (err != QH_OK) {
        return err == QH_ENOTFOUND ? QH_OK : err;
    }
    head = (Quadhsm__AuditHead *)message;
    audit_jump_apply(head);
    if (head->link.len != AUDIT_LINK_SIZE) {
        return QH_EMALFORMED;
    }
    ret_chain->block = head->block;
    ret_chain->event = head->event;
    ret_chain->oldest_event = head->oldest_event;
    ret_chain->jump_block = head->jump_block;
    ret_chain->earlier = head->earlier;
    memcpy(ret_chain->link, head->link.data, AUDIT_LINK_SIZE);
    return QH_OK;
}

struct beginning {
    const struct keyring *keyring;
    unsigned skip;
    uint64_t event;
    enum qh_err err;
};

static bool visit_beginning(void *data, const struct store_record *record)
{
    struct beginning *beginning = data;
    MESSAGE_SCOPED ProtobufCMessage *message = NULL;

    if (beginning->skip > 0) {
        beginning->skip--;
        return true;
    }
    beginning->err = record_open(beginning->keyring, record->key, record->value,
                                 &quadhsm__audit_block__descriptor, &message);
    if (beginning->err == QH_OK) {
        beginning->event = ((const Quadhsm__AuditBlock *)message)->first_event;
    }
    return false;
}

/* Set *oldest_event to the first event after the block @after and @skip further ones, if there is
 * one. The record c/audit does not have it after a jump, or after retention.h has removed blocks.
 */
static QH_RESULT find_beginning(const struct keyring *keyring, const struct store *store,
                                uint64_t after, unsigned skip, uint64_t *oldest_event)
{
    struct beginning beginning = {.keyring = keyring, .skip = skip, .event = *oldest_event};
    struct record_key prefix = record_prefix("h"), key = record_key_block(after);

    store_scan(store, record_key_bytes(&prefix), record_key_bytes(&key), visit_beginning,
               &beginning);
    *oldest_event = beginning.event;
    return beginning.err == QH_ENOMEM || beginning.err == QH_ESYSTEM ? beginning.err : QH_OK;
}

/* A block that is being built. Its events are packed consecutively in @packed. */
struct draft {
    Quadhsm__AuditBlock message;
    struct chain chain;
    uint8_t before[AUDIT_LINK_SIZE];
    uint8_t links[AUDIT_BLOCK_EVENTS_MAX * AUDIT_LINK_SIZE];
    uint8_t signature[AUDIT_SIGNATURE_SIZE];
    ProtobufCBinaryData events[AUDIT_BLOCK_EVENTS_MAX];
    size_t size;
    struct secret *room; /* buffer in which each event is decrypted */
    uint8_t packed[STORE_VALUE_SIZE_MAX];
};

static void free_draft(struct draft **draft)
{
    if (*draft != NULL) {
        secret_free((*draft)->room);
        free(*draft);
    }
}

/* Begin the block that continues the chain. Owns: free_draft(), also after a failure. */
static QH_RESULT begin_draft(const struct keyring *keyring, const struct store *store,
                             uint64_t now_unix_ms, struct draft **ret_draft)
{
    struct draft *draft = malloc(sizeof *draft);
    enum qh_err err;

    if (draft == NULL) {
        return QH_ENOMEM;
    }
    memset(draft, 0, offsetof(struct draft, packed));
    *ret_draft = draft;
    err = load_chain(keyring, store, &draft->chain);
    memcpy(draft->before, draft->chain.link, sizeof draft->before);
    quadhsm__audit_block__init(&draft->message);
    draft->message.cluster = wire_lend((struct bytes){keyring_cluster(keyring), 16});
    draft->message.first_event = draft->chain.event + 1;
    draft->message.unix_ms = now_unix_ms;
    draft->message.events = draft->events;
    draft->message.before = wire_lend((struct bytes){draft->before, sizeof draft->before});
    return err;
}

/* Errors: QH_ELIMIT if the block has no room for the event. */
static QH_RESULT add_event(struct draft *draft, const struct keyring *keyring,
                           const struct store_record *record)
{
    struct chain *chain = &draft->chain;
    MESSAGE_SCOPED ProtobufCMessage *message = NULL;
    Quadhsm__AuditEvent *event;
    size_t size;
    enum qh_err err = record_open_in(keyring, record->key, record->value, draft->room,
                                     &quadhsm__audit_event__descriptor, &message);

    if (err != QH_OK) {
        return err;
    }
    event = (Quadhsm__AuditEvent *)message;
    event->number = chain->event + 1;
    event->revision = record->create_revision;
    size = protobuf_c_message_get_packed_size(message);
    if (draft->size + size >
        (draft->message.n_events == 0 ? sizeof draft->packed : AUDIT_BLOCK_SIZE_MAX)) {
        err = QH_ELIMIT;
    } else {
        uint8_t *packed = draft->packed + draft->size;
        uint8_t *link = draft->links + draft->message.n_events * AUDIT_LINK_SIZE;

        (void)protobuf_c_message_pack(message, packed);
        audit_link(chain->link, (struct bytes){packed, size}, link);
        memcpy(chain->link, link, sizeof chain->link);
        draft->events[draft->message.n_events++] = wire_lend((struct bytes){packed, size});
        draft->size += size;
        chain->event++;
    }
    return err;
}

static QH_RESULT sign_draft(struct draft *draft, const struct keyring *keyring, bool end)
{
    Quadhsm__AuditBlock *message = &draft->message;
    struct audit_head head = {
        .unix_ms = message->unix_ms, .oldest_event = draft->chain.oldest_event, .end = end};

    message->number = head.block = draft->chain.block;
    message->end = end;
    message->oldest_event = head.oldest_event;
    message->links = wire_lend((struct bytes){draft->links, message->n_events * AUDIT_LINK_SIZE});
    message->signature = wire_lend((struct bytes){draft->signature, sizeof draft->signature});
    head.next_event = draft->chain.event + 1;
    memcpy(head.cluster, keyring_cluster(keyring), sizeof head.cluster);
    if (message->with_older) {
        audit_older_name(keyring_cluster(keyring), 0, 0, head.cluster);
    }
    memcpy(head.link, draft->chain.link, sizeof head.link);
    return audit_sign(keyring_audit_key(keyring), &head, draft->signature);
}

/* ---- the next block ---- */

struct oldest { /* the blocks to remove */
    const struct keyring *keyring;
    uint64_t last_event; /* the last event of the chain */
    struct record_key keys[REMOVALS_MAX];
    unsigned count;
    uint64_t oldest_event; /* the oldest event that stays */
    uint64_t earlier;      /* as in AuditHead */
};

static bool visit_oldest(void *data, const struct store_record *record)
{
    struct oldest *oldest = data;
    const Quadhsm__AuditBlock *block;
    MESSAGE_SCOPED ProtobufCMessage *message = NULL;
    bool goes;

    if (oldest->count == REMOVALS_MAX ||
        record_open(oldest->keyring, record->key, record->value, &quadhsm__audit_block__descriptor,
                    &message) != QH_OK) {
        return false;
    }
    block = (const Quadhsm__AuditBlock *)message;
    goes = oldest->last_event - block->first_event >= AUDIT_EVENTS_DEFAULT;
    if (goes) {
        oldest->keys[oldest->count++] = record_key_block(block->number);
        if (block->first_event >= oldest->oldest_event) { /* it is not from before a jump */
            oldest->oldest_event = block->first_event + block->n_events;
        } else if (oldest->earlier >= block->n_events) {
            oldest->earlier -= block->n_events;
        }
    }
    return goes;
}

/* The transaction is refused if another node has extended the chain meanwhile. */
static QH_RESULT build_transaction(struct draft *draft, const struct keyring *keyring,
                                   const struct store *store, const struct first *first,
                                   const struct oldest *oldest, struct change_list *list)
{
    struct record_key block = record_key_block(draft->chain.block), end = record_key_audit();
    Quadhsm__AuditHead head = QUADHSM__AUDIT_HEAD__INIT;
    enum qh_err err;

    head.block = draft->chain.block;
    head.event = draft->chain.event;
    head.link = wire_lend((struct bytes){draft->chain.link, sizeof draft->chain.link});
    head.oldest_event = oldest->oldest_event;
    head.jump_block = draft->chain.jump_block;
    head.earlier = oldest->earlier;
    change_compare_unchanged(list, store, &end);
    for (size_t i = 0; i < draft->message.n_events; i++) {
        change_delete(list, first->records[i].key);
    }
    for (unsigned i = 0; i < oldest->count; i++) {
        change_delete(list, record_key_bytes(&oldest->keys[i]));
    }
    err = change_put_sealed(list, keyring, store, &block, &draft->message.base);
    if (err == QH_OK) {
        err = change_put_sealed(list, keyring, store, &end, &head.base);
    }
    return err == QH_OK ? list->err : err;
}

/* If the format has no retention, the block also @removes the oldest ones. */
static QH_RESULT build_block(struct draft *draft, const struct keyring *keyring,
                             const struct store *store, const struct first *first, bool removes,
                             struct change_list *list)
{
    struct oldest oldest = {.keyring = keyring,
                            .oldest_event = draft->chain.oldest_event,
                            .earlier = draft->chain.earlier};
    enum qh_err err = QH_OK;

    for (unsigned i = 0; i < first->count && err == QH_OK; i++) {
        err = add_event(draft, keyring, &first->records[i]);
    }
    if (err != QH_OK && (err != QH_ELIMIT || draft->message.n_events == 0)) {
        return err;
    }
    draft->chain.block++;
    oldest.last_event = draft->chain.event;
    if (removes && oldest.last_event >= oldest.oldest_event + AUDIT_EVENTS_DEFAULT) {
        record_scan(store, record_prefix("h"), visit_oldest, &oldest);
    }
    draft->chain.oldest_event = oldest.oldest_event;
    err = find_beginning(keyring, store, 0, oldest.count, &draft->chain.oldest_event);
    if (err == QH_OK) {
        err = sign_draft(draft, keyring, false);
    }
    return err == QH_OK ? build_transaction(draft, keyring, store, first, &oldest, list) : err;
}

/* Allocate room for the largest event. Most events are small, and a small secret costs no system
 * call. */
static QH_RESULT new_room(const struct first *first, struct secret **ret_room)
{
    size_t size = 1;

    for (unsigned i = 0; i < first->count; i++) {
        size = number_max(size, first->records[i].value.size);
    }
    return secret_new(size, ret_room);
}

QH_RESULT audit_blocks_build(const struct keyring *keyring, const struct directory *directory,
                             const struct store *store, uint64_t now_unix_ms,
                             struct change_list *list)
{
    SCOPED(free_draft) struct draft *draft = NULL;
    struct first first;
    enum qh_err err;

    find_first(store, &first);
    if (first.count == 0) {
        return QH_ENOTFOUND;
    }
    err = begin_draft(keyring, store, now_unix_ms, &draft);
    if (err == QH_OK) {
        err = new_room(&first, &draft->room);
    }
    return err == QH_OK ? build_block(draft, keyring, store, &first,
                                      !formats_allow(directory, FEATURE_AUDIT_RETENTION), list)
                        : err;
}

/* ---- the job ---- */

static uint64_t count_events(const struct store *store)
{
    return record_count(store, record_prefix("e"));
}

static enum qh_err build(struct job *job, struct change_list *list)
{
    bool *failure_logged = job->state;
    enum qh_err err =
        recovered_note(job->control) != NULL
            ? QH_ENOTFOUND /* the numbers must jump first */
            : audit_blocks_build(control_keyring(job->control), view_directory(job->node->view),
                                 control_store(job->control), node_unix_ms(job->node), list);
    bool failed = err != QH_OK && err != QH_ENOTFOUND;

    if (failed && !*failure_logged) {
        log_error("the audit trail cannot be continued: %s; %s", err_message(err),
                  err == QH_ENOMEM || err == QH_ESYSTEM
                      ? "give the node more memory, or raise LimitMEMLOCK; no event is lost"
                      : "restore the cluster from a backup");
    }
    *failure_logged = failed;
    return err;
}

/* Build the next block at once if enough events are waiting to fill it. */
static void done(struct job *job, bool applied)
{
    if (applied && count_events(control_store(job->control)) >= AUDIT_BLOCK_EVENTS_MAX) {
        job_run_now(job);
    }
}

const struct job_type audit_blocks_job = {
    .every_ms = AUDIT_INTERVAL_MS,
    .needs = JOB_LEADER | JOB_UNLOCKED,
    .state_size = sizeof(bool),
    .build = build,
    .done = done,
};

/* ---- reading ---- */

struct reading {
    const struct keyring *keyring;
    Quadhsm__AuditPage *page;
    uint64_t first_after; /* the client's trail begins after this block */
    bool with_older;      /* the client has got the chains of older events */
    enum qh_err err;
};

static bool visit_block(void *data, const struct store_record *record)
{
    struct reading *reading = data;
    Quadhsm__AuditPage *page = reading->page;
    ProtobufCMessage *message;

    if (page->n_blocks >= PAGE_BLOCKS_MAX) {
        page->more = true;
        return false;
    }
    reading->err = record_open(reading->keyring, record->key, record->value,
                               &quadhsm__audit_block__descriptor, &message);
    if (reading->err == QH_OK) {
        page->blocks[page->n_blocks++] = (Quadhsm__AuditBlock *)message;
    }
    return reading->err == QH_OK;
}

static QH_RESULT read_pending(struct reading *reading, const struct store *store)
{
    Quadhsm__AuditPage *page = reading->page;
    struct first first;

    page->pending_count = count_events(store);
    find_first(store, &first);
    for (unsigned i = 0; i < first.count; i++) {
        ProtobufCMessage *message;
        enum qh_err err =
            record_open(reading->keyring, first.records[i].key, first.records[i].value,
                        &quadhsm__audit_event__descriptor, &message);

        if (err != QH_OK) {
            return err;
        }
        ((Quadhsm__AuditEvent *)message)->revision = first.records[i].create_revision;
        page->pending[page->n_pending++] = (Quadhsm__AuditEvent *)message;
    }
    return QH_OK;
}

/* Add a signed statement that no block follows the last one. The statement is copied, because the
 * response must own its fields. */
static QH_RESULT add_end(struct reading *reading, const struct store *store, uint64_t now_unix_ms)
{
    SCOPED(free_draft) struct draft *draft = NULL;
    ProtobufCMessage *copy = NULL;
    enum qh_err err = begin_draft(reading->keyring, store, now_unix_ms, &draft);

    if (err == QH_OK) {
        err = find_beginning(reading->keyring, store, reading->first_after, 0,
                             &draft->chain.oldest_event);
    }
    if (err == QH_OK) {
        draft->message.with_older = reading->with_older;
        err = sign_draft(draft, reading->keyring, true);
    }
    if (err == QH_OK) {
        err = wire_copy(&draft->message.base, &copy);
    }
    reading->page->end = (Quadhsm__AuditBlock *)copy;
    return err;
}

/* The older chains leave room in the page for their ends and for one block of the trail. */
static QH_RESULT read_older(struct reading *reading, const struct store *store, uint64_t after,
                            uint64_t now_unix_ms)
{
    struct audit_older_reading older = {
        .keyring = reading->keyring,
        .store = store,
        .after = after,
        .now_unix_ms = now_unix_ms,
        .blocks_max = PAGE_BLOCKS_MAX - AUDIT_OLDER_ENDS,
    };
    enum qh_err err =
        find_beginning(reading->keyring, store, reading->first_after, 0, &older.trail_event);

    return err == QH_OK ? audit_older_read(&older, reading->page) : err;
}

static QH_RESULT read_blocks(struct reading *reading, const struct request *request,
                             const struct store *store)
{
    const Quadhsm__AuditRead *read = request->message->audit_read;
    struct record_key prefix = record_prefix("h"), after;
    struct chain chain;
    enum qh_err err = load_chain(reading->keyring, store, &chain);

    if (err != QH_OK) {
        return err;
    }
    /* Released commands take a jump for missing events, so they get only the blocks after it. */
    reading->first_after = read->jumps ? 0 : chain.jump_block;
    if (read->older && read->after == 0) {
        err = read_older(reading, store, read->after_older, node_unix_ms(request->node));
    }
    reading->with_older = read->after_older > 0 || reading->page->n_blocks > 0;
    if (err != QH_OK || reading->page->more) {
        return err;
    }
    after =
        record_key_block(read->after > reading->first_after ? read->after : reading->first_after);
    store_scan(store, record_key_bytes(&prefix), record_key_bytes(&after), visit_block, reading);
    return reading->err;
}

QH_RESULT audit_blocks_read(struct request *request, const struct store *store)
{
    struct reading reading = {.keyring = view_keyring(request->node->view)};
    uint8_t public[AUDIT_PUBLIC_SIZE];
    enum qh_err err = audit_public(keyring_audit_key(reading.keyring), public);

    reading.page = request_result(request->response, QUADHSM__RESPONSE__RESULT_AUDIT);
    if (err != QH_OK || reading.page == NULL) {
        return err != QH_OK ? err : QH_ENOMEM;
    }
    reading.page->public_key = wire_bytes((struct bytes){public, sizeof public});
    reading.page->blocks = wire_zalloc(PAGE_BLOCKS_MAX * sizeof(Quadhsm__AuditBlock *));
    reading.page->pending = wire_zalloc(AUDIT_BLOCK_EVENTS_MAX * sizeof(Quadhsm__AuditEvent *));
    if (reading.page->blocks == NULL || reading.page->pending == NULL) {
        return QH_ENOMEM;
    }
    err = read_blocks(&reading, request, store);
    if (err != QH_OK || reading.page->more) {
        return err;
    }
    err = read_pending(&reading, store);
    return err == QH_OK ? add_end(&reading, store, node_unix_ms(request->node)) : err;
}

/* ---- the members in the end of the trail ---- */

static QH_RESULT add_names(const struct node *node, Quadhsm__AuditBlock *end)
{
    const struct directory *directory = view_directory(node->view);

    for (unsigned i = 0; i < directory->node_count; i++) {
        if (!node_kind_serves(directory->nodes[i].kind) ||
            left_out_joined_earlier(node->control, directory->nodes[i].raft_id,
                                    atomic_load(&node->generation))) {
            continue;
        }
        if (!request_append_text(&end->members, &end->n_members, directory->nodes[i].name)) {
            return QH_ENOMEM;
        }
    }
    return QH_OK;
}

QH_RESULT audit_members_add(struct request *request)
{
    const struct view *view = request->node->view;
    Quadhsm__AuditBlock *end = request->response->audit->end;
    uint8_t signature[AUDIT_SIGNATURE_SIZE];
    enum qh_err err;

    if (end == NULL || !request->message->audit_read->with_members ||
        !view_allows(view, FEATURE_EXPORT_MARKS)) {
        return QH_OK;
    }
    err = add_names(request->node, end);
    if (err == QH_OK) {
        struct audit_members members = {wire_span(end->signature), end->members, end->n_members};

        err = audit_export_sign(keyring_audit_key(view_keyring(view)), &members, signature);
    }
    if (err != QH_OK) {
        return err;
    }
    end->members_signature = wire_bytes((struct bytes){signature, sizeof signature});
    return end->members_signature.data != NULL ? QH_OK : QH_ENOMEM;
}
