/* Checks results that a bad key or a faulty processor can make wrong, and tells which of them is to
 * blame. Thread: any. */
#ifndef QH_CRYPTO_MECH_CHECK_H
#define QH_CRYPTO_MECH_CHECK_H

#include <openssl/types.h>

#include "crypto/mech/mech.h"

/* A bad RSA key gives a wrong result for at least half of all inputs, so it passes this many checks
 * only once in 2^32 times. */
#define MECH_CHECK_ROUNDS 32u

/* Check the result @root of a private-key operation on @power. Both have @size bytes. The time
 * does not reveal @root. Errors: QH_ESIGNATURE (it is wrong), QH_ENOMEM, QH_ESYSTEM. */
QH_RESULT mech_check_root(const EVP_PKEY *pkey, const uint8_t *root, const uint8_t *power,
                          size_t size);

/* Find the cause of a wrong result of this RSA key. Returns QH_ECORRUPT if a prime of the key is
 * not prime. Otherwise it counts a wrong result of the processor, and returns QH_ESYSTEM. Without
 * memory it returns QH_ENOMEM. */
QH_RESULT mech_check_blame(const EVP_PKEY *pkey);

/* Count a wrong result of the processor, or return their number since the process began. */
void mech_check_count_wrong(void);
unsigned mech_check_wrong_results(void);

/* The pairwise consistency test of FIPS 140-3 for the materials of a new key pair. Errors:
 * QH_ESIGNATURE (the halves do not work together), and those of key_open() and mech_sign(). */
QH_RESULT mech_check_pair(CK_KEY_TYPE type, struct bytes private_material,
                          struct bytes public_material);

#endif
