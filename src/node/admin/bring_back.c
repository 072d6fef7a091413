/* Puts an old record of an object back, with the mark that the key has got since. */
#include "node/admin/bring_back.h"

#include "base/cryptoki.h"
#include "crypto/core/seal.h"
#include "hsm/record.h"
#include "node/control/change_list.h"
#include "node/view/view_origin.h"

/* Seal the object of @value again, with the mark. *ret_value is untouched if it has the mark.
 * Owns: buffer_free(). */
static QH_RESULT seal_marked(const struct view *view, const struct directory_partition *partition,
                             const uint8_t id[OBJECT_ID_SIZE], struct bytes value,
                             struct buffer *ret_value)
{
    static const uint8_t yes = 1, no = 0;
    const struct attribute mark[] = {{CKA_EXTRACTABLE, {&no, 1}},
                                     {CKA_QUADHSM_APPROVAL, {&yes, 1}}};
    const uint8_t *cluster = keyring_cluster(view_keyring(view));
    struct object *object = NULL, *marked = NULL;
    uint64_t counter = 0;
    enum qh_err err = seal_counter(value, &counter);

    if (err == QH_OK) {
        err = object_open(partition->key, cluster, partition->id, id, value, true, &object);
    }
    if (err == QH_OK && !object_flag(object, CKA_QUADHSM_APPROVAL)) {
        err = object_change(object, (struct attributes){mark, 2}, false, &marked);
    }
    if (err == QH_OK && marked != NULL) {
        err = object_seal(partition->key, cluster, partition->id, id, counter + 1, marked,
                          object->was_compact ? OBJECT_COMPACT : OBJECT_WIDE, ret_value);
    }
    object_free(object);
    object_free(marked);
    return err;
}

QH_RESULT bring_back_object(const struct view *view, const uint8_t partition[PARTITION_ID_SIZE],
                            const uint8_t id[OBJECT_ID_SIZE], struct bytes value,
                            struct change_list *list)
{
    struct record_key key = record_key_object(partition, id);
    struct buffer marked = {NULL, 0};

    if (view_origin_was_marked(view, partition, id)) {
        enum qh_err err = seal_marked(view, directory_partition(view_directory(view), partition),
                                      id, value, &marked);

        if (err != QH_OK) {
            return err;
        }
    }
    change_compare(list, TXN_ABSENT, record_key_bytes(&key), 0);
    change_put(list, record_key_bytes(&key), marked.size > 0 ? buffer_bytes(marked) : value);
    buffer_free(&marked);
    return QH_OK;
}
