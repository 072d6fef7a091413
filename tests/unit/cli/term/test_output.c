/* Tests the command's output: tables, safe text, errors and exit status. */
#include <errno.h>
#include <pty.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/explain.h"
#include "cli/term/output.h"
#include "cli/term/progress.h"
#include "tests/lib/test.h"

static char *out_text, *err_text;
static size_t out_size, err_size;
static struct output output;

static void open_output(void)
{
    output = (struct output){0};
    output.out = open_memstream(&out_text, &out_size);
    output.err = open_memstream(&err_text, &err_size);
    ck_assert_ptr_nonnull(output.out);
    ck_assert_ptr_nonnull(output.err);
}

static void close_output(void)
{
    (void)fclose(output.out);
    (void)fclose(output.err);
    free(out_text);
    free(err_text);
}

static void printed(const char *wanted)
{
    (void)fflush(output.out);
    ck_assert_str_eq(out_text, wanted);
}

static void safe_is(const char *text, size_t length, const char *wanted)
{
    char safe[64];

    output_safe(text, length, safe, sizeof(safe));
    ck_assert_str_eq(safe, wanted);
}

#define SAFE_IS(text, wanted) safe_is(text, sizeof(text) - 1, wanted)

START_TEST(json_escapes_what_could_move_the_cursor)
{
    output_json(&output, json_pack("[s]", "\xc3\xa4\x7f-\xc2\x9b-\xe2\x80\xae\xe2\x82\xac"));
    printed("[\n  \"\xc3\xa4\\u007f-\\u009b-\\u202e\xe2\x82\xac\"\n]\n");
}
END_TEST

START_TEST(dumb_terminal_gets_progress_as_plain_lines)
{
    struct output dumb = {.out = output.out};
    char seen[64] = "";
    int master, slave;

    ck_assert_int_eq(openpty(&master, &slave, NULL, NULL, NULL), 0);
    dumb.err = fdopen(slave, "w");
    ck_assert_ptr_nonnull(dumb.err);
    ck_assert_int_eq(setenv("TERM", "dumb", 1), 0);
    progress_end(progress_begin(&dumb, false, "working"));
    (void)fputs("done\n", dumb.err);
    (void)fflush(dumb.err);
    while (strstr(seen, "done\r\n") == NULL) {
        ck_assert_int_gt(read(master, seen + strlen(seen), sizeof seen - 1 - strlen(seen)), 0);
    }
    ck_assert_str_eq(seen, "working\r\ndone\r\n");
    (void)fclose(dumb.err);
    (void)close(master);
}
END_TEST

START_TEST(text_from_outside_cannot_move_the_cursor)
{
    SAFE_IS("plain text", "plain text");
    SAFE_IS("a\033[2Jb", "a\\x1b[2Jb");
    SAFE_IS("a\nb\rc\td\x7f", "a\\x0ab\\x0dc\\x09d\\x7f");
    SAFE_IS("a\0b", "a\\x00b");
    SAFE_IS("caf\xc3\xa9 \xe2\x82\xac \xf0\x9f\x94\x91",
            "caf\xc3\xa9 \xe2\x82\xac \xf0\x9f\x94\x91");
    SAFE_IS("\xff\xc3", "\\xff\\xc3");
    SAFE_IS("\xc2\x9b"
            "31m",
            "\\xc2\\x9b31m");
    SAFE_IS("\xc0\xaf", "\\xc0\\xaf");
    SAFE_IS("\xe0\x80\xaf", "\\xe0\\x80\\xaf");
    SAFE_IS("\xed\xa0\x80", "\\xed\\xa0\\x80");
    SAFE_IS("\xf4\x90\x80\x80", "\\xf4\\x90\\x80\\x80");
    SAFE_IS("a\xe2\x80\xae"
            "b",
            "a\\xe2\\x80\\xaeb");
}
END_TEST

START_TEST(safe_text_is_cut_between_characters)
{
    char safe[8];

    output_safe("abcdefghij", 10, safe, sizeof(safe));
    ck_assert_str_eq(safe, "abcd");
    output_safe("ab\xe2\x82\xac\xe2\x82\xac", 8, safe, sizeof(safe));
    ck_assert_str_eq(safe, "ab\xe2\x82\xac");
}
END_TEST

START_TEST(table_aligns_its_columns)
{
    static const char *const heads[] = {"name", ">keys", "state", NULL};
    struct table table;

    table_init(&table, heads);
    table_cell(&table, STYLE_PLAIN, "a");
    table_cell(&table, STYLE_GOOD, "7");
    table_cell(&table, STYLE_BAD, "ready");
    table_cell(&table, STYLE_PLAIN, "caf\xc3\xa9s");
    table_cell(&table, STYLE_PLAIN, "12345");
    table_cell(&table, STYLE_PLAIN, "%s", "");
    table_print(&table, &output, 0, true);
    printed("name    keys  state\n"
            "a          7  ready\n"
            "caf\xc3\xa9s  12345  \n");
}
END_TEST

START_TEST(table_marks_a_cell_that_it_cuts)
{
    static const char *const heads[] = {"", NULL};
    char wanted[TABLE_CELL_ROOM];
    struct table table;

    table_init(&table, heads);
    table_cell(&table, STYLE_PLAIN, "%0200d", 0);
    table_print(&table, &output, 0, false);
    (void)snprintf(wanted, sizeof wanted, "%0153d...\n", 0);
    printed(wanted);
}
END_TEST

START_TEST(table_has_lines_between_its_rows)
{
    static const char *const heads[] = {"", "", NULL};
    struct table table;

    table_init(&table, heads);
    table_line(&table, STYLE_BOLD, "a long line");
    table_cell(&table, STYLE_PLAIN, "x");
    table_cell(&table, STYLE_PLAIN, "y");
    table_print(&table, &output, 2, false);
    printed("a long line\n  x  y\n");
}
END_TEST

START_TEST(colour_is_printed_on_a_terminal_alone)
{
    static const char *const heads[] = {"", NULL};
    struct table table;

    output.colour = true;
    table_init(&table, heads);
    table_cell(&table, STYLE_GOOD, "ready");
    table_print(&table, &output, 0, false);
    printed("\033[32mready\033[0m\n");
}
END_TEST

START_TEST(time_is_written_in_utc)
{
    char text[OUTPUT_TIME_ROOM];

    ck_assert_str_eq(output_time(1798761599, TIME_DAY, text), "2026-12-31");
    ck_assert_str_eq(output_time(1798761599, TIME_MINUTE, text), "2026-12-31 23:59 UTC");
    ck_assert_str_eq(output_time(1798761599, TIME_SECOND, text), "2026-12-31 23:59:59");
    ck_assert_str_eq(output_time(INT64_MAX, TIME_DAY, text), "-");
}
END_TEST

START_TEST(empty_table_prints_its_heads)
{
    static const char *const heads[] = {"name", ">keys", NULL};
    struct table table;

    table_init(&table, heads);
    table_print(&table, &output, 0, true);
    printed("name  keys\n");
}
END_TEST

static void said(const char *wanted)
{
    (void)fflush(output.err);
    ck_assert_str_eq(err_text, wanted);
}

START_TEST(error_says_what_happened_and_what_to_do)
{
    ck_assert_int_eq(output_fail(&output, QH_EPINLOCKED, "", "logging in as %s", "co"), EXIT_LOGIN);
    said("quadhsm: logging in as co: the role is locked after too many wrong PINs\n"
         "  unlock it with `quadhsm role unlock --role ROLE`: po unlocks co and cu, and the "
         "security officer unlocks po\n");
    printed("");
}
END_TEST

START_TEST(advice_from_the_cluster_stands_alone)
{
    (void)output_fail(&output, QH_EPINLOCKED, "wait a minute", "logging in");
    said("quadhsm: logging in: the role is locked after too many wrong PINs\n  wait a minute\n");
}
END_TEST

START_TEST(nodes_that_were_tried_stand_beside_what_to_do)
{
    (void)output_fail(&output, QH_ECONN, "a:1: refused", "asking");
    said("quadhsm: asking: no node can be reached\n"
         "  a:1: refused\n"
         "  check that the nodes run and that their addresses are listed under endpoints: in the "
         "client's configuration\n"
         "  a node also resets connections above its limits.connections\n");
}
END_TEST

START_TEST(an_error_of_a_file_is_not_blamed_on_locked_memory)
{
    (void)output_fail(&output, QH_ESYSTEM, "Not a directory", "writing a/b");
    (void)output_fail(&output, QH_ESYSTEM, "Cannot allocate memory", "locking");
    said("quadhsm: writing a/b: Not a directory\n"
         "quadhsm: locking: Cannot allocate memory\n"
         "  if memory cannot be locked, raise the limit: `ulimit -l unlimited`\n");
}
END_TEST

START_TEST(error_begins_with_what_happened)
{
    (void)output_fail(&output, QH_EPERM, "only co may do this\nlog in as co", "signing");
    (void)output_fail(&output, QH_ENOTFOUND, "\nsee the list", "key a");
    said("quadhsm: signing: only co may do this\n  log in as co\n"
         "quadhsm: key a: not found\n  see the list\n");
}
END_TEST

START_TEST(limit_is_named_although_only_its_code_was_passed_on)
{
    (void)output_fail(&output, explain_limit(NULL, "at most %u", 3u), strerror(EFBIG), "reading");
    (void)output_fail(&output, QH_ELIMIT, NULL, "asking");
    said("quadhsm: reading: at most 3\n"
         "quadhsm: asking: the node refuses it for a limit, and is too old to say which\n"
         "  `quadhsm cluster limits` shows the limits that can be raised\n");
}
END_TEST

START_TEST(error_cannot_be_forged_by_its_parts)
{
    (void)output_fail(&output, QH_EREFUSED, "one\ntwo\033[H", "x\ny");
    said("quadhsm: x\\x0ay: one\n  two\\x1b[H\n");
}
END_TEST

START_TEST(error_is_an_object_with_json)
{
    json_t *object;
    json_t *error;

    output.json = true;
    ck_assert_int_eq(output_fail(&output, QH_ENOQUORUM, NULL, "making a key"), EXIT_NO_QUORUM);
    (void)fflush(output.err);
    object = json_loads(err_text, 0, NULL);
    ck_assert_ptr_nonnull(object);
    error = json_object_get(object, "error");
    ck_assert_str_eq(json_string_value(json_object_get(error, "code")), "QH_ENOQUORUM");
    ck_assert_str_eq(json_string_value(json_object_get(error, "what")), "making a key");
    ck_assert_int_eq(json_integer_value(json_object_get(error, "exit_status")), 5);
    json_decref(object);
}
END_TEST

START_TEST(exit_status_tells_the_kinds_of_failure_apart)
{
    ck_assert_int_eq(output_exit_status(QH_OK), 0);
    ck_assert_int_eq(output_exit_status(QH_EREFUSED), 1);
    ck_assert_int_eq(output_exit_status(QH_EUNKNOWN), 1);
    ck_assert_int_eq(output_exit_status(QH_ECONFIG), 1);
    ck_assert_int_eq(output_exit_status(QH_ECONN), 3);
    ck_assert_int_eq(output_exit_status(QH_ETIMEOUT), 3);
    ck_assert_int_eq(output_exit_status(QH_EPIN), 4);
    ck_assert_int_eq(output_exit_status(QH_EPINLOCKED), 4);
    ck_assert_int_eq(output_exit_status(QH_ENOPIN), 4);
    ck_assert_int_eq(output_exit_status(QH_ENOQUORUM), 5);
    ck_assert_int_eq(output_misuse(&output, "x"), 2);
}
END_TEST

START_TEST(long_detail_is_cut_in_json)
{
    char detail[4200];
    json_t *object;

    memset(detail, 'a', sizeof(detail));
    memcpy(detail + 4080 + _i, "\nb", 3);
    output.json = true;
    ck_assert_int_eq(output_fail(&output, QH_EINVAL, detail, "reading"), EXIT_FAILED);
    (void)fflush(output.err);
    object = json_loads(err_text, 0, NULL);
    ck_assert_uint_ge(
        json_string_length(json_object_get(json_object_get(object, "error"), "detail")), 4080);
    json_decref(object);
}
END_TEST

START_TEST(result_is_a_sentence_or_json)
{
    output.json = _i == 1;
    output_aside(&output, "note: ", "%s", "a\033");
    ck_assert_int_eq(output_result(&output, json_pack("{s:i}", "made", 1), "%s is made", "a\n"),
                     EXIT_DONE);
    output_json_only(&output, json_array());
    printed(output.json ? "{\n  \"made\": 1\n}\n[]\n" : "a\\x0a is made\n");
    (void)fflush(output.err);
    ck_assert_str_eq(err_text, output.json ? "" : "note: a\\x1b\n");
}
END_TEST

static void cell_size(struct table *table, const json_t *row)
{
    table_cell(table, STYLE_PLAIN, "%zu fields", json_object_size(row));
}

START_TEST(rows_are_columns_of_their_json)
{
    static const struct column columns[] = {
        {"name", "name", STYLE_BOLD, NULL},
        {">keys", "count", STYLE_PLAIN, NULL},
        {"size", NULL, STYLE_PLAIN, cell_size},
        {.head = NULL},
    };

    output_rows(&output, columns,
                json_pack("[{s:i, s:s}, {s:s}]", "count", 12, "name", "web", "name", "a\t"));
    printed("name   keys  size\n"
            "web      12  2 fields\n"
            "a\\x09     -  1 fields\n");
    rewind(output.out);
    output.json = true;
    output_rows(&output, columns, json_array());
    (void)fputc('\0', output.out);
    printed("[]\n");
}
END_TEST

START_TEST(pairs_align_their_values)
{
    struct table table;

    table_init(&table, TABLE_PAIRS);
    table_pair(&table, "node", STYLE_BOLD, "%s", "alpha");
    table_pair(&table, "version", STYLE_PLAIN, "%d", 2);
    table_print(&table, &output, 0, false);
    printed("node     alpha\nversion  2\n");
}
END_TEST

START_TEST(json_says_nothing_for_people)
{
    output.json = true;
    output_say(&output, "hello");
    printed("");
    output_json(&output, json_pack("{s:i}", "a", 1));
    printed("{\n  \"a\": 1\n}\n");
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("output");
    TCase *tcase = tcase_create("output");

    tcase_add_checked_fixture(tcase, open_output, close_output);
    tcase_add_test(tcase, json_escapes_what_could_move_the_cursor);
    tcase_add_test(tcase, dumb_terminal_gets_progress_as_plain_lines);
    tcase_add_test(tcase, text_from_outside_cannot_move_the_cursor);
    tcase_add_test(tcase, safe_text_is_cut_between_characters);
    tcase_add_test(tcase, table_aligns_its_columns);
    tcase_add_test(tcase, table_marks_a_cell_that_it_cuts);
    tcase_add_test(tcase, table_has_lines_between_its_rows);
    tcase_add_test(tcase, colour_is_printed_on_a_terminal_alone);
    tcase_add_test(tcase, time_is_written_in_utc);
    tcase_add_test(tcase, empty_table_prints_its_heads);
    tcase_add_test(tcase, error_says_what_happened_and_what_to_do);
    tcase_add_test(tcase, advice_from_the_cluster_stands_alone);
    tcase_add_test(tcase, nodes_that_were_tried_stand_beside_what_to_do);
    tcase_add_test(tcase, an_error_of_a_file_is_not_blamed_on_locked_memory);
    tcase_add_test(tcase, error_begins_with_what_happened);
    tcase_add_test(tcase, limit_is_named_although_only_its_code_was_passed_on);
    tcase_add_test(tcase, error_cannot_be_forged_by_its_parts);
    tcase_add_test(tcase, error_is_an_object_with_json);
    tcase_add_test(tcase, exit_status_tells_the_kinds_of_failure_apart);
    tcase_add_test(tcase, json_says_nothing_for_people);
    tcase_add_loop_test(tcase, long_detail_is_cut_in_json, 0, 32);
    tcase_add_loop_test(tcase, result_is_a_sentence_or_json, 0, 2);
    tcase_add_test(tcase, rows_are_columns_of_their_json);
    tcase_add_test(tcase, pairs_align_their_values);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
