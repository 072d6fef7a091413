/* Tests ML-KEM with known answers, every parameter set, and wrong ciphertexts. */
#include "crypto/mech/mech.h"

#include "tests/unit/fixture/pq_fixture.h"
#include "tests/unit/fixture/pq_known.h"

static const struct mech_params params = {.type = CKM_ML_KEM};

START_TEST(the_secret_is_that_of_the_standard)
{
    NEED_POST_QUANTUM();
    for (size_t i = 0; i < sizeof known_secrets / sizeof known_secrets[0]; i++) {
        const struct known_secret *known = &known_secrets[i];
        struct secret *value;
        struct pair pair;

        assert_ok(key_pq_import_private(CKK_ML_KEM, known->set, (struct bytes){NULL, 0},
                                        hex(known->private_key), &pair.material, &pair.public));
        pair_open(&pair, CKK_ML_KEM);
        assert_ok(mech_decapsulate(pair.private_key, &params, hex(known->ciphertext), &value));
        assert_bytes(view(value), hex(known->secret));
        secret_free(value);
        pair_close(&pair);
    }
}
END_TEST

START_TEST(both_sides_get_the_same_secret)
{
    NEED_POST_QUANTUM();
    for (CK_ULONG set = CKP_ML_KEM_512; set <= CKP_ML_KEM_1024; set++) {
        uint8_t ciphertext[MECH_KEM_CIPHERTEXT_SIZE_MAX];
        struct secret *ours, *theirs;
        struct pair pair;
        size_t size;

        pair_make_pq(&pair, CKK_ML_KEM, set);
        assert_ok(mech_encapsulate(pair.public_key, &params, ciphertext, sizeof ciphertext, &size,
                                   &ours));
        ck_assert_uint_eq(size, pq_set_find(CKK_ML_KEM, set)->output_size);
        assert_ok(mech_decapsulate(pair.private_key, &params, whole(ciphertext, size), &theirs));
        assert_bytes(view(ours), view(theirs));
        secret_free(theirs);
        ciphertext[0] ^= 1;
        assert_ok(mech_decapsulate(pair.private_key, &params, whole(ciphertext, size), &theirs));
        ck_assert_int_ne(bytes_compare(view(ours), view(theirs)), 0);
        secret_free(theirs);
        secret_free(ours);
        ck_assert_int_eq(
            mech_decapsulate(pair.private_key, &params, whole(ciphertext, size - 1), &theirs),
            QH_ECIPHERTEXTSIZE);
        ck_assert_int_eq(
            mech_decapsulate(pair.public_key, &params, whole(ciphertext, size), &theirs),
            QH_EKEYTYPE);
        ck_assert_int_eq(
            mech_encapsulate(pair.public_key, &params, ciphertext, size - 1, &size, &ours),
            QH_EROOM);
        pair_close(&pair);
    }
}
END_TEST

START_TEST(other_keys_and_mechanisms_are_refused)
{
    const struct mech_params other = {.type = CKM_ML_DSA};
    struct key *key = secret_key(CKK_AES, hex("00112233445566778899aabbccddeeff"));
    struct secret *value;

    ck_assert_int_eq(mech_decapsulate(key, &params, text_bytes("x"), &value), QH_EKEYTYPE);
    ck_assert_int_eq(mech_decapsulate(key, &other, text_bytes("x"), &value), QH_EMECHANISM);
    key_free(key);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("mech_kem");
    TCase *tests = tcase_create("mech_kem");

    tcase_add_test(tests, the_secret_is_that_of_the_standard);
    tcase_add_test(tests, both_sides_get_the_same_secret);
    tcase_add_test(tests, other_keys_and_mechanisms_are_refused);
    suite_add_tcase(suite, tests);
    return test_main(suite);
}
