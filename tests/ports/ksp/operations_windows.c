/* Signatures, encryption and blobs. The bcrypt.dll of Wine makes and reads the blobs, and the
 * scenario checks the files with OpenSSL. */
#include "tests/ports/ksp/harness.h"

static BCRYPT_PKCS1_PADDING_INFO pkcs1 = {BCRYPT_SHA256_ALGORITHM};

/* Verify with bcrypt.dll, which gets the key as the provider exports it. */
static void expect_signs(KEY key, LPCWSTR algorithm, const char *file)
{
    bool rsa = wcscmp(algorithm, BCRYPT_RSA_ALGORITHM) == 0;
    LPCWSTR type = rsa ? BCRYPT_RSAPUBLIC_BLOB : BCRYPT_ECCPUBLIC_BLOB;
    struct data hash = harness_sha256("text"), signature, blob, generic;
    BCRYPT_ALG_HANDLE software;
    BCRYPT_KEY_HANDLE public;
    KEY imported;

    DONE(harness_sign(key, "text", &signature));
    DONE(ksp->ExportKey(provider, key, 0, type, NULL, INTO(blob), 0));
    DONE(ksp->ExportKey(provider, key, 0, BCRYPT_PUBLIC_KEY_BLOB, NULL, INTO(generic), 0));
    TRUE_THAT(harness_same(&blob, &generic));
    /* Wine lacks this curve. */
    if (wcscmp(algorithm, BCRYPT_ECDSA_P521_ALGORITHM) != 0) {
        DONE(BCryptOpenAlgorithmProvider(&software, algorithm, NULL, 0));
        DONE(BCryptImportKeyPair(software, NULL, type, &public, FROM(blob), 0));
        DONE(BCryptVerifySignature(public, rsa ? &pkcs1 : NULL, FROM(hash), FROM(signature),
                                   rsa ? BCRYPT_PAD_PKCS1 : 0));
        DONE(BCryptDestroyKey(public));
        DONE(BCryptCloseAlgorithmProvider(software, 0));
    }
    if (file != NULL) {
        harness_write_signature(key, file, &signature);
    }
    DONE(ksp->ImportKey(provider, 0, type, NULL, &imported, FROM(blob), 0));
    DONE(harness_verify(imported, "text", &signature));
    EXPECT(NTE_BAD_SIGNATURE, harness_verify(imported, "other text", &signature));
    signature.size--;
    EXPECT(NTE_BAD_SIGNATURE, harness_verify(imported, "text", &signature));
    EXPECT(NTE_NO_KEY, harness_sign(imported, "text", &signature));
    DONE(ksp->FreeKey(provider, imported));
    DONE(ksp->FreeKey(provider, key));
}

static void each_algorithm_signs(void)
{
    expect_signs(harness_open(L"made-ca"), BCRYPT_RSA_ALGORITHM, "made-ca.sig");
    expect_signs(harness_make(L"ECDSA_P256", L"made-256"), L"ECDSA_P256", "made-256.sig");
    expect_signs(harness_make(L"ECDSA_P384", L"made-384"), L"ECDSA_P384", "made-384.sig");
    expect_signs(harness_make(L"ECDSA_P521", L"made-521"), L"ECDSA_P521", "made-521.sig");
    expect_signs(harness_make(L"ECDSA_P256", NULL), L"ECDSA_P256", NULL);
}

static void rsa_signs_with_pss_and_refuses_bad_input(KEY key)
{
    BCRYPT_PSS_PADDING_INFO pss = {BCRYPT_SHA256_ALGORITHM, 20};
    BCRYPT_PKCS1_PADDING_INFO md5 = {BCRYPT_MD5_ALGORITHM}, unnamed = {NULL};
    struct data hash = harness_sha256("text"), made;
    DWORD size = 0;

    DONE(ksp->SignHash(provider, key, &pss, FROM(hash), INTO(made), BCRYPT_PAD_PSS));
    harness_write("pss.sig", &made);
    DONE(ksp->VerifySignature(provider, key, &pss, FROM(hash), FROM(made), BCRYPT_PAD_PSS));
    DONE(ksp->SignHash(provider, key, &unnamed, FROM(hash), INTO(made), BCRYPT_PAD_PKCS1));
    harness_write("unnamed.sig", &made);
    EXPECT(NTE_BAD_SIGNATURE, harness_verify(key, "text", &made));

    DONE(ksp->SignHash(provider, key, &pkcs1, FROM(hash), NULL, 0, &size, BCRYPT_PAD_PKCS1));
    TRUE_THAT(size == 256);
    EXPECT(NTE_BUFFER_TOO_SMALL, ksp->SignHash(provider, key, &pkcs1, FROM(hash), made.base, 255,
                                               &size, BCRYPT_PAD_PKCS1));
    EXPECT(NTE_INVALID_PARAMETER, ksp->SignHash(provider, key, &pkcs1, FROM(hash), made.base, 256,
                                                NULL, BCRYPT_PAD_PKCS1));
    EXPECT(NTE_BAD_FLAGS, ksp->SignHash(provider, key, &pkcs1, FROM(hash), INTO(made), 0));
    EXPECT(NTE_INVALID_PARAMETER,
           ksp->SignHash(provider, key, NULL, FROM(hash), INTO(made), BCRYPT_PAD_PKCS1));
    EXPECT(NTE_INVALID_PARAMETER,
           ksp->SignHash(provider, key, &pkcs1, NULL, 32, INTO(made), BCRYPT_PAD_PKCS1));
    EXPECT(NTE_INVALID_PARAMETER,
           ksp->SignHash(provider, key, &pkcs1, hash.base, MAXDWORD, INTO(made), BCRYPT_PAD_PKCS1));
    EXPECT(NTE_NOT_SUPPORTED,
           ksp->SignHash(provider, key, &md5, hash.base, 16, INTO(made), BCRYPT_PAD_PKCS1));
    pss.cbSalt = MAXDWORD;
    EXPECT(NTE_INVALID_PARAMETER,
           ksp->SignHash(provider, key, &pss, FROM(hash), INTO(made), BCRYPT_PAD_PSS));
    EXPECT(NTE_INVALID_PARAMETER,
           ksp->VerifySignature(provider, key, &pkcs1, FROM(hash), NULL, 256, BCRYPT_PAD_PKCS1));
    EXPECT(NTE_BAD_SIGNATURE, ksp->VerifySignature(provider, key, &pkcs1, FROM(hash), made.base,
                                                   MAXDWORD, BCRYPT_PAD_PKCS1));
}

/* The input is also the output, which Microsoft's documentation allows. */
static void expect_round_trip(KEY key, void *padding, DWORD flags, DWORD size_max)
{
    struct data plain = {"\0secret", size_max}, data = plain;

    DONE(ksp->Encrypt(provider, key, FROM(data), padding, INTO(data), flags));
    TRUE_THAT(data.size == 256 && !harness_same(&data, &plain));
    DONE(ksp->Decrypt(provider, key, FROM(data), padding, INTO(data), flags));
    TRUE_THAT(harness_same(&data, &plain));
    EXPECT(NTE_INVALID_PARAMETER,
           ksp->Encrypt(provider, key, plain.base, size_max + 1, padding, INTO(data), flags));
}

static void rsa_encrypts_and_decrypts(KEY key)
{
    BYTE label[] = "label";
    BCRYPT_OAEP_PADDING_INFO sha1 = {BCRYPT_SHA1_ALGORITHM, NULL, 0};
    BCRYPT_OAEP_PADDING_INFO sha256 = {BCRYPT_SHA256_ALGORITHM, label, sizeof label - 1};
    struct data given = harness_read("oaep.bin"), text = {"text", 4}, made;
    const DWORD oaep = NCRYPT_PAD_OAEP_FLAG;
    KEY ec = harness_open(L"made-256");

    expect_round_trip(key, &sha1, oaep | NCRYPT_SILENT_FLAG, 256 - 42);
    expect_round_trip(key, &sha256, oaep, 256 - 66);
    expect_round_trip(key, NULL, NCRYPT_PAD_PKCS1_FLAG, 256 - 11);
    expect_round_trip(key, NULL, NCRYPT_NO_PADDING_FLAG, 256);

    DONE(ksp->Decrypt(provider, key, FROM(given), &sha256, NULL, 0, &made.size, oaep));
    TRUE_THAT(made.size == 256);
    EXPECT(NTE_BUFFER_TOO_SMALL,
           ksp->Decrypt(provider, key, FROM(given), &sha256, made.base, 3, &made.size, oaep));
    TRUE_THAT(made.size == 4);
    DONE(ksp->Decrypt(provider, key, FROM(given), &sha256, made.base, 4, &made.size, oaep));
    TRUE_THAT(harness_same(&made, &text));
    DONE(ksp->Encrypt(provider, key, FROM(text), &sha1, NULL, 0, &made.size, oaep));
    TRUE_THAT(made.size == 256);

    EXPECT(NTE_DECRYPTION_FAILURE,
           ksp->Decrypt(provider, key, FROM(given), &sha1, INTO(made), oaep));
    EXPECT(NTE_INVALID_PARAMETER, ksp->Decrypt(provider, key, FROM(text), &sha1, INTO(made), oaep));
    EXPECT(NTE_INVALID_PARAMETER, ksp->Decrypt(provider, key, NULL, 256, &sha1, INTO(made), oaep));
    EXPECT(NTE_INVALID_PARAMETER, ksp->Decrypt(provider, key, FROM(given), NULL, INTO(made), oaep));
    EXPECT(NTE_BAD_FLAGS, ksp->Encrypt(provider, key, FROM(text), NULL, INTO(made), 0));
    EXPECT(NTE_BUFFER_TOO_SMALL,
           ksp->Encrypt(provider, key, FROM(text), &sha1, made.base, 255, &made.size, oaep));
    EXPECT(NTE_NOT_SUPPORTED, ksp->Encrypt(provider, ec, FROM(text), &sha1, INTO(made), oaep));
    DONE(ksp->FreeKey(provider, ec));
}

/* ---- blobs ---- */

/* CryptoAPI verifies a signature with the legacy blob. It takes the bytes in reverse order. */
static void rsa_exports_only_its_public_half(KEY key)
{
    struct data blob, signature, reversed;
    HCRYPTPROV legacy;
    HCRYPTKEY public;
    HCRYPTHASH hash;

    DONE(ksp->ExportKey(provider, key, 0, LEGACY_RSAPUBLIC_BLOB, NULL, INTO(blob), 0));
    DONE(harness_sign(key, "text", &signature));
    for (reversed.size = 0; reversed.size < signature.size; reversed.size++) {
        reversed.base[reversed.size] = signature.base[signature.size - 1 - reversed.size];
    }
    TRUE_THAT(CryptAcquireContextW(&legacy, NULL, NULL, PROV_RSA_AES, CRYPT_VERIFYCONTEXT));
    TRUE_THAT(CryptImportKey(legacy, FROM(blob), 0, 0, &public));
    TRUE_THAT(CryptCreateHash(legacy, CALG_SHA_256, 0, 0, &hash));
    TRUE_THAT(CryptHashData(hash, (const BYTE *)"text", 4, 0));
    TRUE_THAT(CryptVerifySignatureW(hash, FROM(reversed), public, NULL, 0));
    TRUE_THAT(CryptDestroyHash(hash) && CryptDestroyKey(public) && CryptReleaseContext(legacy, 0));

    DONE(ksp->ExportKey(provider, key, 0, L"RSAPUBLICBLOB", NULL, NULL, 0, &blob.size, 0));
    TRUE_THAT(blob.size == sizeof(BCRYPT_RSAKEY_BLOB) + 3 + 256);
    EXPECT(NTE_BUFFER_TOO_SMALL, ksp->ExportKey(provider, key, 0, L"RSAPUBLICBLOB", NULL, blob.base,
                                                blob.size - 1, &blob.size, 0));
    EXPECT(NTE_BAD_TYPE, ksp->ExportKey(provider, key, 0, L"ECCPUBLICBLOB", NULL, INTO(blob), 0));
    EXPECT(NTE_INVALID_PARAMETER, ksp->ExportKey(provider, key, 0, NULL, NULL, INTO(blob), 0));
    EXPECT(NTE_NOT_SUPPORTED,
           ksp->ExportKey(provider, key, key, L"PUBLICBLOB", NULL, INTO(blob), 0));
    EXPECT(NTE_NOT_SUPPORTED,
           ksp->ExportKey(provider, key, 0, BCRYPT_RSAFULLPRIVATE_BLOB, NULL, INTO(blob), 0));
    EXPECT(NTE_NOT_SUPPORTED,
           ksp->ExportKey(provider, key, 0, NCRYPT_PKCS8_PRIVATE_KEY_BLOB, NULL, INTO(blob), 0));
}

static SECURITY_STATUS import(LPCWSTR name, LPCWSTR type, const struct data *blob, DWORD flags,
                              KEY *ret_key)
{
    NCryptBuffer buffer = {(ULONG)(wcslen(name) + 1) * 2, NCRYPTBUFFER_PKCS_KEY_NAME,
                           (void *)(ULONG_PTR)name};
    NCryptBufferDesc parameters = {NCRYPTBUFFER_VERSION, 1, &buffer};

    return ksp->ImportKey(provider, 0, type, &parameters, ret_key, FROM(*blob), flags);
}

static void expect_imports(LPCWSTR algorithm, ULONG bits, LPCWSTR type, LPCWSTR public_type)
{
    struct data private, public, exported;
    BCRYPT_ALG_HANDLE software;
    BCRYPT_KEY_HANDLE pair;
    KEY key;

    DONE(BCryptOpenAlgorithmProvider(&software, algorithm, NULL, 0));
    DONE(BCryptGenerateKeyPair(software, &pair, bits, 0));
    DONE(BCryptFinalizeKeyPair(pair, 0));
    DONE(BCryptExportKey(pair, NULL, type, INTO(private), 0));
    DONE(BCryptExportKey(pair, NULL, public_type, INTO(public), 0));
    DONE(BCryptDestroyKey(pair));
    DONE(BCryptCloseAlgorithmProvider(software, 0));

    DONE(import(L"moved", type, &private, NCRYPT_OVERWRITE_KEY_FLAG, &key));
    DONE(ksp->ExportKey(provider, key, 0, public_type, NULL, INTO(exported), 0));
    TRUE_THAT(harness_same(&exported, &public));
    expect_signs(key, algorithm, NULL);
    EXPECT(NTE_EXISTS, import(L"moved", type, &private, 0, &key));
    EXPECT(NTE_NOT_SUPPORTED, import(L"public", public_type, &public, 0, &key));
    EXPECT(NTE_BAD_TYPE, import(L"bad", public_type, &private, 0, &key));

    DONE(ksp->CreatePersistedKey(provider, &key, algorithm, NULL, 0, 0));
    DONE(ksp->SetKeyProperty(provider, key, type, FROM(private), 0));
    DONE(ksp->FinalizeKey(provider, key, 0));
    DONE(ksp->ExportKey(provider, key, 0, public_type, NULL, INTO(exported), 0));
    TRUE_THAT(harness_same(&exported, &public));
    expect_signs(key, algorithm, NULL);

    private.base[private.size - 1] ^= 2;
    EXPECT(NTE_BAD_DATA, import(L"bad", type, &private, 0, &key));
    private.size--;
    EXPECT(NTE_BAD_DATA, import(L"bad", type, &private, 0, &key));
}

static void private_keys_are_imported(void)
{
    struct data rsa = harness_read("rsa.p8"), ec = harness_read("ec.p8");
    NCryptBuffer password = {0, NCRYPTBUFFER_PKCS_SECRET, NULL};
    NCryptBufferDesc parameters = {NCRYPTBUFFER_VERSION, 1, &password};
    LPCWSTR pkcs8 = NCRYPT_PKCS8_PRIVATE_KEY_BLOB;
    KEY key;

    expect_imports(L"RSA", 2048, BCRYPT_RSAFULLPRIVATE_BLOB, BCRYPT_RSAPUBLIC_BLOB);
    expect_imports(L"RSA", 2048, BCRYPT_RSAPRIVATE_BLOB, BCRYPT_RSAPUBLIC_BLOB);
    expect_imports(L"ECDSA_P256", 256, BCRYPT_ECCPRIVATE_BLOB, BCRYPT_ECCPUBLIC_BLOB);
    DONE(import(L"imported-rsa", pkcs8, &rsa, 0, &key));
    expect_signs(key, L"RSA", "imported-rsa.sig");
    DONE(import(L"imported-ec", pkcs8, &ec, NCRYPT_DO_NOT_FINALIZE_FLAG, &key));
    TRUE_THAT(harness_count_listed(L"imported-ec", NULL) == 0);
    EXPECT(NTE_BAD_TYPE, ksp->SetKeyProperty(provider, key, pkcs8, FROM(rsa), 0));
    DONE(ksp->FinalizeKey(provider, key, 0));
    expect_signs(key, L"ECDSA_P384", "imported-ec.sig");

    EXPECT(NTE_NOT_SUPPORTED, ksp->ImportKey(provider, 0, pkcs8, &parameters, &key, FROM(ec), 0));
    parameters.pBuffers = NULL;
    EXPECT(NTE_INVALID_PARAMETER,
           ksp->ImportKey(provider, 0, pkcs8, &parameters, &key, FROM(ec), 0));
    EXPECT(NTE_INVALID_PARAMETER, ksp->ImportKey(provider, 0, pkcs8, NULL, &key, NULL, 10, 0));
    EXPECT(NTE_INVALID_PARAMETER, ksp->ImportKey(provider, 0, pkcs8, NULL, NULL, FROM(ec), 0));
    EXPECT(NTE_NOT_SUPPORTED, import(L"bad", NCRYPT_OPAQUETRANSPORT_BLOB, &ec, 0, &key));
    ec.size--;
    EXPECT(NTE_BAD_DATA, import(L"bad", pkcs8, &ec, 0, &key));
    TRUE_THAT(harness_count_listed(L"bad", NULL) == 0);
}

void operations_test(void)
{
    KEY rsa = harness_open(L"signers");

    each_algorithm_signs();
    rsa_signs_with_pss_and_refuses_bad_input(rsa);
    rsa_encrypts_and_decrypts(rsa);
    rsa_exports_only_its_public_half(rsa);
    private_keys_are_imported();
    DONE(ksp->FreeKey(provider, rsa));
}
