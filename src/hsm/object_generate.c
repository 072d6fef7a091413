/* C_GenerateKey and C_GenerateKeyPair. */
#include "hsm/object_private.h"

#include <stdlib.h>

#include "crypto/key/key.h"
#include "crypto/key/pq.h"
#include "crypto/key/pq_set.h"
#include "crypto/mech/check.h"

#define GENERATES (CKF_GENERATE | CKF_GENERATE_KEY_PAIR)

bool object_generator(CK_KEY_TYPE key_type, CK_MECHANISM_TYPE *ret_mechanism)
{
    unsigned count;
    const struct mech_info *table = mech_table(&count);

    for (unsigned i = 0; i < count; i++) {
        if ((table[i].flags & GENERATES) != 0 && table[i].key_type == key_type) {
            *ret_mechanism = table[i].type;
            return true;
        }
    }
    return false;
}

static void put_origin(struct draft *draft, CK_MECHANISM_TYPE mechanism)
{
    draft_put_flag(draft, CKA_LOCAL, true);
    draft_put_ulong(draft, CKA_KEY_GEN_MECHANISM, mechanism);
    if (draft->object_class != CKO_PUBLIC_KEY) {
        bool stays = !draft_flag(draft, CKA_QUADHSM_HAND_OUT);

        draft_put_flag(draft, CKA_ALWAYS_SENSITIVE, stays && draft_is_sensitive(draft));
        draft_put_flag(draft, CKA_NEVER_EXTRACTABLE, stays && !draft_flag(draft, CKA_EXTRACTABLE));
    }
}

static QH_RESULT generate_secret(struct draft *draft, struct attributes template)
{
    CK_ULONG size;
    enum qh_err err = template_ulong(template, CKA_VALUE_LEN, &size);

    if (err != QH_OK) {
        return err;
    }
    if (size == 0 || size > KEY_SECRET_SIZE_MAX) {
        return QH_EKEYSIZE;
    }
    err = key_generate_secret(draft->key_type, size, &draft->material);
    if (err != QH_OK) {
        return err;
    }
    return draft_put_secret(draft, (struct bytes){secret_view(draft->material), size});
}

static QH_RESULT generate_one(const struct mech_info *generator, struct attributes template,
                              struct object **ret_object)
{
    SCOPED(draft_close) struct draft draft;
    enum qh_err err;

    draft_init(&draft, CKO_SECRET_KEY, generator->key_type);
    err = draft_take(&draft, template, MAKING_GENERATED, false);
    if (err == QH_OK) {
        err = generate_secret(&draft, template);
    }
    if (err == QH_OK) {
        put_origin(&draft, generator->type);
        err = draft_finish(&draft, ret_object);
    }
    return err;
}

static QH_RESULT generate_rsa(struct attributes template, struct secret **ret_private,
                              struct key_public *ret_public)
{
    static const uint8_t f4[] = {0x01, 0x00, 0x01};
    const struct attribute *exponent = template_find(template, CKA_PUBLIC_EXPONENT);
    struct bytes value = exponent != NULL ? exponent->value : (struct bytes){f4, sizeof f4};
    CK_ULONG bits;
    enum qh_err err = template_ulong(template, CKA_MODULUS_BITS, &bits);

    if (err != QH_OK) {
        return err;
    }
    if (bits < KEY_RSA_BITS_MIN || bits > KEY_RSA_BITS_MAX) {
        return QH_EKEYSIZE;
    }
    return key_generate_rsa((unsigned)bits, value, ret_private, ret_public);
}

static QH_RESULT generate_material(struct draft *public, struct draft *private,
                                   struct attributes template, struct key_public *ret_parts)
{
    CK_ULONG set;
    enum qh_err err;

    if (public->key_type == CKK_RSA) {
        err = generate_rsa(template, &private->material, ret_parts);
    } else if (pq_set_is_type(public->key_type)) {
        err = template_ulong(template, CKA_PARAMETER_SET, &set);
        if (err == QH_OK) {
            err = key_pq_generate(public->key_type, set, &private->material, ret_parts);
        }
    } else {
        err = key_generate_ec(public->key_type, template_bytes(template, CKA_EC_PARAMS),
                              &private->material, ret_parts);
    }
    if (err == QH_OK) {
        err = draft_put_public(public, ret_parts);
    }
    if (err == QH_OK) {
        err = draft_put_public(private, ret_parts);
    }
    if (err == QH_OK) {
        err = secret_from(ret_parts->spki.base, ret_parts->spki.size, &public->material);
    }
    return err;
}

/* If only one template has a CKA_ID, both halves get it. If none has one, they get key_id(), like a
 * certificate for this key. @room must keep it until the objects are made. */
static QH_RESULT put_id(struct draft *public, struct draft *private, const struct key_public *parts,
                        uint8_t room[KEY_ID_SIZE])
{
    const struct attribute *one = draft_find(public, CKA_ID);
    const struct attribute *other = draft_find(private, CKA_ID);
    bool has_one = one != NULL && one->value.size > 0;
    bool has_other = other != NULL && other->value.size > 0;
    enum qh_err err = QH_OK;

    if (has_one && !has_other) {
        draft_put(private, CKA_ID, one->value);
    } else if (has_other && !has_one) {
        draft_put(public, CKA_ID, other->value);
    } else if (!has_one) {
        err = key_id(parts->spki, room);
        draft_put(public, CKA_ID, (struct bytes){room, KEY_ID_SIZE});
        draft_put(private, CKA_ID, (struct bytes){room, KEY_ID_SIZE});
    }
    return err;
}

static QH_RESULT generate_pair(const struct mech_info *generator, struct attributes template,
                               struct attributes private_template, struct object **ret_public,
                               struct object **ret_private)
{
    SCOPED(draft_close) struct draft public;
    SCOPED(draft_close) struct draft private;
    struct key_public parts = {0};
    struct object *public_object = NULL;
    uint8_t id[KEY_ID_SIZE];
    enum qh_err err;

    draft_init(&public, CKO_PUBLIC_KEY, generator->key_type);
    draft_init(&private, CKO_PRIVATE_KEY, generator->key_type);
    err = draft_take(&public, template, MAKING_GENERATED, false);
    if (err == QH_OK) {
        err = draft_take(&private, private_template, MAKING_GENERATED, false);
    }
    if (err == QH_OK) {
        err = generate_material(&public, &private, template, &parts);
    }
    if (err == QH_OK) {
        err = put_id(&public, &private, &parts, id);
    }
    if (err == QH_OK) {
        put_origin(&public, generator->type);
        put_origin(&private, generator->type);
        err = draft_finish(&public, &public_object);
    }
    if (err == QH_OK) {
        err = draft_finish(&private, ret_private);
    }
    if (err == QH_OK) {
        *ret_public = public_object;
    } else {
        object_free(public_object);
    }
    free(parts.block);
    return err;
}

QH_RESULT object_generate(const struct mech_params *mechanism, struct attributes template,
                          struct attributes private_template, struct object **ret_object,
                          struct object **ret_private)
{
    const struct mech_info *generator = mech_find(mechanism->type);
    enum qh_err err;

    if (generator == NULL || (generator->flags & GENERATES) == 0) {
        return QH_EMECHANISM;
    }
    if (mechanism->iv.size > 0 || mechanism->aad.size > 0 || mechanism->label.size > 0 ||
        mechanism->hash != 0 || mechanism->mgf != 0) {
        return QH_EPARAMETER;
    }
    err = template_check(template);
    if (err == QH_OK) {
        err = template_check(private_template);
    }
    if (err != QH_OK) {
        return err;
    }
    if ((generator->flags & CKF_GENERATE_KEY_PAIR) != 0) {
        return generate_pair(generator, template, private_template, ret_object, ret_private);
    }
    if (private_template.count > 0) {
        return QH_ETEMPLATE;
    }
    return generate_one(generator, template, ret_object);
}

QH_RESULT object_test_pair(const struct object *one, const struct object *other)
{
    const struct secret *private = (one->object_class == CKO_PRIVATE_KEY ? one : other)->material;
    const struct secret *public = (one->object_class == CKO_PRIVATE_KEY ? other : one)->material;

    return mech_check_pair(one->key_type,
                           (struct bytes){secret_view(private), secret_size(private)},
                           (struct bytes){secret_view(public), secret_size(public)});
}
