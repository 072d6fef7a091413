/* C_CreateObject. The key material comes from the template. */
#include "hsm/object_private.h"

#include <stdlib.h>

#include "crypto/key/material.h"
#include "crypto/key/pq.h"
#include "crypto/key/pq_set.h"

/* The five numbers for the Chinese remainder theorem must be complete or missing. */
static QH_RESULT import_rsa_private(struct draft *draft, struct attributes template,
                                    struct key_public *ret_public)
{
    struct key_rsa_parts parts = {
        .n = template_bytes(template, CKA_MODULUS),
        .e = template_bytes(template, CKA_PUBLIC_EXPONENT),
        .d = template_bytes(template, CKA_PRIVATE_EXPONENT),
        .p = template_bytes(template, CKA_PRIME_1),
        .q = template_bytes(template, CKA_PRIME_2),
        .dp = template_bytes(template, CKA_EXPONENT_1),
        .dq = template_bytes(template, CKA_EXPONENT_2),
        .qinv = template_bytes(template, CKA_COEFFICIENT),
    };
    int count = (parts.p.size > 0) + (parts.q.size > 0) + (parts.dp.size > 0) +
                (parts.dq.size > 0) + (parts.qinv.size > 0);

    if (count != 0 && count != 5) {
        return QH_EINCOMPLETE;
    }
    return key_import_rsa_private(&parts, &draft->material, ret_public);
}

/* A post-quantum private key: its seed, its value or both. */
static QH_RESULT import_pq_private(struct draft *draft, struct attributes template,
                                   struct key_public *ret_public)
{
    struct bytes seed = template_bytes(template, CKA_SEED);
    struct bytes value = template_bytes(template, CKA_VALUE);
    CK_ULONG set;
    enum qh_err err = template_ulong(template, CKA_PARAMETER_SET, &set);

    if (err == QH_OK && seed.size + value.size == 0) {
        err = QH_EINCOMPLETE;
    }
    return err == QH_OK ? key_pq_import_private(draft->key_type, set, seed, value, &draft->material,
                                                ret_public)
                        : err;
}

static QH_RESULT import_private(struct draft *draft, struct attributes template,
                                struct key_public *ret_public)
{
    if (pq_set_is_type(draft->key_type)) {
        return import_pq_private(draft, template, ret_public);
    }
    if (draft->key_type != CKK_RSA) {
        return key_import_ec_private(draft->key_type, template_bytes(template, CKA_EC_PARAMS),
                                     template_bytes(template, CKA_VALUE), &draft->material,
                                     ret_public);
    }
    return import_rsa_private(draft, template, ret_public);
}

static QH_RESULT import_public(struct draft *draft, struct attributes template,
                               struct key_public *ret_public)
{
    CK_ULONG set;
    enum qh_err err;

    if (draft->key_type == CKK_RSA) {
        err = key_import_rsa_public(template_bytes(template, CKA_MODULUS),
                                    template_bytes(template, CKA_PUBLIC_EXPONENT), ret_public);
    } else if (pq_set_is_type(draft->key_type)) {
        err = template_ulong(template, CKA_PARAMETER_SET, &set);
        if (err == QH_OK) {
            err = key_pq_import_public(draft->key_type, set, template_bytes(template, CKA_VALUE),
                                       ret_public);
        }
    } else {
        err = key_import_ec_public(draft->key_type, template_bytes(template, CKA_EC_PARAMS),
                                   template_bytes(template, CKA_EC_POINT), ret_public);
    }
    if (err != QH_OK) {
        return err;
    }
    return secret_from(ret_public->spki.base, ret_public->spki.size, &draft->material);
}

/* Import a public or private key. The draft then points into @public. */
static QH_RESULT create_half(struct draft *draft, struct attributes template,
                             struct key_public *public)
{
    enum qh_err err = draft->object_class == CKO_PRIVATE_KEY
                          ? import_private(draft, template, public)
                          : import_public(draft, template, public);

    if (err == QH_OK && draft->key_type == CKK_RSA && draft->object_class == CKO_PUBLIC_KEY) {
        err = draft_compute_ulong(draft, CKA_MODULUS_BITS, material_bits(public->modulus),
                                  QH_ETEMPLATE);
    }
    return err == QH_OK ? draft_put_public(draft, public) : err;
}

/* The template may have a URL instead of the certificate. With a URL it needs the hashes of both
 * public keys (4.6.3). */
static QH_RESULT check_url(struct attributes template)
{
    bool is_here = template_bytes(template, CKA_VALUE).size > 0;

    if (template_bytes(template, CKA_URL).size == 0) {
        return is_here ? QH_OK : QH_EATTRVALUE;
    }
    return template_bytes(template, CKA_HASH_OF_SUBJECT_PUBLIC_KEY).size > 0 &&
                   template_bytes(template, CKA_HASH_OF_ISSUER_PUBLIC_KEY).size > 0
               ? QH_OK
               : QH_EATTRVALUE;
}

/* A certificate's check value comes from its SHA-1. A certificate at a URL has none. */
static QH_RESULT create_certificate(struct draft *draft, struct attributes template)
{
    struct bytes value = template_bytes(template, CKA_VALUE);
    uint8_t hash[MECH_DIGEST_SIZE_MAX];
    struct mech_digest *digest = NULL;
    enum qh_err err = check_url(template);
    size_t size;

    if (err == QH_OK && value.size == 0) {
        draft_remove(draft, CKA_CHECK_VALUE);
        return template_bytes(template, CKA_CHECK_VALUE).size > 0 ? QH_EATTRVALUE : QH_OK;
    }
    if (err == QH_OK) {
        err = mech_digest_new(CKM_SHA_1, &digest);
    }
    if (err == QH_OK) {
        err = mech_digest_update(digest, value);
    }
    if (err == QH_OK) {
        err = mech_digest_final(digest, hash, &size);
    }
    mech_digest_free(digest);
    return err == QH_OK ? draft_check_value(draft, (struct bytes){hash, 3}) : err;
}

static QH_RESULT create_material(struct draft *draft, struct attributes template,
                                 struct key_public *public)
{
    enum qh_err err;

    switch (draft->object_class) {
    case CKO_CERTIFICATE:
        return create_certificate(draft, template);
    case CKO_SECRET_KEY:
        err = draft_put_secret(draft, template_bytes(template, CKA_VALUE));
        return err == QH_EMALFORMED ? QH_EATTRVALUE : err;
    case CKO_PRIVATE_KEY:
    case CKO_PUBLIC_KEY:
        return create_half(draft, template, public);
    default:
        return QH_OK;
    }
}

QH_RESULT object_create(struct attributes template, bool officer, struct object **ret_object)
{
    struct key_public public = {0};
    SCOPED(draft_close) struct draft draft = {0};
    enum qh_err err = draft_init_as(&draft, template);

    if (err == QH_OK) {
        err = draft_take(&draft, template, MAKING_CREATED, officer);
    }
    if (err == QH_OK) {
        err = create_material(&draft, template, &public);
    }
    if (err == QH_OK) {
        if (object_class_is_key(draft.object_class)) {
            draft_put_foreign(&draft);
        }
        err = draft_finish(&draft, ret_object);
    }
    free(public.block);
    return err;
}
