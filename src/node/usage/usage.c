/* The usage log: decides which uses are recorded, and runs the writer thread. */
#include "node/usage/usage.h"

#include <sched.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/os/thread.h"
#include "hsm/directory.h"
#include "node/audit/event.h"
#include "node/request/node.h"
#include "node/request/used_keys.h"
#include "node/usage/event.h"
#include "node/usage/queue.h"
#include "node/usage/writer.h"
#include "proto/audit.pb-c.h"
#include "raft-glue/replica.h"

#define LOOK_MS 1000u  /* the writer checks the time at least this often */
#define FLUSH_MS 5000u /* how long usage_flush() waits */

struct usage {
    struct node *node;
    struct usage_counts *counts;
    struct usage_queue *queue;
    struct usage_writer *writer;
    struct thread thread;
    struct pulse pulse;
    _Atomic bool sending_away; /* see usage_send_away() */
    _Atomic bool ending, ended, stopping;
    _Atomic bool failing;      /* the usage log cannot be written */
    _Atomic unsigned waits_ms; /* the last result of usage_wait_ms() */
    _Atomic unsigned inside;   /* threads that are in usage_record() */
    /* Since the counts were written: refused uses and changes, and use.of_stranger. */
    _Atomic unsigned failures, strangers;
    _Atomic uint64_t refused;
    _Atomic uint64_t flushes_asked;
    struct mutex mutex; /* protects the next two fields; only the writer changes them */
    struct condition flushed;
    uint64_t flushes_done;
};

/* ---- any thread ---- */

/* No rule of a partition lets a key be handed out without an event, or hides a refusal. */
static const struct rules *rules_for(const struct request *request,
                                     const struct directory_partition *partition)
{
    static const struct rules handed_out = {.uses = QUADHSM__USE_DETAIL__USE_DETAIL_ALL,
                                            .uses_required = true};
    static const struct rules refused = {.uses = QUADHSM__USE_DETAIL__USE_DETAIL_FAILURES};
    Quadhsm__Request__OpCase op_case = request->message->op_case;
    /* Such a key can also leave by being wrapped or read. */
    bool may_leave = request->used_keys != NULL && request->used_keys->has_hand_out &&
                     op_case != QUADHSM__REQUEST__OP_USE &&
                     op_case != QUADHSM__REQUEST__OP_USE_LONG;

    if (op_case != QUADHSM__REQUEST__OP_HAND_OUT && !may_leave) {
        return &partition->rules;
    }
    if (request->response->error == QH_OK) {
        return &handed_out;
    }
    return partition->rules.uses == QUADHSM__USE_DETAIL__USE_DETAIL_NONE ? &refused
                                                                         : &partition->rules;
}

/* How the use in an answer is recorded. */
enum fate { FATE_NONE, FATE_COUNT, FATE_WRITE };

/* A refused use gets none. It may not even have a key, if its name was not resolved. */
static bool gets_receipt(const struct request *request)
{
    return request->response->error == QH_OK &&
           request->message->op_case == QUADHSM__REQUEST__OP_USE && request->message->use->receipt;
}

static enum fate choose(struct usage *usage, const struct request *request, const struct use *use,
                        const struct rules *rules)
{
    bool done = request->response->error == QH_OK;

    if (gets_receipt(request)) {
        return FATE_WRITE;
    }
    if (use->only_if_all && rules->uses != QUADHSM__USE_DETAIL__USE_DETAIL_ALL) {
        return FATE_NONE;
    }
    if (use->of_stranger) {
        return atomic_fetch_add(&usage->strangers, 1) < USAGE_STRANGERS_MAX ? FATE_WRITE
                                                                            : FATE_COUNT;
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
        /* A client that only fails must not push everything else out of the usage log. */
        return atomic_fetch_add(&usage->failures, 1) < USAGE_FAILURES_MAX ? FATE_WRITE : FATE_COUNT;
    }
    return rules->uses == QUADHSM__USE_DETAIL__USE_DETAIL_FAILURES ? FATE_NONE : FATE_COUNT;
}

/* Does the answer reveal what the key computed? "Invalid" is such a result. It is withheld like the
 * others in a partition that wants each use recorded. */
static bool has_result(const struct request *request, const struct rules *rules)
{
    switch (request->response->error) {
    case QH_OK:
        return true;
    case QH_ESIGNATURE:
    case QH_ECIPHERTEXT:
    case QH_EWRAPPED:
        return rules->uses_required || rules->uses == QUADHSM__USE_DETAIL__USE_DETAIL_ALL;
    default:
        return false;
    }
}

/* Queue the use for the writer. Returns false if the event is too large, memory is short or the
 * queue is full. Inside view_enter(). */
static bool write_down(struct usage *usage, struct request *request, const struct use *use,
                       const struct directory_partition *partition)
{
    const struct rules *rules = rules_for(request, partition);
    uint8_t event[USAGE_BODY_SIZE_MAX];
    struct usage_entry *entry;
    size_t size;

    if (usage_event_pack(request, use, partition, false, event, sizeof event, &size) != QH_OK) {
        return false;
    }
    entry = calloc(1, sizeof *entry + size);
    if (entry == NULL) {
        return false;
    }
    entry->request = request;
    entry->has_result = has_result(request, rules);
    entry->required = rules->uses_required;
    entry->count = 1;
    entry->size = size;
    memcpy(entry->event, event, size);
    if (gets_receipt(request)) {
        entry->receipt = true;
        entry->has_public_key = usage_event_public_key(request, use, entry->public_key);
    }
    if (!usage_queue_push(usage->queue, entry)) {
        free(entry);
        return false;
    }
    return true;
}

static void push_event(struct node *node, struct bytes event, bool foreign)
{
    struct usage_entry *entry =
        foreign || event.size <= USAGE_BODY_SIZE_MAX ? calloc(1, sizeof *entry + event.size) : NULL;

    if (entry != NULL) {
        entry->foreign = foreign;
        entry->count = 1;
        entry->size = event.size;
        memcpy(entry->event, event.base, event.size);
    }
    if (entry == NULL || !usage_queue_push(node->usage->queue, entry)) {
        free(entry);
        (foreign ? usage_writer_miss : usage_writer_lose)(node->usage->writer);
    }
}

static void tell(struct node *node, struct bytes event)
{
    push_event(node, event, true);
}

static void keep(struct node *node, struct bytes event)
{
    push_event(node, event, false);
}

/* Returns false if the use cannot be counted, for example because there are too many kinds of uses.
 * Inside view_enter(). */
static bool count(struct usage *usage, const struct request *request, const struct use *use,
                  const struct directory_partition *partition)
{
    uint8_t event[USAGE_BODY_SIZE_MAX];
    struct usage_kind kind;
    size_t size;

    usage_event_kind(request, use, partition, &kind);
    return usage_counts_add(usage->counts, &kind) ||
           (usage_event_pack(request, use, partition, true, event, sizeof event, &size) == QH_OK &&
            usage_counts_put(usage->counts, &kind, (struct bytes){event, size},
                             node_unix_ms(request->node)));
}

/* Handle a use that cannot be recorded. If the usage log is required, the result is withheld. */
static void miss(struct usage *usage, struct request *request, const struct rules *rules)
{
    if (rules->uses_required && has_result(request, rules)) {
        atomic_fetch_add(&usage->refused, 1);
        request_withhold(request, QH_EUNRECORDED, USAGE_UNRECORDED);
    } else {
        usage_writer_lose(usage->writer);
    }
}

/* Returns true if the writer has taken over the request. Inside view_enter(). */
static bool record(struct usage *usage, struct request *request, const struct use *use,
                   const struct directory_partition *partition)
{
    const struct rules *rules = rules_for(request, partition);
    enum fate fate = choose(usage, request, use, rules);

    if (fate == FATE_NONE) {
        return false;
    }
    if (atomic_load(&usage->ending)) {
        if (has_result(request, rules)) {
            request_withhold(request, QH_ECANCELED, "the node is stopping: ask another one");
        }
        return false;
    }
    if (fate == FATE_WRITE && atomic_load(&usage->sending_away)) {
        if (has_result(request, rules)) {
            request_withhold(request, QH_EBUSY, NODE_DISK_STALLED);
        } else {
            (void)count(usage, request, use, partition);
        }
        return false;
    }
    if (rules->uses_required && atomic_load(&usage->failing)) {
        miss(usage, request, rules);
        return false;
    }
    if (fate == FATE_COUNT && count(usage, request, use, partition)) {
        return false;
    }
    if (write_down(usage, request, use, partition)) {
        return true;
    }
    miss(usage, request, rules);
    return false;
}

QH_RESULT usage_judge(const struct usage *usage, const struct rules *rules)
{
    if ((rules->uses_required || rules->hand_out) && atomic_load(&usage->failing)) {
        return QH_EUNRECORDED;
    }
    return (rules->uses == QUADHSM__USE_DETAIL__USE_DETAIL_ALL || rules->hand_out) &&
                   (atomic_load(&usage->sending_away) ||
                    atomic_load(&usage->waits_ms) >= REPLICA_DISK_LIMIT_MS)
               ? QH_EBUSY
               : QH_OK;
}

/* Clients find the role of a user by trying roles in turn. Such a miss checks no password. */
static bool seeks_role(const struct request *request, const struct directory *directory)
{
    const Quadhsm__Request *message = request->message;
    bool missed = message->op_case == QUADHSM__REQUEST__OP_USER_LOGIN &&
                  request->response->error == QH_ENOTFOUND && request->user_name[0] == '\0';

    for (unsigned i = 0; missed && i < directory->user_count; i++) {
        const struct directory_user *user = &directory->users[i];

        if (strcmp(user->name, message->user_login->name) == 0 &&
            (hsm_role_is_of_cluster(user->role) || message->partition.len != PARTITION_ID_SIZE ||
             memcmp(user->partition, message->partition.data, PARTITION_ID_SIZE) == 0)) {
            return true;
        }
    }
    return false;
}

/* A refusal that is meant for no partition is recorded if its client may use a partition that
 * records all. Inside view_enter(). */
static const struct directory_partition *partition_of_stranger(const struct request *request)
{
    static const struct directory_partition all = {.rules.uses =
                                                       QUADHSM__USE_DETAIL__USE_DETAIL_ALL};
    const struct directory *directory = view_directory(request->node->view);
    const struct directory_client *client = directory_client_of(directory, request->fingerprint);
    const struct directory_partition *meant = audit_event_partition(request);

    if (seeks_role(request, directory)) {
        return NULL;
    }
    if (meant != NULL || request->wrong_pin) {
        return meant != NULL ? meant : &all;
    }
    for (unsigned i = 0; client != NULL && i < directory->partition_count; i++) {
        if (directory->partitions[i].rules.uses == all.rules.uses &&
            directory_client_may(client, directory->partitions[i].id)) {
            return &all;
        }
    }
    return NULL;
}

bool usage_record(struct request *request)
{
    struct usage *usage = request->node->usage;
    const ProtobufCBinaryData *id = &request->message->partition;
    const struct directory_partition *partition;
    bool taken = false;
    struct use use;

    if (!usage_event_describe(request, &use) ||
        (id->len != PARTITION_ID_SIZE && !use.of_stranger)) {
        return false;
    }
    atomic_fetch_add(&usage->inside, 1);
    view_enter();
    partition = use.of_stranger
                    ? partition_of_stranger(request)
                    : directory_partition(view_directory(request->node->view), id->data);
    if (partition != NULL) {
        taken = record(usage, request, &use, partition);
    } else if (request->response->error == QH_OK) {
        /* The partition's rules went with it, and they may have asked for an event. */
        request_withhold(request, QH_EBUSY, "the node has just lost the partition: ask again");
    }
    view_leave();
    atomic_fetch_sub(&usage->inside, 1);
    return taken;
}

unsigned usage_wait_ms(struct usage *usage, unsigned interval_ms)
{
    unsigned waits_ms = pulse_look(&usage->pulse, interval_ms);

    atomic_store(&usage->waits_ms, waits_ms);
    return waits_ms;
}

void usage_send_away(struct usage *usage, bool on)
{
    struct request *request;
    bool withholds = false;

    atomic_store(&usage->sending_away, on);
    while (on && (request = usage_queue_take_back(usage->queue, &withholds)) != NULL) {
        if (withholds) {
            request_withhold(request, QH_EBUSY, NODE_DISK_STALLED);
        }
        request_deliver(request);
    }
}

void usage_end(struct usage *usage)
{
    atomic_store(&usage->ending, true);
    usage_queue_wake(usage->queue);
}

bool usage_ended(struct usage *usage)
{
    return atomic_load(&usage->ended);
}

void usage_flush(struct usage *usage)
{
    uint64_t until_ms = clock_monotonic_ms() + FLUSH_MS;
    uint64_t number = atomic_fetch_add(&usage->flushes_asked, 1) + 1;

    usage_queue_wake(usage->queue);
    mutex_lock(&usage->mutex);
    while (usage->flushes_done < number &&
           condition_wait_until(&usage->flushed, &usage->mutex, until_ms)) {
    }
    mutex_unlock(&usage->mutex);
}

bool usage_needs_export(const struct usage *usage)
{
    return usage_writer_needs_export(usage->writer);
}

void usage_note_export(struct usage *usage, uint64_t last)
{
    usage_writer_note_export(usage->writer, last);
}

bool usage_look(struct usage *usage, struct usage_place *ret_place, struct usage_head *ret_head)
{
    return usage_writer_look(usage->writer, ret_place, ret_head);
}

bool usage_look_back(struct usage *usage, struct usage_place *ret_place,
                     struct usage_head *ret_head)
{
    usage_queue_wake(usage->queue);
    usage_writer_wait(usage->writer);
    return usage_look(usage, ret_place, ret_head);
}

/* ---- the writer ---- */

/* Make an entry from the kind's event, followed by the fields that are only known now. Returns NULL
 * if the entry is too large or memory is short. */
static struct usage_entry *entry_of(const struct usage_count *counted, uint64_t now_unix_ms)
{
    Quadhsm__AuditEvent rest;
    struct usage_entry *entry;
    size_t size;

    quadhsm__audit_event__init(&rest);
    rest.unix_ms = now_unix_ms;
    rest.count = counted->count;
    rest.since_unix_ms = counted->since_unix_ms;
    size = counted->event_size + quadhsm__audit_event__get_packed_size(&rest);
    if (size > USAGE_BODY_SIZE_MAX) {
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
static struct usage_entry *add_counts(struct usage *usage, struct usage_entry *list)
{
    MEMORY_SCOPED struct usage_count *counted = NULL;
    unsigned number;

    usage_counts_take(usage->counts, &counted, &number);
    for (unsigned i = 0; i < number; i++) {
        struct usage_entry *entry = entry_of(&counted[i], node_unix_ms(usage->node));

        if (entry != NULL) {
            entry->next = list;
            list = entry;
        }
        free(counted[i].event);
    }
    atomic_store(&usage->failures, 0);
    atomic_store(&usage->strangers, 0);
    return list;
}

static void note_flushed(struct usage *usage, uint64_t number)
{
    mutex_lock(&usage->mutex);
    usage->flushes_done = number;
    condition_broadcast(&usage->flushed);
    mutex_unlock(&usage->mutex);
}

static void *run(void *data)
{
    struct usage *usage = data;
    uint64_t counts_ms = clock_monotonic_ms();

    view_thread_begin();
    while (!atomic_load(&usage->stopping)) {
        /* Read this first, so that every earlier use is in the list or in the counts. */
        bool last = atomic_load(&usage->ending) && atomic_load(&usage->inside) == 0;
        bool ending = atomic_load(&usage->ending) && !atomic_load(&usage->ended);
        struct usage_entry *list = usage_queue_take(usage->queue, ending ? 1 : LOOK_MS);
        uint64_t now_ms = clock_monotonic_ms();
        uint64_t asked = atomic_load(&usage->flushes_asked);
        bool flushes = asked > usage->flushes_done;

        pulse_beat(&usage->pulse);
        if (last || flushes || now_ms - counts_ms >= USAGE_COUNT_MS) {
            counts_ms = now_ms;
            list = add_counts(usage, list);
        }
        usage_writer_resume(usage->writer);
        usage_writer_tick(usage->writer, now_ms);
        if (list != NULL || atomic_load(&usage->failing)) {
            atomic_store(&usage->failing, !usage_writer_write(usage->writer, list));
        }
        if (flushes) {
            note_flushed(usage, asked);
        }
        if (last) {
            usage_writer_rest(usage->writer);
            atomic_store(&usage->ended, true);
        }
        pulse_rest(&usage->pulse);
    }
    view_thread_end();
    return NULL;
}

/* ---- start and stop ---- */

static void release(struct usage *usage)
{
    usage_writer_free(usage->writer);
    usage_queue_free(usage->queue);
    usage_counts_free(usage->counts);
    free(usage);
}

QH_RESULT usage_start(struct node *node)
{
    struct usage *usage = calloc(1, sizeof *usage);
    enum qh_err err;

    if (usage == NULL) {
        return QH_ENOMEM;
    }
    usage->node = node;
    mutex_init(&usage->mutex);
    condition_init(&usage->flushed);
    err = usage_counts_new(&usage->counts);
    if (err == QH_OK) {
        err = usage_queue_new(node, &usage->queue);
    }
    if (err == QH_OK) {
        err = usage_writer_new(node, usage->queue, &usage->pulse, &usage->refused, &usage->writer);
    }
    if (err == QH_OK) {
        err = thread_start(run, usage, 0, &usage->thread);
    }
    if (err != QH_OK) {
        release(usage);
        return err;
    }
    node->usage = usage;
    node->record = usage_record;
    node->keep = keep;
    if (node->config->audit_syslog || node->config->audit_file != NULL) {
        node->tell = tell;
    }
    return QH_OK;
}

void usage_free(struct node *node)
{
    struct usage *usage = node->usage;

    node->record = NULL;
    node->tell = node->keep = NULL;
    node->usage = NULL;
    atomic_store(&usage->stopping, true);
    usage_end(usage);
    thread_join(&usage->thread);
    /* The writer may have answered a request whose thread has not left usage_record() yet. */
    while (atomic_load(&usage->inside) > 0) {
        (void)sched_yield();
    }
    release(usage);
}
