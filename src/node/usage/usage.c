/* The record of uses: decides which uses are recorded, and runs the writer thread. */
#include "node/usage/usage.h"

#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "hsm/directory.h"
#include "node/request/node.h"
#include "node/usage/event.h"
#include "node/usage/queue.h"
#include "node/usage/writer.h"
#include "proto/audit.pb-c.h"

#define LOOK_MS 1000u /* the writer checks the time at least this often */

struct uses {
    struct node *node;
    struct uses_counts *counts;
    struct uses_queue *queue;
    struct uses_writer *writer;
    pthread_t thread;
    _Atomic bool ending, ended, stopping;
    _Atomic bool failing;      /* the record cannot be written */
    _Atomic unsigned inside;   /* threads that are in uses_record() */
    _Atomic unsigned failures; /* refused uses since the counts were written */
    _Atomic uint64_t refused;
    struct uses_anchors anchors;
};

/* ---- any thread ---- */

/* How the use in an answer is recorded. */
enum fate { FATE_NONE, FATE_COUNT, FATE_WRITE };

static enum fate choose(struct uses *uses, const struct request *request, const struct rules *rules)
{
    bool done = request->response->error == QH_OK;

    if (done && request->message->op_case == QUADHSM__REQUEST__OP_USE &&
        request->message->use->receipt) {
        return FATE_WRITE;
    }
    switch ((int)rules->uses) {
    case QUADHSM__USE_DETAIL__USE_DETAIL_NONE:
        return FATE_NONE;
    case QUADHSM__USE_DETAIL__USE_DETAIL_ALL:
        return FATE_WRITE;
    default:
        break;
    }
    if (!done) {
        /* A client that only fails must not push everything else out of the record. */
        return atomic_fetch_add(&uses->failures, 1) < USES_FAILURES_MAX ? FATE_WRITE : FATE_COUNT;
    }
    return rules->uses == QUADHSM__USE_DETAIL__USE_DETAIL_FAILURES ? FATE_NONE : FATE_COUNT;
}

/* Queue the use for the writer. Returns false if the event is too large, memory is short or the
 * queue is full. Inside view_enter(). */
static bool write_down(struct uses *uses, struct request *request, const struct use *use,
                       const struct directory_partition *partition)
{
    uint8_t event[USES_BODY_SIZE_MAX];
    struct uses_entry *entry;
    size_t size;

    if (uses_event_pack(request, use, partition, false, event, sizeof event, &size) != QH_OK) {
        return false;
    }
    entry = calloc(1, sizeof *entry + size);
    if (entry == NULL) {
        return false;
    }
    entry->request = request;
    entry->required = partition->rules.uses_required;
    entry->count = 1;
    entry->size = size;
    memcpy(entry->event, event, size);
    if (request->message->op_case == QUADHSM__REQUEST__OP_USE && request->message->use->receipt) {
        entry->receipt = true;
        entry->has_public_key = uses_event_public_key(request, use, entry->public_key);
    }
    if (!uses_queue_push(uses->queue, entry)) {
        free(entry);
        return false;
    }
    return true;
}

static void tell(struct node *node, struct bytes event)
{
    struct uses_entry *entry = calloc(1, sizeof *entry + event.size);

    if (entry != NULL) {
        entry->foreign = true;
        entry->size = event.size;
        memcpy(entry->event, event.base, event.size);
    }
    if (entry == NULL || !uses_queue_push(node->uses->queue, entry)) {
        free(entry);
    }
}

/* Returns false if the use cannot be counted, for example because there are too many kinds of uses.
 * Inside view_enter(). */
static bool count(struct uses *uses, const struct request *request, const struct use *use,
                  const struct directory_partition *partition)
{
    uint8_t event[USES_BODY_SIZE_MAX];
    struct uses_kind kind;
    size_t size;

    uses_event_kind(request, use, &kind);
    return uses_counts_add(uses->counts, &kind) ||
           (uses_event_pack(request, use, partition, true, event, sizeof event, &size) == QH_OK &&
            uses_counts_put(uses->counts, &kind, (struct bytes){event, size},
                            node_unix_ms(request->node)));
}

/* Handle a use that cannot be recorded. If the record is @required, the result is withheld. */
static void miss(struct uses *uses, struct request *request, bool required)
{
    if (required && request->response->error == QH_OK) {
        atomic_fetch_add(&uses->refused, 1);
        request_withhold(request, QH_EUNRECORDED,
                         "the node cannot write its record: ask another one, and see its log");
    }
}

/* Returns true if the writer has taken over the request. Inside view_enter(). */
static bool record(struct uses *uses, struct request *request, const struct use *use,
                   const struct directory_partition *partition)
{
    bool required = partition->rules.uses_required;
    enum fate fate = choose(uses, request, &partition->rules);

    if (fate == FATE_NONE) {
        return false;
    }
    if (atomic_load(&uses->ending)) {
        if (request->response->error == QH_OK) {
            request_withhold(request, QH_ECANCELED, "the node is stopping: ask another one");
        }
        return false;
    }
    if (required && atomic_load(&uses->failing)) {
        miss(uses, request, true);
        return false;
    }
    if (fate == FATE_COUNT && count(uses, request, use, partition)) {
        return false;
    }
    if (write_down(uses, request, use, partition)) {
        return true;
    }
    miss(uses, request, required);
    return false;
}

bool uses_record(struct request *request)
{
    struct uses *uses = request->node->uses;
    const ProtobufCBinaryData *id = &request->message->partition;
    const struct directory_partition *partition;
    bool taken = false;
    struct use use;

    if (!uses_event_describe(request, &use) || id->len != PARTITION_ID_SIZE) {
        return false;
    }
    atomic_fetch_add(&uses->inside, 1);
    view_enter();
    partition = directory_partition(view_directory(request->node->view), id->data);
    if (partition != NULL) {
        taken = record(uses, request, &use, partition);
    }
    view_leave();
    atomic_fetch_sub(&uses->inside, 1);
    return taken;
}

void uses_end(struct uses *uses)
{
    atomic_store(&uses->ending, true);
    uses_queue_wake(uses->queue);
}

bool uses_ended(struct uses *uses)
{
    return atomic_load(&uses->ended);
}

bool uses_look(struct uses *uses, struct uses_place *ret_place, struct uses_head *ret_head)
{
    return uses_writer_look(uses->writer, ret_place, ret_head);
}

bool uses_look_back(struct uses *uses, struct uses_place *ret_place, struct uses_head *ret_head)
{
    uses_queue_wake(uses->queue);
    uses_writer_wait(uses->writer);
    return uses_look(uses, ret_place, ret_head);
}

struct uses_anchors *uses_anchors(struct uses *uses)
{
    return &uses->anchors;
}

/* ---- the writer ---- */

/* Make an entry from the kind's event, followed by the fields that are only known now. Returns NULL
 * if the entry is too large or memory is short. */
static struct uses_entry *entry_of(const struct uses_count *counted, uint64_t now_unix_ms)
{
    Quadhsm__AuditEvent rest;
    struct uses_entry *entry;
    size_t size;

    quadhsm__audit_event__init(&rest);
    rest.unix_ms = now_unix_ms;
    rest.count = counted->count;
    rest.since_unix_ms = counted->since_unix_ms;
    size = counted->event_size + quadhsm__audit_event__get_packed_size(&rest);
    if (size > USES_BODY_SIZE_MAX) {
        return NULL;
    }
    entry = calloc(1, sizeof *entry + size);
    if (entry != NULL) {
        entry->count = counted->count;
        entry->size = size;
        memcpy(entry->event, counted->event, counted->event_size);
        (void)quadhsm__audit_event__pack(&rest, entry->event + counted->event_size);
    }
    return entry;
}

/* Prepend an entry for each counted kind of use to @list. */
static struct uses_entry *add_counts(struct uses *uses, struct uses_entry *list)
{
    struct uses_count *counted;
    unsigned number;

    uses_counts_take(uses->counts, &counted, &number);
    for (unsigned i = 0; i < number; i++) {
        struct uses_entry *entry = entry_of(&counted[i], node_unix_ms(uses->node));

        if (entry != NULL) {
            entry->next = list;
            list = entry;
        }
        free(counted[i].event);
    }
    free(counted);
    atomic_store(&uses->failures, 0);
    return list;
}

static void *run(void *data)
{
    struct uses *uses = data;
    uint64_t counts_ms = clock_monotonic_ms();

    view_thread_begin();
    while (!atomic_load(&uses->stopping)) {
        /* Read this first, so that every earlier use is in the list or in the counts. */
        bool last = atomic_load(&uses->ending) && atomic_load(&uses->inside) == 0;
        bool ending = atomic_load(&uses->ending) && !atomic_load(&uses->ended);
        struct uses_entry *list = uses_queue_take(uses->queue, ending ? 1 : LOOK_MS);
        uint64_t now_ms = clock_monotonic_ms();

        if (last || now_ms - counts_ms >= USES_COUNT_MS) {
            counts_ms = now_ms;
            list = add_counts(uses, list);
        }
        uses_writer_resume(uses->writer);
        if (list != NULL || atomic_load(&uses->failing)) {
            atomic_store(&uses->failing, !uses_writer_write(uses->writer, list));
        }
        if (last) {
            uses_writer_rest(uses->writer);
            atomic_store(&uses->ended, true);
        }
    }
    view_thread_end();
    return NULL;
}

/* ---- start and stop ---- */

static QH_RESULT start_thread(struct uses *uses)
{
    sigset_t all, before;
    int failed;

    (void)sigfillset(&all); /* only the main thread handles signals */
    (void)pthread_sigmask(SIG_SETMASK, &all, &before);
    failed = pthread_create(&uses->thread, NULL, run, uses);
    (void)pthread_sigmask(SIG_SETMASK, &before, NULL);
    return failed == 0 ? QH_OK : QH_ESYSTEM;
}

static void release(struct uses *uses)
{
    uses_writer_free(uses->writer);
    uses_queue_free(uses->queue);
    uses_counts_free(uses->counts);
    free(uses);
}

QH_RESULT uses_start(struct node *node)
{
    struct uses *uses = calloc(1, sizeof *uses);
    enum qh_err err;

    if (uses == NULL) {
        return QH_ENOMEM;
    }
    uses->node = node;
    err = uses_counts_new(&uses->counts);
    if (err == QH_OK) {
        err = uses_queue_new(node, &uses->queue);
    }
    if (err == QH_OK) {
        err = uses_writer_new(node, &uses->refused, &uses->writer);
    }
    if (err == QH_OK) {
        err = start_thread(uses);
    }
    if (err != QH_OK) {
        release(uses);
        return err;
    }
    node->uses = uses;
    node->record = uses_record;
    if (node->config->audit_syslog || node->config->audit_file != NULL) {
        node->tell = tell;
    }
    return QH_OK;
}

void uses_free(struct node *node)
{
    struct uses *uses = node->uses;

    node->record = NULL;
    node->tell = NULL;
    node->uses = NULL;
    atomic_store(&uses->stopping, true);
    uses_end(uses);
    (void)pthread_join(uses->thread, NULL);
    release(uses);
}
