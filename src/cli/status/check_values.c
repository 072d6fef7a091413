/* Makes the figures and the summary of `quadhsm cluster check`. */
#include "cli/status/check_values.h"

#include <stdio.h>

#include "base/assert.h"
#include "base/text.h"
#include "health/digest.h"

#define DAY_S 86400u
#define SUMMARY_FINDINGS 3u /* findings that the first line names */

/* ---- the figures ---- */

static void consider_end(uint64_t ends_unix_s, uint64_t *first_unix_s)
{
    if (ends_unix_s > 0 && (*first_unix_s == 0 || ends_unix_s < *first_unix_s)) {
        *first_unix_s = ends_unix_s;
    }
}

/* Return the earliest expiry time of all certificates, or 0 if none is known. */
static uint64_t first_end(const struct facts *facts)
{
    uint64_t first_unix_s = 0;

    consider_end(facts->authority_ends_unix_s, &first_unix_s);
    consider_end(facts->client_ends_unix_s, &first_unix_s);
    for (unsigned i = 0; i < facts->node_count; i++) {
        consider_end(facts->nodes[i].certificate_ends_unix_s, &first_unix_s);
    }
    return first_unix_s;
}

/* Return the largest lag among the nodes that the leader reaches. */
static uint64_t most_behind(const struct facts *facts)
{
    uint64_t behind = 0;

    for (unsigned i = 0; i < facts->node_count; i++) {
        const struct facts_node *node = &facts->nodes[i];

        if (node->connected && node->behind_known && node->entries_behind > behind) {
            behind = node->entries_behind;
        }
    }
    return behind;
}

struct list {
    struct check_value *values;
    unsigned count;
};

static struct check_value *add(struct list *list, const char *name, double value, const char *unit)
{
    struct check_value *at = &list->values[list->count++];

    QH_ASSERT(list->count <= CHECK_VALUES_MAX);
    *at = (struct check_value){.unit = unit, .value = value};
    (void)snprintf(at->name, sizeof(at->name), "%s", name);
    return at;
}

static void add_alert(struct check_value *value, struct verdict_pair alert, bool low)
{
    value->alerts = true;
    value->alert = alert;
    value->alert_low = low;
}

static void add_room(const struct facts *facts, struct list *list)
{
    uint64_t objects = 0;

    for (unsigned i = 0; i < facts->partition_count; i++) {
        objects += facts->partitions[i].objects;
    }
    add(list, "partitions", facts->partition_count, "")->max = facts->partitions_max;
    (void)add(list, "objects", (double)objects, "");
    add(list, "clients", facts->client_count, "")->max = CLIENTS_MAX;
    (void)add(list, "data", (double)facts->data_size, "B");
}

unsigned check_values(const struct facts *facts, const struct outlook *outlook,
                      const struct verdict_limits *limits,
                      struct check_value ret_values[CHECK_VALUES_MAX])
{
    struct list list = {ret_values, 0};
    uint64_t ends_unix_s = first_end(facts);
    char name[sizeof(ret_values[0].name)];

    add(&list, "voters", outlook->answering, "")->max = outlook->voters;
    add_alert(add(&list, "can_lose", outlook->spare, ""), limits->spare, true);
    add_alert(add(&list, "behind", (double)most_behind(facts), ""), limits->behind, false);
    if (ends_unix_s > 0) {
        uint64_t days =
            ends_unix_s > facts->now_unix_s ? (ends_unix_s - facts->now_unix_s) / DAY_S : 0;

        add_alert(add(&list, "certificate_days", (double)days, ""), limits->certificate_days, true);
    }
    if (outlook->replicas != 0) {
        add(&list, "replicas", facts_count(outlook->replicas_ready), "")->max =
            facts_count(outlook->replicas);
    }
    add_room(facts, &list);
    if (facts->backup_unix_s != 0) {
        (void)add(&list, "backup_age", facts->backup_age_s > 0 ? (double)facts->backup_age_s : 0,
                  "s");
    }
    for (unsigned i = 0; i < facts->node_count; i++) {
        if (facts->nodes[i].round_trip_ms >= 0) {
            (void)snprintf(name, sizeof(name), "rtt_%s", facts->nodes[i].name);
            (void)add(&list, name, facts->nodes[i].round_trip_ms, "ms");
        }
    }
    return list.count;
}

/* ---- text ---- */

/* A range in the plugin guidelines describes the good values: "30:" is 30 or more, and "99" is 0 to
 * 99. */
static void range_text(const struct check_value *value, unsigned limit, char *ret_text, size_t room)
{
    ret_text[0] = '\0';
    if (value->alerts && value->alert_low) {
        (void)snprintf(ret_text, room, "%u:", limit);
    } else if (value->alerts && limit > 0) {
        (void)snprintf(ret_text, room, "%u", limit - 1);
    }
}

void check_value_text(const struct check_value *value, char *ret_text, size_t room)
{
    char warning[16];
    char critical[16];
    char max[32] = "";

    range_text(value, value->alert.warning, warning, sizeof(warning));
    range_text(value, value->alert.critical, critical, sizeof(critical));
    if (value->max > 0) {
        (void)snprintf(max, sizeof(max), "%.0f", value->max);
    }
    (void)snprintf(ret_text, room, "%s=%.*f%s;%s;%s;0;%s", value->name,
                   value->unit[0] == 'm' ? 2 : 0, value->value, value->unit, warning, critical,
                   max);
}

void check_summary(const struct facts *facts, const struct verdict *verdict, char *ret_text,
                   size_t room)
{
    const struct findings *findings = &verdict->findings;
    char reserve[FACTS_TEXT_ROOM];
    unsigned count = 0;

    (void)snprintf(ret_text, room, "%s: ", facts->cluster);
    if (findings->count == 0) {
        outlook_text(&verdict->outlook, reserve);
        (void)text_append(
            ret_text, room, "%s",
            verdict->outlook.voters == 1 && verdict->outlook.replicas == 0 ? "one node" : reserve);
    }
    for (unsigned i = 0; i < findings->count; i++) {
        struct finding entry;

        if (digest_entry(facts, findings, i, &entry) && count++ < SUMMARY_FINDINGS) {
            (void)text_append(ret_text, room, "%s%s", i > 0 ? "; " : "", entry.what);
        }
    }
    if (count > SUMMARY_FINDINGS) {
        (void)text_append(ret_text, room, "; %u more", count - SUMMARY_FINDINGS);
    }
}
