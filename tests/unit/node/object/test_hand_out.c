/* Tests which keys are handed out, and that no other key can become one of them. */
#include <sodium.h>

#include "hsm/formats.h"
#include "hsm/lifecycle.h"
#include "tests/unit/fixture/handler_fixture.h"

static const uint8_t value[32] = {1, 2, 3}; /* of begin_aes() */

static void allow(void)
{
    setup();
    set_format(FORMAT_CURRENT);
    RULES(.hand_out = 1);
}

static void begin_leaving(struct template *template)
{
    begin_aes(template);
    with_flag(template, CKA_TOKEN, true);
    with_flag(template, CKA_QUADHSM_HAND_OUT, true);
}

static struct bytes make(struct kept *kept, const struct template *template)
{
    run_create(HSM_ROLE_CO, template, QH_OK);
    return keep_id(kept);
}

static void assert_leaves(struct bytes id)
{
    ck_assert_int_eq(bytes_compare(run_hand_out(HSM_ROLE_CU, id, 32, QH_OK), span(value, 32)), 0);
}

static void assert_stays(struct bytes id, enum qh_err err)
{
    ck_assert_uint_eq(run_hand_out(HSM_ROLE_CO, id, 32, err).size, 0);
}

static void set_flag(struct bytes id, CK_ATTRIBUTE_TYPE type, bool flag, enum qh_err err)
{
    struct template change = empty;

    with_flag(&change, type, flag);
    run_set(HSM_ROLE_CO, id, none, &change, err);
}

START_TEST(a_generated_key_has_the_digest_of_the_value_that_leaves)
{
    uint8_t digest[crypto_hash_sha256_BYTES], shown[sizeof digest];
    struct template template = empty;
    struct bytes id, got;
    struct kept kept;

    with_flag(&template, CKA_TOKEN, true);
    with_flag(&template, CKA_SENSITIVE, true);
    with_flag(&template, CKA_QUADHSM_HAND_OUT, true);
    with_ulong(&template, CKA_VALUE_LEN, 24);
    run_generate(HSM_ROLE_CO, CKM_AES_KEY_GEN, &template, &empty, QH_OK);
    id = keep_id(&kept);
    ck_assert_uint_eq(answer_value(0, CKA_NEVER_EXTRACTABLE).base[0], 0);
    ck_assert_uint_eq(answer_value(0, CKA_ALWAYS_SENSITIVE).base[0], 0);
    ck_assert_ptr_null(answer_attribute(0, CKA_VALUE));
    memcpy(shown, answer_value(0, CKA_QUADHSM_DIGEST).base, sizeof shown);
    ck_assert_uint_eq(run_hand_out(HSM_ROLE_CO, id, 23, QH_OK).size, 0);
    ck_assert_uint_eq(asked.response->output->size, 24);
    got = run_hand_out(HSM_ROLE_CO, id, 24, QH_OK);
    (void)crypto_hash_sha256(digest, got.base, got.size);
    ck_assert_mem_eq(digest, shown, sizeof digest);
}
END_TEST

START_TEST(a_password_shows_nothing_to_check_a_guess_with)
{
    struct template template;
    struct kept kept;
    struct bytes id;

    begin(&template, CKO_SECRET_KEY, CKK_GENERIC_SECRET);
    with_text(&template, CKA_VALUE, "hunter2");
    with_flag(&template, CKA_TOKEN, true);
    with_flag(&template, CKA_QUADHSM_HAND_OUT, true);
    id = make(&kept, &template);
    ck_assert_ptr_null(answer_attribute(0, CKA_CHECK_VALUE));
    ck_assert_ptr_null(answer_attribute(0, CKA_QUADHSM_DIGEST));
    ck_assert_int_eq(bytes_compare(run_hand_out(HSM_ROLE_CU, id, 32, QH_OK), text_span("hunter2")),
                     0);
}
END_TEST

START_TEST(nor_does_a_secret_of_any_type_to_an_auditor)
{
    static const CK_KEY_TYPE types[] = {CKK_GENERIC_SECRET, CKK_SHA_1_HMAC, CKK_SHA256_HMAC};
    struct template template;

    begin(&template, CKO_SECRET_KEY, types[_i]);
    with_text(&template, CKA_VALUE, "739142");
    with_flag(&template, CKA_TOKEN, true);
    with_flag(&template, CKA_PRIVATE, true);
    run_create(HSM_ROLE_CO, &template, QH_OK);
    ck_assert_ptr_nonnull(answer_attribute(0, CKA_CHECK_VALUE));
    run_find(HSM_ROLE_AUDITOR, &empty, none, 0, QH_OK);
    ck_assert_ptr_null(answer_attribute(0, CKA_CHECK_VALUE));
}
END_TEST

START_TEST(the_rules_decide_when_a_key_is_made_and_when_it_leaves)
{
    struct template template;
    struct kept kept;
    struct bytes id;

    begin_leaving(&template);
    id = make(&kept, &template);
    RULES(.fips = 0);
    assert_stays(id, QH_EPOLICY);
    run_create(HSM_ROLE_CO, &template, QH_EPOLICY);
    RULES(.hand_out = 1);
    assert_leaves(id);
    set_export(OBJECT_EXPORT_NEVER);
    assert_stays(id, QH_EPOLICY);
    run_create(HSM_ROLE_CO, &template, QH_EPOLICY);
}
END_TEST

START_TEST(no_state_holds_a_key_back_but_disabling_and_the_mark_do)
{
    struct template template, change;
    struct kept kept, twin;
    struct bytes id, copy;

    begin_leaving(&template);
    with_ulong(&template, CKA_QUADHSM_STATE, LIFECYCLE_PRE_ACTIVE);
    id = make(&kept, &template);
    run_copy(HSM_ROLE_CO, id, none, &empty, QH_OK);
    copy = keep_id(&twin);
    for (CK_ULONG state = LIFECYCLE_PRE_ACTIVE; state <= LIFECYCLE_COMPROMISED; state++) {
        change = empty;
        with_ulong(&change, CKA_QUADHSM_STATE, state);
        run_set(HSM_ROLE_CO, id, none, &change, QH_OK);
        assert_leaves(id);
    }
    set_flag(id, CKA_QUADHSM_DISABLED, true, QH_OK);
    assert_stays(id, QH_EKEYUSE);
    assert_stays(copy, QH_EKEYUSE);
    set_flag(id, CKA_QUADHSM_DISABLED, false, QH_OK);
    assert_leaves(copy);
    set_flag(id, CKA_QUADHSM_APPROVAL, true, QH_OK);
    assert_stays(id, QH_EAPPROVAL);
    assert_stays(copy, QH_EAPPROVAL);
}
END_TEST

START_TEST(no_key_that_exists_becomes_one_that_leaves)
{
    Quadhsm__Mechanism wrap = QUADHSM__MECHANISM__INIT, xor = QUADHSM__MECHANISM__INIT;
    uint8_t zeros[32] = {0};
    struct template template, flag = empty;
    struct kept kept, wrapped;
    struct bytes id;

    begin_aes(&template);
    with_flag(&template, CKA_TOKEN, true);
    with_flag(&template, CKA_EXTRACTABLE, true);
    with_flag(&template, CKA_WRAP, true);
    with_flag(&template, CKA_UNWRAP, true);
    with_flag(&template, CKA_DERIVE, true);
    id = make(&kept, &template);
    assert_stays(id, QH_EUNEXTRACTABLE);
    set_flag(id, CKA_QUADHSM_HAND_OUT, true, QH_EREADONLY);
    with_flag(&flag, CKA_QUADHSM_HAND_OUT, true);
    run_copy(HSM_ROLE_CO, id, none, &flag, QH_EREADONLY);

    wrap.type = CKM_AES_KEY_WRAP;
    run_wrap(HSM_ROLE_CO, id, id, &wrap, QH_OK);
    keep(&wrapped, asked.response->output->data);
    begin_leaving(&template);
    without(&template, CKA_VALUE);
    run_unwrap(HSM_ROLE_CO, id, span(wrapped.base, wrapped.size), &wrap, &template, QH_EREADONLY);
    xor.type = CKM_XOR_BASE_AND_DATA;
    xor.shared_data = (ProtobufCBinaryData){
        sizeof zeros, zeros};
    with_ulong(&template, CKA_VALUE_LEN, 32);
    run_derive(HSM_ROLE_CO, id, none, &xor, &template, QH_EREADONLY);
    ck_assert_uint_eq(stored(), 1);

    without(&template, CKA_QUADHSM_HAND_OUT);
    run_unwrap(HSM_ROLE_CO, id, span(wrapped.base, wrapped.size), &wrap, &template, QH_OK);
    run_derive(HSM_ROLE_CO, id, none, &xor, &template, QH_OK);
}
END_TEST

START_TEST(a_key_that_leaves_protects_no_other_and_needs_a_login)
{
    static const struct {
        CK_ATTRIBUTE_TYPE type;
        bool flag;
    } refused[] = {{CKA_WRAP, true},
                   {CKA_UNWRAP, true},
                   {CKA_DERIVE, true},
                   {CKA_PRIVATE, false},
                   {CKA_TOKEN, false}};
    struct template template, change = empty;
    struct kept kept;
    struct bytes id;

    begin_leaving(&template);
    id = make(&kept, &template);
    with_flag(&change, refused[_i].type, refused[_i].flag);
    run_copy(HSM_ROLE_CO, id, none, &change, QH_ETEMPLATE);
    run_set(HSM_ROLE_CO, id, none, &change, refused[_i].flag ? QH_ETEMPLATE : QH_EREADONLY);
    if (refused[_i].type == CKA_TOKEN) {
        without(&template, CKA_TOKEN);
    }
    with_flag(&template, refused[_i].type, refused[_i].flag);
    run_create(HSM_ROLE_CO, &template, QH_ETEMPLATE);
    ck_assert_uint_eq(run_hand_out(HSM_ROLE_NONE, id, 32, QH_ENOLOGIN).size, 0);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("hand_out");
    TCase *tcase = tcase_create("hand_out");

    tcase_add_checked_fixture(tcase, allow, teardown);
    tcase_add_test(tcase, a_generated_key_has_the_digest_of_the_value_that_leaves);
    tcase_add_test(tcase, a_password_shows_nothing_to_check_a_guess_with);
    tcase_add_loop_test(tcase, nor_does_a_secret_of_any_type_to_an_auditor, 0, 3);
    tcase_add_test(tcase, the_rules_decide_when_a_key_is_made_and_when_it_leaves);
    tcase_add_test(tcase, no_state_holds_a_key_back_but_disabling_and_the_mark_do);
    tcase_add_test(tcase, no_key_that_exists_becomes_one_that_leaves);
    tcase_add_loop_test(tcase, a_key_that_leaves_protects_no_other_and_needs_a_login, 0, 5);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
