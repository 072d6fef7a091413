/* Switches the monitor role on and off. */
#include "node/admin/handlers.h"
#include "node/request/node.h"
#include "wire/frame.h"

static enum qh_err build_monitor(struct request *request, const struct store *store,
                                 struct change_list *list, const char **ret_detail)
{
    const struct view *view = request->node->view;
    struct record_key key = record_key_settings();
    struct store_record record;
    ProtobufCMessage *message;
    enum qh_err err;

    err = view_require(view, FEATURE_MONITOR_SWITCH, ret_detail);
    if (err != QH_OK) {
        return err;
    }
    err = record_load(view_keyring(view), store, &key, &qhrec__settings__descriptor, &message,
                      &record);
    if (err != QH_OK) {
        return err;
    }
    ((Qhrec__Settings *)message)->monitor_off = request->message->monitor_set->off;
    err = change_put_record(list, view_keyring(view), &key, &record, message);
    wire_message_free(message);
    return err;
}

void handle_monitor_set(struct request *request)
{
    change_run(request, build_monitor);
}
