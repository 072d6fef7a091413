/* The DLL's one export, which gives Windows the table of functions. It also checks cng.h against
 * the headers of Windows. mingw-w64 has no header with the table itself. */
#include <windows.h>

#include <ncrypt.h>
#include <stddef.h>
#include <wincrypt.h>

#include "base/forward.h"
#include "ksp/functions.h"

#define SAME_STATUS(name, number) _Static_assert((uint32_t)NTE_##name == (number), #name);
CNG_STATUS_TABLE(SAME_STATUS)
#define SAME_NUMBER(prefix, name, number) _Static_assert(prefix##name == (number), #name);
CNG_NUMBER_TABLE(SAME_NUMBER)

#define SAME_FIELD(ours, field, theirs, their_field)                                  \
    _Static_assert(sizeof(struct ours) == sizeof(theirs) &&                           \
                       offsetof(struct ours, field) == offsetof(theirs, their_field), \
                   #their_field)
SAME_FIELD(cng_pkcs1_padding, hash, BCRYPT_PKCS1_PADDING_INFO, pszAlgId);
SAME_FIELD(cng_pss_padding, salt_size, BCRYPT_PSS_PADDING_INFO, cbSalt);
SAME_FIELD(cng_oaep_padding, label, BCRYPT_OAEP_PADDING_INFO, pbLabel);
SAME_FIELD(cng_oaep_padding, label_size, BCRYPT_OAEP_PADDING_INFO, cbLabel);
SAME_FIELD(cng_parameter, type, NCryptBuffer, BufferType);
SAME_FIELD(cng_parameters, count, NCryptBufferDesc, cBuffers);
SAME_FIELD(cng_algorithm_name, operations, NCryptAlgorithmName, dwAlgOperations);
SAME_FIELD(cng_key_name, legacy_spec, NCryptKeyName, dwLegacyKeySpec);
SAME_FIELD(cng_lengths, step, NCRYPT_SUPPORTED_LENGTHS, dwIncrement);

/* These have the calling convention of Windows, which differs from ours in a 32-bit program. */
#define DEFINE(title, name, count, ...)                                        \
    static SECURITY_STATUS WINAPI call_##name(PARAMETERS_##count(__VA_ARGS__)) \
    {                                                                          \
        return (SECURITY_STATUS)entry_##name(ARGUMENTS_##count);               \
    }
KSP_FUNCTIONS_TABLE(DEFINE)

#define FIELD(title, name, count, ...) SECURITY_STATUS(WINAPI *title)(__VA_ARGS__);
#define VALUE(title, name, count, ...) call_##name,
static const struct table {
    BCRYPT_INTERFACE_VERSION version;
    KSP_FUNCTIONS_TABLE(FIELD)
} table = {NCRYPT_KEY_STORAGE_INTERFACE_VERSION, KSP_FUNCTIONS_TABLE(VALUE)};

NTSTATUS WINAPI GetKeyStorageInterface(LPCWSTR name, const struct table **ret_table, DWORD flags);

/* Windows may unload a provider with its last handle, but the connection and its thread stay. */
NTSTATUS WINAPI GetKeyStorageInterface(LPCWSTR name, const struct table **ret_table, DWORD flags)
{
    HMODULE module;

    (void)name;
    (void)flags;
    if (ret_table == NULL) {
        return (NTSTATUS)STATUS_INVALID_PARAMETER;
    }
    if (!GetModuleHandleExW(GET_MODULE_HANDLE_EX_FLAG_FROM_ADDRESS | GET_MODULE_HANDLE_EX_FLAG_PIN,
                            (LPCWSTR)&table, &module)) {
        return (NTSTATUS)STATUS_DLL_INIT_FAILED;
    }
    *ret_table = &table;
    return 0;
}
