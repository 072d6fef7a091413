/* Builds argument lists. See arguments.h. */
#include "base/os/arguments.h"

#include <stdarg.h>
#include <stdio.h>

#include "base/assert.h"

void arguments_add(struct arguments *arguments, const char *word)
{
    unsigned count = 0;

    while (arguments->list[count] != NULL) {
        count++;
    }
    QH_ASSERT(count < ARGUMENTS_COUNT_MAX);
    arguments->list[count] = word;
}

void arguments_add_all(struct arguments *arguments, const char *const *words)
{
    for (; *words != NULL; words++) {
        arguments_add(arguments, *words);
    }
}

void arguments_add_option(struct arguments *arguments, const char *name, const char *value)
{
    if (value != NULL) {
        arguments_add(arguments, name);
        arguments_add(arguments, value);
    }
}

void arguments_add_format(struct arguments *arguments, const char *name, const char *format, ...)
{
    va_list list;
    char *value;
    int length;

    QH_ASSERT(arguments->value_count < ARGUMENTS_VALUES_MAX);
    value = arguments->values[arguments->value_count++];
    va_start(list, format);
    length = vsnprintf(value, sizeof(arguments->values[0]), format, list);
    va_end(list);
    QH_ASSERT((unsigned)length <= ARGUMENTS_VALUE_LENGTH_MAX);
    arguments_add_option(arguments, name, value);
}
