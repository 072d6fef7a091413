/* Reads, checks, compares and writes the rules of partitions. */
#include "hsm/rules.h"

#include <string.h>

#include "crypto/mech/mech.h"
#include "wire/frame.h"

/* The field `rules` of @message, or NULL if it has no such field. */
static Quadhsm__Rules **nested_field(const ProtobufCMessage *message)
{
    const ProtobufCFieldDescriptor *field =
        protobuf_c_message_descriptor_get_field_by_name(message->descriptor, "rules");

    return field != NULL ? (Quadhsm__Rules **)((uintptr_t)message + field->offset) : NULL;
}

static const Quadhsm__Rules *nested_of(const ProtobufCMessage *message)
{
    Quadhsm__Rules **field = nested_field(message);

    return field != NULL ? *field : NULL;
}

/* Does @message or its nested message set the rule? */
static bool get(const struct rule *rule, const ProtobufCMessage *message, uint32_t *ret_value)
{
    const Quadhsm__Rules *nested = nested_of(message);

    return rule_get(rule, message, ret_value) ||
           (nested != NULL && rule_get(rule, &nested->base, ret_value));
}

bool rules_read(const ProtobufCMessage *message, struct rules *rules)
{
    const Quadhsm__Rules *nested = nested_of(message);
    bool understood = true;
    uint32_t value;

    if (nested != NULL && nested->n_mechanisms > RULES_MECHANISMS_MAX) {
        return false;
    }
    for (size_t i = 0; nested != NULL && i < nested->n_mechanisms; i++) {
        rules->mechanisms[i] = nested->mechanisms[i];
    }
    for (const struct rule *rule = rule_table; rule < rule_table + RULE_COUNT; rule++) {
        if (!get(rule, message, &value)) {
            continue;
        }
        memcpy((uint8_t *)rules + rule->offset, &value, sizeof value);
        if (rule->kind == RULE_CHOICE && rule_is_nested(rule) && !rule_accepts(rule, value)) {
            understood = false;
        }
    }
    return understood;
}

/* A nested rule without a value stays out of the new message, so that older builds meet no unknown
 * field. */
static void set_fields(const struct rules *rules, ProtobufCMessage *message)
{
    for (const struct rule *rule = rule_table; rule < rule_table + RULE_COUNT; rule++) {
        if (rule_value(rule, rules) != 0 || !rule_is_nested(rule)) {
            (void)rule_set(rule, message, rule_value(rule, rules));
        }
    }
}

Quadhsm__Rules *rules_message(const struct rules *rules)
{
    Quadhsm__Rules *message = wire_zalloc(sizeof *message);
    size_t size = rules->mechanism_count * sizeof message->mechanisms[0];

    if (message == NULL) {
        return NULL;
    }
    quadhsm__rules__init(message);
    if (size > 0) {
        message->mechanisms = wire_zalloc(size);
        if (message->mechanisms == NULL) {
            wire_message_free(&message->base);
            return NULL;
        }
        memcpy(message->mechanisms, rules->mechanisms, size);
        message->n_mechanisms = rules->mechanism_count;
    }
    set_fields(rules, &message->base);
    return message;
}

bool rules_write(const struct rules *rules, ProtobufCMessage *message)
{
    Quadhsm__Rules **nested = nested_field(message);
    bool any = rules_count(rules) > 0;

    set_fields(rules, message);
    wire_message_free(*nested != NULL ? &(*nested)->base : NULL);
    *nested = any ? rules_message(rules) : NULL;
    return !any || *nested != NULL;
}

QH_RESULT rules_check(const ProtobufCMessage *message, const char **ret_detail)
{
    const Quadhsm__Rules *nested = nested_of(message);
    uint32_t value;

    for (const struct rule *rule = rule_table; rule < rule_table + RULE_COUNT; rule++) {
        if (get(rule, message, &value) && !rule_accepts(rule, value)) {
            *ret_detail = rule->refusal;
            return QH_EINVAL;
        }
    }
    for (size_t i = 0; nested != NULL && i < nested->n_mechanisms; i++) {
        if (mech_find(nested->mechanisms[i]) == NULL) {
            *ret_detail = "the list names a mechanism that this node does not have";
            return QH_EINVAL;
        }
    }
    return QH_OK;
}

unsigned rules_count(const struct rules *rules)
{
    unsigned count = 0;

    for (const struct rule *rule = rule_table; rule < rule_table + RULE_COUNT; rule++) {
        count += rule_value(rule, rules) != 0 && rule_is_nested(rule);
    }
    return count;
}

const struct rule *rules_loosened(const struct rules *before, const struct rules *after)
{
    for (const struct rule *rule = rule_table; rule < rule_table + RULE_COUNT; rule++) {
        if (rule_is_loosened(rule, before, after)) {
            return rule;
        }
    }
    return NULL;
}
