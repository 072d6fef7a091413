/* Computes multi-part digests. */
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "crypto/core/library.h"
#include "crypto/key/material.h"
#include "crypto/mech/mech_private.h"

struct mech_digest {
    EVP_MD_CTX *ctx;
    size_t size; /* bytes of the result */
};

/* A SEQUENCE of the algorithm and an OCTET STRING. NIST's hashes differ only in the last arc of
 * their OID, and in their size. */
size_t mech_digest_info(CK_MECHANISM_TYPE type, uint8_t ret_info[MECH_DIGEST_INFO_SIZE_MAX])
{
    static const uint8_t sha1[] = {0x30, 0x21, 0x30, 0x09, 0x06, 0x05, 0x2b, 0x0e,
                                   0x03, 0x02, 0x1a, 0x05, 0x00, 0x04, 0x14};
    static const uint8_t nist[] = {0x30, 0x11, 0x30, 0x0d, 0x06, 0x09, 0x60, 0x86, 0x48, 0x01,
                                   0x65, 0x03, 0x04, 0x02, 0x00, 0x05, 0x00, 0x04, 0x00};
    const struct key_hash *hash = key_hash_find(type);

    if (hash == NULL || hash->arc == 0) {
        memcpy(ret_info, sha1, sizeof sha1);
        return hash != NULL ? sizeof sha1 : 0;
    }
    memcpy(ret_info, nist, sizeof nist);
    ret_info[1] = (uint8_t)(sizeof nist - 2 + hash->size);
    ret_info[sizeof nist - 5] = hash->arc; /* before NULL and the head of the OCTET STRING */
    ret_info[sizeof nist - 1] = (uint8_t)hash->size;
    return sizeof nist;
}

size_t mech_digest_size(CK_MECHANISM_TYPE type)
{
    const struct key_hash *hash = key_hash_find(type);

    return hash == NULL ? 0 : hash->size;
}

bool mech_is_mgf(CK_RSA_PKCS_MGF_TYPE type)
{
    return key_hash_of_mgf(type) != NULL;
}

/* Returns NULL if memory runs out. */
static struct mech_digest *new_empty(size_t size)
{
    struct mech_digest *digest = malloc(sizeof *digest);

    if (digest == NULL || (digest->ctx = EVP_MD_CTX_new()) == NULL) {
        free(digest);
        return NULL;
    }
    digest->size = size;
    return digest;
}

QH_RESULT mech_digest_new(CK_MECHANISM_TYPE type, struct mech_digest **ret_digest)
{
    const struct key_hash *hash = key_hash_find(type);
    struct mech_digest *digest;
    SCOPED_BY(EVP_MD_free) EVP_MD *algorithm = NULL;

    if (hash == NULL) {
        return QH_EMECHANISM;
    }
    digest = new_empty(hash->size);
    if (digest == NULL) {
        return material_error(QH_ENOMEM);
    }
    algorithm = EVP_MD_fetch(library_context(), hash->name, NULL);
    if (algorithm == NULL || EVP_DigestInit_ex2(digest->ctx, algorithm, NULL) != 1) {
        mech_digest_free(digest);
        return material_error(QH_ESYSTEM);
    }
    *ret_digest = digest;
    return QH_OK;
}

QH_RESULT mech_digest_update(struct mech_digest *digest, struct bytes data)
{
    QH_ASSERT(digest != NULL);
    return EVP_DigestUpdate(digest->ctx, data.base, data.size) == 1 ? QH_OK
                                                                    : material_error(QH_ESYSTEM);
}

QH_RESULT mech_digest_final(struct mech_digest *digest, uint8_t ret_hash[MECH_DIGEST_SIZE_MAX],
                            size_t *ret_size)
{
    QH_ASSERT(digest != NULL);
    if (EVP_DigestFinal_ex(digest->ctx, ret_hash, NULL) != 1) {
        return material_error(QH_ESYSTEM);
    }
    *ret_size = digest->size;
    return QH_OK;
}

QH_RESULT mech_digest_copy(const struct mech_digest *digest, struct mech_digest **ret_copy)
{
    struct mech_digest *copy;

    QH_ASSERT(digest != NULL);
    copy = new_empty(digest->size);
    if (copy == NULL || EVP_MD_CTX_copy_ex(copy->ctx, digest->ctx) != 1) {
        mech_digest_free(copy);
        return material_error(QH_ENOMEM);
    }
    *ret_copy = copy;
    return QH_OK;
}

void mech_digest_free(struct mech_digest *digest)
{
    if (digest == NULL) {
        return;
    }
    EVP_MD_CTX_free(digest->ctx); /* wipes */
    free(digest);
}
