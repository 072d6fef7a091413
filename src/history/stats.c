/* Computes the rates, latencies and pauses of a trace. See stats.h. */
#include "history/stats.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/number.h"

static enum stats_group group_of(const struct trace_call *call)
{
    if (line_is_write(call->operation)) {
        return STATS_CHANGES;
    }
    return call->operation == LINE_SIGN ? STATS_USES : STATS_READS;
}

bool stats_has_failed(const struct trace_call *call)
{
    return call->outcome == LINE_REFUSED || call->outcome == LINE_UNKNOWN;
}

void stats_close(struct stats *stats)
{
    for (uint32_t i = 0; i < stats->client_count; i++) {
        free(stats->clients[i].took_us);
        free(stats->clients[i].ends);
    }
    free(stats->clients);
    *stats = (struct stats){0};
}

/* ---- the whole trace ---- */

static void find_times(const struct trace *trace, struct stats *stats)
{
    for (uint32_t i = 0; i < trace->call_count; i++) {
        const struct trace_call *call = &trace->calls[i];

        if (i == 0 || call->start_us < stats->start_us) {
            stats->start_us = call->start_us;
        }
        stats->end_us = number_max(stats->end_us, call->end_us);
    }
}

static QH_RESULT count_call(struct stats *stats, const struct trace_call *call)
{
    struct stats_series *series = &stats->series[group_of(call)];
    struct stats_client *client = &stats->clients[call->client];
    uint64_t length_us = stats->end_us - stats->start_us + 1;
    uint64_t took_us = call->end_us - call->start_us;
    size_t bin = (size_t)((call->end_us - stats->start_us) * STATS_BINS / length_us);

    if (!ARRAY_GROW(client->took_us, client->calls) ||
        !ARRAY_GROW(client->ends, client->end_count)) {
        return QH_ENOMEM;
    }
    client->file = call->file;
    client->took_us[client->calls++] = number_min(took_us, UINT32_MAX);
    stats->longest_us[bin] = number_max(stats->longest_us[bin], took_us);
    if (stats_has_failed(call)) {
        series->failed[bin]++;
        series->failures++;
        client->failures++;
    } else {
        series->done[bin]++;
        series->count++;
        client->ends[client->end_count++] = call->end_us;
    }
    return QH_OK;
}

static struct stats_pause longest_pause(const uint64_t *ends, uint32_t count, uint64_t from_us,
                                        uint64_t to_us)
{
    struct stats_pause pause = {.start_us = from_us};
    uint64_t last_us = from_us;

    for (uint32_t i = 0; i <= count; i++) {
        uint64_t end_us = i < count ? ends[i] : to_us;

        if (end_us > last_us && end_us - last_us > pause.length_us) {
            pause = (struct stats_pause){last_us, end_us - last_us};
        }
        last_us = end_us;
    }
    return pause;
}

static void sum_up(struct stats_client *client)
{
    qsort(client->took_us, client->calls, sizeof *client->took_us, number_compare);
    qsort(client->ends, client->end_count, sizeof *client->ends, number_compare);
    client->median_us = client->took_us[client->calls / 2];
    client->p99_us = client->took_us[(uint64_t)client->calls * 99 / 100];
    client->longest_us = client->took_us[client->calls - 1];
    if (client->end_count > 0) {
        client->pause = longest_pause(client->ends, client->end_count, client->ends[0],
                                      client->ends[client->end_count - 1]);
    }
}

QH_RESULT stats_open(const struct trace *trace, struct stats *ret_stats)
{
    struct stats stats = {.client_count = trace->clients.count};

    stats.clients = calloc((size_t)trace->clients.count + 1, sizeof *stats.clients);
    if (stats.clients == NULL) {
        return QH_ENOMEM;
    }
    find_times(trace, &stats);
    for (uint32_t i = 0; i < trace->call_count; i++) {
        if (!trace->calls[i].listed && count_call(&stats, &trace->calls[i]) != QH_OK) {
            stats_close(&stats);
            return QH_ENOMEM;
        }
    }
    for (uint32_t i = 0; i < stats.client_count; i++) {
        sum_up(&stats.clients[i]);
    }
    *ret_stats = stats;
    return QH_OK;
}

/* Return the longest pause that overlaps the time from @from_us to @to_us. @ends are the sorted end
 * times of successful calls. */
static struct stats_pause find_pause(const uint64_t *ends, uint32_t count, uint64_t from_us,
                                     uint64_t to_us)
{
    uint32_t low = 0, high = count;

    if (count == 0) {
        return (struct stats_pause){from_us, to_us - from_us};
    }
    while (low < high) { /* the first end after @from_us */
        uint32_t middle = low + (high - low) / 2;

        if (ends[middle] <= from_us) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    while (high < count && ends[high] < to_us) {
        high++;
    }
    return longest_pause(&ends[low], high - low, low > 0 ? ends[low - 1] : from_us,
                         high < count ? ends[high] : to_us);
}

/* ---- the pauses of each application ---- */

#define EXTENSION ".jsonl"

static void name_application(const char *path, char ret_name[PAUSES_NAME_ROOM])
{
    const char *slash = strrchr(path, '/');
    const char *name = slash != NULL ? slash + 1 : path;
    size_t length = strlen(name);

    if (length > strlen(EXTENSION) && strcmp(name + length - strlen(EXTENSION), EXTENSION) == 0) {
        length -= strlen(EXTENSION);
    }
    (void)snprintf(ret_name, PAUSES_NAME_ROOM, "%.*s", (int)length, name);
}

static QH_RESULT add_call(struct pauses_calls *calls, const struct trace_call *call)
{
    uint64_t took_us = call->end_us - call->start_us;

    if (calls->count + calls->failures == 0 || call->start_us < calls->from_us) {
        calls->from_us = call->start_us;
    }
    calls->to_us = call->end_us > calls->to_us ? call->end_us : calls->to_us;
    calls->slowest_us = took_us > calls->slowest_us ? took_us : calls->slowest_us;
    if (stats_has_failed(call)) {
        calls->failures++;
        return QH_OK;
    }
    if (!ARRAY_GROW(calls->ends, calls->count)) {
        return QH_ENOMEM;
    }
    calls->ends[calls->count++] = call->end_us;
    return QH_OK;
}

QH_RESULT pauses_open(const struct trace *trace, struct pauses *ret_pauses)
{
    struct pauses pauses = {.list = calloc((size_t)trace->file_count + 1, sizeof *pauses.list),
                            .count = trace->file_count};

    if (pauses.list == NULL) {
        return QH_ENOMEM;
    }
    for (uint32_t i = 0; i < trace->call_count; i++) {
        const struct trace_call *call = &trace->calls[i];

        if (!call->listed &&
            add_call(&pauses.list[call->file].groups[group_of(call)], call) != QH_OK) {
            pauses_close(&pauses);
            return QH_ENOMEM;
        }
    }
    for (unsigned i = 0; i < pauses.count; i++) {
        name_application(trace->files[i], pauses.list[i].name);
        for (unsigned group = 0; group < STATS_GROUPS; group++) {
            struct pauses_calls *calls = &pauses.list[i].groups[group];

            if (calls->count > 0) {
                qsort(calls->ends, calls->count, sizeof *calls->ends, number_compare);
            }
            calls->pause = find_pause(calls->ends, calls->count, calls->from_us, calls->to_us);
        }
    }
    *ret_pauses = pauses;
    return QH_OK;
}

void pauses_close(struct pauses *pauses)
{
    for (unsigned i = 0; i < pauses->count; i++) {
        for (unsigned group = 0; group < STATS_GROUPS; group++) {
            free(pauses->list[i].groups[group].ends);
        }
    }
    free(pauses->list);
    free(pauses->misses);
    *pauses = (struct pauses){0};
}

#define GOAL_ROW(kind, key, option, group, of_pause, what) {option, what, STATS_##group, of_pause},

QH_RESULT pauses_check_goals(struct pauses *pauses, const struct goal goals[GOAL_KINDS])
{
    static const struct {
        const char *option, *what;
        enum stats_group group;
        bool of_pause;
    } rows[GOAL_KINDS] = {GOAL_TABLE(GOAL_ROW)};

    for (unsigned i = 0; i < pauses->count; i++) {
        for (unsigned kind = 0; kind < GOAL_KINDS; kind++) {
            const struct pauses_calls *calls = &pauses->list[i].groups[rows[kind].group];
            uint64_t value =
                rows[kind].of_pause ? (calls->pause.length_us + 999) / 1000 : calls->failures;

            if (!goals[kind].set || value <= goals[kind].max) {
                continue;
            }
            if (!ARRAY_GROW(pauses->misses, pauses->miss_count)) {
                return QH_ENOMEM;
            }
            pauses->misses[pauses->miss_count++] = (struct pauses_miss){
                pauses->list[i].name, rows[kind].option, rows[kind].what, value, goals[kind].max};
        }
    }
    return QH_OK;
}

/* A pause before the first success begins with the first call, and a pause after the last success
 * ends with the last call. */
static struct stats_pause find_pause_during(const struct pauses_calls *calls, uint64_t from_us,
                                            uint64_t to_us)
{
    bool before = calls->count == 0 || from_us < calls->ends[0];
    bool after = calls->count == 0 || to_us > calls->ends[calls->count - 1];

    return find_pause(calls->ends, calls->count, before ? calls->from_us : from_us,
                      after ? calls->to_us : to_us);
}

const struct pauses_application *pauses_find_longest(const struct pauses *pauses,
                                                     enum stats_group group, uint64_t from_us,
                                                     uint64_t to_us, struct stats_pause *ret_pause)
{
    const struct pauses_application *worst = NULL;

    for (unsigned i = 0; i < pauses->count; i++) {
        const struct pauses_calls *calls = &pauses->list[i].groups[group];
        struct stats_pause pause;

        if (calls->count + calls->failures == 0 || calls->to_us < from_us ||
            calls->from_us > to_us) {
            continue;
        }
        pause = find_pause_during(calls, from_us, to_us);
        if (worst == NULL || pause.length_us > ret_pause->length_us) {
            worst = &pauses->list[i];
            *ret_pause = pause;
        }
    }
    return worst;
}

uint64_t pauses_count_failures(const struct pauses *pauses, enum stats_group group)
{
    uint64_t count = 0;

    for (unsigned i = 0; i < pauses->count; i++) {
        count += pauses->list[i].groups[group].failures;
    }
    return count;
}
