/* Names the roles and users that wrong PINs have locked, or have left with one try. */
#include <string.h>

#include "base/role.h"
#include "base/text.h"
#include "health/judge.h"

static const char *role_of(const struct facts_pin *pin)
{
    return role_word(pin->role, "a role");
}

/* "co of apps", "user ann of apps" or "a user of the cluster". */
static void say_holder(const struct facts_pin *pin, struct text *text)
{
    if (!pin->of_user) {
        text_add(text, "%s", role_of(pin));
    } else if (pin->user[0] != '\0') {
        text_add(text, "user %s", pin->user);
    } else {
        text_add(text, "a user");
    }
    if (pin->of_user || pin->partition[0] != '\0') {
        text_add(text, " of %s", pin->partition[0] != '\0' ? pin->partition : "the cluster");
    }
}

static void say_unlock(const struct facts_pin *pin, struct text *text)
{
    const char *role = role_of(pin);
    bool by_po = strcmp(role, "co") == 0 || strcmp(role, "cu") == 0;

    if (strcmp(role, "so") == 0) {
        text_add(text, "wait a minute");
        return;
    }
    text_add(text, "have %s run ", by_po ? "po" : "the security officer");
    if (pin->of_user) {
        text_add(text, "`quadhsm user unlock %s", pin->user[0] != '\0' ? pin->user : "NAME");
    } else {
        text_add(text, "`quadhsm role unlock");
    }
    if (pin->partition[0] != '\0') {
        text_add(text, " --partition %s", pin->partition);
    }
    text_add(text, " --role %s`", role);
    if (pin->of_user && pin->user[0] == '\0') {
        text_add(text, "; an administrator's status has the name");
    }
}

/* Complete the finding about the entry @index, whose text begins with @what. */
static struct finding *add(const struct judge *judge, enum finding_kind kind,
                           const struct facts_pins *pins, unsigned index, const char *what)
{
    const struct facts_pin *pin = &pins->all[index];
    struct finding *finding =
        findings_add(judge->findings, kind, FINDING_WARNING, FINDING_NO_NODE, "%s for %s%s", what,
                     pin->client[0] != '\0' ? "client " : "all clients", pin->client);
    char unlock[FINDING_TEXT_ROOM];
    struct text text = text_begin(unlock, sizeof unlock, "...");

    if (index + 1 == pins->count && pins->omitted > 0) {
        (void)text_append(finding->what, sizeof finding->what, ", and %u more like it",
                          pins->omitted);
    }
    say_unlock(pin, &text);
    findings_advise(
        finding, "%scorrect the PIN in the application that has sent it, then %s",
        kind == FINDING_PIN_LAST_TRY ? "pkcs11-provider then tries no PIN at all; " : "", unlock);
    return finding;
}

void judge_pins(const struct judge *judge)
{
    const struct facts_pins *locked = &judge->facts->locked_pins, *last = &judge->facts->last_tries;
    char what[FINDING_TEXT_ROOM];

    for (unsigned i = 0; i < locked->count; i++) {
        struct text text = text_begin(what, sizeof what, "...");
        struct finding *finding;

        text_add(&text, "wrong PINs have locked ");
        say_holder(&locked->all[i], &text);
        finding = add(judge, FINDING_PIN_LOCKED, locked, i, what);
        if (i == 0) {
            findings_brief(finding, "%s%s", what, locked->count > 1 ? " and others" : "");
        }
    }
    for (unsigned i = 0; i < last->count; i++) {
        struct text text = text_begin(what, sizeof what, "...");

        text_add(&text, "the PIN of %s in partition %s is on its last try", role_of(&last->all[i]),
                 last->all[i].partition);
        (void)add(judge, FINDING_PIN_LAST_TRY, last, i, what);
    }
}
