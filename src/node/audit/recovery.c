/* Records a recovery in the audit trail. */
#include "node/audit/recovery.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "hsm/audit_jump.h"
#include "hsm/generation.h"
#include "node/audit/details.h"
#include "node/control/change_list_private.h"
#include "node/control/recovered.h"
#include "node/control/votes.h"
#include "wire/frame.h"

/* Two survivors may be recovered at the same moment. Their generations are of different series, so
 * each jumps to a time slot of its own. */
#define SLOT_MS 100u

static const struct record_key key = {.base = "c/recovered", .size = sizeof "c/recovered" - 1};

static void describe(const struct node *node, const struct recovered_note *note,
                     char ret_details[AUDIT_DETAILS_LENGTH_MAX + 1])
{
    (void)snprintf(ret_details, AUDIT_DETAILS_LENGTH_MAX + 1,
                   "survivor=%s last_term=%" PRIu64 " last_index=%" PRIu64
                   " old_generation=%" PRIu64 " generation=%" PRIu64,
                   node->config->node, note->last_term, note->last_index, note->generation,
                   (uint64_t)atomic_load(&node->generation));
}

/* Errors: QH_EEXIST if the trail has the event of @note, QH_ENOMEM, QH_ESYSTEM. */
static QH_RESULT check_missing(const struct node *node, const struct recovered_note *note)
{
    char details[AUDIT_DETAILS_LENGTH_MAX + 1];
    MESSAGE_SCOPED Quadhsm__AuditEvent *event = NULL;
    enum qh_err err =
        control_load_record(node->control, &key, &quadhsm__audit_event__descriptor, &event);

    if (err != QH_OK) {
        return err == QH_ENOMEM || err == QH_ESYSTEM ? err : QH_OK;
    }
    describe(node, note, details);
    return event->unix_ms == note->unix_ms && strcmp(event->details, details) == 0 ? QH_EEXIST
                                                                                   : QH_OK;
}

static bool is_in(const struct change_list *list)
{
    for (unsigned i = 0; i < list->count; i++) {
        if (bytes_compare(buffer_bytes(list->items[i].key), record_key_bytes(&key)) == 0) {
            return true;
        }
    }
    return false;
}

/* A damaged end of the trail must not stop all changes. The job of the blocks reports it. */
static QH_RESULT put_jump(struct change_list *list, const struct node *node)
{
    const struct control *control = node->control;
    struct record_key end = record_key_audit();
    uint64_t slot = node_unix_ms(node) / SLOT_MS + 1;
    MESSAGE_SCOPED Quadhsm__AuditHead *head = NULL;
    enum qh_err err;

    while (slot % GENERATION_SERIES != atomic_load(&node->generation) % GENERATION_SERIES) {
        slot++;
    }
    err =
        audit_jump_head(control_keyring(control), control_store(control), 0, slot * SLOT_MS, &head);
    if (err != QH_OK) {
        return err == QH_ENOMEM || err == QH_ESYSTEM ? err : QH_OK;
    }
    return change_update_record(list, control, &end, &head->base);
}

static QH_RESULT put_recovery(struct change_list *list, const struct node *node,
                              const struct recovered_note *note)
{
    static const uint8_t first[8]; /* the events of one transaction have the order of their keys */
    const struct store *store = control_store(node->control);
    struct record_key waiting = record_key_event(store_revision(store), first);
    char details[AUDIT_DETAILS_LENGTH_MAX + 1];
    Quadhsm__AuditEvent event;
    enum qh_err err = put_jump(list, node);

    quadhsm__audit_event__init(&event);
    describe(node, note, details);
    event.unix_ms = note->unix_ms;
    event.node = wire_borrow(node->config->node);
    event.operation = wire_borrow(AUDIT_JUMP_RECOVER);
    event.details = details;
    if (err == QH_OK) {
        err = change_update_record(list, node->control, &key, &event.base);
    }
    return err == QH_OK ? change_put_sealed(list, control_keyring(node->control), store, &waiting,
                                            &event.base)
                        : err;
}

QH_RESULT audit_recovery_put(struct change_list *list, const struct node *node)
{
    const struct recovered_note *note = recovered_note(node->control);
    enum qh_err err = note == NULL || is_in(list) ? QH_EEXIST : check_missing(node, note);

    if (err == QH_OK) {
        err = put_recovery(list, node, note);
    }
    return err == QH_EEXIST ? QH_OK : err;
}

static enum qh_err build(struct job *job, struct change_list *list)
{
    const struct recovered_note *note = recovered_note(job->control);
    const struct directory_node *self;
    enum qh_err err;

    if (note == NULL) {
        return QH_ENOTFOUND;
    }
    self = directory_node_by_name(view_directory(job->node->view), job->node->config->node);
    if (self != NULL && !node_kind_votes(self->kind)) {
        /* The event of the recovery also explains this change. */
        err = votes_put(list, job->control, self->raft_id, true);
        return err == QH_OK ? audit_recovery_put(list, job->node) : err;
    }
    err = check_missing(job->node, note);
    if (err == QH_EEXIST) {
        recovered_clear(job->control);
        return QH_ENOTFOUND;
    }
    return err == QH_OK ? put_recovery(list, job->node, note) : err;
}

const struct job_type audit_recovery_job = {
    .every_ms = 100, .needs = JOB_LEADER | JOB_UNLOCKED, .build = build};
