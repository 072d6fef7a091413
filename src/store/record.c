/* Records with reference counts. */
#include "store/record.h"

#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/limits.h"
#include "base/scoped.h"

struct record *record_new(struct bytes key, struct bytes value)
{
    size_t size = offsetof(struct record, data) + key.size + value.size;
    struct record *record;

    QH_ASSERT(key.size >= 1);
    QH_ASSERT(key.size <= STORE_KEY_SIZE_MAX);
    QH_ASSERT(value.size <= STORE_VALUE_SIZE_MAX);
    /* @data begins inside the padding at the structure's end, so a small record could be smaller
     * than the structure. */
    record = malloc(size < sizeof *record ? sizeof *record : size);
    if (record == NULL) {
        return NULL;
    }
    record->create_revision = 0;
    record->mod_revision = 0;
    record->expires_at = 0;
    atomic_init(&record->refs, 1);
    record->key_size = (uint16_t)key.size;
    record->value_size = (uint32_t)value.size;
    memcpy(record->data, key.base, key.size);
    if (value.size > 0) {
        memcpy(record->data + key.size, value.base, value.size);
    }
    return record;
}

struct record *record_ref(struct record *record)
{
    uint32_t before = atomic_fetch_add_explicit(&record->refs, 1, memory_order_relaxed);

    QH_ASSERT(before > 0 && before < UINT32_MAX);
    return record;
}

void record_unref(struct record *record)
{
    uint32_t before = atomic_fetch_sub_explicit(&record->refs, 1, memory_order_acq_rel);

    QH_ASSERT(before > 0);
    if (before == 1) {
        /* Wipe the sealed value, because the key that opens it is in the memory of the same
         * process. */
        explicit_bzero(record->data + record->key_size, record->value_size);
        free(record);
    }
}

static void sort_by_byte(const struct record_at *from, size_t count, unsigned shift,
                         struct record_at *to)
{
    size_t places[UINT8_MAX + 2] = {0};

    for (size_t i = 0; i < count; i++) {
        places[(from[i].revision >> shift & UINT8_MAX) + 1]++;
    }
    for (unsigned byte = 1; byte <= UINT8_MAX; byte++) {
        places[byte] += places[byte - 1];
    }
    for (size_t i = 0; i < count; i++) {
        to[places[from[i].revision >> shift & UINT8_MAX]++] = from[i];
    }
}

/* This is a radix sort, because revisions differ only in a few low bytes. */
QH_RESULT record_sort(struct record_at *list, size_t count)
{
    MEMORY_SCOPED struct record_at *other = calloc(count + 1, sizeof *other);
    uint64_t differing = 0;

    if (other == NULL) {
        return QH_ENOMEM;
    }
    for (size_t i = 1; i < count; i++) {
        differing |= list[i].revision ^ list[0].revision;
    }
    for (unsigned shift = 0; shift < 64 && differing >> shift != 0; shift += 16) {
        sort_by_byte(list, count, shift, other);
        sort_by_byte(other, count, shift + 8, list);
    }
    return QH_OK;
}
