/* Post-quantum keys: generates, imports and reads keys for ML-KEM, ML-DSA and SLH-DSA.
 *
 * OpenSSL has these keys since version 3.5. With an older one, functions that compute something
 * return QH_EUNSUPPORTED. This is decided when the program runs, so one build serves both.
 *
 * Material is PKCS#8 as in RFC 9881, RFC 9935 and RFC 9909. A private key with a known seed is
 * stored as its seed alone, which is short and gives all other values.
 *
 * Errors of all, unless told otherwise: QH_EUNSUPPORTED, QH_ENOMEM, QH_ESYSTEM.
 * Owns:   *ret_private: secret_free(); ret_public->block: free().
 * Thread: any. */
#ifndef QH_CRYPTO_KEY_PQ_H
#define QH_CRYPTO_KEY_PQ_H

#include <stdbool.h>

#include "base/bytes.h"
#include "base/cryptoki.h"
#include "base/err.h"
#include "base/secret.h"
#include "crypto/key/parts.h"

/* Does this program's OpenSSL have these keys? */
bool key_pq_available(void);

/* Generate a pair. It takes up to a second for SLH-DSA. Errors: QH_EATTRVALUE (there is no such
 * parameter set). */
QH_RESULT key_pq_generate(CK_KEY_TYPE type, CK_ULONG parameter_set, struct secret **ret_private,
                          struct key_public *ret_public);

/* Import a private key from its seed, its value or both, as FIPS 203, 204 and 205 write them. An
 * empty part is missing. Errors: QH_EATTRVALUE, also if the parts do not belong together. */
QH_RESULT key_pq_import_private(CK_KEY_TYPE type, CK_ULONG parameter_set, struct bytes seed,
                                struct bytes value, struct secret **ret_private,
                                struct key_public *ret_public);
QH_RESULT key_pq_import_public(CK_KEY_TYPE type, CK_ULONG parameter_set, struct bytes value,
                               struct key_public *ret_public);
/* Import PKCS#8 of another program. Errors: QH_EMALFORMED, QH_EKEYTYPE. */
QH_RESULT key_pq_import_pkcs8(CK_KEY_TYPE type, struct bytes pkcs8, struct secret **ret_private,
                              struct key_public *ret_public);

/* Read the seed and the value of a private key. A part that is not known is empty: the seed of a
 * key that was imported without it, and the value if this OpenSSL cannot compute it. The spans
 * point into *ret_block. Errors: QH_EMALFORMED, QH_EKEYTYPE, QH_ENOMEM, QH_ESYSTEM.
 * Owns: secret_free(*ret_block). */
QH_RESULT key_pq_parts(CK_KEY_TYPE type, struct bytes material, struct bytes *ret_seed,
                       struct bytes *ret_value, struct secret **ret_block);

/* Are these bytes PKCS#8 of a post-quantum key? Pure. */
bool key_pq_is_pkcs8(struct bytes bytes);

#endif
