/* Computes the substitute that RSA decryption returns for wrong PKCS#1 v1.5 padding.
 *
 * The algorithm is the implicit rejection of the CFRG's "Implementation Guidance for the PKCS #1
 * RSA Cryptography Specification" (draft-irtf-cfrg-rsa-guidance-09), which OpenSSL has since 3.2.
 * Every holder of a key must use the same algorithm, because two different answers to one
 * ciphertext show that its padding is wrong. For this reason mech_params.legacy_rejection selects
 * the algorithm of format versions before 7, until all nodes of a cluster have the CFRG's.
 *
 * The steps and memory accesses depend only on the size of the modulus. Only the files of the RSA
 * mechanisms include this. */
#ifndef QH_CRYPTO_MECH_REJECTION_H
#define QH_CRYPTO_MECH_REJECTION_H

#include "crypto/mech/mech_private.h"

/* Compute the substitute for the ciphertext of @call, which is as long as the modulus. So is
 * @ret_substitute, which begins with the message and also holds the message's size. @op caches a
 * MAC that is as secret as the key.
 * Errors: QH_ENOMEM, QH_ESYSTEM. */
enum qh_err mech_rejection_make(const struct mech_call *call, struct key_op *op,
                                uint8_t *ret_substitute);

/* The size of the message in @substitute. It is secret, because a result of another size has right
 * padding. */
uint32_t mech_rejection_size(const uint8_t *substitute, size_t modulus_size);

#endif
