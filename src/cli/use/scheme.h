/* Chooses the mechanism for a use of a key, and converts signatures between the forms of PKCS#11
 * and OpenSSL. The choice follows the key's type and size, its CKA_ALLOWED_MECHANISMS and the
 * partition's rules. No network. Thread: one. */
#ifndef QH_CLI_USE_SCHEME_H
#define QH_CLI_USE_SCHEME_H

#include "base/buffer.h"
#include "client/core/allowed.h"
#include "client/quadhsm.h"
#include "crypto/mech/mech.h"

#define SCHEME_TEXT_ROOM 320u
#define SCHEME_SIGNATURE_SIZE_MAX 49856u /* bytes, of SLH-DSA-256f */
#define SCHEME_HASH_NAMES \
    "sha256, sha384, sha512, sha3-256, sha3-384, sha3-512, sha224, sha3-224, sha1"

struct scheme_hash {
    const char *name; /* as --hash and the openssl command spell it */
    CK_MECHANISM_TYPE type, hmac;
    CK_RSA_PKCS_MGF_TYPE mgf;
    int nid;
};
/* Returns NULL if there is none. Case and hyphens do not matter. */
const struct scheme_hash *scheme_hash_named(const char *name);

struct scheme_wish {
    CK_FLAGS use; /* CKF_SIGN, CKF_VERIFY, CKF_ENCRYPT or CKF_DECRYPT */
    const struct quadhsm_object *key;
    const struct quadhsm_object *other_half; /* NULL if it is not known */
    const struct allowed *rules;
    const struct scheme_hash *hash; /* NULL: choose one */
    bool pss;                       /* false: only if PKCS#1 v1.5 is not allowed */
    bool any_version; /* another version may be used, so the restrictions of @key do not count */
};

struct scheme {
    CK_KEY_TYPE key_type;
    const char *algorithm;          /* for people: "ECDSA" */
    CK_MECHANISM_TYPE type;         /* the mechanism that takes the whole data */
    const struct scheme_hash *hash; /* NULL: the mechanism has no choice of a hash */
    bool pss;
    bool prehashed;                     /* the node gets only the hash of the data */
    struct quadhsm_mechanism mechanism; /* for the node */
    uint64_t size_max;                  /* bytes of data */
    unsigned bits;                      /* of the modulus or the curve; otherwise 0 */
};

/* Errors: QH_EKEYTYPE (no mechanism fits), QH_EKEYUSE (the key's attributes forbid the use),
 *         QH_EINVAL (the hash or PSS does not apply to the key), QH_EMECHANISM (the key or the
 *         partition allows none that fits); with what to do in @ret_detail. */
QH_RESULT scheme_choose(const struct scheme_wish *wish, struct scheme *ret_scheme,
                        char ret_detail[SCHEME_TEXT_ROOM]);

/* Make the data for the node from the @hash of the data, if the scheme is prehashed.
 * Errors: QH_ENOMEM. Owns: buffer_free(). */
QH_RESULT scheme_encode_hash(const struct scheme *scheme, struct bytes hash,
                             struct buffer *ret_data);

/* Convert a signature. Only those of ECDSA differ: OpenSSL has DER, and PKCS#11 has r and s.
 * Errors: QH_ESIGNATURE, QH_ENOMEM. Owns: buffer_free(). */
QH_RESULT scheme_to_openssl(const struct scheme *scheme, struct bytes signature,
                            struct buffer *ret_signature);
QH_RESULT scheme_from_openssl(const struct scheme *scheme, struct bytes signature,
                              struct buffer *ret_signature);

#endif
