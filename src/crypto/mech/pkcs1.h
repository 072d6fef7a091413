/* Removes the padding of RSA PKCS#1 v1.5. The steps and memory accesses do not depend on the
 * content. */
#ifndef QH_CRYPTO_MECH_PKCS1_H
#define QH_CRYPTO_MECH_PKCS1_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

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
