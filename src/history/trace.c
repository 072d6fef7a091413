/* Loads the calls of all history files. See trace.h. */
#include "history/trace.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/number.h"

void trace_close(struct trace *trace)
{
    for (unsigned i = 0; i < trace->file_count; i++) {
        free(trace->files[i]);
    }
    free(trace->files);
    free(trace->runs);
    free(trace->nodes);
    tags_close(&trace->keys);
    tags_close(&trace->values);
    tags_close(&trace->clients);
    tags_close(&trace->begun);
    free(trace->client_list);
    free(trace->public_keys);
    free(trace->calls);
    free(trace->signatures);
    free(trace->begun_calls);
    *trace = (struct trace){0};
}

/* ---- runs, nodes and clients ---- */

static QH_RESULT add_run(struct trace *trace, const struct line_run *run, const char **ret_why)
{
    if (trace->run_count == TRACE_RUNS_MAX) {
        *ret_why = "there are more than 10,000 runs";
        return QH_ELIMIT;
    }
    if (!ARRAY_GROW(trace->runs, trace->run_count)) {
        return QH_ENOMEM;
    }
    trace->runs[trace->run_count++] = *run;
    return QH_OK;
}

static const struct line_run *find_run(const struct trace *trace, uint64_t run)
{
    for (unsigned i = trace->run_count; i-- > 0;) {
        if (trace->runs[i].run == run) {
            return &trace->runs[i];
        }
    }
    return NULL;
}

static QH_RESULT put_node(struct trace *trace, const char *name, uint16_t *ret_node)
{
    char(*nodes)[NODE_NAME_LENGTH_MAX + 1];

    if (name[0] == '\0') {
        *ret_node = 0;
        return QH_OK;
    }
    for (unsigned i = 1; i <= trace->node_count; i++) {
        if (strcmp(trace->nodes[i], name) == 0) {
            *ret_node = (uint16_t)i;
            return QH_OK;
        }
    }
    if (trace->node_count == TRACE_NODES_MAX) {
        return QH_ELIMIT;
    }
    nodes = realloc(trace->nodes, (trace->node_count + 2) * sizeof *nodes);
    if (nodes == NULL) {
        return QH_ENOMEM;
    }
    trace->nodes = nodes;
    (void)snprintf(nodes[++trace->node_count], sizeof *nodes, "%s", name);
    *ret_node = (uint16_t)trace->node_count;
    return QH_OK;
}

static QH_RESULT put_client(struct trace *trace, struct tag tag, uint32_t *ret_client,
                            const char **ret_why)
{
    uint32_t known = trace->clients.count;
    const struct line_run *run;
    enum qh_err err = tags_put(&trace->clients, tag, ret_client);

    if (err != QH_OK || *ret_client < known) {
        return err;
    }
    if (!ARRAY_GROW(trace->client_list, known)) {
        return QH_ENOMEM;
    }
    trace->client_list[known] = (struct trace_client){0};
    run = find_run(trace, tag.run);
    if (run == NULL) {
        *ret_why = "no line before it describes the run of the client";
        return QH_EMALFORMED;
    }
    trace->client_list[known].run = (uint32_t)(run - trace->runs);
    return QH_OK;
}

/* ---- calls ---- */

/* The PIN of a role is changed and read like a key, under a name made of partition and role. */
static struct tag key_of(const struct trace *trace, const struct line_call *call, uint32_t client)
{
    struct tag pin = {.number = call->role};

    if (call->role == 0 || tag_is_none(call->value)) {
        return call->key;
    }
    memcpy(&pin.run, trace->runs[trace->client_list[client].run].partition, sizeof pin.run);
    return pin;
}

static QH_RESULT put_names(struct trace *trace, struct tag key, struct tag value,
                           struct trace_call *call)
{
    uint32_t known = trace->keys.count;
    enum qh_err err = QH_OK;

    call->key = call->value = TAGS_NONE;
    if (!tag_is_none(key)) {
        err = tags_put(&trace->keys, key, &call->key);
    }
    if (err == QH_OK && !tag_is_none(value)) {
        err = tags_put(&trace->values, value, &call->value);
    }
    if (err == QH_OK && call->key == known) {
        if (!ARRAY_GROW(trace->public_keys, known)) {
            return QH_ENOMEM;
        }
        trace->public_keys[known] = (struct trace_public){0};
    }
    return err;
}

static QH_RESULT push(struct trace *trace, const struct trace_call *call)
{
    if (trace->call_count == TRACE_CALLS_MAX) {
        return QH_ELIMIT;
    }
    if (!ARRAY_GROW(trace->calls, trace->call_count)) {
        return QH_ENOMEM;
    }
    trace->calls[trace->call_count++] = *call;
    return QH_OK;
}

/* A change is stored with an unknown outcome until the line with its end replaces it. */
static QH_RESULT push_change(struct trace *trace, const struct trace_call *call, uint64_t number)
{
    uint32_t known = trace->begun.count, index;
    enum qh_err err = tags_put(&trace->begun, (struct tag){call->client, number}, &index);

    if (err != QH_OK) {
        return err;
    }
    if (index < known) {
        trace->calls[trace->begun_calls[index]] = *call;
        return QH_OK;
    }
    if (!ARRAY_GROW(trace->begun_calls, index)) {
        return QH_ENOMEM;
    }
    trace->begun_calls[index] = trace->call_count;
    return push(trace, call);
}

static QH_RESULT push_found(struct trace *trace, const struct line_call *line,
                            const struct trace_call *call)
{
    enum qh_err err = QH_OK;

    for (unsigned i = 0; err == QH_OK && i < line->found_count; i++) {
        struct trace_call found = *call;

        found.listed = true;
        found.operation = LINE_READ;
        found.count = 1;
        err = put_names(trace, line->found[i].key, line->found[i].value, &found);
        if (err == QH_OK) {
            err = push(trace, &found);
        }
    }
    return err;
}

static QH_RESULT push_signature(struct trace *trace, const struct line_call *line,
                                const struct trace_call *call)
{
    struct trace_signature signature = {.key = call->key,
                                        .client = call->client,
                                        .line = call->line,
                                        .file = call->file,
                                        .number = line->number};

    if (!ARRAY_GROW(trace->signatures, trace->signature_count)) {
        return QH_ENOMEM;
    }
    memcpy(signature.bytes, line->signature, sizeof signature.bytes);
    trace->signatures[trace->signature_count++] = signature;
    return QH_OK;
}

static void note_public(struct trace *trace, const struct line_call *line,
                        const struct trace_call *call)
{
    struct trace_public *known = &trace->public_keys[call->key];

    if (known->size == 0) {
        known->size = (uint8_t)line->public_size;
        known->line = call->line;
        known->file = call->file;
        memcpy(known->bytes, line->public_key, line->public_size);
    } else if (known->size != line->public_size ||
               memcmp(known->bytes, line->public_key, line->public_size) != 0) {
        known->differs = true;
    }
}

static QH_RESULT add_call(struct trace *trace, const struct line_call *line, uint32_t number,
                          const char **ret_why)
{
    struct trace_call call = {
        .start_us = line->start_us,
        .end_us = line->outcome == LINE_BEGUN ? line->start_us : line->end_us,
        .line = number,
        .file = (uint16_t)(trace->file_count - 1),
        .operation = (uint8_t)line->operation,
        .outcome = (uint8_t)(line->outcome == LINE_BEGUN ? LINE_UNKNOWN : line->outcome),
        .count = (uint8_t)(line->count < 255 ? line->count : 255),
        .linearizable = line->linearizable,
        .denied = line->operation == LINE_SIGN && line->outcome == LINE_OK && line->error != 0,
    };
    enum qh_err err = put_client(trace, line->client, &call.client, ret_why);

    if (err == QH_OK) {
        err = put_node(trace, line->node, &call.node);
    }
    if (err == QH_OK) {
        err = put_names(trace, key_of(trace, line, call.client), line->value, &call);
    }
    if (err == QH_OK) {
        err = line_is_change(line->operation) ? push_change(trace, &call, line->number)
                                              : push(trace, &call);
    }
    if (err == QH_OK) {
        err = push_found(trace, line, &call);
    }
    if (err == QH_OK && line->has_signature && call.key != TAGS_NONE) {
        err = push_signature(trace, line, &call);
    }
    if (err == QH_OK && line->public_size > 0 && call.key != TAGS_NONE) {
        note_public(trace, line, &call);
    }
    return err;
}

QH_RESULT trace_add_line(struct trace *trace, const struct line *line, uint32_t number,
                         const char **ret_why)
{
    *ret_why = NULL;
    return line->is_run ? add_run(trace, &line->run, ret_why)
                        : add_call(trace, &line->call, number, ret_why);
}

/* ---- files ---- */

QH_RESULT trace_add_file(struct trace *trace, const char *path)
{
    char *name;

    if (trace->file_count == TRACE_FILES_MAX) {
        return QH_ELIMIT;
    }
    if (!ARRAY_GROW(trace->files, trace->file_count)) {
        return QH_ENOMEM;
    }
    name = strdup(path);
    if (name == NULL) {
        return QH_ENOMEM;
    }
    trace->files[trace->file_count++] = name;
    return QH_OK;
}

QH_RESULT trace_read_lines(const char *path, trace_take_line take, void *data)
{
    FILE *file = fopen(path, "re");
    enum qh_err err = QH_OK;
    const char *why = NULL;
    uint32_t number = 0;
    char *text = NULL;
    size_t room = 0;
    ssize_t size;

    if (file == NULL) {
        (void)fprintf(stderr, "quadhsm-history: %s: %s\n", path, strerror(errno));
        return QH_EIO;
    }
    while (err == QH_OK && (size = getline(&text, &room, file)) > 0 && text[size - 1] == '\n') {
        err = take(data, text, (size_t)size - 1, ++number, &why);
    }
    err = err == QH_OK && ferror(file) ? QH_EIO : err;
    free(text);
    (void)fclose(file);
    if (err != QH_OK) {
        (void)fprintf(stderr, "quadhsm-history: %s:%u: %s\n", path, number,
                      why != NULL ? why : err_message(err));
    }
    return err;
}

static QH_RESULT take_line(void *trace, const char *text, size_t length, uint32_t number,
                           const char **ret_why)
{
    struct line line;
    enum qh_err err;

    if (length >= LINE_SIZE_MAX) {
        *ret_why = "the line is longer than 32,768 bytes";
        return QH_EMALFORMED;
    }
    err = line_read(text, length, &line, ret_why);
    return err == QH_OK ? trace_add_line(trace, &line, number, ret_why) : err;
}

QH_RESULT trace_read(struct trace *trace, const char *path)
{
    enum qh_err err = trace_add_file(trace, path);

    if (err != QH_OK) {
        (void)fprintf(stderr, "quadhsm-history: %s: %s\n", path, err_message(err));
        return err;
    }
    return trace_read_lines(path, take_line, trace);
}

/* ---- one time line ---- */

static int compare_calls(const void *left, const void *right)
{
    const struct trace_call *a = left, *b = right;

    if (a->key != b->key) {
        return a->key < b->key ? -1 : 1;
    }
    return a->start_us != b->start_us ? (a->start_us < b->start_us ? -1 : 1)
                                      : (a->line > b->line) - (a->line < b->line);
}

/* Return the first run with the same host and boot id as @run. All these runs use its clock. */
static const struct line_run *first_of_boot(const struct trace *trace, const struct line_run *run)
{
    const struct line_run *first = trace->runs;

    while (strcmp(first->boot, run->boot) != 0 || strcmp(first->host, run->host) != 0) {
        first++;
    }
    return first;
}

static void find_slack(struct trace *trace, uint64_t clock_error_us)
{
    uint64_t largest_us = 0;

    for (unsigned i = 0; i < trace->run_count; i++) {
        largest_us = number_max(largest_us, trace->runs[i].clock_error_us);
    }
    for (unsigned i = 0; i < trace->run_count; i++) {
        if (first_of_boot(trace, &trace->runs[i]) != trace->runs) {
            trace->slack_us = clock_error_us != TRACE_NEVER ? clock_error_us : largest_us;
        }
    }
}

/* In a damaged file, a call may begin before its run. */
static uint64_t shift(uint64_t time_us, int64_t by_us)
{
    return by_us < 0 && time_us < 0 - (uint64_t)by_us ? 0 : time_us + (uint64_t)by_us;
}

void trace_finish(struct trace *trace, uint64_t clock_error_us)
{
    for (uint32_t i = 0; i < trace->clients.count; i++) {
        const struct line_run *run = &trace->runs[trace->client_list[i].run];

        trace->client_list[i].shift_us =
            first_of_boot(trace, run)->clock_offset_us - run->clock_offset_us;
    }
    for (uint32_t i = 0; i < trace->call_count; i++) {
        struct trace_call *call = &trace->calls[i];

        call->start_us = shift(call->start_us, trace->client_list[call->client].shift_us);
        call->end_us = shift(call->end_us, trace->client_list[call->client].shift_us);
    }
    find_slack(trace, clock_error_us);
    if (trace->call_count > 0) {
        qsort(trace->calls, trace->call_count, sizeof *trace->calls, compare_calls);
    }
}

uint64_t trace_count_calls(const struct trace *trace)
{
    uint64_t count = 0;

    for (uint32_t i = 0; i < trace->call_count; i++) {
        count += !trace->calls[i].listed;
    }
    return count;
}

bool trace_has_run(const struct trace *trace, struct tag tag)
{
    return find_run(trace, tag.run) != NULL;
}

enum line_through trace_through(const struct trace *trace, const struct trace_call *call)
{
    return trace->runs[trace->client_list[call->client].run].through;
}
