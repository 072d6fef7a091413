/* Tests how commands read the owner's secrets: whole or in shares, from files. */
#include "cli/shares/share_input.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "tests/lib/test.h"

static char dir[128], path[192], text[2048];
static char said[1024]; /* by the command, for the user */
static struct cli cli;
static struct secret *secret, *shares[3];

/* Among many random secrets, one has a check that other text passes by chance. */
static void fill_fixed(void *const base, const size_t size)
{
    static unsigned char seed[randombytes_SEEDBYTES];

    sodium_increment(seed, sizeof seed);
    randombytes_buf_deterministic(base, size, seed);
}

static void setup(void)
{
    static randombytes_implementation fixed = {.buf = fill_fixed};

    ck_assert_int_eq(randombytes_set_implementation(&fixed), 0);
    ck_assert_int_eq(secret_setup(), QH_OK);
    test_make_dir(dir, sizeof dir);
    (void)snprintf(path, sizeof path, "%s/secret", dir);
    ck_assert_int_eq(recovery_new(&secret), QH_OK);
    ck_assert_int_eq(shamir_make(SHAMIR_RECOVERY, secret, 2, 3, shares), QH_OK);
    memset(said, 0, sizeof said);
    output_init(&cli.output, false);
    cli.output.err = fmemopen(said, sizeof said - 1, "w");
    ck_assert_ptr_nonnull(cli.output.err);
    (void)setvbuf(cli.output.err, NULL, _IONBF, 0);
    text[0] = '\0';
}

static void teardown(void)
{
    (void)fclose(cli.output.err);
    secret_free(secret);
    for (unsigned i = 0; i < 3; i++) {
        secret_free(shares[i]);
    }
    test_remove_dir(dir);
}

/* Append the lines of @share, or of the whole secret. */
static void append(const struct secret *share)
{
    size_t length = strlen(text);
    struct secret *lines;

    ck_assert_int_eq(share != NULL ? shamir_write(share, &lines) : recovery_write(secret, &lines),
                     QH_OK);
    ck_assert_uint_lt(length + secret_size(lines), sizeof text);
    memcpy(text + length, secret_view(lines), secret_size(lines));
    text[length + secret_size(lines)] = '\0';
    secret_free(lines);
}

static void write_file(void)
{
    FILE *file = fopen(path, "w");

    ck_assert_ptr_nonnull(file);
    ck_assert_uint_eq(fwrite(text, 1, strlen(text), file), strlen(text));
    ck_assert_int_eq(fclose(file), 0);
}

static void open_file(struct share_input *ret_input)
{
    write_file();
    ck_assert_int_eq(share_input_open(&cli, path, ret_input), EXIT_DONE);
}

/* Checks that the next input is the share @expected, or the whole secret if @expected is NULL. */
static void next_is(struct share_input *input, const struct secret *expected)
{
    struct secret *share = NULL, *whole = NULL;

    ck_assert_int_eq(share_input_next(&cli, input, &share, &whole), EXIT_DONE);
    ck_assert(expected != NULL ? secret_equal(share, expected) : secret_equal(whole, secret));
    secret_free(share);
    secret_free(whole);
}

static void is_at_end(struct share_input *input)
{
    struct secret *share = NULL, *whole = NULL;

    ck_assert_int_eq(share_input_next(&cli, input, &share, &whole), EXIT_DONE);
    ck_assert_ptr_null(share);
    ck_assert_ptr_null(whole);
}

START_TEST(a_file_has_any_number_of_secrets)
{
    struct share_input input;

    (void)snprintf(text, sizeof text, "# a comment\n\n");
    append(shares[0]);
    append(NULL);
    append(shares[2]);
    open_file(&input);
    next_is(&input, shares[0]);
    next_is(&input, NULL);
    next_is(&input, shares[2]);
    is_at_end(&input);
    share_input_close(&input);
}
END_TEST

START_TEST(an_error_in_a_file_is_named_by_its_line)
{
    struct secret *share = NULL, *whole = NULL;
    struct share_input input;

    append(shares[0]);
    text[3 * 23 + 4] = '!';
    open_file(&input);
    ck_assert_int_eq(share_input_next(&cli, &input, &share, &whole), EXIT_FAILED);
    ck_assert_ptr_null(share);
    ck_assert_ptr_nonnull(strstr(said, "line 4"));
    share_input_close(&input);
}
END_TEST

START_TEST(a_share_that_was_cut_is_refused)
{
    struct secret *share = NULL, *whole = NULL;
    struct share_input input;

    append(shares[0]);
    text[4 * 23] = '\0';
    open_file(&input);
    ck_assert_int_eq(share_input_next(&cli, &input, &share, &whole), EXIT_FAILED);
    ck_assert_ptr_nonnull(strstr(said, "5 lines"));
    share_input_close(&input);
}
END_TEST

/* ---- text that went through other programs ---- */

static void replace(const char *old, const char *new)
{
    char result[sizeof text] = "";
    size_t length = 0;

    for (const char *at = text; *at != '\0';) {
        bool found = strncmp(at, old, strlen(old)) == 0;

        length += (size_t)snprintf(result + length, sizeof result - length, "%.*s",
                                   found ? (int)strlen(new) : 1, found ? new : at);
        ck_assert_uint_lt(length, sizeof result);
        at += found ? strlen(old) : 1;
    }
    memcpy(text, result, sizeof text);
}

static void append_text(const char *more)
{
    (void)strncat(text, more, sizeof text - strlen(text) - 1);
}

static void append_sheet(const struct secret *share)
{
    append_text("# Share 1 of 3 of the recovery secret Q8VC-PQ39 of the cluster test\n"
                "# Any 2 of these open backups: --recovery FILE\n");
    append(share);
}

/* Each form is one or two replacements. */
static const char *const forms[][4] = {
    {"# Share", "\xef\xbb\xbf# Share"},
    {"\n", "\r\n"},
    {"\n", "\r"},
    {"\n", " "},
    {"\n", ""},
    {"\n", "\n\n    "},
    {"\n", "\n> > "},
    {"\n", "</div><div>"},
    {"\n", "\\n"},
    {"\n", "\",\""},
    {" of the ", " of\nthe "},
    {"-", "-\n"},
    {"-", "\xe2\x80\x93"},
    {"-", "\x96"},
    {"-", "", "\n", " "},
    {": ", ":\xc2\xa0"},
    {": ", ". "},
    {": ", ")\t", "# ", ""},
    {"\n", "\nLine ", ": ", " = "},
    {"# Share", "From: Anna\nSubject: 1: keep this\n\nHello,\n# Share"},
};

START_TEST(a_secret_is_read_in_each_form)
{
    struct share_input input;

    append_sheet(shares[0]);
    append_sheet(NULL);
    append_sheet(shares[2]);
    append_text("\nBest wishes\nAnna");
    for (unsigned i = 0; i < 4 && forms[_i][i] != NULL; i += 2) {
        replace(forms[_i][i], forms[_i][i + 1]);
    }
    open_file(&input);
    next_is(&input, shares[0]);
    next_is(&input, NULL);
    next_is(&input, shares[2]);
    is_at_end(&input);
    share_input_close(&input);
}
END_TEST

START_TEST(a_typing_error_is_named_in_each_form)
{
    struct secret *share = NULL, *whole = NULL;
    struct share_input input;
    char *wrong;

    append_sheet(NULL);
    wrong = strstr(text, "\n3: ") + 5;
    *wrong = *wrong == '7' ? 'U' : '?';
    for (unsigned i = 0; i < 4 && forms[_i][i] != NULL; i += 2) {
        replace(forms[_i][i], forms[_i][i + 1]);
    }
    open_file(&input);
    ck_assert_int_eq(share_input_next(&cli, &input, &share, &whole), EXIT_FAILED);
    ck_assert_ptr_nonnull(strstr(said, "line 3"));
    share_input_close(&input);
}
END_TEST

START_TEST(utf16_is_read_in_both_byte_orders)
{
    struct share_input input;
    FILE *file = fopen(path, "w");

    append_sheet(shares[1]);
    ck_assert_ptr_nonnull(file);
    (void)fputs(_i == 0 ? "\xff\xfe" : "\xfe\xff", file);
    for (const char *at = text; *at != '\0'; at++) {
        (void)fputc(_i == 0 ? *at : 0, file);
        (void)fputc(_i == 0 ? 0 : *at, file);
    }
    ck_assert_int_eq(fclose(file), 0);
    ck_assert_int_eq(share_input_open(&cli, path, &input), EXIT_DONE);
    next_is(&input, shares[1]);
    is_at_end(&input);
    share_input_close(&input);
}
END_TEST

START_TEST(a_secret_must_end_within_the_limit)
{
    struct secret *share = NULL, *whole = NULL;
    struct share_input input;
    FILE *file = fopen(path, "w");

    append(NULL);
    text[strlen(text) - 1] = '\0';
    ck_assert_ptr_nonnull(file);
    (void)fprintf(file, "%*s", (int)SHARE_INPUT_SIZE_MAX + _i, text);
    ck_assert_int_eq(fclose(file), 0);
    ck_assert_int_eq(share_input_open(&cli, path, &input), EXIT_DONE);
    ck_assert_int_eq(share_input_next(&cli, &input, &share, &whole),
                     _i == 0 ? EXIT_DONE : EXIT_FAILED);
    ck_assert(_i == 0 ? secret_equal(whole, secret) : strstr(said, "32 KiB") != NULL);
    secret_free(whole);
    share_input_close(&input);
}
END_TEST

START_TEST(other_text_is_not_called_mistyped)
{
    struct secret *share = NULL, *whole = NULL;
    struct share_input input;
    FILE *file = fopen(path, "w");

    ck_assert_ptr_nonnull(file);
    for (unsigned i = 0; i < (_i == 0 ? 1 : SHARE_INPUT_SIZE_MAX); i++) {
        (void)fputs(_i == 0 ? "a password\n" : "y\n", file);
    }
    ck_assert_int_eq(fclose(file), 0);
    ck_assert_int_eq(share_input_open(&cli, path, &input), EXIT_DONE);
    ck_assert_int_eq(share_input_next(&cli, &input, &share, &whole), EXIT_FAILED);
    ck_assert_ptr_nonnull(strstr(said, "no secret was found"));
    share_input_close(&input);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("share_input");
    TCase *tcase = tcase_create("share_input");

    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, a_file_has_any_number_of_secrets);
    tcase_add_test(tcase, an_error_in_a_file_is_named_by_its_line);
    tcase_add_test(tcase, a_share_that_was_cut_is_refused);
    tcase_add_loop_test(tcase, a_secret_is_read_in_each_form, 0, sizeof forms / sizeof forms[0]);
    tcase_add_loop_test(tcase, a_typing_error_is_named_in_each_form, 0,
                        sizeof forms / sizeof forms[0]);
    tcase_add_loop_test(tcase, utf16_is_read_in_both_byte_orders, 0, 2);
    tcase_add_loop_test(tcase, a_secret_must_end_within_the_limit, 0, 2);
    tcase_add_loop_test(tcase, other_text_is_not_called_mistyped, 0, 2);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
