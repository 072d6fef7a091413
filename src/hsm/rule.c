/* Lists the rules of partitions, and reads and compares one of them. */
#include "hsm/rule.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/limits.h"
#include "base/text.h"
#include "crypto/key/parts.h"
#include "crypto/mech/mech.h"

_Static_assert((int)OBJECT_EXPORT_WRAPPED == (int)QUADHSM__LEAVING__LEAVING_WRAPPED, "export");
_Static_assert((int)OBJECT_EXPORT_NEVER == (int)QUADHSM__LEAVING__LEAVING_NEVER, "export");
_Static_assert((int)OBJECT_EXPORT_CLEAR == (int)QUADHSM__LEAVING__LEAVING_CLEAR, "export");

static const struct rule_choice audit_choices[] = {
    {"nothing", QUADHSM__USE_DETAIL__USE_DETAIL_NONE},
    {"failures", QUADHSM__USE_DETAIL__USE_DETAIL_FAILURES},
    {"counts", QUADHSM__USE_DETAIL__USE_DETAIL_COUNTS},
    {"all", QUADHSM__USE_DETAIL__USE_DETAIL_ALL},
    {NULL, 0},
};
static const struct rule_choice export_choices[] = {
    {"clear", OBJECT_EXPORT_CLEAR},
    {"wrapped", OBJECT_EXPORT_WRAPPED},
    {"never", OBJECT_EXPORT_NEVER},
    {NULL, 0},
};
static const struct rule_choice so_reset_choices[] = {
    {"allow", QUADHSM__SO_RESET__RESET_ALLOW},
    {"deny", QUADHSM__SO_RESET__RESET_DENY},
    {NULL, 0},
};

#define FIELD(name) .field = #name, .offset = offsetof(struct rules, name)

/* clang-format off */
const struct rule rule_table[RULE_COUNT] = {
    {.option = "fips", .json = "fips", FIELD(fips),
     .kind = RULE_SWITCH, .larger_is_stricter = true,
     .argument = "on|off", .help = "allow only the mechanisms that FIPS 140-3 approves"},

    {.option = "mechanisms", .json = "mechanisms",
     .field = "mechanisms", .offset = offsetof(struct rules, mechanism_count),
     .kind = RULE_MECHANISMS, .min = 1, .max = RULES_MECHANISMS_MAX,
     .argument = "LIST", .help = "the allowed mechanisms, such as CKM_ECDSA,CKM_AES_GCM, or any",
     .refusal = "the list has more than 128 mechanisms"},

    {.option = "rsa-min", .json = "rsa_bits_min", FIELD(rsa_bits_min),
     .kind = RULE_NUMBER, .larger_is_stricter = true,
     .min = KEY_RSA_BITS_MIN, .max = KEY_RSA_BITS_MAX, .unit = " bits",
     .argument = "BITS", .help = "the minimum size of RSA keys, or none",
     .refusal = "the least size of RSA keys is 2048 to 8192 bits"},

    {.option = "ec-min", .json = "ec_bits_min", FIELD(ec_bits_min),
     .kind = RULE_NUMBER, .larger_is_stricter = true,
     .min = 224, .max = 521, .unit = " bits",
     .argument = "BITS", .help = "the minimum size of elliptic-curve keys, or none",
     .refusal = "the minimum size for curve keys is 224 to 521 bits"},

    {.option = "login", .json = "login_s", FIELD(login_s),
     .kind = RULE_DURATION, .min = 60, .max = RULES_LOGIN_MAX_S,
     .argument = "TIME", .help = "how long a login lasts: 8h for example, or none",
     .syntax = "none, or a time with a unit: 30m, 8h or 2d",
     .refusal = "a login lasts one minute to seven days"},

    {.option = "audit", .json = "audit", FIELD(uses),
     .kind = RULE_CHOICE, .choices = audit_choices,
     .argument = "nothing|failures|counts|all",
     .help = "which key uses are audited: nothing, failures, counts or all",
     .syntax = "nothing, failures, counts or all",
     .refusal = "this node does not know the detail of the audit trail"},

    {.option = "audit-required", .json = "audit_required", FIELD(uses_required),
     .kind = RULE_SWITCH, .larger_is_stricter = true,
     .argument = "on|off", .help = "refuse uses that cannot be recorded"},

    {.option = "objects", .json = "objects_max", FIELD(objects_max),
     .kind = RULE_NUMBER, .min = 1, .max = OBJECTS_MAX,
     .argument = "COUNT", .help = "the maximum number of keys and other objects, or none",
     .refusal = "a partition has at most 1000000 objects"},

    {.option = "operations", .json = "operations_max", FIELD(operations_max),
     .kind = RULE_NUMBER, .min = 1, .max = 1000000, .unit = " in a second, at each node",
     .argument = "COUNT", .help = "the maximum operations per second at each node, or none",
     .refusal = "the limit for operations in a second is at most 1000000"},

    {.option = "so-reset", .json = "so_reset", FIELD(so_reset),
     .kind = RULE_CHOICE, .choices = so_reset_choices, .binds_so = true,
     .argument = "allow|deny",
     .help = "whether the security officer alone may set the PIN and the users of po",
     .syntax = "allow or deny",
     .refusal = "this node does not know the value of the rule so-reset"},

    {.option = "hand-out", .json = "hand_out", FIELD(hand_out),
     .kind = RULE_SWITCH,
     .argument = "on|off",
     .help = "whether new keys can be made that programs fetch, as KMIP clients do"},

    {.option = "fixed-keys", .json = "fixed_keys", FIELD(fixed_keys),
     .kind = RULE_SWITCH, .larger_is_stricter = true,
     .argument = "on|off",
     .help = "keys need a login, are never copied, and leave only under a trusted key"},

    {.option = "unique-labels", .json = "unique_labels", FIELD(unique_labels),
     .kind = RULE_SWITCH, .larger_is_stricter = true,
     .argument = "on|off", .help = "refuse a label that another object of the folder has"},

    {.option = "export", .json = "export", FIELD(export),
     .kind = RULE_CHOICE, .choices = export_choices,
     .argument = "wrapped|never|clear",
     .help = "how extractable keys may leave: wrapped, never or clear",
     .syntax = "wrapped, never or clear",
     .refusal = "this node does not know the policy on export"},

    {.option = "max-staleness", .json = "max_staleness_s", FIELD(max_staleness_s),
     .kind = RULE_DURATION, .min = STALENESS_MIN_S, .max = STALENESS_MAX_S,
     .argument = "TIME",
     .help = "how long a node that is cut off may serve it: 10m for example, or none",
     .syntax = "none or 10s to 365d, with a unit: 30s, 10m, 12h or 7d",
     .refusal = "the maximum staleness must be 10 seconds to 365 days, or none"},

    {.option = "legacy", .json = "legacy", FIELD(legacy),
     .kind = RULE_SWITCH,
     .argument = "on|off",
     .help = "accept RSA below 2048 bits and triple DES, to decrypt and verify"},
};
/* clang-format on */

/* ---- values ---- */

uint32_t rule_value(const struct rule *rule, const struct rules *rules)
{
    uint32_t value;

    memcpy(&value, (const uint8_t *)rules + rule->offset, sizeof value);
    return value;
}

/* An unknown value finds the end of the list, so it is stricter than all known choices. */
static const struct rule_choice *find_choice(const struct rule *rule, uint32_t value)
{
    const struct rule_choice *choice = rule->choices;

    while (choice->name != NULL && choice->value != value) {
        choice++;
    }
    return choice;
}

bool rule_accepts(const struct rule *rule, uint32_t value)
{
    if (rule->kind == RULE_CHOICE) {
        return find_choice(rule, value)->name != NULL;
    }
    return rule->kind == RULE_SWITCH || value == 0 || (value >= rule->min && value <= rule->max);
}

const char *rule_choice_name(const struct rule *rule, uint32_t value)
{
    const char *name = find_choice(rule, value)->name;

    return name != NULL ? name : "unknown";
}

/* ---- strictness ---- */

static bool lists(const struct rules *rules, uint64_t mechanism)
{
    for (unsigned i = 0; i < rules->mechanism_count; i++) {
        if (rules->mechanisms[i] == mechanism) {
            return true;
        }
    }
    return rules->mechanism_count == 0;
}

static bool lists_more(const struct rules *before, const struct rules *after)
{
    for (unsigned i = 0; i < after->mechanism_count; i++) {
        if (!lists(before, after->mechanisms[i])) {
            return true;
        }
    }
    return before->mechanism_count > 0 && after->mechanism_count == 0;
}

bool rule_is_loosened(const struct rule *rule, const struct rules *before,
                      const struct rules *after)
{
    uint32_t from = rule_value(rule, before);
    uint32_t to = rule_value(rule, after);

    if (rule->kind == RULE_MECHANISMS) {
        return lists_more(before, after);
    }
    if (rule->kind == RULE_CHOICE) {
        return find_choice(rule, to) < find_choice(rule, from);
    }
    if (rule->larger_is_stricter) {
        return to < from;
    }
    if (rule->kind == RULE_SWITCH) {
        return to > from;
    }
    return from != 0 && (to == 0 || to > from); /* An upper limit of 0 is no limit. */
}

/* ---- messages ---- */

static const ProtobufCFieldDescriptor *find_field(const struct rule *rule,
                                                  const ProtobufCMessageDescriptor *descriptor)
{
    return protobuf_c_message_descriptor_get_field_by_name(descriptor, rule->field);
}

bool rule_is_nested(const struct rule *rule)
{
    return find_field(rule, &quadhsm__rules__descriptor) != NULL;
}

/* protobuf-c stores a bool, an enum, a uint32 and the case of a oneof in 32 bits each. */
bool rule_get(const struct rule *rule, const ProtobufCMessage *message, uint32_t *ret_value)
{
    const ProtobufCFieldDescriptor *field = find_field(rule, message->descriptor);
    const uint8_t *base = (const uint8_t *)message;
    uint32_t which;

    if (field == NULL) {
        return false;
    }
    if (rule->kind == RULE_MECHANISMS) {
        *ret_value = (uint32_t)((const Quadhsm__Rules *)message)->n_mechanisms;
        return true;
    }
    if ((field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF) != 0) {
        memcpy(&which, base + field->quantifier_offset, sizeof which);
        if (which != field->id) {
            return false;
        }
    }
    memcpy(ret_value, base + field->offset, sizeof *ret_value);
    return true;
}

bool rule_set(const struct rule *rule, ProtobufCMessage *message, uint32_t value)
{
    const ProtobufCFieldDescriptor *field = find_field(rule, message->descriptor);
    uint8_t *base = (uint8_t *)message;

    if (field == NULL || rule->kind == RULE_MECHANISMS) {
        return field != NULL;
    }
    if ((field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF) != 0) {
        memcpy(base + field->quantifier_offset, &field->id, sizeof field->id);
    }
    memcpy(base + field->offset, &value, sizeof value);
    return true;
}

/* ---- rules as text ---- */

static void add_rule(struct text *text, const struct rule *rule, uint32_t value)
{
    text_add(text, "%s", text->length > 0 ? ", " : "");
    if (rule->kind == RULE_CHOICE) {
        text_add(text, "%s %s", rule->option, rule_choice_name(rule, value));
    } else if (rule->kind == RULE_NUMBER || rule->kind == RULE_DURATION) {
        text_add(text, "%s %" PRIu32, rule->option, value);
    } else {
        text_add(text, "%s", rule->option);
    }
}

const char *rules_text_mechanism(uint64_t type, char ret_text[RULES_TEXT_MECHANISM_ROOM])
{
    const char *name = mech_name((CK_MECHANISM_TYPE)type);

    (void)snprintf(ret_text, RULES_TEXT_MECHANISM_ROOM, "0x%" PRIx64, type);
    return name != NULL ? name : ret_text;
}

void rules_text(const Quadhsm__Rules *rules, char *ret_text, size_t room)
{
    struct text text = text_begin(ret_text, room, "...");
    char number[RULES_TEXT_MECHANISM_ROOM];
    const struct rule *list = NULL;
    uint32_t value;

    for (const struct rule *rule = rule_table; rule < rule_table + RULE_COUNT; rule++) {
        /* A message has a rule that binds the security officer only if its sender chose a value. */
        if (!rule_get(rule, &rules->base, &value) || (value == 0 && !rule->binds_so)) {
            continue;
        }
        if (rule->kind == RULE_MECHANISMS) {
            list = rule; /* It comes last, so that a cut text still has all other rules. */
        } else {
            add_rule(&text, rule, value);
        }
    }
    if (list != NULL) {
        add_rule(&text, list, 0);
    }
    for (size_t i = 0; i < rules->n_mechanisms; i++) {
        text_add(&text, " ");
        text_add(&text, "%s", rules_text_mechanism(rules->mechanisms[i], number));
    }
    if (text.length == 0) {
        text_add(&text, "no rules");
    }
}
