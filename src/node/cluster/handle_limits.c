/* Changes the limits of the cluster. node/change/room.h and node/audit/retention.h enforce
 * them. */
#include "hsm/formats.h"
#include "node/admin/handlers.h"
#include "node/change/room.h"
#include "node/control/trail.h"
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

/* Return true if a limit is lowered so far that it drops events which no export has. The older
 * chains have such events only if some have left the trail. */
static bool drops_unexported(const Quadhsm__ClusterLimits *limits, const struct facts_trail *use)
{
    uint64_t events = limits->audit_events, officers = limits->audit_officer_events;

    return (events > 0 && events < use->events_max && events < use->events &&
            events < use->unexported) ||
           (officers > 0 && officers < use->officer_events_max && use->lost > 0 &&
            (officers < use->so_events || officers < use->po_events));
}

static QH_RESULT set_retention(const Quadhsm__ClusterLimits *limits, const struct view *view,
                               const struct store *store, Qhrec__Settings *settings,
                               const char **ret_detail)
{
    uint32_t officers = limits->audit_officer_events;
    struct facts_trail use;
    struct trail trail;
    enum qh_err err = formats_require(view_directory(view), FEATURE_AUDIT_RETENTION, ret_detail);

    if (err == QH_OK) {
        err = trail_load(view_keyring(view), store, &trail);
    }
    if (err != QH_OK) {
        return err;
    }
    use = trail_use(&trail, view_directory(view));
    if (!limits->drop_unexported && drops_unexported(limits, &use)) {
        *ret_detail = "this limit would drop events that were never exported: run quadhsm audit "
                      "export FILE first, or give --drop-unexported";
        return QH_EREFUSED;
    }
    if (limits->audit_events > 0) {
        settings->audit_events = limits->audit_events;
    }
    if (officers > 0) {
        settings->audit_officer_events = officers;
    }
    if (officers > 0 && officers < use.officer_events_max && officers < use.so_events) {
        settings->audit_released = trail.so.last - officers;
    }
    return QH_OK;
}

static enum qh_err build_limits(struct request *request, const struct store *store,
                                struct change_list *list, const char **ret_detail)
{
    const Quadhsm__ClusterLimits *limits = request->message->cluster_limits;
    const struct view *view = request->node->view;
    struct record_key key = record_key_settings();
    struct store_record record;
    ProtobufCMessage *message;
    enum qh_err err = record_load(view_keyring(view), store, &key, &qhrec__settings__descriptor,
                                  &message, &record);

    if (err != QH_OK) {
        return err;
    }
    err = set_limits(limits, view_directory(view), store, (Qhrec__Settings *)message, list,
                     ret_detail);
    if (err == QH_OK && (limits->audit_events > 0 || limits->audit_officer_events > 0)) {
        err = set_retention(limits, view, store, (Qhrec__Settings *)message, ret_detail);
    }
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
