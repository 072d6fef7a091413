/* Shared by the files of the RSA mechanisms: the padding of a call, and the sizes that fit. Only
 * mech*.c include this. */
#ifndef QH_CRYPTO_MECH_RSA_PLAN_H
#define QH_CRYPTO_MECH_RSA_PLAN_H

#include "crypto/key/material.h"
#include "crypto/mech/mech_private.h"
#include "crypto/mech/rejection.h"

/* A call in terms of OpenSSL: padding, hashes, and the id of the context that it can reuse. */
struct mech_rsa_plan {
    struct key_op_id id;
    const char *padding;
    const struct key_hash *hash, *mgf;
};

/* Errors: QH_EPARAMETER. */
enum qh_err mech_rsa_plan(const struct mech_call *call, struct mech_rsa_plan *ret_plan);
/* Check that the data of the call fits @plan. Returns the error for a wrong size. */
enum qh_err mech_rsa_check_size(const struct mech_call *call, const struct mech_rsa_plan *plan);
/* Pad the data of raw RSA, because it needs a number as long as the modulus. */
struct bytes mech_rsa_pad_raw(const struct mech_call *call, const struct mech_rsa_plan *plan,
                              uint8_t room[MATERIAL_RSA_SIZE_MAX]);

/* Implicit rejection of PKCS#1 v1.5. Its room has three parts as long as the modulus: the encoded
 * message, the message, and the substitute for wrong padding. */
enum qh_err mech_rsa_substitute(const struct mech_call *call, uint8_t *ret_substitute);
/* Put the message into its part of @room. Returns its size. */
size_t mech_rsa_unpad_or(uint8_t *room, size_t modulus_size, bool may_be_empty);

/* Encodes data for RSA signatures and decodes OAEP, for callers that do the private-key operation
 * themselves. Only mech*.c include this. */

/* Compute the input of the private-key operation: EMSA-PKCS1-v1_5 or EMSA-PSS of RFC 8017, or the
 * data itself for raw RSA. @call has passed mech_rsa_check_size(). @ret_number is as long as the
 * modulus. Errors: QH_ENOMEM. */
enum qh_err mech_rsa_encode(const struct mech_call *call, const struct mech_rsa_plan *plan,
                            uint8_t *ret_number);

/* The parameters for decoding EME-OAEP without the key. */
struct mech_rsa_oaep {
    EVP_MD *mgf;
    size_t hash_size;
    uint8_t label_hash[KEY_HASH_SIZE_MAX];
};
/* Decode @number, and move the message to its start. All errors in the padding give the same result
 * after the same steps. Errors: QH_ECIPHERTEXT, QH_ENOMEM. */
enum qh_err mech_rsa_open_oaep(const struct mech_rsa_oaep *oaep, uint8_t *number, size_t size,
                               size_t *ret_size);

#endif
