/* Lists the functions of a key storage provider, in the order of NCRYPT_KEY_STORAGE_FUNCTION_TABLE
 * in its version 1.0. Each has the parameters of the function of ncrypt.dll with the same name, and
 * one that works on a key also has the provider's handle first.
 *
 * entry.c defines the functions with the prefix entry_. They call the implementations, which have
 * the prefix ksp_. */
#ifndef QH_KSP_FUNCTIONS_H
#define QH_KSP_FUNCTIONS_H

#include "ksp/cng.h"

/* The name in Windows, our name, the number of parameters, and their types. */
/* clang-format off */
#define KSP_FUNCTIONS_TABLE(X) \
    X(OpenProvider, open_provider, 3, uintptr_t *, const uint16_t *, uint32_t) \
    X(OpenKey, open_key, 5, uintptr_t, uintptr_t *, const uint16_t *, uint32_t, uint32_t) \
    X(CreatePersistedKey, create_key, 6, uintptr_t, uintptr_t *, const uint16_t *, \
      const uint16_t *, uint32_t, uint32_t) \
    X(GetProviderProperty, get_provider_property, 6, uintptr_t, const uint16_t *, uint8_t *, \
      uint32_t, uint32_t *, uint32_t) \
    X(GetKeyProperty, get_key_property, 7, uintptr_t, uintptr_t, const uint16_t *, uint8_t *, \
      uint32_t, uint32_t *, uint32_t) \
    X(SetProviderProperty, set_provider_property, 5, uintptr_t, const uint16_t *, const uint8_t *, \
      uint32_t, uint32_t) \
    X(SetKeyProperty, set_key_property, 6, uintptr_t, uintptr_t, const uint16_t *, \
      const uint8_t *, uint32_t, uint32_t) \
    X(FinalizeKey, finalize_key, 3, uintptr_t, uintptr_t, uint32_t) \
    X(DeleteKey, delete_key, 3, uintptr_t, uintptr_t, uint32_t) \
    X(FreeProvider, free_provider, 1, uintptr_t) \
    X(FreeKey, free_key, 2, uintptr_t, uintptr_t) \
    X(FreeBuffer, free_buffer, 1, void *) \
    X(Encrypt, encrypt, 9, uintptr_t, uintptr_t, const uint8_t *, uint32_t, const void *, \
      uint8_t *, uint32_t, uint32_t *, uint32_t) \
    X(Decrypt, decrypt, 9, uintptr_t, uintptr_t, const uint8_t *, uint32_t, const void *, \
      uint8_t *, uint32_t, uint32_t *, uint32_t) \
    X(IsAlgSupported, is_algorithm_supported, 3, uintptr_t, const uint16_t *, uint32_t) \
    X(EnumAlgorithms, list_algorithms, 5, uintptr_t, uint32_t, uint32_t *, \
      struct cng_algorithm_name **, uint32_t) \
    X(EnumKeys, list_keys, 5, uintptr_t, const uint16_t *, struct cng_key_name **, void **, \
      uint32_t) \
    X(ImportKey, import_key, 8, uintptr_t, uintptr_t, const uint16_t *, \
      const struct cng_parameters *, uintptr_t *, const uint8_t *, uint32_t, uint32_t) \
    X(ExportKey, export_key, 9, uintptr_t, uintptr_t, uintptr_t, const uint16_t *, \
      const struct cng_parameters *, uint8_t *, uint32_t, uint32_t *, uint32_t) \
    X(SignHash, sign_hash, 9, uintptr_t, uintptr_t, const void *, const uint8_t *, uint32_t, \
      uint8_t *, uint32_t, uint32_t *, uint32_t) \
    X(VerifySignature, verify_signature, 8, uintptr_t, uintptr_t, const void *, const uint8_t *, \
      uint32_t, const uint8_t *, uint32_t, uint32_t) \
    X(PromptUser, prompt_user, 4, uintptr_t, uintptr_t, const uint16_t *, uint32_t) \
    X(NotifyChangeKey, notify_change, 3, uintptr_t, void **, uint32_t) \
    X(SecretAgreement, agree_on_secret, 5, uintptr_t, uintptr_t, uintptr_t, uintptr_t *, uint32_t) \
    X(DeriveKey, derive_key, 8, uintptr_t, uintptr_t, const uint16_t *, \
      const struct cng_parameters *, uint8_t *, uint32_t, uint32_t *, uint32_t) \
    X(FreeSecret, free_secret, 2, uintptr_t, uintptr_t)
/* clang-format on */

#define KSP_FUNCTIONS_DECLARE(title, name, count, ...) \
    CNG_RESULT ksp_##name(__VA_ARGS__);                \
    CNG_RESULT entry_##name(__VA_ARGS__);
KSP_FUNCTIONS_TABLE(KSP_FUNCTIONS_DECLARE)
#undef KSP_FUNCTIONS_DECLARE

/* Add a name, such as that of a key or a property, to the trace of this thread's call. */
void entry_note(const uint16_t *name);

#endif
