/* The interface between mech.c and the families of mechanisms. Only mech*.c include this. The
 * families also wrap keys, because wrapping is encryption with other limits and errors. Deriving
 * has functions of its own. */
#ifndef QH_CRYPTO_MECH_MECH_PRIVATE_H
#define QH_CRYPTO_MECH_MECH_PRIVATE_H

#include "crypto/key/key_private.h"
#include "crypto/mech/mech.h"

/* A call that has passed the common checks: the mechanism exists and has this function, and the key
 * has the right type and class. */
struct mech_call {
    struct key *key;
    const struct mech_params *params;
    const struct mech_info *info;
    enum key_use use;
    struct bytes data; /* already hashed if the mechanism hashes first */
};

/* The functions of a family; NULL if its mechanisms do not have one. @out has @room bytes. */
struct mech_family {
    enum qh_err (*make)(const struct mech_call *call, uint8_t *out, size_t room,
                        size_t *ret_size); /* sign, encrypt, decrypt */
    enum qh_err (*verify)(const struct mech_call *call, struct bytes signature);
};

extern const struct mech_family mech_rsa, mech_ecdsa, mech_eddsa, mech_aes, mech_ccm, mech_des,
    mech_kw, mech_mac, mech_pq;

/* NULL for a family that neither signs nor encrypts. */
const struct mech_family *mech_family_of(const struct mech_info *info);
/* Check a call for @use. The mechanism must have @flag. */
enum qh_err mech_begin(struct key *key, const struct mech_params *params, CK_FLAGS flag,
                       enum key_use use, struct bytes data, struct mech_call *ret_call);
/* Replace the data of the call by its hash, if the mechanism hashes first. */
enum qh_err mech_hash_first(struct mech_call *call, uint8_t room[KEY_HASH_SIZE_MAX]);

/* The parts of mech_derive() that are in other files. */
enum qh_err mech_derive_simple(const struct mech_call *call, size_t size,
                               struct secret **ret_value);
enum qh_err mech_derive_sp800(const struct mech_call *call, size_t size, struct secret **ret_value);

/* Decrypt CKM_RSA_PKCS with implicit rejection: wrong padding is not an error, and gives bytes
 * that, like their number, depend only on the key and the ciphertext. Errors: QH_ECIPHERTEXTSIZE,
 * QH_ECIPHERTEXT (not below the modulus, or an empty result), QH_EKEYSIZE. Owns:
 * secret_free(*ret_message). */
enum qh_err mech_rsa_decrypt_or(const struct mech_call *call, struct secret **ret_message);

/* The context for ECDSA or ECDH that the key keeps and owns. */
enum qh_err mech_ec_context(const struct mech_call *call, EVP_PKEY_CTX **ret_ctx);
/* Make an HMAC that has no key yet. Owns: EVP_MAC_CTX_free(*mac), also after a failure. */
enum qh_err mech_hmac_open(const struct key_hash *hash, EVP_MAC_CTX **mac);

/* Replace *ctx with a new context for the call's cipher, key and direction. @iv has no base for
 * ECB. @ccm_tag is the tag that CCM expects when it decrypts, and otherwise NULL.
 * Owns: EVP_CIPHER_CTX_free(*ctx), also after a failure. */
enum qh_err mech_cipher_open(const struct mech_call *call, struct bytes iv, uint8_t *ccm_tag,
                             EVP_CIPHER_CTX **ctx);
/* The same with a context that the key keeps and owns. */
enum qh_err mech_cipher_take(const struct mech_call *call, struct bytes iv,
                             EVP_CIPHER_CTX **ret_ctx);
/* Process all of @data, which must be whole blocks in a block mode. The output has the same size.
 * If @out is NULL, @data is additional authenticated data. */
enum qh_err mech_cipher_update(EVP_CIPHER_CTX *ctx, struct bytes data, uint8_t *out);
/* Run ECB, CBC or CTR on the call's data, whose size has been checked. */
enum qh_err mech_cipher_run(const struct mech_call *call, struct bytes iv, uint8_t *out,
                            size_t room, size_t *ret_size);
/* Decrypt CBC with padding. The call's IV must have the size of a block. */
enum qh_err mech_cipher_decrypt_padded(const struct mech_call *call, uint8_t *out, size_t room,
                                       size_t *ret_size);
/* How many bytes of CBC's last block are data, or @size if the padding is wrong. This takes the
 * same time for all blocks. @size is a power of two. */
size_t mech_block_unpad(const uint8_t *block, unsigned size);

/* Inline, because it runs for each signature. */
static inline bool mech_hashes_first(const struct mech_info *info)
{
    return info->digest != CK_UNAVAILABLE_INFORMATION;
}

/* The size of a MAC in bytes; 0 if the mechanism is not a MAC. */
size_t mech_mac_size(CK_MECHANISM_TYPE type);

/* Create a context with the key, ready for the data. The caller has checked that the mechanism
 * takes keys of this type. Errors: QH_ENOMEM, QH_ESYSTEM. Owns: EVP_MAC_CTX_free(), which wipes
 * it. */
enum qh_err mech_mac_begin(const struct key *key, CK_MECHANISM_TYPE type, EVP_MAC_CTX **ret_ctx);

#define HALF_BLOCK 8u /* the unit of key wrap */
static inline size_t kwp_size(size_t size)
{
    return (size + HALF_BLOCK - 1) / HALF_BLOCK * HALF_BLOCK + HALF_BLOCK;
}

#endif
