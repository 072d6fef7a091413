/* Reads and writes the key blobs of CNG: BCRYPT_RSAKEY_BLOB and BCRYPT_ECCKEY_BLOB with their
 * numbers, and the public RSA blob of the older CryptoAPI. This checks the layout, and local.h
 * checks the numbers. Pure. */
#ifndef QH_KSP_BLOB_H
#define QH_KSP_BLOB_H

#include "crypto/key/parts.h"
#include "ksp/algorithm.h"

#define BLOB_PKCS8 u"PKCS8_PRIVATEKEY"
#define BLOB_EXPONENT_SIZE_MAX 8u
#define BLOB_PUBLIC_SIZE_MAX (24u + BLOB_EXPONENT_SIZE_MAX + KEY_RSA_BITS_MAX / 8u)

/* All spans point into the blob, and are empty if it does not have the number. */
struct blob {
    const struct algorithm *algorithm;
    bool has_private;
    struct key_rsa_parts rsa;
    struct bytes xy, value; /* of an EC key: both coordinates, and the private number */
};

/* Does @type name a blob with a private key that can be imported? */
bool blob_is_private(const uint16_t *type);

/* Errors: CNG_NOT_SUPPORTED (the type is unknown), CNG_BAD_TYPE (the blob is of another type or
 * curve), CNG_BAD_DATA. */
CNG_RESULT blob_read(const uint16_t *type, struct bytes data, struct blob *ret_blob);

/* Write @public, a key of @algorithm.
 * Errors: CNG_NOT_SUPPORTED (the type is unknown or private, or the numbers do not fit it),
 *   CNG_BAD_TYPE (the type is for another algorithm). */
CNG_RESULT blob_write(const uint16_t *type, const struct algorithm *algorithm,
                      const struct key_public *public, uint8_t ret_blob[BLOB_PUBLIC_SIZE_MAX],
                      size_t *ret_size);

/* The number of bits of a big-endian @number. */
uint32_t blob_count_bits(struct bytes number);

#endif
