/* Parses a command's options and arguments. Tables describe them, and the help is printed from the
 * same tables. Thread: one. */
#ifndef QH_CLI_TERM_OPTIONS_H
#define QH_CLI_TERM_OPTIONS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>

#include "base/err.h"

#define OPTIONS_VALUES_MAX 96u
#define OPTIONS_ARGUMENTS_MAX 16u
#define OPTIONS_ERROR_ROOM 320u
#define OPTIONS_REST "[-- COMMAND...]" /* the arguments of a command that runs another program */

enum option_kind {
    OPTION_FLAG,
    OPTION_TEXT,
    OPTION_NUMBER, /* from min to max */
    OPTION_MANY,   /* text, can be repeated */
    OPTION_MAYBE,  /* a number that may be left out: --watch or --watch=5 */
    OPTION_OLD,    /* a name from an earlier release; see OPT_OLD */
};

/* An option. A table of options ends with OPT_END. */
struct option_spec {
    const char *name; /* without the dashes */
    enum option_kind kind;
    const char *argument; /* its name in the help: FILE */
    const char *help;
    bool required;
    unsigned min, max;
};

/* The rows of a table of options. OPT_REQUIRED is an OPTION_TEXT that must be given. */
/* clang-format off */
#define OPT_FLAG(name, help)                  {name, OPTION_FLAG, NULL, help, false, 0, 0}
#define OPT_TEXT(name, arg, help)             {name, OPTION_TEXT, arg, help, false, 0, 0}
#define OPT_REQUIRED(name, arg, help)         {name, OPTION_TEXT, arg, help, true, 0, 0}
#define OPT_MANY(name, arg, help)             {name, OPTION_MANY, arg, help, false, 0, 0}
#define OPT_NUMBER(name, arg, min, max, help) {name, OPTION_NUMBER, arg, help, false, min, max}
#define OPT_MAYBE(name, arg, min, max, help)  {name, OPTION_MAYBE, arg, help, false, min, max}
#define OPT_END                               {.name = NULL}
/* clang-format on */
/* --@old still works, and means --@now. With @now NULL, its value is the command's argument. */
#define OPT_OLD(old, now)                     \
    {                                         \
        old, OPTION_OLD, now, "", false, 0, 0 \
    }

struct cli;

/* A command. A table of commands ends with run NULL. */
struct command {
    const char *group;     /* node */
    const char *name;      /* init */
    const char *arguments; /* "NAME", "" for none */
    unsigned arguments_min, arguments_max;
    const char *summary; /* one line */
    const char *text;    /* more text, only for --help; may be NULL */
    const char *example;
    const struct option_spec *options;
    const struct option_spec *common; /* shared with other commands; may be NULL */
    int (*run)(struct cli *cli);
};

struct options {
    const struct command *command;
    struct {
        const struct option_spec *spec;
        const char *text;             /* NULL for a flag */
    } values[OPTIONS_VALUES_MAX + 2]; /* the last two are for options_supply() */
    unsigned value_count;
    const char *arguments[OPTIONS_ARGUMENTS_MAX];
    unsigned argument_count;
    /* The words after "--", if the command's arguments are OPTIONS_REST. NULL: there is no "--".
     * The list ends with the NULL of main()'s arguments. */
    const char *const *rest;
    bool help;
};

/* Parse the @arguments after the command's name, which are not copied. Checks everything that the
 * tables require, unless --help was given. Errors: QH_EINVAL, with what to do in @ret_error. */
QH_RESULT options_parse(const struct command *command, int count, const char *const *arguments,
                        struct options *ret_options, char ret_error[OPTIONS_ERROR_ROOM]);

/* Return an option's value, or NULL or @otherwise if it was not given. The name must be in the
 * tables. */
const char *options_text(const struct options *options, const char *name);
/* The same, but returns NULL if the command does not have the option. */
const char *options_maybe_text(const struct options *options, const char *name);
/* Give an option that was left out the value @text, which is not copied. */
void options_supply(struct options *options, const char *name, const char *text);
bool options_flag(const struct options *options, const char *name);
/* Returns false also if the command has no such option. */
bool options_maybe_given(const struct options *options, const char *name);
unsigned options_number(const struct options *options, const char *name, unsigned otherwise);
/* The @index-th value of an OPTION_MANY. NULL after the last one. */
const char *options_many(const struct options *options, const char *name, unsigned index);
/* @index must be below arguments_max. Returns NULL if the argument was not given. */
const char *options_argument(const struct options *options, unsigned index);

/* Return the @index-th option of @command in the order of the help, with --json and --help, or its
 * @index-th OPT_OLD row. Both return NULL after the last. */
const struct option_spec *options_spec_at(const struct command *command, unsigned index);
const struct option_spec *options_old_at(const struct command *command, unsigned index);

void options_print_usage(const struct command *command, FILE *file); /* one line */
void options_print_help(const struct command *command, FILE *file);

#endif
