/* Defines the usual parameters of mechanisms, and runs the same mechanisms with OpenSSL. */
#include "tools/conform/conform.h"

#include <string.h>

#include <openssl/rsa.h>

static uint8_t iv[16] = {1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16};
static uint8_t aad[20] = "additional data";
static uint8_t oaep_label[] = {'l', 'a', 'b', 'e', 'l'};
static CK_GCM_PARAMS_V3 gcm = {iv, 12, 96, aad, sizeof aad, 128};
static CK_CCM_PARAMS ccm = {1000, iv,         12,
                            aad,  sizeof aad, 16}; /* 1000 is the size in exercise_cipher(). */
static CK_AES_CTR_PARAMS ctr = {128, {1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16}};
static CK_RSA_PKCS_OAEP_PARAMS oaep = {CKM_SHA256, CKG_MGF1_SHA256, CKZ_DATA_SPECIFIED, oaep_label,
                                       sizeof oaep_label};
static CK_RSA_AES_KEY_WRAP_PARAMS rsa_aes = {256, &oaep};
static CK_RSA_PKCS_PSS_PARAMS pss[] = {
    {CKM_SHA_1, CKG_MGF1_SHA1, 20},        {CKM_SHA224, CKG_MGF1_SHA224, 28},
    {CKM_SHA256, CKG_MGF1_SHA256, 32},     {CKM_SHA384, CKG_MGF1_SHA384, 48},
    {CKM_SHA512, CKG_MGF1_SHA512, 64},     {CKM_SHA3_224, CKG_MGF1_SHA3_224, 28},
    {CKM_SHA3_256, CKG_MGF1_SHA3_256, 32}, {CKM_SHA3_384, CKG_MGF1_SHA3_384, 48},
    {CKM_SHA3_512, CKG_MGF1_SHA3_512, 64},
};

static struct {
    CK_MECHANISM_TYPE type;
    void *parameter;
    CK_ULONG size;
} parameters[] = {
    {CKM_RSA_PKCS_OAEP, &oaep, sizeof oaep},
    {CKM_RSA_AES_KEY_WRAP, &rsa_aes, sizeof rsa_aes},
    {CKM_RSA_PKCS_PSS, &pss[2], sizeof pss[2]},
    {CKM_SHA1_RSA_PKCS_PSS, &pss[0], sizeof pss[0]},
    {CKM_SHA224_RSA_PKCS_PSS, &pss[1], sizeof pss[1]},
    {CKM_SHA256_RSA_PKCS_PSS, &pss[2], sizeof pss[2]},
    {CKM_SHA384_RSA_PKCS_PSS, &pss[3], sizeof pss[3]},
    {CKM_SHA512_RSA_PKCS_PSS, &pss[4], sizeof pss[4]},
    {CKM_SHA3_224_RSA_PKCS_PSS, &pss[5], sizeof pss[5]},
    {CKM_SHA3_256_RSA_PKCS_PSS, &pss[6], sizeof pss[6]},
    {CKM_SHA3_384_RSA_PKCS_PSS, &pss[7], sizeof pss[7]},
    {CKM_SHA3_512_RSA_PKCS_PSS, &pss[8], sizeof pss[8]},
    {CKM_AES_CBC, iv, sizeof iv},
    {CKM_AES_CBC_PAD, iv, sizeof iv},
    {CKM_AES_CTR, &ctr, sizeof ctr},
    {CKM_AES_GCM, &gcm, sizeof gcm},
    {CKM_AES_CCM, &ccm, sizeof ccm},
};

CK_MECHANISM *usual_mechanism(CK_MECHANISM_TYPE type)
{
    static CK_MECHANISM mechanism;

    mechanism = (CK_MECHANISM){type, NULL, 0};
    for (unsigned i = 0; i < sizeof parameters / sizeof parameters[0]; i++) {
        if (parameters[i].type == type) {
            mechanism.pParameter = parameters[i].parameter;
            mechanism.ulParameterLen = parameters[i].size;
        }
    }
    return &mechanism;
}

const char *digest_name(CK_MECHANISM_TYPE hash)
{
    switch (hash) {
    case CKM_SHA_1:
        return "SHA1";
    case CKM_SHA224:
        return "SHA224";
    case CKM_SHA256:
        return "SHA256";
    case CKM_SHA384:
        return "SHA384";
    case CKM_SHA512:
        return "SHA512";
    case CKM_SHA3_224:
        return "SHA3-224";
    case CKM_SHA3_256:
        return "SHA3-256";
    case CKM_SHA3_384:
        return "SHA3-384";
    case CKM_SHA3_512:
        return "SHA3-512";
    default:
        return NULL;
    }
}

/* ---- AES ---- */

static const struct {
    CK_MECHANISM_TYPE type;
    const char *names[3]; /* by the key's size */
    bool has_iv, pads;
} ciphers[] = {
    {CKM_AES_ECB, {"AES-128-ECB", "AES-192-ECB", "AES-256-ECB"}, false, false},
    {CKM_AES_CBC, {"AES-128-CBC", "AES-192-CBC", "AES-256-CBC"}, true, false},
    {CKM_AES_CBC_PAD, {"AES-128-CBC", "AES-192-CBC", "AES-256-CBC"}, true, true},
    {CKM_AES_CTR, {"AES-128-CTR", "AES-192-CTR", "AES-256-CTR"}, true, false},
    {CKM_AES_GCM, {"AES-128-GCM", "AES-192-GCM", "AES-256-GCM"}, true, false},
    {CKM_AES_KEY_WRAP, {"AES-128-WRAP", "AES-192-WRAP", "AES-256-WRAP"}, false, false},
    {CKM_AES_KEY_WRAP_PAD,
     {"AES-128-WRAP-PAD", "AES-192-WRAP-PAD", "AES-256-WRAP-PAD"},
     false,
     false},
    {CKM_AES_KEY_WRAP_KWP,
     {"AES-128-WRAP-PAD", "AES-192-WRAP-PAD", "AES-256-WRAP-PAD"},
     false,
     false},
};

static long run_cipher(EVP_CIPHER_CTX *ctx, bool is_gcm, bool encrypt, const uint8_t *in,
                       size_t in_size, uint8_t *out)
{
    uint8_t tag[16];
    int size = 0, more = 0;

    if (is_gcm && EVP_CipherUpdate(ctx, NULL, &size, aad, sizeof aad) != 1) {
        return -1;
    }
    if (is_gcm && !encrypt) {
        if (in_size < sizeof tag) {
            return -1;
        }
        in_size -= sizeof tag;
        memcpy(tag, in + in_size, sizeof tag);
        if (EVP_CIPHER_CTX_ctrl(ctx, EVP_CTRL_AEAD_SET_TAG, sizeof tag, tag) != 1) {
            return -1;
        }
    }
    if (EVP_CipherUpdate(ctx, out, &size, in, (int)in_size) != 1 ||
        EVP_CipherFinal_ex(ctx, out + size, &more) != 1) {
        return -1;
    }
    size += more;
    if (is_gcm && encrypt) {
        if (EVP_CIPHER_CTX_ctrl(ctx, EVP_CTRL_AEAD_GET_TAG, sizeof tag, out + size) != 1) {
            return -1;
        }
        size += (int)sizeof tag;
    }
    return size;
}

/* CCM needs the sizes before the key, and all data in one call. */
static long ccm_crypt(bool encrypt, const uint8_t *key, size_t key_size, const uint8_t *in,
                      size_t in_size, uint8_t *out)
{
    static const char *const names[] = {"AES-128-CCM", "AES-192-CCM", "AES-256-CCM"};
    EVP_CIPHER *cipher = EVP_CIPHER_fetch(NULL, names[key_size / 8 - 2], NULL);
    size_t size = encrypt ? in_size : in_size - 16;
    EVP_CIPHER_CTX *ctx = EVP_CIPHER_CTX_new();
    uint8_t tag[16];
    int made = 0;
    bool ok;

    if (!encrypt) {
        memcpy(tag, in + size, sizeof tag);
    }
    must(ctx != NULL && EVP_CipherInit_ex2(ctx, cipher, NULL, NULL, encrypt, NULL) == 1 &&
             EVP_CIPHER_CTX_ctrl(ctx, EVP_CTRL_AEAD_SET_IVLEN, 12, NULL) == 1 &&
             EVP_CIPHER_CTX_ctrl(ctx, EVP_CTRL_AEAD_SET_TAG, 16, encrypt ? NULL : tag) == 1 &&
             EVP_CipherInit_ex2(ctx, NULL, key, iv, encrypt, NULL) == 1 &&
             EVP_CipherUpdate(ctx, NULL, &made, NULL, (int)size) == 1 &&
             EVP_CipherUpdate(ctx, NULL, &made, aad, sizeof aad) == 1,
         "OpenSSL's CCM");
    ok = EVP_CipherUpdate(ctx, out, &made, in, (int)size) == 1;
    if (ok && encrypt) {
        ok = EVP_CIPHER_CTX_ctrl(ctx, EVP_CTRL_AEAD_GET_TAG, 16, out + size) == 1;
        size += 16;
    }
    EVP_CIPHER_free(cipher);
    EVP_CIPHER_CTX_free(ctx);
    return ok ? (long)size : -1;
}

/* OpenSSL has no such cipher. The data is padded to 8 bytes, and then wrapped by RFC 3394. */
static long pkcs7_crypt(bool encrypt, const uint8_t *key, size_t key_size, const uint8_t *in,
                        size_t in_size, uint8_t *out)
{
    size_t padding = 8 - in_size % 8;
    long size;

    if (encrypt) {
        memmove(out, in, in_size);
        memset(out + in_size, (int)padding, padding);
        return aes_crypt(CKM_AES_KEY_WRAP, true, key, key_size, out, in_size + padding, out);
    }
    size = aes_crypt(CKM_AES_KEY_WRAP, false, key, key_size, in, in_size, out);
    return size > 0 && out[size - 1] > 0 && out[size - 1] <= size ? size - out[size - 1] : -1;
}

long aes_crypt(CK_MECHANISM_TYPE type, bool encrypt, const uint8_t *key, size_t key_size,
               const uint8_t *in, size_t in_size, uint8_t *out)
{
    EVP_CIPHER_CTX *ctx;
    unsigned row = 0;
    EVP_CIPHER *cipher;
    long size = -1;

    if (type == CKM_AES_KEY_WRAP_PKCS7) {
        return pkcs7_crypt(encrypt, key, key_size, in, in_size, out);
    }
    if (type == CKM_AES_CCM) {
        return ccm_crypt(encrypt, key, key_size, in, in_size, out);
    }
    ctx = EVP_CIPHER_CTX_new();
    while (ciphers[row].type != type) {
        row++;
        must(row < sizeof ciphers / sizeof ciphers[0], "OpenSSL's cipher");
    }
    cipher = EVP_CIPHER_fetch(NULL, ciphers[row].names[key_size / 8 - 2], NULL);
    must(ctx != NULL && cipher != NULL, "OpenSSL's cipher");
    EVP_CIPHER_CTX_set_flags(ctx, EVP_CIPHER_CTX_FLAG_WRAP_ALLOW);
    must(EVP_CipherInit_ex2(ctx, cipher, key, ciphers[row].has_iv ? iv : NULL, encrypt, NULL) == 1,
         "OpenSSL's cipher");
    EVP_CIPHER_CTX_set_padding(ctx, ciphers[row].pads);
    size = run_cipher(ctx, type == CKM_AES_GCM, encrypt, in, in_size, out);
    EVP_CIPHER_free(cipher);
    EVP_CIPHER_CTX_free(ctx);
    return size;
}

/* ---- RSA ---- */

void choose_oaep(void)
{
    if (options.quadhsm) {
        return;
    }
    if (P11->C_EncryptInit(conform.session, usual_mechanism(CKM_RSA_PKCS_OAEP),
                           pair_imported(RSA_2048)->public) != CKR_OK) {
        oaep = (CK_RSA_PKCS_OAEP_PARAMS){CKM_SHA_1, CKG_MGF1_SHA1, CKZ_DATA_SPECIFIED, NULL, 0};
    }
    end_operations();
}

static void set_oaep(EVP_PKEY_CTX *ctx)
{
    const EVP_MD *md = EVP_get_digestbyname(digest_name(oaep.hashAlg));

    must(EVP_PKEY_CTX_set_rsa_padding(ctx, RSA_PKCS1_OAEP_PADDING) == 1 &&
             EVP_PKEY_CTX_set_rsa_oaep_md(ctx, md) == 1 &&
             EVP_PKEY_CTX_set_rsa_mgf1_md(ctx, md) == 1,
         "OpenSSL has OAEP");
    if (oaep.ulSourceDataLen > 0) {
        uint8_t *copy = OPENSSL_memdup(oaep_label, sizeof oaep_label);

        must(EVP_PKEY_CTX_set0_rsa_oaep_label(ctx, copy, sizeof oaep_label) == 1,
             "OpenSSL accepts the label");
    }
}

long rsa_crypt(CK_MECHANISM_TYPE type, bool encrypt, EVP_PKEY *pkey, const uint8_t *in,
               size_t in_size, uint8_t *out)
{
    EVP_PKEY_CTX *ctx = EVP_PKEY_CTX_new(pkey, NULL);
    size_t size = BUFFER_SIZE;
    bool made;

    must(ctx != NULL && (encrypt ? EVP_PKEY_encrypt_init(ctx) : EVP_PKEY_decrypt_init(ctx)) == 1,
         "OpenSSL's RSA");
    if (type == CKM_RSA_PKCS_OAEP) {
        set_oaep(ctx);
    } else {
        must(EVP_PKEY_CTX_set_rsa_padding(ctx, type == CKM_RSA_X_509 ? RSA_NO_PADDING
                                                                     : RSA_PKCS1_PADDING) == 1,
             "padding");
    }
    made = (encrypt ? EVP_PKEY_encrypt(ctx, out, &size, in, in_size)
                    : EVP_PKEY_decrypt(ctx, out, &size, in, in_size)) == 1;
    EVP_PKEY_CTX_free(ctx);
    return made ? (long)size : -1;
}
