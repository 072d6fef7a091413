/* Writes text into memory of a fixed size, and compares text with bytes. A text always ends with a
 * zero byte, for which each @room includes one byte. Pure. Thread: any. */
#ifndef QH_BASE_TEXT_H
#define QH_BASE_TEXT_H

#include <stdarg.h>
#include <stdio.h>

#include "base/bytes.h"

/* Append to the string @text, and cut what does not fit. Returns false if the text was cut. */
bool text_append(char *text, size_t room, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* The same for an item of a list. @separator comes first, unless @text is empty. */
bool text_join(char *text, size_t room, const char *separator, const char *format, ...)
    __attribute__((format(printf, 4, 5)));

/* In a function whose parameters end with @format and "...", write its message into @base. */
#define TEXT_FORMAT(base, room, format)                 \
    do {                                                \
        va_list arguments;                              \
        va_start(arguments, format);                    \
        (void)vsnprintf(base, room, format, arguments); \
        va_end(arguments);                              \
    } while (0)

/* A text of which each part is whole. Once a part does not fit, the text ends with @mark. */
struct text {
    char *base;
    size_t length;
    size_t room; /* without the mark's */
    const char *mark;
    bool cut;
};

struct text text_begin(char *base, size_t room, const char *mark);
void text_put(struct text *text, const char *part, size_t length);
void text_add(struct text *text, const char *format, ...) __attribute__((format(printf, 2, 3)));
void text_add_list(struct text *text, const char *format, va_list arguments)
    __attribute__((format(printf, 2, 0)));

/* Write a time in UTC as strftime() does. Returns @ret_text, which is empty after a failure. */
const char *text_time(uint64_t unix_s, const char *format, char *ret_text, size_t room)
    __attribute__((format(strftime, 2, 0)));

/* Replace each byte that is not printable ASCII with a question mark. */
void text_make_printable(char *text);
/* Is this an ASCII letter or digit, or one of @others? The locale does not matter. */
bool text_is_alnum(int character, const char *others);
/* Has @name 1 to @length_max letters and digits, with @others only between them? */
bool text_is_name(const char *name, size_t length_max, const char *others);

/* Borrow a string without its zero byte. NULL counts as empty. */
struct bytes text_bytes(const char *text);
/* These comparisons do not take constant time. */
bool text_equals(struct bytes bytes, const char *text);
bool text_begins(struct bytes bytes, const char *prefix);
bool text_contains(struct bytes bytes, const char *word);

#endif
