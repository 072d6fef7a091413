/* Keeps tombstones and the numbers of stored copies in two hash tables. */
#include "node/view/view_lineage.h"

#include <stdlib.h>
#include <string.h>

#include "base/assert.h"

struct place {
    uint8_t partition[PARTITION_ID_SIZE];
    uint8_t id[OBJECT_ID_SIZE];
};

struct element {
    struct cds_lfht_node node;
    struct rcu_head rcu;
    struct place place;
    union {
        struct tombstone tombstone; /* never changes */
        size_t copy_count;          /* only for the writer */
    };
};

static struct place place_of(const uint8_t *partition, const uint8_t *id)
{
    struct place place;

    memcpy(place.partition, partition, sizeof place.partition);
    memcpy(place.id, id, sizeof place.id);
    return place;
}

static unsigned long hash_of(const struct view_table *table, const struct place *place)
{
    return view_table_hash(table, (struct bytes){(const uint8_t *)place, sizeof *place});
}

static int match(struct cds_lfht_node *node, const void *place)
{
    VIEW_RCU_ACQUIRE(node);
    return memcmp(&((struct element *)node)->place, place, sizeof(struct place)) == 0;
}

static struct element *find(const struct view_table *table, struct place place)
{
    return view_table_find_own(table, hash_of(table, &place), match, &place);
}

/* A reader finds either @old or its successor. */
static QH_RESULT put(struct view_table *table, struct element *old, struct element content)
{
    struct element *element = malloc(sizeof *element);

    if (element == NULL) {
        return QH_ENOMEM;
    }
    *element = content;
    if (old == NULL) {
        view_table_add(table, hash_of(table, &content.place), &element->node);
        return QH_OK;
    }
    cds_lfht_node_init(&element->node);
    VIEW_RCU_RELEASE(&element->node);
    urcu_memb_read_lock();
    QH_ASSERT(cds_lfht_add_replace(table->hash, hash_of(table, &content.place), match,
                                   &content.place, &element->node) == &old->node);
    urcu_memb_read_unlock();
    view_rcu_later(&old->rcu, view_table_release);
    return QH_OK;
}

QH_RESULT view_lineage_open(struct view_lineage *lineage)
{
    enum qh_err err = view_table_open(&lineage->tombstones, 0, view_table_release);

    return err == QH_OK ? view_table_open(&lineage->copies, 0, view_table_release) : err;
}

void view_lineage_close(struct view_lineage *lineage)
{
    view_table_close(&lineage->tombstones);
    view_table_close(&lineage->copies);
}

/* ---- tombstones ---- */

/* @value is NULL if the record is gone. */
static QH_RESULT take_record(struct view_table *table, struct bytes key, const struct bytes *value)
{
    const uint8_t *partition, *id;
    struct element *old;

    if (!tombstone_is_key(key, &partition, &id)) {
        return QH_OK;
    }
    old = find(table, place_of(partition, id));
    if (value != NULL) {
        return put(table, old,
                   (struct element){.place = place_of(partition, id),
                                    .tombstone = tombstone_decode(*value)});
    }
    if (old != NULL) {
        view_table_remove(table, &old->node);
    }
    return QH_OK;
}

struct loading {
    struct view_table *table;
    enum qh_err err;
};

static bool load_record(void *data, const struct store_record *record)
{
    struct loading *loading = data;

    loading->err = take_record(loading->table, record->key, &record->value);
    return loading->err == QH_OK && record->key.base[0] == 'y';
}

QH_RESULT view_lineage_load(struct view_lineage *lineage, const struct store_view *records)
{
    struct record_key prefix = record_prefix("y");
    struct loading loading = {&lineage->tombstones, QH_OK};

    store_view_scan(records, record_key_bytes(&prefix), load_record, &loading);
    return loading.err;
}

QH_RESULT view_lineage_update(struct view_lineage *lineage, const struct store *store,
                              struct bytes key)
{
    struct store_record record;

    return take_record(&lineage->tombstones, key,
                       store_get(store, key, &record) ? &record.value : NULL);
}

const struct tombstone *view_lineage_tombstone(const struct view_lineage *lineage,
                                               const uint8_t partition[PARTITION_ID_SIZE],
                                               const uint8_t id[OBJECT_ID_SIZE])
{
    const struct element *element = find(&lineage->tombstones, place_of(partition, id));

    return element != NULL ? &element->tombstone : NULL;
}

/* ---- copies ---- */

QH_RESULT view_lineage_add(struct view_lineage *lineage, const uint8_t partition[PARTITION_ID_SIZE],
                           const struct object *object)
{
    struct origins origins;
    enum qh_err err = QH_OK;

    object_origins(object, &origins);
    for (unsigned i = 0; err == QH_OK && i < origins.count; i++) {
        struct place place = place_of(partition, origins.list[i].id);
        struct element *element = find(&lineage->copies, place);

        if (element != NULL) {
            element->copy_count++;
        } else {
            err = put(&lineage->copies, NULL, (struct element){.place = place, .copy_count = 1});
        }
    }
    return err;
}

void view_lineage_remove(struct view_lineage *lineage, const uint8_t partition[PARTITION_ID_SIZE],
                         const struct object *object)
{
    struct origins origins;

    object_origins(object, &origins);
    for (unsigned i = 0; i < origins.count; i++) {
        struct element *element = find(&lineage->copies, place_of(partition, origins.list[i].id));

        QH_ASSERT(element != NULL);
        if (--element->copy_count == 0) {
            view_table_remove(&lineage->copies, &element->node);
        }
    }
}

bool view_lineage_has_copies(const struct view_lineage *lineage,
                             const uint8_t partition[PARTITION_ID_SIZE],
                             const uint8_t id[OBJECT_ID_SIZE])
{
    return find(&lineage->copies, place_of(partition, id)) != NULL;
}
