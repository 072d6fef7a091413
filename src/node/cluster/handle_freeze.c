/* Freezes the cluster, and lifts the freeze. node/control/freeze.h enforces it. */
#include "node/approval/phrase.h"
#include "node/control/freeze.h"

/* A repeated request writes nothing, so the record keeps its revision. */
static enum qh_err build_freeze(struct request *request, const struct store *store,
                                struct change_list *list, const char **ret_detail)
{
    bool wanted = !request->message->cluster_freeze->off;
    bool frozen = freeze_revision(store) != 0;
    struct record_key key = record_key_freeze();
    Qhrec__Freeze freeze = QHREC__FREEZE__INIT;

    if (frozen == wanted) {
        return QH_OK;
    }
    if (frozen) {
        change_compare_unchanged(list, store, &key);
        change_delete(list, record_key_bytes(&key));
        return QH_OK;
    }
    if (view_require(request->node->view, FEATURE_FREEZE, ret_detail) != QH_OK) {
        return QH_EUNSUPPORTED;
    }
    freeze.since_unix_s = node_unix_ms(request->node) / 1000;
    return change_update_record(list, request->node->control, &key, &freeze.base);
}

static void sentence_cluster_freeze(struct draft *draft)
{
    SAY(draft, draft->message->cluster_freeze->off
                   ? "lift the freeze of the cluster"
                   : "freeze the cluster, so that it refuses changes");
}

const struct descriptor descriptor_cluster_freeze = {
    .build = build_freeze,
    .sentence = {sentence_cluster_freeze, .fields = "off"},
};
