/* Stands in for ncrypt.dll under Wine, whose own loads no provider. It has the functions that .NET
 * calls, and passes them to the table of our provider. It knows no other provider. */
#include <stdlib.h>
#include <wchar.h>

#include "tests/ports/ksp/table.h"

/* A key keeps its provider open. */
struct object {
    struct object *owner; /* NULL for a provider */
    NCRYPT_HANDLE handle;
    LONG references;
};

static const struct table *_Atomic ksp;

#define OBJECT(handle) ((struct object *)(handle))
#define OF_PROVIDER(provider) OBJECT(provider)->handle
#define OF_KEY(key) OBJECT(key)->owner->handle, OBJECT(key)->handle

static SECURITY_STATUS wrap(SECURITY_STATUS status, PROV owner, const NCRYPT_HANDLE *handle,
                            NCRYPT_HANDLE *ret_handle)
{
    struct object *object = status == ERROR_SUCCESS ? malloc(sizeof *object) : NULL;

    if (object == NULL) {
        return status != ERROR_SUCCESS ? status : NTE_NO_MEMORY;
    }
    *object = (struct object){OBJECT(owner), *handle, 1};
    if (owner != 0) {
        (void)InterlockedIncrement(&object->owner->references);
    }
    *ret_handle = (NCRYPT_HANDLE)object;
    return ERROR_SUCCESS;
}

static SECURITY_STATUS release_provider(struct object *provider)
{
    SECURITY_STATUS status = ERROR_SUCCESS;

    if (InterlockedDecrement(&provider->references) == 0) {
        status = ksp->FreeProvider(provider->handle);
        free(provider);
    }
    return status;
}

static SECURITY_STATUS release_key(SECURITY_STATUS status, struct object *key)
{
    if (status == ERROR_SUCCESS) {
        status = release_provider(key->owner);
        free(key);
    }
    return status;
}

SECURITY_STATUS WINAPI NCryptOpenStorageProvider(PROV *ret_provider, LPCWSTR name, DWORD flags)
{
    const struct table *table =
        name != NULL && wcscmp(name, PROVIDER_NAME) == 0 ? table_load() : NULL;
    PROV provider;

    if (table == NULL) {
        return NTE_PROV_DLL_NOT_FOUND;
    }
    ksp = table;
    return wrap(table->OpenProvider(&provider, name, flags), 0, &provider, ret_provider);
}

SECURITY_STATUS WINAPI NCryptFreeObject(NCRYPT_HANDLE handle)
{
    return OBJECT(handle)->owner == NULL
               ? release_provider(OBJECT(handle))
               : release_key(ksp->FreeKey(OF_KEY(handle)), OBJECT(handle));
}

SECURITY_STATUS WINAPI NCryptOpenKey(PROV provider, KEY *ret_key, LPCWSTR name, DWORD spec,
                                     DWORD flags)
{
    KEY key;

    return wrap(ksp->OpenKey(OF_PROVIDER(provider), &key, name, spec, flags), provider, &key,
                ret_key);
}

SECURITY_STATUS WINAPI NCryptCreatePersistedKey(PROV provider, KEY *ret_key, LPCWSTR algorithm,
                                                LPCWSTR name, DWORD spec, DWORD flags)
{
    KEY key;

    return wrap(ksp->CreatePersistedKey(OF_PROVIDER(provider), &key, algorithm, name, spec, flags),
                provider, &key, ret_key);
}

SECURITY_STATUS WINAPI NCryptImportKey(PROV provider, KEY unwrapping, LPCWSTR type,
                                       NCryptBufferDesc *parameters, KEY *ret_key, PBYTE blob,
                                       DWORD size, DWORD flags)
{
    KEY key;

    return wrap(ksp->ImportKey(OF_PROVIDER(provider), unwrapping, type, parameters, &key, blob,
                               size, flags),
                provider, &key, ret_key);
}

SECURITY_STATUS WINAPI NCryptGetProperty(NCRYPT_HANDLE handle, LPCWSTR name, PBYTE output,
                                         DWORD room, DWORD *ret_size, DWORD flags)
{
    struct object *owner = OBJECT(handle)->owner;

    if (owner == NULL) {
        return ksp->GetProviderProperty(OF_PROVIDER(handle), name, output, room, ret_size, flags);
    }
    /* Only ncrypt.dll knows the caller's handle of the provider. */
    if (wcscmp(name, NCRYPT_PROVIDER_HANDLE_PROPERTY) != 0) {
        return ksp->GetKeyProperty(OF_KEY(handle), name, output, room, ret_size, flags);
    }
    *ret_size = sizeof(PROV);
    if (output == NULL || room < sizeof(PROV)) {
        return output == NULL ? ERROR_SUCCESS : NTE_BUFFER_TOO_SMALL;
    }
    (void)InterlockedIncrement(&owner->references);
    memcpy(output, &owner, sizeof(PROV));
    return ERROR_SUCCESS;
}

SECURITY_STATUS WINAPI NCryptSetProperty(NCRYPT_HANDLE handle, LPCWSTR name, PBYTE value,
                                         DWORD size, DWORD flags)
{
    return OBJECT(handle)->owner == NULL
               ? ksp->SetProviderProperty(OF_PROVIDER(handle), name, value, size, flags)
               : ksp->SetKeyProperty(OF_KEY(handle), name, value, size, flags);
}

SECURITY_STATUS WINAPI NCryptFinalizeKey(KEY key, DWORD flags)
{
    return ksp->FinalizeKey(OF_KEY(key), flags);
}

SECURITY_STATUS WINAPI NCryptDeleteKey(KEY key, DWORD flags)
{
    return release_key(ksp->DeleteKey(OF_KEY(key), flags), OBJECT(key));
}

SECURITY_STATUS WINAPI NCryptExportKey(KEY key, KEY wrapping, LPCWSTR type,
                                       NCryptBufferDesc *parameters, PBYTE output, DWORD room,
                                       DWORD *ret_size, DWORD flags)
{
    return ksp->ExportKey(OF_KEY(key), wrapping, type, parameters, output, room, ret_size, flags);
}

SECURITY_STATUS WINAPI NCryptEncrypt(KEY key, PBYTE input, DWORD size, void *padding, PBYTE output,
                                     DWORD room, DWORD *ret_size, DWORD flags)
{
    return ksp->Encrypt(OF_KEY(key), input, size, padding, output, room, ret_size, flags);
}

SECURITY_STATUS WINAPI NCryptDecrypt(KEY key, PBYTE input, DWORD size, void *padding, PBYTE output,
                                     DWORD room, DWORD *ret_size, DWORD flags)
{
    return ksp->Decrypt(OF_KEY(key), input, size, padding, output, room, ret_size, flags);
}

SECURITY_STATUS WINAPI NCryptSignHash(KEY key, void *padding, PBYTE hash, DWORD size, PBYTE output,
                                      DWORD room, DWORD *ret_size, DWORD flags)
{
    return ksp->SignHash(OF_KEY(key), padding, hash, size, output, room, ret_size, flags);
}

SECURITY_STATUS WINAPI NCryptVerifySignature(KEY key, void *padding, PBYTE hash, DWORD size,
                                             PBYTE signature, DWORD signature_size, DWORD flags)
{
    return ksp->VerifySignature(OF_KEY(key), padding, hash, size, signature, signature_size, flags);
}
