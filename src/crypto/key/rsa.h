/* Checks and completes the numbers of imported RSA keys. */
#ifndef QH_CRYPTO_KEY_RSA_H
#define QH_CRYPTO_KEY_RSA_H

#include "crypto/key/key.h"

/* Check that the numbers belong together: n is p times q, and d, dp, dq, qinv are inverses. This
 * does not test whether p and q are prime, because that takes seconds for the largest keys, and
 * somebody who imports a key knows its factors anyway. Errors of both: QH_EATTRVALUE, QH_ENOMEM. */
QH_RESULT key_rsa_check(const struct key_rsa_parts *parts);

/* Compute p, q, dp, dq, qinv from n, e, d, because signing with them takes a quarter of the time.
 * @room has space for these 5 numbers, of MATERIAL_RSA_SIZE_MAX bytes each. */
QH_RESULT key_rsa_complete(struct key_rsa_parts *parts, uint8_t *room);

#endif
