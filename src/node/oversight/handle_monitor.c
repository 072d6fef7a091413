/* Switches the monitor role on and off. */
#include "node/approval/phrase.h"

static enum qh_err switch_monitor(struct request *request, Qhrec__Settings *settings,
                                  const char **ret_detail)
{
    settings->monitor_off = request->message->monitor_set->off;
    return view_require(request->node->view, FEATURE_MONITOR_SWITCH, ret_detail);
}

static void sentence_monitor_set(struct draft *draft)
{
    SAY(draft, "switch the monitor role from %s to %s",
        draft->directory->monitor_off ? "off" : "on",
        draft->message->monitor_set->off ? "off" : "on");
}

const struct descriptor descriptor_monitor_set = {
    .setting = switch_monitor,
    .sentence = {sentence_monitor_set, .fields = "off"},
};
