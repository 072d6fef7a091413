/* Tests what is printed from the tables of commands: the roff of the man page, and the candidates
 * of a completion. tests/checks/ runs the real formatters and shells. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cli/manual/complete.h"
#include "cli/manual/manual.h"
#include "cli/partition/rules.h"
#include "cli/table/groups.h"
#include "tests/lib/test.h"

static char printed[512 * 1024];

static FILE *begin(void)
{
    FILE *file = fmemopen(printed, sizeof(printed), "w");

    ck_assert_ptr_nonnull(file);
    printed[0] = '\0';
    return file;
}

static void has(const char *text)
{
    ck_assert_msg(strstr(printed, text) != NULL, "wanted: %s\ngot: %.900s", text, printed);
}

static void lacks(const char *text)
{
    ck_assert_msg(strstr(printed, text) == NULL, "unwanted: %s\ngot: %.900s", text, printed);
}

static void print_text(const char *text)
{
    static const struct option_spec options[] = {OPT_REQUIRED("no", "No", ".so x\n      y"),
                                                 OPT_OLD("former", "no"), OPT_END};
    const struct command command = {
        "a", "Ar", "FILE .", 0, 2, "Sums up.", text, ".x 'a' \\\n  --b ~", options, NULL, NULL};
    FILE *file = begin();

    manual_print_command(&command, file);
    ck_assert_int_eq(fclose(file), 0);
}

START_TEST(text_of_a_row_never_becomes_a_request_or_an_escape)
{
    print_text(".so /etc/passwd.\n'br. \\fB \"q\" ^ \xc3\xa4 \xe2\x82\xac.\n\n``.de");
    has(".It Cm quadhsm \\&a \\&Ar Oo Ar \\&FILE \\&. Oc Fl \\-no Ar \\&No\n");
    has("\n\\%\\&.so \\%\\&/etc/passwd.\n");
    has("\n\\(aqbr.\n\\efB \\(dqq\\(dq \\(ha");
    has("\\[u00E4]");
    has("\\[u20AC].\n");
    has("\n\\%\\&.de\n");
    has("\n\\%\\&.so x y\n");
    has("\n\\&.x \\(aqa\\(aq \\e\n\\&  \\-\\-b \\(ti\n.Ed\n");
    lacks("former");
}
END_TEST

START_TEST(text_has_paragraphs_literal_lines_and_bold_words)
{
    print_text("One\nline.\nTwo (--x).\n\n\nThree:\n  a  b\n  c\nRun `x y`, `lone\n\nend");
    has("\n.Pp\nOne line.\n.Pp\nTwo \\%\\&(\\&\\fB\\-\\-x\\fP).\n.Pp\nThree:\n");
    has(".Bd -literal\n\\&  a  b\n\\&  c\n.Ed\n.Pp\nRun \\%\\&\\fBx\\fP \\%\\&\\fBy\\fP,");
    has("\\fBlone\\fP\n.Pp\nend\n");
}
END_TEST

static enum qh_err print_page(const char *template_text)
{
    char copy[128];
    FILE *file = begin(), *template;
    enum qh_err err;

    (void)snprintf(copy, sizeof(copy), "%s", template_text);
    template = fmemopen(copy, strlen(copy), "r");
    ck_assert_ptr_nonnull(template);
    err = manual_print(template, file);
    ck_assert_int_eq(fclose(template), 0);
    ck_assert_int_eq(fclose(file), 0);
    return err;
}

START_TEST(tables_replace_the_one_mark_of_a_template)
{
    ck_assert_int_eq(print_page("before\n" MANUAL_MARK "after\n"), QH_OK);
    has("before\n.Sh COMMON OPTIONS\n");
    has(".El\nafter\n");
    ck_assert(strstr(printed, ".It Cm quadhsm \\&cluster \\&nodes\n.No Now Cm quadhsm \\&node") >
              strstr(printed, ".Sh OLD FORMS\n"));
    ck_assert_int_eq(print_page("no mark\n"), QH_EINVAL);
    ck_assert_int_eq(print_page(MANUAL_MARK MANUAL_MARK), QH_EINVAL);
}
END_TEST

/* The output begins with a line end, so that "\nWORD\t" finds each candidate. */
static void complete(const char *const *words)
{
    FILE *file = begin();
    int count = 0;

    while (words[count] != NULL) {
        count++;
    }
    (void)fputc('\n', file);
    complete_print(count, words, file);
    ck_assert_int_eq(fclose(file), 0);
}

#define COMPLETE(...) complete((const char *[]){__VA_ARGS__, NULL})

static bool offers(const char *prefix, const char *word)
{
    char line[96];

    (void)snprintf(line, sizeof(line), "\n%s%s\t", prefix, word);
    return strstr(printed, line) != NULL;
}

static void offers_options_of(const struct command *command)
{
    const struct option_spec *spec;

    if (command->name[0] != '\0') {
        COMPLETE(command->group, "");
        ck_assert(offers("", command->name));
        COMPLETE(command->group, command->name, "--");
    } else {
        COMPLETE(command->group, "--");
    }
    for (unsigned i = 0; (spec = options_spec_at(command, i)) != NULL; i++) {
        ck_assert(offers("--", spec->name));
    }
    for (unsigned i = 0; (spec = options_old_at(command, i)) != NULL; i++) {
        ck_assert(!offers("--", spec->name));
    }
    lacks("\n ");
}

START_TEST(completion_offers_every_command_and_option_and_no_old_form)
{
    for (const struct group *group = NULL; (group = groups_next(group)) != NULL;) {
        COMPLETE("");
        ck_assert(offers("", group->name));
        for (const struct command *at = NULL; (at = groups_next_command(group, at)) != NULL;) {
            offers_options_of(at);
        }
    }
    for (const struct old_command *old = groups_old_commands; old->group != NULL; old++) {
        COMPLETE(old->group, "");
        ck_assert(!offers("", old->name));
        COMPLETE(old->group, old->name, "--");
        ck_assert(offers("--", "json"));
    }
}
END_TEST

START_TEST(completion_follows_values_and_arguments)
{
    COMPLETE("role", "init", "--role", "");
    ck_assert_str_eq(printed, "\npo\t\nco\t\ncu\t\n");
    COMPLETE("role", "init", "--role=");
    ck_assert_str_eq(printed, "\npo\t\nco\t\ncu\t\n");
    COMPLETE("node", "status", "--config", "-");
    ck_assert_str_eq(printed, "\n:files\n");
    COMPLETE("node", "check", "a", "b", "");
    ck_assert_str_eq(printed, "\n:directories\n");
    COMPLETE("backup", "restore-key", "--json", "--recovery", "r", "");
    ck_assert_str_eq(printed, "\n:files\n");
    COMPLETE("backup", "restore-key", "file", "");
    ck_assert_str_eq(printed, "\n");
    COMPLETE("deploy", "plan", "--", "-");
    ck_assert_str_eq(printed, "\n:files\n");
    COMPLETE("status", "--watch", "--config=x", "");
    ck_assert(offers("--", "json") && !offers("--", "watch") && !offers("--", "config"));
    COMPLETE("node", "unlock", "--share", "a", "--unknown", "--");
    ck_assert(offers("--", "share"));
    COMPLETE("node", "status", "--json=");
    ck_assert_str_eq(printed, "\n");
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("cli_manual");
    TCase *tcase = tcase_create("cli_manual");

    tcase_add_checked_fixture(tcase, partition_rules_setup, NULL);
    tcase_add_test(tcase, text_of_a_row_never_becomes_a_request_or_an_escape);
    tcase_add_test(tcase, text_has_paragraphs_literal_lines_and_bold_words);
    tcase_add_test(tcase, tables_replace_the_one_mark_of_a_template);
    tcase_add_test(tcase, completion_offers_every_command_and_option_and_no_old_form);
    tcase_add_test(tcase, completion_follows_values_and_arguments);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
