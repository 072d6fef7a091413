/* Tests the findings that programs notice, although all nodes work. */
#include <string.h>

#include "base/role.h"
#include "health/describe.h"
#include "tests/lib/test.h"
#include "tests/unit/health/model.h"

static void setup(void)
{
    make_world("hhh");
    observe(0);
    facts.partition_count = 1;
    facts.partitions[0] = (struct facts_partition){.name = "apps"};
}

static const struct finding *only(enum finding_kind kind, enum finding_level level)
{
    verdict_judge(&facts, &verdict_default_limits, &verdict);
    ck_assert_uint_eq(verdict.findings.count, 1);
    ck_assert_int_eq(verdict.findings.all[0].kind, kind);
    ck_assert_int_eq(verdict.level, level);
    ck_assert_int_eq(verdict.health,
                     findings_kind_degrades(kind) ? VERDICT_DEGRADED : VERDICT_HEALTHY);
    ck_assert_int_eq(describe_cluster(&facts, &verdict, true).level, level);
    return &verdict.findings.all[0];
}

static const struct {
    const char *role;
    struct facts_pin pin;
    const char *what, *advice;
} locks[] = {
    {"co",
     {.partition = "apps", .client = "www"},
     "co of apps for client www",
     "have po run `quadhsm role unlock --partition apps --role co`"},
    {"po",
     {.partition = "apps"},
     "po of apps for all clients",
     "have the security officer run `quadhsm role unlock --partition apps --role po`"},
    {"so", {.partition = ""}, "so for all clients", "wait a minute"},
    {"cu",
     {.partition = "apps", .of_user = true, .user = "ann"},
     "user ann of apps for",
     "`quadhsm user unlock ann --partition apps --role cu`"},
    {"auditor",
     {.of_user = true},
     "a user of the cluster for",
     "`quadhsm user unlock NAME --role auditor`"},
};

START_TEST(a_lock_is_a_warning_with_the_command_that_ends_it)
{
    const struct finding *finding;

    facts.locked_pins = (struct facts_pins){.count = 1, .omitted = 2, .all = {locks[_i].pin}};
    facts.locked_pins.all[0].role = role_by_word(locks[_i].role);
    finding = only(FINDING_PIN_LOCKED, FINDING_WARNING);
    ck_assert_int_eq(verdict.health, VERDICT_HEALTHY);
    ck_assert_msg(strstr(finding->what, locks[_i].what) != NULL, "%s", finding->what);
    ck_assert_msg(strstr(finding->what, ", and 2 more") != NULL, "%s", finding->what);
    ck_assert_msg(strstr(finding->advice, locks[_i].advice) != NULL, "%s", finding->advice);
}
END_TEST

START_TEST(a_partition_warns_from_80_percent_of_its_rule)
{
    facts.partitions[0].objects_max = 100;
    facts.partitions[0].objects = 79;
    verdict_judge(&facts, &verdict_default_limits, &verdict);
    ck_assert_uint_eq(verdict.findings.count, 0);
    facts.partitions[0].objects = 80;
    ck_assert_str_eq(only(FINDING_ROOM, FINDING_WARNING)->what,
                     "partition apps has 80 of 100 objects");
    facts.partitions[0].objects = 100;
    (void)only(FINDING_ROOM, FINDING_WARNING);
    facts.partitions[0].objects = facts.partitions[0].objects_max = OBJECTS_MAX;
    (void)only(FINDING_ROOM, FINDING_CRITICAL);
}
END_TEST

START_TEST(a_closed_partition_is_critical_if_a_command_must_finish_it)
{
    facts.partitions[0].returning = true;
    (void)only(FINDING_PARTITION_CLOSED, FINDING_WARNING);
    facts.partitions[0].incomplete = true;
    (void)only(FINDING_PARTITION_CLOSED, FINDING_CRITICAL);
}
END_TEST

static const struct {
    enum node_flag flag;
    enum finding_kind kind;
} flags[] = {
#define X(kind, ...) {NODE_FLAG_##kind, FINDING_##kind},
    FINDING_FLAGS(X)
#undef X
};

START_TEST(each_flag_is_a_warning_about_its_node)
{
    const struct finding *finding;

    facts.nodes[1].condition.flags = NODE_FLAG_BIT(flags[_i].flag) | NODE_FLAG_BIT(31);
    finding = only(flags[_i].kind, FINDING_WARNING);
    ck_assert_int_eq(finding->node, 1);
    ck_assert_ptr_null(strstr(finding->advice, "NAME"));
}
END_TEST

START_TEST(a_frozen_cluster_is_not_said_to_work)
{
    facts.frozen = true;
    (void)only(FINDING_FROZEN, FINDING_WARNING);
    ck_assert_str_eq(describe_cluster(&facts, &verdict, true).text,
                     "Keys can be used, but not changed: the cluster is frozen");
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("programs");
    TCase *tcase = tcase_create("programs");

    tcase_add_checked_fixture(tcase, setup, NULL);
    tcase_add_loop_test(tcase, a_lock_is_a_warning_with_the_command_that_ends_it, 0,
                        sizeof locks / sizeof locks[0]);
    tcase_add_test(tcase, a_partition_warns_from_80_percent_of_its_rule);
    tcase_add_test(tcase, a_closed_partition_is_critical_if_a_command_must_finish_it);
    tcase_add_loop_test(tcase, each_flag_is_a_warning_about_its_node, 0,
                        sizeof flags / sizeof flags[0]);
    tcase_add_test(tcase, a_frozen_cluster_is_not_said_to_work);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
