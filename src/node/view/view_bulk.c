/* Opens the objects of a store, while another thread indexes them. */
#include "node/view/view_bulk.h"

#include <stdlib.h>

#include "base/os/scoped_linux.h"
#include "base/os/thread.h"
#include "store/record.h"

#define STEP 256u /* entries that are passed on at once */
#define AHEAD 4u  /* slots whose memory is on its way to the cache */
#define CACHE_LINE_SIZE 64u
#define PREFETCH_SIZE 448u /* bytes; about the record or the entry of a small key */

struct bulk {
    struct view_index *index;
    struct record_at *slots;     /* by create_revision, and then by key */
    struct view_entry **entries; /* of each opened slot; NULL: the object is left out */
    size_t count, room;
    pthread_mutex_t mutex; /* protects the following */
    pthread_cond_t passed;
    size_t opened;  /* slots that have entries */
    bool ended;     /* no further slot will get one */
    size_t indexed; /* slots that are done; this and @err are the indexing thread's */
    enum qh_err err;
};

static bool list_record(void *data, const struct store_record *record)
{
    struct bulk *bulk = data;

    bulk->slots[bulk->count++] = (struct record_at){record->create_revision, record->origin};
    return bulk->count < bulk->room;
}

/* The order of the slots is not that of the records in memory, so the processor cannot foresee it.
 * A prefetch never faults. gcc drops calls of a function that only prefetches, unless it is inline.
 */
static inline __attribute__((always_inline)) void prefetch(const void *base, size_t size)
{
    for (size_t at = 0; at < size; at += CACHE_LINE_SIZE) {
        __builtin_prefetch((const void *)((uintptr_t)base + at));
    }
}

/* ---- the indexing thread ---- */

/* Wait for slots after the first @done ones. Returns how many have entries, or @done if no further
 * one will. */
static size_t wait_opened(struct bulk *bulk, size_t done)
{
    LOCK_SCOPED(&bulk->mutex);

    while (bulk->opened == done && !bulk->ended) {
        (void)pthread_cond_wait(&bulk->passed, &bulk->mutex);
    }
    return bulk->opened;
}

static void index_all(struct bulk *bulk)
{
    size_t opened;

    while ((opened = wait_opened(bulk, bulk->indexed)) > bulk->indexed) {
        while (bulk->indexed < opened) {
            struct view_entry *entry = bulk->entries[bulk->indexed];

            if (bulk->indexed + AHEAD < opened) {
                prefetch(bulk->entries[bulk->indexed + AHEAD], PREFETCH_SIZE);
                prefetch(bulk->slots[bulk->indexed + AHEAD].record, 2 * CACHE_LINE_SIZE);
            }
            bulk->err = entry != NULL ? view_index_add(bulk->index, entry) : QH_OK;
            if (bulk->err != QH_OK) {
                return;
            }
            bulk->indexed++;
        }
    }
}

static void *run_indexing(void *data)
{
    urcu_memb_register_thread();
    index_all(data);
    urcu_memb_unregister_thread();
    return NULL;
}

/* ---- the caller's thread ---- */

static void pass_on(struct bulk *bulk, size_t opened, bool ended)
{
    LOCK_SCOPED(&bulk->mutex);

    bulk->opened = opened;
    bulk->ended = ended;
    (void)pthread_cond_signal(&bulk->passed);
}

static QH_RESULT open_all(struct bulk *bulk, view_bulk_open open, void *data)
{
    enum qh_err err = QH_OK;
    size_t opened = 0;

    while (err == QH_OK && opened < bulk->count) {
        struct store_record record = store_record_from(bulk->slots[opened].record);
        struct view_entry *entry = NULL;

        if (opened + AHEAD < bulk->count) {
            prefetch(bulk->slots[opened + AHEAD].record, PREFETCH_SIZE);
        }
        err = open(data, &record, &entry);
        if (err == QH_OK) {
            bulk->entries[opened++] = entry;
        }
        if (opened % STEP == 0) {
            pass_on(bulk, opened, false);
        }
    }
    pass_on(bulk, opened, true);
    return err;
}

static QH_RESULT load_slots(struct bulk *bulk, view_bulk_open open, void *data)
{
    struct thread thread;
    bool parallel = thread_start(run_indexing, bulk, 0, &thread) == QH_OK;
    enum qh_err err = open_all(bulk, open, data);

    if (parallel) {
        thread_join(&thread);
    } else {
        index_all(bulk);
    }
    for (size_t i = bulk->indexed; i < bulk->opened; i++) {
        if (bulk->entries[i] != NULL) {
            view_entry_free(bulk->index, bulk->entries[i]);
        }
    }
    return err != QH_OK ? err : bulk->err;
}

QH_RESULT view_bulk_load(struct view_index *index, const struct store_view *records,
                         view_bulk_open open, void *data)
{
    const struct bytes prefix = {(const uint8_t *)"o/", 2};
    struct bulk bulk = {.index = index,
                        .room = store_view_count(records, prefix),
                        .mutex = PTHREAD_MUTEX_INITIALIZER,
                        .passed = PTHREAD_COND_INITIALIZER,
                        .err = QH_OK};
    enum qh_err err = QH_ENOMEM;

    if (bulk.room == 0) {
        return QH_OK;
    }
    bulk.slots = calloc(bulk.room, sizeof bulk.slots[0]);
    bulk.entries = calloc(bulk.room, sizeof bulk.entries[0]);
    if (bulk.slots != NULL && bulk.entries != NULL) {
        store_view_scan(records, prefix, list_record, &bulk);
        /* This is the order of lines, so each object is appended at the end of its lines. */
        err = record_sort(bulk.slots, bulk.count);
    }
    if (err == QH_OK) {
        err = load_slots(&bulk, open, data);
    }
    free(bulk.entries);
    free(bulk.slots);
    return err;
}
