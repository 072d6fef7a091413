/* Keeps virtual handles in a hash table. Handles are sequential, so they spread evenly. */
#include "pkcs11/table/handle.h"

#include <stdlib.h>

#include "base/explain.h"

#define BUCKETS_FIRST 64u

void handle_table_init(struct handle_table *table, size_t count_max)
{
    *table = (struct handle_table){.count_max = count_max, .last = table->last};
}

void handle_table_close(struct handle_table *table)
{
    free(table->buckets);
    handle_table_init(table, table->count_max);
}

static struct handle_item **bucket_of(const struct handle_table *table, uint64_t handle)
{
    return &table->buckets[handle & (table->bucket_count - 1)];
}

static QH_RESULT grow(struct handle_table *table)
{
    struct handle_table larger = *table;
    struct handle_item *item;

    larger.bucket_count = table->bucket_count > 0 ? table->bucket_count * 2 : BUCKETS_FIRST;
    larger.buckets = calloc(larger.bucket_count, sizeof *larger.buckets);
    if (larger.buckets == NULL) {
        return QH_ENOMEM;
    }
    for (size_t i = 0; i < table->bucket_count; i++) {
        while ((item = table->buckets[i]) != NULL) {
            struct handle_item **bucket = bucket_of(&larger, item->handle);

            table->buckets[i] = item->next;
            item->next = *bucket;
            *bucket = item;
        }
    }
    free(table->buckets);
    *table = larger;
    return QH_OK;
}

QH_RESULT handle_insert(struct handle_table *table, struct handle_item *item)
{
    struct handle_item **bucket;

    if (table->count >= table->bucket_count && grow(table) != QH_OK) {
        return QH_ENOMEM;
    }
    bucket = bucket_of(table, item->handle);
    item->next = *bucket;
    *bucket = item;
    table->count++;
    return QH_OK;
}

QH_RESULT handle_add(struct handle_table *table, struct handle_item *item)
{
    if (table->count >= table->count_max) {
        return explain_limit(NULL,
                             "the process has %zu handles of this kind, which is the limit: close "
                             "sessions that it no longer needs",
                             (size_t)table->count_max);
    }
    do {
        table->last = table->last < HANDLE_LAST ? table->last + 1 : 1;
    } while (handle_find(table, table->last) != NULL);
    item->handle = table->last;
    return handle_insert(table, item);
}

struct handle_item *handle_find(const struct handle_table *table, uint64_t handle)
{
    struct handle_item *item;

    if (table->bucket_count == 0) {
        return NULL;
    }
    item = *bucket_of(table, handle);
    while (item != NULL && item->handle != handle) {
        item = item->next;
    }
    return item;
}

void handle_remove(struct handle_table *table, struct handle_item *item)
{
    struct handle_item **link = bucket_of(table, item->handle);

    while (*link != item) {
        link = &(*link)->next;
    }
    *link = item->next;
    item->next = NULL;
    table->count--;
}

struct handle_item *handle_scan(const struct handle_table *table, size_t *cursor)
{
    for (; *cursor < table->bucket_count; ++*cursor) {
        if (table->buckets[*cursor] != NULL) {
            return table->buckets[*cursor];
        }
    }
    return NULL;
}
