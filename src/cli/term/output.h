/* Prints the output of all commands: text, tables and colour for people, JSON for programs, and
 * errors that say what to do. Also defines the exit status. Thread: one. */
#ifndef QH_CLI_TERM_OUTPUT_H
#define QH_CLI_TERM_OUTPUT_H

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include "base/err.h"

enum exit_status {
    EXIT_DONE = 0,
    EXIT_FAILED = 1,
    EXIT_USAGE = 2,
    EXIT_UNREACHABLE = 3,
    EXIT_LOGIN = 4,
    EXIT_NO_QUORUM = 5,
};
#define OUTPUT_EXIT_HELP                                                 \
    "exit status: 0 done, 1 refused or failed, 2 usage, 3 no node can\n" \
    "be reached, 4 the login failed, 5 no quorum: changes wait\n"

/* An error that is kept for the caller, who reports it in its own words. */
struct output_fault {
    enum qh_err err; /* QH_OK: there is none */
    bool needs_upgrade;
    char what[1024], detail[4096];
};

struct output {
    FILE *out, *err;
    bool json;
    bool terminal; /* @out is a terminal */
    bool colour;   /* @out is a terminal and NO_COLOR is not set */
    bool utf8;     /* the terminal uses UTF-8 */
    bool local;    /* the command talks to this machine's node, not to a cluster */
    void (*amend)(void *data, json_t *value); /* may add fields in output_json(); may be NULL */
    void *amend_data;
    struct output_fault *fault; /* With @json, it gets the errors; may be NULL. */
};

/* Notes whether a result of output_safe() has named something that this system lacks. */
extern struct output_foreign {
    bool (*is_named_in)(const char *text); /* NULL: it lacks nothing */
    _Atomic bool was_named;
} output_foreign;

/* Use stdout and stderr, with the settings of the environment. */
void output_init(struct output *output, bool json);

/* Is @file a terminal that understands escape sequences? */
bool output_takes_escapes(FILE *file);

enum output_style {
    STYLE_PLAIN,
    STYLE_BOLD,
    STYLE_DIM,
    STYLE_GOOD,
    STYLE_WARN,
    STYLE_BAD,
};
/* Escape sequences to print before and after a styled text. "" without colour. */
const char *output_style(const struct output *output, enum output_style style);
const char *output_plain(const struct output *output);

/* Copy text from outside (names, labels) so that it cannot move the cursor: control characters and
 * bytes that are not UTF-8 become \xNN. The copy is cut to fit. */
void output_safe(const char *text, size_t length, char *ret_text, size_t room);

enum time_form {
    TIME_DAY,    /* 2026-12-31 */
    TIME_MINUTE, /* 2026-12-31 23:59 UTC */
    TIME_SECOND, /* 2026-12-31 23:59:59 */
};
#define OUTPUT_TIME_ROOM 32u
/* Write a time in UTC, or "-" if it is out of range. Returns @ret_text. */
const char *output_time(uint64_t unix_s, enum time_form form, char ret_text[OUTPUT_TIME_ROOM]);

/* Print @value and release it. Characters that output_safe() replaces are escaped. */
void output_json(const struct output *output, json_t *value);
/* The same without a line end, for an element of a long array. */
void output_json_part(const struct output *output, json_t *value);
/* Like output_json(), but print only with --json. It is the counterpart of output_say(). */
void output_json_only(const struct output *output, json_t *value);

/* Print "quadhsm: what: first line of @detail", the other lines and a hint on stderr, or an object
 * with --json. The first line of @detail therefore says what has happened. The message of @err
 * takes its place if @detail is NULL or that line is empty, and precedes it if the message says
 * more than a kind of error (base/explain.h). Returns the exit status for @err. */
int output_fail(const struct output *output, enum qh_err err, const char *detail,
                const char *format, ...) __attribute__((format(printf, 4, 5)));
/* Report a usage error that the tables of options cannot detect. Returns EXIT_USAGE. */
int output_misuse(const struct output *output, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
/* The parts of output_fail(), for an error of another program. The first prints each line of @text,
 * safe and indented. The second releases @error. */
void output_detail(const struct output *output, const char *text);
void output_error_json(const struct output *output, json_t *error);
enum exit_status output_exit_status(enum qh_err err);
const char *output_hint(enum qh_err err); /* "": none */

/* Print a line for people. Prints nothing with --json. */
void output_say(const struct output *output, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/* The same on stderr and after @prefix, for a plan or a notice that is not part of the result. */
void output_aside(const struct output *output, const char *prefix, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* Print a command's result: @value with --json, and otherwise the sentence. Further lines of
 * output_say() may follow. Releases @value, and returns EXIT_DONE. */
int output_result(const struct output *output, json_t *value, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* ---- tables ---- */

#define TABLE_COLUMNS_MAX 12u
#define TABLE_CELL_ROOM 160u

struct table_cell;
struct table {
    unsigned columns;
    const char *heads[TABLE_COLUMNS_MAX]; /* a head that begins with '>' aligns right */
    struct table_cell *cells;
    size_t count;
    size_t widths[TABLE_COLUMNS_MAX]; /* of the rows that were printed */
};

/* The heads of a table of names and values. */
#define TABLE_PAIRS ((const char *const[]){"", "", NULL})

/* @heads ends with NULL. Its texts are not copied. */
void table_init(struct table *table, const char *const *heads);
/* Add the next cell, from left to right and row by row. Text from outside is made safe. */
void table_cell(struct table *table, enum output_style style, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* Add a cell with the day of @unix_s, or a dim "-" if it is 0. */
void table_day(struct table *table, uint64_t unix_s);
/* Add a row to a table of TABLE_PAIRS: a dim @name and its value. */
void table_pair(struct table *table, const char *name, enum output_style style, const char *format,
                ...) __attribute__((format(printf, 4, 5)));
/* Add a separate line between two rows, aligned left. Allowed only where a row would begin. */
void table_line(struct table *table, enum output_style style, const char *text);
/* Print the table with @indent blanks before each row, and with its heads if @heads is true. Then
 * release its rows. More rows may be added and printed, and no column gets narrower. */
void table_print(struct table *table, const struct output *output, unsigned indent, bool heads);
/* Release the rows without printing them. */
void table_close(struct table *table);

/* ---- lists ---- */

/* A column of a list. A table of columns ends with head NULL. */
struct column {
    const char *head;  /* as for table_init() */
    const char *field; /* the row's JSON field that the column shows */
    enum output_style style;
    /* Adds the cell of @value, which is the whole row if @field is NULL. Without this function, a
     * string or an integer is shown as it is, and anything else as "-". */
    void (*cell)(struct table *table, const json_t *value);
};

/* Print @rows, a JSON array of objects: as it is with --json, and otherwise as a table with
 * @columns. Releases @rows. */
void output_rows(const struct output *output, const struct column *columns, json_t *rows);

#endif
