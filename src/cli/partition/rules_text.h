/* Reads the rules of a partition from options, and prints them as text and JSON. Each kind of rule
 * in hsm/rule.h has one syntax here. Thread: one. */
#ifndef QH_CLI_PARTITION_RULES_TEXT_H
#define QH_CLI_PARTITION_RULES_TEXT_H

#include "cli/core/cli.h"
#include "hsm/rules.h"

/* The values of the options, by row of rule_table. */
struct rules_given {
    bool any;
    bool has[RULE_COUNT];
    uint32_t values[RULE_COUNT];
    uint64_t mechanisms[RULES_MECHANISMS_MAX];
};

#define PARTITION_RULES_TEXT_ROOM 160u

/* Read the value of a rule that is no list, without checking its range. */
bool partition_rules_parse(const struct rule *rule, const char *text, uint32_t *ret_value);
/* What that function takes, such as "on or off". */
const char *partition_rules_syntax(const struct rule *rule);
/* Add names with commas between them to @list. Repeated names count once, and "any" adds none. */
bool partition_rules_parse_mechanisms(const char *text, uint64_t *list, uint32_t *count,
                                      char ret_problem[PARTITION_RULES_TEXT_ROOM]);

/* Read those options of rules that the command has. Returns an exit status. */
int partition_rules_read(struct cli *cli, struct rules_given *ret_given);
/* Set the fields of @message whose options were given, and return true if there are any. The
 * message borrows the list of mechanisms. */
bool partition_rules_put(struct rules_given *given, ProtobufCMessage *message);

/* The rules of @info. A choice of a later version is kept, and is shown as "unknown". */
struct rules partition_rules_of(const Quadhsm__PartitionInfo *info);

/* Add the rules of `partition policy` to @object, and with @nested the others as its "rules". */
void partition_rules_add_json(const struct rules *rules, bool nested, json_t *object);
/* Print all rules, with the names of the options that change them. */
void partition_rules_print(const struct rules *rules, const struct output *output);

/* Both return @ret_text or a constant. The first writes the value of the rule @option, and the
 * second "export wrapped, max staleness none, legacy off". */
const char *partition_rules_value(const struct rules *rules, const char *option,
                                  char ret_text[PARTITION_RULES_TEXT_ROOM]);
/* The value of @rule as its option takes it, which is 10m and not 10 minutes. */
const char *partition_rules_text(const struct rule *rule, const struct rules *rules,
                                 char ret_text[PARTITION_RULES_TEXT_ROOM]);
const char *partition_rules_summary(const struct rules *rules,
                                    char ret_text[PARTITION_RULES_TEXT_ROOM]);

#endif
