/* Destroys the objects of a partition.
 *
 *   SCANNING --> (all examined, nothing in flight) --> ENDING --> answered
 *      ^                     |                            |
 *      +---------------------+----------------------------+  a transaction was refused
 *
 * The tombstone of a version needs the settings of its name, so name objects go in a second scan.
 *
 * The partition's record holds the id of the request that started this, and every transaction
 * compares this record. If another change modifies the record, the transactions are refused. They
 * are then built again, provided that the id is still there. The id also survives the failure of
 * this node: a repeated request finds it and continues. */
#include "node/partition/wipe.h"

#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "hsm/named.h"
#include "hsm/record.h"
#include "node/control/change_list_private.h"
#include "node/control/control.h"
#include "node/control/trash.h"
#include "node/object/bury.h"
#include "node/object/to_trash.h"
#include "node/request/node.h"
#include "wire/frame.h"

struct wipe { /* request->state */
    struct request *request;
    unsigned in_flight;
    bool ending;  /* the transaction in flight removes the id from the record */
    bool scanned; /* every object was examined */
    bool refused;
    bool has_names;      /* the scan has met a name object */
    bool takes_names;    /* this is the second scan */
    bool is_trash_clear; /* no outdated record there would outlast its object's new one */
    struct to_trash_search outdated;
    enum qh_err err;          /* the first error */
    struct record_key after;  /* the last object examined; size 0: none */
    struct record_key key;    /* the key of the partition's record */
    uint64_t record_revision; /* the revision of the record that holds the id */
};

static void tick(struct wipe *wipe);

static const struct store *store_of(const struct wipe *wipe)
{
    return control_store(wipe->request->node->control);
}

static void on_result(void *data, const struct propose_result *result)
{
    struct wipe *wipe = data;

    wipe->in_flight--;
    if (result->outcome == PROPOSE_REFUSED) {
        wipe->refused = true;
    } else if (result->outcome == PROPOSE_FAILED && wipe->err == QH_OK) {
        wipe->err = result->err == QH_ETIMEOUT ? QH_ENOQUORUM : result->err;
    }
    tick(wipe);
}

/* ---- transactions ---- */

/* Propose @list on condition that the partition's record is unchanged, and empty the list. */
static QH_RESULT propose(struct wipe *wipe, struct change_list *list)
{
    enum qh_err err;

    change_compare(list, TXN_AT_REVISION, record_key_bytes(&wipe->key), wipe->record_revision);
    err = change_list_propose(list, control_replica(wipe->request->node->control), WIPE_TIMEOUT_MS,
                              on_result, wipe);
    change_list_clear(list);
    wipe->in_flight += err == QH_OK;
    return err;
}

struct batch {
    struct wipe *wipe;
    uint64_t until_unix_s; /* the objects stay in the trash until then; 0: no trash */
    struct record_key keys[WIPE_DELETES_MAX];
    unsigned count, visits;
    size_t size; /* bytes of the values that go to the trash */
    struct record_key last;
};

/* An object takes one write, one for its tombstone, and one for its value in the trash. */
static bool is_full(const struct batch *batch)
{
    return batch->until_unix_s > 0
               ? batch->count == WIPE_TRASH_MAX || batch->size >= WIPE_TRASH_SIZE_MAX
               : batch->count == WIPE_DELETES_MAX;
}

/* An object that does not open may be destroyed, as in a request to destroy a single object. */
static bool may_go(struct wipe *wipe, const struct store_record *record)
{
    const struct view_object *found;
    const uint8_t *partition, *id;

    if (!record_key_is_object(record->key, &partition, &id)) {
        return false;
    }
    found = view_object(wipe->request->node->view, partition, id);
    if (found != NULL && named_is_head(found->object) && !wipe->takes_names) {
        wipe->has_names = true;
        return false;
    }
    return found == NULL || object_flag(found->object, CKA_DESTROYABLE);
}

static bool visit_object(void *data, const struct store_record *record)
{
    struct batch *batch = data;

    if (record->key.size > sizeof batch->last.base) {
        return false;
    }
    memcpy(batch->last.base, record->key.base, record->key.size);
    batch->last.size = record->key.size;
    if (may_go(batch->wipe, record)) {
        batch->keys[batch->count++] = batch->last;
        batch->size += record->value.size;
    }
    return !is_full(batch) && ++batch->visits < WIPE_VISITS_MAX;
}

/* A repeated request may run at another node meanwhile. Without the compare, both nodes would put
 * the object into the trash, under different times. */
static void remove_object(const struct object_context *context, const struct store *store,
                          const struct record_key *key, uint64_t until_unix_s,
                          struct change_list *list)
{
    const uint8_t *partition, *id;
    struct store_record record;

    QH_ASSERT(store_get(store, record_key_bytes(key), &record));
    QH_ASSERT(record_key_is_object(record.key, &partition, &id));
    change_compare(list, TXN_AT_REVISION, record.key, record.mod_revision);
    bury_destroyed(context, store, id, list);
    if (until_unix_s > 0) {
        struct record_key in_trash = record_key_destroyed(until_unix_s, partition, id);

        change_put(list, record_key_bytes(&in_trash), record.value);
    }
    change_delete(list, record.key);
}

/* Destroy the next objects, starting after the previous batch. */
static QH_RESULT build_batch(struct wipe *wipe, struct change_list *list)
{
    struct record_key prefix = record_prefix_objects(wipe->request->message->partition.data);
    struct batch batch = {.wipe = wipe};
    struct object_context context;
    VIEW_SCOPED;
    enum qh_err err = object_context_open(wipe->request, &context);

    if (err != QH_OK) {
        return err;
    }
    batch.until_unix_s = trash_until_unix_s(wipe->request->node);
    store_scan(store_of(wipe), record_key_bytes(&prefix), record_key_bytes(&wipe->after),
               visit_object, &batch);
    if (batch.last.size == 0) {
        wipe->scanned = true;
        return QH_OK;
    }
    wipe->after = batch.last;
    for (unsigned i = 0; i < batch.count; i++) {
        remove_object(&context, store_of(wipe), &batch.keys[i], batch.until_unix_s, list);
    }
    return list->err;
}

static QH_RESULT propose_batch(struct wipe *wipe)
{
    struct change_list list = {.err = QH_OK};
    enum qh_err err = build_batch(wipe, &list);

    if (err != QH_OK || list.count == 0) {
        change_list_clear(&list);
        return err;
    }
    return propose(wipe, &list);
}

static QH_RESULT propose_outdated(struct wipe *wipe)
{
    struct change_list list = {.err = QH_OK};
    struct object_context context;
    enum qh_err err;

    view_enter();
    wipe->outdated.from_unix_s = trash_until_unix_s(wipe->request->node) + 1;
    err = object_context_open(wipe->request, &context);
    if (err == QH_OK) {
        err = to_trash_drop_next(&context, store_of(wipe), &wipe->outdated, &list);
    }
    view_leave();
    wipe->is_trash_clear = wipe->outdated.count == 0;
    if (err != QH_OK || wipe->is_trash_clear) {
        change_list_clear(&list);
        return err;
    }
    return propose(wipe, &list);
}

/* Propose the partition's record without the request's id. */
static QH_RESULT propose_end(struct wipe *wipe, Qhrec__Partition *message)
{
    const struct keyring *keyring = control_keyring(wipe->request->node->control);
    struct change_list list = {.err = QH_OK};
    enum qh_err err;

    wire_allocator.free(wire_allocator.allocator_data, message->init.data);
    message->init = (ProtobufCBinaryData){0, NULL};
    err = change_put_sealed(&list, keyring, store_of(wipe), &wipe->key, &message->base);
    if (err != QH_OK) {
        return err;
    }
    wipe->ending = true;
    return propose(wipe, &list);
}

/* ---- the steps ---- */

static void run_tick(struct request *request)
{
    tick(request->state);
}

/* Propose as many batches as may be in flight. If objects remain and nothing is in flight, set
 * *ret_later. The scan then yields, because other requests wait for this thread. */
static QH_RESULT scan(struct wipe *wipe, bool *ret_later)
{
    enum qh_err err = QH_OK;

    for (unsigned i = 0; err == QH_OK && i < WIPE_IN_FLIGHT_MAX && !wipe->scanned &&
                         wipe->in_flight < WIPE_IN_FLIGHT_MAX;
         i++) {
        err = wipe->is_trash_clear ? propose_batch(wipe) : propose_outdated(wipe);
    }
    *ret_later = err == QH_OK && !wipe->scanned && wipe->in_flight == 0;
    return err;
}

static void start_again(struct wipe *wipe)
{
    wipe->scanned = wipe->refused = wipe->ending = wipe->is_trash_clear = false;
    wipe->after.size = wipe->outdated.after.size = 0;
}

/* Take one step from the current record. Sets *ret_done if the request can be answered. */
static QH_RESULT step(struct wipe *wipe, bool *ret_done, bool *ret_later)
{
    const struct keyring *keyring = control_keyring(wipe->request->node->control);
    struct bytes id = wire_span(wipe->request->message->request_id);
    MESSAGE_SCOPED ProtobufCMessage *message = NULL;
    struct store_record record;
    enum qh_err err = keyring != NULL
                          ? record_load(keyring, store_of(wipe), &wipe->key,
                                        &qhrec__partition__descriptor, &message, &record)
                          : QH_ELOCKED;

    if (err != QH_OK) {
        return err;
    }
    if (bytes_compare(wire_span(((Qhrec__Partition *)message)->init), id) != 0) {
        *ret_done = wipe->in_flight == 0;
        return QH_OK;
    }
    wipe->record_revision = record.mod_revision;
    if (wipe->in_flight == 0 && wipe->refused) {
        start_again(wipe);
    }
    if (!wipe->scanned && !wipe->refused) {
        err = scan(wipe, ret_later);
    }
    if (err != QH_OK || !wipe->scanned || wipe->in_flight > 0 || wipe->ending) {
        return err;
    }
    if (wipe->has_names && !wipe->takes_names) {
        start_again(wipe);
        wipe->takes_names = *ret_later = true;
        return QH_OK;
    }
    return propose_end(wipe, (Qhrec__Partition *)message);
}

static void tick(struct wipe *wipe)
{
    bool done = false, later = false;

    if (wipe->err == QH_OK) {
        wipe->err = step(wipe, &done, &later);
    }
    if (done) {
        request_answer(wipe->request, QH_OK, NULL);
    } else if (wipe->err != QH_OK && wipe->in_flight == 0) {
        request_answer(
            wipe->request, wipe->err,
            "the PINs of co and cu are gone, but not yet all objects: initialize it again");
    } else if (later) {
        request_run_on(wipe->request, REQUEST_CONTROL, run_tick);
    }
}

void wipe_run(struct request *request)
{
    struct wipe *wipe = request_state_new(request, sizeof *wipe, free);

    if (wipe == NULL) {
        request_answer(request, QH_ENOMEM, NULL);
        return;
    }
    wipe->request = request;
    wipe->key = record_key_partition(request->message->partition.data);
    tick(wipe);
}
