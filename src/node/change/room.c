/* Judges whether the cluster has room for a change. See room.h. */
#include "node/change/room.h"

#include "node/control/change_list_private.h"
#include "node/request/node.h"

uint64_t room_store_size(const struct store *store)
{
    return store_snapshot_size(store_record_count(store), store_data_size(store));
}

static bool writes_object(const struct change_list *list)
{
    for (unsigned i = 0; i < list->count; i++) {
        struct bytes key = buffer_bytes(list->items[i].key);

        if (list->items[i].step == CHANGE_PUT && key.size > 2 && key.base[0] == 'o' &&
            key.base[1] == '/') {
            return true;
        }
    }
    return false;
}

QH_RESULT room_gate(const struct request *request, const struct store *store,
                    const struct change_list *list, const char **ret_detail)
{
    const struct directory *directory = view_directory(request->node->view);

    /* An object that is undeleted only moves within the store. The limit is 0 if the settings are
     * damaged. */
    if (directory->store_size_max == 0 || room_store_size(store) < directory->store_size_max ||
        request->message->op_case == QUADHSM__REQUEST__OP_KEPT_RESTORE || !writes_object(list)) {
        return QH_OK;
    }
    *ret_detail = "the store has reached its limit of size: delete keys or partitions and purge "
                  "the deleted ones, or see whether quadhsm cluster limits can raise the limit";
    return QH_ELIMIT;
}

QH_RESULT room_for_partition(const struct directory *directory, const struct store *store,
                             struct change_list *list, const char **ret_detail)
{
    struct record_key prefix = record_prefix("p");

    if (store_count_prefix(store, record_key_bytes(&prefix)) < directory->partitions_max) {
        change_compare(list, TXN_FEWER_THAN, record_key_bytes(&prefix), directory->partitions_max);
        return QH_OK;
    }
    *ret_detail = directory->partitions_max < PARTITIONS_MAX
                      ? "the cluster has the maximum number of partitions: raise it with quadhsm "
                        "cluster limits --partitions N, or delete a partition"
                      : "the cluster has the maximum number of partitions, and quadhsm cluster "
                        "limits cannot raise it further: delete a partition first";
    return QH_ELIMIT;
}
