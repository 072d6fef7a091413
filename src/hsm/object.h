/* Objects of a partition: their attributes, by the rules of PKCS#11 v3.0 section 4, and their key
 * material. No I/O and no clock; unique ids come from libsodium's random source. Thread: any.
 *
 * The plaintext of an object's value, little-endian:
 *
 *   u8 form, u8 flags, u16 attribute count, u32 material size
 *   attributes, sorted by type:
 *     form 1, wide      u64 type, u32 size, value
 *     form 2, compact   u16 type, u8 size, value
 *                       or, if the type is 0xffff or more or the size is 256 or more:
 *                       u16 0xffff, and the attribute in the wide form
 *   material (crypto/key/key.h)
 *
 * The only flag is 1, exposed (reseal/exposure.h). Clients see it as the attribute
 * CKA_QUADHSM_EXPOSED. It is not stored as one, so it also fits into an object that is at its
 * limits.
 *
 * The compact form nearly halves the record of a small key, and nodes keep all records in memory.
 * Records in the wide form stay valid, and become compact when their object is changed.
 *
 * The values of CKA_WRAP_TEMPLATE and the templates like it are attributes in the wide form. None
 * of these may be a template itself.
 *
 * The plaintext is sealed (crypto/core/seal.h) with the partition's key for the place
 * o/<partition>/<object>, or "s/<partition>" for a session object. A CK_ULONG has 8 bytes, a
 * CK_BBOOL 1. */
#ifndef QH_HSM_OBJECT_H
#define QH_HSM_OBJECT_H

#include <stdbool.h>
#include <stdint.h>

#include "base/buffer.h"
#include "base/cryptoki.h"
#include "base/err.h"
#include "base/limits.h"
#include "base/purpose.h"
#include "base/scoped.h"
#include "base/secret.h"
#include "crypto/mech/mech.h"

enum object_form { OBJECT_WIDE = 1, OBJECT_COMPACT = 2 };

struct attribute {
    CK_ATTRIBUTE_TYPE type;
    struct bytes value;
};

/* A template from the client. Its memory is borrowed. */
struct attributes {
    const struct attribute *list;
    unsigned count;
};

/* An object. It is immutable. */
struct object {
    CK_OBJECT_CLASS object_class;
    CK_KEY_TYPE key_type; /* CK_UNAVAILABLE_INFORMATION if it is no key */
    bool token, is_private;
    bool exposed;     /* Copies and changes keep it. */
    bool was_compact; /* it was decoded from OBJECT_COMPACT; @block is always wide */
    unsigned attribute_count;
    struct attribute *attributes; /* sorted by type; point into @block */
    uint8_t *block;
    size_t block_size;
    struct secret *material; /* NULL: none, or left out */
    /* Further attributes, which this object shares with others (hsm/object_split.h). NULL: none. */
    const struct object *common;
};
void object_free(struct object *object); /* NULL is allowed */
#define HSM_OBJECT_SCOPED SCOPED(object_cleanup)
static inline void object_cleanup(struct object **object)
{
    object_free(*object);
}

static inline bool object_has_secret(const struct object *object)
{
    return object->object_class == CKO_SECRET_KEY || object->object_class == CKO_PRIVATE_KEY;
}

/* Wipe the key material, and keep the attributes. */
void object_drop_material(struct object *object);

/* NULL if the object has no such attribute. */
const struct attribute *object_attribute(const struct object *object, CK_ATTRIBUTE_TYPE type);
/* Empty if the object has no such attribute. */
struct bytes object_bytes(const struct object *object, CK_ATTRIBUTE_TYPE type);
bool object_flag(const struct object *object, CK_ATTRIBUTE_TYPE type);
CK_ULONG object_ulong(const struct object *object, CK_ATTRIBUTE_TYPE type, CK_ULONG otherwise);
/* The CK_ULONG in the value of an attribute; 0 if it is too short. */
CK_ULONG object_number_of(struct bytes value);
/* NULL if the template lacks the attribute. */
const struct attribute *template_find(struct attributes template, CK_ATTRIBUTE_TYPE type);
/* CKA_QUADHSM_TAGS matches if the object has at least these tags. */
bool object_matches(const struct object *object, struct attributes template);
/* Are these a private key and its public key? */
bool object_are_halves(const struct object *private, const struct object *public);
/* Does this key hold bytes of a token object other than itself (hsm/object_origin.h)? */
bool object_was_token(const struct object *object);
/* Is it a token object, or does it hold bytes of one? Other keys belong to the application. */
bool object_is_stored(const struct object *object);
/* Convert a CKA_UNIQUE_ID to the object's id. It is 16 random bytes in lower-case hexadecimal
 * digits, and the record of a token object has these bytes in its key. False: @value does not have
 * this form. */
bool object_unique_id(struct bytes value, uint8_t ret_id[OBJECT_ID_SIZE]);

/* The id in the CKA_UNIQUE_ID of @object, which every object has. */
void object_id(const struct object *object, uint8_t ret_id[OBJECT_ID_SIZE]);

/* How keys with CKA_EXTRACTABLE may leave a partition; numbers as in records.proto.
 *
 * With OBJECT_EXPORT_CLEAR, clients can read the values of keys that are extractable and not
 * sensitive. With the others, this only applies to secret keys that were always session objects.
 * Those are shared secrets or keys that the application imported, and its own libraries need their
 * values. A key with bytes of a token object does not count as such a key. */
enum object_export { OBJECT_EXPORT_WRAPPED, OBJECT_EXPORT_NEVER, OBJECT_EXPORT_CLEAR };

/* May a client read the key material of this object? */
bool object_shows(const struct object *object, enum object_export export);
/* Pass each attribute that a client may read to @visit. If object_shows() is true and the object
 * was opened with material, this includes CKA_VALUE, CKA_PRIVATE_EXPONENT and so on. Errors:
 * QH_ENOMEM, QH_ESYSTEM, and those of @visit. */
typedef enum qh_err (*object_visit)(void *data, CK_ATTRIBUTE_TYPE type, struct bytes value);
QH_RESULT object_read(const struct object *object, enum object_export export, object_visit visit,
                      void *data);

/* C_CreateObject. Fills in defaults, checks values, consistency and completeness, and imports key
 * material. Errors: QH_ETEMPLATE, QH_EINCOMPLETE, QH_EATTRIBUTE, QH_EATTRVALUE, QH_EREADONLY,
 * QH_EKEYSIZE, QH_ECURVE, QH_ELIMIT, QH_ENOMEM, QH_ESYSTEM, QH_EUNSUPPORTED (a post-quantum key
 * needs OpenSSL 3.5).
 * @officer: the caller is PKCS#11's SO. Only the SO may set CKA_TRUSTED, and only on
 * objects that are not private. */
QH_RESULT object_create(struct attributes template, bool officer, struct object **ret_object);

/* C_GenerateKey, C_GenerateKeyPair (then @ret_private). Slow: it makes the key.
 * Errors: as object_create(), and QH_EMECHANISM, QH_EPARAMETER. */
QH_RESULT object_generate(const struct mech_params *mechanism, struct attributes template,
                          struct attributes private_template, struct object **ret_object,
                          struct object **ret_private);
/* mech_check_pair() for the halves of a new pair, in either order. */
QH_RESULT object_test_pair(const struct object *one, const struct object *other);

/* C_SetAttributeValue, C_CopyObject: a changed copy. Errors: QH_EREADONLY, QH_ETEMPLATE,
 * QH_EATTRIBUTE, QH_EATTRVALUE, QH_ELIMIT (also ORIGINS_MAX), QH_ENOMEM. */
QH_RESULT object_change(const struct object *object, struct attributes changes, bool officer,
                        struct object **ret_object);
QH_RESULT object_copy(const struct object *object, struct attributes changes,
                      struct object **ret_object);

enum object_use {
    OBJECT_SIGN,
    OBJECT_VERIFY,
    OBJECT_ENCRYPT,
    OBJECT_DECRYPT,
    OBJECT_WRAP,
    OBJECT_UNWRAP,
    OBJECT_DERIVE,
    OBJECT_ENCAPSULATE,
    OBJECT_DECAPSULATE,
    /* The following have no mechanism of their own, so object_may() does not take them. */
    OBJECT_JOIN,   /* the second key of a derivation */
    OBJECT_READ,   /* the key's value is read as an attribute */
    OBJECT_EXPORT, /* another key wraps it */
    OBJECT_COPY,
    OBJECT_HAND_OUT
};
/* Does this use only open or check data that exists already? */
bool object_use_opens(enum object_use use);
/* The group that has the name of @use. gate/group.h says if an operation really belongs to it. */
enum purpose_group object_use_group(enum object_use use);
/* CKA_QUADHSM_PURPOSE. A key without one may still count as fixed (gate/fixed.h). */
enum purpose object_purpose(const struct object *object);
/* Is @type a flag like CKA_SIGN, for a use that @purpose does not have? */
bool object_purpose_excludes(enum purpose purpose, CK_ATTRIBUTE_TYPE type);
/* May this key do this with this mechanism? Checks CKA_SIGN and the like, CKA_ALLOWED_MECHANISMS,
 * the key type and the mechanism's flags. lifecycle.h judges the state and the dates.
 * Errors: QH_EKEYUSE, QH_EKEYTYPE, QH_EMECHANISM, QH_EKEYSIZE (object_is_weak()). */
QH_RESULT object_may(const struct object *object, enum object_use use,
                     const struct mech_params *mechanism);
bool object_allows(const struct object *object, CK_MECHANISM_TYPE type); /* ALLOWED_MECHANISMS */

/* Is this key too weak to sign or encrypt? It may then only decrypt, unwrap and verify. This
 * applies to private RSA keys below KEY_RSA_BITS_MIN and to triple DES. A partition takes such keys
 * only if its rule "legacy" allows it. */
bool object_is_weak(const struct object *object);
/* The lowest format version (formats.h) that a node must read to use this object. */
unsigned object_format(const struct object *object);

/* C_WrapKey: may @key be wrapped by @wrapping with this mechanism (CKA_EXTRACTABLE,
 * CKA_WRAP_WITH_TRUSTED, CKA_TRUSTED, key classes, CKA_WRAP_TEMPLATE)? object_may() checks whether
 * @wrapping may wrap at all. Errors: QH_EUNEXTRACTABLE, QH_ENOTWRAPPABLE, QH_EWRAPTEMPLATE. */
QH_RESULT object_may_wrap(const struct object *wrapping, const struct object *key,
                          const struct mech_params *mechanism);
/* Merge a client's template for a key that @key unwraps, derives or shares with the template of
 * @key for this: @type is CKA_UNWRAP_TEMPLATE or the like. *ret_merged points into itself and into
 * @template, so it must not be moved. Errors: QH_ELIMIT, QH_EMALFORMED, and QH_ETEMPLATE if the
 * templates contradict each other or have too many attributes. It is also QH_ETEMPLATE if only the
 * template of @key says that the new key is a token object, because the node tells by the client's
 * template whether a request changes the store.
 */
struct object_merged {
    struct attributes all;
    struct attribute list[ATTRIBUTES_MAX];
    uint8_t value[NESTED_SIZE_MAX];
};
QH_RESULT object_merge(const struct object *key, CK_ATTRIBUTE_TYPE type, struct attributes template,
                       struct object_merged *ret_merged);
/* C_UnwrapKey: make an object of @material, the unwrapped bytes. The template gives CKA_CLASS and
 * CKA_KEY_TYPE. Errors: as object_create(); QH_EWRAPPED or QH_EWRAPPEDSIZE if the bytes are not
 * such a key; QH_ETEMPLATE also if CKA_VALUE_LEN contradicts them. */
QH_RESULT object_unwrap(struct bytes material, struct attributes template,
                        struct object **ret_object);
/* Check the template of C_UnwrapKey before anything is unwrapped, so that these errors do not
 * depend on the material. Errors: as object_unwrap(). */
QH_RESULT object_unwrap_check(const struct mech_params *mechanism, struct attributes template);
/* C_DeriveKey: object_derive_size() reads how many bytes the template asks for (0: no
 * CKA_VALUE_LEN, take all bytes; AES needs it). object_derive() then makes the key. Its
 * CKA_ALWAYS_SENSITIVE and CKA_NEVER_EXTRACTABLE depend on the base key.
 * Errors: as object_generate(). */
struct object_history {
    bool always_sensitive, never_extractable, may_be_forged;
    struct bytes origins; /* of object_origins_inherit(); borrowed */
};
struct object_history object_history(const struct object *base);
QH_RESULT object_derive_size(struct attributes template, size_t *ret_size);
QH_RESULT object_derive(struct object_history base, struct bytes value, struct attributes template,
                        struct object **ret_object);

/* C_EncapsulateKey and C_DecapsulateKey: make a secret key of @value, the shared secret. It is
 * extractable unless the template says otherwise. Errors: as object_generate(). */
QH_RESULT object_shared(struct bytes value, struct attributes template, struct object **ret_object);

/* Encode into secret memory. Errors: QH_ELIMIT (sealed in this or the wide form, it would exceed
 * STORE_VALUE_SIZE_MAX), QH_ENOMEM, QH_ESYSTEM. */
QH_RESULT object_encode(const struct object *object, enum object_form form,
                        struct secret **ret_plain);
/* @with_material false leaves object->material NULL. Errors: QH_EMALFORMED, QH_EVERSION, QH_ENOMEM.
 */
QH_RESULT object_decode(struct bytes plain, bool with_material, struct object **ret_object);

/* Mark the encoded object @plain in place, if it is a secret key, a private key, or a private data
 * object with a value. This sets one bit of the header, and allocates nothing.
 * Errors: QH_EMALFORMED, QH_EVERSION. */
QH_RESULT object_mark_exposed(uint8_t *plain, size_t size);

/* Encode and seal, or open and decode. @partition_key: directory_partition.seal_key. For a session
 * object @id is NULL, and @counter is the partition's generation.
 * Errors: those of the two steps. Owns: buffer_free(). */
QH_RESULT object_seal(const struct secret *partition_key, const uint8_t cluster[16],
                      const uint8_t partition[PARTITION_ID_SIZE], const uint8_t *id,
                      uint64_t counter, const struct object *object, enum object_form form,
                      struct buffer *ret_value);
QH_RESULT object_open(const struct secret *partition_key, const uint8_t cluster[16],
                      const uint8_t partition[PARTITION_ID_SIZE], const uint8_t *id,
                      struct bytes value, bool with_material, struct object **ret_object);
/* Does a sealed session object claim this generation of its partition? Only opening it verifies the
 * claim. Errors: QH_ENOTFOUND. */
QH_RESULT object_check_generation(struct bytes sealed, uint64_t generation);
/* object_open() with @room for the plaintext, secret memory of STORE_VALUE_SIZE_MAX bytes. A caller
 * that opens many objects can reuse it, and wipes it in the end. */
QH_RESULT object_open_in(const struct secret *partition_key, const uint8_t cluster[16],
                         const uint8_t partition[PARTITION_ID_SIZE], const uint8_t *id,
                         struct bytes value, bool with_material, struct secret *room,
                         struct object **ret_object);

#endif
