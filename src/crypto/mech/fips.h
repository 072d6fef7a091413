/* Tells which mechanisms and keys FIPS 140-3 approves, for owners who want to use only those. This
 * is not a validation: Quadhsm has no FIPS certificate.
 *
 * FIPS 140-3 leaves the list of approved functions to NIST SP 800-140C and SP 800-140D, which name
 * the standards that fips.c and table.c cite. SP 800-131A Rev. 2 says which key sizes and hashes
 * are still acceptable, and for what: those for "legacy use" may decrypt and verify existing data,
 * but not protect new data. Pure. Thread: any. */
#ifndef QH_CRYPTO_MECH_FIPS_H
#define QH_CRYPTO_MECH_FIPS_H

#include "crypto/mech/mech.h"

#define MECH_FIPS_SECRET_BITS_MIN 112u

/* The properties of a key that the standards restrict. */
struct mech_fips_key {
    CK_OBJECT_CLASS object_class;
    CK_KEY_TYPE type;
    unsigned bits;         /* of the modulus or the secret */
    struct bytes exponent; /* of RSA, without leading zeroes */
    struct bytes ec_params;
};

/* May such a key be made or imported? Errors: QH_EKEYSIZE, QH_ECURVE. */
QH_RESULT mech_fips_made(const struct mech_fips_key *key);

/* May @key do @flag with @params? @data: what is signed, to see whether it is a hash that is
 * approved for this; empty if the mechanism hashes itself. Errors: QH_EMECHANISM, QH_EKEYSIZE,
 * QH_ECURVE, and QH_EDATA if the signed data is not an approved hash. */
QH_RESULT mech_fips_used(const struct mech_fips_key *key, CK_FLAGS flag,
                         const struct mech_params *params, struct bytes data);

#endif
