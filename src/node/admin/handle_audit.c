/* Reads the audit trail, and records how far it was exported. */
#include "hsm/formats.h"
#include "node/admin/handlers.h"
#include "node/audit/blocks.h"
#include "node/audit/members.h"
#include "node/change/change.h"
#include "node/control/control.h"
#include "node/control/trail.h"
#include "node/request/node.h"

static void run_read(struct request *request)
{
    enum qh_err err = QH_ELOCKED;

    if (control_keyring(request->node->control) != NULL) {
        view_enter();
        err = audit_blocks_read(request, control_store(request->node->control));
        if (err == QH_OK) {
            err = audit_members_add(request);
        }
        view_leave();
    }
    request_answer(request, err, NULL);
}

void handle_audit_read(struct request *request)
{
    request_run_on(request, REQUEST_CONTROL, run_read);
}

static enum qh_err build_exported(struct request *request, const struct store *store,
                                  struct change_list *list, const char **ret_detail)
{
    const struct view *view = request->node->view;
    struct record_key key = record_key_exported();
    uint64_t last_event = request->message->audit_exported->last_event;
    Quadhsm__AuditExportCount exported;
    struct trail trail;
    enum qh_err err = formats_require(view_directory(view), FEATURE_AUDIT_RETENTION, ret_detail);

    if (err == QH_OK) {
        err = trail_load(view_keyring(view), store, &trail);
    }
    if (err != QH_OK) {
        return err;
    }
    if (last_event > trail.last_event || trail.last_event - last_event > trail.unbroken) {
        *ret_detail = "the audit trail does not lead to this event: export it again";
        return QH_EINVAL;
    }
    quadhsm__audit_export_count__init(&exported);
    exported.count = trail.count - (trail.last_event - last_event);
    if (exported.count <= trail.exported) {
        return QH_OK; /* an export that began later was faster */
    }
    return change_update_record(list, request->node->control, &key, &exported.base);
}

void handle_audit_exported(struct request *request)
{
    change_run(request, build_exported);
}
