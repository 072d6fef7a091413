/* Reads and changes the rules of partitions. Every role that may set a rule can make it stricter.
 * Only the security officer can loosen it, and the cluster may require the approval of other
 * officers for that (approval/judge.h). The partition officer lifts the rule that binds the
 * security officer (change/duties.h). */
#include <string.h>

#include "base/explain.h"
#include "hsm/rules.h"
#include "node/approval/judge.h"
#include "node/approval/phrase.h"
#include "node/control/change_list_private.h"
#include "node/partition/partition_info.h"
#include "node/change/change.h"
#include "node/login/role_record.h"
#include "wire/frame.h"
#include "wire/operation.h"
#include "wire/detail.h"

static const char no_partition[] = "there is no such partition any more";

/* PartitionRules has the id of its partition, and PartitionPolicy the name. NULL: there is none. */
static const struct directory_partition *partition_of(const struct directory *directory,
                                                      const Quadhsm__Request *message)
{
    return message->op_case == QUADHSM__REQUEST__OP_PARTITION_RULES
               ? directory_partition(directory, message->partition.data)
               : directory_partition_by_name(directory, message->partition_policy->name);
}

/* Answer with a list that has only @partition, with these @rules. Call this inside view_enter(). */
static QH_RESULT answer(struct request *request, const struct directory_partition *partition,
                        const struct rules *rules)
{
    const struct view *view = request->node->view;
    Quadhsm__PartitionInfoList *list = partition_info_begin(request, 1);
    struct directory_partition changed = *partition;

    changed.rules = *rules;
    return list != NULL ? partition_info_add(list, view, &changed) : QH_ENOMEM;
}

/* ---- the change ---- */

/* A refusal goes into the response, and the change then writes nothing. */
static bool may_change(struct request *request, const struct rules *before,
                       const struct rules *after)
{
    for (const struct rule *rule = rule_table; rule < rule_table + RULE_COUNT; rule++) {
        if (request->ticket.role != HSM_ROLE_SO && !rule->binds_so &&
            rule_is_loosened(rule, before, after)) {
            request_explain(request, explain_text("this value of --%s allows more than before: "
                                                  "only the security officer may set it",
                                                  rule->option));
            request->response->error = QH_EPERM;
            return false;
        }
    }
    return true;
}

/* Apply the request, which is one of two operations, to @rules. */
static bool apply(const Quadhsm__Request *message, struct rules *rules)
{
    enum object_export export = rules->export;
    bool understood;

    if (message->op_case == QUADHSM__REQUEST__OP_PARTITION_RULES) {
        return rules_read(&message->partition_rules->base, rules);
    }
    understood = rules_read(&message->partition_policy->base, rules);
    if (message->partition_policy->keep_export) {
        rules->export = export;
    }
    return understood;
}

static QH_RESULT change_record(struct request *request, const struct role_record *record,
                               const struct directory_partition *partition,
                               struct change_list *list, const char **ret_detail)
{
    const struct view *view = request->node->view;
    struct rules before = {0};
    struct rules after;
    enum qh_err err;

    if (!rules_read(record->message, &before)) {
        return QH_ECORRUPT;
    }
    after = before;
    if (!apply(request->message, &after)) {
        return QH_EINVAL;
    }
    if (!may_change(request, &before, &after)) {
        return QH_OK; /* the response holds the refusal */
    }
    if (rules_count(&after) > 0 && view_require(view, FEATURE_RULES, ret_detail) != QH_OK) {
        return QH_EUNSUPPORTED;
    }
    if (after.hand_out && view_require(view, FEATURE_HAND_OUT, ret_detail) != QH_OK) {
        return QH_EUNSUPPORTED;
    }
    if (after.fixed_keys && view_require(view, FEATURE_FIXED_KEYS, ret_detail) != QH_OK) {
        return QH_EUNSUPPORTED;
    }
    if (after.unique_labels && view_require(view, FEATURE_UNIQUE_LABELS, ret_detail) != QH_OK) {
        return QH_EUNSUPPORTED;
    }
    if (!rules_write(&after, record->message)) {
        return QH_ENOMEM;
    }
    err = role_record_write(view_keyring(view), record, list);
    if (err == QH_OK && after.so_reset != before.so_reset) {
        /* A concurrent change of the recovery secret is then judged again. */
        err = role_record_touch_settings(view_keyring(view), control_store(request->node->control),
                                         list);
    }
    return err == QH_OK ? answer(request, partition, &after) : err;
}

static enum qh_err build_rules(struct request *request, const struct store *store,
                               struct change_list *list, const char **ret_detail)
{
    const struct view *view = request->node->view;
    const Quadhsm__Request *message = request->message;
    const struct directory_partition *partition = partition_of(view_directory(view), message);
    bool by_id = message->op_case == QUADHSM__REQUEST__OP_PARTITION_RULES;
    uint64_t revision = by_id ? message->partition_rules->revision : 0; /* 0: any */
    SCOPED(role_record_close) struct role_record record = {0};
    enum qh_err err;

    if (partition == NULL) {
        *ret_detail = by_id ? detail_mark(DETAIL_REASON_PARTITION_GONE, no_partition)
                            : "there is no partition of this name: see quadhsm partition list";
        return QH_ENOTFOUND;
    }
    err = role_record_load(view_keyring(view), store, partition->id, HSM_ROLE_PO, &record);
    if (err == QH_OK && revision != 0 && revision != record.record.mod_revision) {
        *ret_detail = "the partition was changed since its rules were read: look at them again";
        return QH_ECONFLICT;
    }
    return err == QH_OK ? change_record(request, &record, partition, list, ret_detail) : err;
}

static bool only_reads(const Quadhsm__PartitionRules *message)
{
    uint32_t value;

    for (const struct rule *rule = rule_table; rule < rule_table + RULE_COUNT; rule++) {
        if (rule_get(rule, &message->base, &value)) {
            return false;
        }
    }
    return message->rules == NULL;
}

static void handle_partition_rules(struct request *request)
{
    const struct directory_partition *partition;
    enum qh_err err;

    if (!only_reads(request->message->partition_rules)) {
        change_run(request, build_rules);
        return;
    }
    view_enter();
    partition = partition_of(view_directory(request->node->view), request->message);
    err = partition != NULL ? answer(request, partition, &partition->rules) : QH_ENOTFOUND;
    view_leave();
    request_answer(request, err,
                   err == QH_ENOTFOUND ? detail_mark(DETAIL_REASON_PARTITION_GONE, no_partition)
                                       : NULL);
}

/* ---- the descriptors ---- */

static const struct judgment loosens = {EFFECT_LEAVE | EFFECT_TRAIL,
                                        QUADHSM__APPROVAL_KIND__APPROVAL_LOOSEN};
static const struct judgment takes_control = {EFFECT_CONTROL,
                                              QUADHSM__APPROVAL_KIND__APPROVAL_OFFICERS};

static bool differs(const struct rule *rule, const struct rules *before, const struct rules *after)
{
    return rule_value(rule, before) != rule_value(rule, after) ||
           (rule->kind == RULE_MECHANISMS &&
            memcmp(before->mechanisms, after->mechanisms,
                   before->mechanism_count * sizeof before->mechanisms[0]) != 0);
}

/* The answer has the partition with its new rules. */
static void sentence_rules(struct draft *draft)
{
    const struct directory_partition *partition = partition_of(draft->directory, draft->message);
    struct rules after = {0};

    if (partition == NULL ||
        !rules_read(&draft->request->response->partitions->partitions[0]->base, &after)) {
        phrase_unknown(draft);
        return;
    }
    SAY(draft, "change the rules of ");
    phrase_partition(draft, partition->id);
    SAY(draft, ": ");
    for (const struct rule *rule = rule_table; rule < rule_table + RULE_COUNT; rule++) {
        if (differs(rule, &partition->rules, &after)) {
            phrase_clause(draft);
            SAY(draft, "%s from ", rule->option);
            phrase_rule_value(draft, rule, &partition->rules);
            SAY(draft, " to ");
            phrase_rule_value(draft, rule, &after);
        }
    }
    phrase_end_clauses(draft);
}

static bool read_rules(const struct trial *trial, struct bytes key, struct bytes value,
                       struct rules *ret_rules)
{
    MESSAGE_SCOPED ProtobufCMessage *message = NULL;

    return record_open(view_keyring(trial->request->node->view), key, value,
                       &qhrec__partition__descriptor, &message) == QH_OK &&
           rules_read(message, ret_rules);
}

/* Without a rule that binds the security officer, that officer could take the partition over. */
static struct judgment judge_loosening(const struct rules *before, const struct rules *after)
{
    for (const struct rule *rule = rule_table; rule < rule_table + RULE_COUNT; rule++) {
        if (rule->binds_so && rule_is_loosened(rule, before, after)) {
            return takes_control;
        }
    }
    return rules_loosened(before, after) != NULL ? loosens : judge_harmless;
}

/* Compare the rules in the record that the change writes with those in the store. */
static struct judgment judge_rules(const struct trial *trial)
{
    for (unsigned i = 0; i < trial->list->count; i++) {
        const struct change_item *item = &trial->list->items[i];
        struct bytes key = buffer_bytes(item->key);
        struct rules before = {0}, after = {0};
        struct store_record old;

        if (item->step == CHANGE_PUT && key.base[0] == 'p' && store_get(trial->store, key, &old) &&
            read_rules(trial, key, old.value, &before) &&
            read_rules(trial, key, buffer_bytes(item->value), &after)) {
            return judge_loosening(&before, &after);
        }
    }
    return trial->worst;
}

static bool has_revision(const void *message)
{
    const Quadhsm__PartitionRules *change = message;

    return change->rules == NULL || change->revision != 0;
}

static enum qh_err check_rules(const Quadhsm__Request *message, const char **ret_detail)
{
    return rules_check(operation_message(message), ret_detail);
}

const struct descriptor descriptor_partition_policy = {
    .shape = SHAPE(FIELD(PartitionPolicy, name, LIMIT_NAME), SHAPE_CHECK(check_rules)),
    .build = build_rules,
    .judge = judge_rules,
    .sentence = {sentence_rules, .fields = "name keep_export", .in_table = phrase_is_rule},
};

const struct descriptor descriptor_partition_rules = {
    .shape = SHAPE(SHAPE_RULE(has_revision,
                              "rules need the revision of the partition that they were made from"),
                   SHAPE_CHECK(check_rules)),
    .handle = handle_partition_rules,
    .judge = judge_rules,
    .sentence = {sentence_rules, .fields = "rules", .varying = "revision",
                 .in_table = phrase_is_rule},
};
