/* Tests which partition rules are valid, and which of two sets of rules allows more. */
#include "hsm/rules.h"

#include "base/limits.h"
#include "crypto/mech/mech.h"
#include "hsm/rules_text.h"
#include "hsm/ticket.h"
#include "tests/lib/test.h"
#include "wire/frame.h"

static Quadhsm__Rules message;

static void setup(void)
{
    quadhsm__rules__init(&message);
}

static bool is_valid(void)
{
    const char *detail = NULL;
    bool valid = rules_valid(&message, &detail);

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
    ck_assert(is_valid() && rules_read(&message, &rules));
    ck_assert_uint_eq(rules.mechanism_count, RULES_MECHANISMS_MAX);
    message.n_mechanisms++;
    ck_assert(!is_valid() && !rules_read(&message, &rules));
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
                                .operations_max = 100};
    const struct rules none = {.fips = false};
    Quadhsm__Rules *made = rules_message(&rules);
    struct rules read;

    ck_assert_ptr_nonnull(made);
    ck_assert(rules_read(made, &read));
    ck_assert(rules_same(&rules, &read));
    wire_message_free(&made->base);
    ck_assert(rules_any(&rules) && !rules_any(&none));
    ck_assert(rules_read(NULL, &read) && !rules_any(&read));
}
END_TEST

static void check_order(const struct rules *strict, const struct rules *loose, const char *option)
{
    ck_assert_ptr_null(rules_loosened(loose, strict));
    ck_assert_ptr_null(rules_loosened(strict, strict));
    ck_assert_str_eq(rules_loosened(strict, loose), option);
    ck_assert(!rules_same(strict, loose));
}

#define STRICTER(strict, loose, option) \
    check_order(&(struct rules){strict}, &(struct rules){loose}, option)

START_TEST(each_rule_can_be_loosened)
{
    STRICTER(.fips = true, .fips = false, "--fips");
    STRICTER(.rsa_bits_min = 3072, .rsa_bits_min = 3071, "--rsa-min");
    STRICTER(.rsa_bits_min = 2048, .rsa_bits_min = 0, "--rsa-min");
    STRICTER(.ec_bits_min = 256, .ec_bits_min = 0, "--ec-min");
    STRICTER(.login_s = 60, .login_s = 61, "--login");
    STRICTER(.login_s = 604800, .login_s = 0, "--login");
    STRICTER(.uses_required = true, .uses_required = false, "--audit-required");
    STRICTER(.objects_max = 1, .objects_max = 2, "--objects");
    STRICTER(.objects_max = 1, .objects_max = 0, "--objects");
    STRICTER(.operations_max = 9, .operations_max = 0, "--operations");
}
END_TEST

START_TEST(less_detail_in_the_audit_trail_is_looser)
{
    static const Quadhsm__UseDetail order[] = {
        QUADHSM__USE_DETAIL__USE_DETAIL_NONE, QUADHSM__USE_DETAIL__USE_DETAIL_FAILURES,
        QUADHSM__USE_DETAIL__USE_DETAIL_COUNTS, QUADHSM__USE_DETAIL__USE_DETAIL_ALL};

    for (unsigned i = 1; i < 4; i++) {
        STRICTER(.uses = order[i], .uses = order[i - 1], "--audit");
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

    check_order(&one, &two, "--mechanisms");
    check_order(&two, &any, "--mechanisms");
    ck_assert_str_eq(rules_loosened(&one, &other), "--mechanisms");
    ck_assert(rules_same(&two, &turned));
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
    tcase_add_test(tcase, each_rule_can_be_loosened);
    tcase_add_test(tcase, less_detail_in_the_audit_trail_is_looser);
    tcase_add_test(tcase, a_longer_list_of_mechanisms_is_looser_and_none_the_loosest);
    tcase_add_test(tcase, rules_are_told_in_words);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
