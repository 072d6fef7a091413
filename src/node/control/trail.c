/* Reads the state of the audit trail. */
#include "node/control/trail.h"

#include <string.h>

#include "base/assert.h"
#include "hsm/audit_jump.h"
#include "hsm/formats.h"
#include "node/control/control.h"
#include "wire/frame.h"

static QH_RESULT read_head(ProtobufCMessage *message, struct trail *trail)
{
    Quadhsm__AuditHead *head = (Quadhsm__AuditHead *)message;

    audit_jump_apply(head);
    trail->last_event = head->event;
    trail->unbroken = head->event + 1 - head->oldest_event;
    trail->count = head->earlier + trail->unbroken;
    return QH_OK;
}

static bool read_older(const Quadhsm__AuditOlder *from, struct trail_older *older)
{
    if (from == NULL || from->link.len != sizeof older->link) {
        return false;
    }
    *older = (struct trail_older){from->last, from->dropped, from->since_event, {0}};
    memcpy(older->link, from->link.data, sizeof older->link);
    return true;
}

static QH_RESULT read_retention(ProtobufCMessage *message, struct trail *trail)
{
    const Quadhsm__AuditRetention *retention = (const Quadhsm__AuditRetention *)message;

    trail->left = retention->left;
    return read_older(retention->so, &trail->so) && read_older(retention->po, &trail->po)
               ? QH_OK
               : QH_EMALFORMED;
}

static QH_RESULT read_exported(ProtobufCMessage *message, struct trail *trail)
{
    trail->exported = ((const Quadhsm__AuditExportCount *)message)->count;
    return QH_OK;
}

static const struct {
    struct record_key (*key)(void);
    const ProtobufCMessageDescriptor *type;
    enum qh_err (*read)(ProtobufCMessage *message, struct trail *trail);
} records[] = {
    {record_key_audit, &quadhsm__audit_head__descriptor, read_head},
    {record_key_retention, &quadhsm__audit_retention__descriptor, read_retention},
    {record_key_exported, &quadhsm__audit_export_count__descriptor, read_exported},
};

QH_RESULT trail_load(const struct keyring *keyring, const struct store *store,
                     struct trail *ret_trail)
{
    struct trail trail = {0};

    for (size_t i = 0; i < sizeof records / sizeof records[0]; i++) {
        struct record_key key = records[i].key();
        MESSAGE_SCOPED ProtobufCMessage *message = NULL;
        enum qh_err err = record_load(keyring, store, &key, records[i].type, &message, NULL);

        if (err == QH_OK) {
            err = records[i].read(message, &trail);
        }
        if (err != QH_OK && err != QH_ENOTFOUND) {
            return err;
        }
    }
    *ret_trail = trail;
    return QH_OK;
}

struct trail_older *trail_older(struct trail *trail, enum hsm_role role)
{
    QH_ASSERT(role == HSM_ROLE_SO || role == HSM_ROLE_PO);
    return role == HSM_ROLE_SO ? &trail->so : &trail->po;
}

struct facts_trail trail_use(const struct trail *trail, const struct directory *directory)
{
    /* Released events make room at once, although the leader removes them a moment later. */
    uint64_t so_gone = directory->audit_released > trail->so.dropped ? directory->audit_released
                                                                     : trail->so.dropped;
    struct facts_trail use = {
        .events = trail->count - trail->left,
        .events_max = directory->audit_events_max,
        .so_events = trail->so.last - so_gone,
        .po_events = trail->po.last - trail->po.dropped,
        .officer_events_max = directory->audit_officer_events_max,
        .unexported = trail->count - trail->exported,
        .held = directory->approvals_needed > 0,
    };

    use.lost = use.unexported > use.events ? use.unexported - use.events : 0;
    return use;
}

struct facts_trail trail_use_of(const struct node *node)
{
    const struct keyring *keyring = control_keyring(node->control);
    const struct directory *directory = view_directory(node->view);
    struct trail trail;

    if (keyring == NULL || !formats_allow(directory, FEATURE_AUDIT_RETENTION) ||
        trail_load(keyring, control_store(node->control), &trail) != QH_OK) {
        return (struct facts_trail){0};
    }
    return trail_use(&trail, directory);
}
