/* Writes the usage log. It numbers and links the uses, groups them, and counts those that are
 * missing. */
#include "node/usage/writer.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/log.h"
#include "base/os/thread.h"
#include "crypto/core/seal.h"
#include "hsm/audit_jump.h"
#include "node/audit/output.h"
#include "node/request/node.h"
#include "node/request/streams.h"
#include "proto/audit.pb-c.h"
#include "wire/frame.h"

#define RESUME_MS 5000u /* how long usage_writer_wait() waits */

struct usage_writer {
    struct node *node;
    struct usage_queue *queue;
    struct pulse *pulse;
    char *folder;
    uint8_t cluster[16];
    struct secret *key; /* NULL until the usage log is open */
    struct usage_file *file;
    struct audit_output *output; /* NULL: no syslog and no audit file */
    struct mutex mutex;          /* protects the next three fields */
    struct condition resuming;
    bool resumed;           /* the search for an existing usage log is done */
    struct usage_head head; /* the copy that other threads read */
    bool failing;           /* writing fails, and this was logged */
    /* Counts of missing data, which the next gap event reports. */
    uint64_t lost, cut;
    _Atomic uint64_t *refused;
    atomic_uint missed;        /* events that @output does not know of yet */
    _Atomic uint64_t unqueued; /* uses that are not in @lost yet */
    _Atomic uint64_t exported; /* the last use of an export that @file does not know of yet, or 0 */
    _Atomic bool needs_export;
    uint64_t failing_since_unix_ms;
    uint8_t group[USAGE_GROUP_SIZE_MAX];
};

QH_RESULT usage_writer_new(struct node *node, struct usage_queue *queue, struct pulse *pulse,
                           _Atomic uint64_t *refused, struct usage_writer **ret_writer)
{
    const struct node_config *config = node->config;
    struct usage_writer *writer = calloc(1, sizeof *writer);

    if (writer == NULL) {
        return QH_ENOMEM;
    }
    if (asprintf(&writer->folder, "%s/uses", config->data) < 0) {
        free(writer);
        return QH_ENOMEM;
    }
    if ((config->audit_syslog || config->audit_file != NULL) &&
        audit_output_new(config->node, config->audit_syslog ? AUDIT_SYSLOG_SOCKET : NULL,
                         config->audit_file, &writer->output) != QH_OK) {
        usage_writer_free(writer);
        return QH_ENOMEM;
    }
    if (writer->output != NULL) {
        audit_output_spare(writer->output, config->data);
    }
    writer->node = node;
    writer->queue = queue;
    writer->pulse = pulse;
    writer->refused = refused;
    mutex_init(&writer->mutex);
    condition_init(&writer->resuming);
    *ret_writer = writer;
    return QH_OK;
}

void usage_writer_free(struct usage_writer *writer)
{
    if (writer != NULL) {
        usage_file_close(writer->file);
        audit_output_free(writer->output);
        secret_free(writer->key);
        free(writer->folder);
        free(writer);
    }
}

/* ---- receipts of uses of keys (UseReceipt of proto/audit.proto) ---- */

/* Inside view_enter(). Owns: *ret_body comes from wire_allocator. */
static QH_RESULT pack_body(const struct usage_entry *entry, const struct usage_head *head,
                           const struct keyring *keyring, struct bytes event,
                           ProtobufCBinaryData *ret_body)
{
    Quadhsm__UseReceiptBody body;
    uint8_t *base;

    quadhsm__use_receipt_body__init(&body);
    body.cluster = wire_lend((struct bytes){keyring_cluster(keyring), 16});
    body.node = wire_borrow(entry->request->node->config->node);
    body.chain = wire_lend((struct bytes){head->chain, sizeof head->chain});
    body.link = wire_lend((struct bytes){entry->link, sizeof entry->link});
    body.event = wire_lend(event);
    if (entry->has_public_key) {
        body.public_key = wire_lend((struct bytes){entry->public_key, sizeof entry->public_key});
    }
    base = wire_zalloc(quadhsm__use_receipt_body__get_packed_size(&body));
    if (base == NULL) {
        return QH_ENOMEM;
    }
    *ret_body = wire_lend((struct bytes){base, quadhsm__use_receipt_body__pack(&body, base)});
    return QH_OK;
}

/* Put a receipt into the answer that @entry belongs to. @event is the whole AuditEvent, as in the
 * usage log. Without memory the answer has no receipt, which the client can see. */
static void usage_receipt_add(const struct usage_entry *entry, const struct usage_head *head,
                              struct bytes event)
{
    RUNNING_SCOPED(entry->request->cause);
    Quadhsm__Response *response = entry->request->response;
    uint8_t signature[AUDIT_SIGNATURE_SIZE];
    const struct keyring *keyring;
    Quadhsm__UseReceipt *receipt;
    enum qh_err err;

    if (response == NULL || response->result_case != QUADHSM__RESPONSE__RESULT_OUTPUT) {
        return;
    }
    receipt = wire_message_new(&quadhsm__use_receipt__descriptor);
    if (receipt == NULL) {
        return;
    }
    view_enter();
    keyring = view_keyring(entry->request->node->view);
    err = keyring != NULL ? pack_body(entry, head, keyring, event, &receipt->body) : QH_ELOCKED;
    if (err == QH_OK) {
        err = audit_receipt_sign(keyring_audit_key(keyring), wire_span(receipt->body), signature);
    }
    view_leave();
    if (err == QH_OK) {
        receipt->signature = wire_bytes((struct bytes){signature, sizeof signature});
        err = receipt->signature.data != NULL ? QH_OK : QH_ENOMEM;
    }
    if (err == QH_OK) {
        response->output->receipt = receipt;
    } else {
        log_warning("an answer has no receipt: %s", err_message(err));
        wire_message_free(&receipt->base);
    }
}

/* ---- opening ---- */

static void tell_failure(struct usage_writer *writer, enum qh_err err)
{
    if (!writer->failing) {
        writer->failing = true;
        writer->failing_since_unix_ms = node_unix_ms(writer->node);
        log_error("uses of keys cannot be recorded in %s: %s; partitions that require the log "
                  "refuse them until this is fixed",
                  writer->folder,
                  err == QH_ENOSPACE ? "no space left on the disk, except the reserve for changes"
                                     : err_message(err));
    }
}

static struct usage_place place_of(const struct usage_writer *writer)
{
    return (struct usage_place){.folder = writer->folder,
                                .cluster = writer->cluster,
                                .key = writer->key,
                                .keep_size = (uint64_t)writer->node->config->audit_keep_mb << 20};
}

static void publish(struct usage_writer *writer)
{
    mutex_lock(&writer->mutex);
    writer->head = *usage_file_head(writer->file);
    mutex_unlock(&writer->mutex);
}

bool usage_writer_look(struct usage_writer *writer, struct usage_place *ret_place,
                       struct usage_head *ret_head)
{
    bool open;

    mutex_lock(&writer->mutex);
    open = writer->head.first > 0;
    *ret_head = writer->head;
    mutex_unlock(&writer->mutex);
    if (open) {
        *ret_place = place_of(writer); /* the place is constant from now on */
    }
    return open;
}

/* The key of the usage log is derived from the key that signs the audit trail, so every node that
 * can sign can also read the usage log. */
static QH_RESULT derive_key(struct usage_writer *writer)
{
    enum qh_err err = QH_ELOCKED;
    VIEW_SCOPED;
    const struct keyring *keyring = view_keyring(writer->node->view);

    if (keyring != NULL) {
        memcpy(writer->cluster, keyring_cluster(keyring), sizeof writer->cluster);
        err = seal_derive(keyring_audit_key(keyring), "uses", 0, &writer->key);
    }
    return err;
}

/* Keep a damaged usage log under another name for investigation. Its last anchor stays in the audit
 * trail. */
static QH_RESULT put_aside(const struct usage_writer *writer)
{
    MEMORY_SCOPED char *aside = NULL;
    int failed;

    if (asprintf(&aside, "%s.damaged-%" PRIu64, writer->folder, node_unix_ms(writer->node) / 1000) <
        0) {
        return QH_ENOMEM;
    }
    failed = rename(writer->folder, aside);
    log_error("the usage log is damaged: it is now %s, and a new one begins; find out "
              "who changed the files",
              aside);
    return failed == 0 ? QH_OK : QH_EIO;
}

/* Return true if an earlier node may have numbered uses under this node's name. A restored or
 * recovered cluster does not know all nodes of the cluster before it. */
static bool has_predecessor(const struct node *node)
{
    bool found = atomic_load(&node->generation) > 1;
    VIEW_SCOPED;
    const struct directory *directory = view_directory(node->view);

    for (unsigned i = 0; i < directory->removed_count; i++) {
        found = found || strcmp(directory->removed[i].name, node->config->node) == 0;
    }
    return found;
}

static QH_RESULT open_file(struct usage_writer *writer)
{
    uint64_t jumped = audit_jump_choose(0, 0, node_unix_ms(writer->node)) - 1;
    struct usage_place place;
    uint64_t cut = 0;
    enum qh_err err = writer->key == NULL ? derive_key(writer) : QH_OK;

    if (err != QH_OK) {
        return err;
    }
    place = place_of(writer);
    place.numbered = has_predecessor(writer->node) ? jumped : 0;
    err = usage_file_open(&place, &writer->file, &cut);
    if (err == QH_ECORRUPT) {
        place.numbered = jumped;
        err = put_aside(writer);
        if (err == QH_OK) {
            err = usage_file_open(&place, &writer->file, &cut);
        }
    }
    if (err == QH_OK) {
        writer->cut = cut;
        if (cut > 0) {
            log_info("the usage log ended in the middle of a write, as after a power "
                     "failure: cut_bytes=%" PRIu64 "; no client had an answer for it",
                     cut);
        }
        publish(writer);
    }
    return err;
}

void usage_writer_resume(struct usage_writer *writer)
{
    enum qh_err err = QH_OK;

    if (writer->resumed) { /* no lock, because only this thread changes it */
        return;
    }
    if (writer->file == NULL && !writer->failing && access(writer->folder, F_OK) == 0) {
        err = open_file(writer);
    }
    if (err == QH_ELOCKED) {
        return;
    }
    if (err != QH_OK) {
        tell_failure(writer, err);
    }
    mutex_lock(&writer->mutex);
    writer->resumed = true;
    condition_broadcast(&writer->resuming);
    mutex_unlock(&writer->mutex);
}

void usage_writer_wait(struct usage_writer *writer)
{
    uint64_t until_ms = clock_monotonic_ms() + RESUME_MS;

    mutex_lock(&writer->mutex);
    while (!writer->resumed && condition_wait_until(&writer->resuming, &writer->mutex, until_ms)) {
    }
    mutex_unlock(&writer->mutex);
}

/* ---- groups ---- */

/* Prepend AuditEvent.number to a packed event. Protobuf allows fields to be concatenated like
 * this. */
static struct bytes with_number(uint64_t number, struct bytes rest,
                                uint8_t room[USAGE_EVENT_SIZE_MAX])
{
    size_t size = 0;

    QH_ASSERT(rest.size <= USAGE_BODY_SIZE_MAX);
    room[size++] = 1u << 3; /* field 1, a varint */
    for (; number >= 0x80; number >>= 7) {
        room[size++] = (uint8_t)(number | 0x80);
    }
    room[size++] = (uint8_t)number;
    memcpy(room + size, rest.base, rest.size);
    return (struct bytes){room, size + rest.size};
}

/* A group that is being made. */
struct draft {
    struct bytes_writer bytes;
    uint64_t last;
    uint8_t link[AUDIT_LINK_SIZE];
    uint64_t lost, refused, cut; /* the counts that its gap event reports */
};

static bool add(struct draft *draft, struct bytes event)
{
    uint8_t room[USAGE_EVENT_SIZE_MAX];
    struct bytes numbered = with_number(draft->last + 1, event, room);

    if (!usage_group_add(&draft->bytes, numbered)) {
        return false;
    }
    draft->last++;
    audit_link(draft->link, numbered, draft->link);
    return true;
}

/* Add a gap event if uses are missing from the usage log, or if writing has failed. */
static void add_gap(const struct usage_writer *writer, struct draft *draft)
{
    Quadhsm__AuditEvent event;
    uint8_t packed[512];
    char details[120];

    quadhsm__audit_event__init(&event);
    draft->lost = writer->lost;
    draft->refused = atomic_load(writer->refused);
    draft->cut = writer->cut;
    if (draft->lost + draft->refused + draft->cut == 0 && !writer->failing) {
        return;
    }
    event.unix_ms = node_unix_ms(writer->node);
    event.since_unix_ms = writer->failing_since_unix_ms;
    event.operation = wire_borrow("uses_gap");
    event.error = draft->lost + draft->refused > 0 ? QH_EUNRECORDED : QH_OK;
    (void)snprintf(details, sizeof details,
                   "lost=%" PRIu64 ", refused=%" PRIu64 ", cut_bytes=%" PRIu64, draft->lost,
                   draft->refused, draft->cut);
    event.details = details;
    QH_ASSERT(quadhsm__audit_event__get_packed_size(&event) <= sizeof packed);
    QH_ASSERT(add(draft, (struct bytes){packed, quadhsm__audit_event__pack(&event, packed)}));
}

static void begin_draft(struct usage_writer *writer, struct draft *draft)
{
    const struct usage_head *head = usage_file_head(writer->file);

    draft->last = head->last;
    memcpy(draft->link, head->link, sizeof draft->link);
    bytes_writer_init(&draft->bytes, writer->group, sizeof writer->group);
    usage_group_begin(&draft->bytes, node_unix_ms(writer->node), head->link);
    writer->lost += atomic_exchange(&writer->unqueued, 0);
    add_gap(writer, draft);
}

/* Returns the first entry that does not fit. */
static struct usage_entry *fill_draft(struct draft *draft, struct usage_entry *list)
{
    while (list != NULL && add(draft, (struct bytes){list->event, list->size})) {
        list->number = draft->last;
        memcpy(list->link, draft->link, sizeof list->link);
        list = list->next;
    }
    return list;
}

/* ---- finishing entries ---- */

static void withhold(struct usage_writer *writer, struct usage_entry *entry)
{
    if (entry->required && entry->has_result && entry->request != NULL) {
        atomic_fetch_add(writer->refused, 1);
        request_withhold(entry->request, QH_EUNRECORDED,
                         "the node cannot write its usage log: ask another one, and see its log");
    } else {
        writer->lost += entry->count;
    }
}

/* Syslog and the audit file also get the uses that could not be written. */
static void output(struct usage_writer *writer, const struct usage_entry *entry)
{
    struct bytes event = {entry->event, entry->size};
    uint8_t room[USAGE_EVENT_SIZE_MAX];

    if (writer->output != NULL) {
        audit_output_event(writer->output,
                           entry->number > 0 ? with_number(entry->number, event, room) : event);
    }
}

static void finish(struct usage_writer *writer, struct usage_entry *list,
                   const struct usage_entry *end, bool written)
{
    const struct node *node = writer->node;
    uint8_t room[USAGE_EVENT_SIZE_MAX];

    if (node->gather != NULL) {
        node->gather(true);
    }
    while (list != end) {
        struct usage_entry *entry = list;

        list = entry->next;
        entry->number = written ? entry->number : 0;
        output(writer, entry);
        pulse_beat(writer->pulse);
        usage_queue_claim(writer->queue, entry);
        if (!written) {
            withhold(writer, entry);
        } else if (entry->receipt && entry->request != NULL) {
            usage_receipt_add(
                entry, &writer->head,
                with_number(entry->number, (struct bytes){entry->event, entry->size}, room));
        }
        if (written && entry->request != NULL && entry->request->stream != 0) {
            streams_note_recorded(node->streams, entry->request->stream);
        }
        if (entry->request != NULL) {
            request_deliver(entry->request);
        }
        free(entry);
    }
    if (node->gather != NULL) {
        node->gather(false);
    }
}

static void note_written(struct usage_writer *writer, const struct draft *draft)
{
    writer->lost -= draft->lost;
    writer->cut = 0;
    atomic_fetch_sub(writer->refused, draft->refused);
    if (writer->failing) {
        writer->failing = false;
        log_info("uses of keys are recorded again: lost=%" PRIu64 " refused=%" PRIu64, draft->lost,
                 draft->refused);
    }
    writer->failing_since_unix_ms = 0;
    publish(writer);
}

/* Send the foreign entries to the output, and return the entries that belong in the usage log. */
static struct usage_entry *take_out_foreign(struct usage_writer *writer, struct usage_entry *list)
{
    struct usage_entry *rest = NULL, **tail = &rest;

    while (list != NULL) {
        struct usage_entry *entry = list;

        list = entry->next;
        entry->next = NULL;
        if (entry->foreign) {
            output(writer, entry);
            free(entry);
        } else {
            *tail = entry;
            tail = &entry->next;
        }
    }
    return rest;
}

static enum qh_err write_all(struct usage_writer *writer, struct usage_entry *list)
{
    enum qh_err err;

    do {
        struct usage_entry *end = NULL;
        struct draft draft;

        err = writer->file == NULL ? open_file(writer) : QH_OK;
        if (err == QH_OK) {
            begin_draft(writer, &draft);
            end = fill_draft(&draft, list);
            if (draft.last > usage_file_head(writer->file)->last) {
                err = usage_file_write(writer->file,
                                       (struct bytes){draft.bytes.base, draft.bytes.size},
                                       draft.last, draft.link);
            }
        }
        if (err == QH_OK) {
            note_written(writer, &draft);
        } else {
            tell_failure(writer, err);
        }
        finish(writer, list, end, err == QH_OK);
        list = end;
    } while (list != NULL);
    return err;
}

void usage_writer_rest(struct usage_writer *writer)
{
    if (writer->file != NULL) {
        usage_file_rest(writer->file);
    }
    if (writer->output != NULL) {
        audit_output_tell(writer->output);
    }
}

void usage_writer_miss(struct usage_writer *writer)
{
    atomic_fetch_add(&writer->missed, 1);
}

void usage_writer_lose(struct usage_writer *writer)
{
    atomic_fetch_add(&writer->unqueued, 1);
}

void usage_writer_note_export(struct usage_writer *writer, uint64_t last)
{
    atomic_store(&writer->exported, last);
}

bool usage_writer_needs_export(const struct usage_writer *writer)
{
    return atomic_load(&writer->needs_export);
}

void usage_writer_tick(struct usage_writer *writer, uint64_t now_ms)
{
    if (writer->file != NULL) {
        uint64_t exported = atomic_exchange(&writer->exported, 0);

        if (exported != 0) {
            usage_file_note_export(writer->file, exported);
        }
        atomic_store(&writer->needs_export, usage_file_needs_export(writer->file));
    }
    if (writer->output != NULL) {
        audit_output_miss(writer->output, atomic_exchange(&writer->missed, 0));
        audit_output_tick(writer->output, now_ms);
    }
}

bool usage_writer_write(struct usage_writer *writer, struct usage_entry *list)
{
    enum qh_err err = QH_OK;

    if (writer->output != NULL) {
        list = take_out_foreign(writer, list);
    }
    if (list != NULL || writer->failing) {
        err = write_all(writer, list);
    }
    if (writer->output != NULL) {
        audit_output_flush(writer->output);
    }
    return err == QH_OK;
}
