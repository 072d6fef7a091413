/* The pauses of each application. See pauses.h. */
#include "history/pauses.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/array.h"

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

static struct pauses_calls *calls_of(const struct pauses *pauses, const struct trace_call *call)
{
    return &pauses->list[call->file].groups[stats_group_of(call)];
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

static void find_pause(struct pauses_calls *calls)
{
    stats_sort_ends(calls->ends, calls->count);
    calls->pause = stats_find_pause(calls->ends, calls->count, calls->from_us, calls->to_us);
}

QH_RESULT pauses_open(const struct trace *trace, struct pauses *ret_pauses)
{
    struct pauses pauses = {calloc((size_t)trace->file_count + 1, sizeof *pauses.list),
                            trace->file_count};

    if (pauses.list == NULL) {
        return QH_ENOMEM;
    }
    for (uint32_t i = 0; i < trace->call_count; i++) {
        const struct trace_call *call = &trace->calls[i];

        if (!call->listed && add_call(calls_of(&pauses, call), call) != QH_OK) {
            pauses_close(&pauses);
            return QH_ENOMEM;
        }
    }
    for (unsigned i = 0; i < pauses.count; i++) {
        name_application(trace->files[i], pauses.list[i].name);
        for (unsigned group = 0; group < STATS_GROUPS; group++) {
            find_pause(&pauses.list[i].groups[group]);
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
    *pauses = (struct pauses){0};
}

/* A pause before the first success begins with the first call, and a pause after the last success
 * ends with the last call. */
static struct stats_pause find_pause_during(const struct pauses_calls *calls, uint64_t from_us,
                                            uint64_t to_us)
{
    bool before = calls->count == 0 || from_us < calls->ends[0];
    bool after = calls->count == 0 || to_us > calls->ends[calls->count - 1];

    return stats_find_pause(calls->ends, calls->count, before ? calls->from_us : from_us,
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
