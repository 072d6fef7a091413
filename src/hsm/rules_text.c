/* Writes the rules of a partition as text. */
#include "hsm/rules_text.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/text.h"
#include "crypto/mech/mech.h"
#include "hsm/rule.h"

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
