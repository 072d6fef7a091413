/* Shared by the files that implement object.h: the table of attributes, and drafts, from which
 * objects are made. */
#ifndef QH_HSM_OBJECT_PRIVATE_H
#define QH_HSM_OBJECT_PRIVATE_H

#include <stdbool.h>
#include <stdint.h>

#include "hsm/object.h"

/* The attribute that marks keys with bytes of token objects. Its value lists these objects
 * (object_origin.h). No client can set or read it. */
#define OBJECT_WAS_TOKEN (CKA_VENDOR_DEFINED | 0x51480001UL)

/* ---- the table (object_table.c) ---- */

enum attribute_kind {
    ATTRIBUTE_BOOL,       /* 1 byte: 0 or 1 */
    ATTRIBUTE_ULONG,      /* 8 bytes */
    ATTRIBUTE_BYTES,      /* anything */
    ATTRIBUTE_DATE,       /* YYYYMMDD, or empty */
    ATTRIBUTE_MECHANISMS, /* 8 bytes each */
    ATTRIBUTE_NESTED,     /* attributes, as in an encoded object */
    ATTRIBUTE_NAME,       /* base/key_name.h */
    ATTRIBUTE_FOLDER,     /* the same; empty: none */
    ATTRIBUTE_STATE,      /* 8 bytes: enum lifecycle_state */
    ATTRIBUTE_PURPOSE,    /* 8 bytes: enum purpose */
    ATTRIBUTE_TAGS        /* base/tags.h */
};

/* Sets of classes and of key types. An object that is not a key counts as KEYS_NONE. */
#define CLASS_DATA 0x01u
#define CLASS_CERTIFICATE 0x02u
#define CLASS_PUBLIC 0x04u
#define CLASS_PRIVATE 0x08u
#define CLASS_SECRET 0x10u
#define CLASS_ANY 0x1fu
#define KEYS_RSA 0x01u
#define KEYS_EC 0x02u
#define KEYS_EDWARDS 0x04u
#define KEYS_AES 0x08u
#define KEYS_GENERIC 0x10u /* generic secrets, and keys for HKDF or one HMAC */
#define KEYS_NONE 0x20u
#define KEYS_MONTGOMERY 0x40u
#define KEYS_DES3 0x80u
#define KEYS_ML_KEM 0x100u
#define KEYS_ML_DSA 0x200u
#define KEYS_SLH_DSA 0x400u
#define KEYS_ANY 0x7ffu

/* How an object is made. */
enum making { MAKING_CREATED, MAKING_GENERATED, MAKING_UNWRAPPED, MAKING_DERIVED };

/* May the template of C_CreateObject or C_GenerateKey(Pair) name it? */
enum attribute_given {
    GIVEN_NEVER, /* QH_EREADONLY */
    GIVEN_MAY,
    GIVEN_MUST, /* or QH_EINCOMPLETE */
    GIVEN_SAME  /* it is computed; the template may only have the computed value */
};

/* May C_SetAttributeValue and C_CopyObject change it? */
enum attribute_changed {
    CHANGED_NEVER,
    CHANGED_IN_COPY,
    CHANGED_FREELY,
    CHANGED_TO_TRUE, /* and never back */
    CHANGED_TO_FALSE,
    CHANGED_TO_EMPTY, /* which removes it */
    CHANGED_TO_SAME,  /* the template may only have the current value */
    CHANGED_UPWARDS,  /* a state, to the same or a later one */
    CHANGED_ONCE,     /* from no value to one, in an object without a name */
    CHANGED_IN_NAME   /* freely, but only in a name object */
};

enum attribute_default {
    DEFAULT_NONE, /* it must be given, is computed or is optional */
    DEFAULT_FALSE,
    DEFAULT_TRUE,
    DEFAULT_ZERO,
    DEFAULT_EMPTY
};

/* What does a twin, which has bytes of the object, inherit (object_inherit.h)? */
enum attribute_twin {
    TWIN_FREE = 1, /* nothing; the gate still judges the dates and names of its origins */
    TWIN_TRUE,     /* true stays true */
    TWIN_FALSE,    /* false stays false */
    TWIN_PRIVATE,  /* true stays true, except in keys derived from session secrets, as in TLS */
    TWIN_USE,      /* false stays false if the object is unmodifiable (4.1.3 lets tokens decide) */
    TWIN_NEVER,    /* true becomes false */
    TWIN_PRE_ACTIVE, /* this state stays, because an officer holds the key back */
    TWIN_SAME        /* a value that is not empty stays */
};

struct attribute_rule {
    CK_ATTRIBUTE_TYPE type;
    enum attribute_kind kind;
    uint16_t classes, keys; /* sets */
    enum attribute_given created, generated;
    enum attribute_changed changed;
    enum attribute_default otherwise;
    bool sensitive; /* part of the key material: never kept as an attribute */
    enum attribute_twin twin;
};

const struct attribute_rule *object_table(unsigned *ret_count);
/* NULL if objects of this class and key type have no such attribute. */
const struct attribute_rule *object_rule(CK_OBJECT_CLASS object_class, CK_KEY_TYPE key_type,
                                         CK_ATTRIBUTE_TYPE type);
/* The error for an attribute without a rule (4.1.1): QH_ETEMPLATE if other objects can have it,
 * else QH_EATTRIBUTE. */
QH_RESULT object_no_rule(CK_ATTRIBUTE_TYPE type);
bool object_rule_concerns(const struct attribute_rule *rule, CK_OBJECT_CLASS object_class,
                          CK_KEY_TYPE key_type);
bool object_class_is_key(CK_OBJECT_CLASS object_class);
/* Do this class and this key type exist, and fit together? The key type of an object that is not a
 * key is CK_UNAVAILABLE_INFORMATION. */
bool object_key_type_fits(CK_OBJECT_CLASS object_class, CK_KEY_TYPE key_type);
bool object_value_fits(const struct attribute_rule *rule, struct bytes value);
/* May a client give this value? The rules are stricter than for stored values. */
bool object_value_may_be_given(const struct attribute_rule *rule, struct bytes value);

/* ---- templates and drafts (object_template.c) ---- */

/* Is the template within the limits? It may name an attribute twice, but only with the same value
 * (4.1.1).
 * Errors: QH_ELIMIT, QH_ETEMPLATE. */
QH_RESULT template_check(struct attributes template);
/* Errors: QH_EATTRVALUE, QH_EINCOMPLETE (the template lacks it). */
QH_RESULT template_ulong(struct attributes template, CK_ATTRIBUTE_TYPE type, CK_ULONG *ret_value);
struct bytes template_bytes(struct attributes template, CK_ATTRIBUTE_TYPE type);

/* Enough for all attributes of an object, even one of a later version, and all that have rules. */
#define DRAFT_ATTRIBUTES_MAX (2u * ATTRIBUTES_MAX)

/* An object that is being made. Its values are borrowed or point into the draft, so it must not be
 * moved. */
struct draft {
    CK_OBJECT_CLASS object_class;
    CK_KEY_TYPE key_type;
    bool exposed;
    unsigned count, number_count;
    struct attribute list[DRAFT_ATTRIBUTES_MAX]; /* sorted by type */
    uint8_t numbers[DRAFT_ATTRIBUTES_MAX][sizeof(uint64_t)];
    char unique_id[2 * OBJECT_ID_SIZE + 1];
    uint8_t digest[32];      /* CKA_QUADHSM_DIGEST */
    struct secret *material; /* owned by the draft */
};

/* Start with only the class, the key type and a new unique id. */
void draft_init(struct draft *draft, CK_OBJECT_CLASS object_class, CK_KEY_TYPE key_type);
/* The attributes of @object and a copy of its material. Errors: QH_ENOMEM, QH_ESYSTEM. */
QH_RESULT draft_init_from(struct draft *draft, const struct object *object);
void draft_close(struct draft *draft);

/* Add or replace an attribute. */
void draft_put(struct draft *draft, CK_ATTRIBUTE_TYPE type, struct bytes value);
void draft_put_ulong(struct draft *draft, CK_ATTRIBUTE_TYPE type, CK_ULONG value);
void draft_put_flag(struct draft *draft, CK_ATTRIBUTE_TYPE type, bool value);
void draft_put_unique_id(struct draft *draft);
void draft_remove(struct draft *draft, CK_ATTRIBUTE_TYPE type);
const struct attribute *draft_find(const struct draft *draft, CK_ATTRIBUTE_TYPE type);
bool draft_flag(const struct draft *draft, CK_ATTRIBUTE_TYPE type);
/* The future value of CKA_SENSITIVE: the given one, or the default. */
bool draft_is_sensitive(const struct draft *draft);

QH_RESULT draft_compute_ulong(struct draft *draft, CK_ATTRIBUTE_TYPE type, CK_ULONG value,
                              enum qh_err err);
/* Put CKA_CHECK_VALUE, unless the template has it with an empty value. Errors: QH_EATTRVALUE. */
QH_RESULT draft_check_value(struct draft *draft, struct bytes value);

/* Take the attributes of the template, except key material. The template has passed
 * template_check(). @officer: the caller is PKCS#11's SO.
 * Errors: QH_EATTRIBUTE, QH_EATTRVALUE, QH_EREADONLY, QH_EINCOMPLETE, QH_ETEMPLATE (another class
 * or key type). */
QH_RESULT draft_take(struct draft *draft, struct attributes template, enum making making,
                     bool officer);

/* Check and put the value of a secret key, with CKA_VALUE_LEN and CKA_CHECK_VALUE. Errors:
 * QH_EKEYSIZE, QH_EMALFORMED (triple DES without its parity), QH_ETEMPLATE, QH_EATTRVALUE,
 * QH_ENOMEM, QH_ESYSTEM. */
QH_RESULT draft_put_secret(struct draft *draft, struct bytes value);
/* Put the public attributes of a key, with the curve's name. The draft then points into @public.
 * Errors: QH_ETEMPLATE (the template has another CKA_PUBLIC_KEY_INFO), for a private key
 * QH_EATTRVALUE (4.9). */
QH_RESULT draft_put_public(struct draft *draft, const struct key_public *public);
/* Put the attributes about the origin of a key that was not generated here. */
void draft_put_foreign(struct draft *draft);
/* Check @template, and begin a draft with its CKA_CLASS and CKA_KEY_TYPE.
 * Errors: those of template_check(), QH_EINCOMPLETE, QH_EATTRVALUE. */
QH_RESULT draft_init_as(struct draft *draft, struct attributes template);

/* Fill in the defaults, look for contradictions and make the object; the material goes to it.
 * Errors: QH_ETEMPLATE, QH_ELIMIT (ATTRIBUTES_MAX), QH_ENOMEM. */
QH_RESULT draft_finish(struct draft *draft, struct object **ret_object);

/* ---- generating (object_generate.c) ---- */

/* Find the mechanism that generates keys of this type. Returns false if there is none. */
bool object_generator(CK_KEY_TYPE key_type, CK_MECHANISM_TYPE *ret_mechanism);

/* ---- uses (object_use.c) ---- */

/* The flag that a mechanism needs for @use, or 0. */
CK_FLAGS object_use_flag(enum object_use use);

/* ---- templates of keys (object_nested.c) ---- */

/* Is @value a list of attributes sorted by type, within NESTED_ATTRIBUTES_MAX and
 * NESTED_SIZE_MAX? */
bool nested_fits(struct bytes value);
/* May a key have @value as its template @owner? Errors: QH_EATTRVALUE, QH_EATTRIBUTE, QH_ETEMPLATE
 * (too many attributes, too long, a template, key material, or an attribute that new keys cannot be
 * given). */
QH_RESULT nested_check(CK_ATTRIBUTE_TYPE owner, struct bytes value);
/* Does @key match the CKA_WRAP_TEMPLATE of @wrapping? Errors: QH_EWRAPTEMPLATE. */
QH_RESULT nested_match(const struct object *wrapping, const struct object *key);

/* ---- reading objects (object.c) ---- */

/* The position of a walk through the attributes of an object; zero at the start. */
struct object_walk {
    unsigned own, common;
};
/* The next one in the order of types, NULL at the end. */
const struct attribute *object_next(const struct object *object, struct object_walk *walk);

/* ---- encoded attributes (object_head.c) ---- */

size_t object_list_size(enum object_form form, struct attributes attributes);
void object_write_attribute(struct bytes_writer *writer, enum object_form form,
                            const struct attribute *attribute);
/* Read exactly @count attributes, which must be sorted by type. Errors: QH_EMALFORMED. */
QH_RESULT object_read_list(struct bytes encoded, enum object_form form, unsigned count,
                           struct attribute *ret_list);

/* ---- blocks (object_codec.c) ---- */

/* The parts of an encoded object, which point into it. */
struct object_parts {
    enum object_form form;
    bool exposed;
    unsigned count; /* of attributes */
    struct attribute list[ATTRIBUTES_MAX];
    struct bytes material;
};
/* Errors: QH_EMALFORMED, QH_EVERSION. */
QH_RESULT object_read_parts(struct bytes plain, struct object_parts *ret_parts);
/* Can an object of this class and key type have this attribute? Types without a rule are accepted,
 * because they come from a later version. */
bool object_attribute_fits(CK_OBJECT_CLASS object_class, CK_KEY_TYPE key_type,
                           const struct attribute *attribute);

/* Make an object with copies of @attributes. Errors: QH_EMALFORMED, QH_ENOMEM. */
QH_RESULT object_from_list(struct attributes attributes, struct object **ret_object);
#define OBJECT_HEADER_SIZE 8u     /* of an encoded object */
#define OBJECT_ATTRIBUTE_SIZE 12u /* before each value, in the wide form */

#endif
