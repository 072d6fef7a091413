/* The sentences about partitions and their rules. */
#include "node/approval/sentence_private.h"

#include <inttypes.h>
#include <string.h>

#include "hsm/rules_text.h"
#include "wire/frame.h"

/* ---- rules ---- */

bool sentence_is_rule(const char *field)
{
    for (const struct rule *rule = rule_table; rule < rule_table + RULE_COUNT; rule++) {
        if (strcmp(rule->field, field) == 0) {
            return true;
        }
    }
    return false;
}

static void say_mechanisms(struct draft *draft, const struct rules *rules)
{
    char number[RULES_TEXT_MECHANISM_ROOM];

    if (rules->mechanism_count == 0) {
        SAY(draft, "any");
    }
    for (unsigned i = 0; i < rules->mechanism_count; i++) {
        SAY(draft, "%s%s", i > 0 ? " " : "", rules_text_mechanism(rules->mechanisms[i], number));
    }
}

static void say_value(struct draft *draft, const struct rule *rule, const struct rules *rules)
{
    uint32_t value = rule_value(rule, rules);

    if (rule->kind == RULE_MECHANISMS) {
        say_mechanisms(draft, rules);
    } else if (rule->kind == RULE_SWITCH) {
        SAY(draft, value != 0 ? "on" : "off");
    } else if (rule->kind == RULE_CHOICE) {
        SAY(draft, "%s", rule_choice_name(rule, value));
    } else if (value == 0) {
        SAY(draft, "no limit");
    } else if (rule->kind == RULE_DURATION) {
        approval_text_duration(draft->text, value);
    } else {
        SAY(draft, "%" PRIu32 "%s", value, rule->unit != NULL ? rule->unit : "");
    }
}

static bool differs(const struct rule *rule, const struct rules *before, const struct rules *after)
{
    return rule_value(rule, before) != rule_value(rule, after) ||
           (rule->kind == RULE_MECHANISMS &&
            memcmp(before->mechanisms, after->mechanisms,
                   before->mechanism_count * sizeof before->mechanisms[0]) != 0);
}

/* The answer has the partition with its new rules. */
static void say_new_rules(struct draft *draft, const struct directory_partition *partition)
{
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
            say_value(draft, rule, &partition->rules);
            SAY(draft, " to ");
            say_value(draft, rule, &after);
        }
    }
    phrase_end_clauses(draft);
}

void sentence_partition_rules(struct draft *draft)
{
    say_new_rules(draft, directory_partition(draft->directory, draft->message->partition.data));
}

void sentence_partition_policy(struct draft *draft)
{
    say_new_rules(draft, directory_partition_by_name(draft->directory,
                                                     draft->message->partition_policy->name));
}

/* ---- creating and deleting ---- */

void sentence_partition_create(struct draft *draft)
{
    const Quadhsm__PartitionCreate *create = draft->message->partition_create;
    struct rules rules = {0};
    uint32_t value;

    if (!rules_read(&create->base, &rules)) {
        phrase_unknown(draft);
    }
    SAY(draft, "create the partition ");
    approval_text_name(draft->text, create->name);
    SAY(draft, create->claimable ? ", which any of its clients can claim, with " : " with ");
    for (const struct rule *rule = rule_table; rule < rule_table + RULE_COUNT; rule++) {
        if (rule_get(rule, &create->base, &value)) {
            phrase_clause(draft);
            SAY(draft, "%s ", rule->option);
            say_value(draft, rule, &rules);
        }
    }
}

void sentence_partition_delete(struct draft *draft)
{
    const Quadhsm__PartitionDelete *message = draft->message->partition_delete;

    SAY(draft, "delete ");
    phrase_partition_named(draft, message->name);
    SAY(draft, message->force ? " with all its keys and other objects" : " if it is empty");
    phrase_kept(draft);
}

void sentence_partition_init(struct draft *draft)
{
    const char *label = draft->message->partition_init->label;
    const struct directory_partition *partition =
        directory_partition(draft->directory, draft->message->partition.data);

    SAY(draft, "initialize ");
    phrase_partition(draft, draft->message->partition.data);
    SAY(draft, ": destroy each of its keys and other objects");
    phrase_kept(draft);
    SAY(draft, "; remove the PINs and users of co and cu");
    if (partition != NULL && partition->claimable) {
        SAY(draft, "; give po a first PIN that the asker has chosen");
    }
    if (partition != NULL && label[0] != '\0' && strcmp(label, partition->name) != 0) {
        SAY(draft, "; rename it to ");
        approval_text_name(draft->text, label);
    }
}

/* ---- restoring from a backup ---- */

/* All records must belong to one partition: p/<partition> or o/<partition>/<object>. The handler
 * has checked that users belong to the partition before them. */
static bool is_of_one_partition(const Quadhsm__RecordRestore *restore)
{
    const uint8_t *first = restore->n_records > 0 ? restore->records[0]->key.data : NULL;

    for (size_t i = 0; i < restore->n_records; i++) {
        const uint8_t *key = restore->records[i]->key.data;

        if ((key[0] != 'w' || first[0] != 'p') &&
            memcmp(key + 2, first + 2, PARTITION_ID_SIZE) != 0) {
            return false;
        }
    }
    return first != NULL;
}

static bool has_only_objects(const Quadhsm__RecordRestore *restore)
{
    for (size_t i = 0; i < restore->n_records; i++) {
        if (restore->records[i]->key.data[0] != 'o') {
            return false;
        }
    }
    return true;
}

static void say_wanted(struct draft *draft, const Quadhsm__RecordRestore *restore)
{
    SAY(draft, "the objects with ");
    if (restore->label[0] != '\0') {
        SAY(draft, formats_allow(draft->directory, FEATURE_LIFECYCLE) ? "the label or name "
                                                                      : "the label ");
        approval_text_name(draft->text, restore->label);
    }
    for (size_t i = 0; i < restore->n_ids; i++) {
        SAY(draft, i > 0 || restore->label[0] != '\0' ? " or the id " : "the id ");
        approval_text_hex(draft->text, wire_span(restore->ids[i]));
    }
}

/* The sentence is the same for all requests of one restore, although the first one may bring the
 * partition back. It leaves the records out, because the cluster itself has sealed them. */
void sentence_record_restore(struct draft *draft)
{
    const Quadhsm__RecordRestore *restore = draft->message->record_restore;
    bool whole = restore->label[0] == '\0' && restore->n_ids == 0;
    const uint8_t *id;

    if (!whole && !has_only_objects(restore)) {
        draft->err = QH_EINVAL;
        draft->detail = "an approval for keys does not restore their partition or its users: "
                        "restore the partition without naming a key";
        return;
    }
    if (!is_of_one_partition(restore)) {
        draft->err = QH_EINVAL;
        draft->detail =
            "an approval is for the records of one partition: restore one partition at a time";
        return;
    }
    id = restore->records[0]->key.data + 2;
    SAY(draft, "restore from any backup of this cluster, where they are missing, ");
    if (!whole) {
        say_wanted(draft, restore);
        SAY(draft, " in ");
    }
    if (directory_partition(draft->directory, id) != NULL) {
        phrase_partition(draft, id);
    } else {
        phrase_partition_sealed(draft, id, wire_span(restore->records[0]->value));
    }
    if (whole) {
        SAY(draft, " with the PINs and rules of that time, its users, and all its objects");
    }
    SAY(draft, "; a key can lack marks and restrictions that it got after the backup");
}
