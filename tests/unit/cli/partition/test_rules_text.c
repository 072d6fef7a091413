/* Tests how the command reads the rules of a partition from options, and how it prints them. */
#include "cli/partition/rules_text.h"

#include <stdlib.h>
#include <string.h>

#include "cli/partition/rules.h"
#include "crypto/mech/mech.h"
#include "tests/lib/test.h"

static const struct command command = {
    .group = "partition", .name = "rules", .arguments = "", .options = partition_rules_options};

static struct cli cli;
static struct rules_given given;
static char *text;
static size_t size;

static void setup(void)
{
    partition_rules_setup();
    cli = (struct cli){.handle = NULL};
    cli.output.out = cli.output.err = open_memstream(&text, &size);
    ck_assert_ptr_nonnull(cli.output.out);
}

static void teardown(void)
{
    (void)fclose(cli.output.out);
    free(text);
}

static int read_options(int count, const char *const *words)
{
    char error[OPTIONS_ERROR_ROOM];

    ck_assert_int_eq(options_parse(&command, count, words, &cli.options, error), QH_OK);
    return partition_rules_read(&cli, &given);
}

static const char *printed(void)
{
    ck_assert_int_eq(fflush(cli.output.out), 0);
    return text;
}

START_TEST(options_go_into_the_message_and_are_printed_as_text_and_json)
{
    static const char *const words[] = {
        "--fips=on",        "--mechanisms=CKM_ECDSA,CKM_AES_GCM,CKM_ECDSA",
        "--rsa-min=3072",   "--login=8h",
        "--audit=failures", "--objects=none",
        "--export=never",   "--max-staleness=10m",
        "--fixed-keys=on",  "--unique-labels=on"};
    Quadhsm__PartitionInfo info;
    Quadhsm__Rules nested = QUADHSM__RULES__INIT;
    json_t *json = json_object();
    struct rules rules;
    char *dumped;

    quadhsm__partition_info__init(&info);
    info.rules = &nested;
    nested.objects_max = nested.operations_max = 7;
    ck_assert_int_eq(read_options(sizeof words / sizeof words[0], words), EXIT_DONE);
    ck_assert(partition_rules_put(&given, &info.base) && partition_rules_put(&given, &nested.base));
    rules = partition_rules_of(&info);

    partition_rules_print(&rules, &cli.output);
    ck_assert_ptr_nonnull(strstr(printed(), "fips            on\n"
                                            "mechanisms      CKM_ECDSA\n"
                                            "                CKM_AES_GCM\n"
                                            "rsa-min         3072 bits\n"
                                            "ec-min          none\n"
                                            "login           8 hours\n"
                                            "audit           failures\n"
                                            "audit-required  off\n"
                                            "objects         none\n"
                                            "operations      7 in a second, at each node\n"));
    partition_rules_add_json(&rules, true, json);
    dumped = json_dumps(json, JSON_COMPACT);
    ck_assert_ptr_nonnull(
        strstr(dumped, "{\"export\":\"never\",\"max_staleness_s\":600,\"legacy\":false,\"rules\":{"
                       "\"fips\":true,\"mechanisms\":[\"CKM_ECDSA\",\"CKM_AES_GCM\"],"
                       "\"rsa_bits_min\":3072,\"ec_bits_min\":null,\"login_s\":28800,"
                       "\"audit\":\"failures\",\"audit_required\":false,\"objects_max\":null,"
                       "\"operations_max\":7"));
    ck_assert_ptr_nonnull(strstr(dumped, "\"fixed_keys\":true"));
    ck_assert_ptr_nonnull(strstr(dumped, "\"unique_labels\":true"));
    free(dumped);
    json_decref(json);
}
END_TEST

START_TEST(a_rule_of_the_policy_sets_only_its_own_field)
{
    static const char *const words[] = {"--legacy=off"};
    Quadhsm__Rules nested = QUADHSM__RULES__INIT;
    Quadhsm__PartitionRules change;

    quadhsm__partition_rules__init(&change);
    ck_assert_int_eq(read_options(1, words), EXIT_DONE);
    ck_assert(partition_rules_put(&given, &change.base));
    ck_assert(!partition_rules_put(&given, &nested.base));
    ck_assert_int_eq(change.weak_case, QUADHSM__PARTITION_RULES__WEAK_LEGACY);
    ck_assert_int_eq(change.leaving_case, QUADHSM__PARTITION_RULES__LEAVING__NOT_SET);
    ck_assert_int_eq(change.staleness_case, QUADHSM__PARTITION_RULES__STALENESS__NOT_SET);
}
END_TEST

static const struct {
    const char *word;
    const char *error; /* NULL: the value is accepted */
} values[] = {
    {"--fips=yes", "--fips is on or off"},
    {"--objects=0", "--objects is a number above 0, or none"},
    {"--objects=1", NULL},
    {"--objects=4294967295", NULL},
    {"--objects=4294967296", "--objects is a number"},
    {"--objects=-1", "--objects is a number"},
    {"--objects=5x", "--objects is a number"},
    {"--login=0s", "--login is none, or a time"},
    {"--login=60", "--login is none, or a time"},
    {"--audit=some", "--audit is nothing, failures, counts or all"},
    {"--max-staleness=9s", "--max-staleness is none or 10s to 365d"},
    {"--max-staleness=10s", NULL},
    {"--max-staleness=365d", NULL},
    {"--max-staleness=365d1s", "--max-staleness is none or 10s to 365d"},
    {"--mechanisms=any", NULL},
    {"--mechanisms=CKM_ECDSA,", "there is no mechanism \"\""},
};

START_TEST(a_wrong_value_is_a_usage_error_that_gives_the_syntax)
{
    int status = read_options(1, &values[_i].word);

    ck_assert_int_eq(status, values[_i].error != NULL ? EXIT_USAGE : EXIT_DONE);
    ck_assert(values[_i].error == NULL || strstr(printed(), values[_i].error) != NULL);
}
END_TEST

START_TEST(the_list_has_room_for_every_mechanism_that_has_a_name)
{
    char list[32 + 8 * (RULES_MECHANISMS_MAX + 1)] = "--mechanisms";
    const char *const words[] = {list};
    unsigned count = 0;

    for (unsigned type = 0; type <= 0xffff && count <= RULES_MECHANISMS_MAX; type++) {
        size_t length = strlen(list);

        if (mech_name(type) != NULL) {
            (void)snprintf(list + length, sizeof list - length, "%c0x%x", count > 0 ? ',' : '=',
                           type);
            count++;
        }
    }
    ck_assert_uint_gt(count, 100);
    ck_assert_int_eq(read_options(1, words), EXIT_DONE);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("rules_text");
    TCase *tcase = tcase_create("rules_text");

    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, options_go_into_the_message_and_are_printed_as_text_and_json);
    tcase_add_test(tcase, a_rule_of_the_policy_sets_only_its_own_field);
    tcase_add_loop_test(tcase, a_wrong_value_is_a_usage_error_that_gives_the_syntax, 0,
                        sizeof values / sizeof values[0]);
    tcase_add_test(tcase, the_list_has_room_for_every_mechanism_that_has_a_name);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
