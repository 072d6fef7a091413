/* Writes the text format of Prometheus. */
#include "base/promtext.h"

#include <math.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/utf8.h"

#define FIRST_ROOM 65536u
#define NUMBER_ROOM 40u
#define EXACT_MAX 9007199254740992.0 /* 2^53: a double holds every integer up to this */

void promtext_init(struct promtext *text)
{
    *text = (struct promtext){.err = QH_OK};
}

/* Make room for @size more bytes. Returns NULL after any error of the text. */
static char *reserve(struct promtext *text, size_t size)
{
    size_t room = text->room != 0 ? text->room : FIRST_ROOM;
    char *base;

    while (room - text->size < size) {
        room *= 2;
    }
    if (text->err == QH_OK && room > PROMTEXT_SIZE_MAX) {
        text->err = QH_ELIMIT;
    }
    if (text->err == QH_OK && room != text->room) {
        base = realloc(text->base, room);
        if (base == NULL) {
            text->err = QH_ENOMEM;
        } else {
            text->base = base;
            text->room = room;
        }
    }
    return text->err == QH_OK ? text->base + text->size : NULL;
}

void promtext_add(struct promtext *text, const char *base, size_t size)
{
    char *to = reserve(text, size);

    if (to != NULL) {
        memcpy(to, base, size);
        text->size += size;
    }
}

static void put_text(struct promtext *text, const char *string)
{
    promtext_add(text, string, strlen(string));
}

static void put_number(struct promtext *text, double value)
{
    char number[NUMBER_ROOM];

    if (isnan(value)) {
        put_text(text, "NaN");
    } else if (isinf(value)) {
        put_text(text, value > 0 ? "+Inf" : "-Inf");
    } else {
        bool whole = value > -EXACT_MAX && value < EXACT_MAX && (double)(int64_t)value == value;

        (void)snprintf(number, sizeof number, whole ? "%.0f" : "%.9g", value);
        put_text(text, number);
    }
}

static void put_label(struct promtext *text, char before, const char *name, const char *value)
{
    size_t length = strlen(value);
    bool readable = utf8_is_text(value, length);

    promtext_add(text, &before, 1);
    put_text(text, name);
    put_text(text, "=\"");
    for (size_t i = 0; i < length; i++) {
        char c = value[i];

        if (c == '\\' || c == '"') {
            promtext_add(text, "\\", 1);
        }
        promtext_add(text, readable || (c >= ' ' && c <= '~') ? &c : "?", 1);
    }
    promtext_add(text, "\"", 1);
}

void promtext_family(struct promtext *text, const char *name, enum promtext_type type,
                     const char *help)
{
    static const char *const types[] = {" counter\n", " gauge\n", " histogram\n"};

    text->family = name;
    put_text(text, "# HELP ");
    put_text(text, name);
    promtext_add(text, " ", 1);
    put_text(text, help);
    put_text(text, "\n# TYPE ");
    put_text(text, name);
    put_text(text, types[type]);
}

void promtext_value(struct promtext *text, double value, ...)
{
    char before = '{';
    const char *name;
    va_list labels;

    put_text(text, text->family);
    va_start(labels, value);
    while ((name = va_arg(labels, const char *)) != NULL) {
        put_label(text, before, name, va_arg(labels, const char *));
        before = ',';
    }
    va_end(labels);
    put_text(text, before == ',' ? "} " : " ");
    put_number(text, value);
    promtext_add(text, "\n", 1);
}

void promtext_single(struct promtext *text, const char *name, enum promtext_type type,
                     const char *help, double value)
{
    promtext_family(text, name, type, help);
    promtext_value(text, value, NULL);
}

static void put_part(struct promtext *text, const char *suffix, const char *label,
                     const char *value, const char *bound, double number)
{
    put_text(text, text->family);
    put_text(text, suffix);
    if (label != NULL) {
        put_label(text, '{', label, value);
    }
    if (bound != NULL) {
        put_label(text, label != NULL ? ',' : '{', "le", bound);
    }
    put_text(text, label != NULL || bound != NULL ? "} " : " ");
    put_number(text, number);
    promtext_add(text, "\n", 1);
}

/* Prometheus buckets are cumulative, so each includes the counts of the buckets below it. */
void promtext_durations(struct promtext *text, const struct histogram_total *total,
                        const char *label, const char *value)
{
    char bound[NUMBER_ROOM];
    uint64_t count = 0;

    for (unsigned i = 0; i <= HISTOGRAM_BOUNDS; i++) {
        if (i < HISTOGRAM_BOUNDS) {
            (void)snprintf(bound, sizeof bound, "%.9g", (double)histogram_bounds_ns[i] / 1e9);
        } else {
            (void)snprintf(bound, sizeof bound, "+Inf");
        }
        count += total->counts[i];
        put_part(text, "_bucket", label, value, bound, (double)count);
    }
    put_part(text, "_sum", label, value, NULL, (double)total->sum_ns / 1e9);
    put_part(text, "_count", label, value, NULL, (double)count);
}

QH_RESULT promtext_take(struct promtext *text, char **ret_base, size_t *ret_size)
{
    enum qh_err err = text->err;

    if (err == QH_OK) {
        *ret_base = text->base;
        *ret_size = text->size;
    } else {
        free(text->base);
    }
    promtext_init(text);
    return err;
}
