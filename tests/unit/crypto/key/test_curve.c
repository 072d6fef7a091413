/* Tests the curves that test_key.c does not cover: known answers of RFC 7027 (Brainpool) and RFC
 * 6979 (P-224), every curve against OpenSSL, and curves with explicit parameters instead of a
 * name. */
#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/ecdsa.h>

#include "base/buffer.h"
#include "crypto/key/curve.h"
#include "crypto/key/material.h"
#include "tests/unit/fixture/crypto_fixture.h"

#define P224 "06052b81040021"
#define BRAINPOOL "06092b24030302080101"

static const struct {
    const char *oid, *name;
    unsigned bits;
} curves[] = {
    {P224, "secp224r1", 224},
    {OID_P256, "prime256v1", 256},
    {OID_P384, "secp384r1", 384},
    {OID_P521, "secp521r1", 521},
    {OID_SECP256K1, "secp256k1", 256},
    {BRAINPOOL "07", "brainpoolP256r1", 256},
    {BRAINPOOL "08", "brainpoolP256t1", 256},
    {BRAINPOOL "09", "brainpoolP320r1", 320},
    {BRAINPOOL "0a", "brainpoolP320t1", 320},
    {BRAINPOOL "0b", "brainpoolP384r1", 384},
    {BRAINPOOL "0c", "brainpoolP384t1", 384},
    {BRAINPOOL "0d", "brainpoolP512r1", 512},
    {BRAINPOOL "0e", "brainpoolP512t1", 512},
};
#define CURVES (sizeof curves / sizeof curves[0])

/* ---- known answers ---- */

/* RFC 7027, appendix A: the keys of both sides, and their shared secret. */
static const struct {
    const char *oid, *value, *point, *other_value, *other_point, *shared;
} agreements[] = {
    {BRAINPOOL "07", "81db1ee100150ff2ea338d708271be38300cb54241d79950f77b063039804f1d",
     "0444106e913f92bc02a1705d9953a8414db95e1aaa49e81d9e85f929a8e3100be5"
     "8ab4846f11caccb73ce49cbdd120f5a900a69fd32c272223f789ef10eb089bdc",
     "55e40bc41e37e3e2ad25c3c6654511ffa8474a91a0032087593852d3e7d76bd3",
     "048d2d688c6cf93e1160ad04cc4429117dc2c41825e1e9fca0addd34e6f1b39f7b"
     "990c57520812be512641e47034832106bc7d3e8dd0e4c7f1136d7006547cec6a",
     "89afc39d41d3b327814b80940b042590f96556ec91e6ae7939bce31f3a18bf2b"},
    {BRAINPOOL "0b",
     "1e20f5e048a5886f1f157c74e91bde2b98c8b52d58e5003d57053fc4b0bd65d6"
     "f15eb5d1ee1610df870795143627d042",
     "0468b665dd91c195800650cdd363c625f4e742e8134667b767b1b476793588f885"
     "ab698c852d4a6e77a252d6380fcaf068"
     "55bc91a39c9ec01dee36017b7d673a931236d2f1f5c83942d049e3fa20607493"
     "e0d038ff2fd30c2ab67d15c85f7faa59",
     "032640bc6003c59260f7250c3db58ce647f98e1260acce4acda3dd869f74e01f"
     "8ba5e0324309db6a9831497abac96670",
     "044d44326f269a597a5b58bba565da5556ed7fd9a8a9eb76c25f46db69d19dc8ce"
     "6ad18e404b15738b2086df37e71d1eb4"
     "62d692136de56cbe93bf5fa3188ef58bc8a3a0ec6c1e151a21038a42e9185329"
     "b5b275903d192f8d4e1f32fe9cc78c48",
     "0bd9d3a7ea0b3d519d09d8e48d0785fb744a6b355e6304bc51c229fbbce239bb"
     "adf6403715c35d4fb2a5444f575d4f42"},
    {BRAINPOOL "0d",
     "16302ff0dbbb5a8d733dab7141c1b45acbc8715939677f6a56850a38bd87bd59"
     "b09e80279609ff333eb9d4c061231fb26f92eeb04982a5f1d1764cad57665422",
     "040a420517e406aac0acdce90fcd71487718d3b953efd7fbec5f7f27e28c614999"
     "9397e91e029e06457db2d3e640668b392c2a7e737a7f0bf04436d11640fd09fd"
     "72e6882e8db28aad36237cd25d580db23783961c8dc52dfa2ec138ad472a0fce"
     "f3887cf62b623b2a87de5c588301ea3e5fc269b373b60724f5e82a6ad147fde7",
     "230e18e1bcc88a362fa54e4ea3902009292f7f8033624fd471b5d8ace49d12cf"
     "abbc19963dab8e2f1eba00bffb29e4d72d13f2224562f405cb80503666b25429",
     "049d45f66de5d67e2e6db6e93a59ce0bb48106097ff78a081de781cdb31fce8ccb"
     "aaea8dd4320c4119f1e9cd437a2eab3731fa9668ab268d871deda55a5473199f"
     "2fdc313095bcdd5fb3a91636f07a959c8e86b5636a1e930e8396049cb481961d"
     "365cc11453a06c719835475b12cb52fc3c383bce35e27ef194512b71876285fa",
     "a7927098655f1f9976fa50a9d566865dc530331846381c87256baf3226244b76"
     "d36403c024d7bbf0aa0803eaff405d3d24f11a9b5c0bef679fe1454b21c4cd1f"},
};

static void agrees(const char *oid, const char *value, const char *point, const char *other_point,
                   const char *shared)
{
    struct mech_params params = {
        .type = CKM_ECDH1_DERIVE, .kdf = CKD_NULL, .public_data = hex(other_point)};
    struct secret *got = NULL;
    struct pair pair;

    assert_ok(key_import_ec_private(CKK_EC, hex(oid), hex(value), &pair.material, &pair.public));
    pair_open(&pair, CKK_EC);
    ck_assert_uint_eq(pair.public.ec_point.size - strlen(point) / 2,
                      pair.public.ec_point.base[1] < 0x80 ? 2 : 3);
    ck_assert_mem_eq(pair.public.ec_point.base + pair.public.ec_point.size - strlen(point) / 2,
                     hex(point).base, strlen(point) / 2);
    assert_ok(mech_derive(pair.private_key, &params, 0, &got));
    assert_bytes(view(got), hex(shared));
    secret_free(got);
    pair_close(&pair);
}

START_TEST(brainpool_agrees_as_rfc_7027_says)
{
    assert_ok(secret_setup());
    for (size_t i = 0; i < sizeof agreements / sizeof agreements[0]; i++) {
        agrees(agreements[i].oid, agreements[i].value, agreements[i].point,
               agreements[i].other_point, agreements[i].shared);
        agrees(agreements[i].oid, agreements[i].other_value, agreements[i].other_point,
               agreements[i].point, agreements[i].shared);
    }
}
END_TEST

/* RFC 6979, A.2.4, with SHA-256: its 256 bits are cut to 224. */
START_TEST(a_p224_signature_of_rfc_6979_verifies)
{
    struct mech_params params = {.type = CKM_ECDSA_SHA256};
    struct key_public public;
    struct key *key;

    assert_ok(secret_setup());
    assert_ok(key_import_ec_public(CKK_EC, hex(P224),
                                   hex("0400cf08da5ad719e42707fa431292dea11244d64fc51610d94b130d6c"
                                       "eeab6f3debe455e3dbf85416f7030cbd94f34f2d6f232c69f3c1385a"),
                                   &public));
    assert_ok(key_open(CKO_PUBLIC_KEY, CKK_EC, public.spki, &key));
    ck_assert_uint_eq(key_bits(key), 224);
    assert_ok(mech_verify(key, &params, text_bytes("sample"),
                          hex("61aa3da010e8e8406c656bc477a7a7189895e7e840cdfe8ff42307ba"
                              "bc814050dab5d23770879494f9e0a680dc1af7161991bde692b10101")));
    ck_assert_int_eq(mech_verify(key, &params, text_bytes("simple"),
                                 hex("61aa3da010e8e8406c656bc477a7a7189895e7e840cdfe8ff42307ba"
                                     "bc814050dab5d23770879494f9e0a680dc1af7161991bde692b10101")),
                     QH_ESIGNATURE);
    key_free(key);
    free(public.block);
}
END_TEST

/* ---- every curve ---- */

/* OpenSSL must verify our signatures. */
static void signs(const struct pair *pair, size_t half)
{
    struct mech_params params = {.type = CKM_ECDSA_SHA256};
    EVP_PKEY *pkey = openssl_public(pair);
    EVP_MD_CTX *ctx = EVP_MD_CTX_new();
    struct bytes data = text_bytes("signed");
    ECDSA_SIG *numbers = ECDSA_SIG_new();
    uint8_t signature[132], *der = NULL;
    size_t size = 0;
    int der_size;

    assert_ok(mech_sign(pair->private_key, &params, data, signature, sizeof signature, &size));
    ck_assert_uint_eq(size, 2 * half);
    ck_assert_uint_eq(mech_signature_size(pair->private_key, &params), size);
    assert_ok(mech_verify(pair->public_key, &params, data, whole(signature, size)));
    ck_assert_int_eq(ECDSA_SIG_set0(numbers, BN_bin2bn(signature, (int)half, NULL),
                                    BN_bin2bn(signature + half, (int)half, NULL)),
                     1);
    der_size = i2d_ECDSA_SIG(numbers, &der);
    ck_assert_int_eq(EVP_DigestVerifyInit(ctx, NULL, EVP_sha256(), NULL, pkey), 1);
    ck_assert_int_eq(EVP_DigestVerify(ctx, der, (size_t)der_size, data.base, data.size), 1);
    OPENSSL_free(der);
    ECDSA_SIG_free(numbers);
    EVP_MD_CTX_free(ctx);
    EVP_PKEY_free(pkey);
}

START_TEST(every_curve_makes_keys_that_openssl_takes)
{
    for (size_t i = 0; i < CURVES; i++) {
        char name[80];
        size_t length;
        struct pair pair;
        EVP_PKEY *pkey;

        pair_make_ec(&pair, CKK_EC, curves[i].oid);
        ck_assert_uint_eq(key_bits(pair.private_key), curves[i].bits);
        signs(&pair, (curves[i].bits + 7) / 8);
        pkey = openssl_private(&pair);
        ck_assert_int_eq(EVP_PKEY_get_group_name(pkey, name, sizeof name, &length), 1);
        ck_assert_str_eq(name, curves[i].name);
        EVP_PKEY_free(pkey);
        pair_close(&pair);
    }
}
END_TEST

/* Each bit of the second byte is set in half of all values. The first byte of P-521 has one bit. */
START_TEST(private_values_use_the_whole_range)
{
    uint8_t ever_set = 0, ever_clear = 0;
    size_t size = (curves[_i].bits + 7) / 8;

    for (unsigned i = 0; i < 40; i++) {
        struct material material;
        struct pair pair;
        uint8_t second;

        pair_make_ec(&pair, CKK_EC, curves[_i].oid);
        assert_ok(material_parse_private(CKK_EC, view(pair.material), &material));
        ck_assert_uint_eq(material.value.size, size);
        second = material.value.base[1];
        ever_set |= second;
        ever_clear |= (uint8_t)~second;
        pair_close(&pair);
    }
    ck_assert_uint_eq(ever_set & ever_clear, 0xff);
}
END_TEST

/* ---- curves that are written out ---- */

/* ECParameters of @group, as OpenSSL writes them. */
static struct buffer write_out(EC_GROUP *group)
{
    uint8_t *der = NULL;
    struct buffer copy;
    int size;

    EC_GROUP_set_asn1_flag(group, OPENSSL_EC_EXPLICIT_CURVE);
    size = i2d_ECPKParameters(group, &der);
    ck_assert_int_gt(size, 100);
    ck_assert_uint_eq(der[0], 0x30);
    copy.base = memcpy(malloc((size_t)size), der, (size_t)size);
    copy.size = (size_t)size;
    OPENSSL_free(der);
    return copy;
}

static EC_GROUP *group_of(const char *name)
{
    EC_GROUP *group = EC_GROUP_new_by_curve_name(OBJ_txt2nid(name));

    ck_assert_ptr_nonnull(group);
    return group;
}

START_TEST(a_written_curve_is_the_one_that_has_these_numbers)
{
    static const point_conversion_form_t forms[] = {
        POINT_CONVERSION_UNCOMPRESSED, POINT_CONVERSION_COMPRESSED, POINT_CONVERSION_HYBRID};
    const struct curve *named, *found;

    for (size_t i = 0; i < CURVES; i++) {
        EC_GROUP *group = group_of(curves[i].name);

        assert_ok(curve_find(CKK_EC, hex(curves[i].oid), &named));
        for (size_t form = 0; form < 3; form++) {
            struct buffer params;

            EC_GROUP_set_point_conversion_form(group, forms[form]);
            params = write_out(group);
            assert_ok(curve_find(CKK_EC, buffer_bytes(params), &found));
            ck_assert_ptr_eq(found, named);
            assert_bytes(curve_params(found, buffer_bytes(params)), hex(curves[i].oid));
            ck_assert_int_eq(curve_find(CKK_EC_EDWARDS, buffer_bytes(params), &found), QH_ECURVE);
            buffer_free(&params);
        }
        ck_assert_uint_eq(EC_GROUP_set_seed(group, NULL, 0), 1); /* many programs leave it out */
        {
            struct buffer params = write_out(group);

            assert_ok(curve_find(CKK_EC, buffer_bytes(params), &found));
            buffer_free(&params);
        }
        EC_GROUP_free(group);
    }
}
END_TEST

/* The changed bit may be in any number, length or tag. */
START_TEST(a_written_curve_with_one_other_bit_is_refused)
{
    static const char *const names[] = {"prime256v1", "brainpoolP320r1"};
    const struct curve *found = NULL;

    for (size_t i = 0; i < 2; i++) {
        EC_GROUP *group = group_of(names[i]);
        struct buffer params = write_out(group);
        uint8_t *changed = params.base;

        for (size_t at = 0; at < params.size; at++) {
            changed[at] ^= 1;
            ck_assert_msg(curve_find(CKK_EC, buffer_bytes(params), &found) == QH_ECURVE,
                          "%s, byte %zu", names[i], at);
            changed[at] ^= 1;
            ck_assert_int_eq(curve_find(CKK_EC, whole(params.base, at), &found), QH_ECURVE);
        }
        ck_assert_ptr_null(found);
        free(changed);
        EC_GROUP_free(group);
    }
}
END_TEST

/* CVE-2020-0601: with the public key of somebody else as the generator, the private key is 1. */
START_TEST(somebody_elses_key_is_no_generator)
{
    struct pair pair;
    EC_GROUP *group = group_of("prime256v1");
    EC_POINT *point = EC_POINT_new(group);
    struct bytes raw;
    struct buffer params;
    struct secret *private = NULL;
    struct key_public public;

    pair_make_ec(&pair, CKK_EC, OID_P256);
    raw = whole(pair.public.ec_point.base + 2, pair.public.ec_point.size - 2);
    ck_assert_int_eq(EC_POINT_oct2point(group, point, raw.base, raw.size, NULL), 1);
    ck_assert_int_eq(EC_GROUP_set_generator(group, point, EC_GROUP_get0_order(group),
                                            EC_GROUP_get0_cofactor(group)),
                     1);
    params = write_out(group);
    ck_assert_int_eq(
        key_import_ec_private(CKK_EC, buffer_bytes(params), hex("01"), &private, &public),
        QH_ECURVE);
    ck_assert_int_eq(key_import_ec_public(CKK_EC, buffer_bytes(params), raw, &public), QH_ECURVE);
    ck_assert_int_eq(key_generate_ec(CKK_EC, buffer_bytes(params), &private, &public), QH_ECURVE);
    ck_assert_ptr_null(private);
    buffer_free(&params);
    EC_POINT_free(point);
    EC_GROUP_free(group);
    pair_close(&pair);
}
END_TEST

/* OpenSSL writes the keys with explicit curve parameters instead of the curve's name. */
START_TEST(keys_on_written_curves_come_in_and_have_the_name)
{
    for (size_t i = 0; i < CURVES; i++) {
        EVP_PKEY *pkey = EVP_EC_gen(curves[i].name);
        uint8_t *pkcs8 = NULL, *spki = NULL;
        PKCS8_PRIV_KEY_INFO *info;
        struct pair pair;
        struct key *key;
        int size, spki_size;

        assert_ok(secret_setup());
        ck_assert_int_eq(EVP_PKEY_set_utf8_string_param(pkey, OSSL_PKEY_PARAM_EC_ENCODING,
                                                        OSSL_PKEY_EC_ENCODING_EXPLICIT),
                         1);
        info = EVP_PKEY2PKCS8(pkey);
        size = i2d_PKCS8_PRIV_KEY_INFO(info, &pkcs8);
        spki_size = i2d_PUBKEY(pkey, &spki);
        ck_assert_int_gt(spki_size, 200);
        assert_ok(
            key_import_pkcs8(CKK_EC, whole(pkcs8, (size_t)size), &pair.material, &pair.public));
        assert_bytes(pair.public.ec_params, hex(curves[i].oid));
        pair_open(&pair, CKK_EC);
        signs(&pair, (curves[i].bits + 7) / 8);
        assert_ok(key_open(CKO_PUBLIC_KEY, CKK_EC, whole(spki, (size_t)spki_size), &key));
        key_free(key);
        pair_close(&pair);
        PKCS8_PRIV_KEY_INFO_free(info);
        OPENSSL_free(pkcs8);
        OPENSSL_free(spki);
        EVP_PKEY_free(pkey);
    }
}
END_TEST

START_TEST(quick_curves_are_told_by_name)
{
    static const uint8_t other[] = {0x06, 0x03, 0x2b, 0x65, 0x71}; /* Ed448 */
    uint8_t p256[] = {0x06, 0x08, 0x2a, 0x86, 0x48, 0xce, 0x3d, 0x03, 0x01, 0x07};
    struct bytes name = {p256, sizeof p256};

    ck_assert(curve_is_quick(CKK_EC, name));
    ck_assert(!curve_is_quick(CKK_EC_EDWARDS, name));
    ck_assert(!curve_is_quick(CKK_EC_EDWARDS, (struct bytes){other, sizeof other}));
    ck_assert(!curve_is_quick(CKK_EC, (struct bytes){NULL, 0}));
    p256[sizeof p256 - 1]++;
    ck_assert(!curve_is_quick(CKK_EC, name));
    p256[0] = 0x30; /* numbers, which take long to compare */
    ck_assert(!curve_is_quick(CKK_EC, name));
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("curve");
    TCase *tests = tcase_create("curve");

    tcase_set_timeout(tests, 120);
    tcase_add_test(tests, quick_curves_are_told_by_name);
    tcase_add_test(tests, brainpool_agrees_as_rfc_7027_says);
    tcase_add_test(tests, a_p224_signature_of_rfc_6979_verifies);
    tcase_add_test(tests, every_curve_makes_keys_that_openssl_takes);
    tcase_add_loop_test(tests, private_values_use_the_whole_range, 0, (int)CURVES);
    tcase_add_test(tests, a_written_curve_is_the_one_that_has_these_numbers);
    tcase_add_test(tests, a_written_curve_with_one_other_bit_is_refused);
    tcase_add_test(tests, somebody_elses_key_is_no_generator);
    tcase_add_test(tests, keys_on_written_curves_come_in_and_have_the_name);
    suite_add_tcase(suite, tests);
    return test_main(suite);
}
