/* Reads the audit trail and the usage log, and records how far the trail was exported. */
#include <inttypes.h>
#include <stdio.h>

#include "hsm/formats.h"
#include "node/audit/blocks.h"
#include "node/audit/details.h"
#include "node/audit/retention.h"
#include "node/control/control.h"
#include "node/control/trail.h"
#include "node/request/descriptor.h"
#include "node/usage/usage.h"

static enum qh_err fill_page(struct request *request)
{
    enum qh_err err = audit_blocks_read(request, control_store(request->node->control));

    return err == QH_OK ? audit_members_add(request) : err;
}

/* An export is the first step out of a full chain of security officers, so it must be recorded
 * there. Its event then stays out of that chain, because one officer can repeat it at will. */
static QH_RESULT describe_export(struct request *request, const struct trail *trail)
{
    struct facts_trail use = trail_use(trail, view_directory(request->node->view));
    char details[64];

    (void)snprintf(details, sizeof details, "last_event=%" PRIu64 "%s",
                   request->message->audit_exported->last_event,
                   use.held && use.so_events >= use.officer_events_max ? ", " AUDIT_KEEPER_FULL
                                                                       : "");
    return audit_details_replace(request, details);
}

static enum qh_err build_exported(struct request *request, const struct store *store,
                                  struct change_list *list, const char **ret_detail)
{
    const struct view *view = request->node->view;
    struct record_key key = record_key_exported();
    uint64_t last_event = request->message->audit_exported->last_event;
    Quadhsm__AuditExportCount exported = QUADHSM__AUDIT_EXPORT_COUNT__INIT;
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
    exported.count = trail.count - (trail.last_event - last_event);
    if (exported.count <= trail.exported) {
        return QH_OK; /* an export that began later was faster */
    }
    err = describe_export(request, &trail);
    return err == QH_OK ? change_update_record(list, request->node->control, &key, &exported.base)
                        : err;
}

const struct descriptor descriptor_audit_read = {.read_store = fill_page};

const struct descriptor descriptor_audit_exported = {.build = build_exported};

static void read_uses(struct request *request)
{
    request_answer(request, usage_page_read(request), NULL);
}

/* Reading is slow and logins wait for the same worker, so the size of a page is limited. */
const struct descriptor descriptor_uses_read = {.on_slow = read_uses};
