/* Tests that post-quantum keys need support on all data nodes, and that they sign and share
 * secrets. */
#include <stdio.h>

#include "crypto/key/pq.h"
#include "tests/unit/fixture/handler_fixture.h"

#define SIGNATURE_SIZE 49856u /* of SLH-DSA-SHA2-256f */

static Quadhsm__Mechanism of_type(CK_MECHANISM_TYPE type)
{
    Quadhsm__Mechanism mechanism;

    quadhsm__mechanism__init(&mechanism);
    mechanism.type = type;
    return mechanism;
}

static void generate(CK_MECHANISM_TYPE type, CK_ULONG set, bool token, enum qh_err err)
{
    struct template template = {.count = 0}, private_template = {.count = 0};

    with_ulong(&template, CKA_PARAMETER_SET, set);
    with_flag(&template, CKA_TOKEN, token);
    with_flag(&private_template, CKA_TOKEN, token);
    run_generate(HSM_ROLE_CO, type, &template, &private_template, err);
}

START_TEST(there_is_no_key_before_all_data_nodes_can_use_it)
{
    enum qh_err without = QH_EUNSUPPORTED;

    set_format(5);
    generate(CKM_ML_DSA_KEY_PAIR_GEN, CKP_ML_DSA_44, true, without);
    set_abilities(1, 1);
    set_abilities(2, 0);
    generate(CKM_ML_DSA_KEY_PAIR_GEN, CKP_ML_DSA_44, true, without);
    generate(CKM_ML_DSA_KEY_PAIR_GEN, CKP_ML_DSA_44, false, without);
    ck_assert_uint_eq(stored(), 0);
    set_abilities(2, 1);
    generate(CKM_ML_DSA_KEY_PAIR_GEN, CKP_ML_DSA_44, true, key_pq_available() ? QH_OK : without);
    set_format(4);
    generate(CKM_ML_DSA_KEY_PAIR_GEN, CKP_ML_DSA_44, true, without);
}
END_TEST

/* Each new key passes the same check. Without OpenSSL 3.5, its making fails before that. */
START_TEST(a_hold_keeps_out_the_keys_that_it_does_not_allow)
{
    static const uint8_t seed[32] = {4};
    enum qh_err expected = _i == 1 && key_pq_available() ? QH_OK : QH_EUNSUPPORTED;
    struct template template;

    set_hold((unsigned)_i);
    set_abilities(1, 1);
    generate(CKM_ML_DSA_KEY_PAIR_GEN, CKP_ML_DSA_44, true, expected);
    generate(CKM_ML_DSA_KEY_PAIR_GEN, CKP_ML_DSA_44, false, expected);
    begin(&template, CKO_PRIVATE_KEY, CKK_ML_DSA);
    with_ulong(&template, CKA_PARAMETER_SET, CKP_ML_DSA_44);
    with(&template, CKA_SEED, span(seed, sizeof seed));
    run_create(HSM_ROLE_CO, &template, expected);
}
END_TEST

START_TEST(a_key_is_imported_on_a_worker)
{
    static const uint8_t seed[32] = {4};
    struct template template;

    set_format(5);
    set_abilities(1, 1);
    begin(&template, CKO_PRIVATE_KEY, CKK_ML_DSA);
    with_ulong(&template, CKA_PARAMETER_SET, CKP_ML_DSA_44);
    with(&template, CKA_SEED, span(seed, sizeof seed));
    run_create(HSM_ROLE_CO, &template, key_pq_available() ? QH_OK : QH_EUNSUPPORTED);
    ck_assert_int_eq(place, REQUEST_WORKER);
}
END_TEST

START_TEST(a_large_signature_fits_into_the_answer)
{
    Quadhsm__Mechanism mechanism = of_type(CKM_SLH_DSA);
    struct kept key;

    if (!key_pq_available()) {
        (void)puts("skipped: OpenSSL 3.5 is needed");
        return;
    }
    set_format(5);
    set_abilities(1, 1);
    generate(CKM_SLH_DSA_KEY_PAIR_GEN, CKP_SLH_DSA_SHA2_256F, true, QH_OK);
    (void)keep(&key, answer_object(1)->ref->id);
    run_sign(HSM_ROLE_CU, span(key.base, key.size), &mechanism, text_span("data"), QH_OK);
    ck_assert_int_eq(place, REQUEST_WORKER);
    ck_assert_uint_eq(answer_output().size, SIGNATURE_SIZE);
}
END_TEST

START_TEST(both_sides_of_an_encapsulation_get_the_same_key)
{
    Quadhsm__Mechanism mechanism = of_type(CKM_ML_KEM);
    struct kept public, private, ciphertext, check;
    struct template template;

    if (!key_pq_available()) {
        (void)puts("skipped: OpenSSL 3.5 is needed");
        return;
    }
    set_format(5);
    set_abilities(1, 1);
    generate(CKM_ML_KEM_KEY_PAIR_GEN, CKP_ML_KEM_768, true, QH_OK);
    (void)keep(&public, answer_object(0)->ref->id);
    (void)keep(&private, answer_object(1)->ref->id);
    for (unsigned token = 0; token < 2; token++) {
        const Quadhsm__Encapsulated *made;

        begin(&template, CKO_SECRET_KEY, CKK_AES);
        with_flag(&template, CKA_TOKEN, token == 1);
        made = run_encapsulate(HSM_ROLE_CO, span(public.base, public.size), &mechanism, &template,
                               QH_OK);
        ck_assert_uint_eq(made->ciphertext.len, 1088);
        ck_assert_uint_eq(made->object->ref->id.len, token == 1 ? OBJECT_ID_SIZE : 0);
        (void)keep(&ciphertext, made->ciphertext);
        for (size_t i = 0; i < made->object->n_attributes; i++) {
            if (made->object->attributes[i]->type == CKA_CHECK_VALUE) {
                (void)keep(&check, made->object->attributes[i]->value);
            }
        }
        run_decapsulate(HSM_ROLE_CO, span(private.base, private.size), &mechanism,
                        span(ciphertext.base, ciphertext.size), &template, QH_OK);
        ck_assert_int_eq(
            bytes_compare(answer_value(0, CKA_CHECK_VALUE), span(check.base, check.size)), 0);
        run_decapsulate(HSM_ROLE_CO, span(private.base, private.size), &mechanism,
                        span(ciphertext.base, ciphertext.size - 1), &template, QH_ECIPHERTEXTSIZE);
    }
    run_decapsulate(HSM_ROLE_NONE, span(private.base, private.size), &mechanism,
                    span(ciphertext.base, ciphertext.size), &template, QH_ENOLOGIN);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("handle_pq");
    TCase *tests = tcase_create("handle_pq");

    tcase_add_checked_fixture(tests, setup, teardown);
    tcase_set_timeout(tests, 60);
    tcase_add_test(tests, there_is_no_key_before_all_data_nodes_can_use_it);
    tcase_add_loop_test(tests, a_hold_keeps_out_the_keys_that_it_does_not_allow, 0, 2);
    tcase_add_test(tests, a_key_is_imported_on_a_worker);
    tcase_add_test(tests, a_large_signature_fits_into_the_answer);
    tcase_add_test(tests, both_sides_of_an_encapsulation_get_the_same_key);
    suite_add_tcase(suite, tests);
    return test_main(suite);
}
