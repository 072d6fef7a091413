/* C_Encrypt, C_Decrypt and their relatives. For mechanisms that work block by block, each part is
 * sent to a node at once. For the others, the parts are collected and sent at the end. */
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "base/scoped.h"
#include "client/core/error.h"
#include "pkcs11/gcm_iv.h"
#include "pkcs11/operation.h"
#include "pkcs11/slot.h"
#include "pkcs11/template.h"

/* The application's output buffer. If @to is NULL, the application asks for the size. */
struct output {
    CK_BYTE *to;
    CK_ULONG *size;
};

static size_t output_room(const struct output *output)
{
    return output->to != NULL ? template_get_ulong(output->size) : 0;
}

static bool answer_size(const struct operation *operation, size_t data_size,
                        const struct output *output, CK_RV *ret_rv)
{
    const struct mechanism *mechanism = &operation->mechanism;
    const struct quadhsm_object *key = operation->key->object;
    size_t tell;
    size_t least;

    if (operation->kind == OPERATION_ENCRYPT) {
        tell = mechanism_encrypted_size(mechanism, key, data_size);
        least = tell;
    } else {
        tell = mechanism_decrypted_size(mechanism, key, data_size);
        least = mechanism_decrypted_least(mechanism, data_size);
    }
    return operation_answer_size(output->to, output->size, least, tell, ret_rv);
}

/* ---- at once ---- */

static CKR_RESULT use(struct session *session, struct operation *operation,
                      const struct quadhsm_mechanism *params, struct bytes data,
                      const struct output *output)
{
    size_t made = 0;
    CK_RV rv = operation_use(session, operation, params, data.base, data.size, output->to,
                             output_room(output), &made);

    if (rv == CKR_OK || rv == CKR_BUFFER_TOO_SMALL) {
        template_set_ulong(output->size, (CK_ULONG)made);
    }
    return rv;
}

/* The node's answer begins with the IV, which goes into the mechanism. */
static CKR_RESULT encrypt_with_node_iv(struct session *session, struct operation *operation,
                                       struct bytes data, uint8_t *out, size_t size)
{
    struct quadhsm_mechanism params = operation->mechanism.params;
    size_t both_size = params.iv_size + size, made = 0;
    MEMORY_SCOPED uint8_t *both = malloc(both_size);
    CK_RV rv;

    if (both == NULL) {
        return CKR_HOST_MEMORY;
    }
    params.iv = NULL;
    rv = operation_use(session, operation, &params, data.base, data.size, both, both_size, &made);
    if (rv != CKR_OK) {
        return rv;
    }
    if (made != both_size) {
        return ckr_wrong_size();
    }
    memcpy(operation->mechanism.block, both, params.iv_size);
    memcpy(out, both + params.iv_size, size);
    return CKR_OK;
}

/* The module makes the IV if it may, because that works with data of any length and with older
 * nodes. The rule fips, the purpose encrypt and the right encrypt demand an IV from the node. Only
 * a refusal tells of the right, and the key remembers it, because each refusal is an audit event.
 */
static CKR_RESULT encrypt_with_new_iv(struct session *session, struct operation *operation,
                                      struct bytes data, uint8_t *out, size_t size)
{
    struct mechanism *mechanism = &operation->mechanism;
    struct objects_value *key = operation->key;
    bool node_can = mechanism->params.iv_size == MECH_OWN_IV_SIZE &&
                    MECH_OWN_IV_SIZE + size <= USE_DATA_SIZE_MAX;
    bool prefers_node = quadhsm_object_attribute(key->object, CKA_QUADHSM_PURPOSE) != NULL ||
                        atomic_load(&key->needs_node_iv);
    size_t made = 0;
    CK_RV rv;

    if (slot_has_rule_fips(session->slot) || (node_can && prefers_node)) {
        return encrypt_with_node_iv(session, operation, data, out, size);
    }
    gcm_iv_make(mechanism);
    rv = operation_use(session, operation, &mechanism->params, data.base, data.size, out, size,
                       &made);
    if (rv == CKR_KEY_FUNCTION_NOT_PERMITTED && node_can &&
        error_has_reason(DETAIL_REASON_RIGHT_MISSING)) {
        atomic_store(&key->needs_node_iv, true);
        return encrypt_with_node_iv(session, operation, data, out, size);
    }
    return rv == CKR_OK && made != size ? ckr_wrong_size() : rv;
}

/* The output has room for the result. */
static CKR_RESULT encrypt_with_token_iv(struct session *session, struct operation *operation,
                                        struct bytes data, const struct output *output)
{
    struct mechanism *mechanism = &operation->mechanism;
    size_t size = data.size + mechanism->params.tag_bits / 8;
    CK_RV rv = encrypt_with_new_iv(session, operation, data, output->to, size);

    if (rv == CKR_OK) {
        gcm_iv_give(mechanism, output->to, size);
        template_set_ulong(output->size, (CK_ULONG)(size + mechanism_attached_iv_size(mechanism)));
    }
    return rv;
}

static CKR_RESULT use_whole(struct session *session, struct operation *operation, struct bytes data,
                            const struct output *output)
{
    CK_RV rv;

    if (answer_size(operation, data.size, output, &rv)) {
        return rv;
    }
    if (operation->kind == OPERATION_ENCRYPT &&
        operation->mechanism.aead.token_iv != DIALECT_IV_GIVEN) {
        return encrypt_with_token_iv(session, operation, data, output);
    }
    if (!gcm_iv_take(&operation->mechanism, &data)) {
        return CKR_ENCRYPTED_DATA_LEN_RANGE;
    }
    return use(session, operation, &operation->mechanism.params, data, output);
}

/* ---- block by block ---- */

/* Return how many of @total bytes can be processed now. The last block of padded ciphertext waits
 * for the final call. */
static size_t whole_blocks(const struct operation *operation, size_t total)
{
    size_t whole = total - total % PARAMETER_BLOCK_SIZE;

    if (operation->kind == OPERATION_DECRYPT && whole == total && whole > 0 &&
        operation->mechanism.params.type == CKM_AES_CBC_PAD) {
        whole -= PARAMETER_BLOCK_SIZE;
    }
    return whole;
}

/* @data consists of whole blocks and fits into one request. */
static CKR_RESULT use_blocks(struct session *session, struct operation *operation,
                             struct bytes data, uint8_t *out)
{
    struct quadhsm_mechanism params = operation->mechanism.params;
    uint8_t chain[PARAMETER_BLOCK_SIZE];
    const uint8_t *last = operation->kind == OPERATION_ENCRYPT ? out : data.base;
    size_t made = 0;
    CK_RV rv;

    memcpy(chain, operation->chain, sizeof chain);
    params.type = operation->blocks;
    params.iv = params.iv_size > 0 ? chain : NULL;
    rv = operation_use(session, operation, &params, data.base, data.size, out, data.size, &made);
    if (rv == CKR_OK && made != data.size) {
        rv = ckr_wrong_size();
    }
    if (rv == CKR_OK) {
        memcpy(operation->chain, last + data.size - PARAMETER_BLOCK_SIZE, sizeof operation->chain);
    }
    return rv;
}

/* Join the leftover bytes and @data, process the first @whole bytes, and keep the rest. The copy
 * lets the application use one buffer for input and output. */
static CKR_RESULT chain_blocks(struct session *session, struct operation *operation,
                               struct bytes data, size_t whole, uint8_t *out)
{
    size_t before = operation->size;
    size_t total = before + data.size;
    uint8_t *joined = malloc(total);
    CK_RV rv = CKR_OK;

    if (joined == NULL) {
        return CKR_HOST_MEMORY;
    }
    if (before > 0) {
        memcpy(joined, operation->data, before);
    }
    if (data.size > 0) {
        memcpy(joined + before, data.base, data.size);
    }
    for (size_t at = 0; at < whole && rv == CKR_OK; at += OPERATION_DATA_SIZE_MAX) {
        size_t size = whole - at < OPERATION_DATA_SIZE_MAX ? whole - at : OPERATION_DATA_SIZE_MAX;

        rv = use_blocks(session, operation, (struct bytes){joined + at, size}, out + at);
    }
    if (rv == CKR_OK) {
        operation->size = 0;
        rv = operation_append(operation, joined + whole, total - whole);
    }
    sodium_memzero(joined, total);
    free(joined);
    return rv;
}

/* ---- byte by byte: CTR ---- */

/* Advance the counter by @count blocks. The node refuses an overflow, so the counter bits are all
 * zero only after the last possible block. */
static void count_on(struct operation *operation, size_t count)
{
    uint32_t bits = operation->mechanism.params.counter_bits;
    uint8_t *counter = operation->chain;
    size_t carry = count;
    unsigned low = 0;

    for (size_t i = PARAMETER_BLOCK_SIZE; i > 0; i--) {
        carry += counter[i - 1];
        counter[i - 1] = (uint8_t)carry;
        carry >>= 8;
    }
    for (uint32_t bit = 0; bit < bits; bit++) {
        low |= counter[PARAMETER_BLOCK_SIZE - 1 - bit / 8] >> (bit % 8) & 1u;
    }
    operation->chain_spent = operation->chain_spent || (count > 0 && low == 0);
}

/* Process @data at the offset that is already used of the first block. Offset and data together fit
 * into one request. */
static CKR_RESULT use_stream(struct session *session, struct operation *operation,
                             struct bytes data, uint8_t *out)
{
    struct quadhsm_mechanism params = operation->mechanism.params;
    uint8_t counter[PARAMETER_BLOCK_SIZE];
    size_t used = operation->chain_used;
    size_t total = used + data.size;
    size_t made = 0;
    uint8_t *both = calloc(2, total);
    CK_RV rv;

    if (both == NULL) {
        return CKR_HOST_MEMORY;
    }
    memcpy(both + used, data.base, data.size);
    memcpy(counter, operation->chain, sizeof counter);
    params.iv = counter;
    rv = operation_use(session, operation, &params, both, total, both + total, total, &made);
    if (rv == CKR_OK && made != total) {
        rv = ckr_wrong_size();
    }
    if (rv == CKR_OK) {
        memcpy(out, both + total + used, data.size);
        count_on(operation, total / PARAMETER_BLOCK_SIZE);
        operation->chain_used = total % PARAMETER_BLOCK_SIZE;
    }
    sodium_memzero(both, 2 * total);
    free(both);
    return rv;
}

static CKR_RESULT stream_part(struct session *session, struct operation *operation,
                              struct bytes data, const struct output *output)
{
    CK_RV rv = CKR_OK;
    size_t size;

    if (operation_answer_size(output->to, output->size, data.size, data.size, &rv)) {
        return rv;
    }
    for (size_t at = 0; at < data.size && rv == CKR_OK; at += size) {
        size = OPERATION_DATA_SIZE_MAX - operation->chain_used;
        size = data.size - at < size ? data.size - at : size;
        rv = operation->chain_spent
                 ? CKR_DATA_LEN_RANGE
                 : use_stream(session, operation, (struct bytes){data.base + at, size},
                              output->to + at);
    }
    if (rv == CKR_OK) {
        template_set_ulong(output->size, (CK_ULONG)data.size);
    }
    return rv;
}

/* ---- a part ---- */

static CKR_RESULT chain_part(struct session *session, struct operation *operation,
                             struct bytes data, const struct output *output)
{
    size_t whole;
    CK_RV rv;

    if (operation->blocks == CKM_AES_CTR) {
        return stream_part(session, operation, data, output);
    }
    if (data.size > SIZE_MAX - operation->size) {
        return CKR_DATA_LEN_RANGE;
    }
    whole = whole_blocks(operation, operation->size + data.size);
    if (operation_answer_size(output->to, output->size, whole, whole, &rv)) {
        return rv;
    }
    if (whole == 0) {
        rv = operation_append(operation, data.base, data.size);
    } else {
        rv = chain_blocks(session, operation, data, whole, output->to);
    }
    if (rv == CKR_OK) {
        template_set_ulong(output->size, (CK_ULONG)whole);
    }
    return rv;
}

static CKR_RESULT chain_end(struct session *session, struct operation *operation,
                            const struct output *output)
{
    struct quadhsm_mechanism params = operation->mechanism.params;
    struct bytes rest = {operation->data, operation->size};
    CK_RV rv;

    if (params.type != CKM_AES_CBC_PAD) {
        if (rest.size > 0) {
            return operation->kind == OPERATION_ENCRYPT ? CKR_DATA_LEN_RANGE
                                                        : CKR_ENCRYPTED_DATA_LEN_RANGE;
        }
        template_set_ulong(output->size, 0);
        return CKR_OK;
    }
    if (operation->kind == OPERATION_DECRYPT && rest.size != PARAMETER_BLOCK_SIZE) {
        return CKR_ENCRYPTED_DATA_LEN_RANGE;
    }
    if (answer_size(operation, rest.size, output, &rv)) {
        return rv;
    }
    params.iv = operation->chain;
    return use(session, operation, &params, rest, output);
}

/* Process single-part data that is too long for one request. */
static CKR_RESULT chain_whole(struct session *session, struct operation *operation,
                              struct bytes data, const struct output *output)
{
    CK_ULONG room = (CK_ULONG)output_room(output);
    CK_ULONG part_size = room;
    CK_ULONG end_size;
    struct output part = {output->to, &part_size};
    struct output end = {output->to, &end_size};
    CK_RV rv;

    if (answer_size(operation, data.size, output, &rv)) {
        return rv;
    }
    /* The padding decides whether it fits. Ask before the output overwrites the input. */
    if (room < data.size && data.size % PARAMETER_BLOCK_SIZE == 0) {
        struct quadhsm_mechanism params = operation->mechanism.params;
        uint8_t last[PARAMETER_BLOCK_SIZE];
        size_t head = data.size - sizeof last, made = 0;

        params.iv = data.base + head - sizeof last;
        rv = operation_use(session, operation, &params, data.base + head, sizeof last, last,
                           sizeof last, &made);
        sodium_memzero(last, sizeof last);
        made += head;
        if (rv != CKR_OK || operation_answer_size(output->to, output->size, made, made, &rv)) {
            return rv;
        }
    }
    rv = chain_part(session, operation, data, &part);
    if (rv != CKR_OK) {
        return rv;
    }
    end.to += part_size;
    end_size = room - part_size;
    rv = chain_end(session, operation, &end);
    template_set_ulong(output->size, part_size + end_size);
    return rv;
}

/* ---- calls ---- */

static CKR_RESULT one_piece(struct session *session, struct operation *operation, struct bytes data,
                            const struct output *output)
{
    if (data.size > OPERATION_DATA_SIZE_MAX && operation->can_chain) {
        return chain_whole(session, operation, data, output);
    }
    if (data.size <= operation_size_max(operation)) {
        return use_whole(session, operation, data, output);
    }
    return operation->kind == OPERATION_ENCRYPT ? CKR_DATA_LEN_RANGE : CKR_ENCRYPTED_DATA_LEN_RANGE;
}

static CKR_RESULT after_parts(struct session *session, struct operation *operation,
                              const struct output *output)
{
    struct bytes kept = {operation->data, operation->size};

    return operation->can_chain ? chain_end(session, operation, output)
                                : use_whole(session, operation, kept, output);
}

/* Encrypt or decrypt in one piece if @all, or else end after the last part. @kind is
 * OPERATION_ENCRYPT or OPERATION_DECRYPT. */
static CKR_RESULT cipher_end(struct session *session, enum module_operation kind, bool all,
                             struct bytes data, CK_BYTE *out, CK_ULONG *out_size)
{
    const struct output output = {out, out_size};
    struct operation *operation = operation_take(session, kind);
    CK_RV rv = CKR_ARGUMENTS_BAD;

    if (operation == NULL) {
        return CKR_OPERATION_NOT_INITIALIZED;
    }
    if (all && operation->in_parts) {
        operation_free(operation);
        return CKR_OPERATION_ACTIVE;
    }
    if (out_size != NULL && (data.base != NULL || data.size == 0)) {
        rv = all ? one_piece(session, operation, data, &output)
                 : after_parts(session, operation, &output);
    }
    operation_finish(session, operation, operation_goes_on(rv, out));
    return rv;
}

/* Buffer the part, because this mode has no output before the end. A size query consumes no
 * input. */
static CKR_RESULT gather_part(struct operation *operation, struct bytes data,
                              const struct output *output)
{
    CK_RV rv = CKR_OK;

    if (output->to != NULL || data.size == 0) {
        rv = operation_append(operation, data.base, data.size);
    }
    if (rv == CKR_OK) {
        template_set_ulong(output->size, 0);
    }
    return rv;
}

static CKR_RESULT cipher_update(struct session *session, enum module_operation kind,
                                struct bytes data, CK_BYTE *out, CK_ULONG *out_size)
{
    struct operation *operation = operation_take(session, kind);
    const struct output output = {out, out_size};
    CK_RV rv = CKR_ARGUMENTS_BAD;

    if (operation == NULL) {
        return CKR_OPERATION_NOT_INITIALIZED;
    }
    if (output.size != NULL && (data.base != NULL || data.size == 0)) {
        operation->in_parts = true;
        rv = operation->can_chain ? chain_part(session, operation, data, &output)
                                  : gather_part(operation, data, &output);
    }
    operation_finish(session, operation, rv == CKR_OK || rv == CKR_BUFFER_TOO_SMALL);
    return rv;
}

/* ---- encryption ---- */

CK_RV impl_C_EncryptInit(struct session *session, CK_MECHANISM_PTR mechanism, CK_OBJECT_HANDLE key)
{
    return operation_begin(session, OPERATION_ENCRYPT, mechanism, key);
}

CK_RV impl_C_Encrypt(struct session *session, CK_BYTE_PTR data, CK_ULONG size, CK_BYTE_PTR out,
                     CK_ULONG_PTR out_size)
{
    return cipher_end(session, OPERATION_ENCRYPT, true, (struct bytes){data, size}, out, out_size);
}

CK_RV impl_C_EncryptUpdate(struct session *session, CK_BYTE_PTR data, CK_ULONG size,
                           CK_BYTE_PTR out, CK_ULONG_PTR out_size)
{
    return cipher_update(session, OPERATION_ENCRYPT, (struct bytes){data, size}, out, out_size);
}

CK_RV impl_C_EncryptFinal(struct session *session, CK_BYTE_PTR out, CK_ULONG_PTR out_size)
{
    return cipher_end(session, OPERATION_ENCRYPT, false, (struct bytes){NULL, 0}, out, out_size);
}

/* ---- decryption ---- */

CK_RV impl_C_DecryptInit(struct session *session, CK_MECHANISM_PTR mechanism, CK_OBJECT_HANDLE key)
{
    return operation_begin(session, OPERATION_DECRYPT, mechanism, key);
}

CK_RV impl_C_Decrypt(struct session *session, CK_BYTE_PTR data, CK_ULONG size, CK_BYTE_PTR out,
                     CK_ULONG_PTR out_size)
{
    return cipher_end(session, OPERATION_DECRYPT, true, (struct bytes){data, size}, out, out_size);
}

CK_RV impl_C_DecryptUpdate(struct session *session, CK_BYTE_PTR data, CK_ULONG size,
                           CK_BYTE_PTR out, CK_ULONG_PTR out_size)
{
    return cipher_update(session, OPERATION_DECRYPT, (struct bytes){data, size}, out, out_size);
}

CK_RV impl_C_DecryptFinal(struct session *session, CK_BYTE_PTR out, CK_ULONG_PTR out_size)
{
    return cipher_end(session, OPERATION_DECRYPT, false, (struct bytes){NULL, 0}, out, out_size);
}

/* ---- two operations at once ---- */

/* C_DigestEncryptUpdate, C_DecryptDigestUpdate, C_SignEncryptUpdate and C_DecryptVerifyUpdate feed
 * a part to two operations at once. If the cipher gives no output because of an error, a size query
 * or a short buffer, the other operation gets no input. */

static bool are_active(struct session *session, enum module_operation one,
                       enum module_operation other)
{
    return operation_is_active(session, one) && operation_is_active(session, other);
}

/* Copy the plaintext first, because in-place encryption overwrites it before it is fed on. */
static CKR_RESULT encrypt_and(struct session *session, enum module_operation other,
                              struct bytes plain, CK_BYTE *out, CK_ULONG *out_size)
{
    struct buffer copy = {NULL, plain.size};
    CK_RV rv;

    if (!are_active(session, OPERATION_ENCRYPT, other)) {
        return CKR_OPERATION_NOT_INITIALIZED;
    }
    if (plain.base != NULL && plain.size > 0 && out != NULL && buffer_copy(plain, &copy) != QH_OK) {
        return CKR_HOST_MEMORY;
    }
    rv = cipher_update(session, OPERATION_ENCRYPT, plain, out, out_size);
    if (rv == CKR_OK && out != NULL) {
        rv = operation_update(session, other, buffer_bytes(copy));
    }
    if (copy.base != NULL) {
        sodium_memzero(copy.base, copy.size);
    }
    buffer_free(&copy);
    return rv;
}

static CKR_RESULT decrypt_and(struct session *session, enum module_operation other,
                              struct bytes data, CK_BYTE *out, CK_ULONG *out_size)
{
    CK_RV rv;

    if (!are_active(session, OPERATION_DECRYPT, other)) {
        return CKR_OPERATION_NOT_INITIALIZED;
    }
    rv = cipher_update(session, OPERATION_DECRYPT, data, out, out_size);
    if (rv == CKR_OK && out != NULL) {
        rv = operation_update(session, other, (struct bytes){out, template_get_ulong(out_size)});
    }
    return rv;
}

CK_RV impl_C_DigestEncryptUpdate(struct session *session, CK_BYTE_PTR data, CK_ULONG size,
                                 CK_BYTE_PTR out, CK_ULONG_PTR out_size)
{
    return encrypt_and(session, OPERATION_DIGEST, (struct bytes){data, size}, out, out_size);
}

CK_RV impl_C_DecryptDigestUpdate(struct session *session, CK_BYTE_PTR data, CK_ULONG size,
                                 CK_BYTE_PTR out, CK_ULONG_PTR out_size)
{
    return decrypt_and(session, OPERATION_DIGEST, (struct bytes){data, size}, out, out_size);
}

CK_RV impl_C_SignEncryptUpdate(struct session *session, CK_BYTE_PTR data, CK_ULONG size,
                               CK_BYTE_PTR out, CK_ULONG_PTR out_size)
{
    return encrypt_and(session, OPERATION_SIGN, (struct bytes){data, size}, out, out_size);
}

CK_RV impl_C_DecryptVerifyUpdate(struct session *session, CK_BYTE_PTR data, CK_ULONG size,
                                 CK_BYTE_PTR out, CK_ULONG_PTR out_size)
{
    return decrypt_and(session, OPERATION_VERIFY, (struct bytes){data, size}, out, out_size);
}
