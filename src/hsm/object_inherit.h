/* Decides which attributes a copy or a derived key inherits. Pure. Thread: any.
 *
 * Most mechanisms are one-way: the new key reveals nothing about its base, so its template decides
 * its attributes. Only SP 800-108 takes the defaults of CKA_SENSITIVE and CKA_EXTRACTABLE from the
 * base key. C_CopyObject, CKM_CONCATENATE_*, CKM_XOR_BASE_AND_DATA and CKM_EXTRACT_KEY_FROM_KEY
 * make a twin, which has bytes of the key. object_table.c gives every twin the key's restrictions.
 * A twin also inherits the key's origins (object_origin.h).
 *
 * If a new key had only a few bytes of its base, somebody could guess them, then the next few, and
 * so on. Therefore a key whose value clients may not read is copied whole, unless its
 * CKA_ALLOWED_MECHANISMS names the mechanism that cuts it. This attribute never changes. In the new
 * key it cannot name a copying mechanism that it does not name in the base key. */
#ifndef QH_HSM_OBJECT_INHERIT_H
#define QH_HSM_OBJECT_INHERIT_H

#include "hsm/object_origin.h"

struct object_inherited {
    struct attributes all; /* for object_derive(), which makes the key */
    struct object_history history;
    size_t size; /* bytes of the new key; 0: as many as there are */
    /* A stored key that may not be read is cut, so the client can find out its bytes. */
    bool exposes;
    struct attribute list[ATTRIBUTES_MAX];
    uint8_t origins[ORIGINS_SIZE_MAX];
    size_t values_size;
    uint8_t values[3 * NESTED_SIZE_MAX + ATTRIBUTES_MAX]; /* a key has at most three templates */
};

/* @other: the second key of CKM_CONCATENATE_BASE_AND_KEY, or NULL; its bytes are mechanism->salt.
 * @template is already merged with the keys' CKA_DERIVE_TEMPLATE. *ret_inherited points into itself
 * and into the memory of @template, so it must not be moved. object_derive() then makes the key.
 * Errors: QH_ETEMPLATE (the template contradicts an inherited attribute), QH_EKEYUSE (an unreadable
 * key would be cut, or a trusted one copied), QH_ELIMIT, and those of object_derive_size(). */
QH_RESULT object_inherit(const struct object *base, const struct object *other,
                         enum object_export export, const struct mech_params *mechanism,
                         struct attributes template, struct object_inherited *ret_inherited);
/* Add to @changes what a copy of @object must have, in ret_inherited->all.
 * Errors: QH_EREADONLY, QH_ETEMPLATE (CKA_PRIVATE), QH_EKEYUSE (a trusted key), QH_ELIMIT. */
QH_RESULT object_inherit_copy(const struct object *object, struct attributes changes,
                              struct object_inherited *ret_inherited);

#endif
