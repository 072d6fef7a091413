/* Builds the argument list of a program. No shell reads the list, so nothing needs quotes. Other
 * users of the machine can read arguments, so a secret goes to standard input instead.
 * Thread: any. */
#ifndef QH_BASE_OS_ARGUMENTS_H
#define QH_BASE_OS_ARGUMENTS_H

#define ARGUMENTS_COUNT_MAX 160u
#define ARGUMENTS_VALUES_MAX 16u /* formatted values */
#define ARGUMENTS_VALUE_LENGTH_MAX 63u

/* Initialize the list with its first words, or with none: {.list = {"gzip", "--stdout"}}. The list
 * borrows its strings. A formatted value is stored in the struct, which must not be copied then. */
struct arguments {
    const char *list[ARGUMENTS_COUNT_MAX + 1]; /* ends with NULL */
    char values[ARGUMENTS_VALUES_MAX][ARGUMENTS_VALUE_LENGTH_MAX + 1];
    unsigned value_count;
};

/* A list that exceeds a maximum is a programmer's error. */
void arguments_add(struct arguments *arguments, const char *word);
/* Add all of @words, which end with NULL. */
void arguments_add_all(struct arguments *arguments, const char *const *words);
/* Add @name and @value, or nothing if @value is NULL. */
void arguments_add_option(struct arguments *arguments, const char *name, const char *value);
/* Add @name and a short formatted value, such as a number. */
void arguments_add_format(struct arguments *arguments, const char *name, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

#endif
