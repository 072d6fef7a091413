/* Tests which partition rules are valid, and which of two sets of rules allows more. */
#include "hsm/rules.h"

#include "base/limits.h"
#include "crypto/mech/mech.h"
#include "hsm/rule.h"
#include "hsm/ticket.h"
#include "proto/quadhsm.pb-c.h"
#include "proto/records.pb-c.h"
#include "tests/lib/test.h"
#include "wire/frame.h"

static Quadhsm__Rules message;
static Quadhsm__PartitionInfo info; /* has @message as its rules */

static void setup(void)
{
    quadhsm__rules__init(&message);
    quadhsm__partition_info__init(&info);
    info.rules = &message;
}

static bool is_same(const struct rules *rules, const struct rules *others)
{
    return rules_loosened(rules, others) == NULL && rules_loosened(others, rules) == NULL;
}

static bool is_valid(void)
{
    const char *detail = NULL;
    bool valid = rules_check(&info.base, &detail) == QH_OK;

    ck_assert(valid == (detail == NULL));
    return valid;
}

/* Checks 0, which means no rule, and both sides of each limit. */
static void check_range(uint32_t *field, uint32_t least, uint32_t most)
{
    *field = least - 1;
    ck_assert(is_valid() == (least == 1));
    *field = least;
    ck_assert(is_valid());
    *field = most;
    ck_assert(is_valid());
    *field = most + 1;
    ck_assert(!is_valid());
    *field = 0;
    ck_assert(is_valid());
}

START_TEST(numbers_have_limits)
{
    check_range(&message.rsa_bits_min, 2048, 8192);
    check_range(&message.ec_bits_min, 224, 521);
    check_range(&message.login_s, 60, 604800);
    check_range(&message.objects_max, 1, OBJECTS_MAX);
    check_range(&message.operations_max, 1, 1000000);
    check_range(&info.max_staleness_s, 10, 365 * 86400);
    ck_assert_uint_eq(RULES_LOGIN_MAX_S, TICKET_LIFETIME_MS / 1000u);
}
END_TEST

START_TEST(mechanisms_must_exist_and_fit)
{
    uint64_t list[RULES_MECHANISMS_MAX + 1];
    struct rules rules;

    for (unsigned i = 0; i < RULES_MECHANISMS_MAX + 1; i++) {
        list[i] = CKM_AES_GCM;
    }
    message.mechanisms = list;
    message.n_mechanisms = RULES_MECHANISMS_MAX;
    ck_assert(is_valid() && rules_read(&info.base, &rules));
    ck_assert_uint_eq(rules.mechanism_count, RULES_MECHANISMS_MAX);
    message.n_mechanisms++;
    ck_assert(!is_valid() && !rules_read(&info.base, &rules));
    message.n_mechanisms = 1;
    list[0] = CKM_RC4;
    ck_assert(!is_valid());
}
END_TEST

START_TEST(rules_go_into_a_message_and_come_back)
{
    const struct rules rules = {.fips = true,
                                .mechanism_count = 2,
                                .mechanisms = {CKM_ECDSA, CKM_AES_GCM},
                                .rsa_bits_min = 3072,
                                .ec_bits_min = 256,
                                .login_s = 3600,
                                .uses = QUADHSM__USE_DETAIL__USE_DETAIL_ALL,
                                .uses_required = true,
                                .objects_max = 10,
                                .operations_max = 100,
                                .export = OBJECT_EXPORT_NEVER,
                                .max_staleness_s = 600,
                                .legacy = true};
    const struct rules none = {0};
    struct rules read = {0};
    Qhrec__Partition record;

    qhrec__partition__init(&record);
    ck_assert(rules_write(&rules, &record.base));
    ck_assert(record.legacy && record.max_staleness_s == 600 && record.rules->login_s == 3600);
    ck_assert(rules_read(&record.base, &read));
    ck_assert(is_same(&rules, &read));
    ck_assert_uint_eq(rules_count(&rules), 9);

    ck_assert(rules_write(&none, &record.base));
    ck_assert_ptr_null(record.rules);
    read = none;
    ck_assert(rules_read(&record.base, &read) && is_same(&read, &none));
    ck_assert_uint_eq(rules_count(&none), 0);
}
END_TEST

/* This finds a row whose field is misspelt, missing or not 32 bits wide. */
START_TEST(each_row_has_its_own_field_in_the_struct_and_the_messages)
{
    const struct rule *rule = &rule_table[_i];
    struct rules rules = {0};
    struct rules read = {0};
    uint32_t value = rule->max > 0 ? rule->max : 1;
    Qhrec__Partition record;

    ck_assert(rule->option != NULL && rule->json != NULL && rule->help != NULL);
    ck_assert(rule->kind == RULE_SWITCH || rule->refusal != NULL);
    ck_assert(rule->offset % sizeof value == 0);
    memcpy((uint8_t *)&rules + rule->offset, &value, sizeof value);
    qhrec__partition__init(&record);
    ck_assert(rules_write(&rules, &record.base) && rules_read(&record.base, &read));
    ck_assert(rule_is_nested(rule) == (record.rules != NULL));
    for (const struct rule *other = rule_table; other < rule_table + RULE_COUNT; other++) {
        ck_assert_uint_eq(rule_value(other, &read), other == rule ? value : 0);
    }
    wire_message_free(record.rules != NULL ? &record.rules->base : NULL);
}
END_TEST

START_TEST(each_field_of_the_nested_message_has_a_row)
{
    unsigned count = 0;

    for (const struct rule *rule = rule_table; rule < rule_table + RULE_COUNT; rule++) {
        count += rule_is_nested(rule);
    }
    ck_assert_uint_eq(count, quadhsm__rules__descriptor.n_fields);
}
END_TEST

START_TEST(a_request_changes_only_the_rules_that_it_sets)
{
    struct rules rules = {.fips = true, .max_staleness_s = 600, .legacy = true};
    Quadhsm__PartitionRules change;

    quadhsm__partition_rules__init(&change);
    change.weak_case = QUADHSM__PARTITION_RULES__WEAK_LEGACY;
    ck_assert(rules_read(&change.base, &rules));
    ck_assert(rules.fips && rules.max_staleness_s == 600 && !rules.legacy);
    change.rules = &message;
    ck_assert(rules_read(&change.base, &rules));
    ck_assert(!rules.fips && rules.max_staleness_s == 600);
}
END_TEST

START_TEST(a_choice_of_a_later_version_is_refused_and_counts_as_the_strictest)
{
    const struct rules never = {.export = OBJECT_EXPORT_NEVER};
    struct rules rules = {0};

    info.export = QUADHSM__EXPORT__EXPORT_CLEAR + 1;
    ck_assert(!is_valid() && rules_read(&info.base, &rules));
    ck_assert_str_eq(rules_loosened(&rules, &never)->option, "export");
    info.export = QUADHSM__EXPORT__EXPORT_CLEAR;
    message.uses = QUADHSM__USE_DETAIL__USE_DETAIL_ALL + 1;
    ck_assert(!is_valid() && !rules_read(&info.base, &rules));
}
END_TEST

static void check_order(const struct rules *strict, const struct rules *loose, const char *option)
{
    ck_assert_ptr_null(rules_loosened(loose, strict));
    ck_assert_ptr_null(rules_loosened(strict, strict));
    ck_assert_str_eq(rules_loosened(strict, loose)->option, option);
    ck_assert(!is_same(strict, loose));
}

#define STRICTER(strict, loose, option) \
    check_order(&(struct rules){strict}, &(struct rules){loose}, option)

START_TEST(each_rule_can_be_loosened)
{
    STRICTER(.fips = true, .fips = false, "fips");
    STRICTER(.rsa_bits_min = 3072, .rsa_bits_min = 3071, "rsa-min");
    STRICTER(.rsa_bits_min = 2048, .rsa_bits_min = 0, "rsa-min");
    STRICTER(.ec_bits_min = 256, .ec_bits_min = 0, "ec-min");
    STRICTER(.login_s = 60, .login_s = 61, "login");
    STRICTER(.login_s = 604800, .login_s = 0, "login");
    STRICTER(.uses_required = true, .uses_required = false, "audit-required");
    STRICTER(.objects_max = 1, .objects_max = 2, "objects");
    STRICTER(.objects_max = 1, .objects_max = 0, "objects");
    STRICTER(.operations_max = 9, .operations_max = 0, "operations");
    STRICTER(.export = OBJECT_EXPORT_NEVER, .export = OBJECT_EXPORT_WRAPPED, "export");
    STRICTER(.export = OBJECT_EXPORT_WRAPPED, .export = OBJECT_EXPORT_CLEAR, "export");
    STRICTER(.max_staleness_s = 10, .max_staleness_s = 11, "max-staleness");
    STRICTER(.max_staleness_s = 10, .max_staleness_s = 0, "max-staleness");
    STRICTER(.fixed_keys = true, .fixed_keys = false, "fixed-keys");
    STRICTER(.unique_labels = true, .unique_labels = false, "unique-labels");
    STRICTER(.legacy = false, .legacy = true, "legacy");
}
END_TEST

START_TEST(less_detail_in_the_audit_trail_is_looser)
{
    static const Quadhsm__UseDetail order[] = {
        QUADHSM__USE_DETAIL__USE_DETAIL_NONE, QUADHSM__USE_DETAIL__USE_DETAIL_FAILURES,
        QUADHSM__USE_DETAIL__USE_DETAIL_COUNTS, QUADHSM__USE_DETAIL__USE_DETAIL_ALL};

    for (unsigned i = 1; i < 4; i++) {
        STRICTER(.uses = order[i], .uses = order[i - 1], "audit");
    }
}
END_TEST

START_TEST(a_longer_list_of_mechanisms_is_looser_and_none_the_loosest)
{
    const struct rules one = {.mechanism_count = 1, .mechanisms = {CKM_ECDSA}};
    const struct rules two = {.mechanism_count = 2, .mechanisms = {CKM_AES_GCM, CKM_ECDSA}};
    const struct rules turned = {.mechanism_count = 2, .mechanisms = {CKM_ECDSA, CKM_AES_GCM}};
    const struct rules other = {.mechanism_count = 1, .mechanisms = {CKM_AES_CBC}};
    const struct rules any = {.mechanism_count = 0};

    check_order(&one, &two, "mechanisms");
    check_order(&two, &any, "mechanisms");
    ck_assert_str_eq(rules_loosened(&one, &other)->option, "mechanisms");
    ck_assert(is_same(&two, &turned));
}
END_TEST

START_TEST(rules_are_told_in_words)
{
    uint64_t list[] = {CKM_ECDSA, 0x80000001u};
    char text[120];

    rules_text(&message, text, sizeof text);
    ck_assert_str_eq(text, "no rules");
    message.fips = message.uses_required = true;
    message.uses = QUADHSM__USE_DETAIL__USE_DETAIL_ALL;
    message.rsa_bits_min = 3072;
    message.mechanisms = list;
    message.n_mechanisms = 2;
    rules_text(&message, text, sizeof text);
    ck_assert_str_eq(text, "fips, rsa-min 3072, audit all, audit-required, "
                           "mechanisms CKM_ECDSA 0x80000001");
    rules_text(&message, text, 24);
    ck_assert_str_eq(text, "fips, rsa-min 3072, ...");
    rules_text(&message, text, 23);
    ck_assert_str_eq(text, "fips, rsa-min 3072...");
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("rules");
    TCase *tcase = tcase_create("rules");

    tcase_add_checked_fixture(tcase, setup, NULL);
    tcase_add_test(tcase, numbers_have_limits);
    tcase_add_test(tcase, mechanisms_must_exist_and_fit);
    tcase_add_test(tcase, rules_go_into_a_message_and_come_back);
    tcase_add_loop_test(tcase, each_row_has_its_own_field_in_the_struct_and_the_messages, 0,
                        RULE_COUNT);
    tcase_add_test(tcase, each_field_of_the_nested_message_has_a_row);
    tcase_add_test(tcase, a_request_changes_only_the_rules_that_it_sets);
    tcase_add_test(tcase, a_choice_of_a_later_version_is_refused_and_counts_as_the_strictest);
    tcase_add_test(tcase, each_rule_can_be_loosened);
    tcase_add_test(tcase, less_detail_in_the_audit_trail_is_looser);
    tcase_add_test(tcase, a_longer_list_of_mechanisms_is_looser_and_none_the_loosest);
    tcase_add_test(tcase, rules_are_told_in_words);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
