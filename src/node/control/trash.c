/* Deleted records: how long they stay in the trash, and which partitions can be restored. */
#include "node/control/trash.h"

#include <string.h>

#include "hsm/formats.h"
#include "node/control/shared_time.h"
#include "wire/effect.h"

bool trash_is_guarded(const struct directory *directory)
{
    return (directory_guarded(directory) & EFFECT_LOSE) != 0;
}

uint32_t trash_keep_s(const struct directory *directory)
{
    return directory->keep_s < TRASH_LEAST_S && trash_is_guarded(directory) ? TRASH_LEAST_S
                                                                            : directory->keep_s;
}

uint64_t trash_until_unix_s(const struct node *node)
{
    const struct directory *directory = view_directory(node->view);
    uint32_t keep_s = trash_keep_s(directory);

    return keep_s > 0 && formats_allow(directory, FEATURE_TRASH)
               ? shared_time_estimate_unix_ms(node) / 1000 + keep_s
               : 0;
}

struct search {
    const uint8_t *id;
    const uint8_t *object; /* NULL: any */
    bool found;
};

static bool visit_deleted(void *data, const struct store_record *record)
{
    struct search *search = data;
    struct record_trash trash;

    search->found =
        record_key_is_trash(record->key, &trash) &&
        memcmp(trash.partition, search->id, PARTITION_ID_SIZE) == 0 &&
        (search->object == NULL ||
         (trash.object != NULL && memcmp(trash.object, search->object, OBJECT_ID_SIZE) == 0));
    return !search->found;
}

static bool has_record(const struct store *store, const char *letter, const uint8_t *id,
                       const uint8_t *object)
{
    struct search search = {id, object, false};

    record_scan(store, record_prefix(letter), visit_deleted, &search);
    return search.found;
}

bool trash_has_partition(const struct store *store, const uint8_t id[PARTITION_ID_SIZE])
{
    return has_record(store, "d", id, NULL);
}

bool trash_has_objects(const struct store *store, const uint8_t id[PARTITION_ID_SIZE])
{
    return has_record(store, "k", id, NULL);
}

bool trash_has_object(const struct store *store, const uint8_t partition[PARTITION_ID_SIZE],
                      const uint8_t object[OBJECT_ID_SIZE])
{
    return has_record(store, "k", partition, object);
}
