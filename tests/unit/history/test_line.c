/* Tests the lines of a history file. */
#include "history/line.h"

#include <stdio.h>
#include <string.h>

#include "client/quadhsm.h"
#include "tests/lib/test.h"

#define CLIENT "\"client\":\"00000000000000aa-1\",\"call\":7"
#define KEY "\"key\":\"00000000000000aa-2\""

static void write_and_read(const struct line *line, struct line *ret_line)
{
    char text[LINE_SIZE_MAX];
    const char *why = "";
    size_t size;

    ck_assert_int_eq(line_write(line, text, &size), QH_OK);
    ck_assert_int_eq(text[size - 1], '\n');
    ck_assert_msg(line_read(text, size - 1, ret_line, &why) == QH_OK, "%s", why);
}

START_TEST(a_call_is_read_as_it_was_written)
{
    struct line line = {.call = {.operation = LINE_READ,
                                 .outcome = LINE_OK,
                                 .linearizable = true,
                                 .client = {5, 6},
                                 .number = 7,
                                 .key = {8, 9},
                                 .value = {10, 11},
                                 .start_us = 1797795506024903,
                                 .end_us = 1797795506024904,
                                 .node = "alpha",
                                 .count = 1,
                                 .has_signature = true,
                                 .public_size = 3}};
    struct line read;

    memset(line.call.signature, 0xa5, sizeof line.call.signature);
    memcpy(line.call.public_key, "\x01\x7f\xff", 3);
    write_and_read(&line, &read);
    ck_assert(memcmp(&line.call, &read.call, sizeof line.call) == 0);
}
END_TEST

START_TEST(a_list_keeps_as_many_keys_as_a_line_has_room_for)
{
    struct line line = {.call = {.operation = LINE_LIST,
                                 .outcome = LINE_OK,
                                 .client = {5, 6},
                                 .start_us = 1,
                                 .end_us = 1,
                                 .found_count = LINE_FOUND_MAX}};
    struct line read;

    for (unsigned i = 0; i < LINE_FOUND_MAX; i++) {
        line.call.found[i] =
            (struct line_pair){{UINT64_MAX, UINT64_MAX - i}, {UINT64_MAX, UINT64_MAX - i}};
    }
    write_and_read(&line, &read);
    ck_assert_uint_eq(read.call.found_count, LINE_FOUND_MAX);
    ck_assert(memcmp(line.call.found, read.call.found, sizeof line.call.found) == 0);
}
END_TEST

START_TEST(a_run_is_read_as_it_was_written)
{
    struct line line = {.is_run = true,
                        .run = {.run = 5,
                                .host = "www\"1\"",
                                .boot = "b",
                                .through = LINE_TRANSIT,
                                .clock_offset_us = -3,
                                .clock_error_us = 4}};
    struct line read;

    memset(line.run.partition, 0xfe, sizeof line.run.partition);
    write_and_read(&line, &read);
    ck_assert(read.is_run);
    ck_assert(memcmp(&line.run, &read.run, sizeof line.run) == 0);
}
END_TEST

START_TEST(a_change_without_an_end_was_only_begun)
{
    static const char text[] = "{" CLIENT ",\"op\":\"destroy\"," KEY ",\"start\":5,\"later\":[1]}";
    const char *why = "";
    struct line line;

    ck_assert_msg(line_read(text, strlen(text), &line, &why) == QH_OK, "%s", why);
    ck_assert_int_eq(line.call.outcome, LINE_BEGUN);
    ck_assert_uint_eq(line.call.number, 7);
}
END_TEST

START_TEST(each_wrong_field_is_named)
{
    static const struct {
        const char *text, *why;
    } lines[] = {
        {"", "it is no JSON"},
        {"{" CLIENT ",\"op\":\"destr", "it is no JSON"},
        {"[]", "it is no JSON object"},
        {"{}", "\"call\" is no number"},
        {"{\"call\":1,\"op\":\"list\",\"start\":1}", "the call has no \"client\""},
        {"{" CLIENT ",\"op\":\"fly\",\"start\":1}", "\"op\" is not known"},
        {"{" CLIENT ",\"op\":\"read\",\"start\":1}", "the call needs a \"key\""},
        {"{" CLIENT ",\"op\":\"change\"," KEY ",\"start\":1}", "the change needs a \"value\""},
        {"{" CLIENT ",\"op\":\"login\",\"start\":1}", "the call needs a \"role\""},
        {"{" CLIENT ",\"op\":\"login\",\"role\":\"so\",\"start\":1}", "\"role\" is not known"},
        {"{" CLIENT ",\"op\":\"list\",\"start\":-1}", "\"start\" is no time"},
        {"{" CLIENT ",\"op\":\"list\",\"start\":2,\"end\":1,\"result\":\"ok\"}",
         "the call ends before it starts"},
        {"{" CLIENT ",\"op\":\"list\",\"start\":1,\"end\":2}", "\"result\" is not known"},
        {"{" CLIENT ",\"op\":\"list\",\"start\":1,\"found\":{\"a\":\"b\"}}",
         "\"found\" has a key or value that is no name"},
        {"{" CLIENT ",\"op\":\"sign\"," KEY ",\"start\":1,\"signature\":\"0g\"}",
         "\"signature\" is not 64 bytes in digits"},
        {"{\"run\":\"1\"}", "\"run\" is not 16 digits"},
    };

    for (size_t i = 0; i < sizeof lines / sizeof lines[0]; i++) {
        const char *why = "nothing";
        struct line line;

        ck_assert_int_eq(line_read(lines[i].text, strlen(lines[i].text), &line, &why),
                         QH_EMALFORMED);
        ck_assert_str_eq(why, lines[i].why);
    }
}
END_TEST

START_TEST(the_signed_text_names_the_call)
{
    const struct line_call call = {.client = {0xaa, 1}, .number = 7};
    char data[LINE_DATA_ROOM];

    ck_assert_uint_eq(line_signed_data(&call, data), strlen("00000000000000aa-1/7"));
    ck_assert_str_eq(data, "00000000000000aa-1/7");
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("history_line");
    TCase *tcase = tcase_create("line");

    tcase_add_test(tcase, a_call_is_read_as_it_was_written);
    tcase_add_test(tcase, a_list_keeps_as_many_keys_as_a_line_has_room_for);
    tcase_add_test(tcase, a_run_is_read_as_it_was_written);
    tcase_add_test(tcase, a_change_without_an_end_was_only_begun);
    tcase_add_test(tcase, each_wrong_field_is_named);
    tcase_add_test(tcase, the_signed_text_names_the_call);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
