/* Tests how keys become fixed and stay so, and what a limited user's searches find.
 * test_fixed_table.c has the verdicts on their uses. */
#include "hsm/formats.h"
#include "hsm/object_private.h"
#include "tests/unit/fixture/handler_fixture.h"
#include "wire/key_rights.h"

static void allow_reading(void)
{
    setup();
    set_format(FORMAT_CURRENT);
    set_export(OBJECT_EXPORT_CLEAR);
}

static bool answer_flag(CK_ATTRIBUTE_TYPE type)
{
    return answer_value(0, type).base[0] != 0;
}

static void assert_fixed(enum purpose purpose)
{
    ck_assert_uint_eq(object_number_of(answer_value(0, CKA_QUADHSM_PURPOSE)), purpose);
    ck_assert(answer_flag(CKA_PRIVATE) && answer_flag(CKA_SENSITIVE) && !answer_flag(CKA_COPYABLE));
    ck_assert_ptr_null(answer_attribute(0, CKA_VALUE));
}

static void create_with(CK_ULONG purpose, enum qh_err err)
{
    struct template template;

    begin_token_key(&template, "key", true);
    with_flag(&template, CKA_PRIVATE, false);
    with_flag(&template, CKA_DERIVE, true);
    with_ulong(&template, CKA_QUADHSM_PURPOSE, purpose);
    run_create(HSM_ROLE_CO, &template, err);
}

START_TEST(a_purpose_must_be_known_and_fit_the_key_and_all_nodes)
{
    struct template wrapping;

    begin_token_key(&wrapping, "wrapping", false);
    with_flag(&wrapping, CKA_WRAP, true);
    with_flag(&wrapping, CKA_ENCRYPT, false);
    with_flag(&wrapping, CKA_DECRYPT, false);
    with_ulong(&wrapping, CKA_QUADHSM_PURPOSE, PURPOSE_ENCRYPT);
    run_create(HSM_ROLE_CO, &wrapping, QH_ETEMPLATE);
    create_with(PURPOSE_NONE, QH_EATTRVALUE);
    create_with(PURPOSE_COUNT, QH_EATTRVALUE);
    create_with(PURPOSE_SIGN, QH_ETEMPLATE);
    set_format(formats_version(FEATURE_FIXED_KEYS) - 1);
    create_with(PURPOSE_ENCRYPT, QH_EUNSUPPORTED);
    ck_assert_uint_eq(stored(), 0);
}
END_TEST

/* Each flag gets both values, and each number the first four. */
START_TEST(no_change_of_an_attribute_unfixes_a_key_or_widens_its_purpose)
{
    unsigned count, changed = 0;
    const struct attribute_rule *rules = object_table(&count);
    struct kept kept;
    struct bytes id;

    create_with(PURPOSE_ENCRYPT, QH_OK);
    id = keep_id(&kept);
    for (unsigned i = 0; i < 4 * count; i++) {
        struct template change = empty;

        if (rules[i / 4].kind == ATTRIBUTE_BOOL) {
            with_flag(&change, rules[i / 4].type, i % 2 == 0);
        } else {
            with_ulong(&change, rules[i / 4].type, i % 4);
        }
        run_set(HSM_ROLE_CO, id, none, &change, ANY_ERR);
        if (answered == QH_OK) {
            changed++;
            assert_fixed(PURPOSE_ENCRYPT);
            ck_assert(!answer_flag(CKA_SIGN) && !answer_flag(CKA_WRAP) && !answer_flag(CKA_DERIVE));
        }
        ck_assert(rules[i / 4].type != CKA_DECRYPT || answered == QH_OK);
    }
    ck_assert_uint_gt(changed, 0);
}
END_TEST

/* Counts the derivations whose readable result has the bytes of the key that was just made. */
static unsigned count_leaks(void)
{
    struct template template, known;
    unsigned count, leaks = 0;
    const struct mech_info *mechanisms = mech_table(&count);
    struct kept kept;
    struct bytes id = keep_id(&kept), value;

    begin_aes(&known);
    value = template_find(all_of(&known), CKA_VALUE)->value;
    begin(&template, CKO_SECRET_KEY, CKK_GENERIC_SECRET);
    with_flag(&template, CKA_EXTRACTABLE, true);
    for (unsigned i = 0; i < count; i++) {
        uint8_t zeroes[32] = {0};
        Quadhsm__Mechanism how = QUADHSM__MECHANISM__INIT;

        how.type = mechanisms[i].type;
        how.shared_data = (ProtobufCBinaryData){sizeof zeroes, zeroes};
        run_derive(HSM_ROLE_CU, id, none, &how, &template, ANY_ERR);
        if (answered == QH_OK) {
            struct bytes result = answer_value(0, CKA_VALUE);

            leaks += memmem(result.base, result.size, value.base, value.size) != NULL;
        }
    }
    return leaks;
}

START_TEST(no_derived_key_has_the_bytes_of_a_fixed_key)
{
    struct template template;

    begin_token_key(&template, "old", true);
    with_flag(&template, CKA_DERIVE, true);
    run_create(HSM_ROLE_CO, &template, QH_OK);
    ck_assert_uint_ge(count_leaks(), 3);
    create_with(PURPOSE_GENERAL, QH_OK);
    ck_assert_uint_eq(count_leaks(), 0);
    run_create(HSM_ROLE_CO, &template, QH_OK);
    RULES(.fixed_keys = 1);
    ck_assert_uint_eq(count_leaks(), 0);
}
END_TEST

START_TEST(the_rule_fixes_what_is_stored_except_for_handing_out)
{
    struct template template, to_token = empty;
    struct kept kept;

    RULES(.fixed_keys = 1, .hand_out = 1);
    begin_aes(&template);
    with_flag(&template, CKA_EXTRACTABLE, true);
    run_create(HSM_ROLE_CU, &template, QH_OK);
    ck_assert_ptr_nonnull(answer_attribute(0, CKA_VALUE));
    with_flag(&to_token, CKA_TOKEN, true);
    run_copy(HSM_ROLE_CO, none, keep_session(&kept), &to_token, QH_OK);
    assert_fixed(PURPOSE_GENERAL);
    ck_assert(!answer_flag(CKA_ALWAYS_SENSITIVE));

    with_ulong(&to_token, CKA_VALUE_LEN, 32);
    run_generate(HSM_ROLE_CO, CKM_AES_KEY_GEN, &to_token, &empty, QH_OK);
    assert_fixed(PURPOSE_GENERAL);
    ck_assert(answer_flag(CKA_ALWAYS_SENSITIVE));

    with_flag(&to_token, CKA_QUADHSM_HAND_OUT, true);
    run_generate(HSM_ROLE_CO, CKM_AES_KEY_GEN, &to_token, &empty, QH_OK);
    ck_assert_uint_eq(run_hand_out(HSM_ROLE_CU, keep_id(&kept), 32, QH_OK).size, 32);
    with_ulong(&to_token, CKA_QUADHSM_PURPOSE, PURPOSE_GENERAL);
    run_generate(HSM_ROLE_CO, CKM_AES_KEY_GEN, &to_token, &empty, QH_ETEMPLATE);

    begin_token_key(&template, "of po", true);
    with_flag(&template, CKA_PRIVATE, false);
    run_create(HSM_ROLE_PO, &template, QH_EPERM);
}
END_TEST

static void find_label(const char *label, enum qh_err err)
{
    struct template search = empty;

    with_text(&search, CKA_LABEL, label);
    run_find(HSM_ROLE_CO, &search, none, 0, err);
}

START_TEST(a_list_omits_a_forbidden_key_and_a_search_for_it_is_refused)
{
    struct kept kept;

    for (unsigned i = 0; i < 200; i++) {
        (void)make_token_key(&kept, "payroll", false);
    }
    (void)make_token_key(&kept, "orders", false);
    limit_user("", "orders*", KEY_RIGHT_ENCRYPT);
    run_find(HSM_ROLE_CO, &empty, none, 1, QH_OK);
    ck_assert_uint_eq(object_count(), 1);
    ck_assert(!asked.response->objects->more);
    find_label("payroll", QH_EPOLICY);
    find_label("orders-2", QH_OK);
    ck_assert_uint_eq(object_count(), 0);
}
END_TEST

START_TEST(two_folders_have_the_same_label_and_each_user_finds_its_own)
{
    struct kept kept;

    (void)make_token_key(&kept, "older", false);
    limit_user("db1", "db1/*", KEY_RIGHT_ALL);
    (void)make_token_key(&kept, "master", true);
    assert_fixed(PURPOSE_GENERAL);
    limit_user("db2", "db2/*", KEY_RIGHT_ALL);
    find_label("older", QH_EPOLICY);
    find_label("master", QH_OK);
    ck_assert_uint_eq(object_count(), 0);
    (void)make_token_key(&kept, "master", true);
    find_label("master", QH_OK);
    ck_assert_uint_eq(object_count(), 1);
    ck_assert_int_eq(bytes_compare(answer_value(0, CKA_QUADHSM_FOLDER), text_span("db2")), 0);
    limit_user("db2", "other", KEY_RIGHT_ALL);
    find_label("master", QH_EPOLICY);
}
END_TEST

START_TEST(a_refusal_confirms_no_guess_of_a_value)
{
    struct template template = empty;

    with_ulong(&template, CKA_CLASS, CKO_DATA);
    with_flag(&template, CKA_TOKEN, true);
    with_flag(&template, CKA_PRIVATE, true);
    with_text(&template, CKA_LABEL, "pin");
    with_text(&template, CKA_VALUE, "1234");
    run_create(HSM_ROLE_CO, &template, QH_OK);
    limit_user("", "orders", KEY_RIGHT_ALL);
    run_find(HSM_ROLE_CO, &template, none, 0, QH_OK);
    ck_assert_uint_eq(object_count(), 0);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("fixed");
    TCase *test = tcase_create("fixed");

    tcase_add_checked_fixture(test, allow_reading, teardown);
    tcase_set_timeout(test, 30);
    tcase_add_test(test, a_purpose_must_be_known_and_fit_the_key_and_all_nodes);
    tcase_add_test(test, no_change_of_an_attribute_unfixes_a_key_or_widens_its_purpose);
    tcase_add_test(test, no_derived_key_has_the_bytes_of_a_fixed_key);
    tcase_add_test(test, the_rule_fixes_what_is_stored_except_for_handing_out);
    tcase_add_test(test, a_list_omits_a_forbidden_key_and_a_search_for_it_is_refused);
    tcase_add_test(test, two_folders_have_the_same_label_and_each_user_finds_its_own);
    tcase_add_test(test, a_refusal_confirms_no_guess_of_a_value);
    suite_add_tcase(suite, test);
    return test_main(suite);
}
