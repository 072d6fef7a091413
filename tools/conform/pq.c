/* Exercises ML-DSA, SLH-DSA and ML-KEM against OpenSSL 3.5. This file encodes the message for
 * OpenSSL as FIPS 204 and FIPS 205 say, so it finds a wrong context, hash or domain in the module.
 */
#include <string.h>

#include <openssl/core_names.h>
#include <openssl/rand.h>
#include <openssl/x509.h>

#include "tools/conform/conform.h"
#include "tools/conform/version32.h"

#define MESSAGE_SIZE 1000u
#define VALUE_SIZE 8192u /* bytes of a part of a key */
#define SECRET_SIZE 32u  /* of ML-KEM */

enum pq {
    ML_DSA_44,
    ML_DSA_65,
    ML_DSA_87,
    SLH_DSA_128F,
    SLH_DSA_256F,
    ML_KEM_512,
    ML_KEM_768,
    ML_KEM_1024,
    PQ_COUNT
};

static const struct {
    const char *name; /* also OpenSSL's name */
    CK_KEY_TYPE type;
    CK_ULONG set;
    CK_MECHANISM_TYPE generate;
    size_t output_size;
} rows[PQ_COUNT] = {
    [ML_DSA_44] = {"ML-DSA-44", CKK_ML_DSA, CKP_ML_DSA_44, CKM_ML_DSA_KEY_PAIR_GEN, 2420},
    [ML_DSA_65] = {"ML-DSA-65", CKK_ML_DSA, CKP_ML_DSA_65, CKM_ML_DSA_KEY_PAIR_GEN, 3309},
    [ML_DSA_87] = {"ML-DSA-87", CKK_ML_DSA, CKP_ML_DSA_87, CKM_ML_DSA_KEY_PAIR_GEN, 4627},
    [SLH_DSA_128F] = {"SLH-DSA-SHA2-128f", CKK_SLH_DSA, CKP_SLH_DSA_SHA2_128F,
                      CKM_SLH_DSA_KEY_PAIR_GEN, 17088},
    [SLH_DSA_256F] = {"SLH-DSA-SHAKE-256f", CKK_SLH_DSA, CKP_SLH_DSA_SHAKE_256F,
                      CKM_SLH_DSA_KEY_PAIR_GEN, 49856},
    [ML_KEM_512] = {"ML-KEM-512", CKK_ML_KEM, CKP_ML_KEM_512, CKM_ML_KEM_KEY_PAIR_GEN, 768},
    [ML_KEM_768] = {"ML-KEM-768", CKK_ML_KEM, CKP_ML_KEM_768, CKM_ML_KEM_KEY_PAIR_GEN, 1088},
    [ML_KEM_1024] = {"ML-KEM-1024", CKK_ML_KEM, CKP_ML_KEM_1024, CKM_ML_KEM_KEY_PAIR_GEN, 1568},
};

static const CK_ATTRIBUTE_TYPE signs[] = {CKA_SIGN, NO_ATTRIBUTE};
static const CK_ATTRIBUTE_TYPE verifies[] = {CKA_VERIFY, NO_ATTRIBUTE};
static const CK_ATTRIBUTE_TYPE encapsulates[] = {CKA_ENCAPSULATE, NO_ATTRIBUTE};
static const CK_ATTRIBUTE_TYPE decapsulates[] = {CKA_DECAPSULATE, NO_ATTRIBUTE};

static bool is_kem(enum pq which)
{
    return rows[which].type == CKK_ML_KEM;
}

/* ---- pairs ---- */

static bool need_set(enum pq which)
{
    EVP_KEYMGMT *keys = EVP_KEYMGMT_fetch(NULL, rows[which].name, NULL);

    if (keys == NULL) {
        skip("needs OpenSSL 3.5");
        return false;
    }
    EVP_KEYMGMT_free(keys);
    return need_mechanism(rows[which].generate);
}

static struct pair generate(enum pq which)
{
    CK_MECHANISM mechanism = {rows[which].generate, NULL, 0};
    struct template public, private;
    struct pair pair = {0, 0, NULL};
    uint8_t info[BUFFER_SIZE];
    const uint8_t *at = info;
    size_t size;
    CK_RV rv;

    template_start(&public);
    template_start(&private);
    put_number(&public, CKA_PARAMETER_SET, rows[which].set);
    put_flags(&public, is_kem(which) ? encapsulates : verifies);
    put_flags(&private, is_kem(which) ? decapsulates : signs);
    rv = P11->C_GenerateKeyPair(conform.session, &mechanism, public.list, public.count,
                                private.list, private.count, &pair.public, &pair.private);
    if (rv != CKR_OK) {
        skip("the token does not generate %s (%s)", rows[which].name, rv_name(rv));
        abandon_step();
    }
    expect(read_number(pair.private, CKA_PARAMETER_SET) == rows[which].set,
           "the private key has its parameter set");
    size = read_bytes(pair.public, CKA_PUBLIC_KEY_INFO, info);
    pair.pkey = d2i_PUBKEY(NULL, &at, (long)size);
    must(pair.pkey != NULL, "OpenSSL reads CKA_PUBLIC_KEY_INFO");
    return pair;
}

/* The standard names the parameter set only in the public template, but programs repeat it. */
static void repeat_set(enum pq which)
{
    CK_MECHANISM mechanism = {rows[which].generate, NULL, 0};
    struct pair pair = {0, 0, NULL};
    struct template public, private;

    about("%s, CKA_PARAMETER_SET in the private template", rows[which].name);
    template_start(&public);
    put_number(&public, CKA_PARAMETER_SET, rows[which].set);
    expect_rv(P11->C_GenerateKeyPair(conform.session, &mechanism, public.list, 1, public.list, 1,
                                     &pair.public, &pair.private),
              CKR_OK, "the same set");
    expect(read_number(pair.private, CKA_PARAMETER_SET) == rows[which].set, "the key has the set");
    destroy(pair.public);
    destroy(pair.private);
    template_start(&private);
    put_number(&private, CKA_PARAMETER_SET, rows[which].set == 1 ? 2 : 1);
    expect_rv(P11->C_GenerateKeyPair(conform.session, &mechanism, public.list, 1, private.list, 1,
                                     &pair.public, &pair.private),
              CKR_TEMPLATE_INCONSISTENT, "another set");
}

static void put_part(struct template *template, CK_ATTRIBUTE_TYPE type, EVP_PKEY *pkey,
                     const char *name, uint8_t value[VALUE_SIZE])
{
    size_t size = 0;

    must(EVP_PKEY_get_octet_string_param(pkey, name, value, VALUE_SIZE, &size) == 1, name);
    put_bytes(template, type, value, size);
}

/* Generates a pair with OpenSSL and imports it. */
static struct pair import(enum pq which)
{
    static uint8_t seed[VALUE_SIZE], private_value[VALUE_SIZE], public_value[VALUE_SIZE];
    struct pair pair = {0, 0, EVP_PKEY_Q_keygen(NULL, NULL, rows[which].name)};
    struct template template;

    must(pair.pkey != NULL, "OpenSSL makes a post-quantum key");
    template_start(&template);
    put_number(&template, CKA_CLASS, CKO_PRIVATE_KEY);
    put_number(&template, CKA_KEY_TYPE, rows[which].type);
    put_number(&template, CKA_PARAMETER_SET, rows[which].set);
    put_flags(&template, is_kem(which) ? decapsulates : signs);
    if (rows[which].type != CKK_SLH_DSA) {
        put_part(&template, CKA_SEED, pair.pkey, "seed", seed);
    }
    put_part(&template, CKA_VALUE, pair.pkey, OSSL_PKEY_PARAM_PRIV_KEY, private_value);
    pair.private = create(&template, "a post-quantum private key");
    template_start(&template);
    put_number(&template, CKA_CLASS, CKO_PUBLIC_KEY);
    put_number(&template, CKA_KEY_TYPE, rows[which].type);
    put_number(&template, CKA_PARAMETER_SET, rows[which].set);
    put_flags(&template, is_kem(which) ? encapsulates : verifies);
    put_part(&template, CKA_VALUE, pair.pkey, OSSL_PKEY_PARAM_PUB_KEY, public_value);
    pair.public = create(&template, "a post-quantum public key");
    return pair;
}

static void release(struct pair *pair)
{
    destroy(pair->public);
    destroy(pair->private);
    EVP_PKEY_free(pair->pkey);
}

/* ---- the message as it is signed ---- */

static const struct prehash {
    CK_MECHANISM_TYPE ml_dsa, slh_dsa;
    const char *name; /* OpenSSL's */
    uint8_t oid;      /* the last byte, after 2.16.840.1.101.3.4.2 */
    CK_MECHANISM_TYPE hash;
    size_t size;
} prehashes[] = {
    {CKM_HASH_ML_DSA_SHA224, CKM_HASH_SLH_DSA_SHA224, "SHA2-224", 4, CKM_SHA224, 28},
    {CKM_HASH_ML_DSA_SHA256, CKM_HASH_SLH_DSA_SHA256, "SHA2-256", 1, CKM_SHA256, 32},
    {CKM_HASH_ML_DSA_SHA384, CKM_HASH_SLH_DSA_SHA384, "SHA2-384", 2, CKM_SHA384, 48},
    {CKM_HASH_ML_DSA_SHA512, CKM_HASH_SLH_DSA_SHA512, "SHA2-512", 3, CKM_SHA512, 64},
    {CKM_HASH_ML_DSA_SHA3_224, CKM_HASH_SLH_DSA_SHA3_224, "SHA3-224", 7, CKM_SHA3_224, 28},
    {CKM_HASH_ML_DSA_SHA3_256, CKM_HASH_SLH_DSA_SHA3_256, "SHA3-256", 8, CKM_SHA3_256, 32},
    {CKM_HASH_ML_DSA_SHA3_384, CKM_HASH_SLH_DSA_SHA3_384, "SHA3-384", 9, CKM_SHA3_384, 48},
    {CKM_HASH_ML_DSA_SHA3_512, CKM_HASH_SLH_DSA_SHA3_512, "SHA3-512", 10, CKM_SHA3_512, 64},
    {CKM_HASH_ML_DSA_SHAKE128, CKM_HASH_SLH_DSA_SHAKE128, "SHAKE-128", 11, 0, 32},
    {CKM_HASH_ML_DSA_SHAKE256, CKM_HASH_SLH_DSA_SHAKE256, "SHAKE-256", 12, 0, 64},
};

static const struct prehash *prehash_of(CK_MECHANISM_TYPE type)
{
    for (size_t i = 0; i < sizeof prehashes / sizeof prehashes[0]; i++) {
        if (prehashes[i].ml_dsa == type || prehashes[i].slh_dsa == type) {
            return &prehashes[i];
        }
    }
    return NULL;
}

static void hash(const struct prehash *how, const uint8_t *data, size_t size, uint8_t *out)
{
    EVP_MD *md = EVP_MD_fetch(NULL, how->name, NULL);
    EVP_MD_CTX *ctx = EVP_MD_CTX_new();

    must(md != NULL && ctx != NULL && EVP_DigestInit_ex2(ctx, md, NULL) == 1 &&
             EVP_DigestUpdate(ctx, data, size) == 1 &&
             (how->hash == 0 ? EVP_DigestFinalXOF(ctx, out, how->size)
                             : EVP_DigestFinal_ex(ctx, out, NULL)) == 1,
         how->name);
    EVP_MD_CTX_free(ctx);
    EVP_MD_free(md);
}

/* Encodes as algorithms 2 and 4 of FIPS 204 do, and returns the size. @how is NULL for pure
 * signatures. */
static size_t encode(const struct prehash *how, const char *context, const uint8_t *data,
                     size_t size, uint8_t *out)
{
    static const uint8_t oid[] = {0x06, 0x09, 0x60, 0x86, 0x48, 0x01, 0x65, 0x03, 0x04, 0x02};
    size_t at = 0;

    out[at++] = how != NULL;
    out[at++] = (uint8_t)strlen(context);
    memcpy(out + at, context, strlen(context));
    at += strlen(context);
    if (how == NULL) {
        memcpy(out + at, data, size);
        return at + size;
    }
    memcpy(out + at, oid, sizeof oid);
    at += sizeof oid;
    out[at++] = how->oid;
    hash(how, data, size, out + at);
    return at + how->size;
}

static bool openssl_verifies(EVP_PKEY *pkey, const uint8_t *message, size_t message_size,
                             const uint8_t *signature, size_t size)
{
    int encoding = 0; /* the message is encoded already */
    OSSL_PARAM params[] = {OSSL_PARAM_construct_int("message-encoding", &encoding),
                           OSSL_PARAM_construct_end()};
    EVP_MD_CTX *ctx = EVP_MD_CTX_new();
    bool verified = EVP_DigestVerifyInit_ex(ctx, NULL, NULL, NULL, NULL, pkey, params) == 1 &&
                    EVP_DigestVerify(ctx, signature, size, message, message_size) == 1;

    EVP_MD_CTX_free(ctx);
    return verified;
}

static size_t openssl_sign(EVP_PKEY *pkey, const uint8_t *message, size_t message_size,
                           uint8_t *out)
{
    int encoding = 0;
    OSSL_PARAM params[] = {OSSL_PARAM_construct_int("message-encoding", &encoding),
                           OSSL_PARAM_construct_end()};
    EVP_MD_CTX *ctx = EVP_MD_CTX_new();
    size_t size = BUFFER_SIZE;

    must(EVP_DigestSignInit_ex(ctx, NULL, NULL, NULL, NULL, pkey, params) == 1 &&
             EVP_DigestSign(ctx, out, &size, message, message_size) == 1,
         "OpenSSL signs");
    EVP_MD_CTX_free(ctx);
    return size;
}

/* ---- signatures ---- */

/* Checks that the token and OpenSSL verify each other. @message is the encoded data. */
static void cross_check(enum pq which, const struct pair *pair, struct signing *signing,
                        const uint8_t *message, size_t message_size, bool has_private)
{
    static uint8_t signature[BUFFER_SIZE];

    signing->sign_key = pair->private;
    signing->verify_key = pair->public;
    signing->signature_size = rows[which].output_size;
    for (unsigned way = 0; way < SIGN_WAYS; way++) {
        size_t size = token_sign(signing, way, signature);

        if (can_sign(signing, way)) {
            expect(size == signing->signature_size &&
                       openssl_verifies(pair->pkey, message, message_size, signature, size),
                   "OpenSSL verifies the %s signature", way_names[way]);
        }
    }
    token_verify(signing, signature);
    if (has_private) {
        expect(openssl_sign(pair->pkey, message, message_size, signature) ==
                   signing->signature_size,
               "OpenSSL's signature has the same size");
        token_verify(signing, signature);
    }
}

/* The application has hashed the data itself. */
static bool is_prehashed(CK_MECHANISM_TYPE type)
{
    return type == CKM_HASH_ML_DSA || type == CKM_HASH_SLH_DSA;
}

static void sign_with(CK_MECHANISM_TYPE type, enum pq which, char *context)
{
    static uint8_t data[BUFFER_SIZE], message[BUFFER_SIZE];
    const struct prehash *how = is_prehashed(type) ? &prehashes[3] : prehash_of(type);
    CK_HASH_SIGN_ADDITIONAL_CONTEXT hashed = {CKH_HEDGE_REQUIRED, (CK_BYTE *)context,
                                              strlen(context), CKM_SHA512};
    CK_SIGN_ADDITIONAL_CONTEXT plain = {CKH_HEDGE_PREFERRED, (CK_BYTE *)context, strlen(context)};
    CK_MECHANISM mechanism = {type, &plain, sizeof plain};
    struct signing signing = {
        .mechanism = &mechanism, .data = data, .data_size = MESSAGE_SIZE, .parts = true};
    struct pair pair;
    size_t size;

    about("%s, context \"%s\"", rows[which].name, context);
    if (!need_set(which)) {
        return;
    }
    must(RAND_bytes(data, MESSAGE_SIZE) == 1, "random bytes");
    size = encode(how, context, data, MESSAGE_SIZE, message);
    if (is_prehashed(type)) {
        mechanism = (CK_MECHANISM){type, &hashed, sizeof hashed};
        hash(how, data, MESSAGE_SIZE, data);
        signing.data_size = how->size;
        signing.parts = false;
    } else if (context[0] == '\0') {
        mechanism = (CK_MECHANISM){type, NULL, 0};
    }
    pair = generate(which);
    cross_check(which, &pair, &signing, message, size, false);
    release(&pair);
    pair = import(which);
    cross_check(which, &pair, &signing, message, size, true);
    release(&pair);
}

static void refuse_parameters(CK_MECHANISM_TYPE type, enum pq which)
{
    static CK_BYTE context[256];
    CK_SIGN_ADDITIONAL_CONTEXT with = {CKH_DETERMINISTIC_REQUIRED, context, 255};
    CK_MECHANISM mechanism = {type, &with, sizeof with};
    struct pair pair = generate(which);
    static uint8_t one[BUFFER_SIZE], other[BUFFER_SIZE];
    struct signing signing = {
        .mechanism = &mechanism, .sign_key = pair.private, .data = context, .data_size = 9};
    size_t size;

    about("parameters");
    size = token_sign(&signing, WAY_WHOLE, one);
    expect_same(other, token_sign(&signing, WAY_WHOLE, other), one, size,
                "deterministic signatures");
    with.hedge = 99;
    signing.verify_key = pair.public;
    signing.signature_size = size;
    about("verification ignores hedgeVariant");
    token_verify(&signing, one);
    about("invalid parameters");
    with.hedge = CKH_HEDGE_PREFERRED;
    with.context_size = 256;
    expect_rv(P11->C_SignInit(conform.session, &mechanism, pair.private),
              CKR_MECHANISM_PARAM_INVALID, "a context of 256 bytes");
    with.context_size = 1;
    with.hedge = 3;
    expect_rv(P11->C_SignInit(conform.session, &mechanism, pair.private),
              CKR_MECHANISM_PARAM_INVALID, "another kind of hedging");
    release(&pair);
}

static CK_FLAGS exercise_pq_sign(CK_MECHANISM_TYPE type, CK_KEY_TYPE key_type)
{
    static char none[] = "", context[] = "a context";
    bool pure = type == CKM_ML_DSA || type == CKM_SLH_DSA;
    enum pq smallest = key_type == CKK_ML_DSA ? ML_DSA_44 : SLH_DSA_128F;

    for (unsigned which = 0; which < PQ_COUNT; which++) {
        /* One parameter set is enough for the hashes, because they do not depend on it. */
        if (rows[which].type == key_type && (pure || which == ML_DSA_65 || which == SLH_DSA_128F)) {
            sign_with(type, (enum pq)which, none);
            sign_with(type, (enum pq)which, context);
        }
    }
    if (pure && need_set(smallest)) {
        refuse_parameters(type, smallest);
    }
    return SIGNING_FLAGS;
}

/* ---- ML-KEM ---- */

static void secret_template(struct template *template)
{
    template_start(template);
    put_number(template, CKA_CLASS, CKO_SECRET_KEY);
    put_number(template, CKA_KEY_TYPE, CKK_GENERIC_SECRET);
    put_flag(template, CKA_SENSITIVE, false);
    put_flag(template, CKA_EXTRACTABLE, true);
}

static void expect_secret(CK_OBJECT_HANDLE key, const uint8_t *secret, const char *what)
{
    uint8_t value[BUFFER_SIZE];
    size_t size = read_bytes(key, CKA_VALUE, value);

    expect_same(value, size, secret, SECRET_SIZE, what);
    destroy(key);
}

/* The token encapsulates for @pair, and OpenSSL or the token decapsulates. */
static void share_secret(const CK_FUNCTION_LIST_3_2 *functions, enum pq which,
                         const struct pair *pair, bool has_private)
{
    CK_MECHANISM mechanism = {CKM_ML_KEM, NULL, 0};
    CK_OBJECT_HANDLE one = 0, other = 0;
    uint8_t ciphertext[2048], secret[SECRET_SIZE], value[BUFFER_SIZE];
    CK_ULONG size = 0;
    size_t secret_size = sizeof secret;
    struct template template;

    secret_template(&template);
    expect_rv(functions->C_EncapsulateKey(conform.session, &mechanism, pair->public, template.list,
                                          template.count, NULL, &size, &one),
              CKR_OK, "size query of C_EncapsulateKey");
    expect(size == rows[which].output_size, "the size of the ciphertext");
    size--;
    expect_rv(functions->C_EncapsulateKey(conform.session, &mechanism, pair->public, template.list,
                                          template.count, ciphertext, &size, &one),
              CKR_BUFFER_TOO_SMALL, "C_EncapsulateKey with a short buffer");
    must(functions->C_EncapsulateKey(conform.session, &mechanism, pair->public, template.list,
                                     template.count, ciphertext, &size, &one) == CKR_OK,
         "C_EncapsulateKey");
    must(functions->C_DecapsulateKey(conform.session, &mechanism, pair->private, template.list,
                                     template.count, ciphertext, size, &other) == CKR_OK,
         "C_DecapsulateKey");
    must(read_bytes(one, CKA_VALUE, value) == SECRET_SIZE, "the shared secret");
    expect_secret(other, value, "both sides share a secret");
    if (has_private) {
        EVP_PKEY_CTX *ctx = EVP_PKEY_CTX_new_from_pkey(NULL, pair->pkey, NULL);

        must(ctx != NULL && EVP_PKEY_decapsulate_init(ctx, NULL) == 1 &&
                 EVP_PKEY_decapsulate(ctx, secret, &secret_size, ciphertext, size) == 1,
             "OpenSSL decapsulates");
        EVP_PKEY_CTX_free(ctx);
        expect_secret(one, secret, "OpenSSL gets the token's secret");
    } else {
        destroy(one);
    }
    expect_rv(functions->C_DecapsulateKey(conform.session, &mechanism, pair->private, template.list,
                                          template.count, ciphertext, size - 1, &other),
              CKR_WRAPPED_KEY_LEN_RANGE, "a short ciphertext");
}

static void take_secret(const CK_FUNCTION_LIST_3_2 *functions, const struct pair *pair)
{
    EVP_PKEY_CTX *ctx = EVP_PKEY_CTX_new_from_pkey(NULL, pair->pkey, NULL);
    CK_MECHANISM mechanism = {CKM_ML_KEM, NULL, 0};
    uint8_t ciphertext[2048], secret[SECRET_SIZE];
    size_t size = sizeof ciphertext, secret_size = sizeof secret;
    CK_OBJECT_HANDLE key = 0;
    struct template template;

    must(ctx != NULL && EVP_PKEY_encapsulate_init(ctx, NULL) == 1 &&
             EVP_PKEY_encapsulate(ctx, ciphertext, &size, secret, &secret_size) == 1,
         "OpenSSL encapsulates");
    EVP_PKEY_CTX_free(ctx);
    secret_template(&template);
    must(functions->C_DecapsulateKey(conform.session, &mechanism, pair->private, template.list,
                                     template.count, ciphertext, size, &key) == CKR_OK,
         "C_DecapsulateKey");
    expect_secret(key, secret, "the token gets OpenSSL's secret");
}

/* The public key's template can make the shared secret a token object. */
static void keep_secret(const CK_FUNCTION_LIST_3_2 *functions, enum pq which)
{
    CK_MECHANISM generation = {rows[which].generate, NULL, 0}, mechanism = {CKM_ML_KEM, NULL, 0};
    struct template public, private, nested, secret;
    uint8_t ciphertext[2048], token[BUFFER_SIZE];
    CK_ULONG size = sizeof ciphertext;
    struct pair pair = {0, 0, NULL};
    CK_OBJECT_HANDLE key = 0;

    template_start(&nested);
    put_flag(&nested, CKA_TOKEN, true);
    template_start(&public);
    put_number(&public, CKA_PARAMETER_SET, rows[which].set);
    put_flags(&public, encapsulates);
    put_bytes(&public, CKA_ENCAPSULATE_TEMPLATE, nested.list, sizeof nested.list[0]);
    template_start(&private);
    put_flags(&private, decapsulates);
    if (P11->C_GenerateKeyPair(conform.session, &generation, public.list, public.count,
                               private.list, private.count, &pair.public,
                               &pair.private) != CKR_OK) {
        skip("the token has no CKA_ENCAPSULATE_TEMPLATE");
        return;
    }
    secret_template(&secret);
    put_label(&secret, LABEL_OTHER);
    must(functions->C_EncapsulateKey(conform.session, &mechanism, pair.public, secret.list,
                                     secret.count, ciphertext, &size, &key) == CKR_OK,
         "C_EncapsulateKey with CKA_ENCAPSULATE_TEMPLATE");
    expect(read_bytes(key, CKA_TOKEN, token) == 1 && token[0] == CK_TRUE,
           "the secret is a token object, as CKA_ENCAPSULATE_TEMPLATE says");
    destroy(key);
    release(&pair);
}

static CK_FLAGS exercise_kem(void)
{
    const CK_FUNCTION_LIST_3_2 *functions;

    if (!has_uses(CKF_ENCAPSULATE | CKF_DECAPSULATE)) {
        return 0;
    }
    functions = need_version_32();
    if (functions == NULL) {
        return 0;
    }
    for (unsigned which = 0; which < PQ_COUNT; which++) {
        struct pair pair;

        if (!is_kem((enum pq)which)) {
            continue;
        }
        about("%s", rows[which].name);
        if (!need_set((enum pq)which)) {
            continue;
        }
        pair = generate((enum pq)which);
        share_secret(functions, (enum pq)which, &pair, false);
        take_secret(functions, &pair);
        release(&pair);
        pair = import((enum pq)which);
        share_secret(functions, (enum pq)which, &pair, true);
        take_secret(functions, &pair);
        release(&pair);
        keep_secret(functions, (enum pq)which);
    }
    return CKF_ENCAPSULATE | CKF_DECAPSULATE;
}

CK_FLAGS exercise_post_quantum(CK_MECHANISM_TYPE type)
{
    switch (type) {
    case CKM_ML_DSA_KEY_PAIR_GEN:
    case CKM_SLH_DSA_KEY_PAIR_GEN:
    case CKM_ML_KEM_KEY_PAIR_GEN:
        for (unsigned which = 0; which < PQ_COUNT; which++) {
            if (rows[which].generate == type && need_set((enum pq)which)) {
                struct pair pair = generate((enum pq)which);

                release(&pair);
                repeat_set((enum pq)which);
            }
        }
        return CKF_GENERATE_KEY_PAIR;
    case CKM_ML_KEM:
        return exercise_kem();
    case CKM_ML_DSA:
        return exercise_pq_sign(type, CKK_ML_DSA);
    case CKM_SLH_DSA:
        return exercise_pq_sign(type, CKK_SLH_DSA);
    default:
        /* The ranges have gaps for Diffie-Hellman. */
        if (!is_prehashed(type) && prehash_of(type) == NULL) {
            return 0;
        }
        if (type >= CKM_HASH_ML_DSA && type <= CKM_HASH_ML_DSA_SHAKE256) {
            return exercise_pq_sign(type, CKK_ML_DSA);
        }
        return type >= CKM_HASH_SLH_DSA && type <= CKM_HASH_SLH_DSA_SHAKE256
                   ? exercise_pq_sign(type, CKK_SLH_DSA)
                   : 0;
    }
}
