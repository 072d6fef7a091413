/* Tests ML-DSA and SLH-DSA against known answers and OpenSSL, with every parameter set and every
 * hash. */
#include "crypto/mech/mech.h"

#include "tests/unit/fixture/pq_fixture.h"
#include "tests/unit/fixture/pq_known.h"

#define COUNT(array) (sizeof(array) / sizeof((array)[0]))
#define SEED_2A "2a2a2a2a2a2a2a2a2a2a2a2a2a2a2a2a2a2a2a2a2a2a2a2a2a2a2a2a2a2a2a2a"

static uint8_t signature[PQ_SIGNATURE_SIZE_MAX];

static struct bytes sign(const struct pair *pair, const struct mech_params *params,
                         struct bytes data)
{
    size_t size;

    assert_ok(mech_sign(pair->private_key, params, data, signature, sizeof signature, &size));
    ck_assert_uint_eq(size, mech_signature_size(pair->private_key, params));
    return whole(signature, size);
}

START_TEST(deterministic_signatures_are_those_of_wycheproof)
{
    NEED_POST_QUANTUM();
    for (size_t i = 0; i < COUNT(known_signatures); i++) {
        const struct known_signature *known = &known_signatures[i];
        struct mech_params params = {.type = CKM_ML_DSA,
                                     .hedge = CKH_DETERMINISTIC_REQUIRED,
                                     .context = hex(known->context)};
        struct pair pair;

        assert_ok(key_pq_import_private(CKK_ML_DSA, known->set, hex(SEED_2A),
                                        (struct bytes){NULL, 0}, &pair.material, &pair.public));
        pair_open(&pair, CKK_ML_DSA);
        assert_sha256(sign(&pair, &params, text_bytes("Hello world")), known->signature_sha256);
        pair_close(&pair);
    }
}
END_TEST

static void check_set(CK_KEY_TYPE type, CK_MECHANISM_TYPE mechanism, CK_ULONG set)
{
    struct mech_params params = {.type = mechanism}, other = params;
    struct bytes data = text_bytes("data"), made;
    struct pair pair;

    pair_make_pq(&pair, type, set);
    made = sign(&pair, &params, data);
    assert_ok(mech_verify(pair.public_key, &params, data, made));
    ck_assert_int_eq(mech_verify(pair.public_key, &params, text_bytes("date"), made),
                     QH_ESIGNATURE);
    ck_assert_int_eq(mech_verify(pair.public_key, &params, data, whole(made.base, made.size - 1)),
                     QH_ESIGNATURESIZE);
    other.context = text_bytes("context");
    ck_assert_int_eq(mech_verify(pair.public_key, &other, data, made), QH_ESIGNATURE);
    pair_close(&pair);
}

START_TEST(every_set_of_ml_dsa_signs)
{
    NEED_POST_QUANTUM();
    for (CK_ULONG set = CKP_ML_DSA_44; set <= CKP_ML_DSA_87; set++) {
        check_set(CKK_ML_DSA, CKM_ML_DSA, set);
    }
}
END_TEST

START_TEST(every_set_of_slh_dsa_signs)
{
    NEED_POST_QUANTUM();
    for (CK_ULONG set = CKP_SLH_DSA_SHA2_128S; set <= CKP_SLH_DSA_SHAKE_256F; set++) {
        check_set(CKK_SLH_DSA, CKM_SLH_DSA, set);
    }
}
END_TEST

/* The hash may be computed here, or by the caller. */
static void check_hash(const struct pair *pair, CK_MECHANISM_TYPE type, CK_MECHANISM_TYPE plain)
{
    const struct mech_info *info = mech_find(type);
    struct mech_params params = {.type = type, .context = text_bytes("here")};
    struct mech_params hashed = {
        .type = plain, .hash = info->digest, .context = text_bytes("here")};
    struct bytes data = text_bytes("data"), made = sign(pair, &params, data);
    uint8_t hash[MECH_DIGEST_SIZE_MAX];
    struct mech_digest *digest;
    size_t size;

    assert_ok(mech_verify(pair->public_key, &params, data, made));
    if (info->digest == CK_UNAVAILABLE_INFORMATION) {
        return;
    }
    ck_assert_uint_eq(info->plain, plain);
    assert_ok(mech_digest_new(info->digest, &digest));
    assert_ok(mech_digest_update(digest, data));
    assert_ok(mech_digest_final(digest, hash, &size));
    mech_digest_free(digest);
    assert_ok(mech_verify(pair->public_key, &hashed, whole(hash, size), made));
    ck_assert_int_eq(mech_verify(pair->public_key, &hashed, whole(hash, size - 1), made),
                     QH_EDATASIZE);
}

START_TEST(every_hash_can_be_signed)
{
    struct pair ml, slh;

    NEED_POST_QUANTUM();
    pair_make_pq(&ml, CKK_ML_DSA, CKP_ML_DSA_44);
    pair_make_pq(&slh, CKK_SLH_DSA, CKP_SLH_DSA_SHA2_128F);
    for (CK_MECHANISM_TYPE i = 0; i <= CKM_HASH_ML_DSA_SHAKE256 - CKM_HASH_ML_DSA_SHA224; i++) {
        check_hash(&ml, CKM_HASH_ML_DSA_SHA224 + i, CKM_HASH_ML_DSA);
        check_hash(&slh, CKM_HASH_SLH_DSA_SHA224 + i, CKM_HASH_SLH_DSA);
    }
    pair_close(&ml);
    pair_close(&slh);
}
END_TEST

START_TEST(hedged_signatures_differ_and_deterministic_ones_do_not)
{
    static const uint32_t hedges[] = {CKH_HEDGE_PREFERRED, CKH_HEDGE_REQUIRED,
                                      CKH_DETERMINISTIC_REQUIRED};
    struct pair pair;

    NEED_POST_QUANTUM();
    pair_make_pq(&pair, CKK_ML_DSA, CKP_ML_DSA_65);
    for (size_t i = 0; i < COUNT(hedges); i++) {
        struct mech_params params = {.type = CKM_ML_DSA, .hedge = hedges[i]};
        struct bytes made = sign(&pair, &params, text_bytes("data"));
        uint8_t first[64];

        memcpy(first, made.base, sizeof first);
        made = sign(&pair, &params, text_bytes("data"));
        ck_assert_int_eq(memcmp(first, made.base, sizeof first) == 0,
                         hedges[i] == CKH_DETERMINISTIC_REQUIRED);
    }
    pair_close(&pair);
}
END_TEST

START_TEST(wrong_parameters_are_refused)
{
    static const uint8_t context[MECH_CONTEXT_SIZE_MAX + 1];
    struct mech_params params = {.type = CKM_ML_DSA, .context = {context, sizeof context}};
    struct mech_params hashed = {.type = CKM_HASH_ML_DSA, .hash = CKM_SHA_1};
    struct pair pair;
    size_t size;

    NEED_POST_QUANTUM();
    pair_make_pq(&pair, CKK_ML_DSA, CKP_ML_DSA_44);
    ck_assert_int_eq(mech_sign(pair.private_key, &params, text_bytes("data"), signature,
                               sizeof signature, &size),
                     QH_EPARAMETER);
    params.context.size--;
    assert_ok(mech_verify(pair.public_key, &params, text_bytes("data"),
                          sign(&pair, &params, text_bytes("data"))));
    params.hedge = CKH_DETERMINISTIC_REQUIRED + 1;
    ck_assert_int_eq(mech_sign(pair.private_key, &params, text_bytes("data"), signature,
                               sizeof signature, &size),
                     QH_EPARAMETER);
    params.hedge = 0;
    ck_assert_int_eq(
        mech_sign(pair.private_key, &params, text_bytes("data"), signature, 2419, &size), QH_EROOM);
    ck_assert_int_eq(mech_sign(pair.private_key, &hashed, whole(context, 20), signature,
                               sizeof signature, &size),
                     QH_EPARAMETER);
    ck_assert_int_eq(
        mech_sign(pair.public_key, &params, text_bytes("data"), signature, sizeof signature, &size),
        QH_EKEYTYPE);
    pair_close(&pair);
}
END_TEST

START_TEST(openssl_and_we_verify_each_others_signatures)
{
    struct mech_params params = {.type = CKM_ML_DSA};
    struct bytes data = text_bytes("data"), made;
    size_t size = sizeof signature;
    EVP_PKEY *private, *public;
    struct pair pair;
    EVP_MD_CTX *ctx;

    NEED_POST_QUANTUM();
    pair_make_pq(&pair, CKK_ML_DSA, CKP_ML_DSA_87);
    private = openssl_private(&pair);
    public = openssl_public(&pair);
    made = sign(&pair, &params, data);
    ctx = EVP_MD_CTX_new();
    ck_assert_int_eq(EVP_DigestVerifyInit_ex(ctx, NULL, NULL, NULL, NULL, public, NULL), 1);
    ck_assert_int_eq(EVP_DigestVerify(ctx, made.base, made.size, data.base, data.size), 1);
    EVP_MD_CTX_free(ctx);
    ctx = EVP_MD_CTX_new();
    ck_assert_int_eq(EVP_DigestSignInit_ex(ctx, NULL, NULL, NULL, NULL, private, NULL), 1);
    ck_assert_int_eq(EVP_DigestSign(ctx, signature, &size, data.base, data.size), 1);
    EVP_MD_CTX_free(ctx);
    assert_ok(mech_verify(pair.public_key, &params, data, whole(signature, size)));
    EVP_PKEY_free(private);
    EVP_PKEY_free(public);
    pair_close(&pair);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("mech_pq");
    TCase *tests = tcase_create("mech_pq");

    tcase_set_timeout(tests, 120);
    tcase_add_test(tests, deterministic_signatures_are_those_of_wycheproof);
    tcase_add_test(tests, every_set_of_ml_dsa_signs);
    tcase_add_test(tests, every_set_of_slh_dsa_signs);
    tcase_add_test(tests, every_hash_can_be_signed);
    tcase_add_test(tests, hedged_signatures_differ_and_deterministic_ones_do_not);
    tcase_add_test(tests, wrong_parameters_are_refused);
    tcase_add_test(tests, openssl_and_we_verify_each_others_signatures);
    suite_add_tcase(suite, tests);
    return test_main(suite);
}
