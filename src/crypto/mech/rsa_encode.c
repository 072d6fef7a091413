/* The encodings of RSA signatures: RFC 8017, 9.1.1 and 9.2. */
#include "crypto/mech/rsa_plan.h"

#include <sodium.h>
#include <string.h>

#include "base/assert.h"
#include "crypto/mech/masks.h"

static enum qh_err encode_pkcs1(const struct mech_call *call, const struct mech_rsa_plan *plan,
                                uint8_t *ret_number)
{
    uint8_t name[MECH_DIGEST_INFO_SIZE_MAX];
    size_t size = call->key->size, data_size = call->data.size;
    size_t name_size = plan->hash != NULL ? mech_digest_info(plan->hash->type, name) : 0;

    QH_ASSERT(MECH_PKCS1_OVERHEAD + name_size + data_size <= size);
    memset(ret_number, 0xff, size);
    ret_number[0] = 0;
    ret_number[1] = 1;
    ret_number[size - data_size - name_size - 1] = 0;
    memcpy(ret_number + size - data_size - name_size, name, name_size);
    if (data_size > 0) {
        memcpy(ret_number + size - data_size, call->data.base, data_size);
    }
    return QH_OK;
}

/* Mask @target with MGF1 of @seed: RFC 8017, B.2.1. */
static enum qh_err mech_rsa_mask(const EVP_MD *md, struct bytes seed, uint8_t *target, size_t size)
{
    uint8_t input[MATERIAL_RSA_SIZE_MAX + 4], block[KEY_HASH_SIZE_MAX];
    size_t block_size = (size_t)EVP_MD_get_size(md);
    enum qh_err err = QH_OK;

    memcpy(input, seed.base, seed.size);
    for (size_t at = 0; err == QH_OK && at < size; at += block_size) {
        uint32_t count = __builtin_bswap32((uint32_t)(at / block_size));

        memcpy(input + seed.size, &count, sizeof count);
        if (EVP_Digest(input, seed.size + sizeof count, block, NULL, md, NULL) != 1) {
            err = material_error(QH_ENOMEM);
        }
        for (size_t i = 0; err == QH_OK && i < block_size && at + i < size; i++) {
            target[at + i] ^= block[i];
        }
    }
    sodium_memzero(input, sizeof input);
    sodium_memzero(block, sizeof block);
    return err;
}

/* Moduli here have whole bytes, so that the encoding is as long as the modulus and its first bit is
 * 0. */
static enum qh_err encode_pss(const struct mech_call *call, const struct mech_rsa_plan *plan,
                              uint8_t *ret_number)
{
    static const uint8_t zeroes[8];
    uint8_t input[sizeof zeroes + KEY_HASH_SIZE_MAX + MATERIAL_RSA_SIZE_MAX];
    size_t salt_size = plan->id.size, hash_size = plan->hash->size;
    size_t masked_size = call->key->size - hash_size - 1;
    uint8_t *salt = ret_number + masked_size - salt_size, *hash = ret_number + masked_size;
    struct bytes hashed = {input, sizeof zeroes + hash_size + salt_size};
    enum qh_err err;

    QH_ASSERT(call->key->bits == 8 * call->key->size && call->data.size == hash_size);
    memset(ret_number, 0, masked_size);
    randombytes_buf(salt, salt_size);
    ret_number[masked_size - salt_size - 1] = 1;
    memcpy(input, zeroes, sizeof zeroes);
    memcpy(input + sizeof zeroes, call->data.base, hash_size);
    memcpy(input + sizeof zeroes + hash_size, salt, salt_size);
    err = key_hash_data(call->key, plan->hash, hashed, hash);
    if (err == QH_OK && key_hash_md(call->key, plan->mgf) == NULL) {
        err = QH_ENOMEM;
    }
    if (err == QH_OK) {
        err = mech_rsa_mask(key_hash_md(call->key, plan->mgf), (struct bytes){hash, hash_size},
                            ret_number, masked_size);
    }
    ret_number[0] &= 0x7f;
    ret_number[call->key->size - 1] = 0xbc;
    return err;
}

enum qh_err mech_rsa_encode(const struct mech_call *call, const struct mech_rsa_plan *plan,
                            uint8_t *ret_number)
{
    uint8_t room[MATERIAL_RSA_SIZE_MAX];
    struct bytes number;

    switch (plan->id.type) {
    case CKM_RSA_PKCS:
        return encode_pkcs1(call, plan, ret_number);
    case CKM_RSA_PKCS_PSS:
        return encode_pss(call, plan, ret_number);
    default:
        number = mech_rsa_pad_raw(call, plan, room);
        memcpy(ret_number, number.base, number.size);
        sodium_memzero(room, sizeof room);
        return QH_OK;
    }
}

/* ---- OAEP ---- */

/* Errors other than QH_ECIPHERTEXT come only from memory. */
enum qh_err mech_rsa_open_oaep(const struct mech_rsa_oaep *oaep, uint8_t *number, size_t size,
                               size_t *ret_size)
{
    uint8_t *seed = number + 1, *block = seed + oaep->hash_size;
    uint32_t block_size = (uint32_t)(size - 1 - oaep->hash_size);
    uint32_t good = mask_is_zero(number[0]), found = 0, place = 0;
    enum qh_err err =
        mech_rsa_mask(oaep->mgf, (struct bytes){block, block_size}, seed, oaep->hash_size);

    if (err == QH_OK) {
        err = mech_rsa_mask(oaep->mgf, (struct bytes){seed, oaep->hash_size}, block, block_size);
    }
    if (err != QH_OK) {
        return err;
    }
    for (uint32_t i = 0; i < oaep->hash_size; i++) {
        good &= mask_is_zero((uint32_t)(block[i] ^ oaep->label_hash[i]));
    }
    /* Zeroes and a single 1 precede the message. */
    for (uint32_t i = (uint32_t)oaep->hash_size; i < block_size; i++) {
        uint32_t is_end = ~mask_is_zero(block[i]) & ~found;

        good &= ~is_end | mask_is_zero(block[i] ^ 1u);
        place |= is_end & i;
        found |= is_end;
    }
    good &= found;
    mask_shift_down(block, block_size, good & (place + 1));
    memmove(number, block, block_size);
    *ret_size = good & (block_size - 1 - place);
    return good != 0 ? QH_OK : QH_ECIPHERTEXT;
}
