/* Writes the rules of a partition as text. */
#include "hsm/rules_text.h"

#include <inttypes.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>

#include "base/assert.h"
#include "crypto/mech/name.h"
#include "hsm/rule.h"

#define PART_ROOM 64u
#define CUT "..."

struct text {
    char *base;
    size_t length, room;
    bool cut;
};

/* This keeps room for the "..." that marks a cut text. */
static void add(struct text *text, const char *part)
{
    size_t length = strlen(part);

    if (text->cut) {
        return;
    }
    if (text->length + length + sizeof CUT > text->room) {
        memcpy(text->base + text->length, CUT, sizeof CUT);
        text->cut = true;
        return;
    }
    memcpy(text->base + text->length, part, length + 1);
    text->length += length;
}

static void add_rule(struct text *text, const struct rule *rule, uint32_t value)
{
    char part[PART_ROOM];

    if (rule->kind == RULE_CHOICE) {
        (void)snprintf(part, sizeof part, "%s %s", rule->option, rule_choice_name(rule, value));
    } else if (rule->kind == RULE_NUMBER || rule->kind == RULE_DURATION) {
        (void)snprintf(part, sizeof part, "%s %" PRIu32, rule->option, value);
    } else {
        (void)snprintf(part, sizeof part, "%s", rule->option);
    }
    add(text, text->length > 0 ? ", " : "");
    add(text, part);
}

const char *rules_text_mechanism(uint64_t type, char ret_text[RULES_TEXT_MECHANISM_ROOM])
{
    const char *name = mech_name((CK_MECHANISM_TYPE)type);

    (void)snprintf(ret_text, RULES_TEXT_MECHANISM_ROOM, "0x%" PRIx64, type);
    return name != NULL ? name : ret_text;
}

void rules_text(const Quadhsm__Rules *rules, char *ret_text, size_t room)
{
    struct text text = {.base = ret_text, .room = room};
    char number[RULES_TEXT_MECHANISM_ROOM];
    const struct rule *list = NULL;
    uint32_t value;

    QH_ASSERT(room >= 16);
    ret_text[0] = '\0';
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
        add(&text, " ");
        add(&text, rules_text_mechanism(rules->mechanisms[i], number));
    }
    if (text.length == 0) {
        add(&text, "no rules");
    }
}
