/* Encodes data for RSA signatures and decodes OAEP, for callers that do the private-key operation
 * themselves. Only mech*.c include this. */
#ifndef QH_CRYPTO_MECH_RSA_ENCODE_H
#define QH_CRYPTO_MECH_RSA_ENCODE_H

#include "crypto/mech/rsa_plan.h"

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
