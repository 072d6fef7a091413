/* Names the request in which a node has crashed. */
#include "health/judge.h"

#include "base/text.h"

#define TIME_ROOM 32u
#define TIME_FORMAT "%Y-%m-%d %H:%M UTC"

static void say_request(const struct facts_crash *crash, struct text *text)
{
    if (crash->operation[0] == '\0') {
        text_add(text, " for no known request");
        return;
    }
    text_add(text, " in %s", crash->operation);
    if (crash->client[0] != '\0') {
        text_add(text, " of client %s", crash->client);
    }
    if (crash->user[0] != '\0') {
        text_add(text, " as user %s", crash->user);
    } else if (crash->role[0] != '\0') {
        text_add(text, " as %s", crash->role);
    }
    if (crash->partition[0] != '\0') {
        text_add(text, " in partition %s", crash->partition);
    }
}

static void say_crash(const struct facts_node *node, struct text *text)
{
    const struct facts_crash *crash = &node->condition.crash;
    char time[TIME_ROOM];

    text_add(text, "%s has crashed", node->name);
    if (crash->count > 1) {
        text_add(text, " %u times", (unsigned)crash->count);
    }
    say_request(crash, text);
    text_add(text, ", %sat %s", crash->count > 1 ? "last " : "",
             text_time(crash->unix_s, TIME_FORMAT, time, sizeof time));
    if (crash->quarantine_ends_unix_s != 0) {
        text_add(text, ", and refuses such requests until %s",
                 text_time(crash->quarantine_ends_unix_s, TIME_FORMAT, time, sizeof time));
    }
    if (crash->others > 0) {
        text_add(text, "; the audit trail has %u more cause%s", crash->others,
                 crash->others == 1 ? "" : "s");
    }
}

void judge_crashes(const struct facts *facts, int index, struct findings *findings)
{
    const struct facts_node *node = &facts->nodes[index];
    const struct facts_crash *crash = &node->condition.crash;
    bool quarantine = crash->quarantine_ends_unix_s != 0;
    char what[FINDING_TEXT_ROOM];
    struct text text = text_begin(what, sizeof what, "...");

    if (crash->count == 0) {
        return;
    }
    say_crash(node, &text);
    findings_advise(findings_add(findings, quarantine ? FINDING_QUARANTINE : FINDING_CRASHED,
                                 quarantine ? FINDING_CRITICAL : FINDING_WARNING, index, "%s",
                                 what),
                    "%sreport the fault with `quadhsm support`; `quadhsm node clear-crashes` "
                    "on %s %s",
                    quarantine ? "stop the program that sends them, and " : "", node->name,
                    quarantine ? "lifts the quarantine" : "ends this warning");
}
