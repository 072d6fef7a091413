/* Tries the master keys on a session object, and distrusts what a stolen one has sealed. */
#include "hsm/reseal/former_session.h"

#include "hsm/amendment.h"
#include "hsm/object_origin.h"
#include "hsm/object_private.h"

static QH_RESULT unless_fault(enum qh_err err)
{
    return err == QH_OK || err == QH_ENOMEM || err == QH_ESYSTEM ? err : QH_ENOTFOUND;
}

static QH_RESULT unseal(const struct former_scope *scope, const struct secret *seal_key,
                        struct bytes sealed, struct object **ret_object)
{
    return unless_fault(object_open(seal_key, keyring_cluster(scope->keyring), scope->partition->id,
                                    NULL, sealed, true, ret_object));
}

/* Other code believes these facts, because only nodes seal objects. A forged object could pose as a
 * stored key. With a wrong length, it could cut a key that is appended to it (object_inherit.c). */
static bool is_plausible(const struct object *object)
{
    size_t size = object->material != NULL ? secret_size(object->material) : 0;
    uint8_t id[OBJECT_ID_SIZE];

    return !object->token && object_attribute(object, CKA_QUADHSM_NAME) == NULL &&
           object_unique_id(object_bytes(object, CKA_UNIQUE_ID), id) &&
           object_class_is_key(object->object_class) == (size > 0) &&
           (object->object_class != CKO_SECRET_KEY || object->key_type == CKK_DES3 ||
            object_ulong(object, CKA_VALUE_LEN, 0) == size);
}

static QH_RESULT distrust(struct object *object, struct object **ret_object)
{
    struct amendment amendment = {.object = object};

    if (!is_plausible(object)) {
        return QH_ENOTFOUND;
    }
    object->exposed |=
        object->object_class == CKO_SECRET_KEY || object->object_class == CKO_PRIVATE_KEY;
    amendment_put_flag(&amendment, OBJECT_MAY_BE_FORGED, true);
    return unless_fault(amendment_apply(&amendment, object, ret_object));
}

static QH_RESULT open_with(const struct former_scope *scope, const struct former_key *key,
                           struct bytes sealed, struct object **ret_object)
{
    const struct directory_partition *partition = scope->partition;
    SECRET_SCOPED struct secret *seal_key = NULL;
    HSM_OBJECT_SCOPED struct object *object = NULL;
    enum qh_err err;

    if (former_find(scope->former, key->number, FORMER_SESSIONS, scope->now_unix_ms) == NULL ||
        !former_knew(key, partition->first_reseal)) {
        return QH_ENOTFOUND;
    }
    err = keyring_partition_seal_key(key->keyring, partition->id_key,
                                     partition->first_reseal <= key->number, &seal_key);
    if (err == QH_OK) {
        err = unseal(scope, seal_key, sealed, key->stolen ? &object : ret_object);
    }
    return err == QH_OK && key->stolen ? distrust(object, ret_object) : err;
}

QH_RESULT former_session_open(const struct former_scope *scope, struct bytes sealed,
                              struct object **ret_object, unsigned *ret_number)
{
    const struct former *former = scope->former;
    unsigned number = former_reseals(former);
    enum qh_err err = unseal(scope, scope->partition->seal_key, sealed, ret_object);

    for (unsigned i = 0; err == QH_ENOTFOUND && former != NULL && i < former->key_count; i++) {
        number = former->keys[i].number;
        err = open_with(scope, &former->keys[i], sealed, ret_object);
    }
    if (err == QH_OK) {
        *ret_number = number;
    }
    return err;
}
