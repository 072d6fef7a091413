/* Checks rules of PKCS#11 3.2: wrapping with GCM and CCM, and unknown parameter sets. pq.c has the
 * rules that need post-quantum keys. */
#include "tools/conform/version32.h"

#include <string.h>

#include <openssl/rand.h>

#include "tools/conform/conform.h"

#define KEY_SIZE 32u
#define IV_SIZE 12u
#define FIXED_SIZE 4u /* bytes of a generated IV that the application gives */
#define TAG_SIZE 16u
#define NONSENSE 0x7fffffffu /* for fields that the token must ignore */

const CK_FUNCTION_LIST_3_2 *need_version_32(void)
{
    CK_UTF8CHAR name[] = "PKCS 11";
    CK_VERSION version = {3, 2};
    CK_INTERFACE *interface = NULL;

    if (!conform.version_3 || P11->C_GetInterface(name, &version, &interface, 0) != CKR_OK) {
        skip("needs PKCS#11 3.2");
        return NULL;
    }
    return interface->pFunctionList;
}

/* ---- wrapping with GCM and CCM ---- */

struct aead {
    const CK_FUNCTION_LIST_3_2 *functions;
    CK_MECHANISM_TYPE type;
    bool authenticated; /* C_WrapKeyAuthenticated, instead of C_WrapKey */
    CK_ULONG generator, fixed_bits;
    CK_OBJECT_HANDLE wrapping, key;
    uint8_t wrapping_value[KEY_SIZE], value[KEY_SIZE], iv[IV_SIZE], aad[5];
    uint8_t wrapped[KEY_SIZE + TAG_SIZE]; /* The tag is at the end, also if it is passed apart. */
    union {
        CK_GCM_WRAP_PARAMS gcm;
        CK_CCM_WRAP_PARAMS ccm;
        CK_GCM_MESSAGE_PARAMS gcm_message;
        CK_CCM_MESSAGE_PARAMS ccm_message;
    } params;
};

static CK_MECHANISM mechanism_of(struct aead *aead)
{
    uint8_t *tag = aead->wrapped + KEY_SIZE;
    CK_ULONG fixed = aead->fixed_bits, generator = aead->generator, size;

    if (aead->type == CKM_AES_GCM && aead->authenticated) {
        aead->params.gcm_message =
            (CK_GCM_MESSAGE_PARAMS){aead->iv, IV_SIZE, fixed, generator, tag, 8 * TAG_SIZE};
        size = sizeof aead->params.gcm_message;
    } else if (aead->type == CKM_AES_GCM) {
        aead->params.gcm = (CK_GCM_WRAP_PARAMS){aead->iv,  IV_SIZE,          fixed,       generator,
                                                aead->aad, sizeof aead->aad, 8 * TAG_SIZE};
        size = sizeof aead->params.gcm;
    } else if (aead->authenticated) {
        aead->params.ccm_message =
            (CK_CCM_MESSAGE_PARAMS){0, aead->iv, IV_SIZE, fixed, generator, tag, TAG_SIZE};
        size = sizeof aead->params.ccm_message;
    } else {
        aead->params.ccm = (CK_CCM_WRAP_PARAMS){NONSENSE,  aead->iv,  IV_SIZE,          fixed,
                                                generator, aead->aad, sizeof aead->aad, TAG_SIZE};
        size = sizeof aead->params.ccm;
    }
    return (CK_MECHANISM){aead->type, &aead->params, size};
}

static CK_ULONG wrapped_size(const struct aead *aead)
{
    return aead->authenticated ? KEY_SIZE : KEY_SIZE + TAG_SIZE;
}

static CK_RV call_wrap(struct aead *aead, uint8_t *out, CK_ULONG *size)
{
    CK_MECHANISM mechanism = mechanism_of(aead);

    if (!aead->authenticated) {
        return P11->C_WrapKey(conform.session, &mechanism, aead->wrapping, aead->key, out, size);
    }
    return aead->functions->C_WrapKeyAuthenticated(conform.session, &mechanism, aead->wrapping,
                                                   aead->key, aead->aad, sizeof aead->aad, out,
                                                   size);
}

static CK_RV call_unwrap(struct aead *aead, CK_OBJECT_HANDLE *ret_key)
{
    CK_MECHANISM mechanism = mechanism_of(aead);
    struct template template;

    template_start(&template);
    put_number(&template, CKA_CLASS, CKO_SECRET_KEY);
    put_number(&template, CKA_KEY_TYPE, CKK_AES);
    put_flag(&template, CKA_SENSITIVE, false);
    put_flag(&template, CKA_EXTRACTABLE, true);
    if (!aead->authenticated) {
        return P11->C_UnwrapKey(conform.session, &mechanism, aead->wrapping, aead->wrapped,
                                wrapped_size(aead), template.list, template.count, ret_key);
    }
    return aead->functions->C_UnwrapKeyAuthenticated(
        conform.session, &mechanism, aead->wrapping, aead->wrapped, wrapped_size(aead),
        template.list, template.count, aead->aad, sizeof aead->aad, ret_key);
}

/* Both modes are deterministic, so OpenSSL must make the same bytes from the same IV. */
static void openssl_wrap(const struct aead *aead, uint8_t out[KEY_SIZE + TAG_SIZE])
{
    bool ccm = aead->type == CKM_AES_CCM;
    EVP_CIPHER_CTX *ctx = EVP_CIPHER_CTX_new();
    int size;

    must(ctx != NULL &&
             EVP_EncryptInit_ex(ctx, ccm ? EVP_aes_256_ccm() : EVP_aes_256_gcm(), NULL, NULL,
                                NULL) == 1 &&
             EVP_CIPHER_CTX_ctrl(ctx, EVP_CTRL_AEAD_SET_IVLEN, IV_SIZE, NULL) == 1 &&
             (!ccm || EVP_CIPHER_CTX_ctrl(ctx, EVP_CTRL_AEAD_SET_TAG, TAG_SIZE, NULL) == 1) &&
             EVP_EncryptInit_ex(ctx, NULL, NULL, aead->wrapping_value, aead->iv) == 1 &&
             (!ccm || EVP_EncryptUpdate(ctx, NULL, &size, NULL, KEY_SIZE) == 1) &&
             EVP_EncryptUpdate(ctx, NULL, &size, aead->aad, sizeof aead->aad) == 1 &&
             EVP_EncryptUpdate(ctx, out, &size, aead->value, KEY_SIZE) == 1 &&
             EVP_EncryptFinal_ex(ctx, out + KEY_SIZE, &size) == 1 &&
             EVP_CIPHER_CTX_ctrl(ctx, EVP_CTRL_AEAD_GET_TAG, TAG_SIZE, out + KEY_SIZE) == 1,
         "OpenSSL wraps");
    EVP_CIPHER_CTX_free(ctx);
}

static void check_wrap(struct aead *aead, CK_ULONG generator)
{
    uint8_t given[IV_SIZE], wanted[KEY_SIZE + TAG_SIZE];
    CK_ULONG size = 0;

    aead->generator = generator;
    aead->fixed_bits = 8 * FIXED_SIZE;
    memcpy(given, aead->iv, IV_SIZE);
    expect_rv(call_wrap(aead, NULL, &size), CKR_OK, "the size query");
    expect(size >= wrapped_size(aead), "the size query gives enough room");
    size = wrapped_size(aead);
    if (!expect_rv(call_wrap(aead, aead->wrapped, &size), CKR_OK, "generator %lu", generator)) {
        return;
    }
    expect(size == wrapped_size(aead), "the size of the wrapped key");
    expect_same(aead->iv, FIXED_SIZE, given, FIXED_SIZE, "the fixed bits stay");
    expect((memcmp(aead->iv, given, IV_SIZE) == 0) == (generator == CKG_NO_GENERATE),
           "the IV changes only if it is generated");
    openssl_wrap(aead, wanted);
    expect_same(aead->wrapped, sizeof aead->wrapped, wanted, sizeof wanted,
                "OpenSSL makes the same bytes with the returned IV");
}

static void check_unwrap(struct aead *aead)
{
    CK_OBJECT_HANDLE key = CK_INVALID_HANDLE;
    uint8_t value[BUFFER_SIZE];

    openssl_wrap(aead, aead->wrapped);
    aead->generator = aead->fixed_bits = NONSENSE;
    if (expect_rv(call_unwrap(aead, &key), CKR_OK, "unwrapping ignores generator and fixed bits")) {
        expect_same(value, read_bytes(key, CKA_VALUE, value), aead->value, KEY_SIZE,
                    "the unwrapped key has the original value");
        destroy(key);
    }
    aead->aad[0] ^= 1;
    expect_rv(call_unwrap(aead, &key), CKR_WRAPPED_KEY_INVALID, "other associated data");
    aead->aad[0] ^= 1;
    aead->wrapped[KEY_SIZE] ^= 1;
    expect_rv(call_unwrap(aead, &key), CKR_WRAPPED_KEY_INVALID, "another tag");
}

static void check_refusals(struct aead *aead)
{
    CK_ULONG size = sizeof aead->wrapped;

    aead->generator = NONSENSE;
    aead->fixed_bits = 0;
    expect_rv(call_wrap(aead, aead->wrapped, &size), CKR_MECHANISM_PARAM_INVALID,
              "an unknown generator");
    aead->generator = CKG_GENERATE;
    aead->fixed_bits = 8 * IV_SIZE + 1;
    expect_rv(call_wrap(aead, aead->wrapped, &size), CKR_MECHANISM_PARAM_INVALID,
              "more fixed bits than the IV has");
}

static void check_aead(CK_MECHANISM_TYPE type, bool authenticated)
{
    struct aead aead = {.type = type, .authenticated = authenticated, .aad = {1, 2, 3, 4, 5}};

    about("%s", authenticated ? "C_WrapKeyAuthenticated" : "C_WrapKey");
    aead.functions = need_version_32();
    if (aead.functions == NULL) {
        return;
    }
    must(RAND_bytes(aead.wrapping_value, KEY_SIZE) == 1 && RAND_bytes(aead.value, KEY_SIZE) == 1 &&
             RAND_bytes(aead.iv, IV_SIZE) == 1,
         "random bytes");
    aead.wrapping = secret_import(CKK_AES, aead.wrapping_value, KEY_SIZE);
    aead.key = secret_import(CKK_AES, aead.value, KEY_SIZE);
    check_wrap(&aead, CKG_NO_GENERATE);
    check_wrap(&aead, CKG_GENERATE);
    check_wrap(&aead, CKG_GENERATE_RANDOM);
    check_unwrap(&aead);
    check_refusals(&aead);
    destroy(aead.wrapping);
    destroy(aead.key);
}

static void check_gcm(void)
{
    check_aead(CKM_AES_GCM, false);
    check_aead(CKM_AES_GCM, true);
}

static void check_ccm(void)
{
    check_aead(CKM_AES_CCM, false);
    check_aead(CKM_AES_CCM, true);
}

static void check_message_decryption(void)
{
    struct aead aead = {.type = CKM_AES_GCM, .authenticated = true};
    CK_OBJECT_HANDLE key = secret_import(CKK_AES, aead.wrapping_value, KEY_SIZE);
    CK_MECHANISM mechanism = {CKM_AES_GCM, NULL, 0};
    CK_ULONG size = KEY_SIZE;
    uint8_t plain[KEY_SIZE];

    aead.generator = aead.fixed_bits = NONSENSE;
    openssl_wrap(&aead, aead.wrapped);
    expect_rv(P11->C_MessageDecryptInit(conform.session, &mechanism, key), CKR_OK,
              "C_MessageDecryptInit");
    mechanism = mechanism_of(&aead);
    expect_rv(P11->C_DecryptMessage(conform.session, mechanism.pParameter, mechanism.ulParameterLen,
                                    aead.aad, sizeof aead.aad, aead.wrapped, KEY_SIZE, plain,
                                    &size),
              CKR_OK, "decryption ignores generator and fixed bits");
    expect_rv(P11->C_MessageDecryptFinal(conform.session), CKR_OK, "C_MessageDecryptFinal");
    destroy(key);
}

/* ---- parameter sets ---- */

static void check_unknown_set(CK_MECHANISM_TYPE type, CK_KEY_TYPE key_type)
{
    CK_MECHANISM mechanism = {type, NULL, 0};
    CK_OBJECT_HANDLE public, private;
    uint8_t value[32] = {0};
    struct template template;

    about("%s", mechanism_name(type));
    /* Quadhsm checks the set also while its nodes lack the mechanism. */
    if (!options.quadhsm && !need_mechanism(type)) {
        return;
    }
    template_start(&template);
    put_number(&template, CKA_PARAMETER_SET, 99);
    expect_rv(P11->C_GenerateKeyPair(conform.session, &mechanism, template.list, template.count,
                                     NULL, 0, &public, &private),
              CKR_PARAMETER_SET_NOT_SUPPORTED, "C_GenerateKeyPair");
    put_number(&template, CKA_CLASS, CKO_PUBLIC_KEY);
    put_number(&template, CKA_KEY_TYPE, key_type);
    put_bytes(&template, CKA_VALUE, value, sizeof value);
    expect_rv(P11->C_CreateObject(conform.session, template.list, template.count, &public),
              CKR_PARAMETER_SET_NOT_SUPPORTED, "C_CreateObject");
}

static void check_unknown_sets(void)
{
    check_unknown_set(CKM_ML_KEM_KEY_PAIR_GEN, CKK_ML_KEM);
    check_unknown_set(CKM_ML_DSA_KEY_PAIR_GEN, CKK_ML_DSA);
    check_unknown_set(CKM_SLH_DSA_KEY_PAIR_GEN, CKK_SLH_DSA);
}

const struct rule version32_rules[] = {
    {"wrapping of 3.2 with GCM", check_gcm, 0, {CKM_AES_GCM}},
    {"wrapping of 3.2 with CCM", check_ccm, 0, {CKM_AES_CCM}},
    {"ignored fields of messages", check_message_decryption, VERSION_3, {CKM_AES_GCM}},
    {"unknown parameter sets", check_unknown_sets, 0, {0}},
    {NULL, NULL, 0, {0}},
};
