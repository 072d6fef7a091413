/* Tests post-quantum keys: known answers, the forms of PKCS#8, and invalid input. */
#include "crypto/key/pq.h"

#include "tests/unit/fixture/pq_fixture.h"
#include "tests/unit/fixture/pq_known.h"

#define COUNT(array) (sizeof(array) / sizeof((array)[0]))

static const struct bytes none;

START_TEST(a_seed_gives_the_key_of_the_standard)
{
    NEED_POST_QUANTUM();
    for (size_t i = 0; i < COUNT(known_keys); i++) {
        const struct known_key *known = &known_keys[i];
        struct secret *material, *block;
        struct bytes seed, value;
        struct key_public public;

        assert_ok(key_pq_import_private(known->type, known->set, hex(known->seed), none, &material,
                                        &public));
        ck_assert_uint_eq(public.parameter_set, known->set);
        assert_sha256(public.value, known->public_sha256);
        assert_ok(key_pq_parts(known->type, view(material), &seed, &value, &block));
        assert_bytes(seed, hex(known->seed));
        assert_sha256(value, known->private_sha256);
        secret_free(block);
        secret_free(material);
        free(public.block);
    }
}
END_TEST

START_TEST(a_value_of_slh_dsa_has_its_public_key)
{
    NEED_POST_QUANTUM();
    for (size_t i = 0; i < COUNT(known_slh_dsa); i++) {
        struct bytes value = hex(known_slh_dsa[i].private_key);
        CK_ULONG set = known_slh_dsa[i].set;
        struct secret *material;
        struct key_public public;

        assert_ok(key_pq_import_private(CKK_SLH_DSA, set, none, value, &material, &public));
        assert_bytes(public.value, whole(value.base + value.size / 2, value.size / 2));
        secret_free(material);
        free(public.block);
        ((uint8_t *)(uintptr_t)value.base)[value.size - 1] ^= 1;
        ck_assert_int_eq(key_pq_import_private(CKK_SLH_DSA, set, none, value, &material, &public),
                         QH_EATTRVALUE);
    }
}
END_TEST

/* The same key from its seed, from its value, and from both. */
START_TEST(a_key_is_imported_from_its_seed_its_value_or_both)
{
    static const struct {
        CK_KEY_TYPE type;
        CK_ULONG set;
    } cases[] = {{CKK_ML_DSA, CKP_ML_DSA_44}, {CKK_ML_KEM, CKP_ML_KEM_1024}};

    NEED_POST_QUANTUM();
    for (size_t i = 0; i < COUNT(cases); i++) {
        CK_KEY_TYPE type = cases[i].type;
        struct secret *material, *again, *block;
        struct key_public public, other;
        struct bytes seed, value;

        assert_ok(key_pq_generate(type, cases[i].set, &material, &public));
        ck_assert_uint_lt(secret_size(material), 100); /* only the seed is stored */
        assert_ok(key_pq_parts(type, view(material), &seed, &value, &block));
        assert_ok(key_pq_import_private(type, cases[i].set, seed, value, &again, &other));
        assert_bytes(view(again), view(material));
        secret_free(again);
        free(other.block);
        assert_ok(key_pq_import_private(type, cases[i].set, none, value, &again, &other));
        assert_bytes(other.spki, public.spki);
        secret_free(again);
        free(other.block);
        secret_bytes(block)[0] ^= 1;
        ck_assert_int_eq(key_pq_import_private(type, cases[i].set, seed, value, &again, &other),
                         QH_EATTRVALUE);
        ck_assert_int_eq(key_pq_import_private(type, cases[i].set, none, none, &again, &other),
                         QH_EATTRVALUE);
        ck_assert_int_eq(key_pq_import_private(type, cases[i].set, none,
                                               whole(value.base, value.size - 1), &again, &other),
                         QH_EATTRVALUE);
        secret_free(block);
        secret_free(material);
        free(public.block);
    }
}
END_TEST

/* OpenSSL writes the seed and the value, and reads what we write. */
START_TEST(openssl_and_we_read_each_others_keys)
{
    static const struct {
        CK_KEY_TYPE type;
        CK_ULONG set;
    } cases[] = {{CKK_ML_DSA, CKP_ML_DSA_65},
                 {CKK_ML_KEM, CKP_ML_KEM_768},
                 {CKK_SLH_DSA, CKP_SLH_DSA_SHAKE_128F}};

    NEED_POST_QUANTUM();
    for (size_t i = 0; i < COUNT(cases); i++) {
        struct secret *again;
        struct key_public public;
        uint8_t *written = NULL;
        PKCS8_PRIV_KEY_INFO *info;
        EVP_PKEY *pkey, *other;
        struct pair pair;
        int size;

        pair_make_pq(&pair, cases[i].type, cases[i].set);
        pkey = openssl_private(&pair);
        other = openssl_public(&pair);
        ck_assert_int_eq(EVP_PKEY_eq(pkey, other), 1);
        info = EVP_PKEY2PKCS8(pkey);
        size = i2d_PKCS8_PRIV_KEY_INFO(info, &written);
        ck_assert_int_gt(size, 0);
        ck_assert(key_pq_is_pkcs8(whole(written, (size_t)size)));
        assert_ok(key_import_pkcs8(cases[i].type, whole(written, (size_t)size), &again, &public));
        assert_bytes(view(again), view(pair.material));
        assert_bytes(public.spki, pair.public.spki);
        secret_free(again);
        free(public.block);
        OPENSSL_free(written);
        PKCS8_PRIV_KEY_INFO_free(info);
        EVP_PKEY_free(pkey);
        EVP_PKEY_free(other);
        pair_close(&pair);
    }
}
END_TEST

START_TEST(a_public_key_needs_its_size)
{
    struct key_public public, again;
    struct secret *material;

    NEED_POST_QUANTUM();
    assert_ok(key_pq_generate(CKK_ML_DSA, CKP_ML_DSA_87, &material, &public));
    assert_ok(key_pq_import_public(CKK_ML_DSA, CKP_ML_DSA_87, public.value, &again));
    assert_bytes(again.spki, public.spki);
    free(again.block);
    ck_assert_int_eq(key_pq_import_public(CKK_ML_DSA, CKP_ML_DSA_87,
                                          whole(public.value.base, public.value.size - 1), &again),
                     QH_EATTRVALUE);
    ck_assert_int_eq(key_pq_import_public(CKK_ML_DSA, CKP_ML_DSA_65, public.value, &again),
                     QH_EATTRVALUE);
    secret_free(material);
    free(public.block);
}
END_TEST

/* PKCS#8 of ML-DSA-44 with a seed of 32 bytes. */
#define SEED_KEY                                       \
    "3034020100300b060960864801650304031104228020"     \
    "2a2a2a2a2a2a2a2a2a2a2a2a2a2a2a2a2a2a2a2a2a2a2a2a" \
    "2a2a2a2a2a2a2a2a"

START_TEST(pkcs8_is_recognised_without_openssl)
{
    struct bytes key = hex(SEED_KEY);

    ck_assert(key_pq_is_pkcs8(key));
    ck_assert(!key_pq_is_pkcs8(whole(key.base, key.size - 1)));
    ck_assert(!key_pq_is_pkcs8(none));
    ((uint8_t *)(uintptr_t)key.base)[17] = 0x10; /* another algorithm */
    ck_assert(!key_pq_is_pkcs8(key));
}
END_TEST

START_TEST(an_older_openssl_refuses_and_the_seed_stays_readable)
{
    struct bytes key = hex(SEED_KEY), seed, value;
    struct key_public public;
    struct secret *material, *block;
    struct key *opened;
    bool old = !key_pq_available();

    assert_ok(secret_setup());
    assert_ok(key_pq_parts(CKK_ML_DSA, key, &seed, &value, &block));
    ck_assert_uint_eq(seed.size, 32);
    ck_assert_uint_eq(value.size, old ? 0 : 2560);
    secret_free(block);
    ck_assert_int_eq(key_pq_generate(CKK_ML_DSA, 4, &material, &public), QH_EATTRVALUE);
    if (old) {
        ck_assert_int_eq(key_pq_generate(CKK_ML_DSA, CKP_ML_DSA_44, &material, &public),
                         QH_EUNSUPPORTED);
        ck_assert_int_eq(key_open(CKO_PRIVATE_KEY, CKK_ML_DSA, key, &opened), QH_EUNSUPPORTED);
        ck_assert_int_eq(key_import_pkcs8(CKK_ML_DSA, key, &material, &public), QH_EUNSUPPORTED);
    }
    ck_assert_int_eq(key_open(CKO_PRIVATE_KEY, CKK_ML_KEM, key, &opened), QH_EKEYTYPE);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("key_pq");
    TCase *tests = tcase_create("key_pq");

    tcase_set_timeout(tests, 60);
    tcase_add_test(tests, a_seed_gives_the_key_of_the_standard);
    tcase_add_test(tests, a_value_of_slh_dsa_has_its_public_key);
    tcase_add_test(tests, a_key_is_imported_from_its_seed_its_value_or_both);
    tcase_add_test(tests, openssl_and_we_read_each_others_keys);
    tcase_add_test(tests, a_public_key_needs_its_size);
    tcase_add_test(tests, pkcs8_is_recognised_without_openssl);
    tcase_add_test(tests, an_older_openssl_refuses_and_the_seed_stays_readable);
    suite_add_tcase(suite, tests);
    return test_main(suite);
}
