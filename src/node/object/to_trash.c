/* Keeps a destroyed object's record, and removes older ones that would stay longer. */
#include "node/object/to_trash.h"

#include <string.h>

#include "hsm/named_return.h"
#include "node/control/trash.h"

QH_RESULT to_trash_drop(const struct object_context *context, const struct object *object,
                        const struct store_record *record, struct change_list *changes,
                        unsigned *count)
{
    HSM_OBJECT_SCOPED struct object *older = NULL;
    uint8_t id[OBJECT_ID_SIZE];
    enum qh_err err;

    object_id(object, id);
    err = object_context_salvage(context, id, record->value, true, &older);
    if (older != NULL && named_return_is_same(context->partition->id_key, object, older)) {
        change_delete(changes, record->key);
        (*count)++;
    }
    return err;
}

struct scan {
    const struct object_context *context;
    const struct store *store;
    struct to_trash_search *search;
    struct change_list *changes;
    enum qh_err err;
};

static bool drop_if_in_use(void *data, const struct store_record *record)
{
    struct scan *scan = data;
    struct to_trash_search *search = scan->search;
    HSM_OBJECT_SCOPED struct object *object = NULL;
    struct record_trash trash;
    struct store_record live;
    struct record_key key;

    if (!record_key_is_trash(record->key, &trash) || trash.object == NULL ||
        (search->id != NULL && memcmp(trash.object, search->id, OBJECT_ID_SIZE) != 0) ||
        memcmp(trash.partition, scan->context->partition->id, PARTITION_ID_SIZE) != 0) {
        return true;
    }
    key = record_key_object(trash.partition, trash.object);
    if (store_get(scan->store, record_key_bytes(&key), &live)) {
        scan->err = object_context_salvage(scan->context, trash.object, live.value, true, &object);
    }
    if (object != NULL) {
        scan->err = to_trash_drop(scan->context, object, record, scan->changes, &search->count);
        search->after = record_key_destroyed(trash.until_unix_s, trash.partition, trash.object);
    }
    return scan->err == QH_OK && search->count < TO_TRASH_DROPS_MAX;
}

/* The trash is in the order of expiry, so this reads nothing unless the period was shortened. */
QH_RESULT to_trash_drop_next(const struct object_context *context, const struct store *store,
                             struct to_trash_search *search, struct change_list *changes)
{
    static const uint8_t lowest[PARTITION_ID_SIZE];
    struct scan scan = {context, store, search, changes, QH_OK};
    struct record_key prefix = record_prefix("k");
    struct record_key after = search->after.size > 0
                                  ? search->after
                                  : record_key_destroyed(search->from_unix_s, lowest, lowest);

    search->count = 0;
    store_scan(store, record_key_bytes(&prefix), record_key_bytes(&after), drop_if_in_use, &scan);
    return scan.err;
}

QH_RESULT to_trash(const struct object_context *context, const struct store *store,
                   const uint8_t id[OBJECT_ID_SIZE], struct bytes value,
                   struct change_list *changes)
{
    uint64_t until_unix_s = trash_until_unix_s(context->request->node);
    struct store_record record;
    struct record_key key;

    /* A name object keeps its id when the name is made again, so a record that expires in the same
     * second may be there already. */
    if (until_unix_s > 0) {
        do {
            key = record_key_destroyed(until_unix_s++, context->partition->id, id);
        } while (store_get(store, record_key_bytes(&key), &record));
        change_compare(changes, TXN_ABSENT, record_key_bytes(&key), 0);
        change_put(changes, record_key_bytes(&key), value);
    }
    return to_trash_drop_next(
        context, store, &(struct to_trash_search){.id = id, .from_unix_s = until_unix_s}, changes);
}
