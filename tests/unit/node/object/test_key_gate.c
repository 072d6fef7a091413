/* Tests that the gate also judges the paths without a mechanism: values in answers, copies and the
 * second key of a derivation. */
#include "hsm/formats.h"
#include "hsm/lifecycle.h"
#include "tests/unit/fixture/handler_fixture.h"

static void allow_reading(void)
{
    setup();
    set_format(FORMAT_CURRENT);
    set_export(OBJECT_EXPORT_CLEAR);
}

static void set_flag(struct bytes id, CK_ATTRIBUTE_TYPE type, bool flag)
{
    struct template change = empty;

    with_flag(&change, type, flag);
    run_set(HSM_ROLE_CO, id, none, &change, QH_OK);
}

static bool answer_has_value(void)
{
    return answer_attribute(0, CKA_VALUE) != NULL;
}

START_TEST(no_answer_has_the_value_of_a_disabled_key_or_of_its_copy)
{
    struct template session = empty, label = empty;
    struct kept kept_id, kept_copy;
    struct bytes id = make_token_key(&kept_id, "open", true), copy;

    with_flag(&session, CKA_TOKEN, false);
    with_text(&label, CKA_LABEL, "renamed");
    run_copy(HSM_ROLE_CU, id, none, &session, QH_OK);
    ck_assert(answer_has_value());
    copy = keep_session(&kept_copy);

    set_flag(id, CKA_QUADHSM_DISABLED, true);
    ck_assert(!answer_has_value());
    run_find(HSM_ROLE_CU, &empty, none, 0, QH_OK);
    ck_assert(!answer_has_value());
    run_set(HSM_ROLE_CU, none, copy, &label, QH_OK);
    ck_assert(!answer_has_value());
    run_copy(HSM_ROLE_CU, id, none, &session, QH_EKEYUSE);
    run_copy(HSM_ROLE_CU, none, copy, &session, QH_EKEYUSE);

    set_flag(id, CKA_QUADHSM_DISABLED, false);
    run_find(HSM_ROLE_CU, &empty, none, 0, QH_OK);
    ck_assert(answer_has_value());
}
END_TEST

START_TEST(each_value_of_a_page_counts_against_the_rate)
{
    struct kept kept;

    for (unsigned i = 0; i < 40; i++) {
        (void)make_token_key(&kept, "open", true);
    }
    run_find(HSM_ROLE_CU, &empty, none, 0, QH_OK);
    ck_assert_uint_eq(object_count(), 40);
    RULES(.operations_max = 1);
    run_find(HSM_ROLE_CU, &empty, none, 0, QH_OK);
    ck_assert_uint_lt(object_count(), 40);
    ck_assert(asked.response->objects->more);
}
END_TEST

START_TEST(a_deactivated_key_is_no_second_key_of_a_derivation)
{
    Quadhsm__Mechanism join = QUADHSM__MECHANISM__INIT;
    struct template template, change = empty;
    struct kept kept_base, kept_other;
    struct bytes base = make_token_key(&kept_base, "base", true);
    struct bytes other = make_token_key(&kept_other, "other", true);

    join.type = CKM_CONCATENATE_BASE_AND_KEY;
    begin(&template, CKO_SECRET_KEY, CKK_GENERIC_SECRET);
    set_flag(base, CKA_DERIVE, true);
    set_flag(other, CKA_DERIVE, true);
    run_derive(HSM_ROLE_CU, base, other, &join, &template, QH_OK);
    with_ulong(&change, CKA_QUADHSM_STATE, LIFECYCLE_DEACTIVATED);
    run_set(HSM_ROLE_CO, other, none, &change, QH_OK);
    run_derive(HSM_ROLE_CU, base, other, &join, &template, QH_EKEYUSE);
}
END_TEST

START_TEST(a_key_that_is_handed_out_leaves_in_no_way_without_the_rule)
{
    Quadhsm__Mechanism wrap = QUADHSM__MECHANISM__INIT;
    struct kept kept_key, kept_wrapping;
    struct bytes wrapping = make_token_key(&kept_wrapping, "wrapping", false), key;
    struct template template, search = empty;

    wrap.type = CKM_AES_KEY_WRAP;
    set_flag(wrapping, CKA_WRAP, true);
    RULES(.hand_out = 1);
    begin_token_key(&template, "leaving", true);
    with_flag(&template, CKA_QUADHSM_HAND_OUT, true);
    run_create(HSM_ROLE_CO, &template, QH_OK);
    key = keep_id(&kept_key);
    run_wrap(HSM_ROLE_CU, wrapping, key, &wrap, QH_OK);
    RULES(.hand_out = 0);
    run_wrap(HSM_ROLE_CU, wrapping, key, &wrap, QH_EPOLICY);
    with_text(&search, CKA_LABEL, "leaving");
    run_find(HSM_ROLE_CU, &search, none, 0, QH_OK);
    ck_assert(!answer_has_value());
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("key_gate");
    TCase *test = tcase_create("key_gate");

    tcase_add_checked_fixture(test, allow_reading, teardown);
    tcase_add_test(test, no_answer_has_the_value_of_a_disabled_key_or_of_its_copy);
    tcase_add_test(test, each_value_of_a_page_counts_against_the_rate);
    tcase_add_test(test, a_deactivated_key_is_no_second_key_of_a_derivation);
    tcase_add_test(test, a_key_that_is_handed_out_leaves_in_no_way_without_the_rule);
    suite_add_tcase(suite, test);
    return test_main(suite);
}
