/* The table of a key storage provider in the types of Windows. It does not use the provider's own
 * declarations, so that the tests notice a wrong order or type in those. */
#ifndef QH_TESTS_PORTS_KSP_TABLE_H
#define QH_TESTS_PORTS_KSP_TABLE_H

#include <windows.h>

#include <wincrypt.h>

#define PROVIDER_NAME L"Quadhsm Key Storage Provider"

#define PROV NCRYPT_PROV_HANDLE
#define KEY NCRYPT_KEY_HANDLE
#define SECRET NCRYPT_SECRET_HANDLE
#define SLOT(name, ...) SECURITY_STATUS(WINAPI *name)(__VA_ARGS__)
struct table {
    BCRYPT_INTERFACE_VERSION Version;
    SLOT(OpenProvider, PROV *, LPCWSTR, DWORD);
    SLOT(OpenKey, PROV, KEY *, LPCWSTR, DWORD, DWORD);
    SLOT(CreatePersistedKey, PROV, KEY *, LPCWSTR, LPCWSTR, DWORD, DWORD);
    SLOT(GetProviderProperty, PROV, LPCWSTR, void *, DWORD, DWORD *, DWORD);
    SLOT(GetKeyProperty, PROV, KEY, LPCWSTR, void *, DWORD, DWORD *, DWORD);
    SLOT(SetProviderProperty, PROV, LPCWSTR, const void *, DWORD, DWORD);
    SLOT(SetKeyProperty, PROV, KEY, LPCWSTR, const void *, DWORD, DWORD);
    SLOT(FinalizeKey, PROV, KEY, DWORD);
    SLOT(DeleteKey, PROV, KEY, DWORD);
    SLOT(FreeProvider, PROV);
    SLOT(FreeKey, PROV, KEY);
    SLOT(FreeBuffer, void *);
    SLOT(Encrypt, PROV, KEY, const BYTE *, DWORD, void *, BYTE *, DWORD, DWORD *, DWORD);
    SLOT(Decrypt, PROV, KEY, const BYTE *, DWORD, void *, BYTE *, DWORD, DWORD *, DWORD);
    SLOT(IsAlgSupported, PROV, LPCWSTR, DWORD);
    SLOT(EnumAlgorithms, PROV, DWORD, DWORD *, NCryptAlgorithmName **, DWORD);
    SLOT(EnumKeys, PROV, LPCWSTR, NCryptKeyName **, void **, DWORD);
    SLOT(ImportKey, PROV, KEY, LPCWSTR, NCryptBufferDesc *, KEY *, const BYTE *, DWORD, DWORD);
    SLOT(ExportKey, PROV, KEY, KEY, LPCWSTR, NCryptBufferDesc *, BYTE *, DWORD, DWORD *, DWORD);
    SLOT(SignHash, PROV, KEY, void *, const BYTE *, DWORD, BYTE *, DWORD, DWORD *, DWORD);
    SLOT(VerifySignature, PROV, KEY, void *, const BYTE *, DWORD, const BYTE *, DWORD, DWORD);
    SLOT(PromptUser, PROV, KEY, LPCWSTR, DWORD);
    SLOT(NotifyChangeKey, PROV, HANDLE *, DWORD);
    SLOT(SecretAgreement, PROV, KEY, KEY, SECRET *, DWORD);
    SLOT(DeriveKey, PROV, SECRET, LPCWSTR, NCryptBufferDesc *, BYTE *, DWORD, DWORD *, ULONG);
    SLOT(FreeSecret, PROV, SECRET);
};
#undef SLOT

/* Load the provider from the system folder, where `quadhsm-ksp register` has put it. Like Windows,
 * this does not keep the DLL loaded for the provider. Returns NULL on failure. */
static inline const struct table *table_load(void)
{
    HMODULE module = LoadLibraryExW(L"quadhsm-ksp.dll", NULL, LOAD_LIBRARY_SEARCH_SYSTEM32);
    NTSTATUS(WINAPI * get)(LPCWSTR, const struct table **, DWORD);
    const struct table *table = NULL;

    if (module == NULL) {
        return NULL;
    }
    get = (__typeof__(get))(void (*)(void))GetProcAddress(module, "GetKeyStorageInterface");
    if (get == NULL || get(PROVIDER_NAME, &table, 0) != 0 || table->Version.MajorVersion != 1) {
        table = NULL;
    }
    (void)FreeLibrary(module);
    return table;
}

#endif
