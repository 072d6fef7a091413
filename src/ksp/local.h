/* The cryptography that the provider does without a node: it checks the keys that callers import,
 * verifies signatures, and encrypts.
 *
 * Thread: any, in a call of the provider. */
#ifndef QH_KSP_LOCAL_H
#define QH_KSP_LOCAL_H

#include "base/secret.h"
#include "client/quadhsm.h"
#include "crypto/key/parts.h"
#include "ksp/algorithm.h"

/* A zeroed struct has no key. Release the others with local_close(). */
struct local_key {
    const struct algorithm *algorithm;
    struct key_public public;
    struct secret *private; /* PKCS#8 of an imported key; otherwise NULL */
};

void local_close(struct local_key *key);

/* The algorithm of a public or private key of the cluster, or NULL if the provider lacks it. */
const struct algorithm *local_algorithm_of(const struct quadhsm_object *object);

/* Get the public half of such a key. Errors: CNG_NOT_SUPPORTED, CNG_BAD_LEN, CNG_NO_MEMORY. */
CNG_RESULT local_from_object(const struct quadhsm_object *object, struct local_key *ret_key);

/* Errors: those of blob_read(), CNG_BAD_LEN, CNG_NO_MEMORY. */
CNG_RESULT local_from_blob(const uint16_t *type, struct bytes data, struct local_key *ret_key);

/* Is @object a half of @key? */
bool local_matches(const struct local_key *key, const struct quadhsm_object *object);

uint32_t local_bits(const struct local_key *key);
/* The size of a signature, and for RSA of a ciphertext. */
size_t local_output_size(const struct local_key *key);

CNG_RESULT local_verify(const struct local_key *key, const struct quadhsm_mechanism *mechanism,
                        struct bytes data, struct bytes signature);
/* @ret_ciphertext has local_output_size() bytes. */
CNG_RESULT local_encrypt(const struct local_key *key, const struct quadhsm_mechanism *mechanism,
                         struct bytes data, uint8_t *ret_ciphertext);

#endif
