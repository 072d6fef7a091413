/* The short way for flat objects. See flat.h. */
#include "gateway/core/jsonmem.h"
#include "gateway/transit/flat.h"

#include <string.h>

#define BLOCK_LENGTH 64u
#define DIGITS_MAX 9

static uint8_t is_special(uint8_t byte)
{
    return (uint8_t)((byte < ' ') | (byte > '~') | (byte == '"') | (byte == '\\'));
}

/* gcc -O2 vectorizes only a loop that has no branch and a constant length. */
static bool is_plain(const char *text, size_t length)
{
    uint8_t special = 0;

    for (; length >= BLOCK_LENGTH; length -= BLOCK_LENGTH, text += BLOCK_LENGTH) {
        for (size_t i = 0; i < BLOCK_LENGTH; i++) {
            special |= is_special((uint8_t)text[i]);
        }
    }
    for (size_t i = 0; i < length; i++) {
        special |= is_special((uint8_t)text[i]);
    }
    return special == 0;
}

struct cursor {
    const char *at, *end;
    unsigned values;
};

static void skip_space(struct cursor *cursor)
{
    while (cursor->at < cursor->end && (*cursor->at == ' ' || *cursor->at == '\n' ||
                                        *cursor->at == '\r' || *cursor->at == '\t')) {
        cursor->at++;
    }
}

static bool take(struct cursor *cursor, char mark)
{
    skip_space(cursor);
    if (cursor->at == cursor->end || *cursor->at != mark) {
        return false;
    }
    cursor->at++;
    return true;
}

static bool take_string(struct cursor *cursor, const char **ret_text, size_t *ret_length)
{
    const char *quote =
        take(cursor, '"') ? memchr(cursor->at, '"', (size_t)(cursor->end - cursor->at)) : NULL;

    if (quote == NULL || !is_plain(cursor->at, (size_t)(quote - cursor->at))) {
        return false;
    }
    *ret_text = cursor->at;
    *ret_length = (size_t)(quote - cursor->at);
    cursor->at = quote + 1;
    return true;
}

static bool take_word(struct cursor *cursor, const char *word)
{
    size_t length = strlen(word);

    if ((size_t)(cursor->end - cursor->at) < length || memcmp(cursor->at, word, length) != 0) {
        return false;
    }
    cursor->at += length;
    return true;
}

/* The caller refuses the rest of a longer number, and the digits after a leading zero. */
static json_t *take_number(struct cursor *cursor)
{
    json_int_t number = 0;
    int digits = 0;

    while (cursor->at < cursor->end && *cursor->at >= '0' && *cursor->at <= '9' &&
           digits < DIGITS_MAX && (digits == 0 || number > 0)) {
        number = number * 10 + (*cursor->at++ - '0');
        digits++;
    }
    return digits > 0 ? json_integer(number) : NULL;
}

static json_t *take_simple(struct cursor *cursor)
{
    const char *text;
    size_t length;

    skip_space(cursor);
    if (cursor->at < cursor->end && *cursor->at == '"') {
        return take_string(cursor, &text, &length) ? json_stringn_nocheck(text, length) : NULL;
    }
    if (take_word(cursor, "true")) {
        return json_true();
    }
    return take_word(cursor, "false") ? json_false() : take_number(cursor);
}

static json_t *take_object(struct cursor *cursor, json_t *(*take_value)(struct cursor *cursor))
{
    json_t *object = take(cursor, '{') ? json_object() : NULL;
    const char *name;
    size_t length;

    while (object != NULL && ++cursor->values <= FLAT_VALUES_MAX &&
           take_string(cursor, &name, &length) && take(cursor, ':') &&
           json_object_setn_new_nocheck(object, name, length, take_value(cursor)) == 0) {
        if (take(cursor, '}')) {
            return object;
        }
        if (!take(cursor, ',')) {
            break;
        }
    }
    json_decref(object);
    return NULL;
}

static json_t *take_simple_or_list(struct cursor *cursor)
{
    json_t *list;

    if (!take(cursor, '[')) {
        return take_simple(cursor);
    }
    list = json_array();
    while (list != NULL && ++cursor->values <= FLAT_VALUES_MAX &&
           json_array_append_new(list, take_object(cursor, take_simple)) == 0) {
        if (take(cursor, ']')) {
            return list;
        }
        if (!take(cursor, ',')) {
            break;
        }
    }
    json_decref(list);
    return NULL;
}

json_t *flat_read(struct bytes text)
{
    struct cursor cursor = {.at = (const char *)text.base};
    json_t *object;

    if (text.size == 0) {
        return NULL;
    }
    cursor.end = cursor.at + text.size;
    object = take_object(&cursor, take_simple_or_list);
    skip_space(&cursor);
    if (cursor.at != cursor.end) {
        json_decref(object);
        return NULL;
    }
    return object;
}

static bool write_plain(const char *text, size_t length, struct wipe_buffer *output)
{
    return wipe_append(output, "\"", 1) && wipe_append(output, text, length) &&
           wipe_append(output, "\"", 1);
}

static bool has_plain_names(json_t *object)
{
    for (void *at = json_object_iter(object); at != NULL; at = json_object_iter_next(object, at)) {
        if (!is_plain(json_object_iter_key(at), json_object_iter_key_len(at))) {
            return false;
        }
    }
    return true;
}

static bool write_simple(json_t *value, struct wipe_buffer *output)
{
    const char *text = json_string_value(value);
    size_t length = json_string_length(value);

    return text != NULL && is_plain(text, length) ? write_plain(text, length, output)
                                                  : jsonmem_dump(value, output);
}

static bool write_object(json_t *value, bool (*write_value)(json_t *, struct wipe_buffer *),
                         struct wipe_buffer *output)
{
    const char *separator = "{";

    if (json_object_size(value) == 0 || !has_plain_names(value)) {
        return jsonmem_dump(value, output);
    }
    for (void *at = json_object_iter(value); at != NULL; at = json_object_iter_next(value, at)) {
        if (!wipe_append(output, separator, 1) ||
            !write_plain(json_object_iter_key(at), json_object_iter_key_len(at), output) ||
            !wipe_append(output, ":", 1) || !write_value(json_object_iter_value(at), output)) {
            return false;
        }
        separator = ",";
    }
    return wipe_append(output, "}", 1);
}

static bool write_simple_or_list(json_t *value, struct wipe_buffer *output)
{
    if (json_array_size(value) == 0) {
        return write_simple(value, output);
    }
    for (size_t i = 0; i < json_array_size(value); i++) {
        if (!wipe_append(output, i == 0 ? "[" : ",", 1) ||
            !write_object(json_array_get(value, i), write_simple, output)) {
            return false;
        }
    }
    return wipe_append(output, "]", 1);
}

bool flat_write(json_t *value, struct wipe_buffer *output)
{
    return write_object(value, write_simple_or_list, output);
}
