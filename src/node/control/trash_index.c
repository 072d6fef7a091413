/* Lists the destroyed objects of a partition. */
#include "node/control/trash_index.h"

#include <stdlib.h>
#include <string.h>

struct trash_entry {
    uint8_t id[OBJECT_ID_SIZE];
    uint64_t until_unix_s;
};

static bool visit(void *data, const struct store_record *record)
{
    struct trash_index *index = data;
    struct record_trash trash;

    if (record_key_is_trash(record->key, &trash) && trash.object != NULL &&
        memcmp(trash.partition, index->partition, PARTITION_ID_SIZE) == 0) {
        memcpy(index->entries[index->count].id, trash.object, OBJECT_ID_SIZE);
        index->entries[index->count++].until_unix_s = trash.until_unix_s;
    }
    return true;
}

QH_RESULT trash_index_open(struct trash_index *index, const struct store *store,
                           const uint8_t partition[PARTITION_ID_SIZE])
{
    struct record_key prefix = record_prefix("k");

    *index = (struct trash_index){.store = store, .partition = partition};
    index->entries = reallocarray(NULL, record_count(store, prefix) + 1, sizeof *index->entries);
    if (index->entries == NULL) {
        return QH_ENOMEM;
    }
    record_scan(store, prefix, visit, index);
    return QH_OK;
}

void trash_index_close(struct trash_index *index)
{
    free(index->entries);
}

bool trash_index_next(const struct trash_index *index, const uint8_t id[OBJECT_ID_SIZE],
                      size_t *position, struct store_record *ret_record)
{
    while (*position < index->count) {
        const struct trash_entry *entry = &index->entries[(*position)++];

        if (memcmp(entry->id, id, OBJECT_ID_SIZE) == 0) {
            struct record_key key = record_key_destroyed(entry->until_unix_s, index->partition, id);

            return store_get(index->store, record_key_bytes(&key), ret_record);
        }
    }
    return false;
}
