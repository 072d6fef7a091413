/* Opens the objects of a store, while another thread indexes them. */
#include "node/view/view_bulk.h"

#include <stdlib.h>

#include "base/os/scoped_linux.h"
#include "base/os/thread.h"
#include "store/record.h"

#define STEP 256u /* entries that are passed on at once */

/* A slot first holds an object's record. It then holds the entry, or NULL if the object is left
 * out. */
union slot {
    const struct record *record;
    struct view_entry *entry;
};

struct bulk {
    struct view_index *index;
    union slot *slots; /* in the order of the index's lines */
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

    bulk->slots[bulk->count++].record = record->origin;
    return bulk->count < bulk->room;
}

/* Sort in the order of lines, so that each object is appended at the end of its lines. */
static int compare_slots(const void *left, const void *right)
{
    const struct record *first = ((const union slot *)left)->record;
    const struct record *second = ((const union slot *)right)->record;

    if (first->create_revision != second->create_revision) {
        return first->create_revision < second->create_revision ? -1 : 1;
    }
    return bytes_compare(record_key(first), record_key(second));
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
            struct view_entry *entry = bulk->slots[bulk->indexed].entry;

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

        err = open(data, &record, &entry);
        if (err == QH_OK) {
            bulk->slots[opened++].entry = entry;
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
        if (bulk->slots[i].entry != NULL) {
            view_entry_free(bulk->index, bulk->slots[i].entry);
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
    enum qh_err err;

    if (bulk.room == 0) {
        return QH_OK;
    }
    bulk.slots = calloc(bulk.room, sizeof bulk.slots[0]);
    if (bulk.slots == NULL) {
        return QH_ENOMEM;
    }
    store_view_scan(records, prefix, list_record, &bulk);
    qsort(bulk.slots, bulk.count, sizeof bulk.slots[0], compare_slots);
    err = load_slots(&bulk, open, data);
    free(bulk.slots);
    return err;
}
