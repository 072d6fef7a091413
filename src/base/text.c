/* Text of a bounded size. See text.h. */
#include "base/text.h"

#include <string.h>
#include <time.h>

#include "base/assert.h"

__attribute__((format(printf, 3, 0))) static bool append(char *text, size_t room,
                                                         const char *format, va_list arguments)
{
    size_t length = strlen(text);

    QH_ASSERT(length < room);
    return (size_t)vsnprintf(text + length, room - length, format, arguments) < room - length;
}

bool text_append(char *text, size_t room, const char *format, ...)
{
    va_list arguments;
    bool whole;

    va_start(arguments, format);
    whole = append(text, room, format, arguments);
    va_end(arguments);
    return whole;
}

bool text_join(char *text, size_t room, const char *separator, const char *format, ...)
{
    va_list arguments;
    bool whole = text[0] == '\0' || text_append(text, room, "%s", separator);

    va_start(arguments, format);
    whole = append(text, room, format, arguments) && whole;
    va_end(arguments);
    return whole;
}

struct text text_begin(char *base, size_t room, const char *mark)
{
    QH_ASSERT(room > strlen(mark));
    base[0] = '\0';
    return (struct text){.base = base, .room = room - strlen(mark), .mark = mark};
}

/* Count a part of @length characters, or end the text. Returns whether the part fits. */
static bool extend(struct text *text, size_t length)
{
    text->cut = text->cut || length >= text->room - text->length;
    if (text->cut) {
        memcpy(text->base + text->length, text->mark, strlen(text->mark) + 1);
    } else {
        text->length += length;
        text->base[text->length] = '\0';
    }
    return !text->cut;
}

void text_put(struct text *text, const char *part, size_t length)
{
    if (extend(text, length)) {
        memcpy(text->base + text->length - length, part, length);
    }
}

void text_add_list(struct text *text, const char *format, va_list arguments)
{
    int length = vsnprintf(text->base + text->length, text->room - text->length, format, arguments);

    (void)extend(text, (size_t)length);
}

void text_add(struct text *text, const char *format, ...)
{
    va_list arguments;

    va_start(arguments, format);
    text_add_list(text, format, arguments);
    va_end(arguments);
}

/* The compiler checks the format at the callers. */
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wformat-nonliteral"
const char *text_time(uint64_t unix_s, const char *format, char *ret_text, size_t room)
{
    time_t seconds = (time_t)unix_s;
    struct tm parts;

    if (gmtime_r(&seconds, &parts) == NULL || strftime(ret_text, room, format, &parts) == 0) {
        ret_text[0] = '\0';
    }
    return ret_text;
}
#pragma GCC diagnostic pop

void text_make_printable(char *text)
{
    for (; *text != '\0'; text++) {
        if (*text < ' ' || *text > '~') {
            *text = '?';
        }
    }
}

bool text_is_alnum(int character, const char *others)
{
    return (character >= 'a' && character <= 'z') || (character >= 'A' && character <= 'Z') ||
           (character >= '0' && character <= '9') ||
           (character != 0 && strchr(others, character) != NULL);
}

bool text_is_name(const char *name, size_t length_max, const char *others)
{
    size_t length = strnlen(name, length_max + 1);
    bool valid = length > 0 && length <= length_max;

    for (size_t i = 0; valid && i < length; i++) {
        valid = text_is_alnum(name[i], i > 0 && i < length - 1 ? others : "");
    }
    return valid;
}

struct bytes text_bytes(const char *text)
{
    return (struct bytes){(const uint8_t *)text, text != NULL ? strlen(text) : 0};
}

bool text_equals(struct bytes bytes, const char *text)
{
    return bytes_compare(bytes, text_bytes(text)) == 0;
}

bool text_begins(struct bytes bytes, const char *prefix)
{
    size_t length = strlen(prefix);

    return bytes.size >= length && text_equals((struct bytes){bytes.base, length}, prefix);
}

bool text_contains(struct bytes bytes, const char *word)
{
    return bytes.size > 0 && memmem(bytes.base, bytes.size, word, strlen(word)) != NULL;
}
