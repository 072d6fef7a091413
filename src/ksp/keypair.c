/* The life of a key's handle: open, create, import, finalize, export, delete and free. */
#include "ksp/keypair.h"

#include <stdlib.h>
#include <string.h>

#include "ksp/blob.h"
#include "ksp/functions.h"
#include "ksp/status.h"
#include "ksp/utf16.h"

/* Keys are always checked, and CryptoAPI never gets a copy. */
#define IGNORED_FLAGS ((uint32_t)CNG_NO_KEY_VALIDATION | CNG_WRITE_KEY_TO_LEGACY_STORE_FLAG)

/* ---- handles ---- */

static void close_key(struct opened *opened)
{
    struct keypair *key = (struct keypair *)opened;

    provider_base_close(opened);
    local_close(&key->local);
    quadhsm_object_free(key->private);
    free(key->label);
}

static CNG_RESULT read_name(struct bytes name, char **ret_label)
{
    char label[UTF16_UTF8_ROOM(CNG_MAX_KEY_NAME_LENGTH)];
    uint16_t units[CNG_MAX_KEY_NAME_LENGTH + 1];

    if (!utf16_to_utf8(name, label, sizeof label) || label[0] == '\0' ||
        !utf16_from_utf8((struct bytes){(const uint8_t *)label, strlen(label)}, units,
                         CNG_MAX_KEY_NAME_LENGTH + 1)) {
        return status_because(CNG_INVALID_PARAMETER,
                              "the name of a key has 1 to %u characters, and no control characters",
                              (unsigned)CNG_MAX_KEY_NAME_LENGTH);
    }
    entry_note(units);
    *ret_label = strdup(label);
    return *ret_label != NULL ? CNG_OK : CNG_NO_MEMORY;
}

static struct bytes name_bytes(const uint16_t *name)
{
    return name != NULL ? utf16_span(name, CNG_MAX_KEY_NAME_LENGTH) : (struct bytes){NULL, 0};
}

/* The base of @name is NULL for an ephemeral key. Owns: publish(). */
static CNG_RESULT new_key(uintptr_t provider, struct bytes name, uint32_t flags,
                          struct keypair **ret_key)
{
    char *label = NULL;
    enum cng_status status = name.base != NULL ? read_name(name, &label) : CNG_OK;
    struct keypair *key = status == CNG_OK ? calloc(1, sizeof *key) : NULL;

    if (key == NULL) {
        free(label);
        return status != CNG_OK ? status : CNG_NO_MEMORY;
    }
    key->base.opened = (struct opened){.kind = OPENED_KEY, .close = close_key};
    key->provider = provider;
    key->plan.label = key->label = label;
    key->plan.overwrite = (flags & CNG_OVERWRITE_KEY_FLAG) != 0;
    key->machine = (flags & CNG_MACHINE_KEY_FLAG) != 0;
    *ret_key = key;
    return CNG_OK;
}

/* Give the new @key a handle if @status is CNG_OK, and otherwise free it. */
static CNG_RESULT publish(struct keypair *key, enum cng_status status, uintptr_t *ret_handle)
{
    if (status != CNG_OK) {
        opened_discard(&key->base.opened);
        return status;
    }
    return opened_add(&key->base.opened, ret_handle);
}

enum cng_status keypair_take(uintptr_t provider, uintptr_t handle, struct keypair **ret_key)
{
    struct keypair *key = (struct keypair *)opened_take(OPENED_KEY, handle);

    if (key == NULL || key->provider != provider) {
        keypair_release(&key);
        return CNG_INVALID_HANDLE;
    }
    *ret_key = key;
    return CNG_OK;
}

enum cng_status keypair_take_final(uintptr_t provider, uintptr_t handle, struct keypair **ret_key)
{
    struct keypair *key;
    enum cng_status status = keypair_take(provider, handle, &key);
    bool final;

    if (status != CNG_OK) {
        return status;
    }
    opened_lock(&key->base.opened.lock);
    final = key->final;
    mutex_unlock(&key->base.opened.lock);
    if (!final) {
        keypair_release(&key);
        return CNG_BAD_KEY_STATE;
    }
    *ret_key = key;
    return CNG_OK;
}

void keypair_release(struct keypair **key)
{
    opened_release((struct opened *)*key);
    *key = NULL;
}

enum cng_status ksp_free_key(uintptr_t provider, uintptr_t handle)
{
    KEYPAIR_SCOPED struct keypair *key = NULL;
    enum cng_status status = keypair_take(provider, handle, &key);

    return status != CNG_OK ? status : opened_remove(OPENED_KEY, handle);
}

/* ---- existing keys ---- */

static void adopt(struct keypair *key, struct local_key local)
{
    local_close(&key->local);
    key->local = local;
    key->plan.algorithm = local.algorithm;
    key->plan.bits = local_bits(&local);
}

/* Make @key final, with the numbers and the flags of @object, which is either half. */
static CNG_RESULT describe(struct keypair *key, const struct quadhsm_object *object)
{
    struct local_key local;
    enum cng_status status = local_from_object(object, &local);
    bool signs = quadhsm_object_flag(object, QUADHSM_CKA_SIGN) ||
                 quadhsm_object_flag(object, QUADHSM_CKA_VERIFY);
    bool decrypts = quadhsm_object_flag(object, QUADHSM_CKA_DECRYPT) ||
                    quadhsm_object_flag(object, QUADHSM_CKA_ENCRYPT);

    if (status != CNG_OK) {
        return status;
    }
    adopt(key, local);
    key->plan.usage = local.algorithm->usages & ((signs ? CNG_ALLOW_SIGNING_FLAG : 0u) |
                                                 (decrypts ? CNG_ALLOW_DECRYPT_FLAG : 0u));
    key->plan.extractable = quadhsm_object_flag(object, QUADHSM_CKA_EXTRACTABLE);
    key->final = true;
    return CNG_OK;
}

/* Programs give the PIN to a key that they have opened, so the public half must do until then. */
static CNG_RESULT find(struct keypair *key)
{
    struct quadhsm_object *public;
    enum cng_status status = keystore_find(QUADHSM_CKO_PRIVATE_KEY, key->label, &key->private);

    if (status == CNG_OK) {
        return describe(key, key->private);
    }
    if (status != CNG_SILENT_CONTEXT ||
        keystore_find(QUADHSM_CKO_PUBLIC_KEY, key->label, &public) != CNG_OK) {
        return status;
    }
    status = describe(key, public);
    quadhsm_object_free(public);
    return status;
}

enum cng_status ksp_open_key(uintptr_t provider, uintptr_t *ret_handle, const uint16_t *name,
                             uint32_t legacy_spec, uint32_t flags)
{
    enum cng_status status = provider_check(provider, flags, 0);
    struct keypair *key;

    (void)legacy_spec; /* a name has one key, whichever kind the caller expects */
    if (status != CNG_OK || ret_handle == NULL || name == NULL) {
        return status != CNG_OK ? status : CNG_INVALID_PARAMETER;
    }
    status = new_key(provider, name_bytes(name), flags, &key);
    return status != CNG_OK ? status : publish(key, find(key), ret_handle);
}

static CNG_RESULT find_private_half(struct keypair *key)
{
    struct quadhsm_object *private;
    enum cng_status status;

    if (key->label == NULL) {
        return CNG_NO_KEY;
    }
    status = keystore_find(QUADHSM_CKO_PRIVATE_KEY, key->label, &private);
    if (status != CNG_OK) {
        return status;
    }
    if (!local_matches(&key->local, private)) {
        quadhsm_object_free(private);
        return status_because(CNG_KEYSET_ENTRY_BAD,
                              "the public and the private key \"%s\" are no pair; open it again",
                              key->label);
    }
    key->private = private;
    key->plan.extractable = quadhsm_object_flag(private, QUADHSM_CKA_EXTRACTABLE);
    return CNG_OK;
}

enum cng_status keypair_private(struct keypair *key, const struct quadhsm_object **ret_private)
{
    enum cng_status status;

    opened_lock(&key->base.opened.lock);
    status = key->private != NULL ? CNG_OK : find_private_half(key);
    if (status == CNG_OK) {
        *ret_private = key->private;
    }
    mutex_unlock(&key->base.opened.lock);
    return status;
}

/* The handle stays valid after a failure. */
enum cng_status ksp_delete_key(uintptr_t provider, uintptr_t handle, uint32_t flags)
{
    KEYPAIR_SCOPED struct keypair *key = NULL;
    enum cng_status status = keypair_take(provider, handle, &key);

    if (status == CNG_OK) {
        status = status_check_flags(flags, 0);
    }
    if (status != CNG_OK) {
        return status;
    }
    opened_lock(&key->base.opened.lock);
    if (key->final && key->label != NULL) {
        status = key->private != NULL ? CNG_OK : find_private_half(key);
        status = status != CNG_OK ? status : keystore_destroy(key->label, key->private);
    }
    mutex_unlock(&key->base.opened.lock);
    return status != CNG_OK ? status : opened_remove(OPENED_KEY, handle);
}

/* ---- new keys ---- */

/* Without a PIN the name is checked when the key is finalized. */
static CNG_RESULT check_name_is_free(const struct keypair *key)
{
    enum cng_status status =
        key->label != NULL && !key->plan.overwrite ? keystore_check_unused(key->label) : CNG_OK;

    return status == CNG_SILENT_CONTEXT ? CNG_OK : status;
}

enum cng_status ksp_create_key(uintptr_t provider, uintptr_t *ret_handle,
                               const uint16_t *algorithm_name, const uint16_t *name,
                               uint32_t legacy_spec, uint32_t flags)
{
    enum cng_status status = provider_check(provider, flags, CNG_OVERWRITE_KEY_FLAG);
    const struct algorithm *algorithm;
    struct keypair *key;

    if (status != CNG_OK || ret_handle == NULL || algorithm_name == NULL) {
        return status != CNG_OK ? status : CNG_INVALID_PARAMETER;
    }
    entry_note(algorithm_name);
    algorithm = algorithm_by_name(algorithm_name);
    if (algorithm == NULL) {
        return status_because(CNG_NOT_SUPPORTED,
                              "the provider has only RSA, ECDSA_P256, ECDSA_P384 and ECDSA_P521");
    }
    status = new_key(provider, name_bytes(name), flags, &key);
    if (status != CNG_OK) {
        return status;
    }
    key->any_curve = utf16_equal(algorithm_name, ALGORITHM_ANY_CURVE);
    key->plan.algorithm = algorithm;
    key->plan.bits = algorithm->lengths.preset;
    key->plan.usage = legacy_spec == CNG_AT_SIGNATURE ? CNG_ALLOW_SIGNING_FLAG : algorithm->usages;
    return publish(key, check_name_is_free(key), ret_handle);
}

enum cng_status keypair_fill(struct keypair *key, const uint16_t *type, struct bytes blob)
{
    struct local_key local;
    enum cng_status status = local_from_blob(type, blob, &local);

    if (status != CNG_OK) {
        return status;
    }
    if (key->any_curve ? algorithm_is_rsa(local.algorithm)
                       : local.algorithm != key->plan.algorithm) {
        local_close(&local);
        return CNG_BAD_TYPE;
    }
    adopt(key, local);
    return CNG_OK;
}

/* This also wipes the private numbers of an imported key. */
static CNG_RESULT finalize(struct keypair *key)
{
    struct quadhsm_object *private;
    enum cng_status status = keystore_make(&key->plan, &key->local, &private);

    if (status != CNG_OK) {
        return status;
    }
    status = describe(key, private);
    if (status != CNG_OK) {
        quadhsm_object_free(private);
        return status;
    }
    key->private = private;
    return CNG_OK;
}

enum cng_status ksp_finalize_key(uintptr_t provider, uintptr_t handle, uint32_t flags)
{
    KEYPAIR_SCOPED struct keypair *key = NULL;
    enum cng_status status = keypair_take(provider, handle, &key);

    if (status == CNG_OK) {
        status = status_check_flags(flags, IGNORED_FLAGS);
    }
    if (status != CNG_OK) {
        return status;
    }
    opened_lock(&key->base.opened.lock);
    status = key->final ? CNG_BAD_KEY_STATE : finalize(key);
    mutex_unlock(&key->base.opened.lock);
    return status;
}

/* ---- blobs ---- */

static CNG_RESULT refuse_encryption(void)
{
    return status_because(CNG_NOT_SUPPORTED,
                          "the provider has no encrypted blobs; use `quadhsm key import FILE` or "
                          "`quadhsm key export KEY --out FILE`");
}

/* Find the key's name. Its base is NULL if there is none. */
static CNG_RESULT read_parameters(const struct cng_parameters *parameters, struct bytes *ret_name)
{
    *ret_name = (struct bytes){NULL, 0};
    if (parameters == NULL) {
        return CNG_OK;
    }
    if (parameters->version != CNG_BUFFER_VERSION ||
        (parameters->list == NULL && parameters->count > 0)) {
        return CNG_INVALID_PARAMETER;
    }
    for (uint32_t i = 0; i < parameters->count; i++) {
        const struct cng_parameter *parameter = &parameters->list[i];

        if (parameter->type == CNG_BUFFER_PKCS_SECRET) {
            return refuse_encryption();
        }
        if (parameter->type == CNG_BUFFER_PKCS_KEY_NAME) {
            if (parameter->base == NULL) {
                return CNG_INVALID_PARAMETER;
            }
            *ret_name = (struct bytes){parameter->base, parameter->size};
        }
    }
    return CNG_OK;
}

static CNG_RESULT import(struct keypair *key, const uint16_t *type, struct bytes blob,
                         uint32_t flags)
{
    struct local_key local;
    enum cng_status status = local_from_blob(type, blob, &local);

    if (status != CNG_OK) {
        return status_because(status, "the blob is damaged, or its type, curve or size is not "
                                      "supported");
    }
    adopt(key, local);
    key->plan.usage = local.algorithm->usages;
    if (local.private != NULL) {
        return (flags & CNG_DO_NOT_FINALIZE_FLAG) != 0 ? check_name_is_free(key) : finalize(key);
    }
    key->final = true;
    return key->label == NULL
               ? CNG_OK
               : status_because(CNG_NOT_SUPPORTED, "a public key cannot be stored under a name");
}

enum cng_status ksp_import_key(uintptr_t provider, uintptr_t unwrapping, const uint16_t *type,
                               const struct cng_parameters *parameters, uintptr_t *ret_handle,
                               const uint8_t *blob, uint32_t size, uint32_t flags)
{
    enum cng_status status = provider_check(
        provider, flags, IGNORED_FLAGS | CNG_OVERWRITE_KEY_FLAG | CNG_DO_NOT_FINALIZE_FLAG);
    struct keypair *key;
    struct bytes name;

    entry_note(type);
    if (status != CNG_OK || type == NULL || ret_handle == NULL || blob == NULL) {
        return status != CNG_OK ? status : CNG_INVALID_PARAMETER;
    }
    status = unwrapping != 0 ? refuse_encryption() : read_parameters(parameters, &name);
    if (status == CNG_OK) {
        status = new_key(provider, name, flags, &key);
    }
    if (status != CNG_OK) {
        return status;
    }
    return publish(key, import(key, type, (struct bytes){blob, size}, flags), ret_handle);
}

enum cng_status ksp_export_key(uintptr_t provider, uintptr_t handle, uintptr_t wrapping,
                               const uint16_t *type, const struct cng_parameters *parameters,
                               uint8_t *output, uint32_t room, uint32_t *ret_size, uint32_t flags)
{
    KEYPAIR_SCOPED struct keypair *key = NULL;
    enum cng_status status = keypair_take_final(provider, handle, &key);
    uint8_t blob[BLOB_PUBLIC_SIZE_MAX];
    size_t size;

    (void)parameters; /* they only concern private keys */
    entry_note(type);
    if (status == CNG_OK) {
        status = status_check_flags(flags, 0);
    }
    if (status != CNG_OK || type == NULL || ret_size == NULL) {
        return status != CNG_OK ? status : CNG_INVALID_PARAMETER;
    }
    if (wrapping != 0) {
        return refuse_encryption();
    }
    status = blob_write(type, key->local.algorithm, &key->local.public, blob, &size);
    if (status != CNG_OK) {
        return status;
    }
    return status_deliver((struct status_output){output, room, ret_size}, blob, size);
}
