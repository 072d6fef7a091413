/* Reads the rules of a partition from options, and prints them. See rules_text.h. */
#include "cli/partition/rules_text.h"

#include <inttypes.h>
#include <string.h>

#include "base/assert.h"
#include "base/duration.h"
#include "base/number.h"
#include "crypto/mech/mech.h"
#include "hsm/rule.h"

#define NAME_ROOM 64u

/* ---- options ---- */

static bool parse_choice(const struct rule *rule, const char *text, uint32_t *ret_value)
{
    for (const struct rule_choice *choice = rule->choices; choice->name != NULL; choice++) {
        if (strcmp(text, choice->name) == 0) {
            *ret_value = choice->value;
            return true;
        }
    }
    return false;
}

static bool parse_limit(const struct rule *rule, const char *text, uint32_t *ret_value)
{
    if (strcmp(text, "none") == 0) {
        *ret_value = 0;
        return true;
    }
    if (rule->kind == RULE_DURATION) {
        return duration_parse(text, ret_value) && *ret_value > 0;
    }
    return number_parse(text, 1, UINT32_MAX, ret_value);
}

bool partition_rules_parse_mechanisms(const char *text, uint64_t *list, uint32_t *count,
                                      char ret_problem[PARTITION_RULES_TEXT_ROOM])
{
    const char *next = strcmp(text, "any") != 0 ? text : NULL;

    while (next != NULL) {
        size_t length = strcspn(next, ",");
        char name[NAME_ROOM];
        CK_MECHANISM_TYPE type;
        uint32_t at = 0;

        (void)snprintf(name, sizeof name, "%.*s", (int)length, next);
        next = next[length] == ',' ? next + length + 1 : NULL;
        if (!mech_by_name(name, &type)) {
            (void)snprintf(
                ret_problem, PARTITION_RULES_TEXT_ROOM,
                "there is no mechanism \"%s\": doc/mechanisms.md and pkcs11-tool -M list them",
                name);
            return false;
        }
        while (at < *count && list[at] != type) {
            at++;
        }
        if (at == RULES_MECHANISMS_MAX) {
            (void)snprintf(ret_problem, PARTITION_RULES_TEXT_ROOM,
                           "--mechanisms takes at most %u names", RULES_MECHANISMS_MAX);
            return false;
        }
        if (at == *count) {
            list[(*count)++] = type;
        }
    }
    return true;
}

bool partition_rules_parse(const struct rule *rule, const char *text, uint32_t *ret_value)
{
    if (rule->kind == RULE_SWITCH) {
        *ret_value = strcmp(text, "on") == 0;
        return *ret_value != 0 || strcmp(text, "off") == 0;
    }
    return rule->kind == RULE_CHOICE ? parse_choice(rule, text, ret_value)
                                     : parse_limit(rule, text, ret_value);
}

const char *partition_rules_syntax(const struct rule *rule)
{
    if (rule->kind == RULE_SWITCH) {
        return "on or off";
    }
    return rule->syntax != NULL ? rule->syntax : "a number above 0, or none";
}

static int read_mechanisms(struct cli *cli, const char *text, uint64_t *list, uint32_t *count)
{
    char problem[PARTITION_RULES_TEXT_ROOM];

    return partition_rules_parse_mechanisms(text, list, count, problem)
               ? EXIT_DONE
               : output_misuse(&cli->output, "%s", problem);
}

/* The node checks the range of a nested rule. An older node would ignore the others. */
static int read_value(struct cli *cli, const struct rule *rule, const char *text,
                      uint32_t *ret_value)
{
    bool valid = partition_rules_parse(rule, text, ret_value) &&
                 (rule_is_nested(rule) || rule_accepts(rule, *ret_value));

    return valid ? EXIT_DONE
                 : output_misuse(&cli->output, "--%s is %s", rule->option,
                                 partition_rules_syntax(rule));
}

int partition_rules_read(struct cli *cli, struct rules_given *ret_given)
{
    int status = EXIT_DONE;

    *ret_given = (struct rules_given){.any = false};
    for (unsigned i = 0; i < RULE_COUNT && status == EXIT_DONE; i++) {
        const struct rule *rule = &rule_table[i];
        const char *text = options_maybe_text(&cli->options, rule->option);

        if (text != NULL) {
            ret_given->any = ret_given->has[i] = true;
            status = rule->kind == RULE_MECHANISMS
                         ? read_mechanisms(cli, text, ret_given->mechanisms, &ret_given->values[i])
                         : read_value(cli, rule, text, &ret_given->values[i]);
        }
    }
    return status;
}

bool partition_rules_put(struct rules_given *given, ProtobufCMessage *message)
{
    bool any = false;

    for (unsigned i = 0; i < RULE_COUNT; i++) {
        if (!given->has[i] || !rule_set(&rule_table[i], message, given->values[i])) {
            continue;
        }
        any = true;
        if (rule_table[i].kind == RULE_MECHANISMS) {
            ((Quadhsm__Rules *)message)->mechanisms = given->mechanisms;
            ((Quadhsm__Rules *)message)->n_mechanisms = given->values[i];
        }
    }
    return any;
}

/* ---- JSON ---- */

struct rules partition_rules_of(const Quadhsm__PartitionInfo *info)
{
    struct rules rules = {0};

    (void)rules_read(&info->base, &rules);
    return rules;
}

static json_t *value_json(const struct rule *rule, const struct rules *rules)
{
    uint32_t value = rule_value(rule, rules);
    char number[RULES_TEXT_MECHANISM_ROOM];
    json_t *list;

    if (rule->kind == RULE_SWITCH) {
        return json_boolean(value);
    }
    if (rule->kind == RULE_CHOICE) {
        return json_string(rule_choice_name(rule, value));
    }
    if (value == 0) {
        return json_null();
    }
    if (rule->kind != RULE_MECHANISMS) {
        return json_integer(value);
    }
    list = json_array();
    for (uint32_t i = 0; i < value; i++) {
        (void)json_array_append_new(
            list, json_string(rules_text_mechanism(rules->mechanisms[i], number)));
    }
    return list;
}

void partition_rules_add_json(const struct rules *rules, bool nested, json_t *object)
{
    JSON_SCOPED json_t *inner = json_object();

    for (const struct rule *rule = rule_table; rule < rule_table + RULE_COUNT; rule++) {
        (void)json_object_set_new(rule_is_nested(rule) ? inner : object, rule->json,
                                  value_json(rule, rules));
    }
    if (nested) {
        (void)json_object_set(object, "rules", inner);
    }
}

/* ---- text ---- */

/* A list of mechanisms shows its first one. */
const char *partition_rules_text(const struct rule *rule, const struct rules *rules,
                                 char ret_text[PARTITION_RULES_TEXT_ROOM])
{
    uint32_t value = rule_value(rule, rules);

    switch (rule->kind) {
    case RULE_SWITCH:
        return value != 0 ? "on" : "off";
    case RULE_CHOICE:
        return rule_choice_name(rule, value);
    case RULE_MECHANISMS:
        return value != 0 ? rules_text_mechanism(rules->mechanisms[0], ret_text) : "any";
    case RULE_DURATION:
        duration_text(value, ret_text);
        break;
    case RULE_NUMBER:
    default:
        (void)snprintf(ret_text, PARTITION_RULES_TEXT_ROOM, "%" PRIu32 "%s", value,
                       rule->unit != NULL ? rule->unit : "");
    }
    return value != 0 ? ret_text : "none";
}

static const char *value_words(const struct rule *rule, const struct rules *rules,
                               char ret_text[PARTITION_RULES_TEXT_ROOM])
{
    return rule->kind == RULE_DURATION && rule_value(rule, rules) != 0
               ? duration_words(rule_value(rule, rules), ret_text)
               : partition_rules_text(rule, rules, ret_text);
}

const char *partition_rules_value(const struct rules *rules, const char *option,
                                  char ret_text[PARTITION_RULES_TEXT_ROOM])
{
    const struct rule *rule = rule_table;

    while (strcmp(rule->option, option) != 0) {
        rule++;
        QH_ASSERT(rule < rule_table + RULE_COUNT);
    }
    return value_words(rule, rules, ret_text);
}

const char *partition_rules_summary(const struct rules *rules,
                                    char ret_text[PARTITION_RULES_TEXT_ROOM])
{
    char texts[3][PARTITION_RULES_TEXT_ROOM];

    (void)snprintf(ret_text, PARTITION_RULES_TEXT_ROOM,
                   "export %.32s, max staleness %.48s, legacy %.32s",
                   partition_rules_value(rules, "export", texts[0]),
                   partition_rules_value(rules, "max-staleness", texts[1]),
                   partition_rules_value(rules, "legacy", texts[2]));
    return ret_text;
}

void partition_rules_print(const struct rules *rules, const struct output *output)
{
    static const char *const heads[] = {"rule", "value", NULL};
    char text[PARTITION_RULES_TEXT_ROOM];
    struct table table;

    table_init(&table, heads);
    for (const struct rule *rule = rule_table; rule < rule_table + RULE_COUNT; rule++) {
        const char *value = value_words(rule, rules, text);
        bool unset = strcmp(value, "none") == 0 || strcmp(value, "off") == 0;

        table_cell(&table, STYLE_BOLD, "%s", rule->option);
        table_cell(&table, unset ? STYLE_DIM : STYLE_PLAIN, "%s", value);
        for (unsigned i = 1; rule->kind == RULE_MECHANISMS && i < rules->mechanism_count; i++) {
            table_cell(&table, STYLE_BOLD, "%s", "");
            table_cell(&table, STYLE_PLAIN, "%s", rules_text_mechanism(rules->mechanisms[i], text));
        }
    }
    table_print(&table, output, 0, true);
}
