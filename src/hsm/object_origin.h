/* Tells which stored keys an object holds bytes of. These keys are its origins.
 *
 * A copy has the origins of its source, and the source itself if that is a token object. The same
 * holds for a key that a mechanism makes of the bytes of one or two others (mech_copies_base()). No
 * client can set, change or read the list. Each entry also has the name that the origin had, so
 * that the audit trail can name an origin that was destroyed.
 *
 * The list is the value of the attribute OBJECT_WAS_TOKEN, the nearest origin first:
 *
 *   16 bytes id, u8 1 for a root or else 0, u8 size, CKA_LABEL, u8 size, CKA_ID
 *
 * All older builds hide this attribute, and know from it that the object is a copy. Their own
 * copies have it with an empty value. Pure. Thread: any. */
#ifndef QH_HSM_OBJECT_ORIGIN_H
#define QH_HSM_OBJECT_ORIGIN_H

#include "hsm/object.h"

#define ORIGINS_MAX 8u             /* of one object */
#define ORIGIN_LABEL_SIZE_MAX 128u /* bytes of a CKA_LABEL; the rest is cut off */
#define ORIGIN_ID_SIZE_MAX 64u     /* bytes of a CKA_ID; the rest is cut off */
#define ORIGINS_SIZE_MAX \
    (ORIGINS_MAX * (OBJECT_ID_SIZE + 3u + ORIGIN_LABEL_SIZE_MAX + ORIGIN_ID_SIZE_MAX))

struct origin {
    uint8_t id[OBJECT_ID_SIZE];
    bool is_root;               /* it has no origin itself */
    struct bytes label, key_id; /* point into the object that they were read from */
};

struct origins {
    unsigned count;
    struct origin list[ORIGINS_MAX];
};

/* Read the origins of @object. Reading ends at an entry that is not whole. */
void object_origins(const struct object *object, struct origins *ret_origins);
/* Describe a token object as an origin. False: it is a session object. */
bool object_as_origin(const struct object *object, struct origin *ret_origin);

/* Encode the origins of a new key with bytes of @first, and of @second unless that is NULL.
 * ret_value->base is NULL if neither holds bytes of a stored key, and @room otherwise.
 * Errors: QH_ELIMIT (ORIGINS_MAX). */
QH_RESULT object_origins_inherit(const struct object *first, const struct object *second,
                                 uint8_t room[ORIGINS_SIZE_MAX], struct bytes *ret_value);

/* The flag of a secret key whose trust was withdrawn. No client can set or clear it. */
#define OBJECT_WAS_TRUSTED (CKA_VENDOR_DEFINED | 0x5148002cUL)
/* Is or was this a trusted secret key? Its bytes open all that it has wrapped, so it has no twins,
 * and counts as sensitive and CKA_WRAP_WITH_TRUSTED for good. */
bool object_was_trusted(const struct object *key);

/* The flag of a session object that a stolen master key has sealed (former.h). Copies and derived
 * keys inherit it. Such a key never wraps, because a thief may have chosen its value and its
 * CKA_TRUSTED. No client can set or clear the flag. */
#define OBJECT_MAY_BE_FORGED (CKA_VENDOR_DEFINED | 0x5148002eUL)

/* The restrictions that a key can get but never lose. An origin's marks also bind its copies. */
enum object_mark {
    OBJECT_MARK_SENSITIVE = 1u << 0,
    OBJECT_MARK_UNEXTRACTABLE = 1u << 1,
    OBJECT_MARK_WRAP_WITH_TRUSTED = 1u << 2,
    OBJECT_MARK_APPROVAL = 1u << 3 /* CKA_QUADHSM_APPROVAL; such a key is also unextractable */
};
/* The marks in the object's own attributes. Only private and secret keys have any. */
unsigned object_marks(const struct object *object);

/* Make an object like @object, which also has @marks and has only @origins.
 * Errors: QH_ETEMPLATE (a session object cannot have OBJECT_MARK_APPROVAL), QH_ELIMIT, QH_ENOMEM,
 * QH_ESYSTEM. Owns: object_free(). */
QH_RESULT object_with_origins(const struct object *object, const struct origins *origins,
                              unsigned marks, struct object **ret_object);

#endif
