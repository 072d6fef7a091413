/* Changes the rules of a partition. */
#include "node/admin/policy.h"

#include <stdio.h>

#include "node/admin/partition_info.h"
#include "node/login/role_record.h"
#include "wire/frame.h"

/* A partition's policy, before or after a change. */
struct policy {
    struct rules rules;
    uint32_t export, max_staleness_s;
    bool legacy;
};

/* ---- permission ---- */

_Static_assert((int)QUADHSM__EXPORT__EXPORT_NEVER == (int)QUADHSM__LEAVING__LEAVING_NEVER,
               "policies");
_Static_assert((int)QUADHSM__EXPORT__EXPORT_CLEAR == (int)QUADHSM__LEAVING__LEAVING_CLEAR,
               "policies");

/* A higher rank lets more key material leave the partition. */
static unsigned export_rank(uint32_t export)
{
    switch (export) {
    case QUADHSM__EXPORT__EXPORT_NEVER:
        return 0;
    case QUADHSM__EXPORT__EXPORT_WRAPPED:
        return 1;
    default:
        return 2;
    }
}

/* Return an option of `quadhsm partition rules` that the change loosens, or NULL. */
static const char *loosened(const struct policy *before, const struct policy *after)
{
    if (export_rank(after->export) > export_rank(before->export)) {
        return "--export";
    }
    if (before->max_staleness_s != 0 &&
        (after->max_staleness_s == 0 || after->max_staleness_s > before->max_staleness_s)) {
        return "--max-staleness";
    }
    if (after->legacy && !before->legacy) {
        return "--legacy";
    }
    return rules_loosened(&before->rules, &after->rules);
}

/* Put a refusal into the response. The change then writes nothing. */
static void refuse(struct request *request, const char *option)
{
    char text[160];
    char *detail;

    (void)snprintf(text, sizeof text,
                   "this value of %s allows more than before: only the security officer may set it",
                   option);
    detail = wire_string(text);
    if (detail != NULL) {
        request->response->detail = detail;
    }
    request->response->error = QH_EPERM;
}

/* This also sets request->approval, which says whether officers must approve the change. */
static bool may_change(struct request *request, const struct policy *before,
                       const struct policy *after)
{
    const char *option = loosened(before, after);

    request->approval = option != NULL ? QUADHSM__APPROVAL_KIND__APPROVAL_LOOSEN
                                       : QUADHSM__APPROVAL_KIND__APPROVAL_NONE;
    if (option != NULL && request->ticket.role != HSM_ROLE_SO) {
        refuse(request, option);
        return false;
    }
    return true;
}

/* ---- the change ---- */

static QH_RESULT read_policy(const Qhrec__Partition *record, struct policy *ret_policy)
{
    ret_policy->export = record->export;
    ret_policy->max_staleness_s = record->max_staleness_s;
    ret_policy->legacy = record->legacy;
    return rules_read(record->rules, &ret_policy->rules) ? QH_OK : QH_ECORRUPT;
}

static QH_RESULT apply(const struct policy_change *change, struct policy *policy)
{
    if (change->sets_export) {
        policy->export = change->export;
    }
    if (change->sets_staleness) {
        policy->max_staleness_s = change->max_staleness_s;
    }
    if (change->sets_legacy) {
        policy->legacy = change->legacy;
    }
    return change->rules == NULL || rules_read(change->rules, &policy->rules) ? QH_OK : QH_EINVAL;
}

/* Replace *ret_message. Without rules it becomes NULL, to match the records of older builds. */
static QH_RESULT put_rules(const struct rules *rules, Quadhsm__Rules **ret_message)
{
    Quadhsm__Rules *message = rules_any(rules) ? rules_message(rules) : NULL;

    if (message == NULL && rules_any(rules)) {
        return QH_ENOMEM;
    }
    wire_message_free(*ret_message != NULL ? &(*ret_message)->base : NULL);
    *ret_message = message;
    return QH_OK;
}

static QH_RESULT write_policy(const struct keyring *keyring, const struct policy *policy,
                              const struct role_record *record, struct change_list *list)
{
    Qhrec__Partition *message = (Qhrec__Partition *)record->message;
    enum qh_err err = put_rules(&policy->rules, &message->rules);

    message->export = policy->export;
    message->max_staleness_s = policy->max_staleness_s;
    message->legacy = policy->legacy;
    return err == QH_OK ? role_record_write(keyring, record, list) : err;
}

static QH_RESULT answer(struct request *request, const struct directory_partition *partition,
                        const struct policy *policy)
{
    uint64_t count = view_object_count(request->node->view, partition->id);
    Quadhsm__PartitionInfoList *list = partition_info_begin(request, 1);
    Quadhsm__PartitionInfo *info;

    if (list == NULL ||
        partition_info_add(list, view_directory(request->node->view), partition, count) != QH_OK) {
        return QH_ENOMEM;
    }
    info = list->partitions[0];
    info->export = (Quadhsm__Export)policy->export;
    info->max_staleness_s = policy->max_staleness_s;
    info->legacy = policy->legacy;
    return put_rules(&policy->rules, &info->rules);
}

static QH_RESULT change_policy(struct request *request, const struct role_record *record,
                               const struct directory_partition *partition,
                               const struct policy_change *change, struct change_list *list,
                               const char **ret_detail)
{
    const struct view *view = request->node->view;
    struct policy before, after;
    enum qh_err err = read_policy((const Qhrec__Partition *)record->message, &before);

    if (err == QH_OK) {
        after = before;
        err = apply(change, &after);
    }
    if (err != QH_OK) {
        return err;
    }
    if (!may_change(request, &before, &after)) {
        return QH_OK; /* the response holds the refusal */
    }
    if (rules_any(&after.rules) && view_require(view, FEATURE_RULES, ret_detail) != QH_OK) {
        return QH_EUNSUPPORTED;
    }
    err = write_policy(view_keyring(view), &after, record, list);
    return err == QH_OK ? answer(request, partition, &after) : err;
}

QH_RESULT policy_build(struct request *request, const struct store *store,
                       const struct directory_partition *partition,
                       const struct policy_change *change, struct change_list *list,
                       const char **ret_detail)
{
    struct role_record record;
    enum qh_err err = role_record_load(view_keyring(request->node->view), store, partition->id,
                                       HSM_ROLE_PO, &record);

    if (err != QH_OK) {
        return err;
    }
    if (change->revision != 0 && change->revision != record.record.mod_revision) {
        *ret_detail = "the partition was changed since its rules were read: look at them again";
        err = QH_ECONFLICT;
    } else {
        err = change_policy(request, &record, partition, change, list, ret_detail);
    }
    role_record_close(&record);
    return err;
}
