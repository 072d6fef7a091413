/* The kinds of keys that the provider has, with their names in CNG and in the cluster. Pure. */
#ifndef QH_KSP_ALGORITHM_H
#define QH_KSP_ALGORITHM_H

#include <stdbool.h>
#include <stddef.h>

#include "base/bytes.h"
#include "ksp/cng.h"

#define ALGORITHM_COUNT 4u
#define ALGORITHM_NAME_LENGTH_MAX 15u
/* The caller names the curve of this algorithm later, with the property ECCCurveName. */
#define ALGORITHM_ANY_CURVE u"ECDSA"

struct algorithm {
    const uint16_t *name, *group;
    const uint16_t *curve_name; /* in CNG; NULL for RSA */
    const char *curve;          /* for quadhsm_curve(); NULL for RSA */
    struct cng_lengths lengths;
    uint32_t interface_class, operations;
    uint32_t usages;
    uint32_t public_magic, private_magic;
};

/* RSA is the first. */
extern const struct algorithm algorithm_table[ALGORITHM_COUNT];

static inline bool algorithm_is_rsa(const struct algorithm *algorithm)
{
    return algorithm->curve == NULL;
}

/* The size of a coordinate on the algorithm's curve. */
static inline size_t algorithm_field_size(const struct algorithm *algorithm)
{
    return (algorithm->lengths.preset + 7u) / 8u;
}

/* These return NULL if there is no such algorithm. ALGORITHM_ANY_CURVE gives P-256. */
const struct algorithm *algorithm_by_name(const uint16_t *name);
const struct algorithm *algorithm_by_curve_name(const uint16_t *curve_name);
/* @ec_params is CKA_EC_PARAMS, or empty for RSA. */
const struct algorithm *algorithm_by_params(struct bytes ec_params);

#endif
