/* Decides how a key may be used. */
#include "hsm/object_private.h"

static const struct {
    CK_ATTRIBUTE_TYPE attribute;
    CK_FLAGS flag; /* of the mechanism */
} uses[] = {
    [OBJECT_SIGN] = {CKA_SIGN, CKF_SIGN},
    [OBJECT_VERIFY] = {CKA_VERIFY, CKF_VERIFY},
    [OBJECT_ENCRYPT] = {CKA_ENCRYPT, CKF_ENCRYPT},
    [OBJECT_DECRYPT] = {CKA_DECRYPT, CKF_DECRYPT},
    [OBJECT_WRAP] = {CKA_WRAP, CKF_WRAP},
    [OBJECT_UNWRAP] = {CKA_UNWRAP, CKF_UNWRAP},
    [OBJECT_DERIVE] = {CKA_DERIVE, CKF_DERIVE},
    [OBJECT_ENCAPSULATE] = {CKA_ENCAPSULATE, CKF_ENCAPSULATE},
    [OBJECT_DECAPSULATE] = {CKA_DECAPSULATE, CKF_DECAPSULATE},
    [OBJECT_JOIN] = {.flag = CKF_DERIVE},
};

CK_FLAGS object_use_flag(enum object_use use)
{
    return use < sizeof uses / sizeof uses[0] ? uses[use].flag : 0;
}

enum purpose_group object_use_group(enum object_use use)
{
    static const enum purpose_group groups[] = {[OBJECT_SIGN] = PURPOSE_GROUP_SIGN,
                                                [OBJECT_VERIFY] = PURPOSE_GROUP_VERIFY,
                                                [OBJECT_ENCRYPT] = PURPOSE_GROUP_ENCRYPT,
                                                [OBJECT_DECRYPT] = PURPOSE_GROUP_DECRYPT};

    return use < sizeof groups / sizeof groups[0] ? groups[use] : PURPOSE_GROUP_OTHER;
}

enum purpose object_purpose(const struct object *object)
{
    CK_ULONG purpose = object_ulong(object, CKA_QUADHSM_PURPOSE, PURPOSE_NONE);

    return purpose < PURPOSE_COUNT ? (enum purpose)purpose : PURPOSE_COUNT;
}

bool object_purpose_excludes(enum purpose purpose, CK_ATTRIBUTE_TYPE type)
{
    unsigned group =
        type == CKA_SIGN_RECOVER || type == CKA_VERIFY_RECOVER ? PURPOSE_GROUP_OTHER : 0;

    for (enum object_use use = OBJECT_SIGN; use < OBJECT_JOIN; use++) {
        if (uses[use].attribute == type) {
            group = object_use_group(use);
        }
    }
    return (group & ~purpose_groups(purpose)) != 0;
}

/* An empty or missing list allows all mechanisms. */
bool object_allows(const struct object *object, CK_MECHANISM_TYPE type)
{
    struct bytes list = object_bytes(object, CKA_ALLOWED_MECHANISMS);
    struct bytes_reader reader;

    bytes_reader_init(&reader, list.base, list.size);
    while (reader.left > 0) {
        if (bytes_read_u64(&reader) == type && !reader.failed) {
            return true;
        }
    }
    return list.size == 0;
}

/* RSA signatures with message recovery have an attribute of their own, CKA_SIGN_RECOVER. */
static bool is_recovered(const struct object *object, enum object_use use, CK_MECHANISM_TYPE type)
{
    return use == OBJECT_SIGN && (type == CKM_RSA_PKCS || type == CKM_RSA_X_509) &&
           object_flag(object, CKA_SIGN_RECOVER);
}

bool object_use_opens(enum object_use use)
{
    return use == OBJECT_VERIFY || use == OBJECT_DECRYPT || use == OBJECT_UNWRAP ||
           use == OBJECT_DECAPSULATE || use == OBJECT_READ || use == OBJECT_EXPORT ||
           use == OBJECT_COPY || use == OBJECT_HAND_OUT;
}

QH_RESULT object_may(const struct object *object, enum object_use use,
                     const struct mech_params *mechanism)
{
    const struct mech_info *info = mech_find(mechanism->type);

    if (info == NULL || (info->flags & uses[use].flag) == 0) {
        return QH_EMECHANISM;
    }
    if (!mech_takes(info, object->key_type)) {
        return QH_EKEYTYPE;
    }
    if (!object_use_opens(use) && object_is_weak(object)) {
        return QH_EKEYSIZE;
    }
    if (!object_flag(object, uses[use].attribute) && !is_recovered(object, use, mechanism->type)) {
        return QH_EKEYUSE;
    }
    return object_allows(object, mechanism->type) ? QH_OK : QH_EMECHANISM;
}
