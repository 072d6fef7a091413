/* Keeps a destroyed object's record, and removes older ones that would stay longer. */
#include "node/object/to_trash.h"

#include <string.h>

#include "hsm/named_return.h"
#include "node/control/trash.h"

struct leaving {
    const struct object_context *context;
    const uint8_t *id;
    struct bytes value;
    struct change_list *changes;
    enum qh_err err;
};

/* *ret_object stays NULL if the record is damaged. */
static QH_RESULT open_record(const struct leaving *leaving, struct bytes value,
                             struct object **ret_object)
{
    const struct object_context *context = leaving->context;
    enum qh_err err = object_open(context->partition->key, context->cluster, context->partition->id,
                                  leaving->id, value, true, ret_object);

    return err == QH_ENOMEM || err == QH_ESYSTEM ? err : QH_OK;
}

static bool drop_if_same(void *data, const struct store_record *record)
{
    struct leaving *leaving = data;
    const struct directory_partition *partition = leaving->context->partition;
    struct object *object = NULL, *older = NULL;
    struct record_trash trash;

    if (!record_key_is_trash(record->key, &trash) || trash.object == NULL ||
        memcmp(trash.object, leaving->id, OBJECT_ID_SIZE) != 0 ||
        memcmp(trash.partition, partition->id, PARTITION_ID_SIZE) != 0) {
        return true;
    }
    leaving->err = open_record(leaving, leaving->value, &object);
    if (leaving->err == QH_OK) {
        leaving->err = open_record(leaving, record->value, &older);
    }
    if (object != NULL && older != NULL && named_return_is_same(partition->key, object, older)) {
        change_delete(leaving->changes, record->key);
    }
    object_free(object);
    object_free(older);
    return leaving->err == QH_OK;
}

QH_RESULT to_trash(const struct object_context *context, const struct store *store,
                   const uint8_t id[OBJECT_ID_SIZE], struct bytes value,
                   struct change_list *changes)
{
    static const uint8_t lowest[PARTITION_ID_SIZE];
    struct leaving leaving = {context, id, value, changes, QH_OK};
    uint64_t until_unix_s = trash_until_unix_s(context->request->node);
    struct record_key prefix = record_prefix("k"), key;
    struct store_record record;

    /* A name object keeps its id when the name is made again, so a record that expires in the same
     * second may be there already. */
    if (until_unix_s > 0) {
        do {
            key = record_key_destroyed(until_unix_s++, context->partition->id, id);
        } while (store_get(store, record_key_bytes(&key), &record));
        change_compare(changes, TXN_ABSENT, record_key_bytes(&key), 0);
        change_put(changes, record_key_bytes(&key), value);
    }
    /* The trash is in the order of expiry, so this reads nothing unless the period was shortened.
     */
    key = record_key_destroyed(until_unix_s, lowest, lowest);
    store_scan(store, record_key_bytes(&prefix), record_key_bytes(&key), drop_if_same, &leaving);
    return leaving.err;
}
