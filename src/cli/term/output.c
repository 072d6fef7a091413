/* Prints the command's results, tables and errors. See output.h. */
#include "cli/term/output.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/array.h"
#include "base/assert.h"
#include "base/explain.h"
#include "base/os/terminal.h"
#include "base/text.h"
#include "base/utf8.h"
#include "client/core/error.h"

#define TEXT_ROOM 1024u
#define LINE_ROOM 2048u
#define SAFE_ROOM_MIN 5u /* one escaped byte and the terminator */

struct output_foreign output_foreign;

bool output_takes_escapes(FILE *file)
{
    const char *terminal = getenv("TERM");

    return isatty(fileno(file)) == 1 && (terminal == NULL || strcmp(terminal, "dumb") != 0);
}

void output_init(struct output *output, bool json)
{
    const char *no_colour = getenv("NO_COLOR");
    bool utf8 = terminal_use_charset();

    *output = (struct output){.out = stdout, .err = stderr, .json = json};
    output->terminal = isatty(STDOUT_FILENO) == 1;
    output->colour = output_takes_escapes(stdout) && (no_colour == NULL || no_colour[0] == '\0');
    output->utf8 = output->terminal && utf8;
}

const char *output_style(const struct output *output, enum output_style style)
{
    static const char *const codes[] = {
        [STYLE_PLAIN] = "",        [STYLE_BOLD] = "\033[1m",  [STYLE_DIM] = "\033[2m",
        [STYLE_GOOD] = "\033[32m", [STYLE_WARN] = "\033[33m", [STYLE_BAD] = "\033[1;31m",
    };

    return output->colour ? codes[style] : "";
}

const char *output_plain(const struct output *output)
{
    return output->colour ? "\033[0m" : "";
}

/* Return the length of the UTF-8 sequence at @text, or 0 if it is invalid or a control
 * character. */
static size_t sequence_length(const unsigned char *text, size_t left)
{
    size_t length = text[0] < 0x80 ? 1 : text[0] < 0xe0 ? 2 : text[0] < 0xf0 ? 3 : 4;

    if (length > left || !utf8_is_text((const char *)text, length)) {
        return 0;
    }
    /* U+202A to U+202E and U+2066 to U+2069 reorder text. */
    return text[0] == 0xe2 && ((text[1] == 0x80 && text[2] >= 0xaa && text[2] <= 0xae) ||
                               (text[1] == 0x81 && text[2] >= 0xa6 && text[2] <= 0xa9))
               ? 0
               : length;
}

void output_safe(const char *text, size_t length, char *ret_text, size_t room)
{
    size_t at = 0;
    size_t i = 0;

    QH_ASSERT(room >= SAFE_ROOM_MIN);
    while (i < length && at + SAFE_ROOM_MIN <= room) {
        size_t sequence = sequence_length((const unsigned char *)text + i, length - i);

        if (sequence > 0) {
            memcpy(ret_text + at, text + i, sequence);
            at += sequence;
            i += sequence;
        } else {
            at += (size_t)snprintf(ret_text + at, 5, "\\x%02x", (unsigned)(unsigned char)text[i]);
            i++;
        }
    }
    ret_text[at] = '\0';
    if (output_foreign.is_named_in != NULL && output_foreign.is_named_in(ret_text)) {
        output_foreign.was_named = true;
    }
}

/* The number of columns on a terminal, counted as code points. */
static size_t output_width(const char *text)
{
    size_t width = 0;

    for (; *text != '\0'; text++) {
        width += ((unsigned char)*text & 0xc0) != 0x80 ? 1 : 0;
    }
    return width;
}

const char *output_time(uint64_t unix_s, enum time_form form, char ret_text[OUTPUT_TIME_ROOM])
{
    (void)text_time(unix_s,
                    form == TIME_DAY      ? "%Y-%m-%d"
                    : form == TIME_MINUTE ? "%Y-%m-%d %H:%M UTC"
                                          : "%Y-%m-%d %H:%M:%S",
                    ret_text, OUTPUT_TIME_ROOM);
    if (ret_text[0] == '\0') {
        (void)snprintf(ret_text, OUTPUT_TIME_ROOM, "-");
    }
    return ret_text;
}

/* Jansson leaves DEL, C1 controls and the characters that reorder text as they are. It passes
 * whole, valid sequences, and these characters have at most three bytes. */
static int write_escaped(const char *text, size_t size, void *file)
{
    const unsigned char *at = (const unsigned char *)text;
    size_t plain = 0;

    for (size_t i = 0, length; i < size; i += length) {
        length = at[i] < 0x7f ? 1 : sequence_length(at + i, size - i);
        if (length == 0) {
            unsigned code = at[i] < 0x80 ? at[i] : at[i] & (at[i] < 0xe0 ? 0x1fu : 0x0fu);

            for (length = 1; i + length < size && (at[i + length] & 0xc0) == 0x80; length++) {
                code = code << 6 | (at[i + length] & 0x3fu);
            }
            (void)fwrite(text + plain, 1, i - plain, file);
            (void)fprintf(file, "\\u%04x", code);
            plain = i + length;
        }
    }
    (void)fwrite(text + plain, 1, size - plain, file);
    return 0;
}

void output_json_part(const struct output *output, json_t *value)
{
    QH_ASSERT(value != NULL);
    (void)json_dump_callback(value, write_escaped, output->out,
                             JSON_INDENT(2) | JSON_PRESERVE_ORDER);
    json_decref(value);
}

void output_json(const struct output *output, json_t *value)
{
    if (output->amend != NULL) {
        output->amend(output->amend_data, value);
    }
    output_json_part(output, value);
    (void)fputc('\n', output->out);
}

void output_json_only(const struct output *output, json_t *value)
{
    if (output->json) {
        output_json(output, value);
    } else {
        json_decref(value);
    }
}

enum exit_status output_exit_status(enum qh_err err)
{
    switch ((int)err) {
    case QH_OK:
        return EXIT_DONE;
    case QH_ECONN:
    case QH_ETIMEOUT:
        return EXIT_UNREACHABLE;
    case QH_EPIN:
    case QH_EPINLOCKED:
    case QH_ENOPIN:
    case QH_ETICKET:
    case QH_ENOLOGIN:
        return EXIT_LOGIN;
    case QH_ENOQUORUM:
        return EXIT_NO_QUORUM;
    default:
        return EXIT_FAILED;
    }
}

const char *output_hint(enum qh_err err)
{
    switch ((int)err) {
    case QH_ECONN:
    case QH_ETIMEOUT:
        return "check that the nodes run and that their addresses are listed under endpoints: in "
               "the client's configuration\n"
               "a node also resets connections above its limits.connections";
    case QH_EUNKNOWN:
        return "check whether it happened (list or show) before trying again";
    case QH_ETLS:
        return "check ca, certificate and key of the client's configuration: they must come from "
               "this cluster, and must not have expired";
    case QH_ENOTENROLLED:
        return "an administrator makes a certificate with `quadhsm client enroll NAME --out DIR`";
    case QH_EPINLOCKED:
        return "unlock it with `quadhsm role unlock --role ROLE`: po unlocks co and cu, and the "
               "security officer unlocks po";
    case QH_ENOPIN:
        return "set its first PIN with `quadhsm role init --role ROLE`: the security officer does "
               "this for po, and po for co and cu";
    case QH_EPINRANGE:
        return "PINs have 4 to 255 bytes; the security officer's password and passphrases 8 to 255";
    case QH_ENOQUORUM:
        return "keys that need no approvals can be used meanwhile; `quadhsm cluster status` shows "
               "which nodes are missing";
    case QH_ELOCKED:
        return "type its passphrase: `quadhsm node unlock` on that node";
    case QH_EUNINITIALIZED:
        return "`quadhsm node init --cluster NAME --admin NAME` makes a new cluster, `quadhsm node "
               "join --token-file FILE` joins one";
    case QH_ELIMIT:
        return "`quadhsm cluster limits` shows the limits that can be raised";
    case QH_EBUSY:
    case QH_ECONFLICT:
        return "try again";
    case QH_ESYSTEM:
        return "if memory cannot be locked, raise the limit: `ulimit -l unlimited`";
    case QH_ETICKET:
    case QH_ENOLOGIN:
        return "run the command again and log in";
    default:
        return "";
    }
}

/* QH_ESYSTEM stands for all errors of the system that have no code of their own. Its hint about
 * locked memory is wrong if the detail names one that mlock() does not return, or a self-test. */
static const char *hint_for(enum qh_err err, const char *detail)
{
    for (int number = 1; err == QH_ESYSTEM && number <= EHWPOISON; number++) {
        if (number != EPERM && number != ENOMEM && number != EAGAIN &&
            strstr(detail, strerror(number)) != NULL) {
            return "";
        }
    }
    return error_has_reason(DETAIL_REASON_SELF_TEST_FAILED) ||
                   error_has_reason(DETAIL_REASON_QUARANTINE)
               ? ""
               : output_hint(err);
}

/* A detail from the cluster replaces the generic hint, except for errors such as failed
 * connections, where the cluster cannot know the client's situation. */
static const char *hint_beside(const struct output *output, enum qh_err err, const char *detail)
{
    if (output->local && detail[0] != '\0') {
        return "";
    }
    switch ((int)err) {
    case QH_ECONN:
    case QH_ETIMEOUT:
    case QH_EUNKNOWN:
    case QH_ETLS:
    case QH_ENOTENROLLED:
    case QH_ENOQUORUM:
    case QH_ESYSTEM:
        return hint_for(err, detail);
    default:
        return detail[0] == '\0' ? output_hint(err) : "";
    }
}

void output_error_json(const struct output *output, json_t *error)
{
    const struct output to_stderr = {.out = output->err};

    output_json(&to_stderr, json_pack("{s:o}", "error", error));
}

static void fail_json(const struct output *output, enum qh_err err, const char *what,
                      const char *detail, int status)
{
    const char *reason = detail_reason_name(error_reason_for((int)err));

    if (output->fault != NULL) {
        *output->fault = (struct output_fault){
            .err = err, .needs_upgrade = error_has_reason(DETAIL_REASON_UPGRADE_NEEDED)};
        (void)text_append(output->fault->what, sizeof output->fault->what, "%s", what);
        (void)text_append(output->fault->detail, sizeof output->fault->detail, "%s",
                          detail[0] != '\0' ? detail : hint_for(err, detail));
        return;
    }

    output_error_json(output,
                      json_pack("{s:s, s:s, s:s, s:s, s:s, s:i, s:s*}", "code", err_name(err),
                                "what", what, "message", err_message(err), "detail", detail, "hint",
                                hint_for(err, detail), "exit_status", status, "reason",
                                reason[0] != '\0' ? reason : NULL));
}

void output_detail(const struct output *output, const char *text)
{
    while (*text != '\0') {
        size_t length = strcspn(text, "\n");
        char line[TEXT_ROOM];

        output_safe(text, length, line, sizeof(line));
        (void)fprintf(output->err, "  %s\n", line);
        text += length + (text[length] == '\n' ? 1 : 0);
    }
}

/* Make @text safe, as one line. */
static void join_lines(const char *text, char *ret_text, size_t room)
{
    size_t at = 0;

    ret_text[0] = '\0';
    while (*text != '\0' && at + strlen("; ") + SAFE_ROOM_MIN <= room) {
        size_t length = strcspn(text, "\n");

        if (at > 0) {
            at += (size_t)snprintf(ret_text + at, room - at, "; ");
        }
        output_safe(text, length, ret_text + at, room - at);
        at += strlen(ret_text + at);
        text += length + (text[length] == '\n');
    }
}

/* Return what has happened, if @detail does not begin with it. Otherwise return NULL. */
static const char *headline(const struct output *output, enum qh_err err, const char *detail)
{
    bool has_none = detail[0] == '\0' || detail[0] == '\n';

    if ((err == QH_ECONN || err == QH_ETIMEOUT) && !output->local) {
        return err == QH_ECONN ? "no node can be reached" : "no node has answered in time";
    }
    if (err == QH_ELIMIT && has_none) {
        return "the node refuses it for a limit, and is too old to say which";
    }
    return has_none || explain_code_suffices(err) ? err_message(err) : NULL;
}

static void fail_text(const struct output *output, enum qh_err err, const char *what,
                      const char *detail)
{
    const char *first = headline(output, err, detail);
    const char *rest = detail;
    char line[2 * TEXT_ROOM];

    if (first == NULL) {
        size_t length = strcspn(detail, "\n");

        output_safe(detail, length, line, sizeof(line));
        first = line;
        rest += length;
    }
    (void)fprintf(output->err, "quadhsm: %s: %s\n", what, first);
    output_detail(output, rest + (rest[0] == '\n' ? 1 : 0));
    output_detail(output, hint_beside(output, err, detail));
}

/* The code that has met a limit in this process may have passed on only the code, or EFBIG. */
static const char *detail_of(enum qh_err err, const char *given)
{
    const char *limit = err == QH_ELIMIT ? explain_take_limit() : NULL;

    given = given != NULL ? given : "";
    return limit != NULL && (given[0] == '\0' || strcmp(given, strerror(EFBIG)) == 0) ? limit
                                                                                      : given;
}

int output_fail(const struct output *output, enum qh_err err, const char *detail,
                const char *format, ...)
{
    int status = (int)output_exit_status(err);
    char what[TEXT_ROOM];
    char safe[TEXT_ROOM];

    TEXT_FORMAT(what, sizeof(what), format);
    output_safe(what, strlen(what), safe, sizeof(safe));
    detail = detail_of(err, detail);
    if (output->json) {
        char safe_detail[4 * TEXT_ROOM];

        join_lines(detail, safe_detail, sizeof(safe_detail));
        fail_json(output, err, safe, safe_detail, status);
    } else {
        fail_text(output, err, safe, detail);
    }
    return status;
}

int output_misuse(const struct output *output, const char *format, ...)
{
    char what[TEXT_ROOM];
    char safe[TEXT_ROOM];

    TEXT_FORMAT(what, sizeof(what), format);
    output_safe(what, strlen(what), safe, sizeof(safe));
    if (output->json) {
        fail_json(output, QH_EINVAL, safe, "", EXIT_USAGE);
    } else {
        (void)fprintf(output->err, "quadhsm: %s\n", safe);
    }
    return EXIT_USAGE;
}

static void print_line(const struct output *output, FILE *file, const char *prefix,
                       const char *text)
{
    char safe[LINE_ROOM];

    if (!output->json) {
        output_safe(text, strlen(text), safe, sizeof(safe));
        (void)fprintf(file, "%s%s\n", prefix, safe);
    }
}

void output_say(const struct output *output, const char *format, ...)
{
    char text[LINE_ROOM];

    TEXT_FORMAT(text, sizeof(text), format);
    print_line(output, output->out, "", text);
}

void output_aside(const struct output *output, const char *prefix, const char *format, ...)
{
    char text[LINE_ROOM];

    TEXT_FORMAT(text, sizeof(text), format);
    print_line(output, output->err, prefix, text);
}

int output_result(const struct output *output, json_t *value, const char *format, ...)
{
    char text[LINE_ROOM];

    output_json_only(output, value);
    TEXT_FORMAT(text, sizeof(text), format);
    print_line(output, output->out, "", text);
    return EXIT_DONE;
}

/* ---- tables ---- */

struct table_cell {
    enum output_style style;
    bool line; /* added by table_line(); the rest of its row is unused */
    char text[TABLE_CELL_ROOM];
};

void table_init(struct table *table, const char *const *heads)
{
    *table = (struct table){0};
    for (; heads[table->columns] != NULL; table->columns++) {
        QH_ASSERT(table->columns < TABLE_COLUMNS_MAX);
        table->heads[table->columns] = heads[table->columns];
    }
}

static void append_cell(struct table *table, enum output_style style, bool line, const char *text)
{
    bool grown = ARRAY_GROW(table->cells, table->count);
    char whole[TEXT_ROOM], *cell;

    /* Without a few kilobytes of memory, the command cannot continue anyway. */
    QH_ASSERT(grown);
    table->cells[table->count].style = style;
    table->cells[table->count].line = line;
    output_safe(text, strlen(text), whole, sizeof whole);
    cell = table->cells[table->count++].text;
    if (snprintf(cell, TABLE_CELL_ROOM, "%s", whole) >= (int)TABLE_CELL_ROOM - 1) {
        output_safe(text, strlen(text), cell, TABLE_CELL_ROOM - strlen("..."));
        (void)text_append(cell, TABLE_CELL_ROOM, "...");
    }
}

void table_cell(struct table *table, enum output_style style, const char *format, ...)
{
    char text[TEXT_ROOM];

    TEXT_FORMAT(text, sizeof(text), format);
    append_cell(table, style, false, text);
}

void table_day(struct table *table, uint64_t unix_s)
{
    char day[OUTPUT_TIME_ROOM];

    append_cell(table, unix_s > 0 ? STYLE_PLAIN : STYLE_DIM, false,
                unix_s > 0 ? output_time(unix_s, TIME_DAY, day) : "-");
}

void table_pair(struct table *table, const char *name, enum output_style style, const char *format,
                ...)
{
    char text[TEXT_ROOM];

    TEXT_FORMAT(text, sizeof(text), format);
    append_cell(table, STYLE_DIM, false, name);
    append_cell(table, style, false, text);
}

void table_line(struct table *table, enum output_style style, const char *text)
{
    QH_ASSERT(table->count % table->columns == 0);
    for (unsigned i = 0; i < table->columns; i++) {
        append_cell(table, style, true, i == 0 ? text : "");
    }
}

static const char *head_text(const char *head)
{
    return head[0] == '>' ? head + 1 : head;
}

static void print_cell(const struct table *table, const struct output *output, unsigned column,
                       size_t width, enum output_style style, const char *text)
{
    size_t blanks = width > output_width(text) ? width - output_width(text) : 0;
    bool right = table->heads[column][0] == '>';
    bool last = column + 1 == table->columns;

    (void)fprintf(output->out, "%*s%s%s%s", right ? (int)blanks : 0, "",
                  output_style(output, style), text,
                  style != STYLE_PLAIN ? output_plain(output) : "");
    /* Avoid trailing blanks. */
    if (!last) {
        (void)fprintf(output->out, "%*s", (right ? 0 : (int)blanks) + 2, "");
    }
}

static void print_row(const struct table *table, const struct output *output, unsigned indent,
                      const size_t *widths, const struct table_cell *cells)
{
    if (cells[0].line) {
        (void)fprintf(output->out, "%s%s%s\n", output_style(output, cells[0].style), cells[0].text,
                      output_plain(output));
        return;
    }
    (void)fprintf(output->out, "%*s", (int)indent, "");
    for (unsigned i = 0; i < table->columns; i++) {
        print_cell(table, output, i, widths[i], cells[i].style, cells[i].text);
    }
    (void)fputc('\n', output->out);
}

void table_print(struct table *table, const struct output *output, unsigned indent, bool heads)
{
    size_t *widths = table->widths;

    QH_ASSERT(table->count % table->columns == 0);
    for (unsigned i = 0; heads && i < table->columns; i++) {
        widths[i] = output_width(head_text(table->heads[i]));
    }
    for (size_t i = 0; i < table->count; i++) {
        size_t width = table->cells[i].line ? 0 : output_width(table->cells[i].text);
        size_t *widest = &widths[i % table->columns];

        *widest = width > *widest ? width : *widest;
    }
    for (unsigned i = 0; heads && i < table->columns; i++) {
        (void)fprintf(output->out, "%*s", i == 0 ? (int)indent : 0, "");
        print_cell(table, output, i, widths[i], STYLE_DIM, head_text(table->heads[i]));
    }
    (void)fputs(heads ? "\n" : "", output->out);
    for (size_t i = 0; i < table->count; i += table->columns) {
        print_row(table, output, indent, widths, &table->cells[i]);
    }
    table_close(table);
}

void table_close(struct table *table)
{
    free(table->cells);
    table->cells = NULL;
    table->count = 0;
}

/* ---- lists ---- */

static void add_column_cell(struct table *table, const struct column *column, const json_t *row)
{
    const json_t *value = column->field != NULL ? json_object_get(row, column->field) : row;

    if (column->cell != NULL) {
        column->cell(table, value);
    } else if (json_is_integer(value)) {
        table_cell(table, column->style, "%lld", (long long)json_integer_value(value));
    } else {
        table_cell(table, column->style, "%s",
                   json_is_string(value) ? json_string_value(value) : "-");
    }
}

void output_rows(const struct output *output, const struct column *columns, json_t *rows)
{
    struct table table = {0};

    if (output->json) {
        output_json(output, rows);
        return;
    }
    for (; columns[table.columns].head != NULL; table.columns++) {
        QH_ASSERT(table.columns < TABLE_COLUMNS_MAX);
        table.heads[table.columns] = columns[table.columns].head;
    }
    for (size_t i = 0; i < json_array_size(rows); i++) {
        for (const struct column *column = columns; column->head != NULL; column++) {
            add_column_cell(&table, column, json_array_get(rows, i));
        }
    }
    table_print(&table, output, 0, true);
    json_decref(rows);
}
