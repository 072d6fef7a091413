/* Tests the filters that keep secrets out of a support bundle, and taking the tail of a log. */
#include "cli/support/bundle.h"

#include <stdlib.h>
#include <string.h>

#include "tests/lib/test.h"

static struct support_bundle bundle;

static void add(const char *text)
{
    char *copy = strdup(text);

    ck_assert_ptr_nonnull(copy);
    (void)support_add(&bundle, "log.txt", "the log", copy, strlen(copy));
}

START_TEST(text_with_a_private_key_is_left_out)
{
    add("a line\n-----BEGIN PUBLIC KEY-----\n");
    add("a line\n-----BEGIN EC PRIVATE KEY-----\nMHcC\n");
    add("-----BEGIN ENCRYPTED PRIVATE KEY-----");
    add("");
    support_add_missing(&bundle, "node.json", "the state", "no answer: %d", 5);
    ck_assert_uint_eq(bundle.count, 5);
    ck_assert_ptr_nonnull(bundle.parts[0].text);
    ck_assert_str_eq(bundle.parts[0].why, "");
    ck_assert_ptr_null(bundle.parts[1].text);
    ck_assert_ptr_nonnull(strstr(bundle.parts[1].why, "private key"));
    ck_assert_ptr_null(bundle.parts[2].text);
    ck_assert_uint_eq(bundle.parts[3].size, 0);
    ck_assert_str_eq(bundle.parts[4].why, "no answer: 5");
    support_bundle_close(&bundle);
    ck_assert_uint_eq(bundle.count, 0);
}
END_TEST

static void expect_stripped(const char *text, const char *wanted)
{
    char copy[200];

    (void)snprintf(copy, sizeof copy, "%s", text);
    support_strip_comments(copy);
    ck_assert_str_eq(copy, wanted);
}

START_TEST(comments_of_a_configuration_are_left_out)
{
    expect_stripped("# PIN 1234\nnode: a # PIN\n", "\nnode: a \n");
    expect_stripped("file: /a#b\n", "file: /a#b\n");
    expect_stripped("file: \"/a #b\" # PIN\n", "file: \"/a #b\" \n");
    expect_stripped("file: '/a #b'\t#PIN", "file: '/a #b'\t");
    expect_stripped("name: it's # PIN '\n", "name: it's \n");
    expect_stripped("name: 'open\n# PIN\n", "name: 'open\n\n");
    expect_stripped("", "");
}
END_TEST

static void expect_lines(const char *text, unsigned count, const char *wanted)
{
    char copy[200];

    (void)snprintf(copy, sizeof copy, "%s", text);
    ck_assert_uint_eq(support_keep_lines(copy, strlen(copy), count), strlen(wanted));
    ck_assert_str_eq(copy, wanted);
}

START_TEST(the_last_lines_are_kept)
{
    expect_lines("a\nb\nc\n", 1, "c\n");
    expect_lines("a\nb\nc\n", 2, "b\nc\n");
    expect_lines("a\nb\nc\n", 3, "a\nb\nc\n");
    expect_lines("a\nb\nc\n", 4, "a\nb\nc\n");
    expect_lines("a\nb\nc", 1, "c");
    expect_lines("\n\n", 1, "\n");
    expect_lines("", 1, "");
}
END_TEST

START_TEST(the_machine_is_described_without_a_node)
{
    char *text;
    size_t size;

    ck_assert_int_eq(support_system("/nonexistent", "/nonexistent/control", &text, &size), QH_OK);
    ck_assert_uint_eq(size, strlen(text));
    ck_assert_ptr_nonnull(strstr(text, "MemTotal"));
    ck_assert_ptr_nonnull(strstr(text, "== clock"));
    ck_assert_ptr_nonnull(strstr(text, "/nonexistent: No such file or directory"));
    ck_assert_ptr_nonnull(strstr(text, "no process answers at its control socket"));
    free(text);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("support_bundle");
    TCase *tcase = tcase_create("support_bundle");

    tcase_add_test(tcase, text_with_a_private_key_is_left_out);
    tcase_add_test(tcase, comments_of_a_configuration_are_left_out);
    tcase_add_test(tcase, the_last_lines_are_kept);
    tcase_add_test(tcase, the_machine_is_described_without_a_node);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
