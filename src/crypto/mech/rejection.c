/* Derives substitute messages from the private exponent and the ciphertext. KDK, IRPRF, CL, AL and
 * AM are the names of the CFRG's draft. */
#include "crypto/mech/rejection.h"

#include <openssl/core_names.h>
#include <sodium.h>
#include <string.h>

#include "crypto/key/material.h"
#include "crypto/mech/masks.h"

#define KDK_SIZE 32u    /* bytes of SHA-256 */
#define CANDIDATES 128u /* lengths in CL, of two bytes each */

/* ---- the key of the MAC ---- */

/* Hash the private exponent as a number of @size bytes. */
static enum qh_err hash_exponent(struct key *key, const struct key_hash *hash, size_t size,
                                 uint8_t ret_hash[KEY_HASH_SIZE_MAX])
{
    SECRET_SCOPED struct secret *room = NULL;
    SCOPED_BY(BN_clear_free) BIGNUM *number = BN_secure_new();
    enum qh_err err = number == NULL ? material_error(QH_ENOMEM) : secret_new(size, &room);

    if (err == QH_OK && (EVP_PKEY_get_bn_param(key->pkey, OSSL_PKEY_PARAM_RSA_D, &number) != 1 ||
                         BN_bn2binpad(number, secret_bytes(room), (int)size) < 0)) {
        err = material_error(QH_ESYSTEM);
    }
    return err == QH_OK
               ? key_hash_data(key, hash, (struct bytes){secret_view(room), size}, ret_hash)
               : err;
}

/* Make an HMAC whose key is the hash of the private exponent. */
static enum qh_err open_mac(struct key *key, bool legacy, EVP_MAC_CTX **ret_mac)
{
    const struct key_hash *hash = key_hash_find(legacy ? CKM_SHA512 : CKM_SHA256);
    uint8_t digest[KEY_HASH_SIZE_MAX];
    EVP_MAC_CTX *mac = NULL;
    enum qh_err err = mech_hmac_open(hash, &mac);

    if (err == QH_OK) {
        err = hash_exponent(key, hash, legacy ? MATERIAL_RSA_SIZE_MAX : key->size, digest);
    }
    if (err == QH_OK && EVP_MAC_init(mac, digest, hash->size, NULL) != 1) {
        err = material_error(QH_ESYSTEM);
    }
    sodium_memzero(digest, sizeof digest);
    if (err != QH_OK) {
        EVP_MAC_CTX_free(mac);
        return err;
    }
    *ret_mac = mac;
    return QH_OK;
}

/* Fill @out with the MACs of a counter and @input. The counter begins at 0, and is a big-endian
 * number of @counter_size bytes, at most 2. Without a counter, @size is that of one MAC. */
static bool expand(EVP_MAC_CTX *mac, size_t counter_size, struct bytes input, uint8_t *out,
                   size_t size)
{
    uint8_t block[KEY_HASH_SIZE_MAX];
    size_t block_size = 0;
    bool done = true;

    for (size_t at = 0, i = 0; done && at < size; at += block_size, i++) {
        const uint8_t counter[2] = {(uint8_t)(i >> 8), (uint8_t)i};

        done = EVP_MAC_init(mac, NULL, 0, NULL) == 1 &&
               EVP_MAC_update(mac, counter + sizeof counter - counter_size, counter_size) == 1 &&
               EVP_MAC_update(mac, input.base, input.size) == 1 &&
               EVP_MAC_final(mac, block, &block_size, sizeof block) == 1;
        if (done) {
            memcpy(out + at, block, size - at < block_size ? size - at : block_size);
        }
    }
    sodium_memzero(block, sizeof block);
    return done;
}

/* ---- the CFRG's algorithm ---- */

/* @mac has the KDK. */
static bool irprf(EVP_MAC_CTX *mac, const char *label, uint8_t *out, size_t size)
{
    uint8_t input[sizeof "message" + 2];
    size_t length = strlen(label);

    memcpy(input, label, length + 1);
    input[length] = (uint8_t)(8 * size >> 8);
    input[length + 1] = (uint8_t)(8 * size);
    return expand(mac, 2, (struct bytes){input, length + 2}, out, size);
}

/* AL is the last candidate that is at most @message_max when it is cut to as many bits, or 0. */
static uint32_t choose_length(const uint8_t candidates[2 * CANDIDATES], uint32_t message_max)
{
    uint32_t bits = UINT32_MAX >> __builtin_clz(message_max), chosen = 0;

    for (unsigned i = 0; i < CANDIDATES; i++) {
        uint32_t length = ((uint32_t)candidates[2 * i] << 8 | candidates[2 * i + 1]) & bits;
        uint32_t too_long = mask_is_less(message_max, length);

        chosen = (too_long & chosen) | (~too_long & length);
    }
    return chosen;
}

/* The message is the last AL bytes of AM. They are moved to the front of @out. */
static bool make_standard(const EVP_MAC_CTX *keyed, struct bytes ciphertext, uint8_t *out,
                          uint32_t *ret_size)
{
    uint32_t size = (uint32_t)ciphertext.size;
    uint8_t kdk[KDK_SIZE], candidates[2 * CANDIDATES];
    SCOPED_BY(EVP_MAC_CTX_free) EVP_MAC_CTX *mac = EVP_MAC_CTX_dup(keyed);
    bool done = mac != NULL && expand(mac, 0, ciphertext, kdk, sizeof kdk) &&
                EVP_MAC_init(mac, kdk, sizeof kdk, NULL) == 1 &&
                irprf(mac, "length", candidates, sizeof candidates) &&
                irprf(mac, "message", out, size);

    if (done) {
        *ret_size = choose_length(candidates, size - MECH_PKCS1_OVERHEAD);
        mask_shift_down(out, size, size - *ret_size);
    }
    sodium_memzero(kdk, sizeof kdk);
    sodium_memzero(candidates, sizeof candidates);
    return done;
}

/* ---- the algorithm before format version 7 ---- */

/* The four bytes after the longest message choose a size that is never 0. */
static bool make_legacy(EVP_MAC_CTX *mac, struct bytes ciphertext, uint8_t *out, uint32_t *ret_size)
{
    uint32_t message_max = (uint32_t)ciphertext.size - MECH_PKCS1_OVERHEAD, number;

    if (!expand(mac, 1, ciphertext, out, message_max + sizeof number)) {
        return false;
    }
    memcpy(&number, out + message_max, sizeof number);
    *ret_size = 1 + (uint32_t)(((uint64_t)number * message_max) >> 32);
    return true;
}

/* ---- both ---- */

enum qh_err mech_rejection_make(const struct mech_call *call, struct key_op *op,
                                uint8_t *ret_substitute)
{
    bool legacy = call->params->legacy_rejection;
    enum qh_err err = op->mac == NULL ? open_mac(call->key, legacy, &op->mac) : QH_OK;
    uint32_t size = 0;

    if (err != QH_OK) {
        return err;
    }
    if (legacy ? !make_legacy(op->mac, call->data, ret_substitute, &size)
               : !make_standard(op->mac, call->data, ret_substitute, &size)) {
        key_op_drop(op);
        return material_error(QH_ESYSTEM);
    }
    /* No message reaches the last bytes. */
    memcpy(ret_substitute + call->key->size - sizeof size, &size, sizeof size);
    return QH_OK;
}

uint32_t mech_rejection_size(const uint8_t *substitute, size_t modulus_size)
{
    uint32_t size;

    memcpy(&size, substitute + modulus_size - sizeof size, sizeof size);
    return size;
}

/* ---- the padding, in constant time ---- */

/* Move the message to @encoded + MECH_PKCS1_OVERHEAD. Returns all ones if the padding is valid.
 * *ret_size is the message's size, or 0 for invalid padding. */
static uint32_t find_message(uint8_t *encoded, uint32_t encoded_size, uint32_t *ret_size)
{
    uint32_t found = 0, zero_index = 0;
    uint32_t good = mask_is_zero(encoded[0]) & mask_is_zero(encoded[1] ^ 2u);

    for (uint32_t i = 2; i < encoded_size; i++) {
        uint32_t is_zero = mask_is_zero(encoded[i]);

        zero_index |= is_zero & ~found & i;
        found |= is_zero;
    }
    good &= found & ~mask_is_less(zero_index, MECH_PKCS1_OVERHEAD - 1);
    mask_shift_down(encoded + MECH_PKCS1_OVERHEAD, encoded_size - MECH_PKCS1_OVERHEAD,
                    good & (zero_index + 1 - MECH_PKCS1_OVERHEAD));
    *ret_size = good & (encoded_size - 1 - zero_index);
    return good;
}

size_t mech_pkcs1_unpad_or(uint8_t *encoded, uint32_t encoded_size, const uint8_t *substitute,
                           uint32_t substitute_size, bool may_be_empty, uint8_t *ret_message)
{
    uint32_t size, good = find_message(encoded, encoded_size, &size);

    if (!may_be_empty) {
        good &= ~mask_is_zero(size);
    }
    for (uint32_t i = 0; i < encoded_size - MECH_PKCS1_OVERHEAD; i++) {
        ret_message[i] = mask_pick(good, encoded[MECH_PKCS1_OVERHEAD + i], substitute[i]);
    }
    return (good & size) | (~good & substitute_size);
}
