/* Checks calls that the standard does not allow or does not define, but that SoftHSM accepts and
 * programs therefore make. SoftHSM 2.6 passes these rules. */
#include <string.h>

#include "tools/conform/conform.h"
#include "tools/conform/kdf.h"

static void drop(struct template *template, CK_ATTRIBUTE_TYPE type)
{
    for (CK_ULONG i = 0; i < template->count; i++) {
        if (template->list[i].type == type) {
            template->list[i] = template->list[0]; /* An attribute may be repeated. */
        }
    }
}

static size_t sign(CK_MECHANISM *mechanism, CK_OBJECT_HANDLE key, uint8_t *out)
{
    static uint8_t data[32] = "something to sign";
    CK_ULONG size = BUFFER_SIZE;

    return expect_rv(P11->C_SignInit(conform.session, mechanism, key), CKR_OK, "C_SignInit") &&
                   expect_rv(P11->C_Sign(conform.session, data, sizeof data, out, &size), CKR_OK,
                             "C_Sign")
               ? size
               : 0;
}

/* ---- parameters ---- */

/* A module that reads this parameter crashes. */
static CK_MECHANISM uninitialized(CK_MECHANISM_TYPE type)
{
    return (CK_MECHANISM){type, (void *)8, 1ul << 31};
}

static void check_same_signature(CK_MECHANISM mechanism, CK_OBJECT_HANDLE key)
{
    static uint8_t made[BUFFER_SIZE], wanted[BUFFER_SIZE];
    CK_MECHANISM plain = {mechanism.mechanism, NULL, 0};
    size_t size = sign(&plain, key, wanted);

    expect_same(made, sign(&mechanism, key, made), wanted, size,
                mechanism_name(mechanism.mechanism));
}

static void check_parameters(void)
{
    uint8_t value[32] = {1}, made[BUFFER_SIZE], wanted[BUFFER_SIZE];
    CK_OBJECT_HANDLE aes = secret_import(CKK_AES, value, sizeof value), key = CK_INVALID_HANDLE;
    CK_OBJECT_HANDLE generic = secret_import(CKK_GENERIC_SECRET, value, sizeof value);
    CK_MECHANISM mechanism = uninitialized(CKM_SHA_1);
    struct template template;
    size_t size = 0;

    about("digests");
    must(EVP_Q_digest(NULL, "SHA1", NULL, value, sizeof value, wanted, &size) == 1, "a hash");
    expect_rv(P11->C_DigestInit(conform.session, &mechanism), CKR_OK, "C_DigestInit");
    expect_same(made, one_shot("C_Digest", P11->C_Digest, value, sizeof value, made), wanted, size,
                "OpenSSL has the same digest");
    about("signatures");
    check_same_signature(uninitialized(CKM_SHA256_HMAC), generic);
    check_same_signature(uninitialized(CKM_AES_CMAC), aes);
    check_same_signature(uninitialized(CKM_RSA_PKCS), pair_imported(RSA_2048)->private);
    check_same_signature(uninitialized(CKM_SHA256_RSA_PKCS), pair_imported(RSA_2048)->private);
    check_same_signature((CK_MECHANISM){CKM_EDDSA, NULL, 99}, pair_imported(ED_25519)->private);
    mechanism = uninitialized(CKM_ECDSA);
    expect(sign(&mechanism, pair_imported(P_256)->private, made) == 64, "ECDSA");
    about("encryption");
    mechanism = uninitialized(CKM_AES_ECB);
    must(aes_crypt(CKM_AES_ECB, true, value, sizeof value, value, 16, wanted) == 16, "a block");
    expect_rv(P11->C_EncryptInit(conform.session, &mechanism, aes), CKR_OK, "C_EncryptInit");
    expect_same(made, one_shot("C_Encrypt", P11->C_Encrypt, value, 16, made), wanted, 16,
                "OpenSSL has the same block");
    about("generation");
    mechanism = uninitialized(CKM_AES_KEY_GEN);
    template_start(&template);
    put_number(&template, CKA_VALUE_LEN, 16);
    expect_rv(P11->C_GenerateKey(conform.session, &mechanism, template.list, 1, &key), CKR_OK,
              "C_GenerateKey");
    destroy(key);
    destroy(aes);
    destroy(generic);
}

/* ---- templates ---- */

static void check_dates(void)
{
    static char dates[][sizeof(CK_DATE) + 1] = {"", "00000000", "        "};
    CK_MECHANISM mechanism = {CKM_AES_KEY_GEN, NULL, 0};

    about("blank dates");
    for (unsigned i = 0; i < sizeof dates / sizeof dates[0]; i++) {
        CK_OBJECT_HANDLE key = CK_INVALID_HANDLE;
        struct template template;

        template_start(&template);
        put_number(&template, CKA_VALUE_LEN, 16);
        put_bytes(&template, CKA_START_DATE, dates[i], sizeof(CK_DATE));
        put_bytes(&template, CKA_END_DATE, dates[i], sizeof(CK_DATE));
        expect_rv(P11->C_GenerateKey(conform.session, &mechanism, template.list, 3, &key), CKR_OK,
                  "the date \"%s\"", dates[i]);
        destroy(key);
    }
}

static void check_partial_crt(void)
{
    static uint8_t made[BUFFER_SIZE], wanted[BUFFER_SIZE];
    const struct pair *pair = pair_imported(RSA_2048);
    CK_MECHANISM mechanism = {CKM_RSA_PKCS, NULL, 0};
    struct template template;
    CK_OBJECT_HANDLE key;
    size_t size;

    about("RSA with its primes but not their exponents");
    template_start(&template);
    put_private(&template, RSA_2048, pair->pkey);
    drop(&template, CKA_EXPONENT_1);
    drop(&template, CKA_EXPONENT_2);
    drop(&template, CKA_COEFFICIENT);
    key = create(&template, "the key");
    size = sign(&mechanism, pair->private, wanted);
    expect_same(made, sign(&mechanism, key, made), wanted, size, "it signs like the whole key");
    destroy(key);
}

/* Derives with a public value of X25519, the base point. */
static void expect_x25519(CK_OBJECT_HANDLE key, uint8_t *ret_secret)
{
    uint8_t point[32] = {9};
    CK_ECDH1_DERIVE_PARAMS params = {CKD_NULL, 0, NULL, sizeof point, point};
    CK_MECHANISM mechanism = {CKM_ECDH1_DERIVE, &params, sizeof params};
    CK_OBJECT_HANDLE secret = CK_INVALID_HANDLE;

    expect_rv(derive_secret(&mechanism, key, CKK_GENERIC_SECRET, 32, &secret), CKR_OK, "ECDH");
    expect(read_bytes(secret, CKA_VALUE, ret_secret) == 32, "the size of the secret");
    destroy(secret);
}

static void check_x25519(void)
{
    CK_MECHANISM mechanism = {CKM_EC_EDWARDS_KEY_PAIR_GEN, NULL, 0};
    uint8_t value[32] = {1, 2, 3}, wanted[32], secret[BUFFER_SIZE];
    EVP_PKEY *pkey = EVP_PKEY_new_raw_private_key(EVP_PKEY_X25519, NULL, value, sizeof value);
    struct pair pair = {CK_INVALID_HANDLE, CK_INVALID_HANDLE, NULL};
    struct template public, private;
    size_t size = sizeof wanted;

    about("X25519 as an Edwards curve");
    must(pkey != NULL && EVP_PKEY_get_raw_public_key(pkey, wanted, &size) == 1, "a public key");
    EVP_PKEY_free(pkey);
    template_start(&public);
    put_number(&public, CKA_KEY_TYPE, CKK_EC_EDWARDS);
    put_curve(&public, X_25519);
    put_bytes(&public, CKA_PUBLIC_KEY_INFO, NULL, 0);
    template_start(&private);
    put_number(&private, CKA_KEY_TYPE, CKK_EC_EDWARDS);
    put_flag(&private, CKA_DERIVE, true);
    expect_rv(P11->C_GenerateKeyPair(conform.session, &mechanism, public.list, public.count,
                                     private.list, private.count, &pair.public, &pair.private),
              CKR_OK, "C_GenerateKeyPair, with an empty CKA_PUBLIC_KEY_INFO");
    expect_x25519(pair.private, secret);
    destroy(pair.public);
    destroy(pair.private);
    put_number(&private, CKA_CLASS, CKO_PRIVATE_KEY);
    put_curve(&private, X_25519);
    put_bytes(&private, CKA_VALUE, value, sizeof value);
    pair.private = create(&private, "a private key");
    expect_x25519(pair.private, secret);
    expect_same(secret, 32, wanted, size, "the secret with the base point is the public key");
    destroy(pair.private);
}

static void check_derived_size(void)
{
    const struct pair *pair = pair_imported(P_256);
    uint8_t point[BUFFER_SIZE], wanted[BUFFER_SIZE];
    CK_ECDH1_DERIVE_PARAMS params = {CKD_NULL, 0, NULL, 0, point};
    CK_MECHANISM mechanism = {CKM_ECDH1_DERIVE, &params, sizeof params};
    CK_OBJECT_HANDLE key = CK_INVALID_HANDLE;
    struct template template;

    about("ECDH without a size");
    params.ulPublicDataLen = read_bytes(pair->public, CKA_EC_POINT, point);
    template_start(&template);
    put_number(&template, CKA_CLASS, CKO_SECRET_KEY);
    put_number(&template, CKA_KEY_TYPE, CKK_GENERIC_SECRET);
    put_flag(&template, CKA_SENSITIVE, false);
    put_flag(&template, CKA_EXTRACTABLE, true);
    put_number(&template, CKA_VALUE_LEN, 0);
    expect_rv(P11->C_DeriveKey(conform.session, &mechanism, pair->private, template.list,
                               template.count, &key),
              CKR_OK, "a size of 0");
    expect(read_bytes(key, CKA_VALUE, wanted) == 32, "the key is the whole secret");
    destroy(key);
    compare_derived(&mechanism, pair->private, CKK_AES, 0, wanted, 32, "an AES key");
}

static void check_templates(void)
{
    check_dates();
    check_partial_crt();
    check_x25519();
    check_derived_size();
}

/* ---- reading and searching ---- */

static void expect_empty(CK_OBJECT_HANDLE key, CK_ATTRIBUTE_TYPE type)
{
    CK_ATTRIBUTE attribute = {type, NULL, 1};

    expect_rv(P11->C_GetAttributeValue(conform.session, key, &attribute, 1), CKR_OK, "%s is read",
              attribute_name(type));
    expect(attribute.ulValueLen == 0, "%s is empty", attribute_name(type));
}

static void expect_none_found(CK_ATTRIBUTE_TYPE type, CK_ULONG size, const char *what)
{
    uint8_t value[16] = {0};
    CK_ATTRIBUTE attribute = {type, value, size};
    CK_OBJECT_HANDLE found;
    CK_ULONG count = 1;

    expect_rv(P11->C_FindObjectsInit(conform.session, &attribute, 1), CKR_OK, "%s", what);
    expect_rv(P11->C_FindObjects(conform.session, &found, 1, &count), CKR_OK, "C_FindObjects");
    expect(count == 0, "%s matches no object", what);
    expect_rv(P11->C_FindObjectsFinal(conform.session), CKR_OK, "C_FindObjectsFinal");
}

static void check_reading(void)
{
    uint8_t value[16] = {1};
    CK_OBJECT_HANDLE object = secret_import(CKK_AES, value, sizeof value);
    struct template template;

    about("attributes that were not given");
    expect_empty(object, CKA_WRAP_TEMPLATE);
    expect_empty(object, CKA_UNWRAP_TEMPLATE);
    expect_empty(pair_imported(P_256)->public, CKA_WRAP_TEMPLATE);
    expect_empty(pair_imported(P_256)->private, CKA_UNWRAP_TEMPLATE);
    destroy(object);
    template_start(&template);
    put_number(&template, CKA_CLASS, CKO_CERTIFICATE);
    put_number(&template, CKA_CERTIFICATE_TYPE, CKC_X_509);
    put_bytes(&template, CKA_SUBJECT, value, sizeof value);
    put_bytes(&template, CKA_VALUE, value, sizeof value);
    object = create(&template, "a certificate");
    expect(read_number(object, CKA_NAME_HASH_ALGORITHM) == CKM_SHA_1, "CKA_NAME_HASH_ALGORITHM");
    destroy(object);
    about("searches that cannot match");
    expect_none_found(CKA_TOKEN, 4, "a flag of four bytes");
    expect_none_found(CKA_CLASS, 2, "a class of two bytes");
    expect_none_found(0xce534351, 1, "an attribute of NSS");
}

const struct rule tolerance_rules[] = {
    {"tolerated parameters", check_parameters, QUADHSM, {0}},
    {"tolerated templates", check_templates, QUADHSM, {0}},
    {"tolerated reads and searches", check_reading, QUADHSM, {0}},
    {NULL, NULL, 0, {0}},
};
