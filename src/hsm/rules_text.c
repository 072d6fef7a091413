/* Writes the rules of a partition as text. */
#include "hsm/rules_text.h"

#include <inttypes.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>

#include "base/assert.h"
#include "crypto/mech/name.h"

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

static void add_rule(struct text *text, const char *rule)
{
    add(text, text->length > 0 ? ", " : "");
    add(text, rule);
}

static void add_number(struct text *text, const char *name, uint32_t number)
{
    char part[PART_ROOM];

    if (number > 0) {
        (void)snprintf(part, sizeof part, "%s %" PRIu32, name, number);
        add_rule(text, part);
    }
}

static void add_mechanisms(struct text *text, const Quadhsm__Rules *rules)
{
    char number[PART_ROOM];

    if (rules->n_mechanisms > 0) {
        add_rule(text, "mechanisms");
    }
    for (size_t i = 0; i < rules->n_mechanisms; i++) {
        const char *name = mech_name((CK_MECHANISM_TYPE)rules->mechanisms[i]);

        (void)snprintf(number, sizeof number, "0x%" PRIx64, rules->mechanisms[i]);
        add(text, " ");
        add(text, name != NULL ? name : number);
    }
}

static const char *detail_text(Quadhsm__UseDetail detail)
{
    switch ((int)detail) {
    case QUADHSM__USE_DETAIL__USE_DETAIL_NONE:
        return "audit nothing";
    case QUADHSM__USE_DETAIL__USE_DETAIL_FAILURES:
        return "audit failures";
    case QUADHSM__USE_DETAIL__USE_DETAIL_ALL:
        return "audit all";
    default:
        return "audit counts";
    }
}

void rules_text(const Quadhsm__Rules *rules, char *ret_text, size_t room)
{
    struct text text = {.base = ret_text, .room = room};

    QH_ASSERT(room >= 16);
    ret_text[0] = '\0';
    if (rules->fips) {
        add_rule(&text, "fips");
    }
    add_number(&text, "rsa-min", rules->rsa_bits_min);
    add_number(&text, "ec-min", rules->ec_bits_min);
    add_number(&text, "login", rules->login_s);
    if (rules->uses != QUADHSM__USE_DETAIL__USE_DETAIL_COUNTS) {
        add_rule(&text, detail_text(rules->uses));
    }
    if (rules->uses_required) {
        add_rule(&text, "audit-required");
    }
    add_number(&text, "objects", rules->objects_max);
    add_number(&text, "operations", rules->operations_max);
    add_mechanisms(&text, rules);
    if (text.length == 0) {
        add(&text, "no rules");
    }
}
