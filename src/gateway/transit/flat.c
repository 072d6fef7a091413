/* The short way for flat objects. See flat.h. */
#include "gateway/transit/flat.h"

#include <string.h>

/* The loop has no branch, so that compilers can vectorize it. */
static bool is_plain(const char *text, size_t length)
{
    uint8_t special = 0;

    for (size_t i = 0; i < length; i++) {
        uint8_t byte = (uint8_t)text[i];

        special |= (uint8_t)((byte < ' ') | (byte > '~') | (byte == '"') | (byte == '\\'));
    }
    return special == 0;
}

struct cursor {
    const char *at, *end;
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

static bool take_member(struct cursor *cursor, json_t *object)
{
    const char *name, *value;
    size_t name_length, value_length;

    return take_string(cursor, &name, &name_length) && take(cursor, ':') &&
           take_string(cursor, &value, &value_length) &&
           json_object_setn_new_nocheck(object, name, name_length,
                                        json_stringn_nocheck(value, value_length)) == 0;
}

json_t *flat_read(struct bytes text)
{
    struct cursor cursor = {(const char *)text.base, (const char *)text.base};
    json_t *object;

    if (text.size == 0) {
        return NULL;
    }
    cursor.end += text.size;
    object = take(&cursor, '{') ? json_object() : NULL;
    for (unsigned i = 0; object != NULL && i < FLAT_MEMBERS_MAX && take_member(&cursor, object);
         i++) {
        if (take(&cursor, '}')) {
            skip_space(&cursor);
            if (cursor.at == cursor.end) {
                return object;
            }
            break;
        }
        if (!take(&cursor, ',')) {
            break;
        }
    }
    json_decref(object);
    return NULL;
}

static int on_text(const char *text, size_t size, void *output)
{
    return wipe_append(output, text, size) ? 0 : -1;
}

static bool write_any(const json_t *value, struct wipe_buffer *output)
{
    return json_dump_callback(value, on_text, output, JSON_COMPACT | JSON_ENCODE_ANY) == 0;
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

bool flat_write(json_t *value, struct wipe_buffer *output)
{
    const char *separator = "{";

    if (json_object_size(value) == 0 || !has_plain_names(value)) {
        return write_any(value, output);
    }
    for (void *at = json_object_iter(value); at != NULL; at = json_object_iter_next(value, at)) {
        const json_t *member = json_object_iter_value(at);
        const char *text = json_string_value(member);
        size_t length = json_string_length(member);

        if (!wipe_append(output, separator, 1) ||
            !write_plain(json_object_iter_key(at), json_object_iter_key_len(at), output) ||
            !wipe_append(output, ":", 1) ||
            !(text != NULL && is_plain(text, length) ? write_plain(text, length, output)
                                                     : write_any(member, output))) {
            return false;
        }
        separator = ",";
    }
    return wipe_append(output, "}", 1);
}
