/* Makes a table of keys from the table of rules. See rules.h. */
#include "cli/deploy/rules.h"

#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/text.h"
#include "config/values.h"

const char *deploy_rules_key(const struct rule *rule, char ret_key[DEPLOY_RULES_KEY_ROOM])
{
    (void)snprintf(ret_key, DEPLOY_RULES_KEY_ROOM, "%s", rule->option);
    for (char *dash = ret_key; (dash = strchr(dash, '-')) != NULL;) {
        *dash = '_';
    }
    return ret_key;
}

/* ---- the file ---- */

#define KEYS_MAX (RULE_COUNT + 8u) /* of a partition */

struct reading {
    struct rules_given *rules;
    unsigned count; /* takes the lengths of lists, which nobody needs */
};

static void read_mechanisms(const struct config_value *value, uint64_t *list, uint32_t *count)
{
    char problem[PARTITION_RULES_TEXT_ROOM];

    if (strcmp(value->text, "any") == 0 && value->entry->position > 0) {
        config_refuse(value, "cannot be in a list; write %s: any", value->key->name);
    } else if (!partition_rules_parse_mechanisms(value->text, list, count, problem)) {
        config_complain(value, NULL, "%s", problem);
    }
}

/* The rules are the first rows of their table. */
static void read_rule(const struct config_value *value)
{
    size_t row = (size_t)(value->key - value->section->key->keys);
    const struct rule *rule = &rule_table[row];
    const struct reading *reading = value->file->config;
    struct rules_given *given = &reading->rules[value->section->index];
    uint32_t *number = &given->values[row];
    const char *kind = rule->max > 0 ? "a limit" : "an allowed value";
    bool truth;

    given->any = given->has[row] = true;
    if (rule->kind == RULE_MECHANISMS) {
        read_mechanisms(value, given->mechanisms, number);
    } else if (rule->kind == RULE_SWITCH && value_parse_bool(value->text, &truth)) {
        *number = truth;
    } else if (!partition_rules_parse(rule, value->text, number)) {
        config_refuse(value, "is not %s; write %s", kind, partition_rules_syntax(rule));
    } else if (!rule_accepts(rule, *number)) {
        config_refuse(value, "is not %s; %s", kind, rule->refusal);
    }
}

static void pass_over(const struct config_value *value)
{
    (void)value;
}

/* The rows also name the other keys of a partition, so that each unknown key is reported. */
static void make_keys(const struct config_key *others,
                      char names[RULE_COUNT][DEPLOY_RULES_KEY_ROOM],
                      struct config_key ret_keys[KEYS_MAX])
{
    unsigned count;

    for (count = 0; count < RULE_COUNT; count++) {
        const struct rule *rule = &rule_table[count];
        struct config_key *key = &ret_keys[count];

        *key = (struct config_key){deploy_rules_key(rule, names[count]), read_rule,
                                   .example = rule->argument};
        if (rule->kind == RULE_MECHANISMS) {
            key->single = true;
            key->entries_min = rule->min;
            key->entries_max = rule->max;
            key->count_offset = offsetof(struct reading, count);
        }
    }
    for (; others->name != NULL; others++) {
        QH_ASSERT(count < KEYS_MAX - 1);
        ret_keys[count++] = (struct config_key){others->name, .read = pass_over};
    }
    ret_keys[count] = (struct config_key){0};
}

QH_RESULT deploy_rules_read(const char *path, struct deploy_config *config, char **ret_error)
{
    char names[RULE_COUNT][DEPLOY_RULES_KEY_ROOM];
    struct config_key keys[KEYS_MAX];
    const struct config_key top[] = {
        {"partitions", .keys = keys, .entries_max = PARTITIONS_MAX,
         .count_offset = offsetof(struct reading, count)},
        {0},
    };
    struct reading reading = {.rules = calloc(PARTITIONS_MAX, sizeof *reading.rules)};
    struct config_file file = {
        .problems.path = path, .config = &reading, .out_of_memory = reading.rules == NULL};

    config->rules = reading.rules;
    make_keys(config_find_key(&deploy_config_root, "partitions")->keys, names, keys);
    config_read(&(struct config_key){.keys = top, .partial = true}, config->document, &file);
    return config_result(&file, ret_error);
}

/* ---- values ---- */

static void set_value(const struct rule *rule, uint32_t value, struct rules *rules)
{
    memcpy((uint8_t *)rules + rule->offset, &value, sizeof value);
}

struct rules deploy_rules_wanted(const struct rules_given *given)
{
    struct rules rules = {0};

    memcpy(rules.mechanisms, given->mechanisms, sizeof rules.mechanisms);
    for (unsigned i = 0; i < RULE_COUNT; i++) {
        set_value(&rule_table[i], given->values[i], &rules);
    }
    return rules;
}

const char *deploy_rules_value(const struct rule *rule, const struct rules *rules,
                               char ret_text[DEPLOY_RULES_VALUE_ROOM])
{
    uint32_t value = rule_value(rule, rules);
    char number[RULES_TEXT_MECHANISM_ROOM];

    ret_text[0] = '\0';
    if (rule->kind == RULE_NUMBER && value > 0) {
        (void)text_append(ret_text, DEPLOY_RULES_VALUE_ROOM, "%u", value);
    }
    for (uint32_t i = 0; rule->kind == RULE_MECHANISMS && i < value; i++) {
        (void)text_join(ret_text, DEPLOY_RULES_VALUE_ROOM, ",", "%s",
                        rules_text_mechanism(rules->mechanisms[i], number));
    }
    return ret_text[0] != '\0' ? ret_text : partition_rules_text(rule, rules, ret_text);
}
