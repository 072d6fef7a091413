/* Counts requests and dropped connections. See stats.h. */
#include "gateway/core/stats.h"

#include <stdio.h>
#include <string.h>

#include "gateway/core/identity.h"
#include "base/promtext.h"

#define PROTOCOLS_MAX 8u

struct row {
    const char *protocol, *what;
    unsigned code;
    uint64_t count;
};

struct table {
    struct row rows[STATS_ROWS_MAX];
    unsigned count;
};

static struct {
    struct table requests, dropped;
    struct {
        const char *protocol;
        struct histogram histogram;
    } durations[PROTOCOLS_MAX];
    struct {
        const char *protocol;
        const struct identity *identity;
    } identities[PROTOCOLS_MAX];
    unsigned identity_count;
} stats;

static void count(struct table *table, const char *protocol, const char *what, unsigned code)
{
    for (struct row *row = table->rows; row < table->rows + table->count; row++) {
        if (row->code == code && strcmp(row->what, what) == 0 &&
            strcmp(row->protocol, protocol) == 0) {
            row->count++;
            return;
        }
    }
    if (table->count < STATS_ROWS_MAX) {
        table->rows[table->count++] = (struct row){protocol, what, code, 1};
    }
}

void stats_request(const char *protocol, const char *operation, unsigned code, uint64_t duration_ns)
{
    count(&stats.requests, protocol, operation, code);
    for (unsigned i = 0; i < PROTOCOLS_MAX; i++) {
        if (stats.durations[i].protocol == NULL ||
            strcmp(stats.durations[i].protocol, protocol) == 0) {
            stats.durations[i].protocol = protocol;
            histogram_note(&stats.durations[i].histogram, duration_ns);
            return;
        }
    }
}

void stats_dropped(const char *protocol, const char *reason)
{
    count(&stats.dropped, protocol, reason, 0);
}

void stats_watch_identity(const char *protocol, const struct identity *identity)
{
    if (stats.identity_count < PROTOCOLS_MAX) {
        stats.identities[stats.identity_count].protocol = protocol;
        stats.identities[stats.identity_count++].identity = identity;
    }
}

bool stats_certificate_has_ended(uint64_t now_unix_s)
{
    for (unsigned i = 0; i < stats.identity_count; i++) {
        if (now_unix_s >= stats.identities[i].identity->life.until_s) {
            return true;
        }
    }
    return false;
}

static void show_identities(struct promtext *text)
{
    promtext_family(text, "quadhsm_gateway_certificate_expiry_timestamp_seconds", PROMTEXT_GAUGE,
                    "When the server certificate in use, or its chain, ends.");
    for (unsigned i = 0; i < stats.identity_count; i++) {
        promtext_value(text, (double)stats.identities[i].identity->life.warn_s, "protocol",
                       stats.identities[i].protocol, NULL);
    }
    promtext_family(text, "quadhsm_gateway_certificate_reload_failed", PROMTEXT_GAUGE,
                    "1 if the files of the certificate cannot be used, and an older one serves.");
    for (unsigned i = 0; i < stats.identity_count; i++) {
        promtext_value(text, stats.identities[i].identity->failed, "protocol",
                       stats.identities[i].protocol, NULL);
    }
}

void stats_show(struct promtext *text)
{
    show_identities(text);
    promtext_family(text, "quadhsm_gateway_requests_total", PROMTEXT_COUNTER,
                    "Answered requests, by the status code of their protocol.");
    for (unsigned i = 0; i < stats.requests.count; i++) {
        const struct row *row = &stats.requests.rows[i];
        char code[12];

        (void)snprintf(code, sizeof code, "%u", row->code);
        promtext_value(text, (double)row->count, "protocol", row->protocol, "operation", row->what,
                       "code", code, NULL);
    }
    promtext_family(text, "quadhsm_gateway_request_seconds", PROMTEXT_HISTOGRAM,
                    "Time from the head of a request to its answer.");
    for (unsigned i = 0; i < PROTOCOLS_MAX && stats.durations[i].protocol != NULL; i++) {
        struct histogram_total total = {0};

        histogram_add(&stats.durations[i].histogram, &total);
        promtext_durations(text, &total, "protocol", stats.durations[i].protocol);
    }
    promtext_family(text, "quadhsm_gateway_connections_dropped_total", PROMTEXT_COUNTER,
                    "Connections that the gateway has ended or refused.");
    for (unsigned i = 0; i < stats.dropped.count; i++) {
        const struct row *row = &stats.dropped.rows[i];

        promtext_value(text, (double)row->count, "protocol", row->protocol, "reason", row->what,
                       NULL);
    }
}
