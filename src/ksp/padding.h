/* Translates CNG's padding flags and structures into mechanisms of the cluster. Pure.
 *
 * Errors: CNG_BAD_FLAGS, CNG_INVALID_PARAMETER, and CNG_NOT_SUPPORTED for an unknown hash. */
#ifndef QH_KSP_PADDING_H
#define QH_KSP_PADDING_H

#include "base/bytes.h"
#include "client/quadhsm.h"
#include "ksp/algorithm.h"

#define PADDING_HASH_SIZE_MAX 64u
#define PADDING_PREFIX_SIZE_MAX 19u

struct padding_signature {
    struct quadhsm_mechanism mechanism;
    /* The mechanism's input: the hash, for PKCS#1 v1.5 in a DigestInfo. */
    uint8_t data[PADDING_PREFIX_SIZE_MAX + PADDING_HASH_SIZE_MAX];
    size_t size;
};

/* @info is the structure that @flags name. ECDSA ignores it, and the padding flags. */
CNG_RESULT padding_for_signature(const struct algorithm *algorithm, uint32_t flags,
                                 const void *info, struct bytes hash,
                                 struct padding_signature *ret_signature);

/* For RSA. Owns: the mechanism borrows the label of @info. */
CNG_RESULT padding_for_cipher(uint32_t flags, const void *info,
                              struct quadhsm_mechanism *ret_mechanism);

#endif
