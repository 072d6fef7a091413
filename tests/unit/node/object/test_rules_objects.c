/* Tests that a partition's rules apply to every way of creating or using a key. */
#include "hsm/rules_judge.h"

#include "tests/unit/fixture/handler_fixture.h"

static const uint8_t p384_params[] = {0x06, 0x05, 0x2b, 0x81, 0x04, 0x00, 0x22};

/* ---- made ---- */

static void generate_rsa(unsigned bits, enum qh_err err)
{
    struct template template = empty, private_template = empty;

    with_ulong(&template, CKA_MODULUS_BITS, bits);
    run_generate(HSM_ROLE_CO, CKM_RSA_PKCS_KEY_PAIR_GEN, &template, &private_template, err);
}

static void generate_ec(struct bytes params, bool token, enum qh_err err)
{
    struct template template = empty, private_template = empty;

    with(&template, CKA_EC_PARAMS, params);
    with_flag(&private_template, CKA_TOKEN, token);
    run_generate(HSM_ROLE_CO, CKM_EC_KEY_PAIR_GEN, &template, &private_template, err);
}

START_TEST(generated_keys_have_their_least_size)
{
    struct bytes p256 = span(p256_params, sizeof p256_params);

    RULES(.rsa_bits_min = 2050, .ec_bits_min = 257);
    generate_rsa(2048, QH_EKEYSIZE);
    ck_assert_int_ne(place, REQUEST_PRIMES); /* no primes were generated */
    generate_ec(p256, false, QH_EKEYSIZE);
    generate_ec(p256, true, QH_EKEYSIZE);
    ck_assert_uint_eq(stored(), 0);
    generate_ec(span(p384_params, sizeof p384_params), true, QH_OK);
    RULES(.rsa_bits_min = 2048, .ec_bits_min = 256);
    generate_rsa(2048, QH_OK);
    generate_ec(p256, true, QH_OK);
}
END_TEST

START_TEST(keys_are_made_by_mechanisms_of_the_list)
{
    struct template template = empty;

    with_ulong(&template, CKA_VALUE_LEN, 32);
    RULES(.mechanism_count = 1, .mechanisms = {CKM_AES_CBC});
    run_generate(HSM_ROLE_CO, CKM_AES_KEY_GEN, &template, &empty, QH_EMECHANISM);
    RULES(.mechanism_count = 2, .mechanisms = {CKM_AES_CBC, CKM_AES_KEY_GEN});
    run_generate(HSM_ROLE_CO, CKM_AES_KEY_GEN, &template, &empty, QH_OK);
}
END_TEST

/* Imports a secret of @size bytes, and expects @err. */
static void import_secret(size_t size, enum qh_err err)
{
    static const uint8_t value[32] = {7};
    struct template template;

    begin(&template, CKO_SECRET_KEY, CKK_GENERIC_SECRET);
    with(&template, CKA_VALUE, span(value, size));
    with_flag(&template, CKA_DERIVE, true);
    with_flag(&template, CKA_EXTRACTABLE, true);
    run_create(HSM_ROLE_CO, &template, err);
}

START_TEST(imported_and_copied_keys_obey_fips)
{
    struct kept kept;
    struct bytes session;

    import_secret(13, QH_OK);
    session = keep_session(&kept);
    RULES(.fips = true);
    import_secret(13, QH_EKEYSIZE);
    import_secret(14, QH_OK);
    run_copy(HSM_ROLE_CO, none, session, &empty, QH_EKEYSIZE);
}
END_TEST

/* ---- keys under keys ---- */

static struct bytes make_aes(struct kept *kept)
{
    struct template template;

    begin_aes(&template);
    with_flag(&template, CKA_WRAP, true);
    with_flag(&template, CKA_UNWRAP, true);
    with_flag(&template, CKA_DERIVE, true);
    with_flag(&template, CKA_EXTRACTABLE, true);
    run_create(HSM_ROLE_CO, &template, QH_OK);
    return keep_session(kept);
}

START_TEST(keys_are_wrapped_and_unwrapped_by_what_is_allowed)
{
    Quadhsm__Mechanism cbc, kwp;
    struct template template;
    struct kept key, wrapped;
    struct bytes aes = make_aes(&key), bytes;
    uint8_t iv[16] = {1};

    quadhsm__mechanism__init(&cbc);
    quadhsm__mechanism__init(&kwp);
    cbc.type = CKM_AES_CBC_PAD;
    cbc.iv = (ProtobufCBinaryData){sizeof iv, iv};
    kwp.type = CKM_AES_KEY_WRAP_KWP;
    run_wrap(HSM_ROLE_CO, aes, aes, &cbc, QH_OK);
    bytes = answer_output();
    memcpy(wrapped.base, bytes.base, bytes.size);
    bytes.base = wrapped.base;
    begin(&template, CKO_SECRET_KEY, CKK_AES);
    run_unwrap(HSM_ROLE_CO, aes, bytes, &cbc, &template, QH_OK);
    RULES(.fips = true);
    run_wrap(HSM_ROLE_CO, aes, aes, &cbc, QH_EMECHANISM);
    run_unwrap(HSM_ROLE_CO, aes, bytes, &cbc, &template, QH_EMECHANISM);
    run_wrap(HSM_ROLE_CO, aes, aes, &kwp, QH_OK);
}
END_TEST

START_TEST(keys_are_derived_by_what_is_allowed)
{
    uint8_t info[] = {1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16};
    Quadhsm__Mechanism data;
    struct template template;
    struct kept key;
    struct bytes aes = make_aes(&key);

    quadhsm__mechanism__init(&data);
    data.type = CKM_XOR_BASE_AND_DATA;
    data.shared_data = (ProtobufCBinaryData){sizeof info, info};
    begin(&template, CKO_SECRET_KEY, CKK_GENERIC_SECRET);
    RULES(.mechanism_count = 1, .mechanisms = {CKM_HKDF_DERIVE});
    run_derive(HSM_ROLE_CO, aes, none, &data, &template, QH_EMECHANISM);
    ck_assert_ptr_nonnull(strstr(asked.response->detail, "\"mechanisms\""));
    RULES(.mechanism_count = 1, .mechanisms = {CKM_XOR_BASE_AND_DATA});
    run_derive(HSM_ROLE_CO, aes, none, &data, &template, ANY_ERR);
    ck_assert_int_ne(answered, QH_EMECHANISM);
}
END_TEST

/* ---- used ---- */

static struct object *make_ec_key(void)
{
    struct template template = empty;
    struct mech_params params = {.type = CKM_EC_KEY_PAIR_GEN};
    struct object *public_key, *key;

    with(&template, CKA_EC_PARAMS, span(p256_params, sizeof p256_params));
    ck_assert_int_eq(object_generate(&params, all_of(&template), all_of(&empty), &public_key, &key),
                     QH_OK);
    object_free(public_key);
    return key;
}

START_TEST(a_short_key_only_processes_what_exists)
{
    const struct rules strict = {.ec_bits_min = 257}, exact = {.ec_bits_min = 256};
    const struct mech_params params = {.type = CKM_ECDSA};
    struct object *key = make_ec_key();
    const char *why = NULL;

    ck_assert_int_eq(rules_judge_use(&strict, key, OBJECT_SIGN, &params, none, &why), QH_EKEYSIZE);
    ck_assert_ptr_nonnull(strstr(why, "\"ec-min\""));
    ck_assert_int_eq(rules_judge_use(&strict, key, OBJECT_VERIFY, &params, none, &why), QH_OK);
    ck_assert_int_eq(rules_judge_use(&exact, key, OBJECT_SIGN, &params, none, &why), QH_OK);
    object_free(key);
}
END_TEST

START_TEST(a_hash_is_signed_if_its_mechanism_is_allowed)
{
    static const uint8_t hash[32];
    const struct rules rules = {.mechanism_count = 1, .mechanisms = {CKM_ECDSA_SHA256}};
    const struct mech_params params = {.type = CKM_ECDSA};
    struct object *key = make_ec_key();
    const char *why = NULL;

    ck_assert_int_eq(
        rules_judge_use(&rules, key, OBJECT_SIGN, &params, span(hash, sizeof hash), &why), QH_OK);
    ck_assert_int_eq(rules_judge_use(&rules, key, OBJECT_SIGN, &params, span(hash, 20), &why),
                     QH_EMECHANISM);
    object_free(key);
}
END_TEST

/* ---- how many ---- */

START_TEST(a_partition_is_full_when_its_rule_says_so)
{
    struct template template;

    RULES(.objects_max = 2);
    for (unsigned i = 0; i < 3; i++) {
        begin_token_key(&template, "label", false);
        run_create(HSM_ROLE_CO, &template, i < 2 ? QH_OK : QH_ELIMIT);
    }
    ck_assert_uint_eq(stored(), 2);
    begin_aes(&template);
    run_create(HSM_ROLE_CO, &template, QH_OK); /* a session object takes no room */
    RULES(.objects_max = 3);
    begin_token_key(&template, "label", false);
    run_create(HSM_ROLE_CO, &template, QH_OK);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("rules_objects");
    TCase *tcase = tcase_create("rules_objects");

    tcase_set_timeout(tcase, 60.0);
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, generated_keys_have_their_least_size);
    tcase_add_test(tcase, keys_are_made_by_mechanisms_of_the_list);
    tcase_add_test(tcase, imported_and_copied_keys_obey_fips);
    tcase_add_test(tcase, keys_are_wrapped_and_unwrapped_by_what_is_allowed);
    tcase_add_test(tcase, keys_are_derived_by_what_is_allowed);
    tcase_add_test(tcase, a_short_key_only_processes_what_exists);
    tcase_add_test(tcase, a_hash_is_signed_if_its_mechanism_is_allowed);
    tcase_add_test(tcase, a_partition_is_full_when_its_rule_says_so);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
