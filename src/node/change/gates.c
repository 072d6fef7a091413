/* The order of the gates. Approvals come last, so that officers sign nothing that is refused. */
#include "node/change/gates.h"

#include "node/approval/gate.h"
#include "node/approval/sentence.h"
#include "node/audit/event.h"
#include "node/change/duties.h"
#include "node/change/invariants_gate.h"
#include "node/change/labels_gate.h"
#include "node/change/limited_gate.h"
#include "node/change/removals_gate.h"
#include "node/change/room.h"
#include "node/control/change_list_private.h"
#include "node/control/control.h"
#include "node/control/freeze.h"
#include "node/request/node.h"

QH_RESULT gates_pass(struct request *request, struct change_list *list, const char **ret_detail)
{
    const struct control *control = request->node->control;
    const struct store *store = control_store(control);
    enum qh_err err = QH_OK;

    if (list->err == QH_OK) {
        err = limited_gate(request, store, list, ret_detail);
    }
    if (err == QH_OK && list->err == QH_OK) {
        err = labels_gate(request, store, list, ret_detail);
    }
    if (err == QH_OK && list->err == QH_OK) {
        err = freeze_gate(request, store, list, ret_detail);
    }
    if (err == QH_OK && list->err == QH_OK) {
        err = room_gate(request, store, list, ret_detail);
    }
    if (err == QH_OK && list->err == QH_OK && list->count > 0) {
        err = duties_gate(request, store, list, ret_detail);
    }
    if (err == QH_OK && list->err == QH_OK && list->count > 0) {
        err = removals_gate(request, store, list);
    }
    if (err == QH_OK && list->err == QH_OK && list->count > 0) {
        err = invariants_gate(control_keyring(control), store, list, ret_detail);
    }
    if (err == QH_OK && list->err == QH_OK && list->count > 0) {
        err = sentence_note_change(request, store);
    }
    if (err == QH_OK && list->err == QH_OK && list->count > 0) {
        err = approval_gate(request, store, list, ret_detail);
    }
    if (err == QH_OK && list->err == QH_OK && list->count > 0) {
        err = audit_event_put(list, request, ret_detail);
    }
    return err;
}
