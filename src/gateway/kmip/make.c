/* Create, Register and Re-key. */
#include "client/api/conditional.h"
#include "client/core/error.h"
#include "gateway/kmip/verbs.h"

/* What a client says about a key's way out of the cluster. */
enum wish { WISH_NONE, WISH_LEAVES, WISH_STAYS };

/* ---- the attributes of a new object ---- */

/* Copy one given attribute. A single one may come twice, as in a Key Block and beside it. */
static bool merge(struct item *item, struct attrs *attrs, const struct attr *given)
{
    const struct attr *other = attrs_find(attrs, given->rule->tag);
    struct attr attr = *given;

    if (other != NULL && (given->rule->flags & ATTRS_MANY) == 0) {
        return attrs_same(other, given) ||
               fault_set(&item->fault, FAULT_INVALID_FIELD,
                         "the request has two values for %.*s; send one", FAULT_TEXT(given->name));
    }
    if (attrs->count > MANAGED_ATTRS_MAX) {
        return fault_set(&item->fault, FAULT_LIMIT,
                         "an object has at most %u attributes; use fewer", MANAGED_ATTRS_MAX);
    }
    attr.index = attrs_next_index(attrs, given);
    return attrs_append(attrs, &attr) != NULL;
}

/* Each of the masks is a choice. */
static bool allows_software(struct ttlv masks)
{
    bool allows = masks.value.size == 0;
    struct ttlv mask;

    while (ttlv_next_of(&masks.value, KMIP_PROTECTION_STORAGE_MASK, &mask)) {
        allows = allows || (ttlv_number(mask) & WORDS_SOFTWARE) != 0;
    }
    return allows;
}

static bool merge_given(struct item *item, struct attrs *attrs)
{
    if (!allows_software(ttlv_find(item->payload, KMIP_PROTECTION_STORAGE_MASKS))) {
        return fault_set(
            &item->fault, FAULT_FEATURE_NOT_SUPPORTED,
            "all keys are stored in software; allow Software in Protection Storage Masks");
    }
    for (size_t i = 0; i < item->given.count; i++) {
        const struct attr *given = &item->given.list[i];

        if (!item_may_set(item, given, ATTRS_GIVEN) ||
            ((given->rule->flags & ATTRS_STORED) != 0 && !merge(item, attrs, given))) {
            return false;
        }
    }
    if (attrs_number(&item->given, KMIP_SENSITIVE, 0) == 1 &&
        attrs_number(&item->given, KMIP_EXTRACTABLE, 0) == 1) {
        return fault_set(&item->fault, FAULT_INVALID_FIELD,
                         "an object that is Sensitive and Extractable leaves only wrapped, and Get "
                         "does not wrap; send Sensitive false, or Extractable false for a key");
    }
    return true;
}

/* Set a field that a request may also have as an attribute. */
static bool agree(struct item *item, struct attrs *attrs, uint32_t tag, int64_t number)
{
    if (attrs_number(attrs, tag, number) != number) {
        return fault_set(&item->fault, FAULT_INVALID_FIELD,
                         "%s contradicts the rest of the request; correct it", words_name(tag));
    }
    (void)attrs_set_number(attrs, tag, number);
    return true;
}

static enum wish wish_of(const struct attrs *given)
{
    int64_t sensitive = attrs_number(given, KMIP_SENSITIVE, -1);
    int64_t extractable = attrs_number(given, KMIP_EXTRACTABLE, -1);

    if (sensitive == 1 || extractable == 0) {
        return WISH_STAYS;
    }
    return sensitive == 0 || extractable == 1 ? WISH_LEAVES : WISH_NONE;
}

static bool is_aes(const struct attrs *attrs)
{
    return attrs_number(attrs, KMIP_OBJECT_TYPE, 0) == WORDS_SYMMETRIC_KEY &&
           attrs_number(attrs, KMIP_CRYPTOGRAPHIC_ALGORITHM, 0) == WORDS_AES;
}

static bool check_symmetric(struct item *item, struct attrs *attrs)
{
    int64_t algorithm = attrs_number(attrs, KMIP_CRYPTOGRAPHIC_ALGORITHM, 0);
    int64_t bits = attrs_number(attrs, KMIP_CRYPTOGRAPHIC_LENGTH, 0);
    bool aes = algorithm == WORDS_AES;

    if (algorithm == 0 || bits == 0) {
        return fault_set(&item->fault, FAULT_MISSING_DATA,
                         "a key lacks Cryptographic Algorithm or Cryptographic Length; send both");
    }
    if (!aes && (algorithm < WORDS_HMAC_SHA1 || algorithm > WORDS_HMAC_SHA512)) {
        return fault_set(&item->fault, FAULT_ATTRIBUTE_VALUE,
                         "the Cryptographic Algorithm %u is not supported; use AES, or HMAC with "
                         "SHA-1 or SHA-2",
                         (unsigned)algorithm);
    }
    if (aes ? bits != 128 && bits != 192 && bits != 256
            : bits < 0 || bits % 8 != 0 || bits / 8 > MANAGED_VALUE_SIZE_MAX) {
        return fault_set(&item->fault, FAULT_ATTRIBUTE_VALUE, "a key cannot have %d bits; use %s",
                         (int)bits, aes ? "128, 192 or 256" : "1 to 4,096 whole bytes");
    }
    if (attrs_find(attrs, KMIP_CRYPTOGRAPHIC_USAGE_MASK) == NULL) {
        (void)attrs_set_number(attrs, KMIP_CRYPTOGRAPHIC_USAGE_MASK,
                               aes ? WORDS_ENCRYPT | WORDS_DECRYPT
                                   : WORDS_MAC_GENERATE | WORDS_MAC_VERIFY);
    }
    return true;
}

/* QUADHSM_CKA_HAND_OUT is the last attribute, so that Create can take it back. */
static bool put_key(struct item *item, struct attrs *attrs, bool leaves)
{
    struct managed_template *template = &item->template;
    bool aes = is_aes(attrs);
    int64_t usage = attrs_number(attrs, KMIP_OBJECT_TYPE, 0) == WORDS_SYMMETRIC_KEY
                        ? attrs_number(attrs, KMIP_CRYPTOGRAPHIC_USAGE_MASK, 0)
                        : 0;

    managed_put_number(template, QUADHSM_CKA_CLASS, QUADHSM_CKO_SECRET_KEY);
    managed_put_number(template, QUADHSM_CKA_KEY_TYPE,
                       aes ? QUADHSM_CKK_AES : QUADHSM_CKK_GENERIC_SECRET);
    managed_put(template, quadhsm_flag(QUADHSM_CKA_TOKEN, true));
    managed_put(template, quadhsm_flag(QUADHSM_CKA_SENSITIVE, true));
    managed_put(template, quadhsm_flag(QUADHSM_CKA_ENCRYPT, aes && (usage & WORDS_ENCRYPT) != 0));
    managed_put(template, quadhsm_flag(QUADHSM_CKA_DECRYPT, aes && (usage & WORDS_DECRYPT) != 0));
    managed_put(template, quadhsm_flag(QUADHSM_CKA_SIGN, (usage & WORDS_MAC_GENERATE) != 0));
    managed_put(template, quadhsm_flag(QUADHSM_CKA_VERIFY, (usage & WORDS_MAC_VERIFY) != 0));
    if (!managed_put_attrs(template, attrs, NULL, MANAGED_ATTRS_SIZE_MAX, &item->fault)) {
        return false;
    }
    if (leaves) {
        managed_put(template, quadhsm_flag(QUADHSM_CKA_HAND_OUT, true));
    }
    return true;
}

static bool put_generated(struct item *item, struct attrs *attrs, bool leaves,
                          struct quadhsm_mechanism *ret_mechanism)
{
    if (!check_symmetric(item, attrs)) {
        return false;
    }
    *ret_mechanism = quadhsm_mechanism_of(is_aes(attrs) ? QUADHSM_CKM_AES_KEY_GEN
                                                        : QUADHSM_CKM_GENERIC_SECRET_KEY_GEN);
    managed_put_number(&item->template, QUADHSM_CKA_VALUE_LEN,
                       (uint64_t)attrs_number(attrs, KMIP_CRYPTOGRAPHIC_LENGTH, 0) / 8);
    return put_key(item, attrs, leaves);
}

/* The object is not read yet, so its list holds the attributes of the new one. */
static struct attrs *begin(struct item *item)
{
    struct attrs *attrs = &item->managed.attrs;

    attrs_init(attrs);
    return attrs_read_all(&item->given, item->payload, &item->fault) ? attrs : NULL;
}

/* A key that stays needs the same rights as one for handing out, but may pass the rules. */
static bool is_against_rule(int err)
{
    return err == QUADHSM_EPOLICY && !error_has_reason(DETAIL_REASON_RIGHT_MISSING);
}

static bool check_made(struct item *item, int err, bool leaves)
{
    const struct attr *name = attrs_find(&item->given, KMIP_NAME);

    /* Some libraries send a Name that their user has never seen. */
    if (err == QUADHSM_EEXIST && name != NULL) {
        item->fault.err = err;
        return fault_set(&item->fault, FAULT_NAME_TAKEN, "%s; the request's first Name is \"%.*s\"",
                         quadhsm_error_detail(), FAULT_TEXT(name->item.value));
    }
    if (is_against_rule(err) && leaves) {
        item->fault.err = err;
        return fault_set(&item->fault, FAULT_PERMISSION_DENIED,
                         "Get could not return this key, so it is not made; send Extractable false "
                         "for one that stays, or see this: %s",
                         quadhsm_error_detail());
    }
    return fault_check(&item->fault, err);
}

/* ---- Create ---- */

static bool create(struct item *item)
{
    struct managed_template *template = &item->template;
    struct attrs *attrs = begin(item);
    enum wish wish = wish_of(&item->given);
    struct quadhsm_mechanism mechanism;
    int err;

    if (ttlv_find_number(item->payload, KMIP_OBJECT_TYPE, 0) != WORDS_SYMMETRIC_KEY) {
        return fault_set(&item->fault, FAULT_OBJECT_TYPE,
                         "Create makes only a Symmetric Key; use Register for Secret Data");
    }
    if (attrs == NULL || !merge_given(item, attrs) ||
        !agree(item, attrs, KMIP_OBJECT_TYPE, WORDS_SYMMETRIC_KEY) ||
        !put_generated(item, attrs, wish != WISH_STAYS, &mechanism)) {
        return false;
    }
    err = quadhsm_generate(item->token, &mechanism, template->list, template->count, &item->object);
    if (is_against_rule(err) && wish == WISH_NONE) {
        err = quadhsm_generate(item->token, &mechanism, template->list, template->count - 1,
                               &item->object);
    }
    if (!check_made(item, err, wish == WISH_LEAVES)) {
        return false;
    }
    ttlv_put_number(item->out, KMIP_OBJECT_TYPE, TTLV_ENUMERATION, WORDS_SYMMETRIC_KEY);
    item_put_new_id(item, item->object->id);
    return true;
}

#define ATTRIBUTE_FIELDS                                                                          \
    {KMIP_TEMPLATE_ATTRIBUTE, .type = TTLV_STRUCTURE}, {KMIP_ATTRIBUTES, .type = TTLV_STRUCTURE}, \
    {                                                                                             \
        KMIP_PROTECTION_STORAGE_MASKS, .type = TTLV_STRUCTURE                                     \
    }

static const struct schema_field create_fields[] = {
    {KMIP_OBJECT_TYPE, TTLV_ENUMERATION, .flags = SCHEMA_REQUIRED},
    ATTRIBUTE_FIELDS,
    {0},
};
/* The answer also has the Object Type. */
const struct item_operation make_create = {0x01, "create", create, create_fields,
                                           ITEM_ID_SIZE + 16};

/* ---- Register ---- */

static bool read_material(struct item *item, struct ttlv block, bool is_key,
                          struct bytes *ret_value)
{
    struct ttlv material = ttlv_find(ttlv_find(block, KMIP_KEY_VALUE), KMIP_KEY_MATERIAL);
    int64_t format = ttlv_find_number(block, KMIP_KEY_FORMAT_TYPE, 0);

    if (format == WORDS_TRANSPARENT && is_key) {
        material = ttlv_find(material, KMIP_KEY);
    } else if (format != WORDS_RAW && format != WORDS_OPAQUE) {
        return fault_set(&item->fault, FAULT_KEY_FORMAT,
                         "the Key Format Type %u is not supported; use Raw", (unsigned)format);
    }
    if (material.type != TTLV_BYTES) {
        return fault_set(&item->fault, FAULT_INVALID_FIELD,
                         "the Key Material does not fit its Key Format Type; send Raw bytes");
    }
    if (material.value.size == 0 || material.value.size > MANAGED_VALUE_SIZE_MAX) {
        return fault_set(&item->fault, FAULT_INVALID_FIELD,
                         "the Key Material has %zu bytes; send 1 to %u", material.value.size,
                         MANAGED_VALUE_SIZE_MAX);
    }
    *ret_value = material.value;
    return true;
}

static bool merge_block(struct item *item, struct attrs *attrs, struct ttlv block)
{
    static const uint32_t tags[] = {KMIP_KEY_FORMAT_TYPE, KMIP_CRYPTOGRAPHIC_ALGORITHM,
                                    KMIP_CRYPTOGRAPHIC_LENGTH};

    if (!attrs_read_all(&item->given, ttlv_find(block, KMIP_KEY_VALUE), &item->fault) ||
        !merge_given(item, attrs)) {
        return false;
    }
    for (size_t i = 0; i < sizeof tags / sizeof *tags; i++) {
        struct ttlv field = ttlv_find(block, tags[i]);

        if (field.tag != 0 && !agree(item, attrs, tags[i], ttlv_number(field))) {
            return false;
        }
    }
    return true;
}

static const struct schema_field value_fields[] = {
    {KMIP_KEY_MATERIAL, TTLV_BYTES, TTLV_STRUCTURE, .flags = SCHEMA_REQUIRED},
    {KMIP_ATTRIBUTE, TTLV_STRUCTURE, .flags = SCHEMA_MANY},
    {KMIP_ATTRIBUTES, .type = TTLV_STRUCTURE},
    {0},
};
static const struct schema_field block_fields[] = {
    {KMIP_KEY_FORMAT_TYPE, TTLV_ENUMERATION, .flags = SCHEMA_REQUIRED},
    /* pg_tde sends this for AES, where it means nothing. */
    {KMIP_KEY_COMPRESSION_TYPE, .type = TTLV_ENUMERATION},
    {KMIP_KEY_VALUE, TTLV_STRUCTURE, TTLV_BYTES, SCHEMA_REQUIRED, .fields = value_fields},
    {KMIP_CRYPTOGRAPHIC_ALGORITHM, .type = TTLV_ENUMERATION},
    {KMIP_CRYPTOGRAPHIC_LENGTH, .type = TTLV_INTEGER},
    {KMIP_KEY_WRAPPING_DATA, .refusal = "send the key unwrapped"},
    {0},
};
static const struct schema_field key_fields[] = {
    {KMIP_KEY_BLOCK, TTLV_STRUCTURE, .flags = SCHEMA_REQUIRED, .fields = block_fields},
    {0},
};
static const struct schema_field secret_fields[] = {
    {KMIP_SECRET_DATA_TYPE, TTLV_ENUMERATION, .flags = SCHEMA_REQUIRED},
    {KMIP_KEY_BLOCK, TTLV_STRUCTURE, .flags = SCHEMA_REQUIRED, .fields = block_fields},
    {0},
};
static const struct schema_field register_fields[] = {
    {KMIP_OBJECT_TYPE, TTLV_ENUMERATION, .flags = SCHEMA_REQUIRED},
    ATTRIBUTE_FIELDS,
    {KMIP_SYMMETRIC_KEY, TTLV_STRUCTURE, .fields = key_fields},
    {KMIP_SECRET_DATA, TTLV_STRUCTURE, .fields = secret_fields},
    {0},
};

static bool register_object(struct item *item)
{
    int64_t type = ttlv_find_number(item->payload, KMIP_OBJECT_TYPE, 0);
    bool is_key = type == WORDS_SYMMETRIC_KEY, leaves;
    struct ttlv object = ttlv_find(item->payload, is_key ? KMIP_SYMMETRIC_KEY : KMIP_SECRET_DATA);
    struct ttlv block = ttlv_find(object, KMIP_KEY_BLOCK);
    struct attrs *attrs;
    struct bytes value = {NULL, 0};

    /* This comes first, because the table would call an object of another type an unknown field. */
    if ((!is_key && type != WORDS_SECRET_DATA) || object.tag == 0) {
        return fault_set(&item->fault, FAULT_OBJECT_TYPE,
                         "the request has no object of a supported type; send a Symmetric Key or "
                         "Secret Data, with its Object Type");
    }
    if (!schema_check(item->payload, register_fields, &item->fault) ||
        (attrs = begin(item)) == NULL || !read_material(item, block, is_key, &value) ||
        !merge_block(item, attrs, block) || !agree(item, attrs, KMIP_OBJECT_TYPE, type)) {
        return false;
    }
    if (!is_key) {
        (void)attrs_set_number(attrs, KMIP_SECRET_DATA_TYPE,
                               ttlv_find_number(object, KMIP_SECRET_DATA_TYPE, 0));
    } else if (!agree(item, attrs, KMIP_CRYPTOGRAPHIC_LENGTH, 8 * (int64_t)value.size) ||
               !check_symmetric(item, attrs)) {
        return false;
    }
    leaves = wish_of(&item->given) != WISH_STAYS;
    if (!is_key && !leaves) {
        return fault_set(&item->fault, FAULT_INVALID_FIELD,
                         "Get could never return this Secret Data, which has no other use; leave "
                         "out Sensitive and Extractable");
    }
    managed_put(&item->template, quadhsm_bytes(QUADHSM_CKA_VALUE, value.base, value.size));
    if (!put_key(item, attrs, leaves) ||
        !check_made(
            item,
            quadhsm_create(item->token, item->template.list, item->template.count, &item->object),
            leaves)) {
        return false;
    }
    item_put_new_id(item, item->object->id);
    return true;
}

const struct item_operation make_register = {0x03, "register", register_object, NULL, ITEM_ID_SIZE};

/* ---- Re-key ---- */

/* A given attribute replaces those of the old key, but a given Name is added to the old names. */
static bool is_given(const struct item *item, const struct attr *attr)
{
    for (size_t i = 0; i < item->given.count; i++) {
        const struct attr *given = &item->given.list[i];

        if (attr->rule != NULL && attr->rule->tag == KMIP_NAME ? attrs_same(given, attr)
                                                               : attrs_same_name(given, attr)) {
            return true;
        }
    }
    return false;
}

static int64_t shifted(int64_t date_s, int64_t from_s, int64_t to_s)
{
    int64_t result;

    return __builtin_sub_overflow(date_s, from_s, &result) ||
                   __builtin_add_overflow(result, to_s, &result)
               ? date_s
               : result;
}

/* An end that has passed is not copied, because the new key would be useless. */
static void inherit_dates(const struct item *item, struct attrs *attrs)
{
    static const uint32_t tags[] = {KMIP_PROCESS_START_DATE, KMIP_PROTECT_STOP_DATE,
                                    KMIP_DEACTIVATION_DATE};
    struct ttlv offset = ttlv_find(item->payload, KMIP_OFFSET);
    int64_t old_s = attrs_number(attrs, KMIP_ACTIVATION_DATE, item->now_s);
    int64_t new_s = offset.tag != 0 ? item->now_s + ttlv_number(offset) : old_s;

    if (offset.tag != 0 || attrs_find(attrs, KMIP_ACTIVATION_DATE) != NULL ||
        item->managed.state == QUADHSM_ACTIVE) {
        /* The node's clock has set a derived date, and may be ahead of this gateway's. */
        bool ahead =
            offset.tag == 0 && item->managed.state != QUADHSM_PRE_ACTIVE && new_s > item->now_s;

        (void)attrs_set_number(attrs, KMIP_ACTIVATION_DATE, ahead ? item->now_s : new_s);
    }
    for (size_t i = 0; i < sizeof tags / sizeof *tags; i++) {
        const struct attr *date = attrs_find(attrs, tags[i]);

        if (date != NULL && !date->derived) {
            int64_t date_s = shifted(ttlv_number(date->item), old_s, new_s);

            attrs_set_number(attrs, tags[i], date_s)->derived =
                tags[i] != KMIP_PROCESS_START_DATE && date_s <= item->now_s;
        }
    }
}

/* Turn the old key's attributes into those of the new one. */
static bool inherit(struct item *item, struct attrs *attrs)
{
    static const uint32_t own[] = {KMIP_REVOCATION_REASON, KMIP_COMPROMISE_OCCURRENCE_DATE,
                                   KMIP_LAST_CHANGE_DATE, KMIP_ORIGINAL_CREATION_DATE};
    static const uint32_t kind[] = {KMIP_CRYPTOGRAPHIC_ALGORITHM, KMIP_CRYPTOGRAPHIC_LENGTH,
                                    KMIP_CRYPTOGRAPHIC_USAGE_MASK};

    inherit_dates(item, attrs);
    for (size_t i = 0; i < sizeof kind / sizeof *kind; i++) {
        if (attrs_find(attrs, kind[i]) != NULL) {
            (void)attrs_set_number(attrs, kind[i], attrs_number(attrs, kind[i], 0));
        }
    }
    for (size_t i = 0; i < sizeof own / sizeof *own; i++) {
        attrs_remove_all(attrs, own[i]);
    }
    for (size_t i = attrs->count; i-- > 0;) {
        if (attrs->list[i].derived || is_given(item, &attrs->list[i])) {
            attrs_remove(attrs, &attrs->list[i]);
        }
    }
    return merge_given(item, attrs) && agree(item, attrs, KMIP_OBJECT_TYPE, WORDS_SYMMETRIC_KEY);
}

/* The old key loses its names. Its attributes are read again afterwards. */
static bool retire(struct item *item, struct managed_template *changes)
{
    changes->count = 0;
    attrs_remove_all(&item->managed.attrs, KMIP_NAME);
    item_touch(item);
    if (!managed_put_attrs(changes, &item->managed.attrs, item->object, QUADHSM_TAGS_SIZE_MAX,
                           &item->fault)) {
        return false;
    }
    /* The nodes change nothing else here, and these two come first. */
    while (changes->count > 0 && changes->list[changes->count - 1].type != QUADHSM_CKA_TAGS &&
           changes->list[changes->count - 1].type != QUADHSM_CKA_LABEL) {
        changes->count--;
    }
    return item_describe(item);
}

/* EEXIST means a name that is taken, or a successor, which only the latest object shows. */
static bool check_replaced(struct item *item, int err, bool leaves)
{
    if (err == QUADHSM_EEXIST &&
        quadhsm_object_attribute(item->object, QUADHSM_CKA_REPLACED_BY) != NULL) {
        return fault_set(&item->fault, FAULT_WRONG_STATE,
                         "this key was replaced already; Re-key its replacement");
    }
    return check_made(item, err == QUADHSM_EEXIST && !item->latest ? QUADHSM_ECONFLICT : err,
                      leaves);
}

static bool rekey(struct item *item)
{
    struct attrs *attrs = &item->managed.attrs;
    struct quadhsm_object *made = NULL;
    struct quadhsm_mechanism mechanism;
    struct managed_template changes;
    bool leaves;

    if (!attrs_read_all(&item->given, item->payload, &item->fault) || !item_load_own(item)) {
        return false;
    }
    if (attrs_number(attrs, KMIP_OBJECT_TYPE, 0) != WORDS_SYMMETRIC_KEY) {
        return fault_set(&item->fault, FAULT_OBJECT_TYPE,
                         "Re-key replaces only a Symmetric Key; use Register for Secret Data");
    }
    leaves = wish_of(&item->given) == WISH_NONE
                 ? quadhsm_object_flag(item->object, QUADHSM_CKA_HAND_OUT)
                 : wish_of(&item->given) == WISH_LEAVES;
    if (quadhsm_object_flag(item->object, QUADHSM_CKA_APPROVAL)) {
        managed_put(&item->template, quadhsm_flag(QUADHSM_CKA_APPROVAL, true));
    }
    if (!retire(item, &changes) || !inherit(item, attrs) ||
        !put_generated(item, attrs, leaves, &mechanism) ||
        !check_replaced(item,
                        conditional_replace(item->token, item->object, changes.list, changes.count,
                                            &mechanism, item->template.list, item->template.count,
                                            &made),
                        leaves)) {
        return false;
    }
    item_put_new_id(item, made->id);
    quadhsm_object_free(made);
    return true;
}

static const struct schema_field rekey_fields[] = {
    ITEM_ID_FIELD,
    {KMIP_OFFSET, .type = TTLV_INTERVAL},
    ATTRIBUTE_FIELDS,
    {0},
};
const struct item_operation make_rekey = {0x04, "rekey", rekey, rekey_fields, ITEM_ID_SIZE};
