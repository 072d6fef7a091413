/* The inside of an open key: OpenSSL's key, and the contexts that are kept between operations. Only
 * key*.c and mech*.c include this. */
#ifndef QH_CRYPTO_KEY_KEY_PRIVATE_H
#define QH_CRYPTO_KEY_KEY_PRIVATE_H

#include <openssl/evp.h>

#include "crypto/key/curve.h"
#include "crypto/key/key.h"
#include "crypto/key/pq_set.h"

#define KEY_OPS_MAX 8u        /* contexts that a key keeps; the oldest is replaced first */
#define KEY_HASHES_MAX 9u     /* SHA-1, SHA-224 ... SHA-512, SHA3-224 ... SHA3-512 */
#define KEY_HASH_SIZE_MAX 64u /* bytes */

enum key_use { KEY_UNUSED, KEY_SIGN, KEY_VERIFY, KEY_ENCRYPT, KEY_DECRYPT, KEY_DERIVE };

/* Identifies a context. The parameters that are not in here can change with each call. */
struct key_op_id {
    enum key_use use;
    CK_MECHANISM_TYPE type; /* the mechanism without its hash: CKM_RSA_PKCS, ... */
    CK_MECHANISM_TYPE hash;
    CK_RSA_PKCS_MGF_TYPE mgf;
    size_t size; /* of the salt or the IV */
};

/* A mechanism needs only one of these contexts; the others are NULL. */
struct key_op {
    struct key_op_id id;
    EVP_PKEY_CTX *pkey;
    EVP_MD_CTX *digest; /* EdDSA */
    EVP_CIPHER_CTX *cipher;
    EVP_MAC_CTX *mac;
};

struct key {
    CK_OBJECT_CLASS object_class;
    CK_KEY_TYPE type;
    unsigned bits;
    size_t size;               /* bytes of the modulus, of a value on the curve, of the secret,
                                * of a post-quantum public key */
    const struct curve *curve; /* or NULL */
    const struct pq_set *set;  /* of a post-quantum key, or NULL */
    EVP_PKEY *pkey;            /* or NULL */
    struct secret *secret;     /* of secret keys */
    struct key_op ops[KEY_OPS_MAX];
    unsigned checked; /* right results of an RSA private key; see mech/rsa.c */
    unsigned oldest;  /* index in @ops */
    EVP_MD *hashes[KEY_HASHES_MAX];
    EVP_MD_CTX *hash_ctx;
    /* The prepared form in the cache of batch/rsa_cache.h, or NULL. key_free() passes it to
     * @forget. */
    struct key_ready *ready;
    void (*forget)(struct key_ready *ready);
    bool never_ready; /* the key cannot be prepared */
    uint8_t *value;   /* for batch/p256.c: @size bytes on OpenSSL's secure heap, or NULL */
};

/* Open a post-quantum key; its class and type are known. Errors: as key_open(). */
enum qh_err key_pq_open(struct key *key, struct bytes material);

/* The context kept for @id, or NULL. */
struct key_op *key_op_find(struct key *key, const struct key_op_id *id);
/* An empty entry for the context of @id, which replaces the oldest one. Never NULL. */
struct key_op *key_op_make(struct key *key, const struct key_op_id *id);
/* Release a context after an error, because its state is then unknown. */
void key_op_drop(struct key_op *op);

/* A hash that PKCS#11 names in five ways. */
struct key_hash {
    CK_MECHANISM_TYPE type; /* CKM_SHA256 */
    CK_MECHANISM_TYPE hmac; /* CKM_SHA256_HMAC */
    CK_KEY_TYPE key_type;   /* CKK_SHA256_HMAC */
    CK_RSA_PKCS_MGF_TYPE mgf;
    const char *name; /* OpenSSL's */
    size_t size;      /* bytes of a hash */
    uint8_t arc;      /* the last one of its OID below NIST's 2.16.840.1.101.3.4.2; 0: SHA-1 */
};
/* NULL if there is none. */
const struct key_hash *key_hash_find(CK_MECHANISM_TYPE type);
const struct key_hash *key_hash_of_hmac(CK_MECHANISM_TYPE hmac);
const struct key_hash *key_hash_of_mgf(CK_RSA_PKCS_MGF_TYPE mgf);
bool key_type_is_secret(CK_KEY_TYPE type);

/* OpenSSL's algorithm, which the key owns; NULL if there is no memory. */
EVP_MD *key_hash_md(struct key *key, const struct key_hash *hash);
/* Hash with the key's own context; the algorithm is fetched once. Errors: QH_ENOMEM. */
QH_RESULT key_hash_data(struct key *key, const struct key_hash *hash, struct bytes data,
                        uint8_t ret_hash[KEY_HASH_SIZE_MAX]);

#endif
