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

/* Removes the padding of RSA PKCS#1 v1.5. The steps and memory accesses do not depend on the
 * content. */
#define MECH_PKCS1_OVERHEAD 11u /* 0, the type, at least 8 bytes of padding, 0 */

/* Remove the padding with implicit rejection. @encoded is 0, 2, at least 8 bytes that are not 0, 0,
 * the message. If the padding is wrong, the result is the first @substitute_size bytes of
 * @substitute (0 to the longest message), and nothing reveals this. An empty message counts as
 * wrong unless @may_be_empty. @encoded is overwritten. @substitute and @ret_message have
 * encoded_size - MECH_PKCS1_OVERHEAD bytes, and @ret_message is written completely. Returns the
 * size of the result. */
size_t mech_pkcs1_unpad_or(uint8_t *encoded, uint32_t encoded_size, const uint8_t *substitute,
                           uint32_t substitute_size, bool may_be_empty, uint8_t *ret_message);

#endif
