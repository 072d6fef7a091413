/* Removes the blocks of the audit trail that are over a limit. */
#include "node/audit/retention.h"

#include <string.h>

#include "base/explain.h"
#include "base/log.h"
#include "hsm/audit_jump.h"
#include "hsm/formats.h"
#include "hsm/reseal/trail_event.h"
#include "node/audit/blocks.h"
#include "node/audit/older.h"
#include "node/control/change_list_private.h"
#include "wire/frame.h"

/* A transaction takes a further block only below these figures. That block adds its removal and at
 * most one record for each of its events. The record c/retention and the answer follow. */
#define STEP_ITEMS_MAX (STORE_WRITES_MAX - AUDIT_BLOCK_EVENTS_MAX - 3u)
#define STEP_SIZE_MAX STORE_VALUE_SIZE_MAX /* bytes of the blocks that have left the trail */

_Static_assert(AUDIT_RUN_EVENTS_MAX >= AUDIT_BLOCK_EVENTS_MAX, "a whole block can be one run");

struct step { /* one transaction */
    const struct keyring *keyring;
    const struct directory *directory;
    const struct store *store;
    uint64_t now_unix_ms;
    struct change_list *list;
    struct trail trail;
    size_t size;
    /* Returns QH_ENOTFOUND if @block stays. Otherwise it updates @trail. */
    enum qh_err (*let_go)(struct step *step, const Quadhsm__AuditBlock *block);
    enum qh_err err;
};

/* ---- the trail ---- */

static QH_RESULT find_keeper(ProtobufCBinaryData packed, enum hsm_role *ret_role)
{
    MESSAGE_SCOPED ProtobufCMessage *event = NULL;
    enum qh_err err =
        wire_unpack_whole(&quadhsm__audit_event__descriptor, wire_span(packed), &event);

    if (err == QH_OK) {
        *ret_role = audit_keeper((const Quadhsm__AuditEvent *)event);
    }
    return err;
}

static QH_RESULT keep_run(struct step *step, const struct audit_run *run)
{
    return run->role == HSM_ROLE_NONE
               ? QH_OK
               : audit_older_append(step->keyring, step->store, run, step->now_unix_ms,
                                    &step->trail, step->list);
}

static QH_RESULT keep_officers(struct step *step, const Quadhsm__AuditBlock *block)
{
    struct audit_run run = {.role = HSM_ROLE_NONE};

    for (size_t i = 0; i < block->n_events; i++) {
        enum hsm_role role;
        enum qh_err err = find_keeper(block->events[i], &role);

        if (err == QH_OK && role != run.role) {
            err = keep_run(step, &run);
            run = (struct audit_run){role, block->first_event + i, block->events + i, 0};
        }
        if (err != QH_OK) {
            return err;
        }
        run.count++;
        step->size += block->events[i].len;
    }
    return keep_run(step, &run);
}

static enum qh_err leave_trail(struct step *step, const Quadhsm__AuditBlock *block)
{
    struct facts_trail use = trail_use(&step->trail, step->directory);

    if (use.events < use.events_max + block->n_events) {
        return QH_ENOTFOUND;
    }
    if (step->trail.left == 0) { /* An older build may have dropped the events before this one. */
        step->trail.so.since_event = step->trail.po.since_event = block->first_event;
    }
    step->trail.left += block->n_events;
    return keep_officers(step, block);
}

/* ---- the older chains ---- */

static enum qh_err leave_older(struct step *step, const Quadhsm__AuditBlock *block)
{
    struct facts_trail use = trail_use(&step->trail, step->directory);
    struct trail_older *chain = trail_older(&step->trail, (enum hsm_role)block->older);
    uint64_t last = block->position + block->n_events - 1;
    bool of_so = block->older == HSM_ROLE_SO;
    bool released = of_so && last <= step->directory->audit_released;

    if (!released && ((of_so && use.held) || chain->last - last < use.officer_events_max)) {
        return QH_ENOTFOUND;
    }
    chain->dropped = last;
    chain->since_event = block->first_event + block->n_events;
    return QH_OK;
}

/* ---- the transaction ---- */

static bool visit_block(void *data, const struct store_record *record)
{
    struct step *step = data;
    MESSAGE_SCOPED ProtobufCMessage *block = NULL;
    enum qh_err err;

    if (step->list->count >= STEP_ITEMS_MAX || step->size >= STEP_SIZE_MAX) {
        return false;
    }
    err = record_open(step->keyring, record->key, record->value, &quadhsm__audit_block__descriptor,
                      &block);
    if (err == QH_OK) {
        err = step->let_go(step, (const Quadhsm__AuditBlock *)block);
    }
    if (err == QH_OK) {
        change_delete(step->list, record->key);
    } else if (err != QH_ENOTFOUND) {
        step->err = err;
    }
    return err == QH_OK;
}

static void remove_oldest(struct step *step, struct record_key prefix,
                          enum qh_err (*let_go)(struct step *, const Quadhsm__AuditBlock *))
{
    step->let_go = let_go;
    if (step->err == QH_OK) {
        record_scan(step->store, prefix, visit_block, step);
    }
}

static void write_older(const struct trail_older *older, Quadhsm__AuditOlder *message)
{
    quadhsm__audit_older__init(message);
    message->last = older->last;
    message->dropped = older->dropped;
    message->since_event = older->since_event;
    message->link = wire_lend((struct bytes){older->link, sizeof older->link});
}

/* The transaction is refused if another leader was faster, or if a limit has changed. */
static QH_RESULT put_retention(const struct step *step)
{
    struct record_key key = record_key_retention(), settings = record_key_settings();
    Quadhsm__AuditRetention retention = QUADHSM__AUDIT_RETENTION__INIT;
    Quadhsm__AuditOlder so, po;
    enum qh_err err;

    write_older(&step->trail.so, &so);
    write_older(&step->trail.po, &po);
    retention.left = step->trail.left;
    retention.so = &so;
    retention.po = &po;
    change_compare_unchanged(step->list, step->store, &key);
    change_compare_unchanged(step->list, step->store, &settings);
    err = change_put_sealed(step->list, step->keyring, step->store, &key, &retention.base);
    return err == QH_OK ? step->list->err : err;
}

QH_RESULT audit_retention_build(const struct keyring *keyring, const struct directory *directory,
                                const struct store *store, uint64_t now_unix_ms,
                                struct change_list *list)
{
    struct step step = {.keyring = keyring,
                        .directory = directory,
                        .store = store,
                        .now_unix_ms = now_unix_ms,
                        .list = list};

    if (!formats_allow(directory, FEATURE_AUDIT_RETENTION) || directory->audit_events_max == 0) {
        return QH_ENOTFOUND;
    }
    step.err = trail_load(keyring, store, &step.trail);
    remove_oldest(&step, record_prefix_older(HSM_ROLE_SO), leave_older);
    remove_oldest(&step, record_prefix_older(HSM_ROLE_PO), leave_older);
    remove_oldest(&step, record_prefix("h"), leave_trail);
    if (step.err != QH_OK) {
        return step.err;
    }
    return list->count > 0 ? put_retention(&step) : QH_ENOTFOUND;
}

/* ---- the job ---- */

static enum qh_err build(struct job *job, struct change_list *list)
{
    bool *failure_logged = job->state;
    enum qh_err err =
        audit_retention_build(control_keyring(job->control), view_directory(job->node->view),
                              control_store(job->control), node_unix_ms(job->node), list);
    bool failed = err != QH_OK && err != QH_ENOTFOUND;

    if (failed && !*failure_logged) {
        log_error("old events cannot be removed from the audit trail: %s; %s", err_message(err),
                  err == QH_ENOMEM || err == QH_ESYSTEM
                      ? "give the node more memory, or raise LimitMEMLOCK"
                      : "restore the cluster from a backup");
    }
    *failure_logged = failed;
    return err;
}

static void done(struct job *job, bool applied)
{
    if (applied) {
        job_run_now(job);
    }
}

const struct job_type audit_retention_job = {
    .every_ms = AUDIT_INTERVAL_MS,
    .needs = JOB_LEADER | JOB_UNLOCKED,
    .state_size = sizeof(bool),
    .build = build,
    .done = done,
};

/* ---- a full chain of security officers ---- */

/* No single officer can make many of these changes over the network: a client is revoked only once,
 * a freeze is lifted only once, and a new limit either makes room or releases events. */
static bool passes_when_full(const struct request *request, const struct facts_trail *use)
{
    const Quadhsm__Request *message = request->message;
    uint64_t limit = message->op_case == QUADHSM__REQUEST__OP_CLUSTER_LIMITS
                         ? message->cluster_limits->audit_officer_events
                         : 0;
    bool thaws =
        message->op_case == QUADHSM__REQUEST__OP_CLUSTER_FREEZE && message->cluster_freeze->off;

    return request->officers != NULL || request->origin == REQUEST_FROM_CONTROL ||
           message->op_case == QUADHSM__REQUEST__OP_CLIENT_REVOKE || thaws ||
           limit > use->so_events || (limit > 0 && limit < use->officer_events_max);
}

QH_RESULT audit_retention_gate(const struct request *request, const Quadhsm__AuditEvent *event,
                               const char **ret_detail)
{
    const struct view *view = request->node->view;
    struct facts_trail use;
    struct trail trail;
    enum qh_err err;

    if (!view_allows(view, FEATURE_AUDIT_RETENTION) ||
        view_directory(view)->approvals_needed == 0 || audit_keeper(event) != HSM_ROLE_SO) {
        return QH_OK;
    }
    err = trail_load(view_keyring(view), control_store(request->node->control), &trail);
    if (err != QH_OK) {
        return err;
    }
    use = trail_use(&trail, view_directory(view));
    if (use.so_events < use.officer_events_max || passes_when_full(request, &use)) {
        return QH_OK;
    }
    return explain_limit(
        ret_detail,
        "the audit trail is full of security officers' events; its limit is %llu, and with "
        "approvals on it drops none: raise the limit above its use with quadhsm cluster limits "
        "--audit-officer-events N; to drop the oldest events, lower it first",
        (unsigned long long)use.officer_events_max);
}

/* ---- the retention of one event ---- */

enum keeping {
    BY_LOGIN,    /* the role of the login; the rule of every operation without a row */
    BY_PASSWORD, /* the role whose old password the request has proved */
    BY_APPROVAL, /* like BY_LOGIN, but an approval makes it an event of security officers */
    BY_ROOM,     /* like BY_LOGIN, but of nobody if the details have AUDIT_KEEPER_FULL */
    OF_SO,
    OF_PO,
    OF_NOBODY,
};

static const struct {
    const char *operation;
    enum keeping rule;
} rows[] = {
    /* These have no login, but only the owner or a security officer can cause them. */
    {"node_init", OF_SO},
    {"password_reset", OF_SO},
    {AUDIT_JUMP_RESTORE, OF_SO},
    {AUDIT_JUMP_RECOVER, OF_SO},
    {TRAIL_EVENT_RESEAL, OF_SO},
    {TRAIL_EVENT_CARRIED, OF_SO},
    {"client_revoke", OF_SO}, /* in a reseal */
    {"cluster_format", OF_SO},
    {"format_hold", OF_SO},
    {"voters", OF_SO},
    {"repair", OF_SO},
    {"node_rolled_back", OF_SO},
    {"partition_expired", OF_SO},
    /* An application can claim a partition, and is then its officer. */
    {"partition_init", OF_PO},
    {"role_passwd", BY_PASSWORD},
    {"user_passwd", BY_PASSWORD},
    /* Each needs an approval of its own. One approval can allow many uses of a key. */
    {"destroy", BY_APPROVAL},
    {"set_attributes", BY_APPROVAL},
    {"zeroize", BY_APPROVAL},
    /* These must work while the events of security officers fill their limit. The event of an
     * approved change names the officers who signed. */
    {"approval_sign", OF_NOBODY},
    {"login", OF_NOBODY},
    {"user_login", OF_NOBODY},
    {"backup_read", OF_NOBODY},
    {"backup_done", OF_NOBODY},
    {"backup_copied", OF_NOBODY},
    {"client_reissue", OF_NOBODY},
    {"audit_exported", BY_ROOM},
};

static enum keeping rule_of(const char *operation)
{
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        if (strcmp(rows[i].operation, operation) == 0) {
            return rows[i].rule;
        }
    }
    return BY_LOGIN;
}

static enum hsm_role by_login(const Quadhsm__AuditEvent *event)
{
    return event->role == HSM_ROLE_SO || event->role == HSM_ROLE_PO ? (enum hsm_role)event->role
                                                                    : HSM_ROLE_NONE;
}

/* The role follows the user's name, which is quoted and can contain any text. */
static enum hsm_role by_password(const Quadhsm__AuditEvent *event)
{
    const char *quote = strrchr(event->details, '"');
    const char *rest = quote != NULL ? quote : event->details;

    return strstr(rest, "role=so") != NULL   ? HSM_ROLE_SO
           : strstr(rest, "role=po") != NULL ? HSM_ROLE_PO
                                             : HSM_ROLE_NONE;
}

enum hsm_role audit_keeper(const Quadhsm__AuditEvent *event)
{
    if (event->error != 0) {
        return HSM_ROLE_NONE; /* a wrong PIN, or the proposal of an approval */
    }
    switch (rule_of(event->operation)) {
    case BY_LOGIN:
        return by_login(event);
    case BY_PASSWORD:
        return by_password(event);
    case BY_APPROVAL:
        return event->officers[0] != '\0' ? HSM_ROLE_SO : by_login(event);
    case BY_ROOM:
        return strstr(event->details, AUDIT_KEEPER_FULL) != NULL ? HSM_ROLE_NONE : by_login(event);
    case OF_SO:
        return HSM_ROLE_SO;
    case OF_PO:
        return HSM_ROLE_PO;
    case OF_NOBODY:
        break;
    }
    return HSM_ROLE_NONE;
}
