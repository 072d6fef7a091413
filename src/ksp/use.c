/* Signs and decrypts at a node, and verifies and encrypts in the process. A call that only asks for
 * the size needs no node, so it never counts as a use of the key. */
#include <sodium.h>

#include "ksp/functions.h"
#include "ksp/keypair.h"
#include "ksp/padding.h"
#include "ksp/status.h"

#define OUTPUT_SIZE_MAX (KEY_RSA_BITS_MAX / 8u)

static CNG_RESULT explain_padding(enum cng_status status, uint32_t flags)
{
    if (status != CNG_OK) {
        reason_give("the flags 0x%x, the padding or the size of the hash do not fit the key; the "
                    "hashes are SHA1, SHA256, SHA384 and SHA512",
                    (unsigned)flags);
    }
    return status;
}

/* The result goes through a buffer of ours, because the caller's input and output may overlap, and
 * because the size of a plaintext is known only afterwards. */
static CNG_RESULT use_private(struct keypair *key, struct keystore_use use,
                              struct status_output output)
{
    uint8_t result[OUTPUT_SIZE_MAX];
    enum cng_status status = keypair_private(key, &use.private);

    use.output = result;
    use.room = sizeof result;
    if (status == CNG_OK) {
        status = keystore_use(&use);
    }
    if (status == CNG_OK) {
        status = status_deliver(output, result, use.size);
    }
    sodium_memzero(result, sizeof result);
    return status;
}

/* The state of a stored key also binds the operations that run in the process. */
static CNG_RESULT may_use_public(struct keypair *key, struct verdict_use use)
{
    struct keystore_question question = {
        .spki = key->local.public.spki, .verdict = &key->verdicts[use.kind], .use = use};

    if (key->label != NULL && verdict_is_due(question.verdict)) {
        const struct quadhsm_attribute *id;

        /* A rotation changes the label, but not the id. */
        opened_lock(&key->base.opened.lock);
        id = key->private != NULL ? quadhsm_object_attribute(key->private, QUADHSM_CKA_ID) : NULL;
        mutex_unlock(&key->base.opened.lock);
        question.mark =
            id != NULL && id->size > 0 ? *id : quadhsm_text(QUADHSM_CKA_LABEL, key->label);
        keystore_judge(&question);
    }
    return status_of(verdict_refusal(question.verdict));
}

enum cng_status ksp_sign_hash(uintptr_t provider, uintptr_t handle, const void *padding,
                              const uint8_t *hash, uint32_t hash_size, uint8_t *signature,
                              uint32_t room, uint32_t *ret_size, uint32_t flags)
{
    KEYPAIR_SCOPED struct keypair *key = NULL;
    struct status_output output = {signature, room, ret_size};
    struct padding_signature padded;
    enum cng_status status = keypair_take_final(provider, handle, &key);

    if (status != CNG_OK || ret_size == NULL) {
        return status != CNG_OK ? status : CNG_INVALID_PARAMETER;
    }
    /* Some callers ask for the size before they have a hash or a padding. */
    status = status_announce(output, local_output_size(&key->local));
    if (status != CNG_OK || signature == NULL) {
        return status;
    }
    status = padding_for_signature(key->local.algorithm, flags, padding,
                                   (struct bytes){hash, hash_size}, &padded);
    if (status != CNG_OK) {
        return explain_padding(status, flags);
    }
    return use_private(
        key,
        (struct keystore_use){.mechanism = &padded.mechanism, .input = {padded.data, padded.size}},
        output);
}

enum cng_status ksp_verify_signature(uintptr_t provider, uintptr_t handle, const void *padding,
                                     const uint8_t *hash, uint32_t hash_size,
                                     const uint8_t *signature, uint32_t size, uint32_t flags)
{
    KEYPAIR_SCOPED struct keypair *key = NULL;
    struct padding_signature padded;
    struct verdict_use use = {
        .kind = VERDICT_VERIFY, .mechanism = &padded.mechanism, .signature = {signature, size}};
    enum cng_status status = keypair_take_final(provider, handle, &key);

    if (status != CNG_OK || signature == NULL) {
        return status != CNG_OK ? status : CNG_INVALID_PARAMETER;
    }
    status = padding_for_signature(key->local.algorithm, flags, padding,
                                   (struct bytes){hash, hash_size}, &padded);
    if (status != CNG_OK) {
        return explain_padding(status, flags);
    }
    use.data = (struct bytes){padded.data, padded.size};
    status = may_use_public(key, use);
    return status != CNG_OK ? status
                            : local_verify(&key->local, use.mechanism, use.data, use.signature);
}

static CNG_RESULT prepare_cipher(const struct keypair *key, struct bytes input, const void *padding,
                                 struct status_output output, uint32_t flags,
                                 struct quadhsm_mechanism *ret_mechanism)
{
    if (!algorithm_is_rsa(key->local.algorithm)) {
        return CNG_NOT_SUPPORTED;
    }
    if (output.ret_size == NULL || (input.base == NULL && input.size > 0) ||
        input.size > local_output_size(&key->local)) {
        return CNG_INVALID_PARAMETER;
    }
    return explain_padding(padding_for_cipher(flags, padding, ret_mechanism), flags);
}

enum cng_status ksp_encrypt(uintptr_t provider, uintptr_t handle, const uint8_t *plaintext,
                            uint32_t size, const void *padding, uint8_t *ciphertext, uint32_t room,
                            uint32_t *ret_size, uint32_t flags)
{
    KEYPAIR_SCOPED struct keypair *key = NULL;
    struct status_output output = {ciphertext, room, ret_size};
    struct bytes input = {plaintext, size};
    struct quadhsm_mechanism mechanism;
    uint8_t result[OUTPUT_SIZE_MAX];
    enum cng_status status = keypair_take_final(provider, handle, &key);

    if (status == CNG_OK) {
        status = prepare_cipher(key, input, padding, output, flags, &mechanism);
    }
    if (status == CNG_OK) {
        status = status_announce(output, local_output_size(&key->local));
    }
    if (status != CNG_OK || ciphertext == NULL) {
        return status;
    }
    status =
        may_use_public(key, (struct verdict_use){.kind = VERDICT_ENCRYPT, .mechanism = &mechanism});
    if (status == CNG_OK) {
        status = local_encrypt(&key->local, &mechanism, input, result);
    }
    return status != CNG_OK ? status
                            : status_deliver(output, result, local_output_size(&key->local));
}

/* A caller that asks for the size gets that of the modulus, which no plaintext exceeds. */
enum cng_status ksp_decrypt(uintptr_t provider, uintptr_t handle, const uint8_t *ciphertext,
                            uint32_t size, const void *padding, uint8_t *plaintext, uint32_t room,
                            uint32_t *ret_size, uint32_t flags)
{
    KEYPAIR_SCOPED struct keypair *key = NULL;
    struct status_output output = {plaintext, room, ret_size};
    struct quadhsm_mechanism mechanism;
    struct keystore_use use = {
        .decrypts = true, .mechanism = &mechanism, .input = {ciphertext, size}};
    enum cng_status status = keypair_take_final(provider, handle, &key);

    if (status == CNG_OK) {
        status = prepare_cipher(key, use.input, padding, output, flags, &mechanism);
    }
    if (status != CNG_OK) {
        return status;
    }
    return plaintext == NULL ? status_announce(output, local_output_size(&key->local))
                             : use_private(key, use, output);
}
