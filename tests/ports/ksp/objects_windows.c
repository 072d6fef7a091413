/* Handles, properties, lists and the life of keys. */
#include "tests/ports/ksp/harness.h"

#include <sddl.h>
#include <string.h>

#define BOTH_FLAGS (NCRYPT_SILENT_FLAG | NCRYPT_MACHINE_KEY_FLAG)
#define UNKNOWN_FLAG 0x01000000u

/* A @key of 0 means the provider. */
static SECURITY_STATUS get(KEY key, LPCWSTR name, void *output, DWORD room, DWORD *ret_size)
{
    return key == 0 ? ksp->GetProviderProperty(provider, name, output, room, ret_size, BOTH_FLAGS)
                    : ksp->GetKeyProperty(provider, key, name, output, room, ret_size, BOTH_FLAGS);
}

/* This also asks for the size, and offers a buffer that is one byte too short. */
static bool has(KEY key, LPCWSTR name, const void *value, size_t size)
{
    struct data data;
    DWORD needed = 0;

    DONE(get(key, name, NULL, 0, &needed));
    EXPECT(NTE_BUFFER_TOO_SMALL, get(key, name, data.base, needed - 1, &data.size));
    TRUE_THAT(data.size == needed);
    DONE(get(key, name, INTO(data)));
    return needed == size && data.size == size && memcmp(data.base, value, size) == 0;
}
#define HAS_TEXT(key, name, text) TRUE_THAT(has(key, name, text, sizeof(text)))
#define HAS_NUMBER(key, name, number) TRUE_THAT(has(key, name, &(DWORD){number}, sizeof(DWORD)))

static SECURITY_STATUS set_number(KEY key, LPCWSTR name, DWORD number)
{
    return ksp->SetKeyProperty(provider, key, name, &number, sizeof number, NCRYPT_PERSIST_FLAG);
}

static KEY draft(LPCWSTR algorithm, LPCWSTR name, DWORD spec, DWORD flags)
{
    KEY key;

    DONE(ksp->CreatePersistedKey(provider, &key, algorithm, name, spec, flags));
    return key;
}

static void provider_has_its_properties(void)
{
    struct data data;
    HWND window = (HWND)42;

    HAS_TEXT(0, NCRYPT_NAME_PROPERTY, PROVIDER_NAME);
    HAS_NUMBER(0, NCRYPT_IMPL_TYPE_PROPERTY, NCRYPT_IMPL_SOFTWARE_FLAG);
    HAS_NUMBER(0, NCRYPT_MAX_NAME_LENGTH_PROPERTY, NCRYPT_MAX_KEY_NAME_LENGTH);
    HAS_NUMBER(0, NCRYPT_SECURITY_DESCR_SUPPORT_PROPERTY, 1);
    data = harness_read("version");
    TRUE_THAT(has(0, NCRYPT_VERSION_PROPERTY, FROM(data)));
    EXPECT(NTE_NOT_FOUND, get(0, NCRYPT_USE_CONTEXT_PROPERTY, INTO(data)));
    DONE(ksp->SetProviderProperty(provider, NCRYPT_USE_CONTEXT_PROPERTY, L"ca", sizeof L"ca", 0));
    HAS_TEXT(0, NCRYPT_USE_CONTEXT_PROPERTY, L"ca");
    DONE(ksp->SetProviderProperty(provider, NCRYPT_WINDOW_HANDLE_PROPERTY, &window, sizeof window,
                                  0));
    TRUE_THAT(has(0, NCRYPT_WINDOW_HANDLE_PROPERTY, &window, sizeof window));

    EXPECT(NTE_NOT_SUPPORTED, get(0, L"Colour", INTO(data)));
    EXPECT(NTE_NOT_SUPPORTED, get(0, NCRYPT_PIN_PROPERTY, INTO(data)));
    EXPECT(NTE_INVALID_PARAMETER, get(0, NULL, INTO(data)));
    EXPECT(NTE_INVALID_PARAMETER, get(0, NCRYPT_NAME_PROPERTY, data.base, 100, NULL));
    EXPECT(NTE_BAD_FLAGS, ksp->GetProviderProperty(provider, L"Name", INTO(data), UNKNOWN_FLAG));
    EXPECT(NTE_NOT_SUPPORTED, ksp->SetProviderProperty(provider, L"Name", L"x", 4, 0));
    EXPECT(NTE_INVALID_PARAMETER, ksp->SetProviderProperty(provider, L"Use Context", L"ca", 4, 0));
    EXPECT(NTE_INVALID_PARAMETER, ksp->SetProviderProperty(provider, L"Use Context", NULL, 4, 0));
    EXPECT(NTE_INVALID_PARAMETER, ksp->SetProviderProperty(provider, L"HWND Handle", L"", 1, 0));
}

static void a_value_has_at_most_a_mebibyte(void)
{
    static const BYTE value[NCRYPT_MAX_PROPERTY_DATA + 2];

    DONE(ksp->SetProviderProperty(provider, L"Use Context", value, NCRYPT_MAX_PROPERTY_DATA, 0));
    EXPECT(NTE_INVALID_PARAMETER,
           ksp->SetProviderProperty(provider, L"Use Context", value, sizeof value, 0));
}

static void algorithms_are_listed(void)
{
    NCryptAlgorithmName *list;
    DWORD count;

    DONE(ksp->EnumAlgorithms(provider, NCRYPT_SIGNATURE_OPERATION, &count, &list, BOTH_FLAGS));
    TRUE_THAT(count == 4 && wcscmp(list[3].pszName, NCRYPT_ECDSA_P521_ALGORITHM) == 0);
    TRUE_THAT(list[3].dwClass == NCRYPT_SIGNATURE_INTERFACE);
    for (DWORD i = 0; i < count; i++) {
        DONE(ksp->IsAlgSupported(provider, list[i].pszName, BOTH_FLAGS));
    }
    DONE(ksp->FreeBuffer(list));
    EXPECT(NTE_INVALID_PARAMETER, ksp->FreeBuffer(list));
    DONE(ksp->EnumAlgorithms(provider, NCRYPT_ASYMMETRIC_ENCRYPTION_OPERATION, &count, &list, 0));
    TRUE_THAT(count == 1 && wcscmp(list[0].pszName, NCRYPT_RSA_ALGORITHM) == 0);
    DONE(ksp->FreeBuffer(list));
    DONE(ksp->EnumAlgorithms(provider, NCRYPT_HASH_OPERATION, &count, &list, 0));
    TRUE_THAT(count == 0);
    DONE(ksp->FreeBuffer(list));

    EXPECT(NTE_INVALID_PARAMETER, ksp->EnumAlgorithms(provider, 0x1000, &count, &list, 0));
    EXPECT(NTE_INVALID_PARAMETER, ksp->EnumAlgorithms(provider, 0, NULL, &list, 0));
    EXPECT(NTE_NOT_SUPPORTED, ksp->IsAlgSupported(provider, NCRYPT_ECDH_P256_ALGORITHM, 0));
    EXPECT(NTE_INVALID_PARAMETER, ksp->IsAlgSupported(provider, NULL, 0));
    EXPECT(NTE_BAD_FLAGS, ksp->IsAlgSupported(provider, NCRYPT_RSA_ALGORITHM, UNKNOWN_FLAG));
}

static void keys_of_other_programs_are_listed_if_they_can_be_used(void)
{
    NCryptKeyName *name;
    void *state = NULL;
    KEY key;

    TRUE_THAT(harness_count_listed(L"signers", NCRYPT_RSA_ALGORITHM) == 1);
    TRUE_THAT(harness_count_listed(L"Schl\u00fcssel", NCRYPT_ECDSA_P384_ALGORITHM) == 1);
    TRUE_THAT(harness_count_listed(L"edwards", NULL) == 0);
    EXPECT(NTE_NOT_SUPPORTED, ksp->OpenKey(provider, &key, L"edwards", 0, 0));
    EXPECT(NTE_KEYSET_ENTRY_BAD, ksp->OpenKey(provider, &key, L"twin", 0, 0));
    EXPECT(NTE_BAD_KEYSET, ksp->OpenKey(provider, &key, L"Signers", 0, 0));
    EXPECT(NTE_INVALID_PARAMETER, ksp->OpenKey(provider, &key, NULL, 0, 0));
    EXPECT(NTE_INVALID_PARAMETER, ksp->OpenKey(provider, &key, L"\xd800", 0, 0));
    EXPECT(NTE_INVALID_PARAMETER, ksp->OpenKey(provider, NULL, L"signers", 0, 0));
    EXPECT(NTE_BAD_FLAGS, ksp->OpenKey(provider, &key, L"signers", 0, UNKNOWN_FLAG));

    EXPECT(NTE_INVALID_PARAMETER, ksp->EnumKeys(provider, L"scope", &name, &state, 0));
    EXPECT(NTE_INVALID_PARAMETER, ksp->EnumKeys(provider, NULL, &name, NULL, 0));
    DONE(ksp->EnumKeys(provider, NULL, &name, &state, BOTH_FLAGS));
    EXPECT(NTE_INVALID_PARAMETER, ksp->EnumKeys(provider, NULL, &name, (void **)&name, 0));
    DONE(ksp->FreeBuffer(name));
    DONE(ksp->FreeBuffer(state));
    EXPECT(NTE_INVALID_PARAMETER, ksp->EnumKeys(provider, NULL, &name, &state, 0));
}

static void a_descriptor_is_accepted_and_that_of_the_pin_is_returned(KEY key)
{
    PSECURITY_DESCRIPTOR given;
    struct data data;
    ULONG size;

    TRUE_THAT(ConvertStringSecurityDescriptorToSecurityDescriptorW(L"D:(A;;GA;;;SY)",
                                                                   SDDL_REVISION_1, &given, &size));
    DONE(ksp->SetKeyProperty(provider, key, NCRYPT_SECURITY_DESCR_PROPERTY, given, size,
                             DACL_SECURITY_INFORMATION | NCRYPT_PERSIST_FLAG));
    EXPECT(NTE_BAD_FLAGS, ksp->SetKeyProperty(provider, key, L"Security Descr", given, size, 0));
    EXPECT(NTE_INVALID_PARAMETER, ksp->SetKeyProperty(provider, key, L"Security Descr", given, 19,
                                                      DACL_SECURITY_INFORMATION));
    (void)LocalFree(given);
    DONE(ksp->GetKeyProperty(provider, key, NCRYPT_SECURITY_DESCR_PROPERTY, INTO(data),
                             DACL_SECURITY_INFORMATION | OWNER_SECURITY_INFORMATION));
    TRUE_THAT(IsValidSecurityDescriptor(data.base));
    TRUE_THAT(GetSecurityDescriptorLength(data.base) == data.size);
}

static void a_draft_refuses_what_the_cluster_cannot_do(KEY key)
{
    const DWORD windows[5] = {1, NCRYPT_UI_PROTECT_KEY_FLAG}, no_windows[5] = {1, 0};
    struct data data;

    EXPECT(NTE_BAD_LEN, set_number(key, NCRYPT_LENGTH_PROPERTY, 2048 - 64));
    EXPECT(NTE_BAD_LEN, set_number(key, NCRYPT_LENGTH_PROPERTY, 8192 + 64));
    EXPECT(NTE_BAD_LEN, set_number(key, NCRYPT_LENGTH_PROPERTY, 2048 + 8));
    DONE(set_number(key, NCRYPT_LENGTH_PROPERTY, 8192));
    DONE(set_number(key, NCRYPT_LENGTH_PROPERTY, 2048));
    EXPECT(NTE_INVALID_PARAMETER, ksp->SetKeyProperty(provider, key, L"Length", windows, 3, 0));
    EXPECT(NTE_NOT_SUPPORTED,
           set_number(key, L"Export Policy", NCRYPT_ALLOW_PLAINTEXT_EXPORT_FLAG));
    EXPECT(NTE_NOT_SUPPORTED, set_number(key, L"Key Usage", NCRYPT_ALLOW_KEY_AGREEMENT_FLAG));
    EXPECT(NTE_NOT_SUPPORTED, set_number(key, L"Colour", 1));
    EXPECT(NTE_NOT_SUPPORTED,
           ksp->SetKeyProperty(provider, key, L"UI Policy", windows, sizeof windows, 0));
    DONE(ksp->SetKeyProperty(provider, key, L"UI Policy", no_windows, sizeof no_windows, 0));
    EXPECT(NTE_BAD_KEY_STATE, harness_sign(key, "text", &data));
    EXPECT(NTE_BAD_KEY_STATE, ksp->ExportKey(provider, key, 0, L"PUBLICBLOB", NULL, INTO(data), 0));
    EXPECT(NTE_BAD_FLAGS, ksp->FinalizeKey(provider, key, UNKNOWN_FLAG));
}

/* The key "made-ca" stays for the scenario. */
static void an_authority_makes_its_key_and_opens_it_again(void)
{
    const NCRYPT_SUPPORTED_LENGTHS lengths = {2048, 8192, 64, 2048};
    KEY key = draft(NCRYPT_RSA_ALGORITHM, L"made-ca", AT_SIGNATURE, BOTH_FLAGS), other;
    struct data data;

    TRUE_THAT(has(key, NCRYPT_LENGTHS_PROPERTY, &lengths, sizeof lengths));
    a_draft_refuses_what_the_cluster_cannot_do(key);
    DONE(set_number(key, NCRYPT_LENGTH_PROPERTY, 2112));
    DONE(set_number(key, NCRYPT_EXPORT_POLICY_PROPERTY, 0));
    DONE(ksp->FinalizeKey(provider, key, BOTH_FLAGS | NCRYPT_WRITE_KEY_TO_LEGACY_STORE_FLAG));
    EXPECT(NTE_BAD_KEY_STATE, ksp->FinalizeKey(provider, key, 0));
    a_descriptor_is_accepted_and_that_of_the_pin_is_returned(key);
    DONE(ksp->FreeKey(provider, key));
    EXPECT(NTE_EXISTS, ksp->CreatePersistedKey(provider, &other, L"RSA", L"made-ca", 0, 0));

    DONE(ksp->OpenKey(provider, &key, L"made-ca", 0xffffffff, BOTH_FLAGS));
    HAS_TEXT(key, NCRYPT_NAME_PROPERTY, L"made-ca");
    HAS_TEXT(key, NCRYPT_UNIQUE_NAME_PROPERTY, L"made-ca");
    HAS_TEXT(key, NCRYPT_ALGORITHM_PROPERTY, NCRYPT_RSA_ALGORITHM);
    HAS_TEXT(key, NCRYPT_ALGORITHM_GROUP_PROPERTY, NCRYPT_RSA_ALGORITHM_GROUP);
    HAS_NUMBER(key, NCRYPT_LENGTH_PROPERTY, 2112);
    HAS_NUMBER(key, L"PublicKeyLength", 2112);
    HAS_NUMBER(key, NCRYPT_BLOCK_LENGTH_PROPERTY, 264);
    HAS_NUMBER(key, BCRYPT_SIGNATURE_LENGTH, 264);
    HAS_NUMBER(key, NCRYPT_KEY_USAGE_PROPERTY, NCRYPT_ALLOW_SIGNING_FLAG);
    HAS_NUMBER(key, NCRYPT_KEY_TYPE_PROPERTY, NCRYPT_MACHINE_KEY_FLAG);
    HAS_NUMBER(key, NCRYPT_EXPORT_POLICY_PROPERTY, 0);
    EXPECT(NTE_NOT_FOUND, get(key, L"CLR IsEphemeral", INTO(data)));
    EXPECT(NTE_NOT_FOUND, get(key, NCRYPT_UI_POLICY_PROPERTY, INTO(data)));
    EXPECT(NTE_BAD_KEY_STATE, set_number(key, NCRYPT_LENGTH_PROPERTY, 2048));
    EXPECT(NTE_BAD_KEY_STATE, set_number(key, L"Export Policy", NCRYPT_ALLOW_EXPORT_FLAG));
    EXPECT(NTE_BAD_KEY_STATE, set_number(key, L"Key Usage", NCRYPT_ALLOW_ALL_USAGES));
    data = (struct data){{1}, 264};
    EXPECT(NTE_PERM,
           ksp->Decrypt(provider, key, FROM(data), NULL, INTO(data), NCRYPT_PAD_PKCS1_FLAG));
    DONE(ksp->FreeKey(provider, key));
}

static void a_key_is_overwritten_and_deleted(void)
{
    KEY old = harness_make(NCRYPT_ECDSA_P256_ALGORITHM, L"passing");
    KEY key = draft(L"ECDSA", L"passing", 0, NCRYPT_OVERWRITE_KEY_FLAG);
    struct data data;

    EXPECT(NTE_NOT_SUPPORTED, ksp->SetKeyProperty(provider, key, L"ECCCurveName", L"curve25519",
                                                  sizeof L"curve25519", 0));
    DONE(ksp->SetKeyProperty(provider, key, L"ECCCurveName", L"nistP384", sizeof L"nistP384", 0));
    EXPECT(NTE_BAD_LEN, set_number(key, NCRYPT_LENGTH_PROPERTY, 256));
    DONE(set_number(key, NCRYPT_EXPORT_POLICY_PROPERTY, NCRYPT_ALLOW_EXPORT_FLAG));
    DONE(set_number(key, NCRYPT_KEY_USAGE_PROPERTY, NCRYPT_ALLOW_ALL_USAGES));
    DONE(ksp->FinalizeKey(provider, key, 0));
    DONE(ksp->FreeKey(provider, key));
    EXPECT(NTE_BAD_KEYSET, harness_sign(old, "text", &data));
    EXPECT(NTE_BAD_KEYSET, ksp->DeleteKey(provider, old, 0));
    DONE(ksp->FreeKey(provider, old));

    key = harness_open(L"passing");
    HAS_TEXT(key, NCRYPT_ALGORITHM_PROPERTY, NCRYPT_ECDSA_P384_ALGORITHM);
    HAS_TEXT(key, NCRYPT_ALGORITHM_GROUP_PROPERTY, NCRYPT_ECDSA_ALGORITHM_GROUP);
    HAS_TEXT(key, L"ECCCurveName", L"nistP384");
    HAS_NUMBER(key, NCRYPT_KEY_TYPE_PROPERTY, 0);
    HAS_NUMBER(key, NCRYPT_EXPORT_POLICY_PROPERTY, NCRYPT_ALLOW_EXPORT_FLAG);
    EXPECT(NTE_NOT_SUPPORTED,
           ksp->ExportKey(provider, key, 0, BCRYPT_ECCPRIVATE_BLOB, NULL, INTO(data), 0));
    EXPECT(NTE_NOT_SUPPORTED, get(key, NCRYPT_BLOCK_LENGTH_PROPERTY, INTO(data)));
    EXPECT(NTE_BAD_FLAGS, ksp->DeleteKey(provider, key, UNKNOWN_FLAG));
    DONE(ksp->DeleteKey(provider, key, NCRYPT_SILENT_FLAG));
    EXPECT(NTE_BAD_KEYSET, ksp->OpenKey(provider, &key, L"passing", 0, 0));
    EXPECT(NTE_NOT_SUPPORTED, ksp->CreatePersistedKey(provider, &key, L"AES", L"passing", 0, 0));
    EXPECT(NTE_INVALID_PARAMETER, ksp->CreatePersistedKey(provider, &key, NULL, L"passing", 0, 0));
    EXPECT(NTE_INVALID_PARAMETER, ksp->CreatePersistedKey(provider, &key, L"RSA", L"", 0, 0));
}

static void no_function_takes_the_provider(PROV bad)
{
    NCryptAlgorithmName *list;
    NCryptKeyName *name;
    struct data data = {.size = 4};
    void *state = NULL;
    SECRET secret;
    KEY key;

    EXPECT(NTE_INVALID_HANDLE, ksp->OpenKey(bad, &key, L"signers", 0, 0));
    EXPECT(NTE_INVALID_HANDLE, ksp->CreatePersistedKey(bad, &key, L"RSA", NULL, 0, 0));
    EXPECT(NTE_INVALID_HANDLE, ksp->GetProviderProperty(bad, L"Name", INTO(data), 0));
    EXPECT(NTE_INVALID_HANDLE, ksp->SetProviderProperty(bad, L"Use Context", FROM(data), 0));
    EXPECT(NTE_INVALID_HANDLE, ksp->IsAlgSupported(bad, L"RSA", 0));
    EXPECT(NTE_INVALID_HANDLE, ksp->EnumAlgorithms(bad, 0, &data.size, &list, 0));
    EXPECT(NTE_INVALID_HANDLE, ksp->EnumKeys(bad, NULL, &name, &state, 0));
    EXPECT(NTE_INVALID_HANDLE, ksp->ImportKey(bad, 0, L"PUBLICBLOB", NULL, &key, FROM(data), 0));
    EXPECT(NTE_INVALID_HANDLE, ksp->PromptUser(bad, 0, L"", 0));
    EXPECT(NTE_INVALID_HANDLE, ksp->NotifyChangeKey(bad, &state, 0));
    EXPECT(NTE_INVALID_HANDLE, ksp->SecretAgreement(bad, 0, 0, &secret, 0));
    EXPECT(NTE_INVALID_HANDLE, ksp->DeriveKey(bad, 0, L"HASH", NULL, INTO(data), 0));
    EXPECT(NTE_INVALID_HANDLE, ksp->FreeSecret(bad, 0));
    EXPECT(NTE_INVALID_HANDLE, ksp->FreeProvider(bad));
}

static void no_function_takes_the_key(PROV owner, KEY bad)
{
    struct data data = {.size = SHA256_SIZE};

    EXPECT(NTE_INVALID_HANDLE, ksp->GetKeyProperty(owner, bad, L"Name", INTO(data), 0));
    EXPECT(NTE_INVALID_HANDLE, ksp->SetKeyProperty(owner, bad, L"Use Context", FROM(data), 0));
    EXPECT(NTE_INVALID_HANDLE, ksp->FinalizeKey(owner, bad, 0));
    EXPECT(NTE_INVALID_HANDLE, ksp->DeleteKey(owner, bad, 0));
    EXPECT(NTE_INVALID_HANDLE, ksp->Encrypt(owner, bad, FROM(data), NULL, INTO(data), 0));
    EXPECT(NTE_INVALID_HANDLE, ksp->Decrypt(owner, bad, FROM(data), NULL, INTO(data), 0));
    EXPECT(NTE_INVALID_HANDLE, ksp->ExportKey(owner, bad, 0, L"PUBLICBLOB", NULL, INTO(data), 0));
    EXPECT(NTE_INVALID_HANDLE, ksp->SignHash(owner, bad, NULL, FROM(data), INTO(data), 0));
    EXPECT(NTE_INVALID_HANDLE, ksp->VerifySignature(owner, bad, NULL, FROM(data), FROM(data), 0));
    EXPECT(NTE_INVALID_HANDLE, ksp->FreeKey(owner, bad));
}

static void wrong_handles_are_errors(void)
{
    KEY key = harness_open(L"signers"), freed = harness_open(L"signers");
    PROV other;

    EXPECT(NTE_INVALID_PARAMETER, ksp->OpenProvider(NULL, PROVIDER_NAME, 0));
    EXPECT(NTE_BAD_FLAGS, ksp->OpenProvider(&other, PROVIDER_NAME, UNKNOWN_FLAG));
    DONE(ksp->OpenProvider(&other, NULL, BOTH_FLAGS));
    no_function_takes_the_key(other, key);
    DONE(ksp->FreeProvider(other));
    DONE(ksp->FreeKey(provider, freed));
    no_function_takes_the_provider(0);
    no_function_takes_the_provider(other);
    no_function_takes_the_provider(key);
    no_function_takes_the_key(provider, 0);
    no_function_takes_the_key(provider, freed);
    no_function_takes_the_key(provider, provider);
    no_function_takes_the_key(provider, (KEY)&key);
    EXPECT(NTE_INVALID_PARAMETER, ksp->FreeBuffer(NULL));
    EXPECT(NTE_INVALID_PARAMETER, ksp->FreeBuffer(&key));
    DONE(ksp->FreeKey(provider, key));
}

void objects_test(void)
{
    provider_has_its_properties();
    a_value_has_at_most_a_mebibyte();
    algorithms_are_listed();
    keys_of_other_programs_are_listed_if_they_can_be_used();
    an_authority_makes_its_key_and_opens_it_again();
    a_key_is_overwritten_and_deleted();
    wrong_handles_are_errors();
}
