/* Collects the problems of a configuration file. See problems.h. */
#include "config/problems.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/escape.h"

#define PROBLEMS_LINE_ROOM (4u * PROBLEMS_TEXT_MAX + 1u)

/* A failed allocation loses the line, but the error code still says that the file was refused. */
static void append(struct problems *problems, const char *place, const char *key, const char *what)
{
    bool first = problems->length == 0;
    char *longer;
    int length =
        asprintf(&longer, "%s%s%s%s: %s%s%s", first ? "" : problems->text, first ? "" : "\n",
                 problems->path, place, key, key[0] != '\0' ? ": " : "", what);

    if (length >= 0) {
        free(problems->text);
        problems->text = longer;
        problems->length = (size_t)length;
    }
}

/* Keys and values come from the file, and must not be able to forge lines or move the
 * cursor of a terminal. UTF-8 is shown as its bytes. */
void problems_addv(struct problems *problems, unsigned line, const char *key, const char *format,
                   va_list arguments)
{
    char what[PROBLEMS_TEXT_MAX + 1], place[16];
    char safe_key[PROBLEMS_LINE_ROOM], safe_what[PROBLEMS_LINE_ROOM];

    problems->count++;
    if (problems->count <= PROBLEMS_MAX) {
        (void)snprintf(place, sizeof(place), ":%u", line);
        (void)vsnprintf(what, sizeof(what), format, arguments);
        escape_line(key != NULL ? key : "", sizeof(safe_key) - 1, safe_key);
        escape_line(what, sizeof(safe_what) - 1, safe_what);
        append(problems, line > 0 ? place : "", safe_key, safe_what);
    } else if (problems->count == PROBLEMS_MAX + 1) {
        append(problems, "", "", "there are more problems; fix these first");
    }
}

void problems_add(struct problems *problems, unsigned line, const char *key, const char *format,
                  ...)
{
    va_list arguments;

    va_start(arguments, format);
    problems_addv(problems, line, key, format, arguments);
    va_end(arguments);
}
