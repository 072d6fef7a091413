/* Tests that a deploy file can say every rule of a partition, and changes only those that it names.
 */
#include "tests/unit/cli/deploy/plan_fixture.h"

/* Returns a value that a new partition does not have. */
static const char *example_of(const struct rule *rule, char ret_text[DEPLOY_RULES_VALUE_ROOM])
{
    struct rules_given given = {.mechanisms = {CKM_ECDSA}};
    struct rules rules;

    given.values[rule - rule_table] = rule->min > 0 ? rule->min : 1;
    rules = deploy_rules_wanted(&given);
    return deploy_rules_value(rule, &rules, ret_text);
}

static void give_the_cluster_the_rules(void)
{
    static struct rules_given given;
    static Quadhsm__Rules rules;

    given = config->rules[0];
    rules = (Quadhsm__Rules)QUADHSM__RULES__INIT;
    quadhsm__partition_info__init(&web);
    web.name = wire_borrow("web");
    web.rules = &rules;
    (void)partition_rules_put(&given, &web.base);
    (void)partition_rules_put(&given, &rules.base);
    give_web_an_officer();
}

START_TEST(every_rule_is_set_once_and_stays_when_it_is_left_out)
{
    static const char silent[] = "partitions: [{name: web}]";
    char key[DEPLOY_RULES_KEY_ROOM], room[DEPLOY_RULES_VALUE_ROOM], line[256] = "";
    const char *value = example_of(&rule_table[_i], room);

    ck_assert(text_append(line, sizeof line, "partitions: [{name: web, %s: %s}]",
                          deploy_rules_key(&rule_table[_i], key), value));
    describe("hh", silent);
    be_complete();
    give_the_cluster_the_rules();
    ck_assert_str_eq(steps_for("hh", line), "cluster change");
    ck_assert_uint_eq(plan.steps[0].parts, 1u << _i);
    ck_assert_ptr_nonnull(strstr(plan.changes + plan.steps[0].changes, value));
    give_the_cluster_the_rules();
    ck_assert_str_eq(steps_for("hh", line), "");
    ck_assert_uint_eq(plan.notes.count, 0);
    ck_assert_str_eq(steps_for("hh", silent), "");
    ck_assert_ptr_nonnull(strstr(plan.notes.all[0], key));
}
END_TEST

START_TEST(the_order_of_mechanisms_does_not_count)
{
    describe("hh", "partitions: [{name: web, mechanisms: [CKM_ECDSA, CKM_AES_GCM]}]");
    be_complete();
    give_the_cluster_the_rules();
    ck_assert_str_eq(
        steps_for("hh", "partitions: [{name: web, mechanisms: [CKM_AES_GCM, CKM_ECDSA]}]"), "");
    ck_assert_str_eq(steps_for("hh", "partitions: [{name: web, mechanisms: any}]"),
                     "cluster change");
    ck_assert_str_eq(plan.changes + plan.steps[0].changes,
                     "mechanisms: CKM_ECDSA,CKM_AES_GCM -> any\n");
}
END_TEST

static const char *const refusals[][2] = {
    {"max_staleness: 5s", "d.yaml:4: partitions[1].max_staleness: \"5s\" is not a limit"},
    {"rsa_min: 2047", "2048 to 8192"},
    {"fips: 1", "write on or off"},
    {"exports: never", "d.yaml:4: partitions[1].exports: is not a known key"},
    {"export: [never]", "must be one value"},
    {"mechanisms: []", "has 0 entries"},
    {"mechanisms: [CKM_ECDSA, any]", "cannot be in a list"},
    {"mechanisms: [CKM_ECDSA, x]", "mechanisms[2]: there is no mechanism"},
};

START_TEST(a_wrong_rule_is_refused_with_its_line)
{
    char text[256] = "cluster: t\nregions: [e]\nhosts: [{name: a, region: e, address: a}]\n";
    MEMORY_SCOPED char *error = NULL;

    ck_assert(text_append(text, sizeof text, "partitions: [{name: web, %s}]", refusals[_i][0]));
    deploy_config_free(config);
    ck_assert_int_eq(deploy_config_parse("d.yaml", text_bytes(text), &config, &error), QH_OK);
    ck_assert_int_eq(deploy_rules_read("d.yaml", config, &error), QH_ECONFIG);
    ck_assert_msg(strstr(error, refusals[_i][1]) != NULL, "%s", error);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("deploy_rules");
    TCase *tcase = tcase_create("deploy_rules");

    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_loop_test(tcase, every_rule_is_set_once_and_stays_when_it_is_left_out, 0, RULE_COUNT);
    tcase_add_test(tcase, the_order_of_mechanisms_does_not_count);
    tcase_add_loop_test(tcase, a_wrong_rule_is_refused_with_its_line, 0,
                        (int)(sizeof refusals / sizeof refusals[0]));
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
