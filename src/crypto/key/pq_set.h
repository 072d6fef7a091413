/* The parameter sets of post-quantum keys: ML-KEM (FIPS 203), ML-DSA (FIPS 204) and SLH-DSA (FIPS
 * 205). Pure. Thread: any. */
#ifndef QH_CRYPTO_KEY_PQ_SET_H
#define QH_CRYPTO_KEY_PQ_SET_H

#include <stdbool.h>
#include <stddef.h>

#include "base/bytes.h"
#include "base/cryptoki.h"

#define PQ_PUBLIC_SIZE_MAX 2592u  /* bytes, of ML-DSA-87 */
#define PQ_PRIVATE_SIZE_MAX 4896u /* the same */
#define PQ_SEED_SIZE_MAX 64u      /* of ML-KEM */
#define PQ_OID_SIZE 9u            /* bytes, without tag and length */

/* All sizes are in bytes. */
struct pq_set {
    CK_KEY_TYPE type; /* CKK_ML_KEM, CKK_ML_DSA or CKK_SLH_DSA */
    CK_ULONG number;  /* CKA_PARAMETER_SET; unique only within a type */
    const char *name; /* OpenSSL's */
    uint8_t oid[PQ_OID_SIZE];
    size_t public_size, private_size;
    size_t seed_size;   /* of what the key can be computed from; 0: SLH-DSA has no such seed */
    size_t output_size; /* of a signature, or of an encapsulated secret */
};

bool pq_set_is_type(CK_KEY_TYPE type); /* Do keys of this type have a parameter set? */
/* Both return NULL if there is none. */
const struct pq_set *pq_set_find(CK_KEY_TYPE type, CK_ULONG number);
const struct pq_set *pq_set_of_oid(struct bytes oid);

#endif
