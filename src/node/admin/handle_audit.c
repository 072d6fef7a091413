/* Reads the audit trail. */
#include "node/admin/handlers.h"
#include "node/audit/blocks.h"
#include "node/audit/members.h"
#include "node/control/control.h"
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
