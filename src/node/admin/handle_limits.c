/* Changes the limits of the cluster. node/change/room.h enforces them. */
#include "node/admin/handlers.h"
#include "node/change/room.h"
#include "node/request/node.h"
#include "wire/frame.h"

static QH_RESULT set_limits(const Quadhsm__ClusterLimits *limits, const struct directory *directory,
                            const struct store *store, Qhrec__Settings *settings,
                            struct change_list *list, const char **ret_detail)
{
    struct record_key partitions = record_prefix("p");
    uint64_t size_max = (uint64_t)limits->store_max_mib << 20;

    if (limits->partitions_max > 0) {
        if (store_count_prefix(store, record_key_bytes(&partitions)) > limits->partitions_max) {
            *ret_detail = "the cluster has more partitions than this: delete some first";
            return QH_EREFUSED;
        }
        change_compare(list, TXN_FEWER_THAN, record_key_bytes(&partitions),
                       limits->partitions_max + 1u);
        settings->partitions_max = limits->partitions_max;
    }
    if (limits->store_max_mib > 0) {
        if (size_max < directory->store_size_max && size_max < room_store_size(store)) {
            *ret_detail = "the store is larger than this: delete and purge keys first";
            return QH_EREFUSED;
        }
        settings->store_max_mib = limits->store_max_mib;
    }
    return QH_OK;
}

static enum qh_err build_limits(struct request *request, const struct store *store,
                                struct change_list *list, const char **ret_detail)
{
    const struct view *view = request->node->view;
    struct record_key key = record_key_settings();
    struct store_record record;
    ProtobufCMessage *message;
    enum qh_err err = record_load(view_keyring(view), store, &key, &qhrec__settings__descriptor,
                                  &message, &record);

    if (err != QH_OK) {
        return err;
    }
    err = set_limits(request->message->cluster_limits, view_directory(view), store,
                     (Qhrec__Settings *)message, list, ret_detail);
    if (err == QH_OK) {
        err = change_put_record(list, view_keyring(view), &key, &record, message);
    }
    wire_message_free(message);
    return err;
}

void handle_cluster_limits(struct request *request)
{
    change_run(request, build_limits);
}
